//! Trace entries about tokens, variables, waits, loops, calls, errors and messages.

use engine::{
    ActivityEvent, CallEvent, CallerOrder, EffectEvent, Fate, IncidentEvent, JobEvent, Parcel,
    Purpose, ThrowEvent, TokenEvent, VariableEvent, Wait, WaitEvent,
};

use super::{TraceEntry, Tracer, about, of, on};
use crate::convert::{json, millis};

impl Tracer<'_> {
    pub(super) fn token_entry(&self, event: &TokenEvent) -> TraceEntry {
        match event {
            TokenEvent::FlowTaken(it) => TraceEntry {
                branch: Some(it.branch.0),
                line: Some(self.line(it.flow)),
                line_number: Some(self.flows_taken),
                ..of("line.taken")
            },
            TokenEvent::Entered(it) => TraceEntry {
                branch: Some(it.branch.0),
                line: it.flow.map(|flow| self.line(flow)),
                visit: self.visits.get(&it.element).copied(),
                ..self.at_element(it.element, "node.entered")
            },
            TokenEvent::Decided(it) => TraceEntry {
                branch: Some(it.branch.0),
                variables_json: Some(json::text(it.inputs.clone())),
                lines: it.flows.iter().map(|flow| self.line(*flow)).collect(),
                visit: self.visits.get(&it.element).copied(),
                ..self.at_element(it.element, "route.decided")
            },
            TokenEvent::RegionOpened(it) => TraceEntry {
                region: Some(it.region.0),
                branch: Some(it.parent.0),
                activity_key: it.activity.map(|id| self.key(id)),
                branches: it.branches.iter().map(|branch| branch.0).collect(),
                ..self.at_element(it.element, "region.opened")
            },
            TokenEvent::BranchOpened(it) => {
                on(it.branch, self.at_region(it.region, "branch.opened"))
            }
            TokenEvent::BeganBeside(it) => {
                on(it.branch, self.at_element(it.element, "branch.beside"))
            }
            TokenEvent::Arrived(it) => TraceEntry {
                branch: Some(it.branch.0),
                line: Some(self.line(it.flow)),
                ..self.at_element(it.element, "join.reached")
            },
            TokenEvent::Joined(it) => TraceEntry {
                branch: Some(it.survivor.0),
                branches: it.branches.iter().map(|branch| branch.0).collect(),
                ..self.at_element(it.element, "join.fired")
            },
            TokenEvent::GatewayPassed(it) => TraceEntry {
                region: Some(it.region.0),
                ..self.at_element(it.element, "gateway.passed")
            },
            TokenEvent::BranchEnded(it) => on(it.branch, of("branch.ended")),
            TokenEvent::RegionClosed(it) => self.at_region(it.region, "region.closed"),
        }
    }

    pub(super) fn variable_entry(&self, event: &VariableEvent) -> TraceEntry {
        match event {
            VariableEvent::Set(it) => TraceEntry {
                variables_json: Some(json::text(it.variables.clone())),
                ..self.at_region(it.region, "variables.set")
            },
            VariableEvent::Replaced(it) => TraceEntry {
                variables_json: Some(json::text(it.variables.clone())),
                ..self.at_region(it.region, "variables.replaced")
            },
            VariableEvent::LocalsSet(it) => TraceEntry {
                branch: Some(it.branch.0),
                variables_json: Some(json::text(it.variables.clone())),
                ..of("locals.set")
            },
            VariableEvent::LocalsCleared(it) => on(it.branch, of("locals.cleared")),
            VariableEvent::ValuesKept(it) => {
                TraceEntry { branch: it.by.map(|branch| branch.0), ..of("variables.kept") }
            }
            VariableEvent::WritesUndone(_) => of("variables.given_back"),
            VariableEvent::GuardedKept(it) => on(it.branch, of("variables.kept")),
        }
    }

    pub(super) fn job_entry(&self, event: &JobEvent) -> TraceEntry {
        match event {
            JobEvent::Created(it) => TraceEntry {
                branch: Some(it.branch.0),
                attempts_left: Some(it.attempts_max),
                ..self.at_place(it.job, "job.opened")
            },
            JobEvent::Activated(it) => TraceEntry {
                operator: Some(it.worker.clone()),
                attempt: Some(it.attempt),
                due_at_ms: Some(millis(it.deadline)),
                ..self.at_place(it.job, "job.activated")
            },
            JobEvent::Released(it) => self.at_place(it.job, "job.released"),
            JobEvent::Failed(it) => TraceEntry {
                attempts_left: Some(it.attempts_left),
                due_at_ms: Some(millis(it.retry_at)),
                message: Some(it.message.clone()),
                ..self.at_place(it.job, "job.failed")
            },
            JobEvent::Retried(it) => TraceEntry {
                attempts_left: Some(it.attempts_left),
                ..self.at_place(it.job, "job.retried")
            },
            JobEvent::Scheduled(it) => TraceEntry {
                due_at_ms: Some(millis(it.due)),
                ..self.at_place(it.job, "job.scheduled")
            },
            JobEvent::Updated(it) => TraceEntry {
                due_at_ms: it.deadline.map(millis),
                attempts_left: it.attempts_left,
                ..self.at_place(it.job, "job.updated")
            },
            JobEvent::Completed(it) => self.at_place(it.job, "job.completed"),
        }
    }

    pub(super) fn wait_entry(&self, event: &WaitEvent) -> TraceEntry {
        match event {
            WaitEvent::TimerArmed(it) => {
                let kind = match it.purpose {
                    Purpose::Event => "timer.armed",
                    Purpose::Deadline(_) | Purpose::Acknowledge | Purpose::Timeout(_) => {
                        "deadline.armed"
                    }
                };
                let (branch, due_at_ms) = (Some(it.branch.0), Some(millis(it.due)));
                let time_zone = it.time_zone().map(str::to_owned);
                TraceEntry { branch, due_at_ms, time_zone, ..self.at_place(it.timer, kind) }
            }
            WaitEvent::TimerFired(it) => self.at_place(it.timer, "timer.fired"),
            WaitEvent::SubscriptionOpened(it) => {
                let (name, correlation_key) = match &it.wait {
                    Wait::Message { name, correlation_key } => {
                        (Some(name.to_string()), Some(correlation_key.to_string()))
                    }
                    Wait::Signal { name } => (Some(name.to_string()), None),
                    Wait::Condition { .. } => (None, None),
                };
                TraceEntry {
                    branch: Some(it.branch.0),
                    name,
                    correlation_key,
                    ..self.at_place(it.subscription, "subscription.opened")
                }
            }
            WaitEvent::SubscriptionFired(it) => {
                self.at_place(it.subscription, "subscription.fired")
            }
            WaitEvent::ConditionChanged(it) => TraceEntry {
                value_json: Some(it.holds.to_string()),
                ..self.at_place(it.subscription, "condition.changed")
            },
            WaitEvent::GateOpened(it) => on(it.branch, self.at_place(it.activity, "gate.opened")),
            WaitEvent::GatePassed(it) => self.at_place(it.activity, "gate.passed"),
        }
    }

    pub(super) fn activity_entry(&self, event: &ActivityEvent) -> TraceEntry {
        match event {
            ActivityEvent::SubProcessOpened(it) => {
                on(it.branch, self.at_place(it.activity, "sub_process.opened"))
            }
            ActivityEvent::SubProcessCompleted(it) => {
                self.at_place(it.activity, "sub_process.completed")
            }
            ActivityEvent::LoopOpened(it) => {
                on(it.branch, self.at_place(it.activity, "loop.opened"))
            }
            ActivityEvent::LoopRunDone(it) => TraceEntry {
                run: Some(it.index),
                value_json: it.output.as_ref().map(json::value_text),
                ..self.at_place(it.activity, "loop.run_done")
            },
            ActivityEvent::LoopPaused(it) => TraceEntry {
                due_at_ms: Some(millis(it.due)),
                ..self.at_place(it.activity, "loop.paused")
            },
            ActivityEvent::LoopContinued(it) => self.at_place(it.activity, "loop.continued"),
            ActivityEvent::LoopCompleted(it) => self.at_place(it.activity, "loop.completed"),
            ActivityEvent::RunAdded(it) => TraceEntry {
                operator: Some(it.by.clone()),
                value_json: it.item.as_ref().map(json::value_text),
                message: it.reason.clone(),
                ..self.at_place(it.activity, "loop.run_added")
            },
            ActivityEvent::DecisionEvaluated(it) => {
                let rules = |it: &engine::MatchedRules| format!("{} {:?}", it.decision, it.rules);
                let matched: Vec<String> = it.matched.iter().map(rules).collect();
                TraceEntry {
                    branch: Some(it.branch.0),
                    name: Some(it.decision.clone()),
                    value_json: Some(json::value_text(&it.result)),
                    message: Some(format!("version {}; rules: {}", it.version, matched.join(", "))),
                    ..self.at_element(it.element, "decision.evaluated")
                }
            }
            ActivityEvent::Cancelled(it) => self.at_place(it.activity, "activity.cancelled"),
        }
    }

    pub(super) fn call_entry(&self, event: &CallEvent) -> TraceEntry {
        match event {
            CallEvent::Opened(it) => TraceEntry {
                branch: Some(it.branch.0),
                name: Some(it.definition.key.to_string()),
                ..self.at_place(it.activity, "call.opened")
            },
            CallEvent::ChildStarted(it) => {
                about(it.child, self.at_place(it.activity, "call.child_started"))
            }
            CallEvent::ChildWorked(it) => self.at_place(it.activity, "call.child_worked"),
            CallEvent::Completed(it) => self.at_place(it.activity, "call.completed"),
            CallEvent::ParcelQueued(it) => {
                TraceEntry { activity_key: Some(self.key(it.parcel)), ..parcel_entry(&it.content) }
            }
            CallEvent::ParcelDelivered(it) => {
                TraceEntry { activity_key: Some(self.key(it.parcel)), ..of("parcel.delivered") }
            }
        }
    }

    pub(super) fn throw_entry(&self, event: &ThrowEvent) -> TraceEntry {
        match event {
            ThrowEvent::Error(it) => TraceEntry {
                branch: Some(it.branch.0),
                code: Some(it.code.clone()),
                message: Some(it.message.clone()),
                caught_by: it.caught_by.map(|element| self.id_of(element)),
                ..self.at_element(it.element, "error.thrown")
            },
            ThrowEvent::Escalation(it) => TraceEntry {
                branch: Some(it.branch.0),
                code: Some(it.code.clone()),
                caught_by: it.caught_by.map(|element| self.id_of(element)),
                ..self.at_element(it.element, "escalation.thrown")
            },
            ThrowEvent::Compensable(it) => TraceEntry {
                region: Some(it.scope.0),
                visit: Some(it.visit),
                ..self.at_element(it.element, "compensation.recorded")
            },
            ThrowEvent::CompensationOpened(it) => {
                on(it.branch, self.at_place(it.activity, "compensation.opened"))
            }
            ThrowEvent::Compensating(it) => TraceEntry {
                activity_key: Some(self.key(it.activity)),
                region: Some(it.scope.0),
                visit: Some(it.visit),
                ..self.at_element(it.element, "compensation.started")
            },
            ThrowEvent::CompensationCompleted(it) => {
                self.at_place(it.activity, "compensation.completed")
            }
        }
    }

    pub(super) fn effect_entry(&self, event: &EffectEvent) -> TraceEntry {
        let at = |element, visit, kind| TraceEntry {
            visit: Some(visit),
            ..self.at_element(element, kind)
        };
        match event {
            EffectEvent::Dropped(it) => match it.fate {
                Fate::Stays => at(it.element, it.visit, "effect.stays"),
                Fate::Undone => at(it.element, it.visit, "effect.undone"),
            },
            EffectEvent::AnswerAwaited(it) => {
                on(it.branch, self.at_place(it.job, "effect.awaited"))
            }
            EffectEvent::UndoingQueued(it) => at(it.element, it.visit, "compensation.queued"),
            EffectEvent::KeyKept(it) => at(it.element, it.visit, "effect.key_kept"),
            EffectEvent::Recalled(it) => TraceEntry {
                node: Some(it.node.clone()),
                message: it.key.map(|key| key.to_string()),
                ..on(it.branch, of("compensation.recalled"))
            },
        }
    }

    pub(super) fn incident_entry(&self, event: &IncidentEvent) -> TraceEntry {
        match event {
            IncidentEvent::Stopped(it) => {
                on(it.branch, self.at_place(it.activity, "branch.parked"))
            }
            IncidentEvent::Unparked(it) => self.at_place(it.activity, "branch.unparked"),
            IncidentEvent::Raised(it) => TraceEntry {
                branch: Some(it.branch.0),
                activity_key: it.activity.map(|id| self.key(id)),
                code: Some(it.code.as_str().to_owned()),
                message: Some(it.message.clone()),
                ..self.at_incident(it.incident, "incident.raised")
            },
            IncidentEvent::Mended(it) => {
                let kind = if it.skips { "incident.skipped" } else { "incident.retried" };
                TraceEntry {
                    message: it.reason.clone(),
                    ..super::by(&it.by, self.at_incident(it.incident, kind))
                }
            }
            IncidentEvent::Resolved(it) => self.at_incident(it.incident, "incident.resolved"),
        }
    }
}

/// The entry for a parcel: its content and its receiver.
fn parcel_entry(content: &Parcel) -> TraceEntry {
    match content {
        Parcel::StartChild { definition, .. } => {
            TraceEntry { name: Some(definition.to_string()), ..of("parcel.start_child") }
        }
        Parcel::CancelChild { child } => about(*child, of("parcel.cancel_child")),
        Parcel::UndoChild { child, .. } => about(*child, of("parcel.undo_child")),
        Parcel::RedoChild { child } => about(*child, of("parcel.redo_child")),
        Parcel::ReturnIntoChild { child, .. } => about(*child, of("parcel.return_into_child")),
        Parcel::ToChild { child, order } => {
            let kind = match order {
                CallerOrder::Hold(_) => "parcel.suspend_child",
                CallerOrder::Release(_) => "parcel.resume_child",
                CallerOrder::Drop(_) => "parcel.drop_effects",
            };
            about(*child, of(kind))
        }
        Parcel::ToParent { parent, .. } => about(*parent, of("parcel.to_parent")),
        Parcel::Message { name, correlation_key, variables, .. } => TraceEntry {
            name: Some(name.to_string()),
            correlation_key: Some(correlation_key.to_string()),
            variables_json: Some(json::text(variables.clone())),
            ..of("parcel.message")
        },
        Parcel::Subscribe { name, correlation_key, .. } => TraceEntry {
            name: Some(name.to_string()),
            correlation_key: Some(correlation_key.to_string()),
            ..of("parcel.subscribe")
        },
        Parcel::Unsubscribe { name, correlation_key, .. } => TraceEntry {
            name: Some(name.to_string()),
            correlation_key: Some(correlation_key.to_string()),
            ..of("parcel.unsubscribe")
        },
        Parcel::Signal { name, variables } => TraceEntry {
            name: Some(name.to_string()),
            variables_json: Some(json::text(variables.clone())),
            ..of("parcel.signal")
        },
    }
}
