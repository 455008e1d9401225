//! `quorate:verdict`: binds the decision of a task to the variable that its lines read.
//!
//! The binding is an output mapping. So whatever follows a refusal through mappings follows it here too.

use super::approval::{known, repeated};
use crate::definition::{
    ElementKind, Expression, ExpressionLanguage, Extras, Mapping, MappingSource, Text, Verdict,
    VerdictValue,
};
use crate::dialect::{At, Context, QUORATE, Spot, extensions};
use crate::rules;

/// Reads the verdict of a user task, if it has one.
pub(crate) fn read<'a>(context: &mut Context<'a>, (task, spot): At<'a>) -> Option<Verdict> {
    let mut all = extensions(task).filter(|it| it.has_tag_name((QUORATE, "verdict")));
    let node = all.next()?;
    let spot = spot.at(context.position(node));
    if all.next().is_some() {
        repeated(context, spot, "verdict");
    }
    known(context, (node, spot), &["variable", "approve", "reject"]);
    let given = |name| context.plain(node, name).map(|found| value(found.value));
    let (approve, reject) = match (given("approve"), given("reject")) {
        (None, None) => (Some(VerdictValue::Flag(true)), Some(VerdictValue::Flag(false))),
        both => both,
    };
    let is_name = |name: &&str| {
        name.chars().all(|it| it.is_alphanumeric() || "_-".contains(it))
            && !["decision", "decisions"].contains(name)
    };
    let variable = context.plain(node, "variable").map(|found| found.value).filter(is_name);
    let (message, hint) = match (variable, approve, reject) {
        (Some(variable), Some(approve), Some(reject)) if approve != reject => {
            return Some(Verdict { variable: variable.to_owned(), approve, reject });
        }
        (Some(_), ..) => (
            "The verdict does not have two different values.",
            "Give approve and reject a value each, or leave both out for true and false.",
        ),
        (None, ..) => (
            "The verdict names no variable that it could set.",
            "Write the plain name that the lines read, such as variable=\"pass\". decision needs no binding.",
        ),
    };
    context.report(rules::VERDICT_INVALID, spot, message, hint);
    None
}

/// `true`, `false` and whole numbers mean themselves. Single quotes make a text of them.
fn value(written: &str) -> VerdictValue {
    let quoted = written.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    let flag = written.parse().map(VerdictValue::Flag).ok();
    let number = || written.parse().map(VerdictValue::Number).ok();
    flag.or_else(number).unwrap_or_else(|| VerdictValue::Word(quoted.unwrap_or(written).to_owned()))
}

/// The extras of an element, with the mapping for its verdict before the other outputs. A task that was
/// skipped has no decision, and goes on like one that was approved.
pub(crate) fn with_mapping(
    extras: Option<Box<Extras>>,
    kind: Option<&ElementKind>,
    spot: Spot<'_>,
) -> Option<Box<Extras>> {
    let Some(ElementKind::UserTask(task)) = kind else { return extras };
    let Some(verdict) = &task.verdict else { return extras };
    let said = format!("decisions[{}]", quoted(spot.id.unwrap_or_default()));
    let (approve, mut otherwise) = (literal(&verdict.approve), literal(&verdict.reject));
    if verdict.has_words() {
        otherwise = format!("({said} == 'reject' ? {otherwise} : {said})");
    }
    let source = format!("${{empty {said} || {said} == 'approve' ? {approve} : {otherwise}}}");
    let expression =
        Expression { language: ExpressionLanguage::Uel, source, position: spot.position };
    let source = MappingSource::Text(Text::Expression(expression));
    let mut extras = extras.unwrap_or_default();
    extras.outputs.insert(0, Mapping { target: vec![verdict.variable.clone()], source });
    Some(extras)
}

fn literal(value: &VerdictValue) -> String {
    match value {
        VerdictValue::Flag(flag) => flag.to_string(),
        VerdictValue::Number(number) => number.to_string(),
        VerdictValue::Word(word) => quoted(word),
    }
}

/// A text as `${…}` writes it.
pub(super) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"))
}
