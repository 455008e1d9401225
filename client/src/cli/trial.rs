//! `quorate try`: runs cases against files that are not deployed.

use std::path::{Path, PathBuf};

use clap::Args;
use proto::reflect::DynamicMessage;
use proto::{json, v1};

use crate::Client;
use crate::cli::arguments::read_file;
use crate::cli::flags::Flags;
use crate::cli::print::{show, with_progress};
use crate::cli::report::Failure;

/// Run cases against BPMN and DMN files, without deploying them; fail if a case does not hold
#[derive(Args)]
pub(super) struct Try {
    /// The file of the process, and files that it needs; the rest comes from what is deployed
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// A JSON file with cases, as the designer exports it; may be given several times
    #[arg(long = "case", value_name = "FILE", required = true)]
    cases: Vec<PathBuf>,
    /// Id of the process; the first one of the files if not given
    #[arg(long, value_name = "KEY")]
    definition: Option<String>,
}

pub(super) async fn run(command: Try, client: &Client, flags: &Flags) -> Result<(), Failure> {
    let mut request =
        v1::RunCasesRequest { definition_key: command.definition, ..Default::default() };
    for file in &command.files {
        request
            .resources
            .push(v1::Resource { name: file.display().to_string(), content: read_file(file)? });
    }
    for file in &command.cases {
        request.cases.extend(cases_in(file)?);
    }
    let count = request.cases.len();
    let reply = with_progress(format!("trying {count} case(s)"), client.call(request)).await?;
    show(flags, &json::value(&reply), |_| {
        reply.results.iter().map(text).collect::<Vec<_>>().join("\n")
    })?;
    match reply.results.iter().filter(|it| !it.holds).count() {
        0 => Ok(()),
        failed => Err(Failure::Refused(format!("{failed} of {count} case(s) failed"))),
    }
}

/// The cases of a file. One without cases is refused, because it could never fail.
fn cases_in(file: &Path) -> Result<Vec<v1::Case>, Failure> {
    let wrong = |why: String| Failure::Usage(format!("{}: {why}", file.display()));
    let members: serde_json::Map<String, serde_json::Value> =
        serde_json::from_slice(&read_file(file)?).map_err(|it| wrong(it.to_string()))?;
    if members.keys().any(|name| name != "cases") {
        return Err(wrong("write {\"cases\": [...]} and nothing else".to_owned()));
    }
    let described = proto::http::find("RunCases").map_err(wrong)?;
    let mut message = DynamicMessage::new(described.input());
    json::fill(&mut message, members).map_err(wrong)?;
    let read: v1::RunCasesRequest = message.transcode_to().map_err(|it| wrong(it.to_string()))?;
    if read.cases.is_empty() {
        return Err(wrong("it has no cases".to_owned()));
    }
    Ok(read.cases)
}

/// One line for a case, and one below it for each failure and warning.
fn text(result: &v1::CaseResult) -> String {
    let verdict = if result.holds { "holds" } else { "FAILS" };
    let outcome = result.outcome.as_ref().map(|it| format!(" (ends as {})", it.code));
    let head = format!("{verdict}  {}{}", result.name, outcome.unwrap_or_default());
    let failures = result.failures.iter().map(|it| format!("       {}", it.message));
    let warnings = result.warnings.iter().map(|it| format!("       warning: {}", it.message));
    [head].into_iter().chain(failures).chain(warnings).collect::<Vec<_>>().join("\n")
}
