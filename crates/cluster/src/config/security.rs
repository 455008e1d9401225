//! The settings for signing in, and the rules that keep tenants apart.

use std::collections::BTreeSet;
use std::path::PathBuf;

use access::secret::{self, Fingerprint};
use access::{Provider, Proxies, Tls};
use serde::{Deserialize, Serialize};

use super::Config;
use super::check::need;
use crate::exit_error::Coded;

const CODE: &str = "CONFIG_ACCESS";
const ROOT_TOKEN_BYTES_MIN: usize = 32;
const SESSION_HOURS_MAX: u64 = 720;

/// `[access]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessConfig {
    /// The file with the token that has every right. It turns signing in on.
    pub root_token_file: PathBuf,
    /// The organization whose client certificates count.
    pub organization: String,
    /// How long a session lasts.
    pub session_hours: u64,
}

impl Default for AccessConfig {
    fn default() -> Self {
        Self { root_token_file: PathBuf::new(), organization: String::new(), session_hours: 8 }
    }
}

fn wrong(why: String) -> Coded {
    Coded::config(CODE, why)
}

impl Config {
    /// Refuses a secret that stands in the place of its file, or in a URL. A dump would show it.
    pub fn check_secrets(&self) -> Result<(), Coded> {
        self.tls()?;
        self.all_tenants().try_for_each(|it| it.bucket().map(drop))?;
        self.check_sign_in()?;
        self.tenants
            .iter()
            .try_for_each(|it| it.check_sign_in().map_err(|error| it.source.placed(error)))
    }

    /// True if callers must sign in.
    pub fn has_sign_in(&self) -> bool {
        !self.access.root_token_file.as_os_str().is_empty() || self.created.is_some()
    }

    pub fn root_token(&self) -> Result<Option<Fingerprint>, Coded> {
        if let Some(created) = &self.created {
            return Ok(Some(created.root));
        }
        let token =
            secret::read("access.root_token_file", &self.access.root_token_file).map_err(wrong)?;
        let is_fine = |it: &String| {
            it.len() >= ROOT_TOKEN_BYTES_MIN && it.bytes().all(|it| it.is_ascii_graphic())
        };
        let hint = format!(
            "the root token must be one word of at least {ROOT_TOKEN_BYTES_MIN} random characters: head -c 32 /dev/urandom | base64"
        );
        need(token.as_ref().is_none_or(is_fine), CODE, hint)
            .map(|()| token.map(secret::fingerprint))
    }

    pub fn provider(&self) -> Result<Option<Provider>, Coded> {
        Provider::new(&self.oidc).map_err(wrong)
    }

    pub fn proxies(&self) -> Result<Proxies, Coded> {
        Proxies::new(&self.listen.proxies).map_err(|why| Coded::config("CONFIG_ADDRESS", why))
    }

    pub fn tls(&self) -> Result<Option<Tls>, Coded> {
        Tls::open(&self.tls, &self.cluster.id, self.node.id)
            .map_err(|why| Coded::config("CONFIG_TLS", why))
    }

    /// The tenant of the server itself, then the others.
    pub fn all_tenants(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(&self.tenants)
    }

    /// Fails if the data folder has a tenant that is not configured. A backup would lack it, and it
    /// would not follow a change of the members.
    pub fn check_no_tenant_is_left_out(&self) -> Result<(), String> {
        let folders =
            std::fs::read_dir(self.node.data.join("tenants")).into_iter().flatten().flatten();
        let is_configured = |name: &str| self.tenants.iter().any(|it| it.source.tenant == name);
        let mut names = folders.map(|it| it.file_name().to_string_lossy().into_owned());
        let Some(name) = names.find(|name| !is_configured(name)) else { return Ok(()) };
        Err(format!(
            "node {} has data of the tenant `{name}`, but its configuration lacks that tenant; put it back, \
             or move tenants/{name} out of the data folders if it is gone for good",
            self.node.id
        ))
    }

    pub(super) fn check_sign_in(&self) -> Result<(), Coded> {
        self.ldap.check().map_err(wrong)?;
        let is_wanted = self.provider()?.is_some()
            || self.access != AccessConfig::default()
            || !self.tenants.is_empty()
            || !self.source.tenant.is_empty();
        need(
            self.root_token()?.is_some() || !is_wanted,
            CODE,
            "access.root_token_file is missing; somebody has to give the first rights",
        )?;
        need(
            (1..=SESSION_HOURS_MAX).contains(&self.access.session_hours),
            CODE,
            format!("access.session_hours must be 1 to {SESSION_HOURS_MAX}"),
        )?;
        need(
            self.oidc.client_id.is_empty() || self.console.takes_sessions(),
            CODE,
            "oidc.client_id needs a console.url with https://, to which browsers come back",
        )
    }

    /// No credentials may fit two tenants.
    pub(super) fn check_security(&self) -> Result<(), Coded> {
        let mut taken = BTreeSet::new();
        for it in self.all_tenants() {
            let own = [
                ("a root token", it.root_token()?.map(|it| secret::hex(&it)).unwrap_or_default()),
                ("access.organization", it.access.organization.clone()),
                ("oidc.issuer and oidc.audience", it.oidc.issuer.clone() + &it.oidc.audience),
                (
                    "oidc.issuer and oidc.client_id",
                    if it.oidc.client_id.is_empty() {
                        String::new()
                    } else {
                        it.oidc.issuer.clone() + &it.oidc.client_id
                    },
                ),
            ];
            let sources =
                it.inbound.keys().map(|name| ("the name of an inbound source", name.clone()));
            for (what, value) in own.into_iter().chain(sources).filter(|it| !it.1.is_empty()) {
                need(
                    taken.insert((what, value)),
                    CODE,
                    format!(
                        "tenant {} shares {what} with another one; give each its own",
                        it.source.tenant
                    ),
                )?;
            }
        }
        let is_unused = self.all_tenants().all(|it| it.access.organization.is_empty());
        need(
            is_unused == self.tls.client_authority.as_os_str().is_empty(),
            CODE,
            "set both tls.client_authority and access.organization, or none",
        )
    }
}
