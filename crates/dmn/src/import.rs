//! The way from the bytes of a file to its model, with the files that it imports.
//!
//! Whatever the bytes are, the answer is an [`ImportedModel`] or a list of problems, never a panic.

use roxmltree::{Document, Node};
use xml::Problem;

use crate::catalogue::Catalogue;
use crate::dialect::{Context, attribute, children, is_dmn};
use crate::limits::Limits;
use crate::model::DecisionModel;
use crate::read;
use crate::rules;

/// The result of an accepted file.
#[derive(Debug, Clone)]
pub struct ImportedModel {
    /// The compiled model.
    pub model: DecisionModel,
    /// Faults and notices in document order. A fault makes one decision or function give null.
    pub notices: Vec<Problem>,
}

/// Separates the files of a bundle. XML never contains this byte.
const BETWEEN: u8 = 0;

/// Joins a file with those of `others` that it imports, directly or through other files. A file
/// without imports stays as it is.
#[must_use]
pub fn bundle(xml: &[u8], others: &[&[u8]], limits: &Limits) -> Vec<u8> {
    let mut bundle = xml.to_vec();
    for other in needed(xml, others, limits) {
        bundle.push(BETWEEN);
        bundle.extend(others[other]);
    }
    bundle
}

/// The file that a [`bundle`] was made for.
#[must_use]
pub fn own_file(bundle: &[u8]) -> &[u8] {
    bundle.split(|byte| *byte == BETWEEN).next().unwrap_or_default()
}

/// Reads, checks and compiles a DMN file of version 1.1 to 1.6, or a [`bundle`].
///
/// If a decision or function cannot be compiled, the file is accepted nevertheless. The problem is
/// listed as a fault. The decision then gives null and says why.
///
/// # Errors
///
/// If the file has an error: all its problems in document order, notices included.
pub fn import(bundle: &[u8], limits: &Limits) -> Result<ImportedModel, Vec<Problem>> {
    let read = |file| xml::read(file, &limits.xml, &rules::XML);
    let is_utf16 = bundle.iter().take(4).any(|byte| *byte == BETWEEN);
    let mut trees = vec![read(if is_utf16 { bundle } else { own_file(bundle) })?];
    let others = bundle.split(|byte| *byte == BETWEEN).skip(1).filter_map(|file| read(file).ok());
    trees.extend(others.filter(|tree| is_dmn(tree.document.root_element(), "definitions")));
    let roots: Vec<Node<'_, '_>> = trees.iter().map(|tree| tree.document.root_element()).collect();
    let mut contexts: Vec<Context<'_>> =
        trees.iter().map(|tree| Context::new(tree, limits)).collect();
    let model = match is_dmn(roots[0], "definitions") {
        true => Catalogue::new(&mut contexts, &roots)
            .and_then(|catalogue| read::read(&mut contexts, &catalogue)),
        false => {
            let hint =
                "Use definitions with xmlns=\"https://www.omg.org/spec/DMN/20191111/MODEL/\".";
            contexts[0].report_root(rules::NOT_DMN, roots[0], hint);
            None
        }
    };
    let own = contexts.swap_remove(0).findings;
    let has_errors = own.errors > 0;
    let problems = own.in_order();
    match model {
        Some(model) if !has_errors => Ok(ImportedModel { model, notices: problems }),
        _ => Err(problems),
    }
}

/// The indexes of those `others` that a file imports, directly or through other files.
fn needed(file: &[u8], others: &[&[u8]], limits: &Limits) -> Vec<usize> {
    let mut found = Vec::new();
    let mut namespaces: Option<Vec<Option<String>>> = None;
    let mut unread = vec![file];
    while let Some(file) = unread.pop() {
        for namespace in imported(file, limits) {
            let known = namespaces.get_or_insert_with(|| {
                let read = |file: &&[u8]| text_in(file, limits).and_then(namespace_of);
                others.iter().map(read).collect()
            });
            let place = known.iter().position(|known| known.as_deref() == Some(&*namespace));
            if let Some(place) = place.filter(|place| !found.contains(place)) {
                found.push(place);
                unread.push(others[place]);
            }
        }
    }
    found.sort_unstable();
    found
}

/// The namespaces that a file imports.
fn imported(file: &[u8], limits: &Limits) -> Vec<String> {
    // Most files import nothing. They are not parsed twice for that.
    if !text_in(file, limits).is_some_and(|text| text.contains("import")) {
        return Vec::new();
    }
    let Ok(tree) = xml::read(file, &limits.xml, &rules::XML) else { return Vec::new() };
    let imports = children(tree.document.root_element(), "import");
    imports.filter_map(|import| attribute(import, "namespace").map(str::to_owned)).collect()
}

/// The text of a file, if it has one.
fn text_in<'t>(file: &'t [u8], limits: &Limits) -> Option<&'t str> {
    xml::decode(file, &limits.xml, &rules::XML).ok()
}

/// The namespace of a model. Only the first element is read. `None` if it names no namespace.
fn namespace_of(text: &str) -> Option<String> {
    let mut at = 0;
    let start = loop {
        at += text.get(at..)?.find('<')?;
        let rest = &text[at..];
        match () {
            () if rest.starts_with("<?") => at += rest.find("?>")?,
            () if rest.starts_with("<!--") => at += rest.find("-->")?,
            () if rest.starts_with("<!") => return None,
            () => break at,
        }
    };
    let length = text[start..].find('>')?;
    let tag = text[start..start + length].trim_end_matches('/');
    let document = Document::parse(&format!("{tag}/>"))
        .ok()
        .and_then(|document| document.root_element().attribute("namespace").map(str::to_owned));
    document.map(|namespace| namespace.trim().to_owned())
}
