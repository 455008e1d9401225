//! Finds the causes of a condition that is neither true nor false, before it runs or afterwards.
//! Nothing here changes what an expression gives.

use crate::ast::{ArithmeticOp, Node, NodeId};
use crate::feel_temporal::is_temporal;
use crate::limits::Limits;
use crate::program::{Language, Program};
use crate::scope::Scope;
use crate::value::Value;

/// Functions that give a date, a time or a duration.
const GIVE_TIMES: [&str; 9] = [
    "today",
    "now",
    "date",
    "time",
    "date and time",
    "duration",
    "days and time duration",
    "years and months duration",
    "last day of month",
];

/// Functions that take dates, but not their texts.
const TAKE_DAYS: [&str; 6] = [
    "day of week",
    "day of year",
    "week of year",
    "month of year",
    "last day of month",
    "years and months duration",
];

impl Program {
    /// Says which variables and entries that FEEL reads are missing or null, in the order of the
    /// source. In UEL, a missing variable is an error of its own.
    pub fn lacking(&self, scope: &dyn Scope, limits: &Limits) -> Vec<String> {
        let among = self.among(scope, limits);
        let program = among.as_ref().unwrap_or(self);
        let (mut found, mut todo) = (Vec::new(), vec![program.root]);
        while let Some(id) = todo.pop().filter(|_| self.language == Language::Feel) {
            match (program.node(id), program.subject(id)) {
                // A name in a filter may be an entry of the item.
                (Node::Filter { base, .. }, _) => todo.push(*base),
                (_, Some(_)) => {
                    let lack = program.followed(id, scope).err();
                    found.extend(lack.filter(|it| !found.contains(it)));
                }
                (node, None) => todo.extend(node.children().into_iter().rev()),
            }
        }
        found
    }

    /// The value of a variable or a path, or where it ends. `None` if that cannot be said.
    fn followed(&self, id: NodeId, scope: &dyn Scope) -> Result<Option<Value>, String> {
        let value = match self.node(id) {
            Node::Name(name) if self.names.contains(name) => scope.get(name),
            Node::Path { base, name } => match self.followed(*base, scope)? {
                Some(Value::Context(entries)) => entries.get(name).cloned(),
                Some(plain @ (Value::String(_) | Value::Number(_) | Value::Bool(_))) => {
                    let base = self.subject(*base).unwrap_or_default();
                    return Err(format!("{base} is a {}", plain.type_name()));
                }
                _ => return Ok(None),
            },
            _ => return Ok(None),
        };
        let subject = self.subject(id).unwrap_or_default();
        match value {
            None => Err(format!("{subject} is missing")),
            Some(Value::Null) => Err(format!("{subject} is null")),
            value => Ok(value),
        }
    }

    /// What the expression always gives, such as `a text`, if that is never true or false.
    pub fn never_boolean(&self) -> Option<String> {
        // `a-b` may turn out to be a name.
        self.other_than_boolean(self.root).filter(|_| self.signed_names.is_empty())
    }

    fn other_than_boolean(&self, id: NodeId) -> Option<String> {
        Some(match self.node(id) {
            Node::Literal(Value::Bool(_)) => return None,
            Node::Literal(Value::Null) => "null".to_owned(),
            Node::Literal(Value::String(_)) | Node::Template(_) => "a text".to_owned(),
            Node::Literal(value) => format!("a {}", value.type_name()),
            Node::Arithmetic { .. } | Node::Negate(_) => "the result of a calculation".to_owned(),
            Node::List(_) | Node::For { .. } => "a list".to_owned(),
            Node::Context(_) => "a context".to_owned(),
            Node::Range { .. } => "a range".to_owned(),
            Node::If { then, otherwise, .. } => {
                self.other_than_boolean(*otherwise).and(self.other_than_boolean(*then))?
            }
            _ => return None,
        })
    }

    /// The first variable or path that FEEL uses as a date, among those that hold only its text.
    pub fn used_as_date(&self, is_text: &dyn Fn(&str) -> bool) -> Option<String> {
        let text = |id: &NodeId| self.subject(*id).filter(|name| is_text(name));
        let in_node = |node: &Node| {
            let parts = node.children();
            let needs_date = match node {
                Node::Arithmetic { rest, .. }
                    if rest.iter().any(|(op, _)| *op == ArithmeticOp::Subtract) =>
                {
                    true
                }
                Node::Compare { .. }
                | Node::Between { .. }
                | Node::In { .. }
                | Node::Arithmetic { .. } => parts.iter().any(|it| self.is_time(*it)),
                Node::Path { name, .. } => matches!(&**name, "year" | "month" | "day" | "weekday"),
                Node::Call { builtin, .. } => TAKE_DAYS.contains(&builtin.name()),
                _ => false,
            };
            parts.iter().filter(|_| needs_date).find_map(text)
        };
        self.nodes.iter().filter(|_| self.language == Language::Feel).find_map(in_node)
    }

    /// True if a node gives dates, times or durations, or tests for them.
    fn is_time(&self, id: NodeId) -> bool {
        match self.node(id) {
            Node::Literal(value) => is_temporal(value),
            Node::Call { builtin, .. } => GIVE_TIMES.contains(&builtin.name()),
            node @ (Node::Arithmetic { .. }
            | Node::Range { .. }
            | Node::Test { .. }
            | Node::List(_)) => node.children().into_iter().any(|it| self.is_time(it)),
            _ => false,
        }
    }
}
