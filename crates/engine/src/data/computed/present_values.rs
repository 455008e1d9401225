//! Computes the present values on a way that the flow took before: everything that was computed
//! there is computed again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, Mapping, Repeat};
use expr::Value;

use super::recompute::{Anew, anew, gives, makes};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::data::fields::calculate::add_calculated;
use crate::instance::{DECISION, Instance, Visit};
use crate::key::LocalId;

/// The present values during a walk along a way, in the order of its visits.
pub(crate) struct ByNow<'a> {
    given: &'a Variables,
    /// Values computed so far. None for a value that is the same as before.
    made: BTreeMap<Arc<str>, Option<Value>>,
    /// Variables that somebody has set. The process would not overwrite these.
    set: BTreeSet<Arc<str>>,
    /// These variables, and all that depend on them.
    touched: BTreeSet<Arc<str>>,
    /// For each variable, how many later elements compute it.
    makers: BTreeMap<&'a str, usize>,
}

impl<'a> ByNow<'a> {
    /// Starts with values that replace those of the instance. Those in `set` have new values from
    /// somebody.
    pub(crate) fn new(
        ctx: &Ctx<'a>,
        visits: &[(LocalId, usize)],
        given: &'a Variables,
        set: BTreeSet<Arc<str>>,
    ) -> Self {
        let mut makers = BTreeMap::new();
        for (branch, index) in visits {
            let element = ctx.state().branch(*branch).path[*index].element;
            for name in makes(ctx.element(element)) {
                *makers.entry(name).or_insert(0) +=
                    usize::from(!is_run(ctx.state(), *branch, element));
            }
        }
        Self { given, made: BTreeMap::new(), touched: set.clone(), set, makers }
    }

    /// The walk reaches a visit: its results are computed again.
    pub(crate) fn pass(&mut self, ctx: &Ctx<'a>, branch: LocalId, visit: &Visit) {
        if !gives(ctx.element(visit.element)) || is_run(ctx.state(), branch, visit.element) {
            return;
        }
        for name in makes(ctx.element(visit.element)) {
            self.makers.entry(name).and_modify(|left| *left -= 1);
        }
        let first = self.values();
        let Some(Anew { read, gives: Ok(gives) }) = anew(ctx, branch, visit.element, &first) else {
            return;
        };
        let is_touched = !read.is_disjoint(&self.touched);
        for (name, value) in gives {
            if self.set.contains(&name) {
                continue;
            }
            // If it read a decision or the variable itself, nobody knows the value at that time.
            let is_told = ![DECISION, DECISIONS, name.as_ref()].iter().any(|it| read.contains(*it));
            let at = ctx.state().changed_at(&name);
            let is_old = is_touched || read.iter().any(|it| ctx.state().changed_at(it) > at);
            let is_last = self.makers.get(name.as_ref()).is_none_or(|left| *left == 0);
            if is_touched {
                self.touched.insert(name.clone());
            }
            if is_told && is_last && !is_old {
                // If the variable has another value now, somebody has set it since.
                self.made.remove(&name);
            } else {
                self.made.insert(name, is_told.then_some(value));
            }
        }
        if is_touched {
            self.calculate(ctx);
        }
    }

    /// The fields of the form follow the results.
    fn calculate(&mut self, ctx: &Ctx<'_>) {
        let (known, held) = (self.values(), &ctx.state().region(Instance::ROOT_REGION).variables);
        let mut all = known.clone();
        add_calculated(ctx.model, ctx.limits, held, &mut all);
        for (name, value) in all.into_iter().filter(|it| known.get(&it.0) != Some(&it.1)) {
            self.touched.insert(name.clone());
            self.made.insert(name, Some(value));
        }
    }

    /// The present value for an element that read this value on the branch.
    pub(crate) fn read(&self, ctx: &Ctx<'_>, branch: LocalId, name: &str, then: &Value) -> Value {
        let state = ctx.state();
        let found = match name {
            DECISIONS => None,
            // This means the decision of the newest task, which does not matter for a choice after
            // an older task.
            DECISION => {
                let is_newest = || evaluate::read(ctx, branch, name).as_ref() == Some(then);
                self.given.get(name).filter(|_| is_newest())
            }
            _ => match (self.given.get(name), self.made.get(name)) {
                (Some(given), _) => Some(given),
                (None, Some(made)) => made.as_ref(),
                (None, None) if was_own(ctx, branch, name) => None,
                (None, None) => state.variable(branch, name),
            },
        };
        found.unwrap_or(then).clone()
    }

    /// The values that replace those of the instance.
    pub(crate) fn values(&self) -> Variables {
        let made = self.made.iter();
        let made = made.filter_map(|(name, value)| Some((name.clone(), value.clone()?)));
        let given = self.given.iter().map(|(name, value)| (name.clone(), value.clone()));
        made.chain(given).collect()
    }

    /// True if one of these variables has another value than before.
    pub(crate) fn touches<'n>(&self, mut names: impl Iterator<Item = &'n Arc<str>>) -> bool {
        names.any(|name| self.touched.contains(name))
    }
}

/// True for a run of a repeated element. The visit belongs to all runs together.
pub(crate) fn is_run(state: &Instance, branch: LocalId, element: ElementIndex) -> bool {
    let region = state.region(state.branch(branch).region);
    region.activity.is_some() && region.element == Some(element)
}

/// True if an ended activity around the branch had its own variable with this name. The present
/// variable is another one.
pub(crate) fn was_own(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let state = ctx.state();
    let around = |id: &LocalId| state.region(state.branch(*id).region).parent;
    std::iter::successors(Some(branch), around).any(|id| {
        let region = state.region(state.branch(id).region);
        let Some(element) = region.element.filter(|_| !region.open && region.activity.is_some())
        else {
            return false;
        };
        let extras = ctx.element(element).extras();
        let is_input = |it: &Mapping| it.target.first().is_some_and(|it| it == name);
        let is_item = match &extras.repeat {
            Some(Repeat::MultiInstance(rules)) => [&rules.element_variable, &rules.index_variable]
                .into_iter()
                .flatten()
                .any(|it| it == name),
            _ => false,
        };
        is_item || extras.inputs.iter().any(is_input)
    })
}
