//! Which of Camunda's forms a node names, and how the forms of a file are stored with it.

use std::collections::BTreeSet;

use roxmltree::Node;
use xml::Limits;

use crate::dialect::{CAMUNDA, attribute, is_bpmn, zeebe};
use crate::rules;

/// Stands before each form of a bundle. No text in any encoding has so many zeros in a row.
const BEFORE_FORM: &[u8] = b"\0\0\0\0form ";
/// Form keys that name the file of a form.
const OF_FILE: [&str; 2] = ["camunda-forms:deployment:", "camunda-forms:app:"];

/// How a node names a form that is a file of its own.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum FormLink {
    /// The newest form with this id.
    Latest(String),
    /// The form with this id, as it was when the process was deployed.
    Deployment(String),
    /// A version of the form with this id.
    Version(String, String),
    /// The newest form with this id and this tag.
    Tag(String, String),
    /// The newest form whose file has this path.
    File(String),
}

/// A bundle names its forms by these words, so they never change.
impl std::fmt::Display for FormLink {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Latest(id) | Self::Deployment(id) => write!(f, "{id}"),
            Self::Version(id, version) => write!(f, "{id} version {version}"),
            Self::Tag(id, tag) => write!(f, "{id} tagged {tag}"),
            Self::File(path) => write!(f, "file {path}"),
        }
    }
}

/// The form key of a node, in either dialect of Camunda.
pub(super) fn key_of<'a>(node: Node<'a, '_>) -> Option<&'a str> {
    let of_zeebe = zeebe(node, "formDefinition").and_then(|it| attribute(it, "formKey"));
    of_zeebe.or_else(|| node.attribute((CAMUNDA, "formKey")).map(str::trim))
}

/// The link of a node, if it has one.
pub(super) fn of(node: Node<'_, '_>) -> Option<FormLink> {
    let camunda = |name| node.attribute((CAMUNDA, name)).map(str::trim).filter(|it| !it.is_empty());
    let defined = |name| zeebe(node, "formDefinition").and_then(|it| attribute(it, name));
    let Some(id) = defined("formId").or(camunda("formRef")).map(str::to_owned) else {
        let path = OF_FILE.iter().find_map(|it| key_of(node)?.strip_prefix(it))?;
        return Some(FormLink::File(path.split('?').next().unwrap_or(path).to_owned()));
    };
    let text = |found: Option<&str>| found.unwrap_or_default().to_owned();
    Some(match defined("bindingType").or(camunda("formRefBinding")) {
        Some("deployment") => FormLink::Deployment(id),
        Some("version") => FormLink::Version(id, text(camunda("formRefVersion"))),
        Some("versionTag") => FormLink::Tag(id, text(defined("versionTag"))),
        _ => FormLink::Latest(id),
    })
}

/// The links of a BPMN file. A file that can't be read has none.
#[must_use]
pub fn form_links(file: &[u8], limits: &Limits) -> BTreeSet<FormLink> {
    // Most files link nothing, and need not be parsed. Only UTF-16 has zeros between its letters.
    let is_sign = |it: &[u8]| it[0] == 0 || matches!(it, b"formI" | b"formR" | b"formK");
    if !file.windows(5).any(is_sign) {
        return BTreeSet::new();
    }
    let Ok(tree) = xml::read(file, limits, &rules::XML) else { return BTreeSet::new() };
    let nodes = tree.document.descendants();
    nodes
        .filter(|it| is_bpmn(*it, "userTask") || is_bpmn(*it, "startEvent"))
        .filter_map(of)
        .collect()
}

/// Adds the form of a link to a BPMN file. [`crate::import`] reads such a bundle as one file.
pub fn bundle_form(bundle: &mut Vec<u8>, link: &FormLink, form: &[u8]) {
    bundle.extend([BEFORE_FORM, link.to_string().as_bytes(), b"\0", form].concat());
}

/// The BPMN file of a bundle.
#[must_use]
pub fn own_file(bundle: &[u8]) -> &[u8] {
    let end = bundle.windows(BEFORE_FORM.len()).position(|it| it[0] == 0 && it == BEFORE_FORM);
    &bundle[..end.unwrap_or(bundle.len())]
}

/// The form of a link among those of a bundle.
#[must_use]
pub fn bundled_form<'b>(bundle: &'b [u8], link: &FormLink) -> Option<&'b [u8]> {
    let name = format!("{link}\0");
    let mut rest = &bundle[own_file(bundle).len()..];
    while let Some(behind) = rest.strip_prefix(BEFORE_FORM) {
        let entry = own_file(behind);
        if let Some(form) = entry.strip_prefix(name.as_bytes()) {
            return Some(form);
        }
        rest = &behind[entry.len()..];
    }
    None
}
