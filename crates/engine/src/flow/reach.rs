//! Finds out which elements a token can still reach. This uses only the definition.

use bpmn::{Definition, ElementIndex, ElementKind, FlowIndex, Throw, Trigger};

use crate::instance::{Instance, Place};
use crate::key::LocalId;

/// For every element, whether a token there can still reach `join` by one of `flows` without
/// passing `join` before or entering one of `walls`. A token in a sub-process can reach everything
/// after the sub-process.
pub(crate) fn backward(
    definition: &Definition,
    join: ElementIndex,
    flows: &[FlowIndex],
    walls: &[ElementIndex],
) -> Vec<bool> {
    let mut found = vec![false; definition.elements.len()];
    let mut todo: Vec<ElementIndex> =
        flows.iter().map(|flow| definition.flow(*flow).source).collect();
    while let Some(element) = todo.pop() {
        let seen = &mut found[element.0 as usize];
        if *seen || element == join {
            continue;
        }
        *seen = true;
        // A token that is at a wall has already entered it.
        if !walls.contains(&element) {
            todo.extend(predecessors(definition, element));
        }
        if let ElementKind::SubProcess { .. } = definition.element(element).kind {
            let inside = definition.indexed();
            todo.extend(
                inside.filter(|(_, it)| it.parent == Some(element)).map(|(index, _)| index),
            );
        }
    }
    found
}

/// For every element, whether a token from one of `from` can still reach it without passing `join`.
/// This is the other direction of [`backward`], for many flows at once.
pub(crate) fn forward(
    definition: &Definition,
    join: ElementIndex,
    from: impl IntoIterator<Item = ElementIndex>,
) -> Vec<bool> {
    let mut found = vec![false; definition.elements.len()];
    let mut todo: Vec<ElementIndex> = from.into_iter().collect();
    while let Some(element) = todo.pop() {
        let seen = &mut found[element.0 as usize];
        if *seen || element == join {
            continue;
        }
        *seen = true;
        todo.extend(successors(definition, element));
        todo.extend(definition.element(element).parent);
    }
    found
}

/// For every element, whether a token there can still reach `fork` without first reaching something
/// after the fork, or something that is closed to it. Seen from `from`, flows that lead back do not
/// count as leading to something after the fork.
pub(crate) fn before(
    definition: &Definition,
    fork: ElementIndex,
    from: [ElementIndex; 2],
    is_closed: impl Fn(ElementIndex) -> bool,
) -> Vec<bool> {
    let behind = from.map(|from| behind(definition, fork, from));
    let mut found = vec![false; definition.elements.len()];
    let mut todo = vec![fork];
    while let Some(element) = todo.pop() {
        let index = element.0 as usize;
        let is_behind = element != fork && behind.iter().all(|behind| behind[index]);
        if !is_behind && !is_closed(element) && !std::mem::replace(&mut found[index], true) {
            todo.extend(predecessors(definition, element));
        }
    }
    found
}

/// The elements after `fork` on a way where no element comes before the one that it starts from.
fn behind(definition: &Definition, fork: ElementIndex, from: ElementIndex) -> Vec<bool> {
    let row = in_a_row(definition, from);
    let mut found = vec![false; definition.elements.len()];
    let mut todo = vec![fork];
    while let Some(element) = todo.pop() {
        if !std::mem::replace(&mut found[element.0 as usize], true) {
            let is_later = |next: &ElementIndex| row[next.0 as usize] > row[element.0 as usize];
            todo.extend(successors(definition, element).filter(is_later));
        }
    }
    found
}

/// The position of each reachable element in an order where it comes before the elements after it.
/// This is the reverse depth-first order of the flows. Only flows that lead back go against it.
pub(crate) fn in_a_row(definition: &Definition, from: ElementIndex) -> Vec<usize> {
    let mut row = vec![0; definition.elements.len()];
    let mut seen = vec![false; definition.elements.len()];
    let mut last = definition.elements.len();
    seen[from.0 as usize] = true;
    let mut way = vec![(from, successors(definition, from))];
    while let Some((element, rest)) = way.last_mut() {
        match rest.next() {
            Some(next) if !std::mem::replace(&mut seen[next.0 as usize], true) => {
                way.push((next, successors(definition, next)));
            }
            Some(_) => {}
            None => {
                row[element.0 as usize] = last;
                last -= 1;
                way.pop();
            }
        }
    }
    row
}

/// The elements that a token can reach next in its scope.
pub(crate) fn successors(
    definition: &Definition,
    element: ElementIndex,
) -> impl Iterator<Item = ElementIndex> {
    let it = definition.element(element);
    let throws: &[Throw] = match &it.kind {
        ElementKind::ThrowEvent(throws) => throws,
        _ => &[],
    };
    let links = throws.iter().filter_map(|throw| match throw {
        Throw::Link { target } => Some(*target),
        _ => None,
    });
    let flows = it.outgoing.iter().map(|flow| definition.flow(*flow).target);
    flows.chain(it.boundary.iter().copied()).chain(links)
}

fn predecessors(definition: &Definition, element: ElementIndex) -> Vec<ElementIndex> {
    let it = definition.element(element);
    let mut sources: Vec<ElementIndex> =
        it.incoming.iter().map(|flow| definition.flow(*flow).source).collect();
    match &it.kind {
        ElementKind::BoundaryEvent { host, .. } => sources.push(*host),
        // A link event can get a token from each of its throwing events.
        ElementKind::CatchEvent(_) => sources.extend(links_to(definition, element)),
        _ => {}
    }
    sources
}

fn links_to(definition: &Definition, target: ElementIndex) -> Vec<ElementIndex> {
    let leads_here = |throws: &[Throw]| {
        throws.iter().any(|throw| matches!(throw, Throw::Link { target: to } if *to == target))
    };
    let all = definition.indexed();
    all.filter(|(_, it)| matches!(&it.kind, ElementKind::ThrowEvent(throws) if leads_here(throws)))
        .map(|(index, _)| index)
        .collect()
}

/// The element where the token of a branch is. If the branch has entered nothing yet, the fork that
/// it comes from. None for a branch without a token.
pub(crate) fn standing(state: &Instance, branch: LocalId) -> Option<ElementIndex> {
    let it = state.branch(branch);
    match it.at {
        // The answer of a job that was dropped leads nowhere.
        Place::Activity(_) if state.awaited_by(branch).is_some() => None,
        Place::Activity(activity) => state.activity(activity).map(|activity| activity.element),
        Place::Arrived(join, _) => Some(join),
        Place::Moving => match it.path.last() {
            Some(visit) => Some(visit.element),
            None => state.region(it.region).element,
        },
        Place::Forked(_) | Place::Merged(_) | Place::Ended | Place::Away => None,
    }
}

/// True if a token that takes `flow` can reach a join by one of `flows`. `sources` is the result of
/// [`backward`] for them.
pub(crate) fn leads(
    definition: &Definition,
    flow: FlowIndex,
    flows: &[FlowIndex],
    sources: &[bool],
) -> bool {
    flows.contains(&flow) || sources[definition.flow(flow).target.0 as usize]
}

/// True if every way to a node passes an element.
pub(crate) fn leads_through(
    definition: &Definition,
    element: ElementIndex,
    node: ElementIndex,
) -> bool {
    let from = entries(definition, node);
    element == node || !forward(definition, element, from)[node.0 as usize]
}

/// Elements in the scope of a node that no flow leads to. Here a token can enter the scope.
pub(crate) fn entries(definition: &Definition, node: ElementIndex) -> Vec<ElementIndex> {
    let scope = definition.element(node).parent;
    let all = definition.indexed();
    let is_entry = |(_, it): &(ElementIndex, &bpmn::Element)| {
        let by_itself = match &it.kind {
            ElementKind::BoundaryEvent { .. } => false,
            ElementKind::CatchEvent(catch) => {
                !catch.triggers.iter().any(|trigger| matches!(trigger, Trigger::Link { .. }))
            }
            _ => true,
        };
        it.parent == scope && it.incoming.is_empty() && by_itself
    };
    all.filter(is_entry).map(|(index, _)| index).collect()
}
