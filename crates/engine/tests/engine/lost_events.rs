//! Going back loses nobody to whom an event had led.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "user z who=zed -> pay\njob pay pays=true -> e\nend e outcome=e";
const LAW: &str = "user q who=law +guarded=amount";
const LOST: &str = "q was to be asked again, and the event m";
const ADMIN: &str = "user=root groups=admin reason=r";

/// Beside Max's task, a large amount asks law.
fn beside(event: &str, law: &str) -> Family {
    let text = format!(
        "start s -> f\nuser f who=fay +guarded=iban -> a\nuser a who=max -> z\nboundary m on=a {event} keep -> q
        {law} -> qe\nend qe outcome=qe\n{PAY}"
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=5000 $iban=A; complete f user=fay");
    family
}

#[test]
fn going_straight_back_jumps_over_no_task_whose_event_has_led_to_an_approver() {
    let back = "return z user=zed to=f resubmit=straight_back";
    let refused = ("user q who=law", "complete q user=law decision=reject; ");
    for (law, before) in [(LAW, ""), (LAW, "complete q user=law; "), refused] {
        let mut family = beside("condition==amount>1000", law);
        let printed = family.caller(&format!("{before}complete a user=max; {back}"));
        says(&printed, "STRAIGHT_BACK_NOT_POSSIBLE");
        family.caller("complete f user=fay");
        assert_eq!(family.state(), "a, q", "{before}");
    }
}

#[test]
fn nor_does_the_engine_when_it_goes_back_by_itself() {
    let mut family = beside("condition==amount>1000", LAW);
    family.caller("complete a user=max; complete z user=zed $iban=B; complete f user=fay");
    assert_eq!(family.state(), "a, q");
}

#[test]
fn an_event_that_has_not_happened_is_jumped_over() {
    let mut family = beside("condition==amount>9000", LAW);
    family.caller("complete a user=max; return z user=zed to=f resubmit=straight_back");
    family.caller("complete f user=fay");
    assert_eq!(family.state(), "z");
}

/// Ways in which an objection leads to law, each with the commands that end the wait after law and without it.
fn objections() -> [(String, &'static str, &'static str); 5] {
    let (max, law) = ("complete a user=max", "complete q user=law");
    let both = "complete q user=law; complete a user=max";
    let task = "user a who=max -> pe\nend pe outcome=pe";
    let boundary = |keep| {
        format!(
            "{task}\nboundary m on=a message=objection {keep} -> q\n{LAW} -> qe\nend qe outcome=qe"
        )
    };
    let started = |keep| {
        format!(
            "{task}\nsub ev event {{\nstart m message=objection {keep} -> q\n{LAW} -> qe\nend qe outcome=qe\n}}"
        )
    };
    let gateway = format!(
        "events a -> m, t\ncatch m message=objection -> q\ncatch t message=silence -> pe\n{LAW} -> pe\nend pe"
    );
    [
        (gateway, law, "message t name=silence"),
        (boundary(""), law, max),
        (boundary("keep"), both, max),
        (started(""), law, max),
        (started("keep"), both, max),
    ]
}

fn in_sub_process(inside: &str) -> Family {
    let text = format!("start s -> p\nsub p -> z {{\nstart ps -> a\n{inside}\n}}\n{PAY}");
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family
}

/// Law has approved after an objection in a sub-process, and then the amount has changed.
fn changed_behind(inside: &str, heard: &str) -> Family {
    let mut family = in_sub_process(inside);
    family.caller(&format!("message m name=objection; {heard}; complete z user=zed $amount=9000"));
    family
}

#[test]
fn a_second_walk_without_the_message_stops_before_the_payment() {
    for (inside, heard, unheard) in objections() {
        let mut family = changed_behind(&inside, heard);
        family.caller(&format!("{unheard}; complete z user=zed"));
        says(&family.state(), LOST);
        let incident = family.incident();
        family.caller(&format!("mend #{incident} skip {ADMIN}"));
        assert_eq!(family.state(), "pay", "{inside}");
    }
}

#[test]
fn a_second_walk_with_the_message_pays() {
    for (inside, heard, _) in objections() {
        let mut family = changed_behind(&inside, heard);
        family.caller(&format!("message m name=objection; {heard}; complete z user=zed"));
        assert_eq!(family.state(), "pay", "{inside}");
    }
}

#[test]
fn a_call_that_is_made_again_owes_the_same() {
    for (inside, heard, unheard) in objections() {
        let (caller, called) =
            (format!("start s -> c\nCALL\nflow c -> z\n{PAY}"), format!("start s -> a\n{inside}"));
        let mut family = Family::start(&caller, &called);
        family.members[0].may_stop = true;
        family.child(&format!("message m name=objection; {heard}"));
        family.caller("complete z user=zed $amount=9000");
        says(&family.child(unheard), LOST);
        assert_eq!(family.state(), "c");
    }
}

/// An objection is open in one branch of a fork when the other changes what an earlier task guards.
fn open_in_fork() -> Family {
    let text = format!(
        "start s -> a\nuser a who=max +guarded=iban -> f\nand f -> b, w\nuser b who=bob -> j\nevents w -> m, t
        catch m message=objection -> q\ncatch t duration=PT1H -> y\nuser q who=law -> y\nxor y -> j\nand j -> z\n{PAY}"
    );
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=max; message m name=objection; complete b user=bob $iban=B");
    family
}

const SECOND_WALK: &str =
    "complete a user=max; complete b user=bob; wait 3600000; complete z user=zed";

#[test]
fn an_open_objection_is_owed_until_an_administrator_leads_there() {
    let mut family = open_in_fork();
    family.caller(SECOND_WALK);
    says(&family.state(), LOST);
    family.caller(&format!("reroute to=q {ADMIN}; complete q user=law; complete z user=zed"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_new_submit_owes_no_earlier_objection() {
    let mut family = open_in_fork();
    family.caller(&format!("return a user=max to=initiator; complete s user=ines; {SECOND_WALK}"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_query_that_was_answered_is_not_owed_again() {
    let inside = "user a who=max +guarded=amount -> pe\nend pe
        boundary m on=a message=objection -> q\nuser q who=ines -> a";
    let mut family = changed_behind(inside, "complete q user=ines; complete a user=max");
    family.caller("complete a user=max; complete z user=zed");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_return_loses_no_guard_behind_a_message() {
    let back = "return z user=zed to=initiator; complete s user=ines";
    for (inside, heard, unheard) in objections() {
        for (change, wanted) in [(" $amount=9000", LOST), (" $note=1", "pay")] {
            let mut family = in_sub_process(&inside);
            family.caller(&format!("message m name=objection; {heard}; {back}{change}"));
            family.caller(&format!("{unheard}; complete z user=zed"));
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn a_guard_behind_a_message_who_returns_the_request_sees_it_again() {
    let text = format!(
        "start s -> a\nuser a who=max -> z\nboundary m on=a message=objection -> q\n{LAW} -> z\n{PAY}"
    );
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("message m name=objection; return q user=law to=initiator; complete s user=ines");
    family.caller("complete a user=max; complete z user=zed");
    says(&family.state(), LOST);
    family.caller(&format!("reroute to=q {ADMIN}; complete q user=law; complete z user=zed"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_guard_behind_a_timer_is_owed_for_a_value_that_it_has_not_approved() {
    let back = "complete a user=max; return z user=zed to=a; complete a user=max";
    for (law, change, wanted) in [
        ("complete q user=law; ", " $amount=9000", LOST),
        ("complete q user=law; ", "", "pay"),
        ("", " $amount=9000", "pay"),
    ] {
        let mut family = beside("duration=PT1H", LAW);
        family.members[0].may_stop = true;
        family.caller(&format!("wait 3600000; {law}{back}{change}; complete z user=zed"));
        says(&family.state(), wanted);
    }
}

#[test]
fn no_retract_takes_the_task_of_a_guard_or_of_an_objection() {
    for (event, law, comes, is_refused) in [
        ("duration=PT1H", LAW, "wait 3600000", true),
        ("duration=PT1H", "user q who=law", "wait 3600000", false),
        ("message=m", "user q who=law", "message m", true),
    ] {
        let mut family = beside(event, law);
        let printed = family.caller(&format!("{comes}; complete a user=max; retract a user=max"));
        assert_eq!(printed.contains("RETRACT_NOT_POSSIBLE"), is_refused, "{event} {law}");
    }
}

#[test]
fn a_change_drops_no_open_objection_before_a_payment() {
    let mut family = beside("message=m", "user q who=law");
    family.members[0].may_stop = true;
    family.caller("message m; complete a user=max $iban=B; complete f user=fay");
    family.caller("complete z user=zed");
    says(&family.state(), LOST);
}

#[test]
fn a_guard_in_a_call_is_owed_like_a_task() {
    let called = format!("start s -> q\n{LAW} -> e\nend e");
    for (keep, next, law, back) in [
        (
            "keep",
            "qe\nend qe outcome=qe",
            "complete q user=law",
            "complete v user=vic; return z user=zed to=a $amount=9; ",
        ),
        ("", "z", "return q user=law to=a", ""),
    ] {
        let text = format!(
            "start s -> a\nuser a who=max -> v\nuser v who=vic -> z\nboundary m on=v message=m {keep} -> c\nCALL\nflow c -> {next}\n{PAY}"
        );
        let mut family = Family::start(&text, &called);
        family.members[0].may_stop = true;
        family.caller("complete a user=max; message m");
        family.child(law);
        family.caller(&format!(
            "{back}complete a user=max; complete v user=vic; complete z user=zed"
        ));
        says(&family.state(), "c was to be asked again");
    }
}

#[test]
fn a_message_that_brings_a_change_loses_nobody() {
    let text = format!(
        "start s -> p\nsub p -> w {{\nstart ps -> a\nuser a who=max +guarded=amount -> pe\nend pe\n}}
        events w -> m, t\ncatch m message=m -> q\ncatch t duration=PT1H -> z\n{LAW} -> z\n{PAY}"
    );
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=max; message m $amount=9; complete a user=max");
    family.caller("wait 3600000; complete z user=zed");
    says(&family.state(), LOST);
}
