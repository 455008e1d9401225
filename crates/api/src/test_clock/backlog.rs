//! What the actors of a partition still have to do, read from its rows.

use std::collections::BTreeSet;
use std::sync::Arc;

use engine::{DispatchState, Key, Millis};
use raft_store::{DueKind, ReadError, StateReader};

/// Most rows that are read of one kind. The others come up when these are done.
const ROWS_MAX: usize = 256;

/// Something that is under way.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    /// A call to this endpoint or host.
    Call(String),
    /// A timer, lease or pause that is due.
    Due(Key),
    /// A start timer of this definition that is due.
    Start(Arc<str>),
    /// Something that an instance sends to another.
    Parcel(Key),
    /// A message with this name that is delivered or expires.
    Message(Arc<str>),
    Signal,
    Order,
    /// A job that a worker has. It is not due, so nothing is unsettled by it.
    Leased(Key),
}

pub(crate) struct Backlog {
    pub(super) work: BTreeSet<Work>,
    /// The first due time in the future.
    pub(crate) next_due: Option<Millis>,
    /// The keys of the first things that are planned.
    planned: Vec<Key>,
}

impl Backlog {
    pub(crate) fn read(rows: &StateReader, now: Millis) -> Result<Self, ReadError> {
        let mut all = Self { work: BTreeSet::new(), next_due: None, planned: Vec::new() };
        for due in rows.due(Millis(u64::MAX), ROWS_MAX)? {
            all.note(due.at, now, || Work::Due(due.key));
            match due.kind {
                DueKind::JobLease => drop(all.work.insert(Work::Leased(due.key))),
                DueKind::Timer => all.planned.push(due.key),
                DueKind::JobRetry | DueKind::Loop => {}
            }
        }
        for (deadline, at) in rows.mail_deadlines(ROWS_MAX)? {
            all.note(deadline, now, || Work::Message(at.name));
        }
        for row in rows.schedules(None, usize::MAX)? {
            for timer in &row.timers {
                all.note(timer.due, now, || Work::Start(row.definition.clone()));
            }
        }
        let calls = rows.calling(1)?.into_iter();
        all.work.extend(calls.map(|(lane, _)| Work::Call(lane.receiver.name().to_owned())));
        let parcels = rows.parcels((Key(0), Key(0)), ROWS_MAX)?.into_iter();
        all.work.extend(parcels.map(|(_, parcel)| Work::Parcel(parcel)));
        let messages = rows.open_mails(0, ROWS_MAX)?.into_iter();
        all.work.extend(messages.map(|(_, at)| Work::Message(at.name)));
        all.work.extend(rows.signals(1)?.first().map(|_| Work::Signal));
        all.work.extend(rows.orders()?.iter().find(|it| it.is_open()).map(|_| Work::Order));
        Ok(all)
    }

    fn note(&mut self, due: Millis, now: Millis, work: impl FnOnce() -> Work) {
        if due <= now {
            self.work.insert(work());
        } else if self.next_due.is_none_or(|next| due < next) {
            self.next_due = Some(due);
        }
    }

    /// What is due and has not happened, in words.
    pub(crate) fn unsettled(&self) -> Vec<String> {
        let words = |work: &Work| {
            Some(match work {
                Work::Call(receiver) => format!("a call to {receiver} is not answered yet"),
                Work::Due(key) => format!("{key} of instance {} is due", key.instance()),
                Work::Start(definition) => format!("a start timer of {definition} is due"),
                Work::Parcel(key) => format!("instance {} has not been heard", key.instance()),
                Work::Message(name) => format!("the message {name} is not delivered yet"),
                Work::Signal => "a signal is not delivered yet".to_owned(),
                Work::Order => "an order is not done yet".to_owned(),
                Work::Leased(_) => return None,
            })
        };
        self.work.iter().filter_map(words).collect()
    }

    /// The calls that have failed and will be made again, in words.
    pub(super) fn failed(&self, rows: &StateReader) -> Result<Vec<String>, ReadError> {
        let mut all = Vec::new();
        for key in &self.planned {
            let found = rows.dispatch(*key)?;
            if let Some(it) = found.filter(|it| it.progress.state == DispatchState::Paused) {
                let (receiver, why) = (it.receiver.name(), it.progress.message.as_deref());
                let why = why.unwrap_or_default();
                all.push(format!("dispatch {key} to {receiver} waits for another attempt: {why}"));
            }
        }
        Ok(all)
    }
}
