//! Guards that the flow has gone on without: in a branch that was cut off, or behind something that was not thrown.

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
