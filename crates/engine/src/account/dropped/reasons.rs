//! Which changes are a reason to leave out a node that has refused, and whether they have done so.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, FlowIndex};
use expr::Value;

use crate::account::objections::came_with_reject;
use crate::account::{by_people, calls, choices, rests, way, weight};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element;
use crate::flow::route;
use crate::instance::{DECISION, Instance, is_digest};

/// False for a variable that is only the word of a person.
pub(super) fn is_firm(ctx: &Ctx<'_>, name: &str) -> bool {
    name != DECISION && (!by_people::have_set(ctx, name) || choices::is_guarded(ctx, name))
}

/// The other variables that have changed since a revision, as they were then.
pub(super) fn firm_changes(ctx: &Ctx<'_>, since: u64) -> Variables {
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, since, 0).into_iter();
    let firm = changed.filter(|it| is_firm(ctx, &it.name));
    firm.map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null))).collect()
}

/// Who has last changed a variable.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Author {
    Initiator,
    OtherPerson,
    NoPerson,
}

pub(super) fn author(ctx: &Ctx<'_>, name: &str) -> Author {
    let state = ctx.state();
    match state.writer_of(name) {
        Some(it) if it.is_submit || state.initiator() == Some(&it.person) => Author::Initiator,
        _ if state.was_set_by_person(name) => Author::OtherPerson,
        _ => Author::NoPerson,
    }
}

/// The same, also if a caller has handed it in.
pub(super) fn author_or_callers(ctx: &Ctx<'_>, name: &str) -> Author {
    let in_caller = |caller: &Ctx<'_>, call| {
        let is_source = |source: &str| {
            let made = caller.model.made_of(source);
            made.iter().any(|it| calls::handed(caller.model, call, it).iter().any(|it| it == name))
        };
        let sources = caller.state().variables().into_keys().filter(|it| is_source(it));
        let newest =
            sources.map(|it| (caller.state().changed_at(&it), author_or_callers(caller, &it)));
        newest.filter(|it| it.1 != Author::NoPerson).max_by_key(|it| it.0).map(|it| it.1)
    };
    match author(ctx, name) {
        Author::NoPerson => weight::at_call(ctx, in_caller).flatten().unwrap_or(Author::NoPerson),
        own => own,
    }
}

/// The changes of this instance since a revision that can end the refusal of a node.
pub(super) fn reasons_since(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    guards: bool,
    since: u64,
) -> Variables {
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, since, 0).into_iter();
    let changed = changed.map(|it| (author(ctx, &it.name), it.name));
    let mut found = reasons(ctx, (node, guards), changed.collect(), firm_changes(ctx, since));
    let refused = Vec::from_iter(found.keys().filter(|it| came_with_reject(ctx.state(), node, it)));
    let refused = BTreeSet::from_iter(refused.into_iter().flat_map(|it| ctx.model.made_of(it)));
    found.retain(|name, _| !refused.contains(&**name));
    found
}

/// The `firm` changes that can end the refusal of a node: what it guards, and what the initiator has changed. If it guards
/// nothing, all of them can.
pub(super) fn reasons(
    ctx: &Ctx<'_>,
    (node, guards): (ElementIndex, bool),
    changed: Vec<(Author, Arc<str>)>,
    mut firm: Variables,
) -> Variables {
    if !guards {
        return firm;
    }
    let (own, mut others): (Vec<_>, Vec<_>) = changed.into_iter().partition(|(author, name)| {
        *author == Author::Initiator
            || ctx.model.made_of(name).iter().any(|it| choices::concerns(ctx, node, it, false))
    });
    others.retain(|it| own.is_empty() || it.0 == Author::OtherPerson);
    let [own, others] = [own, others]
        .map(|names| BTreeSet::from_iter(names.iter().flat_map(|it| ctx.model.made_of(&it.1))));
    firm.retain(|name, _| own.contains(&**name) || !others.contains(&**name));
    firm
}

/// True if the new values of some variables have left a node out. Either a skip or lines would lead to it with the
/// old ones, or nothing that could lead to it reads anything else.
pub(super) fn is_turned_by(ctx: &Ctx<'_>, node: ElementIndex, then: &Variables) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let made = BTreeSet::from_iter(then.keys().flat_map(|it| ctx.model.made_of(it)));
    // Nobody knows the earlier value of a local copy, or of a large variable.
    let is_unknown = |name: &Arc<str>| match then.get(name) {
        Some(value) => is_digest(value),
        None => made.contains(&**name) && !state.variables().contains_key(name),
    };
    let lead_there = |flows: &[FlowIndex]| way::leads_to(definition, flows, node);
    let mut has_only_these = Vec::new();
    for (branch, index) in state.way() {
        let (visit, read) = (&state.branch(branch).path[index], &mut Vec::new());
        let (at, mut calls_beans, mut is_turned) = (visit.element, false, false);
        let skips = rules_of(ctx, at).auto_skip.iter().chain(element::skip_of(ctx, branch, at));
        for skip in skips.filter(|_| ctx.model.is_inside(node, at)) {
            read.extend(ctx.model.read_by(skip));
            calls_beans |= ctx.model.has_bean_call(skip);
            is_turned |= evaluate::value_with(ctx, branch, skip, then) == Ok(Value::Bool(false))
                && evaluate::value(ctx, branch, skip) != Ok(Value::Bool(false));
        }
        if let Some(choice) = choices::choice_of(visit)
            && lead_there(&choices::would_take(ctx, branch, visit, None))
        {
            let old = Variables::from_iter(choice.inputs.clone().into_iter().chain(then.clone()));
            let old = route::choose(ctx, branch, at, &old).ok().flatten();
            read.extend(choices::read_at(ctx, at));
            calls_beans |= ctx.model.lines_call_beans(at);
            is_turned |= old.is_some_and(|mut it| {
                it.flows.retain(|it| !choice.flows.contains(it));
                lead_there(&it.flows)
            });
        }
        let reads_these = read.iter().any(|it| made.contains(&***it));
        if is_turned && reads_these && !calls_beans && !read.iter().copied().any(is_unknown) {
            return true;
        }
        if calls_beans || !read.is_empty() {
            has_only_these.push(!calls_beans && read.iter().all(|it| made.contains(&***it)));
        }
    }
    !has_only_these.is_empty() && has_only_these.into_iter().all(|it| it)
}
