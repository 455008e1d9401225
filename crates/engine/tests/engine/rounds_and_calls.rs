//! The account across rounds of a drawn loop, calls, events of sub-processes, waivers and times.

use crate::computed_values::computes;
use crate::derived_values::{BUY, IDLE, mapping};
use crate::one_account::Family;
use crate::owed_people::{after, says};

const PAY: &str = "job pay -> e\nend e";
const CFO: &str = "start s -> a\nuser a who=cfo +guarded=amount -> e\nend e";

fn form(fields: &str) -> String {
    format!(
        "<extensionElements><fields xmlns='https://quorate.dev/form'>\
         <field name='amount' type='number'/>{fields}</fields></extensionElements>"
    )
}

#[test]
fn a_line_for_another_end_has_not_read_the_rejection_of_a_call() {
    let urgent =
        "start s -> a\nuser a assignee=ann -> x\nxor x -> urgent [= amount > 1000], e default
        end e outcome=e\nend urgent outcome=urgent";

    for (line, wanted) in [
        ("calledOutcome = \"urgent\"", "rejected c"),
        ("calledOutcome = \"refused\"", "rejected c"),
        ("calledOutcomeClass = \"rejected\"", "b"),
        ("calledOutcome = \"a\"", "b"),
        ("calledOutcome != \"e\"", "b"),
    ] {
        let caller =
            format!("start s -> c\nCALL\nflow c -> x\nxor x -> b [= {line}], pay default\n{BUY}");
        let mut family = Family::start(&caller, urgent);
        family.child("complete a user=ann decision=reject");
        assert_eq!(family.state(), wanted, "{line}");
    }
}

/// A draft, the node `c`, and a line back to the draft that sends a mail.
fn with_rework(node: &str, line: &str) -> String {
    format!(
        "start s -> d\nuser d assignee=ines -> c\n{node}\nxor x -> mail [= {line}], pay default
        job mail -> d\n{PAY}"
    )
}

const CORRECTED: &str = "complete-job mail; complete d user=ines $amount=90";

#[test]
fn a_call_of_an_earlier_round_does_not_count_against_the_next() {
    let caller = with_rework("CALL\nflow c -> x", "calledOutcomeClass = \"rejected\"");
    let mut family = Family::start(&caller, CFO);
    family.caller("complete d user=ines");
    family.child("complete a user=cfo decision=reject");
    family.caller(CORRECTED);
    family.child("complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn forks_and_runs_of_an_earlier_round_do_not_count_against_the_next() {
    let fork =
        "and c -> a, f\nuser a who=ann +guarded=amount -> j\nuser f who=cfo +guarded=amount -> j
        and j -> x";
    let runs = "<userTask id='c'><extensionElements><quorate:approval guarded='amount'>\
        <quorate:participant users='= it'/></quorate:approval></extensionElements>\
        <multiInstanceLoopCharacteristics isSequential='true' quorate:elementVariable='it' \
        quorate:collection='= [\"ann\", \"cfo\"]'/></userTask>\nflow c -> x";
    for (node, [first, second]) in [(fork, ["a", "f"]), (runs, ["c", "c"])] {
        let round = format!("complete {first} user=ann; complete {second} user=cfo");
        let acts = format!(
            "start by=ines $amount=100; complete d user=ines; {round} decision=reject; {CORRECTED}; {round}"
        );
        says(&after(&with_rework(node, "decision = \"reject\""), &acts), "= pay");
    }
}

#[test]
fn a_field_that_was_empty_is_guarded_across_a_call() {
    let bonus = form("<field name='bonus' type='number'/>");
    let caller = format!("{bonus}\nstart s -> c\nCALL\nflow c -> b\n{BUY}");
    let mut family = Family::start(&caller, "start s -> a\nuser a who=cfo +guarded=* -> e\nend e");
    family.child("complete a user=cfo");
    family.caller("complete b user=bob $bonus=90000");
    assert_eq!(family.state(), "c");

    let caller =
        format!("{bonus}\nstart s -> a\nuser a who=cfo +guarded=* -> c\nCALL\nflow c -> e\nend e");
    let mut family =
        Family::start(&caller, "start s -> b\nuser b assignee=bob -> pay\njob pay -> e\nend e");
    family.caller("complete a user=cfo");
    says(&family.child("complete b user=bob $bonus=90000"), "! FIELD_NOT_ALLOWED");
}

#[test]
fn a_called_process_does_not_pay_with_what_its_caller_made_of_the_old_value() {
    let called = "start s -> b\nuser b assignee=bob -> x\nxor x -> a [= big], pay default
        user a who=cfo +guarded=amount -> pay\njob pay -> e\nend e";
    let calculated = form("<field name='big' type='yesno' calculate='= amount > 1000'/>");
    let with_input = |source, target| {
        let called = "<zeebe:calledElement processId='child'/><zeebe:ioMapping>";
        let mapped = mapping("input", source, target).replace("<zeebe:ioMapping>", called);
        format!("<callActivity id='c'>{mapped}</callActivity>")
    };
    let start = |call: &str| {
        Family::start(&format!("start s -> c\n{call}\nflow c -> e\nend e outcome=e"), called)
    };
    says(&start(&format!("{calculated}\nCALL")).child("complete b user=bob $amount=90000"), "= a");
    for call in [calculated + &with_input("amount", "copy"), with_input("amount > 1000", "big")] {
        let mut family = start(&call);
        says(&family.child("complete b user=bob $amount=90000"), "! FIELD_NOT_ALLOWED");
        family.child("complete b user=bob $amount=90; complete-job pay");
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn a_mapping_that_fails_for_the_new_value_does_not_leave_its_old_result() {
    let called = "start s -> b\nuser b assignee=bob -> x\nxor x -> a [= big], pay default
        user a who=cfo +guarded=amount -> pay\njob pay -> e\nend e";
    let mapped = mapping("input", "assert(false, amount &lt;= 1000)", "big")
        .replace("<zeebe:ioMapping>", "<zeebe:calledElement processId='child'/><zeebe:ioMapping>");
    let call = format!("<callActivity id='c'>{mapped}</callActivity>");
    let mut family = Family::start(&format!("start s -> c\n{call}\nflow c -> e\nend e"), called);
    says(&family.child("complete b user=bob $amount=90000"), "! FIELD_NOT_ALLOWED");
}

#[test]
fn what_an_event_of_a_sub_process_starts_waits_for_the_account_inside() {
    let process = format!(
        "start s -> p\nsub p -> e2 {{
            start ps -> a\nuser a who=cfo +guarded=amount -> up\nthrow up escalation=X -> z
            user z assignee=zed -> x\nxor x -> y [= decision = \"reject\"], pe default
            user y assignee=yan -> no\nend no outcome=no rejected\nend pe
        }}\nend e2 outcome=e2\nboundary t on=p escalation=X keep -> b\n{BUY} outcome=e"
    );
    let state = |acts: &str| {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete a user=cfo; {acts}"));
        let instance = &family.members[0].instance;
        (instance.activities().keys().any(|it| instance.job(*it).is_some()), family.state())
    };
    assert!(state("complete b user=bob").0);
    assert!(!state("complete b user=bob $amount=90000").0);
    assert!(state("complete b user=bob $amount=90000; complete a user=cfo").0);
    let refused = "complete z user=zed decision=reject; complete b user=bob";
    assert!(!state(refused).0);
    assert_eq!(state(&format!("{refused}; complete y user=yan")), (false, "rejected no".into()));
}

#[test]
fn work_waits_for_a_task_or_a_call_that_can_only_refuse() {
    let beside = |node: &str, line: &str| {
        format!(
            "start s -> f\nand f -> c, b\n{node}\nxor x -> no [= {line}], e2 default
            end no outcome=no rejected\nend e2 outcome=e2\n{BUY} outcome=e"
        )
    };
    let has_job = |family: &Family| {
        let instance = &family.members[0].instance;
        instance.activities().keys().any(|it| instance.job(*it).is_some())
    };
    let both = beside("user c who=ann,cy +mode=all +waitAll=true -> x", "decision = \"reject\"");
    let call = beside("CALL\nflow c -> x", "calledOutcomeClass = \"rejected\"");
    let called =
        "start s -> c\nuser c assignee=ann -> x\nxor x -> z [= decision = \"reject\"], z2 default
        user z assignee=cy -> no\nuser z2 assignee=cy -> e\nend no outcome=no rejected\nend e outcome=e";
    for (process, last) in [(both, "c"), (call, "z")] {
        for word in ["approve", "reject"] {
            let mut family = Family::start(&process, called);
            family.child(&format!("complete c user=ann decision={word}"));
            family.caller("complete b user=bob");
            assert_eq!(has_job(&family), word == "approve");
            if word == "reject" {
                family.child(&format!("complete {last} user=cy"));
                assert_eq!(family.state(), "rejected no");
            }
        }
    }
}

const WAIVE: &str = "reroute to=b user=root groups=admin reason=r";
const WAIVED: &str = "start s -> a\nuser a who=cfo +guarded=amount -> b";

#[test]
fn a_waiver_does_not_cover_what_a_later_step_makes_of_the_value() {
    let out = mapping("output", "invoice", "amount");
    let script = computes("t", "amount", "invoice");
    for steps in [
        format!("<userTask id='b'>{out}</userTask>\nflow b -> pay"),
        format!("user b -> t\n{script}\nflow t -> pay"),
    ] {
        for amount in [100, 90_000] {
            let mut family = Family::start(&format!("{WAIVED}\n{steps}\n{PAY}"), IDLE);
            family.members[0].may_stop = amount > 100;
            family.caller(&format!("{WAIVE}; complete b user=bob $invoice={amount}"));

            if amount > 100 {
                says(&family.state(), "amount has changed since an administrator waived a");
                family.caller(&format!("mend #{} skip user=root groups=admin", family.incident()));
            }
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn a_waiver_is_for_the_values_of_its_time_in_a_called_process_too() {
    let caller = format!("{WAIVED}\nuser b -> c\nCALL\nflow c -> pay\n{PAY}");
    let mut family = Family::start(&caller, "start s -> z\nuser z -> e\nend e");
    family.caller(&format!("{WAIVE}; complete b user=bob"));
    says(&family.child("complete z user=zed $amount=90000"), "! FIELD_NOT_ALLOWED");
    family.child("complete z user=zed $note=1");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_return_changes_a_waived_value_only_if_it_leads_to_before_the_node() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\nuser a who=cfo +guarded=amount -> b
        user b assignee=bob -> z\nuser z assignee=zed -> pay\n{PAY}"
    );
    let acts =
        format!("start by=ines $amount=100; complete d user=ines; {WAIVE}; complete b user=bob");
    says(
        &after(&process, &format!("{acts}; return z user=zed to=b $amount=90000")),
        "! FIELD_NOT_ALLOWED",
    );
    says(&after(&process, &format!("{acts}; return z user=zed to=d $amount=90000")), "= d");
}

#[test]
fn a_time_that_passes_a_task_is_computed_again() {
    let when = "= if amount > 1000 then \"P30D\" else \"PT1H\"";
    let task = |more: &str| {
        format!(
            "<userTask id='a'><extensionElements><quorate:approval guarded='amount'>\
             <quorate:participant users='cfo'/></quorate:approval>{more}</extensionElements></userTask>\nflow a -> m"
        )
    };
    let deadline = task(&format!("<quorate:deadline action='pass' after='{when}'/>"));
    let timer = format!(
        "{}\n<boundaryEvent id='t' attachedToRef='a'><timerEventDefinition><timeDuration>{when}\
         </timeDuration></timerEventDefinition></boundaryEvent>\nflow t -> m",
        task("")
    );
    for node in [deadline, timer] {
        let process = format!(
            "start s -> f\nand f -> a, b\n{node}\nxor m -> j\nuser b assignee=bob -> j\nand j -> pay\n{PAY}"
        );
        for (amount, is_paid) in [(200, true), (90_000, false)] {
            let mut family = Family::start(&process, IDLE);
            family.caller(&format!("complete b user=bob $amount={amount}; wait 3600000"));
            assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
        }
    }
}

#[test]
fn a_date_that_has_gone_by_does_not_pass_a_task_that_is_asked_again() {
    let process = format!(
        "start s -> a\nuser a who=cfo +guarded=amount deadline=2026-02-01T00:00:00Z/pass -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("wait 86400000; complete b user=bob $amount=90000; wait 1");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_gateway_to_a_terminate_end_has_left_out_those_whom_it_broke_off() {
    let process = format!(
        "start s -> p\nsub p -> b {{
            start ps -> f\nand f -> z, a\nuser a who=cfo +guarded=amount -> e1\nend e1
            user z assignee=zed -> x\nxor x -> e2 [= amount > 1000], e3 default\nend e2\nend e3 terminate
        }}\n{BUY}"
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "z, a")] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete z user=zed; complete b user=bob $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}

fn mapped_call(kind: &str, source: &str, target: &str) -> String {
    let called = "<zeebe:calledElement processId='child'/><zeebe:ioMapping>";
    format!(
        "<callActivity id='c'>{}</callActivity>",
        mapping(kind, source, target).replace("<zeebe:ioMapping>", called)
    )
}

#[test]
fn an_approved_value_that_stays_with_the_mappings_of_a_call_stops_the_caller() {
    let total = "start s -> a\nuser a who=cfo +guarded=total -> e\nend e";
    for (call, called, name) in [
        (mapped_call("input", "amount", "amount"), CFO, "amount"),
        (mapped_call("input", "amount", "total"), total, "total"),
        (mapped_call("output", "calledOutcome", "result"), CFO, "amount"),
    ] {
        for (amount, wanted) in [(100, "pay"), (50, "in the process that c called")] {
            let mut family =
                Family::start(&format!("start s -> c\n{call}\nflow c -> pay\n{PAY}"), called);
            family.members[0].may_stop = true;
            family.child(&format!("complete a user=cfo ${name}={amount}"));
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn a_result_that_the_called_process_never_reads_holds_no_change_up() {
    let called = "start s -> b\nuser b assignee=bob -> a\nuser a who=cfo +guarded=* -> pay\njob pay -> e\nend e";
    let call = mapped_call("input", "amount * 2", "label");
    let mut family =
        Family::start(&format!("start s -> c\n{call}\nflow c -> e\nend e outcome=e"), called);
    family.child("complete b user=bob $amount=90; complete a user=cfo; complete-job pay");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_time_that_a_script_has_made_is_computed_again() {
    let script = computes("t", "sla", "if amount > 1000 then \"P30D\" else \"PT1H\"");
    let process = format!(
        "start s -> t\n{script}\nflow t -> a\nuser a who=cfo +guarded=amount deadline==sla/pass -> b\n{BUY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=cfo; complete b user=bob $amount=90000; wait 3600000");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_notice_that_a_refusing_call_sets_off_does_not_wait_for_it() {
    let caller = format!(
        "start s -> c\nCALL\nflow c -> pay\n{PAY}\nsub p event {{
            start ps escalation=X keep -> mail\njob mail -> pe\nend pe\n}}"
    );
    let called =
        "start s -> a\nuser a assignee=ann -> x\nxor x -> up [= decision = \"reject\"], e default
        throw up escalation=X -> z\nuser z -> no\nend no outcome=no rejected\nend e outcome=e";
    let mut family = Family::start(&caller, called);
    family.child("complete a user=ann decision=reject");
    assert!(!family.caller("complete-job mail").starts_with('!'));
}

/// Each run is paid at once if Ann has approved, and else goes to the CFO. A timer leads past her.
fn paid_by_run(repeat: &str, guarded: &str) -> String {
    format!(
        "start s -> p\nsub p -> e {{\n{repeat}\nstart ps -> d\nuser d who=bob -> a
        user a who=ann +guarded={guarded} -> x\nboundary t on=a duration=PT1H -> x
        xor x -> pay [= decisions.a = \"approve\"], f default\nuser f who=cfo -> pay\njob pay -> pe\nend pe\n}}\nend e"
    )
}

#[test]
fn a_run_is_not_paid_on_the_approval_of_another() {
    use crate::owed_people::{after, says};
    let items = r#"<multiInstanceLoopCharacteristics isSequential="true" quorate:collection="= items" quorate:elementVariable="it"/>"#;
    let rounds = r#"<standardLoopCharacteristics loopMaximum="2"/>"#;
    let first = "start $items=[1,900] $amount=1; complete d user=bob; complete a user=ann; complete-job pay";
    for (process, change, wanted) in [
        (paid_by_run(items, "it"), "", "= f"),
        (paid_by_run(rounds, "amount"), "$amount=900", "= f"),
        (paid_by_run(rounds, "amount"), "", "= pay"),
    ] {
        says(
            &after(&process, &format!("{first}; complete d user=bob {change}; wait 3600000")),
            wanted,
        );
    }
}

#[test]
fn the_initiator_does_not_bring_the_verdict_of_a_task() {
    use crate::owed_people::{after, says};
    let process = r#"<extensionElements><form:fields xmlns:form="https://quorate.dev/form"><form:field name="amount" type="number"/></form:fields></extensionElements>
        start s -> a
        <userTask id="a" quorate:assignee="cfo"><extensionElements><quorate:verdict variable="ok"/></extensionElements></userTask>
        flow a -> e
        end e"#;
    says(&after(process, "start by=ines $amount=1"), "= a");
    says(&after(process, "start by=ines $amount=1 $ok=true"), "! FIELD_INVALID");
}

const PARALLEL: &str = r#"<multiInstanceLoopCharacteristics quorate:collection="= items" quorate:elementVariable="item"/>"#;

#[test]
fn the_guard_that_another_run_has_met_does_not_answer_for_this_one() {
    use crate::owed_people::{after, says};
    let process = format!(
        "start s -> p\nsub p -> e {{\n{PARALLEL}\nstart ps -> x\nxor x -> a [= item > 1000], b default
        user a who=cfo +guarded=item -> b\nuser b who=bob -> pay\njob pay pays=true -> pe\nend pe\n}}\nend e"
    );
    for (item, wanted) in [(200, "offer jobs pay"), (9000, "VOTES_ASKED_AGAIN")] {
        let acts = format!("start $items=[100,2000]; complete b user=bob $item={item}");
        says(&after(&process, &acts), wanted);
    }
}

#[test]
fn no_run_is_added_past_a_guard_of_the_total_or_one_that_was_left_out() {
    use crate::owed_people::{after, says};
    for (before, decided) in [
        (
            "eval t do==sum(items) result=total -> a\nuser a who=cfo +guarded=total -> p",
            "; complete a user=cfo",
        ),
        ("xor t -> a [= sum(items) > 5000], p default\nuser a who=cfo +guarded=items -> p", ""),
    ] {
        let process = format!(
            "start s -> t\n{before}\nsub p -> e {{\n{PARALLEL}\nstart ps -> b\nuser b who=bob -> pe\nend pe\n}}\nend e"
        );
        let acts = format!("start $items=[100]{decided}; add-run p item=90000 user=bob");
        says(&after(&process, &acts), "a guards its collection");
    }
}

#[test]
fn an_open_run_is_asked_again_if_another_one_sets_what_it_guards() {
    use crate::owed_people::{after, says};
    let process = format!(
        "start s -> p\nsub p -> e {{\n{PARALLEL}\nstart ps -> w\nuser w assignee==item.by -> k
        eval k do==item.sum result=amount -> a\nuser a who=cfo +guarded=amount -> b\nuser b who=bob -> pay
        job pay pays=true -> pe\nend pe\n}}\nend e"
    );
    let acts = r#"start $items=[{"by":"ann","sum":1},{"by":"cy","sum":9}]; complete #10 user=ann; complete a user=cfo; complete w user=cy"#;
    says(&after(&process, acts), "VOTES_ASKED_AGAIN");
}

#[test]
fn a_retract_leaves_a_flag_that_another_branch_has_set_too() {
    use crate::owed_people::{after, says};
    let branch = |n: u8, who: &str| {
        format!(
            "user a{n} who={who} -> y{n}\nxor y{n} -> k{n} [= decision = \"reject\"], m{n} default
            eval k{n} do==true result=bad -> m{n}\nxor m{n} -> b{n}\nuser b{n} who=bob -> j"
        )
    };
    let process = format!(
        "start s -> z\neval z do==false result=bad -> f\nand f -> a1, a2\n{}\n{}\nand j -> x
        xor x -> no [= bad], e default\nend e outcome=ok\nend no outcome=no rejected",
        branch(1, "tom"),
        branch(2, "uma")
    );
    for (word, wanted) in [("reject", "Rejected no"), ("approve", "Completed ok")] {
        let acts = format!(
            "start; complete a1 user=tom decision=reject; complete a2 user=uma decision={word}; retract a1 user=tom; \
             complete a1 user=tom; complete b1 user=bob; complete b2 user=bob"
        );
        says(&after(&process, &acts), wanted);
    }
}

#[test]
fn no_item_is_raised_past_the_guard_of_a_total_that_was_left_out() {
    use crate::owed_people::{after, says};
    let process = format!(
        "start s -> t\neval t do==sum(items) result=total -> x\nxor x -> a [= total > 1000], p default
        user a who=cfo +guarded=total -> p\nsub p -> e {{\n{PARALLEL}\nstart ps -> b\nuser b who=bob -> pay
        job pay pays=true -> pe\nend pe\n}}\nend e"
    );
    for (change, wanted) in [("$note=1", "= pay"), ("$item=9000", "! FIELD_NOT_ALLOWED")] {
        says(&after(&process, &format!("start $items=[1]; complete b user=bob {change}")), wanted);
    }
}

#[test]
fn silence_speaks_only_for_a_value_that_was_there_the_whole_time() {
    let process = format!(
        "start s -> f\nand f -> a, b\nuser a who=cfo +guarded=amount deadline=PT1H/pass -> j
        user b assignee=bob -> j\nand j -> pay\n{PAY}"
    );
    for (change, at_first) in [("$amount=90000", "a, j"), ("$note=1", "pay")] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("wait 3599000; complete b user=bob {change}; wait 3599000"));
        assert_eq!(family.state(), at_first);
        family.caller("wait 1000");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_first_value_reaches_the_guard_that_a_flag_had_left_out() {
    let by_skip = "start s -> a\nuser a who=sam +guarded=country +autoSkip==~not(abroad) -> b";
    let by_lines =
        "start s -> x\nxor x -> a [= abroad], b default\nuser a who=sam +guarded=country -> b";
    for first in [by_skip, by_lines] {
        for (sent, wanted) in [("$abroad=true $country=X", "a"), ("$country=X", "pay")] {
            let mut family =
                Family::of(&format!("{first}\nuser b assignee=bob -> pay\n{PAY}"), IDLE);
            family.caller(&format!("start by=ines $abroad=false; complete b user=bob {sent}"));
            assert_eq!(family.state(), wanted, "{first}");
        }
    }
}
