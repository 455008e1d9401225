//! The people and the worker who take purchases through `purchase.bpmn`.
//!
//! They share all purchases, so they get in each other's way. They know only what the cluster
//! answers, and they must never count a request without an answer as refused.

use actors::Models;
use actors::ports::Peers;
use actors::request::{AnswerBody, Ask, Failure, JobWish, MailAsk, Publish, Start, home_of};
use engine::mailbox::Address;
use engine::{
    ADMIN_GROUP, ActOnInstance, ActOnItem, AddComment, BackTo, Command, CompleteTask, Current,
    InstanceAction, Key, Model, Operator, Partition, RerouteTokens, ReturnTask, Standing, TaskRef,
    Variables, View, WaitsFor, WorkAction,
};
use std::sync::Arc;
use uuid::Uuid;

use crate::ledger::{Kind, Operation, Outcome, Purchase};
use crate::network::{CLIENTS, serve};
use crate::report::Violation;
use crate::router::Router;
use crate::world::World;

pub(crate) const FILE: &[u8] = include_bytes!("purchase.bpmn");
/// The name under which a file is deployed.
const FILE_NAME: &str = "process.bpmn";
/// The variable with a name that no other start has.
pub(crate) const NAME: &str = "purchase";
/// No purchase is started while so many are open.
const OPEN_PURCHASES_MAX: usize = 6;

/// A process of a file.
pub(crate) fn model(file: &[u8], process: &str) -> Arc<Model> {
    let files = vec![(FILE_NAME.to_owned(), file.to_vec())];
    let files =
        Models::new(&actors::Options::default()).unstored(files).expect("the file is valid");
    files.process(process).expect("the file has it").clone()
}

pub(crate) struct Client {
    pub(crate) world: World,
    pub(crate) router: Router,
}

pub(crate) enum Next {
    Start,
    /// The place of a purchase in the ledger.
    WorkOn(usize),
}

impl Client {
    pub(crate) fn new(world: &World) -> Self {
        Self { world: world.clone(), router: Router::new(world, CLIENTS) }
    }

    pub(crate) async fn deploy(self, file: &[u8]) {
        let resources = vec![(FILE_NAME.to_owned(), file.to_vec())];
        let ask = Ask::Deploy { resources, dry_run: false };
        self.insist(Partition(0), &ask).await.expect("the file is valid");
    }

    /// Starts purchases while there are faults, and works until all of them have ended.
    pub(crate) async fn person(self, model: Arc<Model>) {
        while let Some(next) = self.next().await {
            match next {
                Next::Start => self.start().await,
                Next::WorkOn(at) => self.work_on(at, &model).await,
            }
        }
    }

    /// What a person does after a short rest. None once the faults and all purchases have ended.
    pub(crate) async fn next(&self) -> Option<Next> {
        self.world.sleep(20..200).await;
        let mut world = self.world.lock();
        let open = world.ledger.open();
        let is_room = world.has_faults() && open.len() < OPEN_PURCHASES_MAX;
        if is_room { Some(Next::Start) } else { world.pick(&open).map(Next::WorkOn) }
    }

    /// Completes jobs, for ever.
    pub(crate) async fn worker(self) {
        let wish = JobWish {
            job_type: "probe".into(),
            worker: "worker".into(),
            lease_ms: 1_500,
            jobs_max: 2,
            wait_ms: 100,
            ..JobWish::default()
        };
        loop {
            let partition = self.world.lock().any_partition();
            let answer = self.router.ask(partition, Ask::ActivateJobs(wish.clone())).await;
            let Ok(AnswerBody::Jobs(jobs)) = answer.map(|it| it.body) else { continue };
            for job in jobs {
                let complete = |mark: String| Command::CompleteJob {
                    job: job.key.local(),
                    attempt: Some(job.attempt),
                    variables: Variables::from([("probed".into(), mark.as_str().into())]),
                };
                self.command(Kind::Job, job.key.instance(), complete).await;
            }
        }
    }

    async fn start(&self) {
        let start = self.new_start("purchase");
        let name = start.variables[NAME].to_text();
        if let Some(instance) = self.start_at_home(&start).await {
            let purchase = Purchase { name, instance, payment: None, is_finished: false };
            let mut world = self.world.lock();
            world.count(&Kind::Start.counted_as(), 1);
            world.ledger.purchases.push(purchase);
        }
    }

    /// A start that is unique by its business key, or only by its request id.
    pub(crate) fn new_start(&self, definition: &str) -> Start {
        let mut world = self.world.lock();
        world.ledger.starts += 1;
        let name = format!("{definition}-{}", world.ledger.starts);
        Start {
            definition: definition.into(),
            version: None,
            business_key: world.chance(0.5).then(|| name.clone()),
            initiator: Some("ann".into()),
            groups: None,
            variables: Variables::from([(NAME.into(), name.as_str().into())]),
            request_id: Some(Uuid::new_v4()),
            at: None,
            view: View::Brief,
            ack_token: None,
            made: None,
            is_repeat: false,
        }
    }

    /// Repeats a start. One with a business key gets a new request id, so that only the key counts.
    pub(crate) async fn start_again(&self, start: &Start) {
        let new_id = start.business_key.as_ref().map(|_| Uuid::new_v4());
        self.start_at_home(&Start { request_id: new_id.or(start.request_id), ..start.clone() })
            .await;
    }

    /// Brings a start to the homes of its name, as the server's router does, until its outcome is known.
    /// None after a wrong answer.
    pub(crate) async fn start_at_home(&self, start: &Start) -> Option<Key> {
        let first = start.home(self.router.partitions()).expect("it has a request id");
        let (name, mut next) = (start.variables[NAME].to_text(), None);
        loop {
            let answer = match next.take() {
                Some((partition, home)) => {
                    self.router.ask(partition, Ask::StartAt(home, start.clone()))
                }
                None => self.router.ask(first, Ask::Start(start.clone())),
            };
            let answer = answer.await.map(|it| it.body);
            let mut world = self.world.lock();
            match answer {
                Ok(AnswerBody::NextHome { partition, home }) => {
                    world.see_start_sent_on();
                    next = Some((partition, home));
                }
                Ok(AnswerBody::Reply(reply)) => {
                    let Standing { instance, version, .. } = reply.standing;
                    world.note(&format!("{name} is {instance}"));
                    world.ledger.hear(instance, version);
                    world.ledger.answered.push((start.clone(), instance));
                    return Some(instance);
                }
                Err(Failure::Unavailable { .. }) => {}
                wrong => {
                    world.violate(Violation::Lost, format!("the start of {name} got {wrong:?}"));
                    return None;
                }
            }
        }
    }

    /// Reads a purchase, and does one of the things that it waits for.
    async fn work_on(&self, at: usize, model: &Model) {
        let Purchase { instance, payment, .. } = self.world.lock().ledger.purchases[at].clone();
        let Some(standing) = self.read(instance, model).await else { return };
        if standing.outcome.is_some() {
            self.world.lock().ledger.purchases[at].is_finished = true;
            return;
        }
        let is_task = |it: &Current| matches!(it.waits_for, WaitsFor::Person(_));
        let tasks: Vec<Current> = standing.current.into_iter().filter(is_task).collect();
        let (task, comments, pays, skips) = {
            let mut world = self.world.lock();
            (world.pick(&tasks), world.chance(0.15), world.chance(0.1), world.chance(0.2))
        };
        let is_paid = matches!(payment, Some(Outcome::Done(_)));
        match task {
            _ if comments => self.command(Kind::Comment, instance, comment).await,
            // Some payments come before the purchase waits for them.
            _ if !is_paid && (pays || task.is_none()) => self.pay(at).await,
            Some(task) if skips && task.node == "draft" => {
                let command = |mark| skip_draft(standing.version, mark);
                self.command(Kind::Reroute, instance, command).await;
            }
            Some(task) => self.decide(&task).await,
            None => {}
        }
    }

    async fn decide(&self, current: &Current) {
        let WaitsFor::Person(data) = &current.waits_for else { return };
        let user = data.assignee.clone().expect("every task of the model has an assignee");
        let operator = Operator { user, groups: Vec::new() };
        let (instance, task) = (current.key.instance(), TaskRef::Task(current.key.local()));
        let is_vote = current.node == "review";
        let returns = {
            let mut world = self.world.lock();
            is_vote && world.has_faults() && world.chance(0.2)
        };
        if returns {
            let command = |mark| return_to_draft(task, operator, mark);
            return self.command(Kind::Return, instance, command).await;
        }
        let kind = if is_vote { Kind::Vote } else { Kind::Decision };
        self.command(kind, instance, |mark| approve(task, operator, mark)).await;
    }

    async fn pay(&self, at: usize) {
        let Purchase { name, instance, .. } = self.world.lock().ledger.purchases[at].clone();
        self.world.lock().ledger.purchases[at].payment.get_or_insert(Outcome::Unknown);
        let address = Address { name: "paid".into(), key: name.into() };
        let home = home_of(&address, self.router.partitions());
        let ask = Ask::Mail(MailAsk::Publish(Publish {
            at: address,
            message_id: None,
            variables: Variables::new(),
            time_to_live_ms: 3_600_000,
            // All clients pay a purchase under the same request id.
            request_id: Some(Uuid::from_u64_pair(1, instance.0)),
        }));
        if self.router.ask(home, ask).await.is_ok() {
            let mut world = self.world.lock();
            world.count(&Kind::Message.counted_as(), 1);
            world.ledger.purchases[at].payment = Some(Outcome::Done(0));
        }
    }

    /// Where an instance stands. None if the read has no answer, or a wrong one.
    pub(crate) async fn read(&self, key: Key, model: &Model) -> Option<Standing> {
        let known = self.world.lock().ledger.known(key);
        let work = serve(key, |node, key| async move { node.read(key).await });
        let found = self.router.at_leader(key.partition(), "read", work).await.ok()?;
        let mut world = self.world.lock();
        let version = found.as_ref().map_or(0, |it| it.version());
        world.note(&format!("read {key}: version {version}"));
        if version < known {
            let text = format!("a read of {key} shows version {version}, after {known} was known");
            world.violate(Violation::StaleRead, text);
        }
        let found = found?;
        world.count(&Kind::Read.counted_as(), 1);
        world.ledger.hear(key, version);
        world.ledger.seen.push((key, found.revision(), found.current_nodes()));
        let standing = Standing::of(model, &found);
        if standing.outcome.is_none() && standing.current.is_empty() {
            world.violate(Violation::Stuck, format!("{key} runs, and waits for nothing"));
        }
        Some(standing)
    }

    /// Sends a command with a new mark, and notes what became of it. Some are sent again after
    /// their answer.
    async fn command(&self, kind: Kind, instance: Key, command: impl FnOnce(String) -> Command) {
        let (at, mark) = {
            let ledger = &mut self.world.lock().ledger;
            let (at, after) = (ledger.operations.len(), ledger.known(instance));
            let (mark, outcome) = (format!("mark-{at}"), Outcome::Unknown);
            ledger.operations.push(Operation {
                kind,
                instance,
                mark: mark.clone(),
                after,
                outcome,
            });
            (at, mark)
        };
        let ask = Ask::Command {
            instance,
            command: command(mark.clone()),
            request_id: Some(Uuid::new_v4()),
            view: View::Brief,
            ack_token: None,
            made: None,
        };
        let outcome = self.outcome_of(instance, &ask).await;
        let repeats = {
            let mut world = self.world.lock();
            world.note(&format!("{kind:?} {mark} at {instance}: {outcome:?}"));
            world.ledger.operations[at].outcome = outcome;
            match outcome {
                Outcome::Unknown => world.count("commands with unknown outcome", 1),
                Outcome::Refused => world.count("commands refused", 1),
                Outcome::Done(version) => {
                    world.count(&kind.counted_as(), 1);
                    world.ledger.hear(instance, version);
                }
            }
            matches!(outcome, Outcome::Done(_)) && world.chance(0.15)
        };
        if repeats {
            self.world.sleep(0..500).await;
            match self.outcome_of(instance, &ask).await {
                Outcome::Unknown => {}
                again if again == outcome => self.world.lock().count(&Kind::Repeat.counted_as(), 1),
                again => {
                    let text = format!("{kind:?} {mark} got {outcome:?}, its repeat {again:?}");
                    self.world.lock().violate(Violation::Doubled, text);
                }
            }
        }
    }

    async fn outcome_of(&self, instance: Key, ask: &Ask) -> Outcome {
        match self.router.ask(instance.partition(), ask.clone()).await.map(|it| it.body) {
            Ok(AnswerBody::Reply(reply)) => Outcome::Done(reply.standing.version),
            Ok(other) => panic!("a command got {other:?}"),
            Err(failure) => {
                self.world.lock().note(&actors::text_of(&failure));
                match failure {
                    Failure::Rejected { retryable: false, .. } => Outcome::Refused,
                    // After a refusal that may pass, a late copy of the request may still succeed.
                    _ => Outcome::Unknown,
                }
            }
        }
    }

    /// Repeats a request until its outcome is known.
    pub(crate) async fn insist(
        &self,
        partition: Partition,
        ask: &Ask,
    ) -> Result<AnswerBody, Failure> {
        loop {
            match self.router.ask(partition, ask.clone()).await {
                Err(Failure::Unavailable { .. }) => {}
                known => return known.map(|it| it.body),
            }
        }
    }
}

fn approve(task: TaskRef, operator: Operator, mark: String) -> Command {
    Command::CompleteTask(CompleteTask {
        task,
        operator,
        decision: Some(engine::APPROVE.into()),
        opinion: Some(mark),
        signature: None,
        variables: Variables::new(),
        expected_version: None,
        batch: false,
        dry_run: false,
    })
}

fn return_to_draft(task: TaskRef, operator: Operator, mark: String) -> Command {
    let action = WorkAction::Return(ReturnTask {
        to: BackTo::Node("draft".into()),
        reason: Some(mark),
        siblings: None,
        resubmit: None,
        variables: Variables::new(),
    });
    Command::Work(ActOnItem { task, operator, action, expected_version: None, dry_run: false })
}

/// An administrator waives an approval. With the version, a late copy of a refused request is refused too.
fn skip_draft(version: u64, mark: String) -> Command {
    let to = "review".to_owned();
    let tokens =
        RerouteTokens { from: Vec::new(), to, siblings: None, variables: Variables::new() };
    Command::Govern(ActOnInstance {
        operator: administrator(),
        action: InstanceAction::Reroute(tokens),
        reason: Some(mark),
        expected_version: Some(version),
        dry_run: false,
    })
}

fn administrator() -> Operator {
    Operator { user: "root".into(), groups: vec![ADMIN_GROUP.into()] }
}

/// No rule refuses a second comment, so only the request id keeps it from being doubled.
fn comment(mark: String) -> Command {
    let comment = AddComment { task: None, text: mark, attachments: Vec::new() };
    Command::Govern(ActOnInstance {
        operator: administrator(),
        action: InstanceAction::Comment(comment),
        reason: None,
        expected_version: None,
        dry_run: false,
    })
}
