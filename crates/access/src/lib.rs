//! Who is asking: rights, tokens, passwords, certificates, OpenID Connect and LDAP.
//!
//! This crate must never store anything, nor know a process. The node keeps the rows and applies the rights.

mod rights;
pub mod secret;
mod rate;
mod proxies;
pub mod certificate;
mod tls;
mod oidc;
mod ldap;

pub use ldap::{Company, Employee, LdapConfig, OrgUnit};
pub use oidc::{Claims, CodeFlow, OidcConfig, OidcFailed, Provider, provider_reason};
pub use proxies::Proxies;
pub use rate::Rate;
pub use rights::{Right, Rights};
pub use tls::{Chain, Port, Tls, TlsConfig};
