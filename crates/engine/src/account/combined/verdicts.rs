//! A variable that `quorate:verdict` binds stands for decisions, as `decision` does. But it is stored, so whoever
//! wrote last would win, and a value would outlive its task. So it is set anew where several decisions come
//! together, and a branch reads only what was decided on its own way.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, Mapping, Repeat};
use expr::Value;

use super::said::{self, Said};
use super::{called_deputies, weight_at, word_at};
use crate::account::weight::Weight;
use crate::account::{
    Point, called, calls, can_approve, choices, derived, interrupted, rests, way, words,
};
use crate::approval::verdict;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::element::handler::{self, Phase};
use crate::element::{event_sub_process, repetition};
use crate::event::DebtKind;
use crate::instance::{DECISION, Holder, Instance, Visit, is_digest};
use crate::key::LocalId;
use crate::{APPROVE, REJECT, is_refusal, model};

/// What one task has made of a variable.
struct Say {
    rank: Rank,
    /// Null if an event has ended the task.
    value: Value,
    /// When the task, or the call around it, was over. If it is undecided, when the token came.
    at: u64,
}

/// Of several says, the highest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Undecided,
    /// True if it is no plain yes.
    Word(Weight, bool),
    /// True for `reject`.
    Refusal(Weight, bool),
}

/// Whose say an approval needs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Needs {
    One,
    /// That of each run which no completion condition has ended.
    AwaitedRuns,
    AllRuns,
}

impl Say {
    fn is_yes(&self) -> bool {
        matches!(self.rank, Rank::Word(_, false))
    }
}

/// Branches have joined, or runs or a sub-process have ended. Each variable gets the say that counts for all.
pub(crate) fn combine(ctx: &mut Ctx<'_>, branch: LocalId) {
    let found = names(ctx).into_iter().filter_map(|name| {
        let mut says = last_says(ctx, branch, &name);
        let are_several = says.len() > 1;
        says.retain(|it| it.rank != Rank::Undecided);
        let counts =
            |it: &Say| matches!(it.rank, Rank::Refusal(..)) || (are_several && !it.is_yes());
        let differ = says.iter().any(counts);
        let say = says.into_iter().max_by_key(|it| it.rank).filter(|_| differ)?;
        (ctx.state().variable(branch, &name) != Some(&say.value)).then(|| (name.into(), say.value))
    });
    let found = Variables::from_iter(found);
    if !found.is_empty() {
        ctx.set_variables(branch, &found);
    }
}

/// The bound variables of the process, and what its calls may hand back of those of the called ones.
fn names(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let mut names = ctx.model.verdicts().clone();
    for (call, called) in called::models(ctx).filter(|it| !it.1.verdicts().is_empty()) {
        names.extend(called.verdicts().iter().cloned());
        names.extend(calls::outputs(ctx, call).filter_map(|it| it.target.first().cloned()));
    }
    names
}

fn is_bound(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.verdicts().contains(name) || (ctx.model.has_calls() && names(ctx).contains(name))
}

/// What a branch reads in the place of a stored value that is not about its way. None if it reads that value,
/// and null if it has none.
pub(crate) fn read(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Option<Value> {
    let state = ctx.state();
    is_bound(ctx, name).then(|| state.variable(branch, name))??;
    let says = last_says(ctx, branch, name);
    let is_shared = !matches!(state.holder_of(branch, name), Some(Holder::Branch(_)));
    let is_of_other_item = || {
        is_shared && writer(ctx, name).is_some_and(|it| state.is_of_another_item(it.branch, branch))
    };
    let Some(say) = says.into_iter().max_by_key(|it| it.rank) else {
        return (is_of_other_item() && !is_set_on_way(ctx, branch, name)).then_some(Value::Null);
    };
    let is_overwritten = || {
        let mut way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
        let has_read = |it: &Visit| {
            let mut inputs = it.decision.iter().flat_map(|it| it.inputs.keys());
            inputs.any(|it| {
                [DECISION, DECISIONS].contains(&&**it) || ctx.model.made_of(name).contains(&**it)
            })
        };
        state.was_set_by_person(name) && !way.any(|it| it.gave >= say.at && has_read(it))
    };
    let counts = match say.rank {
        Rank::Undecided => is_left_over(ctx, branch, name, &say) && !reads_again(ctx, branch, name),
        _ => is_of_other_item() || (!say.is_yes() && is_overwritten()),
    };
    let default = || default_of(ctx, branch, name).filter(|_| say.rank == Rank::Undecided);
    counts.then(|| default().unwrap_or(say.value.clone()))
}

/// Stored variables as a branch reads them.
pub(crate) fn with_own(ctx: &Ctx<'_>, branch: LocalId, mut stored: Variables) -> Variables {
    for name in names(ctx) {
        match read(ctx, branch, &name) {
            Some(Value::Null) => _ = stored.remove(&*name),
            own => stored.extend(own.map(|it| (name.into(), it))),
        }
    }
    stored
}

/// The value that a variable had before any task answered, unless that approves. From a start, only a refusal counts.
fn default_of(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Option<Value> {
    let state = ctx.state();
    let way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let by_file =
        |it: &&Visit| rests::is_script(&ctx.element(it.element).kind) && sets(ctx, it, name);
    let set_at = way.filter(by_file).map(|it| it.left).max();
    let changes = state.account().changes_at(set_at.unwrap_or(0));
    let own = changes.filter(|it| Some(it.1.holder) == state.holder_of(branch, name));
    let value = own.flat_map(|it| &it.1.before).find(|it| &*it.0 == name)?.1.clone()?;
    let is_given_by = |word| bound_values(ctx, name, word).contains(&value);
    let text = value.to_text();
    let approves = is_given_by(APPROVE) || text == "true" || words::is_yes(&text);
    (is_given_by(REJECT) || (set_at.is_some() && !approves && !is_digest(&value))).then_some(value)
}

/// What the tasks that bind a variable give it after a word. If none does, what those of called processes give theirs.
fn bound_values(ctx: &Ctx<'_>, name: &str, word: &str) -> Vec<Value> {
    let value = |it: &Element| Some(verdict::variable(it, word)?.1);
    let own = choices::all(ctx).filter(|it| binds(ctx, *it, name));
    let mut found = Vec::from_iter(own.filter_map(|it| value(ctx.element(it))));
    for (_, model) in called::models(ctx).filter(|_| !ctx.model.verdicts().contains(name)) {
        found.extend(model.definition().elements.iter().filter_map(value));
    }
    found
}

/// The values that an approval and a refusal would give a variable, if one of these visits was to set it. What the
/// start has given it counts like an approval.
pub(super) fn of_unanswered(ctx: &Ctx<'_>, visits: &[&Visit], name: &str) -> Vec<[Value; 2]> {
    if !visits.iter().any(|it| is_asked(ctx, it, name)) {
        return Vec::new();
    }
    let (state, mut found) = (ctx.state(), pairs(ctx, name));
    let first = state
        .variable(Instance::ROOT_BRANCH, name)
        .filter(|_| !state.has_changed_since_start(name));
    found.extend(first.zip(found.first()).map(|(first, [_, no])| [first.clone(), no.clone()]));
    found
}

/// The values that an approval and a refusal give a variable, for each task that binds it.
pub(super) fn pairs(ctx: &Ctx<'_>, name: &str) -> Vec<[Value; 2]> {
    if !is_bound(ctx, name) {
        return Vec::new();
    }
    let [approvals, refusals] = [APPROVE, REJECT].map(|it| bound_values(ctx, name, it));
    approvals.into_iter().zip(refusals).map(Into::into).collect()
}

/// What a call has handed back in a variable. None if it was not to set it.
pub(super) fn said_by_call(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> Option<Said> {
    match says_at(ctx, visit, name).into_iter().map(|it| it.rank).max() {
        Some(Rank::Refusal(..)) => Some(Said::No),
        Some(Rank::Word(..)) => Some(Said::Yes),
        Some(Rank::Undecided) => Some(Said::Nothing),
        None => is_owed(ctx, visit, name).then_some(Said::Nothing),
    }
}

/// True if an event has ended the last of these visits that was to set a variable.
pub(super) fn lacks_answer(ctx: &Ctx<'_>, visits: &[&Visit], name: &str) -> bool {
    let last = visits.iter().rfind(|it| is_asked(ctx, it, name) || sets(ctx, it, name));
    last.is_some_and(|it| is_owed(ctx, it, name))
}

/// The value of the last answer at these visits, if that is a refusal, and the variable was to be set again since.
pub(super) fn last_refusal(ctx: &Ctx<'_>, visits: &[&Visit], name: &str) -> Option<Value> {
    let says = visits.iter().flat_map(|it| says_at(ctx, it, name));
    let last = says.filter(|it| it.rank != Rank::Undecided).max_by_key(|it| (it.at, it.rank))?;
    let mut since = visits.iter().filter(|it| it.gave > last.at);
    (matches!(last.rank, Rank::Refusal(..)) && since.any(|it| is_asked(ctx, it, name)))
        .then_some(last.value)
}

/// True if a branch has come back to lines that have read a variable, and whoever set it was not asked again since.
fn reads_again(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let state = ctx.state();
    let Some((here, before)) = state.branch(branch).path.split_last() else { return false };
    let earlier = before.iter().rfind(|it| it.element == here.element);
    let is_asked_since = |at: u64| {
        let all = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
        let has_say =
            |it: &&&Visit| says_at(ctx, it, name).iter().any(|it| it.rank != Rank::Undecided);
        let sources = all.iter().filter(has_say).flat_map(|it| ctx.model.around(it.element));
        let sources = BTreeSet::from_iter(sources);
        let mut since = all.iter().filter(|it| it.gave > at && sources.contains(&it.element));
        state.changed_at(name) > at || since.any(|it| is_asked(ctx, it, name))
    };
    earlier.is_some_and(|it| {
        it.decision.iter().any(|it| it.inputs.contains_key(name)) && !is_asked_since(it.gave)
    })
}

/// True for a visit that has set a variable, or was to set it.
fn is_asked(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    is_owed(ctx, visit, name) || !says_at(ctx, visit, name).is_empty()
}

/// True if a variable still has the approval of another task or of the start, although an event has ended its task, or
/// one that a person has sent elsewhere than behind that event.
/// Somebody who has approved since may have sent the same value again.
fn is_left_over(ctx: &Ctx<'_>, branch: LocalId, name: &str, undecided: &Say) -> bool {
    let state = ctx.state();
    let (stored, holder) = (state.variable(branch, name), state.holder_of(branch, name));
    // The copies of runs are written later than the variable itself.
    let changes = state.account().changes_since(0).filter(|it| Some(it.holder) == holder);
    let last = changes.filter(|it| it.before.iter().any(|it| &*it.0 == name)).last();
    let vote = last.and_then(|it| it.writer.as_ref()).or(state.writer_of(name)).map(|it| it.vote);
    let mut refusals =
        choices::all(ctx).filter_map(|it| verdict::variable(ctx.element(it), REJECT));
    let voted_at = vote.and_then(|it| state.decisions().get(it)).map(|it| it.element);
    let way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let since = Vec::from_iter(way.filter(|it| it.gave > undecided.at));
    let has_sent_it = |it: &&Visit| {
        interrupted::has_approved(ctx, it)
            && it.decided.iter().any(|it| Some(it.revision) == vote)
            && !binds(ctx, it.element, name)
    };
    let is_sent_elsewhere = || {
        state.was_set_by_person(name)
            && !is_forgotten(ctx, vote)
            && stored.is_some_and(|it| bound_values(ctx, name, APPROVE).contains(it))
            && !since.iter().any(has_sent_it)
    };
    let is_by_error = |pair: &[Visit]| {
        state.account().broken_off(&pair[0]).is_some_and(|it| it.is_by_error)
            && (undecided.at..=pair[1].left).contains(&state.changed_at(name))
    };
    let mut pairs = state.branches_around(branch).flat_map(|it| state.branch(it).path.windows(2));
    stored != Some(&Value::Null)
        && !refusals.any(|it| &*it.0 == name && Some(&it.1) == stored)
        && !state
            .visits_that_stand()
            .iter()
            .any(|it| it.1.gave > undecided.at && sets(ctx, it.1, name))
        && !since.iter().any(|it| is_deputy(ctx, it, name))
        && (!state.has_changed_since_start(name)
            || writer(ctx, name).is_some()
            || voted_at.is_some_and(|it| binds(ctx, it, name))
            || is_sent_elsewhere()
            || pairs.any(is_by_error))
}

/// True for a vote whose task a migration has dropped. Its results stay.
pub(super) fn is_forgotten(ctx: &Ctx<'_>, vote: Option<u64>) -> bool {
    vote.is_some_and(|it| ctx.state().account().waived_at(DebtKind::Decision, it).is_some())
}

/// True for a task or call that has approved behind one which an event has ended, and that would not have followed anyway.
fn is_deputy(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let follows = |it: &Visit| {
        it.gave < visit.gave
            && is_owed(ctx, it, name)
            && !can_approve(ctx.model.definition(), Point::Out(it.element), Some(visit.element))
    };
    interrupted::has_approved(ctx, visit)
        && called_deputies::all_agree(ctx, visit)
        && !ctx.state().visits_that_stand().iter().any(|it| follows(it.1))
}

fn binds(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    verdict::name(ctx.element(element)) == Some(name)
}

/// The visit of a task or call whose say is the stored value, if that stands.
fn writer(ctx: &Ctx<'_>, name: &str) -> Option<Spot> {
    let state = ctx.state();
    let (at, vote) = (state.changed_at(name), state.writer_of(name).map(|it| it.vote));
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    way.into_iter().find(|spot| {
        let visit = spot.visit(state);
        let has_written = visit.decided.iter().any(|it| Some(it.revision) == vote)
            || vote == Some(visit.gave)
            || (visit.gave..visit.left).contains(&at);
        has_written && !says_at(ctx, visit, name).is_empty()
    })
}

/// True if the file or a worker has set a variable on the way to a branch, perhaps to the value that it had.
fn is_set_on_way(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let state = ctx.state();
    let mut way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    way.any(|it| sets(ctx, it, name))
}

pub(super) fn sets(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let answer = ctx.state().effects().get((visit.element, visit.number));
    // A call also hands back variables that it has not touched.
    let is_own = |there: &Ctx<'_>| {
        let mut visits = there.state().visits_that_stand().into_iter();
        there.state().has_changed_since_start(name)
            || visits.any(|(_, it)| sets(there, it, name) || is_asked(there, it, name))
    };
    let is_given_back =
        || visit.called.last().is_some_and(|it| called::inside(ctx, *it, is_own) == Some(false));
    visit.left > 0
        && !binds(ctx, visit.element, name)
        && (model::results(ctx.element(visit.element)).any(|it| it == name)
            || (answer.is_some_and(|it| it.answered.contains(name)) && !is_given_back()))
}

/// The says that make a variable for a branch: the last on its way, and those of the branches and runs that have come
/// together since. None lies behind a step that sets the variable itself.
///
/// Forks in a loop may be nested as deep as the loop is long, so there is no recursion.
fn last_says(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Vec<Say> {
    let (state, mut found, mut needs) = (ctx.state(), Vec::new(), Needs::One);
    // Each has the end of its path, whether it is around the branch, and whether an event has ended it.
    let mut todo = vec![(branch, usize::MAX, true, false)];
    while let Some((own, end, is_around, is_cut_off)) = todo.pop() {
        let path = &state.branch(own).path;
        // The visit in which the branch reads is not over.
        let present = path[..end.min(path.len())]
            .last()
            .filter(|it| is_around && it.left == 0 && state.outcome().is_none());
        let last = path.iter().enumerate().take(end).rev().find(|(_, visit)| {
            let inside = state.visits_in(Vec::from_iter(visit.region)).into_iter().map(|it| it.1);
            let is_past = present.is_none_or(|it| !std::ptr::eq(it, *visit));
            let counts = |it: &Visit| {
                !says_at(ctx, it, name).is_empty()
                    || (is_past && ctx.model.is_main(it.element) && is_owed(ctx, it, name))
            };
            sets(ctx, visit, name) || inside.chain([*visit]).any(counts)
        });
        let since = last.map_or(0, |it| it.0);
        let joined =
            state.early_joins().filter(|it| it.1.0 == own && (since..end).contains(&it.1.1));
        todo.extend(joined.filter(|_| is_around).map(|it| (it.0, usize::MAX, false, is_cut_off)));
        let Some((index, visit)) = last else {
            let region = state.branch(own).region;
            let mut replaced = replaced_by(ctx, own);
            replaced.retain(|it| is_around && has_a_part(ctx, *it, name) && has_payment(ctx, path));
            if !replaced.is_empty() {
                todo.extend(replaced.into_iter().map(|it| (it, usize::MAX, false, true)));
                continue;
            }
            let parent = state.region(region).parent.filter(|_| is_around);
            todo.extend(parent.map(|it| (it, state.passed_before(region), true, false)));
            continue;
        };
        let is_cut_off =
            is_cut_off || interrupted::event_behind(ctx, Spot { branch: own, index }).is_some();
        let at = derived::entered_at(state, Spot { branch: own, index });
        let undecided = Say { rank: Rank::Undecided, value: Value::Null, at };
        let inner = inner_branches(ctx, visit, name);
        if inner.is_empty()
            || (!state.forks_at(visit) && (visit.done.is_some() || sets(ctx, visit, name)))
        {
            let instead = said_for_task(ctx, &path[..=index], name).filter(|_| !is_around);
            let says = Vec::from_iter(says_at(ctx, visit, name).into_iter().chain(instead));
            let has_deputy =
                !is_around && path[index + 1..].iter().any(|it| is_deputy(ctx, it, name));
            // Her yes speaks for no approver either.
            let is_cut_off = is_cut_off
                || visit.decided.iter().any(|it| said::is_request(ctx, it, name))
                || says.iter().any(|it| it.rank == Rank::Undecided);
            found.extend(
                says.into_iter()
                    .chain((is_owed(ctx, visit, name) && !has_deputy).then_some(undecided))
                    .map(|it| (it, own, is_cut_off)),
            );
        } else {
            found.extend(has_missed(ctx, visit, name).then_some((undecided, own, is_cut_off)));
            needs = needs.max(needs_of(ctx, own, visit, name));
            let all = visit.region.iter().flat_map(|it| &state.region(*it).branches);
            let replaced = Vec::from_iter(all.flat_map(|it| replaced_by(ctx, *it)));
            let is_cut_off = |it: LocalId| is_cut_off || replaced.contains(&it);
            todo.extend(inner.into_iter().map(|it| (it, usize::MAX, false, is_cut_off(it))));
        }
    }
    settle(ctx, found, needs)
}

/// The refusal that the script at the end of a path has written for a task which an event has ended.
fn said_for_task(ctx: &Ctx<'_>, path: &[Visit], name: &str) -> Option<Say> {
    let (script, earlier) = path.split_last().filter(|it| sets(ctx, it.0, name))?;
    let anew = computed::anew(ctx, Instance::ROOT_BRANCH, script.element, &Variables::new())?;
    let value = anew.gives.ok().filter(|_| anew.read.is_empty())?.remove(name)?;
    (lacks_answer(ctx, &Vec::from_iter(earlier), name)
        && bound_values(ctx, name, REJECT).contains(&value))
    .then_some(Say { rank: Rank::Refusal(Weight::Ends, true), value, at: script.gave })
}

/// What the runs of a visit need. A completion condition says how many approvals are enough, but it counts a run that
/// has timed out like any other. So beside such a run, an approval is enough only if the condition asks for no more.
fn needs_of(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, name: &str) -> Needs {
    let Some(repeat) = &ctx.element(visit.element).extras().repeat else { return Needs::One };
    let Repeat::MultiInstance(rules) = repeat else { return Needs::AllRuns };
    let Some(condition) = &rules.completion else { return Needs::AllRuns };
    let stored = |name: &str| ctx.state().variable(branch, name).cloned().unwrap_or(Value::Null);
    let mut values = repetition::of_runs(1, 1, 0);
    values.extend(names(ctx).iter().map(|it| (it.as_str().into(), stored(it))));
    values.insert(DECISION.into(), APPROVE.into());
    values.extend(bound_values(ctx, name, APPROVE).into_iter().map(|it| (name.into(), it)));
    let is_enough = !ctx.model.has_bean_call(condition)
        && evaluate::condition_with(ctx, branch, condition, &values) == Ok(true);
    if is_enough { Needs::One } else { Needs::AwaitedRuns }
}

/// Each say comes with its branch, and whether an event has ended that. The approvals of some branches do not speak
/// for an activity that an event has ended. Otherwise one say is enough for its run, but not for the others.
fn settle(ctx: &Ctx<'_>, mut found: Vec<(Say, LocalId, bool)>, needs: Needs) -> Vec<Say> {
    let is_undecided = |it: &(Say, LocalId, bool)| it.0.rank == Rank::Undecided;
    if found.iter().any(is_undecided) {
        found.retain(|it| !(it.2 && it.0.is_yes()));
        let decided = Vec::from_iter(found.iter().filter(|it| !is_undecided(it)).map(|it| it.1));
        let has_no_say = |own| {
            decided.iter().all(|it| way::are_apart(ctx.model.definition(), ctx.state(), *it, own))
        };
        let is_needed = |is_cut_off| needs == Needs::AllRuns || (needs > Needs::One && is_cut_off);
        if found.iter().any(|it| is_undecided(it) && is_needed(it.2) && has_no_say(it.1)) {
            found.retain(|it| !it.0.is_yes());
        }
    }
    found.into_iter().map(|it| it.0).collect()
}

/// True for a task that was to set a variable and is not decided, or for such a call or sub-process that was broken
/// off. An error brings its own values, unless it has cut off such a task.
fn is_owed(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let call = ctx.state().account().broken_off(visit);
    let hands_back = |there: &Ctx<'_>| {
        source_of(ctx, visit.element, name, there).is_some_and(|(own, _)| {
            call.is_some_and(|it| !it.is_by_error)
                || says_of_instance(there, &own).iter().any(|it| it.rank == Rank::Undecided)
        })
    };
    (binds(ctx, visit.element, name)
        && visit.done.is_none()
        && !choices::is_passed_by_skip(ctx, visit))
        || has_missed(ctx, visit, name)
        || call.is_some_and(|it| called::inside(ctx, it.child, hands_back) == Some(true))
}

fn has_missed(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    interrupted::never_reached(ctx, Some(visit)).into_iter().any(|it| binds(ctx, it, name))
}

/// The branches that an interrupting event sub-process has ended, if it is this branch.
fn replaced_by(ctx: &Ctx<'_>, branch: LocalId) -> Vec<LocalId> {
    let all = ctx.state().region(ctx.state().branch(branch).region).branches.iter().copied();
    let stands_in = event_sub_process::stands_in(ctx, branch);
    all.filter(|it| stands_in && *it != branch).collect()
}

/// True if the event sub-process with which a path begins has a payment. Any other may ask how far the flow had come.
fn has_payment(ctx: &Ctx<'_>, path: &[Visit]) -> bool {
    let is_inside = |at| ctx.model.is_inside(at, path[0].element);
    choices::all(ctx).any(|it| is_inside(it) && calls::leads_to_payment(ctx, it))
}

/// The says that an instance hands back. Those of its events speak for a task that they have ended.
fn says_of_instance(ctx: &Ctx<'_>, name: &str) -> Vec<Say> {
    let (state, root) = (ctx.state(), Instance::ROOT_BRANCH);
    let mut says = last_says(ctx, root, name);
    if interrupted::never_reached(ctx, None).into_iter().any(|it| binds(ctx, it, name)) {
        let last = state.branch(root).path.len().saturating_sub(1);
        let at = derived::entered_at(state, Spot { branch: root, index: last });
        says.retain(|it| !it.is_yes());
        says.push(Say { rank: Rank::Undecided, value: Value::Null, at });
    }
    if let Some(since) = says.iter().filter(|it| it.rank == Rank::Undecided).map(|it| it.at).min() {
        let others = state.region(Instance::ROOT_REGION).branches.iter().filter(|it| **it != root);
        let others = others.flat_map(|it| last_says(ctx, *it, name));
        says.extend(others.filter(|it| it.rank != Rank::Undecided && it.at > since));
    }
    if says.iter().any(|it| it.rank != Rank::Undecided) {
        says.retain(|it| it.rank != Rank::Undecided);
    }
    let has_value = state.variable(root, name).is_some();
    says.retain(|it| it.rank != Rank::Undecided || !has_value || is_left_over(ctx, root, name, it));
    says
}

fn has_a_part(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let path = &ctx.state().branch(branch).path;
    let inside = ctx.state().visits_in(path.iter().filter_map(|it| it.region).collect());
    let mut all = path.iter().chain(inside.into_iter().map(|it| it.1));
    all.any(|it| is_asked(ctx, it, name))
}

/// The branches in a visit that count behind it, if any has a part in a variable. Of a loop, that is the last such
/// round.
fn inner_branches(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> Vec<LocalId> {
    let state = ctx.state();
    let mut found = Vec::from_iter(visit.region.into_iter().flat_map(|it| state.joined(it)));
    found.retain(|it| has_a_part(ctx, *it, name));
    let is_round = |it: &LocalId| state.branch(*it).path[0].element == visit.element;
    if matches!(ctx.element(visit.element).extras().repeat, Some(Repeat::Loop { .. }))
        && found.iter().all(is_round)
    {
        found.drain(..found.len().saturating_sub(1));
    }
    found
}

/// The say of a decided task, or those that a call has handed back.
fn says_at(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> Vec<Say> {
    let Some(child) = visit.called.last() else {
        return Vec::from_iter(say_of_task(ctx, visit, name));
    };
    let read = |there: &Ctx<'_>| {
        let (own, mapping) = source_of(ctx, visit.element, name, there)?;
        let handed_back = |say: Say| {
            let given = Variables::from([(own.as_str().into(), say.value.clone())]);
            let value = match mapping.filter(|_| say.rank != Rank::Undecided) {
                Some(it) => evaluate::mappings_over(ctx, &given, it).ok()?.remove(name)?,
                None => say.value,
            };
            Some(Say { at: visit.gave, value, rank: say.rank })
        };
        Some(says_of_instance(there, &own).into_iter().filter_map(handed_back).collect())
    };
    called::inside(ctx, *child, read).flatten().unwrap_or_default()
}

/// The bound variable of a called instance that its call hands back under a name, with the mapping that reads it alone.
fn source_of<'a>(
    ctx: &Ctx<'a>,
    call: ElementIndex,
    name: &str,
    there: &Ctx<'_>,
) -> Option<(String, Option<&'a [Mapping]>)> {
    let source = ctx.element(call);
    let ElementKind::CallActivity(rules) = &source.kind else { return None };
    names(there).into_iter().find_map(|own| {
        let mapping = calls::outputs(ctx, call).map(std::slice::from_ref).find(|it| {
            let read = BTreeSet::from_iter(ctx.model.read_by_mappings(it).map(|it| &**it));
            it[0].target == [name] && read == BTreeSet::from([own.as_str()])
        });
        (mapping.is_some() || (own == name && called::takes_all(source, rules)))
            .then_some((own, mapping))
    })
}

fn say_of_task(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> Option<Say> {
    let (source, word, at) = (ctx.element(visit.element), word_at(visit), visit.gave);
    let done = visit.done.as_ref().filter(|_| binds(ctx, visit.element, name))?;
    let (_, value) = verdict::after(source, word)?;
    if is_refusal(word) {
        return Some(Say { rank: Rank::Refusal(weight_at(ctx, visit), word == REJECT), value, at });
    }
    let may_differ = handler::has(ctx, visit.element, Phase::After)
        || model::results(source).filter(|it| *it == name).count() > 1;
    let left = may_differ.then(|| left_by(ctx.state(), done.revision, name)).flatten();
    Some(match left.filter(|it| *it != value) {
        Some(value) => Say { rank: Rank::Word(Weight::Ends, true), value, at },
        None => Say { rank: Rank::Word(weight_at(ctx, visit), !words::is_yes(word)), value, at },
    })
}

/// What the listeners and mappings of a task have left in a variable: its value until a later vote wrote it.
fn left_by(state: &Instance, decided_at: u64, name: &str) -> Option<Value> {
    let changes = state.account().changes_since(decided_at);
    let later = changes.filter(|it| it.writer.as_ref().is_some_and(|it| it.vote > decided_at));
    match later.flat_map(|it| &it.before).find(|it| &*it.0 == name) {
        Some((_, before)) => before.clone(),
        None => state.variable_in(Instance::ROOT_REGION, name).cloned(),
    }
}
