//! A change voids votes, and when the engine goes back by itself, an open task ends with its votes. Silence does
//! not overrule an objection among them, and neither does a colleague who is quicker.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{Approval, ElementIndex, Mode, Veto};

use super::absent_holder::{assigned, vacancy};
use super::{added_before, earlier_call, rules_of, vote};
use crate::account::objections;
use crate::account::weight::{self, Weight};
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::event::{AssignedHow, BackKind, UndoneBy, VotePart};
use crate::instance::{AddedApprover, Instance, ItemState, Task, Transition, WorkItem};
use crate::key::LocalId;
use crate::people::Opening;
use crate::people::gaps::counts_everybody;
use crate::{REJECT, RETURN, is_refusal};

/// Picks the decisions at a node that count as an objection.
type Objection = fn(&Ctx<'_>, ElementIndex, &Transition) -> bool;

/// True for a refusal, and for any word that holds a request back.
pub(crate) fn objects(ctx: &Ctx<'_>, node: ElementIndex, decision: &Transition) -> bool {
    refuses(decision) || holds_back(ctx, node, decision)
}

/// True for a word that is no refusal, and whose way asks more people, leads back, or leaves out the work.
pub(crate) fn holds_back(ctx: &Ctx<'_>, node: ElementIndex, decision: &Transition) -> bool {
    let word = decision.decision.as_deref().filter(|it| !is_refusal(it));
    word.is_some_and(|it| weight::of(ctx, node, it) >= Weight::Asks)
}

/// The people who have lost such a decision at the node of a task, and have no newer one there. It does not matter
/// who has their work items now.
fn objectors(ctx: &Ctx<'_>, task: LocalId, counts: Objection) -> BTreeSet<String> {
    let (state, node) = (ctx.state(), ctx.state().activities()[&task].element);
    let (mut objectors, votes) =
        (lost_at(ctx, node, state.task(task), counts), state.votes_of(task));
    objectors.retain(|person| votes.iter().all(|it| it.operator != *person));
    objectors
}

/// True if a change, a return or a line back has left a reject or word unanswered that was said in the place of a work
/// item.
pub(super) fn has_objected(ctx: &Ctx<'_>, task: LocalId, item: &WorkItem) -> bool {
    let counts: Objection =
        |ctx, node, it| objects(ctx, node, it) && it.decision.as_deref() != Some(RETURN);
    let (node, people) =
        (ctx.state().activities()[&task].element, people_in_place(ctx, task, item));
    let is_own = |it: &Transition| {
        people.contains(it.operator.as_str()) && it.undone.is_some() && counts(ctx, node, it)
    };
    let has_one = |all: BTreeSet<String>| all.iter().any(|it| people.contains(it.as_str()));
    has_one(objectors(ctx, task, counts))
        || !objections::unanswered(ctx, node, is_own).is_empty()
        || has_one(objections::before_line_back(ctx, node))
}

/// True if a place with a veto has sent the very request back, and somebody who was added before it has now rejected.
/// Its person will not be asked again, so the veto stands.
pub(super) fn has_veto_stayed(ctx: &Ctx<'_>, id: LocalId) -> bool {
    let Some((task, rules)) = super::decide::task_and_rules(ctx, id) else { return false };
    let moot = vote::moot(rules, task);
    let is_moot = |item: &WorkItem| moot.iter().any(|it| std::ptr::eq(&*task.items[it], item));
    let has_refused = |item: &WorkItem| {
        let (open, people) = (&ctx.state().activities()[&id], people_in_place(ctx, id, item));
        let refusers = objections::refusers(ctx, open.branch, open.element).unwrap_or_default();
        let voided = objectors(ctx, id, objects);
        refusers.difference(&voided).any(|it| people.contains(it.as_str()))
    };
    !moot.is_empty() && vote::silent_vetoes(rules, task).any(|it| is_moot(it) && has_refused(it))
}

/// All who have had the place of a work item, in whatever round.
fn people_in_place<'a>(ctx: &'a Ctx<'_>, task: LocalId, item: &'a WorkItem) -> BTreeSet<&'a str> {
    let (state, open) = (ctx.state(), &ctx.state().activities()[&task]);
    let own = [item.person(), item.meant_for()].into_iter().flatten();
    let others = |person| state.others_in_place_of((open.branch, open.element), person);
    own.clone().chain(own.flat_map(others)).collect()
}

/// Those who have lost any objection at a node whose task is about to open.
pub(crate) fn objectors_at(ctx: &Ctx<'_>, node: ElementIndex) -> BTreeSet<String> {
    lost_at(ctx, node, None, objects)
}

fn lost_at(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    open: Option<&Task>,
    counts: Objection,
) -> BTreeSet<String> {
    let state = ctx.state();
    let earlier = earlier_call::decisions_at(ctx, node);
    if earlier.is_empty() && !state.has_had_objection(node) {
        return BTreeSet::new();
    }
    let is_again = added_before::is_done_again(ctx, node);
    let standing = LazyCell::new(|| {
        let votes = state.visits_that_stand().into_iter().flat_map(|it| &it.1.decided);
        BTreeSet::from_iter(votes.map(|it| it.revision))
    });
    // A decision is marked as undone only at the end of the step.
    let is_just_undone = |it: &Transition| {
        it.undone.is_none()
            && it.revision < state.account().cut_at()
            && state.item(it.task).is_none()
            && !standing.contains(&it.revision)
    };
    let is_of_round = |it: &Transition| {
        let is_here = open.is_some_and(|task| task.items.contains_key(&it.task));
        is_here
            || (is_again
                && (is_undone_by_engine(it) || !counts(ctx, node, it) || is_just_undone(it)))
    };
    let own = state.decisions().at(node).map(|it| (it, true));
    let mut last = BTreeMap::new();
    for (it, is_own) in earlier.iter().map(|it| (it, false)).chain(own).rev() {
        if !is_retracted(it) && !last.contains_key(&it.operator) && (!is_own || is_of_round(it)) {
            last.insert(&it.operator, it);
        }
    }
    last.into_values().filter(|it| counts(ctx, node, it)).map(|it| it.operator.clone()).collect()
}

/// The people whose places stay at a node even if they have left: their objection is lost, or their reject has no answer and
/// the others can't do without them, because they have a veto or everybody counts.
pub(crate) fn indispensable(ctx: &Ctx<'_>, node: ElementIndex) -> BTreeSet<String> {
    let (state, rules) = (ctx.state(), crate::back::rules_of(ctx, node));
    let veto = if counts_everybody(rules) { &Veto::Everybody } else { &rules.veto };
    if !state.has_had_objection(node) && state.parent().is_none() {
        return BTreeSet::new();
    }
    let mut found = objectors_at(ctx, node);
    let decided_in = state.decisions().at(node).filter_map(|it| Some(state.item(it.task)?.0));
    for task in BTreeSet::from_iter(decided_in) {
        found.extend(objectors(ctx, task, objects));
    }
    let mut found = with_their_places(state, node, found);
    if *veto != Veto::Nobody {
        let mut refusers = objections::unanswered_people(ctx, node);
        refusers.extend(objections::refusers(ctx, Instance::ROOT_BRANCH, node).unwrap_or_default());
        let refusers = with_their_places(state, node, refusers).into_iter();
        found.extend(refusers.filter(|it| !matches!(veto, Veto::Users(all) if !all.contains(it))));
    }
    found
}

/// These people, and all whose place at a node one of them has had.
fn with_their_places(
    state: &Instance,
    node: ElementIndex,
    people: BTreeSet<String>,
) -> BTreeSet<String> {
    people.iter().flat_map(|it| state.in_same_place(node, it)).map(str::to_owned).collect()
}

/// Gives a task that is about to open to those who have lost an objection there, or else to those whose place they had, if
/// the rules still mean them. Where one decision is enough, nobody else is asked.
///
/// Work that nobody had claimed has no person to go back to. Whoever was given it is returned as an added approver, so
/// that neither they nor its candidates decide alone.
pub(super) fn hand_back(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    rules: &Approval,
    mut draft: Task,
) -> (Task, Vec<AddedApprover>) {
    let (mut people, counts) = (objectors_at(ctx, node), vote::counting_part(rules, &draft));
    // One run of a repeated activity is enough for each of them.
    people.retain(|person| {
        let open = ctx.state().activities().iter().filter(|it| it.1.element == node);
        let mut items =
            open.filter_map(|it| ctx.state().task(*it.0)).flat_map(|it| it.items.values());
        !items.any(|it| it.is_pending() && it.person() == Some(person))
    });
    let own = Vec::from_iter(people.iter().filter_map(|person| {
        let mut holders = ctx.state().in_same_place(node, person);
        holders.find_map(|it| take_place(ctx, node, (&mut draft, counts), it))
    }));
    if !own.is_empty() && vote::one_is_enough(rules, &draft) {
        let deciding = draft.units.iter().filter(|it| it.part == counts).flat_map(|it| &it.items);
        let others = Vec::from_iter(deciding.copied().filter(|it| !own.contains(it)));
        others.into_iter().for_each(|id| draft.remove(id));
    }
    people
        .retain(|person| !draft.items.values().any(|it| ctx.state().is_place_of(node, it, person)));
    let outsiders = people.iter().filter_map(|person| {
        let mut holders = ctx.state().in_same_place(node, person);
        holders.find(|it| earlier_call::was_given_shared_work(ctx, node, it))
    });
    let added = outsiders.map(|it| AddedApprover::by_engine(it, vote::has_veto(rules, it), counts));
    (draft, added.collect())
}

/// The work item of a part that a person has in a draft. They get one that they could claim, which is vacant if they
/// have left.
fn take_place(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    (draft, part): (&mut Task, VotePart),
    person: &str,
) -> Option<LocalId> {
    let has_left = !ctx.library.directory().is_active(person);
    let may_claim = |(id, item): &(LocalId, &WorkItem)| {
        if has_left {
            return item.data.candidate_users.iter().any(|it| it == person);
        }
        item.data.assignee.is_none()
            && Opening::of(node, draft, *id).check(ctx, person).is_ok()
            && (is_candidate(ctx, item, person)
                || (draft.items.len() == 1 && is_of_unlisted_group(ctx, node, item)))
    };
    let claimed = draft.named_places(part).find(may_claim).map(|it| it.0);
    if let Some(item) = claimed.and_then(|id| draft.items.get_mut(&id)) {
        let item = Arc::make_mut(item);
        match has_left {
            true => item.assign(&assigned(AssignedHow::Reassigned, vacancy(person), None)),
            false => item.data.assignee = Some(person.to_owned()),
        }
    }
    let is_own = |it: &WorkItem| [it.person(), it.meant_for()].contains(&Some(person));
    draft.named_places(part).find(|it| is_own(it.1)).map(|it| it.0)
}

fn is_candidate(ctx: &Ctx<'_>, item: &WorkItem, person: &str) -> bool {
    let groups = ctx.library.directory().groups_of(person).unwrap_or_default();
    item.data.is_open_to_all()
        || item.data.candidate_users.iter().any(|it| it == person)
        || item.data.candidate_groups.iter().any(|it| groups.contains(it))
}

/// True if the members of a group come with their tokens, and it is the same group whatever the values are.
fn is_of_unlisted_group(ctx: &Ctx<'_>, node: ElementIndex, item: &WorkItem) -> bool {
    let directory = ctx.library.directory();
    let is_unlisted = |group: &String| directory.members_of_group(group).next().is_none();
    item.data.candidate_groups.iter().any(is_unlisted) && !crate::people::may_vary(ctx.model, node)
}

pub(super) fn is_of_one_of(item: &WorkItem, people: &BTreeSet<String>) -> bool {
    [item.person(), item.meant_for()].into_iter().flatten().any(|it| people.contains(it))
}

/// True if a vote can't pass yet: somebody has not answered whose lost reject or word would outweigh its approvals,
/// who has a veto over a request that was refused, or who was added before the rules named them.
pub(crate) fn is_awaited(ctx: &Ctx<'_>, id: LocalId) -> bool {
    let Some((task, rules)) = super::decide::task_and_rules(ctx, id) else { return false };
    let has_lost = |silent: Vec<&WorkItem>, counts: Objection| {
        let people = if silent.is_empty() { BTreeSet::new() } else { objectors(ctx, id, counts) };
        let people = with_their_places(ctx.state(), ctx.state().activities()[&id].element, people);
        silent.into_iter().any(|it| is_of_one_of(it, &people))
    };
    let part = vote::counting_part(rules, task);
    let deciding = task.units.iter().filter(|it| it.part == part).flat_map(|it| &it.items);
    let silent = deciding.map(|it| task.items[it].as_ref()).filter(|it| it.is_pending());
    // A veto belongs to its place, and nobody knows who had that when the objection was made.
    let is_contested = || {
        let open = &ctx.state().activities()[&id];
        !objectors(ctx, id, objects).is_empty()
            || objections::any_refusers(ctx, open.branch, open.element).is_some()
            || !objections::unanswered_people(ctx, open.element).is_empty()
            || earlier_call::other_calls::has_refused(ctx, open.element)
            || (ctx.state().has_had_objection(open.element) && has_changed_since_votes(ctx, task))
    };
    (vote::silent_vetoes(rules, task).next().is_some() && is_contested())
        || silent.clone().any(|it| added_before::is_added_too(ctx, id, it))
        || has_lost(silent.collect(), holds_back)
        || (matches!(rules.mode, Mode::Vote { .. })
            && !objecting(ctx, id).is_empty()
            && is_refusal(&word_of(ctx, id)))
}

/// True if values have changed since the last vote of a task, and not with it. That ends no wait for a veto.
fn has_changed_since_votes(ctx: &Ctx<'_>, task: &Task) -> bool {
    let votes = task.items.values().filter_map(|it| match it.state {
        ItemState::Decided { revision, .. } => Some(revision),
        _ => None,
    });
    votes.max().is_some_and(|last| {
        let mut changes = ctx.state().account().changes_since(last);
        changes.any(|it| it.writer.as_ref().is_none_or(|it| it.vote != last))
    })
}

/// True if the last word in the place of a work item is an objection: whoever had it, and in whatever
/// round. Other runs do not count.
pub(super) fn was_objected_in(ctx: &Ctx<'_>, task: LocalId, item: LocalId) -> bool {
    let (state, open) = (ctx.state(), &ctx.state().activities()[&task]);
    let Some((_, found)) = state.item(item) else { return false };
    let people = people_in_place(ctx, task, found);
    let on_path = state.branch(open.branch).path.iter().flat_map(|visit| &visit.decided);
    let on_path = BTreeSet::from_iter(on_path.map(|it| it.revision));
    let said = state.decisions().at(open.element);
    said.filter(|it| people.contains(it.operator.as_str()) && !is_retracted(it))
        .rfind(|it| it.undone.is_some() || on_path.contains(&it.revision))
        .is_some_and(|it| objects(ctx, open.element, it))
        || objectors(ctx, task, objects).iter().any(|it| people.contains(it.as_str()))
        || added_before::refusing(ctx, open.branch, open.element)
            .iter()
            .any(|it| people.contains(it.person.as_str()))
}

/// The pending work items that stand for a lost refusal. Other items stand in for an objector who has none, unless
/// that may be in another run.
fn objecting(ctx: &Ctx<'_>, task: LocalId) -> Vec<LocalId> {
    let (state, people) = (ctx.state(), objectors(ctx, task, |_, _, it| refuses(it)));
    let items = state.task(task).into_iter().flat_map(|it| &it.items);
    let open = &state.activities()[&task];
    let has_item = |person: &&str| items.clone().any(|it| it.1.person() == Some(person));
    let heir = |person| state.in_same_place(open.element, person).find(has_item);
    let holders = BTreeSet::from_iter(people.iter().map(String::as_str).filter_map(heir));
    let (mut found, others): (Vec<_>, Vec<_>) =
        items.filter(|it| it.1.is_pending()).partition(|(id, item)| {
            item.owner().is_some_and(|it| holders.contains(it))
                || state.account().has_objected(**id)
        });
    if !repetition::is_run(state, open.branch, open.element) {
        found.extend(others.into_iter().take(people.len().saturating_sub(found.len())));
    }
    found.into_iter().map(|it| *it.0).collect()
}

/// Those whose objection is lost at the node of a task.
pub(crate) fn objectors_in(ctx: &Ctx<'_>, task: LocalId) -> BTreeSet<String> {
    objectors(ctx, task, objects)
}

/// True if an objection is lost at the node of a task, even if no work item stands for it.
pub(crate) fn has_one(ctx: &Ctx<'_>, task: LocalId) -> bool {
    !objectors_in(ctx, task).is_empty() || !objecting(ctx, task).is_empty()
}

/// The word of an open task if silence approves. Whoever has rejected other values, and has not answered since, still
/// rejects.
pub(crate) fn word_of(ctx: &Ctx<'_>, id: LocalId) -> String {
    let (state, objecting) = (ctx.state(), objecting(ctx, id));
    let mut task = state.task(id).expect("the task is open").clone();
    for (_, item) in task.items.iter_mut().filter(|it| objecting.contains(it.0)) {
        let (by, decision) = (item.owner().unwrap_or_default().to_owned(), Some(REJECT.to_owned()));
        let (opinion, at, revision, carried) = (None, ctx.now, state.revision(), None);
        Arc::make_mut(item).state =
            ItemState::Decided { by, decision, opinion, at, revision, carried };
    }
    vote::if_silence_approves(rules_of(ctx.model, &state.activities()[&id]), &task)
}

pub(crate) fn refuses(decision: &Transition) -> bool {
    decision.decision.as_deref().is_some_and(is_refusal)
}

pub(crate) fn is_undone_by_engine(decision: &Transition) -> bool {
    decision.undone.as_ref().is_some_and(|it| {
        it.operation == UndoneBy::Back(BackKind::Return)
            && it.operator.as_deref().is_none_or(str::is_empty)
    })
}

/// False for a move of an administrator, which waives, and for a line back, which the file draws.
pub(crate) fn is_going_back(operation: UndoneBy) -> bool {
    matches!(operation, UndoneBy::Back(kind) if !kind.is_of_administrator())
}

pub(crate) fn is_retracted(decision: &Transition) -> bool {
    decision.undone.as_ref().is_some_and(|it| it.operation == UndoneBy::Back(BackKind::Retract))
}
