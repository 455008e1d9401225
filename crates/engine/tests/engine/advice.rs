//! Advice about the conditions behind a gateway, and about rejects that go on.

use std::collections::BTreeMap;

use engine::{Directory, advice};

use crate::support::model;

/// The advice for a gateway whose lines have these conditions, each as its rule and its detail.
fn said(gateway: &str, conditions: &[&str]) -> Vec<String> {
    let line = |(at, condition): (usize, &&str)| match *condition {
        "default" => format!("t{at} default"),
        _ => format!("t{at} [{condition}]"),
    };
    let lines: Vec<String> = conditions.iter().enumerate().map(line).collect();
    let tasks: String = (0..lines.len()).map(|at| format!("user t{at} -> e\n")).collect();
    let model = model(&format!("start s -> x\n{gateway} x -> {}\n{tasks}end e", lines.join(", ")));
    let all = advice(&model, &Directory::default(), &[], &BTreeMap::new()).into_iter();
    all.map(|it| format!("{} {}", it.rule, it.detail.unwrap_or("")).trim().to_owned()).collect()
}

#[test]
fn conditions_that_divide_the_values_get_no_advice() {
    for conditions in [
        &["= amount <= 100", "= amount > 100"][..],
        &["${amount < -5}", "${-5 <= amount && amount < 9}", "${amount >= 9}"],
        &["= urgent", "= not(urgent)"],
        &["= kind = \"a\"", "= kind = \"b\""],
        &["= odd(amount)", "= even(amount)"],
        &["= order.total between 1 and 5", "= order.total > 5", "default"],
    ] {
        assert_eq!(said("xor", conditions), [""; 0], "{conditions:?}");
    }
}

#[test]
fn a_line_behind_a_wider_one_is_never_taken() {
    let ladder = ["= amount > 100", "= amount > 500 and odd(days)", "default"];
    assert_eq!(said("xor", &ladder), ["branch-never-taken narrower"]);
    assert_eq!(said("or", &ladder), [""; 0]);
    let twice = ["= kind = \"a\"", "= \"a\" = kind", "default"];
    assert_eq!(said("xor", &twice), ["branch-never-taken"]);
    let impossible = ["= amount > 5 and amount < 5", "default"];
    assert_eq!(said("xor", &impossible), ["branch-never-true"]);
}

#[test]
fn an_overlap_says_whether_the_winner_is_the_narrower_line() {
    let ladder = ["= amount > 500", "= amount > 100", "default"];
    assert_eq!(said("xor", &ladder), ["branches-overlap narrower"]);
    assert_eq!(said("xor", &["= amount > 500", "= urgent", "default"]), ["branches-overlap"]);
}

#[test]
fn a_number_between_the_conditions_is_a_gap() {
    assert_eq!(said("xor", &["= amount < 100", "= amount > 100"]), ["branches-leave-gap"]);
    assert_eq!(said("or", &["= days <= 3", "= days >= 4"]), ["branches-leave-gap"]);
}

#[test]
fn a_reject_for_the_lines_is_told_of_if_it_goes_on_like_an_approval() {
    let reader = |when: &str| format!("xor x -> no [= {when}], e default");
    let fork = "and f -> a, b\nuser b -> j\nand j -> x";
    for (way, when, wanted) in [
        ("task f -> a\njob n -> x", "decision = \"reject\"", None),
        ("task f -> a\njob n -> x", "decision = \"urgent\"", Some("")),
        ("task f -> a\nuser n -> x", "decision = \"reject\"", Some("")),
        (&format!("{fork}\ntask n -> j"), "decisions.a = \"reject\"", None),
        (&format!("{fork}\njob n -> j"), "decisions.a = \"reject\"", Some("n")),
    ] {
        let model = model(&format!(
            "start s -> f\n{way}\nuser a who=ann +onReject=line -> n\n{}
            end e outcome=e\nend no outcome=no rejected",
            reader(when)
        ));
        let all = advice(&model, &Directory::default(), &[], &BTreeMap::new());
        let found = all.iter().find(|it| it.rule == "reject-goes-on");
        assert_eq!(found.map(|it| it.elements.concat()).as_deref(), wanted, "{way} {when}");
    }
}
