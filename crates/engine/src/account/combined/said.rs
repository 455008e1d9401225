//! What a task, or one in a called process, has said in a variable that stands for its decision.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::inputs::mapped_values;
use super::verdicts;
use crate::account::{called, calls, choices};
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{Instance, Visit};
use crate::is_refusal;

/// What has come of a visit that was to answer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Said {
    /// An event has ended it.
    Nothing,
    /// It has passed without asking anybody.
    Skipped,
    /// A deadline, a default or an approval elsewhere has answered.
    ByFile,
    Yes,
    No,
}

/// None if a skip expression has passed the task, which leaves its variables alone.
pub(super) fn by_task(ctx: &Ctx<'_>, visit: &Visit) -> Option<Said> {
    match (visit.done.as_ref().and_then(|it| it.automatic.as_ref()), ctx.state().decision_at(visit))
    {
        (_, Some(word)) if is_refusal(word) => Some(Said::No),
        (Some(Automatic::Skipped | Automatic::Initiator | Automatic::Nobody), _) => {
            Some(Said::Skipped)
        }
        (Some(_), _) => Some(Said::ByFile),
        (_, Some(_)) => Some(Said::Yes),
        (_, None) => (!choices::is_passed_by_skip(ctx, visit)).then_some(Said::Nothing),
    }
}

/// None for a visit that has no part in a variable.
pub(super) fn in_variable(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> Option<Said> {
    if matches!(ctx.element(visit.element).kind, ElementKind::UserTask(_)) {
        return gives(ctx, visit.element, name).then(|| by_task(ctx, visit))?;
    }
    let last = |there: &Ctx<'_>, own: &str| {
        let mut visits = standing(there);
        values(there, &visits, own).first()?;
        visits.sort_by_key(|it| it.gave);
        let is_default = visits.iter().any(|it| is_set_by_file(there, it, own));
        match visits.iter().rev().find_map(|it| in_variable(there, it, own)) {
            _ if visit.called.is_empty() => Some(Said::Nothing),
            None | Some(Said::Nothing) if is_default => Some(Said::ByFile),
            said => said,
        }
    };
    verdicts::said_by_call(ctx, visit, name).or_else(|| in_call(ctx, visit, name, &last))
}

pub(super) fn gives(ctx: &Ctx<'_>, task: ElementIndex, name: &str) -> bool {
    ctx.model.computing(name).any(|it| it.at.element() == task)
}

/// True if a script, a worker or a mapping that reads no decision has set a variable.
pub(super) fn is_set_by_file(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    verdicts::sets(ctx, visit, name)
        && visit.called.is_empty()
        && !(matches!(ctx.element(visit.element).kind, ElementKind::UserTask(_))
            && gives(ctx, visit.element, name))
}

/// The values that an approval and a refusal give a variable, here and in the calls among these visits.
pub(super) fn values(ctx: &Ctx<'_>, visits: &[&Visit], name: &str) -> Vec<[Value; 2]> {
    let mut found = verdicts::pairs(ctx, name);
    if ctx.model.stands_for_decisions(name) {
        found.extend(
            choices::all(ctx).filter_map(|it| mapped_values(ctx, Instance::ROOT_BRANCH, it, name)),
        );
    }
    let below = |there: &Ctx<'_>, own: &str| Some(values(there, &standing(there), own));
    found.extend(visits.iter().filter_map(|it| in_call(ctx, it, name, &below)).flatten());
    found
}

pub(super) fn standing<'c>(ctx: &'c Ctx<'_>) -> Vec<&'c Visit> {
    ctx.state().visits_that_stand().into_iter().map(|it| it.1).collect()
}

/// Reads the instance of a call, with the name that a variable has there if the call hands it back as it is.
fn in_call<T>(
    ctx: &Ctx<'_>,
    visit: &Visit,
    name: &str,
    read: &dyn Fn(&Ctx<'_>, &str) -> Option<T>,
) -> Option<T> {
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(rules) = &source.kind else { return None };
    let own = match calls::outputs(ctx, visit.element).find(|it| it.target == [name]) {
        Some(it) => &**ctx
            .model
            .read_by_mappings(std::slice::from_ref(it))
            .find(|own| ctx.model.copies(it, own))?,
        None => called::takes_all(source, rules).then_some(name)?,
    };
    let broken_off = ctx.state().account().broken_off(visit).filter(|it| !it.is_by_error);
    let child = visit.called.last().copied().or(broken_off.map(|it| it.child))?;
    called::inside(ctx, child, |there| read(there, own))?
}
