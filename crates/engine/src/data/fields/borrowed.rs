//! A calculated field stays calculated in a called process that shares it, and its sources, with its caller. So the
//! lines and guards there read a true value, and the account sees its change like any other.
//!
//! Shared means under the same name, and handed back. Any other copy may be a working value of that process.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, FormField};
use expr::Value;

use super::calculate::{add_results, has_results};
use super::range;
use crate::account::calls;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::instance::Instance;
use crate::key::LocalId;
use crate::model;
use crate::rejection::Rejection;
use crate::rights::reserved::is_named_at;

const CALCULATED: &str = "a calling process calculates it; leave it out";

/// A variable that the form of a caller fills in.
#[derive(Clone)]
struct Derived {
    /// None if a source stays with the called process.
    value: Option<Value>,
    /// False for a table or a range, of which the engine fills in only a part.
    is_whole: bool,
    sources: Vec<String>,
}

/// Adds to `set` what the callers' forms calculate when it is written over `held`. A result that a worker has
/// written over is the called process's own from then on. True if anything was added.
pub(super) fn follow(ctx: &Ctx<'_>, held: &Variables, set: &mut Variables) -> bool {
    let mut found = results(ctx, &[set, held]);
    found.retain(|name, it| {
        it.value.is_some() && it.value.as_ref() != set.get(name).or(held.get(name))
    });
    if found.is_empty() {
        return false;
    }
    let before = results(ctx, &[held]);
    found.retain(|name, it| {
        let is_true = before.get(name).is_some_and(|it| it.value.as_ref() == held.get(name));
        !it.is_whole || (is_true && set.get(name).is_none_or(|it| says_nothing(held, name, it)))
    });
    set.extend(values(&found));
    !found.is_empty()
}

/// Refuses another value than the result, unless the file asks for one at this task.
pub(super) fn check_sent(
    ctx: &Ctx<'_>,
    (branch, task): (LocalId, ElementIndex),
    sent: &Variables,
) -> Result<(), Rejection> {
    if ctx.state().parent().is_none() {
        return Ok(());
    }
    let held = ctx.state().variables_seen(branch);
    let is_asked = |name: &str| {
        is_named_at(ctx.model, task, name) || ctx.model.field(name).is_some_and(|it| it.later)
    };
    let mut wrong = results(ctx, &[sent, &held]);
    wrong.retain(|name, it| {
        let differs = |sent| it.value.as_ref() != Some(sent) && !says_nothing(&held, name, sent);
        it.is_whole && sent.get(name).is_some_and(differs) && !is_asked(name)
    });
    if wrong.is_empty() {
        return Ok(());
    }
    let fields = wrong.into_keys().map(|it| (it.to_string(), CALCULATED)).collect();
    Err(Rejection::FieldNotAllowed { node: ctx.element(task).id.clone(), fields })
}

/// True if a variable is not what the form of a caller makes of its present sources.
pub(crate) fn is_written_over(ctx: &Ctx<'_>, name: &str) -> bool {
    let held = &ctx.state().region(Instance::ROOT_REGION).variables;
    let result = results(ctx, &[held]).remove(name).filter(|it| it.is_whole);
    result.and_then(|it| it.value).is_some_and(|it| Some(&it) != held.get(name))
}

/// A form sends back what it has shown, or nothing.
fn says_nothing(held: &Variables, name: &str, sent: &Value) -> bool {
    *sent == Value::Null || held.get(name) == Some(sent)
}

fn values(results: &BTreeMap<Arc<str>, Derived>) -> Variables {
    results.iter().filter_map(|(name, it)| Some((name.clone(), it.value.clone()?))).collect()
}

/// The results that an instance has got, if it had these values. The first layer counts.
fn results(ctx: &Ctx<'_>, layers: &[&Variables]) -> BTreeMap<Arc<str>, Derived> {
    let found = calls::in_caller(ctx, |caller, call| {
        if !calculates(caller) {
            return BTreeMap::new();
        }
        let (model, call) = (caller.model, call.element);
        let held = &caller.state().region(Instance::ROOT_REGION).variables;
        let own: BTreeMap<_, _> = layers.iter().rev().copied().flatten().collect();
        let back = own.iter().filter(|it| calls::is_shared(model, call, it.0));
        let mut set: Variables = back.map(|it| ((*it.0).clone(), (*it.1).clone())).collect();
        add_results(caller, held, &mut set);
        let mut found = results(caller, &[&set, held]);
        if !found.is_empty() {
            set.extend(values(&found));
            add_results(caller, held, &mut set);
        }
        for field in &model.definition().form {
            let Some(is_whole) = is_whole_result(field) else { continue };
            let value = set.get(field.name.as_str()).or(held.get(field.name.as_str()));
            let value = value.filter(|it| is_whole || **it != Value::Null).cloned();
            let sources = model.entered_behind(&BTreeSet::from([field.name.clone()]));
            found.insert(field.name.as_str().into(), Derived { value, is_whole, sources });
        }
        found.retain(|name, _| {
            own.contains_key(name)
                && calls::gets_as_it_is(model, call, name)
                && !computes(ctx, name)
        });
        let stays = |name: &String| {
            !calls::handed(model, call, name).is_empty() && !calls::is_shared(model, call, name)
        };
        found.values_mut().filter(|it| it.sources.iter().any(stays)).for_each(|it| it.value = None);
        found
    });
    found.unwrap_or_default()
}

/// True if the form of an instance, or of one of its callers, has results.
fn calculates(ctx: &Ctx<'_>) -> bool {
    has_results(ctx.model) || calls::in_caller(ctx, |caller, _| calculates(caller)) == Some(true)
}

/// None for a field to which the engine adds nothing.
fn is_whole_result(field: &FormField) -> Option<bool> {
    let is_filled = |it: &FormField| it.calculate.is_some() || range::is_range(it);
    (is_filled(field) || field.columns.iter().any(is_filled)).then_some(field.calculate.is_some())
}

/// True if a file has its own way to compute a variable.
fn computes(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut elements = ctx.model.definition().indexed();
    ctx.model.field(name).and_then(is_whole_result).is_some()
        || elements.any(|(at, it)| {
            model::results(it).any(|it| it == name) || ctx.model.calculated_at(at).0.contains(&name)
        })
}
