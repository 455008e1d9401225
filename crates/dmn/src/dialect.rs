//! Namespaces of all DMN versions, and how to read their elements and attributes.
//!
//! Nothing here decides what an element means.

use std::ops::{Deref, DerefMut};

use roxmltree::Node;
pub(crate) use xml::{At, Spot, attribute, elements, shown, text_of};
use xml::{Findings, Severity, Tree};

use crate::doubts::Names;
use crate::limits::Limits;
use crate::rules;

/// Namespaces of DMN 1.1 to 1.6, without `http://` or `https://` and a last slash. Tools write either.
const VERSIONS: [&str; 8] = [
    "20151101",
    "20151101/dmn.xsd",
    "20151101/dmn11.xsd",
    "20180521/MODEL",
    "20191111/MODEL",
    "20211108/MODEL",
    "20230324/MODEL",
    "20240513/MODEL",
];
const CAMUNDA: &str = "http://camunda.org/schema/1.0/dmn";

/// The engine that a file was written for, as far as this changes how its texts are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// Flowable or Activiti. All their texts are JUEL.
    Flowable,
    /// Another file of DMN 1.1. In Camunda 7, all its texts but the input cells are JUEL.
    Early,
    Standard,
}

impl Origin {
    fn of(root: Node<'_, '_>) -> Self {
        let version = root.tag_name().namespace().unwrap_or_default().trim_end_matches('/');
        let mut named = root.namespaces().map(|it| it.uri()).chain(attribute(root, "namespace"));
        let is_flowable =
            |uri: &str| uri.contains("flowable.org/") || uri.contains("activiti.org/");
        match version.ends_with("/20151101") || named.any(is_flowable) {
            true => Self::Flowable,
            false if version.contains("/20151101/") => Self::Early,
            false => Self::Standard,
        }
    }
}

/// How many problems and errors there were at some point.
pub(crate) struct Mark {
    problems: usize,
    pub(crate) errors: usize,
}

/// What all readers of one file share. Problems are reported to the [`Findings`] in it.
pub(crate) struct Context<'a> {
    pub(crate) findings: Findings<'a>,
    pub(crate) limits: &'a Limits,
    /// `expressionLanguage` of the `definitions`.
    pub(crate) language: Option<&'a str>,
    pub(crate) origin: Origin,
    /// The names that FEEL texts can read.
    pub(crate) names: Names<'a>,
}

impl<'a> Deref for Context<'a> {
    type Target = Findings<'a>;

    fn deref(&self) -> &Self::Target {
        &self.findings
    }
}

impl DerefMut for Context<'_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.findings
    }
}

impl<'a> Context<'a> {
    pub(crate) fn new(tree: &'a Tree<'a>, limits: &'a Limits) -> Self {
        Self {
            findings: Findings::new(&tree.lines, &limits.xml, &rules::XML),
            limits,
            language: attribute(tree.document.root_element(), "expressionLanguage"),
            origin: Origin::of(tree.document.root_element()),
            names: Names::default(),
        }
    }

    /// Marks where the problems of a part begin. See [`Context::contain`].
    pub(crate) fn mark(&self) -> Mark {
        Mark { problems: self.problems.len(), errors: self.errors }
    }

    /// Turns the errors since `mark` into faults: the file is accepted without the part that has
    /// them. Returns the first of them.
    pub(crate) fn contain(&mut self, mark: &Mark) -> Option<String> {
        self.errors = mark.errors;
        let mut reason = None;
        for problem in &mut self.problems[mark.problems..] {
            if problem.severity == Severity::Error {
                problem.severity = Severity::Fault;
                reason.get_or_insert_with(|| format!("{} {}", problem.message, problem.hint));
            }
        }
        reason
    }

    /// The id of `node`, as [`id_of`] finds it. A missing, long or repeated id is reported.
    pub(crate) fn required_id(&mut self, node: Node<'a, '_>) -> Option<&'a str> {
        let spot = self.spot(node);
        let Some(id) = id_of(node) else {
            let message = format!("This {} has neither id nor name.", node.tag_name().name());
            let hint = "Add an id attribute that is unique in the file.";
            self.report(rules::ID_MISSING, spot, message, hint);
            return None;
        };
        self.check_id(id, spot);
        Some(id)
    }
}

/// The id of `node`. Without an id it is the name, which the standard allows.
pub(crate) fn id_of<'a>(node: Node<'a, '_>) -> Option<&'a str> {
    attribute(node, "id").or_else(|| attribute(node, "name"))
}

/// Whether `node` is the DMN element `name`.
pub(crate) fn is_dmn(node: Node<'_, '_>, name: &str) -> bool {
    node.tag_name().name() == name && dmn_name(node).is_some()
}

/// The name of `node` if it is a DMN element.
pub(crate) fn dmn_name<'i>(node: Node<'_, 'i>) -> Option<&'i str> {
    let uri = node.tag_name().namespace()?;
    let path = uri.strip_prefix("https://").or_else(|| uri.strip_prefix("http://"))?;
    let version = path.strip_prefix("www.omg.org/spec/DMN/")?;
    VERSIONS.contains(&version.trim_end_matches('/')).then(|| node.tag_name().name())
}

/// The attribute `name` of Camunda 7, trimmed. `None` if it is absent or empty.
pub(crate) fn camunda<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attribute((CAMUNDA, name)).map(str::trim).filter(|value| !value.is_empty())
}

/// DMN child elements with this name.
pub(crate) fn children<'a, 'i>(
    node: Node<'a, 'i>,
    name: &str,
) -> impl Iterator<Item = Node<'a, 'i>> {
    elements(node).filter(move |child| is_dmn(*child, name))
}

/// The first DMN child element with this name.
pub(crate) fn child<'a, 'i>(node: Node<'a, 'i>, name: &str) -> Option<Node<'a, 'i>> {
    children(node, name).next()
}
