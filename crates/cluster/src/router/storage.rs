//! Says what takes the room on the disk of this node.

use std::collections::BTreeMap;
use std::sync::Arc;

use actors::request::Failure;
use proto::v1;
use raft_store::Usage;

use super::Router;
use crate::raft::Group;
use reads::queries::unreadable;

/// Most definitions of an answer, and of each partition in it.
const DEFINITIONS_MAX: usize = 100;

impl Router {
    pub async fn storage(self: Arc<Self>) -> Result<v1::GetStorageReply, Failure> {
        tokio::task::spawn_blocking(move || self.measure()).await.map_err(unreadable)?
    }

    fn measure(&self) -> Result<v1::GetStorageReply, Failure> {
        let (mut partitions, mut all) = (Vec::new(), BTreeMap::<String, Usage>::new());
        for group in &self.groups.replicas() {
            let usage = group.reader.usage().map_err(unreadable)?;
            for it in &usage {
                let first = || Usage { definition: it.definition.clone(), ..Usage::default() };
                let sum = all.entry(it.definition.clone()).or_insert_with(first);
                sum.instances += it.instances;
                sum.history_bytes += it.history_bytes;
            }
            partitions.push(of_partition(group, usage));
        }
        let folders = self.groups.store().folder_bytes();
        Ok(v1::GetStorageReply {
            node_id: self.config.node.id,
            disk_free_bytes: self.disk.space().map(|it| it.free_bytes),
            state_bytes: folders.state,
            log_bytes: folders.log,
            snapshot_bytes: folders.snapshots,
            partitions,
            truncated: all.len() > DEFINITIONS_MAX,
            definitions: largest(all.into_values().collect()),
        })
    }
}

fn of_partition(group: &Group, usage: Vec<Usage>) -> v1::PartitionStorage {
    let rows = group.store.state_bytes(group.partition).into_iter();
    let rows = rows.map(|(purpose, bytes)| v1::RowStorage { purpose: purpose.into(), bytes });
    v1::PartitionStorage {
        partition: group.partition.0.into(),
        log_bytes: group.log_bytes(),
        rows: rows.collect(),
        definitions: largest(usage),
    }
}

fn largest(mut all: Vec<Usage>) -> Vec<v1::DefinitionStorage> {
    all.sort_by_key(|it| std::cmp::Reverse(it.history_bytes));
    let told = all.into_iter().take(DEFINITIONS_MAX).map(|it| v1::DefinitionStorage {
        definition_key: it.definition,
        instances: it.instances,
        history_bytes: it.history_bytes,
    });
    told.collect()
}
