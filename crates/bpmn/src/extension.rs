//! Notices about extensions of other engines that have no effect here.
//!
//! They are never errors. A file may have extensions for other engines, but its author should know
//! that this engine ignores them.

use std::collections::BTreeSet;

use xml::is_one_slip;

use crate::dialect::{At, Context, Spot, extensions, is_dialect, shown};
use crate::extras::handler::is_listener;
use crate::rules;

/// Extensions that change nothing while an instance runs. They need no notice.
const HARMLESS: [&str; 13] = [
    "formFieldValidation",
    "diagramRelationId",
    "modelerTemplate",
    "modelerTemplateVersion",
    "modelerTemplateIcon",
    "versionTag",
    "isStartableInTasklist",
    "properties",
    "property",
    "userTask",
    "userTaskForm",
    "exclusive",
    "executableDescription",
];

/// What an element kind understands of the dialects.
pub(crate) struct Understood {
    pub(crate) attributes: &'static [&'static str],
    pub(crate) elements: &'static [&'static str],
}

/// For elements that understand nothing of the dialects.
pub(crate) const NOTHING: Understood = Understood { attributes: &[], elements: &[] };

/// Gives a notice for each extension of `node` that is neither understood nor harmless.
pub(crate) fn notices<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    understood: &[&Understood],
) {
    let knows_attribute = |name: &str| understood.iter().any(|it| it.attributes.contains(&name));
    let knows_element = |name: &str| understood.iter().any(|it| it.elements.contains(&name));
    let mut told = BTreeSet::new();
    for attribute in node.attributes() {
        let name = attribute.name();
        if is_dialect(attribute.namespace()) {
            // `asyncBefore="false"` is the default.
            let is_off = attribute.value().trim() == "false" || attribute.value().trim().is_empty();
            if !is_off && !knows_attribute(name) && !HARMLESS.contains(&name) && told.insert(name) {
                let at = context.lines.position(attribute.range().start);
                let what = format!("The attribute {name}={}", shown(attribute.value()));
                let known = understood.iter().flat_map(|it| it.attributes);
                no_effect(context, spot.at(at), &what, name, known);
            }
        } else if attribute.namespace().is_none() && knows_attribute(name) {
            let at = context.lines.position(attribute.range().start);
            let message =
                format!("The attribute {name} has no namespace prefix and has no effect.");
            let hint =
                format!("Write quorate:{name} with xmlns:quorate=\"{}\".", crate::dialect::QUORATE);
            context.report(rules::ATTRIBUTE_WITHOUT_PREFIX, spot.at(at), message, hint);
        }
    }
    let mut told = BTreeSet::new();
    for extension in extensions(node) {
        let name = extension.tag_name().name();
        if !is_listener(name)
            && !knows_element(name)
            && !HARMLESS.contains(&name)
            && told.insert(name)
        {
            let at = context.position(extension);
            let known = understood.iter().flat_map(|it| it.elements);
            no_effect(context, spot.at(at), &format!("The extension element {name}"), name, known);
        }
    }
}

/// Gives the notice for one extension. It suggests the known name that is probably meant.
fn no_effect(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    what: &str,
    name: &str,
    mut known: impl Iterator<Item = &'static &'static str>,
) {
    let is_like = |known: &&&str| is_one_slip(name, known) || **known == format!("{name}s");
    match known.find(is_like) {
        Some(meant) => {
            let message = format!("{what} has no effect.");
            let hint = format!("Write {meant}, if that is what you mean.");
            context.report(rules::EXTENSION_NOT_EXECUTED, spot, message, hint);
        }
        None => not_executed(context, spot, what, name),
    }
}

/// Gives the notice for one extension. `what` describes it.
pub(crate) fn not_executed(context: &mut Context<'_>, spot: Spot<'_>, what: &str, name: &str) {
    let message = format!("{what} has no effect.");
    context.report(rules::EXTENSION_NOT_EXECUTED, spot, message, hint(name));
}

fn hint(name: &str) -> &'static str {
    match name {
        "historyTimeToLive" => {
            "To have finished instances removed, write keepFinished in quorate:policies."
        }
        "ioMapping" | "inputOutput" | "in" | "out" | "local" | "transient" => {
            "Tasks see all variables of their instance under their own names."
        }
        "async" | "asyncBefore" | "asyncAfter" => {
            "Put it on the activity itself: its body is entered and left as a whole."
        }
        "initiator" => "Put it on the start event of the process, not of a sub-process.",
        "skipExpression" => "Put an exclusiveGateway before the element.",
        "failedJobRetryTimeCycle" => {
            "Write it as an element in extensionElements, with R5/PT5M, a list of pauses such as PT10M,PT20M, or an expression."
        }
        "variableEvents" => "The condition is evaluated whenever one of its variables changes.",
        "variableMappingClass" | "variableMappingDelegateExpression" => {
            "Pass variables with in and out elements."
        }
        "errorEventDefinition" | "mapException" => {
            "A worker throws an error by its code when it fails the job."
        }
        "onTransaction" => "Handlers are jobs: they run when their step is on a majority's disk.",
        "field" => "Workers read variables, or the headers of a zeebe:taskHeaders.",
        "formKey" | "formProperty" | "formData" | "formDefinition" => {
            "Put the form on a user task, or on a start event of the process."
        }
        _ => {
            "Only the engine that it was written for knows it. Remove it if no other engine runs the file."
        }
    }
}
