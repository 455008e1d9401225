//! Views of an instance for callers and tests. Nothing here changes an instance.

pub(crate) mod standing;
pub(crate) mod lines;
pub(crate) mod graph;
pub(crate) mod ahead;
pub(crate) mod deciding;
pub(crate) mod actions;
pub(crate) mod advice;
pub(crate) mod check;
