//! What both versions add to an amount, such as a fee, is added once.

use bpmn::ElementIndex;

use super::waits::Versions;
use crate::Model;
use crate::account::{self, Point, straight_on};
use crate::back::amount_at;
use crate::ctx::Ctx;

/// Refuses a migration that would add it twice, or not at all. `ctx` has the old version.
pub(super) fn check(ctx: &Ctx<'_>, versions: &Versions<'_>) -> Result<(), String> {
    let (state, indexes) = (ctx.state(), versions.indexes);
    let steps =
        Vec::from_iter(ctx.model.indices().filter_map(|it| Some((it, amount_at(ctx, it)?))));
    if steps.is_empty() {
        return Ok(());
    }
    let old = Vec::from_iter(account::tokens(state).into_iter().map(|it| it.1));
    let new = old.iter().filter_map(|it| match *it {
        Point::In(at) => indexes.element(at).map(Point::In),
        Point::Out(at) => indexes.element(at).map(Point::Out),
    });
    let ahead = |model: &Model, from: Vec<Point>| {
        Vec::from_iter(from.into_iter().flat_map(|it| straight_on(model.definition(), it)))
    };
    let (in_new, in_old) = (ahead(versions.new, new.collect()), ahead(ctx.model, old));
    let visits = state.visits_that_stand();
    for (step, name) in steps {
        let id = &ctx.element(step).id;
        let has_added = visits.iter().any(|it| it.1.element == step && it.1.left > 0);
        let adding = Vec::from_iter(versions.new.building_on(name).into_iter().map(|it| it.0));
        let Some(kept) = indexes.element(step).filter(|it| adding.contains(it)) else {
            let known = ctx.model.building_on(name);
            let is_new =
                |at: &&ElementIndex| known.iter().all(|it| indexes.element(it.0) != Some(**at));
            if let Some(other) = adding.iter().find(is_new).filter(|_| has_added) {
                let other = &versions.new.definition().element(*other).id;
                return Err(format!(
                    "{id} has added to {name}, and {other} could add to it again; if only its id is new, send the mapping {id}={other}, or else let the instance go on as it is"
                ));
            }
            continue;
        };
        let fault = match [in_old.contains(&Point::In(step)), in_new.contains(&Point::In(kept))] {
            [false, true] if has_added => "has added to",
            [true, false] if !has_added => "is still to add to",
            _ => continue,
        };
        let would = if has_added { "come to it again" } else { "leave it out" };
        return Err(format!(
            "{id} {fault} {name}, and the new version would {would}; migrate when the instance is past it in both"
        ));
    }
    Ok(())
}
