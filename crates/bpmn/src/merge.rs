//! Finds places where tokens of one fork come together without a join.
//!
//! Each token then continues by itself, so everything behind runs once per token. If this is meant,
//! the policies of the process can say so. They can also say that only the first token continues,
//! or that the process must not have such a place.

use std::collections::{BTreeMap, BTreeSet};

use crate::definition::{
    Definition, Element, ElementIndex, ElementKind, Flow, FlowIndex, Merge, Throw, Trigger,
};
use crate::dialect::{Context, Spot, shown};
use crate::rules;

/// How many steps the walks of one process may take. Elements beyond this get no notice.
const WALK_STEPS_MAX: usize = 20_000_000;

/// A set of branches of a fork, one bit for each. The last bit stands for all further branches.
pub(crate) type Branches = u64;

/// Adds a notice for each place where tokens of a fork meet.
pub(crate) fn notices(context: &mut Context<'_>, definition: &Definition) {
    let is_meant =
        matches!(definition.policies.merge, Some(Merge::MultiInstance | Merge::Discriminator));
    if is_meant {
        return;
    }
    let mut steps_left = WALK_STEPS_MAX;
    let mut told = BTreeSet::new();
    for (at, element) in (0_u32..).map(ElementIndex).zip(&definition.elements) {
        let branches = fork(definition, element);
        if branches.len() < 2 {
            continue;
        }
        let walk = |stops: &BTreeSet<ElementIndex>, steps_left: &mut usize| {
            meetings(definition, at, &branches, stops, steps_left)
        };
        let Some(all) = walk(&BTreeSet::new(), &mut steps_left) else { return };
        // Tokens that met once meet again at each later merge. Only the first place is reported.
        let Some(first) = walk(&all, &mut steps_left) else { return };
        for place in first.into_iter().filter(|place| told.insert(*place)) {
            tell(context, definition, definition.element(place), element);
        }
    }
}

fn tell(context: &mut Context<'_>, definition: &Definition, place: &Element, fork: &Element) {
    let spot = Spot { id: Some(&place.id), position: place.position };
    let message = format!(
        "Tokens that part at {} come together here without a join, so what follows runs once for each.",
        shown(&fork.id)
    );
    if definition.policies.merge == Some(Merge::Synchronize) {
        let hint = "Put a parallelGateway or inclusiveGateway here: the policies of the process say merge=\"synchronize\".";
        return context.report(rules::MERGE_NOT_SYNCHRONISED, spot, message, hint);
    }
    let hint = "Put a parallelGateway or inclusiveGateway here, or declare what is meant: quorate:policies with merge=\"multi_instance\" in the process, or merge=\"discriminator\" to let only the first go on.";
    context.report(rules::UNSYNCHRONISED_MERGE, spot, message, hint);
}

/// The flows on which an element sends several tokens at the same time.
pub(crate) fn fork(definition: &Definition, element: &Element) -> Vec<Vec<FlowIndex>> {
    let one = |flow: &FlowIndex| vec![*flow];
    let mut branches: Vec<Vec<FlowIndex>> = match &element.kind {
        ElementKind::ExclusiveGateway | ElementKind::EventBasedGateway { .. } => {
            return Vec::new();
        }
        _ => element.outgoing.iter().map(one).collect(),
    };
    for event in element.boundary.iter().map(|event| definition.element(*event)) {
        if let ElementKind::BoundaryEvent { interrupting: false, .. } = &event.kind {
            branches.push(event.outgoing.clone());
        }
    }
    branches.retain(|flows| !flows.is_empty());
    branches
}

/// The elements at which two flows bring tokens of different branches. `None` if no steps are left.
fn meetings(
    definition: &Definition,
    fork: ElementIndex,
    branches: &[Vec<FlowIndex>],
    stops: &BTreeSet<ElementIndex>,
    steps_left: &mut usize,
) -> Option<BTreeSet<ElementIndex>> {
    let stops = |place| stops.contains(&place) || is_join(definition.element(place));
    let by_flow = spread(definition, fork, branches, &stops, steps_left)?;
    let mut at: BTreeMap<ElementIndex, Vec<Branches>> = BTreeMap::new();
    for (flow, tokens) in by_flow {
        let Flow { target, .. } = definition.flow(flow);
        at.entry(*target).or_default().push(tokens);
    }
    let meets = |element: &Element, flows: &[Branches]| {
        let is_end = matches!(element.kind, ElementKind::EndEvent(_));
        let all = flows.iter().fold(0, |all, tokens| all | tokens);
        !is_end && !is_join(element) && flows.len() > 1 && all.count_ones() > 1
    };
    let places = at
        .into_iter()
        .filter(|(place, flows)| *place != fork && meets(definition.element(*place), flows));
    Some(places.map(|(place, _)| place).collect())
}

/// For each flow, the branches of a fork whose tokens can take it. Tokens stop at the elements that
/// `stops` names. `None` if no steps are left.
pub(crate) fn spread(
    definition: &Definition,
    fork: ElementIndex,
    branches: &[Vec<FlowIndex>],
    stops: &dyn Fn(ElementIndex) -> bool,
    steps_left: &mut usize,
) -> Option<BTreeMap<FlowIndex, Branches>> {
    let mut by_flow: BTreeMap<FlowIndex, Branches> = BTreeMap::new();
    let mut open: Vec<(FlowIndex, Branches)> = Vec::new();
    for (at, flows) in branches.iter().enumerate() {
        let branch: Branches = 1 << at.min(Branches::BITS as usize - 1);
        open.extend(flows.iter().map(|flow| (*flow, branch)));
    }
    while let Some((flow, tokens)) = open.pop() {
        *steps_left = steps_left.checked_sub(1)?;
        let known = by_flow.entry(flow).or_default();
        if *known | tokens == *known {
            continue;
        }
        *known |= tokens;
        let target = definition.flow(flow).target;
        if target == fork || stops(target) {
            continue;
        }
        let element = definition.element(target);
        open.extend(leaving(definition, element).into_iter().map(|flow| (flow, tokens)));
    }
    Some(by_flow)
}

pub(crate) fn is_join(element: &Element) -> bool {
    matches!(
        element.kind,
        ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::ComplexGateway { .. }
    ) && element.incoming.len() > 1
}

/// The flows by which a token can leave an element, also through boundary events and links.
pub(crate) fn leaving(definition: &Definition, element: &Element) -> Vec<FlowIndex> {
    let mut flows = element.outgoing.clone();
    let is_compensation = |event: &Element| match &event.kind {
        ElementKind::BoundaryEvent { catch, .. } => catch.triggers.contains(&Trigger::Compensation),
        _ => false,
    };
    for event in element.boundary.iter().map(|event| definition.element(*event)) {
        if !is_compensation(event) {
            flows.extend(&event.outgoing);
        }
    }
    if let ElementKind::ThrowEvent(throws) = &element.kind {
        for throw in throws {
            if let Throw::Link { target } = throw {
                flows.extend(&definition.element(*target).outgoing);
            }
        }
    }
    flows
}
