//! Makes the choices of an earlier instance again, with the request as a later one has it. Flags, counts and the
//! words of people stay as they were.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, FlowIndex, Text};
use expr::Value;

use crate::account::called::inside;
use crate::account::{calls, choices, rests, waivers, way};
use crate::approval::earlier_call::same_node;
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::element;
use crate::flow::route;
use crate::instance::{DECISION, Instance, Visit};
use crate::key::{Key, LocalId};
use crate::model;

/// Two instances of one call.
pub(super) struct Renewal<'a> {
    pub(super) then: &'a Ctx<'a>,
    pub(super) now: &'a Ctx<'a>,
}

/// A visit on its branch.
type Place<'a> = (LocalId, &'a Visit);

fn places<'a>(ctx: &'a Ctx<'_>) -> Vec<Place<'a>> {
    let state = ctx.state();
    state.way().into_iter().map(|(branch, at)| (branch, &state.branch(branch).path[at])).collect()
}

impl Renewal<'_> {
    /// True if lines or a skip, which both instances have passed, would have left out a node that was decided at a
    /// revision.
    pub(super) fn leaves_out(&self, node: ElementIndex, at: u64) -> bool {
        let later = places(self.now);
        let earlier = places(self.then).into_iter().filter(|it| it.1.gave <= at);
        BTreeMap::from_iter(earlier.map(|it| (it.1.element, it))).into_iter().any(
            |(element, then)| {
                let own = same_node(self.then, element, self.now);
                let Some(&now) = later.iter().rfind(|it| Some(it.1.element) == own) else {
                    return false;
                };
                let skips = rules_of(self.then, element).auto_skip.iter();
                let mut skips = skips.chain(element::skip_of(self.then, then.0, element));
                let is_around = self.then.model.around(node).any(|it| it == element);
                (is_around && skips.any(|it| self.would_differ(then, now.0, it)))
                    || self.lines_leave_out(then, now, node)
            },
        )
    }

    fn lines_leave_out(&self, then: Place<'_>, now: Place<'_>, node: ElementIndex) -> bool {
        let (definition, at) = (self.then.model.definition(), then.1.element);
        let (Some(old), Some(new)) = (&then.1.decision, &now.1.decision) else { return false };
        let leads_there = |flows: &[FlowIndex]| way::leads_to(definition, flows, node);
        if self.then.model.lines_call_beans(at) || !leads_there(&old.flows) {
            return false;
        }
        let mut values = self.values_at(then);
        values.extend(old.inputs.clone());
        let read =
            |name: &str| new.inputs.get(name).or_else(|| self.now.state().variable(now.0, name));
        self.renew(&mut values, choices::read_at(self.then, at), read);
        let choice = route::choose(self.then, then.0, at, &values);
        choice.ok().flatten().is_some_and(|it| !leads_there(&it.flows))
    }

    /// True if the call would have chosen another process than that of the earlier instance.
    pub(super) fn calls_another_process(&self) -> bool {
        let [Some(old), Some(new)] = [self.then, self.now].map(|it| it.state().parent()) else {
            return false;
        };
        let child = self.then.state().key();
        let compare = |then: &Ctx<'_>, now: &Ctx<'_>| {
            let visit = places(then).into_iter().find(|(_, it)| {
                let broken_off = then.state().account().broken_off(it);
                it.called.contains(&child) || broken_off.is_some_and(|it| it.child == child)
            })?;
            let ElementKind::CallActivity(call) = &then.element(visit.1.element).kind else {
                return None;
            };
            let Text::Expression(which) = &call.called else { return None };
            let branch = now.state().activity(new.call)?.branch;
            Some(Renewal { then, now }.would_differ(visit, branch, which))
        };
        let in_both = |then: &Ctx<'_>| inside(self.now, new.instance, |now| compare(then, now))?;
        inside(self.now, old.instance, in_both).flatten() == Some(true)
    }

    fn would_differ(&self, then: Place<'_>, branch: LocalId, expression: &Expression) -> bool {
        let old = self.values_at(then);
        let mut new = old.clone();
        let read = |name: &str| self.now.state().variable(branch, name);
        self.renew(&mut new, self.then.model.read_by(expression), read);
        let [old, new] =
            [old, new].map(|it| evaluate::value_with(self.then, then.0, expression, &it));
        !self.then.model.has_bean_call(expression)
            && matches!((old, new), (Ok(old), Ok(new)) if old != new)
    }

    /// The variables that have changed since a visit of the earlier instance began, as they were. No decision is known.
    fn values_at(&self, (branch, visit): Place<'_>) -> Variables {
        let state = self.then.state();
        let opened = state.account().opening(visit.element).map(|it| it.at);
        let changed = rests::changed(state, branch, visit.gave.min(opened.unwrap_or(u64::MAX)), 0);
        let old = changed.iter().map(|it| (it.name.clone(), it.old().cloned()));
        let words = [DECISION, DECISIONS].map(|it| (Arc::from(it), None));
        old.chain(words).map(|(name, it)| (name, it.unwrap_or(Value::Null))).collect()
    }

    /// Gives those of some variables their new values that belong to the request.
    fn renew<'v>(
        &self,
        values: &mut Variables,
        names: impl Iterator<Item = &'v Arc<str>>,
        read: impl Fn(&str) -> Option<&'v Value>,
    ) {
        for name in names.filter(|it| ![DECISION, DECISIONS].contains(&&***it)) {
            let old = values
                .get(name)
                .or_else(|| self.then.state().variable(Instance::ROOT_BRANCH, name));
            let trust = Trust { guarded: false, workers: old.is_some_and(|it| *it != Value::Null) };
            let mut origins = Origins { earlier: self.then.state().key(), seen: BTreeSet::new() };
            if let Some(new) = read(name).filter(|_| origins.is_request(self.now, name, trust)) {
                values.insert(name.clone(), new.clone());
            }
        }
    }
}

/// Whose values count besides those of the initiator.
#[derive(Clone, Copy)]
struct Trust {
    /// Anybody's, because the variable is guarded where it goes.
    guarded: bool,
    /// A worker's. What has no value until a worker sets it is a flag, and so is what the earlier instance has left.
    workers: bool,
}

/// Follows a variable through scripts, mappings and calls to those who have set its sources.
struct Origins {
    earlier: Key,
    seen: BTreeSet<(Key, String)>,
}

impl Origins {
    /// True if a variable is guarded by name, or made of a value that is guarded, the initiator's or a worker's.
    fn is_request(&mut self, ctx: &Ctx<'_>, name: &str, trust: Trust) -> bool {
        let state = ctx.state();
        let mut sources =
            state.variables().into_keys().filter(|it| ctx.model.made_of(it).contains(name));
        self.seen.insert((state.key(), name.to_owned()))
            && (ctx.model.guarded().contains(name)
                || sources.any(|it| &*it != DECISION && self.is_source(ctx, &it, trust)))
    }

    fn is_source(&mut self, ctx: &Ctx<'_>, name: &str, trust: Trust) -> bool {
        let (state, elements) = (ctx.state(), &ctx.model.definition().elements);
        let is_result = elements.iter().flat_map(model::results).any(|it| it == name);
        let trust = Trust {
            guarded: trust.guarded
                || choices::all(ctx).any(|it| waivers::is_at_stake(ctx, it, name)),
            workers: trust.workers && state.key() != self.earlier,
        };
        if !state.has_changed_since_start(name) {
            return self.is_handed_in(ctx, name, trust).unwrap_or(trust.guarded && !is_result);
        }
        match state.writer_of(name) {
            None => !is_result && (trust.guarded || trust.workers),
            Some(it) if !it.person.is_empty() => trust.guarded || it.is_submit || it.is_again,
            Some(call) => {
                let visits = state.visits_that_stand().into_iter().map(|it| it.1);
                let mut children =
                    visits.filter(|it| it.gave == call.vote).flat_map(|it| &it.called);
                let mut read = |there: &Ctx<'_>| self.is_request(there, name, trust);
                children.any(|it| inside(ctx, *it, &mut read) == Some(true))
            }
        }
    }

    /// None for an instance that nobody has called.
    fn is_handed_in(&mut self, ctx: &Ctx<'_>, name: &str, trust: Trust) -> Option<bool> {
        let parent = ctx.state().parent()?;
        inside(ctx, parent.instance, |caller| {
            let (state, key) = (caller.state(), ctx.state().key());
            let ended = || places(caller).into_iter().find(|it| it.1.called.contains(&key));
            let open = state.activity(parent.call).map(|it| (it.branch, it.element));
            let Some((branch, call)) = open.or_else(|| ended().map(|it| (it.0, it.1.element)))
            else {
                return false;
            };
            let mut own = state.variables_seen(branch).into_keys();
            own.any(|it| {
                calls::handed(caller.model, call, &it).iter().any(|it| it == name)
                    && self.is_request(caller, &it, trust)
            })
        })
    }
}
