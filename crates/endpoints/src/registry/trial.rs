//! Shows endpoints to administrators, and lets them try one. A test keeps to every limit of its endpoint.

use std::time::Duration;

use super::Connections;
use crate::config::Kind;
use crate::event::CloudEvent;
use crate::gate::{CallFailed, CallTrouble, EndpointFigures, Patience, lock};

/// Longest wait for the answer to a test.
const TEST_MS_MAX: u64 = 15_000;
/// Longest wait for the rate of an endpoint.
const TURN_WAIT: Duration = Duration::from_secs(2);

/// What an administrator may know of an endpoint. Its path may be a secret.
#[derive(Debug, Clone)]
pub struct ShownEndpoint {
    /// Its name.
    pub name: String,
    /// Its protocol.
    pub protocol: &'static str,
    /// Its host, with the port if the configuration has one.
    pub host: String,
    /// Its channel, if it brings notices to people.
    pub channel: Option<&'static str>,
    /// How its calls have gone.
    pub figures: EndpointFigures,
}

impl Connections {
    /// All endpoints, by name.
    #[must_use]
    pub fn shown(&self) -> Vec<ShownEndpoint> {
        let all = lock(&self.endpoints).clone();
        let shown = all.into_iter().map(|(name, it)| ShownEndpoint {
            name,
            protocol: match it.checked.kind {
                Kind::Http => "http",
                Kind::Grpc => "grpc",
                Kind::Amqp => "amqp",
                Kind::Kafka => "kafka",
                Kind::Mail => "mail",
            },
            host: it.checked.url[url::Position::BeforeHost..url::Position::AfterPort].to_owned(),
            channel: it.checked.config.notices.as_ref().map(|it| it.channel.name()),
            figures: *lock(&it.gate.counts),
        });
        shown.collect()
    }

    /// Sends a test, for which a person waits. `nodes` share the rate of notices.
    ///
    /// # Errors
    /// If the receiver has not taken it.
    pub async fn test(
        &self,
        name: &str,
        mut event: CloudEvent,
        nodes: usize,
    ) -> Result<(), CallFailed> {
        let held_back =
            |why: &str| CallFailed { trouble: CallTrouble::HeldBack, ..CallFailed::once(why) };
        let endpoint = lock(&self.endpoints).get(name).cloned();
        let endpoint = endpoint.ok_or_else(|| held_back("the endpoint was just removed"))?;
        tokio::time::timeout(TURN_WAIT, self.turn(name, nodes))
            .await
            .map_err(|_| held_back("not called, because the receiver wants fewer calls"))?;
        let config = &endpoint.checked.config;
        if !config.same_body {
            event.add_attempt_to_data();
        }
        let timeout_ms = Some(config.attempt_ms().min(TEST_MS_MAX));
        let patience = Patience { timeout_ms, is_urgent: true };
        endpoint.gate.pass(patience, endpoint.protocol.send(&event)).await.map(drop)
    }
}
