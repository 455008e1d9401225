//! No event and no step back within a task leads to a second payment.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::PAID;

fn start(process: &str) -> Family {
    let mut family = Family::start(
        &format!("start s -> a\nuser a who=ann -> pay\n{process}\nend e outcome=paid"),
        IDLE,
    );
    family.members[0].may_stop = true;
    family.caller("complete a user=ann");
    family
}

#[test]
fn an_event_sub_process_does_not_pay_what_its_flow_has_paid() {
    let mut family = start(
        "job pay pays=true -> u\nuser u who=bob -> e
        sub late event {\nstart t duration=PT1H -> hand\nuser hand who=tom pays=true -> le\nend le outcome=paid\n}",
    );
    family.caller("complete-job pay; wait 3600000");
    says(&family.state(), PAID);
}

#[test]
fn the_vote_of_one_of_two_cashiers_does_not_open_again() {
    let mut family = start("user pay who=tom,tim +mode=all +order=sequential pays=true -> e");
    family.caller("complete pay user=tom");
    says(&family.caller("retract pay user=tom"), "RETRACT_NOT_POSSIBLE");
    says(&family.caller("return pay user=tim to=signer"), "RETURN_TARGET_NOT_ALLOWED");
    let it = family.member(0);
    let task = *it.instance.activities().keys().next().unwrap();
    assert_eq!(engine::returnable(&it.model, &it.instance, task).unwrap().signer, None);
}

#[test]
fn of_two_open_calls_only_one_pays_whichever_is_quicker() {
    for (first, second) in [(1, 2), (2, 1)] {
        let mut family = Family::start(
            "start s -> a\nuser a who=cfo -> c\nboundary t on=a duration=PT1H keep -> b\nuser b who=boss -> c
            CALL\nflow c -> e\nend e",
            "start s -> u\nuser u who=tom -> p\njob p pays=true -> e\nend e",
        );
        family.caller("wait 3600000; complete b user=boss; complete a user=cfo");
        family.members[second].may_stop = true;
        says(&family.run(first, "complete u user=tom"), "offer jobs p");
        says(&family.run(second, "complete u user=tom"), PAID);
    }
}

#[test]
fn a_missing_confirmation_pays_nothing_again() {
    let ok = "message=ok key==1";
    for wait in [
        format!("receive w {ok} -> e\nboundary t on=w duration=PT1H -> hand"),
        format!("receive w {ok} -> e\nboundary t on=w duration=PT1H keep -> hand"),
        format!(
            "receive w {ok} -> x\nxor x -> hand [= failed], e default\nboundary t on=w duration=PT1H -> hand"
        ),
        format!("events w -> ok, t\ncatch ok {ok} -> e\ncatch t duration=PT1H -> hand"),
        format!(
            "events w -> ok, t\ncatch ok {ok} -> e\ncatch t duration=PT1H -> x\nxor x -> hand [= true], e default"
        ),
        "user w who=bob -> e\nboundary t on=w duration=PT1H -> hand".to_owned(),
    ] {
        for (item, wanted) in [("", PAID), ("paysFor=amount", PAID), ("paysPart=fee", "hand")] {
            let hand = format!("user hand who=tom pays=true {item} -> e");
            let mut family = start(&format!("job pay pays=true -> w\n{wait}\n{hand}"));
            family.caller("complete-job pay; wait 3600000");
            says(&family.state(), wanted);
            assert_eq!(family.state().contains(PAID), wanted == PAID, "{wait}");
        }
    }
}

#[test]
fn a_timeout_stops_no_instalment_that_would_follow_anyway() {
    for in_time in [
        "receive w message=ok key==1 -> rest",
        "user w who=bob +guarded=amount -> x\nxor x -> no [= decision = \"reject\"], rest default
        end no outcome=no rejected",
    ] {
        let mut family = start(&format!(
            "job pay pays=true -> w\n{in_time}\nboundary t on=w duration=PT1H -> d
            user d who=deputy +guarded=amount -> rest\njob rest pays=true -> e"
        ));
        family.caller("complete-job pay; wait 3600000; complete d user=deputy");
        assert_eq!(family.state(), "rest");
    }
}

#[test]
fn a_refund_that_somebody_has_refused_does_not_count_whatever_follows() {
    for (word, is_refunded) in [("reject", false), ("approve", true)] {
        let mut family = Family::start(
            "start s -> a\nuser a who=ann -> pay\njob pay pays=true -> z\nboundary pb on=pay compensate=refund
            user z who=zed -> e\nend e\n<callActivity id='refund' isForCompensation='true' calledElement='child'/>",
            "start s -> r\nuser r who=tom -> x\nxor x -> n [= decision = \"reject\"], back default
            job back -> n\nuser n who=sec -> e\nend e",
        );
        family.members[0].may_stop = true;
        family.caller("complete a user=ann; complete-job pay; return z user=zed to=a");
        family.child(&format!("complete r user=tom decision={word}"));
        if is_refunded {
            family.child("complete-job back");
        }
        family.child("complete n user=sec");
        family.caller("complete a user=ann");
        says(&family.state(), if is_refunded { "pay" } else { PAID });
        assert_eq!(family.state() == "pay", is_refunded);
    }
}

#[test]
fn a_reminder_or_a_deputy_does_not_make_the_balance_a_second_payment() {
    for (late, acts) in [
        ("job d -> w", "complete-job d; complete w user=bob $balance=5"),
        ("user d assignee=deputy -> x", "complete d user=deputy $balance=5"),
    ] {
        let mut family = start(&format!(
            "job pay pays=true -> w\nuser w assignee=bob -> x\nboundary t on=w duration=PT1H -> d\n{late}
            xor x -> rest [= balance > 0], e default\njob rest pays=true paysPart=balance -> e"
        ));
        family.caller(&format!("complete-job pay; wait 3600000; {acts}"));
        assert_eq!(family.state(), "rest", "{late}");
    }
}

#[test]
fn a_clerk_behind_a_missing_confirmation_frees_no_second_payment() {
    for wait in [
        "events w -> ok, t\ncatch ok message=ok key==1 -> e\ncatch t duration=PT1H -> d",
        "receive w message=ok key==1 -> x\nxor x -> again [= failed], e default\nboundary t on=w duration=PT1H -> d",
    ] {
        let mut family = start(&format!(
            "job pay pays=true -> w\n{wait}\nuser d assignee=clerk -> again\njob again pays=true -> e"
        ));
        family.caller("complete-job pay; wait 3600000; complete d user=clerk");
        says(&family.state(), PAID);
    }
}

#[test]
fn a_deputy_frees_no_second_payment() {
    for wait in ["receive w message=ok key==1", "user w who=bob +guarded=amount"] {
        for answer in ["", "$confirmed=false"] {
            let mut family = start(&format!(
                "job pay pays=true -> w\n{wait} -> x\nboundary t on=w duration=PT1H -> d\nuser d assignee=clerk -> x
                xor x -> e [= confirmed = true], again default\njob again pays=true -> e"
            ));
            family
                .caller(&format!("complete-job pay; wait 3600000; complete d user=clerk {answer}"));
            says(&family.state(), PAID);
        }
    }
}

#[test]
fn the_line_of_a_deadline_does_not_pay_what_another_run_has_paid() {
    let process = "<userTask id='pay' quorate:pays='true'><extensionElements><quorate:approval>\
        <quorate:participant users='tom'/></quorate:approval><quorate:deadline after='PT1H' action='line' decision='late'/>\
        </extensionElements><multiInstanceLoopCharacteristics isSequential='true'><loopCardinality>2</loopCardinality>\
        </multiInstanceLoopCharacteristics></userTask>
        flow pay -> x\nxor x -> hand [= decision = \"late\"], e default\nuser hand who=boss pays=true -> e";
    let mut family = start(process);
    family.caller("complete pay user=tom; wait 3600000");
    says(&family.state(), PAID);

    let mut family = start(process);
    family.caller("wait 3600000; wait 3600000");
    assert_eq!(family.state(), "hand");
}
