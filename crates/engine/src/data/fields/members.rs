//! The rights to the members of an object at a node, such as `address.city`: how the object that its
//! holder sends meets the members that the holder may not change. A member that is left out stays.

use std::sync::Arc;

use bpmn::{FieldAccess, Fields};
use expr::Value;

use super::columns::Refused;
use super::types::member;
use crate::command::Variables;
use crate::rights::reserved::is_same;

/// The rights that a node names for the members of a path, at any depth.
fn beneath<'r>(rules: &'r Fields, path: &'r str) -> impl Iterator<Item = FieldAccess> + 'r {
    let is_beneath =
        move |name: &str| name.strip_prefix(path).is_some_and(|it| it.starts_with('.'));
    rules.named.iter().filter(move |(name, _)| is_beneath(name)).map(|(_, access)| *access)
}

/// The object as it is once the holder of a node has sent this one. None unless the node has rights
/// for members of this variable, and lets its holder write something in it.
pub(super) fn merged(
    rules: &Fields,
    name: &str,
    held: &Value,
    sent: &Value,
) -> Option<Result<Value, Refused>> {
    beneath(rules, name).next()?;
    let is_written =
        rules.access(name).may_write() || beneath(rules, name).any(FieldAccess::may_write);
    is_written.then(|| merge(rules, name, held, sent))
}

fn merge(rules: &Fields, path: &str, held: &Value, sent: &Value) -> Result<Value, Refused> {
    let (access, is_split) = (rules.access(path), beneath(rules, path).next().is_some());
    let refuse = |why| Err((path.to_owned(), why));
    let mut members = match (held, sent) {
        (Value::Context(held), Value::Context(_)) if is_split => Variables::clone(held),
        (Value::Null, Value::Context(_)) if is_split => Variables::new(),
        _ if access == FieldAccess::Hidden => return refuse("hidden"),
        _ if access.may_write() && beneath(rules, path).all(FieldAccess::may_write) => {
            return Ok(sent.clone());
        }
        _ if is_split && *held != Value::Null => return refuse("no object"),
        _ if is_same(held, sent) => return Ok(held.clone()),
        _ => return refuse(if is_split { "no object" } else { "read only" }),
    };
    for (name, value) in entries(sent) {
        let value = merge(rules, &format!("{path}.{name}"), member(held, name), value)?;
        members.insert(name.clone(), value);
    }
    Ok(Value::Context(Arc::new(members)))
}

/// The first part of a variable that has changed, and that a holder with these rights may not write.
pub(crate) fn first_beyond(rules: &Fields, path: &str, old: &Value, new: &Value) -> Option<String> {
    let is_object = |it: &Value| matches!(it, Value::Context(_) | Value::Null);
    if is_same(old, new) {
        None
    } else if beneath(rules, path).next().is_some() && is_object(old) && is_object(new) {
        entries(old).chain(entries(new)).find_map(|(name, _)| {
            first_beyond(rules, &format!("{path}.{name}"), member(old, name), member(new, name))
        })
    } else {
        let mut all = beneath(rules, path).chain([rules.access(path)]);
        (!all.all(FieldAccess::may_write)).then(|| path.to_owned())
    }
}

fn entries(object: &Value) -> impl Iterator<Item = (&Arc<str>, &Value)> {
    let members = if let Value::Context(members) = object { Some(members.iter()) } else { None };
    members.into_iter().flatten()
}
