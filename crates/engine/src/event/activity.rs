//! Facts about activities that do their work inside the instance: sub-processes, loops and decisions.

use bpmn::ElementIndex;
use expr::Value;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about activities.
    Activity(ActivityEvent) {
        SubProcessOpened(SubProcessOpened at activity),
        SubProcessCompleted(SubProcessCompleted at activity),
        LoopOpened(LoopOpened at activity),
        LoopRunDone(LoopRunDone at activity),
        LoopPaused(LoopPaused at activity),
        LoopContinued(LoopContinued at activity),
        LoopCompleted(LoopCompleted at activity),
        RunAdded(RunAdded at activity),
        DecisionEvaluated(DecisionEvaluated),
        Cancelled(ActivityCancelled at activity),
    }
}

/// A sub-process opened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SubProcessOpened {
    /// Its activity.
    pub activity: LocalId,
    /// Its branch.
    pub branch: LocalId,
    /// Its element.
    pub element: ElementIndex,
    /// When it happened.
    pub at: Millis,
}

/// A sub-process completed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SubProcessCompleted {
    /// Its activity.
    pub activity: LocalId,
}

/// A multi-instance activity or standard loop opened. Its region visit follows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopOpened {
    /// Its activity.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// Its element.
    pub element: ElementIndex,
    /// How often it runs.
    pub plan: LoopPlan,
    /// When it happened.
    pub at: Millis,
}

/// A run of a loop is over.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopRunDone {
    /// The loop's activity.
    pub activity: LocalId,
    /// Which run, from 0.
    pub index: u32,
    /// Its result for the output collection. None if the loop has no such collection.
    pub output: Option<Value>,
}

/// A loop has made as many runs as one step may make. More will follow.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopPaused {
    /// The loop's activity.
    pub activity: LocalId,
    /// When it goes on. This is at once.
    pub due: Millis,
}

/// A paused loop goes on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopContinued {
    /// The loop's activity.
    pub activity: LocalId,
}

/// A loop has ended: all its runs have, or its completion condition is true.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopCompleted {
    /// Its activity.
    pub activity: LocalId,
}

/// A parallel multi-instance activity got one more run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RunAdded {
    /// Its activity.
    pub activity: LocalId,
    /// Its item, if it runs over a collection.
    pub item: Option<Value>,
    /// Person who added it.
    pub by: String,
    /// The reason.
    pub reason: Option<String>,
}

/// A decision was evaluated. The fact has its result and the rules that matched.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DecisionEvaluated {
    /// The branch.
    pub branch: LocalId,
    /// The business rule task.
    pub element: ElementIndex,
    /// Decision id.
    pub decision: String,
    /// Its version.
    pub version: u32,
    /// Its result.
    pub result: Value,
    /// Rules that matched, in order of evaluation.
    pub matched: Vec<MatchedRules>,
}

/// An activity or timer was ended from outside: interrupted or terminated.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ActivityCancelled {
    /// The activity.
    pub activity: LocalId,
}

/// A multi-instance activity or standard loop as it opens.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoopPlan {
    /// Number of runs; none if a condition decides.
    pub total: Option<u32>,
    /// The items, if it runs over a collection.
    pub items: Option<Value>,
    /// True if the runs follow one after the other.
    pub sequential: bool,
}

/// A rule of a decision that matched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MatchedRules {
    /// The decision.
    pub decision: String,
    /// Numbers of its rules, from 1.
    pub rules: Vec<u32>,
}
