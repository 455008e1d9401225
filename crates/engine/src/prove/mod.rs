//! Searches a process for a request that breaks a rule, stops, or passes without a person.
//!
//! The real [`crate::step`] plays every act, and a rule counts as broken when the last check stops a
//! request for it. The search is pure and gives the same report every time. Its caller runs it in
//! slices, and has the clock.
//!
//! Today comes first. Then follow the days on which an absence brings a new kind of people, without detours.

mod report;
mod stage;
mod values;
mod people;
mod acts;
mod world;
mod print;
mod findings;
mod bits;
mod states;
mod search;

use std::collections::BTreeSet;

pub use self::report::*;

use self::search::Search;
use self::stage::{Ground, Stage};
use crate::command::DefinitionRef;
use crate::key::Millis;
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;

/// A proof that is under way.
pub struct Prover<'a> {
    today: Search<'a>,
    bounds: ProofBounds,
    /// When an absence begins or ends, and whose it is. The last is searched next.
    days: Vec<(Millis, String)>,
    later: Option<Search<'a>>,
    /// What those days have shown. A trial plays today, so it could not show their cases.
    gaps: BTreeSet<ProofGap>,
}

impl<'a> Prover<'a> {
    /// Reads the process, its rules and the directory. The rules are those of the file and of the company.
    #[must_use]
    pub fn new(
        process: (&'a Model, DefinitionRef),
        library: &'a dyn Library,
        now: Millis,
        limits: &'a Limits,
        bounds: ProofBounds,
    ) -> Self {
        let stage = Stage::new(Ground::new(process, library, now, limits));
        let days = people::other_days(&stage.ground, &stage.cast);
        Self { today: Search::new(stage, bounds), bounds, days, later: None, gaps: BTreeSet::new() }
    }

    /// Goes on for about so many steps of the engine. True if it is over: nothing is left, or its memory is full.
    pub fn advance(&mut self, steps: u64) -> bool {
        if !self.today.advance(steps) {
            return false;
        }
        let Some((day, absent)) = self.days.last().filter(|_| self.today.is_done()) else {
            return true;
        };
        let later = self.later.get_or_insert_with(|| {
            let Ground { model, definition, library, limits, .. } = &self.today.stage.ground;
            let ground = Ground::new((model, definition.clone()), *library, *day, limits);
            Search::new(Stage::new(ground), ProofBounds { detours_max: 0, ..self.bounds })
        });
        if later.advance(steps) {
            let (known, found) = (self.today.report(None), later.report(None));
            let is_new = |it: &ProofFinding| {
                let is_same = |to: &ProofFinding| {
                    (to.kind, &to.rule) == (it.kind, &it.rule)
                        && (it.rule.is_some() || to.node == it.node)
                };
                it.kind != FindingKind::Unreached && !known.findings.iter().any(is_same)
            };
            self.gaps.extend(found.findings.into_iter().filter(is_new).map(|it| ProofGap {
                kind: GapKind::Absence,
                node: Some(it.node),
                detail: Some(absent.clone()),
            }));
            self.gaps.extend(found.gaps);
            self.later = None;
            self.days.pop();
        }
        self.days.is_empty()
    }

    /// How far it has come.
    #[must_use]
    pub fn progress(&self) -> ProofProgress {
        let today = self.today.progress();
        ProofProgress { waiting: today.waiting + self.days.len(), ..today }
    }

    /// What is known now. If the search has not come to its end, `cut` says why; by default it is the time.
    #[must_use]
    pub fn report(&self, cut: Option<GapKind>) -> ProofReport {
        let mut report = self.today.report(cut);
        let is_cut = self.today.is_done() && !self.days.is_empty();
        let cut = ProofGap { kind: cut.unwrap_or(GapKind::Time), node: None, detail: None };
        let gaps = report.gaps.drain(..).chain(self.gaps.clone()).chain(is_cut.then_some(cut));
        report.gaps = BTreeSet::from_iter(gaps).into_iter().collect();
        let verdicts =
            report.rules.iter_mut().map(|it| &mut it.verdict).chain([&mut report.verdict]);
        for verdict in verdicts.filter(|it| **it == ProofVerdict::Holds && !report.gaps.is_empty())
        {
            *verdict = ProofVerdict::NotFinished;
        }
        report
    }
}
