//! Checks whether values that were computed on a way would be different now.
//!
//! Scripts and decisions are evaluated again, and the results are compared with the present values.
//! The work of a worker or of a called process can't be repeated. It counts as different as soon as
//! a variable that it saw has changed.

mod recompute;
mod present_values;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Extras};

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::Instance;
use crate::key::LocalId;

pub(crate) use present_values::{ByNow, is_run, was_own};
pub(crate) use recompute::{Anew, anew, gives, has_worker, is_left_to_listeners, makes};

use recompute::{computes, is_opaque};

/// True for an element that only the engine works on, and that passes one token on.
pub(crate) fn is_plain(element: &Element) -> bool {
    matches!(element.kind, ElementKind::ExclusiveGateway)
        || (gives(element) && element.outgoing.len() == 1)
}

/// Variables that have other values than when an element was passed.
pub(crate) struct Changed {
    names: BTreeSet<Arc<str>>,
    /// Values that the instance itself does not have.
    given: Variables,
}

impl Changed {
    /// What a branch sees of the variables that have changed. What people said is `given`; it has changed where
    /// it is `news`.
    pub(crate) fn seen(
        state: &Instance,
        branch: LocalId,
        changed: &[&Arc<str>],
        (given, news): (&Variables, &BTreeSet<Arc<str>>),
    ) -> Self {
        let is_seen =
            |name: &&Arc<str>| !given.contains_key(*name) && state.variable(branch, name).is_some();
        let names = changed.iter().copied().filter(is_seen).chain(news);
        Self { names: names.cloned().collect(), given: given.clone() }
    }

    /// The reason if something that an element computed or found out would be different now.
    pub(crate) fn touches(
        &self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Option<String> {
        let source = ctx.element(element);
        let unknown = || format!("{} worked with data that have changed since", source.id);
        if ctx.model.asks_at(element).any(|it| self.is_any_of(ctx.model.read_by(it))) {
            return Some(unknown());
        }
        let Some(Anew { read, gives }) = anew(ctx, branch, element, &self.given) else {
            return self.touches_work(ctx, source).then(unknown);
        };
        let Ok(gives) = gives else { return self.is_any_of(&read).then(unknown) };
        let state = ctx.state();
        gives.iter().find_map(|(name, value)| {
            // A variable that it read may have changed right after the computation.
            let at = state.changed_at(name);
            let is_newer = |it: &Arc<str>| self.names.contains(it) || state.changed_at(it) > at;
            // What builds on its own result can't be compared with that.
            let differs = read.iter().any(|it| it != name && is_newer(it))
                && (read.contains(name) || state.variable(branch, name) != Some(value));
            differs.then(|| match read.contains(name) {
                true => unknown(),
                false => format!("{} would give {name} another value now", source.id),
            })
        })
    }

    /// True if work that only a repetition could check has seen another value.
    fn touches_work(&self, ctx: &Ctx<'_>, element: &Element) -> bool {
        // Nobody outside sees the decisions of each task.
        if is_opaque(element) && self.names.iter().any(|name| name.as_ref() != DECISIONS) {
            return true;
        }
        let Extras { inputs, outputs, .. } = element.extras();
        // The data that people see in a task are their own responsibility.
        let is_task = matches!(element.kind, ElementKind::UserTask(_));
        let inputs = if is_task { &[] } else { inputs.as_slice() };
        !computes(element)
            && [inputs, outputs].iter().any(|it| self.is_any_of(ctx.model.read_by_mappings(it)))
    }

    fn is_any_of<'a>(&self, names: impl IntoIterator<Item = &'a Arc<str>>) -> bool {
        names.into_iter().any(|name| self.names.contains(name))
    }
}
