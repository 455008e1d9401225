//! A refusal that lines lead to further people, or back to its node, stands until one of them has approved.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const LACKS: &str = "lacks the approval";
const REJECTS: &str = "complete b user=bob decision=reject";
const PAY: &str = "job pay pays=true -> e\nend e";
const APPEAL: &str = "user r who=ceo -> pe";
const APPEAL_OR_GIVE_UP: &str = "user r who.initiator=true -> y\nxor y -> ap [= appeals], n default
    user ap who=ceo -> pe\nend n rejected";

fn started(process: &str, called: &'static str) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family
}

/// Bob's reject leads to `r`.
fn bob(behind: &str) -> String {
    format!(
        "user b who=bob +guarded=amount -> x\nxor x -> r [= decision = \"reject\"], pe default\n{behind}"
    )
}

#[test]
fn the_timer_of_a_sub_process_answers_no_refusal() {
    let with_clerk = "user r who=ceo -> k\nuser k assignee=kim -> pe";
    for (behind, then, wanted) in [
        (APPEAL, "", LACKS),
        (APPEAL_OR_GIVE_UP, "", LACKS),
        (APPEAL_OR_GIVE_UP, "complete r user=ines $appeals=true; ", LACKS),
        (with_clerk, "complete r user=ceo; ", "pay"),
        ("user r assignee=kim -> pe", "", "pay"),
    ] {
        let inside = bob(behind);
        let mut family = started(
            &format!(
                "start s -> p\nsub p -> pay {{\nstart ps -> b\n{inside}\nend pe\n}}
                boundary t on=p duration=PT1H -> pay\n{PAY}"
            ),
            IDLE,
        );
        family.caller(&format!("{REJECTS}; {then}wait 3600000"));
        assert_eq!(family.state().contains(LACKS), wanted == LACKS, "{behind}: {then}");
        says(&family.state(), wanted);
    }
}

#[test]
fn a_terminate_end_approves_no_request_with_such_a_refusal() {
    for behind in [APPEAL, "user r who.initiator=true -> b"] {
        let stopped = |kim: &str| {
            let process = format!(
                "start s -> f\nand f -> b, t\n{}\nend pe outcome=approved
                user t who=kim {kim} -> te\nend te terminate outcome=approved",
                bob(behind)
            );
            let mut family = started(&process, IDLE);
            family.caller(&format!("{REJECTS}; complete t user=kim"));
            family
        };
        assert_eq!(stopped("+guarded=amount").state(), "completed approved");
        for (mend, wanted) in [
            ("resolve #ID", "b, t"),
            ("mend #ID skip user=root groups=admin", "completed approved"),
        ] {
            let mut family = stopped("");
            says(&family.state(), LACKS);
            family.caller(&mend.replace("ID", &family.incident().to_string()));
            assert_eq!(family.state(), wanted);
        }
    }
}

#[test]
fn a_deadline_decides_no_appeal() {
    let appeal = "user r who=ceo deadline=PT1H/pass -> pe";
    let process = format!("start s -> b\n{}\nxor pe -> pay\n{PAY}", bob(appeal));
    let mut family = started(&process, IDLE);
    family.caller(&format!("{REJECTS}; wait 3600000"));
    says(&family.state(), "the refusal at b has led to r, and nobody has decided there");
    family.caller(&format!("resolve #{}; complete r user=ceo", family.incident()));
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_approver_who_follows_anyway_answers_no_refusal_in_a_call() {
    let process = format!(
        "start s -> c\nCALL\nflow c -> z\nboundary t on=c duration=PT1H -> z\nuser z who=zoe -> pay\n{PAY}"
    );
    for behind in [APPEAL, "user r who.initiator=true -> b"] {
        let called = format!("start s -> b\n{}\nend pe", bob(behind));
        let mut family = started(&process, called.leak());
        family.child(REJECTS);
        family.caller("wait 3600000; complete z user=zoe");
        says(&family.state(), LACKS);
    }
}

#[test]
fn an_event_that_happens_again_answers_no_refusal_of_the_first_time() {
    let audit =
        "user v users=vic,val +guarded=iban -> x\nxor x -> k [= decision = \"reject\"], pe default
        user k who=kim -> no\nend no outcome=no rejected\nend pe outcome=e";
    for event in [
        format!("boundary n on=t message=audit keep -> v\n{audit}"),
        format!("sub p event {{\nstart n message=audit keep -> v\n{audit}\n}}"),
    ] {
        let process = format!("start s -> t\nuser t who=tom -> pay\n{PAY} outcome=e\n{event}");
        let mut family = started(&process, IDLE);
        family.caller("message n name=audit; complete v user=vic decision=reject");
        let printed =
            family.caller("message n name=audit; complete v user=val; complete t user=tom");
        assert!(!printed.contains("offer jobs"), "{printed}");
        family.caller("complete k user=kim");
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn a_refusal_outlasts_the_end_of_its_kept_branch() {
    let process = format!(
        "start s -> m\nuser m who=max -> f\nor f -> l [= amount > 50], i [= true]\nuser l who=lea -> j
        user i who=ivo back.outOfParallel=true -> j\nor j -> x
        xor x -> no [= decisions.l = \"reject\"], pay default\nend no outcome=no rejected\n{PAY} outcome=e"
    );
    for (word, wanted) in
        [("reject", "only a change of amount has left it out"), ("approve", "pay")]
    {
        let mut family = started(&process, IDLE);
        family.caller(&format!("complete m user=max; complete l user=lea decision={word}"));
        family.caller("return i to=m user=ivo siblings=keep; complete m user=max $amount=5");
        family.caller("complete i user=ivo");
        says(&family.state(), wanted);
    }
}

#[test]
fn an_escalation_that_reaches_nobody_is_answered_only_by_a_person_who_guards_as_much() {
    let unheard = "nobody was asked there";
    for (next, act, wanted) in [
        ("who=bob +guarded=amount", "complete b user=bob", "pay"),
        ("who=bob", "complete b user=bob", unheard),
        ("who.initiator=true +guarded=amount", "complete b user=ines", unheard),
        ("who=bob +guarded=amount deadline=PT1H/pass", "wait 3600000", unheard),
    ] {
        let process = format!(
            "start s -> a\nuser a who=ann +guarded=amount +words=escalate -> y
            xor y -> c [= decision = \"escalate\"], b default\nuser c who=ceo +autoSkip==amount<5000 -> b
            user b {next} -> pay\n{PAY}"
        );
        let mut family = started(&process, IDLE);
        family.caller(&format!("complete a user=ann decision=escalate; {act}"));
        assert_eq!(family.state() == "pay", wanted == "pay", "{next}");
        says(&family.state(), wanted);
    }
}

/// Law is consulted while Ann decides.
fn consulted(rules: &str, acts: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=ann -> pay\nboundary q on=a message=consult keep -> x
        user x users=law,tax {rules} -> xe\nend xe outcome=e\n{PAY} outcome=e"
    );
    let mut family = started(&process, IDLE);
    family.caller(&format!("message q name=consult; {acts}"));
    family
}

#[test]
fn whoever_is_consulted_next_answers_no_reject_of_the_first() {
    for (next, wanted) in [("tax", "the refusal of law at x stands"), ("law", "pay")] {
        let mut family = consulted("", "complete x user=law decision=reject");
        family.caller(&format!(
            "message q name=consult; complete x user={next}; complete a user=ann"
        ));
        assert_eq!(family.state() == "pay", wanted == "pay");
        says(&family.state(), wanted);
    }
}

#[test]
fn a_payment_waits_for_the_first_if_they_are_asked_again() {
    let mut family = consulted("+guarded=amount", "complete x user=law; set $amount=900");
    let first = *family.members[0].instance.activities().keys().next_back().unwrap();
    family.caller("message q name=consult");
    let second = *family.members[0].instance.activities().keys().next_back().unwrap();
    family.caller(&format!("complete #{} user=tax", second.0 + 1));
    assert!(!family.caller("complete a user=ann").contains("offer jobs"));
    says(&family.caller(&format!("complete #{} user=law", first.0 + 1)), "offer jobs pay");
}
