//! A request pays once. Only the file can say otherwise: another value of what `paysFor` names is another payment. So is
//! one with another purpose, or one that always comes too, unless the flow has been again at a place on the way to the first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::together::{always_comes, go_together, may_be_cut_off};
use super::{Purpose, children, paid_at, way_for};
use crate::account::{called, calls, choices, pays, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::GuardedKept;
use crate::instance::{Activity, ActivityState, Instance, Place, Visit, kept};
use crate::key::LocalId;

/// Marks the values of `paysFor` among those that a visit keeps. No variable begins so. A visit can't have a field for
/// them, because it is part of a released fact.
const ITEM: &str = "paid for ";
/// Likewise for the values that they had when a cashier was done, if one of them is new.
const CORRECTED: &str = "paid as ";

/// An element, and the run for an item that it is in.
type Site = (ElementIndex, Option<LocalId>);

/// What was paid at one visit, or is being paid.
#[derive(Clone, Default)]
struct Payment {
    nodes: Vec<String>,
    /// The key of the process in which it was made.
    process: String,
    purpose: Purpose,
    /// What `paysFor` named when it began, there and at the activities around it.
    item: Vec<(String, Value)>,
    /// True if the flow has been at a place on its way again.
    is_behind_round: bool,
    /// True if it was made in a run beside that of the payment which is due.
    is_beside: bool,
    /// True if the way to the payment which is due has rounds too.
    is_before_round: bool,
    /// True if the instances in which it was made could have left it out.
    is_optional: bool,
    /// True if the file always makes the payment which is due as well.
    goes_with_due: bool,
    /// The revision of the visit.
    gave: u64,
}

/// A step begins. Keeps what it pays for.
pub(crate) fn keep_item(ctx: &mut Ctx<'_>, branch: LocalId, step: ElementIndex) {
    if !ctx.element(step).extras().pays_for.is_empty() {
        let variables = marked_item(ctx, branch, step, ITEM);
        ctx.emit(GuardedKept { branch, variables });
    }
}

/// A task is done. If it has another item by now, its person may have paid either, so both count.
pub(crate) fn keep_corrected_item(ctx: &mut Ctx<'_>, branch: LocalId, task: ElementIndex) {
    let Some(visit) = ctx.state().branch(branch).path.last() else { return };
    let is_new = |name: &String| {
        value(ctx, branch, name)
            .is_some_and(|now| kept_item(visit, ITEM).all(|it| it != (name, &now)))
    };
    if ctx.element(task).extras().pays_for.iter().any(is_new) {
        let mut variables = visit.guarded.as_deref().cloned().unwrap_or_default();
        variables.extend(marked_item(ctx, branch, task, CORRECTED));
        ctx.emit(GuardedKept { branch, variables });
    }
}

fn marked_item(ctx: &Ctx<'_>, branch: LocalId, step: ElementIndex, mark: &str) -> Variables {
    let entry = |it: &String| Some((format!("{mark}{it}").into(), value(ctx, branch, it)?));
    ctx.element(step).extras().pays_for.iter().filter_map(entry).collect()
}

/// True for the name of such a value.
pub(crate) fn is_of_item(name: &str) -> bool {
    name.starts_with(ITEM) || name.starts_with(CORRECTED)
}

fn kept_item<'v>(visit: &'v Visit, mark: &'v str) -> impl Iterator<Item = (&'v str, &'v Value)> {
    let all = visit.guarded.iter().flat_map(|it| it.iter());
    all.filter_map(move |(name, value)| Some((name.strip_prefix(mark)?, value)))
}

/// False if a step has changed nothing that `paysFor` names.
pub(crate) fn may_have_other_item(ctx: &Ctx<'_>, before: &Instance) -> bool {
    let mut named = choices::all(ctx).flat_map(|it| &ctx.element(it).extras().pays_for);
    named.any(|it| ctx.state().changed_at(variable_of(it)) > before.revision())
}

/// What `paysFor` names at the open step of a branch, if it has changed since that began, and when. The step would pay for
/// something else than the flow has brought there.
pub(super) fn changed_item<'c>(ctx: &'c Ctx<'_>, branch: LocalId) -> Option<(&'c str, u64)> {
    let mut item = kept_item(ctx.state().branch(branch).path.last()?, ITEM);
    let (name, _) = item.find(|it| value(ctx, branch, it.0).as_ref() != Some(it.1))?;
    Some((name, ctx.state().changed_at(variable_of(name))))
}

/// True for a variable that the `paysFor` of a step names.
pub(in crate::account) fn is_key_of_payment(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut paths = ctx.model.definition().elements.iter().flat_map(|it| &it.extras().pays_for);
    paths.any(|it| variable_of(it) == name)
}

fn variable_of(path: &str) -> &str {
    path.split_once('.').map_or(path, |it| it.0)
}

/// The nodes whose payments that of a branch would repeat, with the revision from which a waiver counts, and a hint.
pub(super) fn repeated_by(ctx: &Ctx<'_>, branch: LocalId) -> Option<((Vec<String>, u64), String)> {
    fn of_callers(ctx: &Ctx<'_>, step: ElementIndex, with_runs: bool) -> Vec<Payment> {
        let read = |it: &Ctx<'_>, call: &Activity| {
            [before(it, Some(call.branch), with_runs), of_callers(it, call.element, with_runs)]
                .concat()
        };
        let mut all = calls::in_caller(ctx, read).unwrap_or_default();
        if !all.is_empty() && !always_comes(ctx.model, None, step) {
            all.iter_mut().for_each(|it| it.goes_with_due = false);
        }
        all
    }
    let here = ctx.state().branch(branch).path.last()?;
    let with_runs = !ctx.element(here.element).extras().pays_for.is_empty();
    let own = before(ctx, Some(branch), with_runs);
    // A skip frees one payment, so it must be newer than the last.
    let since = own.iter().map(|it| it.gave).max().unwrap_or_default();
    let all = Vec::from_iter(own.into_iter().chain(of_callers(ctx, here.element, with_runs)));
    let purpose = purpose_at(ctx, here.element);
    let repeated = all.iter().filter(|it| match (it.is_beside, it.is_behind_round) {
        (false, false) => {
            let is_meant = it.goes_with_due && !is_named_step_of(ctx, here.element, it);
            !is_meant && !is_further(ctx, branch, &purpose, it)
        }
        (false, true) => {
            let follows_instalments = !it.item.is_empty() && purpose.has_other_part(&it.purpose);
            !follows_instalments && !has_other_item(ctx, (branch, here.element), it, &all)
        }
        (true, _) => {
            may_be_of_both_runs(ctx, here.element, it)
                && !has_other_item(ctx, (branch, here.element), it, &all)
        }
    });
    let repeated = Vec::from_iter(repeated);
    let hint = hint(ctx, (branch, &purpose.names), repeated.first()?);
    Some(((repeated.iter().flat_map(|it| it.nodes.clone()).collect(), since), hint))
}

/// Says why the file does not free the payment of a branch, whose `paysFor` has these names.
fn hint(ctx: &Ctx<'_>, (branch, names): (LocalId, &[String]), earlier: &Payment) -> String {
    match names.iter().find(|it| value(ctx, branch, it).is_none()) {
        Some(name) => format!("{name}, which says what is paid, has no value"),
        None if earlier.is_behind_round && earlier.item.is_empty() => {
            "a further round pays only if each earlier payment has named its item in paysFor"
                .to_owned()
        }
        None if names.is_empty() || (earlier.item.is_empty() && !earlier.is_beside) => {
            "a step that pays for something else must name a part of its own in paysPart".to_owned()
        }
        None => format!("paysFor, which names {}, shows no new item", names.join(", ")),
    }
}

/// The nodes of the newest payment, if the flow has come round for the same item.
pub(super) fn left_at_end(ctx: &Ctx<'_>) -> Vec<String> {
    if !ctx.model.has_calls() && choices::all(ctx).all(|it| ctx.state().visits(it) < 2) {
        return Vec::new();
    }
    let is_same = |(name, paid): &(String, Value)| {
        value(ctx, Instance::ROOT_BRANCH, name).as_ref() == Some(paid)
    };
    let newest = before(ctx, None, false).into_iter().max_by_key(|it| it.gave);
    let left = newest.filter(|it| it.is_behind_round && it.item.iter().all(is_same));
    left.map_or(Vec::new(), |it| it.nodes)
}

/// The purpose of a step, with that of the calls which have led to it.
fn purpose_at(ctx: &Ctx<'_>, step: ElementIndex) -> Purpose {
    let mut purpose = Purpose::of(ctx.model, step);
    purpose.add(purpose_of_call(ctx));
    purpose
}

fn purpose_of_call(ctx: &Ctx<'_>) -> Purpose {
    calls::in_caller(ctx, |it, call| purpose_at(it, call.element)).unwrap_or_default()
}

/// True if a branch pays for something else than a payment of the same round and run. A name without a value says nothing.
fn is_further(ctx: &Ctx<'_>, branch: LocalId, purpose: &Purpose, earlier: &Payment) -> bool {
    let has_new_value = |(name, paid): &(String, Value)| {
        purpose.names.contains(name) && value(ctx, branch, name).is_some_and(|now| now != *paid)
    };
    purpose.has_other_part(&earlier.purpose)
        || earlier.item.iter().any(has_new_value)
        || (purpose.is_other_than(&earlier.purpose)
            && purpose.names.iter().all(|it| value(ctx, branch, it).is_some()))
}

/// True if only its value could tell the item of a step from that of a payment in another run.
fn may_be_of_both_runs(ctx: &Ctx<'_>, step: ElementIndex, earlier: &Payment) -> bool {
    let own = Purpose::of(ctx.model, step);
    let has_same_names = own.names.iter().all(|name| earlier.item.iter().any(|it| it.0 == *name));
    is_named_step_of(ctx, step, earlier)
        || (!own.names.is_empty() && has_same_names && !own.has_other_part(&earlier.purpose))
}

/// True if a step has made a payment, and names its item. It pays that once, whichever run or call leads to it.
fn is_named_step_of(ctx: &Ctx<'_>, step: ElementIndex, earlier: &Payment) -> bool {
    earlier.nodes.contains(&ctx.element(step).id)
        && *earlier.process == *ctx.state().definition().key
        && !Purpose::of(ctx.model, step).names.is_empty()
}

/// True if a branch has another value for something that an earlier payment was for. An item without a value is no
/// new one, unless its loop is over, or the step names an item of its own.
fn has_other_item(
    ctx: &Ctx<'_>,
    (branch, step): (LocalId, ElementIndex),
    earlier: &Payment,
    all: &[Payment],
) -> bool {
    let purpose = Purpose::of(ctx.model, step);
    let own = &purpose.names;
    let has_own_item = purpose.has_other_part(&earlier.purpose)
        || (!own.is_empty() && own.iter().all(|it| value(ctx, branch, it).is_some()));
    earlier.item.iter().any(|(name, paid)| match value(ctx, branch, name) {
        Some(now) => now != *paid,
        None => {
            let mut later = all.iter().filter(|it| !it.is_behind_round).flat_map(|it| &it.item);
            let is_over =
                !earlier.is_before_round || later.any(|it| it.0 == *name && it.1 != *paid);
            !own.contains(name) && (has_own_item || is_over)
        }
    })
}

/// A variable or its member as a branch sees it, or else its caller. A number and its digits are the same, and case does not count.
fn value(ctx: &Ctx<'_>, branch: LocalId, path: &str) -> Option<Value> {
    let mut parts = path.split('.');
    let Some(whole) = ctx.state().variable(branch, parts.next()?) else {
        return calls::in_caller(ctx, |it, call| value(it, call.branch, path)).flatten();
    };
    let found = parts.try_fold(whole, |it, name| match it {
        Value::Context(members) => members.get(name),
        _ => None,
    });
    Some(kept(&spelt_plainly(found?)?))
}

/// An item in one spelling, also in its parts, whose order does not count. None if it is empty.
fn spelt_plainly(value: &Value) -> Option<Value> {
    Some(match value {
        Value::Null => return None,
        Value::Number(number) => Value::from(number.shortest().to_string().as_str()),
        Value::String(text) if text.trim().is_empty() => return None,
        Value::String(text) => Value::from(text.trim().to_lowercase().as_str()),
        Value::List(items) => {
            let mut items = Vec::from_iter(items.iter().filter_map(spelt_plainly));
            items.sort_by_cached_key(|it| it.to_json().to_string());
            (!items.is_empty()).then(|| Value::List(items.into()))?
        }
        Value::Context(members) => {
            let members = members.iter().filter(|it| *it.1 != Value::Bool(false));
            let members = members.filter_map(|it| Some((it.0.clone(), spelt_plainly(it.1)?)));
            Value::Context(Arc::new(members.collect()))
        }
        other => other.clone(),
    })
}

/// The payments that stand, also in calls, without that of a branch.
fn before(ctx: &Ctx<'_>, to: Option<LocalId>, with_runs: bool) -> Vec<Payment> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    // The only visit of the only step that pays has no other before it.
    let visits = choices::all(ctx).filter(|it| pays(ctx.element(*it))).map(|it| state.visits(it));
    let is_only = to.is_some_and(|it| {
        state.branch(it).path.last().is_some_and(|it| pays(ctx.element(it.element)))
    });
    if !ctx.model.has_calls() && visits.sum::<u32>() <= u32::from(is_only) {
        return Vec::new();
    }
    let way = way_for(ctx, to.filter(|_| !with_runs));
    let (mut newest, mut repeated) = (BTreeMap::new(), BTreeSet::new());
    for spot in &way {
        let site = site(ctx, *spot);
        repeated.extend(newest.contains_key(&site).then_some(site));
        let number = newest.entry(site).or_default();
        *number = spot.visit(state).number.max(*number);
    }
    let own = to.map_or(Vec::new(), |it| way::current(definition, state, Some(it)));
    let is_before_round = own.iter().any(|it| {
        let element = ctx.element(it.visit(state).element);
        let is_around =
            || to.is_some_and(|to| state.branches_around(to).any(|own| own == it.branch));
        element.extras().repeat.is_none() && repeated.contains(&site(ctx, *it)) && is_around()
    });
    let (last, of_call) = (to.and_then(|it| last_of(ctx, it)), purpose_of_call(ctx));
    let due = last.map(|it| it.visit(state).element).filter(|_| !may_be_cut_off_by_callers(ctx));
    let (mut certain, mut together) = (BTreeMap::new(), BTreeMap::new());
    let found = way.into_iter().flat_map(|spot| {
        let made = if Some(spot) == last { of_ended_calls(ctx, spot) } else { made_at(ctx, spot) };
        let mut made =
            Vec::from_iter(made.into_iter().flat_map(|it| for_each_item(it, spot.visit(state))));
        for it in &mut made {
            let around = way::outwards(state, spot).skip(1);
            let item = around.flat_map(|it| kept_item(it.visit(state), ITEM));
            it.item.extend(item.map(|it| (it.0.to_owned(), it.1.clone())));
            it.is_behind_round |= has_come_round(ctx, spot, &newest)
                || to.is_some_and(|to| has_overtaken(ctx, spot, to));
            it.is_beside = to.is_some_and(|to| way::are_apart(definition, state, to, spot.branch));
            it.is_before_round = is_before_round;
            it.purpose.add(Purpose::of(ctx.model, spot.visit(state).element));
            it.purpose.add(of_call.clone());
            it.gave = spot.visit(state).gave;
            // The drawing changes nothing for these, and a long loop has many of them.
            if it.is_behind_round || it.is_beside {
                continue;
            }
            let first = (spot.visit(state).element, !it.is_optional);
            it.goes_with_due = due.is_some_and(|due| {
                *together.entry(first).or_insert_with(|| go_together(ctx.model, first, due))
            });
            it.is_optional |= to.is_none()
                && !*certain
                    .entry(first.0)
                    .or_insert_with(|| always_comes(ctx.model, None, first.0));
        }
        made
    });
    found.collect()
}

fn may_be_cut_off_by_callers(ctx: &Ctx<'_>) -> bool {
    let read = |it: &Ctx<'_>, call: &Activity| {
        may_be_cut_off(it.model, call.element) || may_be_cut_off_by_callers(it)
    };
    calls::in_caller(ctx, read) == Some(true)
}

fn last_of(ctx: &Ctx<'_>, branch: LocalId) -> Option<Spot> {
    ctx.state().branch(branch).path.len().checked_sub(1).map(|index| Spot { branch, index })
}

/// A payment with the item of its visit, and once more if a cashier has corrected that.
fn for_each_item(payment: Payment, visit: &Visit) -> impl Iterator<Item = Payment> {
    let with = |mark, mut payment: Payment| {
        payment.item.extend(kept_item(visit, mark).map(|it| (it.0.to_owned(), it.1.clone())));
        payment
    };
    let corrected = kept_item(visit, CORRECTED).next().map(|_| with(CORRECTED, payment.clone()));
    [with(ITEM, payment)].into_iter().chain(corrected)
}

fn site(ctx: &Ctx<'_>, spot: Spot) -> Site {
    let runs = way::runs_around(ctx.model.definition(), ctx.state(), spot.branch);
    (spot.visit(ctx.state()).element, runs.first().copied())
}

/// True if a place on the way to a visit has a newer visit. Earlier rounds are no part of that way.
fn has_come_round(ctx: &Ctx<'_>, paid: Spot, newest: &BTreeMap<Site, u32>) -> bool {
    let is_older = |it: Spot| newest.get(&site(ctx, it)) > Some(&it.visit(ctx.state()).number);
    if is_older(paid) {
        return true;
    }
    let earlier = |it: Spot| (0..=it.index).rev().map(move |index| Spot { index, ..it });
    let backwards = Vec::from_iter(way::outwards(ctx.state(), paid).flat_map(earlier));
    // The newest and the oldest visit of each place.
    let mut visits = BTreeMap::new();
    for (at, spot) in backwards.iter().enumerate() {
        visits.entry(site(ctx, *spot)).or_insert((*spot, at)).1 = at;
    }
    let from = |at: usize| backwards.get(at).map(|it| visits[&site(ctx, *it)]);
    std::iter::successors(from(0), |it| from(it.1 + 1)).any(|it| is_older(it.0))
}

/// True if the token of a visit has come to an activity after a branch that is still in it.
fn has_overtaken(ctx: &Ctx<'_>, paid: Spot, branch: LocalId) -> bool {
    let state = ctx.state();
    last_of(ctx, branch).into_iter().flat_map(|it| way::outwards(state, it)).any(|own| {
        way::outwards(state, paid).any(|it| {
            site(ctx, it) == site(ctx, own) && it.visit(state).number > own.visit(state).number
        })
    })
}

/// The payments in the instances that a visit has called, or else its own.
fn made_at(ctx: &Ctx<'_>, spot: Spot) -> Vec<Payment> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let record = state.effects().get((visit.element, visit.number));
    let is_open = pays(ctx.element(visit.element)) && is_offered(state, spot);
    let nodes = match is_open {
        true => vec![ctx.element(visit.element).id.clone()],
        false => paid_at(ctx, visit),
    };
    // An open call may offer a payment that nobody has tried yet.
    let inside = |it: &_| {
        let counts = |there: &Ctx<'_>| !nodes.is_empty() || there.state().outcome().is_none();
        called::inside(ctx, *it, |there| counts(there).then(|| before(there, None, false)))?
    };
    let mut found =
        Vec::from_iter(record.into_iter().flat_map(children).filter_map(inside).flatten());
    if found.is_empty() && !nodes.is_empty() {
        let process = state.definition().key.to_string();
        found.push(Payment { nodes, process, ..Payment::default() });
    }
    found
}

/// Those of the instances that a visit has called before an incident led to another call.
fn of_ended_calls(ctx: &Ctx<'_>, spot: Spot) -> Vec<Payment> {
    let visit = spot.visit(ctx.state());
    let record = ctx.state().effects().get((visit.element, visit.number));
    let ended = |there: &Ctx<'_>| there.state().outcome().map(|_| before(there, None, false));
    let called = record.into_iter().flat_map(children);
    let found = called.filter_map(|it| called::inside(ctx, *it, ended)?).flatten();
    found.map(|it| Payment { is_behind_round: true, ..it }).collect()
}

/// True if a person or a worker can do the work of a visit now.
fn is_offered(state: &Instance, spot: Spot) -> bool {
    let branch = state.branch(spot.branch);
    let Place::Activity(id) = branch.at else { return false };
    let open = state.activity(id).map(|it| &it.state);
    spot.index + 1 == branch.path.len()
        && matches!(open, Some(ActivityState::Task(_) | ActivityState::Job(_)))
}
