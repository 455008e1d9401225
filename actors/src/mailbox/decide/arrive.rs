//! Takes in what the mailbox of another cluster has kept. Nothing of it may act a second time.

use std::collections::BTreeSet;

use engine::mailbox::Posted;
use engine::{Digest, Request};
use uuid::Uuid;

use super::Deciding;
use crate::encoding::{self, MailReply};
use crate::ports::StoreError;
use crate::request::AnswerBody;
use crate::request::import::{ArrivingMessage, MailArrival};

/// How long it is known that the times of a timer start have arrived. A repeat would set them back.
const TIMERS_KNOWN_MS: u64 = 100 * 365 * 24 * 60 * 60 * 1_000;

impl Deciding<'_> {
    pub(super) fn arrive(&mut self, index: usize, what: &MailArrival) -> Result<(), StoreError> {
        let (mut new, mut left_out) = (0, 0);
        match what {
            MailArrival::Message(id, _) | MailArrival::Timers(id, _) if self.knows(*id)? => {}
            MailArrival::Message(_, it) if it.until.is_some_and(|until| until <= self.now) => {
                left_out = 1;
            }
            MailArrival::Message(id, message) => return self.keep_message(index, *id, message),
            MailArrival::Timers(id, row) => {
                if self.context.ports.store.latest(&row.definition)? == Some(row.version) {
                    self.put_schedule(row.clone());
                    new = 1;
                } else {
                    left_out = 1;
                }
                self.note_arrival(*id, TIMERS_KNOWN_MS);
            }
            MailArrival::Requests { source, requests } => {
                let mut seen =
                    BTreeSet::from_iter(self.draft.batch.requests.iter().map(|it| it.id));
                for (id, digest, reply) in requests {
                    if !seen.insert(*id) || self.context.ports.store.request(*id)?.is_some() {
                        continue;
                    }
                    if !self.is_true_here(source, reply)? {
                        left_out += 1;
                        continue;
                    }
                    let (reply, kept_ms) = (reply.clone(), self.context.options.request_kept_ms);
                    let request = Request { id: *id, digest: *digest, reply, kept_ms };
                    self.draft.batch.requests.push(request);
                    new += 1;
                }
            }
        }
        self.reply(index, Ok(AnswerBody::MailArrived { new, left_out }));
        Ok(())
    }

    /// It has started its instances where it was published, so it starts none here.
    fn keep_message(
        &mut self,
        index: usize,
        id: Uuid,
        message: &ArrivingMessage,
    ) -> Result<(), StoreError> {
        let ArrivingMessage { at, message_id, variables, until, taken } = message.clone();
        let options = &self.context.options;
        let left_ms = until.map_or(0, |it| it.0 - self.now.0).min(options.mail_ttl_ms_max);
        let (mails_max, kept_ms) = (options.mails_max, left_ms.max(options.request_kept_ms));
        let posted = Posted {
            message_id,
            variables,
            time_to_live_ms: left_ms,
            asker: None,
            starts: Vec::new(),
        };
        let number = self.number();
        let answer = match self.turn(&at, |it| it.post_again(number, posted, taken, mails_max))? {
            Ok(_) => {
                self.note_arrival(id, kept_ms);
                Ok(AnswerBody::MailArrived { new: 1, left_out: 0 })
            }
            Err(refused) => Err(super::unposted(refused, &at)),
        };
        self.reply(index, answer);
        Ok(())
    }

    fn knows(&self, id: Uuid) -> Result<bool, StoreError> {
        let is_in_record = self.draft.batch.requests.iter().any(|it| it.id == id);
        Ok(is_in_record || self.context.ports.store.request(id)?.is_some())
    }

    fn note_arrival(&mut self, id: Uuid, kept_ms: u64) {
        let reply = encoding::encode_mail_reply(&MailReply::Noted);
        self.draft.batch.requests.push(Request { id, digest: Digest::nil(), reply, kept_ms });
    }

    /// The reply to a command names keys, so its instance must have kept them.
    fn is_true_here(&self, source: &str, reply: &[u8]) -> Result<bool, StoreError> {
        let Ok(reply) = encoding::decode_reply(reply) else {
            return Ok(encoding::decode_mail_reply(reply).is_ok());
        };
        let key = reply.standing.instance;
        let here = self.context.ports.store.imported(source, &key.to_string())?;
        Ok(here.is_some_and(|it| it.instance == key))
    }
}
