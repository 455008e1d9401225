//! Reads a topic of Kafka. A record that has to wait holds up only its own partition.

use std::collections::BTreeMap;

use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::KafkaResult;
use rdkafka::message::OwnedMessage;
use rdkafka::{Message, TopicPartitionList};
use tokio::time::{Instant, timeout_at};

use super::broker::{Ended, PAUSE};
use super::{Inbound, Receive};
use crate::config::Checked;
use crate::protocol::kafka::{self, Reasons};

type Reader = StreamConsumer<Reasons>;

/// The record at which each paused partition waits.
type Held = BTreeMap<i32, OwnedMessage>;

impl Inbound {
    pub(super) async fn read_topic(&self, broker: &Checked, receive: &Receive) -> Ended {
        let reasons = Reasons::of(broker);
        let consumer: Reader = kafka::settings(broker)
            .await
            .map_err(|it| it.message)?
            .set("group.id", self.config.group.clone().unwrap_or_default())
            .set("auto.offset.reset", "earliest")
            .set("enable.auto.offset.store", "false")
            .set("session.timeout.ms", "10000")
            .set("topic.metadata.refresh.interval.ms", "5000")
            .create_with_context(reasons.clone())?;
        let consumer = Leaving(Some(consumer));
        let consumer = consumer.0.as_ref().expect("it was just put there");
        consumer.subscribe(&[broker.url.path().trim_start_matches('/')])?;
        let (mut held, mut due, mut quiet_until) = (Held::new(), Instant::now(), Instant::now());
        while consumer.client().fatal_error().is_none() {
            if due <= Instant::now() {
                for (_, record) in std::mem::take(&mut held) {
                    self.read_record(consumer, record, true, &mut held, receive).await?;
                }
                due = Instant::now() + PAUSE;
            }
            let next = async { consumer.recv().await.map(|it| it.detach()) };
            match timeout_at(due, next).await {
                Ok(Ok(record)) => {
                    // After a rebalance, a partition begins again at its committed offset.
                    let before = held.remove(&record.partition());
                    if before.as_ref().is_some_and(|it| it.offset() < record.offset()) {
                        return Err("a partition went on while one of its records waited".into());
                    }
                    self.read_record(consumer, record, before.is_some(), &mut held, receive)
                        .await?;
                }
                // The client backs off by itself, and only from the partition or broker that failed.
                Ok(Err(error)) if quiet_until <= Instant::now() => {
                    self.waits(reasons.explain(error.to_string()));
                    quiet_until = Instant::now() + PAUSE;
                }
                Ok(Err(_)) | Err(_) => {}
            }
        }
        Ok(())
    }

    /// Publishes a record, or pauses its partition and holds it for the next attempt.
    async fn read_record(
        &self,
        consumer: &Reader,
        record: OwnedMessage,
        is_paused: bool,
        held: &mut Held,
        receive: &Receive,
    ) -> KafkaResult<()> {
        let (topic, partition, offset) = (record.topic(), record.partition(), record.offset());
        let (id, body) = (format!("{topic}/{partition}/{offset}"), record.payload());
        let time_ms = record.timestamp().to_millis().unwrap_or_default();
        let time_ms = self.config.event_id.is_none().then_some(time_ms);
        let mut own = TopicPartitionList::new();
        own.add_partition(topic, partition);
        if let Err(why) = self.take(Some(&id), time_ms, body.unwrap_or_default(), receive).await {
            self.waits(format!("{id}: {why}"));
            held.insert(partition, record);
            return if is_paused { Ok(()) } else { consumer.pause(&own) };
        }
        let mut done = TopicPartitionList::new();
        done.add_partition_offset(topic, partition, rdkafka::Offset::Offset(offset + 1))?;
        // If another node has the partition now, it reads the record again, as a repeat.
        if let Err(error) = consumer.store_offsets(&done) {
            self.waits(format!("{id}: {error}"));
        }
        if is_paused { consumer.resume(&own) } else { Ok(()) }
    }
}

/// A consumer waits for its broker when it is dropped. That must not hold up the node.
struct Leaving(Option<Reader>);

impl Drop for Leaving {
    fn drop(&mut self) {
        let consumer = self.0.take();
        std::thread::spawn(move || drop(consumer));
    }
}
