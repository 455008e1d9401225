//! Tables as text. The separator is the one that gives the header the most known names.

use std::io::Read;

use proto::text::line_ends;

use super::{Cell, Expected, Room, Table};
use crate::input::{Unreadable, is_web_page};

/// Of two that are equally good, the first counts.
const SEPARATORS: [u8; 4] = *b",;\t|";
/// The header begins within so many bytes.
const HEAD_BYTES: usize = 32 * 1024;
/// Most bytes of a row.
const ROW_BYTES_MAX: u64 = 256 * 1024;

/// Reads a text. If it has no header, the table has only its first rows.
pub(crate) fn read(text: &str, expected: Expected) -> Result<Table, Unreadable> {
    if is_web_page(text) || text.trim_start().starts_with("<?xml") {
        let message = "the file is a web page or XML, whatever its name says; if a spreadsheet \
            opens it, save it there as .xlsx or CSV";
        return Err(Unreadable::whole("file-is-web-page", message));
    }
    let head = &text[..text.floor_char_boundary(HEAD_BYTES)];
    let mut best: Option<(usize, u8, Table)> = None;
    for separator in SEPARATORS {
        let mut table = rows(head, separator, expected, u32::MAX)?;
        let known = table.find_header(expected);
        if best.as_ref().is_none_or(|it| known > it.0) {
            best = Some((known, separator, table));
        }
    }
    let (_, separator, start) = best.expect("there are separators");
    match start.header() {
        Some(header) => {
            Ok(Table { header: start.header, ..rows(text, separator, expected, header.line())? })
        }
        None => Ok(start),
    }
}

/// All rows. Above the line `strict_from` are titles, whose quotes do not matter.
fn rows(
    text: &str,
    separator: u8,
    expected: Expected,
    strict_from: u32,
) -> Result<Table, Unreadable> {
    let bytes = text.as_bytes();
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(separator)
        .from_reader(bytes.take(ROW_BYTES_MAX));
    let (mut table, mut room) = (Table::default(), Room::of(expected));
    let (mut record, mut start, mut line) = (csv::ByteRecord::new(), 0, 1);
    let broken = |line, error: csv::Error| Unreadable::at(line, "file-damaged", error.to_string());
    while reader.read_byte_record(&mut record).map_err(|error| broken(line, error))? {
        let end = usize::try_from(reader.position().byte()).expect("the text is in memory");
        // The reader stops between CR and LF, and passes over empty lines.
        let end = end + usize::from(bytes[end - 1..].starts_with(b"\r\n"));
        let empty = bytes[start..end].iter().take_while(|it| b"\r\n".contains(it)).count();
        let raw = &bytes[start + empty..end];
        line += line_ends(&bytes[start..start + empty]);
        if reader.get_ref().limit() == 0 {
            let message = format!("the row has over {ROW_BYTES_MAX} bytes; is a quote not closed?");
            return Err(Unreadable::at(line, "quote-open", message));
        }
        if let Some(cell) = badly_quoted(raw, &record).filter(|_| line >= strict_from) {
            let message = format!(
                "the quote that opens cell {} is not closed at its end; a quote inside a cell is \
                 written twice",
                cell + 1
            );
            return Err(Unreadable::at(line, "quote-open", message));
        }
        let cells = record.iter().enumerate().map(|(column, field)| {
            let text = str::from_utf8(field).expect("the text was cut at ASCII signs");
            Cell { column, text: unwrapped(text), flaw: None }
        });
        table.push(&mut room, (line, Some(record.len())), cells)?;
        (start, line) = (end, line + line_ends(raw));
        reader.get_mut().set_limit(ROW_BYTES_MAX);
    }
    if reader.get_ref().limit() == 0 {
        let message = format!("over {ROW_BYTES_MAX} bytes of empty lines follow; delete them");
        return Err(Unreadable::at(line, "empty-lines", message));
    }
    Ok(table)
}

/// The first cell that begins with a quote and does not end with one. The library takes such a
/// cell as it comes, even if that swallows all rows below.
fn badly_quoted(mut raw: &[u8], record: &csv::ByteRecord) -> Option<usize> {
    for (at, field) in record.iter().enumerate() {
        let mut length = field.len();
        if raw.starts_with(b"\"") {
            length += 2 + field.iter().filter(|it| **it == b'"').count();
            if raw.get(length - 1) != Some(&b'"') {
                return Some(at);
            }
        }
        raw = raw.get(length + 1..).unwrap_or_default();
    }
    None
}

/// A cell without what keeps a spreadsheet from changing it, as in `="007"` and `'007`, and without
/// quotes behind a blank.
fn unwrapped(cell: &str) -> &str {
    let quoted = cell.strip_prefix("=\"").or_else(|| cell.strip_prefix(" \""));
    let is_digits = |it: &&str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_digit());
    let inner = quoted.and_then(|it| it.strip_suffix('"')).filter(|it| !it.contains('"'));
    inner.or_else(|| cell.strip_prefix('\'').filter(is_digits)).unwrap_or(cell)
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXPECTED: Expected = Expected { is_column: |it| it == "id" || it == "name", rows_max: 9 };

    #[test]
    fn rows_keep_their_lines_with_every_separator_and_line_end() {
        let text = "\"All\" staff, 2027\n\nid;name\nann; Ann \n\n;\n\"b;ob\";\"Bob \"\"B\"\"\nB.\"\n=\"007\";";
        for (separator, end) in [(";", "\n"), (",", "\r\n"), ("\t", "\r"), ("|", "\n")] {
            let written = |text: &str| text.replace(';', separator).replace('\n', end);
            let table = read(&written(text), EXPECTED).unwrap();
            let rows = table.rows().map(|row| {
                format!(
                    "{} {}",
                    row.line(),
                    Vec::from_iter(row.cells().map(|it| it.text)).join("+")
                )
            });
            let right = ["4 ann+Ann", "7 b;ob+Bob \"B\"\nB.", "9 007"].map(written);
            assert_eq!(Vec::from_iter(rows), right);
        }
    }

    #[test]
    fn broken_quotes_and_too_much_are_told_with_their_line() {
        let line = |text: &str| read(text, EXPECTED).unwrap_err().line;
        assert_eq!(line("id\n\"b\n\nc\n"), 2);
        assert_eq!(line("id,name\r\na,\r\n\"b\"c,d"), 3);
        assert_eq!(line(&format!("id\n{}", ",".repeat(300_000))), 2);
        assert_eq!(line(&format!("id\n{}", "a\n".repeat(100))), 60);
    }
}
