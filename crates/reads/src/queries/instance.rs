//! Reads an instance, its history, and the lines that leave a node.

use std::collections::BTreeMap;
use std::sync::Arc;

use actors::request::Failure;
use engine::{Instance, Key, Model, Standing, Variables};
use proto::v1;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::query::{Partitions, Query, Subject, queries};
use super::{
    Answered, Facts, PAGE_BYTES_MAX, Reading, definitions, instance_of, no_instance, unreadable,
};
use crate::convert;
use crate::request::{InstanceView, LinesOf};
use crate::trace::trace;

queries!(GetInstance, GetTrace, GetNodeLines, IsAnswered);

/// An instance, or `INSTANCE_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetInstance {
    pub instance: Key,
    /// Whether to return more than the standing and the title.
    pub with_variables: bool,
}

impl Query for GetInstance {
    type Answer = InstanceView;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.instance)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.view(self.instance, self.with_variables)
    }
}

/// Entries of a trace, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TracePage {
    pub entries: Vec<v1::TraceEntry>,
    /// True if there are more.
    pub more: bool,
}

/// The history of an instance, or `INSTANCE_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetTrace {
    pub instance: Key,
    /// Only facts with a greater sequence number.
    pub after: u64,
    pub entries_max: u32,
}

impl Query for GetTrace {
    type Answer = TracePage;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.instance)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.trace(self.instance, self.after, self.entries_max)
    }
}

/// The outgoing lines of a node, or `NODE_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetNodeLines {
    pub of: LinesOf,
    pub node: String,
    /// For a definition: the variables to evaluate the conditions with. Without them, nothing is
    /// evaluated. For an instance: variables that replace its own. Its conditions are always evaluated.
    pub variables: Option<Variables>,
}

impl Query for GetNodeLines {
    type Answer = v1::NodeLinesReply;

    fn subject(&self) -> Subject<'_> {
        match &self.of {
            LinesOf::Definition { key, .. } => Subject::definition(Some(key)),
            LinesOf::Instance(key) => Subject::Trial(*key, self.variables.as_ref()),
        }
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.node_lines(&self.of, &self.node, self.variables.as_ref())
    }
}

/// Whether the partition of an instance has the first reply to a request id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct IsAnswered {
    pub instance: Key,
    pub request_id: Uuid,
}

impl Query for IsAnswered {
    type Answer = bool;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.instance.partition())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        Ok(on.reader.request(self.request_id).map_err(unreadable)?.is_some())
    }
}

impl Reading<'_> {
    fn view(&self, key: Key, with_variables: bool) -> Answered<InstanceView> {
        let (instance, model) = self.loaded(key)?;
        let variables = with_variables.then(|| instance.variables());
        let standing = Standing::of(&model, &instance);
        let title = instance.description().and_then(|it| it.title.clone());
        let (substituted, account) = match with_variables {
            true => (self.substituted(&instance, &standing)?, self.account(&model, &instance)?),
            false => Default::default(),
        };
        let imported = instance.imported().map(|it| {
            let (source, id, at_ms) = (it.source.clone(), it.id.clone(), convert::millis(it.at));
            (v1::ImportMark { source, id, at_ms }, it.revision)
        });
        Ok(InstanceView { standing, title, variables, substituted, account, imported })
    }

    /// For whom substitutes made the decisions of a standing, by version.
    fn substituted(&self, instance: &Instance, of: &Standing) -> Answered<BTreeMap<u64, String>> {
        if of.decisions.is_empty() {
            return Ok(BTreeMap::new());
        }
        let decided = self.decided(instance)?;
        let past = of.past_outcomes.iter().filter_map(|it| it.last.as_ref());
        let all = of.decisions.iter().chain(&of.last_transition).chain(past);
        Ok(all
            .filter_map(|it| Some((it.version, decided.absent(it.task.local(), &it.operator)?)))
            .collect())
    }

    fn trace(&self, key: Key, after: u64, entries_max: u32) -> Answered<TracePage> {
        let instance = instance_of(self.reader, key)?;
        let models = self.reads.models_of(self.reader, &instance)?;
        let mut facts = Facts::new(self.reader, key);
        let max = (entries_max as usize).min(raft_store::PAGE_ROWS_MAX);
        let key = key.instance();
        let (mut entries, more) = trace(
            models.iter().map(|it| it.definition()),
            key,
            &mut facts,
            after,
            max,
            PAGE_BYTES_MAX,
        );
        facts.check()?;
        // The instance may have been removed while its facts were read.
        if self.reader.runs(key).map_err(unreadable)?.is_none() {
            return Err(no_instance(key));
        }
        let past = instance.imported().map_or(0, |it| it.revision);
        entries.iter_mut().filter(|it| it.sequence < past).for_each(|it| it.imported = Some(true));
        Ok(TracePage { entries, more })
    }

    fn node_lines(
        &self,
        of: &LinesOf,
        node: &str,
        given: Option<&engine::Variables>,
    ) -> Answered<v1::NodeLinesReply> {
        let (definition, mut variables) = match of {
            LinesOf::Definition { key, version } => {
                (definitions::resolve(self.reader, key, *version)?, given.cloned())
            }
            LinesOf::Instance(key) => {
                let instance = instance_of(self.reader, *key)?;
                let mut variables = instance.variables();
                variables.extend(given.cloned().unwrap_or_default());
                (instance.definition().clone(), Some(variables))
            }
        };
        let model = self.model(&definition)?;
        if let Some(variables) = &mut variables {
            engine::add_calculated(&model, &Default::default(), &Default::default(), variables);
        }
        let element = model.definition().find(node).ok_or_else(|| Failure::NotFound {
            code: "NODE_NOT_FOUND".into(),
            message: format!(
                "{} version {} has no node `{node}`",
                definition.key, definition.version
            ),
        })?;
        let lines = engine::lines(&model, element, variables.as_ref(), &engine::Limits::default());
        Ok(v1::NodeLinesReply {
            node: node.to_owned(),
            name: model.definition().element(element).name.clone(),
            lines: lines.into_iter().map(|line| line_of(&model, element, line)).collect(),
            definition_key: definition.key.as_ref().to_owned(),
            definition_version: definition.version,
            position: None,
        })
    }
}

fn line_of(model: &Arc<Model>, of: bpmn::ElementIndex, line: engine::Line) -> v1::Line {
    let definition = model.definition();
    let flow = definition.flow(line.flow);
    let target = definition.element(flow.target);
    v1::Line {
        id: flow.id.clone(),
        name: flow.name.clone(),
        condition: flow.condition.as_ref().map(|condition| condition.source.clone()),
        target: target.id.clone(),
        target_name: target.name.clone(),
        is_default: definition.element(of).default_flow == Some(line.flow),
        taken: line.taken.filter(|_| line.error.is_none()),
        problem: line.error,
    }
}
