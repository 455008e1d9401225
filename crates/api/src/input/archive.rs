//! ZIP archives, which Office files are too. The sizes that an archive states are not trusted.

use std::io::{Cursor, Read};

use zip::ZipArchive;

use super::{Unreadable, shown};

/// Parts that show what an archive is, if it is no plain one.
const PARTS: [(&str, &str); 6] = [
    ("xl/workbook.bin", "a binary Excel workbook (.xlsb)"),
    ("word/document.xml", "a Word document"),
    ("ppt/presentation.xml", "a PowerPoint presentation"),
    ("visio/document.xml", "a Visio drawing"),
    ("META-INF/manifest.xml", "an OpenDocument file, such as .ods"),
    ("Index/Document.iwa", "a file of Numbers or Pages"),
];

/// What an archive is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Packed {
    /// Files that somebody has packed.
    Files,
    /// An `.xlsx` file.
    Workbook,
    /// Another document, such as "a Word document".
    Document(&'static str),
}

/// An open archive.
pub(crate) struct Archive<'a>(ZipArchive<Cursor<&'a [u8]>>);

impl<'a> Archive<'a> {
    /// Opens a file. None if it is no archive.
    pub(crate) fn open(bytes: &'a [u8]) -> Result<Option<Self>, Unreadable> {
        if !bytes.starts_with(b"PK\x03\x04") {
            return Ok(None);
        }
        let opened = ZipArchive::new(Cursor::new(bytes)).map_err(|error| {
            Unreadable::whole(
                "file-damaged",
                format!(
                    "the file is a damaged ZIP archive or workbook ({error}); save or copy it again"
                ),
            )
        });
        Ok(Some(Self(opened?)))
    }

    pub(crate) fn kind(&self) -> Packed {
        let names = self.names();
        let has = |part: &str| names.iter().any(|it| it.eq_ignore_ascii_case(part));
        if has("xl/workbook.xml") {
            return Packed::Workbook;
        }
        PARTS.iter().find(|it| has(it.0)).map_or(Packed::Files, |it| Packed::Document(it.1))
    }

    /// The paths of all entries. Windows writes them in the encoding of its language, and some of
    /// its programs with backslashes.
    pub(super) fn names(&self) -> Vec<String> {
        let name = |raw| match str::from_utf8(raw) {
            Ok(name) => name.replace('\\', "/"),
            Err(_) => encoding_rs::GB18030.decode_without_bom_handling(raw).0.replace('\\', "/"),
        };
        self.0.file_names_raw().map(name).collect()
    }

    /// Number and path of each file, without those that systems and editors add unasked.
    pub(crate) fn files(&self) -> Vec<(usize, String)> {
        let is_added = |part: &str| {
            (part.starts_with('.') && !matches!(part, "." | ".."))
                || part.starts_with("~$")
                || ["__MACOSX", "Thumbs.db", "desktop.ini"].contains(&part)
        };
        let is_file = |name: &str| !name.ends_with('/') && !name.split('/').any(is_added);
        self.names().into_iter().enumerate().filter(|(_, name)| is_file(name)).collect()
    }

    /// The bytes of an entry, as they are unpacked.
    pub(super) fn reader(&mut self, number: usize, name: &str) -> Result<impl Read, Unreadable> {
        self.0.by_index(number).map_err(|error| damaged(name, &error))
    }

    /// The content of an entry. One that is too large ends one byte behind the limit.
    pub(crate) fn unpack(
        &mut self,
        (number, name): (usize, &str),
        bytes_max: usize,
    ) -> Result<Vec<u8>, Unreadable> {
        let mut content = Vec::new();
        let mut reader = self.reader(number, name)?.take(bytes_max as u64 + 1);
        reader.read_to_end(&mut content).map_err(|error| damaged(name, &error))?;
        Ok(content)
    }
}

pub(super) fn damaged(name: &str, error: &dyn std::fmt::Display) -> Unreadable {
    let name = shown(name);
    Unreadable::whole(
        "file-damaged",
        format!(
            "{name} in the ZIP archive can't be unpacked ({error}); pack it again, without a \
             password"
        ),
    )
}
