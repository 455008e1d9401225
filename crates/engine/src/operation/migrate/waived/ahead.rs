//! What the same values lead to may differ between two versions in any number of ways: a renamed variable, another
//! threshold, a gateway in another place. So the migration tries both ways ahead, and names what only the old one has.

use bpmn::{Definition, ElementIndex};

use super::{Nodes, Told, Waiver, is_task, reached, terms};
use crate::account::has_effect;
use crate::event::DebtKind;
use crate::flow::join;
use crate::operation::migrate::waits::Versions;
use crate::{Instance, OutcomeClass, Way, WayKind};

impl Versions<'_> {
    /// The waivers at nodes of the new version. `state` is the instance before the migration and `after` the migrated
    /// one. `named` are the nodes that were waived already.
    pub(in crate::operation::migrate) fn lost_ahead(
        &self,
        [state, after]: [&Instance; 2],
        ways: [Option<&Way>; 2],
        named: &Nodes,
    ) -> Vec<Waiver> {
        let both = ways[0].zip(ways[1]).filter(|it| is_approved(it.1) != Some(false));
        let spared =
            both.map(|(old, new)| self.spared((state, old), (after, new))).unwrap_or_default();
        let overtaken = self.overtaken(state).into_iter().map(|it| (it, not_awaited as Told));
        let spared = spared.into_iter().map(|it| (it, not_asked as Told));
        let (file, mut named) = (self.new.definition(), named.clone());
        let all = overtaken.chain(spared).filter(|it| named.insert(it.0));
        let all = all.map(|(node, told)| Waiver::of(file, (DebtKind::Decision, node, 0), told));
        let here = state.occupied().into_iter().find_map(|it| self.indexes.element(it));
        let refusal = here.filter(|_| both.is_some_and(|it| is_approved(it.0) == Some(false)));
        let refusal = refusal.map(|it| Waiver::of(file, (DebtKind::Refusal, it, 0), not_refused));
        let mut all = Vec::from_iter(all.chain(refusal));
        let others = &self.on_another_course(state) - &named;
        all.extend(others.into_iter().map(|it| terms::waiver(file, state, it, may_spare)));
        all
    }

    /// The tasks that the old way asks or waits for. The new one does not, and has not stopped before them.
    fn spared(&self, (state, old): (&Instance, &Way), (after, new): (&Instance, &Way)) -> Nodes {
        let file = self.new.definition();
        let stops = new.stops.iter().filter_map(|it| file.find(&it.node)).collect();
        let unknown = reached(file, stops, |_| false);
        let nodes = old.steps.iter().filter(|it| asks(old, &it.node));
        let nodes = nodes.filter_map(|it| self.old.definition().find(&it.node));
        let nodes = nodes.chain(state.occupied()).filter_map(|it| self.indexes.element(it));
        let open = after.occupied();
        let is_asked = |it: &ElementIndex| open.contains(it) || asks(new, &file.element(*it).id);
        nodes.filter(|it| is_task(file, *it) && !is_asked(it) && !unknown.contains(it)).collect()
    }

    /// The open tasks that some work has waited for, and no longer does.
    fn overtaken(&self, state: &Instance) -> Nodes {
        let (old, new) = (self.old.definition(), self.new.definition());
        let tokens: Nodes =
            state.occupied().into_iter().filter(|it| self.old.is_main(*it)).collect();
        let moved: Nodes = tokens.iter().filter_map(|it| self.indexes.element(*it)).collect();
        let is_overtaken = |(task, now): &(ElementIndex, ElementIndex)| {
            let awaiting = &reached(old, vec![*task], |_| false) - &without(old, &tokens, *task);
            let work = awaiting.into_iter().filter(|it| has_effect(old.element(*it)));
            let free = without(new, &moved, *now);
            work.filter_map(|it| self.indexes.element(it)).any(|it| free.contains(&it))
        };
        let tasks = tokens.iter().filter(|it| is_task(old, **it));
        let tasks = tasks.filter_map(|it| Some((*it, self.indexes.element(*it)?)));
        tasks.filter(is_overtaken).map(|it| it.1).collect()
    }
}

fn not_awaited(id: &str) -> String {
    format!("a part of the flow goes on without waiting for {id}")
}

fn not_asked(id: &str) -> String {
    format!("{id} would have been asked about this request, and is not any more")
}

fn may_spare(id: &str) -> String {
    format!(
        "the new version has other rules or lines at {id}, which may spare an approval or a refusal"
    )
}

fn not_refused(id: &str) -> String {
    format!("the request would have been refused behind {id}, and may be approved now")
}

/// Where the other tokens can come while one stays at a node.
fn without(file: &Definition, tokens: &Nodes, node: ElementIndex) -> Nodes {
    let behind = reached(file, vec![node], |_| false);
    let is_around = |it: &ElementIndex| {
        std::iter::successors(Some(node), |it| file.element(*it).parent).any(|own| own == *it)
    };
    let others = tokens.iter().copied().filter(|it| !is_around(it)).collect();
    reached(file, others, |it| {
        it == node || (join::is_join(file.element(it)) && behind.contains(&it))
    })
}

/// Whether a way ends as approved. None if it stops before.
pub(in crate::operation::migrate) fn is_approved(way: &Way) -> Option<bool> {
    Some(way.outcome.as_ref()?.class == OutcomeClass::Completed)
}

/// True if people decide at a node on a way.
pub(in crate::operation::migrate) fn asks(way: &Way, id: &str) -> bool {
    way.steps.iter().any(|it| it.node == id && it.kind != WayKind::Passed)
}
