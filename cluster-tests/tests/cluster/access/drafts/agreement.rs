//! What counts as an agreement, and who may read the draft for it.

use super::*;

impl Caller {
    /// Acts on the task of a user in the agreement that waits.
    fn act(&self, method: &str, user: &str, mut request: Value) {
        let inbox = self.good("ListInbox", json!({"user": user}));
        request["task_key"] = inbox["tasks"][0]["key"].clone();
        request["operator"] = json!({"user": user});
        self.good(method, request);
    }

    /// Lets bea and tom agree in the process `board`.
    fn agree_by(&self, board: &Draft) {
        self.deploy(board).unwrap();
        let rights = json!({"approvers": {"users": ["bea", "tom"]}, "agreement_key": "board"});
        self.good("SetProcessRights", leave(json!({"rights": rights})));
    }
}

#[test]
fn a_process_agrees_only_without_a_rejection_and_to_what_was_asked() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let (name, content) = Draft::new("board")
        .node(r#"<userTask id="a" quorate:assignee="bea"/>"#)
        .node(r#"<userTask id="tell" quorate:assignee="tom"/>"#)
        .choice("which", "done")
        .end("done")
        .path("start -> a -> which")
        .line_if("which", "tell", r#"decision = "reject""#)
        .path("tell -> done")
        .file();
    let board = json!({"name": name, "content": String::from_utf8(content).unwrap()});
    ann.good("Deploy", json!({"resources": [board]}));
    ann.good("SetProcessRights", leave(json!({"rights": {"agreement_key": "board"}})));
    let ask = || {
        let version = ann.save(&[process("leave", "ann")], json!([]));
        let request = json!({"version": version, "user": "ann", "changes": ["all is new"]});
        ann.good("PublishProcessDraft", leave(request));
    };

    ask();
    ann.act("CompleteTask", "bea", json!({"decision": "reject"}));
    ann.act("CompleteTask", "tom", json!({"decision": "approve"}));
    assert_eq!(ann.wait_for_end()["state"], "rejected");

    for (variables, state) in [
        (json!({"changes": "nothing"}), "failed"),
        (json!({"draft_version": 99}), "failed"),
        (json!({"definition_key": "other"}), "failed"),
        (json!({"note": "please"}), "published"),
    ] {
        assert_eq!(ann.draft()["deployed_version"], 0);
        ask();
        ann.act("ReturnTask", "bea", json!({"to": "initiator", "reason": "why?"}));
        ann.act("CompleteTask", "ann", json!({"variables": variables}));
        ann.act("CompleteTask", "bea", json!({"decision": "approve"}));
        assert_eq!(ann.wait_for_end()["state"], state, "{variables}");
    }
    assert_eq!(ann.draft()["publication"]["agreed_by"], json!(["bea"]));
}

#[test]
fn no_approver_is_left_out_and_whoever_must_agree_reads_the_draft() {
    let site = Site::start(1, "");
    let root = site.root();
    let [eve, fay] = ["eve", "fay"].map(|it| site.caller(it, ""));
    let people = json!({"people": [{"id": "ann"}, {"id": "eve", "groups": ["law", "seal"]}, {"id": "fay"}, {"id": "gone", "disabled": true}]});
    root.good("ImportDirectory", json!({"resource": "people.json", "content": people.to_string()}));
    for (approvers, answer) in [
        (json!({"users": ["eve"], "groups": ["lwa"]}), "TRIAL_FAILED"),
        (json!({"users": ["eve", "gone"]}), "TRIAL_FAILED"),
        (json!({"users": ["eve"], "groups": ["law"]}), "TRIAL_FAILED"),
        (json!({"groups": ["law", "seal"]}), "TRIAL_FAILED"),
        (json!({"users": ["eve"]}), "waiting"),
    ] {
        root.good("SetProcessRights", leave(json!({"rights": {"approvers": approvers}})));
        assert_eq!(root.publish(&[process("leave", "ann")]), answer, "{approvers}");
    }

    let as_fay = |method: &str| fay.code(method, leave(json!({})));
    assert_eq!(as_fay("GetProcessDraft"), "NOT_AUTHORIZED");
    eve.act("TransferTask", "eve", json!({"to": "fay"}));
    assert_eq!(["GetProcessDraft", "SaveProcessDraft"].map(as_fay), ["OK", "NOT_AUTHORIZED"]);
    fay.act("CompleteTask", "fay", json!({"decision": "approve"}));
    assert_eq!(root.wait_for_end()["state"], "published");
    assert_eq!(as_fay("GetProcessDraft"), "NOT_AUTHORIZED");

    assert_eq!(root.publish(&[process("leave", "fay")]), "waiting");
    let task = eve.good("ListInbox", json!({"user": "eve"}))["tasks"][0]["key"].take();
    let unknown = json!({"task_key": task, "operator": {"user": "eve"}, "decision": "never"});
    assert_eq!(eve.code("CompleteTask", unknown), "OPERATION_NOT_POSSIBLE");
    eve.act("CompleteTask", "eve", json!({"decision": "reject"}));
    assert_eq!(root.wait_for_end()["state"], "rejected");
}

#[test]
fn one_rejected_run_of_a_repeated_step_is_a_rejection() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let each = r#"<userTask id="a" quorate:assignee="= who">
        <multiInstanceLoopCharacteristics quorate:collection="= approvers" quorate:elementVariable="who"/></userTask>"#;
    let board = Draft::new("board")
        .node(each)
        .node(r#"<task id="tell"/>"#)
        .choice("which", "done")
        .end("done")
        .path("start -> a -> which")
        .line_if("which", "tell", r#"decision = "reject""#)
        .path("tell -> done");
    ann.agree_by(&board);
    for (first, state) in [("reject", "rejected"), ("approve", "published")] {
        assert_eq!(ann.publish(&[process("leave", "ann")]), "waiting");
        ann.act("CompleteTask", "bea", json!({"decision": first}));
        ann.act("CompleteTask", "tom", json!({"decision": "approve"}));
        assert_eq!(ann.wait_for_end()["state"], state);
    }

    // An approval of another run does not replace a rejection, also if the same person gives it.
    assert_eq!(ann.publish(&[process("leave", "bob")]), "waiting");
    ann.act("CompleteTask", "bea", json!({"decision": "reject"}));
    ann.act("TransferTask", "tom", json!({"to": "bea"}));
    ann.act("CompleteTask", "bea", json!({"decision": "approve"}));
    assert_eq!(ann.wait_for_end()["state"], "rejected");
}

#[test]
fn a_rejection_counts_in_a_temporary_step_and_until_it_is_itself_retracted() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let rules = r#"<extensionElements><quorate:approval onReject="line"/></extensionElements>"#;
    let each = format!(
        r#"<userTask id="a" quorate:assignee="= who">{rules}
        <multiInstanceLoopCharacteristics quorate:collection="= approvers" quorate:elementVariable="who"/></userTask>"#
    );
    let last = format!(r#"<userTask id="z" quorate:assignee="zoe">{rules}</userTask>"#);
    let board = Draft::new("board").node(&each).node(&last).end("done");
    ann.agree_by(&board.path("start -> a -> z -> done"));
    let ask = |assignee: &str| {
        assert_eq!(ann.publish(&[process("leave", assignee)]), "waiting");
        ann.draft()["publication"]["instance_key"].take()
    };
    let decide = |user: &str, word: &str| ann.act("CompleteTask", user, json!({"decision": word}));

    for (of_bea, state) in [("reject", "rejected"), ("approve", "published")] {
        let instance = ask("ann");
        decide("bea", of_bea);
        decide("tom", "reject");
        let request = json!({"instance_key": instance, "node": "a", "operator": {"user": "tom"}});
        ann.good("RetractTask", request);
        ann.act("TransferTask", "tom", json!({"to": "fay"}));
        decide("fay", "approve");
        decide("zoe", "approve");
        assert_eq!(ann.wait_for_end()["state"], state);
    }

    let step = json!({"instance_key": ask("bob"), "node": "z", "before": true, "users": ["fay"],
        "operator": {"user": "bea"}});
    ann.good("InsertStep", step);
    decide("bea", "approve");
    decide("tom", "approve");
    decide("fay", "reject");
    assert_eq!(ann.wait_for_end()["state"], "rejected");
}

#[test]
fn a_rejection_counts_in_each_run_of_a_called_process() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let ask = r#"<userTask id="a" quorate:assignee="bea">
        <extensionElements><quorate:approval onReject="line"/></extensionElements></userTask>"#;
    ann.deploy(&Draft::new("ask").node(ask).end("done").path("start -> a -> done")).unwrap();
    let each = r#"<callActivity id="c" calledElement="ask">
        <multiInstanceLoopCharacteristics isSequential="true" quorate:collection="= approvers"
            quorate:elementVariable="who"/></callActivity>"#;
    ann.agree_by(&Draft::new("board").node(each).end("done").path("start -> c -> done"));
    for (first, state) in [("reject", "rejected"), ("approve", "published")] {
        assert_eq!(ann.publish(&[process("leave", "ann")]), "waiting");
        for word in [first, "approve"] {
            wait_for("the called process asks bea", || {
                ann.good("ListInbox", json!({"user": "bea"}))["tasks"][0].is_object()
            });
            ann.act("CompleteTask", "bea", json!({"decision": word}));
        }
        assert_eq!(ann.wait_for_end()["state"], state);
    }
}

#[test]
fn a_rejection_in_a_repeated_sub_process_stands_after_another_run_and_after_a_return() {
    let cluster = Cluster::start_with(Settings::quick(1));
    let ann = caller_at(&cluster, 1);
    let each = r#"<subProcess id="each">
        <multiInstanceLoopCharacteristics isSequential="true" quorate:collection="= approvers" quorate:elementVariable="who"/>
        <startEvent id="in"/><endEvent id="out"/>
        <userTask id="a" quorate:assignee="= who"><extensionElements><quorate:approval onReject="line"/></extensionElements></userTask>
        <sequenceFlow id="to-a" sourceRef="in" targetRef="a"/><sequenceFlow id="to-out" sourceRef="a" targetRef="out"/></subProcess>"#;
    let last = r#"<userTask id="z" quorate:assignee="zoe"/>"#;
    let board = Draft::new("board").node(each).node(last).end("done");
    ann.agree_by(&board.path("start -> each -> z -> done"));
    let decide = |user: &str, word: &str| ann.act("CompleteTask", user, json!({"decision": word}));
    for (of_bea, returns, state) in [
        ("reject", false, "rejected"),
        ("reject", true, "rejected"),
        ("approve", true, "published"),
    ] {
        assert_eq!(ann.publish(&[process("leave", "ann")]), "waiting");
        decide("bea", of_bea);
        decide("tom", "approve");
        if returns {
            ann.act("ReturnTask", "zoe", json!({"to": "node", "node": "each"}));
            decide("bea", "approve");
            decide("tom", "approve");
        }
        decide("zoe", "approve");
        assert_eq!(ann.wait_for_end()["state"], state);
    }
}

#[test]
fn a_node_that_caught_up_by_a_snapshot_has_the_drafts_and_ends_the_agreement() {
    let settings = Settings::quick(3).with("raft", "snapshot_bytes", 1);
    let cluster = Cluster::start_with(settings.with("raft", "keep_bytes", 0));
    let first = caller_at(&cluster, 1);
    cluster.kill(3);
    let old = [process("leave", "ann")];
    assert_eq!(first.publish(&old), "published");
    first.good("SetProcessRights", leave(json!({"rights": {"approvers": {"users": ["eve"]}}})));
    assert_eq!(first.publish(&[process("leave", "bob")]), "waiting");
    let kept = |who: &Caller| {
        ["GetProcessDraft", "ListProcessDraftVersions", "ListPublications"]
            .map(|method| who.good(method, leave(json!({}))))
    };
    let before = kept(&first);
    let log_of =
        |node| caller_at(&cluster, node).good("GetStatus", json!({}))["partitions"][0].take();
    let written = log_of(1)["applied_index"].as_u64().unwrap();
    wait_for("no log has the drafts any more", || {
        first.good("SetPreference", json!({"user": "ann", "name": "theme", "value": "dark"}));
        [1, 2].into_iter().all(|node| log_of(node)["first_index"].as_u64().unwrap() > written)
    });

    cluster.spawn(3);
    cluster.wait_node_ready(3);
    // The leader answers all reads.
    let third = caller_at(&cluster, 3);
    for node in [1, 2] {
        third.good("DrainNode", json!({"node_id": node}));
    }
    assert_eq!(log_of(3)["leader"], 3);
    assert_eq!(kept(&third), before);
    let published = third.good("GetProcessDraft", leave(json!({"version": 1})));
    assert_eq!(published["files"], json!(old));
    assert_eq!(
        third.code("Deploy", json!({"resources": [process("leave", "x")]})),
        "AGREEMENT_REQUIRED"
    );
    third.decide("eve", &third.draft()["publication"]["instance_key"], "approve");
    assert_eq!(third.wait_for_end()["version"], 2);
}

#[test]
fn an_owner_does_not_change_the_process_that_agrees_alone() {
    let site = Site::start(1, "");
    let (root, olga) = (site.root(), site.caller("olga", ""));
    let board = |mut more: Value| {
        more["definition_key"] = json!("board");
        more
    };
    let owners = json!({"users": ["olga"]});
    let agreed = json!({"rights": {"owners": owners, "agreement_key": "board"}});
    root.good("Deploy", json!({"resources": [process("board", "bea")]}));
    root.good("SetProcessRights", leave(agreed.clone()));
    root.good("SetProcessRights", board(json!({"rights": {"owners": owners}})));
    let files =
        json!({"expected_version": 0, "base_version": 1, "files": [process("board", "olga")]});
    olga.good("SaveProcessDraft", board(files));
    assert_eq!(olga.code("PublishProcessDraft", board(json!({"version": 1}))), "NOT_AUTHORIZED");
    root.good("SetProcessRights", board(agreed));
    let asked = olga.good("PublishProcessDraft", board(json!({"version": 1})));
    assert_eq!(asked["draft"]["publication"]["state"], "waiting");
}
