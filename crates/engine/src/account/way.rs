//! The visits that count, and the places that tokens can still reach.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{
    Definition, ElementIndex, ElementKind, FlowIndex, Repeat, ServiceTask, SubProcessKind, Text,
    Throw, Trigger,
};

use super::occurrences;
use crate::back::{self, Spot};
use crate::flow::reach;
use crate::instance::{Instance, Place, Visit};
use crate::key::LocalId;

/// The visits on the way to a branch and to those that have joined it, or all that stand.
/// Of the decisions or calls of one node only the
/// newest counts, but each run of a repeated activity has its own, and so has an event that was refused.
pub(crate) fn current(definition: &Definition, state: &Instance, to: Option<LocalId>) -> Vec<Spot> {
    let mut left_out = BTreeSet::new();
    let first: Vec<LocalId> = match to {
        Some(branch) => {
            let way: Vec<LocalId> = state.branches_around(branch).collect();
            left_out.extend(way.iter().map(|it| state.branch(*it).region));
            way.into_iter().flat_map(|it| back::with_joined(state, it)).collect()
        }
        None => {
            let aside = state.kept().keys().copied().filter(|region| state.is_aside(*region));
            let regions = aside.chain([Instance::ROOT_REGION]);
            regions.flat_map(|region| state.region(region).branches.iter().copied()).collect()
        }
    };
    let has_runs = |branch: LocalId, visit: &Visit| {
        definition.element(visit.element).extras().repeat.is_some()
            && visit.region.is_some_and(|region| state.region(region).activity.is_some())
            && state.region(state.branch(branch).region).element != Some(visit.element)
    };
    let inner = |visit: &Visit| {
        let region = visit.region.filter(|it| !left_out.contains(it) && !state.is_aside(*it));
        region.into_iter().flat_map(|it| state.region(it).branches.iter().copied())
    };
    // Two tokens at one node may be decided in either order.
    let age = |it: &Visit| (it.gave, it.number);
    let (mut found, mut runs) = (Vec::new(), vec![first]);
    while let Some(mut branches) = runs.pop() {
        let mut newest: BTreeMap<(ElementIndex, Option<LocalId>), Spot> = BTreeMap::new();
        while let Some(branch) = branches.pop() {
            let event = occurrences::refused(definition, state, branch);
            for (index, visit) in state.branch(branch).path.iter().enumerate() {
                let (spot, repeats) = (Spot { branch, index }, has_runs(branch, visit));
                if !repeats {
                    branches.extend(inner(visit));
                }
                let is_decided =
                    visit.done.is_some() || visit.decision.is_some() || !visit.called.is_empty();
                if !repeats && !is_decided {
                    found.push(spot);
                } else if newest
                    .get(&(visit.element, event))
                    .is_none_or(|it| age(it.visit(state)) < age(visit))
                {
                    newest.insert((visit.element, event), spot);
                }
            }
        }
        for spot in newest.into_values() {
            found.push(spot);
            if has_runs(spot.branch, spot.visit(state)) {
                runs.extend(inner(spot.visit(state)).map(|run| vec![run]));
            }
        }
    }
    found
}

/// The visits that stand and are newer than one, without those of the runs for other items.
pub(super) fn since<'s>(
    definition: &Definition,
    state: &'s Instance,
    visit: &Visit,
) -> Vec<&'s Visit> {
    let all = state.branches_that_stand();
    let has_it = |it: &&LocalId| state.branch(**it).path.iter().any(|it| std::ptr::eq(it, visit));
    let runs = all.iter().find(has_it).map(|it| runs_around(definition, state, *it));
    let runs = runs.unwrap_or_default();
    let own = all.iter().filter(|it| !is_beside(state, &runs, **it));
    own.flat_map(|it| &state.branch(*it).path).filter(|it| it.gave > visit.gave).collect()
}

/// True if two visits that stand are those of tokens that have run side by side.
pub(super) fn are_side_by_side(state: &Instance, one: &Visit, other: &Visit) -> bool {
    let all = state.branches_that_stand();
    let branch_of = |visit: &Visit| {
        let has_it =
            |it: &&LocalId| state.branch(**it).path.iter().any(|it| std::ptr::eq(it, visit));
        all.iter().find(has_it).copied()
    };
    let Some((one, other)) = branch_of(one).zip(branch_of(other)) else { return false };
    is_beside(state, &Vec::from_iter(state.branches_around(one)), other)
        && !back::with_joined(state, other).contains(&one)
}

/// True if two branches are in the runs for different items, also once these are over.
pub(super) fn are_apart(
    definition: &Definition,
    state: &Instance,
    one: LocalId,
    other: LocalId,
) -> bool {
    is_beside(state, &runs_around(definition, state, one), other)
}

/// The runs for an item that a branch is in, innermost first.
pub(super) fn runs_around(
    definition: &Definition,
    state: &Instance,
    branch: LocalId,
) -> Vec<LocalId> {
    let is_run = |id: &LocalId| {
        let (branch, region) = (state.branch(*id), state.region(state.branch(*id).region));
        region.activity.is_some()
            && branch.path.first().is_some_and(|first| {
                region.element == Some(first.element)
                    && matches!(
                        definition.element(first.element).extras().repeat,
                        Some(Repeat::MultiInstance(_))
                    )
            })
    };
    state.branches_around(branch).filter(is_run).collect()
}

/// The runs of a repeated activity.
pub(super) fn runs_of<'s>(state: &'s Instance, visit: &Visit) -> Vec<&'s Visit> {
    let Some(region) = visit.region.filter(|it| state.has_runs_of(*it, visit.element)) else {
        return Vec::new();
    };
    let inside = state.visits_in(vec![region]).into_iter().map(|it| it.1);
    inside.filter(|it| it.element == visit.element).collect()
}

/// True for a repeated activity that is over without any run.
pub(super) fn had_no_runs(definition: &Definition, state: &Instance, visit: &Visit) -> bool {
    definition.element(visit.element).extras().repeat.is_some()
        && visit.done.is_none()
        && visit.left > 0
        && visit.region.is_none_or(|it| state.region(it).branches.is_empty())
}

/// True for a branch in a run beside one of these.
fn is_beside(state: &Instance, runs: &[LocalId], branch: LocalId) -> bool {
    runs.iter().any(|run| {
        let region = state.branch(*run).region;
        state.branches_around(branch).any(|it| it != *run && state.branch(it).region == region)
    })
}

/// A visit and those around it.
pub(super) fn outwards(state: &Instance, spot: Spot) -> impl Iterator<Item = Spot> {
    std::iter::successors(Some(spot), |it| visit_around(state, *it))
}

/// The visit that has opened the region of another.
fn visit_around(state: &Instance, spot: Spot) -> Option<Spot> {
    let region = state.branch(spot.branch).region;
    let branch = state.region(region).parent?;
    let index = state.branch(branch).path.iter().rposition(|it| it.region == Some(region))?;
    Some(Spot { branch, index })
}

/// True if the work of a visit is over, and its token has gone on or chosen its lines.
pub(crate) fn is_over(state: &Instance, spot: Spot) -> bool {
    let (branch, visit) = (state.branch(spot.branch), spot.visit(state));
    spot.index + 1 < branch.path.len()
        || branch.at.is_over()
        || visit.left > 0
        || visit.decision.is_some()
}

/// A place on the way of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Point {
    /// It enters an element, or is in it.
    In(ElementIndex),
    /// It is about to leave an element.
    Out(ElementIndex),
}

impl Point {
    pub(crate) fn element(self) -> ElementIndex {
        let (Self::In(element) | Self::Out(element)) = self;
        element
    }

    /// The places that can come next.
    pub(crate) fn next(self, definition: &Definition) -> Vec<Self> {
        let mut next = Vec::new();
        self.push_next(definition, &mut next);
        next
    }

    fn push_next(self, definition: &Definition, next: &mut Vec<Self>) {
        let it = definition.element(self.element());
        // No token comes to a compensation event, and no line leaves one.
        let is_way = |it: &&ElementIndex| {
            !matches!(&definition.element(**it).kind,
                ElementKind::BoundaryEvent { catch, .. } if catch.triggers.contains(&bpmn::Trigger::Compensation))
        };
        let events =
            |host| definition.element(host).boundary.iter().filter(is_way).copied().map(Self::In);
        match self {
            Self::In(element) => {
                next.extend(events(element));
                let ElementKind::SubProcess { kind, .. } = &it.kind else {
                    return next.push(Self::Out(element));
                };
                let (inside, known) = (definition.indexed(), next.len());
                let begins = inside.filter(|(_, it)| {
                    it.parent == Some(element)
                        && it.incoming.is_empty()
                        && !matches!(it.kind, ElementKind::BoundaryEvent { .. })
                });
                next.extend(begins.map(|(index, _)| Self::In(index)));
                if matches!(kind, SubProcessKind::AdHoc(_)) || next.len() == known {
                    next.push(Self::Out(element));
                }
            }
            Self::Out(element) => {
                let (after, known) = (reach::successors(definition, element), next.len());
                next.extend(after.filter(|next| !it.boundary.contains(next)).map(Self::In));
                if let Some(parent) = it.parent {
                    next.extend((next.len() == known).then_some(Self::Out(parent)));
                    next.extend(events(parent));
                }
            }
        }
    }
}

/// The branches that have a token of their own, with its place.
pub(crate) fn tokens(state: &Instance) -> Vec<(LocalId, Point)> {
    let place = |id: LocalId| {
        let (branch, element) = (state.branch(id), reach::standing(state, id)?);
        let is_done = match branch.at {
            Place::Arrived(..) => false,
            Place::Activity(open)
                if state.activity(open)?.state.region().is_some_and(|it| state.is_alive(it)) =>
            {
                return None;
            }
            _ => branch.path.last().is_none_or(|it| it.done.is_some() || it.region.is_some()),
        };
        Some((id, if is_done { Point::Out(element) } else { Point::In(element) }))
    };
    state.branches().keys().copied().filter_map(place).collect()
}

/// All places that can be reached from these, without entering `wall`.
pub(crate) fn can_reach(
    definition: &Definition,
    from: impl IntoIterator<Item = Point>,
    wall: Option<ElementIndex>,
) -> BTreeSet<Point> {
    reach_until(definition, from, |it| Some(it) == wall.map(Point::In))
}

/// All places that can be reached from these, without passing any wall.
pub(crate) fn reach_until(
    definition: &Definition,
    from: impl IntoIterator<Item = Point>,
    is_wall: impl Fn(Point) -> bool,
) -> BTreeSet<Point> {
    let (mut found, mut todo) = (BTreeSet::new(), Vec::from_iter(from));
    while let Some(point) = todo.pop() {
        if !is_wall(point) && found.insert(point) {
            point.push_next(definition, &mut todo);
        }
    }
    found
}

/// True unless every way from here comes to `wall`, or to an end that is a refusal. A cycle without
/// any end is no way to either. A payment behind the wall needs it as an end does, even if a line then leads back to it.
pub(crate) fn can_approve(
    definition: &Definition,
    from: Point,
    wall: Option<ElementIndex>,
) -> bool {
    let refuses = |it: Point| matches!(&definition.element(it.element()).kind, ElementKind::EndEvent(end) if end.rejected);
    let ahead = reach_until(definition, [from], |it| {
        Some(it) == wall.map(Point::In) || (refuses(it) && it == Point::Out(it.element()))
    });
    let approves = |it: &Point| matches!(it, Point::Out(_)) && it.next(definition).is_empty();
    let pays_behind = |wall| {
        ahead.iter().any(|it| {
            matches!(*it, Point::In(at) if pays(definition.element(at)))
                && straight_on(definition, Point::Out(wall)).contains(it)
                && can_approve(definition, *it, None)
        })
    };
    let meets_wall = || {
        let mut places = ahead.iter().flat_map(|it| it.next(definition)).chain([from]);
        wall.is_some_and(|wall| places.any(|it| it == Point::In(wall)))
    };
    ahead.iter().any(approves)
        || wall.is_some_and(pays_behind)
        || (!refuses(from) && !ahead.iter().copied().any(refuses) && !meets_wall())
}

/// The elements behind these flows, if every way there comes to an end that is a refusal or an error, or to a
/// node. A fork on the way may also start errands, such as a notice.
pub(super) fn way_of_refusal(
    definition: &Definition,
    flows: &[FlowIndex],
    node: ElementIndex,
) -> Option<BTreeSet<ElementIndex>> {
    let mut todo: Vec<ElementIndex> = flows.iter().map(|it| definition.flow(*it).target).collect();
    let mut found = BTreeSet::new();
    let keep_main = |next: &mut Vec<ElementIndex>, found: &mut BTreeSet<ElementIndex>| {
        next.retain(|first| errand(definition, *first, node).map(|it| found.extend(it)).is_none());
    };
    if flows.len() > 1 {
        keep_main(&mut todo, &mut found);
        todo.first()?;
    }
    while let Some(at) = todo.pop() {
        let it = definition.element(at);
        let holds_node = Some(at) == definition.element(node).parent
            && !can_reach(definition, [Point::In(at)], Some(node)).contains(&Point::Out(at));
        found.extend(holds_node.then_some(node));
        let is_last = at == node
            || holds_node
            || matches!(&it.kind, ElementKind::EndEvent(end) if end.rejected)
            || fails(definition, at);
        if !found.insert(at) || is_last {
            continue;
        }
        // A reminder ends by itself.
        let is_beside = |next: &ElementIndex| {
            matches!(
                definition.element(*next).kind,
                ElementKind::BoundaryEvent { interrupting: false, .. }
            )
        };
        let mut next: Vec<ElementIndex> =
            reach::successors(definition, at).filter(|it| !is_beside(it)).collect();
        next.extend(catchers(definition, at));
        if matches!(it.kind, ElementKind::ParallelGateway) {
            keep_main(&mut next, &mut found);
        }
        if next.is_empty() {
            return None;
        }
        todo.extend(next);
    }
    Some(found)
}

/// The elements of a branch that nothing else leads into, and that ends by itself.
fn errand(
    definition: &Definition,
    first: ElementIndex,
    node: ElementIndex,
) -> Option<Vec<ElementIndex>> {
    let (mut found, mut todo) = (Vec::new(), vec![first]);
    while let Some(at) = todo.pop() {
        let it = definition.element(at);
        let is_loud = matches!(&it.kind, ElementKind::EndEvent(end) if end.rejected)
            || !catchers(definition, at).is_empty();
        if at == node || it.incoming.len() > 1 || is_loud || found.contains(&at) {
            return None;
        }
        found.push(at);
        todo.extend(reach::successors(definition, at));
    }
    Some(found)
}

/// True for an end that throws an error out of the process.
pub(super) fn fails(definition: &Definition, at: ElementIndex) -> bool {
    matches!(&definition.element(at).kind, ElementKind::EndEvent(end)
        if end.throws.iter().any(|it| matches!(it, Throw::Error { .. })))
        && catchers(definition, at).is_empty()
}

/// The events that may catch what an end throws, and take its token.
fn catchers(definition: &Definition, at: ElementIndex) -> Vec<ElementIndex> {
    let ElementKind::EndEvent(end) = &definition.element(at).kind else { return Vec::new() };
    let parent = |it: &ElementIndex| definition.element(*it).parent;
    let around: Vec<ElementIndex> = std::iter::successors(parent(&at), parent).collect();
    let hears = |throw: &Throw, trigger: &Trigger| match (throw, trigger) {
        (Throw::Error { code, .. }, Trigger::Error(it))
        | (Throw::Escalation { code }, Trigger::Escalation(it)) => {
            !matches!((code, &it.code), (Text::Literal(own), Some(other)) if own != other)
        }
        (throw, trigger) => matches!((throw, trigger), (Throw::Cancel, Trigger::Cancel)),
    };
    let catches = |triggers: &[Trigger]| {
        triggers.iter().any(|it| end.throws.iter().any(|throw| hears(throw, it)))
    };
    let all = definition.indexed();
    let found = all.filter(|(_, it)| match &it.kind {
        ElementKind::BoundaryEvent { host, catch, interrupting: true, .. } => {
            around.contains(host) && catches(&catch.triggers)
        }
        ElementKind::StartEvent(start) if start.interrupting => {
            let scope = it.parent.and_then(|it| parent(&it));
            scope.is_none_or(|it| around.contains(&it)) && catches(&start.triggers)
        }
        _ => false,
    });
    found.map(|(index, _)| index).collect()
}

/// The place of each element in its scope, in the order of the flow. A line to an earlier place leads back.
pub(crate) fn rows(definition: &Definition) -> Vec<usize> {
    let mut row = vec![0; definition.elements.len()];
    for (start, it) in definition.indexed() {
        if matches!(it.kind, ElementKind::StartEvent(_)) && row[start.0 as usize] == 0 {
            let found = reach::in_a_row(definition, start).into_iter();
            row.iter_mut()
                .zip(found)
                .filter(|(it, _)| **it == 0)
                .for_each(|(it, found)| *it = found);
        }
    }
    row
}

/// True if a node is still to come for tokens that take these flows.
pub(super) fn leads_to(definition: &Definition, flows: &[FlowIndex], node: ElementIndex) -> bool {
    let targets = flows.iter().map(|it| Point::In(definition.flow(*it).target));
    still_to_come(definition, &Vec::from_iter(targets)).contains(&node)
}

/// The elements that are still to come for tokens at these places, or where they are. A line back
/// counts only if no way to an approval avoids its target.
pub(crate) fn still_to_come(definition: &Definition, from: &[Point]) -> BTreeSet<ElementIndex> {
    let is_needed = |at: &Point, it: &Point| matches!(it, Point::In(node) if !can_approve(definition, *at, Some(*node)) && can_approve(definition, *at, None));
    let found = forward(definition, from, |it| from.iter().any(|at| is_needed(at, it)));
    found.into_iter().map(Point::element).collect()
}

/// The places that can be reached without a line back.
pub(crate) fn straight_on(definition: &Definition, from: Point) -> BTreeSet<Point> {
    forward(definition, &[from], |_| false)
}

/// The places from which an element can be reached without a line back.
pub(crate) fn straight_to(definition: &Definition, to: ElementIndex) -> BTreeSet<Point> {
    let leads_back = lines_back(definition);
    let mut sources = BTreeMap::<Point, Vec<Point>>::new();
    let all = definition.indices();
    for from in all.flat_map(|it| [Point::In(it), Point::Out(it)]) {
        for next in from.next(definition).into_iter().filter(|it| !leads_back(from, *it)) {
            sources.entry(next).or_default().push(from);
        }
    }
    let (mut found, mut todo) = (BTreeSet::new(), vec![Point::In(to)]);
    while let Some(point) = todo.pop() {
        found.insert(point);
        todo.extend(sources.remove(&point).into_iter().flatten());
    }
    found
}

/// Tells whether the way from a place to the next is a line back.
fn lines_back(definition: &Definition) -> impl Fn(Point, Point) -> bool {
    let row = rows(definition);
    move |from: Point, to: Point| {
        let (a, b) = (from.element(), to.element());
        matches!((from, to), (Point::Out(_), Point::In(_)))
            && definition.element(a).parent == definition.element(b).parent
            && (1..=row[a.0 as usize]).contains(&row[b.0 as usize])
    }
}

fn forward(
    definition: &Definition,
    from: &[Point],
    goes_back_to: impl Fn(&Point) -> bool,
) -> BTreeSet<Point> {
    let leads_back = lines_back(definition);
    let (mut found, mut todo) = (BTreeSet::new(), from.to_vec());
    while let Some(point) = todo.pop() {
        if found.insert(point) {
            let next = point.next(definition).into_iter();
            todo.extend(next.filter(|it| !leads_back(point, *it) || goes_back_to(it)));
        }
    }
    found
}

/// True for an element at which people decide, here or in a called process.
pub(crate) fn is_decision(element: &bpmn::Element) -> bool {
    matches!(element.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
}

/// True for a task of people that has no rules of approval.
pub(super) fn is_plain_task(element: &bpmn::Element) -> bool {
    matches!(&element.kind, ElementKind::UserTask(it) if it.approval.is_none())
}

/// True for a task that the file does not mark as one at which people approve, not even by a verdict.
pub(super) fn is_unmarked(element: &bpmn::Element) -> bool {
    is_plain_task(element) && crate::approval::verdict::name(element).is_none()
}

/// True for an element whose work goes out, or at which a person pays.
pub(crate) fn has_effect(element: &bpmn::Element) -> bool {
    goes_out(&element.kind) || pays(element)
}

/// True if the file says that an element pays.
pub(crate) fn pays(element: &bpmn::Element) -> bool {
    element.extras().pays == Some(true)
}

/// True for an element whose work reaches outside of the instance.
pub(crate) fn goes_out(kind: &ElementKind) -> bool {
    let sends = |throws: &[Throw]| {
        throws.iter().any(|it| {
            matches!(
                it,
                Throw::Message { .. } | Throw::Job(_) | Throw::Signal { in_instance: false, .. }
            )
        })
    };
    match kind {
        ElementKind::ServiceTask(service) => matches!(service.as_ref(), ServiceTask::Job(_)),
        ElementKind::CallActivity(_) => true,
        ElementKind::ThrowEvent(throws) => sends(throws),
        ElementKind::EndEvent(end) => sends(&end.throws),
        _ => false,
    }
}
