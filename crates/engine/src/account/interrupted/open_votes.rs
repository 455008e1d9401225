//! A reject in a vote, and in any task a word that holds the request back, lasts until that person answers again or the
//! task comes to its end. An event does neither. Runs are a vote too.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, Mode, Repeat};

use super::{Interrupted, is_inside, visits_in};
use crate::account::{called, choices, combined, way};
use crate::approval::lost_refusals::{holds_back, refuses};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::UndoneBy;
use crate::instance::{Instance, Visit};
use crate::is_refusal;

/// The people who are against, by the id of each node.
type Objectors = BTreeMap<String, BTreeSet<String>>;

/// True if a task, or one in the instances of a call that were broken off, had such a word at a revision. A
/// reject counts only if something is at stake.
pub(super) fn has_objection(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    until: u64,
    is_at_stake: bool,
) -> bool {
    let mut objectors = Objectors::new();
    follow(ctx, node, (until, is_at_stake), &mut objectors);
    objectors.values().any(|it| !it.is_empty())
}

/// True if an event has ended runs, and the last word of a node in one of them is a reject. That may be only a word for
/// the lines behind them, but those have not got it.
pub(super) fn has_reject_in_runs(
    ctx: &Ctx<'_>,
    ended: &Interrupted<'_>,
    node: ElementIndex,
) -> bool {
    let state = ctx.state();
    let has_runs = |at: ElementIndex| {
        matches!(ctx.element(at).extras().repeat, Some(Repeat::MultiInstance(_)))
            && is_inside(ctx, at, ended.element)
    };
    if !ctx.model.around(node).any(has_runs) {
        return false;
    }
    let ends_with_reject = |there: &Ctx<'_>| {
        combined::decision_after(there, Instance::ROOT_BRANCH, usize::MAX).is_some_and(is_refusal)
    };
    let is_reject = |it: &Visit| match it.called.last() {
        Some(child) => called::inside(ctx, *child, ends_with_reject) == Some(true),
        None => state.decision_at(it).is_some_and(is_refusal),
    };
    let inside = visits_in(ctx, ended.region, ended.at);
    let current = way::current(ctx.model.definition(), state, None);
    let mut own = current.iter().map(|it| it.visit(state)).filter(|it| it.element == node);
    own.any(|visit| is_reject(visit) && inside.iter().any(|it| std::ptr::eq(*it, visit)))
}

fn follow(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    (until, is_at_stake): (u64, bool),
    objectors: &mut Objectors,
) {
    let (state, source) = (ctx.state(), ctx.element(node));
    let last_finished = || {
        let visits = state.visits_that_stand().into_iter().map(|it| it.1);
        let own = visits.filter(|it| it.element == node);
        own.filter(|it| it.done.is_some() || !it.called.is_empty()).max_by_key(|it| it.number)
    };
    match source.kind {
        ElementKind::CallActivity(_) => {
            let since = last_finished().map_or(0, |it| it.number);
            for (_, child) in state.account().all_broken_off(node).filter(|it| it.0 > since) {
                called::inside(ctx, child, |there| {
                    choices::all(there)
                        .for_each(|it| follow(there, it, (u64::MAX, is_at_stake), objectors));
                });
            }
        }
        ElementKind::UserTask(_) => {
            let counts_rejects =
                is_at_stake && matches!(rules_of(ctx, node).mode, Mode::Vote { .. });
            let people = objectors.entry(source.id.clone()).or_default();
            let since = last_finished().map_or(0, |it| it.gave.max(it.left));
            if since > 0 {
                people.clear();
            }
            let own = state.decisions().at(node);
            for vote in own.filter(|it| since < it.revision && it.revision <= until) {
                let is_cut_off = vote.undone.as_ref().is_none_or(|it| {
                    matches!(it.operation, UndoneBy::Cancelled | UndoneBy::Ended(_))
                });
                match is_cut_off
                    && ((counts_rejects && refuses(vote)) || holds_back(ctx, node, vote))
                {
                    true => people.insert(vote.operator.clone()),
                    false => people.remove(&vote.operator),
                };
            }
        }
        _ => {}
    }
}
