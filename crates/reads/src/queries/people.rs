//! Reads one partition's part of a person's lists and counts.

use std::sync::Arc;

use engine::{Instance, Key, Millis, Operator, Outcome, Undoer};
use proto::v1;
use raft_store::{Card, CardKind, DoneRow, ListPlace, PAGE_ROWS_MAX, TasksOf, Thing};
use serde::{Deserialize, Serialize};

use super::decided::Decided;
use super::inbox::offered_to;
use super::query::{Partitions, Query, Subject, answers, queries};
use super::search::described;
use super::{Answered, Reading, merge, merge_ranked, unreadable};
use crate::convert;
use crate::request::{
    COUNT_MAX, CountsView, Narrow, Page, Paged, PersonQuery, Rank, Ranked, Shown,
};

/// Most rows of a partition that one page with a filter looks at. Then it is returned unfinished.
const ROWS_MAX: usize = 2_000;

queries!(ListDone, ListRemarks, ListCopies, CountInbox, ListUnacknowledged);

/// What a person decided or returned, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDone {
    pub of: PersonQuery,
}

impl Query for ListDone {
    type Answer = Ranked<v1::DoneItem>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| merge_ranked(query.of.items_max, answers(parts).collect()))
    }

    fn is_long(&self) -> bool {
        self.of.narrow.is_some()
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.done(&self.of)
    }
}

/// The instances in which a person did more than decide.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListRemarks {
    pub of: PersonQuery,
}

impl Query for ListRemarks {
    type Answer = Ranked<()>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| merge_ranked(query.of.items_max, answers(parts).collect()))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.remarks(&self.of)
    }
}

/// Copies that a person got, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListCopies {
    pub of: PersonQuery,
    pub only_unread: bool,
}

impl Query for ListCopies {
    type Answer = Ranked<v1::CopyItem>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| merge_ranked(query.of.items_max, answers(parts).collect()))
    }

    fn is_long(&self) -> bool {
        self.of.narrow.is_some()
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.copies(&self.of, self.only_unread)
    }
}

/// Counts of a person's open work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountInbox {
    /// The person.
    pub user: String,
    /// The person's groups.
    pub groups: Vec<String>,
}

impl Query for CountInbox {
    type Answer = CountsView;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|_, parts| CountsView::of(answers(parts)))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.counts(self)
    }
}

/// Running instances whose start is not acknowledged, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListUnacknowledged {
    pub page: Page,
}

impl Query for ListUnacknowledged {
    type Answer = Paged<v1::InstanceSummary>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| {
            merge(&query.page, parts, |it: &v1::InstanceSummary| {
                (it.started_at_ms, Key(it.key.cast_unsigned()))
            })
        })
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.unacknowledged(&self.page)
    }
}

/// The rank of a position. The newest one is the first.
fn rank(place: &ListPlace) -> Rank {
    Rank { value: (u64::MAX - place.at.0).into(), key: place.key, number: place.number }
}

fn place(rank: Rank) -> ListPlace {
    ListPlace { at: Millis(u64::MAX - rank.value as u64), key: rank.key, number: rank.number }
}

/// What a line of a person's decisions needs beside its row.
struct Sequel {
    /// The card of its instance.
    card: Card,
    undone: Option<Undoer>,
    /// The person for whom a substitute decided.
    absent: Option<String>,
}

fn outcome(outcome: Option<&Outcome>) -> (i32, Option<String>) {
    let class = outcome.map(|outcome| convert::outcome_class(outcome.class));
    (class.unwrap_or_default().into(), outcome.map(|outcome| outcome.code.clone()))
}

impl Reading<'_> {
    /// Turns the rows that fit into items, until the page is full. Rows without an item are left out.
    fn part<R, T>(
        &self,
        query: &PersonQuery,
        rows: impl Fn(Option<ListPlace>, usize) -> Result<Vec<R>, raft_store::ReadError>,
        place_of: impl Fn(&R) -> ListPlace,
        mut item: impl FnMut(R) -> Answered<Option<T>>,
    ) -> Answered<Ranked<T>> {
        let (narrow, items_max) =
            (query.narrow.clone().unwrap_or_default(), query.items_max as usize);
        let person = Operator { user: query.user.clone(), groups: Vec::new() };
        let too_new =
            narrow.before.map(|at| rank(&ListPlace { at, key: Key(u64::MAX), number: u32::MAX }));
        let (mut at, mut items) = (query.behind.max(too_new), Vec::new());
        let (limit, reads) = match query.narrow {
            Some(_) => (PAGE_ROWS_MAX, ROWS_MAX.div_ceil(PAGE_ROWS_MAX)),
            None => (items_max, 1),
        };
        for _ in 0..reads {
            let rows = rows(at.map(place), limit).map_err(unreadable)?;
            let is_last = rows.len() < limit;
            for row in rows {
                let place = place_of(&row);
                if narrow.since.is_some_and(|since| place.at < since) {
                    return Ok(Ranked { items, next: None, is_cut: false });
                }
                at = Some(rank(&place));
                if self.passes(place.key, &narrow, &person)? {
                    items.extend(item(row)?.map(|item| (rank(&place), item)));
                }
                if items.len() == items_max {
                    return Ok(Ranked { items, next: at, is_cut: false });
                }
            }
            if is_last {
                return Ok(Ranked { items, next: None, is_cut: false });
            }
        }
        Ok(Ranked { items, next: at, is_cut: false })
    }

    /// Work items that a person decided or returned.
    fn done(&self, query: &PersonQuery) -> Answered<Ranked<v1::DoneItem>> {
        let rows = |after, limit| self.reader.done(&query.user, after, limit);
        let (of_card, rest) = query.narrow.clone().map(Narrow::split).unzip();
        let of_card = of_card.unwrap_or_default();
        // A person often decides several times in one instance, and then it is read once.
        let mut last = None;
        let item = |(place, row): (ListPlace, DoneRow)| {
            if !of_card.has_definition(&row.definition) {
                return Ok(None);
            }
            let sequel = match self.reader.done_since(place).map_err(unreadable)? {
                Some((card, undone)) => Some(Sequel { card, undone, absent: None }),
                None => self.sequel_from_history(&mut last, &query.user, place)?,
            };
            match sequel.filter(|it| of_card.has_card(&it.card)) {
                Some(sequel) => self.done_view(sequel, place, row),
                None => Ok(None),
            }
        };
        self.part(&PersonQuery { narrow: rest, ..query.clone() }, rows, |(place, _)| *place, item)
    }

    /// For the decisions of substitutes, and those made at level 1.
    fn sequel_from_history(
        &self,
        last: &mut Option<(Arc<Instance>, Decided)>,
        user: &str,
        place: ListPlace,
    ) -> Answered<Option<Sequel>> {
        if last.as_ref().is_none_or(|last| last.0.key() != place.key.instance()) {
            let instance = self.reader.instance(place.key).map_err(unreadable)?;
            *last = instance.map(|it| self.decided(&it).map(|all| (it, all))).transpose()?;
        }
        let Some((instance, decided)) = last else { return Ok(None) };
        let (item, at) = (place.key.local(), place.at);
        let kept = instance.decisions().iter().rfind(|it| (it.task, it.at) == (item, at));
        Ok(Card::all_of(instance, CardKind::Instance).pop().map(|card| Sequel {
            card,
            undone: kept.map_or_else(|| decided.undone(item, at), |it| it.undone.as_ref()).cloned(),
            absent: decided.absent(item, user),
        }))
    }

    fn done_view(
        &self,
        sequel: Sequel,
        place: ListPlace,
        row: DoneRow,
    ) -> Answered<Option<v1::DoneItem>> {
        let Thing::Instance(about, card) = sequel.card.thing else { return Ok(None) };
        let model = self.model(&row.definition)?;
        let element = model.definition().element(row.element);
        let (outcome_class, outcome_code) = outcome(card.end.as_ref().map(|it| &it.outcome));
        let shown = Shown::by(engine::fields_of(&model, row.element));
        let (title, fields_json) =
            described(about.description.as_deref(), |name| shown.has_whole(name));
        let is_wordless = row.decision.is_none() && !row.returned;
        let imported_at = is_wordless.then(|| self.reader.imported_at(place.key)).transpose();
        Ok(Some(v1::DoneItem {
            verdict_unknown: imported_at.map_err(unreadable)?.flatten() >= Some(place.at),
            title,
            fields_json,
            key: convert::key(place.key),
            instance_key: convert::key(place.key.instance()),
            definition_key: row.definition.key.as_ref().to_owned(),
            definition_version: row.definition.version,
            business_key: about.business_key,
            initiator: about.initiator,
            node: element.id.clone(),
            name: row.name.or_else(|| element.name.clone()),
            visit: row.visit,
            decision: row.decision,
            returned: row.returned,
            at_ms: convert::millis(place.at),
            outcome_class,
            outcome_code,
            substituted_from: sequel.absent,
            undone: sequel.undone.filter(|_| !row.returned).map(convert::undone),
        }))
    }

    fn remarks(&self, query: &PersonQuery) -> Answered<Ranked<()>> {
        let rows = |after, limit| self.reader.remarks(&query.user, after, limit);
        self.part(query, rows, |place| *place, |_| Ok(Some(())))
    }

    /// Copies that a person got.
    fn copies(&self, query: &PersonQuery, unread: bool) -> Answered<Ranked<v1::CopyItem>> {
        let rows = |after, limit| self.reader.copies(&query.user, unread, after, limit);
        self.part(query, rows, |place| *place, |place| self.copy_view(place))
    }

    fn copy_view(&self, place: ListPlace) -> Answered<Option<v1::CopyItem>> {
        let instance = self.reader.instance(place.key).map_err(unreadable)?;
        let Some(instance) = instance else { return Ok(None) };
        let Some(copy) = instance.copies().get(place.number as usize) else { return Ok(None) };
        let model = self.model(instance.definition())?;
        let sent = &copy.sent;
        let element = sent.element.map(|element| model.definition().element(element));
        let (outcome_class, outcome_code) = outcome(instance.outcome());
        // A copy has no form, so it shows what no form hides.
        let shown = self.open_to_all(&instance, Shown::by)?;
        let (title, fields_json) =
            described(instance.description().map(Arc::as_ref), |name| shown.has_whole(name));
        Ok(Some(v1::CopyItem {
            title,
            fields_json,
            instance_key: convert::key(place.key),
            definition_key: instance.definition().key.as_ref().to_owned(),
            definition_version: instance.definition().version,
            business_key: instance.business_key().map(str::to_owned),
            initiator: instance.initiator().map(str::to_owned),
            generation: copy.generation,
            node: element.map(|element| element.id.clone()),
            name: element.and_then(|element| element.name.clone()),
            visit: sent.visit,
            sent_by: sent.by.clone(),
            circulated: sent.circulated,
            text: sent.text.clone(),
            sent_at_ms: convert::millis(sent.at),
            read_at_ms: copy.read_at.map(convert::millis),
            opinion: copy.opinion.clone(),
            outcome_class,
            outcome_code,
        }))
    }

    /// Counts of a person's open work.
    fn counts(&self, query: &CountInbox) -> Answered<CountsView> {
        let limit = COUNT_MAX as usize;
        let count = |length: usize| u32::try_from(length).unwrap_or(COUNT_MAX).min(COUNT_MAX);
        let offered: Vec<TasksOf<'_>> = offered_to(&query.user, &query.groups).collect();
        let assigned = self.reader.inbox(&[TasksOf::Assignee(&query.user)], None, limit);
        let offered = self.reader.inbox(&offered, None, limit).map_err(unreadable)?;
        let unread = self.reader.copies(&query.user, true, None, limit).map_err(unreadable)?;
        Ok(CountsView {
            assigned: count(assigned.map_err(unreadable)?.keys.len()),
            offered: count(offered.keys.len()),
            unread_copies: count(unread.len()),
        })
    }

    /// Running instances whose start is not acknowledged.
    fn unacknowledged(&self, page: &Page) -> Answered<Paged<v1::InstanceSummary>> {
        let after: Option<Key> = page.after(self.reader.partition());
        let found =
            self.reader.unacknowledged(after, page.items_max as usize).map_err(unreadable)?;
        let mut items: Vec<v1::InstanceSummary> = Vec::with_capacity(found.keys.len());
        for key in found.keys {
            let instance = self.reader.instance(key).map_err(unreadable)?;
            let card = instance.and_then(|it| Card::all_of(&it, CardKind::Instance).pop());
            if let Some(Card { at, thing: Thing::Instance(about, it), .. }) = card {
                items.push(super::search::summary(
                    &*self.model(&about.definition)?,
                    key,
                    at,
                    about,
                    it,
                ));
            }
        }
        Ok(Paged { items, next: found.next.map(|key| vec![key]) })
    }
}

impl CountsView {
    /// Adds the counts of all partitions.
    fn of(parts: impl IntoIterator<Item = Self>) -> Self {
        let sum = |all: u32, part: u32| all.saturating_add(part).min(COUNT_MAX);
        parts.into_iter().fold(Self::default(), |all, part| Self {
            assigned: sum(all.assigned, part.assigned),
            offered: sum(all.offered, part.offered),
            unread_copies: sum(all.unread_copies, part.unread_copies),
        })
    }

    /// True if a number may stand for more.
    pub fn is_capped(&self) -> bool {
        self.assigned.max(self.offered).max(self.unread_copies) >= COUNT_MAX
    }
}
