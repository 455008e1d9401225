//! The form of a process: how its variables are shown, and which values they take.

use xml::SourcePosition;

use super::Expression;

/// A field of a form, or a column of a table. Its value is the variable of the same name.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FormField {
    /// Name of the variable, or of the member of a row.
    pub name: String,
    /// Words for people. It is the name if the file has none.
    pub label: String,
    /// What values it takes.
    pub kind: FieldType,
    /// Heading under which it stands.
    pub section: Option<String>,
    /// Words that help to fill it in.
    pub help: Option<String>,
    /// What may be chosen, for a choice.
    pub options: Vec<FieldOption>,
    /// True if a choice, people or departments are a list.
    pub multiple: bool,
    /// True if it must have a value from the start on.
    pub required: bool,
    /// True if it is not asked for at the start.
    pub later: bool,
    /// Code of the currency, for money.
    pub currency: Option<String>,
    /// The expression that calculates it.
    pub calculate: Option<Expression>,
    /// The expression that must be true for it to appear. A field that does not appear is null.
    pub show: Option<Expression>,
    /// The expression that must hold for its value.
    pub check: Option<Expression>,
    /// What people read if the check fails.
    pub message: Option<String>,
    /// Its value if the start gives none, as JSON. The engine checks it against the type.
    pub default: Option<String>,
    /// The columns of a table.
    pub columns: Vec<FormField>,
    /// True if it comes from the form of another engine.
    pub is_foreign: bool,
    /// Place in the file.
    pub position: SourcePosition,
}

/// What values a field takes. Every field may be null.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FieldType {
    /// A text that is shown in one line.
    #[default]
    Text,
    /// A text that is shown in several lines.
    LongText,
    /// A number.
    Number,
    /// A number with at most two decimals.
    Money,
    /// A text such as 2027-12-31.
    Date,
    /// True or false.
    YesNo,
    /// The value of one of its options.
    Choice,
    /// The id of a person.
    People,
    /// The id of a department.
    Department,
    /// A list of attachments.
    Files,
    /// A list of rows.
    Table,
}

/// Something that may be chosen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldOption {
    /// The value of the variable.
    pub value: String,
    /// Words for people.
    pub label: String,
}
