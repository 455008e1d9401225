//! Reads `form:fields`, the form of a process.
//!
//! It never looks into an expression. The engine parses them, and checks defaults and circles.

pub(crate) mod foreign;
pub(crate) mod link;
mod camunda;
pub(crate) mod components;
mod constraints;
mod settings;

use std::collections::BTreeSet;

use roxmltree::Node;
use serde_json::Value as Json;
use xml::Particulars;

use self::foreign::FormDraft;
use crate::definition::{Expression, ExpressionLanguage, FieldOption, FieldType, FormField};
use crate::dialect::{At, Context, Spot, all_extensions, attribute, elements, shown};
use crate::rules;
use crate::separators::{has_separator, split_keeping_commas};
use crate::text::{expression, split, split_at_commas};

/// Namespace of forms.
const FORM: &str = "https://quorate.dev/form";
/// Most fields of a form, with the columns of its tables.
const FIELDS_MAX: usize = 300;
/// Most columns of a table.
const COLUMNS_MAX: usize = 50;
/// Most options of a choice.
const OPTIONS_MAX: usize = 1_000;
/// Most bytes of the name of a field.
const NAME_BYTES_MAX: usize = 64;
/// Expressions read these names from the instance itself.
const RESERVED: [&str; 3] = ["decision", "decisions", "initiator"];

const TYPES: [(&str, FieldType); 22] = [
    ("text", FieldType::Text),
    ("longtext", FieldType::LongText),
    ("number", FieldType::Number),
    ("percent", FieldType::Number),
    ("money", FieldType::Money),
    ("date", FieldType::Date),
    ("time", FieldType::Time),
    ("datetime", FieldType::DateTime),
    ("range", FieldType::Range),
    ("yesno", FieldType::YesNo),
    ("choice", FieldType::Choice),
    ("people", FieldType::People),
    ("department", FieldType::Department),
    ("files", FieldType::Files),
    ("pictures", FieldType::Files),
    ("table", FieldType::Table),
    ("lookup", FieldType::Lookup),
    ("request", FieldType::Request),
    ("phone", FieldType::Text),
    ("address", FieldType::Text),
    ("account", FieldType::Text),
    ("note", FieldType::Note),
];

const ATTRIBUTES: [&str; 24] = [
    "name",
    "label",
    "type",
    "section",
    "help",
    "required",
    "later",
    "default",
    "options",
    "multiple",
    "currency",
    "columns",
    "calculate",
    "check",
    "message",
    "show",
    "unit",
    "everyDay",
    "hours",
    "capitals",
    "endpoint",
    "process",
    "approved",
    "print",
];

/// Reads the form of a process. It is empty if there is none.
pub(crate) fn read<'a>(context: &mut Context<'a>, (process, spot): At<'a>) -> FormDraft {
    let (mut form, mut print) = (None, None);
    for node in all_extensions(process).filter(|it| it.tag_name().namespace() == Some(FORM)) {
        let here = spot.at(context.position(node));
        if node.tag_name().name() == "print" && print.is_none() {
            print = Some(settings::print_template(context, (node, here)));
        } else if node.tag_name().name() != "fields" {
            misplaced(context, (node, spot));
        } else if form.is_some() {
            let (message, hint) = ("The element fields is here twice.", "Put all fields into one.");
            context.report(rules::ELEMENT_REPEATED, here, message, hint);
        } else {
            check_attributes(context, (node, here), &["closed"]);
            let fields = fields(context, (node, here), false);
            let count = fields.iter().map(|it| 1 + it.columns.len()).sum();
            check_count(context, here, "fields and columns", count, FIELDS_MAX);
            form = Some(FormDraft::of(fields, flag(context, (node, here), "closed")));
        }
    }
    let mut form = form.unwrap_or_default();
    form.print = print;
    form
}

/// Refuses a form at an element. Only the process has one.
pub(crate) fn refuse_at<'a>(context: &mut Context<'a>, (element, spot): At<'a>) {
    for node in all_extensions(element).filter(|it| it.tag_name().namespace() == Some(FORM)) {
        misplaced(context, (node, spot));
    }
}

fn misplaced<'a>(context: &mut Context<'a>, (node, spot): At<'a>) {
    let message = format!("The element {} does not belong here.", shown(node.tag_name().name()));
    let hint = "The process has one form:fields with field elements, and one form:print. A table \
                has field elements, and a choice has option elements.";
    let here = spot.at(context.position(node));
    context.report(rules::FORM_ELEMENT_UNKNOWN, here, message, hint);
}

fn is(node: Node<'_, '_>, name: &str) -> bool {
    node.tag_name().namespace() == Some(FORM) && node.tag_name().name() == name
}

/// The fields of a form, or the columns of a table.
fn fields<'a>(context: &mut Context<'a>, (node, spot): At<'a>, in_table: bool) -> Vec<FormField> {
    let mut fields: Vec<FormField> = Vec::new();
    for child in elements(node) {
        if is(child, "field") {
            let here = spot.at(context.position(child));
            fields.push(field(context, (child, here), in_table));
        } else {
            misplaced(context, (child, spot));
        }
    }
    if let Some(listed) = attribute(node, "columns").filter(|_| in_table && fields.is_empty()) {
        fields.extend(split(listed).map(|name| FormField {
            name: name.to_owned(),
            label: name.to_owned(),
            position: spot.position,
            ..FormField::default()
        }));
    }
    let mut names = BTreeSet::new();
    for FormField { name, position, .. } in &fields {
        if !is_name(name) || (!in_table && RESERVED.contains(&name.as_str())) {
            let message = format!("A field can't have the name {}.", shown(name));
            let hint = format!(
                "Use up to {NAME_BYTES_MAX} bytes of letters, digits and _, and no digit first. \
                 These names are taken: {}.",
                RESERVED.join(", ")
            );
            context.report(rules::FORM_NAME_INVALID, spot.at(*position), message, hint);
        } else if !names.insert(name) {
            let message = format!("The field {} is here twice.", shown(name));
            let hint = "Give each field a name of its own.";
            context.report(rules::FORM_NAME_DUPLICATE, spot.at(*position), message, hint);
        }
    }
    fields
}

pub(crate) fn is_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && name.starts_with(|first: char| !first.is_numeric())
        && name.chars().all(|it| it.is_alphanumeric() || it == '_')
}

fn field<'a>(context: &mut Context<'a>, at: At<'a>, in_table: bool) -> FormField {
    let (node, spot) = at;
    check_attributes(context, at, &ATTRIBUTES);
    let text = |name| attribute(node, name).map(str::to_owned);
    let (name, kind) = (text("name").unwrap_or_default(), kind(context, at, in_table));
    let mut field = FormField {
        label: text("label").unwrap_or_else(|| name.clone()),
        name,
        kind: kind.unwrap_or_default(),
        section: text("section"),
        help: text("help"),
        multiple: flag(context, at, "multiple"),
        required: flag(context, at, "required"),
        later: flag(context, at, "later"),
        currency: text("currency"),
        calculate: feel(context, at, "calculate"),
        show: feel(context, at, "show"),
        check: feel(context, at, "check"),
        message: text("message"),
        position: spot.position,
        ..FormField::default()
    };
    // Without a type, nobody knows what else belongs to it.
    let Some(kind) = kind else { return field };
    match kind {
        FieldType::Table => {
            field.columns = fields(context, at, true);
            check_count(context, spot, "columns", field.columns.len(), COLUMNS_MAX);
        }
        FieldType::Choice => field.options = options(context, at),
        _ => elements(node).for_each(|child| misplaced(context, (child, spot))),
    }
    settings::read(context, at, &mut field);
    field.default = attribute(node, "default").map(|text| default_json(&field, text));
    check_fit(context, at, &field, in_table);
    field
}

fn flag<'a>(context: &mut Context<'a>, (node, spot): At<'a>, name: &str) -> bool {
    context.boolean(spot, name, attribute(node, name), false)
}

fn kind<'a>(context: &mut Context<'a>, (node, spot): At<'a>, in_table: bool) -> Option<FieldType> {
    let types = TYPES
        .iter()
        .filter(|(_, it)| !in_table || !matches!(it, FieldType::Table | FieldType::Note));
    let word = attribute(node, "type").unwrap_or_default();
    let kind = types.clone().find(|(known, _)| *known == word).map(|(_, kind)| *kind);
    if kind.is_none() {
        let message = format!("The type of this field is {}.", shown(word));
        let words: Vec<&str> = types.map(|(word, _)| *word).collect();
        let hint = format!("Write one of these: {}.", words.join(", "));
        context.report(rules::FORM_TYPE_UNKNOWN, spot, message, hint);
    }
    kind
}

fn feel<'a>(context: &mut Context<'a>, (node, spot): At<'a>, name: &str) -> Option<Expression> {
    let found = context.plain(node, name)?;
    let feel = expression(found).filter(|it| it.language == ExpressionLanguage::Feel);
    if feel.is_none() {
        let message = format!("{name} is {}.", shown(found.value));
        let hint = "Write a FEEL expression, which begins with an equals sign.";
        context.report(rules::FORM_ATTRIBUTE_NOT_ALLOWED, spot.at(found.position), message, hint);
    }
    feel
}

/// A default as JSON. What is no JSON stays a text, which the engine then refuses for the type.
fn default_json(field: &FormField, text: &str) -> String {
    let pieces = |entry| match field.options.iter().any(|it| it.value == entry) {
        true => vec![entry],
        false => split_keeping_commas(entry).collect(),
    };
    let json = match field.kind {
        _ if field.multiple => split_at_commas(text).flat_map(pieces).collect(),
        FieldType::Number
        | FieldType::Money
        | FieldType::YesNo
        | FieldType::Files
        | FieldType::Table => serde_json::from_str(text).unwrap_or_else(|_| Json::from(text)),
        FieldType::Text
        | FieldType::LongText
        | FieldType::Date
        | FieldType::Time
        | FieldType::DateTime
        | FieldType::Note
        | FieldType::Any
        | FieldType::Range
        | FieldType::Lookup
        | FieldType::Request
        | FieldType::Choice
        | FieldType::People
        | FieldType::Department => Json::from(text),
    };
    json.to_string()
}

fn options<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Vec<FieldOption> {
    let listed = listed_options(context, (node, spot)).into_iter();
    let mut options: Vec<FieldOption> = listed.map(|value| option(value, None)).collect();
    for child in elements(node) {
        if is(child, "option") {
            check_attributes(context, (child, spot), &["value", "label"]);
            let value = attribute(child, "value").unwrap_or_default();
            options.push(option(value, attribute(child, "label")));
        } else {
            misplaced(context, (child, spot));
        }
    }
    check_count(context, spot, "options", options.len(), OPTIONS_MAX);
    let mut values = BTreeSet::new();
    if let Some(wrong) = options.iter().find(|it| it.value.is_empty() || !values.insert(&it.value))
    {
        let message =
            format!("The value {} of an option is empty or repeated.", shown(&wrong.value));
        let hint = "Give each option a value of its own.";
        context.report(rules::FORM_OPTION_INVALID, spot, message, hint);
    }
    options
}

/// The values in `options`. An option is words for people, so a Chinese separator may be part of
/// it. It separates only in a list without plain commas, and only if the choice is then valid.
fn listed_options<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Vec<&'a str> {
    let Some(listed) = attribute(node, "options") else { return Vec::new() };
    let entries: Vec<&str> = split_at_commas(listed).collect();
    let Some(joined) = entries.iter().copied().find(|it| has_separator(it)) else { return entries };
    let pieces: Vec<&str> = split_keeping_commas(joined).collect();
    let mut all = pieces.clone();
    all.extend(elements(node).filter_map(|child| attribute(child, "value")));
    let is_multiple = matches!(attribute(node, "multiple"), Some("true" | "1"));
    let is_valid = (1..=OPTIONS_MAX).contains(&all.len())
        && BTreeSet::from_iter(&all).len() == all.len()
        && (is_multiple || attribute(node, "default") != Some(joined));
    if entries.len() == 1 && is_valid {
        return pieces;
    }
    let message = format!("{} is read as one option.", shown(joined));
    let hint = "Separate all options with plain commas, or write an option element for each.";
    context.report_about(rules::LIST_UNCLEAR, spot, message, hint, Particulars::name(joined));
    entries
}

fn option(value: &str, label: Option<&str>) -> FieldOption {
    FieldOption { value: value.to_owned(), label: label.unwrap_or(value).to_owned() }
}

fn check_count(context: &mut Context<'_>, spot: Spot<'_>, what: &str, count: usize, max: usize) {
    if !(1..=max).contains(&count) {
        let (message, hint) = (format!("There are {count} {what}."), format!("Use 1 to {max}."));
        let detail = what.split(' ').next().map(str::to_owned);
        let about =
            Particulars { count: u64::try_from(count).ok(), detail, ..Particulars::default() };
        context.report_about(rules::FORM_COUNT_INVALID, spot, message, hint, about);
    }
}

fn check_attributes<'a>(context: &mut Context<'a>, (node, spot): At<'a>, known: &[&str]) {
    for found in node.attributes().filter(|it| matches!(it.namespace(), None | Some(FORM))) {
        let name = found.name();
        if found.namespace().is_some() || !(known.contains(&name) || name == "id") {
            let message = format!("{} is no attribute of {}.", shown(name), node.tag_name().name());
            let hint = format!("It can have these, without a prefix: {}.", known.join(", "));
            let here = spot.at(context.lines.position(found.range().start));
            context.report(rules::FORM_ATTRIBUTE_NOT_ALLOWED, here, message, hint);
        }
    }
}

/// Reports the attributes that contradict the type, the place, or each other.
fn check_fit<'a>(context: &mut Context<'a>, (node, spot): At<'a>, it: &FormField, in_table: bool) {
    use FieldType::{Choice, Department, Files, Lookup, Money, People, Request, Table};
    let is_code = |code: &str| code.len() == 3 && code.bytes().all(|it| it.is_ascii_uppercase());
    let is_expression = attribute(node, "default").is_some_and(|it| it.starts_with('='));
    let has_children = node.first_element_child().is_some();
    let misfits = [
        ("options", it.kind != Choice, "only a choice has options"),
        ("columns", it.kind != Table, "only a table has columns"),
        ("columns", it.kind == Table && has_children, "the table has field elements"),
        ("currency", it.kind != Money, "only money has a currency"),
        ("currency", !it.currency.as_deref().is_none_or(is_code), "it is no code such as CNY"),
        (
            "multiple",
            it.multiple && !matches!(it.kind, Choice | People | Department | Lookup | Request),
            "only a choice, people, departments, lookups and requests can be several",
        ),
        ("calculate", matches!(it.kind, Files | Table), "files and tables are not calculated"),
        ("message", attribute(node, "check").is_none(), "the field has no check"),
        ("default", it.calculate.is_some(), "the field is calculated"),
        ("default", is_expression, "a default is a value, not an expression"),
        ("default", in_table, "a column has no default"),
        ("section", in_table, "a column has no section"),
        ("show", in_table, "a column appears with its table"),
        (
            "required",
            it.required && it.later,
            "the start does not ask for the field; a node requires it with quorate:field",
        ),
    ];
    refuse(context, (node, spot), &misfits);
}

/// Reports those of these attributes that are there and wrong, each with its reason.
fn refuse<'a>(context: &mut Context<'a>, (node, spot): At<'a>, misfits: &[(&str, bool, &str)]) {
    for (name, _, why) in misfits.iter().filter(|(_, is_wrong, _)| *is_wrong) {
        if let Some(found) = context.plain(node, name) {
            let message = format!("{name} does not belong here: {why}.");
            let hint = format!("Remove or change {name}.");
            let here = spot.at(found.position);
            context.report(rules::FORM_ATTRIBUTE_NOT_ALLOWED, here, message, hint);
        }
    }
}
