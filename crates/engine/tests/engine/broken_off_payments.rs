//! Nobody pays instead of a payment whose end is not known, and no rule says that money has moved.

use crate::derived_values::IDLE;
use crate::owed_people::says;
use crate::setbacks::{PAID, after, approved};

const HAND: &str = "user hand who=tom pays=true";
const TIMED: &str = "pay\njob pay pays=true -> e\nboundary t on=pay duration=PT1H";
const TIMES_OUT: &str = "activate pay lease=7200000; wait 3600000";

#[test]
fn nobody_pays_instead_of_a_worker_who_has_not_answered() {
    let inside = "p\nsub p -> e {\nstart ps -> pay\njob pay pays=true -> pe\nend pe\n}";
    for process in [
        format!(
            "pay\njob pay pays=true -> e\nboundary t on=pay duration=PT1H -> hand\n{HAND} -> e\nend e"
        ),
        format!("{inside}\nboundary t on=p duration=PT1H -> hand\n{HAND} -> e\nend e"),
        format!(
            "pay\njob pay pays=true -> e\nend e outcome=e
            sub p event {{\nstart ps duration=PT1H -> hand\n{HAND} -> pe\nend pe outcome=pe\n}}"
        ),
    ] {
        says(&after(&process, TIMES_OUT), PAID);
        assert!(after(&process, "wait 3600000").ends_with("hand"), "{process}");
    }
    let declined = format!(
        "pay\njob pay pays=true -> e\nboundary t on=pay error=E -> hand\n{HAND} -> e\nend e"
    );
    assert_eq!(after(&declined, "activate pay; error pay"), "hand");
}

#[test]
fn no_rule_says_that_a_person_has_paid_or_refunded() {
    let stops = |process: &str, acts: &str| {
        let mut family = approved(process, IDLE);
        family.caller(acts);
        let incidents = family.members[0].instance.incidents();
        incidents.values().any(|it| it.message.contains("the money has moved"))
    };
    let cashier = |rules: &str| format!("pay\nuser pay {rules} pays=true -> e\nend e");
    assert!(stops(&cashier("who=tom deadline=PT1H/pass"), "wait 3600000"));
    let nobody = format!("w\nuser w who=wil -> {}", cashier("who.groups=nobody +onEmpty=pass"));
    assert!(stops(&nobody, "person wil; complete w user=wil"));
    assert_eq!(after(&cashier("who=mia +dedupe=all"), "wait 0"), "pay");
    let refund = "pay\njob pay pays=true -> b\nboundary u on=pay compensate=refund
        user refund who=tom undoes deadline=PT1H/pass\nuser b who=bob -> e\nend e";
    let acts = "complete-job pay; return b user=bob to=a; wait 3600000";
    assert!(stops(refund, acts));
    let inside =
        "sub refund undoes {\nstart rs -> r\nuser r who=tom deadline=PT1H/pass -> re\nend re\n}";
    let in_sub = refund.replace("user refund who=tom undoes deadline=PT1H/pass", inside);
    assert!(stops(&in_sub, acts));
    assert!(!stops(&in_sub.replace("-> re\n", "-> back\njob back pays=true -> re\n"), acts));
    let mail = refund.replace(" pays=true", "");
    assert_eq!(after(&mail, acts), "a");
}

#[test]
fn a_deadline_may_lead_from_a_cashier_to_another() {
    let process = format!(
        "pay\nuser pay who=tim pays=true deadline=PT1H/line/late -> x
        xor x -> hand [= decision = \"late\"], e default\n{HAND} -> e\nend e"
    );
    assert_eq!(after(&process, "wait 3600000; complete hand user=tom"), "completed e");
    let both = process.replace("who=tim", "who=tim,tia +mode=all");
    says(&after(&both, "complete pay user=tim; wait 3600000"), PAID);
}

#[test]
fn a_cashier_has_paid_even_if_the_task_is_refused() {
    let process = format!(
        "pay\nuser pay who=tim,tia +mode=all pays=true deadline=PT1H/reject -> x
        xor x -> hand [= decision = \"reject\"], e default\n{HAND} -> e\nend e"
    );
    for refusal in ["wait 3600000", "complete pay user=tia decision=reject"] {
        says(&after(&process, &format!("complete pay user=tim; {refusal}")), PAID);
        assert_eq!(after(&process, refusal), "hand");
    }
}

#[test]
fn a_caller_knows_of_a_payment_without_an_answer() {
    let caller = format!(
        "c\nCALL\nflow c -> x\nxor x -> hand [= calledOutcome = \"late\"], e default\n{HAND} -> e\nend e"
    );
    let called = format!("start s -> {TIMED} -> late\nend e outcome=e\nend late outcome=late");
    for (acts, wanted) in [(TIMES_OUT, PAID), ("wait 3600000", "hand")] {
        let mut family = approved(&caller, &called);
        family.child(acts);
        says(&family.state(), wanted);
    }
}

#[test]
fn a_payment_that_is_to_be_undone_stops_the_next() {
    let process = format!(
        "{TIMED} -> hand\nboundary u on=pay compensate=refund\njob refund undoes\n{HAND} -> e\nend e
        policy compensate=interrupt"
    );
    says(&after(&process, TIMES_OUT), PAID);
}

#[test]
fn a_cashier_has_paid_even_if_a_timer_ends_the_task() {
    let process = format!(
        "pay\nuser pay who=tim,tia +mode=all pays=true -> e
        boundary t on=pay duration=PT1H -> hand\n{HAND} -> e\nend e"
    );
    says(&after(&process, "complete pay user=tim; wait 3600000"), PAID);
    assert_eq!(after(&process, "wait 3600000"), "hand");
}

#[test]
fn an_outside_signal_releases_a_payment_beside_one_without_an_answer() {
    let process = "f\nand f -> pay, g\njob pay pays=true -> e\nboundary t on=pay duration=PT1H -> e
        catch g signal=go -> fee\njob fee pays=true -> e\nend e";
    assert_eq!(after(process, &format!("{TIMES_OUT}; signal go")), "fee");
    let thrown = process.replace("PT1H -> e", "PT1H -> go\nthrow go signal=go here -> e");
    says(&after(&thrown, TIMES_OUT), PAID);
}

#[test]
fn a_skip_before_a_payment_does_not_settle_its_missing_answer() {
    let mut family = approved(&format!("{TIMED} -> pay\nend e"), IDLE);
    for _ in 0..2 {
        family.caller(TIMES_OUT);
        says(&family.state(), PAID);
        family.caller(&format!("mend #{} skip user=root groups=admin", family.incident()));
    }
}

#[test]
fn a_business_error_speaks_only_for_its_own_attempt() {
    let undone =
        "boundary u on=pay compensate=refund\njob refund undoes\npolicy compensate=interrupt";
    for (next, handler) in [("pay", ""), ("hand", ""), ("pay", undone)] {
        let process = format!(
            "pay\njob pay pays=true -> e\nboundary t on=pay error=E -> x\nend e\n{handler}
            xor x -> {next} [= true], hand default\n{HAND} -> e"
        );
        for lost in ["wait 60000", "fail-job pay"] {
            says(&after(&process, &format!("activate pay; {lost}; activate pay; error pay")), PAID);
        }
        assert_eq!(after(&process, "activate pay; wait 60000; error pay attempt=1"), next);
        let mail = process.replace("job pay pays=true", "job pay");
        assert_eq!(after(&mail, "activate pay; wait 60000; activate pay; error pay"), next);
    }
}

#[test]
fn a_business_error_does_not_settle_an_earlier_attempt_that_is_awaited() {
    let process = "f\nand f -> pay, b\njob pay pays=true -> e\nboundary u on=pay compensate=refund
        job refund undoes\nuser b who=bob back.outOfParallel=true -> e\nend e";
    for (meanwhile, stops) in [("wait 60000; activate pay", true), ("wait 0", false)] {
        let acts = format!(
            "activate pay; return b user=bob to=a siblings=cancel; {meanwhile}; error pay; complete a user=mia; complete b user=bob"
        );
        assert_eq!(after(process, &acts).contains(PAID), stops, "{meanwhile}");
    }
}
