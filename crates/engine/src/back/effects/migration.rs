//! A migration undoes nothing. It names the effects that the new version loses sight of, or will repeat.

use bpmn::ElementIndex;

use super::causes::ahead;
use super::warnings::{self, Told, Why};
use super::{is_writable, recall};
use crate::account::{self, Point, calls, choices, paid_before};
use crate::back::Held;
use crate::ctx::Ctx;
use crate::event::{EffectKeyKept, Renumbering};
use crate::instance::{Doer, EffectState, Instance, JobKey};
use crate::model::Model;

/// Warns of them. `ctx` has the old version and has closed the waits that do not fit.
///
/// # Errors
/// While a dropped job waits for its answer, because the new version may not undo it, and if it may pay
/// twice.
pub(crate) fn check(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    new: &Model,
    indexes: &Renumbering,
) -> Result<(), String> {
    let (state, effects) = (ctx.state(), ctx.state().effects());
    if let Some((element, _)) = effects.awaited().values().next() {
        let id = &ctx.element(*element).id;
        return Err(format!("{id} is undone once its answer has come; migrate after that"));
    }
    let places = account::tokens(before).into_iter().filter_map(|(_, at)| match at {
        Point::In(it) => indexes.element(it).map(Point::In),
        Point::Out(it) => indexes.element(it).map(Point::Out),
    });
    let to_come = account::still_to_come(new.definition(), &places.collect::<Vec<_>>());
    let (was_to_come, held) = (ahead(ctx.model, before), Held::of(ctx.model, state));
    let comes_anew = |old| {
        indexes.element(old).is_some_and(|it| to_come.contains(&it)) && !was_to_come.contains(&old)
    };
    check_payments(ctx, new, indexes, comes_anew)?;
    let told = effects.records().iter().filter_map(|(visit, record)| {
        let stays = match record.state {
            EffectState::Lost(_) => record.revision > before.revision(),
            EffectState::Done => indexes.element(visit.0).is_none() || comes_anew(visit.0),
            _ => false,
        };
        let is_work = record.work != Doer::Instance && record.undoes.is_none();
        (stays && is_work && held.counts(state, *visit))
            .then_some((*visit, Told::Stays(Why::Migrated)))
    });
    warnings::tell(ctx, told.collect());
    keep_keys(ctx, new, indexes);
    Ok(())
}

/// The new version must not pay again what was paid. It would if that node is still to come in it, and it might if it
/// knows nothing of that payment and has another.
fn check_payments(
    ctx: &Ctx<'_>,
    new: &Model,
    indexes: &Renumbering,
    comes_anew: impl Fn(ElementIndex) -> bool,
) -> Result<(), String> {
    const STAY: &str = "let this request end on its version";
    let pays =
        |model: &Model, node| model.around(node).any(|it| calls::is_payment_in(ctx, model, it));
    let old = choices::all(ctx).filter(|it| pays(ctx.model, *it));
    let known = Vec::from_iter(old.filter_map(|it| indexes.element(it)));
    for (node, is_dropped) in paid_before::nodes(ctx) {
        let id = &ctx.element(node).id;
        if comes_anew(node) && !is_dropped {
            return Err(format!("{id} has paid, and would pay again in the new version; {STAY}"));
        }
        let mut all = new.definition().indexed();
        let other = all.find(|it| {
            calls::is_payment_in(ctx, new, it.0) && (is_dropped || !known.contains(&it.0))
        });
        if let Some((_, other)) =
            other.filter(|_| !indexes.element(node).is_some_and(|it| pays(new, it)))
        {
            let other = &other.id;
            let mapping =
                format!("if it is the same step, send the mapping {id}={other}, or else ");
            let mapping = if id == other { "" } else { &mapping };
            return Err(format!(
                "{id} has paid, and {other} of the new version may pay the same again; {mapping}{STAY}"
            ));
        }
    }
    Ok(())
}

/// Keeps the keys of workers' jobs whose nodes get other ids.
fn keep_keys(ctx: &mut Ctx<'_>, new: &Model, indexes: &Renumbering) {
    let records = ctx.state().effects().records().clone();
    for (&(element, visit), record) in records.iter() {
        let is_renamed = |it| new.definition().element(it).id != ctx.element(element).id;
        if matches!(record.work, Doer::Job(_, JobKey::Leased { .. }))
            && indexes.element(element).is_some_and(is_renamed)
            && is_writable(ctx)
            && let Some(key) = recall::key_of(ctx, (element, visit))
        {
            ctx.emit(EffectKeyKept { element, visit, key });
        }
    }
}
