//! Adds to a line what is open after the last fact, and names what no line can say.

use super::Reader;
use crate::transfer::{
    InstanceLine, LineDefinition, LineEventKind, LineIncident, LineJob, LineJoin, LineOutcome,
    LineSide, LineStage, LineSubscription, LineTime, LineTimer, LineVariables, StepEnd,
};
use crate::{
    Activity, ActivityState, IncidentCode, Instance, LocalId, NodeSide, Parcel, Place, Stage,
    TaskOrigin, Wait,
};

impl Reader {
    /// Adds what is open after the last fact.
    pub(super) fn finish(mut self) -> InstanceLine {
        let state = self.state.clone();
        for (id, open) in state.activities().iter() {
            self.wait(open);
            if open.state.host().is_none() {
                self.hold(*id, open);
            }
        }
        for (id, branch) in state.branches().iter() {
            if let Place::Arrived(join, flow) = branch.at {
                self.line.joins.push(LineJoin {
                    node: self.node(join),
                    line: self.flow(flow),
                    within: self.within(*id),
                });
            }
            if !matches!(branch.at, Place::Activity(_)) {
                self.end(*id, StepEnd::Completed);
            }
        }
        self.name_the_rest();
        let open: std::collections::BTreeSet<usize> = self.open.values().copied().collect();
        let mut line = self.line;
        for (at, step) in self.steps.into_iter().enumerate() {
            if open.contains(&at) { &mut line.open } else { &mut line.past }.push(step);
        }
        let (definition, conclusion) = (state.definition(), state.conclusion());
        let root = state.regions().get(&Instance::ROOT_REGION);
        InstanceLine {
            definition: LineDefinition {
                key: definition.key.to_string(),
                version: definition.version,
            },
            business_key: state.business_key().map(str::to_owned),
            initiator: state.initiator().map(str::to_owned),
            started_at: LineTime(state.started_at()),
            ended_at: state.outcome().map(|it| LineTime(it.at)),
            outcome: state.outcome().map(|it| LineOutcome {
                class: it.class.as_str().to_owned(),
                code: Some(it.code.clone()),
                by: conclusion.and_then(|it| it.operator.clone()),
                reason: conclusion.and_then(|it| it.reason.clone()),
            }),
            suspended: state.suspension().is_some(),
            variables: LineVariables(root.map(|it| it.variables.clone()).unwrap_or_default()),
            ..line
        }
    }

    /// Adds a timer or a subscription.
    fn wait(&mut self, open: &Activity) {
        let is_of_scope = open.state.host().is_some_and(|it| self.state.activity(it).is_none());
        let (node, step) = (
            self.node(open.element),
            if is_of_scope { self.within(open.branch) } else { self.id_at(open.branch) },
        );
        let (kind, name) = match &open.state {
            ActivityState::Timer(timer) => {
                let repeats_left = timer.repeats_left.filter(|it| *it > 0);
                return self.line.timers.push(LineTimer {
                    node,
                    step,
                    due: LineTime(timer.due),
                    repeats_left,
                });
            }
            ActivityState::Subscription(crate::Subscription {
                wait: Wait::Message { name, .. },
                ..
            }) => (LineEventKind::Message, name),
            ActivityState::Subscription(crate::Subscription {
                wait: Wait::Signal { name },
                ..
            }) => (LineEventKind::Signal, name),
            _ => return,
        };
        self.line.subscriptions.push(LineSubscription { node, step, kind, name: name.to_string() });
    }

    /// Completes the step of an activity that holds a token.
    fn hold(&mut self, id: LocalId, open: &Activity) {
        self.describe(open);
        let incident = self.state.incidents().values().find(|it| it.activity == Some(id)).cloned();
        let mut variables = self.state.branch(open.branch).locals.clone();
        variables.extend(
            open.state
                .region()
                .map(|it| self.state.region(it).variables.clone())
                .unwrap_or_default(),
        );
        let (mut job, mut stage, mut runs) = (None, None, None);
        match &open.state {
            ActivityState::Job(it) if it.handler.is_some() => {
                self.needs("the job of a listener, a resolver or an expression")
            }
            ActivityState::Job(it) => {
                let side = it.continues.map(|it| {
                    if it == NodeSide::Before { LineSide::Before } else { LineSide::After }
                });
                job = Some(LineJob { retries: Some(it.attempts_left), side });
            }
            ActivityState::Parked { .. } if incident.is_none() => {
                self.needs("a branch that waits for others")
            }
            ActivityState::Parked { stage: own } => {
                stage = Some(match own {
                    Stage::Entering => LineStage::Entering,
                    Stage::Working => LineStage::Working,
                    Stage::Finishing => LineStage::Finishing,
                    Stage::Leaving => LineStage::Leaving,
                });
            }
            ActivityState::Task(it)
                if it.items.keys().any(|it| self.state.account().has_objected(*it)) =>
            {
                self.needs("a refusal that a change has made void")
            }
            ActivityState::Loop(it) if it.paused.is_some() => {
                self.needs("runs that are about to begin")
            }
            ActivityState::Loop(it) => runs = it.plan.total,
            ActivityState::Compensation { .. } => self.needs("work that is being undone"),
            ActivityState::Task(it) if matches!(it.origin, TaskOrigin::Inserted { .. }) => {
                self.needs("a temporary step")
            }
            ActivityState::Task(it) if it.items.values().any(|it| it.duties.len() > 1) => {
                self.needs("a chain of helpers")
            }
            _ => {}
        }
        if !self.open.contains_key(&open.branch) {
            self.begin(open.branch, open.element, None, open.opened_at);
        }
        let Some(step) = self.step_at(open.branch) else { return };
        let code = |it: &crate::Incident| stage.map(|_| it.code.as_str().to_owned());
        step.incident =
            incident.map(|it| LineIncident { code: code(&it), stage, message: it.message });
        (step.variables, step.job, step.runs) = (LineVariables(variables), job, runs.or(step.runs));
    }

    /// Names what the instance holds that no step can say.
    fn name_the_rest(&mut self) {
        let state = self.state.clone();
        let runs = state.outcome().is_none();
        let is_delivered =
            |it: &Parcel| matches!(it, Parcel::Subscribe { .. } | Parcel::Unsubscribe { .. });
        let stops = |code| state.incidents().values().any(|it| it.code == code);
        let plans = state.branches().values().any(|it| {
            !it.at.is_over() && it.path.last().is_some_and(|it| it.straight_back.is_some())
        });
        let has_debts = self.model.as_ref().is_some_and(|model| {
            crate::owed(model, &crate::NoLibrary, &state)
                .iter()
                .any(|it| !matches!(it.kind, crate::DebtKind::Decision | crate::DebtKind::Refusal))
        });
        let rest = [
            (runs && !state.inserted().is_empty(), "a temporary step"),
            (runs && !state.kept().is_empty(), "branches that stayed over a return"),
            (plans, "a plan to go straight back"),
            (runs && state.acknowledge().is_some(), "a start that waits to be acknowledged"),
            (
                state.suspension().is_some_and(|it| it.timers_run),
                "a suspension in which timers run",
            ),
            (
                !state.parcels().values().all(is_delivered) || !state.dispatches().is_empty(),
                "calls and messages that are under way",
            ),
            (
                has_debts
                    || stops(IncidentCode::NotEarned)
                    || stops(IncidentCode::RuleBroken)
                    || stops(IncidentCode::NoWayBack),
                "an approval that is not earned",
            ),
        ];
        if !runs {
            self.line.needs_stored.retain(|_| !state.activities().is_empty());
        }
        rest.into_iter().filter(|it| it.0).for_each(|(_, what)| self.needs(what));
    }
}
