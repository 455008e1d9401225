//! `[tenants.NAME]`: each has sections like the file itself, and becomes a configuration of its own.
//! A tenant that was created by a command gets the configuration of one without any section.

use access::secret::Fingerprint;
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::check::need;
use super::{AccessConfig, Config, Source};
use crate::exit_error::Coded;

const CODE: &str = "CONFIG_TENANT";
/// Each tenant has its own store, with its own threads and memory.
const TENANTS_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 32;
/// Sections that a tenant never gets from the server.
const OWN: [&str; 7] = ["access", "oidc", "ldap", "apps", "endpoints", "inbound", "outbound"];
/// Sections and keys that a tenant can't have for itself.
const SHARED: [&str; 16] = [
    "backup",
    "upgrade",
    "node",
    "listen",
    "tls",
    "log",
    "telemetry",
    "raft",
    "cluster.id",
    "cluster.generation",
    "cluster.peers",
    "cluster.replicas",
    "cluster.removed_tenants",
    "limits.requests_at_once",
    "limits.connections_per_address",
    "limits.read_timeout_ms",
];

/// The folder that has a folder for each created tenant, in a data folder and in a backup.
pub const CREATED: &str = "created";

/// What the server knows of a tenant that was created by a command.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreatedTenant {
    pub name: String,
    /// It tells the tenant from earlier ones of the same name.
    pub id: u64,
    /// The number of partitions that it was founded with.
    pub partitions: u16,
    /// The fingerprint of its root token.
    pub root: Fingerprint,
    pub created_at_ms: u64,
}

impl CreatedTenant {
    /// The name of its folder.
    pub fn folder(&self) -> String {
        format!("{}-{}", self.name, self.id)
    }

    /// The name and the id in the name of a folder.
    pub fn of_folder(folder: &str) -> Option<(&str, u64)> {
        let (name, id) = folder.trim_end_matches('/').rsplit_once('-')?;
        is_tenant_name(name).then_some((name, id.parse().ok()?))
    }
}

/// True for up to 32 small letters, digits and hyphens.
pub fn is_tenant_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len())
        && name.bytes().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

impl Config {
    /// The configuration of a created tenant of this server.
    #[must_use]
    pub fn of_created(&self, tenant: &CreatedTenant) -> Self {
        let Self { oidc, ldap, apps, endpoints, inbound, outbound, tenants, .. } = Self::default();
        let source = Source { tenant: tenant.name.clone(), ..Source::default() };
        let (access, created) = (AccessConfig::default(), Some(tenant.clone()));
        let mut config = Self {
            access,
            oidc,
            ldap,
            apps,
            endpoints,
            inbound,
            outbound,
            tenants,
            source,
            created,
            ..self.clone()
        };
        config.cluster.id += &format!("/{CREATED}/{}", tenant.folder());
        config.cluster.partitions = tenant.partitions;
        config.node.data.extend([CREATED, &tenant.folder()]);
        if !config.retention.export.as_os_str().is_empty() {
            config.retention.export.extend([CREATED, &tenant.folder()]);
        }
        config
    }
}

/// Takes the tenants out of a file.
pub(super) fn take(file: &mut Table) -> Result<Vec<(String, Table)>, Coded> {
    let hint = format!(
        "write at most {TENANTS_MAX} tenants as [tenants.NAME.SECTION]; a name has up to {NAME_BYTES_MAX} small letters, digits and hyphens"
    );
    let table =
        |value| if let Value::Table(it) = value { Ok(it) } else { Err(Coded::config(CODE, &hint)) };
    let all = file.remove("tenants").map(table).transpose()?.unwrap_or_default();
    need(all.len() <= TENANTS_MAX && all.keys().all(|it| is_tenant_name(it)), CODE, &hint)?;
    all.into_iter().map(|(name, sections)| Ok((name, table(sections)?))).collect()
}

/// The sections of a tenant over those of the server.
pub(super) fn merged(mut server: Table, own: Table) -> Result<Table, Coded> {
    server.retain(|section, _| !OWN.contains(&section));
    for (section, keys) in own {
        for (key, value) in keys.as_table().into_iter().flatten() {
            let name = format!("{section}.{key}");
            need(
                !SHARED.iter().any(|it| *it == section || *it == name),
                CODE,
                format!("{name} is the same for all tenants; set it for the server"),
            )?;
            let to = server.entry(&section).or_insert_with(|| Table::new().into());
            to.as_table_mut().expect("sections were checked").insert(key.clone(), value.clone());
        }
    }
    Ok(server)
}

/// Gives a tenant its own name in the cluster, and its own folders.
pub(super) fn set_apart(mut config: Config) -> Config {
    let name = &config.source.tenant;
    config.cluster.id += &format!("/{name}");
    config.node.data.extend(["tenants", name]);
    if !config.retention.export.as_os_str().is_empty() {
        config.retention.export.extend(["tenants", name]);
    }
    config
}

/// What `config dump` shows of a tenant: its own sections, and where it differs from the server.
pub(super) fn shown(server: &Config, tenant: &Config) -> Table {
    let mut tenant = tenant.clone();
    tenant.retention.export =
        tenant.retention.export.ancestors().nth(2).unwrap_or("".as_ref()).into();
    let [server, mut own] = [server, &tenant]
        .map(|it| Table::try_from(it).expect("a configuration is plain tables and values"));
    own.retain(|section, keys| {
        let keys = keys.as_table_mut().expect("it has only sections");
        keys.retain(|key, value| {
            OWN.contains(&section)
                || (server[section].get(key) != Some(value)
                    && !SHARED.contains(&&*format!("{section}.{key}")))
        });
        !keys.is_empty() && !SHARED.contains(&section)
    });
    own
}

impl Source {
    /// An error with the name of its tenant.
    pub(super) fn placed(&self, error: Coded) -> Coded {
        Coded { message: format!("[tenants.{}]: {}", self.tenant, error.message), ..error }
    }
}
