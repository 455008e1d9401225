//! Makes a form ready: the order of its calculations, its defaults, and what only parsed expressions
//! can show to be wrong.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{
    Element, ElementKind, Expression, FieldAccess, FieldType, Fields, FormField, SourcePosition,
};
use expr::Value;

use super::{Model, ModelProblem};
use crate::command::Variables;
use crate::data::evaluate::INITIATOR;
use crate::data::fields::{columns, types};

/// Rule: an expression of a form reads something that is no field.
const NAME_UNKNOWN: &str = "form-reads-unknown";
/// Rule: calculations need each other.
const CIRCLE: &str = "form-circle";
/// Rule: a default is no value of its field.
const DEFAULT_INVALID: &str = "form-default-invalid";
/// Rule: a check would tell a person about a hidden field.
const CHECK_HIDDEN: &str = "form-check-hidden";
/// Rule: a right names a column that is not there, or one of a hidden table.
const COLUMN_INVALID: &str = "form-column-invalid";

/// The rules of forms. All are errors.
pub(super) const RULES: [&str; 5] =
    [NAME_UNKNOWN, CIRCLE, DEFAULT_INVALID, CHECK_HIDDEN, COLUMN_INVALID];

/// A field, or a column of it, by their indexes.
pub(crate) type Slot = (usize, Option<usize>);

/// What the engine knows of a form beside its fields.
#[derive(Debug, Default)]
pub(crate) struct ReadyForm {
    /// The fields and columns that are calculated, or that do not always appear. Each stands behind
    /// those that it reads.
    pub(crate) order: Vec<Slot>,
    /// For each check, the columns that it reads or judges, as `items.price`.
    pub(crate) columns_checked: BTreeMap<Slot, Vec<String>>,
    /// The values that a start gets if it gives none.
    pub(crate) defaults: Variables,
    /// For each field, the entered fields that its value follows from. An entered field is among its own.
    sources: Vec<BTreeSet<usize>>,
}

impl ReadyForm {
    pub(super) fn of(model: &Model) -> Result<Self, Vec<ModelProblem>> {
        let fields = &model.definition.form;
        let mut checker = Checker { model, fields, problems: Vec::new() };
        slots(fields).for_each(|slot| checker.names(slot));
        let order = checker.order();
        let entered = |(at, field): (usize, &FormField)| field.calculate.is_none().then_some(at);
        let own = fields.iter().enumerate().map(|it| BTreeSet::from_iter(entered(it)));
        let mut sources: Vec<_> = own.collect();
        for slot in &order {
            let read = checker.fields_read(*slot, at(fields, *slot).calculate.as_ref());
            let more: Vec<usize> = read.iter().flat_map(|it| &sources[*it]).copied().collect();
            sources[slot.0].extend(more);
        }
        let checks = slots(fields).filter(|it| at(fields, *it).check.is_some());
        let columns_checked = checks.map(|slot| (slot, checker.check(slot))).collect();
        checker.columns();
        let defaults = fields.iter().filter_map(|field| checker.default(field)).collect();
        match checker.problems {
            none if none.is_empty() => Ok(Self { order, columns_checked, defaults, sources }),
            problems => Err(problems),
        }
    }
}

/// All fields and columns.
fn slots(fields: &[FormField]) -> impl Iterator<Item = Slot> {
    fields.iter().enumerate().flat_map(|(at, field)| {
        let columns = (0..field.columns.len()).map(Some);
        std::iter::once(None).chain(columns).map(move |column| (at, column))
    })
}

/// The field or column of a slot.
fn at(fields: &[FormField], (field, column): Slot) -> &FormField {
    column.map_or(&fields[field], |column| &fields[field].columns[column])
}

/// The name by which a right names a slot.
fn path(fields: &[FormField], slot: Slot) -> String {
    match slot.1 {
        Some(_) => columns::path(&fields[slot.0], at(fields, slot)),
        None => fields[slot.0].name.clone(),
    }
}

/// True if the value of a field may follow from other fields.
fn is_derived(field: &FormField) -> bool {
    field.calculate.is_some() || field.show.is_some()
}

/// The rights of a user task, if they can make a file invalid. Release 0.1.0 read a list of fields with Chinese
/// separators as one name, and a file that it has stored must still compile.
fn checked_rights(element: &Element) -> Option<&Fields> {
    let ElementKind::UserTask(task) = &element.kind else { return None };
    (!task.rules().has_split_fields).then(|| task.fields())
}

struct Checker<'a> {
    model: &'a Model,
    fields: &'a [FormField],
    problems: Vec<ModelProblem>,
}

impl Checker<'_> {
    fn report(
        &mut self,
        rule: &'static str,
        position: SourcePosition,
        message: String,
        hint: &str,
    ) -> &mut bpmn::Particulars {
        let (element, hint) = (Some(self.model.definition.key.clone()), hint.to_owned());
        let about = Box::default();
        self.problems.push(ModelProblem { rule, element, position, message, hint, about });
        &mut self.problems.last_mut().expect("one was just added").about
    }

    /// What a name means in an expression of a slot. A column of its row comes first.
    fn meant(&self, (field, column): Slot, name: &str) -> Option<Slot> {
        let find = |among: &[FormField]| among.iter().position(|it| it.name == name);
        let sibling = column.and_then(|_| find(&self.fields[field].columns));
        sibling.map(|it| (field, Some(it))).or_else(|| Some((find(self.fields)?, None)))
    }

    fn read(&self, slot: Slot, expression: Option<&Expression>) -> Vec<Slot> {
        let names = expression.into_iter().flat_map(|it| self.model.program(it).names());
        names.filter_map(|name| self.meant(slot, name)).collect()
    }

    fn fields_read(&self, slot: Slot, expression: Option<&Expression>) -> BTreeSet<usize> {
        self.read(slot, expression).into_iter().map(|(field, _)| field).collect()
    }

    /// Reports names that are no fields. A filter also reads the members of what it filters.
    fn names(&mut self, slot: Slot) {
        let field = at(self.fields, slot);
        for (expression, is_check) in
            [(&field.calculate, false), (&field.show, false), (&field.check, true)]
        {
            let Some(expression) = expression else { continue };
            let read = self.read(slot, Some(expression));
            let is_member = |name: &str| {
                read.iter().map(|it| at(self.fields, *it)).any(|it| {
                    it.columns.iter().any(|column| column.name == name)
                        || (it.kind == FieldType::Files && types::OF_FILE.contains(&name))
                        || (it.source.is_some() && types::OF_OPTION.contains(&name))
                })
            };
            let is_known = |name: &str| {
                self.meant(slot, name).is_some()
                    || is_member(name)
                    || (name == "item" && expression.source.contains('['))
                    || (name == INITIATOR && is_check)
            };
            let mut names = self.model.program(expression).names().iter().map(|it| &**it);
            let tight = expression.source.replace(' ', "");
            let clock = ["now()", "today()"].into_iter().find(|it| !is_check && tight.contains(it));
            let chance = ["uuid()", "randomnumber()"].into_iter().find(|it| tight.contains(it));
            if let Some(name) = names.find(|name| !is_known(name)).or(clock).or(chance) {
                let message =
                    format!("an expression of {} reads {name}, which is no field", field.name);
                let hint = "Name a field, or a column of the same row. A value that comes from the \
                            process needs a field with later=\"true\".";
                *self.report(NAME_UNKNOWN, expression.position, message, hint) =
                    bpmn::Particulars::name(name);
            }
        }
    }

    /// What an expression reads, with the columns of each table that it names.
    fn read_with_columns(&self, slot: Slot, expression: Option<&Expression>) -> Vec<Slot> {
        let words = expression.map(|it| self.model.program(it).entry_names()).unwrap_or_default();
        let mut read = self.read(slot, expression);
        for (field, _) in read.clone().into_iter().filter(|(_, column)| column.is_none()) {
            let columns = self.fields[field].columns.iter().enumerate();
            let named = columns.filter(|(_, it)| words.contains(it.name.as_str()));
            read.extend(named.map(|(column, _)| (field, Some(column))));
        }
        read
    }

    /// What must be worked out before a slot.
    fn needs(&self, slot: Slot) -> Vec<Slot> {
        let field = at(self.fields, slot);
        let mut needs = self.read_with_columns(slot, field.calculate.as_ref());
        needs.extend(self.read_with_columns(slot, field.show.as_ref()));
        needs.retain(|it| is_derived(at(self.fields, *it)));
        needs
    }

    fn order(&mut self) -> Vec<Slot> {
        let calculated = slots(self.fields).filter(|it| is_derived(at(self.fields, *it)));
        let mut open: Vec<_> = calculated.map(|it| (it, self.needs(it))).collect();
        let (mut order, mut done) = (Vec::new(), BTreeSet::new());
        while let Some(next) = open.iter().position(|it| it.1.iter().all(|it| done.contains(it))) {
            let (slot, _) = open.remove(next);
            order.push(slot);
            done.insert(slot);
        }
        if let Some((first, _)) = open.first() {
            let names = Vec::from_iter(open.iter().map(|it| at(self.fields, it.0).name.as_str()));
            let message =
                format!("a circle of calculations leaves no value for {}", names.join(", "));
            let hint =
                "Let people enter one of the fields, calculate it from others, or always show it.";
            self.report(CIRCLE, at(self.fields, *first).position, message, hint);
        }
        order
    }

    /// The entered fields and columns from which these follow.
    fn inputs(&self, mut open: Vec<Slot>) -> BTreeSet<Slot> {
        let mut found = BTreeSet::new();
        while let Some(slot) = open.pop() {
            if found.insert(slot) {
                open.extend(self.read_with_columns(slot, at(self.fields, slot).calculate.as_ref()));
            }
        }
        found.retain(|it| at(self.fields, *it).calculate.is_none());
        found
    }

    /// Reports a check that a person could fail because of a hidden value. Guesses would show that value.
    /// Returns the columns that it reads or judges.
    fn check(&mut self, slot: Slot) -> Vec<String> {
        let Some(check) = &at(self.fields, slot).check else { return Vec::new() };
        let mut read = self.read_with_columns(slot, Some(check));
        read.push(slot);
        let name = |slot: &Slot| path(self.fields, *slot);
        let inputs = Vec::from_iter(self.inputs(read.clone()).iter().map(name));
        let columns = read.iter().filter(|it| it.1.is_some()).map(name).collect();
        let read = Vec::from_iter(read.iter().map(name));
        let found = self.model.definition.elements.iter().find_map(|element| {
            let rights = checked_rights(element)?;
            let access = |name: &str| rights.access(name);
            let hidden = read.iter().find(|it| access(it) == FieldAccess::Hidden)?;
            Some((&element.id, hidden, inputs.iter().find(|it| access(it).may_write())?))
        });
        if let Some((node, hidden, written)) = found {
            let message = format!(
                "this check would tell the holder of {node} about the hidden field {hidden}, \
                 because the holder can change {written}"
            );
            let hint = format!("At {node}, show {hidden} or give {written} the access read.");
            *self.report(CHECK_HIDDEN, check.position, message, &hint) = bpmn::Particulars {
                elements: vec![node.clone()],
                ..bpmn::Particulars::name(hidden)
            };
        }
        columns
    }

    /// Reports the rights to columns that could have no effect.
    fn columns(&mut self) {
        let model = self.model;
        for element in &model.definition.elements {
            let Some(rights) = checked_rights(element) else { continue };
            let ElementKind::UserTask(task) = &element.kind else { continue };
            for (name, access) in &task.rules().fields.named {
                let Some((variable, _)) = name.split_once('.') else { continue };
                let is_of_form = model.node_fields().any(|it| it.field.name == *name)
                    || model.field(name).is_some();
                if is_of_form || model.is_member(name) {
                    continue;
                }
                let table = model.table(variable).filter(|it| it.kind == FieldType::Table);
                let is_hidden = rights.access(variable) == FieldAccess::Hidden;
                let (why, hint) = match columns::meant(model, name) {
                    None if table.is_none() => (
                        "the form has no such table",
                        "Declare the table in the form of this process, also if a caller hands it in.",
                    ),
                    None => ("the table has no such column", "Name a column of the table."),
                    Some(_) if is_hidden && *access != FieldAccess::Hidden => {
                        ("the table is hidden", "Show the table, and hide its other columns.")
                    }
                    Some(_) => continue,
                };
                let message = format!("{} has a right to {name}, but {why}", element.id);
                let own = table.filter(|it| !it.is_foreign);
                let position = own.map_or(element.position, |it| it.position);
                self.report(COLUMN_INVALID, position, message, hint);
            }
        }
    }

    fn default(&mut self, field: &FormField) -> Option<(std::sync::Arc<str>, Value)> {
        let json = field.default.as_ref()?;
        match Value::parse_json(json).ok().filter(|it| types::takes(field, it)) {
            Some(value) => Some((field.name.as_str().into(), value)),
            None => {
                let message = format!("the default of {} is no value of that field", field.name);
                let hint = format!("Write {}.", types::expected(field));
                self.report(DEFAULT_INVALID, field.position, message, &hint);
                None
            }
        }
    }
}

impl Model {
    /// The form, made ready.
    pub(crate) fn form(&self) -> &ReadyForm {
        &self.form
    }

    /// The field of the form with this name.
    pub(crate) fn field(&self, name: &str) -> Option<&FormField> {
        self.definition.form.iter().find(|it| it.name == name)
    }

    /// The entered fields that these variables are or follow from, in the order of the form.
    pub(crate) fn entered_behind(&self, names: &BTreeSet<String>) -> Vec<String> {
        let fields = &self.definition.form;
        let named =
            fields.iter().zip(&self.form.sources).filter(|(it, _)| names.contains(&it.name));
        let entered: BTreeSet<&usize> = named.flat_map(|(_, sources)| sources).collect();
        // A field that does not appear is null, so its value also follows from what its condition reads.
        let involved = fields
            .iter()
            .enumerate()
            .filter(|(at, it)| entered.contains(at) || names.contains(&it.name));
        let conditions = involved.filter_map(|(_, it)| it.show.as_ref());
        let read = conditions.flat_map(|it| self.program(it).names()).map(ToString::to_string);
        let more: BTreeSet<String> = read.chain(names.iter().cloned()).collect();
        if more.len() > names.len() {
            return self.entered_behind(&more);
        }
        entered.into_iter().map(|at| fields[*at].name.clone()).collect()
    }

    /// True if some node hides this variable.
    pub(crate) fn hides(&self, name: &str) -> bool {
        self.definition.elements.iter().any(|it| {
            matches!(&it.kind, ElementKind::UserTask(task) if task.fields().access(name) == FieldAccess::Hidden)
        })
    }

    /// True if a variable that was set together with these tells nothing beyond what was entered with them.
    /// A calculated field may follow from other fields, and so may a table with a calculated column.
    #[must_use]
    pub fn follows_from(&self, name: &str, set: &Variables) -> bool {
        let (fields, sources) = (&self.definition.form, &self.form.sources);
        let is_entered =
            |it: &usize| sources[*it].len() == 1 && set.contains_key(&*fields[*it].name);
        let field = fields.iter().position(|it| it.name == name);
        field.is_none_or(|field| sources[field].iter().all(is_entered))
    }
}
