//! The command line. `table.rs` has one row for each command that is a method of the API; its flags
//! come from the `.proto` files. `special_commands.rs` has the commands that need more than one call.
//!
//! Data goes to standard output, and messages to standard error. This module must never decide
//! anything: a command makes one or a few calls of [`Client`] and prints the answers.

mod arguments;
mod access;
mod app;
mod cluster;
mod storage;
mod export;
mod fields;
mod files;
mod flags;
mod special_commands;
mod report;
mod print;
mod record;
mod rules;
mod proof;
mod table;
mod transfer;
mod trial;
mod views;

use std::process::ExitCode;

use clap::{ArgMatches, Args as _, FromArgMatches, Subcommand};

pub use flags::{Flags, OutputFormat};
pub use print::escaped;

use crate::Client;
use report::Failure;
use special_commands::{SPECIAL, Special};
use table::{Entry, TABLE};

/// Text at the end of every help page.
const AFTER_HELP: &str = "\
Exit codes: 0 done, 1 refused or failed, 2 wrong usage, 3 not found, 4 in conflict with the state \
of the instance, 5 cluster not available.
Standard output is data, standard error is talk. Colours are off if NO_COLOR is set.";

/// First words of all commands, in the order of the help. The text describes a first word that has
/// several commands.
const FIRST: [(&str, &str); 43] = [
    ("deploy", ""),
    ("try", ""),
    ("prove", ""),
    ("clock", "Skip time on a node of `quorate dev`"),
    ("definition", "Read what was deployed, and switch it off or on"),
    ("start", "Start an instance, which runs to its first waiting nodes"),
    ("instance", "Read instances, and end, stop, move or open them again"),
    ("task", "Work with the tasks of people"),
    ("list", "Read what waits for people, what they did, started and got"),
    ("feed", ""),
    ("file", "Store and get the files of forms and comments"),
    ("preference", "Keep what the console remembers for a person"),
    ("draft", "Look at the drafts of processes, and publish them"),
    ("job", "Work with jobs, as a worker does"),
    ("incident", "Find and mend incidents"),
    ("order", "Follow orders for many instances"),
    ("dispatch", "Find and mend calls to handlers and services"),
    ("endpoint", "Look at the endpoints of a node, and try them"),
    ("activity", "Throw errors, set variables, and work with ad-hoc sub-processes"),
    ("message", "Publish and correlate messages"),
    ("signal", "Broadcast signals"),
    ("decision", "Read and evaluate decisions"),
    ("directory", "Keep people and departments, and who is away"),
    ("handover", ""),
    ("whoami", ""),
    ("sign-in", ""),
    ("sign-out", ""),
    ("token", "Make and revoke the tokens of systems"),
    ("role", "Give rights to groups and people"),
    ("rule", "Keep the rules of the company, and waive a rule"),
    ("user", "Keep the passwords of local users"),
    ("app", "Set up the apps at Feishu, DingTalk and WeCom"),
    ("audit", ""),
    ("record", "Get the signed record of a finished request, and the key that checks it"),
    ("verify", ""),
    ("person", "Hand out and erase the data of a person"),
    ("hold", "Forbid to erase the data of a person"),
    (
        "cluster",
        "Look at nodes and partitions; add, remove, replace and drain nodes; add partitions",
    ),
    ("tenant", "Create and remove tenants while the cluster runs"),
    ("storage", ""),
    ("export", ""),
    ("import", ""),
    ("call", ""),
];

/// A command with its arguments.
#[derive(Debug, Clone)]
pub struct Command {
    flags: Flags,
    deed: Deed,
    matches: ArgMatches,
}

#[derive(Debug, Clone)]
enum Deed {
    /// One method of the API.
    Method(&'static Entry),
    /// A command that needs more than one call.
    Special(&'static Special),
}

impl Subcommand for Command {
    fn augment_subcommands(command: clap::Command) -> clap::Command {
        // Only the command that is called gets its flags. Those of all would cost more than the call.
        command.subcommands(FIRST.map(|(first, about)| match about {
            "" => with_flags(clap::Command::new(first)),
            _ => clap::Command::new(first).about(about).defer(with_flags),
        }))
    }

    fn augment_subcommands_for_update(command: clap::Command) -> clap::Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        FIRST.iter().any(|(first, _)| *first == name)
    }
}

/// Adds the flags to a command, or the commands to a first word that has several.
fn with_flags(outer: clap::Command) -> clap::Command {
    let is_of_it = |words: &str| words.split(' ').next() == Some(outer.get_name());
    let special = SPECIAL.iter().filter(|it| is_of_it(it.words)).map(|it| {
        let name = it.words.rsplit(' ').next().unwrap_or_default();
        (it.augment)(clap::Command::new(name))
    });
    let rows = TABLE.iter().filter(|entry| is_of_it(entry.words)).map(fields::command);
    let mut inner: Vec<clap::Command> = special.chain(rows).collect();
    let command = match inner.pop_if(|only| only.get_name() == outer.get_name()) {
        Some(only) => only,
        None => outer.subcommand_required(true).subcommands(inner),
    };
    let about = command.get_about().cloned().unwrap_or_default();
    // The flags have a description too, which would replace that of the command.
    Flags::augment_args(command).about(about).after_help(AFTER_HELP)
}

impl FromArgMatches for Command {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let missing = || clap::Error::new(clap::error::ErrorKind::MissingSubcommand);
        let (first, outer) = matches.subcommand().ok_or_else(missing)?;
        let (words, inner) = match outer.subcommand() {
            Some((second, inner)) => (format!("{first} {second}"), inner),
            None => (first.to_owned(), outer),
        };
        let method = TABLE.iter().find(|entry| entry.words == words).map(Deed::Method);
        let special = || SPECIAL.iter().find(|it| it.words == words).map(Deed::Special);
        let deed = method.or_else(special).ok_or_else(missing)?;
        Ok(Self { flags: Flags::from_arg_matches(outer)?, deed, matches: inner.clone() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Runs a command and prints the result. The help explains the exit codes.
pub async fn run(command: Command) -> ExitCode {
    match Box::pin(carry_out(&command)).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => report::report(&failure, &command.flags),
    }
}

async fn carry_out(Command { flags, deed, matches }: &Command) -> Result<(), Failure> {
    // The settings for a cluster must not be in the way of a command that needs none.
    if matches!(deed, Deed::Special(it) if it.words == "verify") {
        return record::verify(&special_commands::read(matches), flags);
    }
    let client = flags.client().await?;
    match deed {
        Deed::Method(entry) => {
            let request = fields::request(entry, matches, &[])?;
            let members_wait =
                request.get("wait_ms").filter(|_| entry.words.starts_with("cluster "));
            let awaits_members = members_wait.is_some_and(|ms| *ms != 0 && *ms != "0");
            if members_wait.is_some() {
                // The change would be tried for as long as it may take, also at a wrong address.
                client.call(proto::v1::GetStatusRequest {}).await?;
            }
            let reply = Box::pin(answer(&client, entry, matches, request)).await?;
            print::say_notices(&reply);
            print::say_more(flags, &reply);
            let document = if entry.part.is_empty() { &reply } else { &reply[entry.part] };
            let shown = print::show(flags, document, entry.view);
            // Nobody should repeat a command because of how its answer was printed.
            shown.map_err(|failure| match failure {
                Failure::Field(message) if fields::changes(entry) => {
                    Failure::Field(format!("the command was carried out. {message}"))
                }
                other => other,
            })?;
            // A script that stops the old node next would take a voter away.
            if awaits_members && cluster::is_changing(&reply) {
                return Err(Failure::NotReady("the change has not ended yet; stop no node".into()));
            }
            if reply["settled"] == false {
                return Err(Failure::NotReady("not all that is due has happened".into()));
            }
            if let Some(message) = app::failure(entry.method, &reply) {
                return Err(Failure::Refused(message));
            }
            match reply["order"]["refused"]
                .as_u64()
                .filter(|_| fields::changes(entry) && reply["order"]["id"].is_string())
            {
                Some(count @ 1..) if entry.method != "CancelOrder" => {
                    Err(Failure::Refused(format!("{count} item(s) of the order were refused")))
                }
                _ => Ok(()),
            }
        }
        Deed::Special(special) => (special.run)(matches, &client, flags).await,
    }
}

/// The answer to a command. `-v order=12345` is a number, and only the server knows whether the form
/// wants a text. If it objects to the type, it has done nothing, and gets what was typed as a text.
async fn answer(
    client: &Client,
    entry: &table::Entry,
    matches: &ArgMatches,
    request: serde_json::Map<String, serde_json::Value>,
) -> Result<serde_json::Value, Failure> {
    let first = pages(client, entry.method, request.clone()).await;
    let problems = match &first {
        Err(Failure::Call(error)) => proto::json::value(&*error.detail)["problems"].take(),
        Ok(reply) if !fields::changes(entry) => reply["problems"].clone(),
        _ => return first,
    };
    let mistyped = problems.as_array().into_iter().flatten().filter(|it| it["rule"] == "type");
    let names = Vec::from_iter(mistyped.filter_map(|it| it["field"].as_str().map(str::to_owned)));
    if names.is_empty() {
        return first;
    }
    let second = fields::request(entry, matches, &names)?;
    if second == request { first } else { pages(client, entry.method, second).await }
}

/// The answer to a request. A page of a list may have fewer entries than requested though there are
/// more. Then the next pages are added.
async fn pages(
    client: &Client,
    method: &str,
    mut request: serde_json::Map<String, serde_json::Value>,
) -> Result<serde_json::Value, Failure> {
    let wanted = request.get("page_size").and_then(serde_json::Value::as_u64);
    let mut all = client.call_json(method, request.clone().into()).await?;
    while let Some(wanted) = wanted
        && let Some(cursor) = all["next_cursor"].as_str()
    {
        let count = |(name, value): (&String, &serde_json::Value)| match value.as_array() {
            Some(rows) if name != "positions" => rows.len() as u64,
            _ => 0,
        };
        let found: u64 = all.as_object().into_iter().flatten().map(count).sum();
        if found >= wanted {
            break;
        }
        request.insert("cursor".into(), cursor.into());
        request.insert("page_size".into(), (wanted - found).into());
        let mut next = client.call_json(method, request.clone().into()).await?;
        for (name, value) in all.as_object_mut().into_iter().flatten() {
            match (value, next[name].take()) {
                (serde_json::Value::Array(rows), serde_json::Value::Array(more))
                    if name != "positions" =>
                {
                    rows.extend(more);
                }
                (value, newer) => *value = newer,
            }
        }
    }
    Ok(all)
}
