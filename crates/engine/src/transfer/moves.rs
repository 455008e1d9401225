//! The moves of tokens in the past. They are those of the walk, but a node takes its recorded stay, and
//! nothing is computed, asked or sent.

use bpmn::{ElementIndex, ElementKind, FlowIndex, Throw};

use super::family::{Caller, Hold, Replay, SLACK_MS};
use super::past::is_on_the_way;
use super::{
    ImportNote, LineSide, LineStage, PAST_ACCEPTED, PAST_DIFFERS, PRESENT_DIFFERS, StepEnd,
};
use crate::account::words::EVERY;
use crate::ctx::{Ctx, Move};
use crate::element::job::{self, JobFor};
use crate::element::{self, boundary_event, compensation, io_mapping, repetition, sub_process};
use crate::flow::{check_joins, join, merge};
use crate::{
    CallOpened, ChildStarted, ChildWorked, GateOpened, IncidentCode, LocalId, LocalsSet, NodeSide,
    OutcomeClass, Parent, Place, Stage, VariablesSet, approval, back, people, walk,
};

impl Replay<'_> {
    /// Does all moves on the list, and fires the joins that are ready.
    pub(super) fn walk(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        let mut moves = 0;
        loop {
            while let Some(next) = ctx.next_move() {
                self.count_move(ctx)?;
                moves += usize::from(matches!(next, Move::Take { .. }));
                if moves > ctx.limits.step_moves_max + self.past.stays.len() {
                    return Err(self.note(
                        PAST_DIFFERS,
                        None,
                        "its tokens go round without a step",
                    ));
                }
                // A conditional event happens only where a step says so.
                ctx.changes = Default::default();
                self.carry_out(ctx, next)?;
            }
            if ctx.state().outcome().is_some() || !check_joins::fire_any(ctx) {
                return Ok(());
            }
        }
    }

    fn carry_out(&mut self, ctx: &mut Ctx<'_>, next: Move) -> Result<(), ImportNote> {
        let goes_on = match next {
            Move::Take { branch, flow } => {
                self.come(ctx, branch, ctx.model.definition().flow(flow).target, Some(flow))
            }
            Move::Enter { branch, element } => self.come(ctx, branch, element, None),
            Move::Prepare { branch, element } | Move::Begin { branch, element } => {
                return self.prepare(ctx, branch, element);
            }
            Move::Work { branch, element } => return self.work(ctx, branch, element),
            Move::Leave { branch, element }
            | Move::Finish { branch, element }
            | Move::EndRun { branch, element, .. } => {
                return self.leave(ctx, branch, element);
            }
            Move::Route { branch, element } | Move::Depart { branch, element } => {
                return self.route(ctx, branch, element);
            }
        };
        if goes_on {
            walk::carry_out(ctx, next)
                .map_err(|it| self.note(PAST_DIFFERS, None, it.to_string()))?;
        }
        Ok(())
    }

    /// A branch comes to a node, and takes its stay there. False if there is none, and one is needed.
    fn come(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        flow: Option<FlowIndex>,
    ) -> bool {
        self.holds.remove(&branch);
        let source = ctx.element(element);
        if flow.is_some() && merge::is_closed(ctx, branch, element) {
            return true;
        }
        let found = match repetition::is_run(ctx.state(), branch, element) {
            true => self.stay_of_run(ctx.state(), branch),
            false => self.stay_at(ctx, branch, element, flow),
        };
        let Some(stay) = found else {
            let is_root_end =
                source.parent.is_none() && matches!(source.kind, ElementKind::EndEvent(_));
            let is_thrown = flow.is_none() && !matches!(source.kind, ElementKind::UserTask(_));
            let passes =
                (self.needs_no_step(source) || is_thrown) && !(is_root_end && self.was_ended());
            if passes {
                self.stay_of.remove(&branch);
            } else {
                self.holds.insert(branch, Hold::Lost(element));
            }
            return passes;
        };
        self.past.take(stay);
        self.stay_of.insert(branch, stay);
        let decides = matches!(
            source.kind,
            ElementKind::UserTask(_)
                | ElementKind::CallActivity(_)
                | ElementKind::SubProcess { .. }
        );
        if decides && flow.is_some() && ctx.state().visits(element) > 0 {
            super::present::accept_earlier_round(ctx, branch, element);
        }
        if join::is_join(source) {
            self.arrivals.insert(element, stay);
        } else {
            ctx.now = self.past.stays[stay].began;
            ctx.clock = ctx.now;
        }
        true
    }

    /// True for a node that a token may have passed without a step.
    pub(super) fn needs_no_step(&self, source: &bpmn::Element) -> bool {
        let waits_for_nobody = match &source.kind {
            ElementKind::SubProcess { .. } => true,
            ElementKind::CatchEvent(catch) => {
                matches!(catch.triggers[..], [bpmn::Trigger::Link { .. }])
            }
            ElementKind::ThrowEvent(_) | ElementKind::PassThrough { .. } => self.past.is_sparse,
            _ => false,
        };
        is_on_the_way(source) || waits_for_nobody || source.extras().repeat.is_some()
    }

    /// The stay of a node for a branch: the oldest, unless others began as early.
    fn stay_at(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        flow: Option<FlowIndex>,
    ) -> Option<usize> {
        let within = self.around(ctx.state(), branch);
        let stays = &self.past.stays;
        let fits = |it: &usize| flow.zip(stays[*it].came_by).is_none_or(|(a, b)| a == b);
        let free = || self.past.free(element, &within).filter(fits);
        let first = free().next()?;
        let other = if stays[first].scope.is_none() && ctx.element(element).parent.is_some() {
            // In the runs of a sub-process, a step that names this run may be the right one.
            free().find(|it| stays[*it].scope.is_some())
        } else {
            let until = stays[first].ended.0.min(stays[first].began.0.saturating_add(SLACK_MS));
            free()
                .nth(1)
                .filter(|it| stays[*it].began.0 < until && !is_on_the_way(ctx.element(element)))
        };
        let mut options: Vec<Option<usize>> = [first].into_iter().chain(other).map(Some).collect();
        // A repeated activity leaves no step if it has no runs.
        if ctx.element(element).extras().repeat.is_some()
            && stays[first].step.is_none()
            && flow.is_some()
        {
            options.push(None);
        }
        let option = self.choose(options.len());
        options[option]
    }

    fn prepare(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        let source = ctx.element(element);
        if join::is_join(source) {
            match self.arrivals.get(&element) {
                Some(stay) => self.stay_of.insert(branch, *stay),
                None => self.stay_of.remove(&branch),
            };
        }
        let stay = self.stay_of.get(&branch).map(|it| &self.past.stays[*it]);
        let step = stay.and_then(|it| it.step);
        let open = step.filter(|_| stay.is_some_and(|it| it.end.is_none() && it.runs.is_empty()));
        let is_whole =
            source.extras().repeat.is_some() && !repetition::is_run(ctx.state(), branch, element);
        if self.halts(ctx, branch, element, LineStage::Entering)? {
            return Ok(());
        }
        if let Some(open) = open.filter(|it| it.job.is_some()) {
            let has_job = !is_whole && ctx.model.job_of(element, None).is_some();
            let side = open.job.as_ref().and_then(|it| it.side);
            let has_opened = open.task.is_some() || self.has_opened(open);
            if has_job && side.is_some() {
                // Its listeners are still to come.
                self.keep_own(ctx, branch, element);
                element::begin(ctx, branch, element);
                return Ok(());
            }
            if !has_job && (side.is_some() || !has_opened) {
                self.keep_own(ctx, branch, element);
                return self.continue_at(ctx, branch, element, NodeSide::Before);
            }
        }
        if is_whole {
            return self.open_runs(ctx, branch, element);
        }
        if let (Err(why), Some(open)) = (io_mapping::take_in(ctx, branch, element), open)
            && open.variables.0.is_empty()
        {
            let reason = format!("the step has no variables, and its input mappings fail: {why}");
            return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
        }
        self.keep_own(ctx, branch, element);
        ctx.push(Move::Work { branch, element });
        Ok(())
    }

    /// True if something of the line belongs to an open step, so that its token is not before the node.
    fn has_opened(&self, step: &super::LineStep) -> bool {
        let line = self.line;
        line.timers.iter().any(|it| it.node == step.node)
            || line.called.iter().any(|it| it.step.as_ref() == Some(&step.id))
    }

    /// Gives a branch the variables of its step.
    pub(super) fn keep_own(&self, ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
        let step = self.stay_of.get(&branch).and_then(|it| self.past.stays[*it].step);
        let mut variables = step.map(|it| it.variables.0.clone()).unwrap_or_default();
        let repeats = ctx.element(element).extras().repeat.is_some();
        // The account must see that a task has a value of its own for what is guarded, so that comes later.
        let is_guarded = |name: &str| {
            step.is_some_and(|it| it.task.is_some())
                && ctx.model.guarded().iter().any(|it| it == name || it == EVERY)
        };
        variables.retain(|name, value| {
            let is_counter = name.starts_with("nrOf") && name.ends_with("Instances")
                || &**name == repetition::LOOP_COUNTER;
            let is_early = is_guarded(name) && ctx.state().branch(branch).at == Place::Moving;
            let is_there = ctx.state().branch(branch).locals.get(name) == Some(value);
            !(is_early || is_there || (repeats && is_counter))
        });
        if !variables.is_empty() {
            ctx.emit(LocalsSet { branch, variables });
        }
    }

    fn continue_at(
        &self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        side: NodeSide,
    ) -> Result<(), ImportNote> {
        let opened = job::open(ctx, branch, element, JobFor::Continuation(side));
        opened.map(drop).map_err(|why| self.note(PRESENT_DIFFERS, Some(element), why))
    }

    /// Stops a branch if its open step waits at this stage. True if it did.
    pub(super) fn halts(
        &self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        here: LineStage,
    ) -> Result<bool, ImportNote> {
        let stay = self.stay_of.get(&branch).map(|it| &self.past.stays[*it]);
        let Some(step) = stay.filter(|it| it.is_open).and_then(|it| it.step) else {
            return Ok(false);
        };
        if here == LineStage::Leaving
            && step.job.as_ref().is_some_and(|it| it.side == Some(LineSide::After))
        {
            return self.continue_at(ctx, branch, element, NodeSide::After).map(|()| true);
        }
        let Some(incident) = step.incident.as_ref().filter(|it| it.stage == Some(here)) else {
            return Ok(false);
        };
        let stage = match here {
            LineStage::Entering => Stage::Entering,
            LineStage::Working => Stage::Working,
            LineStage::Finishing => Stage::Finishing,
            LineStage::Leaving => Stage::Leaving,
        };
        let codes = [
            IncidentCode::NoRouteMatched,
            IncidentCode::TooMuchWork,
            IncidentCode::TimerInvalid,
            IncidentCode::LimitExceeded,
            IncidentCode::ErrorNotCaught,
            IncidentCode::CallFailed,
            IncidentCode::DecisionFailed,
            IncidentCode::NoParticipant,
            IncidentCode::TargetDataMissing,
        ];
        let code = codes.into_iter().find(|it| Some(it.as_str()) == incident.code.as_deref());
        if here == LineStage::Entering {
            self.keep_own(ctx, branch, element);
        }
        let message = super::present::shortened(&incident.message, ctx.limits.text_bytes_max);
        ctx.stop(branch, element, stage, code.unwrap_or(IncidentCode::ExpressionFailed), message);
        Ok(true)
    }

    fn work(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        if self.halts(ctx, branch, element, LineStage::Working)? {
            return Ok(());
        }
        let stay = self.stay_of.get(&branch).copied();
        let end = stay.map_or(Some(StepEnd::Completed), |it| self.past.stays[it].end);
        let source = ctx.element(element);
        match &source.kind {
            ElementKind::UserTask(_) => return self.open_task(ctx, branch, element),
            // A return to the initiator opens the start as a task.
            ElementKind::StartEvent(_)
                if stay.is_some_and(|it| self.past.stays[it].task().is_some()) =>
            {
                return self.open_task(ctx, branch, element);
            }
            ElementKind::CallActivity(_) => self.call(ctx, branch, element)?,
            ElementKind::SubProcess { start, kind } => {
                sub_process::work(ctx, branch, element, *start, kind);
                self.fill_scope(ctx, branch);
                return Ok(());
            }
            ElementKind::EventBasedGateway { .. } => {
                element::event_based_gateway::work(ctx, branch, element);
                if let Place::Activity(gate) = ctx.state().branch(branch).at {
                    self.holds.insert(branch, Hold::Gate(gate));
                }
                return Ok(());
            }
            ElementKind::CatchEvent(catch) => {
                element::catch_event::work(ctx, branch, element, catch)
            }
            ElementKind::ReceiveTask { message, .. } => {
                element::receive_task::work(ctx, branch, element, message)
            }
            ElementKind::ThrowEvent(_) | ElementKind::EndEvent(_) if end.is_some() => {
                self.holds.insert(branch, Hold::Throw);
            }
            _ => self.serve(ctx, branch, element, end)?,
        }
        if let Place::Activity(id) = ctx.state().branch(branch).at {
            self.holds.insert(branch, Hold::Activity(id, Vec::new()));
        }
        Ok(())
    }

    /// The work of a node that needs no person: a job, or what the old engine has computed.
    fn serve(
        &self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
        end: Option<StepEnd>,
    ) -> Result<(), ImportNote> {
        let source = ctx.element(element);
        if let Some(task) = ctx.model.job_of(element, None) {
            match job::open(ctx, branch, element, JobFor::Node(task)) {
                Ok(job) => boundary_event::arm_all(ctx, job, branch, element),
                Err(why) if end.is_none() => {
                    return Err(self.note(PRESENT_DIFFERS, Some(element), why));
                }
                Err(_) => wait(ctx, branch, element),
            }
            return Ok(());
        }
        let step = self.stay_of.get(&branch).and_then(|it| self.past.stays[*it].step);
        let computes =
            matches!(source.kind, ElementKind::ServiceTask(_) | ElementKind::BusinessRuleTask(_));
        match end {
            None if step.is_some_and(|it| it.incident.is_some()) => {
                return self.continue_at(ctx, branch, element, NodeSide::Before);
            }
            None => {
                let reason = "its step is open, but no token can wait here without a `job`";
                return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
            }
            Some(end) if computes && (end != StepEnd::Completed || !source.boundary.is_empty()) => {
                wait(ctx, branch, element)
            }
            Some(_) => ctx.push(Move::Leave { branch, element }),
        }
        Ok(())
    }

    /// The data objects of a sub-process hide the variables of its branch, so they get their values too.
    fn fill_scope(&self, ctx: &mut Ctx<'_>, branch: LocalId) {
        let Some(region) = ctx.state().branch(branch).path.last().and_then(|it| it.region) else {
            return;
        };
        let step = self.stay_of.get(&branch).and_then(|it| self.past.stays[*it].step);
        let mut variables = step.map(|it| it.variables.0.clone()).unwrap_or_default();
        variables.retain(|name, _| ctx.state().region(region).variables.contains_key(name));
        if !variables.is_empty() {
            ctx.emit(VariablesSet { region, variables });
        }
    }

    /// Opens a call, and replays the instance that it has called.
    fn call(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        let stay = self.stay_of.get(&branch).map(|it| &self.past.stays[*it]);
        let (id, is_open) =
            (stay.and_then(|it| it.step).map(|it| &it.id), stay.is_some_and(|it| it.end.is_none()));
        let is_done = stay.is_some_and(|it| it.end == Some(StepEnd::Completed));
        let called = self.line.called.iter().find(|it| id.is_some() && it.step.as_ref() == id);
        if is_open != called.is_some_and(|it| it.ended_at.is_none()) {
            let reason = if is_open {
                "the call is open, but no running instance in `called` names its step"
            } else {
                "the call is over, but its instance runs"
            };
            return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
        }
        let Some(called) = called else {
            if is_done {
                let reason = "no instance in `called` names its step; that holds nothing up here";
                self.notice(PAST_ACCEPTED, element, reason);
            }
            wait(ctx, branch, element);
            return Ok(());
        };
        let depth = ctx.state().parent().map_or(1, |it| it.depth + 1);
        if depth > ctx.limits.call_depth_max {
            let reason =
                format!("more than {} calls stand above each other", ctx.limits.call_depth_max);
            return Err(self.note(super::INSTANCE_TOO_LARGE, Some(element), reason));
        }
        let (activity, (definition, _)) = (ctx.next_id(), self.family.definition_of(called)?);
        ctx.emit(CallOpened { activity, branch, element, definition, at: ctx.now });
        let parent = Parent { instance: ctx.state().key(), call: activity, depth };
        let caller =
            Caller { parent, path: back::caller_path(ctx, branch, element), state: ctx.state() };
        let mut made = self.family.replay(called, Some(&caller))?;
        if let Some(child) = made.members.last() {
            ctx.emit(ChildStarted { activity, child: child.instance.key() });
        }
        let class = made.members.last().and_then(|it| it.instance.outcome()).map(|it| it.class);
        if let Some(class) = class.filter(|it| is_done && *it != OutcomeClass::Completed) {
            let reason =
                format!("its instance has ended as {}; that holds nothing up here", class.as_str());
            self.notice(PAST_ACCEPTED, element, reason);
        }
        let has_ended = self.line.ended_at.is_some() && self.line.step.is_none();
        if !is_open && (has_ended || !is_done || class != Some(OutcomeClass::Completed)) {
            made.notices.clear();
        }
        let has_worked = |it: &super::ImportedMember| it.instance.last_transition().is_some();
        if is_open && made.members.iter().any(has_worked) {
            ctx.emit(ChildWorked { activity });
        }
        self.made.members.extend(made.members);
        self.made.notices.extend(made.notices);
        boundary_event::arm_all(ctx, activity, branch, element);
        Ok(())
    }

    /// The work of a node is done. It writes what its step has recorded.
    fn leave(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        if let ElementKind::UserTask(_) = ctx.element(element).kind {
            let done = ctx.state().branch(branch).path.last().and_then(|it| it.done.as_deref());
            if done.is_some_and(|it| it.decision.is_some()) {
                approval::verdict::set(ctx, branch, element);
                let bound = approval::verdict::variable(ctx.element(element), crate::APPROVE);
                let value = bound.and_then(|(name, _)| {
                    Some((name.clone(), ctx.state().variable(branch, &name)?.clone()))
                });
                self.known.extend(value);
            }
        }
        if let Some(stay) = self.stay_of.get(&branch).copied() {
            self.write(ctx, branch, stay);
        }
        if let ElementKind::UserTask(_) = ctx.element(element).kind {
            people::keep_guarded(ctx, branch);
        }
        if self.halts(ctx, branch, element, LineStage::Finishing)? {
            return Ok(());
        }
        if repetition::is_run(ctx.state(), branch, element) {
            self.end_run(ctx, branch, element);
            return Ok(());
        }
        compensation::remember(ctx, branch, element);
        ctx.clear_locals(branch);
        ctx.push(Move::Route { branch, element });
        Ok(())
    }

    /// Sets the variables that a stay has written.
    pub(super) fn write(&mut self, ctx: &mut Ctx<'_>, branch: LocalId, stay: usize) {
        let Some(step) = self.past.stays[stay].step else { return };
        self.known.extend(step.set.0.clone());
        // The instance has begun with those of its start.
        if ctx.state().flows_taken() > 0 {
            ctx.set_variables_around(branch, &step.set.0);
        }
    }
}

/// Lets a token wait at a node whose work leaves nothing open here.
fn wait(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let activity = ctx.next_id();
    ctx.emit(GateOpened { activity, branch, element, at: ctx.now });
    boundary_event::arm_all(ctx, activity, branch, element);
}

/// What an event throws within its instance. Messages, signals and jobs are left out, because what they
/// led to has steps of its own.
pub(super) fn inner_throws(kind: &ElementKind) -> Vec<Throw> {
    let throws = match kind {
        ElementKind::ThrowEvent(throws) => throws,
        ElementKind::EndEvent(end) => &end.throws,
        _ => return Vec::new(),
    };
    let goes_out =
        |it: &&Throw| matches!(it, Throw::Message { .. } | Throw::Job(_) | Throw::Signal { .. });
    throws.iter().filter(|it| !goes_out(it)).cloned().collect()
}
