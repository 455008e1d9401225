//! Tables in `.xlsx` files. The library keeps texts and styles in memory and has no limits, so all
//! parts are measured before it sees them.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Cursor, Read};

use calamine::{DataRef, Reader, SheetType, SheetVisible, Style, Xlsx, XlsxError};

use super::{Cell, Expected, Flaw, Room, Table};
use crate::input::archive::damaged;
use crate::input::{Archive, Unreadable};

/// Most bytes of an unpacked workbook.
const UNPACKED_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Most bytes and tags of the texts that the cells share.
const TEXTS_MAX: (usize, usize) = (32 * 1024 * 1024, 3_000_000);
/// Most bytes and tags of the styles, and of each part that lists the others.
const SMALL_PART_MAX: (usize, usize) = (16 * 1024 * 1024, 200_000);
/// Most sheets that are not hidden.
const SHEETS_MAX: usize = 32;
/// Most cells of a row that are not empty.
const COLUMNS_MAX: usize = 256;
/// Most ranges of merged cells.
const MERGED_MAX: usize = 200_000;
/// Most bytes of a tag with the text behind it.
const PIECE_BYTES_MAX: u64 = 256 * 1024;
/// Spreadsheets keep 15 digits, so a number from here on has lost some.
const EXACT_BELOW: f64 = 1e15;

type Book<'a> = Xlsx<Cursor<&'a [u8]>>;

/// Reads every sheet that is not hidden.
pub(crate) fn read(
    mut archive: Archive<'_>,
    bytes: &[u8],
    expected: Expected,
) -> Result<Vec<Table>, Unreadable> {
    let mut survey = Survey { room: Room::of(expected), bytes: 0, merged: 0, has_formulas: false };
    for (number, name) in archive.names().iter().enumerate() {
        survey.part(name, archive.reader(number, name)?)?;
    }
    let mut book: Book<'_> = Xlsx::new(Cursor::new(bytes)).map_err(broken)?;
    let sheets = book.sheets_metadata().iter();
    let shown =
        sheets.filter(|it| it.visible == SheetVisible::Visible && it.typ == SheetType::WorkSheet);
    let names = Vec::from_iter(shown.map(|it| it.name.clone()));
    if names.len() > SHEETS_MAX {
        let message = format!("the workbook has more than {SHEETS_MAX} sheets; delete some");
        return Err(Unreadable::whole("sheets-too-many", message));
    }
    let (mut room, mut tables) = (Room::of(expected), Vec::new());
    for name in names {
        let extras = Extras::of(&mut book, &name, &survey).map_err(broken)?;
        let mut table = sheet(&mut book, &name, extras, &mut room)?;
        table.find_header(expected);
        tables.push(Table { sheet: Some(name), ..table });
    }
    Ok(tables)
}

fn broken(error: XlsxError) -> Unreadable {
    Unreadable::whole(
        "file-damaged",
        format!("the Excel workbook can't be read ({error}); save it again, or as CSV"),
    )
}

/// What the parts of a workbook hold, without keeping any of it.
struct Survey {
    room: Room,
    bytes: usize,
    merged: usize,
    has_formulas: bool,
}

impl Survey {
    fn part(&mut self, name: &str, content: impl Read) -> Result<(), Unreadable> {
        let small = name.to_ascii_lowercase();
        let is_small = ["styles.xml", "workbook.xml", ".rels"].iter().any(|it| small.ends_with(it));
        let (bytes_max, tags_max) = match small.ends_with("sharedstrings.xml") {
            true => TEXTS_MAX,
            false if is_small => SMALL_PART_MAX,
            false => (UNPACKED_BYTES_MAX, usize::MAX),
        };
        let (mut content, mut piece) = (BufReader::new(content), Vec::new());
        let (mut bytes, mut tags, mut is_new_row) = (0, 0, false);
        loop {
            piece.clear();
            let read = content.by_ref().take(PIECE_BYTES_MAX).read_until(b'<', &mut piece);
            let count = read.map_err(|error| damaged(name, &error))?;
            if count == 0 {
                return Ok(());
            }
            (bytes, tags, self.bytes) = (bytes + count, tags + 1, self.bytes + count);
            match tag(&piece) {
                b"row" => is_new_row = true,
                b"v" | b"is" if std::mem::take(&mut is_new_row) => self.room.take_row(1)?,
                b"f" => self.has_formulas = true,
                b"mergeCell" => self.merged += 1,
                _ => {}
            }
            let is_endless = count as u64 == PIECE_BYTES_MAX && small.ends_with(".xml");
            if is_endless
                || bytes > bytes_max
                || tags > tags_max
                || self.bytes > UNPACKED_BYTES_MAX
                || self.merged > MERGED_MAX
            {
                let message =
                    "the workbook is too large when it is unpacked; save the sheet as CSV";
                return Err(Unreadable::whole("workbook-too-large", message));
            }
        }
    }
}

/// The name of the tag that a piece opens, without its prefix. Empty if it closes one.
fn tag(piece: &[u8]) -> &[u8] {
    let (mut start, mut end) = (0, 0);
    while let Some(byte @ (b':' | b'A'..=b'Z' | b'a'..=b'z')) = piece.get(end) {
        end += 1;
        if *byte == b':' {
            start = end;
        }
    }
    &piece[start..end]
}

/// What the cells of a sheet do not say themselves. Each takes a pass of its own.
#[derive(Default)]
struct Extras {
    /// The last row of merged cells, by the row and column of the first cell.
    merged: BTreeMap<(u32, u32), u32>,
    /// Row and column of the formulas without a result, in order.
    unsolved: Vec<(u32, u32)>,
}

impl Extras {
    fn of(book: &mut Book<'_>, name: &str, survey: &Survey) -> Result<Self, XlsxError> {
        let mut extras = Self::default();
        if survey.merged > 0 {
            let ranges = book.merge_cells_by_sheet_name(name)?;
            extras.merged.extend(ranges.iter().map(|it| (it.start, it.end.0)));
        }
        if survey.has_formulas {
            let mut cells = book.worksheet_cells_reader(name)?;
            while let Some(cell) = cells.next_cell_with_formula()? {
                if cell.formula.is_some() && cell.value == DataRef::Empty {
                    extras.unsolved.push(cell.pos);
                }
            }
            extras.unsolved.sort_unstable();
        }
        Ok(extras)
    }
}

/// A cell of the row that is being read.
struct Held {
    text: String,
    flaw: Option<Flaw>,
    /// It also stands in the rows down to this one.
    last_row: u32,
}

fn sheet(
    book: &mut Book<'_>,
    name: &str,
    Extras { merged, unsolved }: Extras,
    room: &mut Room,
) -> Result<Table, Unreadable> {
    let mut cells = book.worksheet_cells_reader(name).map_err(broken)?;
    let (mut table, mut held, mut row) = (Table::default(), BTreeMap::<u32, Held>::new(), None);
    loop {
        let next = cells.next_cell_with_style_id().map_err(broken)?;
        let place = next.as_ref().map(|(cell, _)| cell.get_position());
        let is_unsolved = place.is_some_and(|it| unsolved.binary_search(&it).is_ok());
        if next.as_ref().is_some_and(|it| *it.0.get_value() == DataRef::Empty) && !is_unsolved {
            continue;
        }
        if let Some(done) = row.filter(|it| Some(*it) != place.map(|it| it.0)) {
            let all = held.iter().map(|(column, it)| Cell {
                column: *column as usize,
                text: &it.text,
                flaw: it.flaw,
            });
            table.push(room, (u32::saturating_add(done, 1), None), all)?;
            held.retain(|_, it| place.is_some_and(|(row, _)| done < row && row <= it.last_row));
        }
        let (Some((cell, style)), Some(place)) = (next, place) else { return Ok(table) };
        let (text, flaw) = match is_unsolved {
            true => (String::new(), Some(Flaw::NoResult)),
            false => text_of(cell.get_value(), cells.styles().get(style)),
        };
        // A row is held until it ends, and many cells can share one long text.
        if held.len() >= COLUMNS_MAX {
            let message = format!("the row has more than {COLUMNS_MAX} cells");
            return Err(Unreadable::at(place.0.saturating_add(1), "row-too-wide", message));
        }
        let last_row = merged.get(&place).copied().unwrap_or(place.0);
        held.insert(place.1, Held { text, flaw, last_row });
        row = Some(place.0);
    }
}

/// A value as the spreadsheet shows it.
fn text_of(value: &DataRef<'_>, style: Option<&Style>) -> (String, Option<Flaw>) {
    let text = match value {
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::String(text) => text.clone(),
        DataRef::Bool(it) => it.to_string(),
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) if number.abs() >= EXACT_BELOW => {
            format!("{number:.5E}").replace('E', "E+")
        }
        DataRef::Float(number) => {
            // The format `00000` gives an id its leading zeros.
            let format = style.and_then(|it| it.number_format.as_ref()).map(|it| &it.format_code);
            let zeros = format.filter(|it| it.len() < 32 && it.bytes().all(|it| it == b'0'));
            format!("{number:0width$}", width = zeros.map_or(0, String::len))
        }
        DataRef::Error(error) => error.to_string(),
        DataRef::DateTime(_) | DataRef::DateTimeIso(_) | DataRef::DurationIso(_) => {
            return (String::new(), Some(Flaw::Date));
        }
        DataRef::Empty => String::new(),
    };
    (text, None)
}
