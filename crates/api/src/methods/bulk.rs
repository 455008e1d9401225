//! `quorate.v1.BulkService`: many items in one request, each with its own result.
//!
//! Every item is a separate request to its own instance. So nothing is lost if this node stops in
//! the middle: a repeat finds finished items finished. A finished handover is also remembered as a
//! whole, so that a repeat does not give away work that came later.

use std::collections::{BTreeMap, BTreeSet};

use actors::request::{AnswerBody, Ask, DirectoryAsk, MailAsk};
use engine::{
    ADMIN_GROUP, ActOnInstance, Command, CompleteTask, InstanceAction, Key, Operator, View,
};
use futures::{StreamExt, stream};
use proto::v1;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Answered, Methods, command_of, inner, operator, page, view};
use crate::error::ApiError;
use crate::{Api, check, cursor, with_ack_token};
use cluster::codec;
use reads::convert;
use reads::queries::ListInbox;
use reads::request::{Inbox, InboxFilter, InboxNarrow, Page};

/// Code of an item that was done.
const DONE: &str = "OK";
/// Most tasks of one batch.
const BATCH_ITEMS_MAX: usize = 100;
/// Most items of one request that are in flight at once.
const IN_FLIGHT_MAX: usize = 8;
/// Namespace of the request ids that are made for the instances of a handover. Never changes.
const HANDOVERS: Uuid = Uuid::from_u128(0x52f1_9c6d_0b7e_5a34_91d8_3ce4_6a20_d7b9);

/// A checked request for a handover.
#[derive(Debug, Clone)]
struct Handover {
    /// The caller's request id.
    request_id: Uuid,
    /// The person who hands the work over.
    operator: Operator,
    /// The person who has the work.
    from: String,
    /// The person who gets it.
    to: String,
    /// The reason.
    reason: Option<String>,
    /// Only instances of this definition.
    definition: Option<String>,
    /// Also give future work to the other person.
    future: bool,
    /// The part of the work.
    page: Page,
    /// How much of the standing each result has.
    view: Option<View>,
}

/// The result of one item.
type Outcome = Result<v1::CommandReply, ApiError>;

pub(super) fn methods(to: &mut Methods) {
    to.method(handover).method(batch_complete);
}

async fn handover(api: Api, request: v1::HandoverRequest) -> Answered<v1::HandoverReply> {
    let (handed, next) = hand_over(&api, &asked(request)?).await?;
    let item = |(instance, tasks, outcome): (Key, Vec<Key>, Outcome)| v1::HandoverItem {
        instance_key: convert::key(instance),
        task_keys: tasks.into_iter().map(convert::key).collect(),
        result: Some(result(outcome)),
    };
    Ok(v1::HandoverReply {
        items: handed.into_iter().map(item).collect(),
        finished: next.is_none(),
        next_cursor: next.filter(|it| !it.is_empty()).map(|it| cursor::of_keys(&it)),
    })
}

fn asked(request: v1::HandoverRequest) -> Answered<Handover> {
    let request_id = check::request_id(request.request_id.as_deref())?.ok_or_else(|| {
        ApiError::invalid("request_id is empty; a handover is resumed under its own request id")
    })?;
    let (from, to) = (check::id("from", request.from)?, check::id("to", request.to)?);
    if from == to {
        return Err(ApiError::invalid("from and to are the same person; name another one"));
    }
    let operator = operator(request.operator)?;
    // The engine refuses this too, but only after the directory has changed.
    if request.future && !operator.groups.iter().any(|group| group == ADMIN_GROUP) {
        return Err(ApiError::not_administrator(&operator.user));
    }
    Ok(Handover {
        request_id,
        operator,
        future: request.future,
        from,
        to,
        reason: check::optional_text("reason", request.reason)?,
        definition: check::optional_id("definition_key", request.definition_key)?,
        page: page(request.page)?,
        view: view(request.view)?,
    })
}

/// Completes each task on its own, where the rules of the node allow it. The results have the order
/// of the items.
async fn batch_complete(
    api: Api,
    request: v1::BatchCompleteRequest,
) -> Answered<v1::BatchCompleteReply> {
    check::count("items", "tasks", request.items.len(), BATCH_ITEMS_MAX)?;
    let operator = operator(request.operator)?;
    let id = check::request_id(request.request_id.as_deref())?;
    let view = view(request.view)?;
    let keys: Vec<i64> = request.items.iter().map(|item| item.task_key).collect();
    let asks = request.items.into_iter().map(|item| completion(&operator, id, item));
    let outcomes = stream::iter(asks).map(|ask| carry_out(&api, ask, view));
    let outcomes: Vec<Outcome> = outcomes.buffered(IN_FLIGHT_MAX).collect().await;
    let item = |(task_key, outcome)| v1::BatchResult { task_key, result: Some(result(outcome)) };
    Ok(v1::BatchCompleteReply { items: keys.into_iter().zip(outcomes).map(item).collect() })
}

/// Completes one task of a batch. If the item has no request id, its id is derived from that of the
/// batch.
fn completion(operator: &Operator, batch: Option<Uuid>, item: v1::BatchItem) -> Answered<Ask> {
    let (instance, task) = inner("task_key", item.task_key)?;
    let command = Command::CompleteTask(CompleteTask {
        task: engine::TaskRef::Task(task),
        operator: operator.clone(),
        decision: check::optional_id("decision", item.decision)?,
        opinion: check::optional_text("opinion", item.opinion)?,
        variables: check::variables("variables", &item.variables_json)?,
        expected_version: item.expected_version,
        signature: None,
        batch: true,
        dry_run: false,
    });
    let of_batch = || Some(Uuid::new_v5(&batch?, &item.task_key.to_be_bytes()).to_string());
    let own = item.request_id.filter(|id| !id.is_empty());
    with_ack_token(command_of(instance, command, own.or_else(of_batch).as_deref())?, item.ack_token)
}

fn result(outcome: Outcome) -> v1::ItemResult {
    match outcome {
        Ok(reply) => v1::ItemResult {
            code: DONE.to_owned(),
            position: reply.position,
            standing: reply.standing,
            warnings: reply.warnings,
            ..v1::ItemResult::default()
        },
        Err(error) => {
            let refusal = error.refusal().clone();
            let v1::ErrorDetail { code, message, retryable, standing, ack_token, .. } = refusal;
            v1::ItemResult {
                code,
                message,
                retryable,
                standing,
                ack_token,
                ..v1::ItemResult::default()
            }
        }
    }
}

/// The instances and work items in one part of a handover. They are remembered, so that a repeat
/// does not give away work that came later. The instances remember their own replies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    work: Vec<(Key, Vec<Key>)>,
    next: Option<Vec<Key>>,
}

/// Hands over one part of a person's work, once. Returns the result for each instance, and where
/// the next part begins. If an instance can't be reached now, the next request repeats this part,
/// so that the instance is not skipped.
async fn hand_over(
    api: &Api,
    asked: &Handover,
) -> Answered<(Vec<(Key, Vec<Key>, Outcome)>, Option<Vec<Key>>)> {
    let (id, digest) = (part_of(asked), digest_of(asked));
    let part = match answered(api, id, digest, None).await? {
        Some(part) => part,
        None => {
            let part = find(api, asked).await?;
            answered(api, id, digest, Some(&part)).await?.unwrap_or(part)
        }
    };
    let items: Vec<(Key, Vec<Key>, Outcome)> = stream::iter(part.work)
        .map(|(instance, tasks)| async move {
            let ask = ask_of(asked, instance, &tasks);
            (instance, tasks, api.command(ask, asked.view, None).await)
        })
        .buffered(IN_FLIGHT_MAX)
        .collect()
        .await;
    let is_open = |(_, _, outcome): &(Key, Vec<Key>, Outcome)| {
        outcome.as_ref().is_err_and(|error| error.refusal().retryable)
    };
    let next = if items.iter().any(is_open) { Some(asked.page.after.clone()) } else { part.next };
    Ok((items, next))
}

/// The stored content of a part. If there is none, it is stored now.
async fn answered(
    api: &Api,
    id: Uuid,
    digest: Uuid,
    part: Option<&Part>,
) -> Answered<Option<Part>> {
    let reply = part.map(|part| codec::encode(part).to_vec());
    match api.ask(Ask::Mail(MailAsk::Answered { id, digest, reply })).await?.1 {
        AnswerBody::Answered(found) => {
            let decoded = found.map(|bytes| codec::decode(&bytes)).transpose();
            decoded.map_err(ApiError::internal)
        }
        _ => Err(ApiError::internal("a handover was answered with something else")),
    }
}

/// The id of a part, derived from the caller's request id and the beginning of the part.
fn part_of(asked: &Handover) -> Uuid {
    Uuid::new_v5(&HANDOVERS, &codec::encode(&("part", asked.request_id, &asked.page.after)))
}

fn digest_of(asked: &Handover) -> Uuid {
    let Handover { operator, from, to, reason, definition, future, .. } = asked;
    let groups: BTreeSet<&String> = operator.groups.iter().collect();
    let asked = (&operator.user, groups, from, to, reason, definition, future);
    Uuid::new_v5(&HANDOVERS, &codec::encode(&asked))
}

/// Finds the work items of a part.
async fn find(api: &Api, asked: &Handover) -> Answered<Part> {
    // This comes first, so that no new work comes while the rest is handed over.
    if asked.future && asked.page.after.is_empty() {
        let (person, by) = (asked.from.clone(), asked.to.clone());
        let replace = DirectoryAsk::Replace { person, by, definition: asked.definition.clone() };
        api.ask(Ask::Directory(replace)).await?;
    }
    let inbox = Inbox {
        user: asked.from.clone(),
        groups: Vec::new(),
        filter: InboxFilter::All,
        narrow: InboxNarrow { definition: asked.definition.clone(), ..InboxNarrow::default() },
    };
    let paged = api.find(ListInbox { inbox, page: asked.page.clone() }).await?;
    let mut by_instance: BTreeMap<Key, Vec<Key>> = BTreeMap::new();
    for key in paged.items.iter().map(|it| it.key) {
        by_instance.entry(key.instance()).or_default().push(key);
    }
    Ok(Part { work: by_instance.into_iter().collect(), next: paged.next })
}

/// The request to one instance. Its id is derived from the caller's id and the open work items. So
/// a repeat is noticed, and work that came later is not skipped.
fn ask_of(asked: &Handover, instance: Key, tasks: &[Key]) -> Ask {
    let mut name = asked.request_id.as_bytes().to_vec();
    for key in std::iter::once(&instance).chain(tasks) {
        name.extend_from_slice(&key.0.to_be_bytes());
    }
    let command = Command::Govern(ActOnInstance {
        operator: asked.operator.clone(),
        action: InstanceAction::Handover { from: asked.from.clone(), to: asked.to.clone() },
        reason: asked.reason.clone(),
        expected_version: None,
        dry_run: false,
    });
    Ask::Command {
        ack_token: None,
        made: None,
        instance,
        command,
        request_id: Some(Uuid::new_v5(&HANDOVERS, &name)),
        view: View::Brief,
    }
}

async fn carry_out(api: &Api, ask: Answered<Ask>, view: Option<View>) -> Outcome {
    api.command(ask?, view, None).await
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use actors::request::{AnswerBody, Failure};

    use super::*;

    use crate::fixtures;
    use reads::queries::{Found, Read};
    use reads::request::Paged;

    fn key(number: u64) -> Key {
        Key(fixtures::INSTANCE.0 * number)
    }

    /// Three instances with four items, in pages of two. Requests are recorded, and fail while
    /// `failing` is set.
    fn world(asked: Arc<Mutex<Vec<Ask>>>, failing: Arc<Mutex<Option<Failure>>>) -> Api {
        let remembered = Arc::new(Mutex::new(BTreeMap::new()));
        let ask = move |ask: Ask| {
            let answered = match &ask {
                Ask::Mail(MailAsk::Answered { id, reply, .. }) => {
                    let mut remembered = remembered.lock().expect("not poisoned");
                    if let Some(reply) = reply {
                        remembered.entry(*id).or_insert(reply.clone());
                    }
                    Some(AnswerBody::Answered(remembered.get(id).cloned()))
                }
                _ => None,
            };
            if answered.is_none() {
                asked.lock().expect("not poisoned").push(ask);
            }
            let failure = failing.lock().expect("not poisoned").clone();
            match (answered, failure) {
                (Some(body), _) => fixtures::at(body),
                (None, Some(failure)) => Err(failure),
                (None, None) => fixtures::at(AnswerBody::Reply(Box::new(fixtures::reply()))),
            }
        };
        let read = |read: Read| {
            let query = read.query.get::<ListInbox>().expect("the inbox is read");
            let all = [(1, 3), (1, 4), (2, 3), (3, 3)].map(|(of, local)| Key(key(of).0 + local));
            let after = query.page.after.first().copied();
            let is_wanted = query.inbox.narrow.definition.as_deref().is_none_or(|it| it == "leave");
            let is_left = |key: &Key| is_wanted && Some(*key) > after;
            let left: Vec<Key> = all.into_iter().filter(is_left).collect();
            let page: Vec<Key> = left.iter().copied().take(query.page.items_max as usize).collect();
            let next = page.last().filter(|_| page.len() < left.len()).map(|key| vec![*key]);
            let items = page.into_iter().map(fixtures::listed).collect();
            Ok(Found::of::<ListInbox>(Paged { items, next }))
        };
        fixtures::api_of(ask, read, true)
    }

    fn handover_of(after: Vec<Key>, items_max: u32) -> Handover {
        Handover {
            request_id: Uuid::from_u128(5),
            operator: operator(root()).expect("it is a person"),
            from: "ann".into(),
            to: "bob".into(),
            reason: None,
            definition: None,
            future: false,
            page: Page { items_max, after },
            view: None,
        }
    }

    #[tokio::test]
    async fn all_work_is_handed_over_part_by_part() {
        let asked = Arc::new(Mutex::new(Vec::new()));
        let api = world(asked.clone(), Arc::default());
        let (mut after, mut instances) = (Vec::new(), Vec::new());
        loop {
            let (items, next) = hand_over(&api, &handover_of(after, 2)).await.expect("it is read");
            instances.extend(items.iter().map(|(instance, tasks, _)| (*instance, tasks.len())));
            match next {
                Some(next) => after = next,
                None => break,
            }
        }
        assert_eq!(instances, [(key(1), 2), (key(2), 1), (key(3), 1)]);
        let ids = |asked: &Mutex<Vec<Ask>>| -> Vec<Uuid> {
            let asked = asked.lock().expect("not poisoned");
            let id = |ask: &Ask| match ask {
                Ask::Command { request_id, .. } => request_id.expect("each has one"),
                other => panic!("not a command: {other:?}"),
            };
            asked.iter().map(id).collect()
        };
        let first = ids(&asked);
        asked.lock().expect("not poisoned").clear();
        hand_over(&api, &handover_of(Vec::new(), 2)).await.expect("it is read");
        assert_eq!(ids(&asked), first[..1], "a repeat asks for the same, under the same ids");
    }

    #[tokio::test]
    async fn what_could_not_be_asked_is_not_passed_over() {
        let failing = Arc::new(Mutex::new(Some(Failure::NotLeader { leader: None })));
        let api = world(Arc::default(), failing.clone());
        let after = vec![Key(key(1).0 + 3)];
        let (items, next) =
            hand_over(&api, &handover_of(after.clone(), 2)).await.expect("it is read");
        assert_eq!((items.len(), next), (2, Some(after.clone())), "the same part again");
        let refused = Failure::Rejected {
            code: "NOT_AUTHORIZED".into(),
            message: String::new(),
            retryable: false,
            correctable: false,
            standing: None,
            remedy: None,
        };
        *failing.lock().expect("not poisoned") = Some(refused);
        let asked = Handover { request_id: Uuid::now_v7(), ..handover_of(after, 9) };
        let (items, next) = hand_over(&api, &asked).await.expect("it is read");
        assert_eq!(next, None, "asking again would not help");
        let is_refused = |error: &ApiError| error.refusal().code == "NOT_AUTHORIZED";
        assert!(items.iter().all(|(_, _, outcome)| outcome.as_ref().is_err_and(is_refused)));
    }

    #[tokio::test]
    async fn only_one_definition_may_be_wanted() {
        let api = world(Arc::default(), Arc::default());
        for (definition, count) in [("leave", 3), ("other", 0)] {
            let definition = Some(definition.to_owned());
            let request_id = Uuid::now_v7();
            let asked = Handover { request_id, definition, ..handover_of(Vec::new(), 9) };
            assert_eq!(hand_over(&api, &asked).await.expect("it is read").0.len(), count);
        }
    }

    fn root() -> Option<v1::Operator> {
        Some(v1::Operator { user: "root".into(), groups: vec!["admin".into()] })
    }

    #[test]
    fn a_handover_can_be_resumed() {
        let request = v1::HandoverRequest {
            request_id: Some("01890a5d-ac96-774b-bcce-b302099a8057".into()),
            operator: root(),
            from: "ann".into(),
            to: "bob".into(),
            ..Default::default()
        };
        assert_eq!(asked(request.clone()).expect("it is right").page.items_max, 100);
        let same = v1::HandoverRequest { to: "ann".into(), ..request.clone() };
        let without = v1::HandoverRequest { request_id: None, ..request.clone() };
        let clerk = v1::Operator { user: "ann".into(), groups: vec!["clerks".into()] };
        let future = v1::HandoverRequest { future: true, ..request.clone() };
        assert!(asked(future.clone()).expect("by an administrator").future);
        let by_clerk = v1::HandoverRequest { operator: Some(clerk), ..future };
        for (wrong, part) in
            [(same, "same person"), (without, "request_id"), (by_clerk, "keeps the directory")]
        {
            let error = asked(wrong).expect_err("it is wrong");
            assert!(error.refusal().message.contains(part), "{}", error.refusal().message);
        }
    }

    #[tokio::test]
    async fn a_batch_has_a_largest_size_and_wrong_items_hide_no_others() {
        let noted = Arc::new(Mutex::new(Vec::new()));
        let api = world(noted.clone(), Arc::default());
        let batch = |items| {
            let request_id = Some(Uuid::from_u128(5).to_string());
            batch_complete(
                api.clone(),
                v1::BatchCompleteRequest {
                    request_id,
                    operator: root(),
                    items,
                    ..Default::default()
                },
            )
        };
        let item = |task_key| v1::BatchItem { task_key, ..Default::default() };
        assert!(batch(Vec::new()).await.is_err());
        assert!(batch(vec![item(-1); BATCH_ITEMS_MAX + 1]).await.is_err());
        let reply = batch(vec![item(-1), item((1 << 21) + 3)]).await.expect("it is right");
        let codes = reply.items.into_iter().map(|it| it.result.unwrap_or_default().code);
        assert_eq!(codes.collect::<Vec<_>>(), ["INVALID_ARGUMENT", DONE]);
        batch(vec![item((1 << 21) + 3)]).await.expect("it is right");
        let noted = noted.lock().expect("not poisoned");
        let [Ask::Command { command, request_id, .. }, again] = noted.as_slice() else {
            panic!("one is carried out in each: {noted:?}")
        };
        assert!(matches!(command, Command::CompleteTask(CompleteTask { batch: true, .. })));
        assert!(request_id.is_some() && noted[0] == *again, "a repeat is noticed");
    }
}
