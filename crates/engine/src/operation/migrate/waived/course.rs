//! A way ahead shows neither events, nor the order of parallel work, nor what people will answer, nor where a return
//! or a new value will lead. So all nodes are also compared as they are written, wherever the instance is. Only what
//! the new version adds between two nodes goes unnamed, if it can't take anything away.

use bpmn::{Definition, ElementIndex, ElementKind};

use super::terms::{begun, ends_waiting, reaches_out};
use super::{Nodes, is_task, reached};
use crate::data::evaluate::DECISIONS;
use crate::flow::reach;
use crate::instance::{DECISION, OUTCOME_VARIABLES};
use crate::operation::migrate::waits::Versions;
use crate::{Instance, Model};

/// Whether a line is the default, and its condition.
type Label<'a> = (bool, Option<&'a str>);

/// Where some lines of a node lead.
struct Leads {
    /// The first nodes that both versions have, by their indexes in the new one.
    kept: Nodes,
    /// The nodes before them, which only this version has.
    between: Nodes,
}

impl Versions<'_> {
    /// The nodes of the new version that have other terms, or lead to something else.
    pub(super) fn on_another_course(&self, state: &Instance) -> Nodes {
        let (old, new) = (self.old.definition(), self.new.definition());
        if !old.indices().any(|it| is_task(old, it) || is_rejected_end(old, it)) {
            return Nodes::new();
        }
        let kept: Nodes = self.indexes.elements.iter().flatten().copied().collect();
        let begun = begun(old, state);
        // These are named by themselves if they are gone.
        let known = &self.positions(state, &Nodes::new()).0.ahead | &begun;
        let is_missed = |it: &ElementIndex| match old.element(*it).kind {
            ElementKind::EndEvent(_) if !is_rejected_end(old, *it) => false,
            _ => self.old.is_main(*it) && !(is_task(old, *it) && known.contains(it)),
        };
        let leads_elsewhere = |is, [before, after]: [Vec<ElementIndex>; 2]| {
            let before = Leads::of(old, before, |it| self.indexes.element(it));
            let after = Leads::of(new, after, |it| kept.get(&it).copied());
            before.between.iter().any(is_missed)
                || after
                    .kept
                    .difference(&before.kept)
                    .any(|it| *it != is && !is_rejected_end(new, *it))
                || (after.ends(self.new) && !before.ends(self.old))
                || after.takes_away(self.new)
        };
        let differs = |&(was, is): &(ElementIndex, ElementIndex)| {
            let (before, after) = (ways_out(old, was), ways_out(new, is));
            before.iter().map(|it| it.0).ne(after.iter().map(|it| it.0))
                || before.into_iter().zip(after).any(|it| leads_elsewhere(is, [it.0.1, it.1.1]))
                || (!begun.contains(&was) && self.has_other_terms(was, is))
        };
        let pairs = old.indices().filter_map(|it| Some((it, self.indexes.element(it)?)));
        let is_start = |it| matches!(new.element(it).kind, ElementKind::StartEvent(_));
        let events = new
            .indices()
            .filter(|it| !kept.contains(it) && is_start(*it) && ends_waiting(self.new, *it));
        pairs.filter(differs).map(|it| it.1).chain(events).collect()
    }
}

impl Leads {
    fn of(
        file: &Definition,
        first: Vec<ElementIndex>,
        kept: impl Fn(ElementIndex) -> Option<ElementIndex>,
    ) -> Self {
        let between = reached(file, first.clone(), |it| kept(it).is_some());
        let next = between.iter().flat_map(|it| reach::successors(file, *it));
        Self { kept: next.chain(first).filter_map(kept).collect(), between }
    }

    /// True if the flow can come to a plain end of its scope before any of those.
    fn ends(&self, model: &Model) -> bool {
        let file = model.definition();
        self.between.iter().any(|&it| {
            matches!(&file.element(it).kind, ElementKind::EndEvent(end) if !end.rejected)
                && model.is_main(it)
                && file.element(it).parent.is_none_or(|it| !self.between.contains(&it))
        })
    }

    /// True if something on the way pays, computes, throws, reads a decision or ends the waiting for people.
    fn takes_away(&self, model: &Model) -> bool {
        let file = model.definition();
        let has_new_host = |it| matches!(file.element(it).kind, ElementKind::BoundaryEvent { host, .. } if self.between.contains(&host));
        self.between.iter().any(|&it| {
            reaches_out(model, it)
                || reads_a_decision(model, it)
                || (ends_waiting(model, it) && !has_new_host(it))
        })
    }
}

/// Each line of a node that is chosen by a condition, with its target. The last entry has all that follows otherwise.
fn ways_out(file: &Definition, node: ElementIndex) -> Vec<(Label<'_>, Vec<ElementIndex>)> {
    let element = file.element(node);
    let (mut ways, mut rest) = (Vec::new(), Vec::new());
    for flow in &element.outgoing {
        let line = file.flow(*flow);
        match (element.default_flow == Some(*flow), line.condition.as_ref().map(|it| &*it.source)) {
            (false, None) => rest.push(line.target),
            label => ways.push((label, vec![line.target])),
        }
    }
    rest.extend(reach::successors(file, node).skip(element.outgoing.len()));
    if let ElementKind::SubProcess { start, .. } = element.kind {
        rest.extend(start);
    }
    ways.push(((false, None), rest));
    ways
}

fn reads_a_decision(model: &Model, node: ElementIndex) -> bool {
    let file = model.definition();
    let conditions =
        file.element(node).outgoing.iter().filter_map(|it| file.flow(*it).condition.as_ref());
    let mut names = conditions.flat_map(|it| model.read_by(it)).map(|it| &**it);
    names.any(|it| [DECISION, DECISIONS].contains(&it) || OUTCOME_VARIABLES.contains(&it))
}

fn is_rejected_end(file: &Definition, node: ElementIndex) -> bool {
    matches!(&file.element(node).kind, ElementKind::EndEvent(end) if end.rejected)
}
