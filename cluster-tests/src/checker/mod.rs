//! Compares what clients saw with what the replicas have at the end, and the replicas with each
//! other. It knows the history and the traces, and nothing of the engine.
//!
//! A stored history can be checked again.

mod operations;
mod times;
mod traces;
mod replay;
mod handlers;
mod losses;
mod replicas;
mod growth;

#[cfg(test)]
mod tests;

use bpmn::Definition;

pub use self::growth::{FeedFact, check_feeds, check_names};
pub use self::handlers::check as check_handlers;
pub use self::losses::without_losses;
pub use self::times::check as check_times;
use crate::history::{Kind, Line, Op, Res};
use crate::replicas::Replica;

/// Something that must never happen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// Stable name of the rule.
    pub rule: &'static str,
    /// What was found.
    pub what: String,
}

/// An operation with its result.
#[derive(Debug, Clone)]
pub(crate) struct Done<'a> {
    pub(crate) line: u64,
    pub(crate) invoked_at: u64,
    pub(crate) op: &'a Op,
    pub(crate) end: End<'a>,
}

/// The result of an operation, as its client saw it.
#[derive(Debug, Clone)]
pub(crate) enum End<'a> {
    /// It was acknowledged at this time.
    Ok(&'a Res, u64),
    /// It was refused.
    Refused,
    /// The outcome is unknown.
    Open,
}

/// Returns every violation. `finished` says that every instance should have ended.
#[must_use]
pub fn check(
    history: &[Line],
    replicas: &[Replica],
    definition: &Definition,
    finished: bool,
) -> Vec<Violation> {
    // A repeat gets an old answer, so it stays out of the checks of the order.
    let (repeats, done): (Vec<_>, Vec<_>) = losses::kept(operations_of(history), history)
        .into_iter()
        .partition(|it| matches!(it.op, Op::Repeat { .. }));
    let mut violations = replicas::equal(replicas);
    let Some(replica) = replicas.first() else { return violations };
    let instances = &replica.instances;
    violations.extend(operations::starts(&done, instances));
    violations.extend(operations::tasks(&done, instances));
    violations.extend(operations::jobs(&done, instances));
    violations.extend(operations::comments(&done, instances));
    violations.extend(operations::repeats(&repeats, &done));
    violations.extend(times::versions(&done, instances));
    violations.extend(times::order(&done, instances));
    violations.extend(times::positions(&done));
    for (key, view) in instances {
        violations.extend(traces::check(*key, view, definition, finished));
        violations.extend(replay::check(*key, view, definition));
    }
    violations
}

/// Finds the answer of each request in the history.
fn operations_of(history: &[Line]) -> Vec<Done<'_>> {
    let mut ends: std::collections::BTreeMap<u64, &Line> = std::collections::BTreeMap::new();
    for line in history {
        if let Some(of) = line.of {
            ends.insert(of, line);
        }
    }
    let invoked = history.iter().filter(|line| line.kind == Kind::Invoke);
    invoked
        .filter_map(|line| {
            let op = line.op.as_ref()?;
            let end = match ends.get(&line.n) {
                Some(Line { kind: Kind::Ok, res: Some(res), t, .. }) => End::Ok(res, *t),
                Some(Line { kind: Kind::Fail, .. }) => End::Refused,
                Some(_) | None => End::Open,
            };
            Some(Done { line: line.n, invoked_at: line.t, op, end })
        })
        .collect()
}

pub(crate) fn violation(rule: &'static str, what: impl Into<String>) -> Violation {
    Violation { rule, what: what.into() }
}
