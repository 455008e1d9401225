//! The last check, before an instance ends as approved and before anything goes out behind a decision.
//!
//! It moves nothing and mends nothing, so a fault in a move stops a request instead of paying it. It
//! counts [`debts`] and results ([`recount`]) by itself. It reads refusals and changes with the same functions as
//! the moves, so there it misses what they can't see.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::recount::Retry;
use super::{
    Entry, Point, called, calls, can_approve, choices, combined, copies, debts, dropped,
    earlier_rounds, elsewhere, handed_in, interrupted, jumped_over, kept_branches, levels, locals,
    lost_events, open_work, paid_before, pays, recount, refusals, rests, spared, tokens,
    tried_payments, unfinished_calls, waivers, way,
};
use crate::approval::valid_decisions::as_told;
use crate::back::{self, Spot};
use crate::ctx::Ctx;
use crate::data::fields::put_off::failed_put_off;
use crate::element::compensation::is_handler;
use crate::event::{DebtKind, IncidentCode};
use crate::flow::region;
use crate::instance::{Incident, Instance, Measure};
use crate::key::LocalId;

/// All that the account lacks on the way to a branch, or anywhere.
pub(crate) fn missing(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let mut found = recount::unearned(ctx, to);
    found.extend(waivers::outdated(ctx, to));
    found.extend(dropped::owed(ctx));
    let mut spared = spared::owed(ctx, to);
    spared.retain(|it| found.iter().all(|known| known.element != it.element));
    found.extend(spared);
    found.extend(lost_events::owed(ctx, to));
    found.extend(earlier_rounds::lost_guards(ctx));
    found.extend(kept_branches::owed(ctx, to));
    if !ctx.state().account().has_decision() && !rests::may_be_outdated(ctx) {
        found.extend(combined::owed_without_decisions(ctx, to));
        return found;
    }
    found.splice(..0, refusals::standing(ctx, to).into_iter().map(|it| it.entry));
    found.extend(rests::outdated(ctx, to));
    let way = way::current(ctx.model.definition(), ctx.state(), to);
    for &spot in &way {
        debts::at(ctx, spot, &mut found);
        found.extend(interrupted::owed(ctx, spot, &way));
        found.extend(combined::owed(ctx, spot));
        found.extend(called::kept_there(ctx, spot).or_else(|| calls::withheld(ctx, spot)));
        found.extend(handed_in::overwritten(ctx, spot));
        found.extend(locals::approved_inside(ctx, spot));
    }
    found.extend(waivers::dropped_detour(ctx));
    found.extend(failed_checks(ctx));
    found
}

/// The checks of the form that a new submit has put off, and that fail.
fn failed_checks(ctx: &Ctx<'_>) -> Option<Entry> {
    let (state, start) = (ctx.state(), Spot { branch: Instance::ROOT_BRANCH, index: 0 });
    let submit = state.account().submitted_at();
    if submit == 0 || ctx.is_preview || waivers::covers(ctx, DebtKind::Check, submit) {
        return None;
    }
    let names: Vec<String> =
        failed_put_off(ctx, &Default::default()).into_iter().map(|it| it.field).collect();
    let is_known = !names.is_empty() && !state.branch(start.branch).path.is_empty();
    is_known.then(|| Entry { names, ..Entry::new(DebtKind::Check, state, start, submit) })
}

/// What keeps the work of a branch at an element from going out. The ways that the file draws for a
/// refusal are free: to a line that may read it, to an end that is a refusal, and back to its node. But a payment
/// needs the line to have read it.
pub(crate) fn missing_at(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let mut found = as_told(ctx, |ctx| approvals_missing_at(ctx, branch, element));
    if pays(ctx.element(element)) && !is_in_handler(ctx, branch) {
        let is_ordinary = || can_approve(ctx.model.definition(), Point::In(element), None);
        found.extend(paid_before::before_payment(ctx, branch, element).filter(|_| is_ordinary()));
    }
    found
}

/// True in a compensation handler, also in a process that one calls.
fn is_in_handler(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    is_handler(ctx.state(), branch)
        || calls::in_caller(ctx, |it, call| is_in_handler(it, call.branch)) == Some(true)
}

fn approvals_missing_at(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let mut found = missing(ctx, Some(branch));
    // A branch beside the flow answers for itself.
    found.retain(|it| ctx.model.is_main(element) || !ctx.model.is_main(it.element));
    let mut others = elsewhere::unsettled(ctx, branch, element);
    others.extend(locals::hidden(ctx, branch, element));
    let is_payment = calls::leads_to_payment(ctx, element);
    if is_payment {
        others.extend(unfinished_calls::in_replaced_flow(ctx));
        others.extend(elsewhere::cut_off(ctx, branch));
        others.extend(interrupted::cut_steps::owed(ctx, branch, element));
    }
    others.extend(copies::missing_at(ctx, branch, element));
    others.retain(|it| !unfinished_calls::is_met(ctx, it));
    others.retain(|it| !found.iter().any(|own| (own.kind, own.id) == (it.kind, it.id)));
    found.extend(others);
    let mut names = calls::changed_against_callers(ctx, branch);
    names.extend(calls::left_behind_by_callers(ctx, branch));
    if is_payment {
        names.extend(unfinished_calls::approved_beside(ctx, branch));
    }
    if let Some(index) =
        ctx.state().branch(branch).path.len().checked_sub(1).filter(|_| !names.is_empty())
    {
        let spot = Spot { branch, index };
        found.push(Entry {
            names,
            ..Entry::new(DebtKind::Value, ctx.state(), spot, calls::OF_CALLERS)
        });
    }
    if is_payment {
        let mut beside = refusals::before_payment(ctx, branch);
        beside.retain(|it| !found.iter().any(|own| (own.kind, own.id) == (it.kind, it.id)));
        found.extend(beside);
        found.extend(elsewhere::of_callers(ctx, branch));
        found.extend(combined::appeals::unheard_in_call(ctx));
        let is_ordinary = || can_approve(ctx.model.definition(), Point::In(element), None);
        let more = levels::outdated::owed(ctx).into_iter().chain(jumped_over::owed(
            ctx,
            Some(branch),
            &found,
        ));
        found.extend(more.filter(|_| is_ordinary()));
    }
    found.retain(|it| super::concerns_handler(ctx.state(), branch, it));
    if found.is_empty() {
        return Vec::new();
    }
    let (definition, here, tokens) =
        (ctx.model.definition(), Point::In(element), tokens(ctx.state()));
    let refusals = refusals::standing(ctx, Some(branch));
    let may_be_read =
        |id| refusals.iter().any(|it| it.entry.id == id && it.may_be_read(ctx, &tokens));
    found.retain(|it| match it.kind {
        DebtKind::Refusal => {
            can_approve(definition, here, None) && (is_payment || !may_be_read(it.id))
        }
        DebtKind::Value if refusals::is_free_of(ctx, branch, here, it.element) => false,
        DebtKind::Value if [calls::OF_CALLERS, dropped::OF_EARLIER_CALL].contains(&it.id) => {
            can_approve(definition, here, None)
        }
        DebtKind::Decision if it.id == calls::OF_CALLERS => can_approve(definition, here, None),
        _ => can_approve(definition, here, Some(it.element)),
    });
    found
}

/// Stops a branch whose work may not go out. True if it did.
pub(crate) fn stops_work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let Some(message) = message(ctx, &missing_at(ctx, branch, element)) else { return false };
    ctx.park(branch, element, IncidentCode::NotEarned, message);
    true
}

/// Checks open work again: all of it after a step that has changed variables or behind a join that has missed a
/// word, and payments while a refusal stands.
pub(crate) fn stop_open_work(ctx: &mut Ctx<'_>, before: &Instance) {
    if !open_work::may_exist(ctx) {
        return;
    }
    let mut work = BTreeSet::from_iter(with_other_values(ctx, before));
    if combined::late_words::is_any_missed(ctx) {
        work.extend(open_work::untouched(ctx, before));
    } else if !refusals::standing(ctx, None).is_empty()
        || !refusals::of_side_branches(ctx).is_empty()
    {
        work.extend(
            open_work::untouched(ctx, before).into_iter().filter(|it| pays(ctx.element(it.2))),
        );
    }
    for (id, branch, element) in work {
        if let Some(message) = message(ctx, &missing_at(ctx, branch, element)) {
            open_work::cancel(ctx, id, branch);
            ctx.park(branch, element, IncidentCode::NotEarned, message);
        }
    }
    tried_payments::check(ctx);
}

/// The open work that may go out with values that this step has changed.
fn with_other_values(ctx: &Ctx<'_>, before: &Instance) -> Vec<open_work::Work> {
    let state = ctx.state();
    let has_waiver = state.account().passed_over().next().is_some();
    if state.changed_since(before.revision()).next().is_none()
        || (state.parent().is_none()
            && !has_waiver
            && !ctx.model.has_guarded_copies()
            && !paid_before::rounds::may_have_other_item(ctx, before)
            && !has_chosen_twice(ctx)
            && rests::outdated(ctx, None).is_empty())
    {
        return Vec::new();
    }
    let jobs = state.activities().having(Measure::Jobs).filter(|(id, it)| {
        // A worker has read the values of the payment that it holds, and may have paid them.
        let is_final = pays(ctx.element(it.element)) && calls::sends_for_good(ctx, it.element);
        let is_work = state.job(**id).is_some_and(|job| {
            job.handler.is_none() && job.continues.is_none() && !(is_final && job.lease.is_some())
        });
        is_work && before.job(**id).is_some() && super::goes_out(&ctx.element(it.element).kind)
    });
    jobs.map(|(id, it)| (*id, it.branch, it.element)).chain(open_work::cashiers(ctx)).collect()
}

/// True if a later token may have chosen anew, which hides that the choice of an earlier one is outdated.
fn has_chosen_twice(ctx: &Ctx<'_>) -> bool {
    let is_in_runs = |at| ctx.model.around(at).any(|it| ctx.element(it).extras().repeat.is_some());
    ctx.state().branches().len() > 1
        && rests::may_be_outdated(ctx)
        && choices::all(ctx).any(|it| ctx.state().visits(it) > 1 && !is_in_runs(it))
}

/// What keeps an instance without tokens from ending as approved at an element.
pub(crate) fn missing_at_end(ctx: &Ctx<'_>, element: ElementIndex) -> Vec<Entry> {
    let (mut found, outcome) = (missing(ctx, None), &region::outcome(ctx, element).code);
    let mut others = rests::outdated_in_replaced_flow(ctx);
    others.extend(unfinished_calls::in_replaced_flow(ctx));
    others.extend(copies::left_inside(ctx, None, element));
    others.retain(|it| {
        interrupted::means_approval(ctx, it.element, outcome) && !unfinished_calls::is_met(ctx, it)
    });
    found.extend(others);
    found.extend(interrupted::terminated::owed(ctx, element, outcome));
    found.extend(paid_before::before_end(ctx, element));
    found.extend(levels::outdated::owed(ctx));
    found.extend(jumped_over::owed(ctx, None, &found));
    found
}

/// What the check misses now at the place of its incident.
pub(crate) fn missing_for(ctx: &Ctx<'_>, incident: &Incident) -> Vec<Entry> {
    match incident.activity {
        Some(_) => missing_at(ctx, incident.branch, incident.element),
        None => missing_at_end(ctx, incident.element),
    }
}

/// Raises the incident for that. True if it did.
pub(crate) fn stops_end(ctx: &mut Ctx<'_>, element: ElementIndex) -> bool {
    let Some(message) = message(ctx, &as_told(ctx, |ctx| missing_at_end(ctx, element))) else {
        return false;
    };
    ctx.raise(None, Instance::ROOT_BRANCH, element, IncidentCode::NotEarned, message);
    true
}

pub(super) fn message(ctx: &Ctx<'_>, missing: &[Entry]) -> Option<String> {
    const TOLD_MAX: usize = 10;
    let mut told: Vec<String> = Vec::new();
    for reason in missing.iter().take(TOLD_MAX).map(|it| it.told(ctx)) {
        if !told.contains(&reason) {
            told.push(reason);
        }
    }
    let oldest = missing.iter().min_by_key(|it| it.spot.visit(ctx.state()).gave)?;
    Some(format!(
        "the approval is not earned: {}; {} to waive this",
        told.join("; "),
        ways_out(ctx, oldest)
    ))
}

/// What an administrator can do about a debt. A skip comes last.
fn ways_out(ctx: &Ctx<'_>, debt: &Entry) -> String {
    let node = &ctx.element(debt.element).id;
    let is_task = matches!(ctx.element(debt.element).kind, ElementKind::UserTask(_));
    if debt.kind == DebtKind::Payment {
        return paid_before::ways_out(ctx, debt);
    }
    if waivers::is_outdated(ctx, debt) {
        let how = if is_task { "reroute" } else { "correct" };
        return format!("{how} to {node}, resolve this incident with the old value, or skip it");
    }
    let definition = ctx.model.definition();
    let refuses =
        |it: &FlowIndex| !can_approve(definition, Point::In(definition.flow(*it).target), None);
    match (debt.kind, &debt.retry) {
        (DebtKind::Value, Some(Retry::Lines(choice))) if choice.flows.iter().all(refuses) => {
            return "resolve this incident to refuse the request, reroute the instance, or skip this incident".to_owned();
        }
        (DebtKind::Word, Some(Retry::Lines(choice))) => {
            let flows = choice.flows.iter().map(|it| definition.flow(*it));
            let targets = Vec::from_iter(flows.map(|it| ctx.element(it.target).id.as_str()));
            return format!("resolve this incident to go to {}, or skip it", targets.join(" and "));
        }
        (DebtKind::Word, Some(_)) => {
            return format!(
                "reroute to a task before {node}, correct the instance to where it belongs, or skip this incident"
            );
        }
        _ => {}
    }
    if !debt.can_be_asked_again(ctx) {
        if is_task && debt.retry.is_some() && dropped::is_left_out(ctx, debt.element) {
            return format!("reroute the instance to {node}, or skip this incident");
        }
        let ways = match debt.kind {
            _ if debt.id != calls::OF_CALLERS && back::would_pay_again(ctx, debt) => {
                "to ask again would pay again, so reroute the instance, or skip this incident"
            }
            DebtKind::Value if jumped_over::is_debt(ctx, debt) => {
                "resolve this incident with the new result, or skip it"
            }
            DebtKind::Value if debt.retry.is_none() => "then resolve this incident, or skip it",
            DebtKind::Decision if debt.id == calls::OF_CALLERS && debt.retry.is_none() => {
                "resolve this incident when that is done, or skip it"
            }
            _ => "reroute the instance, or skip this incident",
        };
        return ways.to_owned();
    }
    let again = back::repeated_work(ctx, debt);
    let again = again.map(|it| format!(" (that does the work of {it} again)")).unwrap_or_default();
    let with = match debt.kind == DebtKind::Value && called::kept_there(ctx, debt.spot).is_some() {
        true => "resolve this incident with that value, or without one",
        false => "resolve this incident",
    };
    format!("{with} to ask again{again}, or skip it")
}
