//! Input and output mappings: the variables that an element sees, and those that it sets around it.

use bpmn::{ElementIndex, Mapping, MappingSource};
use expr::Value;

use crate::approval::verdict;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::data_object::{self, Place};
use crate::data::evaluate;
use crate::event::LocalsSet;
use crate::key::LocalId;
use crate::operation::dispatch::http_inputs;

/// Sets the element's own variables, one after the other.
pub(crate) fn take_in(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> Result<(), String> {
    let inputs = &ctx.element(element).extras().inputs;
    if inputs.is_empty() {
        return Ok(());
    }
    let variables = http_inputs::encoded(ctx, branch, element, evaluated(ctx, branch, inputs)?)?;
    ctx.emit(LocalsSet { branch, variables });
    Ok(())
}

/// Sets variables around the element.
pub(super) fn give_out(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> Result<(), String> {
    let is_set = verdict::is_left_to_listeners(ctx, branch, element);
    let outputs = &ctx.element(element).extras().outputs[usize::from(is_set)..];
    if outputs.is_empty() {
        return Ok(());
    }
    let variables = evaluated(ctx, branch, outputs)?;
    data_object::check_computed(ctx, Place::Around(branch), &variables)?;
    ctx.set_variables_around(branch, &variables);
    Ok(())
}

/// Evaluates mappings in order. Each sees the results of those before it.
pub(crate) fn evaluated(
    ctx: &Ctx<'_>,
    branch: LocalId,
    mappings: &[Mapping],
) -> Result<Variables, String> {
    evaluated_with(ctx, branch, mappings, &Variables::new())
}

/// Does the same as [`evaluated`]. `more` hides variables of the branch.
pub(crate) fn evaluated_with(
    ctx: &Ctx<'_>,
    branch: LocalId,
    mappings: &[Mapping],
    more: &Variables,
) -> Result<Variables, String> {
    let (mut seen, mut made) = (more.clone(), Variables::new());
    for mapping in mappings {
        let value = source(ctx, branch, &mapping.source, &seen)?;
        let around =
            |name: &str| more.get(name).or_else(|| ctx.state().variable(branch, name)).cloned();
        put(&mut made, &mapping.target, value, around);
        seen.extend(mapping.target.first().and_then(|name| {
            made.get_key_value(name.as_str()).map(|(name, value)| (name.clone(), value.clone()))
        }));
    }
    for (name, value) in &made {
        let weight = value.weight_within(ctx.limits.variable_bytes_max);
        weight.map_err(|error| format!("variable {name}: {}", error.message))?;
    }
    Ok(made)
}

fn source(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: &MappingSource,
    made: &Variables,
) -> Result<Value, String> {
    match source {
        MappingSource::Text(text) => evaluate::any_with(ctx, branch, text, made),
        MappingSource::List(items) => {
            let items: Result<Vec<Value>, String> =
                items.iter().map(|item| self::source(ctx, branch, item, made)).collect();
            Ok(Value::List(items?.into()))
        }
        MappingSource::Map(entries) => {
            let mut map = std::collections::BTreeMap::new();
            for (key, item) in entries {
                let key = evaluate::map_key(key, |it| evaluate::value_with(ctx, branch, it, made))?;
                map.insert(key, self::source(ctx, branch, item, made)?);
            }
            Ok(Value::Context(map.into()))
        }
    }
}

/// Sets an entry inside a variable, or the whole variable. Other entries stay.
pub(crate) fn put(
    made: &mut Variables,
    target: &[String],
    value: Value,
    around: impl Fn(&str) -> Option<Value>,
) {
    let Some((name, path)) = target.split_first() else { return };
    let value = if path.is_empty() {
        value
    } else {
        let before = made.get(name.as_str()).cloned().or_else(|| around(name));
        within(before, path, value)
    };
    made.insert(name.as_str().into(), value);
}

fn within(before: Option<Value>, path: &[String], value: Value) -> Value {
    let Some((name, rest)) = path.split_first() else { return value };
    let mut entries = match before {
        Some(Value::Context(entries)) => entries.as_ref().clone(),
        _ => Default::default(),
    };
    let inner = within(entries.get(name.as_str()).cloned(), rest, value);
    entries.insert(name.as_str().into(), inner);
    Value::Context(entries.into())
}
