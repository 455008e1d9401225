//! Keeps the programs of release 65b7468 working: layers around today's API and command line.
//!
//! A layer only renames and adds. It runs behind the sign-in and before the API, so rights and
//! censoring hold as for every request. Where both releases give a request a meaning, today's wins,
//! unless the setting `earlier.release` or the header `quorate-release` chooses the old one.

mod grpc;
mod numbers;
mod rest;
mod body;
#[path = "../../included/absences.rs"]
mod absences;
mod command_line;
mod documents;
mod resolvers;

pub use command_line::CommandLine;
pub use resolvers::ask_resolvers;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use axum::extract::Request;
use axum::response::Response;
use cluster::config::EarlierRelease;
use futures::future::BoxFuture;
use proto::http;

/// Answers the requests of gRPC and REST.
type Api = Box<dyn Fn(Request) -> BoxFuture<'static, Response> + Send + Sync>;

/// The operations that have the same name in the metrics of both releases.
const SAME_OPERATIONS: &str = "claim_task unclaim_task complete_task complete_job fail_job \
    resolve_incident throw_error throw_escalation set_variables activate_ad_hoc complete_ad_hoc \
    activate_jobs deploy publish_message correlate_message broadcast_signal";

/// What is known of a caller before its request is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Caller {
    /// Nothing.
    Unknown,
    /// The setting says that it is old, unless its request shows otherwise.
    LikelyOld,
    /// It asks for the old meanings itself.
    Old,
}

/// The API with the ways of the old release beside today's.
pub fn around(api: Api, release: EarlierRelease) -> Api {
    if release == EarlierRelease::None {
        return api;
    }
    Box::new(move |request| {
        let headers = request.headers();
        // The console sends this header.
        let is_console = || headers.contains_key("x-requested-with");
        let caller = match headers.get("quorate-release") {
            Some(named) if named == EarlierRelease::FIRST => Caller::Old,
            Some(_) => return api(request),
            None if release == EarlierRelease::First && !is_console() => Caller::LikelyOld,
            None => Caller::Unknown,
        };
        match request.uri().path().starts_with("/quorate.v1.") {
            true => grpc::answer(&api, request, caller),
            false => rest::answer(&api, request, caller),
        }
    })
}

/// The label `operation` of a request in the metrics. Both names at once would count it twice.
#[must_use]
pub fn operation(release: EarlierRelease, name: &'static str) -> &'static str {
    static READS: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
        http::methods().filter(http::only_reads).map(|it| http::name_of(it.name())).collect()
    });
    match name {
        _ if release != EarlierRelease::First => name,
        "start_instance" | "create_process" => "start",
        "batch_complete" => "complete_task",
        "preview_route" => "ahead",
        "import_directory" | "remove_person" | "remove_department" | "set_absences" => {
            "change_directory"
        }
        _ if SAME_OPERATIONS.split_whitespace().any(|it| it == name) => name,
        _ if READS.contains(name) => "read",
        _ => "other",
    }
}

/// The setting in the environment, for a node that reads no other one from there.
#[must_use]
pub fn variables() -> Vec<(String, String)> {
    let value = std::env::var(EarlierRelease::VARIABLE).ok();
    Vec::from_iter(value.map(|it| (EarlierRelease::VARIABLE.to_owned(), it)))
}
