//! Writes the rows of an old partition into a new store, as ordinary records.
//!
//! Each step keeps its index of the log, so positions in the feed stay true. The result follows from the
//! old rows alone, wherever they were kept: the nodes of a cluster must get the very same.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use engine::mailbox::{Address, MailFact, MailboxBatch};
use engine::{
    Applied, Batch, DefinitionRef, DefinitionRow, Deploy, DirectoryChange, Instance, Key, Millis,
    Model, Record, Reply, Request,
};
use raft_store::{Payload, StateMachine, StateReader};
use serde_json::Value;
use uuid::Uuid;

use super::compare::compare;
use super::facts::NewStep;
use super::rows::{OldRows, business_key, key, last_number, table, version_key};
use super::schema::{bytes, decode, number, today};
use super::{Reason, Tally, digest_of, files};

/// Rows are collected until their record has so many bytes.
const RECORD_BYTES: usize = 1024 * 1024;
/// Most compiled definitions that are kept.
const MODELS_MAX: usize = 256;
/// How long a repeat of an old request is noticed, as it was in the old program.
const REQUESTS_KEPT_MS: u64 = 24 * 60 * 60 * 1_000;

/// One partition of the new store.
pub(super) struct NewPartition<'a> {
    machine: StateMachine,
    reader: StateReader,
    tally: &'a mut Tally,
    models: BTreeMap<DefinitionRef, Model>,
    /// The index of the next records.
    index: u64,
    /// The time of the newest step.
    now: Millis,
}

impl<'a> NewPartition<'a> {
    /// Writes all rows of `own`, and the definitions and the directory of partition 0, which has decided them.
    pub(super) fn fill(
        machine: StateMachine,
        (first, own): (&OldRows<'_>, &OldRows<'_>),
        tally: &'a mut Tally,
    ) -> Result<(), Reason> {
        let (reader, models) = (machine.reader(), BTreeMap::new());
        let mut new = Self { machine, reader, tally, models, index: 1, now: Millis(0) };
        new.apply(Payload::raising(engine::LEVEL))?;
        first.each(table::DEFINITION, |_, row| new.definition(first, row))?;
        new.directory(first)?;
        own.each(table::FEED, |key, row| {
            let row = decode("FeedRow", row)?;
            new.index = last_number(key);
            let written = catch_unwind(AssertUnwindSafe(|| new.step(own, &row)));
            let written = written.unwrap_or_else(|_| Err("its facts do not fit together".into()));
            written.map_err(|why| format!("instance {}: {why}", row["instance"]))
        })?;
        own.each(table::INSTANCE, |key, _| {
            let key = Key(last_number(key));
            let found = new.reader.runs(key).map_err(|it| it.to_string())?;
            found.map(drop).ok_or_else(|| format!("instance {key}: its facts are missing"))
        })?;
        new.mailbox(own)
    }

    fn is_first(&self) -> bool {
        self.reader.partition().0 == 0
    }

    fn apply(&mut self, payload: Payload) -> Result<(), Reason> {
        self.tally.digest = Uuid::new_v5(&self.tally.digest, &payload.0);
        let answers = self.machine.apply_alone(self.index, payload).map_err(|it| it.to_string())?;
        let refusal = answers.iter().find(|it| !matches!(it, Applied::Done { .. }));
        refusal.map_or(Ok(()), |it| Err(format!("the new store has refused a record: {it:?}")))
    }

    fn put(&mut self, record: &Record) -> Result<(), Reason> {
        self.apply(Payload::of(record).map_err(|it| it.to_string())?)
    }

    fn definition(&mut self, old: &OldRows<'_>, row: &[u8]) -> Result<(), Reason> {
        let row = decode("DefinitionRow", row)?;
        let file = old.bytes(&version_key(table::FILE, &row))?;
        let mut row: DefinitionRow = today(&row)?;
        let name = format!("{} version {}", row.key, row.version);
        let mut file = file.ok_or_else(|| format!("{name}: its file is missing"))?;
        if !row.key.starts_with("decision:") {
            let changes = files::mend(&mut file).map_err(|why| format!("{name}: {why}"))?;
            for change in changes.iter().filter(|_| self.reader.partition().0 == 0) {
                self.tally.notice(format!("{name}: {change}"));
            }
        }
        // A digest of this kind marks a file whose tasks take any word.
        row.digest = digest_of(&file);
        self.tally.versions += u64::from(self.is_first());
        let definitions = vec![(row.key.clone(), row.version)];
        let (now, files) = (row.deployed_at, BTreeMap::from([(row.digest, file)]));
        self.put(&Record::Deploy(Deploy { now, files, definitions: vec![row] }))?;
        self.put(&Record::Distributed { definitions })
    }

    /// Facts name revisions of the directory, so empty changes follow until it has its old one.
    fn directory(&mut self, old: &OldRows<'_>) -> Result<(), Reason> {
        let calendar = old.get(&[table::CALENDAR], "Calendar")?.as_ref().map(today).transpose()?;
        let mut change = DirectoryChange { calendar, ..no_change(1) };
        let mut size = 0;
        for table in [table::DEPARTMENT, table::PERSON] {
            old.each(table, |_, row| {
                if size >= RECORD_BYTES {
                    size = self.change_directory(&mut change).map(|()| 0)?;
                }
                size += row.len();
                match table {
                    table::PERSON => change.people.push(today(&decode("PersonRow", row)?)?),
                    _ => change.departments.push(today(&decode("DepartmentRow", row)?)?),
                }
                Ok(())
            })?;
        }
        let revision = number(&old.get(&[table::DIRECTORY], "n")?.unwrap_or_default());
        while change.revision <= revision || change.rows() > 0 {
            self.change_directory(&mut change)?;
        }
        Ok(())
    }

    /// Writes a change, and makes it the next, empty one.
    fn change_directory(&mut self, change: &mut DirectoryChange) -> Result<(), Reason> {
        let revision = change.revision;
        self.put(&Record::Directory(std::mem::replace(change, no_change(revision + 1))))?;
        self.put(&Record::DirectoryDistributed { revision })
    }

    fn step(&mut self, old: &OldRows<'_>, row: &Value) -> Result<(), Reason> {
        let (instance, last) = (Key(number(&row["instance"])), number(&row["last"]));
        let history = |revision| key(table::HISTORY, &[], &[instance.0, revision]);
        let (mut now, mut facts) = (Millis(0), Vec::new());
        for revision in number(&row["first"])..=last {
            let mut row = old.needed(&history(revision), "HistoryRow")?;
            now = today(&row["at"])?;
            facts.push(row["event"].take());
        }
        let first = facts.first().ok_or("a step has no facts")?;
        let start = first.get("Instance.Started").or(first.get("Instance.Started.called"));
        let before = match start {
            Some(_) => Instance::unborn(instance),
            None => self.instance(instance)?,
        };
        let definition = start.map(|it| today(&it["definition"])).transpose()?;
        let caller = start.and_then(|it| it["parent"]["instance"].as_u64());
        let root = caller.map(|it| self.instance(Key(it))).transpose()?.map(|it| it.family());
        let model = model(
            &mut self.models,
            &self.reader,
            definition.unwrap_or_else(|| before.definition().clone()),
        )?;
        let mut step = NewStep::of(model, &before, (now, &facts), root)?;
        if old.stored(&history(last + 1))?.is_none() && old.stored(&history(last))?.is_some() {
            let stored = old.needed(&key(table::INSTANCE, &[], &[instance.0]), "Instance")?;
            compare(stored, &step.after)?;
            self.tally.compared += 1;
        }
        if old.bytes(&history(last + 1))?.is_none() {
            let fact = |revision| Ok(old.needed(&history(revision), "HistoryRow")?["event"].take());
            for node in step.fill_votes(now, || (1..=last).map(fact).collect())? {
                self.tally.notice(format!("instance {instance}: {node} asks all its voters again"));
            }
            if let Err(why) = step.check_work_under_way() {
                self.tally.unfinished.push(format!("instance {instance}: {why}"));
            } else {
                for notice in step.end()? {
                    self.tally.notice(format!("instance {instance}: it went on although {notice}"));
                }
            }
            self.tally.instances += 1;
            self.tally.running += u64::from(step.after.outcome().is_none());
        }
        let holder = business_key(first).map(|it| old.needed(&it, "BusinessKeyRow")).transpose()?;
        let start_digest = holder.map(|it| today(&it["digest"])).transpose()?;
        let (base_revision, events) = (before.revision(), step.events);
        self.now = self.now.max(now);
        let batch = Batch { instance, base_revision, now, events, request: None, start_digest };
        self.put(&Record::Batch(batch))
    }

    fn instance(&self, key: Key) -> Result<Instance, Reason> {
        let found = self.reader.instance(key).map_err(|it| it.to_string())?;
        Ok(found.ok_or_else(|| format!("the start of {key} is missing"))?.as_ref().clone())
    }

    /// Messages keep their numbers, because the request ids of their deliveries are made of these.
    fn mailbox(&mut self, old: &OldRows<'_>) -> Result<(), Reason> {
        let own = old.get(&[table::MAILBOX], "MailboxRow")?.unwrap_or_default();
        let (now, last_number) = (self.now, number(&own["last_number"]));
        let (facts, requests) = (Vec::new(), Vec::new());
        let mut batch = MailboxBatch { base_revision: 0, now, last_number, facts, requests };
        let mut size = 0;
        for table in [table::WAITING, table::MAIL, table::SIGNAL, table::SCHEDULE, table::REQUEST] {
            old.each(table, |key, row| {
                if size >= RECORD_BYTES {
                    size = self.post(&mut batch).map(|()| 0)?;
                }
                if table == table::REQUEST {
                    size += row.len();
                    batch.requests.push(request(key, row)?);
                    self.tally.requests += 1;
                } else {
                    let fact = mail_fact(old, key, row)?;
                    size += engine::stored_bytes(&fact);
                    batch.facts.push(fact);
                    self.tally.messages += u64::from(table == table::MAIL);
                }
                Ok(())
            })?;
        }
        self.post(&mut batch)
    }

    /// Writes a batch behind all steps, and makes it the next, empty one.
    fn post(&mut self, batch: &mut MailboxBatch) -> Result<(), Reason> {
        let (base_revision, facts, requests) = (batch.base_revision + 1, Vec::new(), Vec::new());
        let next = MailboxBatch { base_revision, facts, requests, ..*batch };
        self.index += 1;
        self.put(&Record::Mailbox(std::mem::replace(batch, next)))
    }
}

fn no_change(revision: u64) -> DirectoryChange {
    DirectoryChange {
        now: Millis(0),
        revision,
        people: Vec::new(),
        departments: Vec::new(),
        removed_people: Vec::new(),
        forgotten_people: Vec::new(),
        removed_departments: Vec::new(),
        calendar: None,
        handlers: Vec::new(),
    }
}

/// The model of a definition that the new store has.
fn model<'m>(
    known: &'m mut BTreeMap<DefinitionRef, Model>,
    reader: &StateReader,
    definition: DefinitionRef,
) -> Result<&'m Model, Reason> {
    if !known.contains_key(&definition) {
        let DefinitionRef { key, version } = &definition;
        let missing = || {
            format!(
                "{key} version {version} is missing; add the folders of the other nodes with --with"
            )
        };
        let row = reader.definition(key, *version).map_err(|it| it.to_string())?;
        let file = reader.file(row.ok_or_else(missing)?.digest).map_err(|it| it.to_string())?;
        let all = files::compile(&file.unwrap_or_default()).map_err(|it| it.message)?;
        let model = all.into_iter().find(|it| it.definition().key == **key).ok_or_else(missing)?;
        if known.len() == MODELS_MAX {
            known.clear();
        }
        known.insert(definition.clone(), model);
    }
    Ok(&known[&definition])
}

fn mail_fact(old: &OldRows<'_>, row_key: &[u8], row: &[u8]) -> Result<MailFact, Reason> {
    let at = || address(&row_key[1..]).ok_or("the address of a message is damaged");
    Ok(match row_key[0] {
        table::WAITING => MailFact::Waits { at: at()?, waiting: today(&decode("Waiting", row)?)? },
        table::MAIL => {
            let variables =
                old.needed(&key(table::MAIL_VARIABLES, &[], &[last_number(row_key)]), "Vars")?;
            let (mail, variables) = (today(&decode("Mail", row)?)?, today(&variables)?);
            MailFact::Kept { at: at()?, mail, variables }
        }
        table::SIGNAL => MailFact::SignalCame(today(&decode("SignalRow", row)?)?),
        _ => MailFact::Scheduled(today(&decode("ScheduleRow", row)?)?),
    })
}

fn address(mut key: &[u8]) -> Option<Address> {
    let mut text = || {
        let length = u32::from_be_bytes(key.split_off(..4)?.try_into().ok()?);
        Some(str::from_utf8(key.split_off(..length as usize)?).ok()?.into())
    };
    Some(Address { name: text()?, key: text()? })
}

/// A request keeps its digest. See [`super::digest_of_command`].
fn request(key: &[u8], row: &[u8]) -> Result<Request, Reason> {
    let id = Uuid::from_slice(&key[1..]).map_err(|_| "the id of a request is damaged")?;
    let row = decode("RequestRow", row)?;
    let mut reply = bytes(&row["reply"]);
    // The answers of a mailbox are stored as they were.
    if decode("MailReply", &reply).is_err() {
        reply = raft_store::encode(&reply_of(&reply)?);
    }
    Ok(Request { id, digest: today(&row["digest"])?, reply, kept_ms: REQUESTS_KEPT_MS })
}

fn reply_of(stored: &[u8]) -> Result<Reply, Reason> {
    let mut reply: Reply = today(&decode("Reply", stored)?)?;
    let standing = &mut reply.standing;
    standing.incident_count = u32::try_from(standing.incidents.len()).unwrap_or(u32::MAX);
    let of_outcome = standing.outcome.iter_mut().filter_map(|it| it.last.as_mut());
    for it in standing.decisions.iter_mut().chain(&mut standing.last_transition).chain(of_outcome) {
        it.changed = it.version;
    }
    Ok(reply)
}
