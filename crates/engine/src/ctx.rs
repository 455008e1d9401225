//! The working state of one step: the instance so far, the facts so far, and the moves still to do.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bpmn::{Element, ElementIndex, FlowIndex};
use serde::{Deserialize, Serialize};

use crate::account::rests;
use crate::command::{Command, DefinitionRef, Variables};
use crate::data::data_object;
use crate::data::dice::Dice;
use crate::data::evaluate::DECISIONS;
use crate::data::fields::calculate;
use crate::data::run_copies;
use crate::element::beans::Answers;
use crate::element::throw_event::Unheard;
use crate::event::{
    BranchStopped, Event, IncidentCode, IncidentRaised, IncidentResolved, LocalsCleared, LocalsSet,
    Parcel, ParcelQueued, Purpose, TaskEvent, ValuesKept, VariableEvent, VariablesSet, Wait,
    WaitEvent,
};
use crate::instance::{DECISION, Holder, Instance, Place, Stage, TimerState};
use crate::key::{Key, LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::record::stored_bytes;
use crate::step::{Effect, Step};

/// One move of a token. Each moving branch has exactly one of these on the work list. The moves
/// after `Enter` are the stages of an element, in order.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Move {
    /// Go along a flow and enter its target.
    Take { branch: LocalId, flow: FlowIndex },
    /// Enter an element that no flow leads to: a start or boundary event, a run of a loop, a
    /// handler.
    Enter { branch: LocalId, element: ElementIndex },
    /// Prepare the work: input mappings and handlers before it. The branch has entered the element.
    Prepare { branch: LocalId, element: ElementIndex },
    /// Go on preparing, after a continuation.
    Begin { branch: LocalId, element: ElementIndex },
    /// Do what the element does.
    Work { branch: LocalId, element: ElementIndex },
    /// The work is done: run the handlers after it.
    Leave { branch: LocalId, element: ElementIndex },
    /// Apply the output mappings.
    Finish { branch: LocalId, element: ElementIndex },
    /// Choose the outgoing flows and take them.
    Route { branch: LocalId, element: ElementIndex },
    /// Go on routing, after a continuation.
    Depart { branch: LocalId, element: ElementIndex },
    /// Go on ending a run of a repeated element, after the answer to a call of Java code.
    EndRun { branch: LocalId, element: ElementIndex, has_worked: bool },
}

impl Move {
    pub(crate) fn branch(self) -> LocalId {
        match self {
            Self::Take { branch, .. }
            | Self::Enter { branch, .. }
            | Self::Prepare { branch, .. }
            | Self::Work { branch, .. }
            | Self::Begin { branch, .. }
            | Self::Depart { branch, .. }
            | Self::EndRun { branch, .. }
            | Self::Leave { branch, .. }
            | Self::Finish { branch, .. }
            | Self::Route { branch, .. } => branch,
        }
    }

    /// The move for a stage of an element.
    pub(crate) fn at(stage: Stage, branch: LocalId, element: ElementIndex) -> Self {
        match stage {
            Stage::Entering => Self::Prepare { branch, element },
            Stage::Working => Self::Work { branch, element },
            Stage::Finishing => Self::Finish { branch, element },
            Stage::Leaving => Self::Route { branch, element },
        }
    }
}

/// What happens if a service fails inside a step.
#[derive(Clone, Copy)]
pub(crate) enum OnFailure {
    /// The whole step is dropped.
    Refuse,
    /// Its branch stops.
    Incident,
    /// It is left out, once.
    Skip,
}

/// Something that the engine does without a person, and that a pre-event can stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Automatism {
    /// It passes this manual node.
    Pass(ElementIndex),
    /// A deadline decides a task.
    Deadline,
    /// The move with this number, from 1, finishes the instance or goes back.
    Move(usize),
    /// The end of a called instance does that.
    News,
}

pub(crate) struct Ctx<'a> {
    /// What this step must leave to people, each with the reason.
    pub(crate) stopped: BTreeMap<Automatism, String>,
    /// For each move so far, the number of facts before it.
    pub(crate) moves: Vec<usize>,
    pub(crate) model: &'a Model,
    pub(crate) library: &'a dyn Library,
    pub(crate) limits: &'a Limits,
    pub(crate) now: Millis,
    /// The time that expressions read. It is earlier than `now` if a handler was asked about their values.
    pub(crate) clock: Millis,
    pub(crate) dice: Dice,
    /// What happens if a service fails.
    pub(crate) on_failure: OnFailure,
    /// The reason why nothing may move, if there is one. Every branch that would move is parked.
    pub(crate) held: Option<&'a str>,
    after: Instance,
    events: Vec<Event>,
    /// Size of the facts so far.
    bytes: usize,
    /// A stack, so that each branch is followed to its end before the next. Flows are pushed in
    /// reverse order.
    todo: Vec<Move>,
    /// Thrown signals, oldest first. Their throwers are moving, but have no move on the list.
    pub(crate) unheard: VecDeque<Unheard>,
    /// Variables that were set in this step, and conditions that it began to watch. They decide
    /// which conditions are checked once nothing moves.
    pub(crate) changes: Changes,
    /// The first id that this step could give out. Everything with a higher id is new.
    pub(crate) first_id: LocalId,
    /// Runs of loops made in this step.
    pub(crate) loop_runs: usize,
    /// In a migration: timers that are set anew, but must keep their times.
    pub(crate) kept_timers: Vec<KeptTimer>,
    /// True if a person has sent the variables of the command, and can send others.
    pub(crate) is_by_person: bool,
    /// True if only a plan is wanted.
    pub(crate) dry_run: bool,
    /// True if the step belongs to a way ahead.
    pub(crate) is_preview: bool,
    /// See [`crate::Terms::ignores_rules`].
    pub(crate) ignores_rules: bool,
    /// See [`crate::Terms::through`].
    pub(crate) through: Option<&'a str>,
    /// What else the caller should know.
    pub(crate) warnings: Vec<Warning>,
    /// Variables that a target lacks. Only a plan continues without them.
    pub(crate) missing: Vec<String>,
    /// The values of calls of Java code, for the next move.
    pub(crate) answers: Answers,
    /// What other instances run. Each is read once in a step, because the library may have to load its history.
    definitions: RefCell<BTreeMap<Key, Option<DefinitionRef>>>,
    /// What the account has last found outdated.
    pub(crate) outdated: rests::LastFound,
}

/// A timer that two versions write alike.
#[derive(Clone)]
pub(crate) struct KeptTimer {
    /// Its branch, and its element and purpose in the new version.
    pub(crate) at: (LocalId, ElementIndex, Purpose),
    /// None if it has fired.
    pub(crate) state: Option<TimerState>,
}

/// Something that the caller should know, though the command was carried out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    /// Stable upper-case code.
    pub code: String,
    /// What the warning is about, and what to do.
    pub message: String,
    /// Node id.
    pub node: Option<String>,
}

/// Changes that may have made a condition true.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    pub(crate) names: BTreeSet<Arc<str>>,
    pub(crate) opened: BTreeSet<LocalId>,
}

impl<'a> Ctx<'a> {
    pub(crate) fn new(
        model: &'a Model,
        library: &'a dyn Library,
        before: &Instance,
        now: Millis,
        limits: &'a Limits,
        command: &Command,
    ) -> Self {
        let definition = match command {
            Command::Start(start) => &start.definition,
            _ => before.definition(),
        };
        Self {
            model: model.with_outputs(library, (definition, before), limits),
            library,
            limits,
            now,
            clock: now,
            dice: Dice::new(before),
            on_failure: if command.has_caller() { OnFailure::Refuse } else { OnFailure::Incident },
            held: None,
            stopped: BTreeMap::new(),
            moves: Vec::new(),
            after: before.clone(),
            events: Vec::new(),
            bytes: 0,
            todo: Vec::new(),
            unheard: VecDeque::new(),
            changes: Changes::default(),
            first_id: before.next_id(),
            loop_runs: 0,
            kept_timers: Vec::new(),
            is_by_person: matches!(
                command,
                Command::CompleteTask(_) | Command::Work(_) | Command::SetVariables(_)
            ),
            dry_run: command.is_dry_run(),
            is_preview: false,
            ignores_rules: false,
            through: None,
            warnings: Vec::new(),
            missing: Vec::new(),
            answers: Answers::default(),
            definitions: RefCell::default(),
            outdated: rests::LastFound::default(),
        }
    }

    /// The definition that another instance of the family runs.
    pub(crate) fn definition_of(&self, key: Key) -> Option<DefinitionRef> {
        let read = || self.library.instance(key).map(|it| it.definition().clone());
        self.definitions.borrow_mut().entry(key).or_insert_with(read).clone()
    }

    /// The facts so far.
    pub(crate) fn events(&self) -> &[Event] {
        &self.events
    }

    /// Why a manual node may not be passed without a person in this step. None if it may.
    pub(crate) fn why_not_passed(&self, element: ElementIndex) -> Option<&String> {
        self.stopped.get(&Automatism::Pass(element))
    }

    /// True if the facts so far are as large as those of a step may be.
    pub(crate) fn is_full(&self) -> bool {
        self.bytes > self.limits.step_bytes_max
    }

    pub(crate) fn warn(&mut self, code: &str, node: Option<ElementIndex>, message: String) {
        let node = node.map(|node| self.element(node).id.clone());
        self.warnings.push(Warning { code: code.to_owned(), message, node });
    }

    /// Turns this into the finished step.
    pub(crate) fn into_step(self, before: &Instance, effects: Vec<Effect>) -> Step {
        Step {
            base_revision: before.revision(),
            next_id_before: before.next_id(),
            events: self.events,
            bytes: self.bytes,
            effects,
            after: self.after,
            warnings: self.warnings,
            missing: self.missing,
            awaits: None,
        }
    }

    /// The state as it is after the facts so far.
    pub(crate) fn state(&self) -> &Instance {
        &self.after
    }

    /// See [`Instance::suppose_submit`].
    pub(crate) fn suppose_submit(&mut self, is_submit: bool) {
        self.after.suppose_submit(is_submit);
    }

    pub(crate) fn element(&self, index: ElementIndex) -> &'a Element {
        self.model.definition().element(index)
    }

    /// Records a fact and applies it at once, so that later moves of this step see it.
    pub(crate) fn emit(&mut self, fact: impl Into<Event>) {
        let event = fact.into();
        self.after.apply(&event);
        match &event {
            Event::Variable(
                VariableEvent::Set(VariablesSet { variables, .. })
                | VariableEvent::LocalsSet(LocalsSet { variables, .. }),
            ) => self.changes.names.extend(variables.keys().cloned()),
            Event::Task(TaskEvent::Decided(_) | TaskEvent::NodePassed(_)) => {
                self.changes.names.extend([DECISION, DECISIONS].map(Arc::from));
            }
            Event::Wait(WaitEvent::SubscriptionOpened(opened))
                if matches!(opened.wait, Wait::Condition { .. }) =>
            {
                self.changes.opened.insert(opened.subscription);
            }
            _ => {}
        }
        self.bytes += stored_bytes(&event);
        self.events.push(event);
    }

    /// The id that the next event may give to a new thing.
    pub(crate) fn next_id(&self) -> LocalId {
        self.after.next_id()
    }

    pub(crate) fn push(&mut self, next: Move) {
        self.todo.push(next);
    }

    /// Adds a move that comes after all others on the list.
    pub(crate) fn push_last(&mut self, next: Move) {
        self.todo.insert(0, next);
    }

    /// Does work that starts several branches. The first of them moves first.
    pub(crate) fn in_order(&mut self, work: impl FnOnce(&mut Self)) {
        let before = self.todo.len();
        work(self);
        self.todo[before..].reverse();
    }

    /// The next move on the work list. Moves of branches that were ended or interrupted meanwhile
    /// are skipped.
    pub(crate) fn next_move(&mut self) -> Option<Move> {
        loop {
            let next = self.todo.pop()?;
            if self.after.branch(next.branch()).at == Place::Moving {
                return Some(next);
            }
        }
    }

    /// The limit that is used up, if there is one.
    pub(crate) fn exhausted(&self, moves: usize) -> Option<(IncidentCode, String)> {
        let limits = self.limits;
        if let Some(why) = self.held {
            return Some((IncidentCode::LimitExceeded, why.to_owned()));
        }
        if self.is_full() {
            let message = format!(
                "one command made more than {} bytes of facts; look for large variables that many \
                 elements copy",
                limits.step_bytes_max
            );
            return Some((IncidentCode::TooMuchWork, message));
        }
        if moves > limits.step_moves_max {
            let message = format!(
                "one command made {} moves; look for a cycle without a wait state",
                limits.step_moves_max
            );
            return Some((IncidentCode::TooMuchWork, message));
        }
        if self.after.next_id().0 > limits.ids_max {
            let message = format!("the instance has used all of its {} ids", limits.ids_max);
            return Some((IncidentCode::LimitExceeded, message));
        }
        if self.after.visits_on_paths() >= limits.visits_max {
            let message = format!("the instance's paths hold {} visits", limits.visits_max);
            return Some((IncidentCode::LimitExceeded, message));
        }
        None
    }

    /// Stops a branch at its element's own work, with an incident. Resolving it does the work
    /// again.
    pub(crate) fn park(
        &mut self,
        branch: LocalId,
        element: ElementIndex,
        code: IncidentCode,
        message: String,
    ) {
        self.stop(branch, element, Stage::Working, code, message);
    }

    /// Stops a branch at a stage of an element, with an incident. Resolving it continues there.
    pub(crate) fn stop(
        &mut self,
        branch: LocalId,
        element: ElementIndex,
        stage: Stage,
        code: IncidentCode,
        message: String,
    ) {
        let activity = self.next_id();
        self.emit(BranchStopped { activity, branch, element, stage, at: self.now });
        self.raise(Some(activity), branch, element, code, message);
    }

    /// Raises an incident.
    pub(crate) fn raise(
        &mut self,
        activity: Option<LocalId>,
        branch: LocalId,
        element: ElementIndex,
        code: IncidentCode,
        message: String,
    ) {
        let incident = self.next_id();
        let at = self.now;
        self.emit(IncidentRaised { incident, activity, element, branch, code, message, at });
    }

    /// Resolves the incidents that a predicate selects.
    pub(crate) fn resolve_incidents(&mut self, over: impl Fn(&crate::Incident) -> bool) {
        let ids: Vec<LocalId> = self
            .after
            .incidents()
            .iter()
            .filter(|(_, incident)| over(incident))
            .map(|(id, _)| *id)
            .collect();
        for incident in ids {
            self.emit(IncidentResolved { incident });
        }
    }

    /// Sets variables where a branch sees them: in the innermost holder that has the name,
    /// otherwise in the process.
    pub(crate) fn set_variables(&mut self, branch: LocalId, variables: &Variables) {
        self.set_where(branch, variables, |state, name| state.holder_of(branch, name));
    }

    /// Does the same as [`Ctx::set_variables`], but never sets variables of the branch itself. This
    /// is for results that leave an activity.
    pub(crate) fn set_variables_around(&mut self, branch: LocalId, variables: &Variables) {
        self.set_where(branch, variables, |state, name| state.holder_around(branch, name));
    }

    fn set_where(
        &mut self,
        by: LocalId,
        variables: &Variables,
        holder: impl Fn(&Instance, &str) -> Option<Holder>,
    ) {
        let mut by_holder: Vec<(Holder, Variables)> = Vec::new();
        for (name, value) in variables {
            let found = holder(&self.after, name).unwrap_or(Holder::Region(Instance::ROOT_REGION));
            let found = run_copies::original(self, found, name);
            let (name, value) = (name.clone(), value.clone());
            match by_holder.iter_mut().find(|(holder, _)| *holder == found) {
                Some((_, held)) => {
                    held.insert(name, value);
                }
                None => by_holder.push((found, Variables::from([(name, value)]))),
            }
        }
        for (holder, variables) in by_holder {
            self.write(Some(by), holder, variables);
        }
    }

    /// Sets variables in their holder. `by` is the branch, or none if they come from outside.
    /// Calculated fields change with them, and so do the copies of parallel runs.
    pub(crate) fn write(&mut self, by: Option<LocalId>, holder: Holder, mut variables: Variables) {
        if holder == Holder::Region(Instance::ROOT_REGION) {
            calculate::follow(self, &mut variables);
        }
        self.write_as_it_is(by, holder, variables);
    }

    /// The same for variables that have their calculated fields already.
    pub(crate) fn write_as_it_is(
        &mut self,
        by: Option<LocalId>,
        holder: Holder,
        variables: Variables,
    ) {
        self.put(by, holder, variables.clone());
        for (run, copies) in run_copies::after_write(self, by, holder, &variables) {
            self.put(by, Holder::Branch(run), copies);
        }
    }

    fn put(&mut self, by: Option<LocalId>, holder: Holder, variables: Variables) {
        if self.model.gives_back() {
            let names = variables.keys().cloned().collect();
            self.emit(ValuesKept { by, holder, names });
        }
        match holder {
            Holder::Region(region) => self.emit(VariablesSet { region, variables }),
            Holder::Branch(branch) => self.emit(LocalsSet { branch, variables }),
        }
    }

    /// Gives an element the variables that it was completed with, or that an event brought. They
    /// become its own if the file says so; otherwise they are set like in [`Ctx::set_variables`].
    pub(crate) fn bring(&mut self, branch: LocalId, element: ElementIndex, variables: &Variables) {
        if variables.is_empty() {
            return;
        }
        let variables = &*calculate::with_results(self, branch, element, variables);
        if self.results_stay_local(element) {
            self.emit(LocalsSet { branch, variables: variables.clone() });
        } else {
            self.set_variables(branch, variables);
        }
    }

    /// Where [`Ctx::bring`] sets the variables that an element was completed with.
    pub(crate) fn place_of_results(
        &self,
        branch: LocalId,
        element: ElementIndex,
    ) -> data_object::Place {
        let stay_local = self.results_stay_local(element);
        if stay_local { data_object::Place::Own(branch) } else { data_object::Place::Seen(branch) }
    }

    /// True if only the output mappings of an element set variables outside of it.
    pub(crate) fn results_stay_local(&self, element: ElementIndex) -> bool {
        self.element(element).extras().results_stay_local
    }

    /// Removes the variables of a branch itself, if it has any.
    pub(crate) fn clear_locals(&mut self, branch: LocalId) {
        if !self.after.branch(branch).locals.is_empty() {
            self.emit(LocalsCleared { branch });
        }
    }

    /// Queues a parcel for another place.
    pub(crate) fn post(&mut self, content: Parcel) {
        let parcel = self.next_id();
        self.emit(ParcelQueued { parcel, content, at: self.now });
    }
}
