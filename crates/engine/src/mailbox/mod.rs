//! Message correlation: decides which subscriptions get a message. This is pure, like a step.
//!
//! Everything with the same name and correlation key belongs to one [`Address`], whose home is one
//! partition. The [`Shelf`] of an address has the subscriptions that wait there and the messages
//! that are kept. A [`Turn`] decides what a request changes, and returns facts. Only
//! [`Shelf::apply`] applies them. Nothing here may read a clock, a store or an instance.
//!
//! The rules:
//!
//! - A definition takes a message at most once: by its oldest free subscription at the address, or
//!   by a start event of its newest version.
//! - A subscription has one delivery at a time. When it is free again, it takes the oldest message
//!   that its definition has not had.
//! - A message is kept until its time to live ends. A message without one may only be taken by
//!   subscriptions that waited when it came, so it is kept only while such a subscription is busy.
//! - If an instance refuses a delivery, the subscription no longer exists. The next subscription of
//!   the same definition gets the message.

mod facts;
mod address;
mod starts;
mod schedule;

pub use address::{Delivered, Heard, MailAnswer, Mailed, Posted, Shelf, Turn, Unposted};
pub use facts::{
    Address, Addressee, Asker, Mail, MailFact, MailboxBatch, ScheduleRow, SignalRow, StartRow,
    StartTimer, Waiting,
};
pub use schedule::{next_firing, timers_of};
pub use starts::starts_of;
