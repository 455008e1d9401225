//! The form of a node as a client draws it: with the texts, options and locks that the values give.

use std::collections::BTreeSet;

use bpmn::{FieldRole, FieldType, NodeField};
use expr::Value;
use serde::{Deserialize, Serialize};

use super::enter::default_of;
use super::sheet::{Place, Sheet, text_of};
use crate::approval::verdict;
use crate::command::Variables;
use crate::data::clock::Clock;
use crate::instance::Instance;
use crate::key::{LocalId, Millis};
use crate::library::Library;
use crate::model::Model;

/// A field of the form of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownField {
    /// Path of its value. A note has none.
    pub name: String,
    /// Words for people, or the text of a note.
    pub label: String,
    /// What values it takes.
    pub kind: FieldType,
    /// Heading under which it stands.
    pub section: Option<String>,
    /// Words that help to fill it in.
    pub help: Option<String>,
    /// The text of the value and the label of each option.
    pub options: Vec<(String, String)>,
    /// True if a choice is a list.
    pub multiple: bool,
    /// True if it must have a value.
    pub required: bool,
    /// True if the start does not ask for it.
    pub later: bool,
    /// True if it is only shown.
    pub is_locked: bool,
    /// True if no row may be added or removed.
    pub has_fixed_rows: bool,
    /// The expression that calculates it.
    pub calculate: Option<String>,
    /// The value that it begins with, as JSON.
    pub default: Option<String>,
    /// The columns of a list.
    pub columns: Vec<ShownField>,
}

impl ShownField {
    /// The field as its file has it.
    fn of(it: &NodeField) -> Self {
        let field = &it.field;
        // A box that nobody ticks is a no.
        let unticked =
            (field.kind == FieldType::YesNo && !it.is_locked).then_some(Value::Bool(false));
        Self {
            name: field.name.clone(),
            label: field.label.clone(),
            kind: field.kind,
            section: field.section.clone(),
            help: field.help.clone(),
            options: field.options.iter().map(|it| (it.value.clone(), it.label.clone())).collect(),
            multiple: field.multiple,
            required: field.required,
            later: false,
            is_locked: it.is_locked || it.role == FieldRole::Shown,
            has_fixed_rows: it.has_fixed_rows,
            calculate: if let FieldRole::Calculated(source) = &it.role {
                Some(source.clone())
            } else {
                None
            },
            default: default_of(it).or(unticked).map(|it| it.to_json().to_string()),
            columns: it
                .columns
                .iter()
                .filter(|it| it.field.kind != FieldType::Note)
                .map(Self::of)
                .collect(),
        }
    }
}

impl Sheet<'_> {
    /// The fields that appear once these variables are written.
    pub(crate) fn shown(&self, written: &Variables) -> Vec<ShownField> {
        let values = self.values_with(written);
        let places = self.places(&values);
        let top = places.iter().filter(|it| it.rows.is_empty() && !it.is_absent);
        let fields = top.map(|it| self.field(it.of, &values, &places));
        fields.filter(|it| it.kind != FieldType::Note || !it.label.is_empty()).collect()
    }

    /// A column offers what any of its cells offers, and is locked if all of them are.
    fn field(&self, of: &NodeField, values: &Value, places: &[Place<'_>]) -> ShownField {
        let own =
            Vec::from_iter(places.iter().filter(|it| std::ptr::eq(it.of, of) && !it.is_absent));
        let columns = of.columns.iter().filter(|it| it.field.kind != FieldType::Note);
        let columns = columns.map(|it| self.field(it, values, places)).collect();
        let mut field = ShownField { columns, ..ShownField::of(of) };
        field.is_locked |= !own.is_empty() && own.iter().all(|it| it.is_locked);
        let (path, rows) = (String::new(), Vec::new());
        let no_row = Place { of, path, rows, is_absent: false, is_locked: false, is_open: true };
        let own = if own.is_empty() { vec![&no_row] } else { own };
        let words = of.words.as_ref().and_then(|it| self.words(it, values, own[0]));
        field.label = words.filter(|it| !it.trim().is_empty()).unwrap_or(field.label);
        if of.options_from.is_some() {
            let mut known = BTreeSet::new();
            let options = own.iter().flat_map(|it| self.options(values, it));
            let options = options.map(|(value, label)| (text_of(&value), label));
            field.options = options.filter(|it| known.insert(it.0.clone())).collect();
        }
        field
    }

    /// The fields and cells that do not appear once these variables are written.
    pub(crate) fn absent(&self, written: &Variables) -> Vec<String> {
        let mut places = self.places(&self.values_with(written));
        places.retain(|it| it.of.field.kind != FieldType::Note);
        let paths = |is_absent| {
            let some = places.iter().filter(|it| it.is_absent == is_absent);
            BTreeSet::from_iter(some.map(|it| it.path.clone()))
        };
        paths(true).difference(&paths(false)).cloned().collect()
    }
}

/// The fields that the forms of nodes have beside the form of the process, each once. Those of the start come first.
#[must_use]
pub fn fields_of_nodes(model: &Model) -> Vec<ShownField> {
    let mut names = BTreeSet::from_iter(model.definition().form.iter().map(|it| &it.name));
    let of_start = model.start_form().iter().map(|it| (it, false));
    let all = of_start.chain(model.node_fields().map(|it| (it, true)));
    let all =
        all.filter(|(it, _)| it.field.kind != FieldType::Note && names.insert(&it.field.name));
    let field = |(it, later): (&NodeField, bool)| match ShownField::of(it) {
        // What one task says of a field does not hold at another.
        field if later => {
            ShownField { later, required: false, is_locked: false, default: None, ..field }
        }
        field => field,
    };
    all.map(field).collect()
}

/// The form of the node of an open work item, once its holder has submitted these variables. It is empty if
/// the node has none, or if there is no such work item.
#[must_use]
pub fn node_fields_with(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    item: LocalId,
    (variables, now): (&Variables, Millis),
) -> Vec<ShownField> {
    let Some(task) = instance.item(item).and_then(|it| instance.activity(it.0)) else {
        return Vec::new();
    };
    let clock = Some(Clock { now, library });
    let sheet = Sheet::of_task(model, task.element, || instance.variables_seen(task.branch), clock);
    let mut fields = sheet.map_or_else(Vec::new, |it| it.shown(&it.handed_in(variables)));
    // No default speaks for the person in the variable that stands for their decision.
    let bound = verdict::variable(model.definition().element(task.element), crate::APPROVE);
    for field in
        fields.iter_mut().filter(|it| bound.as_ref().is_some_and(|bound| *bound.0 == it.name))
    {
        field.default = None;
    }
    fields
}
