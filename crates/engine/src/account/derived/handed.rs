//! The stale values that a call hands to another process, or that choose the process.

use std::sync::Arc;

use bpmn::{ElementKind, Text};

use super::stale::{Stale, Values};
use super::{Step, Walk};
use crate::account::{calls, choices};
use crate::command::Variables;
use crate::data::evaluate;

impl Walk<'_, '_> {
    /// Those that matter to a call or to runs. `then` has the local variables as they were made, and `now` as they would be.
    pub(super) fn taken(&self, step: Step<'_>, then: &Variables, now: &Variables) -> Vec<Stale> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let is_taken = |name: &str| {
            ctx.model.collection_of(element) == Some(name)
                || !calls::handed(ctx.model, element, name).is_empty()
        };
        // A worker may read anything. An old answer that people only see there outdates nothing, as at a task.
        let may_use = |name: &str, stale: &Stale| {
            stale.is_known()
                || ctx.model.collection_of(element) == Some(name)
                || choices::concerns(ctx, element, name, false)
                || !calls::has_no_work(ctx, element)
        };
        // A guard on a local variable also covers its source, which is judged by itself.
        let matters = |name: &str, stale: &Stale| {
            calls::is_named_below(ctx, element, name)
                || (!then.contains_key(name) && may_use(name, stale))
        };
        let taken = self.values.differing(ctx.state(), step.spot.branch).filter(|(name, it)| {
            is_taken(name)
                && (!it.is_known() || now.get(*name) != then.get(*name))
                && matters(name, it)
        });
        taken.map(|it| it.1.clone()).collect()
    }

    /// A call whose process is chosen by an expression has left out the people of any other.
    pub(super) fn judge_called(&mut self, step: Step<'_>, seen: &Values) {
        let (ctx, element) = (self.ctx, step.visit.element);
        let ElementKind::CallActivity(call) = &ctx.element(element).kind else { return };
        let Text::Expression(which) = &call.called else { return };
        let cause = seen.cause(ctx.model.read_by(which));
        let Some(cause) = cause.filter(|_| self.spots.contains(&step.spot)) else { return };
        let key = evaluate::value_with(ctx, step.spot.branch, which, &seen.known());
        let key = key.map(|it| it.to_text()).unwrap_or_default();
        let is_other = ctx.state().account().called(element).is_some_and(|it| *it.key != *key);
        let counts = |name: &&Arc<str>| match cause.is_known() {
            true => is_other && calls::would_guard(ctx, element, &key, name),
            false => choices::is_guarded(ctx, name),
        };
        for name in cause.sources.keys().filter(counts) {
            self.found.entry(cause.first).or_default().insert(name.clone());
        }
    }
}
