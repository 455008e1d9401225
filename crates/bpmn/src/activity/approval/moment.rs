//! `quorate:deadline` and `quorate:copy`: what happens when a task is late, and who gets a copy.

use super::who::{attributes, who};
use super::words::{flag, known, not_allowed, word};
use crate::condition;
use crate::definition::{CopyMoment, CopyRule, Deadline, DeadlineAction, Text};
use crate::dialect::{At, Context, Found, Spot, shown};
use crate::rules;
use crate::text::{text, valid_text};
use crate::timer::{is_date_time, is_duration};

/// How a file names the action of a deadline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Action {
    Remind,
    Pass,
    Reject,
    Escalate,
    Transfer,
    Line,
}

/// Reads a deadline. One without a time or an action is reported and gives `None`.
pub(super) fn deadline<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<Deadline> {
    known(context, (node, spot), &["after", "action", "to", "decision", "businessTime"]);
    let business_time = flag(context, (node, spot), "businessTime", false);
    let actions = [
        ("remind", Action::Remind),
        ("pass", Action::Pass),
        ("reject", Action::Reject),
        ("escalate", Action::Escalate),
        ("transfer", Action::Transfer),
        ("line", Action::Line),
    ];
    let had_errors = context.errors;
    let action = word(context, (node, spot), "action", &actions);
    if action.is_none() && context.errors == had_errors {
        incomplete(context, spot, "what happens (action)");
    }
    let after = after(context, (node, spot));
    let (action, after) = (action?, after?);
    if business_time && matches!(&after, Text::Literal(literal) if is_date_time(literal)) {
        let why = "only a duration can count working time";
        not_allowed(context, (node, spot), "businessTime", why);
    }
    let action = action_of(context, (node, spot), action)?;
    Some(Deadline { after, action, business_time })
}

fn incomplete(context: &mut Context<'_>, spot: Spot<'_>, what: &str) {
    let message = format!("The deadline does not say {what}.");
    let hint = "Write after and action. A transfer also needs to, and a line needs decision.";
    context.report(rules::DEADLINE_INVALID, spot, message, hint);
}

fn action_of<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    action: Action,
) -> Option<DeadlineAction> {
    let (to, decision) = (context.plain(node, "to"), context.plain(node, "decision"));
    if to.is_some() && action != Action::Transfer {
        not_allowed(context, (node, spot), "to", "only action=\"transfer\" goes to somebody");
    }
    if decision.is_some() && action != Action::Line {
        not_allowed(context, (node, spot), "decision", "only action=\"line\" has a decision");
    }
    match action {
        Action::Remind => Some(DeadlineAction::Remind),
        Action::Pass => Some(DeadlineAction::Pass),
        Action::Reject => Some(DeadlineAction::Reject),
        Action::Escalate => Some(DeadlineAction::Escalate),
        Action::Transfer => {
            if to.is_none() {
                incomplete(context, spot, "whom the task goes to (to)");
            }
            to.map(|found| DeadlineAction::Transfer(text(found)))
        }
        Action::Line => {
            if decision.is_none() {
                incomplete(context, spot, "with which decision the task ends (decision)");
            }
            decision.map(|found| DeadlineAction::Line(found.value.to_owned()))
        }
    }
}

fn after<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<Text> {
    let Some(found) = context.plain(node, "after") else {
        incomplete(context, spot, "when it passes (after)");
        return None;
    };
    let is_valid = |text: &str| is_duration(text) || is_date_time(text);
    let hint =
        "Write a duration such as P2D, a date-time such as 2030-01-31T09:30:00Z, or an expression.";
    let problem = (rules::DEADLINE_INVALID, "The deadline passes after", hint);
    valid_text(context, spot, found, is_valid, problem)
}

/// Reads attribute `name` as a duration. An expression is not allowed.
pub(crate) fn whole_duration<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    name: &str,
) -> Option<String> {
    let found = context.plain(node, name)?;
    if !is_duration(found.value) {
        let message = format!("{name} is {}.", shown(found.value));
        let hint = "Write an ISO 8601 duration such as PT1H or P2D.";
        context.report(rules::DEADLINE_INVALID, spot.at(found.position), message, hint);
        return None;
    }
    Some(found.value.to_owned())
}

/// When a copy of a task is sent.
pub(super) const OF_TASK: [(&str, CopyMoment); 3] = [
    ("opened", CopyMoment::Opened),
    ("decided", CopyMoment::Decided),
    ("rejected", CopyMoment::Rejected),
];
/// When a copy of a task without a holder is sent.
pub(super) const OF_PASSED: [(&str, CopyMoment); 1] = [("passed", CopyMoment::Passed)];
/// When a copy of the process is sent.
pub(crate) const OF_PROCESS: [(&str, CopyMoment); 1] = [("ended", CopyMoment::Ended)];

/// Reads a copy that is sent at one of `moments`. If there is only one, the file need not name it.
/// If the copy goes to whoever handled a node, `name` is called with it.
pub(crate) fn copy<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    moments: &[(&str, CopyMoment)],
    name: impl FnOnce(&'a str, Found<'a>),
) -> Option<CopyRule> {
    let had_errors = context.errors;
    let is_all_known = known(context, (node, spot), &attributes(&["when", "condition"]));
    let moment = match (word(context, (node, spot), "when", moments), moments) {
        (None, [(_, only)]) if context.errors == had_errors => Some(*only),
        (moment, _) => moment,
    };
    if moment.is_none() && context.errors == had_errors {
        let message = "The copy does not say when it is sent.";
        let hint = "Write when=\"opened\", \"decided\" or \"rejected\".";
        context.report(rules::APPROVAL_WORD_UNKNOWN, spot, message, hint);
    }
    let condition = context
        .plain(node, "condition")
        .map(|found| condition::read_found(context, found, spot, false));
    if context.plain(node, "resolver").is_some() {
        not_allowed(context, (node, spot), "resolver", "a resolver cannot choose who gets a copy");
    }
    let to = who(context, (node, spot), is_all_known, name);
    Some(CopyRule { to: to?, moment: moment?, condition })
}
