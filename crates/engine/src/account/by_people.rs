//! What a person sets in a called process comes to its caller with the end of the call. It is still that person's word.

use bpmn::ElementIndex;

use super::{called, calls};
use crate::ctx::Ctx;
use crate::instance::{Change, Doer, Writer};

/// True if a person has made the change of a variable, here or in a call.
pub(super) fn is_theirs(ctx: &Ctx<'_>, change: &Change, name: &str) -> bool {
    let ended_at = change.writer.as_ref().map(|it| it.vote);
    let mut ended =
        ctx.state().effects().records().iter().filter(|it| Some(it.1.revision) == ended_at);
    change.is_by_person()
        || ended.any(|(&(call, _), record)| {
            let Doer::Call(_, children) = &record.work else { return false };
            let in_call = |there: &Ctx<'_>| {
                let mut names = there.state().variables().into_keys();
                names.any(|it| {
                    (*it == *name || calls::outer_name(ctx.model, call, &it) == Some(name))
                        && have_set(there, &it)
                })
            };
            children.last().is_some_and(|it| called::inside(ctx, *it, in_call) == Some(true))
        })
}

/// The same for the change that has given a variable its present value.
pub(super) fn have_set(ctx: &Ctx<'_>, name: &str) -> bool {
    let at = ctx.state().changed_at(name);
    let mut changes = ctx.state().account().changes_at(at.saturating_sub(1));
    changes.next().is_some_and(|it| it.0 == at && is_theirs(ctx, it.1, name))
}

/// The task whose vote has brought a change, or the call whose end has. None if the instance no longer knows.
pub(super) fn written_at(ctx: &Ctx<'_>, writer: &Writer) -> Option<ElementIndex> {
    let vote = ctx.state().decisions().iter().find(|it| it.revision == writer.vote);
    let call = || ctx.state().effects().records().iter().find(|it| it.1.revision == writer.vote);
    vote.map(|it| it.element).or_else(|| Some(call()?.0.0))
}
