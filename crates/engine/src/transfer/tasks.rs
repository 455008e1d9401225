//! Tasks of the past open with the recorded people, and get the recorded votes.

use std::sync::Arc;

use bpmn::{Approval, ElementIndex, ElementKind};

use super::family::{Hold, Replay};
use super::{
    INSTANCE_INVALID, ImportNote, LineAutomatic, LinePart, LineTask, LineVote, PEOPLE_DIFFER,
    PRESENT_DIFFERS, StepEnd, VERDICT_UNKNOWN, VoteState,
};
use crate::approval::{self, vote};
use crate::ctx::{Ctx, Move};
use crate::element::{boundary_event, user_task};
use crate::time::deadline;
use crate::{
    Added, Automatic, ClosedHow, Duty, ItemChange, ItemChanged, ItemState, ItemUnit, LocalId,
    Millis, NewItem, NodePassed, PRIORITY_DEFAULT, Task, TaskData, TaskDecided, TaskNamed,
    TaskOpened, TaskOrigin, VotePart, WorkItem, people,
};

/// A recorded vote that is still to be cast.
pub(super) struct Ballot {
    pub(super) at: Millis,
    item: LocalId,
    task: LineTask,
    /// The run that it was in the old engine.
    stay: Option<usize>,
}

impl Replay<'_> {
    pub(super) fn open_task(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        let rules = approval::rules_at(ctx.model, element, &TaskOrigin::Flow);
        let at = self.stay_of.get(&branch).copied().ok_or_else(|| {
            self.note(super::PAST_DIFFERS, Some(element), "no step says who had this task")
        })?;
        let (stay, none) = (&self.past.stays[at], LineTask::default());
        let is_open = stay.end.is_none();
        let task = stay.task().or_else(|| self.past.stays[*stay.runs.first()?].task());
        if stay.is_completed() && self.passes(ctx, branch, element, task) {
            return Ok(());
        }
        let (task, votes) = (task.unwrap_or(&none), self.checked_votes(ctx, branch, at, rules)?);
        let id = ctx.next_id();
        if let ElementKind::UserTask(file) = &ctx.element(element).kind
            && is_open
            && votes.is_empty()
            && data(task).is_open_to_all()
            && file.names_people()
        {
            self.notice(
                PEOPLE_DIFFER,
                element,
                "the task has nobody, so it goes to the people that the file names",
            );
            user_task::work(ctx, branch, element, file);
            self.holds.insert(branch, Hold::Activity(id, Vec::new()));
            return Ok(());
        }
        let form_key = user_task::form_key(ctx, branch, element);
        let with_task =
            |own: &LineTask| work_item(own, task, form_key.clone(), is_open.then_some(ctx.now));
        let (items, units, mut ballots) = match votes.is_empty() {
            true => {
                (vec![NewItem { id, item: with_task(task) }], vec![ItemUnit::of(id)], Vec::new())
            }
            false => seated(ctx.element(element), rules, id, ctx.now, &votes, with_task),
        };
        self.items.extend(
            votes.iter().zip(&items).filter_map(|((_, stay), new)| Some(((*stay)?, new.id))),
        );
        self.items.insert(at, items[0].id);
        let origin = origin(ctx, branch, element);
        ctx.emit(TaskOpened {
            task: id,
            branch,
            element,
            items,
            units,
            origin,
            directory: 0,
            at: ctx.now,
        });
        give_name(ctx, id, task);
        boundary_event::arm_all(ctx, id, branch, element);
        if is_open {
            deadline::arm(ctx, id, branch, element, rules);
            self.write(ctx, branch, at);
        }
        ballots.sort_by_key(|it| it.at);
        ballots.reverse();
        self.holds.insert(branch, Hold::Activity(id, ballots));
        Ok(())
    }

    /// Passes a node at which no task has opened, with a notice if nothing here says why. False if one has.
    fn passes(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        task: Option<&LineTask>,
    ) -> bool {
        if task.is_none() && ctx.element(element).extras().skip.is_none() {
            let rules = approval::rules_at(ctx.model, element, &TaskOrigin::Flow);
            let found = people::participants(ctx, branch, element, rules);
            if !found.is_ok_and(|it| it.automatic.is_some()) {
                let reason =
                    "its step has no `task`, so it counts as skipped; that holds nothing up here";
                self.notice(super::PAST_ACCEPTED, element, reason);
            }
        }
        pass(ctx, branch, element, task)
    }

    /// The work items of a task that has several, each with the run that it was in the old engine.
    pub(super) fn votes(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        at: usize,
        rules: &Approval,
    ) -> Result<Vec<(LineVote, Option<usize>)>, ImportNote> {
        let (stay, stays) = (&self.past.stays[at], &self.past.stays);
        let (element, is_open, runs) = (stay.element, stay.end.is_none(), stay.runs.clone());
        let own = stay.task().into_iter().flat_map(|it| &it.votes).map(|it| (it.clone(), None));
        let of_runs = runs.iter().map(|run| {
            let state = match stays[*run].end {
                Some(StepEnd::Completed) => VoteState::Decided,
                Some(_) if is_open => VoteState::Removed,
                _ => VoteState::Open,
            };
            let (task, at) = (
                stays[*run].task().cloned().unwrap_or_default(),
                Some(super::LineTime(stays[*run].ended)),
            );
            (LineVote { task, state, at, ..LineVote::default() }, Some(*run))
        });
        let mut votes: Vec<_> = own.chain(of_runs).collect();
        let told = self.past.runs_in_all(at);
        if is_open && !runs.is_empty() && rules.sequential && told.is_none_or(|it| it > runs.len())
        {
            let found = people::participants(ctx, branch, element, rules).map(|it| it.units);
            let found = found.ok().filter(|it| told.is_none_or(|told| told == it.len()));
            let found = found.ok_or_else(|| {
                self.note(
                    PRESENT_DIFFERS,
                    Some(element),
                    "its rules do not find the people whose turn is still to come",
                )
            })?;
            votes.extend(found.into_iter().skip(runs.len()).map(|unit| {
                let task = match (&unit.users[..], &unit.groups[..]) {
                    ([only], []) => {
                        LineTask { assignee: Some(only.clone()), ..LineTask::default() }
                    }
                    _ => LineTask {
                        candidate_users: unit.users,
                        candidate_groups: unit.groups,
                        ..LineTask::default()
                    },
                };
                (LineVote { task, weight: Some(unit.weight), ..LineVote::default() }, None)
            }));
        }
        let decided = || votes.iter().map(|it| &it.0).filter(|it| it.state == VoteState::Decided);
        if is_open && decided().any(|it| word(&it.task).is_none() && it.task.automatic.is_none()) {
            let reason =
                "its open vote needs a verdict that is not known; say in the mapping where it is";
            return Err(self.note(VERDICT_UNKNOWN, Some(element), reason));
        }
        if votes.len() > ctx.limits.task_items_max || votes.iter().any(|it| it.0.weight == Some(0))
        {
            let reason = format!(
                "a task has at most {} votes, each with a weight",
                ctx.limits.task_items_max
            );
            return Err(self.note(INSTANCE_INVALID, Some(element), reason));
        }
        runs.into_iter().for_each(|run| self.past.take(run));
        Ok(votes)
    }

    /// Somebody votes in a task. Unless it ends with that, it is the turn of the next.
    pub(super) fn cast(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        task: LocalId,
        ballot: &Ballot,
        is_last: bool,
    ) {
        let by = actor(&ballot.task).or_else(|| Some(self.family.terms.source.to_owned()));
        let change = match automatic(ctx, &ballot.task) {
            Some(why) => ItemChange::Passed(why),
            None => ItemChange::Decided {
                decision: word(&ballot.task),
                opinion: ballot.task.opinion.clone(),
            },
        };
        ctx.emit(ItemChanged { item: ballot.item, change, by, at: ctx.now });
        if let Some(stay) = ballot.stay {
            self.write(ctx, branch, stay);
        }
        // What is written from now on is not this vote's.
        change_item(ctx, ballot.item, ItemChange::Saw(people::guarded_now(ctx, branch)));
        if is_last && self.stay_of.get(&branch).is_some_and(|it| self.past.stays[*it].end.is_some())
        {
            return;
        }
        let rules = approval::rules_of(ctx.model, &ctx.state().activities()[&task]);
        for item in ctx.state().task(task).map(|it| vote::moot(rules, it)).unwrap_or_default() {
            change_item(ctx, item, ItemChange::Closed(ClosedHow::Superseded));
        }
        let node = ctx.element(ctx.state().activities()[&task].element);
        for (item, opens) in
            ctx.state().task(task).map(|it| vote::turns(node, rules, it)).unwrap_or_default()
        {
            if ctx.state().is_open(item) != opens {
                change_item(ctx, item, if opens { ItemChange::Opened } else { ItemChange::Waits });
            }
        }
    }

    /// A task ends with its recorded decision, or with that of its votes.
    pub(super) fn decide(&self, ctx: &mut Ctx<'_>, branch: LocalId, id: LocalId) {
        let none = LineTask::default();
        let told =
            self.stay_of.get(&branch).and_then(|it| self.past.stays[*it].task()).unwrap_or(&none);
        let Some(task) = ctx.state().task(id).cloned() else { return };
        let (automatic, at) = (automatic(ctx, told), ctx.now);
        if approval::is_plain(&task, id) {
            let by = actor(told).filter(|_| automatic.is_none());
            let (decision, opinion, is_vote) = (word(told), told.opinion.clone(), by.is_some());
            return ctx.emit(TaskDecided {
                task: id,
                decision,
                opinion,
                by,
                is_vote,
                automatic,
                at,
            });
        }
        let votes = task.items.values().filter_map(|it| match &it.state {
            ItemState::Decided { revision, by, decision, .. } => {
                Some((*revision, by.clone(), decision.is_some()))
            }
            _ => None,
        });
        let (are_known, by) = (votes.clone().all(|it| it.2), votes.max().map(|it| it.1));
        let counted =
            vote::verdict(approval::rules_of(ctx.model, &ctx.state().activities()[&id]), &task);
        let counted =
            counted.and_then(|it| it.decision).filter(|it| are_known || crate::is_refusal(it));
        for (item, _) in task.items.iter().filter(|(_, it)| it.is_pending()) {
            change_item(ctx, *item, ItemChange::Closed(ClosedHow::Superseded));
        }
        let (decision, by) =
            (word(told).or(counted), by.filter(|_| automatic != Some(Automatic::Deadline)));
        ctx.emit(TaskDecided {
            task: id,
            decision,
            opinion: None,
            by,
            is_vote: false,
            automatic,
            at,
        });
    }
}

/// Passes a node at which no task has opened. False if one has.
fn pass(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    task: Option<&LineTask>,
) -> bool {
    let was_passed = task.is_none_or(|it| {
        it.votes.is_empty() && it.automatic.is_some_and(|it| it != LineAutomatic::Deadline)
    });
    if was_passed {
        let (by, decision) = task.map(|it| (it.by.clone(), word(it))).unwrap_or_default();
        let automatic = task.and_then(|it| automatic(ctx, it)).unwrap_or(Automatic::Skipped);
        ctx.emit(NodePassed { branch, element, by, decision, automatic, at: ctx.now });
        ctx.push(Move::Leave { branch, element });
    }
    was_passed
}

/// The work items and units of a task with several votes, and the votes that were cast.
fn seated(
    node: &bpmn::Element,
    rules: &Approval,
    task: LocalId,
    now: Millis,
    votes: &[(LineVote, Option<usize>)],
    item_of: impl Fn(&LineTask) -> WorkItem,
) -> (Vec<NewItem>, Vec<ItemUnit>, Vec<Ballot>) {
    let mut draft = Task { items: Default::default(), units: Vec::new(), origin: TaskOrigin::Flow };
    let mut ballots = Vec::new();
    for ((vote, stay), id) in votes.iter().zip((task.0 + 1..).map(LocalId)) {
        let mut item = item_of(&vote.task);
        item.has_veto = vote.veto;
        item.added = vote.added_by.clone().map(|by| Added { by, depth: 1 });
        match vote.state {
            VoteState::Removed => item.state = ItemState::Closed(ClosedHow::Removed),
            VoteState::Decided => {
                let at = vote.at.map_or(now, |it| it.0.max(now));
                ballots.push(Ballot { at, item: id, task: vote.task.clone(), stay: *stay });
            }
            VoteState::Waiting => item.state = ItemState::Waiting,
            VoteState::Open | VoteState::Closed => {}
        }
        draft.items.insert(id, Arc::new(item));
        match draft.units.last_mut().filter(|_| vote.follows) {
            Some(unit) => unit.items.push(id),
            None => draft.units.push(ItemUnit {
                items: vec![id],
                weight: vote.weight.unwrap_or(1),
                part: part(vote),
            }),
        }
    }
    for (id, opens) in vote::turns(node, rules, &draft) {
        let state = if opens { ItemState::Open } else { ItemState::Waiting };
        draft.items.entry(id).and_modify(|it| Arc::make_mut(it).state = state);
    }
    let items =
        draft.items.into_iter().map(|(id, item)| NewItem { id, item: Arc::unwrap_or_clone(item) });
    (items.collect(), draft.units, ballots)
}

/// The work item of somebody in a task. A delegation counts if the task is still open, since this time.
fn work_item(
    own: &LineTask,
    task: &LineTask,
    form_key: Option<String>,
    open_since: Option<Millis>,
) -> WorkItem {
    let due = own.due.or(task.due).map(|it| it.0);
    let priority = own.priority.or(task.priority).unwrap_or(PRIORITY_DEFAULT);
    let data = TaskData { form_key, due, priority, ..data(own) };
    let owner =
        own.owner.clone().filter(|it| data.assignee.as_ref().is_some_and(|helper| helper != it));
    let duties =
        owner.zip(open_since).map(|(owner, since)| Duty { owner, since }).into_iter().collect();
    WorkItem {
        duties,
        substituted_from: own.meant_for.clone(),
        read_at: own.read_at.map(|it| it.0),
        ..WorkItem::of(data)
    }
}

fn origin(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> TaskOrigin {
    match (&ctx.state().branch(branch).readmission, &ctx.element(element).kind) {
        (Some(again), _) => TaskOrigin::Back(again.kind),
        (None, ElementKind::UserTask(_)) => TaskOrigin::Flow,
        (None, _) => TaskOrigin::Back(crate::BackKind::Return),
    }
}

/// Gives a task its recorded name, or else that of the file.
fn give_name(ctx: &mut Ctx<'_>, id: LocalId, task: &LineTask) {
    let crate::Activity { branch, element, .. } = *ctx.state().activities()[&id];
    match &task.name {
        None => user_task::give_name(ctx, id, branch, element),
        name if *name == ctx.element(element).name => {}
        Some(name) => ctx.emit(TaskNamed {
            task: id,
            name: super::present::shortened(name, ctx.limits.id_bytes_max),
        }),
    }
}

fn change_item(ctx: &mut Ctx<'_>, item: LocalId, change: ItemChange) {
    ctx.emit(ItemChanged { item, change, by: None, at: ctx.now });
}

pub(super) fn data(task: &LineTask) -> TaskData {
    let sorted = |names: &[String]| {
        let names: std::collections::BTreeSet<&String> =
            names.iter().filter(|it| !it.is_empty()).collect();
        names.into_iter().cloned().collect()
    };
    TaskData {
        assignee: task.assignee.clone().filter(|it| !it.is_empty()),
        candidate_users: sorted(&task.candidate_users),
        candidate_groups: sorted(&task.candidate_groups),
        ..TaskData::default()
    }
}

fn actor(task: &LineTask) -> Option<String> {
    task.by.clone().or_else(|| task.assignee.clone()).filter(|it| !it.is_empty())
}

pub(super) fn word(task: &LineTask) -> Option<String> {
    task.decision.clone().filter(|it| !it.trim().is_empty())
}

fn automatic(ctx: &Ctx<'_>, task: &LineTask) -> Option<Automatic> {
    Some(match task.automatic? {
        LineAutomatic::Repeated => {
            let by = actor(task);
            let earlier =
                ctx.state().decisions().iter().rfind(|it| Some(&it.operator) == by.as_ref());
            earlier.map_or(Automatic::Nobody, |it| Automatic::Repeated {
                element: it.element,
                visit: ctx.state().visits(it.element),
            })
        }
        LineAutomatic::Initiator => Automatic::Initiator,
        LineAutomatic::Nobody => Automatic::Nobody,
        LineAutomatic::Skipped => Automatic::Skipped,
        LineAutomatic::Deadline => Automatic::Deadline,
    })
}

pub(super) fn part(vote: &LineVote) -> VotePart {
    match vote.part {
        Some(LinePart::Lead) => VotePart::Lead,
        Some(LinePart::Assist) => VotePart::Assist,
        None => VotePart::Voter,
    }
}
