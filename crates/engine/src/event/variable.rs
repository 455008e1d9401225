//! Facts about variables: their holders, their values, and their earlier values.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Event;
use crate::command::Variables;
use crate::instance::Holder;
use crate::key::LocalId;

facts! {
    /// Facts about variables.
    Variable(VariableEvent) {
        Set(VariablesSet),
        Replaced(VariablesReplaced),
        LocalsSet(LocalsSet),
        LocalsCleared(LocalsCleared),
        ValuesKept(ValuesKept),
        WritesUndone(WritesUndone),
        GuardedKept(GuardedKept),
    }
}

/// Variables were set in the scope of a region visit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VariablesSet {
    /// The region visit (process or sub-process) that holds them.
    pub region: LocalId,
    /// New values.
    pub variables: Variables,
}

/// A region visit has exactly these variables now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VariablesReplaced {
    /// The region visit.
    pub region: LocalId,
    /// All its variables.
    pub variables: Variables,
}

/// Variables were set that only a branch sees, together with everything inside its activity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LocalsSet {
    /// The branch.
    pub branch: LocalId,
    /// New values.
    pub variables: Variables,
}

/// The variables of a branch itself were removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LocalsCleared {
    /// The branch.
    pub branch: LocalId,
}

/// Variables are about to be set that a return may restore. Their present values are kept.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ValuesKept {
    /// The branch that sets them. None if they are set from outside.
    pub by: Option<LocalId>,
    /// Their holder.
    pub holder: Holder,
    /// Their names.
    pub names: Vec<Arc<str>>,
}

/// Values were restored. These writes count as if they had never happened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WritesUndone {
    /// Numbers of the undone writes, oldest first.
    pub writes: Vec<u32>,
}

/// The values of guarded variables were kept for later nodes. They belong to the newest visit of a
/// branch, at the time when it was left. A step with `paysFor` keeps those values this way when it begins.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuardedKept {
    /// The branch.
    pub branch: LocalId,
    /// The guarded variables that existed.
    pub variables: Variables,
}
