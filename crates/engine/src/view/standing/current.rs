//! Finds and counts what waits in an instance.

use super::{Current, WaitsFor, WorkFacts};

use crate::element::waiting;
use crate::event::Wait;
use crate::flow::join;
use crate::instance::{Activity, ActivityState, Instance, Measure, Place};
use crate::key::{Key, LocalId, Millis};
use crate::model::Model;

/// How many things wait.
pub(crate) fn current_count(model: &Model, instance: &Instance) -> usize {
    let sub_processes = instance.activities().having(Measure::SubProcesses);
    let ad_hoc = sub_processes.filter(|(_, it)| !model.startable(it.element).is_empty()).count();
    instance.activities().sum(Measure::Waiting) + instance.branches().sum(Measure::Waiting) + ad_hoc
}

/// The first things that wait.
pub(crate) fn current(model: &Model, instance: &Instance, count_max: usize) -> Vec<Current> {
    let key = instance.key();
    let mut list: Vec<Current> = Vec::new();
    for (id, activity) in instance.activities().iter() {
        let room = count_max - list.len();
        if room == 0 {
            return list;
        }
        let element = model.definition().element(activity.element);
        if let ActivityState::Task(task) = &activity.state {
            list.extend(task.open_items().take(room).map(|(item, state)| Current {
                key: key.with_local(item),
                task: Some(key.with_local(*id)),
                node: element.id.clone(),
                name: activity.name_or(element).map(str::to_owned),
                visit: activity.visit,
                opened_at: activity.opened_at,
                follow_up: activity.follow_up,
                waits_for: WaitsFor::Person(state.data.clone()),
                work: Some(WorkFacts::of(state)),
            }));
            continue;
        }
        let Some(waits_for) = waits_for(model, instance, (*id, activity)) else { continue };
        list.push(Current {
            key: key.with_local(*id),
            task: None,
            node: element.id.clone(),
            name: activity.name_or(element).map(str::to_owned),
            visit: activity.visit,
            opened_at: activity.opened_at,
            follow_up: activity.follow_up,
            waits_for,
            work: None,
        });
    }
    for (_, branch) in instance.branches().having(Measure::Waiting).take(count_max - list.len()) {
        let Place::Arrived(join, _) = branch.at else { continue };
        let element = model.definition().element(join);
        debug_assert!(join::is_join(element));
        list.push(Current {
            key,
            task: None,
            node: element.id.clone(),
            name: element.name.clone(),
            visit: instance.visits(join),
            opened_at: branch.path.last().map_or(Millis(0), |visit| visit.at),
            follow_up: None,
            waits_for: WaitsFor::Branches,
            work: None,
        });
    }
    list
}

/// What an activity waits for. None if its tokens are inside it.
fn waits_for(
    model: &Model,
    instance: &Instance,
    (id, activity): (LocalId, &Activity),
) -> Option<WaitsFor> {
    let host = activity.state.host().map(|host| host_key(instance, host));
    match &activity.state {
        ActivityState::Task(_) => None,
        ActivityState::Job(job) => Some(WaitsFor::Worker {
            job_type: job.job_type.to_string(),
            attempts_left: job.attempts_left,
            worker: job.lease.as_ref().map(|lease| lease.worker.clone()),
            deadline: job.lease.as_ref().map(|lease| lease.deadline),
            is_handler: job.handler.is_some(),
        }),
        ActivityState::Timer(timer) => Some(WaitsFor::Time { due: timer.due, host }),
        ActivityState::Subscription(subscription) => Some(match &subscription.wait {
            Wait::Message { name, correlation_key } => WaitsFor::Message {
                name: name.to_string(),
                correlation_key: correlation_key.to_string(),
                host,
            },
            Wait::Signal { name } => WaitsFor::Signal { name: name.to_string(), host },
            Wait::Condition { trigger } => WaitsFor::Condition {
                expression: model.condition_source(activity.element, *trigger),
                host,
            },
        }),
        ActivityState::Gate => Some(WaitsFor::Events),
        ActivityState::Call(call) => {
            Some(WaitsFor::Child { definition: call.definition.clone(), instance: call.child })
        }
        ActivityState::Loop(state) => {
            Some(WaitsFor::Runs { done: state.done, total: state.plan.total })
        }
        ActivityState::SubProcess { .. } => {
            let startable = model.startable(activity.element);
            (!startable.is_empty()).then_some(WaitsFor::AdHoc { startable })
        }
        ActivityState::Compensation { .. } => None,
        ActivityState::Parked { .. } if !waiting::waits(instance, id) => Some(WaitsFor::Repair),
        ActivityState::Parked { .. } if waiting::undoes(instance) => Some(WaitsFor::Undoing),
        ActivityState::Parked { .. } => Some(WaitsFor::Branches),
    }
}

/// The key of a watched activity. For a scope, the key of its sub-process; for the process, the key
/// of the instance.
fn host_key(instance: &Instance, host: LocalId) -> Key {
    let local = match instance.regions().get(&host) {
        Some(scope) => scope.activity.unwrap_or_default(),
        None => host,
    };
    instance.key().with_local(local)
}
