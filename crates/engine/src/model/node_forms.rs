//! Makes the forms of single nodes ready. They come from Camunda, whose expressions may be beyond ours.
//! So an expression that can't be used is a notice, and never keeps a file from compiling.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{Definition, ElementIndex, FieldRole, FieldType, FormField, NodeField};
use expr::{Program, Value};

use super::{Model, ModelProblem};
use crate::data::form::fields_of;
use crate::data::node_form::{VALUE, first_hidden, root_of};
use crate::limits::Limits;

/// Rule: a part of a form has no effect.
const NOT_OBEYED: &str = "form-not-obeyed";

/// What the engine knows of the forms of nodes beside their fields.
#[derive(Debug, Default)]
pub(crate) struct ReadyNodeForms {
    /// Each expression by its source, or why it can't be used.
    programs: BTreeMap<String, Result<Program, String>>,
    /// The variables that are lists, with the members that any form gives their rows.
    tables: Vec<FormField>,
}

impl ReadyNodeForms {
    pub(super) fn of(definition: &Definition, limits: &Limits) -> Self {
        let mut ready = Self::default();
        for form in &definition.node_forms {
            for source in nested(&form.fields).into_iter().flat_map(NodeField::expressions) {
                if !ready.programs.contains_key(source) {
                    ready.programs.insert(source.clone(), parsed(source, limits));
                }
            }
            let is_list = |it: &&NodeField| it.field.kind == FieldType::Table;
            let lists = form.fields.iter().filter(is_list);
            lists.filter(|it| !it.field.name.contains('.')).for_each(|it| ready.add_table(it));
        }
        ready
    }

    fn add_table(&mut self, list: &NodeField) {
        let at =
            self.tables.iter().position(|it| it.name == list.field.name).unwrap_or_else(|| {
                self.tables.push(list.field.clone());
                self.tables.len() - 1
            });
        let columns = &mut self.tables[at].columns;
        for name in list.columns.iter().map(|it| root_of(&it.field.name)) {
            if !name.is_empty() && columns.iter().all(|it| it.name != name) {
                columns.push(FormField { name: name.to_owned(), ..FormField::default() });
            }
        }
    }
}

/// The fields with all their columns.
fn nested(fields: &[NodeField]) -> Vec<&NodeField> {
    fields.iter().flat_map(|it| std::iter::once(it).chain(nested(&it.columns))).collect()
}

/// The expression of each expression field, with the variable that has its result.
pub(super) fn calculations(fields: &[NodeField]) -> impl Iterator<Item = (&str, &str)> {
    fields.iter().flat_map(|field| {
        nested(std::slice::from_ref(field)).into_iter().filter_map(|it| match &it.role {
            FieldRole::Calculated(source) => Some((root_of(&field.field.name), source.as_str())),
            _ => None,
        })
    })
}

fn parsed(source: &str, limits: &Limits) -> Result<Program, String> {
    let program =
        expr::parse(expr::Language::Feel, source, &limits.expr).map_err(|it| it.to_string())?;
    let any_text = |name: &str| (name == VALUE).then(|| Value::from("a"));
    let has_no_answer =
        || !matches!(expr::evaluate(&program, &any_text, &limits.expr), Ok(Value::Bool(_)));
    if source.starts_with("matches(_value_") && has_no_answer() {
        return Err("its pattern can't be read".to_owned());
    }
    Ok(program)
}

impl Model {
    /// The fields of the form of a node. Most nodes have none.
    pub(crate) fn node_form(&self, element: ElementIndex) -> &[NodeField] {
        let mut forms = self.definition.node_forms.iter();
        forms.find(|it| it.node == self.definition.element(element).id).map_or(&[], |it| &it.fields)
    }

    /// The fields of the form of the node where a person starts the process.
    pub(crate) fn start_form(&self) -> &[NodeField] {
        if self.definition.node_forms.is_empty() {
            return &[];
        }
        self.definition.start_by_key().map_or(&[], |it| self.node_form(it))
    }

    /// The variables that the expression fields of a node set, and all that these expressions read.
    pub(crate) fn calculated_at(&self, element: ElementIndex) -> (Vec<&str>, BTreeSet<Arc<str>>) {
        let (mut made, mut read) = (Vec::new(), BTreeSet::new());
        for (name, source) in calculations(self.node_form(element)) {
            made.push(name);
            read.extend(self.node_program(source).iter().flat_map(|it| it.names().iter().cloned()));
        }
        (made, read)
    }

    /// The fields of the forms of all nodes.
    pub(crate) fn node_fields(&self) -> impl Iterator<Item = &NodeField> {
        self.definition.node_forms.iter().flat_map(|it| it.fields.iter())
    }

    /// True if the form of the start event has this variable, or a member of it.
    pub(crate) fn is_in_start_form(&self, name: &str) -> bool {
        self.start_form().iter().any(|it| root_of(&it.field.name) == name)
    }

    /// True if the form of some node has this variable, or a member of it.
    pub(crate) fn is_in_node_form(&self, name: &str) -> bool {
        self.node_fields().any(|it| root_of(&it.field.name) == name)
    }

    /// True for a path into a variable that the form of some node takes as an object, through no list.
    pub(crate) fn is_member(&self, path: &str) -> bool {
        let is_around = |name: &str| path.strip_prefix(name).is_some_and(|it| it.starts_with('.'));
        let mut fields = self.node_fields().map(|it| &it.field);
        fields.any(|it| it.name.contains('.') && root_of(&it.name) == root_of(path))
            && !self
                .node_fields()
                .any(|it| it.field.kind == FieldType::Table && is_around(&it.field.name))
    }

    /// The field or list with this name, to whose columns a node can have rights.
    pub(crate) fn table(&self, name: &str) -> Option<&FormField> {
        self.field(name).or_else(|| self.node_forms.tables.iter().find(|it| it.name == name))
    }

    /// An expression of the form of a node, if it can be used.
    pub(crate) fn node_program(&self, source: &str) -> Option<&Program> {
        self.node_forms.programs.get(source)?.as_ref().ok()
    }

    /// Notices for the expressions that can't be used, or that read what their node hides.
    pub(super) fn node_form_notices(&self) -> Vec<ModelProblem> {
        let (mut notices, mut told) = (Vec::new(), BTreeSet::new());
        for form in &self.definition.node_forms {
            let Some(node) = self.definition.find(&form.node) else { continue };
            for field in nested(&form.fields) {
                for source in field.expressions() {
                    let why = match &self.node_forms.programs[source] {
                        Err(why) => Some(why.clone()),
                        Ok(program) => first_hidden(fields_of(self, node), program)
                            .map(|it| format!("it reads {it}, which is hidden there")),
                    };
                    let Some(why) = why.filter(|_| told.insert(source)) else { continue };
                    let name = &field.field.name;
                    let part = if name.is_empty() { "a text" } else { name };
                    let shown: String = source.chars().take(100).collect();
                    notices.push(ModelProblem {
                        rule: NOT_OBEYED,
                        element: Some(form.node.clone()),
                        position: self.definition.element(node).position,
                        message: format!(
                            "in the form of {}, `{shown}` of {part} has no effect: {why}",
                            form.node
                        ),
                        hint: "Change that expression or constraint in the form.".to_owned(),
                        about: Box::new(bpmn::Particulars::name(name)),
                    });
                }
            }
        }
        notices
    }
}
