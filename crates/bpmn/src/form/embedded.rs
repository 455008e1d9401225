//! Reads the forms of Camunda 8 that stand in the file, as JSON in `zeebe:userTaskForm`.

use serde_json::Value as Json;

use super::foreign::Asked;
use super::option;
use crate::definition::{FieldAccess, FieldType};
use crate::dialect::{At, Context, Spot, attribute, extensions, is_bpmn, text_of, zeebe};
use crate::rules;

/// A form key that names a form of the same file begins with this.
const IN_FILE: &str = "camunda-forms:bpmn:";

/// The fields of the embedded form that a node names, if it names one.
pub(super) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Vec<Asked> {
    let key = zeebe(node, "formDefinition").and_then(|it| attribute(it, "formKey"));
    let Some(id) = key.and_then(|key| key.strip_prefix(IN_FILE)) else { return Vec::new() };
    let process = node.ancestors().find(|it| is_bpmn(*it, "process"));
    let form = process.into_iter().flat_map(extensions).find(|it| attribute(*it, "id") == Some(id));
    let Some(form) = form.and_then(|it| serde_json::from_str::<Json>(&text_of(it)).ok()) else {
        let message = "The embedded form is missing, or is no JSON.";
        let hint = "Describe the fields in form:fields of the process.";
        context.report(rules::FORM_NOT_OBEYED, spot, message, hint);
        return Vec::new();
    };
    let (mut all, mut open) = (Vec::new(), vec![(&form, false)]);
    while let Some((component, is_optional)) = open.pop() {
        let is_optional = is_optional || component["conditional"]["hide"].is_string();
        if let Some(key) =
            component["key"].as_str().or(component["path"].as_str()).filter(|it| !it.is_empty())
        {
            all.push(field(component, key, is_optional, spot));
        } else if let Some(inner) = component["components"].as_array() {
            open.extend(inner.iter().rev().map(|it| (it, is_optional)));
        }
    }
    all
}

/// One component with a value. It is optional if a condition may hide it.
fn field(component: &Json, key: &str, is_optional: bool, spot: Spot<'_>) -> Asked {
    let label = component["label"].as_str().or(component["dateLabel"].as_str());
    let mut asked = Asked::new(key, label, spot);
    let word = component["type"].as_str().unwrap_or_default();
    let kind = match word {
        // Such a key names an entry of a variable.
        _ if key.contains('.') => None,
        "textfield" => Some(FieldType::Text),
        "textarea" => Some(FieldType::LongText),
        "number" if component["serializeToString"] != true => Some(FieldType::Number),
        "checkbox" => Some(FieldType::YesNo),
        "datetime" if component["subtype"] == "date" => Some(FieldType::Date),
        "select" | "radio" | "checklist" | "taglist" => Some(FieldType::Choice),
        _ => None,
    };
    let Some(kind) = kind else {
        asked.is_typed = false;
        asked.ignored.push("the type and the constraints".to_owned());
        return asked;
    };
    (asked.field.kind, asked.field.multiple) = (kind, matches!(word, "checklist" | "taglist"));
    asked.field.help = component["description"].as_str().map(str::to_owned);
    let values = component["values"].as_array().into_iter().flatten();
    let values = values.filter_map(|it| Some(option(it["value"].as_str()?, it["label"].as_str())));
    asked.field.options = values.collect();
    let plain = |value: &Json| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    asked.default = component.get("defaultValue").map(plain);
    for (name, value) in component["validate"].as_object().into_iter().flatten() {
        match name.as_str() {
            "required" if *value == true && !is_optional => asked.access = FieldAccess::Required,
            "required" => {}
            other => asked.constrain(other, &plain(value)),
        }
    }
    if component["disabled"] == true || component["readonly"] == true {
        asked.access = FieldAccess::Read;
    }
    if is_optional || component["readonly"].is_string() {
        asked.ignored.push("the conditions under which it is shown, required or locked".to_owned());
    }
    asked
}
