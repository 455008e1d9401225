//! One request, and how an act is played on it. Each act becomes the moves of a trial, and each move the
//! commands that the trial would send. So what the search finds, a trial shows.

use std::rc::Rc;

use bpmn::{ElementIndex, ElementKind, FieldAccess};
use expr::Value;

use super::acts::{Act, Desk};
use super::bits::Bits;
use super::people::Company;
use super::print::{Scene, is_reminder};
use super::stage::{Outlook, Stage, place, tasks};
use super::values::{Entry, root_of, value_of};
use crate::REJECT;
use crate::command::{Command, HearChild, StartInstance, TaskRef, Variables};
use crate::ctx::Ctx;
use crate::data::fields::types::is_empty;
use crate::data::form::fields_of;
use crate::event::{ChildNews, Event, Outcome, OutcomeClass, TaskEvent, TokenEvent, Wait};
use crate::instance::{ActivityState, Instance, Job};
use crate::key::{Key, LocalId, Millis, Partition};
use crate::operation::job::RESULT;
use crate::rejection::Rejection;
use crate::step::{self, Terms, step_with};
use crate::view::actions::demands;
use crate::view::ahead::moves::{REASON, claim_for, command_of, error_of, taking_back, waiting_at};
use crate::view::ahead::next::ends_of;
use crate::view::ahead::{MoveKind, TrialMove, TriedStart};

/// One request with one initiator and one sample of each dimension.
pub(super) struct World {
    pub(super) state: Instance,
    now: Millis,
    /// The option of each axis that it has now.
    pub(super) options: Vec<usize>,
    /// The axis whose values were changed, if they may not be those of a sample.
    pub(super) inexact: Option<usize>,
    pub(super) outlook: Rc<Outlook>,
    pub(super) company: Company,
}

/// Why an act has led to no world.
pub(super) enum Halt {
    Refused(Rejection),
    /// Nobody here has the look that the act names.
    Unlike,
}

impl From<Rejection> for Halt {
    fn from(refusal: Rejection) -> Self {
        Self::Refused(refusal)
    }
}

/// What has happened while acts were played, also if the last one was refused.
#[derive(Default)]
pub(super) struct Log {
    pub(super) entered: Bits,
    pub(super) moves: Vec<TrialMove>,
    pub(super) steps: u64,
}

/// An act that is being played.
struct Run<'a> {
    stage: &'a Stage<'a>,
    state: Instance,
    now: Millis,
    log: &'a mut Log,
}

/// The start of a request with these options.
pub(super) fn start_of(stage: &Stage<'_>, options: &[usize]) -> TriedStart {
    let (defaults, mut variables) = (&stage.ground.model.form().defaults, Variables::new());
    for (axis, dimension) in (1..).zip(&stage.values.dimensions) {
        let sample = &dimension.samples[options.get(axis).copied().unwrap_or(0)];
        for Entry { name, .. } in dimension.entries.iter().filter(|it| !it.is_later) {
            let value = value_of(&sample.values, name);
            if *value != Value::Null || defaults.contains_key(name.as_str()) {
                variables.insert(name.as_str().into(), stage.cast.named(value, options[0]));
            }
        }
    }
    TriedStart { initiator: Some(stage.cast.initiator(options[0]).to_owned()), variables }
}

impl World {
    pub(super) fn start(stage: &Stage<'_>, options: &[usize], log: &mut Log) -> Result<Self, Halt> {
        let (TriedStart { initiator, variables }, key) =
            (start_of(stage, options), Key::instance_of(Partition(0), 1));
        let mut run = Run { stage, state: Instance::unborn(key), now: stage.ground.now, log };
        run.send(&Command::Start(StartInstance {
            key,
            definition: stage.ground.definition.clone(),
            business_key: None,
            initiator,
            variables,
            at: None,
            parent: None,
            caller_path: None,
            root_caller: None,
            generation: 1,
        }))?;
        Ok(run.end(options.to_vec(), None))
    }

    /// Reads it with the functions of a step that only ask.
    pub(super) fn read<T>(&self, stage: &Stage<'_>, read: impl FnOnce(&Scene<'_>) -> T) -> T {
        read(&Scene {
            stage,
            world: self,
            ctx: &ctx_of(stage, &self.state, self.now, &Command::Cancel),
        })
    }

    /// The same request, seen with all that an earlier state had ahead.
    pub(super) fn with_outlook(&self, stage: &Stage<'_>, outlook: Rc<Outlook>) -> Self {
        let ctx = ctx_of(stage, &self.state, self.now, &Command::Cancel);
        let company = Company::of(stage, &ctx, &outlook, self.options[0]);
        Self { state: self.state.clone(), options: self.options.clone(), outlook, company, ..*self }
    }

    pub(super) fn after(&self, stage: &Stage<'_>, act: &Act, log: &mut Log) -> Result<Self, Halt> {
        let node = Some(stage.ground.elements()[place(act.element)].id.clone());
        let it = TrialMove {
            kind: act.kind,
            node,
            decision: act.word.clone(),
            position: act.position,
            ..TrialMove::default()
        };
        let mut run = Run { stage, state: self.state.clone(), now: self.now, log };
        let (mut options, mut inexact) = (self.options.clone(), self.inexact);
        match act.kind {
            MoveKind::Result | MoveKind::AllApprove => run.result(self, act.element, &it)?,
            MoveKind::Error => {
                let id = waiting_at(&self.state, act.element).ok_or(Halt::Unlike)?;
                run.make(&error_of(&self.state, id, &it), it)?;
            }
            MoveKind::Retract | MoveKind::Withdraw => {
                let taken = taking_back(stage.ground.model, &self.state, &it);
                let it = TrialMove {
                    user: Some(taken.operator.user.clone()),
                    opinion: taken.reason.clone(),
                    ..it
                };
                run.make(&Command::Govern(taken), it)?;
            }
            MoveKind::Approve
            | MoveKind::Reject
            | MoveKind::Return
            | MoveKind::Transfer
            | MoveKind::Delegate
            | MoveKind::GiveBack
            | MoveKind::AddApprover => {
                let (desk, mut it) =
                    self.read(stage, |here| cast(here, act, it)).ok_or(Halt::Unlike)?;
                if let Some((axis, sample)) = act.change {
                    let (changed, is_whole) = self.changed(stage, act.element, (axis, sample));
                    it.variables.extend(changed);
                    options[axis] = sample;
                    inexact = (!is_whole || stage.ground.model.gives_back()).then_some(axis);
                }
                run.work(&desk, it)?;
            }
        }
        Ok(run.end(options, inexact))
    }

    /// True for a variable that nobody has filled in since the start.
    pub(super) fn is_unset(&self, name: &str) -> bool {
        !self.state.has_changed_since_start(name)
    }

    /// True if the present sample leaves a variable empty.
    pub(super) fn was_empty(&self, stage: &Stage<'_>, axis: usize, name: &str) -> bool {
        is_empty(value_of(self.sample(stage, axis), name))
    }

    fn sample<'s>(&self, stage: &'s Stage<'_>, axis: usize) -> &'s Variables {
        &stage.dimension(axis).samples[self.options.get(axis).copied().unwrap_or(0)].values
    }

    /// The variables that wait for a later step, each with its axis.
    pub(super) fn unset<'s>(
        &'s self,
        stage: &'s Stage<'_>,
    ) -> impl Iterator<Item = (usize, &'s Entry)> {
        entries(stage).filter(|it| it.1.is_later && self.is_unset(&it.1.name))
    }

    /// What the holder of a task may write of another sample, and whether that is all of it.
    pub(super) fn changed(
        &self,
        stage: &Stage<'_>,
        element: ElementIndex,
        (axis, sample): (usize, usize),
    ) -> (Variables, bool) {
        let (dimension, rights) = (stage.dimension(axis), fields_of(stage.ground.model, element));
        let (old, new) = (self.sample(stage, axis), &dimension.samples[sample]);
        let new = if sample == self.options[axis] {
            new.twin.as_ref().unwrap_or(old)
        } else {
            &new.values
        };
        let (mut changed, mut is_whole) = (Variables::new(), true);
        for Entry { name, is_later, .. } in &dimension.entries {
            if value_of(old, name) == value_of(new, name) || (*is_later && self.is_unset(name)) {
                continue;
            }
            let is_cell = |it: &(&String, &FieldAccess)| root_of(it.0) == name && it.1.may_write();
            if rights.access(name).may_write() || rights.named.iter().any(|it| is_cell(&it)) {
                changed.insert(
                    name.as_str().into(),
                    stage.cast.named(value_of(new, name), self.options[0]),
                );
            }
            is_whole &= rights.access(name).may_write();
        }
        (changed, is_whole)
    }

    /// What an approval at a task has to enter, and with `fills` all else that waits for a later step.
    fn entered(&self, stage: &Stage<'_>, element: ElementIndex, fills: bool) -> Variables {
        let (model, mut all) = (stage.ground.model, Variables::new());
        let (rights, form) = (fields_of(model, element), model.node_form(element));
        let named = rights.named.iter().filter(|it| *it.1 == FieldAccess::Required).map(|it| it.0);
        let required = Vec::from_iter(
            named.chain(form.iter().filter(|it| it.field.required).map(|it| &it.field.name)),
        );
        for (axis, entry) in entries(stage) {
            let name = entry.name.as_str();
            let is_missing =
                self.state.variable_in(Instance::ROOT_REGION, name).is_none_or(is_empty);
            let is_needed = is_missing && required.iter().any(|it| root_of(it) == name);
            let is_offered = fills
                && entry.is_later
                && entry.steers
                && self.is_unset(name)
                && rights.access(name).may_write();
            let others =
                stage.dimension(axis).samples.iter().filter(|_| is_needed).map(|it| &it.values);
            let mut values =
                [self.sample(stage, axis)].into_iter().chain(others).map(|it| value_of(it, name));
            if let Some(value) = values.find(|it| !is_empty(it)).filter(|_| is_needed || is_offered)
            {
                all.insert(name.into(), stage.cast.named(value, self.options[0]));
            }
        }
        all
    }

    /// What a worker, a message or a called process brings: its result, and what no task is asked for.
    fn brought(&self, stage: &Stage<'_>, element: ElementIndex, job: Option<&Job>) -> Variables {
        let (model, mut all) = (stage.ground.model, Variables::new());
        let result_of = |element| model.job_of(element, None).and_then(|it| it.result.as_deref());
        let own = result_of(element).filter(|_| job.is_some_and(|it| it.handler.is_none()));
        for (axis, entry) in self.unset(stage).filter(|it| it.1.is_read && !it.1.is_made) {
            let name = entry.name.as_str();
            let is_asked = tasks(stage.ground.elements())
                .any(|it| it.1.fields().named.get(name).is_some_and(|it| it.may_write()));
            let is_of_job = (0u32..)
                .zip(stage.ground.elements())
                .any(|it| result_of(ElementIndex(it.0)) == Some(name));
            let value = stage.cast.named(value_of(self.sample(stage, axis), name), self.options[0]);
            if own == Some(name) {
                all.insert(RESULT.into(), value);
            } else if !is_asked && !is_of_job && !model.is_in_node_form(name) {
                all.insert(name.into(), value);
            }
        }
        if let ElementKind::CallActivity(call) = &stage.ground.elements()[place(element)].kind {
            let read = model
                .read_by_mappings(&call.outputs)
                .chain(model.read_by_mappings(&call.own.outputs));
            let held = |name: &std::sync::Arc<str>| {
                Some((name.clone(), self.state.variable_in(Instance::ROOT_REGION, name)?.clone()))
            };
            all.extend(read.filter_map(held));
        }
        all
    }
}

fn entries<'s>(stage: &'s Stage<'_>) -> impl Iterator<Item = (usize, &'s Entry)> {
    (1..)
        .zip(&stage.values.dimensions)
        .flat_map(|(axis, it)| it.entries.iter().map(move |it| (axis, it)))
}

fn ctx_of<'a>(stage: &'a Stage<'_>, state: &Instance, now: Millis, command: &Command) -> Ctx<'a> {
    let ground = &stage.ground;
    Ctx::new(ground.model, ground.library, state, now, ground.limits, command)
}

/// Gives an act its people, and its move all that the task demands.
fn cast(here: &Scene<'_>, act: &Act, mut it: TrialMove) -> Option<(Desk, TrialMove)> {
    let Scene { stage, world, .. } = *here;
    let desk = here.desks(act.element).into_iter().find(|it| Some(it.key) == act.desk)?;
    it.user = Some(desk.operator.user.clone());
    if let Some(look) = act.other {
        it.to = Some(here.others(&desk, act.kind).into_iter().find(|it| it.1 == look)?.0);
    }
    if let Some((to, way)) = &act.back {
        (it.to, it.resubmit, it.opinion) = (Some(to.clone()), Some(*way), Some(REASON.to_owned()));
    }
    if matches!(act.kind, MoveKind::Approve | MoveKind::Reject) {
        let (opinion_for, signature_for) = demands(stage.ground.model, &world.state, desk.task)?;
        let is_plain = act.kind == MoveKind::Approve && act.word.is_none();
        let is_wanted = |words: &[String]| words.iter().any(|it| !is_plain || it != REJECT);
        it.opinion = is_wanted(opinion_for).then(|| REASON.to_owned());
        it.is_signed = is_wanted(&signature_for);
    }
    if act.kind == MoveKind::Approve {
        it.variables = world.entered(stage, act.element, act.fills);
    }
    Some((desk, it))
}

impl Run<'_> {
    fn send(&mut self, command: &Command) -> Result<(), Rejection> {
        let (ground, terms) =
            (&self.stage.ground, Terms { calls_nobody: true, ..Terms::default() });
        self.log.steps += 1;
        let step = step_with(
            ground.model,
            ground.library,
            &self.state,
            command,
            self.now,
            ground.limits,
            &terms,
        )?;
        for event in &step.events {
            let element = match event {
                Event::Token(TokenEvent::Entered(it)) => it.element,
                Event::Token(TokenEvent::FlowTaken(it)) => {
                    ground.model.definition().flow(it.flow).target
                }
                Event::Task(TaskEvent::Opened(it)) => it.element,
                _ => continue,
            };
            self.log.entered.insert(place(element));
        }
        self.state = step.after;
        Ok(())
    }

    fn make(&mut self, command: &Command, it: TrialMove) -> Result<(), Rejection> {
        self.log.moves.push(it);
        self.send(command)
    }

    fn work(&mut self, desk: &Desk, it: TrialMove) -> Result<(), Rejection> {
        if let Some(claim) = claim_for(&self.state, desk.item, &it, &desk.operator) {
            self.send(&claim)?;
        }
        let (task, operator) = (TaskRef::Task(desk.item), desk.operator.clone());
        let command =
            command_of(&it, task, operator, it.variables.clone(), self.state.version(), false);
        // A step that calls nobody examines no fields.
        if !it.variables.is_empty() {
            step::carry_out(
                &mut ctx_of(self.stage, &self.state, self.now, &command),
                &self.state,
                &command,
            )?;
        }
        self.make(&command, it)
    }

    /// Brings what a node waits for. The reminders before a deadline come with it.
    fn result(&mut self, world: &World, element: ElementIndex, it: &TrialMove) -> Result<(), Halt> {
        loop {
            let id = waiting_at(&self.state, element).ok_or(Halt::Unlike)?;
            let (open, mut it) = (self.state.activities()[&id].clone(), it.clone());
            if let ActivityState::Timer(timer) = &open.state {
                self.now = self.now.max(timer.due);
                self.make(&Command::FireTimer { timer: id, due: timer.due }, it)?;
                if is_reminder(self.stage, &open) {
                    continue;
                }
                return Ok(());
            }
            it.variables = world.brought(self.stage, element, self.state.job(id));
            let command = self.answer(id, &open.state, &it).ok_or(Halt::Unlike)?;
            return Ok(self.make(&command, it)?);
        }
    }

    fn answer(&self, id: LocalId, waiting: &ActivityState, it: &TrialMove) -> Option<Command> {
        let variables = it.variables.clone();
        match waiting {
            ActivityState::Job(_) => {
                Some(Command::CompleteJob { job: id, attempt: None, variables })
            }
            ActivityState::Subscription(waits) => match &waits.wait {
                Wait::Message { name, .. } => Some(Command::CatchMessage {
                    subscription: id,
                    name: name.to_string(),
                    variables,
                }),
                Wait::Signal { name } => {
                    Some(Command::CatchSignal { name: name.to_string(), variables })
                }
                Wait::Condition { .. } => None,
            },
            ActivityState::Call(call) => {
                let mut ends = ends_of(self.stage.ground.library, call).into_iter();
                let end = ends.find(|end| Some(&end.0) == it.decision.as_ref());
                let (code, class) = end.unwrap_or((String::new(), OutcomeClass::Completed));
                let outcome = Outcome { class, code, end_node: None, at: self.now };
                let news = ChildNews::Finished { outcome, variables };
                Some(Command::ChildNews(HearChild {
                    call: id,
                    child: call.child,
                    news,
                    decided: false,
                }))
            }
            _ => None,
        }
    }

    /// Goes past continuations and the pauses of loops, as the engine does by itself.
    fn settle(&mut self) {
        for _ in 0..self.stage.ground.limits.ahead_commands_max {
            let own = self.state.activities().iter().find_map(|(id, it)| match &it.state {
                ActivityState::Job(Job {
                    continues: Some(_),
                    retry_at: Some(due),
                    attempts_left: 1..,
                    ..
                }) => Some((*due, Command::ReleaseJob { job: *id, due: *due })),
                ActivityState::Loop(runs) => {
                    runs.paused.map(|due| (due, Command::ContinueLoop { activity: *id, due }))
                }
                _ => None,
            });
            let Some((due, command)) = own else { return };
            self.now = self.now.max(due);
            if self.send(&command).is_err() {
                return;
            }
        }
    }

    fn end(mut self, options: Vec<usize>, inexact: Option<usize>) -> World {
        self.settle();
        let Self { stage, state, now, .. } = self;
        let outlook = stage.outlook(&state);
        let company =
            Company::of(stage, &ctx_of(stage, &state, now, &Command::Cancel), &outlook, options[0]);
        World { state, now, options, inexact, outlook, company }
    }
}
