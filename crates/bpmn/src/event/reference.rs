//! References of events and tasks to messages, signals, errors and escalations.

use roxmltree::Node;

use crate::definition::{ExpressionLanguage, Text};
use crate::dialect::{At, Context, Spot, attribute, is_bpmn, shown};
use crate::rules;
use crate::text::text;

/// What can be referred to.
#[derive(Debug, Clone, Copy)]
pub(super) struct Reference {
    /// The attribute that refers to it.
    attribute: &'static str,
    /// Its name in BPMN.
    pub(super) tag: &'static str,
    /// Its attribute that says what it is.
    name: &'static str,
}

pub(super) const MESSAGE: Reference =
    Reference { attribute: "messageRef", tag: "message", name: "name" };
pub(super) const SIGNAL: Reference =
    Reference { attribute: "signalRef", tag: "signal", name: "name" };
pub(super) const ERROR: Reference =
    Reference { attribute: "errorRef", tag: "error", name: "errorCode" };
pub(super) const ESCALATION: Reference =
    Reference { attribute: "escalationRef", tag: "escalation", name: "escalationCode" };

/// The element that `node` refers to. `Ok(None)` if it refers to none, `Err` if there was a
/// problem.
pub(super) fn find<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    target: Reference,
) -> Result<Option<Node<'a, 'a>>, ()> {
    let Some(reference) = attribute(node, target.attribute) else { return Ok(None) };
    let found = context.roots.get(reference).filter(|it| is_bpmn(*it, target.tag));
    if found.is_none() {
        let message = format!("The file has no {} {}.", target.tag, shown(reference));
        let hint = format!(
            "Add <{} id={} {}=\"…\"/> beside the processes.",
            target.tag,
            shown(reference),
            target.name
        );
        context.report(rules::REFERENCE_UNKNOWN, spot, message, hint);
        return Err(());
    }
    Ok(found)
}

/// Like [`find`], but a missing reference is a problem as well.
pub(super) fn require<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    target: Reference,
) -> Option<Node<'a, 'a>> {
    let found = find(context, (node, spot), target).ok()?;
    if found.is_none() {
        let message = format!("It names no {}.", target.tag);
        let hint = format!("Add {}=\"…\" with the id of the {}.", target.attribute, target.tag);
        context.report(rules::REFERENCE_MISSING, spot, message, hint);
    }
    found
}

/// The name of the message or signal that `node` refers to, and its element. In files of the Java
/// engines an expression may give the name, without an element.
pub(super) fn named<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    target: Reference,
) -> Option<(Text, Option<Node<'a, 'a>>)> {
    let expression = context.dialect(node, &format!("{}Expression", target.tag));
    if let Some(found) = expression.filter(|_| attribute(node, target.attribute).is_none()) {
        return Some((text(found), None));
    }
    let found = require(context, (node, spot), target)?;
    Some((name(context, (found, spot), target)?, Some(found)))
}

/// True if an event definition, or else its signal, limits the signal to one instance.
pub(super) fn is_in_instance<'a>(
    context: &Context<'a>,
    definition: Node<'a, 'a>,
    signal: Option<Node<'a, 'a>>,
) -> bool {
    let scope = context.dialect(definition, "scope").or_else(|| context.dialect(signal?, "scope"));
    scope.is_some_and(|scope| scope.value == "processInstance")
}

/// The name or code of what was found.
pub(super) fn name<'a>(
    context: &mut Context<'a>,
    (found, spot): At<'a>,
    target: Reference,
) -> Option<Text> {
    let name = context.plain(found, target.name).map(text);
    if name.is_none() {
        let id = attribute(found, "id").unwrap_or_default();
        let message = format!("The {} {} has no {}.", target.tag, shown(id), target.name);
        let hint = format!("Add the attribute {} to it.", target.name);
        context.report(rules::NAME_MISSING, spot, message, hint);
    }
    let bytes_max = context.limits.id_bytes_max;
    if let Some(Text::Literal(literal)) = &name
        && literal.len() > bytes_max
    {
        let message = format!("The {} of {} has {} bytes.", target.name, target.tag, literal.len());
        let hint = format!("Use at most {bytes_max} bytes.");
        context.report(rules::NAME_TOO_LONG, spot, message, hint);
        return None;
    }
    name
}

/// The code of the error or escalation that `node` refers to. `Ok(None)` if it names none, `Err` if there
/// was a problem. If the file has no such element, the reference itself is the code. An element without a
/// code is thrown under its id, and stands for every code where it is caught.
pub(super) fn code<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    target: Reference,
    is_thrown: bool,
) -> Result<Option<Text>, ()> {
    let Some(reference) = attribute(node, target.attribute) else { return Ok(None) };
    let (tag, code, id) = (target.tag, target.name, shown(reference));
    let by_reference = Text::Literal(reference.to_owned());
    if context.roots.get(reference).is_none() {
        let message = format!("The file has no {tag} {id}, so its code is {id}.");
        let hint = format!(
            "Add <{tag} id={id} {code}=\"…\"/> beside the processes to give it another code."
        );
        context.report(rules::ERROR_CODE_BY_REFERENCE, spot, message, hint);
        return Ok(Some(by_reference));
    }
    let Some(found) = find(context, (node, spot), target)? else { return Ok(None) };
    if context.plain(found, code).is_none() {
        let effect = if is_thrown { "throws its id as the code" } else { "catches every code" };
        let message = format!("The {tag} {id} has no {code}, so this event {effect}.");
        let hint = format!("Add the attribute {code} to it.");
        context.report(rules::CODE_MISSING, spot, message, hint);
        return Ok(is_thrown.then_some(by_reference));
    }
    name(context, (found, spot), target).map(Some).ok_or(())
}

/// The code that an event throws. It has to refer to one.
pub(super) fn thrown_code<'a>(
    context: &mut Context<'a>,
    at: At<'a>,
    target: Reference,
) -> Option<Text> {
    let code = code(context, at, target, true).ok()?;
    if code.is_none() {
        require(context, at, target);
    }
    code
}

/// A name that must be the same for every instance: a literal, or a FEEL string.
pub(crate) fn constant(context: &mut Context<'_>, name: Text, spot: Spot<'_>) -> Option<String> {
    let expression = match name {
        Text::Literal(literal) => return Some(literal),
        Text::Expression(expression) => expression,
    };
    let string = expression.source.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    match string.filter(|inner| !inner.contains(['"', '\\'])) {
        Some(string) if expression.language == ExpressionLanguage::Feel => Some(string.to_owned()),
        _ => {
            let message =
                format!("The name or code is the expression {}.", shown(&expression.source));
            let hint = "Write it as it is: no instance exists whose variables could be read.";
            context.report(rules::NAME_NOT_CONSTANT, spot, message, hint);
            None
        }
    }
}
