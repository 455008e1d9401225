//! Growth: replicas that are given up and come back, new partitions, documents, and the directory in pieces.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use engine::{
    Applied, Calendar, Department, Directory, DirectoryEdit, GrowthChange, Millis, Partition,
    Person, Record,
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{RaftLogReader, RaftSnapshotBuilder};
use raft_store::{FaultPoint, Options, Payload, Snapshot, StateMachine, Store, Vote};

use crate::common::{
    P0, P1, append, apply, blank, copy, done, entry, id, identity, key, open, read, recorder, start,
};

const P2: Partition = Partition(2);

fn vote() -> Vote {
    Vote::new_committed(1, 1)
}

/// Writes and applies the entries of this range in partition 0. Each but entry 0 starts an instance.
async fn fill(store: &Store, range: std::ops::RangeInclusive<u64>) {
    let (mut log, mut machine) = store.group(P0);
    log.save_vote(&vote()).await.unwrap();
    for index in range {
        if index == 0 {
            append(&mut log, [blank(1, 0)]).await;
            continue;
        }
        let record = Record::Batch(start(index, Some(&format!("key-{index}")), &["bob"], index));
        log.save_committed(Some(id(1, index))).await.unwrap();
        append(&mut log, [entry(index, &record)]).await;
        apply(&mut machine, index, &record).await;
    }
}

async fn snapshot(store: &Store) -> Snapshot {
    let (_, mut machine) = store.group(P0);
    machine.get_snapshot_builder().await.build_snapshot().await.unwrap()
}

/// A store with 10 instances in partition 0, a snapshot of both partitions, and a log that is partly purged.
async fn holder(folder: &Path) -> Store {
    let store = open(folder);
    fill(&store, 0..=10).await;
    let (mut log, mut machine) = store.group(P1);
    append(&mut log, [blank(1, 0), blank(1, 1)]).await;
    apply(&mut machine, 1, &Record::Growth(GrowthChange::Counts(vec![2, 3]))).await;
    snapshot(&store).await;
    store.group(P0).0.purge(id(1, 4)).await.unwrap();
    store
}

/// Runs a check on the store, on what a crash would leave of it, and after a clean stop.
async fn at_every_start(store: Store, check: impl AsyncFn(&Store)) {
    let (folder, crashed) = (store.folder().to_owned(), tempfile::tempdir().unwrap());
    copy(&folder, crashed.path());
    check(&store).await;
    check(&open(crashed.path())).await;
    store.close().unwrap();
    check(&open(&folder)).await;
}

#[tokio::test]
async fn a_dropped_replica_leaves_no_rows_no_log_and_no_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let store = holder(folder.path()).await;
    let (reader, neighbour) = (store.reader(P0), store.all_rows(P1).unwrap());
    assert!(store.has_replica(P0) && reader.instance(key(7)).unwrap().is_some());
    assert!(store.drop_replica(P0, id(1, 12)).await.unwrap());
    assert!(reader.instance(key(7)).is_err(), "an old reader must not say that there is none");
    drop(reader);
    at_every_start(store, async |store| {
        assert!(!store.has_replica(P0));
        assert_eq!(store.all_rows(P0).unwrap(), [].into());
        let (mut log, mut machine) = store.group(P0);
        let state = log.get_log_state().await.unwrap();
        assert_eq!((state.last_purged_log_id, state.last_log_id), (None, None));
        assert_eq!(read(&mut log, 0..20).await, []);
        assert_eq!(log.read_committed().await.unwrap(), None);
        assert_eq!(machine.applied_state().await.unwrap(), Default::default());
        assert!(machine.get_current_snapshot().await.unwrap().is_none());
        assert_eq!(store.reader(P0).instance(key(7)).unwrap(), None);

        let (mut log, mut machine) = store.group(P1);
        assert_eq!(store.all_rows(P1).unwrap(), neighbour);
        assert_eq!(read(&mut log, 0..20).await, [id(1, 0), id(1, 1)]);
        assert!(machine.get_current_snapshot().await.unwrap().is_some());
    })
    .await;
}

#[tokio::test]
async fn a_dropped_replica_keeps_its_vote_and_a_floor_and_has_forgotten_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let store = holder(folder.path()).await;
    // The leader that proves the floor has never sent this node its entry.
    let (before, floor) = (store.held(), id(2, 12));
    assert!(store.may_support(P0, None));
    assert!(store.drop_replica(P0, floor).await.unwrap());
    assert!(store.drop_replica(P0, id(1, 11)).await.unwrap(), "a floor never falls");
    store.raise_floor(P0, id(1, 11)).unwrap();
    let after = store.held();
    at_every_start(store, async |store| {
        let mut log = store.group(P0).0.get_log_reader().await;
        assert_eq!(log.read_vote().await.unwrap(), Some(vote()));
        assert_eq!((store.floor(P0), store.floor(P1)), (Some(floor), None));
        let lasts = [None, Some(id(1, 99)), Some(id(2, 11)), Some(floor), Some(id(3, 13))];
        assert_eq!(lasts.map(|it| store.may_support(P0, it)), [false, false, false, true, true]);
        assert_eq!((store.forgotten(&before), store.forgotten(&after)), (vec![], vec![]));
    })
    .await;
}

#[tokio::test]
async fn a_node_without_a_replica_takes_a_floor() {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    store.raise_floor(P1, id(2, 12)).unwrap();
    at_every_start(store, async |store| {
        assert!(!store.has_replica(P1) && !store.may_support(P1, Some(id(2, 11))));
        assert_eq!(store.held()[1].newest, Some(id(2, 12)));
    })
    .await;
}

#[tokio::test]
async fn a_replica_stays_while_it_is_in_use_or_has_an_entry_after_the_floor() {
    let folder = tempfile::tempdir().unwrap();
    let store = holder(folder.path()).await;
    let (rows, (mut log, machine)) = (store.all_rows(P0).unwrap(), store.group(P0));
    append(&mut log, [blank(1, 11)]).await;
    assert!(store.is_in_use(P0) && store.drop_replica(P0, id(1, 12)).await.is_err());
    drop((log, machine));
    assert!(!store.is_in_use(P0));
    assert!(!store.drop_replica(P0, id(1, 10)).await.unwrap(), "entry 11 is only in the log");
    assert_eq!((store.floor(P0), store.all_rows(P0).unwrap()), (None, rows));
    assert_eq!(read(&mut store.group(P0).0, 0..20).await.len(), 7);
    assert!(store.drop_replica(P0, id(1, 11)).await.unwrap());
}

#[tokio::test]
async fn a_dropped_replica_is_filled_again_from_entries() {
    let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (store, never_dropped) = (holder(folder.path()).await, open(other.path()));
    assert!(store.drop_replica(P0, id(1, 12)).await.unwrap());
    // It stops short of the old snapshot, which the other partition keeps on disk.
    fill(&store, 0..=6).await;
    fill(&never_dropped, 0..=6).await;
    store.flush_state().unwrap();
    at_every_start(store, async |store| {
        assert_eq!(store.all_rows(P0).unwrap(), never_dropped.all_rows(P0).unwrap());
        assert_eq!(store.reader(P0).instance(key(7)).unwrap(), None);
        let (mut log, mut machine) = store.group(P0);
        assert_eq!(read(&mut log, 0..20).await, Vec::from_iter((0..=6).map(|it| id(1, it))));
        assert!(machine.get_current_snapshot().await.unwrap().is_none());
        assert_eq!(store.floor(P0), Some(id(1, 12)));
    })
    .await;
}

#[tokio::test]
async fn a_dropped_replica_is_filled_again_from_a_snapshot() {
    let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (store, leader) = (holder(folder.path()).await, open(other.path()));
    assert!(store.drop_replica(P0, id(1, 12)).await.unwrap());
    fill(&leader, 0..=15).await;
    let (sent, mut receiver) = (snapshot(&leader).await, store.receive_snapshot(P0).unwrap());
    sent.snapshot.chunks().unwrap().for_each(|chunk| receiver.push(&chunk.unwrap()).unwrap());
    let (mut log, mut machine) = store.group(P0);
    machine.install_snapshot(&sent.meta, receiver.finish().unwrap()).await.unwrap();
    log.purge(id(1, 15)).await.unwrap();
    drop((log, machine));
    fill(&store, 16..=17).await;
    fill(&leader, 16..=17).await;
    store.flush_state().unwrap();
    at_every_start(store, async |store| {
        assert_eq!(store.all_rows(P0).unwrap(), leader.all_rows(P0).unwrap());
        assert_eq!(store.reader(P0).counts().unwrap().running, 17);
        assert_eq!(read(&mut store.group(P0).0, 0..20).await, [id(1, 16), id(1, 17)]);
    })
    .await;
}

#[tokio::test]
async fn a_drop_that_a_crash_has_interrupted_is_done_again() {
    let (folder, fails) = (tempfile::tempdir().unwrap(), Arc::new(AtomicBool::new(false)));
    holder(folder.path()).await.close().unwrap();
    let is_on = fails.clone();
    let fault = move |point| {
        (point == FaultPoint::StateWrite && is_on.load(Ordering::Relaxed)).then(|| "no".to_owned())
    };
    let options = Options { fault: Some(Arc::new(fault)), ..Options::default() };
    let store = Store::open(folder.path(), &identity(), recorder().0, &options).unwrap();
    fails.store(true, Ordering::Relaxed);
    assert!(store.drop_replica(P0, id(1, 12)).await.is_err());
    drop(store);
    let store = open(folder.path());
    assert_eq!((store.has_replica(P0), store.floor(P0)), (true, Some(id(1, 12))));
    assert!(store.drop_replica(P0, id(1, 12)).await.unwrap());
    assert_eq!(store.all_rows(P0).unwrap(), [].into());
}

#[tokio::test]
async fn added_partitions_stay() {
    let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let store = open(folder.path());
    store.grow(4).unwrap();
    store.grow(3).unwrap();
    let (mut log, mut machine) = store.group(P2);
    append(&mut log, [blank(1, 0), blank(1, 1)]).await;
    apply(&mut machine, 1, &Record::Growth(GrowthChange::Counts(vec![2, 4]))).await;
    drop((log, machine));
    store.flush_state().unwrap();
    assert_eq!(open(other.path()).forgotten(&store.held()), [P2], "a folder from before lacks it");
    at_every_start(store, async |store| {
        assert_eq!(store.partitions(), 4);
        assert_eq!(read(&mut store.group(P2).0, 0..9).await, [id(1, 0), id(1, 1)]);
        assert_eq!(store.reader(P2).partition_counts().unwrap(), [2, 4]);
        assert!(!store.has_replica(Partition(3)));
    })
    .await;
}

/// Applies a record as the next entry, and returns its answer.
fn answer(machine: &mut StateMachine, record: &Record) -> Applied {
    let index = machine.reader().applied().map_or(1, |it| it.index + 1);
    machine.apply_alone(index, Payload::of(record).unwrap()).unwrap().remove(0)
}

fn grow(machine: &mut StateMachine, change: &GrowthChange) -> Applied {
    answer(machine, &Record::Growth(change.clone()))
}

#[test]
fn a_document_takes_only_its_next_revision() {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    let (reader, (_, mut machine)) = (store.reader(P0), store.group(P0));
    let stale = |revision| Applied::Stale { revision };
    for (name, revision, json, wanted) in [
        ("layout", 2, "early", stale(0)),
        ("layout", 1, "first", done(0)),
        ("layout", 1, "rival", stale(1)),
        ("layout", 3, "early", stale(1)),
        ("layouts", 1, "other", done(0)),
        ("layout", 2, "second", done(0)),
        ("layout", 1, "first", stale(2)),
    ] {
        let change = GrowthChange::Document { name: name.into(), revision, json: json.into() };
        assert_eq!(grow(&mut machine, &change), wanted, "{change:?}");
    }
    assert_eq!(reader.document("layout", 1).unwrap(), Some((2, "second".into())));
    assert_eq!(reader.document("layout", 2).unwrap(), None);
    assert_eq!(reader.document("layouts", 0).unwrap(), Some((1, "other".into())));
    assert_eq!(reader.document("lay", 0).unwrap(), None);
}

#[test]
fn the_numbers_of_partitions_only_get_more() {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    let (_, mut machine) = store.group(P1);
    for counts in [vec![2, 3], vec![2, 3, 5], vec![2, 3], vec![]] {
        assert_eq!(grow(&mut machine, &GrowthChange::Counts(counts)), done(0));
    }
    assert_eq!(store.reader(P1).partition_counts().unwrap(), [2, 3, 5]);
}

/// Changes the directory of partition 0 and its model.
fn edit(machine: &mut StateMachine, model: &mut Directory, edit: &DirectoryEdit) {
    let change = model.change(edit, Millis(7)).unwrap().expect("something differs");
    model.apply(&change);
    assert_eq!(answer(machine, &Record::Directory(change)), done(model.revision));
}

/// Two revisions of a directory of three pieces or more. They differ in the first piece and in the last.
fn revisions(folder: &Path) -> [(Directory, Vec<GrowthChange>); 2] {
    let store = open(folder);
    let (mut model, (_, mut machine)) = (Directory::default(), store.group(P0));
    assert_eq!(store.reader(P0).directory_pieces().unwrap(), []);
    let person = Person { title: Some("t".repeat(200)), ..Person::default() };
    let first = DirectoryEdit {
        people: (0..11_000).map(|it| (format!("person-{it:05}"), person.clone())).collect(),
        departments: vec![("sales".into(), Department::default())],
        calendar: Some(Calendar { time_zone: "Asia/Shanghai".into(), ..Calendar::default() }),
        ..DirectoryEdit::default()
    };
    let removed_people = vec!["person-00000".into(), "person-10999".into()];
    [first, DirectoryEdit { removed_people, ..DirectoryEdit::default() }].map(|it| {
        edit(&mut machine, &mut model, &it);
        let pieces = store.reader(P0).directory_pieces().unwrap();
        assert!(pieces.len() >= 3, "{} pieces", pieces.len());
        (model.clone(), pieces)
    })
}

/// Gives pieces to a partition of a node that has never decoded the directory. Returns the directory
/// and the number of all rows.
fn after<'a>(pieces: impl IntoIterator<Item = &'a GrowthChange>) -> (Directory, usize) {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    let (_, mut machine) = store.group(P1);
    pieces.into_iter().for_each(|piece| drop(grow(&mut machine, piece)));
    (Directory::clone(&store.reader(P1).directory().unwrap()), store.all_rows(P1).unwrap().len())
}

#[test]
fn a_directory_in_pieces_arrives_whole_and_of_one_revision() {
    let folder = tempfile::tempdir().unwrap();
    let [(old, olds), (new, news)] = revisions(folder.path());
    let (whole_old, whole_new) = (after(&olds), after(&news));
    assert!(whole_old.0 == old && whole_new.0 == new);
    let (last, others) = news.split_last().unwrap();
    assert!(after(others).0 == Directory::default(), "nothing shows before the last piece");
    assert!(after(&news[1..]).0 == Directory::default(), "nor if one is missing");
    assert!(after(news[1..].iter().chain(&news)) == whole_new, "all are sent again");

    // The revision that is complete first counts, and no piece is left behind.
    let in_turns = |a: &'_ [GrowthChange], b: &'_ [GrowthChange]| {
        after(a.iter().zip(b).flat_map(|(a, b)| [a, b]))
    };
    assert!(in_turns(&news, &olds) == whole_new);
    let mixed = in_turns(&olds, &news);
    assert!(mixed == whole_old || mixed == whole_new);
    assert!(after(others.iter().chain(&olds[..olds.len() - 1]).chain([last])) == whole_new);
    assert!(after(olds[..olds.len() - 1].iter().chain([last])).0 == Directory::default());
}
