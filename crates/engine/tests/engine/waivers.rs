//! A move of an administrator waives only what it names, and only for the values of its time.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::{after, says};
use crate::rework_loops::{CFO, state_after};

const PAY: &str = "job pay -> e\nend e";
const ADMIN: &str = "user=root groups=admin reason=r";

#[test]
fn a_waived_refusal_is_for_the_values_of_its_time() {
    let process = format!("start s -> a\n{CFO} -> b\nuser b assignee=bob -> pay\n{PAY}");
    let waived =
        format!("start $amount=100; complete a user=cfo decision=reject; correct b reopen {ADMIN}");
    says(
        &after(&process, &format!("{waived}; complete b user=bob $amount=90000")),
        "FIELD_NOT_ALLOWED",
    );
    says(&after(&process, &format!("{waived}; complete b user=bob")), "= pay");
}

/// The lines leave out the CFO, and an administrator sends the request there from `c`.
fn moved_to_the_cfo(rules: &str) -> (String, String) {
    let process = format!(
        "start s -> m\nuser m assignee=mia -> x\nxor x -> a [= amount > 1000], b default
        {CFO} {rules} -> b\nuser b assignee=bob -> c\nuser c assignee=cy -> pay\n{PAY}"
    );
    (process, format!("complete m user=mia; complete b user=bob; reroute from=c to=a {ADMIN}"))
}

#[test]
fn no_way_back_leads_forward_past_the_target_of_a_move() {
    let (process, moved) = moved_to_the_cfo("");
    for act in ["return a user=cfo to=b", "retract b user=bob"] {
        let acts = format!("start $amount=100; {moved}; {act}");
        says(&after(&process, &acts), "the flow was moved to a since");
    }
    assert_eq!(state_after(&process, &format!("{moved}; return a user=cfo to=previous")), "m");
    let (process, moved) = moved_to_the_cfo("+onReject=previous");
    assert_eq!(
        state_after(&process, &format!("{moved}; complete a user=cfo decision=reject")),
        "m"
    );
}

#[test]
fn a_reopening_names_a_task_that_only_an_earlier_round_has_passed() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\n{CFO} -> b\nuser b assignee=bob -> y
        xor y -> d [= decision = \"reject\"], pay default\n{PAY}"
    );
    let round = "complete d user=ines; complete a user=cfo";
    let acts = format!(
        "start by=ines $amount=100; {round}; complete b user=bob decision=reject; complete d user=ines $amount=90000; \
         return a user=cfo to=d; reroute from=d to=b {ADMIN}"
    );
    says(&after(&process, &acts), "nobody will be asked at a");
}

#[test]
fn of_two_tokens_at_a_node_the_later_decision_counts() {
    let process = format!(
        "start s -> k\nand k -> a, b\n{CFO} -> j\nuser b assignee=bob -> j\nand j -> pay\n{PAY}"
    );
    let acts = format!(
        "start $amount=100; reroute from=b to=a siblings=keep {ADMIN}; complete #11 user=cfo; \
         complete a user=cfo decision=reject; correct pay reopen {ADMIN}"
    );
    says(&after(&process, &acts), "the refusal of cfo at a");
}

#[test]
fn no_retract_drops_a_task_that_only_a_move_has_led_to() {
    let process = format!(
        "start s -> m\nuser m assignee=mia -> x\nxor x -> a [= amount > 1000], b default
        {CFO} -> b\nuser b assignee=bob -> pay\n{PAY}"
    );
    let retracted = |amount: u32, acts: &str| {
        let acts =
            format!("start $amount={amount}; complete m user=mia; {acts}; retract m user=mia");
        after(&process, &acts)
    };
    let moved = format!("reroute to=a {ADMIN}");
    says(&retracted(100, &moved), "! RETRACT_NOT_POSSIBLE");
    says(&retracted(100, &moved), "the flow was moved to a since");
    says(&retracted(9000, &format!("complete a user=cfo; {moved}")), "= m");
    says(&retracted(9000, "complete a user=cfo; return b user=bob to=a"), "= m");
    says(&retracted(9000, &format!("reroute to=b {ADMIN}")), "= m");
}

#[test]
fn a_return_does_not_drop_a_guard_that_only_a_move_has_led_to() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> m\njob m -> x\nxor x -> a [= amount > 1000], b default
        {CFO} +onReject=initiator -> b\nuser b assignee=bob -> pay\n{PAY}"
    );
    let draft = "complete d user=ines";
    for back in
        ["complete a user=cfo decision=reject", "complete a user=cfo; return b user=bob to=d"]
    {
        let second_round = |rest: &str| {
            let mut family = Family::start(&process, IDLE);
            family.members[0].may_stop = true;
            family
                .caller(&format!("{draft}; complete-job m; reroute to=a {ADMIN}; {back}; {rest}"));
            family
        };
        let same = format!("{draft}; complete-job m; complete b user=bob");
        says(&second_round(&same).state(), "an administrator sent the request to a");
        for rest in [
            format!("{same}; reroute to=a {ADMIN}"),
            format!("{draft} $amount=9000; complete-job m"),
        ] {
            let rest = format!("{rest}; complete a user=cfo; complete b user=bob");
            assert_eq!(second_round(&rest).state(), "pay", "{rest}");
        }
        let mut family = second_round(&same);
        family.caller(&format!("mend #{} skip user=root groups=admin", family.incident()));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_waiver_does_not_go_straight_back_with_what_a_return_has_changed() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\n{CFO} -> b
        user b assignee=bob back.resubmit=straight_back -> pay\n{PAY}"
    );
    for (change, wanted) in [("", "= b"), (" $amount=9000", "= a")] {
        let acts = format!(
            "start by=ines $amount=100; complete d user=ines; reroute to=b {ADMIN}; \
             return b user=bob to=d{change}; complete d user=ines"
        );
        says(&after(&process, &acts), wanted);
    }
}

#[test]
fn a_waiver_is_for_the_sources_of_a_guarded_value_too() {
    let process = format!(
        "start s -> k\n{}\nflow k -> a\nuser a who=cfo +guarded=total -> b\nuser b assignee=bob -> pay\n{PAY}",
        computes("k", "total", "sum(items)")
    );
    for (change, wanted) in [("$note=1", "= pay"), ("$items=[100,9000]", "FIELD_NOT_ALLOWED")] {
        let acts = format!(
            "start $items=[100] $note=0; reroute to=b {ADMIN}; complete b user=bob {change}"
        );
        says(&after(&process, &acts), wanted);
    }
}

/// A request that an administrator has moved past its first task, to `b`.
fn moved_past(process: &str, called: &'static str) -> Family {
    let mut family = Family::start(&format!("{process}\n{PAY}"), called);
    family.members[0].may_stop = true;
    family.caller(&format!("reroute to=b {ADMIN}"));
    family
}

const OUTDATED: &str = "amount has changed since an administrator waived a";

#[test]
fn a_waiver_is_outdated_whoever_writes() {
    let process = format!(
        "start s -> a\n{CFO} -> b\nuser b assignee=bob -> j\njob j -> w\ncatch w message=m -> pay"
    );
    for acts in [
        "set $amount=X; complete b user=bob; complete-job j; message w",
        "complete b user=bob; complete-job j $amount=X; message w",
        "complete b user=bob; complete-job j; message w $amount=X",
        "complete b user=bob; complete-job j; message w; set $amount=X",
    ] {
        let mut family = moved_past(&process, IDLE);
        family.caller(&acts.replace('X', "100"));
        assert_eq!(family.state(), "pay", "{acts}");

        let mut family = moved_past(&process, IDLE);
        for act in acts.replace('X', "900").split("; ") {
            if family.members[0].instance.incidents().is_empty() {
                family.caller(act);
            }
        }
        says(&family.state(), OUTDATED);
        says(&family.state(), "reroute to a, resolve this incident with the old value, or skip it");
    }
}

#[test]
fn each_way_out_of_an_outdated_waiver_leads_to_the_payment() {
    let process = format!("start s -> a\n{CFO} -> b\nuser b -> j\njob j -> pay");
    for way in [
        "resolve #ID $amount=100".to_owned(),
        format!("mend #ID skip {ADMIN}"),
        format!("reroute to=a {ADMIN}; complete a user=cfo; complete b user=bob; complete-job j"),
    ] {
        let mut family = moved_past(&process, IDLE);
        family.caller("complete b user=bob; complete-job j $amount=900");
        family.caller(&way.replace("ID", &family.incident().to_string()));
        assert_eq!(family.state(), "pay", "{way}");
        let changed = family.caller("set $amount=901");
        assert!(changed.starts_with('!') || family.state().contains(OUTDATED), "{way}");
    }
}

#[test]
fn a_move_with_new_values_waives_again_by_name() {
    let process = format!("start s -> a\n{CFO} -> b\nuser b -> c\nuser c -> pay");
    for (to, rest) in
        [("b", "complete b user=bob; complete c user=cy"), ("c", "complete c user=cy")]
    {
        let mut family = moved_past(&process, IDLE);
        says(&family.caller(&format!("reroute to={to} {ADMIN} $amount=900")), OUTDATED);
        family.caller(rest);
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_waiver_holds_in_a_called_process() {
    let caller = format!("start s -> a\n{CFO} -> b\nuser b -> c\nCALL\nflow c -> pay");
    let script = computes("k", "amount", "900");
    let pays_there = format!("start s -> k\n{script}\nflow k -> pay\n{PAY}").leak();
    let mut family = moved_past(&caller, pays_there);
    family.caller("complete b user=bob");
    let stopped = family.members[1].instance.incidents().values().next().expect("it has stopped");
    says(&stopped.message, "amount is not what a calling process has approved");

    let hands_back = format!("start s -> k\n{script}\nflow k -> e\nend e").leak();
    let mut family = moved_past(&caller, hands_back);
    family.caller("complete b user=bob");
    says(&family.state(), OUTDATED);
}

#[test]
fn a_new_submit_outdates_the_waiver_of_a_node_without_guards() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\nuser a who=law -> b
        user b assignee=bob back.resubmit=straight_back -> pay\n{PAY}"
    );
    for (change, wanted) in [("", "= b"), (" $amount=9000", "= a")] {
        let acts = format!(
            "start by=ines $amount=100; complete d user=ines; reroute to=b {ADMIN}; \
             return b user=bob to=d; complete d user=ines{change}"
        );
        says(&after(&process, &acts), wanted);
    }
}

#[test]
fn a_waiver_ends_once_the_lines_have_left_its_node_out() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> x\nxor x -> a [= amount > 1000], b default
        {CFO} -> b\nuser b assignee=bob -> pay\n{PAY}"
    );
    let lowered = format!(
        "start by=ines $amount=5000; complete d user=ines; reroute to=b {ADMIN}; \
         return b user=bob to=d; complete d user=ines $amount=50"
    );
    for (amount, wanted) in [(50, "= pay"), (60, "= pay"), (5000, "= a")] {
        says(&after(&process, &format!("{lowered}; complete b user=bob $amount={amount}")), wanted);
    }
}

#[test]
fn a_waived_choice_is_for_the_values_of_its_time() {
    let process = format!(
        "start s -> x\nxor x -> a [= amount > 1000], j default\n{CFO} -> j\njob j -> k\njob k -> pay\n{PAY}"
    );
    let mut family = may_stop(&process);
    family.caller("complete-job j $amount=2000");
    family
        .caller(&format!("mend #{} skip {ADMIN}; complete-job k $amount=90000", family.incident()));
    says(&family.state(), "amount has changed since x was passed");
    says(&family.state(), "resolve this incident to ask again (that does the work of j, k again)");
}

/// A step `k` says whether the amount is big. Only then is the CFO asked.
fn with_check(step: &str) -> String {
    format!(
        "start s -> d\nuser d assignee=ines -> k\n{step}\nflow k -> b\nuser b -> x
        xor x -> a [= big = true], c default\n{CFO} -> c\nuser c -> pay\n{PAY}"
    )
}

fn may_stop(process: &str) -> Family {
    let mut family = Family::start(process, IDLE);
    family.members[0].may_stop = true;
    family
}

#[test]
fn a_move_past_a_result_names_the_guards_that_rest_on_it_and_is_for_the_values_of_its_time() {
    let worker = "<serviceTask id='k' quorate:jobType='k'/>".to_owned();
    for step in [computes("k", "big", "amount > 1000"), worker] {
        for (amount, wanted) in [(100, "pay"), (9000, "administrator waived k; correct to k,")] {
            let mut family = may_stop(&with_check(&step));
            let moved = family.caller(&format!("reroute to=b {ADMIN} $big=false"));
            says(&moved, "without the results of k, the request may get past a");
            family.caller(&format!("complete b user=bob $amount={amount}; complete c user=cy"));
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn a_step_that_is_done_after_all_needs_no_waiver() {
    let mut family = may_stop(&with_check(&computes("k", "big", "amount > 1000")));
    let rest = "complete b user=bob $amount=9000; complete c user=cy";
    family.caller(&format!("reroute to=b {ADMIN}; {rest}; correct k {ADMIN}; complete b user=bob"));
    assert_eq!(family.state(), "a");
    family.caller("complete a user=cfo; complete c user=cy");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_guard_that_is_asked_needs_no_results_to_see_a_change() {
    let mut family = may_stop(&with_check(&computes("k", "big", "amount > 1000")));
    family.caller(&format!("reroute to=b {ADMIN} $big=true; complete b user=bob $amount=9000"));
    family.caller("complete a user=cfo; complete c user=cy");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_skipped_job_is_waived_for_the_values_of_its_time() {
    let mut family = may_stop(&with_check("<serviceTask id='k' quorate:jobType='k'/>"));
    family.caller("complete d user=ines; fail-job k left=0");
    family.caller(&format!("mend #{} skip {ADMIN} $big=false", family.incident()));
    family.caller("complete b user=bob; complete c user=cy $amount=9000");
    says(&family.state(), "amount has changed since an administrator waived k");
}

#[test]
fn a_move_past_a_script_does_not_free_the_source_of_a_guarded_result() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> k\n{}\nflow k -> a
        user a who=cfo +guarded=total -> c\nuser c -> pay\n{PAY}",
        computes("k", "total", "amount * 2")
    );
    let mut family = may_stop(&process);
    family.caller(&format!("complete d user=ines; return a user=cfo to=d; reroute to=a {ADMIN}"));
    family.caller("complete a user=cfo; complete c user=cy $amount=9000");
    says(&family.state(), "amount has changed since an administrator waived k");
}

#[test]
fn a_reopening_names_a_refusal_in_another_branch() {
    let process = format!(
        "start s -> f\nand f -> a, l\n{CFO} -> j\nuser l -> m\nuser m -> j\nand j -> pay\n{PAY}"
    );
    let acts =
        format!("start $amount=100; complete a user=cfo decision=reject; correct m reopen {ADMIN}");
    says(&after(&process, &acts), "after its refusal, nobody will be asked at a");
}

#[test]
fn a_waiver_stays_while_a_return_walks_only_another_branch_again() {
    let process = format!(
        "start s -> f\nand f -> b, a\nuser b assignee=bob back.outOfParallel=true -> j
        {CFO} -> j\nand j -> pay\n{PAY}"
    );
    let mut family = may_stop(&process);
    family.caller(&format!("reroute to=b siblings=cancel {ADMIN}"));
    family.caller("return b user=bob to=initiator resubmit=replay siblings=keep");
    family.caller("complete s user=ines $amount=900; complete b user=bob");
    says(&family.state(), OUTDATED);
}

#[test]
fn a_part_that_was_split_off_keeps_its_waiver_while_the_other_asks_the_node_again() {
    let process = format!(
        "start s -> f\nand f -> a, b\n{CFO} -> j\nuser b -> j\nand j -> c\nuser c -> pay\n{PAY}"
    );
    let mut family = may_stop(&process);
    family.caller(&format!("complete a user=cfo; reroute to=c from=b siblings=keep {ADMIN}"));
    family.caller("set $amount=900; complete c user=cy");
    assert_ne!(family.members[0].nodes(), ["pay"]);
    assert!(
        family.members[0]
            .instance
            .activities()
            .keys()
            .all(|it| family.members[0].instance.job(*it).is_none())
    );
}

#[test]
fn a_move_into_the_second_fork_of_a_loop_waives_the_other_branch() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> g\nand g -> p, q\nuser p who=pat -> h
        user q who=quin -> h\nand h -> f\nand f -> a, b\nuser a who=ann -> j\nuser b who=bob -> j
        and j -> c\nuser c who=cfo -> x\nxor x -> d [= decision = \"reject\"], pay default\n{PAY}"
    );
    let walked = "start by=ines; complete d user=ines; complete p user=pat; complete q user=quin; \
                  complete b user=bob; complete a user=ann";
    for moved in ["correct a", "reroute from=c to=a"] {
        says(&after(&process, &format!("{walked}; {moved} {ADMIN}; complete a user=ann")), "= c");
    }
}
