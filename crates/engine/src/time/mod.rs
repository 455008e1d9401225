//! Timers of the file with their cycles, and deadlines of tasks.

pub(crate) mod timer;
pub(crate) mod schedule;
mod cycle;
mod cron;
mod iso;
pub(crate) mod deadline;
pub(crate) mod retention;
