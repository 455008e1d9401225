//! `quorate standalone`: one node for a company, without a configuration file. It keeps its root token and
//! its certificates in the data folder, and never serves other machines without TLS.

use std::fs::{DirBuilder, File};
use std::io::Write as _;
use std::net::Ipv6Addr;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use access::certificate::{Certified, authority_file, issue, make_authority, node_name};
use access::secret;
use clap::Args;

use crate::data_folder::unwritable;
use crate::dev::LOG_FILE;
use crate::server::ServerHandle;
use cluster::config::{Config, PeerConfig};
use cluster::exit_error::Coded;

const DATA: &str = "quorate-standalone";
const CLUSTER: &str = "standalone";
const PORT: u16 = 7400;
const ROOT_TOKEN: &str = "root.token";
const CERTIFICATES: &str = "certs";
const AUTHORITY_DAYS: u32 = 3_650;
/// Apple's devices refuse a certificate that lasts longer than 825 days.
const CERTIFICATE_DAYS: u32 = 820;
/// A start renews a certificate that has less time left.
const RENEW_DAYS: u64 = 365;

/// The arguments.
#[derive(Debug, Args)]
pub(crate) struct Standalone {
    /// Data folder [default: ./quorate-standalone]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Port for browsers and clients; metrics are two ports above; 0 uses free ports [default: 7400]
    #[arg(long)]
    port: Option<u16>,
    /// The names or addresses under which other machines reach it, with TLS. Without one, only this machine does
    #[arg(long, value_delimiter = ',')]
    host: Vec<String>,
}

/// Gives a setting the value of a flag. Without the flag, one that nobody has set gets `usual`.
fn fill<T: PartialEq>(setting: &mut T, unset: &T, usual: T, has_flag: bool) {
    if has_flag || setting == unset {
        *setting = usual;
    }
}

impl Standalone {
    /// Fills in what the settings leave open, and makes the files that this needs.
    pub(crate) fn prepare(&self, mut config: Config) -> Result<Config, Coded> {
        if config.cluster.peers.len() > 1 || !config.tenants.is_empty() {
            let message = "quorate standalone runs one node for one company; use quorate server";
            return Err(Coded::config("CONFIG_INVALID", message));
        }
        let (unset, port) = (Config::default(), self.port.unwrap_or(PORT));
        let own = crate::dev::config(self.data.clone().unwrap_or_else(|| DATA.into()), port)?;
        let everywhere = if self.host.iter().any(|it| is_v6(it)) { "[::]" } else { "0.0.0.0" };
        let client = match self.host.is_empty() {
            true => own.listen.client,
            false => format!("{everywhere}:{port}"),
        };
        let (Config { node, cluster, listen, .. }, has_port) = (&mut config, self.port.is_some());
        fill(&mut node.id, &unset.node.id, own.node.id, false);
        fill(&mut node.data, &unset.node.data, own.node.data, self.data.is_some());
        fill(&mut cluster.id, &unset.cluster.id, CLUSTER.into(), false);
        fill(&mut listen.client, &unset.listen.client, client, has_port);
        fill(&mut listen.admin, &unset.listen.admin, own.listen.admin, false);
        fill(&mut listen.peer, &unset.listen.peer, own.listen.peer, false);
        let itself = PeerConfig { id: node.id, address: listen.peer.clone() };
        fill(&mut cluster.peers, &unset.cluster.peers, vec![itself], false);
        DirBuilder::new().recursive(true).mode(0o700).create(&node.data).map_err(unwritable)?;
        if !config.has_sign_in() {
            config.access.root_token_file = config.node.data.join(ROOT_TOKEN);
            keep_root_token(&config.access.root_token_file).map_err(unwritable)?;
        }
        if !self.host.is_empty() {
            self.keep_certificate(&mut config)?;
        }
        // Notices link to the console. The port 0 is not known yet.
        let port = config.listen.client.rsplit(':').next().and_then(|it| it.parse().ok());
        if let Some(port @ 1..) = port.filter(|_| !self.host.is_empty()) {
            fill(&mut config.console.url, &unset.console.url, self.url(true, port), false);
        }
        Ok(config)
    }

    /// A certificate stays as long as it can, because a browser may have been told to trust just this one.
    fn keep_certificate(&self, config: &mut Config) -> Result<(), Coded> {
        let folder = config.node.data.join(CERTIFICATES);
        let mut hosts = self.host.clone();
        hosts.extend(["localhost", "127.0.0.1"].map(str::to_owned));
        hosts.push(node_name(&config.cluster.id, config.node.id));
        let file = format!("node-{}", secret::hex(&secret::fingerprint(hosts.join(" "))[..4]));
        if !config.tls.take_from(&folder, &file)
            || config.tls().ok().flatten().is_some_and(|it| it.hours_left() > RENEW_DAYS * 24)
        {
            return Ok(());
        }
        let failed = |error| Coded::config("CERT_FAILED", format!("{}: {error}", folder.display()));
        if !authority_file(&folder).exists() {
            make_authority(&folder, AUTHORITY_DAYS).map_err(failed)?;
        }
        let to = Certified { name: self.host[0].clone(), hosts, ..Certified::default() };
        issue(&folder, &file, to, CERTIFICATE_DAYS).map(drop).map_err(failed)
    }

    fn url(&self, has_tls: bool, port: u16) -> String {
        let scheme = if has_tls { "https" } else { "http" };
        match self.host.first() {
            Some(host) if is_v6(host) => format!("{scheme}://[{host}]:{port}"),
            Some(host) => format!("{scheme}://{host}:{port}"),
            None => format!("{scheme}://127.0.0.1:{port}"),
        }
    }

    /// The lines that a person sees. The key stands in the fragment of its link, which browsers don't send.
    pub(crate) async fn greeting(&self, handle: &ServerHandle) -> Result<String, Coded> {
        let (config, version) = (&handle.router().config, env!("CARGO_PKG_VERSION"));
        let url = match config.console.url.trim_end_matches('/') {
            "" => self.url(config.tls()?.is_some(), handle.addresses().client.port()),
            url => url.to_owned(),
        };
        let (data, authority) =
            (config.node.data.display(), authority_file(&config.node.data.join(CERTIFICATES)));
        let mut lines = vec![
            format!("quorate {version}  single node with sign-in, data in {data}"),
            format!("Console  {url}/"),
            format!("Log      {data}/{LOG_FILE}"),
        ];
        if handle.addresses().client.ip().is_loopback() && config.console.url.is_empty() {
            lines.push("Only this machine can connect. For others, add --host NAME.".into());
        } else if !self.host.is_empty() && authority.exists() {
            let file = authority.display();
            lines.push(format!("TLS      browsers warn until they trust {file}"));
        }
        if let Some(root) = config.root_token()?
            && !handle.is_set_up().await
        {
            lines.push("\nOpen this link to become the first administrator. It works once:".into());
            lines.push(format!("{url}/welcome#key={}", secret::setup_key(&root)));
        }
        Ok(lines.join("\n") + "\n")
    }
}

fn is_v6(host: &str) -> bool {
    host.parse::<Ipv6Addr>().is_ok()
}

/// Writes a root token unless there is one. The file appears whole or not at all, and only its owner reads it.
fn keep_root_token(file: &Path) -> std::io::Result<()> {
    if file.try_exists()? {
        return Ok(());
    }
    let part = file.with_extension("part");
    let mut new =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(&part)?;
    writeln!(new, "{}", secret::random())?;
    new.sync_all()?;
    std::fs::rename(part, file)
}
