//! The job types that workers have asked this node for. A worker asks the leader of every partition.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A job type is served for this long after a request for it.
const SERVED: Duration = Duration::from_secs(60);
/// Most job types that are remembered. Above this, all are forgotten.
const TYPES_MAX: usize = 10_000;

#[derive(Default)]
pub struct Workers {
    asked: Mutex<HashMap<String, Instant>>,
    /// When this node last looked for workers that hold jobs.
    looked: Mutex<Option<Instant>>,
}

impl Workers {
    /// A worker asks for jobs of this type.
    pub fn note(&self, job_type: &str) {
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        if asked.len() >= TYPES_MAX {
            asked.clear();
        }
        asked.insert(job_type.to_owned(), Instant::now());
    }

    /// True a few times while a note lasts.
    pub fn is_time_to_look(&self) -> bool {
        let mut looked = self.looked.lock().unwrap_or_else(PoisonError::into_inner);
        let is_time = looked.is_none_or(|at| at.elapsed() > SERVED / 10);
        if is_time {
            *looked = Some(Instant::now());
        }
        is_time
    }

    pub fn serve(&self, job_type: &str) -> bool {
        self.asked
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(job_type)
            .is_some_and(|at| at.elapsed() < SERVED)
    }
}
