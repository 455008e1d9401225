//! Opens a task by the rules of its node: the people who take part, their order and their weights.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Approval, ElementIndex};

use super::absent_holder::{keep_place, offer_again, pass_on, tell_if_nobody_can};
use super::decide::{change_item, go_on, leave};
use super::lost_refusals::hand_back;
use super::outdated_votes::{note_what_is_seen, what_changed};
use super::{added_before, is_approval, substitutes, vote};
use crate::account::{debts, rests};
use crate::ctx::Ctx;
use crate::event::{
    Automatic, BranchReadmitted, ClosedHow, IncidentCode, Inheritance, ItemChange, ItemUnit,
    NewItem, NodePassed, Readmission, TaskData, TaskOpened, TaskOrigin, VotePart,
};
use crate::instance::{AddedApprover, ItemState, Task, WorkItem};
use crate::key::LocalId;
use crate::people::{self, CantFind, Found, Opening, Outright, UnitSpec, participants};

/// The work items of a draft that inherit the place of a leader.
type Heirs = Vec<(LocalId, Inheritance)>;

/// Opens the task of a node that has rules, or that the flow returned to. None if there is no task:
/// then the node was passed without one, or its branch is parked with an incident.
pub(crate) fn open(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
    data: &TaskData,
) -> Option<LocalId> {
    let earlier = |ctx: &Ctx<'_>| ctx.state().branch(branch).readmission.as_ref()?.vote.clone();
    if earlier(ctx).is_some() && are_outdated(ctx, (branch, element), rules) {
        choose_anew(ctx, branch);
    }
    let added = added_before::still_owed(ctx, branch, element);
    let again = earlier(ctx).and_then(|vote| {
        let mut vote = vote.as_ref().clone();
        substitutes::recall(ctx, (branch, element), &mut vote);
        added_before::join(rules, &mut vote, &added, data);
        asked_again(ctx, (branch, element), rules, data, vote)
    });
    let replaced = earlier(ctx).filter(|_| again.is_none());
    let mut specs = Vec::new();
    let found = match again {
        Some(found) => found,
        None => match participants(ctx, branch, element, rules) {
            Ok(Found { automatic: Some(outright), .. })
                if !added.iter().any(|it| needs(&outright, it)) =>
            {
                pass(ctx, branch, element, outright);
                return None;
            }
            Ok(mut found) => {
                people::add_places_of_leavers(ctx, (branch, element), rules, &mut found);
                specs = found.units;
                let named = match found.automatic {
                    Some(_) if specs.is_empty() => Ok(nobody()),
                    _ => drafted(ctx, element, rules, data, &specs),
                };
                named.and_then(|it| Ok((with_added(ctx, element, it, &added, data)?, Vec::new())))
            }
            Err(why) => Err(why),
        },
    };
    let (draft, heirs) = match found {
        Ok(found) => found,
        Err((code, message)) => {
            ctx.park(branch, element, code, message);
            return None;
        }
    };
    let (task, at) = (ctx.next_id(), ctx.now);
    if replaced.is_some_and(|it| !named_parts(&it).eq(named_parts(&draft))) {
        choose_anew(ctx, branch);
    }
    let readmission = ctx.state().branch(branch).readmission.as_ref();
    let origin = readmission.map_or(TaskOrigin::Flow, |it| TaskOrigin::Back(it.kind));
    let directory = ctx.library.directory().revision;
    let ids = BTreeMap::from_iter(draft.items.keys().copied().zip((task.0 + 1..).map(LocalId)));
    let (items, units) = numbered(ctx.element(element), rules, draft, &ids);
    ctx.emit(TaskOpened { task, branch, element, items, units, origin, directory, at });
    for (item, what) in heirs.into_iter().filter_map(|it| Some((*ids.get(&it.0)?, it.1))) {
        change_item(ctx, item, ItemChange::Inherited(what), None);
    }
    if take_standing(ctx, task, &specs) {
        return None;
    }
    tell_if_nobody_can(ctx, task);
    Some(task)
}

/// True if the people from before were chosen by values that have changed or are gone, or some of them are lost.
fn are_outdated(ctx: &Ctx<'_>, site: (LocalId, ElementIndex), rules: &Approval) -> bool {
    !rests::of_people(ctx, site.0, site.1).is_empty()
        || crate::account::skipped::has_outdated_place(ctx, site.0, site.1)
        || people::check_choice(ctx, site.0, rules).is_err()
        || debts::lost_people(ctx.state(), site, rules, u64::MAX).next().is_some()
}

/// Records that the task which a branch has gone back to does not keep its earlier people.
fn choose_anew(ctx: &mut Ctx<'_>, branch: LocalId) {
    if let Some(Readmission { kind, .. }) = ctx.state().branch(branch).readmission {
        ctx.emit(BranchReadmitted { branch, readmission: Readmission { kind, vote: None } });
    }
}

fn named_parts(task: &Task) -> impl Iterator<Item = VotePart> {
    task.units.iter().filter(|it| !vote::is_added(task, it)).map(|it| it.part)
}

/// True if a rule approves for those who are named. It does not speak for an added approver. A skip leaves out all but
/// those who were added to a temporary step, and have their veto from there.
fn needs(outright: &Outright, added: &AddedApprover) -> bool {
    (outright.why != Automatic::Skipped || added.has_veto)
        && is_approval(outright.decision.as_deref())
}

fn nobody() -> Task {
    Task { items: BTreeMap::new(), units: Vec::new(), origin: TaskOrigin::Flow }
}

/// A new task, with those who have lost an objection and the approvers who were added to an earlier one.
fn with_added(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    draft: Task,
    added: &[AddedApprover],
    data: &TaskData,
) -> Result<Task, CantFind> {
    let rules = crate::back::rules_of(ctx, element);
    let (mut draft, outsiders) = hand_back(ctx, element, rules, draft);
    let added = [added, &outsiders].concat();
    let added = &added_before::apart_from_the_only_one(ctx, element, &draft, &added);
    let joined = added_before::join(rules, &mut draft, added, data);
    let draft = seated(ctx, element, draft, joined);
    if !added.is_empty() && !draft.items.values().any(|it| it.is_pending()) {
        let people: Vec<&str> = added.iter().map(|it| it.person.as_str()).collect();
        let message = format!(
            "nobody who was added to this task before ({}) can be asked now; mend the directory \
             and resolve this incident, or reroute the token past this node",
            people.join(", ")
        );
        return Err((IncidentCode::NoParticipant, message));
    }
    Ok(draft)
}

/// Passes a node without a task.
fn pass(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, outright: Outright) {
    let Outright { why: automatic, decision, by } = outright;
    let (word, at) = (decision.clone(), ctx.now);
    ctx.emit(NodePassed { branch, element, by: by.clone(), decision, automatic, at });
    leave(ctx, branch, element, word.as_deref(), by.as_deref(), None);
}

/// Counts earlier approvals that are valid here without asking again. True if they decide the task.
fn take_standing(ctx: &mut Ctx<'_>, id: LocalId, specs: &[UnitSpec]) -> bool {
    let branch = ctx.state().activity(id).expect("it has just opened").branch;
    let task = ctx.state().task(id).expect("it has just opened");
    let standing = specs.iter().filter_map(|spec| {
        let (person, why) = (spec.users.first()?.clone(), spec.approved.clone()?);
        let mut items = task.items.iter();
        let (item, _) = items.find(|(_, item)| item.data.assignee.as_ref() == Some(&person))?;
        Some((*item, person, why))
    });
    let standing: Vec<(LocalId, String, Automatic)> = standing.collect();
    let Some((_, person, why)) = standing.last().cloned() else { return false };
    for (item, person, why) in standing {
        change_item(ctx, item, ItemChange::Passed(why), Some(&person));
        note_what_is_seen(ctx, branch, item);
    }
    go_on(ctx, id, Some(&person), Some(why));
    ctx.state().task(id).is_none()
}

/// The task for the people whom the rules have found. Its work items are numbered from 1.
pub(crate) fn drafted(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    rules: &Approval,
    data: &TaskData,
    specs: &[UnitSpec],
) -> Result<Task, CantFind> {
    let items_max = ctx.limits.task_items_max;
    if specs.len() > items_max {
        let message = format!(
            "{} participants are found, a task can have {items_max} work items; name fewer, or let \
             one of a group act for all",
            specs.len()
        );
        return Err((IncidentCode::LimitExceeded, message));
    }
    if specs.is_empty() {
        let message = "nobody takes part; name participants, or say in onEmpty what happens";
        return Err((IncidentCode::NoParticipant, message.to_owned()));
    }
    let mut draft = nobody();
    for (spec, id) in specs.iter().zip((1..).map(LocalId)) {
        let mut item = WorkItem::of(data_of(data, spec));
        item.has_veto = spec.inherits_veto
            || item.data.assignee.as_deref().is_some_and(|it| vote::has_veto(rules, it));
        draft.items.insert(id, Arc::new(item));
        let (weight, part) = (spec.weight, spec.part.into());
        draft.units.push(ItemUnit { items: vec![id], weight, part });
    }
    let is_asked = |id: LocalId| specs[id.0 as usize - 1].approved.is_none();
    let asked = draft.items.keys().copied().filter(|id| is_asked(*id)).collect();
    let draft = seated(ctx, element, draft, asked);
    if !vote::can_pass(rules, &draft) {
        let message = format!(
            "the {} participants cannot reach what the vote needs to pass; name more, or lower passAt",
            draft.units.len()
        );
        return Err((IncidentCode::NoParticipant, message));
    }
    Ok(draft)
}

/// A task that opens again for the people who were in it. If everybody is asked again but they can
/// no longer decide it, the rules find new people. Past decisions are never thrown away for that.
fn asked_again(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    rules: &Approval,
    data: &TaskData,
    mut draft: Task,
) -> Option<Result<(Task, Heirs), CantFind>> {
    for item in draft.items.values_mut() {
        let item = Arc::make_mut(item);
        if what_changed(ctx, branch, element, item).is_some() {
            item.state = ItemState::Open;
        }
        let TaskData { assignee, candidate_users, candidate_groups, .. } = item.data.clone();
        item.data = TaskData { assignee, candidate_users, candidate_groups, ..data.clone() };
    }
    let pending = draft.items.iter().filter(|(_, item)| item.is_pending()).map(|(id, _)| *id);
    let pending = Vec::from_iter(pending);
    pending
        .iter()
        .for_each(|it| substitutes::give_back_in(ctx, (branch, element), &mut draft, *it));
    pending.iter().for_each(|it| offer_again(ctx, element, &mut draft, *it));
    let heirs = pending.iter().filter_map(|it| pass_on(ctx, (branch, element), &mut draft, *it));
    let heirs = Heirs::from_iter(heirs);
    let (before, draft) = (&draft, seated(ctx, element, draft.clone(), pending));
    let assists = |unit: &ItemUnit| {
        unit.part == VotePart::Assist && vote::counting_part(rules, &draft) != VotePart::Assist
    };
    let deciding = draft.units.iter().filter(|it| !assists(it));
    let is_asked = deciding.flat_map(|it| &it.items).any(|it| draft.items[it].is_pending());
    // The kept votes do not decide the task before anybody is asked.
    if is_asked && vote::verdict(rules, &draft).is_none() && vote::can_go_on(rules, before, &draft)
    {
        return Some(Ok((draft, heirs)));
    }
    let is_begun = draft.items.values().any(|item| !item.is_pending());
    (is_asked && is_begun).then(|| {
        let message = "the vote that goes on cannot pass any more without those who have left; let \
                       somebody take their place in the directory, or reroute the token to this node, which \
                       asks everybody anew";
        Err((IncidentCode::NoParticipant, message.to_owned()))
    })
}

/// Gives each of these work items to the person who may have it now, and removes items that nobody
/// may have. They are removed first, because an item that goes must not keep its holder from
/// standing in for somebody.
fn seated(ctx: &Ctx<'_>, element: ElementIndex, mut draft: Task, items: Vec<LocalId>) -> Task {
    let seat = |draft: &Task, id: LocalId| {
        let user = draft.items.get(&id)?.data.assignee.as_deref()?;
        Some(Opening::of(element, draft, id).seat(ctx, user))
    };
    for &id in &items {
        if matches!(seat(&draft, id), Some(Err(_))) && !keep_place(ctx, element, &mut draft, id) {
            draft.remove(id);
        }
    }
    for id in items {
        let Some(Ok(seat)) = seat(&draft, id) else { continue };
        let item = Arc::make_mut(draft.items.get_mut(&id).expect("it is in the draft"));
        item.data.assignee = seat.assignee;
        item.data.candidate_users = seat.candidate_users;
        item.substituted_from = seat.substituted_from.or(item.substituted_from.take());
    }
    draft
}

/// The work items and units of a draft, with their final ids. The items whose turn it is are open.
fn numbered(
    node: &bpmn::Element,
    rules: &Approval,
    mut draft: Task,
    ids: &BTreeMap<LocalId, LocalId>,
) -> (Vec<NewItem>, Vec<ItemUnit>) {
    let mut states: Vec<(LocalId, ItemState)> = Vec::new();
    let moot = vote::moot(rules, &draft).into_iter();
    states.extend(moot.map(|id| (id, ItemState::Closed(ClosedHow::Superseded))));
    let turns = vote::turns(node, rules, &draft).into_iter();
    let state = |opens| if opens { ItemState::Open } else { ItemState::Waiting };
    states.extend(turns.map(|(id, opens)| (id, state(opens))));
    for (id, state) in states {
        let item = draft.items.get_mut(&id).expect("units name work items");
        Arc::make_mut(item).state = state;
    }
    for unit in &mut draft.units {
        unit.items.iter_mut().for_each(|id| *id = ids[id]);
    }
    let items = draft.items.iter();
    let items = items.map(|(id, item)| NewItem { id: ids[id], item: item.as_ref().clone() });
    (items.collect(), draft.units)
}

/// What people see of a unit's work item. One person has it; if there are several people or a
/// group, one of them claims it.
fn data_of(data: &TaskData, spec: &UnitSpec) -> TaskData {
    let mut data = data.clone();
    match (spec.users.as_slice(), spec.groups.is_empty()) {
        ([only], true) => {
            data.assignee = Some(only.clone());
            data.candidate_users.clear();
        }
        (users, _) => {
            data.assignee = None;
            data.candidate_users = sorted(users);
        }
    }
    data.candidate_groups = sorted(&spec.groups);
    data
}

fn sorted(names: &[String]) -> Vec<String> {
    let mut names = names.to_vec();
    names.sort();
    names.dedup();
    names
}
