//! What an expression says about values whose names it does not have: the entries that it may read at any depth, and
//! the texts with which it compares some variables.

use std::collections::BTreeSet;

use crate::ast::{Node, NodeId};
use crate::program::Program;

impl Program {
    /// The names that may stand for an entry of any value: `price` in `sum(items.price)`, `items[price > 5]`,
    /// `item["price"]` and `get value(item, "price")`.
    pub fn entry_names(&self) -> BTreeSet<&str> {
        let mut found = BTreeSet::from_iter(self.names.iter().map(AsRef::as_ref));
        found.extend(self.signed_names.iter().map(AsRef::as_ref));
        for node in self.nodes.iter() {
            match node {
                Node::Path { name, .. } | Node::Descendants { name, .. } => {
                    found.insert(name);
                }
                Node::Index { index: key, .. } => {
                    found.extend(self.text_at(*key).map(AsRef::as_ref))
                }
                Node::Call { builtin, arguments } if builtin.name() == "get value" => {
                    arguments.iter().skip(1).for_each(|it| found.extend(self.texts_below(*it)));
                }
                _ => {}
            }
        }
        found
    }

    /// True if it may read an entry that it does not name: by a computed key, or as one of all entries.
    pub fn reads_unnamed_entries(&self) -> bool {
        let is_computed = |key: &NodeId| {
            self.below(*key).any(|it| !matches!(self.node(it), Node::Literal(_) | Node::List(_)))
        };
        self.nodes.iter().any(|node| match node {
            Node::Index { index, .. } => is_computed(index),
            Node::Call { builtin, arguments } => match builtin.name() {
                "get value" => arguments.iter().skip(1).any(is_computed),
                name => name == "get entries",
            },
            _ => false,
        })
    }

    /// The texts that may be compared with one of some variables: `"late"` but not `"IT"` in
    /// `decision = "late" and unit = "IT"`, and no result of an `if`.
    pub fn texts_compared_with(&self, is_meant: impl Fn(&str) -> bool) -> BTreeSet<&str> {
        // UEL may have the name of a variable as a text.
        let is_it = |id: NodeId| match self.node(id) {
            Node::Name(name) => is_meant(name),
            _ => self.text_at(id).is_some_and(|it| self.names.contains(it) && is_meant(it)),
        };
        let reads = |id: NodeId| self.below(id).any(is_it);
        let (mut found, mut todo) = (BTreeSet::new(), vec![self.root]);
        while let Some(id) = todo.pop() {
            match self.node(id) {
                _ if !reads(id) => {}
                node @ (Node::All(_) | Node::Any(_) | Node::Not(_) | Node::If { .. }) => {
                    todo.extend(node.children());
                }
                Node::Call { builtin, arguments } if builtin.name() == "not" => {
                    todo.extend(arguments)
                }
                _ => found.extend(self.texts_below(id)),
            }
        }
        let values = BTreeSet::from_iter(self.texts());
        found.retain(|it| values.contains(it) && !is_meant(it));
        found
    }

    /// A node and all below it.
    fn below(&self, id: NodeId) -> impl Iterator<Item = NodeId> {
        let mut todo = vec![id];
        std::iter::from_fn(move || todo.pop().inspect(|it| todo.extend(self.node(*it).children())))
    }

    fn texts_below(&self, id: NodeId) -> impl Iterator<Item = &str> {
        self.below(id).filter_map(|it| self.text_at(it)).map(AsRef::as_ref)
    }
}
