//! A payment that the flow has gone back over is followed by no other, unless it was refunded or an administrator says so.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

pub(crate) const PAID: &str = "pay may have paid before the flow went back";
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
    let incidents = family.members[2].instance.incidents();
    says(&incidents.values().next().expect("it has stopped").message, PAID);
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
