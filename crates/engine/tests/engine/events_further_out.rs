//! A changed value may have set off an event of a sub-process or of the process, and that may lead to a guard.

use crate::one_account::Family;

const BEHIND: &str = "user a who=cfo +guarded=amount -> b\nuser b who=bob -> pay\n\
                      job pay pays=true -> e\nend e outcome=ok";

fn around(work: &str, event: &str) -> String {
    format!(
        "start s -> p\nsub p -> b {{\nstart ps -> c\n{work}\nend pe outcome=x\n}}\n\
         boundary up on=p {event} -> a\n{BEHIND}"
    )
}

/// Where a request of 100 is once Bob has changed it to each of two amounts.
fn after_changes(process: &str, called: &str) -> [String; 2] {
    [200, 9000].map(|amount| {
        let mut family = Family::start(process, called);
        family.caller(&format!("complete b user=bob $amount={amount}"));
        family.state()
    })
}

#[test]
fn a_call_is_made_again_if_it_would_escalate_to_its_sub_process() {
    let called = "start s -> x\nxor x -> t [= amount > 1000], e default\n\
                  end t escalation=UP outcome=t\nend e outcome=e";
    assert_eq!(after_changes(&around("CALL\nflow c -> pe", "escalation=UP"), called), ["pay", "a"]);
}

#[test]
fn a_check_may_have_thrown_an_error_to_its_sub_process() {
    for (event, is_refused) in [("error=UP", true), ("duration=PT1H keep", false)] {
        let mut family = Family::start(&around("job c -> pe", event), "start s -> e\nend e");
        let printed = family.caller("complete-job c; complete b user=bob $amount=9000");
        assert_eq!(printed.starts_with("! FIELD_NOT_ALLOWED"), is_refused, "{printed}");
    }
}

#[test]
fn a_condition_of_the_process_sees_what_is_made_of_the_new_value() {
    let process = "start s -> k\neval k do==amount*2 result=gross -> b\nuser b who=bob -> pay\n\
                   job pay -> e\nend e outcome=ok\nsub h event {\nstart hs condition==gross>1000 -> a\n\
                   user a who=cfo +guarded=amount -> he\nend he outcome=checked\n}";
    assert_eq!(after_changes(process, "start s -> e\nend e"), ["pay", "a"]);
}

#[test]
fn a_condition_of_a_called_process_sees_the_new_value() {
    let caller =
        format!("start s -> c\nCALL\nflow c -> b\nboundary up on=c escalation=UP -> a\n{BEHIND}");
    for (end, wanted) in [("escalation=UP", "a"), ("rejected", "rejected large")] {
        let called = format!(
            "start s -> m\nuser m who=tom -> e\nend e outcome=e\nsub h event {{\n\
             start hs condition==amount>1000 -> he\nend he {end} outcome=large\n}}"
        );
        let mut family = Family::start(&caller, &called);
        family.child("complete m user=tom");
        family.caller("complete b user=bob $amount=9000");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_handler_for_failed_payments_does_not_freeze_the_amount() {
    let process = "start s -> mail\njob mail -> a\nuser a who=cfo +guarded=amount -> pay\n\
                   job pay -> e\nend e outcome=ok\nsub h event {\nstart hs error=FAILED -> he\n\
                   end he outcome=failed rejected\n}";
    let mut family = Family::start(process, "start s -> e\nend e");
    family.caller("complete-job mail; complete a user=cfo $amount=90");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_call_pays_no_value_that_would_have_led_to_a_guard_of_its_caller() {
    let pays = "user b who=bob -> pay\njob pay pays=true -> e\nend e outcome=paid";
    let caller = |event: &str| {
        format!(
            "start s -> c\nCALL\nflow c -> e\nboundary up on=c {event} -> a\n\
             user a who=cfo +guarded=amount -> e\nend e"
        )
    };
    let escalates = format!(
        "start s -> x\nxor x -> t [= amount > 1000], b default\nend t escalation=UP outcome=up\n{pays}"
    );
    let mut family = Family::start(&caller("escalation=UP"), &escalates);
    family.child("complete b user=bob $amount=9000");
    assert_eq!(family.state(), "a");

    let beside = "start s -> f\nand f -> a, c\nuser a who=cfo +guarded=amount -> j\nCALL\nflow c -> j\nand j -> e\nend e";
    for (caller, first) in
        [(caller("condition==amount>1000"), "wait 1"), (beside.into(), "complete a user=cfo")]
    {
        let mut family = Family::start(&caller, &format!("start s -> b\n{pays}"));
        family.caller(first);
        let printed = family.child("complete b user=bob $amount=9000");
        assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
    }
}

#[test]
fn a_refusal_stands_on_its_way_through_any_thrown_event() {
    for (kind, thrown) in [("transaction", "cancel"), ("", "escalation=NO"), ("", "error=NO")] {
        let process = format!(
            "start s -> p\nsub p {kind} -> pay {{\nstart ps -> a\nuser a who=cfo -> x\n\
             xor x -> mail [= decision = \"reject\"], pe default\njob mail -> out\n\
             end out {thrown} outcome=out\nend pe outcome=in\n}}\nboundary b on=p {thrown} -> no\n\
             boundary t on=p duration=PT1H -> pay\nboundary f on=p error=SMTP -> pay\n\
             job pay -> e\nend e outcome=ok\nend no outcome=no rejected"
        );
        for event in ["wait 3600000", "error mail code=SMTP"] {
            let mut family = Family::start(&process, "start s -> e\nend e");
            family.caller(&format!("complete a user=cfo decision=reject; {event}"));
            assert_eq!(family.state(), "rejected a", "{thrown}: {event}");
        }
    }
}
