//! A migration makes the last check forget nothing.

use crate::one_account::Family;
use crate::support::model;
use crate::unread_answers::{ASKS, LATER, assert_stops, bound, started};

const REST: &str =
    "user b who=fin -> pay\njob pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected";
const UNDONE: &str = "user a who=ann +guarded=amount -> n\neval n do==true result=ok -> x
    boundary t on=a duration=PT1H -> x\nxor x -> b [= ok = true], no default";
const UNASKED: &str =
    "user a who=ann,bob +mode=all +order=sequential deadline=PT1H/line/approve -> b";
const MISREAD: &str = "user a who=ann -> x\nuser g who=cfo +guarded=amount -> b
    xor x -> g [= decision = \"approved\"], no [= decision = \"reject\"], b default";
const CHANGE: &str = "complete a user=ann; complete b user=fin $amount=900; wait 3700000";

/// The next version has one more task ahead, so its elements have other indexes.
fn versions(part: &str) -> [String; 2] {
    let old = format!("start s -> a\n{part}\n{REST}");
    let new = format!("user z who=zoe -> pay\n{}", old.replace("fin -> pay", "fin -> z"));
    [old, new]
}

#[test]
fn what_a_node_owes_stays_if_the_new_version_has_the_same_node() {
    for (part, acts, reason, then) in [
        (UNDONE, CHANGE, "is left from an undone round", "rejected no"),
        (UNASKED, LATER, "a lacks the approval of bob", "a"),
        (MISREAD, "complete a user=ann decision=ok", "another word for yes", "g"),
    ] {
        let [old, new] = versions(part);
        let mut family = started(&old, ASKS);
        family.caller(acts);
        family.member(0).migrate(model(&new)).unwrap();
        family.caller("complete b user=fin; complete z user=zoe");
        assert_stops(&mut family, reason, then);
    }
}

#[test]
fn an_instance_stays_if_the_new_version_would_forget_a_debt() {
    for (part, acts, [was, is]) in
        [(UNDONE, CHANGE, ["ok = true", "ok = 1"]), (UNASKED, LATER, ["PT1H", "PT2H"])]
    {
        let [old, new] = versions(part);
        let mut family = started(&old, ASKS);
        family.caller(acts);
        let refusal = family.member(0).migrate(model(&new.replace(was, is))).unwrap_err();
        assert!(refusal.to_string().contains("the new version would forget that"), "{refusal}");
    }
}

#[test]
fn an_honest_request_goes_on_in_the_new_version() {
    for part in [UNDONE, MISREAD] {
        let [old, new] = versions(part);
        let mut family = started(&old, ASKS);
        family.caller("complete a user=ann decision=approved");
        family.member(0).migrate(model(&new)).unwrap();
        if part == MISREAD {
            family.caller("complete g user=cfo");
        }
        family.caller("complete b user=fin; complete z user=zoe");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn the_approval_of_a_deputy_stays_if_the_new_version_drops_that_task() {
    let deputy = format!(
        "boundary t on=law duration=PT1H -> dep\n{}\nflow dep -> c",
        bound("dep").replace("depOk", "lawOk")
    );
    let old = format!(
        "start s -> law\n{}\nflow law -> c\n{deputy}\nuser c who=carl -> x\nxor x -> b [= lawOk = true], no default\n{REST}",
        bound("law")
    );
    let mut family = started(&old, ASKS);
    family.caller(&format!("{LATER}; complete dep user=dep"));
    family
        .member(0)
        .migrate(model(&old.replace(&deputy, "boundary t on=law duration=PT1H -> c")))
        .unwrap();
    family.caller("complete c user=carl; complete b user=fin");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_caller_keeps_to_the_guards_of_the_version_that_its_call_has_moved_to() {
    let caller = format!("start s -> c\nONE_WAY\nflow c -> b\n{REST}");
    let unguarded = ASKS.replace(" +guarded=amount", "");
    for (old, new, then) in [(&*unguarded, ASKS, "c"), (ASKS, &unguarded, "pay")] {
        let mut family = Family::start(&caller, old);
        family.member(1).migrate(model(new)).unwrap();
        family.child("complete a user=tom");
        family.caller("complete b user=fin $amount=900");
        assert_eq!(family.state(), then);
    }
}

#[test]
fn an_instance_stays_while_it_is_to_go_straight_back_past_a_payment() {
    let process = format!("start s -> a\nuser a who=ann -> adv\njob adv pays=true -> b\n{REST}");
    let mut family = started(&process, ASKS);
    family.caller("complete a user=ann; complete-job adv");
    family.caller("return b user=fin to=a resubmit=straight_back");
    let refusal = family.member(0).migrate(model(&process)).unwrap_err();
    assert!(refusal.to_string().contains("straight back past adv"), "{refusal}");
    family.caller("complete a user=ann");
    family.member(0).migrate(model(&process)).unwrap();
    assert_eq!(family.state(), "b");
}

#[test]
fn an_undone_answer_spares_no_guard_if_the_new_version_lacks_its_job() {
    let new = format!(
        "start s -> a\nuser a who=ann -> x\nxor x -> b [= risk = \"low\"], g default
        user g who=cfo +guarded=amount -> b\n{REST}"
    );
    let old = new.replace("start s -> a", "start s -> k\njob k -> a");
    let back = "return a user=ann to=initiator";
    for [before, after] in [[back, "set $note=1"], ["set $note=1", back]] {
        for amount in [100, 9000] {
            let mut family = started(&old, ASKS);
            family.caller(&format!("complete-job k $risk=low; {before}"));
            family.member(0).migrate(model(&new)).unwrap();
            family.caller(after);
            family.caller(&format!("complete s user=ines $amount={amount}; complete a user=ann"));
            family.caller("complete b user=fin");
            match amount {
                100 => assert_eq!(family.state(), "pay"),
                _ => assert_stops(&mut family, "is left from an undone round", "g"),
            }
        }
    }
}
