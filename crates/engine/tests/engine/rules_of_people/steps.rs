//! Temporary steps, taking back, and standing still: what may not happen meanwhile.

use std::collections::BTreeMap;

use engine::{
    BackEvent, BackKind, Event, Instance, ItemChange, ItemChanged, LocalId, NodeEntered,
    StepInserted, StepRemoved, TaskEvent, TaskOpened, TaskOrigin, TokenEvent, WentBack,
};

use super::laws::{Scene, Vote, Wrong, name};

/// What is known of temporary steps.
#[derive(Default)]
pub(crate) struct Steps {
    /// Steps before a node.
    before: BTreeMap<LocalId, String>,
    /// For a node that was entered, the steps that have to come first, and how many came.
    wanted: BTreeMap<String, (usize, usize)>,
}

impl Steps {
    pub(crate) fn follow(
        &mut self,
        scene: &Scene<'_>,
        at: &Instance,
        event: &Event,
        votes: &[Vote],
    ) -> Option<Wrong> {
        match event {
            Event::Task(TaskEvent::StepInserted(StepInserted { step, inserted }))
                if inserted.before =>
            {
                self.before.insert(*step, name(scene, inserted.element).to_owned());
            }
            Event::Task(TaskEvent::StepRemoved(StepRemoved { step, .. })) => {
                self.before.remove(step);
            }
            Event::Token(TokenEvent::Entered(NodeEntered { element, .. })) => {
                let node = name(scene, *element);
                let wanted = self.before.values().filter(|it| *it == node).count();
                self.wanted.insert(node.to_owned(), (wanted, 0));
            }
            Event::Task(TaskEvent::Opened(TaskOpened { task, element, items, origin, .. }))
                if items.iter().all(|new| new.id != *task) =>
            {
                let node = name(scene, *element);
                let (wanted, came) = self.wanted.entry(node.to_owned()).or_default();
                if matches!(origin, TaskOrigin::Inserted { .. }) {
                    *came += 1;
                } else if came < wanted && *origin == TaskOrigin::Flow {
                    let how = format!("{node} opens before {came} of its {wanted} steps are taken");
                    return Some(("step", how));
                }
            }
            Event::Back(BackEvent::WentBack(went)) if went.kind == BackKind::Retract => {
                return past(scene, went, votes);
            }
            Event::Task(TaskEvent::ItemChanged(ItemChanged {
                change: ItemChange::Decided { .. },
                ..
            })) if at.suspension().is_some() && !scene.by_right => {
                return Some(("suspended", "somebody decides while all stands still".to_owned()));
            }
            _ => {}
        }
        None
    }
}

/// Who takes a decision back undoes nothing that somebody else has decided since.
fn past(scene: &Scene<'_>, went: &WentBack, votes: &[Vote]) -> Option<Wrong> {
    let target = went.path.iter().find(|it| it.is_target)?;
    let is_at = |vote: &Vote, undone: &engine::Undone| {
        vote.node == name(scene, undone.element) && vote.visit == undone.visit
    };
    let own = votes.iter().rposition(|vote| vote.who == went.operator && is_at(vote, target))?;
    let mut since = votes[own + 1..].iter().filter(|vote| vote.who != went.operator);
    let other = since.find(|vote| {
        let undone = went.path.iter().find(|undone| is_at(vote, undone));
        vote.was_asked && !vote.is_undone && undone.is_some_and(|it| !it.is_target || vote.in_step)
    })?;
    let how = format!("{} goes back past what {} decided", went.operator, other.who);
    Some(("past", how))
}
