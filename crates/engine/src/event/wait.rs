//! Facts about waiting: timers, subscriptions, and gates that wait for one of several events.

use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about waiting for events.
    Wait(WaitEvent) {
        TimerArmed(TimerArmed at timer),
        TimerFired(TimerFired at timer),
        SubscriptionOpened(SubscriptionOpened at subscription),
        SubscriptionFired(SubscriptionFired at subscription),
        ConditionChanged(ConditionChanged at subscription),
        GateOpened(GateOpened at activity),
        GatePassed(GatePassed at activity),
    }
}

/// A timer was set.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TimerArmed {
    /// The timer.
    pub timer: LocalId,
    /// Its branch. If the timer watches something, the branch of that.
    pub branch: LocalId,
    /// The element of the event, or of the activity that a deadline watches.
    pub element: ElementIndex,
    /// The activity or scope (region visit) that it watches.
    pub host: Option<LocalId>,
    /// When it fires.
    pub due: Millis,
    /// Number of firings after this one. `None` means without end.
    pub repeats_left: Option<u32>,
    /// How its times are found: `rule[zone]`. The rule is a cron expression, a duration, or a local
    /// start and a duration. It is empty for a time that comes once. Without a zone, a rule is in UTC.
    pub every: Option<String>,
    /// Purpose of the timer.
    pub purpose: Purpose,
    /// When it was set.
    pub at: Millis,
}

impl TimerArmed {
    /// The level from which a cycle may keep its zone and its start. Release 0.1.0 can't read them.
    pub const ZONES_LEVEL: u32 = 2;

    /// The zone in which its time was read: a name, or an offset. None if no zone matters.
    #[must_use]
    pub fn time_zone(&self) -> Option<&str> {
        bpmn::split_zone(self.every.as_deref()?).1
    }
}

/// A timer fired.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TimerFired {
    /// The timer.
    pub timer: LocalId,
    /// When it happened.
    pub at: Millis,
}

/// An instance or a part of it begins to wait for a message, a signal or a condition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SubscriptionOpened {
    /// The subscription.
    pub subscription: LocalId,
    /// Its branch. If it watches something, the branch of that.
    pub branch: LocalId,
    /// The element of the event.
    pub element: ElementIndex,
    /// The activity or scope that it watches. None for an event where a token waits.
    pub host: Option<LocalId>,
    /// What it waits for.
    pub wait: Wait,
    /// When it happened.
    pub at: Millis,
}

/// The event that a subscription waited for has happened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SubscriptionFired {
    /// The subscription.
    pub subscription: LocalId,
    /// True if the subscription stays open for the next event.
    pub stays: bool,
    /// When it happened.
    pub at: Millis,
}

/// A watched condition changed between true and false. It fires when it becomes true.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ConditionChanged {
    /// The subscription.
    pub subscription: LocalId,
    /// Whether it is true now.
    pub holds: bool,
}

/// A branch waits at an event-based gateway, or at an event with several triggers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GateOpened {
    /// Its activity. The events that it waits for watch this activity.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// The gateway or event.
    pub element: ElementIndex,
    /// When it happened.
    pub at: Millis,
}

/// A gate was passed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GatePassed {
    /// Its activity.
    pub activity: LocalId,
    /// When it happened.
    pub at: Millis,
}

/// Events that a subscription can wait for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wait {
    /// A message of this name and key.
    Message {
        /// Name.
        name: Arc<str>,
        /// Correlation key.
        correlation_key: Arc<str>,
    },
    /// A signal of this name.
    Signal {
        /// Name.
        name: Arc<str>,
    },
    /// A condition of the definition becomes true. The number is the trigger of the element.
    Condition {
        /// Index in the element's triggers.
        trigger: u32,
    },
}

/// Purposes of timers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// It is an event of the file.
    Event,
    /// It is a deadline of a task. The number is its index in the rules.
    Deadline(u32),
    /// It limits the time in which the start must be acknowledged.
    Acknowledge,
    /// It is the time of a timeout listener. The number is its index in the handlers of the definition.
    Timeout(usize),
}
