//! What both versions add to an amount, such as a fee, is added once.

use std::mem::discriminant;

use bpmn::{Element, ElementIndex};

use super::waits::Versions;
use crate::account::{self, Point, straight_on};
use crate::back::{sums, with_kept_ways};
use crate::ctx::Ctx;
use crate::{Model, Visit};

/// Refuses a migration that would add it twice, or not at all. `ctx` has the old version.
pub(super) fn check(ctx: &Ctx<'_>, versions: &Versions<'_>) -> Result<(), String> {
    let (state, indexes) = (ctx.state(), versions.indexes);
    let steps =
        ctx.model.indices().flat_map(|at| sums::amounts_at(ctx, at).map(move |it| (at, it)));
    let steps = Vec::from_iter(steps);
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
    let standing = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
    let walked = with_kept_ways(state, standing.iter().copied());
    for (step, name) in steps {
        let id = &ctx.element(step).id;
        let is_done = |it: &&Visit| it.element == step && it.left > 0;
        let has_added = standing.iter().any(is_done);
        let adding = Vec::from_iter(versions.new.building_on(name).into_iter().map(|it| it.0));
        let Some(kept) = indexes.element(step).filter(|it| adding.contains(it)) else {
            let known = ctx.model.building_on(name);
            let is_new =
                |at: &&ElementIndex| known.iter().all(|it| indexes.element(it.0) != Some(**at));
            if let Some(other) = adding.iter().find(is_new).filter(|_| walked.iter().any(is_done)) {
                return Err(replaced(
                    ctx.element(step),
                    versions.new.definition().element(*other),
                    name,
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

fn replaced(old: &Element, new: &Element, name: &str) -> String {
    let (id, other) = (&old.id, &new.id);
    let mapping = match id != other && discriminant(&old.kind) == discriminant(&new.kind) {
        true => format!("if only its id is new, send the mapping {id}={other}, or else "),
        false => String::new(),
    };
    format!(
        "{id} has added to {name}, and {other} could add to it again; {mapping}let the instance go on as it is"
    )
}
