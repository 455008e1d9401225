//! A reject in a vote, and in any task a word that holds the request back, lasts until that person answers again or the
//! task comes to its end. An event does neither.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, Mode};

use crate::account::{called, choices};
use crate::approval::lost_refusals::{holds_back, refuses};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::UndoneBy;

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
            let own = state.decisions().iter().filter(|it| it.element == node);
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
