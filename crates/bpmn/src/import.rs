//! The way from the bytes of a file to its definitions.
//!
//! Whatever the bytes are, the answer is an [`ImportedProcesses`] or a list of problems, never a panic.

use std::collections::BTreeSet;

use roxmltree::Node;
use xml::{Findings, Limits, Problem, RuleId, Severity};

use crate::check::compile;
use crate::definition::Definition;
use crate::dialect::{BPMN, Context, Spot, attribute, bpmn_name, elements, is_bpmn};
use crate::form::link::own_file;
use crate::read;
use crate::roots::Roots;
use crate::rules;

/// Elements outside of processes that another engine might execute.
const EXECUTABLE_ROOTS: [&str; 7] = [
    "choreography",
    "globalChoreographyTask",
    "globalTask",
    "globalUserTask",
    "globalManualTask",
    "globalScriptTask",
    "globalBusinessRuleTask",
];

/// The result of a file without errors.
#[derive(Debug, Clone, PartialEq)]
pub struct ImportedProcesses {
    /// All executable processes of the file, in document order. There is at least one.
    pub definitions: Vec<Definition>,
    /// Notices for the author, in document order.
    pub notices: Vec<Problem>,
}

/// The result of reading a file, accepted or not.
#[derive(Debug, Clone, PartialEq)]
pub struct Examined {
    /// All executable processes that could be read. If the file has an error, use them only to
    /// check their expressions.
    pub definitions: Vec<Definition>,
    /// All problems in document order.
    pub problems: Vec<Problem>,
}

impl Examined {
    /// True if a problem is an error.
    #[must_use]
    pub fn has_errors(&self) -> bool {
        self.problems.iter().any(|problem| problem.severity == Severity::Error)
    }
}

/// Reads, checks and compiles a BPMN 2.0 file, which may be [bundled](crate::bundle_form) with forms.
///
/// # Errors
///
/// If the file has an error: all its problems in document order, notices included.
pub fn import(file: &[u8], limits: &Limits) -> Result<ImportedProcesses, Vec<Problem>> {
    accepted(examine(file, limits))
}

/// Does the same as [`import`] for a file that release 0.1.0 has stored. Its instances have to go on, so
/// no way to name people counts that this release did not know.
///
/// # Errors
///
/// As [`import`].
pub fn import_of_first_release(
    file: &[u8],
    limits: &Limits,
) -> Result<ImportedProcesses, Vec<Problem>> {
    accepted(read_file(file, limits, true))
}

fn accepted(found: Examined) -> Result<ImportedProcesses, Vec<Problem>> {
    if found.has_errors() {
        return Err(found.problems);
    }
    Ok(ImportedProcesses { definitions: found.definitions, notices: found.problems })
}

/// Reads a file as [`import`] does. Of a file with errors, it returns what could be read.
#[must_use]
pub fn examine(file: &[u8], limits: &Limits) -> Examined {
    read_file(file, limits, false)
}

fn read_file(file: &[u8], limits: &Limits, is_of_first_release: bool) -> Examined {
    let (file, forms) = file.split_at(own_file(file).len());
    let tree = match xml::read(file, limits, &rules::XML) {
        Ok(tree) => tree,
        Err(problems) => return Examined { definitions: Vec::new(), problems },
    };
    let root = tree.document.root_element();
    let findings = Findings::new(&tree.lines, limits, &rules::XML);
    let mut context = Context::new(findings, Roots::new(root));
    context.is_of_first_release = is_of_first_release;
    context.forms = forms;
    let definitions = read_root(&mut context, root);
    drop_follow_ups(&mut context.problems);
    Examined { definitions, problems: context.findings.in_order() }
}

fn read_root<'a>(context: &mut Context<'a>, root: Node<'a, 'a>) -> Vec<Definition> {
    if !is_bpmn(root, "definitions") {
        let hint = format!("Use definitions with xmlns=\"{BPMN}\".");
        context.report_root(rules::NOT_BPMN, root, &hint);
        return Vec::new();
    }
    refuse_roots(context, root);
    let mut definitions = Vec::new();
    let mut skipped = 0;
    for node in elements(root).filter(|node| is_bpmn(*node, "process")) {
        let here = context.spot(node);
        if context.boolean(here, "isExecutable", attribute(node, "isExecutable"), true) {
            let errors_before = context.errors;
            let process = read::read(context, node);
            definitions.push(compile(context, process, errors_before));
        } else {
            skipped += 1;
        }
    }
    if definitions.is_empty() {
        let message = match skipped {
            0 => "The file has no process.".to_owned(),
            _ => format!("None of the {skipped} processes is executable."),
        };
        let spot = Spot { id: None, position: context.position(root) };
        let hint = "Add a process element, and set isExecutable=\"true\" on it.";
        context.report(rules::NO_EXECUTABLE_PROCESS, spot, message, hint);
    }
    definitions
}

fn refuse_roots<'a>(context: &mut Context<'a>, root: Node<'a, 'a>) {
    for node in elements(root) {
        if let Some(tag) = bpmn_name(node).filter(|tag| EXECUTABLE_ROOTS.contains(tag)) {
            let message = format!("A {tag} is not executed.");
            let hint = "Remove it, or model what it does as a process.";
            let spot = context.spot(node);
            context.report(rules::ELEMENT_NOT_EXECUTED, spot, message, hint);
        }
    }
}

/// Removes problems about a missing element if a misspelt one is reported. Correcting the spelling
/// solves both.
fn drop_follow_ups(problems: &mut Vec<Problem>) {
    const MISSPELT: [RuleId; 2] = [rules::UNKNOWN_ELEMENT, rules::APPROVAL_ELEMENT_UNKNOWN];
    const MISSING: [RuleId; 3] = [
        rules::EVENT_DEFINITION_MISSING,
        rules::EXCLUSIVE_GATEWAY_CONDITION_MISSING,
        rules::PARTICIPANTS_MISSING,
    ];
    let misspelt = problems.iter().filter(|problem| MISSPELT.contains(&problem.rule));
    let misspelt: BTreeSet<_> = misspelt.filter_map(|problem| problem.element.clone()).collect();
    problems.retain(|problem| {
        !MISSING.contains(&problem.rule)
            || problem.element.as_ref().is_none_or(|element| !misspelt.contains(element))
    });
}
