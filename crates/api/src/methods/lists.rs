//! `quorate.v1.ListService`: open work, decisions, started instances and copies of a person.

use engine::Operator;
use proto::v1;

use super::search::{OUTCOMES, check_one_of};
use super::task::time;
use super::{Answered, Methods, page};
use crate::{Api, check, cursor, reply};
use reads::queries::{CountInbox, ListCopies, ListDone, ListSummaries, ListUnacknowledged};
use reads::request::{Narrow, PersonQuery};

/// Most instances of a request for summaries.
const SUMMARIES_MAX: usize = 100;

pub(super) fn methods(to: &mut Methods) {
    to.method(count_inbox)
        .method(list_done)
        .method(list_copies)
        .method(list_summaries)
        .method(list_unacknowledged);
}

/// The query for a page of a person's list.
fn of_person(
    user: String,
    page: Option<v1::Page>,
    narrow: Option<Narrow>,
) -> Answered<PersonQuery> {
    let page = page.unwrap_or_default();
    Ok(PersonQuery {
        user: check::id("user", user)?,
        items_max: check::page_size(page.page_size)?,
        behind: cursor::rank(page.cursor.as_deref())?,
        narrow,
    })
}

/// Checks the filter of a person's list. None if it has no condition.
pub(super) fn narrow(api: &Api, filter: Option<v1::OwnFilter>) -> Answered<Option<Narrow>> {
    let filter = filter.unwrap_or_default();
    let states = ["running", "returned", "suspended", "finished"].into_iter().chain(OUTCOMES);
    check_one_of("state", filter.state.as_deref(), &Vec::from_iter(states))?;
    let narrow = Narrow {
        definition: check::optional_id("definition_key", filter.definition_key)?,
        since: time("since", filter.since_ms)?,
        before: time("before", filter.before_ms)?,
        state: filter.state,
        text: check::optional_id("text", filter.text)?,
    };
    if narrow == Narrow::default() {
        return Ok(None);
    }
    api.call.iter().try_for_each(|it| it.check_own_filter(narrow.definition.as_deref()))?;
    Ok(Some(narrow))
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

pub(super) async fn list_done(
    api: Api,
    request: v1::ListDoneRequest,
) -> Answered<v1::ListDoneReply> {
    let query =
        ListDone { of: of_person(request.user, request.page, narrow(&api, request.filter)?)? };
    let (positions, found) = api.read_all(query, request.freshness).await?;
    let (items, next_cursor) = reply::ranked(found);
    Ok(v1::ListDoneReply { truncated: next_cursor.is_some(), next_cursor, items, positions })
}

pub(super) async fn list_copies(
    api: Api,
    request: v1::ListCopiesRequest,
) -> Answered<v1::ListCopiesReply> {
    let of = of_person(request.user, request.page, narrow(&api, request.filter)?)?;
    let query = ListCopies { of, only_unread: request.unread };
    let (positions, found) = api.read_all(query, request.freshness).await?;
    let (copies, next_cursor) = reply::ranked(found);
    Ok(v1::ListCopiesReply { truncated: next_cursor.is_some(), next_cursor, copies, positions })
}

async fn list_summaries(
    api: Api,
    request: v1::ListSummariesRequest,
) -> Answered<v1::ListSummariesReply> {
    let (user, groups) =
        (check::id("user", request.user)?, check::groups("groups", request.groups)?);
    check::count("instance_keys", "keys", request.instance_keys.len(), SUMMARIES_MAX)?;
    let keys = request.instance_keys.into_iter().map(|it| check::instance_key("instance_keys", it));
    let query = ListSummaries {
        person: Operator { user, groups },
        instances: keys.collect::<Answered<_>>()?,
    };
    let (positions, summaries) = api.read_all(query, request.freshness).await?;
    Ok(v1::ListSummariesReply { summaries, positions })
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
