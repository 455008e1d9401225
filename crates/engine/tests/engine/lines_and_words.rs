//! What people have said reaches the line that is drawn for it, and no other.

use crate::owed_people::{after, says};

const ENDS: &str = "job pay -> e\nend e outcome=e\nend no outcome=no rejected";
const REJECTS: &str = "start $amount=100; complete a user=ann decision=reject";
const REFUSED: &str = "no [= decision = \"reject\"]";

#[test]
fn a_reject_does_not_take_the_way_of_an_approval_beside_its_own() {
    for lines in [
        format!("user a assignee=ann -> {REFUSED}, pay"),
        format!("user a assignee=ann -> {REFUSED}, pay [= amount < 500]"),
        format!(
            "user a assignee=ann -> i\nor i -> {REFUSED}, b [= amount < 500], pay default
            user b assignee=bob -> pay"
        ),
    ] {
        let process = format!("start s -> a\n{lines}\n{ENDS}");
        let printed = after(&process, REJECTS);
        says(&printed, "finished Rejected");
        assert!(!printed.contains("pay"), "{printed}");
        assert!(!after(&process, "start $amount=100; complete a user=ann").contains("finished"));
    }
}

#[test]
fn a_decision_that_leads_back_does_not_pay_meanwhile() {
    for word in ["reject", "rework"] {
        let process = format!(
            "start s -> d\nuser d assignee=ines -> a
            user a assignee=ann -> d [= decision = \"{word}\"], pay\njob pay -> e\nend e"
        );
        let acts = format!("start; complete d user=ines; complete a user=ann decision={word}");
        let printed = after(&process, &acts);
        says(&printed, "= d");
        assert!(!printed.contains("pay"), "{printed}");
    }
}

#[test]
fn a_word_that_holds_a_request_back_wins_over_one_that_leads_on() {
    let process = "start s -> d\nuser d assignee=ines -> a
        user a who=u1,u2 +mode=all +words=urgent,rework -> x\njob pay -> e\nend e
        xor x -> e [= decision = \"urgent\"], d [= decision = \"rework\"], pay default";
    for [first, second] in [["urgent", "rework"], ["rework", "urgent"]] {
        let acts = format!(
            "start; complete d user=ines; complete a user=u1 decision={first}; \
             complete a user=u2 decision={second}"
        );
        says(&after(process, &acts), "= d");
    }
}

#[test]
fn a_line_beside_those_for_both_results_is_taken_for_both() {
    let process = format!(
        "start s -> a\nuser a assignee=ann -> {REFUSED}, pay [= decision = \"approve\"], tell
        job tell -> told\nend told outcome=told\n{ENDS}"
    );
    says(&after(&process, REJECTS), "= tell");
}

fn with_rework(rules: &str) -> String {
    format!(
        "start s -> z\nuser z assignee=zed -> a\nuser a {rules} +words=rework,later,* -> x
        xor x -> z [= decision = \"rework\"], pay [= decision = \"approve\"], no default\n{ENDS}"
    )
}

#[test]
fn a_word_that_a_line_names_is_not_lost_among_approvals() {
    for rules in ["who=u1,u2 +mode=all", "who=u1,u2,u3 +mode=vote +passAt=2"] {
        for (word, wanted) in [("rework", "= z"), ("gladly", "= pay"), ("later", "Rejected no")] {
            let acts = format!(
                "start; complete z user=zed; complete a user=u1 decision={word}; complete a user=u2"
            );
            says(&after(&with_rework(rules), &acts), wanted);
        }
    }
}

#[test]
fn a_temporary_step_refuses_a_word_that_is_meant_for_a_line() {
    let acts = "start; insert user=zed who=x after=a; complete z user=zed; complete a user=ann; \
                complete a user=x decision=rework";
    says(&after(&with_rework("who=ann"), acts), "no line reads `rework`");
}

#[test]
fn an_approval_that_an_added_approver_has_overturned_does_not_count_again() {
    let process = "start s -> a\nuser a who=u1,u2,u3 +mode=vote +passAt=2 -> b
        user b who=u1 +dedupe=all -> e\nend e";
    for (word, wanted) in [("reject", "= b"), ("approve", "finished Completed")] {
        let acts = format!(
            "start; add a user=u1 who=x at=after; complete a user=u1; \
             complete a user=x decision={word}; complete a user=u2"
        );
        let rest = if word == "reject" { "; complete a user=u3" } else { "" };
        says(&after(process, &(acts + rest)), wanted);
    }
}

#[test]
fn a_guarded_value_can_be_corrected_after_the_bank_has_declined() {
    let process = "start s -> a\nuser a who=cfo +guarded=iban -> pay\njob pay -> e\nend e
        boundary declined on=pay error=BAD -> b\nuser b assignee=bob -> pay";
    let acts =
        "start $iban=1; complete a user=cfo; error pay code=BAD; complete b user=bob $iban=2";
    says(&after(process, acts), "= a");
    says(&after(process, &format!("{acts}; complete a user=cfo")), "= pay");
}
