//! Turns the bytes of a file into text, or says what the file is instead. The server and the command
//! line share it, so that both take the same files. It never replaces what it can't read.

use std::borrow::Cow;

use encoding_rs::{Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE};

/// So many bytes at the start show what a file is.
const HEAD_BYTES: usize = 512;

/// How files begin that are no text, with what they are.
const SIGNATURES: [(&[u8], &str); 12] = [
    (b"PK\x03\x04", "a ZIP archive or an Office file"),
    (b"PK\x05\x06", "an empty ZIP archive"),
    (b"\xD0\xCF\x11\xE0", "an old Office file (.xls, .doc), or one with a password"),
    (b"%PDF-", "a PDF document"),
    (b"\x89PNG", "a PNG picture"),
    (b"\xFF\xD8\xFF", "a JPEG picture"),
    (b"\x1F\x8B", "a gzip archive"),
    (b"7z\xBC\xAF", "a 7z archive"),
    (b"Rar!\x1A", "a RAR archive"),
    (b"\x00\x05\x16\x07", "what macOS keeps about another file"),
    (b"\xFF\xFE\x00\x00", "text in UTF-32"),
    (b"\x00\x00\xFE\xFF", "text in UTF-32"),
];

/// The text of a file.
#[derive(Debug)]
pub struct Decoded<'a> {
    /// It has no byte order mark.
    pub text: Cow<'a, str>,
    /// True if it was read as GB18030. No file says so itself.
    pub is_gb18030: bool,
}

/// Why a file gives no text.
#[derive(Debug, PartialEq, Eq)]
pub enum NoText {
    /// It is something else, such as "a PDF document".
    Binary(&'static str),
    /// This line, from 1, is in no encoding that is read.
    Encoding(u32),
}

impl std::fmt::Display for NoText {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Binary(kind) => write!(to, "the file is {kind}"),
            Self::Encoding(line) => {
                write!(to, "line {line} is not UTF-8, UTF-16 or GB18030; save the file as UTF-8")
            }
        }
    }
}

/// What a file is, if its first bytes show that it is no text.
#[must_use]
pub fn binary_kind(bytes: &[u8]) -> Option<&'static str> {
    SIGNATURES.iter().find(|(start, _)| bytes.starts_with(start)).map(|(_, kind)| *kind)
}

/// The bytes without the byte order mark of UTF-8.
#[must_use]
pub fn unmarked(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes)
}

/// Reads UTF-8, UTF-16 and GB18030, which includes GBK, each with or without a byte order mark.
///
/// # Errors
/// The file is no text, or is in another encoding.
pub fn decode(bytes: &[u8]) -> Result<Decoded<'_>, NoText> {
    if let Some(kind) = binary_kind(bytes) {
        return Err(NoText::Binary(kind));
    }
    let (named, mark) = Encoding::for_bom(bytes).unzip();
    let (named, body) = (named.or_else(|| wide(bytes)), &bytes[mark.unwrap_or(0)..]);
    let chinese = || named.is_none().then(|| chinese(body)).flatten();
    let encoding = named.unwrap_or(UTF_8);
    let (text, is_gb18030) =
        match encoding.decode_without_bom_handling_and_without_replacement(body) {
            Some(text) if is_jumble(&text) => chinese().map_or((text, false), |it| (it, true)),
            Some(text) => (text, false),
            None => {
                let text = (!is_damaged_utf8(body)).then(chinese).flatten();
                (text.ok_or_else(|| NoText::Encoding(broken_line(encoding, body)))?, true)
            }
        };
    // A converter keeps the old mark behind the new one.
    let text = match text {
        Cow::Borrowed(text) => Cow::Borrowed(text.trim_start_matches('\u{feff}')),
        Cow::Owned(text) if text.starts_with('\u{feff}') => {
            Cow::Owned(text.trim_start_matches('\u{feff}').to_owned())
        }
        owned => owned,
    };
    Ok(Decoded { text, is_gb18030 })
}

/// UTF-16 without a mark shows by the zero bytes of its ASCII characters.
fn wide(bytes: &[u8]) -> Option<&'static Encoding> {
    let head = &bytes[..bytes.len().min(HEAD_BYTES)];
    let zeros = |from| head.iter().skip(from).step_by(2).filter(|byte| **byte == 0).count();
    match (zeros(0), zeros(1)) {
        (even, odd) if (even + odd) * 32 < head.len() || even == odd => None,
        (even, odd) if even < odd => Some(UTF_16LE),
        _ => Some(UTF_16BE),
    }
}

/// The text, if the bytes are GB18030 and read like Chinese. Most files in Windows-1252, Big5 or
/// Shift JIS are valid GB18030 too, but give rare characters, or single ones inside Latin words.
fn chinese(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let text = GB18030.decode_without_bom_handling_and_without_replacement(bytes)?;
    let (mut usual, mut rare, mut foreign) = (0_usize, 0_usize, 0_usize);
    let is_small_letter = |at: Option<usize>| {
        at.and_then(|at| bytes.get(at)?.is_ascii_lowercase().then_some(())).is_some()
    };
    let mut at = 0;
    while at < bytes.len() {
        let is_in_word = || is_small_letter(at.checked_sub(1)) && is_small_letter(Some(at + 2));
        match bytes[at..] {
            [0x81..=0xFF, b'0'..=b'9', ..] => at += 2,
            [0xA1..=0xA3 | 0xB0..=0xF7, 0xA1..=0xFF, ..] if !is_in_word() => usual += 1,
            [0xA4..=0xAF, ..] | [0xA1..=0xA3, 0..=0xA0, ..] => foreign += 1,
            [0x81..=0xFF, ..] => rare += 1,
            _ => {
                at += 1;
                continue;
            }
        }
        at += 2;
    }
    (usual * 2 >= rare && foreign * 5 <= usual).then_some(text)
}

/// True if most of what is not ASCII is good UTF-8.
fn is_damaged_utf8(bytes: &[u8]) -> bool {
    let (mut good, mut bad) = (0, 0);
    for chunk in bytes.utf8_chunks() {
        good += chunk.valid().chars().filter(|it| it.len_utf8() > 2).count();
        bad += usize::from(!chunk.invalid().is_empty());
    }
    good > bad
}

/// A few Chinese names in GBK can be valid UTF-8 by chance. Then its words mix alphabets: 谢伟 is лΰ.
fn is_jumble(text: &str) -> bool {
    let alphabet = |it: char| [0x250, 0x370, 0x400, 0x530].partition_point(|end| *end <= it as u32);
    let mut is_mixed = false;
    for word in text.split(|it: char| it.is_ascii() && !it.is_ascii_alphabetic()) {
        if word.is_ascii() {
            continue;
        }
        if word.chars().any(|it| it.len_utf8() != 2) || word.bytes().any(|it| it < 0xA1) {
            return false;
        }
        is_mixed |=
            word.chars().zip(word.chars().skip(1)).any(|it| alphabet(it.0) != alphabet(it.1));
    }
    is_mixed
}

fn broken_line(encoding: &'static Encoding, bytes: &[u8]) -> u32 {
    let (text, _) = encoding.decode_without_bom_handling(bytes);
    let good = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
    line_ends(good.as_bytes()).saturating_add(1)
}

/// How many lines end in these bytes, with LF, CR or both.
#[must_use]
pub fn line_ends(bytes: &[u8]) -> u32 {
    let ends = |(at, byte): &(usize, &u8)| {
        **byte == b'\n' || (**byte == b'\r' && bytes.get(at + 1) != Some(&b'\n'))
    };
    u32::try_from(bytes.iter().enumerate().filter(ends).count()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use encoding_rs::{BIG5, SHIFT_JIS, WINDOWS_1252};

    use super::*;

    #[test]
    fn a_text_is_the_same_in_every_encoding_that_is_read() {
        for text in ["id,name\nw,王喆\nx,IT部\ny,𠮷田", "id,name\nx,谢伟\n", "id,name\nx,Müller\n"]
        {
            let units = |mark: &str| Vec::from_iter([mark, text].concat().encode_utf16());
            let mut files = vec![text.into(), ["\u{feff}", text].concat().into_bytes()];
            for units in [units(""), units("\u{feff}")] {
                files.push(units.iter().flat_map(|it| it.to_le_bytes()).collect());
                files.push(units.iter().flat_map(|it| it.to_be_bytes()).collect());
            }
            files.extend((!text.contains('ü')).then(|| GB18030.encode(text).0.into_owned()));
            for file in files {
                assert_eq!(decode(&file).unwrap().text, text, "{file:x?}");
            }
        }
    }

    #[test]
    fn another_encoding_is_not_taken_for_chinese() {
        for (encoding, names) in [
            (WINDOWS_1252, "Müller,Größe"),
            (WINDOWS_1252, "José,x"),
            (BIG5, "王小明,李大同"),
            (SHIFT_JIS, "山田太郎,営業部"),
        ] {
            let file = encoding.encode(&format!("a,b\r{names}\r")).0.into_owned();
            assert_eq!(decode(&file).unwrap_err(), NoText::Encoding(2), "{names}");
        }
        let cut = ["a\n王五\n张三\n".as_bytes(), &"李".as_bytes()[..2]].concat();
        assert_eq!(decode(&cut).unwrap_err(), NoText::Encoding(4));
        assert_eq!(decode(b"%PDF-1.7").unwrap_err(), NoText::Binary("a PDF document"));
    }
}
