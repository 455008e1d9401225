//! Says which addresses may be called. A name is resolved once, and only checked addresses are used.

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use hyper_util::client::legacy::connect::dns::Name;
use ipnet::IpNet;
use url::Url;

/// Networks that are not public. Those of IPv6 include all that carry an IPv4 address inside.
static NOT_PUBLIC: LazyLock<Vec<IpNet>> = LazyLock::new(|| {
    let all = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 \
               192.168.0.0/16 198.18.0.0/15 224.0.0.0/3 ::/3 2001::/32 2002::/16 4000::/2 8000::/1";
    all.split(' ').map(|net| net.parse().expect("these are networks")).collect()
});

/// The public addresses, and these networks.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Network(Arc<[IpNet]>);

impl Network {
    pub(crate) fn with(allowed: &[String]) -> Result<Self, String> {
        let parse = |text: &String| {
            let net = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
            net.map_err(|_| {
                format!("outbound.allow_networks has `{text}`; write a network such as 10.1.0.0/16")
            })
        };
        allowed.iter().map(parse).collect::<Result<_, _>>().map(Self)
    }

    fn check(&self, address: IpAddr) -> Result<(), String> {
        let address = address.to_canonical();
        let has_it = |net: &IpNet| net.contains(&address);
        if NOT_PUBLIC.iter().any(has_it) && !self.0.iter().any(has_it) {
            return Err(format!(
                "{address} is no public address; add its network to outbound.allow_networks"
            ));
        }
        Ok(())
    }

    /// Checks a URL that has an address instead of a name, which no resolver sees.
    pub(crate) fn check_literal(&self, url: &Url) -> Result<(), String> {
        host(url).parse().map_or(Ok(()), |address| self.check(address))
    }

    /// The addresses of a host that may be called. There is at least one.
    pub(crate) async fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, String> {
        let found = tokio::net::lookup_host((host, port))
            .await
            .map_err(|error| format!("{host}: {error}"))?;
        let mut refusal = "it has no address".to_owned();
        let allowed: Vec<_> =
            found.filter(|it| self.check(it.ip()).map_err(|why| refusal = why).is_ok()).collect();
        if allowed.is_empty() { Err(format!("{host}: {refusal}")) } else { Ok(allowed) }
    }
}

/// The name or address in a URL.
pub(crate) fn host(url: &Url) -> &str {
    url.host_str().unwrap_or_default().trim_matches(['[', ']'])
}

/// The resolver of the HTTP client.
impl tower::Service<Name> for Network {
    type Response = std::vec::IntoIter<SocketAddr>;
    type Error = String;
    type Future = BoxFuture<'static, Result<Self::Response, String>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), String>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, name: Name) -> Self::Future {
        let network = self.clone();
        Box::pin(async move { network.resolve(name.as_str(), 0).await.map(Vec::into_iter) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_spelling_hides_an_address_that_is_not_public() {
        let check = |network: &Network, host| {
            network.check_literal(&format!("http://{host}/").parse().unwrap())
        };
        let (none, loopback) = (Network::default(), Network::with(&["127.0.0.1".into()]).unwrap());
        for host in ["127.1", "2130706433", "0x7f.1", "0177.0.0.1", "[::ffff:127.0.0.1]"] {
            assert!(check(&none, host).is_err() && check(&loopback, host).is_ok(), "{host}");
        }
        for host in [
            "0",
            "169.254.169.254",
            "172.31.0.1",
            "[::1]",
            "[fe80::1]",
            "[fd00::1]",
            "[64:ff9b::a00:1]",
        ] {
            assert!(check(&loopback, host).is_err(), "{host}");
        }
        assert!(check(&none, "172.32.0.1").is_ok() && check(&none, "[2001:db8::1]").is_ok());
    }
}
