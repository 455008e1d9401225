//! Puts a sound copy in the place of a damaged state, and sets a damaged log aside. Both happen only
//! while the folder is opened. Nothing here decides whether the cluster can bear it.
//!
//! The names of folders say how far a healing has come, so a crash at any point is safe.
//!
//! 1. `state.part` is filled. A start removes it.
//! 2. It is renamed to `state.sound` when it is whole and on disk.
//! 3. The old state and its snapshots move to `state.damaged`, and the copy becomes the state.
//! 4. The old state is removed if the log has the newest entry of each copied partition, because then
//!    the copy and the log have all that it had. Otherwise it is kept with the log as it was, and the
//!    log begins anew after the copy, as it does after a snapshot.
//!
//! If the folder `setting-aside` exists, the right to vote, the state and the log move into it. The node
//! is then one that has lost its disk.

use std::fs;
use std::io;
use std::path::Path;

use engine::Partition;
use rocksdb::checkpoint::Checkpoint;

use crate::error::OpenError;
use crate::fatal::FatalHook;
use crate::identity::{self, Identity};
use crate::log::{self, Log};
use crate::options::Options;
use crate::rows::Rows;
use crate::snapshot::{self, open_checkpoint, remove, sync_folder};
use crate::store::Store;
use crate::tables::meta;
use crate::types::LogId;
use crate::{damage, state};

/// A node has the right to vote if its data folder has this file.
pub const VOTER_FILE: &str = "voter";
/// The copy while it is filled.
pub(crate) const COPYING: &str = "state.part";
/// The copy when it is whole.
pub(crate) const SOUND: &str = "state.sound";
/// The old state, until it is known whether it must be kept.
const DAMAGED: &str = "state.damaged";
/// While this folder exists, a start moves the log and the state into it.
const SETTING_ASIDE: &str = "setting-aside";
/// Has empty databases that stand in for those that can't be opened.
pub(crate) const STAND_IN: &str = "stand-in";

/// Lets the next start move the log, the votes and the state aside, and begin with none.
///
/// # Errors
/// If the data folder can't be written.
pub fn set_aside_at_next_start(data: &Path) -> io::Result<()> {
    fs::create_dir_all(data.join(SETTING_ASIDE))?;
    sync_folder(data)
}

impl Store {
    /// Like [`Store::open`], but first finishes a healing that an earlier run has prepared.
    ///
    /// If the folder is too damaged to be opened and `may_heal` is true, the error comes together with a
    /// store that serves only to greet the other nodes and to heal. No group may run on it.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn open_to_heal(
        data: &Path,
        identity: &Identity,
        fatal: &FatalHook,
        options: &Options,
        may_heal: bool,
    ) -> Result<(Self, Option<OpenError>), OpenError> {
        let opened = Self::open_after(data, identity, fatal.clone(), options, true);
        match opened.and_then(|it| if may_heal { check_log(data).map(|()| it) } else { Ok(it) }) {
            Err(OpenError::StateDamaged(why)) if may_heal => {
                let store = Self::open_halted(data, identity, fatal.clone(), options)?;
                store.damage().halt(&why);
                Ok((store, Some(OpenError::StateDamaged(why))))
            }
            Err(OpenError::LogDamaged(why)) if may_heal => {
                remove(&data.join(STAND_IN));
                let store = Self::open(&data.join(STAND_IN), identity, fatal.clone(), options)?;
                store.damage().note_in_log(&why);
                Ok((store, Some(OpenError::LogDamaged(why))))
            }
            opened => opened.map(|store| (store, None)),
        }
    }

    /// True if the log can go on from a copy of a partition with this newest entry: it has that entry,
    /// or the entry comes after all that this node knows to be committed.
    ///
    /// # Errors
    /// If the log can't be read.
    pub fn can_go_on_from(&self, partition: Partition, id: Option<LogId>) -> io::Result<bool> {
        self.log.can_go_on_from(partition, id, self.reader(partition).applied())
    }

    /// Step 4, if a copy has become the state. Call this before the groups are opened.
    ///
    /// # Errors
    /// If the folder can't be read or written.
    pub async fn finish_healing(&self) -> io::Result<()> {
        let damaged = self.folder.join(DAMAGED);
        if !damaged.exists() {
            return Ok(());
        }
        let old_log = damaged.join(log::FOLDER);
        for partition in (0..self.partitions()).map(Partition) {
            let Some(applied) = self.reader(partition).applied() else { continue };
            if self.log.holds(partition, Some(applied))? {
                continue;
            }
            if !old_log.exists() {
                Checkpoint::new(&self.log.shared.db)
                    .and_then(|it| it.create_checkpoint(&old_log))
                    .map_err(io::Error::other)?;
                sync_folder(&damaged)?;
            }
            self.group(partition).0.begin_after(applied).await?;
        }
        if old_log.exists() {
            keep(&self.folder, DAMAGED)?;
        } else {
            fs::remove_dir_all(&damaged)?;
        }
        tracing::info!(event = "healed", folder = %self.folder.display(), "the state is a sound copy");
        Ok(())
    }
}

/// Moves everything aside, if that was ordered. The right to vote goes first, and no part is opened
/// before all have gone.
pub(crate) fn set_aside(data: &Path, identity: &Identity) -> Result<(), OpenError> {
    let aside = data.join(SETTING_ASIDE);
    if !aside.exists() {
        return Ok(());
    }
    // The folder may be in use, or belong to another node.
    match data.join(log::FOLDER).exists().then(|| log::open_db(data, identity)) {
        None | Some(Ok(_) | Err(OpenError::LogDamaged(_))) => {}
        Some(Err(error)) => return Err(error),
    }
    let state = [state::FOLDER, snapshot::FOLDER, SOUND, DAMAGED, damage::FILE];
    move_all(&[VOTER_FILE], data, &aside)?;
    move_all(&state, data, &aside)?;
    move_all(&[log::FOLDER, log::WATERMARK_FILE, log::DAMAGED_FILE], data, &aside)?;
    Ok(keep(data, SETTING_ASIDE)?)
}

/// Refuses a log that took no more writes in the last run. It does so once, because a log that can't be
/// healed may still work.
fn check_log(data: &Path) -> Result<(), OpenError> {
    let Some(why) = identity::read_note(data, log::DAMAGED_FILE)? else { return Ok(()) };
    fs::remove_file(data.join(log::DAMAGED_FILE))?;
    Err(OpenError::LogDamaged(why))
}

/// Step 3, if there is a whole copy. The log must be open, so no other process uses the folder.
pub(crate) fn take_copy(data: &Path, log: &Log) -> io::Result<()> {
    remove(&data.join(COPYING));
    remove(&data.join(STAND_IN));
    let (sound, damaged) = (data.join(SOUND), data.join(DAMAGED));
    if !sound.exists() {
        return Ok(());
    }
    if let Err(error) = check_copy(&sound, log) {
        tracing::warn!(event = "healing_copy_dropped", error = %error);
        remove(&sound);
        return Ok(());
    }
    // The copy of an earlier healing was damaged before that one was finished.
    let old = [snapshot::FOLDER, damage::FILE, state::FOLDER];
    if old.iter().any(|it| damaged.join(it).exists() && data.join(it).exists()) {
        keep(data, DAMAGED)?;
    }
    fs::create_dir_all(&damaged)?;
    move_all(&old, data, &damaged)?;
    fs::rename(sound, data.join(state::FOLDER))?;
    sync_folder(data)
}

/// A snapshot of the leader may have moved the log beyond the copy since that was made.
fn check_copy(copy: &Path, log: &Log) -> io::Result<()> {
    let db = open_checkpoint(copy)?;
    for partition in (0..log.shared.groups.count.get()).map(Partition) {
        if !log.can_go_on_from(partition, meta::applied(&Rows::of(&db), partition)?, None)? {
            let why = format!("the log of partition {partition} can't go on from the copy");
            return Err(io::Error::other(why));
        }
    }
    Ok(())
}

fn move_all(names: &[&str], from: &Path, to: &Path) -> io::Result<()> {
    for name in names.iter().filter(|it| from.join(it).exists()) {
        fs::rename(from.join(name), to.join(name))?;
    }
    sync_folder(to)?;
    sync_folder(from)
}

/// Gives a folder a name under which only an operator removes it.
fn keep(data: &Path, name: &str) -> io::Result<()> {
    let mut names = (1..u32::MAX).map(|number| data.join(format!("kept-{number}")));
    let kept = names.find(|it| !it.exists()).ok_or(io::ErrorKind::AlreadyExists)?;
    fs::rename(data.join(name), &kept)?;
    tracing::warn!(
        event = "damaged_files_kept",
        folder = %kept.display(),
        "remove this folder once `quorate cluster wait --caught-up` succeeds"
    );
    sync_folder(data)
}
