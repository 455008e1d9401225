//! No line pays past the outcome of a call that it has not read, and every word for yes is `approve`.

use crate::one_account::Family;

const CALLED: &str = "start s -> a\nuser a who=ann +words=escalate -> x
    xor x -> up [= decision = \"escalate\"], e default\nend e outcome=approved\nend up outcome=escalated";
const LINES: &str = "xor x -> cfo [= calledOutcome = \"escalated\"], pay default
    user cfo who=cfo -> pay\njob pay pays=true -> e\nend e";
const RUNS: &str = "<multiInstanceLoopCharacteristics isSequential=\"true\">\
    <loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>";

fn started(process: &str, called: &str) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family
}

const UNREAD: &str = "a call has ended as `escalated`";

#[test]
fn a_line_behind_other_work_pays_past_no_outcome_that_it_is_drawn_for() {
    let process = format!("start s -> c\ncall c of=child -> m\njob m -> x\n{LINES}");
    for (word, wanted) in [("escalate", UNREAD), ("approve", "pay")] {
        let mut family = started(&process, CALLED);
        family.child(&format!("complete a user=ann decision={word}"));
        family.caller("complete-job m");
        assert_is(&family, wanted);
    }
}

#[track_caller]
fn assert_is(family: &Family, wanted: &str) {
    let state = family.state();
    assert!(state == wanted || (wanted == UNREAD && state.contains(UNREAD)), "{state}");
}

#[test]
fn the_outcome_of_one_call_hides_none_beside_it_that_has_its_own_line() {
    let runs = format!(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"child\">{RUNS}</callActivity>\nflow c -> x"
    );
    let fork =
        "start s -> f\nand f -> c, d\ncall c of=child -> j\ncall d of=child -> j\nand j -> x";
    let by_default = "xor x -> pay [= calledOutcome = \"approved\"], cfo default
        user cfo who=cfo -> pay\njob pay pays=true -> e\nend e";
    for (calls, lines, words, wanted) in [
        (runs.as_str(), LINES, ["approve", "approve"], "pay"),
        (&runs, LINES, ["approve", "escalate"], UNREAD),
        (&runs, LINES, ["escalate", "approve"], UNREAD),
        (fork, LINES, ["approve", "approve"], "pay"),
        (fork, LINES, ["approve", "escalate"], "cfo"),
        (fork, LINES, ["escalate", "approve"], UNREAD),
        (fork, by_default, ["approve", "approve"], "pay"),
        (fork, by_default, ["escalate", "approve"], UNREAD),
    ] {
        let mut family = started(&format!("{calls}\n{lines}"), CALLED);
        for (at, word) in words.iter().enumerate() {
            family.run(at + 1, &format!("complete a user=ann decision={word}"));
        }
        assert_is(&family, wanted);
    }
}

#[test]
fn a_word_for_yes_is_approve_in_every_expression() {
    let runs = RUNS.replace(
        "</loopCardinality>",
        "</loopCardinality><completionCondition>= decision != \"approve\"</completionCondition>",
    );
    let review = format!(
        "start s -> a\n<userTask id=\"a\" camunda:assignee=\"ann\">{runs}</userTask>\nflow a -> e\nend e"
    );
    let mut family = started(&review, CALLED);
    family.caller("complete a user=ann decision=approved");
    assert_eq!(family.state(), "a");

    for mapping in [
        "calledElement=\"child\"><extensionElements><camunda:out source=\"decision\" target=\"said\"/>",
        "><extensionElements><zeebe:calledElement processId=\"child\" propagateAllChildVariables=\"false\"/>\
         <zeebe:ioMapping><zeebe:output source=\"= decision\" target=\"said\"/></zeebe:ioMapping>",
    ] {
        let lines = LINES.replace("calledOutcome = \"escalated\"", "said = \"approve\"");
        let caller = format!(
            "start s -> c\n<callActivity id=\"c\" {mapping}</extensionElements></callActivity>\nflow c -> x\n{lines}"
        );
        let mut family = started(&caller, "start s -> a\nuser a who=ann -> e\nend e");
        family.child("complete a user=ann decision=approved");
        assert_eq!(family.state(), "cfo", "{mapping}");
    }
}
