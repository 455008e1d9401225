//! Timers of the file with their cycles, and deadlines of tasks.

pub(crate) mod timer;
pub(crate) mod cron;
pub(crate) mod deadline;
pub(crate) mod retention;
