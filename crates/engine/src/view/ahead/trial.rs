//! A trial: a start, the moves so far, and where that leads. Nothing is kept, so one step back is the
//! same trial with one move less.

use bpmn::Fields;
use serde::{Deserialize, Serialize};

use super::case::{self, Expectation};
use super::moves::{Made, TrialMove};
use super::record::{Record, TableResult};
use super::{TriedStart, Walk, Way, WayKind};
use crate::approval::vote::{VOICES_MAX, Voting, voting};
use crate::back::{ReturnTarget, returnable};
use crate::command::{DefinitionRef, Variables};
use crate::data::form::{fields_of, visible};
use crate::event::{IncidentCode, RuleResult, Wait};
use crate::flow::reason::Reason;
use crate::instance::ActivityState;
use crate::key::{LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;
use crate::view::actions::{actions, demands};
use crate::view::graph::{Graph, NodeState, graph};
use crate::view::standing::{Ending, Standing};

/// Where a trial stands after its moves.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Trial {
    /// The nodes and lines so far.
    pub graph: Graph,
    /// What has happened, each with the number of its move, from 1.
    pub played: Vec<(u32, Made)>,
    /// The first open work items.
    pub work: Vec<TrialWork>,
    /// What waits for a result.
    pub waits: Vec<TrialWait>,
    /// What decision tables gave, so far and ahead.
    pub tables: Vec<TableResult>,
    /// What is open, and all that would follow. Its problems are those of the start.
    pub way: Way,
    /// Why the way and the people are as they are, so far and ahead.
    pub reasons: Vec<Reason>,
    /// How it has finished.
    pub outcome: Option<Ending>,
    /// The variables of the process.
    pub variables: Variables,
    /// All that a case with these moves could expect.
    pub found: Expectation,
    /// The rules that stop it now, each after the id of the node where they do.
    #[serde(default)]
    pub broken: Vec<(String, RuleResult)>,
}

/// An open work item of a trial.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrialWork {
    /// Node id.
    pub node: String,
    /// The first people who may act.
    pub people: Vec<String>,
    /// The groups that it is offered to.
    pub groups: Vec<String>,
    /// The person who is away, if the holder stands in.
    pub stands_in_for: Option<String>,
    /// What they may do.
    pub actions: Vec<String>,
    /// The variables that they see.
    pub variables: Variables,
    /// The fields that do not appear.
    pub absent: Vec<String>,
    /// Their rights to the fields.
    pub fields: Fields,
    /// Decisions that need an opinion.
    pub opinion_for: Vec<String>,
    /// Decisions that need a signature.
    pub signature_for: Vec<String>,
    /// Nodes that it may be returned to, nearest first.
    pub return_targets: Vec<ReturnTarget>,
    /// True if a return needs a reason.
    pub reason_required: bool,
    /// The rule of its task, and the votes so far.
    pub voting: Option<Voting>,
    /// The words that it takes besides `approve` and `reject`.
    #[serde(default)]
    pub other_words: Vec<String>,
}

/// A node that waits for a result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialWait {
    /// Node id.
    pub node: String,
    /// What it waits for.
    pub kind: WayKind,
    /// The type of the job, the name of the message or signal, or the key of the called process.
    pub name: Option<String>,
    /// The outcomes that a called process has.
    pub outcomes: Vec<String>,
    /// True if the flow goes on without it.
    pub is_optional: bool,
}

/// Runs a trial. If a move is refused, the trial stands before it, and its number from 1 comes with
/// the refusal.
///
/// # Errors
/// The refusal of the start, for another reason than its form or a service.
pub fn trial(
    (model, definition): (&Model, DefinitionRef),
    library: &dyn Library,
    (start, moves): (&TriedStart, &[TrialMove]),
    now: Millis,
    limits: &Limits,
) -> Result<(Trial, Option<(u32, Rejection)>), Rejection> {
    let record = Record { facts: Some(Vec::new()), ..Record::default() };
    let mut walk = Walk::begin((model, definition), library, start, now, limits, Some(record))?;
    let (mut trial, mut refused) = (Trial::default(), None);
    if !walk.state.has_started() {
        trial.variables = walk.way.variables.clone();
        trial.reasons = walk.record.take().unwrap_or_default().reasons;
        return Ok((Trial { way: walk.finish(), ..trial }, None));
    }
    walk.settle();
    for (number, it) in (1u32..).zip(moves) {
        match walk.make(it, false) {
            Ok(made) => trial.played.extend(made.into_iter().map(|made| (number, made))),
            Err(refusal) => {
                refused = Some((number, refusal));
                break;
            }
        }
    }
    let facts = walk.record.as_mut().and_then(|it| it.facts.take()).unwrap_or_default();
    trial.graph = graph(model, walk.state.key(), facts.into_iter());
    (trial.work, trial.waits) = (walk.work(), walk.waits());
    trial.outcome = Standing::of(model, &walk.state).outcome;
    trial.variables = walk.state.variables();
    trial.broken = walk.broken();
    let mut as_case = walk.clone();
    as_case.on();
    trial.found = case::found(&as_case);

    walk.look_ahead();
    let Record { mut reasons, mut tables, .. } = walk.record.take().unwrap_or_default();
    let is_undone = |node: &str| {
        let mut nodes = trial.graph.nodes.iter();
        nodes.any(|it| {
            it.node == node && matches!(it.state, NodeState::Erased | NodeState::Returned)
        })
    };
    reasons.retain(|it| it.is_ahead || !is_undone(&it.node));
    tables.retain(|it| it.is_ahead || !is_undone(&it.node));
    Ok((Trial { way: walk.finish(), reasons, tables, ..trial }, refused))
}

impl Walk<'_> {
    /// Forgets the way so far, and goes on from what is open.
    fn look_ahead(&mut self) {
        self.forget_closed();
        self.way.lines.clear();
        self.way.doubt = None;
        self.doubts.clear();
        self.record.iter_mut().for_each(|it| it.is_ahead = true);
        self.on();
    }

    fn broken(&self) -> Vec<(String, RuleResult)> {
        let stops =
            self.state.incidents().values().filter(|it| it.code == IncidentCode::RuleBroken);
        let nodes = std::collections::BTreeSet::from_iter(stops.map(|it| it.element)).into_iter();
        let nodes = nodes.map(|it| &self.model.definition().element(it).id);
        let each = nodes.flat_map(|it| self.state.rules_stopping(it).map(move |rule| (it, rule)));
        each.map(|(node, rule)| (node.clone(), rule.clone())).collect()
    }

    fn work(&self) -> Vec<TrialWork> {
        let tasks = self.state.activities().keys().filter_map(|id| self.state.task(*id));
        let items = tasks.flat_map(|task| task.open_items().map(|(id, _)| id));
        items.take(VOICES_MAX).filter_map(|id| self.work_of(id)).collect()
    }

    fn work_of(&self, id: LocalId) -> Option<TrialWork> {
        let Self { model, library, limits, now, .. } = *self;
        let (task, item) = self.state.item(id)?;
        let (opinion_for, signature_for) = demands(model, &self.state, task)?;
        let back = returnable(model, &self.state, id)?;
        let actions = actions(model, library, &self.state, id, &self.somebody(id), now, limits);
        Some(TrialWork {
            node: self.node_of(task).to_owned(),
            people: self.people_of(id).into_iter().take(VOICES_MAX).collect(),
            groups: item.data.candidate_groups.clone(),
            stands_in_for: item.substituted_from.clone(),
            actions: actions.into_iter().map(str::to_owned).collect(),
            variables: visible(model, &self.state, id)?,
            absent: crate::absent_with(model, &self.state, id, &Variables::new())?,
            fields: fields_of(model, self.state.activity(task)?.element).clone(),
            opinion_for: opinion_for.to_vec(),
            signature_for,
            return_targets: back.allowed,
            reason_required: back.reason_required,
            voting: voting(model, &self.state, task),
            other_words: crate::other_words(model, &self.state, task),
        })
    }

    /// One entry for each node that waits for a result.
    fn waits(&self) -> Vec<TrialWait> {
        let mut nodes: Vec<_> = self.state.activities().iter().map(|(_, it)| it.element).collect();
        nodes.sort_unstable();
        nodes.dedup();
        let ids =
            nodes.iter().filter_map(|it| self.wait_at(&self.model.definition().element(*it).id));
        ids.filter_map(|id| self.wait_of(id)).collect()
    }

    fn wait_of(&self, id: LocalId) -> Option<TrialWait> {
        let state = &self.state.activity(id)?.state;
        let (kind, name) = match state {
            ActivityState::Job(job) => (WayKind::Job, Some(job.job_type.to_string())),
            ActivityState::Call(call) => (WayKind::Call, Some(call.definition.key.to_string())),
            ActivityState::Subscription(it) => match &it.wait {
                Wait::Message { name, .. } => (WayKind::Event, Some(name.to_string())),
                Wait::Signal { name } => (WayKind::Event, Some(name.to_string())),
                Wait::Condition { .. } => return None,
            },
            _ => (WayKind::Timer, None),
        };
        let is_gate =
            |host| self.state.activity(host).is_some_and(|it| it.state == ActivityState::Gate);
        Some(TrialWait {
            node: self.node_of(id).to_owned(),
            kind,
            name,
            outcomes: self.ends_of_call(id).into_iter().map(|(code, _)| code).collect(),
            is_optional: state.host().is_some_and(|host| !is_gate(host)),
        })
    }
}
