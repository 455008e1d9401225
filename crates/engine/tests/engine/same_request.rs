//! A reject holds for its request, by whichever way that comes back to the node.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
const DRAFT: &str = "start s -> d\nuser d assignee=ines";
const HOUR: &str = "wait 3600000";

/// The drawings in which a reject at the task `a` leads back to the draft, each with whether the task lies in a call.
fn drawings(rules: &str) -> Vec<(Family, bool)> {
    let task = |more: &str, next: &str| format!("user a {rules} +guarded=amount {more} -> {next}");
    let line =
        |condition: &str, mark: &str| format!("xor x -> d [= {condition}] {mark}, pay default");
    let flat =
        |task: String, lines: String| (format!("a\n{task}\n{lines}"), IDLE.to_owned(), false);
    let called = |task: String, behind: String| {
        (format!("c\nCALL\nflow c -> {behind}"), format!("start s -> a\n{task}\nend e"), true)
    };
    let all = [
        flat(task("+onReject=initiator", "pay"), String::new()),
        flat(task("", "x"), line("decision = \"reject\"", "")),
        flat(task("", "x"), line("decision = \"reject\"", "rework")),
        called(task("+onReject=initiator", "e"), "pay".into()),
        called(task("", "e"), format!("x\n{}", line("calledOutcomeClass = \"rejected\"", ""))),
    ];
    let start = |(middle, inner, is_called): (String, String, bool)| {
        let mut family = Family::start(&format!("{DRAFT} -> {middle}\n{PAY}"), &inner);
        family.members[0].may_stop = true;
        family.caller("complete d user=ines");
        (family, is_called)
    };
    all.map(start).into()
}

/// Checks that the second round pays only if the amount has changed.
fn needs_a_new_amount(rules: &str, first: &str, second: &str) {
    for (change, is_paid) in [("", false), ("$note=x", false), ("$amount=5", true)] {
        for (number, (mut family, is_called)) in drawings(rules).into_iter().enumerate() {
            let act = |family: &mut Family, acts| {
                if is_called { family.child(acts) } else { family.caller(acts) }
            };
            act(&mut family, first);
            family.caller(&format!("complete d user=ines {change}"));
            act(&mut family, second);
            assert_eq!(family.state() == "pay", is_paid, "drawing {number}, {change}");
        }
    }
}

#[test]
fn a_vote_waits_for_the_veto() {
    needs_a_new_amount(
        "who=ann,bob,cfo +mode=vote +passAt=2 +veto=cfo",
        "complete a user=cfo decision=reject",
        "complete a user=ann; complete a user=bob",
    );
}

#[test]
fn a_veto_stays_with_its_place() {
    let rules = "who=ann,bob,cfo +mode=vote +passAt=2 +veto=cfo";
    let (both, transfer) =
        ("complete a user=ann; complete a user=bob", "transfer a user=cfo to=sam");
    needs_a_new_amount(rules, &format!("{transfer}; complete a user=sam decision=reject"), both);
    needs_a_new_amount(
        rules,
        "complete a user=cfo decision=reject",
        &format!("{transfer}; {both}"),
    );
}

#[test]
fn no_deadline_approves() {
    needs_a_new_amount("who=cfo deadline=PT1H/pass", "complete a user=cfo decision=reject", HOUR);
}

#[test]
fn an_added_approver_is_asked_again() {
    needs_a_new_amount(
        "who=ann",
        "add a user=ann who=law at=parallel; complete a user=law decision=reject",
        "complete a user=ann",
    );
}

fn after(process: &str, acts: &str) -> String {
    let mut family = Family::start(&format!("{DRAFT} -> {process}\n{PAY}"), IDLE);
    family.members[0].may_stop = true;
    family.caller(acts);
    family.state()
}

#[test]
fn another_answer_of_a_worker_spares_no_guard() {
    let process = "w\njob w -> x\nxor x -> a [= risky], pay default\nuser a who=cfo +guarded=amount +onReject=initiator -> pay";
    let acts = "complete d user=ines; complete-job w $risky=true; complete a user=cfo decision=reject; \
                complete d user=ines; complete-job w $risky=false";
    says(&after(process, acts), "has refused");
}

#[test]
fn a_refused_amount_is_paid_only_if_somebody_approves_instead() {
    let acts = "complete d user=ines; complete a user=cfo decision=reject; complete d user=ines $urgent=true";
    let process = |other: &str| {
        format!(
            "x\nxor x -> {other} [= urgent = true], a default\nuser a who=cfo +guarded=amount +onReject=initiator -> pay"
        )
    };
    says(&after(&process("pay"), acts), "has refused");
    let with_audit = process("p") + "\njob p pays=true -> z\nuser z who=zed -> e";
    says(&after(&with_audit, acts), "has refused");
    let with_deputy = process("b") + "\nuser b who=ceo -> pay";
    assert_eq!(after(&with_deputy, &format!("{acts}; complete b user=ceo")), "pay");
}

#[test]
fn no_deadline_approves_the_run_of_whoever_has_refused() {
    let process = r#"a
        <userTask id="a"><extensionElements><quorate:approval guarded="amount" onReject="initiator"><quorate:participant users="= it"/></quorate:approval><quorate:return outOfParallel="true"/><quorate:deadline after="PT1H" action="pass"/></extensionElements><multiInstanceLoopCharacteristics isSequential="true" quorate:collection='= ["ann", "cfo"]' quorate:elementVariable="it"/></userTask>
        flow a -> pay"#;
    let round = "complete d user=ines; complete a user=ann";
    let acts = format!("{round}; complete a user=cfo decision=reject; {round}; {HOUR}");
    assert_eq!(after(process, &acts), "a");
    assert_eq!(after(process, &format!("{acts}; complete a user=cfo")), "pay");
}

#[test]
fn whoever_a_deputy_stood_in_for_can_approve_the_same_request() {
    let process = "a\nuser a who=cfo +guarded=amount -> pay\nboundary t on=a duration=PT1H -> b
        user b who=dep +guarded=amount +onReject=initiator -> pay";
    let acts = format!(
        "complete d user=ines; {HOUR}; complete b user=dep decision=reject; complete d user=ines"
    );
    let ranks = "person cfo; person dep leader=cfo";
    assert_eq!(after(process, &format!("{acts}; {ranks}; complete a user=cfo")), "pay");
    // Without the directory, the timer may as well have led to a superior.
    assert!(after(process, &format!("{acts}; complete a user=cfo")).contains("b has refused"));
}

#[test]
fn a_job_that_was_done_again_for_the_new_amount_stops_nothing() {
    let process = "j\njob j -> a\nboundary b on=j error=E -> u\nuser u who=ops -> j\nuser a who=cfo +guarded=amount -> x
        xor x -> d [= decision = \"reject\"], pay default";
    let acts = "complete d user=ines; complete-job j; complete a user=cfo decision=reject; \
                complete d user=ines $amount=90; complete-job j; complete a user=cfo";
    assert_eq!(after(process, acts), "pay");
}

#[test]
fn the_earlier_approval_of_a_colleague_passes_no_task_that_has_sent_the_request_back() {
    let process = "a\nuser a who=max,mia -> b\nuser b who=max,cfo +dedupe=all +words=rework -> x
        xor x -> d [= decision = \"rework\"], pay default";
    for back in ["return b user=cfo to=d", "complete b user=cfo decision=rework"] {
        let acts = format!(
            "complete d user=ines; complete a user=mia; {back}; complete d user=ines; complete a user=max"
        );
        assert_eq!(after(process, &acts), "b", "{back}");
    }
}

#[test]
fn an_added_approver_hears_of_a_new_amount_that_was_to_go_straight_back() {
    for is_called in [false, true] {
        let task = "user a who=ann +guarded=amount";
        let step = if is_called { "c\nCALL\nflow c".to_owned() } else { format!("a\n{task}") };
        let mut family = Family::start(
            &format!("{DRAFT} -> {step} -> k\nuser k who=kim -> pay\n{PAY}"),
            &format!("start s -> a\n{task} -> e\nend e"),
        );
        let act = |family: &mut Family, acts| {
            if is_called { family.child(acts) } else { family.caller(acts) }
        };
        family.caller("complete d user=ines");
        act(
            &mut family,
            "add a user=ann who=law at=parallel; complete a user=law; complete a user=ann",
        );
        family.caller("return k user=kim to=initiator resubmit=straight_back; complete d user=ines $amount=90000");
        act(&mut family, "complete a user=ann");
        assert_eq!(family.state(), if is_called { "c" } else { "a" });
        act(&mut family, "complete a user=law");
        assert_eq!(family.state(), "k");
    }
}

#[test]
fn a_request_that_leaves_its_call_can_not_come_straight_back_and_keeps_its_added_approvers() {
    for back in ["complete a user=ann decision=reject", "return a user=ann to=d"] {
        let mut family = Family::start(
            &format!("{DRAFT} -> c\nCALL\nflow c -> pay\n{PAY}"),
            "start s -> a\nuser a who=ann +onReject=initiator back.resubmit=straight_back -> e\nend e",
        );
        family.caller("complete d user=ines");
        let told = family.child(&format!("add a user=ann who=law at=after; {back}"));
        crate::owed_people::says(&told, "the request returns to the caller");
        family.caller("complete d user=ines $amount=5");
        family.child("complete a user=ann");
        assert_eq!(family.state(), "c", "{back}");
        family.child("complete a user=law");
        assert_eq!(family.state(), "pay", "{back}");
    }
}

#[test]
fn an_added_approver_is_owed_whenever_the_refused_value_is_back() {
    for (at, amount) in
        ["", "at=before", "at=after"].into_iter().flat_map(|it| [(it, 9000), (it, 50)])
    {
        let refusal = format!(
            "start by=ines $amount=9000; add f user=fin who=law {at}; {}complete f user=law decision=reject; \
             complete s user=ines $amount=100",
            if at == "at=after" { "complete f user=fin; " } else { "" }
        );
        let process = "start s -> f\nuser f who=fin +guarded=amount +onReject=initiator -> c
            user c who=clerk -> e\nend e";
        let submit = format!("complete s user=ines $amount={amount}");
        for back in [
            format!("retract s user=ines; {submit}"),
            format!("return f user=fin to=initiator; {submit}"),
            format!("complete f user=fin; complete c user=clerk $amount={amount}"),
            format!("complete f user=fin $amount={amount}"),
        ] {
            let is_decided = back.starts_with("complete f user=fin $");
            let rest = match (amount, at, is_decided) {
                (50, _, true) => "",
                (50, _, false) => "; complete f user=fin",
                (_, _, true) => "; complete f user=law",
                (_, "at=before", _) => "; complete f user=law; complete f user=fin",
                _ => "; complete f user=fin; complete f user=law",
            };
            let last = if back.contains("clerk") { "" } else { "; complete c user=clerk" };
            let acts = format!("{refusal}; {back}{rest}{last}");
            says(&crate::owed_people::after(process, &acts), "finished Completed");
        }
    }
}

#[test]
fn an_added_approver_follows_the_refused_value_through_lines_and_calls() {
    for (mut family, is_called) in drawings("who=fin") {
        let decide = |family: &mut Family, acts: &str| match is_called {
            true => family.child(acts),
            false => family.caller(acts),
        };
        decide(&mut family, "add a user=fin who=law; complete a user=law decision=reject");
        family.caller("complete d user=ines $amount=5");
        decide(&mut family, "complete a user=fin decision=reject");
        family.caller("complete d user=ines $amount=100");
        decide(&mut family, "complete a user=fin");
        assert_ne!(family.state(), "pay");
        decide(&mut family, "complete a user=law");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn an_added_approver_answers_their_reject_only_by_approving_its_value() {
    let process = "start s -> f\nuser f who=fin +guarded=amount +onReject=initiator -> c
        user c who=clerk -> e\nend e";
    for (change, wanted) in [("", "= c"), ("$amount=100", "= f")] {
        let acts = format!(
            "start by=ines $amount=9000; add f user=fin who=law; complete f user=law decision=reject; \
             complete s user=ines; complete f user=law {change}; complete f user=fin; \
             return c user=clerk to=initiator; complete s user=ines $amount=9000; complete f user=fin"
        );
        says(&crate::owed_people::after(process, &acts), wanted);
    }
}
