//! `quorate file`: stores a file, and gets one.

use std::path::PathBuf;

use clap::Args;
use proto::{json, v1};

use crate::Client;
use crate::cli::arguments::read_file;
use crate::cli::flags::{Flags, OutputFormat};
use crate::cli::print::{show, with_progress, write_out};
use crate::cli::report::Failure;

/// Store a file of at most 15 MiB, and print the reference that names it
#[derive(Args)]
pub(super) struct Put {
    /// The file
    file: PathBuf,
}

/// Write a stored file to standard output
#[derive(Args)]
pub(super) struct Get {
    /// Its digest or its reference
    digest: String,
    /// An instance in which you see the file; not needed if you have stored it
    #[arg(long, value_name = "KEY")]
    instance: Option<i64>,
}

pub(super) async fn put(Put { file }: Put, client: &Client, flags: &Flags) -> Result<(), Failure> {
    let call = client.call(v1::PutFileRequest { content: read_file(&file)? });
    let reply = with_progress(format!("storing {}", file.display()), call).await?;
    show(flags, &json::value(&reply), |_| reply.reference.clone())
}

pub(super) async fn get(command: Get, client: &Client, flags: &Flags) -> Result<(), Failure> {
    if flags.get.is_some() || flags.output == OutputFormat::Json {
        let message = "the file is printed byte for byte, without --get and --output json";
        return Err(Failure::Usage(message.into()));
    }
    let digest = command.digest.trim_start_matches("file:").to_owned();
    let request = v1::GetFileRequest { digest, instance_key: command.instance, name: None };
    write_out(&client.call(request).await?.content);
    Ok(())
}
