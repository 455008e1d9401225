//! What a script grants behind a yes comes with that yes, and goes with it.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;

const PAY: &str = "job pay pays=true -> e\nend e";

#[test]
fn an_undone_approval_leaves_no_grant_behind() {
    let text = format!(
        "start s -> c\nuser c who=cfo -> x\nxor x -> b [= decision = \"reject\"], k default
        {}\nuser b who=bob -> pay\n{PAY}",
        script("k", "amount", "wanted", "b")
    );
    let guarded = text.replace("who=cfo", "who=cfo +guarded=wanted");
    let undos = ["retract c user=cfo", "return b user=bob to=c"];
    for (text, undo) in [&text, &guarded].into_iter().flat_map(|it| undos.map(|undo| (it, undo))) {
        for (word, paid) in [("reject", "5"), ("approve", "50")] {
            let mut family = Family::of(text, IDLE);
            family.caller(&format!(
                "start by=ines $amount=5 $wanted=50; complete c user=cfo; {undo}"
            ));
            family.caller(&format!("complete c user=cfo decision={word}; complete b user=bob"));
            assert_eq!([family.state(), value(&family, "amount")], ["pay", paid], "{undo}");
        }
    }
}

#[test]
fn a_second_change_order_needs_its_own_yes() {
    for guard in ["+guarded=wanted", ""] {
        let text = format!(
            "start s -> m\nuser m who=max +guarded=amount -> b\nuser b who=bob +words=change -> y
            xor y -> d [= decision = \"change\"], pay default\nuser d who=ines -> c\nuser c who=cfo {guard} -> x
            xor x -> b [= decision = \"reject\"], k default\n{}\n{PAY}",
            script("k", "amount", "wanted", "m")
        );
        let mut family = Family::start(&text, IDLE);
        for (wanted, word) in [(500, "approve"), (9000, "reject")] {
            family.caller("complete m user=max; complete b user=bob decision=change");
            family.caller(&format!("complete d user=ines $wanted={wanted}"));
            assert_eq!(family.state(), "c");
            family.caller(&format!("complete c user=cfo decision={word}"));
        }
        family.caller("complete b user=bob");
        assert_eq!([family.state(), value(&family, "amount")], ["pay", "500"], "{guard}");
    }
}

/// Behind the CFO's yes, a script sets the amount. After a reject, the request goes on without it.
fn granting(guarded: &str, grant: &str) -> Family {
    let text = format!(
        "start s -> c\nuser c who=cfo +guarded={guarded} -> x
        xor x -> b [= decision = \"reject\"], k default\n{}\nuser b who=bob -> pay\n{PAY}",
        script("k", "amount", grant, "b")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=5 $extra=50; complete c user=cfo");
    family
}

#[test]
fn a_grant_that_adds_to_the_amount_is_given_once_or_not_at_all() {
    for way in ["replay", "straight_back"] {
        for (word, paid) in [("reject", "5"), ("approve", "55")] {
            let mut family = granting("extra", "amount + extra");
            family.caller(&format!("return b user=bob to=c resubmit={way}"));
            family.caller(&format!("complete c user=cfo decision={word}; complete b user=bob"));
            assert_eq!([family.state(), value(&family, "amount")], ["pay", paid], "{way}");
        }
    }
}

#[test]
fn a_guard_who_refuses_what_the_own_yes_has_granted_takes_it_back() {
    for (word, paid) in [("reject", "5"), ("approve", "50")] {
        let mut family = granting("amount,extra", "extra");
        family.caller(&format!("complete c user=cfo decision={word}; complete b user=bob"));
        assert_eq!([family.state(), value(&family, "amount")], ["pay", paid]);
    }
}

#[test]
fn a_sum_stays_if_what_it_has_added_is_cleared() {
    let text = format!(
        "start s -> c\nuser c who=cfo -> x\nxor x -> b [= decision = \"reject\"], k default
        {}\nuser b who=bob -> z\nuser z who=zed -> pay\n{PAY}",
        script("k", "amount", "amount + extra", "b")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=5 $extra=50; complete c user=cfo");
    family.caller("complete b user=bob $extra=0; return z user=zed to=c; complete c user=cfo");
    assert_eq!(value(&family, "amount"), "55");
}

#[test]
fn a_flag_for_later_lines_keeps_no_sum() {
    let text = format!(
        "start s -> c\nuser c who=cfo -> x\nxor x -> b [= decision = \"reject\"], k default\n{}
        user b who=bob -> y\nxor y -> pay [= urgent], z default\nuser z who=zed -> pay\n{PAY}",
        script("k", "amount", "amount + extra", "b")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=5 $extra=50 $urgent=true; complete c user=cfo");
    family.caller("complete b user=bob $urgent=false; return z user=zed to=c; complete c user=cfo");
    assert_eq!(value(&family, "amount"), "55");
}
