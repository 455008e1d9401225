//! Who has had work as a substitute, and for whom. A work item does not tell: it keeps the name of the absent person
//! after a transfer, and a task with one simple vote is forgotten when it ends.
//!
//! A transfer is any way in which a place goes from one person to another for good: also a reassignment, a handover or a
//! deadline. It is entered in both directions, because the place belongs to each of its two people.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::people::Site;
use crate::event::{Assigned, AssignedHow, NewItem, TaskOpened, TaskOrigin};
use crate::instance::{Instance, ItemState, WorkItem};
use crate::key::LocalId;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cover {
    pub(super) site: Site,
    substitute: String,
    absent: String,
    /// True while the substitute has the work, or had it when the last task of the node ended. Never for a place
    /// that has gone to another.
    holds: bool,
}

impl Instance {
    /// The substitute who has a work item of a node, and the absent person.
    pub(crate) fn cover_of(&self, site: Site, item: &WorkItem) -> Option<(&str, &str)> {
        let is_of_item = |it: &&Cover| {
            it.holds
                && holders(item).any(|holder| holder == it.substitute)
                && item.substituted_from.is_some()
        };
        self.covers_at(site).find(is_of_item).map(|it| (it.substitute.as_str(), it.absent.as_str()))
    }

    /// The absent person for whom somebody has had the last task of a node.
    pub(crate) fn covered_by(&self, site: Site, substitute: &str) -> Option<&str> {
        let found = self.covers_at(site).find(|it| it.holds && it.substitute == substitute);
        found.map(|it| it.absent.as_str())
    }

    /// All who have ever stood in for a person at a node, or shared a place with them by a transfer.
    pub(crate) fn others_in_place_of(
        &self,
        site: Site,
        absent: &str,
    ) -> impl Iterator<Item = &str> {
        self.covers_at(site).filter(move |it| it.absent == absent).map(|it| it.substitute.as_str())
    }

    /// All for whom somebody has ever stood in at a node, in any run.
    pub(crate) fn ever_covered_by(
        &self,
        node: ElementIndex,
        substitute: &str,
    ) -> impl Iterator<Item = &str> {
        let covers = self.covers_by(node, substitute);
        covers.filter(|it| !self.is_transfer(it)).map(|it| it.absent.as_str())
    }

    /// All from whom or to whom a place of somebody at a node has gone by transfers, oldest first.
    pub(crate) fn transferred_with(
        &self,
        node: ElementIndex,
        person: &str,
    ) -> impl Iterator<Item = &str> {
        self.covers_by(node, person).filter(|it| self.is_transfer(it)).map(|it| it.absent.as_str())
    }

    /// A person, and then all whose place at a node they have had.
    pub(crate) fn in_same_place<'s>(
        &'s self,
        node: ElementIndex,
        person: &'s str,
    ) -> impl Iterator<Item = &'s str> {
        [person].into_iter().chain(self.covers_by(node, person).map(|it| it.absent.as_str()))
    }

    fn covers_by(&self, node: ElementIndex, person: &str) -> impl Iterator<Item = &Cover> {
        let covers = self.account.seldom.iter().flat_map(|it| &it.covers);
        covers.filter(move |it| it.site.1 == node && it.substitute == person)
    }

    fn is_transfer(&self, cover: &Cover) -> bool {
        let mut back = self.covers_by(cover.site.1, &cover.absent);
        back.any(|it| it.site == cover.site && it.absent == cover.substitute)
    }

    fn covers_at(&self, site: Site) -> impl Iterator<Item = &Cover> {
        let covers = self.account.seldom.iter().flat_map(|it| &it.covers);
        covers.filter(move |it| self.is_same_task(it.site, site))
    }

    /// The task of a node is about to open. Whoever had got an item from a substitute is no substitute now either.
    pub(super) fn enter_covers_of_task(&mut self, task: &TaskOpened) {
        let site = (task.branch, task.element);
        let earlier = self.branch(task.branch).readmission.as_ref().and_then(|it| it.vote.as_ref());
        let was_given = |new: &WorkItem| {
            let mut items = earlier.iter().flat_map(|it| it.items.values());
            items.any(|it| {
                (it.person(), &it.substituted_from) == (new.person(), &new.substituted_from)
                    && self.cover_of(site, it).is_none()
            })
        };
        let items = task.items.iter().map(|it| &it.item);
        let covered = items.filter(|it| it.substituted_from.is_some() && !was_given(it));
        let covered = Vec::from_iter(covered);
        self.end_covers(site, |_| true);
        covered.into_iter().for_each(|it| self.begin_cover(site, it));
    }

    pub(super) fn enter_covers_of_added(&mut self, task: LocalId, items: &[NewItem]) {
        let Some(site) = self.site_of_own(task) else { return };
        items.iter().for_each(|it| self.begin_cover(site, &it.item));
    }

    /// A work item is about to get another holder. To ask for help changes nothing.
    pub(super) fn enter_cover_of_holder(&mut self, item: LocalId, to: &Assigned) {
        let is_help = !to.duties.is_empty()
            || (to.how == AssignedHow::Resolved && to.substituted_from.is_none());
        let Some((task, old)) = self.item(item).filter(|_| !is_help) else { return };
        let Some(site) = self.site_of_own(task) else { return };
        let (old, mut new) = (old.clone(), WorkItem::of(Default::default()));
        new.assign(to);
        self.end_covers(site, |person| holders(&old).any(|it| it == person));
        if let Some((from, to)) = only_in(&old, &new).zip(only_in(&new, &old)) {
            let earlier = self.others_in_place_of(site, from).chain([from]).filter(|it| *it != to);
            let had = |(by, of): (&str, &str)| Cover {
                site,
                substitute: by.into(),
                absent: of.into(),
                holds: false,
            };
            for cover in Vec::from_iter(earlier.flat_map(|it| [(it, to), (to, it)]).map(had)) {
                let covers = &mut self.account.seldom().covers;
                covers.extend((!covers.contains(&cover)).then_some(cover));
            }
        } else if matches!(to.how, AssignedHow::Reassigned | AssignedHow::Escalated) {
            let given = people(&new).into_iter().filter(|it| !people(&old).contains(it));
            self.account.seldom().people.outsiders.extend(given.map(|it| (site.1, it.to_owned())));
        }
        self.begin_cover(site, &new);
    }

    /// None for a temporary step.
    pub(super) fn site_of_own(&self, task: LocalId) -> Option<Site> {
        self.task(task).filter(|it| !matches!(it.origin, TaskOrigin::Inserted { .. }))?;
        self.activity(task).map(|it| (it.branch, it.element))
    }

    fn begin_cover(&mut self, site: Site, item: &WorkItem) {
        let Some(absent) = &item.substituted_from else { return };
        for substitute in holders(item).filter(|it| it != absent) {
            let (substitute, absent) = (substitute.to_owned(), absent.clone());
            let ended = Cover { site, substitute, absent, holds: false };
            let covers = &mut self.account.seldom().covers;
            covers.retain(|it| *it != ended);
            covers.push(Cover { holds: true, ..ended });
        }
    }

    fn end_covers(&mut self, site: Site, is_meant: impl Fn(&str) -> bool) {
        if self.covers_at(site).next().is_none() {
            return;
        }
        let mut covers = std::mem::take(&mut self.account.seldom().covers);
        for it in &mut covers {
            it.holds &= !(is_meant(&it.substitute) && self.is_same_task(it.site, site));
        }
        self.account.seldom().covers = covers;
    }
}

/// The person for whom a work item is meant, or those to whom it is offered.
fn people(item: &WorkItem) -> Vec<&str> {
    item.meant_for().map_or_else(|| holders(item).collect(), |it| vec![it])
}

/// The one of these whom another work item does not have.
fn only_in<'w>(item: &'w WorkItem, other: &WorkItem) -> Option<&'w str> {
    let (mut own, others) = (people(item), people(other));
    own.retain(|it| !others.contains(it));
    own.pop().filter(|_| own.is_empty())
}

/// Who has decided a work item, or else its owner, or else its candidates.
fn holders(item: &WorkItem) -> impl Iterator<Item = &str> {
    let one = match &item.state {
        ItemState::Decided { by, .. } if !by.is_empty() => Some(by.as_str()),
        _ => item.owner(),
    };
    let candidates = item.data.candidate_users.iter().filter(move |_| one.is_none());
    one.into_iter().chain(candidates.map(String::as_str))
}
