//! The commands that are one method of the API each. A row says how the command is called and how
//! its answer is printed. The flags, their types and their help come from the `.proto` files.

use serde_json::Value;

use crate::cli::print::{list, pretty, table};
use crate::cli::views;

/// A command.
#[derive(Debug)]
pub(super) struct Entry {
    /// The words of the command, such as `task claim`.
    pub(super) words: &'static str,
    /// The method, such as `ClaimTask`.
    pub(super) method: &'static str,
    /// Turns the answer into text.
    pub(super) view: fn(&Value) -> String,
    /// Fields that are positional arguments. If empty, these are the fields in the path of the
    /// method.
    pub(super) places: &'static [&'static str],
    /// Fields whose flag has another name in this command.
    pub(super) flags: &'static [(&'static str, &'static str)],
    /// Default values of fields.
    pub(super) defaults: &'static [(&'static str, &'static str)],
    /// Flags that need another flag.
    pub(super) needs: &'static [(&'static str, &'static str)],
    /// A flag that must be there, although the API can't say so.
    pub(super) must: &'static str,
    /// An enum field, if each of its words is a flag of its own.
    pub(super) switches: &'static str,
    /// A field whose flag takes a word of its enum, or else a value for the other field.
    pub(super) either: Option<(&'static str, &'static str)>,
    /// The part of the answer that is printed. If empty, all of it.
    pub(super) part: &'static str,
}

const fn entry(words: &'static str, method: &'static str, view: fn(&Value) -> String) -> Entry {
    Entry {
        words,
        method,
        view,
        places: &[],
        flags: &[],
        defaults: &[],
        needs: &[],
        must: "",
        switches: "",
        either: None,
        part: "",
    }
}

/// A command whose answer says where the instance stands.
const fn act(words: &'static str, method: &'static str) -> Entry {
    entry(words, method, views::reply)
}

/// A command that places an order, and waits a while for its end.
const fn order(words: &'static str, method: &'static str) -> Entry {
    entry(words, method, views::order).defaults(&[("wait_ms", "30s")])
}

/// A command that changes the members, and waits for the end of that.
const fn members(words: &'static str, method: &'static str) -> Entry {
    entry(words, method, super::cluster::members_text).defaults(&[("wait_ms", "10m")])
}

const TASKS: &str = "key, definition_key as definition, node, business_key, title, fields, assignee, \
     substituted_from as for, candidate_groups as groups, votes.decided as voted, votes.pending, votes.needed, \
     priority, opened_at as opened, due_at as due";
const OPEN_JOBS: &str = "key, job_type as type, state, definition_key as definition, node, business_key, title, priority, \
     attempts_left as left, worker, opened_at as opened, until, message";
const GROUPS: &str = "cause, count, definition_key as definition, definition_version as v, node, code, \
     raised_at as since, message";
const ORDERS: &str =
    "id, action, state, items, done, refused, operator, placed_at as placed, reason";
const INSTANCES: &str = "key, definition_key as definition, definition_version as v, business_key, title, fields, initiator, \
    started_at as started, nodes as waits at, outcome.class as ended, \
    outcome.code as outcome, incident_count as incidents";

const INBOX: &str = "key, node, name, business_key, title, fields, instance_key as instance, assignee, \
    substituted_from as for, candidate_groups as groups, opened_at as opened, due_at as due";

const DONE: &str = "key, node, name, business_key, title, fields, instance_key as instance, decision, returned, at, \
    substituted_from as for, undone.operation as undone by, outcome_code as outcome";

const COPIES: &str = "instance_key as instance, business_key, title, fields, node, sent_by as from, text, sent_at as sent, \
    read_at as read, outcome_code as outcome";

const JOBS: &str = "key, attempt, attempts_left as left, node, instance_key as instance, business_key, deadline, \
    variables";

const INCIDENTS: &str = "key, code, definition_key as definition, node, business_key, instance_key as instance, \
    title, raised_at as raised, cause, message";

const DISPATCHES: &str = "key, instance_key as instance, event, phase, node, handler, state, attempts, \
                          due_at as due, message";
const LINES: &str =
    "id as line, target as to, name, condition, is_default as default, taken, problem";

const DECISIONS: &str = "id, version, name, resource as file, deployed_at as deployed";

const DEFINITIONS: &str =
    "key, version, name, resource as file, deployed_at as deployed, switched_off as off";

const DRAFTS: &str = "definition_key as definition, name, version, base_version as base, \
    deployed_version as deployed, saved_by as by, saved_at as saved, publication.state as publication";

const PERSON: &str = "person.id, person.name, person.disabled, person.department, person.leader, person.title, \
    person.groups, person.roles, person.posts, person.absences, person.mail, person.dingtalk, \
     person.wecom, person.feishu, person.language, person.muted";

const DEPARTMENT: &str = "department.id, department.name, department.parent, department.leader";

/// All commands, in the order of the help.
pub(super) const TABLE: &[Entry] = &[
    entry("clock get", "GetClock", |it| list(it, "now, next_due")),
    entry("clock advance", "AdvanceClock", |it| list(it, "now, next_due, open")).places(&["by"]),
    entry("definition list", "ListDefinitions", |it| table(&it["definitions"], DEFINITIONS))
        .places(&["definition_key"]),
    entry("definition get", "GetDefinition", |it| list(&it["definition"], DEFINITIONS)),
    entry("definition lines", "DefinitionService.GetNodeLines", |it| table(&it["lines"], LINES)),
    entry("definition options", "ListFieldOptions", |it| table(&it["options"], "value, label"))
        .places(&["definition_key"]),
    entry("definition preview", "PreviewStart", views::preview).places(&["definition_key"]),
    entry("definition startable", "ListStartable", |it| {
        table(&it["definitions"], "key, version, name, unrestricted")
    }),
    entry("definition starters", "GetStarters", |it| {
        list(it, "users, groups, unrestricted, lacking")
    }),
    entry("definition counts", "CountInstances", counts),
    entry("definition off", "SwitchOff", done),
    entry("definition on", "SwitchOn", done),
    entry("definition report", "GetReport", views::report),
    act("start", "StartInstance").places(&["definition_key"]),
    entry("instance get", "GetInstance", views::instance),
    entry("instance list", "ListInstances", |it| table(&it["instances"], INSTANCES)),
    entry("instance find", "FindImported", super::transfer::found).places(&["id"]),
    order("instance migrate", "MigrateInstances").flags(&[("mapping", "map")]).must("definition"),
    order("instance govern", "GovernInstances").must("action"),
    order("instance reroute-all", "RerouteInstances").must("to"),
    entry("instance current", "GetCurrentNodes", views::waiting),
    entry("instance lines", "InstanceService.GetNodeLines", |it| table(&it["lines"], LINES)),
    entry("instance variables", "GetInstance", views::variables).part("variables"),
    act("instance retract", "RetractTask"),
    act("instance withdraw", "WithdrawInstance"),
    act("instance terminate", "TerminateInstance"),
    act("instance void", "VoidInstance"),
    act("instance revoke", "RevokeInstance"),
    act("instance reopen", "ReopenInstance"),
    act("instance reroute", "Reroute"),
    act("instance correct", "Correct"),
    act("instance suspend", "SuspendInstance"),
    act("instance resume", "ResumeInstance"),
    act("instance handover", "HandoverInstance"),
    act("instance remind", "Remind"),
    act("instance comment", "AddComment"),
    act("instance copy", "SendCopy").flags(&[("users", "to")]).must("to"),
    act("instance read-copy", "ReadCopy"),
    act("instance insert-step", "InsertStep").flags(&[("users", "taker")]).must("taker"),
    act("instance remove-step", "RemoveStep").places(&["step_key"]),
    act("instance add-run", "AddRun"),
    act("instance acknowledge", "AcknowledgeStart"),
    entry("instance route-check", "CheckRoute", |it| {
        let columns = "node, taken as took, would_take, inputs as read";
        table(&it["divergences"], columns)
    }),
    entry("instance graph", "GetGraph", views::graph),
    entry("instance preview", "PreviewRoute", views::preview).places(&["instance_key", "node"]),
    entry("task inbox", "ListInbox", |it| table(&it["tasks"], INBOX))
        .switches("filter")
        .needs(&[("descending", "sort")]),
    entry("task list", "ListTasks", |it| table(&it["tasks"], TASKS)),
    entry("task get", "GetTask", views::task),
    entry("task form", "GetForm", |it| list(it, "sha256, text")),
    act("task claim", "ClaimTask"),
    act("task unclaim", "UnclaimTask"),
    act("task complete", "TaskService.CompleteTask"),
    entry("task returnable", "GetReturnable", views::returnable),
    act("task return", "ReturnTask").either("to", "node").must("to"),
    act("task transfer", "TransferTask"),
    act("task delegate", "DelegateTask"),
    act("task resolve", "ResolveTask"),
    act("task add-approver", "AddApprover").flags(&[("users", "approver")]).must("approver"),
    act("task remove-approver", "RemoveApprover").flags(&[("user", "approver")]),
    act("task draft", "SaveDraft"),
    act("task read", "MarkRead"),
    act("task reassign", "ReassignTask"),
    entry("list counts", "CountInbox", |it| list(it, "assigned, offered, unread_copies")),
    entry("list done", "ListDone", |it| table(&it["items"], DONE)),
    entry("list initiated", "ListInitiated", |it| table(&it["instances"], INSTANCES)),
    entry("list copies", "ListCopies", |it| table(&it["copies"], COPIES)),
    entry("list unacknowledged", "ListUnacknowledged", |it| table(&it["instances"], INSTANCES)),
    entry("job list", "ListJobs", |it| table(&it["jobs"], OPEN_JOBS)),
    entry("job activate", "ActivateJobs", |it| table(&it["jobs"], JOBS))
        .places(&["job_type"])
        .defaults(&[("worker", "command-line"), ("wait_ms", "10s")]),
    act("job complete", "CompleteJob"),
    act("job fail", "FailJob").defaults(&[("message", "failed by hand")]),
    entry("job update", "UpdateJob", |_| "updated".to_owned()),
    entry("incident list", "ListIncidents", |it| table(&it["incidents"], INCIDENTS)),
    entry("incident groups", "GroupIncidents", |it| {
        table(&it["groups"], GROUPS) + more_than_counted(it)
    }),
    order("incident mend", "MendIncidents"),
    act("incident resolve", "ResolveIncident"),
    entry("record key", "GetRecordKey", |it| it["pem"].as_str().unwrap_or_default().trim().into()),
    entry("rule list", "ListRules", super::rules::of_company),
    entry("rule set", "SetRule", super::rules::one)
        .flags(&[
            ("roles", "role"),
            ("people", "person"),
            ("payments", "payment"),
            ("processes", "process"),
        ])
        .must("kind"),
    entry("rule remove", "RemoveRule", |it| {
        if it["removed"] == true { "removed" } else { "there is no such rule" }.to_owned()
    }),
    act("rule waive", "WaiveRule").places(&["instance_key", "rule"]).must("reason"),
    entry("order list", "ListOrders", |it| table(&it["orders"], ORDERS)),
    entry("order get", "GetOrder", views::order),
    entry("order cancel", "CancelOrder", views::order),
    entry("dispatch list", "ListDispatches", |it| table(&it["dispatches"], DISPATCHES)),
    entry("dispatch get", "GetDispatch", |it| {
        format!("{}\nrequest\n{}", views::dispatch(it), pretty(&it["request"]))
    }),
    entry("dispatch retry", "RetryDispatch", views::dispatch),
    entry("dispatch skip", "SkipDispatch", views::dispatch),
    entry("dispatch cancel", "CancelDispatch", views::dispatch),
    order("dispatch mend", "MendDispatches"),
    act("dispatch give-up", "GiveUp"),
    entry("dispatch handlers", "GetHandlers", |it| pretty(&it["handlers"])),
    entry("endpoint list", "ListEndpoints", |it| {
        table(&it["endpoints"], "name, protocol, host, channel, answered, failed")
    }),
    entry("endpoint try", "TryEndpoint", |it| {
        list(it, "delivery, status, address, took_ms, message")
    }),
    act("activity error", "ThrowError").places(&["activity_key", "code"]),
    act("activity escalation", "ThrowEscalation").places(&["activity_key", "code"]),
    act("activity set-variables", "SetVariables").places(&["activity_key"]),
    act("activity activate", "ActivateAdHoc").places(&["activity_key", "elements"]),
    act("activity complete", "CompleteAdHoc"),
    entry("message publish", "PublishMessage", |_| "published".to_owned()).places(&["name"]),
    entry("message correlate", "CorrelateMessage", |it| {
        list(it, "instance_key as instance, started")
    })
    .places(&["name"]),
    entry("signal broadcast", "BroadcastSignal", |_| "on its way".to_owned()).places(&["name"]),
    entry("decision list", "ListDecisions", |it| table(&it["decisions"], DECISIONS))
        .places(&["decision_id"]),
    entry("decision show", "GetDecision", |it| list(&it["decision"], DECISIONS)),
    entry("decision evaluate", "EvaluateDecision", |it| pretty(&it["result"])),
    entry("directory list", "ListDirectory", views::directory),
    entry("directory show", "GetPerson", |it| list(it, PERSON)),
    entry("directory department", "GetDepartment", |it| list(it, DEPARTMENT)),
    entry("directory remove", "RemovePerson", views::directory_change),
    entry("directory remove-department", "RemoveDepartment", views::directory_change),
    entry("directory mute", "MuteNotices", views::directory_change).flags(&[("muted", "notices")]),
    entry("directory away", "SetAbsences", views::directory_change),
    entry("directory scim", "GetScim", pretty),
    entry("directory allow-removals", "AllowScimRemovals", done).must("removes-max"),
    entry("whoami", "WhoAmI", |it| {
        list(
            it,
            if it["tenant"].is_null() {
                "user, groups, rights, credentials"
            } else {
                "user, tenant, groups, rights, credentials"
            },
        )
    }),
    entry("sign-out", "SignOut", done),
    entry("token create", "CreateToken", |it| it["secret"].as_str().unwrap_or_default().to_owned())
        .flags(&[("owner", "for"), ("rights", "may"), ("lasts_ms", "expires")])
        .defaults(&[("lasts_ms", "90d")]),
    entry("token list", "ListTokens", |it| {
        table(&it["tokens"], "id, owner as for, rights as may, made_by, expires_at as expires")
    }),
    entry("token revoke", "RevokeToken", done),
    entry("role set", "SetRole", done)
        .flags(&[("rights", "may"), ("people", "person")])
        .must("may"),
    entry("role list", "ListRoles", |it| {
        table(&it["roles"], "name, rights as may, groups, people")
    }),
    entry("role remove", "RemoveRole", done),
    entry("user list", "ListUsers", |it| list(it, "users")),
    entry("user remove", "RemoveUser", done),
    entry("app list", "ListApps", |it| {
        let columns = "platform, app_id, sign_in, directory, cards, paused, \
            last_sync.at as synced, last_sync.failure.cause as failure";
        table(&it["apps"], columns)
    }),
    entry("app try", "TryApp", |it| {
        table(&it["permissions"], "purpose, permission, failure.cause as failure, failure.message")
    }),
    entry("app sync", "SyncApp", |it| {
        let columns = "people, departments, written, removed, left, unseen, \
            failure.cause as failure, failure.message";
        match it["changes"].as_array().is_none_or(Vec::is_empty) {
            true => list(it, columns),
            false => {
                format!("{}\n\n{}", table(&it["changes"], "action, kind, id"), list(it, columns))
            }
        }
    }),
    entry("app remove", "RemoveApp", done),
    entry("person export", "ExportPerson", pretty),
    entry("person erase", "ErasePerson", |it| list(it, "removed, kept, removed_files")),
    entry("hold set", "SetHold", done),
    entry("hold list", "ListHolds", |it| table(&it["holds"], "person_id as person, reason")),
    entry("hold release", "ReleaseHold", done),
    entry("preference list", "ListPreferences", |it| table(&it["preferences"], "name, value")),
    entry("preference set", "SetPreference", done).places(&["name"]),
    entry("draft list", "ListProcessDrafts", |it| table(&it["drafts"], DRAFTS)),
    entry("draft get", "GetProcessDraft", pretty),
    entry("draft versions", "ListProcessDraftVersions", |it| {
        table(&it["versions"], "version, saved_by as by, saved_at as saved")
    }),
    entry("draft discard", "DiscardProcessDraft", done),
    entry("draft publish", "PublishProcessDraft", |it| list(&it["draft"], DRAFTS)),
    entry("draft withdraw", "WithdrawPublication", |it| list(&it["draft"], DRAFTS)),
    entry("definition publications", "ListPublications", |it| {
        table(&it["publications"], "version, asked_by as by, agreed_by, ended_at as at, note")
    }),
    entry("tenant create", "CreateTenant", |it| list(it, "name, root_token")).places(&["name"]),
    entry("tenant list", "ListTenants", |it| {
        table(&it["tenants"], "name, created_at as created, awake")
    }),
    entry("tenant renew", "RenewTenant", |it| list(it, "name, root_token")),
    // An unknown name is no error, so what is left shows a typo.
    entry("tenant remove", "RemoveTenant", |it| table(&it["tenants"], "name as remaining")),
    entry("storage", "GetStorage", super::storage::text),
    entry("cluster drain", "DrainNode", super::cluster::leaders_text),
    entry("cluster transfer", "TransferLeader", super::cluster::leaders_text).must("to"),
    members("cluster add", "AddNode").must("address"),
    entry("cluster move", "MoveNode", super::cluster::members_text).must("address"),
    entry("cluster replicas", "SetReplicas", super::cluster::placement_text)
        .places(&["count"])
        .defaults(&[("wait_ms", "10m")]),
    entry("cluster partitions", "AddPartitions", super::cluster::placement_text)
        .places(&["count"])
        .defaults(&[("wait_ms", "10m")]),
    members("cluster remove", "RemoveNode"),
    members("cluster replace", "ReplaceNode").flags(&[("new_node_id", "with")]).must("with"),
];

/// The versions, and below them the nodes of each if those were counted.
fn counts(reply: &Value) -> String {
    let mut parts = vec![table(&reply["versions"], "version, running")];
    for version in reply["versions"].as_array().into_iter().flatten() {
        if version["nodes"].as_array().is_some_and(|it| !it.is_empty()) {
            let nodes = table(&version["nodes"], "node, running, hanging");
            parts.push(format!("version {}\n{nodes}", version["version"]));
        }
    }
    parts.join("\n\n") + more_than_counted(reply)
}

fn more_than_counted(reply: &Value) -> &'static str {
    if reply["capped"] == true { "\nthere are more than were counted" } else { "" }
}

fn done(_: &Value) -> String {
    "done".to_owned()
}

impl Entry {
    const fn places(self, places: &'static [&'static str]) -> Self {
        Self { places, ..self }
    }

    const fn flags(self, flags: &'static [(&'static str, &'static str)]) -> Self {
        Self { flags, ..self }
    }

    const fn defaults(self, defaults: &'static [(&'static str, &'static str)]) -> Self {
        Self { defaults, ..self }
    }

    const fn needs(self, needs: &'static [(&'static str, &'static str)]) -> Self {
        Self { needs, ..self }
    }

    const fn must(self, must: &'static str) -> Self {
        Self { must, ..self }
    }

    const fn switches(self, switches: &'static str) -> Self {
        Self { switches, ..self }
    }

    const fn either(self, word: &'static str, other: &'static str) -> Self {
        Self { either: Some((word, other)), ..self }
    }

    const fn part(self, part: &'static str) -> Self {
        Self { part, ..self }
    }
}
