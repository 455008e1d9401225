//! What an instance remembers of the people of a node, beyond the end of one task: who was added, that somebody
//! was removed, and that they have had a say. It says nothing about who is owed; that depends on the way and on the
//! values.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::ElementIndex;
use expr::Value;
use serde::{Deserialize, Serialize};

use super::runs::heirs;
use crate::event::{
    BackKind, ClosedHow, LoopPlan, Renumbering, TaskOpened, TaskOrigin, VotePart, WentBack,
};
use crate::instance::{
    ActivityState, Added, Instance, ItemState, Measure, Transition, Visit, WorkItem,
};
use crate::key::LocalId;
use crate::{RETURN, is_refusal, is_yes};

/// A branch at a node.
pub(super) type Site = (LocalId, ElementIndex);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct People {
    /// The added approvers of tasks that have ended, and those whom an administrator has removed.
    added: Vec<(Site, AddedApprover)>,
    /// Each word of an added approver, and each waiver of one, oldest first. No new round ends these.
    words: Vec<(Site, AddedApprover)>,
    /// When an administrator removed an approver, until the rules choose the people again. A named one has a part.
    removals: Vec<(Site, u64, Option<VotePart>)>,
    /// Who has done work that was meant for the initiator, and where.
    stand_ins: BTreeSet<(ElementIndex, String)>,
    /// Who was given work that several people shared, or a share in work, and where.
    pub(super) outsiders: BTreeSet<(ElementIndex, String)>,
    /// The last visit of each node where people have had a say that does not stand, and when it was lost.
    lost_says: BTreeMap<ElementIndex, (u32, u64)>,
    /// The decisions at nodes that a migration has dropped. Their elements are those of the old version.
    dropped: Vec<Transition>,
    /// The nodes in whose tasks anything but a yes has ever been said.
    objections: BTreeSet<ElementIndex>,
    /// The last move of an administrator, if it led to a node that was not on the way.
    detour: Option<Detour>,
    /// The open tasks and calls that the last retract has undone.
    retracted: Vec<LocalId>,
    /// The items of the repeated activities in which approvers were added, by the region visit of their runs.
    items: BTreeMap<LocalId, Value>,
}

/// A move to a node that the flow had not passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Detour {
    pub(crate) from: ElementIndex,
    pub(crate) to: ElementIndex,
    pub(crate) at: u64,
}

/// An approver who was added to an earlier task of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AddedApprover {
    /// The person who had the work item last, or for whom a substitute had it.
    pub(crate) person: String,
    pub(crate) added: Added,
    pub(crate) has_veto: bool,
    pub(crate) part: VotePart,
    /// The person with whom they shared a vote. None if they had their own.
    pub(crate) with: Option<String>,
    /// True if they came before that person.
    pub(crate) is_before: bool,
    /// True if an administrator has removed them, or has opened their task again without them.
    pub(crate) is_waived: bool,
    /// True if they have approved in a temporary step before the node. That holds for the values of its time.
    pub(crate) is_of_step_before: bool,
    /// True if a retract has ended their task before they approved. Whoever retracts has no say about them.
    pub(crate) is_retracted: bool,
    /// The revision of their approval, if they have given one.
    pub(crate) approved_at: Option<u64>,
    /// When they were removed, their task ended, or the next one of that round named them. For a word, its revision.
    pub(crate) until: u64,
}

impl AddedApprover {
    /// One whom no person has added. They have a vote of their own.
    pub(crate) fn by_engine(person: &str, has_veto: bool, part: VotePart) -> Self {
        Self {
            person: person.to_owned(),
            added: Added { by: String::new(), depth: 1 },
            has_veto,
            part,
            with: None,
            is_before: false,
            is_waived: false,
            is_of_step_before: false,
            is_retracted: false,
            approved_at: None,
            until: 0,
        }
    }
}

impl People {
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        let keeps = |site: &mut Site| new.element(site.1).map(|node| site.1 = node).is_some();
        self.added.retain_mut(|it| keeps(&mut it.0));
        self.words.retain_mut(|it| keeps(&mut it.0));
        self.removals.retain_mut(|it| keeps(&mut it.0));
        for people in [&mut self.stand_ins, &mut self.outsiders] {
            let old = std::mem::take(people).into_iter();
            *people = old.filter_map(|(at, it)| Some((new.element(at)?, it))).collect();
        }
        let says = self.lost_says.iter();
        self.lost_says = says.filter_map(|(at, it)| Some((new.element(*at)?, *it))).collect();
        self.objections = self.objections.iter().filter_map(|it| new.element(*it)).collect();
        self.detour = self.detour.and_then(|it| {
            Some(Detour { from: new.element(it.from)?, to: new.element(it.to)?, ..it })
        });
    }
}

impl Instance {
    /// The number of the last visit of a node whose decision was undone or whose people have returned the request, and
    /// the revision of that.
    pub(crate) fn lost_say_at(&self, node: ElementIndex) -> Option<(u32, u64)> {
        self.people()?.lost_says.get(&node).copied()
    }

    /// The same for all nodes.
    pub(crate) fn lost_says(&self) -> impl Iterator<Item = (ElementIndex, (u32, u64))> {
        self.people().into_iter().flat_map(|it| &it.lost_says).map(|(node, it)| (*node, *it))
    }

    /// The decisions at nodes that a migration has dropped.
    pub(crate) fn dropped_decisions(&self) -> &[Transition] {
        self.people().map_or(&[], |it| &it.dropped)
    }

    pub(in crate::instance) fn enter_dropped_decision(&mut self, decision: &Transition) {
        self.account.seldom().people.dropped.push(decision.clone());
    }

    /// False if nobody has ever said anything but yes in a task of a node.
    pub(crate) fn has_had_objection(&self, node: ElementIndex) -> bool {
        self.people().is_some_and(|it| it.objections.contains(&node))
    }

    /// The same for all nodes.
    pub(crate) fn has_had_any_objection(&self) -> bool {
        self.people().is_some_and(|it| !it.objections.is_empty())
    }

    /// A vote or a result is about to be recorded, in a task or without one.
    pub(super) fn enter_decision(&mut self, task: Option<LocalId>, word: Option<&str>) {
        let account = &mut self.account;
        (account.rested_at, account.decided_at) = (self.revision, self.revision);
        account.has_refusal |= word.is_some_and(is_refusal);
        if let Some(task) = task.filter(|_| !word.is_none_or(is_yes)) {
            let node = self.activities.get(&task).map(|it| it.element);
            self.account.seldom().people.objections.extend(node);
        }
    }

    /// True for a task or call that was open when the last move back, a retract, undid it.
    pub(crate) fn was_retracted(&self, activity: LocalId) -> bool {
        self.people().is_some_and(|it| it.retracted.contains(&activity))
    }

    pub(crate) fn detour(&self) -> Option<Detour> {
        self.people()?.detour
    }

    /// An administrator is about to move the flow.
    pub(super) fn enter_detour(&mut self, went: &WentBack) {
        let from = went.from.filter(|_| !went.path.iter().any(|it| it.is_target));
        let detour = from.map(|from| Detour { from, to: went.to, at: self.revision });
        self.account.seldom().people.detour = detour;
    }

    /// The flow is about to go back.
    pub(super) fn enter_undone_says(&mut self, went: &WentBack) {
        let returned =
            went.from.filter(|_| went.kind == BackKind::Return && !went.operator.is_empty());
        let standing = self.visits_that_stand().into_iter().map(|it| it.1);
        let is_worked_on = |visit: &Visit| {
            self.activities().having(Measure::Calls).any(|(_, it)| {
                (it.element, it.visit) == (visit.element, visit.number)
                    && matches!(&it.state, ActivityState::Call(call) if call.worked)
            })
        };
        let lost = standing.filter(|it| {
            (!it.decided.is_empty()
                || !it.called.is_empty()
                || returned == Some(it.element)
                || is_worked_on(it))
                && went
                    .path
                    .iter()
                    .any(|undone| (undone.element, undone.visit) == (it.element, it.number))
        });
        let lost = Vec::from_iter(lost.map(|it| (it.element, (it.number, self.revision))));
        let undone = self
            .activities()
            .having(Measure::Tasks)
            .chain(self.activities().having(Measure::Calls))
            .filter(|(_, open)| {
                went.kind == BackKind::Retract
                    && went.path.iter().any(|it| it.element == open.element)
            });
        let retracted = undone.map(|it| *it.0).collect();
        let people = &mut self.account.seldom().people;
        people.lost_says.extend(lost);
        people.retracted = retracted;
    }

    /// An activity is about to be cancelled. Somebody may want to return, and wait for the others.
    pub(super) fn enter_dropped_return(&mut self, id: LocalId) {
        let returns = |it: &WorkItem| matches!(&it.state, ItemState::Decided { decision: Some(word), .. } if word == RETURN);
        if self.task(id).is_some_and(|task| task.items.values().any(|it| returns(it))) {
            let (open, at) = (&self.activities[&id], self.revision);
            let (node, visit) = (open.element, open.visit);
            self.account.seldom().people.lost_says.insert(node, (visit, at));
        }
    }

    /// The approvers who were added to earlier tasks of a node, each with the branch of that task.
    pub(crate) fn added_at(&self, site: Site) -> impl Iterator<Item = (LocalId, &AddedApprover)> {
        let added = self.people().into_iter().flat_map(|it| &it.added);
        added.filter(move |it| self.is_same_task(it.0, site)).map(|(site, it)| (site.0, it))
    }

    /// What added approvers have said at a node, oldest first and each with its branch. One who has neither approved nor
    /// been waived has refused.
    pub(crate) fn words_of_added(
        &self,
        site: Site,
    ) -> impl Iterator<Item = (LocalId, &AddedApprover)> {
        let words = self.people().into_iter().flat_map(|it| &it.words);
        words.filter(move |it| self.is_same_task(it.0, site)).map(|(site, it)| (site.0, it))
    }

    /// A work item is about to be decided. A return counts for neither side.
    pub(super) fn enter_word_of_added(&mut self, item: LocalId, word: Option<&str>) {
        if let Some((site, it)) = self.added_approver(item).filter(|_| word != Some(RETURN)) {
            let approved_at = (!word.is_some_and(is_refusal)).then_some(self.revision);
            self.account.seldom().people.words.push((site, AddedApprover { approved_at, ..it }));
        }
    }

    /// A task is about to end. If it approves, that answers the added approvers whom it has outvoted.
    pub(super) fn enter_outvoted(&mut self, id: LocalId, word: Option<&str>) {
        let task = self.task(id).filter(|_| !word.is_some_and(is_refusal));
        let items = task.into_iter().flat_map(|it| &it.items);
        let refuses = |it: &WorkItem| matches!(&it.state, ItemState::Decided { decision: Some(word), .. } if is_refusal(word));
        for item in Vec::from_iter(items.filter(|it| refuses(it.1)).map(|it| *it.0)) {
            self.enter_word_of_added(item, word);
        }
    }

    /// True if a person has a work item of a node, or has had its place.
    pub(crate) fn is_place_of(&self, node: ElementIndex, item: &WorkItem, person: &str) -> bool {
        let mut holders = self.in_same_place(node, person);
        holders.any(|it| [item.person(), item.meant_for()].contains(&Some(it)))
    }

    /// The approvers who were added to any task of a node, open or not.
    pub(crate) fn ever_added_at(&self, node: ElementIndex) -> impl Iterator<Item = AddedApprover> {
        let tasks = self.activities.keys().filter_map(|it| self.task(*it));
        let open = tasks.flat_map(|it| it.items.keys()).filter_map(|it| self.added_approver(*it));
        let earlier = self.people().into_iter().flat_map(|it| &it.added).cloned();
        earlier.chain(open).filter(move |(site, _)| site.1 == node).map(|it| it.1)
    }

    /// When an administrator removed approvers from the people that a node has now.
    pub(crate) fn removals_at(&self, site: Site) -> impl Iterator<Item = u64> {
        let removals = self.people().into_iter().flat_map(|it| &it.removals);
        removals.filter(move |it| self.is_same_task(it.0, site)).map(|it| it.1)
    }

    /// How many of these had a named place of a part.
    pub(crate) fn places_removed_at(&self, site: Site, part: VotePart) -> usize {
        let removals = self.people().into_iter().flat_map(|it| &it.removals);
        removals.filter(|it| it.2 == Some(part) && self.is_same_task(it.0, site)).count()
    }

    /// True if somebody has ever done the work of the initiator at a node, however it came to them.
    pub(crate) fn has_done_her_work(&self, node: ElementIndex, person: &str) -> bool {
        self.people().is_some_and(|it| it.stand_ins.iter().any(|it| it.0 == node && it.1 == person))
    }

    /// True if somebody has got work at a node that did not go from one person to one other.
    pub(crate) fn was_given_shared_work(&self, node: ElementIndex, person: &str) -> bool {
        self.people().is_some_and(|it| it.outsiders.iter().any(|it| it.0 == node && it.1 == person))
    }

    fn people(&self) -> Option<&People> {
        self.account.seldom.as_ref().map(|it| &it.people)
    }

    /// Each run of a repeated activity has people of its own.
    pub(super) fn is_same_task(&self, earlier: Site, now: Site) -> bool {
        earlier.1 == now.1
            && self.is_of_same_runs(earlier.0, now.0)
            && self.heirs_around(now.0, earlier.0).all(|(place, heirs)| heirs.contains(&place))
    }

    /// A retract drops the later runs of a sequence. The run that takes the place of one is the same.
    fn is_of_same_runs(&self, earlier: LocalId, now: LocalId) -> bool {
        self.branches_around(now).filter(|it| self.plan_of(*it).is_some()).all(|run| {
            let region = self.branch(run).region;
            let place =
                |it| self.region(region).branches.binary_search(&it).unwrap_or_else(|at| at);
            let mut others =
                self.branches_around(earlier).filter(|it| self.branch(*it).region == region);
            others.all(|it| place(it) == place(run))
        })
    }

    /// The place of each open run around a branch, and the places that stand for the run of an earlier branch, if
    /// that was in an earlier visit of the same activity.
    fn heirs_around(
        &self,
        branch: LocalId,
        earlier: LocalId,
    ) -> impl Iterator<Item = (usize, Vec<usize>)> {
        let region_of = |branch: LocalId| self.region(self.branch(branch).region);
        let place = move |run: LocalId| region_of(run).branches.binary_search(&run).unwrap_or(0);
        self.branches_around(branch).filter_map(move |run| {
            let plan = self.plan_of(run)?;
            let is_run = |it: &LocalId| {
                region_of(*it).activity.is_some()
                    && region_of(*it).element == region_of(run).element
            };
            let then = self.branches_around(earlier).filter(is_run).last()?;
            let region =
                Some(self.branch(then).region).filter(|it| *it != self.branch(run).region)?;
            let items = self.people().and_then(|it| it.items.get(&region));
            Some((place(run), heirs(place(then), items, plan)))
        })
    }

    /// The plan of the open repeated activity of which a branch is a run.
    pub(super) fn plan_of(&self, run: LocalId) -> Option<&LoopPlan> {
        match &self.activity(self.region(self.branch(run).region).activity?)?.state {
            ActivityState::Loop(runs) => Some(&runs.plan),
            _ => None,
        }
    }

    /// Keeps added approvers beyond their task, with the items of the runs around it.
    fn keep_added(&mut self, added: impl IntoIterator<Item = (Site, AddedApprover)>) {
        for (site, approver) in added {
            let items = self.branches_around(site.0).filter_map(|run| {
                Some((self.branch(run).region, self.plan_of(run)?.items.clone()?))
            });
            let items = Vec::from_iter(items);
            let people = &mut self.account.seldom().people;
            people.items.extend(items);
            people.added.push((site, approver));
        }
    }

    /// A task opens, and has the added approvers who are still owed. Removals last until the rules choose again.
    /// Somebody who has approved, and whom the move of an administrator leaves out, counts as removed.
    pub(super) fn enter_seating(&mut self, task: &TaskOpened, chooses: bool) {
        let site = (task.branch, task.element);
        if chooses {
            self.enter_choice(site);
        }
        if self.added_at(site).next().is_none() {
            return;
        }
        let is_seated = |it: &AddedApprover| {
            let seats = task.items.iter().map(|it| &it.item);
            let mut seated = seats.flat_map(|it| [it.person(), it.substituted_from.as_deref()]);
            seated.any(|person| person == Some(&it.person))
        };
        let is_left_out = |it: &AddedApprover| {
            matches!(task.origin, TaskOrigin::Back(kind) if it.is_waived || kind.is_of_administrator())
                && it.approved_at.is_some()
                && !is_seated(it)
        };
        // A named place can't show that its person was added too, so the account keeps that. Whether a line has
        // begun a new round depends on the file, and is judged when the record is read.
        let is_named = |it: &AddedApprover| {
            let is_settled = it.approved_at.is_some()
                && matches!(task.origin, TaskOrigin::Back(kind) if kind.is_of_administrator());
            let mut named = task.items.iter().map(|it| &it.item).filter(|it| it.added.is_none());
            !is_settled
                && !it.is_waived
                && named.any(|item| self.is_place_of(site.1, item, &it.person))
        };
        let is_same_round = matches!(task.origin, TaskOrigin::Back(_))
            || self.account.asked_again().any(|node| node == task.element);
        let (mut added, mut removes) =
            (self.people().map(|it| it.added.clone()).unwrap_or_default(), false);
        added.retain_mut(|(at, it)| {
            let has_more_heirs = || self.heirs_around(site.0, at.0).any(|it| it.1.len() > 1);
            if !self.is_same_task(*at, site) || (it.is_waived && !chooses) || has_more_heirs() {
                return true;
            }
            if it.is_of_step_before {
                return !is_seated(it);
            }
            if is_named(it) {
                if is_same_round {
                    it.until = self.revision;
                }
                return true;
            }
            it.is_waived = is_left_out(it);
            removes |= it.is_waived;
            it.is_waived
        });
        let removal = removes.then_some((site, self.revision, None));
        let people = &mut self.account.seldom().people;
        people.items.retain(|_, _| !added.is_empty() || !people.words.is_empty());
        people.added = added;
        people.removals.extend(removal);
    }

    /// The rules of a node have looked for people again.
    pub(super) fn enter_choice(&mut self, site: Site) {
        self.forget_lost_places(site);
        if self.removals_at(site).next().is_some() {
            let mut removals = std::mem::take(&mut self.account.seldom().people.removals);
            removals.retain(|it| !self.is_same_task(it.0, site));
            self.account.seldom().people.removals = removals;
        }
    }

    /// A task ends. Those who were added to a temporary step belong to its node.
    pub(super) fn enter_added(&mut self, id: LocalId) {
        let Some(task) = self.task(id) else { return };
        let items = task.units.iter().flat_map(|unit| &unit.items);
        let is_before = matches!(task.origin, TaskOrigin::Inserted { step }
            if self.inserted().get(&step).is_some_and(|it| it.before));
        let is_retracted = self.was_retracted(id);
        let added = items.filter_map(|item| self.added_approver(*item));
        let added = Vec::from_iter(added.map(|(site, it)| {
            let has_approved = it.approved_at.is_some();
            let is_retracted = is_retracted && !has_approved;
            (
                site,
                AddedApprover { is_of_step_before: is_before && has_approved, is_retracted, ..it },
            )
        }));
        self.keep_added(added);
    }

    /// A work item is about to be removed. That waives it, unless the engine or whoever added it does so.
    pub(super) fn enter_removal(&mut self, item: LocalId, by: Option<&str>) {
        let Some(by) = by else { return self.enter_dropped_place(item) };
        let Some((id, removed)) = self.item(item) else { return };
        let decides = self.task(id).is_some_and(|task| {
            !matches!(task.origin, TaskOrigin::Inserted { .. })
                && task.unit_of(item).is_some_and(|it| it.part != VotePart::Assist)
        });
        if !decides || removed.added.as_ref().is_some_and(|it| it.by == by) {
            return;
        }
        let open = &self.activities[&id];
        let unit =
            self.task(id).and_then(|it| it.unit_of(item)).filter(|_| removed.added.is_none());
        let removal = ((open.branch, open.element), self.revision, unit.map(|it| it.part));
        let waived =
            self.added_approver(item).map(|(at, it)| (at, AddedApprover { is_waived: true, ..it }));
        self.account.seldom().people.removals.push(removal);
        self.account.seldom().people.words.extend(waived.clone());
        self.keep_added(waived);
    }

    pub(super) fn enter_stand_in(&mut self, task: LocalId, person: &str) {
        let node = self.activities[&task].element;
        self.account.seldom().people.stand_ins.insert((node, person.to_owned()));
    }

    /// What is kept of an added approver. Nothing is of one who only assists, or who was removed.
    pub(crate) fn added_approver(&self, item: LocalId) -> Option<(Site, AddedApprover)> {
        let is_here = |it: &WorkItem| it.state != ItemState::Closed(ClosedHow::Removed);
        let (id, own) = self.item(item).filter(|it| is_here(it.1))?;
        let (added, task) = (own.added.clone()?, self.task(id)?);
        let unit = task.unit_of(item).filter(|it| it.part != VotePart::Assist)?;
        let named = unit.items.iter().position(|it| task.items[it].added.is_none());
        let approved_at = match &own.state {
            ItemState::Decided { decision, revision, .. }
                if !decision.as_deref().is_some_and(is_refusal) =>
            {
                Some(*revision)
            }
            _ => None,
        };
        let site = (self.activities[&id].branch, self.activities[&id].element);
        let approver = AddedApprover {
            approved_at,
            person: self.cover_of(site, own).map(|it| it.1).or(own.person())?.to_owned(),
            added,
            // Any reject ends a temporary step, and they keep that say in the task of its node.
            has_veto: own.has_veto || matches!(task.origin, TaskOrigin::Inserted { .. }),
            part: unit.part,
            with: named.and_then(|at| task.items[&unit.items[at]].person()).map(str::to_owned),
            is_before: named.is_some_and(|at| unit.items[..at].contains(&item)),
            is_waived: false,
            is_of_step_before: false,
            is_retracted: false,
            until: self.revision,
        };
        Some((site, approver))
    }
}
