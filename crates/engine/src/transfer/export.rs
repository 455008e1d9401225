//! Makes the readable line of a family from its facts.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::{
    InstanceLine, LineAutomatic, LineComment, LineDefinition, LineEventKind, LineIncident, LineJob,
    LineJoin, LineOutcome, LinePart, LineSide, LineStage, LineStep, LineSubscription, LineTask,
    LineTime, LineTimer, LineVariables, LineVote, StepEnd, VoteState,
};
use crate::element::repetition;
use crate::flow::join::is_join;
use crate::{
    APPROVE, Activity, ActivityEvent, ActivityState, Automatic, BackEvent, BackKind, CallEvent,
    ClosedHow, Event, IncidentCode, Instance, InstanceEvent, ItemState, Key, Library, LocalId,
    Millis, Model, NodeSide, NoteEvent, Parcel, Place, Stage, Task, TaskEvent, TaskOrigin,
    TokenEvent, VariableEvent, VotePart, Wait, WorkItem,
};

/// The facts of an instance, in batches with their times.
type Batches<'h> = &'h [(Millis, Vec<Event>)];

/// The line of a family, whose root comes first. The ids are the keys. The library must give the
/// models; a node of one that it lacks is named by its number.
#[must_use]
pub fn readable(family: &[(Key, Batches<'_>)], library: &dyn Library) -> InstanceLine {
    let mut others: BTreeMap<Key, Batches<'_>> = family.iter().copied().collect();
    family.first().and_then(|root| of_member(root.0, &mut others, library)).unwrap_or_default()
}

fn of_member(
    key: Key,
    others: &mut BTreeMap<Key, Batches<'_>>,
    library: &dyn Library,
) -> Option<InstanceLine> {
    let batches = others.remove(&key)?;
    let facts = batches.iter().flat_map(|(at, events)| events.iter().map(|it| (*at, it)));
    let is_mark = |it: &Event| matches!(it, Event::Instance(InstanceEvent::Imported(_)));
    let mut reader = Reader {
        state: Instance::unborn(key),
        model: None,
        is_imported: facts.clone().any(|it| is_mark(it.1)),
        steps: Vec::new(),
        open: BTreeMap::new(),
        last: None,
        items: BTreeMap::new(),
        calls: BTreeMap::new(),
        mover: None,
        time: Millis(0),
        line: InstanceLine { id: key.to_string(), ..InstanceLine::default() },
    };
    for (at, event) in facts {
        if at != reader.time || matches!(event, Event::Task(TaskEvent::Opened(_))) {
            (reader.mover, reader.last) = (None, None);
        }
        reader.time = at;
        reader.is_imported &= !is_mark(event);
        reader.before(event);
        reader.state.apply(event);
        if matches!(event, Event::Instance(InstanceEvent::Started(_) | InstanceEvent::Migrated(_)))
        {
            reader.model = library.model(reader.state.definition());
        }
        reader.after(event);
    }
    let calls = std::mem::take(&mut reader.calls);
    let mut line = reader.finish();
    for (child, step) in calls {
        let called = of_member(child, others, library);
        line.called.extend(called.map(|it| InstanceLine { step: Some(step), ..it }));
    }
    Some(line)
}

/// Follows the facts of one instance.
struct Reader {
    state: Instance,
    model: Option<Arc<Model>>,
    /// True before the mark of an import, where a decision without a word has no known verdict.
    is_imported: bool,
    steps: Vec<LineStep>,
    /// The step where each branch is.
    open: BTreeMap<LocalId, usize>,
    /// The step that writes variables now.
    last: Option<usize>,
    /// The step of each work item.
    items: BTreeMap<LocalId, usize>,
    /// The step that has called each instance.
    calls: BTreeMap<Key, String>,
    /// Who moves tokens in the present batch, and why.
    mover: Option<(String, Option<String>)>,
    time: Millis,
    line: InstanceLine,
}

impl Reader {
    fn node(&self, element: ElementIndex) -> String {
        let found =
            self.model.as_ref().and_then(|it| it.definition().elements.get(element.0 as usize));
        found.map_or_else(|| format!("#{}", element.0), |it| it.id.clone())
    }

    fn flow(&self, flow: FlowIndex) -> Option<String> {
        Some(self.model.as_ref()?.definition().flows.get(flow.0 as usize)?.id.clone())
    }

    fn step_at(&mut self, branch: LocalId) -> Option<&mut LineStep> {
        self.steps.get_mut(*self.open.get(&branch)?)
    }

    fn id_at(&self, branch: LocalId) -> Option<String> {
        Some(self.steps[*self.open.get(&branch)?].id.clone())
    }

    /// The step of the activity around a branch.
    fn within(&self, branch: LocalId) -> Option<String> {
        self.id_at(self.state.region(self.state.scope_of(branch)).parent?)
    }

    fn begin(
        &mut self,
        branch: LocalId,
        element: ElementIndex,
        flow: Option<FlowIndex>,
        at: Millis,
    ) {
        self.end(branch, StepEnd::Completed);
        let runs = &self.state.region(self.state.branch(branch).region).branches;
        let run = runs
            .binary_search(&branch)
            .ok()
            .filter(|_| repetition::is_run(&self.state, branch, element));
        let step = LineStep {
            id: (self.steps.len() + 1).to_string(),
            node: self.node(element),
            within: self.within(branch),
            run: run.and_then(|it| u32::try_from(it).ok()),
            line: flow.and_then(|it| self.flow(it)),
            began_at: LineTime(at),
            ..LineStep::default()
        };
        self.open.insert(branch, self.steps.len());
        self.last = Some(self.steps.len());
        self.steps.push(step);
    }

    fn end(&mut self, branch: LocalId, end: StepEnd) {
        let Some(step) = self.open.remove(&branch).map(|it| &mut self.steps[it]) else { return };
        step.ended_at.get_or_insert(LineTime(self.time.max(step.began_at.0)));
        step.end = end;
        if let (StepEnd::Moved, Some(task), Some((by, reason))) = (end, &mut step.task, &self.mover)
        {
            (task.by, task.opinion) =
                (Some(by.clone()).filter(|it| !it.is_empty()), reason.clone());
        }
    }

    fn broken_off(&self) -> StepEnd {
        if self.mover.is_some() { StepEnd::Moved } else { StepEnd::Cancelled }
    }

    /// Notes what a fact is about to close.
    fn before(&mut self, event: &Event) {
        let closed = event
            .touches()
            .and_then(|it| self.state.activity(it))
            .filter(|it| it.state.host().is_none())
            .cloned();
        match (event, closed) {
            (Event::Activity(ActivityEvent::Cancelled(_)), Some(open)) => {
                // An import sets a timer anew, and the token stays.
                if !(self.is_imported
                    && matches!(open.state, ActivityState::Timer(_))
                    && self.mover.is_none())
                {
                    self.describe(&open);
                    self.end(open.branch, self.broken_off());
                }
            }
            (Event::Task(TaskEvent::Decided(decided)), Some(open)) => {
                self.describe(&open);
                let (decision, at) = (self.word(decided.decision.as_ref()), LineTime(decided.at));
                let is_step = matches!(&open.state, ActivityState::Task(it) if matches!(it.origin, TaskOrigin::Inserted { .. }));
                let Some(step) = self.step_at(open.branch) else { return };
                step.ended_at = (!is_step).then_some(at);
                let task = step.task.get_or_insert_default();
                task.by = decided.by.clone().filter(|it| task.assignee.as_ref() != Some(it));
                (task.decision, task.opinion) = (decision, decided.opinion.clone());
                task.automatic = decided.automatic.as_ref().map(automatic);
                self.last = self.open.get(&open.branch).copied();
                if is_step {
                    self.needs("a temporary step");
                    self.begin(open.branch, open.element, None, decided.at);
                }
            }
            (Event::Token(TokenEvent::BranchEnded(ended)), _) => {
                let visit = self.state.branch(ended.branch).path.last();
                let kind = self
                    .model
                    .as_ref()
                    .zip(visit)
                    .map(|(model, it)| &model.definition().element(it.element).kind);
                let has_begun = matches!(kind, Some(ElementKind::UserTask(_)))
                    && visit.is_some_and(|it| it.done.is_none() && it.region.is_none());
                self.end(
                    ended.branch,
                    if has_begun { self.broken_off() } else { StepEnd::Completed },
                );
            }
            (_, Some(open)) => self.last = self.open.get(&open.branch).copied(),
            _ => {}
        }
    }

    fn after(&mut self, event: &Event) {
        match event {
            Event::Token(TokenEvent::Entered(it)) => {
                let has_arrived = self
                    .model
                    .as_ref()
                    .is_some_and(|model| is_join(model.definition().element(it.element)));
                if !has_arrived {
                    self.begin(it.branch, it.element, it.flow, it.at);
                }
            }
            Event::Token(TokenEvent::Arrived(it)) => {
                self.begin(it.branch, it.element, Some(it.flow), self.time);
                self.end(it.branch, StepEnd::Completed);
            }
            Event::Token(TokenEvent::FlowTaken(it)) => self.end(it.branch, StepEnd::Completed),
            Event::Token(TokenEvent::RegionOpened(it)) if it.activity.is_none() => {
                self.end(it.parent, StepEnd::Completed)
            }
            Event::Activity(ActivityEvent::LoopOpened(it)) => {
                self.step_at(it.branch).into_iter().for_each(|step| step.runs = it.plan.total);
            }
            Event::Task(TaskEvent::Opened(it)) => {
                let step = self.open.get(&it.branch).copied();
                self.items.extend(it.items.iter().filter_map(|new| Some((new.id, step?))));
            }
            Event::Task(TaskEvent::NodePassed(it)) => {
                let (by, decision, automatic) =
                    (it.by.clone(), it.decision.clone(), Some(automatic(&it.automatic)));
                self.step_at(it.branch).into_iter().for_each(|step| {
                    step.task = Some(LineTask {
                        by: by.clone(),
                        decision: decision.clone(),
                        automatic,
                        ..LineTask::default()
                    })
                });
            }
            Event::Variable(VariableEvent::Set(it))
                if it.region == Instance::ROOT_REGION && !self.is_imported =>
            {
                if let Some(step) = self
                    .last
                    .map(|it| &mut self.steps[it])
                    .filter(|it| it.task.as_ref().is_none_or(|it| it.decision.is_some()))
                {
                    step.set.0.extend(it.variables.clone());
                }
            }
            Event::Call(CallEvent::ChildStarted(it)) => {
                let step = self.state.activity(it.activity).and_then(|it| self.id_at(it.branch));
                self.calls.extend(step.map(|step| (it.child, step)));
            }
            Event::Call(CallEvent::ParcelQueued(it)) => {
                if let Parcel::CancelChild { child } = it.content {
                    self.calls.entry(child).or_default();
                }
            }
            Event::Back(BackEvent::WentBack(it)) => {
                self.mover = Some((it.operator.clone(), it.reason.clone()));
                if matches!(it.kind, BackKind::Reopen | BackKind::ToCaller | BackKind::ByCaller) {
                    self.needs("a move out of an instance or into a finished one");
                }
            }
            Event::Back(BackEvent::PathCut(it)) if self.mover.is_some() => {
                self.end(it.branch, StepEnd::Moved)
            }
            Event::Back(BackEvent::WentStraightBack(_) | BackEvent::RegionReopened(_)) => {
                self.needs("decisions that were kept over a move")
            }
            Event::Note(NoteEvent::Commented(it)) => {
                let step =
                    it.item.and_then(|it| self.items.get(&it)).map(|it| self.steps[*it].id.clone());
                let by = Some(it.by.clone()).filter(|it| !it.is_empty());
                self.line.comments.push(LineComment {
                    by,
                    at: LineTime(it.at),
                    text: it.text.clone(),
                    step,
                });
            }
            _ => {}
        }
    }

    fn needs(&mut self, what: &str) {
        if !self.line.needs_stored.iter().any(|it| it == what) {
            self.line.needs_stored.push(what.to_owned());
        }
    }

    /// A decision without a word approves, unless it was imported.
    fn word(&self, decision: Option<&String>) -> Option<String> {
        decision.cloned().or_else(|| (!self.is_imported).then(|| APPROVE.to_owned()))
    }

    /// Gives the step of a task its people and votes.
    fn describe(&mut self, open: &Activity) {
        let ActivityState::Task(task) = &open.state else { return };
        let first = task.items.values().next().map(|it| it.data.clone()).unwrap_or_default();
        let only = task.items.values().next().filter(|it| task.items.len() == 1 && it.is_pending());
        let described = LineTask {
            name: open.name.as_deref().map(str::to_owned),
            due: first.due.map(LineTime),
            priority: Some(first.priority).filter(|it| *it != crate::PRIORITY_DEFAULT),
            ..only.map_or_else(
                || LineTask { votes: self.votes(task), ..LineTask::default() },
                |it| people(it),
            )
        };
        self.step_at(open.branch).into_iter().for_each(|step| step.task = Some(described.clone()));
    }

    fn votes(&self, task: &Task) -> Vec<LineVote> {
        let items = task.units.iter().flat_map(|unit| {
            unit.items.iter().enumerate().map(move |(place, id)| (unit, place, id))
        });
        let votes = items.filter_map(|(unit, place, id)| {
            let item = task.items.get(id)?;
            let (mut task, mut when) = (people(item), None);
            let state = match &item.state {
                ItemState::Open | ItemState::Waiting => VoteState::Pending,
                ItemState::Closed(ClosedHow::Removed) => VoteState::Removed,
                ItemState::Closed(_) => VoteState::Closed,
                ItemState::Decided { by, decision, opinion, at, revision, carried } => {
                    let is_imported = self.state.is_imported(*revision);
                    task.by = Some(by.clone()).filter(|it| task.assignee.as_ref() != Some(it));
                    task.decision =
                        if is_imported { decision.clone() } else { self.word(decision.as_ref()) };
                    task.automatic = carried.as_ref().and_then(|it| it.automatic()).map(automatic);
                    (task.opinion, when) = (opinion.clone(), Some(LineTime(*at)));
                    VoteState::Decided
                }
            };
            let part = match unit.part {
                VotePart::Voter => None,
                VotePart::Lead => Some(LinePart::Lead),
                VotePart::Assist => Some(LinePart::Assist),
            };
            let (weight, added_by) = (
                Some(unit.weight).filter(|it| *it != 1),
                item.added.as_ref().map(|it| it.by.clone()),
            );
            Some(LineVote {
                task,
                state,
                at: when,
                follows: place > 0,
                weight,
                part,
                veto: item.has_veto,
                added_by,
            })
        });
        votes.collect()
    }

    /// Adds what is open after the last fact.
    fn finish(mut self) -> InstanceLine {
        let state = self.state.clone();
        for (id, open) in state.activities().iter() {
            self.wait(open);
            if open.state.host().is_none() {
                self.hold(*id, open);
            }
        }
        for (id, branch) in state.branches().iter() {
            if let Place::Arrived(join, flow) = branch.at {
                self.line.joins.push(LineJoin {
                    node: self.node(join),
                    line: self.flow(flow),
                    within: self.within(*id),
                });
            }
            if !matches!(branch.at, Place::Activity(_)) {
                self.end(*id, StepEnd::Completed);
            }
        }
        self.name_the_rest();
        let open: std::collections::BTreeSet<usize> = self.open.values().copied().collect();
        let mut line = self.line;
        for (at, step) in self.steps.into_iter().enumerate() {
            if open.contains(&at) { &mut line.open } else { &mut line.past }.push(step);
        }
        let (definition, conclusion) = (state.definition(), state.conclusion());
        let root = state.regions().get(&Instance::ROOT_REGION);
        InstanceLine {
            definition: LineDefinition {
                key: definition.key.to_string(),
                version: definition.version,
            },
            business_key: state.business_key().map(str::to_owned),
            initiator: state.initiator().map(str::to_owned),
            started_at: LineTime(state.started_at()),
            ended_at: state.outcome().map(|it| LineTime(it.at)),
            outcome: state.outcome().map(|it| LineOutcome {
                class: it.class.as_str().to_owned(),
                code: Some(it.code.clone()),
                by: conclusion.and_then(|it| it.operator.clone()),
                reason: conclusion.and_then(|it| it.reason.clone()),
            }),
            suspended: state.suspension().is_some(),
            variables: LineVariables(root.map(|it| it.variables.clone()).unwrap_or_default()),
            ..line
        }
    }

    /// Adds a timer or a subscription.
    fn wait(&mut self, open: &Activity) {
        let is_of_scope = open.state.host().is_some_and(|it| self.state.activity(it).is_none());
        let (node, step) = (
            self.node(open.element),
            if is_of_scope { self.within(open.branch) } else { self.id_at(open.branch) },
        );
        let (kind, name) = match &open.state {
            ActivityState::Timer(timer) => {
                let repeats_left = timer.repeats_left.filter(|it| *it > 0);
                return self.line.timers.push(LineTimer {
                    node,
                    step,
                    due: LineTime(timer.due),
                    repeats_left,
                });
            }
            ActivityState::Subscription(crate::Subscription {
                wait: Wait::Message { name, .. },
                ..
            }) => (LineEventKind::Message, name),
            ActivityState::Subscription(crate::Subscription {
                wait: Wait::Signal { name },
                ..
            }) => (LineEventKind::Signal, name),
            _ => return,
        };
        self.line.subscriptions.push(LineSubscription { node, step, kind, name: name.to_string() });
    }

    /// Completes the step of an activity that holds a token.
    fn hold(&mut self, id: LocalId, open: &Activity) {
        self.describe(open);
        let incident = self.state.incidents().values().find(|it| it.activity == Some(id)).cloned();
        let mut variables = self.state.branch(open.branch).locals.clone();
        variables.extend(
            open.state
                .region()
                .map(|it| self.state.region(it).variables.clone())
                .unwrap_or_default(),
        );
        let (mut job, mut stage, mut runs) = (None, None, None);
        match &open.state {
            ActivityState::Job(it) if it.handler.is_some() => {
                self.needs("the job of a listener, a resolver or an expression")
            }
            ActivityState::Job(it) => {
                let side = it.continues.map(|it| {
                    if it == NodeSide::Before { LineSide::Before } else { LineSide::After }
                });
                job = Some(LineJob { retries: Some(it.attempts_left), side });
            }
            ActivityState::Parked { .. } if incident.is_none() => {
                self.needs("a branch that waits for others")
            }
            ActivityState::Parked { stage: own } => {
                stage = Some(match own {
                    Stage::Entering => LineStage::Entering,
                    Stage::Working => LineStage::Working,
                    Stage::Finishing => LineStage::Finishing,
                    Stage::Leaving => LineStage::Leaving,
                });
            }
            ActivityState::Loop(it) if it.paused.is_some() => {
                self.needs("runs that are about to begin")
            }
            ActivityState::Loop(it) => runs = it.plan.total,
            ActivityState::Compensation { .. } => self.needs("work that is being undone"),
            ActivityState::Task(it) if matches!(it.origin, TaskOrigin::Inserted { .. }) => {
                self.needs("a temporary step")
            }
            ActivityState::Task(it) if it.items.values().any(|it| it.duties.len() > 1) => {
                self.needs("a chain of helpers")
            }
            _ => {}
        }
        if !self.open.contains_key(&open.branch) {
            self.begin(open.branch, open.element, None, open.opened_at);
        }
        let Some(step) = self.step_at(open.branch) else { return };
        let code = |it: &crate::Incident| stage.map(|_| it.code.as_str().to_owned());
        step.incident =
            incident.map(|it| LineIncident { code: code(&it), stage, message: it.message });
        (step.variables, step.job, step.runs) = (LineVariables(variables), job, runs.or(step.runs));
    }

    /// Names what the instance holds that no step can say.
    fn name_the_rest(&mut self) {
        let state = self.state.clone();
        let runs = state.outcome().is_none();
        let is_delivered =
            |it: &Parcel| matches!(it, Parcel::Subscribe { .. } | Parcel::Unsubscribe { .. });
        let stops = |code| state.incidents().values().any(|it| it.code == code);
        let plans = state.branches().values().any(|it| {
            !it.at.is_over() && it.path.last().is_some_and(|it| it.straight_back.is_some())
        });
        let has_debts = self.model.as_ref().is_some_and(|model| {
            crate::owed(model, &state)
                .iter()
                .any(|it| !matches!(it.kind, crate::DebtKind::Decision | crate::DebtKind::Refusal))
        });
        let rest = [
            (runs && !state.inserted().is_empty(), "a temporary step"),
            (runs && !state.kept().is_empty(), "branches that stayed over a return"),
            (plans, "a plan to go straight back"),
            (runs && state.acknowledge().is_some(), "a start that waits to be acknowledged"),
            (
                state.suspension().is_some_and(|it| it.timers_run),
                "a suspension in which timers run",
            ),
            (
                !state.parcels().values().all(is_delivered) || !state.dispatches().is_empty(),
                "calls and messages that are under way",
            ),
            (
                has_debts || stops(IncidentCode::NotEarned) || stops(IncidentCode::NoWayBack),
                "an approval that is not earned",
            ),
        ];
        if !runs {
            self.line.needs_stored.retain(|_| !state.activities().is_empty());
        }
        rest.into_iter().filter(|it| it.0).for_each(|(_, what)| self.needs(what));
    }
}

fn people(item: &WorkItem) -> LineTask {
    LineTask {
        assignee: item.data.assignee.clone(),
        owner: item.duties.first().map(|it| it.owner.clone()),
        candidate_users: item.data.candidate_users.clone(),
        candidate_groups: item.data.candidate_groups.clone(),
        ..LineTask::default()
    }
}

fn automatic(why: &Automatic) -> LineAutomatic {
    match why {
        Automatic::Repeated { .. } => LineAutomatic::Repeated,
        Automatic::Initiator => LineAutomatic::Initiator,
        Automatic::Nobody => LineAutomatic::Nobody,
        Automatic::Skipped => LineAutomatic::Skipped,
        Automatic::Deadline => LineAutomatic::Deadline,
    }
}
