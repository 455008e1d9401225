//! Deadlines of tasks: timers that start when a task opens and end with it, and their effects. For
//! business time, the calendar of the directory is used once, when a deadline starts.

pub(crate) mod restart;

use bpmn::{Approval, Deadline, DeadlineAction, ElementIndex, ElementKind};

use crate::account::weight::{self, Weight};
use crate::account::{objections, paid_before, rests, words};
use crate::approval::{lost_refusals, vote};
use crate::ctx::{Automatism, Ctx};
use crate::data::evaluate::name;
use crate::data::{clock, form};
use crate::event::{
    AssignedHow, Automatic, IncidentCode, ItemChange, ItemChanged, Purpose, TimerArmed, TimerFired,
};
use crate::instance::{ActivityState, WorkItem};
use crate::key::{LocalId, Millis};
use crate::people::{self, Opening, Seat};
use crate::time::schedule::{Schedule, is_duration};
use crate::time::timer;
use crate::{REJECT, approval, is_refusal};

/// Starts the deadlines of a task that has just opened. If one can't start, there is an incident,
/// but people can still work on the task.
pub(crate) fn arm(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
) {
    let deadlines = (0u32..)
        .zip(&rules.deadlines)
        .map(|(index, it)| (Purpose::Deadline(index), due(ctx, branch, it)));
    let here = Some(ctx.element(element).position);
    let timeouts = ctx.model.definition().handlers.iter().enumerate().filter_map(|(index, it)| {
        let timer = it.timer.as_ref().filter(|_| it.owner == here)?;
        Some((Purpose::Timeout(index), timer::schedule_of(ctx, branch, timer)))
    });
    for (purpose, due) in deadlines.chain(timeouts).collect::<Vec<_>>() {
        arm_one(ctx, task, branch, element, purpose, due);
    }
}

fn arm_one(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    branch: LocalId,
    element: ElementIndex,
    purpose: Purpose,
    due: Result<Schedule, (IncidentCode, String)>,
) {
    match due {
        Ok(Schedule { due, every, .. }) => {
            let (timer, at) = (ctx.next_id(), ctx.now);
            timer::arm(
                ctx,
                TimerArmed {
                    timer,
                    branch,
                    element,
                    host: Some(task),
                    due,
                    repeats_left: Some(0),
                    every,
                    purpose,
                    at,
                },
            );
        }
        Err((code, message)) => {
            let message = format!("{message}; the task is open without this deadline");
            ctx.raise(Some(task), branch, element, code, message);
        }
    }
}

fn due(
    ctx: &Ctx<'_>,
    branch: LocalId,
    deadline: &Deadline,
) -> Result<Schedule, (IncidentCode, String)> {
    let after = clock::time(ctx, branch, &deadline.after)
        .map_err(|message| (IncidentCode::ExpressionFailed, message))?;
    timer::read(ctx, |present| match deadline.business_time {
        true => present.once_in_business_time(&after),
        false => present.once(&after),
    })
}

/// A deadline has passed. The caller has checked that its timer is open and due.
pub(crate) fn passed(ctx: &mut Ctx<'_>, timer: LocalId, index: u32) {
    let Some(activity) = ctx.state().activity(timer) else { return };
    let ActivityState::Timer(state) = &activity.state else { return };
    let (element, host) = (activity.element, activity.state.host());
    let fired = (index, activity.revision, state.due);
    ctx.emit(TimerFired { timer, at: ctx.now });
    let Some(task) = host.filter(|host| ctx.state().task(*host).is_some()) else { return };
    let ElementKind::UserTask(source) = &ctx.element(element).kind else { return };
    let Some(deadline) = source.rules().deadlines.get(index as usize) else { return };
    if let Some(why) = ctx.stopped.get(&Automatism::Deadline) {
        let why = format!("its deadline may not decide it: {why}");
        return trouble(ctx, task, IncidentCode::PreEventBlocked, &why);
    }
    let ended = |ctx: &mut Ctx<'_>, decision: &str| {
        approval::conclude(ctx, task, Some(decision.to_owned()), None, Some(Automatic::Deadline));
    };
    match &deadline.action {
        DeadlineAction::Remind => remind(ctx, task),
        DeadlineAction::Pass => approve(ctx, task, fired, None),
        DeadlineAction::Reject => ended(ctx, REJECT),
        DeadlineAction::Line(word) if approval::is_approval(Some(word)) => {
            approve(ctx, task, fired, Some(word));
        }
        DeadlineAction::Line(word) => ended(ctx, word),
        DeadlineAction::Escalate => escalate(ctx, task),
        DeadlineAction::Transfer(to) => {
            let branch = ctx.state().activity(task).expect("the task is open").branch;
            match name(ctx, branch, to) {
                Ok(to) => give_all(ctx, task, to.as_slice()),
                Err(message) => trouble(ctx, task, IncidentCode::ExpressionFailed, &message),
            }
        }
    }
}

const UNANSWERED: &str = "somebody who has refused has not decided again";
const SUSPENDED: &str =
    "it has run out while nobody could decide, because the instance was suspended";

/// Approves the task for everybody who has not decided, unless a person could not approve it now
/// either. Rejects that were made still count. `began` is the revision at which the deadline was started.
fn approve(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    (index, began, was_due): (u32, u64, Millis),
    word: Option<&str>,
) {
    let activity = ctx.state().activity(task).expect("the task is open");
    if form::lacks_fields(ctx, activity.branch, activity.element) {
        let why = "its deadline approves it, and a required field is empty";
        return trouble(ctx, task, IncidentCode::TargetDataMissing, why);
    }
    let (branch, element) = (activity.branch, activity.element);
    let rules = approval::rules_of(ctx.model, activity);
    let deadline = &rules.deadlines[index as usize];
    let anew = due(ctx, branch, deadline).ok().map(|it| it.due);
    let is_date = || clock::time(ctx, branch, &deadline.after).is_ok_and(|it| !is_duration(&it));
    let was_over = was_due < activity.opened_at || (was_due == activity.opened_at && is_date());
    let speaks_for = if word.is_some() { WorkItem::is_pending } else { WorkItem::is_open };
    let objection = || {
        word.is_none_or(crate::is_yes)
            .then(|| crate::account::rules::objection_to_pass(ctx, task))?
    };
    let passes = word.is_none_or(|it| weight::of(ctx, element, it) < Weight::Asks);
    let refusers = passes.then(|| objections::waiting_for(ctx, branch, element)).flatten();
    let why =
        who_must_decide(ctx, task, rules, speaks_for).or(refusers.as_ref().map(|_| UNANSWERED));
    // A cashier's task may lead to somebody else. A handler that ends has refunded, whichever line it took.
    let claims_money = if passes {
        paid_before::moves_money(ctx, element)
    } else {
        paid_before::may_refund(ctx, element)
    };
    let why = why.or(claims_money.then_some("only a person can say that the money has moved"));
    // A date can't start anew for a new value.
    let is_outdated = passes
        && anew.is_none_or(|it| it <= ctx.now)
        && !rests::of_vote(ctx, branch, element, began).is_empty();
    let why = why.or(is_outdated.then_some("a guarded value has changed since it began"));
    let why = why.or((passes && ctx.state().suspension().is_some()).then_some(SUSPENDED));
    let had_no_time = was_over && (passes || activity.visit > 1);
    let why = why.or(had_no_time.then_some("it was over before the task was opened")).map(|why| {
        let mut people = refusers.unwrap_or_default();
        people.extend(lost_refusals::objectors_in(ctx, task));
        match why == UNANSWERED && !people.is_empty() {
            true => format!("{why} ({})", Vec::from_iter(people).join(", ")),
            false => why.to_owned(),
        }
    });
    if let Some(why) = why.or_else(objection) {
        let why = format!("its deadline approves it, and {why}");
        return trouble(ctx, task, IncidentCode::NoParticipant, &why);
    }
    if word.is_none() && approval::pass_open_items(ctx, task) {
        if ctx.state().task(task).is_none() {
            return;
        }
        // Those who come next have as much time. A date leaves them none.
        let next = due(ctx, branch, deadline);
        if next.as_ref().is_ok_and(|it| it.due <= ctx.now) {
            let why =
                "its deadline approves it, and was over before the turn of those who come next";
            return trouble(ctx, task, IncidentCode::NoParticipant, why);
        }
        arm_one(ctx, task, branch, element, Purpose::Deadline(index), next);
        return;
    }
    let result = approval::if_silence_approves(ctx, task);
    let word = word.filter(|_| !is_refusal(&result)).map_or(result, str::to_owned);
    approval::conclude(ctx, task, Some(word), None, Some(Automatic::Deadline));
}

/// Why silence is no approval of a task.
fn who_must_decide(
    ctx: &Ctx<'_>,
    id: LocalId,
    rules: &Approval,
    speaks_for: fn(&WorkItem) -> bool,
) -> Option<&'static str> {
    let task = ctx.state().task(id)?;
    let returns = task.items.values().any(|it| vote::wants_return(rules, it));
    let element = ctx.state().activity(id)?.element;
    let is_gone = |item| Opening::of(element, task, item).is_forsaken(ctx);
    if words::signs_approvals(rules) {
        Some("an approval needs a signature")
    } else if returns || lost_refusals::has_one(ctx, id) {
        Some(UNANSWERED)
    } else if vote::needs_one_who_is_gone(rules, task, speaks_for, is_gone) {
        Some("it is the turn of somebody who has left or is not known")
    } else {
        None
    }
}

fn open_items(ctx: &Ctx<'_>, task: LocalId) -> Vec<LocalId> {
    let task = ctx.state().task(task);
    task.into_iter().flat_map(|task| task.open_items()).map(|(id, _)| id).collect()
}

fn change(ctx: &mut Ctx<'_>, item: LocalId, change: ItemChange) {
    ctx.emit(ItemChanged { item, change, by: None, at: ctx.now });
}

fn remind(ctx: &mut Ctx<'_>, task: LocalId) {
    for item in open_items(ctx, task) {
        change(ctx, item, ItemChange::Reminded);
    }
}

/// Gives each open work item to the nearest leader of its owner who may have it. For a substitute, the leaders of the
/// absent person come first.
fn escalate(ctx: &mut Ctx<'_>, task: LocalId) {
    let mut is_stuck = false;
    for item in open_items(ctx, task) {
        let Some((_, held)) = ctx.state().item(item) else { continue };
        let open = &ctx.state().activities()[&task];
        let absent = ctx.state().cover_of((open.branch, open.element), held).map(|it| it.1);
        let (owner, absent) = (held.owner().map(str::to_owned), absent.map(str::to_owned));
        let holders = match &owner {
            Some(owner) => vec![owner.clone()],
            None => held.data.candidate_users.clone(),
        };
        is_stuck |= !give(ctx, task, item, |opening, ctx| {
            let seat = |holder: &String| {
                let leaders =
                    absent.iter().chain([holder]).flat_map(|it| people::leaders_above(ctx, it));
                let mut seats = leaders.filter_map(|leader| opening.seat(ctx, &leader).ok());
                seats.find(|it| absent.is_none() || it.assignee.as_ref() != Some(holder))
            };
            Seat::one_of(holders.iter().filter_map(seat).collect())
        });
    }
    if is_stuck {
        let why = "its deadline passes it on to the leader of who has it, and there is none who may \
                   have it";
        trouble(ctx, task, IncidentCode::NoParticipant, why);
    }
}

fn give_all(ctx: &mut Ctx<'_>, task: LocalId, to: &[String]) {
    let mut is_stuck = false;
    for item in open_items(ctx, task) {
        is_stuck |= !give(ctx, task, item, |opening, ctx| {
            to.iter().find_map(|user| opening.seat(ctx, user).ok())
        });
    }
    if is_stuck {
        let why =
            "its deadline passes it on, and whom to is nobody, may not act, or takes part already";
        trouble(ctx, task, IncidentCode::NoParticipant, why);
    }
}

/// Gives a work item to a person who may have it. Its holder and helpers lose it. False if nobody
/// may have it.
fn give(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    item: LocalId,
    find: impl Fn(Opening<'_>, &Ctx<'_>) -> Option<Seat>,
) -> bool {
    let (Some(open), Some(activity)) = (ctx.state().task(task), ctx.state().activity(task)) else {
        return false;
    };
    let Some(seat) = find(Opening::of(activity.element, open, item), ctx) else { return false };
    let assigned = approval::assigned(AssignedHow::Escalated, seat, None);
    change(ctx, item, ItemChange::Assigned(assigned));
    true
}

fn trouble(ctx: &mut Ctx<'_>, task: LocalId, code: IncidentCode, why: &str) {
    let Some(activity) = ctx.state().activity(task) else { return };
    let (branch, element) = (activity.branch, activity.element);
    let node = &ctx.element(element).id;
    let message = format!("task {task} of {node}: {why}; reassign it, or decide it");
    ctx.raise(Some(task), branch, element, code, message);
}
