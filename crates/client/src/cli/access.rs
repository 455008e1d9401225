//! The commands that read a password, and the export of the audit.

use std::io::IsTerminal;

use clap::Args;
use proto::{json, v1};

use crate::Client;
use crate::cli::flags::Flags;
use crate::cli::print::{out, show, talk};
use crate::cli::report::Failure;

/// Sign in with a password from the terminal or standard input, and print a token for QUORATE_TOKEN
#[derive(Args)]
pub(super) struct SignIn {
    /// The local user
    user: String,
}

/// Set the password of a local user, from the terminal or standard input
#[derive(Args)]
pub(super) struct SetPassword {
    /// The person
    person: String,
    /// Read the old password first; needed to change one's own
    #[arg(long)]
    with_old: bool,
}

/// Print the audit as JSON lines, oldest first
#[derive(Args)]
pub(super) struct Audit {
    /// Number of the last entry that you have
    #[arg(long, default_value_t = 0)]
    after: u64,
}

fn ask(what: &str) -> Result<String, Failure> {
    let line = if std::io::stdin().is_terminal() {
        talk(&format!("{what}:"));
        Some(console::Term::stderr().read_secure_line())
    } else {
        std::io::stdin().lines().next()
    };
    // PowerShell puts a byte order mark before what it pipes.
    line.and_then(Result::ok)
        .map(|line| line.trim_start_matches('\u{feff}').to_owned())
        .ok_or_else(|| Failure::Usage(format!("the {what} is missing on standard input")))
}

pub(super) async fn sign_in(command: SignIn, flags: &Flags) -> Result<(), Failure> {
    let mut options = flags.options();
    options.credentials.password = Some((command.user, ask("password")?));
    let reply =
        Client::connect(flags.endpoint.clone(), options).await?.call(v1::SignInRequest {}).await?;
    show(flags, &json::value(&reply), |_| reply.secret.clone())
}

pub(super) async fn set_password(
    command: SetPassword,
    client: &Client,
    flags: &Flags,
) -> Result<(), Failure> {
    let old_password = command.with_old.then(|| ask("old password")).transpose()?;
    let reply = client
        .call(v1::SetPasswordRequest {
            person_id: command.person,
            password: ask("new password")?,
            old_password,
        })
        .await?;
    show(flags, &json::value(&reply), |_| "done".to_owned())
}

pub(super) async fn audit(Audit { mut after }: Audit, client: &Client) -> Result<(), Failure> {
    loop {
        let page = client.call(v1::ReadAuditRequest { after, page_size: 0 }).await?.entries;
        let Some(last) = page.last() else { return Ok(()) };
        after = last.number;
        page.iter().for_each(|it| out(&json::value(it).to_string()));
    }
}
