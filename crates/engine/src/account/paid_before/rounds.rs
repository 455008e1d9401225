//! A payment is made once. If lines, a loop or an event bring the flow again to a place on the way to a payment, the next
//! one is a repeat. Only the file can say otherwise: `paysFor` names what is paid, and another value is another payment.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::{children, paid_at, way_for};
use crate::account::{called, calls, choices, pays, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::GuardedKept;
use crate::instance::{ActivityState, Instance, Place, Visit, kept};
use crate::key::LocalId;

/// Marks the values of `paysFor` among those that a visit keeps. No variable begins so.
const ITEM: &str = "paid for ";

/// What was paid at one visit, or is being paid.
struct Payment {
    nodes: Vec<String>,
    /// What `paysFor` named when it began, there and at the activities around it.
    item: Vec<(String, Value)>,
    /// True if the flow has been at a place on its way again.
    is_behind_round: bool,
    /// The revision of the visit.
    gave: u64,
}

/// A step begins. Keeps what it pays for.
pub(crate) fn keep_item(ctx: &mut Ctx<'_>, branch: LocalId, step: ElementIndex) {
    let names = &ctx.element(step).extras().pays_for;
    if !names.is_empty() {
        let entry = |it: &String| Some((format!("{ITEM}{it}").into(), value(ctx, branch, it)?));
        let variables = names.iter().filter_map(entry).collect();
        ctx.emit(GuardedKept { branch, variables });
    }
}

/// What was kept that way.
pub(crate) fn kept_item(visit: &Visit) -> impl Iterator<Item = (&Arc<str>, &Value)> {
    visit.guarded.iter().flat_map(|it| it.iter()).filter(|it| it.0.starts_with(ITEM))
}

/// The nodes whose payments that of a branch would repeat, each with the revision from which a waiver counts.
pub(super) fn repeated_by(ctx: &Ctx<'_>, branch: LocalId) -> Vec<(Vec<String>, u64)> {
    fn of_callers(ctx: &Ctx<'_>) -> Vec<Payment> {
        let read =
            |it: &Ctx<'_>, branch| before(it, Some(branch)).into_iter().chain(of_callers(it));
        calls::in_caller(ctx, |it, call| read(it, call.branch).collect()).unwrap_or_default()
    }
    let Some(here) = ctx.state().branch(branch).path.last() else { return Vec::new() };
    let own = before(ctx, Some(branch));
    // A skip frees one payment, so it must be newer than the last.
    let since = own.iter().map(|it| it.gave).max().unwrap_or_default();
    let all = own.into_iter().chain(of_callers(ctx));
    let repeated = all.filter(|it| is_repeated(ctx, (branch, Some(here.element)), it));
    repeated.map(|it| (it.nodes, since)).collect()
}

/// The nodes of the newest payment, if another would repeat that.
pub(super) fn left_at_end(ctx: &Ctx<'_>) -> Vec<String> {
    let newest = before(ctx, None).into_iter().max_by_key(|it| it.gave);
    let left = newest.filter(|it| is_repeated(ctx, (Instance::ROOT_BRANCH, None), it));
    left.map_or(Vec::new(), |it| it.nodes)
}

fn is_repeated(ctx: &Ctx<'_>, at: (LocalId, Option<ElementIndex>), earlier: &Payment) -> bool {
    let around = at.1.into_iter().flat_map(|it| ctx.model.around(it));
    let own = Vec::from_iter(around.flat_map(|it| &ctx.element(it).extras().pays_for));
    // A step that lacks its own item does not know what it pays for.
    let is_other = |(name, paid): &(String, Value)| {
        value(ctx, at.0, name).map_or(!own.contains(&name), |now| now != *paid)
    };
    earlier.is_behind_round && !earlier.item.iter().any(is_other)
}

/// A variable or its member as a branch sees it, or else its caller. Equal numbers give equal values.
fn value(ctx: &Ctx<'_>, branch: LocalId, path: &str) -> Option<Value> {
    let mut parts = path.split('.');
    let Some(whole) = ctx.state().variable(branch, parts.next()?) else {
        return calls::in_caller(ctx, |it, call| value(it, call.branch, path)).flatten();
    };
    let found = parts.try_fold(whole, |it, name| match it {
        Value::Context(members) => members.get(name),
        _ => None,
    });
    found.filter(|it| **it != Value::Null).map(|it| kept(&it.canonical()))
}

/// The payments that stand, also in calls, without that of a branch and those of the runs beside it.
fn before(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Payment> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    if !ctx.model.has_calls() && choices::all(ctx).all(|it| !pays(ctx.element(it))) {
        return Vec::new();
    }
    let is_own =
        |it: &Spot| Some(it.branch) == to && it.index + 1 == state.branch(it.branch).path.len();
    let mut way = way_for(ctx, to);
    let place = |it: Spot| {
        let run = way::runs_around(definition, state, it.branch).first().copied();
        (it.visit(state).element, run)
    };
    let mut newest = BTreeMap::new();
    for spot in &way {
        let number = newest.entry(place(*spot)).or_default();
        *number = spot.visit(state).number.max(*number);
    }
    let is_behind_round = |paid: Spot| {
        let mut own = BTreeMap::new();
        let earlier = |it: Spot| (0..=it.index).rev().map(move |index| Spot { index, ..it });
        // The first visit of an element that this meets is the last on the way.
        way::outwards(state, paid).flat_map(earlier).any(|it| {
            let place = place(it);
            newest.get(&place) > Some(own.entry(place).or_insert(it.visit(state).number))
        })
    };
    way.retain(|it| !is_own(it));
    let found = way.into_iter().flat_map(|spot| {
        let mut made = made_at(ctx, spot);
        let is_behind_round = !made.is_empty() && is_behind_round(spot);
        for it in &mut made {
            let item = way::outwards(state, spot).flat_map(|it| kept_item(it.visit(state)));
            it.item.extend(item.map(|it| (it.0[ITEM.len()..].to_owned(), it.1.clone())));
            it.is_behind_round |= is_behind_round;
            it.gave = spot.visit(state).gave;
        }
        made
    });
    found.collect()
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
    if nodes.is_empty() {
        return Vec::new();
    }
    let inside = |it: &_| called::inside(ctx, *it, |there| before(there, None));
    let mut found =
        Vec::from_iter(record.into_iter().flat_map(children).filter_map(inside).flatten());
    if found.is_empty() {
        found.push(Payment { nodes, item: Vec::new(), is_behind_round: false, gave: 0 });
    }
    found
}

/// True if a person or a worker can do the work of a visit now.
fn is_offered(state: &Instance, spot: Spot) -> bool {
    let branch = state.branch(spot.branch);
    let Place::Activity(id) = branch.at else { return false };
    let open = state.activity(id).map(|it| &it.state);
    spot.index + 1 == branch.path.len()
        && matches!(open, Some(ActivityState::Task(_) | ActivityState::Job(_)))
}
