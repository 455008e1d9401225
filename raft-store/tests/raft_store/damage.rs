//! A bit turns in a file: who notices it, and what the store still does.

use std::fs;
use std::path::{Path, PathBuf};

use engine::Record;
use openraft::RaftSnapshotBuilder;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use raft_store::{Harm, Options, ReadError, StateMachine, Store};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::common::{
    P0, P1, append, apply, blank, claimed, id, identity, key, open, recorder, start, step,
};

const INSTANCES: u64 = 100;

/// Starts an instance with a text that can't be compressed, and that only its history has.
async fn start_wide(machine: &mut StateMachine, number: u64, letters: usize) {
    let mut random = StdRng::seed_from_u64(number);
    let text: String = (0..letters).map(|_| random.random_range('a'..='z')).collect();
    let mut batch = start(number, None, &["bob"], 1_000 + number);
    batch.events.extend([claimed(&text), claimed("bob")]);
    apply(machine, number, &Record::Batch(batch)).await;
}

/// A closed folder whose rows are in one file, which its snapshot shares.
async fn filled() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let store = open(folder.path());
    let (_, mut machine) = store.group(P0);
    for number in 1..=INSTANCES {
        start_wide(&mut machine, number, 4_000).await;
    }
    machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
    drop(machine);
    store.close().unwrap();
    folder
}

fn largest_table(folder: &Path) -> PathBuf {
    let files = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let tables = files.filter(|it| it.extension().is_some_and(|it| it == "sst"));
    tables.max_by_key(|it| it.metadata().unwrap().len()).unwrap()
}

/// Turns one bit in the middle of a file. A second call turns it back.
fn flip(file: &Path) {
    let mut bytes = fs::read(file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 4;
    fs::write(file, bytes).unwrap();
}

fn check(store: &Store) -> std::io::Result<()> {
    let mut next = Some(store.begin_check());
    while let Some(check) = next {
        next = store.check_more(check)?;
    }
    Ok(())
}

#[tokio::test]
async fn damage_is_remembered_until_a_check_finds_none() {
    let folder = filled().await;
    let file = largest_table(&folder.path().join("state"));
    flip(&file);
    let store = open(folder.path());
    assert_eq!(store.damage().harm(), Harm::Sound);
    let reader = store.reader(P0);
    let failed = Vec::from_iter((1..=INSTANCES).filter_map(|it| reader.instance(key(it)).err()));
    assert!(matches!(failed[..], [ReadError::Corrupt(_), ..]) && failed.len() < 10, "{failed:?}");
    assert_eq!(store.damage().harm(), Harm::Damaged);
    drop((reader, store));

    let store = open(folder.path());
    assert_eq!(store.damage().harm(), Harm::Damaged);
    assert!(check(&store).is_err());
    flip(&file);
    check(&store).unwrap();
    assert_eq!(store.damage().harm(), Harm::Sound);
    drop(store);
    assert_eq!(open(folder.path()).damage().harm(), Harm::Sound);
}

#[tokio::test]
async fn a_check_and_a_backup_find_damage_that_no_command_has_met() {
    let backup = |store: &Store| store.freeze().pieces(P0).try_for_each(|it| it.map(drop));
    for read in [check, backup] {
        let folder = filled().await;
        flip(&largest_table(&folder.path().join("state")));
        let store = open(folder.path());
        assert!(read(&store).is_err());
        assert_eq!(store.damage().harm(), Harm::Damaged);
    }
}

#[tokio::test]
async fn a_check_replaces_a_damaged_snapshot_of_a_sound_state() {
    let folder = filled().await;
    let snapshot = fs::read_dir(folder.path().join("snapshots")).unwrap().next().unwrap().unwrap();
    let file = largest_table(&snapshot.path());
    // The state keeps the file that they had shared.
    let bytes = fs::read(&file).unwrap();
    fs::remove_file(&file).and_then(|()| fs::write(&file, bytes)).unwrap();
    flip(&file);
    let store = open(folder.path());
    let (_, mut machine) = store.group(P0);
    let mut send = async || {
        let snapshot = machine.get_current_snapshot().await.unwrap().unwrap().snapshot;
        snapshot.chunks().unwrap().try_for_each(|it| it.map(drop))
    };
    assert!(store.damage().notice(&send().await.unwrap_err()));
    assert!(!store.damage().notice(&std::io::Error::other("too many open files")));
    check(&store).unwrap();
    assert_eq!(store.damage().harm(), Harm::Sound);
    send().await.unwrap();
}

#[tokio::test]
async fn a_halted_state_answers_nothing_and_its_log_loses_nothing() {
    let folder = filled().await;
    flip(&largest_table(&folder.path().join("state")));
    let (hook, reasons) = recorder();
    let store = Store::open(folder.path(), &identity(), hook, &Options::default()).unwrap();
    let (mut log, mut machine) = store.group(P0);
    let mut last_applied = None;
    for number in 1..=INSTANCES {
        let batch = step(number, 5, vec![claimed("cy")], 2_000);
        apply(&mut machine, INSTANCES + number, &Record::Batch(batch)).await;
        if store.damage().harm() == Harm::Sound {
            last_applied = Some(id(1, INSTANCES + number));
        }
    }
    assert_eq!(store.damage().harm(), Harm::Halted);
    assert_eq!(machine.applied_state().await.unwrap().0, last_applied);
    let snapshot = machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
    assert_eq!(snapshot.meta.last_log_id, last_applied);
    for partition in [P0, P1] {
        assert!(matches!(store.reader(partition).counts(), Err(ReadError::Corrupt(_))));
        assert!(store.receive_snapshot(partition).is_err());
    }
    append(&mut log, (0..=2 * INSTANCES).map(|index| blank(1, index))).await;
    assert!(reasons.lock().unwrap().is_empty(), "the node goes on");

    assert!(log.purge(id(1, 2 * INSTANCES)).await.is_err());
    assert!(reasons.lock().unwrap()[0].starts_with("the state is damaged"));
    assert_eq!(log.get_log_state().await.unwrap().last_purged_log_id, None);
}

#[tokio::test]
async fn a_compaction_that_meets_damage_halts_the_state_and_does_not_stop_the_node() {
    let folder = filled().await;
    flip(&largest_table(&folder.path().join("state")));
    let store = open(folder.path());
    let (_, mut machine) = store.group(P0);
    let mut number = INSTANCES;
    // Each snapshot adds a file. RocksDB holds up the writes if there are too many.
    while store.damage().harm() < Harm::Halted {
        number += 1;
        assert!(number < 2 * INSTANCES, "no compaction has read the file");
        start_wide(&mut machine, number, 50_000).await;
        machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
    }
    start_wide(&mut machine, number + 1, 1).await;
    assert!(store.reader(P0).applied() <= Some(id(1, number)));
}
