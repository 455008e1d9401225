//! Decides what to do with the input of a mailbox: one record for everything that waits.
//!
//! It keeps the addresses that it has read and changed in memory, since nobody else writes them. If
//! a record is not plainly successful, it forgets them. The rules are in `engine::mailbox`.

mod arrive;

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::mailbox::{
    Address, Addressee, Asker, Delivered, Heard, MailAnswer, MailFact, MailboxBatch, Mailed,
    Posted, ScheduleRow, Shelf, SignalRow, Turn, Unposted, next_firing,
};
use engine::{Digest, Key, Millis, Request, Variables};
use serde::Serialize;
use uuid::Uuid;

use super::starts::Starts;
use super::{Caller, Input};
use crate::context::Context;
use crate::encoding::{self, MailReply};
use crate::failure;
use crate::payload;
use crate::ports::StoreError;
use crate::request::{AnswerBody, Correlate, Correlated, Failure, MailAsk, Publish};

/// Schedules read at a time.
const PAGE: usize = 256;

/// The answer to a request. The number is the index of the request in [`Draft::inputs`].
type Reply = (usize, Result<True, Failure>);

/// An answer, and its position if that is not the position of the record being decided.
pub(super) type True = (Option<u64>, AnswerBody);

/// Inputs in the order in which they came, each with the caller that waits for its answer.
pub(super) type Inputs = Vec<(Input, Option<Caller>)>;

/// A decided record that is not yet durable.
pub(crate) struct Draft {
    /// The inputs that were decided. They are decided again if something else was written first.
    pub(super) inputs: Inputs,
    pub(super) batch: MailboxBatch,
    /// The answers to send once the record is durable.
    pub(super) replies: Vec<Reply>,
    /// Inputs whose callers wait until a message is taken, by the id of their request.
    pub(super) waits: Vec<(usize, Uuid)>,
    /// Messages that were taken, or not, and whose callers want to know.
    pub(super) told: Vec<Told>,
}

/// What happened to a message that a caller waits for.
pub(crate) struct Told {
    pub(super) asker: Asker,
    pub(super) outcome: Result<Correlated, Failure>,
}

impl Draft {
    /// True if nothing has to be written.
    pub(super) fn is_empty(&self) -> bool {
        self.batch.facts.is_empty() && self.batch.requests.is_empty()
    }
}

/// The known state of the mailbox.
#[derive(Default)]
pub(super) struct Desk {
    known: Option<Known>,
}

struct Known {
    revision: u64,
    last_number: u64,
    shelves: BTreeMap<Address, Shelf>,
    schedules: BTreeMap<Arc<str>, ScheduleRow>,
    signals: usize,
}

impl Desk {
    /// Forgets everything. It will be read again.
    pub(super) fn forget(&mut self) {
        self.known = None;
    }

    /// A record is durable: the mailbox has this revision now.
    pub(super) fn done(&mut self, revision: u64, rows_max: usize) {
        let Some(known) = &mut self.known else { return };
        known.revision = revision;
        let rows: usize = known.shelves.values().map(|shelf| shelf.rows() + 1).sum();
        if rows > rows_max {
            known.shelves.clear();
        }
    }

    /// Schedules of start timers by definition.
    pub(super) fn schedules(
        &mut self,
        context: &Context,
    ) -> Result<&BTreeMap<Arc<str>, ScheduleRow>, StoreError> {
        Ok(&self.known(context)?.schedules)
    }

    fn known(&mut self, context: &Context) -> Result<&mut Known, StoreError> {
        let known = match self.known.take() {
            Some(known) => known,
            None => Known::load(context)?,
        };
        Ok(self.known.insert(known))
    }

    /// Decides inputs in order. If the store can't be read, it returns the inputs.
    pub(super) fn decide(
        &mut self,
        context: &Context,
        starts: &Starts,
        inputs: Inputs,
    ) -> Result<Draft, (StoreError, Inputs)> {
        let now = context.now();
        let known = match self.known(context) {
            Ok(known) => known,
            Err(error) => return Err((error, inputs)),
        };
        let batch = MailboxBatch {
            base_revision: known.revision,
            now,
            last_number: 0,
            facts: Vec::new(),
            requests: Vec::new(),
        };
        let (replies, waits, told) = (Vec::new(), Vec::new(), Vec::new());
        let draft = Draft { inputs: Vec::new(), batch, replies, waits, told };
        let mut deciding = Deciding { context, starts, known, now, draft };
        for (index, (input, _)) in inputs.iter().enumerate() {
            if let Err(error) = deciding.input(index, input) {
                self.forget();
                return Err((error, inputs));
            }
        }
        let mut draft = deciding.draft;
        draft.batch.last_number = known_number(&self.known);
        draft.inputs = inputs;
        Ok(draft)
    }
}

fn known_number(known: &Option<Known>) -> u64 {
    known.as_ref().map_or(0, |known| known.last_number)
}

impl Known {
    fn load(context: &Context) -> Result<Self, StoreError> {
        let store = context.ports.store.as_ref();
        let (revision, last_number) = store.mailbox()?;
        let mut schedules = BTreeMap::new();
        let mut after: Option<Arc<str>> = None;
        loop {
            let page = store.schedules(after.as_deref(), PAGE)?;
            let Some(last) = page.last() else { break };
            after = Some(last.definition.clone());
            schedules.extend(page.into_iter().map(|row| (row.definition.clone(), row)));
        }
        let signals = store.signals(context.options.signals_max)?.len();
        Ok(Self { revision, last_number, shelves: BTreeMap::new(), schedules, signals })
    }
}

/// One record being decided.
struct Deciding<'a> {
    context: &'a Context,
    starts: &'a Starts,
    known: &'a mut Known,
    now: Millis,
    draft: Draft,
}

impl Deciding<'_> {
    fn input(&mut self, index: usize, input: &Input) -> Result<(), StoreError> {
        match input {
            Input::Ask(MailAsk::Publish(publish)) => self.publish(index, publish)?,
            Input::Ask(MailAsk::Correlate(correlate)) => self.correlate(index, correlate)?,
            Input::Ask(MailAsk::Subscribe { at, subscription, definition }) => {
                let number = self.number();
                self.turn(at, |turn| {
                    turn.subscribe(number, *subscription, definition.as_str().into());
                })?;
                self.reply(index, Ok(AnswerBody::Noted));
            }
            Input::Ask(MailAsk::Unsubscribe { at, subscription }) => {
                self.turn(at, |turn| turn.unsubscribe(*subscription))?;
                self.reply(index, Ok(AnswerBody::Noted));
            }
            Input::Ask(MailAsk::Signal { id, name, variables, thrower }) => {
                self.signal(index, *id, SignalPayload { name, variables }, *thrower)?;
            }
            Input::Ask(MailAsk::Answered { id, digest, reply }) => {
                if !self.repeated(index, *id, *digest, &())? {
                    if let Some(reply) = reply {
                        self.request(*id, *digest, &MailReply::Answered(reply.clone()));
                    }
                    self.reply(index, Ok(AnswerBody::Answered(reply.clone())));
                }
            }
            Input::Ask(MailAsk::Arrive(_, what)) => self.arrive(index, what)?,
            Input::Delivered { at, number, definition, receiver, delivered } => {
                self.delivered(at, *number, definition, receiver, *delivered)?;
            }
            Input::Expire(at) => self.turn(at, |turn| turn.expire())?,
            Input::SignalDone(number) => {
                self.known.signals = self.known.signals.saturating_sub(1);
                self.draft.batch.facts.push(MailFact::SignalDone { number: *number });
            }
            Input::Schedule(row) => self.schedule(row),
            Input::Fired { definition, version, element, due } => {
                self.fired(definition, *version, element, *due);
            }
        }
        Ok(())
    }

    fn publish(&mut self, index: usize, publish: &Publish) -> Result<(), StoreError> {
        let request = publish.request_id.map(|id| {
            (
                id,
                encoding::digest_of(&Publish {
                    variables: payload::of_variables(&publish.variables),
                    ..publish.clone()
                }),
            )
        });
        if let Some((id, digest)) = request
            && self.repeated(index, id, digest, publish)?
        {
            return Ok(());
        }
        let number = self.number();
        let posted = Posted {
            message_id: publish.message_id.clone(),
            variables: publish.variables.clone(),
            time_to_live_ms: publish.time_to_live_ms,
            asker: None,
            starts: self.starts.of_message(&publish.at.name),
        };
        let mails_max = self.context.options.mails_max;
        let taken_in = self.turn(&publish.at, |turn| turn.post(number, posted, mails_max))?;
        match taken_in {
            Ok(_) => {
                if let Some((id, digest)) = request {
                    self.request(id, digest, &MailReply::Noted);
                }
                self.reply(index, Ok(AnswerBody::Noted));
            }
            Err(refused) => self.reply(index, Err(unposted(refused, &publish.at))),
        }
        Ok(())
    }

    fn correlate(&mut self, index: usize, correlate: &Correlate) -> Result<(), StoreError> {
        let (id, digest) = (
            correlate.request_id,
            encoding::digest_of(&Correlate {
                variables: payload::of_variables(&correlate.variables),
                ..correlate.clone()
            }),
        );
        if self.repeated(index, id, digest, correlate)? {
            return Ok(());
        }
        let shelf = self.shelf(&correlate.at)?;
        let asked = shelf.mails().filter_map(|mail| mail.asker).find(|asker| asker.request == id);
        if let Some(asker) = asked {
            if asker.digest == digest {
                self.draft.waits.push((index, id));
            } else {
                self.reply(index, Err(failure::request_conflict(id, None)));
            }
            return Ok(());
        }
        let number = self.number();
        let posted = Posted {
            message_id: None,
            variables: correlate.variables.clone(),
            time_to_live_ms: 0,
            asker: Some(Asker { request: id, digest }),
            starts: self.starts.of_message(&correlate.at.name),
        };
        let mails_max = self.context.options.mails_max;
        match self.turn(&correlate.at, |turn| turn.post(number, posted, mails_max))? {
            Ok(_) => self.draft.waits.push((index, id)),
            Err(refused) => self.reply(index, Err(unposted(refused, &correlate.at))),
        }
        Ok(())
    }

    fn signal(
        &mut self,
        index: usize,
        id: Uuid,
        payload: SignalPayload<'_>,
        thrower: Option<Key>,
    ) -> Result<(), StoreError> {
        let variables = &payload::of_variables(payload.variables);
        let digest = encoding::digest_of(&SignalPayload { name: payload.name, variables });
        if self.repeated(index, id, digest, &payload)? {
            return Ok(());
        }
        if self.known.signals >= self.context.options.signals_max {
            let retry_after_ms = self.context.options.retry_after_ms;
            self.reply(index, Err(Failure::Overloaded { retry_after_ms }));
            return Ok(());
        }
        self.known.signals += 1;
        let row = SignalRow {
            number: self.number(),
            id,
            name: payload.name.into(),
            variables: payload.variables.clone(),
            at: self.now,
            thrower,
        };
        self.draft.batch.facts.push(MailFact::SignalCame(row));
        self.request(id, digest, &MailReply::Noted);
        self.reply(index, Ok(AnswerBody::Noted));
        Ok(())
    }

    fn delivered(
        &mut self,
        at: &Address,
        number: u64,
        definition: &Arc<str>,
        receiver: &Addressee,
        delivered: Delivered,
    ) -> Result<(), StoreError> {
        let told_before = self.draft.told.len();
        self.turn(at, |turn| turn.settle(number, definition, receiver, delivered))?;
        // The new entries belong to this delivery.
        let started = matches!(receiver, Addressee::Start { .. });
        let mut taken = Vec::new();
        for told in &mut self.draft.told[told_before..] {
            if let Ok(correlated) = &mut told.outcome {
                correlated.started = started;
                taken.push((told.asker, *correlated));
            }
        }
        for (asker, correlated) in taken {
            self.request(asker.request, asker.digest, &MailReply::Correlated(correlated));
        }
        Ok(())
    }

    /// Sets the timers of a definition's newest version.
    fn schedule(&mut self, row: &ScheduleRow) {
        let before = self.known.schedules.get(&row.definition);
        if before.is_none_or(|before| before.version < row.version) {
            self.put_schedule(row.clone());
        }
    }

    /// A start timer has fired: sets its next time, or removes it.
    fn fired(&mut self, definition: &Arc<str>, version: u32, element: &str, due: Millis) {
        let Some(row) = self.known.schedules.get(definition) else { return };
        if row.version != version {
            return;
        }
        let mut row = row.clone();
        let Some(index) =
            row.timers.iter().position(|timer| timer.element == element && timer.due == due)
        else {
            return;
        };
        match next_firing(&row.timers[index], self.now) {
            Some(next) => row.timers[index] = next,
            None => drop(row.timers.remove(index)),
        }
        self.put_schedule(row);
    }

    fn put_schedule(&mut self, row: ScheduleRow) {
        self.draft.batch.facts.push(MailFact::Scheduled(row.clone()));
        self.known.schedules.insert(row.definition.clone(), row);
    }

    /// Why nobody has taken a message. It may be meant for a process that is switched off.
    fn not_taken(&self, at: &Address) -> Failure {
        let store = self.context.ports.store.as_ref();
        let mut starts = self.starts.of_message(&at.name).into_iter();
        let off = starts.find_map(|(key, ..)| crate::switch::check_switch(store, &key).err());
        off.unwrap_or_else(|| nobody_waits(at))
    }

    /// Changes what is kept at one address, and returns what the change decides.
    fn turn<T>(
        &mut self,
        at: &Address,
        decide: impl FnOnce(&mut Turn<'_>) -> T,
    ) -> Result<T, StoreError> {
        let now = self.now;
        let mut turn = Turn::new(at, self.shelf(at)?, now);
        let given = decide(&mut turn);
        let Mailed { facts, answers } = turn.finish();
        self.draft.batch.facts.extend(facts);
        for MailAnswer { asker, heard, .. } in answers {
            let outcome = match heard {
                Heard::Taken(instance) => Ok(Correlated { instance, started: false }),
                Heard::Suspended(instance) => Err(is_suspended(at, instance)),
                Heard::Nobody => Err(self.not_taken(at)),
            };
            self.draft.told.push(Told { asker, outcome });
        }
        Ok(given)
    }

    fn shelf(&mut self, at: &Address) -> Result<&mut Shelf, StoreError> {
        if !self.known.shelves.contains_key(at) {
            let shelf = self.context.ports.store.shelf(at)?;
            self.known.shelves.insert(at.clone(), shelf);
        }
        Ok(self.known.shelves.get_mut(at).expect("it was put there if it was missing"))
    }

    fn number(&mut self) -> u64 {
        self.known.last_number += 1;
        self.known.last_number
    }

    fn reply(&mut self, index: usize, reply: Result<AnswerBody, Failure>) {
        self.draft.replies.push((index, reply.map(|body| (None, body))));
    }

    fn request(&mut self, id: Uuid, digest: Digest, reply: &MailReply) {
        let reply = encoding::encode_mail_reply(reply);
        let kept_ms = self.context.options.request_kept_ms;
        self.draft.batch.requests.push(Request { id, digest, reply, kept_ms });
    }

    /// True if the request was carried out before, in this record or an earlier one. Its first
    /// reply is the answer then.
    fn repeated(
        &mut self,
        index: usize,
        id: Uuid,
        digest: Digest,
        sent: &impl Serialize,
    ) -> Result<bool, StoreError> {
        let in_record = self.draft.batch.requests.iter().find(|request| request.id == id);
        let found = match in_record {
            Some(request) => Some((None, request.digest, request.reply.clone())),
            None => {
                let first = self.context.ports.store.request(id)?;
                first.map(|first| (Some(first.index), first.digest, first.reply))
            }
        };
        let Some((position, first, reply)) = found else { return Ok(false) };
        let reply = if first == payload::either(first, digest, || Some(encoding::digest_of(sent))) {
            let unreadable =
                |message| Failure::Quarantined { message: format!("request {id}: {message}") };
            let reply = encoding::decode_mail_reply(&reply).map_err(unreadable);
            reply.map(|reply| (position, reply.into_body()))
        } else {
            Err(failure::request_conflict(id, None))
        };
        self.draft.replies.push((index, reply));
        Ok(true)
    }
}

#[derive(Serialize)]
struct SignalPayload<'a> {
    name: &'a str,
    variables: &'a Variables,
}

/// The refusal of a message that the mailbox did not accept.
pub(super) fn unposted(why: Unposted, at: &Address) -> Failure {
    let Address { name, key } = at;
    let (code, message, retryable) = match why {
        Unposted::AlreadyPublished(_) => (
            "MESSAGE_ALREADY_PUBLISHED",
            format!(
                "a message {name} with key `{key}` and this message id is still kept; it is not \
                 published a second time"
            ),
            false,
        ),
        Unposted::Full => (
            "MAILBOX_FULL",
            format!(
                "as many messages {name} with key `{key}` are kept as may be; wait until some are \
                 taken, or give them a shorter time to live"
            ),
            true,
        ),
        Unposted::NobodyWaits => return nobody_waits(at),
    };
    Failure::Rejected {
        code: code.to_owned(),
        message,
        retryable,
        correctable: false,
        standing: None,
        remedy: None,
    }
}

/// The refusal if a message must be taken at once, but the instance that waits for it is suspended.
fn is_suspended(at: &Address, instance: Key) -> Failure {
    Failure::Rejected {
        code: failure::INSTANCE_SUSPENDED.to_owned(),
        message: format!(
            "instance {instance} waits for message {} and is suspended; resume it first, or publish the \
             message: it is taken once the instance goes on",
            at.name
        ),
        retryable: true,
        correctable: false,
        standing: None,
        remedy: None,
    }
}

/// The refusal if a message must be taken at once, but nothing waits for it.
pub(super) fn nobody_waits(at: &Address) -> Failure {
    Failure::Rejected {
        code: "NO_MATCHING_SUBSCRIPTION".to_owned(),
        message: format!(
            "nothing waits for message {} with key `{}` and no definition is started by it; \
             publish it with a time to live if its receiver may come later",
            at.name, at.key
        ),
        retryable: false,
        correctable: false,
        standing: None,
        remedy: None,
    }
}
