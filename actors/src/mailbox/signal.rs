//! Signals: gives each signal to every instance of the partition that waited for it when it came,
//! except the one that threw it. Partition 0 also starts the instances that the signal starts.
//!
//! The row of a signal stays until every instance has received it. If this or the next leader
//! repeats a pass, the request ids are the same, so an instance receives a signal at most once.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use engine::mailbox::SignalRow;
use engine::{Command, Key, Partition, View};
use futures::FutureExt;
use futures::future::join_all;
use ractor::ActorRef;
use tokio::sync::Semaphore;
use uuid::Uuid;

use super::MailMsg;
use super::starts::{StartOf, Starts};
use crate::context::{Context, Outcome};
use crate::request::{Failure, Start};
use crate::{retry, start};

/// Rows of subscriptions read at a time.
const PAGE: usize = 256;

pub(super) struct Signals {
    myself: ActorRef<MailMsg>,
    context: Arc<Context>,
    rows: BTreeMap<u64, Signal>,
    /// Permits for sending a signal to an instance, shared by all signals.
    places: Arc<Semaphore>,
}

struct Signal {
    row: Arc<SignalRow>,
    failures: u32,
}

impl Signals {
    pub(super) fn new(myself: ActorRef<MailMsg>, context: Arc<Context>) -> Self {
        let places = Arc::new(Semaphore::new(context.options.signal_inflight_max.max(1)));
        Self { myself, context, rows: BTreeMap::new(), places }
    }

    /// A signal is durable. If it is known already, nothing happens.
    pub(super) fn came(&mut self, row: SignalRow, starts: &Starts) {
        let number = row.number;
        if let Entry::Vacant(place) = self.rows.entry(number) {
            place.insert(Signal { row: Arc::new(row), failures: 0 });
            self.again(number, starts);
        }
    }

    /// Sends a signal to every instance.
    pub(super) fn again(&self, number: u64, starts: &Starts) {
        let Some(signal) = self.rows.get(&number) else { return };
        let starts = match self.context.partition {
            Partition(0) => starts.of_signal(&signal.row.name),
            _ => Vec::new(),
        };
        let (context, places) = (self.context.clone(), self.places.clone());
        let pass = Pass { context, places, row: signal.row.clone(), starts };
        let myself = self.myself.clone();
        tokio::spawn(async move {
            let done = match AssertUnwindSafe(pass.run()).catch_unwind().await {
                Ok(Ok(())) => true,
                Ok(Err(why)) => {
                    tracing::info!("signal {} waits: {why}", pass.row.name);
                    false
                }
                // The panic was already reported.
                Err(_) => false,
            };
            // If this actor has ended, nobody needs the message: the next leader reads the rows.
            let _ended = myself.send_message(MailMsg::Signalled { number, done });
        });
    }

    /// A pass has ended. True if every instance has received the signal.
    pub(super) fn passed(&mut self, number: u64, done: bool) -> bool {
        let Some(signal) = self.rows.get_mut(&number) else { return false };
        if !done {
            let options = &self.context.options;
            let (first, longest) = (options.mail_retry_ms, options.mail_retry_ms_max);
            let pause = retry::pause(first, longest, signal.failures);
            signal.failures = signal.failures.saturating_add(1);
            self.myself.send_after(pause, move || MailMsg::Resignal(number));
        }
        done
    }

    /// The row of a signal was removed.
    pub(super) fn done(&mut self, number: u64) {
        self.rows.remove(&number);
    }
}

/// One attempt to send a signal to every instance.
struct Pass {
    context: Arc<Context>,
    places: Arc<Semaphore>,
    row: Arc<SignalRow>,
    starts: Vec<StartOf>,
}

impl Pass {
    async fn run(&self) -> Result<(), String> {
        let mut failed = None;
        let mut after = None;
        loop {
            let store = self.context.ports.store.as_ref();
            let page = store.signal_subscriptions(&self.row.name, after, PAGE);
            let page = page.map_err(|error| error.to_string())?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            let mut instances: Vec<Key> = page
                .iter()
                .filter(|(_, since)| *since <= self.row.at)
                .map(|(subscription, _)| subscription.instance())
                .filter(|instance| Some(*instance) != self.row.thrower)
                .collect();
            instances.dedup();
            let given = instances.into_iter().map(|instance| self.give(instance));
            for outcome in join_all(given).await {
                failed = outcome.err().or(failed);
            }
        }
        for start in &self.starts {
            failed = self.start(start).await.err().or(failed);
        }
        failed.map_or(Ok(()), Err)
    }

    async fn give(&self, instance: Key) -> Result<(), String> {
        // The semaphore is never closed.
        let _place = self.places.acquire().await.map_err(|error| error.to_string())?;
        let (name, variables) = (self.row.name.to_string(), self.row.variables.clone());
        let command = Command::CatchSignal { name, variables };
        let request_id = self.request_id(&instance.0.to_be_bytes());
        heard(self.context.command(instance, command, Some(request_id)).await)
    }

    async fn start(&self, (definition, version, element): &StartOf) -> Result<(), String> {
        let start = Start {
            groups: None,
            definition: definition.to_string(),
            version: Some(*version),
            business_key: None,
            initiator: None,
            variables: self.row.variables.clone(),
            // The version is left out, so that a deployment between two attempts starts nothing
            // again.
            request_id: Some(self.request_id(definition.as_bytes())),
            at: Some(element.clone()),
            view: View::None,
            ack_token: Some(engine::ACK_ALL.to_owned()),
            made: None,
            is_repeat: false,
        };
        let started = Box::pin(start::start(&self.context, start, None)).await;
        if let Err(failure) = &started
            && retry::is_final(failure)
        {
            let (name, why) = (&self.row.name, retry::text_of(failure));
            tracing::warn!("signal {name} does not start {definition}: {why}");
        }
        heard(started)
    }

    /// The request id. It is the same for every attempt to reach this receiver.
    fn request_id(&self, receiver: &[u8]) -> Uuid {
        Uuid::new_v5(&self.row.id, receiver)
    }
}

/// Counts a signal as received if the instance has it, or can never get it. So an instance in
/// quarantine does not hold the signal back for ever.
fn heard(outcome: Outcome) -> Result<(), String> {
    match outcome {
        Ok(_) | Err(Failure::Quarantined { .. }) => Ok(()),
        Err(failure) if retry::is_final(&failure) => Ok(()),
        Err(failure) => Err(retry::text_of(&failure)),
    }
}
