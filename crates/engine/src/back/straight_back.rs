//! Straight back: a task that the flow returned to is submitted again, and the flow goes directly
//! to the person who returned it. This is possible only if nothing in between would be decided
//! differently now.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Who};
use expr::Value;

use crate::account::weight::{self, Weight};
use crate::account::{Point, calls, choices, locals, refusals, rests, reused, waivers, words};
use crate::approval::is_approval;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::computed::Changed;
use crate::data::evaluate::{self, DECISIONS};
use crate::element::inclusive_gateway;
use crate::event::{
    Automatic, BackKind, BranchReadmitted, Readmission, StraightBack, TaskOrigin, WentStraightBack,
};
use crate::flow::{join, route};
use crate::instance::{DECISION, Instance, ItemState, Task, Visit};
use crate::key::LocalId;
use crate::model;

use super::target::Spot;
use super::{rules_of, take_back_results};

/// Code of the warning that the flow passes all nodes again although it should go straight back.
const NOT_POSSIBLE: &str = "STRAIGHT_BACK_NOT_POSSIBLE";

/// The plan for the next submit of the target. It must be made before the path is cut.
pub(crate) fn plan(ctx: &Ctx<'_>, to: Spot, vote: Option<Arc<Task>>) -> StraightBack {
    let path = &ctx.state().branch(to.branch).path;
    // Plans of these visits themselves are no longer valid.
    let bare = |visit: &Visit| {
        let decision = choices::choice_of(visit).cloned();
        Visit { straight_back: None, decision, ..visit.clone() }
    };
    let between = path[to.index..].iter().map(bare).collect();
    let seen = |name: &String| {
        let value = ctx.state().variable(to.branch, name)?;
        Some((name.as_str().into(), value.clone()))
    };
    let guarded = ctx.model.guarded().iter().filter_map(seen).collect();
    let vote = vote.filter(|_| !locals::loses_what_was_sent(ctx, to.branch));
    StraightBack { between, vote, guarded }
}

/// Warns that a return can't go straight back later.
pub(crate) fn warn(ctx: &mut Ctx<'_>, node: ElementIndex, why: &str) {
    let message = format!("{why}; the way is walked again");
    ctx.warn(NOT_POSSIBLE, Some(node), message);
}

/// A task is done. If the flow should go straight back and still may, it does. True if it does.
pub(crate) fn resume(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let visit = ctx.state().branch(branch).path.last();
    let plan =
        visit.filter(|visit| visit.element == element).and_then(|it| it.straight_back.clone());
    let Some(plan) = plan else { return false };
    let Some(last) = plan.between.last() else { return false };
    let target = last.element;
    // If the flow has gone back by itself, it does not repeat what has gone out.
    let mut passed = plan.between[1..plan.between.len().max(2) - 1]
        .iter()
        .flat_map(|it| in_order(ctx.state(), branch, it));
    let keeps_work = ctx.state().account().went_back_by_itself()
        && is_approval(ctx.state().decision_of(branch))
        && passed.any(|(_, it)| calls::sends(ctx, it.element))
        && !is_turned_by_answer(ctx, branch, &plan)
        && !choices::has_outdated_lines(ctx, branch, &plan.between[0]);
    if let Some(why) = (!keeps_work).then(|| obstacle(ctx, branch, &plan, target)).flatten() {
        warn(ctx, target, &why);
        take_back_way(ctx, (branch, element), &plan);
        return false;
    }
    ctx.emit(WentStraightBack { branch });
    // A task that nobody has returned from opens as if the flow had come to it.
    if matches!(ctx.element(target).kind, ElementKind::UserTask(_))
        && (plan.vote.is_some() || last.done.is_some())
    {
        // The people of a temporary step are not those of its node.
        let vote = plan.vote.filter(|it| !matches!(it.origin, TaskOrigin::Inserted { .. }));
        let readmission = Readmission { kind: BackKind::Return, vote };
        ctx.emit(BranchReadmitted { branch, readmission });
    }
    ctx.push(Move::Enter { branch, element: target });
    true
}

/// Takes back the results of a kept way that is to be walked again.
fn take_back_way(ctx: &mut Ctx<'_>, (branch, node): (LocalId, ElementIndex), plan: &StraightBack) {
    let between = plan.between.iter().flat_map(|it| in_order(ctx.state(), branch, it));
    let between = Vec::from_iter(between.map(|it| it.1));
    let is_refused = !is_approval(ctx.state().decision_of(branch));
    let grants = is_refused.then(|| take_back_results::refused_grants(ctx, &between, node));
    let results = match ctx.state().account().went_back_by_itself() {
        true => take_back_results::of(ctx, between.into_iter(), &[]),
        false => {
            take_back_results::flags(ctx, between.into_iter(), (BackKind::Return, node), false)
        }
    };
    [results].into_iter().chain(grants).for_each(|it| it.give(ctx, &[]));
}

/// The reason if the task has set a variable that the way behind it had set anew.
fn overwrites_way(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Option<String> {
    let (state, (first, rest)) = (ctx.state(), plan.between.split_first()?);
    let opened = state.account().opening(first.element)?.at;
    let way = Vec::from_iter(rest.iter().flat_map(|it| in_order(state, branch, it)).map(|it| it.1));
    reused::overwritten(ctx, branch, &way, opened).map(|it| format!("a later step had set {it}"))
}

/// The reason if a guard leaves a new value to further people, as it did the old one.
fn hands_on_new_value(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Option<String> {
    let (first, word) = (plan.between.first()?, ctx.state().decision_of(branch)?);
    let changed = rests::changed(ctx.state(), branch, first.left, 0).into_iter();
    let name = changed.map(|it| it.name).find(|it| rests::guards(ctx, first.element, it))?;
    (weight::of(ctx, first.element, word) == Weight::Asks)
        .then(|| format!("`{word}` leaves the new value of {name} to further people"))
}

/// True if lines on the way choose differently because of what the people who were asked again have answered: their
/// word, a variable, or what a script makes of those. A change of a guarded value is followed by itself.
fn is_turned_by_answer(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> bool {
    let (state, mut said) = (ctx.state(), Said::at_the_target(ctx, branch, plan));
    let visits = Vec::from_iter(plan.between.iter().flat_map(|it| in_order(state, branch, it)));
    let opened = state.account().opening(plan.between[0].element).map_or(u64::MAX, |it| it.at);
    let mut entered = Vec::from_iter(state.changed_since(opened));
    entered.retain(|name| state.writer_of(name).is_some() && !choices::is_guarded(ctx, name));
    // One word for yes is as good as another.
    let mut both = [state.decision_at(&plan.between[0]), state.decision_of(branch)].into_iter();
    let is_yes_again = both.all(|it| it.is_none_or(words::is_yes));
    let leads_to_lines = |name: &str| {
        let made = ctx.model.made_of(name);
        let mut read = visits.iter().flat_map(|it| choices::read_at(ctx, it.1.element));
        read.any(|name| made.iter().any(|it| **it == **name))
    };
    visits.iter().enumerate().any(|(index, &(branch, visit))| {
        if index > 0 && !state.forks_at(visit) {
            said.hear(ctx, branch, visit);
        }
        let (source, news) = (ctx.element(visit.element), said.news.iter().chain(entered.clone()));
        let carries = |result: &str| {
            let mut news = said.news.iter().filter(|_| !is_yes_again).chain(entered.clone());
            news.any(|name| ctx.model.made_of(name).iter().any(|it| **it == *result))
                && leads_to_lines(result)
        };
        let changed = Changed::seen(state, branch, &entered, (&said.words, &said.news));
        let mut read = choices::read_at(ctx, visit.element);
        (read.any(|name| news.clone().any(|it| it == name))
            && diverges(ctx, branch, visit, &said.words).is_some())
            || (rests::is_script(&source.kind)
                && model::results(source).any(carries)
                && changed.touches(ctx, branch, visit.element).is_some())
    })
}

/// How many visits after a given one were skipped by going straight back from it. They are older
/// than it.
pub(super) fn passed_over(state: &Instance, spot: Spot) -> usize {
    let path = &state.branch(spot.branch).path;
    let plan = path[spot.index].straight_back.as_ref().map(|plan| plan.between.as_slice());
    let Some([_, passed @ .., _]) = plan else { return 0 };
    let place = |visit: &Visit| (visit.element, visit.number);
    let behind = path[spot.index + 1..].iter().map(place);
    if behind.take(passed.len()).eq(passed.iter().map(place)) { passed.len() } else { 0 }
}

/// These visits, with the ways that those among them keep which still wait to go straight back.
pub(crate) fn with_kept_ways<'v>(
    state: &'v Instance,
    visits: impl Iterator<Item = &'v Visit>,
) -> Vec<&'v Visit> {
    let mut all = Vec::from_iter(visits);
    let waiting = all.iter().copied().filter(|it| it.done.is_none() && it.left == 0);
    let kept = waiting.flat_map(|it| &it.straight_back).flat_map(|it| &it.between);
    let kept = Vec::from_iter(kept.flat_map(|it| in_order(state, Instance::ROOT_BRANCH, it)));
    all.extend(kept.into_iter().map(|it| it.1));
    all
}

/// A payment on a way that waits to be passed over. In another version, that way would be walked again.
pub(crate) fn kept_payment(ctx: &Ctx<'_>) -> Option<ElementIndex> {
    let state = ctx.state();
    let last = state.branches().values().filter_map(|it| it.path.last());
    let mut kept = with_kept_ways(state, last.filter(|it| it.straight_back.is_some())).into_iter();
    let is_paid = |it: &&Visit| it.left > 0 && calls::leads_to_payment(ctx, it.element);
    kept.find(is_paid).map(|it| it.element).filter(|_| !state.account().went_back_by_itself())
}

/// A visit, with those of its runs.
pub(super) fn with_runs<'v>(state: &'v Instance, visit: &'v Visit) -> Vec<&'v Visit> {
    if state.forks_at(visit) {
        return vec![visit];
    }
    in_order(state, Instance::ROOT_BRANCH, visit).into_iter().map(|it| it.1).collect()
}

/// True for a visit that the flow has gone back to, with a plan to go straight on from there.
pub(super) fn is_done_again(state: &Instance, visit: &Visit) -> bool {
    let plans = state.branches().values().filter_map(|it| it.path.last()?.straight_back.as_ref());
    let mut first = plans.filter_map(|it| it.between.first()).flat_map(|it| with_runs(state, it));
    first.any(|it| (it.element, it.number) == (visit.element, visit.number))
}

/// The reason why the flow can't go straight back.
fn obstacle(
    ctx: &Ctx<'_>,
    branch: LocalId,
    plan: &StraightBack,
    target: ElementIndex,
) -> Option<String> {
    if let Some(why) = overtaken(ctx, plan) {
        return Some(why);
    }
    let state = ctx.state();
    let skipped = plan.between.get(1..plan.between.len() - 1).unwrap_or_default();
    for (at, visit) in skipped.iter().flat_map(|visit| in_order(state, branch, visit)) {
        let id = &ctx.element(visit.element).id;
        let is_taken = |step: &LocalId| visit.steps.iter().any(|(taken, _)| taken == step);
        if state.inserted().iter().any(|(step, it)| it.element == visit.element && !is_taken(step))
        {
            return Some(format!("a temporary step waits at {id}"));
        }
        // A refusal that the flow went on with is asked again as well.
        let refused = visit.decided.iter().filter(|it| !is_approval(it.decision.as_deref()));
        let refused = refused.flat_map(|it| rests::of_vote(ctx, at, it.element, it.revision));
        // If the flow has gone back by itself, it goes back to each outdated node in its turn.
        let outdated =
            (!state.account().went_back_by_itself()).then(|| rests::of_visit(ctx, at, visit));
        if let Some(name) = outdated.into_iter().flatten().chain(refused).next() {
            return Some(changed(ctx, visit.element, &name));
        }
    }
    let why = changed_at_target(ctx, branch, plan, target)
        .or_else(|| changed_since_step(ctx, branch, plan))
        .or_else(|| other_deciders(ctx, branch, plan).or(hands_on_new_value(ctx, branch, plan)))
        .or_else(|| overwrites_way(ctx, branch, plan))
        .or_else(|| unread_refusal(ctx, branch, plan));
    if why.is_some() {
        return why;
    }
    let mut said = Said::at_the_target(ctx, branch, plan);
    let last = plan.between.len() - 1;
    for (index, visit) in plan.between.iter().enumerate() {
        // The target itself was done again, and the task of the person who returned opens again.
        let is_skipped = (1..last).contains(&index);
        for (branch, it) in in_order(state, branch, visit) {
            if is_skipped {
                let names = changed_behind(state, plan, index, it);
                let changed = Changed::seen(state, branch, &names, (&said.words, &said.news));
                let otherwise = changed.touches(ctx, branch, it.element);
                if otherwise.is_some() {
                    return otherwise;
                }
                // Directly after a fork, its branches have no decisions yet.
                if !state.forks_at(it) {
                    said.hear(ctx, branch, it);
                }
            }
            let otherwise = diverges(ctx, branch, it, &said.words);
            if otherwise.is_some() {
                return otherwise;
            }
        }
        if is_skipped {
            said.hear(ctx, branch, visit);
            let element = ctx.element(visit.element);
            if join::is_join(element) && inclusive_gateway::others_come(ctx, visit.element, branch)
            {
                return Some(format!("{} waits for others now", element.id));
            }
        }
    }
    other_people(ctx, branch, plan, &said.news)
}

/// The reason if the plan is for a way that is no longer the way of the instance.
fn overtaken(ctx: &Ctx<'_>, plan: &StraightBack) -> Option<String> {
    if plan.between.iter().any(|it| ctx.state().is_of_earlier_version(it)) {
        return Some("the instance has another version now".to_owned());
    }
    let node = plan.between[0].element;
    if plan.between.get(1).is_some_and(|it| ctx.element(node).boundary.contains(&it.element)) {
        return Some("an event had ended the node".to_owned());
    }
    if ctx.state().inserted().values().any(|it| it.element == node && !it.before) {
        return Some("a temporary step follows the node".to_owned());
    }
    let (since, there) = (plan.between[0].gave, Point::In(plan.between.last()?.element));
    let mut outdated = waivers::outdated_at(ctx, None, &[there]).into_iter();
    let debt = outdated.find(|it| it.names.iter().any(|it| ctx.state().changed_at(it) > since))?;
    Some(debt.told(ctx))
}

/// The reason if the target guards a variable that has another value than when the flow left it.
fn changed_at_target(
    ctx: &Ctx<'_>,
    branch: LocalId,
    plan: &StraightBack,
    target: ElementIndex,
) -> Option<String> {
    let state = ctx.state();
    let since = rests::changed(state, branch, plan.between.last()?.gave, 0);
    let named = ctx.model.guarded().iter().map(String::as_str);
    let differs = |name: &&str| state.variable(branch, name) != plan.guarded.get(*name);
    let mut names = named.chain(since.iter().map(|it| &*it.name)).filter(differs);
    let name = names.find(|name| rests::guards(ctx, target, name))?;
    Some(changed(ctx, target, name))
}

/// The reason if a guarded variable has changed since a temporary step on the way was taken. Whoever has inserted it
/// could not say what it guards.
fn changed_since_step(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Option<String> {
    let way = plan.between[1..].iter().flat_map(|it| in_order(ctx.state(), branch, it));
    way.filter(|it| !it.1.steps.is_empty()).find_map(|(branch, visit)| {
        let vote = visit.decided.first()?.revision;
        let mut changed = rests::changed(ctx.state(), branch, vote, vote).into_iter();
        let name = changed.find(|it| choices::is_guarded(ctx, &it.name))?.name;
        let id = &ctx.element(visit.element).id;
        Some(format!("{name} has changed since the temporary step at {id}"))
    })
}

/// The reason if the target would open for its earlier people, and the file names others now. After a change that
/// it rests on, it chooses again by itself.
fn other_people(
    ctx: &Ctx<'_>,
    branch: LocalId,
    plan: &StraightBack,
    news: &BTreeSet<Arc<str>>,
) -> Option<String> {
    let target = plan.between.last().filter(|_| plan.vote.is_some())?;
    let (node, source) = (target.element, ctx.element(target.element));
    let mut names = rests::of_choice_among(ctx, branch, node, target.gave, false, &|_| true);
    let mapped = || ctx.model.read_by_mappings(&source.extras().inputs);
    let read = ctx.model.asks_at(node).flat_map(|it| ctx.model.read_by(it).chain(mapped()));
    names.extend(read.filter(|it| news.contains(*it)).cloned());
    let name = names.first().filter(|_| rests::of_people(ctx, branch, node).is_empty())?;
    Some(format!("{name} may name other people for {} now", source.id))
}

/// The reason if people have decided the task otherwise this time, and a task on the way was given to its handlers, or
/// has counted the earlier approval of one of these people.
fn other_deciders(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Option<String> {
    let (state, (first, way)) = (ctx.state(), plan.between.split_first()?);
    let votes_at = |visit: &Visit| {
        let votes = in_order(state, branch, visit).into_iter().flat_map(|it| &it.1.decided);
        BTreeSet::from_iter(
            votes.map(|it| (it.operator.clone(), is_approval(it.decision.as_deref()))),
        )
    };
    let (then, now) = (votes_at(first), votes_at(state.branch(branch).path.last()?));
    let people = Vec::from_iter(then.symmetric_difference(&now).map(|it| &it.0));
    if people.is_empty() {
        return None;
    }
    let is_repeat = |why: Option<&Automatic>| matches!(why, Some(Automatic::Repeated { .. }));
    let repeats_one = |vote: &Task| {
        vote.items.values().any(|item| {
            matches!(&item.state, ItemState::Decided { by, carried: Some(how), .. }
                if is_repeat(how.automatic()) && people.contains(&by))
        })
    };
    let rests_on_them = |visit: &&Visit| {
        let is_for_handler =
            |who: &Who| matches!(who, Who::Handler(of) if of.is_none_or(|it| it == first.element));
        rules_of(ctx, visit.element).participants.iter().any(|it| is_for_handler(&it.who))
            || match visit.done.as_deref() {
                None => plan.vote.as_deref().is_some_and(repeats_one),
                Some(done) => {
                    done.vote.as_deref().map_or(is_repeat(done.automatic.as_ref()), repeats_one)
                }
            }
    };
    let visit =
        way.iter().flat_map(|it| in_order(state, branch, it)).map(|it| it.1).find(rests_on_them)?;
    Some(format!("{} rests on who has approved before", ctx.element(visit.element).id))
}

/// The reason if the task was refused. What has read its last decision has not read this one.
fn unread_refusal(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Option<String> {
    let (state, (_, before)) = (ctx.state(), plan.between.split_last()?);
    state.branch(branch).path.last().filter(|it| refusals::is_refused(ctx, it))?;
    let passed = before.iter().flat_map(|it| in_order(state, branch, it)).map(|it| it.1.element);
    let mut places = passed.flat_map(|it| [Point::In(it), Point::Out(it)]).skip(1);
    let reader = places.find(|it| !ctx.model.readers_at(*it).is_empty())?;
    Some(format!("{} has to read the refusal", ctx.element(reader.element()).id))
}

/// Variables that others have changed since a visit gave what it did: people, whoever did it beside the way, or
/// from outside. What the elements behind it made is part of the way.
fn changed_behind<'a>(
    state: &'a Instance,
    plan: &StraightBack,
    index: usize,
    visit: &Visit,
) -> Vec<&'a Arc<str>> {
    let through = |it: &Visit, around: &Visit| if it.left > 0 { it.left } else { around.left };
    let made = plan.between[index..plan.between.len() - 1].iter().flat_map(|around| {
        let visits = in_order(state, Instance::ROOT_BRANCH, around).into_iter();
        let made = visits.filter(|(_, it)| it.done.is_none());
        made.map(|(_, it)| it.gave..=through(it, around))
    });
    let made: Vec<RangeInclusive<u64>> = made.collect();
    let is_made = |name: &&Arc<str>| {
        let at = state.changed_at(name);
        made.iter().any(|made| made.contains(&at))
    };
    let since = through(visit, &plan.between[index]);
    state.changed_since(since).filter(|name| !is_made(name)).collect()
}

/// A visit with the visits on its inner branches. Visits inside an activity come before its end;
/// visits in a fork come after the fork.
fn in_order<'a>(
    state: &'a Instance,
    branch: LocalId,
    visit: &'a Visit,
) -> Vec<(LocalId, &'a Visit)> {
    let mut found = vec![(branch, visit)];
    let mut todo: Vec<LocalId> = visit.region.into_iter().collect();
    while let Some(region) = todo.pop() {
        for branch in &state.region(region).branches {
            let path = &state.branch(*branch).path;
            todo.extend(path.iter().filter_map(|visit| visit.region));
            found.extend(path.iter().map(|visit| (*branch, visit)));
        }
    }
    if !state.forks_at(visit) {
        found.rotate_left(1);
    }
    found
}

/// Decisions of people, as the next element on a way reads them.
struct Said {
    /// The decisions, under the names that expressions use.
    words: Variables,
    /// Names that have another value now than when the flow took this way.
    news: BTreeSet<Arc<str>>,
}

impl Said {
    /// The decisions after the target, which is done again.
    fn at_the_target(ctx: &Ctx<'_>, branch: LocalId, plan: &StraightBack) -> Self {
        let state = ctx.state();
        let before = plan.between.first().and_then(|visit| state.decision_at(visit));
        let path = &state.branch(branch).path;
        let is_same = before == path.last().and_then(|visit| state.decision_at(visit));
        let names = [DECISION, DECISIONS].map(Arc::from);
        let read = |name: &Arc<str>| Some((name.clone(), evaluate::read(ctx, branch, name)?));
        let words = names.iter().filter_map(read).collect();
        Self { words, news: if is_same { BTreeSet::new() } else { names.into() } }
    }

    /// A skipped task keeps its decision.
    fn hear(&mut self, ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) {
        let Some(word) = ctx.state().decision_at(visit) else { return };
        let word = words::as_read(ctx.model, word);
        if ctx.state().variable(branch, DECISION).is_none() || crate::is_refusal(word) {
            self.words.insert(DECISION.into(), Value::from(word));
        }
        self.news.remove(DECISION);
        let task = ctx.element(visit.element);
        if let Some(Value::Context(all)) = self.words.get_mut(DECISIONS)
            && matches!(task.kind, ElementKind::UserTask(_))
        {
            let mut said = all.as_ref().clone();
            said.insert(task.id.as_str().into(), Value::from(word));
            *all = said.into();
        }
    }
}

/// The reason if a past decision would be different now, with the present decisions of people
/// before it.
fn diverges(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, said: &Variables) -> Option<String> {
    let pinned = visit.decision.as_ref()?;
    let id = &ctx.element(visit.element).id;
    match route::choose(ctx, branch, visit.element, said) {
        Ok(Some(choice)) if choice.flows == pinned.flows => None,
        Ok(_) => Some(format!("{id} would decide otherwise now")),
        Err((_, message)) => Some(format!("{id} cannot decide any more: {message}")),
    }
}

fn changed(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> String {
    if rests::guards(ctx, node, name) {
        return format!("the guarded variable {name} has changed");
    }
    format!("{name} has changed since {} was decided", ctx.element(node).id)
}
