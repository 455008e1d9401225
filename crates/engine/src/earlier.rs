//! What the conversion of facts from release 65b7468 has to ask the engine. No step uses it.

use crate::account::{self, refusals};
use crate::approval::{self, valid_decisions};
use crate::ctx::Ctx;
use crate::{Command, Event, Instance, Limits, Millis, Model, NoLibrary, Waived};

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

/// The refusals behind which the flow has gone on, and that no line can read any more.
#[must_use]
pub fn refusals_left_behind(model: &Model, instance: &Instance) -> Vec<Waived> {
    account::reading(model, instance, |ctx| {
        let (tokens, occupied) = (account::tokens(instance), instance.occupied());
        let all = refusals::standing(ctx, None).into_iter();
        all.filter(|it| !occupied.contains(&it.entry.element) && !it.may_be_read(ctx, &tokens))
            .map(|it| Waived { kind: it.entry.kind, element: it.entry.element, id: it.entry.id })
            .collect()
    })
}
