//! Event handlers of an element: jobs that run one after the other, before and after its work.

use bpmn::{ElementIndex, ElementKind, Moment, Text};

use crate::ctx::{Ctx, Move};
use crate::event::IncidentCode;
use crate::instance::Stage;
use crate::key::LocalId;

use super::beans::Place;
use super::job::{self, JobFor};

/// Whether a handler runs before or after the work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Before the work.
    Before,
    /// After the work.
    After,
}

impl Phase {
    fn of(moment: Moment) -> Self {
        match moment {
            Moment::Start | Moment::Create | Moment::Assignment => Self::Before,
            Moment::Complete | Moment::End => Self::After,
        }
    }

    /// Where a branch stands that is stopped among these handlers.
    pub(crate) fn stage(self) -> Stage {
        match self {
            Self::Before => Stage::Entering,
            Self::After => Stage::Finishing,
        }
    }
}

/// Offers the next handler of a phase, after the first `done` ones. The order is that of the
/// moments, then that of the file. If there is none, the element goes on.
pub(crate) fn next(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    phase: Phase,
    done: usize,
) {
    let Some(handler) = in_order(ctx, element, phase).into_iter().nth(done) else {
        return ctx.push(match phase {
            Phase::Before => Move::Work { branch, element },
            Phase::After => Move::Finish { branch, element },
        });
    };
    if crate::account::rules::stops_listener(ctx, branch, element, handler) {
        return;
    }
    let job = &ctx.element(element).extras().handlers[handler].job;
    if let Err(message) = job::open(ctx, branch, element, JobFor::Listener(job, handler)) {
        let hint = match phase {
            Phase::Before if done == 0 => "",
            Phase::Before => "; once this is resolved the handlers before it run again",
            Phase::After => "; once this is resolved it and those behind it are passed over",
        };
        let code = IncidentCode::ExpressionFailed;
        ctx.stop(branch, element, phase.stage(), code, format!("{message}{hint}"));
    }
}

/// The job of a handler is done. The next handler follows, or the next stage.
pub(crate) fn done(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, handler: u32) {
    go_on(ctx, (branch, element), handler, 1);
}

/// Runs a handler once more, because its answer is outdated.
pub(crate) fn again(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, handler: u32) {
    go_on(ctx, (branch, element), handler, 0);
}

/// Goes on so many places behind a handler.
fn go_on(ctx: &mut Ctx<'_>, (branch, element): (LocalId, ElementIndex), handler: u32, by: usize) {
    let handlers = &ctx.element(element).extras().handlers;
    let Some(this) = handlers.get(handler as usize) else { return };
    let phase = Phase::of(this.moment);
    let place = in_order(ctx, element, phase).into_iter().position(|it| it == handler as usize);
    next(ctx, branch, element, phase, place.map_or(usize::MAX, |place| place + by));
}

/// True if an element has handlers that run in a phase.
pub(crate) fn has(ctx: &Ctx<'_>, element: ElementIndex, phase: Phase) -> bool {
    !in_order(ctx, element, phase).is_empty()
}

/// The phase of a handler.
pub(crate) fn phase(ctx: &Ctx<'_>, element: ElementIndex, handler: u32) -> Option<Phase> {
    let handlers = &ctx.element(element).extras().handlers;
    let of_listener = handlers.get(handler as usize).map(|handler| Phase::of(handler.moment));
    of_listener.or_else(|| Place::of(Some(handler)).map(Place::phase))
}

/// True for the handler that runs first in its phase.
pub(crate) fn is_first(ctx: &Ctx<'_>, element: ElementIndex, handler: u32) -> bool {
    if let Some(place) = Place::of(Some(handler)) {
        return place == Place::Entry || !has(ctx, element, place.phase());
    }
    let first = phase(ctx, element, handler).map(|phase| in_order(ctx, element, phase));
    first.is_some_and(|order| order.first() == Some(&(handler as usize)))
}

/// The handlers of a phase with their job types, in the order in which they run.
pub(crate) fn job_types<'a>(
    ctx: &Ctx<'a>,
    element: ElementIndex,
    phase: Phase,
) -> Vec<(usize, &'a Text)> {
    let handlers = &ctx.element(element).extras().handlers;
    in_order(ctx, element, phase).into_iter().map(|at| (at, &handlers[at].job.job_type)).collect()
}

/// Indexes of the handlers of a phase, in the order in which they run. Handlers of an assignment
/// run only if the file names an assignee.
fn in_order(ctx: &Ctx<'_>, element: ElementIndex, phase: Phase) -> Vec<usize> {
    let source = ctx.element(element);
    let assigns = matches!(&source.kind, ElementKind::UserTask(task) if task.assignee.is_some());
    let handlers = &source.extras().handlers;
    let runs =
        |moment: Moment| Phase::of(moment) == phase && (moment != Moment::Assignment || assigns);
    let mut found: Vec<usize> =
        (0..handlers.len()).filter(|at| runs(handlers[*at].moment)).collect();
    found.sort_by_key(|at| handlers[*at].moment);
    found
}
