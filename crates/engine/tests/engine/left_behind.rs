//! Guards that the flow has gone on without: past an event, in a branch that was cut off, or behind something that
//! was not thrown.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::{after, says};
use crate::rework_loops::{CFO, state_after};

const REST: &str = "job pay pays=true -> e\nend e outcome=e";

/// Beside the CFO, a branch ends the sub-process unless `goes_on` holds.
fn with_shortcut(first: &str, goes_on: &str, ending: &str) -> String {
    let caught = if ending == "terminate" {
        String::new()
    } else {
        format!("boundary t on=p {ending} -> b")
    };
    format!(
        "start s -> p\nsub p -> b {{\nstart ps -> f\nand f -> m, a\n{first} -> x
        xor x -> pe [= {goes_on}], short default\nend short {ending}\n{CFO} -> pe\nend pe\n}}\n{caught}"
    )
}

fn with_join(condition: &str) -> String {
    format!(
        "start s -> f\nand f -> m, a\nuser m -> j\n{CFO} -> j\ncomplex j after={condition} -> b"
    )
}

const MIA: &str = "complete m user=mia; ";

#[test]
fn a_shortcut_by_value_is_decided_again() {
    let by_value = |first, ending| with_shortcut(first, "amount > 500", ending);
    for (process, first) in [
        (by_value("user m", "escalation=S"), MIA),
        (by_value("user m", "error=S"), MIA),
        (by_value("user m", "terminate"), MIA),
        (by_value("xor m", "terminate"), ""),
        (with_join("activationCount~>=~(if~amount~>~500~then~2~else~1)"), MIA),
    ] {
        for bob in ["", "+guarded=amount"] {
            let process = format!("{process}\nuser b assignee=bob {bob} -> pay\n{REST}");
            let with =
                |acts: &str| state_after(&process, &format!("{first}complete b user=bob{acts}"));
            assert!(with("").starts_with("pay"), "{process}");
            let is_join = process.contains("complex");
            assert!(is_join || with(" $amount=200") == "pay", "{process}");
            let raised = with(&format!(" $amount=900; {first}wait 1"));
            assert!(["a", "j, a"].contains(&&*raised), "{raised} in {process}");
        }
    }
}

#[test]
fn another_guard_may_approve_for_one_that_lost_a_race() {
    let race = with_shortcut("user m", "decision = \"urgent\"", "terminate");
    for process in [race, with_join("activationCount~>=~1")] {
        for (bob, wanted) in [("", "VOTES_ASKED_AGAIN"), ("+guarded=amount", "job #")] {
            let process = format!("{process}\nuser b assignee=bob {bob} -> pay\n{REST}");
            let acts = format!("start $amount=100; {MIA}complete b user=bob $amount=900");
            says(&after(&process, &acts), wanted);
        }
    }
}

#[test]
fn a_gateway_has_left_out_what_its_other_way_would_set_off() {
    let refuses = |event: &str| {
        format!(
            "start s -> x\nxor x -> t [= amount > 1000], a default\nthrow t {event} -> a\n{CFO} -> b
            sub p event {{\nstart ps {event} -> no\nend no outcome=no rejected\n}}"
        )
    };
    let undoes = "start s -> r\ntask r -> x\nboundary u on=r compensate=a\nuser a who=cfo +guarded=amount undoes
        xor x -> t [= amount > 1000], b default\nthrow t compensate -> b";
    for (process, first, wanted) in [
        (refuses("signal=S here"), "complete a user=cfo; ", "rejected no"),
        (refuses("escalation=S"), "complete a user=cfo; ", "rejected no"),
        (undoes.to_owned(), "", "a"),
    ] {
        let process = format!("{process}\nuser b assignee=bob -> pay\n{REST}");
        let raised = state_after(&process, &format!("{first}complete b user=bob $amount=9000"));
        assert!(raised.split(", ").any(|it| it == wanted), "{raised} in {process}");
    }
}

const BUY: &str = "user b assignee=bob -> pay";
const LATE: &str = "wait 3600001";

#[test]
fn an_event_has_led_past_a_guard_for_the_values_of_its_time() {
    let on_task = |event: &str| format!("start s -> m\nuser m -> a\nboundary t on=m {event} -> b");
    let in_sub_process = "start s -> p\nsub p -> a {\nstart ps -> m\nuser m -> pe\nend pe\n}
        boundary t on=p duration=PT1H -> b";
    let at_gateway = "start s -> g\nevents g -> o, t\ncatch o signal=objection -> a
        catch t duration=PT1H -> b";
    for (first, event, again) in [
        (on_task("duration=PT1H"), LATE, "m"),
        (on_task("error=E"), "error m code=E user=mia", "m"),
        (in_sub_process.to_owned(), LATE, "m"),
        (at_gateway.to_owned(), LATE, "g"),
    ] {
        let process = format!("{first}\n{CFO} -> b\n{BUY}\n{REST}");
        let with =
            |acts: &str| state_after(&process, &format!("{event}; complete b user=bob{acts}"));
        assert_eq!(with(""), "pay", "{process}");
        assert_eq!(with(" $note=1"), "pay", "{process}");
        assert_eq!(with(" $amount=900"), again, "{process}");
    }
}

#[test]
fn an_event_has_not_led_past_a_guard_that_is_still_to_come_or_on_a_line_back() {
    let ahead = format!(
        "start s -> m\nuser m -> n\nuser n -> k\nuser k -> a\nboundary t on=m duration=PT1H -> k
        {CFO} -> pay\n{REST}"
    );
    let acts = format!("{LATE}; complete k user=kim $amount=900; complete a user=cfo");
    assert_eq!(state_after(&ahead, &acts), "pay");
    let back = format!(
        "start s -> x\nxor x -> a [= amount > 1000], m default\n{CFO} -> m\nuser m -> y
        xor y -> x [= decision = \"reject\"], b default\nboundary t on=m duration=PT1H -> b\n{BUY}\n{REST}"
    );
    assert_eq!(state_after(&back, &format!("{LATE}; complete b user=bob $amount=200")), "pay");
}

#[test]
fn a_completion_condition_has_ended_the_run_of_a_guard() {
    let process = format!(
        "start s -> r\nsub r -> b {{
        <multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics inputCollection='= [1, 2]' inputElement='it'/></extensionElements><completionCondition>= numberOfCompletedInstances = 1</completionCondition></multiInstanceLoopCharacteristics>
        start rs -> g\nxor g -> a [= it = 1], m default\n{CFO} -> z\nuser m -> z\nend z\n}}\n{BUY}\n{REST}"
    );
    assert_eq!(state_after(&process, &format!("{MIA}complete b user=bob")), "pay");
    assert_eq!(state_after(&process, &format!("{MIA}complete b user=bob $amount=900")), "a, m");
}

#[test]
fn an_event_sub_process_pays_no_other_value_than_the_replaced_guard_had() {
    for (bob, change, wanted) in [
        ("", "", "pay"),
        ("", " $amount=900", "amount has changed since a"),
        ("+guarded=amount", " $amount=900", "pay"),
    ] {
        let process = format!(
            "start s -> a\n{CFO} -> z\nend z outcome=z\nsub p event {{\nstart ps duration=PT1H -> b
            user b assignee=bob {bob} -> pay\n{REST}\n}}"
        );
        let mut family = Family::start(&process, IDLE);
        family.members[0].may_stop = wanted != "pay";
        family.caller(&format!("{LATE}; complete b user=bob{change}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_guard_that_was_left_behind_covers_first_values_and_sources() {
    let total = "eval v do==amount*2 result=total";
    let mapped = "sub p -> b {
        <extensionElements><zeebe:ioMapping><zeebe:input source='= amount' target='sum'/></zeebe:ioMapping></extensionElements>
        start ps -> a\nuser a who=cfo +guarded=sum -> pe\nend pe\n}";
    let guard = |name: &str| format!("user a who=cfo +guarded={name} -> b");
    for (first, change) in [
        (format!("start s -> m\nuser m -> a\n{}", guard("iban")), "$iban=1"),
        (format!("start s -> v\n{total} -> m\nuser m -> a\n{}", guard("total")), "$amount=900"),
        (format!("start s -> m\nuser m -> v\n{total} -> a\n{}", guard("total")), "$amount=900"),
        (format!("start s -> m\nuser m -> p\n{mapped}"), "$amount=900"),
    ] {
        let process = format!("{first}\nboundary t on=m duration=PT1H -> b\n{BUY}\n{REST}");
        let with = |change| state_after(&process, &format!("{LATE}; complete b user=bob {change}"));
        assert_eq!(with("$note=1"), "pay", "{process}");
        assert_eq!(with(change), "m", "{process}");
    }
}

#[test]
fn a_guard_before_an_event_does_not_approve_for_one_that_it_has_ended() {
    let process = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> a\n{CFO} -> b
        boundary t on=a duration=PT1H -> b\n{BUY}\n{REST}"
    );
    let acts = format!("{MIA}{LATE}; complete b user=bob $amount=900; complete m user=mia");
    assert_eq!(state_after(&process, &acts), "a");
}

#[test]
fn only_the_last_round_has_left_a_guard_behind() {
    let process = format!(
        "start s -> p\nsub p -> b {{\nstart ps -> a\n{CFO} -> pe\nend pe
        sub q event {{\nstart qs duration=PT1H -> qe\nend qe\n}}\n}}\nuser b assignee=bob -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> p\n{REST}"
    );
    let acts = format!(
        "{LATE}; complete b user=bob decision=reject; complete fix user=ines $amount=900; {LATE}; \
         complete b user=bob"
    );
    assert_eq!(state_after(&process, &acts), "pay");
}

#[test]
fn time_has_led_past_a_guard_whatever_carries_it_there() {
    let timer = |to: &str| format!("user m -> g\nboundary t on=m duration=PT1H -> {to}");
    let gateway = |past: &str| format!("xor g -> b [= {past}], a default");
    let thrown = |inside: &str| {
        format!("sub m -> a {{\n{inside}\nend late error=L\n}}\nboundary t on=m error=L -> b")
    };
    for (first, again) in [
        (format!("{}\neval k do==true result=late -> g\n{}", timer("k"), gateway("late")), "m"),
        (format!("{}\n{}", timer("g"), gateway("decisions.m = null")), "m"),
        (format!("user m who=mia deadline=PT1H/line/late -> g\n{}", gateway("decision = \"late\"")), "m"),
        (
            thrown("start ms -> f\nand f -> n, w\nuser n -> z\nend z terminate\ncatch w duration=PT1H -> late"),
            "n, w",
        ),
        (
            "sub m -> a {\nstart ms -> n\nuser n -> z\nend z\nsub q event {\nstart qs duration=PT1H -> late
            end late error=L\n}\n}\nboundary t on=m error=L -> b"
                .to_owned(),
            "n",
        ),
    ] {
        let process = format!("start s -> m\n{first}\n{CFO} -> b\n{BUY}\n{REST}");
        let with = |change| state_after(&process, &format!("{LATE}; complete b user=bob {change}"));
        assert_eq!(with("$note=1"), "pay", "{process}");
        assert_eq!(with("$amount=900"), again, "{process}");
    }
}

#[test]
fn a_gateway_behind_an_event_still_decides_by_value() {
    let process = format!(
        "start s -> m\nuser m -> g\nboundary t on=m duration=PT1H -> n\nuser n -> g
        xor g -> a [= amount > 500], b default\n{CFO} -> b\n{BUY}\n{REST}"
    );
    let with = |first, second| {
        let acts = format!("{LATE}; complete n user=nia {first}; complete b user=bob {second}");
        state_after(&process, &acts)
    };
    assert_eq!(with("$amount=200", "$amount=300"), "pay");
    assert_eq!(with("$amount=200", "$amount=900"), "a");
}

#[test]
fn an_end_of_its_own_behind_an_event_approves_no_other_value() {
    let ending = |outcome: &str| format!("user b assignee=bob -> z\nend z outcome={outcome}");
    let main = format!("start s -> a\n{CFO} -> m\nuser m -> e\nend e outcome=granted");
    for (outcome, wanted) in
        [("granted", "a"), ("approved", "a"), ("cancelled", "completed cancelled")]
    {
        let process = format!("{main}\nboundary t on=a duration=PT1H -> b\n{}", ending(outcome));
        let with = |change| state_after(&process, &format!("{LATE}; complete b user=bob {change}"));
        assert_eq!(with("$note=1"), format!("completed {outcome}"));
        assert_eq!(with("$amount=900"), wanted);
    }
    let replaced =
        format!("{main}\nsub p event {{\nstart ps duration=PT1H -> b\n{}\n}}", ending("granted"));
    for first in ["", "complete a user=cfo; "] {
        let acts = format!("{first}{LATE}; complete b user=bob $amount=900");
        says(&stopped(&replaced, &acts), "amount has changed since a");
    }
}

/// The state of a request that the last check may stop.
fn stopped(process: &str, acts: &str) -> String {
    let mut family = Family::start(process, IDLE);
    family.members[0].may_stop = true;
    family.caller(acts);
    family.state()
}

#[test]
fn a_payment_waits_for_a_refusal_at_a_join_that_is_stuck() {
    let process = format!(
        "start s -> f\nand f -> a, m\nuser a who=law -> j\nuser m -> j\nboundary t on=m duration=PT1H -> z
        and j -> x\nxor x -> no [= decisions.a = \"reject\"], z default\nend no outcome=no rejected
        user z -> pay\n{REST}"
    );
    let acts = "complete a user=law decision=reject; wait 3600000; complete z";
    let mut family = Family::start(&process, IDLE);
    family.caller(acts);
    let mut states = family.members[0].instance.activities().values().map(|it| &it.state);
    assert!(!states.any(|it| matches!(it, engine::ActivityState::Job(_))));
    assert_eq!(family.members[0].nodes(), ["j", "pay"]);
}

#[test]
fn the_flow_does_not_jump_along_the_way_of_an_event() {
    let late = "xor x -> price [= decision = \"late\"], a default";
    for first in [
        "user m who=mia -> a\nboundary t on=m duration=PT1H -> price".to_owned(),
        format!("user m who=mia deadline=PT1H/line/late -> x\n{late}"),
    ] {
        let process = format!("start s -> m\n{first}\n{CFO} -> price\njob price -> pay\n{REST}");
        let state = stopped(&process, &format!("{LATE}; complete-job price $amount=900"));
        says(&state, "resolve this incident to ask again (that does the work of price again)");
    }
}

#[test]
fn the_flow_does_not_jump_past_a_line_that_the_new_answer_takes() {
    let copy = |from: &str| format!("eval k do=={from} result=copy -> x");
    for (before, line, answer) in [
        ("xor k -> x".to_owned(), "decision = \"escalate\"", "decision=escalate"),
        (copy("decision"), "copy = \"escalate\"", "decision=escalate"),
        ("xor k -> x".to_owned(), "board = true", "$board=true"),
        (copy("board"), "copy = true", "$board=true"),
    ] {
        let process = format!(
            "start s -> m\nuser m who=mia +guarded=amount +words=escalate -> k\n{before}
            xor x -> a [= {line}], price default\nuser a who=ceo -> price\njob price -> pay\n{REST}"
        );
        for (answer, wanted) in [("", "pay"), ("decision=ok $note=1", "pay"), (answer, "a")] {
            let acts = format!("{MIA}complete-job price $amount=900; complete m user=mia {answer}");
            assert_eq!(state_after(&process, &acts), wanted, "{answer} in {process}");
        }
    }
}

#[test]
fn the_error_of_a_worker_has_led_past_a_guard() {
    let process = format!(
        "start s -> j\njob j -> a\nboundary t on=j error=E -> b\n{CFO} -> b\nuser b assignee=bob -> k
        eval k do==price result=amount -> pay\n{REST}"
    );
    says(
        &stopped(&process, "error j code=E; complete b user=bob $price=900"),
        "amount has changed",
    );
}

#[test]
fn a_process_that_an_event_sub_process_calls_pays_no_other_value() {
    let process = format!(
        "start s -> a\n{CFO} -> m\nuser m -> e\nend e outcome=e\nsub p event {{
        start ps duration=PT1H -> c\nCALL\nflow c -> z\nend z outcome=z\n}}"
    );
    let called = "start s -> b\nuser b assignee=bob -> pay\njob pay pays=true -> e\nend e";
    for first in ["", "complete a user=cfo; "] {
        let mut family = Family::start(&process, called);
        family.caller(&format!("{first}{LATE}"));
        says(&family.child("complete b user=bob $amount=900"), "FIELD_NOT_ALLOWED");
    }
}

#[test]
fn a_reroute_can_not_keep_the_branches_of_a_fork_that_it_does_not_pass() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> f\nand f -> a, law\n{CFO} -> j
        user law who=law back.outOfParallel=true -> j\nand j -> pay\n{REST}"
    );
    let reroute = |siblings: &str| {
        let acts = format!(
            "start by=ines $amount=100; complete d user=ines; return law user=law to=d siblings=keep; \
             reroute from=d to=law siblings={siblings} user=root groups=admin reason=r"
        );
        after(&process, &acts)
    };
    says(&reroute("keep"), "go on only if the flow passes f");
    says(&reroute("cancel"), "WAIVED");
}
