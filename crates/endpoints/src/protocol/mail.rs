//! Mail over SMTP. A password is sent only over TLS. Every attempt at a notice has the same `Message-ID`.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use lettre::Message;
use lettre::message::Mailbox;
use lettre::message::header::ContentType;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use tokio::time::timeout;

use super::Protocol;
use crate::config::Checked;
use crate::network::host;
use crate::secret::hidden;
use crate::{CallFailed, CloudEvent};

/// Longest wait for a connection.
const CONNECT: Duration = Duration::from_secs(30);

/// Longest wait until a server is ready for a mail (RFC 5321, 4.5.3.2.1).
const GREETING: Duration = Duration::from_secs(300);

/// Longest wait for the answer to `QUIT`. The mail is delivered by then.
const FAREWELL: Duration = Duration::from_secs(5);

pub(super) struct Mail {
    to: Arc<Checked>,
    from: Mailbox,
    tls: TlsParameters,
    /// True if clear text would do, so any certificate does too (RFC 7435).
    is_opportunistic: bool,
    /// They are tried in this order.
    ports: Vec<u16>,
    host_name: String,
}

impl Mail {
    pub(super) fn new(to: Arc<Checked>) -> Result<Self, String> {
        let from = to.config.notices.as_ref().and_then(|it| it.from.as_ref()?.parse().ok());
        let from = from.ok_or("notices.from must be like Approvals <approvals@example.com>")?;
        let is_wrapped = to.url.scheme() == "smtps";
        let is_opportunistic = !is_wrapped && to.password.is_none() && to.certificates.is_none();
        let mut tls = TlsParameters::builder(host(&to.url).to_owned())
            .dangerous_accept_invalid_certs(is_opportunistic)
            .dangerous_accept_invalid_hostnames(is_opportunistic);
        if let Some(pem) = &to.certificates {
            tls = tls.add_root_certificate(
                Certificate::from_pem(pem).map_err(|error| format!("ca_file: {error}"))?,
            );
        }
        let tls = tls.build().map_err(|error| format!("url: {error}"))?;
        let ports = match to.url.port() {
            Some(port) => vec![port],
            None if is_wrapped => vec![465],
            None if to.password.is_some() => vec![587],
            None if is_opportunistic => vec![25],
            // Settings for release 0.1.0 mean 587 here, and a relay may listen only on 25.
            None => {
                tracing::warn!(
                    event = "mail_port_assumed",
                    host = host(&to.url),
                    "with ca_file, port 587 is tried before 25; write the port in the url"
                );
                vec![587, 25]
            }
        };
        let host_name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        Ok(Self { to, from, tls, is_opportunistic, ports, host_name })
    }

    /// A connection that is ready for a mail.
    async fn open(&self, server: SocketAddr) -> Result<AsyncSmtpConnection, Error> {
        let name = hello_name(&self.host_name, own_address(server));
        let wrapper = (self.to.url.scheme() == "smtps").then(|| self.tls.clone());
        let connect = || {
            AsyncSmtpConnection::connect_tokio1(server, Some(CONNECT), &name, wrapper.clone(), None)
        };
        let mut link = connect().await?;
        if wrapper.is_none() && (link.can_starttls() || !self.is_opportunistic) {
            match link.starttls(self.tls.clone(), &name).await {
                // TLS that nobody has asked for must not be worse than none.
                Err(_) if self.is_opportunistic => link = connect().await?,
                started => started?,
            }
        }
        if let Some(password) = &self.to.password {
            let credentials = Credentials::new(self.to.user(), password.0.clone());
            link.auth(DEFAULT_MECHANISMS, &credentials).await?;
        }
        Ok(link)
    }

    /// The first server that is ready. What fails here is not about one mail, whatever its code is.
    async fn ready_server(&self) -> Result<AsyncSmtpConnection, CallFailed> {
        let mut reasons = Vec::new();
        for port in &self.ports {
            let servers = self.to.network.resolve(host(&self.to.url), *port).await;
            // This takes the checked address. TLS still checks the name.
            for server in servers.map_err(CallFailed::down)? {
                match timeout(GREETING, Box::pin(self.open(server))).await {
                    Ok(Ok(link)) => return Ok(link),
                    Ok(Err(error)) => reasons.push(format!("{server}: {error}")),
                    Err(_) => reasons.push(format!("{server}: it was not ready in time")),
                }
            }
        }
        Err(CallFailed::down(self.not_taken(&reasons.join("; "))))
    }

    fn not_taken(&self, why: &str) -> String {
        hidden(format!("the mail server did not take it: {why}"), &self.to.password)
    }

    async fn post(&self, event: &CloudEvent) -> Result<String, CallFailed> {
        let notice = super::worded(&self.to, event)?;
        let receiver = notice
            .address
            .parse()
            .map_err(|error| CallFailed::for_good(format!("{}: {error}", notice.address)))?;
        let message = Message::builder()
            .message_id(Some(format!("<{}@{}>", event.id, self.from.email.domain())))
            .from(self.from.clone())
            .to(receiver)
            .subject(notice.text.lines().next().unwrap_or_default())
            .header(ContentType::TEXT_PLAIN)
            .body(notice.text)
            .map_err(|error| CallFailed::for_good(error.to_string()))?;
        let mut link = Box::pin(self.ready_server()).await?;
        if let Err(error) = link.send(message.envelope(), &message.formatted()).await {
            let why = self.not_taken(&error.to_string());
            return Err(match error.status() {
                Some(code) => refusal(code.into(), why).with_status(code.into()),
                // The server lacks an extension that this address needs.
                None if error.is_client() => CallFailed::for_good(why),
                None => CallFailed::down(why),
            });
        }
        tokio::spawn(async move { timeout(FAREWELL, link.abort()).await });
        Ok(String::new())
    }
}

impl Protocol for Mail {
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>> {
        Box::pin(self.post(event))
    }
}

/// The address from which this node reaches a server. Connecting a datagram socket sends nothing.
fn own_address(server: SocketAddr) -> IpAddr {
    let any: IpAddr = if server.is_ipv4() { [0u8; 4].into() } else { [0u8; 16].into() };
    let socket = std::net::UdpSocket::bind((any, 0));
    let own = socket.and_then(|it| it.connect(server).and_then(|()| it.local_addr()));
    own.map_or(any, |it| it.ip())
}

/// The name in `EHLO`: that of the host if it is a full one, or else its address (RFC 5321, 4.1.4).
fn hello_name(host_name: &str, own: IpAddr) -> ClientId {
    let name = host_name.trim();
    let is_full = name.contains('.')
        && !name.starts_with("localhost")
        && name.chars().all(|it| it.is_ascii_alphanumeric() || ".-".contains(it));
    match own {
        _ if is_full => ClientId::Domain(name.to_owned()),
        IpAddr::V4(address) => ClientId::Ipv4(address),
        IpAddr::V6(address) => ClientId::Ipv6(address),
    }
}

/// What a code of the server means (RFC 5321, 4.2.1).
fn refusal(code: u16, why: String) -> CallFailed {
    match code {
        // The server is closing, or does not let us in. That is not about this mail, and somebody will mend it.
        421 | 521 | 530..=539 => CallFailed::down(why),
        500.. => CallFailed::for_good(why),
        _ => CallFailed::once(why),
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

    use super::*;

    #[test]
    fn the_greeting_has_a_full_name_or_the_own_address() {
        let names = ["oa.example.com\n", "pod-0", "localhost.localdomain"];
        let said = names.map(|it| hello_name(it, [10, 1, 0, 7].into()).to_string());
        assert_eq!(said, ["oa.example.com", "[10.1.0.7]", "[10.1.0.7]"]);
    }

    #[tokio::test]
    async fn broken_tls_leads_to_clear_text_only_where_no_tls_would_do() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtp://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((link, _)) = listener.accept().await {
                let mut link = BufReader::new(link);
                for answer in
                    ["220 relay\r\n", "250-relay\r\n250 STARTTLS\r\n", "454 no TLS today\r\n"]
                {
                    link.write_all(answer.as_bytes()).await.ok();
                    link.read_until(b'\n', &mut Vec::new()).await.ok();
                }
            }
        });
        let config =
            serde_json::json!({"url": url, "notices": {"channel": "mail", "from": "a@b.cn"}});
        let config: crate::EndpointConfig = serde_json::from_value(config).unwrap();
        let network = crate::network::Network::with(&["127.0.0.1".into()]).unwrap();
        for password in [None, Some(crate::secret::Secret("word".into()))] {
            let is_sent = password.is_none();
            let mail =
                Mail::new(Arc::new(Checked { password, ..config.checked(&network).unwrap() }))
                    .unwrap();
            assert_eq!(Box::pin(mail.ready_server()).await.is_ok(), is_sent);
        }
    }

    #[test]
    fn a_refusal_of_the_mail_is_final_and_one_of_our_password_is_not() {
        let is_final = |code| refusal(code, String::new()).is_final;
        assert_eq!([550, 551, 552, 553, 554, 501].map(is_final), [true; 6]);
        assert_eq!([421, 450, 451, 452, 530, 535].map(is_final), [false; 6]);
    }
}
