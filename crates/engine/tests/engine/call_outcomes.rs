//! A line reads how a call has ended, wherever it lies, and takes every word for yes as `approve`.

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

#[test]
fn a_line_behind_other_work_reads_the_outcome() {
    for (word, wanted) in [("escalate", "cfo"), ("approve", "pay")] {
        let mut family =
            started(&format!("start s -> c\ncall c of=child -> m\njob m -> x\n{LINES}"), CALLED);
        family.child(&format!("complete a user=ann decision={word}"));
        family.caller("complete-job m");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_outcome_of_one_call_hides_none_beside_it_that_has_its_own_line() {
    let runs = format!(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"child\">{RUNS}</callActivity>\nflow c -> x"
    );
    let fork =
        "start s -> f\nand f -> c, d\ncall c of=child -> j\ncall d of=child -> j\nand j -> x";
    for calls in [&runs, fork] {
        for (words, wanted) in [
            (["approve", "approve"], "pay"),
            (["approve", "escalate"], "cfo"),
            (["escalate", "escalate"], "cfo"),
            (["escalate", "approve"], "`approved` and `escalated`"),
        ] {
            let mut family = started(&format!("{calls}\n{LINES}"), CALLED);
            for (at, word) in words.iter().enumerate() {
                family.run(at + 1, &format!("complete a user=ann decision={word}"));
            }
            let state = family.state();
            assert!(
                state == wanted || (wanted.len() > 3 && state.contains(wanted)),
                "{calls}, {words:?}: {state}"
            );
        }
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

#[test]
fn an_outcome_does_not_outlive_its_call() {
    let process =
        "start s -> d\nuser d who.initiator=true -> y\nxor y -> c [= amount < 500], k default
        call c of=child -> k\nboundary t on=c duration=PT1H -> k\nuser k who=bob -> x
        xor x -> pay [= calledOutcome = \"approved\"], ceo default\nuser ceo who=ceo -> pay
        job pay pays=true -> e\nend e";
    for again in ["complete d user=ines $amount=900", "complete d user=ines; wait 3600000"] {
        let mut family = started(process, CALLED);
        family.caller("complete d user=ines");
        family.child("complete a user=ann");
        family.caller(&format!("return k user=bob to=d; {again}; complete k user=bob"));
        assert_eq!(family.state(), "ceo", "{again}");
    }
}

#[test]
fn a_yes_of_the_last_run_hides_no_outcome_that_takes_the_default_line() {
    let process = format!(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"child\">{RUNS}</callActivity>\nflow c -> x
        xor x -> pay [= calledOutcome = \"approved\"], ceo default\nuser ceo who=ceo -> pay
        job pay pays=true -> e\nend e"
    );
    let mut family = started(&process, CALLED);
    family.child("complete a user=ann decision=escalate");
    family.child("complete a user=ann");
    assert!(family.state().contains("`approved` and `escalated`"), "{}", family.state());
}
