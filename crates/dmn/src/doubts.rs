//! Finds texts that are valid but probably wrong: misspelt names, and literals that are no date.
//! FEEL gives null for both, so nobody would notice the mistake.
//!
//! An unknown name gets a notice only if the file has a similar one. Otherwise it may be a variable
//! of the process.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::Program;
use roxmltree::Node;

use crate::dialect::{Context, Spot, attribute, camunda, child, dmn_name, shown};
use crate::rules;

/// How many pairs of names are compared for one file.
const PAIRS_MAX: usize = 200_000;

/// Elements whose names can be read.
const NAMED: [&str; 11] = [
    "import",
    "inputData",
    "decision",
    "businessKnowledgeModel",
    "decisionService",
    "variable",
    "formalParameter",
    "parameter",
    "column",
    "output",
    "itemComponent",
];

/// The names that the texts of a file can read.
#[derive(Default)]
pub(crate) struct Names<'a> {
    /// True for names that only the diagram shows. A variable may have a similar name on purpose.
    known: BTreeMap<&'a str, bool>,
    /// For each unknown name that was read, the known one that is probably meant.
    meant: BTreeMap<Arc<str>, Option<&'a str>>,
    compared: usize,
}

impl<'a> Names<'a> {
    /// The names in these files.
    pub(crate) fn of(roots: impl Iterator<Item = Node<'a, 'a>>) -> Self {
        let mut names = Self::default();
        for node in roots.flat_map(|root| root.descendants()) {
            let Some(element) = dmn_name(node) else { continue };
            let is_label =
                matches!(element, "decision" | "inputData") && child(node, "variable").is_none();
            let name = attribute(node, "name").filter(|_| NAMED.contains(&element));
            let id = attribute(node, "id").filter(|_| element == "decision");
            let cell = camunda(node, "inputVariable").or(attribute(node, "inputVariable"));
            let item = attribute(node, "iteratorVariable");
            for (name, is_label) in [(name, is_label), (id, false), (cell, false), (item, false)] {
                let Some(name) = name else { continue };
                *names.known.entry(name).or_insert(is_label) &= is_label;
            }
        }
        names
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.known.contains_key(name)
    }

    /// The first unknown name in a text, and the known name that is probably meant.
    fn misspelt(&mut self, program: &Program) -> Option<(Arc<str>, &'a str)> {
        let read = program.signed_names().iter().chain(program.names());
        let unknown = read.filter(|name| !self.known.contains_key(&***name)).cloned();
        let unknown: Vec<Arc<str>> = unknown.collect();
        unknown.into_iter().find_map(|name| Some((name.clone(), self.like(name)?)))
    }

    fn like(&mut self, name: Arc<str>) -> Option<&'a str> {
        if let Some(meant) = self.meant.get(&name) {
            return *meant;
        }
        let left = PAIRS_MAX.saturating_sub(self.compared);
        self.compared += self.known.len();
        let is_meant = |(known, is_label): &(&&str, &bool)| {
            xml::is_one_slip(&name, known) && !(**is_label && xml::is_same_name(&name, known))
        };
        let meant = self.known.iter().take(left).find(is_meant).map(|(known, _)| *known);
        self.meant.insert(name, meant);
        meant
    }
}

/// Gives a notice for each mistake that is probable in a text.
pub(crate) fn report(context: &mut Context<'_>, spot: Spot<'_>, text: &str, program: &Program) {
    if let Some(error) = program.wrong_literal() {
        let message = format!("{} has a literal that is null: {}.", shown(text), error.message);
        context.report(rules::LITERAL_INVALID, spot, message, error.hint.unwrap_or_default());
    }
    if let Some((name, meant)) = context.names.misspelt(program) {
        let message = format!("{} reads {name}, which is unknown in this file.", shown(text));
        let hint = format!("Write {meant}, if that is what you mean.");
        context.report(rules::NAME_UNKNOWN, spot, message, hint);
    }
}
