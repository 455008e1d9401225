//! An instance as one readable line, and back.
//!
//! [`replay`] makes facts of a line by the engine's own walk, steered by the recorded past. Nothing of
//! that past acts again, and the result must stand as the line says, or the line is refused.
//! [`readable`] makes a line of facts.
//!
//! An import replays the past, because an instance made of its open work would lack its path and account. The price is
//! that a past which the file cannot explain is refused.

mod line;

mod past;

mod family;
mod moves;
mod routes;
mod happenings;
mod jump;
mod runs;
mod tasks;
mod votes;

mod present;
mod waits;

mod export;

pub use export::readable;
pub use family::replay;
pub use line::*;

use serde::Serialize;

use crate::{Event, Instance, Library, Limits, Millis};

/// The circumstances of an import.
#[derive(Clone, Copy)]
pub struct ImportTerms<'a> {
    /// What is deployed. It must give models.
    pub library: &'a dyn Library,
    /// The limits of instances. Those of one step hold for the whole family.
    pub limits: &'a Limits,
    /// The time of the import.
    pub now: Millis,
    /// The name of the system that the line comes from.
    pub source: &'a str,
    /// Who imports.
    pub by: &'a str,
    /// The version here for the key and the version of a definition there.
    pub version: &'a dyn Fn(&str, u32) -> Option<u32>,
}

/// What a line becomes.
#[derive(Debug, Clone)]
pub struct ImportedFamily {
    /// Its instances, in the order of [`InstanceLine::members`].
    pub members: Vec<ImportedMember>,
    /// What will or may go differently from now on.
    pub notices: Vec<ImportNote>,
}

/// One instance of an imported family.
#[derive(Debug, Clone)]
pub struct ImportedMember {
    /// Its id in the line.
    pub id: String,
    /// Its state after all facts.
    pub instance: Instance,
    /// Its facts, in batches with their times.
    pub steps: Vec<(Millis, Vec<Event>)>,
}

/// Why a line is refused, or a notice about one that is not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ImportNote {
    /// Stable upper-case code.
    pub code: &'static str,
    /// The id in the line of the instance that it concerns.
    pub instance: String,
    /// The id of the node, if it concerns one.
    pub node: Option<String>,
    /// What is the matter.
    pub reason: String,
}

// The codes of refusals.
const VERSION_UNKNOWN: &str = "VERSION_UNKNOWN";
const INSTANCE_INVALID: &str = "INSTANCE_INVALID";
const INSTANCE_TOO_LARGE: &str = "INSTANCE_TOO_LARGE";
const NODE_UNKNOWN: &str = "NODE_UNKNOWN";
const PAST_DIFFERS: &str = "PAST_DIFFERS";
const PRESENT_DIFFERS: &str = "PRESENT_DIFFERS";
const VERDICT_UNKNOWN: &str = "VERDICT_UNKNOWN";
const NEEDS_STORED: &str = "NEEDS_STORED";

// The codes of notices.
const PAST_ACCEPTED: &str = "PAST_ACCEPTED";
const REFUSAL_STANDS: &str = "REFUSAL_STANDS";
const JUMP_REPLAYED: &str = "JUMP_REPLAYED";
const WAIT_DIFFERS: &str = "WAIT_DIFFERS";
const PEOPLE_DIFFER: &str = "PEOPLE_DIFFER";
const INCIDENT_DIFFERS: &str = "INCIDENT_DIFFERS";
