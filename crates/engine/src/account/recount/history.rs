//! The values that the variables of the process had at earlier revisions.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::Value;

use crate::command::Variables;
use crate::instance::{Holder, Instance};

pub(super) const PROCESS: Holder = Holder::Region(Instance::ROOT_REGION);

pub(in crate::account) struct History<'s> {
    state: &'s Instance,
    /// The changes of each variable, oldest first, with the value before.
    changes: BTreeMap<&'s Arc<str>, Vec<(u64, Option<&'s Value>)>>,
}

impl<'s> History<'s> {
    pub(in crate::account) fn of(state: &'s Instance) -> Self {
        let mut changes: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (at, change) in state.account().changes_at(0).filter(|it| it.1.holder == PROCESS) {
            for (name, before) in &change.before {
                changes.entry(name).or_default().push((at, before.as_ref()));
            }
        }
        Self { state, changes }
    }

    /// The value of a variable before the change at a revision. Null if it had none.
    pub(in crate::account) fn value_at(&self, name: &Arc<str>, revision: u64) -> Value {
        let changes = self.changes.get(name).map_or(&[][..], Vec::as_slice);
        let next = changes.get(changes.partition_point(|it| it.0 < revision));
        let value =
            next.map_or_else(|| self.state.variable_in(Instance::ROOT_REGION, name), |it| it.1);
        value.cloned().unwrap_or(Value::Null)
    }

    /// The same for all variables that have ever changed.
    pub(super) fn values_at(&self, revision: u64) -> Variables {
        self.changes.keys().map(|it| (Arc::clone(it), self.value_at(it, revision))).collect()
    }
}
