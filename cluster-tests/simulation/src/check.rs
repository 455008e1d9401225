//! Judges the stored histories: against what the clients heard, and against the laws of
//! `purchase.bpmn`. The laws are written from the model, and ask the engine nothing.

use std::collections::{BTreeMap, BTreeSet};

use engine::{
    BackEvent, CallEvent, DispatchEvent, DispatchState, Event, Instance, InstanceEvent, ItemChange,
    JobEvent, Key, Model, NoteEvent, TaskEvent, TokenEvent, VariableEvent, WaitEvent,
};
use raft_store::{HistoryRow, PAGE_ROWS_MAX, SKIPPED_INSTANCES, StateReader};

use crate::clients::NAME;
use crate::ledger::{Call, Kind, Ledger, Operation, Outcome, Purchase};
use crate::report::Violation;

/// The duration of the timer `pause`.
const PAUSE_MS: u64 = 1_000;
/// The approvals that `review` needs.
const APPROVALS: usize = 2;

type Found = Vec<(Violation, String)>;

/// The facts of all instances.
#[derive(Default)]
pub(crate) struct Histories {
    facts: BTreeMap<Key, Vec<HistoryRow>>,
    /// False if a violation ended the seed early. Then they may lack what was acknowledged.
    pub(crate) is_whole: bool,
}

impl Histories {
    pub(crate) fn read(&mut self, reader: &StateReader) {
        for key in keys(reader) {
            let mut facts: Vec<HistoryRow> = Vec::new();
            while let Ok(page) = reader.history(key, facts.len() as u64, PAGE_ROWS_MAX)
                && !page.is_empty()
            {
                facts.extend(page);
            }
            self.facts.insert(key, facts);
        }
    }

    /// Every fact, with its instance.
    pub(crate) fn facts(&self) -> impl Iterator<Item = (Key, &Event)> {
        self.facts.iter().flat_map(|(key, facts)| facts.iter().map(|row| (*key, &row.event)))
    }

    pub(crate) fn of(&self, instance: Key) -> &[HistoryRow] {
        self.facts.get(&instance).map_or(&[], Vec::as_slice)
    }
}

/// The keys that the instances of a partition may have.
pub(crate) fn keys(reader: &StateReader) -> impl Iterator<Item = Key> + use<> {
    let partition = reader.partition();
    let end = reader.next_sequence().expect("the state can be read");
    // Each restore leaves out many numbers, and counts on from where the backup was.
    let (restores, used) = (end / SKIPPED_INSTANCES, 1..end % SKIPPED_INSTANCES);
    let sequences =
        (0..=restores).flat_map(move |it| used.clone().map(move |n| it * SKIPPED_INSTANCES + n));
    sequences.map(move |sequence| Key::instance_of(partition, sequence))
}

/// Everything that is wrong.
pub(crate) fn all(ledger: &Ledger, histories: &Histories, model: &Model) -> Found {
    let mut found = Found::new();
    for purchase in &ledger.purchases {
        laws(purchase, histories.of(purchase.instance), model, &mut found);
    }
    if !histories.is_whole {
        return found;
    }
    for operation in &ledger.operations {
        found.extend(once(operation, histories.of(operation.instance)));
    }
    starts(ledger, histories, &mut found);
    names(ledger, histories, &mut found);
    reads(ledger, histories, &mut found);
    dispatches(ledger, histories, &mut found);
    for (key, facts) in &histories.facts {
        let count = |is: fn(&Event) -> bool| facts.iter().filter(|it| is(&it.event)).count();
        // Each process has one job, and only a return leads to it again.
        let returns = count(
            |it| matches!(it, Event::Back(BackEvent::WentBack(it)) if !it.kind.is_of_administrator()),
        );
        if count(|it| matches!(it, Event::Job(JobEvent::Completed(_)))) > 1 + returns {
            found.push((Violation::Doubled, format!("the job of {key} was completed twice")));
        }
        let ends = count(|it| matches!(it, Event::Instance(InstanceEvent::Finished(_))));
        match ends {
            0 if !facts.is_empty() => {
                found.push((Violation::Stuck, format!("{key} has not ended")))
            }
            2.. => found.push((Violation::Doubled, format!("{key} has ended {ends} times"))),
            _ => {}
        }
    }
    found
}

/// An acknowledged command is in the history once, at its place. A refused one is not there. One
/// with an unknown outcome is there once at most.
fn once(operation: &Operation, facts: &[HistoryRow]) -> Option<(Violation, String)> {
    let Operation { kind, instance, mark, after, outcome } = operation;
    let marked = facts.iter().filter(|it| has_mark(*kind, &it.event, mark));
    let revisions: Vec<u64> = marked.map(|it| it.revision).collect();
    let violation = match (outcome, revisions.as_slice()) {
        (_, [_, _, ..]) => Violation::Doubled,
        (Outcome::Done(_), []) => Violation::Lost,
        (Outcome::Refused, [_]) => Violation::Unasked,
        (_, [at]) if at <= after => Violation::Reordered,
        (Outcome::Done(version), [at]) if at > version => Violation::Reordered,
        _ => return None,
    };
    let sent = format!("{kind:?} {mark} at {instance}, sent after version {after}");
    Some((violation, format!("{sent}, got {outcome:?} and is at the revisions {revisions:?}")))
}

fn has_mark(kind: Kind, event: &Event, mark: &str) -> bool {
    let is = |text: &Option<String>| text.as_deref() == Some(mark);
    match (kind, event) {
        (Kind::Decision, Event::Task(TaskEvent::Decided(it))) => is(&it.opinion),
        (Kind::Decision | Kind::Vote, Event::Task(TaskEvent::ItemChanged(it))) => {
            matches!(&it.change, ItemChange::Decided { opinion, .. } if is(opinion))
        }
        (Kind::Return | Kind::Reroute, Event::Back(BackEvent::WentBack(it))) => is(&it.reason),
        (Kind::Comment, Event::Note(NoteEvent::Commented(it))) => it.text == mark,
        (Kind::Job, Event::Variable(VariableEvent::Set(it))) => {
            it.variables.get("probed") == Some(&mark.into())
        }
        _ => false,
    }
}

/// Each start has made one purchase, and each purchase has called once at most.
fn starts(ledger: &Ledger, histories: &Histories, found: &mut Found) {
    let (mut purchases, mut callers) = (BTreeSet::new(), BTreeSet::new());
    for row in histories.facts.values().flatten() {
        let Event::Instance(InstanceEvent::Started(it)) = &row.event else { continue };
        match it.parent {
            Some(parent) if !callers.insert(parent.instance) => {
                found.push((Violation::Doubled, format!("{} has called twice", parent.instance)));
            }
            Some(_) => {}
            None => drop(purchases.insert(it.key)),
        }
    }
    if purchases.len() as u64 > ledger.starts {
        let text = format!("{} starts have made {} purchases", ledger.starts, purchases.len());
        found.push((Violation::Doubled, text));
    }
    for purchase in &ledger.purchases {
        if !purchases.remove(&purchase.instance) {
            found
                .push((Violation::Lost, format!("{} is not {}", purchase.name, purchase.instance)));
        }
    }
}

/// A business key or a request id has one instance in all partitions, and every answer has named it.
fn names(ledger: &Ledger, histories: &Histories, found: &mut Found) {
    let mut instances = BTreeMap::<_, Vec<Key>>::new();
    for (key, facts) in &histories.facts {
        let is_called = facts.iter().any(|row| {
            matches!(&row.event, Event::Instance(InstanceEvent::Started(it)) if it.parent.is_some())
        });
        let name = facts.iter().find_map(|row| match &row.event {
            Event::Variable(VariableEvent::Set(it)) => it.variables.get(NAME),
            _ => None,
        });
        if let Some(name) = name.filter(|_| !is_called) {
            instances.entry(name.to_text()).or_default().push(*key);
        }
    }
    for (start, answer) in &ledger.answered {
        let name = start.variables[NAME].to_text();
        let keys = instances.get(&name).map_or(&[][..], Vec::as_slice);
        if keys != [*answer] {
            let violation = if keys.len() > 1 { Violation::Doubled } else { Violation::Lost };
            found.push((violation, format!("{name} got {answer}, and has the instances {keys:?}")));
        }
    }
}

/// Each read showed a state that the history has.
fn reads(ledger: &Ledger, histories: &Histories, found: &mut Found) {
    let mut states = BTreeMap::new();
    for (key, facts) in &histories.facts {
        let mut instance = Instance::unborn(*key);
        for row in facts {
            instance.apply(&row.event);
            states.insert((*key, row.revision), instance.current_nodes());
        }
    }
    for (key, revision, nodes) in &ledger.seen {
        if states.get(&(*key, *revision)) != Some(nodes) {
            let text =
                format!("the history of {key} lacks what a read showed as revision {revision}");
            found.push((Violation::Lost, text));
        }
    }
}

/// Each dispatch has a key of its own. The endpoint got only that, and got it if it counts as told.
fn dispatches(ledger: &Ledger, histories: &Histories, found: &mut Found) {
    let (mut keys, mut taken) = (BTreeMap::new(), BTreeMap::new());
    let called = BTreeSet::from_iter(ledger.calls.iter().map(|it| it.origin));
    for (instance, facts) in &histories.facts {
        for row in facts {
            match &row.event {
                Event::Dispatch(DispatchEvent::Opened(it)) => {
                    // A try that failed is opened again, as the same dispatch.
                    let (id, key) = (instance.with_local(it.id), it.dispatch.key);
                    if *keys.entry(id).or_insert(key) != key
                        || *taken.entry(key).or_insert(id) != id
                    {
                        let text = format!("dispatch {id} and the key {key} are no pair");
                        found.push((Violation::WrongKey, text));
                    }
                }
                Event::Dispatch(DispatchEvent::Changed(it))
                    if it.progress.state == DispatchState::Delivered
                        && !called.contains(&instance.with_local(it.id)) =>
                {
                    let text = format!("a dispatch of {instance} is delivered without a call");
                    found.push((Violation::Lost, text));
                }
                _ => {}
            }
        }
    }
    for Call { origin: dispatch, key, .. } in &ledger.calls {
        if keys.get(dispatch) != Some(key) {
            let text = format!("dispatch {dispatch} has the key {:?}", keys.get(dispatch));
            found.push((Violation::WrongKey, format!("{text}, and was called under {key}")));
        }
    }
}

/// The laws of the process `purchase`. They hold for every beginning of a history.
fn laws(purchase: &Purchase, facts: &[HistoryRow], model: &Model, found: &mut Found) {
    let mut broken =
        |violation, text: String| found.push((violation, format!("{}: {text}", purchase.name)));
    let (mut approvers, mut armed_ms) = (BTreeSet::new(), 0);
    let (mut branches_done, mut joins) = (0, 0);
    for HistoryRow { at, event, .. } in facts {
        match event {
            Event::Task(TaskEvent::Opened(_)) => approvers.clear(),
            Event::Task(TaskEvent::ItemChanged(it)) => {
                if matches!(it.change, ItemChange::Decided { .. }) {
                    approvers.insert(&it.by);
                }
            }
            Event::Wait(WaitEvent::TimerArmed(_)) => armed_ms = at.0,
            Event::Wait(WaitEvent::TimerFired(_)) => {
                branches_done += 1;
                if at.0 < armed_ms + PAUSE_MS {
                    let early_ms = armed_ms + PAUSE_MS - at.0;
                    broken(Violation::EarlyTimer, format!("the timer fired {early_ms} ms early"));
                }
            }
            Event::Wait(WaitEvent::SubscriptionFired(_)) | Event::Call(CallEvent::Completed(_)) => {
                branches_done += 1;
            }
            Event::Token(TokenEvent::Entered(it)) => {
                match model.definition().elements[it.element.0 as usize].id.as_str() {
                    "fork" if approvers.len() != APPROVALS => {
                        broken(Violation::WrongVote, format!("review passed with {approvers:?}"));
                    }
                    "sign" => {
                        joins += 1;
                        if (joins, branches_done) != (1, 4) {
                            let text =
                                format!("passing {joins} after {branches_done} of 4 branches");
                            broken(Violation::WrongJoin, text);
                        } else if purchase.payment.is_none() {
                            broken(Violation::Unasked, "it got a payment that nobody sent".into());
                        }
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }
}
