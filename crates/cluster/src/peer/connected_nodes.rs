//! Remembers which nodes are connected to this one, so that two running nodes can't share an id.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::frame::{HELLO_TEXT_BYTES_MAX, Hello, PROTOCOL_MIN};
use crate::codec;
use crate::members::{Members, Roster};

/// Pause before the same refusal is logged again.
const REFUSAL_LOG_PAUSE: Duration = Duration::from_secs(30);

/// The nodes connected to this one.
pub struct Guests {
    pub cluster: String,
    partitions: u16,
    boot: Uuid,
    members: Arc<Members>,
    connected: Mutex<BTreeMap<u64, Guest>>,
    /// The last refusal that was logged, and when.
    logged: Mutex<Option<(String, Instant)>>,
}

struct Guest {
    boot: Uuid,
    address: String,
    connections: u32,
}

/// Counts one connection of a node as long as it exists.
pub(super) struct Seat<'a> {
    guests: &'a Guests,
    pub(super) node: u64,
    boot: Uuid,
}

impl Guests {
    /// Creates the list. Only members may connect.
    pub fn new(cluster: String, partitions: u16, boot: Uuid, members: Arc<Members>) -> Self {
        Self {
            cluster,
            partitions,
            boot,
            members,
            connected: Mutex::default(),
            logged: Mutex::default(),
        }
    }

    /// True while the node has a stream to this one.
    pub(crate) fn has(&self, node: u64) -> bool {
        self.connected.lock().expect("no code panics while it holds the guests").contains_key(&node)
    }

    /// Logs a refusal. The same one is not logged again for a while, because the other node keeps
    /// trying.
    pub(super) fn log_refusal(&self, peer: u64, reason: &str) {
        let mut logged = self.logged.lock().expect("no code panics while it holds the note");
        let is_new = logged
            .as_ref()
            .is_none_or(|(last, at)| last != reason || at.elapsed() > REFUSAL_LOG_PAUSE);
        if is_new {
            tracing::warn!(event = "peer_refused", peer, reason);
            *logged = Some((reason.to_owned(), Instant::now()));
        }
    }

    /// Refuses a node that is no member. It may be one that this node has not heard of yet, so its
    /// roster counts too.
    fn check_member(&self, hello: &Hello) -> Result<(), String> {
        let (node, told): (_, Roster) = (hello.node, codec::decode(&hello.roster)?);
        let known = self.members.roster();
        if known.removed.contains(&node)
            && told.founding.is_none_or(|it| Some(it) == known.founding)
        {
            return Err(format!("NODE_REMOVED: node {node} was removed from the cluster"));
        }
        self.members.hear(&told)?;
        match self.members.roster().part_of(node) {
            Some(_) => Ok(()),
            None => Err(format!(
                "PEER_UNKNOWN: node {node} is no member; add it with `quorate cluster add`, or check cluster.peers"
            )),
        }
    }

    /// Accepts a connection, or refuses it with a code.
    pub(super) fn admit(&self, hello: &Hello) -> Result<Seat<'_>, String> {
        if hello.protocol < PROTOCOL_MIN {
            return Err(format!(
                "PEER_PROTOCOL: this node speaks protocols from {PROTOCOL_MIN} on, the other {}; upgrade the older one",
                hello.protocol
            ));
        }
        if hello.cluster != self.cluster {
            return Err(format!(
                "PEER_OF_ANOTHER_CLUSTER: this node is of cluster `{}`, the other of `{}`; check cluster.id, cluster.generation, cluster.peers and the tenants",
                self.cluster,
                clip(&hello.cluster)
            ));
        }
        hello.check_partitions(self.partitions.into())?;
        let boot = hello.boot_id().ok_or("PEER_PROTOCOL: the greeting has no boot id")?;
        if hello.node == self.members.node && boot != self.boot {
            return Err(format!(
                "NODE_ID_IN_USE: this is node {}, and it runs already; give every node its own node.id",
                hello.node
            ));
        }
        self.check_member(hello)?;
        let mut connected =
            self.connected.lock().expect("no code panics while it holds the guests");
        let guest = connected.entry(hello.node).or_insert_with(|| Guest {
            boot,
            address: clip(&hello.address),
            connections: 0,
        });
        if guest.boot != boot {
            return Err(format!(
                "NODE_ID_IN_USE: node {} is connected already, from {}; give every node its own node.id",
                hello.node, guest.address
            ));
        }
        guest.connections += 1;
        Ok(Seat { guests: self, node: hello.node, boot })
    }
}

impl Drop for Seat<'_> {
    fn drop(&mut self) {
        let mut connected =
            self.guests.connected.lock().expect("no code panics while it holds the guests");
        if let Some(guest) = connected.get_mut(&self.node)
            && guest.boot == self.boot
        {
            guest.connections -= 1;
            if guest.connections == 0 {
                connected.remove(&self.node);
            }
        }
    }
}

/// Shortens a text from outside, so that it can be shown.
fn clip(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(HELLO_TEXT_BYTES_MAX / 4).collect()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::config::{Config, PeerConfig};

    fn hello(cluster: &str, node: u64, boot: u128) -> Hello {
        Hello {
            cluster: cluster.into(),
            node,
            partitions: 4,
            protocol: PROTOCOL_MIN,
            boot: Bytes::copy_from_slice(Uuid::from_u128(boot).as_bytes()),
            address: "n2:7401".into(),
            remembered: Bytes::new(),
            roster: codec::encode(&*guests().members.roster()),
            ..Hello::default()
        }
    }

    fn guests() -> Guests {
        let mut config = Config::default();
        config.node.id = 1;
        config.cluster.peers = [1, 2, 3].map(|id| PeerConfig { id, address: "a:1".into() }).into();
        let members = Members::open(&config, Arc::new(drop)).unwrap();
        Guests::new("a".into(), 4, Uuid::from_u128(1), Arc::new(members))
    }

    fn refusal(guests: &Guests, hello: &Hello) -> String {
        guests.admit(hello).err().unwrap_or_default()
    }

    #[test]
    fn strangers_are_refused_with_a_code() {
        let guests = guests();
        assert!(refusal(&guests, &hello("b", 2, 2)).starts_with("PEER_OF_ANOTHER_CLUSTER"));
        assert!(
            refusal(&guests, &Hello { partitions: 2, ..hello("a", 2, 2) }).contains("2 partitions")
        );
        assert!(refusal(&guests, &hello("a", 4, 2)).starts_with("PEER_UNKNOWN"));
        assert!(refusal(&guests, &hello("a", 1, 9)).starts_with("NODE_ID_IN_USE"));
        let speaking = |protocol| refusal(&guests, &Hello { protocol, ..hello("a", 2, 2) });
        assert!(speaking(PROTOCOL_MIN - 1).starts_with("PEER_PROTOCOL"));
        assert_eq!(speaking(crate::peer::PROTOCOL + 1), "", "the newer node decides");
        let no_boot = Hello { boot: Bytes::new(), ..hello("a", 2, 2) };
        assert!(refusal(&guests, &no_boot).starts_with("PEER_PROTOCOL"));
    }

    #[test]
    fn an_id_belongs_to_one_start_of_a_node_until_it_is_gone() {
        let guests = guests();
        let first = guests.admit(&hello("a", 2, 2));
        let again = guests.admit(&hello("a", 2, 2));
        assert!(first.is_ok() && again.is_ok(), "the same start may reconnect");
        let other = hello("a", 2, 77);
        assert!(refusal(&guests, &other).starts_with("NODE_ID_IN_USE"));
        assert!(refusal(&guests, &other).contains("n2:7401"), "says where the first one is");
        drop(first);
        assert!(!refusal(&guests, &other).is_empty(), "one connection is left");
        drop(again);
        assert!(guests.admit(&other).is_ok(), "a restarted node comes back");
    }
}
