//! Each case that `quorate prove` prints for a changed template happens on a real server.

use std::path::Path;

use serde_json::{Value, json};

use super::super::case::*;
use super::{program, written};

/// The gate plays one of so many changes. A search has a low priority, so other tests hold it up.
const GATE_STRIDE: usize = 17;

fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

fn data(name: &str) -> Value {
    serde_json::from_str(&read(&format!("crates/engine/tests/proofs/{name}"))).unwrap()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// The files of a changed template, in English.
fn files(template: &Value, change: &Value) -> Vec<(String, String)> {
    let english = |name: &Value| {
        let both = read(&format!("console/src/designer/templates/{}", text(name)));
        let parts = both.split(['«', '»']).enumerate();
        let parts =
            parts.map(|(at, it)| if at % 2 == 1 { it.split('|').next().unwrap() } else { it });
        (text(name).to_owned(), parts.collect::<String>())
    };
    let mut files = Vec::from_iter(list(&template["files"]).iter().map(english));
    let main = &mut files[0].1;
    for pair in list(&template["prepare"]) {
        *main = main.replace(text(&pair[0]), text(&pair[1]));
    }
    *main =
        main.replacen("<form:fields>", &format!("{}<form:fields>", text(&template["rules"])), 1);
    let at = main.find(&format!(r#" id="{}""#, text(&change["at"]))).expect("the element is there");
    let mut rest = main.split_off(at);
    for pair in list(&change["replace"]) {
        rest = rest.replacen(text(&pair[0]), text(&pair[1]), 1);
    }
    *main += &rest;
    files
}

/// A person with the groups that signing in would give them.
fn acting(user: &str) -> Value {
    let person = get(&format!("/v1/directory/people/{user}")).json["person"].take();
    let mut groups = [list(&person["groups"]), list(&person["roles"])].concat();
    groups.extend((user == "admin").then(|| json!("admin")));
    json!({ "user": user, "groups": groups })
}

fn open_at(case: &Case, node: &Value) -> Vec<Value> {
    let standing = case.standing();
    list(&standing["current_nodes"]).iter().filter(|it| it["node"] == *node).cloned().collect()
}

/// Sends the request that a move stands for.
fn play(case: &Case, it: &Value) {
    let (kind, node) = (text(&it["kind"]), &it["node"]);
    let (opinion, variables) = (&it["opinion"], it.get("variables").cloned().unwrap_or(json!({})));
    let send = |path: String, mut body: Value| {
        body["operator"] = acting(text(&it["user"]));
        body.as_object_mut().unwrap().retain(|_, it| !it.is_null());
        good(post(&path, &body));
    };
    let of_instance = format!("/v1/instances/{}/{kind}", case.instance);
    match kind {
        "result" => return give_result(case, it, variables),
        "retract" => return send(of_instance, json!({ "node": node, "reason": "wrong" })),
        "withdraw" => return send(of_instance, json!({ "reason": "wrong" })),
        _ => {}
    }
    let open = open_at(case, node);
    let held_by = |who: &Value| open.iter().find(|it| it["waits_for"]["assignee"] == *who);
    let item = held_by(&it["user"]).or(held_by(&Value::Null)).expect("the person has the work");
    let work = |verb: &str, body| send(format!("/v1/tasks/{}/{verb}", text(&item["key"])), body);
    match kind {
        "approve" | "reject" => {
            let signed = json!({ "kind": "picture", "reference": "ink" });
            let body = json!({ "decision": it["decision"].as_str().unwrap_or(kind), "opinion": opinion,
                "variables": variables, "signature": (it["is_signed"] == true).then_some(signed) });
            work("complete", body);
        }
        "return" => {
            let body =
                json!({ "reason": opinion, "siblings": "cancel", "resubmit": it["resubmit"] });
            work("return", to_of(body, text(&it["to"])));
        }
        "transfer" | "delegate" => {
            if item["waits_for"]["assignee"].is_null() {
                work("claim", json!({}));
            }
            work(kind, json!({ "to": it["to"] }));
        }
        "give_back" => work("resolve", json!({ "opinion": opinion, "variables": variables })),
        "add_approver" => {
            work("add-approver", json!({ "users": [it["to"]], "position": it["position"] }));
        }
        _ => panic!("this test can't play {it}"),
    }
}

/// A deadline passes, a worker finishes a job, or the people of a called process approve it.
fn give_result(case: &Case, it: &Value, variables: Value) {
    let waits_for = || open_at(case, &it["node"]).pop().map(|mut it| it["waits_for"].take());
    let wait = waits_for().expect("the node waits");
    if wait["kind"] == "task" || wait["kind"] == "timer" {
        return pass_deadline(case, &it["node"]);
    }
    if wait["kind"] == "job" {
        let jobs = lease(text(&wait["job_type"]), 100);
        let own = jobs.iter().find(|it| it["instance_key"] == case.instance).unwrap();
        return drop(good(finish(own, variables)));
    }
    assert_eq!(wait["kind"], "child", "this test can't play {it}");
    let instance = until("the call", || waits_for()?["instance_key"].as_str().map(str::to_owned));
    let called = Case { instance };
    while let Some(open) = list(&called.standing()["current_nodes"]).first() {
        let task = &open["waits_for"];
        let user = task["assignee"].as_str().or(task["candidate_users"][0].as_str());
        let operator =
            json!({ "user": user.unwrap_or("quinn"), "groups": task["candidate_groups"] });
        let body = json!({ "operator": operator, "decision": "approve" });
        good(post(&format!("/v1/tasks/{}/complete", text(&open["key"])), &body));
    }
    assert_eq!(called.outcome()["code"], it["decision"]);
    until("the caller goes on", || waits_for().is_none().then_some(()));
}

/// Moves the clock from one due time to the next, until something has happened at the node.
fn pass_deadline(case: &Case, node: &Value) {
    let trace = || good(get(&format!("/v1/instances/{}/trace?page_size=1000", case.instance)));
    let facts = || list(&trace()["entries"]).iter().filter(|it| it["node"] == *node).count();
    let before = facts();
    while facts() == before {
        let due = good(get("/v1/clock"))["next_due"].take();
        good(post("/v1/clock/advance", &json!({ "to": due })));
    }
}

/// Plays the case of a finding, which the last check must stop where the finding says.
fn replay(key: &Value, finding: &Value) {
    let found = &finding["shortest_case"];
    let start = json!({ "definition_key": key, "initiator": found["initiator"],
        "groups": acting(text(&found["initiator"]))["groups"], "variables": found["variables"] });
    let started = good(post("/v1/instances", &start));
    let case = Case { instance: text(&started["standing"]["instance_key"]).to_owned() };
    list(&found["moves"]).iter().for_each(|it| play(&case, it));
    let standing = case.standing();
    let has = |name: &str, is: &dyn Fn(&Value) -> bool| {
        list(&standing[name]).iter().any(|it| it["node"] == finding["node"] && is(it))
    };
    let is_broken = |it: &Value| it["rule"]["id"] == finding["rule"] && it["verdict"] == "broken";
    assert!(standing["outcome"].is_null(), "{finding}\n{standing}");
    assert!(has("incidents", &|it| it["code"] == "RULE_BROKEN"), "{finding}\n{standing}");
    assert!(has("rules", &is_broken), "{finding}\n{standing}");
    good(case.govern("root", "terminate", json!({ "reason": "it is played" })));
}

fn prove_and_replay(stride: usize) {
    let _own = own_dev();
    good(post("/v1/directory", &data("directory.json")));
    let all = data("changes.json");
    for change in list(&all["changes"]).iter().step_by(stride) {
        let files = files(&all["templates"][text(&change["template"])], change);
        let paths = files.iter().map(|it| written(cluster(), (it.0.clone(), it.1.clone().into())));
        let paths = Vec::from_iter(paths);
        let prove = |detours: &str, wait: &str| -> Value {
            let mut command = program(cluster(), &base(), "prove");
            command.args(&paths).args(["--detours", detours, "--wait", wait, "-o", "json"]);
            serde_json::from_slice(&command.output().unwrap().stdout).expect("it prints an answer")
        };
        // A search goes on after its first finding, and one with detours is long.
        let mut proof = prove("0", "10m");
        if list(&proof["findings"]).iter().all(|it| it["rule"] != change["rule"]) {
            proof = prove("1", "1m");
        }
        let mut broken = list(&proof["findings"]).to_vec();
        broken.retain(|it| it["kind"] == "rule_broken");
        println!("{}: {} case(s)", change["name"], broken.len());
        assert!(broken.iter().any(|it| it["rule"] == change["rule"]), "{proof}");

        let resources =
            files.iter().map(|(name, content)| json!({ "name": name, "content": content }));
        let deployed =
            good(post("/v1/definitions", &json!({ "resources": Vec::from_iter(resources) })));
        let main = list(&deployed["definitions"]).iter().find(|it| it["resource"] == files[0].0);
        broken.iter().for_each(|it| replay(&main.unwrap()["key"], it));
    }
}

#[test]
fn the_last_check_stops_the_cases_of_some_changed_templates() {
    prove_and_replay(GATE_STRIDE);
}

#[test]
#[ignore = "long run"]
fn long_the_last_check_stops_the_cases_of_all_changed_templates() {
    prove_and_replay(1);
}
