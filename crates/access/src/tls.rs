//! TLS for the three ports of a node, and for its calls to other nodes.

use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::{
    ClientConfig, ConfigBuilder, ConfigSide, RootCertStore, ServerConfig, WantsVerifier,
    WantsVersions,
};
use serde::{Deserialize, Serialize};

use crate::certificate::{Certified, authority_file, files, node_name};
use crate::secret::{Fingerprint, fingerprint};

/// A certificate, and those between it and its authority.
pub type Chain = Vec<CertificateDer<'static>>;

/// `[tls]`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TlsConfig {
    certificate: PathBuf,
    key: PathBuf,
    authority: PathBuf,
    public_certificate: PathBuf,
    public_key: PathBuf,
    /// The authorities of the certificates of clients.
    pub client_authority: PathBuf,
}

/// Whom a port serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// Anybody, who may show a certificate.
    Public,
    /// Nodes, which must show one.
    Peer,
}

/// The present certificates of a node.
pub struct Tls {
    config: TlsConfig,
    cluster: String,
    node: u64,
    loaded: RwLock<Arc<Loaded>>,
}

struct Loaded {
    files: Fingerprint,
    /// When the first of its own certificates expires, in seconds since 1970.
    expires: u64,
    /// By [`Port`].
    ports: [(Arc<ServerConfig>, Arc<dyn ClientCertVerifier>); 2],
    dial: Arc<ClientConfig>,
}

#[expect(deprecated, reason = "ring lacks post-quantum keys, but needs no further C library")]
fn ring() -> Arc<rustls::crypto::CryptoProvider> {
    rustls::crypto::ring::default_provider().into()
}

fn versions<S: ConfigSide>(
    builder: ConfigBuilder<S, WantsVersions>,
) -> ConfigBuilder<S, WantsVerifier> {
    builder.with_safe_default_protocol_versions().expect("ring has TLS 1.2 and 1.3")
}

fn is_set(path: &Path) -> bool {
    !path.as_os_str().is_empty()
}

// The errors of PEM may quote a line of the file, so they are not shown.
fn chain(setting: &str, file: &Path) -> Result<Chain, String> {
    let chain = CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Chain, _>>);
    chain
        .ok()
        .filter(|it| !it.is_empty())
        .ok_or_else(|| format!("{setting} must name a readable file with certificates in PEM"))
}

/// When the certificate of a server expires, in seconds since 1970.
fn serves_until(setting: &str, chain: &Chain) -> Result<u64, String> {
    let (_, own) = x509_parser::parse_x509_certificate(&chain[0])
        .map_err(|error| format!("{setting}: {error}"))?;
    let serves = own.extended_key_usage().is_ok_and(|it| it.is_none_or(|it| it.value.server_auth));
    if !serves || !own.validity().is_valid() {
        return Err(format!(
            "{setting} is not valid now, or lacks the key usage serverAuth; get a new one"
        ));
    }
    Ok(own.validity().not_after.timestamp().cast_unsigned())
}

fn key(setting: &str, file: &Path) -> Result<PrivateKeyDer<'static>, String> {
    PrivateKeyDer::from_pem_file(file)
        .map_err(|_| format!("{setting} must name a readable file with a private key in PEM"))
}

fn roots(setting: &str, file: &Path) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    chain(setting, file)?
        .into_iter()
        .try_for_each(|it| roots.add(it))
        .map_err(|error| format!("{setting}: {error}"))?;
    Ok(roots)
}

/// TLS for a call to a server of these authorities. Without a file, those of the system count.
pub(crate) fn trusting(setting: &str, file: &Path) -> Result<ClientConfig, String> {
    let mut all = RootCertStore::empty();
    if is_set(file) {
        all = roots(setting, file)?;
    } else {
        all.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    }
    Ok(versions(ClientConfig::builder_with_provider(ring()))
        .with_root_certificates(all)
        .with_no_client_auth())
}

/// True for a server on this machine. Only such a one may be called without TLS.
pub(crate) fn is_local(url: &url::Url) -> bool {
    matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"))
}

impl TlsConfig {
    /// Takes the certificate `file` of a folder of `quorate cert`. False if the node has one already.
    pub fn take_from(&mut self, folder: &Path, file: &str) -> bool {
        if [&self.certificate, &self.key, &self.authority].into_iter().any(|it| is_set(it)) {
            return false;
        }
        [self.certificate, self.key] = files(folder, file);
        self.authority = authority_file(folder);
        true
    }

    fn files(&self) -> Fingerprint {
        let all = [
            &self.certificate,
            &self.key,
            &self.authority,
            &self.public_certificate,
            &self.public_key,
            &self.client_authority,
        ];
        fingerprint(all.map(|it| std::fs::read(it).unwrap_or_default()).concat())
    }

    fn authority_expires(&self) -> Result<u64, String> {
        let all = chain("tls.authority", &self.authority)?;
        let ends = all.iter().flat_map(|it| x509_parser::parse_x509_certificate(it));
        Ok(ends.map(|it| it.1.validity().not_after.timestamp().cast_unsigned()).max().unwrap_or(0))
    }

    fn load(&self, name: &str) -> Result<Loaded, String> {
        let files = self.files();
        let (own, own_key) =
            (chain("tls.certificate", &self.certificate)?, key("tls.key", &self.key)?);
        let authority = Arc::new(roots("tls.authority", &self.authority)?);
        let nodes = WebPkiClientVerifier::builder_with_provider(authority.clone(), ring())
            .build()
            .map_err(|error| format!("tls.authority: {error}"))?;
        nodes.verify_client_cert(&own[0], &own[1..], UnixTime::now()).map_err(|error| {
            format!("tls.certificate is not valid under tls.authority: {error}; it needs the DNS name {name}")
        })?;
        if !Certified::by(&own[0]).hosts.iter().any(|it| it == name) {
            return Err(format!(
                "tls.certificate lacks the DNS name {name}; make one for this node and cluster with `quorate cert node`"
            ));
        }
        let clients = match is_set(&self.client_authority) {
            true => WebPkiClientVerifier::builder_with_provider(
                roots("tls.client_authority", &self.client_authority)?.into(),
                ring(),
            )
            .allow_unauthenticated()
            .build()
            .map_err(|error| format!("tls.client_authority: {error}"))?,
            false => WebPkiClientVerifier::no_client_auth(),
        };
        let public = match is_set(&self.public_certificate) || is_set(&self.public_key) {
            true => (
                chain("tls.public_certificate", &self.public_certificate)?,
                key("tls.public_key", &self.public_key)?,
            ),
            false => (own.clone(), own_key.clone_key()),
        };
        let expires = serves_until("tls.certificate", &own)?
            .min(serves_until("tls.public_certificate", &public.0)?);
        let unfit =
            |error: rustls::Error| format!("a key of [tls] does not fit its certificate: {error}");
        let port = |callers: Arc<dyn ClientCertVerifier>, (chain, key)| {
            let mut config = versions(ServerConfig::builder_with_provider(ring()))
                .with_client_cert_verifier(callers.clone())
                .with_single_cert(chain, key)
                .map_err(unfit)?;
            config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
            Ok::<_, String>((Arc::new(config), callers))
        };
        let ports = [port(clients, public)?, port(nodes, (own.clone(), own_key.clone_key()))?];
        let mut dial = versions(ClientConfig::builder_with_provider(ring()))
            .with_root_certificates(authority)
            .with_client_auth_cert(own, own_key)
            .map_err(unfit)?;
        // Every connection checks the certificate anew.
        dial.resumption = rustls::client::Resumption::disabled();
        Ok(Loaded {
            files,
            ports,
            expires: expires.min(self.authority_expires()?),
            dial: Arc::new(dial),
        })
    }
}

impl Tls {
    /// Reads the files of a node. None if it has no TLS.
    ///
    /// # Errors
    /// If a file is missing, or the certificate is not that of this node.
    pub fn open(config: &TlsConfig, cluster: &str, node: u64) -> Result<Option<Self>, String> {
        if *config == TlsConfig::default() {
            return Ok(None);
        }
        let loaded = RwLock::new(Arc::new(config.load(&node_name(cluster, node))?));
        Ok(Some(Self { config: config.clone(), cluster: cluster.to_owned(), node, loaded }))
    }

    /// Hours until a certificate of this node expires.
    #[must_use]
    pub fn hours_left(&self) -> u64 {
        self.loaded().expires.saturating_sub(UnixTime::now().as_secs()) / 3_600
    }

    fn loaded(&self) -> Arc<Loaded> {
        self.loaded.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Takes the files if they have changed. True if they have.
    ///
    /// # Errors
    /// If they are not valid. The old ones stay.
    pub fn reload(&self) -> Result<bool, String> {
        let is_new = self.config.files() != self.loaded().files;
        if is_new {
            let new = Arc::new(self.config.load(&self.name_of(self.node))?);
            *self.loaded.write().unwrap_or_else(PoisonError::into_inner) = new;
        }
        Ok(is_new)
    }

    /// The name in the certificate of a node of this cluster.
    #[must_use]
    pub fn name_of(&self, node: u64) -> String {
        node_name(&self.cluster, node)
    }

    /// How a port shakes hands.
    #[must_use]
    pub fn server(&self, port: Port) -> Arc<ServerConfig> {
        self.loaded().ports[port as usize].0.clone()
    }

    /// How this node calls another one.
    #[must_use]
    pub fn dial(&self, node: u64) -> (Arc<ClientConfig>, ServerName<'static>) {
        (self.loaded().dial.clone(), self.name_of(node).try_into().expect("it is a DNS name"))
    }

    /// True if a port would take this certificate now. A connection may outlive its certificate.
    #[must_use]
    pub fn trusts(&self, port: Port, chain: &Chain) -> bool {
        chain.split_first().is_some_and(|(own, others)| {
            self.loaded().ports[port as usize]
                .1
                .verify_client_cert(own, others, UnixTime::now())
                .is_ok()
        })
    }
}
