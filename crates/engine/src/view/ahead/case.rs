//! A case: a trial that is kept, with what is expected of it.
//!
//! Only what it expects can make it fail. So a new step, another holder or a new required field does no
//! harm: everybody approves until the node of the next move is open, and nobody has to enter anything.

use bpmn::ElementKind;
use serde::{Deserialize, Serialize};

use super::moves::{MoveKind, TrialMove};
use super::next::is_nobody;
use super::record::Record;
use super::{TriedStart, Walk};
use crate::command::DefinitionRef;
use crate::flow::reason::{Reason, ReasonKind};
use crate::instance::ItemState;
use crate::key::{LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;
use crate::view::standing::Ending;

/// A case.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Case {
    /// Its start.
    pub start: TriedStart,
    /// Its moves. After them, everybody approves.
    pub moves: Vec<TrialMove>,
    /// What must be true at its end.
    pub expect: Expectation,
}

/// What must be true at the end of a case.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Expectation {
    /// Code of the outcome.
    pub outcome: Option<String>,
    /// Nodes that are reached, each with people who are asked there.
    pub reached: Vec<(String, Vec<String>)>,
    /// Nodes that are not reached.
    pub not_reached: Vec<String>,
}

/// What became of a case. It holds if it has no failure.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct CaseResult {
    /// What is not as expected.
    pub failures: Vec<CaseFailure>,
    /// What somebody should look at.
    pub warnings: Vec<Reason>,
    /// How it finished.
    pub outcome: Option<Ending>,
    /// All that it could expect now.
    pub found: Expectation,
}

/// Something that is not as a case expects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseFailure {
    /// `refused`, `no_end`, `outcome`, `not_reached`, `reached` or `not_asked`.
    pub kind: String,
    /// Node id.
    pub node: Option<String>,
    /// The outcome or the person that was expected, or the code of the refusal.
    pub detail: Option<String>,
    /// The same in a sentence.
    pub message: String,
}

fn failure(kind: &str, node: Option<&str>, detail: Option<&str>, message: String) -> CaseFailure {
    let (node, detail) = (node.map(str::to_owned), detail.map(str::to_owned));
    CaseFailure { kind: kind.to_owned(), node, detail, message }
}

/// Runs a case to its end.
#[must_use]
pub fn run_case(
    (model, definition): (&Model, DefinitionRef),
    library: &dyn Library,
    case: &Case,
    now: Millis,
    limits: &Limits,
) -> CaseResult {
    let record = Some(Record::default());
    let mut walk = match Walk::begin((model, definition), library, &case.start, now, limits, record)
    {
        Ok(walk) => walk,
        Err(refusal) => {
            let message = format!("the start is refused: {refusal}");
            let failures = vec![failure("refused", None, Some(refusal.code()), message)];
            return CaseResult { failures, ..CaseResult::default() };
        }
    };
    let problems = std::mem::take(&mut walk.way.problems);
    walk.leave_out_all(walk.start_node(), &problems);
    let refused = walk.state.has_started().then(|| walk.play(&case.moves).err()).flatten();
    let failures = refused.map_or_else(|| walk.compare(&case.expect), |it| vec![it]);
    let found = found(&walk);
    let mut warnings = walk.record.unwrap_or_default().reasons;
    warnings.retain(|it| it.kind.is_warning());
    CaseResult { failures, warnings, outcome: walk.way.outcome, found }
}

/// All that is true of the steps of a walk that is over. Gateways, starts and ends are no steps.
pub(super) fn found(walk: &Walk<'_>) -> Expectation {
    let outcome = walk.way.outcome.as_ref().map(|it| it.code.clone());
    let mut found = Expectation { outcome, ..Expectation::default() };
    for (element, node) in walk.model.definition().indexed() {
        let is_no_step = matches!(
            node.kind,
            ElementKind::StartEvent(_)
                | ElementKind::EndEvent(_)
                | ElementKind::ExclusiveGateway
                | ElementKind::InclusiveGateway
                | ElementKind::ParallelGateway
                | ElementKind::ComplexGateway { .. }
                | ElementKind::EventBasedGateway { .. }
        );
        match walk.record.as_ref().and_then(|it| it.reached.get(&element)) {
            _ if is_no_step => {}
            Some(people) => {
                let known = people.iter().filter(|it| !is_nobody(it));
                found.reached.push((node.id.clone(), known.cloned().collect()));
            }
            None => found.not_reached.push(node.id.clone()),
        }
    }
    found
}

impl Walk<'_> {
    /// Makes the moves of a case, and goes on to its end.
    fn play(&mut self, moves: &[TrialMove]) -> Result<(), CaseFailure> {
        self.settle();
        for (at, it) in moves.iter().enumerate() {
            self.play_one(it, &moves[at + 1..]).map_err(|refusal| {
                let node = it.node.as_deref();
                let name = self.label_of(node.unwrap_or_default());
                let message = format!("{name}: move {} is refused: {refusal}", at + 1);
                failure("refused", node, Some(refusal.code()), message)
            })?;
        }
        self.on();
        Ok(())
    }

    fn play_one(&mut self, it: &TrialMove, later: &[TrialMove]) -> Result<(), Rejection> {
        let Some(node) = it.node.as_deref() else { return self.make(it, true).map(drop) };
        if it.kind == MoveKind::Withdraw {
            return self.make(it, true).map(drop);
        }
        if self.go_to(node, it, later) {
            let user = self.player(node, it, later);
            return self.make(&TrialMove { user, ..it.clone() }, true).map(drop);
        }
        // Without such a move, the case would test something else.
        let is_plain =
            matches!(it.kind, MoveKind::Approve | MoveKind::AllApprove | MoveKind::Result);
        if !is_plain || it.decision.is_some() {
            return Err(self.not_open(node));
        }
        let message =
            format!("{}: a move is left out, because nothing waits there", self.label_of(node));
        self.tell(Reason {
            person: it.user.clone(),
            ..Reason::new(node, ReasonKind::MoveLeftOut, message)
        });
        Ok(())
    }

    /// Lets everybody approve until a move is possible. If it never is, nothing has changed.
    fn go_to(&mut self, node: &str, it: &TrialMove, later: &[TrialMove]) -> bool {
        let mut before = None;
        while !self.is_ready(node, it) {
            let is_named = |id| later.iter().any(|it| it.node.as_deref() == Some(self.node_of(id)));
            let next =
                self.next_among(|id| self.node_of(id) == node && self.state.task(id).is_some());
            let next = next.or_else(|| self.next_among(|id| !is_named(id))).or_else(|| self.next());
            let Some(open) = next.filter(|_| self.commands < self.limits.ahead_commands_max) else {
                if let Some(before) = before {
                    // The attempt stays counted, so that the limit holds for the whole case.
                    *self = Self { commands: self.commands, ..before };
                }
                return false;
            };
            before.get_or_insert_with(|| self.clone());
            self.pass(open);
        }
        true
    }

    /// True if the node of a move is open, and its person does not wait for their turn.
    fn is_ready(&self, node: &str, it: &TrialMove) -> bool {
        if matches!(it.kind, MoveKind::Result | MoveKind::Error) {
            return self.wait_at(node).is_some();
        }
        if it.kind == MoveKind::Retract {
            let (element, mut all) =
                (self.model.definition().find(node), self.state.decisions().iter());
            return all.any(|it| Some(it.element) == element && it.undone.is_none());
        }
        let tasks = self.activities_at(node).filter_map(|id| self.state.task(id));
        let waits = tasks.flat_map(|task| task.items.values()).any(|item| {
            let is_meant = item.data.assignee == it.user || item.substituted_from == it.user;
            it.user.is_some() && item.state == ItemState::Waiting && is_meant
        });
        !waits && !self.items_at(node).is_empty()
    }

    /// Who makes a move: its person, their stand-in, or somebody who has the work and no later move.
    fn player(&mut self, node: &str, it: &TrialMove, later: &[TrialMove]) -> Option<String> {
        let (meant, items) = (it.user.as_deref()?, self.items_at(node));
        if it.kind == MoveKind::Retract || items.iter().any(|id| self.may_act(*id, meant)) {
            return it.user.clone();
        }
        let stands_in = |id: &&LocalId| {
            self.state.item(**id).is_some_and(|(_, item)| item.substituted_from == it.user)
        };
        if let Some(id) = items.iter().find(stands_in) {
            return Some(self.somebody(*id).user);
        }
        let people: Vec<String> = items.iter().map(|id| self.somebody(*id).user).collect();
        let is_free = |user: &&String| {
            !later.iter().any(|other| other.node == it.node && other.user.as_ref() == Some(*user))
        };
        let user = people.iter().find(is_free).or(people.first())?;
        let message = format!("{}: {user} acts, because {meant} is not asked", self.label_of(node));
        self.tell(Reason::new(node, ReasonKind::OtherPerson, message).about(user).with(meant));
        Some(user.clone())
    }

    /// What is not as expected at the end.
    fn compare(&self, expect: &Expectation) -> Vec<CaseFailure> {
        let Some(ending) = &self.way.outcome else {
            let stop = self.way.stops.first();
            let why =
                stop.map(|it| format!("; it stops at {}: {}", self.label_of(&it.node), it.reason));
            let message = format!("it comes to no end{}", why.unwrap_or_default());
            return vec![failure("no_end", stop.map(|it| it.node.as_str()), None, message)];
        };
        let mut failures = Vec::new();
        if let Some(expected) = expect.outcome.as_deref().filter(|it| *it != ending.code) {
            let message = format!("it ends as {}, not as {expected}", ending.code);
            failures.push(failure("outcome", ending.end_node.as_deref(), Some(expected), message));
        }
        let (file, Some(record)) = (self.model.definition(), &self.record) else { return failures };
        let reached = |node: &str| record.reached.get_key_value(&file.find(node)?);
        for (node, people) in &expect.reached {
            let name = self.label_of(node);
            let Some((element, asked)) = reached(node) else {
                failures.push(failure(
                    "not_reached",
                    Some(node),
                    None,
                    format!("{name} is not reached"),
                ));
                continue;
            };
            for person in people.iter().filter(|it| !asked.contains(*it)) {
                if !record.stand_ins.contains(&(*element, person.clone())) {
                    let message = format!("{name} does not ask {person}");
                    failures.push(failure("not_asked", Some(node), Some(person), message));
                }
            }
        }
        for node in expect.not_reached.iter().filter(|it| reached(it).is_some()) {
            let message = format!("{} is reached, and should not be", self.label_of(node));
            failures.push(failure("reached", Some(node), None, message));
        }
        failures
    }
}
