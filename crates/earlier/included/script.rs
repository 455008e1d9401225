//! Lets the program show a command to the scripts of an earlier release. It knows no release itself.

use std::borrow::Cow;

use serde_json::Value;

/// How the scripts of an earlier release see one command.
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct EarlierScript {
    /// The words of the command, such as `task get`.
    pub words: String,
    /// The release whose meanings hold. None for today's.
    pub release: Option<&'static str>,
    /// The document of a command with the members of that release. They replace today's of the
    /// same name if the last argument is true.
    pub document: fn(&str, &Value, bool) -> Value,
}

tokio::task_local! {
    static SCRIPT: EarlierScript;
}

impl EarlierScript {
    /// The words that stand for any command that has failed.
    pub const FAILURE: &'static str = "";

    /// Runs the command.
    pub async fn run<F: Future>(self, command: F) -> F::Output {
        SCRIPT.scope(self, command).await
    }
}

/// The earlier release whose meanings hold for this command.
pub(crate) fn release() -> Option<&'static str> {
    SCRIPT.try_with(|it| it.release).ok().flatten()
}

/// A document as `--output json` prints it.
pub(crate) fn printed(document: &Value) -> Cow<'_, Value> {
    let old = SCRIPT.try_with(|it| (it.document)(&it.words, document, it.release.is_some()));
    old.map_or(Cow::Borrowed(document), Cow::Owned)
}

/// The same for the document of a failure.
pub(crate) fn failure(document: Value) -> Value {
    let old = SCRIPT.try_with(|it| (it.document)(EarlierScript::FAILURE, &document, false));
    old.unwrap_or(document)
}

/// What `look` finds in today's document, or else in the earlier one.
pub(crate) fn found<T, E>(document: &Value, look: impl Fn(&Value) -> Result<T, E>) -> Result<T, E> {
    let old = || SCRIPT.try_with(|it| look(&(it.document)(&it.words, document, true))).ok();
    match release().and_then(|_| old()) {
        Some(found) => found,
        None => look(document).or_else(|missing| old().and_then(Result::ok).ok_or(missing)),
    }
}
