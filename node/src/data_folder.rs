//! Opens the data folder of a tenant, for a server and for the commands that run without one.

use raft_store::{FatalHook, Identity, OpenError, Store};

use cluster::config::Config;
use cluster::exit_error::Coded;

/// This file is in a data folder while a restore or an upgrade fills it.
pub(crate) const RESTORING: &str = "restoring";

pub(crate) fn open_store(config: &Config, fatal: FatalHook) -> Result<Store, Coded> {
    let options = raft_store::Options::default();
    Store::open(&config.node.data, &identity(config), fatal, &options)
        .map_err(|error| unopened(config, &error))
}

pub(crate) fn identity(config: &Config) -> Identity {
    Identity {
        cluster: config.cluster.name(),
        node: config.node.id,
        partitions: config.cluster.partitions,
    }
}

pub(crate) fn unopened(config: &Config, error: &OpenError) -> Coded {
    Coded::data(error.code(), format!("{}: {error}", config.node.data.display()))
}

pub(crate) fn unwritable(error: std::io::Error) -> Coded {
    let advice = "check node.data, its room and its permissions";
    Coded::data(
        "DATA_FOLDER_UNREADABLE",
        format!("the data folder can't be written: {error}; {advice}"),
    )
}
