//! Facts: what happened to an instance. Only [`crate::Instance::apply`] uses them to change its
//! state.
//!
//! Facts are replicated and kept for ever. From release 0.1.0 on they are frozen: the fields of a
//! fact and its effect in `apply` never change, and a new fact goes to the end of its group.

use serde::{Deserialize, Serialize};

use crate::key::LocalId;

/// Declares a group of facts. `at` names the activity or work item whose index rows a fact may
/// change. The store compares these rows before and after the fact.
macro_rules! facts {
    ($(#[$doc:meta])* $room:ident($group:ident) {
        $($name:ident($fact:ident $(at $subject:ident)?),)*
    }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
        pub enum $group {
            $(#[doc = concat!("See [`", stringify!($fact), "`].")] $name($fact),)*
        }

        impl $group {
            pub(super) fn touches(&self) -> Option<LocalId> {
                match self {
                    $(Self::$name(_fact) => None$(.or(Some(_fact.$subject)))?,)*
                }
            }
        }

        $(impl From<$fact> for Event {
            fn from(fact: $fact) -> Self {
                Self::$room($group::$name(fact))
            }
        })*
    };
}

mod instance;
mod variable;
mod token;
mod task;
mod item;
mod job;
mod wait;
mod activity;
mod call;
mod throw;
mod incident;
mod back;
mod debt;
mod note;
mod dispatch;
mod effect;
mod rule;
mod seen;
pub use activity::*;
pub use back::*;
pub use call::*;
pub use debt::*;
pub use dispatch::*;
pub use effect::*;
pub use incident::*;
pub use instance::*;
pub use item::*;
pub use job::*;
pub use note::*;
pub use rule::*;
pub use task::*;
pub use throw::*;
pub use token::*;
pub use variable::*;
pub use wait::*;

/// One fact. Ids are local to the instance; indexes are those of its definition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// About the instance as a whole.
    Instance(InstanceEvent),
    /// About variables.
    Variable(VariableEvent),
    /// About tokens on their way.
    Token(TokenEvent),
    /// About the work of people.
    Task(TaskEvent),
    /// About jobs, which workers do.
    Job(JobEvent),
    /// About timers, subscriptions and gates.
    Wait(WaitEvent),
    /// About sub-processes, loops and decisions.
    Activity(ActivityEvent),
    /// About calls and parcels.
    Call(CallEvent),
    /// About errors, escalations and undoing.
    Throw(ThrowEvent),
    /// About incidents.
    Incident(IncidentEvent),
    /// About tokens that move without a sequence flow.
    Back(BackEvent),
    /// About copies and comments.
    Note(NoteEvent),
    /// About calls to the outside.
    Dispatch(DispatchEvent),
    /// About work that has gone out and no longer counts.
    Effect(EffectEvent),
    /// About the rules of a request.
    Rule(RuleEvent),
}

impl Event {
    /// The activity, work item or dispatch whose index rows the event may change. For incidents, see
    /// [`Event::touches_incident`].
    #[must_use]
    pub fn touches(&self) -> Option<LocalId> {
        match self {
            Self::Instance(event) => event.touches(),
            Self::Variable(event) => event.touches(),
            Self::Token(event) => event.touches(),
            Self::Task(event) => event.touches(),
            Self::Job(event) => event.touches(),
            Self::Wait(event) => event.touches(),
            Self::Activity(event) => event.touches(),
            Self::Call(event) => event.touches(),
            Self::Throw(event) => event.touches(),
            Self::Incident(event) => event.touches(),
            Self::Back(event) => event.touches(),
            Self::Note(event) => event.touches(),
            Self::Dispatch(event) => event.touches(),
            Self::Effect(event) => event.touches(),
            Self::Rule(event) => event.touches(),
        }
    }

    /// The level that a partition needs before this fact may be written. That of release 0.1.0 is 1.
    #[must_use]
    pub fn level(&self) -> u32 {
        match self {
            Self::Back(BackEvent::DebtsWaived(_))
            | Self::Incident(IncidentEvent::Raised(IncidentRaised {
                code: IncidentCode::NotEarned,
                ..
            })) => DebtsWaived::LEVEL,
            Self::Task(TaskEvent::ItemChanged(ItemChanged {
                change: ItemChange::Inherited(_),
                ..
            })) => Inheritance::LEVEL,
            Self::Rule(_)
            | Self::Incident(IncidentEvent::Raised(IncidentRaised {
                code: IncidentCode::RuleBroken,
                ..
            })) => RuleEvent::LEVEL,
            Self::Back(BackEvent::StraightBackMissed(_)) => StraightBackMissed::LEVEL,
            Self::Dispatch(DispatchEvent::Opened(it)) => it.dispatch.level(),
            Self::Dispatch(DispatchEvent::CardChanged(_)) => CardChanged::LEVEL,
            Self::Instance(InstanceEvent::CalledAgain(_))
            | Self::Call(CallEvent::ParcelQueued(ParcelQueued {
                content: Parcel::ReturnIntoChild { .. },
                ..
            })) => CalledAgain::LEVEL,
            Self::Instance(InstanceEvent::PastAccepted(_) | InstanceEvent::Imported(_)) => {
                InstanceImported::LEVEL
            }
            Self::Effect(_)
            | Self::Call(CallEvent::ParcelQueued(ParcelQueued {
                content: Parcel::ToChild { .. },
                ..
            })) => EffectEvent::LEVEL,
            Self::Task(TaskEvent::ZoneUsed(_)) => TaskZoneUsed::LEVEL,
            Self::Call(CallEvent::ParcelQueued(ParcelQueued {
                content: Parcel::ToParent { news: ChildNews::Signal { .. }, .. },
                ..
            })) => ChildNews::SIGNAL_LEVEL,
            _ => 1,
        }
    }

    /// True if the event may change the index rows of every open activity.
    #[must_use]
    pub fn touches_all(&self) -> bool {
        matches!(
            self,
            Self::Instance(
                InstanceEvent::Suspended(_)
                    | InstanceEvent::Resumed(_)
                    | InstanceEvent::Described(_)
                    | InstanceEvent::Migrated(_)
                    | InstanceEvent::Started(_)
            )
        )
    }

    /// The incident whose index row the event may change.
    #[must_use]
    pub fn touches_incident(&self) -> Option<LocalId> {
        match self {
            Self::Incident(IncidentEvent::Raised(raised)) => Some(raised.incident),
            Self::Incident(IncidentEvent::Resolved(resolved)) => Some(resolved.incident),
            _ => None,
        }
    }

    /// The parcel whose index row the event may change.
    #[must_use]
    pub fn touches_parcel(&self) -> Option<LocalId> {
        match self {
            Self::Call(CallEvent::ParcelQueued(queued)) => Some(queued.parcel),
            Self::Call(CallEvent::ParcelDelivered(delivered)) => Some(delivered.parcel),
            _ => None,
        }
    }
}
