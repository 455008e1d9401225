//! Shows how far a vote has come. The numbers are those that decide it; no rule is stated here.

use bpmn::{Approval, ElementIndex, Mode};
use serde::{Deserialize, Serialize};

use super::{Sum, Tally, is_veto, keeps_returns};
use crate::approval::decide::{rules_at, rules_of};
use crate::event::{ItemUnit, TaskOrigin, VotePart};
use crate::instance::{Instance, ItemState, Task, WorkItem};
use crate::key::{Key, LocalId};
use crate::model::Model;
use crate::{RETURN, is_refusal};

/// Most work items that a voting shows.
pub(crate) const VOICES_MAX: usize = 100;

/// The rule of an open task, and who has done what.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voting {
    /// `any`, `all` or `vote`.
    pub mode: String,
    /// True if people decide one after the other.
    pub sequential: bool,
    /// The weight of approvals that is enough. Votes weigh 1 unless the threshold is a weight.
    pub needed: u64,
    /// The weight of the approvals so far.
    pub approved: u64,
    /// The weight of the rejects so far.
    pub rejected: u64,
    /// The first work items that are pending or decided, in order.
    pub voices: Vec<Voice>,
}

/// One work item of a task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voice {
    /// Its key.
    pub key: Key,
    /// Who has it or has decided it.
    pub person: Option<String>,
    /// Users and groups to whom it is offered.
    pub candidates: Vec<String>,
    /// `open`, `waiting`, `approved`, `rejected`, `returned` or `assisted`.
    pub state: String,
    /// The weight of its unit; 0 if that does not count.
    pub weight: u64,
    /// True once its holder has read it.
    pub is_read: bool,
    /// True if its reject decides at once.
    pub has_veto: bool,
    /// The number of its unit, from 1.
    pub unit: u32,
}

/// The voting of a task. None if it is not open.
#[must_use]
pub fn voting(model: &Model, instance: &Instance, task: LocalId) -> Option<Voting> {
    let rules = rules_of(model, instance.activity(task)?);
    let task = instance.task(task)?;
    let tally = Tally::of(rules, task);
    let mode = tally.mode(rules);
    let measure = |sum: Sum| sum.measured(mode);
    let voices = task.units.iter().zip(1..).flat_map(|(unit, number)| {
        let own = Sum { units: 1, weight: unit.weight.into() };
        let weight = if unit.part == tally.counts { measure(own) } else { 0 };
        unit.items.iter().filter_map(move |id| {
            let key = instance.key().with_local(*id);
            voice(rules, key, task.items.get(id)?, (unit, number), weight)
        })
    });
    let word = match mode {
        Mode::Any => "any",
        Mode::All => "all",
        Mode::Vote { .. } => "vote",
    };
    Some(Voting {
        mode: word.to_owned(),
        sequential: rules.sequential,
        needed: tally.needed(rules, task),
        approved: measure(tally.approved),
        rejected: measure(tally.rejected),
        voices: voices.take(VOICES_MAX).collect(),
    })
}

/// None for a work item that was closed without a decision.
fn voice(
    rules: &Approval,
    key: Key,
    item: &WorkItem,
    (unit, number): (&ItemUnit, u32),
    weight: u64,
) -> Option<Voice> {
    let data = &item.data;
    let (state, person) = match &item.state {
        ItemState::Open => ("open", data.assignee.as_ref()),
        ItemState::Waiting => ("waiting", data.assignee.as_ref()),
        ItemState::Decided { by, decision, .. } => match decision.as_deref() {
            _ if weight == 0 => ("assisted", Some(by)),
            Some(RETURN) if keeps_returns(rules) => ("returned", Some(by)),
            Some(word) if is_refusal(word) => ("rejected", Some(by)),
            _ => ("approved", Some(by)),
        },
        ItemState::Closed(_) => return None,
    };
    let candidates = data.candidate_users.iter().chain(&data.candidate_groups);
    Some(Voice {
        key,
        person: person.cloned(),
        candidates: candidates.filter(|_| person.is_none()).cloned().collect(),
        state: state.to_owned(),
        weight,
        is_read: item.read_at.is_some(),
        has_veto: is_veto(rules, unit, item),
        unit: number,
    })
}

/// Voters who are alike: each work item is one vote, and all weigh the same. A list keeps this, so
/// that it can say how many approvals are enough without the instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EqualVoters {
    count: u32,
    weight: u32,
}

impl EqualVoters {
    /// The voters of a task. None if they are not alike, or if one of them wants to return.
    #[must_use]
    pub fn of(task: &Task) -> Option<Self> {
        let mut voters: Option<Self> = None;
        for unit in &task.units {
            let states = unit.items.iter().filter_map(|id| Some(&task.items.get(id)?.state));
            let mut states = states.filter(|it| !matches!(it, ItemState::Closed(_)));
            let Some(first) = states.next() else { continue };
            let returns =
                matches!(first, ItemState::Decided { decision: Some(word), .. } if word == RETURN);
            let all = voters.get_or_insert(Self { count: 0, weight: unit.weight });
            let differs = unit.part != VotePart::Voter || unit.weight != all.weight;
            if differs || returns || states.next().is_some() {
                return None;
            }
            all.count += 1;
        }
        voters
    }

    /// How many of them must approve a task that has opened at a node for this reason.
    #[must_use]
    pub fn needed(self, model: &Model, element: ElementIndex, origin: &TaskOrigin) -> u32 {
        let rules = rules_at(model, element, origin);
        let (none, weight) = (Sum::default(), u64::from(self.weight));
        let pending = Sum { units: self.count.into(), weight: u64::from(self.count) * weight };
        let counts = VotePart::Voter;
        let tally = Tally { counts, approved: none, rejected: none, returned: none, pending };
        let each = Sum { units: 1, weight }.measured(tally.mode(rules));
        u32::try_from(tally.enough(rules).div_ceil(each.max(1))).unwrap_or(u32::MAX)
    }
}

impl Sum {
    /// The number that counts in a mode: weights matter only to a threshold that is a weight.
    fn measured(self, mode: Mode) -> u64 {
        match mode {
            Mode::Vote { pass_at, .. } => self.against(pass_at),
            Mode::Any | Mode::All => self.units,
        }
    }
}

impl Tally {
    /// The approvals that are enough, with those of approvers who were added.
    pub(super) fn needed(&self, rules: &Approval, task: &Task) -> u64 {
        let named = Self::among(rules, task, |unit| !super::is_added(task, unit));
        let mode = self.mode(rules);
        if mode == Mode::All || named.everybody().units == 0 {
            return self.enough(rules);
        }
        let added = Self::among(rules, task, |unit| super::is_added(task, unit));
        let more = added.approved.and(added.pending).measured(mode);
        self.enough(rules).max(named.enough(rules) + more)
    }

    /// The approvals that the mode asks for.
    fn enough(&self, rules: &Approval) -> u64 {
        match self.mode(rules) {
            Mode::Any => 1,
            Mode::All => self.everybody().units - self.returned.units,
            Mode::Vote { pass_at, .. } => self.everybody().share(pass_at),
        }
    }
}
