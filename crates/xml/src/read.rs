//! The way from bytes to a tree: size, encoding, limits of the XML, well-formedness.

use roxmltree::{Document, ParsingOptions};

use crate::findings::{Findings, Spot};
use crate::limits::Limits;
use crate::position::{Lines, SourcePosition};
use crate::problem::{Problem, cut, shown};
use crate::rules::XmlRules;
use crate::scan::scan;

/// What to do about another encoding.
const USE_UTF8: &str = "Save the file as UTF-8, with encoding=\"UTF-8\" in its first line.";

/// A well-formed file that keeps the limits.
pub struct Tree<'t> {
    /// The XML tree.
    pub document: Document<'t>,
    /// The lines of the file.
    pub lines: Lines<'t>,
}

/// Reads the XML of a file. `rules` are those of its format.
///
/// # Errors
///
/// Everything that is wrong with the XML, in the order of the file.
pub fn read<'t>(
    bytes: &'t [u8],
    limits: &Limits,
    rules: &XmlRules,
) -> Result<Tree<'t>, Vec<Problem>> {
    let text = decode(bytes, limits, rules).map_err(|problem| vec![problem])?;
    let lines = Lines::new(text);
    let mut findings = Findings::new(&lines, limits, rules);
    check_declared_encoding(&mut findings, text);
    scan(text, &mut findings);
    if findings.errors > 0 {
        return Err(findings.in_order());
    }
    let options = ParsingOptions { nodes_limit: limits.nodes_max(), ..ParsingOptions::default() };
    match Document::parse_with_options(text, options) {
        Ok(document) => Ok(Tree { document, lines }),
        Err(error) => {
            report_unreadable(&mut findings, &error);
            Err(findings.in_order())
        }
    }
}

/// The text of a file, without its byte order mark.
///
/// # Errors
///
/// The file is too large or not UTF-8.
pub fn decode<'t>(bytes: &'t [u8], limits: &Limits, rules: &XmlRules) -> Result<&'t str, Problem> {
    if bytes.len() > limits.bytes_max {
        let message = format!("The file has {} bytes.", bytes.len());
        let bytes_max = limits.bytes_max;
        let hint =
            format!("Use at most {bytes_max} bytes; pictures and long texts belong elsewhere.");
        return Err(Problem::new(rules.file_too_large, SourcePosition::START, message, hint));
    }
    if bytes.starts_with(&[0xFE, 0xFF])
        || bytes.starts_with(&[0xFF, 0xFE])
        || bytes.iter().take(4).any(|byte| *byte == 0)
    {
        let message = "The file looks like UTF-16 or UTF-32.".to_owned();
        return Err(Problem::new(
            rules.encoding_not_utf8,
            SourcePosition::START,
            message,
            USE_UTF8.to_owned(),
        ));
    }
    let body = bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(bytes);
    std::str::from_utf8(body).map_err(|error| {
        let good = std::str::from_utf8(&body[..error.valid_up_to()]).unwrap_or_default();
        let byte = body[error.valid_up_to()];
        let declared = declared_encoding(good)
            .map(|name| format!("; it declares {}", shown(name)))
            .unwrap_or_default();
        let message = format!("The byte 0x{byte:02X} is not UTF-8{declared}.");
        let position = Lines::new(good).position(good.len());
        Problem::new(rules.encoding_not_utf8, position, message, USE_UTF8.to_owned())
    })
}

fn check_declared_encoding(findings: &mut Findings<'_>, text: &str) {
    let Some(name) = declared_encoding(text) else { return };
    // ASCII is the same in every encoding that comes this far.
    if text.is_ascii() {
        return;
    }
    if !["utf-8", "utf8", "us-ascii", "ascii"].iter().any(|known| name.eq_ignore_ascii_case(known))
    {
        let spot = Spot { id: None, position: SourcePosition::START };
        let message = format!("The file declares the encoding {}.", shown(name));
        findings.report(findings.rules.encoding_not_utf8, spot, message, USE_UTF8);
    }
}

/// The encoding named in `<?xml … encoding="…"?>`.
fn declared_encoding(text: &str) -> Option<&str> {
    let (declaration, _) = text.strip_prefix("<?xml")?.split_once("?>")?;
    let (_, rest) = declaration.split_once("encoding")?;
    let value = rest.trim_start().strip_prefix('=')?.trim_start();
    let quote = value.chars().next().filter(|c| *c == '"' || *c == '\'')?;
    value[1..].split(quote).next()
}

/// Reports why the tree could not be built.
fn report_unreadable(findings: &mut Findings<'_>, error: &roxmltree::Error) {
    let rules = findings.rules;
    let at = error.pos();
    let spot = Spot { id: None, position: SourcePosition { line: at.row, column: at.col } };
    let (rule, hint) = match error {
        roxmltree::Error::NodesLimitReached => {
            (rules.too_many_elements, "Remove comments, or split the model.")
        }
        roxmltree::Error::NamespacesLimitReached => {
            (rules.too_many_namespaces, "Declare fewer namespaces.")
        }
        roxmltree::Error::DtdDetected => (rules.dtd_not_allowed, "Remove the document type."),
        _ => (rules.not_well_formed, "Export the model again, or mend the XML at this place."),
    };
    let text = error.to_string();
    let text = text.split(" at ").next().unwrap_or_default();
    findings.report(rule, spot, format!("The XML cannot be read: {}.", cut(text)), hint);
}
