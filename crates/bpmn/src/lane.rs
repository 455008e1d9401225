//! Reads lanes. They show who is responsible and have no other effect.

use roxmltree::Node;

use crate::dialect::{attribute, elements, is_bpmn, text_of};

/// A lane as read.
pub(crate) struct LaneDraft<'a> {
    pub(crate) id: &'a str,
    pub(crate) name: Option<String>,
    /// Ids of its elements.
    pub(crate) nodes: Vec<String>,
}

/// Adds the lanes of a `laneSet`. Inner lanes stand behind their outer lane. A list of open sets is
/// used instead of recursion.
pub(crate) fn read<'a>(set: Node<'a, 'a>, lanes: &mut Vec<LaneDraft<'a>>) {
    let mut open = vec![set];
    while let Some(node) = open.pop() {
        if is_bpmn(node, "lane") {
            let nodes = elements(node).filter(|it| is_bpmn(*it, "flowNodeRef"));
            lanes.push(LaneDraft {
                id: attribute(node, "id").unwrap_or_default(),
                name: attribute(node, "name").map(str::to_owned),
                nodes: nodes.map(|it| text_of(it).into_owned()).collect(),
            });
        }
        let inside =
            elements(node).filter(|it| is_bpmn(*it, "lane") || is_bpmn(*it, "childLaneSet"));
        let inside: Vec<_> = inside.collect();
        open.extend(inside.into_iter().rev());
    }
}
