//! A formula reads a refusal, or misses it, whether it is on a line or in a script before that.

use crate::unread_answers::{ASKS, PAYS, bound, started};

/// Each way to draw a choice that pays if a formula is true.
fn drawings(formula: &str) -> [String; 4] {
    let script = |name, formula: &str, next| {
        format!("eval {name} do=={} result={name} -> {next}", formula.replace(' ', "~"))
    };
    let (first, second) = (script("x", formula, "y"), script("y", "not(x)", "z"));
    [
        format!("xor x -> pay [= {formula}], no default"),
        format!("{first}\nxor y -> pay [= x], no default"),
        format!("{first}\nxor y -> no [= x != true], pay default"),
        format!("{first}\n{second}\nxor z -> no [= y != false], pay default"),
    ]
}

#[test]
fn a_script_gives_the_result_that_its_formula_gives_on_a_line() {
    let tasks = ["a", "b", "c"].map(bound).join("\n");
    let count = "(if aOk then 1 else 0) + (if bOk then 1 else 0) >= 1";
    for (formula, words, wanted) in [
        // Nobody asks c about this amount.
        ("(amount < 500 or aOk) and (amount < 1000 or cOk)", "reject approve", "rejected a"),
        ("(amount < 50 or aOk) and (amount < 1000 or cOk)", "reject approve", "rejected no"),
        ("(amount < 500 or aOk) and (amount < 1000 or cOk)", "approve approve", "pay"),
        ("aOk or bOk", "reject approve", "pay"),
        ("amount < 500 or aOk or bOk", "reject approve", "rejected a"),
        ("aOk = bOk", "reject reject", "rejected a"),
        (count, "reject approve", "pay"),
        (count, "reject reject", "rejected no"),
        ("decisions.a != null and decisions.b = \"approve\"", "reject approve", "rejected a"),
        ("decisions.a = \"approve\" or decision = \"approve\"", "reject approve", "pay"),
    ] {
        for drawing in drawings(formula) {
            let process = format!(
                "start s -> a\n{tasks}\nflow a -> b\nflow b -> g
                xor g -> c [= amount >= 1000], x default\nflow c -> x\n{drawing}\n{}",
                PAYS.lines().skip(1).collect::<Vec<_>>().join("\n")
            );
            let mut family = started(&process, ASKS);
            for (node, word) in ["a", "b"].into_iter().zip(words.split(' ')) {
                family.caller(&format!("complete {node} user={node} decision={word}"));
            }
            assert_eq!(family.state(), wanted, "{words}\n{drawing}");
        }
    }
}
