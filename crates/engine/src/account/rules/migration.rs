//! A rule knows its payments and variables by their names, and a call learns at its start whether there are rules.
//! An instance stays in its version if another would hide one of these from a rule.

use bpmn::ElementIndex;

use super::force::{Binding, Force, earlier_models, has_own};
use super::reach::Stake;
use crate::Renumbering;
use crate::ctx::Ctx;
use crate::instance::Measure;
use crate::model::Model;

/// `ctx` has the old version.
pub(crate) fn check(ctx: &Ctx<'_>, new: &Model, indexes: &Renumbering) -> Result<(), String> {
    let state = ctx.state();
    if !new.definition().rules.is_empty()
        && state.activities().sum(Measure::Calls) > 0
        && !has_own(ctx, ctx.model, state)
    {
        return Err(
            "a running call would not know the new rules; migrate when it is over".to_owned()
        );
    }
    for binding in Force::of(ctx)
        .iter()
        .flat_map(|it| &it.bindings)
        .filter(|it| !it.is_dormant && it.origin.is_none())
    {
        let id = &binding.rule.id;
        if let Some(name) =
            binding.condition.names().find(|it| ctx.model.knows(it) && !new.knows(it))
        {
            return Err(format!(
                "the rule {id} reads {name}, which the new version lacks; keep that variable"
            ));
        }
        if let Some(step) = freed_step(ctx, binding, new, indexes) {
            return Err(format!(
                "{} waits for the rule {id}, and would not in the new version; keep its id, or mark it with pays=\"true\"",
                ctx.element(step).id
            ));
        }
    }
    Ok(())
}

/// A step that would mean less to a rule. A payment that is gone counts too, because another step may make it now.
fn freed_step(
    ctx: &Ctx<'_>,
    binding: &Binding,
    new: &Model,
    indexes: &Renumbering,
) -> Option<ElementIndex> {
    let earlier = earlier_models(ctx, ctx.state());
    let left = Vec::from_iter(earlier.iter().map(|it| it.1.as_ref()).chain([ctx.model]));
    let then = |step| binding.stake_after(new, step, left.iter().copied());
    let has_new_payment = || {
        let mut added = new.indices().filter(|it| !indexes.elements.contains(&Some(*it)));
        added.any(|it| then(it) == Stake::Payment)
    };
    ctx.model.indices().find(|step| match (binding.stake(ctx, *step), indexes.element(*step)) {
        (Stake::Free, _) | (Stake::Unsaid, None) => false,
        (stake, Some(kept)) => then(kept) < stake,
        (Stake::Payment, None) => !has_new_payment(),
    })
}
