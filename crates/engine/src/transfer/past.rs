//! The steps of a line in the order in which they began, and which of them a token has taken.
//!
//! The runs of a repeated activity get one stay for the whole. What old engines record of events that
//! never happened is left out.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Definition, Element, ElementIndex, ElementKind, FlowIndex};

use super::{
    INSTANCE_INVALID, ImportNote, InstanceLine, LineSide, LineStage, LineStep, LineTask,
    NODE_UNKNOWN, StepEnd,
};
use crate::Millis;
use crate::flow::join::is_join;

/// The end of what is still open.
pub(super) const NEVER: Millis = Millis(u64::MAX);

/// The recorded stay of a token at a node. It is known by its place in [`Past::stays`].
pub(super) struct Stay<'l> {
    /// None for a token at a join, and for a whole that only its runs tell of.
    pub(super) step: Option<&'l LineStep>,
    pub(super) element: ElementIndex,
    pub(super) came_by: Option<FlowIndex>,
    pub(super) began: Millis,
    pub(super) ended: Millis,
    /// How its work ended. None if that is not over.
    pub(super) end: Option<StepEnd>,
    /// True if its token is still there, which it may be behind the work.
    pub(super) is_open: bool,
    /// The stay of the sub-process around it, if that is known.
    pub(super) scope: Option<usize>,
    pub(super) runs: Vec<usize>,
    is_taken: bool,
}

impl<'l> Stay<'l> {
    pub(super) fn task(&self) -> Option<&'l LineTask> {
        self.step?.task.as_ref()
    }

    pub(super) fn is_completed(&self) -> bool {
        self.end == Some(StepEnd::Completed)
    }

    pub(super) fn is_broken_off(&self) -> bool {
        matches!(self.end, Some(StepEnd::Cancelled | StepEnd::Moved))
    }

    fn of(
        definition: &Definition,
        (step, element, is_open): (&'l LineStep, ElementIndex, bool),
    ) -> Self {
        let source = definition.element(element);
        let stage = step.incident.as_ref().and_then(|it| it.stage);
        let is_behind = step.job.as_ref().is_some_and(|it| it.side == Some(LineSide::After))
            || matches!(stage, Some(LineStage::Finishing | LineStage::Leaving));
        let ended = step.ended_at.map_or(step.began_at.0, |it| it.0.max(step.began_at.0));
        let end = (!is_open || is_behind).then_some(step.end);
        // Some engines let a boundary event begin with its activity.
        let is_boundary = matches!(source.kind, ElementKind::BoundaryEvent { .. });
        Self {
            step: Some(step),
            came_by: flow_named(definition, source, step.line.as_deref()),
            began: if is_boundary { ended } else { step.began_at.0 },
            ended: end.map_or(NEVER, |_| ended),
            end,
            is_open,
            ..Self::open_at(element, NEVER)
        }
    }

    fn open_at(element: ElementIndex, began: Millis) -> Self {
        let (step, came_by, end, scope, runs) = (None, None, None, None, Vec::new());
        Self {
            step,
            element,
            came_by,
            began,
            ended: NEVER,
            end,
            is_open: true,
            scope,
            runs,
            is_taken: false,
        }
    }
}

/// The stays of one instance.
pub(super) struct Past<'l> {
    pub(super) stays: Vec<Stay<'l>>,
    /// The stays of each node that no token has taken, without runs.
    free: BTreeMap<ElementIndex, BTreeSet<usize>>,
    by_id: BTreeMap<&'l str, usize>,
    /// True if the line has steps only for activities, and none for events and gateways.
    pub(super) is_sparse: bool,
    /// Number of stays that tokens have taken.
    pub(super) taken: usize,
}

impl<'l> Past<'l> {
    pub(super) fn of(definition: &Definition, line: &'l InstanceLine) -> Result<Self, ImportNote> {
        let stays = sorted(definition, line)?;
        let is_sparse = !stays.iter().any(|it| is_on_the_way(definition.element(it.element)));
        let mut past = Self {
            stays: Vec::new(),
            free: BTreeMap::new(),
            by_id: BTreeMap::new(),
            is_sparse,
            taken: 0,
        };
        let steps: BTreeMap<&str, &LineStep> =
            line.past.iter().chain(&line.open).map(|it| (it.id.as_str(), it)).collect();
        let around = |step: &LineStep| step.within.as_deref().and_then(|id| steps.get(id).copied());
        let wholes = steps.values().filter_map(|run| around(run).filter(|it| it.node == run.node));
        let wholes: BTreeSet<&str> = wholes.map(|it| it.id.as_str()).collect();
        let mut whole_of = Vec::new();
        for stay in stays {
            let (source, Some(step)) = (definition.element(stay.element), stay.step) else {
                continue;
            };
            let whole = around(step).filter(|it| it.node == step.node && it.id != step.id);
            let is_run =
                whole.is_some() || (!wholes.contains(step.id.as_str()) && is_run(source, step));
            if is_run && whole.is_none() {
                past.stays.push(Stay {
                    came_by: stay.came_by,
                    ..Stay::open_at(stay.element, stay.began)
                });
                whole_of.push(None);
            }
            past.by_id.insert(&step.id, past.stays.len());
            past.stays.push(stay);
            whole_of.push(is_run.then_some(whole));
        }
        for at in 0..past.stays.len() {
            let mut outer =
                std::iter::successors(past.stays[at].step.and_then(around), |it| around(it))
                    .take(3);
            let parent = definition.element(past.stays[at].element).parent;
            let scope = outer
                .find(|it| parent.is_some_and(|parent| definition.element(parent).id == it.node));
            past.stays[at].scope = scope.and_then(|it| past.named(&it.id));
        }
        past.group(definition, &whole_of);
        for join in &line.joins {
            let element = node(definition, line, &join.node)?;
            let came_by = flow_named(definition, definition.element(element), join.line.as_deref());
            let scope = join.within.as_deref().and_then(|id| past.named(id));
            past.free.entry(element).or_default().insert(past.stays.len());
            past.stays.push(Stay { came_by, scope, ..Stay::open_at(element, NEVER) });
        }
        Ok(past)
    }

    /// Gives each run to its whole. A run that names none has a spare one before it.
    fn group(&mut self, definition: &Definition, whole_of: &[Option<Option<&LineStep>>]) {
        let mut newest: BTreeMap<ElementIndex, Vec<usize>> = BTreeMap::new();
        for (at, whole) in whole_of.iter().enumerate() {
            let element = self.stays[at].element;
            let whole = match whole {
                None if self.stays[at].step.is_none() => continue,
                None => at,
                Some(Some(whole)) => self.named(&whole.id).unwrap_or(at),
                Some(None) => {
                    let scope = self.stays[at].scope;
                    let fits =
                        |it: &&usize| scope.zip(self.stays[**it].scope).is_none_or(|(a, b)| a == b);
                    let last = newest.get(&element).and_then(|it| it.iter().rfind(fits)).copied();
                    let whole =
                        last.filter(|it| self.goes_on_with(definition, *it, at)).unwrap_or(at - 1);
                    self.stays[whole].scope = scope.or(self.stays[whole].scope);
                    whole
                }
            };
            if whole != at {
                self.stays[whole].runs.push(at);
            }
            if self.free.entry(element).or_default().insert(whole)
                && self.stays[whole].step.is_none()
            {
                newest.entry(element).or_default().push(whole);
            }
        }
        for at in 0..self.stays.len() {
            self.sum_up(at);
        }
    }

    /// True if a run belongs to a whole, and not to a later visit of its node.
    fn goes_on_with(&self, definition: &Definition, whole: usize, run: usize) -> bool {
        let (runs, new) = (&self.stays[whole].runs, &self.stays[run]);
        let index = |it: &Stay<'_>| it.step.and_then(|it| it.run);
        let mut earlier = runs.iter().rev().map(|it| &self.stays[*it]);
        if index(new).is_some() {
            return earlier.all(|it| index(it) != index(new));
        }
        let last = runs.last().copied().unwrap_or(whole);
        let sources =
            definition.element(new.element).incoming.iter().map(|it| definition.flow(*it).source);
        let mut between =
            sources.filter_map(|it| self.free.get(&it)).flat_map(|it| it.range(last..run));
        !between.any(|it| self.stays[*it].scope == new.scope)
            && !earlier.any(|it| {
                it.end == Some(StepEnd::Moved) && it.ended <= new.began && it.began < new.began
            })
    }

    /// Puts the runs of a whole in order. One without a step has ended as its runs have.
    fn sum_up(&mut self, whole: usize) {
        let mut runs = std::mem::take(&mut self.stays[whole].runs);
        let all = || runs.iter().map(|it| &self.stays[*it]);
        let (is_open, ended) = (all().any(|it| it.is_open), all().map(|it| it.ended).max());
        let ends = [StepEnd::Moved, StepEnd::Completed, StepEnd::Cancelled];
        let end = ends.into_iter().find(|end| all().any(|it| it.end == Some(*end)));
        runs.sort_by_key(|it| self.stays[*it].step.and_then(|it| it.run));
        let stay = &mut self.stays[whole];
        if let (None, Some(ended)) = (stay.step, ended) {
            (stay.is_open, stay.ended, stay.end) = (is_open, ended, end.filter(|_| !is_open));
        }
        stay.runs = runs;
    }

    /// True if a node has any stay.
    pub(super) fn has(&self, element: ElementIndex) -> bool {
        self.free.contains_key(&element)
    }

    /// The stay of a step.
    pub(super) fn named(&self, id: &str) -> Option<usize> {
        self.by_id.get(id).copied()
    }

    /// The free stays of a node that a token inside these stays can take, oldest first.
    pub(super) fn free<'s>(
        &'s self,
        element: ElementIndex,
        within: &'s [usize],
    ) -> impl Iterator<Item = usize> + 's {
        let all = self.free.get(&element).into_iter().flatten().copied();
        all.filter(|it| self.stays[*it].scope.is_none_or(|scope| within.contains(&scope)))
    }

    /// The oldest free stay of each node that is accepted, and the oldest of these.
    pub(super) fn oldest(&self, accepts: impl Fn(usize, &Stay<'_>) -> bool) -> Option<usize> {
        let first =
            |free: &BTreeSet<usize>| free.iter().copied().find(|it| accepts(*it, &self.stays[*it]));
        self.free.values().filter_map(first).min()
    }

    pub(super) fn take(&mut self, stay: usize) {
        self.free.entry(self.stays[stay].element).or_default().remove(&stay);
        self.taken += usize::from(!std::mem::replace(&mut self.stays[stay].is_taken, true));
    }

    pub(super) fn is_taken(&self, stay: usize) -> bool {
        self.stays[stay].is_taken
    }

    /// The number of runs that the line gives a whole.
    pub(super) fn runs_in_all(&self, whole: usize) -> Option<usize> {
        let stays = std::iter::once(&whole).chain(self.stays[whole].runs.iter().rev());
        let total = stays.filter_map(|it| self.stays[*it].step).find_map(|step| {
            let counter = || step.variables.0.get("nrOfInstances")?.to_text().parse().ok();
            step.runs.or_else(counter)
        });
        total.map(|it| it as usize)
    }
}

/// True for a node that tokens only pass. A line may have a step for it, and need not.
pub(super) fn is_on_the_way(source: &Element) -> bool {
    matches!(
        source.kind,
        ElementKind::StartEvent(_)
            | ElementKind::EndEvent(_)
            | ElementKind::ExclusiveGateway
            | ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::ComplexGateway { .. }
            | ElementKind::EventBasedGateway { .. }
    )
}

/// The element of a node that a line names.
pub(super) fn node(
    definition: &Definition,
    line: &InstanceLine,
    id: &str,
) -> Result<ElementIndex, ImportNote> {
    definition.find(id).ok_or_else(|| ImportNote {
        code: NODE_UNKNOWN,
        instance: line.id.clone(),
        node: Some(id.to_owned()),
        reason: format!(
            "version {} of {} has no such node",
            line.definition.version, definition.key
        ),
    })
}

fn flow_named(definition: &Definition, target: &Element, id: Option<&str>) -> Option<FlowIndex> {
    target.incoming.iter().copied().find(|it| Some(definition.flow(*it).id.as_str()) == id)
}

/// True for a step that is one run. The runs of a task that is one vote here are its work items.
fn is_run(source: &Element, step: &LineStep) -> bool {
    let is_task = matches!(source.kind, ElementKind::UserTask(_));
    let is_before = step.job.as_ref().is_some_and(|it| it.side.is_some())
        || step.incident.as_ref().is_some_and(|it| it.stage.is_some());
    match (step.run, source.extras().repeat.is_some()) {
        (Some(_), repeats) => repeats || is_task,
        (None, repeats) => {
            repeats && step.runs != Some(0) && !is_before && (!is_task || step.task.is_some())
        }
    }
}

/// The stays of the steps that have happened.
fn sorted<'l>(
    definition: &Definition,
    line: &'l InstanceLine,
) -> Result<Vec<Stay<'l>>, ImportNote> {
    let (mut stays, mut ids) = (Vec::new(), BTreeSet::new());
    let steps = line.past.iter().map(|it| (it, false)).chain(line.open.iter().map(|it| (it, true)));
    for (step, is_open) in steps {
        if !ids.insert(&step.id) {
            let (instance, node) = (line.id.clone(), Some(step.node.clone()));
            let reason = format!("two steps have the id {}", step.id);
            return Err(ImportNote { code: INSTANCE_INVALID, instance, node, reason });
        }
        let mut stay = Stay::of(definition, (step, node(definition, line, &step.node)?, is_open));
        let source = definition.element(stay.element);
        let is_gate = |it: &ElementIndex| {
            matches!(definition.element(*it).kind, ElementKind::EventBasedGateway { .. })
        };
        let gate = source.incoming.first().map(|it| definition.flow(*it).source).filter(is_gate);
        let is_in_event =
            source.parent.is_some_and(|it| definition.element(it).is_event_sub_process());
        let only_watches = match source.kind {
            ElementKind::BoundaryEvent { .. } => true,
            ElementKind::StartEvent(_) => is_in_event,
            _ => gate.is_some() && source.incoming.len() == 1,
        };
        let is_stopped = step.job.is_some() || step.incident.is_some();
        if only_watches && !stay.is_completed() && !(is_open && is_stopped) {
            continue;
        }
        // `joins` says where tokens wait at joins.
        if is_join(source) && !is_stopped {
            (stay.is_open, stay.end) = (false, Some(StepEnd::Completed));
        }
        stays.push(stay);
    }
    let mut steps = line.past.iter().chain(&line.open);
    if let Some(step) = steps.find(|it| it.within.as_ref().is_some_and(|id| !ids.contains(id))) {
        let (instance, node) = (line.id.clone(), Some(step.node.clone()));
        let reason = format!("the `in` of the step {} names no step", step.id);
        return Err(ImportNote { code: INSTANCE_INVALID, instance, node, reason });
    }
    stays.sort_by_key(|it| it.began);
    Ok(stays)
}
