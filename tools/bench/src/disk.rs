//! Measures the room that finished approvals take: the state and its snapshots, with the replies that are
//! kept for repeats. The log does not grow with the instances, and is a figure of its own.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use futures::stream;

use crate::approval::{deploy, load};
use crate::server::Servers;
use crate::{Options, figure};

/// After this time without work, a server has all its rows on disk.
pub(crate) const FLUSHED: Duration = Duration::from_secs(35);

/// Measures one node.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers = Servers::start(1, options).await?;
    deploy(&servers).await?;
    let times = std::iter::repeat_with(Instant::now).take(options.instances);
    load(&servers, options, stream::iter(times), options.clients).await?;
    tokio::time::sleep(FLUSHED).await;
    servers.rest().await;
    let of = |names: &[&str]| {
        let folders = names.iter().map(|name| servers.data().join(name)).collect();
        bytes_in(folders).map(|bytes| bytes as f64).map_err(|error| error.to_string())
    };
    let each = of(&["state", "snapshots"])? / options.instances as f64;
    figure::print("disk_bytes_per_finished", &[each], "bytes");
    figure::print("disk_log_mib", &[of(&["log"])? / 1024.0 / 1024.0], "MiB");
    Ok(())
}

/// Bytes of the files in these folders and below. A file with several names counts once.
pub(crate) fn bytes_in(mut folders: Vec<PathBuf>) -> std::io::Result<u64> {
    let (mut bytes, mut seen) = (0, BTreeSet::new());
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let file = entry.metadata()?;
            if file.is_dir() {
                folders.push(entry.path());
            } else if seen.insert(file.ino()) {
                bytes += file.len();
            }
        }
    }
    Ok(bytes)
}
