//! What a task, or one in a called process, has said in a variable that stands for its decision.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::inputs::mapped_values;
use super::verdicts;
use crate::account::{Point, called, calls, can_reach, choices, interrupted, trail};
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{Instance, Transition, Visit};
use crate::{is_refusal, people};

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
    let is_from_her = hands_back_request(ctx, visit, name);
    let last = |there: &Ctx<'_>, own: &str| {
        let mut visits = standing(there);
        values(there, &visits, own).first()?;
        visits.retain(|it| !(is_from_her && it.decided.iter().any(|it| is_hers(there, it))));
        visits.sort_by_key(|it| it.gave);
        let is_default = visits.iter().any(|it| is_set_by_file(there, it, own));
        match visits.iter().rev().find_map(|it| in_variable(there, it, own)) {
            _ if visit.called.is_empty() => Some(Said::Nothing),
            None | Some(Said::Nothing) if is_default => Some(Said::ByFile),
            said => said,
        }
    };
    let is_mapped = calls::outputs(ctx, visit.element).any(|it| it.target == [name]);
    let is_rejected = || {
        is_mapped
            && visit
                .called
                .last()
                .is_some_and(|it| called::inside(ctx, *it, called::is_rejected) == Some(true))
    };
    let by_call = verdicts::said_by_call(ctx, visit, name).filter(|_| !is_from_her);
    by_call
        .or_else(|| in_call(ctx, visit, name, &last))
        .or_else(|| is_rejected().then_some(Said::No))
}

/// True if a call hands back in a variable what the initiator has sent in her own task, unless her new values have
/// needed no approver there.
pub(super) fn hands_back_request(ctx: &Ctx<'_>, call: &Visit, name: &str) -> bool {
    let is_last = |there: &Ctx<'_>, own: &str| {
        let vote = there.state().writer_of(own)?.vote;
        let mut visits = standing(there);
        visits.sort_by_key(|it| it.gave);
        let has_written = |it: &Visit| {
            it.decided.iter().any(|it| it.revision == vote && is_hers(there, it))
                || (it.gave == vote && hands_back_request(there, it, own))
        };
        let at = visits.iter().position(|it| has_written(it))?;
        let has_left_out_approver = |it: &Visit| {
            let ahead = || {
                can_reach(
                    there.model.definition(),
                    [Point::Out(it.element)],
                    Some(visits[at].element),
                )
            };
            has_chosen_by_data(there, it)
                && ahead()
                    .iter()
                    .any(|it| it.element() != visits[at].element && gives(there, it.element(), own))
        };
        // Whoever has approved since may have sent the same value.
        Some(
            !visits[at + 1..]
                .iter()
                .any(|it| interrupted::has_approved(there, it) || has_left_out_approver(it)),
        )
    };
    in_call(ctx, call, name, &is_last) == Some(true)
}

/// True for what the initiator says in her own task, in a variable that approvers answer in too. It only says that she
/// goes on.
pub(super) fn is_request(ctx: &Ctx<'_>, vote: &Transition, name: &str) -> bool {
    is_hers(ctx, vote)
        && ctx.model.computing(name).any(|it| !people::is_submission(ctx, it.at.element()))
}

/// True for a vote in the initiator's own task, also if she has handed that on.
pub(super) fn is_hers(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    let (state, by) = (ctx.state(), &*vote.operator);
    people::is_submission(ctx, vote.element)
        && (state.initiator() == Some(by) || state.has_done_her_work(vote.element, by))
}

/// True if the lines of a visit have chosen without reading a result.
pub(super) fn has_chosen_by_data(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.decision.iter().any(|it| !it.inputs.keys().any(|it| trail::is_result(ctx, it)))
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
