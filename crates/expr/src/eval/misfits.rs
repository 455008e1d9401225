//! Notes that FEEL could not use a value. The standard gives null for it, and then `if`, a filter or
//! a table would go on as if the answer were no.
//!
//! Null itself is no misfit, unless a strict evaluation compares its size: a value that is missing
//! stays missing. Nor does a misfit count if the expression asks for its null, or if another part
//! decides alone.

use super::Evaluator;
use crate::ast::{CompareOp, Node, NodeId};
use crate::error::{Answer, EvalError};
use crate::parse::shorten;
use crate::value::Value;
use crate::{feel_operators as feel, feel_temporal};

/// A value, with the node that gave it if there is one.
pub(super) type Operand<'v> = (Option<NodeId>, &'v Value);

impl Evaluator<'_> {
    /// The failure that `user` cannot use these values. It names variables and their types.
    #[cold]
    pub(super) fn cannot_use(&self, user: &str, operands: &[Operand<'_>]) -> EvalError {
        const TOLD_MAX: usize = 4;
        let told: Vec<String> = operands.iter().take(TOLD_MAX).map(|it| self.told(*it)).collect();
        EvalError::misfit(format!("{user} cannot use {}", told.join(" with ")))
    }

    fn told(&self, (node, value): Operand<'_>) -> String {
        let what = match value {
            Value::Null => "null".to_owned(),
            Value::String(text) => format!("the string \"{}\"", shorten(text)),
            Value::List(items) => {
                let mut kinds: Vec<&str> = items.iter().map(Value::type_name).collect();
                kinds.sort_unstable();
                kinds.dedup();
                match kinds.is_empty() {
                    true => "an empty list".to_owned(),
                    false => format!("a list of {}", kinds.join(" and ")),
                }
            }
            Value::DateTime(moment) if moment.offset_seconds().is_none() => {
                "a date and time without a zone".to_owned()
            }
            other => format!("a {}", other.type_name()),
        };
        match node.and_then(|node| self.program.subject(node)) {
            Some(name) => format!("{name} ({what})"),
            None => what,
        }
    }

    /// The result of an operator. Fails if it is null, though no operand is.
    pub(super) fn usable(
        &self,
        result: Value,
        symbol: &str,
        operands: &[Operand<'_>],
    ) -> Answer<Value> {
        if result != Value::Null || operands.iter().any(|(_, value)| **value == Value::Null) {
            return Ok(result);
        }
        Err(self.cannot_use(&format!("`{symbol}`"), operands))
    }

    /// Notes that two values cannot be compared.
    #[cold]
    pub(super) fn incomparable(&self, left: Operand<'_>, (at, right): (NodeId, &Value)) {
        let error = self.cannot_use("a comparison", &[left, (Some(at), right)]);
        self.meter.fuel.note(self.placed(error, left.0.unwrap_or(at)));
    }

    /// In a strict evaluation, notes that null is neither greater nor less than anything.
    pub(super) fn check_order(&self, op: CompareOp, left: Operand<'_>, right: (NodeId, &Value)) {
        if self.is_strict
            && !matches!(op, CompareOp::Equal | CompareOp::NotEqual)
            && [left.1, right.1].contains(&&Value::Null)
        {
            self.incomparable(left, right);
        }
    }

    /// `left op right` in FEEL. Values of two types are no misfit for `=` if they clearly differ.
    pub(super) fn compared(
        &mut self,
        op: CompareOp,
        left: Operand<'_>,
        right: (NodeId, &Value),
    ) -> Answer<Value> {
        self.check_order(op, left, right);
        let outcome = feel::compare(&mut self.meter, op, left.1, right.1)?;
        if outcome == Value::Null && *left.1 != Value::Null && *right.1 != Value::Null {
            let is_equality = matches!(op, CompareOp::Equal | CompareOp::NotEqual);
            if !is_equality || may_mean(left.1, right.1) {
                self.incomparable(left, right);
            }
        }
        Ok(outcome)
    }

    /// A condition of FEEL: true, false, or `None` for anything else.
    pub(super) fn truth(&self, id: NodeId, value: &Value) -> Option<bool> {
        match value {
            Value::Bool(flag) => return Some(*flag),
            Value::Null => {}
            other => {
                let error = self.cannot_use("a condition", &[(Some(id), other)]);
                self.meter.fuel.note(self.placed(error, id));
            }
        }
        None
    }

    /// The value of a node of which the expression asks whether it is null.
    pub(super) fn or_null(&mut self, id: NodeId) -> Answer<Value> {
        let before = self.meter.fuel.swap_misfit(None);
        let value = self.eval(id)?;
        let own = self.meter.fuel.swap_misfit(None).filter(|_| value != Value::Null);
        self.meter.fuel.swap_misfit(before.or(own));
        Ok(value)
    }

    /// True for the literal `null`.
    pub(super) fn is_null(&self, id: NodeId) -> bool {
        matches!(self.program.node(id), Node::Literal(Value::Null))
    }

    /// `and` or `or` of three values. The first part whose outcome is `decides` ends it, unless that
    /// outcome rests on a misfit.
    pub(super) fn decided(
        &mut self,
        parts: &[NodeId],
        decides: bool,
        mut outcome: impl FnMut(&mut Self, NodeId) -> Answer<Value>,
    ) -> Answer<Value> {
        let fuel = self.meter.fuel;
        let before = fuel.swap_misfit(None);
        let (mut result, mut first) = (Some(!decides), None);
        for part in parts {
            let value = outcome(self, *part)?;
            let truth = self.truth(*part, &value);
            let misfit = fuel.swap_misfit(None);
            if truth == Some(decides) && misfit.is_none() {
                (result, first) = (truth, None);
                break;
            }
            if truth != Some(!decides) && result != Some(decides) {
                result = truth;
            }
            first = first.or(misfit);
        }
        fuel.swap_misfit(before.or(first));
        Ok(Value::from(result))
    }
}

/// True if two values of different types may be meant as the same, such as `"5"` and 5.
pub(super) fn may_mean(left: &Value, right: &Value) -> bool {
    let one_way = |one: &Value, other: &Value| match (one, other) {
        (Value::String(text), Value::Bool(_)) => !text.is_empty(),
        (Value::Number(_), Value::Bool(_)) => true,
        (Value::String(text), _) => {
            (matches!(other, Value::Number(_)) || feel_temporal::is_temporal(other))
                && text.bytes().take(NUMBER_BYTES_MAX).any(|byte| byte.is_ascii_digit())
        }
        (Value::List(items), _) => items.len() == 1 && items[0].type_name() == other.type_name(),
        _ => false,
    };
    one_way(left, right) || one_way(right, left)
}

/// A text that is meant as a number or a date has a digit among this many bytes.
const NUMBER_BYTES_MAX: usize = 16;
