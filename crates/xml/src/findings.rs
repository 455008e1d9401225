//! Collects the problems of one file while it is read.

use std::collections::BTreeMap;

use roxmltree::Node;

use crate::limits::{Limits, PROBLEMS_MAX};
use crate::position::{Lines, SourcePosition};
use crate::problem::{Particulars, Problem, shown};
use crate::rules::{RuleId, Severity, XmlRules};
use crate::tree::attribute;

/// The element that a problem is about, and where it stands.
#[derive(Debug, Clone, Copy)]
pub struct Spot<'a> {
    /// Id of the element, if it has one.
    pub id: Option<&'a str>,
    /// Place in the file.
    pub position: SourcePosition,
}

/// An element that is being read, and what problems about it name.
pub type At<'a> = (Node<'a, 'a>, Spot<'a>);

impl Spot<'_> {
    /// The same element, at another place of the file.
    #[must_use]
    pub fn at(self, position: SourcePosition) -> Self {
        Self { position, ..self }
    }

    /// The same place. If this element has no id, `other` is named instead.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self { id: self.id.or(other.id), ..self }
    }
}

/// The problems of one file, and what is needed to report them: its limits, lines and ids.
pub struct Findings<'a> {
    /// Limits that the file must keep.
    pub limits: &'a Limits,
    /// Lines of the file.
    pub lines: &'a Lines<'a>,
    /// What was found so far, in the order of reading.
    pub problems: Vec<Problem>,
    /// How many of the problems are errors.
    pub errors: usize,
    pub(crate) rules: &'a XmlRules,
    ids: BTreeMap<&'a str, SourcePosition>,
}

impl<'a> Findings<'a> {
    /// Nothing is found yet. `rules` are those of the file's format.
    #[must_use]
    pub fn new(lines: &'a Lines<'a>, limits: &'a Limits, rules: &'a XmlRules) -> Self {
        Self { limits, lines, problems: Vec::new(), errors: 0, rules, ids: BTreeMap::new() }
    }

    /// Adds a problem. A long id is cut, because many problems may name it.
    pub fn report(
        &mut self,
        rule: RuleId,
        spot: Spot<'_>,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        let id = spot.id.map(|id| &id[..id.floor_char_boundary(self.limits.id_bytes_max)]);
        let problem = Problem::new(rule, spot.position, message.into(), hint.into());
        self.errors += usize::from(problem.severity == Severity::Error);
        self.problems.push(Problem { element: id.map(str::to_owned), ..problem });
    }

    /// Does the same as [`Findings::report`], and keeps what the message names.
    pub fn report_about(
        &mut self,
        rule: RuleId,
        spot: Spot<'_>,
        message: impl Into<String>,
        hint: impl Into<String>,
        about: Particulars,
    ) {
        self.report(rule, spot, message, hint);
        *self.problems.last_mut().expect("it was just reported").about = about;
    }

    /// Reports that the first element of the file does not belong to the format.
    pub fn report_root(&mut self, rule: RuleId, root: Node<'a, '_>, hint: &str) {
        let (name, namespace) = (root.tag_name().name(), root.tag_name().namespace());
        let namespace = shown(namespace.unwrap_or("no namespace"));
        let message = format!("The root element is {} in {namespace}.", shown(name));
        self.report(rule, Spot { id: None, position: self.position(root) }, message, hint);
    }

    /// Where `node` starts in the file.
    #[must_use]
    pub fn position(&self, node: Node<'_, '_>) -> SourcePosition {
        self.lines.position(node.range().start)
    }

    /// The id and the position of `node`.
    #[must_use]
    pub fn spot(&self, node: Node<'a, '_>) -> Spot<'a> {
        Spot { id: attribute(node, "id"), position: self.position(node) }
    }

    /// Reports an id that is too long, or that another element of the file has.
    pub fn check_id(&mut self, id: &'a str, spot: Spot<'_>) {
        let bytes_max = self.limits.id_bytes_max;
        if id.len() > bytes_max {
            let message = format!("The id {} has {} bytes.", shown(id), id.len());
            let hint = format!("Use at most {bytes_max} bytes.");
            self.report(self.rules.id_too_long, spot, message, hint);
        }
        if let Some(first) = self.ids.get(id) {
            let message = format!("The id {} is used at line {} already.", shown(id), first.line);
            let hint = "Give each element of the file an id of its own.";
            self.report(self.rules.id_duplicate, spot, message, hint);
        } else {
            self.ids.insert(id, spot.position);
        }
    }

    /// All problems, sorted by their place in the file. A very long list keeps the errors and drops
    /// notices first.
    #[must_use]
    pub fn in_order(mut self) -> Vec<Problem> {
        let more = self.problems.len().saturating_sub(PROBLEMS_MAX);
        if more > 0 {
            self.problems.sort_by_key(|problem| (problem.severity, problem.position));
            self.problems.truncate(PROBLEMS_MAX);
        }
        self.problems.sort_by_key(|problem| problem.position);
        if let Some(last) = self.problems.last().filter(|_| more > 0) {
            let spot = Spot { id: None, position: last.position };
            let message = format!("{more} more problems are not listed.");
            let hint = "Mend these first and import the file again.";
            self.report(self.rules.problems_too_many, spot, message, hint);
        }
        self.problems
    }
}
