//! A return that was to come straight back drops no added approver, even if the way has to be walked again.

use crate::between_rounds::{START, after, family};
use crate::derived_values::IDLE;

const GUARD: &str = "user a who=ann +guarded=amount back.outOfParallel=true back.siblings=cancel";
const ADD: &str = "add a user=ann who=sam at=after; complete a user=ann";
/// How a return comes back, and where the request is when the named people have approved again.
const WAYS: [(&str, &str); 2] = [("resubmit=straight_back", "a"), ("resubmit=replay", "pay")];

#[test]
fn a_return_from_behind_a_join() {
    let text = format!(
        "start s -> f\nand f -> a, c\n{GUARD} -> j\nuser c who=cy -> j\nand j -> b\nuser b who=bob -> pay"
    );
    for (way, state) in [("resubmit=straight_back", "a, j"), ("resubmit=replay", "b")] {
        let first = format!("{START}; {ADD}; complete a user=sam; complete c user=cy");
        let back =
            format!("return b user=bob to=initiator {way}; complete s user=ines $amount=900");
        let mut family = family(&text, IDLE, &format!("{first}; {back}"));
        family.caller("complete a user=ann; complete c user=cy");
        assert_eq!(family.state(), state);
    }
}

#[test]
fn a_return_out_of_a_fork_or_a_sub_process() {
    for (text, inside) in [
        (format!("start s -> f\nand f -> a, t\n{GUARD} -> j\ntask t -> j\nand j -> pay"), "a, j"),
        (format!("start s -> p\nsub p -> pay {{\nstart ps -> a\n{GUARD} -> pe\nend pe\n}}"), "a"),
    ] {
        for (way, state) in [("resubmit=straight_back", inside), ("resubmit=replay", "pay")] {
            let back = format!("return a user=sam to=initiator {way}; complete s user=ines");
            let acts = format!("{START}; {ADD}; {back}; complete a user=ann");
            assert_eq!(after(&text, &acts), state, "{text}");
        }
    }
}

#[test]
fn a_return_that_undoes_work() {
    let text = format!(
        "start s -> k\njob k -> a\nboundary u on=k compensate=h\njob h undoes\n{GUARD} -> pay"
    );
    for (way, state) in WAYS {
        let back = format!("return a user=sam to=initiator {way}; complete-job h");
        let again = "complete s user=ines; complete-job k; complete a user=ann";
        assert_eq!(
            after(&text, &format!("{START}; complete-job k; {ADD}; {back}; {again}")),
            state
        );
    }
}

#[test]
fn two_returns_in_a_row_must_both_promise_it() {
    let text = format!("start s -> m\nuser m who=max +guarded=amount -> a\n{GUARD} -> pay");
    for (first, one) in WAYS {
        for (second, other) in WAYS {
            let back =
                format!("return a user=sam to=m {first}; return m user=max to=initiator {second}");
            let again = "complete s user=ines; complete m user=max; complete a user=ann";
            let acts = format!("{START}; complete m user=max; {ADD}; {back}; {again}");
            assert_eq!(after(&text, &acts), one.max(other), "{first} {second}");
        }
    }
}

#[test]
fn a_return_in_another_branch_leaves_the_promise() {
    let text = format!(
        "start s -> f\nand f -> m, b\nuser m who=max +guarded=amount -> p
        sub p -> j {{\nstart ps -> a\n{GUARD} -> pe\nend pe\n}}
        user b who=bob -> c\nuser c who=cy -> j\nand j -> pay"
    );
    let returns = "return a user=sam to=m resubmit=straight_back; return c user=cy to=b";
    let acts = format!("{START}; complete m user=max; complete b user=bob; {ADD}; {returns}");
    let mut family = family(&text, IDLE, &acts);
    family.caller("complete b user=bob; complete c user=cy; complete m user=max");
    family.caller("complete a user=ann; complete a user=sam");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_line_for_rework_begins_a_new_round_after_a_promise_was_kept() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> m\nuser m who=max +guarded=amount -> a\n{GUARD} -> b
        user b who=bob -> x\nxor x -> d [= decision = \"reject\"] rework, pay default"
    );
    let first =
        format!("{START}; complete d user=ines; complete m user=max; {ADD}; complete a user=sam");
    let back = "return b user=bob to=m resubmit=straight_back; complete m user=max";
    let again =
        "complete b user=bob decision=reject; complete d user=ines $amount=20; complete m user=max";
    assert_eq!(after(&text, &format!("{first}; {back}; {again}; complete a user=ann")), "b");
}

#[test]
fn each_parallel_run_has_its_own_promise() {
    let text = "start s -> p\nsub p -> pay {
        <multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics inputCollection='=items' inputElement='item'/></extensionElements></multiInstanceLoopCharacteristics>
        start ps -> m\nuser m who==item.m -> g\nxor g -> n [= legal], a default\nuser n who==item.n -> a
        user a who==item.a +guarded=amount -> pe\nend pe\n}";
    let items = r#"[{"m":"m1","n":"n1","a":"a1"},{"m":"m2","n":"n2","a":"a2"}]"#;
    let mut family = family(text, IDLE, &format!("{START} $legal=false $items={items}"));
    family.caller("complete #11 user=m1; complete #16 user=m2; add #18 user=a1 who=sam at=after");
    family.caller("complete #18 user=a1; return #21 user=sam to=m resubmit=straight_back");
    family.caller("return #20 user=a2 to=m resubmit=replay; complete #23 user=m1 $legal=true");
    family.caller("complete #27 user=n1; complete #29 user=a1");
    family.caller("complete #25 user=m2; complete #32 user=n2");
    family.caller("complete #34 user=a2; complete a user=sam");
    assert_eq!(family.state(), "pay");
}
