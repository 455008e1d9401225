//! Finds the address of a client behind proxies. It must never believe `X-Forwarded-For` from anybody else.

use std::net::{IpAddr, SocketAddr};

use hyper::HeaderMap;
use ipnet::IpNet;

/// The proxies that the operator trusts.
pub struct Proxies(Vec<IpNet>);

impl Proxies {
    /// Reads `listen.proxies`.
    ///
    /// # Errors
    /// If an entry is neither an address nor a network.
    pub fn new(entries: &[String]) -> Result<Self, String> {
        let network = |text: &String| {
            let found = text.parse().ok().or_else(|| Some(text.parse::<IpAddr>().ok()?.into()));
            found.ok_or_else(|| format!("listen.proxies has `{text}`; write an address or a network, such as 10.1.0.0/16"))
        };
        entries.iter().map(network).collect::<Result<_, _>>().map(Self)
    }

    /// True for the address of one of them.
    #[must_use]
    pub fn has(&self, address: IpAddr) -> bool {
        self.0.iter().any(|it| it.contains(&address.to_canonical()))
    }

    /// For whom `sender` has passed a request on. Each proxy appends its own sender, so what stands before the
    /// last stranger is only that stranger's claim. None if the request is the sender's own.
    #[must_use]
    pub fn client(&self, sender: IpAddr, headers: &HeaderMap) -> Option<IpAddr> {
        let lines = headers.get_all("x-forwarded-for").into_iter();
        let mut hops = lines.flat_map(|it| it.as_bytes().split(|byte| *byte == b',')).rev();
        let mut client = None;
        while self.has(client.unwrap_or(sender))
            && let Some(next) = hops.next().and_then(address_in)
        {
            client = Some(next);
        }
        client
    }
}

/// Some proxies add the port.
fn address_in(hop: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(hop).ok()?.trim();
    text.parse().ok().or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_client_is_the_last_address_that_is_no_proxy() {
        let proxies = Proxies::new(&["10.0.0.0/24".into(), "::1".into()]).unwrap();
        for (sender, forwarded, wanted) in [
            ("10.0.0.1", "192.0.2.1", Some("192.0.2.1")),
            ("::ffff:10.0.0.1", "192.0.2.1:5000", Some("192.0.2.1")),
            ("::1", "张三, 192.0.2.9, 192.0.2.1, 10.0.0.2", Some("192.0.2.1")),
            ("10.0.0.1", "192.0.2.9, unknown", None),
            ("10.0.1.1", "192.0.2.1", None),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-for", forwarded.as_bytes().try_into().unwrap());
            let client = proxies.client(sender.parse().unwrap(), &headers);
            assert_eq!(client.map(|it| it.to_string()).as_deref(), wanted, "{forwarded}");
        }
        assert!(Proxies::new(&["nginx".into()]).is_err());
    }
}
