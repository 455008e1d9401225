//! The lists over all instances. They share one filter, and each refuses what it can't do.

use engine::{DispatchState, IncidentCode};
use proto::v1;
use raft_store::{CardKind, Scale};

use super::lists::narrow;
use super::{Methods, version};
use crate::error::{Answered, ApiError};
use crate::{Api, check, cursor, reply};
use reads::queries::GroupIncidents;
use reads::request::{FieldComparison, Hit, Rank, Search};

/// Most conditions of a filter.
const CONDITIONS_MAX: usize = 32;

/// The classes of outcomes.
pub(super) const OUTCOMES: [&str; 8] = [
    "completed",
    "rejected",
    "terminated",
    "withdrawn",
    "revoked",
    "voided",
    "timed_out",
    "abandoned",
];

/// Carries out a search, and makes a reply of its page.
macro_rules! page {
    ($api:expr, $search:expr, $freshness:expr, $kind:ident in $reply:ident.$list:ident) => {{
        let number = order_of(&$search);
        let (positions, mut page) = $api.read_all(resumed($search)?, $freshness).await?;
        page.next = page.next.map(|it| Rank { number, ..it });
        let (hits, next_cursor) = reply::ranked(page);
        let of_kind = |hit| if let Hit::$kind(it) = hit { Some(*it) } else { None };
        let $list = hits.into_iter().filter_map(of_kind).collect();
        Ok(v1::$reply { $list, truncated: next_cursor.is_some(), next_cursor, positions })
    }};
}

/// The function for a list that takes a filter.
macro_rules! list {
    ($request:ident, $kind:ident in $reply:ident.$list:ident) => {
        async |api: Api, it: v1::$request| {
            let search = search(CardKind::$kind, it.filter, it.sorting, it.page)?;
            page!(api, search, it.freshness, $kind in $reply.$list)
        }
    };
}

pub(super) fn methods(to: &mut Methods) {
    to.method(list!(ListInstancesRequest, Instance in ListInstancesReply.instances))
        .method(list!(ListTasksRequest, Task in ListTasksReply.tasks))
        .method(list!(ListJobsRequest, Job in ListJobsReply.jobs))
        .method(list!(ListIncidentsRequest, Incident in ListIncidentsReply.incidents))
        .method(list!(ListDispatchesRequest, Dispatch in ListDispatchesReply.dispatches))
        .method(list_initiated)
        .method(group_incidents);
}

pub(super) async fn list_initiated(
    api: Api,
    request: v1::ListInitiatedRequest,
) -> Answered<v1::ListInitiatedReply> {
    let (since_ms, before_ms) =
        request.filter.as_ref().map_or((None, None), |it| (it.since_ms, it.before_ms));
    let initiator = Some(check::id("user", request.user)?);
    let filter = v1::Filter { initiator, since_ms, before_ms, ..Default::default() };
    let mut search = search(CardKind::Instance, Some(filter), None, request.page)?;
    (search.backwards, search.only_roots) = (true, true);
    search.own = narrow(&api, request.filter)?;
    page!(api, search, request.freshness, Instance in ListInitiatedReply.instances)
}

async fn group_incidents(
    api: Api,
    request: v1::GroupIncidentsRequest,
) -> Answered<v1::GroupIncidentsReply> {
    let v1::GroupIncidentsRequest { definition_key, node, code, freshness } = request;
    let filter = v1::Filter { definition_key, node, code, ..Default::default() };
    let query = GroupIncidents { search: search(CardKind::Incident, Some(filter), None, None)? };
    let (positions, found) = api.read_all(query, freshness).await?;
    Ok(v1::GroupIncidentsReply { positions, ..found })
}

/// A number for the kind and the order of a list. Its cursors carry it.
fn order_of(search: &Search) -> u32 {
    (search.kind as u32) << 3
        | search.scale.map_or(0, |it| it as u32 + 1) << 1
        | u32::from(search.backwards)
}

/// Refuses the cursor of another list, whose place would mean nothing here.
fn resumed(mut search: Search) -> Answered<Search> {
    let own = order_of(&search);
    if search.behind.as_mut().is_some_and(|it| std::mem::take(&mut it.number) != own) {
        return Err(ApiError::invalid(
            "cursor belongs to another list or sorting; repeat those of the page before",
        ));
    }
    Ok(search)
}

/// What a kind has beside the filters that all share.
struct Abilities {
    name: &'static str,
    filters: &'static str,
    states: Vec<&'static str>,
    sorts: &'static str,
}

fn abilities(kind: CardKind) -> Abilities {
    let of = |name, filters, states: &'static str, sorts| Abilities {
        name,
        filters,
        states: states.split_whitespace().collect(),
        sorts,
    };
    match kind {
        CardKind::Instance => Abilities {
            states: [&["running", "suspended", "incident", "finished"][..], &OUTCOMES].concat(),
            ..of("instances", "state, code, holder", "", "time")
        },
        CardKind::Task => of(
            "tasks",
            "state, holder, offered_to, due_before",
            "assigned unassigned",
            "time, due, priority",
        ),
        CardKind::Job => of(
            "jobs",
            "state, holder, job_type",
            "offered unserved leased paused failed suspended internal",
            "time, priority",
        ),
        CardKind::Incident => of("incidents", "code, cause", "", "time"),
        CardKind::Dispatch => Abilities {
            states: DispatchState::ALL.map(|(_, name)| name).to_vec(),
            ..of("dispatches", "state, receiver", "", "time")
        },
    }
}

/// Checks a request for a list.
pub(crate) fn search(
    kind: CardKind,
    filter: Option<v1::Filter>,
    sorting: Option<v1::Sorting>,
    page: Option<v1::Page>,
) -> Answered<Search> {
    let (filter, sorting, page) =
        (filter.unwrap_or_default(), sorting.unwrap_or_default(), page.unwrap_or_default());
    let can = abilities(kind);
    check_fields(&filter, &can)?;
    check_values(&filter, &can)?;
    let (word, scale) = match check::word("sort", sorting.sort)? {
        v1::SortBy::Time => ("time", None),
        v1::SortBy::Due => ("due", Some(Scale::Due)),
        v1::SortBy::Priority => ("priority", Some(Scale::Priority)),
    };
    if !can.sorts.contains(word) {
        return Err(ApiError::invalid(format!(
            "{} can't be sorted by {word}, only by {}",
            can.name, can.sorts
        )));
    }
    let comparison = |text: &String| {
        FieldComparison::parse(text).ok_or_else(|| {
            ApiError::invalid(format!(
                "`{text}` is no condition; write a name, one of = < <= > >=, and a value. Send each condition by itself, write numbers without commas or units and dates as in 2027-12-31, and put a value with such a sign in double quotes"
            ))
        })
    };
    let named =
        filter.instance_key.map(|it| check::instance_key("instance_key", it)).transpose()?;
    let instance = named.or(filter
        .key
        .map(|it| check::key("key", it))
        .transpose()?
        .map(engine::Key::instance));
    Ok(Search {
        kind,
        comparisons: filter.conditions.iter().map(comparison).collect::<Answered<_>>()?,
        held_by: filter.holder.clone().filter(|_| kind == CardKind::Instance),
        filter,
        instance,
        scale,
        backwards: sorting.descending != (scale == Some(Scale::Priority)),
        items_max: check::page_size(page.page_size)?,
        behind: cursor::rank(page.cursor.as_deref())?,
        ..Search::default()
    })
}

fn check_fields(it: &v1::Filter, can: &Abilities) -> Answered<()> {
    let shared = [
        ("definition_key", &it.definition_key),
        ("node", &it.node),
        ("initiator", &it.initiator),
        ("business_key", &it.business_key),
        ("business_key_prefix", &it.business_key_prefix),
        ("text", &it.text),
    ];
    let own = [
        ("state", &it.state),
        ("code", &it.code),
        ("cause", &it.cause),
        ("holder", &it.holder),
        ("offered_to", &it.offered_to),
        ("job_type", &it.job_type),
        ("receiver", &it.receiver),
        ("due_before", &it.due_before_ms.map(|it| it.to_string())),
    ];
    if let Some((field, _)) =
        own.iter().find(|(field, value)| value.is_some() && !can.filters.contains(field))
    {
        let (Abilities { name, filters, .. }, shared) =
            (can, shared.map(|(field, _)| field).join(", "));
        return Err(ApiError::invalid(format!(
            "{name} have no filter {field}; they have {filters}, {shared}, version, since, before, conditions, instance_key and key"
        )));
    }
    for (field, value) in shared.into_iter().chain(own) {
        // An empty value must not widen an order by mistake.
        if value.is_some() && check::optional_id(field, value.clone())?.is_none() {
            return Err(ApiError::invalid(format!(
                "{field} is empty; give it a value, or leave it out"
            )));
        }
    }
    Ok(())
}

/// Refuses a value that is none of these words.
pub(super) fn check_one_of(field: &str, value: Option<&str>, words: &[&str]) -> Answered<()> {
    match value.filter(|value| !words.contains(value)) {
        Some(value) => Err(ApiError::invalid(format!(
            "{field} is `{value}`; send one of {}",
            words.join(", ")
        ))),
        None => Ok(()),
    }
}

fn check_values(it: &v1::Filter, can: &Abilities) -> Answered<()> {
    check_one_of("state", it.state.as_deref(), &can.states)?;
    check_one_of("code", it.code.as_deref(), &IncidentCode::NAMES)?;
    let is_closed = DispatchState::ALL
        .iter()
        .any(|(state, name)| state.is_closed() && it.state.as_deref() == Some(name));
    let needs_definition = version(it.version)?.is_some() || !it.conditions.is_empty();
    let rules = [
        (
            needs_definition && it.definition_key.is_none(),
            "version and conditions belong to a definition; send definition_key too",
        ),
        (
            it.conditions.len() > CONDITIONS_MAX,
            &format!("send at most {CONDITIONS_MAX} conditions"),
        ),
        (
            it.cause.as_ref().is_some_and(|it| u32::from_str_radix(it, 16).is_err()),
            "cause is no id of a group; take one from the groups of incidents",
        ),
        (
            is_closed && it.instance_key.or(it.key).is_none(),
            "closed dispatches are listed for one instance; send instance_key too",
        ),
    ];
    rules
        .into_iter()
        .find(|(is_broken, _)| *is_broken)
        .map_or(Ok(()), |(_, rule)| Err(ApiError::invalid(rule)))
}
