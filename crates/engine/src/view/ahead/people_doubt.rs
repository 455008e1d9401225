//! Doubts about the people of a step.
//!
//! Where any of several people may decide, the way goes on with one of them. A later step is not
//! certain if it depends on who that is, or on a variable that has no value yet.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Dedupe, ElementIndex, ElementKind, Expression, Who};
use expr::Value;

use super::Walk;
use crate::command::{Command, CompleteTask, TaskRef};
use crate::data::evaluate;
use crate::event::{Event, TaskEvent, TaskOrigin};
use crate::instance::{Instance, ItemState, WorkItem};
use crate::key::LocalId;
use crate::people::{self, reasons};

/// What is known about those who decide the nodes of a way.
#[derive(Clone, Default)]
pub(super) struct Deciders(BTreeMap<ElementIndex, Possible>);

/// The people who may decide a node.
#[derive(Clone, Default)]
struct Possible {
    people: BTreeSet<String>,
    /// True if others may too, whom nobody can name.
    is_open: bool,
    /// True if it is not known which of them will.
    is_unknown: bool,
}

impl Walk<'_> {
    /// Notes who else could have made a decision that is assumed. `after` is the state that it leads to.
    pub(super) fn note_deciders(&mut self, command: &Command, after: &Instance) {
        let Command::CompleteTask(CompleteTask { task: TaskRef::Task(own), .. }) = command else {
            return;
        };
        // The moves of a trial say who acts.
        if self.record.as_ref().is_some_and(|it| !it.is_ahead) {
            return;
        }
        let state = &self.state;
        let Some(activity) = state.item(*own).and_then(|(task, _)| state.activity(task)) else {
            return;
        };
        let directory = self.library.directory();
        let possible = self.deciders.0.entry(activity.element).or_default();
        let here = state.activities().iter().filter(|(_, it)| it.element == activity.element);
        let items = here.filter_map(|(id, _)| state.task(*id)).flat_map(|it| it.open_items());
        for (id, WorkItem { data, .. }) in items {
            let is_passed_over = id != *own
                && after.item(id).is_none_or(|(_, it)| matches!(it.state, ItemState::Closed(_)));
            if id != *own && !is_passed_over {
                continue;
            }
            let people = reasons::offered_to(&directory, data);
            let has_groups = !data.candidate_groups.is_empty();
            let is_open = data.assignee.is_none() && (has_groups || data.is_open_to_all());
            possible.is_unknown |= is_passed_over || is_open || people.len() > 1;
            possible.is_open |= is_open && (!has_groups || directory.is_unknown());
            possible.people.extend(people);
        }
    }

    /// Why the node that a fact opens or passes may get other people than it says, or none. The state
    /// is still the one in which they were found.
    pub(super) fn people_doubt(&mut self, event: &Event) -> Option<String> {
        let (branch, element) = match event {
            Event::Task(TaskEvent::Opened(it))
                if !matches!(it.origin, TaskOrigin::Inserted { .. }) =>
            {
                (it.branch, it.element)
            }
            Event::Task(TaskEvent::NodePassed(it)) => (it.branch, it.element),
            _ => return None,
        };
        let node = &self.model.definition().element(element).id;
        // After a return, the people of the earlier visit are asked again.
        if self.state.branch(branch).readmission.as_ref().is_some_and(|it| it.vote.is_some()) {
            return None;
        }
        let unset = self.unset_at(branch, element);
        let unset = unset.map(|name| format!("{node} reads {name}, which has no value yet"));
        let (doubt, may_be_others) = match (unset, self.follows_choice(branch, element)) {
            (Some(doubt), _) => (doubt, true),
            (None, Some((earlier, may_be_others))) => {
                let id = &self.model.definition().element(earlier).id;
                (format!("it depends on who decides {id}"), may_be_others)
            }
            (None, None) => return None,
        };
        let named = self.named_at(branch, element);
        let possible = self.deciders.0.entry(element).or_default();
        possible.people.extend(named);
        possible.is_open |= may_be_others;
        possible.is_unknown = true;
        Some(doubt)
    }

    /// A variable without a value that the people of a node, or the rule that skips it, depend on.
    fn unset_at(&self, branch: LocalId, element: ElementIndex) -> Option<String> {
        let ctx = self.ctx();
        let value = |name: &str| evaluate::read(&ctx, branch, name);
        let is_unset = |name: &str| {
            !evaluate::is_told_by_instance(name) && matches!(value(name), None | Some(Value::Null))
        };
        let node = ctx.element(element);
        let ElementKind::UserTask(task) = &node.kind else { return None };
        // What a repeated task reads of its runs has no value before they are made.
        let asked: Vec<&Expression> = match node.extras().repeat {
            None => self.model.asks_at(element).collect(),
            Some(_) => node.extras().skip.iter().chain(&task.rules().auto_skip).collect(),
        };
        asked.into_iter().find_map(|expression| {
            let program = self.model.program(expression);
            let meant = program.among(&value, &expr::Limits::default());
            let mut names = meant.as_ref().unwrap_or(program).names().iter();
            names.find(|it| is_unset(it)).map(ToString::to_string)
        })
    }

    /// The earlier node with unknown deciders that a node depends on. True if it gets its people from
    /// there, false if it may only leave some out.
    fn follows_choice(
        &self,
        branch: LocalId,
        element: ElementIndex,
    ) -> Option<(ElementIndex, bool)> {
        let ElementKind::UserTask(task) = &self.model.definition().element(element).kind else {
            return None;
        };
        let rules = task.rules();
        let unknown = |node: &ElementIndex| self.deciders.0.get(node).filter(|it| it.is_unknown);
        if self.deciders.0.values().all(|it| !it.is_unknown) {
            return None;
        }
        let earlier = self.decided_before(branch);
        // A node without a person is looked through, unless it may get one.
        let nearest = earlier.iter().find(|(node, by)| *by || unknown(node).is_some());
        let nearest = nearest.map(|(node, _)| *node);
        let mut handled = rules.participants.iter().filter_map(|it| match it.who {
            Who::Handler(node) => node.or(nearest),
            _ => None,
        });
        if let Some(node) = handled.find(|node| unknown(node).is_some()) {
            return Some((node, true));
        }
        let counted: Vec<ElementIndex> = match rules.dedupe {
            Dedupe::None => return None,
            Dedupe::FirstOnly | Dedupe::Adjacent => nearest.into_iter().collect(),
            Dedupe::All => earlier.iter().map(|(node, _)| *node).collect(),
        };
        let named = self.named_at(branch, element);
        let may_repeat =
            |it: &Possible| named.iter().any(|person| it.is_open || it.people.contains(person));
        counted.into_iter().find(|it| unknown(it).is_some_and(may_repeat)).map(|it| (it, false))
    }

    /// Manual nodes on the way to a branch, the newest first, each with whether a person handled it.
    fn decided_before(&self, branch: LocalId) -> Vec<(ElementIndex, bool)> {
        let (state, mut found) = (&self.state, Vec::new());
        let (mut next, mut inside) = (Some(branch), BTreeSet::new());
        while let Some(branch) = next {
            let visits = crate::back::visits_left(state, branch, 0, &inside).into_iter();
            let visits = visits.map(|spot| spot.visit(state));
            found.extend(visits.filter_map(|it| Some((it.element, it.done.as_deref()?))));
            let region = state.branch(branch).region;
            (next, inside) = (state.region(region).parent, BTreeSet::from([region]));
        }
        found.sort_by_key(|(_, done)| std::cmp::Reverse(done.revision));
        found.into_iter().map(|(node, done)| (node, !done.handlers.is_empty())).collect()
    }

    /// The people whom the rules of a node name, before anybody is left out.
    fn named_at(&self, branch: LocalId, element: ElementIndex) -> Vec<String> {
        let ctx = self.ctx();
        let ElementKind::UserTask(task) = &ctx.element(element).kind else { return Vec::new() };
        let found = people::participants(&ctx, branch, element, task.rules());
        found.into_iter().flat_map(|it| it.units).flat_map(|it| it.users).collect()
    }
}
