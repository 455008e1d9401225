//! A payment that an escalation starts beside the flow heeds the decisions before it.

use crate::derived_values::IDLE;
use crate::one_account::Family;

/// True if a worker can do the payment.
fn pays(family: &Family) -> bool {
    let driver = &family.members[0];
    driver.open("pay").is_some_and(|it| driver.instance.job(it).is_some())
}

#[test]
fn only_the_way_of_a_refusal_can_throw_a_payment_behind_it() {
    let lines = "[= decision = \"reject\"], z default";
    let before = format!("user law who=law -> t\nthrow t escalation=X -> x\nxor x -> r {lines}");
    let behind = format!("user law who=law -> x\nxor x -> t {lines}\nthrow t escalation=X -> r");
    for (way, word, wanted) in
        [(&before, "approve", true), (&before, "reject", false), (&behind, "reject", true)]
    {
        let process = format!(
            "start s -> law\n{way}\nend r outcome=no rejected\nend z outcome=ok
             sub ev event {{\nstart es escalation=X keep -> pay\njob pay pays=true -> ee\nend ee outcome=paid\n}}"
        );
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete law user=law decision={word}"));
        assert_eq!(pays(&family), wanted, "{way}, {word}");
    }
}

#[test]
fn it_waits_for_a_call_that_has_a_refusal_or_asks_again() {
    let caller = "start s -> c\nCALL\nflow c -> z\nboundary t on=c escalation=X keep -> b
        user b who=bob -> pay\njob pay pays=true -> e\nend e outcome=paid\nend z outcome=ok";
    let called = "start s -> k\nuser k who=kim +guarded=amount -> t\nthrow t escalation=X -> l
        user l who=lia -> x\nxor x -> r [= decisions.k = \"reject\"], e default\nend e outcome=paid\nend r outcome=no rejected";
    for (acts, wanted) in [
        ("complete k user=kim", true),
        ("complete k user=kim decision=reject", false),
        ("complete k user=kim; complete l user=lia $amount=50", false),
        ("complete k user=kim; return l user=lia to=k", false),
    ] {
        let mut family = Family::start(caller, called);
        family.child(acts);
        family.caller("complete b user=bob");
        assert_eq!(pays(&family), wanted, "{acts}");
    }
}

#[test]
fn a_signal_does_not_free_the_payment_of_the_ordinary_way() {
    let process = "start s -> f\nand f -> a, b\nuser a who=ann -> x
        xor x -> t [= decision = \"reject\"], j default\nuser t who=tom -> r\nend r outcome=no rejected
        user b who=bob -> j\nboundary n on=b signal=go -> j\nor j -> pay\njob pay pays=true -> e\nend e outcome=paid";
    for (word, wanted) in [("approve", true), ("reject", false)] {
        let mut family = Family::start(process, IDLE);
        family.caller(&format!("complete a user=ann decision={word}; signal go"));
        assert_eq!(pays(&family), wanted);
    }
}
