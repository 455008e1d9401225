//! A formula reads a refusal, or misses it, whether it is on a line or in a script before that.

use crate::unread_answers::{ASKS, bound, started};

const ENDS: &str = "job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected";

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
                xor g -> c [= amount >= 1000], x default\nflow c -> x\n{drawing}\n{ENDS}"
            );
            let mut family = started(&process, ASKS);
            for (node, word) in ["a", "b"].into_iter().zip(words.split(' ')) {
                family.caller(&format!("complete {node} user={node} decision={word}"));
            }
            assert_eq!(family.state(), wanted, "{words}\n{drawing}");
        }
    }
}

/// Two tasks, each with a script that adds its approval to `n`.
fn counting(lines: &str) -> String {
    let counts = |node: &str, next: &str| {
        format!(
            "user {node} who={node} +guarded=amount -> {node}_n
            eval {node}_n do==n+(if~decision=\"approve\"~then~1~else~0) result=n -> {next}"
        )
    };
    format!(
        "start s -> i\neval i do==0 result=n -> a\n{}\n{}\n{lines}
        job pay pays=true -> e\nend e outcome=paid",
        counts("a", "b"),
        counts("b", "x")
    )
}

#[test]
fn a_running_count_outvotes_a_refusal_only_on_a_line_that_asks_for_it() {
    let round = |a, b| format!("complete a user=a decision={a}; complete b user=b decision={b}");
    for round in [round("approve", "reject"), round("reject", "approve")] {
        let lines = "xor x -> pay [= n >= 1], no default\nend no outcome=no rejected";
        let mut family = started(&counting(lines), ASKS);
        family.caller(&round);
        assert_eq!(family.state(), "pay", "{round}");
    }
    let mut family = started(&counting("xor x -> w [= n = 2], pay default\njob w -> pay"), ASKS);
    family.caller(&round("reject", "reject"));
    assert_eq!(family.state(), "rejected a");

    let lines = "xor x -> fix [= n < 2], pay default\nuser fix assignee=$INITIATOR -> a";
    let mut family = started(&counting(lines), ASKS);
    family.caller(&format!(
        "{0}; complete fix user=ines $amount=900; {0}",
        round("approve", "reject")
    ));
    assert_eq!(family.state(), "rejected b");
}

#[test]
fn a_script_joins_the_outcomes_of_calls() {
    let call = |id: &str, next: &str| {
        format!(
            "<callActivity id=\"{id}\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
             <zeebe:ioMapping><zeebe:output source=\"= calledOutcomeClass != &quot;rejected&quot;\" \
             target=\"{id}Ok\"/></zeebe:ioMapping></extensionElements></callActivity>\nflow {id} -> {next}"
        )
    };
    for drawing in drawings("aOk or bOk") {
        for words in [["reject", "approve"], ["approve", "reject"]] {
            let (a, b) = (call("a", "b"), call("b", "x"));
            let mut family = started(&format!("start s -> a\n{a}\n{b}\n{drawing}\n{ENDS}"), ASKS);
            for word in words {
                family.child(&format!("complete a user=tom decision={word}"));
            }
            assert_eq!(family.state(), "pay", "{words:?}\n{drawing}");
        }
    }
}
