//! The [`Problem`]: one thing that is wrong with a file, or that its author should know.

use crate::limits::SHOWN_CHARS_MAX;
use serde::{Deserialize, Serialize};

use crate::position::SourcePosition;
use crate::rules::{RuleId, Severity};

/// One finding in a file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.line())]
pub struct Problem {
    /// The rule that was broken.
    pub rule: RuleId,
    /// How bad it is. An error of the rule is a fault where only one part of the file has it.
    pub severity: Severity,
    /// Id of the element, if it has one.
    pub element: Option<String>,
    /// Place in the file.
    pub position: SourcePosition,
    /// What was found.
    pub message: String,
    /// How to mend it.
    pub hint: String,
    /// What the message names, for programs.
    pub about: Box<Particulars>,
}

/// What a finding names, so that a program need not read its message. Each rule says which parts
/// it fills.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Particulars {
    /// Names as the file writes them. The wrong or unknown one comes first.
    pub names: Vec<String>,
    /// Ids of people.
    pub people: Vec<String>,
    /// Ids of further elements.
    pub elements: Vec<String>,
    /// How many there are.
    pub count: Option<u64>,
    /// How many are needed.
    pub needed: Option<u64>,
    /// A word that tells the cases of one rule apart.
    pub detail: Option<String>,
}

impl Particulars {
    /// A finding about one name.
    #[must_use]
    pub fn name(name: &str) -> Self {
        Self { names: vec![name.to_owned()], ..Self::default() }
    }
}

impl Problem {
    pub(crate) fn new(
        rule: RuleId,
        position: SourcePosition,
        message: String,
        hint: String,
    ) -> Self {
        let (severity, about) = (rule.severity(), Box::default());
        Self { rule, severity, element: None, position, message, hint, about }
    }

    fn line(&self) -> String {
        let SourcePosition { line, column } = self.position;
        let severity = self.severity.as_str();
        let element = self.element.as_ref().map(|id| format!(" [{}]", cut(id))).unwrap_or_default();
        let (rule, message, hint) = (self.rule, &self.message, &self.hint);
        format!("{line}:{column} {severity} {rule}{element}: {message} Hint: {hint}")
    }
}

/// `text` in quotes, on one line, cut where it is too long for a message.
#[must_use]
pub fn shown(text: &str) -> String {
    format!("\"{}\"", cut(text))
}

/// `text` on one line, cut where it is too long for a message.
#[must_use]
pub fn cut(text: &str) -> String {
    let mut short = String::new();
    for (count, character) in text.trim().chars().enumerate() {
        if count == SHOWN_CHARS_MAX {
            short.push('…');
            break;
        }
        short.push(if character.is_control() { ' ' } else { character });
    }
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prints_place_rule_element_message_and_hint() {
        let mut problem = Problem {
            about: Box::default(),
            rule: RuleId::new("no-outgoing-flow", Severity::Error),
            severity: Severity::Error,
            element: Some("gw1".into()),
            position: SourcePosition { line: 12, column: 5 },
            message: "It ends here.".into(),
            hint: "Draw a flow.".into(),
        };
        assert_eq!(
            problem.to_string(),
            "12:5 error no-outgoing-flow [gw1]: It ends here. Hint: Draw a flow."
        );
        problem.element = None;
        assert_eq!(
            problem.to_string(),
            "12:5 error no-outgoing-flow: It ends here. Hint: Draw a flow."
        );
    }

    #[test]
    fn quotes_are_short_and_on_one_line() {
        assert_eq!(shown(" a\nb "), "\"a b\"");
        assert_eq!(shown(&"é".repeat(200)).chars().count(), SHOWN_CHARS_MAX + 3);
    }
}
