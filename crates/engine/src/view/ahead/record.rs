//! What a trial notes beside the way: reasons, results of tables, and who is asked where.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, FlowIndex};
use expr::Value;
use serde::{Deserialize, Serialize};

use super::Walk;
use crate::command::Variables;
use crate::data::evaluate;
use crate::event::{
    ActivityEvent, Automatic, Event, IncidentCode, IncidentEvent, IncidentRaised, ItemChange,
    NodePassed, RouteDecided, TaskEvent, TokenEvent,
};
use crate::flow::reason::{Reason, ReasonKind};
use crate::flow::route;
use crate::key::LocalId;
use crate::people::{participants, reasons};

/// What a decision table gave.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TableResult {
    /// Node id.
    pub node: String,
    /// Id of the decision.
    pub decision: String,
    /// The result.
    pub result: Value,
    /// True if it is on the way ahead.
    pub is_ahead: bool,
}

/// The notes of a trial.
#[derive(Clone, Default)]
pub(super) struct Record {
    /// True once the moves are made.
    pub(super) is_ahead: bool,
    /// The facts of the moves, if somebody wants them.
    pub(super) facts: Option<Vec<Event>>,
    pub(super) reasons: Vec<Reason>,
    pub(super) tables: Vec<TableResult>,
    /// The nodes that were reached, each with the people who were meant there.
    pub(super) reached: BTreeMap<ElementIndex, BTreeSet<String>>,
    /// The nodes where somebody stood in, each with that person.
    pub(super) stand_ins: BTreeSet<(ElementIndex, String)>,
}

impl Walk<'_> {
    /// Adds a reason to a trial. It replaces the same reason of an earlier visit.
    pub(super) fn tell(&mut self, reason: Reason) {
        let Some(record) = &mut self.record else { return };
        let new = Reason { is_ahead: record.is_ahead, ..reason };
        record.reasons.retain(|it| {
            (it.kind, &it.node, &it.person, &it.detail, it.is_ahead)
                != (new.kind, &new.node, &new.person, &new.detail, new.is_ahead)
        });
        record.reasons.push(new);
    }

    /// Notes why a node gets its people. The state is still the one in which they were found.
    pub(super) fn record_before(&mut self, event: &Event) {
        let (branch, element) = match event {
            _ if self.record.is_none() => return,
            Event::Task(TaskEvent::Opened(it)) => (it.branch, it.element),
            Event::Task(TaskEvent::NodePassed(it)) => (it.branch, it.element),
            _ => return,
        };
        let ctx = self.ctx();
        let node = ctx.element(element);
        let ElementKind::UserTask(task) = &node.kind else { return };
        // After a return, the people of the earlier visit are asked again.
        if self.state.branch(branch).readmission.as_ref().is_some_and(|it| it.vote.is_some()) {
            return;
        }
        let Ok(found) = participants(&ctx, branch, element, task.rules()) else { return };
        reasons::of_rules(&ctx, node, task.rules(), &found)
            .into_iter()
            .for_each(|it| self.tell(it));
    }

    /// Notes a fact that has been applied.
    pub(super) fn record_after(&mut self, event: &Event) {
        let (file, Some(record)) = (self.model.definition(), &mut self.record) else { return };
        if let Some(facts) = &mut record.facts {
            facts.push(event.clone());
        }
        match event {
            Event::Token(TokenEvent::Entered(it))
                if !matches!(file.element(it.element).kind, ElementKind::UserTask(_)) =>
            {
                record.reached.entry(it.element).or_default();
            }
            Event::Activity(ActivityEvent::DecisionEvaluated(it)) => {
                let (node, is_ahead) = (file.element(it.element).id.clone(), record.is_ahead);
                record.tables.retain(|old| (&old.node, old.is_ahead) != (&node, is_ahead));
                let (decision, result) = (it.decision.clone(), it.result.clone());
                record.tables.push(TableResult { node, decision, result, is_ahead });
            }
            Event::Token(TokenEvent::Decided(it)) => self.record_route(it),
            Event::Task(TaskEvent::Opened(it)) => {
                it.items.iter().for_each(|item| self.record_item(item.id));
            }
            Event::Task(TaskEvent::ItemChanged(it))
                if matches!(it.change, ItemChange::Assigned(_)) =>
            {
                self.record_item(it.item);
            }
            Event::Task(TaskEvent::NodePassed(it)) => self.record_passed(it),
            Event::Incident(IncidentEvent::Raised(it)) => self.record_incident(it),
            _ => {}
        }
    }

    fn record_item(&mut self, id: LocalId) {
        let ctx = self.ctx();
        let Some((task, item)) = ctx.state().item(id) else { return };
        let Some(element) = ctx.state().activity(task).map(|it| it.element) else { return };
        let node = ctx.element(element);
        if let ElementKind::UserTask(task) = &node.kind {
            reasons::of_item(&ctx, node, task, item).into_iter().for_each(|it| self.tell(it));
        }
        let people = self.people_of(id);
        let Some(record) = &mut self.record else { return };
        let meant = record.reached.entry(element).or_default();
        match reasons::stand_in(item) {
            Some((person, absent)) => {
                meant.insert(absent.to_owned());
                record.stand_ins.insert((element, person.to_owned()));
            }
            None => meant.extend(people),
        }
    }

    fn record_passed(&mut self, passed: &NodePassed) {
        if let (Some(record), Some(by)) = (&mut self.record, &passed.by) {
            record.reached.entry(passed.element).or_default().insert(by.clone());
        }
        let ctx = self.ctx();
        let node = ctx.element(passed.element);
        let own = match &node.kind {
            ElementKind::UserTask(task) => task.rules().auto_skip.as_ref(),
            _ => None,
        };
        let condition = own.or(node.extras().skip.as_ref());
        let (Automatic::Skipped, Some(condition)) = (&passed.automatic, condition) else { return };
        let read = |name: &std::sync::Arc<str>| {
            Some((name.clone(), evaluate::read(&ctx, passed.branch, name)?))
        };
        let values: Variables = self.model.read_by(condition).filter_map(read).collect();
        let words = format!("it is skipped, because {} is true{}", condition.source, told(&values));
        let reason = Reason::at(node, ReasonKind::Skipped, &words).with(&condition.source);
        self.tell(Reason { values, ..reason });
    }

    /// Notes the lines that a node takes, and those that it leaves though their conditions are true.
    fn record_route(&mut self, decided: &RouteDecided) {
        let ctx = self.ctx();
        let node = ctx.element(decided.element);
        if let Some(Record { reasons, is_ahead, .. }) = &mut self.record {
            let is_of_line = |kind| matches!(kind, ReasonKind::Taken | ReasonKind::NotTaken);
            reasons.retain(|it| {
                !(is_of_line(it.kind) && it.node == node.id && it.is_ahead == *is_ahead)
            });
        }
        for flow in &node.outgoing {
            let (mut values, none) = (Variables::new(), Variables::new());
            let is_true =
                route::is_open(&ctx, decided.branch, *flow, &none, &mut values) == Ok(true);
            let line = ctx.model.definition().flow(*flow);
            let (is_default, name) = (node.default_flow == Some(*flow), self.line_label(*flow));
            let (kind, words) = match (decided.flows.contains(flow), line.condition.is_some()) {
                (true, _) if is_default => {
                    values.clone_from(&decided.inputs);
                    (ReasonKind::Taken, "no condition is true, so the default is taken".to_owned())
                }
                (true, true) => (ReasonKind::Taken, format!("\"{name}\" is true")),
                (false, true) if is_true && !is_default => {
                    let words = format!("\"{name}\" is true too, but only the first way is taken");
                    (ReasonKind::NotTaken, words)
                }
                _ => continue,
            };
            let reason = Reason::at(node, kind, &(words + &told(&values))).with(&line.id);
            self.tell(Reason { values, ..reason });
        }
    }

    fn line_label(&self, flow: FlowIndex) -> String {
        let line = self.model.definition().flow(flow);
        let condition = || line.condition.as_ref().map(|it| it.source.clone());
        line.name.clone().or_else(condition).unwrap_or_default()
    }

    fn record_incident(&mut self, raised: &IncidentRaised) {
        let IncidentRaised { element, branch, code, message, .. } = raised;
        let ctx = self.ctx();
        let node = ctx.element(*element);
        self.tell(match (code, &node.kind) {
            (IncidentCode::NoParticipant, ElementKind::UserTask(task)) => {
                reasons::of_nobody(&ctx, *branch, *element, task.rules(), message)
            }
            (IncidentCode::TooMuchWork, _) => Reason::at(node, ReasonKind::Circle, message),
            _ => Reason::at(node, ReasonKind::Stopped, message).with(code.as_str()),
        });
    }
}

/// The plain values among those that a condition has read, for the end of a sentence.
fn told(values: &Variables) -> String {
    let plain = values.iter().filter(|(_, it)| !matches!(it, Value::List(_) | Value::Context(_)));
    let all: Vec<String> = plain.map(|(name, it)| format!("{name} is {}", it.to_json())).collect();
    if all.is_empty() { String::new() } else { format!(" ({})", all.join(", ")) }
}
