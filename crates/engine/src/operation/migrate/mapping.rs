//! Says which node and line of one version is which of another.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use bpmn::{Definition, Element, ElementIndex, ElementKind, Flow, FlowIndex, Repeat};
use serde::{Deserialize, Serialize};

use crate::Renumbering;

/// The move to another version of the same definition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Migration {
    /// The new version.
    pub version: u32,
    /// New ids of nodes and lines, by their old ids. Equal ids need no entry.
    pub mapping: BTreeMap<String, String>,
}

impl Migration {
    /// The new indexes. No two things get the same one.
    pub(super) fn indexes(
        &self,
        old: &Definition,
        new: &Definition,
    ) -> Result<Renumbering, String> {
        let mut found = Renumbering { elements: Vec::new(), flows: Vec::new() };
        // An order may move instances of several versions, so an entry may be for another one.
        let taken: BTreeSet<_> =
            self.mapping.iter().filter(|(from, _)| old.has(from)).map(|(_, to)| to).collect();
        let by_id: BTreeMap<_, _> =
            new.elements.iter().map(|it| &it.id).zip((0..).map(ElementIndex)).collect();
        let mut used = BTreeSet::new();
        for element in &old.elements {
            let asked = self.mapping.get(&element.id);
            let id = asked.or(Some(&element.id).filter(|id| !taken.contains(id)));
            let index = id.and_then(|id| by_id.get(id)).copied();
            let index =
                index.filter(|it| is_alike(&found, element, new.element(*it)) && used.insert(*it));
            if let (Some(to), None) = (asked, index) {
                return Err(format!(
                    "{} can't become {to}: a node needs one of its own, of the same kind and in the same scope",
                    element.id
                ));
            }
            found.elements.push(index);
        }
        let mut used = BTreeSet::new();
        for flow in &old.flows {
            let asked = self.mapping.get(&flow.id);
            let is_free = |index: &FlowIndex| {
                let id = &new.flow(*index).id;
                !used.contains(index) && asked.map_or(!taken.contains(id), |to| to == id)
            };
            let index =
                lines_like(&found, flow, asked.unwrap_or(&flow.id), new).into_iter().find(is_free);
            if let (Some(to), None) = (asked, index) {
                return Err(format!(
                    "{} can't become {to}: a line needs one of its own that shares an end with it",
                    flow.id
                ));
            }
            used.extend(index);
            found.flows.push(index);
        }
        Ok(found)
    }
}

/// True if what happened at one element could have happened at the other.
fn is_alike(indexes: &Renumbering, old: &Element, new: &Element) -> bool {
    let shape = |it: &Element| {
        let inner = match &it.kind {
            ElementKind::SubProcess { kind, .. } => Some(discriminant(kind)),
            _ => None,
        };
        let repeat = it.extras().repeat.as_ref().map(|it| match it {
            Repeat::MultiInstance(plan) => Some((plan.sequential, plan.collection.is_some())),
            Repeat::Loop { .. } => None,
        });
        let interrupts = match &it.kind {
            ElementKind::BoundaryEvent { interrupting, .. } => *interrupting,
            ElementKind::StartEvent(start) => start.interrupting,
            _ => false,
        };
        (discriminant(&it.kind), inner, repeat, interrupts)
    };
    shape(old) == shape(new) && old.parent.map(|it| indexes.element(it)) == new.parent.map(Some)
}

/// The new lines with the same ends, then the one with this id that shares one end.
fn lines_like(indexes: &Renumbering, old: &Flow, id: &str, new: &Definition) -> Vec<FlowIndex> {
    let ends = (indexes.element(old.source), indexes.element(old.target));
    let from = ends.0.into_iter().flat_map(|it| &new.element(it).outgoing);
    let to = ends.1.into_iter().flat_map(|it| &new.element(it).incoming);
    let differs = |index: &FlowIndex| {
        let it = new.flow(*index);
        ((Some(it.source), Some(it.target)) != ends, it.id != id)
    };
    let mut found: Vec<_> =
        from.chain(to).copied().filter(|it| differs(it) != (true, true)).collect();
    found.sort_by_key(differs);
    found
}
