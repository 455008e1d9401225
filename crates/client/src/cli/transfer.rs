//! `quorate export` and `quorate import`: whole instances as JSON lines.

use std::fmt::Write as _;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use indicatif::{ProgressBar, ProgressStyle};
use proto::json;
use proto::v1::{self, ImportState};
use serde_json::{Value, json};

use crate::cli::flags::{Flags, OutputFormat};
use crate::cli::print::{escaped, json_line, out, show, talk, write_out};
use crate::cli::report::{Failure, say_finding};
use crate::{Client, ImportOptions, ImportSummary};

/// How long one request may take with its retries, unless `--timeout` says it. An election fits into it.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Without a terminal, progress is a line after each so many instances.
const PROGRESS_INSTANCES: u64 = 10_000;

/// Write instances with their past, and all definitions and people, as JSON lines
#[derive(Args)]
pub(super) struct Export {
    /// The file to write, or - for standard output. One that ends in .gz is compressed
    file: PathBuf,
    /// Only instances of this definition, with those that they have called
    #[arg(long, value_name = "KEY")]
    definition: Option<String>,
    /// Only this instance, with its callers and those that they have called
    #[arg(long, value_name = "KEY")]
    instance: Option<i64>,
    /// Only instances that run
    #[arg(long, conflicts_with = "finished")]
    running: bool,
    /// Only instances that have finished
    #[arg(long)]
    finished: bool,
    /// Leave out definitions and people
    #[arg(long)]
    instances_only: bool,
}

/// Take instances in from `quorate export` or from another engine, each once; it can be run again
#[derive(Args)]
pub(super) struct Import {
    /// The file of JSON lines, or - for standard input. It may be compressed with gzip
    file: PathBuf,
    /// Say for each instance what would happen or why it can't, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// The system that the instances come from, instead of the one that the file names
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    /// Run an old version on one that is deployed here, as in leave:3=1, or all of them, as in leave=1
    #[arg(long = "map", value_name = "KEY:OLD=HERE", value_parser = chosen_version)]
    versions: Vec<v1::ImportedVersion>,
    /// Requests in flight
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..=32))]
    parallel: u8,
}

fn chosen_version(text: &str) -> Result<v1::ImportedVersion, String> {
    let read = || {
        let (old, here) = text.rsplit_once('=')?;
        let numbered = old.rsplit_once(':').and_then(|it| Some((it.0, Some(it.1.parse().ok()?))));
        let (key, version) = numbered.unwrap_or((old, None));
        let version_here = Some(here.parse().ok().filter(|_| !key.is_empty())?);
        Some(v1::ImportedVersion { key: key.into(), version, version_here, ..Default::default() })
    };
    read().ok_or_else(|| "write KEY:OLD=HERE or KEY=HERE, with numbers of versions".to_owned())
}

async fn patient_client(flags: &Flags) -> Result<Client, Failure> {
    Ok(Flags { timeout: flags.timeout.or(Some(TIMEOUT)), ..flags.clone() }.client().await?)
}

/// Shows how far a command is: on a terminal all the time, and else now and then.
struct Progress(ProgressBar);

impl Progress {
    fn new() -> Self {
        let style = ProgressStyle::with_template("{spinner} {pos} instances, {per_sec}");
        Self(ProgressBar::no_length().with_style(style.expect("the template is valid")))
    }

    fn add(&self, count: u64) {
        let before = self.0.position();
        self.0.inc(count);
        if self.0.is_hidden() && before / PROGRESS_INSTANCES < (before + count) / PROGRESS_INSTANCES
        {
            talk(&format!("{} instances so far", before + count));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

pub(super) async fn export(it: Export, flags: &Flags) -> Result<(), Failure> {
    let request = v1::ExportLinesRequest {
        definition_key: it.definition,
        instance_key: it.instance,
        running: (it.running || it.finished).then_some(it.running),
        instances_only: it.instances_only,
        cursor: None,
    };
    let (client, file) = (patient_client(flags).await?, it.file);
    if file == Path::new("-") {
        let written = pages(&client, request, |page| {
            write_out(page);
            Ok(())
        });
        return written.await.map(drop);
    }
    let unwritable =
        |why: io::Error| Failure::Usage(format!("{} can't be written: {why}", file.display()));
    // The file gets its name only when it is whole.
    let folder = file.parent().unwrap_or(Path::new("."));
    let mut part = tempfile::NamedTempFile::new_in(folder).map_err(unwritable)?;
    let instances = if file.extension().is_some_and(|it| it.eq_ignore_ascii_case("gz")) {
        let mut packed = GzEncoder::new(&mut part, Compression::default());
        let count = pages(&client, request, |it| packed.write_all(it).map_err(unwritable)).await?;
        packed.finish().map(|_| count).map_err(unwritable)?
    } else {
        pages(&client, request, |it| part.write_all(it).map_err(unwritable)).await?
    };
    part.as_file().sync_all().map_err(unwritable)?;
    part.persist(&file).map_err(|why| unwritable(why.error))?;
    let said = format!("wrote {instances} instance(s) to {}, without uploads", file.display());
    show(flags, &json!({ "instances": instances }), |_| said)
}

/// Hands every page to `write`. Returns the number of instances.
async fn pages(
    client: &Client,
    mut request: v1::ExportLinesRequest,
    mut write: impl FnMut(&[u8]) -> Result<(), Failure>,
) -> Result<u64, Failure> {
    let progress = Progress::new();
    loop {
        let page = client.call(request.clone()).await?;
        let text: String = page.lines.iter().flat_map(|it| [it, "\n"]).collect();
        progress.0.suspend(|| write(text.as_bytes()))?;
        progress.add(page.instances.saturating_sub(progress.0.position()));
        for key in page.oversized_keys {
            talk(&format!("notice: the line of instance {key} is too long to be imported"));
        }
        request.cursor = page.next_cursor;
        if request.cursor.is_none() {
            return Ok(page.instances);
        }
    }
}

pub(super) async fn import(it: Import, flags: &Flags) -> Result<(), Failure> {
    let Import { file, dry_run, source, versions, parallel } = it;
    let unreadable = |why| Failure::Usage(format!("{} can't be read: {why}", file.display()));
    let lines: Box<dyn Read + Send> = match file == Path::new("-") {
        true => Box::new(io::stdin()),
        false => Box::new(std::fs::File::open(&file).map_err(|it| unreadable(it.to_string()))?),
    };
    let client = patient_client(flags).await?;
    check_chosen(&client, &versions).await?;
    let options = ImportOptions { dry_run, source, versions, requests_max: parallel.into() };
    let progress = Progress::new();
    let each = |result: &v1::ImportResult| {
        progress.add(u64::from(result.r#type == "instance"));
        if flags.get.is_none() {
            progress.0.suspend(|| print(result, dry_run, flags));
        }
    };
    let done = Box::pin(client.import(lines, &options, each)).await;
    drop(progress);
    match done {
        Ok(summary) => conclude(&summary, dry_run, flags),
        Err(error) => Err(match error.message.strip_prefix(crate::import::UNREAD) {
            Some(why) => unreadable(why.to_owned()),
            None => {
                if error.kind == crate::ErrorKind::Unavailable
                    && flags.output == OutputFormat::Table
                {
                    talk("the import has stopped; the same command goes on with it");
                }
                error.into()
            }
        }),
    }
}

/// Refuses a `--map` to what is not deployed. A mistyped key would else leave instances on another version.
async fn check_chosen(client: &Client, versions: &[v1::ImportedVersion]) -> Result<(), Failure> {
    // The keys of decisions and forms have a prefix.
    for it in versions.iter().filter(|it| !it.key.contains(':')) {
        let which = Some(v1::get_definition_request::Which::DefinitionKey(it.key.clone()));
        let request = v1::GetDefinitionRequest { which, version: it.version_here, freshness: None };
        // Whoever imports need not have the right to read definitions.
        if let Err(error) = client.call(request).await
            && error.kind == crate::ErrorKind::NotFound
        {
            return Err(error.into());
        }
    }
    Ok(())
}

fn conclude(summary: &ImportSummary, dry_run: bool, flags: &Flags) -> Result<(), Failure> {
    let ImportSummary { imported, unchanged, changed, refused, other_lines_refused, complete } =
        *summary;
    let mut document = json!(summary);
    (document["type"], document["dry_run"]) = ("summary".into(), dry_run.into());
    let done = if dry_run { "would be imported" } else { "imported" };
    match flags.output {
        OutputFormat::Json if flags.get.is_none() => out(&json_line(&document)),
        _ => show(flags, &document, |_| {
            format!(
                "{imported} {done}, {unchanged} unchanged, {changed} changed, {refused} refused"
            )
        })?,
    }
    let left = changed + refused + other_lines_refused;
    match (complete, left) {
        (true, 0) => Ok(()),
        (true, _) => Err(Failure::Refused(format!("{left} line(s) were not taken in"))),
        (false, _) => Err(Failure::Incomplete),
    }
}

fn print(result: &v1::ImportResult, dry_run: bool, flags: &Flags) {
    if flags.output == OutputFormat::Json {
        return out(&json_line(&json::value(result)));
    }
    let v1::ImportResult { line, r#type, id, .. } = result;
    let named = id.as_ref().map(|id| format!(" {id}")).unwrap_or_default();
    let mut said = vec![format!("line {line}, {type}{named}: {}", fate(result, dry_run))];
    said.extend(result.notices.iter().map(|v1::ImportNotice { code, node, message }| {
        format!("  notice {code}{}: {message}", at(node.as_deref()))
    }));
    out(&Vec::from_iter(said.iter().map(|it| escaped(it, &[]))).join("\n"));
    result.findings.iter().for_each(say_finding);
}

fn at(node: Option<&str>) -> String {
    node.map(|node| format!(" at {node}")).unwrap_or_default()
}

/// What became of a line, in words.
fn fate(result: &v1::ImportResult, dry_run: bool) -> String {
    let why = || format!("{}{}: {}", result.code(), at(result.node.as_deref()), result.message());
    let mut said = match result.state() {
        ImportState::Imported if dry_run => "would be imported",
        ImportState::Imported => "imported",
        ImportState::Unchanged => "is here already",
        ImportState::Changed => return format!("changed, {}", why()),
        ImportState::Refused | ImportState::Unspecified => return format!("refused, {}", why()),
    }
    .to_owned();
    let mut add = |text: String| said.push_str(&text);
    result.instance_key.into_iter().for_each(|key| add(format!(" as {key}")));
    for it in &result.versions {
        add(format!("; {} version {} is version {} here", it.key, it.version(), it.version_here()));
    }
    result.outcome.iter().for_each(|class| add(format!("; finished, {class}")));
    if !result.waits.is_empty() {
        add(format!("; waits {}", Vec::from_iter(result.waits.iter().map(wait)).join(", ")));
    }
    said
}

fn wait(it: &v1::ImportWait) -> String {
    let groups = it.groups.iter().map(|group| format!("group {group}"));
    let people = Vec::from_iter(it.users.iter().cloned().chain(groups)).join(" or ");
    let mut what = if people.is_empty() { it.kind.clone() } else { people };
    let due = it.due_at_ms.and_then(|_| json::value(it)["due_at"].as_str().map(str::to_owned));
    for detail in it.name.iter().chain(&due) {
        write!(what, " {detail}").expect("a text takes every write");
    }
    format!("at {} ({what})", it.node)
}

/// The answer to `instance find`.
pub(super) fn found(reply: &Value) -> String {
    crate::cli::print::table(&reply["instances"], "instance_key as instance, source, id")
}
