//! Reads one flow node.

use roxmltree::Node;
use xml::SourcePosition;

use super::known_elements::{self, is_activity, is_executed, is_gateway, is_sub_process};
use super::{ElementDraft, Scope, name_of, without_expressions};
use crate::activity::approval::{self, Named};
use crate::activity::{
    call, message, rule, ruoyi, script, service, sub_process, unread_people, user, verdict, yudao,
};
use crate::definition::{Element, ElementIndex, ElementKind, StartEvent, SubProcessKind, UserTask};
use crate::dialect::{At, Context, QUORATE, Spot, attribute, shown};
use crate::event::{self, Defined};
use crate::extension::{self, NOTHING, Understood};
use crate::rules;
use crate::{condition, extras, gateway};

/// Reads a flow node that stands in `parent`.
pub(super) fn read<'a>(
    context: &mut Context<'a>,
    node: Node<'a, 'a>,
    tag: &'a str,
    parent: Option<ElementIndex>,
    scope: Scope,
) -> ElementDraft<'a> {
    let spot = context.spot(node);
    // No flow leads to an event sub-process, so many tools write no id.
    let is_event = tag == "subProcess" && attribute(node, "triggeredByEvent") == Some("true");
    let made_up = (is_event && spot.id.is_none()).then(|| context.made_up_id(tag));
    let id = match &made_up {
        Some(id) => id.as_str(),
        None => context.required_id(node).unwrap_or_default(),
    };
    let defined = event::definitions(context, (node, spot));
    let copy = yudao::copy_node(context, (node, spot));
    let mut kind = copy.or_else(|| read_kind(context, node, tag, &defined, scope));
    let named = match &mut kind {
        Some(ElementKind::UserTask(task)) => read_rules(context, (node, spot), task),
        Some(ElementKind::PassThrough { copies }) => {
            approval::read_copies(context, (node, spot), copies)
        }
        _ => Vec::new(),
    };
    let mut refused = kind.is_none() || defined.broken;
    let mut own = None;
    if is_executed(tag) {
        known_elements::check_children(context, (node, spot), tag);
        known_elements::data_flow_notice(context, (node, spot));
        let foreign = if known_elements::is_event(tag) { &event::FOREIGN } else { &NOTHING };
        let of_yudao = yudao::understood(context, node);
        let of_ruoyi = ruoyi::understood(context, node);
        let understood = [understood(tag, scope), &extras::ANY, foreign, of_yudao, of_ruoyi];
        extension::notices(context, (node, spot), &understood);
        let read = extras::read(context, (node, spot), tag);
        refused |= read.refused;
        own = verdict::with_mapping(read.extras, kind.as_ref(), spot);
    }
    if is_activity(tag) {
        refused |= refuses_quantities(context, (node, spot));
    }
    ElementDraft {
        refused,
        element: Element {
            id: id.to_owned(),
            name: name_of(node).and_then(without_expressions),
            kind: kind.unwrap_or_else(|| stand_in(tag)),
            parent,
            incoming: Vec::new(),
            outgoing: Vec::new(),
            default_flow: None,
            boundary: Vec::new(),
            extras: own,
            position: spot.position,
        },
        tag,
        default: attribute(node, "default"),
        host: attribute(node, "attachedToRef"),
        link: defined.attribute("linkEventDefinition", "name"),
        undoes: defined.attribute("compensateEventDefinition", "activityRef"),
        named,
        has_outcome: context.in_namespace(node, QUORATE, "outcome").is_some(),
    }
}

/// Reads the rules of a user task, in every dialect. Returns the nodes that they name.
fn read_rules<'a>(context: &mut Context<'a>, at: At<'a>, task: &mut UserTask) -> Vec<Named<'a>> {
    let mut named = approval::read(context, at, task);
    named.extend(yudao::read(context, at, task));
    ruoyi::read(context, at.0, task);
    unread_people::read(context, at, task);
    task.verdict = verdict::read(context, at).map(Box::new);
    named
}

fn read_kind<'a>(
    context: &mut Context<'a>,
    node: Node<'a, 'a>,
    tag: &str,
    defined: &Defined<'a>,
    scope: Scope,
) -> Option<ElementKind> {
    let spot = context.spot(node);
    match tag {
        "startEvent" => event::read_start(context, node, defined, scope),
        "endEvent" => event::read_end(context, node, defined),
        "intermediateCatchEvent" => event::read_catch(context, node, defined),
        "intermediateThrowEvent" => event::read_throw(context, node, defined),
        "boundaryEvent" => event::read_boundary(context, node, defined),
        "exclusiveGateway" => Some(ElementKind::ExclusiveGateway),
        "parallelGateway" => Some(ElementKind::ParallelGateway),
        "inclusiveGateway" => Some(ElementKind::InclusiveGateway),
        "eventBasedGateway" => gateway::read_event_based(context, (node, spot)),
        "complexGateway" => Some(gateway::read_complex(context, (node, spot))),
        "task" | "manualTask" => Some(ElementKind::PassThrough { copies: Vec::new() }),
        "userTask" => Some(ElementKind::UserTask(Box::new(user::read(context, (node, spot))))),
        "serviceTask" => service::read(context, (node, spot)),
        "scriptTask" => script::read(context, (node, spot)),
        "businessRuleTask" => rule::read(context, (node, spot)),
        "sendTask" => message::read_send(context, (node, spot)),
        "receiveTask" => message::read_receive(context, (node, spot)),
        "callActivity" => call::read(context, (node, spot)),
        _ if is_sub_process(tag) => sub_process::read(context, (node, spot), tag),
        _ if known_elements::is_flow_node(tag) => refuse(context, spot, tag),
        _ => {
            known_elements::unknown(context, (node, spot), node.parent_element());
            None
        }
    }
}

/// The extensions that this kind of element understands, in addition to those of all elements.
fn understood(tag: &str, scope: Scope) -> &'static Understood {
    match tag {
        "userTask" => &user::UNDERSTOOD,
        "serviceTask" => &service::UNDERSTOOD,
        "scriptTask" => &script::UNDERSTOOD,
        "businessRuleTask" => &rule::UNDERSTOOD,
        "sendTask" => &message::SEND,
        "receiveTask" => &message::RECEIVE,
        "callActivity" => &call::UNDERSTOOD,
        "task" | "manualTask" => &approval::PASSED,
        "adHocSubProcess" => &sub_process::AD_HOC,
        "endEvent" => &event::END,
        "intermediateThrowEvent" => &event::THROW,
        "intermediateCatchEvent" | "boundaryEvent" => &event::CATCH,
        "startEvent" if scope == Scope::Process => &event::START,
        "startEvent" => &event::INNER_START,
        _ if is_activity(tag) => &extras::ACTIVITY,
        _ => &NOTHING,
    }
}

/// A kind for a refused element. With it, the neighbours are checked as if the element were
/// executed.
fn stand_in(tag: &str) -> ElementKind {
    match tag {
        "startEvent" => ElementKind::StartEvent(StartEvent::default()),
        "complexGateway" => ElementKind::ComplexGateway {
            activation: condition::feel("", SourcePosition::default()),
        },
        _ if is_gateway(tag) => ElementKind::ParallelGateway,
        _ if is_sub_process(tag) => {
            ElementKind::SubProcess { start: None, kind: SubProcessKind::Embedded }
        }
        _ => ElementKind::PassThrough { copies: Vec::new() },
    }
}

fn refuses_quantities<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> bool {
    let mut refused = false;
    for name in ["startQuantity", "completionQuantity"] {
        if let Some(value) = attribute(node, name).filter(|value| *value != "1") {
            let message = format!("{name} is {}.", shown(value));
            let hint = "Only 1 is executed: remove the attribute.";
            context.report(rules::QUANTITY_NOT_EXECUTED, spot, message, hint);
            refused = true;
        }
    }
    refused
}

/// Reports a BPMN element that is not executed.
fn refuse(context: &mut Context<'_>, spot: Spot<'_>, tag: &str) -> Option<ElementKind> {
    let hint = match tag {
        "choreographyTask" | "subChoreography" | "callChoreography" => {
            "A choreography is an agreement between processes: model the process of each participant."
        }
        _ => "Use an intermediateThrowEvent, a task or a gateway.",
    };
    let message = format!("A {tag} is not executed.");
    context.report(rules::ELEMENT_NOT_EXECUTED, spot, message, hint);
    None
}
