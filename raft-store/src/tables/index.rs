//! Derives index rows from an instance. No other module does this.
//!
//! A step's rows are the difference between the rows that the touched activities, incidents and
//! parcels should have before and after it. So an index always agrees with the instance.

use std::collections::{BTreeMap, BTreeSet};

use engine::{ActivityState, Event, Instance, InstanceEvent, LocalId, NoteEvent, Task, Wait};

use super::card::Card;
use super::due::DueKind;
use super::{
    catalogue, copy, dispatch, due, finished, imported, instance, job_offer, parcel,
    signal_subscription, unacknowledged, work_item,
};
use crate::keys::RowKey;
use crate::rows::Rows;

/// Index rows: key and value.
pub(crate) type IndexRows = BTreeMap<Vec<u8>, Vec<u8>>;

/// Local ids whose rows a step may change.
#[derive(Debug, Default)]
pub(crate) struct Touched {
    activities: BTreeSet<LocalId>,
    incidents: BTreeSet<LocalId>,
    parcels: BTreeSet<LocalId>,
    /// Every activity is touched.
    all: bool,
    /// The instance as a whole is touched: its initiator, copies or acknowledgement.
    whole: bool,
    /// The card of the instance is touched.
    is_seen: bool,
}

impl Touched {
    /// What these events touch in the instance before them.
    pub(crate) fn by(events: &[Event], before: &Instance) -> Self {
        // The other work items of a small task show the vote too.
        let shows_votes = |task: &LocalId| {
            before.task(*task).is_some_and(|it| it.items.len() <= work_item::VOTING_ITEMS_MAX)
        };
        let widened = |id| before.item(id).map(|(task, _)| task).filter(shows_votes).unwrap_or(id);
        Self {
            activities: events.iter().filter_map(Event::touches).map(widened).collect(),
            incidents: events.iter().filter_map(Event::touches_incident).collect(),
            parcels: events.iter().filter_map(Event::touches_parcel).collect(),
            all: events.iter().any(Event::touches_all),
            whole: events.iter().any(touches_whole),
            is_seen: events.iter().any(|it| it.is_seen() || it.touches_all()),
        }
    }

    /// The rows of everything touched, for the present state of the instance.
    pub(crate) fn rows(&self, instance: &Instance) -> IndexRows {
        let mut rows = IndexRows::new();
        let mut ids = self.activities.clone();
        if self.all {
            ids.extend(instance.activities().keys().chain(instance.dispatches().keys()));
        }
        for id in ids {
            rows_of_activity(instance, id, &mut rows);
            put_all(&mut rows, dispatch::index_rows(instance, id));
        }
        put_all(&mut rows, finished::of(instance).as_ref().map(finished::row));
        let incidents = instance.incidents().keys().take_while(|_| self.all).chain(&self.incidents);
        let cards = incidents.filter_map(|id| Card::of_incident(instance, *id));
        for card in cards.chain(self.is_seen.then(|| Card::of_instance(instance)).flatten()) {
            put_all(&mut rows, catalogue::rows(&card));
        }

        for id in self.parcels.iter().filter(|id| instance.parcels().contains_key(*id)) {
            let row = parcel::row(instance, *id);
            rows.insert(row.into(), Vec::new());
        }
        if self.whole {
            put_all(&mut rows, [instance::row(instance)]);
            put_all(&mut rows, dispatch::proposal_row(instance));
            put_all(&mut rows, imported::time_row(instance));
            let whole = unacknowledged::row(instance).into_iter().chain(copy::rows(instance));
            rows.extend(whole.map(|row| (row.into(), Vec::new())));
        }
        rows
    }
}

/// True if the event may change the rows of the instance as a whole.
fn touches_whole(event: &Event) -> bool {
    matches!(
        event,
        Event::Instance(
            InstanceEvent::Started(_)
                | InstanceEvent::Proposed(_)
                | InstanceEvent::Imported(_)
                | InstanceEvent::Finished(_)
                | InstanceEvent::Reopened(_)
                | InstanceEvent::AcknowledgeAwaited(_)
                | InstanceEvent::StartAcknowledged(_)
        ) | Event::Note(NoteEvent::CopySent(_) | NoteEvent::CopyRead(_))
    )
}

/// Every index row that an instance must have.
pub(crate) fn all_rows(instance: &Instance) -> IndexRows {
    let touched = Touched {
        activities: instance.activities().keys().copied().collect(),
        incidents: instance.incidents().keys().copied().collect(),
        parcels: instance.parcels().keys().copied().collect(),
        all: true,
        whole: true,
        is_seen: true,
    };
    touched.rows(instance)
}

/// Writes the difference between `before` and `after`.
pub(crate) fn write(db: &mut Rows<'_>, mut before: IndexRows, after: IndexRows) {
    for (key, value) in after {
        if before.remove(&key).as_ref() != Some(&value) {
            db.put(key, value);
        }
    }
    before.into_keys().for_each(|key| db.delete(key));
}

/// Rows of all work items of a task.
fn rows_of_task(instance: &Instance, task: &Task, rows: &mut IndexRows) {
    put_all(rows, task.items.keys().flat_map(|item| work_item::rows(instance, *item)));
}

fn rows_of_activity(instance: &Instance, id: LocalId, rows: &mut IndexRows) {
    let Some(activity) = instance.activity(id) else {
        return put_all(rows, work_item::rows(instance, id));
    };
    let key = instance.key().with_local(id);
    let suspended = instance.suspension();
    put_all(rows, Card::of_job(instance, id).iter().flat_map(catalogue::rows));
    match &activity.state {
        ActivityState::Task(task) => rows_of_task(instance, task, rows),
        // The timers of a suspended instance do not fire, unless they were told to.
        ActivityState::Timer(_) if suspended.is_some_and(|it| !it.timers_run) => {}
        ActivityState::Job(_) | ActivityState::Loop(_) if suspended.is_some() => {}
        ActivityState::Timer(timer) => put_all(rows, [due::row(key, timer.due, DueKind::Timer)]),
        ActivityState::Job(job) if job.dispatch.is_some() => {}
        ActivityState::Job(job) => {
            if let Some(lease) = &job.lease {
                put_all(rows, [due::row(key, lease.deadline, DueKind::JobLease)]);
            } else if job.attempts_left == 0 {
                // An incident holds the job. It is offered again once it gets new attempts.
            } else if let Some(at) = job.retry_at {
                put_all(rows, [due::row(key, at, DueKind::JobRetry)]);
            } else if job.continues.is_none() {
                rows.insert(job_offer::row(key, &job.job_type, job.priority).into(), Vec::new());
            }
        }
        ActivityState::Subscription(subscription) => {
            if let Wait::Signal { name } = &subscription.wait {
                let (row, value) = signal_subscription::row(key, name, activity.opened_at);
                rows.insert(row.into(), value);
            }
        }
        ActivityState::Loop(run) => {
            if let Some(at) = run.paused {
                put_all(rows, [due::row(key, at, DueKind::Loop)]);
            }
        }
        ActivityState::SubProcess { .. }
        | ActivityState::Parked { .. }
        | ActivityState::Gate
        | ActivityState::Call(_)
        | ActivityState::Compensation { .. } => {}
    }
}

fn put_all(rows: &mut IndexRows, new: impl IntoIterator<Item = (RowKey, Vec<u8>)>) {
    rows.extend(new.into_iter().map(|(key, value)| (key.into(), value)));
}
