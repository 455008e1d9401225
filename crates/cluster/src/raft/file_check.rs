//! Lets the store read all its files in the background: after the start, once a day, and after a read has
//! met damage. It only chooses the times.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use raft_store::{Harm, Store};
use tokio::time::{Instant, sleep};

/// Pause between two checks.
const PAUSE: Duration = Duration::from_secs(24 * 60 * 60);
/// Shortest such pause.
const PAUSE_MIN: Duration = Duration::from_secs(10);
/// The pause after a step is so many times as long as the step, so a slow disk gets fewer reads.
const REST_PER_WORK: u32 = 20;

/// Checks for ever.
pub async fn check_files(store: Arc<Store>) {
    loop {
        let checked = check(&store).await;
        match &checked {
            Ok(()) => tracing::info!(event = "files_checked"),
            // The store has said it.
            Err(_) if store.damage().harm() > Harm::Sound => {}
            Err(error) => tracing::warn!(event = "files_not_checked", error = %error),
        }
        let until = Instant::now() + PAUSE;
        while Instant::now() < until {
            sleep(PAUSE_MIN).await;
            // The damage may be only in a snapshot, which a check replaces.
            if checked.is_ok() && store.damage().harm() == Harm::Damaged {
                break;
            }
        }
    }
}

async fn check(store: &Arc<Store>) -> io::Result<()> {
    let mut next = Some(store.begin_check());
    while let Some(check) = next {
        let (store, since) = (store.clone(), Instant::now());
        next = tokio::task::spawn_blocking(move || store.check_more(check)).await??;
        sleep(since.elapsed() * REST_PER_WORK).await;
    }
    Ok(())
}
