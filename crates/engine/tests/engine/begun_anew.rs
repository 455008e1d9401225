//! A task, a temporary step or a call that the engine begins anew keeps its added approvers, steps and objectors.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

/// Gus can change the amount while the call runs.
const BESIDE: &str = "start s -> f\nand f -> g, c\nuser g who=gus -> j\nCALL\nflow c -> j
    and j -> pay\njob pay pays=true -> e\nend e";
const TWO_TASKS: &str =
    "start s -> k\nuser k who=kim -> b\nuser b who=bob +guarded=amount -> e\nend e";
const RAISES: &str = "complete g user=gus $amount=900";

#[test]
fn a_new_call_asks_the_added_approver_and_the_temporary_step() {
    for asks in ["complete k user=kim; add b user=bob who=tom", "insert after=b who=tom user=kim"] {
        let mut family = Family::start(BESIDE, TWO_TASKS);
        family.child(asks);
        family.caller(RAISES);
        family.child("complete k user=kim; complete b user=bob");
        assert_eq!((family.state(), family.members.len()), ("j, c".into(), 3), "{asks}");
        family.child("complete b user=tom");
        assert_eq!(family.state(), "pay", "{asks}");
    }
}

#[test]
fn a_new_round_of_a_call_has_its_steps_but_not_its_added_approvers() {
    let caller = "start s -> d\nuser d who=dan -> c\nCALL\nflow c -> z\nuser z who=zed -> e\nend e";
    for (asks, wanted) in [
        ("complete k user=kim; add b user=bob who=tom", "z"),
        ("insert after=b who=tom user=kim; complete k user=kim", "c"),
    ] {
        let mut family = Family::start(caller, TWO_TASKS);
        family.caller("complete d user=dan");
        family.child(&format!("{asks}; complete b user=bob; complete b user=tom"));
        family.caller("return z user=zed to=d; complete d user=dan");
        family.child("complete k user=kim; complete b user=bob");
        assert_eq!(family.state(), wanted, "{asks}");
    }
}

#[test]
fn somebody_who_was_added_to_a_temporary_step_is_still_asked() {
    let mut family = Family::start(TWO_TASKS, IDLE);
    family.caller("insert after=b who=tom user=kim; complete k user=kim; complete b user=bob");
    family.caller("add b user=tom who=xia; complete b user=tom $amount=900");
    family.caller("complete b user=bob; complete b user=xia");
    assert_eq!(family.state(), "b");
    family.caller("complete b user=tom");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_deadline_does_not_pass_over_a_reject_that_going_back_has_dropped() {
    for (word, incidents) in [("reject", 1), ("approve", 0)] {
        let decides = format!("complete b user=pia decision={word}");
        let mut family = Family::start(
            &format!("start s -> a\nuser a who=ann +guarded=amount -> b\n{WITH_DEADLINE}"),
            IDLE,
        );
        family.caller(&format!("complete a user=ann; {decides}; set $amount=900"));
        family.caller("complete a user=ann; wait 3600000");
        assert_eq!(family.members[0].instance.incidents().len(), incidents, "{word}");

        let mut family = Family::start(BESIDE, &format!("start s -> b\n{WITH_DEADLINE}"));
        family.child(&decides);
        family.caller(RAISES);
        family.child("wait 3600000");
        assert_eq!(family.members[2].instance.incidents().len(), incidents, "{word}");
    }
}

const WITH_DEADLINE: &str =
    "user b who=pia,quin +mode=all +waitAll=true +guarded=amount deadline=PT1H/pass -> e\nend e";

#[test]
fn a_lost_reject_outlasts_a_transfer_a_retract_and_a_second_call() {
    let process = format!("start s -> a\nuser a who=ann +guarded=amount -> b\n{WITH_DEADLINE}");
    for (acts, incidents) in [
        ("transfer b user=pia to=tom", 1),
        ("complete b user=pia; retract b user=pia", 1),
        ("complete b user=pia", 0),
    ] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=ann; complete b user=pia decision=reject; set $amount=900");
        family.caller(&format!("complete a user=ann; {acts}; wait 3600000"));
        assert_eq!(family.members[0].instance.incidents().len(), incidents, "{acts}");
    }
    let mut family = Family::start(BESIDE, &format!("start s -> b\n{WITH_DEADLINE}"));
    family.child("complete b user=pia decision=reject");
    family.caller(&format!("{RAISES}; set $amount=901"));
    family.child("wait 3600000");
    assert_eq!(family.members[3].instance.incidents().len(), 1);
}

#[test]
fn an_added_approver_signs_in_the_new_call_too() {
    let called = "start s -> b\nuser b who=bob +guarded=amount +signatureFor=approve -> e\nend e";
    let mut family = Family::start(BESIDE, called);
    family.child("add b user=bob who=tom");
    family.caller(&format!("{RAISES}; set $amount=901"));
    says(&family.child("complete b user=tom"), "SIGNATURE_REQUIRED");
}

#[test]
fn a_change_does_not_make_an_objector_removable() {
    let mut family = Family::start(&format!("start s -> b\n{WITH_DEADLINE}"), IDLE);
    family.caller("add b user=pia who=tom; complete b user=tom decision=reject; set $amount=101");
    says(&family.caller("remove b user=pia who=tom"), "SIGN_NOT_REMOVABLE");
}

#[test]
fn going_back_does_not_drop_the_task_that_a_move_has_led_to() {
    let process = "start s -> a\nuser a who=pia,quin +mode=all -> f\nand f -> b, c
        user b who=bob +guarded=amount -> j\nuser c who=cy -> j\nand j -> pay\njob pay -> e\nend e";
    let (mut family, admin) = (Family::start(process, IDLE), "user=root groups=admin reason=so");
    family.member(0).may_stop = true;
    family.caller(&format!("reroute to=b {admin}; complete b user=bob; reroute to=a {admin}"));
    family.caller("complete a user=quin $amount=5000; complete b user=bob; complete c user=cy");
    says(&family.state(), "going back has undone that");
}

#[test]
fn they_are_kept_two_calls_deep() {
    let called = "start s -> m\nuser m who=max -> c
        <callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"inner\"/>\
        </extensionElements></callActivity>\nflow c -> e\nend e";
    let goes_in = "deploy inner=1; complete m user=max";
    for asks in ["complete k user=kim; add b user=bob who=tom", "insert after=b who=tom user=kim"] {
        let mut family = Family::start(BESIDE, called);
        family.members[0].library.inner = Some(model(TWO_TASKS));
        family.caller("deploy inner=1");
        family.child(goes_in);
        family.child(asks);
        family.caller(RAISES);
        family.child(goes_in);
        family.child("complete k user=kim; complete b user=bob");
        assert_eq!((family.state(), family.members.len()), ("j, c".into(), 5), "{asks}");
        family.child("complete b user=tom");
        assert_eq!(family.state(), "pay", "{asks}");
    }
}

#[test]
fn a_deadline_stops_if_a_reject_may_be_older_than_the_decisions_that_are_kept() {
    let people = Vec::from_iter((0..21).map(|it| format!("p{it}")));
    let first = format!("user a who={} +mode=all +guarded=amount -> b", people.join(","));
    let approve =
        Vec::from_iter(people.iter().map(|it| format!("complete a user={it}"))).join("; ");
    for (word, incidents) in [("reject", 1), ("approve", 0)] {
        let mut family = Family::start(&format!("start s -> a\n{first}\n{WITH_DEADLINE}"), IDLE);
        family.caller(&format!("{approve}; complete b user=pia decision={word}; set $amount=900"));
        family.caller(&format!("{approve}; wait 3600000"));
        assert_eq!(family.members[0].instance.incidents().len(), incidents, "{word}");
    }
}

#[test]
fn each_run_of_a_repeated_call_keeps_its_own_people() {
    let call = "<callActivity id=\"c\" calledElement=\"child\"><extensionElements>\
        <camunda:in variables=\"all\"/></extensionElements><multiInstanceLoopCharacteristics>\
        <loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics></callActivity>";
    let mut family = Family::start(&BESIDE.replace("CALL", call), TWO_TASKS);
    family.run(1, "complete k user=kim; add b user=bob who=tom");
    family.run(2, "insert after=b who=xia user=kim");
    family.caller(RAISES);
    for (run, last) in [(3, "tom"), (4, "xia")] {
        family.run(run, "complete k user=kim; complete b user=bob");
        assert_eq!(family.members[run].outcome(), None, "{last} is still to decide");
        family.run(run, &format!("complete b user={last}"));
    }
    assert_eq!(family.state(), "pay");
}

#[test]
fn somebody_who_approved_in_a_step_before_is_asked_about_a_change() {
    for (amount, asked) in [(100, ""), (900, "tom bob xia")] {
        let mut family = Family::start(TWO_TASKS, IDLE);
        family.caller("insert before=b who=tom user=kim; complete k user=kim");
        family.caller("add b user=tom who=xia; complete b user=xia; complete b user=tom");
        family.caller(&format!("complete b user=bob $amount={amount}"));
        for person in asked.split_whitespace() {
            assert_eq!(family.state(), "b", "{person} is still to decide");
            family.caller(&format!("complete b user={person}"));
        }
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn a_timer_does_not_pass_over_a_lost_reject_in_a_call() {
    let both =
        "start s -> b\nuser b who=pia,quin +mode=all +waitAll=true +guarded=amount -> e\nend e";
    let on_call = "start s -> c\nCALL\nflow c -> pay\nboundary t on=c duration=PT1H -> pay
        job pay pays=true -> e\nend e";
    for (word, wanted) in [("reject", "rejected"), ("approve", "pay")] {
        let decides = format!("complete b user=pia decision={word}");
        let mut family =
            Family::start(BESIDE, &format!("{both}\nboundary t on=b duration=PT1H -> e"));
        family.child(&decides);
        family.caller(RAISES);
        family.child("wait 3600000");
        says(&family.state(), wanted);

        let mut family = Family::start(on_call, both);
        family.child(&format!("{decides}; set $amount=5; set $amount=100"));
        family.caller("wait 3600000");
        says(&family.state(), wanted);
    }
}

#[test]
fn a_deadline_heeds_a_reject_behind_many_decisions_of_an_earlier_call() {
    let people = Vec::from_iter((0..22).map(|it| format!("p{it}")));
    let called = WITH_DEADLINE.replace("pia,quin", &format!("pia,quin,{}", people.join(",")));
    let mut family = Family::start(BESIDE, &format!("start s -> b\n{called}"));
    family.child("complete b user=pia decision=reject");
    for person in people {
        family.child(&format!("complete b user={person}"));
    }
    family.caller(RAISES);
    family.child("wait 3600000");
    assert_eq!(family.members[2].instance.incidents().len(), 1);
}

#[test]
fn a_change_with_the_initiators_return_is_a_new_submit() {
    let process = "start s -> a\nuser a who=ann -> d\nuser d who=dan -> h\nuser h who=ines -> z
        user z who=zed -> e\nend e";
    for (amount, wanted) in [(100, "d"), (900, "a")] {
        let mut family = Family::start(process, IDLE);
        family.caller("complete a user=ann; complete d user=dan; complete h user=ines");
        family.caller(&format!("return z user=zed to=h; return h user=ines to=d $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_reject_in_one_run_is_no_lost_reject_of_another() {
    let process = "start s -> b
        <userTask id=\"b\" quorate:assignee=\"= it\"><extensionElements><quorate:approval onReject=\"line\"/>\
        </extensionElements><multiInstanceLoopCharacteristics><extensionElements>\
        <zeebe:loopCharacteristics inputCollection=\"= people\" inputElement=\"it\"/></extensionElements>\
        <completionCondition>= nrOfCompletedInstances = 2</completionCondition>\
        </multiInstanceLoopCharacteristics></userTask>
        flow b -> z\nuser z -> e\nend e";
    let mut family = Family::of(process, IDLE);
    family.caller("start by=ines $people=[\"ann\",\"bob\",\"cy\"]");
    family.caller("complete #8 user=ann decision=reject");
    let printed = family.caller("complete #10 user=bob");
    assert!(!printed.contains("decided reject"), "{printed}");
    assert_eq!(family.state(), "z");
}

#[test]
fn a_line_back_to_a_call_keeps_a_step_that_has_rejected_or_guards() {
    let caller = "start s -> c\nCALL\nflow c -> d\nuser d who=ines -> x
        xor x -> c [= again], pay default\njob pay -> e\nend e";
    let called =
        "start s -> k\nuser k who=kim -> b\nuser b who=bob +guarded=amount +onReject=line -> e
        end e";
    for (said, guard, comes_again) in
        [("reject", "", true), ("approve", "+guarded=amount", true), ("approve", "", false)]
    {
        let mut family = Family::start(caller, &called.replace("+guarded=amount", guard));
        family.run(1, "insert before=b who=tom user=kim; complete k user=kim");
        family.run(1, &format!("complete b user=tom decision={said}"));
        if said == "approve" {
            family.run(1, "complete b user=bob");
        }
        family.caller("complete d user=ines $again=true");
        assert_eq!(family.members[2].instance.inserted().len(), usize::from(comes_again), "{said}");
    }
}

#[test]
fn a_retract_sheds_no_approver_who_was_added_behind_it() {
    let process = "start s -> d\nuser d who.initiator=true -> a\nuser a who=tom -> pay
        job pay pays=true -> e\nend e";
    for at in ["before", "after"] {
        let mut family = Family::start(process, process);
        family.caller(&format!("complete d user=ines; add a user=tom who=aud at={at}"));
        family.caller("retract d user=ines; complete d user=ines");
        let order = if at == "before" { ["aud", "tom"] } else { ["tom", "aud"] };
        for (user, then) in order.into_iter().zip(["a", "pay"]) {
            family.caller(&format!("complete a user={user}"));
            assert_eq!(family.state(), then);
        }
    }
}

#[test]
fn a_retract_sheds_no_approver_who_was_added_in_a_call() {
    let caller =
        "start s -> a\nuser a who=ann -> c\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(caller, "start s -> b\nuser b who=tom -> e\nend e");
    family.caller("complete a user=ann");
    family.child("add b user=tom who=aud at=after");
    family.caller("retract a user=ann; complete a user=ann");
    for (user, then) in [("tom", "c"), ("aud", "pay")] {
        family.child(&format!("complete b user={user}"));
        assert_eq!(family.state(), then);
    }
}

#[test]
fn who_was_added_to_a_temporary_step_keeps_their_say_at_its_node() {
    for rules in ["who=cfo +autoSkip==amount<5000", "who=cfo,bob,eve +mode=vote +passAt=2"] {
        let process = format!("start s -> a\nuser a who=ann -> b\nuser b {rules} -> e\nend e");
        let mut family = Family::start(&process, IDLE);
        family.caller("insert before=b who=zed user=ann; complete a user=ann; add b user=zed who=eve at=before");
        family.caller("retract a user=ann; complete a user=ann; complete b user=zed");
        assert_eq!(family.state(), "b", "{rules}");
        family.caller("complete b user=eve decision=reject");
        assert_eq!(family.state(), "rejected b", "{rules}");
    }
}
