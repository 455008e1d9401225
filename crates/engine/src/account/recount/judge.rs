//! Makes choices again with the recounted values, and finds those that have got the request past somebody.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FlowIndex, Text};
use expr::Value;

use super::{Cause, Names, Recount, Retry, began_at, can_choose_again, is_over};
use crate::account::choices::{self, LeftOut};
use crate::account::versions::can_be_judged;
use crate::account::way::is_decision;
use crate::account::{
    Entry, Point, calls, can_approve, can_reach, has_effect, interrupted, rests, waivers,
};
use crate::back::{self, Spot};
use crate::command::{Command, Variables};
use crate::ctx::Ctx;
use crate::data::{computed, evaluate};
use crate::element::{self, io_mapping};
use crate::event::DebtKind;
use crate::flow::route::{self, Choice};
use crate::instance::{Instance, Visit};
use crate::key::LocalId;
use crate::{is_refusal, model};

/// Where other lines lead, as far as scripts and exclusive gateways decide that.
struct OtherWay {
    ahead: Vec<Point>,
    /// What those scripts compute.
    results: Variables,
}

impl Recount<'_, '_> {
    /// Judges the skip of a visit, its people, its runs and the process that it calls.
    pub(super) fn judge_entry(&mut self, spot: Spot, at: u64) {
        if self.count.other.is_empty() {
            return;
        }
        let (ctx, visit) = (self.ctx, spot.visit(self.ctx.state()));
        let (node, source) = (visit.element, ctx.element(visit.element));
        let then = self.history.values_at(at);
        let both = [self.count.over(&then), then].map(|mut values| {
            let locals =
                io_mapping::evaluated_with(ctx, spot.branch, &source.extras().inputs, &values);
            values.extend(locals.unwrap_or_default());
            values
        });
        let asked = ctx.model.asks_at(node).chain(element::skip_of(ctx, spot.branch, node));
        let differing = asked.filter(|it| {
            let [now, then] =
                both.each_ref().map(|all| evaluate::value_with(ctx, spot.branch, it, all).ok());
            now.is_none() || now != then
        });
        let mut read: Names = differing.flat_map(|it| ctx.model.read_by(it)).cloned().collect();
        if !read.is_empty() {
            read.extend(ctx.model.read_by_mappings(&source.extras().inputs).cloned());
        }
        read.extend(ctx.model.collection_of(node).map(Arc::from));
        let Some(mut cause) = self.count.cause(&read) else { return };
        self.turned.insert(node);
        // The file may send a second round to other people.
        let is_passed =
            visit.decided.is_empty() && visit.called.is_empty() && visit.region.is_none();
        let is_for_old_values = cause.is_of_answer && self.guards_a_change(node, &cause);
        if !is_for_old_values && (!is_passed || !is_over(ctx.state(), spot)) {
            cause = Cause { undone_at: None, changed: Names::new(), ..cause };
        }
        let calls_any = matches!(&source.kind,
            ElementKind::CallActivity(call) if matches!(call.called, Text::Expression(_)));
        if (is_for_old_values && !waivers::covers(ctx, DebtKind::Value, visit.gave))
            || self.is_concerned(visit, node, &cause)
            || (calls_any && !cause.sources.is_empty())
        {
            // `autoSkip` leaves out no task that the flow has gone back to.
            let opens = visit.done.is_some() && self.can_go_back_to(spot);
            let finds_people = ctx.model.asks_at(node).all(|it| {
                evaluate::value_with(ctx, spot.branch, it, &both[0])
                    .is_ok_and(|it| it != Value::Null)
            });
            let restored = match is_for_old_values {
                true => finds_people.then(|| cause.through.clone()),
                false => Some(Names::new()),
            };
            let debt =
                self.debt(spot, &read, &cause, || restored.filter(|_| opens).map(Retry::Restore));
            self.found.extend(debt);
        }
        self.keep_answers(&[node]);
    }

    /// True if a node guards something that has changed since an undone step.
    fn guards_a_change(&self, node: ElementIndex, cause: &Cause) -> bool {
        let changed = cause.undone_at.into_iter().flat_map(|it| self.changed_since(it));
        let mut changed = changed.chain(cause.changed.iter().cloned());
        changed.any(|it| choices::concerns(self.ctx, node, &it, false))
    }

    pub(super) fn judge_lines(&mut self, spot: Spot, at: u64) {
        let (ctx, visit) = (self.ctx, spot.visit(self.ctx.state()));
        let Some(choice) = visit.decision.as_ref().filter(|_| !self.count.other.is_empty()) else {
            return;
        };
        let read: Names = choices::read_at(ctx, visit.element).cloned().collect();
        let Some(cause) = self.count.cause(&read) else { return };
        let mut values = self.history.values_at(at);
        values.extend(choice.inputs.clone());
        let recounted = self.count.over(&values);
        // Lines that fail without a value could have led anywhere.
        let [as_it_was, other] =
            [&values, &recounted].map(|it| choices::would_take(ctx, spot.branch, visit, Some(it)));
        if other.is_empty() || !as_it_was.is_empty() || self.passed_by.contains(&spot) {
            return;
        }
        let way = self.follow(spot, &other, recounted.clone());
        let left_out = LeftOut::between(ctx, visit, &self.targets(&choice.flows), &way.ahead);
        self.turned.extend(left_out.near());
        if left_out.near().iter().any(|it| self.is_concerned(visit, *it, &cause))
            || self.would_refuse(visit, &way.ahead, &cause)
        {
            let debt = self.debt(spot, &read, &cause, || {
                self.other_lines(spot, &recounted, other, left_out.near())
            });
            self.found.extend(debt);
        }
        self.go_on(spot, way, left_out.near(), &cause);
        self.keep_answers(left_out.near());
    }

    /// Judges the conditional boundary events that have not happened at a finished visit.
    pub(super) fn judge_events(&mut self, spot: Spot, at: u64) {
        let (ctx, visit) = (self.ctx, spot.visit(self.ctx.state()));
        for &event in &ctx.element(visit.element).boundary {
            let read = ctx.model.trigger_of(event).into_iter().flat_map(|it| ctx.model.read_by(it));
            let read: Names = read.cloned().collect();
            let Some(cause) = self.count.cause(&read).filter(|_| visit.left > 0) else { continue };
            let holds = |values: &Variables| {
                let mut all = ctx.model.trigger_of(event).into_iter();
                all.any(|it| {
                    evaluate::value_with(ctx, spot.branch, it, values).ok()
                        == Some(Value::Bool(true))
                })
            };
            let then = self.history.values_at(at);
            if holds(&self.count.over(&then)) && !holds(&then) {
                let left_out =
                    LeftOut::between(ctx, visit, &[Point::Out(visit.element)], &[Point::In(event)]);
                self.turned.extend(left_out.near());
                if left_out.near().iter().any(|it| self.is_concerned(visit, *it, &cause)) {
                    let debt = self.debt(spot, &read, &cause, || None);
                    self.found.extend(debt);
                }
            }
        }
    }

    /// Judges the choices that a later change would have outdated, if nobody had overwritten a result.
    pub(super) fn judge_changes(&mut self, to: Option<LocalId>) {
        let ctx = self.ctx;
        let overwritten = self.count.other.iter().filter(|it| !it.1.1.sources.is_empty());
        let results =
            Variables::from_iter(overwritten.map(|(name, it)| (name.clone(), it.0.clone())));
        if results.is_empty() {
            return;
        }
        let mut then =
            Ctx::new(ctx.model, ctx.library, ctx.state(), ctx.now, ctx.limits, &Command::Cancel);
        then.set_variables(Instance::ROOT_BRANCH, &results);
        let (names, known) = (Names::from_iter(results.into_keys()), rests::outdated(ctx, to));
        let Some(cause) = self.count.cause(&names) else { return };
        for it in rests::outdated(&then, to) {
            let is_new = known.iter().chain(&self.found).all(|other| other.spot != it.spot);
            if is_new && it.names.iter().any(|name| !cause.through.contains(name.as_str())) {
                let debt = self.debt(it.spot, &names, &cause, || None);
                self.found.extend(debt);
            }
        }
    }

    fn targets(&self, flows: &[FlowIndex]) -> Vec<Point> {
        flows.iter().map(|it| Point::In(self.ctx.model.definition().flow(*it).target)).collect()
    }

    fn follow(&self, from: Spot, flows: &[FlowIndex], mut values: Variables) -> OtherWay {
        let (ctx, path) = (self.ctx, &self.ctx.state().branch(from.branch).path);
        let mut met = Vec::from_iter(path[from.index..].iter().map(|it| it.element));
        let mut way = OtherWay { ahead: self.targets(flows), results: Variables::new() };
        while let [Point::In(at)] = way.ahead[..]
            && computed::is_plain(self.ctx.element(at))
            && !met.contains(&at)
        {
            met.push(at);
            let anew = computed::anew(ctx, from.branch, at, &values);
            let Ok(results) = anew.map_or(Ok(Variables::new()), |it| it.gives) else { break };
            values.extend(results.clone());
            way.results.extend(results);
            let Ok(choice) = route::choose(ctx, from.branch, at, &values) else { break };
            way.ahead =
                self.targets(choice.as_ref().map_or(&ctx.element(at).outgoing, |it| &it.flows));
        }
        way
    }

    /// Goes on with the values of the other way. They are known if neither way has more than scripts.
    fn go_on(&mut self, from: Spot, way: OtherWay, left_out: &[ElementIndex], cause: &Cause) {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let later = &state.branch(from.branch).path[from.index + 1..];
        let meets = later.iter().position(|it| way.ahead == [Point::In(it.element)]);
        let own = meets
            .map(|at| &later[..at])
            .filter(|all| all.iter().all(|it| computed::is_plain(self.ctx.element(it.element))));
        for (index, visit) in (from.index + 1..).zip(own.unwrap_or_default()) {
            self.passed_by.push(Spot { index, ..from });
            for name in model::results(ctx.element(visit.element)).map(Arc::from) {
                if !self.count.other.contains_key(&name) {
                    self.count.set(&name, self.history.value_at(&name, visit.gave), cause.clone());
                }
            }
        }
        for (name, value) in way.results {
            self.count.set(&name, value, cause.clone());
        }
        for (name, (_, cause)) in &mut self.count.other {
            cause.is_certain &=
                !left_out.iter().any(|it| calls::computes(ctx, ctx.model, *it, name));
        }
    }

    /// True if a node guards what an overwritten result was made of, or what has changed since both an undone
    /// result and the node's last opening. Anybody is concerned whom an outvoted refusal would have led to. A waiver is for the values of its time.
    fn is_concerned(&self, visit: &Visit, node: ElementIndex, cause: &Cause) -> bool {
        let account = self.ctx.state().account();
        let concerns = |name: &Arc<str>| choices::concerns(self.ctx, node, name, false);
        if let Some(at) = account.waived_at(DebtKind::Value, visit.gave) {
            return self.changed_since(at).any(|it| concerns(&it));
        }
        let decides = is_decision(self.ctx.element(node));
        let opened = account.opening(node).map(|it| it.at).filter(|it| *it < visit.gave);
        let since = cause.undone_at.map(|it| it.max(opened.unwrap_or(0)));
        cause.sources.iter().chain(&cause.changed).any(concerns)
            || since.is_some_and(|it| self.changed_since(it).any(|it| concerns(&it)))
            || (decides && (self.outvotes(visit, cause) || self.speaks_for_missing(cause)))
    }

    /// True if what was computed of decisions differs, and somebody has refused on the way that stands.
    fn outvotes(&self, choice: &Visit, cause: &Cause) -> bool {
        let (ctx, since) = (self.ctx, cause.undone_at.unwrap_or(0));
        let refuses = |it: &Visit| ctx.state().decision_at(it).is_some_and(is_refusal);
        // Somebody may be meant to overrule a refusal by setting its flag.
        let is_of_votes = |it: &Arc<str>| {
            self.is_count(it)
                || (cause.undone_at.is_some() && ctx.model.is_computed_from_result(it))
        };
        let mut visits = self.standing.iter().map(|it| it.visit(ctx.state()));
        cause.is_certain
            && cause.through.iter().any(is_of_votes)
            && visits.any(|it| (since..=choice.gave).contains(&it.gave) && refuses(it))
    }

    /// True if the other way refuses the request. A line back, or an end without the work that has followed, is also
    /// how a file limits its rounds. So those count only if a refusal was outvoted, a guard has missed a change, or
    /// an undone answer speaks for a missing one.
    fn would_refuse(&self, visit: &Visit, other: &[Point], cause: &Cause) -> bool {
        let (ctx, state, definition) = (self.ctx, self.ctx.state(), self.ctx.model.definition());
        if waivers::covers(ctx, DebtKind::Value, visit.gave) {
            return false;
        }
        let refuses = |wall| other.iter().all(|it| !can_approve(definition, *it, wall));
        if cause.is_locked && refuses(None) {
            return true;
        }
        if !cause.is_certain {
            return false;
        }
        if refuses(None) {
            let is_counted = || cause.through.iter().any(|it| ctx.model.builds_on(it));
            let may_matter =
                || is_counted() || state.account().has_refusal() || calls::has_guards(ctx);
            return (cause.undone_at.is_some() && may_matter()) || self.outvotes(visit, cause);
        }
        let later =
            self.standing.iter().map(|it| it.visit(state)).filter(|it| it.gave > visit.gave);
        let is_unseen = |name: &Arc<str>| {
            let has_seen = |it: &Visit| {
                !it.decided.is_empty() && choices::concerns(ctx, it.element, name, false)
            };
            choices::is_guarded(ctx, name) && !later.clone().any(has_seen)
        };
        let changed = cause.undone_at.into_iter().flat_map(|it| self.changed_since(it));
        let is_missed = changed.chain(cause.changed.iter().cloned()).any(|it| is_unseen(&it))
            || self.speaks_for_missing(cause);
        let may_pay = |it: &Visit| {
            let source = ctx.element(it.element);
            has_effect(source) && source.extras().pays != Some(false)
        };
        let is_idle = || {
            let ahead = can_reach(definition, other.iter().copied(), Some(visit.element));
            !ahead.iter().any(|it| has_effect(ctx.element(it.element())))
        };
        (is_missed || self.outvotes(visit, cause))
            && (refuses(Some(visit.element)) || (later.clone().any(may_pay) && is_idle()))
    }

    fn speaks_for_missing(&self, cause: &Cause) -> bool {
        cause.undone_at.is_some() && cause.through.iter().any(|it| self.is_unanswered(it))
    }

    /// True for the result of a task that was asked again, and that an event has ended.
    fn is_unanswered(&self, name: &str) -> bool {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let is_cut_off = |spot: &Spot| {
            let source = ctx.element(spot.visit(state).element);
            is_decision(source)
                && model::results(source).any(|it| it == name)
                && interrupted::event_behind(ctx, *spot).is_some()
        };
        ctx.model.is_computed_from_result(name)
            && !ctx.model.builds_on(name)
            && self.standing.iter().any(is_cut_off)
    }

    fn can_go_back_to(&self, spot: Spot) -> bool {
        back::way_back_to(self.ctx.state(), spot) == Some(spot)
    }

    /// The lines that a gateway takes in a retry, unless work on them has gone out before.
    fn other_lines(
        &self,
        spot: Spot,
        values: &Variables,
        other: Vec<FlowIndex>,
        left_out: &[ElementIndex],
    ) -> Option<Retry> {
        let (ctx, gateway) = (self.ctx, spot.visit(self.ctx.state()).element);
        let has_gone_out =
            |it: &ElementIndex| ctx.state().visits(*it) > 0 && calls::sends(ctx, *it);
        // A line back is drawn to do things again.
        let goes_on = |it: &Point| can_approve(ctx.model.definition(), *it, Some(gateway));
        let repeats = self.targets(&other).iter().any(goes_on) && left_out.iter().any(has_gone_out);
        if !can_choose_again(ctx, spot) || repeats {
            return None;
        }
        let choice = route::choose(ctx, spot.branch, gateway, values).ok().flatten();
        let only = || (other.len() == 1).then(|| Choice { inputs: Variables::new(), flows: other });
        choice.or_else(only).map(Retry::Lines)
    }

    /// The debt for a choice, if that counts. `retry` is for one that results of undone steps have a part in.
    fn debt(
        &self,
        spot: Spot,
        read: &Names,
        cause: &Cause,
        retry: impl FnOnce() -> Option<Retry>,
    ) -> Option<Entry> {
        let (state, visit) = (self.ctx.state(), spot.visit(self.ctx.state()));
        if !self.judged.contains(&spot) || !can_be_judged(self.ctx, spot) {
            return None;
        }
        let names = read.iter().filter(|it| self.count.other.contains_key(*it));
        let from = back::way_back_to(state, spot).map_or(0, |it| began_at(self.ctx, it));
        let mut done = self.standing.iter().map(|it| it.visit(state)).filter(|it| it.left > from);
        let retry = match self.count.cause(read).and_then(|it| it.undone_at) {
            _ if done.any(|it| calls::sends(self.ctx, it.element)) => Retry::Impossible,
            Some(_) => retry().unwrap_or(Retry::Impossible),
            None => Retry::Restore(cause.through.clone()),
        };
        Some(Entry {
            names: names.map(ToString::to_string).collect(),
            retry: Some(retry),
            ..Entry::new(DebtKind::Value, state, spot, visit.gave)
        })
    }
}
