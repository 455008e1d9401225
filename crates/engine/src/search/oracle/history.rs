//! How a node or a temporary step was passed, each time that the flow came to it.

use std::sync::Arc;

use bpmn::{ElementIndex, FlowIndex};
use serde::Serialize;

use super::votes::Ballot;
use crate::APPROVE;
use crate::command::Variables;

#[derive(Clone, Default, Serialize)]
pub(super) struct History {
    /// In the order in which they began or ended. Two visits can be open at once.
    records: Vec<Record>,
    /// Set if an administrator has waived it: the number of records at that time.
    waived_after: Option<usize>,
    /// The values for which it was waived, and waived again. The newest come last.
    waived_for: Vec<Arc<Variables>>,
    /// True if that move has split the flow, so that a part of it never waits for this.
    is_left_behind: bool,
}

#[derive(Clone, Serialize)]
pub(super) struct Record {
    /// Which visit of the node, from 1.
    visit: u32,
    /// None while it is open.
    pub(super) passing: Option<Arc<Passing>>,
    /// The values with which it was skipped, or found its people.
    pub(super) met: Arc<Variables>,
    /// The lines that were chosen here, and the values at that time.
    pub(super) lines: Option<(Vec<FlowIndex>, Arc<Variables>)>,
    /// True if the flow went back to before it. It holds again if the flow comes straight back.
    is_undone: bool,
    /// True if a line that was taken could tell its refusal from an approval.
    pub(super) is_read: bool,
}

#[derive(Clone, Serialize)]
pub(super) enum Passing {
    /// It was decided, with this word.
    Decided(Option<String>, Ballot),
    /// Its own rules passed it without anybody.
    Skipped,
    /// The instance at this place was called, and has ended.
    Called(usize),
    /// This boundary event ended it.
    Interrupted(ElementIndex),
}

impl History {
    /// The number of the newest visit; 0 before the first.
    pub(super) fn visits(&self) -> u32 {
        self.records.iter().map(|record| record.visit).max().unwrap_or(0)
    }

    pub(super) fn begin(&mut self, visit: u32, values: &Arc<Variables>) {
        self.records.push(Record {
            visit,
            passing: None,
            met: values.clone(),
            lines: None,
            is_undone: false,
            is_read: false,
        });
    }

    /// A waiver that was given while the visit was open ends with it.
    pub(super) fn end(&mut self, visit: u32, passing: Passing) {
        let Some(place) = self.records.iter().rposition(|it| it.visit == visit) else { return };
        self.waived_after.take_if(|count| place < *count);
        let record = self.records.remove(place);
        self.records.push(Record { passing: Some(Arc::new(passing)), is_read: false, ..record });
    }

    /// The newest visit has found its people with these values, or has kept those of the visit before.
    pub(super) fn open(&mut self, values: Option<Arc<Variables>>) {
        let kept = || self.records.iter().rev().nth(1).map(|it| it.met.clone());
        if let Some((met, record)) = values.or_else(kept).zip(self.records.last_mut()) {
            record.met = met;
        }
    }

    /// Ends the newest visit.
    pub(super) fn pass(&mut self, passing: Passing) {
        self.end(self.visits(), passing);
    }

    pub(super) fn passing_mut(&mut self, visit: u32) -> Option<&mut Passing> {
        self.records.iter_mut().rfind(|it| it.visit == visit)?.passing.as_mut().map(Arc::make_mut)
    }

    pub(super) fn set_undone(&mut self, visit: u32, is_undone: bool) {
        let of_visit = self.records.iter_mut().filter(|record| record.visit == visit);
        of_visit.for_each(|record| record.is_undone = is_undone);
    }

    pub(super) fn waive(&mut self, splits: bool, values: &Arc<Variables>) {
        if !self.is_waived() {
            self.waived_for.clear();
        }
        self.waived_for.retain(|it| it != values);
        self.waived_for.push(values.clone());
        self.is_left_behind |= splits;
        self.waived_after = Some(self.records.len());
    }

    /// A waiver holds until the flow comes here again. The part that was split off never does.
    pub(super) fn is_waived(&self) -> bool {
        self.is_left_behind
            || self
                .waived_after
                .is_some_and(|count| self.records[count..].iter().all(|it| it.is_undone))
    }

    /// True if it was waived, and has at most been opened since.
    pub(super) fn is_waived_or_open_again(&self) -> bool {
        let is_open = |it: &Record| it.is_undone || it.passing.is_none();
        self.waived_after.is_some_and(|count| self.records[count..].iter().all(is_open))
    }

    pub(super) fn is_left_behind(&self) -> bool {
        self.is_left_behind
    }

    pub(super) fn waived_for(&self) -> &[Arc<Variables>] {
        &self.waived_for
    }

    /// The newest record that is not undone.
    pub(super) fn present(&self) -> Option<&Record> {
        self.records.iter().rfind(|record| !record.is_undone)
    }

    pub(super) fn present_mut(&mut self) -> Option<&mut Record> {
        self.records.iter_mut().rfind(|record| !record.is_undone)
    }

    pub(super) fn standing(&self) -> Option<&Passing> {
        self.present()?.passing.as_deref()
    }

    /// The newest passing that is not undone, even if a newer visit is open.
    pub(super) fn last_passing(&self) -> Option<&Passing> {
        self.records.iter().rev().filter(|it| !it.is_undone).find_map(|it| it.passing.as_deref())
    }

    pub(super) fn word(&self) -> Option<&str> {
        match self.standing()? {
            Passing::Decided(word, _) => Some(word.as_deref().unwrap_or(APPROVE)),
            Passing::Skipped | Passing::Called(_) | Passing::Interrupted(_) => None,
        }
    }
}
