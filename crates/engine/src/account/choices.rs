//! Choices of lines that would come out differently now, and the people whom they have left out.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Expression, FlowIndex, Text, Throw, Trigger};
use expr::Value;

use super::interrupted::{self, left_behind};
use super::{
    Point, calls, can_approve, can_reach, goes_out, has_effect, locals, refusals, rests, reused,
    way,
};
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
        evaluate::value_with(ctx, branch, skip, values).ok() == Some(Value::Bool(true))
    };
    if skips(&Variables::new()) || !skips(&then.collect()) {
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
        let changes = state.account().changes_since(visit.gave);
        let mut submits = changes.filter(|it| it.writer.as_ref().is_some_and(|it| it.is_submit));
        submits.any(|it| it.before.iter().any(|it| it.0 == *name))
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

/// The elements that a choice has left out.
#[derive(Default)]
pub(super) struct LeftOut {
    /// Those on the other way, up to where it meets the way that was taken: at an element that the flow has
    /// passed since, or can't avoid.
    near: Vec<ElementIndex>,
    /// If either way sets variables or throws something, later choices may differ too. Then these are all others
    /// that the flow could have come to, and those whose people or runs are chosen by a variable.
    far: Vec<ElementIndex>,
    /// True if a refusal is among them, or if the other way does not lead to work that is still to go out.
    refuses: bool,
    /// True if only one of the ways computes something that goes into what is guarded behind both.
    pub(super) feeds_guard: bool,
}

impl LeftOut {
    pub(super) fn of(element: ElementIndex) -> Self {
        Self { near: vec![element], ..Self::default() }
    }

    /// An end of a called instance that refuses the request.
    pub(super) fn refusal() -> Self {
        Self { refuses: true, ..Self::default() }
    }

    /// Those inside an element that may have run otherwise, and those who may have caught what it throws.
    pub(super) fn steered(ctx: &Ctx<'_>, visit: &Visit) -> Self {
        let element = visit.element;
        let mut found = Self::of(element);
        if matches!(
            ctx.element(element).kind,
            ElementKind::ThrowEvent(_) | ElementKind::EndEvent(_)
        ) {
            let catches = all(ctx).filter(|it| refusals::catches_thrown(ctx, *it)).map(Point::In);
            found = Self::between(ctx, visit, &[Point::Out(element)], &catches.collect::<Vec<_>>());
        }
        if matches!(ctx.element(element).kind, ElementKind::ComplexGateway { .. }) {
            found.near.extend(left_behind::around(ctx, visit));
        }
        found
    }

    pub(super) fn near(&self) -> &[ElementIndex] {
        &self.near
    }

    pub(super) fn refuses(&self) -> bool {
        self.refuses
    }

    /// Those behind flows that a visit has not taken.
    pub(super) fn by_lines(ctx: &Ctx<'_>, visit: &Visit, flows: &[FlowIndex]) -> Self {
        let target = |flow: &FlowIndex| Point::In(ctx.model.definition().flow(*flow).target);
        let taken = choice_of(visit).into_iter().flat_map(|it| &it.flows).map(target);
        let others: Vec<Point> = flows.iter().map(target).collect();
        Self::between(ctx, visit, &taken.collect::<Vec<_>>(), &others)
    }

    /// Those behind other places than the flow has gone on to from a visit.
    pub(super) fn between(ctx: &Ctx<'_>, visit: &Visit, taken: &[Point], others: &[Point]) -> Self {
        if others.is_empty() {
            return Self::default();
        }
        let definition = ctx.model.definition();
        let later = way::since(definition, ctx.state(), visit);
        // Another token that has only come to an approver answers for nothing on this way.
        let counts = |it: &&&Visit| {
            !way::is_decision(ctx.element(it.element))
                || interrupted::has_approved(ctx, it)
                || !way::are_side_by_side(ctx.state(), visit, it)
        };
        let passed = BTreeSet::from_iter(later.iter().filter(counts).map(|it| it.element));
        let is_met = |element: ElementIndex| {
            element == visit.element
                || passed.contains(&element)
                || taken.iter().all(|it| !can_approve(definition, *it, Some(element)))
        };
        let entered = |found: BTreeSet<Point>| -> BTreeSet<ElementIndex> {
            found.into_iter().filter(|it| matches!(it, Point::In(_))).map(Point::element).collect()
        };
        let is_wall = |at| matches!(at, Point::In(element) if is_met(element));
        let mut near = entered(way::reach_until(definition, others.iter().copied(), is_wall));
        let ahead =
            |from: &[Point], wall| entered(can_reach(definition, from.iter().copied(), wall));
        let [own, other] = [taken, others].map(|from| ahead(from, Some(visit.element)));
        let set_off =
            Vec::from_iter(near.iter().flat_map(|it| set_off_by(ctx, *it)).map(Point::In));
        near.extend(entered(way::reach_until(definition, set_off, is_wall)));
        near.extend(own.difference(&other).flat_map(|it| terminated_by(ctx, *it)));
        if own.difference(&other).any(|it| left_behind::has_thrown(ctx, *it)) {
            near.extend(left_behind::around(ctx, visit));
        }
        let mut far = BTreeSet::new();
        let is_by_hand =
            later.iter().any(|it| !other.contains(&it.element) && has_set_chooser(ctx, it));
        let is_by_file = own.difference(&other).chain(&near).any(|it| has_results(ctx, *it));
        if is_by_hand || is_by_file {
            far = ahead(others, None);
            far.extend(all(ctx).filter(|it| ctx.element(*it).is_event_sub_process()));
            let is_chosen = |it: ElementIndex| {
                passed.contains(&it) && ctx.model.asks_at(it).any(|it| reads_result(ctx, it))
            };
            far.retain(|it| !is_met(*it) || (is_by_file && is_chosen(*it)));
        }
        let is_refusal = |it: &ElementIndex| {
            matches!(&ctx.element(*it).kind, ElementKind::EndEvent(end) if end.rejected)
                || way::fails(definition, *it)
        };
        let is_still_to_go_out = |element: &ElementIndex| {
            has_effect(ctx.element(*element))
                && later.iter().all(|it| it.element != *element || it.left == 0)
        };
        let refuses = near.iter().any(is_refusal)
            || own.difference(&other).any(is_still_to_go_out)
            || far.iter().any(|it| is_refusal(it) && is_chosen_by_result(ctx, *it));
        let apart = own.difference(&other).filter(|it| passed.contains(it)).chain(&near);
        let feeds_guard = is_guarded_result(ctx, apart.copied(), &other);
        let [near, far] = [near, far].map(Vec::from_iter);
        Self { near, far, refuses, feeds_guard }
    }

    /// True if a task on the other way guards what a script or a mapping makes. Any variable may go into that.
    fn guards_result(&self, ctx: &Ctx<'_>) -> bool {
        ctx.model.guards_derived()
            && calls::computed(ctx).iter().any(|name| {
                ctx.model.guarded().contains(name)
                    && self.near.iter().any(|it| concerns(ctx, *it, name, false))
            })
    }

    /// True if a change of a variable concerns people here, or if it is guarded and the other way refuses the
    /// request. `is_by_submit` is None if nobody knows whether the choice would differ. Then only guards count.
    pub(super) fn is_concerned(
        &self,
        ctx: &Ctx<'_>,
        name: &str,
        is_by_submit: Option<bool>,
    ) -> bool {
        let made = calls::made_of(ctx, name);
        let is_guarding = |at: &ElementIndex| made.iter().any(|it| concerns(ctx, *at, it, false));
        self.near.iter().any(|it| concerns(ctx, *it, name, is_by_submit == Some(true)))
            || self.near.iter().chain(&self.far).any(is_guarding)
            || (self.refuses
                && (made.iter().any(|it| is_guarded(ctx, it))
                    || calls::is_guarded_by_callers(ctx, name)))
    }
}

/// True if one of these nodes guards what one of some steps computes, or what is made of that.
fn is_guarded_result(
    ctx: &Ctx<'_>,
    steps: impl Iterator<Item = ElementIndex>,
    nodes: &BTreeSet<ElementIndex>,
) -> bool {
    let results = steps.flat_map(|it| model::results(ctx.element(it)));
    let mut made = results.flat_map(|it| calls::made_of(ctx, it));
    made.any(|name| nodes.iter().any(|it| concerns(ctx, *it, &name, false)))
}

/// The events and handlers that what an element throws may set off.
pub(crate) fn set_off_by(ctx: &Ctx<'_>, thrower: ElementIndex) -> Vec<ElementIndex> {
    let throws = interrupted::throws_of(ctx.element(thrower));
    let catches = |it: &Element, throw: &Throw| {
        let triggers = match &it.kind {
            ElementKind::StartEvent(start) if it.parent.is_some() => start.triggers.as_slice(),
            ElementKind::BoundaryEvent { catch, .. } | ElementKind::CatchEvent(catch) => {
                &catch.triggers
            }
            _ => &[],
        };
        let hears = |trigger: &Trigger| match (throw, trigger) {
            (
                Throw::Signal { name: Text::Literal(one), .. },
                Trigger::Signal { name: Text::Literal(other), .. },
            ) => one == other,
            (Throw::Signal { .. }, Trigger::Signal { .. })
            | (Throw::Escalation { .. }, Trigger::Escalation(_))
            | (Throw::Error { .. }, Trigger::Error(_)) => true,
            _ => false,
        };
        triggers.iter().any(hears)
            || (matches!(throw, Throw::Compensation { .. }) && it.extras().is_for_compensation)
    };
    // An error or an escalation is caught around its thrower.
    let is_near = |it: &Element, throw: &Throw| {
        let scope = match &it.kind {
            ElementKind::BoundaryEvent { host, .. } => Some(*host),
            _ => it.parent.and_then(|it| ctx.element(it).parent),
        };
        matches!(throw, Throw::Signal { .. } | Throw::Compensation { .. })
            || scope.is_none_or(|scope| ctx.model.around(thrower).any(|it| it == scope))
    };
    let is_set_off =
        |it: &Element| throws.iter().any(|throw| catches(it, throw) && is_near(it, throw));
    all(ctx).filter(|it| !throws.is_empty() && is_set_off(ctx.element(*it))).collect()
}

/// The tasks and calls that a terminate end has broken off.
fn terminated_by(ctx: &Ctx<'_>, end: ElementIndex) -> Vec<ElementIndex> {
    let source = ctx.element(end);
    if ctx.state().visits(end) == 0
        || !matches!(&source.kind, ElementKind::EndEvent(it) if it.throws.contains(&Throw::Terminate))
    {
        return Vec::new();
    }
    let visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let open = visits.filter(|it| it.done.is_none() && it.left == 0 && it.element != end);
    let is_work = |it: &ElementIndex| {
        let it = ctx.element(*it);
        it.parent == source.parent
            && matches!(
                it.kind,
                ElementKind::UserTask(_)
                    | ElementKind::CallActivity(_)
                    | ElementKind::SubProcess { .. }
            )
    };
    open.map(|it| it.element).filter(is_work).collect()
}

/// True if an expression reads a variable that is neither a decision nor a field which only people fill in.
fn reads_result(ctx: &Ctx<'_>, expression: &Expression) -> bool {
    let is_result = |name: &Arc<str>| {
        ![DECISION, DECISIONS].contains(&&**name)
            && (ctx.model.field(name).is_none() || calls::computed(ctx).contains(&**name))
    };
    ctx.model.read_by(expression).any(is_result)
}

/// True if such an expression is among the lines that can lead to an element.
fn is_chosen_by_result(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let lines = definition
        .flows
        .iter()
        .filter(|it| it.condition.as_ref().is_some_and(|it| reads_result(ctx, it)));
    let from = lines.map(|it| Point::Out(it.source));
    can_reach(definition, from, None).contains(&Point::In(element))
}

/// True if a person has set a variable at a visit that chooses lines or people.
fn has_set_chooser(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let is_own = |vote: u64| visit.decided.iter().any(|it| it.revision == vote);
    let changes = ctx.state().account().changes_since(0);
    let own = changes.filter(|it| it.writer.as_ref().is_some_and(|it| is_own(it.vote)));
    own.flat_map(|it| &it.before)
        .any(|it| &*it.0 != DECISION && !ctx.model.choosing_by(&it.0).is_empty())
}

/// True for an element that sets variables or throws something, or whose decision is read by its name.
fn has_results(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let it = ctx.element(element);
    computed::gives(it)
        || (matches!(it.kind, ElementKind::UserTask(_)) && ctx.model.reads_by_name(it))
        || goes_out(&it.kind)
        || !it.extras().outputs.is_empty()
        || matches!(&it.kind, ElementKind::ThrowEvent(throws) if !throws.is_empty())
        || matches!(&it.kind, ElementKind::EndEvent(end) if !end.throws.is_empty())
}

pub(crate) fn all(ctx: &Ctx<'_>) -> impl Iterator<Item = ElementIndex> + use<> {
    (0u32..).map(ElementIndex).take(ctx.model.definition().elements.len())
}

/// True for a task that guards something, or a call of a process with such a task.
pub(crate) fn is_guard(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    match ctx.element(element).kind {
        ElementKind::UserTask(_) => !rules_of(ctx, element).guarded.is_empty(),
        _ => calls::has_guards_below(ctx, element),
    }
}

/// The guards to which lines lead with other values, and that the flow has left out. Scripts and exclusive gateways on
/// that way get the same values.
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
    found.retain(|it| is_guard(ctx, *it));
    found
}

/// True if any task of the process, or of one that it calls, guards a variable.
pub(crate) fn is_guarded(ctx: &Ctx<'_>, name: &str) -> bool {
    all(ctx).any(|it| concerns(ctx, it, name, false))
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
