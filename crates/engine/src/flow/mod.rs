//! Where tokens go: the lines that they take, joins, events that catch errors or messages, and the
//! end of branches and scopes.

pub(crate) mod route;
pub(crate) mod join;
pub(crate) mod merge;
pub(crate) mod join_passing;
pub(crate) mod check_joins;
pub(crate) mod reach;
pub(crate) mod region;
pub(crate) mod condition;
pub(crate) mod last_look;
pub(crate) mod catch;
pub(crate) mod throw;
pub(crate) mod signal;
pub(crate) mod reason;
