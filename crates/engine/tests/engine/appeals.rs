//! Files in which the initiator sends the variable of the approvers, to say that her request goes on.

use crate::one_account::Family;
use crate::unread_answers::{ASKS, LATER, assert_stops, bound, started};

const PLAIN: &str = "user fix assignee=$INITIATOR";
const BOUND: &str = "<userTask id=\"fix\" quorate:assignee=\"$INITIATOR\"><extensionElements>\
    <quorate:verdict variable=\"lawOk\"/></extensionElements></userTask>\nflow fix";
const READS: &str = "xor x -> pay [= lawOk], fix default";

/// Law has refused, and she has sent its variable as true.
fn appealed(first: &str, her_task: &str, rest: &str) -> Family {
    let mut family = refused(first, her_task, rest);
    family.caller(APPEALS);
    family
}

fn refused(first: &str, her_task: &str, rest: &str) -> Family {
    let process = format!(
        "start s -> law\n{}\nflow law -> x\n{first}\n{her_task} -> y\n{rest}
        job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
        bound("law")
    );
    let mut family = started(&process, ASKS);
    family.caller(REJECTS);
    family
}

#[test]
fn her_yes_replaces_no_refusal() {
    for task in [PLAIN, BOUND] {
        let mut family = appealed(READS, task, "xor y -> pay [= lawOk], no default");
        assert_stops(&mut family, "has replaced the refusal of law", "rejected no");

        let mut family = refused(READS, task, "xor y -> pay [= lawOk], no default");
        family.caller("transfer fix user=ines to=bob; complete fix user=bob $lawOk=true");
        assert_stops(&mut family, "has replaced the refusal of law", "rejected no");

        let rest = format!(
            "xor y -> b\n{}\nflow b -> z\nxor z -> pay [= lawOk or bOk], no default",
            bound("b")
        );
        let mut family = appealed(READS, task, &rest);
        family.caller("complete b user=b decision=reject");
        assert_stops(&mut family, "has replaced the refusal of law", "rejected no");
    }
}

#[test]
fn people_who_decide_again_can_grant_it() {
    let board = "user cfo who=cfo -> z\nxor z -> pay [= lawOk], no default";
    for task in [PLAIN, BOUND] {
        for (rest, then) in [
            ("xor y -> law [= lawOk], no default".to_owned(), "complete law user=law"),
            (
                format!("xor y -> mail [= lawOk], no default\njob mail -> cfo\n{board}"),
                "complete-job mail; complete cfo user=cfo $lawOk=true",
            ),
        ] {
            let mut family = appealed(READS, task, &rest);
            family.caller(then);
            assert_eq!(family.state(), "pay", "{task}\n{rest}");
        }
    }
}

#[test]
fn her_yes_is_heard_however_the_lines_have_read_the_refusal() {
    for first in [
        "xor x -> fix [= decision = \"reject\"], pay default",
        "eval x do==lawOk result=ok -> w\nxor w -> pay [= ok], fix default",
    ] {
        assert_eq!(appealed(first, PLAIN, "xor y -> law [= lawOk], no default").state(), "law");
    }
}

#[test]
fn lines_that_only_her_answer_comes_to_may_lead_on_to_the_next_approver() {
    let first = "xor x -> cfo [= lawOk], fix default\nuser cfo who=cfo -> pay";
    let mut family = appealed(first, PLAIN, "xor y -> cfo [= lawOk], no default");
    family.caller("complete cfo user=cfo");
    assert_eq!(family.state(), "pay");
}

const CALL: &str = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\" \
    propagateAllChildVariables=\"true\"/></extensionElements></callActivity>";
const LAST: &str = "xor y -> pay [= lawOk = true], no default
    job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected";
const REJECTS: &str = "complete law user=law decision=reject";
const APPEALS: &str = "complete fix user=ines $lawOk=true";

#[test]
fn no_call_makes_her_yes_an_approval() {
    let law = |approved: &str, refused: &str| {
        let task = bound("law");
        format!(
            "start s -> law\n{task}\nflow law -> x\nxor x -> {approved} [= lawOk], {refused} default"
        )
    };
    for task in [PLAIN, BOUND] {
        let caller = format!("{}\n{CALL}\nflow c -> y\n{LAST}", law("pay", "c"));
        let mut family = started(&caller, &format!("start s -> fix\n{task} -> e\nend e"));
        family.caller(REJECTS);
        family.child(APPEALS);
        assert_stops(&mut family, "has replaced the refusal of law", "rejected no");

        let caller = format!("start s -> c\n{CALL}\nflow c -> y\n{LAST}");
        let mut family = started(&caller, &format!("{}\n{task} -> e\nend e", law("e", "fix")));
        family.child(&format!("{REJECTS}; {APPEALS}"));
        assert_stops(&mut family, "has replaced the refusal of c", "rejected no");

        let mut family = started(&caller, &format!("{}\n{task} -> law\nend e", law("e", "fix")));
        family.child(&format!("{REJECTS}; {APPEALS}; complete law user=law"));
        assert_eq!(family.state(), "pay");

        let above =
            law("e", "fix").replace("s -> law", "s -> g\nxor g -> law [= amount > 50], e default");
        let mut family = started(&caller, &format!("{above}\n{task} -> g\nend e"));
        family.child(&format!("{REJECTS}; {APPEALS} $amount=10"));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn her_yes_stands_in_for_no_approver_whom_a_timer_has_ended() {
    let process = format!(
        "start s -> f\nand f -> law, fix\n{}\nflow law -> m\nboundary t on=law duration=PT1H -> m
        xor m -> j\n{BOUND} -> j\nand j -> y\n{LAST}",
        bound("law")
    );
    let mut family = started(&process, ASKS);
    family.caller(&format!("{APPEALS}; {LATER}"));
    assert_eq!(family.state(), "rejected no");
}
