//! Tests: `in`, `between`, ranges as values and the unary tests of a cell.

use super::Evaluator;
use super::misfits::{Operand, may_mean};
use crate::ast::{CompareOp, Node, NodeId};
use crate::error::Answer;
use crate::feel_operators as feel;
use crate::parse::INPUT;
use crate::range::Range;
use crate::value::Value;

/// One end of a range (`None` if it is open), and whether it is included.
type End = (Option<NodeId>, bool);

impl<'p> Evaluator<'p> {
    /// `low <= value <= high`. Each end may be excluded or open.
    pub(super) fn within(
        &mut self,
        value: Operand<'_>,
        (low, low_included): End,
        (high, high_included): End,
    ) -> Answer<Value> {
        let above = match low {
            Some(low) => {
                let op = if low_included { CompareOp::GreaterOrEqual } else { CompareOp::Greater };
                let end = self.look(low)?;
                self.compared(op, value, (low, &end))?
            }
            None => Value::Bool(true),
        };
        let below = match high {
            Some(high) => {
                let op = if high_included { CompareOp::LessOrEqual } else { CompareOp::Less };
                let end = self.look(high)?;
                self.compared(op, value, (high, &end))?
            }
            None => Value::Bool(true),
        };
        Ok(feel::both(&above, &below))
    }

    /// A range as a value. Fails if its ends do not fit together.
    pub(super) fn range(
        &mut self,
        (low, low_included): End,
        (high, high_included): End,
    ) -> Answer<Value> {
        let low_value = low.map_or(Ok(Value::Null), |low| self.eval(low))?;
        let high_value = high.map_or(Ok(Value::Null), |high| self.eval(high))?;
        // A computed null is not an open end.
        if (low.is_some() && low_value == Value::Null)
            || (high.is_some() && high_value == Value::Null)
        {
            return Ok(Value::Null);
        }
        let ends = [(low, &low_value), (high, &high_value)];
        let ends: Vec<Operand<'_>> = ends.into_iter().filter(|(end, _)| end.is_some()).collect();
        let range = Range::new(low_value.clone(), high_value.clone(), low_included, high_included);
        self.usable(Value::from(range), "..", &ends)
    }

    /// `(= operand)` or `(!= operand)` as a value.
    pub(super) fn around(&mut self, op: CompareOp, operand: NodeId) -> Answer<Value> {
        let value = self.eval(operand)?;
        self.functions_made = true;
        let range = Range::around(value.clone(), op == CompareOp::Equal);
        self.usable(Value::from(range), "..", &[(Some(operand), &value)])
    }

    /// `value in (tests)`. True if any test is true. Otherwise null if any test is neither true nor
    /// false.
    pub(super) fn member(&mut self, id: NodeId, tests: &'p [NodeId]) -> Answer<Value> {
        let value = self.eval(id)?;
        let value = (Some(id), &value);
        self.decided(tests, true, |evaluator, test| match evaluator.simple_test(value, test)? {
            Some(outcome) => Ok(outcome),
            None => {
                let candidate = evaluator.look(test)?;
                evaluator.among(value, (test, &candidate), may_mean)
            }
        })
    }

    /// The outcome of a comparison, range or condition.
    fn simple_test(&mut self, value: Operand<'_>, test: NodeId) -> Answer<Option<Value>> {
        match self.program.node(test) {
            Node::Test { op, operand } => {
                let other = self.look(*operand)?;
                self.compared(*op, value, (*operand, &other)).map(Some)
            }
            Node::Range { low, high, low_included, high_included } => {
                self.within(value, (*low, *low_included), (*high, *high_included)).map(Some)
            }
            Node::Condition(condition) => self.eval(*condition).map(Some),
            _ => Ok(None),
        }
    }

    /// Whether a value is the candidate, or lies in it. `misfits` says of the value and a single
    /// candidate whether it is a misfit that they differ.
    fn among(
        &mut self,
        value: Operand<'_>,
        candidate: (NodeId, &Value),
        misfits: fn(&Value, &Value) -> bool,
    ) -> Answer<Value> {
        let outcome = feel::is_member(&mut self.meter, value.1, candidate.1)?;
        if outcome == Value::Bool(true) || *value.1 == Value::Null {
            return Ok(outcome);
        }
        let is_misfit = match candidate.1 {
            Value::Null => false,
            Value::Range(_) => outcome == Value::Null,
            Value::List(items) => {
                items.iter().all(|item| item.type_name() != value.1.type_name())
                    && items.iter().any(|item| may_mean(value.1, item))
            }
            single => misfits(value.1, single),
        };
        if is_misfit {
            self.incomparable(value, candidate);
        }
        Ok(outcome)
    }

    /// True if the input passes any of the tests. If `negated`, true if it passes none.
    pub(super) fn unary_tests(&mut self, tests: &'p [NodeId], negated: bool) -> Answer<Value> {
        let input = self.name(INPUT)?;
        let result = self.decided(tests, true, |evaluator, test| {
            match evaluator.simple_test((None, &input), test)? {
                Some(outcome) => Ok(outcome),
                None => evaluator.cell_value(&input, test),
            }
        })?;
        Ok(if negated { feel::not(&result) } else { result })
    }

    /// A test that is a value. The input passes if it is equal, or if the value is a list or range
    /// that contains it. If the input is no boolean, a computed boolean is the outcome itself.
    fn cell_value(&mut self, input: &Value, test: NodeId) -> Answer<Value> {
        let candidate = self.look(test)?;
        let is_computed = !matches!(self.program.node(test), Node::Literal(_));
        match (&*candidate, input) {
            (Value::Bool(one), Value::Bool(other)) => Ok(Value::Bool(one == other)),
            (Value::Bool(holds), _) if is_computed => Ok(Value::Bool(*holds)),
            _ => self.among((None, input), (test, &candidate), differ_in_type),
        }
    }
}

/// True if a cell asks for a value of another type than its input has. The empty text asks whether
/// there is a value at all.
fn differ_in_type(input: &Value, wanted: &Value) -> bool {
    match (input, wanted) {
        (Value::Date(_) | Value::DateTime(_), Value::Date(_) | Value::DateTime(_)) => false,
        (_, Value::String(text)) if text.is_empty() => false,
        _ => input.type_name() != wanted.type_name(),
    }
}
