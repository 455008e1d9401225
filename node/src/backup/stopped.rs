//! The contents of a backup, read from the data folder of a stopped node.
//!
//! It applies only entries that are known to be committed, as a start would. So the node can still
//! return to its cluster. No leader confirms that the partitions fit together, and the backup says so.

use std::io;

use endpoints::Bucket;
use engine::Partition;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{EntryPayload, RaftLogReader};
use proto::v1;
use raft_store::{FatalHook, NodeId, Store};

use super::create::{begin, list};
use super::manifest::{BEGUN, Manifest, Stopped, Tenant, sha256};
use super::place::Place;
use crate::data_folder::{RESTORING, open_store};
use cluster::config::{CREATED, Config};
use cluster::exit_error::Coded;
use cluster::members::{Layout, Members};
use cluster::router::CreatedTenants;

/// Stores the files of a backup.
pub(super) async fn take(
    place: &Place,
    config: &Config,
    fatal: FatalHook,
) -> Result<Manifest, Coded> {
    config.check_no_tenant_is_left_out().map_err(|why| Coded::config("CONFIG_TENANT", why))?;
    let members = Members::open(config, fatal.clone())?;
    let (mut manifest, created) = take_one(place, config, &members, &fatal).await?;
    for tenant in created.by_name.values() {
        let own = place.within(CREATED).within(&tenant.folder());
        take_one(&own, &config.of_created(tenant), &members, &fatal).await?.0.finish(&own).await?;
        manifest.created.push(tenant.folder());
    }
    Ok(manifest)
}

/// Stores the files of a server or of a created tenant. It also returns the created tenants that these name.
async fn take_one(
    place: &Place,
    config: &Config,
    members: &Members,
    fatal: &FatalHook,
) -> Result<(Manifest, CreatedTenants), Coded> {
    let mut manifest = begin(v1::BackupHead {
        cluster_id: config.cluster.id.clone(),
        generation: config.cluster.generation,
        taken_at_ms: jiff::Timestamp::now().as_millisecond(),
        version: env!("CARGO_PKG_VERSION").into(),
        store_format: raft_store::FORMAT_VERSION,
        ..Default::default()
    });
    let (mut stores, mut entries_left_out) = (Vec::new(), 0);
    for tenant in config.all_tenants() {
        // Opening would make a new store of an empty folder.
        if !tenant.node.data.join("state").exists() || config.node.data.join(RESTORING).exists() {
            return Err(unreadable(tenant, "it holds no data of a node"));
        }
        let store = open_store(tenant, fatal.clone())?;
        let mut indexes = Vec::new();
        for partition in (0..).map(Partition) {
            // Partition 0 comes first, and then says how many there are.
            if partition.0 > 0 && partition.0 >= partitions(&store, tenant)? {
                break;
            }
            let applied = apply_committed(&store, partition, config.node.id).await;
            let (index, left_out) = applied.map_err(|it| unreadable(tenant, it))?;
            indexes.push(index);
            entries_left_out += left_out;
        }
        manifest.level = manifest.level.max(store.level().map_err(|it| unreadable(tenant, it))?);
        manifest.tenants.push(Tenant::of(tenant, indexes));
        stores.push((tenant, store));
    }
    manifest.stopped = Some(Stopped { node: config.node.id, entries_left_out });
    place.write(BEGUN, format!("{}\n", manifest.id).into()).await?;
    let created = CreatedTenants::read(&stores[0].1.reader(Partition(0)), 0)
        .map_err(|it| unreadable(config, it))?;
    for (tenant, store) in stores {
        copy(&store, tenant, members, place, &mut manifest).await?;
        store.close().map_err(|it| unreadable(tenant, it))?;
    }
    Ok((manifest, created.unwrap_or_default()))
}

/// The number of partitions that take instances. Fails if this node holds only some of them.
fn partitions(store: &Store, config: &Config) -> Result<u16, Coded> {
    let stored = Layout::stored(&store.reader(Partition(0)), 0, config.cluster.generation);
    let Some(layout) = stored.map_err(|it| unreadable(config, it))? else {
        return Ok(config.cluster.partitions);
    };
    let lacks =
        |it: &Partition| it.0 >= store.partitions() || !layout.of(*it).is_steady(config.node.id);
    match (0..layout.partitions()).map(Partition).find(lacks) {
        Some(it) => Err(unreadable(
            config,
            format!(
                "partition {it} lives on other nodes, so only the running cluster has everything"
            ),
        )),
        None => Ok(layout.partitions()),
    }
}

/// Returns the applied index, and the number of entries behind it.
async fn apply_committed(
    store: &Store,
    partition: Partition,
    node: NodeId,
) -> io::Result<(u64, u64)> {
    let (mut log, mut machine) = store.group(partition);
    let committed = log.read_committed().await?.map_or(0, |it| it.index);
    let last = log.get_log_state().await?.last_log_id.map_or(0, |it| it.index);
    let mut reader = log.get_log_reader().await;
    loop {
        let (applied, members) = machine.applied_state().await?;
        let next = applied.map_or(0, |it| it.index + 1);
        // What the only voter has on its disk is committed, up to a change of the members.
        let is_alone = members.membership().voter_ids().eq([node]);
        let end = if next > committed && is_alone { last } else { committed };
        let mut entries = reader.limited_get_log_entries(next, end + 1).await?;
        let is_open = |it: &raft_store::Entry| {
            it.log_id.index > committed && matches!(it.payload, EntryPayload::Membership(_))
        };
        entries.truncate(entries.iter().position(is_open).unwrap_or(entries.len()));
        if entries.is_empty() {
            let none = || io::Error::other(format!("partition {partition} has no rows"));
            let index = applied.ok_or_else(none)?.index;
            return Ok((index, last.saturating_sub(index)));
        }
        machine.apply(futures::stream::iter(entries.into_iter().map(|it| Ok((it, None))))).await?;
    }
}

/// Stores the rows of one tenant, and the uploads that S3 keeps for it.
async fn copy(
    store: &Store,
    config: &Config,
    members: &Members,
    place: &Place,
    manifest: &mut Manifest,
) -> Result<(), Coded> {
    let (rows, tenant) = (store.freeze(), &config.source.tenant);
    let piece = |partition, object, content| v1::BackupPiece {
        tenant: tenant.clone(),
        partition,
        object,
        content,
    };
    for partition in 0..partitions(store, config)? {
        for content in rows.pieces(Partition(partition)) {
            let content = content.map_err(|it| unreadable(config, it))?;
            let (name, content) = list(manifest, piece(partition.into(), None, content));
            place.write(&name, content.into()).await?;
        }
    }
    let bucket = config.bucket()?.map(Bucket::patient);
    for upload in rows.uploads_in_bucket().map_err(|it| unreadable(config, it))? {
        let no_bucket = || Coded::config("CONFIG_FILES", "it kept uploads in S3; set files.s3_url");
        let name = api::object_name(tenant, &upload);
        let object = members.object(config.cluster.generation, &name);
        let found = bucket.as_ref().ok_or_else(no_bucket)?.find(&object, engine::UPLOAD_BYTES_MAX);
        let found = found.await.map_err(|why| {
            let message = format!("the bucket of files.s3_url has failed: {why}");
            Coded::unavailable("BACKUP_PLACE_FAILED", message)
        })?;
        match found.filter(|it| sha256(it) == upload.digest) {
            Some(content) => {
                let (name, content) = list(manifest, piece(0, Some(name), content.into()));
                place.write(&name, content.into()).await?;
            }
            None => manifest.lost_objects.push(name),
        }
    }
    Ok(())
}

fn unreadable(config: &Config, why: impl std::fmt::Display) -> Coded {
    let message = format!(
        "{} gives no backup: {why}; keep it, and check node.data",
        config.node.data.display()
    );
    Coded::data("DATA_FOLDER_UNREADABLE", message)
}
