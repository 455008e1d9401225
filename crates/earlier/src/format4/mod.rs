//! `quorate upgrade-data`: makes a data folder of today from one that release 65b7468 has written.
//!
//! No node runs meanwhile, so no timer fires and nobody is called. The old folder is only read. The new
//! one is marked as unfinished until all is on disk.

mod schema;
mod folder;
mod rows;
mod files;
mod facts;
mod compare;
mod write;

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use cluster::config::{Config, PeerConfig};
use cluster::exit_error::Coded;
use cluster::members::Members;
use cluster::raft::Voter;
use engine::{Command, Digest, Key, Partition};
use raft_store::{FatalHook, Identity, Store};
use uuid::Uuid;

use self::folder::OldFolder;
use self::write::NewPartition;

/// The namespace of all digests of format 4.
const DIGESTS: Uuid = Uuid::from_u128(0x6b1d_52f4_9c0e_5f6a_8d37_20c4_7be1_93a5);
/// Most notices that are printed.
const NOTICES_MAX: usize = 1_000;

/// Why a folder can't be upgraded, in words.
type Reason = String;

/// The arguments of the command.
#[derive(Debug, clap::Args)]
pub struct UpgradeData {
    /// The data folder of the stopped node; it is not changed
    old: PathBuf,
    /// The folder to make; it must be new or empty
    new: PathBuf,
    /// The old folder of another node of the cluster, which may have newer data; may be repeated
    #[arg(long, value_name = "DIR")]
    with: Vec<PathBuf>,
}

/// What was written.
#[derive(Default)]
struct Tally {
    /// Of all records. It is the founding id, so nodes that have got other data refuse each other.
    digest: Uuid,
    versions: u64,
    instances: u64,
    running: u64,
    compared: u64,
    messages: u64,
    requests: u64,
    notices: Vec<String>,
    notices_left_out: u64,
    /// Work that only the old program can finish.
    unfinished: Vec<String>,
}

impl Tally {
    fn notice(&mut self, notice: String) {
        if self.notices.len() < NOTICES_MAX {
            self.notices.push(notice);
        } else {
            self.notices_left_out += 1;
        }
    }

    /// Names all unfinished work at once, because each attempt needs a stop of the old cluster.
    fn check_finished(&self) -> Result<(), Reason> {
        if self.unfinished.is_empty() {
            return Ok(());
        }
        Err(format!("finish this with the old program first: {}", self.unfinished.join("; ")))
    }
}

impl UpgradeData {
    /// Makes the new folder, and says what is in it. It has a file with the name `unfinished` until then.
    ///
    /// # Errors
    /// `DATA_FOLDER_IN_USE` or `DATA_FOLDER_NOT_UPGRADED`. Nothing is left in the new folder then.
    pub async fn run(self, unfinished: &str, fatal: FatalHook) -> Result<String, Coded> {
        let all = std::iter::once(&self.old).chain(&self.with).map(|it| OldFolder::open(it));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        let Identity { cluster, partitions, .. } = &all[0].identity;
        let is_foreign = |it: &&OldFolder| {
            (&it.identity.cluster, &it.identity.partitions) != (cluster, partitions)
        };
        if let Some(other) = all.iter().find(is_foreign) {
            return Err(not_upgraded(
                &other.path,
                &format!("it is not of the cluster `{cluster}`"),
            ));
        }
        let config = config_of(&all[0], &self.new).map_err(|why| not_upgraded(&self.old, &why))?;
        let unwritable = |error: io::Error| not_upgraded(&self.new, &error.to_string());
        let (was_there, mark) = (self.new.exists(), self.new.join(unfinished));
        self.begin(&all, &mark).map_err(unwritable)?;
        let written = fill(&all, &config, fatal).await;
        if written.is_err() {
            clear(&self.new, &mark, was_there).map_err(unwritable)?;
        }
        let tally = written?;
        fs::remove_file(mark)
            .and_then(|()| File::open(&self.new)?.sync_all())
            .map_err(unwritable)?;
        Ok(report(&config, &tally))
    }

    /// Makes the new folder with its mark.
    fn begin(&self, all: &[OldFolder], mark: &Path) -> io::Result<()> {
        let new = std::path::absolute(&self.new)?;
        let existing = new.ancestors().find_map(|it| it.canonicalize().ok()).unwrap_or_default();
        for old in all {
            if existing.starts_with(old.path.canonicalize()?) {
                return Err(io::Error::other("the new folder must lie outside of the old one"));
            }
        }
        fs::create_dir_all(&new)?;
        if mark.exists() {
            return Err(io::Error::other("it is unfinished; if no upgrade runs, delete it first"));
        }
        // A new volume has this folder.
        if fs::read_dir(&new)?.any(|it| !it.is_ok_and(|it| it.file_name() == "lost+found")) {
            return Err(io::Error::other("it is not empty; name a new folder"));
        }
        File::create_new(mark)?.sync_all()?;
        File::open(&new)?.sync_all()
    }
}

/// The digest that the old program has stored with the request id of this command. None if it did not know
/// the command.
#[must_use]
pub fn digest_of_command(instance: Key, command: &Command) -> Option<Digest> {
    let stored = schema::encode("Asked", &serde_json::to_value((instance, command)).ok()?)?;
    Some(digest_of(&stored[1..]))
}

fn digest_of(bytes: &[u8]) -> Digest {
    Uuid::new_v5(&DIGESTS, bytes)
}

fn not_upgraded(folder: &Path, why: &str) -> Coded {
    Coded::data("DATA_FOLDER_NOT_UPGRADED", format!("{}: {why}", folder.display()))
}

/// The configuration of the old node, as far as its folder depends on it.
fn config_of(old: &OldFolder, new: &Path) -> Result<Config, Reason> {
    let mut config = Config::default();
    (config.node.id, config.node.data) = (old.identity.node, new.to_owned());
    config.cluster.id.clone_from(&old.identity.cluster);
    config.cluster.partitions = old.identity.partitions;
    let peers = old.members()?.into_iter();
    config.cluster.peers = peers.map(|(id, address)| PeerConfig { id, address }).collect();
    Ok(config)
}

/// Writes everything but the end of the mark.
async fn fill(all: &[OldFolder], config: &Config, fatal: FatalHook) -> Result<Tally, Coded> {
    let new = &config.node.data;
    let unwritable = |error: io::Error| not_upgraded(new, &error.to_string());
    let members = Members::open(config, fatal.clone())?;
    let store = Store::open(new, &all[0].identity, fatal, &raft_store::Options::default());
    let store = store.map_err(|error| not_upgraded(new, &error.to_string()))?;
    let mut tally = Tally::default();
    write_rows(all, &store, &mut tally)?;
    for partition in (0..store.partitions()).map(Partition) {
        // As after a restore, no index or key is used again that the old cluster may have given out.
        store.begin_restored(partition, members.roster().peers(), 1).await.map_err(unwritable)?;
    }
    store.close().map_err(unwritable)?;
    members.found(tally.digest);
    Voter::open(new).allow().map_err(unwritable)?;
    Ok(tally)
}

fn write_rows(all: &[OldFolder], store: &Store, tally: &mut Tally) -> Result<(), Coded> {
    let newest = |partition| {
        let mut newest = (None, &all[0]);
        for old in all {
            let last = old.last(partition).map_err(|why| not_upgraded(&old.path, &why))?;
            newest = if last > newest.0 { (last, old) } else { newest };
        }
        let old = newest.1;
        Ok::<_, Coded>((old, old.rows(partition).map_err(|why| not_upgraded(&old.path, &why))?))
    };
    let first = newest(Partition(0))?;
    for partition in (0..store.partitions()).map(Partition) {
        let other = (partition.0 > 0).then(|| newest(partition)).transpose()?;
        let (old, own) = other.as_ref().unwrap_or(&first);
        let filled = NewPartition::fill(store.group(partition).1, (&first.1, own), tally);
        filled.map_err(|why| not_upgraded(&old.path, &why))?;
    }
    tally.check_finished().map_err(|why| not_upgraded(&all[0].path, &why))
}

/// Removes what was written. The mark goes last.
fn clear(new: &Path, mark: &Path, was_there: bool) -> io::Result<()> {
    for entry in fs::read_dir(new)? {
        match entry?.path() {
            path if path == mark || path.ends_with("lost+found") => {}
            path if path.is_dir() => fs::remove_dir_all(path)?,
            path => fs::remove_file(path)?,
        }
    }
    fs::remove_file(mark)?;
    if was_there { Ok(()) } else { fs::remove_dir(new) }
}

fn report(config: &Config, tally: &Tally) -> String {
    let Tally { digest, versions, instances, running, compared, messages, requests, .. } = tally;
    let (Config { node, cluster, .. }, mut said) = (config, String::new());
    let mut say = |line: &str| writeln!(said, "{line}").expect("a text takes every write");
    for notice in &tally.notices {
        say(&format!("notice: {}", notice.replace(char::is_control, " ")));
    }
    if tally.notices_left_out > 0 {
        say(&format!("and {} more notices", tally.notices_left_out));
    }
    let (new, id, partitions) = (node.data.display(), &cluster.id, cluster.partitions);
    say(&format!("{new} is ready: node {} of `{id}`, partitions: {partitions}", node.id));
    say(&format!(
        "instances: {instances} ({running} running, {compared} compared with a stored state)"
    ));
    say(&format!("versions: {versions}, kept messages: {messages}, request ids: {requests}"));
    if cluster.peers.len() == 1 {
        say("start the node as before, with this data folder");
    } else {
        say(&format!("fingerprint: {digest}"));
        say(
            "Upgrade the folders of the other nodes too. Only nodes with the same fingerprint work together. If they differ, a node was behind or ahead: upgrade each again, and name the other old folders with --with.",
        );
    }
    said
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_unfinished_work_is_named_at_once() {
        assert_eq!(Tally::default().check_finished(), Ok(()));
        let unfinished = vec!["instance 1: a".to_owned(), "instance 2: b".to_owned()];
        let said = Tally { unfinished, ..Tally::default() }.check_finished().unwrap_err();
        assert!(said.ends_with(": instance 1: a; instance 2: b"), "{said}");
    }
}
