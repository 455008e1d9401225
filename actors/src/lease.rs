//! Collects what a worker needs to know about the job that it leases.

use std::sync::Arc;

use bpmn::{Element, Moment};
use engine::{ActivityState, Instance, LocalId, Model, Variables};
use expr::Value;

use crate::request::LeasedJob;

/// The leased job. None if the job is not open or not leased.
pub(crate) fn leased_job(
    tenant: Option<&str>,
    model: &Model,
    instance: &Instance,
    id: LocalId,
) -> Option<LeasedJob> {
    let activity = instance.activity(id)?;
    let ActivityState::Job(job) = &activity.state else { return None };
    let lease = job.lease.as_ref()?;
    let element = model.definition().element(activity.element);
    let definition = instance.definition();
    Some(LeasedJob {
        key: instance.key().with_local(id),
        job_type: job.job_type.to_string(),
        attempt: job.attempt,
        attempts_left: job.attempts_left,
        worker: lease.worker.clone(),
        deadline: lease.deadline,
        variables: instance
            .variables_seen(activity.branch)
            .into_iter()
            .chain(job.own.clone())
            .collect(),
        headers: model.headers_of(activity.element, job.handler).to_vec(),
        node: element.id.clone(),
        definition: definition.key.to_string(),
        version: definition.version,
        business_key: instance.business_key().map(str::to_owned),
        idempotency_key: instance.job_key(tenant, &element.id, id)?,
        listens_to: moment_of(element, job.handler).map(str::to_owned),
    })
}

/// The leased dispatch as a job. The worker gets the variables of the event, and the rest of its request
/// in the variable `event`.
pub(crate) fn leased_dispatch(
    instance: &Instance,
    id: LocalId,
    request: &str,
) -> Option<LeasedJob> {
    let dispatch = instance.dispatches().get(&id)?;
    let Ok(Value::Context(event)) = Value::parse_json(request) else { return None };
    let mut event = Arc::unwrap_or_clone(event);
    let mut variables = match event.remove("variables") {
        Some(Value::Context(variables)) => Arc::unwrap_or_clone(variables),
        _ => Variables::new(),
    };
    variables.insert("event".into(), Value::Context(event.into()));
    let (progress, definition) = (&dispatch.progress, instance.definition());
    Some(LeasedJob {
        key: instance.key().with_local(id),
        job_type: dispatch.receiver.name().to_owned(),
        attempt: progress.attempts,
        attempts_left: dispatch.retries().saturating_sub(progress.failures) + 1,
        worker: progress.owner.clone()?,
        deadline: progress.until?,
        variables,
        headers: dispatch.options.headers.clone(),
        node: dispatch.node.clone().unwrap_or_default(),
        definition: definition.key.to_string(),
        version: definition.version,
        business_key: instance.business_key().map(str::to_owned),
        idempotency_key: dispatch.key,
        listens_to: Some(dispatch.event.clone()),
    })
}

/// The event for which a job runs, if it is that of a listener.
fn moment_of(element: &Element, handler: Option<u32>) -> Option<&'static str> {
    Some(match element.extras().handlers.get(handler? as usize)?.moment {
        Moment::Start => "start",
        Moment::Create => "create",
        Moment::Assignment => "assignment",
        Moment::Complete => "complete",
        Moment::End => "end",
    })
}
