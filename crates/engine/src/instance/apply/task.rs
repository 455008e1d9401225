//! Applies facts about the work of people: tasks, their work items and temporary steps.

use std::sync::Arc;

use crate::event::{
    Done, ItemChange, NewItem, NodePassed, TaskDecided, TaskEvent, TaskOpened, TaskOrigin,
};
use crate::instance::{ActivityState, Carried, Instance, ItemState, Task, Transition, WorkItem};
use crate::key::{LocalId, Millis};

impl Instance {
    pub(super) fn apply_task(&mut self, event: &TaskEvent) {
        match event {
            TaskEvent::Opened(opened) => self.open_task(opened),
            TaskEvent::Claimed(claimed) => {
                self.item_mut(claimed.task).data.assignee = Some(claimed.user.clone());
            }
            TaskEvent::Unclaimed(unclaimed) => {
                self.item_mut(unclaimed.task).data.assignee = None;
            }
            TaskEvent::ZoneUsed(_) => {}
            TaskEvent::FollowUp(set) => {
                self.activity_mut(set.task).follow_up = Some(set.follow_up);
            }
            TaskEvent::SkipFailed(failed) => {
                self.activity_mut(failed.task).skip_failed = Some(failed.reason.as_str().into());
            }
            TaskEvent::Named(named) => {
                self.activity_mut(named.task).name = Some(named.name.as_str().into());
            }
            TaskEvent::ItemsAdded(added) => {
                self.add_items(added.task, &added.items);
                self.task_mut(added.task).units.clone_from(&added.units);
            }
            TaskEvent::ItemChanged(changed) => {
                self.change_item(changed.item, &changed.change, changed.by.as_deref(), changed.at);
            }
            TaskEvent::Decided(decided) => self.decide_task(decided),
            TaskEvent::NodePassed(passed) => self.pass_node(passed),
            TaskEvent::StepInserted(new) => {
                self.take_id(new.step);
                self.inserted.insert(new.step, new.inserted.clone());
            }
            TaskEvent::StepRemoved(removed) => {
                self.inserted.remove(&removed.step);
            }
            TaskEvent::StepTaken(taken) => {
                if let Some(inserted) = self.inserted.remove(&taken.step) {
                    self.visit_mut(taken.branch).steps.push((taken.step, inserted));
                }
            }
        }
    }

    fn open_task(&mut self, opened: &TaskOpened) {
        let (task, branch) = (opened.task, opened.branch);
        let state = Task {
            items: Default::default(),
            units: opened.units.clone(),
            origin: opened.origin.clone(),
        };
        // How a task opens again concerns the task of the node itself, not a step before it.
        let is_step = matches!(opened.origin, TaskOrigin::Inserted { .. });
        let readmission = self.branch_mut(branch).readmission.clone().filter(|_| is_step);
        self.open(task, branch, opened.element, opened.at, ActivityState::Task(Box::new(state)));
        self.branch_mut(branch).readmission = readmission;
        self.add_items(task, &opened.items);
    }

    fn decide_task(&mut self, decided: &TaskDecided) {
        let (task, decision) = (decided.task, decided.decision.as_deref());
        if decided.is_vote {
            let (decision, opinion) = (decided.decision.clone(), decided.opinion.clone());
            let change = ItemChange::Decided { decision, opinion };
            self.change_item(task, &change, decided.by.as_deref(), decided.at);
        }
        let votes = self.votes_of(task);
        // A temporary step is no part of the result of its node's visit, unless the step was
        // rejected.
        if self.is_step(task) && decision != Some(crate::REJECT) {
            let branch = self.activity_mut(task).branch;
            self.close(task);
            return self.visit_mut(branch).decided.extend(votes);
        }
        let done = self.done(decided);
        self.close_task(task, done, votes);
    }

    /// The result of a task's visit, for its decision.
    fn done(&mut self, decided: &TaskDecided) -> Done {
        let branch = self.activity_mut(decided.task).branch;
        let before = self.visit_mut(branch).done.take();
        let vote = self.task_mut(decided.task).clone();
        let mut votes: Vec<(u64, &str, Option<&str>)> = vote
            .items
            .values()
            .filter_map(|item| match &item.state {
                ItemState::Decided { by, decision, revision, .. } => {
                    Some((*revision, by.as_str(), decision.as_deref()))
                }
                _ => None,
            })
            .collect();
        votes.sort_by_key(|(revision, ..)| *revision);
        // If a step after a node is rejected, its person is added to those who decided the node.
        let mut done =
            before.map_or_else(|| Done::nobody(decided.at, self.revision), |before| *before);
        for (_, by, decision) in votes {
            done.handlers.push(by.to_owned());
            // The decision `reject` is the only negative vote.
            if decision == Some(crate::REJECT) {
                done.dissenters.push(by.to_owned());
            }
        }
        done.task = Some(decided.task);
        done.decision.clone_from(&decided.decision);
        done.automatic.clone_from(&decided.automatic);
        done.at = decided.at;
        done.revision = self.revision;
        let is_simple = vote.items.len() == 1 && vote.units.iter().all(|unit| unit.weight == 1);
        done.vote = (!is_simple || self.is_step(decided.task)).then(|| Arc::new(vote));
        done
    }

    fn pass_node(&mut self, passed: &NodePassed) {
        let done = Done {
            handlers: passed.by.iter().cloned().collect(),
            decision: passed.decision.clone(),
            automatic: Some(passed.automatic.clone()),
            ..Done::nobody(passed.at, self.revision)
        };
        if done.decision.is_some() {
            self.forget_variable_decision(passed.branch);
        }
        self.visit_mut(passed.branch).done = Some(Box::new(done));
        self.branch_mut(passed.branch).readmission = None;
    }

    fn is_step(&mut self, task: LocalId) -> bool {
        matches!(self.task_mut(task).origin, TaskOrigin::Inserted { .. })
    }

    fn add_items(&mut self, task: LocalId, items: &[NewItem]) {
        for NewItem { id, item } in items {
            if *id != task {
                self.take_id(*id);
                self.items.insert(*id, task);
            }
            self.task_mut(task).items.insert(*id, Arc::new(item.clone()));
        }
    }

    fn change_item(&mut self, id: LocalId, change: &ItemChange, by: Option<&str>, at: Millis) {
        let revision = self.revision;
        let item = self.item_mut(id);
        match change {
            ItemChange::Opened => item.state = ItemState::Open,
            ItemChange::Waits => item.state = ItemState::Waiting,
            ItemChange::Assigned(assigned) => item.assign(assigned),
            ItemChange::Decided { decision, opinion } => {
                item.draft = None;
                item.state = ItemState::Decided {
                    by: by.unwrap_or_default().to_owned(),
                    decision: decision.clone(),
                    opinion: opinion.clone(),
                    at,
                    revision,
                    carried: None,
                };
                self.note_decision(id, by.unwrap_or_default(), decision.as_deref(), at);
            }
            ItemChange::Closed(how) => item.state = ItemState::Closed(*how),
            ItemChange::Drafted(draft) => item.draft.clone_from(draft),
            ItemChange::Read => item.read_at = Some(at),
            ItemChange::Reminded => item.reminded_at = Some(at),
            ItemChange::Saw(variables) => item.saw = Some(Arc::new(variables.clone())),
            // The facts have what was signed. Nothing else depends on it.
            ItemChange::Signed { .. } => {}
            ItemChange::Inherited(it) => item.has_veto |= it.has_veto,
            ItemChange::Passed(why) => {
                item.state = ItemState::Decided {
                    by: by.unwrap_or_default().to_owned(),
                    decision: Some(crate::APPROVE.to_owned()),
                    opinion: None,
                    at,
                    revision,
                    carried: Some(Carried::Automatic(why.clone())),
                };
            }
        }
    }

    /// The decisions of people in an open task.
    pub(crate) fn votes_of(&self, task: LocalId) -> Vec<Arc<Transition>> {
        let Some(open) = self.activity(task) else { return Vec::new() };
        let ActivityState::Task(state) = &open.state else { return Vec::new() };
        let votes = state.items.iter().filter_map(|(item, it)| match &it.state {
            ItemState::Decided { by, decision, at, revision, carried, .. }
                if carried.as_ref().and_then(Carried::automatic).is_none() =>
            {
                Some(Arc::new(Transition {
                    task: *item,
                    element: open.element,
                    operator: by.clone(),
                    decision: decision.clone(),
                    at: *at,
                    revision: *revision,
                    undone: None,
                    changed: *revision,
                }))
            }
            _ => None,
        });
        votes.collect()
    }

    /// Keeps a decision of a person.
    fn note_decision(&mut self, item: LocalId, operator: &str, decision: Option<&str>, at: Millis) {
        let task = self.items.get(&item).copied().unwrap_or(item);
        let element = self.activity_mut(task).element;
        let transition = Transition {
            task: item,
            element,
            operator: operator.to_owned(),
            decision: decision.map(str::to_owned),
            at,
            revision: self.revision,
            undone: None,
            changed: self.revision,
        };
        self.last_transition = Some(transition.clone());
        self.keep_decision(transition);
    }

    /// Closes a task. Its visit keeps the result and the decisions of people.
    fn close_task(&mut self, task: LocalId, done: Done, decided: Vec<Arc<Transition>>) {
        let branch = self.activity_mut(task).branch;
        self.close(task);
        if done.decision.is_some() {
            self.forget_variable_decision(branch);
        }
        let branch = self.branch_mut(branch);
        // If a step rejects the node, the node is left without a task of its own. So the next node
        // must not open with these people.
        branch.readmission = None;
        if let Some(visit) = branch.path.last_mut() {
            visit.done = Some(Box::new(done));
            visit.decided.extend(decided);
        }
    }

    fn task_mut(&mut self, id: LocalId) -> &mut Task {
        match &mut self.activity_mut(id).state {
            ActivityState::Task(task) => task,
            other => unreachable!("activity {id} is not a task: {other:?}"),
        }
    }

    fn item_mut(&mut self, id: LocalId) -> &mut WorkItem {
        let task = self.items.get(&id).copied().unwrap_or(id);
        let item = self.task_mut(task).items.get_mut(&id).expect("the work item exists");
        Arc::make_mut(item)
    }
}
