//! Lets an application act once for each event key and phase. It reads nothing of an event before
//! its signature is checked, and never allows a try that nobody has looked at.

mod event;
mod signatures;
mod store;

use std::collections::BTreeMap;

use serde::Deserialize as _;
use serde_json::{Value, json};
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::http::{HeaderMap, HeaderValue, Response, StatusCode};

pub use self::event::{EventPhase, HandlerAnswer, HandlerEvent};
pub use self::signatures::Signatures;
pub use self::store::{AnswerStore, MemoryAnswers, MemoryTransaction};
use crate::error::ApplicationError;

/// Longest event key that goes into a store.
const KEY_BYTES_MAX: usize = 200;

/// Checks the signature of a call, and answers a repeated key from a store. It fits every server
/// that uses the crate `http`; let that server take bodies of 16 MiB.
///
/// ```no_run
/// # async fn run(headers: axum::http::HeaderMap, body: &[u8]) {
/// use quorate_client::{EventPhase, HandlerAnswer, HandlerKit, MemoryAnswers, Signatures};
///
/// let kit = HandlerKit::new(Signatures::new("the secret"), MemoryAnswers::default());
/// let response = kit.handle(&headers, body, async |event, _transaction| {
///     let is_urgent = event.data["variables"]["urgent"] == true;
///     Ok(match event.phase {
///         EventPhase::Try if is_urgent => HandlerAnswer::Warn("This costs extra.".into()),
///         _ => HandlerAnswer::Pass,
///     })
/// });
/// println!("{}", response.await.status());
/// # }
/// ```
#[derive(Debug)]
pub struct HandlerKit<S> {
    signatures: Option<Signatures>,
    store: S,
}

impl<S: AnswerStore> HandlerKit<S> {
    /// A kit that takes only signed calls.
    pub fn new(signatures: Signatures, store: S) -> Self {
        Self { signatures: Some(signatures), store }
    }

    /// A kit for an endpoint without a secret.
    pub fn unsigned(store: S) -> Self {
        Self { signatures: None, store }
    }

    /// Answers a POST of the engine. `act` runs only if the store has no answer for the key and
    /// phase. If it or the store fails, nothing is stored, and the response has the status 500
    /// and the error's text.
    pub async fn handle<F>(&self, headers: &HeaderMap, body: &[u8], act: F) -> Response<String>
    where
        F: AsyncFnOnce(
            HandlerEvent,
            &mut S::Transaction,
        ) -> Result<HandlerAnswer, ApplicationError>,
    {
        if self.signatures.as_ref().is_some_and(|it| !it.accept(headers, body)) {
            return failure(StatusCode::UNAUTHORIZED, "the signature is missing, wrong or too old");
        }
        let mut whole: Value = serde_json::from_slice(body).unwrap_or_default();
        // In binary mode the attributes are headers, and the body is the data.
        let (is_test, data) = match headers.get("ce-type") {
            Some(kind) => (kind == "quorate.test", whole),
            None => (
                whole["type"] == "quorate.test",
                whole.get_mut("data").map(Value::take).unwrap_or_default(),
            ),
        };
        if is_test {
            return response(StatusCode::OK, "{}".to_owned());
        }
        let key = data["event_key"].as_str().filter(|it| (1..=KEY_BYTES_MAX).contains(&it.len()));
        let (Some(key), Ok(phase)) = (key, EventPhase::deserialize(&data["phase"])) else {
            return failure(StatusCode::BAD_REQUEST, "the body is no event with a key and a phase");
        };
        let key = key.to_owned();
        let event = HandlerEvent { key, phase, was_tried: false, data };
        let answered = self.once(event, act).await;
        answered.unwrap_or_else(|it| failure(StatusCode::INTERNAL_SERVER_ERROR, &it.to_string()))
    }

    async fn once<F>(
        &self,
        mut event: HandlerEvent,
        act: F,
    ) -> Result<Response<String>, ApplicationError>
    where
        F: AsyncFnOnce(
            HandlerEvent,
            &mut S::Transaction,
        ) -> Result<HandlerAnswer, ApplicationError>,
    {
        let (key, phase) = (event.key.clone(), event.phase);
        let is_resolver = event.data["event"] == "resolver.call";
        let (mut transaction, mut answers) = self.begin(&key).await?;
        if let Some(known) = known(&answers, phase) {
            return Ok(known);
        }
        event.was_tried = answers.contains_key(&EventPhase::Try)
            || answers.get(&EventPhase::Call).is_some_and(|it| !is_error(it));
        let answer = act(event, &mut transaction).await?;
        let body = answer.body(phase, is_resolver);
        let body = body.ok_or_else(|| format!("{answer:?} is no answer to this {phase:?}"))?;
        match answer {
            HandlerAnswer::Block(_) => return Ok(response(StatusCode::OK, body)),
            HandlerAnswer::Throw { .. } => {
                // The error is remembered, but not what was booked before it.
                drop(transaction);
                (transaction, answers) = self.begin(&key).await?;
                if let Some(known) = known(&answers, phase) {
                    return Ok(known);
                }
            }
            _ => {}
        }
        answers.insert(phase, body.clone());
        let text = serde_json::to_string(&answers)?;
        self.store.commit(transaction, &key, text).await?;
        Ok(response(StatusCode::OK, body))
    }

    /// A transaction for a key, and the earlier answers under it.
    async fn begin(&self, key: &str) -> Result<(S::Transaction, Answers), ApplicationError> {
        let (transaction, stored) = self.store.begin(key).await?;
        let stored = stored.as_deref().filter(|it| !it.is_empty()).unwrap_or("{}");
        Ok((transaction, serde_json::from_str(stored)?))
    }
}

/// The body of each answer under one key.
type Answers = BTreeMap<EventPhase, String>;

fn is_error(body: &str) -> bool {
    serde_json::from_str::<Value>(body).is_ok_and(|it| it.get("error").is_some())
}

/// The response that follows from the earlier answers under the same key, if one does.
fn known(answers: &Answers, phase: EventPhase) -> Option<Response<String>> {
    let is_cancelled = answers.contains_key(&EventPhase::Cancel);
    let body = match (phase, answers.get(&phase)) {
        (EventPhase::Call, _) if is_cancelled => {
            return Some(failure(StatusCode::GONE, "this call was cancelled"));
        }
        (EventPhase::Try, _) if is_cancelled => r#"{"alertMessage":"This try was cancelled."}"#,
        (_, Some(first)) => first.as_str(),
        // A try that comes behind its confirm must not reserve any more.
        (EventPhase::Try, None) if answers.contains_key(&EventPhase::Confirm) => "{}",
        (_, None) => return None,
    };
    Some(response(StatusCode::OK, body.to_owned()))
}

fn failure(status: StatusCode, why: &str) -> Response<String> {
    response(status, json!({"error": why}).to_string())
}

fn response(status: StatusCode, body: String) -> Response<String> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The status and body of a response, and whether the application was asked.
    async fn send(
        kit: &HandlerKit<MemoryAnswers>,
        phase: &str,
        answer: HandlerAnswer,
    ) -> (u16, String, bool) {
        let body = json!({"data": {"event_key": "k", "phase": phase}}).to_string();
        let (headers, mut was_asked) = (HeaderMap::new(), false);
        let response = kit.handle(&headers, body.as_bytes(), async |_, _| {
            was_asked = true;
            Ok(answer)
        });
        let response = response.await;
        (response.status().as_u16(), response.into_body(), was_asked)
    }

    #[tokio::test]
    async fn a_block_is_asked_again_and_a_cancel_refuses_later_tries() {
        let kit = HandlerKit::unsigned(MemoryAnswers::default());
        let blocked = (200, r#"{"alertMessage":"no"}"#.to_owned(), true);
        assert_eq!(send(&kit, "try", HandlerAnswer::Block("no".into())).await, blocked);
        assert_eq!(send(&kit, "try", HandlerAnswer::Block(String::new())).await.0, 500);
        assert_eq!(send(&kit, "try", HandlerAnswer::Pass).await, (200, "{}".to_owned(), true));
        assert_eq!(send(&kit, "try", HandlerAnswer::Pass).await, (200, "{}".to_owned(), false));
        assert!(send(&kit, "cancel", HandlerAnswer::Pass).await.2);
        let (_, body, was_asked) = send(&kit, "try", HandlerAnswer::Pass).await;
        assert!(body.contains("alertMessage") && !was_asked);
    }

    #[tokio::test]
    async fn a_business_error_is_remembered_but_leaves_nothing_to_cancel() {
        let kit = HandlerKit::unsigned(MemoryAnswers::default());
        assert_eq!(send(&kit, "call", HandlerAnswer::Participants(Vec::new())).await.0, 500);
        let error = HandlerAnswer::Throw { code: "DECLINED".into(), message: String::new() };
        let (_, first, _) = send(&kit, "call", error).await;
        assert_eq!(send(&kit, "call", HandlerAnswer::Pass).await, (200, first, false));
        let cancel = json!({"data": {"event_key": "k", "phase": "cancel"}}).to_string();
        let (headers, mut was_tried) = (HeaderMap::new(), None);
        let response = kit.handle(&headers, cancel.as_bytes(), async |event, _| {
            was_tried = Some(event.was_tried);
            Ok(HandlerAnswer::Pass)
        });
        assert_eq!(response.await.status(), StatusCode::OK);
        assert_eq!(was_tried, Some(false));
    }

    #[tokio::test]
    async fn an_unsigned_call_reaches_nobody() {
        let kit = HandlerKit::new(Signatures::new("secret"), MemoryAnswers::default());
        let (status, _, was_asked) = send(&kit, "try", HandlerAnswer::Pass).await;
        assert_eq!((status, was_asked), (401, false));
    }
}
