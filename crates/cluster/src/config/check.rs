//! Finds contradictions in a configuration. Each has a code and says what to do.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::ops::RangeInclusive;

use endpoints::{Connections, Inbound, Sources};
use engine::{Partition, Retention};

use super::{Addresses, Config, PeerConfig, RaftConfig, log_filter, telemetry};
use crate::exit_error::Coded;

/// Most nodes of a cluster.
pub const NODES_MAX: usize = 9;
/// On how many nodes a partition may live. 0 stands for all.
pub const REPLICAS: [u8; 3] = [0, 3, 5];
/// Allowed times for which repeats of requests are noticed: up to a year.
const REQUESTS_KEPT_HOURS: RangeInclusive<u64> = 1..=366 * 24;
/// Longest cluster id.
const CLUSTER_ID_BYTES_MAX: usize = 128;
/// What the path of the console can't begin with.
const OWN_PATHS: [&str; 7] = ["v1", "auth", "assets", "inbound", "apps", "scim", "reference"];

impl Config {
    /// Checks everything that can be checked without opening anything.
    ///
    /// # Errors
    /// The first thing that is wrong, with its code.
    pub fn check(&self, insecure: bool) -> Result<Addresses, Coded> {
        self.check_tenant()?;
        for tenant in &self.tenants {
            tenant.check_tenant().map_err(|error| tenant.source.placed(error))?;
        }
        self.check_security()?;
        super::backup::check(self)?;
        let addresses = Addresses {
            client: address("listen.client", &self.listen.client)?,
            peer: address("listen.peer", &self.listen.peer)?,
            admin: address("listen.admin", &self.listen.admin)?,
        };
        apart(&addresses)?;
        self.proxies()?;
        let is_secure = self.tls()?.is_some() && self.has_sign_in();
        if !is_secure && !insecure {
            loopback(&addresses)?;
        }
        Ok(addresses)
    }

    fn check_tenant(&self) -> Result<(), Coded> {
        self.check_sign_in()?;
        for check in [
            node,
            cluster,
            peers,
            raft,
            limits,
            retention,
            log,
            telemetry::check,
            super::apps::check,
        ] {
            check(self)?;
        }
        self.connections()?;
        self.sources()?;
        self.bucket()?;
        if !self.console.url.is_empty()
            && !matches!(self.console.url.split_once("://"), Some(("http" | "https", _)))
        {
            return Err(Coded::config(
                "CONFIG_INVALID",
                "console.url must begin with http:// or https://",
            ));
        }
        let path = self.console.path();
        let first = path.split('/').nth(1).unwrap_or_default();
        let message =
            format!("the node has paths of its own below /{first}; give console.url another path");
        need(!OWN_PATHS.contains(&first), "CONFIG_INVALID", message)
    }

    /// The sources of events, with their secrets.
    pub(crate) fn sources(&self) -> Result<Sources, Coded> {
        let sources = self.inbound.iter().map(|(name, config)| {
            match Inbound::new(name, config, &self.outbound) {
                Ok(source) => Ok((name.clone(), source)),
                Err(why) => Err(Coded::config("CONFIG_ENDPOINT", format!("inbound.{name}.{why}"))),
            }
        });
        sources.collect()
    }

    /// The endpoints, with their secrets. None of them is connected yet.
    pub(crate) fn connections(&self) -> Result<Connections, Coded> {
        let connections = Connections::default();
        connections
            .configure(&self.endpoints, &self.outbound)
            .map_err(|why| Coded::config("CONFIG_ENDPOINT", why))?;
        Ok(connections)
    }
}

/// Refuses the configuration with this code, unless `is_fine`.
pub(super) fn need(
    is_fine: bool,
    code: &'static str,
    message: impl Into<String>,
) -> Result<(), Coded> {
    if is_fine { Ok(()) } else { Err(Coded::config(code, message)) }
}

fn node(config: &Config) -> Result<(), Coded> {
    let id = "node.id is missing or 0; give every node its own number, from 1";
    need(config.node.id != 0, "CONFIG_NODE_ID", id)?;
    let zone = &config.node.zone;
    let is_plain = zone.len() <= 64 && zone.trim() == zone && !zone.contains(char::is_control);
    need(
        is_plain,
        "CONFIG_INVALID",
        "node.zone must be a name of at most 64 bytes, without blanks around it",
    )?;
    let data = "node.data is empty; name the data folder";
    need(!config.node.data.as_os_str().is_empty(), "CONFIG_DATA", data)
}

/// Refuses a number that is not within its bounds.
fn within(
    code: &'static str,
    key: &str,
    found: u64,
    allowed: &RangeInclusive<u64>,
) -> Result<(), Coded> {
    let min = allowed.start();
    let message = match *allowed.end() {
        u64::MAX => format!("{key} is {found}; it must be at least {min}"),
        max => format!("{key} is {found}; it must be {min} to {max}"),
    };
    need(allowed.contains(&found), code, message)
}

fn cluster(config: &Config) -> Result<(), Coded> {
    let id = &config.cluster.id;
    let is_fine = (1..=CLUSTER_ID_BYTES_MAX).contains(&id.len());
    let message = format!(
        "cluster.id must be a name or UUID of 1 to {CLUSTER_ID_BYTES_MAX} bytes, the same on every node"
    );
    need(is_fine && !id.chars().any(char::is_control), "CONFIG_CLUSTER_ID", message)?;
    let generations = 1..=raft_store::GENERATION_MAX;
    within("CONFIG_CLUSTER_ID", "cluster.generation", config.cluster.generation, &generations)?;
    let message = "cluster.replicas must be 3 or 5, or 0 for all nodes";
    need(REPLICAS.contains(&config.cluster.replicas), "CONFIG_PARTITIONS", message)?;
    let (found, allowed) = (config.cluster.partitions, 1..=Partition::COUNT_MAX.into());
    within("CONFIG_PARTITIONS", "cluster.partitions", found.into(), &allowed)
}

fn peers(config: &Config) -> Result<(), Coded> {
    let peers = &config.cluster.peers;
    let count = peers.len();
    let message = format!("cluster.peers has {count} nodes; at most {NODES_MAX} are supported");
    need(count <= NODES_MAX, "CONFIG_PEERS", message)?;
    let mut ids = BTreeSet::new();
    let mut addresses = BTreeSet::new();
    for PeerConfig { id, address } in peers {
        let message = format!(
            "cluster.peers has the id {id} twice or as 0; every node has its own number from 1"
        );
        need(*id != 0 && ids.insert(*id), "CONFIG_PEER_TWICE", message)?;
        host_and_port(address)?;
        let message = format!("cluster.peers has the address {address} twice");
        need(addresses.insert(address) || count == 1, "CONFIG_PEER_TWICE", message)?;
    }
    let message = "cluster.peers is empty; list the nodes that found the cluster, or some members";
    need(count > 0, "CONFIG_PEERS", message)
}

fn raft(config: &Config) -> Result<(), Coded> {
    let RaftConfig { heartbeat_ms, election_min_ms: min, election_max_ms: max, .. } = config.raft;
    let message = format!("raft.heartbeat_ms is {heartbeat_ms}; it must be at least 10");
    need(heartbeat_ms >= 10, "CONFIG_RAFT", message)?;
    let message = format!(
        "raft.election_min_ms ({min}) must be at least three times raft.heartbeat_ms ({heartbeat_ms})"
    );
    need(min >= heartbeat_ms * 3, "CONFIG_RAFT", message)?;
    let message =
        format!("raft.election_max_ms ({max}) must be more than raft.election_min_ms ({min})");
    need(max > min, "CONFIG_RAFT", message)?;
    let message = "raft.snapshot_bytes is 0; it must be at least 1";
    need(config.raft.snapshot_bytes > 0, "CONFIG_RAFT", message)
}

fn limits(config: &Config) -> Result<(), Coded> {
    let limits = &config.limits;
    for (key, found, allowed) in [
        ("limits.request_timeout_ms", limits.request_timeout_ms, 1..=u64::MAX),
        ("limits.requests_per_s", limits.requests_per_s.into(), 1..=u64::MAX),
        ("limits.connections_per_address", limits.connections_per_address, 1..=u64::MAX),
        ("limits.read_timeout_ms", limits.read_timeout_ms, 100..=3_600_000),
        ("limits.requests_at_once", limits.requests_at_once.into(), 1..=u64::MAX),
        ("limits.in_flight_max", limits.in_flight_max, 1..=u64::MAX),
        ("limits.requests_kept_hours", limits.requests_kept_hours, REQUESTS_KEPT_HOURS),
    ] {
        within("CONFIG_LIMITS", key, found, &allowed)?;
    }
    Ok(())
}

fn retention(config: &Config) -> Result<(), Coded> {
    let keep = &config.retention.keep_finished;
    let message = format!(
        "retention.keep_finished is `{keep}`; write an ISO 8601 duration such as P90D, or forever"
    );
    need(Retention::is_valid(keep), "CONFIG_RETENTION", message)?;
    need(
        !config.retention.export.is_file(),
        "CONFIG_RETENTION",
        "retention.export is a file; name a folder",
    )
}

fn log(config: &Config) -> Result<(), Coded> {
    let format = config.log.format.as_str();
    let message = format!("log.format is `{format}`; it must be auto, json or pretty");
    need(["auto", "json", "pretty"].contains(&format), "CONFIG_LOG", message)?;
    log_filter(&config.log.level).map(|_| ())
}

fn address(key: &str, text: &str) -> Result<SocketAddr, Coded> {
    let message = format!("{key} is `{text}`; it must be ip:port, as in 127.0.0.1:7400");
    text.parse().map_err(|_| Coded::config("CONFIG_ADDRESS", message))
}

/// Refuses what is no address of a peer port.
pub fn host_and_port(text: &str) -> Result<(), Coded> {
    let parts = text.rsplit_once(':').filter(|_| !text.contains(['/', ' ']));
    let is_fine = parts.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    let message = format!("the peer address `{text}` must be host:port, as in node-1:7401");
    need(is_fine, "CONFIG_ADDRESS", message)
}

fn listens(addresses: &Addresses) -> [(&'static str, SocketAddr); 3] {
    [
        ("listen.client", addresses.client),
        ("listen.peer", addresses.peer),
        ("listen.admin", addresses.admin),
    ]
}

/// Each listener needs a port of its own. Port 0 stands for any free one.
fn apart(addresses: &Addresses) -> Result<(), Coded> {
    let all = listens(addresses);
    for (number, (key, address)) in all.iter().enumerate() {
        let is_same = |(_, other): &&(&str, SocketAddr)| {
            let (ip, other_ip) = (address.ip(), other.ip());
            let meet = ip == other_ip || ip.is_unspecified() || other_ip.is_unspecified();
            address.port() != 0 && address.port() == other.port() && meet
        };
        if let Some((other, taken)) = all[..number].iter().find(is_same) {
            let message =
                format!("{other} is {taken} and {key} is {address}; give each its own port");
            return Err(Coded::config("CONFIG_ADDRESS", message));
        }
    }
    Ok(())
}

fn loopback(addresses: &Addresses) -> Result<(), Coded> {
    for (key, address) in listens(addresses) {
        let message = format!(
            "{key} is {address}, which other machines can reach, but the node lacks TLS or a way to sign \
             in. Set [tls] and access.root_token_file as docs/operate/secure.md shows, use 127.0.0.1, or pass \
             --insecure if the network is closed to others"
        );
        need(address.ip().is_loopback(), "LISTEN_INSECURE", message)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid() -> Config {
        Config::single("data".into(), "127.0.0.1:7400", "127.0.0.1:7402")
    }

    fn code(config: &Config) -> &'static str {
        config.check(false).map_or_else(|error| error.code, |_| "ok")
    }

    #[test]
    fn a_single_node_is_valid() {
        assert_eq!(code(&valid()), "ok");
    }

    #[test]
    fn each_contradiction_has_its_code() {
        let peer = |id, address: &str| PeerConfig { id, address: address.into() };
        let mut config = valid();
        config.node.id = 0;
        assert_eq!(code(&config), "CONFIG_NODE_ID");

        let mut config = valid();
        config.cluster.peers = vec![peer(1, "a:1"), peer(1, "b:1")];
        assert_eq!(code(&config), "CONFIG_PEER_TWICE");
        config.cluster.peers = vec![peer(1, "a:1"), peer(2, "a:1")];
        assert_eq!(code(&config), "CONFIG_PEER_TWICE");
        config.cluster.peers = vec![peer(2, "a:1"), peer(3, "b:1")];
        assert!(config.check(false).is_ok(), "a node that joins names only others");
        config.cluster.peers.clear();
        assert_eq!(code(&config), "CONFIG_PEERS");
        config.cluster.peers = vec![peer(1, "http://a:1")];
        assert_eq!(code(&config), "CONFIG_ADDRESS");

        let mut config = valid();
        config.cluster.id = String::new();
        assert_eq!(code(&config), "CONFIG_CLUSTER_ID");

        let mut config = valid();
        config.listen.client = "localhost:7400".into();
        assert_eq!(code(&config), "CONFIG_ADDRESS");
        config.listen.client = "0.0.0.0:7402".into();
        assert_eq!(code(&config), "CONFIG_ADDRESS");

        for level in ["wran", "info,node=loud", ""] {
            let mut config = valid();
            config.log.level = level.into();
            assert_eq!(code(&config), "CONFIG_LOG", "{level}");
        }

        for endpoint in ["url = 'ftp://hr'", "url = 'http://hr'\ntimeout_ms = 0", "url = 'hr'"] {
            let mut config = valid();
            config.endpoints.insert("hr".into(), toml::from_str(endpoint).unwrap());
            assert_eq!(code(&config), "CONFIG_ENDPOINT", "{endpoint}");
        }

        for hours in [0, 9_000] {
            let mut config = valid();
            config.limits.requests_kept_hours = hours;
            assert_eq!(code(&config), "CONFIG_LIMITS");
        }

        let mut config = valid();
        config.raft.election_max_ms = config.raft.election_min_ms;
        assert_eq!(code(&config), "CONFIG_RAFT");
    }

    #[test]
    fn an_open_address_needs_a_flag() {
        let mut config = valid();
        config.listen.client = "0.0.0.0:7400".into();
        assert_eq!(code(&config), "LISTEN_INSECURE");
        assert!(config.check(true).is_ok());
    }
}
