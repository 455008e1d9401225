//! Bugs that are planted on purpose, to show that the tests would find them.
//!
//! Without the feature `bugs`, [`is`] is always false and the compiler removes every bug. With it,
//! a bug still sleeps until a test program plants it. The program `quorate` must never do that.

/// Says each bug once: its variant, its name and what it does wrong.
macro_rules! bugs {
    ($($(#[$doc:meta])+ $bug:ident = $name:literal,)+) => {
        /// A mistake that systems of this kind have made.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Bug {
            $($(#[$doc])+ $bug,)+
        }

        impl Bug {
            /// Every bug.
            pub const ALL: &[Self] = &[$(Self::$bug),+];

            /// Its name in [`VARIABLE`] and in reports.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }
        }
    };
}

bugs! {
    /// The log is written, but not synced.
    NoFsync = "no-fsync",
    /// A repeated request is carried out again.
    ForgottenRequestIds = "forgotten-request-ids",
    /// The caller hears yes before a majority has the facts.
    AnswerBeforeCommit = "answer-before-commit",
    /// A node answers a read from its own rows, without asking whether they are new.
    StaleLocalRead = "stale-local-read",
    /// The applied index is written apart from its rows.
    AppliedIndexApart = "applied-index-apart",
    /// A join goes on once for each token.
    DoubleJoin = "double-join",
    /// A timer fires before its time.
    EarlyTimer = "early-timer",
    /// A return opens no task at its target.
    TokenLostOnReturn = "token-lost-on-return",
    /// A node that has lost its disk votes at once.
    VoteAfterWipe = "vote-after-wipe",
    /// A handler is called under a key that no record has.
    DispatchWithoutRecord = "dispatch-without-record",
    /// A snapshot is installed without its last chunk.
    SnapshotWithoutLastChunk = "snapshot-without-last-chunk",
}

/// The environment variable that names the bug of a test program.
pub const VARIABLE: &str = "PLANTED_BUG";

#[cfg(feature = "bugs")]
static PLANTED: std::sync::OnceLock<Bug> = std::sync::OnceLock::new();

/// True if this process has the bug.
#[inline]
#[must_use]
pub fn is(bug: Bug) -> bool {
    #[cfg(feature = "bugs")]
    let planted = PLANTED.get().copied();
    #[cfg(not(feature = "bugs"))]
    let planted = None;
    planted == Some(bug)
}

/// Plants the bug that [`VARIABLE`] names, if it is set, for the rest of the process.
///
/// # Panics
/// If no bug has that name.
#[cfg(feature = "bugs")]
pub fn plant_from_environment() {
    let Ok(name) = std::env::var(VARIABLE) else { return };
    let Some(bug) = Bug::ALL.iter().find(|bug| bug.name() == name) else {
        let names: Vec<_> = Bug::ALL.iter().map(|bug| bug.name()).collect();
        panic!("{VARIABLE}={name} names no bug; there are: {}", names.join(", "));
    };
    PLANTED.get_or_init(|| *bug);
}

/// A fault in the moves that keep the account of an approval, or in what the engine sends out. The last
/// check or a third party must notice it. A test plants one for its own thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lapse {
    /// A refusal that no line reads does not end the instance.
    RefusalLost,
    /// A task takes every word.
    AnyWord,
    /// Nobody is asked again after a change.
    ChangeUnnoticed,
    /// Where all must approve, the first approval decides.
    OneVoteForAll,
    /// Where all must approve, the others decide without somebody who has left.
    LeaverDropped,
    /// A move does not wait for the answer of work that is under way, although it promises a refund.
    AnswerNotAwaited,
    /// The key of a request does not depend on its data.
    KeyWithoutData,
    /// No handler hears that a decision has stopped counting.
    UndoingUntold,
}

#[cfg(feature = "bugs")]
thread_local! {
    static LAPSE: std::cell::Cell<Option<Lapse>> = const { std::cell::Cell::new(None) };
}

/// True if this thread has the lapse.
#[inline]
#[must_use]
pub fn has(lapse: Lapse) -> bool {
    #[cfg(feature = "bugs")]
    let planted = LAPSE.get();
    #[cfg(not(feature = "bugs"))]
    let planted = None;
    planted == Some(lapse)
}

/// Does some work with a lapse.
#[cfg(feature = "bugs")]
pub fn with<T>(lapse: Lapse, work: impl FnOnce() -> T) -> T {
    let before = LAPSE.replace(Some(lapse));
    let result = work();
    LAPSE.set(before);
    result
}
