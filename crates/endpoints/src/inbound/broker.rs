//! Reads queues and topics, one event after the other. Every node reads, and the broker shares the work out.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use lapin::options::BasicRejectOptions;
use rdkafka::Message;
use rdkafka::consumer::{Consumer, StreamConsumer};

use super::{Inbound, Receive};
use crate::config::Checked;
use crate::protocol::{amqp::Amqp, kafka};

/// Pause after the broker or the cluster has failed.
const PAUSE: Duration = Duration::from_secs(2);
/// Events that RabbitMQ sends ahead.
const PREFETCH: u16 = 16;

type Ended = Result<(), Box<dyn Error + Send + Sync>>;

impl Inbound {
    /// Reads the broker for ever. Returns at once for a webhook.
    pub async fn consume(&self, receive: &Receive) {
        while let Some(broker) = &self.broker {
            let ended = match &self.config.queue {
                Some(queue) => Box::pin(self.read_queue(broker, queue, receive)).await,
                None => self.read_topic(broker, receive).await,
            };
            self.pause(ended.err().map_or("the broker ended it".to_owned(), |it| it.to_string()))
                .await;
        }
    }

    async fn pause(&self, error: String) {
        tracing::warn!(event = "inbound_waits", source = self.name, error);
        tokio::time::sleep(PAUSE).await;
    }

    /// Publishes an event, and waits as long as that takes. False if it can never be published.
    async fn take(&self, id: Option<&str>, body: &[u8], receive: &Receive) -> bool {
        let error = loop {
            let message = match self.message(id, body) {
                Ok(message) => message,
                Err(error) => break error,
            };
            match receive(message).await {
                Ok(()) => return true,
                Err(failed) if failed.is_final => break failed.message,
                Err(failed) => self.pause(failed.message).await,
            }
        };
        tracing::error!(event = "inbound_refused", source = self.name, id, error);
        false
    }

    async fn read_queue(&self, broker: &Arc<Checked>, queue: &str, receive: &Receive) -> Ended {
        let connection = Amqp::new(broker.clone())?.connect().await.map_err(|it| it.message)?;
        let channel = connection.create_channel().await?;
        channel.basic_qos(PREFETCH, Default::default()).await?;
        let mut events = channel
            .basic_consume(queue.into(), "".into(), Default::default(), Default::default())
            .await?;
        while let Some(event) = events.next().await.transpose()? {
            let id = event.properties.message_id().as_ref().map(|it| it.as_str());
            match self.take(id, &event.data, receive).await {
                true => event.ack(Default::default()).await?,
                false => event.reject(BasicRejectOptions { requeue: false }).await?,
            };
        }
        Ok(())
    }

    async fn read_topic(&self, broker: &Checked, receive: &Receive) -> Ended {
        let consumer: StreamConsumer = kafka::settings(broker)
            .await
            .map_err(|it| it.message)?
            .set("group.id", self.config.group.clone().unwrap_or_default())
            .set("auto.offset.reset", "earliest")
            .set("enable.auto.offset.store", "false")
            .set("session.timeout.ms", "10000")
            .set("topic.metadata.refresh.interval.ms", "5000")
            .create()?;
        let consumer = Leaving(Some(consumer));
        let consumer = consumer.0.as_ref().expect("it was just put there");
        consumer.subscribe(&[broker.url.path().trim_start_matches('/')])?;
        while consumer.client().fatal_error().is_none() {
            let stored = async {
                let event = consumer.recv().await?;
                let id = format!("{}/{}/{}", event.topic(), event.partition(), event.offset());
                self.take(Some(&id), event.payload().unwrap_or_default(), receive).await;
                consumer.store_offset_from_message(&event)
            };
            if let Err(error) = stored.await {
                self.pause(error.to_string()).await;
            }
        }
        Ok(())
    }
}

/// A consumer waits for its broker when it is dropped. That must not hold up the node.
struct Leaving(Option<StreamConsumer>);

impl Drop for Leaving {
    fn drop(&mut self) {
        let consumer = self.0.take();
        std::thread::spawn(move || drop(consumer));
    }
}
