//! The query for the way of an instance that does not exist yet.

use engine::TriedStart;
use serde::{Deserialize, Serialize};

/// A start to try out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Preview {
    /// Definition key.
    pub key: String,
    /// Version of a deployed definition. None means the newest.
    pub version: Option<u32>,
    /// A file that has passed the deployment check, to try instead of a deployed one.
    pub file: Option<String>,
    /// Groups of the initiator.
    pub groups: Vec<String>,
    /// The start, and the decisions so far.
    pub tried: TriedStart,
    /// True if the caller may not read texts that quote a hidden variable.
    pub respects_forms: bool,
}
