//! Calculates fields. They follow from the entered fields alone, and they are stored with the same fact
//! that changes one of those. So they are true after every fact.
//!
//! A field that does not appear is emptied in the same way, so that its last value decides nothing.
//!
//! A calculation never stops an instance. What can't be calculated is null.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, FormField};
use expr::{Fuel, Value};

use super::borrowed;
use super::range::{self, measure};
use super::types::{self, ROWS_MAX};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::clock::Clock;
use crate::instance::{Holder, Instance};
use crate::key::LocalId;
use crate::limits::Limits;
use crate::model::Model;

/// Evaluates the expressions of a form. They share one fuel, however many rows there are.
pub(super) struct Evaluator<'a> {
    model: &'a Model,
    limits: &'a Limits,
    fuel: Fuel,
    /// Only checks know the time.
    now: Option<Clock<'a>>,
}

/// What an expression sees: the columns of its row, then the fields.
struct Seen<'a> {
    values: &'a Variables,
    row: Option<(&'a FormField, &'a Value)>,
    now: Option<Clock<'a>>,
}

impl expr::Scope for Seen<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let row = self.row.filter(|(table, _)| table.columns.iter().any(|it| it.name == name));
        row.map(|(_, row)| types::member(row, name)).or_else(|| self.values.get(name)).cloned()
    }

    fn now_millis(&self) -> Option<i64> {
        self.now?.millis()
    }

    fn time_zone(&self) -> Option<String> {
        self.now.map(Clock::time_zone)
    }
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(model: &'a Model, limits: &'a Limits, now: Option<Clock<'a>>) -> Self {
        Self { model, limits, fuel: Fuel::new(&limits.decision), now }
    }

    /// The value of an expression. None if it is beyond the limits.
    pub(super) fn value(
        &self,
        expression: &Expression,
        values: &Variables,
        row: Option<(&FormField, &Value)>,
    ) -> Option<Value> {
        let (program, seen) = (self.model.program(expression), Seen { values, row, now: self.now });
        expr::evaluate_with(program, &seen, &self.limits.expr, &self.fuel).ok()
    }
}

/// The value of every field: from the first of these that has it, or else null.
pub(super) fn values_of(model: &Model, layers: &[&Variables]) -> Variables {
    let value = |name: &str| layers.iter().find_map(|it| it.get(name)).cloned().unwrap_or_default();
    model.definition().form.iter().map(|it| (it.name.as_str().into(), value(&it.name))).collect()
}

/// What a calculation has found beside the values.
pub(super) struct Calculated {
    /// The first field that is beyond the limits.
    pub(super) failed: Option<usize>,
    /// The fields that do not appear.
    pub(super) absent: BTreeSet<usize>,
}

/// Calculates within the values of all fields, and empties those that do not appear.
pub(super) fn calculate(model: &Model, limits: &Limits, values: &mut Variables) -> Calculated {
    let (fields, evaluator) = (&model.definition().form, Evaluator::new(model, limits, None));
    let (mut failed, mut absent, mut bytes) = (None, BTreeSet::new(), 0);
    // What somebody has sent for a calculated column must not go into any result.
    for is_clearing in [true, false] {
        for &(at, column) in &model.form().order {
            let field = &fields[at];
            if let Some(show) = field.show.as_ref().filter(|_| column.is_none() && !is_clearing) {
                match evaluator.value(show, values, None) {
                    Some(Value::Bool(true)) => {}
                    // No value is lost because of a limit.
                    None => failed = failed.or(Some(at)),
                    Some(_) => {
                        absent.insert(at);
                        values.insert(field.name.as_str().into(), Value::Null);
                        continue;
                    }
                }
            }
            let mut result = |of: &FormField, row: Option<&Value>| {
                let Some(expression) = of.calculate.as_ref().filter(|_| !is_clearing) else {
                    return Value::Null;
                };
                let found = evaluator.value(expression, values, row.map(|row| (field, row)));
                let found = found.map(|it| types::of_result(of, it));
                bytes += found.as_ref().map_or(0, Value::size_bytes);
                found.filter(|_| bytes <= limits.variable_bytes_max).unwrap_or_else(|| {
                    failed.get_or_insert(at);
                    Value::Null
                })
            };
            let value = match (column.map(|it| &field.columns[it]), &values[field.name.as_str()]) {
                (None, _) if field.calculate.is_none() => continue,
                (None, _) => result(field, None),
                (Some(column), Value::List(rows)) if rows.len() <= ROWS_MAX => {
                    let rows =
                        rows.iter().map(|row| with(row, &column.name, result(column, Some(row))));
                    Value::List(Arc::new(rows.collect()))
                }
                (Some(_), _) => continue,
            };
            values.insert(field.name.as_str().into(), value);
        }
    }
    Calculated { failed, absent }
}

/// The names of the fields that do not appear with these values. The first layer that has a value counts.
pub(crate) fn absent(model: &Model, limits: &Limits, layers: &[&Variables]) -> Vec<String> {
    let fields = &model.definition().form;
    if fields.iter().all(|it| it.show.is_none()) {
        return Vec::new();
    }
    let found = calculate(model, limits, &mut values_of(model, layers));
    found.absent.into_iter().map(|at| fields[at].name.clone()).collect()
}

/// What a calculated field would be if the entered fields had these values.
pub(crate) fn result_for(
    model: &Model,
    limits: &Limits,
    name: &str,
    value: impl Fn(&str) -> Value,
) -> Option<Value> {
    let entered = model.definition().form.iter().filter(|it| it.calculate.is_none());
    let entered = entered.map(|it| (it.name.as_str().into(), value(&it.name))).collect();
    let mut values = values_of(model, &[&entered]);
    calculate(model, limits, &mut values);
    values.remove(name)
}

/// The calculated fields that some variables go into, and that have other values in the second state, with those.
pub(crate) fn changed_by(
    model: &Model,
    states: [&Instance; 2],
    sources: impl IntoIterator<Item: AsRef<str>>,
) -> Variables {
    let made = BTreeSet::from_iter(sources.into_iter().flat_map(|it| model.made_of(it.as_ref())));
    let fields = model.definition().form.iter();
    let changed = fields.filter(|it| it.calculate.is_some() && made.contains(&it.name));
    let changed = changed.filter_map(|field| {
        let [old, new] = states.map(|it| it.variable_in(Instance::ROOT_REGION, &field.name));
        new.filter(|_| old != new).map(|it| (field.name.as_str().into(), it.clone()))
    });
    changed.collect()
}

/// A row with another value in one cell.
pub(super) fn with(row: &Value, column: &str, value: Value) -> Value {
    let mut row = row.clone();
    if let Value::Context(cells) = &mut row {
        Arc::make_mut(cells).insert(column.into(), value);
    }
    row
}

/// Adds to `set` the calculated values that change when it is written over `held`. A calculated value
/// in `set` itself is replaced. A field that does not appear becomes null.
pub fn add_calculated(model: &Model, limits: &Limits, held: &Variables, set: &mut Variables) {
    if model.form().order.is_empty() {
        return;
    }
    let mut values = values_of(model, &[set, held]);
    calculate(model, limits, &mut values);
    for (at, _) in &model.form().order {
        let field = &model.definition().form[*at];
        let Some((name, value)) = values.remove_entry(field.name.as_str()) else { continue };
        // Only a calculated field becomes a variable without a value.
        let old = held.get(&name).or(field.calculate.is_none().then_some(&Value::Null));
        if set.contains_key(&name) || old != Some(&value) {
            set.insert(name, value);
        }
    }
}

/// Does the same for variables that are about to be written into the process.
pub(crate) fn follow(ctx: &Ctx<'_>, set: &mut Variables) {
    let (model, held) = (ctx.model, &ctx.state().region(Instance::ROOT_REGION).variables);
    let add_own = |set: &mut Variables| {
        if has_results(model) && set.keys().any(|name| model.field(name).is_some()) {
            add_results(ctx, held, set);
        }
    };
    add_own(set);
    // The first variables of a called instance are what its call has given.
    if !held.is_empty() && borrowed::follow(ctx, held, set) {
        add_own(set);
    }
}

/// True if the engine adds something to what is entered.
pub(super) fn has_results(model: &Model) -> bool {
    !model.form().order.is_empty() || range::fields(model).next().is_some()
}

/// Measures the ranges in `set`, and then adds the calculated values.
pub(crate) fn add_results(ctx: &Ctx<'_>, held: &Variables, set: &mut Variables) {
    measure(ctx.model, ctx.library, held, set);
    add_calculated(ctx.model, ctx.limits, held, set);
}

/// What a person has entered at a task, with the results of the form. These variables may stay in a
/// scope of their own, where nothing else is calculated.
pub(crate) fn with_results<'a>(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    entered: &'a Variables,
) -> Cow<'a, Variables> {
    if !has_results(ctx.model) || !matches!(ctx.element(element).kind, ElementKind::UserTask(_)) {
        return Cow::Borrowed(entered);
    }
    let mut all = entered.clone();
    add_results(ctx, &ctx.state().variables_seen(branch), &mut all);
    all.retain(|name, _| entered.contains_key(name) || ctx.results_stay_local(element));
    Cow::Owned(all)
}

/// Calculates all fields anew: at the start, and when the form is another one.
pub(crate) fn renew(ctx: &mut Ctx<'_>) {
    let held = &ctx.state().region(Instance::ROOT_REGION).variables;
    let mut set = range::anew(ctx.model, ctx.library, held);
    add_calculated(ctx.model, ctx.limits, held, &mut set);
    if !set.is_empty() {
        ctx.write_as_it_is(None, Holder::Region(Instance::ROOT_REGION), set);
    }
}
