//! What the engine can't compute again counts as different once it has read a changed value.

use crate::computed_values::computes;
use crate::derived_values::{BUY, IDLE, THRESHOLD, after_change, mapping};
use crate::one_account::Family;
use crate::support::model;

const REFUSED: &str = "! FIELD_NOT_ALLOWED";
const NO: &str = "end no outcome=no rejected";

fn bob_raises(family: &mut Family) -> String {
    family.caller("complete b user=bob $amount=90000")
}

fn counter(limit: &str) -> String {
    let threshold = THRESHOLD.replace("big", limit);
    format!("start s -> k\n{}\n{threshold}\n{BUY}", computes("k", "n", "0"))
}

#[test]
fn a_drawn_loop_would_go_round_more_often() {
    let process = format!(
        "{}\nflow k -> l\n{}\nflow l -> h\nxor h -> l [= n < 3 and n * 1000 < amount], g default",
        counter("n > 1"),
        computes("l", "n", "n + 1")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn a_repeated_script_would_run_more_often() {
    let again = "<standardLoopCharacteristics testBefore=\"true\"><loopCondition>= n &lt; 3 and \
        amount &gt; 1000</loopCondition></standardLoopCharacteristics></scriptTask>";
    let script = computes("l", "n", "n + 1").replace("</scriptTask>", again);
    let process = format!("{}\nflow k -> l\n{script}\nflow l -> g", counter("n > 1"));
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn a_mapping_of_the_start_has_read_what_the_process_gets_only_later() {
    let out = mapping("output", "amount > 1000", "big");
    let process =
        format!("<startEvent id=\"s\">{out}</startEvent>\nflow s -> g\n{THRESHOLD}\n{BUY}");
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}

#[test]
fn a_branch_that_an_event_started_has_computed_for_the_flow() {
    let process = format!(
        "start s -> z\nuser z -> g\nboundary t on=z duration=PT1H keep -> k\n{}\nflow k -> f\nend f outcome=f
        {THRESHOLD}\n{BUY} outcome=paid",
        computes("k", "big", "amount > 1000")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("wait 3600000; complete z");
    assert_eq!(after_change(&mut family, 90_000), "ceo");
}

#[test]
fn a_worker_may_answer_only_for_some_values() {
    let threshold = THRESHOLD.replace("big", "big = true");
    let preset = format!("start s -> k\n{}\nflow k -> rate", computes("k", "big", "false"));
    for start in ["start s -> rate", &preset] {
        let mut family =
            Family::start(&format!("{start}\njob rate -> g\n{threshold}\n{BUY}"), IDLE);
        family.caller("complete-job rate");
        assert!(bob_raises(&mut family).starts_with(REFUSED));
    }
}

#[test]
fn a_check_of_a_worker_does_not_hold_for_another_amount() {
    let rest = format!("user a who=cfo +guarded=amount -> b\n{NO}\n{BUY} outcome=paid");
    let by_line = "job check -> g\nxor g -> a [= covered], no default";
    let by_error = "job check -> a\nboundary x on=check error -> no";
    for check in [by_line, by_error] {
        let mut family = Family::start(&format!("start s -> check\n{check}\n{rest}"), IDLE);
        family.caller("complete-job check $covered=true; complete a user=cfo");
        assert!(bob_raises(&mut family).starts_with(REFUSED));
    }
}

#[test]
fn a_check_may_also_lead_to_a_plain_end_or_back_to_the_draft() {
    for other in ["end no outcome=no", "user no assignee=ines -> check"] {
        let process = format!(
            "start s -> check\njob check -> g\nxor g -> a [= covered], no default\n{other}
            user a who=cfo +guarded=amount -> b\n{BUY} outcome=paid"
        );
        let mut family = Family::start(&process, IDLE);
        family.caller("complete-job check $covered=true; complete a user=cfo");
        assert!(bob_raises(&mut family).starts_with(REFUSED), "{other}");
    }
}

#[test]
fn a_notice_of_a_worker_is_no_check() {
    let process = format!(
        "start s -> mail\njob mail -> a\nuser a who=cfo +guarded=amount -> g
        xor g -> no [= decision = \"reject\"], b default\n{NO}\n{BUY} outcome=paid"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete-job mail; complete a user=cfo");
    assert_eq!(after_change(&mut family, 90_000), "a");
}

#[test]
fn a_timer_that_reads_the_amount_has_left_the_guard_out() {
    let process = format!(
        "start s -> a\nuser a who=cfo +guarded=amount -> b
        <boundaryEvent id=\"t\" attachedToRef=\"a\"><timerEventDefinition><timeDuration>= if amount \
        &gt; 1000 then \"P9D\" else \"PT1H\"</timeDuration></timerEventDefinition></boundaryEvent>
        flow t -> b\n{BUY}"
    );
    // Otherwise the silence of the CFO would be for the old amount, whatever the timer reads.
    let process = process.replace("assignee=bob", "assignee=bob +guarded=amount");
    for (amount, wanted) in [(200, "pay"), (90_000, "a")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("wait 3600000");
        assert_eq!(after_change(&mut family, amount), wanted);
    }
}

#[test]
fn a_called_process_would_refuse_the_new_amount() {
    let called = "start s -> g\nxor g -> no [= amount > 1000], e default
        end no outcome=no rejected\nend e outcome=e";
    let process =
        format!("start s -> c\nCALL\nflow c -> a\nuser a who=cfo +guarded=amount -> b\n{BUY}");
    for (amount, wanted) in [(200, "a"), (90_000, "rejected no")] {
        let mut family = Family::start(&process, called);
        family.caller("complete a user=cfo");
        assert_eq!(after_change(&mut family, amount), wanted);
    }
}

const DOUBLES: &str = "start s -> k\n<scriptTask id=\"k\"><extensionElements><zeebe:script \
    expression=\"= amount * 2\" resultVariable=\"total\"/></extensionElements></scriptTask>
    flow k -> a\nuser a who=cfo +guarded=total -> e\nend e";

#[test]
fn a_process_that_was_left_out_guards_what_it_makes_of_the_amount() {
    let process =
        format!("start s -> g\nxor g -> c [= amount > 1000], b default\nCALL\nflow c -> b\n{BUY}");
    for (amount, wanted) in [(200, "pay"), (90_000, "c")] {
        let mut family = Family::start(&process, DOUBLES);
        family.members[0].library.next = Some(model(DOUBLES));
        assert_eq!(after_change(&mut family, amount), wanted);
    }
}

#[test]
fn the_people_of_a_node_follow_the_script_that_the_lines_choose() {
    let process = format!(
        "start s -> k\n{}\nflow k -> h\nxor h -> l [= amount < 1000], a default\n{}\nflow l -> a
        <userTask id=\"a\" quorate:assignee=\"= who\"><extensionElements><quorate:approval \
        guarded=\"amount\"/></extensionElements></userTask>\nflow a -> b\n{BUY}",
        computes("k", "who", "\"cfo\""),
        computes("l", "who", "\"ann\"")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=ann");
    assert_eq!(after_change(&mut family, 90_000), "a");
    assert!(family.caller("complete a user=ann").starts_with('!'));
    family.caller("complete a user=cfo");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_resolver_is_asked_again() {
    let process = format!(
        "start s -> a\n<userTask id=\"a\"><extensionElements><quorate:approval guarded=\"amount\">\
        <quorate:participant resolver=\"hr\"/></quorate:approval></extensionElements></userTask>
        flow a -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete-job a $participants=[\"ann\"]; complete a user=ann");
    assert!(bob_raises(&mut family).contains("resolver:hr"));
    family.caller("complete-job a $participants=[\"cfo\"]; complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_mapping_does_not_add_its_fee_twice() {
    let fee = mapping("output", "amount + 90000", "amount");
    let process = format!(
        "start s -> g\n{}\n<userTask id=\"b\">{fee}</userTask>\nflow b -> pay\njob pay -> e\nend e",
        THRESHOLD.replace("big", "amount > 1000")
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete b");
    assert!(family.state().contains("amount has changed since g"), "{}", family.state());
}

#[test]
fn the_flag_of_an_undone_approval_is_taken_back() {
    let process = format!(
        "start s -> k\n{}\nflow k -> a\nuser a who=cfo -> h
        xor h -> l [= decision = \"approve\"], g default\n{}\nflow l -> g
        xor g -> b [= ok], no default\n{NO}\n{BUY} outcome=paid",
        computes("k", "ok", "false"),
        computes("l", "ok", "true")
    );
    for back in ["retract a user=cfo", "return b to=a user=bob"] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete a user=cfo; {back}; complete a user=cfo decision=reject"));
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn a_count_of_rounds_outlives_a_return() {
    let process = format!(
        "start s -> k\n{}\nflow k -> a\nuser a who=cfo -> h\nxor h -> l [= amount > 0], g default
        {}\nflow l -> g\n{}\n{BUY}",
        computes("k", "n", "0"),
        computes("l", "n", "n + 1"),
        THRESHOLD.replace("big", "n > 1")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=cfo; return b to=a user=bob; complete a user=cfo");
    assert_eq!(family.state(), "ceo");
}

#[test]
fn a_flag_for_the_next_round_outlives_a_return() {
    let process = format!(
        "start s -> a\nuser a who=cfo -> g\n{}
        xor h -> l [= amount > 0], b default\n{}\nflow l -> b\n{BUY}",
        THRESHOLD.replace("big", "again = true").replace("b default", "h default"),
        computes("l", "again", "true")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=cfo; return b to=a user=bob; complete a user=cfo");
    assert_eq!(family.state(), "ceo");
}

#[test]
fn a_bean_is_called_again_if_the_next_one_changes_a_guarded_value() {
    let process = "start s -> x\nxor x -> a [${limits.needsCfo(amount)}], pay [${fx.isRoutine(execution)}]\n\
                   user a who=cfo +guarded=amount -> pay\njob pay -> e\nend e";
    let mut family = crate::one_account::Family::start(process, "start s -> e\nend e");
    family.caller("complete-job x $result=false; complete-job x $result=true $amount=5000");
    family.caller("complete-job x $result=true");
    assert_eq!(family.state(), "a");
}
