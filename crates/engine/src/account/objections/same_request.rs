//! A refusal is about a request. It holds as long as that is the same, by whichever way the flow comes back to its
//! node: a return, a line, a move or a new call.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, OnReject};
use expr::{Decimal, Value};

use super::{added_again, turns};
use crate::account::rests::{self, Changed};
use crate::account::words::EVERY;
use crate::account::{by_people, called, calls, choices, derived, interrupted, locals, way};
use crate::approval::earlier_call;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::data::fields::types::is_empty;
use crate::event::{Automatic, UndoneBy};
use crate::instance::{Instance, OUTCOME_VARIABLES, Reject, Transition, Visit};
use crate::key::LocalId;

/// Those who have refused. None if nothing is refused, and empty for a rejected call.
type Refusers = Option<BTreeSet<String>>;

/// True if the request is the one of a revision.
pub(crate) fn is_same_request(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
) -> bool {
    new_values(ctx, branch, node, since).is_empty()
}

/// The changes since a revision that make a new request. What only approvers have changed does not, nor what the file
/// has made of that: none of them speaks for somebody who has rejected.
fn new_values(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex, since: u64) -> Vec<Changed> {
    let mut found = answers(ctx, branch, node, since);
    if !found.is_empty() {
        let (theirs, others): (Vec<_>, Vec<_>) = rests::changed(ctx.state(), branch, since, 0)
            .into_iter()
            .partition(|it| by_people::are_only_approvers(ctx, (node, since), &it.name));
        let results = |all: &[Changed]| {
            BTreeSet::from_iter(all.iter().flat_map(|it| ctx.model.made_of(&it.name)))
        };
        // A worker may have made anything of their change, unless that came with the reject, or she has made one too.
        let may_be_theirs = theirs.iter().any(|it| !came_with_reject(ctx.state(), node, &it.name))
            && !others.iter().any(|it| it.is_by_initiator);
        let theirs = results(&theirs);
        let sources = others.into_iter().filter(|it| {
            it.is_by_initiator
                || by_people::have_set(ctx, &it.name)
                || !(may_be_theirs || theirs.contains(&*it.name))
        });
        let new = results(&Vec::from_iter(sources));
        found.retain(|it| new.contains(&*it.name));
    }
    found
}

/// True if nobody has changed anything since a revision that could answer a refusal.
pub(crate) fn has_same_values(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
) -> bool {
    answers(ctx, branch, node, since).is_empty()
}

/// The changes that could. Only what its node guards can, if that guards anything. Another spelling of a value can't, nor
/// can the bookkeeping of the file, a fee that it has added again, a new answer that nothing reads or, if only others guard,
/// the unguarded note of a clerk.
fn answers(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex, since: u64) -> Vec<Changed> {
    let is_guard = choices::is_guard(ctx, node);
    let is_note = |it: &Changed| {
        let is_unread = || match by_people::have_set(ctx, &it.name) {
            true => calls::has_guards(ctx),
            false => !it.was_set() && !calls::is_named_in(ctx, &it.name),
        };
        !it.is_by_initiator && is_unread() && !choices::is_guarded(ctx, &it.name)
    };
    let mut found = rests::changed(ctx.state(), branch, since, 0);
    found.retain(|it| !mean_the_same(it.old(), ctx.state().variable(branch, &it.name)));
    let sums = added_again::among(ctx, (node, since), &found);
    found.retain(|it| !sums.contains(&*it.name));
    found.retain(|it| match is_guard {
        true => {
            could_answer_guard(ctx, node, &it.name)
                && (calls::is_guarded_by_name(ctx, &it.name)
                    || !is_bookkeeping(ctx, branch, &it.name))
        }
        false => !is_bookkeeping(ctx, branch, &it.name) && !is_note(it),
    });
    found
}

/// True if two values differ only as a form and a program spell them: an empty field or unticked box is as good as none,
/// also in a table, whose rows may be in any order, and a number may come as text.
pub(crate) fn mean_the_same(one: Option<&Value>, other: Option<&Value>) -> bool {
    match (one.filter(|it| is_filled(it)), other.filter(|it| is_filled(it))) {
        (Some(Value::Number(number)), Some(Value::String(text)))
        | (Some(Value::String(text)), Some(Value::Number(number))) => {
            text.trim().parse().ok() == Some(*number)
        }
        (Some(Value::List(one)), Some(Value::List(other))) => {
            let mut pairs = in_order(one).into_iter().zip(in_order(other));
            one.len() == other.len() && pairs.all(|it| mean_the_same(Some(it.0), Some(it.1)))
        }
        (Some(Value::Context(one)), Some(Value::Context(other))) => {
            let mut names = one.keys().chain(other.keys().filter(|it| !one.contains_key(*it)));
            names.all(|it| mean_the_same(one.get(it), other.get(it)))
        }
        (one, other) => one == other,
    }
}

fn is_filled(value: &Value) -> bool {
    !is_empty(value) && *value != Value::Bool(false)
}

/// The items of a list. The rows of a table are sorted.
fn in_order(items: &[Value]) -> Vec<&Value> {
    let mut items = Vec::from_iter(items);
    items.sort_by_cached_key(|it| matches!(it, Value::Context(_)).then(|| sort_key(it)));
    items
}

/// A text that is the same for values that mean the same.
fn sort_key(value: &Value) -> String {
    match value {
        _ if !is_filled(value) => String::new(),
        Value::List(items) => {
            let mut keys = Vec::from_iter(items.iter().map(sort_key));
            keys.sort_unstable();
            keys.join(",")
        }
        Value::Context(cells) => {
            let filled = cells.iter().filter(|it| is_filled(it.1));
            Vec::from_iter(filled.map(|(name, it)| format!("{name}:{}", sort_key(it)))).join(",")
        }
        _ => {
            let text = value.to_text().to_string();
            text.trim().parse().map(|it: Decimal| it.shortest().to_string()).unwrap_or(text)
        }
    }
}

/// True if a reject at a node has brought the present value of a variable. It is the very value that was refused.
pub(crate) fn came_with_reject(state: &Instance, node: ElementIndex, name: &str) -> bool {
    state
        .writer_of(name)
        .is_some_and(|vote| state.account().rejects_at(node).any(|it| it.at == vote.vote))
}

/// True if a change of a variable could answer the refusal of a guard. `*` covers notes too, so of what others than the
/// initiator enter, only what a guard names can, or a number or list that the file reads.
pub(crate) fn could_answer(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let value = ctx.state().variable(Instance::ROOT_BRANCH, name);
    let is_figure = matches!(value, Some(Value::Number(_) | Value::List(_)));
    choices::concerns(ctx, node, name, false)
        && (rests::is_of_request(ctx, node, name)
            || calls::is_guarded_by_name(ctx, name)
            || (is_figure && calls::is_named_in(ctx, name)))
}

/// The same, or if an activity around the node takes from the variable what that guards.
fn could_answer_guard(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    could_answer(ctx, node, name)
        || ctx.model.around(node).skip(1).any(|it| locals::feeds_guard(ctx, it, name))
}

/// True if nothing has changed since a revision but the bookkeeping of the file.
pub(crate) fn is_unchanged(ctx: &Ctx<'_>, since: u64) -> bool {
    let root = Instance::ROOT_BRANCH;
    rests::changed(ctx.state(), root, since, 0).iter().all(|it| is_bookkeeping(ctx, root, &it.name))
}

/// True for a count, a flag, a status or an outcome that the file has set.
pub(crate) fn is_bookkeeping(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let is_status = || {
        matches!(ctx.state().variable(branch, name), Some(Value::String(_)))
            && ctx.model.field(name).is_none()
            && ctx.model.is_only_given_constants(name)
            && ctx.model.made_of(name).iter().all(|it| !choices::is_guarded(ctx, it))
    };
    let is_flag = matches!(ctx.state().variable(branch, name), Some(Value::Bool(_))) || is_status();
    OUTCOME_VARIABLES.contains(&name)
        || ((is_flag || ctx.model.builds_on(name) || ctx.model.stands_for_decisions(name))
            && calls::computed(ctx).contains(name)
            && !by_people::have_set(ctx, name))
}

/// True unless the initiator has brought another request since a revision.
pub(crate) fn outlasts_initiator(ctx: &Ctx<'_>, node: ElementIndex, at: u64) -> bool {
    at >= earlier_call::with_initiator_at(ctx.state())
        || is_same_request(ctx, Instance::ROOT_BRANCH, node, at)
}

/// Who has refused the very request that a branch has at a node, here or in an earlier instance of this call. With
/// `onReject="line"`, a reject is only a word for the lines of its round.
pub(crate) fn refusers(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Refusers {
    (rules_of(ctx, node).on_reject != OnReject::Line).then(|| any_refusers(ctx, branch, node))?
}

/// The same, whatever `onReject` says.
pub(crate) fn any_refusers(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Refusers {
    let (state, mut found) = (ctx.state(), None);
    for earlier in earlier_call::with_same_request(ctx, node).into_iter().rev() {
        called::inside(ctx, earlier, |there| refusers_in(ctx, node, there, &mut found));
    }
    // Nobody knows the item of a vote that was undone in an earlier one of these runs.
    let runs = way::runs_around(ctx.model.definition(), state, branch);
    let first = runs.last().map(|it| state.region(state.branch(*it).region).branches[0]);
    let began =
        first.map_or(u64::MAX, |branch| derived::entered_at(state, Spot { branch, index: 0 }));
    let is_same = |at| {
        is_same_request(ctx, if at < began { Instance::ROOT_BRANCH } else { branch }, node, at)
    };
    follow(ctx, (branch, node), &is_same, &|it| it.revision < began, &mut found);
    for it in state.account().rejects_at(node).filter(|it| it.at < began) {
        let mut visits = state.visits_that_stand().into_iter().map(|it| it.1);
        // An event around the runs cuts off all of them.
        let is_among_runs = || {
            it.is_of_run()
                && runs.is_empty()
                && ((is_same(it.at) && has_same_runs(ctx, node, it.at))
                    || (is_still_listed(ctx, node, it) && has_only_other_items(ctx, node, it.at)))
        };
        if (is_same_item(ctx, branch, node, it.at) || is_among_runs())
            && !visits
                .any(|visit| it.was_item_heard_at(visit) && !interrupted::has_refused(ctx, visit))
        {
            found.get_or_insert_default().insert(it.person.clone());
        }
    }
    found
}

/// True if nothing has changed since a revision that says which runs there are at or around a node.
fn has_same_runs(ctx: &Ctx<'_>, node: ElementIndex, since: u64) -> bool {
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, since, 0);
    changed.iter().all(|it| !chooses_runs(ctx, node, &it.name))
}

fn chooses_runs(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    ctx.model.around(node).any(|it| ctx.model.read_by_runs(it).contains(&name))
}

/// True if a guard has rejected at a revision in a run for the item that a branch has, and nothing else that could answer
/// it has changed. The other items can't, unless it guards their list.
pub(crate) fn is_same_item(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex, at: u64) -> bool {
    let mut rejects = ctx.state().account().rejects_at(node);
    rejects.any(|it| it.at == at && it.is_for_items_of(ctx.state(), branch))
        && has_only_other_items(ctx, node, at)
}

/// True if a list that says which runs there are still has the item of a reject.
fn is_still_listed(ctx: &Ctx<'_>, node: ElementIndex, reject: &Reject) -> bool {
    let names = ctx.model.around(node).flat_map(|it| ctx.model.read_by_runs(it));
    let mut values = names.filter_map(|it| ctx.state().variable(Instance::ROOT_BRANCH, it));
    values.any(|it| matches!(it, Value::List(all) if all.iter().any(|it| reject.is_for(it))))
}

/// True for a guard if only a list of runs that it does not guard has changed since a revision.
fn has_only_other_items(ctx: &Ctx<'_>, node: ElementIndex, at: u64) -> bool {
    let guarded = &rules_of(ctx, node).guarded;
    let is_only_list = |name: &str| {
        chooses_runs(ctx, node, name) && guarded.iter().all(|it| it != name && it != EVERY)
    };
    !guarded.is_empty()
        && new_values(ctx, Instance::ROOT_BRANCH, node, at).iter().all(|it| is_only_list(&it.name))
}

/// Those whose refusal lines have led back to a node, unless the initiator has brought another request.
pub(crate) fn before_line_back(ctx: &Ctx<'_>, node: ElementIndex) -> BTreeSet<String> {
    let is_reworked =
        |it: &Transition| it.undone.as_ref().is_none_or(|it| it.operation == UndoneBy::Rework);
    let (counts, mut found) = (|at| outlasts_initiator(ctx, node, at), None);
    if ctx.state().visits(node) > 1 && rules_of(ctx, node).on_reject != OnReject::Line {
        follow(ctx, (Instance::ROOT_BRANCH, node), &counts, &is_reworked, &mut found);
    }
    found.unwrap_or_default()
}

/// Goes on with all that was said at a node in another instance of the process.
pub(crate) fn refusers_in(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    there: &Ctx<'_>,
    found: &mut Refusers,
) {
    if let Some(node) = earlier_call::same_node(ctx, node, there) {
        follow(there, (Instance::ROOT_BRANCH, node), &|_| true, &|_| true, found);
    }
}

/// True if a deadline has ended a task with a word that is no yes, and no approver has decided instead.
fn is_timed_out(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let mut done = visit.done.iter().filter(|it| it.automatic == Some(Automatic::Deadline));
    let stands_in =
        |it: &Visit| choices::is_approver(ctx, it.element) && interrupted::has_approved(ctx, it);
    done.any(|it| it.decision.as_deref().is_some_and(|it| !crate::is_yes(it)))
        && !way::since(ctx.model.definition(), ctx.state(), visit).into_iter().any(stands_in)
}

/// What a person has said at a node, or the node as a whole.
enum Say<'s> {
    Refuses(&'s str),
    Agrees(&'s str),
    IsRefused,
    IsApproved(&'s Visit),
}

/// Goes through the visits of a node that stand, without those for other items than a branch has, and through the votes
/// that `takes` picks. A refusal lasts until its person or a task with their place approves, and that is not undone.
fn follow(
    ctx: &Ctx<'_>,
    (from, node): (LocalId, ElementIndex),
    is_of_request: &dyn Fn(u64) -> bool,
    takes: &dyn Fn(&Transition) -> bool,
    found: &mut Refusers,
) {
    let (state, mut says) = (ctx.state(), Vec::new());
    if found.is_none() && !state.account().has_refusal() && !ctx.model.has_calls() {
        return;
    }
    let votes = state.decisions().at(node).filter(|it| !is_retracted(it));
    says.extend(votes.filter(|it| takes(it)).filter_map(|it| match refuses(it) {
        true => it.undone.is_some().then_some((it.revision, Say::Refuses(&it.operator))),
        false => it.undone.is_none().then_some((it.revision, Say::Agrees(&it.operator))),
    }));
    let way = state.way().into_iter().filter(|it| !state.is_of_another_item(it.0, from));
    let visits = way.map(|(branch, index)| Spot { branch, index }.visit(state));
    for visit in
        visits.filter(|it| it.element == node && (it.done.is_some() || !it.called.is_empty()))
    {
        if interrupted::has_refused(ctx, visit)
            || visit.done.iter().any(|it| it.decision.as_deref().is_some_and(crate::is_refusal))
        {
            let people = visit.decided.iter().filter(|it| refuses(it));
            says.extend(people.map(|it| (visit.gave, Say::Refuses(&it.operator))));
            says.push((visit.gave, Say::IsRefused));
        } else if !state.is_let_go() && !is_timed_out(ctx, visit) {
            says.push((visit.gave, Say::IsApproved(visit)));
        }
    }
    if found.is_none() && says.iter().all(|it| matches!(it.1, Say::Agrees(_) | Say::IsApproved(_)))
    {
        return;
    }
    says.sort_by_key(|it| it.0);
    for (at, say) in says {
        let has_refused = |person: &str| found.as_ref().is_some_and(|it| it.contains(person));
        let changes_something = match say {
            Say::Refuses(person) => !has_refused(person),
            Say::Agrees(person) => has_refused(person),
            Say::IsRefused => found.is_none(),
            Say::IsApproved(_) => found.is_some(),
        };
        match say {
            _ if !changes_something || !is_of_request(at) => {}
            Say::Refuses(person) => _ = found.get_or_insert_default().insert(person.to_owned()),
            Say::Agrees(person) => _ = found.take_if(|it| it.remove(person) && it.is_empty()),
            Say::IsRefused => _ = found.get_or_insert_default(),
            Say::IsApproved(visit) => {
                found.take_if(|people| {
                    people.retain(|it| !turns::answers(ctx, visit, it));
                    people.is_empty()
                });
            }
        }
    }
}
