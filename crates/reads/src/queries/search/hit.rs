//! Turns cards into the lines of lists.

use std::sync::Arc;

use bpmn::{ElementKind, SubProcessKind};
use engine::{Description, Ending, Key, Millis, Model};
use proto::v1;
use raft_store::{About, Card, InstanceCard, Thing};

use crate::convert;
use crate::queries::{Answered, Reading, dispatches, inbox};
use crate::request::Hit;

/// The title of an instance, and those of its searchable variables that are shown, as JSON.
pub(crate) fn described(
    description: Option<&Description>,
    is_shown: impl Fn(&str) -> bool,
) -> (Option<String>, String) {
    let Some(description) = description else { return (None, "{}".to_owned()) };
    let mut fields = description.fields.clone();
    fields.retain(|path, _| is_shown(path.split('.').next().unwrap_or(path)));
    (description.title.clone(), convert::json::text(fields))
}

impl Reading<'_> {
    /// The state of a job, with what this node knows of workers.
    pub(super) fn job_state<'s>(&self, stored: &'s str, job_type: &str) -> &'s str {
        if stored == "offered" && !self.reads.workers.serve(job_type) { "unserved" } else { stored }
    }

    /// The line for a card.
    pub(super) fn hit(&self, card: Card) -> Answered<Hit> {
        let model = self.model(&card.head().1.definition)?;
        let node = |element| model.definition().element(element).id.clone();
        let (key, instance_key, at_ms) =
            (convert::key(card.key), convert::key(card.key.instance()), convert::millis(card.at));
        let cause =
            matches!(card.thing, Thing::Incident(..)).then(|| card.drawers()[0].cause).unwrap_or(0);
        Ok(match card.thing {
            Thing::Instance(about, it) => {
                Hit::Instance(Box::new(summary(&model, card.key, card.at, about, it)))
            }
            Thing::Task(row) => Hit::Task(Box::new(inbox::task_of(&model, card.key, row))),
            Thing::Job(about, element, state, job) => {
                let (title, fields_json) = described(about.description.as_deref(), |_| true);
                let (worker, deadline) = job.lease.map(|it| (it.worker, it.deadline)).unzip();
                let until = deadline.or(job.retry_at).filter(|_| job.attempts_left > 0);
                Hit::Job(Box::new(v1::JobItem {
                    key,
                    instance_key,
                    definition_key: about.definition.key.to_string(),
                    definition_version: about.definition.version,
                    business_key: about.business_key,
                    title,
                    fields_json,
                    node: node(element),
                    state: self.job_state(&state, &job.job_type).to_owned(),
                    job_type: job.job_type.to_string(),
                    priority: job.priority,
                    attempt: job.attempt,
                    attempts_left: job.attempts_left,
                    worker,
                    opened_at_ms: at_ms,
                    until_ms: until.map(convert::millis),
                    message: job.error,
                }))
            }
            Thing::Incident(about, it) => {
                let (title, fields_json) = described(about.description.as_deref(), |_| true);
                let incident = v1::Incident {
                    key,
                    code: it.code.as_str().to_owned(),
                    message: it.message,
                    node: node(it.element),
                    activity_key: it.activity.map(|id| convert::key(card.key.with_local(id))),
                    raised_at_ms: at_ms,
                };
                Hit::Incident(Box::new(v1::IncidentItem {
                    incident: Some(incident),
                    instance_key,
                    definition_key: about.definition.key.to_string(),
                    definition_version: about.definition.version,
                    business_key: about.business_key,
                    title,
                    fields_json,
                    cause: format!("{cause:08x}"),
                }))
            }
            Thing::Dispatch(_, it) => {
                Hit::Dispatch(Box::new(dispatches::view(card.key, Arc::unwrap_or_clone(it))))
            }
        })
    }
}

pub(crate) fn summary(
    model: &Model,
    key: Key,
    at: Millis,
    about: About,
    it: InstanceCard,
) -> v1::InstanceSummary {
    let (title, fields_json) = described(about.description.as_deref(), |_| true);
    let nodes = it.nodes.iter().map(|element| model.definition().element(*element));
    // The tokens of a sub-process are inside it.
    let nodes = nodes.filter(|it| !matches!(&it.kind, ElementKind::SubProcess { kind, .. } if !matches!(kind, SubProcessKind::AdHoc(_))));
    v1::InstanceSummary {
        key: convert::key(key),
        definition_key: about.definition.key.to_string(),
        definition_version: about.definition.version,
        business_key: about.business_key,
        initiator: about.initiator,
        started_at_ms: convert::millis(at),
        version: it.version,
        generation: it.generation,
        nodes: nodes.map(|it| it.id.clone()).collect(),
        outcome: it.end.map(|end| convert::outcome(Ending::of(model, key, &end))),
        incident_count: it.incidents as u32,
        parent_key: it.parent.map(convert::key),
        suspended: it.suspended,
        title,
        fields_json,
    }
}
