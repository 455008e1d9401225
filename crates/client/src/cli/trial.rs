//! `quorate try`: runs cases against files that are not deployed.

use std::path::PathBuf;

use clap::Args;
use proto::reflect::DynamicMessage;
use proto::{json, v1};
use serde_json::{Map, Value};

use crate::Client;
use crate::cli::arguments::{read_file, resource};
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
        request.resources.push(resource(file)?);
    }
    for file in &command.cases {
        let wrong = |why: String| Failure::Usage(format!("{}: {why}", file.display()));
        request.cases.extend(cases_in(&read_file(file)?).map_err(wrong)?);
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
fn cases_in(content: &[u8]) -> Result<Vec<v1::Case>, String> {
    let text = proto::text::decode(content).map_err(|it| it.to_string())?.text;
    let mut members: Map<String, Value> =
        serde_json::from_str(&text).map_err(|it| it.to_string())?;
    let given = members.remove("cases").filter(|_| members.is_empty());
    let Some(Value::Array(given)) = given else {
        return Err("write {\"cases\": [...]} and nothing else".to_owned());
    };
    if given.is_empty() {
        return Err("it has no cases".to_owned());
    }
    let mut cases = Vec::new();
    for (at, case) in given.into_iter().enumerate() {
        let read = request_with(case).map_err(|why| format!("case {}: {why}", at + 1))?;
        cases.extend(read.cases);
    }
    Ok(cases)
}

/// Reads one case as the server would.
fn request_with(case: Value) -> Result<v1::RunCasesRequest, String> {
    let mut message = DynamicMessage::new(proto::http::find("RunCases")?.input());
    json::fill(&mut message, Map::from_iter([("cases".to_owned(), Value::Array(vec![case]))]))?;
    message.transcode_to::<v1::RunCasesRequest>().map_err(|it| it.to_string())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_cases_may_begin_with_a_byte_order_mark() {
        let cases = cases_in("\u{feff}{\"cases\": [{\"name\": \"a\"}]}".as_bytes()).unwrap();
        assert_eq!(cases[0].name, "a");
    }

    #[test]
    fn a_malformed_case_is_told_by_its_number() {
        let why = cases_in(br#"{"cases": [{"name": "a"}, {"mane": "b"}]}"#).unwrap_err();
        assert!(why.starts_with("case 2: "), "{why}");
    }
}
