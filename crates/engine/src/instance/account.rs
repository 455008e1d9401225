//! What an instance remembers so that it can show that an approval was earned.
//!
//! All of it follows from the facts, so an instance of an earlier release gets it from its history.
//! The module [`crate::account`] says what it means.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::{ActivityState, Call, Instance, Place, SharedMap, Visit};
use crate::command::DefinitionRef;

use crate::event::{
    ActivityEvent, AssignedHow, BackEvent, BackKind, CallEvent, ClosedHow, DebtKind, Event,
    IncidentEvent, ItemChange, ItemChanged, NoteEvent, RunAdded, TaskEvent, TaskOrigin, ThrowEvent,
    TokenEvent, VariableEvent,
};
use crate::key::{Key, LocalId};

mod changes;
mod covers;
mod given;
mod imported;
mod joins;
mod objections;
mod people;
mod places;
mod promises;
mod rejects;
mod renumber;
mod request;
mod rule_book;
mod runs;
mod steps;

pub(crate) use changes::{Change, Occasion, is_digest, kept, stands_for};
pub(crate) use given::Given;
pub use imported::ImportOrigin;
pub(crate) use objections::Objection;
pub(crate) use people::AddedApprover;
pub(crate) use rejects::Reject;
pub(crate) use request::Sent;

/// The account of an instance. Its numbers are revisions.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Account {
    /// The changes of variables since something first rested on them.
    changes: SharedMap<u64, Arc<Change>>,
    /// When the first token moved. Only the variables of the start are older.
    began_at: u64,
    /// When something last came to rest on the variables.
    rested_at: u64,
    /// When a token last took a flow. What a node computes rests on the variables too.
    moved_at: u64,
    /// The vote whose variables are being written.
    writer: Option<Writer>,
    /// The last vote that was a new submit of the initiator.
    submitted_at: u64,
    /// The newest vote or call, and whether any vote or result was a refusal.
    decided_at: u64,
    has_refusal: bool,
    /// The last two moves of administrators that did not say what they waive, as in release 0.1.0.
    unnamed_moves: [u64; 2],
    /// True if the flow last went back by itself.
    went_back_by_itself: bool,
    nodes: Arc<BTreeMap<ElementIndex, Opening>>,
    givers: given::Givers,
    seldom: Option<Arc<Seldom>>,
}

/// The parts that most instances never need.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Seldom {
    signed: BTreeSet<u64>,
    waived: BTreeMap<(DebtKind, u64), u64>,
    steps: steps::Steps,
    /// Work items whose holder has changed since they were reminded.
    handed_on: BTreeSet<LocalId>,
    /// The newest task that was returned to the initiator or to somebody who did it for her, whoever has it now.
    resubmit: Option<LocalId>,
    /// Work items that the initiator has held before somebody else.
    once_hers: BTreeSet<LocalId>,
    /// What each call activity called last.
    called: BTreeMap<ElementIndex, DefinitionRef>,
    /// Calls that were ended from outside, by element and number of the visit.
    broken_off: BTreeMap<(ElementIndex, u32), BrokenOff>,
    objections: objections::Objections,
    /// When the flow went back to a node, by the number of the visit that this began.
    came_back: BTreeMap<(ElementIndex, u32), u64>,
    /// Nodes that were undone when the flow went back by itself, and not passed since.
    asked_again: BTreeSet<ElementIndex>,
    /// When an administrator last passed over a node.
    passed_over: BTreeMap<ElementIndex, u64>,
    /// When visits were last taken off a path.
    cut_at: u64,
    /// True from the return of a person until a token moves.
    is_returning: bool,
    /// Who returns, if a decision in their task would be a new submit. Their changes count as one.
    returner: Option<Writer>,
    promises: promises::Promises,
    people: people::People,
    added_runs: Vec<(people::Site, u64, RunAdded)>,
    covers: Vec<covers::Cover>,
    early_joins: BTreeMap<LocalId, joins::EarlyJoin>,
    lost_places: Vec<places::LostPlace>,
    request: request::Request,
    imported: Option<ImportOrigin>,
    rules: Option<Arc<rule_book::RuleBook>>,
}

/// A call that did not wait for the end of its instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BrokenOff {
    pub(crate) child: Key,
    /// True if an event has caught an error of the instance, or how it has ended.
    pub(crate) is_by_error: bool,
}

/// The newest opening of a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Opening {
    pub(crate) at: u64,
    /// When its rules last chose the people. A task that opens again may keep those from before.
    pub(crate) chosen_at: u64,
    /// The same for the opening before, which holds again after a retract.
    pub(crate) chosen_before: u64,
}

/// A vote that brings variables.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Writer {
    pub(crate) vote: u64,
    pub(crate) person: Arc<str>,
    /// True if the request was returned to the initiator, and is submitted with this.
    pub(crate) is_submit: bool,
    /// True if the initiator decides at a node that the flow has come to again.
    pub(crate) is_again: bool,
    /// True if the initiator has a part in the task, whoever writes there.
    pub(crate) is_hers: bool,
}

impl Account {
    /// The changes after a revision, oldest first.
    pub(crate) fn changes_since(&self, revision: u64) -> impl Iterator<Item = &Change> {
        self.changes.iter_from(revision.saturating_add(1)).map(|(_, change)| change.as_ref())
    }

    /// The changes from a revision on, each with its own.
    pub(crate) fn changes_at(&self, revision: u64) -> impl Iterator<Item = (u64, &Change)> {
        self.changes.iter_from(revision).map(|(at, change)| (*at, change.as_ref()))
    }

    /// True if a variable changed between two revisions.
    pub(crate) fn was_changed(&self, name: &str, after: u64, before: u64) -> bool {
        let mut changes =
            self.changes.iter_from(after.saturating_add(1)).take_while(|it| *it.0 < before);
        changes.any(|(_, it)| it.before.iter().any(|it| &*it.0 == name))
    }

    pub(crate) fn went_back_by_itself(&self) -> bool {
        self.went_back_by_itself
    }

    pub(crate) fn has_changes(&self) -> bool {
        !self.changes.is_empty()
    }

    /// The revision of the last new submit, or 0.
    pub(crate) fn submitted_at(&self) -> u64 {
        self.submitted_at
    }

    pub(crate) fn has_decision(&self) -> bool {
        self.decided_at > 0
    }

    pub(crate) fn has_refusal(&self) -> bool {
        self.has_refusal
    }

    /// True also if there may be one in a called instance that never told of its end.
    pub(crate) fn may_have_refusal(&self) -> bool {
        self.has_refusal || self.seldom.as_ref().is_some_and(|it| !it.broken_off.is_empty())
    }

    pub(crate) fn broken_off(&self, visit: &Visit) -> Option<BrokenOff> {
        self.seldom.as_ref()?.broken_off.get(&(visit.element, visit.number)).copied()
    }

    /// The instances of a call that were broken off, each with the number of its visit, also if that is undone.
    pub(crate) fn all_broken_off(
        &self,
        call: ElementIndex,
    ) -> impl DoubleEndedIterator<Item = (u32, Key)> {
        let all = self
            .seldom
            .iter()
            .flat_map(move |it| it.broken_off.range((call, 0)..=(call, u32::MAX)));
        all.map(|((_, visit), it)| (*visit, it.child))
    }

    /// When the flow went back to the node of a visit, if that is how the visit began.
    pub(crate) fn came_back_at(&self, visit: &Visit) -> Option<u64> {
        self.seldom.as_ref()?.came_back.get(&(visit.element, visit.number)).copied()
    }

    /// When visits were last undone, or 0.
    pub(crate) fn cut_at(&self) -> u64 {
        self.seldom.as_ref().map_or(0, |it| it.cut_at)
    }

    fn is_returning(&self) -> bool {
        self.seldom.as_ref().is_some_and(|it| it.is_returning)
    }

    pub(crate) fn asked_again(&self) -> impl Iterator<Item = ElementIndex> {
        self.seldom.iter().flat_map(|it| it.asked_again.iter().copied())
    }

    pub(crate) fn passed_over(&self) -> impl Iterator<Item = (ElementIndex, u64)> {
        self.seldom.iter().flat_map(|it| it.passed_over.iter().map(|(node, at)| (*node, *at)))
    }

    /// True if a node was waived at a revision or later.
    pub(crate) fn is_passed_over_since(&self, node: ElementIndex, since: u64) -> bool {
        self.passed_over().any(|(it, at)| it == node && at >= since)
    }

    /// True while a write would count as that of the last vote.
    pub(crate) fn is_writing(&self) -> bool {
        self.writer.is_some()
    }

    pub(crate) fn opening(&self, node: ElementIndex) -> Option<Opening> {
        self.nodes.get(&node).copied()
    }

    pub(crate) fn is_signed(&self, vote: u64) -> bool {
        self.seldom.as_ref().is_some_and(|it| it.signed.contains(&vote))
    }

    /// When an administrator waived a debt.
    pub(crate) fn waived_at(&self, kind: DebtKind, id: u64) -> Option<u64> {
        self.seldom.as_ref()?.waived.get(&(kind, id)).copied()
    }

    /// The last two moves of administrators that did not say what they waive, the newer one last.
    /// Such a move waives every refusal before it.
    pub(crate) fn unnamed_moves(&self) -> [u64; 2] {
        self.unnamed_moves
    }

    /// True if a work item has got another holder since it was last reminded.
    pub(crate) fn has_new_holder(&self, item: LocalId) -> bool {
        self.seldom.as_ref().is_some_and(|it| it.handed_on.contains(&item))
    }

    pub(crate) fn called(&self, call: ElementIndex) -> Option<&DefinitionRef> {
        self.seldom.as_ref()?.called.get(&call)
    }

    pub(crate) fn calls(&self) -> impl Iterator<Item = ElementIndex> {
        self.seldom.iter().flat_map(|it| it.called.keys().copied())
    }

    fn seldom(&mut self) -> &mut Seldom {
        Arc::make_mut(self.seldom.get_or_insert_default())
    }
}

impl Instance {
    pub(crate) fn account(&self) -> &Account {
        &self.account
    }

    /// True if a variable has got another value since the start.
    pub(crate) fn has_changed_since_start(&self, name: &str) -> bool {
        self.changed_at(name) > self.account.began_at
    }

    /// The vote that brought the present value of a variable, if one did.
    pub(crate) fn writer_of(&self, name: &str) -> Option<&Writer> {
        self.account.changes.get(&self.changed_at(name))?.writer.as_ref()
    }

    /// Enters a fact. This comes before the fact changes anything else.
    pub(super) fn enter_in_account(&mut self, event: &Event) {
        let revision = self.revision;
        if self.account.writer.is_some() && !may_belong_to_a_vote(event) {
            (self.account.writer, self.account.rested_at) = (None, revision);
        }
        if self.account.is_returning()
            && matches!(event, Event::Token(TokenEvent::Entered(_) | TokenEvent::FlowTaken(_)))
        {
            self.account.seldom().is_returning = false;
        }
        self.enter_objections(event);
        match event {
            Event::Task(event) => self.enter_work(event),
            Event::Activity(ActivityEvent::Cancelled(it)) => {
                self.enter_end_of_task(it.activity);
                self.enter_end_of_call(it.activity, false);
                self.enter_dropped_return(it.activity);
            }
            Event::Activity(event) => self.enter_runs(event),
            Event::Throw(ThrowEvent::Error(it)) if it.caught_by.is_some() => {
                if let Place::Activity(call) = self.branch(it.branch).at {
                    self.enter_end_of_call(call, true);
                }
            }
            Event::Call(CallEvent::Opened(it)) => {
                self.enter_opening(it.element, true);
                self.account.decided_at = revision;
                self.account.seldom().called.insert(it.element, it.definition.clone());
            }
            // What a call hands back is its own, like the variables of a vote.
            Event::Call(CallEvent::Completed(_)) => {
                self.account.rested_at = revision;
                self.account.writer = Some(Writer { vote: revision, ..Writer::default() });
            }
            Event::Token(_) if self.account.began_at == 0 => {
                self.account.began_at = revision;
                // The approvals of a caller rest on the variables that an instance is called with.
                if self.parent.is_some() {
                    self.account.rested_at = revision;
                }
            }
            Event::Token(TokenEvent::FlowTaken(it)) => {
                self.account.moved_at = revision;
                self.enter_passing(it.branch);
            }
            Event::Token(TokenEvent::Joined(it)) => self.enter_join(it),
            // A choice of lines may have left out somebody who guards.
            Event::Token(TokenEvent::Decided(_)) if self.account.rested_at == 0 => {
                self.account.rested_at = revision;
            }
            Event::Back(event) => self.enter_move(event),
            Event::Variable(VariableEvent::Set(it)) => {
                self.account.enter_sent(it.variables.keys(), revision)
            }
            Event::Variable(VariableEvent::LocalsSet(it)) => {
                self.account.enter_sent(it.variables.keys(), revision)
            }
            _ => {}
        }
    }

    fn enter_move(&mut self, event: &BackEvent) {
        let revision = self.revision;
        if let BackEvent::WentBack(went) = event {
            let visit = (went.to, self.visits(went.to) + 1);
            self.account.seldom().came_back.insert(visit, revision);
            self.account.seldom().is_returning =
                went.kind == BackKind::Return && !went.operator.is_empty();
            let by = self.account.is_returning().then_some(went.operator.as_str());
            let returner = went.item.zip(by).and_then(|(item, by)| self.writer_at(item, Some(by)));
            self.account.seldom().returner = returner.filter(|it| it.is_submit);
            self.account.seldom().promises.enter(went);
            self.enter_undone_says(went);
        }
        match event {
            BackEvent::PathCut(_) => self.account.seldom().cut_at = revision,
            BackEvent::StraightBackPlanned(_) | BackEvent::StraightBackMissed(_) => {
                self.account.seldom().promises.give(revision);
            }
            BackEvent::WentStraightBack(it) => self.enter_passing(it.branch),
            BackEvent::WentBack(went) if went.kind.is_of_administrator() => {
                self.account.unnamed_moves = [self.account.unnamed_moves[1], revision];
                self.enter_detour(went);
            }
            BackEvent::WentBack(went) if went.kind != BackKind::Retract => {
                self.account.went_back_by_itself =
                    went.kind == BackKind::Return && went.operator.is_empty();
                if self.account.went_back_by_itself {
                    let undone = went.path.iter().map(|it| it.element);
                    self.account.seldom().asked_again.extend(undone);
                }
            }
            // A task that opens again with its earlier people rests on their choice.
            BackEvent::WentBack(went) => {
                for undone in went.path.iter().filter(|it| !it.is_target) {
                    let nodes = Arc::make_mut(&mut self.account.nodes);
                    nodes.entry(undone.element).and_modify(|it| it.chosen_at = it.chosen_before);
                }
            }
            BackEvent::DebtsWaived(waived) => {
                let account = &mut self.account;
                if waived.is_of_move {
                    account.unnamed_moves[1] = account.unnamed_moves[0];
                }
                account.rested_at = revision;
                let debts = waived.debts.iter().map(|debt| ((debt.kind, debt.id), revision));
                account.seldom().waived.extend(debts);
                let nodes = waived.debts.iter().filter(|it| it.passes_its_node());
                account.seldom().passed_over.extend(nodes.map(|it| (it.element, revision)));
            }
            _ => {}
        }
    }

    fn enter_work(&mut self, event: &TaskEvent) {
        match event {
            TaskEvent::Opened(it) if !matches!(it.origin, TaskOrigin::Inserted { .. }) => {
                let readmission = self.branch(it.branch).readmission.as_ref();
                let chooses = readmission.is_none_or(|it| it.vote.is_none());
                self.enter_opening(it.element, chooses);
                self.enter_covers_of_task(it);
                self.enter_handed_again(it);
                self.enter_seating(it, chooses);
                self.enter_kept_places(it);
                if let (TaskOrigin::Back(_), [only]) = (&it.origin, it.items.as_slice())
                    && let Some(person) =
                        only.item.substituted_from.as_deref().or(only.item.data.assignee.as_deref())
                    && (self.initiator() == Some(person)
                        || self.has_done_her_work(it.element, person))
                {
                    self.account.seldom().resubmit = Some(it.task);
                }
            }
            TaskEvent::NodePassed(it) => {
                self.enter_opening(it.element, true);
                self.enter_choice((it.branch, it.element));
                self.enter_decision(None, it.decision.as_deref());
            }
            TaskEvent::ItemsAdded(it) => self.enter_covers_of_added(it.task, &it.items),
            TaskEvent::ItemChanged(it) => self.enter_item(it),
            TaskEvent::Decided(it) => {
                self.enter_decision(Some(it.task), it.decision.as_deref());
                self.enter_word_of_step(it.task, it.decision.as_deref());
                self.enter_outvoted(it.task, it.decision.as_deref());
                self.enter_end_of_task(it.task);

                let last = self.last_transition.as_ref().filter(|_| it.automatic.is_none());
                if it.is_vote {
                    self.enter_vote(it.task, it.by.as_deref());
                } else if let Some(last) =
                    last.filter(|last| Some(&last.operator) == it.by.as_ref())
                {
                    // What the output mappings of the node write belongs to its last vote.
                    let (vote, person) = (last.revision, last.operator.as_str().into());
                    let is_submit = vote == self.account.submitted_at;
                    let is_hers = self.is_initiators(last.task, it.by.as_deref())
                        || self.has_initiator(it.task);
                    self.account.writer =
                        Some(Writer { vote, person, is_submit, is_again: false, is_hers });
                }
            }
            TaskEvent::Unclaimed(it) => self.enter_holder(it.task),
            TaskEvent::StepInserted(it) => self.enter_step(it.step, &it.inserted),
            _ => {}
        }
    }

    fn enter_item(&mut self, it: &ItemChanged) {
        let revision = self.revision;
        match &it.change {
            ItemChange::Decided { decision, .. } => {
                self.enter_decision(self.item(it.item).map(|it| it.0), decision.as_deref());
                self.enter_word_of_added(it.item, decision.as_deref());
                self.enter_vote(it.item, it.by.as_deref());
            }
            ItemChange::Closed(ClosedHow::Removed) => self.enter_removal(it.item, it.by.as_deref()),
            ItemChange::Inherited(what) => self.enter_heir(it.item, what),
            ItemChange::Passed(_) => self.enter_decision(None, None),
            ItemChange::Assigned(to) => {
                self.enter_handing(it.item, to.how, it.by.as_deref());
                self.enter_cover_of_holder(it.item, to);
                self.enter_holder(it.item);
                // A helper gives a work item back with variables.
                if to.how == AssignedHow::Resolved {
                    self.account.rested_at = revision;
                    self.enter_vote(it.item, it.by.as_deref());
                }
            }
            ItemChange::Reminded if self.account.has_new_holder(it.item) => {
                self.account.seldom().handed_on.remove(&it.item);
            }
            // The vote is the next fact.
            ItemChange::Signed { .. } => self.account.seldom().signed.extend([revision + 1]),
            _ => {}
        }
    }

    fn enter_opening(&mut self, node: ElementIndex, chooses: bool) {
        let revision = self.revision;
        self.account.rested_at = revision;
        let opening = Arc::make_mut(&mut self.account.nodes).entry(node).or_default();
        (opening.at, opening.chosen_before) = (revision, opening.chosen_at);
        if chooses || opening.chosen_at == 0 {
            opening.chosen_at = revision;
        }
    }

    fn enter_end_of_task(&mut self, task: LocalId) {
        self.enter_end_of_step(task);
        self.enter_added(task);
    }

    /// A token leaves its node.
    fn enter_passing(&mut self, branch: LocalId) {
        let node = self.branch(branch).path.last().map(|it| it.element);
        if let Some(node) = node.filter(|node| self.account.asked_again().any(|it| it == *node)) {
            self.account.seldom().asked_again.remove(&node);
        }
    }

    fn enter_end_of_call(&mut self, id: LocalId, is_by_error: bool) {
        let Some(open) = self.activity(id) else { return };
        let ActivityState::Call(Call { child: Some(child), .. }) = open.state else { return };
        let visit = (open.element, open.visit);
        self.account.seldom().broken_off.entry(visit).or_insert(BrokenOff { child, is_by_error });
    }

    /// True if a work item is done by the initiator, or was meant for her.
    fn is_initiators(&self, item: LocalId, by: Option<&str>) -> bool {
        let holders = self.item(item).map(|(_, it)| [&it.data.assignee, &it.substituted_from]);
        let mut people = holders.into_iter().flatten().map(Option::as_deref).chain([by]);
        people.any(|it| it.is_some() && it == self.initiator())
            || self.account.seldom.as_ref().is_some_and(|it| it.once_hers.contains(&item))
    }

    /// True if a work item of a task was meant for the initiator, or offered to her by name.
    fn has_initiator(&self, task: LocalId) -> bool {
        let is_she = |name: &String| Some(name.as_str()) == self.initiator();
        let mut items = self.task(task).into_iter().flat_map(|it| &it.items);
        items.any(|(id, it)| {
            self.is_initiators(*id, None) || it.data.candidate_users.iter().any(is_she)
        })
    }

    fn enter_holder(&mut self, item: LocalId) {
        if self.is_initiators(item, None) {
            self.account.seldom().once_hers.insert(item);
        }
        if self.item(item).is_some_and(|(_, it)| it.reminded_at.is_some()) {
            self.account.seldom().handed_on.insert(item);
        }
    }

    fn enter_vote(&mut self, item: LocalId, by: Option<&str>) {
        let Some(((task, _), writer)) = self.item(item).zip(self.writer_at(item, by)) else {
            return;
        };
        self.enter_vote_in_step(task, item);
        if writer.is_submit {
            self.account.submitted_at = self.revision;
        }
        if writer.is_hers {
            let node = self.activities[&task].element;
            self.account.seldom().request.tasks.entry(node).or_insert(writer.vote);
        }
        let is_for_her = writer.is_submit || self.is_initiators(item, by);
        if let Some(person) = by.filter(|_| is_for_her && by != self.initiator()) {
            self.enter_stand_in(task, person);
        }
        self.account.givers.acting = self.visit_of(task);
        self.account.writer = Some(writer);
    }

    /// Who writes with a decision at a work item now.
    fn writer_at(&self, item: LocalId, by: Option<&str>) -> Option<Writer> {
        let (id, _) = self.item(item)?;
        let is_back = self.task(id).is_some_and(|task| matches!(task.origin, TaskOrigin::Back(_)));
        let is_own = by.is_some() && by == self.initiator();
        let is_returned = self.account.seldom.as_ref().is_some_and(|it| it.resubmit == Some(id));
        let is_submit = is_returned || (is_back && is_own);
        let is_again = is_own && self.activity(id).is_some_and(|it| it.visit > 1);
        let (vote, person) = (self.revision, by.unwrap_or_default().into());
        let is_hers = is_submit || self.is_initiators(item, by) || self.has_initiator(id);
        Some(Writer { vote, person, is_submit, is_again, is_hers })
    }
}

/// True for the facts that can stand between a vote and the last variable that it writes.
fn may_belong_to_a_vote(event: &Event) -> bool {
    matches!(
        event,
        Event::Variable(
            VariableEvent::Set(_)
                | VariableEvent::LocalsSet(_)
                | VariableEvent::ValuesKept(_)
                | VariableEvent::GuardedKept(_)
        ) | Event::Note(NoteEvent::CopySent(_))
            | Event::Activity(ActivityEvent::Cancelled(_))
            | Event::Incident(IncidentEvent::Resolved(_))
            | Event::Call(CallEvent::ParcelQueued(_))
            | Event::Rule(_)
    )
}
