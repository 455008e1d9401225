//! Data objects: typed variables that a scope has from its start.

use bpmn::{DataObject, DataType, ElementIndex};
use expr::Value;

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::VariablesSet;
use crate::instance::{Holder, Instance};
use crate::key::LocalId;
use crate::rejection::Rejection;

/// Creates the data objects of a scope that has just opened. Existing variables stay.
pub(crate) fn declare(ctx: &mut Ctx<'_>, region: LocalId, scope: Option<ElementIndex>) {
    let objects = ctx.model.definition().data_objects.iter().filter(|it| it.scope == scope);
    let held = &ctx.state().region(region).variables;
    let mut variables: Variables = objects
        .filter(|object| !held.contains_key(object.name.as_str()))
        .map(|object| (object.name.as_str().into(), default_of(object)))
        .collect();
    if scope.is_none() {
        super::fields::calculate::follow(ctx, &mut variables);
    }
    if !variables.is_empty() {
        ctx.emit(VariablesSet { region, variables });
    }
}

/// The first value. The import has checked it against the type.
pub(crate) fn default_of(object: &DataObject) -> Value {
    let Some(text) = &object.default else { return Value::Null };
    let is_text = matches!(object.data_type, DataType::String | DataType::DateTime);
    if is_text && !object.is_list {
        return Value::from(text.as_str());
    }
    let json = serde_json::from_str(text).ok();
    json.and_then(|json| Value::from_json(&json).ok()).unwrap_or(Value::Null)
}

/// Where values are written. This decides which data object, if any, a name means.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Place {
    /// Into this region visit.
    Scope(LocalId),
    /// Wherever a branch sees them.
    Seen(LocalId),
    /// Wherever a branch sees them, except in the branch itself.
    Around(LocalId),
    /// In the branch itself. These are never data objects.
    Own(LocalId),
}

impl Place {
    /// Into the process.
    pub(crate) const PROCESS: Self = Self::Scope(Instance::ROOT_REGION);
}

/// Refuses values whose type differs from that of their data object.
pub(crate) fn check(ctx: &Ctx<'_>, place: Place, variables: &Variables) -> Result<(), Rejection> {
    match wrong(ctx, place, variables) {
        None => Ok(()),
        Some((object, value)) => Err(Rejection::TypeMismatch {
            variable: object.name.clone(),
            expected: expected(object),
            found: value.type_name(),
        }),
    }
}

/// Does the same as [`check`] for values that the process itself has computed. The types of the form
/// hold for them too.
pub(crate) fn check_computed(
    ctx: &Ctx<'_>,
    place: Place,
    variables: &Variables,
) -> Result<(), String> {
    super::fields::check_types(ctx, place, variables).map_err(|wrong| wrong.to_string())?;
    match wrong(ctx, place, variables) {
        None => Ok(()),
        Some((object, value)) => Err(format!(
            "the data object {} takes {}, found {}",
            object.name,
            expected(object),
            value.type_name()
        )),
    }
}

/// The first value whose type differs from that of its object.
fn wrong<'a>(
    ctx: &Ctx<'a>,
    place: Place,
    variables: &'a Variables,
) -> Option<(&'a DataObject, &'a Value)> {
    ctx.model.definition().data_objects.iter().find_map(|object| {
        let value = variables.get(object.name.as_str())?;
        let stands_for = scope_of(ctx, place, &object.name)? == object.scope;
        (stands_for && !fits(object, value)).then_some((object, value))
    })
}

/// The element of the scope whose variable is written. None for a variable of the branch itself.
pub(super) fn scope_of(ctx: &Ctx<'_>, place: Place, name: &str) -> Option<Option<ElementIndex>> {
    let state = ctx.state();
    let process = Holder::Region(Instance::ROOT_REGION);
    let original =
        |it: Option<Holder>| super::run_copies::original(ctx, it.unwrap_or(process), name);
    let holder = match place {
        Place::Scope(region) => Holder::Region(region),
        Place::Seen(branch) => original(state.holder_of(branch, name)),
        Place::Around(branch) => original(state.holder_around(branch, name)),
        Place::Own(branch) => Holder::Branch(branch),
    };
    match holder {
        Holder::Region(region) => Some(state.regions().get(&region).and_then(|it| it.element)),
        Holder::Branch(_) => None,
    }
}

fn expected(object: &DataObject) -> &'static str {
    if object.is_list { "list" } else { name_of(object.data_type) }
}

fn fits(object: &DataObject, value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::List(items) if object.is_list => {
            items.iter().all(|item| fits_type(object.data_type, item))
        }
        _ if object.is_list => false,
        value => fits_type(object.data_type, value),
    }
}

fn fits_type(data_type: DataType, value: &Value) -> bool {
    match data_type {
        DataType::Any => true,
        DataType::String => matches!(value, Value::String(_)),
        DataType::DateTime => {
            matches!(value, Value::String(_) | Value::Date(_) | Value::DateTime(_))
        }
        DataType::Boolean => matches!(value, Value::Bool(_)),
        DataType::Double | DataType::Decimal => matches!(value, Value::Number(_)),
        DataType::Int => whole(value).is_some_and(|number| i32::try_from(number).is_ok()),
        DataType::Long => whole(value).is_some(),
        DataType::Json => matches!(value, Value::Context(_) | Value::List(_)),
    }
}

fn whole(value: &Value) -> Option<i64> {
    match value {
        Value::Number(number) => number.to_string().parse().ok(),
        _ => None,
    }
}

fn name_of(data_type: DataType) -> &'static str {
    match data_type {
        DataType::Any => "anything",
        DataType::String => "string",
        DataType::Boolean => "boolean",
        DataType::Int => "int",
        DataType::Long => "long",
        DataType::Double => "double",
        DataType::Decimal => "decimal",
        DataType::DateTime => "datetime",
        DataType::Json => "json",
    }
}
