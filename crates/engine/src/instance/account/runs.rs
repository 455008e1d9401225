//! The runs that were added to a repeated activity, until that opens again.

use crate::event::{ActivityEvent, RunAdded};
use crate::instance::Instance;

use super::people::Site;

impl Instance {
    /// The runs that were added when a site was last open, each with the revision of that.
    pub(crate) fn runs_added_at(&self, site: Site) -> impl Iterator<Item = (u64, &RunAdded)> {
        let all = self.account.seldom.iter().flat_map(|it| &it.added_runs);
        all.filter(move |it| self.is_same_task(it.0, site)).map(|it| (it.1, &it.2))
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
