//! What Zeebe says about the job of a listener: its kind, its event and its user task.

use proto::v1;
use serde_json::Value;

use crate::engine::object;
use crate::wire;

/// The variable in which the job of a handler has its event.
pub(crate) const EVENT: &str = "event";
/// The kinds of jobs. gRPC sends the place of a name, and REST the name.
pub(crate) const KINDS: [&str; 3] = ["BPMN_ELEMENT", "EXECUTION_LISTENER", "TASK_LISTENER"];
/// The same for the events of listeners.
pub(crate) const EVENTS: [&str; 8] =
    ["ASSIGNING", "CANCELING", "COMPLETING", "CREATING", "END", "START", "UNSPECIFIED", "UPDATING"];

/// The numbers of the kind and of the event.
pub(crate) fn kind_of(listens_to: Option<&str>) -> (i32, i32) {
    let kind = match listens_to {
        None => "BPMN_ELEMENT",
        Some(it) if is_of_task(it) => "TASK_LISTENER",
        Some(_) => "EXECUTION_LISTENER",
    };
    let event = match listens_to.unwrap_or_default() {
        "start" => "START",
        "end" | "process.ended" => "END",
        "create" => "CREATING",
        "assignment" | "task.holder_changed" => "ASSIGNING",
        "complete" | "task.before_submit" => "COMPLETING",
        "task.updated" => "UPDATING",
        "task.cancelled" => "CANCELING",
        _ => "UNSPECIFIED",
    };
    let number = |names: &[&str], name: &str| {
        (0..).zip(names).find(|it| *it.1 == name).expect("the lists have these names").0
    };
    (number(&KINDS, kind), number(&EVENTS, event))
}

fn is_of_task(listens_to: &str) -> bool {
    matches!(listens_to, "create" | "assignment" | "complete") || listens_to.starts_with("task.")
}

/// The task of a task listener, as far as its event tells. A listener that the token waits for has no event,
/// because its task is not open.
pub(crate) fn user_task(job: &v1::Job) -> Option<wire::UserTask> {
    let listens_to = job.listens_to.as_deref().filter(|it| is_of_task(it))?;
    let variables = object(&job.variables_json).ok().filter(|_| listens_to.contains('.'));
    let event = variables.and_then(|mut it| it.remove(EVENT)).unwrap_or_default();
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let list = |name: &str| event[name].as_array().into_iter().flatten().filter_map(text).collect();
    let completes = listens_to == "task.before_submit";
    Some(wire::UserTask {
        action: text(&event["decision"]).or_else(|| completes.then(|| "complete".to_owned())),
        assignee: text(&event[if completes { "operator" } else { "assignee" }]),
        candidate_groups: list("candidate_groups"),
        candidate_users: list("candidate_users"),
        key: event["task_id"].as_str().and_then(|it| it.parse().ok()),
    })
}

/// Takes the event out of the variables of a worker that has not asked for it.
pub(crate) fn hide_event(variables_json: &mut String) {
    if variables_json.contains(EVENT)
        && let Ok(mut variables) = object(variables_json)
        && variables.remove(EVENT).is_some()
    {
        *variables_json = Value::Object(variables).to_string();
    }
}
