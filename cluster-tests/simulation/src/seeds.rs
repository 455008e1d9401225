//! Runs seeds one after the other, each in a process of its own.
//!
//! Hash maps, tokio, openraft and uuid all take their random numbers from the system. `system.c`
//! gives a process numbers that follow from its seed, so all of them repeat.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant, SystemTime};

use planted::Lapse;

use crate::ledger::Kind;
use crate::report::{Report, Totals, Violation};
use crate::run::Course;
use crate::{growth, payments, run};

/// One fault for each law of the third party, by its name on the command line.
const LAPSES: [(&str, Lapse); 3] = [
    ("answer-not-awaited", Lapse::AnswerNotAwaited),
    ("key-without-data", Lapse::KeyWithoutData),
    ("undoing-untold", Lapse::UndoingUntold),
];
/// Tells a process, and `system.c` in it, which seed it runs.
const SEED_VARIABLE: &str = "SIMULATION_SEED";
/// One of so many seeds moves replicas and adds partitions.
const GROWTH_EVERY: u64 = 4;
/// Real time after which a seed counts as hanging.
const SEED_TIME_MAX: Duration = Duration::from_secs(600);

/// Simulates a cluster with faults, and prints a table. Stops at the first seed that fails.
#[derive(clap::Parser)]
pub(crate) struct Wish {
    /// Run only this seed
    #[arg(long, conflicts_with_all = ["from", "seeds", "seconds"])]
    seed: Option<u64>,
    /// The first seed [default: one that follows from the time of day]
    #[arg(long)]
    from: Option<u64>,
    /// How many seeds to run
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Begin new seeds for so many seconds
    #[arg(long, conflicts_with = "seeds")]
    seconds: Option<u64>,
    /// Pay and refund orders in place of the purchases, and restore a backup in each seed
    #[arg(long)]
    payments: bool,
    /// Move replicas and add partitions in every seed, not only in every fourth
    #[arg(long, conflicts_with = "payments")]
    growth: bool,
    /// Plant a fault in the engine, which the third party must notice
    #[arg(long, requires = "payments", value_parser = LAPSES.map(|(name, _)| name))]
    lapse: Option<String>,
    /// Write the diary: every packet, fault and answer, to standard error
    #[arg(long)]
    verbose: bool,
}

pub(crate) fn main(wish: &Wish) -> ExitCode {
    if let (Some(seed), Some(_)) = (wish.seed, std::env::var_os(SEED_VARIABLE)) {
        return here(seed, wish);
    }
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let library = compile(folder.path());
    let today = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() * 1_000;
    let first = wish.seed.or(wish.from).unwrap_or(today);
    let began = Instant::now();
    let mut totals = Totals::new(first);
    for seed in first..=u64::MAX {
        let payments = if wish.payments { " --payments" } else { "" };
        let lapse = wish.lapse.as_ref().map(|it| format!(" --lapse {it}")).unwrap_or_default();
        let growth = if wish.growth { " --growth" } else { "" };
        let arguments = format!("--seed {seed}{payments}{growth}{lapse}");
        totals.add(&arguments, apart(seed, &arguments, wish.verbose, &library));
        let is_enough = match wish.seconds {
            Some(seconds) => began.elapsed().as_secs() >= seconds,
            None => wish.seed.is_some() || seed - first + 1 == wish.seeds,
        };
        if is_enough || totals.has_failed_seed() {
            break;
        }
    }
    let mut needed =
        if wish.payments { payments::needed() } else { Kind::ALL.map(Kind::counted_as).into() };
    needed.extend(growth::needed().into_iter().filter(|_| wish.growth));
    let problems = totals.problems(needed);
    println!("{}", totals.table(began.elapsed()));
    problems.iter().for_each(|problem| println!("- {problem}"));
    if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs a seed in this process, and prints its report.
fn here(seed: u64, wish: &Wish) -> ExitCode {
    std::thread::spawn(|| {
        std::thread::sleep(SEED_TIME_MAX);
        eprintln!("the seed has not ended after {SEED_TIME_MAX:?}");
        std::process::abort();
    });
    let course = match wish.growth || seed.is_multiple_of(GROWTH_EVERY) {
        _ if wish.payments => Course::Payments,
        true => Course::Growth,
        false => Course::Purchases,
    };
    let run = || run::run(seed, wish.verbose, course);
    let report = match LAPSES.iter().find(|(name, _)| Some(*name) == wish.lapse.as_deref()) {
        Some((_, lapse)) => planted::with(*lapse, run),
        None => run(),
    };
    println!("{}", serde_json::to_string(&report).expect("a report is plain data"));
    ExitCode::SUCCESS
}

/// Runs a seed in a new process.
fn apart(seed: u64, arguments: &str, is_verbose: bool, library: &Path) -> Report {
    // This process removes the folders of the nodes, also if the other one dies.
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let mut command = Command::new(std::env::current_exe().expect("this program has a path"));
    command.args(arguments.split(' ')).args(is_verbose.then_some("--verbose"));
    command.env(SEED_VARIABLE, seed.to_string()).env("LD_PRELOAD", library);
    command.current_dir(folder.path()).stderr(Stdio::inherit());
    let output = command.output().expect("this program can be started");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| Report {
        violations: vec![(Violation::Panic, format!("the process ended with {}", output.status))],
        ..Report::default()
    })
}

/// Makes a library of `system.c`. The build needs this compiler anyway.
fn compile(folder: &Path) -> PathBuf {
    let (source, library) = (folder.join("system.c"), folder.join("system.so"));
    std::fs::write(&source, include_str!("system.c")).expect("the folder can be written");
    let mut compiler = Command::new("c++");
    compiler.args(["-x", "c", "-shared", "-fPIC", "-o"]).args([&library, &source]);
    assert!(compiler.status().is_ok_and(|it| it.success()), "c++ does not compile system.c");
    library
}
