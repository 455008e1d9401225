//! Converts the fields of a form, and what is wrong with their values.

use bpmn::{FieldType, FormField};
use engine::FieldProblem;
use proto::v1;

/// A field with its columns.
pub(crate) fn field(of: &FormField) -> v1::FormField {
    let kind = match of.kind {
        FieldType::Text => v1::FieldType::Text,
        FieldType::LongText => v1::FieldType::LongText,
        FieldType::Number => v1::FieldType::Number,
        FieldType::Money => v1::FieldType::Money,
        FieldType::Date => v1::FieldType::Date,
        FieldType::YesNo => v1::FieldType::YesNo,
        FieldType::Choice => v1::FieldType::Choice,
        FieldType::People => v1::FieldType::People,
        FieldType::Department => v1::FieldType::Department,
        FieldType::Files => v1::FieldType::Files,
        FieldType::Table => v1::FieldType::Table,
    };
    let option = |it: &bpmn::FieldOption| v1::FieldOption {
        value: it.value.clone(),
        label: it.label.clone(),
    };
    v1::FormField {
        name: of.name.clone(),
        label: of.label.clone(),
        r#type: kind.into(),
        section: of.section.clone(),
        help: of.help.clone(),
        options: of.options.iter().map(option).collect(),
        multiple: of.multiple,
        required: of.required,
        later: of.later,
        currency: of.currency.clone(),
        calculate: of.calculate.as_ref().map(|it| it.source.clone()),
        check: of.check.as_ref().map(|it| it.source.clone()),
        show: of.show.as_ref().map(|it| it.source.clone()),
        default_json: of.default.clone(),
        columns: of.columns.iter().map(field).collect(),
    }
}

/// What is wrong with values.
pub fn problems(all: Vec<FieldProblem>) -> Vec<v1::FieldProblem> {
    let problem = |FieldProblem { field, rule, message }| v1::FieldProblem { field, rule, message };
    all.into_iter().map(problem).collect()
}
