//! A short set of seeds, and the planted bugs that the simulation must find.

use std::process::Command;

use planted::Bug;

/// Runs the simulation. Returns whether it found nothing, and what it printed.
fn simulate(bug: Option<Bug>, arguments: &str) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_simulation"));
    command.args(arguments.split(' ')).env_remove(planted::VARIABLE);
    command.envs(bug.map(|bug| (planted::VARIABLE, bug.name())));
    let output = command.output().unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

/// The value in a row of the table.
fn row<'a>(table: &'a str, name: &str) -> &'a str {
    let found = table.lines().find_map(|line| line.strip_prefix(&format!("| {name} | ")));
    found.unwrap_or_else(|| panic!("no row `{name}` in\n{table}")).trim_end_matches(" |")
}

/// Looks for a bug. The first seed that fails must name one of these violations. Returns the output.
fn finds(bug: Bug, seeds: u64, violations: &[&str]) -> String {
    let (is_clean, output) = simulate(Some(bug), &format!("--from 1 --seeds {seeds}"));
    let is_named = violations.iter().any(|it| output.contains(&format!("`: {it}: ")));
    assert!(!is_clean && is_named, "{bug:?} is not found as {violations:?}:\n{output}");
    output
}

#[test]
fn the_cluster_keeps_its_promises_under_faults() {
    let (is_clean, output) = simulate(None, "--from 1 --seeds 5");
    assert!(is_clean, "{output}");
    let names = [
        "packets lost",
        "snapshots received",
        "commands with unknown outcome",
        "facts about effects",
        "facts about waived debts",
        "growth: partitions moved",
        "growth: replicas dropped",
        "growth: partitions added",
        "growth: starts sent to a later home",
    ];
    for name in names {
        assert_ne!(row(&output, name), "0");
    }
    assert!(output.matches("| fault: ").count() >= 10, "too few kinds of faults:\n{output}");
}

#[test]
#[ignore = "long"]
fn long_replicas_move_and_partitions_are_added_under_faults() {
    let (is_clean, output) = simulate(None, "--growth --from 1 --seeds 40");
    assert!(is_clean, "{output}");
    for name in ["nodes added", "nodes removed", "replicas opened above a floor", "signals heard"] {
        assert_ne!(row(&output, &format!("growth: {name}")), "0");
    }
}

#[test]
fn the_ledger_of_a_third_party_equals_the_outcomes_under_faults_and_after_a_restore() {
    let (is_clean, output) = simulate(None, "--payments --from 1 --seeds 3");
    assert!(is_clean, "{output}");
    assert_eq!(row(&output, "restores"), "3");
}

#[test]
fn each_law_of_the_third_party_finds_its_lapse() {
    let lapses = [
        ("answer-not-awaited", "WrongLedger"),
        ("key-without-data", "WrongKey"),
        ("undoing-untold", "WrongCopy"),
    ];
    for (lapse, violation) in lapses {
        let (_, output) =
            simulate(None, &format!("--payments --lapse {lapse} --from 1 --seeds 10"));
        assert!(output.contains(&format!("`: {violation}: ")), "{lapse} is not found:\n{output}");
    }
}

#[test]
fn a_seed_repeats_exactly_and_another_one_differs() {
    let digest = |seed| row(&simulate(None, &format!("--seed {seed}")).1, "digest").to_owned();
    // This seed moves replicas and adds partitions.
    let first = digest(12);
    assert_eq!(digest(12), first);
    assert_ne!(digest(11), first);
}

#[test]
fn a_lost_token_is_found_and_the_printed_command_repeats_the_failure() {
    let output = finds(Bug::TokenLostOnReturn, 3, &["Stuck"]);
    let printed = output.split_once("`simulation ").unwrap().1.split_once('`').unwrap().0;
    let (_, again) = simulate(Some(Bug::TokenLostOnReturn), printed);
    assert_eq!(row(&again, "digest"), row(&output, "digest"));
    assert_eq!(again.split_once("\n- ").unwrap().1, output.split_once("\n- ").unwrap().1);
}

#[test]
fn a_double_join_is_found() {
    finds(Bug::DoubleJoin, 1, &["WrongJoin"]);
}

#[test]
fn an_early_timer_is_found() {
    finds(Bug::EarlyTimer, 1, &["EarlyTimer"]);
}

/// The two bugs that are missing here lie in code of the server that the simulation does not run.
#[test]
fn the_bugs_of_the_store_and_of_the_actors_are_found() {
    finds(Bug::NoFsync, 20, &["NodeStopped", "Lost"]);
    finds(Bug::ForgottenRequestIds, 20, &["Doubled"]);
    finds(Bug::AnswerBeforeCommit, 20, &["Lost", "StaleRead", "Doubled"]);
    finds(Bug::AppliedIndexApart, 20, &["Diverged", "NodeStopped"]);
    finds(Bug::DispatchWithoutRecord, 1, &["WrongKey"]);
    finds(Bug::SnapshotWithoutLastChunk, 20, &["Diverged", "NodeStopped"]);
}
