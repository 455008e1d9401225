//! Leads a business key, or the request id of a start without one, to one instance while partitions are added.
//!
//! Such a *name* has one home for each number of partitions that the cluster has had. A start goes to the
//! first home. A home that knows the name serves it for ever. One that does not, and has been told of a
//! later home, sends the start on. It first waits until no start is under way that has not seen this, so
//! from then on the name can't appear here. No node needs to know the newest number.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use engine::{GrowthChange, Partition, Record};
use tokio::sync::{OwnedRwLockReadGuard, RwLock};
use uuid::Uuid;

use crate::failure;
use crate::ports::Ports;
use crate::request::{Failure, Start};

/// Namespace of the digests that spread names over the partitions. Never changes.
const NAMES: Uuid = Uuid::from_u128(0x6f0d_95d6_58c4_4a0e_9d3c_27f1_7a0b_5e42);

/// The home of a business key among so many partitions. It is the same on every node.
#[must_use]
pub fn partition_of(definition: &str, business_key: &str, partitions: u16) -> Partition {
    let name = [definition.as_bytes(), business_key.as_bytes()].join(&0);
    let number = Uuid::new_v5(&NAMES, &name).as_u128() % u128::from(partitions);
    Partition(number as u16)
}

impl Start {
    /// The home of its name among so many partitions. None if it has no name.
    #[must_use]
    pub fn home(&self, partitions: u16) -> Option<Partition> {
        match &self.business_key {
            Some(key) => Some(partition_of(&self.definition, key, partitions)),
            None => Some(partition_of("", &self.request_id?.to_string(), partitions)),
        }
    }
}

/// What a leadership knows of the starts that are under way.
#[derive(Default)]
pub(crate) struct Homes {
    under_way: Arc<RwLock<()>>,
    /// No start is under way that has seen fewer numbers of partitions than this.
    settled: AtomicUsize,
}

/// What becomes of a start whose name this partition does not know.
#[derive(Default)]
pub(crate) enum Newcomer {
    /// The partition itself has asked for it, so it starts here.
    #[default]
    Own,
    /// It starts here. It holds this until its first record is in the log.
    Stays { _under_way: OwnedRwLockReadGuard<()> },
    /// It goes to this partition, which is this home of its name.
    GoesOn(Partition, usize),
}

impl Homes {
    /// Decides about a start that has come to this partition as the home with the number `home`.
    pub(crate) async fn decide(
        &self,
        ports: &Ports,
        (partition, home): (Partition, usize),
        start: &Start,
    ) -> Result<Newcomer, Failure> {
        let under_way = self.under_way.clone().read_owned().await;
        let counts = ports.store.partition_counts().map_err(failure::unreadable)?;
        let Some((next, at)) = next_home(start, &counts, (partition, home)) else {
            return Ok(Newcomer::Stays { _under_way: under_way });
        };
        drop(under_way);
        let known = counts.len();
        if self.settled.load(Ordering::Acquire) < known {
            let _none_under_way = self.under_way.write().await;
            if self.settled.load(Ordering::Acquire) < known {
                // Records keep their order, so this one settles those whose outcome was unknown.
                let record = Record::Growth(GrowthChange::Counts(counts));
                ports.log.propose(record).await.map_err(failure::not_proposed)?;
                self.settled.store(known, Ordering::Release);
            }
        }
        Ok(Newcomer::GoesOn(next, at))
    }
}

/// The first later home of a name that is another partition, and its number.
fn next_home(
    start: &Start,
    counts: &[u16],
    (partition, home): (Partition, usize),
) -> Option<(Partition, usize)> {
    let homes = counts.iter().enumerate().skip(home);
    let mut homes = homes.filter_map(|(at, count)| Some((start.home(*count)?, at)));
    // A start that goes on after a weak block comes straight to its instance, whatever its name.
    homes.next().filter(|it| it.0 == partition)?;
    homes.find(|it| it.0 != partition)
}
