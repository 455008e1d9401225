//! What to use in place of a route that Quorate lacks.

const PEOPLE: &str = "people and groups are kept under /v1/directory";
const RIGHTS: &str = "rights are given under /v1/roles and /v1/tokens";
const REROUTE: &str = "move an instance with POST /v1/instances/KEY/reroute";
const MIGRATE: &str = "migrate instances with POST /v1/orders/migrate";
const PAST: &str =
    "the past of an instance is in GET /v1/instances/KEY/trace, and that of all in the feed";
const JOBS: &str =
    "find jobs with GET /v1/jobs, and set their attempts with POST /v1/jobs/KEY/update";
const DECISIONS: &str = "decisions are under /v1/decisions";
const ORDERS: &str = "work in bulk is done by the orders under /v1/orders";
const SWITCH_OFF: &str = "deployed versions stay; list them with GET /v1/definitions, and stop new starts with POST /v1/definitions/ID/switch-off";
const INSTANCES: &str = "instances are under /v1/instances";
const INCIDENTS: &str = "incidents are under /v1/incidents";
const TENANTS: &str = "the configuration names the tenants, and the credentials choose one";
const ELSE: &str =
    "docs/integrate/camunda.md lists the routes that it has, and /v1/openapi.json its own";

/// The hint for a path of Camunda 8 or 7, which comes in its parts behind the root.
pub(super) fn of_camunda(is_8: bool, parts: &[&str]) -> &'static str {
    let (first, last) = (parts.first().copied(), parts.last().copied());
    match (first.unwrap_or_default(), last.unwrap_or_default()) {
        (_, "modification") | ("modification", _) => REROUTE,
        (_, "migration") | ("migration", _) => MIGRATE,
        (_, "suspended") => "use POST /v1/instances/KEY/suspend and /resume",
        (_, "statistics" | "count") => "GET /v1/definitions/ID/report has the figures of a process",
        (_, "sequence-flows") | ("history" | "audit-logs" | "decision-instances", _) => PAST,
        (_, "form" | "form-variables" | "startForm") => {
            "GET /v1/tasks/KEY and GET /v1/definitions/ID have the fields of a form"
        }
        (_, "activity-instances") | ("element-instances" | "execution", _) => {
            "GET /v1/instances/KEY/current-nodes says where an instance stands"
        }
        ("clock", _) => {
            "the clock of `quorate dev` only goes forward, with PUT /v2/clock or POST /v1/clock/advance"
        }
        ("user-tasks", _) if is_8 => {
            "the model sets a task's candidates, dates and priority; all that people can do is under /v1/tasks"
        }
        ("task", _) => {
            "people find their work with GET /v1/inbox, and decide with POST /v1/tasks/KEY/complete"
        }
        ("users" | "groups" | "user" | "group" | "identity", _) => PEOPLE,
        ("roles" | "authorizations" | "authorization" | "mapping-rules" | "setup", _) => RIGHTS,
        ("authentication", _) => "GET /v1/me says who has signed in",
        ("tenants" | "tenant", _) => TENANTS,
        ("documents", _) => "files are under /v1/files",
        ("jobs" | "job" | "job-definition" | "external-task", _) => JOBS,
        ("decision-definitions" | "decision-requirements" | "decision-definition", _) => DECISIONS,
        ("batch-operations" | "batch-operation-items" | "batch", _) => ORDERS,
        ("resources" | "deployment" | "process-definitions" | "process-definition", _) => {
            SWITCH_OFF
        }
        ("process-instances" | "process-instance" | "variable-instance", _) => INSTANCES,
        ("incidents" | "incident", _) => INCIDENTS,
        ("message-subscriptions" | "event-subscription", _) => {
            "GET /v1/instances/KEY says which messages an instance waits for"
        }
        _ => ELSE,
    }
}

/// What to use instead, if this is a path of Flowable's REST API.
#[must_use]
pub fn instead_of_flowable(path: &str) -> Option<&'static str> {
    path.split('/').find_map(|part| match part {
        "external-job-api" => Some(
            "in place of Flowable's external jobs, use POST /v1/jobs/activate with the topic as job_type, \
             then /v1/jobs/KEY/complete or /fail; or a worker of Camunda under /engine-rest",
        ),
        "process-api" | "service" if path.contains("/runtime/") => {
            Some("in place of Flowable's REST API, use /v1/instances, /v1/inbox and /v1/tasks")
        }
        _ => None,
    })
}
