//! Checks the nodes that approval rules name. Each must be a user task from which a path leads to
//! the task with the rule.
//!
//! No function here calls itself: a large file cannot overflow the stack.

use super::{Ids, index, sub_process};

use xml::Particulars;

use crate::activity::approval::{Named, NamingRule};
use crate::definition::{
    Approval, CopyRule, ElementIndex, ElementKind, Flow, OnReject, Policies, ReturnTo,
    SubProcessKind, Throw, Who,
};
use crate::dialect::{Context, Spot, shown};
use crate::read::{ElementDraft, ReadPolicies};
use crate::rules;

/// How many steps the walks of one process may take. Nodes beyond this are accepted: a running
/// instance refuses a return to a node that it did not pass.
const WALK_STEPS_MAX: usize = 20_000_000;

/// Looks up the nodes that the rules of user tasks name.
pub(super) fn resolve(
    context: &mut Context<'_>,
    elements: &mut [ElementDraft<'_>],
    flows: &[Flow],
    ids: &Ids,
) {
    let mut before = None;
    let mut steps_left = WALK_STEPS_MAX;
    rework(context, elements, flows, &mut before, &mut steps_left);
    for at in 0..elements.len() {
        let named = std::mem::take(&mut elements[at].named);
        if named.is_empty() || elements[at].refused {
            continue;
        }
        let before = &*before.get_or_insert_with(|| Before::new(elements, flows));
        let upstream = before.walk(at, &mut steps_left);
        for name in named {
            let spot =
                Spot { id: Some(&elements[at].element.id.clone()), position: name.found.position };
            let Some(found) = user_task(context, spot, &name, elements, ids) else { continue };
            if !upstream.as_ref().is_none_or(|reached| reached[found.0 as usize]) {
                let message = format!(
                    "No path leads from {} to this task, so nothing can return there.",
                    shown(name.id)
                );
                let hint = "Name a user task that comes before this one.";
                context.report_about(
                    rules::APPROVAL_NODE_NOT_UPSTREAM,
                    spot,
                    message,
                    hint,
                    Particulars::name(name.id),
                );
                continue;
            }
            match &mut elements[at].element.kind {
                ElementKind::UserTask(task) => {
                    if let Some(rules) = task.approval.as_deref_mut() {
                        put(rules, name.place, found);
                    }
                }
                ElementKind::PassThrough { copies } => put_copy(copies, name.place, found),
                _ => {}
            }
        }
    }
}

/// Refuses flows that are marked as rework but do not lead back.
fn rework(
    context: &mut Context<'_>,
    elements: &[ElementDraft<'_>],
    flows: &[Flow],
    before: &mut Option<Before>,
    steps_left: &mut usize,
) {
    for flow in flows.iter().filter(|flow| flow.rework) {
        let before = before.get_or_insert_with(|| Before::new(elements, flows));
        let (source, target) = (flow.source.0 as usize, flow.target.0 as usize);
        let upstream = before.walk(source, steps_left);
        if source == target || upstream.is_none_or(|reached| reached[target]) {
            continue;
        }
        let target = &elements[target].element.id;
        let message = format!(
            "The flow is marked as rework, but no path leads from {} to it.",
            shown(target)
        );
        let hint = "Remove quorate:rework, or lead the flow back to a node that comes before it.";
        let spot = Spot { id: Some(&flow.id), position: flow.position };
        context.report(rules::REWORK_NOT_BACK, spot, message, hint);
    }
}

/// Looks up the nodes that the copies of the process name, and checks its end events.
pub(super) fn of_process(
    context: &mut Context<'_>,
    read: ReadPolicies<'_>,
    elements: &mut [ElementDraft<'_>],
    ids: &Ids,
    process: Spot<'_>,
) -> Policies {
    let ReadPolicies { mut policies, named, is_said } = read;
    for name in named {
        let spot = process.at(name.found.position);
        let Some(found) = user_task(context, spot, &name, elements, ids) else { continue };
        put_copy(&mut policies.copies, name.place, found);
    }
    super::outcome::check(context, elements, is_said);
    policies
}

/// The user task that a rule names.
fn user_task(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    name: &Named<'_>,
    elements: &[ElementDraft<'_>],
    ids: &Ids,
) -> Option<ElementIndex> {
    let Some(found) = ids.get(name.id).copied() else {
        let message =
            format!("The rules name {}, which is no node of the process.", shown(name.id));
        let hint = match name.place {
            NamingRule::Participant(_) | NamingRule::Copy(_) => {
                "Write previous, or the id of a user task."
            }
            NamingRule::OnReject => {
                "Write line, finish, initiator, previous, or the id of a user task."
            }
            NamingRule::Returnable(_) => {
                "Write initiator, previous, or ids of user tasks; or none alone."
            }
        };
        context.report_about(
            rules::APPROVAL_NODE_UNKNOWN,
            spot,
            message,
            hint,
            Particulars::name(name.id),
        );
        return None;
    };
    let draft = &elements[found.0 as usize];
    if !matches!(draft.element.kind, ElementKind::UserTask(_)) {
        let message = format!("The rules name {}, which is a {}.", shown(name.id), draft.tag);
        let hint = "Name a user task: people act only there.";
        context.report_about(
            rules::APPROVAL_NODE_NOT_MANUAL,
            spot,
            message,
            hint,
            Particulars::name(name.id),
        );
        return None;
    }
    Some(found)
}

fn put(rules: &mut Approval, place: NamingRule, found: ElementIndex) {
    match place {
        NamingRule::OnReject => rules.on_reject = OnReject::Return(ReturnTo::Node(found)),
        NamingRule::Returnable(at) => {
            if let Some(to) = rules.back.returnable_to.iter_mut().flatten().nth(at) {
                *to = ReturnTo::Node(found);
            }
        }
        NamingRule::Participant(at) => {
            if let Some(participant) = rules.participants.get_mut(at) {
                participant.who = Who::Handler(Some(found));
            }
        }
        NamingRule::Copy(_) => put_copy(&mut rules.copies, place, found),
    }
}

fn put_copy(copies: &mut [CopyRule], place: NamingRule, found: ElementIndex) {
    let NamingRule::Copy(at) = place else { return };
    if let Some(copy) = copies.get_mut(at) {
        copy.to = Who::Handler(Some(found));
    }
}

/// For each beginning and each end of an element: what comes directly before it.
///
/// Even numbers are beginnings of elements, odd numbers are their ends. What stands in a
/// sub-process begins after the beginning of the sub-process and ends before its end. The last
/// number is the end of the process.
struct Before {
    sources: Vec<Vec<usize>>,
}

fn beginning(of: ElementIndex) -> usize {
    2 * of.0 as usize
}

fn end(of: ElementIndex) -> usize {
    2 * of.0 as usize + 1
}

impl Before {
    fn new(elements: &[ElementDraft<'_>], flows: &[Flow]) -> Self {
        let process = 2 * elements.len();
        let mut sources = vec![Vec::new(); process + 1];
        for (at, draft) in elements.iter().enumerate() {
            let this = index(at);
            let element = &draft.element;
            sources[end(this)].push(beginning(this));
            for flow in &element.incoming {
                sources[beginning(this)].push(end(flows[flow.0 as usize].source));
            }
            if element.parent.is_none() {
                sources[process].push(end(this));
            }
            if let Some(parent) = element.parent {
                sources[end(parent)].push(end(this));
                let is_loose = match sub_process(&elements[parent.0 as usize]) {
                    Some(SubProcessKind::AdHoc(_)) => element.incoming.is_empty(),
                    _ => false,
                };
                // Activities of an ad-hoc sub-process are done in any order.
                let begins_behind = if is_loose { end(parent) } else { beginning(parent) };
                sources[beginning(this)].push(begins_behind);
            }
            match &element.kind {
                // The elements inside the activity may have run before the event.
                ElementKind::BoundaryEvent { host, .. } => {
                    sources[beginning(this)].push(end(*host));
                }
                // Every element of the scope may have run before the event.
                ElementKind::SubProcess { kind: SubProcessKind::Event, .. } => {
                    sources[beginning(this)].push(element.parent.map_or(process, end));
                }
                ElementKind::ThrowEvent(throws) => {
                    for throw in throws {
                        if let Throw::Link { target } = throw {
                            sources[beginning(*target)].push(end(this));
                        }
                    }
                }
                _ => {}
            }
        }
        for (at, draft) in elements.iter().enumerate() {
            if let Some(handler) = draft.element.extras().compensated_by {
                sources[beginning(handler)].push(end(index(at)));
            }
        }
        Self { sources }
    }

    /// The elements from which a path leads to the beginning of an element. `None` if no steps are
    /// left.
    fn walk(&self, at: usize, steps_left: &mut usize) -> Option<Vec<bool>> {
        let mut reached = vec![false; self.sources.len()];
        let mut open = vec![beginning(index(at))];
        *steps_left = steps_left.checked_sub(self.sources.len())?;
        while let Some(next) = open.pop() {
            *steps_left = steps_left.checked_sub(1 + self.sources[next].len())?;
            let sources = self.sources[next].iter().copied();
            open.extend(sources.filter(|it| !std::mem::replace(&mut reached[*it], true)));
        }
        // An element has run if its end is reached.
        Some(reached.into_iter().skip(1).step_by(2).collect())
    }
}
