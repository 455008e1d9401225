//! Takes one backup into an archive, and removes what no kept backup needs.
//!
//! Two nodes may do so at once, and either may stand still for any time. No lock keeps them apart:
//!
//! 1. A node claims an id, and only then reads the newest manifest. It uses no pieces but its own
//!    and those of that manifest, and keeps no backups but those which that manifest keeps.
//! 2. A node writes its manifest, and only then looks at the claims. If one is higher, it removes
//!    nothing. Otherwise every later backup builds on this one, so what this one does not need is
//!    never needed again.
//! 3. It removes only files of lower ids, and no name is ever used by another backup. So a late
//!    removal hits nothing new.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use engine::Upload;
use futures::{StreamExt, TryStreamExt, stream};
use raft_store::Cutting;
use uuid::Uuid;

use super::archive::{
    Archive, BACKUPS, Base, CLAIMS, Kept, LOG, PIECES, Position, id_after, id_of, sum, time,
};
use super::manifest::{File, Manifest, Tenant, sha256};
use super::place::{Place, TRANSFERS_MAX, blocking};
use super::schedule::{Fetched, Shift, failed, fetch, listed, refused};
use cluster::exit_error::Coded;
use cluster::router::{Content, Source, View, cut};

/// Files that are removed at a time.
const REMOVALS_MAX: usize = 16;
/// After so many refusals in a folder, the rest waits for the next backup. It is younger, and so is
/// its lock.
const REFUSALS_MAX: usize = 16;

/// Takes the backups of one shift.
pub(super) struct Taker<'a> {
    shift: &'a Shift,
    /// The id of an attempt that has failed. The next one goes on with its pieces.
    begun: Option<String>,
}

/// Writes the pieces of one backup.
struct Pieces<'a> {
    place: &'a Place,
    id: &'a str,
    /// The names of all pieces that are there. One that has gone missing is sent again.
    present: BTreeSet<String>,
    /// The pieces of the backup before, by checksum.
    known: BTreeMap<String, String>,
}

enum Stored {
    Rows(File),
    Uploads(Vec<Upload>),
}

impl<'a> Taker<'a> {
    pub(super) fn new(shift: &'a Shift) -> Self {
        Self { shift, begun: None }
    }

    /// Takes a backup. False if another node has gone further than this one knows.
    pub(super) async fn take(&mut self) -> Result<bool, Coded> {
        let (shift, id) = (self.shift, self.claim().await?);
        let (archive, shipped) = (&shift.archive, shift.chain.borrow().clone());
        let before = archive.newest().await?;
        let chain_before = before.as_ref().map(|it| it.own.chain.clone());
        let chain = match shipped {
            Some(chain) => chain,
            None => id_after(archive.ids(LOG).await?.last().max(chain_before.as_ref())),
        };
        if before.as_ref().is_some_and(|it| it.own.id >= id || it.own.chain > chain) {
            return Ok(false);
        }
        let (mut earlier, files) = match before {
            Some(it) => ([it.earlier, vec![it.own]].concat(), it.manifest.files),
            None => Default::default(),
        };
        earlier.drain(..(earlier.len() + 1).saturating_sub(shift.config().keep));
        let present = archive.0.list(PIECES).await?.into_iter();
        let present = BTreeSet::from_iter(present.map(|it| format!("{PIECES}{it}")));
        let known = files.into_iter().filter(|it| present.contains(&it.name));
        let known = known.map(|it| (it.sha256, it.name)).collect();
        let pieces = Pieces { place: &archive.0, id: &id, present, known };

        let views = cut(&shift.tenants).await.map_err(refused)?;
        let (mut manifest, position, at_ms) = describe(&shift.tenants, &views);
        for (source, view) in shift.tenants.iter().zip(views) {
            Box::pin(pieces.copy(source, view, &mut manifest)).await?;
        }
        let is_sent = |it: &&File| !pieces.present.contains(&it.name);
        let sent_bytes: u64 = manifest.files.iter().filter(is_sent).map(|it| it.bytes).sum();
        let own = Kept { id: id.clone(), at_ms, chain, sum: sum(&position) };
        let base = Base { own, earlier, position, manifest };
        let (text, base) = blocking(move || (serde_json::to_vec(&base), base)).await;
        // A write that has failed may still arrive, so the id is used up.
        self.begun = None;
        archive.0.write(&format!("{BACKUPS}{id}"), text.map_err(failed)?.into()).await?;
        let (bytes, lost_uploads) = (base.manifest.bytes(), base.manifest.lost_objects.len());
        let at = time(at_ms);
        tracing::info!(event = "backup_taken", id, at, bytes, sent_bytes, lost_uploads);
        shift.note_newest(Some(base.own.clone()));
        if let Err(error) = Box::pin(remove_old(archive, base)).await {
            let advice = "the backup is whole; the removal is tried again after the next one";
            tracing::warn!(event = "backup_not_removed", why = error.message, "{advice}");
        }
        Ok(true)
    }

    async fn claim(&mut self) -> Result<String, Coded> {
        let (archive, first) = (&self.shift.archive, &self.shift.tenants[0].router.groups.first);
        self.shift.check_tenants()?;
        // A node that is cut off would outbid the true leader again and again.
        let leads = first.barrier.pass().await;
        leads.map_err(|_| failed("no majority confirms that this node leads"))?;
        let highest = archive.ids(CLAIMS).await?.pop().max(archive.ids(BACKUPS).await?.pop());
        if let Some(id) = self.begun.clone().filter(|it| Some(it) == highest.as_ref()) {
            return Ok(id);
        }
        let id = id_after(highest.as_ref());
        archive.0.write(&format!("{CLAIMS}{id}"), Bytes::new()).await?;
        Ok(self.begun.insert(id).clone())
    }
}

/// A manifest without files, and where and when its cut is.
fn describe(tenants: &[Source], views: &[View]) -> (Manifest, Position, u64) {
    let names = || tenants.iter().map(|it| it.router.config.source.tenant.clone()).zip(views);
    let (cluster, at_ms) = (&tenants[0].router.config.cluster, views[0].at.0);
    let manifest = Manifest {
        id: Uuid::now_v7(),
        cluster: cluster.id.clone(),
        generation: cluster.generation,
        taken_at: time(at_ms),
        version: env!("CARGO_PKG_VERSION").into(),
        store_format: raft_store::FORMAT_VERSION,
        level: views.iter().map(|it| it.level).max().unwrap_or_default(),
        tenants: tenants
            .iter()
            .zip(views)
            .map(|(it, view)| Tenant::of(&it.router.config, view.indexes()))
            .collect(),
        lost_objects: Vec::new(),
        files: Vec::new(),
        stopped: None,
        created: Vec::new(),
    };
    (manifest, names().map(|(name, view)| (name, view.points.clone())).collect(), at_ms)
}

impl Pieces<'_> {
    /// Stores and lists the rows of one tenant, and the uploads that S3 keeps for it.
    async fn copy(&self, source: &Source, view: View, to: &mut Manifest) -> Result<(), Coded> {
        let mut contents = view.read(Cutting::ByKeys);
        let contents = stream::poll_fn(move |context| contents.poll_recv(context));
        let mut stored = contents.map(|it| self.store(source, it)).buffered(TRANSFERS_MAX);
        let uploads = loop {
            match stored.try_next().await?.ok_or_else(|| failed("its thread has ended"))? {
                Stored::Rows(file) => to.files.push(file),
                Stored::Uploads(uploads) => break uploads,
            }
        };
        let mut copied =
            stream::iter(uploads).map(|it| self.store_upload(source, it)).buffered(TRANSFERS_MAX);
        let (mut stored, mut denial) = (None, None);
        while let Some((upload, file, missed)) = copied.try_next().await? {
            match missed {
                None => {
                    to.files.push(file);
                    stored = Some(upload);
                    continue;
                }
                Some(Fetched::Denied(why)) => denial = Some(why),
                Some(Fetched::Lost | Fetched::Content(_)) => {}
            }
            to.lost_objects.extend(file.object);
        }
        // A denial means a lost upload only if the same key reads others.
        match (denial, stored) {
            (None, _) => Ok(()),
            (Some(why), None) => Err(why),
            (Some(_), Some(other)) => match fetch(source, &other).await? {
                Fetched::Denied(why) => Err(why),
                Fetched::Content(_) | Fetched::Lost => Ok(()),
            },
        }
    }

    async fn store(&self, of: &Source, content: std::io::Result<Content>) -> Result<Stored, Coded> {
        let (partition, rows) = match content.map_err(failed)? {
            Content::Rows(partition, rows) => (partition.0.into(), rows),
            Content::Uploads(uploads) => return Ok(Stored::Uploads(uploads)),
        };
        let (sha256, rows) = blocking(move || (sha256(&rows), rows)).await;
        let (name, bytes) = (self.name(&sha256), rows.len() as u64);
        if !self.present.contains(&name) {
            self.place.write(&name, rows.into()).await?;
        }
        let tenant = of.router.config.source.tenant.clone();
        Ok(Stored::Rows(File { name, tenant, partition, object: None, bytes, sha256 }))
    }

    /// Returns how the upload is listed, and the reason if it is not stored.
    async fn store_upload(
        &self,
        source: &Source,
        upload: Upload,
    ) -> Result<(Upload, File, Option<Fetched>), Coded> {
        let file = listed(source, &upload, self.name(&upload.digest));
        if !self.present.contains(&file.name) {
            match fetch(source, &upload).await? {
                Fetched::Content(content) => self.place.write(&file.name, content).await?,
                missed => return Ok((upload, file, Some(missed))),
            }
        }
        Ok((upload, file, None))
    }

    fn name(&self, sha256: &str) -> String {
        let own = || format!("{PIECES}{}-{}", self.id, self.place.name_of(sha256));
        self.known.get(sha256).cloned().unwrap_or_else(own)
    }
}

/// Removes what none of the backups needs that this new one keeps. A refusal stops only its folder.
async fn remove_old(archive: &Archive, base: Base) -> Result<(), Coded> {
    let (place, Base { own, mut earlier, manifest, .. }) = (&archive.0, base);
    if archive.ids(CLAIMS).await?.last() != Some(&own.id) {
        return Ok(());
    }
    let mut needed = BTreeSet::from_iter(manifest.files.into_iter().map(|it| it.name));
    for Kept { id, .. } in &earlier {
        needed.extend(archive.base(id).await?.manifest.files.into_iter().map(|it| it.name));
        needed.insert(format!("{BACKUPS}{id}"));
    }
    let mut outcome = Ok(());
    for folder in [BACKUPS, PIECES, CLAIMS] {
        let mut names = place.list(folder).await?;
        names.retain(|name| id_of(name).is_some_and(|id| *id < *own.id));
        names.iter_mut().for_each(|name| name.insert_str(0, folder));
        names.retain(|name| !needed.contains(name));
        outcome = outcome.and(remove_all(place, names).await);
    }
    earlier.push(own);
    outcome.and(remove_old_log(archive, &earlier).await)
}

/// Removes the log up to the oldest kept backup of each chain, and all chains before these.
async fn remove_old_log(archive: &Archive, kept: &[Kept]) -> Result<(), Coded> {
    for chain in archive.ids(LOG).await? {
        let first = kept.iter().find(|it| it.chain == chain).map(|it| it.sum);
        let is_old = kept.iter().all(|it| it.chain > chain);
        let Some(last_goal) = first.or(is_old.then_some(u64::MAX)) else { continue };
        let goes = |name: &String| {
            let goal = name.split_once('-').and_then(|it| it.0.parse::<u64>().ok());
            goal.is_some_and(|it| it <= last_goal)
        };
        for hour in archive.hours(&chain).await? {
            let mut names = archive.0.list(&hour).await?;
            let count = names.len();
            names.retain(goes);
            let is_last = names.len() < count && !is_old;
            names.iter_mut().for_each(|name| name.insert_str(0, &hour));
            remove_all(&archive.0, names).await?;
            if is_last {
                break;
            }
            archive.0.remove_if_empty(&hour).await;
        }
        if is_old {
            archive.0.remove_if_empty(&format!("{LOG}{chain}")).await;
        }
    }
    Ok(())
}

async fn remove_all(place: &Place, names: Vec<String>) -> Result<(), Coded> {
    let remove = |name: String| async move { place.remove(&name).await };
    let mut removals = stream::iter(names).map(remove).buffered(REMOVALS_MAX);
    let mut refusals = Vec::new();
    while refusals.len() < REFUSALS_MAX
        && let Some(removed) = removals.next().await
    {
        refusals.extend(removed.err());
    }
    refusals.into_iter().next().map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use cluster::config::BackupConfig;

    use super::super::create::begin;
    use super::*;

    fn id(number: u64) -> String {
        format!("{number:010}-00000000")
    }

    /// A backup that keeps no other, and has one piece of the backup `piece_of`.
    fn base(number: u64, piece_of: u64) -> Base {
        let (mut manifest, (tenant, sha256)) = (begin(Default::default()), Default::default());
        let name = format!("{PIECES}{}-a", id(piece_of));
        manifest.files.push(File { name, tenant, partition: 0, object: None, bytes: 0, sha256 });
        let own = Kept { id: id(number), at_ms: 0, chain: id(1), sum: 0 };
        Base { own, earlier: Vec::new(), position: Position::new(), manifest }
    }

    #[tokio::test]
    async fn a_former_leader_removes_nothing_that_the_next_one_may_build_on() {
        let folder = tempfile::tempdir().unwrap();
        let place = Place::of(folder.path().to_str().unwrap(), &BackupConfig::default()).unwrap();
        let archive = Archive::new(place, None);
        for id in [1, 2, 3].map(id) {
            for name in [format!("{CLAIMS}{id}"), format!("{PIECES}{id}-a")] {
                archive.0.write(&name, Bytes::new()).await.unwrap();
            }
        }
        // Backup 3 has begun before backup 2 was there, so it builds on backup 1.
        remove_old(&archive, base(2, 2)).await.unwrap();
        assert_eq!(archive.0.list(PIECES).await.unwrap().len(), 3);
        remove_old(&archive, base(3, 1)).await.unwrap();
        assert_eq!(archive.0.list(PIECES).await.unwrap(), [id(1) + "-a", id(3) + "-a"]);
    }
}
