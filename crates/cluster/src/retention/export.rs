//! Writes instances as JSON lines: standing, variables and trace, in the form of the API.
//!
//! Each node has one file for each partition and day. After a crash or a change of leader an instance
//! may be written twice, but none is left out.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

use actors::ports::Clock;
use actors::request::Failure;
use engine::{Finished, Key, Standing};
use proto::json;
use raft_store::StateReader;

use crate::router::Router;
use reads::convert;
use reads::queries::unreadable;
use reads::trace::trace;

/// Bytes that are read at a time in the search for the last line end.
const BLOCK_BYTES: u64 = 4 * 1024;

/// Returns once the instances are on disk.
pub(super) fn write(
    router: &Router,
    reader: &StateReader,
    due: &[Finished],
) -> Result<(), Failure> {
    let now = jiff::Timestamp::from_millisecond(convert::millis(router.accounts.clock.now()));
    let day = now.unwrap_or_default().strftime("%F");
    let (folder, node) = (&router.config.retention.export, router.config.node.id);
    let path = folder.join(format!("{day}-node-{node}-partition-{}.jsonl", reader.partition()));
    let failed = |error: io::Error| {
        let hint = "nothing is removed until retention.export can be written";
        unreadable(format!("export to {}: {error}; {hint}", path.display()))
    };
    fs::create_dir_all(folder).map_err(failed)?;
    let mut file = open(&path).map_err(failed)?;
    for finished in due {
        if let Some(line) = line(router, reader, finished.instance)? {
            file.write_all(line.as_bytes()).map_err(failed)?;
        }
    }
    file.sync_all().and_then(|()| File::open(folder)?.sync_all()).map_err(failed)
}

/// The line of an instance. None if its removal has begun, because it was exported before that.
fn line(router: &Router, reader: &StateReader, key: Key) -> Result<Option<String>, Failure> {
    // In this order, a removal can't cut the history of an instance that is found.
    let facts = reader.history(key, 0, usize::MAX).map_err(unreadable)?;
    let Some(instance) = reader.instance(key).map_err(unreadable)?.filter(|it| it.has_started())
    else {
        return Ok(None);
    };
    let models = router.reads.models_of(reader, &instance)?;
    let facts = facts.into_iter().map(|row| (row.revision, row.at, row.event));
    let (entries, _) =
        trace(models.iter().map(|it| it.definition()), key, facts, 0, usize::MAX, usize::MAX);
    let entries: Vec<String> = entries.iter().map(|entry| json::value(entry).to_string()).collect();
    let standing =
        json::value(&convert::standing(Standing::of(&models[models.len() - 1], &instance)));
    let (variables, entries) = (convert::json::text(instance.variables()), entries.join(","));
    Ok(Some(format!(
        "{{\"standing\":{standing},\"variables\":{variables},\"trace\":[{entries}]}}\n"
    )))
}

/// Opens a file for further lines. Half a line that a crash left is cut off: its instance was not removed.
fn open(path: &Path) -> io::Result<File> {
    let file = OpenOptions::new().create(true).read(true).append(true).open(path)?;
    let mut end = file.metadata()?.len();
    while end > 0 {
        let mut block = vec![0; end.min(BLOCK_BYTES) as usize];
        end -= block.len() as u64;
        file.read_exact_at(&mut block, end)?;
        if let Some(at) = block.iter().rposition(|byte| *byte == b'\n') {
            end += at as u64 + 1;
            break;
        }
    }
    file.set_len(end)?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_a_line_is_cut_off_and_whole_lines_stay() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("lines");
        for (whole, half) in [("", 0), ("", 9), ("a\nb\n", 0), ("a\nb\n", 10_000)] {
            fs::write(&path, format!("{whole}{}", "x".repeat(half))).unwrap();
            open(&path).unwrap().write_all(b"c\n").unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), format!("{whole}c\n"));
        }
    }
}
