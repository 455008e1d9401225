//! Choices of lines that would come out differently now, and the people whom they have left out.

mod left_out;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Expression, FlowIndex};
use expr::Value;

pub(super) use self::left_out::LeftOut;
pub(crate) use self::left_out::set_off_by;
use super::{calls, locals, rests, reused, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::element;
use crate::event::Automatic;
use crate::flow::route;
use crate::instance::{DECISION, Decision, Visit};
use crate::key::LocalId;
use crate::model;

/// The variables because of which the lines or the skip of a visit would now lead to people whom they left out.
pub(super) fn outdated_by(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let mut names = of_lines(ctx, branch, visit);
    names.extend(of_turned_skip(ctx, branch, visit));
    names
}

/// True for a task that a `skipExpression` has passed.
pub(super) fn is_passed_by_skip(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    ctx.element(visit.element).extras().skip.is_some()
        && visit.done.is_none()
        && visit.left > 0
        && visit.region.is_none()
}

/// The condition that has skipped the visit of a guard.
pub(super) fn skip_at<'a>(ctx: &Ctx<'a>, branch: LocalId, visit: &Visit) -> Option<&'a Expression> {
    let (node, rules) = (visit.element, rules_of(ctx, visit.element));
    let has_opened = || ctx.state().account().opening(node).is_some_and(|it| it.at >= visit.gave);
    match visit.done.as_deref() {
        _ if rules.guarded.is_empty() || visit.left == 0 || visit.region.is_some() => None,
        Some(done) => {
            rules.auto_skip.as_ref().filter(|_| done.automatic == Some(Automatic::Skipped))
        }
        None => element::skip_of(ctx, branch, node).filter(|_| !has_opened()),
    }
}

/// Whatever has turned the skip of a task, that task may guard something else that has changed.
fn of_turned_skip(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let Some(skip) = skip_at(ctx, branch, visit) else { return Vec::new() };
    let changed = rests::changed(state, branch, visit.gave, 0);
    let then = changed.iter().map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null)));
    let skips = |values: &Variables| {
        evaluate::value_with(ctx, branch, skip, values).ok().map(|it| it == Value::Bool(true))
    };
    if skips(&Variables::new()) == Some(true) || skips(&then.collect()) == Some(false) {
        return Vec::new();
    }
    changed.into_iter().map(|it| it.name).filter(|it| rests::guards(ctx, node, it)).collect()
}

/// What the lines of a visit have chosen. If the flow has gone straight back from it, the earlier choice holds.
pub(crate) fn choice_of(visit: &Visit) -> Option<&Decision> {
    let plan = visit.straight_back.as_ref().filter(|_| visit.done.is_some() && visit.left == 0);
    visit.decision.as_ref().or_else(|| plan?.between.first()?.decision.as_ref())
}

/// True if the lines of a visit would now lead to such people.
pub(crate) fn has_outdated_lines(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> bool {
    !of_lines(ctx, branch, visit).is_empty()
}

fn of_lines(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (mut names, seen) = inputs_now(ctx, branch, visit);
    // Java code may have read any variable, and may answer anything now.
    let is_unknown = choice_of(visit).is_some() && ctx.model.lines_call_beans(visit.element);
    if names.is_empty() && !is_unknown {
        return names;
    }
    let state = ctx.state();
    let is_by_submit = |name: &Arc<str>| {
        let mut changes = state.account().changes_since(visit.gave);
        changes.any(|it| {
            it.before.iter().any(|it| it.0 == *name) && rests::is_submitted(ctx, it, name)
        })
    };
    let left_out = LeftOut::by_lines(ctx, visit, &would_take_now(ctx, branch, visit, &seen));
    let for_any = left_out.feeds_guard || left_out.guards_result(ctx);
    names.retain(|name| for_any || left_out.is_concerned(ctx, name, Some(is_by_submit(name))));
    // Whatever has turned the lines, the other way may guard something else that has changed.
    if names.is_empty() && !left_out.near.is_empty() {
        let changed = rests::changed(state, branch, visit.gave.max(visit.left), 0).into_iter();
        names.extend(
            changed.map(|it| it.name).filter(|name| left_out.is_concerned(ctx, name, None)),
        );
    }
    names
}

/// True if the file itself says who decides about the new value of a variable: the lines that led to a visit have
/// chosen again and left it out, lines have read the variable since, and a new request would leave it out too.
/// Decisions and flags count as they were, because lines that spare somebody a second round say nothing about a value.
pub(super) fn is_left_out_now(ctx: &Ctx<'_>, spot: Spot, name: &Arc<str>) -> bool {
    let (state, definition, visit) = (ctx.state(), ctx.model.definition(), spot.visit(ctx.state()));
    let leads_there = |flows: &[FlowIndex]| way::leads_to(definition, flows, visit.element);
    let way = state.way().into_iter().filter(|it| !state.is_of_another_run(it.0, spot.branch));
    let since = way.map(|(branch, index)| Spot { branch, index }.visit(state));
    let choices = since.filter(|it| it.gave > visit.gave);
    let choices =
        Vec::from_iter(choices.filter_map(|it| Some((it.element, it.decision.as_ref()?))));
    let now = |name: &str| state.variable(spot.branch, name).cloned().unwrap_or(Value::Null);
    let has_turned = |first: &Visit| {
        let old = first.decision.as_ref()?;
        let again = &choices[choices.iter().rposition(|it| it.0 == first.element)?..];
        let is_read = again.iter().any(|it| it.1.inputs.contains_key(name));
        if !is_read || !leads_there(&old.flows) || leads_there(&again[0].1.flows) {
            return None;
        }
        // A choice has only the inputs that were set, of the lines that it has tried.
        let mut inputs = Variables::from([DECISION, DECISIONS].map(|it| (it.into(), Value::Null)));
        inputs.extend(old.inputs.clone());
        for it in rests::changed(state, spot.branch, first.gave, 0) {
            let mut results = definition.elements.iter().flat_map(model::results);
            let is_entered = it.is_by_initiator && !results.any(|result| *result == *it.name);
            let then = old.inputs.get(&it.name).or(it.old()).cloned().unwrap_or(Value::Null);
            inputs.insert(it.name.clone(), if is_entered { now(&it.name) } else { then });
        }
        inputs.insert(name.clone(), now(name));
        let at_first = route::choose(ctx, spot.branch, first.element, &inputs).ok()??;
        Some(!leads_there(&at_first.flows))
    };
    let before = || state.branches_around(spot.branch).flat_map(|it| &state.branch(it).path);
    // Lines behind an earlier round of the node do not keep a new request from it. The count of a loop says nothing
    // about a new request.
    let is_round = |it: &&Visit| it.element == visit.element && it.done.is_some();
    let rounds =
        before().filter(is_round).filter(|it| it.gave < visit.gave && !ctx.model.grows(name));
    let first = rounds.map(|it| it.gave).fold(visit.gave, u64::min);
    before().filter(|it| it.gave < first).any(|it| has_turned(it) == Some(true))
}

/// True if the lines now leave out a task or call for a new value of what it has approved.
pub(crate) fn is_outdated_and_left_out(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_left_out = |it: &rests::Changed| {
        let guards = match visit.called.is_empty() {
            true => rests::guards(ctx, visit.element, &it.name),
            false => concerns(ctx, visit.element, &it.name, false),
        };
        guards && is_left_out_now(ctx, spot, &it.name)
    };
    visit.left > 0
        && (visit.done.is_some() || !visit.called.is_empty())
        && rests::may_be_outdated(ctx)
        && rests::changed(state, spot.branch, visit.left, 0).iter().any(is_left_out)
}

/// The tasks that were skipped, or left out like that, since they approved. They are not asked about the new value of what they
/// guard, so their approval says nothing about it either. Nor does one of an earlier round of a loop.
pub(crate) fn lapsed(ctx: &Ctx<'_>, from: Option<LocalId>) -> Vec<ElementIndex> {
    if !rests::may_be_outdated(ctx) {
        return Vec::new();
    }
    let state = ctx.state();
    let has_lapsed = |spot: &Spot| {
        let visit = spot.visit(state);
        visit.called.is_empty()
            && state.decision_at(visit).is_some_and(|word| !crate::is_refusal(word))
            && from.is_none_or(|it| !state.is_of_another_run(spot.branch, it))
            && is_outdated_and_left_out(ctx, *spot)
    };
    let current = way::current(ctx.model.definition(), state, None);
    let is_apart = |it: &Spot| from.is_some_and(|from| state.is_of_another_run(it.branch, from));
    let is_of_earlier_round = |spot: &Spot| {
        let (visit, is_decided) = (spot.visit(state), |it: &&Spot| it.visit(state).done.is_some());
        let mut decided = current.iter().filter(is_decided);
        let Some(done) = visit.done.as_deref().filter(|_| is_apart(spot)) else { return false };
        !done.decision.as_deref().is_some_and(crate::is_refusal)
            && !rests::of_vote(ctx, spot.branch, visit.element, done.revision).is_empty()
            && !decided.any(|it| {
                let other = it.visit(state);
                other.element == visit.element && (!is_apart(it) || other.gave > visit.gave)
            })
    };
    let lapsed = current.iter().filter(|it| {
        has_lapsed(it) || super::skipped::has_lapsed(ctx, **it) || is_of_earlier_round(it)
    });
    lapsed.map(|it| it.visit(state).element).collect()
}

/// The variables that the lines of a visit read and that have changed since, and all that the lines would see now.
pub(super) fn inputs_now(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
) -> (Vec<Arc<str>>, Variables) {
    let (Some(choice), state) = (choice_of(visit), ctx.state()) else { return Default::default() };
    // The local variables of a later node are not what these lines would read.
    let held = |name: &str| state.held_by(state.holder_around(branch, name)?)?.get(name);
    let now = |name: &str| {
        held(name).or_else(|| locals::handed_on(ctx.model, visit.element, name).find_map(held))
    };
    let differs = |name: &&Arc<str>| {
        ![DECISION, DECISIONS].contains(&&***name)
            && state.changed_at(name) > visit.gave.max(visit.left)
            && now(name) != choice.inputs.get(*name)
            && (!ctx.model.stands_for_decisions(name) || is_guarded(ctx, name))
            && !locals::is_of_other_runs(ctx, branch, visit, name)
    };
    let names: Vec<Arc<str>> = read_at(ctx, visit.element).filter(differs).cloned().collect();
    let mut seen = choice.inputs.clone();
    seen.extend(names.iter().map(|it| (it.clone(), now(it).cloned().unwrap_or(Value::Null))));
    (names, seen)
}

/// The variables that the lines of an element read.
pub(crate) fn read_at<'a>(ctx: &Ctx<'a>, at: ElementIndex) -> impl Iterator<Item = &'a Arc<str>> {
    let model = ctx.model;
    let flows = ctx.element(at).outgoing.iter().map(|flow| model.definition().flow(*flow));
    flows.filter_map(|it| it.condition.as_ref()).flat_map(|it| model.read_by(it))
}

/// True unless it is certain that the lines of a visit would choose as they did.
pub(crate) fn would_differ(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> bool {
    let now = route::choose(ctx, branch, visit.element, &inputs_now(ctx, branch, visit).1);
    let taken = visit.decision.as_ref().map(|it| &it.flows);
    ctx.model.lines_call_beans(visit.element)
        || now.ok().flatten().map(|it| it.flows).as_ref() != taken
}

/// The flows that a visit has not taken, and would take with these values. If the values are not known, or
/// no line accepts them, it may take any.
pub(super) fn would_take(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    values: Option<&Variables>,
) -> Vec<FlowIndex> {
    let values = values.filter(|_| !ctx.model.lines_call_beans(visit.element));
    let now = values.and_then(|it| route::choose(ctx, branch, visit.element, it).ok().flatten());
    let mut flows = now.map_or_else(|| ctx.element(visit.element).outgoing.clone(), |it| it.flows);
    flows.retain(|flow| choice_of(visit).is_some_and(|it| !it.flows.contains(flow)));
    flows
}

/// The same with the present values, and with those of its own stage in the place of reused ones.
pub(super) fn would_take_now(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    now: &Variables,
) -> Vec<FlowIndex> {
    let mut flows = would_take(ctx, branch, visit, Some(now));
    let mut earlier = reused::earlier_values(ctx, branch, visit.gave.max(visit.left));
    earlier.retain(|name, _| now.get(name) == ctx.state().variable(branch, name));
    if !earlier.is_empty() {
        let own = Variables::from_iter(now.clone().into_iter().chain(earlier));
        flows.extend(would_take(ctx, branch, visit, Some(&own)));
        flows.sort_unstable();
        flows.dedup();
    }
    flows
}

pub(crate) fn all(ctx: &Ctx<'_>) -> impl Iterator<Item = ElementIndex> + use<> {
    ctx.model.indices()
}

/// True for a task that guards something, or a call of a process with such a task.
pub(crate) fn is_guard(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    match ctx.element(element).kind {
        ElementKind::UserTask(_) => !rules_of(ctx, element).guarded.is_empty(),
        _ => calls::has_guards_below(ctx, element),
    }
}

/// True for a guard, or a task that the file marks as one at which people approve.
pub(crate) fn is_approver(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let it = ctx.element(element);
    is_guard(ctx, element) || (is_asking(it) && !way::is_unmarked(it))
}

/// True for a task at which people do something else than pay.
pub(super) fn is_asking(task: &Element) -> bool {
    matches!(task.kind, ElementKind::UserTask(_)) && !way::pays(task)
}

/// True for such a task, and for a call of a process with one.
pub(super) fn asks_people(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    is_asking(ctx.element(element)) || calls::has_below(ctx, ctx.model, element, is_asking)
}

/// True if people are asked at an element, or a guard is, and a payment follows. Nobody knows whether they approve.
pub(super) fn asks_before_payment(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    (is_guard(ctx, element) || asks_people(ctx, element)) && calls::has_payment_behind(ctx, element)
}

fn approves_payment(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let is_marked = |it: &Element| is_asking(it) && !way::is_unmarked(it);
    (is_approver(ctx, element) || calls::has_below(ctx, ctx.model, element, is_marked))
        && calls::has_payment_behind(ctx, element)
}

/// The guards, and the approvers before a payment, to which lines lead with other values, and that the flow has left
/// out. Scripts and exclusive gateways on that way get the same values.
pub(super) fn guards_for(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    values: &Variables,
) -> Vec<ElementIndex> {
    let chosen = |at, values: &Variables| Some(route::choose(ctx, branch, at, values).ok()??.flows);
    let (mut values, mut seen) = (values.clone(), BTreeSet::new());
    let mut flows = chosen(visit.element, &values).unwrap_or_default();
    flows.retain(|flow| choice_of(visit).is_some_and(|it| !it.flows.contains(flow)));
    while let [flow] = flows[..]
        && let next = ctx.model.definition().flow(flow).target
        && computed::is_plain(ctx.element(next))
        && seen.insert(next)
        && let Ok(results) =
            computed::anew(ctx, branch, next, &values).map_or(Ok(Variables::new()), |it| it.gives)
    {
        values.extend(results);
        let only = || Some(ctx.element(next).outgoing.clone()).filter(|it| it.len() == 1);
        let Some(further) = chosen(next, &values).or_else(only) else { break };
        flows = further;
    }
    let mut found = LeftOut::by_lines(ctx, visit, &flows).near;
    found.retain(|it| is_guard(ctx, *it) || approves_payment(ctx, *it));
    found
}

/// True if any task of the process, or of one that it calls, guards a variable.
pub(crate) fn is_guarded(ctx: &Ctx<'_>, name: &str) -> bool {
    all(ctx).any(|it| concerns(ctx, it, name, false))
}

/// The same if a caller guards what it has handed in under that name.
pub(super) fn is_guarded_here_or_above(ctx: &Ctx<'_>, name: &str) -> bool {
    is_guarded(ctx, name) || calls::is_guarded_by_callers(ctx, name)
}

/// True if a change of a variable concerns the people of an element.
pub(crate) fn concerns(ctx: &Ctx<'_>, at: ElementIndex, name: &str, is_by_submit: bool) -> bool {
    match &ctx.element(at).kind {
        ElementKind::UserTask(task) => {
            rests::guards_source_of(ctx, at, name) || (is_by_submit && task.names_people())
        }
        ElementKind::CallActivity(_) => calls::rests_on(ctx, at, name, is_by_submit),
        ElementKind::SubProcess { .. } => {
            let mut inside = all(ctx).filter(|it| ctx.element(*it).parent == Some(at));
            inside.any(|it| concerns(ctx, it, name, is_by_submit))
                || locals::feeds_guard(ctx, at, name)
        }
        _ => false,
    }
}
