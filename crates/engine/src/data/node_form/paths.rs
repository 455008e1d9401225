//! Reads and writes a value by its path, such as `order.items.0.price`.

use std::sync::Arc;

use expr::Value;

use crate::data::fields::types::member;

/// The variable that a path begins with.
pub(crate) fn root_of(path: &str) -> &str {
    path.split('.').next().unwrap_or(path)
}

/// The value at a path. It is null if there is none.
pub(crate) fn value_at<'v>(root: &'v Value, path: &str) -> &'v Value {
    path.split('.').fold(root, |value, name| match value {
        Value::List(rows) => {
            name.parse().ok().and_then(|at: usize| rows.get(at)).unwrap_or(&Value::Null)
        }
        other => member(other, name),
    })
}

/// Sets the value at a path, or removes it. Objects that are missing on the way are made.
pub(super) fn put(root: &mut Value, path: &str, value: Option<Value>) {
    let (name, rest) = path.split_once('.').map_or((path, None), |(name, rest)| (name, Some(rest)));
    if let (Value::List(rows), Ok(at), Some(rest)) = (&mut *root, name.parse::<usize>(), rest) {
        if let Some(row) = Arc::make_mut(rows).get_mut(at) {
            put(row, rest, value);
        }
        return;
    }
    if value.is_some() && !matches!(root, Value::Context(_)) {
        *root = Value::Context(Arc::default());
    }
    let Value::Context(members) = root else { return };
    let members = Arc::make_mut(members);
    match (rest, value) {
        (None, None) => drop(members.remove(name)),
        (None, Some(value)) => drop(members.insert(name.into(), value)),
        (Some(_), None) if !members.contains_key(name) => {}
        (Some(rest), value) => put(members.entry(name.into()).or_default(), rest, value),
    }
}
