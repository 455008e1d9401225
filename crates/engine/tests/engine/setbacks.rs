//! A refusal or an error that leads back over a payment stops the next one, however the process is drawn.

use engine::Measure;

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

pub(crate) const PAID: &str = "may have paid before, and nothing has undone that";
const CHANGED: &str = "amount has changed since pay paid";
const REVIEW: &str = "user b who=bob -> y\nxor y -> a [= decision = \"reject\"], e default\nend e";
const AGAIN: &str = "complete b user=bob decision=reject; complete a user=mia";

/// Where a request is after Mia's approval and these commands.
pub(crate) fn after(rest: &str, commands: &str) -> String {
    let mut family = approved(rest, IDLE);
    family.caller(commands);
    family.state()
}

pub(crate) fn approved(rest: &str, called: &str) -> Family {
    let mut family =
        Family::start(&format!("start s -> a\nuser a who=mia +guarded=amount -> {rest}"), called);
    family.members[0].may_stop = true;
    family.caller("complete a user=mia");
    family
}

#[test]
fn a_payment_that_the_flow_can_pass_by_is_not_made_again() {
    let optional =
        format!("x\nxor x -> pay [= amount > 50], b default\njob pay pays=true -> b\n{REVIEW}");
    says(&after(&optional, &format!("complete-job pay; {AGAIN}")), PAID);
    says(
        &after(&optional, &format!("complete-job pay; {AGAIN} $amount=10; complete b user=bob")),
        CHANGED,
    );
    let either = optional.replace("b default\njob", "bank default\njob bank pays=true -> b\njob");
    says(&after(&either, &format!("complete-job pay; {AGAIN} $amount=10")), PAID);
    let forked = format!("f\nand f -> pay, j\njob pay pays=true -> j\nand j -> b\n{REVIEW}");
    says(&after(&forked, &format!("complete-job pay; {AGAIN}")), PAID);
}

#[test]
fn instalments_go_on_after_a_setback_unless_it_leads_to_before_the_first() {
    let [first, next] = [("k", "0"), ("l", "n + 1")].map(|it| computes(it.0, "n", it.1));
    let process = |back: &str| {
        format!(
            "k\n{first}\nflow k -> b\nuser b who=bob -> y\nxor y -> m [= decision = \"reject\"], pay default
            user m who=max -> {back}\njob pay pays=true paysFor=n -> l\nboundary bad on=pay error=E -> m\n{next}\nflow l -> x
            xor x -> b [= n < 2], e default\nend e"
        )
    };
    for setback in ["complete b user=bob decision=reject", "complete b user=bob; error pay"] {
        let acts = format!("complete b user=bob; complete-job pay; {setback}; complete m user=max");
        assert_eq!(
            after(&process("b"), &format!("{acts}; complete b user=bob")),
            "pay",
            "{setback}"
        );
        says(
            &after(&process("a"), &format!("{acts}; complete a user=mia; complete b user=bob")),
            PAID,
        );
    }
}

#[test]
fn a_sub_process_that_loops_for_a_reject_pays_once() {
    let looped = "p\nsub p -> e {\n<standardLoopCharacteristics><loopCondition>= decision = \"reject\"</loopCondition>\
        </standardLoopCharacteristics>\nstart ps -> pay\njob pay pays=true -> b\nuser b who=bob -> pe\nend pe\n}\nend e";
    says(&after(looped, "complete-job pay; complete b user=bob decision=reject"), PAID);
}

#[test]
fn a_call_that_has_paid_and_was_rejected_does_not_pay_again() {
    let mut family = approved(
        "c\nCALL\nflow c -> x\nxor x -> a [= calledOutcomeClass = \"rejected\"], e default\nend e",
        "start s -> pay\njob pay pays=true -> b\nuser b who=bob -> e\nend e",
    );
    family.child("complete-job pay; complete b user=bob decision=reject");
    family.caller("complete a user=mia");
    says(&family.members[2].instance.incidents().values().next().unwrap().message, PAID);
}

#[test]
fn a_cashier_has_paid_with_any_word_that_approves() {
    let process = "pay\nuser pay who=tom pays=true +words=paid -> b\nuser b who=bob -> e\nend e";
    let acts = "complete pay user=tom decision=paid; return b user=bob to=a; complete a user=mia";
    says(&after(process, acts), PAID);
}

#[test]
fn a_request_does_not_end_with_another_value_than_a_spared_cashier_has_paid() {
    let cashier = "user pay who=tom pays=true";
    let straight =
        format!("pay\n{cashier} -> b\nuser b who=bob back.resubmit=straight_back -> e\nend e");
    let forked = format!(
        "f\nand f -> pay, b\n{cashier} -> j\nuser b who=bob back.outOfParallel=true -> j\nand j -> e\nend e"
    );
    for (process, how) in [(straight, ""), (forked, "siblings=keep")] {
        for (sent, wanted) in [("$amount=50", CHANGED), ("$note=1", "completed e")] {
            let acts = format!(
                "complete pay user=tom; return b user=bob to=a {how}; complete a user=mia {sent}; complete b user=bob"
            );
            says(&after(&process, &acts), wanted);
        }
    }
}

#[test]
fn a_cashier_whose_word_leads_back_has_not_paid() {
    let process =
        "pay\nuser pay who=tom pays=true -> x\nxor x -> m [= decision = \"query\"], e default
        user m who=max -> pay\nend e";
    let acts = "complete pay user=tom decision=query; return m user=max to=a; complete a user=mia";
    assert_eq!(after(process, acts), "pay");
}

#[test]
fn a_later_run_that_is_declined_stops_no_payment() {
    let body =
        "start ps -> b\nuser b who=bob -> y\nxor y -> pe [= decision = \"reject\"], part default
        job part pays=true paysFor=loopCounter -> pe\nend pe";
    let (paid, declined) =
        ("complete b user=bob; complete-job part", "complete b user=bob decision=reject");
    for marker in [
        "<multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>4</loopCardinality></multiInstanceLoopCharacteristics>",
        "<standardLoopCharacteristics loopMaximum=\"4\"><loopCondition>= loopCounter &lt; 4</loopCondition></standardLoopCharacteristics>",
    ] {
        let process =
            format!("p\nsub p -> pay {{\n{marker}\n{body}\n}}\njob pay pays=true -> e\nend e");
        assert_eq!(
            after(&process, &[paid, declined, paid, declined].join("; ")),
            "pay",
            "{marker}"
        );
    }
}

const SET_OFF: &str = "throw t signal=go here -> w\nuser w who=wil -> e\nend e outcome=e
    sub p event {\nstart ps signal=go keep -> b\nuser b who=bob -> pay\njob pay pays=true -> pe\nend pe outcome=paid\n}";

#[test]
fn a_signal_that_is_thrown_again_starts_no_second_payment() {
    let paid = "complete b user=bob; complete-job pay";
    let again =
        "return w user=wil to=a; complete a user=mia; complete b user=bob; complete w user=wil";
    says(&after(&format!("t\n{SET_OFF}"), &format!("{paid}; {again}")), PAID);
    assert_eq!(
        after(&format!("t\n{SET_OFF}"), &format!("{paid}; complete w user=wil")),
        "completed e"
    );
}

#[test]
fn nothing_is_paid_for_a_signal_that_the_flow_has_gone_back_over() {
    let process = format!(
        "x\nxor x -> c [= amount > 1000], t default\nuser c who=cfo +guarded=amount -> t\n{SET_OFF}"
    );
    let process = format!("start s -> {process}");
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete b user=bob $amount=5000");
    assert_eq!(family.members[0].instance.activities().sum(Measure::Jobs), 0);
    family.caller("complete c user=cfo");
    says(&family.state(), "the flow has gone back to before what ps has caught");
}

const SIGNAL: &str = "throw t signal=go here -> m\ncatch g signal=go -> b";

/// `t` lets the payment go on from `g`, and only a large amount meets the CFO, who leads to this.
fn released(by: &str, behind_cfo: &str) -> Family {
    let process = format!(
        "start s -> f\nand f -> x, g\nxor x -> c [= amount > 1000], t default
        user c who=cfo +guarded=amount -> {behind_cfo}\n{by}\nxor m -> j
        user b who=bob -> pay\njob pay pays=true -> j\nand j -> e\nend e"
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete b user=bob $amount=5000");
    family
}

#[test]
fn a_payment_behind_a_signal_waits_for_the_guard_of_the_second_walk() {
    let mut family = released(SIGNAL, "t");
    assert_eq!(family.members[0].instance.activities().sum(Measure::Jobs), 0);
    family.caller("complete c user=cfo; complete-job pay");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_payment_stops_if_the_second_walk_does_not_release_it() {
    let script = computes("t", "released", "true");
    let flag = format!("{script}\nflow t -> m\ncatch g condition==~released~=~true -> b");
    for (by, behind_cfo) in [(SIGNAL, "m"), (SIGNAL, "n\nthrow n signal=other -> m"), (&flag, "m")]
    {
        let mut family = released(by, behind_cfo);
        family.caller("complete c user=cfo");
        says(&family.state(), "the flow has gone back to before what g has caught");
    }
    let mut family = released(&flag, "t");
    family.caller("complete c user=cfo; complete-job pay");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_signal_from_outside_holds_when_another_throw_is_undone() {
    let process = "g\ncatch g signal=budget -> b\nuser b who=bob -> c\nuser c who=cfo -> x
        xor x -> t [= decision = \"reject\"], pay default\nthrow t signal=refused -> b rework
        job pay pays=true -> e\nend e";
    let round = "complete b user=bob; complete c user=cfo";
    assert_eq!(after(process, &format!("signal budget; {round} decision=reject; {round}")), "pay");
}

const PAY: &str = "pay\njob pay pays=true";

#[test]
fn a_refusal_leads_back_by_any_event() {
    for (kind, event) in [("", "escalation=X"), ("", "signal=X"), ("transaction", "cancel")] {
        let process = format!(
            "{PAY} -> p\nsub p {kind} -> e {{\nstart ps -> b\nuser b who=bob -> x
            xor x -> pr [= decision = \"reject\"], pe default\nend pr {event}\nend pe\n}}
            boundary t on=p {event} -> a\nend e"
        );
        let process = process.replace("end pr signal=X", "end pr signal=X here");
        says(&after(&process, &format!("complete-job pay; {AGAIN}")), PAID);
    }
    let caller = format!("{PAY} -> c\nCALL\nflow c -> e\nboundary t on=c escalation=X -> a\nend e");
    let called =
        "start s -> b\nuser b who=bob -> x\nxor x -> no [= decision = \"reject\"], e default
        end no escalation=X outcome=no\nend e outcome=e";
    let mut family = approved(&caller, called);
    family.caller("complete-job pay");
    family.child("complete b user=bob decision=reject");
    family.caller("complete a user=mia");
    says(&family.state(), PAID);
}

#[test]
fn a_refusal_leads_back_by_any_later_choice() {
    let process = |condition: &str| {
        format!(
            "{PAY} -> b\nuser b who=bob -> x\nxor x -> k [= decision = \"reject\"], y default
            {}\nflow k -> y\nxor y -> a [= {condition}], e default\nend e",
            computes("k", "bad", "true")
        )
    };
    let acts = format!("complete-job pay $more=true; {AGAIN}");
    says(&after(&process("bad = true"), &acts), PAID);
    says(&after(&process("decisions.b = \"reject\""), &acts), PAID);
    says(&after(&process("more"), &acts), PAID);
}

#[test]
fn an_error_that_is_caught_further_in_leads_back_too() {
    let inside = format!(
        "{PAY} -> p\nsub p -> y {{\nstart ps -> book\njob book -> pe\nend pe\nsub ev event {{
        start es error=E -> k\n{}\nflow k -> ee\nend ee\n}}\n}}
        xor y -> a [= failed = true], e default\nend e",
        computes("k", "failed", "true")
    );
    says(&after(&inside, "complete-job pay; error book; complete a user=mia"), PAID);
    let caller = format!(
        "{PAY} -> c\nCALL\nflow c -> y\nxor y -> a [= calledOutcome = \"failed\"], e default\nend e"
    );
    let called = "start s -> book\njob book -> e\nend e outcome=e
        boundary t on=book error=E -> no\nend no outcome=failed";
    let mut family = approved(&caller, called);
    family.caller("complete-job pay");
    family.child("error book");
    family.caller("complete a user=mia");
    says(&family.state(), PAID);
}

#[test]
fn an_error_that_is_overcome_stops_no_instalment() {
    let next = "xor y -> pay [= more], e default\nend e";
    let retried = format!(
        "{PAY} paysFor=amount,n -> book\njob book -> y\nboundary t on=book error=E -> k\n{}\nflow k -> x
        xor x -> book [= tries < 3], e default\n{next}",
        computes("k", "tries", "1")
    );
    let from_first =
        |rest: &str| format!("first\n{}\nflow first -> {rest}", computes("first", "n", "1"));
    assert_eq!(
        after(
            &from_first(&retried),
            "complete-job pay $more=true $n=2; error book; complete-job book"
        ),
        "pay"
    );
    let caller = format!(
        "{PAY} paysFor=n -> c\nCALL\nflow c -> y\n{}",
        next.replace("more", "calledOutcome = \"e\"")
    );
    let called = "start s -> mail\njob mail -> e\nboundary t on=mail error=E -> e\nend e outcome=e";
    let mut family = approved(&from_first(&caller), called);
    family.caller("complete-job pay $n=2");
    family.child("error mail");
    assert_eq!(family.state(), "pay");
}
