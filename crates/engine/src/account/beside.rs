//! The steps that a file draws beside each other. Their order in time is chance, so a rule that asks who came first, next
//! or instead must pass over them.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::way::is_decision;
use super::{Point, straight_on};
use crate::ctx::Ctx;
use crate::instance::Transition;
use crate::model::Model;

/// The elements in other branches that can run together with that of a node, and those that an event starts beside its flow.
pub(crate) fn of(model: &Model, node: ElementIndex) -> BTreeSet<ElementIndex> {
    parted_by(model, node, |it| branches_at(model, it).len() > 1)
}

/// The same without those that a condition may choose instead of the node.
pub(super) fn never_instead_of(model: &Model, node: ElementIndex) -> BTreeSet<ElementIndex> {
    parted_by(model, node, |it| is_fork(model, it))
}

fn parted_by(
    model: &Model,
    node: ElementIndex,
    parts: impl Fn(ElementIndex) -> bool,
) -> BTreeSet<ElementIndex> {
    let is_aside = |it: &ElementIndex| model.is_main(node) && !model.is_main(*it);
    let mut found = BTreeSet::from_iter(model.indices().filter(is_aside));
    for fork in model.indices().filter(|it| parts(*it)) {
        let ways =
            branches_at(model, fork).into_iter().map(|it| straight_on(model.definition(), it));
        let (own, others): (Vec<_>, Vec<_>) = ways.partition(|it| it.contains(&Point::In(node)));
        let is_apart = |at: &Point| !own.is_empty() && own.iter().all(|it| !it.contains(at));
        found.extend(others.into_iter().flatten().filter(is_apart).map(Point::element));
    }
    found
}

/// The node of the first decision, which tells whether a node is the draft of the request. Decisions beside both the node
/// and a later approver do not count.
pub(crate) fn first_decided(ctx: &Ctx<'_>, node: ElementIndex) -> Option<ElementIndex> {
    let (model, definition) = (ctx.model, ctx.model.definition());
    let beside = LazyCell::new(|| {
        let own = of(model, node);
        let behind = straight_on(definition, Point::Out(node)).into_iter().filter(|it| {
            !own.is_empty() && matches!(it, Point::In(at) if is_decision(definition.element(*at)))
        });
        &own & &BTreeSet::from_iter(behind.flat_map(|it| of(model, it.element())))
    });
    let mut all = ctx.state().decisions().iter().map(|it| it.element);
    all.find(|it| *it == node || !beside.contains(it))
}

/// True if a decision was the next after one at a revision. Those at the first node, and beside either, do not come between.
pub(crate) fn is_next(
    ctx: &Ctx<'_>,
    (node, since): (ElementIndex, u64),
    next: &Transition,
) -> bool {
    let beside = LazyCell::new(|| &of(ctx.model, node) | &of(ctx.model, next.element));
    let between = ctx.state().decisions().after(since);
    between
        .take_while(|it| it.revision < next.revision)
        .all(|it| it.element == node || beside.contains(&it.element))
}

/// The places at which an element can begin branches that run together.
pub(crate) fn branches_at(model: &Model, at: ElementIndex) -> Vec<Point> {
    let (definition, element) = (model.definition(), model.definition().element(at));
    match &element.kind {
        ElementKind::BoundaryEvent { host, interrupting: false, .. } => {
            vec![Point::Out(at), Point::Out(*host)]
        }
        ElementKind::ExclusiveGateway | ElementKind::EventBasedGateway { .. } => Vec::new(),
        _ => {
            let lines = element.outgoing.iter().filter(|it| Some(**it) != element.default_flow);
            lines.map(|it| Point::In(definition.flow(*it).target)).collect()
        }
    }
}

/// True for an element that takes all of its several lines.
pub(super) fn is_fork(model: &Model, at: ElementIndex) -> bool {
    let (definition, element) = (model.definition(), model.definition().element(at));
    let is_plain = || element.outgoing.iter().all(|it| definition.flow(*it).condition.is_none());
    element.outgoing.len() > 1
        && branches_at(model, at).len() == element.outgoing.len()
        && (element.kind == ElementKind::ParallelGateway || is_plain())
}
