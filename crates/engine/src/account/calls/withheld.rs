//! Guards of a called process that can't work, because the call has not handed their variable in.
//!
//! The approvers there see nothing or another value, while the caller goes on with its own of the same name. Nobody
//! knows whether the two mean the same, so the request stops.

use std::collections::BTreeSet;

use bpmn::{Element, ElementKind, Mapping};
use expr::Value;

use super::handed;
use crate::account::recount::Retry;
use crate::account::versions::had_other_terms;
use crate::account::words::{EVERY, is_approval};
use crate::account::{Entry, called, choices, rests};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::{Instance, Visit};
use crate::key::LocalId;
use crate::model;

/// A variable that a called instance guards, with its value there.
type Guarded = (String, Option<Value>);

/// The debt of a call for such variables.
pub(in crate::account) fn withheld(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(call) = &source.kind else { return None };
    if call.all_in || had_other_terms(ctx, visit) {
        return None;
    }
    let outputs = [&call.outputs, &call.own.outputs, &source.extras().outputs];
    // The file says how the two belong together, or each run has a value of its own.
    let is_explained = |name: &String| {
        source.extras().repeat.is_some()
            || called::takes_all(source, call)
            || given(source)
                .chain(outputs.into_iter().flat_map(|it| targets(it)))
                .any(|it| it == name)
    };
    let waived_at = state.account().waived_at(DebtKind::Value, visit.gave);
    let mut all = below(ctx, visit);
    all.retain(|(name, there)| {
        value_of(state, spot.branch, name).is_some_and(|own| Some(own) != there.as_ref())
            && (there.is_none() || !is_explained(name))
            && waived_at.is_none_or(|at| state.changed_at(name) > at)
    });
    let names = Vec::from_iter(BTreeSet::from_iter(all.into_iter().map(|it| it.0)));
    let entry = Entry::new(DebtKind::Value, state, spot, visit.gave);
    (!names.is_empty()).then_some(Entry { names, retry: Some(Retry::Impossible), ..entry })
}

/// What the instances of a call guard, and those that they have called.
fn below(ctx: &Ctx<'_>, visit: &Visit) -> Vec<Guarded> {
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(call) = &source.kind else { return Vec::new() };
    let is_bare = !call.all_in && given(source).next().is_none();
    let read = |there: &Ctx<'_>| {
        let mut all = guarded(there, is_bare);
        for (_, inner) in there.state().visits_that_stand() {
            let is_of_other_name = |name: &String| {
                given(there.element(inner.element)).any(|it| it == name)
                    && !handed(there.model, inner.element, name).contains(name)
            };
            let found = below(there, inner).into_iter();
            all.extend(found.filter(|(name, value)| value.is_none() || !is_of_other_name(name)));
        }
        all
    };
    let broken_off = ctx.state().account().broken_off(visit);
    let children = visit.called.iter().copied().chain(broken_off.map(|it| it.child));
    children.filter_map(|child| called::inside(ctx, child, read)).flatten().collect()
}

/// What the approvals of an instance guard, and what its lines may have missed when they left a guard out. A call
/// may leave out some fields of the start, so `*` counts only in a bare one.
fn guarded(ctx: &Ctx<'_>, is_bare: bool) -> Vec<Guarded> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut names = BTreeSet::from_iter(ctx.model.guarded().iter().cloned());
    if names.remove(EVERY) && is_bare {
        names.extend(definition.form.iter().filter(|it| !it.later).map(|it| it.name.clone()));
    }
    let visits = state.visits_that_stand();
    let rests_on = |visit: &Visit, name: &str| {
        let is_approved = visit.done.iter().any(|it| is_approval(it.decision.as_deref()));
        let made = ctx.model.made_of(name);
        (is_approved && rests::guards(ctx, visit.element, name))
            || (visit.decision.is_some()
                && choices::read_at(ctx, visit.element)
                    .any(|read| made.iter().any(|it| **it == **read)))
    };
    names.retain(|name| visits.iter().any(|it| rests_on(it.1, name)) && !called::refuses(ctx));
    let with_value = |name: String| {
        let value = value_of(state, Instance::ROOT_BRANCH, &name).cloned();
        let is_local = definition.elements.iter().flat_map(model::locals).any(|it| *it == name);
        (value.is_some() || !is_local).then_some((name, value))
    };
    names.into_iter().filter_map(with_value).collect()
}

fn value_of<'s>(state: &'s Instance, branch: LocalId, name: &str) -> Option<&'s Value> {
    state.variable(branch, name).filter(|it| **it != Value::Null)
}

/// The names that the mappings of a call hand in.
fn given(source: &Element) -> impl Iterator<Item = &String> {
    let call = if let ElementKind::CallActivity(it) = &source.kind { Some(it) } else { None };
    call.into_iter().flat_map(|call| {
        let locals = model::locals(source).filter(|_| call.all_in || call.own.hands_over);
        targets(&call.inputs).chain(targets(&call.own.inputs)).chain(locals)
    })
}

fn targets(mappings: &[Mapping]) -> impl Iterator<Item = &String> {
    mappings.iter().filter_map(|it| it.target.first())
}
