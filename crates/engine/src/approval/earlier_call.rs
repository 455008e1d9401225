//! A call that is made again starts another instance. That owes what people had asked for in the earlier ones.

pub(crate) mod other_calls;
mod same_item;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, Resubmit};
use expr::Value;

use crate::account::{by_people, called, calls, choices, objections, rests};
use crate::back;
use crate::ctx::Ctx;
use crate::event::{InsertedStep, StepInserted};
use crate::instance::{
    Activity, AddedApprover, DECISION, Doer, EffectRecord, Instance, OUTCOME_VARIABLES, Transition,
};
use crate::key::{Key, LocalId};

/// The instances of the undone visits right before this call, newest first.
#[derive(Default)]
struct Earlier {
    instances: Vec<Key>,
    /// Those of them that have begun since the last new submit, or for the same request.
    of_request: Vec<Key>,
    /// The instances of all visits since the initiator last brought another request, undone or not.
    since_initiator: Vec<Key>,
    /// Those of all visits for the present request.
    unchanged: Vec<Key>,
    /// That of the last visit which stands, as when a line has led back to the call.
    passed: Option<Key>,
    /// True if the caller has gone back by itself. That is no new round.
    is_same_round: bool,
    /// True if a return in the caller was to come straight back, and the call is made again instead.
    was_promised: bool,
    /// True if a retract in the caller has ended the last of them.
    is_retracted: bool,
}

/// The visit of a call activity.
#[derive(Clone, Copy)]
struct Call {
    element: ElementIndex,
    branch: LocalId,
    visit: u32,
}

impl From<&Activity> for Call {
    fn from(open: &Activity) -> Self {
        Self { element: open.element, branch: open.branch, visit: open.visit }
    }
}

/// Reads the caller of an instance, with its call. That may be over, because a payment further on still asks what
/// happened there. An undone call has no caller any more.
fn at_call<T>(ctx: &Ctx<'_>, read: impl FnOnce(&Ctx<'_>, Call) -> Option<T>) -> Option<T> {
    let (parent, own) = (ctx.state().parent()?, ctx.state().key());
    called::inside(ctx, parent.instance, |caller| {
        let state = caller.state();
        let finished = || {
            let mut all = state.way().into_iter().map(|(it, at)| (it, &state.branch(it).path[at]));
            let (branch, visit) = all.find(|(_, it)| {
                it.called.last() == Some(&own)
                    || state.account().broken_off(it).is_some_and(|it| it.child == own)
            })?;
            Some(Call { element: visit.element, branch, visit: visit.number })
        };
        let may_have_earlier = may_have_come_round(caller) || state.parent().is_some();
        let open = state.activity(parent.call).map(Call::from);
        read(caller, open.or_else(|| may_have_earlier.then(finished)?)?)
    })?
}

/// False if an instance can't have made any call again for the same item.
pub(crate) fn may_have_come_round(ctx: &Ctx<'_>) -> bool {
    let has_runs = |it| ctx.element(it).extras().repeat.is_some();
    let is_again = |call| ctx.state().visits(call) > 1 && !ctx.model.around(call).any(has_runs);
    !is_first_walk(ctx.state()) || ctx.state().account().calls().any(is_again)
}

impl Earlier {
    fn of(ctx: &Ctx<'_>) -> Option<Self> {
        at_call(ctx, |caller, call| {
            Self::of_call(caller, call, runs_around(caller, call.branch))
                .or_else(|| Self::of_callers(caller, call))
        })
    }

    /// The same for each earlier run that had the item of this one, wherever that was in its list.
    fn of_item(ctx: &Ctx<'_>) -> Vec<Self> {
        let read = |caller: &Ctx<'_>| {
            let call = caller.state().activity(ctx.state().parent()?.call)?;
            let of = |(runs, children): (_, Vec<Key>)| {
                let mut earlier = Self::of_call(caller, call.into(), runs)?;
                earlier.instances.retain(|it| children.contains(it));
                earlier.since_initiator.retain(|it| children.contains(it));
                Some(earlier)
            };
            Some(same_item::calls(caller, call)?.into_iter().filter_map(of).collect())
        };
        let moved = ctx.state().parent().and_then(|it| called::inside(ctx, it.instance, read)?);
        moved.unwrap_or_else(|| Vec::from_iter(Self::of(ctx)))
    }

    /// The caller may itself have begun anew. Then its earlier instances have made the call.
    fn of_callers(caller: &Ctx<'_>, call: Call) -> Option<Self> {
        let earlier = Self::of(caller)?;
        let runs = runs_around(caller, call.branch);
        let child = |there: &Ctx<'_>| {
            let node = same_node(caller, call.element, there)?;
            calls_in(there, node, &runs, there.state().visits(node)).find_map(|it| it.1)
        };
        let child = |it: Key| called::inside(caller, it, child)?;
        let [instances, of_request, mut since_initiator, unchanged] =
            [earlier.instances, earlier.of_request, earlier.since_initiator, earlier.unchanged]
                .map(|all| Vec::from_iter(all.into_iter().filter_map(child)));
        since_initiator.retain(|_| with_initiator_at(caller.state()) == 0);
        Some(Self {
            instances,
            of_request,
            since_initiator,
            unchanged,
            passed: earlier.passed.and_then(child),
            ..earlier
        })
    }

    /// None if this run of the caller makes the call for the first time.
    fn of_call(caller: &Ctx<'_>, call: Call, runs: Vec<usize>) -> Option<Self> {
        let state = caller.state();
        if !runs.is_empty() && is_first_walk(state) {
            return None;
        }
        let mut visits = calls_in(caller, call.element, &runs, call.visit - 1).peekable();
        let last = state.effects().get((call.element, visits.peek()?.0)).map(|it| &it.work);
        let is_retracted = matches!(last, Some(Doer::Call(id, _)) if state.was_retracted(*id));
        let standing = state.visits_that_stand();
        let is_undone = |(number, _): &(u32, _)| {
            standing.iter().all(|(_, it)| (it.element, it.number) != (call.element, *number))
        };
        let undone = Vec::from_iter(std::iter::from_fn(|| visits.next_if(is_undone)));
        let read_at =
            |(number, _): &(u32, _)| Some(state.effects().get((call.element, *number))?.read_at);
        let is_same = |at| objections::is_same_request(caller, call.branch, call.element, at);
        let is_of_request = |it: &&(u32, _)| {
            read_at(it).is_some_and(|at| at >= state.account().submitted_at() || is_same(at))
        };
        let is_since_initiator = |it: &(u32, _)| {
            read_at(it).is_some_and(|at| objections::outlasts_initiator(caller, call.element, at))
        };
        let all = || calls_in(caller, call.element, &runs, call.visit - 1);
        let was_promised = undone.first().and_then(read_at).is_some_and(|at| {
            super::added_before::was_to_come_straight_back(caller, call.branch, call.element, at)
        });
        let is_same_round = super::added_before::is_done_again(caller, call.element);
        Some(Self {
            instances: undone.iter().filter_map(|it| it.1).collect(),
            of_request: undone.iter().filter(is_of_request).filter_map(|it| it.1).collect(),
            since_initiator: all().take_while(is_since_initiator).filter_map(|it| it.1).collect(),
            unchanged: all()
                .take_while(|it| read_at(it).is_some_and(is_same))
                .filter_map(|it| it.1)
                .collect(),
            passed: visits.next().and_then(|it| it.1),
            is_same_round,
            was_promised,
            is_retracted,
        })
    }

    /// Reads those of the same round, each at its node with the id of one here.
    fn at<T>(
        ctx: &Ctx<'_>,
        node: ElementIndex,
        read: impl Fn(&Ctx<'_>, ElementIndex) -> Option<T>,
    ) -> Vec<T> {
        let earlier = Self::of(ctx).filter(|it| it.is_same_round).unwrap_or_default();
        let read = |there: &Ctx<'_>| read(there, same_node(ctx, node, there)?);
        earlier.instances.iter().filter_map(|it| called::inside(ctx, *it, read)?).collect()
    }
}

/// The revision of the last new submit, or of the last task that the initiator has done.
pub(crate) fn with_initiator_at(state: &Instance) -> u64 {
    let hers = state.decisions().iter().rfind(|it| state.initiator() == Some(&it.operator));
    state.account().submitted_at().max(hers.map_or(0, |it| it.revision))
}

/// True if nothing was undone or refused, so that no run owes anything of an earlier one.
fn is_first_walk(state: &Instance) -> bool {
    state.account().cut_at() == 0 && !state.account().may_have_refusal()
}

/// Which run a branch is in, for each repeated activity around it.
fn runs_around(ctx: &Ctx<'_>, branch: LocalId) -> Vec<usize> {
    places_around(ctx, branch).map(|it| it.1).collect()
}

/// The same with the branch of each run.
fn places_around(ctx: &Ctx<'_>, branch: LocalId) -> impl Iterator<Item = (LocalId, usize)> {
    let state = ctx.state();
    let place = |branch: LocalId| {
        let region = state.region(state.branch(branch).region);
        region.activity.and(ctx.element(region.element?).extras().repeat.as_ref())?;
        Some((branch, region.branches.binary_search(&branch).ok()?))
    };
    state.branches_around(branch).filter_map(place)
}

/// The visits of a call in these runs, from the last one down, each with the instance that it has started.
fn calls_in(
    caller: &Ctx<'_>,
    call: ElementIndex,
    runs: &[usize],
    last: u32,
) -> impl Iterator<Item = (u32, Option<Key>)> {
    (1..=last).rev().filter_map(move |number| match caller.state().effects().get((call, number)) {
        Some(EffectRecord { work: Doer::Call(_, children), branch, .. }) => {
            (runs_around(caller, *branch) == runs).then(|| (number, children.last().copied()))
        }
        _ => runs.is_empty().then_some((number, None)),
    })
}

/// A node in another instance of the same process, which may have another version.
pub(crate) fn same_node(from: &Ctx<'_>, node: ElementIndex, to: &Ctx<'_>) -> Option<ElementIndex> {
    let is_same = from.state().definition().key == to.state().definition().key;
    to.model.definition().find(&from.element(node).id).filter(|_| is_same)
}

/// What an instance has in common with one that it replaces.
#[derive(Clone, Copy)]
pub(crate) struct Shared {
    /// The caller has gone back by itself.
    pub(crate) round: bool,
    /// No new submit with a change lies between them.
    pub(crate) request: bool,
}

/// Reads the instances that this one replaces within the same round or request, newest first.
pub(crate) fn replaced<T>(ctx: &Ctx<'_>, mut read: impl FnMut(&Ctx<'_>, Shared) -> T) -> Vec<T> {
    let earlier = Earlier::of(ctx).unwrap_or_default();
    let mut read = |key: &Key| {
        let (round, request) = (earlier.is_same_round, earlier.of_request.contains(key));
        let read = |there: &Ctx<'_>| read(there, Shared { round, request });
        (round || request).then(|| called::inside(ctx, *key, read))?
    };
    earlier.instances.iter().filter_map(&mut read).collect()
}

/// The instances of the undone visits right before this call, newest first.
pub(crate) fn undone(ctx: &Ctx<'_>) -> Vec<Key> {
    Earlier::of(ctx).unwrap_or_default().instances
}

/// The instances of all earlier visits of this call, newest first. Those of earlier callers are among them.
pub(crate) fn all(ctx: &Ctx<'_>) -> Vec<Key> {
    let read = |caller: &Ctx<'_>, call: Call| {
        let runs = runs_around(caller, call.branch);
        let of = |there: &Ctx<'_>, last: Option<u32>| {
            let node = same_node(caller, call.element, there)?;
            let calls = calls_in(there, node, &runs, last.unwrap_or(there.state().visits(node)));
            Some(Vec::from_iter(calls.filter_map(|it| it.1)))
        };
        let earlier = all(caller).into_iter();
        let earlier = earlier.filter_map(|it| called::inside(caller, it, |there| of(there, None))?);
        Some(of(caller, Some(call.visit - 1)).into_iter().chain(earlier).flatten().collect())
    };
    at_call(ctx, read).unwrap_or_default()
}

/// The revisions at which the earlier visits of a call have read the variables, newest first.
pub(crate) fn began_at(caller: &Ctx<'_>, call: &Activity) -> Vec<u64> {
    let runs = runs_around(caller, call.branch);
    let records = calls_in(caller, call.element, &runs, call.visit - 1)
        .filter_map(|it| caller.state().effects().get((call.element, it.0)));
    records.map(|it| it.read_at).collect()
}

/// The instance that the same visit has called before this one. Its failure has raised an incident.
fn failed(ctx: &Ctx<'_>) -> Option<Key> {
    let parent = ctx.state().parent()?;
    called::inside(ctx, parent.instance, |caller| {
        match &caller.state().effect_of(parent.call)?.1.work {
            Doer::Call(_, children) => {
                children.iter().copied().take_while(|it| *it != ctx.state().key()).last()
            }
            _ => None,
        }
    })?
}

/// A called instance starts. It gets the temporary steps of the one before, except those whose approval stands
/// and guards no value. If the list of a repeated call has changed, they follow their item.
pub(crate) fn take_over_steps(ctx: &mut Ctx<'_>) {
    let Earlier { instances, passed, .. } = Earlier::of(ctx).unwrap_or_default();
    let (failed, undone) = (failed(ctx), instances.first().copied());
    let of_item = calls::in_caller(ctx, same_item::calls).flatten().filter(|_| failed.is_none());
    let is_undone = failed.or(undone).is_some() || of_item.is_some();
    let sources = match of_item {
        Some(runs) => Vec::from_iter(runs.into_values().filter_map(|it| it.last().copied())),
        None => Vec::from_iter(failed.or(undone).or(passed)),
    };
    let of = |there: &Ctx<'_>| {
        let is_void = |step: &&InsertedStep| {
            is_undone || !back::rules_of(there, step.element).guarded.is_empty()
        };
        let taken = there.state().visits_that_stand().into_iter().flat_map(|it| &it.1.steps);
        let steps = taken.map(|it| &it.1).filter(is_void).chain(there.state().inserted().values());
        let here = |it: &InsertedStep| {
            Some(InsertedStep { element: same_node(there, it.element, ctx)?, ..it.clone() })
        };
        Vec::from_iter(steps.filter_map(here))
    };
    let steps = sources.into_iter().filter_map(|it| called::inside(ctx, it, of));
    let steps = steps.flatten().collect();
    insert(ctx, steps);
}

/// Inserts those steps that do not wait yet.
fn insert(ctx: &mut Ctx<'_>, steps: Vec<InsertedStep>) {
    for inserted in steps {
        if ctx.state().inserted().values().all(|it| *it != inserted) {
            let step = ctx.next_id();
            ctx.emit(StepInserted { step, inserted });
        }
    }
}

/// The added approvers for the first task of a node. The last instance that came there had them all.
pub(super) fn added_at(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<AddedApprover> {
    if ctx.state().account().opening(node).is_some() && ctx.state().visits(node) > 1 {
        return Vec::new();
    }
    let all = match failed(ctx) {
        Some(failed) => {
            let earlier = Earlier::of(ctx).unwrap_or_default();
            vec![Earlier { instances: vec![failed], is_same_round: true, ..earlier }]
        }
        None => Earlier::of_item(ctx),
    };
    all.iter().flat_map(|it| added_in(ctx, node, it)).collect()
}

fn added_in(ctx: &Ctx<'_>, node: ElementIndex, earlier: &Earlier) -> Vec<AddedApprover> {
    let refusing = refusing_at(ctx, node, &earlier.since_initiator);
    // Nobody knows any more whether a return was to come straight back. Of a reject, only the file can say so.
    let was_to_come_back = |there: &Ctx<'_>| {
        let has_rejected = there
            .state()
            .decisions()
            .iter()
            .any(|it| it.decision.as_deref() == Some(crate::REJECT));
        (!has_rejected || back::rules_of(ctx, node).back.resubmit == Resubmit::StraightBack)
            && back::return_to_caller::has_returned(there.state())
    };
    let is_owed = |there: &Ctx<'_>, it: &AddedApprover| {
        earlier.is_same_round
            || earlier.was_promised
            || ((earlier.is_retracted || was_to_come_back(there)) && it.approved_at.is_none())
            || refusing.contains(&it.person)
    };
    let stays = |there: &Ctx<'_>, it: &AddedApprover| {
        !it.is_waived
            && is_owed(there, it)
            && ctx.state().ever_added_at(node).all(|own| own.person != it.person)
    };
    let read = |there: &Ctx<'_>| {
        let node = same_node(ctx, node, there)?;
        // A temporary step before the node is no opening.
        let mut added = there.state().ever_added_at(node).peekable();
        let has_come = there.state().account().opening(node).is_some() || added.peek().is_some();
        has_come.then(|| Vec::from_iter(added.filter(|it| stays(there, it))))
    };
    let mut instances = earlier.instances.iter().chain(&earlier.since_initiator);
    instances.find_map(|it| called::inside(ctx, *it, read)?).unwrap_or_default()
}

/// Those whose refusal at a node in these instances has no answer, unless the request has been with the initiator.
fn refusing_at(ctx: &Ctx<'_>, node: ElementIndex, newest_first: &[Key]) -> BTreeSet<String> {
    let mut found = None;
    for key in newest_first.iter().rev().filter(|_| with_initiator_at(ctx.state()) == 0) {
        called::inside(ctx, *key, |there| objections::refusers_in(ctx, node, there, &mut found));
    }
    found.unwrap_or_default()
}

/// The instances of this call and of others in which a node had the request that it has now, oldest first.
pub(super) fn all_with_same_request(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<Key> {
    let mut all =
        [with_same_request(ctx, node), other_calls::with_same_request(ctx, node)].concat();
    all.sort();
    all
}

/// True if the last word of a temporary step in them is a reject.
pub(super) fn has_step_refused(ctx: &Ctx<'_>, step: &InsertedStep) -> bool {
    let last_word = |there: &Ctx<'_>| {
        let state = there.state();
        let is_it = |it: &InsertedStep| {
            it.users == step.users && same_node(there, it.element, ctx) == Some(step.element)
        };
        let has_refused = state
            .inserted()
            .iter()
            .any(|it| state.account().has_step_refused(*it.0) && is_it(it.1));
        let mut taken = state.visits_that_stand().into_iter().flat_map(|it| &it.1.steps);
        (has_refused || taken.any(|it| is_it(&it.1))).then_some(has_refused)
    };
    let mut all = all_with_same_request(ctx, step.element).into_iter().rev();
    all.find_map(|it| called::inside(ctx, it, last_word)?) == Some(true)
}

/// Those of this call alone, newest first.
pub(crate) fn with_same_request(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<Key> {
    if !choices::is_guard(ctx, node) {
        return Earlier::of(ctx).unwrap_or_default().unchanged;
    }
    let could_answer = |name: &str| objections::could_answer(ctx, node, name);
    let mut found = all(ctx);
    found.retain(|it| has_same_values(ctx, node, *it, could_answer));
    found
}

/// True if the variables that count have the values that a node had in another instance.
fn has_same_values(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    other: Key,
    counts: impl Fn(&str) -> bool,
) -> bool {
    let is_same = |there: &Ctx<'_>| {
        let [then, now] = [there, ctx].map(|it| it.state().variables());
        let is_of_approvers = |(name, now): (&Arc<str>, &Value)| {
            let is_theirs_in = |it: &Ctx<'_>| {
                same_node(ctx, node, it)
                    .is_some_and(|at| by_people::are_only_approvers(it, (at, 0), name))
            };
            let was_then = |it: &Ctx<'_>, value| {
                let all = rests::changed(it.state(), Instance::ROOT_BRANCH, 0, 0);
                all.iter().any(|it| it.name == *name && it.was(value))
            };
            let is_of_caller = |caller: &Ctx<'_>, _: &Activity| {
                by_people::have_set(caller, name)
                    && caller.state().variable(Instance::ROOT_BRANCH, name) == Some(now)
            };
            // What they have changed there may have stayed in that instance.
            (is_theirs_in(there) && was_then(there, now))
                || (is_theirs_in(ctx) && then.get(name).is_some_and(|it| was_then(ctx, it)))
                || (calls::in_caller(ctx, is_of_caller) == Some(true)
                    && Earlier::of(ctx)
                        .is_some_and(|it| it.unchanged.contains(&there.state().key())))
        };
        let sums = objections::added_again::since_call(ctx, other);
        let mut differing =
            now.iter().filter(|it| !objections::mean_the_same(then.get(it.0), Some(it.1)));
        !differing.any(|it| {
            counts(it.0)
                && !sums.contains(&**it.0)
                && !is_of_approvers(it)
                && !OUTCOME_VARIABLES.contains(&&**it.0)
                && **it.0 != *DECISION
        })
    };
    called::inside(ctx, other, is_same) == Some(true)
}

/// True if somebody was given shared work at a node, here or in an instance of the same round.
pub(super) fn was_given_shared_work(ctx: &Ctx<'_>, node: ElementIndex, person: &str) -> bool {
    let read = |there: &Ctx<'_>, node| Some(there.state().was_given_shared_work(node, person));
    ctx.state().was_given_shared_work(node, person) || Earlier::at(ctx, node, read).contains(&true)
}

/// The decisions at a node, oldest first.
pub(super) fn decisions_at(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<Transition> {
    let found = Earlier::at(ctx, node, |there, node| {
        Some(Vec::from_iter(there.state().decisions().at(node).cloned()))
    });
    found.into_iter().rev().flatten().collect()
}
