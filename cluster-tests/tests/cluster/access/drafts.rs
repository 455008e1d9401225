//! Drafts of processes: saving, rights, publishing and agreement.

use super::*;

mod agreement;

/// A process with one step for a person.
fn process(id: &str, assignee: &str) -> Value {
    let step = format!(r#"<userTask id="a" quorate:assignee="{assignee}"/>"#);
    let (name, content) = Draft::new(id).node(&step).end("done").path("start -> a -> done").file();
    json!({"name": name, "content": String::from_utf8(content).unwrap()})
}

/// A decision that is a number.
fn decision(id: &str, number: u32) -> Value {
    let content = format!(
        r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="f" name="f" namespace="n">
        <decision id="{id}" name="{id}"><literalExpression><text>{number}</text></literalExpression></decision></definitions>"#
    );
    json!({"name": format!("{id}.dmn"), "content": content})
}

fn leave(mut more: Value) -> Value {
    more["definition_key"] = json!("leave");
    more
}

fn groups_of(user: &str) -> &[&str] {
    if matches!(user, "lea" | "lou") { &["law"] } else { &[] }
}

impl Caller {
    fn draft(&self) -> Value {
        self.good("VisitProcessDraft", leave(json!({})))["draft"].take()
    }

    /// Saves on the newest version, and returns the number of the new one.
    fn save(&self, files: &[Value], cases: Value) -> Value {
        let now = self.draft();
        let request = json!({"expected_version": now["version"], "base_version": now["deployed_version"],
            "name": "Leave", "files": files, "cases": cases});
        self.good("SaveProcessDraft", leave(request))["draft"]["version"].take()
    }

    /// Saves and publishes. Returns the state of the publication, or the code of the refusal.
    fn publish(&self, files: &[Value]) -> String {
        let request = leave(json!({"version": self.save(files, json!([])), "note": "new"}));
        let answer = self.call("PublishProcessDraft", request);
        answer.map_or_else(
            |it| it.code.clone(),
            |it| text(&it["draft"]["publication"]["state"]).into(),
        )
    }

    fn decide(&self, user: &str, instance: &Value, decision: &str) {
        let inbox = self.good("ListInbox", json!({"user": user, "groups": groups_of(user)}));
        let tasks = inbox["tasks"].as_array().unwrap();
        let task = tasks.iter().find(|it| it["instance_key"] == *instance).expect(user);
        let request = json!({"task_key": task["key"], "operator": {"user": user, "groups": groups_of(user)}, "decision": decision});
        self.good("CompleteTask", request);
    }

    fn wait_for_end(&self) -> Value {
        wait_for("the publication ends", || self.draft()["publication"]["state"] != "waiting");
        self.draft()["publication"].take()
    }
}

fn caller_at(cluster: &Cluster, node: u64) -> Caller {
    let options = Options { call_timeout: Duration::from_secs(60), ..Options::default() };
    Caller(RUNTIME.block_on(cluster.client_with(&[node], options)))
}

#[test]
fn of_savers_who_began_from_one_version_one_wins() {
    let cluster = Cluster::start_with(Settings::quick(3));
    let all = [1, 2, 3].map(|node| caller_at(&cluster, node));
    let save = |who: usize, expected: u64| {
        let files = json!([{"name": "a.bpmn", "content": format!("<broken {who} {expected}")}]);
        let request =
            json!({"user": format!("u{who}"), "expected_version": expected, "files": files});
        all[who % 3].call("SaveProcessDraft", leave(request))
    };
    for round in 0..10 {
        let answers = std::thread::scope(|scope| {
            [0, 1, 2, 3, 4, 5]
                .map(|who| scope.spawn(move || save(who, round)))
                .map(|it| it.join().unwrap())
        });
        let winners = Vec::from_iter((0..6).filter(|who| answers[*who].is_ok()));
        assert_eq!(winners.len(), 1, "{answers:?}");
        assert!(
            answers
                .iter()
                .all(|it| it.as_ref().err().is_none_or(|it| it.code == "VERSION_CONFLICT"))
        );
        let stored = all[0].good("GetProcessDraft", leave(json!({})));
        assert_eq!(stored["files"][0]["content"], format!("<broken {} {round}", winners[0]));
        assert_eq!(save(winners[0], round).unwrap()["draft"]["version"], round + 1, "a repeat");
    }
    (10..60).for_each(|round| drop(save(0, round).unwrap()));
    assert_eq!(save(0, 50).unwrap()["draft"]["version"], 51, "a late repeat gets its own version");
    let listed = all[1].good("ListProcessDraftVersions", leave(json!({})))["versions"].take();
    let kept =
        Vec::from_iter(listed.as_array().unwrap().iter().map(|it| it["version"].as_u64().unwrap()));
    assert_eq!((kept.len(), kept[0], kept[19], kept[49]), (50, 60, 41, 1));
    for version in 1..=60 {
        let code = all[2].code("GetProcessDraft", leave(json!({"version": version})));
        assert_eq!(code, if kept.contains(&version) { "OK" } else { "DRAFT_NOT_FOUND" });
    }

    let visit = |node: usize, more: Value| {
        all[node].good("VisitProcessDraft", leave(more))["visitors"].take()
    };
    assert_eq!(visit(0, json!({"user": "ann", "element": "a"})), json!([]));
    assert_eq!(visit(1, json!({"user": "bob"})), json!([{"user": "ann", "element": "a"}]));
    visit(2, json!({"user": "ann", "leaves": true}));
    assert_eq!(visit(1, json!({"user": "bob"})), json!([]));

    let discard = |version: u64| {
        all[0].code("DiscardProcessDraft", leave(json!({"expected_version": version})))
    };
    assert_eq!([59, 60, 60].map(discard), ["VERSION_CONFLICT", "OK", "OK"]);
    assert_eq!(all[0].good("ListProcessDrafts", json!({}))["drafts"], json!([]));
    assert_eq!(save(0, 0).unwrap()["draft"]["version"], 61, "no number is used twice");
}

#[test]
fn owners_and_editors_get_their_process_and_no_other() {
    let site = Site::start(1, "");
    let root = site.root();
    root.good("Deploy", json!({"resources": [process("pay", "x"), decision("rate", 1)]}));
    let [olga, ed, eve] = ["olga", "ed", "eve"].map(|it| site.caller(it, ""));
    let rights = json!({"owners": {"users": ["olga"]}, "editors": {"users": ["ed"]}});
    let set = |who: &Caller, rights: &Value| {
        who.code("SetProcessRights", leave(json!({"rights": rights})))
    };
    assert_eq!(
        [&olga, &root, &ed].map(|it| set(it, &rights)),
        ["NOT_AUTHORIZED", "OK", "NOT_AUTHORIZED"]
    );
    let own = process("leave", "ann");
    assert_eq!(ed.publish(std::slice::from_ref(&own)), "NOT_AUTHORIZED");
    let count =
        |who: &Caller| who.good("ListProcessDrafts", json!({}))["drafts"].as_array().unwrap().len();
    assert_eq!([&root, &olga, &ed, &eve].map(count), [1, 1, 1, 0]);
    for method in ["GetProcessDraft", "VisitProcessDraft", "SaveProcessDraft", "ListPublications"] {
        assert_eq!(eve.code(method, leave(json!({}))), "NOT_AUTHORIZED", "{method}");
        assert_eq!(
            olga.code(method, json!({"definition_key": "pay"})),
            "NOT_AUTHORIZED",
            "{method}"
        );
    }

    assert_eq!(olga.publish(&[process("pay", "olga")]), "DEFINITION_INVALID");
    for other in [process("pay", "olga"), process("new", "olga"), decision("rate", 2)] {
        assert_eq!(olga.publish(&[own.clone(), other]), "NOT_AUTHORIZED");
    }
    for days in [1, 2] {
        assert_eq!(
            olga.publish(&[own.clone(), decision("rate", 1), decision("days", days)]),
            "published"
        );
    }
    assert_eq!(ed.good("GetDecision", json!({"decision_id": "days"}))["decision"]["version"], 2);
    root.good("Deploy", json!({"resources": [decision("days", 3)]}));
    assert_eq!(olga.publish(&[own.clone(), decision("days", 2)]), "NOT_AUTHORIZED");
    assert_eq!(olga.code("Deploy", json!({"resources": [own]})), "NOT_AUTHORIZED");
    assert_eq!(set(&olga, &json!({"agreement_key": "pay"})), "NOT_AUTHORIZED");

    assert_eq!(ed.code("GetDefinition", leave(json!({}))), "OK");
    assert_eq!(ed.code("GetDefinition", json!({"definition_key": "pay"})), "NOT_AUTHORIZED");
    let trial = leave(json!({"resources": [own, decision("days", 9)], "initiator": "ines"}));
    assert_eq!(ed.good("RunTrial", trial.clone())["work"].as_array().unwrap().len(), 1);
    let prove = |key: &str| {
        let definition_key = Some(key.to_owned());
        let request = v1::ProveRequest { definition_key, wait_ms: 60_000, ..Default::default() };
        RUNTIME
            .block_on(ed.0.prove(request, drop))
            .map_or_else(|it| it.code.clone(), |it| it.verdict)
    };
    assert_eq!(["leave", "pay"].map(prove), ["holds", "NOT_AUTHORIZED"]);
    assert_eq!(eve.code("RunTrial", trial), "NOT_AUTHORIZED");
    assert_eq!(ed.code("RunTrial", json!({"definition_key": "pay"})), "NOT_AUTHORIZED");
    assert_eq!(ed.code("ListInstances", leave(json!({}))), "NOT_AUTHORIZED");
    let notes =
        site.caller("sam", "start:leave").good("ListPublications", leave(json!({"version": 1})));
    assert_eq!(
        [&notes["publications"][0]["asked_by"], &notes["publications"][0]["note"]],
        ["olga", "new"]
    );

    an_agreement_is_audited_and_outlives_its_approver(&site, [olga, ed, eve], rights);
}

#[test]
fn the_proof_of_an_editor_goes_on_until_their_part_ends() {
    let site = Site::start(1, "");
    let (root, ed) = (site.root(), site.caller("ed", ""));
    let (name, content) = crate::approvals::proofs::endless("leave").file();
    let file = json!({"name": name, "content": String::from_utf8(content).unwrap()});
    root.good("Deploy", json!({"resources": [file]}));
    let let_edit = |user: &str| {
        root.good("SetProcessRights", leave(json!({"rights": {"editors": {"users": [user]}}})));
    };
    let_edit("ed");
    let request = v1::ProveRequest {
        definition_key: Some("leave".to_owned()),
        wait_ms: 600_000,
        detours: Some(3),
        ..Default::default()
    };
    let (told, heard) = std::sync::mpsc::channel();
    std::thread::scope(|scope| {
        let proof =
            scope.spawn(|| RUNTIME.block_on(ed.0.prove(request, move |_| _ = told.send(()))));
        assert_eq!(heard.iter().take(12).count(), 12, "it outlasts many looks at the rights");
        let_edit("eve");
        assert_eq!(proof.join().unwrap().unwrap_err().code, "NOT_AUTHORIZED");
    });
}

#[test]
fn an_owner_shares_a_message_only_with_processes_that_they_could_change() {
    let with_message = |id: &str, name: &str, event: &str| {
        let content = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><message id="m" name="{name}"/>
            <process id="{id}" isExecutable="true"><startEvent id="s"/><endEvent id="e"/>
            <{event} id="n"><messageEventDefinition messageRef="m"/></{event}>
            <sequenceFlow sourceRef="s" targetRef="n"/><sequenceFlow sourceRef="n" targetRef="e"/></process></definitions>"#
        );
        json!({"name": format!("{id}.bpmn"), "content": content})
    };
    let takes = |id, name| with_message(id, name, "intermediateCatchEvent");
    let sends = |name| with_message("leave", name, "intermediateThrowEvent");
    let site = Site::start(1, "");
    let (root, olga) = (site.root(), site.caller("olga", ""));
    root.good("Deploy", json!({"resources": [takes("order", "paid")]}));
    root.good("SetProcessRights", leave(json!({"rights": {"owners": {"users": ["olga"]}}})));
    for file in [takes("leave", "paid"), sends("paid"), sends("${any}")] {
        assert_eq!(olga.publish(&[file, takes("order", "paid")]), "NOT_AUTHORIZED");
    }
    assert_eq!(olga.publish(&[takes("leave", "back")]), "published");
    assert_eq!(olga.publish(&[sends("back")]), "published", "her own process is no other");
    assert_eq!(site.caller("olga", "publish").publish(&[sends("paid")]), "published");
    let trusted = site.caller("olga", "deploy:order");
    assert_eq!(trusted.publish(&[takes("leave", "paid")]), "published");
    let mut changed = takes("leave", "paid");
    changed["content"] = json!(format!("{}\n", text(&changed["content"])));
    assert_eq!(olga.publish(&[changed]), "published", "what it does already stays allowed");
}

fn an_agreement_is_audited_and_outlives_its_approver(
    site: &Site,
    [olga, ed, eve]: [Caller; 3],
    mut rights: Value,
) {
    for (name, code) in [("eve,olga", "INVALID_ARGUMENT"), ("*", "INVALID_ARGUMENT"), ("eve", "OK")]
    {
        rights["approvers"] = json!({"users": [name]});
        assert_eq!(olga.code("SetProcessRights", leave(json!({"rights": rights}))), code);
    }
    let alone = json!({"rights": {"owners": {"users": ["olga"]}}});
    assert_eq!(olga.code("SetProcessRights", leave(alone)), "NOT_AUTHORIZED");
    assert_eq!(olga.publish(&[process("leave", "bob")]), "waiting");
    assert_eq!(eve.good("GetProcessDraft", leave(json!({})))["draft"]["may_edit"], false);
    eve.decide("eve", &ed.draft()["publication"]["instance_key"], "approve");
    assert_eq!(ed.wait_for_end()["version"], 2);
    let audit = site.audit();
    for entry in [
        "olga SetProcessRights OK",
        "olga PublishProcessDraft OK",
        "olga PublishProcessDraft AGREED",
    ] {
        assert!(audit.iter().any(|it| it == entry), "{entry}: {audit:?}");
    }
    assert!(!audit.iter().any(|it| it.contains("SaveProcessDraft")));

    ed.save(&[process("leave", "carl")], json!([]));
    for person in ["ed", "eve"] {
        site.root().good("ErasePerson", json!({"person_id": person}));
    }
    let after = olga.draft();
    assert_eq!(
        (&after["saved_by"], &after["rights"]["editors"]["users"]),
        (&json!(""), &json!([]))
    );
    assert_eq!(after["rights"]["approvers"], json!({"users": [], "groups": ["admin"]}));
}

#[test]
fn a_publication_is_checked_and_an_old_file_becomes_the_newest_version() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let publish =
        |version: &Value| ann.code("PublishProcessDraft", leave(json!({"version": version})));
    assert_eq!(publish(&json!(1)), "DRAFT_NOT_FOUND");
    assert_eq!(ann.publish(&[json!({"name": "a.bpmn", "content": "<a"})]), "DEFINITION_INVALID");
    assert_eq!(ann.publish(&[process("leave", "ann")]), "published");
    let first = ann.draft()["version"].take();
    assert_eq!([publish(&first), publish(&json!(1))], ["OK", "VERSION_CONFLICT"]);

    let version = ann.save(&[process("leave", "bob")], json!([]));
    ann.good("Deploy", json!({"resources": [process("leave", "carl")]}));
    assert_eq!(publish(&version), "DRAFT_OUTDATED");
    assert_eq!(ann.publish(&[process("leave", "ann")]), "published");
    let now = ann.draft();
    assert_eq!([&now["deployed_version"], &now["base_version"]], [3, 3]);
    assert_eq!(
        ann.good("GetDefinition", leave(json!({})))["xml"],
        process("leave", "ann")["content"]
    );

    let case = |outcome: &str| json!([{"name": "c", "expect": {"outcome": outcome}}]);
    let file = [process("leave", "ann")];
    let codes = ["other", "done"].map(|outcome| publish(&ann.save(&file, case(outcome))));
    assert_eq!(codes, ["TRIAL_FAILED", "OK"]);
    let people = json!({"people": [{"id": "gone", "disabled": true}]}).to_string();
    ann.good("ImportDirectory", json!({"resource": "people.json", "content": people}));
    assert_eq!(ann.publish(&[process("leave", "gone")]), "TRIAL_FAILED");

    // Another process decides, and somebody deploys one of the files while it does.
    ann.good("Deploy", json!({"resources": [process("board", "bea")]}));
    ann.good("SetProcessRights", leave(json!({"rights": {"agreement_key": "board"}})));
    for (is_disturbed, end) in [(true, "failed"), (false, "published")] {
        assert_eq!(ann.publish(&[process("leave", "dora"), decision("days", 1)]), "waiting");
        if is_disturbed {
            ann.good("Deploy", json!({"resources": [decision("days", 2)]}));
        }
        ann.decide("bea", &ann.draft()["publication"]["instance_key"], "approve");
        assert_eq!(ann.wait_for_end()["state"], end);
    }
    assert_eq!(ann.draft()["deployed_version"], 4);
    assert_eq!(
        ann.code("Deploy", json!({"resources": [decision("days", 3)]})),
        "AGREEMENT_REQUIRED"
    );
    ann.good("DiscardProcessDraft", leave(json!({"expected_version": ann.draft()["version"]})));
    assert_eq!(ann.code("GetProcessDraft", leave(json!({"version": first}))), "OK");
}

#[test]
fn what_was_agreed_is_published_once_although_the_leader_dies() {
    let cluster = Cluster::start_with(Settings::quick(3));
    let first = caller_at(&cluster, 1);
    let people = json!({"people": [{"id": "ann"}, {"id": "o'b\"<&"}, {"id": "lea", "groups": ["law"]}, {"id": "lou", "groups": ["law"]}]});
    first
        .good("ImportDirectory", json!({"resource": "people.json", "content": people.to_string()}));
    let rights = json!({"approvers": {"users": ["o'b\"<&"], "groups": ["law"]}});
    first.good("SetProcessRights", leave(json!({"rights": rights})));
    let file = [process("leave", "ann")];
    assert_eq!(first.code("Deploy", json!({"resources": file})), "AGREEMENT_REQUIRED");
    let instance = || first.draft()["publication"]["instance_key"].take();

    assert_eq!(first.publish(&file), "waiting");
    first.decide("lou", &instance(), "reject");
    assert_eq!(first.wait_for_end()["state"], "rejected");
    assert_eq!(first.publish(&file), "waiting");
    assert_eq!(
        first.good("WithdrawPublication", leave(json!({})))["draft"]["publication"]["state"],
        "withdrawn"
    );
    assert_eq!(
        first.good("ListInbox", json!({"user": "lea", "groups": ["law"]}))["tasks"],
        json!([])
    );

    assert_eq!(first.publish(&file), "waiting");
    let (asked, real) = (first.draft()["version"].take(), instance());
    assert_eq!(first.publish(&[process("leave", "lou")]), "PUBLICATION_PENDING");
    assert_eq!(first.code("SetProcessRights", leave(json!({}))), "PUBLICATION_PENDING");
    let forged = json!({"definition_key": "quorate-publication", "initiator": "ann", "groups": ["quorate-server"],
        "variables": {"definition_key": "leave", "draft_version": asked, "name": "Leave"}});
    let forged = first.good("StartInstance", forged)["instance_key"].take();
    for (user, instance) in [("lea", &forged), ("o'b\"<&", &forged), ("lea", &real)] {
        first.decide(user, instance, "approve");
    }
    assert_eq!(first.draft()["publication"]["agreed_by"], json!(["lea"]));

    let leader = first.good("GetStatus", json!({}))["partitions"][0]["leader"].as_u64().unwrap();
    let other = caller_at(&cluster, leader % 3 + 1);
    assert_eq!(other.draft()["deployed_version"], 0);
    other.decide("o'b\"<&", &real, "approve");
    cluster.kill(leader);
    // Nobody asks for the draft meanwhile.
    wait_for("it is deployed", || other.code("GetDefinition", leave(json!({}))) == "OK");
    cluster.spawn(leader);
    cluster.wait_node_ready(leader);
    let back = caller_at(&cluster, leader);
    let all = back.good("ListPublications", leave(json!({})))["publications"].take();
    assert_eq!(all.as_array().unwrap().len(), 1);
    assert_eq!(
        (&all[0]["draft_version"], &all[0]["agreed_by"]),
        (&asked, &json!(["lea", "o'b\"<&"]))
    );
    let deployed = back.good("GetDefinition", leave(json!({})));
    assert_eq!(
        (&deployed["definition"]["version"], &deployed["xml"]),
        (&json!(1), &file[0]["content"])
    );
    assert_eq!(back.draft()["is_published"], false, "the later save still waits");
    back.good("StartInstance", leave(json!({})));
}
