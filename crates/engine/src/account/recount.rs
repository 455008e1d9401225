//! The last check counts again what the process has computed, with only the steps that stand.
//!
//! A return leaves results behind, and a person can overwrite one. Nothing in a file says whether such a value
//! records an approval, a payment or a round, so the recount does not ask. It walks the way in the order of time,
//! keeps what each variable would be without them ([`steps`]), and makes each choice again ([`judge`]). Only a choice
//! that has got the request past a guard or a refusal is a debt.

pub(super) mod history;
mod answers;
mod steps;
mod judge;
mod first_round;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression};
use expr::{Decimal, Value};

use self::first_round::Forgotten;
pub(super) use self::first_round::{first_round, is_of_file};
use self::history::History;
pub(super) use self::steps::with_addition;
use super::way::is_over;
use super::{Entry, Point, by_people, called, calls, choices, derived, kept_branches, rests, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::{computed, evaluate};
use crate::flow::route::Choice;
use crate::instance::{Change, DECISION, Instance, OUTCOME_VARIABLES, Occasion, Visit, is_digest};
use crate::key::LocalId;
use crate::model;

type Names = BTreeSet<Arc<str>>;

/// How a choice is made again. The results of undone steps always stay, because they may record a payment.
#[derive(Debug, Clone)]
pub(crate) enum Retry {
    /// Overwritten results, and what was made of them, get their values back.
    Restore(Names),
    /// The gateway takes the lines that the recount has found.
    Lines(Choice),
    /// That would repeat work which has gone out, or come to the same choice.
    Impossible,
}

/// True for the visit of a gateway to which the flow can go back.
pub(super) fn can_choose_again(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let kind = &ctx.element(spot.visit(ctx.state()).element).kind;
    matches!(kind, ElementKind::ExclusiveGateway | ElementKind::InclusiveGateway)
        && crate::back::way_back_to(ctx.state(), spot) == Some(spot)
}

/// Why a variable would have another value.
#[derive(Debug, Clone, Default)]
struct Cause {
    /// When an undone step first wrote what it is made of.
    undone_at: Option<u64>,
    /// False if the value may just as well be another, for example because its step would have been done again.
    is_certain: bool,
    /// The variables of which an overwritten result was made.
    sources: Names,
    /// Those that have changed in another instance since the undone step.
    changed: Names,
    /// The variables that the difference has gone through.
    through: Names,
    /// True if a worker's answer replaces the value even if it brings the same again.
    yields_to_answer: bool,
    /// True if it is made of an undone answer of a worker or a message.
    is_of_answer: bool,
    /// True if it is made of a result that a person has overwritten, although the file has all its forms.
    is_locked: bool,
}

impl Cause {
    fn and(mut self, other: &Self) -> Self {
        self.undone_at = self.undone_at.into_iter().chain(other.undone_at).min();
        self.is_certain |= other.is_certain;
        self.is_of_answer |= other.is_of_answer;
        self.is_locked |= other.is_locked;
        self.sources.extend(other.sources.iter().cloned());
        self.changed.extend(other.changed.iter().cloned());
        self.through.extend(other.through.iter().cloned());
        self
    }
}

/// What is known of the variables at one moment.
#[derive(Debug, Clone, Default)]
struct Count {
    /// The values that differ from those of the instance.
    other: BTreeMap<Arc<str>, (Value, Cause)>,
    /// The results of steps, each with the variables that it is made of.
    results: BTreeMap<Arc<str>, Names>,
    /// The same for the targets of input mappings. People may change these.
    inputs: BTreeMap<Arc<str>, Names>,
}

impl Count {
    fn cause<N: AsRef<str>>(&self, names: impl IntoIterator<Item = N>) -> Option<Cause> {
        let mut found = names.into_iter().filter_map(|it| Some(&self.other.get(it.as_ref())?.1));
        let first = found.next()?.clone();
        Some(found.fold(first, Cause::and))
    }

    /// These values with the differing ones in their place.
    fn over(&self, values: &Variables) -> Variables {
        let mut all = values.clone();
        all.extend(self.other.iter().map(|(name, it)| (name.clone(), it.0.clone())));
        all
    }

    fn set(&mut self, name: &Arc<str>, value: Value, mut cause: Cause) {
        cause.through.insert(name.clone());
        self.other.insert(name.clone(), (value, cause));
    }

    /// Notes what the input mappings of an element are made of.
    fn map_inputs(&mut self, ctx: &Ctx<'_>, element: ElementIndex) {
        for mapping in calls::inputs(ctx, element) {
            let sources = self.made_of(ctx.model.read_by_mappings(std::slice::from_ref(mapping)));
            self.inputs.extend(mapping.target.first().map(|it| (it.as_str().into(), sources)));
        }
    }

    /// The variables that a result of these is made of.
    fn made_of<'n>(&self, read: impl IntoIterator<Item = &'n Arc<str>>) -> Names {
        let sources =
            |it| [&self.results, &self.inputs].into_iter().filter_map(move |all| all.get(it));
        let with_sources = |it| sources(it).flatten().chain([it]).cloned();
        read.into_iter().flat_map(with_sources).collect()
    }
}

/// What happens at a revision, in this order.
#[derive(Debug, Clone, Copy)]
enum Moment<'a> {
    Enters(Spot),
    Computes(Spot),
    Chooses(Spot),
    Writes(&'a Change),
    /// A variable gets an answer from an element whose visit is undone. None if a migration has dropped that.
    IsLeft(&'a Arc<str>, Option<ElementIndex>),
    IsGiven(&'a Arc<str>),
    Forgets,
}

struct Recount<'c, 'a> {
    ctx: &'c Ctx<'a>,
    history: History<'c>,
    standing: Vec<Spot>,
    count: Count,
    /// The step here that has last computed each result.
    makers: BTreeMap<Arc<str>, Spot>,
    /// The element that has given each undone answer.
    givers: BTreeMap<Arc<str>, ElementIndex>,
    /// Scripts that the other way of a choice passes by.
    passed_by: Vec<Spot>,
    /// The visits whose choices count.
    judged: Vec<Spot>,
    found: Vec<Entry>,
    /// What any choice that would differ has left out.
    turned: BTreeSet<ElementIndex>,
    forgotten: Option<Forgotten>,
}

/// The choices on the way to a branch, or anywhere, that only such a value has let the request pass.
pub(super) fn unearned(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    if state.parent().is_none() && !may_differ(ctx) {
        return Vec::new();
    }
    let mut recount = Recount::new(ctx, from_callers(ctx));
    recount.judged = way::current(definition, state, to);
    recount.run(None);
    recount.judge_changes(to);
    recount.found
}

/// False if no result can have been left behind or overwritten, here or in a called instance.
fn may_differ(ctx: &Ctx<'_>) -> bool {
    let (account, elements) = (ctx.state().account(), &ctx.model.definition().elements);
    let is_result = |name: &str| elements.iter().flat_map(model::results).any(|it| it == name);
    let is_answer = |name: &str| {
        answers::all(ctx.state()).any(|it| **it == *name) && answers::is_only_for_workers(ctx, name)
    };
    account.changes_since(0).any(|change| {
        let mut names = change.before.iter().map(|it| &*it.0);
        ctx.model.has_calls()
            || (account.cut_at() > 0 && (!account.given().is_empty() || names.any(is_result)))
            || (change.is_by_person()
                && change.before.iter().any(|it| is_result(&it.0) || is_answer(&it.0)))
    })
}

/// The values with which the flow begins again at a visit, so that the choice of a debt gets what was computed.
pub(crate) fn values_for(ctx: &Ctx<'_>, debt: &Entry, to: Spot) -> Variables {
    let Some(Retry::Restore(names)) = &debt.retry else { return Variables::new() };
    let mut recount = Recount::new(ctx, from_callers(ctx));
    recount.run(Some(to));
    let mut values = recount.count.over(&recount.history.values_at(began_at(ctx, to)));
    values.retain(|name, _| names.contains(name));
    values
}

/// What a called instance begins with.
fn from_callers(ctx: &Ctx<'_>) -> Count {
    let Some(parent) = ctx.state().parent() else { return Count::default() };
    let found = called::inside(ctx, parent.instance, |caller| {
        let branch = caller.state().activity(parent.call)?.branch;
        let call = Spot { branch, index: caller.state().branch(branch).path.len().checked_sub(1)? };
        let mut recount = Recount::new(caller, from_callers(caller));
        recount.run(Some(call));
        Some(recount.handed_in(call, ctx.state()))
    });
    found.flatten().unwrap_or_default()
}

impl<'c, 'a> Recount<'c, 'a> {
    fn new(ctx: &'c Ctx<'a>, count: Count) -> Self {
        let way = ctx.state().way().into_iter();
        let standing = way.map(|(branch, index)| Spot { branch, index }).collect();
        let (makers, givers, passed_by, judged, found, turned, forgotten) = Default::default();
        let history = History::of(ctx.state());
        Self {
            ctx,
            history,
            standing,
            count,
            makers,
            givers,
            passed_by,
            judged,
            found,
            turned,
            forgotten,
        }
    }

    /// Walks the way to its end, or until the token comes to a visit.
    fn run(&mut self, until: Option<Spot>) {
        let (state, mut moments) = (self.ctx.state(), Vec::new());
        let writes = state.account().changes_at(0).filter(|it| it.1.holder == history::PROCESS);
        for &spot in &self.standing {
            let visit = spot.visit(state);
            moments.push((began_at(self.ctx, spot), 1, Moment::Enters(spot)));
            moments.push((visit.gave, 2, Moment::Computes(spot)));
            // The next visit begins with the flow that this one takes.
            let (at, place) =
                if visit.left > visit.gave { (visit.left, 0) } else { (visit.gave, 3) };
            moments.push((at, place, Moment::Chooses(spot)));
        }
        moments.extend(writes.map(|(at, it)| (at, 4, Moment::Writes(it))));
        moments.extend(self.answers());
        moments.extend(self.forgotten.as_ref().map(|it| (it.at, 5, Moment::Forgets)));
        moments.sort_by_key(|it| (it.0, it.1));
        let (undone, mut last) = (self.undone_makers(), None);
        for (at, _, moment) in moments {
            match moment {
                Moment::Enters(spot) if Some(spot) == until => return self.forget(),
                Moment::Forgets => self.forget(),
                Moment::IsLeft(name, by) => self.take_back_answer(name, by, at),
                Moment::IsGiven(name) => self.renew_answer(name, at),
                Moment::Enters(spot) => {
                    self.count.map_inputs(self.ctx, spot.visit(state).element);
                    self.enter(spot);
                    self.judge_entry(spot, at);
                }
                Moment::Computes(spot) => {
                    self.compute(spot);
                    last = Some(spot);
                }
                Moment::Chooses(spot) => {
                    self.judge_events(spot, at);
                    self.judge_lines(spot, at);
                }
                Moment::Writes(change) => {
                    let by = last.filter(|it| at < self.end_of(*it));
                    for (name, before) in &change.before {
                        let before = before.clone().unwrap_or_else(|| self.first_value(name, at));
                        let by = by.filter(|it| can_write(self.ctx, it.visit(state), name));
                        self.write(&Write { at, change, name, before, by }, &undone);
                    }
                }
            }
        }
    }

    /// What a variable counts as before the write that sets it first. A count begins with nothing in it.
    fn first_value(&self, name: &Arc<str>, at: u64) -> Value {
        match self.history.value_at(name, at + 1) {
            Value::Number(_) if self.ctx.model.builds_on(name) => Value::Number(Decimal::ZERO),
            Value::List(_) if self.ctx.model.builds_on(name) => Value::List(Arc::default()),
            _ => Value::Null,
        }
    }

    /// The elements that have had a visit which does not stand.
    fn undone_makers(&self) -> Vec<ElementIndex> {
        let (state, mut standing) = (self.ctx.state(), BTreeMap::new());
        if state.account().cut_at() == 0 {
            return Vec::new();
        }
        for spot in &self.standing {
            *standing.entry(spot.visit(state).element).or_insert(0) += 1;
        }
        let is_undone = |it: &ElementIndex| state.visits(*it) > *standing.get(it).unwrap_or(&0);
        choices::all(self.ctx).filter(is_undone).collect()
    }

    /// The revision before which a visit has set variables. One that takes no flow does so before any other.
    fn end_of(&self, spot: Spot) -> u64 {
        let (state, visit) = (self.ctx.state(), spot.visit(self.ctx.state()));
        if visit.left > 0 || !is_over(state, spot) {
            return visit.gave.max(visit.left);
        }
        let others = self.standing.iter().map(|it| it.visit(state).gave);
        others.filter(|it| *it > visit.gave).min().unwrap_or(u64::MAX)
    }

    /// An administrator who moves the flow past steps goes on with their old results.
    fn enter(&mut self, spot: Spot) {
        let (state, definition) = (self.ctx.state(), self.ctx.model.definition());
        let visit = spot.visit(state);
        let before = spot.index.checked_sub(1).map(|index| Spot { index, ..spot }.visit(state));
        let leads_here = |it: &Visit| {
            Point::Out(it.element).next(definition).contains(&Point::In(visit.element))
        };
        if state.account().came_back_at(visit).is_some() && before.is_some_and(|it| !leads_here(it))
        {
            self.count.other.values_mut().for_each(|it| it.1.is_certain = false);
        }
    }

    fn write(&mut self, write: &Write<'_>, undone: &[ElementIndex]) {
        let (ctx, name) = (self.ctx, write.name);
        let is_result = |spot: Spot| {
            let source = ctx.element(spot.visit(ctx.state()).element);
            matches!(source.kind, ElementKind::CallActivity(_))
                || model::results(source).any(|it| it == &**name)
        };
        // A called process knows nothing of the levels that its caller counts.
        let is_moved_in_call = write.by.is_some_and(|it| !it.visit(ctx.state()).called.is_empty())
            && self.behind_level(write).is_some()
            && by_people::is_theirs(ctx, write.change, name);
        if &**name == DECISION
            || OUTCOME_VARIABLES.contains(&&**name)
            || (write.by.is_some_and(is_result) && !is_moved_in_call)
        {
            return;
        }
        let (known, now) =
            (self.count.other.remove(name), self.history.value_at(name, write.at + 1));
        let other = if write.change.occasion == Occasion::Undo {
            known
        } else if is_left_behind(ctx, write, undone) {
            let cause = Cause { undone_at: Some(write.at), is_certain: true, ..Cause::default() };
            let for_kept = self.result_for_kept(name).map(|it| (it, cause.clone()));
            for_kept.or(known).or(Some((write.before.clone(), cause)))
        } else if (write.change.is_by_person() || is_moved_in_call) && !is_offered(ctx, name) {
            self.overwritten(write, known)
        } else {
            let by = write.by.map(|it| it.visit(ctx.state()));
            let is_answer = by.is_some_and(|it| answers::of(ctx.state(), it).any(|it| it == name));
            if !is_answer || !answers::is_only_for_workers(ctx, name) {
                self.count.results.remove(name);
            }
            None
        };
        if let Some((value, cause)) = other.filter(|it| it.0 != now && !is_digest(&it.0)) {
            self.count.set(name, value, cause);
        }
    }

    /// The branches that a return has kept are older than the steps before their fork, but go on with the new results.
    fn result_for_kept(&self, name: &Arc<str>) -> Option<Value> {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let makes = |it: &&Spot| {
            calls::computes(ctx, ctx.model, it.visit(state).element, name)
                && !kept_branches::behind(ctx, **it).is_empty()
        };
        let step = self.standing.iter().rfind(makes).filter(|it| {
            !ctx.model.builds_on(name) && kept_branches::is_last_maker(ctx, **it, name, u64::MAX)
        })?;
        Some(self.history.value_at(name, self.end_of(*step)))
    }

    /// True for a count of decisions.
    fn is_count(&self, name: &str) -> bool {
        self.ctx.model.builds_on(name) && self.ctx.model.is_computed_from_result(name)
    }

    /// What a variable is made of, if it is a result now. A count is one from the beginning.
    fn sources_of(&self, name: &str) -> Option<Names> {
        self.count.results.get(name).cloned().or_else(|| self.is_count(name).then(Names::new))
    }

    /// The level of a chain is made of itself alone, so nobody could guard its source. If somebody moves it ahead, it
    /// counts as made of all variables.
    fn behind_level(&self, write: &Write<'_>) -> Option<Names> {
        let (ctx, name) = (self.ctx, write.name);
        let direction = |after: Value| match (&write.before, after) {
            (Value::Number(before), Value::Number(after)) => Some(after.cmp(before)),
            _ => None,
        };
        let moved = direction(self.history.value_at(name, write.at + 1))?;
        let then = Variables::from_iter([(name.clone(), write.before.clone())]);
        let counts_so = |step: &Expression| {
            let next = evaluate::value_with(ctx, Instance::ROOT_BRANCH, step, &then);
            ctx.model.read_by(step).all(|it| it == name)
                && next.ok().and_then(direction) == Some(moved)
        };
        let steps = ctx.model.building_on(name);
        let is_ahead = !steps.is_empty() && steps.iter().all(|it| counts_so(it.1));
        is_ahead.then(|| ctx.state().variables().into_keys().collect())
    }

    /// The result that a person has replaced, for the present values.
    fn overwritten(
        &self,
        write: &Write<'_>,
        known: Option<(Value, Cause)>,
    ) -> Option<(Value, Cause)> {
        let sources = self.behind_level(write).or_else(|| self.sources_of(write.name))?;
        let anew = self.makers.get(write.name).and_then(|spot| {
            let element = spot.visit(self.ctx.state()).element;
            computed::anew(self.ctx, spot.branch, element, &self.count.over(&Variables::new()))
        });
        let anew = anew.filter(|it| !it.read.contains(write.name));
        let again = anew.and_then(|it| it.gives.ok()?.remove(write.name));
        let (before, cause) = known.unwrap_or_else(|| (write.before.clone(), Cause::default()));
        // Any other result may be a proposal that people are meant to replace.
        let is_certain = self.is_count(write.name);
        // Lines that have read a result may have chosen this person to correct it.
        let mut choices = self.standing.iter().map(|it| it.visit(self.ctx.state()));
        let was_read = choices.any(|it| {
            it.gave < write.at && it.decision.iter().any(|it| it.inputs.contains_key(write.name))
        });
        let is_locked = !was_read && answers::has_all_forms(self.ctx);
        Some((again.unwrap_or(before), Cause { sources, is_certain, is_locked, ..cause }))
    }

    /// The variables that have changed since a revision.
    fn changed_since(&self, revision: u64) -> impl Iterator<Item = Arc<str>> {
        let changed = rests::changed(self.ctx.state(), Instance::ROOT_BRANCH, revision, 0);
        changed.into_iter().map(|it| it.name)
    }
}

/// The revision at which the work of a visit began. Behind a line with `rework`, the visit before it is much older.
fn began_at(ctx: &Ctx<'_>, spot: Spot) -> u64 {
    let (visit, at) = (spot.visit(ctx.state()), derived::began_at(ctx.state(), spot));
    let is_rework = visit.flow.is_some_and(|it| ctx.model.definition().flow(it).rework);
    if is_rework { derived::opened_after(ctx.state(), visit, at) } else { at }
}

/// False for a visit that only lasts while others write: a fork, or a token that waits at a join.
fn can_write(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let source = ctx.element(visit.element);
    let only_waits = ctx.state().forks_at(visit) || crate::flow::join::is_join(source);
    !only_waits || calls::computes(ctx, ctx.model, visit.element, name)
}

/// One variable of a change.
struct Write<'w> {
    at: u64,
    change: &'w Change,
    name: &'w Arc<str>,
    before: Value,
    /// The standing visit that it came with.
    by: Option<Spot>,
}

/// True for a result of an undone step, unless a guard of it has approved the value that it has.
fn is_left_behind(ctx: &Ctx<'_>, write: &Write<'_>, undone: &[ElementIndex]) -> bool {
    let vote = write.change.writer.as_ref().map(|it| it.vote);
    let decided = vote.and_then(|it| ctx.state().decisions().get(it));
    // The way behind a task stays only if the task gives what it gave.
    let is_made_again = |at: ElementIndex| {
        let mut visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
        !ctx.model.builds_on(write.name)
            && visits.any(|it| {
                it.element == at && it.done.is_some() && it.straight_back.is_some() && it.left == 0
            })
    };
    let has_made_it = |at: &ElementIndex| {
        let is_its_way = match ctx.element(*at).kind {
            ElementKind::UserTask(_) => {
                write.change.is_by_person() && decided.is_none_or(|it| it.element == *at)
            }
            ElementKind::CallActivity(_) => {
                write.change.writer.is_some() && !write.change.is_by_person()
            }
            _ => write.change.writer.is_none(),
        };
        is_its_way && !is_made_again(*at) && calls::computes(ctx, ctx.model, *at, write.name)
    };
    let has_seen = |(_, it): &(_, &Visit)| {
        let was_asked = it.done.is_some() || !it.called.is_empty() || it.left == 0;
        was_asked && it.gave > write.at && choices::concerns(ctx, it.element, write.name, false)
    };
    write.by.is_none()
        && write.change.occasion == Occasion::Other
        && write.at < ctx.state().account().cut_at()
        && undone.iter().any(has_made_it)
        && !(choices::is_guarded(ctx, write.name)
            && ctx.state().visits_that_stand().iter().any(has_seen))
}

/// True if a form lets people enter a variable.
pub(super) fn is_offered(ctx: &Ctx<'_>, name: &str) -> bool {
    let offers = |at| rules_of(ctx, at).fields.named.get(name).is_some_and(|it| it.may_write());
    ctx.model.field(name).is_some() || choices::all(ctx).any(offers)
}
