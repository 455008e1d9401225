//! A guard on a local variable also holds for what that is made of: the sources of an input mapping,
//! and the collection of a repeated activity.

use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Expression, Mapping, Repeat, Text};
use expr::Value;

use super::words::is_approval;
use super::{
    Entry, Point, calls, can_reach, choices, copies, derived, elsewhere, rests, rules, waivers, way,
};
use crate::approval::verdict;
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{DebtKind, Event, VariableEvent};
use crate::instance::{DECISION, Holder, Instance, Visit};
use crate::key::LocalId;
use crate::model::{self, Model};
use crate::rejection::Rejection;

const GOES_OUT: &str =
    "it is a copy of guarded data, and would go out here; change that data instead";
const CHOOSES: &str =
    "it is a copy of guarded data, and says who is asked here; change that data instead";
const STAYS_WITH_TASK: &str =
    "it is a copy that stays with this task, so the process would keep the old value";
const WAS_APPROVED: &str = "it is guarded in this sub-process, whose people can't be asked again";
const STAYS_INSIDE: &str = "it is a copy that stays in this sub-process, so the process would keep the old value; map it out";

/// Who holds a variable for the visit that a branch had at a revision. A copy that an activity has under the same
/// name is only for the visits in there, not for those before it, nor for those in a sub-process that has ended.
pub(super) fn holder_on_way(state: &Instance, (branch, at): (LocalId, u64), name: &str) -> Holder {
    let is_for_others = |holder: LocalId| {
        let mut regions =
            state.branches_around(branch).map(|it| state.region(state.branch(it).region));
        match regions.find(|it| it.parent == Some(holder)) {
            Some(region) => !region.open,
            None => match &state.branch(holder).path[..] {
                [.., last] if last.region.is_some() => true,
                [.., before, _] => at <= before.gave.max(before.left),
                _ => false,
            },
        }
    };
    let mut holder = state.holder_of(branch, name);
    while let Some(Holder::Branch(own)) = holder
        && is_for_others(own)
        && let Some(outer) = state.holder_around(own, name)
    {
        holder = Some(outer);
    }
    holder.unwrap_or(Holder::Region(Instance::ROOT_REGION))
}

/// True if an expression of a node reads a local variable that has ended with its run or sub-process. Then nobody
/// can compute it again.
pub(super) fn reads_ended(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    it: &Expression,
) -> bool {
    let inputs = &ctx.element(node).extras().inputs;
    let mut read = ctx.model.read_by(it).chain(ctx.model.read_by_mappings(inputs));
    read.any(|name| {
        let mut drawn = ctx.model.around(node).flat_map(|it| model::locals(ctx.element(it)));
        let is_made = inputs.iter().any(|it| it.target == [&**name]);
        !is_made && drawn.any(|it| **it == **name) && ctx.state().variable(branch, name).is_none()
    })
}

/// True if a variable that a visit has read is a local one of its run, and only other runs have set theirs since.
pub(super) fn is_of_other_runs(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, name: &str) -> bool {
    let state = ctx.state();
    let is_local = state.holder_around(branch, name).is_none();
    let mut repeats =
        ctx.model.around(visit.element).filter_map(|it| ctx.element(it).extras().repeat.as_ref());
    let is_item = |it: &Repeat| matches!(it, Repeat::MultiInstance(it) if it.element_variable.as_deref() == Some(name));
    let is_own = |holder: Holder| {
        state.branches_around(branch).any(|it| match holder {
            Holder::Region(Instance::ROOT_REGION) => is_local,
            Holder::Region(region) => state.branch(it).region == region,
            Holder::Branch(own) => own == it,
        })
    };
    let mut changes = state.account().changes_since(visit.gave.max(visit.left));
    repeats.any(|it| is_local || is_item(it))
        && !changes.any(|it| is_own(it.holder) && it.before.iter().any(|it| &*it.0 == name))
}

/// The variable for the item of a run, if the collection of an element is made of a variable.
pub(super) fn item_of<'m>(
    model: &'m Model,
    element: ElementIndex,
    name: &str,
) -> Option<&'m String> {
    let Some(Repeat::MultiInstance(rules)) = &model.definition().element(element).extras().repeat
    else {
        return None;
    };
    let is_read = match rules.collection.as_ref()? {
        Text::Literal(collection) => collection == name,
        Text::Expression(collection) => model.read_by(collection).any(|it| &**it == name),
    };
    rules.element_variable.as_ref().filter(|_| is_read)
}

/// The local variables of an element that are made of a variable.
pub(super) fn made_of(model: &Model, element: ElementIndex, name: &str) -> Vec<String> {
    let mut found = Vec::from_iter(item_of(model, element, name).cloned());
    for mapping in &model.definition().element(element).extras().inputs {
        let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
        if read.any(|it| &**it == name || found.iter().any(|made| **it == **made)) {
            found.extend(mapping.target.first().cloned());
        }
    }
    found
}

/// A variable, and those that sub-processes map out to it.
pub(super) fn mapped_out_to<'m>(model: &'m Model, name: &'m str) -> Vec<&'m str> {
    let (mut found, mut next) = (vec![name], 0);
    while let Some(&name) = found.get(next) {
        let all = model.definition().elements.iter();
        let scopes = all.filter(|it| matches!(it.kind, ElementKind::SubProcess { .. }));
        let outputs = scopes.flat_map(|it| it.extras().outputs.chunks(1));
        let own = outputs.filter(|it| it[0].target.first().is_some_and(|it| it == name));
        for read in own.flat_map(|it| model.read_by_mappings(it)) {
            if !found.contains(&&**read) {
                found.push(read);
            }
        }
        next += 1;
    }
    found
}

/// The names under which the sub-processes around an element map a variable out as it is, from the inside out.
pub(super) fn handed_on<'m>(
    model: &'m Model,
    element: ElementIndex,
    mut name: &'m str,
) -> impl Iterator<Item = &'m str> {
    model.around(element).skip(1).filter_map(move |scope| {
        let mut outputs = model.definition().element(scope).extras().outputs.iter();
        name = outputs.find(|it| it.target.len() == 1 && model.copies(it, name))?.target.first()?;
        Some(name)
    })
}

/// True if a task guards a local variable of its own that is made of a variable.
pub(super) fn is_guarded_as_local(ctx: &Ctx<'_>, task: ElementIndex, name: &str) -> bool {
    let guarded = &rules_of(ctx, task).guarded;
    !guarded.is_empty() && made_of(ctx.model, task, name).iter().any(|it| guarded.contains(it))
}

/// True if a task in an element guards a variable that the element sees, or what is made of it there.
pub(super) fn is_guarded_in(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    match &ctx.element(element).kind {
        ElementKind::UserTask(_) => rests::guards(ctx, element, name),
        ElementKind::CallActivity(_) => calls::rests_on(ctx, element, name, false),
        ElementKind::SubProcess { .. } => {
            let all = ctx.model.definition().indexed();
            let mut inside = all.filter(|(_, it)| it.parent == Some(element));
            inside.any(|(it, _)| is_guarded_in(ctx, it, name) || feeds_guard(ctx, it, name))
        }
        _ => false,
    }
}

/// True if a variable is guarded at an element beside the flow, or at one that can follow it there.
pub(super) fn is_guarded_behind(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let behind = can_reach(ctx.model.definition(), [Point::In(element)], None);
    let mut behind = behind.into_iter().map(Point::element).filter(|it| !ctx.model.is_main(*it));
    behind.any(|it| is_guarded_in(ctx, it, name) || feeds_guard(ctx, it, name))
}

pub(super) fn feeds_guard(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    made_of(ctx.model, element, name).iter().any(|it| is_guarded_in(ctx, element, it))
}

/// The variables that have changed since a sub-process or a repeated call made guarded local variables of
/// them. A guarded copy that it maps back is no change.
pub(super) fn of_holder(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    waived: u64,
) -> Vec<Arc<str>> {
    let (state, source) = (ctx.state(), ctx.element(visit.element));
    let has_locals = source.extras().repeat.is_some() || !source.extras().inputs.is_empty();
    let is_task = matches!(source.kind, ElementKind::UserTask(_));
    let Some(region) = visit.region.filter(|_| has_locals && !is_task).map(|it| state.region(it))
    else {
        return Vec::new();
    };
    let first = region.branches.first().and_then(|it| state.branch(*it).path.first());
    let began = first.map_or(visit.gave, |it| it.gave.min(visit.gave)).max(waived);
    let ended = if region.open { u64::MAX } else { visit.gave };
    // The guards inside see for themselves what becomes of a copy under the same name.
    let is_source = |name: &str, holder: Holder| {
        let mut others = made_of(ctx.model, visit.element, name).into_iter();
        holder == holder_on_way(state, (branch, began), name)
            || others.any(|it| it != name && is_guarded_in(ctx, visit.element, &it))
    };
    let is_of_others = |name: &str| {
        let mut meanwhile = state.account().changes_at(began + 1).take_while(|it| it.0 < ended);
        meanwhile
            .any(|(_, it)| it.before.iter().any(|it| &*it.0 == name) && is_source(name, it.holder))
            || (visit.left > 0 && state.account().was_changed(name, visit.left, u64::MAX))
            || (!region.open && is_overwritten(ctx, visit.element, name))
    };
    let mut changed = rests::changed(state, branch, began, 0);
    // What it has mapped out may since have been set back.
    if visit.left > 0 {
        changed.extend(rests::changed(state, branch, visit.left.max(waived), 0));
    }
    let changed = changed.into_iter().map(|it| it.name);
    let counts = |name: &str| {
        feeds_guard(ctx, visit.element, name) || steers_to_guard(ctx, visit.element, name)
    };
    changed.filter(|name| is_of_others(name) && counts(name)).collect()
}

/// True if a variable has become local ones of a sub-process, which may lead there to a task that guards something
/// else that is made of it, such as the total of the items.
fn steers_to_guard(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let locals = made_of(ctx.model, element, name);
    let made = Vec::from_iter(locals.iter().flat_map(|it| ctx.model.made_of(it)));
    let mut inside =
        choices::all(ctx).filter(|it| ctx.model.around(*it).skip(1).any(|it| it == element));
    inside.any(|at| choices::read_at(ctx, at).any(|read| made.iter().any(|it| **it == **read)))
        && ctx.model.made_of(name).iter().any(|it| it != name && is_guarded_in(ctx, element, it))
}

/// True if a sub-process maps something else to a variable than a guarded value that was made of it.
pub(super) fn is_overwritten(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let source = ctx.element(element);
    let is_copy = |mapping: &Mapping| {
        let locals = made_of(ctx.model, element, name);
        let mut copies = locals.iter().flat_map(|it| ctx.model.made_of(it));
        ctx.model.read_by_mappings(std::slice::from_ref(mapping)).count() == 1
            && copies.any(|it| ctx.model.copies(mapping, &it) && is_guarded_in(ctx, element, &it))
    };
    matches!(source.kind, ElementKind::SubProcess { .. })
        && source.extras().outputs.iter().any(|it| it.target == [name] && !is_copy(it))
}

/// Refuses what a person has just written to a local copy of guarded data, if the copy and its source would
/// then disagree: the copy can go out although only its source is guarded, or the person approves a value that
/// never leaves their task.
pub(crate) fn check_writes(ctx: &Ctx<'_>, before: &Instance) -> Result<(), Rejection> {
    if !ctx.is_by_person {
        return Ok(());
    }
    for event in ctx.events() {
        let Event::Variable(VariableEvent::LocalsSet(set)) = event else { continue };
        let (branch, Some(old)) = (set.branch, before.branches().get(&set.branch)) else {
            continue;
        };
        let Some(visit) = old.path.last() else { continue };
        let (place, sent) = ((branch, visit.element), set.variables.iter());
        let mut fields = refused(ctx, place, &old.locals, sent.clone());
        let lost = sent.filter(|it| is_approved_in_vain(ctx, before, place, (it.0, it.1)));
        fields.extend(lost.map(|it| (it.0.to_string(), STAYS_WITH_TASK)));
        refuse(ctx, visit.element, fields)?;
    }
    derived::overwritten::check_writes(ctx, before)
}

/// The same for what a listener sends before the work of an element, or an operator with an incident there. Nothing
/// is written yet. A variable of another name may be a working value, unless it is paid or approved, and loses what it
/// has taken over as it was.
pub(crate) fn check_before_work(
    ctx: &Ctx<'_>,
    branch: LocalId,
    sent: &Variables,
) -> Result<(), Rejection> {
    let (state, own) = (ctx.state(), ctx.state().branch(branch));
    let has_not_begun =
        |it: &&Visit| it.done.is_none() && it.region.is_none() && it.called.is_empty();
    let Some(visit) = own.path.last().filter(has_not_begun) else { return Ok(()) };
    let element = visit.element;
    let sent = sent.iter().filter(|(name, new)| {
        let Some(old) = own.locals.get(*name) else { return false };
        let is_source = |it: &str| made_of(ctx.model, element, it).iter().any(|it| **it == ***name);
        let is_used = calls::leads_to_payment(ctx, element) || is_guarded_in(ctx, element, name);
        let is_lost = |source| holds(source, old) || (holds(old, source) && !holds(new, source));
        let seen = state.variables_seen(branch);
        is_source(name) || (is_used && seen.iter().any(|it| is_source(it.0) && is_lost(it.1)))
    });
    let mut fields = refused(ctx, (branch, element), &own.locals, sent.clone());
    // An approver may lower a copy and map it elsewhere. Nobody does that for them.
    let outputs = &ctx.element(element).extras().outputs;
    let hides = |(name, new): &(&Arc<str>, &Value)| {
        own.locals[*name] != **new
            && made_of(ctx.model, element, name).iter().any(|it| **it == ***name)
            && is_guarded_in(ctx, element, name)
            && comes_back(ctx, element, name)
            && outputs.iter().all(|it| it.target != [&***name])
    };
    fields.extend(sent.filter(hides).map(|it| (it.0.to_string(), STAYS_WITH_TASK)));
    refuse(ctx, element, fields)
}

/// Refuses what a listener sends at the end of a sub-process, if that changes a guarded copy which is handed on. For one
/// under the name of its source, the guard is asked again.
pub(crate) fn check_after_work(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    sent: &Variables,
) -> Result<(), Rejection> {
    let copies = &ctx.state().branch(branch).locals;
    let changed = sent.iter().filter(|(name, new)| {
        copies.get(*name).is_some_and(|it| it != *new)
            && matches!(ctx.element(element).kind, ElementKind::SubProcess { .. })
            && made_of(ctx.model, element, name).iter().all(|it| **it != ***name)
            && is_guarded_in(ctx, element, name)
            && comes_back(ctx, element, name)
    });
    refuse(ctx, element, changed.map(|it| (it.0.to_string(), WAS_APPROVED)).collect())
}

fn holds(whole: &Value, part: &Value) -> bool {
    whole == part
        || match whole {
            Value::List(items) => items.iter().any(|it| holds(it, part)),
            Value::Context(entries) => entries.values().any(|it| holds(it, part)),
            _ => false,
        }
}

/// Variables, each with the reason why it may not change.
type Refused = Vec<(String, &'static str)>;

fn refuse(ctx: &Ctx<'_>, element: ElementIndex, fields: Refused) -> Result<(), Rejection> {
    if fields.is_empty() {
        return Ok(());
    }
    Err(Rejection::FieldNotAllowed { node: ctx.element(element).id.clone(), fields })
}

fn refused<'v>(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    old: &Variables,
    sent: impl Iterator<Item = (&'v Arc<str>, &'v Value)>,
) -> Refused {
    let source = ctx.element(element);
    let is_task = matches!(source.kind, ElementKind::UserTask(_));
    let why = |name: &str, old: &Value, new: &Value| {
        let goes_out = if is_task { way::pays(source) } else { elsewhere::may_wait(ctx, element) };
        let is_source = |it: &str| made_of(ctx.model, element, it).iter().any(|it| it == name);
        if goes_out
            && (is_guarded_outside(ctx, branch, element, name)
                || rules::misses_change(ctx, (branch, element), is_source, [Some(old), Some(new)]))
        {
            Some(GOES_OUT)
        } else if is_task {
            let stays = rests::guards(ctx, element, name) && !comes_back(ctx, element, name);
            stays.then_some(STAYS_WITH_TASK)
        } else if chooses_people(ctx, branch, element, (name, [old, new])) {
            Some(CHOOSES)
        } else {
            stays_inside(ctx, branch, element, name).then_some(STAYS_INSIDE)
        }
    };
    let copies = sent.filter(|(name, _)| model::locals(source).any(|it| **it == ***name));
    let found = copies.filter_map(|(name, new)| {
        Some((name.to_string(), why(name, old.get(name).filter(|it| *it != new)?, new)?))
    });
    found.collect()
}

/// True if a person has sent a value to a task with output mappings, and the process has another. Forms send an empty
/// text for no value.
fn is_sent(
    state: &Instance,
    branch: LocalId,
    task: &Element,
    (name, value): (&str, &Value),
) -> bool {
    let around = state.holder_around(branch, name).and_then(|it| state.held_by(it)?.get(name));
    let is_empty = |it: &Value| *it == Value::Null || *it == Value::from("");
    matches!(task.kind, ElementKind::UserTask(_))
        && model::locals(task).all(|it| it != name)
        && ![Some(DECISION), verdict::name(task)].contains(&Some(name))
        && around != Some(value)
        && !(is_empty(value) && around.is_none_or(is_empty))
}

/// True if the votes of an open task have sent something that counts, and that would be lost with the task.
pub(crate) fn loses_what_was_sent(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let own = ctx.state().branch(branch);
    let Some(task) = own.path.last().map(|it| it.element) else { return false };
    own.locals.iter().any(|(name, value)| {
        is_sent(ctx.state(), branch, ctx.element(task), (name, value))
            && (rests::guards(ctx, task, name) || comes_back(ctx, task, name))
    })
}

/// True if a person approves with a new value of what `*` guards, and no output mapping reads it. A task that names
/// the variable is asked again instead.
fn is_approved_in_vain(
    ctx: &Ctx<'_>,
    before: &Instance,
    (branch, task): (LocalId, ElementIndex),
    (name, value): (&str, &Value),
) -> bool {
    let vote = ctx.state().decisions().last().filter(|it| it.revision > before.revision());
    vote.is_some_and(|it| it.element == task && is_approval(it.decision.as_deref()))
        && before.holder_around(branch, name).is_some()
        && is_sent(before, branch, ctx.element(task), (name, value))
        && rules_of(ctx, task).guarded.iter().all(|it| it != name)
        && rests::guards(ctx, task, name)
        && !comes_back(ctx, task, name)
        && model::results(ctx.element(task)).all(|it| it != name)
}

/// True if an element hands on what it has in a local variable.
pub(super) fn comes_back(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let extras = ctx.element(element).extras();
    let collected = match &extras.repeat {
        Some(Repeat::MultiInstance(rules)) => rules.output_element.as_ref(),
        _ => None,
    };
    let collected = collected.into_iter().flat_map(|it| ctx.model.read_by(it));
    ctx.model.read_by_mappings(&extras.outputs).chain(collected).any(|it| &**it == name)
}

/// True for a guarded copy in a sub-process whose source would be used in its place: it is not handed on, and either
/// nothing goes out in there, or the source has the same name.
fn stays_inside(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex, name: &str) -> bool {
    let is_source = |it: &str| made_of(ctx.model, element, it).iter().any(|it| it == name);
    let is_unused = || {
        !elsewhere::may_wait(ctx, element)
            && ctx.state().variables_seen(branch).keys().any(|it| is_source(it))
    };
    is_guarded_in(ctx, element, name)
        && !comes_back(ctx, element, name)
        && (is_source(name) || is_unused())
}

/// True for a copy of guarded data that never leaves its sub-process, and names people in there, or may lead past a
/// guard of that data. They would be chosen for a value that the request does not have.
fn chooses_people(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    (name, values): (&str, [&Value; 2]),
) -> bool {
    if comes_back(ctx, element, name) || is_guarded_in(ctx, element, name) {
        return false;
    }
    let made = ctx.model.made_of(name);
    let is_turned = |it: &Expression| {
        let is_same = match (values, ctx.model.program(it).entries_of(name)) {
            ([Value::Context(old), Value::Context(new)], Some(read)) => {
                read.iter().all(|it| old.get(it.as_str()) == new.get(it.as_str()))
            }
            _ => false,
        };
        let mut read = ctx.model.read_by(it).filter(|it| !is_same || &***it != name);
        read.any(|read| made.iter().any(|it| **it == **read))
    };
    let inside =
        choices::all(ctx).filter(|at| ctx.model.around(*at).skip(1).any(|it| it == element));
    let inside = Vec::from_iter(inside);
    let mut asking = inside.iter().flat_map(|at| ctx.model.asks_at(*at));
    let names_people = asking.any(is_turned);
    let lines = inside.iter().flat_map(|at| &ctx.element(*at).outgoing);
    let steers =
        lines.filter_map(|it| ctx.model.definition().flow(*it).condition.as_ref()).any(is_turned);
    ctx.state().variables_seen(branch).keys().any(|source| {
        made_of(ctx.model, element, source).iter().any(|it| it == name)
            && ((names_people && choices::is_guarded(ctx, source))
                || (steers && is_guarded_in(ctx, element, source)))
    })
}

/// True for a local variable of an element that could go out there unapproved: it is made of what was approved
/// outside, or of what is guarded or goes into a guarded total, while nobody inside guards the copy.
fn is_guarded_outside(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex, name: &str) -> bool {
    let approved = calls::approved_outside(ctx, branch, element);
    let is_unguarded = !is_guarded_in(ctx, element, name);
    let is_source = |it: &str| made_of(ctx.model, element, it).iter().any(|it| it == name);
    let feeds_one_outside = |source: &str| {
        let mut made = ctx.model.made_of(source);
        made.retain(|it| !ctx.model.made_of(name).contains(it));
        let mut outside =
            choices::all(ctx).filter(|at| ctx.model.around(*at).all(|it| it != element));
        outside.any(|at| made.iter().any(|it| choices::concerns(ctx, at, it, false)))
    };
    let is_guarded = |it: &str| {
        approved.contains(it)
            || (is_unguarded && (choices::is_guarded(ctx, it) || feeds_one_outside(it)))
    };
    let sources = ctx.state().variables_seen(branch).into_keys().filter(|it| is_source(it));
    sources.flat_map(|it| copies::with_lists_behind(ctx, branch, &it)).any(|it| is_guarded(&it))
}

/// An approval in a sub-process that has ended, if a local variable which the file does not draw has hidden the
/// guarded one from it.
pub(super) fn approved_inside(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let (saw, done) = visit.guarded.as_ref().zip(visit.done.as_deref())?;
    ctx.element(visit.element).parent?;
    let mut scopes = state.branches_around(spot.branch).map(|it| state.scope_of(it));
    let outside = scopes.find(|it| state.region(*it).open).unwrap_or(Instance::ROOT_REGION);
    let is_drawn = |name: &str| {
        let mut objects = ctx.model.definition().data_objects.iter();
        ctx.model
            .around(visit.element)
            .flat_map(|it| model::locals(ctx.element(it)))
            .any(|it| it == name)
            || objects.any(|it| it.scope.is_some() && it.name == name)
    };
    let was_hidden = |(name, value): &(&Arc<str>, &Value)| {
        state.changed_at(name) < done.revision
            && state.variable_in(outside, name).is_some_and(|it| it != *value)
            && rests::guards(ctx, visit.element, name)
            && !is_drawn(name)
    };
    let names = Vec::from_iter(saw.iter().filter(was_hidden).map(|it| it.0.to_string()));
    (!names.is_empty()
        && is_approval(done.decision.as_deref())
        && !waivers::covers(ctx, DebtKind::Value, visit.gave))
    .then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
}

/// The approvals on the way to work whose variables a local one hides there, which the file does not draw.
pub(super) fn hidden(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let state = ctx.state();
    if ctx.model.guarded().is_empty() || state.scope_of(branch) == Instance::ROOT_REGION {
        return Vec::new();
    }
    let around = ctx.model.around(element);
    let drawn: Vec<&String> = around.flat_map(|it| model::locals(ctx.element(it))).collect();
    let mut seen = state.variables_seen(branch);
    seen.retain(|name, _| &**name != DECISION && !drawn.iter().any(|it| **it == **name));
    let spots = way::current(ctx.model.definition(), state, Some(branch)).into_iter();
    let found = spots.filter_map(|spot| {
        let (visit, scope) = (spot.visit(state), state.scope_of(spot.branch));
        let is_over = visit.left > 0 && (visit.done.is_some() || !visit.called.is_empty());
        let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
        let hides = |(name, value): &(&Arc<str>, &Value)| {
            state.variable_in(scope, name).is_some_and(|it| it != *value)
                && state.changed_at(name) > waived
                && is_guarded_in(ctx, visit.element, name)
        };
        let names = seen.iter().filter(|it| is_over && hides(it)).map(|it| it.0.to_string());
        let names: Vec<String> = names.collect();
        (!names.is_empty())
            .then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
    });
    found.collect()
}
