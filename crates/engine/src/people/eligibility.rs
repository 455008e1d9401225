//! Decides whether a person may have a work item now.
//!
//! Every way in which a person can get work uses this: opening, substitution, deadline, return,
//! transfer, reassignment, handover, added approvers, temporary steps, claiming. If the person is
//! away, the substitute gets the work if allowed. Otherwise the work stays with the person.

use bpmn::{ElementIndex, OnSelf};

use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::directory::Belonging;
use crate::event::VotePart;
use crate::instance::{ItemState, Task, WorkItem};
use crate::key::LocalId;
use crate::rejection::Rejection;

/// A work item that somebody may get.
#[derive(Clone, Copy)]
pub(crate) struct Opening<'t> {
    /// Its node.
    pub(crate) element: ElementIndex,
    /// Its task, if that exists already.
    pub(crate) task: Option<&'t Task>,
    /// Its id. None if it is about to be added to the task.
    pub(crate) item: Option<LocalId>,
    /// Its part in the vote.
    pub(crate) part: VotePart,
}

/// The holder of a work item that is meant for a person.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Seat {
    /// The person who has it.
    pub(crate) assignee: Option<String>,
    /// The people who can claim it: a substitute, and the absent person if that one keeps access.
    pub(crate) candidate_users: Vec<String>,
    /// Person who was meant to have it, if a substitute gets it.
    pub(crate) substituted_from: Option<String>,
}

impl Seat {
    /// Combines several seats into one: any of these people may claim it. None if there are none.
    pub(crate) fn one_of(mut seats: Vec<Self>) -> Option<Self> {
        if seats.len() < 2 || seats.iter().all(|seat| *seat == seats[0]) {
            return seats.pop();
        }
        let holders = seats
            .into_iter()
            .flat_map(|seat| seat.assignee.into_iter().chain(seat.candidate_users));
        let mut candidate_users: Vec<String> = holders.collect();
        candidate_users.sort();
        candidate_users.dedup();
        Some(Self { candidate_users, ..Self::default() })
    }
}

impl<'t> Opening<'t> {
    /// An open or waiting work item of a task.
    pub(crate) fn of(element: ElementIndex, task: &'t Task, item: LocalId) -> Self {
        let part = task.unit_of(item).map_or(VotePart::Voter, |unit| unit.part);
        Self { element, task: Some(task), item: Some(item), part }
    }

    /// Refuses a person who may not have the work item now.
    pub(crate) fn check(self, ctx: &Ctx<'_>, user: &str) -> Result<(), Rejection> {
        check_active(ctx, user)?;
        let decides = self.part != VotePart::Assist;
        let is_own_request = ctx.state().initiator() == Some(user);
        if decides && is_own_request && rules_of(ctx, self.element).on_self != OnSelf::Approve {
            let reason = "started the instance, and does not decide about it (onSelf)";
            return Err(Rejection::AssigneeNotAllowed { user: user.to_owned(), reason });
        }
        let others = self.task.into_iter().flat_map(|task| &task.items);
        let mut others = others.filter(|(id, _)| Some(**id) != self.item);
        if others.any(|(_, other)| has_part(other, user)) {
            return Err(Rejection::DuplicateApprover { user: user.to_owned() });
        }
        Ok(())
    }

    /// True if somebody has the work item or may claim it. Groups that are not in the directory may
    /// have members elsewhere.
    pub(crate) fn has_candidate(self, ctx: &Ctx<'_>) -> bool {
        let found = self.task.zip(self.item).and_then(|(task, item)| task.items.get(&item));
        let Some(data) = found.map(|item| &item.data) else { return true };
        if data.assignee.is_some() || data.is_open_to_all() {
            return true;
        }
        let directory = ctx.library.directory();
        let may = |user: &str| self.check(ctx, user).is_ok();
        data.candidate_users.iter().any(|user| may(user))
            || data.candidate_groups.iter().any(|group| {
                let mut members = directory.members(Belonging::Group, group).peekable();
                members.peek().is_none() || members.any(may)
            })
    }

    /// True if the work item is for people who have left or are not known, or nobody may have it.
    pub(crate) fn is_forsaken(self, ctx: &Ctx<'_>) -> bool {
        let found = self.task.zip(self.item).and_then(|(task, item)| task.items.get(&item));
        let Some(item) = found else { return false };
        let (directory, data) = (ctx.library.directory(), &item.data);
        if let Some(owner) = item.owner() {
            return !directory.is_reachable(owner);
        }
        let has_only_users = data.candidate_groups.is_empty() && !data.candidate_users.is_empty();
        (has_only_users && !data.candidate_users.iter().any(|it| directory.is_reachable(it)))
            || !self.has_candidate(ctx)
    }

    /// The holder of the work item if it is meant for this person.
    ///
    /// # Errors
    /// If this person may not have it.
    pub(crate) fn seat(self, ctx: &Ctx<'_>, user: &str) -> Result<Seat, Rejection> {
        self.check(ctx, user)?;
        let substitute = rules_of(ctx, self.element).substitutable.then(|| {
            let definition = &ctx.state().definition().key;
            ctx.library.directory().substitute_of(user, definition, ctx.now)
        });
        let allowed = substitute.flatten().filter(|it| self.check(ctx, &it.user).is_ok());
        let Some(substitute) = allowed else {
            return Ok(Seat { assignee: Some(user.to_owned()), ..Seat::default() });
        };
        let substituted_from = Some(user.to_owned());
        if !substitute.keeps_access {
            let assignee = Some(substitute.user);
            return Ok(Seat { assignee, candidate_users: Vec::new(), substituted_from });
        }
        let mut candidate_users = vec![substitute.user, user.to_owned()];
        candidate_users.sort();
        Ok(Seat { assignee: None, candidate_users, substituted_from })
    }
}

/// Refuses a person who may no longer act.
pub(crate) fn check_active(ctx: &Ctx<'_>, user: &str) -> Result<(), Rejection> {
    if ctx.library.directory().is_active(user) {
        return Ok(());
    }
    let reason = "the directory says that this user has left or is disabled";
    Err(Rejection::AssigneeNotAllowed { user: user.to_owned(), reason })
}

/// True for a person who has, owns or has decided a work item.
pub(crate) fn has_part(item: &WorkItem, user: &str) -> bool {
    match &item.state {
        ItemState::Decided { by, .. } => by == user,
        ItemState::Closed(_) => false,
        ItemState::Open | ItemState::Waiting => {
            item.data.assignee.as_deref() == Some(user)
                || item.duties.iter().any(|duty| duty.owner == user)
        }
    }
}
