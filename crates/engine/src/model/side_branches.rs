//! A branch that an event starts beside the flow is mostly a reminder, and a reject there stops only payments.
//! But some of these branches act on the flow, so that their people decide like any others.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Throw};

use super::{Model, results};
use crate::account::interrupted::throws_of;
use crate::account::{Point, has_effect, reach_until};

impl Model {
    /// True if a reject at a task or call refuses the request.
    pub(crate) fn speaks_for_request(&self, node: ElementIndex) -> bool {
        self.is_main(node) || self.is_decisive_beside(node)
    }

    /// True for those of them that lie beside the flow.
    pub(crate) fn is_decisive_beside(&self, node: ElementIndex) -> bool {
        self.decisive.contains(&node)
    }

    /// Those beside the flow that guard a value, or whose token can act on it. A refused branch ends before any work
    /// that goes out.
    pub(super) fn decisive_nodes(&self) -> BTreeSet<ElementIndex> {
        let all = self.definition.indexed();
        let beside = all.filter(|(at, it)| {
            matches!(it.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
                && !self.is_main(*at)
                && !self
                    .around(*at)
                    .any(|it| self.definition.element(it).extras().is_for_compensation)
        });
        let can_act = |node: &ElementIndex| {
            // The end of a sub-process waits for all its branches, and so does not depend on this one.
            let is_wall = |at: Point| {
                let it = self.definition.element(at.element());
                match at {
                    Point::In(_) => {
                        has_effect(it) || matches!(it.kind, ElementKind::BoundaryEvent { .. })
                    }
                    Point::Out(at) => {
                        at != *node && self.around(*node).any(|it| it == at && self.is_main(it))
                    }
                }
            };
            let ahead = reach_until(&self.definition, [Point::Out(*node)], is_wall);
            ahead
                .into_iter()
                .any(|it| matches!(it, Point::In(at) if at != *node && self.acts_on_flow(at)))
        };
        let guards = |it: &ElementKind| matches!(it, ElementKind::UserTask(it) if !it.rules().guarded.is_empty());
        beside.filter(|(at, it)| guards(&it.kind) || can_act(at)).map(|it| it.0).collect()
    }

    fn acts_on_flow(&self, at: ElementIndex) -> bool {
        let it = self.definition.element(at);
        let interrupts = |throw: &Throw| match throw {
            Throw::Message { .. } | Throw::Job(_) | Throw::Compensation { .. } => false,
            Throw::Terminate => it.parent.is_none_or(|scope| self.is_main(scope)),
            _ => true,
        };
        let steers = |name: &str| {
            let mut events = self.main.iter().flat_map(|it| self.trigger_of(*it));
            events.any(|it| self.read_by(it).any(|it| &**it == name))
                || self.choosing_by(name).into_iter().any(|it| self.is_main(it))
        };
        match it.kind {
            ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::ComplexGateway { .. } => it.incoming.len() > 1 && self.is_main(at),
            _ => {
                throws_of(it).iter().any(interrupts)
                    || (!self.is_main(at) && results(it).any(steers))
            }
        }
    }
}
