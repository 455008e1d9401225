//! A flag or a count spares nobody who has refused, however the request comes round.

use crate::one_account::Family;
use crate::support::model;

const SEEN: &str = "<scriptTask id='t'><extensionElements><zeebe:script resultVariable='seen' \
    expression='= true'/></extensionElements></scriptTask>";
const ROUNDS: &str = "<scriptTask id='t'><extensionElements><zeebe:script resultVariable='rounds' \
    expression='= if rounds = null then 1 else rounds + 1'/></extensionElements></scriptTask>";
const NEED: &str = "<scriptTask id='n'><extensionElements><zeebe:script resultVariable='need' \
    expression='= amount > 50 and seen != true'/></extensionElements></scriptTask>\nflow n -> g";
const PAY: &str = "job pay pays=true -> e\nend e";
const IDLE: &str = "start s -> e\nend e";
const STOP: &str = "a has refused, and only";

fn start(caller: &str, called: &str) -> Family {
    let mut family = Family::start(caller, called);
    family.members.iter_mut().for_each(|it| it.may_stop = true);
    family
}

/// A gateway with a condition leads to a script and the task `a`, whose reject leads back to the first element.
fn rejected((first, more): (&str, &str), condition: &str, script: &str, rules: &str) -> Family {
    let mut family = start(
        &format!(
            "start s -> {first}\n{more}\nxor g -> t [= {condition}], pay default\n{script}\nflow t -> a
            user a who=cfo {rules} -> x\nxor x -> fix [= decision = \"reject\"], pay default
            user fix assignee=ines -> {first}\n{PAY}"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject");
    family
}

#[test]
fn only_a_new_value_leads_a_rework_past_who_has_refused() {
    let drawings = [
        (("g", ""), "amount > 50 and seen != true", SEEN),
        (("g", ""), "amount > 50 and rounds = null", ROUNDS),
        (("g", ""), "amount > 50 and decisions.a = null", SEEN),
        (("n", NEED), "need", SEEN),
    ];
    for (first, condition, script) in drawings {
        for rules in ["", "+guarded=amount"] {
            for (change, wanted) in [("", STOP), ("$amount=9000", STOP), ("$amount=10", "pay")] {
                let mut family = rejected(first, condition, script, rules);
                family.caller(&format!("complete fix user=ines {change}"));
                let state = family.state();
                assert!(state.contains(wanted), "{condition} {rules} {change}: {state}");
            }
        }
    }
}

#[test]
fn that_stop_asks_again_or_is_waived() {
    for (mend, wanted) in [("", "a"), ("skip", "pay")] {
        let mut family = rejected(("g", ""), "seen != true", SEEN, "");
        family.caller("complete fix user=ines");
        family.caller(&format!("mend #{} {mend} groups=admin reason=x", family.incident()));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_flag_spares_nobody_after_a_new_submit_or_by_a_skip() {
    let mut family = start(
        &format!(
            "start s -> g\nxor g -> t [= seen != true], pay default\n{SEEN}\nflow t -> a
            user a who=cfo +onReject=initiator -> pay\n{PAY}"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject; complete s user=ines $amount=9000");
    assert!(family.state().contains(STOP), "{}", family.state());

    let mut family = start(
        &format!(
            "start s -> a\nuser a who=cfo +autoSkip==seen~=~true -> t\n{SEEN}\nflow t -> x
            xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> a\n{PAY}"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject; complete fix user=ines");
    assert!(family.state().contains(STOP), "{}", family.state());
}

#[test]
fn a_flag_spares_nobody_in_a_call_or_before_it() {
    let back = format!(
        "CALL\nflow c -> x\nxor x -> fix [= calledOutcomeClass = \"rejected\"], pay default
        user fix assignee=ines -> t\n{SEEN}\n{PAY}"
    );
    let gate = "xor g -> TO [= amount > 50 and seen != true], ELSE default";
    let [outer, inner] =
        [["c", "pay"], ["a", "e"]].map(|[to, other]| gate.replace("TO", to).replace("ELSE", other));
    let task = "user a who=cfo -> e\nend e";
    for (caller, called) in [
        (format!("start s -> g\n{outer}\n{back}\nflow t -> g"), format!("start s -> a\n{task}")),
        (format!("start s -> c\n{back}\nflow t -> c"), format!("start s -> g\n{inner}\n{task}")),
    ] {
        for (change, is_paid) in [("", false), ("$amount=9000", false), ("$amount=10", true)] {
            let mut family = start(&caller, &called);
            family.child("complete a user=cfo decision=reject");
            family.caller(&format!("complete fix user=ines {change}"));
            assert_eq!(family.state() == "pay", is_paid, "{caller} {change}");
        }
    }
}

#[test]
fn a_task_that_finds_nobody_does_not_pass_the_request_that_it_has_refused() {
    let model = format!(
        "start s -> a\nuser a who.groups=finance +onEmpty=pass +guarded=amount -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> a\n{PAY}"
    );
    let mut family = Family::of(&model, IDLE);
    family.members[0].may_stop = true;
    family.caller("person ines; person cfo groups=finance; start by=ines $amount=100");
    family.caller("complete a user=cfo groups=finance decision=reject; person cfo");
    family.caller("complete fix user=ines");
    assert!(family.state().contains("nobody was asked there"), "{}", family.state());
}

#[test]
fn another_approver_answers_a_refusal_and_the_initiator_may_give_up() {
    let rework =
        "user a who=cfo +guarded=amount -> x\nxor x -> fix [= decision = \"reject\"], w default
        job w -> e\nend e";
    let mut family = Family::start(
        &format!(
            "start s -> g\nxor g -> a [= seen != true], d default\nuser d assignee=dan -> w
            {rework}\nuser fix assignee=ines -> t\n{SEEN}\nflow t -> g"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject; complete fix user=ines");
    family.caller("complete d user=dan");
    assert_eq!(family.state(), "w");

    let mut family = Family::start(
        &format!(
            "start s -> g\nxor g -> e [= quit = true], a default\n{rework}\nuser fix assignee=ines -> g"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject; complete fix user=ines $quit=true");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_new_answer_of_a_worker_is_no_leftover() {
    let mapped = "<serviceTask id='b' quorate:jobType='b'><extensionElements><zeebe:ioMapping>\
        <zeebe:output source='= flagged' target='flagged'/></zeebe:ioMapping></extensionElements></serviceTask>\nflow b";
    for job in ["job b", mapped] {
        let mut family = Family::start(
            &format!(
                "start s -> b\n{job} -> g\nxor g -> a [= flagged], pay default
                user a who=cfo +guarded=amount -> x\nxor x -> fix [= decision = \"reject\"], pay default
                user fix assignee=ines -> b\n{PAY}"
            ),
            IDLE,
        );
        family.caller("complete-job b $flagged=true; complete a user=cfo decision=reject");
        family.caller("complete fix user=ines $receipt=r; complete-job b $flagged=false");
        assert_eq!(family.state(), "pay");
    }
}

/// The reject of the second guard leads over a script to a rework, and from there back to that guard alone.
fn reworked(script: &str, lines: &str) -> Family {
    let mut family = Family::start(
        &format!(
            "start s -> a\nuser a who=ann +guarded=amount -> m\nuser m who=max +guarded=amount -> x
            xor x -> t [= decision = \"reject\"], g default\n{script}\nuser fix assignee=ines -> m\n{lines}"
        ),
        IDLE,
    );
    family.caller("complete a user=ann; complete m user=max decision=reject");
    family.caller("complete fix user=ines $amount=9000; complete a user=ann");
    family
}

#[test]
fn going_back_for_a_new_value_keeps_what_a_refusal_has_marked_or_counted() {
    for director in [
        "xor g -> d [= seen = true], pay default\nuser d who=dan -> pay",
        "xor g -> d\nuser d who=dan +autoSkip==seen~!=~true -> pay",
    ] {
        let mut family = reworked(SEEN, &format!("flow t -> fix\n{director}\n{PAY}"));
        family.caller("complete m user=max");
        assert_eq!(family.state(), "d");
    }
    let limit = "flow t -> l\nxor l -> no [= rounds >= 2], fix default\nend no outcome=no rejected
        xor g -> pay\njob pay pays=true -> e\nend e outcome=paid";
    let mut family = reworked(ROUNDS, limit);
    family.caller("complete m user=max decision=reject");
    assert_eq!(family.state(), "rejected no");
}

#[test]
fn it_takes_back_a_mark_that_only_spares_people() {
    let auditor = "xor g -> pay [= seen = true], d default\nuser d who=dan -> pay";
    let mut family = reworked(SEEN, &format!("flow t -> fix\n{auditor}\n{PAY}"));
    family.caller("complete m user=max");
    assert_eq!(family.state(), "d");
}

#[test]
fn it_takes_back_an_amount_and_a_status_that_a_refusal_has_set() {
    let lines = "flow t -> fix\nxor g -> no [= share = 50], pay default\nend no outcome=no rejected
        job pay pays=true -> e\nend e outcome=paid";
    for script in ["eval t do==amount/2 result=share", "eval t do==50 result=share"] {
        let mut family = reworked(script, lines);
        family.caller("complete m user=max");
        assert_eq!(family.state(), "pay", "{script}");
    }
}

#[test]
fn the_next_item_of_a_loop_needs_nobody_who_has_refused_another() {
    let model = "start s -> x\nxor x -> a [= i = 1], pay default\nuser a who=cfo +guarded=bills -> y
        xor y -> k [= decision = \"reject\"], pay default\njob pay -> k\neval k do==i+1 result=i -> z
        xor z -> x [= i <= count(bills)], e default\nend e";
    let mut family = Family::of(model, IDLE);
    family.caller("start by=ines $i=1 $bills=[5000,10]; complete a user=cfo decision=reject");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_count_of_refusals_names_nobody_else_for_a_new_value() {
    let named = "flow t -> fix\nxor g -> d\nuser d who==if~rounds~=~null~then~\"cfo\"~else~\"clerk\" -> pay";
    let mut family = reworked(ROUNDS, &format!("{named}\n{PAY}"));
    family.caller("complete m user=max; complete d user=cfo");
    assert_eq!(family.state(), "pay");
}

/// After the task `k`, a flag that is set on the way to `a` leaves that out from then on.
fn flagged(a: &str, called: &str) -> Family {
    let mut family = start(
        &format!(
            "start s -> k\nuser k assignee=kim -> g\nxor g -> t [= seen != true], pay default\n{SEEN}\n{a}\n{PAY}"
        ),
        called,
    );
    family.caller("complete k user=kim");
    family
}

#[test]
fn a_flag_spares_no_task_that_has_not_approved_however_the_flow_went_back() {
    let (reject, submit) =
        ("complete a user=u1 decision=reject", "complete s user=ines $amount=9000");
    let cases = [
        ("who=u1", format!("return a user=u1 to=initiator; {submit}")),
        (
            "who=u1,u2 +mode=all",
            format!("complete a user=u1; return a user=u2 to=initiator; {submit}"),
        ),
        ("who=u1,u2 +mode=all +waitAll=true", format!("{reject}; complete a user=u2; {submit}")),
        ("who=u1,u2 +mode=vote +passAt=2", format!("{reject}; {submit}")),
        ("who=u1 deadline=PT1H/reject", format!("wait 3600000; {submit}")),
        ("who=u1", "retract k user=kim".to_owned()),
        ("who=u1", "reroute to=k user=adm groups=admin reason=x".to_owned()),
    ];
    for (rules, commands) in cases {
        let mut family =
            flagged(&format!("flow t -> a\nuser a {rules} +onReject=initiator -> pay"), IDLE);
        family.caller(&format!("{commands}; complete k user=kim"));
        assert!(
            family.state().contains("only the value of seen has left it out"),
            "{commands}: {}",
            family.state()
        );
        family.caller("reroute to=a user=adm groups=admin reason=x");
        assert_eq!(family.state(), "a", "{commands}");
    }
}

#[test]
fn nor_a_call_that_has_sent_the_request_back() {
    for command in ["return a user=cfo to=initiator", "complete a user=cfo decision=reject"] {
        let called = "start s -> a\nuser a who=cfo +onReject=initiator -> e\nend e";
        let mut family = flagged("flow t -> c\nCALL\nflow c -> pay", called);
        family.child(command);
        family.caller("complete s user=ines; complete k user=kim");
        assert!(
            family.state().contains("only the value of seen has left it out"),
            "{}",
            family.state()
        );
    }
}

#[test]
fn an_undone_reject_counts_however_many_decisions_follow() {
    let mut family = flagged("flow t -> a\nuser a who=cfo +onReject=initiator -> pay", IDLE);
    family.caller("complete a user=cfo decision=reject");
    for amount in 0..25 {
        family.caller(&format!(
            "complete s user=ines $amount={amount}; return k user=kim to=initiator"
        ));
    }
    family.caller("complete s user=ines; complete k user=kim");
    assert!(family.state().contains(STOP), "{}", family.state());
}

#[test]
fn an_approver_who_comes_anyway_stands_in_only_behind_the_task_and_if_they_guard_as_much() {
    let gate = |next: &str| {
        format!(
            "xor g -> t [= seen != true], m default\n{SEEN}\nflow t -> a\nuser a who=cfo +guarded=amount -> {next}\n{PAY}"
        )
    };
    let rework =
        "x\nxor x -> fix [= decision = \"reject\"], m default\nuser fix assignee=ines -> g";
    let behind = |next, rules| {
        format!("start s -> g\n{}\nxor m -> b\nuser b who=bob {rules} -> pay", gate(next))
    };
    let beside = format!(
        "start s -> f\nand f -> g, b\n{}\nxor m -> j\nand j -> pay
        user b who=bob +guarded=amount back.outOfParallel=true -> j",
        gate("m")
    );
    let reworked = "complete a user=cfo decision=reject; complete fix user=ines";
    for (model, again, wanted) in [
        (behind(rework, "+mode=any"), reworked, STOP),
        (behind(rework, "+guarded=amount"), reworked, "pay"),
        (behind("m", "+mode=any"), "return a user=cfo to=initiator; complete s user=ines", "pay"),
        (
            beside,
            "return b user=bob to=initiator siblings=cancel; complete s user=ines",
            "a was asked before",
        ),
    ] {
        let mut family = start(&model, IDLE);
        family.caller(&format!("{again}; complete b user=bob"));
        assert!(family.state().contains(wanted), "{model}: {}", family.state());
    }
}

#[test]
fn a_flag_may_spare_a_task_that_has_approved_since() {
    let mut family = Family::start(
        &format!(
            "start s -> g\nxor g -> a [= seen != true], b default\nuser a who=u1,u2 +mode=all -> t\n{SEEN}
            flow t -> b\nuser b who=cfo -> pay\n{PAY}"
        ),
        IDLE,
    );
    family.caller("return a user=u1 to=initiator; complete s user=ines");
    family.caller("complete a user=u1; complete a user=u2; return b user=cfo to=initiator");
    family.caller("complete s user=ines; complete b user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_flag_that_the_new_request_has_set_is_no_leftover() {
    let model = |condition: &str| {
        format!(
            "start s -> h\nxor h -> yes [= {condition}], no default
            eval yes do==true result=need -> g\neval no do==false result=need -> g
            xor g -> a [= need], pay default\nuser a who=cfo +guarded=amount -> x
            xor x -> t [= decision = \"reject\"], pay default\n{SEEN}\nflow t -> fix
            user fix assignee=ines -> h\n{PAY}"
        )
    };
    let rework = "complete a user=cfo decision=reject; complete fix user=ines $amount=10";
    let submit = "return a user=cfo to=initiator; complete s user=ines $amount=10";
    for (condition, commands, wanted) in [
        ("amount > 50", rework, "pay"),
        ("amount > 50", submit, "pay"),
        ("seen != true", rework, STOP),
        ("decisions.a = null", rework, STOP),
    ] {
        let mut family = start(&model(condition), IDLE);
        family.caller(commands);
        assert!(family.state().contains(wanted), "{condition}: {}", family.state());
    }
}

#[test]
fn nor_is_a_new_outcome_a_new_sum_or_a_flag_behind_a_new_decision() {
    let threshold = "xor g -> a [= amount > 50], pay default";
    let ways = [
        "CALL\nflow c -> g\nxor g -> pay [= calledOutcome = \"small\"], a default".to_owned(),
        format!("eval c do==amount*2 result=amount -> g\n{threshold}"),
        "user c who=max -> h\nxor h -> t [= decisions.c = \"approve\"], a default
        eval t do==true result=need -> k\nxor k -> g [= amount > 50], u default
        eval u do==false result=need -> g\nxor g -> a [= need], pay default"
            .to_owned(),
    ];
    let called = "start s -> x\nxor x -> big [= amount > 50], small default
        end big outcome=big\nend small outcome=small";
    for way in ways {
        let model = format!("start s -> c\n{way}\nuser a who=cfo +guarded=amount -> pay\n{PAY}");
        let mut family = Family::start(&model, called);
        for command in ["return a user=cfo to=initiator; complete s user=ines $amount=10", ""] {
            if family.state() == "c" {
                family.caller("complete c user=max decision=approve");
            }
            if !command.is_empty() {
                family.caller(command);
            }
        }
        assert_eq!(family.state(), "pay", "{way}");
    }
}

#[test]
fn a_flag_that_follows_from_any_old_result_is_one() {
    let mut family = start(
        &format!(
            "start s -> h\nxor h -> yes [= status = \"seen\"], no default
            eval yes do==true result=known -> g\neval no do==false result=known -> g
            xor g -> pay [= known], a default\nuser a who=cfo +guarded=amount -> t
            eval t do==\"seen\" result=status -> x\nxor x -> fix [= decision = \"reject\"], pay default
            user fix assignee=ines -> h\n{PAY}"
        ),
        IDLE,
    );
    family.caller("complete a user=cfo decision=reject; complete fix user=ines");
    assert!(family.state().contains(STOP), "{}", family.state());
}

#[test]
fn an_old_result_makes_no_leftover_of_a_flag_behind_the_merge_of_its_lines() {
    let mut family = Family::start(
        &format!(
            "start s -> d\nuser d assignee=ines -> q\nxor q -> h [= customer != null], o default\njob o -> h
            xor h -> no [= amount > 50], yes default
            eval yes do==true result=small -> g\neval no do==false result=small -> g
            xor g -> pay [= small], a default\nuser a who=cfo +guarded=amount -> pay\n{PAY}"
        ),
        IDLE,
    );
    family.caller("complete d user=ines; complete-job o $customer=1; return a user=cfo to=d");
    family.caller("complete d user=ines $amount=8");
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_initiator_sets_no_count_past_who_has_refused() {
    let mut family = Family::of(
        &format!(
            "start s -> d\nuser d who=ines -> t\neval t do==n+1 result=n -> g\nxor g -> pay [= n > 1], a default
            user a who=cfo +guarded=amount -> x\nxor x -> d [= decision = \"reject\"], pay default\n{PAY}"
        ),
        IDLE,
    );
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=9 $n=0; complete d user=ines");
    family.caller("complete a user=cfo decision=reject; complete d user=ines $n=5");
    assert!(family.state().contains(STOP), "{}", family.state());
}

#[test]
fn a_flag_of_the_callers_caller_spares_nobody() {
    let caller = format!(
        "start s -> c\n{}\nflow c -> x\nxor x -> fix [= calledOutcomeClass = \"rejected\"], pay default
        user fix assignee=ines -> t\n{SEEN}\nflow t -> c\n{PAY}",
        call_of("child")
    );
    let inner = "start s -> g\nxor g -> a [= amount > 50 and seen != true], e default
        user a who=cfo -> e\nend e";
    for (amount, is_paid) in [(9000, false), (10, true)] {
        let mut family =
            Family::of(&caller, &format!("start s -> c\n{}\nflow c -> e\nend e", call_of("inner")));
        family.members[0].may_stop = true;
        family.members[0].library.inner = Some(model(inner));
        family.caller("deploy inner=1; start by=ines $amount=100");
        family.child("complete a user=cfo decision=reject");
        family.caller(&format!("complete fix user=ines $amount={amount}"));
        assert_eq!(family.state() == "pay", is_paid, "{amount}");
    }
}

fn call_of(process: &str) -> String {
    format!(
        "<callActivity id='c'><extensionElements><zeebe:calledElement processId='{process}'/>\
        </extensionElements></callActivity>"
    )
}
