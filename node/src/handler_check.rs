//! `quorate handler check`: calls a handler in the ways that a cluster may, and says what it does wrong.

use std::collections::BTreeMap;

use clap::Args;
use endpoints::{
    Attempt, CloudEvent, Connections, EndpointConfig, OutboundConfig, Patience, SecretSource,
};
use engine::{DispatchState, verdict};
use futures::future::try_join_all;
use serde_json::{Value, json};
use uuid::Uuid;

use cluster::exit_error::Coded;

/// Name of the only endpoint.
const NAME: &str = "checked";

/// The arguments of the command.
#[derive(Debug, Args)]
pub struct HandlerCheck {
    /// Address of the handler: http://, https://, grpc:// or grpcs://. It gets real calls
    url: String,
    /// An address whose GET shows what the handler has booked. Without it, only answers are compared
    #[arg(long, value_name = "URL")]
    state: Option<String>,
    /// Variables with which the handler lets a submit pass, as a JSON object
    #[arg(long, default_value = "{}", value_parser = |text: &str| text.parse::<Value>())]
    variables: Value,
    /// The node that the events name
    #[arg(long, default_value = "approve")]
    node: String,
    /// Check only these parts, if the handler does not have the others
    #[arg(long, value_delimiter = ',', default_value = "try,confirm,cancel,notify,call", value_parser = ["try", "confirm", "cancel", "notify", "call"])]
    phases: Vec<String>,
    /// Sign the calls with the secret in this variable of the environment
    #[arg(long)]
    secret_env: Option<String>,
    /// Send the bearer token in this variable of the environment
    #[arg(long)]
    token_env: Option<String>,
    /// Trust the certificates in this file
    #[arg(long, value_name = "FILE")]
    ca_file: Option<std::path::PathBuf>,
    /// Send CloudEvents in binary mode
    #[arg(long)]
    binary: bool,
}

/// What the handler does wrong.
type Checked<T = ()> = Result<T, String>;

fn need(is_right: bool, wrong: &str) -> Checked {
    if is_right { Ok(()) } else { Err(wrong.to_owned()) }
}

impl HandlerCheck {
    /// Makes all checks. Returns the report, and whether the handler passed.
    ///
    /// # Errors
    /// If an argument is not usable.
    pub async fn run(self) -> Result<(String, bool), Coded> {
        let connections = self.connections().map_err(|why| {
            Coded::config("USAGE", why.replace(&format!("endpoints.{NAME}."), ""))
        })?;
        let time = jiff::Timestamp::now();
        let case =
            || Case { arguments: &self, connections: &connections, business: Uuid::new_v4(), time };
        let has = |phase: &str| self.phases.iter().any(|it| it == phase);
        case().state().await.map_err(|why| Coded::config("USAGE", why))?;
        let mut results = Vec::new();
        if has("try") {
            results.push(("a try comes twice with one key", case().try_twice().await));
            results.push((
                "the next generation comes to the same node",
                case().next_generation().await,
            ));
        }
        if has("confirm") {
            results.push((
                "a confirm comes twice, and its try once more, late",
                case().confirm_twice().await,
            ));
            results.push(("a confirm comes without its try", case().confirm_alone().await));
        }
        if has("cancel") {
            results.push((
                "a cancel comes twice, and its try once more, late",
                case().cancel(true).await,
            ));
            results.push(("a cancel comes before its try", case().cancel(false).await));
        }
        if has("notify") {
            results.push(("post-events come out of order, and again", case().out_of_order().await));
        }
        if has("call") {
            results.push(("a service call comes twice with one key", case().call_twice().await));
        }
        if let Some((_, Err(why))) = results.first()
            && why.contains("failed: no connection")
        {
            return Err(Coded::config(
                "USAGE",
                format!("nothing was checked, because {why}; is the handler running?"),
            ));
        }
        let line = |(name, result): &(&str, Checked)| match result {
            Ok(()) => format!("ok     {name}\n"),
            Err(wrong) => format!("WRONG  {name}: {wrong}\n"),
        };
        let mut report: String = results.iter().map(line).collect();
        if let Some(phase) = ["call", "try"].into_iter().find(|it| has(it)) {
            // Handlers that passed before there was an `operation_key` still pass.
            let name = format!("a newer {phase} comes with the same operation_key");
            report += &match case().replaced(phase).await {
                Ok(()) => format!("ok     {name}\n"),
                Err(wrong) => format!("NOTE   {name}: {wrong}\n"),
            };
        }
        if self.secret_env.is_none()
            && self.token_env.is_none()
            && report.contains("401 Unauthorized")
        {
            report +=
                "The calls had no signature and no token; see --secret-env and --token-env.\n";
        }
        if self.state.is_none() {
            report += "Only answers were compared. With --state URL, a handler that books twice is found too.\n";
        }
        Ok((report, results.iter().all(|(_, result)| result.is_ok())))
    }

    fn connections(&self) -> Checked<Connections> {
        let of_env = |name: &Option<String>| name.clone().map(|env| SecretSource::Env { env });
        let (secret, token) = (of_env(&self.secret_env), of_env(&self.token_env));
        let endpoint = EndpointConfig {
            url: self.url.clone(),
            binary: self.binary,
            secret,
            token,
            ca_file: self.ca_file.clone(),
            ..Default::default()
        };
        // The person who runs the command has chosen the addresses.
        let outbound = OutboundConfig {
            allow_networks: vec!["0.0.0.0/0".into(), "::/0".into()],
            http_task_hosts: self
                .state
                .iter()
                .filter_map(|url| url.split('/').nth(2))
                .map(str::to_owned)
                .collect(),
            ..Default::default()
        };
        let connections = Connections::default();
        connections.configure(&BTreeMap::from([(NAME.to_owned(), endpoint)]), &outbound)?;
        need(connections.names()[NAME], "a broker gives no answers to check").map(|()| connections)
    }
}

/// A repeat of the check is the very same call, so each is a first attempt.
const FIRST: Attempt = Attempt { number: 1, cluster_generation: 1 };

/// One check, on a business object of its own.
struct Case<'a> {
    arguments: &'a HandlerCheck,
    connections: &'a Connections,
    business: Uuid,
    /// When all its events have happened, so that a repeat has the same body.
    time: jiff::Timestamp,
}

impl Case<'_> {
    /// Calls for the submit of one generation. The same arguments make the same call.
    async fn call(&self, phase: &str, generation: u64) -> Checked<String> {
        self.call_as(phase, generation, 1).await
    }

    /// The same. Each `version` of a call has its own key, and all are for one operation.
    async fn call_as(&self, phase: &str, generation: u64, version: u32) -> Checked<String> {
        let named =
            |name: &str| Uuid::new_v5(&self.business, format!("{name} {generation}").as_bytes());
        let key = |phase: &str| named(&format!("{phase} {version}"));
        let (event, event_key) = match phase {
            "notify" => ("task.submitted", key(phase)),
            "call" => ("service.call", key(phase)),
            _ => ("task.before_submit", key("try")),
        };
        let instance = self.business.as_u64_pair().0 >> 2;
        let mut data = json!({
            "schema": 1, "event": event, "phase": phase, "event_key": event_key,
            "handler": NAME, "definition_key": "handler-check", "definition_version": 1,
            "business_id": format!("check-{}", self.business), "instance_id": instance.to_string(),
            "generation": generation, "node_id": self.arguments.node, "visit": generation,
            "task_id": (instance + generation).to_string(), "initiator": "ann",
        });
        let submit = [
            ("operator", json!("bob")),
            ("auto", json!(false)),
            ("decision", json!("approve")),
            ("opinion", Value::Null),
            ("variables", self.arguments.variables.clone()),
        ];
        match phase {
            "cancel" => data["cause"] = json!("given_up"),
            _ => submit.into_iter().for_each(|(name, value)| data[name] = value),
        }
        if matches!(phase, "try" | "call") {
            data["operation_key"] = json!(named(phase));
        }
        if phase == "notify" {
            data["sequence"] = json!(generation);
        }
        let event = CloudEvent {
            id: key(phase),
            kind: CloudEvent::kind_of(event, phase),
            cluster: "handler-check".into(),
            subject: instance.to_string(),
            time: self.time,
            data: data.to_string(),
            attempt: FIRST,
            traceparent: None,
        };
        let answer = self.connections.send(NAME, event, Patience::default()).await;
        answer.map_err(|failed| format!("the {phase} failed: {}", failed.message))
    }

    async fn ask(&self, generation: u64) -> Checked<(DispatchState, Option<String>)> {
        verdict(&self.call("try", generation).await?)
    }

    async fn reserve(&self) -> Checked<(DispatchState, Option<String>)> {
        match self.ask(1).await? {
            (DispatchState::StrongBlocked, why) => Err(format!(
                "the first try was blocked ({}); give --variables that pass",
                why.unwrap_or_default()
            )),
            passed => Ok(passed),
        }
    }

    /// What the handler has booked. None if the arguments do not say where that is.
    async fn state(&self) -> Checked<Option<Value>> {
        let Some(url) = &self.arguments.state else { return Ok(None) };
        let answer = self
            .connections
            .fetch(Uuid::new_v4(), FIRST, &json!({"url": url}).to_string(), Patience::default())
            .await;
        let mut answer: Value =
            answer.map_err(|it| format!("--state: {}", it.message))?.parse().unwrap_or_default();
        need(
            answer["status"] == 200,
            &format!("--state answers with status {}", answer["status"]),
        )?;
        Ok(Some(answer["body"].take()))
    }

    /// Makes calls that must book nothing.
    async fn without_effect<T>(
        &self,
        calls: impl Future<Output = Checked<T>>,
        wrong: &str,
    ) -> Checked<T> {
        let (before, answer) = (self.state().await?, calls.await?);
        need(before == self.state().await?, wrong).map(|()| answer)
    }

    async fn try_twice(&self) -> Checked {
        let first = self.reserve().await?;
        let again = try_join_all([self.ask(1), self.ask(1)]);
        let again = self
            .without_effect(
                again,
                "it acted again; store event_key with the booking, in one transaction",
            )
            .await?;
        need(
            again.iter().all(|it| *it == first),
            "the answer changed; a repeat must get the first answer, never \"already done\"",
        )
    }

    async fn next_generation(&self) -> Checked {
        let wrong =
            "it was taken for a repeat; tell repeats by event_key, not by business_id and node_id";
        let before = self.state().await?;
        self.reserve().await?;
        let first = self.state().await?;
        need(self.ask(2).await?.0 != DispatchState::StrongBlocked, wrong)?;
        need(before == first || first != self.state().await?, wrong)
    }

    async fn confirm_twice(&self) -> Checked {
        self.reserve().await?;
        self.call("confirm", 1).await?;
        self.without_effect(self.call("confirm", 1), "the second confirm acted too").await?;
        self.without_effect(
            self.ask(1),
            "the late try reserved again; keep event_key after its confirm",
        )
        .await
        .map(drop)
    }

    async fn confirm_alone(&self) -> Checked {
        let before = self.state().await?;
        self.reserve().await?;
        self.call("confirm", 1).await?;
        let first = self.state().await?;
        self.call("confirm", 2).await?;
        need(
            before == first || first != self.state().await?,
            "it was dropped; book it from its own data",
        )
    }

    async fn call_twice(&self) -> Checked {
        let first = self.call("call", 1).await?;
        let again = self
            .without_effect(
                self.call("call", 1),
                "it acted again; store event_key with the booking",
            )
            .await?;
        need(first == again, "the answer changed; a repeat must get the first answer")
    }

    /// Both calls have the same variables, so the books must look as they did after the first.
    async fn replaced(&self, phase: &str) -> Checked {
        self.call(phase, 1).await?;
        let wrong = "the state changed; give back the older booking with that operation_key, and let --state show totals without keys";
        self.without_effect(self.call_as(phase, 1, 2), wrong).await.map(drop)
    }

    async fn cancel(&self, has_tried: bool) -> Checked {
        if has_tried {
            self.reserve().await?;
            self.call("cancel", 1).await?;
        }
        self.without_effect(self.call("cancel", 1), "a cancel gave back what was not reserved")
            .await?;
        let wrong = "the try after the cancel was accepted, and nobody will cancel it; remember the event_key of a cancel, and block it";
        need(
            self.without_effect(self.ask(1), wrong).await?.0 == DispatchState::StrongBlocked,
            wrong,
        )
    }

    async fn out_of_order(&self) -> Checked {
        self.call("notify", 2).await?;
        self.call("notify", 1).await?;
        for sequence in [2, 1] {
            self.without_effect(
                self.call("notify", sequence),
                "a repeat acted again; tell it by event_key or sequence",
            )
            .await?;
        }
        Ok(())
    }
}
