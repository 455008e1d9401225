//! Measures the server as its clients see it, and prints one line per figure:
//! `figure NAME VALUE UNIT`. Everything else goes to standard error.
//!
//! It starts its own servers on loopback, with synced writes and history. It must never turn
//! anything off that production uses.

mod approval;
mod backup;
mod commit;
mod compare;
mod disk;
mod dispatch;
mod engines;
mod failover;
mod figure;
mod fill;
mod growth;
mod idle;
mod import;
mod inbox;
mod instructions;
mod jobs;
mod lists;
mod move_in;
mod multi;
mod overload;
mod person;
mod proof;
mod own;
mod ready;
mod rejoin;
mod removal;
mod server;
mod tenants;
mod waiting;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, ValueEnum};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measures a server built beside this program.
#[derive(Debug, Clone, Parser)]
#[command(version, about)]
pub(crate) struct Options {
    /// What to measure; without a name, everything
    #[arg(value_enum)]
    what: Vec<What>,
    /// Clients that work at the same time, each with one request in flight
    #[arg(long, default_value_t = 64)]
    clients: usize,
    /// Connections to each node.
    #[arg(long, default_value_t = 2)]
    connections: usize,
    /// Seconds before each measurement begins.
    #[arg(long, default_value_t = 5)]
    warmup: u64,
    /// Seconds of each measurement.
    #[arg(long, default_value_t = 15)]
    seconds: u64,
    /// Number of measurements; the result is their median
    #[arg(long, default_value_t = 3)]
    runs: usize,
    /// Partitions of the servers, if not the server's default
    #[arg(long)]
    partitions: Option<u16>,
    /// Approvals per second of the open loop; half of what the closed loop reached if not set, 0 for none
    #[arg(long)]
    rate: Option<u32>,
    /// Instances of `waiting`, ten million if not set, and of `lists` and `own`, one million
    #[arg(long)]
    waiting: Option<usize>,
    /// Tenants of the `tenants` measurement.
    #[arg(long, default_value_t = 500)]
    tenants: usize,
    /// Seconds for which each of the other engines works before it is measured.
    #[arg(long, default_value_t = 120)]
    jvm_warmup: u64,
    /// Instances of the `idle`, `inbox`, `jobs`, `disk` and `move-in` measurements.
    #[arg(long, default_value_t = 100_000)]
    instances: usize,
    /// Faults of each kind in the `failover` measurement.
    #[arg(long, default_value_t = 20)]
    faults: usize,
    /// Megabytes of variables in the cluster of the measurements that move all its data
    #[arg(long, default_value_t = 1_000)]
    megabytes: u64,
    /// Program of the server, if it is not next to this one
    #[arg(long)]
    server: Option<PathBuf>,
    /// Program to compare it with, if not the one that `make bench` builds from commit 28a5fdd
    #[arg(long)]
    release_program: Option<PathBuf>,
    /// Cores that the servers may use, as taskset names them; all if not set, but one less in `overload`
    #[arg(long)]
    server_cores: Option<String>,
    /// Folder for the data, on the disk to measure
    #[arg(long)]
    folder: Option<PathBuf>,
    /// For approval-1n: count the instructions of the server with and without TLS and a token; needs valgrind
    #[arg(long)]
    secure: bool,
}

/// The measurements.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum What {
    /// Approvals on one node.
    #[value(name = "approval-1n")]
    Approval1n,
    /// Approvals on three nodes of this machine.
    #[value(name = "approval-3n")]
    Approval3n,
    /// Approvals on one node, in turns with the release.
    #[value(name = "release-1n")]
    Release1n,
    /// The same on three nodes.
    #[value(name = "release-3n")]
    Release3n,
    /// The same with one client.
    ReleaseAlone,
    /// Instructions of an approval on one node, in turns with the release; needs valgrind.
    ReleaseInstructions,
    /// Approvals of people over REST, in turns with those of a system over gRPC.
    Person,
    /// CPU time of all nodes for a command, nine nodes in turns with three.
    SpreadCpu,
    /// Data on each of nine nodes, and on each of three.
    SpreadData,
    /// CPU time and memory of idle tenants.
    Tenants,
    /// Approvals in turns with Camunda 7 and Flowable; needs Maven, a JDK and PostgreSQL.
    Engines,
    /// Commits of the store alone, one node.
    #[value(name = "commit-1n")]
    Commit1n,
    /// Commits of the store alone, three nodes in one process.
    #[value(name = "commit-3n")]
    Commit3n,
    /// Pages of an inbox among a million work items, one node.
    #[value(name = "inbox-1n")]
    Inbox1n,
    /// Pages of an inbox among a million work items, three nodes of this machine.
    #[value(name = "inbox-3n")]
    Inbox3n,
    /// One completion among 10,000 runs, and among 100.
    Multi,
    /// Post-events over HTTP, a receiver that hangs, and the time that a pre-event adds.
    Dispatch,
    /// Approvals and a restart beside ten million waiting instances.
    Waiting,
    /// Jobs through the stream, and the time until a waiting worker has a new one.
    Jobs,
    /// Pages of all lists among a million things of each kind, and the memory of a million timers.
    Lists,
    /// Pages of what a person has decided and started, among a million finished requests.
    Own,
    /// The gap after a leader is killed or hands over, and elections under load.
    Failover,
    /// Ten times the load that three nodes can do, for `--seconds`.
    Overload,
    /// A backup of three nodes under load.
    Backup,
    /// Room of finished approvals on disk.
    Disk,
    /// How far the removal of finished approvals is behind under full load.
    Removal,
    /// Memory of waiting instances.
    Idle,
    /// Memory of an import of 100,000 people, and the refusal of a longer list.
    Import,
    /// Instances a second and memory of `quorate import` on one node, and of their export.
    MoveIn,
    /// An absence, a task for a group and a deployment, in a company and in one of ten times its size.
    Growth,
    /// The proof of each template and of a process of 40 cards.
    Proof,
    /// Time until a fresh node serves.
    Ready,
    /// Time until a wiped node of three votes again, under load.
    Rejoin,
}

impl Options {
    fn warmup(&self) -> Duration {
        Duration::from_secs(self.warmup)
    }

    fn window(&self) -> Duration {
        Duration::from_secs(self.seconds)
    }

    /// Instances of `lists` and `own`.
    fn listed(&self) -> usize {
        self.waiting.unwrap_or(1_000_000)
    }

    fn folder(&self) -> PathBuf {
        self.folder.clone().unwrap_or_else(std::env::temp_dir)
    }
}

fn main() -> ExitCode {
    let options = Options::parse();
    let what = if options.what.is_empty() { What::value_variants() } else { &options.what };
    let mut failed = false;
    for what in what {
        if let Err(error) = measure(*what, &options) {
            eprintln!("bench: {what:?}: {error}");
            failed = true;
        }
    }
    if failed { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Measures one thing.
fn measure(what: What, options: &Options) -> Result<(), String> {
    // One thread is enough for the clients, and leaves the processors to the servers. The
    // measurement of the store needs all of them.
    let mut runtime = if matches!(what, What::Commit1n | What::Commit3n) {
        tokio::runtime::Builder::new_multi_thread()
    } else {
        tokio::runtime::Builder::new_current_thread()
    };
    let runtime = runtime.enable_all().build().map_err(|error| error.to_string())?;
    runtime.block_on(async {
        match what {
            What::Approval1n if options.secure => instructions::secure(options).await,
            _ if options.secure => Err("--secure is for approval-1n only".to_owned()),
            What::Approval1n => approval::measure(1, options).await,
            What::Approval3n => approval::measure(3, options).await,
            What::Release1n => compare::release("release_1n", 1, options.clients, options).await,
            What::Release3n => compare::release("release_3n", 3, options.clients, options).await,
            What::ReleaseAlone => compare::release("release_alone", 3, 1, options).await,
            What::ReleaseInstructions => instructions::release(options).await,
            What::Person => person::measure(options).await,
            What::SpreadCpu => compare::spread_cpu(options).await,
            What::SpreadData => compare::spread_data(options).await,
            What::Tenants => tenants::measure(options).await,
            What::Engines => engines::measure(options).await,
            What::Commit1n => commit::measure(1, options).await,
            What::Commit3n => commit::measure(3, options).await,
            What::Inbox1n => inbox::measure(1, options).await,
            What::Inbox3n => inbox::measure(3, options).await,
            What::Dispatch => dispatch::measure(options).await,
            What::Jobs => jobs::measure(options).await,
            What::Proof => proof::measure(options),
            What::Lists => lists::measure(options).await,
            What::Own => own::measure(options).await,
            What::Multi => multi::measure(options).await,
            What::Backup => backup::measure(options).await,
            What::Waiting => waiting::measure(options).await,
            What::Failover => failover::measure(options).await,
            What::Overload => overload::measure(options).await,
            What::Disk => disk::measure(options).await,
            What::Removal => removal::measure(options).await,
            What::Idle => idle::measure(options).await,
            What::Import => import::measure(options).await,
            What::MoveIn => move_in::measure(options).await,
            What::Growth => growth::measure(options).await,
            What::Ready => ready::measure(options).await,
            What::Rejoin => rejoin::measure(options).await,
        }
    })
}
