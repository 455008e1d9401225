//! Turns answers of the router into replies of the API.

use actors::request::AnswerBody;
use engine::View;
use proto::v1;

use crate::error::{Answered, ApiError};
use crate::{Replied, cursor};
use reads::convert::{key, keys, plan, standing, warning};
use reads::request::{Paged, Ranked};

/// The items of a page, and the cursor for the next one.
pub(crate) fn paged<T>(page: Paged<T>) -> (Vec<T>, Option<String>) {
    (page.items, page.next.as_deref().map(cursor::of_keys))
}

/// The same for a list with its own order.
pub(crate) fn ranked<T>(page: Ranked<T>) -> (Vec<T>, Option<String>) {
    let items = page.items.into_iter().map(|(_, item)| item).collect();
    (items, page.next.as_ref().map(cursor::of_rank))
}

/// The cursor for the next page of definitions, if there is one.
pub(crate) fn next_definition(more: bool, page: &[v1::Definition]) -> Option<String> {
    let last = page.last().filter(|_| more)?;
    Some(cursor::of_definition(&last.key, last.version))
}

/// The reply to a command.
pub(crate) fn command_reply((position, body): Replied, view: View) -> Answered<v1::CommandReply> {
    let AnswerBody::Reply(reply) = body else { return Err(mismatch()) };
    // A repeat has only what the first reply had.
    let view = view.min(reply.view);
    let shown = |mut it: engine::Standing| {
        it.cut(view);
        (view != View::None).then(|| standing(it))
    };
    Ok(v1::CommandReply {
        instance_key: key(reply.standing.instance),
        position,
        created: reply.created,
        closed_keys: keys(reply.closed),
        opened_keys: keys(reply.opened),
        standing: shown(reply.standing),
        warnings: reply.warnings.into_iter().map(warning).collect(),
        plan: reply.plan.map(|it| plan(*it)),
        family: reply.family.into_iter().filter_map(shown).collect(),
        family_truncated: reply.family_truncated,
    })
}

/// The fault if an answer is of another kind than requested.
pub(crate) fn mismatch() -> ApiError {
    ApiError::internal("something was answered with something else than was asked for")
}
