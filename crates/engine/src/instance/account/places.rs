//! Counts the places of named participants from task to task. A place that is gone, although no administrator
//! has removed it and no leader has inherited it, is lost. The last check says whether the vote needed it.

use serde::{Deserialize, Serialize};

use super::people::Site;
use crate::event::{ClosedHow, Inheritance, TaskOpened, TaskOrigin, VotePart};
use crate::instance::{Instance, ItemState, Task, WorkItem};
use crate::key::LocalId;

/// A named place that the engine has taken out of a task, where no lead decides instead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LostPlace {
    site: Site,
    pub(crate) person: String,
    /// True if it was that of a lead, or the last named one.
    pub(crate) was_decisive: bool,
    pub(crate) at: u64,
}

fn is_here(item: &WorkItem) -> bool {
    item.state != ItemState::Closed(ClosedHow::Removed)
}

/// The people who had a named place of this part, and have none now. A place that has only got another person
/// does not count. That of the initiator never gets one, so she comes first.
fn dropped(before: &Task, after: &Task, part: VotePart, initiator: Option<&str>) -> Vec<String> {
    let count = before.named_places(part).count().saturating_sub(after.named_places(part).count());
    let mut remaining =
        Vec::from_iter(after.items.values().map(AsRef::as_ref).filter(|it| is_here(it)));
    let is_gone = |person: &Option<&str>| {
        let is_same = |it: &&WorkItem| [it.person(), it.meant_for()].contains(person);
        remaining.iter().position(is_same).map(|at| remaining.remove(at)).is_none()
    };
    let mut gone =
        Vec::from_iter(before.named_places(part).map(|it| it.1.person()).filter(is_gone));
    gone.sort_by_key(|it| *it != initiator);
    gone.into_iter().take(count).map(|it| it.unwrap_or_default().to_owned()).collect()
}

impl Instance {
    /// The places that a node has lost since its rules last chose the people.
    pub(crate) fn lost_places(&self, site: Site) -> impl Iterator<Item = &LostPlace> {
        let all = self.account.seldom.iter().flat_map(|it| &it.lost_places);
        all.filter(move |it| self.is_same_task(it.site, site))
    }

    pub(super) fn forget_lost_places(&mut self, site: Site) {
        if self.lost_places(site).next().is_some() {
            let mut all = std::mem::take(&mut self.account.seldom().lost_places);
            all.retain(|it| !self.is_same_task(it.site, site));
            self.account.seldom().lost_places = all;
        }
    }

    /// A task opens, perhaps for the people of an earlier one.
    pub(super) fn enter_kept_places(&mut self, it: &TaskOpened) {
        let readmission = self.branch(it.branch).readmission.as_ref();
        let Some(before) = readmission.and_then(|it| it.vote.clone()) else { return };
        let empty = Task { items: Default::default(), units: Vec::new(), origin: TaskOrigin::Flow };
        self.enter_losses((it.branch, it.element), &before, &empty.with(&it.items, &it.units));
    }

    /// The engine is about to remove a work item.
    pub(super) fn enter_dropped_place(&mut self, item: LocalId) {
        let Some((id, _)) = self.item(item) else { return };
        let is_of_node = |it: &&Task| !matches!(it.origin, TaskOrigin::Inserted { .. });
        let Some(before) = self.task(id).filter(is_of_node).cloned() else { return };
        let after = before.with_state(item, ItemState::Closed(ClosedHow::Removed));
        let open = &self.activities[&id];
        self.enter_losses((open.branch, open.element), &before, &after);
    }

    fn enter_losses(&mut self, site: Site, before: &Task, after: &Task) {
        if after.named_places(VotePart::Lead).next().is_some() {
            return;
        }
        let (at, has_voter) = (self.revision, after.named_places(VotePart::Voter).next().is_some());
        let leads = after.units.iter().filter(|it| it.part == VotePart::Lead);
        let has_added_lead = leads.flat_map(|it| &it.items).any(|it| is_here(&after.items[it]));
        for part in [VotePart::Lead].into_iter().chain((!has_added_lead).then_some(VotePart::Voter))
        {
            for person in dropped(before, after, part, self.initiator()) {
                let was_decisive = part == VotePart::Lead || !has_voter;
                self.account.seldom().lost_places.push(LostPlace {
                    site,
                    person,
                    was_decisive,
                    at,
                });
            }
        }
    }

    /// A work item inherits the place that was just lost. One that is held for somebody else can't stand for two.
    pub(super) fn enter_heir(&mut self, item: LocalId, what: &Inheritance) {
        let is_own = |it: &WorkItem| it.added.is_none() && it.meant_for() == Some(&what.to);
        let Some((id, _)) = self.item(item).filter(|it| is_own(it.1)) else { return };
        let site = (self.activities[&id].branch, self.activities[&id].element);
        let all = self.account.seldom.iter().flat_map(|it| &it.lost_places).enumerate();
        let own = all.filter(|it| it.1.site == site);
        if let Some((at, _)) = own.max_by_key(|it| (it.1.at, it.1.person == what.from)) {
            self.account.seldom().lost_places.remove(at);
        }
    }
}
