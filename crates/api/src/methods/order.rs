//! `quorate.v1.OrderService`: one action for everything that a filter finds.

use std::collections::BTreeMap;
use std::time::Duration;

use actors::request::{Ask, Failure};
use engine::{
    ADMIN_GROUP, Digest, Key, Mending, Migration, Order, OrderAction, OrderChange, RerouteTokens,
    Variables,
};
use futures::{StreamExt, TryStreamExt, stream};
use proto::v1;
use raft_store::{CardKind, OPEN_ORDERS_MAX};
use tokio::time::Instant;
use uuid::Uuid;

use super::approval::siblings;
use super::search::search;
use super::{Methods, operator, version};
use crate::error::{Answered, ApiError, TOO_LARGE};
use crate::{Api, check, cursor, order_item};
use cluster::codec;
use reads::convert;
use reads::queries::{GetDefinition, GetOrder, ListOrders, OrderPage};
use reads::request::{DefinitionName, Search};

/// Most items of an order.
const ITEMS_MAX: usize = 100_000;
/// Longest wait for the end of an order.
const WAIT_MS_MAX: u64 = 60_000;
/// Pause between two looks at an order that somebody waits for.
const LOOK_PAUSE: Duration = Duration::from_millis(25);

/// What all requests for an order have.
struct Placing {
    request_id: Option<String>,
    operator: Option<v1::Operator>,
    reason: Option<String>,
    dry_run: bool,
    wait_ms: u64,
    page: Option<v1::Page>,
}

macro_rules! placing {
    ($it:ident) => {
        Placing {
            request_id: $it.request_id,
            operator: $it.operator,
            reason: $it.reason,
            dry_run: $it.dry_run,
            wait_ms: $it.wait_ms,
            page: $it.page,
        }
    };
}

pub(super) fn methods(to: &mut Methods) {
    to.method(mend_incidents)
        .method(mend_dispatches)
        .method(migrate)
        .method(govern)
        .method(reroute)
        .method(get)
        .method(list)
        .method(cancel);
}

async fn mend_incidents(api: Api, it: v1::MendIncidentsRequest) -> Answered<v1::OrderReply> {
    let mending =
        Mending { skips: it.skip, variables: check::variables("variables", &it.variables_json)? };
    place(
        api,
        search(CardKind::Incident, it.filter, None, None)?,
        OrderAction::Mend(mending),
        placing!(it),
    )
    .await
}

async fn mend_dispatches(api: Api, it: v1::MendDispatchesRequest) -> Answered<v1::OrderReply> {
    let action = if it.skip { OrderAction::SkipDispatch } else { OrderAction::RetryDispatch };
    place(api, search(CardKind::Dispatch, it.filter, None, None)?, action, placing!(it)).await
}

async fn migrate(api: Api, it: v1::MigrateInstancesRequest) -> Answered<v1::OrderReply> {
    let mut search = search(CardKind::Instance, it.filter, None, None)?;
    let key =
        check::id("definition_key", search.filter.definition_key.clone().unwrap_or_default())?;
    let which = DefinitionName::Key { key, version: version(it.to_version)? };
    let target = api.find(GetDefinition { which, with_file: false }).await?.definition;
    let mut mapping = BTreeMap::new();
    for entry in &it.mapping {
        let pair = entry.split_once('=').filter(|(old, _)| !mapping.contains_key(*old));
        let (old, new) = pair.ok_or_else(|| {
            ApiError::invalid(format!("mapping has `{entry}`; write OLD=NEW, and each old id once"))
        })?;
        mapping.insert(old.to_owned(), new.to_owned());
    }
    search.ids = mapping.keys().chain(mapping.values()).cloned().collect();
    // Whoever names one instance hears why it does not move.
    if search.instance.is_none() {
        search.not_version = Some(target.version);
        search.filter.state.get_or_insert_with(|| "running".to_owned());
    }
    place(
        api,
        search,
        OrderAction::Migrate(Migration { version: target.version, mapping }),
        placing!(it),
    )
    .await
}

async fn govern(api: Api, it: v1::GovernInstancesRequest) -> Answered<v1::OrderReply> {
    let (action, state) = match check::word("action", it.action)? {
        v1::Governing::Suspend => (OrderAction::Suspend, "running"),
        v1::Governing::Resume => (OrderAction::Resume, "suspended"),
        v1::Governing::Terminate => (OrderAction::Terminate, "running"),
        v1::Governing::Unspecified => {
            return Err(ApiError::invalid("action is missing; send suspend, resume or terminate"));
        }
    };
    // Otherwise each item would be refused.
    if action == OrderAction::Terminate && it.reason.as_ref().is_none_or(|it| it.trim().is_empty())
    {
        return Err(ApiError::new("REASON_REQUIRED", "say in reason why the instances end"));
    }
    let mut search = search(CardKind::Instance, it.filter, None, None)?;
    // An empty filter stays empty, and is refused. Whoever names one instance hears what it says.
    if search.instance.is_none() && search.filter != v1::Filter::default() {
        search.filter.state.get_or_insert_with(|| state.to_owned());
    }
    place(api, search, action, placing!(it)).await
}

async fn reroute(api: Api, it: v1::RerouteInstancesRequest) -> Answered<v1::OrderReply> {
    let mut search = search(CardKind::Instance, it.filter, None, None)?;
    check::id("definition_key", search.filter.definition_key.clone().unwrap_or_default())?;
    let tokens = RerouteTokens {
        from: vec![check::id("node", search.filter.node.clone().unwrap_or_default())?],
        to: check::id("to", it.to)?,
        siblings: siblings(it.siblings)?,
        variables: Variables::new(),
    };
    if it.reason.as_ref().is_none_or(|it| it.trim().is_empty()) {
        return Err(ApiError::new("REASON_REQUIRED", "say in reason why the instances move"));
    }
    // The search refuses a node that no version has.
    search.ids = vec![tokens.to.clone()];
    place(api, search, OrderAction::Reroute(tokens), placing!(it)).await
}

async fn place(
    api: Api,
    search: Search,
    action: OrderAction,
    it: Placing,
) -> Answered<v1::OrderReply> {
    if search.filter == v1::Filter::default() {
        return Err(ApiError::invalid(
            "the filter is empty; name at least a definition, a cause, a code, a state or a key",
        ));
    }
    let (operator, reason) = (operator(it.operator)?, check::optional_text("reason", it.reason)?);
    let asked = codec::encode(&(&search.filter, &action, &operator, &reason));
    if asked.len() > check::TEXT_BYTES_MAX {
        return Err(ApiError::too_large("the order", asked.len(), check::TEXT_BYTES_MAX));
    }
    let order = Order {
        action,
        operator,
        reason,
        made: None,
        digest: Uuid::new_v5(&Uuid::NAMESPACE_OID, &asked),
    };
    let id = check::request_id(it.request_id.as_deref())?.unwrap_or_else(Uuid::now_v7);
    let (query, until, digest) = (query(id, it.page)?, until(it.wait_ms)?, order.digest);
    if it.dry_run {
        return try_out(&api, &order, &items(&api, search).await?, &query).await;
    }
    let is_missing = |error: &ApiError| error.refusal().code == "ORDER_NOT_FOUND";
    if let Err(error) = read(&api, &query, Instant::now(), None).await {
        if !is_missing(&error) {
            return Err(error);
        }
        if query.from > 0 {
            return Err(ApiError::invalid(
                "a cursor would place a second order; get the first one by its id",
            ));
        }
        let placed =
            OrderChange::Placed(Box::new(order), Default::default(), items(&api, search).await?);
        api.ask(Ask::Order(id, placed)).await?;
    }
    match read(&api, &query, until, None).await {
        Ok((reply, found)) if found == digest => Ok(reply),
        Ok(_) => Err(Failure::IdempotencyConflict {
            message: format!("request id {id} belongs to another order; take a new one"),
            instance: None,
        }
        .into()),
        Err(error) if is_missing(&error) => Err(ApiError::new(
            "OVERLOADED",
            format!("{OPEN_ORDERS_MAX} orders are running; wait for one, or cancel it"),
        )),
        Err(error) => Err(error),
    }
}

/// The keys of all that a search finds.
pub(super) async fn items(api: &Api, mut search: Search) -> Answered<Vec<Key>> {
    let mut keys = Vec::new();
    search.items_max = check::PAGE_ITEMS_MAX;
    while keys.len() <= ITEMS_MAX {
        let page = api.find(search.clone()).await?;
        keys.extend(page.items.into_iter().map(|(rank, _)| rank.key));
        search.behind = page.next;
        if page.next.is_none() && keys.len() <= ITEMS_MAX {
            return Ok(keys);
        }
    }
    Err(ApiError::new(
        TOO_LARGE,
        format!("the filter finds more than {ITEMS_MAX} items; divide them with since and before"),
    ))
}

/// Tries one page of the items, and changes nothing.
async fn try_out(
    api: &Api,
    order: &Order,
    keys: &[Key],
    query: &GetOrder,
) -> Answered<v1::OrderReply> {
    let page: Vec<Key> = keys.iter().skip(query.from).take(query.items_max).copied().collect();
    let results = stream::iter(page).map(|key| async move {
        let answer = api.ask(order_item::ask(order, None, key)).await.map(|(_, body)| body);
        order_item::foreseen(key, answer)
    });
    let results = results.buffered(engine::PORTION_ITEMS).try_collect().await?;
    let next_cursor = Some(query.from.saturating_add(query.items_max))
        .filter(|it| *it < keys.len())
        .map(cursor::of_number);
    Ok(v1::OrderReply {
        order: Some(convert::order(order, "dry_run", keys.len())),
        results,
        truncated: next_cursor.is_some(),
        next_cursor,
    })
}

fn query(id: Uuid, page: Option<v1::Page>) -> Answered<GetOrder> {
    let page = page.unwrap_or_default();
    Ok(GetOrder {
        id,
        only_refused: false,
        from: cursor::number(page.cursor.as_deref())?,
        items_max: check::page_size(page.page_size)? as usize,
    })
}

fn until(wait_ms: u64) -> Answered<Instant> {
    Ok(Instant::now() + Duration::from_millis(check::number("wait_ms", wait_ms, 0, WAIT_MS_MAX)?))
}

fn order_id(text: &str) -> Answered<Uuid> {
    text.parse()
        .map_err(|_| ApiError::invalid("order_id is not a UUID; take one from the list of orders"))
}

/// Reads an order once it has ended, or the time has come.
async fn read(
    api: &Api,
    query: &GetOrder,
    until: Instant,
    freshness: Option<v1::Freshness>,
) -> Answered<(v1::OrderReply, Digest)> {
    loop {
        let (_, OrderPage { reply, digest, next }) =
            api.read(query.clone(), freshness.clone()).await?;
        if Instant::now() >= until || reply.order.as_ref().is_some_and(|it| it.state != "running") {
            return Ok((
                v1::OrderReply {
                    truncated: next.is_some(),
                    next_cursor: next.map(cursor::of_number),
                    ..reply
                },
                digest,
            ));
        }
        tokio::time::sleep(LOOK_PAUSE).await;
    }
}

async fn get(api: Api, it: v1::GetOrderRequest) -> Answered<v1::OrderReply> {
    let query = GetOrder { only_refused: it.refused, ..query(order_id(&it.order_id)?, it.page)? };
    Ok(read(&api, &query, until(it.wait_ms)?, it.freshness).await?.0)
}

async fn list(api: Api, it: v1::ListOrdersRequest) -> Answered<v1::ListOrdersReply> {
    let (position, found) = api.read(ListOrders {}, it.freshness).await?;
    Ok(v1::ListOrdersReply { orders: found, position })
}

async fn cancel(api: Api, it: v1::CancelOrderRequest) -> Answered<v1::OrderReply> {
    let (by, query) = (operator(it.operator)?, query(order_id(&it.order_id)?, None)?);
    let order = read(&api, &query, Instant::now(), None).await?.0.order.unwrap_or_default();
    if order.operator != by.user && !by.groups.iter().any(|it| it == ADMIN_GROUP) {
        return Err(ApiError::new(
            "NOT_AUTHORIZED",
            format!("only {} or a member of {ADMIN_GROUP} may cancel this order", order.operator),
        ));
    }
    api.ask(Ask::Order(query.id, OrderChange::Cancelled)).await?;
    Ok(read(&api, &query, Instant::now() + Duration::from_secs(1), None).await?.0)
}
