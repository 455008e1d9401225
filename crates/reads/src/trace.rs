//! Turns the facts of an instance into a trace that people and programs can read.
//!
//! Facts name things by number. A `Tracer` reads them from the first one on and adds the names from
//! the definition. It must never decide anything or leave out a fact.

mod back;
mod dispatch;
mod flow;
mod people;
mod rule;

pub use people::{automatic_word, origin_word};

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Definition, ElementIndex, FlowIndex};
use engine::{
    ActivityEvent, CallEvent, Dispatch, DispatchEvent, Event, IncidentEvent, InstanceEvent,
    ItemChange, JobEvent, Key, LocalId, Millis, Renumbering, TaskEvent, TaskNamed, ThrowEvent,
    TokenEvent, WaitEvent, stored_bytes,
};
use proto::v1::TraceEntry;

use crate::convert::{key, millis};
use crate::substitutes::Substitutes;

/// The entries after `after`, and whether there are more. There are at most `entries_max`, and the
/// page ends with the entry that exceeds `bytes_max`. `facts` are all facts of the instance from
/// the first one on, each with its sequence number and time.
/// `versions` are the definitions that the instance has run, oldest first.
pub fn trace<'a>(
    versions: impl IntoIterator<Item = &'a Definition>,
    instance: Key,
    facts: impl IntoIterator<Item = (u64, Millis, Event)>,
    after: u64,
    entries_max: usize,
    bytes_max: usize,
) -> (Vec<TraceEntry>, bool) {
    let mut versions = versions.into_iter();
    let mut tracer = Tracer::new(versions.next().expect("an instance has a version"), instance);
    let mut entries = Vec::new();
    let mut bytes = 0;
    let mut facts = facts.into_iter();
    while let Some((sequence, at, event)) = facts.next() {
        if sequence > after && (entries.len() == entries_max || bytes > bytes_max) {
            // The name of a task comes in the same step that opens it, but this step may end after
            // the page.
            let step = std::iter::once((sequence, at, event)).chain(facts);
            for (_, _, event) in
                step.take_while(|fact| fact.1 == at && migration(&fact.2).is_none())
            {
                tracer.note(&event);
                tracer.rename(&event, &mut entries);
            }
            return (entries, true);
        }
        if let Some(indexes) = migration(&event) {
            // The instance was migrated after it was read.
            let Some(definition) = versions.next() else { return (entries, true) };
            tracer.renumber(definition, indexes);
        }
        tracer.note(&event);
        tracer.rename(&event, &mut entries);
        if sequence > after {
            bytes += stored_bytes(&event);
            let at_ms = millis(at);
            entries.push(TraceEntry { sequence, at_ms, ..tracer.entry(&event) });
        }
    }
    (entries, false)
}

fn migration(event: &Event) -> Option<&Renumbering> {
    match event {
        Event::Instance(InstanceEvent::Migrated(it)) => Some(&it.indexes),
        _ => None,
    }
}

/// Most entries between the opening of a task and its name.
const NAMED_ENTRIES_MAX: usize = 100;

/// What the tracer remembers of earlier facts to name later ones.
struct Tracer<'a> {
    definition: &'a Definition,
    instance: Key,
    /// Element and visit of every activity and incident so far.
    places: BTreeMap<LocalId, (ElementIndex, u32)>,
    /// Names that the file computes, by element and visit.
    names: BTreeMap<(ElementIndex, u32), String>,
    /// Element of every region visit that has one.
    regions: BTreeMap<LocalId, ElementIndex>,
    visits: BTreeMap<ElementIndex, u32>,
    flows_taken: u64,
    dispatches: BTreeMap<LocalId, Arc<Dispatch>>,
    substitutes: Substitutes,
    /// The work item of the newest vote. If that vote decides its task, the task's entry names its person.
    last_vote: Option<LocalId>,
}

impl<'a> Tracer<'a> {
    fn new(definition: &'a Definition, instance: Key) -> Self {
        Self {
            definition,
            instance,
            places: BTreeMap::new(),
            names: BTreeMap::new(),
            regions: BTreeMap::new(),
            visits: BTreeMap::new(),
            flows_taken: 0,
            dispatches: BTreeMap::new(),
            substitutes: Substitutes::default(),
            last_vote: None,
        }
    }

    /// Goes on with another version.
    fn renumber(&mut self, definition: &'a Definition, new: &Renumbering) {
        let place = |&(element, visit): &(ElementIndex, u32)| Some((new.element(element)?, visit));
        self.definition = definition;
        self.places = self.places.iter().filter_map(|(id, it)| Some((*id, place(it)?))).collect();
        self.names =
            self.names.iter().filter_map(|(it, name)| Some((place(it)?, name.clone()))).collect();
        self.regions =
            self.regions.iter().filter_map(|(id, it)| Some((*id, new.element(*it)?))).collect();
        self.visits = self.visits.iter().filter_map(|(it, count)| place(&(*it, *count))).collect();
    }

    /// Remembers what later facts refer to. This is cheap, because it also sees the facts that are
    /// not shown.
    fn note(&mut self, event: &Event) {
        self.substitutes.note(event);
        match event {
            Event::Token(TokenEvent::FlowTaken(_)) => self.flows_taken += 1,
            Event::Token(TokenEvent::Entered(it)) => {
                *self.visits.entry(it.element).or_insert(0) += 1;
            }
            Event::Token(TokenEvent::RegionOpened(it)) => {
                self.regions.insert(it.region, it.element);
            }
            Event::Task(TaskEvent::Opened(it)) => {
                self.place(it.task, it.element);
                for item in &it.items {
                    self.place(item.id, it.element);
                }
            }
            Event::Task(TaskEvent::ItemsAdded(it)) => {
                if let Some(place) = self.places.get(&it.task).copied() {
                    self.places.extend(it.items.iter().map(|item| (item.id, place)));
                }
            }
            Event::Task(TaskEvent::ItemChanged(it))
                if matches!(it.change, ItemChange::Decided { .. }) =>
            {
                self.last_vote = Some(it.item);
            }
            Event::Task(TaskEvent::Named(it)) => {
                if let Some(place) = self.places.get(&it.task) {
                    self.names.insert(*place, it.name.clone());
                }
            }
            Event::Task(TaskEvent::StepInserted(it)) => {
                self.places.insert(it.step, (it.inserted.element, 0));
            }
            Event::Dispatch(DispatchEvent::Opened(it)) => {
                self.dispatches.insert(it.id, it.dispatch.clone());
            }
            Event::Job(JobEvent::Created(it)) => self.place(it.job, it.element),
            Event::Wait(WaitEvent::TimerArmed(it)) => self.place(it.timer, it.element),
            Event::Wait(WaitEvent::SubscriptionOpened(it)) => {
                self.place(it.subscription, it.element);
            }
            Event::Wait(WaitEvent::GateOpened(it)) => self.place(it.activity, it.element),
            Event::Activity(ActivityEvent::SubProcessOpened(it)) => {
                self.place(it.activity, it.element);
            }
            Event::Activity(ActivityEvent::LoopOpened(it)) => self.place(it.activity, it.element),
            Event::Call(CallEvent::Opened(it)) => self.place(it.activity, it.element),
            Event::Throw(ThrowEvent::CompensationOpened(it)) => {
                self.place(it.activity, it.element);
            }
            Event::Incident(IncidentEvent::Stopped(it)) => self.place(it.activity, it.element),
            Event::Incident(IncidentEvent::Raised(it)) => self.place(it.incident, it.element),
            _ => {}
        }
    }

    /// Adds the name of a task to entries that came before the name.
    fn rename(&self, event: &Event, entries: &mut [TraceEntry]) {
        let Event::Task(TaskEvent::Named(TaskNamed { task, name })) = event else { return };
        let Some((element, visit)) = self.places.get(task) else { return };
        let node = &self.definition.element(*element).id;
        let of_task = |entry: &&mut TraceEntry| {
            entry.node.as_ref() == Some(node) && entry.visit == Some(*visit)
        };
        let earlier = entries.iter_mut().rev().take(NAMED_ENTRIES_MAX);
        earlier.filter(of_task).for_each(|entry| entry.node_name = Some(name.clone()));
    }

    fn place(&mut self, id: LocalId, element: ElementIndex) {
        let visit = self.visits.get(&element).copied().unwrap_or(0);
        self.places.insert(id, (element, visit));
    }

    fn entry(&self, event: &Event) -> TraceEntry {
        match event {
            Event::Instance(event) => self.instance_entry(event),
            Event::Variable(event) => self.variable_entry(event),
            Event::Token(event) => self.token_entry(event),
            Event::Task(event) => self.task_entry(event),
            Event::Job(event) => self.job_entry(event),
            Event::Wait(event) => self.wait_entry(event),
            Event::Activity(event) => self.activity_entry(event),
            Event::Call(event) => self.call_entry(event),
            Event::Throw(event) => self.throw_entry(event),
            Event::Incident(event) => self.incident_entry(event),
            Event::Back(event) => self.back_entry(event),
            Event::Note(event) => self.note_entry(event),
            Event::Dispatch(event) => self.dispatch_entry(event),
            Event::Effect(event) => self.effect_entry(event),
            Event::Rule(event) => self.rule_entry(event),
        }
    }

    fn at_element(&self, element: ElementIndex, kind: &str) -> TraceEntry {
        let element = self.definition.element(element);
        TraceEntry { node: Some(element.id.clone()), node_name: element.name.clone(), ..of(kind) }
    }

    /// An entry about an activity.
    fn at_place(&self, id: LocalId, kind: &str) -> TraceEntry {
        TraceEntry { activity_key: Some(self.key(id)), ..self.at_known(id, kind) }
    }

    fn at_incident(&self, id: LocalId, kind: &str) -> TraceEntry {
        TraceEntry { incident_key: Some(self.key(id)), ..self.at_known(id, kind) }
    }

    fn at_known(&self, id: LocalId, kind: &str) -> TraceEntry {
        match self.places.get(&id) {
            Some(place @ (element, visit)) => {
                let entry = self.at_element(*element, kind);
                let node_name = self.names.get(place).cloned().or(entry.node_name.clone());
                TraceEntry { visit: (*visit > 0).then_some(*visit), node_name, ..entry }
            }
            None => of(kind),
        }
    }

    fn at_region(&self, region: LocalId, kind: &str) -> TraceEntry {
        let entry = self.regions.get(&region).map(|element| self.at_element(*element, kind));
        TraceEntry { region: Some(region.0), ..entry.unwrap_or_else(|| of(kind)) }
    }

    fn key(&self, id: LocalId) -> i64 {
        key(self.instance.with_local(id))
    }

    fn id_of(&self, element: ElementIndex) -> String {
        self.definition.element(element).id.clone()
    }

    fn line(&self, flow: FlowIndex) -> String {
        self.definition.flow(flow).id.clone()
    }
}

fn of(kind: &str) -> TraceEntry {
    TraceEntry { kind: kind.to_owned(), ..TraceEntry::default() }
}

/// The entry with the branch that it is about.
fn on(branch: LocalId, entry: TraceEntry) -> TraceEntry {
    TraceEntry { branch: Some(branch.0), ..entry }
}

/// The entry with the person who did it.
fn by(operator: &str, entry: TraceEntry) -> TraceEntry {
    TraceEntry { operator: Some(operator.to_owned()), ..entry }
}

/// The entry with the other instance that it is about.
fn about(instance: Key, entry: TraceEntry) -> TraceEntry {
    TraceEntry { related_key: Some(key(instance)), ..entry }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::{FlowTaken, NodeEntered, TaskDecided, TaskOpened};

    const FILE: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
        <process id="leave" isExecutable="true">
          <startEvent id="start"/><sequenceFlow id="f1" sourceRef="start" targetRef="ask"/>
          <userTask id="ask" name="Ask"/><sequenceFlow id="f2" sourceRef="ask" targetRef="end"/>
          <endEvent id="end"/>
        </process></definitions>"#;

    fn definition() -> Definition {
        let import = bpmn::import(FILE.as_bytes(), &bpmn::Limits::default());
        import.expect("the file is valid").definitions.remove(0)
    }

    fn facts(definition: &Definition) -> Vec<(u64, Millis, Event)> {
        let at = Millis(7);
        let branch = LocalId(2);
        let ask = definition.find("ask").expect("there is such a node");
        let task = LocalId(3);
        let flow = |id: &str| {
            let index = definition.flows.iter().position(|flow| flow.id == id);
            FlowIndex(u32::try_from(index.expect("there is such a flow")).expect("it is small"))
        };
        let task_data = engine::TaskData { assignee: Some("ann".into()), ..Default::default() };
        let events = [
            Event::from(NodeEntered {
                branch,
                element: definition.start.expect("it has a none start event"),
                flow: None,
                at,
            }),
            Event::from(FlowTaken { branch, flow: flow("f1") }),
            Event::from(NodeEntered { branch, element: ask, flow: Some(flow("f1")), at }),
            Event::from(TaskOpened::plain(task, branch, ask, task_data, at)),
            Event::from(TaskDecided::plain(task, "ann".into(), Some("approve".into()), at)),
            Event::from(FlowTaken { branch, flow: flow("f2") }),
        ];
        events.into_iter().zip(1..).map(|(event, sequence)| (sequence, at, event)).collect()
    }

    #[test]
    fn facts_get_the_names_of_the_file() {
        let definition = definition();
        let instance = Key::instance_of(engine::Partition(1), 9);
        let (entries, more) =
            trace([&definition], instance, facts(&definition), 0, 100, usize::MAX);
        assert!(!more);
        assert_eq!(entries.len(), 6);
        let completed = &entries[4];
        assert_eq!(completed.kind, "task.completed");
        assert_eq!(completed.node.as_deref(), Some("ask"));
        assert_eq!(completed.node_name.as_deref(), Some("Ask"));
        assert_eq!(completed.visit, Some(1));
        assert_eq!(completed.activity_key, Some(key(instance.with_local(LocalId(3)))));
        assert_eq!(completed.decision.as_deref(), Some("approve"));
    }

    /// The step names the task after its opening, but every page shows the name.
    #[test]
    fn a_task_has_its_computed_name_from_the_first_fact_on() {
        let definition = definition();
        let instance = Key::instance_of(engine::Partition(1), 9);
        let mut named = facts(&definition);
        let name = Event::from(TaskNamed { task: LocalId(3), name: "Ask Ann".into() });
        named.insert(4, (0, Millis(7), name));
        (1..).zip(&mut named).for_each(|(sequence, fact)| fact.0 = sequence);
        let names = |after, entries_max| {
            let page =
                trace([&definition], instance, named.clone(), after, entries_max, usize::MAX).0;
            page.into_iter().map(|entry| entry.node_name.unwrap_or_default()).collect::<Vec<_>>()
        };
        assert_eq!(names(2, 4), ["Ask Ann"; 4]);
        assert_eq!(names(2, 1), ["Ask Ann"]);
        assert_eq!(names(0, 3), ["", "", "Ask Ann"]);
    }

    #[test]
    fn a_later_page_is_the_same_as_that_part_of_the_whole() {
        let definition = definition();
        let instance = Key::instance_of(engine::Partition(0), 1);
        let (whole, _) = trace([&definition], instance, facts(&definition), 0, 100, usize::MAX);
        let (first, more) = trace([&definition], instance, facts(&definition), 0, 2, usize::MAX);
        assert!(more);
        let (rest, more) = trace([&definition], instance, facts(&definition), 2, 4, usize::MAX);
        assert!(!more);
        assert_eq!(rest[3].line_number, Some(2));
        assert_eq!([first, rest].concat(), whole);
    }
}
