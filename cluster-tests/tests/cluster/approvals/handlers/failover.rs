//! Leaders die while handlers are called.

use std::collections::BTreeSet;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use cluster_tests::{ledger, rest};
use rustix::process::Signal;

use super::*;

fn three_nodes(party: &ThirdParty, timeout_ms: u64) -> Own {
    let settings = Settings::quick(3).partitions(1).with("raft", "balance_ms", 0);
    own_cluster(settings.endpoint("endpoints.erp", &party.url()).with(
        "endpoints.erp",
        "timeout_ms",
        timeout_ms,
    ))
}

fn leader() -> u64 {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    wait_for("a leader", || runtime.block_on(cluster().leader(0)))
}

/// Kills a node, and starts it again once another one leads.
fn replace(node: u64) {
    cluster().kill(node);
    leader();
    cluster().spawn(node);
    cluster().wait_ready();
}

/// Bob submits `n2` at a node, in the background. If he `insists`, he repeats the request until it is done.
fn submit_at(case: &Case, node: u64, insists: bool) -> JoinHandle<()> {
    let url = format!("{}/v1/tasks/{}/complete", cluster().rest(node), case.key("n2", ""));
    let body = json!({"operator": operator("bob"), "request_id": uuid::Uuid::now_v7()});
    std::thread::spawn(move || {
        wait_for("the submit", || {
            (rest::post(&url, &body).is_ok_and(|it| it.status == 200) || !insists).then_some(())
        })
    })
}

#[test]
fn s1_18_s1_30_x_06_a_try_outlives_the_leader_that_lost_its_submit() {
    let _own = three_nodes(&ERP, 60_000);
    let (case, gate, first) =
        (behind_n1("x-06", &handler(SUBMIT, RESERVES)), hold(&ERP, "x-06", "try"), leader());
    let lost = submit_at(&case, first, false);
    arrived(&ERP, "x-06", 1);
    replace(first);
    lost.join().unwrap();
    drop(gate);
    let record = case.dispatch("reserved");
    assert!(
        case.nodes() == ["n2"] && record["attempts"] == 1,
        "it was executed and is not confirmed"
    );
    replace(leader());
    assert_eq!(case.dispatch("reserved"), record);
    let asked = tries("x-06");
    assert!(
        asked.len() >= 2 && ledger::effects(&asked).len() == 1,
        "the next leader calls under the same key"
    );
    good(case.submit(json!({})));
    assert_eq!(
        (case.rest(), tries("x-06").len()),
        (vec!["confirmed".to_owned(), "delivered".to_owned()], asked.len())
    );
}

#[test]
fn s1_34_the_late_answer_of_an_old_leader_is_refused() {
    let _own = three_nodes(&ERP, 60_000);
    let (case, gate, old) =
        (behind_n1("s1-34", &handler(SUBMIT, "")), hold(&ERP, "s1-34", "try"), leader());
    let submit = submit_at(&case, old, false);
    arrived(&ERP, "s1-34", 1);
    cluster().signal(old, Signal::STOP);
    // The old leader will find a yes, and the new one gets a no.
    ERP.on("s1-34", |_| strong());
    drop(gate);
    arrived(&ERP, "s1-34", 2);
    cluster().signal(old, Signal::CONT);
    submit.join().unwrap();
    cluster().wait_ready();
    assert_eq!(
        (case.rest(), case.trace("dispatch.reserved").len()),
        (vec!["strong_blocked".to_owned()], 0)
    );
    assert_eq!(case.nodes(), ["n2"]);
}

#[test]
fn x_04_compensation_goes_on_in_reverse_order_after_a_crash() {
    let _own = three_nodes(&ERP, 60_000);
    let mut draft = Draft::new("x-04")
        .node(&person("n1", "ann", ""))
        .node(&person("n2", "bob", ""))
        .end("done");
    for id in ["a", "b", "c"] {
        draft = draft.node(&format!(
            r#"<serviceTask id="{id}" quorate:endpoint="erp"/><association sourceRef="on-{id}" targetRef="undo-{id}"/>
            <boundaryEvent id="on-{id}" attachedToRef="{id}"><compensateEventDefinition/></boundaryEvent>
            <serviceTask id="undo-{id}" isForCompensation="true" quorate:endpoint="erp"/>"#
        ));
    }
    let case = Case::start(&draft.path("start -> n1 -> a -> b -> c -> n2 -> done"));
    case.walk(&["n1"]);
    case.reaches("n2");
    let gate = hold(&ERP, "x-04", "call");
    good(case.back("n2", "bob", "n1"));
    gate.send(()).unwrap();
    arrived(&ERP, "x-04", 5);
    replace(leader());
    drop(gate);
    let calls = case.told();
    assert_eq!(
        ledger::effects(&calls).iter().map(|it| it.text("node_id")).collect::<Vec<_>>(),
        ["a", "b", "c", "undo-c", "undo-b", "undo-a"]
    );
}

/// Runs the flow, and kills the leader once `position` entries follow that of the start. Until then each
/// call waits for its turn, so that the log grows by one entry at a time. Returns where the leader was
/// killed; none if the flow has no such position.
fn run_and_kill(party: &ThirdParty, id: &str, position: u64, has_faults: bool) -> Option<u64> {
    let (turn, gate) = mpsc::sync_channel::<()>(0);
    let (gate, known) = (Mutex::new(gate), Mutex::new(BTreeSet::new()));
    party.on(id, move |call| {
        let _open = gate.lock().unwrap().recv();
        let mut known = known.lock().unwrap();
        let fails = known.insert(call.key().to_owned()) && has_faults;
        if fails {
            [Reaction::Hang, Reaction::Reset, broken()][(known.len() + position as usize) % 3]
                .clone()
        } else {
            PASS
        }
    });
    let handlers = handler(SUBMIT, &format!(r#"{RESERVES} retries="3""#))
        + &handler("process.finished", r#"pause="PT0.1S""#);
    let draft = Draft::new(id)
        .node(&person("n2", "bob", ""))
        .node(r#"<serviceTask id="pay" quorate:endpoint="erp" quorate:attempts="9"/>"#);
    let case = Case::start(&having(
        draft.timer("wait", "PT0.2S").end("done").path("start -> n2 -> pay -> wait -> done"),
        &handlers,
    ));
    let index = || {
        good(get(&format!("/v1/instances/{}", case.instance)))["position"]["index"]
            .as_u64()
            .unwrap()
    };
    let is_over =
        || !case.outcome().is_null() && good(get("/v1/dispatches"))["dispatches"] == json!([]);
    let (first, node, mut opened_at) = (index(), leader(), None);
    let submit = (position > 0).then(|| submit_at(&case, node % 3 + 1, true));
    let reached = wait_for("the position", || {
        let (is_over, at) = (is_over(), index() - first);
        if at < position && opened_at != Some(at) && turn.try_send(()).is_ok() {
            opened_at = Some(at);
        }
        (at >= position || is_over).then_some(at)
    });
    cluster().kill(node);
    drop(turn);
    // Every other new leader finds the third party down.
    let is_down = has_faults && position.is_multiple_of(2);
    is_down.then(|| party.go_down());
    replace(node);
    is_down.then(|| party.come_up());
    submit.unwrap_or_else(|| submit_at(&case, node, true)).join().unwrap();
    wait_for("the flow ends", || is_over().then_some(()));
    let calls = party.calls(id);
    let mut effects: Vec<&str> =
        ledger::effects(&calls).iter().map(|it| it.text("phase")).collect();
    effects.sort_unstable();
    assert_eq!(effects, ["call", "confirm", "notify", "try"], "killed at {reached}: {calls:#?}");
    (reached >= position).then_some(reached)
}

/// Returns the number of positions.
fn kill_at_every_position(has_faults: bool) -> u64 {
    let party = ThirdParty::start();
    let _own = three_nodes(&party, if has_faults { 400 } else { 60_000 });
    let mut position = 0;
    for run in 0..100 {
        match run_and_kill(&party, &format!("flow-{run}"), position, has_faults) {
            None => return position,
            // If a timer has carried the log past the position, it is tried again. With faults, timeouts and
            // retries write at the same moment, so some positions can only be passed.
            Some(reached) => position += u64::from(reached == position || has_faults),
        }
    }
    panic!("position {position} was never met");
}

#[test]
fn each_effect_is_there_once_wherever_the_leader_is_killed() {
    assert!(kill_at_every_position(false) >= 7);
}

#[test]
fn the_same_with_a_third_party_that_acts_and_then_fails_or_is_down() {
    assert!(kill_at_every_position(true) >= 13);
}

/// The third party goes down before a submit, and the leader dies. `outage` gets the instance and the moment
/// of the submit, and returns when the third party shall come back.
fn gets_everything_once_after(pause: &str, outage: impl FnOnce(&Case, Instant)) {
    let party = ThirdParty::start();
    let _own = three_nodes(&party, 5_000);
    party.on("outage", |_| weak());
    let options = format!(r#"{RESERVES} pause="{pause}""#);
    let case = behind_n1("outage", &handler("task.before_submit, task.submitted", &options));
    let token = case.submit(json!({})).json["ack_token"].take();
    party.go_down();
    good(case.submit(json!({"ack_token": token})));
    let since = Instant::now();
    replace(leader());
    outage(&case, since);
    party.come_up();
    assert_eq!(case.rest(), ["confirmed", "delivered", "delivered"]);
    assert_eq!(words(&party.calls("outage"), "phase"), ["try", "confirm", "notify"]);
}

#[test]
fn a_third_party_that_is_down_for_ten_attempts_gets_everything_once() {
    gets_everything_once_after("PT0.001S", |case, _| {
        wait_for("ten attempts have failed", || {
            let has_failed =
                |it: &Value| it["state"] == "paused" && it["attempts"].as_u64() >= Some(10);
            case.dispatches().as_array()?.iter().any(has_failed).then_some(())
        });
    });
}

/// Nodes do not follow a clock that jumps, so these minutes have to pass.
#[test]
#[ignore = "long run"]
fn long_a_third_party_that_is_down_for_minutes_gets_everything_once() {
    // The eleventh attempt comes after 144 seconds.
    gets_everything_once_after("PT0.1S", |_, since| {
        std::thread::sleep(Duration::from_secs(140).saturating_sub(since.elapsed()));
    });
}
