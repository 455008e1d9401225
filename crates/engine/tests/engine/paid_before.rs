//! A payment that the flow has gone back over is followed by no other, unless it was refunded or an administrator says so.

use engine::{DebtKind, owed};

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::{Driver, model};

pub(crate) const PAID: &str = "pay may have paid before, and nothing has undone that";
pub(crate) const OTHER_AMOUNT: &str = "amount has changed since pay paid";

const CFO: &str = "start s -> a\nuser a who=cfo +guarded=amount";
const JOB: &str = "job pay pays=true";
const CASHIER: &str = "user pay assignee=kim pays=true";
const BOB: &str = "user b who=bob -> e\nend e";
const SKIP: &str = "skip user=root groups=admin reason=r";

fn approved(process: &str, called: &str) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family.caller("complete a user=cfo");
    family
}

#[test]
fn no_way_of_the_second_walk_pays_again() {
    let process = format!(
        "{CFO} +onReject=initiator -> b\nboundary t on=a duration=PT1H -> d\nuser d who=dep +guarded=amount -> b
        user b who=bob +guarded=amount -> pay\n{JOB} -> e\nend e"
    );
    for second_walk in [
        "wait 3600000; complete d user=dep",
        "complete a user=cfo; retract a user=cfo; complete a user=cfo",
        "complete a user=cfo decision=reject; complete s user=ines $amount=100; complete a user=cfo",
    ] {
        let mut family = approved(&process, IDLE);
        family.caller("complete b user=bob; complete-job pay $amount=99");
        family.caller(&format!("{second_walk}; complete b user=bob"));
        says(&family.state(), PAID);
        family.caller(&format!("resolve #{}", family.incident()));
        says(&family.state(), "to pay no more, terminate the instance");
        family.caller(&format!("mend #{} {SKIP}; complete-job pay", family.incident()));
        assert_eq!(family.state(), "completed e", "{second_walk}");
    }
}

#[test]
fn a_return_over_a_payment_stops_the_next_unless_it_was_refunded() {
    let refund = |of: &str| format!("boundary u on={of} compensate=refund\njob refund undoes");
    for (payment, pays) in [(JOB, "complete-job pay"), (CASHIER, "complete pay user=kim")] {
        for handler in [String::new(), refund("pay"), refund("p")] {
            let (inside, outside) =
                if handler.contains("on=pay") { (&*handler, "") } else { ("", &*handler) };
            let process = format!(
                "{CFO} -> p\nsub p -> b {{\nstart ps -> pay\n{payment} -> pe\nend pe\n{inside}\n}}\n{outside}\n{BOB}"
            );
            let mut family = approved(&process, IDLE);
            family.caller(&format!("{pays}; return b user=bob to=a"));
            if !handler.is_empty() {
                family.caller("complete-job refund");
            }
            family.caller("complete a user=cfo");
            assert_eq!(family.state().contains(PAID), handler.is_empty(), "{process}");
        }
    }
}

#[test]
fn the_advice_names_no_gateway_to_correct_to() {
    let lines = "xor x -> b [= amount > 10], e default";
    let mut family = approved(&format!("{CFO} -> pay\n{JOB} -> x\n{lines}\n{BOB}"), IDLE);
    family.caller("complete-job pay; return b user=bob to=a; complete a user=cfo");
    says(&family.state(), "to pay no more, terminate the instance");
}

#[test]
fn a_waiver_holds_for_one_way_back() {
    let mut family = approved(&format!("{CFO} -> pay\n{JOB} -> b\n{BOB}"), IDLE);
    for _ in 0..2 {
        family.caller("complete-job pay; return b user=bob to=a; complete a user=cfo");
        says(&family.state(), "to pay no more, correct the instance to b");
        family.caller(&format!("mend #{} {SKIP}", family.incident()));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_call_that_is_made_again_does_not_pay_again() {
    let process = format!("{CFO} -> c\nCALL\nflow c -> b\n{BOB}");
    let mut family = approved(&process, &format!("start s -> pay\n{JOB} -> e\nend e"));
    family.child("complete-job pay");
    family.caller("return b user=bob to=a; complete a user=cfo");
    says(&stop_in_call(&family), PAID);
}

#[test]
fn a_payment_that_was_declined_or_never_tried_is_made() {
    let process = format!(
        "{CFO} -> f\nand f -> pay, b\n{JOB} -> e\nboundary no on=pay error=E -> e
        user b who=bob back.outOfParallel=true -> e\nend e"
    );
    for first in ["activate pay; error pay code=E", "set $note=1"] {
        let mut family = approved(&process, IDLE);
        family.caller(&format!("{first}; return b user=bob to=a siblings=cancel"));
        family.caller("complete a user=cfo");
        assert_eq!(family.state(), "pay, b", "{first}");
    }
}

#[test]
fn a_request_does_not_end_with_another_amount_than_was_paid() {
    for (payment, pays) in [(JOB, "complete-job pay"), (CASHIER, "complete pay user=kim")] {
        let process =
            format!("{CFO} -> x\nxor x -> pay [= amount > 50], b default\n{payment} -> b\n{BOB}");
        let mut family = approved(&process, IDLE);
        family.caller(&format!("{pays}; return b user=bob to=initiator"));
        family.caller("complete s user=ines $amount=5; complete a user=cfo; complete b user=bob");
        says(&family.state(), OTHER_AMOUNT);
        family.caller(&format!("mend #{} {SKIP}", family.incident()));
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn a_handler_that_does_not_run_refunds_nothing() {
    for (payment, pays) in [(JOB, "complete-job pay"), (CASHIER, "complete pay user=kim")] {
        let process = format!(
            "{CFO} -> pay\n{payment} -> b\nboundary u on=pay compensate=refund\njob refund undoes
            user b who=bob -> x\nxor x -> a [= again = true] rework, e default\nend e"
        );
        let mut family = approved(&process, IDLE);
        family.caller(&format!("{pays}; complete b user=bob $again=true; complete a user=cfo"));
        says(&family.state(), PAID);
    }
}

/// The reason why the newest called instance has stopped.
fn stop_in_call(family: &Family) -> String {
    let incidents = family.members.last().expect("it has members").instance.incidents();
    incidents.values().map(|it| it.message.clone()).collect()
}

#[test]
fn a_refund_in_a_call_counts_once_it_is_done() {
    let called = format!(
        "start s -> pay\n{JOB} -> e\nend e\nboundary u on=pay compensate=refund\njob refund undoes"
    );
    let mut family = approved(&format!("{CFO} -> c\nCALL\nflow c -> b\n{BOB}"), &called);
    family.child("complete-job pay");
    family.caller("return b user=bob to=a; complete a user=cfo");
    says(&stop_in_call(&family), PAID);
    family.run(1, "complete-job refund");
    let incident = family.members[2].instance.incidents().keys().next().unwrap().0;
    says(&family.child(&format!("resolve #{incident}")), "offer jobs pay");
}

#[test]
fn a_line_back_pays_again_only_if_the_payment_was_declined() {
    let back = |line: &str| format!("user b who=bob -> x\nxor x -> a [= {line}, e default");
    for (behind, acts, stops) in [
        (
            back("decision = \"reject\"]"),
            "complete-job pay; complete b user=bob decision=reject",
            true,
        ),
        (back("more = true]"), "complete-job pay; complete b user=bob $more=true", true),
        (
            "job b -> e\nboundary t on=b error=E -> a".into(),
            "complete-job pay; error b code=E",
            true,
        ),
        (
            "job b -> e\nboundary t on=pay error=E -> a".into(),
            "activate pay; error pay code=E",
            false,
        ),
        (
            "job b -> e\nboundary t on=pay duration=PT1S -> a".into(),
            "activate pay; wait 1000",
            true,
        ),
    ] {
        let mut family = approved(&format!("{CFO} -> pay\n{JOB} -> b\n{behind}\nend e"), IDLE);
        family.caller(&format!("{acts}; complete a user=cfo"));
        assert_eq!(family.state().contains(PAID), stops, "{behind}");
        if stops {
            says(&family.caller(&format!("mend #{} {SKIP}", family.incident())), "offer jobs pay");
        }
    }
}

#[test]
fn a_declined_item_does_not_have_the_others_paid_again() {
    let process = format!(
        "{CFO} -> pay\n<serviceTask id=\"pay\" quorate:jobType=\"pay\" quorate:pays=\"true\">\
        <multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>2</loopCardinality>\
        </multiInstanceLoopCharacteristics></serviceTask>\nflow pay -> e\nboundary t on=pay error=E -> a\nend e"
    );
    let mut family = approved(&process, IDLE);
    family.caller("complete-job pay; error pay code=E; complete a user=cfo");
    says(&family.state(), PAID);
}

#[test]
fn a_running_call_pays_nothing_past_a_refusal_of_its_caller() {
    let called = format!("start s -> w\nuser w who=tom -> pay\n{JOB} -> e\nend e");
    let beside =
        "task f -> c\nflow c -> e\nboundary m on=c message=m keep -> b\nuser b who=bob -> e";
    let at_join = "and f -> c, b\nflow c -> j\nuser b who=bob -> j\nand j -> x
        xor x -> no [= decisions.b = \"reject\"], e default\nend no outcome=no rejected";
    for (shape, first) in [(beside, "message m; "), (at_join, "")] {
        for (word, stops) in [("reject", true), ("approve", false)] {
            let mut family =
                approved(&format!("{CFO} -> f\nCALL\n{shape}\nend e outcome=e"), &called);
            family.caller(&format!("{first}complete b user=bob decision={word}"));
            family.child("complete w user=tom");
            assert_eq!(stop_in_call(&family).contains("has a refusal"), stops, "{shape}");
        }
    }
}

#[test]
fn an_error_that_was_mended_holds_up_no_instalment() {
    let process = format!(
        "{CFO} -> pay\n{JOB} paysFor=n -> book\njob book -> x\nboundary t on=book error=E -> fix
        user fix assignee=kim -> book\nxor x -> pay [= more = true], e default\nend e"
    );
    let mut family = Family::of(&process, IDLE);
    family.caller("start by=ines $n=1; complete a user=cfo");
    family.caller("complete-job pay; error book code=E; complete fix user=kim");
    family.caller("complete-job book $more=true $n=2");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_reject_in_a_loop_does_not_repeat_its_instalment() {
    let process = format!(
        "{CFO} -> pay\n{JOB} paysFor=n -> b\nuser b who=bob -> y\nxor y -> a [= decision = \"reject\"], x default
        xor x -> pay [= more = true], e default\nend e"
    );
    let mut family = Family::of(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("start by=ines $n=1; complete a user=cfo");
    family.caller("complete-job pay; complete b user=bob $more=true $n=2; complete-job pay");
    family.caller("complete b user=bob decision=reject; complete a user=cfo");
    says(&family.state(), PAID);
}

#[test]
fn a_deposit_that_was_jumped_over_holds_up_neither_the_rest_nor_the_end() {
    let process = format!(
        "{CFO} -> pay\n{JOB} -> m\ncatch m message=m -> rest\njob rest pays=true -> e\nend e"
    );
    let mut family = approved(&process, IDLE);
    family.caller("complete-job pay; message m $amount=50; complete a user=cfo; complete-job rest");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_refund_that_was_skipped_frees_no_payment() {
    let process = format!(
        "{CFO} -> pay\n{JOB} -> b\nboundary u on=pay compensate=refund\njob refund undoes\n{BOB}"
    );
    let mut family = approved(&process, IDLE);
    family.caller("complete-job pay; return b user=bob to=a; fail-job refund left=0");
    says(&family.caller(&format!("mend #{} {SKIP}", family.incident())), "pay is not undone");
    family.caller("complete a user=cfo");
    says(&family.state(), PAID);
    let Driver { model, library, instance, .. } = &family.members[0];
    let debts =
        Vec::from_iter(owed(model, library, instance).into_iter().map(|it| (it.kind, it.node)));
    assert_eq!(debts, [(DebtKind::Payment, "pay".to_owned())]);
    family.caller(&format!("mend #{} {SKIP}", family.incident()));
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_payment_of_a_cashier_counts_after_many_later_decisions() {
    let people = Vec::from_iter((0..25).map(|it| format!("p{it}")));
    let vote = format!("user v who={} +mode=all -> b", people.join(","));
    let mut family = approved(&format!("{CFO} -> pay\n{CASHIER} -> v\n{vote}\n{BOB}"), IDLE);
    family.caller("complete pay user=kim");
    for person in people {
        family.caller(&format!("complete v user={person}"));
    }
    family.caller("return b user=bob to=a; complete a user=cfo");
    says(&family.state(), PAID);
}

#[test]
fn a_cashier_who_has_only_returned_has_not_paid_after_many_later_decisions() {
    let people = Vec::from_iter((0..25).map(|it| format!("p{it}")));
    let vote = format!("user v who={} +mode=all -> pay", people.join(","));
    let mut family = approved(&format!("{CFO} -> v\n{vote}\n{CASHIER} -> b\n{BOB}"), IDLE);
    let votes = Vec::from_iter(people.iter().map(|it| format!("complete v user={it}"))).join("; ");
    family.caller(&format!("{votes}; return pay user=kim to=a; complete a user=cfo; {votes}"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_migration_is_refused_if_the_new_version_may_pay_the_same_again() {
    let old = format!("{CFO} -> pay\n{JOB} -> b\n{BOB}");
    let (renamed, returned) =
        (old.replace("pay ", "send ").replace("pay\n", "send\n"), "; return b user=bob to=a");
    let later = format!("{CFO} -> b\nuser b who=bob -> pay\n{JOB} -> e\nend e");
    for (then, new, refusal) in [
        ("", &renamed, Some("send the mapping pay=send")),
        (returned, &renamed, Some("send the mapping pay=send")),
        ("", &later, Some("would pay again")),
        ("", &old.replace(JOB, CASHIER), Some("may pay the same again; let this request end")),
        ("", &format!("{CFO} -> b\n{BOB}"), None),
        (returned, &later, None),
    ] {
        let mut family = approved(&old, IDLE);
        family.caller(&format!("complete-job pay{then}"));
        match (family.members[0].migrate(model(new)), refusal) {
            (Err(found), Some(wanted)) => says(&found.to_string(), wanted),
            (found, wanted) => assert!(found.is_ok() && wanted.is_none(), "{new}"),
        }
    }
}

#[test]
fn a_request_does_not_end_with_another_amount_than_its_payment_was_given() {
    let process = format!("{CFO},receipt -> pay\n{JOB} -> e\nend e");
    for (answer, wanted) in [
        ("$amount=900; complete a user=cfo", OTHER_AMOUNT),
        ("$receipt=7; complete a user=cfo", "completed e"),
        ("$amount=100", "completed e"),
    ] {
        let mut family = approved(&process, IDLE);
        family.caller(&format!("activate pay; complete-job pay {answer}"));
        says(&family.state(), wanted);
    }
}
