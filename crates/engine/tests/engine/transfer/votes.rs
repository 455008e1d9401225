//! No line gets an approval past people whom it leaves out, or past a decision that it puts in a wrong place.

use serde_json::{Value, json};

use super::writing::{decided, imported, passed, play, refused, step, waits_for};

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
    let with = |first: Value| voting(&[first, asked("dave"), asked("erin")]);
    for (members, code) in [
        (with(said("carol", "reject", "open")), "INSTANCE_INVALID"),
        (with(said("carol", "reject", "removed")), "INSTANCE_INVALID"),
        (open(&json!({"assignee": "carol", "decision": "reject"})), "INSTANCE_INVALID"),
        (with(said("carol", "abstain", "decided")), "VERDICT_UNKNOWN"),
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
