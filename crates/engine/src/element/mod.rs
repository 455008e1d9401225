//! The work of each kind of element, one file each. There is a `match` without a wildcard, so the
//! compiler lists every place that a new kind concerns.
//!
//! A branch goes through the stages of an element in this order: it enters, prepares (repetition,
//! input mappings, handlers before the work), does the work, leaves (handlers after the work),
//! finishes (output mappings, and remembering what can be undone), and takes the outgoing flows.

pub(crate) mod ad_hoc;
pub(crate) mod beans;
pub(crate) mod boundary_event;
pub(crate) mod business_rule_task;
pub(crate) mod call_activity;
pub(crate) mod catch_event;
pub(crate) mod compensation;
pub(crate) mod complex_gateway;
pub(crate) mod continuation;
pub(crate) mod end_event;
pub(crate) mod event_based_gateway;
pub(crate) mod event_sub_process;
mod exclusive_gateway;
pub(crate) mod handler;
pub(crate) mod inclusive_gateway;
pub(crate) mod io_mapping;
pub(crate) mod job;
pub(crate) mod parallel_gateway;
mod pass_through;
pub(crate) mod receive_task;
pub(crate) mod repetition;
pub(crate) mod service_task;
mod start_event;
pub(crate) mod sub_process;
pub(crate) mod throw_event;
pub(crate) mod user_task;
pub(crate) mod waiting;

use bpmn::{ElementIndex, ElementKind, FlowIndex, Repeat};

use crate::account::rules;
use crate::account::{self, Point, elsewhere, last_check, refusals, refused_ends};
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::event::{BranchReadmitted, IncidentCode, NodeEntered, Readmission};
use crate::flow::{condition, join, last_look, merge};
use crate::instance::Stage;
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::{NodeSide, approval};
use crate::{back, operation, people};

/// A branch reaches `element` by `flow`. It does not enter a join by itself: a join is entered when
/// it fires.
pub(crate) fn arrive(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, flow: FlowIndex) {
    if join::is_join(ctx.element(element)) {
        join::wait(ctx, branch, element, flow);
    } else if !merge::takes_in(ctx, branch, element) {
        enter(ctx, branch, element, Some(flow));
    }
}

/// A branch enters `element`. This adds a visit to its path. Then it prepares for the work.
pub(crate) fn enter(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    flow: Option<FlowIndex>,
) {
    let at = ctx.now;
    ctx.emit(NodeEntered { branch, element, flow, at });
    ctx.push(Move::Prepare { branch, element });
}

/// Prepares for the work.
pub(crate) fn prepare(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let source = ctx.element(element);
    // If a branch was stopped on its way into a join, it has entered the join but still has to
    // wait.
    let came_by = ctx.state().branch(branch).path.last().and_then(|visit| visit.flow);
    if let Some(flow) = came_by
        && join::is_join(source)
    {
        return join::wait(ctx, branch, element, flow);
    }
    let is_run = repetition::is_run(ctx.state(), branch, element);
    if !matches!(source.kind, ElementKind::UserTask(_))
        || (source.extras().repeat.is_some() && !is_run)
    {
        forget_people(ctx, branch);
    }
    if refusals::end_if_lost(ctx, branch, &[Point::In(element)])
        || (!is_run && waiting::for_undoing(ctx, branch, element))
        || approval::open_step(ctx, branch, element, true)
        || elsewhere::holds_up(ctx, branch, element, Stage::Entering)
        || continuation::holds_up(ctx, branch, element, NodeSide::Before)
    {
        return;
    }
    begin(ctx, branch, element);
}

/// The people of a task that was about to open again are not those of the next one.
fn forget_people(ctx: &mut Ctx<'_>, branch: LocalId) {
    if let Some(Readmission { kind, vote: Some(_) }) = ctx.state().branch(branch).readmission {
        ctx.emit(BranchReadmitted { branch, readmission: Readmission { kind, vote: None } });
    }
}

/// Goes on with that, once nothing holds the branch up.
pub(crate) fn begin(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    if beans::ask(ctx, branch, element, beans::Place::Entry) {
        return;
    }
    let is_run = repetition::is_run(ctx.state(), branch, element);
    if let Some(repeat) = &ctx.element(element).extras().repeat
        && !is_run
    {
        return match repeat {
            Repeat::MultiInstance(plan) => repetition::open(ctx, branch, element, plan),
            Repeat::Loop { test_before, condition, .. } => {
                repetition::open_loop(ctx, branch, element, *test_before, condition.as_ref());
            }
        };
    }
    match is_skipped(ctx, branch, element) {
        Ok(true) => return pass_over(ctx, branch, element, false),
        Ok(false) => {}
        Err(message) => {
            let code = IncidentCode::ExpressionFailed;
            return ctx.stop(branch, element, Stage::Entering, code, message);
        }
    }
    if let Err(message) = io_mapping::take_in(ctx, branch, element) {
        let code = IncidentCode::ExpressionFailed;
        return ctx.stop(branch, element, Stage::Entering, code, message);
    }
    handler::next(ctx, branch, element, handler::Phase::Before, 0);
}

/// Skip expressions of the Java engines are only used if a variable of the instance turns them on.
pub(crate) fn skip_of<'a>(
    ctx: &Ctx<'a>,
    branch: LocalId,
    element: ElementIndex,
) -> Option<&'a bpmn::Expression> {
    let says = |name| ctx.state().variable(branch, name) == Some(&expr::Value::Bool(true));
    let skip = ctx.element(element).extras().skip.as_ref();
    skip.filter(|_| {
        says("_FLOWABLE_SKIP_EXPRESSION_ENABLED") || says("_ACTIVITI_SKIP_EXPRESSION_ENABLED")
    })
}

fn is_skipped(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Result<bool, String> {
    skip_of(ctx, branch, element).map_or(Ok(false), |it| evaluate::condition(ctx, branch, it))
}

/// The element does its work. This is called again when an incident that stopped it is resolved.
pub(crate) fn work(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> Result<(), Rejection> {
    if account::has_effect(ctx.element(element))
        && (operation::call::end_if_called_off(ctx, branch)
            || condition::look_before_work(ctx, branch, element)
            || last_look::spares_call(ctx, branch, element)
            || refusals::end_beside(ctx, branch, element)
            || refused_ends::end_before(ctx, branch, element)
            || waiting::for_an_earlier_job(ctx, branch, element)
            || elsewhere::holds_up(ctx, branch, element, Stage::Working)
            || last_check::stops_work(ctx, branch, element))
    {
        return Ok(());
    }
    if rules::stops_work(ctx, branch, element)
        || beans::ask(ctx, branch, element, beans::Place::Work)
    {
        return Ok(());
    }
    account::paid_before::rounds::keep_item(ctx, branch, element);
    match &ctx.element(element).kind {
        ElementKind::StartEvent(_) => start_event::work(ctx, branch, element),
        ElementKind::EndEvent(end) => throw_event::work(ctx, branch, element, &end.throws),
        ElementKind::CatchEvent(catch) => catch_event::work(ctx, branch, element, catch),
        ElementKind::ThrowEvent(throws) => throw_event::work(ctx, branch, element, throws),
        ElementKind::BoundaryEvent { .. } => boundary_event::work(ctx, branch, element),
        ElementKind::UserTask(task) => user_task::work(ctx, branch, element, task),
        ElementKind::ServiceTask(service) => {
            return service_task::work(ctx, branch, element, service);
        }
        ElementKind::ReceiveTask { message, .. } => {
            receive_task::work(ctx, branch, element, message);
        }
        ElementKind::BusinessRuleTask(rule) => {
            return business_rule_task::work(ctx, branch, element, rule);
        }
        ElementKind::PassThrough { .. } => pass_through::work(ctx, branch, element),
        ElementKind::CallActivity(call) => call_activity::work(ctx, branch, element, call),
        ElementKind::ExclusiveGateway => exclusive_gateway::work(ctx, branch, element),
        ElementKind::ParallelGateway => parallel_gateway::work(ctx, branch, element),
        ElementKind::InclusiveGateway => inclusive_gateway::work(ctx, branch, element),
        ElementKind::EventBasedGateway { .. } => event_based_gateway::work(ctx, branch, element),
        ElementKind::ComplexGateway { .. } => complex_gateway::work(ctx, branch, element),
        ElementKind::SubProcess { start, kind } => {
            sub_process::work(ctx, branch, element, *start, kind);
        }
    }
    Ok(())
}

/// The work is done: runs the handlers after it, then the next stage.
pub(crate) fn leave(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    if let ElementKind::UserTask(_) = ctx.element(element).kind {
        account::paid_before::rounds::keep_corrected_item(ctx, branch, element);
        people::keep_guarded(ctx, branch);
        if handler::has(ctx, element, handler::Phase::After) {
            approval::verdict::set(ctx, branch, element);
        }
    }
    handler::next(ctx, branch, element, handler::Phase::After, 0);
}

/// Applies the output mappings, and remembers an activity that can be undone.
pub(crate) fn finish(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    if beans::ask(ctx, branch, element, beans::Place::Outputs) {
        return;
    }
    if let Err(message) = io_mapping::give_out(ctx, branch, element) {
        let code = IncidentCode::ExpressionFailed;
        return ctx.stop(branch, element, Stage::Finishing, code, message);
    }
    if repetition::is_run(ctx.state(), branch, element) {
        return repetition::run_done(ctx, branch, element, true);
    }
    compensation::remember(ctx, branch, element);
    // Here the conditions still see the local variables. They are checked again before the lines are taken.
    if !ctx.element(element).boundary.is_empty()
        && !approval::has_step_behind(ctx, branch, element)
        && last_look::leads_away(ctx, branch, element)
    {
        return ctx.clear_locals(branch);
    }
    ctx.clear_locals(branch);
    // If the flow has gone back by itself, it goes on only after the temporary steps of the node.
    if ctx.state().account().went_back_by_itself()
        || !back::resume_straight_back(ctx, branch, element)
    {
        ctx.push(Move::Route { branch, element });
    }
}

/// Leaves an element without its end listeners and output mappings. Only work that `was_done` can be undone.
pub(crate) fn pass_over(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, was_done: bool) {
    forget_people(ctx, branch);
    if repetition::is_run(ctx.state(), branch, element) {
        return repetition::run_done(ctx, branch, element, was_done);
    }
    if was_done {
        compensation::remember(ctx, branch, element);
    }
    ctx.clear_locals(branch);
    ctx.push(Move::Route { branch, element });
}
