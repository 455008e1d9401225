//! `quorate export` and `quorate import` against running servers.

mod own;

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};

use cluster_tests::models::{Draft, two_steps};
use cluster_tests::{Cluster, Load, Settings, server_binary, take_turn};
use serde_json::{Value, json};

const AT: &str = "2025-03-03T08:00:00Z";

/// A cluster, and the command line for it.
struct Place(Cluster);

/// How a command has ended, and the objects that it has printed.
struct Ended {
    exit: Option<i32>,
    printed: Vec<Value>,
    talk: String,
}

impl Place {
    fn start(nodes: usize, partitions: u16) -> Self {
        Self(Cluster::start_with(Settings::quick(nodes).partitions(partitions)))
    }

    /// Begins a command, whose arguments are separated by blanks, and feeds it.
    fn spawn(&self, arguments: &str, input: &str) -> Child {
        let endpoints = Vec::from_iter(self.0.ids().map(|it| self.0.endpoint(it))).join(",");
        let mut command = Command::new(server_binary());
        command.args(arguments.split(' ')).args(["-o", "json", "--timeout", "120s"]);
        command.env("QUORATE_ENDPOINT", endpoints).stdin(Stdio::piped());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (mut pipe, input) = (child.stdin.take().unwrap(), input.to_owned());
        // A command that is killed reads no more.
        std::thread::spawn(move || pipe.write_all(input.as_bytes()).ok());
        child
    }

    fn run(&self, arguments: &str, input: &str) -> Ended {
        ended(self.spawn(arguments, input))
    }

    #[track_caller]
    fn ask(&self, arguments: &str) -> Value {
        let mut ended = self.run(arguments, "");
        assert_eq!(ended.exit, Some(0), "{arguments}: {}", ended.talk);
        ended.printed.remove(0)
    }

    #[track_caller]
    fn call(&self, method: &str, request: Value) -> Value {
        self.ask(&format!("call {method} {request}"))
    }

    fn deploy(&self, (name, content): (String, Vec<u8>)) {
        let file = self.0.folder().join(name);
        std::fs::write(&file, content).unwrap();
        self.ask(&format!("deploy {}", file.display()));
    }

    fn instances(&self) -> Vec<Value> {
        all(&self.ask("instance list --limit 1000")["instances"]).to_vec()
    }
}

fn ended(child: Child) -> Ended {
    let output = child.wait_with_output().unwrap();
    let printed = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    let talk = String::from_utf8_lossy(&output.stderr).into_owned();
    Ended { exit: output.status.code(), printed: printed.map(Result::unwrap).collect(), talk }
}

impl Ended {
    /// The result for an old id or a file.
    #[track_caller]
    fn of(&self, id: &str) -> &Value {
        let found = self.printed.iter().find(|it| it["id"] == id);
        found.unwrap_or_else(|| panic!("{id} is not in {:?}: {}", self.printed, self.talk))
    }

    /// The state of each line, or its code if it has one.
    fn fates(&self) -> Vec<&str> {
        self.printed.iter().filter_map(|it| it["code"].as_str().or(it["state"].as_str())).collect()
    }

    fn count(&self, state: &str) -> u64 {
        self.printed.last().unwrap()[state].as_u64().unwrap()
    }
}

fn all(list: &Value) -> &[Value] {
    list.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// One member of each entry of a list.
fn each<'a>(list: &'a Value, name: &str) -> Vec<&'a str> {
    all(list).iter().map(|it| it[name].as_str().unwrap()).collect()
}

fn key_of(result: &Value) -> &str {
    result["instance_key"].as_str().unwrap_or_else(|| panic!("{result} has no key"))
}

fn file(draft: &Draft, version: u32) -> Value {
    let (name, content) = draft.file();
    let definitions = json!([{"key": name.trim_end_matches(".bpmn"), "version": version}]);
    let text = String::from_utf8(content).unwrap();
    json!({"type": "file", "name": name, "text": text, "definitions": definitions})
}

/// An instance of [`two_steps`] in which ann has approved, and which waits for bob.
fn half_way(id: &str, key: &str, version: u32) -> Value {
    let past = |id, node| json!({"id": id, "node": node, "began_at": AT, "ended_at": AT});
    let mut first = past("2", "first");
    first["task"] = json!({"assignee": "ann", "decision": "approve", "opinion": "fine"});
    json!({
        "type": "instance", "id": id, "definition": {"key": key, "version": version},
        "business_key": format!("b-{id}"), "initiator": "ines", "started_at": AT,
        "past": [past("1", "start"), first],
        "open": [{"id": "3", "node": "second", "began_at": AT, "task": {"assignee": "bob"}}],
    })
}

fn whole(lines: &[Value]) -> String {
    let header = json!({"type": "header", "form": 1, "source": "old"});
    let instances = lines.iter().filter(|it| it["type"] == "instance").count();
    let end = json!({"type": "end", "instances": instances});
    [header].iter().chain(lines).chain([&end]).map(|it| format!("{it}\n")).collect()
}

#[test]
fn a_dry_run_says_what_an_import_then_does_once_for_each_old_id() {
    let place = Place::start(1, 2);
    let (mut twin, mut unknown) = (half_way("2", "leave", 3), half_way("5", "leave", 3));
    (twin["business_key"], twin["past"][1]["task"]["decision"]) = ("b-1".into(), Value::Null);
    unknown["colour"] = "red".into();
    let mut lines = vec![
        json!({"type": "directory", "people": [{"id": "ann"}, {"id": "bob"}]}),
        file(&two_steps("leave"), 3),
        file(&two_steps("broken").path("done -> nowhere"), 1),
        half_way("1", "leave", 3),
        half_way("3", "broken", 1),
        half_way("4", "leave", 2),
        unknown,
        json!("no object"),
    ];
    let invalid = "DEFINITION_INVALID";
    let mut fates = ["imported", "imported", invalid, "imported", invalid].to_vec();
    fates.extend(["DEFINITION_NOT_FOUND", "LINE_INVALID", "LINE_INVALID"]);
    let tried = place.run("import - --dry-run", &whole(&lines));
    assert_eq!((tried.exit, tried.fates()), (Some(1), fates.clone()), "{}", tried.talk);
    let waits = json!([{"id": "1", "node": "second", "kind": "task", "users": ["bob"]}]);
    assert_eq!(tried.of("1")["waits"], waits);
    assert_eq!(place.ask("definition list")["definitions"], json!([]));
    assert_eq!(place.call("ListDirectory", json!({}))["people"], json!([]));

    let saved = format!("\u{feff}{}", whole(&lines).replace('\n', "\r\n\r\n").trim_end());
    let done = place.run("import -", &saved);
    assert_eq!((done.fates(), &done.of("1")["waits"]), (fates, &waits));
    assert_eq!(done.of("1")["line"], 9);
    let key = key_of(done.of("1"));
    assert_eq!(key_of(&place.ask("instance find 1")["instances"][0]), key);
    let instance = place.ask(&format!("instance get {key}"));
    assert_eq!(
        (&instance["imported"]["source"], &instance["imported"]["id"]),
        (&"old".into(), &"1".into())
    );
    let partition = key.parse::<u64>().unwrap() >> 55;
    let feed = place.ask(&format!("feed --partition {partition}"));
    assert_eq!(each(&feed["entries"], "kind"), ["instance.imported"]);
    place.ask(&format!("task complete --instance {key} --node second --user bob"));
    let trace = place.ask(&format!("instance trace {key}"));
    let votes = all(&trace["entries"]).iter().filter(|it| it["kind"] == "task.completed");
    assert_eq!(Vec::from_iter(votes.map(|it| it["imported"] == true)), [true, false]);

    lines.truncate(4);
    lines.push(twin);
    let again = place.run("import -", &whole(&lines));
    assert_eq!(again.fates(), ["unchanged", "unchanged", invalid, "unchanged", "imported"]);
    assert!(each(&again.of("2")["notices"], "code").contains(&"BUSINESS_KEY_SHARED"));
    let done = place.call("ListDone", json!({"user": "ann"}));
    let unknown = all(&done["items"]).iter().filter(|it| it["verdict_unknown"] == true);
    assert_eq!(Vec::from_iter(unknown.map(key_of)), [key_of(again.of("2"))]);
    // Other business keys lead to other partitions.
    for other in ["a", "b", "c", "d"] {
        lines[3]["business_key"] = other.into();
        let changed = place.run("import -", &whole(&lines[3..4]));
        assert_eq!((changed.fates(), key_of(changed.of("1"))), (vec!["IMPORTED_BEFORE"], key));
    }
    assert_eq!(place.instances().len(), 2);

    for wrong in ["import - --map leaf=1", "import - --map leave:2=7"] {
        assert_eq!(place.run(wrong, &whole(&[half_way("4", "leave", 2)])).exit, Some(3));
    }
    let mapped = place.run("import - --map leave:2=1", &whole(&[half_way("4", "leave", 2)]));
    assert_eq!((mapped.exit, mapped.fates()), (Some(0), vec!["imported"]));
    let cut = place.run("import -", whole(&lines[..2]).rsplit_once('{').unwrap().0);
    assert!(cut.exit == Some(1) && cut.talk.contains("FILE_INCOMPLETE"), "{}", cut.talk);
    let wide = place.run("import -", "{\0\"\0");
    assert!(wide.exit == Some(2) && wide.talk.contains("UTF-16"), "{}", wide.talk);
}

#[test]
fn old_versions_displace_nothing_and_start_nothing() {
    let place = Place::start(1, 2);
    let version = |name: &str| two_steps("leave").node(&format!("<!-- {name} -->"));
    place.deploy(version("in use").file());
    let cycle = "<timerEventDefinition><timeCycle>R/PT1S</timeCycle></timerEventDefinition>";
    let nightly = two_steps("nightly")
        .node(&format!(r#"<startEvent id="night">{cycle}</startEvent>"#))
        .path("night -> first");
    let lines = whole(&[file(&version("one"), 1), file(&version("two"), 2), file(&nightly, 1)]);
    let done = place.run("import -", &lines);
    assert_eq!(done.exit, Some(0), "{}", done.talk);
    let notices = done.printed.iter().flat_map(|it| each(&it["notices"], "code"));
    assert_eq!(Vec::from_iter(notices), ["NEWEST_KEPT", "SWITCHED_OFF"]);
    let again = place.run("import -", &lines);
    assert_eq!(again.fates(), ["unchanged"; 3]);
    assert_eq!(again.printed[1]["versions"][0]["version_here"], 3);
    let newest = place.call("GetDefinition", json!({"definition_key": "leave"}));
    assert!(newest["definition"]["version"] == 4 && newest["xml"].to_string().contains("in use"));
    assert_eq!(place.ask("definition get nightly")["definition"]["switched_off"], true);
}

#[test]
fn a_timer_start_that_became_due_during_the_move_fires() {
    let place = Place::start(1, 1);
    let wait = "<timerEventDefinition><timeDuration>P30D</timeDuration></timerEventDefinition>";
    let review = two_steps("review")
        .node(&format!(r#"<startEvent id="due">{wait}</startEvent>"#))
        .path("due -> first");
    let times = json!({
        "type": "timer_start", "definition": "review", "version": 1, "switched_off": false,
        "timers": [{"node": "due", "due": AT, "repeats_left": 0}],
    });
    let done = place.run("import -", &whole(&[file(&review, 1), times]));
    assert_eq!(done.fates(), ["imported"; 2], "{}", done.talk);
    let has_fired = async || (place.instances().len() == 1).then_some(());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(cluster_tests::eventually("a start", has_fired));
}

#[test]
fn two_imports_at_once_go_on_after_kills_and_take_each_instance_once() {
    const COUNT: usize = 420;
    take_turn(Load::Heavy);
    let place = Place::start(3, 2);
    let instances = (0..COUNT).map(|number| {
        let mut line = half_way(&number.to_string(), "leave", 1);
        // Without one, nothing but the old id tells a repeat.
        line.as_object_mut().unwrap().remove("business_key");
        line
    });
    let lines = whole(&Vec::from_iter([file(&two_steps("leave"), 1)].into_iter().chain(instances)));
    let mut first = place.spawn("import - --parallel 1", &lines);
    let mut printed = BufReader::new(first.stdout.take().unwrap()).lines();
    let acknowledged: Value = serde_json::from_str(&printed.nth(1).unwrap().unwrap()).unwrap();
    let both = [place.spawn("import -", &lines), place.spawn("import -", &lines)];
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let leader =
        runtime.block_on(cluster_tests::eventually("a leader", async || place.0.leader(0).await));
    place.0.kill(leader);
    first.kill().and_then(|()| first.wait()).unwrap();

    let [one, other] = both.map(ended);
    for it in [&one, &other] {
        assert_eq!(it.exit, Some(0), "{}", it.talk);
        assert_eq!(it.count("imported") + it.count("unchanged"), COUNT as u64);
    }
    assert_eq!(
        (&one.of("0")["state"], key_of(one.of("0"))),
        (&"unchanged".into(), key_of(&acknowledged))
    );
    for id in (0..COUNT).map(|it| it.to_string()) {
        assert_eq!(key_of(one.of(&id)), key_of(other.of(&id)));
    }
    assert_eq!(place.instances().len(), COUNT);
}

#[test]
fn an_instance_that_retention_has_removed_does_not_come_back() {
    let place = Place::start(1, 1);
    let kept = r#"<extensionElements><quorate:policies keepFinished="P1D"/></extensionElements>"#;
    let mut line = half_way("1", "leave", 1);
    let mut last = line["open"].take()[0].take();
    (last["ended_at"], line["ended_at"], line["open"]) = (AT.into(), AT.into(), json!([]));
    let end = json!({"id": "4", "node": "done", "began_at": AT, "ended_at": AT});
    line["past"].as_array_mut().unwrap().extend([last, end]);
    let lines = whole(&[file(&two_steps("leave").node(kept), 1), line]);
    assert_eq!(place.run("import -", &lines).of("1")["outcome"], "completed");
    let is_removed = async || place.instances().is_empty().then_some(());
    tokio::runtime::Runtime::new()
        .unwrap()
        .block_on(cluster_tests::eventually("a removal", is_removed));
    assert_eq!(place.run("import -", &lines).fates(), ["unchanged"; 2]);
    assert!(place.instances().is_empty());
}
