//! A drawn line back switches no guard off: neither the lines of the next round, nor work on the way back.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

pub(crate) const CFO: &str = "user a who=cfo +guarded=amount";
const PAY: &str = "job pay -> e\nend e";
const REJECTED: &str = "[= decision = \"reject\"]";
/// Finance sends the request back, and the initiator makes it 90,000.
const RAISED: &str = "complete f user=fin decision=reject; complete d user=ines $amount=90000";

pub(crate) fn state_after(process: &str, acts: &str) -> String {
    let mut family = Family::start(process, IDLE);
    let printed = family.caller(acts);
    assert!(!printed.starts_with('!'), "{printed}");
    family.state()
}

/// Finance may be asked before or after the CFO.
fn state_once_finance_agrees(process: &str, acts: &str) -> String {
    match state_after(process, acts) {
        state if state == "f" => state_after(process, &format!("{acts}; complete f user=fin")),
        state => state,
    }
}

/// Finance decides at `f`, and its reject leads back to the draft.
fn with_draft(between: &str) -> String {
    format!(
        "start s -> d\nuser d assignee=ines -> x\n{between}
        user f assignee=fin -> y\nxor y -> d {REJECTED}, pay default\n{PAY}"
    )
}

#[test]
fn the_lines_of_a_loop_in_another_branch_leave_the_guard_on() {
    let process = format!(
        "start s -> k\nand k -> a, x\n{CFO} -> j
        xor x -> b [= amount > 500000], f default\nuser b assignee=bob -> y\nuser f assignee=fin -> y
        xor y -> d {REJECTED}, j default\nuser d assignee=ines -> x\nand j -> pay\n{PAY}"
    );
    let acts = format!("complete a user=cfo; {RAISED}; complete f user=fin");
    assert!(!state_after(&process, &acts).contains("pay"));
    assert_eq!(state_after(&process, &format!("{acts}; complete a user=cfo")), "pay");
}

#[test]
fn lines_that_spare_somebody_a_second_round_do_not_approve_a_new_amount() {
    for (line, flag) in [
        ("amount > 50 and decisions.a != \"approve\"", ""),
        ("amount > 50 and seen != true", " $seen=true"),
    ] {
        let process = with_draft(&format!("xor x -> a [= {line}], f default\n{CFO} -> f"));
        let first = format!("complete d user=ines; complete a user=cfo{flag}");
        assert_eq!(
            state_once_finance_agrees(&process, &format!("{first}; {RAISED}")),
            "a",
            "{line}"
        );
    }
}

#[test]
fn a_flag_that_is_guarded_or_entered_does_not_approve_a_new_amount() {
    for line in ["seen", "seen or amount = 0"] {
        let lines = format!("xor x -> f [= {line}], a default\nuser a who=cfo +guarded=* -> f");
        let acts = "complete d user=ines $seen=false; complete a user=cfo; \
            complete f user=fin decision=reject $seen=true; complete d user=ines $amount=90000";
        assert_eq!(state_once_finance_agrees(&with_draft(&lines), acts), "a", "{line}");
    }
    let lines = format!("xor x -> f [= seen = true], a default\n{CFO} -> f");
    let acts = format!("complete d user=ines; complete a user=cfo; {RAISED} $seen=true");
    assert_eq!(state_once_finance_agrees(&with_draft(&lines), &acts), "a");
}

#[test]
fn a_tier_that_the_new_amount_does_not_reach_is_not_asked_again() {
    let lowered = "complete d user=ines; complete a user=cfo; complete f user=fin decision=reject; \
        complete d user=ines $amount=40";
    for line in ["amount > 50", "amount > 50 and decisions.a != \"approve\""] {
        let process = with_draft(&format!("xor x -> a [= {line}], f default\n{CFO} -> f"));
        for (last, wanted) in [("", "pay"), (" $amount=30", "pay"), (" $amount=90000", "a")] {
            let acts = format!("{lowered}; complete f user=fin{last}");
            assert_eq!(state_after(&process, &acts), wanted, "{line}{last}");
        }
    }
}

#[test]
fn the_tiers_may_be_lines_of_the_draft_itself() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a [= amount > 5000], f default\n{CFO} -> f
        user f assignee=fin -> y\nxor y -> d {REJECTED}, pay default\n{PAY}"
    );
    let acts = "complete d user=ines $amount=90000; complete a user=cfo; \
        complete f user=fin decision=reject; complete d user=ines $amount=100; complete f user=fin";
    assert_eq!(state_after(&process, acts), "pay");
}

#[test]
fn a_request_of_another_kind_goes_to_the_tiers_of_that_kind() {
    let kinds = format!(
        "xor x -> t [= kind = 2], a default\n{CFO} -> f
        xor t -> b [= amount > 50], f default\nuser b who=bob +guarded=amount -> f"
    );
    let acts = format!(
        "complete d user=ines $kind=1; complete a user=cfo; {RAISED} $kind=2; \
         complete b user=bob; complete f user=fin"
    );
    assert_eq!(state_after(&with_draft(&kinds), &acts), "pay");
}

#[test]
fn work_before_the_tiers_of_the_next_round_asks_nobody_of_the_last() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> check\njob check -> x
        xor x -> a [= amount > 50], f default\n{CFO} -> f
        user f assignee=fin -> y\nxor y -> d {REJECTED}, pay default\n{PAY}"
    );
    let acts = "complete d user=ines; complete-job check; complete a user=cfo; \
        complete f user=fin decision=reject; complete d user=ines $amount=40; complete-job check";
    assert_eq!(state_after(&process, acts), "f");
}

/// The CFO, the node `c`, and finance, whose reject leads through a correction to `back`.
fn confirmed(node: &str, back: &str) -> String {
    format!(
        "start s -> a\n{CFO} -> c\n{node}\nuser f assignee=fin -> y
        xor y -> d {REJECTED}, e default\nuser d assignee=ines -> {back}\nend e"
    )
}

#[test]
fn a_payment_on_the_way_back_does_not_go_out_with_another_amount() {
    let marked = "job c -> f\n<serviceTask id='again' quorate:jobType='again' quorate:pays='true'/>
        flow again -> f";
    for (node, back) in [("job c -> f", "c"), (marked, "again")] {
        let mut family = Family::start(&confirmed(node, back), IDLE);
        let printed = family.caller(&format!("complete a user=cfo; complete-job c; {RAISED}"));
        says(&printed, "! FIELD_NOT_ALLOWED");
        family.caller("complete d user=ines");
        assert_eq!(family.state(), back);
    }
}

#[test]
fn a_later_line_back_to_the_guard_frees_no_payment() {
    let node = format!("job c -> l\nuser l assignee=lea -> z\nxor z -> a {REJECTED}, f default");
    let mut family = Family::start(&confirmed(&node, "c"), IDLE);
    let acts = format!("complete a user=cfo; complete-job c; complete l user=lea; {RAISED}");
    says(&family.caller(&acts), "! FIELD_NOT_ALLOWED");
}

#[test]
fn work_that_says_that_it_does_not_pay_holds_no_correction_up() {
    let mail = "<serviceTask id='c' quorate:jobType='c' quorate:pays='false'/>\nflow c -> f";
    let acts = format!("complete a user=cfo; complete-job c; {RAISED}; complete-job c");
    assert_eq!(state_after(&confirmed(mail, "c"), &acts), "a");
}

#[test]
fn a_first_payment_on_the_way_back_waits_for_the_guard() {
    let process = confirmed("xor c -> pay [= advance = true], f default\njob pay -> f", "c");
    let acts = format!("complete a user=cfo; {RAISED} $advance=true");
    assert_eq!(state_after(&process, &acts), "a");
    assert_eq!(state_after(&process, &format!("{acts}; complete a user=cfo")), "pay");
}

#[test]
fn a_called_process_pays_no_other_amount_in_the_second_round() {
    let called = "start s -> b\nuser b assignee=bob -> pay\njob pay -> e\nend e";
    let mut family = Family::start(&confirmed("CALL\nflow c -> f", "c"), called);
    family.caller("complete a user=cfo");
    family.child("complete b user=bob; complete-job pay");
    family.caller("complete f user=fin decision=reject; complete d user=ines");
    says(&family.child("complete b user=bob $amount=90000"), "! FIELD_NOT_ALLOWED");
}

#[test]
fn a_called_correction_may_change_the_amount_and_send_its_mail() {
    let caller = format!(
        "start s -> a\n{CFO} -> f\nuser f assignee=fin -> y\nxor y -> c {REJECTED}, pay default
        CALL\nflow c -> f\n{PAY}"
    );
    let called = "start s -> d\nuser d assignee=ines -> mail\njob mail -> e\nend e";
    let mut family = Family::start(&caller, called);
    family.caller("complete a user=cfo; complete f user=fin decision=reject");
    family.child("complete d user=ines $amount=90000; complete-job mail");
    assert_eq!(family.state(), "a");
}

pub(crate) const CASHIER: &str = "<userTask id='c' quorate:assignee='hal' quorate:pays='true'/>";

#[test]
fn a_cashier_waits_for_the_guard_after_an_earlier_reject() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\n{CFO} -> x\nxor x -> d {REJECTED}, b default
        user b assignee=bob -> c\n{CASHIER}\nflow c -> y\nxor y -> d {REJECTED}, e default\nend e"
    );
    let acts = "complete d user=ines; complete a user=cfo decision=reject; complete d user=ines; \
        complete a user=cfo; complete b user=bob $amount=90000";
    assert_eq!(state_after(&process, acts), "a");
}

#[test]
fn a_cashier_on_the_way_back_pays_no_other_amount() {
    let mut family = Family::start(&confirmed(&format!("{CASHIER}\nflow c -> f"), "c"), IDLE);
    says(
        &family.caller(&format!("complete a user=cfo; complete c user=hal; {RAISED}")),
        "! FIELD_NOT_ALLOWED",
    );
}

#[test]
fn a_reroute_to_where_the_token_is_sets_its_variables() {
    let process = format!("start s -> a\n{CFO} -> b\nuser b assignee=bob -> pay\n{PAY}");
    let reroute = "complete a user=cfo; reroute from=b to=b user=root groups=admin reason=r";
    assert_eq!(state_after(&process, &format!("{reroute} $amount=100")), "b");
    assert_eq!(state_after(&process, &format!("{reroute} $amount=90000")), "a");
}

#[test]
fn lines_do_not_read_the_approval_of_a_tier_that_the_new_amount_leaves_out() {
    let tiers = "xor x -> a [= amount > 1000], m default\nuser m who=mia +guarded=amount -> g";
    let either = "[= decisions.a = \"approve\" or decisions.m = \"approve\"]";
    let first = "complete d user=ines; complete m user=mia";

    let lines =
        format!("{tiers}\n{CFO} -> g\nxor g -> f {either}, no default\nend no outcome=no rejected");
    let process = with_draft(&lines).replace("end e", "end e outcome=e");
    let again = format!("{first}; {RAISED}; complete a user=cfo");
    assert_eq!(state_after(&process, &format!("{again} decision=reject")), "rejected no");
    assert_eq!(state_after(&process, &format!("{again}; complete f user=fin")), "pay");

    let lines =
        format!("{}\n{CFO} -> f\nxor g -> f {either}, a default", tiers.replace("-> a", "-> g"));
    assert_eq!(state_after(&with_draft(&lines), &format!("{first}; {RAISED}")), "a");
}

#[test]
fn a_loop_that_runs_out_of_rounds_keeps_its_last_refusal() {
    let process = |behind: &str| {
        format!(
            "start s -> p\nsub p -> {behind} {{\n<standardLoopCharacteristics loopMaximum=\"2\">\
             <loopCondition>= decision = \"reject\"</loopCondition></standardLoopCharacteristics>
             start ps -> a\n{CFO} -> x\nxor x -> mail [= decision = \"reject\"], pe default
             job mail -> pe\nend pe\n}}\njob pay pays=true -> e\nend e"
        )
    };
    let to_ceo =
        process("y") + "\nxor y -> b [= decision = \"reject\"], pay default\nuser b who=ceo -> pay";
    let reject = "complete a user=cfo decision=reject; complete-job mail";
    for (process, last, wanted) in [
        (process("pay"), reject, "rejected a"),
        (process("pay"), "complete a user=cfo", "pay"),
        (to_ceo, reject, "b"),
    ] {
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller(&format!("{reject}; {last}"));
        assert_eq!(family.state(), wanted);
    }
}
