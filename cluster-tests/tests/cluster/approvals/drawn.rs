//! What a process does is what is drawn: joins, ends, and data of repeated and computed steps.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

/// A boundary event that lets its activity go on.
fn beside(id: &str, host: &str, signal: &str) -> String {
    format!(
        r#"<boundaryEvent id="{id}" attachedToRef="{host}" cancelActivity="false"><signalEventDefinition signalRef="{signal}"/></boundaryEvent>"#
    )
}

/// Throws a signal and waits until something is open at a node.
fn signal(case: &Case, name: &str, node: &str) {
    let body = json!({ "name": name, "variables": {}, "request_id": uuid::Uuid::now_v7() });
    good(post("/v1/signals/broadcast", &body));
    wait_for(node, || case.nodes().contains(&node.to_owned()).then_some(()));
}

/// A draft, a process with a message root is written by hand: signals stand beside the process.
fn with_signal(draft: &Draft, name: &str) -> Case {
    let (file, content) = draft.file();
    let text = String::from_utf8(content).expect("the file is text");
    let root = format!(r#"<signal id="{name}" name="{name}"/><process"#);
    let url = format!("{}/v1/definitions?resource={file}", base());
    let content = text.replacen("<process", &root, 1).into_bytes();
    good(cluster_tests::rest::post_bytes(&url, "application/xml", &content).expect("it answers"));
    Case::of(file.trim_end_matches(".bpmn"), json!({}))
}

#[test]
fn a_worker_sees_the_item_and_the_inputs_of_its_job() {
    let draft = Draft::new("drawn-items")
        .node(
            r#"<serviceTask id="pack" quorate:jobType="drawn-pack">
                 <extensionElements><zeebe:ioMapping xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><zeebe:input source="= upper case(item)" target="label"/></zeebe:ioMapping></extensionElements>
                 <multiInstanceLoopCharacteristics quorate:collection="= items" quorate:elementVariable="item"/>
               </serviceTask>"#,
        )
        .end("done")
        .path("start -> pack -> done");
    let case = Case::start_with(&draft, json!({ "items": ["x", "y"], "place": "here" }));
    let mut seen = Vec::new();
    wait_for("both jobs", || {
        for job in lease("drawn-pack", 2) {
            let variables = &job["variables"];
            assert_eq!(variables["place"], "here", "what is around is there as well");
            seen.push(format!("{} {}", text(&variables["item"]), text(&variables["label"])));
            good(finish(&job, json!({})));
        }
        (seen.len() == 2).then_some(())
    });
    seen.sort();
    assert_eq!(seen, ["x X", "y Y"]);
    assert_eq!(case.outcome()["code"], "done");
}

#[test]
fn an_inclusive_join_waits_for_the_task_beside_which_an_event_began() {
    let draft = Draft::new("drawn-beside")
        .node(&person("a", "ann", ""))
        .node(&beside("late", "a", "drawn_late"))
        .node(&person("extra", "bob", ""))
        .node(r#"<inclusiveGateway id="join"/>"#)
        .node(&person("b", "eve", ""))
        .end("done")
        .path("start -> a -> join -> b -> done")
        .path("late -> extra -> join");
    let case = with_signal(&draft, "drawn_late");
    signal(&case, "drawn_late", "extra");
    case.approve("extra", "bob");
    assert_eq!(case.open(), ["a:ann"], "the join waits for what can still come");
    case.approve("a", "ann");
    assert_eq!(case.open(), ["b:eve"]);
    case.approve("b", "eve");
    assert_eq!(case.outcome()["code"], "done", "what is behind the join ran once");
}

/// `draft`, a value that is computed from the amount, the boss if it is risky, then `pay`.
fn computed(id: &str) -> Draft {
    Draft::new(id)
        .node(&person("draft", "ann", ""))
        .expression("risk", "= amount * 2", "risk")
        .choice("gate", "pay")
        .node(&person("boss", "carl", ""))
        .node(&person("pay", "dora", r#"<quorate:return resubmit="straight_back"/>"#))
        .end("done")
        .path("start -> draft -> risk -> gate")
        .line_if("gate", "boss", "risk > 1000")
        .path("boss -> pay -> done")
}

#[test]
fn going_straight_back_does_not_skip_who_would_be_asked_now() {
    let case = Case::start_with(&computed("drawn-computed"), json!({ "amount": 10 }));
    case.approve("draft", "ann");
    let check = |amount: Value| {
        let path = format!("/v1/instances/{}/route-check", case.instance);
        let found = good(post(&path, &json!({ "variables": { "amount": amount } })));
        each(&found["divergences"], "node")
    };
    assert_eq!(check(json!(999_999)), ["gate"], "the value that the gateway read would be another");
    assert!(check(json!(11)).is_empty());
    good(case.back("pay", "dora", "draft"));
    let body = json!({ "decision": "approve", "variables": { "amount": 20 } });
    good(case.work("draft", "ann", "complete", body));
    assert_eq!(case.open(), ["pay:dora"], "nothing would be decided otherwise");
    good(case.back("pay", "dora", "draft"));
    let body = json!({ "decision": "approve", "variables": { "amount": 999_999 } });
    let reply = good(case.work("draft", "ann", "complete", body));
    assert_eq!(case.open(), ["boss:carl"]);
    assert!(each(&reply["warnings"], "code").contains(&"STRAIGHT_BACK_NOT_POSSIBLE".to_owned()));
    assert_eq!(case.variables()["risk"], 1_999_998);
}

#[test]
fn a_refused_request_stays_refused_whatever_is_answered_beside_it() {
    let refused =
        r#"<endEvent id="refused" quorate:outcome="refused" quorate:outcomeClass="rejected"/>"#;
    let draft = Draft::new("drawn-question")
        .node(&person("a", "ann", ""))
        .node(&beside("ask", "a", "drawn_ask"))
        .node(&person("question", "bob", ""))
        .end("answered")
        .choice("gate", "paid")
        .end("paid")
        .node(refused)
        .path("start -> a -> gate")
        .line_if("gate", "refused", r#"decision = "reject""#)
        .path("ask -> question -> answered");
    let case = with_signal(&draft, "drawn_ask");
    signal(&case, "drawn_ask", "question");
    case.reject("a", "ann");
    case.approve("question", "bob");
    let outcome = case.outcome();
    assert_eq!((text(&outcome["class"]), text(&outcome["code"])), ("rejected", "refused"));
}

#[test]
fn in_a_collected_output_who_gives_no_vote_has_none() {
    let draft = Draft::new("drawn-votes")
        .node(
            r#"<userTask id="vote" quorate:assignee="= person">
                 <multiInstanceLoopCharacteristics isSequential="true" quorate:collection="= people"
                   quorate:elementVariable="person" quorate:outputCollection="votes" quorate:outputElement="= vote"/>
               </userTask>"#,
        )
        .node(&person("last", "eve", ""))
        .end("done")
        .path("start -> vote -> last -> done");
    let case = Case::start_with(&draft, json!({ "people": ["ann", "bob", "carl"] }));
    let votes = |votes: [Value; 3]| {
        for (person, vote) in ["ann", "bob", "carl"].into_iter().zip(votes) {
            let variables = if vote.is_null() { json!({}) } else { json!({ "vote": vote }) };
            good(case.work("vote", person, "complete", json!({ "variables": variables })));
        }
        case.variables()["votes"].clone()
    };
    assert_eq!(votes([json!("yes"), Value::Null, json!("no")]), json!(["yes", null, "no"]));
    good(case.back("last", "eve", "vote"));
    let second = votes([Value::Null, json!("no"), Value::Null]);
    assert_eq!(second, json!([null, "no", null]), "nothing is filled in from the round before");
}

/// `draft`, a split into `a` and `b`, a join, then `last`.
fn split(id: &str, split: &str, join: &str) -> Draft {
    Draft::new(id)
        .node(&person("draft", "ann", ""))
        .node(split)
        .node(&person("a", "bob", ""))
        .node(&person("b", "carl", ""))
        .node(join)
        .node(&person("last", "eve", ""))
        .end("done")
        .path("start -> draft -> split")
        .path("a -> join -> last -> done")
        .path("b -> join")
}

#[test]
fn behind_an_inclusive_join_a_task_goes_back_however_many_ways_were_taken_before() {
    let draft = split(
        "drawn-some",
        r#"<inclusiveGateway id="split"/>"#,
        r#"<inclusiveGateway id="join"/>"#,
    )
    .line_if("split", "a", "both")
    .line_if("split", "b", "true");
    let case = Case::start_with(&draft, json!({ "both": true }));
    case.approve("draft", "ann");
    case.approve("a", "bob");
    case.approve("b", "carl");
    good(case.back("last", "eve", "draft"));
    good(case.work("draft", "ann", "complete", json!({ "variables": { "both": false } })));
    case.approve("b", "carl");
    assert_eq!(case.returnable("last", "eve"), ["b", "draft", "start"]);
    good(case.back("last", "eve", "b"));
    assert_eq!(case.open(), ["b:carl"]);
}

#[test]
fn behind_a_complex_gateway_a_task_goes_back_to_before_the_fork() {
    let first = r#"<complexGateway id="join"><activationCondition>= activationCount >= 1</activationCondition></complexGateway>"#;
    let draft = split("drawn-first", r#"<parallelGateway id="split"/>"#, first)
        .path("split -> a")
        .path("split -> b");
    let case = Case::start(&draft);
    case.approve("draft", "ann");
    case.approve("a", "bob");
    assert_eq!(case.open(), ["b:carl", "last:eve"]);
    good(case.back("last", "eve", "draft"));
    assert_eq!(case.open(), ["draft:ann"], "the late branch ended with the fork");
    case.approve("draft", "ann");
    assert_eq!(case.open(), ["a:bob", "b:carl"]);
}

#[test]
fn a_token_that_comes_back_to_a_join_that_has_gone_on_ends_there() {
    let draft = Draft::new("drawn-late")
        .node(r#"<inclusiveGateway id="fork"/><inclusiveGateway id="join"/>"#)
        .node(&person("t", "ann", ""))
        .node(&person("p", "bob", ""))
        .node(&beside("late", "p", "drawn_away").replace("false", "true"))
        .node(&person("n", "carl", ""))
        .node(&person("b", "eve", ""))
        .end("done")
        .end("aside")
        .path("start -> fork -> t -> join -> b -> done")
        .path("fork -> p -> join")
        .path("late -> n -> aside");
    let case = with_signal(&draft, "drawn_away");
    signal(&case, "drawn_away", "n");
    case.approve("t", "ann");
    good(case.back("n", "carl", "p"));
    case.approve("p", "bob");
    assert_eq!(case.open(), ["b:eve"], "what is behind the join runs once");
    case.approve("b", "eve");
    assert_eq!(case.outcome()["code"], "done");
}
