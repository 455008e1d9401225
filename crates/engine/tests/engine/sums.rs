//! A step that adds to an amount does so once, however often people send the request back.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const GUARD: &str = "user b who=ann,bob +veto=bob +guarded=amount +onReject=initiator -> pay
    job pay pays=true -> e\nend e";
const AGAIN: &str = "complete b user=bob decision=reject; complete s user=ines";

/// The steps begin at `k`, and lead to the guard `b`.
fn started(steps: &str, variables: &str) -> Family {
    let fee = format!("start s -> k\n{}\nend e", script("k", "amount", "amount + 10", "e"));
    let mut family =
        Family::of(&format!("start s -> a\nuser a who=max -> k\n{steps}\n{GUARD}"), &fee);
    family.caller(&format!("start by=ines $amount=100 {variables}; complete a user=max"));
    family
}

#[test]
fn a_fee_is_added_once_whoever_goes_back() {
    let runs = format!(
        "sub k -> b {{\n<multiInstanceLoopCharacteristics isSequential='true'><extensionElements><zeebe:loopCharacteristics \
        inputCollection='= fees' inputElement='fee'/></extensionElements></multiInstanceLoopCharacteristics>
        start ks -> t\n{}\nend ke\n}}",
        script("t", "amount", "amount + fee", "ke")
    );
    for steps in [
        script("k", "amount", "amount + 10", "b"),
        script("k", "amount", "amount * 11 / 10", "b"),
        format!("xor k -> t [= amount > 5], b default\n{}", script("t", "amount", "amount + extra", "b")),
        [script("k", "amount", "amount + 4", "t"), script("t", "amount", "amount + 6", "b")].join("\n"),
        "<callActivity id='k'><extensionElements><zeebe:calledElement processId='child'/></extensionElements></callActivity>
        flow k -> b".into(),
        runs,
    ] {
        for back in [AGAIN, "return b user=bob to=a", "reroute to=a user=root groups=admin reason=r"] {
            let mut family = started(&steps, "$extra=10 $fees=[4,6]");
            family.caller(back);
            assert_eq!(value(&family, "amount"), "100", "{steps}\n{back}");
            family.caller("complete a user=max; complete b user=bob");
            assert_eq!([family.state(), value(&family, "amount")], ["pay", "110"], "{steps}\n{back}");
        }
    }
}

#[test]
fn a_fee_before_the_first_task_makes_no_new_request() {
    let steps =
        [script("n", "rounds", "rounds + 1", "k"), script("k", "amount", "amount + 10", "b")];
    let mut family = Family::of(&format!("start s -> n\n{}\n{GUARD}", steps.join("\n")), IDLE);
    family.caller(&format!("start by=ines $amount=100 $rounds=0; {AGAIN}; complete b user=ann"));
    assert_eq!(
        [family.state(), value(&family, "amount"), value(&family, "rounds")],
        ["b", "110", "2"]
    );
}

#[test]
fn an_amount_is_converted_once_but_a_record_of_work_stays() {
    let steps =
        [script("t", "amount", "amount * rate", "u"), script("u", "spent", "spent + 5", "b")];
    let mut family = started(&format!("job k -> t\n{}", steps.join("\n")), "$spent=0");
    family.caller(&format!(
        "complete-job k $rate=2; {AGAIN}; complete a user=max; complete-job k $rate=3"
    ));
    assert_eq!(["amount", "spent"].map(|it| value(&family, it)), ["300", "10"]);
}

#[test]
fn a_sum_stays_if_the_new_walk_would_not_make_it_again() {
    let by_flag = format!(
        "xor k -> b [= has_fee], t default\n{}\n{}",
        script("t", "amount", "amount + 10", "u"),
        script("u", "has_fee", "true", "b")
    );
    let by_index = format!(
        "xor k -> n [= i < 1], b default\n{}\n{}",
        script("n", "i", "i + 1", "t"),
        script("t", "amount", "amount + fees[i]", "k")
    );
    let late_fee = format!(
        "user k who=kim -> b\nboundary late on=k duration=PT1H -> t\n{}",
        script("t", "amount", "amount + 10", "b")
    );
    let by_race = format!(
        "events k -> m, late\ncatch m message=m -> b\ncatch late duration=PT1H -> t\n{}",
        script("t", "amount", "amount + 10", "b")
    );
    let used_up = "<task id='k'><extensionElements><zeebe:ioMapping><zeebe:output source='= amount + extra' target='amount'/>\
        <zeebe:output source='= 0' target='extra'/></zeebe:ioMapping></extensionElements></task>\nflow k -> b";
    let two_timers = late_fee.replace(
        "kim -> b",
        "kim -> l\nuser l who=law -> b\nboundary later on=l duration=PT1H -> t",
    );
    for steps in [by_flag, by_index, late_fee, two_timers, by_race, used_up.into()] {
        let mut family = started(&steps, "$has_fee=false $i=0 $fees=[10] $extra=10");
        family.caller(&format!("wait 3600000; {AGAIN}"));
        assert_eq!(value(&family, "amount"), "110", "{steps}");
    }
}

#[test]
fn a_discount_for_a_reject_stays() {
    let steps = format!(
        "user k who=kim -> x\nxor x -> t [= decision = \"reject\"], b default\n{}",
        script("t", "amount", "amount - 10", "k")
    );
    let mut family = started(&steps, "");
    family.caller(&format!("complete k user=kim decision=reject; complete k user=kim; {AGAIN}"));
    assert_eq!(value(&family, "amount"), "90");
}

#[test]
fn a_timer_that_the_fee_does_not_need_keeps_no_sum() {
    let steps = format!(
        "user k who=kim -> t\nboundary late on=k duration=PT1H -> t\n{}",
        script("t", "amount", "amount + 10", "b")
    );
    let mut family = started(&steps, "");
    family.caller(&format!("wait 3600000; {AGAIN}"));
    assert_eq!(value(&family, "amount"), "100");
}

#[test]
fn a_move_into_one_branch_keeps_the_fee_of_the_other() {
    let steps = format!(
        "and k -> t, l\n{}\nuser l who=law -> j\nand j -> b",
        script("t", "amount", "amount + 10", "j")
    );
    let mut family = started(&steps, "");
    family.caller("complete l user=law; reroute to=l user=root groups=admin reason=r");
    assert_eq!(value(&family, "amount"), "110");
}

#[test]
fn a_count_with_a_limit_goes_on() {
    let mut family =
        started(&script("k", "level", "min([level + 1, top])", "b"), "$level=0 $top=2");
    family.caller(&format!("{AGAIN}; complete a user=max"));
    assert_eq!(value(&family, "level"), "2");
}

#[test]
fn a_fee_of_one_is_no_count() {
    let mut family = started(&script("k", "amount", "amount + extra", "b"), "$extra=1");
    family.caller(&format!("{AGAIN}; complete a user=max"));
    assert_eq!(value(&family, "amount"), "101");
}

#[test]
fn a_return_into_a_call_neither_loses_its_fee_nor_adds_it_again() {
    let fee = |next| script("k", "amount", "amount + 10", next);
    let caller = format!(
        "start s -> c\nCALL\nflow c -> t\n{}\n{GUARD}",
        script("t", "amount", "amount + 5", "b")
    );
    for called in [
        format!("start s -> k\n{}\nuser y who=yan -> e\nend e", fee("y")),
        format!("start s -> y\nuser y who=yan -> k\n{}\nend e", fee("e")),
    ] {
        for back in ["y", "c", "y resubmit=straight_back"] {
            for change in ["", "$note=1"] {
                let mut family = Family::start(&caller, &called);
                family.child("complete y user=yan");
                family.caller(&format!("return b user=bob to={back}"));
                family.child(&format!("complete y user=yan {change}"));
                assert_eq!(
                    [family.state(), value(&family, "amount")],
                    ["b", "115"],
                    "{called}\n{back} {change}"
                );
            }
        }
    }
}

#[test]
fn the_formula_tells_a_count_from_a_sum() {
    for (formula, wanted) in [
        ("n * 101 / 100", "101"),
        ("n * (1 + 0.01)", "101"),
        ("min([n + 1, count(bosses) + 200])", "102"),
        ("max([n - 1, 0])", "98"),
        ("max([1, min([n + 1, 300])])", "102"),
        ("if n = 100 then 101 else 102", "102"),
    ] {
        let mut family = started(&script("k", "n", formula, "b"), "$n=100 $bosses=[1,2]");
        family.caller(&format!("{AGAIN}; complete a user=max"));
        assert_eq!(value(&family, "n").parse::<f64>(), wanted.parse(), "{formula}");
    }
}

#[test]
fn a_move_into_a_finished_scope_takes_back_only_what_it_adds_again() {
    let fee = |id, fee, next| script(id, "amount", &format!("amount + {fee}"), next);
    let in_row = format!(
        "sub k -> b {{\nstart ks -> t\n{}\nuser m who=mia -> u\n{}\nend ke\n}}",
        fee("t", 4, "m"),
        fee("u", 6, "ke")
    );
    let beside = format!(
        "and k -> t, m\n{}\nuser m who=mia -> u\n{}\nand j -> b",
        fee("t", 4, "j"),
        fee("u", 6, "j")
    );
    for steps in [in_row, beside] {
        for back in ["reroute to=m", "correct m"] {
            let mut family = started(&steps, "");
            family.caller(&format!("complete m user=mia; {back} user=root groups=admin reason=r"));
            family.caller("complete m user=mia");
            assert_eq!([family.state(), value(&family, "amount")], ["b", "110"], "{steps}\n{back}");
        }
    }
}

const ADDS: &str =
    "<zeebe:ioMapping><zeebe:output source='= amount + 10' target='amount'/></zeebe:ioMapping>";

#[test]
fn the_mapping_of_a_task_adds_once_on_the_way_straight_back() {
    for (behind, wanted) in [("amount", "110"), ("amount + 6", "116")] {
        let steps = format!(
            "<userTask id='k' quorate:assignee='kim'><extensionElements>{ADDS}</extensionElements></userTask>\nflow k -> t\n{}",
            script("t", if behind == "amount" { "copy" } else { "amount" }, behind, "b")
        );
        let mut family = started(&steps, "");
        family.caller("complete k user=kim; return b user=bob to=k resubmit=straight_back");
        family.caller("complete k user=kim");
        assert_eq!([family.state(), value(&family, "amount")], ["b", wanted]);
    }
}

#[test]
fn the_mapping_of_a_call_adds_once_after_a_return_into_it() {
    let caller = format!(
        "start s -> c\n<callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/>{ADDS}</extensionElements></callActivity>
        flow c -> b\n{GUARD}"
    );
    let mut family = Family::start(&caller, "start s -> y\nuser y who=yan -> e\nend e");
    family.child("complete y user=yan");
    family.caller("return b user=bob to=y");
    family.child("complete y user=yan");
    assert_eq!([family.state(), value(&family, "amount")], ["b", "110"]);
}

#[test]
fn a_migration_neither_adds_a_fee_again_nor_leaves_it_out() {
    let file = |order: [&str; 2], formula: &str| {
        let step = |id: &str, next: &str| match id {
            "a" => format!("user a who=max -> {next}"),
            _ => script(id, "amount", formula, next),
        };
        format!(
            "start s -> {}\n{}\n{}\n{GUARD}",
            order[0],
            step(order[0], order[1]),
            step(order[1], "b")
        )
    };
    for (old, new, formula, refusal) in [
        (["fee", "a"], ["charge", "a"], "amount + 10", Some("send the mapping fee=charge")),
        (["fee", "a"], ["a", "fee"], "amount + 10", Some("would come to it again")),
        (["a", "fee"], ["fee", "a"], "amount + 10", Some("would leave it out")),
        (["a", "fee"], ["a", "charge"], "amount + 10", None),
        (["fee", "a"], ["fee", "a"], "amount + 10", None),
        (["fee", "a"], ["charge", "a"], "amount + 1", None),
    ] {
        let mut family = Family::start(&file(old, formula), IDLE);
        match (family.member(0).migrate(model(&file(new, formula))), refusal) {
            (Err(found), Some(wanted)) => says(&found.to_string(), wanted),
            (found, wanted) => assert!(found.is_ok() && wanted.is_none(), "{old:?} {new:?}"),
        }
    }
}

#[test]
fn a_guard_who_is_asked_again_adds_once() {
    for (behind, wanted) in [("copy", "110"), ("amount", "116")] {
        let steps = format!(
            "<userTask id='k' quorate:assignee='kim'><extensionElements><quorate:approval guarded='bank'/>{ADDS}</extensionElements></userTask>
            flow k -> t\n{}\nuser m who=mia -> b",
            script("t", behind, "amount + 6", "m")
        );
        let mut family = started(&steps, "$bank=1");
        family.caller("complete k user=kim; complete m user=mia $bank=2; complete k user=kim");
        assert_eq!(value(&family, "amount"), wanted);
    }
}

#[test]
fn a_migration_sees_the_fee_on_a_way_that_waits_to_be_passed_over() {
    let file = |id| {
        format!(
            "start s -> a\nuser a who=max -> {id}\n{}\n{GUARD}",
            script(id, "amount", "amount + 10", "b")
        )
    };
    let mut family = Family::start(&file("fee"), IDLE);
    family.caller("complete a user=max; return b user=bob to=a resubmit=straight_back");
    let refusal = family.member(0).migrate(model(&file("charge"))).unwrap_err();
    says(&refusal.to_string(), "send the mapping fee=charge");
}

#[test]
fn a_line_for_rework_to_the_initiator_adds_the_fee_once() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{}\nuser b who=ann,bob +veto=bob +guarded=amount -> x
        xor x -> d [= decision = \"reject\"] rework, pay default\njob pay pays=true -> e\nend e",
        script("k", "amount", "amount + 10", "b")
    );
    let mut family = Family::start(&text, IDLE);
    let round = "complete d user=ines; complete b user=bob decision=reject";
    family.caller(&format!("{round}; {round}; complete d user=ines; complete b user=ann"));
    assert_eq!([family.state(), value(&family, "amount")], ["b", "110"]);
}

#[test]
fn what_is_added_to_answer_a_reject_stays_on_a_line_for_rework() {
    let text = format!(
        "start s -> b\nuser b who=bob +guarded=amount -> x\nxor x -> d [= decision = \"reject\"], pay default
        user d assignee=ines -> k\n{}\njob pay pays=true -> e\nend e",
        script("k", "amount", "amount + extra", "b rework")
    );
    let mut family = Family::start(&text, IDLE);
    family.caller("complete b user=bob decision=reject; complete d user=ines $extra=40");
    assert_eq!([family.state(), value(&family, "amount")], ["b", "140"]);
}
