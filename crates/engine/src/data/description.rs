//! Keeps the title and the searchable variables of an instance up to date.

use bpmn::Text;
use expr::Value;

use super::evaluate;
use crate::ctx::Ctx;
use crate::{Description, Event, Instance};

/// Describes an instance when it starts, and when its variables change.
pub(crate) fn follow(ctx: &mut Ctx<'_>, before: &Instance) {
    if !before.has_started() || ctx.events().iter().any(|fact| matches!(fact, Event::Variable(_))) {
        renew(ctx);
    }
}

/// Records the description if it has changed. A title that can't be computed stops nothing.
pub(crate) fn renew(ctx: &mut Ctx<'_>) {
    let policies = &ctx.model.definition().policies;
    let cut = |text: String| text[..text.floor_char_boundary(ctx.limits.id_bytes_max)].to_owned();
    let title = policies.title.as_ref().and_then(|title| match title {
        Text::Literal(text) => Some(text.clone()),
        Text::Expression(source) => evaluate::value_in(ctx, Instance::ROOT_REGION, source)
            .ok()
            .filter(|it| *it != Value::Null)
            .map(|it| it.to_text()),
    });
    let field = |name: &String| match find(ctx.state(), name)? {
        Value::Null => None,
        value @ (Value::Number(_) | Value::Bool(_)) => Some((name.as_str().into(), value.clone())),
        other => Some((name.as_str().into(), cut(other.to_text()).as_str().into())),
    };
    let new = Description {
        title: title.map(cut),
        fields: policies.searchable.iter().filter_map(field).collect(),
    };
    if ctx.state().description().map_or(new != Description::default(), |old| **old != new) {
        ctx.emit(new);
    }
}

/// The value at a path such as `supplier.name`.
fn find<'a>(state: &'a Instance, path: &str) -> Option<&'a Value> {
    let mut names = path.split('.');
    let variable = state.variable_in(Instance::ROOT_REGION, names.next()?)?;
    names.try_fold(variable, |value, name| match value {
        Value::Context(entries) => entries.get(name),
        _ => None,
    })
}
