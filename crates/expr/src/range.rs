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
        fits.then_some(Range { start, end, start_included, end_included })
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
        let included = |range: &Range| (range.start_included, range.end_included);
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
