//! What a repeated activity has of its earlier visit: the runs that were added, and which run stands for which.

use expr::Value;

use crate::event::{ActivityEvent, LoopPlan, RunAdded};
use crate::instance::Instance;
use crate::key::LocalId;

use super::people::Site;

impl Instance {
    /// The runs that were added when a site was last open, each with the revision of that.
    pub(crate) fn runs_added_at(&self, site: Site) -> impl Iterator<Item = (u64, &RunAdded)> {
        let all = self.account.seldom.iter().flat_map(|it| &it.added_runs);
        all.filter(move |it| self.is_same_task(it.0, site)).map(|it| (it.1, &it.2))
    }

    /// The places beside an open run that stand for a place among earlier items. A round of a loop keeps its place.
    /// If the earlier items are not known, any of the new ones can be that item.
    pub(crate) fn heirs_beside(
        &self,
        run: LocalId,
        place: usize,
        items: Option<&Value>,
    ) -> Vec<usize> {
        let plan = self.plan_of(run).filter(|it| it.total.is_some());
        plan.map_or_else(
            || vec![place],
            |plan| match (items, &plan.items) {
                (None, Some(Value::List(new))) => Vec::from_iter(0..new.len()),
                _ => heirs(place, items, plan),
            },
        )
    }

    pub(super) fn enter_runs(&mut self, event: &ActivityEvent) {
        match event {
            ActivityEvent::RunAdded(it) => {
                let open = &self.activities[&it.activity];
                let added = ((open.branch, open.element), self.revision, it.clone());
                self.account.seldom().added_runs.push(added);
            }
            ActivityEvent::LoopOpened(it)
                if self.runs_added_at((it.branch, it.element)).next().is_some() =>
            {
                let mut all = std::mem::take(&mut self.account.seldom().added_runs);
                all.retain(|added| !self.is_same_task(added.0, (it.branch, it.element)));
                self.account.seldom().added_runs = all;
            }
            _ => {}
        }
    }
}

/// The places in a new plan that stand for a run at a place among the earlier items.
///
/// A run follows its item. An item that has changed can be any of the new ones. If there are none,
/// a run keeps its place, and the last run stands for those that there are no more.
pub(super) fn heirs(place: usize, earlier: Option<&Value>, plan: &LoopPlan) -> Vec<usize> {
    let same_place = vec![place.min(plan.total.map_or(0, |it| it.saturating_sub(1) as usize))];
    let (Some(Value::List(old)), Some(Value::List(new))) = (earlier, &plan.items) else {
        return same_place;
    };
    let Some(item) = old.get(place).filter(|it| new.get(place) != Some(it)) else {
        return same_place;
    };
    let others = || (0..new.len()).filter(|at| old.get(*at) != Some(&new[*at]));
    let mut found = Vec::from_iter(others().filter(|at| new[*at] == *item));
    if found.is_empty() {
        found.extend(others().filter(|at| !old.contains(&new[*at])));
    }
    if found.is_empty() { same_place } else { found }
}
