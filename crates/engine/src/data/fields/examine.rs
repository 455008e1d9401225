//! Finds everything that is wrong with the values that somebody has entered.
//!
//! After the start it looks only at what changes. So an old value never blocks a person.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{FieldType, FormField};
use expr::Value;

use super::FieldProblem;
use super::calculate::{Calculated, Evaluator, absent, calculate, values_of, with};
use super::columns::path;
use super::range::{self, DURATION};
use super::types::{self, is_empty, items, member};
use crate::command::Variables;
use crate::data::clock::Clock;
use crate::data::evaluate::INITIATOR;
use crate::directory::Directory;
use crate::key::Millis;
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::rights::reserved::{
    RESERVED, Reserved, first_closed_cell, first_value, has_own_form, is_same, reserved,
};

/// The list of problems ends with the one that brings so many bytes. It travels in a header of gRPC.
pub(crate) const PROBLEMS_BYTES_MAX: usize = 4 * 1024;
/// The rule of a field without a value.
pub(crate) const REQUIRED: &str = "required";

/// Why values are sent. This decides which rules hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// An instance starts: all rules hold for all fields.
    Start,
    /// All rules hold for what changes.
    Change,

    /// Only the types hold.
    Types,
}

/// What values are judged by.
pub(crate) struct Examiner<'a> {
    pub(crate) model: &'a Model,
    pub(crate) library: &'a dyn Library,
    pub(crate) limits: &'a Limits,
    pub(crate) now: Millis,
    pub(crate) initiator: Option<&'a str>,
    pub(crate) occasion: Occasion,
    /// True for a field or column whose stored value the sender must not learn.
    pub(crate) is_secret: &'a dyn Fn(&str) -> bool,
}

/// A field, with the row and the column if it is about a cell.
type Cell = (usize, Option<(usize, usize)>);

/// What is wrong, and the values without the wrong ones.
pub(crate) struct Examined {
    pub(crate) problems: Vec<FieldProblem>,
    pub(crate) sound: Variables,
}

/// One examination.
struct Findings<'a> {
    by: &'a Examiner<'a>,
    fields: &'a [FormField],
    told: BTreeSet<Cell>,
    found: Examined,
}

/// The values of all fields before and after.
struct Change<'a> {
    old: &'a Variables,
    new: &'a Variables,
    /// The fields that did not appear before.
    was_absent: Vec<String>,
    directory: Arc<Directory>,
    checks: Evaluator<'a>,
}

impl Examiner<'_> {
    /// Examines values that are about to be written over those that are held.
    pub(crate) fn examine(&self, held: &Variables, sent: &Variables) -> Examined {
        let (model, fields) = (self.model, &self.model.definition().form[..]);
        let found = Examined { problems: Vec::new(), sound: sent.clone() };
        let mut findings = Findings { by: self, fields, told: BTreeSet::new(), found };
        if self.occasion == Occasion::Start && self.initiator.is_some() && has_own_form(model) {
            findings.reserved(sent);
        }
        findings.types(held, sent);
        let only_types = self.occasion == Occasion::Types;
        if fields.is_empty() || (only_types && findings.told.is_empty()) {
            return findings.found;
        }
        let old = values_of(model, &[held]);
        let mut new = values_of(model, &[&findings.found.sound, held]);
        range::measure(model, self.library, held, &mut new);
        let was_absent = absent(model, self.limits, &[held]);
        let Calculated { failed, absent } = calculate(model, self.limits, &mut new);
        // What does not appear is dropped, whatever it is.
        if findings.told.iter().any(|(at, _)| absent.contains(at)) {
            let mut rest = sent.clone();
            rest.retain(|name, _| absent.iter().all(|at| *fields[*at].name != **name));
            return self.examine(held, &rest);
        }
        if only_types {
            return findings.found;
        }
        if let Some(field) = failed.filter(|_| new != old) {
            findings.tell(
                (field, None),
                "calculated",
                "It is too large to be calculated".to_owned(),
            );
        }
        // A result from mistyped values would differ for that reason alone.
        if findings.told.is_empty() {
            findings.results(sent, &new, &absent);
            findings.durations(sent, &new);
        }
        new.insert(INITIATOR.into(), self.initiator.map_or(Value::Null, Value::from));
        let clock = Clock { now: self.now, library: self.library };
        let checks = Evaluator::new(model, self.limits, Some(clock));
        let directory = self.library.directory();
        let change = Change { old: &old, new: &new, was_absent, directory, checks };
        let appearing = (0..fields.len()).filter(|at| !absent.contains(at));
        appearing.for_each(|field| findings.rules(&change, field));
        findings.found
    }
}

impl Findings<'_> {
    /// True if a rule that reads this field would tell the sender something that the sender has not sent.
    fn is_secret(&self, name: &str) -> bool {
        let is_entered = || self.by.model.field(name).is_some_and(|it| it.calculate.is_none());
        !(self.found.sound.contains_key(name) && is_entered()) && (self.by.is_secret)(name)
    }

    /// Notes the first problem of a field or cell, and takes its value out.
    fn tell(&mut self, (at, cell): Cell, rule: &str, message: String) {
        let field = &self.fields[at];
        // A hidden field can be emptied through those that it is calculated from.
        let is_secret_cell =
            cell.is_some_and(|it| self.is_secret(&path(field, &field.columns[it.1])));
        let may_be_told = rule == REQUIRED || !(self.is_secret(&field.name) || is_secret_cell);
        let is_told = self.has_room() && may_be_told;
        let (name, sound) = (field.name.as_str(), &mut self.found.sound);
        if !self.told.insert((at, cell)) {
            return;
        }
        match (cell, sound.get_mut(name)) {
            _ if rule == REQUIRED => {}
            (Some((row, column)), Some(Value::List(rows))) => {
                let row = &mut Arc::make_mut(rows)[row];
                *row = with(row, &field.columns[column].name, Value::Null);
            }
            (Some(_), _) => {}
            (None, _) => drop(sound.remove(name)),
        }
        if is_told {
            let field = match cell {
                Some((row, column)) => format!("{name}.{row}.{}", field.columns[column].name),
                None => name.to_owned(),
            };
            self.found.problems.push(FieldProblem { field, rule: rule.to_owned(), message });
        }
    }

    fn has_room(&self) -> bool {
        let bytes = |it: &FieldProblem| it.field.len() + it.rule.len() + it.message.len();
        self.found.problems.iter().map(bytes).sum::<usize>() < PROBLEMS_BYTES_MAX
    }

    /// Finds what an initiator brings to a start that does not ask for it.
    fn reserved(&mut self, sent: &Variables) {
        let model = self.by.model;
        let message = |why: Reserved| why.problem(String::new()).message;
        for (name, value) in sent {
            let at = self.fields.iter().position(|it| *it.name == **name);
            let first = || first_value(model, name);
            match (reserved(model, name).filter(|_| !is_same(&first(), value)), at) {
                (Some(why), Some(at)) => self.tell((at, None), RESERVED, message(why)),
                (Some(why), None) => {
                    self.found.sound.remove(name);
                    if self.has_room() {
                        let shown = name.chars().take(self.by.limits.id_bytes_max).collect();
                        self.found.problems.push(why.problem(shown));
                    }
                }
                (None, Some(at)) if self.fields[at].columns.iter().any(|it| it.later) => {
                    let table = &self.fields[at];
                    let cell = first_closed_cell(table, |it| it.later, &first(), value);
                    if cell.is_some() && types::fits(table, value) {
                        self.tell((at, cell), RESERVED, message(Reserved::Later));
                        // Other rows may have such cells too.
                        self.empty_later_cells(table);
                    }
                }
                (None, _) => {}
            }
        }
    }

    fn empty_later_cells(&mut self, table: &FormField) {
        let Some(Value::List(rows)) = self.found.sound.get_mut(table.name.as_str()) else { return };
        for row in Arc::make_mut(rows).iter_mut() {
            for column in table.columns.iter().filter(|it| it.later) {
                *row = with(row, &column.name, Value::Null);
            }
        }
    }

    fn types(&mut self, held: &Variables, sent: &Variables) {
        let enter = |field| format!("Enter {}", types::expected(field));
        for (at, field) in self.fields.iter().enumerate().filter(|(_, it)| it.calculate.is_none()) {
            let name = field.name.as_str();
            let Some(value) = sent.get(name).filter(|it| held.get(name) != Some(it)) else {
                continue;
            };
            if !types::fits(field, value) {
                self.tell((at, None), types::rule_of(field), enter(field));
                continue;
            }
            for (row, column) in types::wrong_cells(field, value) {
                let of = &field.columns[column];
                self.tell((at, Some((row, column))), types::rule_of(of), enter(of));
            }
        }
    }

    /// Compares what was sent for calculated fields and columns with the results.
    fn results(&mut self, sent: &Variables, new: &Variables, absent: &BTreeSet<usize>) {
        let differs = |sent: &Value, result: &Value| *sent != Value::Null && sent != result;
        for &(at, column) in &self.by.model.form().order {
            let name = self.fields[at].name.as_str();
            if absent.contains(&at) || (column.is_none() && self.fields[at].calculate.is_none()) {
                continue;
            }
            let Some(value) = sent.get(name).filter(|_| !self.is_secret(name)) else { continue };
            let wrong: Vec<_> = match column {
                None => Vec::from_iter(differs(value, &new[name]).then_some(None)),
                Some(column) => {
                    let cell = |row| member(row, &self.fields[at].columns[column].name);
                    let rows = items(value).iter().zip(items(&new[name])).enumerate();
                    let rows = rows.filter(|(_, (sent, result))| differs(cell(sent), cell(result)));
                    rows.map(|(row, _)| Some((row, column))).collect()
                }
            };
            for cell in wrong {
                self.tell((at, cell), "calculated", "It is calculated; leave it out".to_owned());
            }
        }
    }

    /// Compares the durations that were sent in ranges with the true ones.
    fn durations(&mut self, sent: &Variables, new: &Variables) {
        let differs = |of: &FormField, sent: &Value, new: &Value| {
            let (said, found) = (member(sent, DURATION), member(new, DURATION));
            of.kind == FieldType::Range
                && *said != Value::Null
                && *new != Value::Null
                && said != found
        };
        for (at, field) in self.fields.iter().enumerate() {
            let Some(value) = sent.get(field.name.as_str()) else { continue };
            let new = &new[field.name.as_str()];
            let mut wrong = Vec::from_iter(differs(field, value, new).then_some(None));
            for (column, of) in field.columns.iter().enumerate() {
                let rows = items(value).iter().zip(items(new)).enumerate();
                let rows = rows
                    .filter(|(_, it)| differs(of, member(it.0, &of.name), member(it.1, &of.name)));
                wrong.extend(rows.map(|(row, _)| Some((row, column))));
            }
            for cell in wrong {
                let message = "Its duration is calculated; leave that out".to_owned();
                self.tell((at, cell), "calculated", message);
            }
        }
    }

    /// Applies the rules of a field and of its columns.
    fn rules(&mut self, change: &Change<'_>, at: usize) {
        let (field, is_start) = (&self.fields[at], self.by.occasion == Occasion::Start);
        let (old, new) = (&change.old[field.name.as_str()], &change.new[field.name.as_str()]);
        if is_start && field.later && is_empty(new) {
            return;
        }
        if types::fits(field, new) && !field.columns.is_empty() {
            for (number, row) in items(new).iter().enumerate() {
                let is_new = old != new && !items(old).contains(row);
                for (column, of) in field.columns.iter().enumerate() {
                    let cell = (at, Some((number, column)));
                    self.judge(
                        change,
                        (cell, of),
                        member(row, &of.name),
                        is_new,
                        Some((field, row)),
                    );
                }
            }
        }
        let appears = !field.later && change.was_absent.contains(&field.name);
        self.judge(change, ((at, None), field), new, is_start || appears || old != new, None);
    }

    /// Applies the rules of one field or cell.
    fn judge(
        &mut self,
        change: &Change<'_>,
        (cell, field): (Cell, &FormField),
        value: &Value,
        is_new: bool,
        row: Option<(&FormField, &Value)>,
    ) {
        if is_new && field.required && is_empty(value) {
            return self.tell(cell, REQUIRED, "Enter a value".to_owned());
        }
        if let Some(message) = unknown(field, value, &change.directory).filter(|_| is_new) {
            return self.tell(cell, "option", message.to_owned());
        }
        let lasts = matches!(member(value, DURATION), Value::Number(it) if !it.is_zero());
        if is_new && field.kind == FieldType::Range && !is_empty(value) && !lasts {
            return self.tell(
                cell,
                "no_duration",
                "Choose a range with working time in it".to_owned(),
            );
        }
        let Some(check) = &field.check else { return };
        let is_column =
            |name: &str| row.is_some_and(|it| it.0.columns.iter().any(|it| it.name == name));
        let names = self.by.model.program(check).names().iter().map(|it| &**it);
        let fields: Vec<&str> = names.filter(|it| !is_column(it)).collect();
        let fields = || fields.iter().filter(|it| change.old.contains_key(**it));
        let is_touched = is_new || fields().any(|it| change.old[*it] != change.new[*it]);
        let is_secret = |name: &str| self.is_secret(name);
        let cells_read = &self.by.model.form().columns_checked[&(cell.0, cell.1.map(|it| it.1))];
        if !is_touched
            || is_secret(&self.fields[cell.0].name)
            || fields().any(|it| is_secret(it))
            || cells_read.iter().any(|it| is_secret(it))
        {
            return;
        }
        let failure = failure_of(self.by.model, &change.checks, change.new, (field, value), row);
        if let Some(message) = failure {
            self.tell(cell, "check", message);
        }
    }
}

/// What people read if the check of a field or cell fails with these values of all fields.
pub(super) fn failure_of(
    model: &Model,
    checks: &Evaluator<'_>,
    values: &Variables,
    (field, value): (&FormField, &Value),
    row: Option<(&FormField, &Value)>,
) -> Option<String> {
    let check = field.check.as_ref()?;
    let read = model.program(check).names().iter().filter_map(|name| {
        match row.filter(|(table, _)| table.columns.iter().any(|it| *it.name == **name)) {
            Some((_, row)) => Some(member(row, name)),
            None => model.field(name).and_then(|_| values.get(name)),
        }
    });
    let holds = match checks.value(check, values, row) {
        Some(Value::Bool(holds)) => holds,
        // It can't be judged before everything that it reads is filled in.
        Some(_) => read.chain([value]).any(is_empty),
        None => false,
    };
    let message =
        || field.message.clone().unwrap_or_else(|| format!("This must hold: {}", check.source));
    (!holds).then(message)
}

/// Why a value is nothing that can be chosen. Without a directory, every id can.
fn unknown(field: &FormField, value: &Value, directory: &Directory) -> Option<&'static str> {
    let all =
        |is_known: &dyn Fn(&str) -> bool| items(value).iter().all(|it| is_known(&it.to_text()));
    let Directory { people, departments, .. } = directory;
    let is_person = |id: &str| people.get(id).is_some_and(|it| !it.disabled);
    if field.kind == FieldType::People && !people.is_empty() && !all(&is_person) {
        return Some("Choose somebody who is in the directory and has not left");
    }
    if field.kind == FieldType::Department
        && !departments.is_empty()
        && !all(&|id| departments.contains_key(id))
    {
        return Some("Choose a department of the directory");
    }
    (!types::is_offered(field, value)).then_some("Choose one of the options")
}
