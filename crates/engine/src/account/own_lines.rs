//! A refusal, or a word such as `rework`, takes only the lines that are drawn for it.

use bpmn::{Definition, ElementIndex, FlowIndex};

use super::trail::is_result;
use super::{Point, calls, can_approve, can_reach, refusals, way, words};
use crate::ctx::Ctx;
use crate::is_refusal;
use crate::key::LocalId;

/// The lines that a branch takes, of those that are true. If some of them carry such a decision to a rejected end
/// or back to its node, it leaves out those that never ask for a result: they are the way of an approval. Only if
/// an approval has a line of its own are they meant for both, unless they lead to a payment.
pub(crate) fn to_take(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    flows: Vec<FlowIndex>,
) -> Vec<FlowIndex> {
    if flows.len() < 2 {
        return flows;
    }
    let (definition, source) = (ctx.model.definition(), ctx.element(element));
    let condition = |flow: &FlowIndex| definition.flow(*flow).condition.as_ref();
    let asks = |flow: &FlowIndex| {
        let names = condition(flow).map(|it| ctx.model.program(it).names());
        names.is_some_and(|names| names.iter().any(|name| is_result(ctx, name)))
    };
    let (own, blind): (Vec<_>, Vec<_>) = flows.iter().partition(|it| asks(it));
    let leaves_default = blind.iter().all(|it| condition(it).is_none());
    let mut carried = if own.is_empty() { Vec::new() } else { objecting(ctx, branch) };
    carried.retain(|node| way::way_of_refusal(definition, &own, *node).is_some());
    let is_for_both = |flow: FlowIndex, node: ElementIndex| {
        let is_for_approval = |it: &FlowIndex| {
            (asks(it) || (source.default_flow == Some(*it) && leaves_default))
                && leads_on(definition, *it, node)
        };
        source.outgoing.iter().any(is_for_approval) && !leads_to_payment(ctx, flow, node)
    };
    let is_taken =
        |it: &FlowIndex| own.contains(it) || carried.iter().all(|node| is_for_both(*it, *node));
    flows.iter().copied().filter(is_taken).collect()
}

/// The nodes on the way to a branch whose refusal stands, or whose word is no plain yes.
fn objecting(ctx: &Ctx<'_>, branch: LocalId) -> Vec<ElementIndex> {
    let way = way::current(ctx.model.definition(), ctx.state(), Some(branch)).into_iter();
    let with_word = way.map(|it| it.visit(ctx.state())).filter(|it| {
        let word = it.done.as_ref().and_then(|it| it.decision.as_deref());
        word.is_some_and(|it| !words::is_yes(it) && !is_refusal(it))
    });
    let refused = refusals::standing(ctx, Some(branch)).into_iter().map(|it| it.entry.element);
    refused.chain(with_word.map(|it| it.element)).collect()
}

/// True if a line that names a word leads only to a rejected end, or back to a node.
pub(crate) fn holds_back(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    let definition = ctx.model.definition();
    let mut lines = definition.elements.iter().flat_map(|it| &it.outgoing);
    lines.any(|flow| {
        let condition = definition.flow(*flow).condition.as_ref();
        condition.is_some_and(|it| ctx.model.program(it).texts().any(|it| it == word))
            && !leads_on(definition, *flow, node)
    })
}

/// True if a line can lead to a payment without passing a node.
pub(super) fn leads_to_payment(ctx: &Ctx<'_>, flow: FlowIndex, node: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let behind = can_reach(definition, [Point::In(definition.flow(flow).target)], Some(node));
    behind.into_iter().any(|it| calls::leads_to_payment(ctx, it.element()))
}

/// True if a line can lead to an approval without passing a node.
pub(super) fn leads_on(definition: &Definition, flow: FlowIndex, node: ElementIndex) -> bool {
    can_approve(definition, Point::In(definition.flow(flow).target), Some(node))
}
