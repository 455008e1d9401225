//! Lists the nodes that an open work item may be returned to, for people who ask before they
//! return.

use std::collections::BTreeSet;

use bpmn::Resubmit;
use serde::{Deserialize, Serialize};

use crate::event::TaskOrigin;
use crate::instance::Instance;
use crate::key::LocalId;
use crate::library::{Library, NoLibrary};
use crate::model::Model;
use crate::{account, approval};

use super::previous_signer;
use super::target::{Candidate, targets};

/// The nodes that an open work item may be returned to.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Returnable {
    /// Nodes that may be returned to, nearest first. Nodes of callers come last.
    pub allowed: Vec<ReturnTarget>,
    /// Nodes of called instances that have ended, nearest first, each after the id of its call.
    pub inside_calls: Vec<(String, ReturnTarget)>,
    /// Person who decided before in the same task and may get it back, if there is one.
    pub signer: Option<String>,
    /// Other nodes.
    pub refused: Vec<RefusedNode>,
    /// True if a return needs a reason.
    pub reason_required: bool,
    /// True if the flow goes straight back after the next submit, unless the request says otherwise.
    pub straight_back: bool,
}

/// A node that the flow may not go to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedNode {
    /// Its id.
    pub node: String,
    /// Why, in words.
    pub reason: String,
    /// Why, as one stable word.
    pub cause: String,
}

impl RefusedNode {
    pub(crate) fn new(node: &str, cause: &str, reason: String) -> Self {
        Self { node: node.to_owned(), reason, cause: cause.to_owned() }
    }
}

/// A node that a work item may be returned to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReturnTarget {
    /// Its id. The start event represents the initiator. If a node of an ended call has the id of
    /// another node, that of the call comes first: `check/law`.
    pub node: String,
    /// Its name, for display.
    pub name: Option<String>,
    /// Which visit of it would be undone. 0 for a node of a caller.
    pub visit: u32,
    /// People who handled that visit.
    pub handlers: Vec<String>,
}

/// The nodes that a work item, or the open item of a task, may be returned to by the rules of its
/// node. None if it is not open. The command itself may still need more, such as what happens to
/// siblings. Nodes inside ended calls are left out; see [`returnable_with`].
#[must_use]
pub fn returnable(model: &Model, instance: &Instance, item: LocalId) -> Option<Returnable> {
    returnable_with(model, &NoLibrary, instance, item)
}

/// The same as [`returnable`], with the nodes of the called instances that the library has.
#[must_use]
pub fn returnable_with(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    item: LocalId,
) -> Option<Returnable> {
    if !instance.is_open(item) {
        return None;
    }
    let task = instance.item(item).map_or(item, |(task, _)| task);
    instance.task(task)?;
    let activity = instance.activity(task)?;
    // A temporary step returns by the rules of its node.
    let rules = approval::rules_at(model, activity.element, &TaskOrigin::Flow);
    let found = targets(library, model, instance, activity.branch, rules);
    let target = |it: &Candidate| ReturnTarget {
        node: it.id(model).to_owned(),
        name: it.name(model).map(str::to_owned),
        visit: it.visit,
        handlers: it.handlers.clone(),
    };
    let (own, inside): (Vec<_>, Vec<_>) = found.allowed.iter().partition(|it| it.inside.is_none());
    let mut allowed: Vec<ReturnTarget> = own.into_iter().map(target).collect();
    let call = |it: &Candidate| model.definition().element(it.element).id.clone();
    let inside_calls = inside.into_iter().map(|it| (call(it), target(it))).collect();
    let refused = found.refused(model, instance);
    let mut refused: Vec<_> =
        refused.iter().map(|(element, why)| why.of(model, *element)).collect();
    if let Some(path) = instance.caller_path().filter(|_| !rules.back.is_forbidden()) {
        let known: BTreeSet<&str> = found.allowed.iter().map(|it| it.id(model)).collect();
        for node in path.nodes.iter().filter(|node| !known.contains(node.as_str())) {
            refused.retain(|it| it.node != *node);
            if path.runs > 1 {
                let why = format!("{} runs {} times", path.call, path.runs);
                refused.push(RefusedNode::new(node, "loop", why));
                continue;
            }
            let (node, name, handlers) = (node.clone(), None, Vec::new());
            allowed.push(ReturnTarget { node, name, visit: 0, handlers });
        }
    }
    let (own, task) = (approval::rules_of(model, activity), instance.task(task)?);
    let signer =
        account::reading(model, instance, |ctx| previous_signer::before(ctx, own, task, item).ok());
    let signer = signer.map(|(_, by)| by.to_owned());
    Some(Returnable {
        allowed,
        inside_calls,
        signer,
        refused,
        reason_required: rules.back.reason_required,
        straight_back: rules.back.resubmit == Resubmit::StraightBack,
    })
}
