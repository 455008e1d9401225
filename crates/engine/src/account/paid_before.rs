//! Going back undoes no payment that lacks a handler. Whatever has led the flow back, and whichever way it takes then,
//! only an administrator lets another payment follow, or the request end with other values than were paid.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::recount::Retry;
use super::{Entry, called, choices, pays, rests, waivers};
use crate::back::{Held, effects};
use crate::ctx::Ctx;
use crate::event::{DebtKind, Fate};
use crate::instance::{Doer, EffectRecord, EffectState, Instance, Transition, VisitId};
use crate::is_yes;
use crate::key::Key;

/// The id of this debt among those of its kind.
const ID: u64 = 0;

/// The debt of a payment while one that the flow has gone back over stays.
pub(super) fn before_payment(ctx: &Ctx<'_>, payment: ElementIndex) -> Option<Entry> {
    fn of_callers(ctx: &Ctx<'_>) -> Vec<String> {
        let read = |it: &Ctx<'_>| [dropped(it), of_callers(it)].concat();
        ctx.state()
            .parent()
            .and_then(|it| called::inside(ctx, it.instance, read))
            .unwrap_or_default()
    }
    let nodes = list([dropped_with_calls(ctx), of_callers(ctx)].concat())?;
    debt(
        ctx,
        payment,
        format!("{nodes} may have paid before the flow went back, and nothing has undone that"),
    )
}

/// The debt of an end if the flow has gone back over the last payment, and a guarded value has changed since.
pub(super) fn before_end(ctx: &Ctx<'_>, end: ElementIndex) -> Option<Entry> {
    let state = ctx.state();
    if state.account().cut_at() == 0 {
        return None;
    }
    let held = Held::of(ctx.model, state);
    let of_work = state.effects().records().iter().map(|(visit, it)| {
        let is_dropped = it.fate == Some(Fate::Stays) || !held.counts(state, *visit);
        (it.read_at, made(ctx, *visit, it), is_dropped, Some(&it.answered))
    });
    let of_tasks =
        of_people(ctx).map(|it| (it.revision, vec![id(ctx, it)], it.undone.is_some(), None));
    let last = of_work.chain(of_tasks).filter(|it| !it.1.is_empty()).max_by_key(|it| it.0);
    let (read_at, nodes, _, answered) = last.filter(|it| it.2)?;
    // What the payment itself has answered is what it has paid.
    let is_answer =
        |name| answered.is_some_and(|it| it.contains(name)) && state.writer_of(name).is_none();
    let changed = rests::changed(state, Instance::ROOT_BRANCH, read_at, 0);
    let changed = changed.iter().filter(|it| !is_answer(&it.name));
    let names =
        changed.filter(|it| choices::is_guarded(ctx, &it.name)).map(|it| it.name.to_string());
    let (names, nodes) = (list(names.collect())?, list(nodes)?);
    debt(
        ctx,
        end,
        format!("{names} has changed since {nodes} paid, and nothing has undone that payment"),
    )
}

/// True for those debts.
pub(super) fn is_debt(debt: &Entry) -> bool {
    (debt.kind, debt.id) == (DebtKind::Check, ID)
}

/// What an administrator can do about one. A skip comes last.
pub(super) fn ways_out(ctx: &Ctx<'_>, debt: &Entry) -> String {
    let (definition, source) = (ctx.model.definition(), ctx.element(debt.element));
    if !pays(source) {
        return "settle the difference in the other system, and skip this incident".to_owned();
    }
    let next = source.outgoing.iter().map(|it| ctx.element(definition.flow(*it).target));
    // A correction to an end approves nothing.
    let without = match Vec::from_iter(next)[..] {
        [it] if !matches!(it.kind, ElementKind::EndEvent(_)) => {
            format!("correct the instance to {}", it.id)
        }
        _ => "terminate the instance".to_owned(),
    };
    format!("to pay no more, {without}; to have {} pay all the same, skip this incident", source.id)
}

/// None if it was waived since the flow last went back.
fn debt(ctx: &Ctx<'_>, at: ElementIndex, reason: String) -> Option<Entry> {
    let account = ctx.state().account();
    let is_waived = account.waived_at(DebtKind::Check, ID) > Some(account.cut_at())
        && waivers::covers(ctx, DebtKind::Check, ID);
    let entry = Entry::without_visit(DebtKind::Check, ctx.state(), at, ID);
    (!is_waived).then_some(Entry { reason: Some(reason), retry: Some(Retry::Impossible), ..entry })
}

fn list(all: Vec<String>) -> Option<String> {
    (!all.is_empty()).then(|| Vec::from_iter(BTreeSet::from_iter(all)).join(", "))
}

/// The nodes of the payments that an instance has gone back over.
fn dropped(ctx: &Ctx<'_>) -> Vec<String> {
    let state = ctx.state();
    if state.account().cut_at() == 0 {
        return Vec::new();
    }
    let held = Held::of(ctx.model, state);
    // A return can lead into a called instance, which then goes on.
    let standing = BTreeSet::from_iter(called::instances(ctx).into_iter().map(|it| it.0));
    let records = state.effects().records().iter().filter(|(visit, it)| {
        !held.counts(state, **visit) && children(it).iter().all(|it| !standing.contains(it))
    });
    let jobs = records.flat_map(|(visit, it)| made(ctx, *visit, it));
    jobs.chain(of_people(ctx).filter(|it| it.undone.is_some()).map(|it| id(ctx, it))).collect()
}

fn dropped_with_calls(ctx: &Ctx<'_>) -> Vec<String> {
    let calls = called::instances(ctx).into_iter();
    let inside = calls.filter_map(|it| called::inside(ctx, it.0, dropped_with_calls));
    inside.flatten().chain(dropped(ctx)).collect()
}

/// The nodes that have paid in the work of a visit, or may have, unless a handler undoes that.
fn made(ctx: &Ctx<'_>, visit: VisitId, record: &EffectRecord) -> Vec<String> {
    let source = ctx.element(visit.0);
    if record.undoes.is_some() || effects::is_undone(ctx, visit) {
        return Vec::new();
    }
    let all = |there: &Ctx<'_>| {
        let records = there.state().effects().records().iter();
        let jobs = records.flat_map(|(visit, it)| made(there, *visit, it));
        Vec::from_iter(jobs.chain(of_people(there).map(|it| id(there, it))))
    };
    let inside = children(record).iter().filter_map(|it| called::inside(ctx, *it, all)).flatten();
    let has_paid = match record.work {
        Doer::Job(..) => true,
        Doer::Call(..) => record.state == EffectState::Done,
        Doer::Instance => false,
    };
    inside.chain((has_paid && pays(source)).then(|| source.id.clone())).collect()
}

/// The decisions by which people have paid, unless a handler undoes that. Whom they have added only approves.
fn of_people<'c>(ctx: &'c Ctx<'_>) -> impl Iterator<Item = &'c Transition> {
    let state = ctx.state();
    let is_refunded = move |vote: &Transition| {
        let mut around = state.effects().records().iter().filter(|(visit, it)| {
            it.revision > vote.revision && ctx.model.around(vote.element).any(|it| it == visit.0)
        });
        around.any(|it| effects::is_undone(ctx, *it.0))
    };
    state.decisions().iter().filter(move |vote| {
        pays(ctx.element(vote.element))
            && vote.decision.as_deref().is_none_or(is_yes)
            && state.ever_added_at(vote.element).all(|it| it.person != vote.operator)
            && !is_refunded(vote)
    })
}

fn id(ctx: &Ctx<'_>, vote: &Transition) -> String {
    ctx.element(vote.element).id.clone()
}

fn children(record: &EffectRecord) -> &[Key] {
    match &record.work {
        Doer::Call(_, children) => children,
        _ => &[],
    }
}
