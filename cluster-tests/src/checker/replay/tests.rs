//! Tests that the interpreter follows a good trace, and finds each wrong one.

use super::*;
use crate::models;

/// Facts as `kind node operator-or-target decision`. One passes every 100 ms.
const GOOD: &str = "process.started; task.opened review; job.opened probe; timer.armed pause;
    job.completed probe; comment.added; task.completed review dan approve; comment.added;
    timer.fired pause; task.opened check; task.completed check dan approve; task.opened vote;
    task.decided vote ann approve; task.returned vote check; task.opened check;
    task.completed check eve approve; task.opened vote; task.decided vote ann reject;
    task.decided vote bob approve; task.decided vote cy reject; task.completed vote cy reject;
    process.finished outvoted";

fn found(trace: &str, outcome: &str) -> Option<&'static str> {
    let facts = trace.split(';').zip(1..).map(|(text, number)| {
        let word = |at: usize| text.split_whitespace().nth(at).map(str::to_owned);
        let (kind, at_ms) = (word(0).unwrap(), 100 * number);
        let (node, operator, to, decision) = (word(1), word(2), word(2), word(3));
        Fact { kind, node, operator, to, decision, at_ms, ..Fact::default() }
    });
    let view = View {
        business_key: None,
        version: 0,
        outcome: Some(outcome.to_owned()),
        waits: Vec::new(),
        incidents: Vec::new(),
        variables: String::new(),
        facts: facts.collect(),
    };
    let model = bpmn::import(&models::voted("m").file().1, &bpmn::Limits::default()).unwrap();
    check(1, &view, &model.definitions[0]).map(|violation| violation.rule)
}

#[test]
fn a_good_trace_is_followed_to_its_outcome() {
    assert_eq!(found(GOOD, "outvoted"), None);
    assert_eq!(found(GOOD, "approved"), Some(RULE));
}

#[test]
fn a_timer_that_fires_too_soon_is_found() {
    assert_eq!(found(&GOOD.replacen("comment.added;", "", 1), "outvoted"), Some("never-early"));
}

#[test]
fn each_wrong_step_is_found() {
    for (why, right, wrong) in [
        ("a join does not wait", "job.completed probe", "comment.added"),
        (
            "a join goes on twice",
            "pause; task.opened check",
            "pause; task.opened check; task.opened check",
        ),
        ("a job is done twice", "probe; comment.added", "probe; job.completed probe"),
        ("the wrong line is taken", "review dan approve", "review dan refuse"),
        ("a return opens nothing", "vote check; task.opened check", "vote check"),
        ("a return goes elsewhere", "task.returned vote check", "task.returned vote review"),
        (
            "somebody votes twice",
            "vote cy reject; task.completed",
            "vote ann reject; task.completed",
        ),
        ("a vote ends too soon", "task.decided vote cy reject;", ""),
        ("a vote goes on too long", "vote bob approve", "vote bob reject"),
        (
            "the votes are counted wrongly",
            "task.completed vote cy reject",
            "task.completed vote cy approve",
        ),
    ] {
        assert!(GOOD.contains(right), "{why}");
        assert_eq!(found(&GOOD.replace(right, wrong), "outvoted"), Some(RULE), "{why}");
    }
}
