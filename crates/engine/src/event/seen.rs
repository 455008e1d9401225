//! Decides which facts make a new version of an instance.

use super::{
    BackEvent, CallEvent, EffectEvent, Event, InstanceEvent, ItemChange, JobEvent, NoteEvent,
    RuleEvent, TaskEvent, ThrowEvent, VariableEvent, WaitEvent,
};

impl Event {
    /// True if the fact changes something that other people can see: the standing of the instance,
    /// or its variables. Facts that concern only one person, and facts that only keep the engine
    /// going, make no new version. So nobody has to read the instance again because of them.
    #[must_use]
    pub fn is_seen(&self) -> bool {
        match self {
            Self::Instance(event) => !matches!(
                event,
                InstanceEvent::CallerPath(_)
                    | InstanceEvent::RootCaller(_)
                    | InstanceEvent::Described(_)
            ),
            Self::Variable(event) => !matches!(
                event,
                VariableEvent::ValuesKept(_)
                    | VariableEvent::WritesUndone(_)
                    | VariableEvent::GuardedKept(_)
            ),
            Self::Task(TaskEvent::ItemChanged(changed)) => !matches!(
                changed.change,
                ItemChange::Drafted(_) | ItemChange::Read | ItemChange::Saw(_)
            ),
            Self::Wait(event) => !matches!(event, WaitEvent::ConditionChanged(_)),
            Self::Call(event) => !matches!(
                event,
                CallEvent::ChildWorked(_)
                    | CallEvent::ParcelQueued(_)
                    | CallEvent::ParcelDelivered(_)
            ),
            Self::Throw(event) => !matches!(event, ThrowEvent::Compensable(_)),
            Self::Back(event) => !matches!(
                event,
                BackEvent::StraightBackPlanned(_)
                    | BackEvent::StraightBackMissed(_)
                    | BackEvent::Readmitted(_)
            ),
            Self::Note(event) => {
                !matches!(event, NoteEvent::CopyRead(_) | NoteEvent::RequestMade(_))
            }
            Self::Dispatch(_) | Self::Job(JobEvent::Scheduled(_) | JobEvent::Updated(_)) => false,
            Self::Effect(event) => matches!(event, EffectEvent::AnswerAwaited(_)),
            Self::Rule(event) => matches!(event, RuleEvent::Waived(_)),
            Self::Token(_)
            | Self::Task(_)
            | Self::Job(_)
            | Self::Activity(_)
            | Self::Incident(_) => true,
        }
    }
}
