//! The program behind `make chaos`: docs/inside/reliability.md. It must only print and report what it has
//! measured.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use clap::{Args, Parser, Subcommand};
use cluster_tests::Lack;
use cluster_tests::chaos::report::{self, Entry, Measured, Search};
use cluster_tests::chaos::{Deck, FAULTS, Fault, Plan, Run, Tally, round};
use planted::Bug;

/// Faults of a round in a long run. The start and the checks of a round take as long as a few faults.
const ROUND_FAULTS: usize = 30;
/// One of so many rounds of a long run grows.
const GROWING_EVERY: u64 = 4;
/// Faults of a round in the search for a planted bug, which shall end soon.
const SEARCH_FAULTS: usize = 4;
/// A planted bug must be found within this time.
const SEARCH_MAX: Duration = Duration::from_secs(600);

/// Puts faults on real servers while clients work, and checks what comes of it.
#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    what: What,
    /// Adds the result to the report in this page.
    #[arg(long, global = true)]
    report: Option<PathBuf>,
    /// Number of clusters that run side by side.
    #[arg(long, global = true, default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..))]
    clusters: u8,
    /// Seed of the first round; a random one if none is given.
    #[arg(long, global = true)]
    seed: Option<u32>,
}

#[derive(Subcommand)]
enum What {
    /// Runs rounds of faults, until the first violation at the latest.
    Faults(Faults),
    /// Runs all faults on servers with a planted bug, and tells when each bug was found.
    Planted {
        /// The bugs; all if none is named.
        #[arg(value_parser = Bug::ALL.iter().map(|bug| bug.name()).collect::<Vec<_>>())]
        bugs: Vec<String>,
    },
    /// Runs the simulation.
    Simulation {
        /// For how long.
        #[arg(long)]
        seconds: u64,
    },
    /// Runs one round again.
    Round {
        /// Its plan, as a run has printed it.
        #[arg(value_parser = plan)]
        plan: Plan,
    },
    /// Carries out a round in the namespaces that the caller has made.
    #[command(hide = true)]
    Inside {
        #[arg(value_parser = plan)]
        plan: Plan,
    },
}

#[derive(Args)]
struct Faults {
    /// No round begins after this time. It may be a fraction.
    #[arg(long, value_parser = hours)]
    hours: Duration,
    /// Only the faults whose names begin like this, each with a weight: kill=3,power-cut=1.
    #[arg(long, value_delimiter = ',', value_parser = family, default_value = "=1")]
    only: Vec<(String, usize)>,
    /// Ends once so many faults have struck, and fails if they have not: kill=2000,power-cut=300.
    #[arg(long, value_delimiter = ',', value_parser = family)]
    until: Vec<(String, usize)>,
    /// Nodes, replicas and partitions change during the faults of every round, not only of every fourth.
    #[arg(long)]
    growing: bool,
}

fn plan(text: &str) -> serde_json::Result<Plan> {
    serde_json::from_str(text)
}

fn hours(text: &str) -> Result<Duration, String> {
    let hours: f64 = text.parse().map_err(|_| "it must be a number, such as 0.5")?;
    Duration::try_from_secs_f64(hours * 3_600.0).map_err(|error| error.to_string())
}

fn family(text: &str) -> Result<(String, usize), String> {
    let (name, number) = text.split_once('=').unwrap_or((text, "1"));
    let names: Vec<&str> = FAULTS.iter().map(|fault| fault.name).collect();
    if !names.iter().any(|it| it.starts_with(name)) {
        return Err(format!("no fault begins like this; there are: {}", names.join(", ")));
    }
    Ok((name.to_owned(), number.parse().map_err(|_| "a whole number must follow the =")?))
}

fn main() -> ExitCode {
    match carry_out(Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("chaos: {why}");
            ExitCode::FAILURE
        }
    }
}

/// What was measured, and what is wrong with it.
type Outcome = Result<(Measured, Vec<String>), String>;

fn carry_out(Arguments { what, report, clusters, seed }: Arguments) -> Result<(), String> {
    let program = std::env::current_exe().expect("a program knows its file");
    let run = Run { program, clusters: clusters.into() };
    let (seed, since) = (seed.unwrap_or_else(rand::random).into(), Instant::now());
    if !matches!(what, What::Simulation { .. } | What::Inside { .. }) {
        BTreeSet::from_iter(FAULTS.iter().filter_map(Fault::lack)).into_iter().for_each(Lack::skip);
    }
    // A long run outlasts the next commit.
    let commit = commit();
    let (result, wrong) = match what {
        What::Faults(asked) => faults(&run, seed, &asked)?,
        What::Planted { bugs } => planted(&run, seed, &bugs)?,
        What::Simulation { seconds } => simulation(&run, seconds)?,
        What::Round { plan } => {
            let (seed, tally) = (plan.seed, run.one(plan)?);
            let wrong = tally.violations.clone();
            (Measured::Faults { seed, clusters: 1, tally }, wrong)
        }
        What::Inside { plan } => {
            let runtime = tokio::runtime::Runtime::new().expect("the system has threads");
            println!("{}", serde_json::json!(runtime.block_on(round(&plan))));
            return Ok(());
        }
    };
    let day = jiff::Timestamp::now().strftime("%F").to_string();
    let entry = Entry { day, commit, seconds: since.elapsed().as_secs(), result };
    print!("{}", report::render(std::slice::from_ref(&entry)));
    if let Some(page) = report {
        report::add(&page, &entry).map_err(|error| format!("{}: {error}", page.display()))?;
    }
    if wrong.is_empty() { Ok(()) } else { Err(wrong.join("\n")) }
}

fn faults(run: &Run, seed: u64, Faults { hours, only, until, growing }: &Faults) -> Outcome {
    let every = if *growing { 1 } else { GROWING_EVERY };
    let (deck, since) = (Deck::new(only, seed, ROUND_FAULTS).growing_every(every), Instant::now());
    for (family, _) in until {
        if !deck.cards().iter().any(|it| it.starts_with(family) && Fault::named(it).is_possible()) {
            return Err(format!("no fault {family} can strike; change --until or --only"));
        }
    }
    let missing = |sum: &Tally| -> Vec<String> {
        let short = until.iter().filter(|(family, count)| sum.struck(family) < *count);
        short.map(|(family, count)| format!("fewer than {count} faults {family} struck")).collect()
    };
    let tally = run.all(deck, |sum| {
        let (kills, cuts, all) = (sum.struck("kill"), sum.struck("power-cut"), sum.struck(""));
        let seconds = since.elapsed().as_secs();
        eprintln!("{seconds} s: {all} faults, of them {kills} kills and {cuts} power cuts");
        let has_enough = !until.is_empty() && missing(sum).is_empty();
        sum.violations.is_empty() && since.elapsed() < *hours && !has_enough
    })?;
    let rare = tally.too_rare().into_iter().map(|kind| format!("too few {kind} were acknowledged"));
    let wrong = [tally.violations.clone(), missing(&tally), rare.collect()].concat();
    Ok((Measured::Faults { seed, clusters: run.clusters, tally }, wrong))
}

fn planted(run: &Run, seed: u64, bugs: &[String]) -> Outcome {
    let (mut searches, mut wrong) = (Vec::new(), Vec::new());
    let all = Bug::ALL.iter().map(|bug| bug.name().to_owned());
    for bug in all.filter(|bug| bugs.is_empty() || bugs.contains(bug)) {
        let deck = Deck::new(&[(String::new(), 1)], seed, SEARCH_FAULTS);
        let plans = deck.map(|plan| Plan { bug: Some(bug.clone()), ..plan });
        let (since, mut end) = (Instant::now(), None);
        run.all(plans, |sum| {
            if !sum.violations.is_empty() || since.elapsed() > SEARCH_MAX {
                end.get_or_insert((since.elapsed(), sum.violations.clone()));
            }
            end.is_none()
        })?;
        let (took, violations) = end.expect("only this ends the search");
        eprintln!("{bug}: {} s: {}", took.as_secs(), violations.first().map_or("nothing", |it| it));
        if took > SEARCH_MAX {
            wrong.push(format!("{bug} was not found within {SEARCH_MAX:?}"));
        }
        let rules = violations.iter().filter_map(|it| Some(it.split_once(':')?.0.to_owned()));
        searches.push(Search { bug, seed, seconds: took.as_secs(), rules: rules.collect() });
    }
    Ok((Measured::Planted(searches), wrong))
}

/// Half of the time goes to the purchases, and half to the payments.
fn simulation(run: &Run, seconds: u64) -> Outcome {
    let (mut printed, mut wrong) = (Vec::new(), Vec::new());
    for course in [None, Some("--payments")] {
        let mut command = Command::new(run.program.with_file_name("simulation"));
        command.args(["--seconds", &seconds.div_ceil(2).to_string()]).args(course);
        let output = command.stderr(Stdio::inherit()).output();
        let output = output.map_err(|error| format!("the simulation can't be run: {error}"))?;
        wrong.extend((!output.status.success()).then(|| "the simulation has failed".to_owned()));
        printed.push(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Ok((Measured::Simulation(printed.join("\n")), wrong))
}

/// The commit that is checked out, if this is a repository.
fn commit() -> String {
    let output = Command::new("git").args(["rev-parse", "--short", "HEAD"]).output();
    let commit = output.ok().filter(|it| it.status.success()).map(|it| it.stdout);
    commit.map_or_else(|| "unknown".to_owned(), |it| String::from_utf8_lossy(&it).trim().to_owned())
}
