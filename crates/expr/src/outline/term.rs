//! How an expression is made of variables and constants. It serves the search for the values at which
//! a condition turns. It never says what an expression gives: only evaluation does.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::ast::{ArithmeticOp, CompareOp, Node, NodeId};
use crate::parse::feel_tests::INPUT;
use crate::program::Program;
use crate::uel_methods::Method;
use crate::value::Value;

/// An expression, or a part of one.
#[derive(Debug, Clone)]
pub enum Formula {
    /// A part that reads no variable. It may read the clock, or call Java code.
    Closed(Program),
    /// A variable, or a path such as `order.total`. The input of a cell is `?`.
    Subject(String),
    /// What is made of other terms.
    Made(Making, Vec<Formula>),
}

/// How a term is made of its parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Making {
    /// They are added.
    Sum,
    /// They are multiplied.
    Product,
    /// The only part with the other sign.
    Negated,
    /// One divided by the only part.
    Inverse,
    /// The sum of the items of the only part.
    Total,
    /// The number of items of the only part.
    Count,
    /// The first part is a condition, which chooses one of the others.
    Choice,
    /// A list of them.
    List,
    /// A context that has them under these names.
    Entries(Vec<Arc<str>>),
    /// The first part is compared with each of the others for equality.
    Equal,
    /// The first part is compared with each of the others for order.
    Ordered,
    /// The others are looked for in the first part.
    Contains,
    /// Whether the only part has a value.
    Present,
    /// They are conditions, which are joined or negated.
    Logic,
    /// In any other way.
    Other,
}

impl Program {
    /// How it is made.
    pub fn term(&self) -> Formula {
        self.term_of(self.root)
    }

    /// The smallest parts of a condition whose values decide it, each as an expression of its own.
    pub fn questions(&self) -> Vec<Program> {
        let (mut found, mut todo) = (Vec::new(), vec![self.root]);
        while let Some(id) = todo.pop() {
            match self.node(id) {
                it @ (Node::All(_) | Node::Any(_) | Node::Not(_) | Node::If { .. }) => {
                    todo.extend(it.children());
                }
                Node::Call { builtin, arguments } if builtin.name() == "not" => {
                    todo.extend(arguments);
                }
                _ => found.push(self.part(id)),
            }
        }
        found
    }

    fn part(&self, root: NodeId) -> Program {
        let mut names = self.read_below(root);
        names.retain(|it| self.names.contains(it));
        Program { root, names: Arc::new(names), signed_names: Arc::default(), ..self.clone() }
    }

    /// The names that a node and its children read, with those that the expression binds itself.
    fn read_below(&self, root: NodeId) -> BTreeSet<Arc<str>> {
        let (mut names, mut todo) = (BTreeSet::new(), vec![root]);
        while let Some(id) = todo.pop() {
            names.extend(self.name_at(id).cloned());
            todo.extend(self.node(id).children());
        }
        names
    }

    fn name_at(&self, id: NodeId) -> Option<&Arc<str>> {
        match self.node(id) {
            Node::Name(name) | Node::FunctionName { name, .. } => Some(name),
            Node::Method {
                method: Method::Variable | Method::Exists | Method::OfExecution,
                arguments,
            } => self.text_at(*arguments.first()?),
            _ => None,
        }
    }

    pub(crate) fn text_at(&self, id: NodeId) -> Option<&Arc<str>> {
        if let Node::Literal(Value::String(text)) = self.node(id) { Some(text) } else { None }
    }

    fn path_at(&self, id: NodeId) -> Option<String> {
        match self.node(id) {
            Node::Path { base, name } => Some(format!("{}.{name}", self.path_at(*base)?)),
            Node::Index { base, index } => {
                Some(format!("{}.{}", self.path_at(*base)?, self.text_at(*index)?))
            }
            _ => {
                let is_free = |it: &&Arc<str>| self.names.contains(*it) || ***it == *INPUT;
                self.name_at(id).filter(is_free).map(ToString::to_string)
            }
        }
    }

    fn made(&self, how: Making, parts: &[NodeId]) -> Formula {
        Formula::Made(how, parts.iter().map(|it| self.term_of(*it)).collect())
    }

    fn term_of(&self, id: NodeId) -> Formula {
        let node = self.node(id);
        if let Node::UnaryTests { tests, .. } = node {
            return self.tests_of(&Formula::Subject(INPUT.to_owned()), tests);
        }
        if let Some(subject) = self.path_at(id).map(Formula::Subject) {
            let exists = matches!(node, Node::Method { method: Method::Exists, .. });
            return if exists { Formula::Made(Making::Present, vec![subject]) } else { subject };
        }
        if self.read_below(id).is_empty() {
            return Formula::Closed(self.part(id));
        }
        let how = match node {
            Node::Arithmetic { first, rest } => return self.chain(*first, rest),
            Node::In { value, tests } => return self.tests_of(&self.term_of(*value), tests),
            Node::Call { builtin, arguments } => return self.called(builtin.name(), arguments),
            Node::Method { method, arguments } => return self.method(*method, arguments),
            // Dates count as days, so the days between two of them are their difference.
            Node::Path { base, name } if &**name == "days" => return self.term_of(*base),
            Node::Negate(_) => Making::Negated,
            Node::Compare { op, .. } => comparing(*op),
            Node::Between { .. } => Making::Ordered,
            Node::All(_) | Node::Any(_) | Node::Not(_) | Node::Condition(_) => Making::Logic,
            Node::Empty(_) => Making::Present,
            Node::If { .. } => Making::Choice,
            Node::List(_) => Making::List,
            Node::Context(all) => Making::Entries(all.iter().map(|it| it.0.clone()).collect()),
            _ => Making::Other,
        };
        self.made(how, &node.children())
    }

    /// A chain has operators of one level only, so it is one sum or one product.
    fn chain(&self, first: NodeId, rest: &[(ArithmeticOp, NodeId)]) -> Formula {
        let (mut how, mut parts) = (Making::Sum, vec![self.term_of(first)]);
        for (op, operand) in rest {
            let (joined, changed) = match op {
                ArithmeticOp::Add => (Making::Sum, None),
                ArithmeticOp::Subtract => (Making::Sum, Some(Making::Negated)),
                ArithmeticOp::Multiply => (Making::Product, None),
                ArithmeticOp::Divide => (Making::Product, Some(Making::Inverse)),
                ArithmeticOp::Remainder | ArithmeticOp::Power => (Making::Other, None),
            };
            how = if how == Making::Other { how } else { joined };
            parts.push(match changed {
                Some(changed) => self.made(changed, &[*operand]),
                None => self.term_of(*operand),
            });
        }
        Formula::Made(how, parts)
    }

    /// The tests behind `in`, or those of a cell.
    fn tests_of(&self, value: &Formula, tests: &[NodeId]) -> Formula {
        let one = |test: &NodeId| {
            let (how, others) = match self.node(*test) {
                Node::Condition(inner) => return self.term_of(*inner),
                Node::Test { op, operand } => (comparing(*op), vec![*operand]),
                range @ Node::Range { .. } => (Making::Ordered, range.children()),
                _ => (Making::Equal, vec![*test]),
            };
            let others = others.into_iter().map(|it| self.term_of(it));
            Formula::Made(how, std::iter::once(value.clone()).chain(others).collect())
        };
        Formula::Made(Making::Logic, tests.iter().map(one).collect())
    }

    fn called(&self, name: &str, arguments: &[NodeId]) -> Formula {
        match (name, arguments) {
            ("date", [only]) => self.term_of(*only),
            ("sum", [only]) => match self.node(*only) {
                Node::List(items) => self.made(Making::Sum, items),
                _ => self.made(Making::Total, arguments),
            },
            ("sum", _) => self.made(Making::Sum, arguments),
            ("count" | "is empty", [_]) => self.made(Making::Count, arguments),
            ("not", [_]) => self.made(Making::Logic, arguments),
            ("is defined", [_]) => self.made(Making::Present, arguments),
            ("list contains", [_, _]) => self.made(Making::Contains, arguments),
            ("get or else", [_, _]) => self.method(Method::OrElse, arguments),
            _ => self.made(Making::Other, arguments),
        }
    }

    fn method(&self, method: Method, arguments: &[NodeId]) -> Formula {
        match (method, arguments) {
            (Method::OrElse, [value, other]) => {
                let is_there = self.made(Making::Present, &[*value]);
                Formula::Made(
                    Making::Choice,
                    vec![is_there, self.term_of(*value), self.term_of(*other)],
                )
            }
            (Method::Size | Method::IsEmpty, [_]) => self.made(Making::Count, arguments),
            (Method::Equals, [_, _]) => self.made(Making::Equal, arguments),
            (Method::ContainsAll | Method::ContainsAny, _) => {
                self.made(Making::Contains, arguments)
            }
            _ => self.made(Making::Other, arguments),
        }
    }
}

fn comparing(op: CompareOp) -> Making {
    if matches!(op, CompareOp::Equal | CompareOp::NotEqual) {
        Making::Equal
    } else {
        Making::Ordered
    }
}
