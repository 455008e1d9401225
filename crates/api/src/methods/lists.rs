//! `quorate.v1.ListService`: open work, decisions, started instances and copies of a person.

use proto::v1;

use super::{Answered, Methods, page};
use crate::{Api, check, cursor, reply};
use reads::queries::{CountInbox, ListCopies, ListDone, ListUnacknowledged};
use reads::request::PersonQuery;

pub(super) fn methods(to: &mut Methods) {
    to.method(count_inbox).method(list_done).method(list_copies).method(list_unacknowledged);
}

/// The query for a page of a person's list.
fn of_person(user: String, page: Option<v1::Page>) -> Answered<PersonQuery> {
    let page = page.unwrap_or_default();
    Ok(PersonQuery {
        user: check::id("user", user)?,
        items_max: check::page_size(page.page_size)?,
        behind: cursor::rank(page.cursor.as_deref())?,
    })
}

async fn count_inbox(api: Api, request: v1::CountInboxRequest) -> Answered<v1::CountInboxReply> {
    let query = CountInbox {
        user: check::id("user", request.user)?,
        groups: check::groups("groups", request.groups)?,
    };
    let (positions, counts) = api.read_all(query, request.freshness).await?;
    Ok(v1::CountInboxReply {
        assigned: counts.assigned,
        offered: counts.offered,
        unread_copies: counts.unread_copies,
        capped: counts.is_capped(),
        positions,
    })
}

async fn list_done(api: Api, request: v1::ListDoneRequest) -> Answered<v1::ListDoneReply> {
    let query = ListDone { of: of_person(request.user, request.page)? };
    let (positions, found) = api.read_all(query, request.freshness).await?;
    let (items, next_cursor) = reply::ranked(found);
    Ok(v1::ListDoneReply { truncated: next_cursor.is_some(), next_cursor, items, positions })
}

async fn list_copies(api: Api, request: v1::ListCopiesRequest) -> Answered<v1::ListCopiesReply> {
    let query =
        ListCopies { of: of_person(request.user, request.page)?, only_unread: request.unread };
    let (positions, found) = api.read_all(query, request.freshness).await?;
    let (copies, next_cursor) = reply::ranked(found);
    Ok(v1::ListCopiesReply { truncated: next_cursor.is_some(), next_cursor, copies, positions })
}

async fn list_unacknowledged(
    api: Api,
    request: v1::ListUnacknowledgedRequest,
) -> Answered<v1::ListUnacknowledgedReply> {
    let query = ListUnacknowledged { page: page(request.page)? };
    let (positions, found) = api.read_all(query, request.freshness).await?;
    let (instances, next_cursor) = reply::paged(found);
    Ok(v1::ListUnacknowledgedReply {
        truncated: next_cursor.is_some(),
        next_cursor,
        instances,
        positions,
    })
}
