//! Returns, the moves of administrators, and rules that come or go while a request runs.

use super::{CFO, PAY, cases, last_check, place, run, started};
use crate::support::model;

const COMPANY: &str = "company id=cfo kind=approval when=amount~>~50000 roles=CFO";

fn chain(rule: &str) -> String {
    format!("{rule}\nstart s -> a\nuser a who=fay -> z\nuser z who=zed -> pay\n{PAY}")
}

/// The same with a payment that a person makes, so that the flow can be moved there.
fn chain_by_hand() -> String {
    chain(CFO).replace("job pay", "user pay who=cas pays=true")
}

#[test]
fn no_move_of_an_administrator_passes_a_rule() {
    let skip = "mend INCIDENT skip ADMIN";
    cases(
        &chain_by_hand(),
        &[
            ("reroute to=pay ADMIN", "pay: cfo broken"),
            ("reroute to=pay ADMIN; resolve INCIDENT", "pay: cfo broken"),
            (&format!("reroute to=pay ADMIN; {skip}"), "OPERATION_NOT_POSSIBLE pay: cfo broken"),
            ("reroute to=pay ADMIN; reroute to=a ADMIN", "a"),
            ("correct pay ADMIN", "pay: cfo broken"),
            ("complete a user=fay decision=reject; reopen pay ADMIN", "pay: cfo broken"),
        ],
    );
    let passed = "reroute to=z ADMIN; complete z user=zed";
    cases(
        &chain(CFO).replace("job pay", "task pay"),
        &[
            (passed, "e: cfo broken"),
            (&format!("{passed}; mend INCIDENT ADMIN"), "e: cfo broken"),
            (&format!("{passed}; {skip}"), "OPERATION_NOT_POSSIBLE e: cfo broken"),
            (
                &format!("{passed}; reroute to=a ADMIN; complete a user=fay; complete z user=zed"),
                "completed",
            ),
            (&format!("{passed}; terminate ADMIN"), "terminated"),
            ("correct e ADMIN", "terminated"),
        ],
    );
}

#[test]
fn an_approval_that_was_undone_or_given_for_less_does_not_count() {
    let back = "complete a user=fay; return z user=zed to=initiator resubmit=straight_back";
    let file = chain_by_hand().replace("who=fay", "who=fay +guarded=note");
    cases(
        &file,
        &[
            ("complete a user=fay; retract a user=fay; reroute to=pay ADMIN", "pay: cfo broken"),
            (
                "complete a user=fay; return z user=zed to=a; reroute to=pay ADMIN",
                "pay: cfo broken",
            ),
            (&format!("{back}; complete s user=ines; complete z user=zed"), "pay"),
            (
                &format!("{back}; complete s user=ines $amount=99000; complete z user=zed"),
                "pay: cfo broken",
            ),
        ],
    );
}

#[test]
fn a_migration_keeps_the_rules_and_the_payments_of_the_old_version() {
    let old = format!(
        "{CFO}\nstart s -> z\nuser z who=zed -> pay\nuser pay who=cas pays=true -> e\nend e"
    );
    let mut driver = started(&old);
    driver.library.family = vec![(driver.model.clone(), driver.instance.clone())];
    driver.migrate(model(&old.replace(CFO, "").replace(" pays=true", ""))).unwrap();
    assert_eq!(run(&mut driver, "complete z user=zed"), "pay: cfo broken");
}

#[test]
fn a_migration_does_not_free_a_payment_under_another_id() {
    let old = format!("{CFO}\nstart s -> z\nuser z who=zed -> pay\njob pay type=pay -> e\nend e");
    let mut driver = started(&old);
    driver.library.family = vec![(driver.model.clone(), driver.instance.clone())];
    let new = old.replace("pay\njob pay", "other\njob other pays=false");
    driver.migrate(model(&new)).unwrap();
    assert_eq!(run(&mut driver, "complete z user=zed"), "other: cfo broken");
}

#[test]
fn an_instance_stays_if_the_new_version_would_hide_something_from_a_rule() {
    let why_it_stays = |old: &str, new: &str, mapping: &[(&str, &str)]| {
        let mut driver = started(old);
        driver.library.next = Some(model(new));
        let mapping = mapping.iter().map(|it| (it.0.to_owned(), it.1.to_owned())).collect();
        let migration = engine::InstanceAction::Migrate(engine::Migration { version: 2, mapping });
        driver.govern(migration).err().map(|it| it.to_string()).unwrap_or_default()
    };
    let file = |rule: &str, id: &str, step: &str| {
        format!("{rule}\nstart s -> z\nuser z who=zed +guarded=amount -> {id}\n{step} -> e\nend e")
    };
    let named = file(&format!("{CFO} payments=pay"), "pay", "user pay who=cas");
    let marked = file(CFO, "pay", "job pay pays=true");
    for (old, step, is_mapped) in [
        (&named, "user other who=cas", true),
        (&named, "user other who=cas", false),
        (&marked, "job other pays=false", true),
        (&marked, "job other pays=false", false),
    ] {
        let mapping = if is_mapped { &[("pay", "other")][..] } else { &[] };
        let why = why_it_stays(old, &file("", "other", step), mapping);
        assert!(why.contains("pay waits for the rule cfo"), "{step}: {why}");
        let step = step.replace(" pays=false", "") + " pays=true";
        assert_eq!(why_it_stays(old, &file("", "other", &step), mapping), "", "{step}");
    }
    let renamed = file("", "pay", "job pay pays=true").replace("amount", "total");
    assert!(why_it_stays(&marked, &renamed, &[]).contains("the rule cfo reads amount"));
}

#[test]
fn a_first_rule_does_not_come_while_a_call_runs() {
    let caller = "start s -> c\ncall c of=child -> z\nuser z who=zed +guarded=amount -> e\nend e";
    let mut family = crate::one_account::Family::start(caller, "start s -> x\nuser x -> e\nend e");
    let refused =
        family.members[0].migrate(model(&format!("{CFO}\n{caller}"))).expect_err("it stays");
    assert!(refused.to_string().contains("a running call would not know"), "{refused}");
}

#[test]
fn the_incident_names_only_the_rules_that_still_stop_the_request() {
    let mut driver =
        started(&format!("{CFO}\nrule id=two kind=different_people\nstart s -> pay\n{PAY}"));
    let waiver = engine::InstanceAction::WaiveRule("cfo".into());
    driver.govern(waiver).unwrap();
    let told = Vec::from_iter(driver.instance.incidents().values().map(|it| &it.message));
    assert!(matches!(told[..], [it] if it.contains("two") && !it.contains("cfo")), "{told:?}");
}

#[test]
fn a_rule_of_the_company_holds_at_once_for_what_runs() {
    let decided = "complete a user=fay; complete z user=zed";
    let skipped = "reroute to=z ADMIN; complete z user=zed";
    cases(
        &chain(""),
        &[
            (&format!("{decided}; {COMPANY}; activate pay; complete-job pay"), "completed"),
            (&format!("{decided} $amount=95000; {COMPANY}; activate pay"), "pay: cfo broken"),
            (&format!("{skipped}; {COMPANY}; activate pay"), "pay: cfo broken"),
            (
                &format!(
                    "{skipped}; activate pay; {COMPANY}; comment text=hm ADMIN; complete-job pay"
                ),
                "e: cfo broken",
            ),
            (
                &format!("{COMPANY}; {skipped}; company; resolve INCIDENT; complete-job pay"),
                "completed",
            ),
        ],
    );
    let by_hand = "start s -> pay\nuser pay who=cas pays=true -> e\nend e";
    cases(
        by_hand,
        &[
            (&format!("{COMPANY}; complete pay user=cas"), "RULE_BROKEN pay"),
            (&format!("{COMPANY}; read pay user=cas"), "pay: cfo broken"),
            (
                &format!("{COMPANY}; waive cfo user=bob reason=old; complete pay user=cas"),
                "completed",
            ),
            (
                &format!("set $amount=5; {COMPANY}; complete pay user=cas $amount=90000"),
                "RULE_BROKEN pay",
            ),
        ],
    );
}

#[test]
fn a_waiver_holds_behind_a_decision_with_a_word() {
    let file = format!("{CFO}\nstart s -> a\nuser a who=ann -> pay\n{PAY}");
    let commands = "complete a user=ann decision=approve; waive cfo user=bob reason=so";
    cases(&file, &[(&format!("{commands}; complete-job pay"), "completed")]);
}

#[test]
fn a_waiver_ends_with_a_change_of_the_request_or_of_the_rule() {
    let file =
        "start s -> pay\nuser pay who=cas pays=true -> z\nuser z who=zed -> e\nend e".to_owned();
    let law = "company id=law kind=approval groups=law";
    let waived = format!("{law}; waive law user=bob reason=so; complete pay user=cas");
    cases(
        &file,
        &[
            (&format!("{waived}; complete z user=zed $amount=1"), "e: law broken"),
            (&format!("{waived}; company; {law},tax; complete z user=zed"), "e: law broken"),
        ],
    );
    let mut driver = started(&file);
    run(&mut driver, &format!("{waived}; complete z user=zed $note=1"));
    assert_eq!(
        (place(&driver), last_check(&driver)),
        ("completed".into(), vec!["law waived".into()])
    );
    assert_eq!(driver.instance.rule_waivers().count(), 1);
}

#[test]
fn who_is_asked_at_a_stop_may_reject() {
    for (last, node) in [
        (PAY, "pay"),
        ("task pay -> e\nend e", "e"),
        ("user pay who=cas pays=true -> e\nend e", "pay"),
    ] {
        let ask = format!("complete z user=zed; insert before={node} who=fay ADMIN");
        let file = format!("{CFO}\nstart s -> z\nuser z who=zed -> pay\n{last}");
        let approved = if node == "e" { "completed" } else { "pay" };
        cases(
            &file,
            &[
                (&format!("{ask}; complete {node} user=fay decision=reject"), "rejected"),
                (&format!("{ask}; complete {node} user=fay"), approved),
                (&format!("{ask}; return {node} user=fay to=z"), "z"),
            ],
        );
    }
}
