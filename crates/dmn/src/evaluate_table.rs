//! Evaluates decision tables by their hit policies.

use std::cell::Cell;
use std::cmp::Ordering;

use expr::{EvalError, EvalErrorKind, Value};
use xml::cut;

use crate::convert::for_column;
use crate::error::{Answer, DecisionErrorCode, Failure};
use crate::evaluate::{Evaluation, kind_of};
use crate::frame::Frame;
use crate::juel;
use crate::model::{Aggregation, HitPolicy, Table};
use crate::outcome::TableHits;

/// The value of an input, and the names that its cells see.
struct Looked<'e> {
    value: Value,
    frame: Frame<'e>,
    /// True once it is noted that a cell cannot test the value.
    is_told: Cell<bool>,
}

impl Evaluation<'_> {
    /// The value of a table, whose texts see the names in `frame`.
    pub(crate) fn table(&self, table: &Table, frame: &Frame<'_>) -> Answer {
        let mut looked = Vec::with_capacity(table.inputs.len());
        for (at, input) in table.inputs.iter().enumerate() {
            let place = format_args!("input {}", at + 1);
            let value = self.text(&input.expression, frame).map_err(|failure| failure.at(place))?;
            let value = for_column(input, value);
            let mut frame = Frame::with(frame, &input.variable, value.clone());
            if &*input.variable != juel::INPUT {
                frame.bind(&juel::INPUT.into(), value.clone());
            }
            looked.push(Looked { value, frame, is_told: Cell::new(false) });
        }
        let hits = self.hits(table, &looked)?;
        let (value, hits) = match hits.is_empty() {
            true => (self.without_hit(table, frame)?, hits),
            false => self.with_hits(table, hits, frame)?,
        };
        self.matched.borrow_mut().push(TableHits {
            decision: self.decision.borrow().clone(),
            table: table.id.clone(),
            rules: hits.into_iter().map(number).collect(),
        });
        Ok(value)
    }

    /// The rules that match. The search ends as soon as the hit policy needs no more.
    fn hits(&self, table: &Table, looked: &[Looked<'_>]) -> Answer<Vec<usize>> {
        let mut hits = Vec::new();
        for at in 0..table.rules.len() {
            if !self.holds(table, at, looked)? {
                continue;
            }
            hits.push(at);
            if table.hit_policy == HitPolicy::First {
                break;
            }
            if table.hit_policy == HitPolicy::Unique
                && let [first, second] = hits.as_slice()
            {
                let (first, second) = (number(*first), number(*second));
                let message =
                    format!("rules {first} and {second} both match, but the hit policy is UNIQUE");
                return Err(Failure::new(DecisionErrorCode::UniqueViolated, message));
            }
        }
        Ok(hits)
    }

    /// Whether a rule matches. A cell that cannot test its input is noted, unless another cell rules
    /// the match out.
    fn holds(&self, table: &Table, rule: usize, looked: &[Looked<'_>]) -> Answer<bool> {
        self.charge(1)?;
        let (mut holds, mut misfits) = (true, Vec::new());
        for (at, (cell, looked)) in table.rules[rule].cells.iter().zip(looked).enumerate() {
            let held = cell.holds(&looked.value, &looked.frame, self.limits, &self.fuel);
            let (held, misfit) = held.map_err(|error| in_cell(error, rule, at))?;
            // A column may test values of several types, each in its own rules.
            let is_for_others = || {
                let tested = &table.inputs[at].tested;
                tested.len() > 1
                    && tested.iter().any(|kind| kind.has(&looked.value))
                    && cell.tested_types().is_some()
            };
            match misfit.filter(|_| !is_for_others()) {
                Some(misfit) => misfits.push((at, misfit)),
                None if !held => return Ok(false),
                None => {}
            }
            holds &= held;
        }
        for (at, misfit) in misfits {
            if !looked[at].is_told.replace(true) {
                self.note(untested(table, (rule, at), &looked[at].value, misfit));
            }
        }
        Ok(holds)
    }

    /// The value if no rule matches: the default outputs, or null.
    fn without_hit(&self, table: &Table, frame: &Frame<'_>) -> Answer {
        if table.outputs.iter().all(|output| output.default.is_none()) {
            return match table.hit_policy {
                HitPolicy::RuleOrder | HitPolicy::OutputOrder | HitPolicy::Collect(None) => {
                    self.list(Vec::new())
                }
                HitPolicy::Collect(Some(Aggregation::Count)) => Ok(Value::from(0)),
                HitPolicy::Collect(Some(_))
                | HitPolicy::Unique
                | HitPolicy::Any
                | HitPolicy::Priority
                | HitPolicy::First => Ok(Value::Null),
            };
        }
        let mut values = Vec::with_capacity(table.outputs.len());
        for (at, output) in table.outputs.iter().enumerate() {
            let value = match &output.default {
                Some(program) => self.text(program, frame),
                None => Ok(Value::Null),
            };
            values.push(value.map_err(|f| f.at(format!("default of output {}", at + 1)))?);
        }
        let value = self.result(table, values)?;
        if table.hit_policy.gives_list() { self.list(vec![value]) } else { Ok(value) }
    }

    /// The value that the matching rules give, and the rules that it comes from.
    fn with_hits(
        &self,
        table: &Table,
        hits: Vec<usize>,
        frame: &Frame<'_>,
    ) -> Answer<(Value, Vec<usize>)> {
        let mut rows = Vec::with_capacity(hits.len());
        for hit in hits {
            rows.push((hit, self.outputs(table, hit, frame)?));
        }
        match table.hit_policy {
            HitPolicy::Any => check_equal(&rows)?,
            HitPolicy::Priority | HitPolicy::OutputOrder if rows.len() > 1 => {
                rows = self.ranked(table, rows, frame)?;
            }
            HitPolicy::Unique
            | HitPolicy::Priority
            | HitPolicy::First
            | HitPolicy::RuleOrder
            | HitPolicy::OutputOrder
            | HitPolicy::Collect(_) => {}
        }
        let gives_all = table.hit_policy.gives_list() || table.aggregate.is_some();
        if !gives_all {
            // With ANY, the value comes from all matching rules. With PRIORITY, it comes from the
            // best one.
            let is_any = table.hit_policy == HitPolicy::Any;
            let winners = if is_any { rows.len() } else { 1 };
            let hits = rows.iter().take(winners).map(|(hit, _)| *hit).collect();
            let first = rows.into_iter().next().map(|(_, values)| values).unwrap_or_default();
            return Ok((self.result(table, first)?, hits));
        }
        let mut values = Vec::with_capacity(rows.len());
        let mut hits = Vec::with_capacity(rows.len());
        for (hit, row) in rows {
            hits.push(hit);
            values.push(self.result(table, row)?);
        }
        let list = self.list(values)?;
        match &table.aggregate {
            Some(_) => Ok((self.aggregated(table, list)?, hits)),
            None => Ok((list, hits)),
        }
    }

    fn outputs(&self, table: &Table, rule: usize, frame: &Frame<'_>) -> Answer<Vec<Value>> {
        let mut values = Vec::with_capacity(table.outputs.len());
        for (at, program) in table.rules[rule].outputs.iter().enumerate() {
            let value = self.text(program, frame);
            values.push(value.map_err(|failure| {
                failure.at(format!("rule {}, output {}", number(rule), at + 1))
            })?);
        }
        Ok(values)
    }

    /// The outputs of one rule as one value. Several outputs become a context.
    fn result(&self, table: &Table, values: Vec<Value>) -> Answer {
        if table.outputs.len() == 1 {
            return Ok(values.into_iter().next().unwrap_or_default());
        }
        let names = table.outputs.iter().map(|output| output.name.clone().unwrap_or_default());
        self.context_of(names.zip(values).collect())
    }

    fn aggregated(&self, table: &Table, list: Value) -> Answer {
        let Some(program) = &table.aggregate else { return Ok(list) };
        let find = |name: &str| (name == "outputs").then(|| list.clone());
        let scope: &dyn expr::Scope = &find;
        let is_misfit = |it: &Failure| {
            it.cause.as_ref().is_some_and(|cause| cause.kind == EvalErrorKind::Misfit)
        };
        let value = self.text(program, scope);
        match value.or_else(|it| if is_misfit(&it) { Ok(Value::Null) } else { Err(it) })? {
            Value::Null => {
                let message = "the outputs of the matching rules cannot be aggregated: one of \
                               them is null or of another type";
                Err(Failure::new(DecisionErrorCode::AggregationFailed, message))
            }
            value => Ok(value),
        }
    }

    /// Sorts rules by the rank of their outputs in the lists of output values. The first output
    /// counts most. Rules of equal rank keep their order.
    fn ranked(
        &self,
        table: &Table,
        rows: Vec<(usize, Vec<Value>)>,
        frame: &Frame<'_>,
    ) -> Answer<Vec<(usize, Vec<Value>)>> {
        let mut columns = Vec::new();
        for (at, output) in table.outputs.iter().enumerate() {
            let Some(program) = &output.values else { continue };
            let values = self.text(program, frame);
            let values = values.map_err(|f| f.at(format!("output values of output {}", at + 1)))?;
            columns.push((at, values));
        }
        if columns.is_empty() {
            let message = "several rules match, but no output has output values to rank them by";
            return Err(Failure::new(DecisionErrorCode::PriorityUnknown, message));
        }
        let mut keyed = Vec::with_capacity(rows.len());
        for (hit, row) in rows {
            let mut key = Vec::with_capacity(columns.len());
            for (at, values) in &columns {
                key.push(self.rank(&row[*at], values).map_err(|failure| {
                    failure.at(format!("rule {}, output {}", number(hit), at + 1))
                })?);
            }
            keyed.push((key, (hit, row)));
        }
        keyed.sort_by(|(left, _), (right, _)| -> Ordering { left.cmp(right) });
        Ok(keyed.into_iter().map(|(_, row)| row).collect())
    }

    fn rank(&self, value: &Value, values: &Value) -> Answer<usize> {
        let items = match values {
            Value::List(items) => items.as_slice(),
            _ => &[],
        };
        let place = items.iter().position(|known| known == value);
        self.charge(1 + place.unwrap_or(items.len()))?;
        place.ok_or_else(|| {
            let message = "several rules match, and this output is not one of the output values";
            Failure::new(DecisionErrorCode::PriorityUnknown, message)
        })
    }
}

fn in_cell(error: EvalError, rule: usize, at: usize) -> Failure {
    Failure::of(error).at(format_args!("rule {}, input {}", number(rule), at + 1))
}

/// The failure of a cell that has met a value which it cannot use.
fn untested(
    table: &Table,
    (rule, at): (usize, usize),
    value: &Value,
    misfit: EvalError,
) -> Failure {
    let (input, cell) = (&table.inputs[at], &table.rules[rule].cells[at]);
    let (code, what) = (DecisionErrorCode::InputMismatch, cut(input.expression.source()));
    let failure = match (cell.tested_types().as_deref(), cell.program()) {
        (Some(_), _) if input.kind.coerce(value.clone()) == Value::Null => {
            Failure::mismatch(code, what, value, &input.kind)
        }
        (Some(types), Some(tests)) if !types.iter().any(|kind| kind.has(value)) => {
            let (found, rule, tests) = (kind_of(value), number(rule), cut(tests.source()));
            Failure::new(code, format!("{what} is {found}, but rule {rule} tests {tests}"))
        }
        _ => return in_cell(misfit, rule, at),
    };
    failure.at(format_args!("input {}", at + 1))
}

/// Checks that all matching rules of an ANY table give the same value.
fn check_equal(rows: &[(usize, Vec<Value>)]) -> Answer<()> {
    let Some(((first, expected), others)) = rows.split_first() else { return Ok(()) };
    match others.iter().find(|(_, row)| row != expected) {
        None => Ok(()),
        Some((other, _)) => {
            let (first, other) = (number(*first), number(*other));
            let message = format!(
                "rules {first} and {other} both match and give different outputs, but the hit \
                 policy is ANY"
            );
            Err(Failure::new(DecisionErrorCode::AnyViolated, message))
        }
    }
}

/// The number of a rule, from 1, as people count them.
fn number(rule: usize) -> u32 {
    u32::try_from(rule + 1).unwrap_or(u32::MAX)
}
