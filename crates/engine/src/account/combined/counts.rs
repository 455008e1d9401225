//! A running count outvotes a refusal only with approvals that people have given, each once.

use std::collections::BTreeSet;
use std::sync::Arc;

use expr::Value;

use super::inputs::{Answer, Inputs, spots_before};
use super::said::{self, Said};
use super::{other_lines, unread};
use crate::account::recount::with_addition;
use crate::account::way::{are_apart, is_decision};
use crate::account::{Entry, Point, called, can_approve, choices};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::flow::route;
use crate::instance::Visit;
use crate::model::readers::Reader;
use crate::{APPROVE, REJECT, model};

/// The way to the lines of a visit.
struct Way<'c, 'a> {
    ctx: &'c Ctx<'a>,
    /// The oldest comes first.
    spots: Vec<Spot>,
}

/// The debt of lines that only such a count has led on.
pub(super) fn padded(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let choice = visit.decision.as_ref()?;
    (state.account().has_refusal() || ctx.model.has_calls()).then_some(())?;
    let mut spots = spots_before(ctx, spot);
    spots.retain(|it| *it != spot);
    spots.sort_by_key(|it| it.visit(state).gave);
    let way = Way { ctx, spots };
    let refusal = way.outvoted(visit)?;
    let inputs = Inputs::of_lines_through(ctx, spot, choice, &|it| !ctx.model.builds_on(it));
    let answers = inputs.answers();
    let counts = Vec::from_iter(answers.iter().filter_map(|it| Some((it, way.recounted(it)?))));
    let name = &counts.first()?.0.name;
    let values = inputs.with_all(ctx, &counts);
    choices::would_take(ctx, spot.branch, visit, Some(&values)).first()?;
    let [own, refused] = [visit, refusal].map(|it| &ctx.element(it.element).id);
    let told = format!(
        "the count in {name} outvotes the refusal of {refused} at {own} with an approval that it has counted twice, or that nobody has given"
    );
    unread(ctx, spot, vec![name.to_string()], told, Some(other_lines(ctx, spot, &values)))
}

impl<'c> Way<'c, '_> {
    fn visit(&self, spot: Spot) -> &'c Visit {
        spot.visit(self.ctx.state())
    }

    /// The last refusal that is still its node's answer, if the lines that were taken need not ask that node again.
    fn outvoted(&self, lines: &Visit) -> Option<&'c Visit> {
        let (definition, flows) = (self.ctx.model.definition(), &lines.decision.as_ref()?.flows);
        let is_passed = |node| {
            let mut targets = flows.iter().map(|it| Point::In(definition.flow(*it).target));
            targets.any(|it| can_approve(definition, it, Some(node)))
        };
        let found = self.spots.iter().rfind(|it| {
            self.said(**it) == Some(Said::No)
                && !self.is_replaced(**it)
                && is_passed(self.visit(**it).element)
        });
        found.map(|it| self.visit(*it))
    }

    fn said(&self, spot: Spot) -> Option<Said> {
        let (ctx, visit) = (self.ctx, self.visit(spot));
        match visit.called.last() {
            Some(child) if called::inside(ctx, *child, called::is_rejected)? => Some(Said::No),
            Some(_) => Some(Said::Yes),
            None => is_decision(ctx.element(visit.element)).then(|| said::by_task(ctx, visit))?,
        }
    }

    /// True if a node has answered again. A loop around one task alone may ask other people each time.
    fn is_replaced(&self, spot: Spot) -> bool {
        let (ctx, own) = (self.ctx, self.visit(spot));
        let is_later = |it: &&Spot| {
            self.visit(**it).gave > own.gave
                && matches!(self.said(**it), Some(Said::Yes | Said::No | Said::ByFile))
                && !are_apart(ctx.model.definition(), ctx.state(), it.branch, spot.branch)
        };
        let mut has_others = false;
        self.spots.iter().filter(is_later).map(|it| self.visit(*it)).any(|later| {
            has_others |= later.element != own.element;
            let has_voted = |by: &str| own.decided.iter().any(|it| it.operator == by);
            later.element == own.element
                && (has_others || later.decided.iter().any(|it| has_voted(&it.operator)))
        })
    }

    /// What a count would be without those approvals. None if it is the same, or not known.
    fn recounted(&self, answer: &Answer) -> Option<Value> {
        let (state, name) = (self.ctx.state(), &answer.name);
        let empty = match answer.value {
            Value::Number(_) => Value::from(0),
            Value::List(_) => Value::List(Arc::default()),
            _ => return None,
        };
        let (steps, reader) = (self.ctx.model.building_on(name), self.visit(answer.spot));
        let holder = state.holder_of(answer.spot.branch, name).filter(|_| !steps.is_empty())?;
        let changes = state.account().changes_at(0).filter(|it| it.1.holder == holder);
        let changes = changes.take_while(|it| it.0 < reader.gave.max(reader.left));
        let changes = Vec::from_iter(changes.filter_map(|(at, change)| {
            let before = change.before.iter().find(|it| it.0 == *name)?;
            Some((at, before.1.as_ref().unwrap_or(&empty)))
        }));
        let (mut count, mut counted) = (changes.first()?.1.clone(), BTreeSet::new());
        for (index, &(at, before)) in changes.iter().enumerate() {
            let after = changes.get(index + 1).map_or(&answer.value, |it| it.1);
            let adds = |it: &Spot| steps.iter().any(|step| step.0 == self.visit(*it).element);
            count = match self.maker(name, at).filter(adds) {
                Some(step) if !self.has_grounds(step, name, &mut counted) => count,
                Some(_) => with_addition(count, before, after).unwrap_or_else(|| after.clone()),
                None => {
                    counted.clear();
                    after.clone()
                }
            };
        }
        (count != answer.value).then_some(count)
    }

    /// The step that has set a result at a revision.
    fn maker(&self, name: &str, at: u64) -> Option<Spot> {
        self.spots.iter().copied().rfind(|spot| {
            let visit = self.visit(*spot);
            visit.gave <= at
                && (at < visit.left || visit.left == 0)
                && model::results(self.ctx.element(visit.element)).any(|it| it == name)
        })
    }

    /// False if a step counts approvals, and each is missing, replaced, or among those that are counted already.
    fn has_grounds(&self, step: Spot, name: &str, counted: &mut BTreeSet<u64>) -> bool {
        let mut sources = self.sources(step, name);
        sources.retain(|it| {
            let is_hers = self.visit(*it).decided.iter().any(|it| said::is_hers(self.ctx, it));
            self.said(*it) != Some(Said::No) && !is_hers
        });
        let new = sources.iter().filter(|it| {
            matches!(self.said(**it), Some(Said::Yes | Said::ByFile))
                && !self.is_replaced(**it)
                && counted.insert(self.visit(**it).gave)
        });
        new.count() > 0 || sources.is_empty() || self.counts_refusals(step)
    }

    /// True for a step that reads no answer, behind lines that lead there if all refuse, and not if all approve.
    fn counts_refusals(&self, step: Spot) -> bool {
        let (ctx, own) = (self.ctx, self.visit(step).element);
        let leads_here = |word: &str| {
            let lines = ctx.state().branch(step.branch).path[..step.index].last()?;
            let choice = lines.decision.as_ref().filter(|it| it.inputs.len() == 1)?;
            let Value::Context(words) = choice.inputs.get(DECISIONS)? else { return None };
            let words = words.keys().map(|it| (it.clone(), word.into())).collect();
            let values = Variables::from([(DECISIONS.into(), Value::Context(Arc::new(words)))]);
            let other = route::choose(ctx, step.branch, lines.element, &values).ok()??;
            Some(other.flows == choice.flows)
        };
        !is_decision(ctx.element(own))
            && ctx.model.readers_at(Point::Out(own)).is_empty()
            && [REJECT, APPROVE].map(leads_here) == [Some(true), Some(false)]
    }

    /// The tasks and calls whose answers a step has read, or the gateway right before it.
    fn sources(&self, step: Spot, count: &str) -> Vec<Spot> {
        let (ctx, own) = (self.ctx, self.visit(step));
        if is_decision(ctx.element(own.element)) {
            return vec![step];
        }
        let path = &ctx.state().branch(step.branch).path[..step.index];
        let gateway = path.last().filter(|it| computed::is_plain(ctx.element(it.element)));
        let reading = gateway.filter(|it| it.decision.is_some()).into_iter().chain([own]);
        let readers = reading.flat_map(|it| ctx.model.readers_at(Point::Out(it.element)));
        let readers: Vec<&Reader> = readers.collect();
        let mut tasks = spots_before(ctx, step);
        tasks.retain(|it| is_decision(ctx.element(self.visit(*it).element)));
        // Each branch has its own last decision.
        let is_near =
            |it: &Spot| ctx.state().branches_around(step.branch).any(|own| own == it.branch);
        tasks.sort_by_key(is_near);
        let last = |is_it: &dyn Fn(Spot) -> bool| tasks.iter().copied().rfind(|it| is_it(*it));
        let node = |it: Spot| self.visit(it).element;
        let mut found = Vec::from_iter(tasks.iter().copied().filter(|task| {
            let is_last = tasks.last() == Some(task);
            readers.iter().any(|it| it.reads(ctx.element(node(*task)), is_last))
                && last(&|it| node(it) == node(*task)) == Some(*task)
        }));
        for name in readers.iter().flat_map(|it| &it.computed).filter(|it| ***it != *count) {
            found.extend(last(&|it| said::gives(ctx, node(it), name)));
        }
        found
    }
}
