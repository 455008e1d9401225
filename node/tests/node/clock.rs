//! The clock that tests move.

use std::net::TcpListener;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::dev::{Dev, END, START, send, text};
use crate::support::Cluster;

const DAY: SignedDuration = SignedDuration::from_hours(24);
const ADVANCE: &str = "clock/advance";
const PAUSE: &str = "<intermediateCatchEvent ID><timerEventDefinition>
    <timeDuration>P1D</timeDuration></timerEventDefinition></intermediateCatchEvent>";

fn time(value: &Value) -> Timestamp {
    text(value).parse().unwrap()
}

fn advance(dev: &Dev, by: &str) -> Timestamp {
    let reply = dev.post(ADVANCE, &json!({"by": by}));
    assert_eq!((&reply["settled"], &reply["open"]), (&json!(true), &json!([])));
    time(&reply["now"])
}

/// When facts of a kind happened, counted from the start of their instance.
fn times(dev: &Dev, instance: &str, kind: &str) -> Vec<SignedDuration> {
    let trace = dev.get(&format!("{instance}/trace"));
    let entries = trace["entries"].as_array().unwrap();
    let found = entries.iter().filter(|it| it["kind"] == kind);
    found.map(|it| time(&it["at"]).duration_since(time(&entries[0]["at"]))).collect()
}

#[test]
fn reminders_deadlines_and_the_timers_behind_them_happen_at_their_own_times() {
    let folder = tempfile::tempdir().unwrap();
    let dev = Dev::start(folder.path(), "");
    let review = r#"<userTask ID quorate:assignee="mia"><extensionElements>
        <quorate:deadline after="P1D" action="remind"/><quorate:deadline after="P2D" action="pass"/>
        </extensionElements></userTask>"#;
    dev.deploy(&[START, ("review", review), ("one", PAUSE), ("two", PAUSE), END]);
    let instance = dev.start_instance();
    let started = time(&dev.get(&instance)["standing"]["started_at"]);
    assert_eq!(time(&dev.get("clock")["next_due"]), started + DAY);

    advance(&dev, "PT23H");
    assert_eq!(times(&dev, &instance, "timer.fired"), []);
    let reply = dev.post(ADVANCE, &json!({"to": (started + DAY * 4).to_string()}));
    assert_eq!((&reply["settled"], &reply["next_due"]), (&json!(true), &Value::Null));
    assert_eq!(times(&dev, &instance, "task.reminded"), [DAY]);
    assert_eq!(times(&dev, &instance, "timer.fired"), [DAY, DAY * 2, DAY * 3, DAY * 4]);
    assert_eq!(dev.get(&instance)["standing"]["outcome"]["class"], "completed");
}

#[test]
fn a_start_timer_that_was_just_deployed_fires_at_each_beat() {
    let folder = tempfile::tempdir().unwrap();
    let dev = Dev::start(folder.path(), "");
    let daily = "<startEvent ID><timerEventDefinition><timeCycle>R/P1D</timeCycle>
        </timerEventDefinition></startEvent>";
    dev.deploy(&[("start", daily), END]);
    advance(&dev, "P5DT1H");
    let listed = dev.get("instances?definition_key=test");
    let starts = listed["instances"].as_array().unwrap().iter().map(|it| time(&it["started_at"]));
    let starts = Vec::from_iter(starts);
    let gaps = Vec::from_iter(starts.windows(2).map(|it| it[1].duration_since(it[0])));
    assert_eq!(gaps, [DAY; 4]);
}

#[test]
fn it_moves_once_for_a_request_and_never_back() {
    let folder = tempfile::tempdir().unwrap();
    let dev = Dev::start(folder.path(), "");
    let request = json!({"by": "P30D", "request_id": Uuid::new_v4().to_string()});
    let first = time(&dev.post(ADVANCE, &request)["now"]);
    let again = time(&dev.post(ADVANCE, &request)["now"]);
    assert!(first > Timestamp::now() + DAY * 29 && again < first + DAY);
    let other = json!({"by": "P1D", "request_id": request["request_id"]});
    assert_eq!(dev.refusal(ADVANCE, &other), "IDEMPOTENCY_CONFLICT");
    for wrong in [
        json!({"to": (first - DAY).to_string()}),
        json!({"by": "-P1D"}),
        json!({"by": "P9000Y"}),
        json!({"by": "P1D", "to": (first + DAY).to_string()}),
    ] {
        assert_eq!(dev.refusal(ADVANCE, &wrong), "INVALID_ARGUMENT", "{wrong}");
    }

    drop(dev);
    let resumed = time(&Dev::start(folder.path(), "").get("clock")["now"]);
    assert!(again <= resumed && resumed < first + DAY, "{resumed}");
}

#[test]
fn it_names_a_handler_that_hangs_or_is_down_and_goes_on() {
    let (folder, silent) =
        (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
    let settings = format!(
        "[outbound]\nallow_networks = ['127.0.0.1/32']\n\
         [endpoints.erp]\nurl = 'http://{}/'\ntimeout_ms = 60000\n",
        silent.local_addr().unwrap()
    );
    let dev = Dev::start(folder.path(), &settings);
    let review = r#"<userTask ID quorate:assignee="mia"><extensionElements>
        <quorate:handler endpoint="erp" events="task.reminded"/>
        <quorate:deadline after="P1D" action="remind"/></extensionElements></userTask>"#;
    dev.deploy(&[START, ("review", review), END]);
    let instance = dev.start_instance();
    let reply = dev.post(ADVANCE, &json!({"by": "P2D", "wait_ms": 500}));
    assert_eq!(reply["settled"], false);
    assert!(text(&reply["open"][0]).contains("call to erp"), "{reply}");
    assert!(time(&reply["now"]) > Timestamp::now() + DAY * 3 / 2);

    drop(silent);
    let reply = dev.post(ADVANCE, &json!({"wait_ms": 60_000}));
    assert_eq!(reply["settled"], true);
    assert!(text(&reply["open"][0]).contains("erp waits for another attempt"), "{reply}");
    assert_eq!(times(&dev, &instance, "task.reminded").len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_other_server_has_it() {
    let mut cluster = Cluster::new(1);
    cluster.start_all().await;
    let address = cluster.node(0).addresses().client.to_string();
    for (verb, path) in [("GET", "clock"), ("POST", ADVANCE)] {
        let address = address.clone();
        let ask = move || send(&address, verb, path, &json!({"by": "P1D"}));
        assert_eq!(tokio::task::spawn_blocking(ask).await.unwrap()["code"], "NO_TEST_CLOCK");
    }
    cluster.stop_all().await;
}
