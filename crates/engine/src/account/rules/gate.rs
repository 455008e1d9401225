//! Checks the rules before work goes out, while it waits to be taken, and before an instance ends as approved.
//! What a rule has stopped goes on by itself once the rule is met.

use bpmn::{ENDPOINT_JOB, ElementIndex, ElementKind, HttpDialect, RuleKind};

use super::force::Force;
use super::judge::{self, Gate, Payer};
use super::votes::{self, Voter};
use crate::account::words;
use crate::approval;
use crate::command::Operator;
use crate::ctx::{Ctx, Move};
use crate::element::handler::{self, Phase};
use crate::event::{
    BranchUnparked, CallEvent, Event, IncidentCode, IncidentResolved, RuleResult, RuleVerdict,
    RulesChecked,
};
use crate::flow::region;
use crate::instance::{ActivityState, Incident, Instance, Job, Measure, Stage};
use crate::key::LocalId;
use crate::rejection::Rejection;

/// Stops a branch whose work a rule does not allow yet. True if it did.
pub(crate) fn stops_work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let is_no_work = matches!(
        ctx.element(element).kind,
        ElementKind::StartEvent(_) | ElementKind::ExclusiveGateway | ElementKind::ParallelGateway
    );
    let Some(force) = (!is_no_work).then(|| Force::of(ctx)).flatten() else { return false };
    let stopping = check(ctx, &force, Gate { branch: Some(branch), element, payer: Payer::Nobody });
    let Some(message) = message(&stopping) else { return false };
    ctx.park(branch, element, IncidentCode::RuleBroken, message);
    true
}

/// Stops a branch before a listener that pays, if a rule does not allow that yet. True if it did.
pub(crate) fn stops_listener(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    listener: usize,
) -> bool {
    let Some(force) = Force::of(ctx) else { return false };
    let Some(payer) = of_listener(ctx, &force, (branch, element), listener) else { return false };
    let gate = Gate { branch: Some(branch), element, payer };
    let Some(message) = message(&check(ctx, &force, gate)) else { return false };
    park(ctx, branch, gate, message);
    true
}

/// None unless a listener is the first of its phase that pays. After a stop the whole phase runs again, so a stop at
/// a later one would pay twice.
fn of_listener(
    ctx: &Ctx<'_>,
    force: &Force,
    (branch, element): (LocalId, ElementIndex),
    listener: usize,
) -> Option<Payer<'static>> {
    let is_first = |phase: &Phase| {
        let mut all = handler::job_types(ctx, element, *phase).into_iter();
        let first = all.find(|it| force.bindings.iter().any(|of| of.pays_by(ctx, branch, it.1)));
        first.is_some_and(|it| it.0 == listener)
    };
    [Phase::Before, Phase::After].into_iter().find(is_first).map(Payer::Listeners)
}

/// The listeners at which a rule has parked a branch. None if it stands at the work of its node.
pub(super) fn listeners_at(state: &Instance, parked: LocalId) -> Option<Phase> {
    let ActivityState::Parked { stage } = &state.activity(parked)?.state else { return None };
    [Phase::Before, Phase::After].into_iter().find(|it| it.stage() == *stage)
}

fn park(ctx: &mut Ctx<'_>, branch: LocalId, gate: Gate<'_>, message: String) {
    let stage =
        if let Payer::Listeners(phase) = gate.payer { phase.stage() } else { Stage::Working };
    ctx.stop(branch, gate.element, stage, IncidentCode::RuleBroken, message);
}

/// Keeps an instance without tokens from ending as approved at an element. True if it did.
pub(crate) fn stops_end(ctx: &mut Ctx<'_>, element: ElementIndex) -> bool {
    let Some(force) = Force::of(ctx) else { return false };
    let stopping = check(ctx, &force, Gate { branch: None, element, payer: Payer::Nobody });
    let Some(message) = message(&stopping) else { return false };
    ctx.raise(None, Instance::ROOT_BRANCH, element, IncidentCode::RuleBroken, message);
    true
}

/// Why an imported job may not go out, if the engine would do it at once. Others are checked when a worker takes them.
pub(crate) fn objection_to_call(ctx: &Ctx<'_>, id: LocalId) -> Option<String> {
    let job = ctx.state().job(id).filter(|it| is_work(it))?;
    if !job.job_type.starts_with(ENDPOINT_JOB) && HttpDialect::of(&job.job_type).is_none() {
        return None;
    }
    let force = Force::also_for_the_past(ctx)?;
    let open = ctx.state().activity(id)?;
    let gate = Gate { branch: Some(open.branch), element: open.element, payer: Payer::Nobody };
    let found = judge::results(ctx, &force, gate).into_iter().find(|it| it.verdict.stops())?;
    Some(format!("its call would go out at once, against the rule {}", found.rule.id))
}

/// Why a deadline may not pass a task that pays.
pub(crate) fn objection_to_pass(ctx: &Ctx<'_>, task: LocalId) -> Option<String> {
    let force = Force::of(ctx)?;
    let gate = Gate { payer: Payer::DeadlineOf(task), ..of_open(ctx, &force, task)?.gate };
    let results = judge::results(ctx, &force, gate);
    results
        .iter()
        .find(|it| it.verdict.stops())
        .map(|it| format!("the rule {} is not met", it.rule.id))
}

/// Refuses the claim of a payment by somebody whom a rule keeps from it. Another person can take it.
pub(crate) fn check_payer(
    ctx: &Ctx<'_>,
    item: LocalId,
    operator: &Operator,
) -> Result<(), Rejection> {
    let Some(force) = Force::of(ctx) else { return Ok(()) };
    let mut results = of_payer(ctx, &force, &Voter::of(ctx, item, operator));
    results.retain(|it| it.rule.kind == RuleKind::ApproverDoesNotPay);
    refusal(&results)
}

/// A person has decided, and no token has moved yet. Notes what a later check has to know.
///
/// # Errors
/// If this was a payment that a rule does not allow. It is judged with the values that it has brought, so the whole
/// command is rolled back.
pub(crate) fn decided(ctx: &mut Ctx<'_>, voter: &Voter<'_>) -> Result<(), Rejection> {
    let is_running = ctx.state().outcome().is_none();
    let Some(force) = is_running.then(|| Force::of(ctx)).flatten() else { return Ok(()) };
    let vote = ctx.state().decisions().last().expect("a person has decided");
    let (vote, approves) = (vote.revision, words::is_approval(vote.decision.as_deref()));
    let note = voter.note(ctx, &force, vote);
    ctx.emit(note);
    if approves && !voter.is_step && ctx.state().branches().contains_key(&voter.branch) {
        let results = of_payer(ctx, &force, voter);
        refusal(&results)?;
        record(ctx, voter.element, false, results);
    }
    Ok(())
}

fn of_payer(ctx: &Ctx<'_>, force: &Force, voter: &Voter<'_>) -> Vec<RuleResult> {
    if voter.is_step {
        return Vec::new();
    }
    let user = &voter.operator.user;
    let people = Vec::from_iter([user.clone()].into_iter().chain(votes::through(
        ctx,
        &force.directory,
        user,
    )));
    let gate =
        Gate { branch: Some(voter.branch), element: voter.element, payer: Payer::People(&people) };
    judge::results(ctx, force, gate)
}

fn refusal(results: &[RuleResult]) -> Result<(), Rejection> {
    results.iter().find(|it| it.verdict.stops()).map_or(Ok(()), |it| {
        Err(Rejection::RuleBroken { rule: it.rule.id.clone(), reason: told(it) })
    })
}

/// Something that waits at a place where rules are checked.
pub(super) struct Waiting {
    /// Its job, task or parked branch. None at the end.
    activity: Option<LocalId>,
    pub(super) gate: Gate<'static>,
}

/// What rules have stopped, and the jobs and tasks that are open.
pub(super) fn waiting(ctx: &Ctx<'_>, force: &Force) -> Vec<Waiting> {
    let state = ctx.state();
    let stops = state.incidents().values().filter(|it| it.code == IncidentCode::RuleBroken);
    let stops = stops.filter(|it| it.activity.is_none_or(|id| state.task(id).is_none()));
    let stops = stops.map(|it| {
        let branch = it.activity.map(|_| it.branch);
        let payer = it
            .activity
            .and_then(|id| listeners_at(state, id))
            .map_or(Payer::Nobody, Payer::Listeners);
        Waiting { activity: it.activity, gate: Gate { branch, element: it.element, payer } }
    });
    let open =
        state.activities().having(Measure::Jobs).chain(state.activities().having(Measure::Tasks));
    stops.chain(open.filter_map(|(id, _)| of_open(ctx, force, *id))).collect()
}

/// None for an activity that no rule is about.
fn of_open(ctx: &Ctx<'_>, force: &Force, id: LocalId) -> Option<Waiting> {
    let open = ctx.state().activity(id)?;
    let (branch, element) = (open.branch, open.element);
    let payer = match &open.state {
        ActivityState::Job(job) if is_work(job) => Payer::Nobody,
        ActivityState::Job(job) => {
            of_listener(ctx, force, (branch, element), job.handler? as usize)?
        }
        ActivityState::Task(_) if approval::step_of(ctx.state(), id).is_none() => {
            Payer::HolderOf(id)
        }
        _ => return None,
    };
    Some(Waiting { activity: Some(id), gate: Gate { branch: Some(branch), element, payer } })
}

/// Checks again what waits, once nothing moves, if the step may have changed what rules read. True if something goes
/// on now.
pub(crate) fn watch(ctx: &mut Ctx<'_>, before: &Instance, is_by_operator: bool) -> bool {
    let state = ctx.state();
    let matters = |it: &Event| {
        matches!(
            it,
            Event::Task(_)
                | Event::Back(_)
                | Event::Incident(_)
                | Event::Call(CallEvent::Completed(_))
        )
    };
    let has_moved = is_by_operator || ctx.events().iter().any(matters);
    let is_due = (has_moved || state.changed_since(before.revision()).next().is_some())
        && state.suspension().is_none()
        && ctx.held.is_none();
    let Some(force) = is_due.then(|| Force::of(ctx)).flatten() else { return false };
    let has_changed = state.changed_since(before.revision()).any(|name| {
        force.names.contains(name) || state.rule_waivers().any(|it| it.data.contains_key(name))
    });
    if !has_moved && !has_changed {
        return false;
    }
    let is_under_way =
        |id| before.job(id).is_some_and(|it| it.lease.is_some() || it.dispatch.is_some());
    let mut all = waiting(ctx, &force);
    all.retain(|it| match it.activity {
        // What this step has stopped was checked just now.
        Some(id) if id >= ctx.first_id => state.job(id).is_some() || state.task(id).is_some(),
        // To stop it for a rule that came later would only have it done twice.
        Some(id) if is_under_way(id) => has_changed,
        _ => true,
    });
    let mut goes_on = false;
    for it in all {
        goes_on |= check_again(ctx, &force, &it);
    }
    goes_on
}

/// A worker is about to take a job, which may be older than a rule. True if the job was stopped instead.
pub(crate) fn stops_lease(ctx: &mut Ctx<'_>, id: LocalId) -> bool {
    let is_offered =
        ctx.state().job(id).is_some_and(|it| it.lease.is_none() && it.dispatch.is_none());
    let Some(force) = is_offered.then(|| Force::of(ctx)).flatten() else { return false };
    let Some(job) = of_open(ctx, &force, id) else { return false };
    check_again(ctx, &force, &job);
    ctx.state().job(id).is_none()
}

/// False for the job of a listener, or of the engine itself.
fn is_work(job: &Job) -> bool {
    job.handler.is_none() && job.continues.is_none()
}

fn check_again(ctx: &mut Ctx<'_>, force: &Force, Waiting { activity, gate }: &Waiting) -> bool {
    let state = ctx.state();
    let is_own = |it: &Incident| it.code == IncidentCode::RuleBroken && it.activity == *activity;
    let incident =
        state.incidents().iter().find(|it| is_own(it.1)).map(|(id, it)| (*id, it.clone()));
    if activity.is_none() && state.is_alive(Instance::ROOT_REGION) {
        ctx.resolve_incidents(is_own);
        return false;
    }
    let is_new = |id: &LocalId| *id >= ctx.first_id;
    let is_gone = activity.map_or(incident.is_none(), |id| state.activity(id).is_none());
    if is_gone || (activity.is_none() && incident.as_ref().is_some_and(|it| is_new(&it.0))) {
        return false;
    }
    let is_task = matches!(gate.payer, Payer::HolderOf(_));
    let results = judge::results(ctx, force, *gate);
    let stopping: Vec<_> = results.iter().filter(|it| it.verdict.stops()).cloned().collect();
    // What goes on is checked and recorded once more.
    if !stopping.is_empty() || incident.is_none() || is_task {
        record(ctx, gate.element, gate.branch.is_none(), results);
    }
    // The task stays, so that it can be given to somebody else.
    let is_of_holder =
        is_task && stopping.iter().all(|it| it.rule.kind == RuleKind::ApproverDoesNotPay);
    match (message(&stopping), incident, activity.zip(gate.branch)) {
        (None, Some((id, incident)), _) => {
            ctx.emit(IncidentResolved { incident: id });
            go_on(ctx, &incident);
            return !is_task;
        }
        (Some(message), None, Some((id, branch))) if is_of_holder => {
            ctx.raise(Some(id), branch, gate.element, IncidentCode::RuleBroken, message);
        }
        (Some(message), incident, Some((id, branch)))
            if !is_of_holder && (is_task || incident.is_none()) =>
        {
            region::cancel_activity(ctx, id);
            park(ctx, branch, *gate, message);
        }
        // It names a rule that is met or waived by now, or lacks one.
        (Some(message), Some((id, old)), _) if !is_task && message != old.message => {
            ctx.emit(IncidentResolved { incident: id });
            ctx.raise(old.activity, old.branch, old.element, IncidentCode::RuleBroken, message);
        }
        _ => {}
    }
    false
}

/// Goes on with what a rule has stopped, once its incident is resolved. It is checked again.
pub(crate) fn go_on(ctx: &mut Ctx<'_>, incident: &Incident) {
    let Incident { branch, element, .. } = *incident;
    match incident.activity {
        Some(task) if ctx.state().task(task).is_some() => {}
        Some(activity) => {
            let listeners = listeners_at(ctx.state(), activity);
            ctx.emit(BranchUnparked { activity });
            match listeners {
                Some(phase) => handler::next(ctx, branch, element, phase, 0),
                None => ctx.push(Move::Work { branch, element }),
            }
        }
        None if ctx.state().is_alive(Instance::ROOT_REGION) => {}
        None => region::complete_scope(ctx, Instance::ROOT_REGION, element),
    }
}

/// Records how the request stands at a place, and returns what stops it.
fn check(ctx: &mut Ctx<'_>, force: &Force, gate: Gate<'_>) -> Vec<RuleResult> {
    let results = judge::results(ctx, force, gate);
    let stopping = results.iter().filter(|it| it.verdict.stops()).cloned().collect();
    record(ctx, gate.element, gate.branch.is_none(), results);
    stopping
}

fn record(ctx: &mut Ctx<'_>, element: ElementIndex, is_end: bool, results: Vec<RuleResult>) {
    let node = &ctx.element(element).id;
    let last = ctx.state().rule_checks().find(|it| it.node == *node);
    // Each end has its own check, and a rule that is gone must not stay the last word.
    let ends = is_end && !results.iter().any(|it| it.verdict.stops());
    let last = last.filter(|it| it.is_end == is_end);
    let is_news = last.map_or(!results.is_empty(), |it| ends || it.results != results);
    if is_news {
        ctx.emit(RulesChecked { node: node.clone(), is_end, results, at: ctx.now });
    }
}

/// What is wrong, without any value: the reader may not see all of them.
fn told(result: &RuleResult) -> String {
    let (rule, offenders) = (&result.rule, result.offenders.join(", "));
    if result.verdict == RuleVerdict::Unknown {
        let when = rule.when.as_deref().unwrap_or_default();
        return format!("its condition `{when}` is neither true nor false; set what it reads");
    }
    match rule.kind {
        RuleKind::Approval | RuleKind::ApprovalBeforePayment => {
            let who = [&rule.roles[..], &rule.groups, &rule.people].concat().join(" or ");
            format!("it lacks the approval of {who}; insert a temporary step here")
        }
        RuleKind::DifferentPeople => format!(
            "it has the approvals of {} of {} people; insert a temporary step here",
            result.approvals.len(),
            rule.count
        ),
        RuleKind::NotInitiator => format!(
            "{offenders} has approved as the initiator or in the initiator's place; reroute to that node, and reassign it"
        ),
        RuleKind::ApproverDoesNotPay => {
            format!("{offenders} has approved; another person has to pay")
        }
    }
}

fn message(stopping: &[RuleResult]) -> Option<String> {
    let told = stopping
        .iter()
        .map(|it| format!("the rule {} stops the request: {}", it.rule.id, told(it)));
    let mut told: Vec<String> = told.collect();
    told.dedup();
    (!told.is_empty()).then(|| format!("{}; or have it waived", told.join("; ")))
}
