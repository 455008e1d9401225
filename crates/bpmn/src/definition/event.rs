//! What events wait for and what they do.

use super::{ElementIndex, Expression, JobTask, Mapping, Text};

/// A start event.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct StartEvent {
    /// What starts it. One trigger is enough. A none start event has no trigger.
    pub triggers: Vec<Trigger>,
    /// For an event sub-process: true if its start ends everything else in the scope.
    pub interrupting: bool,
    /// Form key, for the client.
    pub form_key: Option<Text>,
}

/// What a catching event waits for.
#[derive(Debug, Clone, PartialEq)]
pub struct Catch {
    /// The triggers, in document order; at least one.
    pub triggers: Vec<Trigger>,
    /// True if all must happen (parallel multiple), false if one is enough.
    pub all: bool,
}

/// What can happen to a process.
#[derive(Debug, Clone, PartialEq)]
pub enum Trigger {
    /// A message arrives.
    Message(MessageTrigger),
    /// A time comes.
    Timer(Timer),
    /// A signal is sent.
    Signal {
        /// Its name.
        name: Text,
        /// True if only a signal of this instance, or of one that it has called, is heard.
        in_instance: bool,
    },
    /// A business error inside the activity or scope.
    Error(CodeTrigger),
    /// An escalation from inside the activity or scope.
    Escalation(CodeTrigger),
    /// The activity has to be undone. The handler of an activity is `Extras::compensated_by`. As
    /// the start of an event sub-process, this trigger undoes the scope.
    Compensation,
    /// A condition becomes true.
    Condition {
        /// The condition.
        condition: Expression,
        /// The condition is evaluated when one of these variables changes. Empty means any
        /// variable.
        variables: Vec<String>,
    },
    /// The transaction is cancelled.
    Cancel,
    /// A token comes from the throwing side of the link.
    Link {
        /// Name of the link.
        name: String,
    },
}

/// A message that is waited for.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageTrigger {
    /// Its name.
    pub name: Text,
    /// The key that the message must have. `None` means the business key of the instance, or its
    /// key if it has no business key.
    pub correlation_key: Option<Text>,
}

/// An error or escalation that is caught.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CodeTrigger {
    /// The code. `None` catches every code.
    pub code: Option<String>,
    /// Variable that takes the code.
    pub code_variable: Option<String>,
    /// Variable that takes the message.
    pub message_variable: Option<String>,
}

/// What a throwing event does.
#[derive(Debug, Clone, PartialEq)]
pub enum Throw {
    /// Sends a message into the cluster.
    Message {
        /// Its name.
        name: Text,
        /// Its key. `None` means the business key of the instance, or its key if it has no business
        /// key.
        correlation_key: Option<Text>,
        /// How long the message waits for a receiver, as an ISO 8601 duration. `None`: it does not
        /// wait.
        time_to_live: Option<Text>,
        /// What it carries.
        variables: Vec<Mapping>,
    },
    /// A worker does the work of the event.
    Job(Box<JobTask>),
    /// Sends a signal.
    Signal {
        /// Its name.
        name: Text,
        /// True if only this instance and its callers hear it.
        in_instance: bool,
        /// What it carries.
        variables: Vec<Mapping>,
    },
    /// Throws a business error. Only end events do this.
    Error {
        /// Its code.
        code: Text,
        /// Its message.
        message: Option<Text>,
    },
    /// Throws an escalation.
    Escalation {
        /// Its code.
        code: Text,
    },
    /// Undoes completed activities of the scope.
    Compensation {
        /// The activity to undo. `None` means all.
        activity: Option<ElementIndex>,
    },
    /// Cancels the transaction. Only end events do this.
    Cancel,
    /// Ends everything that still runs in the scope. Only end events do this.
    Terminate,
    /// Continues at the catching link event.
    Link {
        /// The catching event.
        target: ElementIndex,
    },
}

/// An end event.
#[derive(Debug, Clone, PartialEq)]
pub struct EndEvent {
    /// What it does, in document order. A none end event does nothing.
    pub throws: Vec<Throw>,
    /// Outcome code of an instance that ends here: `quorate:outcome`, or the element id without it.
    pub outcome: String,
    /// True if the outcome is a refusal (`quorate:outcomeClass="rejected"`).
    pub rejected: bool,
}

impl super::Definition {
    /// True if one of its timers counts only working days.
    #[must_use]
    pub fn has_business_timer(&self) -> bool {
        use super::ElementKind::{BoundaryEvent, CatchEvent, StartEvent};
        let triggers = self.elements.iter().flat_map(|it| match &it.kind {
            CatchEvent(catch) | BoundaryEvent { catch, .. } => &catch.triggers[..],
            StartEvent(start) => &start.triggers[..],
            _ => &[],
        });
        let of_events =
            triggers.filter_map(|it| if let Trigger::Timer(it) = it { Some(it) } else { None });
        let of_handlers = self.handlers.iter().filter_map(|it| it.timer.as_ref());
        of_events.chain(of_handlers).any(|it| matches!(it, Timer::BusinessTime(_)))
    }
}

/// When a timer fires.
#[derive(Debug, Clone, PartialEq)]
pub enum Timer {
    /// At a date-time.
    Date(Text),
    /// A duration after it was armed.
    Duration(Text),
    /// The same, but only working days count.
    BusinessTime(Text),
    /// Repeatedly: `R3/PT10M`, or a [`crate::Cron`] expression such as `0 0 9 * * MON-FRI`. Only
    /// non-interrupting events and start events repeat; others fire once.
    Cycle(Text),
}
