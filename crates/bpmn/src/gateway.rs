//! Reads event-based and complex gateways. The others have nothing to read.

use xml::SourcePosition;

use crate::condition;
use crate::definition::ElementKind;
use crate::dialect::{At, Context, attribute, child, shown};
use crate::rules;

/// Reads an `eventBasedGateway`. `check` looks at its targets later.
pub(crate) fn read_event_based<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
) -> Option<ElementKind> {
    let instantiate = context.boolean(spot, "instantiate", attribute(node, "instantiate"), false);
    match attribute(node, "eventGatewayType") {
        None | Some("Exclusive") => Some(ElementKind::EventBasedGateway { instantiate }),
        Some(other) => {
            let message = format!("The eventGatewayType is {}.", shown(other));
            let hint = "Use Exclusive: the first event wins. A start event with several messages cannot wait for all of them.";
            context.report(rules::EVENT_GATEWAY_PARALLEL_NOT_EXECUTED, spot, message, hint);
            None
        }
    }
}

/// Reads a `complexGateway`. If it has no condition, it gets an empty one. `check` refuses that if
/// the gateway joins flows.
pub(crate) fn read_complex<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> ElementKind {
    let activation = match child(node, "activationCondition") {
        Some(given) => condition::read(context, (given, spot)),
        None => condition::feel("", SourcePosition::default()),
    };
    ElementKind::ComplexGateway { activation }
}
