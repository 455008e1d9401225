//! Time alone brings no further payment that the file could leave out, however the timeout is drawn.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::{PAID, after, approved};

const HOUR: &str = "wait 3600000";
const WAIT: &str = "receive w message=ok key==1";
const RACE: &str = "events w -> ok, t\ncatch ok message=ok key==1 -> e\ncatch t duration=PT1H";

/// A payment, a drawing that begins at `w`, and a further payment `again`.
fn paid_around(drawing: &str, item: &str) -> String {
    let again = format!("job again pays=true {item}");
    format!("pay\njob pay pays=true -> w\n{}\nend e outcome=e", drawing.replace("AGAIN", &again))
}

/// What the newest called instance has stopped for, or else where it is.
fn in_call(family: &Family) -> String {
    let called = family.members.last().unwrap();
    let stop = called.instance.incidents().values().next();
    stop.map_or_else(|| called.nodes().join(", "), |it| it.message.clone())
}

#[test]
fn each_drawing_of_a_timeout_stops_a_payment_without_its_own_item() {
    let late = "user w who=bob deadline=PT1H/line/late";
    let inside = WAIT.replace(" w ", " r ");
    let around = |more: &str, next: &str| {
        format!("sub w -> {next} {{\nstart ws -> r\n{inside} -> we\nend we\n{more}\n}}")
    };
    let event = |body: &str| {
        format!("sub ev event {{\nstart es duration=PT1H {body}\nend ee outcome=ee\n}}")
    };
    let flag = event(&format!("-> f\n{}\nflow f -> ee", computes("f", "late", "true")));
    for drawing in [
        format!("{late} -> x\nxor x -> again [= decisions.w = \"late\"], e default\nAGAIN -> e"),
        format!(
            "{late} -> g\nxor g -> x [= amount > 10], e default
            xor x -> again [= decision = \"late\"], e default\nAGAIN -> e"
        ),
        around("boundary t on=r duration=PT1H -> le\nend le outcome=le error=L", "e")
            + "\nboundary b on=w error=L -> again\nAGAIN -> e",
        around(&event("-> again\nAGAIN -> ee"), "e"),
        around(&flag, "x") + "\nxor x -> again [= late = true], e default\nAGAIN -> e",
        format!("{WAIT} -> e\n{}", event("keep -> again\nAGAIN -> ee")),
        format!(
            "and w -> r, t\n{inside} -> te\nend te outcome=te terminate
            timer t duration=PT1H -> again\nAGAIN -> e"
        ),
        "sub w -> e {\nstart ws -> t\ntimer t duration=PT1H -> again\nAGAIN -> we\nend we\n}
        boundary b on=w message=ok key==1 -> e"
            .to_owned(),
        "user w who=bob deadline=PT1H/pass -> x\nxor x -> e [= confirmed = true], again default\nAGAIN -> e"
            .to_owned(),
        around("boundary t on=r duration=PT1H keep -> le\nend le outcome=le escalation=L", "e")
            + "\nboundary b on=w escalation=L keep -> again\nAGAIN -> e",
        "user w who=bob -> x\nxor x -> again [= decision = \"missing\"], e default
        boundary t on=w duration=PT1H -> again\nAGAIN -> e"
            .to_owned(),
    ] {
        for (item, stops) in [("", true), ("paysFor=amount", false)] {
            let state = after(&paid_around(&drawing, item), &format!("complete-job pay; {HOUR}"));
            says(&state, if stops { PAID } else { "again" });
            assert_eq!(state.contains(PAID), stops, "{drawing}");
        }
    }
}

#[test]
fn a_pause_is_no_timeout() {
    let pause = "timer w duration=PT1H -> x\nxor x -> again [= amount > 10], e default\nAGAIN -> e";
    let joined = "and w -> t, n\ntimer t duration=PT1H -> again\nAGAIN -> j\njob n -> j
        and j -> te\nend te outcome=te terminate";
    for (drawing, wanted) in [(pause, "again"), (joined, "again, n")] {
        let process = paid_around(drawing, "").replace("terminate\nend e outcome=e", "terminate");
        let state = after(&process, &format!("complete-job pay; {HOUR}"));
        let mut nodes = Vec::from_iter(state.split(", "));
        nodes.sort_unstable();
        assert_eq!(nodes.join(", "), wanted);
    }
}

#[test]
fn a_timeout_in_a_call_counts_in_its_caller() {
    let lines = "flow c -> x\nxor x -> again [= calledOutcome != \"e\"], e default
        job again pays=true -> e\nend e";
    let ends = "end e outcome=e\nend late outcome=late";
    let mut family = approved(
        &format!("c\nCALL\n{lines}"),
        &format!("start s -> pay\njob pay pays=true -> w\n{RACE} -> late\n{ends}"),
    );
    family.child(&format!("complete-job pay; {HOUR}"));
    says(&family.state(), PAID);

    let reminded =
        format!("user w who=bob -> late\nboundary t on=w duration=PT1H keep -> e\n{ends}");
    for (called, acts, wanted) in [
        (format!("{RACE} -> late\n{ends}"), HOUR.to_owned(), PAID),
        (reminded, format!("{HOUR}; complete w user=bob"), "again"),
    ] {
        let caller = format!("pay\njob pay pays=true -> c\nCALL\n{lines}");
        let mut family = approved(&caller, &format!("start s -> w\n{called}"));
        family.caller("complete-job pay");
        family.child(&acts);
        says(&family.state(), wanted);
        assert_eq!(family.state().contains(PAID), wanted == PAID);
    }
}

#[test]
fn a_payment_of_a_caller_counts_behind_a_timeout_in_its_call() {
    let called = format!("start s -> w\n{RACE} -> again\njob again pays=true -> e\nend e");
    for (marked, stops) in [("pays=true", true), ("", false)] {
        let caller = format!("pay\njob pay {marked} -> c\nCALL\nflow c -> e\nend e");
        let mut family = approved(&caller, &called);
        family.caller("complete-job pay");
        family.members[1].may_stop = true;
        family.child(HOUR);
        says(&in_call(&family), if stops { PAID } else { "again" });
        assert_eq!(in_call(&family) == "again", !stops);
    }
}

#[test]
fn an_old_value_is_no_answer_of_a_deputy() {
    let drawing = format!(
        "{WAIT} -> x\nboundary t on=w duration=PT1H -> d\nuser d assignee=clerk -> x
        xor x -> e [= state = \"booked\"], again default\nAGAIN -> e"
    );
    let acts = format!("complete-job pay $state=sent; {HOUR}; complete d user=clerk");
    says(&after(&paid_around(&drawing, ""), &acts), PAID);
    assert_eq!(after(&paid_around(&drawing, ""), &format!("{acts} $state=lost")), "again");
}

#[test]
fn of_a_manager_and_a_deputy_only_one_pays() {
    let process = |beside: &str, item: &str| {
        format!(
            "start s -> m\nuser m who=mgr +guarded=amount -> own\njob own pays=true -> e
            boundary t on=m duration=PT1H keep -> {beside}\njob other pays=true {item} -> e\nend e"
        )
    };
    let play = |beside: &str, item: &str, acts: &str| {
        let mut family = Family::start(&process(beside, item), IDLE);
        family.members[0].may_stop = true;
        family.caller(&format!("{HOUR}; {acts}"));
        family.state()
    };
    let deputy = "d\nuser d who=dep +guarded=amount -> other";
    for acts in [
        "complete m user=mgr; complete-job own; complete d user=dep",
        "complete d user=dep; complete-job other; complete m user=mgr",
        "complete d user=dep; complete m user=mgr",
    ] {
        says(&play(deputy, "", acts), PAID);
    }
    // Only its own item tells a fee for the delay from that.
    let acts = "complete-job other; complete m user=mgr";
    says(&play("other", "", acts), PAID);
    assert_eq!(play("other", "paysFor=amount", acts), "own");
}

#[test]
fn of_their_two_calls_only_one_pays() {
    let second = "<callActivity id='k' calledElement='child'/>\nflow k -> e";
    let mut family = Family::start(
        &format!(
            "start s -> m\nuser m who=mgr +guarded=amount -> c\nCALL\nflow c -> e\nend e
            boundary t on=m duration=PT1H keep -> d\nuser d who=dep +guarded=amount -> k\n{second}"
        ),
        "start s -> u\nuser u who=tom -> pay\njob pay pays=true -> e\nend e",
    );
    family.caller(&format!("{HOUR}; complete m user=mgr"));
    family.child("complete u user=tom; complete-job pay");
    family.caller("complete d user=dep");
    family.members[2].may_stop = true;
    family.child("complete u user=tom");
    says(&in_call(&family), PAID);
}

#[test]
fn the_order_of_a_payment_and_a_timeout_beside_it_does_not_matter() {
    let process = format!(
        "f\nand f -> pay, w\njob pay pays=true -> e\n{RACE} -> again\njob again pays=true -> e\nend e"
    );
    for acts in [format!("complete-job pay; {HOUR}"), format!("{HOUR}; complete-job pay")] {
        says(&after(&process, &acts), PAID);
    }
}

#[test]
fn a_timeout_counts_if_it_ends_a_call_with_an_error() {
    let mut family = approved(
        "pay\njob pay pays=true -> c\nCALL\nflow c -> e\nboundary b on=c error=L -> again
        job again pays=true -> e\nend e",
        &format!("start s -> w\n{RACE} -> late\nend e outcome=e\nend late outcome=late error=L"),
    );
    family.caller("complete-job pay");
    family.child(HOUR);
    says(&family.state(), PAID);
}

#[test]
fn a_timeout_before_the_first_payment_of_a_call_stops_no_fee() {
    let mut family = approved(
        "c\nCALL\nflow c -> x\nxor x -> fee [= amount > 10], e default\njob fee pays=true -> e\nend e",
        &format!("start s -> w\n{RACE} -> pay\njob pay pays=true -> e\nend e"),
    );
    family.child(&format!("{HOUR}; complete-job pay"));
    assert_eq!(family.state(), "fee");
}

#[test]
fn a_balance_is_free_behind_an_answer_or_a_deputys_approval() {
    let lines = "xor x -> again [= amount > 10], e default\nAGAIN -> e";
    let cancel = "sub ev event {\nstart es message=cancel key==1 -> ee\nend ee outcome=ee\n}";
    for (drawing, acts) in [
        ("events w -> ok, t\ncatch ok signal=ok -> x\ncatch t duration=PT1H -> w", "; signal ok"),
        ("timer w duration=PT1H -> x", ""),
        (
            "sub w -> x {\nstart ws -> r\nuser r who=bob -> we\nend we\n}
            boundary t on=w duration=PT1H -> d\nuser d who=dep -> again",
            "; complete d user=dep",
        ),
        (
            "user w who=bob -> x\nboundary t on=w duration=PT1H -> d\nuser d who=dep -> x",
            "; complete d user=dep",
        ),
    ] {
        let process = paid_around(&format!("{drawing}\n{lines}\n{cancel}"), "");
        let state = after(&process, &format!("complete-job pay; {HOUR}{acts}"));
        assert!(state.ends_with("again"), "{drawing}: {state}");
    }
}

#[test]
fn a_reminder_of_a_called_process_is_no_timeout() {
    let mut family = approved(
        "pay\njob pay pays=true -> c\nCALL\nflow c -> x\nxor x -> rest [= amount > 10], e default
        job rest pays=true -> e\nend e",
        "start s -> w\nreceive w message=ok key==1 -> e\nend e outcome=e\nboundary b on=w signal=ok -> e
        sub ev event {\nstart es duration=PT1H keep -> ee\nend ee outcome=ee\n}",
    );
    family.caller("complete-job pay");
    family.child(&format!("{HOUR}; signal ok"));
    assert_eq!(family.state(), "rest");
}

#[test]
fn a_callers_line_lacks_the_answer_that_has_not_come_in_its_call() {
    let lines = "xor x -> e [= state = \"booked\"], again default\njob again pays=true -> e\nend e";
    let clerk =
        format!("{WAIT} -> e\nboundary t on=w duration=PT1H -> d\nuser d assignee=clerk -> e");
    for (wait, acts, wanted) in [
        (clerk.as_str(), "; complete d user=clerk", PAID),
        (&clerk, "; complete d user=clerk $state=lost", "again"),
        ("user w who=bob deadline=PT1H/pass -> e", "", PAID),
    ] {
        let caller = format!("pay\njob pay pays=true -> c\nCALL\nflow c -> x\n{lines}");
        let mut family = approved(&caller, &format!("start s -> w\n{wait}\nend e"));
        family.caller("complete-job pay");
        family.child(&format!("{HOUR}{acts}"));
        says(&family.state(), wanted);
        assert_eq!(family.state().contains(PAID), wanted == PAID);
    }
}

#[test]
fn not_everybody_who_works_after_a_timeout_is_a_deputy() {
    let lines = "xor x -> again [= state = \"lost\"], e default\nAGAIN -> e";
    let inside = WAIT.replace(" w ", " r ");
    for drawing in [
        format!(
            "{WAIT} -> x\nboundary t on=w duration=PT1H -> d\nuser d who=clerk -> again\n{lines}"
        ),
        format!(
            "and w -> r, d\n{inside} -> m\nboundary t on=r duration=PT1H -> k\n{}\nflow k -> m
            xor m -> j\nuser d who=clerk -> j\nand j -> x\n{lines}",
            computes("k", "state", "\"lost\"")
        ),
        format!(
            "and w -> r, t\n{inside} -> te\nend te outcome=te terminate
            timer t duration=PT1H -> d\nuser d assignee=clerk -> again\nAGAIN -> e"
        ),
        "and w -> r, d\nuser r who=bob deadline=PT1H/pass -> j\nuser d who=clerk -> j\nand j -> x
        xor x -> e [= confirmed = true], again default\nAGAIN -> e"
            .to_owned(),
    ] {
        let acts = format!("complete-job pay; {HOUR}; complete d user=clerk");
        says(&after(&paid_around(&drawing, ""), &acts), PAID);
    }
}

#[test]
fn a_balance_is_free_behind_a_deputys_own_end_or_a_later_approver() {
    let mut family = approved(
        "pay\njob pay pays=true -> c\nCALL\nflow c -> x\nxor x -> rest [= amount > 10], e default
        job rest pays=true -> e\nend e",
        "start s -> a\nuser a who=ann -> e\nboundary t on=a duration=PT1H -> d\nuser d who=boss -> own
        end e outcome=approved\nend own outcome=approved",
    );
    family.caller("complete-job pay");
    family.child(&format!("{HOUR}; complete d user=boss"));
    assert_eq!(family.state(), "rest");

    let drawing = "user w who=mgr deadline=PT1H/pass -> d\nuser d who=cfo -> x
        xor x -> e [= hold = true], again default\nAGAIN -> e";
    let acts = format!("complete-job pay; {HOUR}; complete d user=cfo");
    assert_eq!(after(&paid_around(drawing, ""), &acts), "again");
}
