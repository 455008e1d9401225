//! Keeps the records of effects: reads them from the facts about jobs, calls and compensation, and applies
//! the facts about those that are dropped.

use std::collections::BTreeSet;
use std::sync::Arc;

use expr::Value;

use crate::command::Variables;
use crate::event::{
    ActivityCompensable, ActivityEvent, AnswerAwaited, BackEvent, CallEvent, DispatchEvent,
    DispatchKind, DispatchState, EffectEvent, EffectRecalled, Event, Fate, IncidentEvent, JobEvent,
    Progress, ThrowEvent, TokenEvent, UndoingQueued, VariableEvent,
};
use crate::instance::effects::{EffectData, UNDOES, Undoing};
use crate::instance::{
    ActivityState, Compensable, Doer, EffectRecord, EffectState, Holder, Instance, JobKey, Place,
    VisitId,
};
use crate::key::LocalId;

impl Instance {
    pub(super) fn apply_effect(&mut self, event: &EffectEvent) {
        match event {
            EffectEvent::Dropped(it) => self.drop_effect((it.element, it.visit), it.fate),
            EffectEvent::AnswerAwaited(it) => self.await_answer(it),
            EffectEvent::UndoingQueued(it) => self.queue_undoing(it),
            EffectEvent::Recalled(it) => self.recall(it),
            EffectEvent::KeyKept(it) => {
                if let Doer::Job(_, key) = &mut self.record_mut((it.element, it.visit)).work {
                    *key = JobKey::Sent(it.key);
                }
            }
        }
    }

    fn drop_effect(&mut self, visit: VisitId, fate: Fate) {
        let record = self.record_mut(visit);
        let was_due = record.fate.replace(fate) == Some(Fate::Undone);
        match (fate, &record.state) {
            (Fate::Stays, EffectState::Lost(_)) => {
                record.state = EffectState::Lost(None);
                self.forget_data(visit);
            }
            (Fate::Stays, EffectState::Undone) => record.state = EffectState::HalfUndone,
            (Fate::Stays, EffectState::Done) if !record.is_compensable => self.forget_data(visit),
            (Fate::Stays, EffectState::Done) if was_due => self.take_from_scopes(visit),
            _ => {}
        }
    }

    fn await_answer(&mut self, it: &AnswerAwaited) {
        let visit = (it.element, it.visit);
        let record = self.record_mut(visit);
        let EffectState::Lost(Some(job)) =
            std::mem::replace(&mut record.state, EffectState::Awaited)
        else {
            unreachable!("job {} was not cancelled", it.job)
        };
        let own = record.data.as_ref().map(|data| data.own.clone()).unwrap_or_default();
        if let Some(undone) = record.undoes.filter(|it| self.effects.get(*it).is_some()) {
            self.record_mut(undone).state = EffectState::Undone;
        }
        self.region_mut(Self::ROOT_REGION).open = true;
        self.open_branch(Self::ROOT_REGION, it.branch);
        self.branch_mut(it.branch).locals = own;
        self.occupy(it.branch, it.job, it.element);
        let mut job = Arc::unwrap_or_clone(job);
        job.branch = it.branch;
        self.activities.insert(it.job, Arc::new(job));
        self.effects.awaited.insert(it.job, visit);
    }

    fn queue_undoing(&mut self, it: &UndoingQueued) {
        let (element, visit) = (it.element, it.visit);
        self.take_from_scopes((element, visit));
        self.note_answer((element, visit), &it.answer);
        let record = self.record_mut((element, visit));
        record.is_compensable = true;
        let inner = record.inner;
        let process = self.region_mut(Self::ROOT_REGION);
        process.open = true;
        process.compensable.push(Compensable { element, visit, inner, is_due: true });
    }

    /// No scope remembers the completion of a visit any more.
    pub(super) fn take_from_scopes(&mut self, visit: VisitId) {
        let is_it = |done: &Compensable| (done.element, done.visit) == visit;
        let holding = self.regions.iter().filter(|(_, it)| it.compensable.iter().any(is_it));
        for region in holding.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.region_mut(region).compensable.retain(|done| !is_it(done));
        }
    }

    /// These values are no change of the variables, so they outdate nothing.
    fn recall(&mut self, it: &EffectRecalled) {
        let visit = self.effects.undoing[&it.activity].of;
        let record = self.effects.records[&visit].clone();
        let data = record.data.as_ref().expect("only work with data is recalled");
        let region = self.region(self.branch(record.branch).region);
        let is_run = region.activity.is_some() && region.element == Some(visit.0);
        let mut inner = data.around.clone();
        inner.extend(data.own.clone().into_iter().filter(|_| is_run));

        let mut of_process = self.process_seen_by(&record);
        of_process.extend(data.answer.clone());
        let is_hidden = |name: &str| {
            inner.contains_key(name) || self.branch(it.branch).locals.contains_key(name)
        };
        of_process.retain(|name, _| !is_hidden(name));
        let mut told = Variables::from([
            ("node".into(), Value::from(it.node.as_str())),
            ("visit".into(), Value::from(i64::from(visit.1))),
            ("key".into(), it.key.map_or(Value::Null, |key| Value::from(key.to_string().as_str()))),
        ]);
        if it.in_full {
            let request = self.request_of(visit).unwrap_or_default();
            told.insert("request".into(), Value::Context(request.into()));
            told.insert("answer".into(), Value::Context(data.answer.clone().into()));
        }
        // What belongs to a scope that is still open is read and written there, unless it has changed.
        inner.extend(data.answer.clone());
        inner.retain(|name, value| self.variable(it.branch, name) != Some(value));
        let locals = &mut self.branch_mut(it.branch).locals;
        locals.extend(inner.into_iter().chain(of_process.clone()));
        locals.insert(UNDOES.into(), Value::Context(told.into()));
        of_process.remove(UNDOES);
        let undoing = self.effects.undoing.get_mut(&it.activity).expect("its handler runs");
        undoing.recalled = Some((it.branch, of_process));
    }

    /// Enters any fact in the records. This comes before the fact changes anything else.
    pub(super) fn enter_in_effects(&mut self, event: &Event) {
        if self.effects.answering.is_some() && !may_belong_to_an_answer(event) {
            self.effects.answering = None;
        }
        match event {
            Event::Job(JobEvent::Activated(it)) => self.enter_attempt(it.job, None),
            Event::Dispatch(DispatchEvent::Opened(it)) => {
                if let DispatchKind::Call(job) = it.dispatch.kind {
                    self.enter_attempt(job, Some(JobKey::Sent(it.dispatch.key)));
                }
            }
            Event::Job(JobEvent::Completed(it)) => self.enter_answer(it.job),
            Event::Call(CallEvent::Opened(it)) => self.enter_call(it.activity, it.branch),
            Event::Call(CallEvent::ChildStarted(it)) => {
                if let Some((visit, _)) = self.effect_of(it.activity)
                    && let Doer::Call(_, children) = &mut self.record_mut(visit).work
                {
                    children.push(it.child);
                }
            }
            Event::Call(CallEvent::Completed(it)) => self.enter_answer(it.activity),
            Event::Activity(ActivityEvent::Cancelled(it)) => self.enter_cancel(it.activity),
            Event::Throw(event) => self.enter_throw(event),
            _ if self.effects.records.is_empty() => {}
            Event::Variable(VariableEvent::Set(it)) => self.enter_result(&it.variables),
            Event::Variable(VariableEvent::LocalsSet(it)) => self.enter_result(&it.variables),
            Event::Token(TokenEvent::FlowTaken(it)) => self.enter_leaving(it.branch),
            Event::Token(TokenEvent::RegionOpened(it)) if it.activity.is_none() => {
                self.enter_leaving(it.parent);
            }
            Event::Activity(ActivityEvent::LoopRunDone(it)) => {
                let runs = self.activities[&it.activity].state.region().map(|it| self.region(it));
                if let Some(run) = runs.and_then(|runs| runs.branches.get(it.index as usize)) {
                    self.enter_leaving(*run);
                }
            }
            // A sub-process that goes on has not completed.
            Event::Back(BackEvent::RegionReopened(it)) => {
                self.visit_of(it.activity).into_iter().for_each(|it| self.remove_record(it));
            }
            _ => {}
        }
    }

    /// Keeps the values that variables are about to lose, if an effect has seen them.
    pub(super) fn keep_for_effects(&mut self, holder: Holder, names: &[Arc<str>]) {
        if holder == Holder::Region(Self::ROOT_REGION) && !self.effects.past.is_empty() {
            for name in names {
                let old = self.region(Self::ROOT_REGION).variables.get(name).cloned();
                self.effects.past.replace(name, old, self.revision);
            }
        }
    }

    /// A job goes out. Each attempt reads the variables anew, unless only the answer is still wanted.
    fn enter_attempt(&mut self, id: LocalId, sent: Option<JobKey>) {
        if self.job(id).is_none_or(|job| job.handler.is_some() || job.continues.is_some()) {
            return;
        }
        let (open, earlier) = (self.activities[&id].clone(), self.effect_of(id));
        let leased = JobKey::Leased { visit: open.visit, generation: self.generation };
        let work = match (sent, earlier) {
            (None, Some((_, earlier))) => earlier.work.clone(),
            _ => Doer::Job(id, sent.unwrap_or(leased)),
        };
        match self.effects.awaited.get(&id) {
            Some(visit) => self.record_mut(*visit).work = work,
            None => self.add_record(open.branch, work),
        }
    }

    fn enter_call(&mut self, id: LocalId, branch: LocalId) {
        let earlier = self.last_visit(branch).and_then(|it| self.effects.get(it));
        let children = match earlier.map(|it| &it.work) {
            Some(Doer::Call(_, children)) => children.clone(),
            _ => Vec::new(),
        };
        self.add_record(branch, Doer::Call(id, children));
    }

    /// Records the work of the newest visit of a branch, with the variables that it sees now.
    fn add_record(&mut self, branch: LocalId, work: Doer) {
        let Some(visit) = self.last_visit(branch) else { return };
        self.remove_record(visit);
        let (mut within, mut around) = (Vec::new(), Variables::new());
        for inner in self.branches_around(branch) {
            let region = self.region(self.branch(inner).region);
            let Some(parent) = region.parent else { break };
            within.extend(self.last_visit(parent).filter(|_| region.activity.is_some()));
            for (name, value) in region.variables.iter().chain(&self.branch(parent).locals) {
                around.entry(name.clone()).or_insert_with(|| value.clone());
            }
        }
        let (read_at, own) = (self.revision, self.branch(branch).locals.clone());
        let undoes = self.undoing_around(branch).map(|it| (it, self.effects.undoing[&it].of));
        if let Some((compensation, _)) = undoes.filter(|_| work != Doer::Instance) {
            self.effects.undoing.entry(compensation).and_modify(|it| it.has_begun = true);
        }
        let record = EffectRecord {
            branch,
            within,
            work,
            state: EffectState::Open,
            read_at,
            revision: read_at,
            data: Some(Arc::new(EffectData { around, own, answer: Variables::new() })),
            answered: BTreeSet::new(),
            is_compensable: false,
            inner: None,
            fate: None,
            undoes: undoes.map(|(_, of)| of),
        };
        self.effects.past.keep(read_at);
        self.effects.records.insert(visit, Arc::new(record));
    }

    /// A job or a call has ended by itself. What its listeners and mappings set belongs to its answer.
    fn enter_answer(&mut self, id: LocalId) {
        // A worker may report a job that it has never leased. One that was declined can only be skipped.
        if self.effect_of(id).is_none() && self.job(id).is_some_and(|it| it.attempts_left > 0) {
            self.enter_attempt(id, None);
        }
        if let Some((visit, _)) = self.effect_of(id) {
            let revision = self.revision;
            let record = self.record_mut(visit);
            (record.state, record.revision) = (EffectState::Done, revision);
        }
        self.effects.answering = self.visit_of(id).filter(|it| self.is_only_done(*it));
        self.effects.awaited.remove(&id);
    }

    fn enter_result(&mut self, variables: &Variables) {
        if let Some(visit) = self.effects.answering {
            self.note_answer(visit, variables);
        }
    }

    fn note_answer(&mut self, visit: VisitId, variables: &Variables) {
        let record = self.record_mut(visit);
        record.answered.extend(variables.keys().cloned());
        if let Some(data) = &mut record.data {
            Arc::make_mut(data).answer.extend(variables.clone());
        }
    }

    /// A token leaves its node. If no scope has recorded the work, no handler will undo it.
    fn enter_leaving(&mut self, branch: LocalId) {
        if let Some(visit) = self.last_visit(branch).filter(|it| self.is_only_done(*it)) {
            self.forget_data(visit);
        }
    }

    /// True for work that is done, and whose completion no scope has recorded.
    fn is_only_done(&self, visit: VisitId) -> bool {
        let record = self.effects.get(visit);
        record.is_some_and(|it| it.state == EffectState::Done && !it.is_compensable)
    }

    fn enter_cancel(&mut self, id: LocalId) {
        if let Some(Undoing { of, has_begun, .. }) = self.effects.undoing.remove(&id) {
            self.effects.broken_off_at = self.revision;
            if self.effects.get(of).is_some() {
                let state = if has_begun { EffectState::HalfUndone } else { EffectState::Done };
                self.record_mut(of).state = state;
            }
        }
        if let Some((visit, record)) = self.effect_of(id) {
            let (revision, is_given_up) = (self.revision, record.state == EffectState::Lost(None));
            self.effects.broken_off_at = revision;
            let open = self.activities[&id].clone();
            if is_given_up {
                self.record_mut(visit).revision = revision;
                self.forget_data(visit);
            } else if self.has_not_acted(id) {
                self.remove_record(visit);
            } else {
                let job = matches!(open.state, ActivityState::Job(_)).then_some(open);
                let record = self.record_mut(visit);
                (record.state, record.revision) = (EffectState::Lost(job), revision);
            }
        }
        self.effects.awaited.remove(&id);
    }

    /// True for a call that its receiver has refused, or that has waited since it was made: for another one,
    /// or for a resume.
    fn has_not_acted(&self, job: LocalId) -> bool {
        let dispatch = self.job(job).and_then(|it| self.dispatches.get(&it.dispatch?));
        dispatch.is_some_and(|it| {
            let is_held = self.suspension.as_ref().is_some_and(|since| since.at < it.opened_at);
            let Progress { state, attempts, failures, may_have_acted, .. } = it.progress;
            (state == DispatchState::Dead && failures > 0 && !may_have_acted)
                || (attempts == 0 && (state == DispatchState::Queued || is_held))
        })
    }

    fn enter_throw(&mut self, event: &ThrowEvent) {
        match event {
            ThrowEvent::Error(it) => {
                if let Some(compensation) = self.undoing_around(it.branch) {
                    self.effects.undoing.entry(compensation).and_modify(|it| it.has_begun = true);
                }
                if let Place::Activity(id) = self.branch(it.branch).at {
                    self.enter_error(id);
                }
            }
            ThrowEvent::Compensable(it) => self.enter_completion(it),
            ThrowEvent::Compensating(it) => {
                self.enter_end_of_handler(it.activity);
                let of = (it.element, it.visit);
                if self.effects.get(of).is_some() {
                    self.record_mut(of).state = EffectState::Undone;
                }
                let undoing = Undoing { of, has_begun: false, recalled: None };
                self.effects.undoing.insert(it.activity, undoing);
            }
            ThrowEvent::CompensationCompleted(it) => self.enter_end_of_handler(it.activity),
            ThrowEvent::Escalation(_) | ThrowEvent::CompensationOpened(_) => {}
        }
    }

    /// A business error says that the work was not done, unless an earlier attempt stays. That one gets no answer any more.
    fn enter_error(&mut self, id: LocalId) {
        let Some((visit, record)) = self.job(id).and_then(|_| self.effect_of(id)) else { return };
        if record.fate == Some(Fate::Stays) && self.has_earlier_attempt(id) {
            self.record_mut(visit).state = EffectState::Lost(None);
        } else {
            self.remove_record(visit);
        }
    }

    fn enter_completion(&mut self, done: &ActivityCompensable) {
        let (visit, revision) = ((done.element, done.visit), self.revision);
        if self.effects.get(visit).is_none() {
            let is_there = |it: &LocalId| {
                self.branch(*it).at == Place::Moving && self.last_visit(*it) == Some(visit)
            };
            // A scope that was left has not completed. It only hands over what is in it.
            let Some(branch) = self.branches.keys().rev().copied().find(is_there) else { return };
            self.add_record(branch, Doer::Instance);
        }
        let record = self.record_mut(visit);
        if !std::mem::replace(&mut record.is_compensable, true) {
            (record.state, record.revision) = (EffectState::Done, revision);
            record.inner = done.inner;
        }
    }

    fn enter_end_of_handler(&mut self, compensation: LocalId) {
        if let Some(undoing) = self.effects.undoing.remove(&compensation) {
            self.forget_data(undoing.of);
        }
    }

    /// The compensation whose handler a branch is in.
    fn undoing_around(&self, branch: LocalId) -> Option<LocalId> {
        let mut around =
            self.branches_around(branch).take_while(|_| !self.effects.undoing.is_empty());
        around.find_map(|it| {
            let holder = self.region(self.branch(it).region).activity;
            holder.filter(|it| self.effects.undoing.contains_key(it))
        })
    }

    pub(in crate::instance) fn last_visit(&self, branch: LocalId) -> Option<VisitId> {
        self.branch(branch).path.last().map(|it| (it.element, it.number))
    }

    fn forget_data(&mut self, visit: VisitId) {
        if let Some(record) = self.effects.get(visit).filter(|it| it.data.is_some()) {
            self.effects.past.forget(record.read_at);
            self.record_mut(visit).data = None;
        }
    }

    fn remove_record(&mut self, visit: VisitId) {
        self.forget_data(visit);
        self.effects.records.remove(&visit);
    }

    fn record_mut(&mut self, visit: VisitId) -> &mut EffectRecord {
        Arc::make_mut(self.effects.records.get_mut(&visit).expect("the effect is recorded"))
    }
}

/// True for the facts that can stand between an answer and the last variable that it writes.
pub(in crate::instance) fn may_belong_to_an_answer(event: &Event) -> bool {
    matches!(
        event,
        Event::Variable(
            VariableEvent::Set(_) | VariableEvent::LocalsSet(_) | VariableEvent::ValuesKept(_)
        ) | Event::Activity(ActivityEvent::Cancelled(_))
            | Event::Incident(IncidentEvent::Resolved(_))
            | Event::Call(CallEvent::ParcelQueued(_))
    )
}
