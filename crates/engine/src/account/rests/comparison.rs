//! Compares the present variables with those of an earlier revision.

use std::sync::Arc;

use expr::Value;

use crate::account::{called, locals};
use crate::ctx::Ctx;
use crate::instance::{Change, DECISION, Instance, stands_for};
use crate::key::LocalId;

/// A variable that has another value now than at an earlier revision.
#[derive(Debug)]
pub(crate) struct Changed {
    pub(crate) name: Arc<str>,
    pub(super) then: Option<Value>,
    /// Who last changed it with a vote.
    pub(super) by: Option<Arc<str>>,
    pub(in crate::account) is_by_submit: bool,
    /// When the call ended that has last handed it back.
    by_call: Option<u64>,
    /// True if the initiator has changed it in a new submit, or after a line back.
    pub(crate) is_by_initiator: bool,
}

impl Changed {
    /// True if this was its value before.
    pub(crate) fn was(&self, value: &Value) -> bool {
        self.then.as_ref().is_some_and(|it| stands_for(it, value))
    }

    /// True if the initiator has changed it in a new submit, here or in a called instance.
    pub(in crate::account) fn is_submitted(&self, ctx: &Ctx<'_>) -> bool {
        self.is_by_submit
            || self.by_call.is_some_and(|at| called::was_submitted_in(ctx, at, &self.name))
    }

    /// The variable as it was, if it was set.
    pub(in crate::account) fn into_old(self) -> Option<(Arc<str>, Value)> {
        Some((self.name, self.then?))
    }

    /// Its value before, as the account keeps it.
    pub(crate) fn old(&self) -> Option<&Value> {
        self.then.as_ref()
    }

    pub(crate) fn was_set(&self) -> bool {
        self.then.is_some()
    }
}

/// True if a change of a variable came with a new submit, here or in a called instance.
pub(in crate::account) fn is_submitted(ctx: &Ctx<'_>, change: &Change, name: &str) -> bool {
    change.writer.as_ref().is_some_and(|it| {
        it.is_submit || (it.person.is_empty() && called::was_submitted_in(ctx, it.vote, name))
    })
}

/// The variables that a branch sees with other values than at a revision. What the vote `own`
/// wrote is not a change.
pub(crate) fn changed(state: &Instance, branch: LocalId, since: u64, own: u64) -> Vec<Changed> {
    let mut found = changed_as_seen(state, (branch, since), since, own);
    // Open work goes on with its own copies, so those count too.
    if state.branches().get(&branch).is_some_and(|it| !it.locals.is_empty()) {
        let mut local = changed_as_seen(state, (branch, u64::MAX), since, own);
        local.retain(|it| found.iter().all(|known| known.name != it.name));
        found.append(&mut local);
    }
    found
}

fn changed_as_seen(state: &Instance, by: (LocalId, u64), since: u64, own: u64) -> Vec<Changed> {
    let mut found: Vec<Changed> = Vec::new();
    let holder = |name: &str| locals::holder_on_way(state, by, name);
    for change in state.account().changes_since(since) {
        let writer = change.writer.as_ref();
        if writer.is_some_and(|it| it.vote == own) {
            continue;
        }
        for (name, then) in &change.before {
            if holder(name) != change.holder || &**name == DECISION {
                continue;
            }
            let at = found.iter().position(|it| it.name == *name).unwrap_or(found.len());
            if at == found.len() {
                let (name, then) = (name.clone(), then.clone());
                found.push(Changed {
                    name,
                    then,
                    by: None,
                    is_by_submit: false,
                    by_call: None,
                    is_by_initiator: false,
                });
            }
            let it = &mut found[at];
            it.by = writer.map(|it| it.person.clone()).filter(|it| !it.is_empty());
            it.by_call = writer.filter(|it| it.person.is_empty()).map(|it| it.vote);
            it.is_by_submit |= writer.is_some_and(|it| it.is_submit);
            it.is_by_initiator |= writer.is_some_and(|it| it.is_submit || it.is_again);
        }
    }
    // A form sends null for a field that was left empty.
    let now = |name: &str| state.held_by(holder(name))?.get(name);
    found.retain(|it| {
        !stands_for(it.old().unwrap_or(&Value::Null), now(&it.name).unwrap_or(&Value::Null))
    });
    found
}
