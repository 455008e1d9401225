//! Only an administrator ends a debt without a decision. The plan and the trace name each one.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::{Entry, Point, refusals, still_to_come, tokens};
use crate::ctx::Ctx;
use crate::event::{
    BackEvent, DebtKind, DebtsWaived, Event, IncidentCode, TokenEvent, Waived, WentBack,
};
use crate::instance::{Instance, Place};

/// Code of the warning that a debt is waived.
const WAIVED: &str = "WAIVED";

/// An administrator waives what the last check has found.
pub(crate) fn waive(ctx: &mut Ctx<'_>, by: &str, missing: &[Entry]) {
    let debts = missing.iter().map(|it| named(ctx, it)).collect();
    ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
}

fn named(ctx: &mut Ctx<'_>, it: &Entry) -> Waived {
    ctx.warn(WAIVED, Some(it.element), format!("this is waived: {}", it.told(ctx)));
    Waived { kind: it.kind, element: it.element, id: it.id }
}

/// If the command was the move of an administrator, waives what it passes over. The token that
/// moves has not entered its target yet.
pub(crate) fn of_move(ctx: &mut Ctx<'_>, before: &Instance) {
    let went = ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went)) if went.kind.is_of_administrator() => Some(went),
        _ => None,
    });
    let Some(went) = went.cloned() else { return };
    ctx.resolve_incidents(|it| it.code == IncidentCode::NotEarned && it.activity.is_none());
    let mut after = tokens(ctx.state());
    for (branch, at) in &mut after {
        if ctx.state().branch(*branch).at == Place::Moving {
            *at = Point::In(went.to);
        }
    }
    let mut lost = refusals::standing_since(ctx, None, ctx.state().account().unnamed_moves()[0]);
    lost.retain(|it| !it.may_be_read(ctx, &after));
    let mut debts: Vec<Waived> = lost.iter().map(|it| named(ctx, &it.entry)).collect();
    let (was, after) =
        (places_before(ctx, before, &went), Vec::from_iter(after.iter().map(|it| it.1)));
    let definition = ctx.model.definition();
    let (was_ahead, ahead) = (still_to_come(definition, &was), still_to_come(definition, &after));
    let is_passed_over = |node: ElementIndex| was_ahead.contains(&node) && !ahead.contains(&node);
    let open: Vec<Point> = tokens(before).into_iter().map(|it| it.1).collect();
    let visits = ctx.state().visits_that_stand().into_iter().map(|(_, visit)| visit);
    let passed: BTreeSet<ElementIndex> =
        visits.filter(|it| it.done.is_some() || it.left > 0).map(|it| it.element).collect();
    for (element, it) in (0u32..).map(ElementIndex).zip(&definition.elements) {
        if matches!(it.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
            && ctx.model.is_main(element)
            && (!passed.contains(&element) || open.contains(&Point::In(element)))
            && is_passed_over(element)
        {
            ctx.warn(
                WAIVED,
                Some(element),
                format!("this is waived: nobody will be asked at {}", it.id),
            );
            debts.push(Waived { kind: DebtKind::Decision, element, id: 0 });
        }
    }
    for (id, step) in ctx.state().inserted().clone() {
        if is_passed_over(step.element) {
            let (people, node) = (step.users.join(", "), &ctx.element(step.element).id);
            ctx.warn(
                WAIVED,
                Some(step.element),
                format!("this is waived: the temporary step of {people} at {node}"),
            );
            debts.push(Waived { kind: DebtKind::Step, element: step.element, id: id.0.into() });
        }
    }
    // Below its level, a move waives every refusal, as it did in release 0.1.0.
    let matters = !debts.is_empty() || ctx.state().account().has_refusal();
    if matters && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: went.operator, debts, is_of_move: true, at: ctx.now });
    }
}

/// Where the flow was before a move, with what the move has undone and the forks that it has opened.
fn places_before(ctx: &Ctx<'_>, before: &Instance, went: &WentBack) -> Vec<Point> {
    let mut from: Vec<Point> = tokens(before).into_iter().map(|it| it.1).collect();
    if before.outcome().is_some() {
        let ended = before.branches_that_stand().into_iter().map(|it| before.branch(it));
        let last = ended.filter(|it| it.at == Place::Ended).filter_map(|it| it.path.last());
        from.extend(last.filter(|it| it.region.is_none()).map(|it| Point::In(it.element)));
    }
    from.extend(went.path.iter().map(|it| Point::In(it.element)));
    // A fork around the target opens only the branch that leads to it.
    from.extend(ctx.events().iter().filter_map(|event| match event {
        Event::Token(TokenEvent::RegionOpened(it)) if it.activity.is_none() => {
            Some(Point::Out(it.element))
        }
        _ => None,
    }));
    from
}
