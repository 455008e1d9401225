//! An approval is something that an instance must be able to show.
//!
//! The account has four parts: [`refusals`] that stand, the [`words`] of decisions, the values that
//! each decision [`rests`] on, and [`debts`]. The moves keep it clean: they end an instance whose
//! refusal nothing reads, and ask a node again whose values have changed. The [`last_check`] reads
//! it once more before anything goes out, and stops the instance if they have not.
//!
//! There is one account for all branches ([`elsewhere`]) and for callers and called instances
//! ([`calls`], [`called`]). The [`rules`] of a process or a company are checked at the same places.

mod way;
mod occurrences;
pub(crate) mod by_people;
pub(crate) mod words;
pub(crate) mod refusals;
pub(crate) mod combined;
pub(crate) mod weight;
mod telling;
mod trail;
mod shared_lines;
pub(crate) mod own_lines;
pub(crate) mod rests;
pub(crate) mod reused;
pub(crate) mod kept_branches;
pub(crate) mod levels;
mod times;
mod unfinished_calls;
mod versions;
pub(crate) mod beside;
pub(crate) mod skipped;
pub(crate) mod interrupted;
pub(crate) mod choices;
mod derived;
pub(crate) mod locals;
mod copies;
pub(crate) mod calls;
mod handed_in;
pub(crate) mod called;
pub(crate) mod refused_ends;
pub(crate) mod elsewhere;
pub(crate) mod open_work;
mod tried_payments;
pub(crate) mod paid_before;
mod jumped_over;
pub(crate) mod debts;
mod dropped;
mod repeats;
mod spared;
pub(crate) mod refusal_results;
pub(crate) mod lost_events;
pub(crate) mod objections;
mod earlier_rounds;
pub(crate) mod recount;
pub(crate) mod last_check;
pub(crate) mod waivers;
pub(crate) mod rules;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use crate::back::Spot;
use crate::command::Command;
use crate::ctx::Ctx;
use crate::element::compensation::is_handler;
use crate::event::{DebtKind, IncidentCode};
use crate::instance::{Instance, Measure};
use crate::key::LocalId;
use crate::library::{Library, NoLibrary};
use crate::limits::Limits;
use crate::model::Model;

pub(crate) use way::{
    Point, can_approve, can_reach, current, goes_out, has_effect, is_decision, is_over, pays,
    reach_until, rows, still_to_come, straight_on, straight_to, tokens,
};

/// Something that stands between an instance and its approval.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Debt {
    /// What it is.
    pub kind: DebtKind,
    /// The id of its node.
    pub node: String,
    /// Who owes it, or who refused. Groups are among them.
    pub people: Vec<String>,
    /// The variables that have changed, or the word that is not known.
    pub names: Vec<String>,
    /// True if resolving `NOT_EARNED` asks nobody for it.
    #[serde(default)]
    pub needs_move: bool,
}

/// A variable that has another value than an approver saw.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LateChange {
    /// The variable.
    pub name: String,
    /// The id of the node that was approved.
    pub node: String,
    /// Who approved it.
    pub approver: String,
    /// Who changed it with a decision. None if it was set in another way.
    pub by: Option<String>,
}

/// A debt at a visit.
#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) kind: DebtKind,
    pub(crate) spot: Spot,
    pub(crate) element: ElementIndex,
    /// See [`crate::Waived::id`].
    pub(crate) id: u64,
    pub(crate) people: Vec<String>,
    pub(crate) names: Vec<String>,
    /// For a debt that the [`recount`] has found.
    pub(crate) retry: Option<recount::Retry>,
    /// What is missing, if the kind does not say it.
    reason: Option<String>,
}

impl Entry {
    fn new(kind: DebtKind, state: &Instance, spot: Spot, id: u64) -> Self {
        let element = spot.visit(state).element;
        let (people, names, retry, reason) = Default::default();
        Self { kind, spot, element, id, people, names, retry, reason }
    }

    /// A debt of a node that the flow has not come to. It is as old as the way.
    fn without_visit(kind: DebtKind, state: &Instance, element: ElementIndex, id: u64) -> Self {
        let (branch, index) = state.way().first().copied().unwrap_or((Instance::ROOT_BRANCH, 0));
        let (people, names, retry, reason) = Default::default();
        Self { kind, spot: Spot { branch, index }, element, id, people, names, retry, reason }
    }

    /// False if going back to its visit would not end it or would pay twice, or if nothing would wait for the answer.
    pub(crate) fn can_be_asked_again(&self, ctx: &Ctx<'_>) -> bool {
        self.id != calls::OF_CALLERS
            && (self.kind != DebtKind::Refusal || ctx.model.speaks_for_request(self.element))
            && !rests::is_replaced(ctx, self.element)
            && !waivers::is_outdated(ctx, self)
            && !waivers::is_of_detour(ctx, self)
            && !matches!(self.retry, Some(recount::Retry::Impossible))
            && !crate::back::would_pay_again(ctx, self)
    }

    /// What is missing, in words.
    pub(crate) fn told(&self, ctx: &Ctx<'_>) -> String {
        if let Some(reason) = &self.reason {
            return reason.clone();
        }
        let node = &ctx.element(self.element).id;
        let (people, names) = (self.people.join(", "), self.names.join(", "));
        let of = if people.is_empty() { people } else { format!(" of {people}") };
        match self.kind {
            DebtKind::Refusal => format!("the refusal{of} at {node} stands"),
            DebtKind::Word => format!("the word `{names}`{of} at {node} is no approval"),
            DebtKind::Value => self.value_told(ctx, node, &names),
            DebtKind::Branch => format!("a branch of {node} was not finished"),
            DebtKind::Decision if waivers::is_of_detour(ctx, self) => {
                format!(
                    "an administrator sent the request to {node}, and going back has undone that"
                )
            }
            DebtKind::Decision if self.retry.is_some() && !names.is_empty() => {
                format!(
                    "{node} was to be asked again, and only a change of {names} has left it out"
                )
            }
            DebtKind::Decision => format!("{node} lacks the approval{of}"),
            DebtKind::Step => format!("the temporary step{of} at {node} was not taken"),
            DebtKind::Check => format!("the check of {names} fails"),
            DebtKind::Payment => format!("{node} follows a payment that nothing has undone"),
            DebtKind::Signature => format!("{node} lacks the signature{of}"),
        }
    }

    fn value_told(&self, ctx: &Ctx<'_>, node: &str, names: &str) -> String {
        match self.id {
            dropped::OF_EARLIER_CALL => earlier_rounds::told(ctx, self),
            _ if self.retry.is_some() && calls::withheld(ctx, self.spot).is_some() => {
                format!(
                    "the process that {node} called guards {names}, but the call has not handed that in: map it in the file, or rename it if it means something else"
                )
            }
            _ if self.retry.is_some() && handed_in::overwritten(ctx, self.spot).is_some() => {
                format!(
                    "{names} was changed in the process that {node} called, and what the call had made of it stayed old"
                )
            }
            _ if self.retry.is_some() => {
                format!(
                    "the request has passed {node} only because {names} was overwritten, or is left from an undone round"
                )
            }
            calls::OF_CALLERS => {
                format!(
                    "{names} is not what a calling process has approved, and only that can ask again: set it to that value, or reroute the caller"
                )
            }
            _ if waivers::is_outdated(ctx, self) => {
                format!("{names} has changed since an administrator waived {node}")
            }
            _ if called::kept_there(ctx, self.spot).is_some() => {
                let hint =
                    if rests::is_replaced(ctx, self.element) { ": set it to that" } else { "" };
                format!(
                    "{names} was approved with another value in the process that {node} called{hint}"
                )
            }
            _ if rests::is_replaced(ctx, self.element) => {
                format!(
                    "{names} has changed since {node} was decided, and an event has ended that flow: set it back"
                )
            }
            _ if copies::are_of(ctx, self) => {
                format!("the copy {names} in {node} has changed, and its source has not")
            }
            _ if way::is_decision(ctx.element(self.element)) => {
                format!("{names} has changed since {node} was decided")
            }
            _ => format!("{names} has changed since {node} was passed"),
        }
    }
}

/// False for a debt that a compensation handler need not heed: it answers only for its own tasks.
fn concerns_handler(state: &Instance, branch: LocalId, debt: &Entry) -> bool {
    !is_handler(state, branch)
        || (is_handler(state, debt.spot.branch) && debt.id != calls::OF_CALLERS)
}

pub(crate) fn reading<T>(
    model: &Model,
    instance: &Instance,
    read: impl FnOnce(&Ctx<'_>) -> T,
) -> T {
    reading_family(model, &NoLibrary, instance, read)
}

/// The same with its callers, what it has called, and the directory.
fn reading_family<T>(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    read: impl FnOnce(&Ctx<'_>) -> T,
) -> T {
    let (limits, now) = (Limits::default(), instance.started_at());
    read(&Ctx::new(model, library, instance, now, &limits, &Command::Cancel))
}

/// What a running instance owes besides its open work items: what the last check would miss, the
/// decisions of people whose turn has not come, and the temporary steps that are still to come.
#[must_use]
pub fn owed(model: &Model, library: &dyn Library, instance: &Instance) -> Vec<Debt> {
    if !instance.has_started() || instance.outcome().is_some() {
        return Vec::new();
    }
    let debt = |kind, element, people, names| Debt {
        kind,
        node: model.definition().element(element).id.clone(),
        people,
        names,
        needs_move: false,
    };
    let (mut all, steps) = reading_family(model, library, instance, |ctx| {
        let mut missing = last_check::missing(ctx, None);
        // Some debts show only at the payment or the end that they have stopped.
        let stops = instance.incidents().values().filter(|it| it.code == IncidentCode::NotEarned);
        let stopped =
            stops.take(crate::CURRENT_MAX).flat_map(|it| last_check::missing_for(ctx, it));
        for debt in stopped.chain(interrupted::cut_steps::owed_ahead(ctx)) {
            if missing.iter().all(|it| (it.kind, it.element) != (debt.kind, debt.element)) {
                missing.push(debt);
            }
        }
        let own = missing.into_iter().filter(|it| it.kind != DebtKind::Step).map(|it| Debt {
            needs_move: !it.can_be_asked_again(ctx),
            ..debt(it.kind, it.element, it.people, it.names)
        });
        let steps = instance.inserted().iter();
        let steps = steps.filter(|it| !waivers::covers(ctx, DebtKind::Step, it.0.0.into()));
        (Vec::from_iter(own), Vec::from_iter(steps.map(|it| it.1)))
    });
    for (id, open) in instance.activities().having(Measure::Tasks).take(crate::CURRENT_MAX) {
        let Some(task) = instance.task(*id).filter(|_| model.is_main(open.element)) else {
            continue;
        };
        let waiting = task.items.values().filter(|item| item.is_pending() && !item.is_open());
        let people: Vec<String> = waiting.flat_map(|item| debts::people_of(item)).collect();
        if !people.is_empty() && crate::approval::step_of(instance, *id).is_none() {
            all.push(debt(DebtKind::Decision, open.element, people, Vec::new()));
        }
    }
    all.extend(
        steps.iter().map(|it| debt(DebtKind::Step, it.element, it.users.clone(), Vec::new())),
    );
    all
}

/// The variables that have changed since approvals that still count.
#[must_use]
pub fn changes_after_approval(model: &Model, instance: &Instance) -> Vec<LateChange> {
    if !instance.account().has_changes() {
        return Vec::new();
    }
    reading(model, instance, rests::late_changes)
}
