//! The flags that every command has. They may come before or after the command's own flags.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueEnum};

use crate::cli::arguments::duration;
use crate::cli::print::show;
use crate::cli::report::{Failure, report};
use crate::{Client, Credentials, Error, Options};

/// Flags of every command.
#[derive(Debug, Clone, Args)]
pub struct Flags {
    /// Address of a node; give the flag several times, or a list with commas, for every node
    #[arg(
        long,
        global = true,
        env = "QUORATE_ENDPOINT",
        value_delimiter = ',',
        default_value = "http://127.0.0.1:7400",
        help_heading = "Flags of every command"
    )]
    pub endpoint: Vec<String>,
    /// How the answer is printed; json is one document with stable field names
    #[arg(
        short,
        long,
        global = true,
        value_enum,
        default_value = "table",
        help_heading = "Flags of every command"
    )]
    pub output: OutputFormat,
    /// Print only this field of the json document, as plain text: names and positions separated by
    /// dots, such as standing.instance_key or definitions.0.key. `*` means every entry, one per line, and
    /// `#` the number of entries. Several paths, separated by commas, are printed next to each
    /// other, separated by tabs
    #[arg(long, global = true, value_name = "PATH", help_heading = "Flags of every command")]
    pub get: Option<String>,
    /// How long the command may take with all its retries, such as 500ms, 10s or 2m; a --wait comes on top
    /// [default: 10s; 60s for `cluster wait`]
    #[arg(
        long,
        global = true,
        value_parser = duration,
        hide_default_value = true,
        help_heading = "Flags of every command"
    )]
    pub timeout: Option<Duration>,
    /// The authority of the nodes, if the system does not know it. A token comes from QUORATE_TOKEN
    #[arg(
        long,
        global = true,
        env = "QUORATE_AUTHORITY",
        value_name = "FILE",
        help_heading = "Flags of every command"
    )]
    pub authority: Option<PathBuf>,
    /// A client certificate
    #[arg(
        long,
        global = true,
        env = "QUORATE_CERTIFICATE",
        value_name = "FILE",
        requires = "certificate_key",
        help_heading = "Flags of every command"
    )]
    pub certificate: Option<PathBuf>,
    /// Its private key
    #[arg(
        long,
        global = true,
        env = "QUORATE_CERTIFICATE_KEY",
        value_name = "FILE",
        requires = "certificate",
        help_heading = "Flags of every command"
    )]
    pub certificate_key: Option<PathBuf>,
}

/// How an answer is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// For people.
    Table,
    /// For programs.
    Json,
}

impl Flags {
    /// The client for these flags.
    ///
    /// # Errors
    /// As [`Client::connect`].
    pub async fn client(&self) -> Result<Client, Error> {
        Client::connect(self.endpoint.clone(), self.options()).await
    }

    /// Ends a command of another crate: prints its document or its text for people, or its error.
    pub fn finish(&self, outcome: Result<(serde_json::Value, String), Error>) -> ExitCode {
        let outcome = outcome.map_err(Failure::from);
        let shown = outcome.and_then(|(document, text)| show(self, &document, |_| text));
        shown.map_or_else(|failure| report(&failure, self), |()| ExitCode::SUCCESS)
    }

    /// Ends a command of another crate with an error of its own.
    pub fn fail(&self, code: &str, message: &str, exit: u8) -> ExitCode {
        super::report::say(self, code, message, exit)
    }

    /// The client options for these flags.
    pub(crate) fn options(&self) -> Options {
        let options = Options::default();
        let credentials = Credentials {
            // It has no flag, because other users of the machine can read flags.
            token: std::env::var("QUORATE_TOKEN")
                .ok()
                .filter(|it| !it.is_empty() && self.certificate.is_none()),
            password: None,
            authority: self.authority.clone(),
            certificate: self.certificate.clone().zip(self.certificate_key.clone()),
        };
        Options {
            credentials,
            call_timeout: self.timeout.unwrap_or(options.call_timeout),
            ..options
        }
    }
}
