//! Applies the frozen facts of the engine and the frozen records, and says which rows come of them.
//!
//! Replicas of two releases compare their checksums. So at one level, the same entries must lead to the very
//! same rows, and not only to rows that can be read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use engine::{
    Batch, DraftChange, Event, GrowthChange, ImportChange, InstanceEvent, KeptChange, Key, Millis,
    NumberSeries, Partition, ProcessDraft, Record, Request, TaskEvent, UploadRoom,
};
use openraft::EntryPayload;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::testing::log_id;
use raft_store::{
    Entry, Identity, Membership, Options, Payload, Peer, Store, TypeConfig, Vote, decode,
    finished_of, testing,
};
use uuid::Uuid;

use super::{hex, path, unhex};

const PARTITION: Partition = Partition(0);
/// Tables that are not frozen: a checkpoint of another layout is ignored, and the note of an installation is
/// only the name of a file.
const NOT_FROZEN: [u8; 2] = [0x28, 0x04];

/// A store, and the entries that it has applied.
struct Replica {
    store: Store,
    entries: Vec<Entry>,
    folder: tempfile::TempDir,
}

/// The first row of each table.
type Firsts = BTreeMap<u8, String>;

fn open(folder: &Path) -> Store {
    let identity = Identity { cluster: "frozen".into(), node: 1, partitions: 1 };
    Store::open(folder, &identity, Arc::new(|reason| panic!("{reason}")), &Options::default())
        .unwrap()
}

impl Replica {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = open(folder.path());
        Self { store, entries: Vec::new(), folder }
    }

    async fn apply(&mut self, payload: Carried, firsts: &mut Firsts) {
        let log_id = log_id::<TypeConfig>(1, 1, self.entries.len() as u64);
        let entry = [Entry { log_id, payload }];
        self.apply_all(&entry).await;
        self.entries.extend(entry);
        let [_, state] = testing::rows(&self.store);
        for (key, value) in state.iter().filter(|it| !NOT_FROZEN.contains(&it.0[2])) {
            firsts.entry(key[2]).or_insert_with(|| format!("row {} {}", hex(key), hex(value)));
        }
    }

    async fn apply_all(&self, entries: &[Entry]) {
        let entries = Vec::from_iter(entries.iter().map(|it| Ok((it.clone(), None))));
        testing::forgetful(&self.store, PARTITION)
            .apply(futures::stream::iter(entries))
            .await
            .unwrap();
    }

    fn checksum(&self) -> u64 {
        self.store.reader(PARTITION).marks().last().unwrap().checksum
    }
}

type Carried = EntryPayload<Payload, Membership>;

fn carrying(record: &Record) -> Carried {
    EntryPayload::Normal(Payload::of(record).unwrap())
}

/// The checksum of each history, the first row of each table, and the rows of a log.
pub(super) async fn written(records: Vec<Record>) -> Vec<String> {
    let (mut lines, mut firsts, mut all) = (Vec::new(), Firsts::new(), Vec::new());
    for file in ["events.txt", "dispatches.txt", "mending.txt"] {
        let text = std::fs::read_to_string(path("crates/engine/tests/frozen").join(file)).unwrap();
        let facts = Vec::from_iter(text.lines().map(|it| it.split_once(' ').unwrap()));
        for (number, history) in
            facts.split(|it| it.0 == "=").filter(|it| !it.is_empty()).enumerate()
        {
            let events = history.iter().map(|it| decode(&unhex(&format!("01{}", it.1))).unwrap());
            let events: Vec<Event> = events.collect();
            let checksum = of_history(Replica::new(), events.clone(), &mut firsts).await;
            all.push(events);
            lines.push(format!("history {file} {number} {checksum:016x}"));
        }
    }
    lines.extend(of_records(records, &mut firsts).await);
    lines.push(of_level_2(all, &mut firsts).await);
    lines.push(of_import(&mut firsts).await);
    lines.push(of_growth(&mut firsts).await);
    let source = std::fs::read_to_string(path("raft-store/src/keys.rs")).unwrap();
    let tables = source.lines().filter(|it| it.starts_with("    pub(crate) const "));
    let number = |it: &&str| unhex(it.split_once("0x").unwrap().1.trim_end_matches(';'))[0];
    let missing =
        tables.filter(|it| !firsts.contains_key(&number(it)) && !NOT_FROZEN.contains(&number(it)));
    assert_eq!(Vec::from_iter(missing), [""; 0], "every table gets a row here");
    lines.extend(firsts.into_values());
    lines
}

/// Draws a number and applies a history with a decision, at the level at which these have rows of their own.
async fn of_level_2(histories: Vec<Vec<Event>>, firsts: &mut Firsts) -> String {
    let mut replica = Replica::new();
    replica.apply(EntryPayload::Normal(Payload::raising(2)), firsts).await;
    let series = NumberSeries { beginning: "BX-".into(), digits: 4 };
    replica.apply(carrying(&Record::Number(series)), firsts).await;
    let is_vote = |event: &Event| match event {
        Event::Task(TaskEvent::Decided(it)) => it.is_vote && it.by.is_some(),
        Event::Task(TaskEvent::ItemChanged(it)) => {
            it.by.is_some() && matches!(it.change, engine::ItemChange::Decided { .. })
        }
        _ => false,
    };
    let history = histories.into_iter().find(|it| it.iter().any(is_vote)).unwrap();
    format!("level 2 {:016x}", of_history(replica, history, firsts).await)
}

/// Applies the records of an import.
async fn of_import(firsts: &mut Firsts) -> String {
    let mut replica = Replica::new();
    replica.apply(EntryPayload::Normal(Payload::raising(2)), firsts).await;
    let (key, at, source, id) = (Key::instance_of(PARTITION, 1), Millis(1), "old", "7");
    let definition = engine::DefinitionRef { key: "leave".into(), version: 1 };
    let business_key = Some("key".into());
    let events = vec![
        engine::InstanceStarted {
            key,
            definition,
            business_key,
            initiator: None,
            parent: None,
            at,
        }
        .into(),
        engine::InstanceImported { source: source.into(), id: id.into(), by: "ada".into(), at }
            .into(),
    ];
    let family = engine::FamilyRecord {
        members: vec![engine::MemberFacts { key, steps: vec![(at, events)] }],
        names: vec![engine::OldName {
            source: source.into(),
            id: id.into(),
            instance: key,
            digest: Uuid::max(),
        }],
        start_digest: Some(Uuid::nil()),
        last_sequence: 1,
    };
    for change in [
        ImportChange::Reserve { source: source.into(), after: 0, until: 3 },
        ImportChange::Family(Box::new(family)),
        ImportChange::Counters(vec![("BX-".into(), 9)]),
    ] {
        replica.apply(carrying(&Record::Import(change)), firsts).await;
    }
    format!("import {:016x}", replica.checksum())
}

/// Applies the records with which a cluster grows. The directory stays half copied.
async fn of_growth(firsts: &mut Firsts) -> String {
    let mut replica = Replica::new();
    replica.apply(EntryPayload::Normal(Payload::raising(2)), firsts).await;
    for change in [
        GrowthChange::Document { name: "layout".into(), revision: 1, json: "{}".into() },
        GrowthChange::Counts(vec![1, 2]),
        GrowthChange::Directory { revision: 1, number: 0, count: 2, rows: vec![7] },
    ] {
        replica.apply(carrying(&Record::Growth(change)), firsts).await;
    }
    format!("growth {:016x}", replica.checksum())
}

/// Makes a step of each fact, and removes the instance if it ends.
async fn of_history(mut replica: Replica, events: Vec<Event>, firsts: &mut Firsts) -> u64 {
    let instance = Key::instance_of(PARTITION, 1);
    for (revision, mut event) in (0..).zip(events) {
        if let Event::Instance(InstanceEvent::Started(it)) = &mut event {
            it.business_key.get_or_insert_with(|| "key".into());
        }
        let id = Uuid::from_u128(revision.into());
        let request = Some(Request { id, digest: Uuid::max(), reply: vec![7], kept_ms: 2_500 });
        let (now, events, start_digest) =
            (Millis(1_000 * revision), vec![event], Some(Uuid::max()));
        let step = Batch { instance, base_revision: revision, now, events, request, start_digest };
        replica.apply(carrying(&Record::Batch(step)), firsts).await;
    }
    let reader = replica.store.reader(PARTITION);
    if let Some(finished) = finished_of(&reader.instance(instance).unwrap().unwrap()) {
        while !reader.finished(None, 1).unwrap().is_empty() {
            replica.apply(carrying(&Record::Remove(finished.clone())), firsts).await;
        }
        assert_eq!(reader.usage().unwrap(), [], "the removal gives back what the steps took");
    }
    // The first replica has remembered nothing from one entry to the next. This one applies all at once.
    let hasty = Replica::new();
    hasty.apply_all(&replica.entries).await;
    assert_eq!(hasty.checksum(), replica.checksum(), "a cache or the grouping of entries counts");
    replica.checksum()
}

/// Applies a record of every kind, and writes all entries to the log.
async fn of_records(records: Vec<Record>, firsts: &mut Firsts) -> Vec<String> {
    let mut replica = Replica::new();
    let peers = BTreeMap::from([(1, Peer::default())]);
    let members = Membership::new(vec![BTreeSet::from([1])], peers).unwrap();
    replica.apply(EntryPayload::Membership(members), firsts).await;
    replica.apply(EntryPayload::Blank, firsts).await;
    replica.apply(EntryPayload::Normal(Payload::raising(1)), firsts).await;
    let (reader, mut begun) = (replica.store.reader(PARTITION), Default::default());
    for mut record in records.into_iter().filter(|it| !matches!(it, Record::Batch(_))) {
        // The numbers of a sample mean nothing, so it would be refused as it is.
        match &mut record {
            Record::Mailbox(it) => it.base_revision = reader.mailbox().unwrap().revision,
            Record::Directory(it) => it.revision = reader.directory().unwrap().revision + 1,
            Record::Kept(KeptChange::Begin(_, upload, room)) => {
                *room = UploadRoom { day: 1, day_bytes_max: 1 << 30, bytes_max: 1 << 30 };
                (upload.missing, upload.in_bucket) = (1, false);
                begun = (upload.digest.clone(), upload.id);
            }
            Record::Kept(KeptChange::Piece { of, number, .. }) => {
                (*of, *number) = (begun.clone(), 0)
            }
            Record::Kept(KeptChange::Draft(key, change)) => {
                *key = "drafted".into();
                fit(change, reader.kept(|it| it.process_draft(key)).unwrap());
            }
            _ => {}
        }
        replica.apply(carrying(&record), firsts).await;
    }
    let mut log = replica.store.group(PARTITION).0;
    log.blocking_append(replica.entries[..4].to_vec()).await.unwrap();
    log.purge(replica.entries[0].log_id).await.unwrap();
    log.save_vote(&Vote::new(2, 1)).await.unwrap();
    replica.store.remember(2, &replica.store.held()).unwrap();
    replica.store.note_copy(PARTITION, 3).unwrap();
    let [rows, _] = testing::rows(&replica.store);
    let rows = rows.iter().map(|(key, value)| format!("log {} {}", hex(key), hex(value)));
    let synced = hex(&std::fs::read(replica.folder.path().join("log-synced")).unwrap());
    rows.chain([format!("log-synced {synced}"), format!("records {:016x}", replica.checksum())])
        .collect()
}

/// Makes a sample fit the draft, so that a version is saved and published.
fn fit(change: &mut DraftChange, draft: ProcessDraft) {
    match change {
        DraftChange::Save { expected, .. } => *expected = draft.version(),
        DraftChange::Discard(expected) => *expected = 0,
        DraftChange::Ask(asked, rights) => {
            (asked.id, asked.draft_version) = (Uuid::from_u128(u128::MAX - 1), draft.version());
            (asked.withdrawn_by, asked.end, *rights) = (None, None, draft.rights);
            asked.expected.clear();
        }
        DraftChange::Publish { id, .. } => *id = Uuid::from_u128(u128::MAX - 1),
        _ => {}
    }
}
