//! A task does not pass while somebody is silent who has rejected it, or who comes first and could.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e outcome=e";
const WAITS_FOR_LAW: &str = "+veto=law +leadEndsAssist=false";

/// The task `a` waits for a person, and goes by their word.
fn waits_for(person: &str, process: &str, acts: &str, rejected: &str) {
    for (word, wanted) in [("approve", "pay"), ("reject", rejected)] {
        let mut family = Family::start(process, IDLE);
        for act in acts.split("; ").filter(|it| !it.is_empty()) {
            assert!(!family.caller(act).starts_with('!'), "{act}");
        }
        assert_ne!(family.state(), "pay", "{process}");
        family.caller(&format!("complete a user={person} decision={word}"));
        assert_eq!(family.state(), wanted, "{process}");
    }
}

#[test]
fn the_change_of_a_later_voter_goes_to_whoever_could_stop_the_task_before() {
    let sequence = "who=law,ann*3,cy +mode=vote +order=sequential +passAt=weight~3";
    for rules in [
        format!("who=ann!lead,law!assist {WAITS_FOR_LAW}"),
        format!("{sequence} +veto=law"),
        format!("{sequence} +rejectAt=1"),
    ] {
        let process = format!("start s -> a\nuser a {rules} +guarded=amount -> pay\n{PAY}");
        let acts = "complete a user=law; complete a user=ann $amount=90000";
        waits_for("law", &process, acts, "rejected a");
    }
}

#[test]
fn a_rule_that_approves_for_the_lead_leaves_the_veto_of_an_assistant() {
    for (lead, rule) in [("ann", "+dedupe=adjacent"), ("ines", "+onSelf=skip")] {
        let process = format!(
            "start s -> d\nuser d who=ann -> a\nuser a who={lead}!lead,law!assist {WAITS_FOR_LAW} {rule} -> pay\n{PAY}"
        );
        waits_for("law", &process, "complete d user=ann", "rejected a");
    }
}

#[test]
fn a_vote_waits_for_the_lost_rejects_that_would_decide_it() {
    let rejects = "complete a user=cfo decision=reject";
    let again = "complete l user=lea $iban=2; complete m user=max; complete l user=lea";
    let transfer = "transfer a user=cfo to=dep";
    for (rule, acts, person) in [
        ("+rejectAt=1", format!("{rejects}; {again}"), "cfo"),
        ("+veto=cfo", format!("{rejects}; {again}; {transfer}"), "dep"),
        ("+veto=cfo", format!("{transfer}; complete a user=dep decision=reject; {again}"), "cfo"),
    ] {
        let process = format!(
            "start s -> m\nuser m who=max +guarded=iban -> f\nand f -> a, l\nuser l who=lea -> j\nand j -> x
            user a who=cfo,b1,b2 +mode=vote +passAt=2 {rule} -> j
            xor x -> no [= decisions.a = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
        );
        let acts = format!("complete m user=max; {acts}; complete a user=b1; complete a user=b2");
        waits_for(person, &process, &acts, "rejected no");
    }
}

#[test]
fn only_an_administrator_removes_a_step_that_has_rejected() {
    let process =
        format!("start s -> d\nuser d who=dee -> a\nuser a who=ann +onReject=d -> pay\n{PAY}");
    let mut family = Family::start(&process, IDLE);
    family.caller("insert before=a who=law user=dee; complete d user=dee");
    family.caller("transfer a user=law to=dep; complete a user=dep decision=reject");
    says(&family.caller("remove-step #5 user=dee"), "only an administrator");
    family
        .caller("remove-step #5 user=root groups=admin; complete d user=dee; complete a user=ann");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_reject_that_sends_the_request_back_is_answered_by_its_own_person() {
    for (people, first, second) in [
        (
            "who=law,b1,b2 +mode=vote +passAt=2 +veto=law",
            "",
            "complete a user=b1; complete a user=b2",
        ),
        ("who=cfo", "add a user=cfo who=law at=parallel; ", "complete a user=cfo"),
    ] {
        let process = format!(
            "start s -> m\nuser m who=max -> a\nuser a {people} +onReject=previous -> pay\n{PAY}"
        );
        let acts = format!(
            "complete m user=max; {first}complete a user=law decision=reject; complete m user=max; {second}"
        );
        waits_for("law", &process, &acts, "m");
    }
}

#[test]
fn a_value_that_came_with_a_reject_does_not_leave_its_guard_out() {
    let process = format!(
        "start s -> m\nuser m who=max -> x\nxor x -> a [= amount > 50], pay default
        user a who=cfo +guarded=amount +onReject=previous -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete m user=max; complete a user=cfo decision=reject $amount=5");
    family.caller("complete m user=max");
    says(&family.state(), "has refused and was left out");
}

#[test]
fn a_veto_that_was_answered_in_its_place_is_not_awaited_again() {
    let process = format!(
        "start s -> m\nuser m who=max -> a\nuser z who=zed -> pay\n{PAY}
        user a who=law,b1,b2 +mode=vote +passAt=2 +veto=law +guarded=amount +onReject=previous -> z"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete m user=max; complete a user=law decision=reject; complete m user=max");
    family.caller("transfer a user=law to=x; complete a user=x; complete a user=b1");
    family.caller("complete z user=zed $amount=5; complete a user=b1; complete a user=b2");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_drawn_line_back_drops_no_reject_of_an_added_approver_and_dedupe_passes_none() {
    for (people, first, second) in [
        ("who=cfo", "add a user=cfo who=law at=parallel; ", "complete a user=cfo"),
        ("who=law,max +dedupe=adjacent", "", ""),
    ] {
        let process = format!(
            "start s -> d\nuser d who=dee -> a\nuser a {people} -> x\nuser m who=max -> a
            xor x -> m [= decision = \"reject\"], pay default\n{PAY}"
        );
        let acts = format!(
            "complete d user=dee; {first}complete a user=law decision=reject; complete m user=max; {second}"
        );
        waits_for("law", &process, &acts, "m");
    }
}

#[test]
fn a_reject_that_only_lines_read_keeps_no_added_approver() {
    let process = format!(
        "start s -> m\nuser m who=max -> a\nuser a who=cfo +onReject=line -> z\nuser z who=zed -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete m user=max; add a user=cfo who=law at=parallel");
    family.caller("complete a user=law decision=reject; return z user=zed to=m");
    family.caller("complete m user=max; complete a user=cfo");
    assert_eq!(family.state(), "z");
}

#[test]
fn the_last_submitter_overrules_nobody_whose_reject_has_led_back() {
    let all = "user b who=bob,cy +mode=all back.strategy=last_submitter";
    for node in [
        format!("{all} +onReject=previous -> e"),
        format!("{all} -> x\nxor x -> a [= decision = \"reject\"], e default"),
    ] {
        let mut family =
            Family::start(&format!("start s -> a\nuser a who=mia -> b\n{node}\nend e"), IDLE);
        family.caller("complete a user=mia; complete b user=cy decision=reject; complete a user=mia; return b user=cy to=a");
        assert_eq!(family.state(), "a", "{node}");
    }
}

#[test]
fn an_added_approver_whose_word_was_voided_is_not_removed() {
    let process = "start s -> a\nuser a who=ann +guarded=amount +words=escalate -> x
        xor x -> g [= decision = \"escalate\"], e default\nuser g who=cfo -> e\nend e";
    for voids in ["complete a user=ann $amount=900", "complete a user=ann; return g user=cfo to=a"]
    {
        let mut family = Family::start(process, IDLE);
        family.caller("add a user=ann who=tax at=before; complete a user=tax decision=escalate");
        says(&family.caller(&format!("{voids}; remove a user=ann who=tax")), "has objected");
    }
}

#[test]
fn an_event_erases_no_word_that_holds_back() {
    for (way, pays) in [("no", "pays=true"), ("g", "pays=true"), ("no", "")] {
        let process = format!(
            "start s -> a\nuser a who=ann,bob +mode=all +words=hold -> x\nboundary t on=a duration=PT1H -> pay
            xor x -> {way} [= decision = \"hold\"], pay default\njob pay {pays} -> e\nend e outcome=e\n{}",
            if way == "g" { "user g who=cfo -> pay" } else { "end no outcome=no rejected" }
        );
        for (word, wanted) in [("hold", "not earned"), ("approve", "pay")] {
            let mut family = Family::start(&process, IDLE);
            family.members[0].may_stop = word == "hold";
            family.caller(&format!("complete a user=ann decision={word}; wait 3600000"));
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn a_payment_waits_for_a_reject_that_a_colleague_has_voided() {
    let process = "start s -> f\nand f -> a, b\nuser a who=ann,al +mode=all +waitAll=true +guarded=amount -> e
        user b who=bob -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    let jobs = |family: &Family| family.members[0].instance.activities().sum(engine::Measure::Jobs);
    family.caller(
        "complete a user=ann decision=reject; complete b user=bob; complete a user=al $amount=90",
    );
    assert_eq!(jobs(&family), 0);
    family.caller("complete a user=ann");
    assert_eq!(jobs(&family), 1);
}

#[test]
fn no_skip_passes_an_added_approver_who_is_still_owed() {
    let process = "start s -> a\nuser a who=ann +guarded=amount -> b
        user b who=bob +guarded=amount +onReject=previous +autoSkip==amount<50 -> e\nend e";
    for back in ["retract a user=ann", "complete b user=hal decision=reject"] {
        let mut family = Family::start(process, IDLE);
        family.caller(&format!("complete a user=ann; add b user=bob who=hal at=before; {back}"));
        family.caller("complete a user=ann $amount=40");
        assert_eq!(crate::one_item::holders(&family), ["hal"], "{back}");
    }
}
