//! A sound copy takes the place of a state: what becomes of the log, and of the old files.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use engine::Record;
use openraft::storage::RaftLogStorage;
use raft_store::{FaultHook, Options, Store, Vote, set_aside_at_next_start};
use tempfile::TempDir;

use crate::common::{
    P0, P1, append, apply, blank, copy, id, identity, key, never, open, read, recorder, start,
};

/// An open folder with entries of term 1 up to `logged`, which has applied a start for each up to `applied`.
async fn replica(logged: u64, applied: u64) -> (TempDir, Store) {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    let (mut log, mut machine) = store.group(P0);
    append(&mut log, (0..=logged).map(|index| blank(1, index))).await;
    for number in 1..=applied {
        apply(&mut machine, number, &Record::Batch(start(number, None, &["bob"], 1_000))).await;
    }
    (folder, store)
}

fn fetch(store: &Store, source: &Store) {
    let mut copy = store.begin_copy().unwrap();
    // The first source of a partition fails after its first chunk.
    store.read_replica(P0, |_, chunk| copy.put(P0, &chunk).is_err()).unwrap();
    for partition in [P0, P1] {
        assert_eq!(copy.missing()[0], partition);
        source.read_replica(partition, |_, chunk| copy.put(partition, &chunk).is_ok()).unwrap();
    }
    copy.finish().unwrap();
}

async fn start_again(folder: &Path) -> Store {
    let opened = Store::open_to_heal(folder, &identity(), &never(), &Options::default(), false);
    let store = opened.unwrap().0;
    store.finish_healing().await.unwrap();
    store
}

fn names(folder: &Path) -> Vec<String> {
    let names = fs::read_dir(folder).unwrap().map(|it| it.unwrap().file_name());
    let mut names = Vec::from_iter(names.map(|it| it.into_string().unwrap()));
    names.sort();
    names
}

#[tokio::test]
async fn a_crash_at_any_step_leaves_the_copy_with_the_whole_log() {
    let ((folder, store), (_other, source)) = (replica(9, 7).await, replica(9, 5).await);
    fetch(&store, &source);
    store.close().unwrap();
    let steps = [
        ("snapshots", "state.damaged/snapshots"),
        ("state", "state.damaged/state"),
        ("state.sound", "state"),
    ];
    for done in 0..=steps.len() {
        let crashed = tempfile::tempdir().unwrap();
        let data = crashed.path();
        copy(folder.path(), data);
        fs::create_dir(data.join("state.damaged")).unwrap();
        for (from, to) in &steps[..done] {
            fs::rename(data.join(from), data.join(to)).unwrap();
        }
        let store = start_again(data).await;
        assert_eq!(store.reader(P0).applied(), Some(id(1, 5)));
        assert!(store.reader(P0).instance(key(6)).unwrap().is_none(), "of the first source");
        assert_eq!(read(&mut store.group(P0).0, 0..20).await.len(), 10);
        assert_eq!(names(data), ["log", "log-synced", "snapshots", "state"]);
    }
}

#[tokio::test]
async fn a_copy_beyond_the_log_replaces_what_contradicts_it_and_the_old_files_are_kept() {
    let ((folder, store), (_other, source)) = (replica(2, 2).await, replica(5, 5).await);
    append(&mut store.group(P0).0, (3..8).map(|index| blank(2, index))).await;
    let vote = Vote::new(3, 1);
    store.group(P0).0.save_vote(&vote).await.unwrap();
    assert!(store.can_go_on_from(P0, Some(id(1, 5))).unwrap());
    assert!(!store.can_go_on_from(P0, Some(id(2, 2))).unwrap(), "it has applied another entry");
    fetch(&store, &source);
    store.close().unwrap();
    start_again(folder.path()).await.close().unwrap();

    let store = open(folder.path());
    let log = store.group(P0).0.get_log_state().await.unwrap();
    assert_eq!([log.last_purged_log_id, log.last_log_id], [Some(id(1, 5)); 2]);
    assert_eq!(store.held()[0].vote, Some(vote));
    let kept = open(&folder.path().join("kept-1"));
    assert_eq!(kept.reader(P0).applied(), Some(id(1, 2)));
    assert_eq!(read(&mut kept.group(P0).0, 0..20).await.len(), 8);
}

#[tokio::test]
async fn a_copy_that_is_not_whole_or_that_the_log_has_left_behind_is_not_used() {
    let ((folder, store), (_other, source)) = (replica(9, 7).await, replica(9, 5).await);
    assert!(store.begin_copy().unwrap().finish().is_err());
    fetch(&store, &source);
    store.group(P0).0.purge(id(1, 6)).await.unwrap();
    assert!(!store.can_go_on_from(P0, Some(id(1, 5))).unwrap());
    store.close().unwrap();
    assert_eq!(start_again(folder.path()).await.reader(P0).applied(), Some(id(1, 7)));
    assert_eq!(names(folder.path()), ["log", "log-synced", "snapshots", "state"]);
}

#[tokio::test]
async fn a_log_is_set_aside_with_the_right_to_vote_but_not_while_it_is_in_use() {
    let (folder, store) = replica(3, 3).await;
    let data = folder.path();
    fs::write(data.join("voter"), "").unwrap();
    set_aside_at_next_start(data).unwrap();
    let second = Store::open_to_heal(data, &identity(), &never(), &Options::default(), true);
    assert_eq!(second.err().unwrap().code(), "DATA_FOLDER_IN_USE");
    store.close().unwrap();
    assert_eq!(start_again(data).await.held()[0].newest, None);
    assert_eq!(names(&data.join("kept-1")), ["log", "log-synced", "snapshots", "state", "voter"]);
    assert!(!data.join("voter").exists());
}

#[tokio::test]
async fn a_log_that_took_no_more_writes_is_healed_although_it_opens() {
    let folder = tempfile::tempdir().unwrap();
    let fault: FaultHook = Arc::new(|_| Some("Corruption: block checksum mismatch".into()));
    let options = Options { fault: Some(fault), ..Options::default() };
    let store = Store::open(folder.path(), &identity(), recorder().0, &options).unwrap();
    assert!(store.group(P0).0.save_vote(&Vote::new(1, 1)).await.is_err());
    drop(store);
    for expected in [Some("LOG_DAMAGED"), None] {
        let options = Options::default();
        let opened = Store::open_to_heal(folder.path(), &identity(), &never(), &options, true);
        let (store, unusable) = opened.unwrap();
        assert_eq!(unusable.map(|it| it.code()), expected);
        assert_eq!(store.damage().is_in_log(), expected.is_some());
    }
}
