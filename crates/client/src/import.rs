//! Imports a file of JSON lines. It is sent in parts, so the memory does not grow with its instances.

mod parts;

use std::io::{Read, Write as _};

use flate2::Compression;
use flate2::write::GzEncoder;
use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use proto::v1::{self, ImportState};
use serde::Serialize;

use self::parts::{Kind, Part};
use crate::{Client, Error};

/// Most bytes of the compressed files and people that a dry run sends with each part.
const EARLIER_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Start of the message if the lines could not be read to their end.
pub(crate) const UNREAD: &str = "read the lines: ";

/// How to import.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ImportOptions {
    /// Says what would happen, and changes nothing.
    pub dry_run: bool,
    /// Replaces the source that the header names.
    pub source: Option<String>,
    /// Versions here that are chosen for old ones. No file is deployed for those.
    pub versions: Vec<v1::ImportedVersion>,
    /// Most requests in flight.
    pub requests_max: usize,
}

impl Default for ImportOptions {
    fn default() -> Self {
        Self { dry_run: false, source: None, versions: Vec::new(), requests_max: 4 }
    }
}

/// What became of the instances of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ImportSummary {
    /// Those that were taken in, or would be.
    pub imported: u64,
    /// Those that were here already.
    pub unchanged: u64,
    /// Those that were imported before with another content.
    pub changed: u64,
    /// Those that were refused.
    pub refused: u64,
    /// Refused lines of other types, and those that could not be read.
    pub other_lines_refused: u64,
    /// False if an end line is missing, or names another number of instances.
    pub complete: bool,
}

/// An import under way.
struct Run<'a, F> {
    options: &'a ImportOptions,
    each: F,
    /// What every request says.
    shared: v1::ImportLinesRequest,
    summary: ImportSummary,
    /// Instance lines since the last header. None behind an end line.
    counted: Option<u64>,
}

impl Client {
    /// Imports the lines of `quorate export`, or of another system. They may be compressed with gzip.
    /// `each` gets the result of every line but header and end, in their order. After any failure,
    /// the same lines may be imported again.
    ///
    /// # Errors
    /// As [`Client::call`], and `INVALID_ARGUMENT` if the lines can't be read. A line that is refused
    /// is no error.
    pub async fn import(
        &self,
        lines: impl Read + Send + 'static,
        options: &ImportOptions,
        each: impl FnMut(&v1::ImportResult),
    ) -> Result<ImportSummary, Error> {
        let mut parts = parts::of(lines, options.dry_run);
        let summary = ImportSummary { complete: true, ..ImportSummary::default() };
        let mut run = Run { options, each, shared: beginning(options), summary, counted: None };
        let (mut under_way, mut is_empty) = (FuturesOrdered::new(), true);
        let unread = loop {
            let next = tokio::select! {
                biased;
                Some(reply) = under_way.next() => {
                    run.note(reply?);
                    continue;
                }
                next = parts.recv(), if under_way.len() < options.requests_max.max(1) => next,
            };
            let part = match next {
                Some(Ok(part)) => part,
                Some(Err(why)) => break Some(why),
                None => break is_empty.then(|| "it is empty".to_owned()),
            };
            is_empty = false;
            if part.kind == Kind::Instances {
                under_way.push_back(self.call(run.request(part)));
                continue;
            }
            // What follows rests on it.
            while let Some(reply) = under_way.next().await {
                run.note(reply?);
            }
            run.alone(self, part).await?;
        };
        while let Some(reply) = under_way.next().await {
            run.note(reply?);
        }
        run.summary.complete &= run.counted.is_none();
        unread.map_or(Ok(run.summary), |why| Err(Error::invalid(format!("{UNREAD}{why}"))))
    }
}

fn beginning(options: &ImportOptions) -> v1::ImportLinesRequest {
    let (source, versions) = (options.source.clone(), options.versions.clone());
    v1::ImportLinesRequest { source, versions, dry_run: options.dry_run, ..Default::default() }
}

impl<F: FnMut(&v1::ImportResult)> Run<'_, F> {
    fn request(&self, part: Part) -> v1::ImportLinesRequest {
        let Part { content, lines_before, .. } = part;
        v1::ImportLinesRequest { content, lines_before, ..self.shared.clone() }
    }

    /// Sends a part while no other is under way.
    async fn alone(&mut self, client: &Client, part: Part) -> Result<(), Error> {
        match part.kind {
            Kind::TooLong => {
                self.note_result(&parts::too_long(&part));
                return Ok(());
            }
            Kind::Header => {
                self.summary.complete &= self.counted.replace(0).is_none();
                self.shared = beginning(self.options);
            }
            Kind::Basis | Kind::Instances | Kind::Other => {}
        }
        let is_kept = self.options.dry_run && part.kind == Kind::Basis;
        let packed = is_kept.then(|| packed(&part.content)).transpose();
        let packed = packed.map_err(|error| Error::invalid(error.to_string()))?;
        self.note(client.call(self.request(part)).await?);
        self.shared.earlier.extend(packed.into_iter().flatten());
        if self.shared.earlier.len() > EARLIER_BYTES_MAX {
            return Err(Error::invalid(
                "the files and people are too many for a dry run; import these first, and try the \
                 instances without them",
            ));
        }
        Ok(())
    }

    fn note(&mut self, reply: v1::ImportLinesReply) {
        self.shared.source = Some(reply.source);
        for result in reply.results {
            self.note_result(&result);
            self.shared.versions.extend(result.versions);
        }
        if let Some(announced) = reply.announced {
            self.summary.complete &= self.counted.take().unwrap_or(0) == announced;
        }
    }

    fn note_result(&mut self, result: &v1::ImportResult) {
        let (summary, is_instance) = (&mut self.summary, result.r#type == "instance");
        *self.counted.get_or_insert(0) += u64::from(is_instance);
        match (result.state(), is_instance) {
            (ImportState::Imported, true) => summary.imported += 1,
            (ImportState::Unchanged, true) => summary.unchanged += 1,
            (ImportState::Changed, true) => summary.changed += 1,
            (_, true) => summary.refused += 1,
            (state, false) => {
                summary.other_lines_refused += u64::from(state == ImportState::Refused)
            }
        }
        (self.each)(result);
    }
}

fn packed(content: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(content)?;
    encoder.finish()
}
