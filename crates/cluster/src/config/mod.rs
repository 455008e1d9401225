//! The configuration of a node. Flags override the environment, and that overrides the file. All of
//! it is checked before anything is opened. Nothing is guessed: an unknown key or a contradiction
//! is an error that says what to do.

mod check;
mod load;
mod log_filter;
mod settings;
mod security;
mod tenants;
mod files;
mod apps;
mod backup;
mod telemetry;
#[path = "../../../earlier/included/config.rs"]
mod earlier;

pub use apps::AppConfig;
pub use backup::BackupConfig;
pub use check::{NODES_MAX, REPLICAS, host_and_port};
pub use earlier::{EarlierRelease, EarlierResolver, EarlierSettings};
pub use files::FilesConfig;
pub use load::{Source, load};
pub use log_filter::log_filter;
pub use security::AccessConfig;
pub use settings::{SETTINGS, Setting, dump};
pub use telemetry::TelemetryConfig;
pub use tenants::{CREATED, CreatedTenant, is_tenant_name};

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use access::{LdapConfig, OidcConfig, TlsConfig};
use endpoints::{EndpointConfig, InboundConfig, OutboundConfig};
use serde::{Deserialize, Serialize};

/// The whole configuration of a node.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// This node.
    pub node: NodeConfig,
    /// The cluster it belongs to.
    pub cluster: ClusterConfig,
    /// Where it listens.
    pub listen: ListenConfig,
    /// Timing of the groups.
    pub raft: RaftConfig,
    /// Limits.
    pub limits: LimitsConfig,
    /// What becomes of finished instances.
    pub retention: RetentionConfig,
    /// How far an upgrade may go.
    pub upgrade: UpgradeConfig,
    /// What people upload.
    pub files: FilesConfig,
    /// The backups that the cluster takes by itself.
    pub backup: BackupConfig,
    /// Logging.
    pub log: LogConfig,
    /// Spans for OpenTelemetry.
    pub telemetry: TelemetryConfig,
    /// What may be called.
    pub outbound: OutboundConfig,
    /// Systems that are called, by the name that models use.
    pub endpoints: BTreeMap<String, EndpointConfig>,
    /// Sources of events, by name.
    pub inbound: BTreeMap<String, InboundConfig>,
    /// The addresses of Feishu, DingTalk and WeCom, by their names.
    pub apps: BTreeMap<String, AppConfig>,
    /// What the engine checks.
    pub engine: EngineConfig,
    /// Where people work.
    pub console: ConsoleConfig,
    /// `[tls]`
    pub tls: TlsConfig,
    /// `[access]`
    pub access: AccessConfig,
    /// `[oidc]`
    pub oidc: OidcConfig,
    /// `[ldap]`
    pub ldap: LdapConfig,
    /// What serves only programs of an earlier release.
    #[serde(skip)]
    pub earlier: EarlierSettings,
    /// The configurations that follow from `[tenants.NAME]`.
    #[serde(skip)]
    pub tenants: Vec<Config>,
    /// Set in a tenant that was created by a command.
    #[serde(skip)]
    pub created: Option<CreatedTenant>,
    /// Where all this comes from, so that the endpoints can be read again.
    #[serde(skip)]
    pub source: Source,
    /// Vote with the present data folder, though it may lack acknowledged work. This holds for one
    /// start only, so no source of settings contains it.
    #[serde(skip)]
    pub accepts_loss: bool,
    /// Tests may move the clock. Only `quorate dev` says so, and no source of settings contains it.
    #[serde(skip)]
    pub has_test_clock: bool,
}

/// `[node]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeConfig {
    /// Number of this node, from 1. It must never be given to another node.
    pub id: u64,
    /// Data folder.
    pub data: PathBuf,
    /// False if the node leaves damaged files to its operator.
    pub heal: bool,
    /// What fails together with this node, such as a rack. Empty if nothing is known.
    pub zone: String,
}

impl Default for NodeConfig {
    fn default() -> Self {
        Self { id: 0, data: PathBuf::from("quorate-data"), heal: true, zone: String::new() }
    }
}

/// `[cluster]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterConfig {
    /// Name or UUID of the cluster. It is the same on every node and never changes.
    pub id: String,
    /// Tells a restored cluster from the one before it. Each restore needs a higher one.
    pub generation: u64,
    /// Number of partitions at the founding. It is the same on every node and never changes.
    pub partitions: u16,
    /// On how many nodes a partition lives, until a command says otherwise; 0 for all.
    pub replicas: u8,
    /// The nodes that found a new cluster. Later they are only nodes to ask for the members.
    pub peers: Vec<PeerConfig>,
    /// Tenants that this node does not miss, although other nodes still have them.
    pub removed_tenants: Vec<String>,
}

impl Default for ClusterConfig {
    fn default() -> Self {
        Self {
            id: String::new(),
            generation: 1,
            partitions: 4,
            replicas: 3,
            peers: Vec::new(),
            removed_tenants: Vec::new(),
        }
    }
}

impl ClusterConfig {
    /// The number of partitions at the founding, unless the cluster still has so many.
    #[must_use]
    pub fn founded_with(&self, partitions: usize) -> Option<u16> {
        Some(self.partitions).filter(|it| usize::from(*it) != partitions)
    }

    /// The name by which nodes and data folders know their cluster. Each generation has another one.
    #[must_use]
    pub fn name(&self) -> String {
        match self.generation {
            1 => self.id.clone(),
            generation => format!("{} (generation {generation})", self.id),
        }
    }
}

/// One entry of `cluster.peers`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeerConfig {
    /// Number of the node.
    pub id: u64,
    /// `host:port` of its peer port, as the other nodes reach it.
    pub address: String,
}

/// `[listen]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListenConfig {
    /// `ip:port` for clients: gRPC and REST.
    pub client: String,
    /// `ip:port` for the other nodes.
    pub peer: String,
    /// `ip:port` for health and metrics.
    pub admin: String,
    /// The addresses and networks of proxies whose `X-Forwarded-For` counts.
    pub proxies: Vec<String>,
}

impl Default for ListenConfig {
    fn default() -> Self {
        Self {
            client: "127.0.0.1:7400".into(),
            peer: "127.0.0.1:7401".into(),
            admin: "127.0.0.1:7402".into(),
            proxies: Vec::new(),
        }
    }
}

/// `[raft]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RaftConfig {
    /// Time between two heartbeats of a leader.
    pub heartbeat_ms: u64,
    /// Shortest silence of the leader after which a follower asks for an election.
    pub election_min_ms: u64,
    /// Longest silence of the leader after which a follower asks for an election.
    pub election_max_ms: u64,
    /// Bytes of entries after which a group makes a new snapshot.
    pub snapshot_bytes: u64,
    /// Bytes of entries kept behind a snapshot for followers that lag.
    pub keep_bytes: u64,
    /// Longest wait until a chunk of a snapshot is received.
    pub snapshot_chunk_timeout_ms: u64,
    /// Time between two transfers of leadership to a preferred node; 0 turns them off.
    pub balance_ms: u64,
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self {
            heartbeat_ms: 100,
            election_min_ms: 450,
            election_max_ms: 700,
            snapshot_bytes: 16 * 1024 * 1024,
            keep_bytes: 16 * 1024 * 1024,
            snapshot_chunk_timeout_ms: 10_000,
            balance_ms: 2_000,
        }
    }
}

/// `[limits]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LimitsConfig {
    /// How long a request may take in all, if its caller does not set a shorter time.
    pub request_timeout_ms: u64,
    /// Requests of clients that one node works on at a time. More wait for their turn, or are turned away.
    pub requests_at_once: u32,
    /// Requests that one partition works on at a time. More are refused with `OVERLOADED`.
    pub in_flight_max: u64,
    /// Free space on the disk of the data folder below which writes are refused.
    pub disk_free_bytes_min: u64,
    /// Longest wait of a request for jobs.
    pub poll_wait_ms_max: u64,
    /// Shortest time for which a repeat of a request gets the first reply.
    pub requests_kept_hours: u64,
    /// Most requests a second of one caller who has signed in, on one node.
    pub requests_per_s: u32,
    /// Most connections from one address to one port.
    pub connections_per_address: u64,
    /// Longest wait for a handshake, for the first request of a connection, and for a header or body.
    pub read_timeout_ms: u64,
}

impl Default for LimitsConfig {
    fn default() -> Self {
        Self {
            request_timeout_ms: 10_000,
            requests_at_once: 256,
            in_flight_max: 4_096,
            disk_free_bytes_min: 256 * 1024 * 1024,
            poll_wait_ms_max: 60_000,
            requests_kept_hours: 24,
            requests_per_s: 20_000,
            connections_per_address: 5_000,
            read_timeout_ms: 30_000,
        }
    }
}

/// `[retention]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RetentionConfig {
    /// How long finished instances are kept if their process does not say: an ISO 8601 duration, or
    /// `forever`.
    pub keep_finished: String,
    /// Folder into which instances are exported before they are removed. Empty if they are not.
    pub export: PathBuf,
}

impl Default for RetentionConfig {
    fn default() -> Self {
        Self { keep_finished: bpmn::FOREVER.into(), export: PathBuf::new() }
    }
}

/// `[upgrade]`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UpgradeConfig {
    /// The level does not rise above this; 0 lets it rise.
    pub level_max: raft_store::Level,
}

impl UpgradeConfig {
    /// The highest level that both the program and its operator allow.
    pub(crate) fn allowed(&self) -> raft_store::Level {
        let known = raft_store::Release::this().level;
        if self.level_max == 0 { known } else { known.min(self.level_max) }
    }
}

/// `[engine]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EngineConfig {
    /// Whether only the starters of a definition may start it.
    pub enforce_starters: bool,
}

impl Default for EngineConfig {
    fn default() -> Self {
        Self { enforce_starters: true }
    }
}

/// `[console]`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsoleConfig {
    /// Where browsers reach it, and so the beginning of the links in notices. Empty if they have none.
    pub url: String,
}

impl ConsoleConfig {
    /// True if a browser keeps the cookie of a session from its address.
    pub fn takes_sessions(&self) -> bool {
        ["https://", "http://localhost:", "http://127.0.0.1:"]
            .iter()
            .any(|it| self.url.starts_with(it))
    }

    /// The scheme, host and port of its URL, as a browser writes them in `Origin`. Empty without a URL.
    #[must_use]
    pub fn origin(&self) -> String {
        let Some((scheme, rest)) = self.url.split_once("://") else { return String::new() };
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        let usual = if scheme == "https" { ":443" } else { ":80" };
        format!("{scheme}://{}", host.trim_end_matches(usual)).to_ascii_lowercase()
    }

    /// The path of its URL as a browser sends it, without a slash at its end. Empty at the root of a host.
    #[must_use]
    pub fn path(&self) -> String {
        let url = self.url.split(['?', '#']).next().unwrap_or_default();
        let path = url.match_indices('/').nth(2).map_or("", |(at, _)| &url[at..]);
        let encoded = |byte: u8| match byte.is_ascii_graphic() && !b"\"<>`{}".contains(&byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        };
        path.trim_end_matches('/').bytes().map(encoded).collect()
    }
}

/// `[log]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LogConfig {
    /// Levels, as in `info` or `info,node=debug`.
    pub level: String,
    /// `auto` (JSON unless on a terminal), `json` or `pretty`.
    pub format: String,
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { level: "info,openraft=error".into(), format: "auto".into() }
    }
}

/// The three addresses a node listens on, parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Addresses {
    /// For clients.
    pub client: SocketAddr,
    /// For the other nodes.
    pub peer: SocketAddr,
    /// For health and metrics.
    pub admin: SocketAddr,
}

impl Config {
    /// A cluster of one node on loopback, for development and tests.
    #[must_use]
    pub fn single(data: PathBuf, client: &str, admin: &str) -> Self {
        Self {
            node: NodeConfig { id: 1, data, ..NodeConfig::default() },
            cluster: ClusterConfig {
                id: "dev".into(),
                partitions: 1,
                peers: vec![PeerConfig { id: 1, address: "127.0.0.1:0".into() }],
                ..ClusterConfig::default()
            },
            listen: ListenConfig {
                client: client.into(),
                peer: "127.0.0.1:0".into(),
                admin: admin.into(),
                proxies: Vec::new(),
            },
            ..Self::default()
        }
    }

    /// How long a request may take in all.
    #[must_use]
    pub fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.limits.request_timeout_ms)
    }
}
