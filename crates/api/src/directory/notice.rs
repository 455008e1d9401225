//! Notices about an import. Each has a code and fields, so that a page can say it in any language.

use proto::v1;
pub(crate) use proto::v1::DirectoryNotice as Notice;

use super::LISTED_MAX;

pub(super) fn of(code: &str, message: impl Into<String>) -> Notice {
    Notice { code: code.to_owned(), message: message.into(), ..Notice::default() }
}

/// A notice about one word, sheet, column, field or line.
pub(super) fn about(code: &str, subject: impl ToString, message: String) -> Notice {
    Notice { subject: Some(bare(&subject.to_string())), ..of(code, message) }
}

/// The same notice with the first of these names, and their number.
pub(super) fn naming(notice: Notice, all: &[impl AsRef<str>]) -> Notice {
    let names = all.iter().take(LISTED_MAX).map(|it| bare(it.as_ref())).collect();
    Notice { names, count: u32::try_from(all.len()).unwrap_or(u32::MAX), ..notice }
}

/// Puts the messages of these notices before those that a reply has.
pub(crate) fn before(
    notices: &[Notice],
    mut reply: v1::ChangeDirectoryReply,
) -> v1::ChangeDirectoryReply {
    reply.notices.splice(..0, notices.iter().map(|it| it.message.clone()));
    reply
}

/// A text without the quotes that it has in a message.
pub(super) fn bare(text: &str) -> String {
    text.strip_prefix('`').and_then(|it| it.strip_suffix('`')).unwrap_or(text).to_owned()
}
