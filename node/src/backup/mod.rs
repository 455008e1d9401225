//! The commands `quorate backup`, which run wherever the operator is. `router/cut.rs` is the part of a node.
//!
//! A backup is a folder of numbered files and a manifest that lists them. Nothing may take a folder
//! without a manifest for a backup.

mod place;
mod manifest;
mod create;
mod stopped;
mod restore;

pub(crate) use create::create;
pub(crate) use manifest::verify;
pub(crate) use restore::restore;
