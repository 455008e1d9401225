//! The actors of one partition: a supervisor, one actor per live instance, and child actors that
//! work on durable rows. They reach the world only through the traits in [`ports`].
//!
//! A request comes in through [`PartitionHandle::ask`]. The supervisor gives it to the actor of its
//! instance. There it becomes a step of the engine and one record of the log, and it is answered
//! when that record is durable. Modules stand in that order.

pub mod ports;
pub mod request;
mod options;
mod admission;
mod partition;
mod start;
mod family;
mod supervisor;
mod quarantine;
mod instance;
mod size;
mod lease;
mod models;
pub mod decisions;
pub mod forms;
mod unstored;
mod words;
mod library;
mod context;
mod messages;
mod encoding;
mod payload;
mod groups;
mod failure;
mod switch;
mod retry;
mod figures;
mod cause;
mod deploy;
pub mod import;
mod effect;
mod mailbox;

pub use admission::homes::partition_of;
pub use cause::SpanCause;
pub use deploy::decide_directory;
pub use encoding::{MailReply, is_of_caller, request_id as parcel_request_id};
pub use failure::rejected;
pub use figures::Figures;
pub use library::Deployed;
pub use models::Models;
pub use options::Options;
pub use partition::{PartitionHandle, SpawnError};
pub use retry::text_of;
pub use start::check_starter;
pub use switch::check_switch;
pub use unstored::{UNSTORED_VERSION, Unstored};
pub use words::are_free as has_free_words;
