//! A person's no outlasts the round or call in which it was said. Neither their older approval nor their silence
//! speaks over it.

pub(crate) mod added_again;
mod same_request;
mod turns;

use std::collections::BTreeSet;

use bpmn::{ElementIndex, Mode, OnReject};

pub(crate) use self::same_request::{
    any_refusers, before_line_back, came_with_reject, could_answer, has_same_values,
    is_bookkeeping, is_same_item, is_same_request, is_unchanged, mean_the_same, outlasts_initiator,
    refusers, refusers_in,
};
pub(crate) use self::turns::has_turns;
use super::called::inside;
use super::interrupted::has_approved;
use super::{Point, can_reach, rests};
use crate::approval::earlier_call::{self, Shared};
use crate::approval::lost_refusals::{is_going_back, is_retracted, objects, refuses};
use crate::back::{return_to_caller, rules_of};
use crate::ctx::Ctx;
use crate::event::{BackKind, UndoneBy};
use crate::instance::{Doer, Instance, Transition, Undoer, Visit};
use crate::key::{Key, LocalId, Millis};

/// The person whose return, reject or retract has undone a decision.
pub(super) fn undoer(vote: &Transition) -> Option<&str> {
    let undone = vote.undone.as_ref().filter(|it| is_going_back(it.operation))?;
    undone.operator.as_deref().filter(|it| !it.is_empty())
}

/// The refusals at a node that people have undone since the last new submit, also in earlier instances of this call.
/// Each lasts until its person or the whole node decides again.
pub(super) fn unanswered_at(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<Transition> {
    unanswered(ctx, node, |it| refuses(it) && undoer(it).is_some())
}

/// True if a line for rework has taken such a refusal off the path, and that was made by a revision.
pub(super) fn is_being_reworked(ctx: &Ctx<'_>, node: ElementIndex, until: u64) -> bool {
    let counts = |it: &Transition| {
        refuses(it)
            && it.revision <= until
            && it.undone.as_ref().is_some_and(|it| it.operation == UndoneBy::Rework)
    };
    ctx.state().has_had_objection(node)
        && rules_of(ctx, node).on_reject != OnReject::Line
        && !unanswered(ctx, node, counts).is_empty()
}

/// The people of those refusals, unless the flow has since got past the node without them. With
/// `onReject="line"`, a reject is only a word for the lines of its round.
pub(crate) fn unanswered_people(ctx: &Ctx<'_>, node: ElementIndex) -> BTreeSet<String> {
    let (mut found, all) = (unanswered_at(ctx, node), ctx.state().decisions());
    if found.is_empty() || rules_of(ctx, node).on_reject == OnReject::Line {
        return BTreeSet::new();
    }
    let behind = can_reach(ctx.model.definition(), [Point::Out(node)], Some(node));
    found.retain(|refusal| {
        let mut later = all.after(refusal.revision).skip_while(|it| it.element != node);
        !later.any(|it| behind.contains(&Point::In(it.element)))
    });
    found.into_iter().map(|it| it.operator).collect()
}

/// True if a person has to decide a node because of such a refusal, or a word that holds back. The move of an administrator that leads to the
/// node again waives none. With `onReject="line"`, a reject is only a word for the lines of its round.
pub(crate) fn needs_person(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    waiting_for(ctx, branch, node).is_some()
}

/// Those who have objected then. Nobody is known for a rejected call.
pub(crate) fn waiting_for(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
) -> Option<BTreeSet<String>> {
    if rules_of(ctx, node).on_reject == OnReject::Line {
        return None;
    }
    let is_moved = |it: &Undoer| match it.operation {
        UndoneBy::Back(kind) => kind.is_of_administrator(),
        how => matches!(how, UndoneBy::Ended(_)),
    };
    let counts = |it: &Transition| {
        (undoer(it).is_some() || it.undone.as_ref().is_some_and(is_moved)) && objects(ctx, node, it)
    };
    let undone =
        BTreeSet::from_iter(unanswered(ctx, node, counts).into_iter().map(|it| it.operator));
    if undone.is_empty() { refusers(ctx, branch, node) } else { Some(undone) }
}

/// True if somebody has refused the present request at a node, and has not since approved just what it guards now.
pub(super) fn is_still_refused(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let root = Instance::ROOT_BRANCH;
    let agrees_in = |there: &Ctx<'_>, node: ElementIndex, person: &str| {
        let mut votes = there.state().decisions().at(node).filter(|it| !is_retracted(it));
        let last = votes.rfind(|it| it.operator == person)?;
        Some(!refuses(last) && rests::of_vote(there, root, node, last.revision).is_empty())
    };
    let has_present_values = |there: &Ctx<'_>| {
        let guarded =
            ctx.state().variables().into_iter().filter(|it| rests::guards(ctx, node, &it.0));
        guarded
            .into_iter()
            .all(|it| mean_the_same(Some(&it.1), there.state().variable(root, &it.0)))
    };
    let agrees = |person: &String| {
        let in_call = |there: &Ctx<'_>| {
            let own = earlier_call::same_node(ctx, node, there)?;
            Some(agrees_in(there, own, person)? && has_present_values(there))
        };
        let earlier =
            || earlier_call::all(ctx).into_iter().find_map(|it| inside(ctx, it, in_call)?);
        agrees_in(ctx, node, person).or_else(earlier) == Some(true)
    };
    refusers(ctx, root, node).is_some_and(|it| it.is_empty() || !it.iter().all(agrees))
}

/// The visits in which people have decided a node.
fn finished(state: &Instance, node: ElementIndex) -> impl Iterator<Item = &Visit> {
    let visits = state.visits_that_stand().into_iter().map(|it| it.1);
    visits.filter(move |it| it.element == node && !it.decided.is_empty() && it.done.is_some())
}

/// The decisions at a node that count, until their person or a task with their place decides again, or a new submit
/// brings another request.
pub(crate) fn unanswered(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    counts: impl Fn(&Transition) -> bool,
) -> Vec<Transition> {
    let of_call = |there: &Ctx<'_>, shared: Shared| {
        let node = earlier_call::same_node(ctx, node, there).filter(|_| shared.request)?;
        Some(Vec::from_iter(there.state().decisions().at(node).cloned()))
    };
    let (state, earlier) = (ctx.state(), earlier_call::replaced(ctx, of_call));
    let earlier = earlier.iter().rev().flatten().flatten().map(|it| (it, false));
    let own = state.decisions().at(node).map(|it| (it, true));
    let all = earlier.chain(own).filter(|it| !is_retracted(it.0));
    let mut people =
        BTreeSet::from_iter(all.clone().filter(|it| counts(it.0)).map(|it| &it.0.operator));
    if people.is_empty() {
        return Vec::new();
    }
    let finished = Vec::from_iter(finished(state, node));
    let is_answered = |vote: &Transition, since: u64| {
        finished.iter().any(|it| it.gave >= since && turns::answers(ctx, it, &vote.operator))
    };
    let is_of_request = |vote: &Transition| {
        vote.undone.as_ref().is_none_or(|it| it.revision > state.account().submitted_at())
            || is_same_request(ctx, Instance::ROOT_BRANCH, node, vote.revision)
    };
    let is_open = |vote: &Transition, is_own: bool| match is_own {
        true => !is_answered(vote, vote.revision) && is_of_request(vote),
        false => !is_answered(vote, 0),
    };
    // Somebody in a temporary step, or who was added, speaks only for themselves.
    let one_is_enough = rules_of(ctx, node).mode == Mode::Any
        && !state.account().may_have_taken_steps()
        && !has_turns(ctx, node);
    let added = BTreeSet::from_iter(state.ever_added_at(node).map(|it| it.person));
    let mut found = Vec::new();
    for (vote, is_own) in all.rev() {
        let decides_node = one_is_enough && !refuses(vote) && !added.contains(&vote.operator);
        if (decides_node || people.contains(&vote.operator)) && is_open(vote, is_own) {
            found.extend((people.remove(&vote.operator) && counts(vote)).then(|| vote.clone()));
            if decides_node || people.is_empty() {
                break;
            }
        }
    }
    found.reverse();
    found
}

/// An instance that was called, whether that call still stands or not.
pub(super) struct Called {
    pub(super) child: Key,
    pub(super) call: ElementIndex,
    /// The revision of the caller at which the call began.
    pub(super) began_at: u64,
    /// The revision at which it ended, or else began.
    pub(super) at: u64,
}

/// All that an instance has called, by call and oldest first.
pub(super) fn calls(ctx: &Ctx<'_>) -> Vec<Called> {
    let mut found = Vec::new();
    if ctx.state().account().calls().next().is_some() {
        for ((call, _), record) in ctx.state().effects().records().iter() {
            if let Doer::Call(_, children) = &record.work {
                let (call, began_at, at) = (*call, record.read_at, record.revision);
                found.extend(children.iter().map(|it| Called { child: *it, call, began_at, at }));
            }
        }
    }
    found
}

/// True if a reject in an earlier instance of a call has sent the same request back, and its node has not approved that since.
pub(super) fn has_sent_back(ctx: &Ctx<'_>, call: ElementIndex) -> bool {
    let mut own = ctx.state().account().objections(|it| it.node == call);
    // The account forgets an objection once its call approves, whatever the values are then.
    (own.next().is_some() || ctx.state().visits(call) > 2) && has_returning_reject(ctx, call)
}

fn has_returning_reject(ctx: &Ctx<'_>, call: ElementIndex) -> bool {
    // Each with whether it was about the present values. An approver may have changed them since.
    let mut refused = BTreeSet::new();
    let is_same = |it: &&Called| is_same_request(ctx, Instance::ROOT_BRANCH, call, it.began_at);
    for it in calls(ctx).iter().filter(|it| it.call == call).filter(is_same) {
        let is_exact = has_same_values(ctx, Instance::ROOT_BRANCH, call, it.began_at);
        inside(ctx, it.child, |there| {
            let (state, id) = (there.state(), |node| there.element(node).id.clone());
            for (_, visit) in
                state.visits_that_stand().iter().filter(|it| has_approved(there, it.1))
            {
                refused.retain(|(node, was_exact)| {
                    *node != id(visit.element) || (*was_exact && !is_exact)
                });
            }
            if return_to_caller::has_returned(state) {
                let own = state.account().objections(|it| it.is_refusal).map(|it| it.node);
                let below = state.account().calls().filter(|it| has_returning_reject(there, *it));
                refused.extend(own.chain(below).map(|it| (id(it), is_exact)));
            }
        });
    }
    !refused.is_empty()
}

/// A refusal that nobody has retracted.
pub(super) struct Refused {
    /// Its person, and those for whom they have stood in at that node.
    pub(super) people: Vec<String>,
    pub(super) at: Millis,
    pub(super) revision: u64,
}

/// Picks the tasks and calls that count.
type Pick = fn(&Ctx<'_>, ElementIndex) -> bool;

/// Those of an instance itself. Those at nodes that a migration has dropped always count.
pub(super) fn refusals(ctx: &Ctx<'_>, counts: Pick) -> Vec<Refused> {
    let state = ctx.state();
    let refused = |vote: &Transition, absent: Vec<&str>| {
        let people = absent.into_iter().chain([&*vote.operator]).map(str::to_owned).collect();
        Refused { people, at: vote.at, revision: vote.revision }
    };
    let stands = |it: &&Transition| refuses(it) && !is_retracted(it);
    let own = state.decisions().iter().filter(stands).filter(|it| counts(ctx, it.element));
    let own = own.map(|it| refused(it, state.ever_covered_by(it.element, &it.operator).collect()));
    let dropped = state.dropped_decisions().iter().filter(stands).map(|vote| {
        let note = state.account().rules().and_then(|it| it.notes.get(&vote.revision));
        refused(vote, note.iter().flat_map(|it| &it.in_place_of).map(|it| &*it.user).collect())
    });
    own.chain(dropped).collect()
}

/// Those in a called instance, and in all below it.
pub(super) fn refusals_in(ctx: &Ctx<'_>, child: Key, counts: Pick) -> Vec<Refused> {
    let read = |there: &Ctx<'_>| {
        let below = calls(there).into_iter().filter(|it| counts(there, it.call));
        let below = below.flat_map(|it| refusals_in(there, it.child, counts));
        refusals(there, counts).into_iter().chain(below).collect()
    };
    inside(ctx, child, read).unwrap_or_default()
}

/// True if a person has returned the request since a revision, or if they or their stand-in have refused it, here
/// or in a call. Also true if such a call can't be read.
pub(crate) fn has_objected(ctx: &Ctx<'_>, person: &str, since: u64) -> bool {
    let has_returned = |vote: &Transition| {
        let is_return =
            |it: &Undoer| it.operation == UndoneBy::Back(BackKind::Return) && it.revision > since;
        undoer(vote) == Some(person) && vote.undone.as_ref().is_some_and(is_return)
    };
    let own = refusals(ctx, |_, _| true).into_iter().filter(|it| it.revision > since);
    let (state, later) = (ctx.state(), calls(ctx));
    let mut later = later.iter().filter(|it| it.at > since);
    let mut all = own.chain(later.clone().flat_map(|it| refusals_in(ctx, it.child, |_, _| true)));
    state.decisions().iter().chain(state.dropped_decisions()).any(has_returned)
        || later.any(|it| is_missing(ctx, it.child))
        || all.any(|it| it.people.iter().any(|it| it == person))
}

/// True if a called instance, or one below it, can't be read.
fn is_missing(ctx: &Ctx<'_>, child: Key) -> bool {
    let below = |there: &Ctx<'_>| calls(there).iter().any(|it| is_missing(there, it.child));
    inside(ctx, child, below).unwrap_or(true)
}
