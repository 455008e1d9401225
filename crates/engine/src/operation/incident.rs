//! Resolve: sets the given variables, then tries again what led to an incident. Or skip: leaves it out.

use bpmn::ElementKind;

use super::{check_admin, check_entered, dispatch};
use crate::account::{last_check, locals, refusals, waivers};
use crate::command::Variables;
use crate::ctx::{Ctx, Move, OnFailure};
use crate::data::data_object::Place;
use crate::element::{ad_hoc, beans, boundary_event, continuation, event_sub_process};
use crate::event::{BranchUnparked, IncidentResolved, JobRetried};
use crate::flow::region;
use crate::instance::{ActivityState, Instance};
use crate::key::LocalId;
use crate::people::resolver_in;
use crate::rejection::Rejection;
use crate::{Incident, IncidentCode, IncidentMended, Mending, Operator, Stage, back, element};

pub(crate) fn resolve(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    variables: &Variables,
) -> Result<(), Rejection> {
    let incident = ctx.state().incidents().get(&id).ok_or(Rejection::IncidentNotOpen(id))?.clone();
    check_entered(ctx, Place::Seen(incident.branch), variables)?;
    locals::check_before_work(ctx, incident.branch, variables)?;

    ctx.emit(IncidentResolved { incident: id });
    ctx.set_variables(incident.branch, variables);
    if incident.code == IncidentCode::NotEarned {
        let oldest = last_check::missing_for(ctx, &incident)
            .into_iter()
            .min_by_key(|it| it.spot.visit(ctx.state()).gave);
        if !oldest.is_some_and(|debt| back::ask_again(ctx, &debt)) {
            go_on(ctx, &incident);
        }
        return Ok(());
    }
    if incident.code == IncidentCode::RuleBroken {
        crate::account::rules::go_on(ctx, &incident);
        return Ok(());
    }
    // A stuck join has no activity. It is checked again at the end of the step.
    let Some(activity) = incident.activity else { return Ok(()) };
    let (branch, element) = (incident.branch, incident.element);
    let Some(state) = ctx.state().activity(activity).map(|it| it.state.clone()) else {
        // An event sub-process that could not start when its scope opened.
        event_sub_process::arm(ctx, activity, element);
        return Ok(());
    };
    let is_own = ctx.state().activity(activity).is_some_and(|it| it.element == element);
    match state {
        ActivityState::Parked { .. } if incident.code == IncidentCode::NoWayBack => {
            let done = ctx.state().branch(branch).path.last().and_then(|it| it.done.as_ref());
            let by = done.and_then(|done| done.handlers.last().cloned());
            refusals::end_rejected(ctx, element, by.as_deref(), None);
        }
        ActivityState::Parked { stage } => {
            ctx.emit(BranchUnparked { activity });
            ctx.push(Move::at(stage, branch, element));
        }
        ActivityState::Job(job) if job.attempts_left == 0 && is_own => {
            let attempts_left = job.attempts_max;
            ctx.emit(JobRetried { job: activity, attempts_left });
        }
        // A failed condition is checked again at the end of the step.
        ActivityState::Subscription(_) if is_own => {
            ctx.changes.opened.insert(activity);
        }
        ActivityState::SubProcess { region: Some(scope) } if is_own => {
            ad_hoc::try_again(ctx, scope, element);
        }
        // A boundary event that could not start. Its activity has been open all the time.
        _ => boundary_event::arm(ctx, activity, branch, element),
    }
    Ok(())
}

/// An administrator resolves an incident, or skips what has failed.
pub(crate) fn mend(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    id: LocalId,
    mending: &Mending,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    let incident = ctx.state().incidents().get(&id).ok_or(Rejection::IncidentNotOpen(id))?.clone();
    if mending.skips && incident.code == IncidentCode::RuleBroken {
        let reason = "no skip passes a rule; ask the missing person, or have it waived".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "skip", reason });
    }
    let is_job = incident.activity.is_some_and(|it| ctx.state().job(it).is_some());
    if mending.skips
        && incident.code == IncidentCode::NotEarned
        && is_job
        && last_check::missing_for(ctx, &incident).is_empty()
    {
        let reason =
            "the payment only waits for another branch, so there is nothing to waive".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "skip", reason });
    }
    let (by, reason) = (operator.user.clone(), reason.map(str::to_owned));
    ctx.emit(IncidentMended { incident: id, by, reason, skips: mending.skips });
    if !mending.skips {
        return resolve(ctx, id, &mending.variables);
    }
    check_entered(ctx, Place::Seen(incident.branch), &mending.variables)?;
    ctx.emit(IncidentResolved { incident: id });
    // The next service that fails gets an incident of its own. Otherwise nobody could skip two in a row.
    ctx.on_failure = OnFailure::Incident;
    // A run of a loop ends at once, and needs the variables for its result.
    ctx.set_variables(incident.branch, &mending.variables);
    if incident.code == IncidentCode::NotEarned {
        waivers::waive(ctx, &operator.user, &last_check::missing_for(ctx, &incident));
        go_on(ctx, &incident);
        return Ok(());
    }
    skip(ctx, &incident, &mending.variables)
}

/// Goes on with what the last check has stopped. It checks again.
fn go_on(ctx: &mut Ctx<'_>, incident: &Incident) {
    let Incident { branch, element, .. } = *incident;
    let attempts = incident.activity.and_then(|it| Some(ctx.state().job(it)?.attempts_max));
    match (incident.activity, attempts) {
        (Some(job), Some(attempts_left)) => ctx.emit(JobRetried { job, attempts_left }),
        (Some(activity), None) => {
            ctx.emit(BranchUnparked { activity });
            ctx.push(Move::Work { branch, element });
        }
        (None, _) if ctx.state().is_alive(Instance::ROOT_REGION) => {}
        (None, _) => region::complete_scope(ctx, Instance::ROOT_REGION, element),
    }
}

fn skip(ctx: &mut Ctx<'_>, incident: &Incident, variables: &Variables) -> Result<(), Rejection> {
    let Incident { branch, element, code, .. } = *incident;
    let source = ctx.element(element);
    let refuse = |why: &str| {
        let reason =
            format!("at {}, {why}; retry with other variables, or reroute the instance", source.id);
        Err(Rejection::OperationNotPossible { operation: "skip", reason })
    };
    let Some(id) = incident.activity else { return refuse("a join waits for a branch") };
    let is_work = matches!(
        source.kind,
        ElementKind::ServiceTask(_)
            | ElementKind::BusinessRuleTask(_)
            | ElementKind::CallActivity(_)
            | ElementKind::ReceiveTask { .. }
            | ElementKind::PassThrough { .. }
            | ElementKind::CatchEvent(_)
    );
    let open = ctx.state().activity(id).filter(|it| it.element == element);
    match open.map(|it| &it.state) {
        _ if matches!(
            code,
            IncidentCode::PreEventBlocked | IncidentCode::LimitExceeded | IncidentCode::TooMuchWork
        ) =>
        {
            return refuse("no work has failed");
        }
        // An event or a deadline could not start. The work goes on without it.
        None | Some(ActivityState::Task(_)) => {}
        _ if variables.is_empty() && !refusals::standing(ctx, Some(branch)).is_empty() => {
            return refuse("a reject may depend on this work, so a skip needs its variables");
        }
        Some(ActivityState::Job(job)) if job.continues.is_some() => {
            ctx.on_failure = OnFailure::Skip;
            continuation::run(ctx, id);
        }
        Some(ActivityState::Job(job))
            if resolver_in(&job.job_type).is_none() && beans::Place::of(job.handler).is_none() =>
        {
            dispatch::skip_job(ctx, id, variables)?
        }
        Some(ActivityState::Parked { stage })
            if is_work && *stage != Stage::Leaving && code != IncidentCode::NoParticipant =>
        {
            // If only its results have failed, the work itself was done.
            let was_done = *stage == Stage::Finishing;
            ctx.emit(BranchUnparked { activity: id });
            element::pass_over(ctx, branch, element, was_done);
        }
        Some(_) => return refuse("people or conditions have to decide"),
    }
    Ok(())
}
