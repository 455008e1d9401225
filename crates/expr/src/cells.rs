//! What the text of a decision table's cell says before it is evaluated: the types that it tests, and
//! ways of writing that are valid FEEL but mean something else to most people.

use crate::ast::{ArithmeticOp, CompareOp, Node, NodeId};
use crate::builtins::temporal_literal;
use crate::decimal::Decimal;
use crate::infer::{result_type, type_of};
use crate::program::Program;
use crate::types::Type;
use crate::value::Value;

/// A way of writing whose meaning its author hardly intended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slip {
    /// `> 5,000` is two tests.
    Comma,
    /// `> 5.000` is more than five. It is `sure` unless other numbers with a fraction would explain it.
    Dot {
        /// True if all three digits are zeros.
        sure: bool,
    },
    /// `!= "a", != "b"` asks for either.
    Unequal,
    /// `2026-01-31` is a calculation.
    Day,
    /// `5000-9999` is a subtraction.
    Dash,
    /// `[5000,9999]` is a list of two numbers.
    Pair,
    /// `>= 5, < 10` asks for either.
    Either,
    /// `[10..5]` holds nothing.
    Backwards,
}

impl Program {
    /// The types of the constants that a cell compares its input with, without null and the empty
    /// text. `None` if it tests anything else, or the order of texts.
    pub fn tested_types(&self) -> Option<Vec<Type>> {
        let mut found = Vec::new();
        let mut todo: Vec<(NodeId, bool)> = self.tests().iter().map(|it| (*it, false)).collect();
        while let Some((id, is_ordered)) = todo.pop() {
            let node = self.node(id);
            let is_ordered = match node {
                Node::Test { op, .. } => !matches!(op, CompareOp::Equal | CompareOp::NotEqual),
                Node::Range { .. } => true,
                Node::List(_) => false,
                _ => {
                    match self.written(id)? {
                        Value::String(_) if is_ordered => return None,
                        Value::String(text) if text.is_empty() => {}
                        Value::Null => {}
                        value => found.push(type_of(&value)),
                    }
                    continue;
                }
            };
            todo.extend(node.children().into_iter().map(|child| (child, is_ordered)));
        }
        Some(found)
    }

    /// False for a cell that has only conditions on variables, such as `amount > 5`.
    pub fn needs_input(&self) -> bool {
        self.tests().iter().any(|test| match self.node(*test) {
            Node::Literal(_) => true,
            Node::Call { .. } => self.written(*test).is_some(),
            _ => result_type(self, &[], *test) != Some(Type::Boolean),
        })
    }

    /// The names that stand alone where a text may be meant: `travel`, or both of `team-lead`.
    pub fn bare_words(&self) -> Vec<Vec<&str>> {
        let name = |id: NodeId| match self.node(id) {
            Node::Name(name) | Node::FunctionName { name, .. } => Some(&**name),
            _ => None,
        };
        let word = |id: NodeId| match self.node(id) {
            Node::Arithmetic { first, rest } => {
                let is_joined = |(op, part): &(ArithmeticOp, NodeId)| {
                    matches!(op, ArithmeticOp::Subtract | ArithmeticOp::Divide)
                        && self.before(*part).ends_with(op.symbol())
                };
                name(*first).filter(|_| rest.iter().all(is_joined))?;
                Some(self.node(id).children().into_iter().filter_map(name).collect())
            }
            _ => Some(vec![name(id)?]),
        };
        self.values_of_tests().filter_map(word).collect()
    }

    /// The first slip in an input cell or an output.
    pub fn slip(&self) -> Option<Slip> {
        let nodes = (0..).take(self.nodes.len());
        let calculated = nodes.filter_map(|id| self.calculated(id)).next();
        if !self.is_tests {
            return calculated.filter(|slip| *slip == Slip::Day).or_else(|| self.dot());
        }
        let tests = self.tests();
        if tests.windows(2).any(|pair| self.is_one_number(pair[0], pair[1])) {
            return Some(Slip::Comma);
        }
        let unequal = || self.is_unequal_to_either().then_some(Slip::Unequal);
        calculated.or_else(|| self.miswritten_range(tests)).or_else(unequal).or_else(|| self.dot())
    }

    /// True if it has a number whose dot can't separate thousands, such as `0.125` or `1.5`.
    pub fn has_fraction(&self) -> bool {
        self.dotted().any(|(whole, fraction)| !is_grouped(whole, fraction))
    }

    /// The whole texts that a cell compares its input with.
    pub fn tested_texts(&self) -> Vec<&str> {
        let texts = self.values_of_tests().filter_map(|id| match self.node(id) {
            Node::Literal(Value::String(text)) => Some(&**text),
            _ => None,
        });
        texts.collect()
    }

    /// The value, if the expression is a literal or a negative number.
    pub fn as_constant(&self) -> Option<Value> {
        self.written(self.root)
    }

    /// The tests of a cell, with the values of those that ask for equality in their place.
    fn values_of_tests(&self) -> impl Iterator<Item = NodeId> {
        self.tests().iter().flat_map(|test| match self.node(*test) {
            node @ (Node::List(_)
            | Node::Test { op: CompareOp::Equal | CompareOp::NotEqual, .. }) => node.children(),
            _ => vec![*test],
        })
    }

    /// True if two tests exclude different constants. Every value passes one of them.
    fn is_unequal_to_either(&self) -> bool {
        let excluded = |test: &NodeId| match self.node(*test) {
            Node::Test { op: CompareOp::NotEqual, operand } => self.written(*operand),
            Node::Condition(inner) => match self.node(*inner) {
                Node::Compare { op: CompareOp::NotEqual, left, right } => {
                    let is_input = matches!(self.node(*left), Node::Name(name) if &**name == "?");
                    self.written(*right).filter(|_| is_input)
                }
                _ => None,
            },
            _ => None,
        };
        let mut all = self.tests().iter().filter_map(excluded);
        let is_negated = matches!(self.node(self.root), Node::UnaryTests { negated: true, .. });
        !is_negated && all.next().is_some_and(|first| all.any(|other| other != first))
    }

    /// The slip of a round amount with a dot between its thousands, or of the amount just below one.
    fn dot(&self) -> Option<Slip> {
        let groups = self.dotted().filter(|(whole, fraction)| is_grouped(whole, fraction));
        let round = groups.filter(|(_, it)| it.ends_with('0') || it.ends_with("99"));
        round.map(|(_, it)| it == "000").max().map(|sure| Slip::Dot { sure })
    }

    /// The digits before and behind the dot of each number that is written with one.
    fn dotted(&self) -> impl Iterator<Item = (&str, &str)> {
        let numbers = (0..).take(self.nodes.len());
        let numbers =
            numbers.filter(|id| matches!(self.node(*id), Node::Literal(Value::Number(_))));
        numbers.filter_map(|id| {
            let (whole, rest) = split_digits(&self.source[self.before(id).len()..]);
            let (fraction, _) = split_digits(rest.strip_prefix('.')?);
            (!fraction.is_empty()).then_some((whole, fraction))
        })
    }

    fn miswritten_range(&self, tests: &[NodeId]) -> Option<Slip> {
        let bound = |id: NodeId| match self.node(id) {
            Node::Test { op, operand } => Some((*op, self.number(*operand)?)),
            _ => None,
        };
        if let [one, other] = tests
            && let Some((one, other)) = bound(*one).zip(bound(*other))
        {
            let encloses = |(above, low): (CompareOp, Decimal), (below, high)| {
                matches!(above, CompareOp::Greater | CompareOp::GreaterOrEqual)
                    && matches!(below, CompareOp::Less | CompareOp::LessOrEqual)
                    && low < high
            };
            return (encloses(one, other) || encloses(other, one)).then_some(Slip::Either);
        }
        tests.iter().find_map(|test| match self.node(*test) {
            Node::List(items) if items.windows(2).any(|it| self.is_one_number(it[0], it[1])) => {
                Some(Slip::Comma)
            }
            Node::List(items) => {
                let [low, high] = **items else { return None };
                let distance = self.number(high)?.checked_sub(self.number(low)?).ok()?;
                (distance > Decimal::ONE).then_some(Slip::Pair)
            }
            Node::Range { low, high, .. } => {
                (self.number((*low)?)? > self.number((*high)?)?).then_some(Slip::Backwards)
            }
            _ => None,
        })
    }

    /// The slip in a calculation of nothing but numbers.
    fn calculated(&self, id: NodeId) -> Option<Slip> {
        let Node::Arithmetic { first, rest } = self.node(id) else { return None };
        self.number(*first)?;
        let is_all =
            |wanted| rest.iter().all(|(op, it)| *op == wanted && self.number(*it).is_some());
        match (is_all(ArithmeticOp::Subtract), is_all(ArithmeticOp::Divide), rest.len()) {
            (true, _, 2) | (_, true, 2) => Some(Slip::Day),
            (true, _, 1) => Some(Slip::Dash),
            _ => None,
        }
    }

    /// True if the comma between two tests looks like a separator inside a number.
    fn is_one_number(&self, first: NodeId, second: NodeId) -> bool {
        let (Node::Literal(Value::Number(_)), Some(before)) =
            (self.node(second), self.before(second).strip_suffix(','))
        else {
            return false;
        };
        let after = &self.source[before.len() + 1..];
        let left = before.bytes().rev().take_while(u8::is_ascii_digit).count();
        let right = after.bytes().take_while(u8::is_ascii_digit).count();
        let is_group = right == 3 && (left < 3 || after.starts_with('0'));
        left > 0 && (is_group || matches!(self.node(first), Node::Test { .. }))
    }

    /// The tests of a cell. Any other expression counts as one test.
    fn tests(&self) -> &[NodeId] {
        match self.node(self.root) {
            Node::UnaryTests { tests, .. } => tests,
            _ => std::slice::from_ref(&self.root),
        }
    }

    /// The source before a node.
    fn before(&self, id: NodeId) -> &str {
        self.source.get(..self.offsets[id as usize] as usize).unwrap_or_default()
    }

    fn number(&self, id: NodeId) -> Option<Decimal> {
        match self.written(id)? {
            Value::Number(number) => Some(number),
            _ => None,
        }
    }

    /// The value of a literal, of a negative number, or of a call such as `date("2026-01-31")`.
    fn written(&self, id: NodeId) -> Option<Value> {
        match self.node(id) {
            Node::Literal(value) => Some(value.clone()),
            Node::Negate(inner) => Some(Value::Number(self.number(*inner)?.negated())),
            Node::Call { builtin, arguments } => {
                let is_conversion =
                    matches!(builtin.name(), "date" | "time" | "date and time" | "duration");
                match (&**arguments, self.node(*arguments.first()?)) {
                    ([_], Node::Literal(Value::String(text))) if is_conversion => {
                        temporal_literal(text)
                    }
                    _ => None,
                }
            }
            _ => None,
        }
    }
}

/// True if the dot between these digits could separate thousands.
fn is_grouped(whole: &str, fraction: &str) -> bool {
    (1..=3).contains(&whole.len()) && !whole.starts_with('0') && fraction.len() == 3
}

/// The digits at the start of a text, and the rest.
fn split_digits(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count())
}
