//! A refusal, or a word such as `rework`, takes only the lines that are drawn for it.

use std::collections::BTreeSet;

use bpmn::{Definition, ElementIndex, ElementKind, FlowIndex};

use super::trail::is_result;
use super::way::is_decision;
use super::{Point, calls, can_approve, can_reach, has_effect, refusals, shared_lines, way, words};
use crate::ctx::Ctx;
use crate::flow::route::Choice;
use crate::is_refusal;
use crate::key::LocalId;

/// The lines that a branch takes, of those that are true. If one of them carries such a decision to a rejected end or
/// back to its node, it leaves out those that an approval would take too. Only if an approval also has a line of its
/// own are they meant for both, unless they are [a part of its way](is_part_of). Beside any other line of
/// its own that does not pay, a refusal takes no line that does.
pub(crate) fn to_take(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    choice: &Choice,
) -> Vec<FlowIndex> {
    let (definition, mut flows) = (ctx.model.definition(), choice.flows.clone());
    let asks = |flow: &FlowIndex| {
        let condition = definition.flow(*flow).condition.as_ref();
        condition.is_some_and(|it| ctx.model.read_by(it).any(|name| is_result(ctx, name)))
    };
    if flows.len() < 2 || !flows.iter().any(asks) {
        return flows;
    }
    for (node, has_refused) in objecting(ctx, branch) {
        let is_way = |it| way::way_of_refusal(definition, &[it], node).is_some();
        let carries =
            |it: &FlowIndex| asks(it) && (is_way(*it) || !leads_on(definition, *it, node));
        let approved = shared_lines::of_approval(ctx, branch, element, &choice.inputs);
        if !flows.iter().any(carries) {
            let pays = |it: &FlowIndex| is_part_of(ctx, &[*it], &[], node);
            let mut its_own = flows.iter().filter(|it| !approved.contains(it)).peekable();
            if has_refused && its_own.peek().is_some() && !its_own.any(pays) {
                flows.retain(|it| !pays(it));
            }
            continue;
        }
        // With other values, an approval may take a line that is false now.
        let is_own = |it: &FlowIndex| {
            (asks(it) || approved.contains(it))
                && !choice.flows.contains(it)
                && leads_on(definition, *it, node)
        };
        let own = Vec::from_iter(ctx.element(element).outgoing.iter().copied().filter(is_own));
        let is_for_both = |it: FlowIndex| !own.is_empty() && !is_part_of(ctx, &[it], &own, node);
        flows.retain(|it| carries(it) || !approved.contains(it) || is_for_both(*it));
    }
    flows
}

/// True if some lines lead to a payment without passing a node, or into the way of other lines with people or work.
pub(super) fn is_part_of(
    ctx: &Ctx<'_>,
    flows: &[FlowIndex],
    others: &[FlowIndex],
    node: ElementIndex,
) -> bool {
    let [own, others] = [flows, others].map(|it| behind(ctx.model.definition(), it, Some(node)));
    let has_people = own.iter().any(|it| is_decision(ctx.element(*it)));
    own.iter().any(|it| calls::leads_to_payment(ctx, *it))
        || own.intersection(&others).any(|it| has_people || has_effect(ctx.element(*it)))
}

/// The elements that some lines can lead to without passing a node.
pub(super) fn behind(
    definition: &Definition,
    flows: &[FlowIndex],
    node: Option<ElementIndex>,
) -> BTreeSet<ElementIndex> {
    let first = flows.iter().map(|it| Point::In(definition.flow(*it).target));
    can_reach(definition, first, node).into_iter().map(Point::element).collect()
}

/// The nodes on the way to a branch whose refusal stands, with true, or whose word is no plain yes.
fn objecting(ctx: &Ctx<'_>, branch: LocalId) -> Vec<(ElementIndex, bool)> {
    let way = way::current(ctx.model.definition(), ctx.state(), Some(branch)).into_iter();
    let with_word = way.map(|it| it.visit(ctx.state())).filter(|it| {
        let word = it.done.as_ref().and_then(|it| it.decision.as_deref());
        word.is_some_and(|it| !words::is_yes(it) && !is_refusal(it))
    });
    let refused =
        refusals::standing(ctx, Some(branch)).into_iter().map(|it| (it.entry.element, true));
    refused.chain(with_word.map(|it| (it.element, false))).collect()
}

/// True if a line can lead to an approval without passing a node, or a fork that always starts it.
pub(super) fn leads_on(definition: &Definition, flow: FlowIndex, node: ElementIndex) -> bool {
    let avoids = |flow: FlowIndex, wall| {
        can_approve(definition, Point::In(definition.flow(flow).target), Some(wall))
    };
    let (mut walls, mut next) = (vec![node], 0);
    while let Some(&wall) = walls.get(next) {
        if !avoids(flow, wall) {
            return false;
        }
        let starts_it =
            |it: &FlowIndex| !avoids(*it, wall) && behind(definition, &[*it], None).contains(&wall);
        for (fork, it) in definition.indexed() {
            let is_fork = matches!(it.kind, ElementKind::ParallelGateway) && it.outgoing.len() > 1;
            if is_fork && !walls.contains(&fork) && it.outgoing.iter().any(starts_it) {
                walls.push(fork);
            }
        }
        next += 1;
    }
    true
}
