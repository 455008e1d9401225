//! `for`, `some` and `every`.

use std::sync::Arc;

use super::{Evaluator, Frame};
use crate::ast::{Node, NodeId};
use crate::error::{Answer, EvalError};
use crate::range::Form;
use crate::temporal::Date;
use crate::value::Value;

impl<'p> Evaluator<'p> {
    pub(super) fn collect(
        &mut self,
        iterations: &'p [(Arc<str>, NodeId)],
        body: NodeId,
        reads_partial: bool,
    ) -> Answer<Value> {
        // The body sees the results as `partial`. They are copied only if the body keeps them.
        let mut results = Arc::new(Vec::new());
        let end = self.iterate(iterations, &mut |evaluator| {
            let result = match reads_partial {
                true => evaluator.with_partial(&results, body)?,
                false => evaluator.eval(body)?,
            };
            evaluator.meter.check_items(results.len() + 1)?;
            if reads_partial && Arc::strong_count(&results) > 1 {
                evaluator.meter.charge(results.len())?;
            }
            Arc::make_mut(&mut results).push(result);
            Ok(true)
        })?;
        match end {
            IterationEnd::NotIterable => Ok(Value::Null),
            IterationEnd::Complete | IterationEnd::Stopped => {
                self.meter.list(Arc::unwrap_or_clone(results))
            }
        }
    }

    /// Evaluates the body of a `for` that reads its results so far.
    fn with_partial(&mut self, results: &Arc<Vec<Value>>, body: NodeId) -> Answer<Value> {
        self.frames.push(Frame::Named("partial", Value::List(results.clone())));
        let result = self.eval(body);
        self.frames.pop();
        let result = result?;
        // Results could contain each other and become too deep before the whole list is checked.
        if !matches!(result, Value::Number(_) | Value::Bool(_) | Value::Null) {
            self.meter.check_value(&result)?;
        }
        Ok(result)
    }

    /// The first true decides `some`, the first false decides `every`.
    pub(super) fn quantify(
        &mut self,
        every: bool,
        iterations: &'p [(Arc<str>, NodeId)],
        body: NodeId,
    ) -> Answer<Value> {
        let mut result = Value::Bool(every);
        let end = self.iterate(iterations, &mut |evaluator| {
            let value = evaluator.eval(body)?;
            match evaluator.truth(body, &value) {
                Some(flag) if flag != every => {
                    result = Value::Bool(flag);
                    return Ok(false);
                }
                Some(_) => {}
                None => result = Value::Null,
            }
            Ok(true)
        })?;
        Ok(if end == IterationEnd::NotIterable { Value::Null } else { result })
    }

    /// Runs `each` for every combination, until it returns false.
    fn iterate(
        &mut self,
        iterations: &'p [(Arc<str>, NodeId)],
        each: &mut dyn FnMut(&mut Self) -> Answer<bool>,
    ) -> Answer<IterationEnd> {
        let Some(((name, domain), inner)) = iterations.split_first() else {
            return Ok(if each(self)? { IterationEnd::Complete } else { IterationEnd::Stopped });
        };
        let Some(domain) = self.domain(*domain)? else { return Ok(IterationEnd::NotIterable) };
        for at in 0..domain.len() {
            self.meter.charge(1)?;
            self.frames.push(Frame::Named(name, domain.get(at)));
            let end = self.iterate(inner, each);
            self.frames.pop();
            match end? {
                IterationEnd::Complete => {}
                end @ (IterationEnd::Stopped | IterationEnd::NotIterable) => return Ok(end),
            }
        }
        Ok(IterationEnd::Complete)
    }

    /// The items of an iteration: a list, or a range of integers or days. Any other value counts as
    /// a list with one item. Null cannot be iterated. Fails for any other range, and for one that
    /// ends before its start.
    fn domain(&mut self, id: NodeId) -> Answer<Option<Domain>> {
        if let Node::Steps { from, to } = self.program.node(id) {
            let (first, last) = (self.look(*from)?, self.look(*to)?);
            let found = steps((&first, true), (&last, true));
            if found.is_none() {
                self.usable(Value::Null, "..", &[(Some(*from), &first), (Some(*to), &last)])?;
            }
            return Ok(found);
        }
        Ok(match self.eval(id)? {
            Value::List(items) => Some(Domain::Items(items)),
            Value::Range(range) => {
                let (start, end) = (range.start(), range.end());
                let rises = range.form() != Form::AllBut && start.total_cmp(end).is_le();
                let found = steps((start, range.start_included()), (end, range.end_included()));
                let message = "a loop needs a range of whole numbers or days that counts up";
                Some(found.filter(|_| rises).ok_or_else(|| EvalError::misfit(message))?)
            }
            Value::Null => None,
            single => Some(Domain::Items(Arc::new(vec![single]))),
        })
    }
}

/// How an iteration ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IterationEnd {
    Complete,
    /// The body needed no more items.
    Stopped,
    /// A value cannot be iterated.
    NotIterable,
}

/// The items of a `for`.
enum Domain {
    Items(Arc<Vec<Value>>),
    Steps { kind: StepKind, first: i64, count: u64, step: i64 },
}

#[derive(Clone, Copy)]
enum StepKind {
    Integers,
    /// Days from the epoch.
    Days,
}

impl Domain {
    fn len(&self) -> u64 {
        match self {
            Domain::Items(items) => items.len() as u64,
            Domain::Steps { count, .. } => *count,
        }
    }

    fn get(&self, at: u64) -> Value {
        match self {
            Domain::Items(items) => {
                usize::try_from(at).ok().and_then(|at| items.get(at)).cloned().unwrap_or_default()
            }
            Domain::Steps { kind, first, step, .. } => {
                // The number is always within the range, so nothing wraps.
                let number = first.wrapping_add(step.wrapping_mul(at as i64));
                match kind {
                    StepKind::Integers => Value::from(number),
                    StepKind::Days => Value::from(Date::from_days(number)),
                }
            }
        }
    }
}

/// The integers or days from one end to the other, upwards or downwards. `None` if an end is
/// something else.
fn steps(
    (low, low_included): (&Value, bool),
    (high, high_included): (&Value, bool),
) -> Option<Domain> {
    let ends = match (low, high) {
        (Value::Number(low), Value::Number(high)) => {
            low.to_i64().zip(high.to_i64()).map(|ends| (StepKind::Integers, ends))
        }
        (Value::Date(low), Value::Date(high)) => {
            Some((StepKind::Days, (low.days_from_epoch(), high.days_from_epoch())))
        }
        _ => None,
    };
    let (kind, (low, high)) = ends?;
    let step = if low <= high { 1 } else { -1 };
    let excluded = u64::from(!low_included) + u64::from(!high_included);
    let count = high.abs_diff(low).saturating_add(1).saturating_sub(excluded);
    let first = if low_included { low } else { low.saturating_add(step) };
    Some(Domain::Steps { kind, first, count, step })
}
