//! Deployed decisions are stored like definitions, under keys that no process can have. This module
//! also tells their files from those of processes.

/// Start of the key of every decision. The id of a process contains no colon.
pub const KEY_PREFIX: &str = "decision:";
/// The root element of a file must begin within this many bytes.
const ROOT_BYTES_MAX: usize = 4 * 1024;

/// The key that a decision is stored under.
#[must_use]
pub fn key_of(id: &str) -> String {
    format!("{KEY_PREFIX}{id}")
}

/// The id of the decision that is stored under `key`. None if `key` belongs to a process.
#[must_use]
pub fn id_of(key: &str) -> Option<&str> {
    key.strip_prefix(KEY_PREFIX)
}

/// Combines every file with decisions with the files of the deployment that it imports. So it stays
/// the same when one of them changes later.
pub(crate) fn bundled(
    limits: &dmn::Limits,
    resources: Vec<(String, Vec<u8>)>,
) -> Vec<(String, Vec<u8>)> {
    let is_dmn: Vec<bool> = resources.iter().map(|(name, xml)| is_dmn(name, xml)).collect();
    let others = |own: usize| {
        let others = resources.iter().zip(&is_dmn).enumerate();
        let others = others.filter(|(at, (_, is_dmn))| *at != own && **is_dmn);
        others.map(|(_, ((_, xml), _))| xml.as_slice()).collect::<Vec<_>>()
    };
    let bundle = |(at, (name, xml)): (usize, &(String, Vec<u8>))| match is_dmn[at] {
        true => (name.clone(), dmn::bundle(xml, &others(at), limits)),
        false => (name.clone(), xml.clone()),
    };
    resources.iter().enumerate().map(bundle).collect()
}

/// True for a file with decisions. The name or the namespace at the beginning shows it.
pub(crate) fn is_dmn(resource: &str, xml: &[u8]) -> bool {
    let head = String::from_utf8_lossy(&xml[..xml.len().min(ROOT_BYTES_MAX)]);
    resource.ends_with(".dmn")
        || (head.contains("omg.org/spec/DMN/") && !head.contains("omg.org/spec/BPMN/"))
}
