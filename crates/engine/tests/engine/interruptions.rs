//! An event goes on without those who have not decided, but answers for nobody who has had a say.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::rework_loops::{CASHIER, CFO};
use crate::support::model;

const PAY: &str = "job pay -> e\nend e outcome=e";
const HOUR: &str = "wait 3600000";
const RAISED: &str = "complete a user=cfo; complete b user=bob $amount=90000";
const LACKS: &str = "a lacks the approval";

fn started(process: &str, called: &'static str) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family
}

fn state_after(process: &str, acts: &str) -> String {
    let mut family = started(process, IDLE);
    let printed = family.caller(acts);
    assert!(!printed.starts_with('!'), "{printed}");
    family.state()
}

/// A sub-process that begins at `a` and ends at `pe`, with a timer that leads to `late`.
fn timed(inside: &str, late: &str) -> String {
    format!(
        "start s -> p\nsub p -> pay {{\nstart ps -> a\n{inside}\nend pe\n}}
        boundary t on=p duration=PT1H -> {late}\n{PAY}"
    )
}

fn cfo_and_buyer() -> String {
    format!("{CFO} -> b\nuser b assignee=bob -> pe")
}

#[test]
fn the_timer_of_a_sub_process_passes_nobody_who_is_asked_again() {
    let process = timed(&cfo_and_buyer(), "pay");
    for acts in [
        RAISED,
        "complete a user=cfo; return b user=bob to=a",
        "complete a user=cfo; retract a user=cfo",
    ] {
        says(&state_after(&process, &format!("{acts}; {HOUR}")), LACKS);
    }
    for acts in ["wait 1", "complete a user=cfo", &format!("{RAISED}; complete a user=cfo")] {
        assert_eq!(state_after(&process, &format!("{acts}; {HOUR}")), "pay", "{acts}");
    }
}

#[test]
fn a_retry_asks_again_and_a_skip_waives() {
    for (mend, wanted) in [("resolve #ID", "a"), ("mend #ID skip user=root groups=admin", "pay")] {
        let mut family = started(&timed(&cfo_and_buyer(), "pay"), IDLE);
        family.caller(&format!("{RAISED}; {HOUR}"));
        let printed = family.caller(&mend.replace("ID", &family.incident().to_string()));
        assert_eq!(family.state(), wanted, "{printed}");
    }
}

#[test]
fn an_event_may_lead_to_somebody_else_or_give_up() {
    let boss = timed(&cfo_and_buyer(), "m\nuser m assignee=mia -> pay");
    assert_eq!(state_after(&boss, &format!("{RAISED}; {HOUR}; complete m user=mia")), "pay");
    let expires = timed(&cfo_and_buyer(), "n\njob n -> x\nend x outcome=expired");
    let acts = format!("{RAISED}; {HOUR}; complete-job n");
    assert_eq!(state_after(&expires, &acts), "completed expired");
}

#[test]
fn an_event_passes_no_request_that_is_being_mended() {
    let inside = format!(
        "{CFO} -> x\nxor x -> d [= decision = \"reject\"], pe default\nuser d assignee=ines -> a"
    );
    for mended in ["", "complete d user=ines; "] {
        let acts = format!("complete a user=cfo decision=reject; {mended}{HOUR}");
        says(&state_after(&timed(&inside, "pay"), &acts), LACKS);
    }
}

#[test]
fn an_event_sub_process_pays_for_nobody_who_is_asked_again() {
    let process = format!(
        "start s -> a\n{CFO} -> b\nuser b assignee=bob -> e\nend e outcome=e
        sub late event {{\nstart ls duration=PT1H -> c\n{CASHIER}\nflow c -> le\nend le outcome=late\n}}"
    );
    says(&state_after(&process, &format!("{RAISED}; {HOUR}")), LACKS);
    says(&state_after(&process, &format!("complete a user=cfo; {HOUR}")), "c");
    assert!(!state_after(&process, &format!("complete a user=cfo; {HOUR}")).contains(LACKS));
}

#[test]
fn the_timer_of_a_call_passes_nobody_who_is_asked_again_in_it() {
    let caller =
        format!("start s -> c\nCALL\nflow c -> pay\nboundary t on=c duration=PT1H -> pay\n{PAY}");
    let called = "start s -> a\nuser a who=cfo +guarded=amount -> b\nuser b assignee=bob -> e\nend e outcome=e";
    for (acts, wanted) in [(RAISED, "c lacks the approval"), ("complete a user=cfo", "pay")] {
        let mut family = started(&caller, called);
        family.child(acts);
        family.caller(HOUR);
        says(&family.state(), wanted);
    }
}

#[test]
fn a_date_that_is_over_gives_nobody_a_second_turn() {
    let process = format!(
        "start s -> a\n{CFO} -> b\nboundary t on=a date=2999-01-01T00:00:00Z -> pay
        user b assignee=bob -> pay\n{PAY}"
    );
    let centuries = "wait 40000000000000";
    says(&state_after(&process, &format!("{RAISED}; {centuries}")), LACKS);
    assert_eq!(state_after(&process, centuries), "pay");
    let own = process.replace("date=2999-01-01T00:00:00Z", "duration=PT1H");
    assert_eq!(state_after(&own, &format!("{RAISED}; {HOUR}")), "pay");
}

#[test]
fn silence_is_for_the_values_at_the_time_of_the_event() {
    let process = |rules: &str| {
        format!(
            "start s -> a\n{CFO} -> pay\nboundary t on=a duration=PT1H -> b
            user b assignee=bob {rules} -> pay\n{PAY}"
        )
    };
    let raised = format!("{HOUR}; complete b user=bob $amount=90000");
    assert_eq!(state_after(&process(""), &raised), "a");
    assert_eq!(state_after(&process(""), &format!("{raised}; complete a user=cfo")), "pay");
    assert_eq!(state_after(&process(""), &format!("{HOUR}; complete b user=bob")), "pay");
    assert_eq!(state_after(&process("+guarded=amount"), &raised), "pay");
}

#[test]
fn a_timer_does_not_turn_a_voided_reject_into_silence() {
    let process = format!(
        "start s -> a\nuser a who=ann,bob,cy +mode=all +waitAll=true +guarded=amount -> pay
        boundary t on=a duration=PT1H -> pay\n{PAY}"
    );
    let acts =
        format!("complete a user=ann decision=reject; complete a user=bob $amount=90000; {HOUR}");
    says(&state_after(&process, &acts), "rejected");
}

#[test]
fn a_branch_beside_the_flow_does_not_pay_past_a_refusal() {
    let flow = "start s -> a\nuser a assignee=ann -> n\nuser n assignee=nia -> x
        xor x -> no [= decisions.a = \"reject\"], e default\nend e outcome=e\nend no outcome=no rejected";
    let boundary = format!(
        "boundary t on=n duration=PT1H keep -> c\n{CASHIER}\nflow c -> ce\nend ce outcome=paid"
    );
    let event = format!(
        "sub late event {{\nstart ls duration=PT1H keep -> c\n{CASHIER}\nflow c -> le\nend le outcome=late\n}}"
    );
    for beside in [boundary, event] {
        for (word, pays) in [("approve", true), ("reject", false)] {
            let mut family = Family::start(&format!("{flow}\n{beside}"), IDLE);
            family.caller(&format!("complete a user=ann decision={word}; {HOUR}"));
            assert_eq!(!family.caller("complete c user=hal").starts_with('!'), pays, "{beside}");
            family.caller("complete n user=nia");
            says(&family.state(), if pays { "completed" } else { "rejected no" });
        }
    }
}

#[test]
fn nothing_is_paid_after_a_rejected_end_beside_the_flow() {
    let flow =
        format!("start s -> a\nuser a assignee=ann -> c\n{CASHIER}\nflow c -> e\nend e outcome=e");
    let boundary = "boundary t on=a duration=PT1H keep -> no\nend no outcome=no rejected";
    let event =
        "sub late event {\nstart ls duration=PT1H keep -> no\nend no outcome=no rejected\n}";
    for beside in [boundary, event] {
        let acts = format!("{HOUR}; complete a user=ann");
        assert_eq!(state_after(&format!("{flow}\n{beside}"), &acts), "rejected no");
    }
    let acts = format!("complete a user=ann; {HOUR}");
    assert_eq!(state_after(&format!("{flow}\n{event}"), &acts), "rejected no");
}

#[test]
fn somebody_who_has_never_answered_is_passed_also_after_the_flow_has_gone_back() {
    let process = timed(&cfo_and_buyer(), "pay");
    let acts = format!("complete a user=cfo; set $amount=50; complete a user=cfo; {HOUR}");
    assert_eq!(state_after(&process, &acts), "pay");
    let acts = format!("complete a user=cfo; return b user=bob to=a; complete a user=cfo; {HOUR}");
    assert_eq!(state_after(&process, &acts), "pay");
    says(
        &state_after(&process.replace("job pay", "job pay pays=true"), &acts),
        "b lacks the approval",
    );
}

#[test]
fn a_person_in_a_called_process_may_approve_behind_the_event() {
    let process = timed(&cfo_and_buyer(), "c\nCALL\nflow c -> pay");
    let mut family = started(&process, "start s -> m\nuser m assignee=mia -> e\nend e");
    family.caller(&format!("{RAISED}; {HOUR}"));
    family.child("complete m user=mia");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_timer_interrupts_also_through_an_error() {
    let late = "sub w event {\nstart ws duration=PT1H keep -> we\nend we error=LATE\n}";
    let process = timed(&format!("{}\n{late}", cfo_and_buyer()), "pay")
        .replace("on=p duration=PT1H", "on=p error=LATE");
    says(&state_after(&process, &format!("{RAISED}; {HOUR}")), LACKS);
    assert_eq!(state_after(&process, HOUR), "pay");
}

#[test]
fn a_timer_passes_nobody_who_wants_to_return() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\nuser a who=ann,bob +mode=all +guarded=amount back.strategy=last_submitter -> pay
        boundary t on=a duration=PT1H -> pay\n{PAY}"
    );
    let acts = format!("complete d user=ines; return a user=ann to=d; {HOUR}");
    says(&state_after(&process, &acts), LACKS);
}

#[test]
fn a_guard_behind_the_event_answers_for_a_value_only_by_approving_it() {
    let second = "user g assignee=gus +guarded=amount";
    for behind in [
        format!("xor x -> g [= region = 1], pay default\n{second} -> pay\n{PAY}"),
        format!("xor x -> pay\njob pay -> g\n{second} -> e\nend e"),
    ] {
        let process = format!(
            "start s -> a\n{CFO} -> x\nboundary t on=a duration=PT1H -> b\nuser b assignee=bob -> x\n{behind}"
        );
        let acts = format!("{HOUR}; complete b user=bob $amount=90000 $region=2");
        assert_eq!(state_after(&process, &acts), "a", "{behind}");
    }
}

#[test]
fn a_call_that_pays_is_a_payment() {
    let process = "start s -> a\nuser a assignee=ann -> c\nCALL\nflow c -> e\nend e outcome=e
        boundary t on=a duration=PT1H keep -> no\nend no outcome=no rejected";
    for (called, wanted) in [
        ("start s -> pay\njob pay pays=true -> e\nend e", "rejected no"),
        ("start s -> mail\njob mail -> e\nend e", "c"),
    ] {
        let mut family = started(process, called);
        family.members[0].library.next = Some(model(called));
        family.caller(&format!("{HOUR}; complete a user=ann"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_timer_passes_nobody_who_is_asked_again_further_inside() {
    let inner = "sub a -> pe {\nstart qs -> n\nuser n who=cfo +guarded=amount -> b\nuser b -> qe\nend qe\n}";
    let acts = format!("complete n user=cfo; complete b $amount=90000; {HOUR}");
    says(&state_after(&timed(inner, "pay"), &acts), "n lacks the approval");
}

const BOB: &str = "user b assignee=bob -> pay";

/// The activity `b`, with a condition that leads to the CFO.
fn watched(activity: &str, condition: &str) -> String {
    format!(
        "start s -> b\n{activity}\nboundary t on=b condition=={condition} -> a\n{CFO} -> pay\n{PAY}"
    )
}

#[test]
fn a_condition_that_leads_to_a_guard_sees_the_results_of_its_activity() {
    let repeated = "<userTask id='b' quorate:assignee='bob'><multiInstanceLoopCharacteristics>\
        <loopCardinality>1</loopCardinality></multiInstanceLoopCharacteristics></userTask>\nflow b -> pay";
    let mapped = "<serviceTask id='b' quorate:jobType='b'><extensionElements><zeebe:ioMapping>\
        <zeebe:output source='= 1' target='checked'/></zeebe:ioMapping></extensionElements></serviceTask>\nflow b -> pay";
    for (activity, act) in [
        (BOB, "complete b user=bob"),
        ("user b who=bob +guarded=amount -> pay", "complete b user=bob"),
        (repeated, "complete b user=bob"),
        ("job b -> pay", "complete-job b"),
        (mapped, "complete-job b"),
        ("receive b message=quote -> pay", "message b name=quote"),
    ] {
        for name in ["amount", "risk"] {
            let process = watched(activity, &format!("{name}>1000"));
            assert_eq!(state_after(&process, &format!("{act} ${name}=200")), "pay", "{process}");
            let high = format!("{act} ${name}=5000");
            assert_eq!(state_after(&process, &high), "a", "{process}");
            let approved = format!("{high}; complete a user=cfo");
            assert_eq!(state_after(&process, &approved), "pay", "{process}");
        }
    }
}

#[test]
fn a_condition_sees_what_a_script_or_a_called_process_has_made() {
    let script = "user b assignee=bob -> k\n<scriptTask id='k'><extensionElements>\
        <zeebe:script expression='= price * 2' resultVariable='amount'/></extensionElements></scriptTask>\nflow k -> pay";
    let process = watched(script, "amount>1000").replace("on=b", "on=k");
    assert_eq!(state_after(&process, "complete b user=bob $price=400"), "pay");
    assert_eq!(state_after(&process, "complete b user=bob $price=9000"), "a");
    let own_end = process.replace("=amount -> pay", "=amount -> z\njob z -> e");
    assert_eq!(state_after(&own_end, "complete b user=bob $price=9000; complete a user=cfo"), "z");

    let caller = watched("CALL\nflow c -> pay", "risk>1000").replace("on=b", "on=c");
    let mut family =
        started(&caller.replace("s -> b", "s -> c"), "start s -> q\njob q -> e\nend e");
    family.child("complete-job q $risk=5000");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_condition_that_does_not_interrupt_happens_once_beside_the_lines() {
    let process = watched("job b -> n\nuser n assignee=nia -> pay", "amount>1000 keep")
        .replace("=amount -> pay", "=amount -> z\nend z outcome=z");
    for acts in ["complete-job b $amount=5000", "set $amount=5000; complete-job b"] {
        let done = format!("{acts}; complete a user=cfo; complete n user=nia");
        assert_eq!(state_after(&process, &done), "pay", "{acts}");
    }
}

#[test]
fn a_condition_that_leads_to_no_guard_ends_with_its_activity() {
    let process = watched(BOB, "amount>1000").replace("+guarded=amount", "");
    assert_eq!(state_after(&process, "complete b user=bob $amount=5000"), "pay");
}

#[test]
fn a_condition_takes_no_refusal_off_its_line() {
    let lines = "user b who=bob +onReject=line -> x
        xor x -> no [= decision = \"reject\"], pay default\nend no outcome=no rejected";
    let acts = "complete b user=bob decision=reject $risk=5000";
    assert_eq!(state_after(&watched(lines, "risk>1000"), acts), "rejected no");
}

#[test]
fn a_condition_waits_for_a_temporary_step_and_for_no_way_straight_back() {
    let step = "start s -> d\nuser d assignee=ines -> b";
    let process = watched(BOB, "risk>1000").replace("start s -> b", step);
    let acts = "insert after=b who=cy user=root groups=admin reason=r; \
        complete d user=ines; complete b user=bob $risk=5000";
    assert_eq!(state_after(&process, acts), "b");
    assert_eq!(state_after(&process, &format!("{acts}; complete b user=cy")), "a");

    let back = "user b assignee=bob -> n\nuser n assignee=nia back.resubmit=straight_back -> pay";
    let acts = "complete b user=bob; return n user=nia to=b; complete b user=bob $risk=5000";
    assert_eq!(state_after(&watched(back, "risk>1000"), acts), "a");
}

#[test]
fn in_a_process_with_guards_a_condition_before_a_rejected_end_sees_the_results_too() {
    let process = format!(
        "start s -> a\n{CFO} -> b\njob b -> pay\nboundary t on=b condition==risk>5 -> no
        end no outcome=no rejected\n{PAY}"
    );
    for (risk, wanted) in [(1, "pay"), (9, "rejected no")] {
        let acts = format!("complete a user=cfo; complete-job b $risk={risk}");
        assert_eq!(state_after(&process, &acts), wanted);
    }
}

#[test]
fn the_result_of_a_payment_does_not_lead_back_to_it() {
    for mark in ["", " pays=true"] {
        let process = format!(
            "start s -> a\n{CFO} -> pay\njob pay{mark} -> e\nboundary t on=pay condition==balance<100 -> a
            end e outcome=e"
        );
        let acts = "set $balance=150; complete a user=cfo; complete-job pay $balance=50";
        assert_eq!(state_after(&process, acts), "completed e");
    }
}

#[test]
fn a_timer_around_an_ad_hoc_sub_process_does_not_answer_for_a_guard_that_is_asked_again() {
    let process = "start s -> p
        <adHocSubProcess id='p'><extensionElements><zeebe:adHoc activeElementsCollection='= [\"a\",\"b\"]'/></extensionElements>
        user a who=cfo +guarded=amount\nuser b who=bob\n</adHocSubProcess>
        flow p -> pay\nboundary t on=p duration=PT1H -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=cfo; set $amount=9000; wait 3700000");
    says(&family.state(), "a lacks the approval");
}

/// The CFO works beside `b`. An error, an escalation and a terminate end all lead to the payment.
fn beside_cfo(b: &str) -> String {
    format!(
        "start s -> p\nsub p -> pay {{\nstart ps -> f\nand f -> a, b\n{CFO} -> x
        xor x -> fix [= decision = \"reject\"], j default\nuser fix assignee=ines -> a
        {b}\nand j -> pe\nend pe\n}}\nboundary eb on=p error=OUT -> pay
        boundary es on=p escalation=OUT -> pay\n{PAY}"
    )
}

#[test]
fn a_branch_that_ends_its_sub_process_answers_for_no_other() {
    for end in ["error=OUT", "escalation=OUT", "terminate"] {
        let out = |guards: &str| {
            beside_cfo(&format!(
                "user b who=bob {guards} -> y\nxor y -> up [= out = true], j default\nend up {end}"
            ))
        };
        for (acts, is_owed) in [
            ("complete a user=cfo; complete b user=bob $out=true $amount=900", true),
            ("complete a user=cfo decision=reject; complete b user=bob $out=true", true),
            ("complete a user=cfo; complete b user=bob $out=true", false),
            ("complete b user=bob $out=true", false),
        ] {
            assert_eq!(state_after(&out(""), acts).contains(LACKS), is_owed, "{end}: {acts}");
        }
        let overruled = "complete a user=cfo decision=reject; complete b user=bob $out=true";
        assert_eq!(state_after(&out("+guarded=amount"), overruled), "pay", "{end}");
    }
    let failed = "complete a user=cfo decision=reject; error b code=OUT";
    assert!(state_after(&beside_cfo("job b -> j"), failed).contains(LACKS));
}

#[test]
fn a_call_that_is_cut_off_keeps_its_debts_at_any_depth() {
    const REVIEW: &str = "start s -> f\nand f -> a, k\nuser a who=cfo +guarded=amount -> x
        xor x -> fix [= decision = \"reject\"], j default\nuser fix assignee=ines -> a
        job k -> j\nand j -> e\nend e";
    let around = format!(
        "start s -> p\nsub p -> pay {{\nstart ps -> f\nand f -> c, b\nCALL\nflow c -> pe
        user b who=bob -> up\nend up error=OUT\nend pe\n}}\nboundary eb on=p error=OUT -> pay
        boundary t on=p duration=PT1H -> pay\n{PAY}"
    );
    for (word, act, is_owed) in [
        ("reject", HOUR, true),
        ("reject", "complete b user=bob", true),
        ("approve", "complete b user=bob $amount=900", true),
        ("approve", "complete b user=bob", false),
    ] {
        let mut family = started(&around, REVIEW.replace("job k", "user k").leak());
        family.child(&format!("complete a user=cfo decision={word}"));
        family.caller(act);
        assert_eq!(family.state().contains("c lacks the approval"), is_owed, "{word}, {act}");
    }

    let caller =
        format!("start s -> c\nCALL\nflow c -> pay\nboundary eb on=c error=OUT -> pay\n{PAY}")
            .replace("job pay", "job pay pays=true")
            .replace("CALL", "call c of=child");
    let mut family = Family::of(&caller, "start s -> c\ncall c of=inner -> e\nend e");
    family.members[0].library.inner = Some(model(REVIEW));
    family.members[0].may_stop = true;
    family.caller("deploy inner=1; start by=ines");
    family.run(2, "complete a user=cfo decision=reject; error k code=OUT");
    assert!(family.state().contains("c lacks the approval"), "{}", family.state());
}

#[test]
fn what_is_drawn_for_an_early_end_is_free_unless_it_pays() {
    let process = |b: &str, behind: &str| {
        beside_cfo(&format!("{b} -> up\nend up terminate"))
            .replace("sub p -> pay", "sub p -> m")
            .replace("and j -> pe", "xor j -> pe")
            + "\n"
            + behind
    };
    let (bob, rejected) = ("user b who=bob", "complete a user=cfo decision=reject");
    let lines = "xor z -> w [= decisions.b = \"reject\"], pay default\nend w outcome=no rejected";
    let refused = process(bob, &format!("job m -> z\n{lines}"));
    let acts = format!("{rejected}; complete b user=bob decision=reject");
    assert_eq!(state_after(&refused, &acts), "m");

    let withdrawn = process(bob, "xor m -> w [= out = true], pay default\nend w outcome=withdrawn");
    let acts = format!("{rejected}; complete b user=bob $out=true");
    assert_eq!(state_after(&withdrawn, &acts), "completed withdrawn");

    let marked = process(bob, "job m -> pay").replace("job pay", "job pay pays=true");
    assert_eq!(state_after(&marked, &acts), "m");
    assert!(state_after(&marked, &format!("{acts}; complete-job m")).contains(LACKS));

    let race = process("user b who=ceo +guarded=amount", "xor m -> pay");
    assert_eq!(state_after(&race, "complete a user=cfo; complete b user=ceo $amount=50"), "pay");
}

#[test]
fn a_call_that_ends_itself_early_keeps_its_debts() {
    let caller = "start s -> c\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e";
    let review = format!(
        "{CFO} -> x\nxor x -> fix [= decision = \"reject\"], k default
        user fix assignee=ines -> a\nuser k assignee=bob -> e"
    );
    let event = |inside: &str| {
        format!(
            "start s -> a\nend e outcome=ok\nsub ev event {{\nstart es duration=PT1H -> d\n{inside}\nend ee outcome=late\n}}"
        )
    };
    let race =
        "start s -> f\nand f -> a, t\ntimer t duration=PT1H -> e\nend e terminate".to_owned();
    for (around, deputy) in [
        (event("xor d -> ee"), ""),
        (race, ""),
        (event("user d who=ceo -> ee"), "; complete d user=ceo"),
    ] {
        for (acts, was_asked) in [
            ("complete a user=cfo decision=reject", true),
            ("complete a user=cfo; complete k user=bob $amount=900", true),
            ("complete a user=cfo", false),
        ] {
            let mut family = started(caller, format!("{around}\n{review}").leak());
            family.child(&format!("{acts}; {HOUR}{deputy}"));
            let is_stopped = family.state().contains("c lacks the approval");
            assert_eq!(is_stopped, was_asked && deputy.is_empty(), "{around}: {acts}");
        }
    }
}

#[test]
fn a_run_that_has_expired_after_a_reject_stops_only_a_payment_behind_all_runs() {
    let called = |work: &str| {
        format!(
            "start s -> a\n{CFO} -> x\nxor x -> fix [= decision = \"reject\"], k default
            user fix assignee=ines -> a\n{work} -> e\nend e outcome=ok
            sub ev event {{\nstart es duration=PT1H -> ee\nend ee outcome=late\n}}"
        )
    };
    let caller = |work: &str| {
        format!(
            "start s -> c\n<callActivity id=\"c\" calledElement=\"child\"><multiInstanceLoopCharacteristics \
             isSequential=\"true\"><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>\
             </callActivity>\nflow c -> z\n{work} -> e\nend e"
        )
    };
    let expires = format!("complete a user=cfo decision=reject; {HOUR}");
    let approves = "complete a user=cfo; complete-job k";
    for runs in [[expires.as_str(), approves], [approves, expires.as_str()]] {
        for (inside, behind, is_stopped) in
            [("job k", "job z pays=true", true), ("job k pays=true", "job z", false)]
        {
            let mut family = started(&caller(behind), called(inside).leak());
            for acts in runs {
                family.child(acts);
            }
            assert_eq!(family.state().contains("c lacks the approval"), is_stopped, "{runs:?}");
        }
    }
}
