//! A chain can count its levels in ways that the engine can't take back, such as in a call. Whatever has chosen other
//! people for the next round, those of an earlier one have not approved what somebody has changed since.

use std::collections::BTreeSet;

use bpmn::ElementKind;

use super::{chooses_people, has_own_item, has_said_yes, is_decided, pays};
use crate::account::recount::Retry;
use crate::account::{Entry, Point, by_people, called, can_reach, choices, rests, waivers};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::{Visit, Writer};
use crate::people;

/// The debts for such rounds.
pub(in crate::account) fn owed(ctx: &Ctx<'_>) -> Vec<Entry> {
    let state = ctx.state();
    if !state.account().has_changes() || choices::all(ctx).all(|it| state.visits(it) < 2) {
        return Vec::new();
    }
    let way = Vec::from_iter(state.way().into_iter().map(|(branch, index)| Spot { branch, index }));
    let owed = way.iter().filter_map(|spot| {
        let visit = spot.visit(state);
        let is_run = |it| ctx.element(it).extras().repeat.is_some();
        if !is_decided(visit) || visit.left == 0 || ctx.model.around(visit.element).any(is_run) {
            return None;
        }
        let since = || way.iter().map(|it| it.visit(state)).filter(|it| it.gave >= visit.gave);
        let rounds = since().filter(|it| it.element == visit.element && it.number > visit.number);
        let last = rounds.clone().map(|it| it.gave).max()?;
        let later = BTreeSet::from_iter(rounds.flat_map(|it| chosen(ctx, it)));
        let own = Some(chosen(ctx, visit)).filter(|it| !it.is_empty() && !later.is_empty())?;
        let voted = visit.decided.iter().map(|it| it.revision).fold(visit.gave, u64::min);
        let mut changed = rests::changed(state, spot.branch, voted, 0).into_iter();
        let is_chain = own.is_disjoint(&later)
            && changed.any(|it| chooses_people(ctx, visit.element, &it.name))
            && !has_own_item(
                ctx,
                &Vec::from_iter(since().filter(|it| it.gave <= last)),
                visit.element,
            )
            && since().all(|it| has_said_yes(ctx, it) && !(it.left > 0 && pays(ctx, it)));
        let names = Some(changed_by_people(ctx, *spot)).filter(|it| is_chain && !it.is_empty())?;
        let (people, node) = (Vec::from_iter(own), &ctx.element(visit.element).id);
        let reason = format!(
            "{} has changed since {} approved at {node}, and only later levels were asked",
            names.join(", "),
            people.join(", ")
        );
        let (reason, retry) = (Some(reason), Some(Retry::Impossible));
        let entry = Entry::new(DebtKind::Decision, state, *spot, visit.gave);
        Some(Entry { people, reason, retry, ..entry })
    });
    owed.filter(|it| !waivers::covers(ctx, it.kind, it.id)).collect()
}

/// The people whom an expression has chosen for a guard at a visit, or in its call.
fn chosen(ctx: &Ctx<'_>, visit: &Visit) -> BTreeSet<String> {
    let in_call = |there: &Ctx<'_>| {
        let visits = there.state().visits_that_stand().into_iter();
        BTreeSet::from_iter(visits.flat_map(|it| chosen(there, it.1)))
    };
    let is_chosen = matches!(ctx.element(visit.element).kind, ElementKind::UserTask(_))
        && choices::is_guard(ctx, visit.element)
        && people::may_vary(ctx.model, visit.element);
    let own = visit.decided.iter().filter(|_| is_chosen).map(|it| it.operator.clone());
    own.chain(visit.called.iter().filter_map(|it| called::inside(ctx, *it, in_call)).flatten())
        .collect()
}

/// What a visit guards, if only people have changed it since, at its node or behind the loop. Anything else brings the
/// item of another round.
fn changed_by_people(ctx: &Ctx<'_>, spot: Spot) -> Vec<String> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_no_entry = |writer: &Writer| {
        !writer.is_hers
            && by_people::written_at(ctx, writer).is_some_and(|at| {
                let behind = can_reach(ctx.model.definition(), [Point::Out(at)], None);
                at == visit.element || !behind.contains(&Point::In(visit.element))
            })
    };
    let is_theirs = |name: &str| {
        let mut changes = state
            .account()
            .changes_since(visit.left)
            .filter(|it| it.before.iter().any(|it| &*it.0 == name));
        changes.all(|it| {
            by_people::is_theirs(ctx, it, name) && it.writer.as_ref().is_none_or(is_no_entry)
        })
    };
    let changed = rests::changed(state, spot.branch, visit.left, 0).into_iter();
    let names = changed.filter(|it| it.was_set()).map(|it| it.name.to_string());
    let is_guarded = |it: &String| choices::concerns(ctx, visit.element, it, false);
    let is_item = |it: &String| chooses_people(ctx, visit.element, it) && visit.called.is_empty();
    names.filter(|it| is_guarded(it) && !is_item(it) && is_theirs(it)).collect()
}
