//! Reads whole families for an export, and what an import has to know beforehand.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use actors::request::Failure;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use engine::{DefinitionRef, Digest, Instance, Key, MemberFacts, Millis, OldName, Partition};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::query::{Partitions, Query, Subject, answers, queries};
use super::{Answered, Facts, PAGE_BYTES_MAX, Reading, instance_of, unreadable};
use crate::store::GroupStore;

/// Most families of one page.
const FAMILIES_MAX: usize = 200;
/// How often a family is read in one go, if it changes meanwhile.
const TRIES_MAX: usize = 3;
/// Namespace of the digests of lines. Never changes.
const LINES: Digest = Digest::from_u128(0x51c7_0e9a_4b36_5d18_b2f4_7a60_c3d9_1e85);

queries!(ReadFamilies, FindOldId, FindArrived);

/// Digest of a line. The order of its members and the blanks between them do not count.
pub fn digest_of_line(line: &mut Value) -> Digest {
    line.sort_all_objects();
    Digest::new_v5(&LINES, line.to_string().as_bytes())
}

/// The instance lines of a partition, in the order of keys.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReadFamilies {
    pub partition: Partition,
    /// Number of all partitions.
    pub partitions: u16,
    pub after: Option<Key>,
    /// Only the family of this instance.
    pub instance: Option<Key>,
    /// Only roots of this definition.
    pub definition: Option<String>,
    /// Only roots that run, or only those that don't.
    pub running: Option<bool>,
}

/// Some lines, each with the key of its root.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct FamilyPage {
    pub lines: Vec<(Key, String)>,
    /// Where the next page starts, if there may be more.
    pub next: Option<Key>,
}

impl Query for ReadFamilies {
    type Answer = FamilyPage;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.partition)
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let (keys, next) = match self.instance {
            Some(key) => (vec![instance_of(on.reader, key)?.family()], None),
            None => {
                let page = on.reader.instance_keys(self.after).map_err(unreadable)?;
                (page.keys, page.next)
            }
        };
        let (mut page, mut bytes) = (FamilyPage::default(), 0);
        for key in keys {
            if bytes > PAGE_BYTES_MAX || page.lines.len() == FAMILIES_MAX {
                return Ok(page);
            }
            match on.line(self, key) {
                Ok(line) => {
                    bytes += line.as_ref().map_or(0, String::len);
                    page.lines.extend(line.map(|line| (key, line)));
                }
                // The next page begins with it.
                Err(Failure::Unavailable { .. }) if page.next.is_some() => return Ok(page),
                Err(failure) => return Err(failure),
            }
            page.next = Some(key);
        }
        Ok(FamilyPage { next, ..page })
    }
}

/// The instances of a family with their facts, the root first.
type Members = Vec<(Arc<Instance>, MemberFacts)>;

impl Reading<'_> {
    /// The line of an instance. None unless it is a root that is wanted.
    fn line(&self, wanted: &ReadFamilies, key: Key) -> Answered<Option<String>> {
        let is_wanted = |it: &Arc<Instance>| {
            it.has_started()
                && it.parent().is_none()
                && wanted.definition.as_deref().is_none_or(|key| *key == *it.definition().key)
                && wanted.running.is_none_or(|running| running == it.outcome().is_none())
        };
        for _ in 0..TRIES_MAX {
            let root = self.reader.instance(key).map_err(unreadable)?.filter(is_wanted);
            let Some(root) = root else { return Ok(None) };
            let members = self.members(root)?;
            if self.is_at_rest(&members)? {
                // In a cluster that has grown, no one number leads from a business key to its partition.
                let has_grown = !self.reader.partition_counts().map_err(unreadable)?.is_empty();
                return self
                    .line_of(members, if has_grown { 0 } else { wanted.partitions })
                    .map(Some);
            }
        }
        let message = format!("instance {key} or one that it has called keeps changing; try again");
        Err(Failure::Unavailable { message })
    }

    pub(super) fn members(&self, root: Arc<Instance>) -> Answered<Members> {
        let (mut seen, mut open) = (BTreeSet::from([root.key()]), vec![root]);
        let mut members = Members::new();
        while let Some(instance) = open.pop() {
            let mut member = MemberFacts { key: instance.key(), steps: Vec::new() };
            let mut facts = Facts::new(self.reader, instance.key());
            for (_, at, event) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
                match member.steps.last_mut() {
                    Some((last, events)) if *last == at => events.push(event),
                    _ => member.steps.push((at, vec![event])),
                }
            }
            facts.check()?;
            let mut named = Vec::new();
            member.visit_keys(|key| named.extend(seen.insert(*key).then_some(*key)));
            for key in named.into_iter().rev() {
                open.extend(self.reader.instance(key).map_err(unreadable)?);
            }
            members.push((instance, member));
        }
        Ok(members)
    }

    /// True if the members were like this at one moment, and no parcel between them has arrived
    /// without its sender knowing. Elsewhere such a parcel would be delivered a second time.
    fn is_at_rest(&self, members: &Members) -> Answered<bool> {
        for (instance, _) in members {
            for (id, _) in instance.parcels().iter().filter(|it| it.1.stays_in_family()) {
                let request = actors::parcel_request_id(instance.key().with_local(*id));
                if self.reader.request(request).map_err(unreadable)?.is_some() {
                    return Ok(false);
                }
            }
        }
        for (instance, _) in members {
            let newer = self.reader.history(instance.key(), instance.revision(), 1);
            let is_gone = self.reader.runs(instance.key()).map_err(unreadable)?.is_none();
            if is_gone || !newer.map_err(unreadable)?.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn line_of(&self, members: Members, partitions: u16) -> Answered<String> {
        let (instances, mut members): (Vec<_>, Vec<_>) = members.into_iter().unzip();
        let (root, store) = (&instances[0], GroupStore(self.reader.clone()));
        let library = actors::Deployed::new(&store, &self.reads.models);
        let histories = Vec::from_iter(members.iter().map(|it| (it.key, it.steps.as_slice())));
        let readable = engine::transfer::readable(&histories, &library);
        library.outcome()?;
        let mut line = serde_json::to_value(readable).map_err(unreadable)?;
        let holder =
            root.business_key().map(|it| self.reader.business_key(&root.definition().key, it));
        let holder = holder.transpose().map_err(unreadable)?.flatten();
        let first = root.imported().map(|it| self.reader.imported(&it.source, &it.id));
        let stored = engine::StoredFamily {
            partitions,
            last_sequence: self.reader.next_sequence().map_err(unreadable)?.saturating_sub(1),
            readable: Some(digest_of_line(&mut line)),
            files: self.files(&mut members)?,
            start_digest: holder.filter(|it| it.instance == root.key()).map(|it| it.digest),
            import_digest: first.transpose().map_err(unreadable)?.flatten().map(|it| it.digest),
            members,
        };
        let (line, stored) = (line.to_string(), BASE64_STANDARD.encode(stored.encode()));
        let inner = &line[1..line.len() - 1];
        Ok(format!(r#"{{"type":"instance",{inner},"stored":"{stored}"}}"#))
    }

    /// The versions that these facts name, with the digests of their files.
    fn files(&self, members: &mut [MemberFacts]) -> Answered<Vec<(DefinitionRef, Digest)>> {
        let (mut named, mut files) = (BTreeSet::new(), Vec::new());
        for member in members {
            member.visit_versions(|key, version| {
                named.insert(DefinitionRef { key: key.into(), version: *version });
            });
        }
        for it in named {
            let row = self.reader.definition(&it.key, it.version).map_err(unreadable)?;
            files.extend(row.map(|row| (it, row.digest)));
        }
        Ok(files)
    }
}

/// The imported instances that had an id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FindOldId {
    pub id: String,
    pub source: Option<String>,
}

impl Query for FindOldId {
    type Answer = Vec<OldName>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::<Self>::All(|_, parts| {
            let mut all: Self::Answer = answers(parts).flatten().collect();
            all.sort_by(|one, other| one.source.cmp(&other.source));
            all
        })
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let found = match &self.source {
            Some(source) => on.reader.imported(source, &self.id).map(Vec::from_iter),
            None => on.reader.imported_from_any(&self.id),
        };
        found.map_err(unreadable)
    }
}

/// What all partitions have of the instances of an import. A line that was changed may belong to
/// another partition than the first time.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FindArrived {
    pub source: String,
    pub sought: Vec<SoughtInstance>,
}

/// An instance of an import.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SoughtInstance {
    /// Its old id.
    pub id: String,
    /// Its definition key.
    pub definition: String,
    /// Its business key, if somebody asks who has that.
    pub business_key: Option<String>,
    /// Its key and the time of its start, if it is from Quorate.
    pub own: Option<(Key, Millis)>,
}

/// What is here of it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Arrived {
    /// What an earlier import has made of it.
    pub imported: Option<OldName>,
    /// Its revision, if it is here under its own key, as after a restore.
    pub revision: Option<u64>,
    /// True if its own key was given out here.
    pub is_key_used: bool,
    /// The instance that has its business key.
    pub holder: Option<Key>,
}

impl Query for FindArrived {
    /// By place in `sought`.
    type Answer = BTreeMap<usize, Arrived>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::<Self>::All(|_, parts| {
            let mut all = BTreeMap::<usize, Arrived>::new();
            for (place, found) in answers(parts).flatten() {
                let both = all.entry(place).or_default();
                both.imported = both.imported.take().or(found.imported);
                both.revision = both.revision.or(found.revision);
                both.is_key_used |= found.is_key_used;
                both.holder = both.holder.or(found.holder);
            }
            all
        })
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let mut all = BTreeMap::<usize, Arrived>::new();
        for (place, it) in self.sought.iter().enumerate() {
            let imported = on.reader.imported(&self.source, &it.id).map_err(unreadable)?;
            let mut found = Arrived { imported, ..Arrived::default() };
            if let Some((key, at)) = it.own.filter(|it| it.0.partition() == on.reader.partition()) {
                let here = on.reader.instance(key).map_err(unreadable)?;
                let is_same = |here: &Arc<Instance>| {
                    here.started_at() == at && *here.definition().key == *it.definition
                };
                found.revision = here.filter(is_same).map(|it| it.revision());
                let next = on.reader.next_sequence().map_err(unreadable)?;
                found.is_key_used = key.sequence() < next
                    && !on.reader.is_reserved(&self.source, key.sequence()).map_err(unreadable)?;
            }
            if let Some(key) = &it.business_key {
                let row = on.reader.business_key(&it.definition, key).map_err(unreadable)?;
                found.holder = row.filter(|it| it.freed.is_none()).map(|it| it.instance);
            }
            all.extend((found != Arrived::default()).then_some((place, found)));
        }
        Ok(all)
    }
}
