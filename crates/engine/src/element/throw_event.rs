//! Throwing events, and send tasks that send a message: they throw everything in order.
//!
//! The instance hears its own signal once its other tokens have come to rest, so the order of the lines
//! of a fork does not decide who hears it. Until then the thrower does not go on.

use std::collections::VecDeque;

use bpmn::{ElementIndex, JobTask, Text, Throw};

use super::job::{self, JobFor};
use super::{compensation, io_mapping, service_task};
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate::{self, optional, text};
use crate::event::{IncidentCode, Parcel};
use crate::flow::catch::own_key;
use crate::flow::signal::{self, Origin};
use crate::flow::throw::{self, Kind, Thrown};
use crate::instance::Place;
use crate::key::LocalId;
use crate::time::schedule;

/// What happens to a branch after throwing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum After {
    /// It goes on.
    GoOn,
    /// It waits, or was stopped.
    Waits,
    /// It was ended, or went elsewhere.
    Gone,
}

/// A signal that was thrown in this step, and that the instance has not heard yet.
pub(crate) struct Unheard {
    branch: LocalId,
    element: ElementIndex,
    name: String,
    variables: Variables,
    /// What the event throws after it.
    rest: VecDeque<Ready>,
}

/// Throws in order until the branch is gone or has to wait. Events that make it wait come last. All
/// expressions are evaluated first, so a failed event has thrown nothing and can be tried again.
pub(crate) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, throws: &[Throw]) {
    let ready = throws.iter().map(|throw| prepare(ctx, branch, element, throw));
    match ready.collect::<Result<Vec<Ready>, String>>() {
        Ok(mut ready) => {
            ready.sort_by_key(|it| matches!(it, Ready::Job(_) | Ready::Compensation(_)));
            throw_all(ctx, branch, element, ready.into());
        }
        Err(message) => ctx.park(branch, element, IncidentCode::ExpressionFailed, message),
    }
}

/// The instance hears a signal that it has thrown, and the thrower goes on if it is still there.
pub(crate) fn hear(ctx: &mut Ctx<'_>, unheard: Unheard) {
    let Unheard { branch, element, name, variables, rest } = unheard;
    signal::deliver(ctx, &name, &variables, Origin::Inside);
    if lives(ctx, branch) {
        throw_all(ctx, branch, element, rest);
    }
}

fn throw_all(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, mut rest: VecDeque<Ready>) {
    while let Some(ready) = rest.pop_front() {
        if one(ctx, branch, element, &ready) != After::GoOn {
            return;
        }
        if let Ready::Signal { name, variables, .. } = ready
            && signal::is_awaited_in(ctx.model)
        {
            return ctx.unheard.push_back(Unheard { branch, element, name, variables, rest });
        }
    }
    ctx.push(Move::Leave { branch, element });
}

/// False if an interrupting event or another token has ended the branch.
fn lives(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    ctx.state().branch(branch).at == Place::Moving
}

/// Something to throw, with evaluated expressions.
enum Ready {
    Message(Parcel),
    Job(Box<JobTask>),
    Signal {
        name: String,
        in_instance: bool,
        variables: Variables,
    },
    Error(Thrown),
    Escalation(String),
    Compensation(Option<ElementIndex>),
    Link(ElementIndex),
    /// `end_event::end` does this after the handlers of the end event.
    AtTheEnd,
}

fn prepare(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    throw: &Throw,
) -> Result<Ready, String> {
    Ok(match throw {
        Throw::Message { name, correlation_key, time_to_live, variables } => {
            let key = optional(correlation_key.as_ref(), |key| evaluate::key(ctx, branch, key))?;
            Ready::Message(Parcel::Message {
                name: text(ctx, branch, name)?.into(),
                correlation_key: key.unwrap_or_else(|| own_key(ctx)).into(),
                variables: io_mapping::evaluated(ctx, branch, variables)?,
                time_to_live_ms: lifetime(ctx, branch, time_to_live.as_ref())?,
            })
        }
        Throw::Job(job) => {
            job::planned(ctx, branch, element, JobFor::Node(job))?;
            Ready::Job(job.clone())
        }
        Throw::Signal { name, in_instance, variables } => Ready::Signal {
            name: text(ctx, branch, name)?,
            in_instance: *in_instance,
            variables: io_mapping::evaluated(ctx, branch, variables)?,
        },
        Throw::Error { code, message } => Ready::Error(Thrown {
            kind: Kind::Error,
            code: text(ctx, branch, code)?,
            message: optional(message.as_ref(), |it| text(ctx, branch, it))?.unwrap_or_default(),
            variables: ctx.state().branch(branch).locals.clone(),
        }),
        Throw::Escalation { code } => Ready::Escalation(text(ctx, branch, code)?),
        Throw::Compensation { activity } => Ready::Compensation(*activity),
        Throw::Cancel | Throw::Terminate => Ready::AtTheEnd,
        Throw::Link { target } => Ready::Link(*target),
    })
}

fn one(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, ready: &Ready) -> After {
    match ready {
        Ready::Message(parcel) => ctx.post(parcel.clone()),
        Ready::Job(job) => {
            service_task::offer(ctx, branch, element, job);
            return After::Waits;
        }
        Ready::Signal { name, in_instance: true, variables } => {
            signal::tell_caller(ctx, name, variables);
        }
        Ready::Signal { name, in_instance: false, variables } => {
            ctx.post(Parcel::Signal { name: name.as_str().into(), variables: variables.clone() });
        }
        Ready::Error(thrown) => {
            throw::throw_or_stop(ctx, branch, element, thrown);
            return After::Gone;
        }
        Ready::Escalation(code) => {
            throw::escalate(ctx, branch, element, code.clone(), Variables::new());
        }
        Ready::Compensation(activity) => {
            return compensation::throw(ctx, branch, element, *activity);
        }
        Ready::Link(target) => {
            ctx.push(Move::Enter { branch, element: *target });
            return After::Gone;
        }
        Ready::AtTheEnd => {}
    }
    if lives(ctx, branch) { After::GoOn } else { After::Gone }
}

fn lifetime(ctx: &Ctx<'_>, branch: LocalId, source: Option<&Text>) -> Result<u64, String> {
    match optional(source, |it| text(ctx, branch, it))? {
        None => Ok(0),
        Some(duration) => {
            let end = schedule::after_duration(&duration, ctx.now)?;
            Ok(end.due.0.saturating_sub(ctx.now.0))
        }
    }
}
