//! What a guard has refused is not paid without that guard, wherever the file draws it and whoever has its place.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
const GUARD: &str = "who=cfo +guarded=amount";
const HOUR: &str = "wait 3600000";

fn started(text: &str, called: &str, variables: &str) -> Family {
    let mut family = Family::of(&format!("{text}\n{PAY}"), called);
    family.members[0].may_stop = true;
    family.caller(&format!("start by=ines $amount=100 {variables}"));
    family
}

fn call(next: &str) -> String {
    format!(
        "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/></extensionElements></callActivity>
        flow c -> {next}"
    )
}

/// The ways to draw a guard `c` whose reject leads through a task of the initiator to `k`: the drawing, the called
/// process, and her task.
fn guards() -> [(String, String, &'static str); 4] {
    let line =
        |test: &str| format!("xor y -> fix [= {test}], pay default\nuser fix assignee=ines -> k");
    let called = |rules: &str| format!("start s -> c\nuser c {GUARD} {rules} -> e\nend e");
    [
        (format!("user c {GUARD} +onReject=initiator -> pay"), IDLE.into(), "s"),
        (format!("user c {GUARD} -> y\n{}", line("decision = \"reject\"")), IDLE.into(), "fix"),
        (call("pay"), called("+onReject=initiator"), "s"),
        (
            format!("{}\n{}", call("y"), line("calledOutcomeClass = \"rejected\"")),
            called(""),
            "fix",
        ),
    ]
}

#[test]
fn only_a_new_amount_leads_past_a_guard_who_has_refused() {
    for (step, test, first, second) in [
        ("task k", "large", "", ""),
        ("job k", "risk > 5", "complete-job k $risk=9", "complete-job k $risk=1"),
        (
            "user k who=max",
            "decision = \"escalate\"",
            "complete k user=max decision=escalate",
            "complete k user=max",
        ),
    ] {
        for (guard, called, hers) in guards() {
            // Before a job, a change in her task calls the guard again at once.
            let calls_again = step == "job k" && hers == "fix" && called != IDLE;
            for change in ["", "$amount=5"].into_iter().filter(|it| !calls_again || it.is_empty()) {
                let flag = if test == "large" { "$large=false" } else { "" };
                let text = format!(
                    "start s -> k\n{step} -> x\nxor x -> c [= {test} and amount > 5], pay default\n{guard}"
                );
                let mut family = started(&text, &called, "$large=true");
                _ = (!first.is_empty()).then(|| family.caller(first));
                family.child("complete c user=cfo decision=reject");
                family.caller(&format!("complete {hers} user=ines {flag} {change}"));
                _ = (!second.is_empty()).then(|| family.caller(second));
                let wanted = if change.is_empty() { "has refused" } else { "pay" };
                let state = family.state();
                assert!(
                    state == wanted || (change.is_empty() && state.contains(wanted)),
                    "{state}\n{text}\n{change}"
                );
            }
        }
    }
}

#[test]
fn that_holds_two_calls_deep() {
    let middle = format!("start s -> c\n{}\nend e", call("e").replace("'child'", "'inner'"));
    let text = format!("start s -> x\nxor x -> c [= large], pay default\n{}\n{PAY}", call("pay"));
    let mut family = Family::of(&text, &middle);
    let inner = format!("start s -> a\nuser a {GUARD} +onReject=initiator -> e\nend e");
    family.members[0].library.inner = Some(crate::support::model(&inner));
    family.members[0].may_stop = true;
    family.caller("deploy inner=1; start by=ines $amount=100 $large=true");
    family.child("complete a user=cfo decision=reject");
    family.caller("complete s user=ines $large=false");
    says(&family.state(), "c has refused");
}

#[test]
fn that_holds_in_a_parallel_run() {
    let text = format!(
        "start s -> p\nsub p -> pay {{
        <multiInstanceLoopCharacteristics><loopCardinality>1</loopCardinality></multiInstanceLoopCharacteristics>
        start ps -> x\nxor x -> c [= large and amount > 5], pe default\nuser c {GUARD} -> y
        xor y -> fix [= decision = \"reject\"], pe default\nuser fix assignee=ines -> x\nend pe\n}}"
    );
    let after = |change: &str| {
        let mut family = started(&text, IDLE, "$large=true");
        family.caller(&format!(
            "complete c user=cfo decision=reject; complete fix user=ines {change}"
        ));
        family.state()
    };
    says(&after("$large=false"), "c has refused");
    assert_eq!(after("$amount=5"), "pay");
}

#[test]
fn a_new_call_does_not_pass_a_refused_request_for_want_of_a_person() {
    let called = "start s -> a\nuser a who.users==approver +guarded=amount +onReject=initiator +onEmpty=pass -> e\nend e";
    for (change, wanted) in [("", "c"), ("$amount=5", "pay")] {
        let mut family =
            started(&format!("start s -> c\n{}", call("pay")), called, "$approver=cfo");
        family.child("complete a user=cfo decision=reject");
        family.caller(&format!("complete s user=ines $approver=null {change}"));
        assert_eq!(family.state(), wanted);
        for incident in family.members[2].instance.incidents().values() {
            says(&incident.message, "when the same request came back; reroute the instance");
        }
    }
}

#[test]
fn an_approver_who_follows_anyway_overrules_no_reject_in_a_call() {
    let guard = format!("start s -> a\nuser a {GUARD} +onReject=initiator");
    let timer = |on: &str, to: &str| format!("boundary t on={on} duration=PT1H -> {to}");
    let then = |next: &str| format!("user b who=bob -> {next}");
    // The instances that have the timer and the approver.
    for (caller, called, places) in [
        (call("pay"), format!("{guard} -> b\n{}\n{}", timer("a", "b"), then("e")), [2, 2]),
        (
            format!("{}\n{}", call("b"), then("pay")),
            format!("{guard} -> e\n{}", timer("a", "e")),
            [2, 0],
        ),
        (
            format!("{}\n{}\n{}", call("b"), timer("c", "b"), then("pay")),
            format!("{guard} -> e"),
            [0, 0],
        ),
    ] {
        let mut family =
            started(&format!("start s -> c\n{caller}"), &format!("{called}\nend e"), "");
        family.child("complete a user=cfo decision=reject");
        family.caller("complete s user=ines");
        family.run(places[0], HOUR);
        family.run(places[1], "complete b user=bob");
        says(&family.state(), "c lacks the approval");
    }
}

#[test]
fn a_payment_further_on_still_knows_the_reject_of_an_earlier_call() {
    let late = "boundary t on=a duration=PT1H -> e\nend e";
    let by_line = "x\nxor x -> fix [= calledOutcomeClass = \"rejected\"], k default\nuser fix assignee=ines -> c";
    for (rules, next, hers) in [("+onReject=initiator", "k", "s"), ("", by_line, "fix")] {
        for (change, is_paid) in [("", false), ("$amount=5", true)] {
            let text = format!("start s -> c\n{}\nuser k assignee=kim -> pay", call(next));
            let mut family =
                started(&text, &format!("start s -> a\nuser a {GUARD} {rules} -> e\n{late}"), "");
            family.child("complete a user=cfo decision=reject");
            family.caller(&format!("complete {hers} user=ines {change}"));
            family.child(HOUR);
            family.caller("complete k user=kim");
            says(&family.state(), if is_paid { "pay" } else { "c lacks the approval" });
        }
    }
}

#[test]
fn an_added_approver_stays_if_a_call_was_to_come_straight_back() {
    for (way, wanted) in [("straight_back", "a"), ("replay", "c")] {
        let called = format!(
            "start s -> g\nuser g {GUARD} +onReject=initiator back.resubmit={way} -> e\nend e"
        );
        let text = format!("start s -> a\nuser a who=ann +guarded=amount -> c\n{}", call("pay"));
        let mut family = started(&text, &called, "");
        family.caller("add a user=ann who=zoe; complete a user=zoe; complete a user=ann");
        family.child("complete g user=cfo decision=reject");
        family.caller("complete s user=ines $amount=500; complete a user=ann");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn another_call_activity_waits_for_the_veto() {
    let second = call("pay").replace("'c'", "'d'").replace("flow c", "flow d");
    let text = format!(
        "start s -> c\n{}\nxor x -> r [= calledOutcomeClass = \"rejected\"], pay default\nuser r assignee=ines -> d\n{second}",
        call("x")
    );
    for (veto, wanted) in [("+veto=cfo", "d"), ("", "pay")] {
        let called = format!("start s -> m\nuser m who=ann,cfo {veto} +guarded=amount -> e\nend e");
        let mut family = started(&text, &called, "");
        family.child("complete m user=cfo decision=reject");
        family.caller("complete r user=ines");
        family.child("complete m user=ann");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn another_spelling_is_no_new_request() {
    let task = "user a who=ann,bob +veto=bob +guarded=* +onReject=initiator";
    let drawings = [
        (format!("start s -> a\n{task} -> pay"), IDLE.to_owned(), "a"),
        (
            format!("start s -> c\n{}", call("pay")),
            format!("start s -> a\n{task} -> e\nend e"),
            "c",
        ),
    ];
    for (change, is_new) in [
        ("$urgent=false", false),
        ("$amount=\"100\"", false),
        ("$lines=[{\"n\":1,\"note\":null,\"tax\":\"\"}]", false),
        ("$urgent=true", true),
        ("$account=\"07\"", true),
        ("$amount=\"10\"", true),
        ("$lines=[{\"n\":1,\"note\":0}]", true),
    ] {
        for (text, called, waits) in &drawings {
            let mut family = started(text, called, "$lines=[{\"n\":1}] $account=\"7\"");
            family.child("complete a user=bob decision=reject");
            family.caller(&format!("complete s user=ines {change}"));
            family.child("complete a user=ann");
            assert_eq!(family.state(), if is_new { "pay" } else { waits }, "{change}");
        }
    }
}

#[test]
fn a_veto_stands_if_somebody_who_was_added_before_it_rejects() {
    let text = "start s -> a\nuser a who=ann,bob,cy +mode=vote +passAt=2 +veto=bob +guarded=amount +onReject=initiator -> pay";
    for (change, wanted) in [("", "s"), ("$amount=5", "pay")] {
        let mut family = started(text, IDLE, "");
        family
            .caller(&format!("complete a user=bob decision=reject; complete s user=ines {change}"));
        family.caller("complete a user=ann; add a user=bob who=sam at=before");
        family.caller("complete a user=sam decision=reject");
        family.caller("complete a user=cy");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn nobody_overrules_a_return_from_a_place_that_has_rejected() {
    let text = "start s -> a\nuser a who=ann,bob +mode=all +guarded=amount +onReject=initiator back.strategy=last_submitter -> pay";
    for (first, second, wanted) in [
        (
            "complete a user=bob decision=reject",
            "transfer a user=bob to=sam; return a user=sam",
            "s",
        ),
        (
            "complete a user=bob decision=reject",
            "add a user=bob who=sam at=before; return a user=sam",
            "s",
        ),
        (
            "transfer a user=bob to=sam; complete a user=sam decision=reject",
            "return a user=bob",
            "s",
        ),
        (
            "complete a user=ann decision=reject",
            "transfer a user=bob to=sam; return a user=sam",
            "a",
        ),
    ] {
        let mut family = started(text, IDLE, "");
        family.caller(&format!("{first}; complete s user=ines; {second} to=initiator"));
        assert_eq!(family.state(), wanted, "{second}");
    }
}

#[test]
fn dedupe_asks_whose_place_has_rejected_since() {
    let text = "start s -> a\nuser a who=bob -> b\nuser b who=ann,bob,cy +mode=vote +passAt=2 -> d
        user d who=bob +dedupe=all -> pay";
    for (adder, wanted) in [("bob", "d"), ("cy", "pay")] {
        let mut family = started(text, IDLE, "");
        let other = if adder == "bob" { "cy" } else { "bob" };
        family.caller(&format!("complete a user=bob; add b user={adder} who=sam at=before"));
        family.caller(&format!(
            "complete b user=sam decision=reject; complete b user=ann; complete b user={other}"
        ));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_next_item_of_a_loop_may_have_the_refused_amount() {
    let text = format!(
        "start s -> k\njob k -> x\nxor x -> c [= large], pay default\nuser c {GUARD} -> y
        xor y -> k [= decision = \"reject\"], pay default"
    );
    let mut family = started(&text, IDLE, "");
    family.caller("complete-job k $large=true; complete c user=cfo decision=reject; complete-job k $large=false");
    assert_eq!(family.state(), "pay");
}
