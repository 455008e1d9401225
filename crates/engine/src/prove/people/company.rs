//! The people of one request as they look now: who has said what, and who could act next.
//!
//! An act names nobody. It names a look, so it means the same for every initiator that the way so far
//! has not told apart.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::super::bits::Bits;
use super::super::print::Print;
use super::super::stage::{Outlook, Stage, place};
use super::initiators::CHAIN;
use super::{ADMINISTRATORS, Cast, Profile, roles_of};
use crate::account::words::is_approval;
use crate::ctx::Ctx;
use crate::event::{Capacity, TaskData, VotePart};
use crate::instance::{Instance, Task, Transition, kept};
use crate::people::is_submission;
use crate::{back, is_admin_group};

/// All that the way ahead can see of a person.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::prove) struct Look {
    /// Their place around the initiator.
    slot: Option<u16>,
    marks: usize,
    /// Their leaders, at a task that escalates.
    above: usize,
    /// A fingerprint of their labels, as far as tasks ahead remember people.
    labels: u64,
    /// For somebody who has decided and is remembered: which of those who look alike, from 1.
    earlier: usize,
    /// For somebody who is asked again after their approval has met a rule: the first of these rules.
    met: Option<usize>,
}

impl Look {
    pub(in crate::prove) fn add_to(self, print: &mut Print) {
        print.number(self.slot.map_or(0, |it| usize::from(it) + 1));
        print.number(self.marks);
        print.number(self.above);
        print.number(self.earlier);
        print.word(self.labels);
    }

    /// True for somebody who has no part in the request.
    pub(in crate::prove) fn is_stranger(self) -> bool {
        self.slot.is_none() && self.earlier == 0 && self.met.is_none()
    }

    /// True if not every request of a state needs to have somebody of this look.
    pub(in crate::prove) fn may_be_missing(self) -> bool {
        self.met.is_some()
    }
}

/// A decision that stands, and that is not the request itself.
pub(in crate::prove) struct Said {
    by: String,
    pub(in crate::prove) element: ElementIndex,
    revision: u64,
    approves: bool,
    pays: bool,
    /// True if it was given for other values than some rule reads now.
    is_stale: bool,
    /// The rules that it meets.
    pub(in crate::prove) roles: Bits,
    is_for_initiator: bool,
}

pub(in crate::prove) struct Company {
    initiator: usize,
    /// The labels of the tasks ahead at which it matters who has decided. None if there is no such task.
    watched: Option<Bits>,
    /// Oldest first.
    pub(in crate::prove) said: Vec<Said>,
    earlier: Vec<(String, Look)>,
}

impl Company {
    pub(in crate::prove) fn of(
        stage: &Stage<'_>,
        ctx: &Ctx<'_>,
        outlook: &Outlook,
        initiator: usize,
    ) -> Self {
        let (cast, said) = (&stage.cast, said(stage, ctx));
        let mut company = Self { initiator, watched: None, said, earlier: Vec::new() };
        let is_counting = company.approvers(false) < cast.count_max;
        for seats in cast.seats.iter().filter(|it| outlook.ahead.has(*it.0)).map(|it| it.1) {
            if is_counting || seats.remembers {
                company.watched.get_or_insert_default().add(&seats.labels);
            }
        }
        let Some(watched) = &company.watched else { return company };
        let (mut earlier, mut has_other) = (Vec::<(String, Look)>::new(), false);
        // Of those whom no task ahead names, one is enough: only a transfer brings them back.
        for Said { by, .. } in company.said.iter().rev() {
            let look = company.fresh(cast, by);
            let Profile { labels, through, .. } = cast.profile(by);
            let is_named = is_counting
                || look.slot.is_some()
                || labels.meets(watched)
                || through.meets(watched);
            if earlier.iter().all(|it| it.0 != *by)
                && (is_named || !std::mem::replace(&mut has_other, true))
            {
                let alike = earlier.iter().filter(|it| Look { earlier: 0, ..it.1 } == look).count();
                earlier.push((by.clone(), Look { earlier: alike + 1, ..look }));
            }
        }
        Self { earlier, ..company }
    }

    pub(in crate::prove) fn is_watched(&self) -> bool {
        self.watched.is_some()
    }

    pub(in crate::prove) fn has_approval(&self) -> bool {
        self.said.iter().any(|it| it.approves)
    }

    /// The number of different people who have approved.
    fn approvers(&self, with_stale: bool) -> usize {
        let counted =
            self.said.iter().filter(|it| it.approves && !it.pays && (with_stale || !it.is_stale));
        BTreeSet::from_iter(counted.map(|it| &it.by)).len()
    }

    pub(in crate::prove) fn look(&self, cast: &Cast, id: &str) -> Look {
        self.earlier.iter().find(|it| it.0 == id).map_or_else(|| self.fresh(cast, id), |it| it.1)
    }

    /// The same for somebody who has work at a task, or gets it.
    pub(in crate::prove) fn look_at(&self, cast: &Cast, task: ElementIndex, id: &str) -> Look {
        let look = self.look(cast, id);
        let escalates = cast.seats.get(&place(task)).is_some_and(|it| it.escalations > 0);
        Look { above: cast.marks(id, look.slot, escalates).1, ..look }
    }

    /// The first rule that a person's approval meets. A reject of theirs would take that back.
    pub(in crate::prove) fn met_by(&self, id: &str) -> Option<usize> {
        self.said
            .iter()
            .filter(|it| it.approves && it.by == id)
            .flat_map(|it| it.roles.iter())
            .min()
    }

    fn fresh(&self, cast: &Cast, id: &str) -> Look {
        let (profile, slot) = (cast.profile(id), cast.circles[self.initiator].slot_of(id));
        let slot = slot.filter(|it| *it < CHAIN || self.is_watched());
        let labels = self.watched.as_ref().filter(|_| slot.is_none()).map_or(0, |watched| {
            let mut print = Print::default();
            print.bits(&profile.labels.and(watched));
            print.bits(&profile.handed_to.and(watched));
            print.bits(&profile.through.and(watched));
            print.end() as u64
        });
        Look { slot, marks: cast.marks(id, slot, false).0, above: 0, labels, earlier: 0, met: None }
    }

    /// Adds all that a rule or a task ahead can learn from the decisions so far.
    pub(in crate::prove) fn add_to(&self, cast: &Cast, print: &mut Print) {
        let approvals = || self.said.iter().filter(|it| it.approves);
        print.bits(&approvals().flat_map(|it| it.roles.iter()).collect());
        print.flags([self.has_approval(), approvals().any(|it| it.is_for_initiator)]);
        for with_stale in [false, true].into_iter().filter(|_| cast.count_max > 0) {
            print.number(self.approvers(with_stale).min(cast.count_max));
        }
        let last = self.said.last().map(|it| it.element);
        let remembered = self.earlier.iter().map(|(id, look)| {
            let (mut print, own) =
                (Print::default(), || self.said.iter().filter(|it| it.by == *id));
            look.add_to(&mut print);
            print.flags([
                own().any(|it| it.approves && !it.pays),
                own().any(|it| it.approves && it.pays),
                own().any(|it| it.is_stale),
                own().any(|it| Some(it.element) == last),
            ]);
            print.end()
        });
        print.unordered(remembered.collect());
    }

    /// One person of each look who may have a work item.
    pub(in crate::prove) fn holders(
        &self,
        (cast, task): (&Cast, ElementIndex),
        data: &TaskData,
        may: &dyn Fn(&str) -> bool,
    ) -> Vec<(String, Look)> {
        if let Some(holder) = &data.assignee {
            let look = || (holder.clone(), self.look_at(cast, task, holder));
            return Vec::from_iter(may(holder).then(look));
        }
        let mut found = Vec::new();
        if data.is_open_to_all() {
            self.gather((cast, task), &cast.pools, may, &mut found);
            return found;
        }
        let (directory, groups) = (&cast.directory, &data.candidate_groups);
        let is_member = |id: &str| {
            let own = directory
                .people
                .get(id)
                .into_iter()
                .flat_map(|it| it.groups.iter().chain(&it.roles));
            own.filter(|it| !is_admin_group(it)).any(|it| groups.contains(it))
        };
        self.gather(
            (cast, task),
            &cast.members(groups),
            &|it| is_member(it) && may(it),
            &mut found,
        );
        // Groups may also come with a person's token, and administrators always do.
        let unlisted = groups.iter().filter(|it| cast.members(std::slice::from_ref(it)).is_empty());
        let outsiders = Vec::from_iter(unlisted.flat_map(|group| match is_admin_group(group) {
            true => Vec::from_iter(ADMINISTRATORS.map(str::to_owned)),
            false => (1..=self.said.len() + 1).map(|it| format!("{group}-{it}")).collect(),
        }));
        let outsiders = outsiders.iter().filter(|it| !directory.people.contains_key(*it));
        data.candidate_users
            .iter()
            .chain(outsiders)
            .for_each(|it| self.offer((cast, task), it, may, &mut found));
        found
    }

    /// Those of the whole company who are worth trying if work goes to somebody else.
    pub(in crate::prove) fn anybody(
        &self,
        (cast, task): (&Cast, ElementIndex),
        may: &dyn Fn(&str) -> bool,
    ) -> Vec<(String, Look)> {
        let mut found = Vec::new();
        self.gather((cast, task), &cast.pools, may, &mut found);
        let forgives = cast.seats.get(&place(task)).is_some_and(|it| it.forgives);
        for Said { by, .. } in self.said.iter().filter(|_| forgives && !self.is_watched()) {
            let met = self.met_by(by);
            if met.is_some() && found.iter().all(|it| it.1.met != met) && may(by) {
                let look = Look { slot: None, marks: 0, above: 0, labels: 0, earlier: 0, met };
                found.push((by.clone(), look));
            }
        }
        found
    }

    /// Adds a stranger of each pool, and then the people who have a part in the request.
    ///
    /// A role only helps to meet rules. So whatever goes wrong with a stranger who has one also goes wrong with a
    /// plain stranger, unless a rule stops that request first.
    fn gather(
        &self,
        (cast, task): (&Cast, ElementIndex),
        pools: &[Vec<String>],
        may: &dyn Fn(&str) -> bool,
        found: &mut Vec<(String, Look)>,
    ) {
        let is_free = |id: &&String| {
            self.fresh(cast, id).slot.is_none()
                && !(self.is_watched() && self.said.iter().any(|it| it.by == **id))
                && may(id)
        };
        // The work of an absent stranger should go to a stranger too.
        let is_apart = |id: &&String| {
            cast.stand_ins
                .get(*id)
                .is_none_or(|it| cast.circles[self.initiator].slot_of(it).is_none())
        };
        for pool in pools {
            let first =
                pool.iter().filter(is_apart).find(is_free).or_else(|| pool.iter().find(is_free));
            first.into_iter().for_each(|it| self.offer((cast, task), it, &|_| true, found));
        }
        let plain = found.iter().filter(|it| it.1.is_stranger() && cast.profile(&it.0).is_plain);
        let plain = BTreeMap::from_iter(plain.rev().map(|it| (it.1.labels, it.1)));
        found
            .retain(|(_, it)| !it.is_stranger() || plain.get(&it.labels).is_none_or(|to| to == it));
        let around =
            cast.circles[self.initiator].people().filter(|it| it.0 < CHAIN || self.is_watched());
        let decided = self
            .earlier
            .iter()
            .map(|it| &it.0)
            .chain(self.said.iter().filter(|_| self.is_watched()).map(|it| &it.by));
        around
            .map(|it| it.1)
            .chain(decided.map(String::as_str))
            .for_each(|it| self.offer((cast, task), it, may, found));
    }

    fn offer(
        &self,
        (cast, task): (&Cast, ElementIndex),
        id: &str,
        may: &dyn Fn(&str) -> bool,
        found: &mut Vec<(String, Look)>,
    ) {
        let look = self.look_at(cast, task, id);
        if found.iter().all(|it| it.1 != look) && may(id) {
            found.push((id.to_owned(), look));
        }
    }
}

fn said(stage: &Stage<'_>, ctx: &Ctx<'_>) -> Vec<Said> {
    let (state, mut all) = (ctx.state(), Vec::new());
    for (_, visit) in state.visits_that_stand() {
        let task = visit.done.as_ref().and_then(|it| it.vote.as_deref());
        all.extend(visit.decided.iter().filter_map(|it| heard(stage, ctx, task, it)));
    }
    for id in state.activities().keys() {
        all.extend(
            state.votes_of(*id).iter().filter_map(|it| heard(stage, ctx, state.task(*id), it)),
        );
    }
    all.sort_by_key(|it| it.revision);
    // An approval meets no rule once its person has refused.
    for at in 0..all.len() {
        if all[at + 1..].iter().any(|it| !it.approves && it.by == all[at].by) {
            (all[at].roles, all[at].is_stale) = (Bits::default(), true);
        }
    }
    all
}

/// None for an opinion, and for the request itself.
fn heard(stage: &Stage<'_>, ctx: &Ctx<'_>, task: Option<&Task>, vote: &Transition) -> Option<Said> {
    let (ground, state, element) = (&stage.ground, ctx.state(), vote.element);
    let is_own = state.initiator() == Some(&vote.operator);
    let is_task = matches!(ctx.element(element).kind, ElementKind::UserTask(_));
    let is_request = !is_task
        || (is_submission(ctx, element)
            && (is_own || !back::rules_of(ctx, element).participants.is_empty()));
    if is_request
        || task.and_then(|it| it.unit_of(vote.task)).is_some_and(|it| it.part == VotePart::Assist)
    {
        return None;
    }
    let mut said = Said {
        by: vote.operator.clone(),
        element,
        revision: vote.revision,
        approves: is_approval(vote.decision.as_deref()),
        pays: ground.rules.iter().any(|it| it.payments.has(place(element))),
        is_stale: false,
        roles: Bits::default(),
        is_for_initiator: false,
    };
    let Some(note) = state.account().rules().and_then(|it| it.notes.get(&vote.revision)) else {
        return Some(said);
    };
    let roles = |it: &Capacity| roles_of(ground, &it.user, &it.roles, &it.groups);
    let (own, lent) = (roles(&note.by), note.in_place_of.as_ref().map(roles).unwrap_or_default());
    let is_changed = |name: &std::sync::Arc<str>| {
        let now = state.variable_in(Instance::ROOT_REGION, name).map_or(Value::Null, kept);
        note.values.get(name).is_some_and(|then| *then != now)
    };
    for (at, it) in ground.rules.iter().enumerate().filter(|it| !it.1.payments.has(place(element)))
    {
        let is_stale = it.when.iter().flat_map(expr::Program::names).any(is_changed);
        said.is_stale |= is_stale;
        said.is_for_initiator |=
            it.rule.kind == bpmn::RuleKind::NotInitiator && (is_own || note.for_initiator);
        if !is_stale && (own.has(at) || (it.rule.stand_ins && lent.has(at))) {
            said.roles.insert(at);
        }
    }
    Some(said)
}
