//! Reads where the flow may return to, and where it would go now.

use actors::Deployed;
use bpmn::{Definition, FlowIndex};
use engine::{Divergence, Key, Variables};
use proto::v1;

use super::{Answered, Facts, Reading, no_task};
use crate::convert;
use crate::request::Found;
use crate::store::GroupStore;

impl Reading<'_> {
    /// Nodes that an open work item may be returned to.
    pub(super) fn returnable(&self, item: Key) -> Answered<Found> {
        let (instance, model) = self.loaded_of_task(item)?;
        let found = engine::returnable(&model, &instance, item.local());
        let found = found.ok_or_else(|| no_task(item))?;
        Ok(Found::Returnable(v1::GetReturnableReply {
            allowed: found.allowed.into_iter().map(convert::trial::return_target).collect(),
            refused: found.refused.into_iter().map(convert::refused).collect(),
            version: instance.version(),
            signer: found.signer,
            reason_required: found.reason_required,
            straight_back: found.straight_back,
            position: None,
        }))
    }

    /// Decisions on the way of an instance that would be different with these variables.
    pub(super) fn route_check(&self, key: Key, variables: &Variables) -> Answered<Found> {
        let (instance, model) = self.loaded(key)?;
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let found = engine::divergences(&model, &library, &instance, variables);
        library.outcome()?;
        let divergences = found.into_iter().map(|it| divergence(model.definition(), it)).collect();
        let version = instance.version();
        Ok(Found::RouteCheck(v1::CheckRouteReply { divergences, version, position: None }))
    }

    /// The state of the nodes and lines of an instance.
    pub(super) fn graph(&self, key: Key) -> Answered<Found> {
        let (instance, model) = self.loaded(key)?;
        let mut facts = Facts::new(self.reader, key);
        // Later facts may belong to another version.
        let events = (&mut facts).take(instance.revision() as usize).map(|(_, _, event)| event);
        let graph = engine::graph(&model, key.instance(), events);
        facts.check()?;
        Ok(Found::Graph(graph))
    }
}

fn divergence(definition: &Definition, found: Divergence) -> v1::Divergence {
    let lines = |flows: &[FlowIndex]| -> Vec<String> {
        flows.iter().map(|flow| definition.flow(*flow).id.clone()).collect()
    };
    v1::Divergence {
        node: definition.element(found.element).id.clone(),
        taken: lines(&found.taken),
        would_take: lines(&found.would_take),
        inputs_json: convert::json::text(found.inputs),
    }
}
