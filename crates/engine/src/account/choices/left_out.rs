//! Whom a choice has left out, and whether a change concerns them.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Expression, FlowIndex, Text, Throw, Trigger};

use super::{
    all, approves_payment, asks_before_payment, choice_of, concerns, is_guarded,
    is_guarded_here_or_above,
};
use crate::account::interrupted::{self, left_behind};
use crate::account::{Point, calls, can_approve, can_reach, goes_out, has_effect, refusals, way};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Visit};
use crate::model;

/// The elements that a choice has left out.
#[derive(Default)]
pub(in crate::account) struct LeftOut {
    /// Those on the other way, up to where it meets the way that was taken: at an element that the flow has
    /// passed since, or can't avoid.
    pub(super) near: Vec<ElementIndex>,
    /// If either way sets variables or throws something, later choices may differ too. Then these are all others
    /// that the flow could have come to, and those whose people or runs are chosen by a variable.
    far: Vec<ElementIndex>,
    /// Those that lie on only one of the ways, and were passed or left out.
    apart: Vec<ElementIndex>,
    /// True if a refusal is among them, or if the other way does not lead to work that is still to go out.
    refuses: bool,
    /// True if only one of the ways computes something that goes into what is guarded behind both.
    pub(in crate::account) feeds_guard: bool,
}

impl LeftOut {
    pub(in crate::account) fn of(element: ElementIndex) -> Self {
        Self { near: vec![element], ..Self::default() }
    }

    /// An end of a called instance that refuses the request.
    pub(in crate::account) fn refusal() -> Self {
        Self { refuses: true, ..Self::default() }
    }

    /// Those inside an element that may have run otherwise, and those who may have caught what it throws.
    pub(in crate::account) fn steered(ctx: &Ctx<'_>, visit: &Visit) -> Self {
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

    pub(in crate::account) fn near(&self) -> &[ElementIndex] {
        &self.near
    }

    pub(in crate::account) fn refuses(&self) -> bool {
        self.refuses
    }

    /// Those behind flows that a visit has not taken.
    pub(in crate::account) fn by_lines(ctx: &Ctx<'_>, visit: &Visit, flows: &[FlowIndex]) -> Self {
        let target = |flow: &FlowIndex| Point::In(ctx.model.definition().flow(*flow).target);
        let taken = choice_of(visit).into_iter().flat_map(|it| &it.flows).map(target);
        let others: Vec<Point> = flows.iter().map(target).collect();
        Self::between(ctx, visit, &taken.collect::<Vec<_>>(), &others)
    }

    /// Those behind other places than the flow has gone on to from a visit.
    pub(in crate::account) fn between(
        ctx: &Ctx<'_>,
        visit: &Visit,
        taken: &[Point],
        others: &[Point],
    ) -> Self {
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
        let refuses = near.iter().any(is_refusal)
            || own.difference(&other).any(|it| is_still_to_go_out(ctx, *it, taken, &later))
            || far
                .iter()
                .any(|it| is_refusal(it) && is_behind_line(ctx, *it, |it| reads_result(ctx, it)));
        let apart = own.difference(&other).filter(|it| passed.contains(it)).chain(&near);
        let apart = Vec::from_iter(apart.copied());
        let feeds_guard = is_guarded_result(ctx, apart.iter().copied(), &other);
        let [near, far] = [near, far].map(Vec::from_iter);
        Self { near, far, apart, refuses, feeds_guard }
    }

    /// True if a task on the other way guards what a script or a mapping makes. Any variable may go into that.
    pub(super) fn guards_result(&self, ctx: &Ctx<'_>) -> bool {
        ctx.model.guards_derived()
            && calls::computed(ctx).iter().any(|name| {
                ctx.model.guarded().contains(name)
                    && self.near.iter().any(|it| concerns(ctx, *it, name, false))
            })
    }

    pub(in crate::account) fn asks_before_payment(&self, ctx: &Ctx<'_>) -> bool {
        self.chosen(ctx).into_iter().any(|it| asks_before_payment(ctx, it))
    }

    /// True if an approver before a payment is among them at whose node nobody was asked.
    pub(in crate::account) fn spares_approver(&self, ctx: &Ctx<'_>) -> bool {
        let has_asked =
            |it: &Visit| it.left == 0 || !it.decided.is_empty() || !it.called.is_empty();
        let visits = ctx.state().visits_that_stand();
        self.chosen(ctx).into_iter().any(|node| {
            approves_payment(ctx, node)
                && !visits.iter().any(|it| it.1.element == node && has_asked(it.1))
        })
    }

    /// Those on the other way, and those whom a result of either way may choose. A worker on the other way may set any
    /// variable outside the form.
    pub(in crate::account) fn chosen(&self, ctx: &Ctx<'_>) -> Vec<ElementIndex> {
        let results = self.apart.iter().flat_map(|it| model::results(ctx.element(*it)));
        let made = BTreeSet::from_iter(results.flat_map(|it| ctx.model.made_of(it)));
        let has_worker = self.near.iter().any(|it| {
            computed::has_worker(ctx.element(*it))
                || calls::has_below(ctx, ctx.model, *it, computed::has_worker)
        });
        let reads = |it: &Expression| {
            ctx.model.read_by(it).any(|it| made.contains(&**it))
                || (has_worker && reads_result(ctx, it))
        };
        let is_chosen = |at: &&ElementIndex| {
            let mut visits = ctx.state().visits_that_stand().into_iter();
            let has_decided = visits.any(|(_, it)| it.element == **at && !it.decided.is_empty());
            let skip = rules_of(ctx, **at).auto_skip.as_ref().filter(|_| has_decided);
            ctx.model.asks_at(**at).any(|it| Some(it) != skip && reads(it))
                || (!has_decided && is_behind_line(ctx, **at, reads))
        };
        Vec::from_iter(self.near.iter().chain(self.far.iter().filter(is_chosen)).copied())
    }

    /// True if a change of a variable concerns people here, or if it is guarded and the other way refuses the
    /// request, or asks somebody before a payment.
    /// `is_by_submit` is None if nobody knows whether the choice would differ. Then only guards count.
    pub(in crate::account) fn is_concerned(
        &self,
        ctx: &Ctx<'_>,
        name: &str,
        is_by_submit: Option<bool>,
    ) -> bool {
        let made = calls::made_of(ctx, name);
        let is_guarding = |at: &ElementIndex| made.iter().any(|it| concerns(ctx, *at, it, false));
        self.near.iter().any(|it| concerns(ctx, *it, name, is_by_submit == Some(true)))
            || self.near.iter().chain(&self.far).any(is_guarding)
            || (is_by_submit.is_some()
                && self.asks_before_payment(ctx)
                && is_guarded_here_or_above(ctx, name))
            || (self.refuses
                && (made.iter().any(|it| is_guarded(ctx, it))
                    || calls::is_guarded_by_callers(ctx, name)))
    }
}

/// True for work that none of the later visits has done. Earlier work to which only an optional line leads back from these
/// places counts only if it pays.
fn is_still_to_go_out(
    ctx: &Ctx<'_>,
    work: ElementIndex,
    taken: &[Point],
    later: &[&Visit],
) -> bool {
    has_effect(ctx.element(work))
        && later.iter().all(|it| it.element != work || it.left == 0)
        && !calls::has_no_work(ctx, work)
        && (ctx.state().visits(work) == 0
            || calls::leads_to_payment(ctx, work)
            || way::still_to_come(ctx.model.definition(), taken).contains(&work))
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
            || scope.is_none_or(|scope| ctx.model.is_inside(thrower, scope))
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

/// True if a condition that counts is among the lines that can lead to an element.
fn is_behind_line(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    counts: impl Fn(&Expression) -> bool,
) -> bool {
    let definition = ctx.model.definition();
    let lines = definition.flows.iter().filter(|it| it.condition.as_ref().is_some_and(&counts));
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
