//! Effects across calls and migrations. The golden scripts have the cases of one instance.

use engine::{DispatchEvent, Event, Instance, InstanceAction, Migration, Step};
use serde_json::Value as Json;

use crate::one_account::Family;
use crate::support::{Driver, model, script};

const REFUND: &str = "boundary u on=pay compensate=refund\njob refund undoes";
const PAYS: &str = "start s -> pay\njob pay -> e
    boundary u on=pay compensate=refund\njob refund undoes\nend e";
const PAYS_AND_ASKS: &str = "start s -> pay\njob pay -> x
    boundary u on=pay compensate=refund\njob refund undoes\nuser x -> e\nend e";
const CALLER: &str = "start s -> a\nuser a -> c\nCALL\nflow c -> b\nuser b -> e\nend e";
const ADMIN: &str = "user=root groups=admin reason=r";

/// A family whose called instance has the lease of its payment.
fn paying(policy: &str, called: &'static str) -> Family {
    let mut family = Family::start(&format!("policy compensate={policy}\n{CALLER}"), called);
    family.caller("complete a");
    family.child("activate pay");
    family
}

/// The codes of the warnings about effects that a command has printed.
fn codes(printed: &str) -> Vec<&str> {
    let warnings = printed.lines().filter_map(|it| it.strip_prefix("~ EFFECT_")?.split_once(':'));
    warnings.map(|(code, _)| code).collect()
}

fn first_child(family: &Family) -> &Instance {
    &family.members[1].instance
}

#[test]
fn a_return_over_an_ended_call_refunds_its_payment() {
    let mut family = paying("", PAYS);
    family.child("complete-job pay");
    let back = "return b to=a reason=r resubmit=straight_back $amount=90000";
    let plan = family.caller(&format!("{back} dry"));
    assert_eq!(codes(&plan), ["UNDONE"], "{plan}");
    assert!(plan.contains("the work of pay (key"), "{plan}");
    assert!(first_child(&family).is_over());

    assert_eq!(codes(&family.caller(back)), ["UNDONE"]);
    assert!(family.child("sees refund").contains(r#"with {"amount":100,"#));
    assert!(!first_child(&family).is_over());
    family.child("complete-job refund");
    assert!(first_child(&family).is_over());
    assert_eq!(family.members[1].outcome(), Some("e"));
    // The way straight back would pass the payment that is gone.
    family.caller("complete a");
    assert_eq!(family.state(), "c");
}

#[test]
fn a_called_payment_without_a_handler_is_named() {
    let mut family = paying("all", "start s -> pay\njob pay -> e\nend e");
    family.child("complete-job pay");
    assert_eq!(codes(&family.caller("return b to=a reason=r resubmit=straight_back")), ["STAYS"]);
    family.caller("complete a");
    assert_eq!(family.state(), "b");
    assert_eq!(codes(&family.caller("withdraw user=ines")), ["STAYS"]);
    assert!(first_child(&family).is_over());
}

#[test]
fn a_repeated_call_names_the_payment_of_each_instance() {
    for (runs, wanted) in [(3, 3), (12, 11)] {
        let call = format!(
            "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
             </extensionElements><multiInstanceLoopCharacteristics><loopCardinality>{runs}\
             </loopCardinality></multiInstanceLoopCharacteristics></callActivity>"
        );
        let called = "start s -> pay\njob pay -> e\nend e";
        let mut family = Family::start(&CALLER.replace("CALL", &call), called);
        family.caller("complete a");
        (1..=runs).for_each(|at| drop(family.run(at, "complete-job pay")));
        let told = family.caller("return b to=a reason=r");
        assert_eq!(codes(&told), vec!["STAYS"; wanted], "{told}");
        assert_eq!(told.contains("pay in 2 more instances"), runs == 12, "{told}");
    }
}

#[test]
fn a_call_that_is_made_again_after_a_restore_names_the_same_operations() {
    let caller = "start s -> a\nuser a -> c\nCALL\nflow c -> b\nuser b -> c";
    let called = "start s -> x\nuser x -> pay\nflow pay -> e\nend e
        <serviceTask id=\"pay\" quorate:endpoint=\"erp\"/>";
    let mut family = Family::start(caller, called);
    let pay = |family: &mut Family, task: &str| {
        family.caller(&format!("complete {task}"));
        family.child("complete x; answer pay");
        let sent = family.members.last().unwrap().events.iter().find_map(|it| match it {
            Event::Dispatch(DispatchEvent::Opened(it)) => it.request.parse::<Json>().ok(),
            _ => None,
        });
        ["event_key", "operation_key"].map(|name| sent.as_ref().unwrap()[name].clone())
    };
    let backup = (family.members[0].instance.clone(), family.members[0].events.clone());
    let lost = pay(&mut family, "a");
    (family.members[0].instance, family.members[0].events) = backup;
    let (again, next) = (pay(&mut family, "a"), pay(&mut family, "b"));
    assert_ne!(lost[0], again[0]);
    assert_eq!(lost[1], again[1]);
    assert_ne!(again[1], next[1]);
}

#[test]
fn the_handler_of_a_call_undoes_it_alone() {
    let caller = format!("{CALLER}\nboundary v on=c compensate=whole\njob whole undoes");
    let mut family = Family::start(&caller, PAYS);
    family.caller("complete a");
    family.child("complete-job pay");
    assert_eq!(codes(&family.caller("return b to=a reason=r")), ["UNDONE"]);
    assert_eq!(family.state(), "a, whole");
    assert!(first_child(&family).is_over());
}

#[test]
fn the_file_of_the_caller_says_what_its_end_does_to_a_called_payment() {
    for called in [PAYS, PAYS_AND_ASKS] {
        for is_answered in [false, true] {
            for (policy, wanted) in [("withdraw", "UNDONE"), ("void", "STAYS")] {
                let mut family = paying(policy, called);
                if is_answered {
                    family.child("complete-job pay");
                }
                assert_eq!(codes(&family.caller("withdraw user=ines")), [wanted], "{called}");
                if wanted == "UNDONE" {
                    let answer = if is_answered { "" } else { "complete-job pay; " };
                    family.child(&format!("{answer}complete-job refund"));
                }
                assert!(first_child(&family).is_over(), "{called}");
            }
        }
    }
}

#[test]
fn a_refusal_in_a_called_instance_names_the_payment_of_its_caller() {
    for (policy, wanted, nodes) in [("reject", "UNDONE", "refund"), ("void", "STAYS", "")] {
        let caller = format!(
            "policy compensate={policy}\nstart s -> pay\njob pay -> c\n{REFUND}
            CALL\nflow c -> e\nend e"
        );
        let mut family = Family::start(&caller, "start s -> x\nuser x -> e\nend e");
        family.caller("complete-job pay");
        assert_eq!(codes(&family.child("complete x decision=reject")), [wanted]);
        assert_eq!(family.members[0].nodes().concat(), nodes);
    }
}

#[test]
fn a_reopened_caller_misses_what_its_end_has_undone() {
    let mut family = paying("terminate", PAYS);
    family.child("complete-job pay");
    family.caller(&format!("terminate {ADMIN}"));
    family.child("complete-job refund");
    assert_eq!(codes(&family.caller(&format!("reopen b {ADMIN}"))), ["MISSING"]);
}

#[test]
fn a_suspended_caller_holds_its_called_instance() {
    let mut family = paying("", PAYS_AND_ASKS);
    family.caller(&format!("suspend {ADMIN}"));
    assert!(family.child("complete-job pay").starts_with("! INSTANCE_SUSPENDED"));
    assert!(family.child(&format!("resume {ADMIN}")).contains("its caller is suspended"));
    family.caller(&format!("resume {ADMIN}"));
    assert!(family.child("complete-job pay").ends_with("= x\n"));

    family.child("suspend user=olga groups=admin");
    family.caller(&format!("suspend {ADMIN}; resume {ADMIN}"));
    assert_eq!(first_child(&family).suspension().map(|it| it.by.as_str()), Some("olga"));
}

#[test]
fn a_call_that_begins_in_a_suspension_is_held_from_its_start() {
    let mut family = Family::start(CALLER, PAYS);
    family.caller(&format!("suspend {ADMIN}"));
    family.delivers = false;
    family.caller(&format!("correct c {ADMIN}"));
    assert!(family.deliver());
    assert!(first_child(&family).suspension().is_some());
    family.delivers = true;
    family.caller(&format!("resume {ADMIN}"));
    assert!(first_child(&family).suspension().is_none());
}

#[test]
fn a_migration_names_the_payment_that_it_would_repeat() {
    let paid = || {
        let mut driver = Driver::started("start s -> pay\njob pay -> b\nuser b -> e\nend e", &[]);
        script::carry_out(&mut driver, &["complete-job", "pay"]).unwrap();
        driver
    };
    let named = |step: Step| -> Vec<String> {
        let stays = step.warnings.into_iter().filter(|it| it.code == "EFFECT_STAYS");
        stays.filter_map(|it| it.node).collect()
    };
    for (next, wanted) in [
        ("start s -> pay\njob pay -> b\nuser b -> z\nuser z -> e\nend e", vec![]),
        ("start s -> b\nuser b -> pay\njob pay -> e\nend e", vec!["pay"]),
        ("start s -> b\nuser b -> remit\njob remit -> e\nend e", vec!["pay"]),
    ] {
        assert_eq!(named(paid().migrate(model(next)).unwrap()), wanted, "{next}");
    }
}

/// An instance whose payment has got another id since it was made.
pub(crate) fn paid_and_renamed() -> Driver {
    let text = format!("start s -> a\nuser a -> pay\njob pay -> b\n{REFUND}\nuser b -> e\nend e");
    let mut driver = Driver::started(&text, &[]);
    driver.complete("a", &[]).unwrap();
    script::carry_out(&mut driver, &["complete-job", "pay"]).unwrap();
    driver.library.next = Some(model(&text.replace("pay", "remit")));
    let mapping = [("pay".to_owned(), "remit".to_owned())].into();
    driver.govern(InstanceAction::Migrate(Migration { version: 2, mapping })).unwrap();
    driver
}

#[test]
fn a_refund_names_the_key_that_the_worker_got_before_a_migration() {
    let mut earlier = Driver::started("start s -> a\nuser a -> pay\njob pay -> e\nend e", &[]);
    earlier.complete("a", &[]).unwrap();
    let key = earlier.instance.job_key(None, "pay", earlier.open("pay").unwrap()).unwrap();

    let mut driver = paid_and_renamed();
    script::carry_out(&mut driver, &["return", "b", "to=a", "reason=r"]).unwrap();
    let seen = script::carry_out(&mut driver, &["sees", "refund"]).unwrap();
    assert!(seen.contains(&format!(r#""key":"{key}","node":"remit""#)), "{seen}");
}
