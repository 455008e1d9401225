//! Log lines: JSON for programs, readable text for people, to standard error or to a file.
//!
//! A server must never wait for its log. So while it serves requests, all output goes through this
//! module. `tracing-appender` has such a writer too. But that one forgets lines that can't be
//! written, and at the end it may print something itself and wait for the same blocked pipe.

mod lines;

use std::fs::File;
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use quorate_client::cli::escaped;
use tracing::subscriber::Interest;
use tracing::{Metadata, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::field::MakeExt as _;
use tracing_subscriber::filter::dynamic_filter_fn;
use tracing_subscriber::fmt::format::debug_fn;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use self::lines::Lines;
use cluster::config::{LogConfig, log_filter};
use cluster::exit_error::Coded;

/// Longest wait for the last lines before the process ends.
const LAST_LINES_TIMEOUT: Duration = Duration::from_secs(1);

/// These modules of openraft log an error for a call that meets a stopped group or a new leader. That happens
/// whenever a tenant falls asleep or a replica moves, and the caller gets the error too.
const ROUTINE: [&str; 3] = [
    "openraft::raft::raft_inner",
    "openraft::raft::api::management",
    "openraft::core::heartbeat::worker",
];

/// The waiting lines of this process. A process has one log.
static LINES: LazyLock<Lines> = LazyLock::new(Lines::default);

/// True once the node of this process stops on purpose.
static STOPS: AtomicBool = AtomicBool::new(false);

/// Starts logging to standard error.
///
/// # Errors
/// `CONFIG_LOG` if the levels are not valid.
pub fn to_stderr(config: &LogConfig) -> Result<(), Coded> {
    let is_terminal = std::io::stderr().is_terminal();
    let json = config.format == "json" || (config.format == "auto" && !is_terminal);
    start(config, json, std::io::stderr(), is_terminal)
}

/// Starts logging to a file. Existing content stays.
///
/// # Errors
/// If the file can't be written or the levels are not valid.
pub fn to_file(config: &LogConfig, path: &Path) -> Result<(), Coded> {
    let file = File::options().create(true).append(true).open(path).map_err(|error| {
        Coded::data("LOG_FILE", format!("{} can't be written: {error}", path.display()))
    })?;
    start(config, true, file, false)
}

/// Notes that the node stops on purpose. openraft then reports every running call as an error, and
/// every later call of another node too. The operator does not need these errors.
pub fn node_stops() {
    STOPS.store(true, Ordering::Relaxed);
}

/// Number of log lines lost since the process started.
#[must_use]
pub fn lines_dropped() -> u64 {
    LINES.dropped()
}

/// Waits for the last lines, but not longer than the process may be delayed. Call this before the
/// process ends.
pub fn finish() {
    LINES.finish(Instant::now() + LAST_LINES_TIMEOUT);
}

/// Prints a text for people. Gives up after a while, for example if nobody reads a full pipe.
pub fn print(mut out: impl Write + Send + 'static, text: String) {
    let (sender, printed) = channel();
    let printing = std::thread::Builder::new().spawn(move || {
        // If the reader is gone, the caller does not need to know.
        let _ = out.write_all(escaped(&text, &['\n', '\t']).as_bytes());
        let _ = sender.send(());
    });
    if printing.is_ok() {
        let _ = printed.recv_timeout(LAST_LINES_TIMEOUT);
    }
}

fn start(
    config: &LogConfig,
    json: bool,
    out: impl Write + Send + 'static,
    colours: bool,
) -> Result<(), Coded> {
    let filter = log_filter(&config.level)?;
    let builder = tracing_subscriber::fmt().with_env_filter(filter).with_writer(LINES.clone());
    let started = if json {
        builder.json().flatten_event(true).finish().with(raft_until_the_end()).try_init()
    } else {
        let colours = colours && std::env::var_os("NO_COLOR").is_none();
        // A field may have the text of a user, and a terminal would obey its control characters.
        let fields = debug_fn(|line, field, value| {
            let value = escaped(&format!("{value:?}"), &[]);
            match field.name() {
                "message" => write!(line, "{value}"),
                name => write!(line, "{name}={value}"),
            }
        });
        builder
            .with_ansi(colours)
            .fmt_fields(fields.delimited(" "))
            .finish()
            .with(raft_until_the_end())
            .try_init()
    };
    started.map_err(|error| {
        Coded::config("CONFIG_LOG", format!("logging was started twice: {error}"))
    })?;
    log_panics();
    LINES
        .write_to(out)
        .map_err(|error| Coded::unavailable("RUNTIME", format!("no thread for the log: {error}")))
}

/// Passes everything on, except the warnings and errors of openraft once the node stops, and [`ROUTINE`] ones.
fn raft_until_the_end<S: Subscriber>() -> impl Layer<S> {
    let is_raft = |of: &Metadata<'_>| {
        *of.level() <= tracing::Level::WARN && of.target().starts_with("openraft")
    };
    let is_routine =
        |of: &Metadata<'_>| *of.level() == tracing::Level::ERROR && ROUTINE.contains(&of.target());
    dynamic_filter_fn(move |of, _| {
        !is_raft(of) || !(is_routine(of) || STOPS.load(Ordering::Relaxed))
    })
    .with_callsite_filter(move |of| match is_raft(of) {
        true => Interest::sometimes(),
        false => Interest::always(),
    })
}

/// Logs each panic with its place. A panic ends only one task.
fn log_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        let payload = panic.payload();
        let message = payload
            .downcast_ref::<&str>()
            .map(|text| (*text).to_owned())
            .or_else(|| payload.downcast_ref::<String>().cloned())
            .unwrap_or_default();
        let thread = std::thread::current().name().unwrap_or_default().to_owned();
        tracing::error!(event = "panic", thread, place, message);
    }));
}
