//! How a client knows the nodes, and how they know it.

use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use tonic::metadata::AsciiMetadataValue;

use crate::Error;

/// What a client shows, and whom it trusts.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    /// A token of the server or of its identity provider.
    pub token: Option<String>,
    /// A user and a password. Only `SignIn` takes them.
    pub password: Option<(String, String)>,
    /// The authorities of the nodes in PEM, if they are not those of the system.
    pub authority: Option<PathBuf>,
    /// A client certificate and its key in PEM.
    pub certificate: Option<(PathBuf, PathBuf)>,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Credentials")
    }
}

fn unreadable(file: &Path, what: &str) -> Error {
    Error::invalid(format!("{} is no readable file with {what} in PEM", file.display()))
}

fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let all = CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    all.ok().filter(|it| !it.is_empty()).ok_or_else(|| unreadable(file, "certificates"))
}

impl Credentials {
    /// The header `Authorization`.
    pub(crate) fn header(&self) -> Result<Option<AsciiMetadataValue>, Error> {
        let basic = self.password.as_ref().map(|(user, password)| {
            format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
        });
        let text = basic.or_else(|| Some(format!("Bearer {}", self.token.as_ref()?.trim())));
        text.map(|it| it.parse().map_err(|_| Error::invalid("the token must be one line of ASCII")))
            .transpose()
    }

    #[expect(deprecated, reason = "ring lacks post-quantum keys, but needs no further C library")]
    pub(crate) fn connector(&self) -> Result<HttpsConnector<HttpConnector>, Error> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(match &self.authority {
            Some(file) => certificates(file)?,
            None => rustls_native_certs::load_native_certs().certs,
        });
        let tls =
            ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into())
                .with_safe_default_protocol_versions()
                .expect("ring has TLS 1.2 and 1.3")
                .with_root_certificates(roots);
        let tls = match &self.certificate {
            Some((own, file)) => {
                let key = PrivateKeyDer::from_pem_file(file)
                    .map_err(|_| unreadable(file, "a private key"))?;
                tls.with_client_auth_cert(certificates(own)?, key)
                    .map_err(|_| unreadable(file, "the key of the certificate"))?
            }
            None => tls.with_no_client_auth(),
        };
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        Ok(HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_only()
            .enable_http2()
            .wrap_connector(tcp))
    }
}
