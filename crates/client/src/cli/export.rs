//! `quorate instance export`: saves the instances of a definition as a spreadsheet.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use proto::{json, v1};

use crate::Client;
use crate::cli::flags::Flags;
use crate::cli::print::{show, talk};
use crate::cli::report::Failure;

/// Save the instances of a definition with their forms and approvers, as an Excel workbook or as CSV
#[derive(Args)]
pub(super) struct Export {
    /// Definition key
    definition: String,
    /// The file to write. Its ending says the kind: .xlsx or .csv
    file: PathBuf,
    /// The period, if it is a month such as 2027-03
    #[arg(long, conflicts_with_all = ["first_day", "last_day"])]
    month: Option<String>,
    /// The first day of the period, such as 2027-03-01
    #[arg(long, value_name = "DAY")]
    first_day: Option<String>,
    /// The last day of the period
    #[arg(long, value_name = "DAY")]
    last_day: Option<String>,
    /// Take the instances that finished in the period, instead of those that started in it
    #[arg(long)]
    by_end: bool,
    /// Only instances in this state, such as completed
    #[arg(long)]
    state: Option<String>,
    /// Time zone of the period and of all times, such as Asia/Shanghai; by default that of the calendar
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    /// Language of the headings and states: en or zh
    #[arg(long)]
    language: Option<String>,
    /// For CSV: write a line for each row of this table of the form
    #[arg(long, value_name = "NAME")]
    table: Option<String>,
}

pub(super) async fn run(it: Export, client: &Client, flags: &Flags) -> Result<(), Failure> {
    let ending = it.file.extension().map(|it| it.to_string_lossy().to_lowercase());
    let format = match ending.as_deref() {
        Some("xlsx") => v1::ExportFormat::Xlsx,
        Some("csv") => v1::ExportFormat::Csv,
        _ => return Err(Failure::Usage("the name of the file must end in .xlsx or .csv".into())),
    };
    let request = v1::ExportInstancesRequest {
        definition_key: it.definition,
        first_day: it.first_day.or(it.month.clone()),
        last_day: it.last_day.or(it.month),
        by_end: it.by_end,
        state: it.state,
        time_zone: it.time_zone,
        language: it.language,
        format: format.into(),
        table: it.table,
    };
    // The file gets its name only when it is whole.
    let folder = it.file.parent().unwrap_or(Path::new("."));
    let mut part =
        tempfile::NamedTempFile::new_in(folder).map_err(|why| unwritable(&it.file, why))?;
    let style = ProgressStyle::with_template("{bar:30} {pos} of {len} instances");
    let bar = ProgressBar::new(0).with_style(style.expect("the template is valid"));
    let made = client.export(request, |it| {
        bar.set_length(it.found.into());
        bar.set_position(it.written.into());
    });
    let made = made.await;
    bar.finish_and_clear();
    let (head, mut stream) = made?;
    while let Some(bytes) = stream.receive().await? {
        part.write_all(&bytes).map_err(|why| unwritable(&it.file, why))?;
    }
    part.as_file().sync_all().map_err(|why| unwritable(&it.file, why))?;
    part.persist(&it.file).map_err(|why| unwritable(&it.file, why.error))?;
    if head.hidden_cells > 0 {
        talk(&format!("notice: {} cell(s) are hidden from you", head.hidden_cells));
    }
    if head.cut_cells > 0 {
        talk(&format!(
            "notice: {} text(s) were too long for Excel; CSV has them whole",
            head.cut_cells
        ));
    }
    let (count, zone) = (head.instances, &head.time_zone);
    let said = format!("wrote {count} instance(s) to {}, with times in {zone}", it.file.display());
    show(flags, &json::value(&head), |_| said)
}

fn unwritable(file: &Path, why: std::io::Error) -> Failure {
    Failure::Usage(format!("{} can't be written: {why}", file.display()))
}
