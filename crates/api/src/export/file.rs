//! Writes the lines of an export to the disk, as a workbook or as CSV.

use std::fs::File;
use std::io::{BufWriter, Seek, Write};
use std::path::Path;

use cluster::disk::Disk;
use jiff::civil::{DateTime, Time, date};
use proto::v1::{self, ExportFormat};
use reads::queries::Exported;
use rust_xlsxwriter::{Format, Workbook, Worksheet, XlsxError};

use super::WORKBOOK;
use super::cell::Cell;
use super::layout::Layout;
use super::{too_much, unwritten};
use crate::error::{Answered, ApiError};

/// Most bytes of an export before it is compressed.
const EXPORT_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;
/// About so many bytes of markup stand around the value of a cell.
const CELL_BYTES: u64 = 48;
/// Most lines of a sheet in Excel, with the headings.
const SHEET_LINES_MAX: u32 = 1_048_576;
/// Most UTF-16 units of a cell in Excel.
const CELL_UNITS_MAX: usize = 32_767;
/// Most characters that the name of a sheet takes from a label. Excel allows 31 units.
const NAME_CHARS_MAX: usize = 24;
const HIDDEN: [&str; 2] = ["(hidden)", "（无权查看）"];

/// A file while it is written.
pub(super) struct Writer {
    layout: Layout,
    out: Out,
}

struct Out {
    target: Target,
    /// What stands in a hidden cell.
    hidden: &'static str,
    /// The counts so far.
    head: v1::ExportHead,
    bytes: u64,
}

enum Target {
    Csv(Box<csv::Writer<File>>),
    Book(Box<Book>),
}

/// A workbook that keeps its lines on the disk.
struct Book {
    sheets: Workbook,
    /// Lines of each sheet so far.
    lines: Vec<u32>,
    file: File,
    formats: Formats,
}

struct Formats {
    text: Format,
    money: Format,
    day: Format,
    moment: Format,
}

/// Refuses to go on if the file and its copy might take the room that the node keeps free.
pub(super) fn check_room(disk: &Disk, writer: &Writer) -> Answered<()> {
    let needed = disk.free_bytes_min().saturating_add(writer.out.bytes);
    if disk.space().is_some_and(|it| it.free_bytes < needed) {
        let message =
            "the node's disk has no room for this export; choose a shorter period, or make room";
        return Err(ApiError::new("DISK_FULL", message));
    }
    Ok(())
}

impl Writer {
    /// Begins a file in a folder, with the headings.
    pub(super) fn new(layout: Layout, folder: &Path) -> Answered<Self> {
        let mut file = tempfile::tempfile_in(folder).map_err(unwritten)?;
        let (target, table, ending, media_type) = match layout.asked.format {
            ExportFormat::Xlsx => {
                let book = Book::new(&layout, folder, file).map_err(unwritten)?;
                (Target::Book(Box::new(book)), None, "xlsx", WORKBOOK)
            }
            ExportFormat::Csv => {
                // Without this mark, Excel reads the file in the code page of the machine.
                file.write_all("\u{feff}".as_bytes()).map_err(unwritten)?;
                let mut csv =
                    csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(file);
                let headings = layout.headings(&layout.sheets[0]).into_iter();
                csv.write_record(headings.map(|it| Cell::Text(it).in_csv("")))
                    .map_err(unwritten)?;
                let table = layout.sheets[0].table.as_ref().map(|it| &*it.label);
                (Target::Csv(Box::new(csv)), table, "csv", "text/csv; charset=utf-8")
            }
        };
        let head = v1::ExportHead {
            name: layout.asked.file_name(table, ending),
            media_type: media_type.to_owned(),
            time_zone: layout.asked.zone.iana_name().unwrap_or("UTC").to_owned(),
            ..Default::default()
        };
        Ok(Self { out: Out { target, hidden: layout.say(HIDDEN), head, bytes: 0 }, layout })
    }

    pub(super) fn add(&mut self, instances: &[Exported]) -> Answered<()> {
        for instance in instances {
            self.layout.lines(instance, |sheet, cells| self.out.write(sheet, cells))?;
            self.out.head.instances += 1;
        }
        Ok(())
    }

    /// The whole file, to be read from its beginning.
    pub(super) fn finish(self) -> Answered<(v1::ExportHead, File)> {
        let mut file = match self.out.target {
            Target::Csv(csv) => csv.into_inner().map_err(unwritten)?,
            Target::Book(book) => book.finish().map_err(unwritten)?,
        };
        let size = file.metadata().map_err(unwritten)?.len();
        file.rewind().map_err(unwritten)?;
        Ok((v1::ExportHead { size, ..self.out.head }, file))
    }
}

impl Out {
    fn write(&mut self, sheet: usize, mut cells: Vec<Cell>) -> Answered<()> {
        for cell in &mut cells {
            self.bytes += CELL_BYTES;
            self.head.hidden_cells += u32::from(*cell == Cell::Hidden);
            if let Cell::Text(text) = cell {
                self.head.cut_cells +=
                    u32::from(matches!(self.target, Target::Book(_)) && cut(text));
                self.bytes += text.len() as u64;
            }
        }
        if self.bytes > EXPORT_BYTES_MAX {
            return Err(too_much(&format!("{EXPORT_BYTES_MAX} bytes")));
        }
        match &mut self.target {
            Target::Csv(csv) => csv
                .write_record(cells.into_iter().map(|it| it.in_csv(self.hidden)))
                .map_err(unwritten),
            Target::Book(book) if book.lines[sheet] == SHEET_LINES_MAX => {
                Err(too_much(&format!("the {SHEET_LINES_MAX} lines that a sheet takes")))
            }
            Target::Book(book) => book.write(sheet, cells, self.hidden).map_err(unwritten),
        }
    }
}

impl Book {
    fn new(layout: &Layout, folder: &Path, file: File) -> Result<Self, XlsxError> {
        let (mut sheets, mut names) = (Workbook::new(), Vec::new());
        let bold = Format::new().set_bold();
        sheets.set_tempdir(folder)?;
        for sheet in &layout.sheets {
            let label = sheet.table.as_ref().map_or(layout.asked.process(), |it| &it.label);
            let page = sheets.add_worksheet_with_constant_memory()?;
            page.set_name(sheet_name(label, &mut names))?.set_freeze_panes(1, 1)?;
            for (mut heading, column) in layout.headings(sheet).into_iter().zip(0..) {
                cut(&mut heading);
                page.set_column_width(column, 20)?;
                page.write_string_with_format(0, column, heading, &bold)?;
            }
        }
        let format = |code| Format::new().set_num_format(code);
        let formats = Formats {
            // So it also stays text when somebody edits the cell.
            text: format("@"),
            money: format("#,##0.00"),
            day: format("yyyy-mm-dd"),
            moment: format("yyyy-mm-dd hh:mm:ss"),
        };
        Ok(Self { sheets, lines: vec![1; layout.sheets.len()], file, formats })
    }

    fn write(&mut self, sheet: usize, cells: Vec<Cell>, hidden: &str) -> Result<(), XlsxError> {
        let (page, line) = (self.sheets.worksheet_from_index(sheet)?, self.lines[sheet]);
        self.lines[sheet] += 1;
        let mut cells = cells.into_iter().zip(0..);
        cells.try_for_each(|(cell, column)| self.formats.write(page, (line, column), cell, hidden))
    }

    fn finish(mut self) -> Result<File, XlsxError> {
        let mut out = BufWriter::new(&self.file);
        self.sheets.save_to_writer(&mut out)?;
        out.flush()?;
        drop(out);
        Ok(self.file)
    }
}

impl Formats {
    fn write(
        &self,
        page: &mut Worksheet,
        (line, column): (u32, u16),
        cell: Cell,
        hidden: &str,
    ) -> Result<(), XlsxError> {
        let number = |digits: String| digits.parse::<f64>().expect("they are the digits of JSON");
        let written = match cell {
            Cell::Empty => return Ok(()),
            Cell::Hidden => page.write_string(line, column, hidden),
            Cell::Text(text) => page.write_string_with_format(line, column, text, &self.text),
            Cell::Number(digits) => page.write_number(line, column, number(digits)),
            Cell::Money(digits) => {
                page.write_number_with_format(line, column, number(digits), &self.money)
            }
            Cell::Day(day) => page.write_number_with_format(
                line,
                column,
                serial(day.to_datetime(Time::MIN)),
                &self.day,
            ),
            Cell::Moment(at) => {
                page.write_number_with_format(line, column, serial(at), &self.moment)
            }
        };
        written.map(drop)
    }
}

/// A time as Excel counts it, in days.
fn serial(at: DateTime) -> f64 {
    at.duration_since(date(1899, 12, 30).to_datetime(Time::MIN)).as_secs_f64() / 86_400.0
}

/// Cuts a text that is too long for a cell. True if it was.
fn cut(text: &mut String) -> bool {
    let is_long = text.len() > CELL_UNITS_MAX && text.encode_utf16().count() > CELL_UNITS_MAX;
    if is_long {
        let mut units = 0;
        text.retain(|it| {
            units += it.len_utf16();
            units < CELL_UNITS_MAX
        });
        text.push('…');
    }
    is_long
}

/// A name that Excel takes for a sheet, and that is not `taken` yet.
fn sheet_name(label: &str, taken: &mut Vec<String>) -> String {
    let allowed = |it: &char| it.len_utf16() == 1 && !it.is_control() && !r"[]:*?/\'".contains(*it);
    let bare = String::from_iter(label.chars().filter(allowed).take(NAME_CHARS_MAX));
    let mut name = bare.trim().to_owned();
    let mut numbers = taken.len() + 1..;
    // Excel keeps the name History for itself.
    while ["", "history"].contains(&&*name.to_lowercase()) || taken.contains(&name.to_lowercase()) {
        name = format!("{bare} ({})", numbers.next().unwrap_or_default()).trim().to_owned();
    }
    taken.push(name.to_lowercase());
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_label_gives_a_sheet_a_name_of_its_own() {
        let (mut taken, long) = (Vec::new(), "明".repeat(40));
        let names = ["Items", "items", "'a/b'", "History", "[]", &long]
            .map(|it| sheet_name(it, &mut taken));
        assert_eq!(names, ["Items", "items (2)", "ab", "History (4)", "(5)", &"明".repeat(24)]);
    }

    #[test]
    fn a_text_is_cut_to_the_units_of_a_cell() {
        let (mut fits, mut long) = ("明".repeat(CELL_UNITS_MAX), "😀".repeat(CELL_UNITS_MAX));
        assert_eq!([cut(&mut fits), cut(&mut long)], [false, true]);
        assert_eq!(long.encode_utf16().count(), CELL_UNITS_MAX);
    }
}
