//! The [`Problem`]: one thing that is wrong with a file, or that its author should know.

use crate::limits::SHOWN_CHARS_MAX;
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
}

impl Problem {
    pub(crate) fn new(
        rule: RuleId,
        position: SourcePosition,
        message: String,
        hint: String,
    ) -> Self {
        Self { rule, severity: rule.severity(), element: None, position, message, hint }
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
