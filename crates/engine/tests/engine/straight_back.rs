//! Going straight back saves people a second decision. It never gives another result than the whole way would.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const PAY: &str = "job pay -> e\nend e";

#[test]
fn the_task_that_has_returned_goes_to_those_whom_the_file_names_now() {
    let process = format!(
        "start s -> a\nuser a assignee=mia -> v
        user v assignee==if~amount>5000~then~\"cfo\"~else~\"lea\" -> pay\n{PAY}"
    );
    let back = "return v user=lea to=a resubmit=straight_back";
    for (acts, named, other) in [
        (format!("{back}; complete a user=mia $amount=90000"), "cfo", "lea"),
        (format!("{back} $amount=90000; complete a user=mia"), "cfo", "lea"),
        (format!("{back}; set $amount=90000; complete a user=mia"), "cfo", "lea"),
        (format!("{back}; complete a user=mia $amount=200"), "lea", "cfo"),
    ] {
        let mut family = Family::start(&process, IDLE);
        let printed = family.caller(&format!("complete a user=mia; {acts}"));
        assert_eq!(printed.contains("STRAIGHT_BACK_NOT_POSSIBLE"), named == "cfo", "{printed}");
        assert!(family.caller(&format!("complete v user={other}")).starts_with('!'), "{acts}");
        family.caller(&format!("complete v user={named}"));
        assert_eq!(family.state(), "pay", "{acts}");
    }
}

#[test]
fn a_second_refusal_takes_the_line_that_the_first_has_taken() {
    let process = format!(
        "start s -> a\nuser a assignee=mia -> x\nxor x -> d [= decision = \"reject\"], f default
        user d assignee=dir -> f\nuser f assignee=fin -> pay\n{PAY}"
    );
    for back in ["return d user=dir", "complete d user=dir; return f user=fin"] {
        let mut family = Family::start(&process, IDLE);
        let refuses = "complete a user=mia decision=reject";
        family.caller(&format!("{refuses}; {back} to=a resubmit=straight_back; {refuses}"));
        assert_eq!(family.state(), "d", "{back}");
    }
}

/// The nodes `a` and `b`, whose tasks are decided by `first`. Finance returns to `a`, which is decided by `again`.
fn back_over(nodes: &str, first: &str, again: &str) -> Family {
    let mut family = Family::start(
        &format!("start s -> a\n{nodes} -> f\nuser f assignee=fin -> pay\n{PAY}"),
        IDLE,
    );
    family.caller(&format!("{first}; return f user=fin to=a resubmit=straight_back; {again}"));
    family
}

#[test]
fn an_approval_counts_twice_only_while_its_person_stands_by_it() {
    let nodes = "user a +mode=vote +passAt=2 who=u1,u2,u3 -> b\nuser b who=u1 +dedupe=adjacent";
    let first = "complete a user=u1; complete a user=u2";
    assert_eq!(back_over(nodes, first, first).state(), "f");
    let others = "complete a user=u2; complete a user=u3";
    assert_eq!(back_over(nodes, first, others).state(), "b");
    assert_eq!(
        back_over(nodes, first, &format!("complete a user=u1 decision=reject; {others}")).state(),
        "b"
    );
}

#[test]
fn a_task_for_the_handler_of_another_goes_to_the_new_one() {
    let nodes = "user a assignee=ann -> b\nuser b who.handlerOf=a";
    let first = "complete a user=ann; complete b user=ann";
    assert_eq!(back_over(nodes, first, "complete a user=ann").state(), "f");
    let mut family = back_over(nodes, first, "transfer a user=ann to=bob; complete a user=bob");
    family.caller("complete b user=bob");
    assert_eq!(family.state(), "f");
}

#[test]
fn another_word_names_other_people() {
    let process = format!(
        "start s -> a\nuser a who=mia +words=escalate -> v
        user v assignee==if~decisions.a=\"escalate\"~then~\"cfo\"~else~\"lea\" -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=mia; return v user=lea to=a resubmit=straight_back");
    family.caller("complete a user=mia decision=escalate");
    assert!(family.caller("complete v user=lea").starts_with('!'));
    family.caller("complete v user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_field_that_a_task_names_was_seen_while_it_was_empty() {
    let nodes = "user a assignee=ines -> b\nuser b who=cfo field=iban:read";
    let first = "complete a user=ines; complete b user=cfo";
    assert_eq!(back_over(nodes, first, "complete a user=ines $iban=7").state(), "b");
    assert_eq!(back_over(nodes, first, "complete a user=ines $note=7").state(), "f");
}

#[test]
fn after_a_retract_the_flow_does_not_jump_past_the_node_of_a_move() {
    let text = "start s -> a\nuser a who=ann +guarded=amount -> b\nuser b who=bob -> c
        user c who=cy -> pay\njob pay -> e\nend e";
    let admin = "user=root groups=admin reason=so";
    for changes in [
        format!("correct c $amount=900 {admin}"),
        "complete b user=bob; return c user=cy to=a resubmit=straight_back reason=r".to_owned(),
    ] {
        let mut family = Family::of(text, IDLE);
        family.caller(&format!("start by=ines $amount=100; complete a user=ann; {changes}"));
        family.caller(&format!("complete a user=ann; reroute to=b {admin}"));
        family.caller("retract a user=ann; complete a user=ann");
        assert_eq!(family.state(), "b", "{changes}");
    }
}

#[test]
fn a_temporary_step_comes_again_for_a_new_guarded_value() {
    let process = "start s -> a\nuser a who=tom +guarded=amount -> b\nuser b who=bob -> c
        user c who=cy -> pay\njob pay -> e\nend e";
    let mut family = Family::start(process, "start s -> e\nend e");
    family.caller("insert before=b who=cfo user=tom; complete a user=tom; complete b user=cfo");
    family.caller("complete b user=bob; complete c user=cy $amount=900; complete a user=tom");
    assert_eq!(family.state(), "b");
    family.caller("complete b user=cfo; complete b user=bob; complete c user=cy");
    assert_eq!(family.state(), "pay");
}

#[test]
fn no_jump_passes_the_branches_of_a_task_that_forks() {
    let process = format!(
        "start s -> a\nuser a who=mia +guarded=amount -> l, g\nuser l who=law +guarded=amount -> j
        user g who=cfo +guarded=amount -> j\nand j -> b\nuser b who=bob -> pay\n{PAY}"
    );
    let back = "return b user=bob to=a resubmit=straight_back";
    for acts in [
        "complete b user=bob $amount=9000; complete a user=mia".to_owned(),
        format!("{back}; complete a user=mia $amount=9000"),
        format!("{back}; insert before=g user=mia who=aud; complete a user=mia"),
    ] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=mia; complete l user=law; complete g user=cfo");
        family.caller(&acts);
        assert_eq!(family.state(), "l, g", "{acts}");
    }
}

#[test]
fn a_return_that_can_not_keep_its_way_keeps_the_added_approvers() {
    use crate::owed_people::{after, says};
    for (resubmit, last) in [("back.resubmit=straight_back", "; complete b user=law"), ("", "")] {
        let task = format!("user b who=fin +guarded=amount back.outOfParallel=true {resubmit}");
        let inside =
            format!("start s -> p\nsub p -> e {{\nstart ps -> b\n{task} -> pe\nend pe\n}}\nend e");
        let forked = format!("start s -> k\nand k -> j, b\n{task} -> j\nand j -> e\nend e");
        for (process, siblings) in [(&inside, "cancel"), (&forked, "cancel"), (&forked, "keep")] {
            let acts = format!(
                "start by=ines $amount=100; add b user=fin who=law; \
                 return b user=law to=initiator siblings={siblings}; complete s user=ines; complete b user=fin{last}"
            );
            says(&after(process, &acts), "finished Completed");
        }
    }
}
