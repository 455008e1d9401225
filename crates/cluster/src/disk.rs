//! Checks the free space on the disk of the data folder regularly.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(2);

/// Knows whether there is enough space to write.
pub struct Disk {
    data: PathBuf,
    free_bytes_min: u64,
    is_full: AtomicBool,
    space: Mutex<Option<Space>>,
}

/// The size of a disk, and what is free of it.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Space {
    pub bytes: u64,
    pub free_bytes: u64,
}

impl Disk {
    /// Makes the first check at once.
    pub fn new(data: PathBuf, free_bytes_min: u64) -> Self {
        let disk =
            Self { data, free_bytes_min, is_full: AtomicBool::new(false), space: Mutex::default() };
        disk.look();
        disk
    }

    /// True if less than the minimum is free.
    pub fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// The result of the last check.
    pub fn space(&self) -> Option<Space> {
        *self.space.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Free bytes below which nothing is written.
    pub fn free_bytes_min(&self) -> u64 {
        self.free_bytes_min
    }

    /// Checks again and again until `stop`.
    pub async fn watch(self: Arc<Self>, stop: CancellationToken) {
        while stop.run_until_cancelled(tokio::time::sleep(PAUSE)).await.is_some() {
            self.look();
        }
    }

    /// The disk of a folder as it is now, if the system tells.
    pub(crate) fn space_of(folder: &Path) -> Option<Space> {
        let stat = rustix::fs::statvfs(folder).ok()?;
        let [bytes, free_bytes] =
            [stat.f_blocks, stat.f_bavail].map(|it| it.saturating_mul(stat.f_frsize));
        Some(Space { bytes, free_bytes })
    }

    fn look(&self) {
        let Some(space) = Self::space_of(&self.data) else { return };
        *self.space.lock().unwrap_or_else(PoisonError::into_inner) = Some(space);
        let is_full = space.free_bytes < self.free_bytes_min;
        if self.is_full.swap(is_full, Ordering::Relaxed) != is_full {
            let data = self.data.display();
            if is_full {
                tracing::error!(event = "disk_full", %data, "DISK_FULL: writes are refused");
            } else {
                tracing::info!(event = "disk_has_room", %data, "writes are taken again");
            }
        }
    }
}
