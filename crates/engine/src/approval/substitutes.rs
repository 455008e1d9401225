//! A substitute keeps work that is open. Whenever it is asked for again, it is first the absent person's, and goes to
//! whoever would get their work now.

use std::sync::Arc;

use bpmn::ElementIndex;

use super::absent_holder::{assigned, vacancy};
use super::decide::change_item;
use crate::ctx::Ctx;
use crate::event::{AssignedHow, ItemChange};
use crate::instance::Task;
use crate::key::LocalId;
use crate::people::{Opening, Seat};
use crate::rejection::Rejection;

type Site = (LocalId, ElementIndex);

/// The person whose work item a substitute has, if that one would not get it now.
fn no_longer_covered(ctx: &Ctx<'_>, site: Site, task: &Task, item: LocalId) -> Option<String> {
    let (substitute, absent) = ctx.state().cover_of(site, &task.items[&item])?;
    let (directory, definition) = (ctx.library.directory(), &ctx.state().definition().key);
    let now = directory
        .substitute_of(absent, definition, ctx.now)
        .filter(|_| directory.is_active(absent));
    now.is_none_or(|it| it.user != substitute).then(|| absent.to_owned())
}

/// True if a work item of an open task is with a former substitute.
pub(crate) fn has_former_substitute(ctx: &Ctx<'_>, id: LocalId, item: LocalId) -> bool {
    let (open, task) = (&ctx.state().activities()[&id], ctx.state().task(id));
    task.and_then(|it| no_longer_covered(ctx, (open.branch, open.element), it, item)).is_some()
}

/// Gives such an item back to its person. It is vacant if they have another one by now.
pub(super) fn give_back(ctx: &mut Ctx<'_>, id: LocalId, item: LocalId) {
    let (open, task) = (&ctx.state().activities()[&id], ctx.state().task(id));
    let (site, task) = ((open.branch, open.element), task.expect("the task is open"));
    let Some(person) = no_longer_covered(ctx, site, task, item) else { return };
    let seat = match Opening::of(site.1, task, item).check(ctx, &person) {
        Err(Rejection::DuplicateApprover { .. }) => vacancy(&person),
        _ => Seat { assignee: Some(person), ..Seat::default() },
    };
    let assigned = assigned(AssignedHow::Reassigned, seat, Some("the substitution is over"));
    change_item(ctx, item, ItemChange::Assigned(assigned), None);
}

/// The same for a work item of a task that is about to open again.
pub(super) fn give_back_in(ctx: &Ctx<'_>, site: Site, draft: &mut Task, item: LocalId) {
    let Some(person) = no_longer_covered(ctx, site, draft, item) else { return };
    let found = Arc::make_mut(draft.items.get_mut(&item).expect("it is in the draft"));
    let seat = Seat { assignee: Some(person), ..Seat::default() };
    found.assign(&assigned(AssignedHow::Reassigned, seat, None));
    found.substituted_from = None;
}

/// Of a task with one simple vote, only its decider is kept. Notes for whom that person stood in.
pub(super) fn recall(ctx: &Ctx<'_>, site: Site, draft: &mut Task) {
    let is_simple = draft.items.len() == 1;
    for item in draft.items.values_mut().filter(|_| is_simple) {
        if let Some(absent) = item.owner().and_then(|it| ctx.state().covered_by(site, it)) {
            Arc::make_mut(item).substituted_from = Some(absent.to_owned());
        }
    }
}
