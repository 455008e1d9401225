//! A change of a guarded value is followed through all that was made of it, to the choices that left out
//! who guards it.

use crate::computed_values::computes;
use crate::one_account::Family;

pub(crate) const THRESHOLD: &str =
    "xor g -> ceo [= big], b default\nuser ceo who=ceo +guarded=amount -> b";
pub(crate) const BUY: &str = "user b assignee=bob -> pay\njob pay -> e\nend e";
pub(crate) const IDLE: &str = "start s -> e\nend e";

pub(crate) fn mapping(kind: &str, source: &str, target: &str) -> String {
    format!(
        "<extensionElements><zeebe:ioMapping><zeebe:{kind} source=\"= {source}\" target=\"{target}\"/>\
         </zeebe:ioMapping></extensionElements>"
    )
}

/// Where the caller is once Bob has changed the amount of 100.
pub(crate) fn after_change(family: &mut Family, amount: u32) -> String {
    family.caller(&format!("complete b user=bob $amount={amount}"));
    family.state()
}

#[test]
fn the_output_mapping_of_a_task_is_made_again() {
    let out = mapping("output", "amount > 1000", "big");
    let process = format!(
        "start s -> z\n<userTask id=\"z\">{out}</userTask>\nflow z -> g\n{THRESHOLD}\n{BUY}"
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "z")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete z");
        assert_eq!(after_change(&mut family, amount), wanted);
        if wanted == "z" {
            family.caller("complete z");
            assert_eq!(family.state(), "ceo");
        }
    }
}

#[test]
fn the_input_mapping_of_a_sub_process_is_made_again() {
    let process = format!(
        "start s -> p\nsub p -> b {{\n{}\nstart ps -> g\nxor g -> ceo [= big], pe default
        user ceo who=ceo +guarded=amount -> pe\nend pe\n}}\n{BUY}",
        mapping("input", "amount > 1000", "big")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        let state = after_change(&mut Family::start(&process, IDLE), amount);
        assert!(state.ends_with(wanted), "{state}");
    }
}

#[test]
fn a_called_instance_computes_for_its_caller() {
    const LEVEL: &str = "start s -> k\n<scriptTask id=\"k\"><extensionElements><zeebe:script \
        expression=\"= amount &gt; 1000\" resultVariable=\"big\"/></extensionElements></scriptTask>
        flow k -> e\nend e";
    let process = format!("start s -> c\nCALL\nflow c -> g\n{THRESHOLD}\n{BUY}");
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, LEVEL), amount), wanted);
    }
    // What a person has set there is not made of the amount.
    let mut family = Family::start(&process, "start s -> z\nuser z -> e\nend e");
    family.child("complete z $big=false");
    assert_eq!(after_change(&mut family, 90_000), "pay");
}

#[test]
fn a_caller_computes_for_its_called_instance() {
    let called = "start s -> g\nxor g -> ceo [= big], e default
        user ceo who=ceo +guarded=amount -> e\nend e";
    let level = computes("k", "big", "amount > 1000");
    let process = format!("start s -> k\n{level}\nflow k -> c\nCALL\nflow c -> b\n{BUY}");
    let mut family = Family::start(&process, called);
    assert_eq!(after_change(&mut family, 90_000), "c");
    assert_eq!(family.members.last().unwrap().nodes(), ["ceo"]);
}

#[test]
fn nobody_knows_what_a_worker_would_answer_to_another_amount() {
    let process = format!("start s -> rate\njob rate -> g\n{THRESHOLD}\n{BUY}");
    for before in ["set $note=1", "set $big=false"] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("{before}; complete-job rate $big=false"));
        let printed = family.caller("complete b user=bob $amount=200");
        assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
        assert_eq!(after_change(&mut family, 100), "pay");
    }
    // A worker that has set nothing for the lines has no part in them.
    let mut family = Family::start(&process, IDLE);
    family.caller("set $big=false; complete-job rate $sent=true");
    assert_eq!(after_change(&mut family, 200), "pay");
}

#[test]
fn a_worker_changes_the_source_before_any_decision() {
    let level = computes("k", "big", "amount > 1000");
    let process =
        format!("start s -> k\n{level}\nflow k -> price\njob price -> g\n{THRESHOLD}\n{BUY}");
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete-job price $amount=90000; complete b user=bob");
    assert!(family.state().contains("amount has changed since k"), "{}", family.state());
}

#[test]
fn a_line_that_chooses_a_script_is_a_source_of_its_result() {
    let process = format!(
        "start s -> h\nxor h -> k [= amount > 1000], l default\n{}\nflow k -> g\n{}\nflow l -> g
        {THRESHOLD}\n{BUY}",
        computes("k", "big", "true"),
        computes("l", "big", "false")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn a_node_is_left_out_although_another_line_could_have_led_to_it() {
    let process = format!(
        "start s -> h\nxor h -> ceo [= amount > 1000], g default
        xor g -> ceo [= amount = 13], b default\nuser ceo who=ceo +guarded=amount -> b\n{BUY}"
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn an_amount_that_no_line_accepts_is_not_paid() {
    let process = format!(
        "start s -> g\nxor g -> b [= amount <= 1000], ceo [= amount > 1000 and amount < 5000]
        user ceo who=ceo +guarded=amount -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    assert_eq!(after_change(&mut family, 90_000), "g");
    assert_eq!(family.members[0].instance.incidents().len(), 1);
}

#[test]
fn an_approver_may_change_a_value_if_handlers_undo_what_has_gone_out() {
    let process = format!(
        "start s -> a\nuser a who=cfo +guarded=amount -> book\njob book -> b
        boundary u on=book compensate=unbook\njob unbook undoes\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=cfo; complete-job book");
    assert_eq!(after_change(&mut family, 90_000), "a, unbook");
    family.caller("complete-job unbook; complete a user=cfo");
    assert_eq!(family.state(), "book");
}

#[test]
fn a_variable_that_is_written_twice_stays_stale() {
    let process = format!(
        "start s -> k\n{}\nflow k -> l\n{}\nflow l -> g\n{}\n{BUY}",
        computes("k", "x", "amount"),
        computes("l", "x", "x + 10"),
        THRESHOLD.replace("big", "x > 1000")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn a_guard_on_a_computed_value_holds_for_its_source() {
    let total = computes("k", "total", "amount * 2");
    let process =
        format!("start s -> k\n{total}\nflow k -> a\nuser a who=cfo +guarded=total -> b\n{BUY}");
    for (amount, wanted) in [(100, "pay"), (200, "a")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=cfo");
        assert_eq!(after_change(&mut family, amount), wanted);
    }
}

#[test]
fn a_node_whose_mapping_chooses_its_person_is_asked_again_once() {
    let who = mapping("input", "if amount > 1000 then &quot;cfo&quot; else &quot;ann&quot;", "who")
        .replace(
            "</extensionElements>",
            "<quorate:approval guarded=\"amount\"/></extensionElements>",
        );
    let process = format!(
        "start s -> a\n<userTask id=\"a\" quorate:assignee=\"= who\">{who}</userTask>
        flow a -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=ann");
    assert_eq!(after_change(&mut family, 90_000), "a");
    family.caller("complete a user=cfo; complete b user=bob");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_called_instance_pays_nothing_that_the_lines_of_its_caller_would_send_to_a_guard() {
    let caller = "start s -> g\nxor g -> ceo [= amount > 1000], c default
        user ceo who=ceo +guarded=amount -> c\nCALL\nflow c -> e\nend e";
    let called = "start s -> b\nuser b assignee=bob -> pay\njob pay -> e\nend e";
    for (amount, wanted) in [(200, "+ job"), (90_000, "! FIELD_NOT_ALLOWED")] {
        let printed =
            Family::start(caller, called).child(&format!("complete b user=bob $amount={amount}"));
        assert!(printed.contains(wanted), "{printed}");
    }
}

#[test]
fn the_end_of_a_call_is_a_result_too() {
    let called = "start s -> g\nxor g -> big [= amount > 1000], small default
        end big outcome=big\nend small outcome=small";
    let threshold = THRESHOLD.replace("big", "calledOutcome = \"big\"");
    let process = format!("start s -> c\nCALL\nflow c -> g\n{threshold}\n{BUY}");
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, called), amount), wanted);
    }
}

#[test]
fn a_guarded_amount_does_not_pass_a_line_that_would_refuse_it() {
    let process = format!(
        "start s -> g\nxor g -> no [= amount > 5000], a default\nend no outcome=no rejected
        user a who=cfo +guarded=amount -> b\n{BUY} outcome=paid"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=cfo");
    assert_eq!(after_change(&mut family, 90_000), "rejected no");
}

#[test]
fn an_approver_does_not_change_a_copy_that_stays_with_the_task() {
    let rules = mapping("input", "amount", "amount").replace(
        "</extensionElements>",
        "<quorate:approval guarded=\"amount\"/></extensionElements>",
    );
    let process = format!(
        "start s -> a\n<userTask id=\"a\" quorate:assignee=\"cfo\">{rules}</userTask>
        flow a -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    let printed = family.caller("complete a user=cfo $amount=50");
    assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
    family.caller("complete a user=cfo $amount=100");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_flag_of_the_first_round_does_not_decide_the_second() {
    let process = format!(
        "start s -> k\n{}\nflow k -> a\nuser a who=cfo +guarded=amount -> h
        xor h -> l [= decision = \"approve\"], g default\n{}\nflow l -> g
        xor g -> b [= ok], no default\nend no outcome=no rejected\n{BUY} outcome=paid",
        computes("k", "ok", "false"),
        computes("l", "ok", "true")
    );
    for (word, wanted) in [("approve", "pay"), ("reject", "rejected no")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=cfo");
        assert_eq!(after_change(&mut family, 90_000), "a");
        family.caller(&format!("complete a user=cfo decision={word}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_script_that_the_new_way_passes_by_leaves_nothing() {
    let process = format!(
        "start s -> h\nxor h -> k [= amount < 1000], g default\n{}\nflow k -> g\n{}\n{BUY}",
        computes("k", "small", "true"),
        THRESHOLD.replace("big", "small != true")
    );
    assert_eq!(after_change(&mut Family::start(&process, IDLE), 90_000), "ceo");
}

#[test]
fn a_line_that_an_unguarded_variable_turns_does_not_hide_a_guarded_change() {
    let process = format!(
        "start s -> z\nuser z -> h\nxor h -> g [= kind = \"capex\"], b default\n{}\n{BUY}",
        THRESHOLD.replace("big", "amount > 1000")
    );
    for (writes, wanted) in [("$kind=capex", "pay"), ("$kind=capex $amount=90000", "ceo")] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete z $kind=opex; complete b user=bob {writes}"));
        assert_eq!(family.state(), wanted);
    }
}
