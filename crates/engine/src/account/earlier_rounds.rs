//! If a line leads back to a call, the newest instance answers for the values. But it may have left out somebody who
//! guards one, and who has approved another value in an earlier instance.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::called::inside;
use super::words::is_approval;
use super::{Entry, calls, dropped, pays, rests, waivers, way};
use crate::approval::earlier_call::same_node;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::Visit;
use crate::key::Key;
use crate::model;

/// The debt for the oldest such approval before the newest visit of a call. Once work has paid, later values are
/// for another round.
pub(super) fn lost_guard(ctx: &Ctx<'_>, newest: Spot) -> Option<Entry> {
    let (state, last) = (ctx.state(), newest.visit(ctx.state()));
    let mut later = vec![*last.called.last().filter(|_| last.number > 1)?];
    if ctx.model.around(last.element).any(|it| ctx.element(it).extras().repeat.is_some()) {
        return None;
    }
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let mut before = Vec::from_iter(way.filter(|it| it.visit(state).gave < last.gave));
    before.sort_by_key(|it| it.visit(state).gave);
    let mut found = None;
    for spot in before.into_iter().rev() {
        let visit = spot.visit(state);
        if has_paid(ctx, visit) {
            break;
        }
        let broken_off = state.account().broken_off(visit).map(|it| it.child);
        let child = visit.called.last().copied().or(broken_off);
        let Some(child) = child.filter(|_| visit.element == last.element) else { continue };
        let names = inside(ctx, child, |there| unasked(ctx, spot, there, &later));
        let names = Vec::from_iter(names.unwrap_or_default());
        if !names.is_empty() && !waivers::covers(ctx, DebtKind::Value, visit.gave) {
            found = Some(Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) });
        }
        later.push(child);
    }
    found
}

/// True for work that is marked as a payment, and for a call that has done some.
fn has_paid(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let has_any =
        |there: &Ctx<'_>| there.state().visits_that_stand().iter().any(|it| has_paid(there, it.1));
    pays(ctx.element(visit.element))
        || visit.called.iter().any(|it| inside(ctx, *it, has_any) == Some(true))
}

/// The variables that have changed since the instance of a visit approved them, and about which none of the
/// `later` instances has asked that guard. The first of these is the newest.
fn unasked(ctx: &Ctx<'_>, spot: Spot, there: &Ctx<'_>, later: &[Key]) -> BTreeSet<String> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let handed = |name: &str| calls::handed(ctx.model, visit.element, name);
    let mut changed = rests::changed(state, spot.branch, visit.left.max(visit.gave), 0);
    // A script may take the next item of a list.
    let is_result = |name: &str| {
        ctx.model.definition().elements.iter().flat_map(model::results).any(|it| it == name)
    };
    changed
        .retain(|it| it.was_set() && (state.writer_of(&it.name).is_some() || !is_result(&it.name)));
    let is_firm = |it: &&rests::Changed| it.is_by_initiator || state.writer_of(&it.name).is_none();
    let mut found = BTreeSet::new();
    for node in approved_nodes(there) {
        let guards = |it: &&rests::Changed| {
            let mut made = ctx.model.made_of(&it.name).into_iter().flat_map(|it| handed(&it));
            made.any(|it| rests::guards(there, node, &it))
        };
        let guarded = Vec::from_iter(changed.iter().filter(guards));
        let reasons = guarded.iter().copied().chain(changed.iter().filter(is_firm));
        let reasons = BTreeSet::from_iter(reasons.flat_map(|it| ctx.model.made_of(&it.name)));
        let has_asked = |then: &Ctx<'_>| {
            let node = same_node(there, node, then);
            then.state()
                .visits_that_stand()
                .iter()
                .any(|it| Some(it.1.element) == node && !it.1.decided.is_empty())
        };
        let is_turned = |now: &Ctx<'_>| {
            let Some(node) = same_node(there, node, now) else {
                return is_chosen_by(ctx, visit.element, &reasons);
            };
            let names = reasons.iter().flat_map(|it| handed(it));
            let old = names.flat_map(|it| now.model.made_of(&it)).map(|name| {
                let value = there.state().variables().get(name.as_str()).cloned();
                (name.into(), value.unwrap_or(Value::Null))
            });
            dropped::is_turned_by(now, node, &Variables::from_iter(old))
        };
        if !guarded.is_empty()
            && later.iter().all(|it| inside(ctx, *it, has_asked) == Some(false))
            && inside(ctx, later[0], is_turned) == Some(false)
        {
            found.extend(guarded.iter().map(|it| it.name.to_string()));
        }
    }
    found
}

/// The nodes that people have approved, however the instance has ended.
fn approved_nodes(ctx: &Ctx<'_>) -> Vec<ElementIndex> {
    let visits = way::current(ctx.model.definition(), ctx.state(), None).into_iter();
    let approved = visits.map(|it| it.visit(ctx.state())).filter(|it| {
        !it.decided.is_empty()
            && it.done.as_ref().is_some_and(|it| is_approval(it.decision.as_deref()))
    });
    approved.map(|it| it.element).collect()
}

/// True if one of these variables chooses the process of a call.
fn is_chosen_by(ctx: &Ctx<'_>, call: ElementIndex, names: &BTreeSet<String>) -> bool {
    let ElementKind::CallActivity(call) = &ctx.element(call).kind else { return false };
    let Text::Expression(which) = &call.called else { return false };
    ctx.model.read_by(which).any(|it| names.contains(&**it))
}
