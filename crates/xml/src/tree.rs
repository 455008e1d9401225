//! Attributes, child elements and texts of the XML tree.

use std::borrow::Cow;

use roxmltree::Node;

/// The attribute `name` without a namespace, trimmed. None if it is absent or empty.
#[must_use]
pub fn attribute<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attribute(name).map(str::trim).filter(|value| !value.is_empty())
}

/// The child elements of `node`.
pub fn elements<'a, 'i>(node: Node<'a, 'i>) -> impl Iterator<Item = Node<'a, 'i>> {
    node.children().filter(Node::is_element)
}

/// All text directly inside `node`, trimmed. Comments may split it.
#[must_use]
pub fn text_of<'a>(node: Node<'a, '_>) -> Cow<'a, str> {
    let mut texts = node.children().filter(Node::is_text).filter_map(|child| child.text());
    let first = texts.next().unwrap_or_default();
    match texts.next() {
        None => Cow::Borrowed(first.trim()),
        Some(second) => {
            let rest: String = texts.collect();
            Cow::Owned(format!("{first}{second}{rest}").trim().to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_joined_around_comments() {
        let document =
            roxmltree::Document::parse("<a> x<!-- c --><![CDATA[y]]>z <b>no</b></a>").unwrap();
        assert_eq!(text_of(document.root_element()), "xyz");
    }
}
