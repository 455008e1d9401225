//! The settings of a test cluster, and the configuration files made from them.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::path::Path;

/// Settings of a cluster. For everything else the server uses its defaults.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The id of the cluster. Without one, it gets a new id.
    pub id: Option<&'static str>,
    /// Number of nodes.
    pub nodes: usize,
    /// Number of nodes that may be added later.
    pub spare: usize,
    /// Number of partitions.
    pub partitions: u16,
    /// Further settings: section, key and value as TOML.
    pub extra: Vec<(&'static str, &'static str, String)>,
    /// The address at which the test reaches a node.
    pub host: fn(u64) -> Ipv4Addr,
}

impl Settings {
    /// A cluster of `nodes` nodes and two partitions, with fast elections.
    #[must_use]
    pub fn quick(nodes: usize) -> Self {
        let extra =
            [("heartbeat_ms", "60"), ("election_min_ms", "300"), ("election_max_ms", "600")];
        let extra = extra.map(|(key, value)| ("raft", key, value.to_owned())).to_vec();
        let quiet = ("log", "level", "\"info,openraft=error\"".to_owned());
        let extra = extra.into_iter().chain([quiet]).collect();
        Self { id: None, nodes, spare: 0, partitions: 2, extra, host: |_| Ipv4Addr::LOCALHOST }
    }

    /// The same with one more setting.
    #[must_use]
    pub fn with(mut self, section: &'static str, key: &'static str, value: impl ToString) -> Self {
        self.extra.retain(|(s, k, _)| (*s, *k) != (section, key));
        self.extra.push((section, key, value.to_string()));
        self
    }

    /// The same with an endpoint on loopback. `section` is like `endpoints.erp`.
    #[must_use]
    pub fn endpoint(self, section: &'static str, url: &str) -> Self {
        self.with("outbound", "allow_networks", r#"["127.0.0.1"]"#).with(
            section,
            "url",
            format!("{url:?}"),
        )
    }

    /// The same with ports for nodes that are added later.
    #[must_use]
    pub fn spare(mut self, nodes: usize) -> Self {
        self.spare = nodes;
        self
    }

    /// The same with another number of partitions.
    #[must_use]
    pub fn partitions(mut self, partitions: u16) -> Self {
        self.partitions = partitions;
        self
    }

    /// The same, but all nodes hold every partition, however many they are.
    #[must_use]
    pub fn everything_everywhere(self) -> Self {
        self.with("cluster", "replicas", 0)
    }
}

/// The ports of one node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ports {
    pub(crate) client: u16,
    pub(crate) peer: u16,
    pub(crate) admin: u16,
}

/// The configuration file of node `id`. It names only the nodes that found the cluster.
pub(crate) fn file(
    settings: &Settings,
    cluster: &str,
    id: u64,
    data: &Path,
    ports: &[Ports],
) -> String {
    let mine = ports[usize::try_from(id - 1).expect("a node's number is small")];
    let peers: Vec<String> = ports
        .iter()
        .take(settings.nodes)
        .zip(1..)
        .map(|(ports, id)| format!("{{ id = {id}, address = \"127.0.0.1:{}\" }}", ports.peer))
        .collect();
    let lines = |section: &str| {
        let keys = settings.extra.iter().filter(|(of, _, _)| *of == section);
        Vec::from_iter(keys.map(|(_, key, value)| format!("{key} = {value}\n"))).concat()
    };
    let mut text = format!(
        "[node]\nid = {id}\ndata = {data:?}\n{}\n[cluster]\nid = \"{cluster}\"\npartitions = {}\npeers = [{}]\n{}\n\
         [listen]\nclient = \"127.0.0.1:{}\"\npeer = \"127.0.0.1:{}\"\nadmin = \"127.0.0.1:{}\"\n",
        lines("node"),
        settings.partitions,
        peers.join(", "),
        lines("cluster"),
        mine.client,
        mine.peer,
        mine.admin,
    );
    let sections: BTreeSet<&str> = settings.extra.iter().map(|(section, _, _)| *section).collect();
    for section in sections.into_iter().filter(|it| !["node", "cluster"].contains(it)) {
        let _always = write!(text, "\n[{section}]\n{}", lines(section));
    }
    text
}
