//! Migrate: moves a running instance to another version of its definition.
//!
//! The step has two halves. Under the old version, waits that no longer fit are closed, and the instance
//! gets the new indexes. Under the new version, what is missing is opened. The result is tried out before
//! it is accepted, and held against the way ahead in the old version.
//!
//! A migration is one fact, and a bulk order sends ordinary commands, so neither needs its own rules. But every new
//! element index in the state must be renumbered.

mod inputs;
mod mapping;
mod objections;
mod sums;
mod waits;
mod waived;

use bpmn::{ElementKind, OnReject};

pub use self::mapping::Migration;
use self::objections::Objections;
use self::waits::Versions;
pub(crate) use self::waits::words;
use super::dispatch;
use crate::approval::vote;
use crate::ctx::{Ctx, OnFailure};
use crate::data::description;
use crate::instance::OUTCOME_VARIABLES;

use crate::flow::join;
use crate::step::{Stepper, effects};
use crate::{
    ActOnInstance, ActivityState, DefinitionRef, Instance, InstanceMigrated, Measure, Millis,
    Model, Place, Rejection, Step, Way, WayStop, is_refusal,
};

fn refusal(reason: String) -> Rejection {
    Rejection::OperationNotPossible { operation: "the migration", reason }
}

/// Decides a migration. `ctx` has the old version, and the person may do it.
pub(crate) fn step(
    stepper: &Stepper<'_>,
    mut ctx: Ctx<'_>,
    before: &Instance,
    act: &ActOnInstance,
    migration: &Migration,
) -> Result<Step, Rejection> {
    let version = migration.version;
    if version == before.definition().version {
        return Err(refusal(format!("the instance runs version {version} already")));
    }
    let model = ctx.library.model(&DefinitionRef { version, ..before.definition().clone() });
    let model = model.ok_or_else(|| refusal(format!("there is no version {version}")))?;
    let indexes = migration.indexes(ctx.model.definition(), model.definition()).map_err(refusal)?;
    let versions = Versions { old: ctx.model, new: &model, indexes: &indexes };
    check_votes(&versions, before).map_err(refusal)?;
    crate::account::rules::migration::check(&ctx, &model, &indexes).map_err(refusal)?;
    check_returns(&ctx).map_err(refusal)?;
    let left_behind = crate::account::interrupted::left_behind::nodes(&ctx);
    let objections = Objections::of(&ctx);
    let closed = versions.close(&mut ctx).map_err(refusal)?;
    crate::back::effects::migration::check(&mut ctx, before, &model, &indexes).map_err(refusal)?;
    if before.suspension().is_some() && !closed.is_empty() {
        return Err(refusal(
            "new work would begin in a suspended instance; resume it first".to_owned(),
        ));
    }
    dispatch::follow(&mut ctx, before, stepper.command, stepper.terms, None)?;
    check_nodes(&versions, ctx.state(), version).map_err(refusal)?;
    check_calls(&versions, ctx.state()).map_err(refusal)?;
    sums::check(&ctx, &versions).map_err(refusal)?;
    let (by, reason) = (act.operator.user.clone(), act.reason.clone());
    let dropped = versions.dropped(before);
    let named = dropped.iter().filter_map(|it| indexes.element(it.node())).collect();
    waived::tell(&mut ctx, &by, dropped);
    ctx.emit(InstanceMigrated { version, indexes: indexes.clone(), by: by.clone(), reason });
    check_decisions(before, ctx.state()).map_err(refusal)?;

    let kept_timers = versions.kept_timers(before, ctx.state());
    let second = stepper.run(&model, ctx.state(), &|ctx| {
        ctx.kept_timers = kept_timers.clone();
        ctx.on_failure = OnFailure::Incident;
        waived::tell(ctx, &by, versions.passed(ctx, before, &left_behind));
        crate::data::fields::calculate::renew(ctx);
        versions.renew_inputs(ctx, before).map_err(refusal)?;
        versions.open(ctx, &closed);
        description::renew(ctx);
        Ok(())
    })?;
    check_result(&model, &second).map_err(refusal)?;
    let migrated =
        Ctx::new(&model, ctx.library, &second.after, ctx.now, ctx.limits, stepper.command);
    objections.check_debts(&migrated).map_err(refusal)?;
    let ahead =
        |model, state| crate::ahead(model, ctx.library, state, None, ctx.now, ctx.limits).ok();
    let ways = [ahead(ctx.model, before), ahead(&model, &second.after)];
    let ways = ways.each_ref().map(Option::as_ref);
    check_joins(&versions, ways).map_err(refusal)?;
    objections.check(&versions, before, ways).map_err(refusal)?;
    let lost = versions.lost_ahead([before, &second.after], ways, &named);
    let mut later = vec![second];
    if !lost.is_empty() {
        later.push(stepper.run(&model, &later[0].after, &|ctx| {
            waived::tell(ctx, &by, lost.clone());
            Ok(())
        })?);
    }
    let now = ctx.now;
    Ok(joined(ctx.into_step(before, Vec::new()), later, now))
}

/// One step of several that follow each other.
fn joined(mut whole: Step, later: Vec<Step>, now: Millis) -> Step {
    for part in later {
        whole.events.extend(part.events);
        whole.warnings.extend(part.warnings);
        whole.bytes += part.bytes;
        whole.after = part.after;
    }
    Step { effects: effects(&whole.events, &whole.after, now), ..whole }
}

fn check_returns(ctx: &Ctx<'_>) -> Result<(), String> {
    let Some(payment) = crate::back::kept_payment(ctx) else { return Ok(()) };
    Err(format!(
        "a return is to go straight back past {}, which another version would pay again; migrate after the new submit",
        ctx.element(payment).id
    ))
}

/// The new version must have all that the instance needs.
fn check_nodes(versions: &Versions<'_>, state: &Instance, version: u32) -> Result<(), String> {
    let (old, (elements, flows)) = (versions.old.definition(), state.would_lack(versions.indexes));
    let elements = elements.into_iter().map(|it| old.element(it).id.as_str());
    let ids: Vec<_> =
        elements.chain(flows.into_iter().map(|it| old.flow(it).id.as_str())).collect();
    if let Some(first) = ids.first() {
        let all = ids.join(", ");
        return Err(format!(
            "the instance needs {all}, and version {version} has nothing of that id and kind in the same scope; send a mapping such as {first}=NEW_ID"
        ));
    }
    for at in state.occupied() {
        if versions.old.is_main(at)
            && versions.indexes.element(at).is_some_and(|it| !versions.new.is_main(it))
        {
            return Err(format!(
                "{} would run beside the flow, where a reject ends nothing; migrate when the instance has left it",
                old.element(at).id
            ));
        }
    }
    for fork in state.regions().values().filter(|it| it.open).filter_map(|it| it.element) {
        if let Some((old, new)) = versions.pair(fork)
            && old.kind == ElementKind::ParallelGateway
            && old.outgoing.len() != new.outgoing.len()
        {
            return Err(format!(
                "the fork {} is open, and version {version} gives it another number of lines; migrate behind its join",
                old.id
            ));
        }
    }
    Ok(())
}

/// The outcome of a call is kept only if its version reads it.
/// A called instance knows the tasks of its caller by the ids that they had when it started.
fn check_calls(versions: &Versions<'_>, state: &Instance) -> Result<(), String> {
    for (_, call) in state.visits_that_stand().into_iter().filter(|(_, it)| !it.called.is_empty()) {
        let is_read = |model: &Model, at| {
            [false, true].map(|by_lines| model.reads_behind(at, by_lines, &OUTCOME_VARIABLES))
        };
        if versions
            .indexes
            .element(call.element)
            .is_some_and(|new| is_read(versions.old, call.element) != is_read(versions.new, new))
        {
            let id = &versions.old.definition().element(call.element).id;
            return Err(format!(
                "the call {id} is over, and the new version reads its outcome in another way; let the instance go on as it is"
            ));
        }
    }
    let decided = state.visits_that_stand().into_iter().filter(|(_, it)| it.done.is_some());
    let lost = decided
        .map(|(_, it)| it.element)
        .find(|it| versions.pair(*it).is_none_or(|(old, new)| old.id != new.id));
    match lost.filter(|_| state.activities().sum(Measure::Calls) > 0) {
        Some(task) => Err(format!(
            "a called instance may return to {}, so that task must keep its id; migrate when the call is over",
            versions.old.definition().element(task).id
        )),
        None => Ok(()),
    }
}

/// What people have said, or are being asked, must mean the same in the new version.
fn check_votes(versions: &Versions<'_>, state: &Instance) -> Result<(), String> {
    for (old, word) in state.decisions_by_node(None) {
        let is_read = |model: &Model, it| model.on_reject(it) == OnReject::Line;
        if is_refusal(word)
            && is_read(versions.old, old)
            && versions.indexes.element(old).is_some_and(|new| !is_read(versions.new, new))
        {
            let id = &versions.old.definition().element(old).id;
            return Err(format!(
                "{id} was rejected, and no line of the new version reads that; let the instance go on as it is"
            ));
        }
    }
    for activity in state.activities().values() {
        if let ActivityState::Task(task) = &activity.state
            && let Some((node, new)) = versions.pair(activity.element)
            && let (ElementKind::UserTask(old), ElementKind::UserTask(new)) =
                (&node.kind, &new.kind)
        {
            let (old, new) = (old.rules(), new.rules());
            if old.veto != new.veto
                || (old.sequential != new.sequential
                    && task.items.values().filter(|it| it.is_pending()).count() > 1)
                || vote::if_silence_approves(old, task) != vote::if_silence_approves(new, task)
            {
                return Err(format!(
                    "the new rules of {} do not fit the people who are asked; migrate when they have decided",
                    node.id
                ));
            }
        }
    }
    Ok(())
}

/// A forgotten visit must not change the decision that a branch goes on with.
fn check_decisions(before: &Instance, after: &Instance) -> Result<(), String> {
    let is_changed = before.branches().iter().filter(|(_, it)| it.at.is_leaf()).any(|(id, branch)| {
let decides_anew = matches!(branch.at, Place::Activity(at) if matches!(before.activities()[&at].state, ActivityState::Task(_)));
before.decision_of(*id).is_some_and(crate::is_refusal) != after.decision_of(*id).is_some_and(crate::is_refusal) || (!decides_anew && before.word_of(*id) != after.word_of(*id))
});
    let why =
        "the flow goes on with the decision of a task that the new version lacks; map that task";
    if is_changed { Err(why.to_owned()) } else { Ok(()) }
}

/// The migrated instance must be sound.
fn check_result(model: &Model, step: &Step) -> Result<(), String> {
    if step.awaits.is_some() {
        return Err("the instance would move on at once, which a pre-event has to allow".to_owned());
    }
    if let Some(wrong) = crate::check(model, &step.after).first() {
        return Err(format!(
            "under the new version, {wrong}; migrate when the instance has moved on"
        ));
    }
    if let Some((_, new)) = step.after.incidents().range(step.next_id_before..).next() {
        return Err(format!(
            "{} would get an incident: {}",
            model.definition().element(new.element).id,
            new.message
        ));
    }
    Ok(())
}

/// It must not run into a join that nothing else reaches.
fn check_joins(versions: &Versions<'_>, [old, new]: [Option<&Way>; 2]) -> Result<(), String> {
    let hangs_at = |model: &Model, way: Option<&Way>| {
        let (definition, stops) = (model.definition(), &way?.stops);
        let is_join = |it: &WayStop| {
            definition.find(&it.node).is_some_and(|it| join::is_join(definition.element(it)))
        };
        stops.first().filter(|_| stops.iter().all(is_join)).cloned()
    };
    match hangs_at(versions.new, new) {
        Some(stop) if hangs_at(versions.old, old).is_none() => {
            Err(format!("the instance would hang at {}: {}", stop.node, stop.reason))
        }
        _ => Ok(()),
    }
}
