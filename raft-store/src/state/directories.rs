//! Decoded directories. A revision of the directory is the same in every partition, so the
//! partitions of a node share one decoded form.

use std::sync::{Arc, Mutex};

use engine::{Directory, DirectoryChange};

use super::lock;
use crate::error::Result;

/// Most revisions that are kept. One is not enough: for a moment after a change, only some
/// partitions have it.
const REVISIONS_MAX: usize = 3;

/// After a larger change, the rows are decoded again when somebody asks for them.
const FOLLOWED_ROWS_MAX: usize = 1_000;

/// Decoded directories. The last one in the list was decoded last.
#[derive(Default)]
pub(crate) struct Directories(Mutex<Vec<Arc<Directory>>>);

impl Directories {
    /// The directory of a revision. If it is not kept, `load` reads it; `load` fails if the rows
    /// may be incomplete.
    pub(crate) fn get(
        &self,
        revision: u64,
        load: impl FnOnce() -> Result<Directory>,
    ) -> Result<Arc<Directory>> {
        // The lock is held during decoding, so that only one partition does the work.
        let mut kept = lock(&self.0);
        if let Some(found) = kept.iter().find(|found| found.revision == revision) {
            return Ok(found.clone());
        }
        Ok(keep(&mut kept, load()?))
    }

    /// Makes the next revision of the one before, if that is kept. The change must be one that was applied.
    pub(crate) fn follow(&self, change: &DirectoryChange) {
        // Entries must not wait while somebody decodes.
        let Ok(mut kept) = self.0.try_lock() else { return };
        let of = |revision: u64| kept.iter().find(|it| it.revision == revision);
        if let (Some(before), None) = (of(change.revision - 1), of(change.revision))
            && change.rows() <= FOLLOWED_ROWS_MAX
        {
            let mut next = Directory::clone(before);
            next.apply(change);
            keep(&mut kept, next);
        }
    }
}

fn keep(kept: &mut Vec<Arc<Directory>>, found: Directory) -> Arc<Directory> {
    let found = Arc::new(found);
    kept.retain(|other| other.revision != found.revision);
    if kept.len() >= REVISIONS_MAX {
        kept.remove(0);
    }
    kept.push(found.clone());
    found
}

#[cfg(test)]
mod tests {
    use engine::{DirectoryEdit, Millis, Person};

    use super::*;

    #[test]
    fn a_small_change_is_followed_without_reading_the_rows() {
        let directories = Directories::default();
        let first = directories.get(0, || Ok(Directory::default())).unwrap();
        let people = vec![("ann".to_owned(), Person::default())];
        let edit = DirectoryEdit { people, ..DirectoryEdit::default() };
        directories.follow(&first.change(&edit, Millis(1)).unwrap().unwrap());
        let second = directories.get(1, || unreachable!("the rows are read")).unwrap();
        assert!(second.people.contains_key("ann") && first.people.is_empty());
    }
}
