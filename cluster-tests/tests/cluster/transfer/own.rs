//! An export of our own gives the same answers in an empty server.

use super::*;

/// A numbered request: ann checks, a called process decides, and then a payment is awaited.
fn order() -> (String, Vec<u8>) {
    let (name, content) = Draft::new("order")
        .node(r#"<extensionElements><quorate:policies number="O-{seq:3}"/></extensionElements>"#)
        .node(r#"<userTask id="check" quorate:assignee="ann"/>"#)
        .node(r#"<callActivity id="call" calledElement="inner"/>"#)
        .node(r#"<intermediateCatchEvent id="wait"><messageEventDefinition messageRef="m"/></intermediateCatchEvent>"#)
        .end("done")
        .path("start -> check -> call -> wait -> done")
        .file();
    let message = r#"<message id="m" name="paid" quorate:correlationKey="=bill"/><process "#;
    (name, String::from_utf8(content).unwrap().replace("<process ", message).into_bytes())
}

impl Place {
    /// Lets a person do one of their tasks.
    fn work(&self, user: &str) {
        let person = format!("--user {user} --group staff");
        let inbox = self.ask(&format!("task inbox {person}"));
        let task = each(&inbox["tasks"], "key")[0];
        self.ask(&format!("task complete {task} {person} --decision approve --opinion fine"));
    }

    /// Waits until so many instances stand at a node.
    fn until_at(&self, node: &str, count: usize) {
        let is_there = async || {
            let there = self.instances().iter().filter(|it| it["nodes"] == json!([node])).count();
            (there == count).then_some(())
        };
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(cluster_tests::eventually(node, is_there));
    }

    /// All that is asked of a server, without the positions of its log.
    fn answers(&self) -> Vec<Value> {
        let mut answers = vec![
            self.ask("definition list"),
            self.ask("definition list inner"),
            self.call("ListDirectory", json!({}))["people"].take(),
            self.call("ListCopies", json!({"user": "cy"})),
        ];
        for user in ["ann", "bob"] {
            answers.push(self.ask(&format!("task inbox --user {user} --group staff")));
            answers.push(self.call("ListDone", json!({"user": user})));
        }
        for instance in self.instances() {
            let key = instance["key"].as_str().unwrap();
            answers.extend(["get", "trace"].map(|it| self.ask(&format!("instance {it} {key}"))));
        }
        for answer in answers.iter_mut().filter_map(Value::as_object_mut) {
            answer.retain(|name, _| !name.starts_with("position"));
        }
        answers
    }

    fn export(&self, flags: &str) -> String {
        let file = self.0.folder().join("export.jsonl");
        self.ask(&format!("export {}{flags}", file.display()));
        std::fs::read_to_string(file).unwrap()
    }
}

/// One order waits for its payment, one in the called process, and one for ann.
fn filled() -> Place {
    let place = Place::start(1, 2);
    let people = json!({"type": "directory", "people": [{"id": "cy", "mail": "cy@example.com"}]});
    let foreign = [people, file(&two_steps("inner"), 1), half_way("7", "inner", 1)];
    assert_eq!(place.run("import -", &whole(&foreign)).exit, Some(0));
    place.ask(&format!(
        "task complete --instance {} --node second --user bob",
        place.instances()[0]["key"].as_str().unwrap()
    ));
    place.deploy(two_steps("inner").node("<!-- second -->").file());
    place.deploy(two_steps("inner").file());
    place.deploy(order());
    for (bill, nodes) in [("b1", &["first", "second", "wait"][..]), ("b2", &["first"])] {
        place.ask(&format!("start order --initiator ines -v bill={bill}"));
        for node in nodes {
            place.work(if *node == "first" { "ann" } else { "bob" });
            place.until_at(node, 1);
        }
    }
    let last = place.ask(START);
    let copy = json!({"instance_key": key_of(&last), "users": ["cy"], "operator": {"user": "ann"}});
    place.call("SendCopy", copy);
    place
}

const START: &str = "start order --initiator ines --business-key mine -v bill=b3 -v amount=0.10";

#[test]
fn an_empty_server_gives_the_same_answers_and_goes_on() {
    take_turn(Load::Heavy);
    let old = filled();
    // Its parcels may still be on their way.
    let (lines, before) = loop {
        let (before, lines) = (old.answers(), old.export(""));
        if before == old.answers() {
            break (lines, before);
        }
    };
    assert_eq!(old.run("import -", &lines).count("unchanged"), 4, "it knows its own instances");
    assert_eq!(old.export(" --finished --instances-only").lines().count(), 3);
    assert_eq!(old.export(" --definition order --running --instances-only").lines().count(), 5);

    for partitions in [2, 1] {
        let new = Place::start(1, partitions);
        assert_eq!(new.run("import - --dry-run", &lines).count("imported"), 4);
        let done = new.run("import -", &lines);
        assert_eq!((done.exit, done.count("imported")), (Some(0), 4), "{:?}", done.printed);
        assert_eq!(new.run("import -", &lines).count("unchanged"), 4);
        let after = new.answers();
        assert_eq!(after.len(), before.len());
        if partitions == 2 {
            after.iter().zip(&before).for_each(|(after, before)| assert_eq!(after, before));
        }
        let first = new.ask("instance find 7 --source old");
        let first = new.ask(&format!("instance get {}", key_of(&first["instances"][0])));
        assert_eq!(first["imported"]["source"], "old");
        assert_eq!(new.ask(START)["created"], false);
        new.ask("message publish paid --key b1");
        new.until_at("wait", 0);
        for node in ["second", "wait"] {
            new.work("bob");
            new.until_at(node, 1);
        }
        assert_eq!(new.ask("start order -v bill=b4")["standing"]["business_key"], "O-003");

        let edited = lines.replace(r#""bill":"b3""#, r#""bill":"b9""#);
        let edited = new.run("import - --source other", &edited);
        assert!(edited.fates().contains(&"STORED_INVALID"), "{:?}", edited.printed);
    }
}

#[test]
fn a_job_that_a_worker_has_had_keeps_its_idempotency_key_under_another_key() {
    let (old, new) = (Place::start(1, 1), Place::start(1, 1));
    let job = |place: &Place| place.ask("job activate pay --lease 1s --wait 60s")["jobs"][0].take();
    old.deploy(
        Draft::new("bill").job("pay", "pay", "").end("done").path("start -> pay -> done").file(),
    );
    old.ask("start bill");
    let first = job(&old);
    new.deploy(two_steps("leave").file());
    new.ask("start leave");
    assert_eq!(new.run("import -", &old.export("")).count("imported"), 1);
    let second = job(&new);
    assert_ne!(key_of(&second), key_of(&first));
    assert_eq!(second["idempotency_key"].as_str().unwrap(), first["idempotency_key"]);
}
