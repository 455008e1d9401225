//! Says the values of a form in the words that people read: options by their labels, and people by their names.

use engine::Directory;
use proto::v1::{FieldType, FormField};
use serde_json::Value;

use crate::request::JsonVariables;

/// The languages of texts that the server writes for people.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Locale {
    English,
    Chinese,
}

impl Locale {
    /// The one of two texts that is in this language.
    pub fn pick<T>(self, english: T, chinese: T) -> T {
        match self {
            Self::English => english,
            Self::Chinese => chinese,
        }
    }

    /// The title of a request whose process gives it none.
    #[must_use]
    pub fn title(self, process: &str, initiator: Option<&str>) -> String {
        let of = |name| self.pick(format!("{process} from {name}"), format!("{name}的{process}"));
        initiator.map_or_else(|| process.to_owned(), of)
    }
}

/// Puts values into words.
#[derive(Clone, Copy)]
pub struct Words<'a> {
    pub directory: &'a Directory,
    pub language: Locale,
}

impl<'a> Words<'a> {
    /// The name of a person, or else the id.
    #[must_use]
    pub fn person(self, id: &'a str) -> &'a str {
        self.directory.people.get(id).and_then(|it| it.name.as_deref()).unwrap_or(id)
    }

    /// The name of a department, or else the id.
    #[must_use]
    pub fn department(self, id: &'a str) -> &'a str {
        self.directory.departments.get(id).and_then(|it| it.name.as_deref()).unwrap_or(id)
    }

    /// Several things in one line.
    #[must_use]
    pub fn joined(self, parts: impl IntoIterator<Item = String>) -> String {
        Vec::from_iter(parts).join(self.language.pick(", ", "、"))
    }

    /// The value of a field. A table has a line for each row.
    #[must_use]
    pub fn text(self, field: &FormField, value: &Value) -> String {
        match (field.r#type(), value) {
            (_, Value::Null) => String::new(),
            (FieldType::Table, Value::Array(rows)) => {
                Vec::from_iter(rows.iter().map(|row| self.row(field, row))).join("\n")
            }
            (_, Value::Array(all)) => self.joined(all.iter().map(|it| self.text(field, it))),
            (FieldType::People, Value::String(id)) => self.person(id).to_owned(),
            (FieldType::Department, Value::String(id)) => self.department(id).to_owned(),
            (FieldType::Files, Value::Object(file)) if file.contains_key("name") => {
                plain(&file["name"])
            }
            (FieldType::Lookup | FieldType::Request, Value::Object(_)) => {
                plain(Some(&value["label"]).filter(|it| !it.is_null()).unwrap_or(&value["value"]))
            }
            (FieldType::Range, Value::Object(_)) => self.range(field, value),
            _ => {
                let text = plain(value);
                match (field.options.iter().find(|it| it.value == text), value) {
                    (Some(option), _) => option.label.clone(),
                    (None, Value::Bool(true)) => self.language.pick("Yes", "是").to_owned(),
                    (None, Value::Bool(false)) => self.language.pick("No", "否").to_owned(),
                    (None, _) => text,
                }
            }
        }
    }

    fn range(self, field: &FormField, range: &Value) -> String {
        let at = |name: &str| {
            let half = match range[format!("{name}_half")].as_str() {
                Some("am") => self.language.pick(" morning", " 上午"),
                Some(_) => self.language.pick(" afternoon", " 下午"),
                None => "",
            };
            plain(&range[name]).replace('T', " ") + half
        };
        let (start, end, count) = (at("start"), at("end"), plain(&range["duration"]));
        let [english, chinese] =
            if field.unit() == "hours" { ["h", "小时"] } else { ["d", "天"] };
        self.language.pick(
            format!("{start} to {end} ({count} {english})"),
            format!("{start} 至 {end}（{count} {chinese}）"),
        )
    }

    fn row(self, table: &FormField, row: &Value) -> String {
        let Value::Object(row) = row else { return plain(row) };
        let (colon, between) = self.language.pick((": ", "; "), ("：", "；"));
        let cell = |column: &FormField| {
            let text = self.text(column, value_at(row, &column.name)?);
            (!text.is_empty()).then(|| format!("{}{colon}{text}", column.label))
        };
        Vec::from_iter(table.columns.iter().filter_map(cell)).join(between)
    }
}

/// The value of a field. Its name may be a path such as `address.city`.
#[must_use]
pub fn value_at<'v>(variables: &'v JsonVariables, name: &str) -> Option<&'v Value> {
    variables.get(name).or_else(|| {
        let (first, rest) = name.split_once('.')?;
        value_at(variables.get(first)?.as_object()?, rest)
    })
}

/// True if the process has a form of its own. Otherwise each of its variables counts as a field.
#[must_use]
pub fn is_own_form(form: &[FormField]) -> bool {
    form.iter().any(|it| !it.of_node)
}

/// The fields of a form that have values. A process without its own gets one for each of these variables.
pub fn fields_with<'n>(
    mut form: Vec<FormField>,
    variables: impl IntoIterator<Item = &'n String>,
) -> Vec<FormField> {
    if !is_own_form(&form) {
        for name in variables.into_iter().filter(|it| *it != "decision") {
            if !form.iter().any(|it| it.name == *name || it.name.split('.').next() == Some(name)) {
                form.push(FormField {
                    name: name.clone(),
                    label: name.clone(),
                    ..Default::default()
                });
            }
        }
    }
    form.retain(|it| it.r#type() != FieldType::Note);
    form
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
