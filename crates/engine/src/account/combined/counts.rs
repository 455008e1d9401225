//! A running count outvotes a refusal only with approvals that people have given, each once.

use std::sync::Arc;

use bpmn::Repeat;
use expr::Value;

use super::inputs::{Answer, Inputs, spots_before};
use super::said::{self, Said};
use super::{other_lines, unread};
use crate::account::recount::with_addition;
use crate::account::way::is_decision;
use crate::account::{Entry, Point, can_approve, choices};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::instance::Visit;
use crate::key::LocalId;
use crate::model;

/// The way to the lines of a visit, behind a refusal that they see for the first time.
struct Way<'c, 'a> {
    ctx: &'c Ctx<'a>,
    /// The oldest comes first.
    spots: Vec<Spot>,
    refusals: Vec<&'c Visit>,
}

/// The debt of lines that only such a count has led on.
pub(super) fn padded(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let choice = visit.decision.as_ref().filter(|_| ctx.state().account().may_have_refusal())?;
    let way = Way::to(ctx, spot)?;
    let inputs = Inputs::of_lines_through(ctx, spot, choice, &|it| !ctx.model.builds_on(it));
    let answers = inputs.answers();
    let counts = Vec::from_iter(answers.iter().filter_map(|it| Some((it, way.recounted(it)?))));
    let name = &counts.first()?.0.name;
    let values = inputs.with_all(ctx, &counts);
    choices::would_take(ctx, spot.branch, visit, Some(&values)).first()?;
    let [own, refused] = [visit, way.refusals[0]].map(|it| &ctx.element(it.element).id);
    let told = format!(
        "{name} outvotes the refusal of {refused} at {own} with an approval that it has counted twice, or that nobody has given"
    );
    unread(ctx, spot, vec![name.to_string()], told, Some(other_lines(ctx, spot, &values)))
}

impl<'c, 'a> Way<'c, 'a> {
    /// None unless the lines that were taken can lead to an approval without asking again whoever has refused.
    fn to(ctx: &'c Ctx<'a>, lines: Spot) -> Option<Self> {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let (own, mut spots) = (lines.visit(state), spots_before(ctx, lines));
        spots.retain(|it| *it != lines);
        spots.sort_by_key(|it| it.visit(state).gave);
        let round = spots.iter().map(|it| it.visit(state)).rev();
        let round = Vec::from_iter(round.take_while(|it| it.element != own.element));
        let flows = &own.decision.as_ref()?.flows;
        let is_passed = |it: &Visit| {
            let mut targets = flows.iter().map(|it| Point::In(definition.flow(*it).target));
            targets.any(|target| can_approve(definition, target, Some(it.element)))
        };
        let refusals = round.iter().enumerate().filter(|(at, visit)| {
            said::by_task(ctx, visit) == Some(Said::No)
                && !round[..*at].iter().any(|later| has_same_people(later, visit))
                && is_passed(visit)
        });
        let refusals = Vec::from_iter(refusals.map(|it| *it.1));
        (!refusals.is_empty()).then_some(Self { ctx, spots, refusals })
    }

    /// What a count would be without those approvals. None if it is the same, or not known.
    fn recounted(&self, answer: &Answer) -> Option<Value> {
        let (state, name) = (self.ctx.state(), &answer.name);
        matches!(answer.value, Value::Number(_) | Value::List(_)).then_some(())?;
        let (steps, reader) = (self.ctx.model.building_on(name), answer.spot.visit(state));
        steps.first()?;
        let holder = state.holder_of(answer.spot.branch, name)?;
        let changes = state.account().changes_at(0).filter(|it| it.1.holder == holder);
        let changes = changes.take_while(|it| it.0 < reader.gave.max(reader.left));
        let changes = Vec::from_iter(changes.filter_map(|(at, change)| {
            let before = change.before.iter().find(|it| it.0 == *name)?;
            Some((at, before.1.clone().unwrap_or_else(|| empty_like(&answer.value))))
        }));
        let mut count = changes.first()?.1.clone();
        for (index, (at, before)) in changes.iter().enumerate() {
            let after = changes.get(index + 1).map_or(&answer.value, |it| &it.1);
            let adds = |it: &Spot| steps.iter().any(|step| step.0 == it.visit(state).element);
            count = match self.maker(name, *at).filter(adds) {
                Some(step) if !self.has_grounds(step) => count,
                Some(_) => with_addition(count, before, after).unwrap_or_else(|| after.clone()),
                None => after.clone(),
            };
        }
        (count != answer.value).then_some(count)
    }

    /// The step that has set a result at a revision.
    fn maker(&self, name: &Arc<str>, at: u64) -> Option<Spot> {
        self.spots.iter().copied().rfind(|spot| {
            let visit = spot.visit(self.ctx.state());
            visit.gave <= at
                && (at < visit.left || visit.left == 0)
                && model::results(self.ctx.element(visit.element)).any(|it| *it == **name)
        })
    }

    /// False if a step counts a task that nobody has answered, or an approval that a later answer has replaced.
    fn has_grounds(&self, step: Spot) -> bool {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let path = state.branch(step.branch).path[..=step.index].iter();
        let Some(task) = path.rev().find(|it| is_decision(ctx.element(it.element))) else {
            return true;
        };
        // A loop may ask other people at the same node each time.
        let is_loop_of_votes = self.refusals.iter().any(|it| it.element == task.element);
        let replaces = |later: &Visit| {
            later.gave > task.gave
                && (has_same_people(later, task)
                    || (later.element == task.element && !is_loop_of_votes))
        };
        match said::by_task(ctx, task) {
            Some(Said::No) => true,
            _ if task.decided.iter().any(|it| said::is_hers(ctx, it)) => true,
            Some(Said::Yes | Said::ByFile) => {
                let own = self.spots.iter().filter(|it| !are_other_runs(ctx, **it, step));
                !own.map(|it| it.visit(state)).any(replaces)
            }
            None | Some(Said::Skipped | Said::Nothing) => !task.called.is_empty(),
        }
    }
}

/// True for visits in different runs of a repeated activity, each of which has its own vote.
fn are_other_runs(ctx: &Ctx<'_>, one: Spot, other: Spot) -> bool {
    let state = ctx.state();
    let region = |branch: LocalId| state.branch(branch).region;
    let has_items = |branch: &LocalId| {
        state.region(region(*branch)).element.is_some_and(|it| {
            matches!(ctx.element(it).extras().repeat, Some(Repeat::MultiInstance(_)))
                && repetition::is_run(state, *branch, it)
        })
    };
    state.branches_around(one.branch).filter(has_items).any(|run| {
        state.branches_around(other.branch).any(|it| it != run && region(it) == region(run))
    })
}

/// True for two visits of one node at which somebody has decided both times.
fn has_same_people(one: &Visit, other: &Visit) -> bool {
    one.element == other.element
        && one.decided.iter().any(|it| other.decided.iter().any(|own| own.operator == it.operator))
}

/// What a count of this type begins with.
fn empty_like(count: &Value) -> Value {
    if matches!(count, Value::List(_)) { Value::List(Arc::default()) } else { Value::from(0) }
}
