//! `quorate dev`: one node on loopback with a demo. It is ready at once and keeps its data.

mod company;

use std::path::{Path, PathBuf};

use quorate_client::{Client, Options, api};
use raft_store::FatalHook;
use tokio::task::JoinSet;

pub use self::company::CompanyLanguage;
use crate::server::{Listeners, Server, ServerHandle};
use cluster::config::{Config, Source, load};
use cluster::exit_error::Coded;

/// The demo's file.
const DEMO: &[u8] = include_bytes!("../../demo/expense.bpmn");
/// Name of the file of the demo.
const DEMO_NAME: &str = "expense.bpmn";
/// Log file in the data folder.
pub const LOG_FILE: &str = "quorate.log";

/// The configuration of a development node. Clients use `port`; metrics are two ports above.
///
/// # Errors
/// If `port` is too high for the metrics port.
pub fn config(data: PathBuf, port: u16) -> Result<Config, Coded> {
    let too_high = format!("port {port} leaves none for metrics; choose a lower one");
    let admin = match port {
        0 => 0,
        _ => port.checked_add(2).ok_or_else(|| Coded::config("CONFIG_ADDRESS", too_high))?,
    };
    let mut config =
        Config::single(data, &format!("127.0.0.1:{port}"), &format!("127.0.0.1:{admin}"));
    // There is no other node, so an election need not wait.
    config.raft.heartbeat_ms = 50;
    config.raft.election_min_ms = 150;
    config.raft.election_max_ms = 300;
    config.raft.balance_ms = 0;
    Ok(config)
}

/// The same with the endpoints of a file.
///
/// # Errors
/// If the file can't be read or has other settings.
pub fn with_endpoints(config: Config, file: Option<PathBuf>) -> Result<Config, Coded> {
    let read = load(&Source { file, env: earlier::programs::variables(), ..Source::default() })?;
    let onto = |config| {
        let Config { endpoints, outbound, inbound, engine, console, earlier, source, .. } =
            read.clone();
        Config { endpoints, outbound, inbound, engine, console, earlier, source, ..config }
    };
    if onto(Config::default()) != read {
        let message = "quorate dev takes only [endpoints], [outbound], [inbound], [engine] and [console] from a file; use quorate server for other settings";
        return Err(Coded::config("CONFIG_INVALID", message));
    }
    Ok(onto(config))
}

/// A running development node.
pub struct Dev {
    /// The node.
    pub handle: ServerHandle,
    /// Stops the workers of the invented company when it is dropped.
    pub workers: JoinSet<()>,
}

/// Starts the node, waits until it is ready and deploys the demo. With a language, a new data folder
/// also gets the invented company.
///
/// # Errors
/// If the node can't start or be filled.
pub async fn start(
    config: Config,
    company: Option<CompanyLanguage>,
    fatal: FatalHook,
) -> Result<Dev, Coded> {
    let config = Config { has_test_clock: true, ..config };
    let addresses = config.check(false)?;
    let listeners = Listeners::bind(&addresses).await?;
    let handle = Server::start(config, listeners, fatal).await?;
    handle.ready().await;
    let mut workers = JoinSet::new();
    let fill = async {
        let address = handle.addresses().client.to_string();
        let client = Client::connect(vec![address], Options::default()).await?;
        let resources = vec![api::Resource { name: DEMO_NAME.to_owned(), content: DEMO.into() }];
        let deployed = client.call(api::DeployRequest { resources, dry_run: false }).await?;
        let is_new = deployed.definitions.iter().all(|it| it.created && it.version == 1);
        workers.spawn(company::erp(client.clone()));
        workers.spawn(company::seals(client.clone()));
        match company {
            Some(language) if is_new => company::found(&client, language).await,
            _ => Ok(()),
        }
    };
    fill.await.map_err(|error| {
        Coded::unavailable("FAULT", format!("the demo could not be put in: {error}"))
    })?;
    Ok(Dev { handle, workers })
}

/// The lines that a person sees.
#[must_use]
pub fn greeting(handle: &ServerHandle, data: &Path) -> String {
    let addresses = handle.addresses();
    let version = env!("CARGO_PKG_VERSION");
    let (client, admin, data) = (addresses.client, addresses.admin, data.display());
    let address = match client.port() {
        7400 => String::new(),
        _ => format!(" --endpoint http://{client}"),
    };
    let console = match crate::console::IS_BUILT {
        true => format!("http://{client}/"),
        false => {
            "none: this program was built without Node. Install Node, and build it again".into()
        }
    };
    format!(
        "quorate {version}  single node, data in {data} (kept between runs)\n\
         Console  {console}\n\
         REST     http://{client}/v1   gRPC  {client}\n\
         API docs http://{client}/reference/api\n\
         Metrics  http://{admin}/metrics   Log  {data}/{LOG_FILE}\n\
         Demo     `expense-approval` is deployed. Try:  quorate start expense-approval{address} --initiator ann -v amount=1200"
    )
}
