//! An operator drains a node, and moves a leadership, and replaces a node.

use super::*;

const TENANT: &str = "[tenants.b.access]\nroot_token_file = '@/b'";

fn leaders(status: &Value) -> Vec<u64> {
    let partitions = status["partitions"].as_array().unwrap();
    partitions.iter().map(|it| it["leader"].as_u64().unwrap_or(0)).collect()
}

#[test]
fn a_drain_and_a_transfer_hold_against_the_balancer() {
    let cluster = Cluster::start_with(Settings::quick(3).with("raft", "balance_ms", 50));
    let third = Caller(RUNTIME.block_on(cluster.client_of(3)));
    let now = || leaders(&third.good("GetStatus", json!({})));
    let drain =
        |node: u64, undo: bool| third.call("DrainNode", json!({"node_id": node, "undo": undo}));
    let transfer = |to: u64| third.call("TransferLeader", json!({"partition": 0, "to": to}));
    let refusal = |answer: Result<Value, Error>| answer.unwrap_err().message.clone();
    // A busy machine may cause an election, so only the log says what a balancer has given to node 1.
    let moves_by = |node| {
        let is_move = |it: &&str| it.contains("leadership_moves") && it.contains(r#""to":1"#);
        cluster.printed(node).lines().filter(is_move).count()
    };
    wait_for("the preferred nodes lead", || now() == [1, 2]);
    transfer(2).unwrap();
    let moves = moves_by(2);
    assert_eq!(leaders(&transfer(1).unwrap())[0], 1);
    wait_for("the log has the move", || moves_by(2) > moves);

    let status = drain(1, false).unwrap();
    let (first, moves) = (&status["nodes"][0], [2, 3].map(moves_by));
    assert!(!leaders(&status).contains(&1) && first["drained"] == true, "{status}");
    assert!(first["version"] == status["version"] && first["started_at"].is_string());
    assert!(first["disk_free_bytes"].as_u64().unwrap() <= first["disk_bytes"].as_u64().unwrap());
    assert!(refusal(transfer(1)).contains("is drained"));
    assert_eq!(leaders(&drain(2, false).unwrap()), [3, 3]);
    assert!(refusal(drain(3, false)).contains("every other node is drained"));
    assert_eq!(drain(4, false).unwrap_err().code, "MEMBER_NOT_FOUND");
    drain(2, true).unwrap();
    wait_for("node 2 leads again", || now()[1] == 2);
    assert_eq!([2, 3].map(moves_by), moves);

    assert_eq!(leaders(&transfer(2).unwrap())[0], 2);
    drain(1, true).unwrap();
    let moves = moves_by(2);
    // In this time the balancer looks thirty times, and hears that node 1 may lead.
    std::thread::sleep(Duration::from_millis(1_500));
    assert_eq!(moves_by(2), moves);

    drain(1, false).unwrap();
    drain(2, false).unwrap();
    cluster.kill(3);
    let second = Caller(RUNTIME.block_on(cluster.client_of(2)));
    second
        .good("SetPreference", json!({"user": "ann", "name": "a drained node leads", "value": 1}));
    wait_for("node 3 is missed", || {
        second
            .call("DrainNode", json!({"node_id": 1}))
            .is_err_and(|it| it.message.contains("no majority"))
    });
    assert!(refusal(second.call("TransferLeader", json!({"to": 3}))).contains("can't be reached"));
    cluster.kill(1);
    cluster.spawn(1);
    wait_for("a restart ends the drain", || {
        leaders(&second.good("GetStatus", json!({}))) == [1, 1]
    });
}

#[test]
fn the_drain_of_the_server_holds_for_its_tenants_and_is_audited() {
    let site = Site::start(3, TENANT);
    let (operator, tenant) = (site.caller("olga", "operate"), site.at(2, &root_token("b")));
    let led = |who: &Caller| leaders(&who.good("GetStatus", json!({})));
    wait_for("each begins at another node", || {
        led(&operator)[..2] == [1, 2] && led(&tenant)[0] == 2
    });
    tenant.good("DrainNode", json!({"node_id": 2}));
    assert_eq!(operator.good("GetStatus", json!({}))["nodes"][1]["drained"], false);
    tenant.good("DrainNode", json!({"node_id": 2, "undo": true}));
    wait_for("node 2 leads again", || led(&tenant)[0] == 2);

    operator.good("DrainNode", json!({"node_id": 2}));
    wait_for("the tenant follows", || led(&tenant).iter().all(|it| *it != 2));
    assert_eq!(
        tenant.code("DrainNode", json!({"node_id": 2, "undo": true})),
        "OPERATION_NOT_POSSIBLE"
    );
    operator.good("TransferLeader", json!({"partition": 1, "to": 3}));
    let audit = site.audit();
    for entry in ["olga DrainNode OK", "olga TransferLeader OK"] {
        assert!(audit.contains(&entry.to_owned()), "{audit:?}");
    }
}

#[test]
fn a_node_is_replaced_for_all_tenants_over_tls() {
    let site = Site::start(1, TENANT);
    let (operator, tenant) = (site.caller("olga", "operate"), site.at(1, &root_token("b")));
    tenant.deploy(&raise("raise")).unwrap();
    let (instance, _) = ask_for_raise(&tenant, "raise");
    let new = site.cluster.prepare_node();
    let address = site.cluster.peer_address(new);
    let replace = json!({"node_id": 1, "new_node_id": new, "address": address, "wait_ms": 60_000});
    assert_eq!(tenant.code("ReplaceNode", replace.clone()), "OPERATION_NOT_POSSIBLE");

    site.cert(&format!("node {new} --cluster secure"));
    let start = |more: &str| {
        site.cluster.kill(new);
        site.configure(new, more);
        site.cluster.spawn(new);
    };
    let is_refused = |why: &str| {
        let refusal = operator.call("ReplaceNode", replace.clone()).unwrap_err();
        refusal.code == "NODE_UNREACHABLE" && refusal.message.contains(why)
    };
    start("");
    wait_for("a node that lacks a tenant is refused", || is_refused("PEER_OF_ANOTHER_CLUSTER"));
    start(TENANT);
    wait_for("it runs", || site.admin(new, "/health/live", "-").contains("live"));
    assert_eq!(operator.good("ReplaceNode", replace.clone())["nodes"][0]["node_id"], new);
    assert_eq!(site.cluster.wait_end(1, Duration::from_secs(60)).code(), Some(78));
    site.wait_ready(new);
    site.at(new, &root_token("b")).good("GetInstance", json!({"instance_key": instance}));
    let audit = site.at(new, &root_token("")).good("ReadAudit", json!({"page_size": 1_000}));
    assert!(audit.to_string().contains("ReplaceNode"), "{audit}");
}

#[test]
fn a_replacement_waits_for_every_tenant_and_can_be_called_off_halfway() {
    let site = Site::start(3, TENANT);
    let (operator, tenant) = (site.root(), site.at(1, &root_token("b")));
    let voters = |who: &Caller| {
        let status = who.good("GetStatus", json!({}));
        let replicas = status["partitions"][0]["replicas"].as_array().unwrap().iter();
        Vec::from_iter(replicas.filter(|it| it["voter"] == true).map(|it| it["node_id"].clone()))
    };
    site.cluster.kill(3);
    let new = site.cluster.prepare_node();
    site.cert(&format!("node {new} --cluster secure"));
    // At first the new node can't call the others, so it does not catch up.
    site.configure(new, TENANT);
    let mut config = std::fs::read_to_string(site.cluster.config(new)).unwrap();
    for peer in 1..=3 {
        config = config.replace(&site.cluster.peer_address(peer), &format!("127.0.0.1:{peer}"));
    }
    std::fs::write(site.cluster.config(new), config).unwrap();
    site.cluster.spawn(new);
    let replace =
        json!({"node_id": 3, "new_node_id": new, "address": site.cluster.peer_address(new)});
    wait_for("it begins", || operator.call("ReplaceNode", replace.clone()).is_ok());
    // Then it can, but it lacks the tenant.
    site.cluster.kill(new);
    site.configure(new, "");
    site.cluster.spawn(new);
    wait_for("it votes for the server itself", || voters(&operator) == [1, 2, 4]);
    assert_eq!(voters(&tenant), [1, 2, 3]);
    assert_eq!(operator.good("GetStatus", json!({}))["nodes"][3]["joining"], true);

    let status = operator.good("RemoveNode", json!({"node_id": new, "wait_ms": 60_000}));
    assert_eq!(status["nodes"].as_array().unwrap().len(), 3, "{status}");
    assert_eq!([voters(&operator), voters(&tenant)], [[1, 2, 3], [1, 2, 3]]);
}
