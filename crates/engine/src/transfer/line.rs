//! The line of the type `instance` has one instance, running or finished, with all that it has called.
//!
//! ```json
//! {"type": "instance", "id": "2501", "definition": {"key": "leave", "version": 3},
//!  "initiator": "ann", "started_at": "2030-01-31T09:00:00Z", "variables": {"days": 3},
//!  "past": [{"id": "1", "node": "lead", "began_at": "2030-01-31T09:00:00Z",
//!            "ended_at": "2030-01-31T11:30:00Z",
//!            "task": {"assignee": "bob", "decision": "approve", "opinion": "Enjoy."}}],
//!  "open": [{"id": "2", "node": "hr", "began_at": "2030-01-31T11:30:00Z",
//!            "task": {"candidate_groups": ["hr"]}}]}
//! ```
//!
//! Empty members may be left out, and unknown ones are refused. The import walks the process from its
//! start. Gateways take the lines that lead to the steps, and tasks get the recorded people and votes. No
//! script, job, listener or message of the past acts again. If that does not explain every step, or does
//! not lead to exactly what is open, the line is refused. Conditions are not checked, and what the old
//! system went past holds nothing up: the notice `PAST_ACCEPTED` names it.
//!
//! Every task, call and wait needs a step. Steps for gateways, starts, ends and sub-processes may be
//! left out, but they make the way certain. A join has a step for each token that came. A boundary event,
//! or the start of an event sub-process, has a step only if it fired. At an event-based gateway, the
//! gateway is open. A repeated activity has a step for each run, and may have one for the whole, which
//! its runs name in `in`.

use std::collections::BTreeMap;

use expr::Value;
use jiff::Timestamp;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Millis, Variables};

/// An instance, running or finished, with those that it has called.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InstanceLine {
    /// Its id where it comes from.
    pub id: String,
    /// For a called instance: the step of its caller that has called it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// What it runs.
    pub definition: LineDefinition,
    /// Business key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub business_key: Option<String>,
    /// Who started it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initiator: Option<String>,
    /// When it started.
    pub started_at: LineTime,
    /// When it finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<LineTime>,
    /// How it finished. Without this, its flow came to an end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<LineOutcome>,
    /// True while it is suspended.
    #[serde(default, skip_serializing_if = "is_default")]
    pub suspended: bool,
    /// The variables of the process, as they are today.
    #[serde(default, skip_serializing_if = "is_default")]
    pub variables: LineVariables,
    /// The steps that are over. Their order counts among those that began at the same time.
    #[serde(default, skip_serializing_if = "is_default")]
    pub past: Vec<LineStep>,
    /// The steps where tokens are.
    #[serde(default, skip_serializing_if = "is_default")]
    pub open: Vec<LineStep>,
    /// The tokens that wait at joins.
    #[serde(default, skip_serializing_if = "is_default")]
    pub joins: Vec<LineJoin>,
    /// The timers that are set.
    #[serde(default, skip_serializing_if = "is_default")]
    pub timers: Vec<LineTimer>,
    /// The messages and signals that it waits for.
    #[serde(default, skip_serializing_if = "is_default")]
    pub subscriptions: Vec<LineSubscription>,
    /// Comments.
    #[serde(default, skip_serializing_if = "is_default")]
    pub comments: Vec<LineComment>,
    /// The instances that it has called.
    #[serde(default, skip_serializing_if = "is_default")]
    pub called: Vec<InstanceLine>,
    /// What it holds that only its stored facts can carry. Such a line is never replayed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub needs_stored: Vec<String>,
}

impl InstanceLine {
    /// This instance and all that it has called, each caller before its called instances.
    #[must_use]
    pub fn members(&self) -> Vec<&Self> {
        let (mut found, mut todo) = (Vec::new(), vec![self]);
        while let Some(line) = todo.pop() {
            found.push(line);
            todo.extend(line.called.iter().rev());
        }
        found
    }
}

/// A version of a definition, by its number where the line comes from.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineDefinition {
    /// The id of the process.
    pub key: String,
    /// The version.
    pub version: u32,
}

/// How an instance finished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineOutcome {
    /// `completed` if the flow came to any end, `terminated` if the instance was deleted, or `rejected`,
    /// `withdrawn`, `revoked`, `voided`, `timed_out` or `abandoned`.
    pub class: String,
    /// The code of the outcome.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// Who ended it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// Why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// One visit of one node, or one run of a repeated one.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineStep {
    /// Its id, which no other step of the instance has.
    pub id: String,
    /// The id of the node.
    pub node: String,
    /// The step of the sub-process or repeated activity around it. It is needed inside the runs of a
    /// sub-process.
    #[serde(rename = "in", default, skip_serializing_if = "Option::is_none")]
    pub within: Option<String>,
    /// Which run it is, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<u32>,
    /// How many runs its activity has in all. Without it, the collection of today says how many follow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs: Option<u32>,
    /// The id of the flow by which it came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// When it began.
    pub began_at: LineTime,
    /// When it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<LineTime>,
    /// How a past step ended.
    #[serde(default, skip_serializing_if = "is_default")]
    pub end: StepEnd,
    /// Its own variables, such as the item of a run.
    #[serde(default, skip_serializing_if = "is_default")]
    pub variables: LineVariables,
    /// The variables that it wrote, as far as that is known.
    #[serde(default, skip_serializing_if = "is_default")]
    pub set: LineVariables,
    /// The work of people. A completed user task without it was skipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub task: Option<LineTask>,
    /// The job that its token waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<LineJob>,
    /// What stops it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incident: Option<LineIncident>,
}

/// How a step ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepEnd {
    /// Its work was done.
    #[default]
    Completed,
    /// An event, or the end of something around it, broke it off.
    Cancelled,
    /// Its token was put elsewhere.
    Moved,
}

/// A task, or one of the votes in it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineTask {
    /// The name that people see.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Who has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assignee: Option<String>,
    /// Who decides, while the assignee only helps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Who was meant to have it, if that person is away or has left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub meant_for: Option<String>,
    /// People who may claim it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub candidate_users: Vec<String>,
    /// Groups whose members may claim it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub candidate_groups: Vec<String>,
    /// Who decided it, if not the assignee. On a step that was moved: who moved it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// `approve`, `reject` or another word. Without one, the verdict is not known, and is never taken
    /// for a yes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decision: Option<String>,
    /// Opinion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opinion: Option<String>,
    /// Why no person decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub automatic: Option<LineAutomatic>,
    /// When its holder first read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_at: Option<LineTime>,
    /// Due date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<LineTime>,
    /// Priority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority: Option<i32>,
    /// Its work items, if it has several. While it is open, they include everybody whom its rules ask.
    #[serde(default, skip_serializing_if = "is_default")]
    pub votes: Vec<LineVote>,
}

/// A work item of a task that has several.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineVote {
    /// Its people and its decision.
    pub task: LineTask,
    /// Where it stands. With a `decision` it must be `decided`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub state: VoteState,
    /// When it was decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<LineTime>,
    /// True if it shares one vote with the work item before it, and comes after that.
    #[serde(default, skip_serializing_if = "is_default")]
    pub follows: bool,
    /// The weight of its vote, if not 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight: Option<u32>,
    /// Its part, unless it simply votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<LinePart>,
    /// True if its reject decides the task.
    #[serde(default, skip_serializing_if = "is_default")]
    pub veto: bool,
    /// Who added it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_by: Option<String>,
}

/// Where a work item stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VoteState {
    /// It is not decided. The rules of the node say whose turn it is.
    #[default]
    Open,
    /// It waits for its turn.
    Waiting,
    /// It was decided.
    Decided,
    /// It was closed without a decision.
    Closed,
    /// Its approver was removed.
    Removed,
}

/// A part in a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LinePart {
    /// Decides alone.
    Lead,
    /// Gives an opinion.
    Assist,
}

/// Why no person decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LineAutomatic {
    /// The person had approved before.
    Repeated,
    /// The person is the initiator.
    Initiator,
    /// There was no participant.
    Nobody,
    /// The node was left out.
    Skipped,
    /// A deadline passed.
    Deadline,
}

/// A job.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineJob {
    /// Attempts left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retries: Option<u32>,
    /// Set if the token waits at a continuation.
    #[serde(rename = "async", default, skip_serializing_if = "Option::is_none")]
    pub side: Option<LineSide>,
}

/// The side of its node where a token waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LineSide {
    /// The node has done nothing yet.
    Before,
    /// Only the choice of lines is missing.
    After,
}

/// An incident.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineIncident {
    /// What is wrong.
    pub message: String,
    /// Where the branch goes on, if it is stopped and has no job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<LineStage>,
    /// The code of the incident of such a branch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
}

/// Where a stopped branch goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LineStage {
    /// Before the node.
    Entering,
    /// At its work.
    Working,
    /// At its output mappings.
    Finishing,
    /// At its lines.
    Leaving,
}

/// A token that waits at a join.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineJoin {
    /// The id of the join.
    pub node: String,
    /// The id of the flow by which it came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The step of the sub-process around it.
    #[serde(rename = "in", default, skip_serializing_if = "Option::is_none")]
    pub within: Option<String>,
}

/// A timer that is set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineTimer {
    /// The id of its event, or of the task whose deadline it is.
    pub node: String,
    /// The open step that it watches or is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// When it fires.
    pub due: LineTime,
    /// Firings after this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeats_left: Option<u32>,
}

/// A wait for a message or a signal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineSubscription {
    /// The id of its event.
    pub node: String,
    /// The open step that it watches or is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// What it waits for.
    pub kind: LineEventKind,
    /// The name of that.
    pub name: String,
}

/// What a subscription waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LineEventKind {
    /// A message.
    Message,
    /// A signal.
    Signal,
}

/// A comment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineComment {
    /// Who wrote it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// When.
    pub at: LineTime,
    /// Its text.
    pub text: String,
    /// The step of the task that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
}

/// A time, written in ISO 8601 with its offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LineTime(pub Millis);

impl Serialize for LineTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let instant =
            i64::try_from(self.0.0).ok().and_then(|it| Timestamp::from_millisecond(it).ok());
        serializer.collect_str(&instant.unwrap_or(Timestamp::MAX))
    }
}

impl<'de> Deserialize<'de> for LineTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let instant = String::deserialize(deserializer)?.parse::<Timestamp>().ok();
        let millis = instant.and_then(|it| u64::try_from(it.as_millisecond()).ok());
        let hint = "expected a time since 1970 with its offset, such as 2030-01-31T09:00:00Z";
        millis.map(|it| Self(Millis(it))).ok_or_else(|| D::Error::custom(hint))
    }
}

/// Variables, written as a JSON object.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct LineVariables(pub Variables);

impl Serialize for LineVariables {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (&**name, value.to_json())))
    }
}

impl<'de> Deserialize<'de> for LineVariables {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let members = BTreeMap::<String, serde_json::Value>::deserialize(deserializer)?;
        let variables = members.into_iter().map(|(name, json)| match Value::from_json(&json) {
            Ok(value) => Ok((name.into(), value)),
            Err(error) => Err(D::Error::custom(format!("variable {name}: {error}"))),
        });
        variables.collect::<Result<_, _>>().map(Self)
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
