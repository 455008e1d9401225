//! Starts instances: finds the version, and whether the same start has happened before. Callers,
//! call activities, messages, signals and timers start instances.
//!
//! The reads here only save work. The log makes sure that a start happens once: if two batches have
//! the same business key, it refuses the second one and names the instance of the first.

pub(crate) mod number;

use engine::{
    ACK_ALL, CallerPath, DefinitionRef, Digest, Key, Parent, Reply, Standing, Variables, View,
    instance_of_token,
};
use serde::Serialize;
use tokio::sync::oneshot;
use uuid::Uuid;

use crate::admission::Permit;
use crate::admission::homes::Newcomer;
use crate::context::{Answered, Beginning, Context, Outcome, Task, Work, replied};
use crate::messages::SupervisorMsg;
use crate::request::{AnswerBody, Failure, Start};
use crate::{encoding, failure, family, forms, payload, switch};

/// Everything that must be equal for two starts to be the same: all but the request id.
#[derive(Serialize)]
struct Payload<'a> {
    definition: &'a str,
    version: Option<u32>,
    business_key: Option<&'a str>,
    initiator: Option<&'a str>,
    variables: &'a engine::Variables,
    at: Option<&'a str>,
}

/// Carries out the start of a caller, or names the next home of its name.
pub(crate) async fn at_home(
    context: &Context,
    home: usize,
    start: Start,
    permit: Option<Permit>,
) -> Outcome {
    let here = (context.partition, home);
    let newcomer = context.homes.decide(&context.ports, here, &start).await?;
    if let Newcomer::GoesOn(partition, home) = newcomer
        && !knows_name(context, &start)?
    {
        // No later leader can take this back, so it needs no barrier.
        return Ok(Answered::new(Some(0), AnswerBody::NextHome { partition, home }));
    }
    start_as(context, start, newcomer, permit).await
}

/// A proposal becomes an instance in one step, so it is looked for first.
fn knows_name(context: &Context, start: &Start) -> Result<bool, Failure> {
    let (store, proposal) = (context.ports.store.as_ref(), proposal(context, start, 1)?);
    let has_instance = || match (&start.business_key, start.request_id) {
        (Some(key), _) => Ok(store.business_key(&start.definition, key)?.is_some()),
        (None, Some(id)) => Ok(store.request(id)?.is_some()),
        (None, None) => Ok(false),
    };
    let is_known = store.proposed(proposal).and_then(|it| Ok(it.is_some() || has_instance()?));
    is_known.map_err(failure::unreadable)
}

/// Starts an instance, or answers with the one that the business key or request id belongs to.
pub(crate) async fn start(context: &Context, start: Start, permit: Option<Permit>) -> Outcome {
    start_as(context, start, Newcomer::Own, permit).await
}

async fn start_as(
    context: &Context,
    start: Start,
    newcomer: Newcomer,
    permit: Option<Permit>,
) -> Outcome {
    let mut digest = digest_of(&start);
    let earlier = || Some(encoding::digest_of(&payload_of(&start, &start.variables)));
    let store = context.ports.store.as_ref();
    let (mut request_id, mut generation) = (start.request_id, 1);
    if let Some(business_key) = &start.business_key {
        // A business key is kept longer than a request id, so it takes its place.
        digest = payload::start_digest(digest, request_id.take());
        let found =
            store.business_key(&start.definition, business_key).map_err(failure::unreadable)?;
        if let Some(holder) = found {
            let digest = payload::either(holder.digest, digest, earlier);
            // The very request that started a withdrawn instance may come again, late.
            let repeated =
                holder.withdrawn.iter().find(|it| start.request_id.is_some() && it.1 == digest);
            match (repeated, holder.freed) {
                (Some((key, _)), _) => return existing(context, *key, digest, digest, start.view),
                (None, Some(last)) => generation = last + 1,
                _ => return existing(context, holder.instance, holder.digest, digest, start.view),
            }
        }
    }
    if let Some(id) = request_id
        && let Some(answer) = context.replayed_or(id, digest, earlier)?
    {
        return Ok(answer);
    }
    if start.is_repeat {
        return Err(Failure::Invalid { message: "this start repeats no earlier one".to_owned() });
    }
    let version = version(context, &start)?;
    switch::check_switch(store, &start.definition)?;
    check_start(context, &start, version)?;
    // An old version must not be a way round the starters of the newest one.
    if start.version.is_some()
        && let Some(newest) =
            context.ports.store.latest(&start.definition).map_err(failure::unreadable)?
    {
        check_start(context, &start, newest)?;
    }
    let proposal = proposal(context, &start, generation)?;
    let beginning = Beginning {
        definition: DefinitionRef { key: start.definition.into(), version },
        business_key: start.business_key,
        initiator: start.initiator,
        variables: start.variables,
        digest,
        request_id,
        at: start.at,
        parent: None,
        caller_path: None,
        root_caller: None,
        view: start.view,
        generation,
        proposal,
        ack_token: start.ack_token,
        made: start.made,
        newcomer,
    };
    begin(context, beginning, permit).await
}

/// Refuses a person whom the definition does not let start it.
fn check_start(context: &Context, start: &Start, version: u32) -> Result<(), Failure> {
    let Some(groups) = &start.groups else { return Ok(()) };
    let (store, key, user) =
        (context.ports.store.as_ref(), start.definition.as_str(), start.initiator.as_deref());
    let model = context.ports.models.get(store, &DefinitionRef { key: key.into(), version })?;
    if model.definition().starters == Default::default() {
        return Ok(());
    }
    check_starter(&model, &*store.directory().map_err(failure::unreadable)?, user, groups)
}

/// Does the same for a model.
///
/// # Errors
/// `NOT_AUTHORIZED_TO_START`.
pub fn check_starter(
    model: &engine::Model,
    directory: &engine::Directory,
    user: Option<&str>,
    groups: &[String],
) -> Result<(), Failure> {
    let bpmn::Definition { key, starters, .. } = model.definition();
    if engine::may_start(starters, directory, user, groups) {
        return Ok(());
    }
    let user = user.unwrap_or("a request without an initiator");
    Err(Failure::Rejected {
        code: "NOT_AUTHORIZED_TO_START".to_owned(),
        message: format!(
            "{user} may not start {key}; send an initiator, with groups, who is among its starters"
        ),
        retryable: false,
        correctable: false,
        standing: None,
        remedy: None,
    })
}

/// The id that all attempts at one start share, so that its pre-events act once.
fn proposal(context: &Context, start: &Start, generation: u32) -> Result<Uuid, Failure> {
    if let Some(key) = &start.business_key {
        return Ok(encoding::digest_of(&(&start.definition, key, generation)));
    }
    let warned = start
        .ack_token
        .as_deref()
        .and_then(instance_of_token)
        .map(|key| context.ports.store.instance(key));
    let warned = warned.transpose().map_err(failure::unreadable)?.flatten();
    let mut warned = warned.filter(|it| *it.definition().key == start.definition);
    // A business key belongs to the caller who gave it. A number belongs to the start that drew it.
    if let Some(instance) = &warned
        && let Some(key) = instance.business_key()
    {
        let model =
            context.ports.models.get(context.ports.store.as_ref(), instance.definition())?;
        if !engine::is_number(&model, key) {
            warned = None;
        }
    }
    let own =
        || encoding::digest_of(&(&start.definition, start.request_id.unwrap_or_else(Uuid::new_v4)));
    Ok(warned.and_then(|it| it.proposal()).unwrap_or_else(own))
}

/// The start of a child by a call activity.
#[derive(Serialize)]
pub(crate) struct Child {
    pub(crate) parent: Parent,
    /// The family of the caller.
    pub(crate) family: Key,
    pub(crate) definition: DefinitionRef,
    pub(crate) business_key: Option<String>,
    pub(crate) initiator: Option<String>,
    pub(crate) variables: Variables,
    /// Nodes of the calling instance that the child may return to. These are not part of the
    /// payload that is compared, so that a running start stays the same for every version of this
    /// program.
    #[serde(skip)]
    pub(crate) caller_path: CallerPath,
}

/// Starts the child of a call activity. A repeat under the same request id returns the same child.
/// It is refused if the family has reached its limit. Only applied starts are counted, so the
/// family may get a little larger.
pub(crate) async fn start_child(
    context: &Context,
    child: Child,
    request_id: Uuid,
    proposal: Uuid,
) -> Outcome {
    let digest = encoding::digest_of(&child);
    if let Some(answer) = context.replayed(request_id, digest)? {
        return Ok(answer);
    }
    let running = context.ports.store.family(child.family).map_err(failure::unreadable)?;
    let running_max = context.options.family_instances_max;
    if running as usize >= running_max {
        let root = child.family;
        let message = format!(
            "{running_max} called instances run below instance {root}, which is the limit; look for \
             a process that calls itself and terminate {root}, or wait until some \
             are through; then resolve the incident"
        );
        return Err(Failure::Invalid { message });
    }
    let Child { parent, family, definition, business_key, initiator, variables, caller_path } =
        child;
    let beginning = Beginning {
        definition,
        business_key,
        initiator,
        variables,
        digest,
        request_id: Some(request_id),
        at: None,
        parent: Some(parent),
        caller_path: Some(caller_path),
        root_caller: Some(family),
        view: View::None,
        generation: 1,
        proposal,
        ack_token: Some(ACK_ALL.to_owned()),
        made: None,
        newcomer: Newcomer::Own,
    };
    begin(context, beginning, None).await
}

async fn begin(context: &Context, mut beginning: Beginning, permit: Option<Permit>) -> Outcome {
    let (reply, answer) = oneshot::channel();
    let proposed = context.ports.store.proposed(beginning.proposal).map_err(failure::unreadable)?;
    // The name was known a moment ago. The next attempt finds its instance, or goes on.
    if matches!(beginning.newcomer, Newcomer::GoesOn(..))
        && proposed.is_none()
        && beginning.generation == 1
    {
        return Err(failure::overtaken());
    }
    Box::pin(number::give(context, &mut beginning, proposed)).await?;
    let task = Task::Start { start: Box::new(beginning), is_proposed: proposed.is_some() };
    let work = Work::new(task, reply, permit);
    match proposed {
        Some(key) => context.deliver(key, work),
        // If sending fails, the reply channel is dropped, which is noticed below.
        None => {
            drop(context.supervisor.send_message(SupervisorMsg::Start { work: Box::new(work) }))
        }
    }
    answer.await.unwrap_or_else(|_| Err(failure::lost()))
}

/// The answer to a start whose business key already has an instance: its present state.
pub(crate) fn existing(
    context: &Context,
    key: Key,
    stored: Digest,
    digest: Digest,
    view: View,
) -> Outcome {
    if !payload::is_same_payload(stored, digest) {
        return Err(Failure::IdempotencyConflict {
            message: format!(
                "the business key belongs to instance {key}, which was started with another \
                 payload; read that instance if it is still kept, or take another business key"
            ),
            instance: Some(key),
        });
    }
    let store = context.ports.store.as_ref();
    let instance =
        store.instance(key).map_err(failure::unreadable)?.ok_or_else(|| failure::removed(key))?;
    let model = context.ports.models.get(store, instance.definition())?;
    let (family, family_truncated) = family::called(context, &instance, view)?;
    let on_the_way = instance.parcels().iter().filter(|(_, parcel)| parcel.stays_in_family());
    let reply = Reply {
        created: false,
        closed: Vec::new(),
        opened: Vec::new(),
        standing: Standing::in_view(&model, &instance, view),
        warnings: Vec::new(),
        plan: None,
        posted: on_the_way.map(|(id, _)| key.with_local(*id)).collect(),
        family,
        family_truncated,
        view,
    };
    Ok(replied(None, reply))
}

fn version(context: &Context, start: &Start) -> Result<u32, Failure> {
    let key = &start.definition;
    let store = context.ports.store.as_ref();
    let not_found =
        |message: String| Failure::NotFound { code: "DEFINITION_NOT_FOUND".to_owned(), message };
    let latest = match forms::is_process(key) {
        false => None,
        true => store.latest(key).map_err(failure::unreadable)?,
    };
    let Some(latest) = latest else {
        return Err(not_found(format!(
            "there is no definition {key}; deploy it first, or wait until its deployment is \
             answered"
        )));
    };
    match start.version {
        None => Ok(latest),
        Some(version) => {
            let found = store.definition(key, version).map_err(failure::unreadable)?;
            found.map(|row| row.version).ok_or_else(|| {
                not_found(format!(
                    "definition {key} has no version {version}; the latest is {latest}"
                ))
            })
        }
    }
}

fn digest_of(start: &Start) -> Digest {
    payload::stored_digest(&payload_of(start, &payload::of_variables(&start.variables)))
}

fn payload_of<'a>(start: &'a Start, variables: &'a Variables) -> Payload<'a> {
    Payload {
        definition: &start.definition,
        version: start.version,
        business_key: start.business_key.as_deref(),
        initiator: start.initiator.as_deref(),
        variables,
        at: start.at.as_deref(),
    }
}
