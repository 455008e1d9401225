//! Counts the votes of a task: its decision, and whose turn it is. This is pure and uses integers
//! only.
//!
//! A unit is a chain of work items, and has one vote, however many people act in it. The last
//! person of the chain decides for it, and a reject of any of them is its reject. Only the present
//! units count: a vote that was cast stays, but an approver who was removed before voting does not
//! count.
//!
//! An approver who was added has to decide before the task passes, and never makes up for a named
//! participant.
//!
//! With `last_submitter`, a return is kept as a separate kind of vote. It neither approves nor
//! rejects. In a vote, those who returned are asked again if the others have not decided it.
//!
//! Decisions that were made before a task opened again count too, but they never decide the task
//! alone: somebody was asked again, and decides first.

mod deadline;
mod order;
mod voting;

use std::sync::Arc;

use bpmn::{Approval, Mode, ReturnStrategy, Threshold, Veto};

use super::absent_holder::is_vacant;

use crate::event::{ClosedHow, ItemUnit, VotePart};
use crate::instance::{Carried, ItemState, Task, WorkItem};
use crate::key::{LocalId, Millis};
use crate::{APPROVE, REJECT, RETURN, is_refusal, is_yes};

pub(crate) use deadline::{needs_one_who_is_gone, stands_in_for};
pub(crate) use order::turns;
pub(crate) use voting::VOICES_MAX;
pub use voting::{EqualVoters, Voice, Voting, voting};

/// A ratio of 1, in hundredths of a percent.
const WHOLE: u64 = 10_000;

/// The result of a vote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Verdict {
    /// `approve` or `reject`, or the word of the person who decided.
    pub(crate) decision: Option<String>,
}

impl Verdict {
    fn of(word: &str) -> Option<Self> {
        Some(Self { decision: Some(word.to_owned()) })
    }
}

/// The state of a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stand<'t> {
    /// Somebody in it still has to decide.
    Pending,
    /// It approves, with this word.
    Approved(Option<&'t str>),
    /// It rejects.
    Rejected,
    /// It wants to return, but others still have to decide.
    Returned,
    /// All its approvers were removed, so it does not count.
    Gone,
}

/// The state of a unit.
pub(crate) fn stand<'t>(rules: &Approval, task: &'t Task, unit: &ItemUnit) -> Stand<'t> {
    let mut found = Stand::Gone;
    for item in unit.items.iter().filter_map(|id| task.items.get(id)) {
        match &item.state {
            ItemState::Decided { decision, .. } => match decision.as_deref() {
                Some(RETURN) if keeps_returns(rules) => return Stand::Returned,
                Some(word) if is_refusal(word) => return Stand::Rejected,
                word if found != Stand::Pending => found = Stand::Approved(word),
                _ => {}
            },
            ItemState::Open | ItemState::Waiting => found = Stand::Pending,
            ItemState::Closed(_) => {}
        }
    }
    found
}

/// The word of a work item that refuses.
fn refusal<'t>(rules: &Approval, item: &'t WorkItem) -> Option<&'t str> {
    let ItemState::Decided { decision: Some(word), .. } = &item.state else { return None };
    (is_refusal(word) && !(word == RETURN && keeps_returns(rules))).then_some(word)
}

/// True for a unit that an approver who was added has to themselves.
pub(super) fn is_added(task: &Task, unit: &ItemUnit) -> bool {
    let mut items = unit.items.iter().filter_map(|id| task.items.get(id));
    items.all(|item| item.added.is_some() || item.state == ItemState::Closed(ClosedHow::Removed))
}

/// True if a return counts as a vote as long as others still have to decide.
pub(crate) fn keeps_returns(rules: &Approval) -> bool {
    rules.back.strategy == ReturnStrategy::LastSubmitter
}

/// The result of the votes so far. None while it is open.
pub(crate) fn verdict(rules: &Approval, task: &Task) -> Option<Verdict> {
    let found = count(rules, task)?;
    if found.decision.as_deref() == Some(REJECT) {
        // Lines can tell one word for no from another.
        let mut words = task.items.values().filter_map(|item| refusal(rules, item));
        let word = words.next().filter(|first| words.all(|it| it == *first));
        return Verdict::of(word.unwrap_or(REJECT));
    }
    if found.decision.as_deref().is_none_or(|it| !is_refusal(it))
        && order::has_overtaken(rules, task)
    {
        return None;
    }
    let counts = counting_part(rules, task);
    let has_spoken = |item: &WorkItem| {
        let is_passed_over = item.state == ItemState::Closed(ClosedHow::Superseded);
        !item.is_pending() && !wants_return(rules, item) && !is_passed_over
    };
    // A word that is no plain yes is meant for a line, so no approval beside it takes its place.
    let own_word = words(rules, task, false).find(|it| !is_yes(it)).and_then(Verdict::of);
    let is_plain = found.decision.as_deref().is_none_or(is_yes);
    let found = own_word.filter(|_| is_plain && one_is_enough(rules, task)).unwrap_or(found);
    // A lead waits for those whom a voter has added, too.
    let asked = task.units.iter().filter(|unit| {
        (unit.part == counts || unit.part == VotePart::Voter)
            && stand(rules, task, unit) != Stand::Rejected
    });
    let mut items = asked.flat_map(|unit| &unit.items).filter_map(|id| task.items.get(id));
    items.all(|item| item.added.is_none() || has_spoken(item)).then_some(found)
}

/// The words of those who count: their refusals, or all others.
pub(crate) fn words<'t>(
    rules: &'t Approval,
    task: &'t Task,
    refusals: bool,
) -> impl Iterator<Item = &'t str> {
    let counts = counting_part(rules, task);
    let deciding = task.units.iter().filter(move |unit| unit.part == counts);
    let units =
        deciding.filter(move |unit| (stand(rules, task, unit) == Stand::Rejected) == refusals);
    let items = units.flat_map(|unit| &unit.items).filter_map(|id| task.items.get(id));
    let said = items.filter_map(|item| match &item.state {
        ItemState::Decided { decision, .. } => Some(decision.as_deref().unwrap_or(crate::APPROVE)),
        _ => None,
    });
    said.filter(move |word| is_refusal(word) == refusals)
}

pub(crate) fn wants_return(rules: &Approval, item: &WorkItem) -> bool {
    keeps_returns(rules)
        && matches!(&item.state, ItemState::Decided { decision: Some(word), .. } if word == RETURN)
}

/// The work items whose returns did not take effect, once nobody else is left to decide the task.
pub(crate) fn unheard(rules: &Approval, task: &Task) -> Vec<LocalId> {
    let is_stuck = keeps_returns(rules) && Tally::of(rules, task).pending.units == 0;
    let returned = task.items.iter().filter(|(_, item)| is_stuck && wants_return(rules, item));
    returned.map(|(id, _)| *id).collect()
}

/// The result by the mode of the node.
fn count(rules: &Approval, task: &Task) -> Option<Verdict> {
    if is_vetoed(rules, task) {
        return Verdict::of(REJECT);
    }
    let is_new = |item: &WorkItem| matches!(&item.state, ItemState::Decided { carried, .. } if !matches!(carried, Some(Carried::Before(_))));
    let is_pending = |unit: &ItemUnit| stand(rules, task, unit) == Stand::Pending;
    let counts = counting_part(rules, task);
    let mut deciding = task.units.iter().filter(|unit| unit.part == counts);
    let items = deciding.clone().flat_map(|unit| &unit.items).filter_map(|id| task.items.get(id));
    if !items.into_iter().any(|item| is_new(item)) && deciding.any(is_pending) {
        return None;
    }
    let tally = Tally::of(rules, task);
    match tally.mode(rules) {
        Mode::Any => first_decision(rules, task, tally.counts),
        Mode::All if planted::has(planted::Lapse::OneVoteForAll) => {
            first_decision(rules, task, counts)
        }
        Mode::All => tally
            .all(rules.wait_all)
            .filter(|_| tally.rejected.units > 0 || !ends_with_return(rules, task, counts)),
        Mode::Vote { pass_at, reject_at } => {
            let named = Tally::among(rules, task, |unit| !is_added(task, unit));
            let by_named = (named.everybody().units > 0).then(|| named.vote(pass_at, reject_at));
            let by_all = tally.vote(pass_at, reject_at);
            match by_named {
                Some(by_named)
                    if by_all != Verdict::of(REJECT) && by_named != Verdict::of(APPROVE) =>
                {
                    by_named
                }
                _ => by_all,
            }
        }
    }
}

/// True if the last named participant to decide wants to return. Nobody who was added overrules that.
fn ends_with_return(rules: &Approval, task: &Task, counts: VotePart) -> bool {
    let deciding = task.units.iter().filter(|unit| unit.part == counts);
    let items = deciding.flat_map(|unit| &unit.items).filter_map(|id| task.items.get(id));
    let named = items.filter_map(|item| match item.state {
        ItemState::Decided { revision, .. } if item.added.is_none() => Some((revision, item)),
        _ => None,
    });
    named.max_by_key(|it| it.0).is_some_and(|it| wants_return(rules, it.1))
}

/// The result if everybody who has not decided approves.
pub(crate) fn if_silence_approves(rules: &Approval, task: &Task) -> String {
    let is_silent = |_, item: &WorkItem| item.is_pending() || wants_return(rules, item);
    let verdict = verdict(rules, &approved(task, is_silent)).and_then(|verdict| verdict.decision);
    verdict.unwrap_or_else(|| APPROVE.to_owned())
}

/// True if the approvals of those whose turn it is would not decide the task.
pub(crate) fn is_needed_after_open_items(rules: &Approval, task: &Task) -> bool {
    verdict(rules, &approved(task, |_, item| item.is_open())).is_none()
}

/// A task in which these work items have approved.
fn approved(task: &Task, these: impl Fn(LocalId, &WorkItem) -> bool) -> Task {
    let mut task = task.clone();
    for (_, item) in task.items.iter_mut().filter(|(id, item)| these(**id, item)) {
        let (by, at) = (String::new(), Millis(0));
        Arc::make_mut(item).state = ItemState::Decided {
            by,
            decision: Some(APPROVE.to_owned()),
            opinion: None,
            at,
            revision: u64::MAX,
            carried: None,
        };
    }
    task
}

/// True if somebody with a veto rejected.
fn is_vetoed(rules: &Approval, task: &Task) -> bool {
    let rejected = |item: &WorkItem| refusal(rules, item).is_some();
    task.units.iter().any(|unit| {
        let mut items = unit.items.iter().filter_map(|id| task.items.get(id));
        items.any(|item| is_veto(rules, unit, item) && rejected(item))
    })
}

/// The pending work items whose reject would decide the task at once.
pub(crate) fn silent_vetoes<'t>(
    rules: &'t Approval,
    task: &'t Task,
) -> impl Iterator<Item = &'t WorkItem> {
    task.units.iter().flat_map(move |unit| {
        let items = pending(task, unit).map(|id| task.items[&id].as_ref());
        items.filter(move |item| is_veto(rules, unit, item))
    })
}

/// True if a reject of this work item decides the task at once: it was made for a person with a veto, or
/// such a person has it now. `everybody` does not mean assistants.
pub(super) fn is_veto(rules: &Approval, unit: &ItemUnit, item: &WorkItem) -> bool {
    let person = match &item.state {
        ItemState::Decided { by, .. } => Some(by.as_str()),
        _ => item.owner(),
    };
    item.has_veto
        || person.is_some_and(|it| has_veto(rules, it))
        || (rules.veto == Veto::Everybody && unit.part != VotePart::Assist)
}

/// True for a person with a veto by the rules of a node.
pub(crate) fn has_veto(rules: &Approval, user: &str) -> bool {
    matches!(&rules.veto, Veto::Users(users) if users.iter().any(|it| it == user))
}

/// The word of the unit that decided, if one is enough. An approver who was added can only refuse.
fn first_decision(rules: &Approval, task: &Task, counts: VotePart) -> Option<Verdict> {
    let counting = task.units.iter().filter(|unit| unit.part == counts);
    let stands = counting.map(|unit| (stand(rules, task, unit), is_added(task, unit)));
    if stands.clone().any(|(stand, _)| stand == Stand::Rejected) {
        return Verdict::of(REJECT);
    }
    let has_named = stands.clone().any(|(stand, is_added)| !is_added && stand != Stand::Gone);
    stands.into_iter().find_map(|(stand, is_added)| match stand {
        Stand::Approved(word) if !(is_added && has_named) => {
            Some(Verdict { decision: word.map(str::to_owned) })
        }
        _ => None,
    })
}

/// A number of units and their total weight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Sum {
    units: u64,
    weight: u64,
}

impl Sum {
    fn add(&mut self, unit: &ItemUnit) {
        self.units += 1;
        self.weight += u64::from(unit.weight);
    }

    fn and(self, other: Self) -> Self {
        Self { units: self.units + other.units, weight: self.weight + other.weight }
    }

    /// True if this reaches the threshold out of `all`.
    fn reaches(self, threshold: Threshold, all: Self) -> bool {
        self.against(threshold) >= all.share(threshold)
    }

    /// The number that a threshold looks at.
    fn against(self, threshold: Threshold) -> u64 {
        match threshold {
            Threshold::Count(_) | Threshold::Ratio(_) => self.units,
            Threshold::Weight(_) => self.weight,
        }
    }

    /// How much of this a threshold asks for.
    fn share(self, threshold: Threshold) -> u64 {
        match threshold {
            Threshold::Count(wanted) | Threshold::Weight(wanted) => u64::from(wanted),
            Threshold::Ratio(ratio) => (u64::from(ratio) * self.units).div_ceil(WHOLE),
        }
    }
}

/// The votes of the units that count.
#[derive(Debug)]
struct Tally {
    counts: VotePart,
    approved: Sum,
    rejected: Sum,
    returned: Sum,
    pending: Sum,
}

impl Tally {
    fn of(rules: &Approval, task: &Task) -> Self {
        Self::among(rules, task, |_| true)
    }

    fn among(rules: &Approval, task: &Task, these: impl Fn(&ItemUnit) -> bool) -> Self {
        let none = Sum::default();
        let counts = counting_part(rules, task);
        let (approved, rejected, returned, pending) = (none, none, none, none);
        let mut tally = Self { counts, approved, rejected, returned, pending };
        for unit in task.units.iter().filter(|unit| unit.part == counts && these(unit)) {
            match stand(rules, task, unit) {
                Stand::Pending => tally.pending.add(unit),
                Stand::Approved(_) => tally.approved.add(unit),
                Stand::Rejected => tally.rejected.add(unit),
                Stand::Returned => tally.returned.add(unit),
                Stand::Gone => {}
            }
        }
        tally
    }

    fn everybody(&self) -> Sum {
        self.approved.and(self.rejected).and(self.returned).and(self.pending)
    }

    /// How the units decide. A lead decides alone. A file without participants has one unit, so
    /// what it says about several does not apply. If approvers were added, all of them must
    /// approve.
    fn mode(&self, rules: &Approval) -> Mode {
        if self.counts == VotePart::Lead {
            return Mode::Any;
        }
        let is_plain = rules.participants.is_empty();
        match rules.mode {
            Mode::Any if is_plain && self.everybody().units > 1 => Mode::All,
            mode => mode,
        }
    }

    fn is_begun(&self) -> bool {
        self.approved.units + self.rejected.units > 0
    }

    fn has_voice(&self) -> bool {
        self.counts != VotePart::Assist && (self.is_begun() || self.pending.units > 0)
    }

    fn can_still_pass(&self, rules: &Approval) -> bool {
        let may_approve = self.approved.and(self.returned).and(self.pending);
        self.has_voice()
            && match self.mode(rules) {
                Mode::Vote { pass_at, .. } => may_approve.reaches(pass_at, self.everybody()),
                Mode::Any | Mode::All => true,
            }
    }

    fn all(&self, wait_all: bool) -> Option<Verdict> {
        let is_over = self.pending.units == 0 && self.is_begun();
        if self.rejected.units > 0 && (is_over || !wait_all) {
            return Verdict::of(REJECT);
        }
        if is_over { Verdict::of(APPROVE) } else { None }
    }

    /// Passes or fails as soon as the missing votes can't change the result.
    fn vote(&self, pass_at: Threshold, reject_at: Option<Threshold>) -> Option<Verdict> {
        if !self.is_begun() {
            return None;
        }
        let everybody = self.everybody();
        // Both are reached only while the task waits for an approver who was added.
        let fails = reject_at.is_some_and(|enough| self.rejected.reaches(enough, everybody));
        if self.approved.reaches(pass_at, everybody) && !fails {
            return Verdict::of(APPROVE);
        }
        let may_approve = self.approved.and(self.returned).and(self.pending);
        let cannot_pass = !may_approve.reaches(pass_at, everybody);
        if fails || cannot_pass { Verdict::of(REJECT) } else { None }
    }
}

/// The part whose units decide: leads if there are any, otherwise voters. Assistants decide only if
/// there is nobody else.
pub(crate) fn counting_part(rules: &Approval, task: &Task) -> VotePart {
    let has = |part: VotePart| {
        let units = task.units.iter().filter(|unit| unit.part == part);
        units.into_iter().any(|unit| stand(rules, task, unit) != Stand::Gone)
    };
    [VotePart::Lead, VotePart::Voter]
        .into_iter()
        .find(|part| has(*part))
        .unwrap_or(VotePart::Assist)
}

/// True if the engine may go on with what remains of a task. Voters do not decide for a lead, nor added approvers
/// for the named ones, and the vote can still pass after the decisions so far.
pub(crate) fn can_go_on(rules: &Approval, before: &Task, after: &Task) -> bool {
    let named = |task: &Task| Tally::among(rules, task, |unit| !is_added(task, unit));
    let all = Tally::of(rules, after);
    all.counts == counting_part(rules, before)
        && all.can_still_pass(rules)
        && (!named(before).has_voice() || named(after).can_still_pass(rules))
}

/// How many more units must approve. None unless several count, and their votes weigh the same.
pub(crate) fn approvals_needed(rules: &Approval, task: &Task) -> Option<u32> {
    let tally = Tally::of(rules, task);
    let (everybody, pending) = (tally.everybody(), tally.pending.units);
    let mut weights = task.units.iter().filter(|it| it.part == tally.counts).map(|it| it.weight);
    let weight =
        weights.next().filter(|first| everybody.units > 1 && weights.all(|it| it == *first))?;
    let passes = |units: &u64| match tally.mode(rules) {
        Mode::Any => *units + tally.approved.units >= tally.needed(rules, task),
        Mode::All => *units == pending,
        Mode::Vote { pass_at, .. } => {
            let more = Sum { units: *units, weight: units * u64::from(weight) };
            tally.approved.and(more).reaches(pass_at, everybody)
        }
    };
    (0..=pending).find(passes).and_then(|units| u32::try_from(units).ok())
}

/// Work items that were closed because their unit had decided, and that it needs again.
pub(crate) fn needed_again(rules: &Approval, task: &Task) -> Vec<LocalId> {
    let undecided = task
        .units
        .iter()
        .filter(|unit| !matches!(stand(rules, task, unit), Stand::Rejected | Stand::Returned));
    let is_closed = |id: &LocalId| {
        let item = task.items.get(id);
        item.is_some_and(|it| it.state == ItemState::Closed(ClosedHow::Superseded))
    };
    undecided.flat_map(|unit| &unit.items).copied().filter(is_closed).collect()
}

/// True if the vote could pass if everybody approved.
pub(crate) fn can_pass(rules: &Approval, task: &Task) -> bool {
    let tally = Tally::of(rules, task);
    match tally.mode(rules) {
        Mode::Vote { pass_at, .. } => {
            let everybody = tally.everybody();
            everybody.reaches(pass_at, everybody)
        }
        Mode::Any | Mode::All => true,
    }
}

/// True if the first decision of anybody decides.
pub(crate) fn one_is_enough(rules: &Approval, task: &Task) -> bool {
    Tally::of(rules, task).mode(rules) == Mode::Any
}

/// True if anybody is left who decides or has decided.
pub(crate) fn has_voice(rules: &Approval, task: &Task) -> bool {
    Tally::of(rules, task).has_voice()
}

/// True if only the unit of this work item is still pending among those that count.
pub(crate) fn is_last(rules: &Approval, task: &Task, item: LocalId) -> bool {
    let counts = counting_part(rules, task);
    let is_other = |unit: &&ItemUnit| unit.part == counts && !unit.items.contains(&item);
    let own_counts = task.unit_of(item).is_some_and(|unit| unit.part == counts);
    let mut others = task.units.iter().filter(is_other);
    own_counts && others.all(|unit| stand(rules, task, unit) != Stand::Pending)
}

/// Pending work items whose units have decided. Nobody needs them any more.
pub(crate) fn moot(rules: &Approval, task: &Task) -> Vec<LocalId> {
    let over = task
        .units
        .iter()
        .filter(|unit| matches!(stand(rules, task, unit), Stand::Rejected | Stand::Returned));
    over.flat_map(|unit| pending(task, unit)).collect()
}

fn pending<'t>(task: &'t Task, unit: &'t ItemUnit) -> impl Iterator<Item = LocalId> + 't {
    let items = unit.items.iter().copied();
    items.filter(|id| task.items.get(id).is_some_and(|item| item.is_pending()))
}
