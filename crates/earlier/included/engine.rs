//! What the conversion of facts from release 65b7468 has to ask the engine. No step uses it.

use bpmn::ElementIndex;

use crate::account::{self, Entry, last_check, refusals};
use crate::approval::{self, valid_decisions, vote};
use crate::ctx::Ctx;
use crate::{
    Command, DebtKind, Event, Instance, Limits, LocalId, Millis, Model, NoLibrary, Waived,
};

/// The facts with which a step that has made these `events` would end today.
#[must_use]
pub fn facts_behind(model: &Model, before: &Instance, events: &[Event], now: Millis) -> Vec<Event> {
    let limits = Limits::default();
    let mut ctx = Ctx::new(model, &NoLibrary, before, now, &limits, &Command::Cancel);
    for event in events {
        ctx.emit(event.clone());
    }
    if !model.guarded().is_empty() {
        approval::end_writes(&mut ctx);
    }
    valid_decisions::tell(&mut ctx, before);
    ctx.events()[events.len()..].to_vec()
}

/// What the account lacks at nodes behind which the flow has gone on, each with its words. A refusal that a
/// line can still read is not among it, and neither is a changed value, because the engine asks again.
#[must_use]
pub fn debts_left_behind(model: &Model, instance: &Instance) -> Vec<(Waived, String)> {
    account::reading(model, instance, |ctx| {
        let (tokens, occupied) = (account::tokens(instance), instance.occupied());
        let mut readable = refusals::standing(ctx, None);
        readable.retain(|it| it.may_be_read(ctx, &tokens));
        let is_left = |it: &&Entry| match it.kind {
            DebtKind::Value | DebtKind::Check | DebtKind::Payment => false,
            DebtKind::Refusal => {
                !occupied.contains(&it.element) && readable.iter().all(|own| own.entry.id != it.id)
            }
            _ => true,
        };
        let waived = |it: &Entry| Waived { kind: it.kind, element: it.element, id: it.id };
        let missing = last_check::missing(ctx, None);
        missing.iter().filter(is_left).map(|it| (waived(it), it.told(ctx))).collect()
    })
}

/// True for an open task that would not pass even if all its people approved.
#[must_use]
pub fn is_out_of_reach(model: &Model, instance: &Instance, id: LocalId) -> bool {
    let open = instance.activity(id).zip(instance.task(id));
    open.is_some_and(|(it, task)| !vote::can_pass(approval::rules_of(model, it), task))
}

/// The element and the visit of an open job that a worker may have done.
#[must_use]
pub fn visit_of_attempt(instance: &Instance, job: LocalId) -> Option<(ElementIndex, u32)> {
    instance.job(job).and(instance.effect_of(job)).map(|(visit, _)| visit)
}
