//! Finds events that wait for the same thing in the same place. Nobody could say which of them
//! should happen.

use std::collections::BTreeMap;

use super::{index, scope_of};

use crate::definition::{
    ElementIndex, ElementKind, Flow, MessageTrigger, SubProcessKind, Text, Trigger,
};
use crate::dialect::{Context, shown};
use crate::event::trigger_names;
use crate::read::ElementDraft;
use crate::rules;

/// A place where several events wait at the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WaitingPlace {
    /// As starts of the process.
    Process,
    /// As starts of the event sub-processes of this scope.
    Inside(Option<ElementIndex>),
    /// On the boundary of this activity, or in this catching event.
    On(ElementIndex),
    /// Behind this event-based gateway.
    Behind(ElementIndex),
}

/// Reports events that wait for the same thing in the same place.
pub(super) fn check(context: &mut Context<'_>, elements: &[ElementDraft<'_>], flows: &[Flow]) {
    let mut seen: BTreeMap<(WaitingPlace, &str, &str), &str> = BTreeMap::new();
    for (at, draft) in elements.iter().enumerate().filter(|(_, draft)| !draft.refused) {
        let Some(place) = place_of(at, draft, elements, flows) else { continue };
        for (kind, name) in names(draft) {
            if let Some(first) = seen.insert((place, kind, name), &draft.element.id) {
                let what = match name {
                    "" => format!("any {kind}"),
                    _ => format!("the {kind} {}", shown(name)),
                };
                let message = format!("{} waits for {what} in the same place.", shown(first));
                let hint = "Keep one of the two events.";
                context.report(rules::EVENT_DUPLICATE, draft.spot(), message, hint);
            }
        }
    }
}

fn place_of(
    at: usize,
    draft: &ElementDraft<'_>,
    elements: &[ElementDraft<'_>],
    flows: &[Flow],
) -> Option<WaitingPlace> {
    match &draft.element.kind {
        ElementKind::StartEvent(_) => match (draft.element.parent, scope_of(draft, elements)) {
            (None, _) => Some(WaitingPlace::Process),
            (Some(parent), Some(SubProcessKind::Event)) => {
                Some(WaitingPlace::Inside(elements[parent.0 as usize].element.parent))
            }
            (Some(_), _) => None,
        },
        ElementKind::BoundaryEvent { host, .. } => Some(WaitingPlace::On(*host)),
        ElementKind::CatchEvent(_) | ElementKind::ReceiveTask { .. } => {
            let flow = draft.element.incoming.first().map(|flow| &flows[flow.0 as usize]);
            let gateway = flow.map(|flow| flow.source).filter(|source| {
                let source = &elements[source.0 as usize].element.kind;
                matches!(source, ElementKind::EventBasedGateway { .. })
            });
            Some(gateway.map_or(WaitingPlace::On(index(at)), WaitingPlace::Behind))
        }
        _ => None,
    }
}

fn names<'e>(draft: &'e ElementDraft<'_>) -> Vec<(&'static str, &'e str)> {
    let triggers: &[Trigger] = match &draft.element.kind {
        ElementKind::ReceiveTask {
            message: MessageTrigger { name: Text::Literal(name), .. },
            ..
        } => {
            return vec![("message", name)];
        }
        ElementKind::StartEvent(start) => &start.triggers,
        ElementKind::BoundaryEvent { catch, .. } | ElementKind::CatchEvent(catch) => {
            &catch.triggers
        }
        _ => &[],
    };
    triggers.iter().filter_map(trigger_names).collect()
}
