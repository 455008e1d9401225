//! The client: its connections, and the function that calls a method.

use std::sync::Arc;
use std::time::Duration;

use prost::Message as _;
use proto::reflect::{DynamicMessage, MethodDescriptor};
use proto::{ApiRequest, http, json, v1};
use serde_json::Value;
use uuid::Uuid;

use crate::endpoints::{Endpoints, Patience};
use crate::error::Error;
use crate::options::Options;

/// A client of a cluster. Cloning it is cheap, and clones share connections.
///
/// Give it the addresses of all nodes. If a node does not answer, is too busy or has no leader, the
/// client tries the next one, until [`Options::call_timeout`] is over. A refusal is never repeated.
///
/// ```no_run
/// # async fn run() -> Result<(), quorate_client::Error> {
/// use quorate_client::{Client, Options, api};
///
/// let nodes = vec!["http://127.0.0.1:7400".to_owned(), "http://127.0.0.1:7410".to_owned()];
/// let client = Client::connect(nodes, Options::default()).await?;
///
/// let start = api::StartInstanceRequest {
///     definition_key: "expense".into(),
///     business_key: Some("trip-17".into()),
///     variables_json: r#"{"amount": 1200}"#.into(),
///     ..Default::default()
/// };
/// let reply = client.call(start).await?;
/// println!("created: {}", reply.created);
///
/// let ann = api::Operator::new("ann", &["managers"]);
/// let inbox = api::ListInboxRequest {
///     user: ann.user.clone(),
///     groups: ann.groups.clone(),
///     ..Default::default()
/// };
/// for task in client.call(inbox).await?.tasks {
///     let complete = api::CompleteTaskRequest {
///         task: Some(task.key.into()),
///         decision: Some("approve".into()),
///         act: Some(ann.clone().into()),
///         ..Default::default()
///     };
///     client.call(complete).await?;
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Client {
    pub(crate) nodes: Arc<Endpoints>,
    options: Options,
    freshness: v1::Freshness,
}

impl Client {
    /// Creates a client for the nodes at these addresses, `http://host:port` or `host:port`. The
    /// first call that needs a connection opens it, so the nodes need not run yet.
    ///
    /// # Errors
    /// `INVALID_ARGUMENT` if there is no address, or one is malformed.
    pub async fn connect(endpoints: Vec<String>, options: Options) -> Result<Self, Error> {
        let nodes = Arc::new(Endpoints::new(&endpoints, &options)?);
        Ok(Self { nodes, options, freshness: v1::Freshness::default() })
    }

    /// A client whose reads return what the contacted node has applied. This is fast, but may be
    /// old.
    #[must_use]
    pub fn stale(&self) -> Self {
        let consistency = v1::Consistency::Stale.into();
        Self { freshness: v1::Freshness { consistency, ..self.freshness.clone() }, ..self.clone() }
    }

    /// A client whose reads include at least these positions. Earlier replies contain them.
    #[must_use]
    pub fn at_least(&self, positions: Vec<v1::Position>) -> Self {
        let freshness = v1::Freshness { at_least: positions, ..self.freshness };
        Self { freshness, ..self.clone() }
    }

    /// Sends a request and returns its answer. A request without an id gets a new one. A read that
    /// does not say how fresh it must be uses the setting of this client.
    ///
    /// # Errors
    /// The refusal of the server, with its code, or an error if there was no answer. The
    /// description of the API lists the codes of each method.
    pub async fn call<R: ApiRequest>(&self, mut request: R) -> Result<R::Reply, Error> {
        let id = request.request_id().map(|id| id.get_or_insert_with(new_id).clone());
        if let Some(freshness) = request.freshness()
            && *freshness == v1::Freshness::default()
        {
            freshness.clone_from(&self.freshness);
        }
        let patience = self.patience(R::IS_SLOW, request.wait_ms());
        let reply = self.nodes.call(R::PATH, request.encode_to_vec().into(), patience).await;
        R::Reply::decode(reply.map_err(|error| error.under(id))?).map_err(Error::unreadable)
    }

    /// Does the same for the name of a method, such as `CompleteTask` or `ListService.ListDone`.
    /// Request and answer have the JSON form of REST.
    ///
    /// # Errors
    /// As [`Client::call`]. Also `INVALID_ARGUMENT` if there is no such method or the request does
    /// not fit it.
    pub async fn call_json(&self, method: &str, request: Value) -> Result<Value, Error> {
        let method = http::find(method).map_err(Error::invalid)?;
        if method.is_server_streaming() {
            let message =
                format!("{} answers with a stream, which has no JSON form", method.name());
            return Err(Error::invalid(message));
        }
        let Value::Object(members) = request else {
            return Err(Error::invalid("the request must be a JSON object"));
        };
        let mut message = DynamicMessage::new(method.input());
        json::fill(&mut message, members).map_err(Error::invalid)?;
        let reply = self.call_dynamic(&method, message).await?;
        Ok(serde_json::to_value(json::Json(&reply)).expect("a message is valid JSON"))
    }

    /// Does the same without Rust types.
    pub(crate) async fn call_dynamic(
        &self,
        method: &MethodDescriptor,
        mut message: DynamicMessage,
    ) -> Result<DynamicMessage, Error> {
        let id = json::text_at(&message, "request_id").or_else(|| {
            let id = new_id();
            // Requests that can be repeated without harm have no such field.
            json::put(&mut message, "request_id", &id).is_ok().then_some(id)
        });
        let wait = message.get_field_by_name("wait_ms").and_then(|wait| wait.as_u64());
        let patience = self.patience(http::is_slow(method), wait.unwrap_or_default());
        let path = http::path_of(method);
        let reply = self.nodes.call(&path, message.encode_to_vec().into(), patience).await;
        let reply = reply.map_err(|error| error.under(id))?;
        DynamicMessage::decode(method.output(), reply).map_err(Error::unreadable)
    }

    /// How long a call may take. `wait_ms` is the time that the server may wait until it has an
    /// answer.
    pub(crate) fn patience(&self, is_slow: bool, wait_ms: u64) -> Patience {
        let Options { attempt_timeout, call_timeout, .. } = self.options;
        // If a node hangs, there must be time left for another one.
        let attempt = if is_slow { attempt_timeout.max(call_timeout / 2) } else { attempt_timeout };
        let wait = Duration::from_millis(wait_ms);
        Patience { attempt: attempt + wait, total: call_timeout + wait, lasting: false }
    }
}

fn new_id() -> String {
    Uuid::now_v7().to_string()
}
