//! A refusal is not lost because an event has started its branch, or because that has joined early.

use crate::one_account::Family;
use crate::owed_people::{after, says};

const PAY: &str = "job pay pays=true -> e\nend e outcome=ok";
const LATE: &str = "start by=ines $amount=100; wait 3600000";

/// Ann decides at `a`. When she is late, Dora is asked too.
fn late(behind_ann: &str, dora: &str) -> String {
    format!(
        "user a who=ann -> {behind_ann}\nboundary t on=a duration=PT1H keep -> d\nuser d who=dora {dora}"
    )
}

/// Where the caller is after these commands. The last check may stop it.
fn ends(process: &str, acts: &str) -> String {
    let mut family = Family::of(process, "start s -> e\nend e");
    family.members[0].may_stop = true;
    family.caller(&format!("{LATE}; {acts}"));
    family.state()
}

#[test]
fn whoever_can_end_the_flow_can_refuse_the_request() {
    let inside = |end: &str, event: &str| {
        let tasks = late("pe", "-> out");
        format!(
            "start s -> p\nsub p -> pay {{\nstart ps -> a\n{tasks}\nend pe outcome=x\n\
             end out outcome=y {end}\n}}\n{event}\n{PAY}"
        )
    };
    let flag = "eval k do==true result=decided -> side\nend side outcome=side\n\
                boundary c on=a condition==decided=true -> pay";
    for process in [
        inside("terminate", ""),
        inside("error=DONE", "boundary b on=p error=DONE -> pay"),
        inside("escalation=DONE", "boundary b on=p escalation=DONE -> pay"),
        format!("start s -> a\n{}\n{flag}\n{PAY}", late("pay", "-> k")),
    ] {
        assert_eq!(ends(&process, "complete d user=dora"), "pay", "{process}");
        assert_eq!(
            ends(&process, "complete d user=dora decision=reject"),
            "rejected d",
            "{process}"
        );
    }
}

#[test]
fn a_guard_beside_the_flow_can_refuse_the_request() {
    let tasks = late("e", "+guarded=amount -> side");
    let process = format!("start s -> a\n{tasks}\nend side outcome=side\nend e outcome=ok");
    assert_eq!(ends(&process, "complete d user=dora decision=reject"), "rejected d");
}

#[test]
fn any_other_reject_beside_the_flow_stops_only_payments() {
    let process = format!("start s -> a\n{}\nend side outcome=side\n{PAY}", late("pay", "-> side"));
    let acts = "complete d user=dora decision=reject; complete a user=ann";
    says(&ends(&process, acts), "the refusal of dora at d stands");
    assert_eq!(ends(&process.replace("pays=true", ""), acts), "pay");
    assert_eq!(ends(&process, "complete d user=dora; complete a user=ann"), "pay");
}

#[test]
fn it_stops_the_payments_of_a_caller_too() {
    let to_end = "xor side -> no [= decision = \"reject\"], e default\nend no outcome=no rejected";
    for side in ["end side outcome=side", to_end] {
        let called = format!("start s -> a\n{}\n{side}\nend e outcome=ok", late("e", "-> side"));
        for (word, wanted) in [("approve", "pay"), ("reject", "the refusal at c stands")] {
            let mut family =
                Family::start(&format!("start s -> c\nCALL\nflow c -> pay\n{PAY}"), &called);
            family.members[0].may_stop = true;
            family.child(&format!(
                "wait 3600000; complete d user=dora decision={word}; complete a user=ann"
            ));
            says(&family.state(), wanted);
        }
    }
}

const READS: &str =
    "xor x -> no [= decision = \"reject\"], k default\nend no outcome=no rejected terminate";

#[test]
fn a_join_takes_the_decision_of_a_side_branch() {
    for rules in ["", "+onReject=line"] {
        let tasks = late("j", &format!("{rules} -> j"));
        let process = format!("start s -> a\n{tasks}\nor j -> x\n{READS}\nend k outcome=ok");
        for (word, wanted) in [("reject", "rejected no"), ("approve", "completed ok")] {
            let dora = format!("complete d user=dora decision={word}");
            assert_eq!(ends(&process, &format!("{dora}; complete a user=ann")), wanted);
            assert_eq!(ends(&process, &format!("complete a user=ann; {dora}")), wanted);
        }
    }
}

#[test]
fn a_join_of_some_branches_takes_the_decisions_of_these() {
    let process = format!(
        "start s -> f\nand f -> a, b, c\nuser a who=ann +onReject=line -> j\nuser b who=bob +onReject=line -> j
        user c who=cy +onReject=line -> k\nand j -> x\n{READS}\nand k -> e\nend e outcome=ok"
    );
    for (acts, wanted) in [
        ("complete a user=ann decision=reject; complete b user=bob", "Rejected no"),
        ("complete a user=ann; complete b user=bob decision=reject", "Rejected no"),
        ("complete b user=bob decision=reject; complete a user=ann", "Rejected no"),
        (
            "complete c user=cy decision=reject; complete a user=ann; complete b user=bob",
            "Completed ok",
        ),
    ] {
        says(&after(&process, &format!("start; {acts}")), wanted);
    }
}

#[test]
fn going_back_by_one_person_does_not_undo_the_objection_of_another() {
    let process = format!(
        "start s -> a\n{}\nuser b who=bob -> j\nor j -> x\nuser fix who=ines -> a
        xor x -> fix [= decision != \"approve\"], pay default\n{PAY}",
        late("b", "+words=rework -> j").replace("who=ann", "who=ann +guarded=amount")
    );
    for (word, again, wanted) in [
        ("reject", "retract a user=ann", "! RETRACT_NOT_POSSIBLE"),
        ("rework", "retract a user=ann", "! RETRACT_NOT_POSSIBLE"),
        ("rework", "complete b user=bob $amount=9", "an event has led to"),
        ("approve", "retract a user=ann", "= a"),
    ] {
        let acts =
            format!("{LATE}; complete d user=dora decision={word}; complete a user=ann; {again}");
        says(&after(&process, &acts), wanted);
    }
}

#[test]
fn a_guard_behind_a_message_is_not_undone_by_a_change() {
    let process = format!(
        "start s -> a\nuser a who=ann +guarded=amount -> b\nuser b who=bob -> pay\n{PAY}
        boundary t on=a message=flag key==~\"k\" keep -> d\nuser d who=dora +guarded=amount -> side\nend side outcome=side"
    );
    let acts = "start $amount=1; message t name=flag; complete d user=dora; complete a user=ann; \
                complete b user=bob $amount=9";
    says(&after(&process, acts), "! FIELD_NOT_ALLOWED");
}

/// One arm of the fork behind Ann joins Bob.
const CROSSING: &str = "start s -> f\nand f -> a, b\nuser a who=ann +guarded=amount +words=rework -> g
    and g -> c, j\nuser b who=bob -> j\nand j -> x\nxor x -> fix [= decision = \"rework\"], d default
    user fix who=ines -> m\nuser d who=dora -> m\nxor m -> k\nuser c who=cy -> k\nand k -> e\nend e";

#[test]
fn a_branch_that_crosses_forks_brings_its_decision() {
    says(
        &after(CROSSING, "start; complete b user=bob; complete a user=ann decision=rework"),
        "fix",
    );
}

#[test]
fn nobody_undoes_one_side_of_an_early_join() {
    let joined = "start $amount=1; complete a user=ann; complete b user=bob";
    for (act, wanted) in [
        ("retract a user=ann", "! RETRACT_NOT_POSSIBLE"),
        ("retract b user=bob", "! RETRACT_NOT_POSSIBLE"),
        ("return d user=dora to=b", "! RETURN_TARGET_NOT_ALLOWED"),
        ("complete c user=cy $amount=9", "= a, b"),
    ] {
        says(&after(CROSSING, &format!("{joined}; {act}")), wanted);
    }
}

#[test]
fn branches_that_have_crossed_are_not_kept() {
    let process = CROSSING.replace("who=dora", "who=dora back.outOfParallel=true");
    let joined = "start by=ines; complete a user=ann; complete b user=bob; complete c user=cy";
    let moved =
        format!("{joined}; reroute from=d to=a siblings=keep user=root groups=admin reason=so");
    says(&after(&process, &moved), "! OPERATION_NOT_POSSIBLE");
    let returned = format!("{joined}; return d user=dora to=initiator siblings=keep");
    says(&after(&process, &returned), "SIBLINGS_ENDED");
    says(&after(&process, &format!("{returned}; complete s user=ines")), "= a, b");
}

#[test]
fn a_later_task_answers_all_branches_of_an_early_join() {
    let process = format!(
        "start s -> f\nand f -> a, b, c\nuser a who=ann +onReject=line -> j\nuser b who=bob +onReject=line -> j
        and j -> d\nuser d who=dora -> l\nuser c who=cy -> l\nand l -> x\n{READS}\nend k outcome=ok"
    );
    for (ann, bob) in [("reject", "approve"), ("approve", "reject")] {
        let acts = format!(
            "start; complete a user=ann decision={ann}; complete b user=bob decision={bob}; \
             complete d user=dora; complete c user=cy"
        );
        says(&after(&process, &acts), "Completed ok");
    }
}

#[test]
fn a_new_round_leaves_the_reject_of_a_reminder_behind() {
    let process = format!(
        "start s -> a\n{}\nend side outcome=side\nxor x -> a [= decision = \"reject\"], pay default\n{PAY}",
        late("x", "-> side")
    );
    let acts = "complete d user=dora decision=reject; complete a user=ann decision=reject; complete a user=ann";
    assert_eq!(ends(&process, acts), "pay");
}

#[test]
fn only_a_waiver_lets_a_payment_past_a_reject_beside_the_flow() {
    let process = format!("start s -> a\n{}\nend side outcome=side\n{PAY}", late("pay", "-> side"));
    let mut family = Family::of(&process, "start s -> e\nend e");
    family.members[0].may_stop = true;
    family.caller(&format!("{LATE}; complete d user=dora decision=reject; complete a user=ann"));
    family.caller(&format!("resolve #{}", family.incident()));
    says(&family.state(), "the refusal of dora at d stands; reroute");
    let skip = format!("mend #{} skip user=root groups=admin reason=so", family.incident());
    says(&family.caller(&skip), "WAIVED");
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_rejected_end_of_a_guard_beside_the_flow_rejects_the_request() {
    let tasks = late("e", "+guarded=amount -> x");
    let process = format!(
        "start s -> a\n{tasks}\nxor x -> no [= decision = \"reject\"], side default\n\
         end no outcome=no rejected\nend side outcome=side\nend e outcome=ok"
    );
    let (refuses, approves) = ("complete d user=dora decision=reject", "complete a user=ann");
    for acts in [[refuses, approves], [approves, refuses]] {
        assert_eq!(ends(&process, &acts.join("; ")), "rejected no");
    }
}

#[test]
fn a_payment_in_a_sub_process_waits_for_the_guard_beside_that() {
    let mut family = Family::start(
        "start s -> p\nsub p -> e {\nstart ps -> a\nuser a who=ann -> pay\njob pay pays=true -> pe\n\
         end pe outcome=x\n}\nboundary t on=p duration=PT1H keep -> d\n\
         user d who=dora +guarded=amount -> side\nend side outcome=side\nend e outcome=ok",
        "start s -> e\nend e",
    );
    family.caller("wait 3600000; complete d user=dora; complete a user=ann $amount=900");
    assert!(family.caller("complete-job pay").starts_with('!'));
    family.caller("complete d user=dora; complete-job pay");
    assert_eq!(family.state(), "completed ok");
}

#[test]
fn a_payment_waits_for_a_guard_beside_the_flow_that_has_lost_its_decision() {
    let tasks = late("pay", "+guarded=amount -> z");
    let process =
        format!("start s -> a\n{tasks}\nuser z who=zed -> side\nend side outcome=side\n{PAY}");
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller("wait 3600000; complete d user=dora; retract d user=dora; complete a user=ann");
    assert!(family.caller("complete-job pay").starts_with('!'));
    assert!(!family.caller("complete d user=dora; complete-job pay").starts_with('!'));
}

/// Tom has approved, and a message has started an audit at `au` while the clerk has the request.
fn audited(audit: &str, called: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=tom +guarded=amount -> k\nuser k who=clerk -> pay\n\
         boundary m on=k message=flag key==~amount keep -> au\n{audit}\nend side outcome=side\n{PAY}"
    );
    let mut family = Family::start(&process.replace("-> au\nCALL", "-> c\nCALL"), called);
    family.members[0].may_stop = true;
    family.caller("complete a user=tom; message m name=flag");
    family
}

const BOTH: &str = "user au who=aud,eve +mode=all +waitAll=true -> side";
const AUDITOR: &str = "start s -> r\nuser r who=aud +guarded=amount -> e\nend e";

#[test]
fn a_change_drops_no_audit_that_guards_or_has_objected() {
    for (audit, acts) in [
        ("CALL\nflow c -> side", "wait 1"),
        ("user au who=tri -> g\nuser g who=aud +guarded=amount -> side", "wait 1"),
        (BOTH, "complete au user=aud decision=reject"),
    ] {
        let printed =
            audited(audit, AUDITOR).caller(&format!("{acts}; complete k user=clerk $amount=900"));
        assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{audit}: {printed}");
    }
}

#[test]
fn nothing_is_paid_while_a_reject_beside_the_flow_is_under_way() {
    let mail = "user au who=aud -> x\nxor x -> n [= decision = \"reject\"], side default\njob n -> no\n\
                end no outcome=no rejected";
    for audit in [BOTH, mail] {
        let mut family = audited(audit, AUDITOR);
        family.caller("complete au user=aud decision=reject; complete k user=clerk");
        assert!(family.caller("complete-job pay").starts_with('!'), "{audit}");
    }
}

#[test]
fn work_that_comes_with_a_change_waits_for_a_guard_in_an_event_sub_process() {
    for work in ["throw w message=payout key=1 -> e", "job w -> e"] {
        let text = format!(
            "start s -> z\nuser z who=zed -> w\n{work}\nend e outcome=ok\nsub ev event {{
            start es condition==amount>1000 keep -> g\nuser g who=cfo +guarded=amount -> ee
            end ee outcome=checked\n}}"
        );
        let mut family = Family::of(&text, "start s -> e\nend e");
        family.caller("start by=ines $amount=5000; complete g user=cfo");
        let printed = family.caller("complete z user=zed $amount=9000");
        assert!(!printed.contains("> "), "{printed}");
        assert_eq!(family.state(), "w, g");
        says(&family.caller("complete g user=cfo"), "> ");
    }
}
