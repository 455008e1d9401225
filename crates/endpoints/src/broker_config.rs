//! What only brokers have in their settings: TLS by the scheme, and the way to sign in to Kafka.

use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde::{Deserialize, Serialize};
use url::Url;

/// How a password is shown to Kafka.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Sasl {
    /// As it is.
    #[default]
    #[serde(rename = "plain")]
    Plain,
    /// By a proof with SHA-256.
    #[serde(rename = "scram-sha-256")]
    ScramSha256,
    /// By a proof with SHA-512.
    #[serde(rename = "scram-sha-512")]
    ScramSha512,
}

impl Sasl {
    /// Its name in Kafka's protocol.
    pub(crate) fn mechanism(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::ScramSha256 => "SCRAM-SHA-256",
            Self::ScramSha512 => "SCRAM-SHA-512",
        }
    }
}

/// True for a broker that is reached with TLS.
pub(crate) fn has_tls(url: &Url) -> bool {
    matches!(url.scheme(), "amqps" | "kafkas")
}

/// The certificates of a `ca_file`.
pub(crate) fn roots(pem: &[u8]) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem).flatten());
    if roots.is_empty() { Err("ca_file has no certificate in PEM".to_owned()) } else { Ok(roots) }
}
