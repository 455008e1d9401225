//! Reads the JSON of Camunda's forms, in every version of its schema. Groups dissolve: their paths
//! and conditions go to their fields.
//!
//! It never looks into an expression, and refuses no component. What it leaves out, it names.

use serde_json::Value as Json;
use xml::SourcePosition;

use super::constraints::{checks, feel_of, template};
use super::{FIELDS_MAX, OPTIONS_MAX, RESERVED, option};
use crate::definition::{FieldRole, FieldType, FormField, NodeField};
use crate::dialect::shown;

/// Most bytes of the path of a field.
const PATH_BYTES_MAX: usize = 200;
/// Most things that are named as left out.
const LOST_MAX: usize = 50;

/// A form of Camunda 7 or 8.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct FormFile {
    /// Its id. The oldest forms have none.
    pub id: Option<String>,
    /// Tag that nodes may bind to.
    pub version_tag: Option<String>,
    /// Its fields, in order.
    pub fields: Vec<NodeField>,
    /// What of it has no effect, each as the end of a sentence.
    pub lost: Vec<String>,
}

/// What the groups around a component say.
#[derive(Clone, Default)]
struct Around {
    /// Ends with a dot, unless it is empty.
    path: String,
    section: Option<String>,
    hidden_if: Vec<String>,
    locked_if: Vec<String>,
    is_locked: bool,
    is_in_row: bool,
}

impl FormFile {
    /// What to do about something in [`FormFile::lost`].
    pub const LOST_HINT: &'static str =
        "Change the form if people need this, or show it in an application of your own.";

    /// True for a file that is meant as a form: by its name, or by what it says of itself.
    #[must_use]
    pub fn is_meant(name: &str, file: &[u8]) -> bool {
        let is_form = |it: Json| {
            it["components"].is_array()
                && (it["type"] == "default" || it["schemaVersion"].is_number())
        };
        name.to_lowercase().ends_with(".form") || json(file).is_ok_and(is_form)
    }

    /// Reads a form.
    ///
    /// # Errors
    /// The place and the reason, if the file is no JSON or no such form.
    pub fn read(file: &[u8]) -> Result<Self, (SourcePosition, String)> {
        let place = |line: usize, column: usize| {
            let number = |it: usize| u32::try_from(it.max(1)).unwrap_or(u32::MAX);
            SourcePosition { line: number(line), column: number(column) }
        };
        let form = json(file)
            .map_err(|it| (place(it.line(), it.column()), format!("The form is no JSON: {it}.")))?;
        if !form["components"].is_array() {
            let message = "The file is JSON, but no form of Camunda: it has no list of components.";
            return Err((place(1, 1), message.to_owned()));
        }
        let mut reader = Reader::default();
        let fields = reader.inside(&form, &Around::default());
        let owned = |name| text(&form, name).map(str::to_owned);
        Ok(Self { id: owned("id"), version_tag: owned("versionTag"), fields, lost: reader.lost })
    }
}

fn json(file: &[u8]) -> serde_json::Result<Json> {
    serde_json::from_slice(file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file))
}

/// A member that is a text, and not blank.
pub(super) fn text<'j>(of: &'j Json, name: &str) -> Option<&'j str> {
    of[name].as_str().map(str::trim).filter(|it| !it.is_empty())
}

fn list<'j>(of: &'j Json, name: &str) -> impl Iterator<Item = &'j Json> {
    of[name].as_array().into_iter().flatten()
}

#[derive(Default)]
struct Reader {
    count: usize,
    lost: Vec<String>,
}

impl Reader {
    fn lose(&mut self, component: &Json, what: &str) {
        let name = ["key", "path", "label", "id"].iter().find_map(|it| text(component, it));
        let kind = text(component, "type").map_or_else(|| "component".to_owned(), xml::cut);
        let name = name.map(|it| format!(" {}", shown(it))).unwrap_or_default();
        match self.lost.len() {
            ..LOST_MAX => self.lost.push(format!("the {kind}{name} {what}")),
            LOST_MAX => self.lost.push("still more has no effect".to_owned()),
            _ => {}
        }
    }

    /// The fields in a form, group or list. The parser of JSON limits the depth.
    fn inside(&mut self, parent: &Json, around: &Around) -> Vec<NodeField> {
        let mut fields = Vec::new();
        for component in list(parent, "components").chain(list(parent, "columns")) {
            let mut around = around.clone();
            around.hidden_if.extend(text(&component["conditional"], "hide").and_then(feel_of));
            around.locked_if.extend(text(component, "readonly").and_then(feel_of));
            around.is_locked |= component["disabled"] == true || component["readonly"] == true;
            match text(component, "type").unwrap_or("column") {
                "button" | "spacer" | "separator" => {}
                "group" | "columns" | "column" => {
                    around.path.extend(text(component, "path").map(|it| format!("{it}.")));
                    let label = text(component, "label").filter(|it| !it.starts_with('='));
                    around.section = label.map(str::to_owned).or(around.section);
                    fields.extend(self.inside(component, &around));
                }
                _ if self.count >= FIELDS_MAX => {
                    self.lose(component, &format!("is left out, beyond {FIELDS_MAX} fields"));
                }
                word => fields.extend(self.field(component, word, around)),
            }
        }
        fields
    }

    fn field(&mut self, component: &Json, word: &str, around: Around) -> Option<NodeField> {
        let Some(kind) = kind(component, word) else {
            self.lose(component, "is neither shown nor checked");
            return None;
        };
        let name = match word {
            "text" => String::new(),
            _ => self.name(component, word, &around)?,
        };
        self.count += 1;
        let labels = ["text", "label", "dateLabel", "timeLabel"];
        let label = labels.iter().find_map(|it| text(component, it));
        let words = label.map_or(Ok(None), template).unwrap_or_else(|why| {
            self.lose(component, &format!("loses its text, because {why}"));
            Some("\"\"".to_owned())
        });
        let Around { section, hidden_if, locked_if, is_locked, .. } = around;
        let field = FormField {
            label: label.filter(|_| words.is_none()).unwrap_or(&name).to_owned(),
            name,
            kind,
            section,
            help: text(component, "description")
                .filter(|it| !it.starts_with('='))
                .map(str::to_owned),
            multiple: matches!(word, "checklist" | "taglist"),
            required: component["validate"]["required"] == true,
            is_foreign: true,
            ..FormField::default()
        };
        let mut it =
            NodeField { field, words, hidden_if, locked_if, is_locked, ..NodeField::default() };
        self.finish(component, word, &mut it);
        Some(it)
    }

    /// The path of the value of a component.
    fn name(&mut self, component: &Json, word: &str, around: &Around) -> Option<String> {
        let name = match word {
            "table" => text(component, "dataSource")
                .and_then(feel_of)
                .filter(|it| it.chars().all(|it| it.is_alphanumeric() || "_.".contains(it)))
                .filter(|_| !around.is_in_row && component["columns"].is_array()),
            _ => text(component, "key")
                .or(text(component, "path"))
                .map(|key| format!("{}{key}", around.path)),
        };
        let is_part = |it: &str| !it.bytes().all(|it| it.is_ascii_digit()) && !it.contains('[');
        let name = name.filter(|it| it.len() <= PATH_BYTES_MAX && it.split('.').all(is_part));
        let why = match name.as_deref().and_then(|it| it.split('.').next()) {
            None if word == "table" => "is not shown, because its rows or columns are computed",
            None => "is neither shown nor checked, because its key is no path of names",
            Some(first) if !around.is_in_row && RESERVED.contains(&first) => {
                "is neither shown nor checked, because the engine has its own value of that name"
            }
            Some(_) => return name,
        };
        self.lose(component, why);
        None
    }

    /// Reads what only some kinds of components have.
    fn finish(&mut self, component: &Json, word: &str, it: &mut NodeField) {
        match word {
            "text" => it.role = FieldRole::Shown,
            "table" => {
                it.role = FieldRole::Shown;
                it.columns =
                    list(component, "columns").filter_map(shown_column).take(FIELDS_MAX).collect();
            }
            "expression" => {
                let source = text(component, "expression").and_then(feel_of);
                it.role = FieldRole::Calculated(source.unwrap_or_else(|| "null".to_owned()));
            }
            "dynamiclist" => {
                it.has_fixed_rows = component["allowAddRemove"] == false;
                let row = Around { is_in_row: true, ..Around::default() };
                it.columns = self.inside(component, &row);
            }
            _ => {}
        }
        if it.field.kind == FieldType::Choice {
            self.options(component, it);
        }
        it.is_number_in_text = word == "number" && component["serializeToString"] == true;
        let (checks, ignored) = checks(component, it.field.kind);
        it.checks = checks;
        for name in ignored {
            self.lose(component, &format!("is not checked for {}", shown(name)));
        }
        match &component["defaultValue"] {
            Json::Null => {}
            Json::String(text) if text.is_empty() => {}
            Json::String(text) if text.starts_with('=') => {
                self.lose(component, "has no default, because that is an expression");
            }
            value => it.field.default = Some(value.to_string()),
        }
    }

    fn options(&mut self, component: &Json, it: &mut NodeField) {
        let by_name = text(component, "valuesKey").map(|name| format!("`{name}`"));
        it.options_from = by_name.or(text(component, "valuesExpression").and_then(feel_of));
        let plain = |value: &Json| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let listed = list(component, "values").filter(|_| it.options_from.is_none());
        let listed =
            listed.map(|one| option(&plain(one.get("value").unwrap_or(one)), text(one, "label")));
        it.field.options = listed.collect();
        if it.field.options.len() > OPTIONS_MAX {
            it.field.options.truncate(OPTIONS_MAX);
            self.lose(component, &format!("offers only its first {OPTIONS_MAX} options"));
        }
    }
}

fn kind(component: &Json, word: &str) -> Option<FieldType> {
    Some(match (word, text(component, "subtype")) {
        ("textfield", _) => FieldType::Text,
        ("textarea", _) => FieldType::LongText,
        ("number", _) => FieldType::Number,
        ("checkbox", _) => FieldType::YesNo,
        ("datetime", Some("time")) => FieldType::Time,
        ("datetime", Some("datetime")) => FieldType::DateTime,
        ("datetime", _) => FieldType::Date,
        ("select" | "radio" | "checklist" | "taglist", _) => FieldType::Choice,
        ("filepicker", _) => FieldType::Files,
        ("dynamiclist" | "table", _) => FieldType::Table,
        ("text", _) => FieldType::Note,
        ("expression", _) => FieldType::Any,
        _ => return None,
    })
}

fn shown_column(column: &Json) -> Option<NodeField> {
    let name = text(column, "key")?.to_owned();
    let label = text(column, "label").unwrap_or(&name).to_owned();
    let field = FormField { name, label, kind: FieldType::Any, ..FormField::default() };
    Some(NodeField { field, role: FieldRole::Shown, ..NodeField::default() })
}
