//! Takes in families that began elsewhere. Each is decided on the leader of its partition, and is one record.
//!
//! No actor is needed, because nobody knows the keys before the record is applied. The reads here only save
//! work: the log refuses an old id that it has seen.

mod decide;
mod surroundings;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use engine::mailbox::Address;
use engine::{
    ActivityState, Applied, Effect, ImportChange, Instance, Key, Record, StoredFamily, Wait,
    Warning,
};
use futures::future::{join_all, try_join_all};

pub use self::decide::key_changed;
use self::decide::{Decided, Parsed};
pub use self::surroundings::Surroundings;
use crate::admission::Permit;
use crate::context::{Answered, Context, Outcome};
use crate::library::Deployed;
use crate::ports::ProposeError;
pub use crate::request::import::*;
use crate::request::{AnswerBody, Ask, Failure, MailAsk, home_of};
use crate::{deploy, failure};

/// Carries out a part of an import.
pub(crate) async fn ask(context: &Arc<Context>, ask: ImportAsk, permit: Option<Permit>) -> Outcome {
    match ask {
        ImportAsk::Files(asked) => deploy::import_files(context, asked, permit).await,
        ImportAsk::Counters(counters) => {
            let record = Record::Import(ImportChange::Counters(counters));
            let committed = context.ports.log.propose(record).await;
            let position = committed.map_err(failure::not_proposed)?.position;
            Ok(Answered::new(Some(position), AnswerBody::Noted))
        }
        // It goes on if its caller is gone, so that keys which are set aside get into the log.
        ImportAsk::Families(asked) => {
            let context = context.clone();
            let work = tokio::spawn(async move {
                let _permit = permit;
                Box::pin(take_in(&context, asked)).await
            });
            let arrivals = work.await.map_err(|_| failure::lost())??;
            Ok(Answered::new(None, AnswerBody::Families(arrivals)))
        }
    }
}

/// What is left to do for a family.
enum Next {
    Write(Box<Decided>),
    Answer(FamilyArrival),
}

async fn take_in(
    context: &Arc<Context>,
    asked: FamiliesAsk,
) -> Result<Vec<FamilyArrival>, Failure> {
    reserve(context, &asked).await?;
    let (asked, shared) = (Arc::new(asked), context.clone());
    let all = asked.clone();
    let decided = tokio::task::spawn_blocking(move || decide_all(&shared, &all)).await;
    let decided = decided.map_err(|_| failure::lost())??;
    let arrivals = asked.families.iter().zip(decided).map(async |(family, next)| {
        let arrival = match next {
            Next::Write(decided) => write(context, *decided).await?,
            Next::Answer(arrival) => arrival,
        };
        let is_here = match &arrival {
            FamilyArrival::Arrived { .. } => true,
            FamilyArrival::Before { digest, .. } => *digest == family.digest,
            FamilyArrival::Refused(_) => false,
        };
        if let (FamilyContent::Stored(bytes), true) = (&family.content, is_here) {
            subscribe(context, &asked.source, bytes).await?;
        }
        Ok(arrival)
    });
    join_all(Vec::from_iter(arrivals)).await.into_iter().collect()
}

/// Sets the sequence numbers aside that the source has used and this partition has not.
async fn reserve(context: &Context, asked: &FamiliesAsk) -> Result<(), Failure> {
    // Whoever comes second must find the row of the first.
    let _alone = context.reserving.lock().await;
    let until = asked.last_sequence.min(Key::SEQUENCE_MAX / 2);
    let after = context.last_sequence.fetch_max(until, Ordering::AcqRel);
    if after < until {
        let change = ImportChange::Reserve { source: asked.source.clone(), after, until };
        context.ports.log.propose(Record::Import(change)).await.map_err(failure::not_proposed)?;
    }
    Ok(())
}

fn decide_all(context: &Context, asked: &FamiliesAsk) -> Result<Vec<Next>, Failure> {
    let (ports, now) = (&context.ports, context.now());
    let library = Deployed::of(ports);
    let around = Surroundings::new(library, asked, now, &context.options.limits);
    let next = |family: &ArrivingFamily| {
        let first = ports.store.imported(&asked.source, &family.id).map_err(failure::unreadable)?;
        if let Some(first) = first {
            let (instance, digest) = (first.instance, first.digest);
            return Ok(Next::Answer(FamilyArrival::Before { instance, digest }));
        }
        let decided = match Parsed::of(family) {
            Ok(parsed) => {
                let keys = keys_for(context, &asked.source, &parsed)?;
                decide::decide(&around, family, parsed, &keys)
            }
            Err(refusal) => Err(refusal),
        };
        Ok(match decided {
            Ok(decided) => Next::Write(Box::new(decided)),
            Err(refusal) => Next::Answer(FamilyArrival::Refused(refusal)),
        })
    };
    let all = asked.families.iter().map(next).collect();
    around.outcome().and(all)
}

/// The keys that a family had, if all of them are free. Otherwise new ones.
fn keys_for(context: &Context, source: &str, parsed: &Parsed) -> Result<Vec<Key>, Failure> {
    let store = context.ports.store.as_ref();
    let mut are_free = !parsed.old_keys().is_empty();
    for key in parsed.old_keys() {
        are_free = are_free
            && key.partition() == context.partition
            && store.is_reserved(source, key.sequence()).map_err(failure::unreadable)?
            && store.instance(*key).map_err(failure::unreadable)?.is_none();
    }
    if are_free {
        return Ok(parsed.old_keys().to_vec());
    }
    (0..parsed.key_count()).map(|_| context.new_key()).collect()
}

async fn write(context: &Context, decided: Decided) -> Result<FamilyArrival, Failure> {
    let Decided { record, instances, members, mut notices } = decided;
    let root = &instances[0];
    let claims = record.start_digest.is_some() && !root.gives_key_back();
    let rival = || {
        let Some(key) = root.business_key().filter(|_| claims) else { return Ok(None) };
        let found = context.ports.store.business_key(&root.definition().key, key);
        let found = found.map_err(failure::unreadable)?.filter(|it| it.freed.is_none());
        Ok::<_, Failure>(found.map(|it| it.instance).filter(|it| *it != root.key()))
    };
    let before = rival()?;
    let record = Record::Import(ImportChange::Family(Box::new(record)));
    let applied = match context.ports.log.propose(record).await {
        Ok(committed) => committed.applied,
        Err(ProposeError::TooLarge { bytes, bytes_max }) => {
            return Ok(FamilyArrival::Refused(too_large(bytes, bytes_max)));
        }
        Err(ProposeError::NotStorable(why)) => {
            let message = format!("its facts could not be read back: {why}; report this");
            return Ok(FamilyArrival::Refused(told("NOT_STORABLE", message)));
        }
        Err(error) => return Err(failure::not_proposed(error)),
    };
    match applied {
        Applied::Done { .. } => {}
        Applied::KeyTaken { instance, digest } => {
            return Ok(FamilyArrival::Before { instance, digest });
        }
        Applied::Stale { .. } | Applied::Repeated(_) => return Err(failure::overtaken()),
    }
    notices.extend(rival()?.or(before).map(shared_business_key));
    instances.iter().for_each(|it| context.hint(effects(context, it)));
    Ok(FamilyArrival::Arrived { members, notices })
}

fn too_large(bytes: usize, bytes_max: usize) -> Warning {
    let hint = "leave large variables out";
    told(
        failure::TOO_LARGE,
        format!("its facts have {bytes} bytes, the limit is {bytes_max}; {hint}"),
    )
}

/// The notice for an instance whose business key another one has too.
#[must_use]
pub fn shared_business_key(other: impl std::fmt::Display) -> Warning {
    let message = format!(
        "instance {other} has the same business key. Lists show both; a start with that key meets \
         the first, or an imported one that runs rather than a finished one"
    );
    told("BUSINESS_KEY_SHARED", message)
}

/// What the child actors can do for a new instance.
fn effects(context: &Context, instance: &Instance) -> Vec<Effect> {
    let (key, mut effects) = (instance.key(), Vec::new());
    for activity in instance.activities().values() {
        match &activity.state {
            ActivityState::Timer(timer) => effects.push(Effect::WakeAt { due: timer.due }),
            ActivityState::Loop(run) => {
                effects.extend(run.paused.map(|due| Effect::WakeAt { due }))
            }
            ActivityState::Job(job) => {
                effects.push(Effect::OfferJobs { job_type: job.job_type.clone() });
                let due = job.lease.as_ref().map(|it| it.deadline).or(job.retry_at);
                effects.extend(due.map(|due| Effect::WakeAt { due }));
            }
            _ => {}
        }
    }
    for id in instance.dispatches().keys() {
        effects.push(Effect::WakeAt { due: context.now() });
        let calling = instance.calling(*id);
        effects.extend(calling.map(|it| Effect::Dispatch(it.lane(), key.with_local(*id))));
    }
    if !instance.parcels().is_empty() {
        effects.push(Effect::Post { instance: key, family: instance.family() });
    }
    effects
}

/// Stored facts say that their subscriptions have reached the mailbox, but that was another one. A repeat
/// of the import comes here too, so a crash before this loses nothing.
async fn subscribe(context: &Context, source: &str, stored: &[u8]) -> Result<(), Failure> {
    let (store, peers) = (context.ports.store.as_ref(), &context.ports.peers);
    let mut waiting = BTreeMap::new();
    for member in StoredFamily::decode(stored).map(|it| it.members).unwrap_or_default() {
        let name = store.imported(source, &member.key.to_string()).map_err(failure::unreadable)?;
        let found = name.map(|it| store.instance(it.instance)).transpose();
        let Some(instance) = found.map_err(failure::unreadable)?.flatten() else { continue };
        for (id, activity) in instance.activities().iter() {
            if let ActivityState::Subscription(it) = &activity.state
                && let Wait::Message { name, correlation_key } = &it.wait
            {
                let at = Address { name: name.clone(), key: correlation_key.clone() };
                let definition = instance.definition().key.to_string();
                waiting.insert(instance.key().with_local(*id), (at, definition));
            }
        }
    }
    let asks = waiting.into_iter().map(|(subscription, (at, definition))| {
        let home = home_of(&at, peers.partitions());
        peers.ask(home, Ask::Mail(MailAsk::Subscribe { at, subscription, definition }))
    });
    try_join_all(Vec::from_iter(asks)).await.map(drop)
}
