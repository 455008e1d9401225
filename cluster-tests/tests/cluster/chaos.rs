//! Every fault once, and a test that is aimed at each bug that is planted below the engine.

use cluster_tests::chaos::{Deck, FAULTS, Fault, Plan, Run};
use cluster_tests::{Load, seed, server_binary, take_turn};
use planted::Bug;

/// An aimed test must find its bug within so many rounds.
const AIMED_ROUNDS_MAX: usize = 8;
/// Clusters that have the bug. One round may miss it.
const AIMED_CLUSTERS: usize = 2;
/// Clusters among which the faults are shared.
const CLUSTERS: usize = 4;

fn run(clusters: usize) -> Run {
    // If the server has to be built, that happens here and not in each round.
    server_binary();
    Run { program: env!("CARGO_BIN_EXE_chaos").into(), clusters }
}

#[test]
fn nothing_is_lost_doubled_or_stuck_under_each_fault() {
    if let Some(lack) = FAULTS.iter().find_map(Fault::lack) {
        lack.skip();
    }
    take_turn(Load::Alone);
    // A turned bit may be met only much later, in the middle of another fault. The tests of damage aim theirs.
    // Restores have a round of their own.
    let weights = [("bit-", 0), ("site-", 0), ("", 1)].map(|(family, it)| (family.to_owned(), it));
    let faults =
        Vec::from_iter(Deck::new(&weights, 0, 0).cards().iter().map(|it| Fault::named(it)));
    let deck = Deck::new(&weights, seed(), faults.len().div_ceil(CLUSTERS));
    let tally = run(CLUSTERS).all(deck.take(CLUSTERS), |_| true).unwrap();
    println!("{tally:?}");
    assert_eq!(tally.violations, [""; 0]);
    assert_eq!(tally.too_rare(), [""; 0], "too few of these were acknowledged");
    for fault in faults {
        let counts = if fault.is_possible() { &tally.faults } else { &tally.skipped };
        assert!(counts.contains_key(fault.name), "{} is not counted", fault.name);
    }
}

#[test]
fn a_restore_under_load_keeps_all_before_its_cut_and_nothing_behind_it() {
    take_turn(Load::Alone);
    let faults = ["site-rewound", "site-lost"].map(str::to_owned).into();
    let tally =
        run(1).one(Plan { seed: seed(), nodes: 3, faults, bug: None, growing: false }).unwrap();
    assert_eq!(tally.violations, [""; 0]);
    assert_eq!(tally.struck("site-"), 2);
}

#[test]
fn nothing_is_lost_or_doubled_while_the_cluster_grows_under_faults() {
    take_turn(Load::Alone);
    let faults = ["kill-leader", "link-one-way", "kill-two", "folder-wiped", "kill-cut-off-leader"];
    let faults = faults.map(str::to_owned).into();
    let plan = Plan { seed: seed(), nodes: 5, faults, bug: None, growing: true };
    let tally = run(1).one(plan).unwrap();
    println!("{tally:?}");
    assert_eq!(tally.violations, [""; 0]);
    assert_eq!(tally.orders.len(), 5, "each kind of order comes once");
    assert!(tally.moves > 0 && tally.added_partitions > 0);
}

#[test]
fn the_page_explains_each_fault_and_each_bug() {
    let page = include_str!("../../../docs/inside/reliability.md");
    for name in FAULTS.iter().map(|it| it.name).chain(Bug::ALL.iter().map(|it| it.name())) {
        assert!(page.contains(&format!("`{name}`")), "{name} is missing");
    }
}

/// The faults show one of the symptoms if the servers have the bug, and nothing if they have not.
fn aim(bug: Bug, nodes: usize, faults: &[&str], symptoms: &[&str]) {
    if let Some(lack) = faults.iter().find_map(|name| Fault::named(name).lack()) {
        return lack.skip();
    }
    take_turn(Load::Alone);
    let faults = faults.iter().map(|name| (*name).to_owned()).collect();
    let sound = Plan { seed: seed(), nodes, faults, bug: None, growing: false };
    let planted = Plan { bug: Some(bug.name().to_owned()), ..sound.clone() };
    let shows = |found: &[String]| found.iter().any(|it| symptoms.iter().any(|s| it.contains(s)));
    std::thread::scope(|scope| {
        let without = scope.spawn(|| run(1).one(sound));
        let plans = (planted.seed..).map(|seed| Plan { seed, ..planted.clone() });
        let with =
            run(AIMED_CLUSTERS).all(plans.take(AIMED_ROUNDS_MAX), |sum| !shows(&sum.violations));
        let with = with.unwrap();
        println!("{} after {} rounds: {:#?}", bug.name(), with.rounds, with.violations);
        assert_eq!(without.join().unwrap().unwrap().violations, [""; 0], "without the bug");
        assert!(shows(&with.violations), "none of {symptoms:?} was found");
    });
}

const LOST: &[&str] = &["acknowledged-kept", "start-kept"];
const STALE: &[&str] = &["no-stale-answer", "position-kept"];
/// The checker sees it, or the nodes notice it first.
const DIFFERS: &[&str] = &["replicas-equal", "REPLICA_DIFFERS"];

#[test]
fn a_log_without_fsync_loses_commands_in_a_power_cut() {
    aim(Bug::NoFsync, 1, &["power-cut-all"], LOST);
}

#[test]
fn forgotten_request_ids_let_a_repeat_act_twice() {
    aim(Bug::ForgottenRequestIds, 3, &["link-reset"], &["happened-once"]);
}

#[test]
fn an_answer_before_the_commit_is_lost_with_its_leader() {
    aim(Bug::AnswerBeforeCommit, 3, &["kill-cut-off-leader"; 2], LOST);
}

#[test]
fn a_local_read_is_stale_on_a_node_that_is_cut_off() {
    aim(Bug::StaleLocalRead, 3, &["link-delay", "link-deaf-leader"], STALE);
}

#[test]
fn an_applied_index_apart_from_its_rows_makes_a_killed_replica_differ() {
    aim(Bug::AppliedIndexApart, 3, &["kill-follower"; 2], DIFFERS);
}

#[test]
fn a_vote_after_a_wipe_elects_a_leader_that_lacks_commands() {
    // A node that has more than its new leader ends. Then there may be no majority left to ask.
    let symptoms = [LOST, &["the leader has lost some of it", "is appended behind a log"]].concat();
    aim(Bug::VoteAfterWipe, 3, &["folder-wiped-witness"], &symptoms);
}

#[test]
fn a_dispatch_without_its_record_comes_under_two_keys() {
    aim(Bug::DispatchWithoutRecord, 3, &[], &["one-key"]);
}

#[test]
fn a_snapshot_without_its_last_chunk_makes_a_wiped_replica_differ() {
    aim(Bug::SnapshotWithoutLastChunk, 3, &["folder-wiped"], DIFFERS);
}
