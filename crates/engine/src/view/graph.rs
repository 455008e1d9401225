//! The state of each node and line of an instance, to draw it on its diagram.
//!
//! All facts are applied again from the first one on. If a move took a visit off an active path, it
//! counts as erased, however often the node was visited before.

use std::collections::BTreeMap;

use bpmn::{ElementIndex, FlowIndex};
use serde::{Deserialize, Serialize};

use crate::approval::vote::{Voting, voting};
use crate::back::visits_from;
use crate::event::{
    ActivityEvent, Automatic, BackEvent, BackKind, Event, IncidentEvent, InstanceEvent, ItemChange,
    NodeEntered, TaskEvent, TaskOrigin, TokenEvent,
};
use crate::instance::{Instance, Place};
use crate::key::{Key, LocalId, Millis};
use crate::model::Model;

/// Most open tasks of a node whose votings are shown.
const VOTINGS_MAX: usize = 20;

/// An instance on its diagram.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Graph {
    /// Nodes that were visited, in document order.
    pub nodes: Vec<GraphNode>,
    /// Lines that were taken, in document order.
    pub lines: Vec<GraphLine>,
    /// Version of the instance.
    pub version: u64,
}

/// A node that was visited.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GraphNode {
    /// Node id.
    pub node: String,
    /// Node name.
    pub name: Option<String>,
    /// State of the node.
    pub state: NodeState,
    /// Number of visits, erased ones included.
    pub visits: u32,
    /// The visit that the state belongs to, from 1. At a join where branches wait, the next visit.
    pub visit: u32,
    /// People who decided in that visit, in order.
    pub operators: Vec<String>,
    /// Decision of that visit.
    pub decision: Option<String>,
    /// When that visit began.
    pub at: Millis,
    /// The rule and the votes of its first open tasks.
    pub votings: Vec<Voting>,
}

/// State of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeState {
    /// A token is there, or waits there for other branches.
    Current,
    /// It was passed, and this counts.
    Done,
    /// It was passed without a decision of a person, and this counts.
    Skipped,
    /// Somebody returned the flow from there, and it was not passed since.
    Returned,
    /// Going back undid what was done there, and it was not done again.
    Erased,
    /// It ended before it was done, because it was interrupted or the instance finished.
    Cancelled,
}

/// A line that was taken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GraphLine {
    /// Line id.
    pub line: String,
    /// How often it was taken, erased times included.
    pub taken: u32,
    /// True if going back undid every time that it was taken.
    pub is_erased: bool,
}

/// Computes the states of all nodes and lines. `events` are all facts of the instance, from the
/// first one on.
#[must_use]
pub fn graph(model: &Model, key: Key, events: impl Iterator<Item = Event>) -> Graph {
    let mut drawing = Drawing {
        state: Instance::unborn(key),
        records: Vec::new(),
        at: BTreeMap::new(),
        by_visit: BTreeMap::new(),
        lines: BTreeMap::new(),
    };
    for event in events {
        drawing.take(&event);
    }
    drawing.into_graph(model)
}

/// One visit of a node.
struct Record {
    /// None if the instance was migrated to a version without it.
    element: Option<ElementIndex>,
    /// The name of its task, if the file computes it.
    name: Option<String>,
    number: u32,
    at: Millis,
    stage: Stage,
    is_erased: bool,
    is_returned: bool,
    operators: Vec<String>,
    decision: Option<String>,
}

/// How far a visit got.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Open,
    Done,
    Skipped,
    Cancelled,
}

struct Drawing {
    state: Instance,
    records: Vec<Record>,
    /// The newest visit of each branch.
    at: BTreeMap<LocalId, usize>,
    by_visit: BTreeMap<(ElementIndex, u32), usize>,
    /// For each line, the visits from which it was taken.
    lines: BTreeMap<FlowIndex, Vec<Option<usize>>>,
}

impl Drawing {
    fn take(&mut self, event: &Event) {
        self.before(event);
        self.state.apply(event);
        match event {
            Event::Token(TokenEvent::Entered(entered)) => self.enter(entered),
            Event::Token(TokenEvent::FlowTaken(taken)) => {
                let source = self.at.get(&taken.branch).copied();
                self.lines.entry(taken.flow).or_default().push(source);
                self.pass(taken.branch, Stage::Done);
            }
            Event::Token(TokenEvent::RegionOpened(opened)) if opened.activity.is_none() => {
                self.fork(opened.parent, opened.branches.iter().copied());
            }
            Event::Back(BackEvent::PassedAgain(again)) => {
                let moves = |branch: &LocalId| self.state.branch(*branch).at == Place::Moving;
                let moving: Vec<LocalId> =
                    again.lines.iter().map(|(_, branch)| *branch).filter(moves).collect();
                if let Some(parent) = self.state.region(again.region).parent {
                    self.fork(parent, moving.into_iter());
                }
            }
            Event::Token(TokenEvent::BranchEnded(ended)) => self.pass(ended.branch, Stage::Done),
            Event::Back(BackEvent::WentStraightBack(went)) => self.restored(went.branch),
            Event::Instance(InstanceEvent::Migrated(it)) => self.renumber(&it.indexes),
            // When an instance finishes, open work counts as not done.
            Event::Instance(InstanceEvent::Finished(_)) => {
                let open = self.records.iter_mut().filter(|record| record.stage == Stage::Open);
                open.for_each(|record| record.stage = Stage::Cancelled);
            }
            Event::Task(TaskEvent::NodePassed(passed)) => {
                self.pass(passed.branch, Stage::Skipped);
                if let Some(record) = self.record(passed.branch) {
                    record.operators.extend(passed.by.clone());
                    record.decision.clone_from(&passed.decision);
                }
            }
            _ => {}
        }
    }

    /// Reads what is needed before the fact changes the state.
    fn before(&mut self, event: &Event) {
        match event {
            Event::Back(BackEvent::PathCut(cut)) => {
                for spot in visits_from(&self.state, cut.branch, cut.kept as usize) {
                    let visit = spot.visit(&self.state);
                    self.set(visit.element, visit.number, |record| record.is_erased = true);
                }
            }
            Event::Activity(ActivityEvent::Cancelled(cancelled)) => {
                if let Some(found) = self.state.activity(cancelled.activity)
                    && found.state.host().is_none()
                {
                    let (element, visit) = (found.element, found.visit);
                    self.set(element, visit, |record| record.stage = Stage::Cancelled);
                }
            }
            // A job that was taken back is still to be done.
            Event::Incident(IncidentEvent::Stopped(stopped)) => {
                let path = &self.state.branch(stopped.branch).path;
                if let Some((element, visit)) = path.last().map(|it| (it.element, it.number)) {
                    self.set(element, visit, |record| {
                        if record.stage == Stage::Cancelled && element == stopped.element {
                            record.stage = Stage::Open;
                        }
                    });
                }
            }
            Event::Back(BackEvent::WentBack(went)) => {
                let is_return =
                    matches!(went.kind, BackKind::Return | BackKind::Rejected | BackKind::ToCaller);
                let mut undone = went.path.iter();
                // A return to the previous signer stays in its node.
                let is_here = went.from == Some(went.to) && went.kind != BackKind::ToCaller;
                let leaves = is_return && !is_here;
                let from = undone.find(|undone| leaves && Some(undone.element) == went.from);
                if let Some(from) = from {
                    self.set(from.element, from.visit, |record| record.is_returned = true);
                }
            }
            Event::Task(TaskEvent::Named(named)) => {
                self.of_task(named.task, |record| record.name = Some(named.name.clone()));
            }
            Event::Task(TaskEvent::ItemChanged(changed)) => {
                let ItemChange::Decided { decision, .. } = &changed.change else { return };
                let Some((task, _)) = self.state.item(changed.item) else { return };
                self.of_task(task, |record| {
                    record.operators.extend(changed.by.clone());
                    record.decision.clone_from(decision);
                });
            }
            Event::Task(TaskEvent::Decided(decided)) => {
                let automatic = decided.automatic.as_ref();
                let nobody = automatic.is_some_and(|it| *it != Automatic::Deadline);
                self.of_task(decided.task, |record| {
                    record.operators.extend(decided.by.clone().filter(|_| decided.is_vote));
                    record.decision.clone_from(&decided.decision);
                    if nobody && record.operators.is_empty() {
                        record.stage = Stage::Skipped;
                    }
                });
            }
            _ => {}
        }
    }

    fn renumber(&mut self, new: &crate::Renumbering) {
        self.by_visit.clear();
        for (index, record) in self.records.iter_mut().enumerate() {
            record.element = record.element.and_then(|it| new.element(it));
            self.by_visit.extend(record.element.map(|it| ((it, record.number), index)));
        }
        let lines = std::mem::take(&mut self.lines).into_iter();
        self.lines = lines.filter_map(|(flow, from)| Some((new.flow(flow)?, from))).collect();
        // A wait that begins again is still the same visit.
        for (_, index) in
            self.at.iter().filter(|(it, _)| self.state.branch(**it).at == Place::Moving)
        {
            self.records[*index].stage = Stage::Open;
        }
    }

    fn enter(&mut self, entered: &NodeEntered) {
        let (branch, element, at) = (entered.branch, entered.element, entered.at);
        // A moved token takes no line.
        self.pass(branch, Stage::Done);
        let number = self.state.visits(element);
        let index = self.records.len();
        self.records.push(Record {
            element: Some(element),
            name: None,
            number,
            at,
            stage: Stage::Open,
            is_erased: false,
            is_returned: false,
            operators: Vec::new(),
            decision: None,
        });
        self.at.insert(branch, index);
        self.by_visit.insert((element, number), index);
    }

    /// The visits that were skipped by going straight back are on the path again, with everything
    /// inside them.
    fn restored(&mut self, branch: LocalId) {
        let path = &self.state.branch(branch).path;
        let Some(planned) = path.iter().rposition(|visit| visit.straight_back.is_some()) else {
            return;
        };
        for spot in visits_from(&self.state, branch, planned + 1) {
            let visit = spot.visit(&self.state);
            self.set(visit.element, visit.number, |record| record.is_erased = false);
        }
    }

    /// The branches of a fork take its lines, and each counts from the visit of the fork.
    fn fork(&mut self, parent: LocalId, branches: impl Iterator<Item = LocalId>) {
        self.pass(parent, Stage::Done);
        if let Some(fork) = self.at.get(&parent).copied() {
            self.at.extend(branches.map(|branch| (branch, fork)));
        }
    }

    fn record(&mut self, branch: LocalId) -> Option<&mut Record> {
        self.records.get_mut(*self.at.get(&branch)?)
    }

    /// The newest visit of a branch has ended, if it had not ended before.
    fn pass(&mut self, branch: LocalId, stage: Stage) {
        if let Some(record) = self.record(branch)
            && record.stage == Stage::Open
        {
            record.stage = stage;
        }
    }

    fn set(&mut self, element: ElementIndex, number: u32, change: impl FnOnce(&mut Record)) {
        let index = self.by_visit.get(&(element, number));
        if let Some(record) = index.and_then(|index| self.records.get_mut(*index)) {
            change(record);
        }
    }

    /// Records a decision at the node of a task. Decisions at temporary steps do not count for the
    /// node.
    fn of_task(&mut self, task: LocalId, change: impl FnOnce(&mut Record)) {
        let origin = self.state.task(task).map(|task| &task.origin);
        if matches!(origin, Some(TaskOrigin::Inserted { .. })) {
            return;
        }
        if let Some(found) = self.state.activity(task) {
            let (element, visit) = (found.element, found.visit);
            self.set(element, visit, change);
        }
    }

    /// Joins where branches wait, and since when.
    fn waiting(&self) -> BTreeMap<ElementIndex, Millis> {
        let mut waiting = BTreeMap::new();
        for branch in self.state.branches().values() {
            if let Place::Arrived(join, _) = branch.at {
                let since = branch.path.last().map_or(self.state.started_at(), |visit| visit.at);
                waiting.entry(join).or_insert(since);
            }
        }
        waiting
    }

    fn into_graph(self, model: &Model) -> Graph {
        let mut by_element: BTreeMap<ElementIndex, Vec<&Record>> = BTreeMap::new();
        for record in &self.records {
            if let Some(element) = record.element {
                by_element.entry(element).or_default().push(record);
            }
        }
        let waiting = self.waiting();
        for join in waiting.keys() {
            by_element.entry(*join).or_default();
        }
        let mut votings = votings(model, &self.state);
        let nodes = by_element.into_iter().map(|(element, records)| {
            let found = model.definition().element(element);
            let bare = GraphNode {
                node: found.id.clone(),
                name: found.name.clone(),
                state: NodeState::Current,
                visits: u32::try_from(records.len()).unwrap_or(u32::MAX),
                visit: self.state.visits(element) + 1,
                operators: Vec::new(),
                decision: None,
                at: waiting.get(&element).copied().unwrap_or_default(),
                votings: votings.remove(&element).unwrap_or_default(),
            };
            match newest(&records) {
                Some((record, state)) if !waiting.contains_key(&element) => GraphNode {
                    name: record.name.clone().or_else(|| found.name.clone()),
                    state,
                    visit: record.number,
                    operators: record.operators.clone(),
                    decision: record.decision.clone(),
                    at: record.at,
                    ..bare
                },
                // The visit of a join begins when the last branch arrives.
                _ => bare,
            }
        });
        let nodes = nodes.collect();
        let lines = self.lines.iter().map(|(flow, sources)| GraphLine {
            line: model.definition().flow(*flow).id.clone(),
            taken: u32::try_from(sources.len()).unwrap_or(u32::MAX),
            is_erased: sources
                .iter()
                .all(|source| source.is_some_and(|index| self.records[index].is_erased)),
        });
        Graph { nodes, lines: lines.collect(), version: self.state.version() }
    }
}

/// The votings of the open tasks, by node.
fn votings(model: &Model, state: &Instance) -> BTreeMap<ElementIndex, Vec<Voting>> {
    let mut all: BTreeMap<ElementIndex, Vec<Voting>> = BTreeMap::new();
    for (id, activity) in state.activities().iter() {
        let of_node = all.entry(activity.element).or_default();
        if of_node.len() < VOTINGS_MAX {
            of_node.extend(voting(model, state, *id));
        }
    }
    all
}

/// The visit that decides the state of a node: one where a token is, otherwise the newest one that
/// counts, otherwise the newest.
fn newest<'r>(records: &[&'r Record]) -> Option<(&'r Record, NodeState)> {
    let counts = || records.iter().rev().filter(|record| !record.is_erased);
    let open = counts().find(|record| record.stage == Stage::Open);
    if let Some(record) = open.or_else(|| counts().next()) {
        let state = match record.stage {
            Stage::Done => NodeState::Done,
            Stage::Skipped => NodeState::Skipped,
            Stage::Open => NodeState::Current,
            Stage::Cancelled => NodeState::Cancelled,
        };
        return Some((record, state));
    }
    let record = records.last()?;
    Some((record, if record.is_returned { NodeState::Returned } else { NodeState::Erased }))
}
