//! A drawn loop can pay in instalments, and add each to a total. What is entered for the next round does not correct
//! a round whose work has gone out.

use bpmn::{ElementIndex, Expression};

use crate::account::{
    Point, can_reach, choices, elsewhere, has_effect, levels, pays, refusals, rests, still_to_come,
    tokens,
};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::instance::Visit;

/// The work that goes out in each round of a drawn loop.
pub(super) fn instalments(ctx: &Ctx<'_>) -> Vec<ElementIndex> {
    let is_in_loop = |it| ctx.model.leads_to(it, it);
    choices::all(ctx).filter(|it| has_effect(ctx.element(*it)) && is_in_loop(*it)).collect()
}

/// True if a variable has changed since a revision only for a later round than that of a visit. The file has added
/// to it there, or it feeds a total and the element of the visit gets the new value too.
pub(super) fn is_for_later_round(ctx: &Ctx<'_>, spot: Spot, name: &str, since: u64) -> bool {
    let (state, element) = (ctx.state(), spot.visit(ctx.state()).element);
    let Some(began) = next_round(ctx, spot) else { return false };
    if ctx.model.builds_on(name) {
        return state.writer_of(name).is_none() && began <= state.changed_at(name);
    }
    let mut changes = state.account().changes_at(since + 1);
    let first = changes.find(|it| it.1.before.iter().any(|it| &*it.0 == name));
    let comes_again = |at: u64| {
        let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
        state.visits_that_stand().iter().any(|it| it.1.element == element && it.1.gave > at)
            || still_to_come(ctx.model.definition(), &places).contains(&element)
    };
    first.is_some_and(|(at, _)| began <= at && comes_again(at))
        && ctx.model.made_of(name).iter().any(|it| ctx.model.builds_on(it))
}

/// True if a script has granted what was asked for at an earlier node, and that node has asked for something else in
/// a later round. The decision in between comes again, so the new value does not correct the old grant.
pub(super) fn is_next_request(ctx: &Ctx<'_>, script: &Visit, name: &str) -> bool {
    if !rests::is_script(&ctx.element(script.element).kind) {
        return false;
    }
    let visits = Vec::from_iter(ctx.state().visits_that_stand().into_iter().map(|it| it.1));
    let at = ctx.state().changed_at(name);
    let has_entered = |it: &&&Visit| {
        (script.gave..=it.left).contains(&at) && levels::changed_at(ctx, it).any(|it| &**it == name)
    };
    visits.iter().filter(|it| it.gave > script.gave).filter(has_entered).any(|again| {
        let earlier =
            visits.iter().filter(|it| it.element == again.element && it.gave < script.gave);
        let Some(asked) = earlier.map(|it| it.gave).max() else { return false };
        let between = || visits.iter().filter(|it| asked < it.gave && it.gave < script.gave);
        let avoids = |task: ElementIndex| {
            can_reach(ctx.model.definition(), [Point::Out(again.element)], Some(task))
                .contains(&Point::In(script.element))
        };
        // A script that comes before the node, or in the rework of a refusal, grants nothing.
        let definition = ctx.model.definition();
        let first = can_reach(definition, definition.start.map(Point::In), Some(again.element));
        let mut round = visits.iter().filter(|it| (asked..script.gave).contains(&it.gave));
        !first.contains(&Point::In(script.element))
            && !round.any(|it| refusals::is_refused(ctx, it))
            && between().any(|it| levels::is_decided(it) && !avoids(it.element))
            && between().any(|it| levels::has_read_word(ctx, it))
    })
}

/// True if a variable is the index of a loop around a visit, and nothing but the scripts on the way has ever
/// changed it, or what is made of it.
pub(super) fn is_counted_on(ctx: &Ctx<'_>, reader: &Visit, name: &str) -> bool {
    let (state, model, steps) = (ctx.state(), ctx.model, ctx.model.building_on(name));
    let leads = |from, to| model.leads_to(from, to);
    let is_index = |(at, by): &(ElementIndex, &Expression)| {
        model.read_by(by).all(|it| &**it == name)
            && leads(*at, reader.element)
            && leads(reader.element, *at)
    };
    if steps.is_empty() || !steps.iter().all(is_index) || choices::is_guarded(ctx, name) {
        return false;
    }
    let (mut scripts, made) = (state.visits_that_stand(), model.made_of(name));
    scripts.retain(|it| rests::is_script(&ctx.element(it.1.element).kind));
    let mut changes = state.account().changes_at(0);
    changes.all(|(at, change)| {
        change.before.iter().all(|it| !made.contains(&*it.0))
            || scripts.iter().any(|it| (it.1.gave..it.1.left).contains(&at))
    })
}

/// True for a visit in a sequence of runs, if its run has paid behind it and a later run has passed its element too.
/// That one answers for the present values.
pub(in crate::account) fn is_of_paid_run(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let mut around = ctx.model.around(visit.element).skip(1);
    let Some(runs) = around.find(|it| repetition::is_sequential(ctx, *it)) else { return false };
    let mut later = ctx.state().visits_that_stand();
    later.retain(|(_, it)| it.gave > visit.gave && it.left > 0);
    let again = later.iter().filter(|it| it.1.element == visit.element).map(|it| it.1.gave).min();
    later.iter().any(|(_, it)| {
        again.is_some_and(|again| it.gave < again)
            && pays(ctx.element(it.element))
            && ctx.model.is_inside(it.element, runs)
    })
}

/// The revision at which a line has led back to before a visit, after work had gone out in its round.
fn next_round(ctx: &Ctx<'_>, mut spot: Spot) -> Option<u64> {
    let state = ctx.state();
    let has_work = |round: &[Visit]| {
        let inner = state.visits_in(round.iter().filter_map(|it| it.region).collect());
        inner.into_iter().map(|it| it.1).chain(round).any(|it| elsewhere::may_wait(ctx, it.element))
    };
    loop {
        let (branch, own) = (state.branch(spot.branch), spot.index);
        let last = (own..branch.path.len().saturating_sub(1)).find(|&last| {
            let again = branch.path[last + 1].element;
            let first = branch.path[..=own].iter().rposition(|it| it.element == again);
            first.is_some_and(|first| has_work(&branch.path[first..=last]))
        });
        if let Some(last) = last.map(|it| &branch.path[it]) {
            return Some(last.gave.max(last.left));
        }
        let parent = state.region(branch.region).parent?;
        spot = Spot { branch: parent, index: state.passed_before(branch.region) };
    }
}
