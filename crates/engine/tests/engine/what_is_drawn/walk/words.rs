//! Commands in the words of golden scripts, so that a failed walk can become one.

use engine::{
    ActOnInstance, ActOnItem, BackTo, Command, CompleteTask, CorrectInstance, HearChild,
    InstanceAction, ReopenInstance, RerouteTokens, Resubmission, ReturnTask, SiblingPolicy,
    TaskRef, Variables, WorkAction,
};

use crate::support::EPOCH;

/// A command in the words of golden scripts.
pub(super) fn line(command: &Command) -> String {
    let given = |variables: &Variables| -> String {
        variables.iter().map(|(name, value)| format!(" ${name}={}", value.to_json())).collect()
    };
    match command {
        Command::CompleteTask(CompleteTask {
            task: TaskRef::Task(id),
            decision,
            variables,
            ..
        }) => {
            let decision = decision.iter().map(|word| format!(" decision={word}"));
            let decision: String = decision.collect();
            format!("complete #{id} user=ines{decision}{}", given(variables))
        }
        Command::ActivateJob { job, .. } => format!("activate #{job}"),
        Command::CompleteJob { job, variables, .. } => {
            format!("complete-job #{job}{}", given(variables))
        }
        Command::ChildNews(HearChild { call, .. }) => format!("child #{call} finished"),
        Command::FireTimer { timer, due } => format!("fire #{timer} due={}", due.0 - EPOCH.0),
        Command::CatchMessage { subscription, name, .. } => {
            format!("message #{subscription} name={name}")
        }
        Command::CatchSignal { name, .. } => format!("signal {name}"),
        Command::Work(ActOnItem { task: TaskRef::Task(id), action, .. }) => {
            let WorkAction::Return(ReturnTask { to: BackTo::Node(to), siblings, resubmit, .. }) =
                action
            else {
                unreachable!("nothing else is done with work")
            };
            let siblings = word(*siblings == Some(SiblingPolicy::Keep), "keep", "cancel");
            let again = word(*resubmit == Some(Resubmission::Replay), "replay", "straight_back");
            format!("return #{id} to={to} siblings={siblings} resubmit={again} user=ines")
        }
        Command::Govern(ActOnInstance { action, .. }) => {
            format!("{} user=ines groups=admin reason=so", of(action))
        }
        _ => unreachable!("nothing else is done"),
    }
}

fn word(is_first: bool, first: &'static str, second: &'static str) -> &'static str {
    if is_first { first } else { second }
}

/// What an administrator or handler does.
fn of(action: &InstanceAction) -> String {
    match action {
        InstanceAction::Retract { task: TaskRef::Node(node) } => format!("retract {node}"),
        InstanceAction::Suspend { .. } => "suspend".to_owned(),
        InstanceAction::Resume => "resume".to_owned(),
        InstanceAction::Reopen(ReopenInstance { node, .. }) => format!("reopen {node}"),
        InstanceAction::Correct(CorrectInstance { to, whole, .. }) => {
            format!("correct {to}{}", word(*whole, " whole", ""))
        }
        InstanceAction::Reroute(RerouteTokens { from, to, siblings, .. }) => {
            let siblings = word(*siblings == Some(SiblingPolicy::Keep), "keep", "cancel");
            format!("reroute from={} to={to} siblings={siblings}", from.join(","))
        }
        _ => unreachable!("nothing else is done"),
    }
}
