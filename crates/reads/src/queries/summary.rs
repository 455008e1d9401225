//! Reads what a row of a person's list says of a request beyond its index row.

use std::sync::Arc;

use bpmn::{ElementKind, FieldType};
use engine::{Event, Instance, Key, Model, NoteEvent, Operator, TaskOrigin};
use proto::v1;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::query::{Partitions, Query, Subject, answers, queries};
use super::{Answered, Facts, Reading, unreadable};
use crate::convert;
use crate::request::{JsonVariables, keep_shown};

/// Most fields of a summary, beside the first amount.
const FIELDS_MAX: usize = 4;
/// A text of a summary is cut after so many characters.
const TEXT_CHARS_MAX: usize = 120;
/// A list in a summary is cut after so many entries.
const LIST_ENTRIES_MAX: usize = 8;
/// Comments are looked for in so many of the newest facts.
const FACTS_MAX: u64 = 1_000;

queries!(ListSummaries);

/// Summaries of those of these instances in which a person takes part, in the same order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListSummaries {
    pub person: Operator,
    pub instances: Vec<Key>,
}

impl Query for ListSummaries {
    type Answer = Vec<v1::RequestSummary>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| {
            let mut all: Self::Answer = answers(parts).flatten().collect();
            let place = |key| query.instances.iter().position(|it| convert::key(*it) == key);
            all.sort_by_key(|it| place(it.instance_key));
            all
        })
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let own = self.instances.iter().filter(|it| it.partition() == on.reader.partition());
        own.filter_map(|key| on.summary(*key, &self.person).transpose()).collect()
    }
}

impl Reading<'_> {
    fn summary(&self, key: Key, person: &Operator) -> Answered<Option<v1::RequestSummary>> {
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(None);
        };
        let sight = self.sight_of_reader(&instance, person)?;
        if !sight.takes_part {
            return Ok(None);
        }
        let (model, mut variables) =
            (self.model(instance.definition())?, super::sight::json_of(&instance));
        if !sight.administers {
            keep_shown(&sight, &mut variables);
        }
        let mut summary = v1::RequestSummary {
            instance_key: convert::key(key),
            state: state_of(&model, &instance).to_owned(),
            variables_json: Value::Object(first_fields(&model, &instance, variables)).to_string(),
            reminded_at_ms: open_items(&instance)
                .filter_map(|it| it.reminded_at)
                .max()
                .map(convert::millis),
            ..Default::default()
        };
        self.add_comments(&instance, &mut summary)?;
        Ok(Some(summary))
    }

    fn add_comments(&self, instance: &Arc<Instance>, to: &mut v1::RequestSummary) -> Answered<()> {
        let mut facts = Facts::new(self.reader, instance.key());
        facts.after = instance.revision().saturating_sub(FACTS_MAX);
        for (.., fact) in &mut facts {
            if let Event::Note(NoteEvent::Commented(it)) = fact {
                to.comment_count += 1;
                (to.comment, to.commented_by) = (Some(cut(&it.text)), Some(it.by));
                to.commented_at_ms = Some(convert::millis(it.at));
            }
        }
        facts.check()
    }
}

/// The class of its outcome; or else `suspended`, `returned` while its initiator must submit it again, or `running`.
pub(super) fn state_of(model: &Model, instance: &Instance) -> &'static str {
    let is_with_initiator = instance.activities().iter().any(|(id, activity)| {
        let node = model.definition().element(activity.element);
        !matches!(node.kind, ElementKind::UserTask(_))
            && instance.task(*id).is_some_and(|it| matches!(it.origin, TaskOrigin::Back(_)))
    });
    match instance.outcome() {
        Some(outcome) => outcome.class.as_str(),
        None if instance.suspension().is_some() => "suspended",
        None if is_with_initiator => "returned",
        None => "running",
    }
}

/// The people who have open work in an instance.
pub(super) fn holders(instance: &Instance) -> impl Iterator<Item = &str> {
    open_items(instance).filter_map(|it| it.data.assignee.as_deref())
}

fn open_items(instance: &Instance) -> impl Iterator<Item = &engine::WorkItem> {
    let tasks = instance.activities().keys().filter_map(|id| instance.task(*id));
    tasks.flat_map(|it| it.open_items()).map(|(_, item)| item)
}

/// The first amount, and the first other fields that fit into a line and that the title does not repeat.
fn first_fields(model: &Model, instance: &Instance, mut seen: JsonVariables) -> JsonVariables {
    let title = instance.description().and_then(|it| it.title.as_deref());
    let (mut found, mut has_amount) = (JsonVariables::new(), false);
    for field in &model.definition().form {
        let is_small =
            matches!(field.kind, FieldType::Range | FieldType::Lookup | FieldType::Request);
        let shortened = |it| if is_small { short_object(it) } else { short(it, title) };
        let Some(value) = seen.remove(&field.name).and_then(shortened) else {
            continue;
        };
        let is_amount = field.kind == FieldType::Money && !std::mem::replace(&mut has_amount, true);
        if is_amount || found.len() < FIELDS_MAX {
            found.insert(field.name.clone(), value);
        }
    }
    found
}

/// A value as a line shows it. None for an empty one, a table, files, and the title.
fn short(value: Value, title: Option<&str>) -> Option<Value> {
    match value {
        Value::Null | Value::Object(_) => None,
        Value::Bool(_) | Value::Number(_) => Some(value),
        Value::String(text) => {
            (!text.is_empty() && Some(&*text) != title).then(|| cut(&text).into())
        }
        Value::Array(all) => {
            let simple = all.into_iter().filter(|it| !it.is_array()).take(LIST_ENTRIES_MAX);
            let first = Vec::from_iter(simple.filter_map(|it| short(it, None)));
            (!first.is_empty()).then(|| first.into())
        }
    }
}

/// The same for a range or for chosen options.
fn short_object(value: Value) -> Option<Value> {
    match value {
        Value::Object(members) => {
            let members =
                members.into_iter().filter_map(|(name, it)| Some((name, short(it, None)?)));
            Some(Value::Object(members.collect()))
        }
        Value::Array(all) if !all.is_empty() => {
            Some(all.into_iter().take(LIST_ENTRIES_MAX).filter_map(short_object).collect())
        }
        _ => None,
    }
}

fn cut(text: &str) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
