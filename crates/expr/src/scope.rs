//! Where an expression finds its variables.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::error::Answer;
use crate::function::Foreign;
use crate::value::Value;

/// The variables that an evaluation can see. `get` must be cheap. During one evaluation, it must
/// always give the same value for the same name. Cloning a [`Value`] is cheap.
pub trait Scope {
    /// The value of a variable. `None` if there is no such variable.
    fn get(&self, name: &str) -> Option<Value>;

    /// The time for `now()` and `today()`, in milliseconds since 1970-01-01T00:00:00Z. It must be
    /// the same during one evaluation. If it is `None`, both give null.
    fn now_millis(&self) -> Option<i64> {
        None
    }

    /// The name of the zone whose day `today()` gives. If it is `None`, that is UTC. If the name is
    /// not known, `today()` gives null.
    fn time_zone(&self) -> Option<String> {
        None
    }

    /// The numbers of which one call of `uuid()` or `random number()` makes its value. They must
    /// differ from those of every other call. If they are `None`, both functions fail.
    fn draw(&self) -> Option<Vec<u64>> {
        None
    }

    /// Runs a function of the caller. The arguments have the order and the types of the parameters.
    /// The work must be paid with the [`Fuel`](crate::Fuel) of the evaluation. By default such
    /// functions give null.
    fn call(&self, _function: &Foreign, _arguments: Vec<Value>) -> Answer<Value> {
        Ok(Value::Null)
    }
}

impl Scope for BTreeMap<String, Value> {
    fn get(&self, name: &str) -> Option<Value> {
        self.get(name).cloned()
    }
}

impl Scope for BTreeMap<Arc<str>, Value> {
    fn get(&self, name: &str) -> Option<Value> {
        self.get(name).cloned()
    }
}

/// The entries of a context; any other value has no variables.
impl Scope for Value {
    fn get(&self, name: &str) -> Option<Value> {
        match self {
            Value::Context(entries) => entries.get(name).cloned(),
            _ => None,
        }
    }
}

/// No variables.
impl Scope for () {
    fn get(&self, _name: &str) -> Option<Value> {
        None
    }
}

/// Any function from a name to a value.
impl<F: Fn(&str) -> Option<Value>> Scope for F {
    fn get(&self, name: &str) -> Option<Value> {
        self(name)
    }
}
