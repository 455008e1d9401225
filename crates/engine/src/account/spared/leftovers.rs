//! What an earlier round has left in the variables, and a new request would not have.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::{LastWord, is_hers, is_new_request, spots};
use crate::account::paid_before::rounds::is_key_of_payment;
use crate::account::{Point, by_people, calls, choices, has_effect, objections, rests, way};
use crate::approval::earlier_call;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::instance::{Activity, DECISION, Instance, Transition, Visit, is_digest};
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
/// the same values, whatever people have changed is among them. The newer decisions of others are not.
fn own(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> Vec<Variables> {
    let state = ctx.state();
    let is_same = word.is_refusal
        && choices::is_guard(ctx, word.node)
        && calls::has_payment_behind(ctx, word.node)
        && !is_new_request(ctx, word, branch);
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
    let is_left = |it: &rests::Changed| {
        let is_of_file = || {
            objections::is_bookkeeping(ctx, branch, &it.name)
                && !picks_item(ctx, word.node, &it.name)
                && !is_answer(&it.name)
        };
        !is_decided_anew(&it.name)
            && !it.old().is_some_and(is_digest)
            && ((is_same && by_people::have_set(ctx, &it.name)) || is_of_file())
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

/// A flag is no leftover if the present way to the node has set it, unless that way has read something from before.
fn without_fresh_flags(ctx: &Ctx<'_>, word: LastWord, all: Variables) -> Variables {
    if all.is_empty() {
        return all;
    }
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut visits = Vec::from_iter(spots(state).map(|it| it.visit(state)));
    visits.sort_by_key(|it| it.gave);
    let leads_to = |from: &Visit, to| {
        way::straight_on(definition, Point::Out(from.element)).contains(&Point::In(to))
    };
    let is_present = |it: &&Visit| {
        let mut later = visits.iter().filter(|later| later.gave > it.gave.max(word.at));
        leads_to(it, word.node)
            && (it.gave > word.at
                || later.all(|later| later.element != it.element && !leads_to(later, it.element)))
    };
    let present = Vec::from_iter(visits.iter().copied().filter(is_present));
    let is_fresh = |name: &str| {
        let maker = visits.iter().rfind(|it| calls::computes(ctx, ctx.model, it.element, name));
        !ctx.model.builds_on(name)
            && !by_people::have_set(ctx, name)
            && maker.is_some_and(|maker| present.iter().any(|it| it.gave == maker.gave))
    };
    let mut old = all.clone();
    old.retain(|name, _| !is_fresh(name));
    let is_first =
        |at| present.iter().all(|it| it.done.is_none() || !(word.at..=at).contains(&it.gave));
    let looks_back = present.iter().filter(|it| it.gave > word.at).any(|it| {
        let last_word = is_first(it.gave).then_some(DECISION);
        let mut names = old.keys().map(|it| &**it).chain([DECISIONS]).chain(last_word);
        names.any(|name| ctx.model.choosing_by(name).contains(&it.element))
    });
    if looks_back { all } else { old }
}

/// Those that a call hands in, also from further up.
fn of_callers(ctx: &Ctx<'_>, word: LastWord) -> Vec<Variables> {
    let read = |caller: &Ctx<'_>, call: &Activity| {
        let mut found = match earlier_call::began_at(caller, call).first() {
            Some(&at) => own(caller, LastWord { node: call.element, at, ..word }, call.branch),
            None => Vec::new(),
        };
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
