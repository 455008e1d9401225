//! If a line leads back to a call, the new instance answers for the values. It may leave out a guard that has approved
//! another value in an earlier instance only as a new request would: a flag or a word is no reason.

mod reasons;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use self::reasons::Renewal;
use super::called::inside;
use super::dropped::{self, OF_EARLIER_CALL};
use super::recount::Retry;
use super::words::is_approval;
use super::{Entry, calls, choices, rests, waivers};
use crate::approval::earlier_call::{self, same_node};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{Automatic, DebtKind};
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Visit, kept};

/// The debts for such guards. The newest approval of each counts.
pub(super) fn lost_guards(ctx: &Ctx<'_>) -> Vec<Entry> {
    let state = ctx.state();
    let earlier = earlier_call::passed(ctx);
    if earlier.is_empty()
        || !(calls::has_guards(ctx) || is_chosen(ctx))
        || waivers::covers(ctx, DebtKind::Value, OF_EARLIER_CALL)
    {
        return Vec::new();
    }
    let (mut seen, mut waived, mut found) = (BTreeSet::new(), Variables::new(), Vec::new());
    let mut read = |there: &Ctx<'_>| {
        for (node, at) in approvals(there) {
            if !seen
                .insert((there.state().definition().key.clone(), there.element(node).id.clone()))
            {
                continue;
            }
            let mut names = changed(ctx, there, (node, at));
            names.retain(|it| {
                waived
                    .get(it)
                    .is_none_or(|own| state.variable(Instance::ROOT_BRANCH, it) != Some(own))
            });
            let Some(element) = owed_at(ctx, there, (node, at), &mut names) else { continue };
            let votes = there.state().decisions().iter();
            let votes = votes.filter(|it| it.element == node && it.undone.is_none());
            found.push(Entry {
                people: Vec::from_iter(BTreeSet::from_iter(votes.map(|it| it.operator.clone()))),
                names: names.iter().map(ToString::to_string).collect(),
                retry: Some(Retry::Impossible),
                ..Entry::without_visit(DebtKind::Value, state, element, OF_EARLIER_CALL)
            });
        }
        if waived.is_empty() && waivers::covers(there, DebtKind::Value, OF_EARLIER_CALL) {
            waived = there.state().variables();
        }
    };
    for key in earlier {
        inside(ctx, key, &mut read);
    }
    found
}

/// True if an expression has chosen the process of an instance.
fn is_chosen(ctx: &Ctx<'_>) -> bool {
    let read = |caller: &Ctx<'_>| {
        let call = caller.state().activity(ctx.state().parent()?.call)?;
        let ElementKind::CallActivity(call) = &caller.element(call.element).kind else {
            return None;
        };
        Some(matches!(call.called, Text::Expression(_)))
    };
    ctx.state().parent().and_then(|it| inside(ctx, it.instance, read)?) == Some(true)
}

/// The tasks that have approved or were waived, and the calls that were made, each with its revision. The newest
/// comes first. It does not matter how the instance has ended.
fn approvals(ctx: &Ctx<'_>) -> Vec<(ElementIndex, u64)> {
    let state = ctx.state();
    let counts = |visit: &&Visit| match &visit.done {
        Some(done) => {
            is_approval(done.decision.as_deref())
                && !matches!(done.automatic, Some(Automatic::Skipped | Automatic::Nobody))
        }
        None => !visit.called.is_empty() || state.account().broken_off(visit).is_some(),
    };
    let visits = state.visits_that_stand().into_iter().map(|it| it.1).filter(counts);
    let visits = visits.map(|it| (it.element, it.left.max(it.gave)));
    let mut all = Vec::from_iter(visits.chain(state.account().passed_over()));
    all.retain(|it| ctx.model.is_main(it.0));
    all.sort_by_key(|it| std::cmp::Reverse(it.1));
    all
}

/// The variables that an approval in an earlier instance guards, and that have other values here.
fn changed(ctx: &Ctx<'_>, there: &Ctx<'_>, (node, at): (ElementIndex, u64)) -> Vec<Arc<str>> {
    let [then, now] = [there, ctx].map(|it| it.state().variables());
    let since = rests::changed(there.state(), Instance::ROOT_BRANCH, at, 0);
    let differs = |name: &&Arc<str>| {
        let approved = match since.iter().find(|it| it.name == **name) {
            Some(change) => change.old().cloned(),
            None => then.get(*name).map(kept),
        };
        let is_expected =
            there.model.guarded().contains(&***name) || rests::is_field_of_start(there.model, name);
        (approved.is_some() || is_expected) && approved.unwrap_or(Value::Null) != kept(&now[*name])
    };
    let mut names = Vec::from_iter(now.keys().filter(differs).cloned());
    names.retain(|it| {
        &**it != DECISION
            && !OUTCOME_VARIABLES.contains(&&**it)
            && waivers::is_at_stake(there, node, it)
    });
    names
}

/// Where an approval is owed for some of these variables. If this process lacks its node, that is the start.
fn owed_at(
    ctx: &Ctx<'_>,
    there: &Ctx<'_>,
    (node, at): (ElementIndex, u64),
    names: &mut Vec<Arc<str>>,
) -> Option<ElementIndex> {
    let renewal = Renewal { then: there, now: ctx };
    if let Some(own) = same_node(there, node, ctx) {
        let is_owed = !names.is_empty()
            && dropped::is_left_out(ctx, own)
            && !ctx.state().account().is_passed_over_since(own, 0)
            && !renewal.leaves_out(node, at);
        return is_owed.then_some(own);
    }
    let is_new_version = there.state().definition().key == ctx.state().definition().key;
    names.retain(|name| {
        let guards = choices::all(ctx).filter(|it| waivers::is_at_stake(ctx, *it, name));
        let guards = Vec::from_iter(guards.filter(|it| ctx.model.is_main(*it)));
        guards.iter().all(|it| dropped::is_left_out(ctx, *it))
            && !(is_new_version && guards.is_empty())
    });
    let start = ctx.state().branch(Instance::ROOT_BRANCH).path.first()?;
    (!names.is_empty() && !renewal.calls_another_process()).then_some(start.element)
}
