//! The further clients of a growing round. Some repeat starts whose homes change with each growth, and one
//! follows the feeds while their partitions move. They only record; the checker judges.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use proto::v1;
use quorate_client::{Client, Error};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use crate::checker::FeedFact;
use crate::history::{Op, Recorder, Res};
use crate::models::Draft;
use crate::requests::request_id;
use crate::workload::{Shop, res};

/// Definition key of the instances whose names are repeated.
pub(super) const NAMES: &str = "names";
/// A repeat that may overtake the first start takes one of so many newest names.
const RECENT_NAMES: u32 = 3;
/// Wait between two starts of a client.
const START_PAUSE: Duration = Duration::from_millis(60);
/// Wait between two readings of all feeds.
const FEED_PAUSE: Duration = Duration::from_millis(300);

/// The model of [`NAMES`].
pub(in crate::chaos) fn names_model() -> (String, Vec<u8>) {
    Draft::new(NAMES).end("done").path("start -> done").file()
}

/// Starts under business keys and under request ids. They have a history of their own.
pub(super) struct Names {
    pub(super) recorder: Recorder,
    next: AtomicU32,
}

impl Names {
    pub(super) fn new(folder: &Path) -> Self {
        Self { recorder: Recorder::new(&folder.join("names.jsonl")), next: AtomicU32::new(1) }
    }

    /// A third each of the starts has a new name, a recent one, and one of any age.
    pub(super) async fn start(self: Arc<Self>, shop: Arc<Shop>, client: Client, seed: u64) {
        let (mut random, process) = (StdRng::seed_from_u64(seed), format!("names-{seed}"));
        while !shop.stop.load(Ordering::Relaxed) && !shop.closing.load(Ordering::Relaxed) {
            let next = self.next.load(Ordering::Relaxed);
            let amount = match random.random_range(0..3) {
                0 => self.next.fetch_add(1, Ordering::Relaxed),
                1 => random.random_range(next.saturating_sub(RECENT_NAMES)..next),
                _ => random.random_range(0..next),
            };
            let is_key = amount % 2 == 0;
            let name = format!("{}-{amount}", if is_key { "key" } else { "request" });
            let start = v1::StartInstanceRequest {
                definition_key: NAMES.into(),
                business_key: is_key.then(|| name.clone()),
                request_id: (!is_key).then(|| request_id(&name)),
                variables_json: format!(r#"{{"name":"{name}","amount":{amount}}}"#),
                ..Default::default()
            };
            let of = self.recorder.invoke(&process, "all", Op::Start { key: name, amount });
            // A repeated request id gets the first reply, which says that it has created the instance.
            let seen =
                |it: v1::CommandReply| Res { created: is_key.then_some(it.created), ..res(&it) };
            self.recorder.answer(&process, of, &client.call(start).await.map(seen));
            tokio::time::sleep(START_PAUSE).await;
        }
    }
}

/// A reader of the feeds of all partitions, for the model of the round. It never reads a page twice.
#[derive(Default)]
pub(super) struct Feeds(Mutex<Read>);

#[derive(Default)]
struct Read {
    /// Where it goes on, by partition.
    after: BTreeMap<u32, u64>,
    told: Vec<FeedFact>,
}

impl Feeds {
    pub(super) async fn follow(self: Arc<Self>, shop: Arc<Shop>, client: Client) {
        while !shop.stop.load(Ordering::Relaxed) {
            let _goes_on_later = self.catch_up(&client).await;
            tokio::time::sleep(FEED_PAUSE).await;
        }
    }

    /// Reads each feed to its end.
    pub(super) async fn catch_up(&self, client: &Client) -> Result<(), Error> {
        for status in client.call(v1::GetStatusRequest {}).await?.partitions {
            while self.read_page(client, status.partition).await? {}
        }
        Ok(())
    }

    /// True if there is more.
    async fn read_page(&self, client: &Client, partition: u32) -> Result<bool, Error> {
        let request = v1::ReadFeedRequest {
            partition: Some(partition),
            after: self.read().after.get(&partition).copied().unwrap_or(0),
            definition_key: Some(crate::chaos::round::DEFINITION.into()),
            ..Default::default()
        };
        let page = client.call(request).await?;
        let mut read = self.read();
        read.after.insert(partition, page.next_after);
        read.told.extend(page.entries.into_iter().map(|it| {
            let v1::TraceEntry { sequence, kind, .. } = it.fact.unwrap_or_default();
            FeedFact { partition, instance: it.instance_key, sequence, kind }
        }));
        Ok(page.truncated)
    }

    /// Begins again, as a reader must after a restore.
    pub(super) fn forget(&self) {
        *self.read() = Read::default();
    }

    pub(super) fn told(&self) -> Vec<FeedFact> {
        self.read().told.clone()
    }

    fn read(&self) -> MutexGuard<'_, Read> {
        self.0.lock().expect("nobody panics while holding it")
    }
}
