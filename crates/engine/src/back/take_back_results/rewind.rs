//! A retract, or a return to an earlier level of a chain, begins no new round: the loop goes back with it. Its index,
//! item and total belong together, so either all go back or none.

use super::{Earlier, before, before_writes, has_written};
use crate::account::{calls, levels, rests};
use crate::ctx::Ctx;
use crate::instance::{Visit, is_digest};

/// The values from before these visits, if a person goes back.
pub(super) fn of(ctx: &Ctx<'_>, undone: &[&Visit], is_retract: bool) -> Earlier {
    let chosen = levels(ctx, undone);
    let is_script = |it: &&Visit| rests::is_script(&ctx.element(it.element).kind);
    let scripts = Vec::from_iter(undone.iter().copied().filter(is_script));
    let results = Vec::from_iter(scripts.iter().flat_map(|it| levels::results(ctx, it)));
    if chosen.is_empty() && !(is_retract && results.iter().any(|it| ctx.model.grows(it))) {
        return chosen;
    }
    let mut values = before(ctx, undone);
    values.retain(|(_, name), it| results.contains(name) && !it.as_ref().is_some_and(is_digest));
    // What is counted behind work records that work.
    let has_worked = undone.iter().any(|it| it.left > 0 && calls::sends(ctx, it.element));
    if !has_worked && results.iter().all(|name| values.keys().any(|it| it.1 == *name)) {
        return values.into_iter().chain(chosen).collect();
    }
    let mut decided = undone.iter().filter(|it| levels::is_decided(it));
    let is_over_items = decided.any(|it| levels::has_own_item(ctx, undone, it.element));
    if is_over_items { Earlier::new() } else { chosen }
}

/// The values that chose the first of some levels, also if a worker has chosen the next. A round that has paid stays.
pub(super) fn levels(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    if undone.iter().any(|it| it.left > 0 && levels::pays(ctx, it)) {
        return Earlier::new();
    }
    let mut values = before_writes(ctx, undone, |visit, (at, change), name| {
        let is_by_worker = levels::is_job(ctx, visit) && !change.is_by_person();
        has_written(ctx, visit, (at, change), name)
            || (is_by_worker && (visit.gave..visit.left).contains(&at))
    });
    // The account has no change from before the first task. A worker that names the next has named the first too.
    let standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let decided = standing.chain(undone.iter().copied()).filter(|it| levels::is_decided(it));
    let first_vote = decided.map(|it| it.gave).min();
    let has_named_first = |step: &&Visit| {
        levels::is_job(ctx, step)
            && undone.iter().any(|it| it.element == step.element && Some(it.gave) < first_vote)
    };
    values.retain(|(_, name), before| {
        let steps = undone.iter().copied().filter(|it| {
            levels::results(ctx, it).contains(name) && levels::is_chosen_by(ctx, undone, it, name)
        });
        let steps = Vec::from_iter(steps);
        before.take_if(|_| steps.iter().any(has_named_first));
        !steps.is_empty()
    });
    values
}
