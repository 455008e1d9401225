//! `quorate backup restore`: fills the empty data folder of one node.
//!
//! The result follows from the backup, the time and the configuration alone, so all nodes get the same without
//! talking to each other. Nothing is written before everything is checked.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::pin::pin;

use endpoints::Bucket;
use engine::Partition;
use futures::TryStreamExt;
use raft_store::{FatalHook, Store};
use uuid::Uuid;

use super::manifest::{File, Manifest, Tenant};
use super::place;
use super::point::{Found, Point, Until, segments};
use crate::data_folder::{RESTORING, open_store, unwritable};
use cluster::config::{Config, CreatedTenant};
use cluster::exit_error::Coded;
use cluster::members::Members;
use cluster::outside::CLAIM;
use cluster::raft::Voter;
use cluster::router::CreatedTenants;

/// Restores the node of a configuration, and says what comes next.
///
/// # Errors
/// If the backup is not whole or does not fit, if the folder is not empty, or if a disk fails.
pub(crate) async fn restore(
    address: &str,
    until: Until,
    config: &Config,
    fatal: FatalHook,
) -> Result<String, Coded> {
    let (found, data) = (Found::at(address, &config.backup).await?, &config.node.data);
    let (fits, is_single) =
        (|manifest: &Manifest| check_fits(manifest, config), matches!(found, Found::Single(..)));
    let mut point = found.point(until, config.cluster.generation, &fits).await?;
    let mut created = Box::pin(created_points(&point, is_single, until, config)).await?;
    // Nodes that were restored to different cuts refuse each other.
    let id = created
        .iter()
        .fold(point.manifest.id, |id, it| Uuid::new_v5(&id, it.1.manifest.id.as_bytes()));
    let members = Members::open(config, fatal.clone())?;
    let folder = members.restored_folder(id, config.cluster.generation);
    for (config, Point { manifest, archive, .. }) in
        created.iter().map(|it| (&it.0, &it.1)).chain([(config, &point)])
    {
        generations(manifest, config)?;
        manifest.check(&archive.0).await?;
        check_unclaimed(manifest, &configs_of(manifest, config)?, &folder).await?;
    }

    place::write(data, RESTORING, b"").await.map_err(unwritable)?;
    members.found_restored(id, config.cluster.generation);
    let listed = Box::pin(fill(&mut point, config, (&members, &folder), &fatal)).await?;
    for tenant in listed.by_name.values() {
        let is_its = |it: &Config| it.created.as_ref().is_some_and(|it| it.id == tenant.id);
        let Some((config, own)) = created.iter_mut().find(|it| is_its(&it.0)) else {
            point.notes.push(format!(
                "warning: the tenant {} had no backup by then, and begins empty",
                tenant.name
            ));
            continue;
        };
        Box::pin(fill(own, config, (&members, &folder), &fatal)).await?;
        point.manifest.lost_objects.append(&mut own.manifest.lost_objects);
    }
    finish(data).map_err(unwritable)?;

    // The logs of created tenants may go further than that of the server.
    let times = created.iter().map(|it| &it.1).chain([&point]).map(|it| &it.manifest.taken_at);
    let last = times.max_by_key(|it| it.parse::<jiff::Timestamp>().ok());
    if let Some(last) = last.filter(|_| !is_single).cloned() {
        point.notes.insert(0, format!("give all nodes --until {last}"));
    }
    let Point { manifest, mut notes, .. } = point;
    let (generation, backup) = (config.cluster.generation, manifest.summary());
    let mut lines = vec![format!(
        "{} is restored: generation {generation}, from the backup of {backup}",
        data.display()
    )];
    lines.append(&mut notes);
    if manifest.files.iter().any(|it| it.object.is_some()) {
        lines.push(format!(
            "its uploads are in {folder} below files.s3_url; it never changes those of the old cluster, so delete them when that is gone"
        ));
    }
    lines.push("restore the other nodes from the same backup, then start them all".to_owned());
    Ok(lines.join("\n"))
}

/// For each created tenant that had a backup at the time, its configuration and the state to restore.
async fn created_points(
    server: &Point,
    is_single: bool,
    until: Until,
    config: &Config,
) -> Result<Vec<(Config, Point)>, Coded> {
    let found = match is_single {
        true => Found::below(&server.archive.0, &server.manifest.created, &config.backup).await?,
        false => Found::in_archive(&server.archive, &config.backup).await?,
    };
    let mut all = Vec::new();
    for (folder, found) in found {
        let Some((name, id)) = CreatedTenant::of_folder(&folder) else { continue };
        // The parts of one backup are taken one after the other.
        let until = if is_single { Until::LATEST } else { until };
        let point = match found.point(until, config.cluster.generation, &|_| Ok(())).await {
            Err(error) if error.code == "BACKUP_NOT_FOUND" => continue,
            point => point?,
        };
        let partitions = point.manifest.tenants.first().map_or(1, Tenant::partitions);
        let tenant =
            CreatedTenant { name: name.into(), id, partitions, ..CreatedTenant::default() };
        all.push((config.of_created(&tenant), point));
    }
    Ok(all)
}

/// Writes the stores of a server or of a created tenant. It returns the created tenants that their rows name.
async fn fill(
    point: &mut Point,
    config: &Config,
    (members, folder): (&Members, &str),
    fatal: &FatalHook,
) -> Result<CreatedTenants, Coded> {
    let (generations, tenants) =
        (generations(&point.manifest, config)?, configs_of(&point.manifest, config)?);
    let open = |it: &&Config| open_store(it, fatal.clone());
    let stores: Vec<Store> = tenants.iter().map(open).collect::<Result<_, _>>()?;
    for (tenant, store) in point.manifest.tenants.iter().zip(&stores) {
        store.grow(tenant.indexes.len() as u16).map_err(unwritable)?;
    }
    write_rows(point, &stores).await?;
    let created = CreatedTenants::read(&stores[0].reader(Partition(0)), 0)
        .map_err(|it| unwritable(it.into()))?;
    let mut lost = Vec::new();
    for (tenant, store) in tenants.into_iter().zip(stores) {
        lost.extend(copy_uploads(point, &store, tenant, folder).await?);
        for partition in (0..store.partitions()).map(Partition) {
            let begun = store.begin_restored(partition, members.roster().peers(), generations);
            begun.await.map_err(unwritable)?;
        }
        store.close().map_err(unwritable)?;
        Voter::open(&tenant.node.data).allow().map_err(unwritable)?;
    }
    point.manifest.lost_objects = lost;
    Ok(created.unwrap_or_default())
}

fn configs_of<'a>(manifest: &Manifest, server: &'a Config) -> Result<Vec<&'a Config>, Coded> {
    manifest.tenants.iter().map(|it| config_of(it, manifest, server)).collect()
}

/// Refuses a configuration or a data folder that can't take a backup.
fn check_fits(manifest: &Manifest, config: &Config) -> Result<(), Coded> {
    generations(manifest, config)?;
    configs_of(manifest, config)?;
    if config.cluster.peers.iter().all(|it| it.id != config.node.id) {
        let message = "cluster.peers must list all nodes that are restored, this one too";
        return Err(Coded::config("CONFIG_PEERS", message));
    }
    let data = &config.node.data;
    if !place::is_empty(data).map_err(unwritable)? {
        let what = "is not empty; stop its node and move it away, or name another node.data";
        return Err(Coded::data("BACKUP_TARGET_NOT_EMPTY", format!("{} {what}", data.display())));
    }
    Ok(())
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
    tenant @ Tenant { name, .. }: &Tenant,
    manifest: &Manifest,
    server: &'a Config,
) -> Result<&'a Config, Coded> {
    let Some(config) = server.all_tenants().find(|it| it.source.tenant == *name) else {
        let message = format!("the backup has the tenant {name}; configure [tenants.{name}] too");
        return Err(Coded::config("CONFIG_TENANT", message));
    };
    let (id, had, has) = (&config.cluster.id, tenant.partitions(), config.cluster.partitions);
    if had != has {
        let had_them = if tenant.founded_with.is_some() { "was founded with" } else { "has" };
        let message = format!(
            "`{id}` {had_them} {had} partitions in the backup, {has} are configured; set cluster.partitions = {had}"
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

/// Writes the rows of the backup into the stores of its tenants, and applies the log to them.
async fn write_rows(point: &Point, stores: &[Store]) -> Result<(), Coded> {
    let Point { archive, manifest, log, .. } = point;
    let mut machines = BTreeMap::new();
    for (Tenant { name, .. }, store) in manifest.tenants.iter().zip(stores) {
        let is_wanted = |it: &File| it.tenant == *name && it.object.is_none();
        let mut contents = pin!(manifest.contents(&archive.0, is_wanted));
        while let Some((_, content)) = contents.try_next().await? {
            store.restore_piece(&content).map_err(unwritable)?;
        }
        let all = (0..store.partitions()).map(|it| store.group(Partition(it)).1);
        machines.insert(name, Vec::from_iter(all));
    }
    let mut all = pin!(segments(archive, log));
    while let Some((_, segment, entries)) = all.try_next().await? {
        for (slice, entries) in segment.slices.iter().zip(entries) {
            let of_tenant = machines.get_mut(&slice.tenant).expect("the log was checked");
            of_tenant[usize::from(slice.partition)].replay(&entries).await.map_err(unwritable)?;
        }
    }
    Ok(())
}

/// Copies the uploads that the rows of a tenant name into `folder` of its bucket. So one that was erased
/// on the way does not come back. Returns the names of those that are lost.
async fn copy_uploads(
    point: &Point,
    store: &Store,
    config: &Config,
    folder: &str,
) -> Result<BTreeSet<String>, Coded> {
    let uploads = store.freeze().uploads_in_bucket().map_err(|it| unwritable(it.into()))?;
    let named =
        BTreeSet::from_iter(uploads.iter().map(|it| api::object_name(&config.source.tenant, it)));
    let mut lost = named.clone();
    let Some(bucket) = config.bucket()?.map(Bucket::patient) else { return Ok(lost) };
    let is_wanted = |it: &File| it.object.as_ref().is_some_and(|it| named.contains(it));
    let mut contents = pin!(point.manifest.contents(&point.archive.0, is_wanted));
    while let Some((file, content)) = contents.try_next().await? {
        let Some(name) = file.object.as_ref().filter(|it| lost.remove(*it)) else { continue };
        bucket.put(&format!("{folder}{name}"), content).await.map_err(|why| {
            let message = format!(
                "the bucket of files.s3_url has failed: {why}; mend it, empty the data folder and restore again"
            );
            Coded::unavailable("BACKUP_PLACE_FAILED", message)
        })?;
    }
    Ok(lost)
}

fn finish(data: &Path) -> io::Result<()> {
    std::fs::remove_file(data.join(RESTORING))?;
    std::fs::File::open(data)?.sync_all()
}
