//! Writes docs/inside/fault-report.md. Each run is a line of a file beside it, so that runs add up.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write as _};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::faults::FAULTS;
use super::round::Tally;

/// The report stands between these two lines of the page.
const MARKS: [&str; 2] = ["<!-- report: written by make chaos -->\n", "<!-- end of the report -->"];
/// The file with the runs, in the folder of the page.
const RUNS: &str = "reliability-runs.jsonl";

/// One run.
#[derive(Debug, Serialize, Deserialize)]
pub struct Entry {
    /// The day on which it ended, in UTC.
    pub day: String,
    /// The commit that was checked out when it began.
    pub commit: String,
    /// How long it took.
    pub seconds: u64,
    /// What it found.
    pub result: Measured,
}

/// The result of a run.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Measured {
    /// Faults on servers without a planted bug.
    Faults {
        /// Seed of the first round. The others follow it.
        seed: u64,
        /// Number of clusters side by side.
        clusters: usize,
        /// The sum of its rounds.
        tally: Tally,
    },
    /// The search for planted bugs.
    Planted(Vec<Search>),
    /// What the simulation printed.
    Simulation(String),
}

/// The search for one planted bug.
#[derive(Debug, Serialize, Deserialize)]
pub struct Search {
    /// Name of the bug.
    pub bug: String,
    /// Seed of the first round.
    pub seed: u64,
    /// Time until the first violation, or until the search was given up.
    pub seconds: u64,
    /// The rules that were broken by then. None if the bug was not found.
    pub rules: BTreeSet<String>,
}

/// Adds a run, and writes the report of all runs into the page.
///
/// # Errors
/// If a file can't be read or written, or the page has no place for the report.
pub fn add(page: &Path, entry: &Entry) -> io::Result<()> {
    let runs = page.with_file_name(RUNS);
    let mut file = std::fs::File::options().create(true).append(true).open(&runs)?;
    writeln!(file, "{}", serde_json::to_string(entry)?)?;
    let entries = std::fs::read_to_string(runs)?;
    let entries: Vec<Entry> =
        entries.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let text = std::fs::read_to_string(page)?;
    let parts = text.split_once(MARKS[0]).zip(text.split_once(MARKS[1]));
    let ((before, _), (_, after)) =
        parts.ok_or(io::Error::other("it has no place for a report"))?;
    std::fs::write(page, [before, MARKS[0], &render(&entries), MARKS[1], after].concat())
}

/// The sum of all faults, the newest search for each bug, and the newest simulation.
#[must_use]
pub fn render(entries: &[Entry]) -> String {
    let (mut sum, mut searches, mut simulation) = (None, BTreeMap::new(), String::new());
    for entry in entries {
        match &entry.result {
            Measured::Faults { tally, .. } => sum.get_or_insert_with(Tally::default).add(tally),
            Measured::Planted(all) => searches.extend(all.iter().map(|it| (&it.bug, it))),
            Measured::Simulation(text) => simulation = format!("\n{}\n", text.trim()),
        }
    }
    let searches = searches.values().map(|Search { bug, seed, seconds, rules }| {
        let rules: Vec<String> = rules.iter().map(|rule| format!("`{rule}`")).collect();
        let rules = if rules.is_empty() { "**not found**".to_owned() } else { rules.join(", ") };
        format!("`{bug}` | {seconds} s | {rules} | {seed}")
    });
    let searches = table("planted bug | found after | by the rules | seed", searches);
    format!("{}{searches}{simulation}\n", sum.as_ref().map(sums).unwrap_or_default())
}

fn sums(sum: &Tally) -> String {
    let figures = [
        ("kills", sum.struck("kill")),
        ("power cuts", sum.struck("power-cut")),
        ("faults of all kinds", sum.struck("")),
        ("faults that were skipped", sum.skipped.values().sum()),
        ("rounds", sum.rounds),
        ("moves of partitions", sum.moves),
        ("partitions that were added", sum.added_partitions),
        ("acknowledged operations", sum.acknowledged.values().sum()),
        ("operations with an unknown outcome", sum.unknown),
        ("instances that were replayed", sum.instances),
        ("longest time to heal, in ms", sum.heal_ms_max as usize),
        ("violations: lost, doubled, reordered, stale, stuck or any other", sum.violations.len()),
    ];
    let faults = FAULTS.iter().map(|fault| {
        let [struck, skipped] = [&sum.faults, &sum.skipped].map(|it| it.get(fault.name));
        format!("`{}` | {} | {}", fault.name, struck.unwrap_or(&0), skipped.unwrap_or(&0))
    });
    let orders = sum.orders.iter().map(|(name, count)| format!("`{name}` | {count}"));
    let operations = sum.acknowledged.iter().map(|(name, count)| format!("`{name}` | {count}"));
    [
        table("all runs | count", figures.map(|(what, count)| format!("{what} | {count}"))),
        table("violation", sum.violations.iter().map(|it| it.replace('|', "/"))),
        table("fault | struck | skipped", faults),
        table("order during a fault | carried out", orders),
        table("operation | acknowledged", operations),
    ]
    .concat()
}

/// A table in Markdown, or nothing if it has no rows.
fn table(head: &str, rows: impl IntoIterator<Item = String>) -> String {
    let rows: Vec<String> = rows.into_iter().map(|row| format!("| {row} |\n")).collect();
    let rule = "---|".repeat(head.split('|').count());
    if rows.is_empty() {
        String::new()
    } else {
        format!("\n| {head} |\n|{rule}\n{}", rows.concat())
    }
}
