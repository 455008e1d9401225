//! The outline of a condition: how it joins comparisons of variables with constants. It serves advice
//! about conditions that can never hold together. What a condition really does, only evaluation says.

pub(crate) mod term;

use std::cmp::Ordering;

use crate::ast::{CompareOp, Node, NodeId};
use crate::decimal::Decimal;
use crate::program::Program;
use crate::value::Value;

/// A condition, or a part of one. A subject is a variable or a path such as `order.total`.
#[derive(Debug, Clone, PartialEq)]
pub enum Outline {
    /// It is always true, or never.
    Fixed(bool),
    /// Every part is true.
    All(Vec<Outline>),
    /// Some part is true.
    Any(Vec<Outline>),
    /// The part is false.
    Not(Box<Outline>),
    /// The subject has this value.
    Equals(String, Value),
    /// The subject is a number that compares with this one in this way.
    Compares(String, Ordering, Decimal),
    /// A part that is not understood. Parts with the same text are the same question.
    Other(String),
}

impl Program {
    /// Its outline as a condition.
    pub fn outline(&self) -> Outline {
        self.outline_of(self.root)
    }

    /// The outlines of all that its value depends on: each condition of a chain of `if`, and each result that is no
    /// literal.
    pub fn outlines_of_choice(&self) -> Vec<Outline> {
        let (mut todo, mut found) = (vec![self.root], Vec::new());
        while let Some(id) = todo.pop() {
            match self.node(id) {
                Node::If { condition, then, otherwise } => {
                    todo.extend([condition, then, otherwise])
                }
                Node::Literal(_) => {}
                _ => found.push(self.outline_of(id)),
            }
        }
        found
    }

    fn outline_of(&self, id: NodeId) -> Outline {
        self.understood(id).unwrap_or_else(|| Outline::Other(format!("{id} of {}", self.source)))
    }

    fn understood(&self, id: NodeId) -> Option<Outline> {
        let each = |parts: &[NodeId]| parts.iter().map(|it| self.outline_of(*it)).collect();
        match self.node(id) {
            Node::Literal(Value::Bool(fixed)) => Some(Outline::Fixed(*fixed)),
            Node::All(parts) => Some(Outline::All(each(parts))),
            Node::Any(parts) => Some(Outline::Any(each(parts))),
            Node::Not(part) => Some(Outline::Not(Box::new(self.outline_of(*part)))),
            Node::Compare { op, left, right } => self
                .compared(*left, *op, *right)
                .or_else(|| self.compared(*right, mirrored(*op), *left)),
            Node::Between { value, low, high } => Some(Outline::All(vec![
                self.compared(*value, CompareOp::GreaterOrEqual, *low)?,
                self.compared(*value, CompareOp::LessOrEqual, *high)?,
            ])),
            Node::In { value, tests } => {
                let tests = tests.iter().map(|test| self.tested(*value, *test));
                tests.collect::<Option<_>>().map(Outline::Any)
            }
            Node::Call { builtin, arguments } => match (builtin.name(), &**arguments) {
                ("not", [part]) => Some(Outline::Not(Box::new(self.outline_of(*part)))),
                ("list contains", [list, item]) => self.contained(*list, *item),
                _ => None,
            },
            _ => Some(Outline::Equals(self.subject(id)?, Value::Bool(true))),
        }
    }

    fn compared(&self, subject: NodeId, op: CompareOp, constant: NodeId) -> Option<Outline> {
        let (subject, constant) = (self.subject(subject)?, self.constant(constant)?);
        match (op, constant) {
            (CompareOp::Equal, constant) => Some(Outline::Equals(subject, constant)),
            (CompareOp::NotEqual, constant) => {
                Some(Outline::Not(Box::new(Outline::Equals(subject, constant))))
            }
            (_, Value::Number(limit)) => {
                let orders = [Ordering::Less, Ordering::Equal, Ordering::Greater].into_iter();
                let holding = orders.filter(|order| op.holds(*order));
                let parts = holding.map(|order| Outline::Compares(subject.clone(), order, limit));
                Some(Outline::Any(parts.collect()))
            }
            _ => None,
        }
    }

    /// One of the tests behind `in`.
    fn tested(&self, subject: NodeId, test: NodeId) -> Option<Outline> {
        match self.node(test) {
            Node::Test { op, operand } => self.compared(subject, *op, *operand),
            Node::Range { low, high, low_included, high_included } => {
                let above =
                    if *low_included { CompareOp::GreaterOrEqual } else { CompareOp::Greater };
                let below = if *high_included { CompareOp::LessOrEqual } else { CompareOp::Less };
                let ends = low.map(|it| (above, it)).into_iter().chain(high.map(|it| (below, it)));
                let ends = ends.map(|(op, end)| self.compared(subject, op, end));
                ends.collect::<Option<_>>().map(Outline::All)
            }
            Node::List(_) => self.contained(test, subject),
            _ => self.compared(subject, CompareOp::Equal, test),
        }
    }

    /// A subject among constants, or a constant in a list. A list may hold any constants together, so
    /// each is a subject of its own.
    fn contained(&self, list: NodeId, item: NodeId) -> Option<Outline> {
        if let Node::List(constants) = self.node(list) {
            let equal = constants.iter().map(|it| self.compared(item, CompareOp::Equal, *it));
            return equal.collect::<Option<_>>().map(Outline::Any);
        }
        let subject = format!("{} has {:?}", self.subject(list)?, self.constant(item)?);
        Some(Outline::Equals(subject, Value::Bool(true)))
    }

    /// The variable or path that a node reads, if it does nothing else.
    pub(crate) fn subject(&self, id: NodeId) -> Option<String> {
        match self.node(id) {
            Node::Name(name) => Some(name.to_string()),
            Node::Path { base, name } => Some(format!("{}.{name}", self.subject(*base)?)),
            _ => None,
        }
    }

    fn constant(&self, id: NodeId) -> Option<Value> {
        match self.node(id) {
            Node::Literal(
                it @ (Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_)),
            ) => Some(it.clone()),
            Node::Negate(inner) => match self.constant(*inner)? {
                Value::Number(number) => Some(Value::Number(number.negated())),
                _ => None,
            },
            _ => None,
        }
    }
}

/// The operator that says the same when its sides change places.
fn mirrored(op: CompareOp) -> CompareOp {
    match op {
        CompareOp::Equal | CompareOp::NotEqual => op,
        CompareOp::Less => CompareOp::Greater,
        CompareOp::LessOrEqual => CompareOp::GreaterOrEqual,
        CompareOp::Greater => CompareOp::Less,
        CompareOp::GreaterOrEqual => CompareOp::LessOrEqual,
    }
}
