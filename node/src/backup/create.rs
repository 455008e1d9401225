//! `quorate backup create`: stores what a node sends, reads it back, and only then writes the manifest.

use std::process::ExitCode;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use proto::v1;
use quorate_client::cli::Flags;
use quorate_client::{BackupStream, Error, ErrorKind};
use raft_store::FatalHook;
use serde_json::json;
use uuid::Uuid;

use super::manifest::{BEGUN, File, MANIFEST, Manifest, Tenant, sha256};
use super::place::{Place, TRANSFERS_MAX};
use super::stopped;
use crate::logging;
use cluster::config::{BackupConfig, CREATED, Config};
use cluster::exit_error::Coded;

/// How often a backup is begun, if it breaks off again and again. Each further endpoint allows one more.
const ATTEMPTS_MAX: usize = 3;

/// Takes a backup of the cluster that `flags` name, or of a stopped node. It prints what the backup is
/// of, or why the cluster refuses.
///
/// # Errors
/// If the place is not empty, or fails.
pub(crate) async fn create(
    address: &str,
    flags: &Flags,
    node: Option<(Config, FatalHook)>,
) -> Result<ExitCode, Coded> {
    let place = Place::of(address, &BackupConfig::default())?;
    if !place.is_free(&[BEGUN, MANIFEST]).await? {
        let message = format!("{place} is not empty; name a new folder for each backup");
        return Err(Coded::data("BACKUP_TARGET_NOT_EMPTY", message));
    }
    let taken = match node {
        Some((config, fatal)) => Ok(Box::pin(stopped::take(&place, &config, fatal)).await?),
        None => Box::pin(take_all(&place, flags)).await?,
    };
    let manifest = match taken {
        Ok(manifest) => manifest,
        Err(error) => return Ok(flags.finish(Err(error))),
    };
    manifest.finish(&place).await?;
    let manifest = Manifest::read(&place).await?;
    let mut document = json!(manifest);
    (document["files"], document["bytes"]) = (json!(manifest.files.len()), json!(manifest.bytes()));
    let text = format!("{place} is written and verified: {}", manifest.summary());
    Ok(flags.finish(Ok((document, text))))
}

/// Stores the files of the server, and a whole backup of each created tenant below them.
async fn take_all(place: &Place, flags: &Flags) -> Result<Result<Manifest, Error>, Coded> {
    let taken = take(place, flags.clone(), "").await?;
    for folder in taken.iter().flat_map(|it| &it.created) {
        let own = place.within(CREATED).within(folder);
        match take(&own, flags.clone(), folder).await? {
            Ok(manifest) => manifest.finish(&own).await?,
            Err(error) => return Ok(Err(error)),
        }
    }
    Ok(taken)
}

/// Stores the files of a backup. If its node fails, it begins again at the next endpoint. That needs a
/// new cut, because only the failed node had the rows of the old one. The inner error is that of the cluster.
async fn take(
    place: &Place,
    mut flags: Flags,
    created: &str,
) -> Result<Result<Manifest, Error>, Coded> {
    let (mut attempt, attempts_max) = (1, ATTEMPTS_MAX.max(flags.endpoint.len()));
    loop {
        let (head, stream) =
            match async { flags.client().await?.take_backup_of(Some(created)).await }.await {
                Ok(opened) => opened,
                Err(error) => return Ok(Err(error)),
            };
        let mut manifest = begin(head);
        place.write(BEGUN, format!("{}\n", manifest.id).into()).await?;
        match receive(stream, place, &mut manifest).await? {
            Err(error) if error.kind == ErrorKind::Unavailable && attempt < attempts_max => {
                logging::print(std::io::stderr(), format!("{error}; beginning again\n"));
            }
            ended => return Ok(ended.map(|()| manifest)),
        }
        for file in &manifest.files {
            place.remove(&file.name).await?;
        }
        flags.endpoint.rotate_left(1);
        attempt += 1;
    }
}

/// The manifest of a backup that has no files yet.
pub(super) fn begin(head: v1::BackupHead) -> Manifest {
    let tenant = |v1::BackupTenant { name, indexes, founded_with }| Tenant {
        name,
        indexes,
        founded_with: founded_with.map(|it| it as u16),
    };
    let taken_at = jiff::Timestamp::from_millisecond(head.taken_at_ms).unwrap_or_default();
    Manifest {
        id: Uuid::now_v7(),
        cluster: head.cluster_id,
        generation: head.generation,
        taken_at: taken_at.to_string(),
        version: head.version,
        store_format: head.store_format,
        level: head.level,
        tenants: head.tenants.into_iter().map(tenant).collect(),
        lost_objects: Vec::new(),
        files: Vec::new(),
        stopped: None,
        created: head.created_tenants,
    }
}

/// Writes each piece to a file, and lists it. No write is under way when this returns with a result.
async fn receive(
    mut stream: BackupStream,
    place: &Place,
    manifest: &mut Manifest,
) -> Result<Result<(), Error>, Coded> {
    let mut writes = FuturesUnordered::new();
    let ended = loop {
        // The stream keeps a part that has come in half, so it may be interrupted.
        let part = tokio::select! {
            part = stream.receive(), if writes.len() < TRANSFERS_MAX => part,
            Some(written) = writes.next() => {
                written?;
                continue;
            }
        };
        match part {
            Ok(Some(piece)) => {
                let (name, content) = list(manifest, piece);
                writes.push(write(place, name, content));
            }
            Ok(None) => break Ok(()),
            Err(error) => break Err(error),
        }
    };
    while writes.next().await.transpose()?.is_some() {}
    manifest.lost_objects = stream.end.lost_objects;
    Ok(ended)
}

/// Lists a piece in the manifest. Returns the name and the content of its file.
pub(super) fn list(manifest: &mut Manifest, piece: v1::BackupPiece) -> (String, Vec<u8>) {
    let v1::BackupPiece { tenant, partition, object, content } = piece;
    let name = format!("{:06}.piece", manifest.files.len() + 1);
    let (bytes, sha256) = (content.len() as u64, sha256(&content));
    manifest.files.push(File { name: name.clone(), tenant, partition, object, bytes, sha256 });
    (name, content)
}

async fn write(place: &Place, name: String, content: Vec<u8>) -> Result<(), Coded> {
    place.write(&name, content.into()).await
}
