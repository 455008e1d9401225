//! The outbox: delivers the parcels of instances, and confirms the delivery to the sending
//! instance.
//!
//! The parcels of one instance are delivered one after the other, in the order of their ids.
//! Different instances deliver at the same time. The number of these per family is limited, so that
//! a process that calls itself leaves room for others.
//!
//! A parcel stays with its instance until its delivery is confirmed. So delivery is at least once,
//! and the receiver must be idempotent: the id of every request is made from the sending instance
//! and the parcel. What this actor remembers only prevents sending something twice at once.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use engine::mailbox::Address;
use engine::{
    CallerPath, ChildNews, Command, DefinitionRef, HearChild, Instance, Key, LocalId, Parcel,
    Parent, Partition, Variables, View,
};
use futures::FutureExt;
use futures::future::try_join_all;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::time::Instant;
use uuid::Uuid;

use crate::context::Context;
use crate::messages::PostMsg;
use crate::ports::StoreError;
use crate::request::{AnswerBody, Ask, Failure, MailAsk, Publish, home_of};
use crate::start::{self, Child};
use crate::{encoding, retry};

/// Rows of parcels read at a time.
const PAGE: usize = 64;
/// A key after all parcels of a family, and after all families.
const END: Key = Key(u64::MAX);

pub(crate) struct PostActor;

pub(crate) struct State {
    myself: ActorRef<PostMsg>,
    context: Arc<Context>,
    /// Instances whose parcels are being delivered. The value is true if a hint came meanwhile.
    in_flight: BTreeMap<Key, bool>,
    /// How many of these instances each family has.
    families: BTreeMap<Key, usize>,
    /// Families that use all their room, each with a waiting instance. The instance that has waited
    /// longest comes first. Otherwise a family could go on growing at its end while it is being
    /// ended from its root.
    crowded: BTreeSet<Key>,
    /// Instances whose last delivery failed: the number of failures in a row, and the end of their
    /// pause.
    paused: BTreeMap<Key, (u32, Instant)>,
    /// True if an instance with parcels found no room, although its family had some.
    left_behind: bool,
    /// The family that comes next once there is room.
    turn: Key,
}

impl Actor for PostActor {
    type Msg = PostMsg;
    type State = State;
    type Arguments = Arc<Context>;

    async fn pre_start(
        &self,
        myself: ActorRef<PostMsg>,
        context: Arc<Context>,
    ) -> Result<State, ActorProcessingErr> {
        let tick = Duration::from_millis(context.options.post_tick_ms.max(1));
        myself.send_interval(tick, || PostMsg::Tick);
        myself.send_message(PostMsg::Tick)?;
        Ok(State {
            myself,
            context,
            in_flight: BTreeMap::new(),
            families: BTreeMap::new(),
            crowded: BTreeSet::new(),
            paused: BTreeMap::new(),
            left_behind: false,
            turn: Key(0),
        })
    }

    async fn handle(
        &self,
        _myself: ActorRef<PostMsg>,
        message: PostMsg,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            PostMsg::Posted { instance, family } => state.posted(instance, family),
            PostMsg::Tick => state.look(),
            PostMsg::Settled { instance, family, done } => state.settled(instance, family, done),
        }
        Ok(())
    }
}

impl State {
    fn posted(&mut self, instance: Key, family: Key) {
        let options = &self.context.options;
        let of_family = self.families.get(&family).copied().unwrap_or(0);
        if let Some(again) = self.in_flight.get_mut(&instance) {
            *again = true;
        } else if self.paused.get(&instance).is_some_and(|(_, until)| *until > Instant::now()) {
            // A paused instance gets a hint of its own when the pause ends.
        } else if self.crowded.contains(&family) || of_family >= options.post_family_max.max(1) {
            self.crowded.insert(family);
        } else if self.in_flight.len() >= options.post_inflight_max {
            self.left_behind = true;
        } else {
            self.launch(instance, family);
        }
    }

    fn settled(&mut self, instance: Key, family: Key, done: bool) {
        let again = self.in_flight.remove(&instance).unwrap_or(false);
        let of_family = self.families.remove(&family).map_or(0, |count| count.saturating_sub(1));
        if of_family > 0 {
            self.families.insert(family, of_family);
        }
        if done {
            self.paused.remove(&instance);
            if again {
                self.posted(instance, family);
            }
        } else {
            self.pause(instance, family);
        }
        // Waits until half of the room is free, so that a long queue is not read again for every
        // instance.
        let options = &self.context.options;
        if self.left_behind && self.in_flight.len() <= options.post_inflight_max / 2 {
            self.look();
        } else if of_family <= options.post_family_max / 2 && self.crowded.remove(&family) {
            self.look_between((family, Key(0)), family);
        }
    }

    fn pause(&mut self, instance: Key, family: Key) {
        let options = &self.context.options;
        let failures = self.paused.get(&instance).map_or(0, |(failures, _)| *failures);
        let pause = retry::pause(options.post_retry_ms, options.post_retry_ms_max, failures);
        self.paused.insert(instance, (failures.saturating_add(1), Instant::now() + pause));
        // If a pause is lost, the next attempt only comes earlier.
        while self.paused.len() > options.post_paused_max {
            self.paused.pop_first();
        }
        self.myself.send_after(pause, move || PostMsg::Posted { instance, family });
    }

    /// Starts deliveries for every instance that has parcels, as far as there is room. Families
    /// take turns: one that found no room comes first the next time.
    fn look(&mut self) {
        self.left_behind = false;
        self.crowded.clear();
        let turn = self.turn;
        self.look_between((turn, Key(0)), END);
        self.look_between((Key(0), Key(0)), turn);
    }

    fn look_between(&mut self, after: (Key, Key), last: Key) {
        if let Err(error) = self.launch_between(after, last) {
            tracing::error!(partition = %self.context.partition, "parcel rows: {error}");
        }
    }

    /// Starts deliveries for the parcels after a position in their order, up to the end of a
    /// family.
    fn launch_between(&mut self, mut after: (Key, Key), last: Key) -> Result<(), StoreError> {
        while !self.left_behind {
            let page = self.context.ports.store.parcels(after, PAGE)?;
            if page.is_empty() {
                return Ok(());
            }
            for (family, parcel) in page {
                if family > last {
                    return Ok(());
                }
                let instance = parcel.instance();
                // The instance delivers its other parcels itself.
                after = (family, instance.with_local(LocalId(Key::LOCAL_MAX)));
                if !self.in_flight.contains_key(&instance) {
                    self.posted(instance, family);
                }
                if self.left_behind {
                    self.turn = family;
                    return Ok(());
                }
                if self.crowded.contains(&family) {
                    after = (family, END);
                    break;
                }
            }
        }
        Ok(())
    }

    fn launch(&mut self, instance: Key, family: Key) {
        self.in_flight.insert(instance, false);
        *self.families.entry(family).or_default() += 1;
        let (context, myself) = (self.context.clone(), self.myself.clone());
        tokio::spawn(async move {
            let delivering = AssertUnwindSafe(deliver_all(&context, instance)).catch_unwind();
            let done = match delivering.await {
                Ok(Ok(())) => true,
                Ok(Err(why)) => {
                    tracing::info!("a parcel of instance {instance} waits: {why}");
                    false
                }
                // The panic was already reported.
                Err(_) => false,
            };
            // If this actor has ended, nobody needs the message: the next leader reads the rows.
            let _ended = myself.send_message(PostMsg::Settled { instance, family, done });
        });
    }
}

/// Delivers the parcels of an instance one after the other until it has none left.
async fn deliver_all(context: &Arc<Context>, key: Key) -> Result<(), String> {
    let limit = Duration::from_millis(context.options.post_answer_ms);
    loop {
        let store = context.ports.store.as_ref();
        let found = store.instance(key).map_err(|error| error.to_string())?;
        let Some(sender) = found.filter(|sender| !sender.parcels().is_empty()) else {
            return Ok(());
        };
        for (id, parcel) in sender.parcels().iter().take(context.options.post_parcels_max) {
            let delivery = Delivery { context, sender: &sender, id: *id };
            let child = if is_called_off(&sender, parcel) {
                let command = Command::ParcelDelivered { parcel: *id, child: None };
                delivery.instead_of_the_start(command).await?
            } else {
                tokio::time::timeout(limit, Box::pin(delivery.deliver(parcel)))
                    .await
                    .map_err(|_| format!("parcel {id} was not taken in time"))??
            };
            delivery.confirm(child).await?;
        }
    }
}

/// True for the start of a child whose call is over. It would only be ended again, and until then
/// it would call others.
fn is_called_off(sender: &Instance, parcel: &Parcel) -> bool {
    match parcel {
        Parcel::StartChild { call, .. } => sender.activity(*call).is_none(),
        _ => false,
    }
}

/// The delivery of one parcel.
struct Delivery<'a> {
    context: &'a Arc<Context>,
    sender: &'a Instance,
    id: LocalId,
}

impl Delivery<'_> {
    /// Delivers the parcel. Returns the child that it started, if it started one.
    async fn deliver(&self, parcel: &Parcel) -> Result<Option<Key>, String> {
        let key = self.sender.key();
        match parcel {
            Parcel::StartChild {
                call,
                definition,
                version,
                business_key,
                variables,
                caller_path,
            } => {
                let definition = DefinitionRef { key: definition.clone(), version: *version };
                let start = (definition, business_key.clone(), variables.clone());
                return self.start_child(*call, start, caller_path.clone()).await;
            }
            Parcel::CancelChild { child } => self.tell(*child, Command::Cancel).await?,
            Parcel::UndoChild { child, operator, reason } => {
                let (operator, reason) = (operator.clone(), reason.clone());
                self.tell(*child, Command::Undo { operator, reason }).await?;
            }
            Parcel::RedoChild { child } => self.tell(*child, Command::Redo).await?,
            Parcel::ReturnIntoChild { child, back } => {
                self.tell(*child, Command::ReturnInto(back.clone())).await?;
            }
            Parcel::ToChild { child, order } => {
                self.tell(*child, Command::FromCaller(order.clone())).await?;
            }
            Parcel::ToParent { parent, call, news } => {
                let (call, child, news) = (*call, Some(key), news.clone());
                let decided = self.sender.last_transition().is_some();
                self.tell(*parent, Command::ChildNews(HearChild { call, child, news, decided }))
                    .await?;
            }
            Parcel::Message { name, correlation_key, variables, time_to_live_ms } => {
                let publish = Publish {
                    at: Address { name: name.clone(), key: correlation_key.clone() },
                    message_id: None,
                    variables: variables.clone(),
                    time_to_live_ms: (*time_to_live_ms).min(self.context.options.mail_ttl_ms_max),
                    request_id: Some(self.request_id()),
                };
                self.mail(home(self, &publish.at), MailAsk::Publish(publish)).await?;
            }
            Parcel::Subscribe { subscription, name, correlation_key } => {
                let at = Address { name: name.clone(), key: correlation_key.clone() };
                let subscription = key.with_local(*subscription);
                let definition = self.sender.definition().key.to_string();
                let home = home(self, &at);
                self.mail(home, MailAsk::Subscribe { at, subscription, definition }).await?;
            }
            Parcel::Unsubscribe { subscription, name, correlation_key } => {
                let at = Address { name: name.clone(), key: correlation_key.clone() };
                let subscription = key.with_local(*subscription);
                self.mail(home(self, &at), MailAsk::Unsubscribe { at, subscription }).await?;
            }
            Parcel::Signal { name, variables } => self.signal(name, variables).await?,
        }
        Ok(None)
    }

    /// Starts a child. If this is impossible, the call is told, and the parcel is done.
    async fn start_child(
        &self,
        call: LocalId,
        (definition, business_key, variables): (DefinitionRef, Option<String>, Variables),
        caller_path: CallerPath,
    ) -> Result<Option<Key>, String> {
        let key = self.sender.key();
        let depth = self.sender.parent().map_or(1, |parent| parent.depth.saturating_add(1));
        let store = self.context.ports.store.as_ref();
        let stored = store.definition(&definition.key, definition.version);
        let DefinitionRef { key: called, version } = &definition;
        let unknown = format!("there is no definition {called} version {version}");
        let started = if stored.map_err(|error| error.to_string())?.is_some() {
            // After a block, the same branch calls again and finds the answers that it has got.
            let place = self.sender.activity(call).map(|it| (key, it.branch, it.element, called));
            let proposal =
                place.map_or_else(|| self.request_id(), |it| crate::encoding::digest_of(&it));
            let child = Child {
                parent: Parent { instance: key, call, depth },
                family: self.sender.family(),
                definition,
                business_key,
                initiator: self.sender.initiator().map(str::to_owned),
                variables,
                caller_path,
            };
            start::start_child(self.context, child, self.request_id(), proposal).await
        } else {
            Err(Failure::NotFound { code: "DEFINITION_NOT_FOUND".to_owned(), message: unknown })
        };
        match started {
            Ok(answered) => match answered.body {
                AnswerBody::Reply(reply) => Ok(Some(reply.standing.instance)),
                other => Err(format!("a start was answered by {other:?}")),
            },
            // A pre-event that failed gives an incident too, so that it holds up no other parcel.
            Err(failure)
                if retry::is_final(&failure) || matches!(failure, Failure::Rejected { .. }) =>
            {
                let news = ChildNews::NotStarted { message: retry::text_of(&failure) };
                let command =
                    Command::ChildNews(HearChild { call, child: None, news, decided: false });
                self.instead_of_the_start(command).await
            }
            Err(failure) => Err(retry::text_of(&failure)),
        }
    }

    /// Sends a command to another instance. A refusal counts as an answer: the command came too
    /// late, or was carried out before.
    async fn tell(&self, instance: Key, command: Command) -> Result<(), String> {
        let instance = instance.instance();
        let request_id = Some(self.request_id());
        let ask = Ask::Command {
            instance,
            command,
            request_id,
            view: View::None,
            ack_token: None,
            made: None,
        };
        let answer = self.context.ports.peers.ask(instance.partition(), ask).await;
        heard(answer)
    }

    async fn mail(&self, partition: Partition, ask: MailAsk) -> Result<(), String> {
        match self.context.ports.peers.ask(partition, Ask::Mail(ask)).await {
            Ok(_) => Ok(()),
            Err(failure) => Err(retry::text_of(&failure)),
        }
    }

    /// Sends a signal to every partition.
    async fn signal(&self, name: &str, variables: &Variables) -> Result<(), String> {
        let id = self.request_id();
        let count = self.context.ports.peers.open_partitions().await;
        let all = (0..count.map_err(|it| retry::text_of(&it))?).map(Partition);
        let signal = || MailAsk::Signal {
            id,
            name: name.to_owned(),
            variables: variables.clone(),
            thrower: Some(self.sender.key()),
        };
        try_join_all(all.map(|partition| self.mail(partition, signal()))).await?;
        Ok(())
    }

    /// Sends the sender a command under the request id of the child's start. The log accepts only
    /// one of the two, even if an earlier attempt is still running. Returns the child if it runs.
    async fn instead_of_the_start(&self, command: Command) -> Result<Option<Key>, String> {
        let answer = self.context.command(self.sender.key(), command, Some(self.request_id()));
        match answer.await {
            // The id belongs to the start, or to an earlier command like this one.
            Err(Failure::IdempotencyConflict { instance, .. }) => {
                Ok(instance.filter(|child| *child != self.sender.key()))
            }
            other => heard(other).map(|()| None),
        }
    }

    /// Tells the sender that the parcel was delivered.
    async fn confirm(&self, child: Option<Key>) -> Result<(), String> {
        let command = Command::ParcelDelivered { parcel: self.id, child };
        heard(self.context.command(self.sender.key(), command, None).await)?;
        // Usually nobody waits for this.
        let _heard = self.context.arrived.send(self.sender.key().with_local(self.id));
        Ok(())
    }

    fn request_id(&self) -> Uuid {
        encoding::request_id(self.sender.key().with_local(self.id))
    }
}

fn home(delivery: &Delivery<'_>, at: &Address) -> Partition {
    home_of(at, delivery.context.ports.peers.partitions())
}

/// Counts a message as delivered if it was received, or if its receiver will never accept it.
fn heard<T>(answer: Result<T, Failure>) -> Result<(), String> {
    match answer {
        Ok(_) => Ok(()),
        Err(failure) if retry::is_final(&failure) => {
            tracing::debug!("a parcel came too late: {}", retry::text_of(&failure));
            Ok(())
        }
        Err(failure) => Err(retry::text_of(&failure)),
    }
}
