//! Adds the results of one step to the way.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::next::NOBODY;
use super::{Walk, WayKind, WayStep};
use crate::event::{
    CallEvent, Event, InstanceEvent, JobEvent, RouteDecided, TaskData, TaskEvent, TokenEvent,
    WaitEvent,
};
use crate::key::LocalId;
use crate::people::resolver_in;
use crate::step::Step;

impl Walk<'_> {
    /// Adds the nodes and lines of a step, and the doubts of each branch that moved in it.
    pub(super) fn note(&mut self, step: &Step, doubt: Option<String>) {
        let mut doubt = doubt;
        for event in &step.events {
            self.state.apply(event);
            match event {
                Event::Token(event) => self.note_move(event, &mut doubt),
                Event::Instance(InstanceEvent::Finished(_)) => {
                    self.way.doubt = doubt.clone().or_else(|| self.doubts.values().next().cloned());
                }
                _ => {}
            }
            self.way.steps.extend(self.place(event, &doubt));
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

    /// The node that a fact opens or passes, if it does.
    fn place(&self, event: &Event, doubt: &Option<String>) -> Option<WayStep> {
        let bare = |kind, element: ElementIndex| {
            let found = self.model.definition().element(element);
            WayStep {
                node: found.id.clone(),
                name: found.name.clone(),
                visit: self.state.visits(element),
                kind,
                people: Vec::new(),
                groups: Vec::new(),
                doubt: doubt.clone(),
            }
        };
        match event {
            Event::Task(TaskEvent::Opened(task)) => {
                let data = task.items.iter().map(|new| &new.item.data);
                Some(with_people(bare(WayKind::Task, task.element), data))
            }
            Event::Task(TaskEvent::NodePassed(passed)) => Some(WayStep {
                people: passed.by.iter().cloned().collect(),
                ..bare(WayKind::Passed, passed.element)
            }),
            Event::Job(JobEvent::Created(job)) => {
                let is_own = job.handler.is_none()
                    && job.continues.is_none()
                    && resolver_in(&job.job_type).is_none();
                is_own.then(|| bare(WayKind::Job, job.element))
            }
            Event::Wait(WaitEvent::TimerArmed(timer)) if timer.host.is_none() => {
                Some(bare(WayKind::Timer, timer.element))
            }
            Event::Wait(WaitEvent::SubscriptionOpened(opened)) if opened.host.is_none() => {
                Some(bare(WayKind::Event, opened.element))
            }
            Event::Wait(WaitEvent::GateOpened(gate)) => Some(bare(WayKind::Event, gate.element)),
            Event::Call(CallEvent::Opened(call)) => Some(bare(WayKind::Call, call.element)),
            _ => None,
        }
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

fn with_people<'d>(step: WayStep, data: impl IntoIterator<Item = &'d TaskData>) -> WayStep {
    let mut step = step;
    for data in data {
        step.people.extend(data.assignee.iter().chain(&data.candidate_users).cloned());
        for group in &data.candidate_groups {
            if !step.groups.contains(group) {
                step.groups.push(group.clone());
            }
        }
    }
    let known = step.people.len();
    step.people.retain(|person| person != NOBODY);
    if step.people.len() < known {
        let doubt = "somebody of a group has it who acts before";
        step.doubt.get_or_insert_with(|| doubt.to_owned());
    }
    step
}
