//! Callers and called instances have one account: what one of them guards holds in the others too.
//!
//! Each has its own copy of the variables, so the names are followed through the mappings of the call.

mod as_if;
mod names;
mod results;
mod own_values;
mod withheld;
mod recalculated;
mod unasked;
mod other_people;
mod thresholds;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FieldAccess, Text};

use super::copies::would_outdate_as_item;
use super::words::{EVERY, is_approval};
use super::{Entry, Point, called, can_approve, handed_in, refusals, rests, waivers, way};
use crate::back::{self, rules_of};
use crate::command::{Command, DefinitionRef, Variables};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::compensation::has_own_handler;
use crate::event::DebtKind;
use crate::instance::{Activity, Instance, Visit};
use crate::key::LocalId;
use crate::library::Pick;
use crate::model::Model;
use crate::rejection::Rejection;

use as_if::as_if_handed_back;
pub(super) use as_if::holds_once_handed_back;
pub(crate) use names::{gets_as_it_is, handed, is_shared};
pub(super) use names::{outer_name, renamed};
pub(super) use other_people::have_chosen_people;
pub(crate) use own_values::{in_caller, inputs, outputs};
pub(super) use own_values::{is_approved_by_caller, left_behind_by_callers};
pub(super) use recalculated::recalculated;
use results::is_any_reached;
pub(crate) use results::{
    computed, computes, has_below, has_guards, has_guards_below, has_no_work, has_payment_behind,
    has_rules, is_any_caller, is_named_by_called, is_named_by_callers, is_payment_in, keeps,
    leads_to_payment, made_of, records_work,
};
pub(super) use thresholds::{turns_below, would_ask_others};
pub(super) use unasked::is_guarded_by_callers;
pub(super) use withheld::withheld;

/// The id of the debts for what a caller has approved, or has yet to decide.
pub(crate) const OF_CALLERS: u64 = 0;

/// True if a task or a rule of a called process, or of those that it calls, guards what it gets of a variable.
/// After a new submit it is enough that people decide there.
fn is_guarded_below(
    ctx: &Ctx<'_>,
    (caller, call): (&Model, ElementIndex),
    called: &DefinitionRef,
    (name, is_by_submit): (&str, bool),
    seen: &mut BTreeSet<(Arc<str>, String)>,
) -> bool {
    is_any_guarded(ctx, called, (handed(caller, call, name), is_by_submit), seen)
}

fn is_any_guarded(
    ctx: &Ctx<'_>,
    called: &DefinitionRef,
    (mut names, is_by_submit): (Vec<String>, bool),
    seen: &mut BTreeSet<(Arc<str>, String)>,
) -> bool {
    names.retain(|it| seen.insert((called.key.clone(), it.clone())));
    let Some(model) = (!names.is_empty()).then(|| ctx.library.model(called)).flatten() else {
        return false;
    };
    let names: BTreeSet<String> = names.iter().flat_map(|it| model.made_of(it)).collect();
    if names.iter().any(|it| is_read_by_rule(&model, it)) {
        return true;
    }
    let all = model.definition().indexed();
    all.into_iter().any(|(element, it)| match &it.kind {
        ElementKind::UserTask(task) if task.rules().guarded.is_empty() => {
            is_by_submit && task.names_people()
        }
        ElementKind::UserTask(task) => {
            let rules = task.rules();
            (is_by_submit && rests::names_none(rules))
                || names
                    .iter()
                    .any(|it| rules.guarded.contains(it) || rests::may_guard_all(rules, it))
        }
        ElementKind::CallActivity(_) => newest_called(ctx, &model, element).is_some_and(|next| {
            names.iter().any(|name| {
                is_guarded_below(ctx, (&model, element), &next, (name, is_by_submit), seen)
            })
        }),
        _ => false,
    })
}

fn is_read_by_rule(model: &Model, name: &str) -> bool {
    model.rule_conditions.values().any(|it| it.names().contains(name))
}

/// True if a called instance guards a variable, or has a rule that reads it.
pub(super) fn is_guarded_or_ruled(ctx: &Ctx<'_>, name: &str) -> bool {
    super::choices::is_guarded(ctx, name)
        || ctx.model.made_of(name).iter().any(|it| is_read_by_rule(ctx.model, it))
}

/// The newest version of the process that a call names, or would name now.
fn newest_called(ctx: &Ctx<'_>, model: &Model, call: ElementIndex) -> Option<DefinitionRef> {
    let ElementKind::CallActivity(call) = &model.definition().element(call).kind else {
        return None;
    };
    let key = match &call.called {
        Text::Literal(key) => key.clone(),
        Text::Expression(which) if std::ptr::eq(model, ctx.model) => {
            evaluate::value(ctx, Instance::ROOT_BRANCH, which).ok()?.to_text()
        }
        Text::Expression(_) => return None,
    };
    let version = ctx.library.definition(&key, &Pick::Latest)?;
    Some(DefinitionRef { key: key.as_str().into(), version })
}

/// True if an expression or a guard of a process names a variable, or one of a process that it calls.
pub(super) fn is_named_in(ctx: &Ctx<'_>, name: &str) -> bool {
    is_named_from(ctx, ctx.model, name)
}

/// Likewise, for what one call hands in.
pub(super) fn is_named_below(ctx: &Ctx<'_>, call: ElementIndex, name: &str) -> bool {
    let model = called::process(ctx, call).and_then(|it| ctx.library.model(&it));
    model.is_none_or(|model| {
        handed(ctx.model, call, name).iter().any(|it| is_named_from(ctx, &model, it))
    })
}

/// True if `guarded` names a variable or what is made of it, here or in a called process.
pub(crate) fn is_guarded_by_name(ctx: &Ctx<'_>, name: &str) -> bool {
    is_so_anywhere(ctx, ctx.model, name, |model, name| {
        model.made_of(name).iter().any(|it| model.guarded().contains(it))
    })
}

fn is_named_from(ctx: &Ctx<'_>, model: &Model, name: &str) -> bool {
    is_so_anywhere(ctx, model, name, |model, name| {
        model.used_names().contains(name) || is_read_by_rule(model, name)
    })
}

/// True if something holds for a variable in a process, or for what one that it calls gets of that.
fn is_so_anywhere(
    ctx: &Ctx<'_>,
    model: &Model,
    name: &str,
    is_so: fn(&Model, &str) -> bool,
) -> bool {
    is_any_reached(ctx, model, &name.to_owned(), |model, name, further| {
        let made = model.made_of(name);
        for call in model.indices() {
            if let Some(called) = newest_called(ctx, model, call) {
                let names = made.iter().flat_map(|it| handed(model, call, it));
                further.extend(names.map(|it| (called.clone(), it)));
            }
        }
        is_so(model, name)
    })
}

/// True if the work of an element reaches outside of the family. That of a call does if the called
/// process has such an element, or one of those that it calls.
pub(crate) fn sends(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    sends_such(ctx, element, &|_, _| true)
}

/// Likewise, if no compensation handler can undo that work.
pub(crate) fn sends_for_good(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    sends_such(ctx, element, &|model, it| !has_own_handler(model, it) && !is_handler(model, it))
}

fn is_handler(model: &Model, element: ElementIndex) -> bool {
    model.definition().element(element).extras().is_for_compensation
}

type Such<'s> = &'s dyn Fn(&Model, ElementIndex) -> bool;

fn sends_such(ctx: &Ctx<'_>, element: ElementIndex, counts: Such<'_>) -> bool {
    let source = ctx.element(element);
    if !matches!(source.kind, ElementKind::CallActivity(_)) || !counts(ctx.model, element) {
        return super::has_effect(source) && counts(ctx.model, element);
    }
    let model = called::process(ctx, element).and_then(|it| ctx.library.model(&it));
    model.is_some_and(|it| sends_in(ctx, &it, counts))
}

fn sends_in(ctx: &Ctx<'_>, model: &Model, counts: Such<'_>) -> bool {
    is_any_reached(ctx, model, &(), |model, (), further| {
        model.indices().filter(|it| counts(model, *it)).any(|element| {
            let called = newest_called(ctx, model, element);
            let Some(called) = called.filter(|it| ctx.library.model(it).is_some()) else {
                return super::has_effect(model.definition().element(element));
            };
            further.push((called, ()));
            false
        })
    })
}

/// The process that a call has started, or else would start.
pub(super) fn process_of(ctx: &Ctx<'_>, call: ElementIndex) -> Option<DefinitionRef> {
    called::process(ctx, call).or_else(|| newest_called(ctx, ctx.model, call))
}

/// True if a change of a variable concerns the people of the process that a call starts.
pub(super) fn rests_on(ctx: &Ctx<'_>, call: ElementIndex, name: &str, is_by_submit: bool) -> bool {
    process_of(ctx, call).is_some_and(|called| {
        is_guarded_below(
            ctx,
            (ctx.model, call),
            &called,
            (name, is_by_submit),
            &mut BTreeSet::new(),
        )
    })
}

/// True if another process would guard a variable that a call hands to it.
pub(super) fn would_guard(ctx: &Ctx<'_>, call: ElementIndex, key: &str, name: &str) -> bool {
    handed(ctx.model, call, name).iter().any(|it| process_guards(ctx, key, it))
}

/// True if the newest version of a process guards a variable of its own.
pub(super) fn process_guards(ctx: &Ctx<'_>, key: &str, name: &str) -> bool {
    ctx.library.definition(key, &Pick::Latest).is_some_and(|version| {
        let called = DefinitionRef { key: key.into(), version };
        is_any_guarded(ctx, &called, (vec![name.to_owned()], false), &mut BTreeSet::new())
    })
}

/// True if a call hands a variable back that is made of what its process guards.
pub(super) fn hands_back_guarded(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let (call, source) = (visit.element, ctx.element(visit.element));
    let (ElementKind::CallActivity(rules), Some(called)) =
        (&source.kind, called::process(ctx, call))
    else {
        return false;
    };
    let outputs = rules.outputs.iter().chain(&source.extras().outputs);
    let own = outputs.filter(|it| it.target.first().is_some_and(|it| it == name));
    let read = own.flat_map(|it| ctx.model.read_by_mappings(std::slice::from_ref(it)));
    let is_own = called::takes_all(source, rules)
        && ctx.state().account().was_changed(name, visit.gave, visit.left);
    let names = read.map(ToString::to_string).chain(is_own.then(|| name.to_owned()));
    is_any_guarded(ctx, &called, (names.collect(), false), &mut BTreeSet::new())
}

/// True if a variable counts for a call even while it has no value: it belongs to the request, or a process at any
/// depth awaits it.
pub(super) fn expects(ctx: &Ctx<'_>, call: ElementIndex, name: &str) -> bool {
    let model = process_of(ctx, call).and_then(|it| ctx.library.model(&it));
    let awaits =
        |it: &Model, name: &str| it.heeds_first_value(name) || rests::is_field_of_start(it, name);
    rests::was_offered_before(ctx, call, name)
        || model.is_some_and(|model| {
            handed(ctx.model, call, name).iter().any(|it| is_so_anywhere(ctx, &model, it, awaits))
        })
}

/// True if a called process awaits a variable from outside, or what this one makes of it.
pub(super) fn is_awaited_below(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.has_calls()
        && !computed(ctx).contains(name)
        && is_so_anywhere(ctx, ctx.model, name, Model::heeds_first_value)
}

/// The variables that have other values in this instance than were approved in a caller. The caller
/// asks again when it gets them back. Until then nothing may go out with them.
pub(crate) fn changed_against_callers(ctx: &Ctx<'_>, branch: LocalId) -> Vec<String> {
    if ctx.state().parent().is_none() {
        return Vec::new();
    }
    let mut names = BTreeSet::from_iter(changed_since_start(ctx, branch));
    names.extend(own_values::differing(ctx, branch));
    names.into_iter().collect()
}

/// Those among them that this instance has changed.
fn changed_since_start(ctx: &Ctx<'_>, branch: LocalId) -> Vec<String> {
    let state = ctx.state();
    if !state.account().has_changes() {
        return Vec::new();
    }
    let waived = state.account().waived_at(DebtKind::Value, OF_CALLERS);
    let since = waived.filter(|_| waivers::frees_of_callers(ctx, branch, DebtKind::Value));
    let since = since.unwrap_or(0);
    let mut changed = rests::changed(state, branch, since, 0);
    if since > 0 {
        // A value that is the caller's again needs no waiver.
        let since_start = rests::changed(state, branch, 0, 0);
        changed.retain(|it| since_start.iter().any(|other| other.name == it.name));
    }
    if changed.is_empty() {
        return Vec::new();
    }
    let guarded = guarded_by_callers(ctx, false);
    let is_submitted = |it: &rests::Changed| it.is_submitted(ctx);
    let seen = changed.iter().any(is_submitted).then(|| guarded_by_callers(ctx, true));
    let all = Vec::from_iter(&changed);
    let above = against_further_callers(ctx, &all);
    let against = changed.iter().filter(|it| {
        (guarded.contains(&*it.name) && !own_values::agrees(ctx, branch, &it.name))
            || (is_submitted(it) && seen.iter().any(|all| all.contains(&*it.name)))
            || outdates_caller(ctx, (it, &all), &above)
            || handed_in::is_stale(ctx, it, &all)
            || recalculated::is_written_over(ctx, &it.name)
    });
    against.map(|it| it.name.to_string()).collect()
}

/// The variables of the caller that all changes together would turn against its own callers. To ask that for each
/// change would multiply the work with every level.
fn against_further_callers(ctx: &Ctx<'_>, all: &[&rests::Changed]) -> Vec<String> {
    let read = |caller: &Ctx<'_>, call: &Activity, _: &Variables| {
        let is_refused = refusals::carries_one(caller, call.branch, Point::In(call.element));
        if is_refused { Vec::new() } else { changed_against_callers(caller, call.branch) }
    };
    all.iter().find_map(|it| as_if_handed_back(ctx, (it, all), read)).unwrap_or_default()
}

/// True if a change would outdate a choice on the way to the call, or is among those that count `above` it.
fn outdates_caller(
    ctx: &Ctx<'_>,
    changes: (&rests::Changed, &[&rests::Changed]),
    above: &[String],
) -> bool {
    let outdates = |caller: &Ctx<'_>, call: &Activity, copies: &Variables| {
        let (here, is_copy) =
            (Point::In(call.element), |it: &String| copies.contains_key(it.as_str()));
        let counts = |it: &Entry| {
            it.element != call.element
                && it.names.iter().any(is_copy)
                && can_approve(caller.model.definition(), here, Some(it.element))
                && !refusals::is_free_of(caller, call.branch, here, it.element)
        };
        rests::outdated(caller, Some(call.branch)).iter().any(counts)
            || copies.keys().any(|it| unasked::sets_off_guard(caller, call, it))
            || copies.keys().any(|it| would_outdate_as_item(caller, call.branch, it))
            || rests::outdated_in_replaced_flow(caller).iter().any(counts)
            || waivers::outdated(caller, Some(call.branch)).iter().any(counts)
            || above.iter().any(is_copy)
    };
    holds_once_handed_back(ctx, changes, outdates)
}

/// A node of a caller whose work would stay with the old value, if that caller asked again because of a change.
fn work_left_behind(ctx: &Ctx<'_>, change: &rests::Changed) -> Option<String> {
    let found = as_if_handed_back(ctx, (change, &[]), |caller, call, copies| {
        let mut changed = rests::changed(caller.state(), call.branch, 0, 0);
        changed.retain(|it| copies.contains_key(&it.name));
        let own = back::work_left_behind(caller).map(|it| caller.element(it).id.clone());
        own.or_else(|| changed.iter().find_map(|it| work_left_behind(caller, it)))
    });
    found.flatten()
}

/// Refuses what a person or a move has just changed against a caller, if work can still go out here. For a person, also
/// if it has gone out and can't be undone.
pub(crate) fn check_writes(
    ctx: &Ctx<'_>,
    before: &Instance,
    command: &Command,
) -> Result<(), Rejection> {
    let (state, moved) = (ctx.state(), waivers::sent_with_move(command));
    if !(ctx.is_by_person || moved.is_some())
        || state.parent().is_none()
        || state.changed_since(before.revision()).next().is_none()
    {
        return Ok(());
    }
    let names = changed_against_callers(ctx, Instance::ROOT_BRANCH);
    if names.is_empty() {
        return Ok(());
    }
    let mut changed = rests::changed(state, Instance::ROOT_BRANCH, 0, 0);
    changed.retain(|it| {
        state.changed_at(&it.name) > before.revision()
            && names.iter().any(|name| **name == *it.name)
            && moved.is_none_or(|sent| sent.contains_key(&it.name))
    });
    let mut from: Vec<Point> = waivers::tokens_after_move(ctx).into_iter().map(|it| it.1).collect();
    // If a node here is asked again, the work behind it is ahead again.
    from.extend(rests::outdated(ctx, None).iter().map(|it| Point::In(it.element)));
    let mut ahead = super::can_reach(ctx.model.definition(), from, None).into_iter();
    let out = ahead.find_map(|it| {
        let source = ctx.element(it.element());
        let goes_out = match source.kind {
            ElementKind::CallActivity(_) => moved.is_some() && sends(ctx, it.element()),
            _ => super::has_effect(source),
        };
        goes_out.then(|| source.id.clone())
    });
    let refused = changed.iter().filter_map(|it| {
        let (node, why) = match out.clone() {
            out if moved.is_some() => (out?, "a decision or a result in a calling process rests on it, and only that can ask again; reroute the caller with the new value, or correct it"),
            Some(out) => (out, "a decision or a result in a calling process rests on it, and it would go out here; return to the approver to change it"),
            None => (work_left_behind(ctx, it)?, "a decision or a result in a calling process rests on it, and this work has gone out since, or is a call that has started; return to the approver to change it"),
        };
        Some((node, (it.name.to_string(), why)))
    });
    let (nodes, fields): (Vec<_>, Vec<_>) = refused.unzip();
    nodes.into_iter().next().map_or(Ok(()), |node| Err(Rejection::FieldNotAllowed { node, fields }))
}

/// The variables of a called instance that approvals on the way to its call rest on.
fn guarded_by_callers(ctx: &Ctx<'_>, is_by_submit: bool) -> BTreeSet<String> {
    let Some(parent) = ctx.state().parent() else { return BTreeSet::new() };
    let found = called::inside(ctx, parent.instance, |caller| {
        let call = caller.state().activity(parent.call)?;
        let names = approved_for_call(caller, call, is_by_submit);
        Some(names.iter().flat_map(|name| handed(caller.model, call.element, name)).collect())
    });
    found.flatten().unwrap_or_default()
}

/// The same variables under the names that the caller has for them.
fn approved_for_call(caller: &Ctx<'_>, call: &Activity, is_by_submit: bool) -> BTreeSet<String> {
    let mut names = guarded_by_callers(caller, is_by_submit);
    let counts = |node| !refusals::is_free_of(caller, call.branch, Point::In(call.element), node);
    names.extend(approved_at(caller, Some(call.branch), is_by_submit, &counts));
    // For a payment, those of other branches count too, unless they are about the item of a run.
    let is_of_all =
        |node| caller.model.around(node).all(|it| caller.element(it).extras().repeat.is_none());
    let is_beside = |node| node != call.element && is_of_all(node) && counts(node);
    if call.branch != Instance::ROOT_BRANCH && leads_to_payment(caller, call.element) {
        names.extend(approved_at(caller, None, is_by_submit, &is_beside));
    }
    let wanted = &names | &super::rules::names_read(caller);
    names.extend(super::copies::parted_sources(&wanted, caller, call.branch, call.element));
    super::copies::add_to(&mut names, caller.model, call.element);
    names
}

/// The variables that approvals on the way to a branch guard, also those in callers.
pub(crate) fn approved_in_family(ctx: &Ctx<'_>, branch: LocalId) -> BTreeSet<String> {
    &approved(ctx, Some(branch), false) | &guarded_by_callers(ctx, false)
}

/// The same without the approvals inside an element.
pub(super) fn approved_outside(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> BTreeSet<String> {
    let is_outside = |node| ctx.model.around(node).all(|it| it != element);
    let mut names = approved_at(ctx, Some(branch), false, &is_outside);
    names.extend(guarded_by_callers(ctx, false));
    names.extend(super::copies::parted_sources(&names, ctx, branch, element));
    names
}

/// The variables that a branch sees, the fields of the start that were left empty, and whatever a node guards by name.
fn at_stake(ctx: &Ctx<'_>, branch: LocalId) -> BTreeSet<Arc<str>> {
    let fields = ctx.model.definition().form.iter().filter(|it| !it.later);
    let seen = ctx.state().variables_seen(branch).into_keys();
    let named = ctx.model.guarded().iter().filter(|it| *it != EVERY);
    let own = seen.chain(fields.map(|it| &it.name).chain(named).map(|it| it.as_str().into()));
    own.chain(left_empty_in_calls(ctx)).collect()
}

/// Those that had no value in the last instance of a finished call with guards.
fn left_empty_in_calls(ctx: &Ctx<'_>) -> Vec<Arc<str>> {
    if !ctx.model.has_calls() {
        return Vec::new();
    }
    let empty = |there: &Ctx<'_>| {
        let mut names = at_stake(there, Instance::ROOT_BRANCH);
        names.retain(|it| there.state().variable(Instance::ROOT_BRANCH, it).is_none());
        names
    };
    let calls = called::finished(ctx.state()).into_iter().filter(|it| has_guards_below(ctx, it.0));
    let found = calls.flat_map(|(call, child)| {
        let inner = called::inside(ctx, child, empty).into_iter().flatten();
        inner.filter_map(move |it| outer_name(ctx.model, call, &it).map(Into::into))
    });
    found.collect()
}

/// The variables that approvals guard on the way to a branch, or anywhere. Against a new submit, a node
/// without guards has all that it showed.
pub(super) fn approved(ctx: &Ctx<'_>, to: Option<LocalId>, is_by_submit: bool) -> BTreeSet<String> {
    approved_at(ctx, to, is_by_submit, &|_| true)
}

/// The same, if only some nodes count.
fn approved_at(
    ctx: &Ctx<'_>,
    to: Option<LocalId>,
    is_by_submit: bool,
    counts: &dyn Fn(ElementIndex) -> bool,
) -> BTreeSet<String> {
    let (state, mut names) = (ctx.state(), BTreeSet::new());
    let seen = at_stake(ctx, to.unwrap_or(Instance::ROOT_BRANCH));
    let offered = Vec::from_iter(rests::offered(ctx).into_iter().map(Arc::<str>::from));
    for spot in way::current(ctx.model.definition(), state, to) {
        let visit = spot.visit(state);
        // A call that is made again decides anew.
        if to.is_some_and(|it| rests::is_at(state, it, visit.element)) {
            continue;
        }
        let is_approved = !visit.decided.is_empty()
            && visit.done.as_ref().is_some_and(|it| is_approval(it.decision.as_deref()));
        let guards = |name: &&Arc<str>| {
            if is_approved {
                let rules = rules_of(ctx, visit.element);
                let is_of_others =
                    visit.decided.iter().any(|it| Some(&*it.operator) != state.initiator());
                rests::guards(ctx, visit.element, name)
                    || (is_by_submit
                        && is_of_others
                        && rules.guarded.is_empty()
                        && rules.fields.access(name) != FieldAccess::Hidden)
            } else {
                called::had_approved(ctx, visit, name)
                    || (!visit.called.is_empty()
                        && rests_on(ctx, visit.element, name, is_by_submit))
            }
        };
        let empty = offered.iter().filter(|it| rests::was_offered_before(ctx, visit.element, it));
        let mut guarded = seen.iter().chain(empty).filter(guards).peekable();
        if guarded.peek().is_some() && counts(visit.element) {
            names.extend(guarded.map(ToString::to_string));
        }
    }
    let waived = waivers::resting_on(ctx, to, &seen, is_by_submit).into_iter();
    names.extend(waived.filter(|it| counts(it.1)).map(|it| it.0));
    names
}
