//! Brings the approvers who were added to a task into the next task of the same node.
//!
//! They belong to the node until the lines lead to it again from an earlier task, or through a new fork or
//! sub-process. So it does not matter what opens the task again, nor who else is in it then. What the engine
//! does again by itself is no new round, nor is a retract for those who had yet to decide. Whoever has
//! refused a request is owed in any round that has that request.

use std::sync::Arc;

use bpmn::{Approval, Element, ElementIndex, ElementKind, Mode, OnReject, Resubmit};

use super::{earlier_call, lost_refusals, vote};
use crate::account::{self, Point, called, calls, objections, rests};
use crate::ctx::Ctx;
use crate::event::{ItemUnit, ItemsAdded, NewItem, TaskData, VotePart};
use crate::instance::{AddedApprover, Instance, ItemState, Task, WorkItem};
use crate::key::LocalId;

/// The added approvers whom the task that a branch is about to open has to ask.
pub(crate) fn still_owed(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Vec<AddedApprover> {
    let state = ctx.state();
    let moved = state.branch(branch).readmission.as_ref();
    let keeps_people = moved.is_some_and(|it| it.vote.is_some());
    // Each round of a repeated task has new runs.
    let holder = |branch: LocalId| {
        let region = state.region(state.branch(branch).region);
        region
            .parent
            .filter(|_| region.activity.is_some() && region.element == Some(node))
            .unwrap_or(branch)
    };
    let is_within = |inner, outer| state.branches_around(inner).any(|it| it == holder(outer));
    let stays = |(then, it): &(LocalId, &AddedApprover)| {
        let has_other_items = || {
            let changed = rests::changed(state, holder(branch), it.until, 0);
            ctx.model
                .read_by_runs(node)
                .into_iter()
                .any(|read| changed.iter().any(|it| *it.name == *read))
        };
        let is_same_round = || {
            (is_within(branch, *then) || is_within(*then, branch))
                && (*then == branch || !has_other_items())
                && !has_passed_earlier_task(ctx, branch, node, it.until)
        };
        // Programs of earlier releases expect only the named people after a move of an administrator.
        let is_settled = |vote| {
            (it.is_waived
                || it.is_of_step_before
                || moved.is_some_and(|it| it.kind.is_of_administrator()))
                && rests::of_vote(ctx, branch, node, vote).is_empty()
        };
        let is_done = (it.is_waived && keeps_people) || it.approved_at.is_some_and(is_settled);
        let has_refused = || {
            !it.is_waived
                && (objections::unanswered_people(ctx, node).contains(&it.person)
                    || objections::before_line_back(ctx, node).contains(&it.person))
        };
        !is_done
            && (moved.is_some()
                || it.is_retracted
                || is_done_again(ctx, node)
                || is_same_round()
                || was_to_come_straight_back(ctx, branch, node, it.until)
                || has_refused())
    };
    let own = state.added_at((branch, node)).filter(stays).map(|it| it.1.clone());
    own.chain(earlier_call::added_at(ctx, node)).chain(refusing(ctx, branch, node)).collect()
}

/// The added approvers whose last word on the request that a branch has at a node is a refusal, here or in an earlier
/// instance of this process. With `onReject="line"`, a reject is only a word for the lines of its round.
pub(super) fn refusing(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Vec<AddedApprover> {
    let mut found = Vec::new();
    if crate::back::rules_of(ctx, node).on_reject == OnReject::Line {
        return found;
    }
    for earlier in earlier_call::all_with_same_request(ctx, node) {
        called::inside(ctx, earlier, |there| {
            if let Some(node) = earlier_call::same_node(ctx, node, there) {
                follow_words(there, Instance::ROOT_BRANCH, node, &mut found);
            }
        });
    }
    follow_words(ctx, branch, node, &mut found);
    found
}

/// Goes on with what added approvers have said in one instance about its present request.
fn follow_words(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    found: &mut Vec<AddedApprover>,
) {
    let state = ctx.state();
    for (then, word) in state.words_of_added((branch, node)) {
        // The local variables of another branch are gone, so their sources count.
        let is_same_item = objections::is_same_item(ctx, branch, node, word.until);
        let branch = if then == branch { branch } else { Instance::ROOT_BRANCH };
        if state.decisions().get(word.until).is_some_and(lost_refusals::is_retracted)
            || !(is_same_item || objections::is_same_request(ctx, branch, node, word.until))
            // Whoever approves with a change has not approved the value that they found.
            || word.approved_at.is_some_and(|it| !rests::of_vote(ctx, branch, node, it).is_empty())
        {
            continue;
        }
        found.retain(|it| state.in_same_place(node, &it.person).all(|it| it != word.person));
        if word.approved_at.is_none() && !word.is_waived {
            // Their place may have changed hands since.
            let later = state.added_at((branch, node)).map(|it| &it.1.person);
            let heir =
                later.filter(|it| state.in_same_place(node, it).any(|it| it == word.person)).last();
            found.push(AddedApprover {
                person: heir.unwrap_or(&word.person).clone(),
                ..word.clone()
            });
        }
    }
}

/// A change may bring a refused request back while a task is open. Adds those who have refused it, and have no place
/// there. True if there are any.
pub(super) fn add_refusing(ctx: &mut Ctx<'_>, id: LocalId) -> bool {
    let (state, open) = (ctx.state(), &ctx.state().activities()[&id]);
    let Some(task) = state.task(id).filter(|_| super::step_of(state, id).is_none()) else {
        return false;
    };
    let mut missing = refusing(ctx, open.branch, open.element);
    missing.retain(|it| {
        !task.items.values().any(|item| state.is_place_of(open.element, item, &it.person))
    });
    let (Some(first), Some(other)) = (missing.first(), task.items.values().next()) else {
        return false;
    };
    let (by, mut draft, mut items) = (first.added.by.clone(), task.clone(), Vec::new());
    for (approver, id) in missing.iter().zip((ctx.next_id().0..).map(LocalId)) {
        let item = WorkItem { state: ItemState::Waiting, ..item_of(approver, &other.data) };
        draft.items.insert(id, Arc::new(item.clone()));
        place(&mut draft, id, approver);
        items.push(NewItem { id, item });
    }
    ctx.emit(ItemsAdded { task: id, items, units: draft.units, by, at: ctx.now });
    true
}

/// True if the person of a work item in an open task was added to an earlier task, and is owed although the rules name
/// them now.
pub(super) fn is_added_too(ctx: &Ctx<'_>, id: LocalId, item: &WorkItem) -> bool {
    let (state, open) = (ctx.state(), &ctx.state().activities()[&id]);
    item.added.is_none()
        && super::step_of(state, id).is_none()
        && still_owed(ctx, open.branch, open.element).iter().any(|it| {
            !it.is_waived
                && !it.is_of_step_before
                && state.is_place_of(open.element, item, &it.person)
        })
}

/// True if the engine has undone a node by itself, or a repeated activity around it, and has not passed that since.
pub(super) fn is_done_again(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let around = ctx.model.around(node);
    let mut whole = around.filter(|it| *it == node || ctx.element(*it).extras().repeat.is_some());
    whole.any(|it| ctx.state().account().asked_again().any(|again| again == it))
}

/// True if a return from a node or from behind it has promised that since a revision, although the way was then walked
/// again. Of a return out of a call, only the file tells what it was to do.
pub(super) fn was_to_come_straight_back(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
) -> bool {
    let (state, account) = (ctx.state(), ctx.state().account());
    let promises = |it: &Element| matches!(&it.kind, ElementKind::UserTask(task) if task.rules().back.resubmit == Resubmit::StraightBack);
    let way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let mut returns = way.filter(|it| it.gave >= since).filter_map(|it| account.came_back_at(it));
    ctx.model.around(node).any(|it| state.promised_at((branch, it)).is_some_and(|at| at >= since))
        || returns.any(|at| {
            let mut left = account.objections(|it| it.at == at);
            left.any(|it| calls::has_below(ctx, ctx.model, it.node, promises))
        })
}

/// True if a branch has passed a task or call since a revision that the flow can come to before a node.
pub(super) fn has_passed_earlier_task(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let earlier = account::can_reach(definition, definition.start.map(Point::In), Some(node));
    account::current(definition, state, Some(branch)).into_iter().any(|spot| {
        let visit = spot.visit(state);
        visit.gave > since
            && state.account().opening(visit.element).is_some_and(|it| it.at > since)
            && earlier.contains(&Point::In(visit.element))
    })
}

/// A transfer does not make one person of two. If it has brought an added place to the only named approver, that goes
/// back to the other person.
pub(super) fn apart_from_the_only_one(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    draft: &Task,
    owed: &[AddedApprover],
) -> Vec<AddedApprover> {
    let counts = vote::counting_part(crate::back::rules_of(ctx, node), draft);
    let is_only = |person: &str| draft.named_places(counts).all(|it| is_for(it.1, person));
    let mut owed = owed.to_vec();
    for it in owed.iter_mut().filter(|it| !draft.items.is_empty() && is_only(&it.person)) {
        if let Some(other) =
            ctx.state().transferred_with(node, &it.person).last().map(str::to_owned)
        {
            it.person = other;
        }
    }
    owed
}

/// Gives each of them a work item in a task that is about to open, unless they have one. Returns these items.
pub(super) fn join(
    rules: &Approval,
    draft: &mut Task,
    owed: &[AddedApprover],
    data: &TaskData,
) -> Vec<LocalId> {
    let mut joined = Vec::new();
    for approver in owed {
        end_double_duty(draft, &approver.person);
        let is_own = |it: &WorkItem| is_for(it, &approver.person) && !is_stand_in(it);
        let own = draft.items.iter().find(|it| is_own(it.1)).map(|it| *it.0);
        if own.is_some_and(|own| keep_own(rules, draft, own, approver)) {
            continue;
        }
        let id = LocalId(draft.items.keys().next_back().map_or(1, |it| it.0 + 1));
        draft.items.insert(id, Arc::new(item_of(approver, data)));
        place(draft, id, approver);
        joined.push(id);
    }
    joined
}

fn item_of(approver: &AddedApprover, data: &TaskData) -> WorkItem {
    let data = TaskData {
        assignee: Some(approver.person.clone()),
        candidate_users: Vec::new(),
        candidate_groups: Vec::new(),
        ..data.clone()
    };
    WorkItem {
        has_veto: approver.has_veto,
        added: Some(approver.added.clone()),
        ..WorkItem::of(data)
    }
}

/// Nobody is the substitute in one place and has another. The place goes back to the absent person.
fn end_double_duty(draft: &mut Task, person: &str) {
    for named in draft.items.values_mut().filter(|it| is_stand_in(it) && it.owner() == Some(person))
    {
        let named = Arc::make_mut(named);
        named.data.assignee = named.substituted_from.take();
    }
}

/// True for a named place that a substitute has yet to decide.
fn is_stand_in(item: &WorkItem) -> bool {
    item.added.is_none()
        && item.is_pending()
        && item.substituted_from.is_some()
        && item.owner().is_some()
}

/// Lets the work item that somebody has already stand for their debt. False if it has less say: then it is removed.
fn keep_own(rules: &Approval, draft: &mut Task, own: LocalId, approver: &AddedApprover) -> bool {
    if draft.items[&own].added.is_some() || !draft.items[&own].is_pending() {
        return true;
    }
    let counts = vote::counting_part(rules, draft);
    let has_less_say = |unit: &ItemUnit| match unit.part {
        VotePart::Assist => approver.part != VotePart::Assist,
        VotePart::Voter => approver.part == VotePart::Lead && counts == VotePart::Lead,
        VotePart::Lead => false,
    };
    if draft.unit_of(own).is_some_and(has_less_say) {
        draft.remove(own);
        return false;
    }
    draft.items.entry(own).and_modify(|it| Arc::make_mut(it).has_veto |= approver.has_veto);
    // Where another named participant is enough, a named place would not be waited for.
    let is_other =
        |it: &ItemUnit| it.part == counts && !it.items.contains(&own) && !vote::is_added(draft, it);
    if (counts == VotePart::Lead || rules.mode == Mode::Any) && draft.units.iter().any(is_other) {
        draft
            .items
            .entry(own)
            .and_modify(|it| Arc::make_mut(it).added = Some(approver.added.clone()));
    }
    true
}

/// They share the vote of the same person as before. If that person takes no part now, they get their own.
fn place(draft: &mut Task, id: LocalId, approver: &AddedApprover) {
    let Task { items, units, .. } = draft;
    let is_partner = |it: &LocalId| {
        items[it].added.is_none() && approver.with.as_ref().is_some_and(|to| is_for(&items[it], to))
    };
    let mut deciding = units.iter_mut().filter(|it| it.part != VotePart::Assist);
    match deciding.find_map(|unit| Some((unit.items.iter().position(is_partner)?, unit))) {
        Some((at, unit)) if approver.is_before => unit.items.insert(at, id),
        Some((_, unit)) => unit.items.push(id),
        None => {
            // As the only lead, they would decide in the place of those who are named.
            let has_lead = units.iter().any(|it| it.part == VotePart::Lead);
            let part = if has_lead { approver.part } else { VotePart::Voter };
            units.push(ItemUnit { part, ..ItemUnit::of(id) });
        }
    }
}

fn is_for(item: &WorkItem, person: &str) -> bool {
    [item.person(), item.substituted_from.as_deref()].contains(&Some(person))
}
