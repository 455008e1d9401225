//! Random steps of several instances, and the rows that they leave.

use engine::{
    AcknowledgeAwaited, ActivityCancelled, CopyRead, DefinitionRef, Instance, InstanceFinished,
    InstanceReopened, InstanceStarted, ItemChange, ItemChanged, ItemState, ItemUnit, JobActivated,
    JobCreated, JobFailed, Key, LocalId, LoopContinued, LoopOpened, LoopPaused, LoopPlan, Millis,
    NewCopy, NewItem, NodeEntered, Outcome, OutcomeClass, Parcel, ParcelDelivered, ParcelQueued,
    Parent, Purpose, Request, RootCaller, StartAcknowledged, SubscriptionOpened, TaskClaimed,
    TaskData, TaskDecided, TaskOpened, TaskOrigin, TimerArmed, Variables, Wait, WorkItem,
};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rocksdb::{DB, IteratorMode};
use uuid::Uuid;

use super::*;
use crate::keys::table;
use crate::tables::finished;
use crate::tables::index::{IndexRows, all_rows};

const PARTITION: Partition = Partition(3);

/// A random step that fits the instance: it adds, changes and removes activities of every kind
/// and parcels.
fn events(instance: &Instance, key: Key, random: &mut StdRng, now: u64) -> Vec<Event> {
    let (at, branch) = (Millis(now), Instance::ROOT_BRANCH);
    let element = bpmn::ElementIndex(1);
    if instance.revision() == 0 {
        let definition = DefinitionRef { key: "leave".into(), version: 1 };
        let entered = Event::from(NodeEntered { branch, element, flow: None, at });
        let initiator = random.random::<bool>().then(|| person(random));
        let awaited = Event::from(AcknowledgeAwaited { cancels: false });
        let root = Key::instance_of(PARTITION, random.random_range(1..3));
        let parent = Parent { instance: root, call: LocalId(3), depth: 1 };
        let parent = (root != key).then_some(parent);
        let business_key = None;
        let started = InstanceStarted { key, definition, business_key, initiator, parent, at };
        let family = parent.map(|_| Event::from(RootCaller { root }));
        let began = std::iter::once(Event::from(started)).chain(family);
        return began.chain([entered, awaited]).collect();
    }
    if random.random_range(0..5) == 0 {
        return vec![of_the_whole(random, at)];
    }
    let id = instance.next_id();
    let open: Vec<LocalId> = instance.activities().keys().copied().collect();
    let parcels: Vec<LocalId> = instance.parcels().keys().copied().collect();
    if let Some(parcel) = parcels.first().filter(|_| parcels.len() > 2 || random.random()) {
        return vec![Event::from(ParcelDelivered { parcel: *parcel })];
    }
    let chosen = open.get(random.random_range(0..open.len().max(1))).copied();
    let Some((chosen, true)) = chosen.map(|id| (id, open.len() > 4 || random.random())) else {
        return vec![new_activity(id, random, at)];
    };
    match &instance.activities()[&chosen].state {
        engine::ActivityState::Task(task) if !task.items.contains_key(&chosen) => {
            let open = task.open_items().next().map(|(item, _)| item);
            vec![turn(chosen, open, random, at)]
        }
        engine::ActivityState::Task(task) if task.items[&chosen].data.assignee.is_none() => {
            vec![Event::from(TaskClaimed { task: chosen, user: person(random) })]
        }
        engine::ActivityState::Task(_) if random.random() => {
            let (user, decision) = (person(random), Some("approve".into()));
            vec![Event::from(TaskDecided::plain(chosen, user, decision, at))]
        }
        engine::ActivityState::Job(job) if job.lease.is_some() => {
            let attempts_left = random.random_range(0..2);
            let message = String::new();
            let retry_at = Millis(now + 5);
            vec![Event::from(JobFailed {
                variables: Default::default(),
                job: chosen,
                attempts_left,
                retry_at,
                message,
            })]
        }
        engine::ActivityState::Loop(run) if run.paused.is_none() => {
            vec![Event::from(LoopPaused { activity: chosen, due: Millis(now) })]
        }
        engine::ActivityState::Loop(_) if random.random() => {
            vec![Event::from(LoopContinued { activity: chosen })]
        }
        engine::ActivityState::Job(_) if random.random() => {
            let worker = String::from("w");
            let deadline = Millis(now + 50);
            vec![Event::from(JobActivated { ticket: 0, job: chosen, attempt: 1, worker, deadline })]
        }
        _ => {
            vec![Event::from(ActivityCancelled { activity: chosen }), new_activity(id, random, at)]
        }
    }
}

fn person(random: &mut StdRng) -> String {
    ["ann", "bob", "carl"][random.random_range(0..3)].to_owned()
}

/// A random event that concerns the whole instance.
fn of_the_whole(random: &mut StdRng, at: Millis) -> Event {
    match random.random_range(0..6) {
        0 => Event::from(StartAcknowledged { at }),
        1 => Event::from(AcknowledgeAwaited { cancels: true }),
        2 => Event::from(CopyRead { user: person(random), opinion: None, at }),
        3 => {
            let (class, code) = (OutcomeClass::Completed, String::from("done"));
            let outcome = Outcome { class, code, end_node: None, at };
            Event::from(InstanceFinished { outcome, conclusion: None })
        }
        4 => Event::from(InstanceReopened { generation: 2, by: person(random), at }),
        _ => Event::from(NewCopy {
            to: person(random),
            by: None,
            element: None,
            visit: 0,
            circulated: false,
            text: None,
            at,
        }),
    }
}

/// A random event of a task with work items: one for the open work item, or the end of the
/// task.
fn turn(task: LocalId, open: Option<LocalId>, random: &mut StdRng, at: Millis) -> Event {
    let Some(item) = open else {
        let (decision, opinion, by, is_vote, automatic) = (None, None, None, false, None);
        let decided = TaskDecided { task, decision, opinion, by, is_vote, automatic, at };
        return Event::from(decided);
    };
    let change = match random.random_range(0..4) {
        0 => ItemChange::Read,
        1 => ItemChange::Waits,
        2 => ItemChange::Closed(engine::ClosedHow::Returned),
        _ => ItemChange::Decided { decision: Some("reject".into()), opinion: None },
    };
    Event::from(ItemChanged { item, change, by: Some(person(random)), at })
}

fn two_items(task: LocalId, at: Millis) -> Event {
    let item = |number: u32, waits: bool| {
        let data = TaskData { assignee: Some("ann".into()), ..TaskData::default() };
        let mut item = WorkItem::of(data);
        if waits {
            item.state = ItemState::Waiting;
        }
        NewItem { id: LocalId(task.0 + number), item }
    };
    let items = vec![item(1, false), item(2, false), item(3, true)];
    let units = items.iter().map(|item| ItemUnit::of(item.id)).collect();
    let (branch, element) = (Instance::ROOT_BRANCH, bpmn::ElementIndex(1));
    let (origin, directory) = (TaskOrigin::Flow, 0);
    Event::from(TaskOpened { task, branch, element, items, units, origin, directory, at })
}

fn new_activity(id: LocalId, random: &mut StdRng, at: Millis) -> Event {
    let (branch, element) = (Instance::ROOT_BRANCH, bpmn::ElementIndex(1));
    match random.random_range(0..7) {
        6 => two_items(id, at),
        5 => {
            let content = Parcel::Signal { name: "alarm".into(), variables: Variables::new() };
            Event::from(ParcelQueued { parcel: id, content, at })
        }
        4 => {
            let plan = LoopPlan { total: Some(9), items: None, sequential: false };
            Event::from(LoopOpened { activity: id, branch, element, plan, at })
        }
        3 => {
            let wait = Wait::Signal { name: "alarm".into() };
            let (subscription, host) = (id, None);
            Event::from(SubscriptionOpened { subscription, branch, element, host, wait, at })
        }
        0 => {
            let groups = vec!["g".to_owned(), "h".to_owned()];
            let task_data = TaskData { candidate_groups: groups, ..TaskData::default() };
            Event::from(TaskOpened::plain(id, branch, element, task_data, at))
        }
        1 => Event::from(JobCreated {
            priority: 0,
            continues: None,
            job: id,
            branch,
            element,
            job_type: "mail".into(),
            attempts_max: 3,
            exclusive: false,
            handler: None,
            at,
        }),
        _ => Event::from(TimerArmed {
            timer: id,
            branch,
            element,
            host: None,
            due: Millis(at.0 + 10),
            at,
            repeats_left: None,
            every: None,
            purpose: Purpose::Event,
        }),
    }
}

/// Random steps, and what they lead to.
struct Walk {
    records: Vec<Record>,
    instances: BTreeMap<Key, Instance>,
    done: IndexRows,
}

impl Walk {
    fn of(seed: u64, steps: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let mut walk =
            Self { records: Vec::new(), instances: BTreeMap::new(), done: IndexRows::new() };
        for now in 1..=steps {
            let key = Key::instance_of(PARTITION, random.random_range(1..9));
            let instance = walk.instances.entry(key).or_insert_with(|| Instance::unborn(key));
            let events = events(instance, key, &mut random, now);
            walk.step(key, events);
        }
        walk
    }

    fn step(&mut self, key: Key, events: Vec<Event>) {
        let instance = self.instances.get_mut(&key).unwrap();
        let (base_revision, now) = (instance.revision(), Millis(self.records.len() as u64));
        for event in &events {
            self.done.extend(done::row(instance, event).map(|(row, value)| (row.into(), value)));
            instance.apply(event);
        }
        let request = Some(Request {
            id: Uuid::from_u128(now.0.into()),
            digest: Uuid::nil(),
            reply: Vec::new(),
            kept_ms: 20,
        });
        self.records.push(Record::Batch(Batch {
            instance: key,
            base_revision,
            now,
            events,
            request,
            start_digest: None,
        }));
    }
}

struct Replica {
    db: DB,
    index: u64,
    _folder: tempfile::TempDir,
}

impl Replica {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { db: DB::open_default(folder.path()).unwrap(), index: 0, _folder: folder }
    }

    /// Starts without memory, and applies entries of three records, so many of them in one write.
    fn apply(&mut self, records: &[Record], together: usize) -> Vec<Applied> {
        let mut memory =
            Memory::load(&Rows::of(&self.db), PARTITION, InstanceCache::shared(4_000)).unwrap();
        let mut answers = Vec::new();
        for write in records.chunks(3 * together) {
            let mut rows = Rows::of(&self.db);
            for records in write.chunks(3) {
                self.index += 1;
                answers
                    .extend(entry(&mut rows, PARTITION, &mut memory, self.index, records).unwrap());
            }
            self.db.write(rows.batch()).unwrap();
            memory.written();
        }
        answers
    }

    fn rows(&self, of: impl Fn(u8) -> bool) -> IndexRows {
        let rows = self.db.iterator(IteratorMode::Start).map(|row| row.unwrap());
        rows.filter(|(key, _)| of(key[2]))
            .map(|(key, value)| (key.to_vec(), value.to_vec()))
            .collect()
    }

    fn instance(&self, key: Key) -> Option<Instance> {
        instance::fold(&Rows::of(&self.db), key)
            .unwrap()
            .map(|it| Arc::unwrap_or_clone(it.instance))
    }
}

fn is_index(of: u8) -> bool {
    matches!(
        of,
        table::INSTANCE | table::CARD..table::ORDER | table::TASK_BY_ASSIGNEE..table::MAILBOX
    )
}

#[test]
fn index_rows_and_counts_always_say_what_the_instances_say() {
    for number in 0..16 {
        let seed = seeds::seed(number);
        let Walk { records, instances, done } = Walk::of(seed, 300 + 100 * number);
        let mut replica = Replica::new();
        let answers = replica.apply(&records, 2);
        assert!(!done.is_empty(), "somebody did something");
        let wanted: IndexRows = instances.values().flat_map(all_rows).chain(done).collect();
        assert_eq!(replica.rows(is_index), wanted, "seed {seed}");
        let db = Rows::of(&replica.db);
        let fed = feed::list(&db, PARTITION, 0, 1_000).unwrap();
        for (at, (record, answer)) in records.iter().zip(answers).enumerate() {
            let Record::Batch(step) = record else { panic!("it is a step") };
            let (row, revision) = (&fed[at / 3], step.base_revision + step.events.len() as u64);
            let FeedFacts { instance, first, last, .. } = row.steps[at % 3];
            assert_eq!((row.index, answer), (at as u64 / 3 + 1, Applied::Done { revision }));
            assert_eq!((instance, first, last), (step.instance, step.base_revision + 1, revision));
        }
        let counted = instances.values().fold(Counts::default(), |counts, instance| {
            counts.changed(&Counts::default(), &Counts::of(instance))
        });
        assert_eq!(counts::counts(&db, PARTITION).unwrap(), counted);
        for root in instances.values().map(Instance::family) {
            let family = instances.values().filter(|it| it.family() == root);
            let running = family.filter(|it| family::counts(it)).count();
            assert_eq!(family::running(&db, root).unwrap() as usize, running, "seed {seed}");
        }
        for (key, instance) in instances {
            assert_eq!(replica.instance(key), Some(instance));
        }
    }
}

#[test]
fn replicas_write_the_same_rows_however_they_group_entries_and_restart() {
    let steps = Walk::of(seeds::seed(1), 3_000).records;
    // Each record comes again, some before their request is forgotten and some after.
    let records: Vec<Record> = steps.chunks(30).flat_map(|part| [part, part].concat()).collect();
    let (mut steady, mut restarted) = (Replica::new(), Replica::new());
    let answers = steady.apply(&records, 50);
    let others: Vec<_> = records.chunks(9).flat_map(|part| restarted.apply(part, 1)).collect();
    assert!(answers.iter().any(|it| matches!(it, Applied::Repeated(_))));
    assert!(answers.iter().any(|it| matches!(it, Applied::Stale { .. })));
    assert_eq!(steady.rows(|of| of == table::CHECKPOINT).len(), 8);
    assert!(answers == others && steady.rows(|_| true) == restarted.rows(|_| true));
}

#[test]
fn a_checkpoint_of_an_older_layout_is_folded_from_the_history_and_replaced() {
    let Walk { records, instances, .. } = Walk::of(seeds::seed(2), 3_000);
    let (early, late) = records.split_at(2_700);
    let mut replica = Replica::new();
    replica.apply(early, 9);
    let all =
        |replica: &Replica| Vec::from_iter(instances.keys().map(|key| replica.instance(*key)));
    let (before, old_row) = (all(&replica), b"\x01fields that no longer exist\x00");
    let checkpoints = replica.rows(|of| of == table::CHECKPOINT);
    assert_eq!(checkpoints.len(), 8);
    checkpoints.keys().for_each(|key| replica.db.put(key, old_row).unwrap());
    assert_eq!(all(&replica), before);
    replica.apply(late, 9);
    assert!(all(&replica).iter().flatten().eq(instances.values()));
    assert!(replica.rows(|_| true).values().all(|row| row != old_row));
}

#[test]
fn a_removal_takes_a_long_history_in_parts_and_leaves_no_row() {
    let mut walk = Walk::of(seeds::seed(3), 8_000);
    for (key, instance) in walk.instances.clone() {
        let delivered =
            instance.parcels().keys().map(|id| Event::from(ParcelDelivered { parcel: *id }));
        let outcome = Outcome {
            class: OutcomeClass::Completed,
            code: "done".into(),
            end_node: None,
            at: Millis(9),
        };
        let closed = engine::RegionClosed { region: Instance::ROOT_REGION }.into();
        let finished = InstanceFinished { outcome, conclusion: None }.into();
        walk.step(key, delivered.chain([closed, finished]).collect());
    }
    let mut replica = Replica::new();
    replica.apply(&walk.records, 9);
    let mut parts = 0;
    while let Some(next) = finished::list(&Rows::of(&replica.db), PARTITION, None, 1).unwrap().pop()
    {
        let key = next.instance;
        let outdated = engine::Finished { revision: next.revision - 1, ..next.clone() };
        assert_eq!(replica.apply(&[Record::Remove(outdated)], 1), [Applied::Stale { revision: 0 }]);
        assert_eq!(replica.instance(key), walk.instances.remove(&key), "whole, or gone");
        replica.apply(&[Record::Remove(next)], 1);
        parts += 1;
        assert!(parts < 100);
    }
    assert!(parts >= 16, "{parts}");
    let stays = |of| of < table::INSTANCE || matches!(of, table::REQUEST | table::REQUEST_BY_END);
    assert_eq!(replica.rows(|of| !stays(of)), IndexRows::new());
    assert_eq!(counts::counts(&Rows::of(&replica.db), PARTITION), Ok(Counts::default()));
}
