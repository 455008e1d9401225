//! A line that approvals take too has not read a reject that only falls into it.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const BEHIND: &str = "user c who=cfo -> pay\njob pay -> e\nend e outcome=ok
    job tell -> told\nend told outcome=told";
const NEEDS_CFO: &str = "amount > 1000 and decision != \"reject\"";
const BY_DATE: &str = "today() > date(1960, 1, 1) and decision = \"approve\"";

/// Where a request for 5,000 is after a decision, if a script computes `flag` before these lines.
fn after(word: &str, flag: &str, lines: &str) -> String {
    let flag = flag.replace(' ', "~");
    let text = format!(
        "start s -> a\nuser a who=ann -> f\neval f do=={flag} result=flag -> x\n{lines}\n{BEHIND}"
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=5000 $limit=1000 $kind=it $order={\"total\":5000}");
    family.caller(&format!("complete a user=ann decision={word}"));
    family.state()
}

#[test]
fn a_reject_does_not_take_the_way_of_small_amounts() {
    for (flag, lines) in [
        ("1", format!("xor x -> c [= {NEEDS_CFO}], pay default")),
        ("1", format!("xor x -> c [= {NEEDS_CFO}], pay [= amount > 0]")),
        ("1", format!("or x -> c [= {NEEDS_CFO}], pay default")),
        ("1", format!("xor x -> tell [= decision = \"urgent\"], c [= {NEEDS_CFO}], pay default")),
        ("1", "xor x -> c [= amount > limit and decisions.a != \"reject\"], pay default".into()),
        ("1", "xor x -> c [= order.total > 1000 and decision != \"reject\"], pay default".into()),
        ("1", "xor x -> c [${kind == 'it' && decision != 'reject'}], pay default".into()),
        ("1", "xor x -> c [= amount + 5000 > 1000 and decision = \"approve\"], pay default".into()),
        ("1", format!("xor x -> c [= {BY_DATE}], pay default")),
        (BY_DATE, "xor x -> c [= flag], pay default".into()),
        (&NEEDS_CFO.replace("amount", "amount + 5000"), "xor x -> c [= flag], pay default".into()),
        (NEEDS_CFO, "xor x -> c [= flag], pay default".into()),
        (
            &NEEDS_CFO.replace("amount", "order.total"),
            "xor x -> c [= flag], pay [= not(flag)]".into(),
        ),
        (NEEDS_CFO, "xor x -> c [= flag], pay [= not(flag)]".into()),
        ("decision = \"reject\"", "xor x -> c [= amount > 1000 and not(flag)], pay default".into()),
    ] {
        assert_eq!(after("approve", flag, &lines), "c", "{flag}: {lines}");
        assert_eq!(after("reject", flag, &lines), "rejected a", "{flag}: {lines}");
    }
}

#[test]
fn a_line_that_no_approval_takes_or_that_asks_for_the_reject_has_read_it() {
    let by_way =
        "if decision = \"reject\" then \"no\" else if amount > 1000 then \"cfo\" else \"pay\"";
    let small = "pay [= amount <= 1000 and decision = \"approve\"]";
    for (flag, lines, wanted) in [
        ("1", format!("xor x -> c [= {NEEDS_CFO}], {small}, tell default"), "tell"),
        (
            "1",
            "xor x -> tell [= decision = \"reject\" or amount > 9000], pay default".into(),
            "tell",
        ),
        (
            by_way,
            "xor x -> c [= flag = \"cfo\"], pay [= flag = \"pay\"], tell default".into(),
            "tell",
        ),
        (
            by_way,
            "xor x -> tell [= flag = \"no\"], c [= flag = \"cfo\"], pay default".into(),
            "tell",
        ),
        ("decision = \"reject\" or amount > 9000", "xor x -> c [= flag], pay default".into(), "c"),
    ] {
        assert_eq!(after("reject", flag, &lines), wanted, "{flag}: {lines}");
    }
}

#[test]
fn lines_may_outvote_a_reject_but_two_rejects_do_not_hide_each_other() {
    let both =
        |word: &str| format!("decisions.a {word} \"reject\" and decisions.b {word} \"reject\"");
    for (lines, second, wanted) in [
        (format!("tell [= {}], pay default", both("=")), "approve", "pay"),
        (format!("tell [= {}], pay default", both("=")), "reject", "tell"),
        (format!("c [= {} and amount > 1000], pay default", both("!=")), "reject", "rejected a"),
        ("c [= decisions.a != decisions.b], pay default".into(), "approve", "c"),
        ("c [= decisions.a != decisions.b], pay default".into(), "reject", "rejected a"),
    ] {
        let text = format!(
            "start s -> a\nuser a who=ann -> b\nuser b who=bob -> x\nxor x -> {lines}\n{BEHIND}"
        );
        let mut family = Family::of(&text, IDLE);
        family.caller("start by=ines $amount=5000; complete a user=ann decision=reject");
        family.caller(&format!("complete b user=bob decision={second}"));
        assert_eq!(family.state(), wanted, "{lines}");
    }
}

#[test]
fn beside_its_own_line_a_refusal_takes_none_of_an_approval() {
    let rest = "user mend who=ines -> a\nend no outcome=no rejected\njob tell -> told
        end told outcome=told\nuser c who=cfo -> j\nuser it who=ida -> j\nor j -> pay\nend e outcome=ok";
    let rejects = "[= decision = \"reject\"]";
    for (lines, pays, word, wanted) in [
        (
            "mend [= decision = \"return\"], pay [= decision != \"reject\"]".into(),
            "",
            "return",
            "mend",
        ),
        (format!("no {rejects}, pay [= decision != \"return\"]"), "", "reject", "rejected no"),
        (format!("mend {rejects}, tell {rejects}, pay [= amount > 0]"), "", "reject", "mend, tell"),
        (
            format!("mend {rejects}, c [= decision = \"approve\"], it [= amount > 0]"),
            "",
            "reject",
            "mend",
        ),
        (format!("mend {rejects}, c [= decision = \"approve\"], tell"), "", "reject", "mend, tell"),
        (format!("tell {rejects}, pay [= amount > 0]"), "pays=true", "reject", "tell"),
        ("c [= decision != \"reject\"], it [= amount > 0]".into(), "", "reject", "rejected a"),
        ("c [= decision = \"approve\"], pay default".into(), "pays=true", "reject", "rejected a"),
    ] {
        let text = format!(
            "start s -> a\nuser a who=ann -> x\nor x -> {lines}\njob pay {pays} -> e\n{rest}"
        );
        let mut family = Family::of(&text, IDLE);
        family.caller(&format!("start by=ines $amount=5000; complete a user=ann decision={word}"));
        assert_eq!(family.state(), wanted, "{lines}");
    }
}

#[test]
fn a_rejected_call_does_not_take_that_way_either() {
    let caller = format!(
        "start s -> p\n<callActivity id=\"p\" calledElement=\"child\"/>\nflow p -> x
        xor x -> c [= amount > 1000 and calledOutcomeClass != \"rejected\"], pay default\n{BEHIND}"
    );
    let mut family = Family::of(&caller, "start s -> a\nuser a who=ann -> e\nend e");
    family.caller("start by=ines $amount=5000");
    family.child("complete a user=ann decision=reject");
    assert_eq!(family.state(), "rejected p");
}

#[test]
fn a_fork_has_read_a_reject_whatever_is_decided_in_its_branches() {
    let text = format!(
        "start s -> a\nuser a who=ann -> x\nuser mend who=ines -> a
        or x -> mend [= decision = \"reject\"], tell [= decision = \"reject\"], c default\n{BEHIND}"
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines; complete a user=ann decision=reject; complete-job tell");
    family.caller("complete mend user=ines");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=ann");
    assert_eq!(family.state(), "c");
}
