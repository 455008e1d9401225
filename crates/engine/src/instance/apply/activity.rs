//! Applies facts about activities: opening, changing and closing them.

use expr::Value;

use crate::event::{
    ActivityEvent, CallEvent, ChildNews, IncidentEvent, IncidentRaised, JobCreated, JobEvent,
    Parcel, RunAdded, ThrowEvent, WaitEvent,
};
use crate::instance::{
    ActivityState, Call, Compensable, Incident, Instance, Job, Lease, Loop, Subscription,
    TimerState,
};
use crate::key::LocalId;

impl Instance {
    pub(super) fn apply_job(&mut self, event: &JobEvent) {
        match event {
            JobEvent::Created(created) => self.create_job(created),
            JobEvent::Activated(activated) => {
                let (worker, deadline) = (activated.worker.clone(), activated.deadline);
                let job = self.job_mut(activated.job);
                job.attempt = activated.attempt;
                job.lease = Some(Lease { worker, deadline, ticket: activated.ticket });
                job.retry_at = None;
            }
            JobEvent::Released(released) => {
                let job = self.job_mut(released.job);
                job.lease = None;
                job.retry_at = None;
            }
            JobEvent::Failed(failed) => {
                let job = self.job_mut(failed.job);
                job.lease = None;
                job.attempts_left = failed.attempts_left;
                job.failures += 1;
                job.own.extend(failed.variables.clone());
                job.retry_at = Some(failed.retry_at);
                job.error = Some(failed.message.clone());
            }
            JobEvent::Retried(retried) => {
                let job = self.job_mut(retried.job);
                job.attempts_left = retried.attempts_left;
                job.failures = 0;
                job.own.clear();
                job.retry_at = None;
            }
            JobEvent::Scheduled(it) => self.job_mut(it.job).retry_at = Some(it.due),
            JobEvent::Updated(updated) => {
                let job = self.job_mut(updated.job);
                if let Some((lease, deadline)) = job.lease.as_mut().zip(updated.deadline) {
                    lease.deadline = deadline;
                }
                match updated.attempts_left {
                    Some(attempts) if job.attempts_left == 0 => job.attempts_max = attempts,
                    Some(attempts) => job.attempts_left = attempts,
                    None => {}
                }
            }
            JobEvent::Completed(completed) => self.close(completed.job),
        }
    }

    fn create_job(&mut self, created: &JobCreated) {
        let state = ActivityState::Job(Job {
            job_type: created.job_type.clone(),
            attempts_left: created.attempts_max,
            attempts_max: created.attempts_max,
            attempt: 0,
            exclusive: created.exclusive,
            lease: None,
            retry_at: None,
            error: None,
            dispatch: None,
            handler: created.handler,
            priority: created.priority,
            continues: created.continues,
            own: Default::default(),
            failures: 0,
        });
        self.open(created.job, created.branch, created.element, created.at, state);
    }

    pub(super) fn apply_wait(&mut self, event: &WaitEvent) {
        match event {
            WaitEvent::TimerArmed(armed) => {
                let state = ActivityState::Timer(TimerState {
                    due: armed.due,
                    host: armed.host,
                    repeats_left: armed.repeats_left,
                    every: armed.every.clone(),
                    purpose: armed.purpose,
                });
                self.open(armed.timer, armed.branch, armed.element, armed.at, state);
            }
            WaitEvent::TimerFired(fired) => self.close(fired.timer),
            WaitEvent::SubscriptionOpened(opened) => {
                let (wait, host) = (opened.wait.clone(), opened.host);
                let state = ActivityState::Subscription(Subscription { wait, host, holds: false });
                self.open(opened.subscription, opened.branch, opened.element, opened.at, state);
            }
            WaitEvent::SubscriptionFired(fired) => {
                if !fired.stays {
                    self.close(fired.subscription);
                }
            }
            WaitEvent::ConditionChanged(changed) => {
                match &mut self.activity_mut(changed.subscription).state {
                    ActivityState::Subscription(state) => state.holds = changed.holds,
                    other => unreachable!("not a subscription: {other:?}"),
                }
            }
            WaitEvent::GateOpened(gate) => {
                self.open(gate.activity, gate.branch, gate.element, gate.at, ActivityState::Gate);
            }
            WaitEvent::GatePassed(gate) => self.close(gate.activity),
        }
    }

    pub(super) fn apply_activity(&mut self, event: &ActivityEvent) {
        match event {
            ActivityEvent::SubProcessOpened(new) => {
                let state = ActivityState::SubProcess { region: None };
                self.open(new.activity, new.branch, new.element, new.at, state);
            }
            ActivityEvent::SubProcessCompleted(completed) => self.close(completed.activity),
            ActivityEvent::LoopOpened(new) => {
                let state = ActivityState::Loop(Loop {
                    plan: new.plan.clone(),
                    region: None,
                    done: 0,
                    outputs: Default::default(),
                    paused: None,
                });
                self.open(new.activity, new.branch, new.element, new.at, state);
            }
            ActivityEvent::LoopRunDone(run) => {
                let state = self.loop_mut(run.activity);
                state.done += 1;
                if let Some(output) = &run.output {
                    state.outputs.insert(run.index, output.clone());
                }
            }
            ActivityEvent::LoopPaused(pause) => {
                self.loop_mut(pause.activity).paused = Some(pause.due);
            }
            ActivityEvent::LoopContinued(goes_on) => {
                self.loop_mut(goes_on.activity).paused = None;
            }
            ActivityEvent::LoopCompleted(completed) => self.close(completed.activity),
            ActivityEvent::RunAdded(added) => self.add_run(added),
            // Only recorded for the trace.
            ActivityEvent::DecisionEvaluated(_) => self.enter_table(),
            ActivityEvent::Cancelled(cancelled) => self.close(cancelled.activity),
        }
    }

    fn add_run(&mut self, added: &RunAdded) {
        let state = self.loop_mut(added.activity);
        if let Some(total) = &mut state.plan.total {
            *total += 1;
        }
        if let (Some(Value::List(items)), Some(item)) = (&mut state.plan.items, &added.item) {
            let mut longer = items.to_vec();
            longer.push(item.clone());
            *items = longer.into();
        }
    }

    pub(super) fn apply_call(&mut self, event: &CallEvent) {
        match event {
            CallEvent::Opened(new) => {
                let call = Call { definition: new.definition.clone(), child: None, worked: false };
                let state = ActivityState::Call(call);
                self.open(new.activity, new.branch, new.element, new.at, state);
            }
            CallEvent::ChildStarted(started) => {
                self.call_mut(started.activity).child = Some(started.child);
            }
            CallEvent::ChildWorked(worked) => self.call_mut(worked.activity).worked = true,
            CallEvent::Completed(completed) => self.complete_call(completed.activity),
            CallEvent::ParcelQueued(queued) => {
                let content = &queued.content;
                self.take_id(queued.parcel);
                self.told_work |=
                    matches!(content, Parcel::ToParent { news: ChildNews::Worked, .. });
                self.parcels.insert(queued.parcel, content.clone());
            }
            CallEvent::ParcelDelivered(delivered) => {
                self.parcels.remove(&delivered.parcel).expect("the parcel is queued");
            }
        }
    }

    fn complete_call(&mut self, activity: LocalId) {
        let child = self.call_mut(activity).child;
        let branch = self.activity_mut(activity).branch;
        self.close(activity);
        if let Some(visit) = self.branch_mut(branch).path.last_mut() {
            visit.called.extend(child);
        }
    }

    pub(super) fn apply_throw(&mut self, event: &ThrowEvent) {
        match event {
            // Only recorded for the trace.
            ThrowEvent::Error(_) | ThrowEvent::Escalation(_) => {}
            ThrowEvent::Compensable(done) => {
                let (element, visit, inner) = (done.element, done.visit, done.inner);
                let region = self.region_mut(done.scope);
                region.compensable.push(Compensable { element, visit, inner, is_due: false });
            }
            ThrowEvent::CompensationOpened(new) => {
                let (region, of, undoing, cancels) = (None, None, None, new.cancels);
                let state = ActivityState::Compensation { region, of, undoing, cancels };
                self.open(new.activity, new.branch, new.element, new.at, state);
            }
            ThrowEvent::Compensating(begun) => {
                let list = &mut self.region_mut(begun.scope).compensable;
                list.retain(|done| (done.element, done.visit) != (begun.element, begun.visit));
                match &mut self.activity_mut(begun.activity).state {
                    ActivityState::Compensation { of, undoing, .. } => {
                        (*of, *undoing) = (Some(begun.element), begun.inner);
                    }
                    other => unreachable!("not a compensation: {other:?}"),
                }
            }
            ThrowEvent::CompensationCompleted(completed) => self.close(completed.activity),
        }
    }

    pub(super) fn apply_incident(&mut self, event: &IncidentEvent) {
        match event {
            IncidentEvent::Stopped(stopped) => {
                let state = ActivityState::Parked { stage: stopped.stage };
                let (branch, element) = (stopped.branch, stopped.element);
                self.open(stopped.activity, branch, element, stopped.at, state);
            }
            IncidentEvent::Unparked(unparked) => self.close(unparked.activity),
            // Only recorded for the trace.
            IncidentEvent::Mended(_) => {}
            IncidentEvent::Raised(raised) => self.raise(raised),
            IncidentEvent::Resolved(resolved) => {
                self.incidents.remove(&resolved.incident).expect("the incident is open");
            }
        }
    }

    fn raise(&mut self, raised: &IncidentRaised) {
        self.take_id(raised.incident);
        let incident = Incident {
            code: raised.code,
            message: raised.message.clone(),
            element: raised.element,
            branch: raised.branch,
            activity: raised.activity,
            raised_at: raised.at,
        };
        self.incidents.insert(raised.incident, incident);
    }

    /// Stores the region visit that has opened for an activity.
    pub(super) fn holds_region(&mut self, activity: LocalId, opened: LocalId) {
        match &mut self.activity_mut(activity).state {
            ActivityState::SubProcess { region } | ActivityState::Compensation { region, .. } => {
                *region = Some(opened);
            }
            ActivityState::Loop(state) => state.region = Some(opened),
            other => unreachable!("activity {activity} has no region visit: {other:?}"),
        }
    }

    pub(super) fn job_mut(&mut self, id: LocalId) -> &mut Job {
        match &mut self.activity_mut(id).state {
            ActivityState::Job(job) => job,
            other => unreachable!("activity {id} is not a job: {other:?}"),
        }
    }

    fn call_mut(&mut self, id: LocalId) -> &mut Call {
        match &mut self.activity_mut(id).state {
            ActivityState::Call(call) => call,
            other => unreachable!("activity {id} is not a call: {other:?}"),
        }
    }

    fn loop_mut(&mut self, id: LocalId) -> &mut Loop {
        match &mut self.activity_mut(id).state {
            ActivityState::Loop(state) => state,
            other => unreachable!("activity {id} is not a loop: {other:?}"),
        }
    }
}
