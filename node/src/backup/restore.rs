//! `quorate backup restore`: fills the empty data folder of one node.
//!
//! The result follows from the backup and the configuration alone, so all nodes get the same without
//! talking to each other. Nothing is written before everything is checked.

use std::io;
use std::path::Path;
use std::pin::pin;

use endpoints::Bucket;
use engine::Partition;
use futures::TryStreamExt;
use raft_store::{FatalHook, Store};

use super::manifest::{Manifest, Tenant};
use super::place::{self, Place};
use crate::server::{RESTORING, open_store, unwritable};
use cluster::config::Config;
use cluster::exit_error::Coded;
use cluster::members::Members;
use cluster::outside::CLAIM;
use cluster::raft::Voter;

/// Restores the node of a configuration, and says what comes next.
///
/// # Errors
/// If the backup is not whole or does not fit, if the folder is not empty, or if a disk fails.
pub(crate) async fn restore(
    address: &str,
    config: &Config,
    fatal: FatalHook,
) -> Result<String, Coded> {
    let (place, data) = (Place::of(address)?, &config.node.data);
    let manifest = Manifest::read(&place).await?;
    let generations = generations(&manifest, config)?;
    let tenants = manifest.tenants.iter().map(|it| config_of(it, &manifest, config));
    let tenants: Vec<&Config> = tenants.collect::<Result<_, _>>()?;
    if config.cluster.peers.iter().all(|it| it.id != config.node.id) {
        let message = "cluster.peers must list all nodes that are restored, this one too";
        return Err(Coded::config("CONFIG_PEERS", message));
    }
    if !place::is_empty(data).map_err(unwritable)? {
        let what = "is not empty; stop its node and move it away, or name another node.data";
        return Err(Coded::data("BACKUP_TARGET_NOT_EMPTY", format!("{} {what}", data.display())));
    }
    manifest.check(&place).await?;
    let members = Members::open(config, fatal.clone())?;
    let folder = members.restored_folder(manifest.id, config.cluster.generation);
    check_unclaimed(&manifest, &tenants, &folder).await?;
    place::write(data, RESTORING, b"").await.map_err(unwritable)?;
    members.found_restored(manifest.id, config.cluster.generation);
    for tenant in tenants {
        let store = open_store(tenant, fatal.clone())?;
        fill(&store, tenant, &manifest, &place, &folder).await?;
        for partition in (0..store.partitions()).map(Partition) {
            let begun = store.begin_restored(partition, members.roster().peers(), generations);
            begun.await.map_err(unwritable)?;
        }
        store.close().map_err(unwritable)?;
        Voter::open(&tenant.node.data).allow().map_err(unwritable)?;
    }
    finish(data).map_err(unwritable)?;
    let (generation, backup) = (config.cluster.generation, manifest.summary());
    let mut lines = vec![format!(
        "{} is restored: generation {generation}, from the backup of {backup}",
        data.display()
    )];
    if manifest.files.iter().any(|it| it.object.is_some()) {
        lines.push(format!(
            "its uploads are in {folder} below files.s3_url; it never changes those of the old cluster, so delete them when that is gone"
        ));
    }
    lines.push("restore the other nodes from the same backup, then start them all".to_owned());
    Ok(lines.join("\n"))
}

/// Refuses a folder of S3 that a cluster has run with. An erasure in either would reach the other.
async fn check_unclaimed(
    manifest: &Manifest,
    tenants: &[&Config],
    folder: &str,
) -> Result<(), Coded> {
    for config in tenants {
        let mut files = manifest.files.iter().filter(|it| it.tenant == config.source.tenant);
        let has_objects = files.any(|it| it.object.is_some());
        let Some(bucket) = config.bucket()?.filter(|_| has_objects) else { continue };
        match bucket.patient().find(&format!("{folder}{CLAIM}"), 0).await {
            Ok(Some(_)) => {
                let message = format!(
                    "a cluster of this generation was started from this backup, and has its uploads in {folder}; raise cluster.generation for another cluster, or start this node with an empty data folder to join that one"
                );
                return Err(Coded::config("BACKUP_GENERATION", message));
            }
            Err(why) if !Bucket::is_denial(&why) => {
                let message = format!("the bucket of files.s3_url has failed: {why}");
                return Err(Coded::unavailable("BACKUP_PLACE_FAILED", message));
            }
            Ok(None) | Err(_) => {}
        }
    }
    Ok(())
}

/// How many generations the configured cluster is after that of the backup.
fn generations(manifest: &Manifest, config: &Config) -> Result<u64, Coded> {
    let (Manifest { cluster, generation, .. }, own) = (manifest, &config.cluster);
    if *cluster != own.id {
        let message = format!(
            "the backup is of cluster `{cluster}`, this node of `{}`; take another backup, or set cluster.id",
            own.id
        );
        return Err(Coded::data("BACKUP_FOREIGN", message));
    }
    own.generation.checked_sub(*generation).filter(|it| *it > 0).ok_or_else(|| {
        let message = format!(
            "the backup is of generation {generation}, and cluster.generation is {}; give all new nodes a higher one than this cluster ever had, so that no old node can join them",
            own.generation
        );
        Coded::config("BACKUP_GENERATION", message)
    })
}

/// The configuration of a tenant of the backup, if it can take everything.
fn config_of<'a>(
    Tenant { name, indexes }: &Tenant,
    manifest: &Manifest,
    server: &'a Config,
) -> Result<&'a Config, Coded> {
    let Some(config) = server.all_tenants().find(|it| it.source.tenant == *name) else {
        let message = format!("the backup has the tenant {name}; configure [tenants.{name}] too");
        return Err(Coded::config("CONFIG_TENANT", message));
    };
    let (id, had, has) = (&config.cluster.id, indexes.len(), config.cluster.partitions);
    if had != usize::from(has) {
        let message = format!(
            "`{id}` has {had} partitions in the backup, {has} are configured; set cluster.partitions = {had}"
        );
        return Err(Coded::config("BACKUP_OF_OTHER_PARTITIONS", message));
    }
    let has_objects = manifest.files.iter().any(|it| it.tenant == *name && it.object.is_some());
    if has_objects && config.bucket()?.is_none() {
        let message = format!("`{id}` kept uploads in S3; set files.s3_url");
        return Err(Coded::config("CONFIG_FILES", message));
    }
    Ok(config)
}

/// Writes the rows of one tenant, and its uploads into `folder` of its bucket.
async fn fill(
    store: &Store,
    config: &Config,
    manifest: &Manifest,
    place: &Place,
    folder: &str,
) -> Result<(), Coded> {
    let bucket = config.bucket()?.map(Bucket::patient);
    let mut contents = pin!(manifest.contents(place, |it| it.tenant == config.source.tenant));
    while let Some((file, content)) = contents.try_next().await? {
        match file.object.as_ref().zip(bucket.as_ref()) {
            None => store.restore_piece(&content).map_err(unwritable)?,
            Some((name, bucket)) => bucket.put(&format!("{folder}{name}"), content).await.map_err(|why| {
                let message = format!(
                    "the bucket of files.s3_url has failed: {why}; mend it, empty the data folder and restore again"
                );
                Coded::unavailable("BACKUP_PLACE_FAILED", message)
            })?,
        }
    }
    Ok(())
}

fn finish(data: &Path) -> io::Result<()> {
    std::fs::remove_file(data.join(RESTORING))?;
    std::fs::File::open(data)?.sync_all()
}
