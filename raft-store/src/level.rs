//! Levels say what may be written. A release that adds a record, a fact or a row adds a level.
//!
//! Each partition has its level in its state. It rises with an entry of the log, and never falls.
//! Nothing of a higher level may be proposed, and a program must never use a higher level than it knows.

use std::sync::OnceLock;

use engine::{Event, OrderChange, Record};

use crate::error::OpenError;

/// A number that says what may be written.
pub type Level = u32;

/// The level of release 0.1.0. Every partition begins with it.
pub const FIRST_LEVEL: Level = 1;

/// The level of a record, with all its facts. This is the one place that says it: whatever is added after
/// 0.1.0 gets an arm here. The test of the frozen formats fails until it has one.
fn level_of(record: &Record) -> Level {
    match record {
        Record::Batch(step) => step.events.iter().map(Event::level).fold(FIRST_LEVEL, Level::max),
        Record::Directory(change) => change.level(),
        Record::DirectoryWithRows(change, _) => {
            change.level().max(engine::AccessChange::WITH_DIRECTORY_LEVEL)
        }
        Record::Deploy(deploy) => deploy.level(),
        Record::Order(_, OrderChange::Placed(order, ..)) => order.level(),
        Record::Kept(change) => change.level(),
        Record::Number(_) => engine::NumberSeries::LEVEL,
        Record::Import(change) => change.level(),
        Record::Rules(_) => engine::RuleEvent::LEVEL,
        Record::Growth(_) => engine::GrowthChange::LEVEL,
        _ => FIRST_LEVEL,
    }
}

/// What a program can read and write.
#[derive(Debug, Clone, Copy)]
pub struct Release {
    /// The highest level that it knows.
    pub level: Level,
    /// The level that a partition needs before a record may be proposed to it.
    pub level_of: fn(&Record) -> Level,
}

static RELEASE: OnceLock<Release> = OnceLock::new();

impl Release {
    /// The release that these sources are.
    pub const BUILT: Self = Self { level: engine::LEVEL, level_of };

    /// The release of this program.
    #[must_use]
    pub fn this() -> Self {
        *RELEASE.get_or_init(|| Self::BUILT)
    }

    /// Lets a test program stand for another release.
    ///
    /// # Panics
    /// If somebody has asked for the release before.
    #[cfg(feature = "testing")]
    pub fn pretend(self) {
        RELEASE.set(self).expect("a program says first which release it is");
    }

    /// Checks that it can take part in a cluster at a level.
    ///
    /// # Errors
    /// [`OpenError::ProgramTooOld`].
    pub fn knows(self, level: Level) -> Result<(), OpenError> {
        if level > self.level {
            return Err(OpenError::ProgramTooOld { level, known: self.level });
        }
        Ok(())
    }
}
