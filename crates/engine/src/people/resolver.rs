//! Resolvers: workers outside of the engine find the participants.
//!
//! The type of the job is `resolver:` and the name of the resolver. Its variable `participants` is
//! the answer. The branch keeps the answer in a variable that only this visit of the node sees.

use std::sync::Arc;

use bpmn::{Approval, ElementIndex, ElementKind, Who};
use expr::Value;

use super::Desk;
use crate::account::rests;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::element::job::{self, JobFor};
use crate::event::{IncidentCode, LocalsSet};
use crate::key::LocalId;

/// The variable with the answer of a resolver's job.
const ANSWER: &str = "participants";

/// Start of the job types of resolvers, and of the variables that keep their answers.
const PREFIX: &str = "resolver:";

/// The name of the resolver for a job type. None if the type is another one.
pub(crate) fn resolver_in(job_type: &str) -> Option<&str> {
    job_type.strip_prefix(PREFIX)
}

/// The people that a resolver found. It must have answered before.
pub(super) fn answer(desk: &Desk<'_, '_>, name: &str) -> Vec<String> {
    let locals = &desk.ctx.state().branch(desk.branch).locals;
    locals.get(variable(name).as_str()).and_then(names).unwrap_or_default()
}

/// The names in an answer. None if it is no list of names.
fn names(answer: &Value) -> Option<Vec<String>> {
    let Value::List(items) = answer else { return None };
    items.iter().map(|it| evaluate::as_name(it).filter(|name| !name.is_empty())).collect()
}

/// The variable for the answer of a resolver. It is null once the answer must not be used again.
fn variable(name: &str) -> String {
    format!("{PREFIX}{name}")
}

/// Asks the next resolver of a task that has not answered yet. True if one was asked. The task
/// opens when all have answered. If a task opens again for its earlier people, no resolver is
/// asked, unless a value that it guards has changed.
pub(crate) fn ask(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
) -> bool {
    let state = ctx.state().branch(branch);
    if state.readmission.as_ref().is_some_and(|it| it.vote.is_some())
        && rests::of_people(ctx, branch, element).is_empty()
    {
        return false;
    }
    let has_answered = |name: &str| {
        let answer = state.locals.get(variable(name).as_str());
        answer.is_some_and(|answer| *answer != Value::Null)
    };
    let open = (0usize..).zip(resolvers(rules)).find(|(_, name)| !has_answered(name));
    let Some((at, name)) = open else { return false };
    let handler = ctx.element(element).extras().handlers.len() + at;
    if let Err(message) = job::open(ctx, branch, element, JobFor::Question(variable(name), handler))
    {
        ctx.park(branch, element, IncidentCode::ExpressionFailed, message);
    }
    true
}

pub(crate) fn has_resolver(rules: &Approval) -> bool {
    resolvers(rules).next().is_some()
}

/// Names of the resolvers of a task, in order.
fn resolvers(rules: &Approval) -> impl Iterator<Item = &str> {
    rules.participants.iter().filter_map(|participant| match &participant.who {
        Who::Resolver(name) => Some(name.as_str()),
        _ => None,
    })
}

/// The resolver for the number of a handler. Resolvers are numbered after the handlers of the file.
pub(crate) fn resolver_of(source: &bpmn::Element, handler: u32) -> Option<&str> {
    let ElementKind::UserTask(task) = &source.kind else { return None };
    let at = (handler as usize).checked_sub(source.extras().handlers.len())?;
    resolvers(task.rules()).nth(at)
}

/// Stores the answer of a resolver's job and continues. If it is for values that have changed since the
/// revision of the job, all resolvers are asked again. False if the job is not a resolver's.
pub(crate) fn answered(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    (handler, since): (u32, u64),
    variables: &Variables,
) -> bool {
    let Some(name) = resolver_of(ctx.element(element), handler) else { return false };
    let answer = variables.get(ANSWER).filter(|answer| names(answer).is_some());
    let Some(answer) = answer.cloned() else {
        let message = format!(
            "the resolver {name} did not answer with a list of names in its variable {ANSWER}; it \
             is asked again once this is resolved"
        );
        ctx.park(branch, element, IncidentCode::NoParticipant, message);
        return true;
    };
    if rests::of_choice(ctx, branch, element, since, false).is_empty() {
        let variables = Variables::from([(Arc::from(variable(name)), answer)]);
        ctx.emit(LocalsSet { branch, variables });
    } else {
        forget(ctx, branch, crate::back::rules_of(ctx, element));
    }
    ctx.push(Move::Work { branch, element });
    true
}

/// Drops answers with which a task could not open. Its resolvers are asked again once the incident
/// is resolved.
pub(crate) fn forget(ctx: &mut Ctx<'_>, branch: LocalId, rules: &Approval) {
    let answers = resolvers(rules).map(|name| (Arc::from(variable(name)), Value::Null));
    let variables: Variables = answers.collect();
    if !variables.is_empty() {
        ctx.emit(LocalsSet { branch, variables });
    }
}
