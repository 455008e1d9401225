//! The reference of the codes. `codes.toml` has their texts. Statuses and repairs come from the
//! functions that the API and the client use.

use std::collections::{BTreeMap, BTreeSet};

use api::error::class_of;
use quorate_client::Repair;
use serde::Deserialize;

use super::{anchor, anchored, link, table};

const INTRODUCTION: &str = "# Errors

Codes are stable, so let your program read the code and never the message. A refusal that concerns an \
instance also says where that instance stands, so one reply is enough to correct your data.

- **gRPC** returns a status whose details hold an [`ErrorDetail`](api.md#type-errordetail).
- **REST** returns `application/problem+json` with the same fields. The message is in `detail`, and \
`type` is `urn:quorate:problem:` followed by the code.
- `retryable` means that the same request may succeed later. `correctable` means that the caller can \
adopt the engine's node, or move the engine to the caller's node.
- The **repair** says how [your system should react](../integrate/basics.md): *repeat* the request \
under the same request id, *adopt* the engine's state, *give up* because the work is done, or *ask* a \
person. The Rust client returns it from `Error::repair`.
";

/// The heading and introduction of each part. The anchor of a heading names its table in `codes.toml`.
const PARTS: [(&str, &str); 11] = [
    ("Refusals", "Nothing has changed."),
    ("No answer", "The cluster could not answer the request."),
    (
        "Incidents",
        "The process waits for a person. Incidents are in `standing.incidents`, and `quorate incident \
         list` finds those of all instances. Set the variables if necessary; `quorate incident resolve` \
         then tries the failed work again.",
    ),
    ("Warnings", "The command was carried out. Its reply lists these codes in `warnings`."),
    ("Decisions", "The `failures` of a [decision](../model/decisions.md) have these codes."),
    (
        "Findings",
        "Each finding of a deployment names a rule, whose id is never renamed or reused. A notice does \
         not prevent the deployment. [BPMN](bpmn.md) lists the rules for reading BPMN and DMN files; \
         the following ones are checked after that.",
    ),
    ("Import", "The results of [an import](../operate/export.md) have these codes and notices."),
    ("Command line", "The command line adds these codes to those of the server."),
    (
        "Exit codes",
        "These errors end the program, which prints and logs their code. It exits with 69 if something \
         that it needs is not available, with 70 after a failure that it must not survive, with 73 if \
         the data folder or backup cannot be used, and with 78 if the configuration is wrong. A node \
         that was asked to stop exits with 0.",
    ),
    ("Log", "A node logs these codes and keeps running."),
    ("Inside the cluster", "These codes never reach a client, and need no action."),
];

/// What `codes.toml` says of a code.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Explained {
    means: String,
    then: Option<String>,
    exit: Option<u8>,
}

fn explained() -> BTreeMap<String, BTreeMap<String, Explained>> {
    toml::from_str(include_str!("codes.toml")).expect("a test reads the file")
}

pub(crate) fn page() -> String {
    let contents = PARTS.map(|(heading, _)| link(heading, heading)).join(" · ");
    let mut page = format!("{INTRODUCTION}\n{contents}\n");
    let parts = explained();
    // A code of several parts gets its anchor in the first.
    let mut seen = BTreeSet::new();
    for (heading, about) in PARTS {
        let codes = &parts[&anchor(heading)];
        let is_of_api = ["Refusals", "No answer"].contains(&heading);
        let head: &[&str] = match codes.values().next() {
            _ if is_of_api => &["code", "status", "repair", "meaning", "what to do"],
            Some(Explained { exit: Some(_), .. }) => &["code", "exit", "meaning"],
            Some(Explained { then: Some(_), .. }) => &["code", "meaning", "what to do"],
            _ => &["code", "meaning"],
        };
        let rows = codes.iter().map(|(code, Explained { means, then, exit })| {
            let name = if seen.insert(code) { anchored(code) } else { format!("`{code}`") };
            let of_api = is_of_api.then(|| [status(code), repair(code).to_owned()]);
            let row = [name].into_iter().chain(of_api.into_iter().flatten());
            let row = row.chain(exit.map(|it| it.to_string())).chain([means.clone()]);
            row.chain(then.clone()).collect()
        });
        page += &format!("\n## {heading}\n\n{about}\n{}", table(head, rows));
    }
    page
}

/// The statuses of HTTP and gRPC.
fn status(code: &str) -> String {
    let class = class_of(code);
    let grpc = proto::http::name_of(&format!("{:?}", class.grpc)).to_uppercase();
    format!("{} {grpc}", class.http)
}

fn repair(code: &str) -> &'static str {
    match Repair::of(code) {
        Repair::Repeat => "repeat",
        Repair::Adopt => "adopt",
        Repair::GiveUp => "give up",
        Repair::Ask => "ask",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_table_is_a_part_and_its_rows_have_the_same_cells() {
        let parts = explained();
        let wanted = BTreeSet::from(PARTS.map(|(heading, _)| anchor(heading)));
        assert_eq!(BTreeSet::from_iter(parts.keys().cloned()), wanted);
        for (part, codes) in parts {
            let shapes = codes.values().map(|it| (it.then.is_some(), it.exit.is_some()));
            assert_eq!(BTreeSet::from_iter(shapes).len(), 1, "{part}");
        }
    }

    #[test]
    fn a_refusal_has_its_statuses_and_its_repair() {
        let page = page();
        for row in [
            "`NODE_MISMATCH` | 409 FAILED_PRECONDITION | adopt |",
            "`LEASE_LOST` | 409 FAILED_PRECONDITION | give up |",
            "`OVERLOADED` | 429 RESOURCE_EXHAUSTED | repeat |",
            "`TASK_NOT_FOUND` | 404 NOT_FOUND | ask |",
        ] {
            assert!(page.contains(row), "{row}");
        }
    }
}
