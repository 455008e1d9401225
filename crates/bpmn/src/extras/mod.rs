//! Reads what any element can have: loops, mappings, handlers, continuations and skip expressions.

pub(crate) mod continuation;
pub(crate) mod handler;
pub(crate) mod mapping;
mod repeat;

use crate::activity::{ruoyi, yudao};
use crate::condition;
use crate::definition::{Expression, Extras};
use crate::dialect::{At, Context, QUORATE, Spot, attribute};
use crate::extension::Understood;
use crate::form::is_name;
use crate::read::{is_activity, is_gateway};
use crate::{rules, split_names};

/// What all flow nodes understand of the dialects.
pub(crate) const ANY: Understood = Understood {
    attributes: &[
        "async",
        "asyncBefore",
        "asyncAfter",
        "asyncLeave",
        "exclusive",
        "jobPriority",
        "pays",
        "paysFor",
        "paysPart",
    ],
    elements: &["failedJobRetryTimeCycle", "ioMapping", "inputOutput", "jobPriorityDefinition"],
};

/// What activities without a list of their own understand.
pub(crate) const ACTIVITY: Understood =
    Understood { attributes: &["skipExpression"], elements: &[] };

/// The extras of one element.
pub(crate) struct ReadExtras {
    pub(crate) extras: Option<Box<Extras>>,
    /// True if there was an error.
    pub(crate) refused: bool,
}

/// Reads everything that is common to elements.
pub(crate) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>, tag: &str) -> ReadExtras {
    let errors = context.errors;
    let mut extras =
        Extras { continuation: continuation::read(context, (node, spot)), ..Extras::default() };
    mapping::read(context, (node, spot), tag, &mut extras);
    extras.pays = pays(context, (node, spot), tag);
    extras.pays_for = pays_for(context, (node, spot), extras.pays);
    extras.pays_part = pays_part(context, (node, spot), extras.pays);
    if is_activity(tag) {
        if !yudao::has_votes(context, node) && !ruoyi::has_votes(context, node) {
            extras.repeat = repeat::read(context, (node, spot));
        }
        extras.skip = skip(context, (node, spot));
        let undoes = attribute(node, "isForCompensation");
        extras.is_for_compensation = context.boolean(spot, "isForCompensation", undoes, false);
    }
    ReadExtras {
        refused: context.errors > errors,
        extras: (extras != *Extras::NONE).then(|| Box::new(extras)),
    }
}

fn pays<'a>(context: &mut Context<'a>, (node, spot): At<'a>, tag: &str) -> Option<bool> {
    let found = context.in_namespace(node, QUORATE, "pays")?;
    let here = spot.at(found.position);
    if is_gateway(tag) || matches!(tag, "startEvent" | "boundaryEvent") {
        let message = format!("A {tag} does no work, so it can't say pays.");
        context.report(rules::PAYMENT_INVALID, here, message, "Put it on the step that pays.");
    }
    Some(context.boolean(here, "pays", Some(found.value), false))
}

fn pays_for<'a>(context: &mut Context<'a>, at: At<'a>, pays: Option<bool>) -> Vec<String> {
    let Some((text, here)) = of_payment(context, at, "paysFor", pays) else { return Vec::new() };
    let names = Vec::from_iter(split_names(text).map(str::to_owned));
    if names.is_empty() || !names.iter().flat_map(|it| it.split('.')).all(is_name) {
        let message = "paysFor takes names of variables, and no expression.".to_owned();
        let hint = "Write a list such as \"instalment\" or \"supplier, invoice.number\".";
        context.report(rules::PAYMENT_INVALID, here, message, hint);
    }
    names
}

fn pays_part<'a>(context: &mut Context<'a>, at: At<'a>, pays: Option<bool>) -> Option<String> {
    let (text, here) = of_payment(context, at, "paysPart", pays)?;
    let name = text.trim();
    if name.is_empty() || name.starts_with('=') || name.contains("${") || name.contains("#{") {
        let message = "paysPart takes a name, and no expression.".to_owned();
        let hint = "Write one such as \"balance\". Variables belong in paysFor.";
        context.report(rules::PAYMENT_INVALID, here, message, hint);
    }
    Some(name.to_owned())
}

/// An attribute that only a payment can have, with its place.
fn of_payment<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    name: &'static str,
    pays: Option<bool>,
) -> Option<(&'a str, Spot<'a>)> {
    let text = node.attribute((QUORATE, name))?;
    let here = context.in_namespace(node, QUORATE, name).map_or(spot, |it| spot.at(it.position));
    if pays != Some(true) {
        let message = format!("{name} is on a step that does not say that it pays.");
        context.report(rules::PAYMENT_INVALID, here, message, "Add quorate:pays=\"true\".");
        return None;
    }
    Some((text, here))
}

fn skip<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<Expression> {
    let found = context.dialect(node, "skipExpression")?;
    Some(condition::read_found(context, found, spot, false))
}
