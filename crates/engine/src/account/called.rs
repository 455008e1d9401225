//! Reads the accounts of called instances, however their calls have ended.
//!
//! An instance that ends by itself tells its caller. If an event breaks the call off, nobody does, and a
//! call need not hand its values back. So the caller looks for itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{
    CallActivity, Element, ElementIndex, ElementKind, EndEvent, Mapping, Repeat, Text, Throw,
};
use expr::Value;

use super::combined::inputs::Answer;
use super::refusals::Read;
use super::shared_lines::has_fallen_through;
use super::trail::Trail;
use super::versions::had_other_terms;
use super::{
    Entry, Point, calls, can_reach, choices, copies, handed_in, refusals, refused_ends, rests,
    unfinished_calls, way, words,
};
use crate::back::Spot;
use crate::command::{Command, DefinitionRef, Variables};
use crate::ctx::Ctx;
use crate::data::computed;
use crate::event::{DebtKind, Outcome, OutcomeClass};
use crate::instance::{ActivityState, Doer, Instance, Measure, OUTCOME_VARIABLES, Place, Visit};
use crate::key::{Key, LocalId};
use crate::model::readers::{Reader, at_place};
use crate::model::{self, Model, Role};
use crate::{approval, is_refusal};

/// Reads another instance of the family. They are all kept as long as its first is.
pub(crate) fn inside<T>(ctx: &Ctx<'_>, key: Key, read: impl FnOnce(&Ctx<'_>) -> T) -> Option<T> {
    let instance = ctx.library.instance(key)?;
    let model = ctx.library.model(instance.definition())?;
    Some(read(&Ctx::new(&model, ctx.library, &instance, ctx.now, ctx.limits, &Command::Cancel)))
}

/// The process that a call has started last, in the version that runs there now. No caller hears of a migration.
pub(super) fn process(ctx: &Ctx<'_>, call: ElementIndex) -> Option<DefinitionRef> {
    let (state, started) = (ctx.state(), ctx.state().account().called(call)?);
    let children = |number| match &state.effects().get((call, number))?.work {
        Doer::Call(_, children) => children.last().copied(),
        _ => None,
    };
    let child = (1..=state.visits(call)).rev().find_map(children);
    let now = child.and_then(|it| ctx.definition_of(it)).filter(|it| it.key == started.key);
    now.or_else(|| Some(started.clone()))
}

/// The model of that process, for each call that was made.
pub(super) fn models(ctx: &Ctx<'_>) -> impl Iterator<Item = (ElementIndex, Arc<Model>)> {
    let calls = ctx.state().account().calls();
    calls.filter_map(|call| Some((call, ctx.library.model(&process(ctx, call)?)?)))
}

/// The instances that an instance waits for, each with its call.
pub(super) fn running(state: &Instance) -> impl Iterator<Item = (ElementIndex, Key)> {
    state.activities().having(Measure::Calls).filter_map(|(_, it)| match &it.state {
        ActivityState::Call(call) => Some((it.element, call.child?)),
        _ => None,
    })
}

/// The last instance of each call that the flow has left.
pub(super) fn finished(state: &Instance) -> BTreeMap<ElementIndex, Key> {
    let visits = state.visits_that_stand().into_iter().filter(|it| it.1.left > 0);
    visits.filter_map(|(_, it)| Some((it.element, *it.called.last()?))).collect()
}

/// The instances that the visits which count have called, whether they have ended, were broken off or are running.
pub(crate) fn instances(ctx: &Ctx<'_>) -> Vec<(Key, Spot)> {
    let (state, mut found) = (ctx.state(), Vec::new());
    for spot in way::current(ctx.model.definition(), state, None) {
        let broken_off = state.account().broken_off(spot.visit(state)).map(|it| it.child);
        found.extend(
            spot.visit(state).called.iter().copied().chain(broken_off).map(|it| (it, spot)),
        );
    }
    for (_, open) in state.activities().having(Measure::Calls) {
        if let ActivityState::Call(call) = &open.state {
            let index = state.branch(open.branch).path.len() - 1;
            found.extend(call.child.map(|it| (it, Spot { branch: open.branch, index })));
        }
    }
    found
}

/// True if a branch waits for an instance that has ended without completing. The news of that is on its way.
pub(crate) fn is_failing(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let Place::Activity(id) = ctx.state().branch(branch).at else { return false };
    let Some(ActivityState::Call(call)) = ctx.state().activity(id).map(|it| &it.state) else {
        return false;
    };
    let child = call.child.and_then(|it| ctx.library.instance(it));
    child.is_some_and(|it| it.outcome().is_some_and(|it| it.class != OutcomeClass::Completed))
}

/// True if something was done in a running call that can't be taken back. The news of that may still
/// be on its way.
pub(crate) fn has_worked(ctx: &Ctx<'_>, child: Key) -> bool {
    let has_worked = |there: &Ctx<'_>| {
        let state = there.state();
        state.has_told_work()
            || state.outcome().is_some()
            || running(state).any(|it| has_worked(there, it.1))
    };
    inside(ctx, child, has_worked) == Some(true)
}

/// Whether the refusal of a called instance was read in its caller. None if there is none. An error event has
/// read it if it names the rejection, or if the refusal has led to that error.
pub(super) fn refusal(ctx: &Ctx<'_>, spot: Spot) -> Option<Read> {
    let (visit, unread) = (spot.visit(ctx.state()), Read::Not { is_computed: false });
    if let Some(call) = ctx.state().account().broken_off(visit) {
        let read = |there: &Ctx<'_>| {
            let throws =
                |it: &EndEvent| it.throws.iter().any(|it| matches!(it, Throw::Error { .. }));
            let stands = refuses_apart_from(there, |end| call.is_by_error && throws(end));
            if !(call.is_by_error && is_rejected(there)) && stands {
                return Some(unread);
            }
            let mut visits =
                way::current(there.model.definition(), there.state(), None).into_iter();
            let was_refused = is_rejected(there)
                || visits.any(|it| refusals::is_refused(there, it.visit(there.state())));
            let is_caught = spot.index + 1 < ctx.state().branch(spot.branch).path.len();
            (call.is_by_error && was_refused && is_caught)
                .then_some(Read::At(Spot { index: spot.index + 1, ..spot }))
        };
        return inside(ctx, call.child, read).flatten();
    }
    let child = visit.called.last().filter(|_| is_for_lines(ctx, visit))?;
    let outcome = ctx.library.instance(*child)?.outcome().cloned();
    let outcome = outcome.filter(|it| it.class == OutcomeClass::Rejected)?;
    let approvals = inside(ctx, *child, approving_codes).unwrap_or_default();
    Some(first_reading(ctx, spot, &outcome, &approvals).map_or(unread, Read::At))
}

/// The codes with which a process can end as approved. If some of them plainly say so, the others don't count.
fn approving_codes(ctx: &Ctx<'_>) -> Vec<String> {
    let definition = ctx.model.definition();
    let all = definition.indexed();
    let codes = all.filter_map(|(at, it)| {
        let ElementKind::EndEvent(end) = &it.kind else { return None };
        let refuses = end.rejected || is_refusal(&end.outcome) || way::fails(definition, at);
        (it.parent.is_none() && ctx.model.is_main(at) && !refuses).then(|| end.outcome.clone())
    });
    let (plain, others): (Vec<_>, Vec<_>) = codes.partition(|it| words::is_yes(it));
    if plain.is_empty() { others } else { plain }
}

/// True if lines can read how a call has ended. A file that maps this for its workers alone says that the
/// flow goes on with it.
fn is_for_lines(ctx: &Ctx<'_>, call: &Visit) -> bool {
    let is_ahead = || {
        let ahead = can_reach(ctx.model.definition(), [Point::Out(call.element)], None);
        ahead.into_iter().any(|at| may_read_end(ctx, call, at))
    };
    !had_other_terms(ctx, call)
        && ctx.model.reads_behind(call.element, true, &OUTCOME_VARIABLES)
        && is_ahead()
}

/// The first choice behind a call that has seen its rejection, and would have been another for an approval.
fn first_reading(
    ctx: &Ctx<'_>,
    call: Spot,
    outcome: &Outcome,
    approvals: &[String],
) -> Option<Spot> {
    let (state, node, readers) =
        (ctx.state(), call.visit(ctx.state()).element, ctx.model.end_readers());
    let end = |code: &str, class: OutcomeClass| -> Variables {
        let words = [code, class.as_str()].map(Value::from);
        OUTCOME_VARIABLES.map(Arc::from).into_iter().zip(words).collect()
    };
    let codes = [""].into_iter().chain(approvals.iter().map(String::as_str));
    let others = codes.map(|code| end(code, OutcomeClass::Completed));
    let ends: Vec<Variables> =
        [end(&outcome.code, outcome.class)].into_iter().chain(others).collect();
    let runs = state.region(state.branch(call.branch).region);
    let runs_again = runs.element == Some(node) && runs.branches.last() != Some(&call.branch);
    let (since, left) = (call.visit(state).gave, call.visit(state).left);
    let (mut trail, left) = (Trail::default(), left.max(since));
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    way.skip_while(|it| *it != call).find(|&spot| {
        let visit = spot.visit(state);
        // The visit of all runs together follows the last run.
        let is_own = spot == call || visit.region == Some(state.branch(call.branch).region);
        if !is_own && visit.gave < since {
            return false;
        }
        trail.forget_changed(ctx, spot);
        let is_call = matches!(ctx.element(visit.element).kind, ElementKind::CallActivity(_));
        let is_replaced = |name: &&str| state.account().was_changed(name, left, visit.gave);
        let is_last = !is_own && !OUTCOME_VARIABLES.iter().any(is_replaced);
        let places = [
            (Point::In(visit.element), is_last),
            (Point::Out(visit.element), is_own || (is_last && !is_call)),
        ];
        for (at, sees_it) in places {
            for it in at_place(readers, at) {
                let mut names = ctx.model.read_by(&it.expression);
                let reads = trail.feeds(it)
                    || (sees_it && names.any(|name| OUTCOME_VARIABLES.contains(&&**name)));
                match &it.role {
                    Role::Computes(Some(name)) if reads => {
                        trail.add(ctx, spot, (name, &it.expression), &ends);
                    }
                    Role::Again if reads && runs_again => return true,
                    Role::Choice if reads => return true,
                    _ => {}
                }
            }
        }
        let reading = || trail.conditions(at_place(readers, Point::Out(visit.element)), |_| true);
        trail.is_read(ctx, spot, node, |it| after_others(ctx, spot, it, &ends))
            && !has_fallen_through(ctx, spot, node, &reading(), &ends[1..])
    })
}

/// What an answer would be after each other end, if some lines, or a script for them, have seen the first of these.
fn after_others(
    ctx: &Ctx<'_>,
    lines: Spot,
    answer: &Answer,
    ends: &[Variables],
) -> Option<Vec<Value>> {
    let own = ends[0].get(&answer.name)?;
    let has_seen = match &lines.visit(ctx.state()).decision {
        Some(choice) if answer.spot == lines => {
            let mut seen = ends[0].iter().filter_map(|it| Some(choice.inputs.get(it.0)? == it.1));
            seen.next() == Some(true) && seen.all(|it| it)
        }
        _ => answer.value == *own,
    };
    has_seen.then(|| ends[1..].iter().map(|it| it[&answer.name].clone()).collect())
}

/// True if a choice at a place can read how a call has ended.
pub(super) fn may_read_end(ctx: &Ctx<'_>, call: &Visit, at: Point) -> bool {
    let chooses = |it: &Reader| matches!(it.role, Role::Line | Role::Choice | Role::Again);
    !call.called.is_empty() && at_place(ctx.model.end_readers(), at).iter().any(chooses)
}

/// True if the initiator has changed a variable in a new submit in the instance whose call ended at a revision.
pub(super) fn was_submitted_in(ctx: &Ctx<'_>, ended_at: u64, name: &str) -> bool {
    let visits = ctx.state().visits_that_stand().into_iter().map(|(_, visit)| visit);
    let mut children = visits.filter(|it| it.gave == ended_at).flat_map(|it| &it.called);
    let is_hers = |there: &Ctx<'_>| {
        let changed = rests::changed(there.state(), Instance::ROOT_BRANCH, 0, 0);
        changed.iter().any(|it| &*it.name == name && it.is_submitted(there))
    };
    children.any(|child| inside(ctx, *child, is_hers) == Some(true))
}

/// True if a call that ended before a revision has got or made a variable that was entered for the initiator there.
pub(super) fn was_entered_in(ctx: &Ctx<'_>, until: u64, name: &str) -> bool {
    let visits = ctx.state().visits_that_stand().into_iter().map(|(_, visit)| visit);
    visits.filter(|it| it.gave < until && !it.called.is_empty()).any(|visit| {
        let source = ctx.element(visit.element);
        let ElementKind::CallActivity(call) = &source.kind else { return false };
        let mut changes = ctx.state().account().changes_since(visit.gave);
        let has_made_it = changes.any(|it| {
            it.writer.as_ref().is_some_and(|it| it.vote == visit.gave)
                && it.before.iter().any(|it| &*it.0 == name)
        });
        let got = calls::handed(ctx.model, visit.element, name);
        let outputs = [&call.outputs, &call.own.outputs, &source.extras().outputs];
        let outputs = outputs.into_iter().flat_map(|it| it.chunks(1));
        let own = outputs.filter(|it| it[0].target.first().is_some_and(|it| it == name));
        let read = own.flat_map(|it| ctx.model.read_by_mappings(it)).map(|it| &**it);
        let made = read.chain([name]).filter(|_| has_made_it);
        let names: Vec<&str> = made.chain(got.iter().map(String::as_str)).collect();
        let is_hers = |there: &Ctx<'_>| {
            names.iter().any(|it| rests::is_entered_for_initiator(there, it, u64::MAX))
        };
        !names.is_empty()
            && visit.called.iter().any(|child| inside(ctx, *child, is_hers) == Some(true))
    })
}

/// True if the instance of a call has itself given a variable the value that this had before a change.
pub(super) fn has_changed_to(ctx: &Ctx<'_>, call: &Visit, change: &rests::Changed) -> bool {
    let has_it = |there: &Ctx<'_>| {
        let value = there.state().variable(Instance::ROOT_BRANCH, &change.name);
        there.state().has_changed_since_start(&change.name)
            && value.is_some_and(|it| change.was(it))
    };
    call.called.iter().any(|child| inside(ctx, *child, has_it) == Some(true))
}

/// True if the file, and no person, has given a variable its value at a visit: by a script, by a mapping that
/// builds on the old value, or by such a step of a called instance.
pub(crate) fn computes(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let source = ctx.element(visit.element);
    let builds_on_it = |mapping: &[Mapping]| {
        let mut read = ctx.model.read_by_mappings(mapping);
        let builds_on = |it: &str| {
            let is_copy = ctx.model.copies(&mapping[0], it);
            (it == name && !is_copy) || copies::builds_on(ctx, visit.element, (it, is_copy), name)
        };
        mapping[0].target == [name] && read.any(|it| builds_on(it))
    };
    let has_computed = |there: &Ctx<'_>| {
        let at = there.state().changed_at(name);
        let mut visits = there.state().visits_that_stand().into_iter().map(|it| it.1);
        visits.any(|it| (it.gave..it.left).contains(&at) && computes(there, it, name))
    };
    rests::is_script(&source.kind)
        || source.extras().outputs.chunks(1).any(builds_on_it)
        || visit.called.iter().any(|child| inside(ctx, *child, has_computed) == Some(true))
}

pub(crate) fn is_rejected(ctx: &Ctx<'_>) -> bool {
    ctx.state().outcome().is_some_and(|it| it.class == OutcomeClass::Rejected)
}

/// True if an instance has a refusal that stands, or a task that can only be refused any more.
pub(crate) fn refuses(ctx: &Ctx<'_>) -> bool {
    refuses_apart_from(ctx, |_| false)
}

/// The same, if some of its rejected ends don't count.
fn refuses_apart_from(ctx: &Ctx<'_>, is_answered: impl Fn(&EndEvent) -> bool) -> bool {
    let state = ctx.state();
    let tasks = state.activities().having(Measure::Tasks);
    let mut tasks = tasks.filter(|(_, it)| ctx.model.speaks_for_request(it.element));
    is_rejected(ctx)
        || refusals::unsettled(ctx).iter().any(|it| !it.may_be_mended)
        || refused_ends::counting(ctx).any(|it| !is_answered(it))
        || tasks.any(|(id, _)| is_refusal(&approval::lost_refusals::word_of(ctx, *id)))
        || running(state).any(|it| inside(ctx, it.1, refuses) == Some(true))
}

/// The debt of a call in whose instance, or further down, somebody has refused beside the flow.
pub(super) fn refused_beside(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let has_one = |there: &Ctx<'_>| {
        let mut way = way::current(there.model.definition(), there.state(), None).into_iter();
        !refusals::of_side_branches(there).is_empty()
            || refused_ends::has_one_beside(there)
            || way.any(|it| refused_beside(there, it).is_some())
    };
    let broken_off = state.account().broken_off(visit).map(|it| it.child);
    let mut children = visit.called.last().copied().into_iter().chain(broken_off);
    (children.any(|it| inside(ctx, it, has_one) == Some(true))
        && state.account().waived_at(DebtKind::Refusal, visit.gave).is_none())
    .then(|| Entry::new(DebtKind::Refusal, state, spot, visit.gave))
}

/// True for a call that was broken off without a refusal, after its lines had read a guarded value.
pub(super) fn was_ended_by_value(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let has_chosen = |there: &Ctx<'_>| {
        let guarded = there
            .state()
            .variables()
            .into_keys()
            .filter(|it| calls::is_guarded_or_ruled(there, it));
        let made = BTreeSet::from_iter(guarded.flat_map(|it| there.model.made_of(&it)));
        let visits = there.state().visits_that_stand();
        let mut choices = visits.iter().filter(|it| it.1.decision.is_some());
        choices.any(|it| choices::read_at(there, it.1.element).any(|it| made.contains(&**it)))
    };
    let call = ctx.state().account().broken_off(spot.visit(ctx.state()));
    call.is_some_and(|it| inside(ctx, it.child, has_chosen) == Some(true))
        && refusal(ctx, spot).is_none()
}

/// True if an approval in the instance of a call that was broken off guards a variable of the caller. If the call
/// was waived since, the waiver is compared instead.
pub(super) fn had_approved(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let account = ctx.state().account();
    let approved = account
        .broken_off(visit)
        .filter(|_| !account.is_passed_over_since(visit.element, visit.gave))
        .and_then(|call| inside(ctx, call.child, |there| calls::approved(there, None, false)));
    let names = calls::handed(ctx.model, visit.element, name);
    approved.is_some_and(|approved| names.iter().any(|it| approved.contains(it)))
}

/// True if an earlier visit of a call has started another process than the last, and an approval there guards a
/// variable.
pub(super) fn was_approved_in_another_process(
    ctx: &Ctx<'_>,
    call: ElementIndex,
    name: &str,
) -> bool {
    let state = ctx.state();
    let ElementKind::CallActivity(rules) = &ctx.element(call).kind else { return false };
    if state.visits(call) < 2 || matches!(rules.called, Text::Literal(_)) {
        return false;
    }
    let (last, names) = (state.account().called(call), calls::handed(ctx.model, call, name));
    let has_approved = |there: &Ctx<'_>| {
        last.is_some_and(|it| it.key != there.state().definition().key)
            && calls::approved(there, None, false).iter().any(|it| names.contains(it))
    };
    let visits = state.visits_that_stand().into_iter().filter(|it| it.1.element == call);
    visits.flat_map(|it| &it.1.called).any(|it| inside(ctx, *it, has_approved) == Some(true))
}

/// The variables that a called instance guards, and of which the caller has values that nobody there has approved.
pub(super) fn kept_there(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    not_handed_back(ctx, spot)
        .or_else(|| overwritten(ctx, spot))
        .or_else(|| calls::recalculated(ctx, spot))
}

/// Those to which the call has handed back something else. What a guard has entered with their vote is approved.
fn overwritten(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let [child] = visit.called[..] else { return None };
    let is_approved = |there: &Ctx<'_>, name: &str| {
        let (handed, approved) =
            (calls::handed(ctx.model, visit.element, name), calls::approved(there, None, false));
        let visits = there.state().visits_that_stand();
        let guards = visits
            .iter()
            .filter(|it| handed.iter().any(|name| rests::guards(there, it.1.element, name)));
        let votes = Vec::from_iter(guards.flat_map(|it| &it.1.decided).map(|it| it.revision));
        there.state().variables().iter().any(|(own, value)| {
            state.variable(spot.branch, name) == Some(value)
                && (handed.iter().any(|it| **it == **own)
                    || approved.contains(&**own)
                    || there.state().writer_of(own).is_some_and(|it| votes.contains(&it.vote)))
        })
    };
    // A result may go into another part of a variable than the guard has got.
    let is_handed_alike = |there: &Ctx<'_>, name: &str| {
        let now = handed_in::given(ctx, (spot.branch, visit.element), Variables::new());
        let mut handed = calls::handed(ctx.model, visit.element, name);
        handed.retain(|it| calls::is_guarded_or_ruled(there, it));
        let own = |it: &str| there.state().variable(Instance::ROOT_BRANCH, it);
        // What the instance has taken back comes back as null.
        let is_alike = |it: &String| match now.get(&**it) {
            Some(Value::Null) => own(it).is_none_or(|it| *it == Value::Null),
            given => given.is_some() && own(it) == given,
        };
        !handed.is_empty() && handed.iter().all(is_alike)
    };
    let mut results = rests::changed(state, spot.branch, visit.gave, 0);
    results.retain(|it| {
        it.was_set()
            && (visit.gave..visit.left).contains(&state.changed_at(&it.name))
            && state.account().waived_at(DebtKind::Value, visit.gave).is_none()
            && calls::rests_on(ctx, visit.element, &it.name, false)
            && inside(ctx, child, |there| {
                is_approved(there, &it.name) || is_handed_alike(there, &it.name)
            }) == Some(false)
    });
    let names = Vec::from_iter(results.iter().map(|it| it.name.to_string()));
    (!names.is_empty())
        .then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
}

/// Those whose copies were changed there, and did not come back.
fn not_handed_back(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(call) = &source.kind else { return None };
    let broken_off = state.account().broken_off(visit);
    let has_results = broken_off.is_none_or(|it| it.is_by_error);
    // An error brings variables, but no output mapping runs.
    let is_mapped_back = broken_off.is_none() || (has_results && takes_all(source, call));
    let mut opened_at = state.account().opening(visit.element)?.at;
    if computed::is_run(state, spot.branch, visit.element) {
        opened_at = opened_at.min(visit.gave);
    }
    if (has_results && takes_all(source, call) && model::locals(source).next().is_none())
        || opened_at > visit.gave
        || state.account().is_passed_over_since(visit.element, opened_at + 1)
        || state.account().waived_at(DebtKind::Value, visit.gave).is_some()
    {
        return None;
    }
    let mut own = state.variables_seen(spot.branch);
    let changed = rests::changed(state, spot.branch, opened_at, 0);
    own.retain(|name, _| {
        changed.iter().all(|it| it.name != *name)
            && (calls::rests_on(ctx, visit.element, name, false) || choices::is_guarded(ctx, name))
    });
    let children = visit.called.iter().copied().chain(broken_off.map(|it| it.child));
    let differing = |there: &Ctx<'_>| {
        let mut changed = changed_under_guard(there);
        changed.extend(with_values(there, calls::have_chosen_people(there)));
        changed.retain(|it| !(is_mapped_back && comes_back(ctx, spot, call, &it.0)));
        let differs = |(name, value): &(&Arc<str>, &Value)| {
            let names = calls::handed(ctx.model, visit.element, name);
            changed.iter().any(|it| names.iter().any(|name| **name == *it.0) && it.1 != **value)
        };
        own.iter().filter(differs).map(|(name, _)| name.to_string()).collect::<Vec<_>>()
    };
    let children = children.filter(|_| !own.is_empty());
    let names: BTreeSet<String> =
        children.filter_map(|child| inside(ctx, child, differing)).flatten().collect();
    (!names.is_empty()).then(|| Entry {
        names: names.into_iter().collect(),
        ..Entry::new(DebtKind::Value, state, spot, visit.gave)
    })
}

/// The variables that have changed in an instance or in its unfinished calls and were approved there, with those
/// values. If it has completed, also those that a person or a command has changed, so that its lines may have left
/// out who guards them.
pub(super) fn changed_under_guard(ctx: &Ctx<'_>) -> Vec<(Arc<str>, Value)> {
    let (state, approved) = (ctx.state(), calls::approved(ctx, None, false));
    let has_completed = state.outcome().is_some_and(|it| it.class == OutcomeClass::Completed);
    let is_entered = |name: &str| {
        let is_result =
            |it: &(LocalId, &Visit)| (it.1.gave..it.1.left).contains(&state.changed_at(name));
        state.was_set_by_person(name) || !state.visits_that_stand().iter().any(is_result)
    };
    let mut changed = rests::changed(state, Instance::ROOT_BRANCH, 0, 0);
    changed.retain(|it| {
        approved.contains(&*it.name)
            || (has_completed
                && it.was_set()
                && is_entered(&it.name)
                && calls::is_guarded_or_ruled(ctx, &it.name))
    });
    let mut found = with_values(ctx, changed.into_iter().map(|it| it.name));
    if !has_completed {
        found.extend(unfinished_calls::approved_otherwise(ctx));
    }
    found
}

fn with_values(ctx: &Ctx<'_>, names: impl IntoIterator<Item = Arc<str>>) -> Vec<(Arc<str>, Value)> {
    let value = |name: &str| ctx.state().variable(Instance::ROOT_BRANCH, name).cloned();
    names.into_iter().map(|it| (it.clone(), value(&it).unwrap_or(Value::Null))).collect()
}

pub(super) fn takes_all(source: &Element, call: &CallActivity) -> bool {
    call.own.all_out || (call.all_out && source.extras().outputs.is_empty())
}

/// True if a call hands the value of a variable back, under any name. A yes or no that is made of it is not the value.
fn comes_back(ctx: &Ctx<'_>, spot: Spot, call: &CallActivity, name: &str) -> bool {
    let source = ctx.element(spot.visit(ctx.state()).element);
    let carries = |mapping: &Mapping| {
        let made = mapping.target.first().and_then(|it| ctx.state().variable(spot.branch, it));
        ctx.model.read_by_mappings(std::slice::from_ref(mapping)).any(|it| &**it == name)
            && (!matches!(made, Some(Value::Bool(_))) || ctx.model.copies(mapping, name))
    };
    let collected = match &source.extras().repeat {
        Some(Repeat::MultiInstance(rules)) if call.all_out => rules.output_element.as_ref(),
        _ => None,
    };
    (takes_all(source, call) && model::locals(source).all(|it| it != name))
        || call.outputs.iter().chain(&call.own.outputs).chain(&source.extras().outputs).any(carries)
        || collected.is_some_and(|it| ctx.model.read_by(it).any(|it| &**it == name))
}
