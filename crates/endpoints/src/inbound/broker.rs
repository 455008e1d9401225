//! Reads queues and topics, one event after the other. Every node reads, and the broker shares the work out.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt, StreamExt};
use lapin::options::BasicRejectOptions;
use uuid::Uuid;

use super::{Inbound, Receive, Received};
use crate::CallFailed;
use crate::config::Checked;
use crate::protocol::amqp::Amqp;

/// Pause after the broker or the cluster has failed.
pub(super) const PAUSE: Duration = Duration::from_secs(2);
/// Longest wait for RabbitMQ to begin. A broker that is starting may take a connection and never answer.
const BEGIN: Duration = Duration::from_secs(30);
/// Events that RabbitMQ sends ahead.
const PREFETCH: u16 = 16;

pub(super) type Ended = Result<(), Box<dyn Error + Send + Sync>>;

impl Inbound {
    /// Reads the broker for ever. Returns at once for a webhook.
    pub async fn consume(&self, receive: &Receive) {
        while let Some(broker) = &self.broker {
            let ended = match &self.config.queue {
                Some(queue) => Box::pin(self.read_queue(broker, queue, receive)).await,
                None => Box::pin(self.read_topic(broker, receive)).await,
            };
            self.pause(ended.err().map_or("the broker ended it".to_owned(), |it| it.to_string()))
                .await;
        }
    }

    async fn pause(&self, error: String) {
        self.waits(error);
        tokio::time::sleep(PAUSE).await;
    }

    pub(super) fn waits(&self, error: String) {
        tracing::warn!(event = "inbound_waits", source = self.name, error);
    }

    /// Tries once to publish an event. False if it can never be published, and an error if it has to wait.
    ///
    /// `time_ms` is the time of a record whose id is only its place in a topic. Places come again when a
    /// topic is made again, so other content there is a new event, and gets an id from its time and bytes.
    pub(super) async fn take(
        &self,
        id: Option<&str>,
        time_ms: Option<i64>,
        body: &[u8],
        receive: &Receive,
    ) -> Result<bool, String> {
        let publish = |id: Option<&str>| match self.message(id, body) {
            Ok(message) => receive(message),
            Err(why) => std::future::ready(Err(CallFailed::for_good(why))).boxed(),
        };
        let mut received = publish(id).await;
        if let (Ok(Received::Conflict), Some(place), Some(time_ms)) = (&received, id, time_ms) {
            tracing::info!(event = "inbound_offset_reused", source = self.name, id);
            let digest = Uuid::new_v5(&Uuid::NAMESPACE_URL, body);
            received = publish(Some(&format!("{place}/{time_ms}/{digest}"))).await;
        }
        match received {
            Ok(Received::Published) => {}
            Ok(Received::Conflict) => self.log_conflict(id),
            Err(CallFailed { is_final: true, message: error, .. }) => {
                tracing::error!(event = "inbound_refused", source = self.name, id, error);
                return Ok(false);
            }
            Err(failed) => return Err(failed.message),
        }
        Ok(true)
    }

    async fn read_queue(&self, broker: &Arc<Checked>, queue: &str, receive: &Receive) -> Ended {
        let begin = async {
            let connection = Amqp::new(broker.clone())?.connect().await.map_err(|it| it.message)?;
            let channel = connection.create_channel().await?;
            channel.basic_qos(PREFETCH, Default::default()).await?;
            let events = channel
                .basic_consume(queue.into(), "".into(), Default::default(), Default::default())
                .await?;
            Ok::<_, Box<dyn Error + Send + Sync>>((connection, channel, events))
        };
        let (_connection, _channel, mut events) = tokio::time::timeout(BEGIN, Box::pin(begin))
            .await
            .map_err(|_| "the broker does not answer")??;
        while let Some(event) = events.next().await.transpose()? {
            let id = event.properties.message_id().as_ref().map(|it| it.as_str());
            let is_taken = loop {
                match self.take(id, None, &event.data, receive).await {
                    Ok(is_taken) => break is_taken,
                    Err(why) => self.pause(why).await,
                }
            };
            match is_taken {
                true => event.ack(Default::default()).await?,
                false => event.reject(BasicRejectOptions { requeue: false }).await?,
            };
        }
        Ok(())
    }
}
