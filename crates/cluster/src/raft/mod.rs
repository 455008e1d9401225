//! The Raft groups of this node. There is one per partition, over all nodes.
//!
//! This module knows openraft and the store. It does not know what records mean, or how requests
//! are routed.

mod barrier;
mod findings;
mod founding;
mod group;
mod leadership;
mod placement;
mod remembered_disks;
mod network;
mod room;
mod serve;
mod snapshot;
mod vacancy;
mod voter;

pub(crate) use findings::{Checksums, Comparison};
pub(crate) use founding::Founding;
pub(crate) use group::{Group, Groups, open_groups};
pub(crate) use leadership::{BEHIND_MAX, follow, give, hand_over, is_close_behind};
pub(crate) use placement::Placement;
pub(crate) use remembered_disks::Memory;
pub(crate) use room::make_room;
pub(crate) use serve::serve;
pub(crate) use snapshot::Part as SnapshotPart;
pub(crate) use vacancy::fill_vacancies;
pub(crate) use voter::Voter;
