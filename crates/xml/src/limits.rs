//! What a hostile file may cost: the only place that says it.
//!
//! `scan.rs` checks the XML against these limits before the tree is built.

/// Limits of a model file. The defaults are those of the product.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Size of the file, in bytes.
    pub bytes_max: usize,
    /// Levels of nested XML elements.
    pub depth_max: usize,
    /// XML elements in the file.
    pub elements_max: usize,
    /// Attributes of one XML element, namespace declarations included.
    pub attributes_max: usize,
    /// Size of one attribute or text, in bytes.
    pub text_bytes_max: usize,
    /// Size of an id or a job type, in bytes.
    pub id_bytes_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            bytes_max: 4 * 1024 * 1024,
            depth_max: 100,
            elements_max: 20_000,
            attributes_max: 64,
            text_bytes_max: 64 * 1024,
            id_bytes_max: 256,
        }
    }
}

/// Tree nodes per XML element. Texts, comments and instructions are nodes, too.
const NODES_PER_ELEMENT_MAX: usize = 8;

/// Namespace declarations that are in force at one place of a file.
pub(crate) const NAMESPACES_MAX: usize = 64;

/// Problems of one file that are listed. Further ones are only counted.
pub(crate) const PROBLEMS_MAX: usize = 1_000;

/// Characters of the file that a message quotes.
pub(crate) const SHOWN_CHARS_MAX: usize = 80;

impl Limits {
    /// How many nodes the tree of a file may have.
    pub(crate) fn nodes_max(&self) -> u32 {
        u32::try_from(self.elements_max.saturating_mul(NODES_PER_ELEMENT_MAX)).unwrap_or(u32::MAX)
    }
}
