//! The search itself: it finds planted faults, tells them briefly, and loses nothing by skipping.

use std::sync::Arc;

use engine::search::{Bounds, Counterexample, Law, NotSearchable, search};
use engine::{DeployedDecision, Directory, Library, NoLibrary, Pick};
use planted::Lapse;

use super::processes::{Variant, variant};
use super::{bounds, cast, searched};
use crate::support::{model, script};

fn shortest(variant: &Variant, library: &dyn Library) -> Counterexample {
    let report = searched(variant, library, &["cy"], bounds(2));
    assert!(!report.is_complete);
    report.failures.into_iter().next().expect("a failure has stopped it")
}

/// Each fault with a process that has it, and the shortest sequence that shows it.
const PLANTED: [(Lapse, &str, &[&str]); 4] = [
    (
        Lapse::RefusalLost,
        "sequence",
        &["complete a user=ann decision=approve", "complete b user=bob decision=reject"],
    ),
    (
        Lapse::AnyWord,
        "sequence",
        &["complete a user=ann decision=approve", "complete b user=bob decision=perhaps"],
    ),
    (
        Lapse::ChangeUnnoticed,
        "sequence, guarded",
        &[
            "complete a user=ann decision=approve",
            "correct pay $amount=900 user=root groups=admin reason=search",
        ],
    ),
    (
        Lapse::OneVoteForAll,
        "all in order, with a deadline",
        &["complete v user=ann decision=approve"],
    ),
];

#[test]
fn a_planted_fault_is_found_and_its_shortest_sequence_can_be_replayed() {
    for (lapse, name, acts) in PLANTED {
        let variant = variant(name);
        let failure = planted::with(lapse, || shortest(&variant, &NoLibrary));
        println!("{lapse:?}\n{failure}");
        assert_eq!(failure.law, Law::LastCheckIsSilent, "{failure}");
        assert_eq!(failure.acts[0], "start by=ines $amount=100");
        assert_eq!(failure.acts[1..], *acts, "{lapse:?}");

        let printed = format!("{}\n---\n{failure}", variant.text);
        let driver = planted::with(lapse, || script::run(&printed, |_, _| {})).expect("a script");
        let codes = driver.instance.incidents().values().map(|it| it.code.as_str());
        assert_eq!(codes.collect::<Vec<_>>(), ["NOT_EARNED"], "{printed}");
    }
}

#[test]
fn with_a_planted_fault_the_last_check_stops_every_sequence_that_breaks_a_law() {
    for (lapse, name, _) in PLANTED {
        let all = Bounds { failures_max: usize::MAX, ..bounds(1) };
        let report = planted::with(lapse, || searched(&variant(name), &NoLibrary, &["cy"], all));
        assert!(report.is_complete);
        for failure in report.failures {
            assert_eq!(failure.law, Law::LastCheckIsSilent, "{lapse:?}\n{failure}");
        }
    }
}

/// A cluster in which a node of release 0.1.0 still runs. It can't write that a debt was waived.
struct OldLevel;

impl Library for OldLevel {
    fn definition(&self, _: &str, _: &Pick) -> Option<u32> {
        None
    }

    fn decision(&self, _: &str, _: &Pick) -> Option<DeployedDecision> {
        None
    }

    fn directory(&self) -> Arc<Directory> {
        Arc::default()
    }

    fn level(&self) -> u32 {
        1
    }
}

#[test]
fn the_oracle_misses_a_waiver_that_the_trace_does_not_name() {
    let failure = shortest(&variant("sequence"), &OldLevel);
    assert_eq!(
        failure.to_string(),
        "# NobodyIsOwed: pay goes out, but a has not approved\n\
         start by=ines $amount=100\n\
         correct pay user=root groups=admin reason=search\n"
    );
}

#[test]
fn skipping_what_was_seen_loses_no_state() {
    for name in ["sequence, guarded", "fork", "vote, guarded", "call"] {
        let skipping = Bounds { acts_max: 5, ..bounds(1) };
        let [few, all] = [skipping, Bounds { skips_seen: false, ..skipping }]
            .map(|bounds| searched(&variant(name), &NoLibrary, &["cy"], bounds));
        assert_eq!(few.states, all.states, "{name}");
        let acts = [few, all].map(|it| it.carried_out.values().sum::<u64>());
        assert!(acts[0] < acts[1], "{name}: nothing was skipped");
    }
}

#[test]
fn what_the_laws_do_not_cover_is_named() {
    let refused = |model| search(&model, &[], &NoLibrary, &cast(&[]), bounds(0)).unwrap_err();
    assert_eq!(
        refused(model("start s -> a\nuser a groups=law -> e\nend e")).to_string(),
        "a of test can't be searched: the laws do not cover other people than named voters"
    );
    assert_eq!(refused(variant("call").model), NotSearchable::CalledIsMissing("called".into()));
}

#[test]
fn a_search_that_is_cut_short_says_so() {
    let short = Bounds { states_max: 10, ..bounds(1) };
    assert!(!searched(&variant("sequence"), &NoLibrary, &[], short).is_complete);
    assert!(searched(&variant("sequence"), &NoLibrary, &[], bounds(0)).is_complete);
}
