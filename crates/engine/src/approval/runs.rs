//! Adds one more run to an open parallel multi-instance activity. This is like a fork that gets
//! another branch before its join. Like an added approver, it comes again when its activity opens again in the
//! same round.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::added_before::{has_passed_earlier_task, is_done_again};
use super::earlier_call::{self, Shared};
use super::permissions::check_holder;
use crate::account::{Point, calls, choices, still_to_come};
use crate::command::Operator;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::event::{BackKind, LoopPlan, RunAdded, UndoneBy};
use crate::instance::Instance;
use crate::key::LocalId;
use crate::operation::{activity_of, check_bytes};
use crate::rejection::Rejection;

/// Adds a run. The task of a run also names its activity. If the loop is paused, the run starts
/// when it goes on.
pub(crate) fn add_run(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    activity: LocalId,
    item: Option<&Value>,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    check_holder(ctx, operator)?;
    let named = activity_of(ctx, activity);
    let open = ctx.state().activity(named).ok_or(Rejection::ActivityNotOpen(activity))?;
    let activity = match repetition::loop_of(ctx.state(), open.branch) {
        Some((around, element)) if element == open.element => around,
        _ => named,
    };
    let refuse =
        |reason: String| Err(Rejection::OperationNotPossible { operation: "add_run", reason });
    let Some(found) = repetition::state_of(ctx.state(), activity) else {
        return refuse("the activity is no multi-instance activity".to_owned());
    };
    let Some(total) = found.plan.total.filter(|_| !found.plan.sequential) else {
        return refuse("only parallel multi-instance activities get further runs".to_owned());
    };
    let runs_max = ctx.limits.loop_runs_max;
    if total as usize >= runs_max {
        return refuse(format!("it has {total} runs, the limit is {runs_max}"));
    }
    match (&found.plan.items, item) {
        (Some(_), None) => return refuse("it runs over a collection; send an item".to_owned()),
        (None, Some(_)) => return refuse("it runs over no collection; send no item".to_owned()),
        _ => {}
    }
    if let Some(guard) = item.and_then(|_| guard_of_items(ctx, open.element)) {
        let guard = &ctx.element(guard).id;
        return refuse(format!(
            "{guard} guards its collection and has not seen this item; change the collection instead"
        ));
    }
    let is_paused = found.paused.is_some();
    let bytes = item.map_or(0, Value::size_bytes);
    check_bytes("the item", bytes, ctx.limits.variable_bytes_max)?;
    let kept = found.plan.items.as_ref().map_or(0, Value::size_bytes);
    check_bytes("the collection", kept + bytes, ctx.limits.variables_bytes_max)?;
    if let Some(item) = item {
        // In the collection, the item is one level deeper.
        let within = Value::List(vec![item.clone()].into()).weight_within(usize::MAX);
        if let Err(error) = within {
            return refuse(format!("with the item {}", error.message));
        }
    }
    let (item, by) = (item.cloned(), operator.user.clone());
    let reason = reason.map(str::to_owned);
    ctx.emit(RunAdded { activity, item, by, reason });
    if !is_paused {
        repetition::make_runs(ctx, activity);
    }
    Ok(())
}

/// The added runs that a repeated activity needs again when a branch opens it with a plan.
pub(crate) fn runs_still_owed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    plan: &LoopPlan,
) -> Vec<RunAdded> {
    let (state, source) = (ctx.state(), ctx.element(element));
    let moved = state.branch(branch).readmission.as_ref().map(|it| it.kind);
    let is_retracted = |at: u64| {
        let mut undone = state.decisions().iter().filter_map(|it| it.undone.as_ref());
        state.account().submitted_at() < at
            && undone
                .any(|it| it.revision > at && it.operation == UndoneBy::Back(BackKind::Retract))
    };
    let is_same_round = |at: u64| {
        let has_other_items =
            ctx.model.read_by_runs(element).iter().any(|it| state.changed_at(it) > at);
        !has_other_items && !has_passed_earlier_task(ctx, branch, element, at)
    };
    let is_task = matches!(source.kind, ElementKind::UserTask(_));
    let stays = |at: u64| match moved {
        Some(kind) => !kind.is_of_administrator(),
        None => is_done_again(ctx, element) || is_retracted(at) || (is_task && is_same_round(at)),
    };
    let own = state.runs_added_at((branch, element)).filter(|it| stays(it.0));
    let mut found = Vec::from_iter(own.map(|it| it.1.clone()));
    if state.visits(element) == 1 && state.parent().is_some() {
        let of_call = |there: &Ctx<'_>, shared: Shared| {
            let node = earlier_call::same_node(ctx, element, there);
            let node = node.filter(|it| shared.round && there.state().visits(*it) > 0)?;
            let added = there.state().runs_added_at((Instance::ROOT_BRANCH, node));
            Some(Vec::from_iter(added.map(|it| it.1.clone())))
        };
        found.extend(
            earlier_call::replaced(ctx, of_call).into_iter().flatten().next().into_iter().flatten(),
        );
    }
    // Whoever added a payment, or work for a worker, decides whether that is done again.
    let pays = |it| ctx.model.is_inside(it, element) && calls::leads_to_payment(ctx, it);
    let asks_people = !found.is_empty()
        && !plan.sequential
        && !matches!(source.kind, ElementKind::ServiceTask(_))
        && !choices::all(ctx).any(pays);
    found.retain(|it| match (&plan.items, &it.item) {
        (Some(Value::List(items)), Some(item)) => asks_people && !items.contains(item),
        (items, item) => asks_people && items.is_none() && item.is_none(),
    });
    found
}

/// A node that guards the collection of an activity or what is made of that, and has decided or was left out. One more run of a task that pays nothing only asks one
/// more person.
fn guard_of_items(ctx: &Ctx<'_>, activity: ElementIndex) -> Option<ElementIndex> {
    let source = ctx.element(activity);
    if matches!(source.kind, ElementKind::UserTask(_)) && source.extras().pays != Some(true) {
        return None;
    }
    let names = Vec::from_iter(
        ctx.model.read_by_runs(activity).iter().flat_map(|it| ctx.model.made_of(it)),
    );
    let visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let decided = visits.filter(|it| it.done.is_some() || !it.called.is_empty());
    let earlier = choices::all(ctx)
        .filter(|it| still_to_come(ctx.model.definition(), &[Point::In(*it)]).contains(&activity));
    decided.map(|it| it.element).chain(earlier).find(|node| {
        ctx.model.around(*node).all(|it| it != activity)
            && names.iter().any(|name| choices::concerns(ctx, *node, name, false))
    })
}
