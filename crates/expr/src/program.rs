//! A parsed expression, ready to be evaluated many times.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::ast::{Node, NodeId};
use crate::builtins::Work;
use crate::error::{ParseError, ParseErrorKind, Parsed};
use crate::known_names::{KnownNames, Spelled};
use crate::limits::Limits;
use crate::meter::Fuel;
use crate::parse::{feel, feel_tests, not_temporal, uel};
use crate::scope::Scope;
use crate::uel_methods::Method;
use crate::value::Value;

/// The language of an expression.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Language {
    /// FEEL, without the leading `=`. Unknown variables and mismatched types give null.
    Feel,
    /// The unified expression language of the Java engines: text with `${}` or `#{}` parts. Unknown
    /// variables are errors. Strings and numbers are converted as in JUEL.
    Uel,
}

/// A parsed expression. It holds no variables and can be shared between threads.
#[derive(Debug, Clone)]
pub struct Program {
    pub(crate) language: Language,
    pub(crate) source: Arc<str>,
    pub(crate) nodes: Arc<[Node]>,
    /// For every node, its place in the source, in bytes.
    pub(crate) offsets: Arc<[u32]>,
    pub(crate) root: NodeId,
    /// How many levels of evaluation the whole takes.
    pub(crate) levels: usize,
    pub(crate) names: Arc<BTreeSet<Arc<str>>>,
    pub(crate) signed_names: Arc<BTreeSet<Arc<str>>>,
    /// The names and types that were known when it was parsed.
    pub(crate) known: KnownNames,
    /// Whether it is the unary tests of a cell.
    pub(crate) is_tests: bool,
}

/// Reading the names of this many entries of variables costs one step.
const ENTRIES_PER_STEP: u64 = 16;

impl Program {
    /// The text that was parsed.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// The language of the source.
    pub fn language(&self) -> Language {
        self.language
    }

    /// The names of the variables that the expression may read: `order` for `order.lines[1].price`.
    /// In a FEEL filter, a name may also be an entry of the item. Such names are listed as well.
    pub fn names(&self) -> &BTreeSet<Arc<str>> {
        &self.names
    }

    /// Names with signs that the expression may mean. `a-b` is a name if there is such a variable
    /// or entry when the expression is evaluated. Otherwise it is a subtraction.
    pub fn signed_names(&self) -> &BTreeSet<Arc<str>> {
        &self.signed_names
    }

    /// The expression as it is meant with these variables. If there is a variable or entry called
    /// `a-b`, this becomes a name. `None` if nothing changes.
    pub fn among(&self, scope: &dyn Scope, limits: &Limits) -> Option<Program> {
        self.meant(scope, limits, &Fuel::new(limits))
    }

    /// Like [`Program::among`]. The search charges fuel.
    pub(crate) fn meant(&self, scope: &dyn Scope, limits: &Limits, fuel: &Fuel) -> Option<Program> {
        if self.signed_names.is_empty() {
            return None;
        }
        let variables = self.signed_names.iter().filter(|name| scope.get(name).is_some());
        let mut there: BTreeSet<Arc<str>> = variables.cloned().collect();
        let has_sign = |name: &Arc<str>| name.contains(['-', '/', '+', '*']);
        if self.signed_names.iter().any(has_sign) {
            let mut entries = 0;
            let input = self.is_tests.then_some(feel_tests::INPUT);
            let read = self.names.iter().chain(self.signed_names.iter()).map(|name| &**name);
            for value in read.chain(input).filter_map(|name| scope.get(name)) {
                value.for_each_entry(&mut |entry| {
                    entries += 1;
                    if self.signed_names.contains(entry) {
                        there.insert(entry.clone());
                    }
                });
            }
            fuel.take(entries / ENTRIES_PER_STEP);
        }
        if there.is_empty() {
            return None;
        }
        fuel.take(self.source.len() as u64);
        let there = there.into_iter().map(Spelled::new).collect();
        let parse = if self.is_tests { feel_tests::parse } else { feel::parse };
        // If the source is no expression with these names, it is meant without them.
        parse(&self.source, &self.known, there, limits).ok()
    }

    /// The value, if the expression is nothing but a literal.
    pub fn as_literal(&self) -> Option<&Value> {
        match self.node(self.root) {
            Node::Literal(value) => Some(value),
            _ => None,
        }
    }

    /// The error in the first literal such as `@"2024-13-01"`, whose text is no date, time or
    /// duration. It is null, which its author hardly meant.
    pub fn wrong_literal(&self) -> Option<ParseError> {
        let wrong = |(at, node): (usize, &Node)| match node {
            Node::NotTemporal(text) => Some((at, text.clone())),
            _ => None,
        };
        let (at, text) = self.nodes.iter().enumerate().find_map(wrong)?;
        let hint = "the forms are 2024-02-29, 13:30:00, 2024-02-29T13:30:00Z, P1DT2H and P1Y2M";
        let offset = self.offsets[at] as usize;
        Some(ParseError::new(&self.source, offset, not_temporal(&text)).hint(hint))
    }

    /// True if the whole UEL source is a call on a variable, such as `${orders.get(x)}`. On plain
    /// data this has a value. But in a service task, the variable may be a Java bean.
    pub fn is_call_on_variable(&self) -> bool {
        let Node::Method { method, arguments } = self.node(self.root) else { return false };
        method.is_of_data()
            && arguments.first().is_some_and(|base| self.variable_of(*base).is_some())
    }

    /// Variables that the expression hands on under their own names: that of `vote`, and that of
    /// `{vote: vote, of: total}`, which calls the other one something else. An entry inside of a variable is
    /// the variable's.
    pub fn hands_on(&self) -> BTreeSet<&str> {
        let mut found = BTreeSet::new();
        let mut todo = vec![(self.root, None)];
        while let Some((id, entry)) = todo.pop() {
            match self.node(id) {
                Node::Context(entries) => {
                    todo.extend(entries.iter().map(|(name, value)| (*value, Some(name))));
                }
                _ => found.extend(
                    self.variable_of(id).filter(|name| entry.is_none_or(|entry| entry == *name)),
                ),
            }
        }
        found.into_iter().map(AsRef::as_ref).collect()
    }

    /// The calls of Java code whose answers the expression may need, such as `${risk.of(order)}`. The
    /// scope gives an answer under that name.
    pub fn bean_calls(&self) -> Vec<&Arc<str>> {
        let is_call = |node: &Node| matches!(node, Node::Method { method: Method::Bean, .. });
        let mut found = Vec::new();
        let mut todo = Vec::from_iter(self.nodes.iter().any(is_call).then_some(self.root));
        while let Some(node) = todo.pop().map(|id| self.node(id)) {
            let children = node.children();
            match children.first().map(|it| self.node(*it)) {
                Some(Node::Literal(Value::String(call))) if is_call(node) => found.push(call),
                _ => todo.extend(children.into_iter().rev()),
            }
        }
        found
    }

    /// True if it may give another value for the same variables, because it reads the clock or draws a number.
    pub fn varies(&self) -> bool {
        self.nodes.iter().any(|node| match node {
            Node::Call { builtin, .. } | Node::FunctionName { builtin, .. } => {
                matches!(builtin.work, Work::Now | Work::Today | Work::Draw(_))
            }
            Node::Method { method, .. } => matches!(method, Method::Now),
            _ => false,
        })
    }

    /// The texts among its [constants](Self::constants).
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        self.constants().filter_map(|it| match it {
            Value::String(text) => Some(&**text),
            _ => None,
        })
    }

    /// What is written in the expression as a value, and not as the key of an entry or a call.
    pub fn constants(&self) -> impl Iterator<Item = &Value> {
        let keys = self.nodes.iter().filter_map(|node| match node {
            Node::Index { index, .. } => Some(*index),
            Node::Method { method: Method::Bean, arguments } => arguments.first().copied(),
            _ => None,
        });
        let keys: BTreeSet<NodeId> = keys.collect();
        (0..).zip(self.nodes.iter()).filter_map(move |(id, node)| match node {
            Node::Literal(value) if !keys.contains(&id) => Some(value),
            _ => None,
        })
    }

    /// The entries of a variable that the expression may read. None if it uses the variable in
    /// another way than `order.total` or `order["total"]`.
    pub fn entries_of(&self, variable: &str) -> Option<BTreeSet<String>> {
        let is_it = |node: &Node| matches!(node, Node::Name(name) if &**name == variable);
        let entries = self.nodes.iter().filter_map(|node| match node {
            Node::Path { base, name } if is_it(self.node(*base)) => Some(name.to_string()),
            Node::Index { base, index } if is_it(self.node(*base)) => match self.node(*index) {
                Node::Literal(Value::String(name)) => Some(name.to_string()),
                _ => None,
            },
            _ => None,
        });
        let entries: Vec<String> = entries.collect();
        let signed = self.signed_names.iter().filter(|_| !entries.is_empty());
        let signed: Vec<String> = signed.map(ToString::to_string).collect();
        (entries.len() == self.nodes.iter().filter(|node| is_it(node)).count())
            .then(|| entries.into_iter().chain(signed).collect())
    }

    /// The variable that a node reads or reads an entry of, if it does nothing else.
    fn variable_of(&self, mut base: NodeId) -> Option<&Arc<str>> {
        while let Node::Path { base: inner, .. } = self.node(base) {
            base = *inner;
        }
        match self.node(base) {
            Node::Name(name) => Some(name),
            _ => None,
        }
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node {
        &self.nodes[id as usize]
    }
}

/// Parses `source` without known names. Errors say where the problem is and, if known, what to
/// write instead. A source beyond the limits is an error, too.
pub fn parse(language: Language, source: &str, limits: &Limits) -> Parsed<Program> {
    parse_with(language, source, &KnownNames::default(), limits)
}

/// Like [`parse`], but FEEL may also use the names in `known`. They may contain signs and keywords:
/// `pre-bureau risk`, `days in month`. Names of plain words need not be known. UEL has only such
/// names.
pub fn parse_with(
    language: Language,
    source: &str,
    known: &KnownNames,
    limits: &Limits,
) -> Parsed<Program> {
    check_length(source, limits)?;
    match language {
        Language::Feel => feel::parse(source, known, Vec::new(), limits),
        Language::Uel => uel::parse(source, limits),
    }
}

/// Parses the unary tests of a cell of a decision table: `-`, `not(1, 2)`, `< 10`, `[1..5], "a"`,
/// or any FEEL expression, in which `?` is the input. No source at all is `-`. Errors as [`parse`].
pub fn parse_unary_tests(source: &str, limits: &Limits) -> Parsed<Program> {
    parse_unary_tests_with(source, &KnownNames::default(), limits)
}

/// Like [`parse_unary_tests`], but with known names, as [`parse_with`] takes them.
pub fn parse_unary_tests_with(
    source: &str,
    known: &KnownNames,
    limits: &Limits,
) -> Parsed<Program> {
    check_length(source, limits)?;
    feel_tests::parse(source, known, Vec::new(), limits)
}

fn check_length(source: &str, limits: &Limits) -> Parsed<()> {
    if source.len() <= limits.source_bytes_max {
        return Ok(());
    }
    let message =
        format!("the expression has {} bytes, more than {}", source.len(), limits.source_bytes_max);
    let error = ParseError::new(source, 0, message).kind(ParseErrorKind::TooLarge);
    Err(error.hint("move the work into a worker"))
}
