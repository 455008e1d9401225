//! A run: rounds side by side, each in a process and in namespaces of its own.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Mutex;

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;

use super::faults::{FAULTS, Fault};
use super::growth;
use super::machine::Need;
use super::round::{Plan, Tally};

/// Deals plans. Every fault comes as often as its weight says before any comes more often.
#[derive(Debug, Clone)]
pub struct Deck {
    cards: Vec<&'static str>,
    left: Vec<&'static str>,
    /// Seed of the next round.
    seed: u64,
    faults_per_round: usize,
    /// One of so many rounds grows; none if it is 0.
    growing_every: u64,
}

impl Deck {
    /// A fault has the weight of the first entry with which its name begins.
    #[must_use]
    pub fn new(weights: &[(String, usize)], seed: u64, faults_per_round: usize) -> Self {
        let weight = |name: &str| weights.iter().find(|it| name.starts_with(&it.0)).map(|it| it.1);
        let cards = FAULTS.iter().flat_map(|it| vec![it.name; weight(it.name).unwrap_or(0)]);
        Self { cards: cards.collect(), left: Vec::new(), seed, faults_per_round, growing_every: 0 }
    }

    /// The same, but one of so many rounds is a growing one.
    #[must_use]
    pub fn growing_every(self, rounds: u64) -> Self {
        Self { growing_every: rounds, ..self }
    }

    /// The names of its faults.
    #[must_use]
    pub fn cards(&self) -> &[&'static str] {
        &self.cards
    }
}

impl Iterator for Deck {
    type Item = Plan;

    fn next(&mut self) -> Option<Plan> {
        let seed = self.seed;
        self.seed += 1;
        let mut faults = Vec::new();
        for _ in 0..self.faults_per_round {
            if self.left.is_empty() {
                self.left.clone_from(&self.cards);
                self.left.shuffle(&mut StdRng::seed_from_u64(seed));
            }
            faults.push(self.left.pop()?.to_owned());
        }
        let growing = seed.checked_rem(self.growing_every) == Some(0);
        let nodes = if growing { *growth::NODES.start() } else { 3 };
        Some(Plan { seed, nodes, faults, bug: None, growing })
    }
}

/// How rounds are run.
#[derive(Debug)]
pub struct Run {
    /// The program `chaos`.
    pub program: PathBuf,
    /// Number of rounds that run at the same time.
    pub clusters: usize,
}

impl Run {
    /// Runs plans until there is none, or `goes_on` says no. That sees the sum after each round.
    ///
    /// # Errors
    /// If a round broke off without a result. This says nothing about the servers.
    pub fn all(
        &self,
        plans: impl Iterator<Item = Plan> + Send,
        goes_on: impl FnMut(&Tally) -> bool + Send,
    ) -> Result<Tally, String> {
        let shared = Mutex::new((Some(plans), goes_on, Tally::default()));
        let lock = || shared.lock().expect("nobody panics while holding it");
        let next = || lock().0.as_mut()?.next();
        let rounds = || {
            while let Some(plan) = next() {
                let result = self.one(plan);
                let (plans, goes_on, sum) = &mut *lock();
                result.iter().for_each(|tally| sum.add(tally));
                if result.is_err() || !goes_on(sum) {
                    *plans = None;
                }
                result?;
            }
            Ok::<(), String>(())
        };
        std::thread::scope(|scope| {
            let threads: Vec<_> = (0..self.clusters).map(|_| scope.spawn(rounds)).collect();
            threads.into_iter().try_for_each(|it| it.join().expect("no thread panics"))
        })?;
        Ok(lock().2.clone())
    }

    /// Runs the faults of a plan that this machine allows, and counts the others.
    ///
    /// # Errors
    /// As [`Run::all`].
    pub fn one(&self, mut plan: Plan) -> Result<Tally, String> {
        let mut tally = Tally::default();
        for name in plan.faults.extract_if(.., |name| !Fault::named(name).is_possible()) {
            *tally.skipped.entry(name).or_default() += 1;
        }
        let text = serde_json::to_string(&plan).expect("it is plain data");
        let mut command = Command::new("unshare");
        command.args(plan.needs(Need::Mounts).then_some("--mount"));
        command.args(plan.needs(Need::Networks).then_some("--net"));
        command.arg(&self.program).args(["inside", &text]).stderr(Stdio::inherit());
        let output = command.output().map_err(|error| format!("unshare can't be run: {error}"))?;
        let broke_off = |_| format!("the round {text} broke off with {}", output.status);
        tally.add(&serde_json::from_slice(&output.stdout).map_err(broke_off)?);
        if !tally.violations.is_empty() && plan.bug.is_none() {
            eprintln!("{:#?}\nrun it again: chaos round '{text}'", tally.violations);
        }
        Ok(tally)
    }
}
