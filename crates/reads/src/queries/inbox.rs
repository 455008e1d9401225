//! Reads the open work of a person from index rows, without the instances.
//! Filters apply during the scan; sorting is limited to a number
//! of tasks.

use std::sync::Arc;

use engine::{DefinitionRef, Key, Model, Operator};
use proto::v1;
use raft_store::{ItemRow, ListedItem, PAGE_ROWS_MAX, StateReader, TasksOf};
use serde::{Deserialize, Serialize};

use super::query::{Partitions, Query, Subject, answers, queries};
use super::{Answered, Reading, Reads, merge, merge_ranked, task_view, unreadable};
use crate::convert;
use crate::request::{
    Inbox, InboxFilter, InboxNarrow, InboxSort, InboxSortBy, Narrow, Page, Paged, Rank, Ranked,
};
use crate::trace::origin_word;

/// Most rows that one page looks at. Then it is returned unfinished.
const ROWS_MAX: usize = 10_000;
/// Most items of a partition that are sorted. Of a longer list, only the oldest items are.
const SORTED_ITEMS_MAX: usize = 1_000;

queries!(ListInbox, SortInbox);

/// The open tasks of a person, in the order of creation. Only the rows that come into the page are
/// decoded, by [`Reads::tasks`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListInbox {
    pub inbox: Inbox,
    pub page: Page,
}

impl Query for ListInbox {
    type Answer = Paged<ListedItem>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| {
            merge(&query.page, parts, |it: &ListedItem| (convert::millis(it.opened_at), it.key))
        })
    }

    fn is_long(&self) -> bool {
        self.inbox.narrow.text.is_some()
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.in_order_of_creation(self)
    }
}

/// The same in another order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SortInbox {
    pub inbox: Inbox,
    pub sort: InboxSort,
    /// Only its size counts.
    pub page: Page,
    /// The position to continue after.
    pub behind: Option<Rank>,
}

impl Query for SortInbox {
    type Answer = Ranked<ListedItem>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|query, parts| merge_ranked(query.page.items_max, answers(parts).collect()))
    }

    fn is_long(&self) -> bool {
        self.inbox.narrow.text.is_some()
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.sorted(self)
    }
}

impl Reading<'_> {
    fn in_order_of_creation(&self, query: &ListInbox) -> Answered<Paged<ListedItem>> {
        let count_max = query.page.items_max as usize;
        let after = query.page.after(self.reader.partition());
        let mut walk = Walk::new(self, &query.inbox, after, count_max);
        let mut items = Vec::with_capacity(count_max.min(PAGE_ROWS_MAX));
        while items.len() < count_max
            && let Some(task) = walk.next()?
        {
            items.push(task);
        }
        let next = walk.after.filter(|_| !walk.is_over()).map(|key| vec![key]);
        Ok(Paged { items, next })
    }

    fn sorted(&self, query: &SortInbox) -> Answered<Ranked<ListedItem>> {
        let mut walk = Walk::new(self, &query.inbox, None, PAGE_ROWS_MAX);
        let mut items = Vec::new();
        while items.len() < SORTED_ITEMS_MAX
            && let Some(task) = walk.next()?
        {
            items.push((rank(query.sort, task.key, &task.row().map_err(unreadable)?), task));
        }
        let is_cut = !walk.is_over();
        items.retain(|(rank, _)| Some(*rank) > query.behind);
        items.sort_by_key(|(rank, _)| *rank);
        let count_max = query.page.items_max as usize;
        let more = items.len() > count_max;
        items.truncate(count_max);
        let next = items.last().map(|(rank, _)| *rank).filter(|_| more);
        Ok(Ranked { items, next, is_cut })
    }
}

/// The unclaimed tasks that a person may claim.
pub(super) fn offered_to<'a>(
    user: &'a str,
    groups: &'a [String],
) -> impl Iterator<Item = TasksOf<'a>> {
    let of_groups = groups.iter().map(|group| TasksOf::CandidateGroup(group));
    [TasksOf::Everybody, TasksOf::CandidateUser(user)].into_iter().chain(of_groups)
}

/// Position of a task in a sorted list.
fn rank(sort: InboxSort, key: Key, row: &ItemRow) -> Rank {
    const LAST: u64 = u64::MAX;
    let value = match sort.by {
        InboxSortBy::Opened => Some(row.opened_at.0),
        InboxSortBy::Due => row.data.due.map(|due| due.0),
        InboxSortBy::Priority => Some(u64::from(row.data.priority.abs_diff(i32::MIN))),
    };
    let value = match value {
        Some(value) if sort.descending => (LAST - 1).saturating_sub(value),
        Some(value) => value.min(LAST - 1),
        None => LAST,
    };
    Rank { value: value.into(), key, number: 0 }
}

/// A scan of a person's open work in the order of the keys.
struct Walk<'a> {
    reading: &'a Reading<'a>,
    inbox: &'a Inbox,
    of: Vec<TasksOf<'a>>,
    page: std::vec::IntoIter<ListedItem>,
    page_rows: usize,
    /// The last key that was looked at.
    after: Option<Key>,
    /// Where the next page of rows starts.
    next: Option<Key>,
    /// True if there may be rows after the page.
    more: bool,
    looked_at: usize,
}

impl<'a> Walk<'a> {
    fn new(
        reading: &'a Reading<'a>,
        query: &'a Inbox,
        after: Option<Key>,
        page_rows: usize,
    ) -> Self {
        let mut of = Vec::with_capacity(query.groups.len() + 3);
        if query.filter != InboxFilter::Unassigned {
            of.push(TasksOf::Assignee(&query.user));
        }
        if query.filter != InboxFilter::Assigned {
            of.extend(offered_to(&query.user, &query.groups));
        }
        Self {
            reading,
            inbox: query,
            of,
            page: Vec::new().into_iter(),
            page_rows,
            after,
            next: after,
            more: true,
            looked_at: 0,
        }
    }

    /// True if every key was looked at.
    fn is_over(&self) -> bool {
        self.page.len() == 0 && !self.more
    }

    /// The next task that passes the filters. None at the end, or once enough rows were looked at.
    fn next(&mut self) -> Answered<Option<ListedItem>> {
        while !self.is_over() && self.looked_at < ROWS_MAX {
            let Some(item) = self.page.next() else {
                let page = self.reading.reader.items(&self.of, self.next, self.page_rows);
                let (items, next) = page.map_err(unreadable)?;
                (self.page, self.next, self.more) = (items.into_iter(), next, next.is_some());
                continue;
            };
            self.looked_at += 1;
            self.after = Some(item.key);
            if self.inbox.narrow == InboxNarrow::default() || self.is_wanted(&item)? {
                return Ok(Some(item));
            }
        }
        Ok(None)
    }

    fn is_wanted(&self, item: &ListedItem) -> Answered<bool> {
        let (narrow, row) = (&self.inbox.narrow, item.row().map_err(unreadable)?);
        let is = |wanted: &Option<String>, found: Option<&str>| {
            wanted.as_deref().is_none_or(|wanted| found == Some(wanted))
        };
        let passes = is(&narrow.definition, Some(&row.about.definition.key))
            && is(&narrow.business_key, row.about.business_key.as_deref())
            && is(&narrow.initiator, row.about.initiator.as_deref())
            && narrow.opened_from.is_none_or(|from| row.opened_at >= from)
            && narrow.opened_to.is_none_or(|to| row.opened_at < to)
            && narrow.due_before.is_none_or(|before| row.data.due.is_some_and(|due| due < before));
        let passes = passes
            && match &narrow.node {
                Some(node) => {
                    self.reading.model(&row.about.definition)?.definition().element(row.element).id
                        == *node
                }
                None => true,
            };
        let Some(text) = narrow.text.clone().filter(|_| passes) else { return Ok(passes) };
        let person = Operator { user: self.inbox.user.clone(), groups: self.inbox.groups.clone() };
        self.reading.passes(item.key, &Narrow { text: Some(text), ..Narrow::default() }, &person)
    }
}

impl Reads {
    /// The tasks of a page, each with the reader of its partition.
    ///
    /// # Errors
    /// If the definition of a task has not reached this node yet.
    pub fn tasks<'a>(
        &self,
        items: impl ExactSizeIterator<Item = (&'a StateReader, &'a ListedItem)>,
    ) -> Answered<Vec<v1::Task>> {
        let mut tasks = Vec::with_capacity(items.len());
        let mut last: Option<(DefinitionRef, Arc<Model>)> = None;
        for (reader, item) in items {
            let row = item.row().map_err(unreadable)?;
            let (_, model) = match &last {
                Some(last) if last.0 == row.about.definition => last,
                _ => {
                    let model = self.reading(reader).model(&row.about.definition)?;
                    &*last.insert((row.about.definition.clone(), model))
                }
            };
            tasks.push(task_of(model, item.key, row));
        }
        Ok(tasks)
    }

    /// The same from their instances, each with the version at which it looks like this. A task that
    /// has closed since the page was read is left out.
    ///
    /// # Errors
    /// If the state can't be read.
    pub fn tasks_with_versions<'a>(
        &self,
        items: impl Iterator<Item = (&'a StateReader, &'a ListedItem)>,
    ) -> Answered<Vec<v1::Task>> {
        let mut tasks = Vec::new();
        for (reader, item) in items {
            let Some(instance) = reader.instance(item.key).map_err(unreadable)? else { continue };
            let model = self.reading(reader).model(instance.definition())?;
            tasks.extend(task_view(&model, &instance, item.key));
        }
        Ok(tasks)
    }
}

/// A work item with the names of its file.
pub(super) fn task_of(model: &Model, key: Key, row: ItemRow) -> v1::Task {
    let element = model.definition().element(row.element);
    let shown = crate::request::Shown::by(engine::fields_of(model, row.element));
    let is_shown = |name: &str| shown.has_whole(name);
    let (title, fields_json) = super::search::described(row.about.description.as_deref(), is_shown);
    let needed = row.voters.map(|it| it.needed(model, row.element, &row.origin));
    v1::Task {
        title,
        fields_json,
        key: convert::key(key),
        instance_key: convert::key(key.instance()),
        definition_key: row.about.definition.key.as_ref().to_owned(),
        definition_version: row.about.definition.version,
        business_key: row.about.business_key,
        initiator: row.about.initiator,
        node: element.id.clone(),
        name: row.name.or_else(|| element.name.clone()),
        visit: row.visit,
        opened_at_ms: convert::millis(row.opened_at),
        assignee: row.data.assignee,
        candidate_users: row.data.candidate_users,
        candidate_groups: row.data.candidate_groups,
        form_key: row.data.form_key,
        due_at_ms: row.data.due.map(convert::millis),
        priority: row.data.priority,
        instance_version: None,
        task_key: convert::key(key.with_local(row.task)),
        origin: origin_word(&row.origin).to_owned(),
        delegated_by: row.delegated_by,
        substituted_from: row.substituted_from,
        // It is empty if the engine has added them.
        added_by: row.added_by.filter(|it| !it.is_empty()),
        has_draft: row.has_draft,
        read_at_ms: row.read_at.map(convert::millis),
        reminded_at_ms: row.reminded_at.map(convert::millis),
        suspended: row.suspended,
        auto_skip_failed: row.skip_failed,
        votes: row.votes.map(|[decided, rejected, pending]| v1::Votes {
            decided,
            rejected,
            pending,
            needed,
        }),
    }
}
