//! A migration names each decision that it forgets, and each task that it keeps from being asked.

use engine::{ActOnInstance, BackEvent, Command, Event, InstanceAction, Migration, Operator, Step};

use crate::support::{Driver, model, script};

const ROW: &str =
    "start s -> a\nuser a who=ann -> b\nuser b who=bob -> c\nuser c who=carl -> e\nend e";
const AT_B: &str = "start by=ines $amount=5\ncomplete a user=ann";

/// The warnings `WAIVED` of a migration, as `node: message`. Its plan must give the same, and its
/// facts must name as many debts.
fn waived(old: &str, commands: &str, new: &str) -> Vec<String> {
    let mut driver = script::run(&format!("{old}\n---\n{commands}\n"), |_, _| {}).expect("it runs");
    driver.library.next = Some(model(new));
    let planned = Command::Govern(ActOnInstance {
        operator: Operator { user: "root".into(), groups: vec![engine::ADMIN_GROUP.into()] },
        action: InstanceAction::Migrate(Migration { version: 2, mapping: Default::default() }),
        reason: Some("a new version".into()),
        expected_version: None,
        dry_run: true,
    });
    let Driver { model: file, library, instance, now, limits, .. } = &driver;
    let plan = engine::step(file, library, instance, &planned, *now, limits).expect("a plan");
    let Step { warnings, events, .. } = driver.migrate(model(new)).expect("it is migrated");
    assert_eq!(plan.warnings, warnings);
    let waived = warnings.into_iter().filter(|it| it.code == "WAIVED");
    let debts = events.iter().map(|event| match event {
        Event::Back(BackEvent::DebtsWaived(it)) => it.debts.len(),
        _ => 0,
    });
    assert_eq!(debts.sum::<usize>(), waived.clone().count());
    waived.map(|it| format!("{}: {}", it.node.expect("it names a node"), it.message)).collect()
}

#[test]
fn a_new_task_that_is_still_to_come_waives_nothing() {
    let new = ROW.replace("bob -> c", "bob -> cfo\nuser cfo who=cfo -> c");
    assert_eq!(waived(ROW, AT_B, &new), [""; 0]);
}

#[test]
fn a_task_that_was_still_to_come_is_named() {
    let new = ROW.replace("c\nuser c who=carl -> ", "");
    assert_eq!(waived(ROW, AT_B, &new), ["c: c was still to come, and is not asked any more"]);
}

#[test]
fn a_forgotten_decision_and_a_new_task_in_its_place_are_named() {
    let new = ROW.replace("-> a\nuser a who=ann", "-> law\nuser law who=lea");
    let told = [
        "a: the decision of ann at a is forgotten",
        "law: the instance has passed the place of law, which is not asked",
    ];
    assert_eq!(waived(ROW, AT_B, &new), told);
}

#[test]
fn a_task_that_moves_behind_the_instance_is_named_once_with_its_temporary_step() {
    let new = "start s -> a\nuser a who=ann -> c\nuser c who=carl -> b\nuser b who=bob -> e\nend e";
    let commands = format!("{AT_B}\ninsert before=c who=cfo user=bob");
    let told = [
        "c: c was still to come, and is not asked any more",
        "c: the temporary step of cfo at c is not reached any more",
    ];
    assert_eq!(waived(ROW, &commands, new), told);
}

#[test]
fn a_new_task_is_named_only_on_the_way_that_was_taken() {
    let old =
        "start s -> x\nxor x -> big [= amount > 100], b default\nuser big -> b\nuser b -> e\nend e";
    let start = "start by=ines $amount=5";
    let not_taken = old.replace(
        "x -> big [= amount > 100], b default",
        "x -> cfo [= amount > 100], b default\nuser cfo -> big",
    );
    assert_eq!(waived(old, start, &not_taken), [""; 0]);
    let taken = old.replace("b default", "cfo default\nuser cfo -> b");
    assert_eq!(waived(old, start, &taken).len(), 1);
    let lower = not_taken.replace("100", "1");
    assert_eq!(waived(old, start, &lower).len(), 2, "the new condition may lead to both");
}

#[test]
fn a_line_back_does_not_hide_a_passed_task() {
    let old =
        ROW.replace("carl -> e", "carl -> g\nxor g -> a [= decision = \"reject\"], e default");
    let new = old.replace("ann -> b", "ann -> law\nuser law who=lea -> b");
    let told = ["law: the instance has passed the place of law, which is not asked"];
    assert_eq!(waived(&old, AT_B, &new), told);
    let second_round = format!("{AT_B}\ncomplete b user=bob\ncomplete c user=carl decision=reject");
    assert_eq!(waived(&old, &second_round, &new), [""; 0], "it comes by there again");
}

#[test]
fn a_new_task_in_a_branch_that_waits_at_its_join_is_named() {
    let old = "start s -> f\nand f -> law, fin\nuser law -> seal\nuser seal -> j\nuser fin -> j\nand j -> e\nend e";
    let new = old.replace("law -> seal", "law -> cfo\nuser cfo -> seal");
    assert_eq!(waived(old, "start\ncomplete law\ncomplete seal", &new).len(), 1);
    assert_eq!(waived(old, "start\ncomplete fin", &new), [""; 0]);
}

#[test]
fn a_guard_is_named_if_the_new_version_lacks_what_has_left_it_out() {
    let rest = "user a who=cfo +guarded=amount -> b\nuser b who=bob -> e\nend e";
    let flagged = |id: &str| {
        let script = crate::computed_values::computes(id, "big", "amount > 1000");
        format!("start s -> {id}\n{script}\nflow {id} -> x\nxor x -> a [= big], b default\n{rest}")
    };
    let start = "start by=ines $amount=5";
    let told =
        ["a: the new version lacks what has left out a, so a change can't lead there any more"];
    assert_eq!(waived(&flagged("t"), start, &flagged("t")), [""; 0]);
    assert_eq!(waived(&flagged("t"), start, &flagged("renamed")), told);
    let skipped =
        format!("start s -> a\n{}", rest.replace("+guarded", "+autoSkip==amount~<~1000 +guarded"));
    let gated = format!("start s -> x\nxor x -> a [= amount > 1000], b default\n{rest}");
    assert_eq!(waived(&skipped, start, &gated), told);
    let labelled = flagged("t").replace("[= big]", "[= amount > 1000]");
    assert_eq!(waived(&labelled, start, &gated), [""; 0]);
}

#[test]
fn a_guard_is_named_if_the_new_version_lacks_what_has_cut_it_off() {
    let rest = "user a who=cfo +guarded=amount -> b\nuser b who=bob -> e\nend e";
    let told =
        ["a: the new version lacks what has left out a, so a change can't lead there any more"];
    let late = "start by=ines $amount=5\nwait 3600001";
    for (first, host) in [("start s -> a", "a"), ("start s -> m\nuser m -> a", "m")] {
        let plain = format!("{first}\n{rest}");
        let timed = format!("{plain}\nboundary t on={host} duration=PT1H -> b");
        assert_eq!(waived(&timed, late, &timed), [""; 0]);
        assert_eq!(waived(&timed, late, &plain), told, "{timed}");
    }
}
