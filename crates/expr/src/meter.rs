//! Counts the fuel of an evaluation and refuses values that are too large. Every string, list and
//! context of an evaluation is made here.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::error::{Answer, EvalError, EvalErrorKind};
use crate::limits::Limits;
use crate::value::Value;

/// One step of fuel pays for this many bytes of text or weight.
const STEP_BYTES: usize = 64;

/// How many levels of evaluation may be open at once, with all functions that call each other.
const LEVELS_MAX: usize = 512;

/// The fuel of one evaluation, or of several that share it. It also counts their open levels, and
/// keeps why something is null.
#[derive(Debug)]
pub struct Fuel {
    left_steps: Cell<u64>,
    open_levels: Cell<usize>,
    failure: RefCell<Option<EvalError>>,
    /// It is kept apart from other failures, because an expression can deal with it.
    misfit: RefCell<Option<Box<EvalError>>>,
}

impl Fuel {
    /// Fuel for as many steps as the limits allow.
    pub fn new(limits: &Limits) -> Self {
        Fuel {
            left_steps: Cell::new(limits.fuel_steps_max),
            open_levels: Cell::new(0),
            failure: RefCell::new(None),
            misfit: RefCell::new(None),
        }
    }

    /// Why something such as `1 / 0` is null: the first reason since the last call. A misfit
    /// counts only if nothing else has failed.
    pub fn take_failure(&self) -> Option<EvalError> {
        let misfit = self.misfit.take();
        self.failure.take().or(misfit.map(|it| *it))
    }

    /// Keeps why something is null.
    pub(crate) fn note(&self, failure: EvalError) {
        if failure.kind == EvalErrorKind::Misfit {
            self.misfit.borrow_mut().get_or_insert_with(|| Box::new(failure));
        } else {
            self.failure.borrow_mut().get_or_insert(failure);
        }
    }

    /// Puts another misfit in the place of the one that is kept, and returns that one.
    pub(crate) fn swap_misfit(&self, other: Option<Box<EvalError>>) -> Option<Box<EvalError>> {
        self.misfit.replace(other)
    }

    /// How many steps are left.
    pub fn left_steps(&self) -> u64 {
        self.left_steps.get()
    }

    /// Takes steps. If there are not enough, none are left and the result is false.
    pub fn take(&self, steps: u64) -> bool {
        let left = self.left_steps.get().checked_sub(steps);
        self.left_steps.set(left.unwrap_or(0));
        left.is_some()
    }

    /// Runs `work` some levels further down. Fails if that is too deep.
    pub(crate) fn deeper<T>(&self, levels: usize, work: impl FnOnce() -> Answer<T>) -> Answer<T> {
        let before = self.open_levels.get();
        if before + levels > LEVELS_MAX {
            let message = "functions call each other too deep; use `for` over a list or a range";
            return Err(EvalError::new(EvalErrorKind::DepthExceeded, message));
        }
        self.open_levels.set(before + levels);
        let result = work();
        self.open_levels.set(before);
        result
    }
}

/// What is left of the limits.
#[derive(Clone, Copy)]
pub(crate) struct Meter<'a> {
    pub(crate) limits: &'a Limits,
    pub(crate) fuel: &'a Fuel,
}

impl<'a> Meter<'a> {
    pub(crate) fn new(limits: &'a Limits, fuel: &'a Fuel) -> Self {
        Meter { limits, fuel }
    }

    /// Takes `steps` of fuel.
    pub(crate) fn charge(&mut self, steps: usize) -> Answer<()> {
        match self.fuel.take(steps as u64) {
            true => Ok(()),
            false => Err(self.exhausted()),
        }
    }

    #[cold]
    pub(crate) fn exhausted(&self) -> EvalError {
        EvalError::new(
            EvalErrorKind::FuelExhausted,
            format!(
                "the expression needs more than {} steps; make it or its lists smaller",
                self.limits.fuel_steps_max
            ),
        )
    }

    /// Takes the fuel for work on `bytes` of text or weight.
    pub(crate) fn charge_bytes(&mut self, bytes: usize) -> Answer<()> {
        self.charge(bytes / STEP_BYTES)
    }

    /// Refuses a list of more items than allowed, before it is built.
    pub(crate) fn check_items(&self, items: usize) -> Answer<()> {
        if items <= self.limits.list_items_max {
            return Ok(());
        }
        Err(EvalError::new(
            EvalErrorKind::SizeExceeded,
            format!("a list would have more than {} items", self.limits.list_items_max),
        ))
    }

    /// Refuses a string of more bytes than allowed, before it is built, and charges for it.
    pub(crate) fn check_text(&mut self, bytes: usize) -> Answer<()> {
        self.check_text_bytes(bytes)?;
        self.charge_bytes(bytes)
    }

    /// Refuses a string of more bytes than allowed.
    pub(crate) fn check_text_bytes(&self, bytes: usize) -> Answer<()> {
        if bytes <= self.limits.string_bytes_max {
            return Ok(());
        }
        Err(EvalError::new(
            EvalErrorKind::SizeExceeded,
            format!("a string would have more than {} bytes", self.limits.string_bytes_max),
        ))
    }

    /// Refuses a value that weighs more or nests deeper than allowed, and charges for weighing it.
    pub(crate) fn check_value(&mut self, value: &Value) -> Answer<()> {
        let bytes = value.weight_within(self.limits.value_bytes_max)?;
        self.charge_bytes(bytes)
    }

    /// A string value.
    pub(crate) fn text(&mut self, text: impl AsRef<str>) -> Answer<Value> {
        self.check_text(text.as_ref().len())?;
        Ok(Value::from(text.as_ref()))
    }

    /// A list value.
    pub(crate) fn list(&mut self, items: Vec<Value>) -> Answer<Value> {
        self.charge(items.len())?;
        self.check_items(items.len())?;
        let value = Value::List(Arc::new(items));
        self.check_value(&value)?;
        Ok(value)
    }

    /// A context value.
    pub(crate) fn context(&mut self, entries: BTreeMap<Arc<str>, Value>) -> Answer<Value> {
        self.charge(entries.len())?;
        let value = Value::Context(Arc::new(entries));
        self.check_value(&value)?;
        Ok(value)
    }
}
