//! Whether a line that was taken has read a refusal. The lines are evaluated again, with an approval in its place.

use std::collections::BTreeSet;

use bpmn::Repeat;
use expr::Value;

use crate::account::combined::inputs::Answer;
use crate::account::shared_lines::has_fallen_through;
use crate::account::trail::Trail;
use crate::account::versions::had_other_terms;
use crate::account::{Entry, Point, rests};
use crate::approval::verdict;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::DECISION;
use crate::model::Role;
use crate::model::readers::Reader;
use crate::{APPROVE, REJECT, is_refusal};

/// A place that a token has passed, and where an expression can read a decision.
pub(super) struct Reading {
    pub(super) spot: Spot,
    at: Point,
    /// The results that made `decision` there, by their revisions.
    last: BTreeSet<u64>,
}

impl Reading {
    /// True if a loop reads a refusal of its last round here, and has reached its maximum. The lines in that round
    /// were drawn for a refusal that gets another.
    fn wants_one_more_round(&self, ctx: &Ctx<'_>, entry: &Entry) -> bool {
        let (state, run) = (ctx.state(), self.spot.branch);
        let (element, runs) = (self.at.element(), state.region(state.branch(run).region));
        let Some(Repeat::Loop { maximum: Some(maximum), .. }) =
            ctx.element(element).extras().repeat
        else {
            return false;
        };
        let node = ctx.element(entry.element);
        let tells = |it: &Reader| {
            matches!(it.role, Role::Again)
                && (it.tells(node, self.last.contains(&entry.id))
                    || it.computed.iter().any(|it| verdict::name(node) == Some(it)))
        };
        runs.element == Some(element)
            && runs.branches.get((maximum as usize).saturating_sub(1)) == Some(&run)
            && state.branch(run).at.is_over()
            && state.branches_around(entry.spot.branch).any(|it| it == run)
            && ctx.model.readers_at(self.at).iter().any(tells)
    }
}

/// All such places, in the order of the flow.
pub(super) fn readings(ctx: &Ctx<'_>) -> Vec<Reading> {
    let (state, mut found) = (ctx.state(), Vec::new());
    for (branch, index) in state.way() {
        let spot = Spot { branch, index };
        let visit = spot.visit(state);
        let is_left =
            visit.left > 0 || visit.decision.is_some() || state.branch(branch).at.is_over();
        // The lines of a fork have not seen what was decided in its branches.
        let seen = index + usize::from(visit.done.is_some() || !state.forks_at(visit));
        let (entry, exit) = ((Point::In(visit.element), index), (Point::Out(visit.element), seen));
        for (at, visits) in [entry].into_iter().chain(is_left.then_some(exit)) {
            let is_old = visit.decision.is_some() && had_other_terms(ctx, visit);
            if is_old || !ctx.model.readers_at(at).is_empty() {
                found.push(Reading { spot, at, last: state.results_before(branch, visits) });
            }
        }
    }
    found
}

/// Whether a refusal was read.
pub(in crate::account) enum Read {
    At(Spot),
    Not { is_computed: bool },
}

/// The first choice since a refusal that has read it, or a variable that was computed from it.
pub(super) fn first_reading(ctx: &Ctx<'_>, readings: &[Reading], entry: &Entry) -> Read {
    let (state, node) = (ctx.state(), ctx.element(entry.element));
    let mut trail = Trail::default();
    let spent = readings.iter().find(|it| it.wants_one_more_round(ctx, entry));
    for Reading { spot, at, last } in readings {
        let visit = spot.visit(state);
        if visit.gave.max(visit.left) < entry.id {
            continue;
        }
        let mut around = state.branches_around(spot.branch).skip(1);
        let is_spent = spent.is_some_and(|run| around.any(|it| it == run.spot.branch));
        let is_last = last.contains(&entry.id);
        trail.forget_changed(ctx, *spot);
        let region = state.region(state.branch(spot.branch).region);
        let runs_again =
            region.element == Some(visit.element) && region.branches.last() != Some(&spot.branch);
        for it in ctx.model.readers_at(*at) {
            let is_fed = trail.feeds(it);
            match &it.role {
                Role::Computes(Some(name)) if is_fed || it.reads(node, is_last) => {
                    let results = results(ctx, entry, it, is_last);
                    trail.add(ctx, *spot, (name, &it.expression), &results);
                }
                Role::Computes(Some(name)) if replaces(ctx, *spot, *at, entry) => {
                    trail.forget(name)
                }
                _ if is_spent => {}
                Role::Again if runs_again && (is_fed || it.tells(node, is_last)) => {
                    return Read::At(*spot);
                }
                Role::Choice if is_fed || differs(ctx, *spot, entry, it, is_last) => {
                    return Read::At(*spot);
                }
                _ => {}
            }
        }
        let (Some(choice), Point::Out(_), false) = (&visit.decision, at, is_spent) else {
            continue;
        };
        // Lines that a migration has replaced can't be evaluated any more.
        let is_old = had_other_terms(ctx, visit)
            && [DECISION, DECISIONS].iter().any(|name| choice.inputs.contains_key(*name));
        let is_shared = || {
            let reading = trail.conditions(ctx.model.readers_at(*at), |it| it.reads(node, is_last));
            has_fallen_through(ctx, *spot, entry.element, &reading, &[Variables::new()])
        };
        let is_told = || {
            let itself =
                |it: &Answer| holds(ctx, readings, entry, it).then(|| vec![APPROVE.into()]);
            trail.is_read(ctx, *spot, entry.element, itself)
        };
        if is_old || (is_told() && !is_shared()) {
            return Read::At(*spot);
        }
    }
    Read::Not { is_computed: !trail.is_empty() }
}

/// True if an expression that is no line gives something else for a refusal than for an approval in its place.
fn differs(ctx: &Ctx<'_>, spot: Spot, entry: &Entry, reader: &Reader, is_last: bool) -> bool {
    let node = ctx.element(entry.element);
    let with = |said: &Variables| evaluate::value_with(ctx, spot.branch, &reader.expression, said);
    let reads_others = reader.reads(node, false) && !reader.names_only(node);
    reader.tells(node, is_last)
        && (reads_others || {
            let [refused, approved] = results(ctx, entry, reader, is_last).map(|it| with(&it).ok());
            refused.is_none() || refused != approved
        })
}

/// True if a step behind a refusal, on the same way, has set its results here. They may be what the variables had.
fn replaces(ctx: &Ctx<'_>, spot: Spot, at: Point, refusal: &Entry) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_around =
        |inner: Spot, outer: Spot| state.branches_around(inner.branch).any(|it| it == outer.branch);
    let is_script = rests::is_script(&ctx.element(visit.element).kind);
    matches!(at, Point::Out(_))
        && visit.gave > refusal.id
        && (is_script || visit.done.is_some())
        && (is_around(spot, refusal.spot) || is_around(refusal.spot, spot))
}

/// A refusal as an expression reads it, and an approval in its place.
fn results(ctx: &Ctx<'_>, entry: &Entry, reader: &Reader, is_last: bool) -> [Variables; 2] {
    let node = ctx.element(entry.element);
    let said = entry.spot.visit(ctx.state()).done.as_ref().and_then(|it| it.decision.as_deref());
    [said.unwrap_or(REJECT), APPROVE].map(|word| {
        let all = Variables::from([(node.id.as_str().into(), Value::from(word))]);
        let last = is_last.then(|| (DECISION.into(), Value::from(word)));
        let named = reader.names_only(node).then(|| (DECISIONS.into(), Value::Context(all.into())));
        last.into_iter().chain(named).collect()
    })
}

/// True if an answer is that refusal, in `decision` or `decisions`.
fn holds(ctx: &Ctx<'_>, readings: &[Reading], entry: &Entry, answer: &Answer) -> bool {
    let is_own = || match &answer.node {
        Some(node) => **node == *ctx.element(entry.element).id,
        None => {
            let reader = || readings.iter().rfind(|it| it.spot == answer.spot);
            &*answer.name == DECISION && reader().is_some_and(|it| it.last.contains(&entry.id))
        }
    };
    matches!(&answer.value, Value::String(word) if is_refusal(word)) && is_own()
}
