//! The way ahead: everything that would follow if everybody approved and nothing else changed.
//!
//! Step after step is tried out on a copy of the instance, with the same function that carries out
//! real commands. A separate planner would drift; the price is that a preview costs what its steps cost.
//! If the copy has to assume something that nobody knows yet, everything after that
//! has a doubt that names it. If nothing can be assumed, the way stops with a reason.

pub(crate) mod next;
mod note;
mod people_doubt;
mod rounds;
mod start;
mod record;
pub(crate) mod moves;
mod trial;
mod case;

pub use case::{Case, CaseFailure, CaseResult, Expectation, run_case};
pub use moves::{Made, MoveKind, TrialMove};
pub use record::TableResult;
pub use start::{TriedStart, preview};
pub use trial::{Trial, TrialWait, TrialWork, trial};

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::command::{Command, Operator, TaskRef, Variables};
use crate::data::fields::range::measure;
use crate::data::fields::{FieldProblem, columns};
use crate::data::form::{absent_with, fields_of, visible_with};
use crate::event::{Automatic, TaskData};
use crate::flow::reason::{Reason, ReasonKind};
use crate::instance::{Instance, Status};
use crate::key::{LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;
use crate::step::{Step, Terms, step_with};
use crate::view::standing::{Ending, Reply, Standing};

/// The completion of a task that a way ahead begins with.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tried {
    /// Node with an open task.
    pub node: String,
    /// Decision to assume.
    pub decision: Option<String>,
    /// Variables to assume.
    pub variables: Variables,
    /// True if something is hidden from whoever asks, perhaps by a caller or an older version. Then
    /// checks read only these variables.
    pub sees_less: bool,
}

/// A way ahead.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Way {
    /// The immediate result of completing the named task, and the person in whose name it would be
    /// completed: its assignee, else its first candidate.
    pub tried: Option<(String, Reply)>,
    /// Nodes that would open or be passed after everything that is open now, in order.
    pub steps: Vec<WayStep>,
    /// Ids of the lines that would be taken, in order.
    pub lines: Vec<String>,
    /// How the instance would finish, or has finished. None if the way stops before.
    pub outcome: Option<Ending>,
    /// What the outcome depends on and nobody knows yet.
    pub doubt: Option<String>,
    /// Nodes after which the way is unknown, and why.
    pub stops: Vec<WayStop>,
    /// Version of the instance at this time.
    pub version: u64,
    /// The variables of the task or start that is tried, with calculated fields.
    pub variables: Variables,
    /// What its form would refuse. The way is worked out without these values.
    pub problems: Vec<FieldProblem>,
    /// The fields of its form that do not appear.
    pub absent: Vec<String>,
    /// The form of the start event, if a start is tried.
    #[serde(default)]
    pub fields: Vec<crate::ShownField>,
}

/// A node on the way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayStep {
    /// Node id.
    pub node: String,
    /// Node name.
    pub name: Option<String>,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// What happens there.
    pub kind: WayKind,
    /// People who would get the work, in order. For a node that is passed, the person who counts as
    /// having decided.
    pub people: Vec<String>,
    /// Groups that it would be offered to.
    pub groups: Vec<String>,
    /// What this node depends on and nobody knows yet. None if it is certain.
    pub doubt: Option<String>,
    /// The lines with a condition that its branch has taken since the step before.
    pub because: Vec<WayReason>,
    /// Each person who would get the work of an absent one, with that one.
    pub stand_ins: Vec<(String, String)>,
    /// How many must approve, if there are several and their votes weigh the same.
    pub needed: Option<u32>,
    /// True if several people decide one after the other.
    pub sequential: bool,
    /// Steps of one round are open at the same time. The first round is 1.
    pub round: u32,
    /// Why no person has to decide it.
    pub passed_by: Option<Automatic>,
}

/// A line whose condition is true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayReason {
    /// Line id.
    pub line: String,
    /// Line name.
    pub name: Option<String>,
    /// Source of its condition.
    pub condition: String,
}

/// What happens at a node on the way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WayKind {
    /// A task of people.
    Task,
    /// A node that is passed without a decision of a person.
    Passed,
    /// A job of a worker.
    Job,
    /// A wait for a time.
    Timer,
    /// A wait for a message, a signal, a condition or the first of several events.
    Event,
    /// A call of another process.
    Call,
}

/// A node after which the way is unknown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayStop {
    /// Node id.
    pub node: String,
    /// Why the way is unknown.
    pub reason: String,
}

/// The way ahead of an instance: after the completion that is tried first, or after everything that
/// is open.
///
/// # Errors
/// The refusal of that completion.
pub fn ahead(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    tried: Option<&Tried>,
    now: Millis,
    limits: &Limits,
) -> Result<Way, Rejection> {
    let mut walk = Walk::new(model, library, instance.clone(), now, limits);
    if let Some(tried) = tried {
        walk.try_out(tried)?;
    }
    walk.on();
    Ok(walk.finish())
}

/// A copy of the instance that goes ahead.
#[derive(Clone)]
struct Walk<'a> {
    model: &'a Model,
    library: &'a dyn Library,
    limits: &'a Limits,
    now: Millis,
    state: Instance,
    /// What nobody knows yet, for each branch that depends on it.
    doubts: BTreeMap<LocalId, String>,
    deciders: people_doubt::Deciders,
    /// Activities where the way stops.
    stopped: BTreeSet<LocalId>,
    /// How often it has tried to go past an open place.
    commands: usize,
    reasons: rounds::Reasons,
    /// The present wave, and the first id that was given out in it.
    wave: u32,
    wave_from: LocalId,
    /// One for each step of the way.
    marks: Vec<rounds::Mark>,
    way: Way,
    /// Set in a trial.
    record: Option<record::Record>,
}

impl<'a> Walk<'a> {
    fn new(
        model: &'a Model,
        library: &'a dyn Library,
        state: Instance,
        now: Millis,
        limits: &'a Limits,
    ) -> Self {
        Self {
            model,
            library,
            limits,
            now,
            doubts: BTreeMap::new(),
            deciders: people_doubt::Deciders::default(),
            stopped: BTreeSet::new(),
            commands: 0,
            reasons: rounds::Reasons::default(),
            wave: 0,
            wave_from: LocalId(0),
            marks: Vec::new(),
            way: Way { version: state.version(), ..Way::default() },
            state,
            record: None,
        }
    }

    /// Tries out the completion that the caller asks about.
    fn try_out(&mut self, tried: &Tried) -> Result<(), Rejection> {
        let found = self.holder(&tried.node);
        // Without an open task, the step itself gives the reason.
        let (task, operator) = found.unwrap_or_else(|| {
            let nobody = Operator { user: next::NOBODY.to_owned(), groups: Vec::new() };
            (TaskRef::Node(tried.node.clone()), nobody)
        });
        let user = operator.user.clone();
        // Whoever sees the instance may ask, so no check reads what any node hides.
        let model = self.model;
        let rules = model.definition().find(&tried.node).map(|it| fields_of(model, it));
        let is_sent = |name: &str| {
            rules.is_some_and(|it| columns::is_sent(model, it, &tried.variables, name))
        };
        let is_secret = |name: &str| (tried.sees_less || model.hides(name)) && !is_sent(name);
        let variables = self.sound(&task, &tried.variables, &is_secret);
        if let TaskRef::Task(item) = task {
            self.reach(item);
            let mut measured = variables.clone();
            measure(model, self.library, &self.state.variables(), &mut measured);
            self.way.variables =
                visible_with(model, &self.state, item, &measured).unwrap_or_default();
            self.way.absent = absent_with(model, &self.state, item, &measured).unwrap_or_default();
        }
        let command = next::completion(task, operator, tried.decision.clone(), variables);
        let before = self.state.clone();
        let done = self.carry_out(&command, None)?;
        self.way.tried =
            Some((user, Reply::of(self.model, &before, &done, true, crate::View::Full)));
        Ok(())
    }

    /// The first open work item of a node, and a person who may complete it.
    fn holder(&self, node: &str) -> Option<(TaskRef, Operator)> {
        let element = self.model.definition().find(node)?;
        let here = self.state.activities().iter().filter(|(_, it)| it.element == element);
        let (item, data) = here.into_iter().find_map(|(task, _)| {
            let (item, found) = self.state.task(*task)?.open_items().next()?;
            Some((item, &found.data))
        })?;
        Some((TaskRef::Task(item), operator_of(data)))
    }

    /// Goes on until nothing more can be assumed.
    fn on(&mut self) {
        while self.commands < self.limits.ahead_commands_max {
            if self.state.status() == Status::Finished {
                self.way.outcome = Standing::of(self.model, &self.state).outcome;
                return;
            }
            let Some(open) = self.next() else {
                if self.way.stops.is_empty() {
                    self.stop_at_joins();
                    self.stop_at_last_check();
                }
                return;
            };
            self.reach(open);
            self.pass(open);
        }
        if let Some(open) = self.next() {
            let max = self.limits.ahead_commands_max;
            self.stop(open, ReasonKind::Stopped, format!("the way has more than {max} steps"));
        }
    }

    /// Goes past one open place, or stops the way there.
    fn pass(&mut self, open: LocalId) {
        self.commands += 1;
        if self.rounds(open) > self.limits.ahead_rounds_max {
            let max = self.limits.ahead_rounds_max;
            self.stop(
                open,
                ReasonKind::Circle,
                format!("the way comes here more than {max} times"),
            );
            return;
        }
        match self.pretend(open) {
            Ok((command, doubt)) => {
                let branch = self.state.activity(open).map(|activity| activity.branch);
                let known = branch.and_then(|branch| self.doubts.get(&branch).cloned());
                if let Err(refusal) = self.carry_out(&command, known.or(doubt)) {
                    self.stop(open, ReasonKind::Stopped, refusal.to_string());
                }
            }
            Err(reason) => self.stop(open, ReasonKind::Stopped, reason),
        }
    }

    fn carry_out(&mut self, command: &Command, doubt: Option<String>) -> Result<Step, Rejection> {
        let ignores_rules = self.record.is_none();
        let terms = Terms { calls_nobody: true, ignores_rules, ..Terms::default() };
        let decided = step_with(
            self.model,
            self.library,
            &self.state,
            command,
            self.now,
            self.limits,
            &terms,
        )?;
        self.note_deciders(command, &decided.after);
        self.note(&decided, doubt);
        Ok(decided)
    }

    fn stop(&mut self, open: LocalId, kind: ReasonKind, reason: String) {
        self.stopped.insert(open);
        let Some(element) = self.state.activity(open).map(|it| it.element) else { return };
        let node = self.model.definition().element(element);
        // An incident has told its reason already.
        if self.state.incidents().values().all(|it| it.activity != Some(open)) {
            self.tell(Reason::at(node, kind, &reason));
        }
        self.way.stops.push(WayStop { node: node.id.clone(), reason });
    }
}

/// A person who may complete a work item. For a group, no particular person is meant.
fn operator_of(data: &TaskData) -> Operator {
    let user = data.assignee.as_ref().or(data.candidate_users.first());
    let user = user.cloned().unwrap_or_else(|| next::NOBODY.to_owned());
    Operator { user, groups: data.candidate_groups.clone() }
}
