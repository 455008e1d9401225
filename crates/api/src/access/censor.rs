//! Takes out of an answer what its caller may not see.
//!
//! It goes by the description of the messages, so a new method is censored too. A message with an `instance_key`
//! is about that instance; any other one is about the instance of the message around it, or of the call.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError};

use access::Right;
use engine::Key;
use futures::future::try_join_all;
use prost::Message;
use proto::reflect::{DynamicMessage, ReflectMessage, Value};
use proto::v1;

use super::Call;
use super::call::broken;
use crate::error::{Answered, ApiError};
use reads::queries::ListSights;
use reads::request::{HIDDEN, Sight, keep_shown};

/// Fields with variables by name. Every other field with JSON is left out as a whole.
const VARIABLES: [&str; 3] = ["variables_json", "fields_json", "inputs_json"];
/// Fields in which the engine or a worker may quote a variable.
const QUOTES: [&str; 5] = ["message", "problem", "doubt", "auto_skip_failed", "correlation_key"];
/// Refusals that may do so.
const QUOTING: [&str; 4] =
    ["SERVICE_FAILED", "PRE_EVENT_FAILED", "NO_ROUTE_MATCHED", "NO_PARTICIPANT"];

type Sights = BTreeMap<Key, Option<Arc<Sight>>>;

/// False if the caller may see all that the method can answer.
pub(super) fn is_needed(call: &Call) -> bool {
    let shows_answers = matches!(call.rule.method.name(), "ListDispatches" | "GetDispatch");
    !call.sees_all(None) || (shows_answers && !call.has(Right::Administer, None))
}

pub(super) async fn answer(call: &Call, answered: Answered<Vec<u8>>) -> Answered<Vec<u8>> {
    let taken = || {
        ApiError::new(
            "IDEMPOTENCY_CONFLICT",
            "the business key or request id is taken; choose another one",
        )
    };
    match answered {
        Ok(bytes) => {
            let mut reply =
                DynamicMessage::decode(call.rule.method.output(), &*bytes).map_err(broken)?;
            match whole(call, &mut reply).await? {
                Left::All => Ok(bytes),
                Left::Part => Ok(reply.encode_to_vec()),
                // Only a start can be answered with the instance of somebody else.
                Left::Nothing => Err(taken()),
            }
        }
        Err(error) => {
            let mut detail = proto::json::dynamic(error.refusal());
            Err(ApiError(Box::new(match whole(call, &mut detail).await? {
                Left::All => return Err(error),
                Left::Part => detail.transcode_to().map_err(broken)?,
                Left::Nothing if error.0.code == "IDEMPOTENCY_CONFLICT" => return Err(taken()),
                Left::Nothing => v1::ErrorDetail { standing: None, instance_key: None, ..*error.0 },
            })))
        }
    }
}

/// What the censor has left of a message.
enum Left {
    /// It has not touched it.
    All,
    Part,
    Nothing,
}

/// What a message is about.
#[derive(Default)]
struct Topics {
    instances: BTreeSet<Key>,
    has_service_call: bool,
}

async fn whole(call: &Call, message: &mut DynamicMessage) -> Answered<Left> {
    let sights = || call.sights.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let (of_call, mut topics) = (sights(), Topics::default());
    collect(message, &mut topics);
    let mut keys = BTreeSet::from_iter(topics.instances.iter().map(|it| it.instance()));
    keys.retain(|key| !of_call.contains_key(key));
    let mut all = of_reader(call, &keys).await?;
    keys.retain(|key| !all.contains_key(key));
    let found = try_join_all(keys.iter().map(|key| call.sight(*key))).await?;
    // A call that sees all keeps no sights of its own.
    all.extend(sights());
    all.extend(keys.into_iter().zip(found));
    let is_open = |it: &Option<Arc<Sight>>| {
        it.as_deref().is_some_and(|it| call.sees(it) && call.limit(it).is_none())
    };
    if !topics.has_service_call
        && all.values().all(is_open)
        && topics.instances.iter().all(|it| all.contains_key(it))
    {
        return Ok(Left::All);
    }
    let around = of_call.values().flatten().next().filter(|_| of_call.len() == 1);
    let stays = censor(call, &all, around.map(|it| &**it), message);
    Ok(if stays { Left::Part } else { Left::Nothing })
}

/// What a person who acts for themselves may read of these instances, with one read for each partition.
/// Those that are missing are read one by one.
async fn of_reader(call: &Call, keys: &BTreeSet<Key>) -> Answered<Sights> {
    let Some(person) = call.own_person() else { return Ok(Sights::new()) };
    let mut of_partitions: BTreeMap<_, Vec<Key>> = BTreeMap::new();
    for key in keys {
        of_partitions.entry(key.partition()).or_default().push(*key);
    }
    let (api, mut reads) = (call.api(), Vec::new());
    for (partition, instances) in of_partitions {
        reads.push(api.find(ListSights { partition, instances, person: person.clone() }));
    }
    let found = match try_join_all(reads).await {
        // A leader of release 0.1.0 does not know the query, and a refusal may name a partition that is not there.
        Err(error) if matches!(&*error.refusal().code, "LEVEL_TOO_LOW" | "INSTANCE_NOT_FOUND") => {
            Vec::new()
        }
        found => found?,
    };
    Ok(found.into_iter().flatten().map(|(key, sight)| (key, Some(Arc::new(sight)))).collect())
}

fn inner(message: &DynamicMessage) -> impl Iterator<Item = &DynamicMessage> {
    message
        .fields()
        .flat_map(|(_, it)| it.as_list().unwrap_or(std::slice::from_ref(it)))
        .filter_map(Value::as_message)
}

/// The first key that a request names.
pub(super) fn named_key(request: &DynamicMessage) -> Option<Key> {
    let own = request
        .fields()
        .filter(|(field, _)| field.name().ends_with("key"))
        .find_map(|(_, it)| it.as_i64());
    own.map(|it| Key(it.cast_unsigned())).or_else(|| inner(request).find_map(named_key))
}

fn instance_of(message: &DynamicMessage) -> Option<Key> {
    let name = match message.descriptor().name() {
        "InstanceSummary" => "key",
        // It says what its caller waits for.
        "ChildWait" => return None,
        // It only names the instance in which people agree.
        "Publication" => return None,
        _ => "instance_key",
    };
    message
        .get_field_by_name(name)?
        .as_i64()
        .filter(|it| *it != 0)
        .map(|it| Key(it.cast_unsigned()))
}

fn collect(message: &DynamicMessage, topics: &mut Topics) {
    topics.instances.extend(instance_of(message));
    topics.has_service_call |= is_service_call(message);
    inner(message).for_each(|it| collect(it, topics));
}

fn censor(
    call: &Call,
    sights: &Sights,
    around: Option<&Sight>,
    message: &mut DynamicMessage,
) -> bool {
    let sight = match instance_of(message)
        .map(|key| sights.get(&key)?.as_deref().filter(|it| call.sees(it)))
    {
        Some(None) => return false,
        Some(own) => own,
        // The result of an item of a batch is about the instance of its task.
        None => named_key(message)
            .and_then(|key| sights.get(&key.instance())?.as_deref())
            .filter(|_| around.is_none())
            .or(around),
    };
    if is_service_call(message) && !call.has(Right::Administer, sight.map(|it| &*it.definition)) {
        message.clear_field_by_name("answer");
    }
    let (limited, mut gone) = (sight.filter(|it| call.limit(it).is_some()), Vec::new());
    if limited.is_some_and(|it| !hide_names(it, message)) {
        return false;
    }
    let quotes = if limited.is_some() { quoting_fields(message) } else { &[] };
    for (field, value) in message.fields_mut() {
        let stays = match (value, limited) {
            (Value::Message(inner), _) => censor(call, sights, sight, inner),
            (Value::List(all), _) => {
                all.retain_mut(|it| {
                    it.as_message_mut().is_none_or(|it| censor(call, sights, sight, it))
                });
                true
            }
            (Value::String(json), Some(sight)) if VARIABLES.contains(&field.name()) => {
                *json = shown(sight, json);
                true
            }
            (Value::String(text), Some(_)) if quotes.contains(&field.name()) => {
                *text = HIDDEN.to_owned();
                true
            }
            (_, limited) => limited.is_none() || !field.name().ends_with("_json"),
        };
        gone.extend((!stays).then_some(field));
    }
    gone.iter().for_each(|it| message.clear_field(it));
    true
}

/// True for the dispatch of a service or a resolver. No worker takes part in it.
fn is_service_call(message: &DynamicMessage) -> bool {
    let is_call = |event: &Value| matches!(event.as_str(), Some("service.call" | "resolver.call"));
    message.descriptor().name() == "Dispatch"
        && message.get_field_by_name("event").is_some_and(|it| is_call(&it))
}

/// Takes the names of hidden variables out of a message that tells of changes. False if it is only about one.
fn hide_names(sight: &Sight, message: &mut DynamicMessage) -> bool {
    let is_shown = |name: &Value| name.as_str().is_none_or(|it| sight.shown.has(it));
    match message.descriptor().name() {
        "LateChange" => message.get_field_by_name("name").is_none_or(|it| is_shown(&it)),
        "Debt" | "TraceEntry" => {
            if let Some(Value::List(names)) = message.get_field_by_name_mut("names") {
                names.retain(is_shown);
            }
            true
        }
        _ => true,
    }
}

/// The fields of a message that may quote a variable. What people have written for each other stays.
fn quoting_fields(message: &DynamicMessage) -> &'static [&'static str] {
    let text = |name| {
        message
            .get_field_by_name(name)
            .and_then(|it| Some(it.as_str()?.to_owned()))
            .unwrap_or_default()
    };
    match message.descriptor().name() {
        "WayStop" => &["reason"],
        "FieldProblem" => &[],
        "ErrorDetail" | "ItemResult" if !QUOTING.contains(&&*text("code")) => &[],
        "TraceEntry"
            if !text("operator").is_empty()
                && !["job", "dispatch"].iter().any(|it| text("kind").starts_with(it)) =>
        {
            &[]
        }
        _ => &QUOTES,
    }
}

fn shown(sight: &Sight, json: &str) -> String {
    let mut variables = serde_json::from_str(json).unwrap_or_default();
    keep_shown(sight, &mut variables);
    serde_json::Value::Object(variables).to_string()
}
