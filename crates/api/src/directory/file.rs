//! Files of people and departments: JSON, tables, or one of them in a ZIP archive. Every entry is
//! checked, so that one answer lists all errors with their lines.

use std::collections::HashMap;

use actors::request::Finding;
use engine::{DEPARTMENTS_MAX, DirectoryEdit, EntryProblem, PEOPLE_MAX};
use engine::{problems_of_department, problems_of_person};
use proto::text::{self, NoText};
use proto::v1::{self, DirectoryFormat as Format};

use super::columns::{Column, is_column};
use super::notice::{self, Notice};
use super::{FINDINGS_MAX, department_of, finding, json, person_of, staff};
use crate::input::table::{self, Expected};
use crate::input::{Archive, Packed, Unreadable, shown};

/// Most bytes of a file in an archive.
const UNPACKED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Most notices about one file.
const NOTICES_MAX: usize = 50;
/// What a table of people and departments is like.
const STAFF: Expected = Expected { is_column, rows_max: PEOPLE_MAX + DEPARTMENTS_MAX };

/// The request that a file contains.
#[derive(Debug, Default)]
pub(crate) struct Asked {
    /// The change.
    pub(crate) edit: DirectoryEdit,
    /// User and groups of the person who asks, if the file names them.
    pub(crate) operator: Option<(String, Vec<String>)>,
    /// How the file was understood, where its writer may have meant something else.
    pub(crate) notices: Vec<Notice>,
    /// Set for a table, which may use names instead of ids.
    pub(crate) origin: Option<Origin>,
}

/// Where the entries of an edit stand in their file.
#[derive(Debug, Default)]
pub(crate) struct Origin {
    /// What findings call the file, or each of its sheets.
    pub(super) resources: Vec<String>,
    pub(super) people: Vec<Place>,
    pub(super) departments: Vec<Place>,
    /// The columns that the people lack, and those that the departments lack.
    pub(super) missing: [Vec<Column>; 2],
    /// True if a name that no department has makes one, as a path does.
    pub(crate) adds_departments: bool,
}

/// One of `Origin::resources`, and a line.
pub(super) type Place = (usize, u32);

/// Reads a file. Its content says what it is; `format` decides only if that fits both.
///
/// # Errors
/// Every finding, at most [`FINDINGS_MAX`]. One more finding says if there are more.
pub(crate) fn read(resource: &str, content: &[u8], format: Format) -> Result<Asked, Vec<Finding>> {
    let mut entries = Entries::default();
    entries.origin.resources.push(resource.to_owned());
    if let Err(Unreadable { line, problem }) = entries.packed(content, format) {
        entries.wrong(None, line, problem);
    }
    let Entries { mut asked, origin, is_table, mut findings, .. } = entries;
    if findings.is_empty() {
        asked.origin = is_table.then_some(origin);
        return Ok(asked);
    }
    if findings.len() > FINDINGS_MAX {
        findings.truncate(FINDINGS_MAX);
        let message = "there are more problems, which are not listed; mend these first";
        findings.push(finding(resource, None, 1, EntryProblem::new("more", &[], message)));
    }
    Err(findings)
}

/// The entries read so far.
#[derive(Default)]
pub(super) struct Entries {
    pub(super) asked: Asked,
    pub(super) origin: Origin,
    is_table: bool,
    /// The line of every id so far: of people, and of departments.
    seen: [HashMap<String, u32>; 2],
    findings: Vec<Finding>,
}

impl Entries {
    /// Reads a file that may be in an archive.
    fn packed(&mut self, content: &[u8], format: Format) -> Result<(), Unreadable> {
        let Some(mut archive) = Archive::open(content)?.filter(|it| it.kind() == Packed::Files)
        else {
            return self.file(content, format);
        };
        let [(number, name)] = &archive.files()[..] else {
            let message = "the file is a ZIP archive, but not of one file; unpack it, and import \
                each file by itself";
            return Err(Unreadable::whole("archive-of-several", message));
        };
        let content = archive.unpack((*number, name), UNPACKED_BYTES_MAX)?;
        if content.len() > UNPACKED_BYTES_MAX {
            let message = format!("{} has more than {UNPACKED_BYTES_MAX} bytes", shown(name));
            return Err(Unreadable::whole("table-too-large", message + "; split it"));
        }
        self.file(&content, Format::Csv)
    }

    fn file(&mut self, content: &[u8], format: Format) -> Result<(), Unreadable> {
        let other = |kind| {
            let message = format!("the file is {kind}; save it as .xlsx, or as CSV");
            Unreadable::whole("file-is-no-table", message)
        };
        if let Some(archive) = Archive::open(content)? {
            self.is_table = true;
            return match archive.kind() {
                Packed::Workbook => {
                    staff::read(self, &table::of_workbook(archive, content, STAFF)?)
                }
                Packed::Document(kind) => Err(other(kind)),
                Packed::Files => Err(other("a ZIP archive inside another")),
            };
        }
        let text::Decoded { text, is_gb18030 } = text::decode(content).map_err(|it| match it {
            NoText::Binary(kind) => other(kind),
            NoText::Encoding(line) => {
                Unreadable::at(line, "encoding-unknown", format!("{it}, or as .xlsx"))
            }
        })?;
        if is_gb18030 {
            let word = text.split(|it: char| it.is_ascii()).find(|it| !it.is_empty());
            let word = shown(word.unwrap_or_default());
            let message =
                format!("the file is not UTF-8 and was read as GB18030, which gives {word}");
            self.notice(notice::about("read-as-gb18030", word, message));
        }
        match text.trim_start().chars().next() {
            None => Err(Unreadable::whole("file-empty", "the file is empty")),
            Some('{') => json::read(self, &text),
            Some('[') if format == Format::Json => Err(Unreadable::whole(
                "json-is-list",
                "the file is a JSON list; put it into an object, as in {\"people\": […]}",
            )),
            Some(_) => {
                self.is_table = true;
                staff::read(self, &[table::of_text(&text, STAFF)?])
            }
        }
    }

    /// The file or sheet that is being read.
    fn sheet(&self) -> usize {
        self.origin.resources.len() - 1
    }

    pub(super) fn wrong(&mut self, id: Option<&str>, line: u32, problem: EntryProblem) {
        if !self.is_full() {
            let id = id.map(|it| &it[..it.floor_char_boundary(engine::DIRECTORY_TEXT_BYTES_MAX)]);
            self.findings.push(finding(&self.origin.resources[self.sheet()], id, line, problem));
        }
    }

    /// True if no more findings are listed, so that it is of no use to read on.
    pub(super) fn is_full(&self) -> bool {
        self.findings.len() > FINDINGS_MAX
    }

    pub(super) fn notice(&mut self, notice: Notice) {
        let notices = &mut self.asked.notices;
        if notices.len() < NOTICES_MAX && !notices.contains(&notice) {
            notices.push(notice);
        }
    }

    pub(super) fn person(&mut self, person: v1::Person, keeps_absences: bool, line: u32) {
        let (id, person) = person_of(person);
        for problem in problems_of_person(&id, &person) {
            self.wrong(Some(&id), line, problem);
        }
        self.once(0, &id, line);
        // A file that is refused needs no memory for its entries.
        if self.findings.is_empty() {
            if keeps_absences {
                self.asked.edit.keep_absences.insert(id.clone());
            }
            self.origin.people.push((self.sheet(), line));
            self.asked.edit.people.push((id, person));
        }
    }

    pub(super) fn department(&mut self, department: v1::Department, line: u32) {
        let (id, department) = department_of(department);
        for problem in problems_of_department(&id, &department) {
            self.wrong(Some(&id), line, problem);
        }
        self.once(1, &id, line);
        self.origin.departments.push((self.sheet(), line));
        self.asked.edit.departments.push((id, department));
    }

    /// Reports a second entry with the same id, which is surely a mistake.
    fn once(&mut self, kind: usize, id: &str, line: u32) {
        if let Some(first) = self.seen[kind].insert(id.to_owned(), line).filter(|_| !id.is_empty())
        {
            let kind = ["person", "department"][kind];
            let message = format!("{kind} {id} is there already, on line {first}");
            self.wrong(Some(id), line, EntryProblem::new("id-twice", &[id], message).with(first));
        }
    }
}
