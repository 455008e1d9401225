//! Reads what a partition keeps beside its instances, for an export.

use actors::import::ArrivingMessage;
use actors::is_of_caller;
use engine::mailbox::{Address, ScheduleRow};
use engine::{Digest, Partition};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, PAGE_BYTES_MAX, Reading, unreadable};

queries!(ReadMailbox);

/// A page of the kept messages, the request ids or the timer starts of a partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReadMailbox {
    pub partition: Partition,
    pub after: MailboxPlace,
}

/// The row behind which a page begins. None is the beginning of its kind.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum MailboxPlace {
    Messages(Option<(Address, u64)>),
    Requests(Option<Uuid>),
    Timers(Option<String>),
}

/// Rows of one kind.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MailboxPage {
    /// Each with its number.
    pub messages: Vec<(u64, ArrivingMessage)>,
    /// Id, digest and first reply.
    pub requests: Vec<(Uuid, Digest, Vec<u8>)>,
    pub timers: Vec<ScheduleRow>,
    /// Where the next page of this kind begins, if there may be one.
    pub next: Option<MailboxPlace>,
}

impl Query for ReadMailbox {
    type Answer = MailboxPage;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.partition)
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let (mut page, mut bytes) = (MailboxPage::default(), 0);
        match &self.after {
            MailboxPlace::Messages(after) => {
                for (at, mail) in on.reader.mails(after.as_ref()).map_err(unreadable)? {
                    page.next = Some(MailboxPlace::Messages(Some((at.clone(), mail.number))));
                    let variables = on.reader.mail_variables(mail.number).map_err(unreadable)?;
                    // A caller who still waits for its receiver has to ask again.
                    if let Some(variables) = variables.filter(|_| mail.asker.is_none()) {
                        bytes += engine::stored_bytes(&variables);
                        let (message_id, until, taken) =
                            (mail.message_id, mail.deadline, mail.taken);
                        let message = ArrivingMessage { at, message_id, variables, until, taken };
                        page.messages.push((mail.number, message));
                    }
                    if bytes > PAGE_BYTES_MAX {
                        break;
                    }
                }
            }
            MailboxPlace::Requests(after) => {
                for (id, first) in on.reader.requests(*after).map_err(unreadable)? {
                    page.next = Some(MailboxPlace::Requests(Some(id)));
                    if is_of_caller(id, &first.reply) {
                        bytes += first.reply.len();
                        page.requests.push((id, first.digest, first.reply));
                    }
                    if bytes > PAGE_BYTES_MAX {
                        break;
                    }
                }
            }
            MailboxPlace::Timers(after) => {
                let rows = on.reader.schedules(after.as_deref(), raft_store::PAGE_ROWS_MAX);
                page.timers = rows.map_err(unreadable)?;
                let last = page.timers.last().map(|it| it.definition.to_string());
                page.next = last.map(|it| MailboxPlace::Timers(Some(it)));
            }
        }
        Ok(page)
    }
}
