//! A refusal on its way back holds up a payment, however the file draws the refusing node and that way.

use crate::one_account::Family;
use crate::owed_people::says;

const BOB: &str = "start s -> b\nuser b who=bob -> e\nend e";
const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const BACK: &str = "xor x -> d [= decision = \"reject\"]";

/// Ways from the draft `d` to the end `z`, each with a called process and the instance of Bob's task.
fn shapes() -> Vec<(String, String, usize)> {
    let (draft, bob) = ("user d assignee=ines", "user b who=bob");
    let in_call = format!("start s -> b\n{bob} -> x\n{BACK}, z default\n{draft} -> b\nend z");
    vec![
        (format!("{draft} -> b\n{bob} -> x\n{BACK}, z default"), BOB.into(), 0),
        (format!("{draft} -> b\n{bob} -> x\n{BACK} rework, z default"), BOB.into(), 0),
        (
            format!(
                "{draft} -> q\nsub q -> x {{\nstart qs -> b\n{bob} -> qe\nend qe\n}}\n{BACK}, z default"
            ),
            BOB.into(),
            0,
        ),
        (
            format!(
                "{draft} -> c\nCALL\nflow c -> x\nxor x -> d [= calledOutcomeClass = \"rejected\"], z default"
            ),
            BOB.into(),
            1,
        ),
        (format!("{draft} -> c\nCALL\nflow c -> z"), in_call, 1),
    ]
}

fn refused(process: &str, called: &str, at: usize) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family.caller("complete d user=ines");
    family.run(at, "complete b user=bob decision=reject");
    family
}

#[test]
fn a_timer_around_it_leads_to_no_payment() {
    for (shape, called, at) in shapes() {
        let process = format!(
            "start s -> p\nsub p -> pay {{\nstart ps -> d\n{shape}\nend z\n}}\nboundary t on=p duration=PT1H -> pay\n{PAY}"
        );
        let mut family = refused(&process, &called, at);
        family.caller("wait 3600000");
        says(&family.state(), "the approval is not earned");
    }
}

#[test]
fn a_payment_beside_it_waits() {
    for (shape, called, at) in shapes() {
        let process = format!(
            "start s -> f\nand f -> a, d\nuser a who=ann -> pay\n{shape}\nend z outcome=z\n{PAY}"
        );
        let printed = refused(&process, &called, at).caller("complete a user=ann");
        assert!(!printed.contains("offer jobs"), "{shape}: {printed}");
    }
}

#[test]
fn an_approver_of_another_branch_does_not_answer_it() {
    let (shape, called, at) = shapes().remove(0);
    let process = format!(
        "start s -> f\nand f -> p, a\nuser a who=ann -> j\nsub p -> m {{\nstart ps -> d\n{shape}\nend z\n}}
        boundary t on=p duration=PT1H -> m\nxor m -> j\nand j -> pay\n{PAY}"
    );
    let mut family = refused(&process, &called, at);
    family.caller("wait 3600000; complete a user=ann");
    says(&family.state(), "its objection was cut off");
}

#[test]
fn a_payment_goes_on_once_the_call_beside_it_has_settled_its_refusal() {
    let process =
        format!("start s -> f\nand f -> a, c\nuser a who=ann -> pay\nCALL\nflow c -> e\n{PAY}");
    for (next, line, answer) in [("b", "", "; complete b user=bob"), ("w", " rework", " $amount=5")]
    {
        let called = format!(
            "start s -> d\nuser d assignee=ines -> y\nxor y -> b [= amount > 50], {next} default\nuser b who=bob -> x
            {BACK}{line}, w default\ncatch w message=goods -> z\nend z"
        );
        let mut family = Family::start(&process, &called);
        family.child("complete d user=ines; complete b user=bob decision=reject");
        family.caller("complete a user=ann");
        let has_job = |family: &Family| {
            let (caller, pay) = (&family.members[0], family.members[0].open("pay"));
            pay.is_some_and(|it| caller.instance.job(it).is_some())
        };
        assert!(!has_job(&family));
        family.child(&format!("complete d user=ines{answer}"));
        assert!(has_job(&family), "{line}");
    }
}

#[test]
fn a_payment_waits_for_a_refusal_two_calls_deep() {
    let process =
        format!("start s -> f\nand f -> a, c\nuser a who=ann -> pay\ncall c of=child -> e\n{PAY}");
    let inner = format!(
        "start s -> b\nuser b who=bob -> x\n{BACK}, w default\nuser d assignee=ines -> b\ncatch w message=goods -> z\nend z"
    );
    let mut family = Family::of(&process, "start s -> c\ncall c of=inner -> e\nend e");
    family.members[0].library.inner = Some(crate::support::model(&inner));
    family.caller("start by=ines");
    family.child("complete b user=bob decision=reject");
    assert!(!family.caller("complete a user=ann").contains("offer jobs"));
    family.child("complete d user=ines; complete b user=bob");
    says(&family.caller("complete-job pay"), "completed");
}
