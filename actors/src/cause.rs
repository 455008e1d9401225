//! The span of OpenTelemetry that has caused a piece of work. Actors only hand it on: no decision
//! depends on it, and it never gets into the log.

use std::collections::{HashMap, VecDeque};
use std::sync::{Mutex, PoisonError};

use engine::{DispatchEvent, Event, Key, Record};
use futures::FutureExt;

/// Most dispatches of a partition whose causes are kept. The oldest are forgotten first.
const DISPATCHES_MAX: usize = 4_096;

tokio::task_local! {
    static CURRENT: SpanCause;
}

/// The ids of a span that is recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpanCause {
    /// The id that all spans of one request share.
    pub trace_id: [u8; 16],
    /// The id of the span.
    pub span_id: [u8; 8],
}

impl SpanCause {
    /// The cause of the work that runs now. None if no spans are recorded for it.
    #[must_use]
    pub fn current() -> Option<Self> {
        CURRENT.try_with(|cause| *cause).ok()
    }

    /// Runs `work` with this cause.
    pub fn within<F: Future>(cause: Option<Self>, work: F) -> impl Future<Output = F::Output> {
        match cause {
            Some(cause) => CURRENT.scope(cause, work).left_future(),
            None => work.right_future(),
        }
    }
}

/// The causes of the newest dispatches of one leadership.
#[derive(Default)]
pub(crate) struct Causes(Mutex<(HashMap<Key, SpanCause>, VecDeque<Key>)>);

impl Causes {
    /// Notes the current cause for the dispatches that a record opens.
    pub(crate) fn note(&self, record: &Record) {
        let (Some(cause), Record::Batch(batch)) = (SpanCause::current(), record) else { return };
        let (causes, oldest) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for event in &batch.events {
            let Event::Dispatch(DispatchEvent::Opened(opened)) = event else { continue };
            let key = batch.instance.with_local(opened.id);
            if causes.insert(key, cause).is_none() {
                oldest.push_back(key);
            }
            if oldest.len() > DISPATCHES_MAX
                && let Some(key) = oldest.pop_front()
            {
                causes.remove(&key);
            }
        }
    }

    pub(crate) fn of(&self, dispatch: Key) -> Option<SpanCause> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).0.get(&dispatch).copied()
    }
}
