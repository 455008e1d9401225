//! A person decides a work item. Then either it is the next person's turn, or the task ends and the
//! flow leaves the node.

use std::cmp::Reverse;

use bpmn::{Approval, ElementIndex, ElementKind, Mode, OnReject};

use super::copies::copies_decided;
use super::outdated_votes::{ask_again, note_what_is_seen};
use super::vote;
use super::{absent_holder, lost_refusals, steps};
use crate::account::weight::{self, Weight};
use crate::account::{refusals, words};
use crate::back;
use crate::command::{Operator, Variables};
use crate::ctx::{Ctx, Move};
use crate::element::compensation;
use crate::event::{Automatic, ClosedHow, ItemChange, ItemChanged, TaskDecided, TaskOrigin};
use crate::flow::region;
use crate::instance::{Activity, ActivityState, ItemState, Task};
use crate::key::LocalId;
use crate::model::{Model, readers};
use crate::rejection::Rejection;
use crate::{APPROVE, REJECT, RETURN, is_refusal};

/// The effect of a return.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReturnVote {
    /// It was kept as an opinion, because others still have to decide, and the last of them counts.
    Pending,
    /// It takes effect: the flow goes back.
    Effective,
}

/// The rules for an open task. A temporary step, or a task of another element than a user task, has
/// the rules of a plain task.
pub(crate) fn rules_of<'m>(model: &'m Model, activity: &Activity) -> &'m Approval {
    match &activity.state {
        ActivityState::Task(task) => rules_at(model, activity.element, &task.origin),
        _ => rules_at(model, activity.element, &TaskOrigin::Flow),
    }
}

/// The rules for a task that has opened at a node for this reason.
pub(crate) fn rules_at<'m>(
    model: &'m Model,
    element: ElementIndex,
    origin: &TaskOrigin,
) -> &'m Approval {
    if matches!(origin, TaskOrigin::Inserted { .. }) {
        return Approval::PLAIN;
    }
    match &model.definition().element(element).kind {
        ElementKind::UserTask(task) => task.rules(),
        _ => Approval::PLAIN,
    }
}

/// A task and its rules.
pub(super) fn task_and_rules<'c, 'a>(
    ctx: &'c Ctx<'a>,
    task: LocalId,
) -> Option<(&'c Task, &'a Approval)> {
    let activity = ctx.state().activity(task)?;
    Some((ctx.state().task(task)?, rules_of(ctx.model, activity)))
}

/// True for a task without separate work items: only its one participant was ever in it.
pub(crate) fn is_plain(task: &Task, id: LocalId) -> bool {
    task.items.len() == 1 && task.items.contains_key(&id)
}

/// Refuses a decision that the rules of the node do not allow.
pub(crate) fn check_decision(
    ctx: &Ctx<'_>,
    task: LocalId,
    decision: Option<&str>,
    opinion: Option<&str>,
) -> Result<(), Rejection> {
    let activity = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(task))?;
    let rules = rules_of(ctx.model, activity);
    decision.map_or(Ok(()), |word| check_word(ctx, task, word))?;
    let is_wanted = is_wanted(&rules.opinion_for, decision);
    let is_given = opinion.is_some_and(|opinion| !opinion.trim().is_empty());
    if is_wanted && !is_given {
        let node = ctx.element(activity.element).id.clone();
        return Err(Rejection::OpinionRequired { node });
    }
    Ok(())
}

/// Refuses a word that the node does not take. The words of lines are only taken if the word of
/// this person would be the one that the lines read.
pub(crate) fn check_word(ctx: &Ctx<'_>, id: LocalId, word: &str) -> Result<(), Rejection> {
    let (task, rules) = task_and_rules(ctx, id).ok_or(Rejection::TaskNotOpen(id))?;
    let node = ctx.state().activities()[&id].element;
    let is_step = steps::step_of(ctx.state(), id).is_some();
    let reaches_lines = !is_step && (is_refusal(word) || vote::one_is_enough(rules, task));
    let is_lost = is_step && word != REJECT && is_refusal(word);
    let is_for_line = is_step
        && !words::is_yes(word)
        && !is_refusal(word)
        && readers::words_behind(ctx.model, node).contains(word);
    let reason = if vote::keeps_returns(rules) && word == RETURN {
        "`return` is no decision of this node; use return_task".to_owned()
    } else if planted::has(planted::Lapse::AnyWord) {
        return Ok(());
    } else if matches!(rules.mode, Mode::Vote { .. })
        && words::is_abstention(word)
        && weight::of(ctx, node, word) < Weight::Asks
    {
        format!("`{word}` would count as an approval in this vote; write `approve` or `reject`")
    } else if is_for_line {
        format!("no line reads `{word}` from a temporary step; write `approve` or `reject`")
    } else if is_lost || !words::is_taken(ctx.model, node, word, reaches_lines) {
        words::why_not(ctx.model, node, word, reaches_lines)
    } else {
        return Ok(());
    };
    Err(Rejection::OperationNotPossible { operation: "complete_task", reason })
}

/// True if something that is required for some decisions is required for this one. Every word that
/// counts as approval needs what `approve` needs.
pub(super) fn is_wanted(wanted_for: &[String], decision: Option<&str>) -> bool {
    let word = decision.unwrap_or(APPROVE);
    let plain = if words::is_approval(decision) { APPROVE } else { REJECT };
    wanted_for.iter().any(|it| it == "*" || it == word || it == plain)
}

/// A person decides an open work item. The task then goes on or ends.
pub(crate) fn decide(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    decision: Option<&str>,
    opinion: Option<&str>,
    variables: &Variables,
) {
    let (task, _) = ctx.state().item(item).expect("the caller has found it");
    let activity = ctx.state().activity(task).expect("a work item is of an open task");
    let (branch, element) = (activity.branch, activity.element);
    let change = ItemChange::Decided {
        decision: decision.map(str::to_owned),
        opinion: opinion.map(str::to_owned),
    };
    change_item(ctx, item, change, Some(&operator.user));
    match steps::step_of(ctx.state(), task) {
        Some(_) => ctx.set_variables(branch, variables),
        None => ctx.bring(branch, element, variables),
    }
    note_what_is_seen(ctx, branch, item);
    ask_again(ctx, task);
    go_on(ctx, task, Some(&operator.user), None);
}

/// A participant wants to return. If only the return of the last person who submits counts, an
/// earlier one is kept as a vote that neither approves nor rejects.
pub(crate) fn return_vote(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    opinion: Option<&str>,
) -> ReturnVote {
    let (id, _) = ctx.state().item(item).expect("the caller has found it");
    let (task, rules) = task_and_rules(ctx, id).expect("a work item is of an open task");
    // No colleague makes up for a signature, or answers an objection that was voided.
    let is_needed = || {
        let shared = task.unit_of(item).into_iter().flat_map(|it| &it.items);
        let mut shared = shared.filter_map(|it| task.items.get(it)).filter(|it| it.is_pending());
        (rules.mode == Mode::All && words::signs_approvals(rules))
            || shared.any(|it| lost_refusals::has_objected(ctx, id, it))
    };
    if !vote::keeps_returns(rules) || vote::is_last(rules, task, item) || is_needed() {
        return ReturnVote::Effective;
    }
    let change = ItemChange::Decided {
        decision: Some(RETURN.to_owned()),
        opinion: opinion.map(str::to_owned),
    };
    change_item(ctx, item, change, Some(&operator.user));
    go_on(ctx, id, Some(&operator.user), None);

    ReturnVote::Pending
}

/// Continues after a change in a task: the task ends if its votes decide it now; otherwise it may
/// be another person's turn.
pub(super) fn go_on(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    by: Option<&str>,
    automatic: Option<Automatic>,
) {
    if lost_refusals::has_veto_stayed(ctx, id) {
        return conclude(ctx, id, Some(REJECT.to_owned()), by, automatic);
    }
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    if let Some(verdict) = vote::verdict(rules, task)
        && (verdict.decision.as_deref().is_some_and(is_refusal)
            || !lost_refusals::is_awaited(ctx, id))
    {
        return conclude(ctx, id, verdict.decision, by, automatic);
    }
    for item in vote::unheard(rules, task) {
        change_item(ctx, item, ItemChange::Waits, None);
    }
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    let moot = vote::moot(rules, task);
    if moot.is_empty() {
        return take_turns(ctx, id);
    }
    for item in moot {
        change_item(ctx, item, ItemChange::Closed(ClosedHow::Superseded), None);
    }
    // The task may have waited only for one of these.
    go_on(ctx, id, by, automatic);
}

/// A deadline approves for those whose turn it is, if others would come after them. True if it did.
pub(crate) fn pass_open_items(ctx: &mut Ctx<'_>, id: LocalId) -> bool {
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    if !vote::is_needed_after_open_items(rules, task) {
        return false;
    }
    let open = task.open_items().map(|(item, it)| (item, it.owner().map(str::to_owned)));
    for (item, holder) in open.collect::<Vec<_>>() {
        change_item(ctx, item, ItemChange::Passed(Automatic::Deadline), holder.as_deref());
    }
    go_on(ctx, id, None, Some(Automatic::Deadline));
    true
}

/// Opens the work items whose turn it is, and lets the others wait.
pub(crate) fn take_turns(ctx: &mut Ctx<'_>, id: LocalId) {
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    for item in vote::needed_again(rules, task) {
        absent_holder::needed_again(ctx, id, item);
    }
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    let node = ctx.element(ctx.state().activities()[&id].element);
    let changed: Vec<(LocalId, bool)> = vote::turns(node, rules, task)
        .into_iter()
        .filter(|(item, opens)| task.items[item].is_open() != *opens)
        .collect();
    for (item, opens) in changed {
        let change = if opens { ItemChange::Opened } else { ItemChange::Waits };
        change_item(ctx, item, change, None);
        if opens && absent_holder::turn_comes(ctx, id, item) {
            // Somebody was taken out, so the votes of the others may decide the task.
            return go_on(ctx, id, None, None);
        }
    }
    absent_holder::tell_if_nobody_can(ctx, id);
}

pub(super) fn change_item(ctx: &mut Ctx<'_>, item: LocalId, change: ItemChange, by: Option<&str>) {
    let (by, at) = (by.map(str::to_owned), ctx.now);
    ctx.emit(ItemChanged { item, change, by, at });
}

/// Ends a task with a decision. `by` is the person who made the difference, if there is one.
pub(crate) fn conclude(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    decision: Option<String>,
    by: Option<&str>,
    automatic: Option<Automatic>,
) {
    let activity = ctx.state().activity(id).expect("the task is open");
    let (branch, element) = (activity.branch, activity.element);
    let task = ctx.state().task(id).expect("the activity is a task");
    let left: Vec<LocalId> =
        task.items.iter().filter(|(_, item)| item.is_pending()).map(|(id, _)| *id).collect();
    let opinion = last_reject(task);
    let result = decision.as_deref().unwrap_or(APPROVE);
    let decision = heavier_word(ctx, id, result, automatic.is_some()).or(decision);
    let step = steps::step_of(ctx.state(), id);
    for item in left {
        change_item(ctx, item, ItemChange::Closed(ClosedHow::Superseded), None);
    }
    ctx.emit(TaskDecided {
        task: id,
        decision: decision.clone(),
        opinion: None,
        by: by.map(str::to_owned),
        is_vote: false,
        automatic,
        at: ctx.now,
    });
    region::close_attached(ctx, id);
    let word = decision.as_deref();
    if let Some(step) = step {
        return steps::taken(ctx, step, branch, element, word, by, opinion.as_deref());
    }
    copies_decided(ctx, branch, element, word);
    leave(ctx, branch, element, word, by, opinion.as_deref());
}

/// The word that outweighs the result of a task, if one does: `rework` beside approvals, a final refusal beside one
/// that can be appealed, or an approval beside a shortcut. Those who are silent count with the result.
fn heavier_word(ctx: &Ctx<'_>, id: LocalId, result: &str, has_silent: bool) -> Option<String> {
    let (task, rules) = task_and_rules(ctx, id)?;
    let mut said = Vec::from_iter(vote::words(rules, task, is_refusal(result)));
    if said.iter().all(|it| *it == result || (words::is_yes(it) && words::is_yes(result))) {
        return None;
    }
    said.extend((has_silent || !words::is_yes(result)).then_some(result));
    let node = ctx.state().activity(id)?.element;
    let weighed = said.into_iter().map(|word| (weight::of(ctx, node, word), word));
    let (heaviest, word) = weighed.min_by_key(|it| (Reverse(it.0), it.1 != result))?;
    let word = if heaviest == Weight::Plain && !is_refusal(word) { APPROVE } else { word };
    // A part of the votes does not lead further than the word of a deadline.
    let may_win = !has_silent
        || words::is_yes(result)
        || heaviest == Weight::Asks
        || heaviest >= Weight::GoesBack;
    (may_win && heaviest != weight::of(ctx, node, result)).then(|| word.to_owned())
}

/// The opinion of the person who rejected last.
fn last_reject(task: &Task) -> Option<String> {
    let rejects = task.items.values().filter_map(|item| match &item.state {
        ItemState::Decided { decision, opinion, at, .. }
            if decision.as_deref().is_some_and(is_refusal) =>
        {
            Some((*at, opinion))
        }
        _ => None,
    });
    rejects.max_by_key(|(at, _)| *at).and_then(|(_, opinion)| opinion.clone())
}

/// Leaves a decided manual node, as its rules say.
pub(crate) fn leave(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    decision: Option<&str>,
    by: Option<&str>,
    opinion: Option<&str>,
) {
    let refusal = decision.filter(|word| is_refusal(word));
    if !refusal.is_some_and(|word| refuse(ctx, branch, element, word, by, opinion)) {
        ctx.push(Move::Leave { branch, element });
    }
}

/// The word for the decision of the task if everybody who has not decided approves.
pub(crate) fn if_silence_approves(ctx: &Ctx<'_>, task: LocalId) -> String {
    let found = task_and_rules(ctx, task);
    found.map_or_else(|| APPROVE.to_owned(), |(task, rules)| vote::if_silence_approves(rules, task))
}

/// A node was rejected. True if this ends the instance or sends the flow back. Otherwise the lines
/// of the node decide.
pub(super) fn refuse(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    word: &str,
    by: Option<&str>,
    opinion: Option<&str>,
) -> bool {
    let is_for_a_line =
        || word != REJECT && readers::words_behind(ctx.model, element).contains(word);
    let on_reject = match back::rules_of(ctx, element).on_reject {
        // A compensation handler does not decide whether the instance ends.
        _ if compensation::is_handler(ctx.state(), branch) => OnReject::Line,
        OnReject::Unsaid if refusals::is_lost_at_once(ctx, branch, element) => OnReject::Finish,
        _ if is_for_a_line() => OnReject::Line,
        rule => rule,
    };
    match on_reject {
        OnReject::Line | OnReject::Unsaid => return false,
        OnReject::Finish => refusals::end_rejected(ctx, element, by, opinion),
        OnReject::Return(to) => back::reject(ctx, branch, element, to, by, opinion),
    }
    true
}
