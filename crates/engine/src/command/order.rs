//! Orders: one action for many incidents, dispatches or instances. An order is durable, and each of its
//! items is an ordinary command.

use serde::{Deserialize, Serialize};

use crate::{
    ActOnInstance, Command, Digest, DispatchAction, InstanceAction, Key, Mending, Migration,
    Millis, Operator, RerouteTokens,
};

/// Items of an order that are done and recorded together.
pub const PORTION_ITEMS: usize = 100;

/// What an administrator has ordered.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Order {
    /// What is done with each item.
    pub action: OrderAction,
    /// The person.
    pub operator: Operator,
    /// The reason.
    pub reason: Option<String>,
    /// Digest of the request. It shows if another request comes under the same id.
    pub digest: Digest,
    /// The system through which it was placed, for the traces.
    pub made: Option<crate::RequestMade>,
}

/// What an order does with each item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum OrderAction {
    /// Mends an incident.
    Mend(Mending),
    /// Sends a dispatch again.
    RetryDispatch,
    /// Counts a dispatch as a success.
    SkipDispatch,
    /// Moves an instance to another version.
    Migrate(Migration),
    /// Suspends an instance.
    Suspend,
    /// Resumes an instance.
    Resume,
    /// Terminates an instance.
    Terminate,
    /// Moves the tokens of an instance to another node.
    Reroute(RerouteTokens),
}

/// One item of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderItem {
    /// The incident, dispatch or instance.
    pub key: Key,
    /// The code of its refusal.
    pub refusal: Option<String>,
    /// What happened. Empty before its turn.
    pub message: String,
}

/// What can happen to an order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum OrderChange {
    /// It was placed at this time, for these items.
    Placed(Box<Order>, Millis, Vec<Key>),
    /// The portion with this number, from 0, is done.
    Done(usize, Vec<OrderItem>),
    /// It ends with the portion that is under way.
    Cancelled,
}

impl Order {
    /// The level that a partition needs before it may be written.
    #[must_use]
    pub fn level(&self) -> u32 {
        if matches!(self.action, OrderAction::Reroute(_)) { 2 } else { 1 }
    }

    /// The command for one item.
    #[must_use]
    pub fn command(&self, item: Key, dry_run: bool) -> Command {
        let (id, operator) = (item.local(), self.operator.clone());
        let action = match &self.action {
            OrderAction::Mend(mending) => InstanceAction::Mend(id, mending.clone()),
            OrderAction::Migrate(migration) => InstanceAction::Migrate(migration.clone()),
            OrderAction::Suspend => InstanceAction::Suspend { timers_run: false },
            OrderAction::Resume => InstanceAction::Resume,
            OrderAction::Terminate => InstanceAction::Terminate,
            OrderAction::Reroute(tokens) => InstanceAction::Reroute(tokens.clone()),
            OrderAction::RetryDispatch => {
                InstanceAction::Dispatch(id, DispatchAction::Retry(operator.clone()))
            }
            OrderAction::SkipDispatch => {
                InstanceAction::Dispatch(id, DispatchAction::Skip(operator.clone()))
            }
        };
        Command::Govern(ActOnInstance {
            operator,
            action,
            reason: self.reason.clone(),
            expected_version: None,
            dry_run,
        })
    }
}
