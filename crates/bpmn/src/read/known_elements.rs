//! Lists the elements of BPMN, where they may stand, and which are executed.

use roxmltree::Node;

use crate::dialect::{At, Context, Spot, attribute, bpmn_name, elements, shown};
use crate::event;
use crate::rules;

pub(crate) fn is_sub_process(tag: &str) -> bool {
    matches!(tag, "subProcess" | "transaction" | "adHocSubProcess")
}

/// Activities. They can run several times, be undone, and carry boundary events.
pub(crate) fn is_activity(tag: &str) -> bool {
    is_sub_process(tag)
        || matches!(
            tag,
            "task"
                | "manualTask"
                | "userTask"
                | "serviceTask"
                | "sendTask"
                | "receiveTask"
                | "scriptTask"
                | "businessRuleTask"
                | "callActivity"
        )
}

pub(crate) fn is_event(tag: &str) -> bool {
    matches!(
        tag,
        "startEvent"
            | "endEvent"
            | "intermediateCatchEvent"
            | "intermediateThrowEvent"
            | "boundaryEvent"
    )
}

pub(crate) fn is_gateway(tag: &str) -> bool {
    matches!(
        tag,
        "exclusiveGateway"
            | "parallelGateway"
            | "inclusiveGateway"
            | "eventBasedGateway"
            | "complexGateway"
    )
}

pub(super) fn is_executed(tag: &str) -> bool {
    is_activity(tag) || is_event(tag) || is_gateway(tag)
}

/// All elements that a sequence flow can lead to, executed or not.
pub(crate) fn is_flow_node(tag: &str) -> bool {
    is_executed(tag)
        || matches!(
            tag,
            "implicitThrowEvent" | "choreographyTask" | "subChoreography" | "callChoreography"
        )
}

/// Markers of loops. They are read together with their activity.
pub(super) fn is_marker(tag: &str) -> bool {
    matches!(
        tag,
        "multiInstanceLoopCharacteristics" | "standardLoopCharacteristics" | "completionCondition"
    )
}

/// Elements of a process that no token reaches: data, people and drawings.
pub(super) fn is_beside_the_flow(tag: &str) -> bool {
    is_common(tag)
        || is_data(tag)
        || is_performer(tag)
        || matches!(
            tag,
            "laneSet"
                | "textAnnotation"
                | "association"
                | "group"
                | "dataObject"
                | "dataObjectReference"
                | "dataStoreReference"
                | "correlationSubscription"
                | "supports"
                | "supportedInterfaceRef"
                | "definitionalCollaborationRef"
        )
}

pub(super) fn is_common(tag: &str) -> bool {
    matches!(
        tag,
        "documentation"
            | "extensionElements"
            | "incoming"
            | "outgoing"
            | "auditing"
            | "monitoring"
            | "categoryValueRef"
    )
}

/// Data that flows into and out of elements.
pub(super) fn is_data_flow(tag: &str) -> bool {
    matches!(tag, "ioSpecification" | "dataInputAssociation" | "dataOutputAssociation")
}

fn is_data(tag: &str) -> bool {
    is_data_flow(tag)
        || matches!(
            tag,
            "ioBinding" | "property" | "dataInput" | "dataOutput" | "inputSet" | "outputSet"
        )
}

fn is_performer(tag: &str) -> bool {
    matches!(tag, "resourceRole" | "performer" | "humanPerformer" | "potentialOwner")
}

/// Reports children that BPMN does not know. The children of a sub-process are checked when they
/// are read.
pub(super) fn check_children<'a>(context: &mut Context<'a>, (node, spot): At<'a>, tag: &str) {
    if is_sub_process(tag) {
        return;
    }
    for child in elements(node) {
        let Some(name) = bpmn_name(child) else { continue };
        let is_special = match tag {
            "userTask" => name == "rendering",
            "scriptTask" => name == "script",
            "complexGateway" => name == "activationCondition",
            _ => false,
        };
        let is_known = is_special
            || is_common(name)
            || is_event(tag) && (is_data(name) || event::is_event_definition(name))
            || is_activity(tag) && (is_data(name) || is_performer(name) || is_marker(name));
        if !is_known {
            unknown(context, (child, spot), Some(node));
        }
    }
}

pub(super) fn unknown<'a>(
    context: &mut Context<'a>,
    (node, owner): At<'a>,
    parent: Option<Node<'a, '_>>,
) {
    let owner = parent.and_then(|parent| attribute(parent, "id")).or(owner.id);
    let spot = Spot { id: attribute(node, "id").or(owner), position: context.position(node) };
    let name = node.tag_name().name();
    let inside = parent.map_or("process", |parent| parent.tag_name().name());
    let message = format!("BPMN has no {} in {inside}.", shown(name));
    context.report(
        rules::UNKNOWN_ELEMENT,
        spot,
        message,
        "Check the spelling, or remove the element.",
    );
}

/// Gives a notice that data associations move no data.
pub(super) fn data_flow_notice<'a>(context: &mut Context<'a>, (node, spot): At<'a>) {
    let Some(data) = elements(node).find(|it| bpmn_name(*it).is_some_and(is_data_flow)) else {
        return;
    };
    let message = format!("The {} moves no data.", data.tag_name().name());
    let hint = "Elements see all variables of their scope; zeebe:ioMapping or camunda:inputOutput can rename them.";
    let here = spot.at(context.position(data));
    context.report(rules::DATA_FLOW_NOT_EXECUTED, here, message, hint);
}
