//! Names what a migration takes away from an instance: decisions that are forgotten, and people who
//! are not asked.
//!
//! It follows the lines of both versions. So it names a task that only some values lead to, but none behind a line
//! that the instance has decided against, or would decide against with the same variables.

pub(super) mod ahead;
mod course;
mod past;
mod terms;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Definition, ElementIndex, ElementKind, FlowIndex};

use super::waits::Versions;
use crate::account::interrupted::left_behind;
use crate::account::{choices, waivers};
use crate::ctx::{Ctx, Warning};
use crate::event::{Automatic, DebtKind, DebtsWaived, Waived};
use crate::flow::reach;
use crate::{Instance, Transition, Visit, is_refusal};

const WAIVED: &str = "WAIVED";

type Nodes = BTreeSet<ElementIndex>;

/// One debt, as the trace and the plan name it.
#[derive(Clone)]
pub(super) struct Waiver(Waived, Warning);

impl Waiver {
    pub(super) fn node(&self) -> ElementIndex {
        self.0.element
    }

    /// `told` gives the message for the id of the node.
    fn of(
        file: &Definition,
        (kind, element, id): (DebtKind, ElementIndex, u64),
        told: impl Fn(&str) -> String,
    ) -> Self {
        let node = file.element(element).id.clone();
        let warning = Warning { code: WAIVED.to_owned(), message: told(&node), node: Some(node) };
        Self(Waived { kind, element, id }, warning)
    }
}

/// Names waivers at nodes of the version that the instance has now.
pub(super) fn tell(ctx: &mut Ctx<'_>, by: &str, waivers: Vec<Waiver>) {
    let (debts, warnings): (Vec<_>, Vec<_>) = waivers.into_iter().map(|it| (it.0, it.1)).unzip();
    ctx.warnings.extend(warnings);
    if !debts.is_empty() && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
    }
}

/// The nodes whose new lines read only what the old ones have read, and choose as those did.
fn choosing_as_before(ctx: &Ctx<'_>) -> Nodes {
    let (mut same, mut other) = (Nodes::new(), Nodes::new());
    let (state, branches) = (ctx.state(), ctx.state().branches_that_stand().into_iter());
    let visits = branches.flat_map(|id| state.branch(id).path.iter().map(move |it| (id, it)));
    for (branch, visit) in visits {
        let Some(choice) = &visit.decision else { continue };
        let is_same = choices::read_at(ctx, visit.element).all(|it| choice.inputs.contains_key(it))
            && !choices::would_differ(ctx, branch, visit);
        if is_same { &mut same } else { &mut other }.insert(visit.element);
    }
    &same - &other
}

/// Gives the message for the id of a node.
type Told = fn(&str) -> String;

fn not_asked(id: &str) -> String {
    format!("the instance has passed the place of {id}, which is not asked")
}

fn not_done(id: &str) -> String {
    format!(
        "the instance has passed the place of {id}, which is not carried out, even after a change"
    )
}

fn out_of_reach(id: &str) -> String {
    format!("the new version lacks what has left out {id}, so a change can't lead there any more")
}

fn off_the_way(id: &str) -> String {
    format!(
        "the new version has another way up to here, so a change or a return may not lead to {id} any more"
    )
}

impl Versions<'_> {
    /// Where an instance is in the old version and in the new one. The nodes in `same` choose as they did.
    fn positions(&self, state: &Instance, same: &Nodes) -> (Position, Position) {
        let (old, new) = (self.old.definition(), self.new.definition());
        let closed = |visit: &Visit| match self.indexes.element(visit.element) {
            Some(node) if same.contains(&node) => {
                let taken = visit.decision.iter().flat_map(|it| &it.flows);
                let taken = Vec::from_iter(taken.filter_map(|it| self.indexes.flow(*it)));
                new.element(node)
                    .outgoing
                    .iter()
                    .copied()
                    .filter(|it| !taken.contains(it))
                    .collect()
            }
            _ => not_taken(old, visit).into_iter().flat_map(|it| self.lines_for(it)).collect(),
        };
        let before = Position::of(old, state, Some, |visit| not_taken(old, visit));
        (before, Position::of(new, state, |it| self.indexes.element(it), closed))
    }

    /// The waivers at nodes of the old version. `state` is the instance before the migration.
    pub(super) fn dropped(&self, state: &Instance) -> Vec<Waiver> {
        let (old, (before, after)) = (self.old.definition(), self.positions(state, &Nodes::new()));
        let is_dropped = |it: &ElementIndex| {
            before.ahead.contains(it)
                && self.indexes.element(*it).is_none_or(|new| !after.ahead.contains(&new))
        };
        let mut dropped = self.forgotten(state);
        dropped.extend(self.without_terms(state));
        for node in before.ahead.iter().filter(|it| is_task(old, **it) && is_dropped(it)) {
            let told = |id: &str| format!("{id} was still to come, and is not asked any more");
            dropped.push(Waiver::of(old, (DebtKind::Decision, *node, 0), told));
        }
        for (key, step) in state.inserted().iter().filter(|(_, it)| is_dropped(&it.element)) {
            let users = step.users.join(", ");
            let told =
                |id: &str| format!("the temporary step of {users} at {id} is not reached any more");
            dropped.push(Waiver::of(old, (DebtKind::Step, step.element, key.0.into()), told));
        }
        dropped
    }

    /// The waivers at nodes of the new version, which `ctx` has. The flow had gone on without `left_behind`.
    pub(super) fn passed(
        &self,
        ctx: &Ctx<'_>,
        state: &Instance,
        left_behind: &Nodes,
    ) -> Vec<Waiver> {
        let (new, (before, after)) =
            (self.new.definition(), self.positions(state, &choosing_as_before(ctx)));
        let mapped = |all: &Nodes| all.iter().filter_map(|it| self.indexes.element(*it)).collect();
        let (passed, ahead): (Nodes, Nodes) = (mapped(&before.passed), mapped(&before.ahead));
        let is_new = |it: &&ElementIndex| !passed.contains(it) && !ahead.contains(it);
        let is_check = |it| waivers::has_used_results(ctx, it) || past::is_limit(ctx, it);
        let passed = after
            .passed
            .iter()
            .filter(is_new)
            .copied()
            .filter(|it| is_task(new, *it) || is_check(*it));
        let passed = passed.chain(self.with_new_results(state));
        let no_longer_behind = &self.unasked_guards(state, left_behind) - &left_behind::nodes(ctx);
        let passed =
            passed.map(|it| (it, if is_task(new, it) { not_asked as Told } else { not_done }));
        let left_out = self.unfollowed(state).into_iter().chain(no_longer_behind);
        let left_out = left_out.map(|it| (it, out_of_reach as Told));
        let moved = self.on_another_way(state).into_iter().map(|it| (it, off_the_way as Told));
        let mut named = after.ahead;
        let all = passed.chain(left_out).chain(moved).filter(|it| named.insert(it.0));
        let mut all = Vec::from_iter(
            all.map(|(node, told)| Waiver::of(new, (DebtKind::Decision, node, 0), told)),
        );
        let named: Nodes = all.iter().map(Waiver::node).collect();
        all.extend(
            self.with_other_terms(state).into_iter().filter(|it| !named.contains(&it.node())),
        );
        all
    }

    /// The guarding nodes of the new version that nobody was asked at, behind a result or a choice that it lacks.
    fn unfollowed(&self, state: &Instance) -> Nodes {
        let (old, visits) = (self.old.definition(), state.visits_that_stand());
        let is_lost = |visit: &&Visit| {
            let was_skipped =
                visit.done.as_ref().is_some_and(|it| it.automatic == Some(Automatic::Skipped));
            match self.pair(visit.element).map(|it| &it.1.kind) {
                Some(ElementKind::UserTask(task)) => {
                    was_skipped && task.rules().auto_skip.is_none()
                }
                Some(_) => false,
                None => visit.decision.is_some() || past::computes(self.old, visit.element),
            }
        };
        let lost = visits.iter().map(|it| it.1).filter(is_lost).map(|it| it.element).collect();
        self.unasked_guards(state, &reached(old, lost, |_| false))
    }

    /// Those among nodes of the old version that have not decided, and that guard in the new one.
    fn unasked_guards(&self, state: &Instance, nodes: &Nodes) -> Nodes {
        let (new, visits) = (self.new.definition(), state.visits_that_stand());
        let asked = visits.iter().map(|it| it.1);
        let asked = asked
            .filter(|it| (it.done.is_some() && !it.decided.is_empty()) || !it.called.is_empty());
        let unasked = nodes - &asked.map(|it| it.element).collect();
        let unasked = unasked.into_iter().filter_map(|it| self.indexes.element(it));
        unasked.filter(|it| is_guard(new, *it)).collect()
    }

    /// Decisions that stand at nodes which the new version lacks, and refusals there that are undone but not answered.
    fn forgotten(&self, state: &Instance) -> Vec<Waiver> {
        let decided = state.visits_that_stand().into_iter().flat_map(|(_, it)| &it.decided);
        let lost = decided.filter(|it| self.indexes.element(it.element).is_none());
        let waiver = |it: &Arc<Transition>| {
            let (kind, what) = match it.decision.as_deref() {
                Some(word) if is_refusal(word) => (DebtKind::Refusal, "refusal"),
                _ => (DebtKind::Decision, "decision"),
            };
            let told = |id: &str| format!("the {what} of {} at {id} is forgotten", it.operator);
            Waiver::of(self.old.definition(), (kind, it.element, it.revision), told)
        };
        let mut found = Vec::from_iter(lost.map(waiver));
        for it in state
            .account()
            .objections(|it| it.is_refusal && self.indexes.element(it.node).is_none())
        {
            if found
                .iter()
                .all(|known| (known.0.kind, known.node()) != (DebtKind::Refusal, it.node))
            {
                let told = |id: &str| format!("the refusal at {id} is forgotten");
                found.push(Waiver::of(
                    self.old.definition(),
                    (DebtKind::Refusal, it.node, it.at),
                    told,
                ));
            }
        }
        found
    }

    /// The new lines that stand for an old one: its own, and those with its condition at its source.
    fn lines_for(&self, flow: FlowIndex) -> Vec<FlowIndex> {
        let (old, new) = (self.old.definition(), self.new.definition());
        let Some(source) = self.indexes.element(old.flow(flow).source) else { return Vec::new() };
        let asks = |file: &Definition, flow: FlowIndex| {
            let line = file.flow(flow);
            let is_default = file.element(line.source).default_flow == Some(flow);
            (is_default, line.condition.as_ref().map(|it| it.source.clone()))
        };
        let is_same = |it: &FlowIndex| {
            asks(new, *it) == asks(old, flow)
                && (asks(old, flow) != (false, None) || self.indexes.flow(flow) == Some(*it))
        };
        new.element(source).outgoing.iter().copied().filter(is_same).collect()
    }
}

/// Where an instance is in one version.
struct Position {
    /// Nodes that it holds a token at, or can still come to.
    ahead: Nodes,
    /// Nodes on the way that it came by, which it has not visited and does not come to.
    passed: Nodes,
}

impl Position {
    /// `index` gives the index of a visited node in this version, `closed` the lines there that a visit
    /// has decided against.
    fn of(
        file: &Definition,
        state: &Instance,
        index: impl Fn(ElementIndex) -> Option<ElementIndex>,
        closed: impl Fn(&Visit) -> Vec<FlowIndex>,
    ) -> Self {
        let tokens: Nodes = state.occupied().into_iter().filter_map(&index).collect();
        let mut ahead = tokens.clone();
        for token in &tokens {
            ahead.extend(ahead_of(file, *token));
        }
        let visits = state.visits_that_stand();
        let visited: Nodes = visits.iter().filter_map(|(_, it)| index(it.element)).collect();
        let has_gone_on = |visit: &Visit| {
            visit.left > 0 || visit.region.is_some_and(|it| state.region(it).activity.is_none())
        };
        let mut first = Vec::new();
        for (_, visit) in visits.iter().filter(|(_, it)| has_gone_on(it)) {
            let Some(node) = index(visit.element) else { continue };
            let closed = closed(visit);
            let open = file.element(node).outgoing.iter().filter(|it| !closed.contains(it));
            first.extend(open.map(|it| file.flow(*it).target));
        }
        // Nobody owes what follows an event that has not happened.
        let is_event = |it| matches!(file.element(it).kind, ElementKind::BoundaryEvent { .. });
        let stops = |it| visited.contains(&it) || tokens.contains(&it) || is_event(it);
        let passed = reached(file, first, stops).difference(&ahead).copied().collect();
        Self { ahead, passed }
    }
}

/// The nodes after a token in its scope. A line back leads to none, unless the token has to take one.
fn ahead_of(file: &Definition, token: ElementIndex) -> Nodes {
    let next = || reach::successors(file, token).collect::<Vec<_>>();
    let scope = file.element(token).parent;
    let in_scope = |it: ElementIndex| file.element(it).parent == scope;
    let forward = reached(file, next(), |it| in_scope(it) && reach::leads_through(file, it, token));
    let is_last =
        |it: &ElementIndex| in_scope(*it) && reach::successors(file, *it).next().is_none();
    if forward.iter().any(is_last) { forward } else { reached(file, next(), |_| false) }
}

/// These nodes and all that follow them, also inside sub-processes, up to those where the way stops.
fn reached(
    file: &Definition,
    mut todo: Vec<ElementIndex>,
    stops: impl Fn(ElementIndex) -> bool,
) -> Nodes {
    let mut found = Nodes::new();
    while let Some(node) = todo.pop() {
        if found.contains(&node) || stops(node) {
            continue;
        }
        found.insert(node);
        todo.extend(reach::successors(file, node));
        if let ElementKind::SubProcess { start, .. } = file.element(node).kind {
            todo.extend(start);
        }
    }
    found
}

/// The lines of a visited node that it could have taken and did not.
fn not_taken(file: &Definition, visit: &Visit) -> Vec<FlowIndex> {
    let all = file.element(visit.element).outgoing.iter().copied();
    let Some(decision) = &visit.decision else { return Vec::new() };
    all.filter(|it| !decision.flows.contains(it)).collect()
}

/// True for a task that guards something, and for a call, whose process may.
fn is_guard(file: &Definition, node: ElementIndex) -> bool {
    match &file.element(node).kind {
        ElementKind::UserTask(task) => !task.rules().guarded.is_empty(),
        kind => matches!(kind, ElementKind::CallActivity(_)),
    }
}

/// True for a node where people decide, here or in a called process.
fn is_task(file: &Definition, node: ElementIndex) -> bool {
    matches!(file.element(node).kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
}
