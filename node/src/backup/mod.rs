//! The commands `quorate backup`, which run wherever the operator is, and the backups that a cluster takes
//! by itself. `router/cut.rs` finds their moment.
//!
//! A backup is files and a manifest that lists them. Nothing may take files without a manifest for a backup.
//! It holds rows, in pieces that end where their keys say, so the backups of different nodes share them.
//!
//! No caller can make a node write to a path. The operator counts generations, because one backup may be restored twice.

mod seal;
mod place;
mod manifest;
mod create;
mod stopped;
mod archive;
mod schedule;
mod base;
mod ship;
mod point;
mod restore;

pub(crate) use create::create;
pub(crate) use point::{Until, list, verify};
pub(crate) use restore::restore;
pub(crate) use schedule::{BackupFigures, run};
