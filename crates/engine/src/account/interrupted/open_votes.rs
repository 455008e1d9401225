//! A reject in a vote holds until that person answers again or the vote comes to its end. An event does neither.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, Mode};

use crate::account::{called, choices};
use crate::approval::lost_refusals::refuses;
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::UndoneBy;

/// The people who are against, by the id of each node.
type Objectors = BTreeMap<String, BTreeSet<String>>;

/// True if a task, or one in the instances of a call that were broken off, had such a reject at a revision.
pub(super) fn has_reject(ctx: &Ctx<'_>, node: ElementIndex, until: u64) -> bool {
    let mut objectors = Objectors::new();
    follow(ctx, node, until, &mut objectors);
    objectors.values().any(|it| !it.is_empty())
}

fn follow(ctx: &Ctx<'_>, node: ElementIndex, until: u64, objectors: &mut Objectors) {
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
                    choices::all(there).for_each(|it| follow(there, it, u64::MAX, objectors));
                });
            }
        }
        ElementKind::UserTask(_) if matches!(rules_of(ctx, node).mode, Mode::Vote { .. }) => {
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
                match refuses(vote) && is_cut_off {
                    true => people.insert(vote.operator.clone()),
                    false => people.remove(&vote.operator),
                };
            }
        }
        _ => {}
    }
}
