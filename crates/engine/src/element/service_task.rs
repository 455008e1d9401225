//! Service task: a job for a worker, or an expression evaluated inside the step.

use bpmn::{ElementIndex, Expression, JobTask, ServiceTask};

use super::boundary_event;
use super::job::{self, JobFor};
use crate::command::Variables;
use crate::ctx::{Ctx, Move, OnFailure};
use crate::data::data_object;
use crate::data::evaluate::value;
use crate::event::IncidentCode;
use crate::key::LocalId;
use crate::rejection::Rejection;

pub(super) fn work(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    service: &ServiceTask,
) -> Result<(), Rejection> {
    match service {
        ServiceTask::Job(job) => {
            offer(ctx, branch, element, job);
            Ok(())
        }
        ServiceTask::Expression { expression, result } => {
            evaluate(ctx, branch, element, expression, result.as_deref())
        }
    }
}

/// Opens a job, or stops the branch if its expressions fail.
pub(super) fn offer(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, task: &JobTask) {
    match job::open(ctx, branch, element, JobFor::Node(task)) {
        Ok(job) => boundary_event::arm_all(ctx, job, branch, element),
        Err(message) => ctx.park(branch, element, IncidentCode::ExpressionFailed, message),
    }
}

/// Evaluates a synchronous service. It is one unit with its command: if it fails, a caller's
/// command is refused as a whole. A timer has no caller, so there is an incident instead.
fn evaluate(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    expression: &Expression,
    result: Option<&str>,
) -> Result<(), Rejection> {
    let computed = value(ctx, branch, expression).and_then(|found| {
        let variables: Variables = result.map(|name| (name.into(), found)).into_iter().collect();
        let place = ctx.place_of_results(branch, element);
        data_object::check_computed(ctx, place, &variables)?;
        Ok(variables)
    });
    match computed {
        Ok(variables) => {
            ctx.bring(branch, element, &variables);
            ctx.push(Move::Leave { branch, element });
            Ok(())
        }
        Err(message) => failed(ctx, branch, element, IncidentCode::ExpressionFailed, message),
    }
}

/// A service that runs inside the step has failed.
pub(super) fn failed(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    code: IncidentCode,
    message: String,
) -> Result<(), Rejection> {
    match ctx.on_failure {
        OnFailure::Refuse => return Err(Rejection::ServiceFailed { element, message }),
        OnFailure::Incident => ctx.park(branch, element, code, message),
        OnFailure::Skip => {
            ctx.on_failure = OnFailure::Incident;
            super::pass_over(ctx, branch, element, false);
        }
    }
    Ok(())
}
