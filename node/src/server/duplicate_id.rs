//! Finds out from the first greetings whether another node uses this node's id, and whether
//! this node belongs to the cluster at all.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;

use cluster::exit_error::Coded;
use cluster::members::OF_ANOTHER_FOUNDING;
use cluster::peer::{Link, LinkState, Links};

/// Longest wait for the first attempt to reach each peer.
const FIRST_ATTEMPT: Duration = Duration::from_millis(2_500);
/// For this long, a peer may still see the connection of an earlier run of this node.
const GONE_AFTER: Duration = Duration::from_secs(8);

/// Makes sure that no other running node has this node's id, as far as the peers know.
///
/// # Errors
/// `NODE_ID_IN_USE`, `NODE_REMOVED` and `DATA_FOLDER_OF_ANOTHER_CLUSTER`.
pub(super) async fn id_is_free(links: &Links) -> Result<(), Coded> {
    let called = links.called();
    let refusals = join_all(called.iter().map(refusal)).await;
    links.members.check_not_removed()?;
    let is_foreign = |link: &&Arc<Link>| matches!(&*link.state().borrow(), LinkState::Down { reason } if reason == OF_ANOTHER_FOUNDING);
    // One stranger among the peers must not end a good node.
    let foreign = Vec::from_iter(called.iter().filter(is_foreign).map(|link| link.node()));
    if 2 * foreign.len() > links.members.roster().members.len() {
        let message = format!(
            "the data folder is of another cluster than the nodes {foreign:?}, although both have \
             one name; a restored cluster is a new one. Keep this folder, because it may have \
             commands that the others lack. To join them, move it aside and start with an empty one"
        );
        return Err(Coded::data("DATA_FOLDER_OF_ANOTHER_CLUSTER", message));
    }
    match refusals.into_iter().flatten().next() {
        Some(reason) => Err(Coded::unavailable("NODE_ID_IN_USE", reason)),
        None => Ok(()),
    }
}

/// The reason why a peer refuses this node's id, if it keeps refusing.
async fn refusal(link: &Arc<Link>) -> Option<String> {
    let mut states = link.state();
    let since = Instant::now();
    loop {
        let in_use = match &*states.borrow_and_update() {
            LinkState::Up => return None,
            LinkState::Down { reason } => match reason.strip_prefix("NODE_ID_IN_USE: ") {
                Some(text) => Some(text.to_owned()),
                None => return None,
            },
            LinkState::New => None,
        };
        let limit = if in_use.is_some() { GONE_AFTER } else { FIRST_ATTEMPT };
        let left = limit.checked_sub(since.elapsed());
        let changed = tokio::time::timeout(left.unwrap_or_default(), states.changed());
        match (changed.await, left) {
            (Ok(Ok(())), Some(_)) => {}
            _ => return in_use,
        }
    }
}
