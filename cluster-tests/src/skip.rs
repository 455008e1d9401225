//! Says why a test can't run on this machine. A test must never be skipped in silence.

use std::io::Write;
use std::process::Command;

/// The script that gets and runs the programs in other languages.
pub const CLIENTS_SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/run.sh");

/// Why a test can't run.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lack {
    /// A program or a package that `.ci/setup --all` installs.
    Tool(String),
    /// Something that no setup can bring.
    Other {
        /// What is missing, as a sentence.
        what: String,
        /// How to get it.
        how: &'static str,
    },
}

impl Lack {
    /// Says that the test, or a part of it, is skipped. A test says it once, because the lines are counted.
    ///
    /// # Panics
    /// If a tool is missing though `QUORATE_SKIP_NOTHING` is set.
    pub fn skip(&self) {
        let (what, how) = match self {
            Self::Tool(name) => (format!("{name} is not installed"), "run `.ci/setup --all`"),
            Self::Other { what, how } => (what.replace('\n', " "), *how),
        };
        let is_required = std::env::var_os("QUORATE_SKIP_NOTHING").is_some();
        assert!(!(is_required && matches!(self, Self::Tool(_))), "{what}; {how}");
        // The harness would hide what `eprintln` prints. One write keeps the line in one piece.
        let _gone = std::io::stderr().write_all(format!("skipped: {what}; {how}\n").as_bytes());
    }
}

/// True if a shell command succeeds that shows that `what` is installed. If not, the test has to end, and
/// this says "skipped".
///
/// # Panics
/// As [`Lack::skip`].
#[must_use]
pub fn is_installed(what: &str, command: &str) -> bool {
    let is_there =
        Command::new("sh").args(["-c", command]).output().is_ok_and(|it| it.status.success());
    if !is_there {
        Lack::Tool(what.to_owned()).skip();
    }
    is_there
}

/// The same for a script that prints what is missing, or nothing if all is there.
///
/// # Panics
/// As [`Lack::skip`], or if the script fails.
#[must_use]
pub fn lacks_nothing(script: &str, subject: &str) -> bool {
    let output = Command::new(script).args(["lacks", subject]).output().expect("it can be run");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let missing = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    let is_there = missing.is_empty();
    if !is_there {
        Lack::Tool(missing).skip();
    }
    is_there
}

/// The same for a language of [`CLIENTS_SCRIPT`] and its packages.
///
/// # Panics
/// As [`lacks_nothing`].
#[must_use]
pub fn has_client(language: &str) -> bool {
    lacks_nothing(CLIENTS_SCRIPT, language)
}
