//! The one reader of tables: separated text and workbooks become rows of texts below a header. It
//! does not know what the columns mean; its caller says which names it knows.

mod separated;
mod workbook;

use std::ops::Range;

pub(crate) use self::separated::read as of_text;
pub(crate) use self::workbook::read as of_workbook;
use super::Unreadable;

/// Most cells of a file that are not empty.
const CELLS_MAX: usize = 3_000_000;
/// Most bytes of all cells of a file.
const CELLS_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The header is among so many first rows that are not empty.
const HEAD_ROWS_MAX: usize = 50;

/// What a caller expects of a file.
#[derive(Clone, Copy)]
pub(crate) struct Expected {
    /// True for the name of a column that it knows.
    pub(crate) is_column: fn(&str) -> bool,
    /// Most rows below the headers.
    pub(crate) rows_max: usize,
}

/// The rows that are not empty. All cells share one text, so a table is hardly larger than its file.
#[derive(Debug, Default)]
pub(crate) struct Table {
    /// Name of the sheet. Text has none.
    pub(crate) sheet: Option<String>,
    text: String,
    cells: Vec<Stored>,
    rows: Vec<StoredRow>,
    /// Which row is the header, if there is one.
    header: Option<usize>,
}

#[derive(Debug)]
struct Stored {
    column: u16,
    flaw: Option<Flaw>,
    /// Where its text ends. It begins where the one before ends.
    end: u32,
}

#[derive(Debug)]
struct StoredRow {
    line: u32,
    width: Option<usize>,
    cells: Range<usize>,
}

/// Why a cell of a workbook has no text that a person typed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// It is a date or time.
    Date,
    /// It has a formula that was never calculated.
    NoResult,
}

/// A cell that is not empty.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cell<'a> {
    /// From 0.
    pub(crate) column: usize,
    /// It has no blanks around it.
    pub(crate) text: &'a str,
    pub(crate) flaw: Option<Flaw>,
}

/// A row that is not empty.
#[derive(Clone, Copy)]
pub(crate) struct Row<'a> {
    table: &'a Table,
    stored: &'a StoredRow,
}

impl<'a> Row<'a> {
    /// The line where it begins, or its number in the sheet.
    pub(crate) fn line(self) -> u32 {
        self.stored.line
    }

    /// Number of its cells, with the empty ones. None in a workbook, where no cell can slip.
    pub(crate) fn width(self) -> Option<usize> {
        self.stored.width
    }

    pub(crate) fn cells(self) -> impl Iterator<Item = Cell<'a>> {
        let Table { text, cells, .. } = self.table;
        self.stored.cells.clone().map(move |at| {
            let Stored { column, flaw, end } = cells[at];
            let start = at.checked_sub(1).map_or(0, |before| cells[before].end);
            Cell { column: column.into(), text: &text[start as usize..end as usize], flaw }
        })
    }
}

/// What a file may still bring.
struct Room {
    rows_max: usize,
    rows: usize,
    cells: usize,
    bytes: usize,
}

impl Room {
    fn of(Expected { rows_max, .. }: Expected) -> Self {
        Self { rows_max, rows: rows_max + HEAD_ROWS_MAX, cells: CELLS_MAX, bytes: CELLS_BYTES_MAX }
    }

    fn take_row(&mut self, line: u32) -> Result<(), Unreadable> {
        let rows_max = self.rows_max;
        self.rows = self.rows.checked_sub(1).ok_or_else(|| {
            let message = format!("the file has more than {rows_max} rows, the limit");
            Unreadable::at(line, "table-too-large", message)
        })?;
        Ok(())
    }

    fn take_cell(&mut self, line: u32, text: &str) -> Result<(), Unreadable> {
        let left = self.cells.checked_sub(1).zip(self.bytes.checked_sub(text.len()));
        (self.cells, self.bytes) = left.ok_or_else(|| {
            let message = format!(
                "the file has more than {CELLS_MAX} cells or {CELLS_BYTES_MAX} bytes of text; \
                 delete the columns that are not needed"
            );
            Unreadable::at(line, "table-too-large", message)
        })?;
        Ok(())
    }
}

impl Table {
    /// The row with the names of the columns. None if no row has a known name.
    pub(crate) fn header(&self) -> Option<Row<'_>> {
        self.header.map(|at| self.row(at))
    }

    /// The rows below the header, or all if there is none.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        (self.header.map_or(0, |at| at + 1)..self.rows.len()).map(|at| self.row(at))
    }

    fn row(&self, at: usize) -> Row<'_> {
        Row { table: self, stored: &self.rows[at] }
    }

    /// Adds a row, unless it is empty.
    fn push<'c>(
        &mut self,
        room: &mut Room,
        (line, width): (u32, Option<usize>),
        cells: impl Iterator<Item = Cell<'c>>,
    ) -> Result<(), Unreadable> {
        let first = self.cells.len();
        for Cell { column, text, flaw } in cells {
            let text = text.trim_matches(is_blank);
            if text.is_empty() && flaw.is_none() {
                continue;
            }
            room.take_cell(line, text)?;
            let column = u16::try_from(column).map_err(|_| {
                Unreadable::at(line, "row-too-wide", "the row has too many columns")
            })?;
            self.text.push_str(text);
            let end = u32::try_from(self.text.len()).expect("the room is smaller than that");
            self.cells.push(Stored { column, flaw, end });
        }
        if self.cells.len() > first {
            room.take_row(line)?;
            self.rows.push(StoredRow { line, width, cells: first..self.cells.len() });
        }
        Ok(())
    }

    /// Finds the header below any title, and returns how many of its names are known. It is the
    /// first row with two such names, else with one. Of a header in two rows, the fuller one counts.
    fn find_header(&mut self, expected: Expected) -> usize {
        let known = |at| self.row(at).cells().filter(|it| (expected.is_column)(it.text)).count();
        let counts = Vec::from_iter((0..self.rows.len().min(HEAD_ROWS_MAX)).map(known));
        let first = |count_min| counts.iter().position(|it| *it >= count_min);
        let fuller = |at: usize| at + usize::from(counts.get(at + 1) > Some(&counts[at]));
        self.header = first(2).or_else(|| first(1)).map(fuller);
        self.header.map_or(0, |at| counts[at])
    }
}

/// True for white space, and for the invisible signs that come with copied text.
fn is_blank(sign: char) -> bool {
    sign.is_whitespace()
        || matches!(sign, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{feff}')
        || matches!(sign, '\0' | '\u{1a}')
}
