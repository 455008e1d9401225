//! The switch of a process. While it is off, nothing starts an instance but the call of a running one.
//!
//! Each turn of it is stored like a version of a definition, under a key that no process can have. So it
//! reaches every partition as a deployment does, and the newest turn counts in whatever order they arrive.

use std::collections::BTreeMap;

use super::{DefinitionRow, Deploy, Digest};
use crate::key::Millis;

/// Start of the key of every switch. The id of a process contains no colon.
const KEY_PREFIX: &str = "switch:";
/// The level from which switches may be stored.
const LEVEL: u32 = 2;

/// Whether new instances of a process may start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartSwitch {
    /// The key that it is stored under.
    pub key: String,
    /// How often it was turned. It is on at first.
    pub turns: u32,
}

impl StartSwitch {
    /// The switch of a process. `latest` gives the newest version that is stored under a key.
    ///
    /// # Errors
    /// Those of `latest`.
    pub fn read<E>(
        definition: &str,
        latest: impl FnOnce(&str) -> Result<Option<u32>, E>,
    ) -> Result<Self, E> {
        let key = format!("{KEY_PREFIX}{definition}");
        Ok(Self { turns: latest(&key)?.unwrap_or(0), key })
    }

    /// True for the key of a switch.
    #[must_use]
    pub fn owns(key: &str) -> bool {
        key.starts_with(KEY_PREFIX)
    }

    /// True while starts are refused.
    #[must_use]
    pub fn is_off(&self) -> bool {
        self.turns % 2 == 1
    }

    /// Turns it, and returns what has to be stored.
    pub fn turn(&mut self, now: Millis) -> Deploy {
        self.turns += 1;
        let row = DefinitionRow {
            key: self.key.clone(),
            version: self.turns,
            name: None,
            resource: String::new(),
            digest: Digest::nil(),
            deployed_at: now,
            version_tag: None,
            starts: Vec::new(),
        };
        Deploy { now, files: BTreeMap::from([(row.digest, Vec::new())]), definitions: vec![row] }
    }
}

impl Deploy {
    /// The level that a partition needs before it may be written.
    #[must_use]
    pub fn level(&self) -> u32 {
        if self.definitions.iter().any(|it| StartSwitch::owns(&it.key)) { LEVEL } else { 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_turn_is_a_version_that_the_first_release_must_not_get() {
        let read = |latest| StartSwitch::read("leave", |_| Ok::<_, ()>(latest)).unwrap();
        let mut switch = read(None);
        assert!(!switch.is_off());
        for is_off in [true, false, true] {
            let stored = switch.turn(Millis(1));
            assert_eq!(read(Some(stored.definitions[0].version)).is_off(), is_off);
            assert_eq!(stored.level(), 2);
        }
    }
}
