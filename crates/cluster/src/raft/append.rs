//! Checks the entries and the commit that a leader sends, before openraft sees them.
//!
//! The openraft of Quorate 0.1.0 can build two kinds of wrong request (`openraft.md`). Both show in the request
//! itself, so the check reads no state that could change meanwhile. It never changes a right one.

use openraft::raft::AppendEntriesRequest;
use raft_store::TypeConfig;

/// Makes a request safe to give to openraft.
///
/// # Errors
/// A text for the leader, which then finds out anew what this node lacks.
pub(crate) fn admit(request: &mut AppendEntriesRequest<TypeConfig>) -> Result<(), &'static str> {
    // A stream of openraft checks that its leadership lasts, and only then reads the commit. If its
    // node is deposed and elected again in between, the request has the old vote and old entries
    // with the new commit. The follower would apply these entries, though the new leadership may
    // have replaced them.
    //
    // The streams of a node read only commits that this node made as a leader, and a leader commits
    // only by an entry of its own. So a commit of a later leadership always names a greater leader
    // than the vote of the request. A right commit never does, because no leader's log has an entry
    // of a later one. Without a commit, the request is an ordinary late one.
    if request.leader_commit.is_some_and(|commit| commit.leader_id > request.vote.leader_id) {
        request.leader_commit = None;
    }
    // A leader may purge entries that a stream is about to read. The stream then sends those that
    // are left, as if they followed `prev_log_id`. The follower would end at the hole in its log,
    // or keep entries of an older leader in their place.
    let next = request.prev_log_id.map_or(0, |before| before.index + 1);
    if request.entries.first().is_some_and(|first| first.log_id.index != next) {
        return Err("the entries do not follow the one that the request names");
    }
    Ok(())
}
