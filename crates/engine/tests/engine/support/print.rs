//! What a golden script prints of a step.

use std::fmt::Write as _;

use engine::{BackEvent, Command, Effect, Event, ItemChange, Millis, Reply, Status, TaskEvent};

use super::{Driver, approvals, facts};

pub fn print(driver: &mut Driver, command: &Command) -> String {
    let mut out = String::new();
    let before = driver.instance.clone();
    match driver.command(command) {
        Err(rejection) => {
            let _ = writeln!(out, "! {}: {rejection}", rejection.code());
        }
        Ok(step) => {
            let reply =
                Reply::of(&driver.model, &before, &step, command.is_dry_run(), engine::View::Full);
            for warning in &reply.warnings {
                let _ = writeln!(out, "~ {}: {}", warning.code, warning.message);
            }
            if let Some(plan) = approvals::plan(&reply) {
                let _ = writeln!(out, "= {plan}");
                return out;
            }
            // These facts only tell the account that nothing more follows.
            let says_nothing = |event: &&Event| match event {
                Event::Task(TaskEvent::ItemChanged(it)) => {
                    it.change == ItemChange::Saw(Default::default())
                }
                Event::Back(BackEvent::DebtsWaived(it)) => it.debts.is_empty(),
                _ => false,
            };
            for event in step.events.iter().filter(|it| !says_nothing(it)) {
                let _ = writeln!(out, "+ {}", facts::text(driver, event));
            }
            for effect in &step.effects {
                let _ = match effect {
                    Effect::OfferJobs { job_type } => writeln!(out, "> offer jobs {job_type}"),
                    Effect::WakeAt { due } => writeln!(out, "> wake at {}", since(*due)),
                    Effect::Post { .. } => writeln!(out, "> post"),
                    Effect::Dispatch(lane, _) => writeln!(out, "> call {}", lane.receiver.name()),
                };
            }
            let _ = writeln!(out, "= {}", standing(driver));
        }
    }
    out
}

pub fn since(at: Millis) -> String {
    format!("{}ms", at.0 as i64 - super::EPOCH.0 as i64)
}

fn standing(driver: &Driver) -> String {
    match (driver.instance.status(), driver.instance.outcome()) {
        (Status::Finished, Some(outcome)) => {
            format!("finished {:?} {}", outcome.class, outcome.code)
        }
        _ => driver.nodes().join(", "),
    }
}

pub fn node(driver: &Driver, element: bpmn::ElementIndex) -> &str {
    driver.model.definition().element(element).id.as_str()
}
