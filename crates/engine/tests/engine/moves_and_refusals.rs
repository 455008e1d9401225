//! An administrator's move to before a node does not end its refusal without saying so.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const ADMIN: &str = "user=root groups=admin reason=r";
const PAY: &str = "job pay pays=true -> e\nend e";

#[test]
fn a_guard_that_has_refused_is_left_out_only_for_another_value() {
    let process = format!(
        "start s -> a\nuser a who=mia -> x\nxor x -> pay [= urgent = true or amount < 50], c default
        user c who=cfo +guarded=amount -> pay\n{PAY}"
    );
    for (change, is_paid) in [("$urgent=true", false), ("$amount=10", true)] {
        let mut family = Family::start(&process, IDLE);
        family.members[0].may_stop = true;
        family.caller("complete a user=mia; complete c user=cfo decision=reject");
        family.caller(&format!("reopen a {ADMIN}; complete a user=mia {change}"));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
        says(&family.state(), if is_paid { "pay" } else { "it has refused and was left out" });
    }
}

#[test]
fn a_reopening_names_the_added_approver_whose_reject_it_drops() {
    let process = format!("start s -> a\nuser a who=mia -> c\nuser c who=cfo -> pay\n{PAY}");
    for (to, is_named) in [("a", true), ("c", false)] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=mia; add c user=cfo who=cy at=after; complete c user=cfo");
        let printed =
            family.caller(&format!("complete c user=cy decision=reject; reopen {to} {ADMIN}"));
        assert_eq!(printed.contains("waived: cy was added at c"), is_named, "{printed}");
    }
}

#[test]
fn a_reopening_that_waives_a_refusal_is_not_stopped_for_it() {
    let fork =
        "and p -> c, b\nuser c who=cfo +guarded=amount -> j\nuser b who=bob -> j\nand j -> pay";
    let sub = "sub p -> pay {\nstart ps -> c\nuser c who=cfo +guarded=amount -> b\nuser b who=bob -> pe\nend pe\n}";
    for inside in [fork, sub] {
        let mut family = Family::start(&format!("start s -> p\n{inside}\n{PAY}"), IDLE);
        let printed =
            family.caller(&format!("complete c user=cfo decision=reject; reopen b {ADMIN}"));
        says(&printed, "after its refusal, nobody will be asked at c");
        family.caller("complete b user=bob");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_terminate_end_does_not_wait_for_a_guard_that_a_move_has_waived() {
    let process =
        "start s -> f\nand f -> c, b\nuser c who=cfo +guarded=amount -> e\nuser b who=bob -> t
        end t terminate outcome=approved\nend e outcome=paid";
    for moves in ["reroute to=b ADMIN", "terminate ADMIN; reopen b ADMIN"] {
        let mut family = Family::start(process, IDLE);
        family.caller("complete c user=cfo; set $amount=900");
        says(&family.caller(&moves.replace("ADMIN", ADMIN)), "nobody will be asked at c");
        family.caller("complete b user=bob");
        assert_eq!(family.state(), "completed approved");
    }
}
