//! Going back undoes no payment unless a handler has finished. Whatever has led the flow back, and whichever way it takes
//! then, only an administrator lets another payment follow, or the request end with other values than were paid.

mod purpose;
mod refunds;
mod released;
pub(crate) mod rounds;
pub(crate) mod together;

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};
use expr::Value;

pub(crate) use purpose::Purpose;

use super::recount::Retry;
use super::{
    Entry, Point, called, calls, can_approve, can_reach, choices, interrupted, pays, rests,
    waivers, way,
};
use crate::approval::valid_decisions;
use crate::back::{Held, Spot, why_not_correct};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{Automatic, DebtKind, Fate, Waived};
use crate::flow::route;
use crate::instance::{
    Activity, DECISION, Doer, EffectRecord, EffectState, Instance, Place, Transition, Visit,
    VisitId,
};
use crate::key::{Key, LocalId};
use crate::{APPROVE, is_refusal, is_yes};

/// The id of this debt among those of its kind. That of a skipped refund is the revision at which its payment began.
const ID: u64 = 0;

/// The debt of a payment while one that the flow has gone back over stays.
pub(super) fn before_payment(
    ctx: &Ctx<'_>,
    branch: LocalId,
    payment: ElementIndex,
) -> Option<Entry> {
    fn of_callers(ctx: &Ctx<'_>) -> Vec<String> {
        let read = |it: &Ctx<'_>, call: &Activity| {
            let broken_off = broken_off(it, call.branch).into_iter().flat_map(|it| it.0);
            [dropped(it), broken_off.collect(), of_callers(it)].concat()
        };
        calls::in_caller(ctx, read).unwrap_or_default()
    }
    if let Some((name, since)) = rounds::changed_item(ctx, branch) {
        let reason =
            format!("{name}, which says what is paid, has changed since this payment began");
        if let Some(debt) = debt(ctx, (payment, since), reason) {
            return Some(debt);
        }
    }
    let (repeated, hint) = rounds::repeated_by(ctx, branch).unzip();
    let hint = hint.map_or(String::new(), |it| format!(" ({it})"));
    let earlier = repeated.into_iter().chain(broken_off(ctx, branch));
    let (earlier, since): (Vec<_>, Vec<_>) = earlier.unzip();
    let since = since.into_iter().max().unwrap_or_default();
    let reason = match list([dropped_with_calls(ctx), earlier.concat(), of_callers(ctx)].concat()) {
        Some(nodes) => {
            format!("{nodes} may have paid before, and nothing has undone that{hint}")
        }
        None => {
            let event = &ctx.element(released::undone_throw(ctx, branch)?).id;
            format!(
                "the flow has gone back to before what {event} has caught, which starts this payment"
            )
        }
    };
    debt(ctx, (payment, since), reason)
}

/// The debt of an end if the flow has gone back over the last payment, and a guarded value has changed since. An earlier
/// one, such as a deposit, was made for the values of its time.
pub(super) fn before_end(ctx: &Ctx<'_>, end: ElementIndex) -> Option<Entry> {
    let (state, left) = (ctx.state(), rounds::left_at_end(ctx));
    if state.account().cut_at() == 0 && left.is_empty() {
        return None;
    }
    let held = Held::of(ctx.model, state);
    let of_work = state.effects().records().iter().map(|(visit, it)| {
        let is_dropped = it.fate == Some(Fate::Stays) || !held.counts(state, *visit);
        (it.read_at, made(ctx, *visit, it), is_dropped, Some(&it.answered))
    });
    let of_tasks =
        of_people(ctx).map(|it| (it.revision, vec![id(ctx, it)], it.undone.is_some(), None));
    let last = of_work.chain(of_tasks).filter(|it| !it.1.is_empty()).max_by_key(|it| it.0);
    let (read_at, nodes, is_dropped, answered) = last?;
    let is_dropped = is_dropped || left.iter().any(|it| nodes.contains(it));
    // What the payment itself has answered is what it has paid. But a worker who replaces a number may have paid either.
    let is_answer = |it: &rests::Changed| match state.writer_of(&it.name) {
        Some(writer) => writer.vote == read_at && answered.is_none(),
        None => {
            answered.is_some_and(|all| all.contains(&it.name))
                && !matches!(it.old(), Some(Value::Number(_)))
        }
    };
    let changed = rests::changed(state, Instance::ROOT_BRANCH, read_at, 0);
    let changed = changed.iter().filter(|it| !is_answer(it));
    // The flow may have jumped over the payment, or kept its branch, after the approval for it was undone.
    let has_lost_guard = |name: &str| {
        state.decisions().iter().any(|it| {
            it.undone
                .as_ref()
                .is_some_and(|undone| (it.revision..undone.revision).contains(&read_at))
                && rests::guards(ctx, it.element, name)
        })
    };
    let counts =
        |name: &str| if is_dropped { choices::is_guarded(ctx, name) } else { has_lost_guard(name) };
    let names = changed.filter(|it| counts(&it.name)).map(|it| it.name.to_string());
    let (names, nodes) = (list(names.collect())?, list(nodes)?);
    debt(
        ctx,
        (end, 0),
        format!("{names} has changed since {nodes} paid, and nothing has undone that payment"),
    )
}

/// The nodes that have paid, or whose calls have, each with whether the flow has gone back over that.
pub(crate) fn nodes(ctx: &Ctx<'_>) -> Vec<(ElementIndex, bool)> {
    let (state, held) = (ctx.state(), Held::of(ctx.model, ctx.state()));
    let work = state.effects().records().iter().filter(|it| !made(ctx, *it.0, it.1).is_empty());
    let work = work.map(|(visit, _)| (visit.0, !held.counts(state, *visit)));
    work.chain(of_people(ctx).map(|it| (it.element, it.undone.is_some()))).collect()
}

/// An administrator has skipped failed work in a branch. If that is a refund, nobody knows that the money is back.
pub(super) fn skipped_refund(ctx: &Ctx<'_>, before: &Instance, branch: LocalId) -> Option<Waived> {
    let undoes = |it: LocalId| match before.branch(it).at {
        Place::Activity(id) => Some(before.effects().undoing().get(&id)?.of),
        _ => None,
    };
    let visit = before.branches_around(branch).filter_map(undoes).last()?;
    let id = before.effects().get(visit)?.read_at;
    has_payment(ctx, visit.0).then_some(Waived { kind: DebtKind::Payment, element: visit.0, id })
}

/// True for a task whose person pays or refunds. Nobody else knows that the money has moved.
pub(crate) fn moves_money(ctx: &Ctx<'_>, task: ElementIndex) -> bool {
    pays(ctx.element(task)) || may_refund(ctx, task)
}

/// True for a step of the handler of a payment, unless another step there has `pays`.
pub(crate) fn may_refund(ctx: &Ctx<'_>, step: ElementIndex) -> bool {
    let handler = ctx.model.around(step).find(|it| ctx.element(*it).extras().is_for_compensation);
    let is_other_step = |it: &ElementIndex| {
        ctx.model.around(step).all(|own| own != *it)
            && handler.is_none_or(|handler| ctx.model.is_inside(*it, handler))
    };
    let undoes_payment = match handler {
        Some(_) => choices::all(ctx)
            .any(|it| ctx.element(it).extras().compensated_by == handler && has_payment(ctx, it)),
        None => calls::in_caller(ctx, |it, call| may_refund(it, call.element)) == Some(true),
    };
    undoes_payment && !choices::all(ctx).filter(is_other_step).any(|it| pays(ctx.element(it)))
}

fn has_payment(ctx: &Ctx<'_>, activity: ElementIndex) -> bool {
    let is_inside = |it: &ElementIndex| ctx.model.is_inside(*it, activity);
    choices::all(ctx).filter(is_inside).any(|it| calls::leads_to_payment(ctx, it))
}

/// What an administrator can do about a debt. A skip comes last.
pub(super) fn ways_out(ctx: &Ctx<'_>, debt: &Entry) -> String {
    let (definition, source) = (ctx.model.definition(), ctx.element(debt.element));
    let refund = "if a refund is under way, resolve this incident after it";
    if !pays(source) {
        return format!("{refund}; else settle the difference, and skip this incident");
    }
    let next = source.outgoing.iter().map(|it| ctx.element(definition.flow(*it).target));
    // A correction to an end approves nothing.
    let without = match Vec::from_iter(next)[..] {
        [it] if !matches!(it.kind, ElementKind::EndEvent(_)) && why_not_correct(it).is_none() => {
            format!("correct the instance to {}", it.id)
        }
        _ => "terminate the instance".to_owned(),
    };
    format!("{refund}; to pay no more, {without}; to pay all the same, skip this incident")
}

/// None if it was waived since a revision, and since the flow last went back.
fn debt(ctx: &Ctx<'_>, (at, since): (ElementIndex, u64), reason: String) -> Option<Entry> {
    let account = ctx.state().account();
    let is_waived = account.waived_at(DebtKind::Payment, ID) > Some(account.cut_at().max(since))
        && waivers::covers(ctx, DebtKind::Payment, ID);
    let entry = Entry::without_visit(DebtKind::Payment, ctx.state(), at, ID);
    (!is_waived).then_some(Entry { reason: Some(reason), retry: Some(Retry::Impossible), ..entry })
}

fn list(all: Vec<String>) -> Option<String> {
    (!all.is_empty()).then(|| Vec::from_iter(BTreeSet::from_iter(all)).join(", "))
}

/// The nodes of the payments that an instance has gone back over.
fn dropped(ctx: &Ctx<'_>) -> Vec<String> {
    let state = ctx.state();
    if state.account().cut_at() == 0 {
        return Vec::new();
    }
    let held = Held::of(ctx.model, state);
    // A return can lead into a called instance, which then goes on.
    let standing = BTreeSet::from_iter(called::instances(ctx).into_iter().map(|it| it.0));
    let records = state.effects().records().iter().filter(|(visit, it)| {
        !held.counts(state, **visit) && children(it).iter().all(|it| !standing.contains(it))
    });
    let jobs = records.flat_map(|(visit, it)| made(ctx, *visit, it));
    // A decision is marked as undone only at the end of the step.
    let holds = valid_decisions::held(ctx.model, state);
    let undone = state.decisions().iter().filter(|it| !holds.contains_key(&it.revision));
    let cashiers = undone.filter(|it| has_paid(ctx, it)).map(|it| id(ctx, it));
    jobs.chain(cashiers).collect()
}

/// The nodes before a branch whose payments were broken off, each with the revision of that.
fn broken_off(ctx: &Ctx<'_>, branch: LocalId) -> Vec<(Vec<String>, u64)> {
    let state = ctx.state();
    let Some(here) = state.branch(branch).path.last() else { return Vec::new() };
    let is_before = |visit: &Visit| {
        let mut own = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
        let from = ctx.model.around(visit.element).map(Point::In);
        // No line leads to an event sub-process, nor from a signal to where it is caught.
        ctx.model.around(here.element).any(|it| ctx.model.start_of_event_sub_process(it).is_some())
            || own.any(|it| it.gave > visit.gave && is_thrown(ctx, it.element))
            || can_reach(ctx.model.definition(), from, None).contains(&Point::In(here.element))
    };
    let others =
        way_for(ctx, Some(branch)).into_iter().filter(|it| !std::ptr::eq(it.visit(state), here));
    let found = others.filter_map(|it| {
        // `paysFor` says what a further round of the same runs may pay.
        let of_runs = || {
            unfinished_runs(ctx, it.visit(state))
                .filter(|_| it.visit(state).element != here.element)
        };
        unfinished(ctx, it).or_else(of_runs).filter(|_| is_before(it.visit(state)))
    });
    found.collect()
}

/// True if the process itself may have set an event off.
fn is_thrown(ctx: &Ctx<'_>, event: ElementIndex) -> bool {
    choices::all(ctx)
        .any(|it| ctx.state().visits(it) > 0 && choices::set_off_by(ctx, it).contains(&event))
}

/// What may have been paid at a visit whose work, task or refund was not finished, also in a call.
fn unfinished(ctx: &Ctx<'_>, spot: Spot) -> Option<(Vec<String>, u64)> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let record = state.effects().get((visit.element, visit.number));
    let all = |there: &Ctx<'_>| {
        let found = way_for(there, None).into_iter().filter_map(|it| {
            unfinished(there, it).or_else(|| unfinished_runs(there, it.visit(there.state())))
        });
        Vec::from_iter(found.flat_map(|it| it.0))
    };
    // Of several cashiers, one may have paid before a refusal or a deadline ended their task.
    let is_given_up = visit
        .done
        .as_ref()
        .is_some_and(|it| it.automatic.is_some() || it.decision.as_deref().is_some_and(is_refusal));
    let (nodes, since) = match record {
        _ if is_given_up && pays(ctx.element(visit.element)) => (paid_at(ctx, visit), 0),
        Some(it) if matches!(it.state, EffectState::Open | EffectState::Done) => {
            let calls = children(it).iter().filter_map(|it| called::inside(ctx, *it, all));
            (calls.flatten().collect(), it.revision)
        }
        Some(it) => (paid_at(ctx, visit), it.revision),
        None => {
            interrupted::event_behind(ctx, spot).filter(|_| visit.done.is_none())?;
            let holds = valid_decisions::held(ctx.model, state);
            let votes = state.decisions().at(visit.element).filter(|it| {
                it.revision <= visit.gave
                    && !holds.contains_key(&it.revision)
                    && it.undone.as_ref().is_none_or(|it| it.revision >= visit.gave)
                    && has_paid(ctx, it)
            });
            (votes.map(|it| id(ctx, it)).collect(), 0)
        }
    };
    (!nodes.is_empty()).then_some((nodes, visit.gave.max(since)))
}

/// What the runs of a task have paid, if a deadline or a refusal has ended one of them, and the flow has gone on
/// without another round.
fn unfinished_runs(ctx: &Ctx<'_>, visit: &Visit) -> Option<(Vec<String>, u64)> {
    let state = ctx.state();
    let is_newer = |it: &Visit| it.element == visit.element && it.gave > visit.left;
    if visit.region.is_none()
        || visit.left == 0
        || state.visits_that_stand().iter().any(|it| is_newer(it.1))
    {
        return None;
    }
    let runs = way::runs_of(state, visit).into_iter();
    let is_given_up = runs.clone().flat_map(|it| &it.done).any(|it| {
        it.automatic == Some(Automatic::Deadline) || it.decision.as_deref().is_some_and(is_refusal)
    });
    let nodes = Vec::from_iter(runs.filter(|_| is_given_up).flat_map(|it| paid_at(ctx, it)));
    (!nodes.is_empty()).then_some((nodes, visit.gave))
}

/// The visits that stand, without those for other items than that of a branch.
fn way_for(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Spot> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let all = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    all.filter(|it| to.is_none_or(|to| !way::are_apart(definition, state, to, it.branch))).collect()
}

fn paid_at(ctx: &Ctx<'_>, visit: &Visit) -> Vec<String> {
    let own = (visit.element, visit.number);
    let work = ctx.state().effects().get(own).map(|it| made(ctx, own, it));
    let votes = visit.decided.iter().filter_map(|it| ctx.state().decisions().get(it.revision));
    let votes = votes.filter(|it| has_paid(ctx, it));
    work.into_iter().flatten().chain(votes.map(|it| id(ctx, it))).collect()
}

fn dropped_with_calls(ctx: &Ctx<'_>) -> Vec<String> {
    let calls = ctx.model.has_calls().then(|| called::instances(ctx)).into_iter().flatten();
    let inside = calls.filter_map(|it| called::inside(ctx, it.0, dropped_with_calls));
    inside.flatten().chain(dropped(ctx)).collect()
}

/// The nodes that have paid in the work of a visit, or may have, unless a handler undoes that.
fn made(ctx: &Ctx<'_>, visit: VisitId, record: &EffectRecord) -> Vec<String> {
    let source = ctx.element(visit.0);
    if record.undoes.is_some() || refunds::is_undone(ctx, visit) {
        return Vec::new();
    }
    let all = |there: &Ctx<'_>| {
        let records = there.state().effects().records().iter();
        let jobs = records.flat_map(|(visit, it)| made(there, *visit, it));
        Vec::from_iter(jobs.chain(of_people(there).map(|it| id(there, it))))
    };
    let inside = children(record).iter().filter_map(|it| called::inside(ctx, *it, all)).flatten();
    let is_sent = match record.work {
        Doer::Job(..) => true,
        Doer::Call(..) => record.state == EffectState::Done,
        Doer::Instance => false,
    };
    inside
        .chain(
            (is_sent
                && ctx.model.around(visit.0).any(|it| pays(ctx.element(it)))
                && source.extras().pays != Some(false))
            .then(|| source.id.clone()),
        )
        .collect()
}

/// The decisions by which people have paid.
fn of_people<'c>(ctx: &'c Ctx<'_>) -> impl Iterator<Item = &'c Transition> {
    ctx.state().decisions().iter().filter(|it| has_paid(ctx, it))
}

/// True if somebody has paid with a decision, unless a handler undoes that. Whom they have added only approves, and so does a temporary step.
pub(crate) fn has_paid(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    pays(ctx.element(vote.element))
        && vote.decision.as_deref().is_none_or(|word| {
            is_yes(word) || !(is_refusal(word) || leads_back(ctx, vote.element, word))
        })
        && ctx.state().ever_added_at(vote.element).all(|it| it.person != vote.operator)
        && ctx.state().account().step_of_item(vote.task).is_none()
        && !is_refunded(ctx, vote.element, vote.revision)
}

/// True if somebody has paid with the vote in a work item.
pub(crate) fn has_paid_in(ctx: &Ctx<'_>, item: LocalId) -> bool {
    let mut all = ctx.state().decisions().iter();
    all.any(|it| it.task == item && it.undone.is_none() && has_paid(ctx, it))
}

/// True if the lines lead from a task that pays back to it for a word, and not for a plain yes.
fn leads_back(ctx: &Ctx<'_>, task: ElementIndex, word: &str) -> bool {
    let definition = ctx.model.definition();
    let target = |it: &FlowIndex| definition.flow(*it).target;
    ctx.element(task).outgoing.iter().map(target).chain([task]).any(|at| {
        let lines = lines_for(ctx, at, word);
        !lines.is_empty()
            && lines != lines_for(ctx, at, APPROVE)
            && lines.iter().all(|it| !can_approve(definition, Point::In(target(it)), Some(task)))
    })
}

fn lines_for(ctx: &Ctx<'_>, at: ElementIndex, word: &str) -> Vec<FlowIndex> {
    let said = Variables::from([(DECISION.into(), word.into())]);
    let choice = route::choose(ctx, Instance::ROOT_BRANCH, at, &said).ok().flatten();
    choice.map_or(Vec::new(), |it| it.flows)
}

/// True if a handler has undone a task, or something around it, since a revision.
fn is_refunded(ctx: &Ctx<'_>, task: ElementIndex, since: u64) -> bool {
    let mut around = ctx
        .state()
        .effects()
        .records()
        .iter()
        .filter(|(visit, it)| it.revision > since && ctx.model.is_inside(task, visit.0));
    around.any(|it| refunds::is_undone(ctx, *it.0))
}

fn id(ctx: &Ctx<'_>, vote: &Transition) -> String {
    ctx.element(vote.element).id.clone()
}

fn children(record: &EffectRecord) -> &[Key] {
    match &record.work {
        Doer::Call(_, children) => children,
        _ => &[],
    }
}
