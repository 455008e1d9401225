//! A called instance can have another value than its caller has approved without any change: a calculated field,
//! a default, an input mapping or a first write has given it one under the same name.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, Mapping, Repeat};
use expr::Value;

use super::{
    approved, approved_for_call, approved_in_family, handed, is_guarded_by_name, leads_to_payment,
};
use crate::account::{called, pays, rests, waivers};
use crate::ctx::Ctx;
use crate::data::node_form;
use crate::event::DebtKind;
use crate::instance::{Activity, Instance};
use crate::key::LocalId;
use crate::model;

/// The variables that a branch sees with such a value, which nobody here has approved either.
pub(super) fn differing(ctx: &Ctx<'_>, branch: LocalId) -> Vec<String> {
    let at = ctx.state().branch(branch).path.last();
    differing_for(ctx, branch, at.is_some_and(|it| pays(ctx.element(it.element))))
}

/// The same for a payment or for other work, here or in what the branch has called.
fn differing_for(ctx: &Ctx<'_>, branch: LocalId, is_paid: bool) -> Vec<String> {
    let state = ctx.state();
    if waivers::frees_of_callers(ctx, branch, DebtKind::Value) {
        return Vec::new();
    }
    let found = in_caller(ctx, |caller, call| {
        let differs = |name: &String| {
            let own = state.variable(branch, name).filter(|it| **it != Value::Null);
            own.is_some() && own != value_around(caller.state(), call.branch, name)
        };
        let at = state.branch(branch).path.last().map(|it| it.element);
        let mut names = of_form(ctx);
        // Other work may use the name for something else, such as the title of a mail.
        if let Some(at) = at.filter(|_| is_paid) {
            // The instance that a call has started has looked at the mappings of that call.
            let around = ctx.model.around(at).filter(|_| pays(ctx.element(at)));
            let own = around.flat_map(|it| &ctx.element(it).extras().inputs);
            let mappings = own.chain(inputs(caller, call.element));
            names.extend(mappings.filter_map(|it| it.target.first().cloned()));
            let changed = rests::changed(state, branch, 0, 0).into_iter();
            names.extend(changed.filter(|it| !it.was_set()).map(|it| it.name.to_string()));
        }
        names.retain(differs);
        if names.is_empty() {
            return Vec::new();
        }
        let kept = if is_paid { kept_in_calls(ctx, branch, caller, &names) } else { Vec::new() };
        let (there, here) =
            (approved_for_call(caller, call, false), approved(ctx, Some(branch), false));
        let later = rests::changed(caller.state(), call.branch, call.revision, 0);
        names.retain(|name| {
            (there.contains(name) || kept.contains(name))
                && !here.contains(name)
                && (kept.contains(name)
                    || at.is_some_and(|it| is_local_around(ctx, it, name))
                    || !is_setting(caller, call, name))
                && later.iter().all(|it| *it.name != **name)
        });
        // The mapping of a call or of the work itself may turn approved values into what that needs.
        names.retain(|name| match at.filter(|it| is_local_around(ctx, *it, name)) {
            Some(at) => !is_converted(ctx, at, name, &approved_in_family(ctx, branch)),
            None => is_calculated(ctx, name) || !is_converted(caller, call.element, name, &there),
        });
        names.into_iter().collect()
    });
    let mut found: Vec<String> = found.unwrap_or_default();
    if is_paid {
        let above = handed_down(ctx, branch, |caller, call| differing_for(caller, call, true));
        found.extend(above.into_iter().filter(|it| !has_approved_copy(ctx, branch, it)));
    }
    found
}

/// True for a constant of a call whose name its caller does not know, such as the channel of a payment.
fn is_setting(caller: &Ctx<'_>, call: &Activity, name: &str) -> bool {
    let own =
        inputs(caller, call.element).filter(|it| it.target.first().is_some_and(|it| it == name));
    let own = Vec::from_iter(own.cloned());
    !own.is_empty()
        && caller.model.read_by_mappings(&own).next().is_none()
        && value_around(caller.state(), call.branch, name).is_none()
        && caller.model.field(name).is_none()
        && !is_guarded_by_name(caller, name)
}

/// True if a variable that is approved on the way to a branch has the value of another.
fn has_approved_copy(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let has_it =
        |it: &String| ctx.state().variable(branch, it) == ctx.state().variable(branch, name);
    approved(ctx, Some(branch), false).iter().any(has_it)
}

/// True if any caller has approved a value for a variable, or for what it hands in as that.
pub(in crate::account) fn is_approved_by_caller(
    ctx: &Ctx<'_>,
    name: &str,
    value: Option<&Value>,
) -> bool {
    let read = |caller: &Ctx<'_>, call: &Activity| {
        let (state, approved) = (caller.state(), approved(caller, None, false));
        let is_source = |it: &str| {
            it == name || handed(caller.model, call.element, it).iter().any(|it| it == name)
        };
        state.variables_seen(call.branch).into_keys().filter(|it| is_source(it)).any(|it| {
            (approved.contains(&*it) && value_around(state, call.branch, &it) == value)
                || is_approved_by_caller(caller, &it, value)
        })
    };
    in_caller(ctx, read) == Some(true)
}

/// The variables whose copies here are not what a caller has approved beside its call since that opened. A call is
/// not stopped for those of further callers, but its work is.
pub(in crate::account) fn left_behind_by_callers(ctx: &Ctx<'_>, branch: LocalId) -> Vec<String> {
    let at = ctx.state().branch(branch).path.last().map(|it| &ctx.element(it.element).kind);
    left_behind(ctx, branch, !matches!(at, Some(ElementKind::CallActivity(_))))
}

fn left_behind(ctx: &Ctx<'_>, branch: LocalId, is_by_any: bool) -> Vec<String> {
    if waivers::frees_of_callers(ctx, branch, DebtKind::Value) {
        return Vec::new();
    }
    let found = in_caller(ctx, |caller, call| {
        let mut changed = rests::changed(caller.state(), call.branch, call.revision, 0);
        let approved = (!changed.is_empty()).then(|| approved(caller, None, false))?;
        changed.retain(|it| approved.contains(&*it.name));
        let old = changed.iter().flat_map(|it| {
            let names = handed(caller.model, call.element, &it.name).into_iter();
            names.filter(|name| ctx.state().variable(branch, name).is_some_and(|own| it.was(own)))
        });
        Some(Vec::from_iter(old))
    });
    let mut found = found.flatten().unwrap_or_default();
    if is_by_any {
        found.extend(handed_down(ctx, branch, |caller, call| left_behind(caller, call, true)));
    }
    found
}

/// The unchanged copies of the variables that are found in the caller, at the branch of its call.
fn handed_down(
    ctx: &Ctx<'_>,
    branch: LocalId,
    find: impl FnOnce(&Ctx<'_>, LocalId) -> Vec<String>,
) -> Vec<String> {
    let copies = |caller: &Ctx<'_>, call: &Activity| {
        let copies = find(caller, call.branch).into_iter().flat_map(|name| {
            let value = value_around(caller.state(), call.branch, &name);
            let own = handed(caller.model, call.element, &name).into_iter();
            own.filter(move |it| value.is_some() && ctx.state().variable(branch, it) == value)
        });
        Vec::from_iter(copies)
    };
    in_caller(ctx, copies).unwrap_or_default()
}

/// Those of some variables that a caller lacks, because an earlier call has approved another value and kept it. A call
/// that has paid, or that got the variable, was about a request of its own.
fn kept_in_calls(
    ctx: &Ctx<'_>,
    branch: LocalId,
    caller: &Ctx<'_>,
    names: &BTreeSet<String>,
) -> Vec<String> {
    let calls = called::finished(caller.state());
    let is_entered = |there: &Ctx<'_>, name: &str| {
        let changed = rests::changed(there.state(), Instance::ROOT_BRANCH, 0, 0);
        changed.iter().any(|it| *it.name == *name && !it.was_set())
    };
    let is_kept = |name: &&String| {
        let has_other = |there: &Ctx<'_>| {
            let value = there.state().variable(Instance::ROOT_BRANCH, name);
            let mut visits = there.state().visits_that_stand().into_iter();
            value.is_some()
                && is_entered(there, name)
                && !visits.any(|it| leads_to_payment(there, it.1.element))
                && value != ctx.state().variable(branch, name)
                && approved(there, None, false).contains(*name)
        };
        is_entered(ctx, name)
            && caller.state().variable(Instance::ROOT_BRANCH, name).is_none()
            && calls.values().any(|it| called::inside(caller, *it, has_other) == Some(true))
    };
    names.iter().filter(is_kept).cloned().collect()
}

/// True if a variable has the value that the caller has under that name.
pub(super) fn agrees(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let agrees = |caller: &Ctx<'_>, call: &Activity| {
        let own = ctx.state().variable(branch, name);
        own.is_some()
            && own == value_around(caller.state(), call.branch, name)
            && !is_converted(caller, call.element, name, &approved_for_call(caller, call, false))
    };
    in_caller(ctx, agrees) == Some(true)
}

/// Reads the caller of an instance, with its open call.
pub(crate) fn in_caller<T>(
    ctx: &Ctx<'_>,
    read: impl FnOnce(&Ctx<'_>, &Activity) -> T,
) -> Option<T> {
    let parent = ctx.state().parent()?;
    let read = |caller: &Ctx<'_>| Some(read(caller, caller.state().activity(parent.call)?));
    called::inside(ctx, parent.instance, read).flatten()
}

/// A variable without the local ones of the activity that a branch is at.
pub(super) fn value_around<'s>(
    state: &'s Instance,
    branch: LocalId,
    name: &str,
) -> Option<&'s Value> {
    state.held_by(state.holder_around(branch, name)?)?.get(name)
}

/// The variables to which the form gives values.
fn of_form(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let mut defaults = ctx.model.form().defaults.clone();
    node_form::add_defaults(ctx.model, &mut defaults);
    let calculated = ctx.model.definition().form.iter().filter(|it| it.calculate.is_some());
    calculated.map(|it| it.name.clone()).chain(defaults.keys().map(ToString::to_string)).collect()
}

pub(super) fn is_calculated(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.field(name).is_some_and(|it| it.calculate.is_some())
}

fn is_local_around(ctx: &Ctx<'_>, at: ElementIndex, name: &str) -> bool {
    let around = ctx.model.around(at);
    around.flat_map(|it| model::locals(ctx.element(it))).any(|it| it == name)
}

/// The input mappings of an element, with those of its call.
pub(crate) fn inputs<'a>(
    ctx: &Ctx<'a>,
    element: ElementIndex,
) -> impl Iterator<Item = &'a Mapping> {
    inputs_of(ctx.element(element))
}

pub(super) fn inputs_of(source: &Element) -> impl Iterator<Item = &Mapping> {
    let of_call = match &source.kind {
        ElementKind::CallActivity(call) => Some(call.own.inputs.iter().chain(&call.inputs)),
        _ => None,
    };
    source.extras().inputs.iter().chain(of_call.into_iter().flatten())
}

/// The same for its output mappings.
pub(crate) fn outputs<'a>(
    ctx: &Ctx<'a>,
    element: ElementIndex,
) -> impl Iterator<Item = &'a Mapping> {
    outputs_of(ctx.element(element))
}

pub(super) fn outputs_of(source: &Element) -> impl Iterator<Item = &Mapping> {
    let of_call = match &source.kind {
        ElementKind::CallActivity(call) => Some(call.outputs.iter().chain(&call.own.outputs)),
        _ => None,
    };
    of_call.into_iter().flatten().chain(&source.extras().outputs)
}

/// True if a mapping of an element makes a variable of approved values, or if the variable is made of the item of
/// a run at that element or around it.
fn is_converted(ctx: &Ctx<'_>, at: ElementIndex, name: &str, approved: &BTreeSet<String>) -> bool {
    let around = || ctx.model.around(at);
    let items = around().filter_map(|it| match &ctx.element(it).extras().repeat {
        Some(Repeat::MultiInstance(rules)) => rules.element_variable.as_deref(),
        _ => None,
    });
    let items = Vec::from_iter(items);
    let sources = |element| {
        let own = inputs(ctx, element).filter(|it| it.target.first().is_some_and(|it| it == name));
        own.flat_map(|it| ctx.model.read_by_mappings(std::slice::from_ref(it)))
    };
    let is_approved = |read: &str| approved.iter().any(|it| ctx.model.made_of(it).contains(read));
    items.contains(&name)
        || around().flat_map(sources).any(|it| items.contains(&&**it))
        || sources(at).any(|it| is_approved(it))
}
