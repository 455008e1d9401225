//! What one tenant sees is the same with and without another one.

use cluster_tests::seed;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

const B: &str = "[tenants.b.access]\nroot_token_file = '@/b'";

/// Both tenants use the same names and keys for everything.
fn deploy(caller: &Caller, result: &str) {
    caller
        .deploy(
            &Draft::new("child")
                .expression("s", &format!("= {result}"), "from")
                .end("done")
                .path("start -> s -> done"),
        )
        .unwrap();
    let nodes = r#"<userTask id="a" quorate:assignee="ann"/><receiveTask id="m"/><callActivity id="c" calledElement="child"/>
        <intermediateCatchEvent id="s"><signalEventDefinition signalRef="go"/></intermediateCatchEvent>"#;
    let draft = Draft::new("all")
        .node(nodes)
        .job("j", "pay", "")
        .parallel("f")
        .end("done")
        .path("start -> c -> f");
    let (name, file) = ["a", "m", "s", "j"]
        .iter()
        .fold(draft, |all, it| all.path(&format!("f -> {it} -> done")))
        .file();
    let content = String::from_utf8(file)
        .unwrap()
        .replacen("<process", r#"<signal id="go" name="go"/><process"#, 1)
        .into();
    RUNTIME
        .block_on(caller.0.call(v1::DeployRequest {
            resources: vec![v1::Resource { name, content }],
            dry_run: false,
        }))
        .unwrap();
}

/// An answer without keys, positions and times. Its lists are sorted, because times order them.
/// The version of an instance is a position in its trace, where a message and its receipt come in any order.
fn plain(value: &Value) -> Value {
    let varies = |name: &str| {
        !["business_key", "definition_key", "definition_version"].contains(&name)
            && ["key", "keys", "position", "positions", "version", "at", "act", "request"]
                .contains(&name.rsplit('_').next().unwrap())
    };
    match value {
        Value::Object(all) => all
            .iter()
            .filter(|it| !varies(it.0))
            .map(|(name, it)| (name.clone(), plain(it)))
            .collect(),
        Value::Array(all) => {
            let mut all: Vec<_> = all.iter().map(plain).collect();
            all.sort_by_cached_key(Value::to_string);
            all.into()
        }
        other => other.clone(),
    }
}

/// One random request, and its code.
fn work(caller: &Caller, random: &mut StdRng) -> String {
    let (key, variables) =
        (format!("k{}", random.random_range(0..12)), json!({"n": random.random_range(0..1_000)}));
    let first = |method, list: &str| {
        caller.good(method, json!({"business_key": key}))[list][0]["key"]
            .as_str()
            .unwrap_or("999999999999")
            .to_owned()
    };
    let (method, request) = match random.random_range(0..16) {
        0..5 => (
            "StartInstance",
            json!({"definition_key": "all", "business_key": key, "variables": variables}),
        ),
        5..8 => (
            "CompleteTask",
            json!({"task_key": first("ListTasks", "tasks"), "operator": {"user": "ann"}, "variables": variables}),
        ),
        8..11 => {
            ("CompleteJob", json!({"job_key": first("ListJobs", "jobs"), "variables": variables}))
        }
        11..15 => (
            "PublishMessage",
            json!({"name": "m", "correlation_key": key, "message_id": key, "time_to_live_ms": 600_000}),
        ),
        _ => ("BroadcastSignal", json!({"name": "go"})),
    };
    let code = caller.code(method, request);
    let passing = if method == "BroadcastSignal" { "s" } else { "c" };
    wait_for("it rests", || {
        caller.good("ListInstances", json!({"node": passing}))["instances"] == json!([])
    });
    code
}

fn view(caller: &Caller) -> Vec<Value> {
    let mut all = [
        "ListInstances",
        "ListTasks",
        "ListJobs",
        "ListDefinitions",
        "ListDirectory",
        "ListRoles",
        "ReadAudit",
    ]
    .map(|it| caller.good(it, json!({})))
    .to_vec();
    let variables = |it: &Value| {
        json!([
            it["business_key"],
            caller.good("GetInstance", json!({"instance_key": it["key"]}))["variables"]
        ])
    };
    all.push(all[0]["instances"].as_array().unwrap().iter().map(variables).collect());
    all.iter().map(plain).collect()
}

#[test]
fn random_work_of_another_tenant_changes_nothing() {
    let (seed, sites) = (seed(), [Site::start(1, ""), Site::start(1, B)]);
    let (callers, other) = (sites.each_ref().map(Site::root), sites[1].at(1, &root_token("b")));
    callers.iter().for_each(|it| deploy(it, "1"));
    deploy(&other, "2");
    other.good("SetRole", json!({"name": "all", "rights": ["see"], "groups": ["*"]}));
    sites[1].curl(&format!(r#"--oauth2-bearer {} -H content-type:application/json -d {{"people":[{{"id":"carl"}}]}} {}/v1/directory"#, root_token("b"), sites[1].url(1)));
    let mut random = [seed, seed, !seed].map(StdRng::seed_from_u64);
    for step in 0..100 {
        work(&other, &mut random[2]);
        assert_eq!(
            work(&callers[0], &mut random[0]),
            work(&callers[1], &mut random[1]),
            "seed {seed}"
        );
        // Messages may still be on their way.
        wait_for(&format!("the same view at step {step} of seed {seed}"), || {
            view(&callers[0]) == view(&callers[1])
        });
    }
    assert_ne!(view(&other), view(&callers[1]));
    assert!(
        !sites[1].admin(1, "/metrics", &root_token("")).contains("set_role")
            && sites[1].admin(1, "/metrics", &root_token("b")).contains("set_role")
    );
    assert!(!callers[0].good("WhoAmI", json!({})).to_string().contains("tenant"));
}

fn backup(site: &Site, node: u64, timeout: &str) -> std::process::Output {
    Command::new(server_binary())
        .args(["backup", "create", "--timeout", timeout])
        .arg(site.file("saved"))
        .envs([("QUORATE_ENDPOINT", site.url(node)), ("QUORATE_TOKEN", root_token(""))])
        .env("QUORATE_AUTHORITY", site.file("authority.pem"))
        .output()
        .unwrap()
}

#[test]
fn damaged_logs_of_two_tenants_on_two_nodes_heal() {
    let site = Site::start(3, B);
    let callers = ["", "b"].map(|it| site.at(1, &root_token(it)));
    let start =
        |caller: &Caller| caller.code("StartInstance", json!({"definition_key": "one"})) == "OK";
    for caller in &callers {
        wait_for("it serves", || caller.code("ListDefinitions", json!({})) == "OK");
        caller
            .deploy(&Draft::new("one").job("j", "pay", "").end("done").path("start -> j -> done"))
            .unwrap();
        (0..20).for_each(|_| wait_for("it starts", || start(caller)));
    }
    let damaged = [(2, "log"), (3, "tenants/b/log")];
    for (node, folder) in damaged {
        site.cluster.kill(node);
        crate::years::damage::flip_at(&site.cluster.data(node).join(folder), "log", 50);
    }
    damaged.iter().for_each(|it| site.cluster.spawn(it.0));
    for (node, _) in damaged {
        site.wait_ready(node);
        assert!(site.cluster.printed(node).contains("node_restarts"));
    }
    callers.iter().for_each(|it| wait_for("it starts again", || start(it)));
}

#[test]
fn a_tenant_is_added_node_by_node_and_outlives_one() {
    let site = Site::start(3, "");
    for node in site.cluster.ids() {
        assert!(site.cluster.stop(node).success());
        site.configure(node, B);
        site.cluster.spawn(node);
        site.wait_ready(node);
        if node == 2 {
            let output = backup(&site, node, "20s");
            assert!(
                output.status.success(),
                "a tenant without data holds no backup up: {output:?}"
            );
        }
    }
    let callers = ["", "b"].map(|it| site.at(2, &root_token(it)));
    for caller in &callers {
        caller
            .deploy(&Draft::new("one").job("j", "pay", "").end("done").path("start -> j -> done"))
            .unwrap();
        caller.good("StartInstance", json!({"definition_key": "one", "business_key": "k"}));
    }
    site.cluster.kill(1);
    let [one, other] = callers.map(|it| it.good("ActivateJobs", json!({"job_type": "pay", "worker": "w", "wait_ms": 30_000}))["jobs"][0].take());
    assert_ne!(
        text(&one["idempotency_key"]),
        text(&other["idempotency_key"]),
        "a bank that serves both must pay both"
    );
}

#[test]
fn a_node_has_not_caught_up_while_another_tenant_is_not_ready() {
    let site = Site::start(1, B);
    let wait = |timeout: &str| {
        let output = Command::new(server_binary())
            .args(["cluster", "wait", "--caught-up", "--timeout", timeout])
            .envs([("QUORATE_ENDPOINT", site.url(1)), ("QUORATE_TOKEN", root_token(""))])
            .env("QUORATE_AUTHORITY", site.file("authority.pem"))
            .output();
        output.unwrap().status.success()
    };
    assert!(wait("60s"));
    site.cluster.kill(1);
    site.configure(1, &format!("{B}\n[tenants.b.limits]\ndisk_free_bytes_min = {}", 1_u64 << 60));
    site.cluster.spawn(1);
    for caller in ["", "b"].map(|it| site.at(1, &root_token(it))) {
        wait_for("the tenant serves", || caller.code("WhoAmI", json!({})) == "OK");
    }
    assert!(!wait("1s"));
}

#[test]
fn a_node_that_lacks_a_tenant_is_not_ready_and_does_not_count_for_it() {
    let site = Site::start(3, B);
    let (operator, tenant) = (site.root(), site.at(1, &root_token("b")));
    wait_for("the tenant serves", || tenant.code("ListDefinitions", json!({})) == "OK");
    site.cluster.kill(3);
    site.cluster.wipe(3);
    site.configure(3, "");
    site.cluster.spawn(3);
    let third = site.at(3, &root_token(""));
    wait_for("it serves", || third.code("ListDefinitions", json!({})) == "OK");
    assert!(site.admin(3, "/health/ready", "-").contains("lacks a tenant"));
    assert!(site.admin(3, "/metrics", &root_token("")).contains("quorate_tenants_missing 1"));
    let is_drained = || operator.good("GetStatus", json!({}))["nodes"][2]["drained"] == true;
    wait_for("it gives its leaderships away", is_drained);
    let backup = backup(&site, 3, "1s");
    assert!(String::from_utf8_lossy(&backup.stderr).contains("the tenant `b`"), "{backup:?}");
    for method in ["DrainNode", "RemoveNode"] {
        wait_for("it is refused for the tenant", || {
            operator.call(method, json!({"node_id": 2})).unwrap_err().message.contains("tenant `b`")
        });
    }

    site.cluster.kill(3);
    let config = std::fs::read_to_string(site.cluster.config(3)).unwrap();
    let config = config.replace("[cluster]", "[cluster]\nremoved_tenants = ['b']");
    std::fs::write(site.cluster.config(3), config).unwrap();
    site.cluster.spawn(3);
    site.wait_ready(3);
}
