//! What a handler gets, and what it may answer.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::variables::Variables;

/// Why a handler is called.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EventPhase {
    /// A pre-event.
    Try,
    /// The operation of a try was committed. It may come without its try.
    Confirm,
    /// The operation of a try or call will never be committed. It may come without its try.
    Cancel,
    /// A post-event.
    Notify,
    /// A service task or a resolver.
    Call,
}

/// A call of the engine.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct HandlerEvent {
    /// The same for each repeat, and for the confirm or cancel of a try.
    pub key: String,
    /// Why it comes.
    pub phase: EventPhase,
    /// In a confirm or cancel: true if the store has an answer to its try or call, and that is no error.
    pub was_tried: bool,
    /// All its members, such as `event`, `business_id`, `decision` and `variables`.
    pub data: Value,
}

/// What a handler says. Only a try and a call have an answer that the engine reads.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum HandlerAnswer {
    /// Allows a try, and accepts everything else.
    Pass,
    /// Refuses a try with this message. The transaction is rolled back.
    Block(String),
    /// Lets the person decide after reading this message.
    Warn(String),
    /// The result of a service task.
    Done {
        /// Becomes the variable `outcome`.
        outcome: Option<String>,
        /// Variables to set.
        variables: Variables,
    },
    /// A business error of a service task. The transaction is rolled back.
    Throw {
        /// The code that the process catches.
        code: String,
        /// The reason.
        message: String,
    },
    /// The people that a resolver has found.
    Participants(Vec<String>),
}

impl HandlerAnswer {
    /// The body for the engine. None if the answer does not fit the call, or if it is a block
    /// without a message, which the engine would let pass.
    pub(super) fn body(&self, phase: EventPhase, is_resolver: bool) -> Option<String> {
        let body = match (phase, self) {
            (_, Self::Pass) => json!({}),
            (EventPhase::Try, Self::Block(message)) if !message.is_empty() => {
                json!({"alertMessage": message})
            }
            (EventPhase::Try, Self::Warn(message)) if !message.is_empty() => {
                json!({"alertMessage": message, "weakBlock": true})
            }
            (EventPhase::Call, Self::Done { outcome: None, variables }) if !is_resolver => {
                json!({"variables": variables})
            }
            (EventPhase::Call, Self::Done { outcome, variables }) if !is_resolver => {
                json!({"outcome": outcome, "variables": variables})
            }
            (EventPhase::Call, Self::Throw { code, message }) => {
                json!({"error": {"code": code, "message": message}})
            }
            (EventPhase::Call, Self::Participants(people)) if is_resolver => {
                json!({"participants": people})
            }
            _ => return None,
        };
        Some(body.to_string())
    }
}
