//! A payment needs its guards wherever the flow leads behind it, and whoever pays changes nothing that they guard.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const CFO: &str = "start s -> w\nuser w who=cfo +guarded=amount";
const CASHIER: &str = "user pay who=al pays=true";

fn approved(rest: &str) -> Family {
    let mut family = Family::start(&format!("{CFO} -> {rest}"), IDLE);
    family.caller("complete w user=cfo $more=true");
    family
}

#[test]
fn a_payment_that_no_end_follows_needs_its_guard() {
    for rest in [
        "x\nxor x -> a [= more], e default\nuser a who=al -> pay\njob pay pays=true -> w\nend e",
        "a\nuser a who=al -> pay\njob pay pays=true -> t\ntimer t duration=P30D -> w",
        "a\nuser a who=al -> pay\njob pay pays=true -> t\ntimer t duration=P30D -> a",
        "a\nuser a who=al -> pay\njob pay -> t\ntimer t duration=P30D -> a",
    ] {
        for (sent, wanted) in [("$amount=900", "w"), ("$note=1", "pay")] {
            let mut family = approved(rest);
            family.caller(&format!("complete a user=al {sent}"));
            assert_eq!(family.state(), wanted, "{rest}");
        }
    }
}

#[test]
fn whoever_pays_changes_no_guarded_value_wherever_the_lines_lead() {
    for rest in [
        "pay\nPAY -> x\nxor x -> w [= more], e default\nend e",
        "pay\nPAY -> t\ntimer t duration=P30D -> w",
        "pay\nPAY -> x\nxor x -> no [= amount > 500], e default\nend e outcome=paid\nend no outcome=no rejected",
        "f\nand f -> pay, n\nPAY -> j\nuser n who=nia -> j\nand j -> e\nend e",
    ] {
        let mut family = approved(&rest.replace("PAY", CASHIER));
        says(&family.caller("complete pay user=al $amount=900"), "FIELD_NOT_ALLOWED");
        assert!(!family.caller("complete pay user=al $note=1").starts_with('!'), "{rest}");
    }
}

#[test]
fn going_back_to_the_task_that_has_paid_does_not_open_it() {
    let admin = "user=root groups=admin reason=r";
    for back in [
        "return b user=bob to=pay",
        "complete b user=bob decision=reject",
        &format!("reroute to=pay {admin}"),
        &format!("terminate {admin}; reopen pay {admin}"),
    ] {
        let rest = format!("pay\n{CASHIER} -> b\nuser b who=bob +onReject=previous -> e\nend e");
        let mut family = approved(&rest);
        family.members[0].may_stop = true;
        family.caller(&format!("complete pay user=al; {back}"));
        says(&family.state(), "pay may have paid before, and nothing has undone that");
        family.caller(&format!("mend #{} skip {admin}; complete pay user=al", family.incident()));
        assert_eq!(family.state(), "b", "{back}");
    }
}

#[test]
fn a_guard_that_another_invoice_has_only_come_to_frees_no_payment() {
    let process = "start s -> r\nuser r who=ines -> e\nend e outcome=closed\nboundary m on=r message=m keep -> x
        xor x -> w [= amount > 1000], b default\nuser w who=cfo +guarded=amount -> b
        user b who=bob -> pay\njob pay pays=true -> paid\nend paid outcome=paid";
    for (second, is_stopped) in [(9000, true), (200, false)] {
        let mut family = Family::start(process, IDLE);
        family.members[0].may_stop = true;
        family.caller(&format!("message m; message m $amount={second}; complete #9 user=bob"));
        assert_eq!(family.state().contains("amount has changed since x"), is_stopped);
        assert_eq!(family.members[0].instance.incidents().len(), usize::from(is_stopped));
    }
}

#[test]
fn a_sub_process_that_a_timer_begins_anew_does_not_pay_again() {
    let mut family = approved(
        "p\nsub p -> e {\nstart ps -> pay\njob pay pays=true -> b\nuser b who=bob -> pe\nend pe\n}
        boundary t on=p duration=PT1H -> p\nend e",
    );
    family.members[0].may_stop = true;
    family.caller("complete-job pay; wait 3600000");
    says(&family.state(), "pay may have paid before, and nothing has undone that");
}

#[test]
fn the_only_end_approves_whatever_its_name() {
    for (outcome, wanted) in
        [("ordered", "w was to be asked again"), ("cancelled", "completed cancelled")]
    {
        let process = format!(
            "start s -> f\nand f -> w, b\nuser w who=cfo +guarded=amount\nuser b who=bob -> t\nend t terminate outcome={outcome}"
        );
        let mut family = Family::start(&process, IDLE);
        family.members[0].may_stop = true;
        family.caller("complete w user=cfo; complete b user=bob $amount=900");
        says(&family.state(), wanted);
    }
}
