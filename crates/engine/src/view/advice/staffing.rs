//! Advice about the people of steps: who is missing today, and votes that can't pass. The voters are
//! those of the functions that open a task.

use std::collections::BTreeMap;

use bpmn::{Approval, Dedupe, Element, ElementKind, Mode, OnEmpty, Threshold, Who};

use super::Advice;
use crate::approval::{self, vote};
use crate::ctx::Ctx;
use crate::directory::Directory;
use crate::event::{TaskData, VotePart};
use crate::flow::reason::ReasonKind;
use crate::instance::Instance;
use crate::key::Millis;
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::people::participants;
use crate::people::today::{StepPeople, just_started};
use crate::{EqualVoters, TaskOrigin, may_start};

/// Most people that one piece of advice names.
const PEOPLE_MAX: usize = 20;

/// The votes of a step that would open today.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VoteCount {
    /// The votes, or their weight.
    pub votes: u64,
    /// How much of that passes it.
    pub needed: u64,
    /// True if weights count.
    pub is_by_weight: bool,
}

/// The count of every step with a threshold whose people are known, by node id. `people` is what
/// [`crate::people_today`] has found for the same initiator.
#[must_use]
pub fn votes_today(
    model: &Model,
    library: &dyn Library,
    (initiator, people): (Option<&str>, &[StepPeople]),
    now: Millis,
    limits: &Limits,
) -> BTreeMap<String, VoteCount> {
    let ctx = just_started(model, library, initiator, now, limits);
    let is_known = |step: &&StepPeople| step.deciders.iter().any(|it| it.depends_on.is_none());
    let counted = |step: &StepPeople| Some((step.node.clone(), count(&ctx, &step.node)?));
    people.iter().filter(is_known).filter_map(counted).collect()
}

fn count(ctx: &Ctx<'_>, node: &str) -> Option<VoteCount> {
    let element = ctx.model.definition().find(node)?;
    let said = rules_of(ctx.element(element))?;
    let Mode::Vote { pass_at, .. } = said.mode else { return None };
    // Without its threshold, a vote opens even if it can't pass.
    let rules = Approval { mode: Mode::Any, auto_skip: None, dedupe: Dedupe::None, ..said.clone() };
    let found = participants(ctx, Instance::ROOT_BRANCH, element, &rules).ok()?;
    let mut task =
        approval::drafted(ctx, element, &rules, &TaskData::default(), &found.units).ok()?;
    if vote::counting_part(&rules, &task) != VotePart::Voter {
        return None;
    }
    task.units.retain(|unit| unit.part == VotePart::Voter);
    let is_by_weight = matches!(pass_at, Threshold::Weight(_));
    let weights = task.units.iter_mut().map(|unit| std::mem::replace(&mut unit.weight, 1));
    let votes = weights.map(|weight| if is_by_weight { u64::from(weight) } else { 1 }).sum();
    // Now that each vote weighs 1, the number of voters that is needed is the threshold itself.
    let needed = EqualVoters::of(&task)?.needed(ctx.model, element, &TaskOrigin::Flow).into();
    Some(VoteCount { votes, needed, is_by_weight })
}

fn rules_of(node: &Element) -> Option<&Approval> {
    match &node.kind {
        ElementKind::UserTask(task) => Some(task.rules()),
        _ => None,
    }
}

pub(super) fn advice(
    model: &Model,
    directory: &Directory,
    people: &[StepPeople],
    votes: &BTreeMap<String, VoteCount>,
) -> Vec<Advice> {
    let (file, mut all) = (model.definition(), Vec::new());
    let starters = directory.people.keys().filter(|user| {
        directory.is_active(user) && may_start(&file.starters, directory, Some(user), &[])
    });
    let leaders = |user| directory.leaders_above(user).into_iter();
    let levels: Vec<(&String, usize)> = starters
        .map(|user| (user, leaders(user).filter(|it| directory.is_active(it)).count()))
        .collect();
    for step in people {
        let node = file.find(&step.node).map(|it| file.element(it));
        let position = node.or(file.elements.first()).map(|it| it.position).unwrap_or_default();
        all.extend(nobody(step, position, votes.get(&step.node)));
        if let Some((node, rules)) = node.and_then(|it| Some((it, rules_of(it)?))) {
            all.extend(without_leader(node, rules, &levels));
            all.extend(chain_out_of_order(node, rules));
        }
    }
    all
}

/// The worst of the ways in which a step lacks people today.
fn nobody(
    step: &StepPeople,
    position: bpmn::SourcePosition,
    vote: Option<&VoteCount>,
) -> Option<Advice> {
    let node = &step.node;
    let say = |rule, message, hint| Some(Advice::new(rule, (node, position), message, hint));
    if let Some(&VoteCount { votes, needed, is_by_weight }) = vote.filter(|it| it.votes < it.needed)
    {
        let message = format!("{node} needs {needed} votes to pass, but has only {votes} today");
        let advice = say("vote-cannot-pass", message, "Name more people, or lower passAt.")?;
        let detail = is_by_weight.then_some("weight");
        return Some(Advice { count: Some(votes), needed: Some(needed), detail, ..advice });
    }
    let is_helped = step.reasons.iter().any(|it| it.kind == ReasonKind::OnEmpty);
    let hint = "Mend the rule or the directory.";
    if !is_helped && step.deciders.as_ref().is_some_and(|it| it.is_nobody) {
        return say("step-finds-nobody", format!("{node} finds nobody today"), hint);
    }
    if step.copies.iter().any(|it| it.is_nobody) {
        return say("copy-finds-nobody", format!("a copy of {node} goes to nobody today"), hint);
    }
    let message = format!("a participant of {node} is nobody today");
    let lacks_one = !is_helped && step.participants.iter().any(|it| it.is_nobody);
    say("participant-finds-nobody", message, hint).filter(|_| lacks_one)
}

/// The people who may start the process, and lack a leader whom a step asks. `levels` says how many
/// leaders each of them has.
fn without_leader(node: &Element, rules: &Approval, levels: &[(&String, usize)]) -> Option<Advice> {
    let asked = rules.participants.iter().filter_map(|it| match it.who {
        Who::Leader { of: None, level } => Some(level),
        Who::LeadersUpTo { of: None, .. } => Some(1),
        _ => None,
    });
    let level = asked.max()?;
    let lacking = levels.iter().filter(|(_, leaders)| *leaders < level as usize);
    let count = lacking.clone().count();
    let people: Vec<String> = lacking.take(PEOPLE_MAX).map(|(user, _)| (*user).clone()).collect();
    let message = format!(
        "{} asks the leader of level {level}, and {count} of those who may start have none: {}",
        node.id,
        people.join(", ")
    );
    let hint = "Give them a leader in the directory, or say in onEmpty who decides for them.";
    let detail = match rules.on_empty.first() {
        Some(OnEmpty::Users(_)) => "users",
        Some(OnEmpty::Admins) => "admins",
        Some(OnEmpty::Superior) => "superior",
        Some(OnEmpty::Pass) => "pass",
        Some(OnEmpty::Reject) => "reject",
        Some(OnEmpty::Incident) | None => "incident",
    };
    (count > 0).then(|| Advice {
        people,
        count: Some(count as u64),
        needed: Some(level.into()),
        detail: Some(detail),
        ..Advice::new("people-without-leader", (&node.id, node.position), message, hint)
    })
}

/// A chain of leaders means all of them, one after the other.
fn chain_out_of_order(node: &Element, rules: &Approval) -> Option<Advice> {
    let mut chains = rules.participants.iter().filter(|it| match it.who {
        Who::LeadersUpTo { level, .. } => level != Some(1),
        _ => false,
    });
    chains.clone().next()?;
    let (detail, what) = if rules.mode != Mode::All || chains.any(|it| it.as_one) {
        ("mode", "passes without all of them")
    } else if !rules.sequential {
        ("order", "asks them all at once")
    } else {
        return None;
    };
    let message = format!("{} names a chain of leaders, but {what}", node.id);
    let hint = "Write mode=\"all\" and order=\"sequential\", and no asOne.";
    let advice = Advice::new("leaders-not-in-order", (&node.id, node.position), message, hint);
    Some(Advice { detail: Some(detail), ..advice })
}
