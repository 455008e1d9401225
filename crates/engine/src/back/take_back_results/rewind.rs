//! A retract, or a return to an earlier level of a chain, begins no new round: the loop goes back with it. Its index,
//! item and total belong together, so either all go back or none. What an undone approval has granted goes back too.

use bpmn::ElementIndex;

use super::{Earlier, before, before_writes, has_written};
use crate::account::{Point, calls, can_approve, levels, rests};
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
    of_chain(ctx, undone)
}

/// The level alone, unless the rounds have their own items.
pub(super) fn of_chain(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    let mut chosen = levels(ctx, undone);
    let nodes = || undone.iter().filter(|it| levels::is_decided(it)).map(|it| it.element);
    chosen.retain(|(_, name), _| {
        let mut asked = nodes().filter(|it| levels::chooses_people(ctx, *it, name)).peekable();
        asked.peek().is_some() && asked.all(|it| !levels::has_own_item(ctx, undone, it))
    });
    chosen
}

/// True for a count of rejects or reminders. It stays when a chain begins again.
pub(super) fn counts_rounds(ctx: &Ctx<'_>, undone: &[&Visit], name: &str) -> bool {
    let follows_no = |step: &Visit| {
        let decided = undone.iter().filter(|it| it.gave <= step.gave && levels::is_decided(it));
        decided.max_by_key(|it| it.gave).is_some_and(|it| !levels::has_said_yes(ctx, it))
    };
    let counting = ctx.model.building_on(name);
    let mut steps = undone.iter().filter(|it| counting.iter().any(|step| step.0 == it.element));
    !counting.is_empty() && steps.all(|it| !ctx.model.is_main(it.element) || follows_no(it))
}

/// What scripts have granted behind a yes that a line has read. After another answer the new
/// way may pass them by, and would go on with the grant of an undone approval. A count or sum is no grant.
pub(super) fn grants(ctx: &Ctx<'_>, undone: &[&Visit], to: ElementIndex) -> Earlier {
    let is_grant = |step: &&Visit| {
        let before = || undone.iter().filter(|it| it.gave < step.gave);
        rests::is_script(&ctx.element(step.element).kind)
            && before().any(|it| levels::has_read_word(ctx, it))
            && before().all(|it| levels::has_said_yes(ctx, it) && !calls::sends(ctx, it.element))
            && can_approve(ctx.model.definition(), Point::In(to), Some(step.element))
    };
    let steps = undone.iter().copied().filter(is_grant);
    let granted = Vec::from_iter(steps.flat_map(|it| levels::results(ctx, it)));
    if granted.is_empty() {
        return Earlier::new();
    }
    let mut values = before(ctx, undone);
    values.retain(|(_, name), _| granted.contains(name) && !ctx.model.grows(name));
    values
}

/// The values that chose the first of some levels, also if a worker has chosen the next. A round that has paid stays.
fn levels(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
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
