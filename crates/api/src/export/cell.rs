//! The value of one cell. What a person typed must never become a formula, a number or a date.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use proto::v1::{FieldType, FormField};
use reads::words::Words;
use serde_json::Value;

/// Excel rounds a number with more digits.
const DIGITS_MAX: usize = 15;

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Cell {
    Empty,
    /// The reader may not see it.
    Hidden,
    Text(String),
    /// A number, in the digits of JSON.
    Number(String),
    Money(String),
    Day(Date),
    /// A local time.
    Moment(DateTime),
}

impl Cell {
    pub(super) fn text(text: Option<impl Into<String>>) -> Self {
        text.map(Into::into).filter(|it| !it.is_empty()).map_or(Self::Empty, Self::Text)
    }

    /// The value of a field.
    pub(super) fn of(field: &FormField, value: &Value, words: Words<'_>, zone: &TimeZone) -> Self {
        // Excel has no days before 1900.
        let typed = match (field.r#type(), value) {
            (FieldType::Choice, _) => None,
            (FieldType::Money, Value::Number(it)) => exact(it).map(Self::Money),
            (_, Value::Number(it)) => exact(it).map(Self::Number),
            (FieldType::Date, Value::String(it)) => {
                it.parse().ok().filter(|day: &Date| day.year() > 1900).map(Self::Day)
            }
            (FieldType::DateTime, Value::String(it)) => {
                let local =
                    it.parse().map(|at: Timestamp| zone.to_datetime(at)).or_else(|_| it.parse());
                local.ok().filter(|at| at.year() > 1900).map(Self::Moment)
            }
            _ => None,
        };
        typed.unwrap_or_else(|| Self::text(Some(words.text(field, value))))
    }

    /// The cell in a CSV file, which has no types. `hidden` stands for a hidden value.
    pub(super) fn in_csv(self, hidden: &str) -> String {
        match self {
            Self::Empty => String::new(),
            Self::Hidden => hidden.to_owned(),
            Self::Text(text) => guarded(text),
            Self::Number(digits) | Self::Money(digits) => digits,
            Self::Day(day) => day.to_string(),
            Self::Moment(at) => at.strftime("%F %T").to_string(),
        }
    }
}

/// The digits of a number, if a spreadsheet keeps them all.
fn exact(number: &serde_json::Number) -> Option<String> {
    let text = number.to_string();
    let needed = if text.contains('.') { text.trim_end_matches('0') } else { &text };
    let digits = needed.trim_start_matches(['-', '0', '.']).bytes().filter(u8::is_ascii_digit);
    (digits.count() <= DIGITS_MAX && !text.contains(['e', 'E'])).then_some(text)
}

/// An apostrophe keeps a spreadsheet from running a text, and a tab from reading it as a number or date.
fn guarded(text: String) -> String {
    let is_of_number = |it: char| it.is_ascii_digit() || " .,-/:%eE+".contains(it);
    if text.starts_with(['\t', '\r', '\n'])
        || text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
    {
        format!("'{text}")
    } else if text.chars().all(is_of_number) && text.contains(|it: char| it.is_ascii_digit()) {
        text + "\t"
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_that_excel_would_round_is_text() {
        let is_exact = |text: &str| exact(&text.parse().unwrap()).is_some();
        for number in
            ["0", "-12.50", "999999999999999", "0.000123456789012345", "1.000000000000000000"]
        {
            assert!(is_exact(number), "{number}");
        }
        for number in ["6222021234567890", "1000000000000000000", "0.1234567890123456", "1e400"] {
            assert!(!is_exact(number), "{number}");
        }
    }

    #[test]
    fn text_stays_text_in_csv() {
        let all = ["=1+1", " @x", "-2", "007", "1-2", "1e5", "Eve", "3 pens"];
        let wanted = ["'=1+1", "' @x", "'-2", "007\t", "1-2\t", "1e5\t", "Eve", "3 pens"];
        assert_eq!(all.map(|it| Cell::Text(it.into()).in_csv("")), wanted);
        assert_eq!(Cell::Money("-2".into()).in_csv(""), "-2");
    }
}
