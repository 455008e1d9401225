//! A command that waits for a handler gives its permit back, because the handler may need one to call back.
//!
//! The command may be with a leader on another node. So this node looks into its own rows, which have the try as
//! soon as it is written. It looks only while a request waits for a permit, since nobody else gains by it.

use std::sync::Arc;
use std::time::Duration;

use actors::request::{Answer, Ask, Failure, Start};
use engine::Partition;
use reads::queries::{AsksHandler, Read};
use reads::request::{Consistency, DefinitionName, Freshness};
use tokio::sync::Notify;

use super::Permits;
use crate::backend::Backend;

/// Pauses before each look. Most commands end before the first one.
const LOOK_PAUSES_MS: [u64; 7] = [25, 25, 50, 100, 200, 400, 800];

/// The permit of a request.
pub(super) struct Held {
    pub(super) permits: Arc<Permits>,
    /// Tells it that the request waits for a handler.
    pub(super) asks: Notify,
}

tokio::task_local! {
    /// That of the present request.
    pub(super) static HELD: Arc<Held>;
}

/// Sends a request, and gives the permit back if it turns out to wait for a handler.
pub(crate) async fn ask(backend: &dyn Backend, ask: Ask) -> Result<(Partition, Answer), Failure> {
    let which = match &ask {
        Ask::Command { instance, .. } => DefinitionName::OfInstance(*instance),
        Ask::Start(Start { definition, version, .. }) => {
            DefinitionName::Key { key: definition.clone(), version: *version }
        }
        _ => return backend.ask(ask).await,
    };
    let watch = async {
        if let Ok(held) = HELD.try_with(Arc::clone)
            && comes_to_ask(backend, &held.permits, which).await
        {
            held.asks.notify_one();
        }
        std::future::pending().await
    };
    tokio::select! {
        biased;
        answer = backend.ask(ask) => answer,
        never = watch => never,
    }
}

async fn comes_to_ask(backend: &dyn Backend, permits: &Permits, which: DefinitionName) -> bool {
    for pause_ms in LOOK_PAUSES_MS {
        permits.wanted().await;
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        let stale = Freshness { consistency: Consistency::Stale, ..Freshness::default() };
        let read = backend.read(Read::new(AsksHandler { which: which.clone() }, stale)).await;
        if read.is_ok_and(|it| it.take::<AsksHandler>().found) {
            return true;
        }
    }
    false
}
