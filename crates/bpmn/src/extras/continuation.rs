//! Asynchronous continuations: where the Java engines begin and end a transaction.

use roxmltree::Node;

use crate::definition::{Continuation, Text};
use crate::dialect::{At, Body, Context, child, extension as extension_of, shown, zeebe};
use crate::extension;
use crate::rules;
use crate::text::{text, valid_text};
use crate::timer::is_duration;
use crate::uel::has_uel;

/// Reads the marks of `node`, and of its loop characteristics.
pub(super) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Continuation {
    let own = marks(context, (node, spot));
    let markers = ["multiInstanceLoopCharacteristics", "standardLoopCharacteristics"];
    let Some(marker) = markers.iter().find_map(|name| child(node, name)) else { return own };
    let runs = marks(context, (marker, spot));
    // Behind a run comes the next run, or else the end of the activity.
    Continuation {
        before: own.before,
        after: own.after || runs.after,
        each_run: runs.is_async(),
        not_exclusive: own.not_exclusive || runs.not_exclusive,
        retry_cycle: runs.retry_cycle.or(own.retry_cycle),
        priority: runs.priority.or(own.priority),
    }
}

fn marks<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Continuation {
    let mut flag = |name| context.flag((node, spot), name);
    let before = flag("async") == Some(true) || flag("asyncBefore") == Some(true);
    let after = flag("asyncAfter") == Some(true) || flag("asyncLeave") == Some(true);
    let not_exclusive = flag("exclusive") == Some(false);
    Continuation {
        before,
        after,
        each_run: false,
        not_exclusive,
        retry_cycle: checked_cycle(context, (node, spot)),
        priority: priority(context, (node, spot)),
    }
}

/// The priority of the jobs of an element, or of a process.
pub(crate) fn priority<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<Text> {
    let names = ["jobPriority", "taskPriority"];
    let found = names.iter().find_map(|name| context.dialect(node, name));
    let of_zeebe = || context.plain(zeebe(node, "jobPriorityDefinition")?, "priority");
    let found = found.or_else(of_zeebe)?;
    let hint = "Write a whole number, or an expression.";
    let problem = (rules::NUMBER_INVALID, "The priority is", hint);
    valid_text(context, spot, found, |text| text.parse::<i64>().is_ok(), problem)
}

/// The retry cycle of `node` as written.
pub(crate) fn retry_cycle<'a>(context: &Context<'a>, node: Node<'a, '_>) -> Option<Body<'a>> {
    extension_of(node, "failedJobRetryTimeCycle").map(|cycle| context.body(cycle))
}

fn checked_cycle<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<Text> {
    let cycle = retry_cycle(context, node)?;
    if !has_uel(&cycle.text) && attempts(&cycle.text).is_none() {
        let what = format!("The retry cycle {}", shown(&cycle.text));
        let here = spot.at(cycle.position);
        extension::not_executed(context, here, &what, "failedJobRetryTimeCycle");
        return None;
    }
    Some(text(cycle.java()))
}

/// How often a job is tried: 5 times for `R5/PT5M`, 3 times for the two pauses of `PT10M,PT20M`.
pub(crate) fn attempts(cycle: &str) -> Option<u32> {
    Continuation::retries(cycle).map(|(attempts, _)| attempts)
}

impl Continuation {
    /// The number of attempts in a retry cycle, and the pauses between them. The last pause is repeated.
    #[must_use]
    pub fn retries(cycle: &str) -> Option<(u32, Vec<&str>)> {
        let (attempts, pauses) = match cycle.strip_prefix('R').and_then(|it| it.split_once('/')) {
            Some((count, pause)) => (count.parse().ok()?, vec![pause]),
            None => {
                let pauses: Vec<_> = cycle.split(',').map(str::trim).collect();
                (u32::try_from(pauses.len() + 1).ok()?, pauses)
            }
        };
        (attempts > 0 && pauses.iter().all(|pause| is_duration(pause)))
            .then_some((attempts, pauses))
    }

    /// True for a node that is marked async.
    #[must_use]
    pub fn is_async(&self) -> bool {
        self.before || self.after || self.each_run
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_of_retry_cycles() {
        let found = ["R5/PT5M", "PT10M, PT20M", "PT1M", "R0/PT1M", "R5", "soon", ""].map(attempts);
        assert_eq!(found, [Some(5), Some(3), Some(2), None, None, None, None]);
    }
}
