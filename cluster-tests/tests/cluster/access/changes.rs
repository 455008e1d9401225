//! The stream of changes: who hears of what, and how it goes on.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};

use quorate_client::ChangeStream;

use super::*;

struct Watch {
    stream: ChangeStream,
    last: v1::Changes,
}

impl Watch {
    fn open(caller: &Caller, cursor: Option<&str>) -> Self {
        let stream = RUNTIME.block_on(caller.0.watch_changes(cursor.map(str::to_owned))).unwrap();
        let mut watch = Self { stream, last: Default::default() };
        watch.receive().unwrap();
        watch
    }

    fn receive(&mut self) -> Result<(), Error> {
        let next =
            async { tokio::time::timeout(Duration::from_secs(30), self.stream.receive()).await };
        self.last = RUNTIME.block_on(next).expect("a message comes in time")?;
        Ok(())
    }

    /// The instances of the next messages, until one of them has `last`.
    #[track_caller]
    fn until(&mut self, last: &Value) -> BTreeSet<String> {
        let mut heard = BTreeSet::new();
        wait_for("the instance is announced", || {
            self.receive().unwrap();
            assert!(!self.last.missed);
            heard.extend(self.last.instance_keys.iter().map(i64::to_string));
            heard.contains(text(last))
        });
        heard
    }

    /// The code with which it ends.
    fn end(&mut self) -> String {
        let mut end = Ok(());
        wait_for("the stream ends", || {
            end = self.receive();
            end.is_err()
        });
        end.unwrap_err().code.clone()
    }
}

fn keys<const N: usize>(all: [&Value; N]) -> BTreeSet<String> {
    all.map(|it| text(it).to_owned()).into()
}

#[test]
fn a_person_hears_of_their_own_instances_until_their_credentials_end() {
    let site = Site::start(1, "");
    let root = site.root();
    let open = Draft::new("open").node(r#"<userTask id="a"/>"#).end("z").path("start -> a -> z");
    for draft in [raise("raise"), open] {
        root.deploy(&draft).unwrap();
    }
    let token = site.token("eve", "");
    let callers = [site.at(1, &token), site.caller("ann", ""), site.caller("reader", "see:raise")];
    let mut all = callers.each_ref().map(|it| Watch::open(it, None));
    let (private, task) = ask_for_raise(&root, "raise");
    assert_eq!(all[1].until(&private), keys([&private]));
    assert_eq!(all[2].until(&private), keys([&private]));
    root.good("ReassignTask", json!({"task_key": task, "to": "carl", "reason": "r"}));
    assert_eq!(all[1].until(&private), keys([&private]));

    // Anybody may claim this work. So eve hears that it is gone, and then no more.
    let (public, task) = ask_for_raise(&root, "open");
    let eve = &mut all[0];
    assert_eq!(eve.until(&public), keys([&public]));
    callers[1].good("ClaimTask", json!({"task_key": task}));
    assert_eq!(eve.until(&public), keys([&public]));
    callers[1].good("CompleteTask", json!({"task_key": task}));
    let mark = root.good("StartInstance", json!({"definition_key": "raise", "initiator": "eve"}));
    assert_eq!(eve.until(&mark["instance_key"]), keys([&mark["instance_key"]]));

    let more = Vec::from_iter((1..32).map(|_| Watch::open(&callers[0], None)));
    let open = format!("-m 1 --oauth2-bearer {token} {}/v1/changes", site.url(1));
    wait_for("one more is refused", || site.curl(&open).contains("OVERLOADED"));
    drop(more);
    wait_for("there is room again", || site.curl(&open).contains("data:"));
    site.revoke(&token);
    root.good("StartInstance", json!({"definition_key": "raise", "initiator": "eve"}));
    assert_eq!(eve.receive().unwrap_err().code, "UNAUTHENTICATED");
}

#[test]
fn a_stream_outlives_a_leader_and_goes_on_at_another_node() {
    let cluster = Cluster::start(3);
    let at = |node| Caller(RUNTIME.block_on(cluster.client_of(node)));
    let third = at(3);
    third.deploy(&raise("raise")).unwrap();
    let start = |number: usize| {
        let request = json!({"definition_key": "raise", "business_key": format!("k{number}")});
        third.good("StartInstance", request)["instance_key"].take()
    };
    let (mut watch, since) = (Watch::open(&at(2), None), Instant::now());
    let cursor = watch.last.cursor.clone();
    let mut started = BTreeSet::from_iter((0..20).map(|it| text(&start(it)).to_owned()));
    cluster.kill(1);
    started.extend((20..40).map(|it| text(&start(it)).to_owned()));
    let (mut heard, mut messages) = (BTreeSet::new(), 0);
    wait_for("all are announced", || {
        watch.receive().unwrap();
        heard.extend(watch.last.instance_keys.iter().map(i64::to_string));
        messages += 1;
        heard == started
    });
    assert!(messages <= 1 + since.elapsed().as_millis() / 200);

    let resumed = |cursor: &str| Watch::open(&third, Some(cursor)).last;
    wait_for("it catches up", || resumed(&cursor).instance_keys.len() == started.len());
    assert!(resumed("c1-ffffff-ffffff").missed && resumed("c1-1").missed);
    let one = start(40);
    let mut curl = Command::new("curl");
    curl.args([
        "-sN",
        "-m",
        "30",
        "--noproxy",
        "*",
        "-H",
        &format!("Last-Event-ID: {}", watch.last.cursor),
    ]);
    curl.arg(format!("{}/v1/changes?cursor={cursor}", cluster.rest(3)));
    let mut curl = Helper(curl.stdout(Stdio::piped()).spawn().unwrap());
    let lines = BufReader::new(curl.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let lines = Vec::from_iter(lines.take(3));
    let data: Value = lines[2].strip_prefix("data: ").unwrap().parse().unwrap();
    assert_eq!(lines[1], format!("id: {}", text(&data["cursor"])));
    assert!(data["instance_keys"] == json!([one]) || data["instance_keys"] == json!([]), "{data}");

    assert!(cluster.stop(2).success());
    assert!(["NODE_NOT_READY", "UNAVAILABLE"].contains(&&*watch.end()));
    assert!(!cluster.printed(2).contains("connections_cut"));
}
