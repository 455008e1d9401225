//! A payment that the file could leave out stops behind another, unless it says that it pays for something else.

use engine::Limits;

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::{PAID, after, approved};
use crate::support::model;

const HOUR: &str = "wait 3600000";
const WAIT: &str = "receive w message=ok key==1";
const RACE: &str = "events w -> ok, t\ncatch ok message=ok key==1 -> e\ncatch t duration=PT1H";

/// A payment, a drawing that begins at `w`, and a further payment `again`.
fn paid_around(drawing: &str, item: &str) -> String {
    let again = format!("job again pays=true {item}");
    format!("pay\njob pay pays=true -> w\n{}\nend e outcome=e", drawing.replace("AGAIN", &again))
}

/// Each step with the notice, and the payment that it names.
fn noticed(rest: &str) -> Vec<String> {
    let found = model(&format!("start s -> {rest}")).doubts(&Limits::default()).into_iter();
    let found = found.filter(|it| it.rule == "second-payment");
    found.map(|it| format!("{} after {}", it.element.unwrap(), it.about.elements[0])).collect()
}

/// The further payment of a drawing gets a notice and stops, unless it has a part of its own.
fn needs_purpose(drawing: &str, acts: &str) {
    for (purpose, stops) in [("", true), ("paysFor=amount", true), ("paysPart=rest", false)] {
        let process = paid_around(drawing, purpose);
        let state = after(&process, &format!("complete-job pay{acts}"));
        assert_eq!(state.contains(PAID), stops, "{drawing}: {state}");
        says(&state, if stops { PAID } else { "again" });
        assert_eq!(noticed(&process).contains(&"again after pay".into()), stops, "{drawing}");
    }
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
        needs_purpose(&drawing, &format!("; {HOUR}"));
    }
}

#[test]
fn so_does_whatever_else_can_leave_a_payment_out() {
    let (hour, again) = (format!("; {HOUR}"), "AGAIN -> e");
    let lost = "xor x -> again [= state = \"lost\"], e default\nAGAIN -> e";
    let cancel = "sub ev event {\nstart es message=ok key==1 -> ee\nend ee outcome=ee\n}";
    let flag = computes("f", "state", "\"lost\"");
    for (drawing, acts) in [
        (format!("xor w -> again [= amount > 10], e default\n{again}"), ""),
        (format!("job w -> x\n{lost}"), "; complete-job w $state=lost"),
        (format!("{WAIT} -> e\nboundary b on=w signal=lost -> again\n{again}"), "; signal lost"),
        (format!("job w -> e\nboundary b on=w error=E -> again\n{again}"), "; error w"),
        (format!("timer w duration=PT1H -> again\n{again}\n{cancel}"), &hour),
        (
            format!(
                "user w who=bob -> x\nboundary t on=w duration=PT1H keep -> f\n{flag}\nflow f -> e\n{lost}"
            ),
            &format!("{hour}; complete w user=bob"),
        ),
        (
            format!(
                "user w who=bob -> x\nboundary t on=w duration=PT1H -> x
                xor x -> e [= decisions.w = \"approve\"], again default\n{again}"
            ),
            &hour,
        ),
        (
            format!("user w who=bob -> x\nboundary t on=w duration=PT1H -> d\nuser d who=dep -> x\n{lost}"),
            &format!("{hour}; complete d user=dep $state=lost"),
        ),
        (
            format!(
                "and w -> r, t\nreceive r message=ok key==1 -> c\ntimer t duration=PT1H -> c
                complex c after=activationCount~>=~1 -> x\nxor x -> e [= booked = true], again default\n{again}"
            ),
            &hour,
        ),
    ] {
        needs_purpose(&drawing, acts);
    }
}

#[test]
fn so_does_whatever_can_end_the_way_to_it_from_aside() {
    let (hour, late) = (format!("; {HOUR}"), "timer t duration=PT1H -> again\nAGAIN");
    let inside = WAIT.replace(" w ", " r ");
    let caught =
        |what: &str| format!("sub ev event {{\nstart es {what}=OK -> ee\nend ee outcome=ee\n}}");
    for (drawing, acts) in [
        (
            format!(
                "and w -> r, t\n{inside} -> te\nend te outcome=te escalation=OK\n{late} -> e\n{}",
                caught("escalation")
            ),
            hour.as_str(),
        ),
        (format!("job w -> again\nAGAIN -> e\n{}", caught("error")), "; complete-job w"),
        (
            format!(
                "and w -> r, t\n{inside} -> c\n{late} -> c
                complex c after=activationCount~>=~1 -> te\nend te outcome=te terminate"
            ),
            &hour,
        ),
        (
            format!(
                "and w -> r, g\n{inside} -> e\nboundary t on=r duration=PT1H -> go
                throw go signal=go here -> e\ncatch g signal=go -> again\nAGAIN -> e"
            ),
            &hour,
        ),
        (
            "user w who=bob -> no\nend no outcome=no rejected
            sub ev event {\nstart es duration=PT1H -> again\nAGAIN -> ee\nend ee outcome=ee\n}"
                .to_owned(),
            &hour,
        ),
    ] {
        needs_purpose(&drawing, acts);
    }
}

#[test]
fn a_fork_before_both_payments_changes_nothing() {
    let refused = "x\nxor x -> f [= decision = \"reject\"], pay default\nand f -> m, n
        job m -> no\njob n -> no\nend no outcome=no rejected";
    let joined = "f\nand f -> m, n\ntask m -> j\ntask n -> j\nand j -> x
        xor x -> stop [= amount = 0], pay default\nend stop outcome=stop terminate";
    for before in [refused, joined] {
        for (drawing, stops) in [(RACE, true), ("timer w duration=PT1H", false)] {
            let process = paid_around(&format!("{drawing} -> again\nAGAIN -> e"), "");
            let process = process.replacen("pay", before, 1);
            let state = after(&process, &format!("complete-job pay; {HOUR}"));
            says(&state, if stops { PAID } else { "again" });
            assert_eq!(state.contains(PAID), stops, "{process}");
            assert_eq!(noticed(&process).len(), usize::from(stops), "{process}");
        }
    }
}

#[test]
fn payments_that_always_come_together_need_no_purpose() {
    let reminded = "user w who=bob -> again\nboundary t on=w duration=PT1H keep -> e\nAGAIN -> e";
    let joined = "and w -> t, n\ntimer t duration=PT1H -> again\nAGAIN -> j\njob n -> j
        and j -> te\nend te outcome=te terminate";
    let errand = "and w -> again, n\nAGAIN -> e\njob n -> e";
    let reviewed = "user w who=bob -> x\nxor x -> no [= decision = \"reject\"], again default
        end no outcome=no rejected\nAGAIN -> e";
    let inside = "sub w -> e {\nstart ws -> again\nAGAIN -> we\nend we
        sub ev event {\nstart es duration=PT1H keep -> ee\nend ee\n}\n}";
    for (drawing, acts) in [
        ("timer w duration=PT1H -> again\nAGAIN -> e", ""),
        (reminded, "; complete w user=bob"),
        (joined, ""),
        (errand, ""),
        (reviewed, "; complete w user=bob"),
        (inside, ""),
    ] {
        let process = paid_around(drawing, "").replace("terminate\nend e outcome=e", "terminate");
        let state = after(&process, &format!("complete-job pay; {HOUR}{acts}"));
        assert!(state.split(", ").any(|it| it == "again"), "{drawing}: {state}");
        assert_eq!(noticed(&process), [""; 0], "{drawing}");
    }
}

#[test]
fn of_two_lines_that_are_both_true_only_one_pays() {
    let process = |gateway: &str| {
        format!("x\n{gateway}\njob bank pays=true -> e\njob card pays=true -> e\nend e")
    };
    let lines = "x -> bank [= amount >= 100], card [= amount <= 100]";
    let both = process(&format!("or {lines}"));
    says(&approved(&both, IDLE).state(), PAID);
    assert_eq!(noticed(&both), ["bank after card", "card after bank"]);
    for gateway in [&format!("xor {lines}"), "and x -> bank, card"] {
        assert!(!approved(&process(gateway), IDLE).state().contains(PAID), "{gateway}");
        assert_eq!(noticed(&process(gateway)), [""; 0]);
    }
}

#[test]
fn a_purpose_must_say_something_new() {
    for (first, second, stops) in [
        ("paysPart=deposit", "paysPart=balance", false),
        ("paysPart=deposit", "paysPart=Deposit", true),
        ("paysPart=deposit", "", true),
        ("paysFor=amount", "paysFor=amount", true),
        ("paysFor=amount", "paysFor=amount paysPart=fee", false),
        ("paysFor=amount", "paysFor=amount,bank", true),
        ("paysFor=amount", "paysFor=bank", false),
        ("paysFor=bank", "paysFor=bank", true),
        ("", "paysFor=bank", true),
        ("paysFor=amount", "paysFor=missing", true),
    ] {
        let process = format!(
            "pay\njob pay pays=true {first} -> x\nxor x -> again [= amount > 10], e default
            job again pays=true {second} -> e\nend e"
        );
        let state = after(&process, "complete-job pay $bank=north");
        assert_eq!(state.contains(PAID), stops, "{first}, then {second}: {state}");
    }
}

#[test]
fn a_part_frees_no_repeat() {
    let process = "pay\njob pay pays=true paysPart=deposit -> b\nuser b who=bob -> x
        xor x -> pay [= more], e default\nend e";
    says(&after(process, "complete-job pay; complete b user=bob $more=true"), PAID);
}

/// Instalments `pay` and further steps, with a script `inc` that counts `n` and leads to `next`.
fn instalments(process: &str, next: &str, acts: &str) -> String {
    let count = computes("inc", "n", "n + 1");
    let mut family =
        Family::of(&format!("start s -> {process}\n{count}\nflow inc -> {next}"), IDLE);
    family.members[0].may_stop = true;
    family.caller(&format!("start by=ines $n=1; {acts}"));
    family.state()
}

#[test]
fn a_loop_does_not_make_a_fallback_certain() {
    let endless = format!(
        "pay\njob pay pays=true paysFor=n -> w\n{WAIT} -> m\nboundary t on=w duration=PT1H -> again
        job again pays=true paysFor=n -> m\ntimer m duration=P30D -> inc"
    );
    says(&instalments(&endless, "pay", &format!("complete-job pay; {HOUR}")), PAID);
}

#[test]
fn parts_go_with_instalments() {
    let last = "x\nxor x -> inc [= n < 3], last default\njob pay pays=true paysFor=n -> x
        job last pays=true paysPart=final -> e\nend e";
    assert_eq!(instalments(last, "pay", "complete-job pay; complete-job pay"), "last");
    for (item, wanted) in [("paysFor=n", "pay"), ("", "has named its item in paysFor")] {
        let fee = format!(
            "pay\njob pay pays=true paysFor=n -> x\nxor x -> fee [= n = 1], inc default
            job fee pays=true paysPart=fee {item} -> inc\nxor y -> pay [= n < 4], e default\nend e"
        );
        let state = instalments(&fee, "y", "complete-job pay; complete-job fee");
        says(&state, wanted);
        assert_eq!(state == "pay", !item.is_empty());
    }
}

#[test]
fn the_item_of_a_sub_process_hides_none_of_its_steps() {
    let process = "p\n<subProcess id='p' quorate:pays='true' quorate:paysFor='amount'>\nstart ps -> pay\njob pay pays=true -> x
        xor x -> fee [= amount > 10], pe default\njob fee pays=true paysFor=bank -> pe\nend pe
        </subProcess>\nflow p -> e\nend e";
    assert!(after(process, "complete-job pay $bank=north").ends_with("fee"));
    assert_eq!(noticed(process), [""; 0]);
}

#[test]
fn a_deputy_beside_a_cashier_gets_a_notice() {
    let process =
        "pay\nuser pay who=tom pays=true -> e\nboundary t on=pay duration=PT1H keep -> again
        user again who=dep pays=true -> e\nend e";
    says(&after(process, HOUR), PAID);
    assert_eq!(noticed(process), ["again after pay"]);
}

#[test]
fn two_payments_of_an_ad_hoc_sub_process_get_a_notice() {
    let process = "h\n<adHocSubProcess id='h'>\njob pay pays=true\njob again pays=true
        </adHocSubProcess>\nflow h -> e\nend e";
    assert_eq!(noticed(process), ["pay after again", "again after pay"]);
}

#[test]
fn a_call_can_name_the_part_that_its_process_pays() {
    for (part, stops) in [("", true), ("quorate:pays='true' quorate:paysPart='balance'", false)] {
        let caller = format!(
            "c\nCALL\nflow c -> x\nxor x -> k [= amount > 10], e default
            <callActivity id='k' calledElement='child' {part}/>\nflow k -> e\nend e"
        );
        let mut family = approved(&caller, "start s -> pay\njob pay pays=true -> e\nend e");
        family.child("complete-job pay");
        assert_eq!(in_call(&family).contains(PAID), stops, "{}", in_call(&family));
        assert_eq!(in_call(&family) == "pay", !stops);
    }
}

#[test]
fn an_event_of_a_caller_can_leave_a_payment_out() {
    let called = "start s -> pay\njob pay pays=true -> w\ntimer w duration=PT1H -> again
        job again pays=true -> e\nend e";
    for (event, stops) in [("boundary b on=c message=ok key==1 -> e", true), ("", false)] {
        let mut family = approved(&format!("c\nCALL\nflow c -> e\n{event}\nend e"), called);
        family.child(&format!("complete-job pay; {HOUR}"));
        assert_eq!(in_call(&family).contains(PAID), stops, "{}", in_call(&family));
        assert_eq!(in_call(&family) == "again", !stops);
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

    let caller = format!("pay\njob pay pays=true -> c\nCALL\n{lines}");
    let mut family = approved(&caller, &format!("start s -> w\n{RACE} -> late\n{ends}"));
    family.caller("complete-job pay");
    family.child(HOUR);
    says(&family.state(), PAID);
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
    // Only its own part tells a fee for the delay from that.
    let acts = "complete-job other; complete m user=mgr";
    says(&play("other", "", acts), PAID);
    says(&play("other", "paysFor=amount", acts), PAID);
    assert_eq!(play("other", "paysPart=fee", acts), "own");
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
fn a_callers_line_lacks_the_answer_that_has_not_come_in_its_call() {
    let lines = "xor x -> e [= state = \"booked\"], again default\njob again pays=true -> e\nend e";
    let clerk =
        format!("{WAIT} -> e\nboundary t on=w duration=PT1H -> d\nuser d assignee=clerk -> e");
    for (wait, acts) in [
        (clerk.as_str(), "; complete d user=clerk"),
        (&clerk, "; complete d user=clerk $state=lost"),
        ("user w who=bob deadline=PT1H/pass -> e", ""),
    ] {
        let caller = format!("pay\njob pay pays=true -> c\nCALL\nflow c -> x\n{lines}");
        let mut family = approved(&caller, &format!("start s -> w\n{wait}\nend e"));
        family.caller("complete-job pay");
        family.child(&format!("{HOUR}{acts}"));
        says(&family.state(), PAID);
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
