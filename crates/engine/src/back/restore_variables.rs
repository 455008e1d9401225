//! Restores variables when the flow returns to a node whose rules say so. It restores only what the
//! undone way has written since the node was entered. If another branch wrote the same variable
//! later, that value stays.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use expr::Value;

use super::ended_sub_process::WayIn;
use super::return_task::{GoBack, rules_of};
use super::target::Spot;
use super::{leave, set_aside};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::fields::calculate::add_calculated;
use crate::event::{LocalsSet, VariablesReplaced, WritesUndone};
use crate::instance::{DECISION, Holder, Instance};
use crate::key::LocalId;

/// The numbers of the writes between a visit and the next that its branch has entered.
fn writes_at(state: &Instance, spot: Spot) -> RangeInclusive<u32> {
    let (visit, path) = (spot.visit(state), &state.branch(spot.branch).path);
    let later = path[spot.index + 1..].iter().filter(|it| it.gave > visit.gave);
    visit.written + 1..=later.min_by_key(|it| it.gave).map_or(u32::MAX, |it| it.written)
}

/// The values that a return restores.
#[derive(Default)]
pub(super) struct GivenBack {
    /// Values as they were. None for a variable that did not exist.
    values: BTreeMap<Holder, BTreeMap<Arc<str>, Option<Value>>>,
    /// The writes that are undone, oldest first.
    writes: Vec<u32>,
}

impl GivenBack {
    /// The values that a return will restore.
    pub(super) fn by(ctx: &Ctx<'_>, back: &GoBack<'_>) -> Self {
        let (state, to) = (ctx.state(), back.to.spot);
        if !rules_of(ctx, back.to.element).back.restore {
            return Self::default();
        }
        let keeps = back.keeps_siblings(ctx);
        let way_in = WayIn::to(state, to);
        let outside = way_in.outside;
        let way = set_aside::way_out(state, back.moved, outside.branch, keeps);
        // Branches that events started on the way are undone with it.
        let visited = way.undone(state, outside).into_iter().chain(way_in.undone(state));
        let visited: BTreeSet<LocalId> = visited.map(|spot| spot.branch).collect();
        let began = visited.iter().copied().filter(|branch| state.branch(*branch).beside.is_some());
        let left: BTreeSet<LocalId> =
            began.chain(way.leaves.iter().copied()).chain([outside.branch]).collect();
        // In a sub-process that opens again, what ran beside its flow stays.
        let scopes = way_in.scopes(state).into_iter();
        let beside = scopes.flat_map(|scope| state.region(scope).branches.iter().skip(1).copied());
        let beside: Vec<LocalId> = beside.filter(|it| !visited.contains(it)).collect();
        let is_left = |by: LocalId| {
            left.iter().any(|branch| leave::is_left_under(state, by, *branch, &way.stays))
                && !beside.iter().any(|branch| leave::is_under(state, by, *branch))
        };
        let entered = to.visit(state).written;
        let since = state.writes().iter().filter(|write| write.number > entered);
        let undone = since.filter(|write| write.by.is_some_and(is_left)).map(|it| it.number);
        // After a jump straight back, a node before the target has written later than it.
        let before = (0..outside.index).map(|index| Spot { index, ..outside });
        let newer = before.filter(|it| it.visit(state).gave > outside.visit(state).gave);
        let stay = Vec::from_iter(newer.map(|it| writes_at(state, it)));
        Self::of(state, undone.filter(|it| !stay.iter().any(|own| own.contains(it))).collect())
    }

    /// A variable that loses the value which a step behind a visit has given it, with a write up to the `last`.
    pub(super) fn lost_behind<'a>(
        &self,
        state: &'a Instance,
        spot: Spot,
        last: u32,
    ) -> Option<&'a str> {
        let own = writes_at(state, spot);
        let mut lost = state.writes().iter().filter(|it| {
            matches!(it.holder, Holder::Region(region) if state.region(region).open)
                && self.writes.binary_search(&it.number).is_ok()
                && &*it.name != DECISION
                && it.number <= last
                && !own.contains(&it.number)
                && self.seen(state, spot.branch, &it.name) != state.variable(spot.branch, &it.name)
        });
        lost.next().map(|it| &*it.name)
    }

    /// The values after these writes are undone: each variable has the value of the newest other
    /// write.
    fn of(state: &Instance, undone: BTreeSet<u32>) -> Self {
        let mut values: BTreeMap<Holder, BTreeMap<Arc<str>, Option<Value>>> = BTreeMap::new();
        let mut stay = BTreeSet::new();
        for write in state.writes().iter().rev() {
            if stay.contains(&(write.holder, &write.name)) {
                continue;
            }
            if undone.contains(&write.number) {
                let held = values.entry(write.holder).or_default();
                held.insert(write.name.clone(), write.before.clone());
            } else {
                stay.insert((write.holder, &write.name));
            }
        }
        Self { values, writes: undone.into_iter().collect() }
    }

    /// These values, where no writes are kept.
    pub(super) fn only(values: BTreeMap<Holder, BTreeMap<Arc<str>, Option<Value>>>) -> Self {
        Self { values, writes: Vec::new() }
    }

    /// A variable as a branch will see it.
    pub(super) fn seen<'a>(
        &'a self,
        state: &'a Instance,
        branch: LocalId,
        name: &str,
    ) -> Option<&'a Value> {
        let holder = state.holder_of(branch, name)?;
        let given = self.values.get(&holder).and_then(|held| held.get(name));
        given.map_or_else(|| state.variable(branch, name), Option::as_ref)
    }

    /// Restores the values, if their holders still exist or are among the scopes that open `again`.
    pub(super) fn give(self, ctx: &mut Ctx<'_>, again: &[LocalId]) {
        for (holder, given) in self.values {
            let is_held = match holder {
                Holder::Region(region) => {
                    ctx.state().region(region).open || again.contains(&region)
                }
                // The variables of a branch itself end with the activity that it was at.
                Holder::Branch(branch) => !ctx.state().branch(branch).locals.is_empty(),
            };
            let Some(held) = ctx.state().held_by(holder).filter(|_| is_held) else { continue };
            let mut variables = held.clone();
            for (name, value) in given {
                ctx.changes.names.insert(name.clone());
                match value {
                    Some(value) => variables.insert(name, value),
                    None => variables.remove(&name),
                };
            }
            if holder == Holder::Region(Instance::ROOT_REGION) {
                // Other branches may have written fields that stay.
                let mut calculated = Variables::new();
                add_calculated(ctx.model, ctx.limits, &variables, &mut calculated);
                ctx.changes.names.extend(calculated.keys().cloned());
                variables.extend(calculated);
            }
            match holder {
                Holder::Region(region) => ctx.emit(VariablesReplaced { region, variables }),
                Holder::Branch(branch) => {
                    ctx.clear_locals(branch);
                    ctx.emit(LocalsSet { branch, variables });
                }
            }
        }
        if !self.writes.is_empty() {
            ctx.emit(WritesUndone { writes: self.writes });
        }
    }
}
