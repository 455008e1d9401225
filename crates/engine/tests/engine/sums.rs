//! A step that adds to an amount does so once, however often people send the request back.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;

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
