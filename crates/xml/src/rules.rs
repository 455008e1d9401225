//! Rules that a file can break, and the macro that declares the table of a format.

use std::fmt;

/// How bad a problem is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The file is refused.
    Error,
    /// The file is accepted, but one part of it does not work: a decision or a function gives null.
    Fault,
    /// The file is accepted, but something in it does not do what its author may expect.
    Notice,
}

impl Severity {
    /// The word used in print: `error`, `fault` or `notice`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Fault => "fault",
            Self::Notice => "notice",
        }
    }
}

/// Stable name of a rule, in lower case with hyphens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RuleId {
    id: &'static str,
    severity: Severity,
}

impl RuleId {
    /// A rule. Only [`rules!`] makes them.
    #[doc(hidden)]
    #[must_use]
    pub const fn new(id: &'static str, severity: Severity) -> Self {
        Self { id, severity }
    }

    /// The name, as it stands in the `RULES` of the format.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        self.id
    }

    /// How bad it is to break this rule.
    #[must_use]
    pub fn severity(self) -> Severity {
        self.severity
    }
}

impl fmt::Display for RuleId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.id)
    }
}

/// The rules that this crate reports. Each format has its own ids for them.
#[expect(missing_docs, reason = "the table of each format says what its rules mean")]
pub struct XmlRules {
    pub file_too_large: RuleId,
    pub encoding_not_utf8: RuleId,
    pub dtd_not_allowed: RuleId,
    pub too_deep: RuleId,
    pub too_many_elements: RuleId,
    pub too_many_attributes: RuleId,
    pub too_many_namespaces: RuleId,
    pub text_too_long: RuleId,
    pub not_well_formed: RuleId,
    pub id_too_long: RuleId,
    pub id_duplicate: RuleId,
    pub problems_too_many: RuleId,
}

/// Declares the rules of a format, one per line: constant, severity, id and meaning.
///
/// Gives a constant for each rule, the public table `RULES`, and `XML`: the [`XmlRules`] of the format,
/// which the table must contain.
#[macro_export]
macro_rules! rules {
    ($($name:ident $severity:ident $id:literal $meaning:literal)*) => {
        $(pub(crate) const $name: $crate::RuleId =
            $crate::RuleId::new($id, $crate::Severity::$severity);)*

        /// Every rule: its id and what it means, in one line.
        pub const RULES: &[(&str, &str)] = &[$(($id, $meaning)),*];

        pub(crate) const XML: $crate::XmlRules = $crate::XmlRules {
            file_too_large: FILE_TOO_LARGE,
            encoding_not_utf8: ENCODING_NOT_UTF8,
            dtd_not_allowed: DTD_NOT_ALLOWED,
            too_deep: XML_TOO_DEEP,
            too_many_elements: XML_TOO_MANY_ELEMENTS,
            too_many_attributes: XML_TOO_MANY_ATTRIBUTES,
            too_many_namespaces: XML_TOO_MANY_NAMESPACES,
            text_too_long: XML_TEXT_TOO_LONG,
            not_well_formed: XML_NOT_WELL_FORMED,
            id_too_long: ID_TOO_LONG,
            id_duplicate: ID_DUPLICATE,
            problems_too_many: PROBLEMS_TOO_MANY,
        };
    };
}
