//! The changes of variables that something rests on, with the values before them.

use std::sync::Arc;

use expr::Value;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::Writer;
use crate::event::IncidentCode;
use crate::instance::{Holder, Instance, Place};

/// Where a value is only compared, a digest stands for a larger one.
const KEPT_BYTES_MAX: usize = 512;
/// An earlier value is computed with and given back, so it stays whole up to this weight.
const EARLIER_VALUE_BYTES_MAX: usize = 64 * 1024;
/// Once the earlier values of an instance weigh this much, further ones are kept only to be compared.
const EARLIER_VALUES_BYTES_MAX: usize = 1024 * 1024;
/// How a digest begins.
const DIGEST: &str = "\0sha256:";

/// Variables of one holder that got new values.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Change {
    pub(crate) holder: Holder,
    pub(crate) writer: Option<Writer>,
    pub(crate) occasion: Occasion,
    /// What they were before: whole if there was room, else in the form of [`kept`]. Compare them with [`stands_for`].
    pub(crate) before: Vec<(Arc<str>, Option<Value>)>,
}

/// What a change came with, besides the vote of its writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Occasion {
    Other,
    /// A person has sent it with a return.
    Return,
    /// The engine has given variables their earlier values.
    Undo,
}

impl Change {
    pub(crate) fn is_by_person(&self) -> bool {
        self.occasion == Occasion::Return
            || self.writer.as_ref().is_some_and(|it| !it.person.is_empty())
    }
}

/// The short form of a value, which is enough to compare it.
pub(crate) fn kept(value: &Value) -> Value {
    if value.size_bytes() <= KEPT_BYTES_MAX {
        return value.clone();
    }
    let digest = Sha256::digest(value.canonical().to_json().to_string());
    let text: String = DIGEST.chars().chain(digest.iter().map(|byte| char::from(*byte))).collect();
    Value::from(text.as_str())
}

/// True for a value of which [`kept`] has only the digest.
pub(crate) fn is_digest(value: &Value) -> bool {
    matches!(value, Value::String(text) if text.starts_with(DIGEST))
}

/// True if an earlier value is this one, or its digest.
pub(crate) fn stands_for(earlier: &Value, value: &Value) -> bool {
    earlier == value || (is_digest(earlier) && *earlier == kept(value))
}

impl Instance {
    /// True if a person has given a variable its present value.
    pub(crate) fn was_set_by_person(&self, name: &str) -> bool {
        self.account.changes.get(&self.changed_at(name)).is_some_and(|it| it.is_by_person())
    }

    /// Says whether the next changes come with a new submit. No fact records that, so it is only for a copy
    /// that is read.
    pub(crate) fn suppose_submit(&mut self, is_submit: bool) {
        let vote = self.revision + 1;
        self.account.writer = is_submit.then(|| Writer { vote, is_submit, ..Writer::default() });
    }

    /// A table is about to set its outputs. It may not set them again, so what they were before is kept from now on.
    pub(in crate::instance) fn enter_table(&mut self) {
        if self.account.rested_at == 0 {
            self.account.rested_at = self.revision;
        }
    }

    /// An instance that waits at a limit has none, because to clear a variable must make it smaller.
    fn room_for_earlier_values(&self) -> usize {
        if self.incidents().values().any(|it| it.code == IncidentCode::LimitExceeded) {
            return 0;
        }
        let values = self.account.changes_since(0).flat_map(|it| &it.before).flat_map(|it| &it.1);
        let mut sizes = values.map(Value::size_bytes);
        sizes.try_fold(EARLIER_VALUES_BYTES_MAX, usize::checked_sub).unwrap_or(0)
    }

    /// Enters the present values of variables that are about to change.
    pub(in crate::instance) fn enter_change(
        &mut self,
        holder: Holder,
        names: &[Arc<str>],
        is_undo: bool,
    ) {
        let is_seen = match holder {
            Holder::Region(_) => true,
            Holder::Branch(branch) => matches!(self.branch(branch).at, Place::Activity(_)),
        };
        let (account, held) = (&self.account, self.held_by(holder));
        if account.began_at == 0 || !is_seen {
            return;
        }
        let mut room = None;
        let mut keep = |value: &Value| match value.size_bytes() {
            ..=KEPT_BYTES_MAX => value.clone(),
            size => {
                let room = room.get_or_insert_with(|| self.room_for_earlier_values());
                if size > EARLIER_VALUE_BYTES_MAX.min(*room) {
                    return kept(value);
                }
                *room -= size;
                value.clone()
            }
        };
        let before = names.iter().filter_map(|name| {
            let old = held.and_then(|it| it.get(name));
            // Nothing rests on a value that came after the last rest.
            let since = account.rested_at.max(if old.is_some() { account.moved_at } else { 0 });
            let is_it =
                |it: &Change| it.holder == holder && it.before.iter().any(|it| it.0 == *name);
            (since > 0 && !account.changes_since(since).any(is_it))
                .then(|| (name.clone(), old.map(&mut keep)))
        });
        let before: Vec<_> = before.collect();
        if !before.is_empty() {
            let occasion = match (is_undo, account.is_returning() && account.writer.is_none()) {
                (true, _) => Occasion::Undo,
                (false, true) => Occasion::Return,
                (false, false) => Occasion::Other,
            };
            let returner = account.seldom.as_ref().filter(|_| occasion == Occasion::Return);
            let returner = returner.and_then(|it| it.returner.clone());
            if let Some(it) = &returner {
                self.account.submitted_at = it.vote;
            }
            let writer = returner.or_else(|| self.account.writer.clone());
            let change = Change { holder, writer, occasion, before };
            self.account.changes.insert(self.revision, Arc::new(change));
        }
    }
}
