//! A request may come back with values that a guard has refused some rounds ago. What was said about other values since
//! does not answer that.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, OnReject};

use super::{LastWord, is_hers, objections_of};
use crate::account::{called, choices, objections};
use crate::approval::earlier_call;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::instance::{Instance, Objection, Transition};
use crate::key::Key;

/// For each guard, the undone refusal that is its last word about the present values.
pub(super) fn refusals(ctx: &Ctx<'_>) -> Vec<Objection> {
    let state = ctx.state();
    if !state.account().has_refusal() {
        return Vec::new();
    }
    let is_same = |node, at| objections::has_same_values(ctx, Instance::ROOT_BRANCH, node, at);
    let unanswered = |node| {
        state
            .account()
            .objections(|it| it.node == node && it.is_refusal && is_same(node, it.at))
            .next()
    };
    // The account forgets a refusal once its node approves, whatever the values are then.
    let forgotten = |node| {
        let last = last_vote(ctx, node)?;
        let no = Objection { node, at: last.revision, is_refusal: true };
        (refuses(last) && last.undone.is_some() && !is_hers(ctx, last)).then_some(no)
    };
    let rejected = state.decisions().iter().filter(|it| refuses(it)).map(|it| it.element);
    let mut nodes = BTreeSet::from_iter(rejected.chain(state.account().calls()));
    nodes
        .retain(|it| choices::is_guard(ctx, *it) && rules_of(ctx, *it).on_reject != OnReject::Line);
    nodes.into_iter().filter_map(|it| unanswered(it).or_else(|| forgotten(it))).collect()
}

/// The last vote at a node about the present values.
pub(super) fn last_vote<'c>(ctx: &'c Ctx<'_>, node: ElementIndex) -> Option<&'c Transition> {
    let mut votes = ctx.state().decisions().at(node).rev().filter(|it| !is_retracted(it));
    votes.find(|it| objections::has_same_values(ctx, Instance::ROOT_BRANCH, node, it.revision))
}

/// Such refusals in the earlier instances of this call, which come newest first.
pub(super) fn refusals_in_calls(ctx: &Ctx<'_>, earlier: &[Key]) -> Vec<LastWord> {
    let has_refusal = |it: &Key| called::inside(ctx, *it, |it| it.state().account().has_refusal());
    if !earlier.iter().skip(1).any(|it| has_refusal(it) == Some(true)) {
        return Vec::new();
    }
    let last_word = |node: ElementIndex| {
        let mut same = earlier_call::with_same_request(ctx, node).into_iter();
        let (key, has_refused) = same.find_map(|key| {
            let read =
                |there: &Ctx<'_>| has_refused(there, earlier_call::same_node(ctx, node, there)?);
            Some((key, called::inside(ctx, key, read)??))
        })?;
        has_refused.then_some(LastWord {
            node,
            at: 0,
            spot: None,
            earlier: Some(key),
            is_refusal: true,
        })
    };
    choices::all(ctx).filter(|it| choices::is_guard(ctx, *it)).filter_map(last_word).collect()
}

/// None if a node has neither refused nor approved, as when its task was open at a return.
fn has_refused(ctx: &Ctx<'_>, node: ElementIndex) -> Option<bool> {
    match objections_of(ctx).find(|it| it.node == node) {
        Some(word) => word.is_refusal.then_some(true),
        None => ctx.state().decisions().at(node).any(|it| !is_retracted(it)).then_some(false),
    }
}
