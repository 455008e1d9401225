//! No line gets an approval past people whom it leaves out, or past a decision that it puts in a wrong place.

use serde_json::{Value, json};

use super::Files;
use super::writing::{
    decided, import, imported, line, minute, passed, play, refused, step, waits_for,
};
use crate::support;

const BOARD: &str = r#"start s -> sign
<userTask id="sign"><extensionElements><quorate:approval mode="all"><quorate:participant users="carol,dave,erin"/></quorate:approval></extensionElements></userTask>
flow sign -> last
user last assignee=cfo -> e
end e"#;

fn asked(user: &str) -> Value {
    json!({"task": {"assignee": user}})
}

fn said(user: &str, word: &str, state: &str) -> Value {
    json!({"task": {"assignee": user, "decision": word}, "state": state})
}

fn open(task: &Value) -> Value {
    json!({"open": [step("sign", 0, None, json!({"task": task}))]})
}

fn voting(votes: &[Value]) -> Value {
    open(&json!({"votes": votes}))
}

#[test]
fn an_open_vote_needs_all_its_people() {
    let run = json!({"run": 2, "runs": 3, "task": {"assignee": "erin"}});
    for members in [
        open(&json!({"assignee": "carol"})),
        voting(&[said("carol", "approve", "decided"), asked("dave")]),
        voting(&[said("dave", "approve", "decided"), asked("dave"), asked("erin")]),
        json!({"open": [step("sign", 0, None, run)]}),
    ] {
        assert_eq!(refused(BOARD, members), ("PRESENT_DIFFERS", "sign".into()));
    }
    let removed = json!({"task": {"assignee": "erin"}, "state": "removed"});
    let members = voting(&[said("carol", "approve", "decided"), asked("dave"), removed]);
    play(&mut imported(BOARD, members, &[]), &[("complete sign user=dave", "last")]);
}

#[test]
fn a_decision_is_never_dropped_or_misread() {
    let automatic = json!({"assignee": "carol", "decision": "reject", "automatic": "deadline"});
    let with = |first: Value| voting(&[first, asked("dave"), asked("erin")]);
    for (members, code) in [
        (with(said("carol", "reject", "open")), "INSTANCE_INVALID"),
        (with(said("carol", "reject", "removed")), "INSTANCE_INVALID"),
        (open(&json!({"assignee": "carol", "decision": "reject"})), "INSTANCE_INVALID"),
        (with(said("carol", "abstain", "decided")), "VERDICT_UNKNOWN"),
        (with(json!({"task": automatic, "state": "decided"})), "INSTANCE_INVALID"),
        (with(json!({"task": {"assignee": "carol", "votes": [asked("zoe")]}})), "INSTANCE_INVALID"),
    ] {
        assert_eq!(refused(BOARD, members), (code, "sign".into()));
    }
}

#[test]
fn a_task_that_nobody_had_is_told_of() {
    let members = json!({"past": [passed("sign", 0)], "open": [waits_for("last", 0, "cfo")]});
    play(
        &mut imported(BOARD, members, &["PAST_ACCEPTED"]),
        &[("complete last user=cfo", "ended e")],
    );
}

#[test]
fn an_open_vote_says_who_counts_more() {
    for (attribute, member, value) in
        [("weight=\"2\"", "weight", json!(2)), ("part=\"assist\"", "part", json!("assist"))]
    {
        let erin = format!(r#""/><quorate:participant users="erin" {attribute}/>"#);
        let model = BOARD
            .replace(r#",erin"/>"#, &erin)
            .replace(r#"mode="all""#, r#"mode="vote" passAt="weight 2""#);
        let mut votes = [asked("carol"), asked("dave"), asked("erin")];
        assert_eq!(refused(&model, voting(&votes)), ("PRESENT_DIFFERS", "sign".into()));
        votes[2][member] = value;
        imported(&model, voting(&votes), &[]);
        // Nor can a line give a weight or a part that the file lacks.
        assert_eq!(refused(BOARD, voting(&votes)), ("PRESENT_DIFFERS", "sign".into()));
    }
}

#[test]
fn a_vote_among_too_few_that_the_old_engine_has_chosen_is_told_of() {
    let past = [decided("sign", (0, 1), "carol", "approve")];
    let run = json!({"run": 0, "runs": 1, "task": {"assignee": "carol"}});
    for members in [
        json!({"past": past, "open": [waits_for("last", 1, "cfo")]}),
        json!({"open": [step("sign", 0, None, run)]}),
    ] {
        imported(BOARD, members, &["PAST_ACCEPTED"]);
    }
}

#[test]
fn no_run_is_left_out_in_silence() {
    let model = r#"start s -> sign
<userTask id="sign" flowable:assignee="${signer}"><multiInstanceLoopCharacteristics flowable:collection="${signers}" flowable:elementVariable="signer"/></userTask>
flow sign -> last
user last assignee=cfo -> e
end e"#;
    let variables = json!({"signers": ["carol", "dave"]});
    let run = step("sign", 0, None, json!({"run": 0, "task": {"assignee": "carol"}}));
    let members = json!({"variables": variables, "open": [run]});
    assert_eq!(refused(model, members), ("PRESENT_DIFFERS", "sign".into()));
    let run = step("sign", 0, 1, json!({"run": 0, "runs": 2, "task": {"assignee": "carol"}}));
    let members =
        json!({"variables": variables, "past": [run], "open": [waits_for("last", 1, "cfo")]});
    imported(model, members, &["PAST_ACCEPTED"]);
}

#[test]
fn a_call_that_has_not_approved_is_told_of() {
    let caller = support::model(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"inner\"/>\nflow c -> last\nuser last assignee=cfo -> e\nend e",
    );
    let inner = support::model("start s -> a\nuser a assignee=ann -> e\nend e");
    let files = Files::default().with("test", &caller).with("inner", &inner);
    let rejected = line(json!({
        "id": "2", "step": "c0", "definition": {"key": "inner", "version": 1},
        "ended_at": minute(1), "outcome": {"class": "rejected"},
        "past": [decided("a", (0, 1), "ann", "reject")],
    }));
    let mut went_on = rejected.clone();
    went_on["outcome"] = json!({"class": "completed"});
    for called in [json!([]), json!([rejected]), json!([went_on])] {
        let (past, open) = ([step("c", 0, 1, json!({}))], [waits_for("last", 1, "cfo")]);
        let family = import(&files, json!({"past": past, "open": open, "called": called}));
        let notices = family.expect("it is imported").notices;
        assert!(notices.iter().any(|it| it.code == "PAST_ACCEPTED"), "{called}: {notices:?}");
    }
}

#[test]
fn a_step_is_only_in_a_step_that_exists() {
    let members = json!({"open": [step("sign", 0, None, json!({"in": "nothing"}))]});
    assert_eq!(refused(BOARD, members), ("INSTANCE_INVALID", "sign".into()));
}

#[test]
fn a_way_past_a_guard_that_the_values_would_not_take_is_told_of() {
    let model = r#"start s -> lead
user lead assignee=bob -> x
xor x -> board [= amount = 5000], last default
<userTask id="board" quorate:assignee="dave"><extensionElements><quorate:approval guarded="amount"/></extensionElements></userTask>
flow board -> last
user last assignee=cfo -> e
end e"#;
    let members = |amount: u64| {
        json!({
            "variables": {"amount": amount},
            "past": [decided("lead", (0, 1), "bob", "approve")],
            "open": [waits_for("last", 1, "cfo")],
        })
    };
    imported(model, members(5), &[]);
    imported(model, members(5000), &["PAST_ACCEPTED"]);
}
