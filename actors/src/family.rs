//! Adds the state of other instances of the family to the reply, if the command reached them.
//!
//! A caller and its child talk by parcels. Each parcel is delivered by a request, and the row of
//! that request says which instance it reached and what that instance sent in turn. So only rows
//! are read here. Instances never wait for each other: after the instance has answered, the code
//! that received the request waits for a limited time. The complete reply then replaces the first
//! one under the request id, so that a repeat gets the same.

use std::collections::BTreeSet;
use std::time::Duration;

use engine::{
    ActivityState, Applied, Instance, Key, Record, Replied, Reply, Standing, View, Warning,
    stored_bytes,
};
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::time::Instant;
use uuid::Uuid;

use crate::context::{Answered, Context, Outcome, repeated, replied};
use crate::ports::{Committed, ProposeError};
use crate::request::{AnswerBody, Failure};
use crate::{encoding, failure};

/// Code of the warning that a reply is not complete.
const FAMILY_INCOMPLETE: &str = "FAMILY_INCOMPLETE";

/// Adds the state of the instances that were reached by the parcels of a command. If the command
/// sent none to its family, the answer stays as it is.
pub(crate) async fn told(context: &Context, answered: Answered, request: Option<Uuid>) -> Outcome {
    let (position, mut reply) = match answered.body {
        AnswerBody::Reply(reply) if !reply.posted.is_empty() => (answered.position, reply),
        _ => return Ok(answered),
    };
    let reached = reply.family.iter().map(|standing| standing.instance).collect();
    let mut trail = Trail { on_the_way: std::mem::take(&mut reply.posted), reached };
    trail.follow(context).await?;
    add(context, &mut reply, &trail)?;
    match (request, position) {
        (Some(id), Some(follows)) => remember(context, id, follows, reply).await,
        _ => proven(context, reply).await,
    }
}

/// The state of the running instances that an instance waits for, and of those that these wait for.
/// The flag is true if some were left out because there were too many.
pub(crate) fn called(
    context: &Context,
    instance: &Instance,
    view: View,
) -> Result<(Vec<Standing>, bool), Failure> {
    let mut reached = BTreeSet::new();
    let mut open = children(instance);
    while let Some(child) = open.pop().filter(|_| reached.len() <= context.options.family_told_max)
    {
        let found = context.ports.store.instance(child).map_err(failure::unreadable)?;
        open.extend(found.iter().flat_map(children));
        reached.insert(child);
    }
    standings(context, &reached, view)
}

fn children(instance: &Instance) -> Vec<Key> {
    let child = |state: &ActivityState| match state {
        ActivityState::Call(call) => call.child,
        _ => None,
    };
    instance.activities().values().filter_map(|activity| child(&activity.state)).collect()
}

/// What a command has caused in its family.
struct Trail {
    /// Keys of parcels that have not arrived, as far as this node knows.
    on_the_way: Vec<Key>,
    /// Instances that received something.
    reached: BTreeSet<Key>,
}

impl Trail {
    /// Waits until everything has arrived, but not longer than a caller may wait.
    async fn follow(&mut self, context: &Context) -> Result<(), Failure> {
        // Subscribes before the first look, so that no arrival is missed.
        let mut arrivals = context.arrived.subscribe();
        let until = Instant::now() + Duration::from_millis(context.options.family_wait_ms);
        loop {
            self.look(context)?;
            let is_over = self.on_the_way.is_empty() || self.is_full(context);
            if is_over || !one_arrives(&mut arrivals, &self.on_the_way, until).await {
                return Ok(());
            }
        }
    }

    /// True if more instances were reached than a reply may contain.
    fn is_full(&self, context: &Context) -> bool {
        self.reached.len() > context.options.family_told_max
    }

    /// Follows the parcels that have arrived to their receivers.
    fn look(&mut self, context: &Context) -> Result<(), Failure> {
        let store = context.ports.store.as_ref();
        let mut open = std::mem::take(&mut self.on_the_way);
        while let Some(parcel) = open.pop() {
            let sender = store.instance(parcel.instance()).map_err(failure::unreadable)?;
            let is_held = sender.is_some_and(|it| it.parcels().contains_key(&parcel.local()));
            if is_held || self.is_full(context) {
                self.on_the_way.push(parcel);
                continue;
            }
            let request = encoding::request_id(parcel);
            // A parcel that came too late was refused by its receiver, and has no row.
            let Some(first) = store.request(request).map_err(failure::unreadable)? else {
                continue;
            };
            let answered = repeated(request, first.digest, &first)?;
            if let AnswerBody::Reply(reply) = answered.body {
                self.reached.insert(reply.standing.instance);
                open.extend(reply.posted);
            }
        }
        Ok(())
    }
}

/// Waits for the arrival of one of these parcels. False if the time is over.
async fn one_arrives(
    arrivals: &mut broadcast::Receiver<Key>,
    parcels: &[Key],
    until: Instant,
) -> bool {
    loop {
        match tokio::time::timeout_at(until, arrivals.recv()).await {
            Ok(Ok(parcel)) if !parcels.contains(&parcel) => {}
            Ok(Ok(_) | Err(RecvError::Lagged(_))) => return true,
            Ok(Err(RecvError::Closed)) | Err(_) => return false,
        }
    }
}

/// Adds the present state of all these instances to the reply.
fn add(context: &Context, reply: &mut Reply, trail: &Trail) -> Result<(), Failure> {
    let (own, view) = (reply.standing.instance, reply.view);
    let others = trail.reached.iter().copied().filter(|key| *key != own).collect();
    let (family, is_cut) = standings(context, &others, view)?;
    reply.family = family;
    // The sender has changed since: it knows now that its parcels arrived.
    if let Some(standing) = standings(context, &BTreeSet::from([own]), view)?.0.pop() {
        reply.standing = standing;
    }
    reply.family_truncated = is_cut || !trail.on_the_way.is_empty();
    if reply.family_truncated {
        let message = format!(
            "this reaches more processes that call each other than the reply tells of, or reaches \
             them later; read instance {own}, and what it waits for, to see where they stand"
        );
        reply.warnings.push(Warning { code: FAMILY_INCOMPLETE.to_owned(), message, node: None });
    }
    Ok(())
}

/// The state of instances, callers first. The flag is true if some were left out because there were
/// too many.
fn standings(
    context: &Context,
    keys: &BTreeSet<Key>,
    view: View,
) -> Result<(Vec<Standing>, bool), Failure> {
    let store = context.ports.store.as_ref();
    let mut instances = Vec::new();
    for key in keys.iter().take(context.options.family_told_max) {
        instances.extend(store.instance(*key).map_err(failure::unreadable)?);
    }
    instances.sort_by_key(|it| (it.parent().map_or(0, |parent| parent.depth), it.key()));
    let (mut standings, mut bytes) = (Vec::new(), 0);
    for instance in &instances {
        let model = context.ports.models.get(store, instance.definition())?;
        let standing = Standing::in_view(&model, instance, view);
        bytes += stored_bytes(&standing);
        if bytes > context.options.family_told_bytes_max && !standings.is_empty() {
            break;
        }
        standings.push(standing);
    }
    let is_cut = standings.len() < keys.len();
    Ok((standings, is_cut))
}

/// Stores the complete reply under its request id. If another repeat was faster, its reply counts.
async fn remember(context: &Context, id: Uuid, follows: u64, reply: Box<Reply>) -> Outcome {
    let record = Record::Replied(Replied { id, follows, reply: encoding::encode_reply(&reply) });
    match context.ports.log.propose(record).await {
        Ok(Committed { applied: Applied::Repeated(first), .. }) => {
            repeated(id, first.digest, &first)
        }
        Ok(Committed { position, .. }) => Ok(replied(Some(position), *reply)),
        Err(
            ProposeError::TooLarge { .. }
            | ProposeError::NotStorable(_)
            | ProposeError::LevelTooLow { .. },
        ) => proven(context, reply).await,
        // The command was carried out, so the caller may only repeat it under the same id.
        Err(ProposeError::NotLeader { .. } | ProposeError::Unknown(_)) => Err(failure::lost()),
    }
}

/// Returns a reply that comes from a read. The command was carried out, so the end of this
/// leadership must not look like a refusal.
async fn proven(context: &Context, reply: Box<Reply>) -> Outcome {
    let position = context.ports.log.barrier().await.map_err(|_| failure::lost())?;
    Ok(replied(Some(position), *reply))
}
