//! Prints answers that need more than one table.

use serde_json::{Value, json};

use crate::cli::print::{list, pretty, table};

pub(super) fn rows<'a>(of: &'a Value, name: &str) -> &'a [Value] {
    of[name].as_array().map(Vec::as_slice).unwrap_or_default()
}

fn text<'a>(of: &'a Value, name: &str) -> &'a str {
    of[name].as_str().unwrap_or_default()
}

/// A table to add below a text. Empty if there are no rows.
fn table_below(of: &Value, name: &str, columns: &str) -> String {
    match rows(of, name) {
        [] => String::new(),
        _ => format!("\n{}", table(&of[name], columns)),
    }
}

/// The answer to a command.
pub(super) fn reply(reply: &Value) -> String {
    let line = if reply["standing"].is_null() {
        format!("instance {}", text(reply, "instance_key"))
    } else {
        state(&reply["standing"])
    };
    let mut said = if reply["created"] == json!(true) { format!("created {line}") } else { line };
    if reply["plan"]["dry_run"] == json!(true) {
        said = format!("plan, nothing was done: {said}");
    }
    for warning in rows(reply, "warnings") {
        said += &format!("\nwarning {}: {}", text(warning, "code"), text(warning, "message"));
    }
    said += &plan(&reply["plan"]);
    said += &waiting_below(&reply["standing"]);
    said += &owed_below(&reply["standing"]);
    for standing in rows(reply, "family") {
        said += &format!("\n{}{}", state(standing), waiting_below(standing));
    }
    said
}

/// The state of an instance in one line.
pub(super) fn state(standing: &Value) -> String {
    let text = |name| text(standing, name);
    let business_key = standing["business_key"].as_str().map(|key| format!(" {key},"));
    let start = format!(
        "instance {},{} {} v{}, version {}",
        text("instance_key"),
        business_key.unwrap_or_default(),
        text("definition_key"),
        standing["definition_version"],
        standing["version"]
    );
    if let Some(code) = standing["outcome"]["code"].as_str() {
        let class = standing["outcome"]["class"].as_str().unwrap_or_default();
        return format!("{start}: finished, {class} with outcome {code}");
    }
    let mut nodes: Vec<&str> = Vec::new();
    for current in rows(standing, "current_nodes") {
        let node = self::text(current, "node");
        if !nodes.contains(&node) {
            nodes.push(node);
        }
    }
    let told = |one: &Value| {
        let text = |name| self::text(one, name);
        format!("; incident {} {} at {}", text("key"), text("code"), text("node"))
    };
    let incidents = match rows(standing, "incidents") {
        [] => String::new(),
        [one] => told(one),
        [one, ..] => format!(
            "{} and {} more",
            told(one),
            standing["incident_count"].as_u64().unwrap_or(0).saturating_sub(1)
        ),
    };
    let place =
        if nodes.is_empty() { "runs".to_owned() } else { format!("waits at {}", nodes.join(", ")) };
    format!("{start}: {place}{incidents}")
}

/// Tables of everything that a move closes and undoes. Empty if there was no move.
fn plan(plan: &Value) -> String {
    let mut said = table_below(plan, "closed", "node as closes, kind, holder, key");
    said += &table_below(plan, "path", "node as undoes, visit, operators as by, decision");
    said += &table_below(plan, "forgotten", "node as forgets, operator as by, decision");
    if !rows(plan, "compensated").is_empty() {
        said += &format!("\ncompensates: {}", plan["compensated"]);
    }
    if !rows(plan, "missing").is_empty() {
        said += &format!("\nmissing variables: {}", plan["missing"]);
    }
    said
}

fn waiting_below(standing: &Value) -> String {
    match rows(standing, "current_nodes") {
        [] => String::new(),
        _ => format!("\n{}", waiting(standing)),
    }
}

/// Tables of what an instance owes, and of what has changed after an approval.
fn owed_below(of: &Value) -> String {
    let changes = "name as changed, by, approver as after approval of, node as at";
    table_below(of, "owed", "kind as owed, node as at, people, names")
        + &table_below(of, "changed_after_approval", changes)
        + &super::rules::below(of)
}

/// A table of everything that waits.
pub(super) fn waiting(document: &Value) -> String {
    if let Some(code) = document["outcome"]["code"].as_str() {
        return format!("finished with outcome {code}");
    }
    let columns = "key, node, name, waits_for.kind, waits_for.assignee, waits_for.substituted_from as for, \
        waits_for.candidate_users as users, waits_for.candidate_groups as groups, waits_for.job_type, waits_for.due_at as due";
    let mut said = table(&document["current_nodes"], columns);
    let shown = rows(document, "current_nodes").len() as u64;
    let more = document["current_count"].as_u64().unwrap_or(0).saturating_sub(shown);
    if more > 0 {
        said += &format!("\nand {more} more");
    }
    said
}

/// An instance with its variables.
pub(super) fn instance(reply: &Value) -> String {
    let fields = "instance_key as key, definition_key as definition, definition_version, business_key, \
        initiator, started_at as started, version, outcome.code as outcome, \
        outcome.class as outcome class, outcome.finished_at as finished, \
        last_transition.operator as last operator, last_transition.substituted_from as for, \
        last_transition.decision as last decision, \
        suspension.operator as suspended by";
    let standing = &reply["standing"];
    let mut said = list(standing, fields);
    if let Some(source) = reply["imported"]["source"].as_str() {
        let (id, at) = (text(&reply["imported"], "id"), text(&reply["imported"], "at"));
        said += &format!("\nimported from {source} at {at}; its id there was {id}");
    }
    said += &format!("\nvariables\n{}", pretty(&reply["variables"]));
    said += &waiting_below(standing);
    said += &owed_below(standing);
    let incidents = "key as incident, code, node, raised_at as raised, message";
    said + &table_below(standing, "incidents", incidents)
}

/// A dispatch, and what its state means.
pub(super) fn dispatch(reply: &Value) -> String {
    let fields = "key, instance_key as instance, event, phase, node, handler, receiver, idempotency_key, state, \
                  explanation, message, answer, attempts, retries, owner, took_ms, opened_at as opened, \
                  changed_at as changed, due_at as due";
    list(&reply["dispatch"], fields)
}

/// Variables by name.
pub(super) fn variables(variables: &Value) -> String {
    let rows = variables.as_object().into_iter().flatten();
    let rows = rows.map(|(name, value)| json!({"name": name, "value": value.to_string()}));
    table(&rows.collect(), "name, value")
}

/// An open task with the variables it sees.
pub(super) fn task(reply: &Value) -> String {
    let fields = "task.key, task.node, task.name, task.instance_key as instance, \
        task.definition_key as definition, task.business_key, task.initiator, task.assignee, \
        task.substituted_from as for, task.candidate_users, task.candidate_groups, task.form_key as form, fields, draft, \
        task.opened_at as opened, task.due_at as due, task.priority, task.auto_skip_failed, \
                  task.instance_version, voting.mode, voting.needed, actions, other_words, opinion_for, \
        signature_for";
    format!("{}\nvariables\n{}", list(reply, fields), pretty(&reply["variables"]))
        + &owed_below(reply)
}

/// The figures for each step, and for each person.
pub(super) fn report(reply: &Value) -> String {
    let figures = "done, rejected, returned, late, open, overdue, mean_ms, longest_ms";
    let more = if reply["capped"] == true { "; there are more" } else { "" };
    format!("instances: {}{more}", reply["instances"])
        + &table_below(reply, "steps", &format!("id as step, name, {figures}"))
        + &table_below(reply, "people", &format!("id as person, {figures}"))
}

/// The nodes that a work item may be returned to.
pub(super) fn returnable(reply: &Value) -> String {
    let mut said = table(&reply["allowed"], "node, name, visit, handlers as by");
    said += &table_below(reply, "inside_calls", "call as inside, node, name, handlers as by");
    if let Some(signer) = reply["signer"].as_str() {
        said += &format!("\nSigner before: {signer}\n");
    }
    said + &table_below(reply, "refused", "node as refused, reason as why")
}

/// The way of a preview, and what its form would refuse.
pub(super) fn preview(reply: &Value) -> String {
    way(&reply["way"]) + &table_below(reply, "problems", "field, rule, message")
}

/// The nodes on the way ahead, and where it ends.
fn way(way: &Value) -> String {
    let mut parts = Vec::new();
    if !rows(way, "steps").is_empty() {
        parts.push(table(&way["steps"], "node, name, kind, people, groups, certain, doubt"));
    }
    parts.push(match rows(way, "stops") {
        [] => list(way, "outcome.code as outcome, doubt"),
        _ => table(&way["stops"], "node as stops at, reason"),
    });
    parts.join("\n")
}

/// The state of each node, and what would follow if the request asked for it.
pub(super) fn graph(reply: &Value) -> String {
    let columns = "node, name, state, visit, operators as by, decision, at as since";
    let nodes = table(&reply["nodes"], columns);
    if reply["way"].is_object() { format!("{nodes}\n\n{}", way(&reply["way"])) } else { nodes }
}

/// Departments, people and the working days.
pub(super) fn directory(reply: &Value) -> String {
    let mut parts = Vec::new();
    if !rows(reply, "departments").is_empty() {
        parts.push(table(&reply["departments"], "id as department, name, parent"));
    }
    parts.push(table(&reply["people"], "id as person, name, department, leader, disabled"));
    let calendar = &reply["calendar"];
    let week: Vec<&str> = rows(calendar, "weekdays").iter().filter_map(Value::as_str).collect();
    parts.push(format!(
        "Working days: {} in {}, without {} holidays, with {} more days",
        week.join(" "),
        text(calendar, "time_zone"),
        rows(calendar, "holidays").len(),
        rows(calendar, "workdays").len()
    ));
    parts.join("\n\n")
}

/// The result of a change of the directory.
pub(super) fn directory_change(reply: &Value) -> String {
    list(reply, "revision, written, removed, people, departments")
}

/// What an import would change: a line for each entry, and the sums.
pub(super) fn directory_plan(reply: &Value) -> String {
    let rows = reply["changes"].as_array().into_iter().flatten().map(|change| {
        let fields = change["fields"].as_array().into_iter().flatten().map(|it| {
            let value =
                |name: &str| it[name].as_str().filter(|it| !it.is_empty()).unwrap_or("(none)");
            match change["action"] == "add" {
                true => format!("{}: {}", value("name"), value("after")),
                false => format!("{}: {} → {}", value("name"), value("before"), value("after")),
            }
        });
        let mut row = change.clone();
        row["fields"] = Vec::from_iter(fields).join(", ").into();
        row
    });
    let rows = Vec::from_iter(rows);
    let count = |name: &str| reply[name].as_u64().unwrap_or(0);
    let mut lines = vec!["dry run, nothing was changed".to_owned(), directory_change(reply)];
    let more = (count("written") + count("removed")).saturating_sub(rows.len() as u64);
    lines.extend((!rows.is_empty()).then(|| table(&rows.into(), "action, kind, id, fields")));
    lines.extend((more > 0).then(|| format!("and {more} more")));
    lines.join("\n")
}

/// An order with its progress, and the results of its items.
pub(super) fn order(reply: &Value) -> String {
    let it = &reply["order"];
    let (id, action, state) = (text(it, "id"), text(it, "action"), text(it, "state"));
    let head = match it["id"].is_null() {
        true => format!("dry run, nothing was done: {action}, {} item(s)", it["items"]),
        false => format!(
            "order {id} is {state}: {action}, {} of {} done, {} refused",
            it["done"], it["items"], it["refused"]
        ),
    };
    if reply["results"][0].is_null() {
        return head;
    }
    format!(
        "{head}\n{}",
        table(&reply["results"], "key, instance_key as instance, state, refusal, message")
    )
}
