//! Queries about the drafts of processes.

use serde::{Deserialize, Serialize};

/// A query about drafts. Each but the first names a definition key.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum DraftQuery {
    /// The state of all.
    All,
    /// The state of one. It is empty if nothing is kept.
    One(String),
    /// The versions that are kept.
    Versions(String),
    /// The files and cases of a version.
    Content(String, u32),
    /// The publications from a version of the definition down.
    Publications(String, u32),
    /// Who else has the draft open.
    Visit {
        /// Definition key.
        key: String,
        /// The person who asks.
        user: String,
        /// The element that they have chosen. None if they leave.
        element: Option<String>,
    },
}

/// What is kept about a definition key, and what is deployed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DraftState {
    /// The draft, its rights and its last publication.
    pub draft: engine::ProcessDraft,
    /// The newest deployed version; 0 if there is none.
    pub deployed: u32,
}
