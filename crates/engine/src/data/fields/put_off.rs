//! Makes up for the checks that a new submit has put off.
//!
//! A check that reads a hidden field does not run when the initiator submits again, because guesses would show
//! that field. So it runs at each approval instead. An approver from whom the field is hidden can't change what
//! the check reads, and so can't guess.

use bpmn::{ElementIndex, FormField};
use expr::Value;

use super::FieldProblem;
use super::calculate::{Evaluator, calculate, values_of};
use super::examine::failure_of;
use super::types::{items, member};
use crate::approval::is_approval;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::clock::Clock;
use crate::data::evaluate::INITIATOR;
use crate::instance::Instance;
use crate::model::form::Slot;
use crate::rejection::Rejection;
use crate::rights::writes::is_user_task;

/// Refuses an approval with these variables while such a check fails.
pub(crate) fn check_put_off(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    word: Option<&str>,
    variables: &Variables,
) -> Result<(), Rejection> {
    if !is_approval(word) || ctx.is_preview || !is_user_task(ctx.model, element) {
        return Ok(());
    }
    match failed_put_off(ctx, variables) {
        none if none.is_empty() => Ok(()),
        problems => Err(Rejection::FieldInvalid { problems }),
    }
}

/// The checks that were put off, and that fail once these variables are set.
pub(crate) fn failed_put_off(ctx: &Ctx<'_>, variables: &Variables) -> Vec<FieldProblem> {
    let (model, state) = (ctx.model, ctx.state());
    let checks = model.form().columns_checked.keys();
    let slots = Vec::from_iter(checks.filter(|slot| is_put_off(ctx, **slot)));
    if slots.is_empty() {
        return Vec::new();
    }
    let held = &state.region(Instance::ROOT_REGION).variables;
    let mut values = values_of(model, &[variables, held]);
    super::range::measure(model, ctx.library, held, &mut values);
    let absent = calculate(model, ctx.limits, &mut values).absent;
    values.insert(INITIATOR.into(), state.initiator().map_or(Value::Null, Value::from));
    let checks = Evaluator::new(model, ctx.limits, Some(Clock::of(ctx)));
    let failed = |&(at, column): &Slot| {
        let field = &model.definition().form[at];
        let value = &values[field.name.as_str()];
        let (name, message) = match column.map(|it| &field.columns[it]) {
            None => {
                (field.name.clone(), failure_of(model, &checks, &values, (field, value), None)?)
            }
            Some(of) => items(value).iter().enumerate().find_map(|(number, row)| {
                let cell = (of, member(row, &of.name));
                let message = failure_of(model, &checks, &values, cell, Some((field, row)))?;
                Some((format!("{}.{number}.{}", field.name, of.name), message))
            })?,
        };
        Some(FieldProblem { field: name, rule: "check".to_owned(), message })
    };
    slots.into_iter().filter(|it| !absent.contains(&it.0)).filter_map(failed).collect()
}

/// True if a check reads something hidden that has changed since the start, and something else that had changed
/// by the last new submit.
fn is_put_off(ctx: &Ctx<'_>, slot: Slot) -> bool {
    let (model, state) = (ctx.model, ctx.state());
    let submitted = state.account().submitted_at();
    if submitted == 0 {
        return false;
    }
    let field = &model.definition().form[slot.0];
    let check = slot.1.map_or(field, |it| &field.columns[it]).check.iter();
    let read = check.flat_map(|it| model.read_by(it)).filter_map(|it| model.field(it));
    let read: Vec<&FormField> = read.chain([field]).collect();
    let is_late = |name: &str| state.has_changed_since_start(name);
    let mut columns = model.form().columns_checked[&slot].iter();
    let reads_hidden = read.iter().any(|it| is_late(&it.name) && model.hides(&it.name))
        || columns.any(|it| it.split('.').next().is_some_and(is_late) && model.hides(it));
    let is_submitted = |it: &&FormField| {
        (it.calculate.is_some() || !model.hides(&it.name))
            && is_late(&it.name)
            && (state.changed_at(&it.name) < submitted
                || state.writer_of(&it.name).is_some_and(|it| it.is_submit))
    };
    reads_hidden && read.iter().any(is_submitted)
}
