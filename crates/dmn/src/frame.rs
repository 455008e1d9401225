//! The names that a part of a decision can see. They are searched in a chain of frames, from the
//! inside out, then in the file, then among the variables of the caller.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{EvalError, Foreign, Scope, Value};

use crate::evaluate::Evaluation;

/// One frame of names.
pub(crate) struct Frame<'e> {
    names: FrameNames,
    outer: Outer<'e>,
}

enum FrameNames {
    Entries(BTreeMap<Arc<str>, Value>),
    /// The item of a filter. It is named `item`, and its entries are visible by their names.
    Item(Value),
}

/// What is around a frame.
#[derive(Clone, Copy)]
pub(crate) enum Outer<'e> {
    Frame(&'e Frame<'e>),
    Base(&'e Base<'e>),
}

/// What is around the outermost frame.
pub(crate) struct Base<'e> {
    pub(crate) evaluation: &'e Evaluation<'e>,
    /// Functions and imports that all texts of the file see.
    pub(crate) globals: &'e BTreeMap<Arc<str>, Value>,
    /// The caller. It gives variables and the time.
    pub(crate) caller: &'e dyn Scope,
    /// True if the variables of the caller are visible. A function does not see them.
    pub(crate) sees_variables: bool,
}

impl<'e> Frame<'e> {
    pub(crate) fn new(outer: Outer<'e>) -> Self {
        Self { names: FrameNames::Entries(BTreeMap::new()), outer }
    }

    /// A frame inside `outer` with one name.
    pub(crate) fn with(outer: &'e Frame<'e>, name: &Arc<str>, value: Value) -> Self {
        let names = BTreeMap::from([(name.clone(), value)]);
        Self { names: FrameNames::Entries(names), outer: Outer::Frame(outer) }
    }

    /// The frame inside `outer` for the condition of a filter, which looks at `item`.
    pub(crate) fn of_item(outer: &'e Frame<'e>, item: Value) -> Self {
        Self { names: FrameNames::Item(item), outer: Outer::Frame(outer) }
    }

    /// Adds a name. The frame of an item has no names of its own.
    pub(crate) fn bind(&mut self, name: &Arc<str>, value: Value) {
        if let FrameNames::Entries(entries) = &mut self.names {
            entries.insert(name.clone(), value);
        }
    }

    fn base(&self) -> &'e Base<'e> {
        let mut outer = self.outer;
        loop {
            match outer {
                Outer::Frame(frame) => outer = frame.outer,
                Outer::Base(base) => return base,
            }
        }
    }
}

impl Scope for Frame<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let mut frame = self;
        loop {
            let found = match &frame.names {
                FrameNames::Entries(entries) => entries.get(name).cloned(),
                FrameNames::Item(item) => item.get(name).or((name == "item").then(|| item.clone())),
            };
            match (found, frame.outer) {
                (Some(value), _) => return Some(value),
                (None, Outer::Frame(outer)) => frame = outer,
                (None, Outer::Base(base)) => return base.get(name),
            }
        }
    }

    fn now_millis(&self) -> Option<i64> {
        self.base().caller.now_millis()
    }

    fn time_zone(&self) -> Option<String> {
        self.base().caller.time_zone()
    }

    fn draw(&self) -> Option<Vec<u64>> {
        self.base().caller.draw()
    }

    fn call(&self, function: &Foreign, arguments: Vec<Value>) -> Result<Value, EvalError> {
        let base = self.base();
        base.evaluation.call(function, arguments, base.caller)
    }
}

impl Base<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let known = self.globals.get(name).cloned();
        known.or_else(|| self.caller.get(name).filter(|_| self.sees_variables))
    }
}
