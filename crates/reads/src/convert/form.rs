//! Converts the fields of a form, and what is wrong with their values.

use actors::request::Deployed;
use bpmn::{FieldFormat, FieldType, FormField, RangeUnit};
use engine::{FieldProblem, Model, ShownField};
use proto::v1;

/// The fields of the form of a process, and those that the forms of its nodes add.
pub(crate) fn of_process(model: &Model) -> Vec<v1::FormField> {
    let own = model.definition().form.iter().map(field);
    own.chain(of_node(engine::fields_of_nodes(model))).collect()
}

/// The fields of the form of a node.
pub fn of_node(all: Vec<ShownField>) -> Vec<v1::FormField> {
    let option = |(value, label)| v1::FieldOption { value, label };
    let field = |of: ShownField| v1::FormField {
        name: of.name,
        label: of.label,
        r#type: kind(of.kind).into(),
        section: of.section,
        help: of.help,
        options: of.options.into_iter().map(option).collect(),
        multiple: of.multiple,
        required: of.required,
        later: of.later,
        calculate: of.calculate,
        default_json: of.default,
        columns: of_node(of.columns),
        of_node: true,
        read_only: of.is_locked,
        fixed_rows: of.has_fixed_rows,
        ..v1::FormField::default()
    };
    all.into_iter().map(field).collect()
}

/// A form that was deployed.
pub fn deployed(of: Deployed) -> v1::DeployedForm {
    let v1::DeployedDefinition { key, version, resource, created, notices, .. } =
        super::deployed(of);
    let id = actors::forms::id_of(&key).unwrap_or(&key).to_owned();
    v1::DeployedForm { id, version, resource, created, notices }
}

fn kind(of: FieldType) -> v1::FieldType {
    match of {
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
        FieldType::Time => v1::FieldType::Time,
        FieldType::DateTime => v1::FieldType::DateTime,
        FieldType::Note => v1::FieldType::Note,
        FieldType::Range => v1::FieldType::Range,
        FieldType::Lookup => v1::FieldType::Lookup,
        FieldType::Request => v1::FieldType::Request,
        FieldType::Any => v1::FieldType::Unspecified,
    }
}

/// How the instances of a process are printed, if its file says so.
pub(crate) fn print(model: &Model) -> Option<v1::PrintTemplate> {
    let bpmn::PrintTemplate { heading, footer, record } = model.definition().print.clone()?;
    Some(v1::PrintTemplate { heading, footer, record: record.to_owned() })
}

fn format(of: FieldFormat) -> &'static str {
    match of {
        FieldFormat::Phone => "phone",
        FieldFormat::Address => "address",
        FieldFormat::Account => "account",
        FieldFormat::Pictures => "pictures",
        FieldFormat::Capitals => "capitals",
    }
}

fn unit(of: RangeUnit) -> &'static str {
    match of {
        RangeUnit::Days => "days",
        RangeUnit::HalfDays => "halfdays",
        RangeUnit::Hours => "hours",
    }
}

/// A field with its columns.
fn field(of: &FormField) -> v1::FormField {
    let option = |it: &bpmn::FieldOption| v1::FieldOption {
        value: it.value.clone(),
        label: it.label.clone(),
    };
    v1::FormField {
        name: of.name.clone(),
        label: of.label.clone(),
        r#type: kind(of.kind).into(),
        section: of.section.clone(),
        help: of.help.clone(),
        options: of.options.iter().map(option).collect(),
        multiple: of.multiple,
        required: of.required,
        later: of.later,
        currency: of.currency.clone(),
        format: of.format.map(|it| format(it).to_owned()),
        unit: (of.kind == FieldType::Range).then(|| unit(of.counting.unit).to_owned()),
        every_day: of.counting.every_day,
        unprinted: of.is_unprinted,
        calculate: of.calculate.as_ref().map(|it| it.source.clone()),
        check: of.check.as_ref().map(|it| it.source.clone()),
        show: of.show.as_ref().map(|it| it.source.clone()),
        default_json: of.default.clone(),
        columns: of.columns.iter().map(field).collect(),
        ..v1::FormField::default()
    }
}

/// What is wrong with values.
pub fn problems(all: Vec<FieldProblem>) -> Vec<v1::FieldProblem> {
    let problem = |FieldProblem { field, rule, message }| v1::FieldProblem { field, rule, message };
    all.into_iter().map(problem).collect()
}
