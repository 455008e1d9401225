//! Neither an added approver nor a deadline takes a place that the rules have given to somebody else.

use crate::owed_people::{after, says};

/// A task `a` with these rules. Carl comes next, whatever is decided there.
fn before_carl(rules: &str, commands: &str) -> String {
    let process =
        format!("start s -> a\nuser a {rules} +onReject=line -> c\nuser c who=carl -> e\nend e");
    after(&process, &format!("start by=ines $amount=100; {commands}"))
}

#[test]
fn a_task_that_opens_again_asks_the_named_approver_who_had_not_decided() {
    let (raised, returned) = ("complete c user=carl $amount=900", "return c user=carl to=a");
    for (deadline, ended, again, then) in [
        ("", "complete a user=xan decision=reject", returned, "= c"),
        ("deadline=PT1M/reject", "complete a user=xan; wait 60000", returned, "= c"),
        ("deadline=PT1M/pass", "complete a user=xan; wait 60000", raised, "Completed"),
    ] {
        let rules = format!("who=cfo +guarded=amount {deadline}");
        let acts = format!("add a user=cfo who=xan; {ended}; {again}; complete a user=xan");
        says(&before_carl(&rules, &acts), "= a");
        says(&before_carl(&rules, &format!("{acts}; complete a user=cfo")), then);
    }
}

#[test]
fn an_added_approver_does_not_decide_alone_when_the_named_one_has_left() {
    let acts = "add a user=cfo who=xan; complete a user=xan; complete a user=cfo; person cfo off";
    for named in ["who=cfo", "assignee=cfo", "who=cfo!lead,ann"] {
        for again in ["complete c user=carl $amount=900", "return c user=carl to=a"] {
            let rules = format!("{named} +guarded=amount");
            says(&before_carl(&rules, &format!("{acts}; {again}")), "NO_PARTICIPANT");
        }
    }
}

#[test]
fn an_added_approver_does_not_make_up_for_voters_who_have_left() {
    let rules = "who=ann,bob,cy +mode=vote +passAt=2 +order=sequential";
    let acts = "add a user=ann who=xan; person bob off; person cy off; complete a user=ann; \
                complete a user=xan";
    says(&before_carl(rules, acts), "NO_PARTICIPANT");
}

#[test]
fn somebody_who_was_added_behind_a_return_is_still_asked() {
    let rules = "who=ann,bob +mode=all back.strategy=last_submitter";
    let acts =
        "add a user=ann who=xan at=after; return a user=ann to=initiator; complete a user=bob";
    says(&before_carl(rules, acts), "= a");
    says(&before_carl(rules, &format!("{acts}; complete a user=ann; complete a user=xan")), "= c");
}

#[test]
fn an_added_approver_whom_the_rules_name_too_stays_owed() {
    let rules = "who=ann,cfo back.participant=compete";
    let acts = "transfer a user=cfo to=dee; add a user=ann who=cfo; complete a user=ann; \
                complete a user=cfo; return c user=carl to=a; complete a user=ann";
    says(&before_carl(rules, acts), "= a");
    says(&before_carl(rules, &format!("{acts}; complete a user=cfo")), "= c");
}

#[test]
fn a_named_place_stays_if_its_person_has_got_another() {
    let acts = "add a user=ann who=xan at=before; complete a user=xan decision=reject; \
                transfer a user=bob to=ann; retract a user=xan; complete a user=ann; \
                complete a user=xan";
    says(&before_carl("who=ann,bob +mode=all +waitAll=true", acts), "NO_PARTICIPANT");
}

#[test]
fn a_date_does_not_pass_for_those_whose_turn_has_not_come() {
    let rules = "who=ann,bob +mode=all +order=sequential deadline=2026-01-31T10:01:00Z/pass";
    says(&before_carl(rules, "wait 60000"), "NO_PARTICIPANT");
    says(&before_carl(rules, "complete a user=ann; wait 60000"), "= c");
}

#[test]
fn delegated_work_escalates_to_the_manager_of_its_owner() {
    let acts = "person ceo; person tom; person cfo leader=ceo; person xan leader=tom; \
                delegate a user=cfo to=xan; wait 60000; complete a user=ceo";
    says(&before_carl("who=cfo deadline=PT1M/escalate", acts), "= c");
}
