//! A person's no outlasts the step or call in which it was said. Their older approval does not speak for them again.

use bpmn::ElementIndex;

use super::called::inside;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::ctx::Ctx;
use crate::event::{BackKind, UndoneBy};
use crate::instance::{Doer, Transition};
use crate::key::Key;

/// An instance that was called, whether that call still stands or not.
pub(crate) struct Called {
    pub(crate) child: Key,
    pub(crate) call: ElementIndex,
    /// The revision of the caller at which the call ended, or else began.
    pub(crate) at: u64,
}

/// All that an instance has called.
pub(crate) fn calls(ctx: &Ctx<'_>) -> Vec<Called> {
    let mut found = Vec::new();
    if ctx.state().account().calls().next().is_some() {
        for ((call, _), record) in ctx.state().effects().records().iter() {
            if let Doer::Call(_, children) = &record.work {
                let called = |it: &Key| Called { child: *it, call: *call, at: record.revision };
                found.extend(children.iter().map(called));
            }
        }
    }
    found
}

/// The refusals in a called instance, and in all below it, that nobody has retracted. `counts` picks the tasks and calls.
pub(crate) fn refusals_in(
    ctx: &Ctx<'_>,
    child: Key,
    counts: fn(&Ctx<'_>, ElementIndex) -> bool,
) -> Vec<Transition> {
    let read = |there: &Ctx<'_>| {
        let own = there.state().decisions().iter();
        let own = own.filter(|it| refuses(it) && !is_retracted(it) && counts(there, it.element));
        let below = calls(there).into_iter().filter(|it| counts(there, it.call));
        own.cloned().chain(below.flat_map(|it| refusals_in(there, it.child, counts))).collect()
    };
    inside(ctx, child, read).unwrap_or_default()
}

/// True if a person has returned the request since a revision, or has refused it in a call.
pub(crate) fn has_objected(ctx: &Ctx<'_>, person: &str, since: u64) -> bool {
    let mut undoers = ctx.state().decisions().iter().filter_map(|it| it.undone.as_ref());
    let later = calls(ctx).into_iter().filter(|it| it.at > since);
    undoers.any(|it| {
        it.operation == UndoneBy::Back(BackKind::Return)
            && it.operator.as_deref() == Some(person)
            && it.revision > since
    }) || later
        .flat_map(|it| refusals_in(ctx, it.child, |_, _| true))
        .any(|it| it.operator == person)
}
