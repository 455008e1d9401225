//! Replays an instance with an interpreter of its own, and compares each step with the trace.
//!
//! It takes from the trace only what came from outside: decisions, returns, finished jobs and fired
//! timers. What must follow, it works out from the model. It must never use the engine. It knows the
//! elements of the tests' models, and says so if it meets another one.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{
    Definition, Element, ElementIndex, ElementKind, FlowIndex, Mode, Text, Threshold, Timer,
    Trigger, Who,
};

use crate::checker::{Violation, violation};
use crate::replicas::{Fact, View};

const RULE: &str = "replay";
const FINISHED: &str = "process.finished";

/// The first step of an instance that differs from the model.
pub(super) fn check(key: i64, view: &View, model: &Definition) -> Option<Violation> {
    let mut replay = Replay {
        model,
        open: BTreeMap::new(),
        arrived: BTreeSet::new(),
        owed: Vec::new(),
        decision: String::new(),
        previous: None,
        outcome: None,
    };
    let facts = view.facts.iter().try_for_each(|fact| {
        replay
            .take(fact)
            .map_err(|it| violation(it.rule, format!("fact {}: {}", fact.sequence, it.what)))
    });
    let found = facts.and_then(|()| replay.compare(view)).err()?;
    Some(violation(found.rule, format!("instance {key}: {}", found.what)))
}

struct Replay<'a> {
    model: &'a Definition,
    /// The tasks, jobs and timers that hold a token.
    open: BTreeMap<ElementIndex, Open>,
    /// Lines whose token waits at a join.
    arrived: BTreeSet<FlowIndex>,
    /// Facts that must come before anything else happens: their kinds and places.
    owed: Vec<(&'static str, ElementIndex)>,
    /// The newest decision of a task.
    decision: String,
    /// The task that was completed last. A return leads there.
    previous: Option<ElementIndex>,
    outcome: Option<&'a str>,
}

struct Open {
    since_ms: i64,
    /// Who has voted, and whether for it.
    votes: BTreeMap<String, bool>,
}

type Checked<T = ()> = Result<T, Violation>;

fn need(is_true: bool, otherwise: impl FnOnce() -> String) -> Checked {
    if is_true { Ok(()) } else { Err(violation(RULE, otherwise())) }
}

impl<'a> Replay<'a> {
    fn take(&mut self, fact: &Fact) -> Checked {
        if fact.kind == "process.started" {
            let start =
                self.model.start_by_key().ok_or_else(|| unknown("a model without a start"))?;
            return self.enter(start);
        }
        let Some(at) = fact.node.as_deref().and_then(|node| self.model.find(node)) else {
            return Ok(());
        };
        let decision = fact.decision.clone().unwrap_or_else(|| "approve".to_owned());
        match fact.kind.as_str() {
            "task.opened" | "job.opened" | "timer.armed" => {
                self.open.insert(at, Open { since_ms: fact.at_ms, votes: BTreeMap::new() });
                self.pay(fact, at)
            }
            FINISHED => self.pay(fact, at),
            "task.decided" => self.count(at, fact, decision != "reject"),
            "task.completed" => {
                if quorum(self.element(at))?.is_some() {
                    self.pay(fact, at)?;
                    need(decision == self.decision, || format!("the votes say {}", self.decision))?;
                }
                self.close(at)?;
                (self.decision, self.previous) = (decision, Some(at));
                self.leave(at)
            }
            "task.returned" => {
                self.close(at)?;
                let to = fact.to.as_deref().and_then(|to| self.model.find(to));
                let target = to.filter(|_| to == self.previous);
                self.enter(target.ok_or_else(|| violation(RULE, "the return has another target"))?)
            }
            "job.completed" => self.close(at).and_then(|_| self.leave(at)),
            "timer.fired" => {
                let early_ms = self.close(at)?.since_ms + wait_ms(self.element(at))? - fact.at_ms;
                if early_ms > 0 {
                    return Err(violation(
                        "never-early",
                        format!("a timer is {early_ms} ms early"),
                    ));
                }
                self.leave(at)
            }
            _ => Ok(()),
        }
    }

    /// A token comes to an element.
    fn enter(&mut self, at: ElementIndex) -> Checked {
        let element = self.element(at);
        let kind = match &element.kind {
            ElementKind::StartEvent(_) | ElementKind::ExclusiveGateway => return self.leave(at),
            ElementKind::ParallelGateway => {
                if !element.incoming.iter().all(|line| self.arrived.contains(line)) {
                    return Ok(());
                }
                self.arrived.retain(|line| !element.incoming.contains(line));
                return self.leave(at);
            }
            ElementKind::UserTask(_) => "task.opened",
            ElementKind::ServiceTask(_) => "job.opened",
            ElementKind::CatchEvent(_) => "timer.armed",
            ElementKind::EndEvent(end) => {
                self.outcome = Some(&end.outcome);
                FINISHED
            }
            _ => return Err(unknown(&element.id)),
        };
        self.owed.push((kind, at));
        Ok(())
    }

    /// A token leaves an element: along the line that fits the decision, or along all lines.
    fn leave(&mut self, at: ElementIndex) -> Checked {
        let element = self.element(at);
        let mut lines = element.outgoing.clone();
        if element.kind == ElementKind::ExclusiveGateway {
            let wanted = format!("decision = \"{}\"", self.decision);
            let condition = |line: &FlowIndex| self.model.flow(*line).condition.as_ref();
            lines.retain(|line| condition(line).is_some_and(|it| it.source.ends_with(&wanted)));
            lines = lines.first().copied().or(element.default_flow).into_iter().collect();
        }
        for line in lines {
            let target = self.model.flow(line).target;
            if self.element(target).kind == ElementKind::ParallelGateway {
                self.arrived.insert(line);
            }
            self.enter(target)?;
        }
        Ok(())
    }

    /// Counts a vote. The task must complete as soon as the further votes can change nothing.
    fn count(&mut self, at: ElementIndex, fact: &Fact, is_for: bool) -> Checked {
        let mut open = self.close(at)?;
        let voter = fact.operator.clone().unwrap_or_default();
        need(open.votes.insert(voter.clone(), is_for).is_none(), || {
            format!("{voter} votes twice")
        })?;
        if let Some((needed, voters)) = quorum(self.element(at))? {
            let approvals = open.votes.values().filter(|is_for| **is_for).count();
            let missing = voters.saturating_sub(open.votes.len());
            if approvals >= needed || approvals + missing < needed {
                self.decision = if approvals >= needed { "approve" } else { "reject" }.to_owned();
                self.owed.push(("task.completed", at));
            }
        }
        self.open.insert(at, open);
        Ok(())
    }

    /// Takes the token from a place at which something happens.
    fn close(&mut self, at: ElementIndex) -> Checked<Open> {
        need(self.owed.is_empty(), || format!("{} must come first", self.debts()))?;
        let node = &self.element(at).id;
        self.open.remove(&at).ok_or_else(|| violation(RULE, format!("{node} has no token")))
    }

    /// Ticks off a fact that the model asks for.
    fn pay(&mut self, fact: &Fact, at: ElementIndex) -> Checked {
        let found = self.owed.iter().position(|it| *it == (fact.kind.as_str(), at));
        let what = || format!("the model has no {} at {} now", fact.kind, self.element(at).id);
        self.owed.remove(found.ok_or_else(|| violation(RULE, what()))?);
        Ok(())
    }

    /// Compares the end of the replay with where the instance says that it stands.
    fn compare(&self, view: &View) -> Checked {
        // Handlers are asked before the end, so the end may come in a later step.
        let is_ending = matches!(self.owed[..], [(FINISHED, _)]);
        need(self.owed.is_empty() || is_ending, || format!("{} never came", self.debts()))?;
        let outcome = self.outcome.filter(|_| !is_ending);
        need(outcome == view.outcome.as_deref(), || format!("the outcome must be {outcome:?}"))?;
        let open: BTreeSet<&str> = self.open.keys().map(|at| &*self.element(*at).id).collect();
        let waits = view.waits.iter().filter(|it| matches!(&*it.kind, "task" | "job" | "timer"));
        let waits: BTreeSet<&str> = waits.map(|wait| &*wait.node).collect();
        need(open == waits, || format!("it must wait at {open:?}, and waits at {waits:?}"))
    }

    fn debts(&self) -> String {
        let debts =
            self.owed.iter().map(|(kind, at)| format!("{kind} at {}", self.element(*at).id));
        debts.collect::<Vec<_>>().join(" and ")
    }

    fn element(&self, at: ElementIndex) -> &'a Element {
        self.model.element(at)
    }
}

/// How many approvals a vote needs, and how many people have a vote. None if one person decides.
fn quorum(element: &Element) -> Checked<Option<(usize, usize)>> {
    let ElementKind::UserTask(task) = &element.kind else { return Err(unknown(&element.id)) };
    let rules = task.rules();
    match (&rules.mode, &rules.participants[..]) {
        (Mode::Any, _) => Ok(None),
        (Mode::Vote { pass_at: Threshold::Count(needed), reject_at: None }, [all]) => {
            let Who::Users(voters) = &all.who else { return Err(unknown(&element.id)) };
            Ok(Some((*needed as usize, voters.len())))
        }
        _ => Err(unknown(&element.id)),
    }
}

/// How long a timer waits.
fn wait_ms(element: &Element) -> Checked<i64> {
    if let ElementKind::CatchEvent(catch) = &element.kind
        && let [Trigger::Timer(Timer::Duration(Text::Literal(text)))] = &catch.triggers[..]
        && let Ok(wait) = text.parse::<jiff::SignedDuration>()
    {
        return Ok(wait.as_millis() as i64);
    }
    Err(unknown(&element.id))
}

fn unknown(what: &str) -> Violation {
    violation(RULE, format!("the interpreter does not know {what}"))
}

#[cfg(test)]
mod tests;
