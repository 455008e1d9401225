//! A payment that has failed may have been made all the same, so it keeps its job and its key. If a new one could not go
//! out now, it loses its attempts until that is settled.

use super::{elsewhere, last_check, open_work, pays, refused_ends};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{IncidentCode, IncidentResolved, JobFailed, JobRetried};
use crate::instance::{Instance, Measure};
use crate::key::LocalId;

const WAITS: &str = "the payment waits while another branch settles a refusal or asks again, and then goes on by itself";

/// Stops those that are to be tried again, and lets those go on that need not wait any more.
pub(super) fn check(ctx: &mut Ctx<'_>) {
    let state = ctx.state();
    let tried = state.activities().having(Measure::Jobs).filter(|(id, it)| {
        pays(ctx.element(it.element))
            && state.job(**id).is_some_and(|job| job.attempt > 0 && job.dispatch.is_none())
    });
    for job in Vec::from_iter(tried.map(|it| *it.0)) {
        check_one(ctx, job);
    }
}

/// The incident that has stopped a job.
pub(super) fn stop_of(state: &Instance, job: LocalId) -> Option<LocalId> {
    let mut own = state.incidents().iter().filter(|it| it.1.activity == Some(job));
    own.find(|it| it.1.code == IncidentCode::NotEarned).map(|it| *it.0)
}

fn check_one(ctx: &mut Ctx<'_>, id: LocalId) {
    let state = ctx.state();
    let (Some(job), Some(open)) = (state.job(id), state.activity(id)) else { return };
    let (branch, element, attempts_left) = (open.branch, open.element, job.attempts_max);
    let stop = stop_of(state, id).map(|it| (it, state.incidents()[&it].message.clone()));
    if (stop.is_none() && !open_work::is_for_workers(job))
        || refused_ends::end_before(ctx, branch, element)
    {
        return;
    }
    let reason = match elsewhere::is_being_settled(ctx, branch, element) {
        true => Some(WAITS.to_owned()),
        false => last_check::message(ctx, &last_check::missing_at(ctx, branch, element)),
    };
    match (stop, reason) {
        (None, Some(told)) => {
            let (retry_at, variables) = (ctx.now, Variables::new());
            let message = ctx.state().job(id).and_then(|it| it.error.clone()).unwrap_or_default();
            ctx.emit(JobFailed { job: id, attempts_left: 0, retry_at, message, variables });
            ctx.raise(Some(id), branch, element, IncidentCode::NotEarned, told);
        }
        (Some((incident, _)), None) => {
            ctx.emit(IncidentResolved { incident });
            ctx.emit(JobRetried { job: id, attempts_left });
        }
        (Some((incident, told)), Some(message)) if message != told => {
            ctx.emit(IncidentResolved { incident });
            ctx.raise(Some(id), branch, element, IncidentCode::NotEarned, message);
        }
        _ => {}
    }
}
