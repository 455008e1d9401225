//! A formula reads a refusal, or misses it, whether it is on a line or in a script before that.

use crate::unread_answers::{ASKS, LATER, assert_stops, bound, started};

const ENDS: &str = "job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected";
const NO: &str = "end no outcome=no rejected";
const PADDED: &str = "that it has counted twice, or that nobody has given";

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
fn branches_count_their_votes_in_any_order() {
    let branch = |node| {
        format!(
            "user {node} who={node} +guarded=amount -> {node}_n
            eval {node}_n do==n+(if~decision=\"approve\"~then~1~else~0) result=n -> j"
        )
    };
    let process = format!(
        "start s -> i\neval i do==0 result=n -> f\nand f -> a, b, c\n{}
        and j -> x\nxor x -> pay [= n >= 2], no default\n{ENDS}",
        ["a", "b", "c"].map(branch).join("\n")
    );
    for order in ["abc", "acb", "bac", "bca", "cab", "cba"] {
        for against in ["a", "b", "c", "ab", "ac", "bc"] {
            let mut family = started(&process, ASKS);
            for node in order.chars() {
                let word = if against.contains(node) { "reject" } else { "approve" };
                family.caller(&format!("complete {node} user={node} decision={word}"));
            }
            let wanted = if against.len() == 1 { "pay" } else { "rejected no" };
            assert_eq!(family.state(), wanted, "{order}, against: {against}");
        }
    }
}

#[test]
fn a_gateway_can_lead_a_reject_past_the_count() {
    let vote = |(node, next)| {
        format!(
            "user {node} who={node} -> {node}_x
            xor {node}_x -> {node}_n [= decision = \"approve\"], {next} default
            eval {node}_n do==n+1 result=n -> {next}"
        )
    };
    let votes = [("a", "b"), ("b", "c"), ("c", "x")].map(vote).join("\n");
    for (lines, words, wanted) in [
        ("n >= 2", "reject approve approve", "pay"),
        ("n >= 2", "approve approve reject", "pay"),
        ("n >= 2", "approve reject reject", "rejected no"),
        ("amount < 500 or n >= 2", "approve reject reject", "rejected c"),
    ] {
        let process = format!(
            "start s -> i\neval i do==0 result=n -> a\n{votes}
            xor x -> pay [= {lines}], no default\n{ENDS}"
        );
        let mut family = started(&process, ASKS);
        for (node, word) in ["a", "b", "c"].into_iter().zip(words.split(' ')) {
            family.caller(&format!("complete {node} user={node} decision={word}"));
        }
        assert_eq!(family.state(), wanted, "{lines}: {words}");
    }
}

#[test]
fn lines_that_would_take_any_count_have_read_no_refusal_in_it() {
    for (limit, wanted) in [(500, "rejected b"), (50, "rejected no")] {
        let lines = format!("xor x -> pay [= amount < {limit} or n >= 2], no default\n{NO}");
        let mut family = started(&counting(&lines), ASKS);
        family.caller("complete a user=a; complete b user=b decision=reject");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn no_count_outvotes_a_refusal_with_an_approval_of_an_earlier_round() {
    let lines = "xor x -> pay [= n >= 2], fix default\nuser fix assignee=$INITIATOR -> a";
    let again = |word| {
        let mut family = started(&counting(lines), ASKS);
        let first = "complete a user=a decision=approve";
        family.caller(&format!(
            "{first}; complete b user=b decision=reject; complete fix user=ines; \
             {first}; complete b user=b decision={word}"
        ));
        family
    };
    assert_stops(&mut again("reject"), PADDED, "fix");
    assert_eq!(again("approve").state(), "pay");
}

#[test]
fn no_count_outvotes_a_refusal_with_a_task_that_nobody_has_answered() {
    let vote = "if~decision=\"approve\"~then~1~else~0";
    for (first, adds, count) in
        [("0", format!("n+({vote})"), "n"), ("[]", format!("append(n,{vote})"), "sum(n)")]
    {
        let process = |b: &str| {
            let counts = |node, next| format!("eval {node}_n do=={adds} result=n -> {next}");
            format!(
                "start s -> i\neval i do=={first} result=n -> a\nuser a who=a -> a_n
                user b who=b {b} -> b_n\nboundary t on=b duration=PT1H -> b_n\nuser c who=c -> c_n
                {}\n{}\n{}\nxor x -> pay [= {count} >= 2], no default\n{ENDS}",
                counts("a", "b"),
                counts("b", "c"),
                counts("c", "x")
            )
        };
        for (b, between, stops) in [
            ("+autoSkip==amount<500", "wait 1", true),
            ("", LATER, true),
            ("", "complete b user=b decision=approve", false),
        ] {
            let mut family = started(&process(b), ASKS);
            family.caller(&format!(
                "complete a user=a decision=approve; {between}; complete c user=c decision=reject"
            ));
            match stops {
                true => assert_stops(&mut family, PADDED, "rejected no"),
                false => assert_eq!(family.state(), "pay"),
            }
        }
    }
}

#[test]
fn a_count_rests_on_the_answers_that_its_steps_read() {
    let adds =
        |id, node, next| format!("eval {id} do==n+(if~{node}Ok~then~1~else~0) result=n -> {next}");
    for (second, words, stops) in
        [("b", "approve approve reject", false), ("a", "approve reject reject", true)]
    {
        let process = format!(
            "start s -> i\neval i do==0 result=n -> a\n{}\nflow a -> b\nflow b -> c\nflow c -> d
            user d who=d +autoSkip==amount<500 -> n1\n{}\n{}\n{}\n{}
            xor x -> pay [= n >= 2], no default\n{ENDS}",
            ["a", "b", "c"].map(bound).join("\n"),
            adds("n1", "a", "n2"),
            adds("n2", second, "n3"),
            adds("n3", if stops { "b" } else { "c" }, "n4"),
            adds("n4", "c", "x")
        );
        let mut family = started(&process, ASKS);
        for (node, word) in ["a", "b", "c"].into_iter().zip(words.split(' ')) {
            family.caller(&format!("complete {node} user={node} decision={word}"));
        }
        assert!(family.state().contains(if stops { PADDED } else { "pay" }), "{}", family.state());
    }
}

#[test]
fn a_loop_that_asks_other_people_at_one_node_counts_each_of_them() {
    let process = format!(
        "start s -> i\neval i do==0 result=n -> k\neval k do==0 result=asked -> a
        user a users=ann,bob,cy -> m\neval m do==asked+1 result=asked -> a_n
        eval a_n do==n+(if~decision=\"approve\"~then~1~else~0) result=n -> x
        xor x -> a [= asked < 3], pay [= n >= 2], no default\n{ENDS}"
    );
    let after = |second| {
        let mut family = started(&process, ASKS);
        family.caller(&format!(
            "complete a user=ann decision=approve; complete a user={second} decision=approve; \
             complete a user=cy decision=reject"
        ));
        family
    };
    assert_eq!(after("bob").state(), "pay");
    assert_stops(&mut after("ann"), PADDED, "rejected no");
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
