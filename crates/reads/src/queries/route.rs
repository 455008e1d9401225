//! Reads where the flow may return to, and where it would go now.

use actors::Deployed;
use bpmn::{Definition, FlowIndex};
use engine::{Divergence, Key, Variables};
use proto::v1;
use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Facts, Reading, no_task};
use crate::convert;
use crate::store::GroupStore;

queries!(GetReturnable, CheckRoute, GetGraph);

/// Nodes that an open work item may be returned to, or `TASK_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetReturnable {
    pub item: Key,
}

impl Query for GetReturnable {
    type Answer = v1::GetReturnableReply;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.item)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.returnable(self.item)
    }
}

/// Decisions of an instance that would be different now, or `INSTANCE_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CheckRoute {
    pub instance: Key,
    /// Variables that replace its own.
    pub variables: Variables,
}

impl Query for CheckRoute {
    type Answer = v1::CheckRouteReply;

    fn subject(&self) -> Subject<'_> {
        Subject::Trial(self.instance, Some(&self.variables))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.route_check(self.instance, &self.variables)
    }
}

/// The state of the nodes and lines of an instance, or `INSTANCE_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetGraph {
    pub instance: Key,
}

impl Query for GetGraph {
    type Answer = engine::Graph;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.instance)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.graph(self.instance)
    }
}

impl Reading<'_> {
    /// Nodes that an open work item may be returned to.
    fn returnable(&self, item: Key) -> Answered<v1::GetReturnableReply> {
        let (instance, model) = self.loaded_of_task(item)?;
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let found = engine::returnable_with(&model, &library, &instance, item.local());
        library.outcome()?;
        let found = found.ok_or_else(|| no_task(item))?;
        let called = |(call, it): (String, engine::ReturnTarget)| v1::CalledTarget {
            call,
            node: it.node,
            name: it.name,
            handlers: it.handlers,
        };
        Ok(v1::GetReturnableReply {
            inside_calls: found.inside_calls.into_iter().map(called).collect(),
            allowed: found.allowed.into_iter().map(convert::trial::return_target).collect(),
            refused: found.refused.into_iter().map(convert::refused).collect(),
            version: instance.version(),
            signer: found.signer,
            reason_required: found.reason_required,
            straight_back: found.straight_back,
            position: None,
        })
    }

    /// Decisions on the way of an instance that would be different with these variables.
    fn route_check(&self, key: Key, variables: &Variables) -> Answered<v1::CheckRouteReply> {
        let (instance, model) = self.loaded(key)?;
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let found = engine::divergences(&model, &library, &instance, variables);
        library.outcome()?;
        let divergences = found.into_iter().map(|it| divergence(model.definition(), it)).collect();
        let version = instance.version();
        Ok(v1::CheckRouteReply { divergences, version, position: None })
    }

    /// The state of the nodes and lines of an instance.
    fn graph(&self, key: Key) -> Answered<engine::Graph> {
        let (instance, model) = self.loaded(key)?;
        let mut facts = Facts::new(self.reader, key);
        // Later facts may belong to another version.
        let events = (&mut facts).take(instance.revision() as usize).map(|(_, _, event)| event);
        let graph = engine::graph(&model, key.instance(), events);
        facts.check()?;
        Ok(graph)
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
