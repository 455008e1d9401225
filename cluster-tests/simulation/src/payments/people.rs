//! The people and the worker who take orders through `order.bpmn`. During faults the people also
//! return, reject and withdraw, whether a payment is under way or not.

use std::sync::Arc;

use actors::ports::Peers;
use actors::request::{AnswerBody, Ask, Failure, JobWish, LeasedJob, Start};
use engine::{
    ActOnInstance, ActOnItem, BackTo, Command, CompleteTask, Current, InstanceAction, Key, Model,
    Operator, ReturnTask, TaskRef, Variables, View, WaitsFor, WorkAction,
};
use serde_json::json;
use uuid::Uuid;

use super::ORDER;
use crate::clients::{Client, Next};
use crate::ledger::{Call, Kind, Purchase, Warned};

const INITIATOR: &str = "ann";
/// The task at which the amount is set.
const GRANT: &str = "grant";

impl Client {
    /// Starts orders while there are faults, and works until all of them have ended.
    pub(super) async fn buyer(self, model: Arc<Model>) {
        while let Some(next) = self.next().await {
            match next {
                Next::Start => self.order().await,
                Next::WorkOn(at) => self.work_on_order(at, &model).await,
            }
        }
    }

    /// Pays and refunds the tax, for ever. During faults it sometimes dies before its report.
    pub(super) async fn tax_office(self) {
        let wish = JobWish {
            job_type: "tax".into(),
            worker: "worker".into(),
            lease_ms: 1_000,
            jobs_max: 1,
            wait_ms: 100,
            ..JobWish::default()
        };
        loop {
            let partition = self.world.lock().any_partition();
            let answer = self.router.ask(partition, Ask::ActivateJobs(wish.clone())).await;
            let Ok(AnswerBody::Jobs(jobs)) = answer.map(|it| it.body) else { continue };
            for job in jobs {
                let dies = {
                    let mut world = self.world.lock();
                    world.note(&format!("{} {} under {}", job.node, job.key, job.idempotency_key));
                    world.ledger.calls.push(call_of(&job));
                    world.has_faults() && world.chance(0.1)
                };
                self.world.sleep(1..100).await;
                if !dies {
                    let (id, attempt) = (job.key.local(), Some(job.attempt));
                    let done =
                        Command::CompleteJob { job: id, attempt, variables: Variables::new() };
                    self.command_until_known(Kind::Job, job.key.instance(), done).await;
                }
            }
        }
    }

    async fn order(&self) {
        let (name, partition) = {
            let mut world = self.world.lock();
            world.ledger.starts += 1;
            (format!("order-{}", world.ledger.starts), world.any_partition())
        };
        let ask = Ask::Start(Start {
            definition: ORDER.into(),
            version: None,
            business_key: Some(name.clone()),
            initiator: Some(INITIATOR.into()),
            groups: None,
            variables: self.any_amount(),
            request_id: Some(Uuid::new_v4()),
            at: None,
            view: View::Brief,
            ack_token: None,
            made: None,
            is_repeat: false,
        });
        let answer = self.insist(partition, &ask).await;
        let Ok(AnswerBody::Reply(reply)) = answer else { panic!("{name} got {answer:?}") };
        let (mut world, instance) = (self.world.lock(), reply.standing.instance);
        world.count(&Kind::Start.counted_as(), 1);
        world.ledger.purchases.push(Purchase { name, instance, payment: None, is_finished: false });
    }

    async fn work_on_order(&self, at: usize, model: &Model) {
        let instance = self.world.lock().ledger.purchases[at].instance;
        let Some(standing) = self.read(instance, model).await else { return };
        self.world.lock().ledger.purchases[at].is_finished |= standing.outcome.is_some();
        let holder = |it: &Current| match &it.waits_for {
            WaitsFor::Person(data) => Some((it.key, it.node == GRANT, data.assignee.clone()?)),
            _ => None,
        };
        let tasks = Vec::from_iter(standing.current.iter().filter_map(holder));
        let Some((key, grants, user)) = self.world.lock().pick(&tasks) else { return };
        let (task, operator) = (TaskRef::Task(key.local()), Operator { user, groups: Vec::new() });
        let lot = {
            let mut world = self.world.lock();
            if world.has_faults() && !grants { world.within(0..10) } else { u64::MAX }
        };
        let (kind, command) = match lot {
            0..3 => (Kind::Return, return_to_grant(task, operator)),
            3 => (Kind::Decision, decide(task, operator, engine::REJECT, Variables::new())),
            4 => (Kind::Decision, withdraw()),
            _ => {
                let variables = if grants { self.any_amount() } else { Variables::new() };
                (Kind::Decision, decide(task, operator, engine::APPROVE, variables))
            }
        };
        self.command_until_known(kind, instance, command).await;
    }

    /// Repeats a command until it has a final answer, because only the reply has its warnings.
    async fn command_until_known(&self, kind: Kind, instance: Key, command: Command) {
        let request = Uuid::new_v4();
        self.world.lock().note(&format!("request {request} at {instance}: {command:?}"));
        let ask = Ask::Command {
            instance,
            command,
            request_id: Some(request),
            view: View::Brief,
            ack_token: None,
            made: None,
        };
        let reply = loop {
            match self.insist(instance.partition(), &ask).await {
                Ok(AnswerBody::Reply(reply)) => break reply,
                Ok(other) => panic!("a command got {other:?}"),
                Err(Failure::Rejected { retryable: false, code, .. }) => {
                    let mut world = self.world.lock();
                    world.note(&format!("request {request}: {code}"));
                    return world.count("commands refused", 1);
                }
                Err(_) => self.world.sleep(50..300).await,
            }
        };
        let mut world = self.world.lock();
        world.note(&format!("request {request}: done, {:?}", reply.warnings));
        world.count(&kind.counted_as(), 1);
        world.ledger.hear(instance, reply.standing.version);
        for warning in reply.warnings {
            world.count(&format!("warning: {}", warning.code), 1);
            world.ledger.warnings.push(Warned { instance, request, warning });
        }
    }

    /// So a decision that a restore has lost is made again with other data.
    fn any_amount(&self) -> Variables {
        let amount = self.world.lock().within(1..1_000_000).cast_signed();
        Variables::from([("amount".into(), amount.into())])
    }
}

/// What the worker passes on to its bank.
fn call_of(job: &LeasedJob) -> Call {
    let read = |name: &str| Some(job.variables.get(name)?.to_json());
    let variables = json!({"amount": read("amount"), "undoes": read("undoes")});
    let body =
        json!({"business_id": job.business_key, "node_id": job.node, "variables": variables});
    Call {
        origin: job.key,
        is_job: true,
        key: job.idempotency_key,
        body: body.to_string(),
        is_forgotten: false,
    }
}

fn decide(task: TaskRef, operator: Operator, word: &str, variables: Variables) -> Command {
    Command::CompleteTask(CompleteTask {
        task,
        operator,
        decision: Some(word.into()),
        opinion: Some(word.into()),
        signature: None,
        variables,
        expected_version: None,
        batch: false,
        dry_run: false,
    })
}

fn return_to_grant(task: TaskRef, operator: Operator) -> Command {
    let action = WorkAction::Return(ReturnTask {
        to: BackTo::Node(GRANT.into()),
        reason: None,
        siblings: None,
        resubmit: None,
        variables: Variables::new(),
    });
    Command::Work(ActOnItem { task, operator, action, expected_version: None, dry_run: false })
}

fn withdraw() -> Command {
    Command::Govern(ActOnInstance {
        operator: Operator { user: INITIATOR.into(), groups: Vec::new() },
        action: InstanceAction::Withdraw,
        reason: None,
        expected_version: None,
        dry_run: false,
    })
}
