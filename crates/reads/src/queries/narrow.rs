//! Says whether a request fits the filter of a person's list. Nothing is found by a value that the person does not see.

use std::sync::Arc;

use engine::{DefinitionRef, Instance, Key, Model, Operator};
use proto::v1::{FieldType, FormField};
use raft_store::{Card, Thing};
use serde_json::Value;

use super::summary::state_of;
use super::{Answered, Reading, unreadable};
use crate::convert;
use crate::request::Narrow;
use crate::words::{Locale, Words, fields_with, value_at};

/// A text in which the case of letters makes no difference.
pub(super) fn folded(text: &str) -> String {
    text.chars().flat_map(char::to_uppercase).collect()
}

impl Narrow {
    /// The conditions that the card of an instance answers, and the others.
    pub(super) fn split(self) -> (Self, Self) {
        let needs_instance = self.state.as_deref() == Some("returned");
        let (state, rest) = if needs_instance { (None, self.state) } else { (self.state, None) };
        let of_card = Self { definition: self.definition, state, ..Self::default() };
        (of_card, Self { definition: None, state: rest, ..self })
    }

    pub(super) fn has_definition(&self, definition: &DefinitionRef) -> bool {
        self.definition.as_deref().is_none_or(|key| *key == *definition.key)
    }

    /// True if the card of an instance fits the first conditions of [`Narrow::split`].
    pub(super) fn has_card(&self, card: &Card) -> bool {
        let Thing::Instance(about, card) = &card.thing else { return false };
        let has_state = self.state.as_deref().is_none_or(|state| match &card.end {
            Some(end) => state == "finished" || state == end.outcome.class.as_str(),
            None => state == "running" || (card.suspended && state == "suspended"),
        });
        has_state && self.has_definition(&about.definition)
    }
}

impl Reading<'_> {
    /// True if the instance of a key fits. The times are left to the list, because each has its own.
    pub(super) fn passes(&self, key: Key, narrow: &Narrow, person: &Operator) -> Answered<bool> {
        if narrow.definition.is_none() && narrow.state.is_none() && narrow.text.is_none() {
            return Ok(true);
        }
        let instance = self.reader.instance(key).map_err(unreadable)?;
        let is_of = |it: &Arc<Instance>| narrow.has_definition(it.definition());
        let Some(instance) = instance.filter(is_of) else { return Ok(false) };
        let model = self.model(instance.definition())?;
        let has_state = narrow.state.as_deref().is_none_or(|state| match state {
            "running" => instance.outcome().is_none(),
            "finished" => instance.outcome().is_some(),
            _ => state == state_of(&model, &instance),
        });
        let Some(wanted) = narrow.text.as_ref().filter(|_| has_state) else { return Ok(has_state) };
        let all = folded(&self.texts(&model, &instance, person)?.join("\n"));
        Ok(folded(wanted).split_whitespace().all(|word| all.contains(word)))
    }

    /// All that a person reads of a request in a row and in its form.
    fn texts(
        &self,
        model: &Model,
        instance: &Arc<Instance>,
        person: &Operator,
    ) -> Answered<Vec<String>> {
        let directory = &*self.reader.directory().map_err(unreadable)?;
        let words = Words { directory, language: Locale::English };
        let process = model.definition().name.as_ref().unwrap_or(&model.definition().key);
        let initiator = instance.initiator().map(|it| words.person(it));
        let titles = [Locale::English, Locale::Chinese].map(|it| it.title(process, initiator));
        let mut all = Vec::from(titles);
        all.extend(instance.description().and_then(|it| it.title.clone()));
        all.push(instance.business_key().map_or_else(|| instance.key().to_string(), str::to_owned));
        let started = jiff::Timestamp::from_millisecond(convert::millis(instance.started_at()));
        let local = started.and_then(|it| it.in_tz(&directory.calendar.time_zone));
        all.extend(local.map(|it| it.date().to_string()));
        let (variables, _) = self.seen_by(instance, Some(person))?;
        for field in fields_with(convert::form::of_process(model), variables.keys()) {
            add_text(words, &field, value_at(&variables, &field.name), &mut all);
        }
        Ok(all)
    }
}

/// The labels of columns stand in every request, so only the cells of a table count.
fn add_text(words: Words<'_>, field: &FormField, value: Option<&Value>, to: &mut Vec<String>) {
    match (field.r#type(), value) {
        (FieldType::Table, Some(Value::Array(rows))) => {
            for row in rows.iter().filter_map(Value::as_object) {
                field
                    .columns
                    .iter()
                    .for_each(|it| add_text(words, it, value_at(row, &it.name), to));
            }
        }
        (_, None | Some(Value::Bool(_))) => {}
        (_, Some(value)) => to.push(words.text(field, value)),
    }
}
