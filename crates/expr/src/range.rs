//! Ranges of values. Both ends have the same type, which must have an order. An end may be open.

use std::cmp::Ordering;

use serde::{Serialize, Serializer};

use crate::value::Value;

/// The values between two ends. The operators decide whether a value lies in the range.
#[derive(Debug, Clone, PartialEq)]
pub struct Range {
    start: Value,
    end: Value,
    start_included: bool,
    end_included: bool,
    form: Form,
}

/// How a range is written. Only intervals are stored. See [`Range::stored`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Form {
    /// `[1..5]` or `(< 5)`
    Interval,
    /// `(= 5)`. It has the same values as `[5..5]`, but is not equal to it.
    Only,
    /// `(!= 5)`. Both ends are the value that it leaves out.
    AllBut,
}

impl Range {
    /// Makes a range. An end that is null is open. `None` if both ends are open, have different
    /// types, or have no order.
    pub fn new(
        start: Value,
        end: Value,
        start_included: bool,
        end_included: bool,
    ) -> Option<Range> {
        let same = std::mem::discriminant(&start) == std::mem::discriminant(&end);
        let fits = match (&start, &end) {
            (Value::Null, Value::Null) => false,
            (Value::Null, bound) | (bound, Value::Null) => has_order(bound),
            (bound, _) => same && has_order(bound),
        };
        let start_included = start_included && start != Value::Null;
        let end_included = end_included && end != Value::Null;
        fits.then_some(Range { start, end, start_included, end_included, form: Form::Interval })
    }

    /// `(= value)` or `(!= value)`. `None` if the value has no order.
    pub(crate) fn around(value: Value, is_included: bool) -> Option<Range> {
        let form = if is_included { Form::Only } else { Form::AllBut };
        Some(Range { form, ..Range::new(value.clone(), value, is_included, is_included)? })
    }

    pub(crate) fn form(&self) -> Form {
        self.form
    }

    /// The interval with the same values, as a result may hold it. `(!= 5)` has none.
    pub fn stored(&self) -> Option<Range> {
        (self.form != Form::AllBut).then(|| Range { form: Form::Interval, ..self.clone() })
    }

    /// The start. Null if it is open.
    pub fn start(&self) -> &Value {
        &self.start
    }

    /// The end. Null if it is open.
    pub fn end(&self) -> &Value {
        &self.end
    }

    /// Whether the start is one of the values.
    pub fn start_included(&self) -> bool {
        self.start_included
    }

    /// Whether the end is one of the values.
    pub fn end_included(&self) -> bool {
        self.end_included
    }

    /// The properties of a range, by their names in FEEL.
    pub fn properties(&self) -> [(&'static str, Value); 4] {
        [
            ("start", self.start.clone()),
            ("end", self.end.clone()),
            ("start included", Value::Bool(self.start_included)),
            ("end included", Value::Bool(self.end_included)),
        ]
    }

    pub(crate) fn total_cmp(&self, other: &Range) -> Ordering {
        let included = |range: &Range| (range.start_included, range.end_included, range.form);
        self.start
            .total_cmp(&other.start)
            .then_with(|| self.end.total_cmp(&other.end))
            .then_with(|| included(self).cmp(&included(other)))
    }
}

/// Whether values of this type can be the ends of a range.
fn has_order(value: &Value) -> bool {
    match value {
        Value::Number(_)
        | Value::String(_)
        | Value::Date(_)
        | Value::Time(_)
        | Value::DateTime(_)
        | Value::DayTimeDuration(_)
        | Value::YearMonthDuration(_) => true,
        Value::Null
        | Value::Bool(_)
        | Value::List(_)
        | Value::Context(_)
        | Value::Range(_)
        | Value::Function(_) => false,
    }
}

/// Stored as start, end and whether each is included.
impl Serialize for Range {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.start, &self.end, self.start_included, self.end_included).serialize(serializer)
    }
}
