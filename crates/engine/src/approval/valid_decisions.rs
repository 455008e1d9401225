//! Finds the decisions of people that still count: those of valid visits, and those in open tasks.
//!
//! This is checked once, at the end of a step. So whatever undoes a visit or a vote, its decisions
//! are reported as undone. Decisions that count again, because they were carried over, are reported
//! too.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::command::Command;
use crate::ctx::Ctx;
use crate::element::compensation;
use crate::event::{
    ActivityEvent, BackEvent, BackKind, DecisionsUndone, Event, InstanceEvent, ItemChange,
    TaskEvent, TokenEvent, UndoneBy,
};
use crate::instance::{Instance, ItemState, Transition, WorkItem};
use crate::key::LocalId;
use crate::model::Model;

/// Records which decisions the step has undone, and how.
pub(crate) fn tell(ctx: &mut Ctx<'_>, before: &Instance) {
    if !ctx.events().iter().any(|event| may_undo(before, event)) {
        return;
    }
    let holds = held(ctx.model, ctx.state());
    let (operation, operator) = match undoer(ctx.events()) {
        (UndoneBy::Rework | UndoneBy::Cancelled, _) if has_dropped_kept(ctx, before) => {
            (UndoneBy::Back(BackKind::Return), None)
        }
        found => found,
    };
    let operator = operator.map(str::to_owned);
    tell_changes(ctx, holds, operation, operator);
}

/// Reads the instance with the decisions marked that this step has undone or brought back so far. A flow that has gone
/// back can come to its work or its end before the step tells of them.
pub(crate) fn as_told<T>(ctx: &Ctx<'_>, read: impl FnOnce(&Ctx<'_>) -> T) -> T {
    if !ctx.events().iter().any(moves_visits) {
        return read(ctx);
    }
    let mut told =
        Ctx::new(ctx.model, ctx.library, ctx.state(), ctx.now, ctx.limits, &Command::Cancel);
    (told.clock, told.is_preview, told.ignores_rules) =
        (ctx.clock, ctx.is_preview, ctx.ignores_rules);
    let ((operation, operator), holds) = (undoer(ctx.events()), held(ctx.model, ctx.state()));
    tell_changes(&mut told, holds, operation, operator.map(str::to_owned));
    read(&told)
}

/// True if the step has ended branches that a return had kept, and no new submit lies in between. Then the engine has
/// undone a refusal in them, which has to outlast that.
fn has_dropped_kept(ctx: &Ctx<'_>, before: &Instance) -> bool {
    let is_kept = |branch: LocalId| {
        before.branches().contains_key(&branch)
            && before.branches_around(branch).any(|it| before.is_aside(before.branch(it).region))
    };
    let cuts_kept =
        |it: &Event| matches!(it, Event::Back(BackEvent::PathCut(cut)) if is_kept(cut.branch));
    before.account().has_refusal()
        && before.account().cut_at() > ctx.state().account().submitted_at()
        && ctx.events().iter().any(cuts_kept)
}

/// The caller of this instance, which is over, went back to before its call: nothing holds that was decided
/// here.
pub(crate) fn let_go(ctx: &mut Ctx<'_>, operator: &str) {
    let (by, operator) = (UndoneBy::Back(BackKind::ByCaller), Some(operator.to_owned()));
    tell_changes(ctx, Held::new(), by, operator);
}

/// The caller came straight back to behind the call: what was decided here holds again.
pub(crate) fn hold_again(ctx: &mut Ctx<'_>) {
    let holds = standing(ctx.model, ctx.state());
    tell_changes(ctx, holds, UndoneBy::Back(BackKind::ByCaller), None);
}

fn tell_changes(ctx: &mut Ctx<'_>, held: Held, operation: UndoneBy, operator: Option<String>) {
    let (mut undone, mut again) = (Vec::new(), Vec::new());
    for decision in ctx.state().decisions().iter() {
        match (held.contains_key(&decision.revision), &decision.undone) {
            (false, None) => undone.push(decision.revision),
            (true, Some(_)) => again.push(decision.revision),
            (true, None) | (false, Some(_)) => {}
        }
    }
    let newest = held.into_values().next_back().map(|held| {
        // A vote that was carried over is known by the work item in which it was made.
        let cast = ctx.state().decisions().get(held.revision).unwrap_or(&held);
        Transition { undone: None, changed: cast.revision, ..cast.clone() }
    });
    let is_known = newest.as_ref() == ctx.state().last_transition();
    if undone.is_empty() && again.is_empty() && is_known {
        return;
    }
    let operator = operator.filter(|operator| !operator.is_empty());
    let told = DecisionsUndone {
        undone,
        again,
        is_older: false,
        newest,
        operation,
        operator,
        at: ctx.now,
    };
    ctx.emit(told);
}

/// True for a fact that can remove a decision from its place, or put it back.
pub(crate) fn may_undo(before: &Instance, event: &Event) -> bool {
    match event {
        Event::Token(TokenEvent::RegionClosed(closed)) => before.is_aside(closed.region),
        Event::Activity(ActivityEvent::Cancelled(cancelled)) => {
            !before.votes_of(cancelled.activity).is_empty()
        }
        Event::Task(TaskEvent::ItemChanged(changed)) => {
            matches!(changed.change, ItemChange::Opened | ItemChange::Waits)
                && before.item(changed.item).is_some_and(|(_, item)| is_decided(item))
        }
        Event::Task(TaskEvent::Opened(task)) => task.items.iter().any(|new| is_decided(&new.item)),
        _ => moves_visits(event),
    }
}

fn moves_visits(event: &Event) -> bool {
    matches!(
        event,
        Event::Back(
            BackEvent::PathCut(_) | BackEvent::RegionReopened(_) | BackEvent::WentStraightBack(_)
        )
    )
}

fn is_decided(item: &WorkItem) -> bool {
    matches!(item.state, ItemState::Decided { .. })
}

/// Decisions that count, by their revisions.
pub(crate) type Held = BTreeMap<u64, Arc<Transition>>;

/// Looks up which decisions hold.
pub(crate) fn held(model: &Model, state: &Instance) -> Held {
    if state.is_let_go() { Held::new() } else { standing(model, state) }
}

/// Decisions that stand here, whatever the caller does.
fn standing(model: &Model, state: &Instance) -> Held {
    state.held_decisions(|element| compensation::is_only_for_it(model, element))
}

/// The operation that undid the decisions of a step, and the person.
fn undoer(events: &[Event]) -> (UndoneBy, Option<&str>) {
    let moved = events.iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went)) => {
            Some((UndoneBy::Back(went.kind), Some(went.operator.as_str())))
        }
        Event::Instance(InstanceEvent::Finished(finished)) => {
            let conclusion = finished.conclusion.as_ref()?;
            Some((UndoneBy::Ended(conclusion.cause), conclusion.operator.as_deref()))
        }
        Event::Task(TaskEvent::ItemChanged(changed)) if changed.change == ItemChange::Opened => {
            Some((UndoneBy::Back(BackKind::Retract), Some(changed.by.as_deref()?)))
        }
        _ => None,
    });
    moved.unwrap_or_else(|| {
        let decided = events.iter().find_map(|event| match event {
            Event::Task(TaskEvent::Decided(decided)) => decided.by.as_deref(),
            Event::Task(TaskEvent::ItemChanged(changed)) => changed.by.as_deref(),
            _ => None,
        });
        let is_cut = |event: &Event| matches!(event, Event::Back(BackEvent::PathCut(_)));
        let came_back = events.iter().any(is_cut);
        (if came_back { UndoneBy::Rework } else { UndoneBy::Cancelled }, decided)
    })
}
