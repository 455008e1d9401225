//! `onSelf="skip"` speaks only for the values to which the initiator has agreed.

use crate::one_account::Family;
use crate::unread_answers::ASKS;

const PAY: &str = "job pay pays=true -> e\nend e";
const OWN: &str = "user a who=ines +onSelf=skip +guarded=amount";

fn started(process: &str) -> Family {
    let mut family = Family::of(&format!("{process}\n{PAY}"), ASKS);
    family.caller("person boss; person bob; person ines leader=boss; start by=ines $amount=100");
    family
}

#[test]
fn her_manager_decides_about_a_value_that_another_person_has_changed() {
    for process in [
        format!("start s -> a\n{OWN} -> b\nuser b who=bob -> pay"),
        format!("start s -> b\nuser b who=bob -> a\n{OWN} -> pay"),
    ] {
        for sent in ["$amount=100", "$note=1"] {
            let mut family = started(&process);
            family.caller(&format!("complete b user=bob {sent}"));
            assert_eq!(family.state(), "pay", "{sent}");
        }
        let mut family = started(&process);
        family.caller("complete b user=bob $amount=9000");
        assert_eq!(family.state(), "a");
        assert!(family.caller("complete a user=ines").starts_with('!'));
        family.caller("complete a user=boss $amount=500");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn one_of_two_who_sign_does_not_raise_the_amount_alone() {
    let mut family =
        started("start s -> a\nuser a who=ines,bob +mode=all +onSelf=skip +guarded=amount -> pay");
    family.caller("complete a user=bob $amount=9000");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=bob; complete a user=boss");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_value_to_which_she_has_agreed_is_hers() {
    let process = format!(
        "start s -> b\nuser b who=bob -> c\nuser c assignee=$INITIATOR +onReject=line -> a\n{OWN} -> pay"
    );
    for (word, wanted) in [("approve", "pay"), ("reject", "a")] {
        let mut family = started(&process);
        family.caller(&format!(
            "complete b user=bob $amount=900; complete c user=ines decision={word}"
        ));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn it_does_not_matter_how_the_change_of_another_person_has_come() {
    let twice = "eval t do==amount*2 result=total";
    let hidden = "user c assignee=$INITIATOR field=amount:hidden";
    let change = "complete b user=bob $amount=9000";
    for (way, guarded, acts) in [
        (format!("b\nuser b who=bob -> t\n{twice} -> a"), "total", change.to_owned()),
        ("b\nuser b who=bob -> t\neval t do==amount+1 result=amount -> a".into(), "amount", change.into()),
        (format!("b\nuser b who=bob -> c\n{hidden} -> a"), "amount", format!("{change}; complete c user=ines")),
        (
            "b\nuser b who=bob -> c\nuser c who=cy -> a".into(),
            "amount",
            "complete b user=bob; return c user=cy to=b $amount=9000; complete b user=bob; complete c user=cy".into(),
        ),
    ] {
        let mut family = started(&format!("start s -> {way}\n{} -> pay", OWN.replace("amount", guarded)));
        family.caller(&acts);
        assert_eq!(family.state(), "a", "{way}");
        family.caller("complete a user=boss");
        assert_eq!(family.state(), "pay", "{way}");
    }
}

#[test]
fn in_a_call_it_counts_who_has_changed_it() {
    let caller = format!("start s -> c\nCALL\nflow c -> a\n{OWN} -> pay\n{PAY}");
    for (step, act, wanted) in [
        ("user b who=bob", "complete b user=bob", "a"),
        ("user b assignee=$INITIATOR", "complete b user=ines", "pay"),
        ("job b", "activate b; complete-job b", "pay"),
    ] {
        let mut family = Family::start(&caller, &format!("start s -> b\n{step} -> e\nend e"));
        family.caller("person boss; person ines leader=boss");
        family.child(&format!("{act} $amount=900"));
        assert_eq!(family.state(), wanted, "{step}");
    }
}

#[test]
fn she_does_not_overrule_her_manager_by_asking_again() {
    let mut family = started(&format!(
        "start s -> b\nuser b who=bob -> a\n{OWN} -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=$INITIATOR -> a"
    ));
    family.caller("complete b user=bob $amount=9000; complete a user=boss decision=reject");
    family.caller("complete fix user=ines");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=boss");
    assert_eq!(family.state(), "pay");
}

const LATER_FEE: &str = "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
    <form:field name=\"amount\" type=\"number\"/>\
    <form:field name=\"fee\" type=\"number\" later=\"true\"/></form:fields></extensionElements>";

#[test]
fn a_new_submit_that_fills_a_later_field_asks_again() {
    for guard in ["+guarded=*", ""] {
        for (sent, wanted) in [("$fee=9000", "a"), ("", "b")] {
            let mut family = started(&format!(
                "{LATER_FEE}\nstart s -> d\nuser d assignee=$INITIATOR -> a\nuser a who=boss {guard} -> b
                user b who=bob back.resubmit=straight_back -> pay"
            ));
            family.caller("complete d user=ines; complete a user=boss; return b user=bob to=d");
            family.caller(&format!("complete d user=ines {sent}"));
            assert_eq!(family.state(), wanted, "{guard}");
        }
    }
}

#[test]
fn a_rework_that_fills_a_later_field_asks_again() {
    for (acts, wanted) in [
        ("complete b user=bob decision=reject; complete fix user=ines $fee=9000", "a"),
        ("complete b user=bob decision=reject; complete fix user=ines", "b"),
        ("complete b user=bob $fee=5", "receipt"),
        ("complete b user=bob; complete receipt user=ines $fee=5", "pay"),
    ] {
        let mut family = started(&format!(
            "{LATER_FEE}\nstart s -> d\nuser d assignee=$INITIATOR -> a\nuser a who=boss +guarded=* -> b
            user b who=bob -> x\nxor x -> fix [= decision = \"reject\"], receipt default
            user fix assignee=$INITIATOR -> b\nuser receipt assignee=$INITIATOR -> pay"
        ));
        family.caller(&format!("complete d user=ines; complete a user=boss; {acts}"));
        assert_eq!(family.state(), wanted, "{acts}");
    }
}

#[test]
fn a_change_behind_her_place_is_not_hers_wherever_it_comes_from() {
    let call = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements></callActivity>";
    let caller = format!("start s -> a\n{OWN} -> c\n{call}\nflow c -> pay\n{PAY}");
    for (who, wanted) in [("bob", "a"), ("ines", "pay")] {
        let mut family =
            Family::of(&caller, &format!("start s -> b\nuser b who={who} -> e\nend e"));
        family
            .caller("person boss; person bob; person ines leader=boss; start by=ines $amount=100");
        family.child(&format!("complete b user={who} $amount=9000"));
        assert_eq!(family.state(), wanted);
    }
    for (step, act) in
        [("job k", "complete-job k $amount=9000"), ("user k who=bob", "set $amount=9000")]
    {
        let mut family = started(&format!("start s -> a\n{OWN} -> k\n{step} -> pay"));
        family.caller(act);
        assert_eq!(family.state(), "a", "{act}");
    }
    let mut family = started(&format!("start s -> k\njob k -> a\n{OWN} -> pay"));
    family.caller("complete-job k $amount=9000");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_task_that_finds_somebody_by_her_name_is_not_hers() {
    for (assignee, who, wanted) in [
        ("if~initiator=\"ines\"~then~\"bob\"~else~\"boss\"", "bob", "pay"),
        ("initiator", "ines", "b"),
    ] {
        let mut family = started(&format!(
            "start s -> a\nuser a assignee=={assignee} -> b\nuser b who={who} +dedupe=all -> pay"
        ));
        family.caller(&format!("complete a user={who}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn an_unguarded_status_that_a_worker_sets_is_no_change_of_her_request() {
    let process = format!(
        "start s -> a\nuser a who=ines +onSelf=skip +guarded=* +unguarded=status -> pay\n{PAY}"
    );
    let mut family = Family::of(&process, ASKS);
    family.caller("start by=ines $amount=100 $status=new; complete-job pay $status=paid");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_text_that_others_change_goes_to_her_manager() {
    let process = format!(
        "start s -> a\nuser a who=ines +onSelf=skip +guarded=* -> m\ncatch m message=m -> k
        job k -> pay\n{PAY}"
    );
    for change in [
        "set $iban=DE2",
        "message m name=m $iban=DE2",
        "message m name=m; complete-job k $iban=DE2",
    ] {
        let mut family = Family::of(&process, ASKS);
        family.caller("person max; person ines leader=max; start by=ines $amount=100 $iban=DE1");
        family.caller(change);
        assert_eq!(family.state(), "a", "{change}");
        family.caller("complete a user=max");
    }
}

#[test]
fn an_amount_that_a_later_worker_raises_goes_to_her_manager() {
    let process =
        format!("start s -> a\nuser a who=ines +onSelf=skip +guarded=* -> k\njob k -> pay\n{PAY}");
    for amount in ["900", "\"900\""] {
        let mut family = Family::of(&process, ASKS);
        family.caller("person max; person ines leader=max; start by=ines $amount=100");
        family.caller(&format!("complete-job k $amount={amount}; complete a user=max"));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn whoever_has_done_her_draft_submits_anew_after_a_return() {
    let process = "start s -> d\nuser d who.initiator=true -> m\nuser m who=mgr -> c
        user c who=clerk back.resubmit=straight_back -> e\nend e";
    for (amount, wanted) in [(9000, "= m"), (100, "= c")] {
        let acts = format!(
            "start by=ines; transfer d user=ines to=sec; complete d user=sec $amount=100; complete m user=mgr; \
             return c user=clerk to=d; complete d user=sec $amount={amount}"
        );
        crate::owed_people::says(&crate::owed_people::after(process, &acts), wanted);
    }
}
