//! The Raft groups of this node. There is one for each partition that it holds.
//!
//! This module knows openraft and the store. It does not know what records mean, or how requests
//! are routed.

mod append;
mod barrier;
mod file_check;
mod findings;
mod founding;
mod group;
mod groups;
mod known_leader;
mod leadership;
mod replicas;
mod standing;
mod placement;
mod remembered_disks;
mod messages;
mod network;
mod room;
mod serve;
mod snapshot;
mod vacancy;
mod voter;
mod votes;
#[cfg(test)]
mod barrier_tests;
#[cfg(test)]
mod guard_tests;

pub use file_check::check_files;
pub use findings::{Checksums, Comparison};
pub use founding::Founding;
pub use group::Group;
pub use groups::{Groups, Leadership};
pub use known_leader::KnownLeader;
pub use leadership::{BEHIND_MAX, follow, give, hand_over, is_close_behind};
pub use messages::{AppendEntriesResponse, VoteRequest};
pub use placement::Placement;
pub use remembered_disks::Memory;
pub use replicas::{Attend, keep_replicas};
pub use room::make_room;
pub use serve::serve;
pub use snapshot::Part as SnapshotPart;
pub(crate) use snapshot::on_disk;
pub(crate) use standing::GroupStanding;
pub use vacancy::fill_vacancies;
pub use voter::Voter;
pub(crate) use votes::tell_votes;
