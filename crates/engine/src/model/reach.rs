//! Where a process reaches other processes beyond a plain call: by the names of messages and signals, and by
//! telling a called process who its initiator is.

use bpmn::{CallActivity, ElementKind, Mapping, MappingSource, Text, Throw, Trigger};
use serde::{Deserialize, Serialize};

use super::{Model, misspelt_names};
use crate::data::evaluate::INITIATOR;

/// What a process does with a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reaching {
    /// It waits for a message, or begins with it.
    TakesMessage,
    /// It sends a message.
    SendsMessage,
    /// It waits for a signal, or begins with it.
    TakesSignal,
    /// It sends a signal beyond its instance.
    SendsSignal,
    /// It calls a process, and may give it a variable `initiator` of its own making.
    NamesInitiator,
}

/// One place at which a process can reach others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reach {
    /// What it does there.
    pub way: Reaching,
    name: Name,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Name {
    Fixed(String),
    /// The expression, and the texts that stand in it.
    Computed(String, Vec<String>),
}

impl Reach {
    /// The name of the message, signal or process, or else its expression.
    #[must_use]
    pub fn name(&self) -> &str {
        let (Name::Fixed(text) | Name::Computed(text, _)) = &self.name;
        text
    }

    /// True if this place can meet the process `key`, which has the places `others`. A name that is computed
    /// here can be any name. One that is computed there counts as each name that has one of its texts.
    #[must_use]
    pub fn meets(&self, key: &str, others: &[Self]) -> bool {
        use Reaching::{NamesInitiator, SendsMessage, SendsSignal, TakesMessage, TakesSignal};
        let ways: &[Reaching] = match self.way {
            // Of two that wait for a message, one may take it from the other.
            TakesMessage => &[TakesMessage, SendsMessage],
            TakesSignal => &[TakesSignal, SendsSignal],
            SendsMessage => &[TakesMessage],
            SendsSignal => &[TakesSignal],
            NamesInitiator => return self.may_be(&Name::Fixed(key.to_owned())),
        };
        others.iter().any(|it| ways.contains(&it.way) && self.may_be(&it.name))
    }

    fn may_be(&self, other: &Name) -> bool {
        match (&self.name, other) {
            (Name::Computed(..), _) => true,
            (Name::Fixed(own), Name::Fixed(other)) => own == other,
            (Name::Fixed(own), Name::Computed(_, texts)) => texts.iter().any(|it| own.contains(it)),
        }
    }
}

impl Model {
    /// The places at which it can reach other processes, in document order.
    #[must_use]
    pub fn reach(&self) -> Vec<Reach> {
        let mut found = Vec::new();
        for element in &self.definition().elements {
            match &element.kind {
                ElementKind::StartEvent(start) => found.extend(taken(&start.triggers)),
                ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
                    found.extend(taken(&catch.triggers));
                }
                ElementKind::ReceiveTask { message, .. } => {
                    found.push((Reaching::TakesMessage, &message.name));
                }
                ElementKind::ThrowEvent(throws) => found.extend(sent(throws)),
                ElementKind::EndEvent(end) => found.extend(sent(&end.throws)),
                ElementKind::CallActivity(call) => {
                    let names = self.names_initiator(call, &element.extras().inputs);
                    found.extend(names.then_some((Reaching::NamesInitiator, &call.called)));
                }
                ElementKind::UserTask(_)
                | ElementKind::ServiceTask(_)
                | ElementKind::BusinessRuleTask(_)
                | ElementKind::PassThrough { .. }
                | ElementKind::ExclusiveGateway
                | ElementKind::ParallelGateway
                | ElementKind::InclusiveGateway
                | ElementKind::EventBasedGateway { .. }
                | ElementKind::ComplexGateway { .. }
                | ElementKind::SubProcess { .. } => {}
            }
        }
        found.into_iter().map(|(way, text)| Reach { way, name: self.name(text) }).collect()
    }

    fn name(&self, text: &Text) -> Name {
        let source = match text {
            Text::Literal(name) => return Name::Fixed(name.clone()),
            Text::Expression(source) => source,
        };
        let program = self.program(source);
        if let Some(constant) = program.as_literal() {
            return Name::Fixed(constant.to_text());
        }
        let texts = program.texts().filter(|it| it.contains(char::is_alphanumeric));
        Name::Computed(source.source.clone(), texts.map(str::to_owned).collect())
    }

    /// To hand on the real initiator under that name is harmless.
    fn names_initiator(&self, call: &CallActivity, locals: &[Mapping]) -> bool {
        let definition = self.definition();
        let is_written = misspelt_names::written(definition).contains(INITIATOR)
            && definition.initiator_variable.as_deref() != Some(INITIATOR);
        let is_real = |it: &Mapping| match &it.source {
            MappingSource::Text(Text::Expression(source)) => {
                let bare = source.source.trim().trim_start_matches(['$', '#', '{']);
                !is_written && bare.trim_end_matches('}').trim() == INITIATOR
            }
            _ => false,
        };
        let mut given = call.inputs.iter().chain(&call.own.inputs).chain(locals);
        (call.all_in && is_written)
            || given.any(|it| it.target.first().is_some_and(|it| it == INITIATOR) && !is_real(it))
    }
}

fn taken(triggers: &[Trigger]) -> impl Iterator<Item = (Reaching, &Text)> {
    triggers.iter().filter_map(|it| match it {
        Trigger::Message(message) => Some((Reaching::TakesMessage, &message.name)),
        Trigger::Signal { name, .. } => Some((Reaching::TakesSignal, name)),
        _ => None,
    })
}

fn sent(throws: &[Throw]) -> impl Iterator<Item = (Reaching, &Text)> {
    throws.iter().filter_map(|it| match it {
        Throw::Message { name, .. } => Some((Reaching::SendsMessage, name)),
        Throw::Signal { name, in_instance: false, .. } => Some((Reaching::SendsSignal, name)),
        _ => None,
    })
}
