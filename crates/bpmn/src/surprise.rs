//! Notices about approval rules that are valid but probably not what the author means.
//!
//! No function here calls itself: a large file cannot overflow the stack.

use std::collections::{BTreeMap, BTreeSet};

use crate::definition::{
    Approval, Dedupe, Definition, ElementIndex, ElementKind, FlowIndex, OnReject, ReturnTo,
};
use crate::dialect::{Context, Spot};
use crate::merge::{self, Branches};
use crate::rules;

/// How many steps the walks of one process may take. Elements beyond this get no notice.
const WALK_STEPS_MAX: usize = 20_000_000;

pub(crate) fn notices(context: &mut Context<'_>, definition: &Definition) {
    old_approvals(context, definition);
    rejects_out_of_forks(context, definition);
}

/// User tasks whose approval rules pass the filter.
fn tasks(
    definition: &Definition,
    fits: impl Fn(&Approval) -> bool,
) -> impl Iterator<Item = (ElementIndex, &Approval)> {
    let elements = (0_u32..).map(ElementIndex).zip(&definition.elements);
    let rules = elements.filter_map(|(at, element)| match &element.kind {
        ElementKind::UserTask(task) => Some((at, task.approval.as_deref()?)),
        _ => None,
    });
    rules.filter(move |(_, rules)| fits(rules))
}

/// Gives a notice for tasks that accept an approval from before a line led back. Nobody would check
/// what has changed since.
fn old_approvals(context: &mut Context<'_>, definition: &Definition) {
    let unguarded = |rules: &Approval| rules.dedupe != Dedupe::None && rules.guarded.is_empty();
    let tasks: Vec<ElementIndex> = tasks(definition, unguarded).map(|(at, _)| at).collect();
    if tasks.is_empty() {
        return;
    }
    let behind = behind_lines_back(definition);
    for element in tasks.into_iter().filter(|at| behind[at.0 as usize]) {
        let element = definition.element(element);
        let spot = Spot { id: Some(&element.id), position: element.position };
        let message = "This task accepts an earlier approval, even if a line led back since then and the approved data has changed.";
        let hint = "Name the variables that people approve in guarded, or mark the line back with quorate:rework.";
        context.report(rules::DEDUPE_UNGUARDED, spot, message, hint);
    }
}

/// For each element, whether it stands on or behind a circle of lines. Lines that are marked as
/// rework do not count: a token that takes one forgets what it did in between.
fn behind_lines_back(definition: &Definition) -> Vec<bool> {
    let count = definition.elements.len();
    let mut next: Vec<Vec<ElementIndex>> = vec![Vec::new(); count];
    for (at, element) in (0_u32..).map(ElementIndex).zip(&definition.elements) {
        let flows = merge::leaving(definition, element).into_iter().map(|it| definition.flow(it));
        next[at.0 as usize].extend(flows.filter(|flow| !flow.rework).map(|flow| flow.target));
        if let Some(parent) = element.parent {
            next[parent.0 as usize].push(at);
        }
    }
    let mut before = vec![0_usize; count];
    for target in next.iter().flatten() {
        before[target.0 as usize] += 1;
    }
    // Removes elements with nothing before them, again and again. Circles stay, and what is behind
    // them.
    let mut open: Vec<usize> = (0..count).filter(|at| before[*at] == 0).collect();
    while let Some(at) = open.pop() {
        for target in &next[at] {
            let target = target.0 as usize;
            before[target] -= 1;
            if before[target] == 0 {
                open.push(target);
            }
        }
    }
    before.into_iter().map(|left| left > 0).collect()
}

/// Gives a notice for tasks whose reject leads out of a fork that they may not leave.
fn rejects_out_of_forks(context: &mut Context<'_>, definition: &Definition) {
    let stays = |rules: &Approval| {
        matches!(rules.on_reject, OnReject::Return(_)) && !rules.back.out_of_parallel
    };
    let tasks: Vec<(ElementIndex, &Approval)> = tasks(definition, stays).collect();
    if tasks.is_empty() {
        return;
    }
    let (mut steps_left, mut told) = (WALK_STEPS_MAX, BTreeSet::new());
    for (fork, element) in (0_u32..).map(ElementIndex).zip(&definition.elements) {
        let Some(inside) = inside(definition, fork, &mut steps_left) else { return };
        for (task, rules) in &tasks {
            let OnReject::Return(to) = rules.on_reject else { continue };
            let Some(own) = branches_of(definition, &inside, *task) else { continue };
            if stays_inside(definition, &inside, *task, own, to) || !told.insert(*task) {
                continue;
            }
            let rejected = definition.element(*task);
            let spot = Spot { id: Some(&rejected.id), position: rejected.position };
            let message = format!(
                "A reject leads back to a node before the fork {}, which this task may not leave. Each reject becomes an incident.",
                element.id
            );
            let hint = "Write outOfParallel=\"true\" and siblings in its quorate:return, or let onReject name a task of the same branch.";
            context.report(rules::REJECT_OUT_OF_PARALLEL, spot, message, hint);
        }
    }
}

/// The elements between a fork and its joins, with the branches that lead to them. `None` if no
/// steps are left.
fn inside(
    definition: &Definition,
    fork: ElementIndex,
    steps_left: &mut usize,
) -> Option<BTreeMap<ElementIndex, Branches>> {
    let branches = merge::fork(definition, definition.element(fork));
    // Behind a task, often only one of the lines with conditions is taken.
    let is_sure = |flow: &FlowIndex| definition.flow(*flow).condition.is_none();
    if branches.iter().filter(|flows| flows.iter().all(is_sure)).count() < 2
        && !matches!(definition.element(fork).kind, ElementKind::InclusiveGateway)
    {
        return Some(BTreeMap::new());
    }
    let mut reached = |stops: &dyn Fn(ElementIndex) -> bool| {
        let by_flow = merge::spread(definition, fork, &branches, stops, steps_left)?;
        let mut reached: BTreeMap<ElementIndex, Branches> = BTreeMap::new();
        for (flow, tokens) in by_flow {
            *reached.entry(definition.flow(flow).target).or_default() |= tokens;
        }
        reached.remove(&fork);
        Some(reached)
    };
    let mut closing = reached(&|_| false)?;
    closing.retain(|at, tokens| merge::is_join(definition.element(*at)) && tokens.count_ones() > 1);
    let mut inside = reached(&|at| closing.contains_key(&at))?;
    inside.retain(|at, _| !closing.contains_key(at));
    Some(inside)
}

/// The branches that lead to an element or to a sub-process around it. `None` if it stands outside
/// of the fork.
fn branches_of(
    definition: &Definition,
    inside: &BTreeMap<ElementIndex, Branches>,
    element: ElementIndex,
) -> Option<Branches> {
    let mut around = std::iter::successors(Some(element), |at| definition.element(*at).parent);
    around.find_map(|at| inside.get(&at).copied())
}

/// True if the target of a reject may stand in the same branch of the fork.
fn stays_inside(
    definition: &Definition,
    inside: &BTreeMap<ElementIndex, Branches>,
    task: ElementIndex,
    own: Branches,
    to: ReturnTo,
) -> bool {
    let is_beside = |at: ElementIndex| {
        branches_of(definition, inside, at).is_some_and(|branches| branches & own != 0)
    };
    match to {
        ReturnTo::Node(node) => is_beside(node),
        // The first task of the initiator is rarely behind a fork.
        ReturnTo::Initiator => false,
        ReturnTo::Previous => {
            (0_u32..).map(ElementIndex).zip(&definition.elements).any(|(at, other)| {
                at != task && matches!(other.kind, ElementKind::UserTask(_)) && is_beside(at)
            })
        }
    }
}
