//! The form of a process: how its variables are shown, and which values they take.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use xml::SourcePosition;

use super::{Definition, Expression};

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
    /// What narrows its type, or how it is shown.
    pub format: Option<FieldFormat>,
    /// How its duration is counted, for a range.
    pub counting: Counting,
    /// Where its options come from, for a lookup or a request.
    pub source: Option<OptionSource>,
    /// True if the printed sheet leaves it out.
    pub is_unprinted: bool,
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

impl FormField {
    /// True if release 0.1.0 can't read it.
    fn is_newer(&self) -> bool {
        use FieldType::{DateTime, Lookup, Note, Range, Request, Time};
        let is_new_type = matches!(self.kind, Time | DateTime | Note | Range | Lookup | Request);
        (is_new_type && !self.is_foreign)
            || self.format.is_some()
            || self.is_unprinted
            || self.columns.iter().any(Self::is_newer)
    }
}

impl Definition {
    /// True if its form has something that release 0.1.0 can't read.
    #[must_use]
    pub fn has_newer_form(&self) -> bool {
        self.print.is_some() || self.form.iter().any(FormField::is_newer)
    }
}

/// What values a field takes. Every field may be null.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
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
    /// A text such as 09:30.
    Time,
    /// A text such as 2027-12-31T09:30+08:00.
    DateTime,
    /// No value: its label is a text to read.
    Note,
    /// Any value. It is only in the forms of nodes.
    Any,
    /// An object with `start` and `end`, to which the engine adds the `duration`.
    Range,
    /// An object with the `value` and the `label` of an option that an endpoint offers.
    Lookup,
    /// An object with the key of another instance as its `value`, and a `label`.
    Request,
}

/// What narrows the type of a field, or how it is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldFormat {
    /// A text that is a phone number.
    Phone,
    /// A text that is a postal address.
    Address,
    /// A text that is the number of a bank account.
    Account,
    /// Files that are pictures.
    Pictures,
    /// Money that is also shown in Chinese capitals.
    Capitals,
}

/// How the duration of a range is counted.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Counting {
    /// How exactly it begins and ends.
    pub unit: RangeUnit,
    /// True if days off count too.
    pub every_day: bool,
    /// The parts of a day that count, in minutes since midnight and in order. Without any, all of it does.
    pub hours: Vec<(u16, u16)>,
}

/// How exactly a range begins and ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum RangeUnit {
    /// On dates. It is counted in days.
    #[default]
    Days,
    /// In the morning or the afternoon of dates. It is counted in days.
    HalfDays,
    /// At local times. It is counted in hours.
    Hours,
}

/// Where options come from that the file does not list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum OptionSource {
    /// The endpoint of this name.
    Endpoint(String),
    /// The instances that the person may read.
    Requests {
        /// Only those of this definition.
        process: Option<String>,
        /// True if only approved ones.
        approved: bool,
    },
}

impl OptionSource {
    /// True if it offers an instance of this definition.
    #[must_use]
    pub fn offers(&self, definition: &str, is_approved: bool) -> bool {
        matches!(self, Self::Requests { process, approved }
            if process.as_ref().is_none_or(|it| it == definition) && (is_approved || !approved))
    }
}

/// How an instance is printed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrintTemplate {
    /// What stands in place of the name of the process.
    pub heading: Option<String>,
    /// Words at the end.
    pub footer: Option<String>,
    /// What it says of the decisions: `timeline`, `signatures` or `none`.
    pub record: &'static str,
}

/// Something that may be chosen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldOption {
    /// The value of the variable.
    pub value: String,
    /// Words for people.
    pub label: String,
}

/// The form of one start event or user task, as Camunda has it.
#[derive(Debug, Clone, PartialEq)]
pub struct NodeForm {
    /// Id of the node.
    pub node: String,
    /// Its fields, in order.
    pub fields: Arc<[NodeField]>,
}

/// A field of the form of a node, or a column of a list. Its expressions are sources of FEEL.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct NodeField {
    /// What it shares with the fields of a process. Its name is a path, such as `address.city`.
    pub field: FormField,
    /// Where its value comes from.
    pub role: FieldRole,
    /// The expression for its label, if that depends on variables.
    pub words: Option<String>,
    /// It does not appear while one of these is true.
    pub hidden_if: Vec<String>,
    /// It is only read while one of these is true.
    pub locked_if: Vec<String>,
    /// True if it is always only read.
    pub is_locked: bool,
    /// The expression for its options, if the file does not list them.
    pub options_from: Option<String>,
    /// What must hold for its value.
    pub checks: Vec<NodeCheck>,
    /// True for a number that is stored as a text.
    pub is_number_in_text: bool,
    /// True for a list to which nobody adds a row, and from which nobody removes one.
    pub has_fixed_rows: bool,
    /// The columns of a list.
    pub columns: Vec<NodeField>,
}

impl NodeField {
    /// All its expressions, without those of its columns.
    pub fn expressions(&self) -> impl Iterator<Item = &String> {
        let result = if let FieldRole::Calculated(it) = &self.role { Some(it) } else { None };
        let checks = self.checks.iter().flat_map(|it| [&it.test, &it.words]);
        let conditions = self.hidden_if.iter().chain(&self.locked_if);
        conditions.chain(&self.words).chain(&self.options_from).chain(result).chain(checks)
    }
}

/// Where the value of a field comes from.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum FieldRole {
    /// A person enters it.
    #[default]
    Entered,
    /// This expression gives it.
    Calculated(String),
    /// It only shows something, and says nothing about who may write that.
    Shown,
}

/// A constraint of a field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeCheck {
    /// What must be true. It reads the value as `_value_`.
    pub test: String,
    /// The expression for what people read if it is not.
    pub words: String,
}
