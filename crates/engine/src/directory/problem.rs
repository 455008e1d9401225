//! What is wrong with an entry of the directory, or with the file that brings it. It is never only a
//! sentence, so that a page can say it in any language.

/// One thing that is wrong.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EntryProblem {
    /// Which case it is, as a stable word.
    pub case: &'static str,
    /// The fields and values that it is about.
    pub names: Vec<String>,
    /// The limit, line or cell that it names.
    pub number: Option<u64>,
    /// The same in English, with what to do.
    pub message: String,
}

impl EntryProblem {
    /// A problem with the fields and values that it is about.
    #[must_use]
    pub fn new(case: &'static str, names: &[&str], message: impl Into<String>) -> Self {
        let names = names.iter().map(|it| (*it).to_owned()).collect();
        Self { case, names, number: None, message: message.into() }
    }

    /// The same with the limit, line or cell that it names.
    #[must_use]
    pub fn with(self, number: impl TryInto<u64>) -> Self {
        Self { number: number.try_into().ok(), ..self }
    }
}
