//! Work that is offered, and has not gone out yet.
//!
//! A worker reads the variables when it takes a job, and a person who pays reads them at any time. So what keeps
//! new work from beginning also reaches a job that nobody has, and an open task that pays.

use bpmn::{Element, ElementIndex, ElementKind};

use super::{elsewhere, goes_out, pays, tried_payments};
use crate::approval;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::event::{BackKind, BranchReadmitted, Readmission};
use crate::flow::region;
use crate::instance::{Instance, Job, Measure, Stage};
use crate::key::LocalId;

/// An activity, with its branch and its element.
pub(super) type Work = (LocalId, LocalId, ElementIndex);

fn is_cashier(element: &Element) -> bool {
    matches!(element.kind, ElementKind::UserTask(_)) && pays(element)
}

/// False if there is none. Ask this first: the search for a refusal can read a whole family.
pub(super) fn may_exist(ctx: &Ctx<'_>) -> bool {
    let open = ctx.state().activities();
    open.sum(Measure::Jobs) > 0
        || (open.sum(Measure::Tasks) > 0 && ctx.model.definition().elements.iter().any(is_cashier))
}

/// The open tasks that pay.
pub(super) fn cashiers(ctx: &Ctx<'_>) -> Vec<Work> {
    if !ctx.model.definition().elements.iter().any(is_cashier) {
        return Vec::new();
    }
    let open = ctx.state().activities().having(Measure::Tasks).filter(|(id, it)| {
        is_cashier(ctx.element(it.element)) && approval::step_of(ctx.state(), **id).is_none()
    });
    open.map(|(id, it)| (*id, it.branch, it.element)).collect()
}

/// Those, and the jobs that nobody has. One that was tried keeps its key unless its next attempt could see another
/// value.
pub(super) fn untouched(ctx: &Ctx<'_>, before: &Instance) -> Vec<Work> {
    let state = ctx.state();
    let is_free = |id: LocalId, opened: u64| {
        let Some(job) = state.job(id) else { return false };
        // The engine makes the request of an endpoint once, and anew after an incident.
        let is_called =
            job.dispatch.is_some() && before.job(id).is_some_and(|it| it.attempts_left > 0);
        (is_for_workers(job) || tried_payments::stop_of(state, id).is_some())
            && !is_called
            && (job.attempt == 0 || state.changed_since(opened).next().is_some())
    };
    let jobs = state.activities().having(Measure::Jobs);
    let jobs = jobs
        .filter(|(id, it)| goes_out(&ctx.element(it.element).kind) && is_free(**id, it.revision));
    cashiers(ctx).into_iter().chain(jobs.map(|(id, it)| (*id, it.branch, it.element))).collect()
}

/// True for the job of an activity that nobody has, and that has attempts left.
pub(super) fn is_for_workers(job: &Job) -> bool {
    job.lease.is_none() && job.handler.is_none() && job.continues.is_none() && job.attempts_left > 0
}

/// Cancels work that is to begin again. A task then has the people whom it has now.
pub(super) fn cancel(ctx: &mut Ctx<'_>, id: LocalId, branch: LocalId) {
    let vote = ctx.state().task(id).map(approval::put_aside);
    region::cancel_activity(ctx, id);
    if vote.is_some() {
        ctx.emit(BranchReadmitted {
            branch,
            readmission: Readmission { kind: BackKind::Return, vote },
        });
    }
}

/// Makes it wait for other branches, if new work would.
pub(crate) fn take_back(ctx: &mut Ctx<'_>, before: &Instance) {
    if !may_exist(ctx) || !elsewhere::may_hold_up(ctx) {
        return;
    }
    for (id, branch, element) in untouched(ctx, before) {
        if elsewhere::is_being_settled(ctx, branch, element) {
            cancel(ctx, id, branch);
            // Its mappings are evaluated anew, but a run keeps its item.
            if !repetition::is_run(ctx.state(), branch, element) {
                ctx.clear_locals(branch);
            }
            elsewhere::holds_up(ctx, branch, element, Stage::Entering);
        }
    }
}
