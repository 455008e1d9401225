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
    pub(crate) sent: BTreeMap<Arc<str>, u64>,
}

impl Request {
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        self.tasks =
            self.tasks.iter().filter_map(|(it, at)| Some((new.element(*it)?, *at))).collect();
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
            for name in names {
                self.seldom().request.sent.entry(name.clone()).or_insert(at);
            }
        }
    }
}
