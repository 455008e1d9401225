//! Clients that work on instances of one model and record what they do.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use proto::v1;
use quorate_client::{ApiRequest, Client, Error};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use crate::history::{Op, Recorder, Res};
use crate::models::VOTERS;
use crate::requests::{claim, completion, inbox_of, instances_of, job_done, look, start_of};

/// Group of the people who do the tasks.
pub const STAFF: &str = "staff";
/// Type of the jobs.
pub const JOB_TYPE: &str = "probe";
/// Length of a lease, in milliseconds.
pub const LEASE_MS: u64 = 2_000;
/// A repeated start uses one of this many newest business keys.
const RECENT_KEYS: u64 = 40;
/// Tasks of an inbox page.
const INBOX_TASKS: u32 = 20;

/// What all clients of a run share.
#[derive(Debug)]
pub struct Shop {
    /// Definition key.
    pub definition: String,
    /// Records everything that happens.
    pub recorder: Recorder,
    /// Tells the clients to stop.
    pub stop: AtomicBool,
    /// Tells the clients not to start new instances.
    pub closing: AtomicBool,
    /// Number of the next business key.
    pub next_key: AtomicU64,
    /// Wait of a client between two operations.
    pub pause: Duration,
}

impl Shop {
    /// One that writes its history into the folder of a cluster.
    #[must_use]
    pub fn new(definition: &str, cluster: &crate::Cluster, pause: Duration) -> Arc<Self> {
        Arc::new(Self {
            definition: definition.to_owned(),
            recorder: Recorder::new(&cluster.folder().join("history.jsonl")),
            stop: AtomicBool::new(false),
            closing: AtomicBool::new(false),
            next_key: AtomicU64::new(0),
            pause,
        })
    }
}

/// One client. It does one operation at a time.
#[derive(Debug)]
pub struct Worker {
    shop: Arc<Shop>,
    name: String,
    node: String,
    client: Client,
    random: StdRng,
    /// The instance of its newest acknowledged command.
    instance: Option<i64>,
    /// Its newest acknowledged comment, with the line of the request.
    comment: Option<(u64, v1::AddCommentRequest)>,
}

impl Worker {
    /// Creates client number `number`. Its random choices depend on `seed`. `node` says which nodes
    /// it knows.
    #[must_use]
    pub fn new(shop: Arc<Shop>, number: u64, node: String, client: Client, seed: u64) -> Self {
        let random = StdRng::seed_from_u64(seed.wrapping_mul(1_000).wrapping_add(number));
        Self {
            shop,
            name: format!("p{number}"),
            node,
            client,
            random,
            instance: None,
            comment: None,
        }
    }

    /// Works until `stop` is set.
    pub async fn run(mut self) {
        while !self.shop.stop.load(Ordering::Relaxed) {
            let closing = self.shop.closing.load(Ordering::Relaxed);
            match self.random.random_range(0..100) {
                0..12 if !closing => self.start().await,
                12..22 if !closing => self.comment().await,
                0..52 => self.work_on_tasks().await,
                52..78 => self.vote().await,
                78..88 => self.work_on_jobs().await,
                _ => self.read().await,
            }
            tokio::time::sleep(self.shop.pause).await;
        }
    }

    /// Starts a new instance. In a quarter of the cases it repeats an earlier start, half of them
    /// with another payload.
    async fn start(&mut self) {
        let newest = self.shop.next_key.load(Ordering::Relaxed);
        let again = newest > 0 && self.random.random_ratio(1, 4);
        let number = if again {
            self.random.random_range(newest.saturating_sub(RECENT_KEYS)..newest)
        } else {
            self.shop.next_key.fetch_add(1, Ordering::Relaxed)
        };
        let other = again && self.random.random_ratio(1, 2);
        let amount = u32::try_from(number % 1_000).unwrap_or(0) + if other { 10_000 } else { 0 };
        let key = format!("k-{number:06}");
        let mut start = start_of(&self.shop.definition, &key);
        start.variables_json = format!(r#"{{"amount":{amount}}}"#);
        self.command(Op::Start { key, amount }, start).await;
    }

    /// Reads the inbox, claims a task and completes it. Sometimes another person completes it, or
    /// somebody without permission tries to.
    async fn work_on_tasks(&mut self) {
        let user = format!("user-{}", self.name);
        let ann = v1::Operator::new(&user, &[STAFF]);
        let Some(task) = self.pick(&ann).await else { return };
        if task.key != task.task_key {
            return self.decide(task.key, ann, "approve").await;
        }
        if self.random.random_ratio(1, 10) {
            self.complete(&task, v1::Operator::new("mallory", &[])).await;
        }
        if task.assignee.is_none() && self.random.random_ratio(1, 2) {
            let op = Op::ClaimTask { task: task.key, user: user.clone() };
            self.command(op, claim(task.key, ann.clone())).await;
        }
        self.complete(&task, ann.clone()).await;
        if self.random.random_ratio(1, 10) {
            let late = v1::Operator { user: format!("{user}-late"), ..ann };
            self.complete(&task, late).await;
        }
    }

    /// Votes as one of the voters, or sometimes returns the work.
    async fn vote(&mut self) {
        let voter = v1::Operator::new(VOTERS[self.random.random_range(0..VOTERS.len())], &[]);
        let Some(item) = self.pick(&voter).await.map(|item| item.key) else { return };
        match self.random.random_range(0..8) {
            0 => {
                let op = Op::Return { item, user: voter.user.clone() };
                let back = v1::ReturnTaskRequest {
                    task: Some(item.into()),
                    to: v1::ReturnTo::Previous.into(),
                    act: Some(voter.into()),
                    ..Default::default()
                };
                self.command(op, back).await;
            }
            1..3 => self.decide(item, voter, "reject").await,
            _ => self.decide(item, voter, "approve").await,
        }
    }

    /// Reads the inbox of a person, and picks one of its tasks.
    async fn pick(&mut self, person: &v1::Operator) -> Option<v1::Task> {
        let inbox = self.client.call(inbox_of(person.clone(), INBOX_TASKS));
        let op = Op::ListInbox { user: person.user.clone() };
        let count = |it: &v1::ListInboxReply| Res { count: Some(it.tasks.len()), ..Res::default() };
        let (_, inbox) = self.record_as(op, inbox, count).await?;
        inbox.tasks.choose(&mut self.random).cloned()
    }

    async fn decide(&mut self, item: i64, operator: v1::Operator, decision: &str) {
        let op = Op::Vote { item, user: operator.user.clone(), decision: decision.to_owned() };
        let mut complete = completion(item, operator);
        complete.decision = Some(decision.to_owned());
        self.command(op, complete).await;
    }

    /// Comments on the instance that it changed last. Sometimes it repeats its last comment instead.
    async fn comment(&mut self) {
        if let Some((first, again)) = self.comment.take_if(|_| self.random.random_ratio(1, 3)) {
            self.command(Op::Repeat { first }, again).await;
            return;
        }
        let Some(instance) = self.instance else { return };
        let text = uuid::Uuid::now_v7().to_string();
        let author = v1::Operator::new("author", &[STAFF]);
        let comment = v1::AddCommentRequest {
            instance_key: instance,
            text: Some(text.clone()),
            act: Some(v1::Act { request_id: Some(text.clone()), ..author.into() }),
            ..Default::default()
        };
        if let Some(line) = self.command(Op::Comment { instance, text }, comment.clone()).await {
            self.comment = Some((line, comment));
        }
    }

    /// Rejects only a review. Lines read that, and the checker knows no other way for a reject to end an instance.
    async fn complete(&mut self, task: &v1::Task, operator: v1::Operator) {
        let rejects = task.node == "review" && self.random.random_ratio(1, 3);
        let (task, decision) = (task.key, if rejects { "reject" } else { "approve" });
        let op =
            Op::CompleteTask { task, user: operator.user.clone(), decision: decision.to_owned() };
        let mut complete = completion(task, operator);
        complete.decision = Some(decision.to_owned());
        self.command(op, complete).await;
    }

    /// Leases jobs and completes them. Sometimes it completes one twice, and sometimes none.
    async fn work_on_jobs(&mut self) {
        let leased = self.client.call(v1::ActivateJobsRequest {
            fetch: Vec::new(),
            job_type: JOB_TYPE.to_owned(),
            worker: self.name.clone(),
            lease_ms: LEASE_MS,
            jobs_max: 8,
            wait_ms: 0,
        });
        let op = Op::ActivateJobs { worker: self.name.clone() };
        let Some((_, leased)) = self
            .record_as(op, leased, |reply| Res { count: Some(reply.jobs.len()), ..Res::default() })
            .await
        else {
            return;
        };
        for job in leased.jobs {
            let times = match self.random.random_range(0..20) {
                0 => 0,
                1 => 2,
                _ => 1,
            };
            for _ in 0..times {
                let op = Op::CompleteJob { job: job.key, attempt: job.attempt };
                self.command(op, job_done(&job, String::new())).await;
            }
        }
    }

    /// Finds an instance that was started recently.
    async fn recent(&mut self) -> Option<i64> {
        let newest = self.shop.next_key.load(Ordering::Relaxed).max(1);
        let number = self.random.random_range(newest.saturating_sub(RECENT_KEYS)..newest);
        let mut list = instances_of(&self.shop.definition);
        list.filter.get_or_insert_default().business_key = Some(format!("k-{number:06}"));
        Some(self.client.call(list).await.ok()?.instances.first()?.key)
    }

    /// Reads the instance that it changed last, or one that was started recently.
    async fn read(&mut self) {
        let instance = if self.random.random() { self.instance } else { self.recent().await };
        let Some(instance) = instance else { return };
        let op = Op::GetInstance { instance };
        self.record_as(op, look(&self.client, instance), |found| Res {
            instance: Some(instance),
            version: Some(found.standing.version),
            partition: found.position.map(|position| position.partition),
            log_index: found.position.map(|position| position.index),
            ..Res::default()
        })
        .await;
    }

    /// Sends a command. Returns the line of the request if it is acknowledged.
    async fn command<R>(&mut self, op: Op, request: R) -> Option<u64>
    where
        R: ApiRequest<Reply = v1::CommandReply>,
    {
        let (line, reply) = self.record_as(op, self.client.call(request), res).await?;
        self.instance = Some(reply.instance_key);
        Some(line)
    }

    async fn record_as<T>(
        &self,
        op: Op,
        call: impl Future<Output = Result<T, Error>>,
        seen: impl Fn(&T) -> Res,
    ) -> Option<(u64, T)> {
        let of = self.shop.recorder.invoke(&self.name, &self.node, op);
        let result = call.await;
        match result {
            Ok(value) => {
                self.shop.recorder.answer(&self.name, of, &Ok(seen(&value)));
                Some((of, value))
            }
            Err(error) => {
                self.shop.recorder.answer(&self.name, of, &Err(error));
                None
            }
        }
    }
}

/// The part of an answer that the history records.
pub(crate) fn res(reply: &v1::CommandReply) -> Res {
    Res {
        partition: reply.position.map(|position| position.partition),
        log_index: reply.position.map(|position| position.index),
        instance: reply.standing.as_ref().map(|standing| standing.instance_key),
        version: reply.standing.as_ref().map(|standing| standing.version),
        created: Some(reply.created),
        count: None,
    }
}
