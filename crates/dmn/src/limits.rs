//! What a DMN file may cost: its XML, its tables and boxed expressions.

/// Limits of an import. The defaults are those of the product.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Limits of each file's XML.
    pub xml: xml::Limits,
    /// Decisions, services and functions of the file and of those that it imports, together.
    pub decisions_max: usize,
    /// Rules of one decision table.
    pub rules_max: usize,
    /// Columns: inputs and outputs of one decision table together, columns of one relation, or
    /// parameters of one function.
    pub columns_max: usize,
    /// Levels of nested boxed expressions. Values above 64 act as 64.
    pub boxed_depth_max: usize,
    /// Limits of each FEEL text. Only those of parsing are used.
    pub expressions: expr::Limits,
}

/// The reader calls itself once per level of boxed expressions. No caller can allow more levels than
/// a thread's stack has room for.
const BOXED_DEPTH_CEILING: usize = 64;

impl Limits {
    /// The levels of boxed expressions that are really allowed.
    pub(crate) fn boxed_depth(&self) -> usize {
        self.boxed_depth_max.min(BOXED_DEPTH_CEILING)
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            // A table has an element for each of its cells.
            xml: xml::Limits { elements_max: 250_000, ..xml::Limits::default() },
            decisions_max: 5_000,
            rules_max: 10_000,
            columns_max: 100,
            boxed_depth_max: 32,
            expressions: expr::Limits::default(),
        }
    }
}
