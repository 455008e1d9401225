//! Adds the results of one step to the way.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::next::is_nobody;
use super::rounds::Mark;
use super::{Walk, WayKind, WayStep};
use crate::approval::{rules_of, vote};
use crate::event::{
    CallEvent, Event, InstanceEvent, JobEvent, RouteDecided, TaskEvent, TokenEvent, WaitEvent,
};
use crate::instance::ItemState;
use crate::key::LocalId;
use crate::people::{reasons, resolver_in};
use crate::step::Step;

impl Walk<'_> {
    /// Adds the nodes and lines of a step, and the doubts of each branch that moved in it.
    pub(super) fn note(&mut self, step: &Step, doubt: Option<String>) {
        let mut doubt = doubt;
        for event in &step.events {
            self.record_before(event);
            let own = self.people_doubt(event);
            self.state.apply(event);
            self.record_after(event);
            match event {
                Event::Token(event) => {
                    self.note_move(event, &mut doubt);
                    self.note_reason(event);
                }
                // Earlier approvals may decide a task as soon as it has opened.
                Event::Task(TaskEvent::Decided(decided)) if decided.task >= step.next_id_before => {
                    let at = self.marks.iter().rposition(|it| it.activity == Some(decided.task));
                    at.into_iter()
                        .for_each(|at| self.way.steps[at].passed_by.clone_from(&decided.automatic));
                }
                Event::Instance(InstanceEvent::Finished(_)) => {
                    self.way.doubt = doubt.clone().or_else(|| self.doubts.values().next().cloned());
                }
                _ => {}
            }
            self.note_place(event, doubt.as_ref().or(own.as_ref()));
        }
    }

    fn note_move(&mut self, event: &TokenEvent, doubt: &mut Option<String>) {
        match event {
            TokenEvent::Joined(joined) => {
                let joined = joined.branches.iter().find_map(|branch| self.doubts.get(branch));
                *doubt = doubt.take().or_else(|| joined.cloned());
            }
            TokenEvent::Decided(route) => {
                *doubt = doubt.take().or_else(|| self.unset(route));
            }
            TokenEvent::RegionOpened(opened) => {
                opened.branches.iter().for_each(|branch| self.doubt_of(*branch, doubt));
            }
            TokenEvent::BranchOpened(opened) => self.doubt_of(opened.branch, doubt),
            TokenEvent::Arrived(reached) => self.doubt_of(reached.branch, doubt),
            TokenEvent::Entered(entered) => self.doubt_of(entered.branch, doubt),
            TokenEvent::FlowTaken(taken) => {
                self.way.lines.push(self.model.definition().flow(taken.flow).id.clone());
            }
            _ => {}
        }
    }

    fn doubt_of(&mut self, branch: LocalId, doubt: &Option<String>) {
        match doubt {
            Some(doubt) => self.doubts.insert(branch, doubt.clone()),
            None => self.doubts.remove(&branch),
        };
    }

    /// Adds the node that a fact opens or passes, if it does.
    fn note_place(&mut self, event: &Event, doubt: Option<&String>) {
        let Some((kind, branch, element, activity)) = place(event) else { return };
        let found = self.model.definition().element(element);
        let mut step = WayStep {
            node: found.id.clone(),
            name: found.name.clone(),
            visit: self.state.visits(element),
            kind,
            people: Vec::new(),
            groups: Vec::new(),
            doubt: doubt.cloned(),
            because: self.take_reasons(branch),
            stand_ins: Vec::new(),
            needed: None,
            sequential: false,
            round: 0,
            passed_by: None,
        };
        match event {
            Event::Task(TaskEvent::Opened(opened)) => step = self.with_people(step, opened.task),
            Event::Task(TaskEvent::NodePassed(passed)) => {
                step.people.extend(passed.by.iter().filter(|it| !is_nobody(it)).cloned());
                step.passed_by = Some(passed.automatic.clone());
            }
            _ => {}
        }
        self.way.steps.push(step);
        self.marks.push(Mark { activity, wave: self.wave });
    }

    /// Says who has not decided a task yet, and how they decide. Another activity has no people.
    pub(super) fn with_people(&self, step: WayStep, id: LocalId) -> WayStep {
        let (Some(activity), Some(task)) = (self.state.activity(id), self.state.task(id)) else {
            return step;
        };
        let rules = rules_of(self.model, activity);
        let mut step = WayStep {
            people: Vec::new(),
            groups: Vec::new(),
            stand_ins: Vec::new(),
            needed: vote::approvals_needed(rules, task),
            sequential: rules.sequential && task.units.len() > 1,
            ..step
        };
        for item in task.items.values().filter(|it| !matches!(it.state, ItemState::Decided { .. }))
        {
            step.people
                .extend(item.data.assignee.iter().chain(&item.data.candidate_users).cloned());
            let stand_in = reasons::stand_in(item);
            step.stand_ins.extend(stand_in.map(|(by, of)| (by.to_owned(), of.to_owned())));
            for group in &item.data.candidate_groups {
                if !step.groups.contains(group) {
                    step.groups.push(group.clone());
                }
            }
        }
        let known = step.people.len();
        step.people.retain(|person| !is_nobody(person));
        if step.people.len() < known {
            let doubt = "somebody of a group has it who acts before";
            step.doubt.get_or_insert_with(|| doubt.to_owned());
        }
        step
    }

    /// The doubt if a gateway read a variable without a value, because it may get one before.
    fn unset(&self, route: &RouteDecided) -> Option<String> {
        let source = self.model.definition().element(route.element);
        // An exclusive gateway does not read the conditions after the first true one.
        let last = match source.kind {
            ElementKind::ExclusiveGateway => {
                route.flows.first().filter(|flow| Some(**flow) != source.default_flow)
            }
            _ => None,
        };
        let read = source.outgoing.iter().filter(|flow| last.is_none_or(|last| *flow <= last));
        for flow in read {
            let condition = self.model.definition().flow(*flow).condition.as_ref();
            let Some(program) = condition.map(|condition| self.model.program(condition)) else {
                continue;
            };
            let value = |name: &str| -> Option<Value> {
                route.inputs.get(name).or_else(|| self.state.variable(route.branch, name)).cloned()
            };
            let meant = program.among(&value, &expr::Limits::default());
            for name in meant.as_ref().unwrap_or(program).names() {
                if matches!(value(name), None | Some(Value::Null)) {
                    return Some(format!("{} reads {name}, which has no value yet", source.id));
                }
            }
        }
        None
    }
}

/// What a fact opens or passes: its kind, its branch, its node, and the activity that waits there.
fn place(event: &Event) -> Option<(WayKind, LocalId, ElementIndex, Option<LocalId>)> {
    let (kind, branch, element, activity) = match event {
        Event::Task(TaskEvent::NodePassed(it)) => {
            return Some((WayKind::Passed, it.branch, it.element, None));
        }
        Event::Task(TaskEvent::Opened(it)) => (WayKind::Task, it.branch, it.element, it.task),
        Event::Job(JobEvent::Created(it))
            if it.handler.is_none()
                && it.continues.is_none()
                && resolver_in(&it.job_type).is_none() =>
        {
            (WayKind::Job, it.branch, it.element, it.job)
        }
        Event::Wait(WaitEvent::TimerArmed(it)) if it.host.is_none() => {
            (WayKind::Timer, it.branch, it.element, it.timer)
        }
        Event::Wait(WaitEvent::SubscriptionOpened(it)) if it.host.is_none() => {
            (WayKind::Event, it.branch, it.element, it.subscription)
        }
        Event::Wait(WaitEvent::GateOpened(it)) => {
            (WayKind::Event, it.branch, it.element, it.activity)
        }
        Event::Call(CallEvent::Opened(it)) => (WayKind::Call, it.branch, it.element, it.activity),
        _ => return None,
    };
    Some((kind, branch, element, Some(activity)))
}
