//! Finds the lines that a token of the past has taken, from the steps that they lead to.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::family::{Hold, Replay};
use super::{ImportNote, LineStage, PAST_ACCEPTED, PAST_DIFFERS};
use crate::account::words::EVERY;
use crate::ctx::Ctx;
use crate::element::end_event;
use crate::flow::{join, route};
use crate::instance::DECISION;
use crate::{LocalId, RouteDecided, Variables};

/// What speaks for a line. The least is the strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Sign {
    /// True if only an end without a step speaks for it.
    is_guess: bool,
    /// True if the stay began before the one that the token leaves.
    is_earlier: bool,
    /// True if nodes lie before the stay that should have a step, and have none.
    has_gap: bool,
    /// The stay that the line leads to.
    pub(super) stay: usize,
}

impl Replay<'_> {
    /// Leaves a node by the recorded lines.
    pub(super) fn route(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        let source = ctx.element(element);
        if self.halts(ctx, branch, element, LineStage::Leaving)? {
            return Ok(());
        }
        if source.outgoing.is_empty() {
            self.accept_before_end(ctx, element);
        }
        if let ElementKind::EndEvent(end) = &source.kind {
            end_event::end(ctx, branch, element, end);
            return Ok(());
        }
        let (mut inputs, today) = match route::choose(ctx, branch, element, &Variables::new()) {
            Ok(None) => {
                route::fork(ctx, branch, element, &source.outgoing);
                return Ok(());
            }
            Ok(Some(choice)) => (choice.inputs, choice.flows),
            Err(_) => (Variables::new(), Vec::new()),
        };
        let flows = match source.kind {
            ElementKind::ExclusiveGateway => self.one_line(ctx, branch, element, &today)?,
            _ => self.some_lines(ctx, branch, element, &today),
        };
        if flows.is_empty() {
            self.holds.insert(branch, Hold::Lost(element));
            return Ok(());
        }
        let is_read = |name: &String| name == EVERY || inputs.keys().any(|it| **it == **name);
        if !today.is_empty() && flows != today && ctx.model.guarded().iter().any(is_read) {
            let reason = "the values of the line lead elsewhere from here; that holds nothing up";
            self.notice(PAST_ACCEPTED, element, reason);
        }
        // The record shows only values that are known to be those of that time.
        inputs.retain(|name, value| {
            flows == today && (name.starts_with(DECISION) || self.known.get(name) == Some(value))
        });
        ctx.emit(RouteDecided { branch, element, inputs, flows: flows.clone() });
        route::fork(ctx, branch, element, &flows);
        Ok(())
    }

    /// The line whose step comes first. `today` are those that the present values would choose.
    fn one_line(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        today: &[FlowIndex],
    ) -> Result<Vec<FlowIndex>, ImportNote> {
        let lines = ctx.element(element).outgoing.iter();
        let mut signs: Vec<_> = lines
            .filter_map(|it| Some((self.sign(ctx.state(), branch, *it)?, !today.contains(it), *it)))
            .collect();
        signs.sort();
        if let [(first, ..), (second, ..), ..] = signs[..]
            && first.is_guess
            && first == second
        {
            return Err(self.note(
                PAST_DIFFERS,
                Some(element),
                "no step says to which end it went from here",
            ));
        }
        let option = self.choose(signs.len());
        Ok(signs.get(option).map(|it| it.2).into_iter().collect())
    }

    /// The lines without a condition, and those whose steps come before the node is visited again.
    fn some_lines(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        today: &[FlowIndex],
    ) -> Vec<FlowIndex> {
        let (source, definition) = (ctx.element(element), ctx.model.definition());
        let (within, own) = (self.around(ctx.state(), branch), self.stay_of.get(&branch).copied());
        let again =
            self.past.free(element, &within).find(|it| Some(*it) > own).unwrap_or(usize::MAX);
        let (mut flows, mut doubtful) = (Vec::new(), Vec::new());
        for flow in source.outgoing.iter().copied() {
            let (line, sign) = (definition.flow(flow), self.sign(ctx.state(), branch, flow));
            let target = ctx.element(line.target);
            match sign {
                _ if line.condition.is_none() && source.default_flow != Some(flow) => {
                    flows.push(flow)
                }
                None => {}
                Some(sign) => {
                    let is_named =
                        self.past.stays.get(sign.stay).is_some_and(|it| it.came_by == Some(flow));
                    let is_plain = target.incoming.len() == 1
                        && !join::is_join(target)
                        && !sign.has_gap
                        && !sign.is_guess;
                    if sign.stay < again && (is_named || is_plain) {
                        flows.push(flow);
                    } else {
                        doubtful.push((flow, sign.stay < again));
                    }
                }
            }
        }
        // Other lines lead to the same step. The values of today are the best hint, and the result is checked.
        let (is_alone, has_condition) =
            (flows.is_empty(), |it: &FlowIndex| definition.flow(*it).condition.is_some());
        for (flow, is_in_time) in doubtful.iter().copied() {
            if source.default_flow == Some(flow) && flows.iter().any(has_condition) {
                continue;
            }
            let is_likely =
                is_in_time && (today.contains(&flow) || (is_alone && doubtful.len() == 1));
            if is_likely == (self.choose(2) == 0) {
                flows.push(flow);
            }
        }
        flows.sort();
        flows
    }

    /// What speaks for a line that a branch may have taken.
    pub(super) fn sign(
        &self,
        state: &crate::Instance,
        branch: LocalId,
        flow: FlowIndex,
    ) -> Option<Sign> {
        let (definition, within) = (self.model.definition(), self.around(state, branch));
        let own = self.stay_of.get(&branch).copied();
        let (mut todo, mut seen, mut found) = (vec![(flow, false)], BTreeSet::new(), Vec::new());
        while let Some((flow, has_gap)) = todo.pop() {
            let element = definition.flow(flow).target;
            let target = definition.element(element);
            let fits = |it: &usize| self.past.stays[*it].came_by.is_none_or(|it| it == flow);
            if let Some(stay) = self.past.free(element, &within).find(fits) {
                found.push(Sign { is_guess: false, is_earlier: Some(stay) < own, has_gap, stay });
            } else if let ElementKind::EndEvent(end) = &target.kind {
                let is_named = self
                    .line
                    .outcome
                    .as_ref()
                    .is_some_and(|it| it.code.as_ref() == Some(&end.outcome));
                let stay = usize::MAX - 1 - usize::from(is_named);
                found.extend(self.past.is_sparse.then_some(Sign {
                    is_guess: true,
                    is_earlier: false,
                    has_gap,
                    stay,
                }));
            } else if self.needs_no_step(target) && seen.insert(element) {
                let inside = |_, it: &super::past::Stay<'_>| {
                    definition.element(it.element).parent == Some(element) && it.scope.is_none()
                };
                let is_scope = matches!(target.kind, ElementKind::SubProcess { .. });
                let stay = is_scope.then(|| self.past.oldest(inside)).flatten();
                found.extend(stay.map(|stay| Sign {
                    is_guess: false,
                    is_earlier: Some(stay) < own,
                    has_gap,
                    stay,
                }));
                let is_passed = !is_scope || target.extras().repeat.is_some();
                todo.extend(
                    target
                        .outgoing
                        .iter()
                        .filter(|_| is_passed)
                        .map(|it| (*it, !self.past.is_sparse)),
                );
            }
        }
        found.into_iter().min()
    }
}
