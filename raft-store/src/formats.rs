//! Names every type whose bytes outlive a program, so that a test can compare them with those of the last
//! release. A type that is encoded on its own, in a row or in a call, must be named here or by the node.

use engine::mailbox::{Address, Mail, ScheduleRow, SignalRow, Waiting};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::snapshot::Totals;
use crate::tables::request::Worked;

/// Looks at types.
pub trait Formats {
    /// Looks at one type. Its name here never changes.
    fn add<T: Serialize + DeserializeOwned>(&mut self, name: &str);
}

/// Shows the types of the log, of the rows and of snapshots.
pub fn formats(to: &mut impl Formats) {
    to.add::<engine::Record>("record");
    to.add::<crate::Identity>("identity");
    to.add::<(crate::Vote, crate::LogId, Vec<crate::Held>)>("log");
    to.add::<crate::StoredMembership>("members");
    to.add::<Totals>("snapshot");
    to.add::<(Worked, engine::FirstReply)>("request");
    to.add::<(crate::Counts, crate::Usage)>("counts");
    to.add::<crate::BusinessKeyRow>("business-key");
    to.add::<crate::FeedFacts>("feed");
    to.add::<(crate::Thing, crate::Drawer, crate::Scale)>("card");
    to.add::<(crate::ItemRow, crate::DoneRow)>("work-item");
    to.add::<crate::tables::done_since::Since>("done-since");
    to.add::<(engine::Dispatch, engine::DispatchLane)>("dispatch");
    to.add::<(crate::MailboxRow, Address, Mail, Waiting, SignalRow, ScheduleRow)>("mailbox");
    to.add::<(crate::OrderRow, engine::OrderItem)>("order");
    to.add::<engine::ProcessDraft>("process-draft");
}
