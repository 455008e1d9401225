//! What a caller has made of a variable for its call: calculated fields, mappings, runs and the name of the
//! process. The called instance has only the results, so it can't follow a change of that variable itself.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, Repeat, Text};

use super::recount::Retry;
use super::rests::Changed;
use super::{Entry, Point, called, calls, choices, rests, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::io_mapping;
use crate::event::DebtKind;
use crate::instance::{Activity, Instance, Visit};
use crate::key::LocalId;

/// True if the call would have been another for the new value, in a way that a guard depends on.
pub(super) fn is_stale(ctx: &Ctx<'_>, change: &Changed, all: &[&Changed]) -> bool {
    let parent = ctx.state().parent().and_then(|it| ctx.library.instance(it.instance));
    let Some(parent) = parent else { return false };
    let is_stale = |caller: &Ctx<'_>, open: &Activity, copies: &Variables| {
        let source = caller.element(open.element);
        let ElementKind::CallActivity(call) = &source.kind else { return false };
        let mut old = parent.variables_seen(open.branch);
        old.retain(|name, value| caller.state().variable(open.branch, name) != Some(value));
        if old.is_empty() {
            return false;
        }
        let is_guarded = calls::is_guarded_or_ruled(ctx, &change.name);
        let other = |text: &Text| {
            let Text::Expression(it) = text else { return None };
            other_value(caller, open, it, &old)
        };
        let calls_other_guards = other(&call.called).is_some_and(|key| {
            let would_guard = |name: &str| calls::would_guard(caller, open.element, &key, name);
            is_guarded || copies.keys().any(|it| would_guard(it))
        });
        let has_other_runs = matches!(&source.extras().repeat, Some(Repeat::MultiInstance(runs))
            if is_guarded && runs.collection.iter().chain(&runs.cardinality).any(|it| other(it).is_some()));
        let [then, now] =
            [old, Variables::new()].map(|it| given(caller, (open.branch, open.element), it));
        let counts = |name: &str| {
            (is_guarded || calls::is_guarded_or_ruled(ctx, name)) && calls::is_named_in(ctx, name)
        };
        // A result that can't be computed for the new value counts as different.
        let has_old_result = then.iter().any(|(name, old)| {
            let own = ctx.state().variable(Instance::ROOT_BRANCH, name);
            // What this instance has made of it before the change is just as old.
            let is_older = || {
                now.get(name) != Some(old)
                    && ctx.state().changed_at(name) < ctx.state().changed_at(&change.name)
                    && !ctx.model.made_of(&change.name).contains(&**name)
            };
            (own == Some(old) || own.is_some() && is_older())
                && own != now.get(name)
                && counts(name)
        });
        calls_other_guards || has_other_runs || has_old_result
    };
    let guarded = all.iter().copied().filter(|it| calls::is_guarded_or_ruled(ctx, &it.name));
    calls::holds_once_handed_back(ctx, (change, &Vec::from_iter(guarded)), is_stale)
}

/// The same once the call has ended: the variables that it has handed back with values for which it would have been
/// another. What its file computes is left out, because each call would change that anew.
pub(super) fn handed_back(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let is_entered =
        |_: &Ctx<'_>, name: &str| !calls::computes(ctx, ctx.model, visit.element, name);
    stale_results(ctx, branch, visit, &is_entered)
}

/// The debt for those that its file computes, if a person has written over the result.
pub(super) fn overwritten(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_overwritten = |there: &Ctx<'_>, name: &str| {
        let handed = calls::handed(ctx.model, visit.element, name);
        calls::computes(ctx, ctx.model, visit.element, name)
            && handed.iter().any(|it| was_changed_by_person(there.state(), it))
    };
    let names = stale_results(ctx, spot.branch, visit, &is_overwritten);
    let names = Vec::from_iter(names.iter().map(ToString::to_string));
    let entry = || Entry::new(DebtKind::Value, state, spot, visit.gave);
    (!names.is_empty() && state.account().waived_at(DebtKind::Value, visit.gave).is_none())
        .then(|| Entry { names, retry: Some(Retry::Impossible), ..entry() })
}

fn was_changed_by_person(state: &Instance, name: &str) -> bool {
    let mut changes = state.account().changes_since(0).filter(|it| it.is_by_person());
    changes.any(|it| it.before.iter().any(|it| &*it.0 == name))
}

/// `counts` reads the called instance.
fn stale_results(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    counts: &dyn Fn(&Ctx<'_>, &str) -> bool,
) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let (ElementKind::CallActivity(call), [child]) = (&ctx.element(node).kind, &visit.called[..])
    else {
        return Vec::new();
    };
    let is_stale = |there: &Ctx<'_>, name: &str| {
        let (own, handed) = (there.state(), calls::handed(ctx.model, node, name));
        let is_guarded = handed.iter().any(|it| calls::is_guarded_or_ruled(there, it));
        let now = given(ctx, (branch, node), Variables::new());
        let is_old_result = |it: &String| {
            !own.has_changed_since_start(it)
                && own.variable(Instance::ROOT_BRANCH, it) != now.get(&**it)
                && (is_guarded || calls::is_guarded_or_ruled(there, it))
                && calls::is_named_in(there, it)
                && would_ask_others(there, it, &now)
        };
        let calls_other_guards = || {
            let Text::Expression(which) = &call.called else { return false };
            let key =
                evaluate::value(ctx, branch, which).map(|it| it.to_text()).unwrap_or_default();
            ctx.model.read_by(which).any(|it| &**it == name)
                && *key != *own.definition().key
                && (is_guarded || calls::would_guard(ctx, node, &key, name))
        };
        let has_changed_copy = handed.iter().any(|it| own.has_changed_since_start(it));
        has_changed_copy && (handed.iter().any(is_old_result) || calls_other_guards())
    };
    let mut results = rests::changed(state, branch, visit.gave, 0);
    results.retain(|it| {
        (visit.gave..visit.left).contains(&state.changed_at(&it.name))
            && called::inside(ctx, *child, |there| {
                counts(there, &it.name) && is_stale(there, &it.name)
            }) == Some(true)
    });
    results.into_iter().map(|it| it.name).collect()
}

/// True if an instance that has ended might have asked somebody else, or about something else, with another input.
fn would_ask_others(ctx: &Ctx<'_>, name: &str, inputs: &Variables) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let readers = ctx.model.choosing_by(name);
    let is_left_out =
        |at: &ElementIndex| way::is_decision(ctx.element(*at)) && state.visits(*at) == 0;
    let differs = |spot: Spot| {
        let visit = spot.visit(state);
        let is_gateway = ctx.model.asks_at(visit.element).next().is_none();
        let Some(choice) = visit.decision.as_ref().filter(|_| is_gateway) else { return true };
        let mut values = choice.inputs.clone();
        values.extend(inputs.iter().map(|it| (it.0.clone(), it.1.clone())));
        let flows = choices::would_take(ctx, spot.branch, visit, Some(&values));
        let targets = Vec::from_iter(flows.iter().map(|it| Point::In(definition.flow(*it).target)));
        let refuses = |it: &Point| !way::can_approve(definition, *it, None);
        targets.iter().any(refuses)
            || way::still_to_come(definition, &targets).iter().any(is_left_out)
    };
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    calls::is_guarded_or_ruled(ctx, name)
        || ctx.model.made_of(name).iter().any(|it| it != name)
        || way.into_iter().any(|spot| {
            let at = spot.visit(state).element;
            calls::is_named_by_called(ctx, at, name) || (readers.contains(&at) && differs(spot))
        })
}

/// What an expression gives now, if it gave something else with the old values.
fn other_value(
    caller: &Ctx<'_>,
    open: &Activity,
    expression: &Expression,
    old: &Variables,
) -> Option<String> {
    let with = |more: &Variables| evaluate::value_with(caller, open.branch, expression, more).ok();
    let now = with(&Variables::new());
    (now != with(old)).then(|| now.map(|it| it.to_text()).unwrap_or_default())
}

/// All that a call can hand in, if some variables had these values. If mappings fail, their targets are missing.
pub(super) fn given(
    caller: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    values: Variables,
) -> Variables {
    let source = caller.element(element);
    let ElementKind::CallActivity(call) = &source.kind else { return Variables::new() };
    let mut all = caller.state().variables_seen(branch);
    all.extend(values);
    for mappings in [&source.extras().inputs, &call.own.inputs, &call.inputs] {
        match io_mapping::evaluated_with(caller, branch, mappings, &all) {
            Ok(made) => all.extend(made),
            Err(_) => all.retain(|name, _| {
                mappings.iter().all(|it| it.target.first().is_none_or(|target| **name != **target))
            }),
        }
    }
    all
}
