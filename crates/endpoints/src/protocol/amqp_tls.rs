//! TLS below `lapin`. It connects to a checked address, and the certificate must have the name in the URL.

use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::os::fd::{AsFd, AsRawFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_compat::Compat;
use async_rs::traits::Reactor;
use async_rs::util::RuntimeParts;
use async_rs::{Runtime, Tokio};
use futures::{AsyncRead, AsyncWrite, Stream};
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio_rustls::{TlsConnector, client::TlsStream};

use super::http::SYSTEM_ROOTS;
use crate::broker_config::roots;
use crate::config::Checked;
use crate::network::host;

/// The sockets of tokio, with TLS on each.
#[derive(Debug, Clone)]
pub(super) struct Tls {
    plain: Tokio,
    config: Arc<ClientConfig>,
    name: ServerName<'static>,
}

impl Tls {
    pub(super) fn new(to: &Checked) -> Result<Self, String> {
        let trusted = match &to.certificates {
            Some(pem) => Arc::new(roots(pem)?),
            None => SYSTEM_ROOTS.clone(),
        };
        #[expect(deprecated, reason = "ring has no post-quantum key exchange")]
        let config =
            ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = config
            .with_safe_default_protocol_versions()
            .expect("ring has them")
            .with_root_certificates(trusted)
            .with_no_client_auth();
        let name = ServerName::try_from(host(&to.url).to_owned())
            .map_err(|_| "url has a host that no certificate can name")?;
        Ok(Self { plain: Tokio::default(), config: Arc::new(config), name })
    }

    /// What a connection runs on, in the runtime of the caller.
    pub(super) fn runtime(&self) -> Runtime<RuntimeParts<Tokio, Self>> {
        let sockets = Self { plain: Tokio::current(), ..self.clone() };
        Runtime::new(RuntimeParts::new(Tokio::current(), sockets))
    }
}

impl Reactor for Tls {
    type TcpStream = Compat<TlsStream<tokio::net::TcpStream>>;
    type Sleep = tokio::time::Sleep;

    fn register<H: Read + Write + AsFd + AsRawFd + Send + 'static>(
        &self,
        socket: H,
    ) -> io::Result<impl AsyncRead + AsyncWrite + Send + Unpin + 'static> {
        self.plain.register(socket)
    }

    fn sleep(&self, time: Duration) -> Self::Sleep {
        self.plain.sleep(time)
    }

    fn interval(&self, time: Duration) -> impl Stream<Item = Instant> + Send + 'static {
        self.plain.interval(time)
    }

    fn tcp_connect_addr(
        &self,
        address: SocketAddr,
    ) -> impl Future<Output = io::Result<Self::TcpStream>> + Send + 'static {
        let (connector, name) = (TlsConnector::from(self.config.clone()), self.name.clone());
        async move {
            let socket = tokio::net::TcpStream::connect(address).await?;
            socket.set_nodelay(true)?;
            connector.connect(name, socket).await.map(Compat::new)
        }
    }
}
