//! Namespaces of all dialects, and how to read their elements and attributes.
//!
//! Nothing here decides what an element means.

use std::borrow::Cow;
use std::ops::{Deref, DerefMut};

use roxmltree::Node;
pub(crate) use xml::{At, Spot, attribute, elements, shown, text_of};
use xml::{Findings, SourcePosition};

use crate::roots::Roots;
use crate::rules;

/// Namespace of BPMN 2.0 models.
pub(crate) const BPMN: &str = "http://www.omg.org/spec/BPMN/20100524/MODEL";
/// Our own extensions.
pub(crate) const QUORATE: &str = "https://quorate.dev/bpmn";
/// Extensions of Camunda 8.
pub(crate) const ZEEBE: &str = "http://camunda.org/schema/zeebe/1.0";
/// Extensions of Camunda 7.
pub(crate) const CAMUNDA: &str = "http://camunda.org/schema/1.0/bpmn";
/// Extensions of Flowable.
pub(crate) const FLOWABLE: &str = "http://flowable.org/bpmn";
/// Extensions of Activiti.
pub(crate) const ACTIVITI: &str = "http://activiti.org/bpmn";
/// Dialects that put attributes on BPMN elements, in order of preference.
const ATTRIBUTE_DIALECTS: [&str; 4] = [QUORATE, CAMUNDA, FLOWABLE, ACTIVITI];

/// What all readers of one file share. Problems are reported to the [`Findings`] in it.
pub(crate) struct Context<'a> {
    pub(crate) findings: Findings<'a>,
    /// Messages, signals and everything else outside the processes.
    pub(crate) roots: Roots<'a>,
    /// True for a file that release 0.1.0 has stored. Its tasks keep their people and their runs.
    pub(crate) is_of_first_release: bool,
    /// The forms that are bundled with the file.
    pub(crate) forms: &'a [u8],
    /// How many ids were made up.
    ids_made_up: u32,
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
    pub(crate) fn new(findings: Findings<'a>, roots: Roots<'a>) -> Self {
        Self { findings, roots, is_of_first_release: false, forms: &[], ids_made_up: 0 }
    }

    /// Makes an id such as `subProcess:1` for an element that needs none. No id of a file has a
    /// colon.
    pub(crate) fn made_up_id(&mut self, tag: &str) -> String {
        self.ids_made_up += 1;
        format!("{tag}:{}", self.ids_made_up)
    }

    /// The id of `node`, if it has one. A long or repeated id is reported.
    pub(crate) fn checked_id(&mut self, node: Node<'a, '_>) -> Option<&'a str> {
        let spot = self.spot(node);
        if let Some(id) = spot.id {
            self.check_id(id, spot);
        }
        spot.id
    }

    /// Like [`Context::checked_id`], but a missing id is reported as well.
    pub(crate) fn required_id(&mut self, node: Node<'a, '_>) -> Option<&'a str> {
        let id = self.checked_id(node);
        if id.is_none() {
            let message = format!("This {} has no id.", node.tag_name().name());
            let hint = "Add an id attribute that is unique in the file.";
            let spot = self.spot(node);
            self.report(rules::ID_MISSING, spot, message, hint);
        }
        id
    }

    /// Reads `true`, `false`, `1` or `0`. Anything else is reported and gives `fallback`.
    pub(crate) fn boolean(
        &mut self,
        spot: Spot<'_>,
        name: &str,
        value: Option<&str>,
        fallback: bool,
    ) -> bool {
        match value {
            None => fallback,
            Some("true" | "1") => true,
            Some("false" | "0") => false,
            Some(other) => {
                let message = format!("{name} is {}.", shown(other));
                self.report(rules::BOOLEAN_INVALID, spot, message, "Write true or false.");
                fallback
            }
        }
    }
}

/// A piece of text in the file: an attribute or the text of an element.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Found<'a> {
    pub(crate) value: &'a str,
    pub(crate) position: SourcePosition,
    /// True if a leading `=` starts a FEEL expression.
    pub(crate) feel: bool,
}

/// The text of an element and where the element stands.
#[derive(Debug, Clone)]
pub(crate) struct Body<'a> {
    pub(crate) text: Cow<'a, str>,
    pub(crate) position: SourcePosition,
}

impl Body<'_> {
    /// The text of a BPMN element or of our own, in which `=` starts FEEL.
    pub(crate) fn found(&self) -> Found<'_> {
        Found { value: &self.text, position: self.position, feel: true }
    }

    /// The text of an element of the Java engines.
    pub(crate) fn java(&self) -> Found<'_> {
        Found { feel: false, ..self.found() }
    }
}

/// Whether `node` is the BPMN element `name`.
pub(crate) fn is_bpmn(node: Node<'_, '_>, name: &str) -> bool {
    bpmn_name(node) == Some(name)
}

/// The name of `node` if it is a BPMN element.
pub(crate) fn bpmn_name<'i>(node: Node<'_, 'i>) -> Option<&'i str> {
    (node.tag_name().namespace() == Some(BPMN)).then(|| node.tag_name().name())
}

/// True for our own namespace and those of the engines whose files we import.
pub(crate) fn is_dialect(namespace: Option<&str>) -> bool {
    namespace.is_some_and(|uri| uri == ZEEBE || ATTRIBUTE_DIALECTS.contains(&uri))
}

/// Extension elements of the known dialects.
pub(crate) fn extensions<'a, 'i>(node: Node<'a, 'i>) -> impl Iterator<Item = Node<'a, 'i>> {
    all_extensions(node).filter(|child| is_dialect(child.tag_name().namespace()))
}

/// Extension elements of any namespace.
pub(crate) fn all_extensions<'a, 'i>(node: Node<'a, 'i>) -> impl Iterator<Item = Node<'a, 'i>> {
    elements(node)
        .filter(|child| {
            let name = child.tag_name();
            name.name() == "extensionElements" && name.namespace() == Some(BPMN)
        })
        .flat_map(elements)
}

/// The first extension element `name` of Camunda 8.
pub(crate) fn zeebe<'a, 'i>(node: Node<'a, 'i>, name: &str) -> Option<Node<'a, 'i>> {
    let mut named = all_extensions(node).filter(|child| child.tag_name().name() == name);
    named.find(|child| child.tag_name().namespace() == Some(ZEEBE))
}

/// The first extension element `name` of any dialect.
pub(crate) fn extension<'a, 'i>(node: Node<'a, 'i>, name: &str) -> Option<Node<'a, 'i>> {
    let mut named = all_extensions(node).filter(|child| child.tag_name().name() == name);
    named.find(|child| is_dialect(child.tag_name().namespace()))
}

/// The first BPMN child element `name`.
pub(crate) fn child<'a, 'i>(node: Node<'a, 'i>, name: &str) -> Option<Node<'a, 'i>> {
    let mut named = elements(node).filter(|child| child.tag_name().name() == name);
    named.find(|child| is_bpmn(*child, name))
}

impl<'a> Context<'a> {
    /// The text of `node` and its place.
    pub(crate) fn body(&self, node: Node<'a, '_>) -> Body<'a> {
        Body { text: text_of(node), position: self.position(node) }
    }

    /// Reads attribute `name` of the dialects as true or false. Anything else is reported.
    pub(crate) fn flag(&mut self, (node, spot): At<'a>, name: &str) -> Option<bool> {
        let found = self.dialect(node, name)?;
        Some(self.boolean(spot.at(found.position), name, Some(found.value), false))
    }

    /// Attribute `name` of the dialects as a name.
    pub(crate) fn name(&self, node: Node<'a, '_>, name: &str) -> Option<String> {
        self.dialect(node, name).map(|found| found.value.to_owned())
    }

    /// Attribute `name` in any dialect that uses attributes. If several have it, the preferred one
    /// counts.
    pub(crate) fn dialect(&self, node: Node<'a, '_>, name: &str) -> Option<Found<'a>> {
        // Names differ more often than namespaces, and are shorter.
        let named = node.attributes().filter(|attribute| attribute.name() == name);
        let ranked = named.filter_map(|attribute| {
            let uri = attribute.namespace()?;
            let rank = ATTRIBUTE_DIALECTS.iter().position(|dialect| *dialect == uri)?;
            Some((rank, self.found(attribute, uri == QUORATE)?))
        });
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, found)| found)
    }

    /// Attribute `name` of one namespace.
    pub(crate) fn in_namespace(
        &self,
        node: Node<'a, '_>,
        uri: &str,
        name: &str,
    ) -> Option<Found<'a>> {
        let attribute = node.attribute_node((uri, name))?;
        self.found(attribute, uri == QUORATE)
    }

    /// Attribute `name` of an extension element of Camunda 8.
    pub(crate) fn plain(&self, node: Node<'a, '_>, name: &str) -> Option<Found<'a>> {
        self.found(node.attribute_node(name)?, true)
    }

    fn found(&self, attribute: roxmltree::Attribute<'a, '_>, feel: bool) -> Option<Found<'a>> {
        let value = attribute.value().trim();
        let position = self.lines.position(attribute.range_value().start);
        (!value.is_empty()).then_some(Found { value, position, feel })
    }
}
