//! The rule by which the requests of a process are numbered.

/// A rule such as `BX-{yyyy}{MM}-{seq:4}`: a beginning, and a counter behind it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NumberRule {
    /// What stands before the counter.
    pub parts: Vec<NumberPart>,
    /// The counter is filled with zeros up to so many digits.
    pub digits: u8,
}

/// A part of the beginning of a number. A date is that of the start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NumberPart {
    /// Always the same text.
    Text(String),
    /// The year, with four digits.
    Year,
    /// The last two digits of the year.
    ShortYear,
    /// The month, with two digits.
    Month,
    /// The day of the month, with two digits.
    Day,
}
