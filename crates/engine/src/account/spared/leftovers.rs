//! What an earlier round has left in the variables, and a new request would not have.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::refused_request::binds;
use super::{LastWord, is_hers, spots};
use crate::account::derived::unknown::was_answered;
use crate::account::paid_before::rounds::is_key_of_payment;
use crate::account::{
    Point, by_people, calls, choices, has_effect, interrupted, objections, rests, way,
};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::instance::{
    Activity, DECISION, Instance, OUTCOME_VARIABLES, Transition, Visit, is_digest,
};
use crate::key::LocalId;
use crate::model;

/// The values without the leftovers, for each step before a word at which a round may have begun. They include what the
/// steps of the later visits would have made of them.
pub(super) fn without(
    ctx: &Ctx<'_>,
    word: LastWord,
    branch: LocalId,
    later: &[&Visit],
) -> Vec<Variables> {
    let rounds = if word.at == 0 { of_callers(ctx, word) } else { own(ctx, word, branch) };
    rounds.into_iter().map(|it| with_results(ctx, it, later)).collect()
}

/// True for the index of a loop over items: it names what is paid, or it picks from a list and is counted on whether or
/// not the work behind a node is done.
fn picks_item(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let (definition, from) = (ctx.model.definition(), Point::Out(node));
    let behind = way::straight_on(definition, from).into_iter().map(Point::element);
    let mut work = behind.filter(|it| *it != node && has_effect(ctx.element(*it)));
    let counts_on = |work| {
        ctx.model.building_on(name).iter().map(|it| Point::In(it.0)).any(|step| {
            way::straight_on(definition, Point::Out(work)).contains(&step)
                && way::can_reach(definition, [from], Some(work)).contains(&step)
        })
    };
    let is_list = |it: &Arc<str>| {
        matches!(ctx.state().variable(Instance::ROOT_BRANCH, it), Some(Value::List(_)))
    };
    let is_read_with_list = |at| {
        choices::read_at(ctx, at).any(|it| &**it == name) && choices::read_at(ctx, at).any(is_list)
    };
    let is_item =
        |it: &String| is_key_of_payment(ctx, it) || choices::concerns(ctx, node, it, false);
    let is_index =
        || ctx.model.made_of(name).iter().any(is_item) || choices::all(ctx).any(is_read_with_list);
    is_key_of_payment(ctx, name) || (work.any(counts_on) && is_index())
}

/// The flags and counts that have changed, as they were at each step before a refusal. If the guard of a payment has refused
/// the same values, whatever people and workers have changed is among them. The newer decisions of others are not.
fn own(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> Vec<Variables> {
    let state = ctx.state();
    let is_same = binds(ctx, word, branch);
    let is_decided_anew = |name: &str| {
        let by_others = |it: &Transition| {
            (word.at + 1..=state.changed_at(name)).contains(&it.revision) && !is_hers(ctx, it)
        };
        let may_count_votes = !word.is_refusal && ctx.model.builds_on(name);
        (may_count_votes
            || ctx.model.stands_for_decisions(name)
            || ctx.model.verdicts().contains(name))
            && state.decisions().iter().any(by_others)
    };
    // A worker has answered for the present request.
    let is_answer = |name: &str| {
        let mut workers =
            ctx.model.definition().elements.iter().filter(|it| computed::has_worker(it));
        workers.any(|it| model::results(it).any(|it| it == name))
    };
    // Lines may have chosen it for what people have changed.
    let is_new_status = |name: &str| {
        let mut changes = state.account().changes_at(word.at + 1).filter(|it| it.1.is_by_person());
        !is_same
            && matches!(state.variable(branch, name), Some(Value::String(_)))
            && ctx.model.is_only_given_constants(name)
            && changes.next().is_some_and(|it| it.0 < state.changed_at(name))
    };
    let is_from_outside = |name: &str| {
        by_people::have_set(ctx, name)
            || (was_answered(ctx, name)
                && !ctx.model.builds_on(name)
                && !picks_item(ctx, word.node, name))
    };
    let is_left = |it: &rests::Changed| {
        let is_of_file = || {
            objections::is_bookkeeping(ctx, branch, &it.name)
                && !picks_item(ctx, word.node, &it.name)
                && !is_answer(&it.name)
                && !is_new_status(&it.name)
        };
        !is_decided_anew(&it.name)
            && !it.old().is_some_and(is_digest)
            && ((is_same && is_from_outside(&it.name)) || is_of_file())
    };
    let as_at = |since: u64| {
        let (left, own): (Vec<_>, Vec<_>) =
            rests::changed(state, branch, since, 0).into_iter().partition(is_left);
        // What is made of the request follows it.
        let made = BTreeSet::from_iter(own.iter().flat_map(|it| calls::made_of(ctx, &it.name)));
        let left = left.into_iter().filter(|it| !made.contains(&*it.name));
        let old = left.map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null)));
        without_fresh_flags(ctx, word, old.collect())
    };
    let steps = spots(state).map(|it| it.visit(state).gave).filter(|it| *it <= word.at);
    let mut found =
        Vec::from_iter(BTreeSet::from_iter(steps.chain([0])).into_iter().rev().map(as_at));
    found.dedup();
    found
}

/// A flag is no leftover if the present way to the node has set it, unless that has followed from something older.
fn without_fresh_flags(ctx: &Ctx<'_>, word: LastWord, mut values: Variables) -> Variables {
    if values.is_empty() {
        return values;
    }
    let state = ctx.state();
    let mut visits = Vec::from_iter(spots(state).map(|it| it.visit(state)));
    visits.sort_by_key(|it| it.gave);
    let present = present_way(ctx, word, &visits);
    let is_present = |visit: &Visit| present.iter().any(|it| it.gave == visit.gave);
    let is_fresh = |name: &str| {
        let last = visits.iter().rfind(|it| has_given(ctx, it, name));
        last.is_some_and(|it| is_present(it))
            && (!ctx.model.builds_on(name) || has_begun_anew(ctx, word, &present, name))
    };
    let results =
        state.account().given().iter().map(|it| it.0).filter(|it| !by_people::have_set(ctx, it));
    let is_old = |name: &&Arc<str>| by_people::have_set(ctx, name) || !is_fresh(name);
    let names = BTreeSet::from_iter(results.chain(values.keys()).cloned());
    let mut old = BTreeSet::from_iter(names.iter().filter(is_old).map(|it| &**it));
    // The decisions of earlier rounds stand if a line has led back.
    if visits.iter().any(|it| it.gave <= word.at && interrupted::has_refused(ctx, it)) {
        old.extend([DECISION, DECISIONS]);
    }
    // The choices that have read something old, until their lines have met again.
    let mut choices = Vec::new();
    for visit in present.iter().filter(|it| it.gave > word.at) {
        let at = visit.element;
        choices.retain(|it| way::can_approve(ctx.model.definition(), Point::Out(*it), Some(at)));
        let looks_back = old.iter().any(|it| ctx.model.choosing_by(it).contains(&at));
        if looks_back || !choices.is_empty() {
            old.extend(names.iter().map(|it| &**it).filter(|it| has_given(ctx, visit, it)));
        }
        choices.extend((looks_back && visit.decision.is_some()).then_some(at));
        if visit.done.is_some() {
            old.remove(DECISION);
        }
    }
    values.retain(|name, _| old.contains(&**name));
    values
}

/// The visits on the way to a node since its word, and the earlier ones that the flow has not gone back over.
fn present_way<'v>(ctx: &Ctx<'_>, word: LastWord, visits: &[&'v Visit]) -> Vec<&'v Visit> {
    let leads_to = |from: &Visit, to| {
        way::straight_on(ctx.model.definition(), Point::Out(from.element)).contains(&Point::In(to))
    };
    let is_repeated = |old: &Visit| {
        let mut later = visits.iter().filter(|it| it.gave > word.at);
        later.any(|it| it.element == old.element || leads_to(it, old.element))
    };
    let is_present =
        |it: &&Visit| leads_to(it, word.node) && (it.gave > word.at || !is_repeated(it));
    visits.iter().copied().filter(is_present).collect()
}

/// True if a visit has computed a variable, or has got it as an answer.
fn has_given(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let mut writes = ctx.state().account().given().get(name).into_iter().flatten();
    writes.any(|it| it.by == Some((visit.element, visit.number)))
        || calls::computes(ctx, ctx.model, visit.element, name)
        || (!visit.called.is_empty() && OUTCOME_VARIABLES.contains(&name))
}

/// True if a step or a person has given a count or sum a new first value since a word. After a refusal, a person can only
/// if its node guards that.
fn has_begun_anew(ctx: &Ctx<'_>, word: LastWord, present: &[&Visit], name: &str) -> bool {
    let resets = |it: &&Visit| {
        it.gave > word.at
            && calls::computes(ctx, ctx.model, it.element, name)
            && ctx.model.building_on(name).iter().all(|step| step.0 != it.element)
    };
    let mut changes = ctx.state().account().changes_since(word.at).filter(|it| it.is_by_person());
    let may_answer = !word.is_refusal || choices::concerns(ctx, word.node, name, false);
    present.iter().any(resets)
        || may_answer && changes.any(|it| it.before.iter().any(|it| &*it.0 == name))
}

/// Those that a call hands in, also from further up.
fn of_callers(ctx: &Ctx<'_>, word: LastWord) -> Vec<Variables> {
    let read = |caller: &Ctx<'_>, call: &Activity| {
        let mut found =
            word.in_caller(caller, call).map_or_else(Vec::new, |it| own(caller, it, call.branch));
        found.extend(of_callers(caller, word));
        for values in &mut found {
            values.retain(|name, _| {
                calls::handed(caller.model, call.element, name).iter().any(|it| **it == **name)
            });
        }
        found
    };
    calls::in_caller(ctx, read).unwrap_or_default()
}

/// Old values, with what the steps of these visits would have made of them.
fn with_results(ctx: &Ctx<'_>, then: Variables, visits: &[&Visit]) -> Variables {
    let mut all = then.clone();
    for visit in visits {
        let again = computed::anew(ctx, Instance::ROOT_BRANCH, visit.element, &all);
        let again = again.filter(|it| it.read.iter().any(|it| all.contains_key(it)));
        let results = again.into_iter().flat_map(|it| it.gives.unwrap_or_default());
        all.extend(Vec::from_iter(results.filter(|it| !then.contains_key(&it.0))));
    }
    all
}
