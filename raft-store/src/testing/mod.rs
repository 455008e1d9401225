//! In-memory network and whole clusters in one process, for tests and benchmarks.

mod cluster;
mod network;
mod stepped;

pub use cluster::{Cluster, Member};
pub use network::{Link, Links, Network};

/// Keys and values of all rows of a store: those of its log, and those of its state.
///
/// # Panics
/// If they can't be read.
#[must_use]
pub fn rows(store: &crate::Store) -> [Vec<(Vec<u8>, Vec<u8>)>; 2] {
    [&store.log.shared.db, &store.state.shared.db].map(|db| {
        let rows = db.iterator(rocksdb::IteratorMode::Start).map(|row| row.expect("it is read"));
        rows.map(|(key, value)| (key.into(), value.into())).collect()
    })
}

/// A state machine that has nothing in memory, as after a restart.
#[must_use]
pub fn forgetful(store: &crate::Store, partition: engine::Partition) -> crate::StateMachine {
    crate::state::lock(&store.state.shared.group(partition).instances).forget();
    store.group(partition).1
}
