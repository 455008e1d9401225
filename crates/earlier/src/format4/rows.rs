//! The rows of one partition of format 4, as the old program would have them after its next start.
//!
//! Its state has no WAL, so the newest acknowledged records are only in its log. They are applied here,
//! in memory. The old program flushed its state after 24 MiB, which limits how many they are.

use std::collections::BTreeMap;

use engine::Partition;
use rocksdb::{DB, Direction, IteratorMode};
use serde_json::{Value, json};
use uuid::Uuid;

use super::Reason;
use super::schema::{bytes, decode, encode, list, number, text, today, variant};

/// The byte behind the partition in a key. The other tables follow from these.
pub(super) mod table {
    pub(crate) const APPLIED: u8 = 0x01;
    pub(crate) const MEMBERSHIP: u8 = 0x02;
    pub(crate) const INSTALLING: u8 = 0x04;
    pub(crate) const DEFINITION: u8 = 0x10;
    pub(crate) const FILE: u8 = 0x12;
    pub(crate) const DIRECTORY: u8 = 0x14;
    pub(crate) const PERSON: u8 = 0x15;
    pub(crate) const DEPARTMENT: u8 = 0x16;
    pub(crate) const CALENDAR: u8 = 0x18;
    pub(crate) const INSTANCE: u8 = 0x20;
    pub(crate) const BUSINESS_KEY: u8 = 0x22;
    pub(crate) const HISTORY: u8 = 0x23;
    pub(crate) const REQUEST: u8 = 0x24;
    pub(crate) const REQUEST_BY_TIME: u8 = 0x25;
    pub(crate) const FEED: u8 = 0x26;
    pub(crate) const MAILBOX: u8 = 0x40;
    pub(crate) const WAITING: u8 = 0x41;
    pub(crate) const MAIL: u8 = 0x42;
    pub(crate) const MAIL_VARIABLES: u8 = 0x43;
    pub(crate) const SIGNAL: u8 = 0x46;
    pub(crate) const SCHEDULE: u8 = 0x47;
}

/// Each record removed so many requests that were so old.
const REQUESTS_REMOVED_MAX: usize = 4;
const REQUESTS_KEPT_MS: u64 = 24 * 60 * 60 * 1_000;

/// The key of a row, without its partition: texts stand behind their length, and numbers follow them.
pub(super) fn key(table: u8, texts: &[&Value], numbers: &[u64]) -> Vec<u8> {
    let mut key = vec![table];
    for it in texts.iter().map(|it| text(it)) {
        key.extend(&(it.len() as u64).to_be_bytes()[4..]);
        key.extend(it.as_bytes());
    }
    key.extend(numbers.iter().flat_map(|it| it.to_be_bytes()));
    key
}

/// The key of a version of a definition, or of its file.
pub(super) fn version_key(table: u8, row: &Value) -> Vec<u8> {
    [&key(table, &[&row["key"]], &[])[..], &number(&row["version"]).to_be_bytes()[4..]].concat()
}

/// The key of the business key that a fact takes, if it is such a start.
pub(super) fn business_key(fact: &Value) -> Option<Vec<u8>> {
    let start = fact.get("Instance.Started").filter(|it| it["business_key"].is_string())?;
    Some(key(table::BUSINESS_KEY, &[&start["definition"]["key"], &start["business_key"]], &[]))
}

/// The number in the last eight bytes of a key.
pub(super) fn last_number(key: &[u8]) -> u64 {
    key.last_chunk().copied().map_or(0, u64::from_be_bytes)
}

pub(super) struct OldRows<'a> {
    db: &'a DB,
    partition: Partition,
    /// What the log has changed. None stands for a row that is removed.
    changed: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// No request is older than this.
    oldest_request_ms: u64,
}

impl<'a> OldRows<'a> {
    pub(super) fn of(db: &'a DB, partition: Partition) -> Self {
        Self { db, partition, changed: BTreeMap::new(), oldest_request_ms: 0 }
    }

    /// A row as the state has it, without the changes of the log.
    pub(super) fn stored(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Reason> {
        Ok(self.db.get([&self.partition.0.to_be_bytes(), key].concat())?)
    }

    pub(super) fn bytes(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Reason> {
        self.changed.get(key).map_or_else(|| self.stored(key), |it| Ok(it.clone()))
    }

    pub(super) fn get(&self, key: &[u8], of: &'static str) -> Result<Option<Value>, Reason> {
        self.bytes(key)?.map(|it| decode(of, &it)).transpose()
    }

    /// A row that another one names.
    pub(super) fn needed(&self, key: &[u8], of: &'static str) -> Result<Value, Reason> {
        self.get(key, of)?.ok_or_else(|| format!("a stored {of} is missing"))
    }

    /// Gives each row of a table with its key, in the order of the keys.
    pub(super) fn each(
        &self,
        table: u8,
        mut each: impl FnMut(&[u8], &[u8]) -> Result<(), Reason>,
    ) -> Result<(), Reason> {
        self.scan(&[table], |key, row| each(key, row).map(|()| true))
    }

    /// The same from a key on, as long as `goes_on` says so.
    fn scan(
        &self,
        from: &[u8],
        mut goes_on: impl FnMut(&[u8], &[u8]) -> Result<bool, Reason>,
    ) -> Result<(), Reason> {
        let start = [&self.partition.0.to_be_bytes(), from].concat();
        let mut stored = self.db.iterator(IteratorMode::From(&start, Direction::Forward));
        let mut next_stored = || {
            let row = stored.next().transpose();
            row.map(|it| it.filter(|(key, _)| key.starts_with(&start[..3])))
        };
        let mut changed = self.changed.range(from.to_vec()..vec![from[0] + 1]).peekable();
        loop {
            let row = next_stored()?;
            let key = row.as_ref().map(|(key, _)| &key[2..]);
            while let Some((key, new)) = changed.next_if(|it| key.is_none_or(|key| **it.0 <= *key))
            {
                if !new.as_ref().map_or(Ok(true), |it| goes_on(key, it))? {
                    return Ok(());
                }
            }
            let Some((key, (_, value))) = key.zip(row.as_ref()) else { return Ok(()) };
            if !self.changed.contains_key(key) && !goes_on(key, value)? {
                return Ok(());
            }
        }
    }

    /// Applies the record at an index of the log, unless the old program would have refused it.
    pub(super) fn apply(&mut self, index: u64, record: &Value) -> Result<(), Reason> {
        match variant(record) {
            ("Batch", step) => self.apply_step(index, step),
            ("Deploy", deploy) => list(&deploy["definitions"]).iter().try_for_each(|row| {
                let key = version_key(table::DEFINITION, row);
                if self.bytes(&key)?.is_none() {
                    self.changed.insert(version_key(table::FILE, row), Some(bytes(&row["xml"])));
                    self.put(key, "DefinitionRow", row);
                }
                Ok(())
            }),
            ("Mailbox", batch) => self.apply_mail(batch),
            ("Directory", change) => self.apply_directory(change),
            // The upgrade gives every partition all that partition 0 has.
            _ => Ok(()),
        }
    }

    fn apply_step(&mut self, index: u64, step: &Value) -> Result<(), Reason> {
        let (instance, base) = (number(&step["instance"]), number(&step["base_revision"]));
        let (facts, request) = (list(&step["events"]), Some(&step["request"]));
        let request = request.filter(|it| !it.is_null());
        let history = |revision| key(table::HISTORY, &[], &[instance, revision]);
        let has = |key: Option<Vec<u8>>| key.map_or(Ok(None), |it| self.bytes(&it));
        let unique = facts.first().and_then(business_key);
        if engine::Key(instance).partition() != self.partition
            || has(request.map(request_key).transpose()?)?.is_some()
            || has(unique.clone())?.is_some()
            || has(Some(history(base + 1)))?.is_some()
            || (base > 0 && has(Some(history(base)))?.is_none())
        {
            return Ok(());
        }
        for (revision, fact) in (base + 1..).zip(facts) {
            self.put(history(revision), "HistoryRow", &json!({"at": step["now"], "event": fact}));
        }
        if !facts.is_empty() {
            let (first, last) = (base + 1, base + facts.len() as u64);
            let row = json!({"instance": instance, "definition": "", "first": first, "last": last});
            self.put(key(table::FEED, &[], &[index]), "FeedRow", &row);
        }
        if let Some(key) = unique {
            let digest = today::<Option<Uuid>>(&step["start_digest"])?.unwrap_or_default();
            self.put(key, "BusinessKeyRow", &json!({"instance": instance, "digest": digest}));
        }
        self.note_requests(number(&step["now"]), request)
    }

    fn apply_mail(&mut self, batch: &Value) -> Result<(), Reason> {
        let before = self.get(&[table::MAILBOX], "MailboxRow")?.unwrap_or_default();
        let revision = number(&before["revision"]);
        if revision != number(&batch["base_revision"]) {
            return Ok(());
        }
        for (name, fact) in list(&batch["facts"]).iter().map(variant) {
            let row = fact.get("waiting").or(fact.get("mail")).unwrap_or(fact);
            let (at, number) =
                ([&fact["at"]["name"], &fact["at"]["key"]], [number(&row["number"])]);
            let (waiting, mail) =
                (key(table::WAITING, &at, &number), key(table::MAIL, &at, &number));
            let (variables, signal) =
                (key(table::MAIL_VARIABLES, &[], &number), key(table::SIGNAL, &[], &number));
            match name {
                "Waits" => self.put(waiting, "Waiting", row),
                "WaitEnded" => self.remove(waiting),
                "Kept" => {
                    self.put(mail, "Mail", row);
                    self.put(variables, "Vars", &fact["variables"]);
                }
                "Changed" => self.put(mail, "Mail", row),
                "Dropped" => [mail, variables].into_iter().for_each(|it| self.remove(it)),
                "SignalCame" => self.put(signal, "SignalRow", row),
                "SignalDone" => self.remove(signal),
                _ => self.put(key(table::SCHEDULE, &[&row["definition"]], &[]), "ScheduleRow", row),
            }
        }
        let last_number = number(&before["last_number"]).max(number(&batch["last_number"]));
        let after = json!({"revision": revision + 1, "last_number": last_number});
        self.put(vec![table::MAILBOX], "MailboxRow", &after);
        self.note_requests(number(&batch["now"]), list(&batch["requests"]))
    }

    fn apply_directory(&mut self, change: &Value) -> Result<(), Reason> {
        let revision = self.get(&[table::DIRECTORY], "n")?.unwrap_or_default();
        if number(&revision) + 1 != number(&change["revision"]) {
            return Ok(());
        }
        for (table, of, written, removed) in [
            (table::PERSON, "PersonRow", "people", "removed_people"),
            (table::DEPARTMENT, "DepartmentRow", "departments", "removed_departments"),
        ] {
            for id in list(&change[removed]) {
                self.remove(key(table, &[id], &[]));
            }
            for row in list(&change[written]) {
                self.put(key(table, &[&row[0]], &[]), of, row);
            }
        }
        if !change["calendar"].is_null() {
            self.put(vec![table::CALENDAR], "Calendar", &change["calendar"]);
        }
        self.put(vec![table::DIRECTORY], "n", &change["revision"]);
        Ok(())
    }

    /// Removes some old requests, and adds those of a record. An id that was removed may come again.
    fn note_requests<'v>(
        &mut self,
        now: u64,
        requests: impl IntoIterator<Item = &'v Value>,
    ) -> Result<(), Reason> {
        let by_time = |at| key(table::REQUEST_BY_TIME, &[], &[at]);
        let (kept_from, mut old) = (now.saturating_sub(REQUESTS_KEPT_MS), Vec::new());
        if self.oldest_request_ms < kept_from {
            let mut oldest_ms = u64::MAX;
            self.scan(&by_time(self.oldest_request_ms), |key, _| {
                oldest_ms = last_number(key.get(..9).ok_or("a row of requests has a short key")?);
                let goes = oldest_ms < kept_from && old.len() < REQUESTS_REMOVED_MAX;
                old.extend(goes.then(|| key.to_vec()));
                Ok(goes)
            })?;
            self.oldest_request_ms = oldest_ms;
        }
        for key in old {
            self.remove([&[table::REQUEST], &key[9..]].concat());
            self.remove(key);
        }
        for request in requests {
            let key = request_key(request)?;
            self.changed.insert([&by_time(now), &key[1..]].concat(), Some(Vec::new()));
            self.put(key, "RequestRow", request);
            self.oldest_request_ms = self.oldest_request_ms.min(now);
        }
        Ok(())
    }

    fn put(&mut self, key: Vec<u8>, of: &'static str, row: &Value) {
        self.changed.insert(key, Some(encode(of, row).expect("it was read by the same types")));
    }

    fn remove(&mut self, key: Vec<u8>) {
        self.changed.insert(key, None);
    }
}

fn request_key(request: &Value) -> Result<Vec<u8>, Reason> {
    Ok([&[table::REQUEST][..], today::<Uuid>(&request["id"])?.as_bytes()].concat())
}
