//! Reads what is special to each kind of task, call and sub-process.
//!
//! `extras` reads what all activities can have: loops, mappings, listeners and the like.

pub(crate) mod user;
pub(crate) mod approval;
pub(crate) mod verdict;
pub(crate) mod yudao;
pub(crate) mod ruoyi;
pub(crate) mod unread_people;
pub(crate) mod service;
mod way;
mod job;
pub(crate) mod script;
pub(crate) mod message;
pub(crate) mod rule;
pub(crate) mod call;
pub(crate) mod sub_process;

pub(crate) use job::handler_job;
