//! The file in the data folder that has the roster. It is written before the first entry of a log.
//!
//! A wrong roster would spread to the other nodes, and could remove one of them. So the file has a
//! checksum, and a copy that mends it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;

use raft_store::{KEEP_FOLDER, NodeId};
use serde_json::{Value, json};
use uuid::Uuid;

use super::Roster;
use crate::exit_error::Coded;

pub(super) const NAME: &str = "members";
/// The extension of the copy.
const COPY: &str = "copy";

/// The addresses that `cluster.peers` had for nodes when those were moved.
pub(super) type Outdated = BTreeMap<NodeId, String>;

/// What the file says.
pub(super) struct Content {
    pub(super) roster: Roster,
    pub(super) outdated: Outdated,
}

/// None if there is no file.
pub(super) fn read(path: &Path) -> Result<Option<Content>, Coded> {
    if !path.exists() {
        return Ok(None);
    }
    let copy = read_one(&path.with_extension(COPY));
    let content = match (read_one(path), copy) {
        (Ok(content), Ok(copy)) if content.checksum() == copy.checksum() => {
            return Ok(Some(content));
        }
        (Ok(content), _) => content,
        (Err(error), Ok(copy)) => {
            tracing::warn!(event = "members_mended", why = %error, "the file is replaced by its copy");
            copy
        }
        (Err(error), Err(_)) => return Err(damaged(path, &format!("can't be read: {error}"))),
    };
    // A node must start with a full disk too. The next start tries again.
    let _ = write(path, &content);
    Ok(Some(content))
}

/// Release 0.1.0 wrote no checksum.
fn read_one(path: &Path) -> io::Result<Content> {
    let bytes = std::fs::read(path)?;
    let mut all: serde_json::Map<String, Value> = serde_json::from_slice(&bytes)?;
    let outdated = all.remove("outdated").map(serde_json::from_value).transpose()?;
    let content =
        Content { roster: serde_json::from_slice(&bytes)?, outdated: outdated.unwrap_or_default() };
    match all.get("checksum") {
        Some(sum) if *sum != content.checksum() => {
            Err(io::Error::other("it does not match its checksum"))
        }
        _ => Ok(content),
    }
}

/// Replaces the copy and the file, so that a crash leaves the old one or the new one of each.
pub(super) fn write(path: &Path, content: &Content) -> io::Result<()> {
    let mut all = json!(content.roster);
    (all["outdated"], all["checksum"]) = (json!(content.outdated), content.checksum().into());
    let (bytes, new) = (serde_json::to_vec_pretty(&all)?, path.with_extension("new"));
    for target in [&path.with_extension(COPY), path] {
        let mut file = File::create(&new)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        std::fs::rename(&new, target)?;
    }
    path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
}

impl Content {
    fn checksum(&self) -> String {
        Uuid::new_v5(&Uuid::nil(), &raft_store::encode(&(&self.roster, &self.outdated))).to_string()
    }
}

pub(super) fn damaged(path: &Path, what: &str) -> Coded {
    let message = format!("{} {what}. {KEEP_FOLDER}", path.display());
    Coded::data("MEMBERS_DAMAGED", message)
}
