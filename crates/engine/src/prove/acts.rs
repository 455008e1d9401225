//! What people, workers and time can do in a state. It offers more than the file allows: a refusal of
//! the engine is an answer too.

use std::collections::BTreeSet;

use bpmn::{DeadlineAction, ElementIndex, ElementKind, OnReject, Trigger};

use super::bits::Bits;
use super::people::{ADMINISTRATORS, Look};
use super::print::{Print, Scene, deadline_of, is_reminder, is_spent};
use super::stage::{place, triggers_of};
use crate::REJECT;
use crate::account::rules;
use crate::account::words::{EVERY, is_yes};
use crate::back::{returnable, rules_of};
use crate::command::{Operator, Position, Resubmission};
use crate::data::form::fields_of;
use crate::element::beans;
use crate::event::{TaskOrigin, Wait};
use crate::flow::signal::hears_broadcast;
use crate::instance::{Activity, ActivityState, Place};
use crate::key::LocalId;
use crate::model::readers::words_behind;
use crate::people::{Opening, listener, resolver_in};
use crate::view::ahead::MoveKind;
use crate::view::ahead::moves::waiting_at;
use crate::view::ahead::next::ends_of;

/// Most steps that are open at once and get their turn in every order. The others wait for one of them.
pub(super) const SIDE_BY_SIDE_MAX: usize = 3;

/// One thing that happens. It names no person and no value, so it can be played with any of a state's.
#[derive(Clone)]
pub(super) struct Act {
    /// See [`super::ProofCoverage::acts`].
    pub(super) name: &'static str,
    pub(super) kind: MoveKind,
    pub(super) element: ElementIndex,
    /// The fingerprint of the work item, and the person who acts.
    pub(super) desk: Option<(u128, Look)>,
    /// Who gets the work, or is added.
    pub(super) other: Option<Look>,
    /// A word, an outcome or the code of an error.
    pub(super) word: Option<String>,
    pub(super) back: Option<(String, Resubmission)>,
    pub(super) position: Option<Position>,
    /// True if the person also fills in what they may and need not.
    pub(super) fills: bool,
    /// An axis and its new sample. The present sample means its twin.
    pub(super) change: Option<(usize, usize)>,
    /// For a reject where the file ends a rejected request: the fingerprint of all that says if this one does.
    pub(super) ending: Option<u128>,
}

impl Act {
    fn new(name: &'static str, kind: MoveKind, element: ElementIndex) -> Self {
        let (desk, other, word, back, position, change) = (None, None, None, None, None, None);
        let (fills, ending) = (false, None);
        Self { name, kind, element, desk, other, word, back, position, fills, change, ending }
    }

    fn at(name: &'static str, kind: MoveKind, desk: &Desk) -> Self {
        Self { desk: Some(desk.key), ..Self::new(name, kind, desk.element) }
    }

    /// True if a request can't go on without it, so that its refusal is worth telling.
    pub(super) fn is_plain(&self) -> bool {
        matches!(self.name, "approve" | "result" | "give_back") && !self.fills
    }
}

/// An open work item with somebody who may have it.
pub(super) struct Desk {
    pub(super) element: ElementIndex,
    pub(super) task: LocalId,
    pub(super) item: LocalId,
    pub(super) operator: Operator,
    pub(super) key: (u128, Look),
}

/// What can happen in a state without a detour.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) acts: Vec<Act>,
    /// Deadlines that only give work to a leader. The first of them is a detour.
    pub(super) escalations: Vec<Act>,
    /// The desks of the tasks whose turn it is, each task by itself.
    desks: Vec<Vec<Desk>>,
    /// Tasks that nobody of the directory can decide.
    pub(super) unmanned: Vec<ElementIndex>,
    /// What waits for something that the search can't bring about.
    pub(super) unplayed: Vec<ElementIndex>,
    /// True if some step had to wait for its turn.
    pub(super) is_cut: bool,
}

impl Scene<'_> {
    pub(super) fn ordinary(&self) -> Listing {
        let (state, mut all) = (&self.world.state, Listing::default());
        let waits = state.activities().values().filter(|it| it.state.host().is_none());
        let mut turns = 0;
        for element in BTreeSet::from_iter(waits.map(|it| it.element)) {
            if turns == SIDE_BY_SIDE_MAX {
                let is_around = |it: &Activity| {
                    matches!(
                        it.state,
                        ActivityState::SubProcess { .. }
                            | ActivityState::Loop(_)
                            | ActivityState::Parked { .. }
                    )
                };
                all.is_cut |=
                    state.activities().values().any(|it| it.element == element && !is_around(it));
                continue;
            }
            let known = all.acts.len();
            self.task_acts(element, &mut all);
            self.wait_acts(element, &mut all);
            turns += usize::from(all.acts.len() > known);
        }
        self.events(&mut all);
        all
    }

    /// The desks of a node. A person acts on the first work item that they may have, as in a trial.
    pub(super) fn desks(&self, element: ElementIndex) -> Vec<Desk> {
        let (state, cast, mut all) = (&self.world.state, &self.stage.cast, Vec::<Desk>::new());
        let pays = self.stage.ground.rules.iter().any(|it| it.payments.has(place(element)));
        let mut busy = BTreeSet::new();
        for (task, _) in state.activities().iter().filter(|it| it.1.element == element) {
            let Some(open) = state.task(*task) else { continue };
            for (item, it) in open.open_items() {
                let operator = |user: &str| {
                    let listed = self.stage.ground.directory.people.get(user);
                    let groups = listed.map(|it| [&it.groups[..], &it.roles].concat());
                    Operator {
                        user: user.to_owned(),
                        groups: groups.unwrap_or_else(|| it.data.candidate_groups.clone()),
                    }
                };
                let may = |user: &str| match &it.data.assignee {
                    _ if busy.contains(user) => false,
                    _ if pays && rules::check_payer(self.ctx, item, &operator(user)).is_err() => {
                        false
                    }
                    Some(_) => self.stage.ground.directory.is_active(user),
                    None => Opening::of(element, open, item).check(self.ctx, user).is_ok(),
                };
                let seat = self.item(element, item, it);
                for (user, look) in self.world.company.holders((cast, element), &it.data, &may) {
                    if all.iter().all(|it| it.key != (seat, look)) {
                        all.push(Desk {
                            element,
                            task: *task,
                            item,
                            operator: operator(&user),
                            key: (seat, look),
                        });
                    }
                    busy.insert(user);
                }
            }
        }
        all
    }

    /// One person of each look who could get the work of a desk, or join its task.
    pub(super) fn others(&self, desk: &Desk, kind: MoveKind) -> Vec<(String, Look)> {
        let Some(task) = self.world.state.task(desk.task) else { return Vec::new() };
        let own = Opening::of(desk.element, task, desk.item);
        let opening =
            if kind == MoveKind::AddApprover { Opening { item: None, ..own } } else { own };
        let may = |user: &str| {
            user != desk.operator.user
                && self.stage.ground.directory.is_reachable(user)
                && opening.check(self.ctx, user).is_ok()
        };
        self.world.company.anybody((&self.stage.cast, desk.element), &may)
    }

    fn task_acts(&self, element: ElementIndex, all: &mut Listing) {
        let (state, model, desks) =
            (&self.world.state, self.stage.ground.model, self.desks(element));
        let is_there = |it: &Desk| {
            self.stage.ground.directory.is_reachable(&it.operator.user)
                || ADMINISTRATORS.contains(&it.operator.user.as_str())
        };
        let has_task = state
            .activities()
            .iter()
            .any(|(id, it)| it.element == element && state.task(*id).is_some());
        if !has_task {
            return;
        }
        if !desks.iter().any(is_there) && state.incidents().values().all(|it| it.element != element)
        {
            all.unmanned.push(element);
        }
        let named =
            rules_of(self.ctx, element).words.iter().chain(&model.definition().policies.words);
        let named = named.map(|it| if it == EVERY { "other" } else { it.as_str() });
        let mut words = words_behind(model, element);
        words.extend(named);
        words.retain(|it| !is_yes(it) && *it != REJECT);
        let may_fill = self.world.unset(self.stage).any(|it| {
            it.1.steers && fields_of(model, element).access(&it.1.name) == bpmn::FieldAccess::Write
        });
        for desk in &desks {
            if state.item(desk.item).is_some_and(|it| !it.1.duties.is_empty()) {
                all.acts.push(Act::at("give_back", MoveKind::GiveBack, desk));
                continue;
            }
            let approve = Act::at("approve", MoveKind::Approve, desk);
            let filling = may_fill.then(|| Act { fills: true, ..approve.clone() });
            let other = |word: &&str| Act {
                name: "other_word",
                word: Some((*word).to_owned()),
                ..approve.clone()
            };
            let others = Vec::from_iter(words.iter().map(other));
            let reject =
                Act { ending: self.ending(desk), ..Act::at("reject", MoveKind::Reject, desk) };
            all.acts.extend([approve, reject].into_iter().chain(filling).chain(others));
        }
        all.unplayed.extend(self.escalates_if_claimed(element, &desks).then_some(element));
        all.desks.push(desks);
    }

    /// True if a claim decides to whose leader work goes, and so how rules stand. A trial has no move for a claim.
    fn escalates_if_claimed(&self, element: ElementIndex, desks: &[Desk]) -> bool {
        let mut deadlines = rules_of(self.ctx, element).deadlines.iter();
        // The administrators of a fallback are not in the directory, so they have no leader.
        let desks = desks.iter().filter(|it| !ADMINISTRATORS.contains(&it.operator.user.as_str()));
        let mut items = desks.filter_map(|it| self.world.state.item(it.item));
        !self.stage.ground.rules.is_empty()
            && deadlines.any(|it| it.action == DeadlineAction::Escalate)
            && items.any(|it| it.1.data.assignee.is_none() && it.1.data.candidate_users.is_empty())
    }

    fn ending(&self, desk: &Desk) -> Option<u128> {
        let ends = rules_of(self.ctx, desk.element).on_reject == OnReject::Finish;
        let (task, mut print) =
            (self.world.state.task(desk.task).filter(|_| ends)?, Print::default());
        print.number(place(desk.element));
        print.part(self.task(desk.element, task));
        print.part(desk.key.0);
        Some(print.end())
    }

    /// The results that a token waits for at a node.
    fn wait_acts(&self, element: ElementIndex, all: &mut Listing) {
        let (state, ground) = (&self.world.state, &self.stage.ground);
        let result = Act::new("result", MoveKind::Result, element);
        let waiting = waiting_at(state, element)
            .and_then(|id| state.activity(id))
            .filter(|it| it.state.host().is_none());
        match waiting.map(|it| &it.state) {
            Some(ActivityState::Job(job)) => {
                let names = resolver_in(&job.job_type).is_some()
                    || listener::has_to_name(ground.model, element, job);
                if names || beans::Place::of(job.handler).is_some() {
                    return all.unplayed.push(element);
                }
                all.acts.push(result);
                all.acts.extend(self.errors(element).into_iter().filter(|_| job.handler.is_none()));
            }
            Some(ActivityState::Call(call)) => {
                let ends = ends_of(ground.library, call).into_iter().map(|it| Some(it.0));
                let ends = Vec::from_iter(ends.map(|word| Act { word, ..result.clone() }));
                all.acts.extend(if ends.is_empty() { vec![result] } else { ends });
                all.acts.extend(self.errors(element));
            }
            Some(other) => all.acts.extend(self.can_come(element, other).then_some(result)),
            None => {}
        }
        let is_chosen = matches!(
            &self.ctx.element(element).kind,
            ElementKind::SubProcess { kind: bpmn::SubProcessKind::AdHoc(_), .. }
        );
        let is_watching = |it: &Activity| {
            it.element == element
                && matches!(&it.state, ActivityState::Subscription(it) if matches!(it.wait, Wait::Condition { .. }))
        };
        all.unplayed.extend(
            (is_chosen || state.activities().values().any(|it| is_watching(it))).then_some(element),
        );
    }

    /// False for a signal that only the request itself can give.
    fn can_come(&self, element: ElementIndex, waiting: &ActivityState) -> bool {
        match waiting {
            ActivityState::Subscription(it) => match &it.wait {
                Wait::Message { .. } => true,
                Wait::Signal { name } => hears_broadcast(self.stage.ground.model, element, name),
                Wait::Condition { .. } => false,
            },
            other => matches!(other, ActivityState::Timer(_)),
        }
    }

    /// The errors that the file catches from a job or a call.
    fn errors(&self, element: ElementIndex) -> Vec<Act> {
        let (model, mut codes, mut next) =
            (self.stage.ground.model, BTreeSet::new(), Some(element));
        while let Some(source) = next.map(|it| self.ctx.element(it)) {
            let events = source.boundary.iter().chain(model.event_starts(source.parent));
            for trigger in events.flat_map(|it| triggers_of(self.ctx.element(*it))) {
                if let Trigger::Error(it) = trigger {
                    codes.insert(it.code.as_deref().unwrap_or("error"));
                }
            }
            next = source.parent;
        }
        let error = |code: &str| Act {
            word: Some(code.to_owned()),
            ..Act::new("error", MoveKind::Error, element)
        };
        codes.into_iter().map(error).collect()
    }

    /// The messages and signals that something watches for, and the next timer of each.
    fn events(&self, all: &mut Listing) {
        let state = &self.world.state;
        let watching = state.activities().values().filter(|it| it.state.host().is_some());
        let watching =
            Vec::from_iter(watching.filter(|it| {
                !is_reminder(self.stage, it) && !is_spent(self.stage, state, it.element)
            }));
        let due = |it: &Activity| {
            if let ActivityState::Timer(it) = &it.state { Some(it.due) } else { None }
        };
        let mut offered = BTreeSet::new();
        for open in &watching {
            let is_earlier = |it: &&std::sync::Arc<Activity>| {
                it.state.host() == open.state.host() && due(it).is_some() && due(it) < due(open)
            };
            if self.can_come(open.element, &open.state)
                && !watching.iter().any(is_earlier)
                && offered.insert(open.element)
            {
                let name = if due(open).is_some() { "deadline" } else { "result" };
                let is_own = |it: &&&std::sync::Arc<Activity>| {
                    it.state.host() == open.state.host() && due(it).is_some()
                };
                let only_escalates = due(open).is_some()
                    && watching.iter().filter(is_own).all(|it| {
                        deadline_of(self.stage, it)
                            .is_some_and(|it| *it == DeadlineAction::Escalate)
                    });
                let acts = if only_escalates { &mut all.escalations } else { &mut all.acts };
                acts.push(Act::new(name, MoveKind::Result, open.element));
            }
        }
    }

    /// The detours that change no value. With `only`, just those that lead back to one of these tasks.
    pub(super) fn detours(&self, listing: &Listing, only: Option<&Bits>) -> Vec<Act> {
        let (state, file, mut all) =
            (&self.world.state, self.stage.ground.model.definition(), Vec::new());
        let is_meant = |element: ElementIndex| only.is_none_or(|it| it.has(place(element)));
        for desks in &listing.desks {
            let Some(first) = desks.first() else { continue };
            all.extend(self.returns(first, &|target, _| is_meant(target)));
            if only.is_none() {
                desks.iter().for_each(|desk| self.hands(desk, &mut all));
                let helper = self
                    .others(first, MoveKind::Delegate)
                    .into_iter()
                    .find(|it| it.1.is_stranger());
                let helper = helper.filter(|_| rules_of(self.ctx, first.element).transferable);
                all.extend(helper.map(|it| Act {
                    other: Some(it.1),
                    ..Act::at("delegate", MoveKind::Delegate, first)
                }));
            }
        }
        let newest = state.decisions().iter().rfind(|it| it.undone.is_none()).map(|it| it.element);
        let newest = newest.filter(|it| is_meant(*it) && rules_of(self.ctx, *it).back.retractable);
        all.extend(newest.map(|it| Act::new("retract", MoveKind::Retract, it)));
        let start = file
            .start_by_key()
            .filter(|_| only.is_none() && file.policies.withdraw != bpmn::Withdraw::Never);
        all.extend(start.map(|it| Act::new("withdraw", MoveKind::Withdraw, it)));
        all
    }

    fn hands(&self, desk: &Desk, all: &mut Vec<Act>) {
        let rules = rules_of(self.ctx, desk.element);
        if rules.transferable {
            let to = |it: (String, Look)| Act {
                other: Some(it.1),
                ..Act::at("transfer", MoveKind::Transfer, desk)
            };
            all.extend(self.others(desk, MoveKind::Transfer).into_iter().map(to));
        }
        let added = (rules.add_depth_max > 0).then(|| self.others(desk, MoveKind::AddApprover));
        for (at, (_, look)) in added.into_iter().flatten().enumerate() {
            let add =
                Act { other: Some(look), ..Act::at("add_approver", MoveKind::AddApprover, desk) };
            // The position changes when somebody is asked, and that is the same whoever it is.
            let positions = [Position::Parallel, Position::Before, Position::After].into_iter();
            let positions = positions.take(if at == 0 { usize::MAX } else { 1 });
            all.extend(positions.map(|it| Act { position: Some(it), ..add.clone() }));
        }
    }

    /// Whoever returns chooses how the flow goes on, whatever the file prefers.
    fn returns(&self, desk: &Desk, is_meant: &dyn Fn(ElementIndex, &[String]) -> bool) -> Vec<Act> {
        let model = self.stage.ground.model;
        let targets =
            returnable(model, &self.world.state, desk.item).into_iter().flat_map(|it| it.allowed);
        let targets = targets.filter(|it| {
            model.definition().find(&it.node).is_some_and(|at| is_meant(at, &it.handlers))
        });
        let ways = targets.flat_map(|it| {
            [Resubmission::Replay, Resubmission::StraightBack].map(|way| (it.node.clone(), way))
        });
        ways.map(|back| Act { back: Some(back), ..Act::at("return", MoveKind::Return, desk) })
            .collect()
    }

    /// The returns to the initiator, who then submits other values.
    pub(super) fn returns_for_change(&self, listing: &Listing) -> Vec<Act> {
        let is_hers = |element: ElementIndex, handlers: &[String]| {
            !matches!(self.ctx.element(element).kind, ElementKind::UserTask(_))
                || (crate::people::is_submission(self.ctx, element)
                    && handlers.iter().any(|it| self.world.state.initiator() == Some(it)))
        };
        listing
            .desks
            .iter()
            .filter_map(|it| it.first())
            .flat_map(|it| self.returns(it, &is_hers))
            .collect()
    }

    /// The approvals that come with other values of an axis. If `is_due`, only those in a task that was returned.
    pub(super) fn changes(&self, listing: &Listing, axis: usize, is_due: bool) -> Vec<Act> {
        let (state, mut all) = (&self.world.state, Vec::new());
        for desk in listing.desks.iter().flatten() {
            let is_back =
                state.task(desk.task).is_some_and(|it| matches!(it.origin, TaskOrigin::Back(_)));
            for sample in (0..self.stage.axis(axis).size).filter(|_| is_back || !is_due) {
                if !self.world.changed(self.stage, desk.element, (axis, sample)).0.is_empty() {
                    let name = if is_back { "resubmit" } else { "change" };
                    all.push(Act {
                        change: Some((axis, sample)),
                        ..Act::at(name, MoveKind::Approve, desk)
                    });
                }
            }
        }
        all
    }

    /// Where a request waits in vain, if nothing can happen: at a join, or else at any node.
    pub(super) fn stuck_at(&self) -> Option<ElementIndex> {
        let state = &self.world.state;
        let join = state
            .branches()
            .values()
            .find_map(|it| if let Place::Arrived(join, _) = it.at { Some(join) } else { None });
        join.or_else(|| state.current_nodes().first().copied())
    }
}
