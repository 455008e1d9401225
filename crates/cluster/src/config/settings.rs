//! Meaning and allowed values of every setting. Refusals, `quorate config dump` and the reference
//! of settings are made from this list.

use std::collections::BTreeMap;

use super::{Config, tenants};

/// One setting.
pub struct Setting {
    /// `section.key`.
    pub key: &'static str,
    /// Allowed values, as the end of a sentence that begins "it must be".
    pub allowed: &'static str,
    /// What the setting is for.
    pub meaning: &'static str,
}

const fn of(key: &'static str, allowed: &'static str, meaning: &'static str) -> Setting {
    Setting { key, allowed, meaning }
}

const ADDRESS: &str = "`ip:port`; beyond loopback only with TLS and a root token, or `--insecure`";
const NUMBER: &str = "a whole number";

/// Every setting, in the order in which people read them.
pub const SETTINGS: &[Setting] = &[
    of("node.id", "a whole number from 1", "number of this node; never given to another one later"),
    of("node.data", "a path", "data folder"),
    of("node.heal", "`true` or `false`", "replace damaged files by a copy, and restart with it"),
    of(
        "node.zone",
        "a text of up to 64 bytes",
        "its rack or zone; the replicas of a partition avoid sharing one",
    ),
    of(
        "cluster.id",
        "a text of 1 to 128 bytes",
        "name of the cluster, the same on every node, for ever",
    ),
    of("cluster.generation", "1 to 100", "the same on every node; each restore needs a higher one"),
    of(
        "cluster.partitions",
        "1 to 256",
        "number of partitions at the cluster's creation, the same on every node for ever; a command adds more",
    ),
    of(
        "cluster.replicas",
        "3 or 5; 0 for all nodes",
        "nodes that hold a partition in a new cluster; `quorate cluster replicas` changes it later",
    ),
    of(
        "cluster.peers",
        "at most 9 of `{ id = 1, address = \"host:port\" }`, in the environment `1=host:port,2=host:port`",
        "the nodes that found the cluster; for a node that joins, some members to ask",
    ),
    of(
        "cluster.removed_tenants",
        "a list of names",
        "tenants that are being removed; a node that lacks any other tenant of its cluster is not ready",
    ),
    of("listen.client", ADDRESS, "for clients: gRPC and REST"),
    of("listen.peer", ADDRESS, "for the other nodes"),
    of("listen.admin", ADDRESS, "for health and metrics"),
    of(
        "listen.proxies",
        "a list of addresses or networks such as `10.1.0.0/16`",
        "proxies whose `X-Forwarded-For` names the client, for limits and the audit",
    ),
    of("raft.heartbeat_ms", "at least 10", "time between two heartbeats of a leader"),
    of("raft.election_min_ms", "at least three heartbeats", "shortest silence before an election"),
    of("raft.election_max_ms", "more than `raft.election_min_ms`", "longest such silence"),
    of(
        "raft.snapshot_bytes",
        "at least 1",
        "bytes of log entries after which a partition makes a snapshot",
    ),
    of(
        "raft.keep_bytes",
        NUMBER,
        "bytes of log entries kept behind a snapshot for followers that lag",
    ),
    of("raft.snapshot_chunk_timeout_ms", NUMBER, "longest wait for one chunk of a snapshot"),
    of(
        "raft.balance_ms",
        "a whole number; 0 never moves",
        "time between two moves of leadership to preferred nodes",
    ),
    of(
        "limits.request_timeout_ms",
        NUMBER,
        "how long a request may take if its caller names no shorter time",
    ),
    of(
        "limits.requests_at_once",
        "a whole number from 1",
        "requests of clients that one node works on at a time; more wait, or are `OVERLOADED`",
    ),
    of(
        "limits.in_flight_max",
        NUMBER,
        "requests one partition works on at a time; more are `OVERLOADED`",
    ),
    of("limits.disk_free_bytes_min", NUMBER, "free space below which writes are refused"),
    of("limits.poll_wait_ms_max", NUMBER, "longest wait of a request for jobs"),
    of(
        "limits.requests_kept_hours",
        "1 to 8784, which is a year",
        "how long a repeated request id, message or signal gets the first reply, at least; what its partition's leader has counts",
    ),
    of(
        "retention.keep_finished",
        "an ISO 8601 duration such as `P90D`, or `forever`",
        "how long finished instances are kept if their process does not say",
    ),
    of(
        "retention.export",
        "a path; empty exports nothing",
        "folder into which instances are written as JSON lines before they are removed",
    ),
    of(
        "upgrade.level_max",
        "a whole number; 0 lets it rise",
        "the level does not rise above this, so that the older release can come back",
    ),
    of("files.bytes_max", NUMBER, "most bytes of all uploads in the data folder"),
    of(
        "files.day_bytes_max",
        NUMBER,
        "most bytes that one caller who has signed in uploads in a day",
    ),
    of(
        "files.s3_url",
        "a URL; empty keeps them in the nodes",
        "bucket and folder of S3 for new uploads",
    ),
    of("files.s3_region", "a text", "region of that bucket"),
    of(
        "files.s3_credentials",
        "`key`, `environment` or `instance`",
        "who signs: the key below, what the variables of AWS name, or the role of the cloud's machine",
    ),
    of("files.s3_key_id", "a text", "id of the access key"),
    of("files.s3_secret_file", "a path", "its secret"),
    of(
        "backup.place",
        "a folder or `s3://BUCKET/FOLDER`; empty takes no backups",
        "where the cluster keeps its backups and its log",
    ),
    of("backup.every_seconds", "a whole number from 1", "time between two backups"),
    of("backup.keep", "1 to 1000", "backups that are kept, with the log since the oldest"),
    of(
        "backup.log_every_ms",
        "100 to 60000; 0 ships no log",
        "time between two shipments of the log",
    ),
    of("backup.key_file", "a path; empty encrypts nothing", "key of at least 32 random characters"),
    of(
        "backup.s3_server",
        "`https://HOST`; empty takes `AWS_ENDPOINT_URL`",
        "server of the bucket, if it is not AWS",
    ),
    of("backup.s3_region", "a text; empty takes `AWS_REGION`", "region of the bucket"),
    of(
        "backup.s3_credentials",
        "`key`, `environment` or `instance`",
        "who signs, as with `files.s3_credentials`",
    ),
    of("backup.s3_key_id", "a text", "id of the access key"),
    of("backup.s3_secret_file", "a path", "its secret"),
    of(
        "engine.enforce_starters",
        "`true` or `false`",
        "whether only the starters of a definition may start it",
    ),
    of(
        "console.url",
        "a URL; empty for no links",
        "where browsers reach the console and the links in notices lead; may have a path",
    ),
    of("log.level", "levels as in `info,node=debug`", "what is logged"),
    of(
        "log.format",
        "`auto`, `json` or `pretty`",
        "how it is logged; `auto` is JSON unless on a terminal",
    ),
    of(
        "telemetry.collector",
        "`http://host:port`; empty records nothing",
        "collector that takes spans by OTLP over gRPC",
    ),
    of(
        "telemetry.sample_one_in",
        "a whole number; 0 records none of them",
        "one in so many requests without a `traceparent` is recorded",
    ),
    of(
        "outbound.allow_networks",
        "a list of networks such as `10.1.0.0/16`",
        "private, loopback and link-local addresses that may be called",
    ),
    of(
        "outbound.http_task_hosts",
        "a list of `host`, `host:port` or `*.domain`",
        "hosts that the HTTP tasks of models may call",
    ),
    of(
        "outbound.http_task_secrets",
        "a path",
        "folder with one file for each `{{secrets.NAME}}` of HTTP tasks",
    ),
    of(
        "limits.requests_per_s",
        "a whole number from 1",
        "most requests a second of one caller who has signed in, on one node",
    ),
    of(
        "limits.connections_per_address",
        "a whole number from 1",
        "most connections from one address to one port",
    ),
    of(
        "limits.read_timeout_ms",
        "100 to 3600000",
        "longest wait for a handshake, a first request, a header or a body",
    ),
    of("tls.certificate", "a path", "certificate of this node"),
    of("tls.key", "a path", "its private key"),
    of("tls.authority", "a path", "authorities of the nodes"),
    of("tls.public_certificate", "a path", "another certificate for the client and admin ports"),
    of("tls.public_key", "a path", "its private key"),
    of("tls.client_authority", "a path", "authorities of client certificates"),
    of("access.root_token_file", "a path", "token with every right; turns signing in on"),
    of("access.organization", "a text", "organization whose client certificates count"),
    of("access.session_hours", "1 to 720", "how long a session lasts"),
    of("oidc.issuer", "a URL", "provider of OpenID Connect"),
    of("oidc.audience", "a text", "what its access tokens have in `aud`"),
    of("oidc.algorithms", "a list of texts", "signatures that count"),
    of("oidc.user_claim", "a text", "claim with the id of the person"),
    of("oidc.groups_claim", "a text", "claim with the groups; may be a path with dots"),
    of("oidc.authority", "a path", "authorities of the provider, if not those of the system"),
    of("oidc.client_id", "a text", "client under which browsers sign in"),
    of("oidc.client_secret_file", "a path", "its secret, unless it is a public client"),
    of("oidc.scopes", "a list of texts", "scopes that browsers ask for"),
    of(
        "oidc.trust_email",
        "`true` or `false`",
        "whether `email` counts as a name if the token is silent on whether it is verified",
    ),
    of(
        "oidc.sign_out",
        "`true` or `false`",
        "whether a sign-out also ends the session at the provider",
    ),
    of("ldap.url", "`ldaps://host` or `ldap://host`", "server that has the directory"),
    of("ldap.authority", "a path", "its authorities, if not those of the system"),
    of("ldap.bind_dn", "a text", "account that reads"),
    of("ldap.password_file", "a path", "its password"),
    of("ldap.base", "a text", "where the search begins"),
    of("ldap.people", "an LDAP filter", "finds the people"),
    of("ldap.groups", "an LDAP filter", "finds the groups"),
    of("ldap.departments", "an LDAP filter", "finds the departments"),
    of("ldap.id_attribute", "a text", "attribute with the id of a person"),
    of("ldap.pause_seconds", "a whole number from 1", "pause between two readings"),
    of(
        "ldap.removes_max",
        "a whole number",
        "how many may leave, or lose a group or leader, at once, if more than a tenth",
    ),
];

/// Allowed values of a key in a section.
pub(super) fn allowed(section: &str, key: &str) -> &'static str {
    setting(section, key).expect("every setting is described").allowed
}

/// The effective configuration as TOML, with an explanation of each setting.
#[must_use]
pub fn dump(config: &Config) -> String {
    let plain = toml::to_string(config).expect("a configuration is plain tables and values");
    let mut text = String::new();
    let mut section = "";
    for line in plain.lines() {
        if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            section = name;
        }
        let key = line.split_once(" = ").map_or("", |(key, _)| key);
        if let Some(Setting { allowed, meaning, .. }) = setting(section, key) {
            text.push_str(&format!("# {meaning} ({allowed})\n"));
        }
        text.push_str(line);
        text.push('\n');
    }
    text += &config.earlier.dump();
    for tenant in &config.tenants {
        let named = BTreeMap::from([(&tenant.source.tenant, tenants::shown(config, tenant))]);
        text += &format!(
            "\n{}",
            toml::to_string(&BTreeMap::from([("tenants", named)])).expect("these are tables")
        );
    }
    text
}

fn setting(section: &str, key: &str) -> Option<&'static Setting> {
    SETTINGS.iter().find(|setting| setting.key.split_once('.') == Some((section, key)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use toml::Table;

    use super::*;

    #[test]
    fn every_setting_is_described() {
        let defaults = Table::try_from(Config::default()).unwrap();
        let keys = defaults.iter().flat_map(|(section, keys)| {
            let keys = keys.as_table().unwrap().keys();
            keys.map(move |key| format!("{section}.{key}"))
        });
        let described = SETTINGS.iter().map(|setting| setting.key.to_owned());
        assert_eq!(keys.collect::<BTreeSet<_>>(), described.collect::<BTreeSet<_>>());
    }
}
