//! Raises the level of the partitions, as a server does once all members allow it, and watches that
//! nothing is written too early.

use std::ops::Range;

use engine::{BackEvent, Event, Partition, Record};
use raft_store::{FIRST_LEVEL, Payload, Release, StateReader};
use tokio::task::JoinHandle;

use crate::network::{CLIENTS, serve};
use crate::report::Violation;
use crate::router::Router;
use crate::run::Cluster;
use crate::world::World;

impl Cluster {
    /// Gives every partition the level of this program, and waits for that.
    pub(crate) fn raise_level(&mut self) {
        let raising = self.raise_level_after(0..1);
        self.wait("the level does not rise", |_| raising.is_finished());
    }

    /// Begins with that after some of these milliseconds.
    pub(crate) fn raise_level_after(&self, span_ms: Range<u64>) -> JoinHandle<()> {
        let (router, partitions) = (Router::new(&self.world, CLIENTS), self.partitions());
        self.outside.runtime.spawn(async move {
            router.world.sleep(span_ms).await;
            for partition in partitions {
                raise(&router, partition).await;
            }
        })
    }
}

async fn raise(router: &Router, partition: Partition) {
    let work = serve(partition, |node, partition| async move {
        let raft = node.raft(partition).map_err(|_| node.elsewhere(partition))?;
        let written = raft.client_write(Payload::raising(engine::LEVEL)).await;
        written.map(drop).map_err(|_| node.elsewhere(partition))
    });
    while router.at_leader(partition, "level", work.clone()).await.is_err() {}
    router.world.lock().note(&format!("partition {partition} has level {}", engine::LEVEL));
}

/// Looks at a record that is about to be proposed. A server refuses one above the level, but the
/// processes of the simulation must work at every level.
pub(crate) fn judge(world: &World, reader: &StateReader, record: &Record) {
    let needed = (Release::this().level_of)(record);
    if let Record::Batch(step) = record {
        for name in step.events.iter().filter_map(counted_as) {
            world.lock().count(name, 1);
        }
    }
    if needed > FIRST_LEVEL
        && let Ok(level) = reader.level()
        && needed > level
    {
        let text = format!("level {level} does not allow {record:?}");
        world.lock().violate(Violation::AboveLevel, text);
    }
}

/// The name under which the report counts a fact that the first level does not have.
fn counted_as(fact: &Event) -> Option<&'static str> {
    match fact {
        Event::Effect(_) => Some("facts about effects"),
        Event::Back(BackEvent::DebtsWaived(_)) => Some("facts about waived debts"),
        _ => None,
    }
}
