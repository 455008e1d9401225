//! The queries about instances that do not exist: previews, trials and cases.

use engine::{Case, TrialMove, TriedStart};
use serde::{Deserialize, Serialize};

/// A start to try out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Preview {
    /// Definition key.
    pub key: String,
    /// Version of a deployed definition. None means the newest.
    pub version: Option<u32>,
    /// Groups of the initiator.
    pub groups: Vec<String>,
    /// The start.
    pub tried: TriedStart,
    /// True if the caller may not read texts that quote a hidden variable.
    pub respects_forms: bool,
}

/// A question about files that are not deployed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrialQuery {
    /// Definition key. If no file has it, the newest deployed version is meant.
    pub key: String,
    /// Names and contents of files that have passed the deployment check.
    pub files: Vec<(String, Vec<u8>)>,
    /// The question.
    pub question: Question,
}

/// What is asked about such files.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Question {
    /// The form, and whom the rules mean for this initiator.
    People(Option<String>),
    /// Where this start and these moves lead.
    Trial(TriedStart, Vec<TrialMove>),
    /// Whether these cases hold.
    Cases(Vec<Case>),
}
