//! Only people who decide in its place, or a new request of the initiator, answer a reject or a temporary step.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const PAY: &str = "job pay pays=true -> e\nend e";
const GUARD: &str = "+guarded=amount +onReject=initiator";
const STOP: &str = "the approval is not earned";
const LATER: &str = "wait 3600000";

fn started(process: &str, called: &str) -> Family {
    let mut family = Family::start(&format!("{process}\n{PAY}"), called);
    family.members.iter_mut().for_each(|it| it.may_stop = true);
    family
}

fn state_after(process: &str, commands: &str) -> String {
    let mut family = started(process, IDLE);
    family.caller(commands);
    family.state()
}

#[test]
fn the_change_of_a_colleague_makes_no_new_request() {
    let process = format!("start s -> m\nuser m who=fin,val +veto=val {GUARD} -> pay");
    for (submit, change, wanted) in [("", "$amount=900", "m"), ("$amount=90", "", "pay")] {
        let commands = format!(
            "complete m user=val decision=reject; complete s user=ines {submit}; complete m user=fin {change}"
        );
        assert_eq!(state_after(&process, &commands), wanted, "{commands}");
    }
    let process = format!(
        "start s -> m\nuser m who=fin,val +mode=all +order=sequential {GUARD} deadline=PT1H/pass -> pay"
    );
    let commands = format!(
        "complete m user=fin; complete m user=val decision=reject; complete s user=ines; \
        complete m user=fin $amount=900; {LATER}"
    );
    assert_eq!(state_after(&process, &commands), "m");
}

#[test]
fn the_timer_of_a_call_pays_nothing_that_was_rejected_in_it() {
    let process = "start s -> c\nCALL\nflow c -> pay\nboundary t on=c duration=PT1H -> pay";
    let called = format!("start s -> m\nuser m who=max {GUARD} -> e\nend e");
    let mut family = started(process, &called);
    family.child("complete m user=max decision=reject");
    family.caller(&format!("complete s user=ines; {LATER}"));
    assert!(family.state().starts_with(STOP), "{}", family.state());

    let mut family = started(process, &called);
    family.child("complete m user=max decision=reject");
    family.caller(&format!("complete s user=ines $amount=90; {LATER}"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn neither_an_assistant_nor_runs_without_a_decision_hear_an_appeal() {
    let runs = |people: &str| {
        format!(
            "<userTask id='r'><extensionElements><quorate:approval guarded='amount' onSelf='skip'>\
            <quorate:participant users='=p'/></quorate:approval><quorate:deadline after='PT1H' action='pass'/>\
            </extensionElements><multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics \
            inputCollection='={people}' inputElement='p'/></extensionElements></multiInstanceLoopCharacteristics>\
            </userTask>\nflow r -> pay"
        )
    };
    let assisted = "user r who=dan!lead,hal!assist +guarded=amount deadline=PT1H/pass -> pay";
    for (appeal, commands, wanted) in [
        (assisted.to_owned(), format!("complete r user=hal; {LATER}"), STOP),
        (assisted.to_owned(), "complete r user=hal; complete r user=dan".to_owned(), "pay"),
        (runs(r#"["dan","eva"]"#), LATER.to_owned(), STOP),
        (runs(r#"["ines"]"#), LATER.to_owned(), STOP),
        (runs(r#"["ines","dan"]"#), "complete r user=dan".to_owned(), "pay"),
    ] {
        let process = format!(
            "start s -> m\nuser m who=max +guarded=amount -> x
            xor x -> r [= decision = \"reject\"], pay default\n{appeal}"
        );
        let state =
            state_after(&process, &format!("complete m user=max decision=reject; {commands}"));
        assert!(state.starts_with(wanted), "{appeal}: {state}");
    }
}

#[test]
fn an_event_leads_no_payment_past_a_step_at_a_later_task() {
    for (way, wanted) in
        [("xor x -> f", STOP), ("xor x -> f [= amount > 1000], pay default", "pay")]
    {
        let process = format!(
            "start s -> m\nuser m who=max -> x\nboundary t on=m duration=PT1H -> d\n{way}
            user f who=cfo -> pay\nuser d who=dan -> pay"
        );
        let commands = format!("insert after=f who=law user=max; {LATER}; complete d user=dan");
        let state = state_after(&process, &commands);
        assert!(state.starts_with(wanted), "{way}: {state}");
    }
}

/// A task `m` with a run for each `r` of `rs`, one after the other.
fn in_turn(attributes: &str, rules: &str, who: &str) -> String {
    format!(
        "<userTask id='m' {attributes}><extensionElements><quorate:approval {rules}><quorate:participant users='{who}'/>\
        </quorate:approval></extensionElements><multiInstanceLoopCharacteristics isSequential='true'>\
        <extensionElements><zeebe:loopCharacteristics inputCollection='=rs' inputElement='r'/></extensionElements>\
        </multiInstanceLoopCharacteristics></userTask>"
    )
}

#[test]
fn a_reject_that_is_answered_or_about_another_item_holds_nothing_up() {
    let by_item = in_turn("", "guarded='r' onReject='initiator' autoSkip='=r &lt; 100'", "max");
    let paying = in_turn("quorate:pays='true' quorate:paysFor='r'", "", "hal");
    let rework = "xor x -> d [= decision = \"reject\"], pay default\nuser d who=ines -> m";
    let cases = [
        (
            format!("{by_item}\nflow m -> pay"),
            "$rs=[5,500]; complete m user=max decision=reject; complete s user=ines; complete m user=max",
        ),
        (
            format!("{paying}\nflow m -> x\n{rework}"),
            "$rs=[1,2]; complete m user=hal; complete m user=hal decision=reject; \
            complete d user=ines $rs=[2]; complete m user=hal",
        ),
        (
            format!(
                "user m who==boss +guarded=amount deadline=PT1H/pass -> y
                xor y -> d [= decision = \"reject\"], f default\nuser f who=fin -> x\n{rework}"
            ),
            "$amount=9 $boss=ann; complete m user=ann decision=reject; complete d user=ines $boss=bob; \
            complete m user=bob; complete f user=fin decision=reject; complete d user=ines; wait 3600000; \
            complete f user=fin",
        ),
        (
            format!("user m who=fin {GUARD} -> pay"),
            "$amount=9; add m user=fin who=law; complete m user=law decision=reject; complete s user=ines; \
            transfer m user=law to=sam; return m user=sam to=initiator; complete s user=ines; \
            complete m user=fin; complete m user=sam",
        ),
    ];
    for (process, commands) in cases {
        let mut family = Family::of(&format!("start s -> m\n{process}\n{PAY}"), IDLE);
        family.caller(&format!("start by=ines {commands}"));
        assert_eq!(family.state(), "pay", "{commands}");
    }
}

#[test]
fn the_timer_of_a_call_pays_once_the_reject_in_it_is_answered() {
    let process = "start s -> c\nCALL\nflow c -> pay\nboundary t on=c duration=PT1H -> pay";
    let called = format!("start s -> m\nuser m who=max {GUARD} -> f\nuser f who=fin -> e\nend e");
    let mut family = started(process, &called);
    family.child("complete m user=max decision=reject");
    family.caller("complete s user=ines");
    family.child("complete m user=max");
    family.caller(LATER);
    assert_eq!(family.state(), "pay");
}

#[test]
fn only_a_real_change_lifts_a_veto() {
    let back = "x\nxor x -> t [= decision = \"reject\"], pay default\nuser s2 who=ines -> m";
    let counted = format!("{back}\neval t do==n+1 result=n -> y\nxor y -> e [= n > 3], s2 default");
    let mailed = format!("{back}\njob t -> s2");
    let returned = "+onReject=initiator -> pay";
    for (rules, with, then, wanted) in [
        (returned.to_owned(), "$note=never", "complete s user=ines", "m"),
        (returned.to_owned(), "$note=never", "complete s user=ines $note=why", "pay"),
        (format!("+guarded=amount {returned}"), "$amount=5", "complete s user=ines", "m"),
        (format!("+guarded=* {returned}"), "", "complete s user=ines $files=[]", "m"),
        (format!("+guarded=* {returned}"), "", "complete s user=ines $files=[1]", "pay"),
        (format!("+guarded=* -> {counted}"), "", "complete s2 user=ines", "m"),
        (format!("-> {mailed}"), "", "complete-job t $mail=1; complete s2 user=ines", "m"),
    ] {
        let process = format!("start s -> m\nuser m who=fin,val +veto=val {rules}\n{PAY}");
        let mut family = Family::of(&process, IDLE);
        family.caller(&format!(
            "start by=ines $amount=100 $n=0; complete m user=val decision=reject {with}; {then}; complete m user=fin"
        ));
        assert_eq!(family.state(), wanted, "{rules} {with} {then}");
    }
}

#[test]
fn a_counter_offer_and_a_correction_by_a_worker_are_new_values() {
    let limited = format!(
        "start s -> g\nxor g -> m [= amount > 60], pay default\nuser m who=max {GUARD} -> pay"
    );
    let accepted = "complete m user=max decision=reject $amount=50; complete s user=ines";
    assert_eq!(state_after(&limited, accepted), "pay");

    let corrected = "start s -> m\nuser m who=max deadline=PT1H/pass -> x
        xor x -> w [= decision = \"reject\"], pay default\njob w -> m";
    let commands =
        format!("complete m user=max decision=reject; complete-job w $amount=50; {LATER}");
    assert_eq!(state_after(corrected, &commands), "pay");
}

#[test]
fn a_value_that_came_with_a_reject_in_a_call_hides_no_change_and_makes_none() {
    let called = format!("start s -> m\nuser m who=fin,val +veto=val {GUARD} -> e\nend e");
    for (change, wanted) in [("", "c"), ("$amount=50", "c"), ("$amount=20", "pay")] {
        let mut family = started("start s -> c\nCALL\nflow c -> pay", &called);
        family.child("complete m user=val decision=reject $amount=50");
        family.caller(&format!("complete s user=ines {change}"));
        family.child("complete m user=fin");
        assert_eq!(family.state(), wanted, "{change}");
    }
}

#[test]
fn the_head_of_a_new_department_is_asked_if_that_is_guarded() {
    let process = format!(
        "start s -> m\nuser m who.leadersOf==dept +guarded=amount -> f\nuser f who=fin +guarded=dept -> pay\n{PAY}"
    );
    let mut family = Family::of(&process, IDLE);
    family.caller("person ines; person ann; person bob; person fin");
    family.caller(
        "department x leader=ann; department y leader=bob; start by=ines $amount=100 $dept=x",
    );
    family.caller("complete m user=ann; complete f user=fin $dept=y; complete m user=bob");
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_word_of_a_deadline_brings_no_second_payment() {
    for (lines, wanted) in [
        ("pay [= decision = \"late\"], e default", STOP),
        ("d [= decision = \"late\"], pay default\nuser d who=dan -> pay", "pay"),
    ] {
        let process = format!(
            "start s -> first\njob first pays=true -> c\nuser c who=acct deadline=PT1H/line/late -> x\nxor x -> {lines}"
        );
        let mut family = started(&process, IDLE);
        family.caller(&format!("complete-job first; {LATER}"));
        if family.state() == "d" {
            family.caller("complete d user=dan");
        }
        assert!(family.state().starts_with(wanted), "{lines}: {}", family.state());
    }
}
