//! Searches all sequences of acts on small processes. See `docs/inside/reliability.md`.

mod processes;
mod findings;
mod sequences;
mod ledger;

use std::collections::BTreeSet;

use engine::search::{Bounds, Cast, Explored, search};
use engine::{Library, NoLibrary};

use self::processes::{CALLS, FORKS, JOINS, LOOPS, Process, SEQUENCES, VOTES, Variant};
use crate::support::variables;

/// Each of the five families has to bring its fifth. The joins come on top.
const STATES_MIN: usize = 200_000 / 5;
const LONG_STATES_MIN: usize = 20_000_000 / 5;

const EVERYBODY: &[&str] = &["ann", "bob", "cy"];

fn cast(others: &[&str]) -> Cast {
    let amounts = vec![variables(&["amount=100"]), variables(&["amount=900"])];
    Cast {
        initiator: "ines".into(),
        administrator: "root".into(),
        others: others.iter().map(|it| (*it).to_owned()).collect(),
        starts: amounts.clone(),
        changes: amounts,
        words: ["rejected", "不批准", "return", "perhaps"].map(str::to_owned).into(),
    }
}

fn bounds(detours_max: u8) -> Bounds {
    Bounds { acts_max: 24, detours_max, states_max: usize::MAX, failures_max: 1, skips_seen: true }
}

fn searched(variant: &Variant, library: &dyn Library, others: &[&str], bounds: Bounds) -> Explored {
    search(&variant.model, &variant.called, library, &cast(others), bounds).expect("it is covered")
}

/// Searches a process in which no law may be broken.
fn sound(variant: &Variant, others: &[&str], bounds: Bounds) -> Explored {
    let report = searched(variant, &NoLibrary, others, bounds);
    if let Some(failure) = report.failures.first() {
        panic!("{} breaks a law:\n{}\n---\n{failure}", variant.name, variant.text);
    }
    let Explored { states, depth, approvals, .. } = report;
    println!("{}, {} detours: {states} states, depth {depth}", variant.name, bounds.detours_max);
    assert!(approvals > 0, "{} was never approved, so no law was tried", variant.name);
    report
}

/// Two detours in the first processes of a family, until it has its states, and one in the others.
/// Returns the kinds of acts that the engine has carried out.
fn family(processes: &[Process]) -> BTreeSet<&'static str> {
    let (mut states, mut kinds) = (0, BTreeSet::new());
    for variant in processes.iter().flat_map(Process::variants) {
        let (others, detours) = if states < STATES_MIN { (&["cy"][..], 2) } else { (EVERYBODY, 1) };
        let report = sound(&variant, others, bounds(detours));
        states += report.states;
        kinds.extend(report.carried_out.into_keys());
    }
    assert!(states >= STATES_MIN, "only {states} states");
    kinds
}

#[test]
fn a_sequence_approves_only_what_was_earned() {
    let carried_out = family(SEQUENCES);
    let wanted = "approve, approve and change, reject, submit, return, retract, transfer, delegate, \
        give back, give back and change, add approver, remove approver, insert step, remove step, \
        withdraw, deadline, do job, do job and change, echo, fail job, set variables, reroute, \
        correct, reopen, reassign, retry, mend";
    let missing: Vec<&str> = wanted.split(", ").filter(|it| !carried_out.contains(it)).collect();
    assert!(missing.is_empty(), "the engine has refused each of these: {missing:?}");
}

#[test]
fn a_fork_approves_only_what_was_earned() {
    assert!(family(FORKS).contains("other word"));
}

#[test]
fn joins_in_stages_approve_only_what_was_earned() {
    for variant in JOINS.iter().flat_map(Process::variants) {
        sound(&variant, &["cy"], bounds(1));
    }
}

#[test]
fn a_vote_approves_only_what_was_earned() {
    assert!(family(VOTES).contains("deadline"));
}

#[test]
fn a_call_approves_only_what_was_earned() {
    assert!(family(CALLS).contains("deliver"));
}

#[test]
fn a_loop_approves_only_what_was_earned() {
    assert!(family(LOOPS).contains("submit"));
}

/// Two detours in each process of a family. Then three, in one after the other, until the family has
/// its states. A process counts with its larger search only.
fn long_family(processes: &[Process]) {
    let variants: Vec<Variant> = processes.iter().flat_map(Process::variants).collect();
    let mut states: Vec<usize> =
        variants.iter().map(|it| sound(it, EVERYBODY, bounds(2)).states).collect();
    for (place, variant) in variants.iter().enumerate() {
        let others = states.iter().sum::<usize>() - states[place];
        let states_max = LONG_STATES_MIN.saturating_sub(others).max(STATES_MIN);
        let deeper = Bounds { states_max, ..bounds(3) };
        states[place] = states[place].max(sound(variant, &["cy"], deeper).states);
        if states.iter().sum::<usize>() >= LONG_STATES_MIN {
            return;
        }
    }
    panic!("only {states:?} states");
}

#[test]
#[ignore = "millions of states"]
fn long_search_of_sequences() {
    long_family(SEQUENCES);
}

#[test]
#[ignore = "millions of states"]
fn long_search_of_forks() {
    long_family(FORKS);
}

#[test]
#[ignore = "millions of states"]
fn long_search_of_votes() {
    long_family(VOTES);
}

#[test]
#[ignore = "millions of states"]
fn long_search_of_calls() {
    long_family(CALLS);
}

#[test]
#[ignore = "millions of states"]
fn long_search_of_loops() {
    long_family(LOOPS);
}
