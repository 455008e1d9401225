//! Whether this node may vote.
//!
//! A node that has lost its disk has also lost its votes, and entries that it had acknowledged. The
//! same is true for a node with an old copy of its folder. If it voted as before, a majority
//! without acknowledged entries could elect a leader. So such a node does not vote and does not
//! start elections until all nodes have founded a new cluster, or until it has everything that was
//! acknowledged. A file remembers the right to vote.
//!
//! Such a node has also forgotten which leaders are deposed. So it takes entries only from a leader
//! of which the other nodes show that there is no newer one.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use raft_store::VOTER_FILE;
use tokio::sync::watch;

/// Whether this node may vote.
pub struct Voter {
    path: PathBuf,
    /// True while the file exists. The lock is held while the file is created or removed.
    has_right: Mutex<bool>,
    votes: watch::Sender<bool>,
}

impl Voter {
    /// Reads the right to vote from the data folder. The node does not vote yet.
    pub fn open(data: &Path) -> Self {
        let path = data.join(VOTER_FILE);
        let has_right = Mutex::new(path.exists() || planted::is(planted::Bug::VoteAfterWipe));
        Self { path, has_right, votes: watch::Sender::new(false) }
    }

    /// True if a data folder has the right to vote. Then its groups were founded.
    pub fn is_in(data: &Path) -> bool {
        data.join(VOTER_FILE).exists()
    }

    /// True while the node votes.
    pub fn votes(&self) -> bool {
        *self.votes.borrow()
    }

    /// True if the node has forgotten nothing, even if it has not begun to vote.
    pub(crate) fn has_right(&self) -> bool {
        self.votes() || *self.lock()
    }

    /// Starts voting, if the node has the right to. False if it has not.
    pub(crate) fn begin(&self) -> bool {
        let has_right = self.lock();
        self.votes.send_replace(*has_right);
        *has_right
    }

    /// Gives the node the right to vote and starts voting. The right is on disk when this returns.
    pub fn allow(&self) -> io::Result<()> {
        let mut has_right = self.lock();
        if !*has_right {
            File::create(&self.path)?.sync_all()?;
            self.sync_folder()?;
            *has_right = true;
        }
        self.votes.send_replace(true);
        Ok(())
    }

    /// Takes the right to vote away. True if the node had it.
    pub(crate) fn forbid(&self) -> bool {
        if planted::is(planted::Bug::VoteAfterWipe) {
            return false;
        }
        let mut has_right = self.lock();
        self.votes.send_replace(false);
        let removed = std::fs::remove_file(&self.path).and_then(|()| self.sync_folder());
        if let (true, Err(error)) = (*has_right, removed) {
            // At the next start, the peers report the same again.
            tracing::error!(event = "voter_file_not_removed", error = %error);
        }
        std::mem::replace(&mut *has_right, false)
    }

    /// Waits until the node does not vote.
    pub(crate) async fn forbidden(&self) {
        // The sender exists as long as this value.
        let _ = self.votes.subscribe().wait_for(|votes| !votes).await;
    }

    fn sync_folder(&self) -> io::Result<()> {
        self.path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
    }

    fn lock(&self) -> MutexGuard<'_, bool> {
        self.has_right.lock().expect("no code panics while it holds this")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_right_to_vote_outlives_a_restart_until_it_is_taken_away() {
        let folder = tempfile::tempdir().unwrap();
        let voter = Voter::open(folder.path());
        assert!(!voter.begin() && !voter.votes());
        voter.allow().unwrap();
        assert!(voter.votes());
        let voter = Voter::open(folder.path());
        assert!(!voter.votes(), "not before it begins to");
        assert!(voter.begin() && voter.votes());
        assert!(voter.forbid() && !voter.votes());
        assert!(!voter.forbid(), "it is gone already");
        assert!(!Voter::open(folder.path()).begin());
    }
}
