//! No event, mend or migration turns a reject into a completion.

use super::combined::{FAILS, stays};
use super::*;

const GO: &str =
    "<conditionalEventDefinition><condition>= go = 1</condition></conditionalEventDefinition>";
const LINE: &str = r#"decision = "reject""#;

fn go(case: &Case) {
    good(post(
        &format!("/v1/instances/{}/variables", case.instance),
        &json!({"variables": {"go": 1}}),
    ));
}

#[test]
fn no_event_overtakes_a_reject_on_the_way_to_its_line() {
    let draft = |work: &str| {
        Draft::new("overtaken")
            .node(&person("n1", "ann", ""))
            .node(work)
            .choice("x", "yes")
            .end("yes")
            .end("no")
            .path("n1 -> m -> x")
            .line_if("x", "no", LINE)
    };
    let terminate = format!(
        r#"<parallelGateway id="f"/><intermediateCatchEvent id="go">{GO}</intermediateCatchEvent>
        <endEvent id="stop" quorate:outcome="stop"><terminateEventDefinition/></endEvent>"#
    );
    let event = format!(
        r#"<subProcess id="p" triggeredByEvent="true"><startEvent id="go">{GO}</startEvent></subProcess>"#
    );
    let watched = format!(
        r#"<receiveTask id="m"/><boundaryEvent id="go" attachedToRef="m">{GO}</boundaryEvent>"#
    );
    let gate = format!(
        r#"<eventBasedGateway id="m"/><intermediateCatchEvent id="go">{GO}</intermediateCatchEvent>"#
    );
    let gate = Draft::new("overtaken")
        .node(&person("n1", "ann", ""))
        .node(&gate)
        .timer("t", "P1D")
        .choice("x", "yes")
        .end("yes")
        .end("no")
        .path("start -> n1 -> m -> t -> x")
        .path("m -> go -> yes")
        .line_if("x", "no", LINE);
    let runs = r#"<userTask id="n1" quorate:assignee="ann"><multiInstanceLoopCharacteristics isSequential="true"><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics></userTask>"#;
    let runs = Draft::new("overtaken")
        .node(runs)
        .node(&event)
        .choice("x", "yes")
        .end("yes")
        .end("no")
        .path("start -> n1 -> x")
        .line_if("x", "no", LINE);
    for (draft, code) in [
        (gate, "n1"),
        (runs, "n1"),
        (draft(FAILS).node(&terminate).path("start -> f -> n1").path("f -> go -> stop"), "n1"),
        (draft(FAILS).node(&event).path("start -> n1"), "n1"),
        (draft(&watched).path("start -> n1").path("go -> yes"), "n1"),
        (draft(&watched).path("start -> n1").path("go -> x"), "no"),
    ] {
        let cases = [0; 2].map(|_| Case::start(&draft));
        cases[0].reject("n1", "ann");
        cases[1].approve("n1", "ann");
        cases.iter().for_each(go);
        assert_eq!((&*cases[0].ends(), text(&cases[1].outcome()["class"])), (code, "completed"));
    }
}

#[test]
fn a_mend_ends_an_instance_whose_reject_has_no_way_back() {
    let case = Case::start(
        &Draft::new("no-way").node(&format!(r#"<subProcess id="p" triggeredByEvent="true"><startEvent id="go">{GO}</startEvent></subProcess>"#))
            .choice("x", "m")
            .node(&person("n1", "ann", ""))
            .node(&people("m", "bob", r#"onReject="n1""#, ""))
            .end("done")
            .path("start -> x")
            .line_if("x", "n1", "false")
            .path("n1 -> m -> done"),
    );
    case.reject("m", "bob");
    assert_eq!(case.incident()["code"], "NO_WAY_BACK");
    let mend = ["incident", "mend", "--definition", "no-way", "--user", "root", "--group", "admin"];
    assert!(!cli(&[&mend[..], &["--skip"]].concat()).0, "a refused item is no success");
    assert!(cli(&mend).0);
    let overtaken = Case::of("no-way", json!({}));
    overtaken.reject("m", "bob");
    go(&overtaken);
    assert_eq!(overtaken.outcome()["class"], "rejected");
    assert_eq!(case.outcome()["class"], "rejected");
}

#[test]
fn a_migration_puts_no_task_beside_the_flow() {
    let draft = |interrupts: bool| {
        serial("beside", &["n1"]).node(&person("n2", "bob", "")).node(&format!(r#"<boundaryEvent id="go" attachedToRef="n1" cancelActivity="{interrupts}">{GO}</boundaryEvent>"#)).end("late").path("go -> n2 -> late")
    };
    let case = Case::start(&draft(true));
    go(&case);
    stays(&case, &draft(false), &[], "beside the flow");
}

#[test]
fn a_migration_keeps_the_reader_of_a_call_that_is_over() {
    good(deploy(
        &Draft::new("read-child")
            .node(r#"<endEvent id="no" quorate:outcome="no" quorate:outcomeClass="rejected"/>"#)
            .path("start -> no"),
    ));
    let draft = |line| {
        Draft::new("read-caller")
            .node(r#"<callActivity id="call" calledElement="read-child"/>"#)
            .node(r#"<exclusiveGateway id="x"/>"#)
            .end("yes")
            .end("no")
            .path("start -> call -> x")
            .line_if("x", "yes", "false")
            .line_if("x", "no", line)
    };
    let case = Case::start(&draft(r#"calledOutcomeClass = "completed""#));
    case.incident();
    stays(&case, &draft("false"), &[], "the call call is over");
}
