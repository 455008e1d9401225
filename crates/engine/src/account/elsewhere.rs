//! What the other branches of an instance lack.
//!
//! An instance has one account, so work does not go out in one branch past a refusal or a changed
//! value in another. If other tokens are on their way to settle that, the work waits for them. It is
//! parked without an incident, and goes on by itself. Runs of a repeated activity do not concern each
//! other.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::{Entry, Point, can_approve, can_reach, refusals, rests, still_to_come, tokens, way};
use crate::back::rules_of;
use crate::ctx::{Ctx, Move};
use crate::element::compensation;
use crate::event::{BranchStopped, BranchUnparked};
use crate::instance::{ActivityState, Instance, Measure, Place, Stage};
use crate::key::LocalId;

/// The other tokens, as seen from work that is about to go out.
struct Others {
    tokens: Vec<(LocalId, Point)>,
    /// What lies behind the work. Waiting for any of it would never end. A branch that an event of an
    /// activity has started, such as a reminder, is at that activity.
    behind: BTreeSet<ElementIndex>,
    /// The places that they can come to without that.
    reach: BTreeSet<Point>,
}

impl Others {
    fn of(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Self {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let hosts = state.branches_around(branch).filter_map(|it| state.branch(it).beside);
        let hosts: Vec<Point> = hosts.map(|(host, _)| Point::In(host)).collect();
        let mut behind = still_to_come(definition, &[Point::In(element)]);
        behind.extend(can_reach(definition, hosts, None).into_iter().map(Point::element));
        let mut tokens = tokens(state);
        tokens.retain(|(it, _)| {
            let is_held = matches!(state.branch(*it).at, Place::Activity(id) if waits(state, id));
            *it != branch && !is_held && !state.is_of_another_run(*it, branch)
        });
        let places = tokens.iter().map(|it| it.1);
        let reach = way::reach_until(definition, places, |it| behind.contains(&it.element()));
        Self { tokens, behind, reach }
    }
}

/// The outdated visits in the whole instance that concern a branch.
fn outdated(ctx: &Ctx<'_>, branch: LocalId) -> Vec<Entry> {
    let mut found = rests::outdated_anywhere(ctx);
    found.retain(|it| !ctx.state().is_of_another_run(it.spot.branch, branch));
    found
}

/// True if other tokens may still read a refusal, or are on their way to a node that is asked again.
fn is_being_settled(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut refusals = refusals::standing(ctx, None);
    refusals.retain(|it| !state.is_of_another_run(it.entry.spot.branch, branch));
    let guards = |node: &ElementIndex| {
        !rules_of(ctx, *node).guarded.is_empty()
            || matches!(ctx.element(*node).kind, ElementKind::CallActivity(_))
    };
    let mut nodes: Vec<ElementIndex> = state.account().asked_again().filter(guards).collect();
    nodes.extend(outdated(ctx, branch).iter().map(|it| it.element));
    if (refusals.is_empty() && nodes.is_empty())
        || compensation::is_handler(state, branch)
        || !can_approve(definition, Point::In(element), None)
    {
        return false;
    }
    let others = Others::of(ctx, branch, element);
    nodes.iter().any(|node| others.reach.contains(&Point::In(*node)))
        || refusals.iter().any(|it| it.may_be_read_at(ctx, &others.tokens, Some(&others.reach)))
}

/// The approvals of other values that no token is on its way to renew.
pub(super) fn unsettled(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let mut found = outdated(ctx, branch);
    if !found.is_empty() {
        let Others { behind, reach, .. } = Others::of(ctx, branch, element);
        found.retain(|it| !behind.contains(&it.element) && !reach.contains(&Point::In(it.element)));
    }
    found
}

/// Makes work wait while other tokens settle something. True if it waits.
pub(crate) fn holds_up(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let must_wait = is_being_settled(ctx, branch, element);
    if must_wait {
        let (activity, stage, at) = (ctx.next_id(), Stage::Working, ctx.now);
        ctx.emit(BranchStopped { activity, branch, element, stage, at });
    }
    must_wait
}

/// Lets work go on that has nothing left to wait for. True if there was any.
pub(crate) fn go_on(ctx: &mut Ctx<'_>) -> bool {
    let state = ctx.state();
    // The runs of one job wait for the same.
    let mut seen = BTreeSet::new();
    let free = state.activities().having(Measure::Parked).find(|(id, it)| {
        waits(state, **id)
            && seen.insert((it.element, state.branch(it.branch).region))
            && !is_being_settled(ctx, it.branch, it.element)
    });
    let Some((id, open)) = free else { return false };
    let (activity, branch, element) = (*id, open.branch, open.element);

    ctx.emit(BranchUnparked { activity });
    ctx.push(Move::Work { branch, element });
    true
}

/// True for the activity of work that waits for other branches.
pub(crate) fn waits(state: &Instance, activity: LocalId) -> bool {
    let stopped = ActivityState::Parked { stage: Stage::Working };
    state.activity(activity).is_some_and(|it| it.state == stopped)
        && !state.incidents().values().any(|it| it.activity == Some(activity))
}
