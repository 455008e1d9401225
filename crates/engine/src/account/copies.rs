//! A sub-process may work on copies of guarded data. Once a copy has changed, there are two values, and the last
//! check lets only the one go out that was approved.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Repeat, Text};
use expr::Value;

use super::{Entry, calls, derived, elsewhere, interrupted, locals, rests, rules, waivers, way};
use crate::back::Spot;
use crate::command::{Command, Variables};
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::fields::calculate;
use crate::event::DebtKind;
use crate::instance::{Change, Holder, Instance, Visit, kept, stands_for};
use crate::key::LocalId;
use crate::model::{self, Model};

/// A local variable: the [`levels`] from its sub-process outward, and its name.
type Local<'a> = (&'a [(Spot, LocalId)], &'a str);

/// What keeps the work of a branch from going out.
pub(super) fn missing_at(ctx: &Ctx<'_>, branch: LocalId, work: ElementIndex) -> Vec<Entry> {
    let mut found = changed_around(ctx, branch, work);
    found.extend(left_inside(ctx, Some(branch), work));
    found
}

/// The open sub-processes around some work whose copies of approved values have changed. A copy under another name
/// may be a working value, so it counts only for a payment or if a person has changed it, and not if a script
/// computes it.
fn changed_around(ctx: &Ctx<'_>, branch: LocalId, work: ElementIndex) -> Vec<Entry> {
    let (state, mut found) = (ctx.state(), Vec::new());
    let levels = levels(ctx, branch);
    let mut changed: Vec<Local<'_>> = Vec::new();
    for (at, (spot, _)) in levels.iter().enumerate() {
        let names = model::locals(ctx.element(spot.visit(state).element));
        changed.extend(names.map(|it| (&levels[at..], it.as_str())));
    }
    changed.retain(|it| matches!(values(state, *it), [first, now] if first != now));
    for (at, &(spot, _)) in levels.iter().enumerate() {
        let visit = spot.visit(state);
        let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
        let is_unapproved = |name: &&String| {
            let own = (&levels[at..], name.as_str());
            if state.changed_at(name) <= waived || !changed.contains(&own) {
                return false;
            }
            let sources = sources(ctx, &levels[at..], name);
            let is_by_person = state.writer_of(name).is_some_and(|it| !it.person.is_empty());
            let counts = sources.contains(name)
                || ((is_by_person || calls::leads_to_payment(ctx, work))
                    && !is_computed_in(ctx, visit.element, name));
            let approved = calls::approved_outside(ctx, spot.branch, visit.element);
            let (place, values) = ((spot.branch, visit.element), values(state, own));
            let is_source = |name: &str| sources.iter().any(|it| it == name);
            counts
                && (sources.iter().any(|it| approved.contains(it))
                    || rules::misses_change(
                        ctx,
                        place,
                        is_source,
                        values.each_ref().map(Option::as_ref),
                    )
                    || would_outdate(ctx, branch, own, &[])
                    || (changed.len() > 1 && would_outdate(ctx, branch, own, &changed)))
        };
        let names = model::locals(ctx.element(visit.element)).filter(is_unapproved);
        let names: Vec<String> = names.cloned().collect();
        if !names.is_empty() {
            found.push(Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) });
        }
    }
    found
}

/// True if something outside of these sub-processes would be outdated once the innermost had mapped a copy back,
/// alone or after other copies.
fn would_outdate(ctx: &Ctx<'_>, work: LocalId, own: Local<'_>, others: &[Local<'_>]) -> bool {
    let (state, (levels, _)) = (ctx.state(), own);
    let mut then = Ctx::new(ctx.model, ctx.library, state, ctx.now, ctx.limits, &Command::Cancel);
    for other in others.iter().rev() {
        map_back(ctx, &mut then, *other);
    }
    let mut names = map_back(ctx, &mut then, own);
    let results = calculate::changed_by(ctx.model, [state, then.state()], &names);
    names.extend(results.keys().map(ToString::to_string));
    let is_of_copy = |it: &String| names.contains(it);
    let is_outside = |node| {
        let holds = |it: &(Spot, LocalId)| it.0.visit(state).element == node;
        let innermost = levels[0].0.visit(state).element;
        !levels.iter().any(holds) && ctx.model.around(node).all(|it| it != innermost)
    };
    let outdated = rests::outdated(&then, Some(work));
    outdated.iter().any(|it| is_outside(it.element) && it.names.iter().any(is_of_copy))
        || calls::changed_against_callers(&then, Instance::ROOT_BRANCH).iter().any(is_of_copy)
}

/// The same for a variable that an open call has changed, if that is the item of a run, at the call or around it.
pub(super) fn would_outdate_as_item(ctx: &Ctx<'_>, call: LocalId, name: &str) -> bool {
    let state = ctx.state();
    let own = Spot { branch: call, index: state.branch(call).path.len() - 1 };
    let levels = Vec::from_iter([(own, call)].into_iter().chain(levels(ctx, call)));
    let has_it = |it: &(Spot, LocalId)| with_items_of_runs(ctx, it.0, &[name.to_owned()]).is_some();
    let run = levels.iter().position(has_it);
    run.is_some_and(|at| would_outdate(ctx, call, (&levels[at..], name), &[]))
}

/// Writes a copy to its sources in `then`, and returns all names that it has on the way.
fn map_back(ctx: &Ctx<'_>, then: &mut Ctx<'_>, (levels, name): Local<'_>) -> Vec<String> {
    let state = ctx.state();
    let Some(value) = state.variable(levels[0].1, name) else { return Vec::new() };
    let mut names = vec![name.to_owned()];
    for (spot, _) in levels {
        let inputs = &ctx.element(spot.visit(state).element).extras().inputs;
        let own = inputs.iter().filter(|it| names.iter().any(|name| it.target == [name.as_str()]));
        let sources = own.flat_map(|it| {
            let read = ctx.model.read_by_mappings(std::slice::from_ref(it));
            read.filter(|source| ctx.model.copies(it, source))
        });
        let mut sources: Variables = sources.map(|it| (it.clone(), value.clone())).collect();
        sources.extend(with_items_of_runs(ctx, *spot, &names));
        then.set_variables_around(spot.branch, &sources);
        names.extend(sources.keys().map(ToString::to_string));
    }
    names
}

/// The list that a run goes over, with the items that its runs have now, if the item is one of these variables.
fn with_items_of_runs(ctx: &Ctx<'_>, run: Spot, names: &[String]) -> Option<(Arc<str>, Value)> {
    let (state, element) = (ctx.state(), run.visit(ctx.state()).element);
    let Some(Repeat::MultiInstance(rules)) = &ctx.element(element).extras().repeat else {
        return None;
    };
    let item = rules.element_variable.as_ref().filter(|it| names.contains(it))?;
    let list = match rules.collection.as_ref()? {
        Text::Literal(name) => name.as_str(),
        Text::Expression(list) => ctx.model.read_by(list).find(|it| ctx.model.is_only(list, it))?,
    };
    let Value::List(items) = state.variable(run.branch, list)? else { return None };
    let runs = &state.region(state.branch(run.branch).region).branches;
    let now = items.iter().enumerate().map(|(at, old)| {
        runs.get(at)
            .and_then(|it| state.branch(*it).locals.get(item.as_str()))
            .unwrap_or(old)
            .clone()
    });
    Some((list.into(), Value::List(Arc::new(now.collect()))))
}

/// The visits of the sub-processes with copies around a branch, from the inside out. Each has the branch that sees
/// its copies: that of the next such visit inside, or else the branch itself.
fn levels(ctx: &Ctx<'_>, branch: LocalId) -> Vec<(Spot, LocalId)> {
    let (state, mut inside) = (ctx.state(), branch);
    let around = state.branches_around(branch).skip(1);
    let with_copies = around.filter(|it| !state.branch(*it).locals.is_empty());
    let spots = with_copies.filter_map(|branch| {
        let spot = Spot { branch, index: state.branch(branch).path.len().checked_sub(1)? };
        is_sub_process(ctx, spot.visit(state).element).then_some(spot)
    });
    spots.map(|spot| (spot, std::mem::replace(&mut inside, spot.branch))).collect()
}

/// The value that a copy began with, and the one that a branch inside its sub-process sees.
fn values(state: &Instance, (levels, name): Local<'_>) -> [Option<Value>; 2] {
    let (spot, inside) = levels[0];
    let (own, value) = (Holder::Branch(spot.branch), |it| state.held_by(it)?.get(name).map(kept));
    let changes = state.account().changes_since(derived::entered_at(state, spot));
    let first = changes.filter(|it| it.holder == own).flat_map(|it| &it.before);
    let first = first.filter(|it| &*it.0 == name).find_map(|it| it.1.as_ref().map(kept));
    [first.or_else(|| value(own)), state.holder_around(inside, name).and_then(value)]
}

/// The variables that a copy is made of, also through the copies of the sub-processes further out.
fn sources(ctx: &Ctx<'_>, levels: &[(Spot, LocalId)], name: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    for (at, (spot, _)) in levels.iter().enumerate() {
        let element = spot.visit(ctx.state()).element;
        let is_wanted = |it: &String| if at == 0 { it == name } else { found.contains(it) };
        let seen = ctx.state().variables_seen(spot.branch).into_keys();
        let more = seen.filter(|it| locals::made_of(ctx.model, element, it).iter().any(is_wanted));
        let more: Vec<String> = more.map(|it| it.to_string()).collect();
        found.extend(more);
    }
    found
}

/// True if a sub-process computes a local variable from a source, on the way in, inside, or on the way out, unless it
/// `is_copied` out.
pub(super) fn builds_on(
    ctx: &Ctx<'_>,
    scope: ElementIndex,
    (local, is_copied): (&str, bool),
    source: &str,
) -> bool {
    let mut inputs = ctx.element(scope).extras().inputs.iter().filter(|it| it.target == [local]);
    is_sub_process(ctx, scope)
        && locals::made_of(ctx.model, scope, source).iter().any(|it| it == local)
        && (!is_copied
            || inputs.any(|it| !ctx.model.copies(it, source))
            || is_computed_in(ctx, scope, local))
}

/// The variables that wanted ones are computed from, if an element or one around it works on a part of them, such as
/// the items of a list whose sum is approved. Nobody can compute the result again for a changed part.
pub(super) fn parted_sources(
    wanted: &BTreeSet<String>,
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> Vec<String> {
    if wanted.is_empty() {
        return Vec::new();
    }
    let is_parted = |name: &str, at: ElementIndex| {
        let mut inputs = calls::inputs(ctx, at);
        locals::item_of(ctx.model, at, name).is_some()
            || inputs.any(|it| {
                let mut read = ctx.model.read_by_mappings(std::slice::from_ref(it));
                read.any(|it| &**it == name) && !ctx.model.copies(it, name)
            })
    };
    let locals = ctx.model.around(element).flat_map(|it| model::locals(ctx.element(it)));
    let locals = Vec::from_iter(locals);
    let seen = ctx.state().variables_seen(branch).into_keys().filter(|name| {
        let is_wanted =
            |it: &str| ctx.model.made_of(it).intersection(wanted).any(|it| !locals.contains(&it));
        ctx.model.around(element).any(|at| is_parted(name, at))
            && with_lists_behind(ctx, branch, name).iter().any(|it| is_wanted(it))
    });
    seen.map(|it| it.to_string()).collect()
}

/// A variable and, if it is a list, the lists that the file has made it of. It may have their items.
pub(super) fn with_lists_behind(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Vec<Arc<str>> {
    let is_list = |it: &str| matches!(ctx.state().variable(branch, it), Some(Value::List(_)));
    if !is_list(name) {
        return vec![name.into()];
    }
    let seen = ctx.state().variables_seen(branch).into_keys();
    seen.filter(|it| is_list(it) && ctx.model.made_of(it).contains(name)).collect()
}

/// True if a script or a table in a sub-process sets a variable.
pub(super) fn is_computed_in(ctx: &Ctx<'_>, scope: ElementIndex, name: &str) -> bool {
    ctx.model.definition().elements.iter().any(|it| {
        rests::is_script(&it.kind)
            && model::results(it).any(|it| it == name)
            && ctx.model.is_inside(it.parent, scope)
    })
}

/// The sub-processes on the way to an element that have ended with a guarded copy which had changed, and which has
/// not come out. If work goes out in there, the copy may have been for that, so only a payment behind it stops.
pub(super) fn left_inside(ctx: &Ctx<'_>, to: Option<LocalId>, at: ElementIndex) -> Vec<Entry> {
    let state = ctx.state();
    if !ctx.model.has_guarded_copies() {
        return Vec::new();
    }
    let spots = way::current(ctx.model.definition(), state, to).into_iter();
    let found = spots.filter_map(|spot| {
        let (visit, element) = (spot.visit(state), spot.visit(state).element);
        let region = visit.region.filter(|it| !state.region(*it).open)?;
        let is_lost = |name: &&String| {
            let Some(holder) = last_changed(state, spot, region, name) else { return false };
            let is_mapped = locals::comes_back(ctx, element, name);
            let mut sources = Vec::from_iter(state.variables_seen(spot.branch).into_keys());
            sources.retain(|it| locals::made_of(ctx.model, element, it).contains(name));
            let has_come_out = is_mapped
                && holder == Holder::Branch(spot.branch)
                && !is_cut_off(ctx, spot)
                && !sources.iter().any(|it| locals::is_overwritten(ctx, element, it));
            !has_come_out
                && locals::is_guarded_in(ctx, element, name)
                && (is_mapped
                    || !elsewhere::may_wait(ctx, element)
                    || calls::leads_to_payment(ctx, at))
                && sources.iter().any(|it| **it == ***name || !is_computed_in(ctx, element, name))
        };
        let names = model::locals(ctx.element(element)).filter(is_lost);
        let names: Vec<String> = names.cloned().collect();
        let is_decided =
            |it: &(LocalId, &Visit)| !it.1.decided.is_empty() || !it.1.called.is_empty();
        (!names.is_empty()
            && is_sub_process(ctx, element)
            && !waivers::covers(ctx, DebtKind::Value, visit.gave)
            && (!is_cut_off(ctx, spot) || state.visits_in(vec![region]).iter().any(is_decided)))
        .then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
    });
    found.collect()
}

/// Where a copy was last changed during a visit of its sub-process. A variable of the scope hides the copy, and the
/// output mappings do not read it.
fn last_changed(state: &Instance, spot: Spot, region: LocalId, name: &str) -> Option<Holder> {
    let left = Some(spot.visit(state).left).filter(|it| *it > 0).unwrap_or(u64::MAX);
    let since = state.account().changes_at(derived::entered_at(state, spot));
    let is_change = |change: &&Change| {
        let mut own = change.before.iter().filter(|it| &*it.0 == name);
        own.any(|it| {
            change.holder == Holder::Region(region)
                || (change.holder == Holder::Branch(spot.branch) && it.1.is_some())
        })
    };
    since.take_while(|it| it.0 < left).map(|it| it.1).filter(is_change).last().map(|it| it.holder)
}

/// True if a boundary event has ended a visit, also one of a sub-process around it.
fn is_cut_off(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let state = ctx.state();
    let outer = |it: &Spot| {
        let region = state.branch(it.branch).region;
        let (branch, index) = (state.region(region).parent?, state.passed_before(region));
        (index < state.branch(branch).path.len()).then_some(Spot { branch, index })
    };
    let has_event = |it: Spot| interrupted::event_behind(ctx, it).is_some();
    has_event(spot)
        || (spot.visit(state).left == 0 && std::iter::successors(Some(spot), outer).any(has_event))
}

/// The copies that have changed since a revision in an ended sub-process around a visit, each with the value of the
/// variable that it was mapped out to.
pub(super) fn changed_and_gone(ctx: &Ctx<'_>, spot: Spot, since: u64) -> Variables {
    let (state, element) = (ctx.state(), spot.visit(ctx.state()).element);
    let is_around = |it: &&Change| {
        state.branches_around(spot.branch).skip(1).any(|own| it.holder == Holder::Branch(own))
    };
    let changed = state.account().changes_since(since).filter(is_around).flat_map(|it| &it.before);
    let gone = changed.filter(|it| computed::was_own(ctx, spot.branch, &it.0));
    let found = gone.filter_map(|(name, before)| {
        let mut outer = locals::handed_on(ctx.model, element, name);
        let now = outer.find_map(|it| state.variable(spot.branch, it))?;
        (!stands_for(before.as_ref()?, now)).then(|| (name.clone(), now.clone()))
    });
    found.collect()
}

/// Adds the copies that the sub-processes around an element make of some variables.
pub(super) fn add_to(names: &mut BTreeSet<String>, model: &Model, element: ElementIndex) {
    for scope in Vec::from_iter(model.around(element).skip(1)).into_iter().rev() {
        let made = Vec::from_iter(names.iter().flat_map(|it| locals::made_of(model, scope, it)));
        names.extend(made);
    }
}

/// True if the people of a visit saw the value that a variable has now, as a copy under the same name in a
/// sub-process that has ended.
pub(super) fn has_come_out(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, name: &str) -> bool {
    let saw = visit.guarded.as_ref().and_then(|it| it.get(name));
    // The input mappings of a task show what they made when it opened.
    let is_shown_old = || {
        let account = ctx.state().account();
        let opened = account.opening(visit.element).map_or(0, |it| it.at);
        locals::is_guarded_as_local(ctx, visit.element, name)
            && visit.decided.iter().any(|it| account.was_changed(name, opened, it.revision))
    };
    saw.is_some()
        && !is_shown_old()
        && computed::was_own(ctx, branch, name)
        && saw == ctx.state().variable(branch, name)
}

fn is_sub_process(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    matches!(ctx.element(element).kind, ElementKind::SubProcess { .. })
}

/// True for an entry of this module, if its copies can be told from their sources by name.
pub(super) fn are_of(ctx: &Ctx<'_>, entry: &Entry) -> bool {
    let is_copy = |name: &String| {
        model::locals(ctx.element(entry.element)).any(|it| it == name)
            && ctx.state().holder_around(entry.spot.branch, name).is_none()
    };
    is_sub_process(ctx, entry.element) && entry.names.iter().all(is_copy)
}
