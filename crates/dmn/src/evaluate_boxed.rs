//! Evaluates boxed expressions. `evaluate_table.rs` evaluates decision tables.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use expr::{Foreign, Program, Scope, Type, Value};

use crate::error::{Answer, DecisionErrorCode, Failure};
use crate::evaluate::{Evaluation, kind_of};
use crate::frame::{Frame, Outer};
use crate::model::{Entry, Expression, ExpressionIndex, FunctionIndex};

/// How many boxed expressions and functions may be nested. The evaluator calls itself for each.
const OPEN_LEVELS_MAX: usize = 128;

impl Evaluation<'_> {
    /// The value of an expression, which sees the names in `frame`. What fails is null and noted.
    ///
    /// # Errors
    ///
    /// A limit is reached.
    pub(crate) fn expression(&self, index: ExpressionIndex, frame: &Frame<'_>) -> Answer {
        self.charge(1)?;
        let open = self.open_levels.get();
        if open == OPEN_LEVELS_MAX {
            let message = "expressions and functions nest too deep; use `for` over a list";
            return Err(Failure::new(DecisionErrorCode::TooLarge, message));
        }
        self.open_levels.set(open + 1);
        let value = self.expression_inside(index, frame);
        self.open_levels.set(open);
        match value {
            Err(failure) if !failure.ends_all() => {
                self.note(failure);
                Ok(Value::Null)
            }
            other => other,
        }
    }

    fn expression_inside(&self, index: ExpressionIndex, frame: &Frame<'_>) -> Answer {
        match self.model.expression(index) {
            Expression::Literal(program) => self.text(program, frame),
            Expression::Faulty(reason) => {
                Err(Failure::new(DecisionErrorCode::Faulty, reason.to_string()))
            }
            Expression::Typed { inner, kind } => {
                let value = self.expression(*inner, frame)?;
                Ok(self.as_declared(kind, value, "the value"))
            }
            Expression::Table(table) => self.table(table, frame),
            Expression::Context { entries, result } => self.context(entries, *result, frame),
            Expression::Function(function) => self.function(*function, frame),
            Expression::Invocation { arguments, call } => self.invocation(arguments, call, frame),
            Expression::List(items) => self.list(self.all(items, frame)?),
            Expression::Relation { columns, rows } => self.relation(columns, rows, frame),
            Expression::Conditional { condition, then, otherwise } => {
                match self.condition(*condition, frame)? {
                    Some(true) => self.expression(*then, frame),
                    Some(false) | None => self.expression(*otherwise, frame),
                }
            }
            Expression::For { variable, domain, body } => {
                self.collect(variable, *domain, *body, frame)
            }
            Expression::Quantified { every, variable, domain, body } => {
                self.quantify(*every, (variable, *domain), *body, frame)
            }
            Expression::Filter { base, condition } => self.filter(*base, *condition, frame),
        }
    }

    /// Converts a value to its declared type. If it does not fit, it is null and this is noted.
    pub(crate) fn as_declared(&self, kind: &Type, value: Value, what: impl Display) -> Value {
        self.fitted(kind, &value, value.clone(), what)
    }

    /// Like [`Self::as_declared`]. The note names the value `found`, which had another form.
    pub(crate) fn fitted(
        &self,
        kind: &Type,
        found: &Value,
        value: Value,
        what: impl Display,
    ) -> Value {
        let value = kind.coerce(value);
        if value == Value::Null && *found != Value::Null {
            self.note(Failure::mismatch(DecisionErrorCode::TypeMismatch, what, found, kind));
        }
        value
    }

    fn all(&self, indexes: &[ExpressionIndex], frame: &Frame<'_>) -> Answer<Vec<Value>> {
        indexes.iter().map(|index| self.expression(*index, frame)).collect()
    }

    fn context(
        &self,
        entries: &[Entry],
        result: Option<ExpressionIndex>,
        frame: &Frame<'_>,
    ) -> Answer {
        let mut inner = Frame::new(Outer::Frame(frame));
        let mut values = BTreeMap::new();
        for entry in entries {
            // A function that a text defines can call itself by the name of its entry.
            let value = self.expression(entry.value, &inner)?.with_own_name(&entry.name);
            values.insert(entry.name.clone(), value.clone());
            inner.bind(&entry.name, value);
        }
        match result {
            Some(result) => self.expression(result, &inner),
            None => self.context_of(values),
        }
    }

    /// A boxed function as a value. It captures the values that its body reads.
    fn function(&self, index: FunctionIndex, frame: &Frame<'_>) -> Answer {
        let function = &self.model.functions[index.0 as usize];
        self.charge(function.captures.len())?;
        let captured = |name: &Arc<str>| Some((name.clone(), frame.get(name)?));
        Ok(Value::from(Foreign {
            number: index.0,
            parameters: function.parameters.clone(),
            result: None,
            captured: function.captures.iter().filter_map(captured).collect(),
        }))
    }

    fn invocation(
        &self,
        arguments: &[(Arc<str>, ExpressionIndex)],
        call: &Program,
        frame: &Frame<'_>,
    ) -> Answer {
        let mut inner = Frame::new(Outer::Frame(frame));
        for (name, argument) in arguments {
            inner.bind(name, self.expression(*argument, frame)?);
        }
        self.text(call, &inner)
    }

    fn relation(
        &self,
        columns: &[Arc<str>],
        rows: &[Vec<ExpressionIndex>],
        frame: &Frame<'_>,
    ) -> Answer {
        let mut contexts = Vec::with_capacity(rows.len());
        for row in rows {
            let values = self.all(row, frame)?;
            contexts.push(self.context_of(columns.iter().cloned().zip(values).collect())?);
        }
        self.list(contexts)
    }

    /// The items of a loop. A single value counts as a list with one item.
    fn domain(&self, index: ExpressionIndex, frame: &Frame<'_>) -> Answer<Arc<Vec<Value>>> {
        Ok(match self.expression(index, frame)? {
            Value::List(items) => items,
            Value::Null => Arc::default(),
            single => Arc::new(vec![single]),
        })
    }

    /// The value of a condition: true, false or null. Fails if it is anything else.
    fn condition(&self, index: ExpressionIndex, frame: &Frame<'_>) -> Answer<Option<bool>> {
        match self.expression(index, frame)? {
            Value::Bool(flag) => Ok(Some(flag)),
            Value::Null => Ok(None),
            other => {
                let message = format!("a condition gives {}, not true or false", kind_of(&other));
                Err(Failure::new(DecisionErrorCode::TypeMismatch, message))
            }
        }
    }

    fn collect(
        &self,
        variable: &Arc<str>,
        domain: ExpressionIndex,
        body: ExpressionIndex,
        frame: &Frame<'_>,
    ) -> Answer {
        let domain = self.domain(domain, frame)?;
        self.check_items(domain.len())?;
        let mut results = Vec::with_capacity(domain.len());
        for item in domain.iter() {
            results.push(self.expression(body, &Frame::with(frame, variable, item.clone()))?);
        }
        self.list(results)
    }

    /// The first true decides `some`, the first false decides `every`. If no item decides and one
    /// is null, the result is null.
    fn quantify(
        &self,
        every: bool,
        (variable, domain): (&Arc<str>, ExpressionIndex),
        body: ExpressionIndex,
        frame: &Frame<'_>,
    ) -> Answer {
        let mut result = Value::Bool(every);
        for item in self.domain(domain, frame)?.iter() {
            match self.condition(body, &Frame::with(frame, variable, item.clone()))? {
                Some(flag) if flag != every => return Ok(Value::Bool(flag)),
                Some(_) => {}
                None => result = Value::Null,
            }
        }
        Ok(result)
    }

    fn filter(
        &self,
        base: ExpressionIndex,
        condition: ExpressionIndex,
        frame: &Frame<'_>,
    ) -> Answer {
        let mut kept = Vec::new();
        for item in self.domain(base, frame)?.iter() {
            if self.condition(condition, &Frame::of_item(frame, item.clone()))? == Some(true) {
                kept.push(item.clone());
            }
        }
        self.list(kept)
    }
}
