//! What a person sets in a called process comes to its caller with the end of the call. It is still that person's word.

use bpmn::ElementIndex;

use super::{Point, beside, called, calls, can_approve, choices, straight_on};
use crate::approval::lost_refusals::refuses;
use crate::ctx::Ctx;
use crate::instance::{Change, Doer, Transition, Writer};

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
pub(crate) fn have_set(ctx: &Ctx<'_>, name: &str) -> bool {
    let at = ctx.state().changed_at(name);
    let mut changes = ctx.state().account().changes_at(at.saturating_sub(1));
    changes.next().is_some_and(|it| it.0 == at && is_theirs(ctx, it.1, name))
}

/// True if a variable has changed since a refusal at a node, and only by approvers at that node or before it. The initiator
/// and clerks correct a request, and so does whoever has got it back.
pub(crate) fn are_only_approvers(
    ctx: &Ctx<'_>,
    (node, since): (ElementIndex, u64),
    name: &str,
) -> bool {
    let state = ctx.state();
    let has_got_it_back = |it: &Writer| {
        state.decisions().get(it.vote).is_some_and(|vote| has_got_back(ctx, (node, since), vote))
    };
    let is_approved_by = |at| {
        let mut votes = state.decisions().before(at).take_while(|it| it.revision >= since);
        votes.find(|it| it.element == node).is_some_and(|it| !refuses(it))
    };
    let is_correction = |it: &Writer| {
        let is_free = |at| {
            (choices::is_asking(ctx.element(at)) && !choices::is_approver(ctx, at))
                || has_got_it_back(it)
                || (is_approved_by(it.vote)
                    && straight_on(ctx.model.definition(), Point::Out(node))
                        .contains(&Point::In(at)))
        };
        it.is_submit
            || state.initiator() == Some(&it.person)
            || (it.person.is_empty() && called::was_entered_in(ctx, it.vote + 1, name))
            || written_at(ctx, it).is_some_and(|at| at != node && is_free(at))
    };
    let changes = state.account().changes_since(since);
    let mut changes = changes.filter(|it| it.before.iter().any(|it| &*it.0 == name)).peekable();
    changes.peek().is_some()
        && changes
            .all(|it| is_theirs(ctx, it, name) && !it.writer.as_ref().is_some_and(is_correction))
}

/// True for the next decision after a refusal, unless its node would have come anyway: behind an approval, or in another
/// branch for the first time.
fn has_got_back(ctx: &Ctx<'_>, (node, since): (ElementIndex, u64), vote: &Transition) -> bool {
    let is_asked_again =
        || ctx.state().decisions().before(vote.revision).any(|it| it.element == vote.element);
    beside::is_next(ctx, (node, since), vote)
        && can_approve(ctx.model.definition(), Point::Out(node), Some(vote.element))
        && (!beside::of(ctx.model, node).contains(&vote.element) || is_asked_again())
}

/// The task whose vote has brought a change, or the call whose end has.
pub(super) fn written_at(ctx: &Ctx<'_>, writer: &Writer) -> Option<ElementIndex> {
    let vote = ctx.state().decisions().get(writer.vote);
    let call = || ctx.state().effects().records().iter().find(|it| it.1.revision == writer.vote);
    vote.map(|it| it.element).or_else(|| Some(call()?.0.0))
}
