//! What the initiator has added to her request in her tasks, or has confirmed there.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Account;
use crate::event::Renumbering;

/// Each entry has the revision of its first time.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Request {
    /// The nodes of her tasks where somebody has decided.
    pub(crate) tasks: BTreeMap<ElementIndex, u64>,
    /// The variables that were sent there, with a new value or not.
    pub(crate) sent: BTreeMap<Arc<str>, Sent>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) struct Sent {
    pub(crate) at: u64,
    /// None if it came with a return, or a migration has dropped the task.
    pub(crate) task: Option<ElementIndex>,
}

impl Request {
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        self.tasks =
            self.tasks.iter().filter_map(|(it, at)| Some((new.element(*it)?, *at))).collect();
        self.sent.values_mut().for_each(|it| it.task = it.task.and_then(|it| new.element(it)));
    }
}

impl Account {
    pub(crate) fn request(&self) -> Option<&Request> {
        self.seldom.as_ref().map(|it| &it.request)
    }

    /// Variables are about to be set.
    pub(super) fn enter_sent<'n>(&mut self, names: impl Iterator<Item = &'n Arc<str>>, at: u64) {
        let returner =
            self.seldom.as_ref().filter(|it| it.is_returning).and_then(|it| it.returner.as_ref());
        if self.writer.as_ref().or(returner).is_some_and(|it| it.is_hers) {
            let task = self.writer.as_ref().and(self.givers.acting).map(|it| it.0);
            for name in names {
                self.seldom().request.sent.entry(name.clone()).or_insert(Sent { at, task });
            }
        }
    }
}
