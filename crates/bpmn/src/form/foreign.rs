//! Reads the forms that other engines put on start events and user tasks. Those in XML become fields of
//! the form of the process, and those in JSON stay with their node. Both give it rights.
//!
//! Nothing here is an error. What can't be obeyed gets a notice.

use roxmltree::Node;

use super::{FIELDS_MAX, NAME_BYTES_MAX, OPTIONS_MAX, RESERVED, camunda, default_json, option};
use crate::condition;
use crate::definition::{Element, ElementKind, FieldAccess, FieldType, FormField, NodeForm};
use crate::dialect::{At, Context, Spot, attribute, elements, extensions, shown};
use crate::rules;
use crate::uel::has_uel;

/// The form of a process while its elements are read.
#[derive(Default)]
pub(crate) struct FormDraft {
    pub(crate) fields: Vec<FormField>,
    /// True for `form:fields` with `closed="true"`.
    pub(crate) is_closed: bool,
    pub(crate) print: Option<crate::definition::PrintTemplate>,
    pub(crate) of_nodes: Vec<NodeForm>,
    known: camunda::Known,
    /// So many of the first fields are from `form:fields`. No other form changes them.
    own: usize,
    /// Names that have different types at different nodes.
    untyped: Vec<String>,
}

/// A field as the form of one node has it.
struct Asked {
    field: FormField,
    access: FieldAccess,
    /// False if its type is none of ours. Then only its rights count.
    is_typed: bool,
    default: Option<String>,
    /// What must hold: FEEL with `?` for the value, and the same in words.
    bounds: Vec<(String, String)>,
    /// What has no effect.
    ignored: Vec<String>,
}

impl Asked {
    fn new(name: &str, label: Option<&str>, spot: Spot<'_>) -> Self {
        let (label, position) = (label.unwrap_or(name).to_owned(), spot.position);
        Self {
            field: FormField {
                name: name.to_owned(),
                label,
                position,
                is_foreign: true,
                ..FormField::default()
            },
            access: FieldAccess::Write,
            is_typed: true,
            default: None,
            bounds: Vec::new(),
            ignored: Vec::new(),
        }
    }

    /// Adds a constraint such as `min` with its number.
    fn constrain(&mut self, name: &str, number: &str) {
        let is_number = self.field.kind == FieldType::Number;
        let is_text = matches!(self.field.kind, FieldType::Text | FieldType::LongText);
        let bound = match (name.to_lowercase().as_str(), number.parse::<i64>()) {
            ("min", Ok(it)) if is_number => (format!("? >= {it}"), format!("at least {it}")),
            ("max", Ok(it)) if is_number => (format!("? <= {it}"), format!("at most {it}")),
            ("minlength", Ok(it)) if is_text => {
                (format!("string length(?) >= {it}"), format!("at least {it} characters"))
            }
            ("maxlength", Ok(it)) if is_text => {
                (format!("string length(?) <= {it}"), format!("at most {it} characters"))
            }
            _ => return self.ignored.push(format!("the constraint {}", shown(name))),
        };
        self.bounds.retain(|(_, words)| *words != bound.1);
        self.bounds.push(bound);
    }

    fn set_type(&mut self, node: Node<'_, '_>) {
        let pattern = attribute(node, "datePattern").filter(|it| *it != "yyyy-MM-dd");
        self.ignored.extend(pattern.map(|_| "the datePattern".to_owned()));
        self.field.kind = match attribute(node, "type").unwrap_or("string") {
            "string" => FieldType::Text,
            "long" => {
                self.bounds.push(("? = floor(?)".to_owned(), "a whole number".to_owned()));
                FieldType::Number
            }
            "double" => FieldType::Number,
            "boolean" => FieldType::YesNo,
            // Our dates have no time.
            "date" if pattern.is_some_and(|it| it.contains(['h', 'H'])) => FieldType::Text,
            "date" => FieldType::Date,
            "enum" => FieldType::Choice,
            "user" => FieldType::People,
            other => {
                self.is_typed = false;
                return self.ignored.push(format!("the type {}", shown(other)));
            }
        };
        let values = named(node, "value").filter(|_| self.field.kind == FieldType::Choice);
        let values =
            values.filter_map(|it| Some(option(attribute(it, "id")?, attribute(it, "name"))));
        self.field.options = values.collect();
    }

    /// Gives the field its check and its default. Only a start has defaults.
    fn finish(&mut self, is_start: bool) {
        let field = &mut self.field;
        (field.later, field.required) =
            (!is_start, is_start && self.access == FieldAccess::Required);
        if field.kind == FieldType::Choice && !(1..=OPTIONS_MAX).contains(&field.options.len()) {
            self.is_typed = false;
            self.ignored.push("the choice, because of the number of its options".to_owned());
        }
        if is_start && matches!(self.access, FieldAccess::Read | FieldAccess::Hidden) {
            self.ignored.push("that it can't be written at the start".to_owned());
        }
        let is_readable = field.name.chars().all(|it| it.is_alphanumeric() || "_-.".contains(it));
        if (1..=BOUNDS_MAX).contains(&self.bounds.len()) && is_readable {
            let (tests, words): (Vec<_>, Vec<_>) = self.bounds.drain(..).unzip();
            let source = tests.join(" and ").replace('?', &format!("`{}`", field.name));
            field.check = Some(condition::feel(&source, field.position));
            field.message = Some(format!("Enter {}", words.join(", ")));
        }
        self.ignored.extend(self.bounds.first().map(|_| "the constraints".to_owned()));
        match &self.default {
            Some(text) if is_start && is_plain_value(field, text) => {
                field.default = Some(default_json(field, text));
            }
            Some(_) => self.ignored.push("the default".to_owned()),
            None => {}
        }
    }
}

/// Most constraints of a field that become its check.
const BOUNDS_MAX: usize = 8;

/// True for a default that surely has the type of its field.
fn is_plain_value(field: &FormField, text: &str) -> bool {
    match field.kind {
        _ if has_uel(text) || text.starts_with('=') || field.multiple => false,
        FieldType::Text | FieldType::LongText => true,
        FieldType::Number => text.parse::<i64>().is_ok_and(|it| it.to_string() == text),
        FieldType::YesNo => matches!(text, "true" | "false"),
        FieldType::Choice => field.options.iter().any(|it| it.value == text),
        FieldType::Money
        | FieldType::Date
        | FieldType::Time
        | FieldType::DateTime
        | FieldType::Note
        | FieldType::Any
        | FieldType::People
        | FieldType::Department
        | FieldType::Files
        | FieldType::Range
        | FieldType::Lookup
        | FieldType::Request
        | FieldType::Table => false,
    }
}

fn named<'a>(node: Node<'a, 'a>, name: &'static str) -> impl Iterator<Item = Node<'a, 'a>> {
    elements(node).filter(move |it| it.tag_name().name() == name)
}

/// A `formField` of Camunda 7.
fn form_field((node, spot): At<'_>) -> Asked {
    let id = attribute(node, "id").unwrap_or_default();
    let mut asked = Asked::new(id, attribute(node, "label"), spot);
    asked.set_type(node);
    asked.default = attribute(node, "defaultValue").map(str::to_owned);
    for constraint in named(node, "validation").flat_map(|it| named(it, "constraint")) {
        match attribute(constraint, "name").unwrap_or_default() {
            "readonly" => asked.access = FieldAccess::Read,
            "required" if asked.access == FieldAccess::Read => {}
            "required" => asked.access = FieldAccess::Required,
            other => asked.constrain(other, attribute(constraint, "config").unwrap_or_default()),
        }
    }
    asked
}

/// A `formProperty` of Flowable and Activiti.
fn form_property((node, spot): At<'_>) -> Asked {
    let name = attribute(node, "variable").or(attribute(node, "id")).unwrap_or_default();
    let mut asked = Asked::new(name, attribute(node, "name"), spot);
    asked.set_type(node);
    asked.default = attribute(node, "default").map(str::to_owned);
    let says = |name, word| attribute(node, name) == Some(word);
    let is_locked = says("writable", "false") || says("writeable", "false");
    asked.access = match (is_locked, says("readable", "false")) {
        (true, true) => FieldAccess::Hidden,
        (true, false) => FieldAccess::Read,
        (false, _) if says("required", "true") => FieldAccess::Required,
        (false, _) => FieldAccess::Write,
    };
    if !is_locked && says("readable", "false") {
        asked.ignored.push("that it can be written but not read".to_owned());
    }
    // A form shows the present value of its variable anyway.
    let own = format!("${{{name}}}");
    let sources = ["expression", "value"].into_iter();
    let sources = sources.filter(|it| attribute(node, it).is_some_and(|text| text != own));
    asked.ignored.extend(sources.map(|it| format!("the {it}")));
    asked
}

impl FormDraft {
    /// Begins with the fields of `form:fields`.
    pub(super) fn of(fields: Vec<FormField>, is_closed: bool) -> Self {
        Self { own: fields.len(), fields, is_closed, ..Self::default() }
    }

    /// Reads the form of a start event of the process, or of a user task.
    pub(crate) fn read<'a>(
        &mut self,
        context: &mut Context<'a>,
        at: At<'a>,
        element: &mut Element,
    ) {
        let is_start = match element.kind {
            ElementKind::StartEvent(_) if element.parent.is_none() => true,
            ElementKind::UserTask(_) => false,
            _ => return,
        };
        let (node, spot) = at;
        if let Some(fields) = camunda::read(context, at, &mut self.known) {
            if let ElementKind::UserTask(task) = &mut element.kind {
                camunda::give_rights(task, &fields);
            }
            self.of_nodes.push(NodeForm { node: element.id.clone(), fields });
        }
        let mut all = Vec::new();
        for extension in extensions(node) {
            let placed = |it| (it, spot.at(context.position(it)));
            match extension.tag_name().name() {
                "formData" => all.extend(named(extension, "formField").map(placed).map(form_field)),
                "formProperty" => all.push(form_property(placed(extension))),
                _ => {}
            }
        }
        for mut asked in all {
            asked.finish(is_start);
            let (name, here) = (asked.field.name.clone(), spot.at(asked.field.position));
            if !(1..=NAME_BYTES_MAX).contains(&name.len()) || RESERVED.contains(&name.as_str()) {
                asked.ignored = vec!["all of it, because of its name".to_owned()];
            } else {
                if let ElementKind::UserTask(task) = &mut element.kind {
                    let own = task.form.take().unwrap_or_else(|| task.rules().fields.clone());
                    task.form.insert(own).named.entry(name.clone()).or_insert(asked.access);
                }
                if asked.is_typed {
                    asked.ignored.extend(self.add(asked.field).map(str::to_owned));
                }
            }
            if !asked.ignored.is_empty() {
                let ignored = asked.ignored.join("; ");
                let message =
                    format!("Of the field {}, this has no effect: {ignored}.", shown(&name));
                let hint = "Describe the field in form:fields of the process.";
                context.report(rules::FORM_NOT_OBEYED, here, message, hint);
            }
        }
    }

    /// Adds a field. If several nodes have it, it takes what any of them takes. Returns what is lost.
    fn add(&mut self, new: FormField) -> Option<&'static str> {
        const TYPE: &str = "the type, because another node has another one";
        let Some(at) = self.fields.iter().position(|it| it.name == new.name) else {
            if self.untyped.contains(&new.name) {
                return Some(TYPE);
            }
            if self.fields.len() + self.untyped.len() >= FIELDS_MAX {
                return Some("the type, because the form has as many fields as it may have");
            }
            self.fields.push(new);
            return None;
        };
        let old = &mut self.fields[at];
        if at < self.own {
            return None;
        }
        if (old.kind, old.multiple) != (new.kind, new.multiple) {
            self.untyped.push(self.fields.remove(at).name);
            return Some(TYPE);
        }
        (old.later, old.required) = (old.later && new.later, old.required || new.required);
        old.default = old.default.take().or(new.default);
        let values = |it: &FormField| Vec::from_iter(it.options.iter().map(|it| it.value.clone()));
        let (known, asked) = (values(old), Vec::from_iter(new.options.iter().map(|it| &it.value)));
        let has_other_options = !known.iter().eq(asked);
        old.options.extend(new.options.into_iter().filter(|it| !known.contains(&it.value)));
        old.options.truncate(OPTIONS_MAX);
        if old.message != new.message {
            (old.check, old.message) = (None, None);
            return Some("the constraints, because another node has other ones");
        }
        has_other_options
            .then_some("that another node has other options; all can be chosen at both")
    }
}
