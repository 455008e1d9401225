//! The values that votes, skips and choices rest on. [`changed`] is the one comparison.
//!
//! A vote is outdated by a change of what its node guards. If the node names no variable, it is
//! outdated by what the initiator changes in a new submit. A skip, a choice of people and a choice of
//! lines are outdated by the same changes, but only if they would come out differently.

mod comparison;
mod guarded;
mod offered;
pub(crate) mod her_values;
mod last_found;
pub(super) mod turned;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Approval, ElementIndex, ElementKind, FieldAccess, ServiceTask};
use expr::Value;

pub(super) use self::comparison::is_submitted;
pub(crate) use self::comparison::{Changed, changed};
pub(crate) use self::guarded::guards;
pub(super) use self::guarded::{
    guards_source_of, is_entered_for_initiator, is_filled_in_rework, is_of_request, may_guard_all,
    was_offered_before,
};
pub(crate) use self::last_found::LastFound;
pub(super) use self::offered::offered;
use super::words::{EVERY, is_approval};
use super::{
    Entry, LateChange, Point, called, calls, can_approve, choices, copies, derived, handed_in,
    interrupted, levels, locals, reused, skipped, times, waivers, way,
};
use crate::approval::earlier_steps;
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;

use crate::data::evaluate;
use crate::element::{self, io_mapping};
use crate::event::{Automatic, DebtKind, Done};

use crate::instance::{ActivityState, Instance, Measure, Opening, Place, Transition, Visit};
use crate::key::LocalId;
use crate::model::Model;
use crate::people;

/// True if the people of a node saw a variable, if only as an empty field of the start or of their task.
pub(crate) fn saw(ctx: &Ctx<'_>, node: ElementIndex, it: &Changed) -> bool {
    let fields = &rules_of(ctx, node).fields;
    fields.access(&it.name) != FieldAccess::Hidden
        && (it.then.is_some()
            || fields.named.contains_key(&*it.name)
            || is_field_of_start(ctx.model, &it.name)
            || is_field_of_draft(ctx, &it.name))
}

/// True for a `later` field that no task names. The first task of the initiator accepts it.
fn is_field_of_draft(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.field(name).is_some_and(|it| it.later)
        && choices::all(ctx).all(|it| !rules_of(ctx, it).fields.named.contains_key(name))
}

/// True for a field that the start has, even if it was left empty.
pub(super) fn is_field_of_start(model: &Model, name: &str) -> bool {
    model.is_in_start_form(name) || model.field(name).is_some_and(|it| !it.later)
}

/// True if a change outdates the votes of a node.
pub(crate) fn outdates(ctx: &Ctx<'_>, node: ElementIndex, it: &Changed) -> bool {
    guards(ctx, node, &it.name)
        || (names_none(rules_of(ctx, node)) && saw(ctx, node, it) && it.is_submitted(ctx))
}

/// True if a node names no variable in `guarded`.
pub(super) fn names_none(rules: &Approval) -> bool {
    rules.guarded.iter().all(|it| it == EVERY)
}

/// The variables that outdate a vote at a node.
pub(crate) fn of_vote(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    vote: u64,
) -> Vec<Arc<str>> {
    let changed = changed(ctx.state(), branch, vote, vote).into_iter();
    changed.filter(|it| outdates(ctx, node, it)).map(|it| it.name).collect()
}

/// The guarded or submitted variables because of which a node would get other people now, or would not be skipped.
pub(crate) fn of_choice(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
    was_skipped: bool,
) -> Vec<Arc<str>> {
    let is_key = |name: &str| {
        ctx.model.looks_up_by(node, name)
            && calls::is_guarded_by_name(ctx, name)
            && super::by_people::have_set(ctx, name)
    };
    // A variable that holds the people themselves may name those of the next stage by now.
    let is_threshold = |name: &str| {
        (ctx.model.asks_at(node).all(|it| !ctx.model.is_only(it, name)) || is_key(name))
            && choices::asks_before_payment(ctx, node)
            && choices::is_guarded_here_or_above(ctx, name)
    };
    let counts = |it: &Changed| {
        it.is_submitted(ctx) || guards_source_of(ctx, node, &it.name) || is_threshold(&it.name)
    };
    let mut names = of_choice_among(ctx, branch, node, since, was_skipped, &counts);
    if !was_skipped {
        names.extend(her_values::outdated_by(ctx, branch, node, since));
        names.extend(turned::outdated_by(ctx, branch, node, since));
    }
    names
}

/// The same for the changes that count.
pub(crate) fn of_choice_among(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
    was_skipped: bool,
    counts: &dyn Fn(&Changed) -> bool,
) -> Vec<Arc<str>> {
    // Nobody knows whom a worker would name now.
    let is_by_worker = people::are_named_by_worker(ctx.model, node)
        || people::listener::has_set_at(ctx, node).is_some();
    if !people::may_vary(ctx.model, node) {
        return Vec::new();
    }
    let mut changed = changed(ctx.state(), branch, since, 0);
    changed.retain(counts);
    let then = changed.iter().map(|it| (it.name.clone(), it.then.clone().unwrap_or(Value::Null)));
    let then: Variables = then.collect();
    let skip = rules_of(ctx, node).auto_skip.as_ref();
    let mut names = Vec::new();
    for asked in ctx.model.asks_at(node).filter(|it| (Some(*it) == skip) == was_skipped) {
        // The expression sees the local variables that the node makes of them.
        let inputs = &ctx.element(node).extras().inputs;
        let read = ctx.model.read_by(asked).chain(ctx.model.read_by_mappings(inputs));
        let read: Vec<_> = read.filter(|it| then.contains_key(*it)).collect();
        let with = |values: &Variables| {
            let mut more = values.clone();
            more.extend(
                io_mapping::evaluated_with(ctx, branch, inputs, values).unwrap_or_default(),
            );
            evaluate::value_with(ctx, branch, asked, &more).ok()
        };
        let is_same_over = |own: Variables| {
            let old = Variables::from_iter(own.clone().into_iter().chain(then.clone()));
            with(&old).is_some_and(|old| Some(old) == with(&own))
        };
        let is_same = || {
            is_same_over(Variables::new())
                && is_same_over(reused::earlier_values(ctx, branch, since))
        };
        let is_unknown =
            || ctx.model.has_bean_call(asked) || locals::reads_ended(ctx, branch, node, asked);
        if !read.is_empty() && (is_unknown() || !is_same()) {
            names.extend(read.into_iter().cloned());
        }
    }
    if !was_skipped && is_by_worker {
        let guarded = changed.iter().filter(|it| it.was_set() && guards(ctx, node, &it.name));
        names.extend(guarded.map(|it| it.name.clone()));
    }
    names.extend(
        ctx.model.collection_of(node).and_then(|it| then.get_key_value(it)).map(|it| it.0.clone()),
    );
    names
}

/// The variables because of which the `skipExpression` of a node would not leave it out any more.
fn of_skip(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let Some(skip) = element::skip_of(ctx, branch, node) else { return Vec::new() };
    let has_opened = state.account().opening(node).is_some_and(|it| it.at >= visit.gave);
    if visit.done.is_some() || !visit.called.is_empty() || has_opened {
        return Vec::new();
    }
    let mut changed = changed(state, branch, visit.gave, 0);
    let then = changed.iter().map(|it| (it.name.clone(), it.then.clone().unwrap_or(Value::Null)));
    let with = |values: &Variables| evaluate::value_with(ctx, branch, skip, values).ok();
    let may_differ = ctx.model.has_bean_call(skip)
        || (with(&then.collect()) != Some(Value::Bool(false))
            && [Variables::new(), reused::earlier_values(ctx, branch, visit.gave)]
                .iter()
                .any(|it| with(it) != Some(Value::Bool(true))));
    changed.retain(|it| {
        may_differ
            && ctx.model.read_by(skip).any(|name| *name == it.name)
            && choices::LeftOut::of(node).is_concerned(ctx, &it.name, Some(it.is_submitted(ctx)))
    });
    changed.into_iter().map(|it| it.name).collect()
}

/// Does the same as [`of_choice`] for the people that the rules of a node chose last.
pub(crate) fn of_people(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Vec<Arc<str>> {
    let opening = ctx.state().account().opening(node);
    let chosen =
        opening.into_iter().flat_map(|it| of_choice(ctx, branch, node, it.chosen_at, false));
    chosen.chain(of_removals(ctx, branch, node, 0)).collect()
}

/// The variables that outdate the removal of an approver. It was for the values of its time, like a vote.
fn of_removals(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex, waived: u64) -> Vec<Arc<str>> {
    let removals = ctx.state().removals_at((branch, node));
    let changed = removals.flat_map(|at| changed(ctx.state(), branch, at.max(waived), 0));
    changed.filter(|it| outdates(ctx, node, it)).map(|it| it.name).collect()
}

/// The approvals of people at a visit. What the initiator does with her own request is none, unless
/// the node guards something.
fn approvals<'v>(
    ctx: &Ctx<'_>,
    visit: &'v Visit,
    votes: &'v [Arc<Transition>],
) -> Vec<&'v Transition> {
    let is_guarded = !rules_of(ctx, visit.element).guarded.is_empty();
    let counts = |it: &&Transition| {
        it.element == visit.element
            && is_approval(it.decision.as_deref())
            && (is_guarded || ctx.state().initiator() != Some(&it.operator))
    };
    votes.iter().map(AsRef::as_ref).filter(counts).collect()
}

/// The variables that outdate a visit of a branch.
pub(crate) fn of_visit(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
    let is_covered = waivers::covers(ctx, DebtKind::Value, visit.gave);
    let mut chosen = locals::of_holder(ctx, branch, visit, waived);
    if !is_covered {
        chosen.extend(choices::outdated_by(ctx, branch, visit));
        chosen.extend(of_skip(ctx, branch, visit));
        chosen.extend(derived::members::stale(ctx, branch, visit));
    }
    let source = ctx.element(node);
    // A repeated task may have had no run at all.
    let no_run = (source.extras().repeat.is_some() && visit.left > 0).then_some(Opening {
        at: visit.gave,
        chosen_at: visit.gave,
        chosen_before: 0,
    });
    let opening = state.account().opening(node).or(no_run);
    if let (ElementKind::CallActivity(_), Some(opening), None) =
        (&source.kind, opening, visit.region)
    {
        chosen.extend(of_call(ctx, branch, visit, opening.at.max(waived)));
        if waived == 0 && opening.at <= visit.gave {
            chosen.extend(handed_in::handed_back(ctx, branch, visit));
        }
    }
    let (ElementKind::UserTask(_), Some(opening)) = (&ctx.element(node).kind, opening) else {
        return chosen;
    };
    let done = visit.done.as_deref();
    if done.is_some_and(|done| !is_approval(done.decision.as_deref())) {
        return Vec::new();
    }
    let automatic = done.and_then(|done| done.automatic.as_ref());
    if done.is_some() || visit.region.is_some() || no_run.is_some() {
        let was_skipped = automatic == Some(&Automatic::Skipped);
        // The runs of a repeated task are chosen when it opens, which may be before any of them does.
        let has_run =
            |region| state.region(region).branches.iter().any(|it| state.branch(*it).at.is_over());
        let since = if done.is_some() || (visit.left > 0 && visit.region.is_some_and(has_run)) {
            opening.chosen_at
        } else {
            visit.gave
        };
        chosen.extend(of_choice(ctx, branch, node, since.max(waived), was_skipped));
    }
    if done.is_some() || visit.region.is_some() {
        chosen.extend(of_earlier_steps(ctx, branch, visit, waived));
    }
    let Some(done) = done else { return chosen };
    chosen.extend(of_removals(ctx, branch, node, waived));
    if !is_covered && done.automatic.is_none() {
        chosen.extend(of_own_copies(ctx, visit));
    }
    chosen.extend(of_empty_node(ctx, branch, node, done, waived));
    let is_silent = matches!(automatic, Some(Automatic::Repeated { .. } | Automatic::Deadline));
    let votes = approvals(ctx, visit, &visit.decided).into_iter().map(|it| it.revision);
    // Input mappings show people the values from when their task opened.
    let shown_at = if ctx.element(node).extras().inputs.is_empty() { u64::MAX } else { opening.at };
    let changed = votes
        .chain(is_silent.then_some(done.revision))
        .flat_map(|vote| changed(state, branch, vote.min(shown_at).max(waived), vote))
        .filter(|it| !copies::has_come_out(ctx, branch, visit, &it.name));
    changed.filter(|it| outdates(ctx, node, it)).map(|it| it.name).chain(chosen).collect()
}

/// What a new submit has changed of what a node guards, if that found nobody. The directory may have somebody now.
fn of_empty_node(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    done: &Done,
    waived: u64,
) -> Vec<Arc<str>> {
    if done.automatic != Some(Automatic::Nobody) {
        return Vec::new();
    }
    let changed = changed(ctx.state(), branch, done.revision.max(waived), 0).into_iter();
    changed
        .filter(|it| it.is_submitted(ctx) && guards(ctx, node, &it.name))
        .map(|it| it.name)
        .collect()
}

/// The guarded variables that people saw or sent as the task's own, and that have not come to the process.
fn of_own_copies(ctx: &Ctx<'_>, visit: &Visit) -> Vec<Arc<str>> {
    let (state, source) = (ctx.state(), ctx.element(visit.element));
    if source.parent.is_some() || source.extras().repeat.is_some() {
        return Vec::new();
    }
    let is_mapped = |name: &str| {
        let mut mappings = source.extras().inputs.iter().chain(&source.extras().outputs);
        mappings.any(|it| it.target.first().is_some_and(|it| it == name))
    };
    let is_lost = |(name, saw): &(&Arc<str>, &Value)| {
        rules_of(ctx, visit.element).guarded.iter().any(|it| it == &***name)
            && !is_mapped(name)
            && state.variable_in(Instance::ROOT_REGION, name).is_some_and(|now| now != *saw)
    };
    visit.guarded.iter().flat_map(|it| it.iter()).filter(is_lost).map(|it| it.0.clone()).collect()
}

/// The variables that outdate a temporary step of an earlier round. One behind the node is asked again by itself
/// when the token leaves.
fn of_earlier_steps(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, waived: u64) -> Vec<Arc<str>> {
    let steps = earlier_steps(ctx.state(), branch, visit).into_iter();
    let votes = steps.filter(|(step, _)| step.before || visit.left > 0).map(|it| it.1);
    let changed = votes.flat_map(|vote| changed(ctx.state(), branch, vote.max(waived), vote));
    changed.filter(|it| outdates(ctx, visit.element, it)).map(|it| it.name).collect()
}

/// The variables that have changed since a call opened, and that concern the people of the called process.
fn of_call(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, opened_at: u64) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let is_waived = state.account().waived_at(DebtKind::Value, visit.gave).is_some();
    let since =
        if visit.called.is_empty() || is_waived { opened_at } else { opened_at.min(visit.gave) };
    let is_whole = !visit.called.is_empty() || is_at(state, branch, node);
    // A new submit in another call repeats no work for people who guard nothing.
    let is_submitted =
        |it: &Changed| it.is_by_submit || (it.is_submitted(ctx) && !calls::sends(ctx, node));
    let concerns = |it: &Changed| {
        called::had_approved(ctx, visit, &it.name)
            || (is_whole && calls::rests_on(ctx, node, &it.name, is_submitted(it)))
            || (is_whole && called::was_approved_in_another_process(ctx, node, &it.name))
    };
    // What was not there before counts if it is expected, and has not set it itself.
    let is_later = |it: &Changed| {
        visit.left > 0 && state.account().was_changed(&it.name, visit.left.max(since), u64::MAX)
    };
    // The called instance may have gone on with a value that the caller had only for a while.
    let mut later =
        if visit.left > 0 { changed(state, branch, visit.left.max(since), 0) } else { Vec::new() };
    later.retain(|it| called::has_changed_to(ctx, visit, it));
    let mut changed = changed(state, branch, since, visit.gave);
    changed.append(&mut later);
    changed.retain(|it| {
        let is_of_others = is_later(it) || is_at(state, branch, node);
        let is_expected = || {
            calls::expects(ctx, node, &it.name)
                || (it.is_submitted(ctx) && calls::rests_on(ctx, node, &it.name, false))
        };
        let was_there = it.was_set() || (is_of_others && is_expected());
        (was_there && concerns(it))
            || ((it.was_set() || is_of_others) && calls::would_ask_others(ctx, branch, visit, it))
            || (is_later(it) && calls::hands_back_guarded(ctx, visit, &it.name))
    });
    // A new call must not come before the news that this one was refused.
    if !changed.is_empty() && is_at(state, branch, node) && called::is_failing(ctx, branch) {
        return Vec::new();
    }
    changed.into_iter().map(|it| it.name).collect()
}

/// True while a branch waits for the instance that it has called at a node.
pub(super) fn is_at(state: &Instance, branch: LocalId, call: ElementIndex) -> bool {
    let Place::Activity(id) = state.branch(branch).at else { return false };
    state
        .activity(id)
        .is_some_and(|it| it.element == call && matches!(it.state, ActivityState::Call(_)))
}

/// True if anything can be outdated at all.
pub(crate) fn may_be_outdated(ctx: &Ctx<'_>) -> bool {
    let (state, guarded) = (ctx.state(), ctx.model.guarded());
    let has_changed = |name: &String| {
        name == EVERY
            || state.changed_at(name) > 0 && {
                let mut changes = state.account().changes_since(0);
                changes.any(|it| it.before.iter().any(|it| *it.0 == **name))
            }
    };
    state.account().has_changes()
        && (state.account().submitted_at() > 0
            || ctx.model.has_calls()
            || state.parent().is_some()
            || ctx.model.guards_derived()
            || guarded.iter().any(has_changed))
}

/// The visits on the way to a branch, or anywhere, that are outdated. The oldest comes first. A flow that
/// an event sub-process has replaced does not go on, so its visits are left out.
pub(crate) fn outdated(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let mut found = outdated_before(ctx, to);
    found.retain(|it| !is_replaced(ctx, it.element));
    found
}

/// All outdated visits. Those of a replaced flow count for what is guarded.
pub(super) fn outdated_anywhere(ctx: &Ctx<'_>) -> Vec<Entry> {
    let mut found = outdated_before(ctx, None);
    let is_approved = |it: &Entry| {
        let visit = it.spot.visit(ctx.state());
        let guards = |name: &String| guards(ctx, it.element, name);
        (visit.done.is_some() && it.names.iter().any(guards))
            || (visit.done.is_none() && it.names.iter().any(|it| choices::is_guarded(ctx, it)))
            || matches!(ctx.element(it.element).kind, ElementKind::CallActivity(_))
    };
    found.retain(|it| !is_replaced(ctx, it.element) || is_approved(it));
    found
}

/// Those of them that [`outdated`] leaves out.
pub(super) fn outdated_in_replaced_flow(ctx: &Ctx<'_>) -> Vec<Entry> {
    let may_be = choices::all(ctx).any(|it| ctx.element(it).is_event_sub_process());
    let mut found = if may_be { outdated_anywhere(ctx) } else { Vec::new() };
    found.retain(|it| is_replaced(ctx, it.element));
    found
}

/// True for a node in a flow that an event sub-process has replaced.
pub(crate) fn is_replaced(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let around = || ctx.model.around(node).map(Some).chain([None]);
    let starts = around().skip(1).flat_map(|scope| ctx.model.event_starts(scope));
    let interrupting = starts.filter(|it| ctx.model.is_main(**it));
    let mut by =
        interrupting.map(|it| ctx.element(*it).parent).filter(|by| !around().any(|it| it == *by));
    by.any(|by| ctx.state().visits_that_stand().iter().any(|(_, it)| Some(it.element) == by))
}

fn outdated_before(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    if !may_be_outdated(ctx) {
        return Vec::new();
    }
    last_found::or_find(ctx, to, || find_outdated(ctx, to))
}

fn find_outdated(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let (state, spots) = (ctx.state(), way::current(ctx.model.definition(), ctx.state(), to));
    let mut found = derived::outdated(ctx, &spots);
    let levels = Vec::from_iter(spots.iter().flat_map(|it| levels::before(ctx, *it)));
    for spot in spots.into_iter().chain(levels) {
        let visit = spot.visit(state);
        let mut names: BTreeSet<Arc<str>> = of_visit(ctx, spot.branch, visit).into_iter().collect();
        if is_open_task(state, spot) {
            names.extend(of_people(ctx, spot.branch, visit.element));
        }
        names.extend(times::outdated_by(ctx, spot.branch, visit));
        names.extend(skipped::outdated_by(ctx, spot.branch, visit));
        names.extend(interrupted::left_behind::changed_since(ctx, spot));
        // Beside the flow, people are asked again only for what is guarded.
        let counts = |name: &str| {
            ctx.model.is_main(visit.element) || locals::is_guarded_behind(ctx, visit.element, name)
        };
        names.retain(|name| {
            counts(name)
                && !is_set_anew(ctx, spot, name)
                && !choices::is_left_out_now(ctx, spot, name)
        });
        if !names.is_empty() && !derived::rounds::is_of_paid_run(ctx, visit) {
            let people = visit.done.iter().flat_map(|it| it.handlers.clone()).collect();
            let names = names.iter().map(ToString::to_string).collect();
            found.push(Entry {
                people,
                names,
                ..Entry::new(DebtKind::Value, state, spot, visit.gave)
            });
        }
    }
    found.sort_by_key(|it| it.id);
    found
}

/// True if a script before a visit has set a variable once more in a later run of their sub-process,
/// and that run has to pass the same node. Then each run approves its own value, unless the earlier one still
/// goes on.
fn is_set_anew(ctx: &Ctx<'_>, spot: Spot, name: &str) -> bool {
    let (state, node) = (ctx.state(), spot.visit(ctx.state()).element);
    if ctx.element(node).parent.is_none_or(|it| ctx.element(it).extras().repeat.is_none())
        || state.region(state.scope_of(spot.branch)).open
    {
        return false;
    }
    let is_script_before = |element: ElementIndex| {
        is_script(&ctx.element(element).kind)
            && state.branch(spot.branch).path[..spot.index].iter().any(|it| it.element == element)
            && !can_approve(ctx.model.definition(), Point::Out(element), Some(node))
    };
    let (since, until) =
        (spot.visit(state).left, |it: &Visit| if it.left > 0 { it.left } else { u64::MAX });
    since > 0
        && state.visits_that_stand().into_iter().any(|(_, it)| {
            it.gave > since
                && state.account().was_changed(name, it.gave, until(it))
                && !state.account().was_changed(name, since, it.gave)
                && is_script_before(it.element)
        })
}

/// True for a step that the engine computes itself.
pub(crate) fn is_script(kind: &ElementKind) -> bool {
    match kind {
        ElementKind::ServiceTask(it) => matches!(it.as_ref(), ServiceTask::Expression { .. }),
        _ => matches!(kind, ElementKind::BusinessRuleTask(_)),
    }
}

fn is_open_task(state: &Instance, spot: Spot) -> bool {
    let branch = state.branch(spot.branch);
    spot.index + 1 == branch.path.len()
        && matches!(branch.at, Place::Activity(id) if state.task(id).is_some() && crate::approval::step_of(state, id).is_none())
}

/// See [`super::changes_after_approval`].
pub(super) fn late_changes(ctx: &Ctx<'_>) -> Vec<LateChange> {
    let (state, mut found) = (ctx.state(), Vec::new());
    let mut add = |branch: LocalId, visit: &Visit, votes: &[Arc<Transition>]| {
        for vote in approvals(ctx, visit, votes) {
            let changed = changed(state, branch, vote.revision, vote.revision).into_iter();
            found.extend(changed.filter(|it| saw(ctx, visit.element, it)).map(|it| LateChange {
                name: it.name.to_string(),
                node: ctx.element(visit.element).id.clone(),
                approver: vote.operator.clone(),
                by: it.by.as_deref().map(str::to_owned),
            }));
        }
    };
    for spot in
        way::current(ctx.model.definition(), state, None).into_iter().take(crate::CURRENT_MAX)
    {
        add(spot.branch, spot.visit(state), &spot.visit(state).decided);
    }
    for (id, open) in state.activities().having(Measure::Tasks).take(crate::CURRENT_MAX) {
        if let Some(visit) = state.branch(open.branch).path.last() {
            add(open.branch, visit, &state.votes_of(*id));
        }
    }
    found
}
