//! Cuts a file into parts of whole lines, on a thread of its own. It looks only at the type of a line;
//! the server says what is wrong with one.

use std::borrow::Cow;
use std::io::{self, BufRead, BufReader, Read};

use flate2::read::MultiGzDecoder;
use proto::v1;
use serde::Deserialize;
use tokio::sync::mpsc;

/// Most bytes of a line. A request takes no more.
const LINE_BYTES_MAX: u64 = 12 * 1024 * 1024;
/// A part ends before it has more bytes, unless it is one line.
const PART_BYTES_MAX: usize = 1024 * 1024;
/// Most lines of a part.
const PART_LINES_MAX: u64 = 200;
/// The same for a dry run, where each part has the cost of all files and people.
const DRY_PART_LINES_MAX: u64 = 1_000;
/// Most files or directory lines of a part. Checking them takes long.
const BASIS_LINES_MAX: u64 = 16;

/// What the lines of a part have in common.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Header,
    /// Files and people, which instances rest on.
    Basis,
    /// Also the lines that can't be read.
    Instances,
    Other,
    /// One line, whose content is left out.
    TooLong,
}

#[derive(Debug)]
pub(super) struct Part {
    pub(super) kind: Kind,
    pub(super) lines_before: u64,
    pub(super) content: Vec<u8>,
}

type Parts = mpsc::Sender<Result<Part, String>>;

/// The parts of a file, and at last the reason if it could not be read to its end.
pub(super) fn of(
    file: impl Read + Send + 'static,
    is_dry_run: bool,
) -> mpsc::Receiver<Result<Part, String>> {
    let (parts, receiver) = mpsc::channel(1);
    let lines_max = if is_dry_run { DRY_PART_LINES_MAX } else { PART_LINES_MAX };
    // The runtime would wait for a blocking task that reads standard input.
    std::thread::spawn(move || {
        if let Err(error) = opened(file).and_then(|it| cut(it, lines_max, &parts)) {
            let _gone = parts.blocking_send(Err(error.to_string()));
        }
    });
    receiver
}

/// The text of a file.
fn opened(mut file: impl Read + 'static) -> io::Result<Box<dyn BufRead>> {
    let mut head = Vec::new();
    file.by_ref().take(2).read_to_end(&mut head)?;
    let whole = io::Cursor::new(head.clone()).chain(file);
    match head[..] {
        [0x1f, 0x8b] => Ok(Box::new(BufReader::new(MultiGzDecoder::new(whole)))),
        [0xff, 0xfe] | [0xfe, 0xff] | [0, _] | [_, 0] => {
            Err(io::Error::other("it is in UTF-16; save it in UTF-8"))
        }
        [b'P', b'K'] => Err(io::Error::other("it is a ZIP archive; unpack it")),
        _ => Ok(Box::new(BufReader::new(whole))),
    }
}

fn cut(mut file: Box<dyn BufRead>, lines_max: u64, parts: &Parts) -> io::Result<()> {
    let (mut open, mut line, mut read) = (None::<Part>, Vec::new(), 0);
    let send = |part: Option<Part>| {
        part.map_or(Ok(()), |it| parts.blocking_send(Ok(it)).map_err(io::Error::other))
    };
    loop {
        line.clear();
        match file.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) {
            Ok(0) => return send(open),
            Ok(_) => {}
            // The lines before the damage still count.
            Err(error) => return send(open).and(Err(error)),
        }
        let kind = if line.len() as u64 == LINE_BYTES_MAX && !line.ends_with(b"\n") {
            file.skip_until(b'\n')?;
            line.clear();
            Some(Kind::TooLong)
        } else {
            kind_of(&line)
        };
        let is_over = |it: &mut Part| {
            let lines_max = match it.kind {
                Kind::Header | Kind::TooLong => 1,
                Kind::Basis => BASIS_LINES_MAX,
                Kind::Instances | Kind::Other => lines_max,
            };
            kind.is_some_and(|kind| kind != it.kind)
                || read - it.lines_before >= lines_max
                || it.content.len() + line.len() > PART_BYTES_MAX
        };
        send(open.take_if(is_over))?;
        open = open.or(kind.map(|kind| Part { kind, lines_before: read, content: Vec::new() }));
        open.iter_mut().for_each(|it| it.content.extend(&line));
        read += 1;
    }
}

/// None for a blank line.
fn kind_of(line: &[u8]) -> Option<Kind> {
    #[derive(Deserialize)]
    struct Typed<'a> {
        #[serde(borrow)]
        r#type: Cow<'a, str>,
    }
    let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line).trim_ascii();
    let typed = serde_json::from_slice::<Typed<'_>>(line).ok();
    (!line.is_empty()).then(|| match typed.as_ref().map(|it| &*it.r#type) {
        Some("header") => Kind::Header,
        Some("file" | "directory") => Kind::Basis,
        Some("instance") | None => Kind::Instances,
        Some(_) => Kind::Other,
    })
}

/// The result for a line that is not sent.
pub(super) fn too_long(part: &Part) -> v1::ImportResult {
    v1::ImportResult {
        line: part.lines_before + 1,
        r#type: "unknown".to_owned(),
        state: v1::ImportState::Refused.into(),
        code: Some("TOO_LARGE".to_owned()),
        message: Some(format!(
            "a line has at most {LINE_BYTES_MAX} bytes; leave large variables out"
        )),
        ..Default::default()
    }
}
