//! Facts about calls of other instances, and about parcels, which are what an instance sends.

use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::{CallerOrder, CallerPath, Event, Outcome};
use crate::command::{DefinitionRef, Variables};
use crate::key::{Key, LocalId, Millis};

facts! {
    /// Facts between an instance and others.
    Call(CallEvent) {
        Opened(CallOpened at activity),
        ChildStarted(ChildStarted at activity),
        ChildWorked(ChildWorked),
        Completed(CallCompleted at activity),
        ParcelQueued(ParcelQueued),
        ParcelDelivered(ParcelDelivered),
    }
}

/// A call activity opened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CallOpened {
    /// Its activity.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// Its element.
    pub element: ElementIndex,
    /// The called definition.
    pub definition: DefinitionRef,
    /// When it happened.
    pub at: Millis,
}

/// The child of a call activity runs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChildStarted {
    /// The call's activity.
    pub activity: LocalId,
    /// The child.
    pub child: Key,
}

/// Somebody has worked in the called instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChildWorked {
    /// The call's activity.
    pub activity: LocalId,
}

/// A call activity has ended, because its called instance has finished.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CallCompleted {
    /// Its activity.
    pub activity: LocalId,
    /// When it happened.
    pub at: Millis,
}

/// The instance has something to deliver to another place.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ParcelQueued {
    /// Its id.
    pub parcel: LocalId,
    /// Its content.
    pub content: Parcel,
    /// When it happened.
    pub at: Millis,
}

/// A parcel was delivered.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ParcelDelivered {
    /// Its id.
    pub parcel: LocalId,
}

/// Something that an instance has to deliver to another place of the cluster. It is kept until that
/// is done.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Parcel {
    /// Starts the called instance of a call activity, in the partition of the caller.
    StartChild {
        /// The call activity.
        call: LocalId,
        /// Definition key of the called instance.
        definition: Arc<str>,
        /// Its version.
        version: u32,
        /// Its business key.
        business_key: Option<String>,
        /// Variables that it starts with.
        variables: Variables,
        /// Nodes of the calling instance that it may return to.
        caller_path: CallerPath,
    },
    /// Ends a called instance whose call activity has ended.
    CancelChild {
        /// The child.
        child: Key,
    },
    /// Tells the caller how the called instance ended, or that it threw an escalation.
    ToParent {
        /// The calling instance.
        parent: Key,
        /// Its call activity.
        call: LocalId,
        /// What happened.
        news: ChildNews,
    },
    /// A message for everything that waits for it.
    Message {
        /// Name.
        name: Arc<str>,
        /// Correlation key.
        correlation_key: Arc<str>,
        /// Its variables.
        variables: Variables,
        /// How long it waits for receivers; 0 means not at all.
        time_to_live_ms: u64,
    },
    /// Adds a subscription at the home partition of a message.
    Subscribe {
        /// The subscription.
        subscription: LocalId,
        /// Name.
        name: Arc<str>,
        /// Correlation key.
        correlation_key: Arc<str>,
    },
    /// Removes a subscription.
    Unsubscribe {
        /// The subscription.
        subscription: LocalId,
        /// Name.
        name: Arc<str>,
        /// Correlation key.
        correlation_key: Arc<str>,
    },
    /// A signal for all other instances that wait for it. This instance already has it.
    Signal {
        /// Name.
        name: Arc<str>,
        /// Its variables.
        variables: Variables,
    },
    /// Ends a child whose caller went back to before its call; the child undoes what it did. Of one that is
    /// over, nothing holds any more that was decided there.
    UndoChild {
        /// The child.
        child: Key,
        /// The person who went back.
        operator: String,
        /// The reason.
        reason: Option<String>,
    },
    /// Tells a child that was undone after its end that its caller came straight back to behind the call.
    RedoChild {
        /// The child.
        child: Key,
    },
    /// Makes a child that is over run again, because its caller was returned to one of its nodes.
    ReturnIntoChild {
        /// The child.
        child: Key,
        /// The return.
        back: Box<ReturnInto>,
    },
    /// Tells a child that its caller is suspended or resumed, or has dropped its effects.
    ToChild {
        /// The child.
        child: Key,
        /// What it has to do.
        order: CallerOrder,
    },
}

/// A return from a caller to a node of an instance that it has called, and that is over.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReturnInto {
    /// The call activity, which has opened again.
    pub call: LocalId,
    /// Id of the node, after those of the calls in the child that lead to it.
    pub to: String,
    /// The person.
    pub operator: String,
    /// The reason.
    pub reason: Option<String>,
    /// Variables that the call hands in now.
    pub variables: Variables,
    /// Nodes of the caller that the child may return to from now on.
    pub caller_path: CallerPath,
}

impl Parcel {
    /// True if it makes this child run again.
    pub(crate) fn returns_into(&self, key: Key) -> bool {
        matches!(self, Self::ReturnIntoChild { child, .. } if *child == key)
    }

    /// True for parcels between a caller and its called instance.
    #[must_use]
    pub fn stays_in_family(&self) -> bool {
        match self {
            Self::StartChild { .. }
            | Self::CancelChild { .. }
            | Self::UndoChild { .. }
            | Self::RedoChild { .. }
            | Self::ReturnIntoChild { .. }
            | Self::ToChild { .. }
            | Self::ToParent { .. } => true,
            Self::Message { .. }
            | Self::Subscribe { .. }
            | Self::Unsubscribe { .. }
            | Self::Signal { .. } => false,
        }
    }
}

/// What a called instance tells its caller.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ChildNews {
    /// It finished.
    Finished {
        /// Its outcome.
        outcome: Outcome,
        /// Its variables.
        variables: Variables,
    },
    /// A business error ended it that it did not catch.
    Error {
        /// Code.
        code: String,
        /// Message.
        message: String,
        /// Variables thrown with it.
        variables: Variables,
    },
    /// It threw an escalation that it did not catch, and goes on.
    Escalation {
        /// Code.
        code: String,
        /// Its variables.
        variables: Variables,
    },
    /// It could not be started.
    NotStarted {
        /// The reason.
        message: String,
    },
    /// The holder of one of its tasks returned it to a node of the caller.
    Returned {
        /// Node of the caller.
        to: String,
        /// The person.
        operator: String,
        /// The reason.
        reason: Option<String>,
    },
    /// Its variables. An error or escalation that it did not catch follows.
    Results {
        /// Its variables.
        variables: Variables,
    },
    /// A person has decided something in it, or work has gone out. This is sent once.
    Worked,
    /// It threw a signal that is limited to its instance, or has heard one from an instance that it called.
    Signal {
        /// Name.
        name: String,
        /// Its variables.
        variables: Variables,
    },
}

impl ChildNews {
    /// The level from which a called instance passes signals on to its caller.
    pub const SIGNAL_LEVEL: u32 = 2;
}
