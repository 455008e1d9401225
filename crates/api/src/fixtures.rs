//! A router that answers with fixed data, for the tests of both APIs.

use std::sync::Arc;

use actors::request::{Answer, AnswerBody, Ask, DirectoryChanged, Failure, MailAsk, Remedy};
use engine::{
    Closed, ClosedKind, Command, Current, DefinitionRef, Key, LastTransition, Millis, Partition,
    Person, Plan, Reply, Standing, TaskData, WaitsFor, Warning,
};
use proto::v1;
use raft_store::ListedItem;
use tokio::sync::watch;

use crate::backend::{Backend, Later};
use crate::{Api, check};
use reads::queries::{
    CountInbox, Found, GetDepartment, GetGroups, GetInstance, GetPerson, ListCopies, ListDirectory,
    ListDone, ListInbox, Read, ReadAnswer, ReadFeed, SortInbox,
};
use reads::request::{CountsView, DirectoryView, InstanceView, Paged, Rank, Ranked};

/// The only instance.
pub(crate) const INSTANCE: Key = Key(1 << 21);

/// Its state.
pub(crate) fn standing() -> Standing {
    Standing {
        instance: INSTANCE,
        definition: DefinitionRef { key: "leave".into(), version: 2 },
        business_key: Some("A-1".into()),
        initiator: None,
        parent: None,
        started_at: Millis(1_700_000_000_123),
        version: 9,
        generation: 1,
        outcome: None,
        current: vec![Current {
            key: Key(INSTANCE.0 + 3),
            task: Some(Key(INSTANCE.0 + 3)),
            node: "ask".into(),
            name: Some("Ask".into()),
            visit: 2,
            opened_at: Millis(1_700_000_000_456),
            follow_up: None,
            waits_for: WaitsFor::Person(TaskData {
                candidate_groups: vec!["boss".into()],
                due: Some(Millis(1_800_000_000_000)),
                priority: 50,
                ..TaskData::default()
            }),
            work: None,
        }],
        current_count: 1,
        incidents: Vec::new(),
        last_transition: Some(LastTransition {
            task: Key(INSTANCE.0 + 2),
            node: "fill".into(),
            operator: "bob".into(),
            decision: Some("submit".into()),
            at: Millis(1_700_000_000_400),
            version: 7,
            undone: None,
            changed: 7,
        }),
        decisions: vec![decided(5), decided(7)],
        past_outcomes: Vec::new(),
        suspension: None,
        unacknowledged: false,
        decisions_gap: 0,
        incident_count: 0,
    }
}

fn decided(version: u64) -> LastTransition {
    LastTransition {
        task: Key(INSTANCE.0 + 2),
        node: "fill".into(),
        operator: "bob".into(),
        decision: Some("submit".into()),
        at: Millis(1_700_000_000_400),
        version,
        undone: None,
        changed: version,
    }
}

/// The reply to a dry run: it would close the task, and has a warning.
fn planned() -> Reply {
    let closed = Closed {
        key: Key(INSTANCE.0 + 3),
        node: "ask".into(),
        kind: ClosedKind::Task,
        holder: Some("ann".into()),
    };
    let plan = Plan {
        dry_run: true,
        closed: vec![closed],
        path: Vec::new(),
        missing: vec!["cost".into()],
        forgotten: Vec::new(),
        compensated: Vec::new(),
    };
    let warning = Warning {
        code: "ROUTE_DIVERGENCE".into(),
        message: "the gate would decide otherwise".into(),
        node: Some("gate".into()),
    };
    Reply {
        created: false,
        closed: vec![Key(INSTANCE.0 + 3)],
        opened: vec![Key(INSTANCE.0 + 3)],
        standing: standing(),
        warnings: vec![warning],
        plan: Some(Box::new(plan)),
        posted: Vec::new(),
        family: Vec::new(),
        family_truncated: false,
        view: engine::View::Full,
    }
}

/// The result of a change of the directory.
fn changed() -> DirectoryChanged {
    DirectoryChanged {
        revision: 3,
        written: 1,
        removed: 0,
        people: 2,
        departments: 1,
        notices: vec!["person ann: leader is person zoe".into()],
    }
}

/// A directory with one person.
fn directory(more: bool) -> DirectoryView {
    let ann = Person { groups: vec!["clerks".into()], ..Person::default() };
    let people = vec![("ann".to_owned(), ann)];
    let calendar = Some(Default::default());
    DirectoryView { revision: 3, people, calendar, more, ..Default::default() }
}

/// The reply to a start.
pub(crate) fn reply() -> Reply {
    Reply {
        created: true,
        closed: Vec::new(),
        opened: Vec::new(),
        standing: standing(),
        warnings: Vec::new(),
        plan: None,
        posted: Vec::new(),
        family: Vec::new(),
        family_truncated: false,
        view: engine::View::Full,
    }
}

/// The row of an open task.
pub(crate) fn listed(key: Key) -> ListedItem {
    raft_store::decode(&raft_store::encode(&(key, Millis(0), "")))
        .expect("it is a row without content")
}

fn task_of(key: Key) -> v1::Task {
    v1::Task {
        key: key.0.cast_signed(),
        instance_key: key.instance().0.cast_signed(),
        definition_key: "leave".into(),
        definition_version: 2,
        instance_version: Some(9),
        node: "ask".into(),
        visit: 1,
        task_key: (INSTANCE.0 + 3).cast_signed(),
        origin: "flow".into(),
        delegated_by: Some("carl".into()),
        has_draft: true,
        ..v1::Task::default()
    }
}

/// A list with one item that has a next page.
fn ranked<T>(item: T) -> Ranked<T> {
    let rank = Rank { value: 5, key: INSTANCE, number: 1 };
    Ranked { items: vec![(rank, item)], next: Some(rank), is_cut: false }
}

fn done() -> v1::DoneItem {
    v1::DoneItem {
        key: (INSTANCE.0 + 3).cast_signed(),
        instance_key: INSTANCE.0.cast_signed(),
        definition_key: "leave".into(),
        definition_version: 2,
        business_key: Some("A-1".into()),
        node: "ask".into(),
        visit: 1,
        decision: Some("approve".into()),
        at_ms: 1_700_000_000_000,
        outcome_class: v1::OutcomeClass::Withdrawn.into(),
        outcome_code: Some("withdrawn".into()),
        ..v1::DoneItem::default()
    }
}

fn copy() -> v1::CopyItem {
    v1::CopyItem {
        instance_key: INSTANCE.0.cast_signed(),
        definition_key: "leave".into(),
        definition_version: 2,
        business_key: Some("A-1".into()),
        generation: 1,
        circulated: true,
        sent_at_ms: 1_700_000_000_000,
        ..v1::CopyItem::default()
    }
}

fn feed(after: u64) -> v1::FeedPage {
    let fact = |sequence| v1::FeedEntry {
        instance_key: INSTANCE.0.cast_signed(),
        definition_key: "leave".into(),
        business_key: Some("A-1".into()),
        position: Some(v1::Position { partition: 0, index: after + 1 }),
        fact: Some(v1::TraceEntry {
            sequence,
            kind: "node.entered".into(),
            ..v1::TraceEntry::default()
        }),
    };
    let (entries, next_after) = (vec![fact(4), fact(5)], after + 1);
    v1::FeedPage { entries, next_after, ..v1::FeedPage::default() }
}

fn unvisited() -> engine::RefusedNode {
    let (reason, cause) = ("it was never visited".into(), "not_passed".into());
    engine::RefusedNode { node: "c".into(), reason, cause }
}

/// An answer at the position that all answers here have.
pub(crate) fn at(body: AnswerBody) -> Result<(Partition, Answer), Failure> {
    Ok((Partition(0), Answer::new(7, body)))
}

/// An API in which the instance exists and all its tasks are claimed.
pub(crate) fn api(ready: bool) -> Api {
    let ask = |ask: Ask| match ask {
        Ask::Start(_) => at(AnswerBody::Reply(Box::new(reply()))),
        Ask::Directory(_) => at(AnswerBody::Directory(changed())),
        Ask::Mail(MailAsk::Answered { .. }) => at(AnswerBody::Answered(None)),
        Ask::Ahead { tried, .. } => {
            let tried = tried.map(|_| ("ann".to_owned(), planned()));
            let way = engine::Way { tried, version: standing().version, ..Default::default() };
            at(AnswerBody::Ahead(Box::new(way)))
        }
        Ask::Command { command, .. } if command.is_dry_run() => {
            at(AnswerBody::Reply(Box::new(planned())))
        }
        Ask::Command { command: Command::Work(_), .. } => Err(Failure::Rejected {
            code: "RETURN_TARGET_NOT_ALLOWED".into(),
            message: "c cannot be returned to".into(),
            retryable: false,
            correctable: false,
            standing: Some(Box::new(standing())),
            remedy: Some(Box::new(Remedy {
                allowed: vec!["b".into(), "a".into()],
                refused: vec![unvisited()],
                ..Remedy::default()
            })),
        }),
        _ => Err(Failure::Rejected {
            code: "TASK_NOT_OPEN".into(),
            message: "the task is not open any more".into(),
            retryable: false,
            correctable: false,
            standing: Some(Box::new(standing())),
            remedy: None,
        }),
    };
    api_of(ask, read, ready)
}

fn read(Read { query, .. }: Read) -> Result<Found, Failure> {
    let task = Key(INSTANCE.0 + 3);
    Ok(if query.get::<GetInstance>().is_some() {
        let json = r#"{"amount":12345678901234567890.10}"#;
        let variables = Some(check::variables("variables", json).expect("it is an object"));
        Found::of::<GetInstance>(InstanceView {
            standing: standing(),
            title: None,
            variables,
            substituted: Default::default(),
            account: Default::default(),
            imported: None,
        })
    } else if query.get::<GetGroups>().is_some() {
        Found::of::<GetGroups>(Some(Vec::new()))
    } else if query.get::<SortInbox>().is_some() {
        Found::of::<SortInbox>(ranked(listed(task)))
    } else if query.get::<ListInbox>().is_some() {
        Found::of::<ListInbox>(Paged { items: vec![listed(task)], next: Some(vec![task]) })
    } else if let Some(GetDepartment { id }) = query.get() {
        let message = format!("there is no department {id} in the directory");
        return Err(Failure::NotFound { code: "DEPARTMENT_NOT_FOUND".into(), message });
    } else if query.get::<GetPerson>().is_some() {
        Found::of::<GetPerson>(directory(false))
    } else if let Some(ListDirectory { after, .. }) = query.get() {
        Found::of::<ListDirectory>(directory(after.is_none()))
    } else if query.get::<CountInbox>().is_some() {
        Found::of::<CountInbox>(CountsView { assigned: 3, offered: 1_000, unread_copies: 2 })
    } else if let Some(ListDone { of }) = query.get() {
        // An export reads to the end, so the second page is the last.
        let page = ranked(done());
        Found::of::<ListDone>(Ranked { next: page.next.filter(|_| of.behind.is_none()), ..page })
    } else if query.get::<ListCopies>().is_some() {
        Found::of::<ListCopies>(ranked(copy()))
    } else if let Some(ReadFeed { after: after @ ..50, .. }) = query.get() {
        // The second request of a subscriber is refused, so that its stream ends.
        Found::of::<ReadFeed>(feed(*after))
    } else {
        return Err(no_fixture());
    })
}

fn no_fixture() -> Failure {
    Failure::Unavailable { message: "no fixture".into() }
}

/// An API that gets its answers from two functions.
pub(crate) fn api_of(
    ask: impl Fn(Ask) -> Result<(Partition, Answer), Failure> + Send + Sync + 'static,
    read: fn(Read) -> Result<Found, Failure>,
    ready: bool,
) -> Api {
    Api::new(Arc::new(Fixed { ask, read }), watch::channel(ready).1)
}

struct Fixed<A> {
    ask: A,
    read: fn(Read) -> Result<Found, Failure>,
}

impl<A: Fn(Ask) -> Result<(Partition, Answer), Failure> + Send + Sync> Backend for Fixed<A> {
    fn ask(&self, ask: Ask) -> Later<'_, (Partition, Answer)> {
        Box::pin(async { (self.ask)(ask) })
    }

    fn read(&self, read: Read) -> Later<'_, ReadAnswer> {
        Box::pin(async {
            Ok(ReadAnswer { positions: vec![(Partition(0), 7)], found: (self.read)(read)? })
        })
    }

    fn tasks<'a>(
        &'a self,
        rows: &'a [ListedItem],
        _: &'a [(Partition, u64)],
        _: bool,
    ) -> Later<'a, Vec<v1::Task>> {
        Box::pin(async { Ok(rows.iter().map(|it| task_of(it.key)).collect()) })
    }

    fn status(&self) -> Later<'_, v1::GetStatusReply> {
        Box::pin(async { Err(no_fixture()) })
    }
}
