//! The fingerprint of a state. It keeps what the way ahead can depend on, and forgets how the request
//! came there: times, ids, names, steps that are over, and values that nothing ahead reads.
//!
//! The entered values and the initiator are not in it, because a state holds sets of these. While a
//! change of values is still to come, it also keeps what that change can reach of the way so far.

use bpmn::{DeadlineAction, ElementIndex, ElementKind, FieldAccess, Repeat};
use expr::Value;

use super::bits::Bits;
use super::stage::{Stage, place};
use super::world::World;
use crate::account::{self, last_check, rests};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::data::fields::types::is_empty;
use crate::event::Purpose;
use crate::instance::{
    Activity, ActivityState, Carried, DECISION, Instance, ItemState, Place, Task, Visit, WorkItem,
};
use crate::key::LocalId;
use crate::search::fingerprint::Fingerprint;
use crate::{back, is_refusal};

/// Takes in numbers, texts and values, in order.
#[derive(Default)]
pub(super) struct Print(Fingerprint);

impl Print {
    pub(super) fn of(numbers: impl Iterator<Item = usize>) -> u128 {
        let mut print = Self::default();
        numbers.for_each(|it| print.number(it));
        print.end()
    }

    pub(super) fn word(&mut self, word: u64) {
        self.0.mix(word);
    }

    pub(super) fn number(&mut self, number: usize) {
        self.word(number as u64);
    }

    pub(super) fn flags<const N: usize>(&mut self, flags: [bool; N]) {
        self.word(flags.into_iter().fold(1, |all, it| all << 1 | u64::from(it)));
    }

    pub(super) fn bits(&mut self, bits: &Bits) {
        self.number(bits.words().len());
        bits.words().iter().for_each(|it| self.word(*it));
    }

    pub(super) fn text(&mut self, text: &str) {
        self.number(text.len());
        text.as_bytes()
            .chunks(8)
            .for_each(|it| self.word(it.iter().fold(0, |all, it| all << 8 | u64::from(*it))));
    }

    pub(super) fn value(&mut self, value: &Value) {
        self.0.add(value, 0);
    }

    pub(super) fn part(&mut self, part: u128) {
        self.word((part >> 64) as u64);
        self.word(part as u64);
    }

    /// Adds parts whose order does not count.
    pub(super) fn unordered(&mut self, mut parts: Vec<u128>) {
        parts.sort_unstable();
        self.number(parts.len());
        parts.into_iter().for_each(|it| self.part(it));
    }

    pub(super) fn end(mut self) -> u128 {
        self.0.take()
    }
}

/// One world, as it is read.
pub(super) struct Scene<'a> {
    pub(super) stage: &'a Stage<'a>,
    pub(super) world: &'a World,
    pub(super) ctx: &'a Ctx<'a>,
}

impl Scene<'_> {
    /// `focus` is the axis whose values may still change.
    pub(super) fn state(&self, focus: Option<usize>) -> u128 {
        let (World { company, .. }, mut print) = (self.world, Print::default());
        print.part(self.beside(None, focus));
        company.add_to(&self.stage.cast, &mut print);
        print.end()
    }

    /// The same without the decisions so far, and without what is open at a node.
    pub(super) fn beside(&self, node: Option<ElementIndex>, focus: Option<usize>) -> u128 {
        let (World { state, outlook, .. }, mut print) = (self.world, Print::default());
        let living = state
            .branches()
            .iter()
            .filter(|(_, it)| !it.at.is_over() && state.region(it.region).open);
        print.unordered(living.map(|(id, _)| self.branch(*id, focus)).collect());
        let open = state.activities().values();
        let open = open.filter(|it| Some(it.element) != node && !is_reminder(self.stage, it));
        print.unordered(open.map(|it| self.activity(it, focus)).collect());
        let incidents = state.incidents().values();
        print.unordered(
            incidents
                .map(|it| Print::of([it.code as usize, place(it.element)].into_iter()))
                .collect(),
        );
        print.number(state.kept().len());
        self.variables(&mut print);
        let calls = self.stage.cast.helping_calls.iter().map(|it| has_entered(state, it));
        calls.chain([has_entered(state, &self.stage.calls)]).for_each(|it| print.flags([it]));
        let account = state.account();
        print.bits(&account.asked_again().map(place).filter(|it| outlook.ahead.has(*it)).collect());
        let owes = account.has_changes() || account.may_have_refusal();
        let debts = if owes { last_check::missing(self.ctx, None) } else { Vec::new() };
        print.unordered(
            debts
                .iter()
                .map(|it| Print::of([it.kind as usize, place(it.element)].into_iter()))
                .collect(),
        );
        if outlook.names.contains(DECISIONS) {
            for (node, word) in state
                .decisions_by_node(None)
                .into_iter()
                .filter(|it| self.stage.values.heard.has(place(it.0)))
            {
                print.number(place(node));
                print.text(word);
            }
        }
        self.handlers(&mut print);
        if let Some(axis) = focus {
            print.number(axis);
            print.number(self.world.options[axis]);
            self.history(&mut print, axis);
        }
        print.end()
    }

    /// What steps of the file have made, and how the entered values differ from their sample.
    fn variables(&self, print: &mut Print) {
        let World { state, outlook, inexact, .. } = self.world;
        let dimensions = (1..).zip(&self.stage.values.dimensions);
        let entries = Vec::from_iter(
            dimensions.flat_map(|(axis, it)| it.entries.iter().map(move |it| (axis, it))),
        );
        for name in &outlook.names {
            let value = state.variable_in(Instance::ROOT_REGION, name).unwrap_or(&Value::Null);
            match entries.iter().find(|it| it.1.name == *name) {
                Some((axis, entry)) if !entry.is_made && *inexact != Some(*axis) => {
                    print.flags([entry.is_later && self.world.is_unset(name)]);
                }
                None if self
                    .stage
                    .ground
                    .model
                    .field(name)
                    .is_some_and(|it| it.calculate.is_some())
                    && inexact.is_none() => {}
                _ => print.value(value),
            }
        }
        // A field that was empty at the start may have been filled in because a task required it.
        let filled = entries
            .iter()
            .filter(|it| it.1.is_read && !it.1.is_later && outlook.names.contains(&it.1.name));
        let is_filled = |name: &str| {
            state.variable_in(Instance::ROOT_REGION, name).is_some_and(|it| !is_empty(it))
        };
        filled
            .filter(|it| {
                self.world.was_empty(self.stage, it.0, &it.1.name) && is_filled(&it.1.name)
            })
            .for_each(|it| print.text(&it.1.name));
    }

    fn locals(&self, print: &mut Print, variables: &Variables) {
        for (name, value) in
            variables.iter().filter(|it| self.world.outlook.names.contains(&**it.0))
        {
            print.text(name);
            print.value(value);
        }
    }

    /// Where a branch is in the tree of regions, with the variables on the way there.
    fn lineage(&self, print: &mut Print, id: LocalId) {
        let state = &self.world.state;
        let mut next = Some(id);
        while let Some(branch) = next.map(|it| state.branch(it)) {
            let region = state.region(branch.region);
            self.locals(print, &branch.locals);
            print.number(region.element.map_or(0, |it| place(it) + 1));
            print.number(region.excused as usize);
            print.bits(&region.passed.iter().copied().map(place).collect());
            print.bits(
                &region
                    .compensable
                    .iter()
                    .map(|it| place(it.element))
                    .filter(|it| self.can_undo(*it))
                    .collect(),
            );
            if region.parent.is_some() {
                self.locals(print, &region.variables);
            }
            next = region.parent;
        }
    }

    fn can_undo(&self, element: usize) -> bool {
        let element = &self.stage.ground.elements()[element];
        element.extras().compensated_by.is_some()
            || matches!(element.kind, ElementKind::SubProcess { .. })
    }

    fn branch(&self, id: LocalId, focus: Option<usize>) -> u128 {
        let (state, mut print) = (&self.world.state, Print::default());
        let branch = state.branch(id);
        self.lineage(&mut print, id);
        match branch.at {
            Place::Arrived(_, flow) => print.number(flow.0 as usize + 1),
            Place::Activity(id) => {
                print.number(state.activity(id).map_or(0, |it| place(it.element)))
            }
            Place::Moving | Place::Forked(_) | Place::Merged(_) | Place::Ended | Place::Away => {}
        }
        print.flags([
            matches!(branch.at, Place::Arrived(..)),
            branch.at == Place::Away,
            branch.beside.is_some(),
            branch.readmission.is_some(),
        ]);
        if self.world.outlook.names.contains(DECISION) {
            print.text(state.decision_of(id).unwrap_or_default());
        }
        // The way straight back brings back all that was decided on it.
        if let Some(plan) = branch.path.last().and_then(|it| it.straight_back.as_ref()) {
            plan.between.iter().for_each(|it| self.undone(&mut print, it));
            print.part(
                plan.vote
                    .as_ref()
                    .zip(plan.between.last())
                    .map_or(0, |(it, at)| self.task(at.element, it)),
            );
            let is_changed =
                plan.guarded.iter().any(|(name, it)| state.variable(id, name) != Some(it));
            print.flags([is_changed, state.account().went_back_by_itself(), focus.is_some()]);
        }
        print.end()
    }

    fn undone(&self, print: &mut Print, visit: &Visit) {
        let (state, mut todo) = (&self.world.state, vec![visit]);
        while let Some(visit) = todo.pop() {
            print.number(place(visit.element));
            for vote in &visit.decided {
                self.person(print, &vote.operator);
                print.flags([vote.decision.as_deref().is_some_and(is_refusal)]);
            }
            let inner = visit.region.iter().flat_map(|it| &state.region(*it).branches);
            todo.extend(inner.flat_map(|it| &state.branch(*it).path));
        }
    }

    fn activity(&self, open: &Activity, focus: Option<usize>) -> u128 {
        let (state, mut print) = (&self.world.state, Print::default());
        print.number(place(open.element));
        self.lineage(&mut print, open.branch);
        print.flags([focus.is_some() && open.visit > 1, is_spent(self.stage, state, open.element)]);
        let numbers = match &open.state {
            ActivityState::Task(task) => {
                print.part(self.task(open.element, task));
                [0, 0]
            }
            ActivityState::Job(job) => [1, job.handler.map_or(0, |it| it as usize + 1)],
            ActivityState::Timer(it) => {
                [2, if let Purpose::Deadline(at) = it.purpose { at as usize + 1 } else { 0 }]
            }
            ActivityState::Parked { stage } => [3, *stage as usize],
            ActivityState::Subscription(it) => [4, it.holds.into()],
            ActivityState::Loop(runs) => {
                let (names, extras) =
                    (&self.world.outlook.names, self.ctx.element(open.element).extras());
                let is_endless = matches!(extras.repeat, Some(Repeat::Loop { maximum: None, .. }));
                print.number(runs.plan.total.map_or(0, |it| it as usize));
                let collected = match &extras.repeat {
                    Some(Repeat::MultiInstance(it)) => it.output_collection.as_ref(),
                    _ => None,
                };
                runs.outputs
                    .values()
                    .filter(|_| collected.is_some_and(|it| names.contains(it)))
                    .for_each(|it| print.value(it));
                [
                    5,
                    if is_endless && !names.contains("loopCounter") {
                        0
                    } else {
                        runs.done as usize
                    },
                ]
            }
            ActivityState::Call(call) => {
                print.text(&call.definition.key);
                [6, 0]
            }
            ActivityState::Compensation { of, .. } => [7, of.map_or(0, |it| place(it) + 1)],
            ActivityState::SubProcess { .. } | ActivityState::Gate => [8, 0],
        };
        numbers.into_iter().for_each(|it| print.number(it));
        print.end()
    }

    /// Voters who look alike can change places, unless they are asked in turn.
    pub(super) fn task(&self, element: ElementIndex, task: &Task) -> u128 {
        let is_sequential = back::rules_of(self.ctx, element).sequential;
        let units = task.units.iter().enumerate().map(|(at, unit)| {
            let mut print = Print::default();
            [if is_sequential { at } else { 0 }, unit.weight as usize, unit.part as usize]
                .into_iter()
                .for_each(|it| print.number(it));
            unit.items.iter().for_each(|id| {
                print.part(task.items.get(id).map_or(0, |it| self.item(element, *id, it)))
            });
            print.end()
        });
        let mut print = Print::default();
        print.unordered(units.collect());
        print.flags([task.origin == crate::TaskOrigin::Flow]);
        print.end()
    }

    pub(super) fn item(&self, element: ElementIndex, id: LocalId, item: &WorkItem) -> u128 {
        let (account, mut print) = (self.world.state.account(), Print::default());
        let is_handed = account.rules().is_some_and(|it| it.handed.get(&id) == Some(&true));
        print.flags([
            item.is_open(),
            item.is_pending(),
            item.has_veto,
            is_handed,
            account.has_objected(id),
        ]);
        print.number(item.added.as_ref().map_or(0, |it| it.depth as usize));
        match &item.state {
            ItemState::Closed(_) => {}
            ItemState::Decided { by, decision, carried, .. } => {
                // What the rules make of this person is in the company's part.
                if self.world.company.is_watched() {
                    self.person(&mut print, by);
                }
                print.text(decision.as_deref().unwrap_or(crate::APPROVE));
                print.flags([carried.as_ref().and_then(Carried::automatic).is_some()]);
            }
            ItemState::Open | ItemState::Waiting => {
                let data = &item.data;
                let (company, cast) = (&self.world.company, &self.stage.cast);
                let look = |id: &String| company.look_at(cast, element, id);
                let owners = item.duties.iter().map(|it| &it.owner);
                for people in [
                    Vec::from_iter(data.assignee.iter().chain(owners)),
                    Vec::from_iter(&item.substituted_from),
                ] {
                    print.number(people.len());
                    people.into_iter().for_each(|it| look(it).add_to(&mut print));
                }
                let added = data.assignee.as_ref().filter(|_| item.added.is_some());
                print.number(added.and_then(|it| company.met_by(it)).map_or(0, |it| it + 1));
                let looks =
                    std::collections::BTreeSet::from_iter(data.candidate_users.iter().map(look));
                looks.into_iter().for_each(|it| it.add_to(&mut print));
                data.candidate_groups.iter().for_each(|it| print.text(it));
            }
        }
        print.end()
    }

    fn person(&self, print: &mut Print, id: &str) {
        self.world.company.look(&self.stage.cast, id).add_to(print);
    }

    /// Who has handled the tasks whose people a task ahead asks again.
    fn handlers(&self, print: &mut Print) {
        let World { state, outlook, .. } = self.world;
        let ahead =
            super::stage::tasks(self.stage.ground.elements()).filter(|it| outlook.ahead.has(it.0));
        for who in ahead.flat_map(|it| &it.1.rules().participants).map(|it| &it.who) {
            let bpmn::Who::Handler(node) = who else { continue };
            let done = state
                .visits_that_stand()
                .into_iter()
                .filter(|it| node.is_none_or(|node| node == it.1.element));
            let done =
                done.filter_map(|it| it.1.done.as_deref()).filter(|it| !it.handlers.is_empty());
            done.max_by_key(|it| it.revision)
                .iter()
                .flat_map(|it| &it.handlers)
                .for_each(|it| self.person(print, it));
        }
    }

    /// A change can go back to the elements that have read the old value, and to the tasks that guard it.
    /// Between two readers, it only matters which sorts of steps there are.
    fn history(&self, print: &mut Print, axis: usize) {
        let (state, dimension) = (&self.world.state, self.stage.dimension(axis));
        let sort = |element: ElementIndex| {
            let has_effect = account::has_effect(self.ctx.element(element));
            let ElementKind::UserTask(task) = &self.ctx.element(element).kind else {
                return usize::from(has_effect);
            };
            let names = dimension.entries.iter().flat_map(|it| {
                [
                    rests::guards(self.ctx, element, &it.name),
                    task.fields().access(&it.name) == FieldAccess::Hidden,
                ]
            });
            let flags = names.chain([task.rules().guarded.iter().all(|it| it == "*"), has_effect]);
            Print::of(flags.map(usize::from)) as usize
        };
        let mut sorts = std::collections::BTreeSet::new();
        for (_, visit) in state.visits_that_stand() {
            let is_skipped = visit
                .done
                .as_ref()
                .is_some_and(|it| it.automatic == Some(crate::Automatic::Skipped));
            if dimension.axis.views.contains_key(&place(visit.element)) {
                print.part(Print::of(std::mem::take(&mut sorts).into_iter()));
                print.number(place(visit.element));
                visit
                    .decision
                    .iter()
                    .flat_map(|it| &it.flows)
                    .for_each(|it| print.number(it.0 as usize));
            }
            sorts.extend(Some(sort(visit.element)).filter(|it| *it > 0 && !is_skipped));
        }
        print.part(Print::of(sorts.into_iter()));
        let approvals = self
            .world
            .company
            .said
            .iter()
            .flat_map(|it| it.roles.iter().map(|rule| (rule, it.element)));
        let approvals =
            std::collections::BTreeSet::from_iter(approvals.map(|(rule, at)| [rule, sort(at)]));
        print.part(Print::of(approvals.into_iter().flatten()));
    }
}

/// What a timer does, if it is a deadline.
pub(super) fn deadline_of<'s>(stage: &Stage<'s>, open: &Activity) -> Option<&'s DeadlineAction> {
    match (&open.state, &stage.ground.elements()[place(open.element)].kind) {
        (ActivityState::Timer(timer), ElementKind::UserTask(task)) => {
            let Purpose::Deadline(at) = timer.purpose else { return None };
            task.rules().deadlines.get(at as usize).map(|it| &it.action)
        }
        _ => None,
    }
}

/// True for a deadline that only reminds, and for a timer that only tells a handler.
pub(super) fn is_reminder(stage: &Stage<'_>, open: &Activity) -> bool {
    matches!(&open.state, ActivityState::Timer(it) if it.purpose != Purpose::Event)
        && deadline_of(stage, open).is_none_or(|it| *it == DeadlineAction::Remind)
}

/// True for an event that interrupts nothing, and has happened once. It could add branches without end.
pub(super) fn is_spent(stage: &Stage<'_>, state: &Instance, element: ElementIndex) -> bool {
    let is_beside = match &stage.ground.elements()[place(element)].kind {
        ElementKind::BoundaryEvent { interrupting, .. } => !interrupting,
        ElementKind::StartEvent(start) => !start.interrupting && !start.triggers.is_empty(),
        _ => false,
    };
    is_beside && state.visits(element) > 0
}

pub(super) fn has_entered(state: &Instance, elements: &Bits) -> bool {
    elements.iter().any(|it| state.visits(ElementIndex(it as u32)) > 0)
}
