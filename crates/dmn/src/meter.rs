//! Limits the values that boxed expressions build, and charges fuel for building them.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{VALUE_DEPTH_MAX, Value};

use crate::error::{Answer, DecisionErrorCode, Failure};
use crate::evaluate::Evaluation;

/// One step of fuel pays for this many bytes, as in `expr`.
const STEP_BYTES: usize = 64;

impl Evaluation<'_> {
    /// Takes `steps` of fuel.
    pub(crate) fn charge(&self, steps: usize) -> Answer<()> {
        if self.fuel.take(steps as u64) {
            return Ok(());
        }
        let message = "the decision takes more steps than allowed";
        Err(Failure::new(DecisionErrorCode::TooMuchWork, message))
    }

    /// A list of these values. Each value is already within the limits.
    pub(crate) fn list(&self, items: Vec<Value>) -> Answer {
        self.check_items(items.len())?;
        self.check_parts(items.iter())?;
        Ok(Value::List(Arc::new(items)))
    }

    /// A context of these values. Each value is already within the limits.
    pub(crate) fn context_of(&self, entries: BTreeMap<Arc<str>, Value>) -> Answer {
        self.charge(entries.len())?;
        self.check_parts(entries.values())?;
        Ok(Value::Context(Arc::new(entries)))
    }

    /// Refuses a list of more items than allowed.
    pub(crate) fn check_items(&self, items: usize) -> Answer<()> {
        self.charge(1)?;
        let items_max = self.limits.list_items_max;
        if items <= items_max {
            return Ok(());
        }
        let message = format!("a list would have more than {items_max} items");
        Err(Failure::new(DecisionErrorCode::TooLarge, message))
    }

    /// Refuses parts that are too heavy together, or too deep for one more level.
    fn check_parts<'v>(&self, parts: impl Iterator<Item = &'v Value>) -> Answer<()> {
        let bytes_max = self.limits.value_bytes_max;
        let mut bytes: usize = 0;
        for part in parts {
            if !nests_within(part, VALUE_DEPTH_MAX - 1) {
                let message = format!("a value would nest deeper than {VALUE_DEPTH_MAX} levels");
                return Err(Failure::new(DecisionErrorCode::TooLarge, message));
            }
            let own = part.size_bytes();
            self.charge(1 + own / STEP_BYTES)?;
            bytes = bytes.saturating_add(own);
            if bytes > bytes_max {
                let message = format!("a value would weigh more than {bytes_max} bytes");
                return Err(Failure::new(DecisionErrorCode::TooLarge, message));
            }
        }
        Ok(())
    }
}

/// Whether lists and contexts nest at most `levels_max` deep.
fn nests_within(value: &Value, levels_max: usize) -> bool {
    let mut inner: Box<dyn Iterator<Item = &Value>> = match value {
        Value::List(items) => Box::new(items.iter()),
        Value::Context(entries) => Box::new(entries.values()),
        _ => return true,
    };
    levels_max > 0 && inner.all(|value| nests_within(value, levels_max - 1))
}
