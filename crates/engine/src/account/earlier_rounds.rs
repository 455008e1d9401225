//! If a call is made again, the new instance answers for the values. It may leave out the guard of a changed value
//! only as a first call would: what an earlier round has left behind is no reason.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::called::inside;
use super::dropped::{self, OF_EARLIER_CALL};
use super::recount::{Retry, first_round};
use super::words::is_approval;
use super::{Entry, calls, choices, rests, waivers};
use crate::approval::earlier_call::{self, same_node};
use crate::ctx::Ctx;
use crate::event::{Automatic, DebtKind};
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Visit, kept};

/// The changed variables that each guard has not approved. None stands for the guards of another process.
type Unapproved = BTreeMap<Option<ElementIndex>, Vec<Arc<str>>>;

/// The debts for such guards. That for another process lies at the start.
pub(super) fn lost_guards(ctx: &Ctx<'_>) -> Vec<Entry> {
    let (state, mut found) = (ctx.state(), unapproved(ctx));
    found.retain(|node, names| match node {
        Some(node) => !names.is_empty() && !state.account().is_passed_over_since(*node, 0),
        None => !names.is_empty(),
    });
    if found.is_empty() || waivers::covers(ctx, DebtKind::Value, OF_EARLIER_CALL) {
        return Vec::new();
    }
    // `guarded="*"` also covers the flags and counts that a caller hands in.
    let is_value = |name: &&Arc<str>| {
        !matches!(state.variable(Instance::ROOT_BRANCH, name), Some(Value::Bool(_)))
            && !calls::is_any_caller(ctx, &|it| it.model.builds_on(name))
    };
    let values = found.values().flatten().filter(is_value).map(ToString::to_string);
    let first = first_round(ctx, &values.chain(ctx.model.guarded().iter().cloned()).collect());
    let start = state.branch(Instance::ROOT_BRANCH).path.first().map(|it| it.element);
    let debts = found.into_iter().filter_map(|(node, names)| {
        let element = match node {
            Some(node) => {
                ctx.model.around(node).any(|it| first.elements.contains(&it)).then_some(node)
            }
            None => start.filter(|_| first.has_other_process),
        };
        Some(Entry {
            names: names.iter().map(ToString::to_string).collect(),
            retry: Some(Retry::Impossible),
            ..Entry::without_visit(DebtKind::Value, state, element?, OF_EARLIER_CALL)
        })
    });
    debts.collect()
}

/// Each node that this instance has left out is compared with its newest approval or waiver, or else with the first
/// instance.
fn unapproved(ctx: &Ctx<'_>) -> Unapproved {
    let (earlier, mut found) = (earlier_call::all(ctx), Unapproved::new());
    if earlier.is_empty() || !(calls::has_guards(ctx) || is_chosen(ctx)) {
        return found;
    }
    let decides = |it: &ElementIndex| {
        matches!(ctx.element(*it).kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
    };
    let (left_out, asked): (Vec<_>, Vec<_>) =
        choices::all(ctx).filter(decides).partition(|it| dropped::is_left_out(ctx, *it));
    for key in &earlier {
        inside(ctx, *key, |there| {
            let is_waived = waivers::covers(there, DebtKind::Value, OF_EARLIER_CALL);
            let is_same = there.state().definition().key == ctx.state().definition().key;
            let approvals = approvals(there);
            for &node in left_out.iter().filter(|_| is_same) {
                let own = approvals.iter().find(|it| Some(it.0) == same_node(ctx, node, there));
                let at_end = (is_waived || Some(key) == earlier.last()).then_some(u64::MAX);
                if let Some(at) = own.map(|it| it.1).or(at_end) {
                    let is_guarded = |name: &str| waivers::is_at_stake(ctx, node, name);
                    found.entry(Some(node)).or_insert_with(|| changed(ctx, there, at, is_guarded));
                }
            }
            if let Some(&(_, at)) = approvals.first().filter(|_| !is_same || is_waived) {
                let is_lost = |name: &str| {
                    approvals.iter().any(|it| waivers::is_at_stake(there, it.0, name))
                        && !asked.iter().any(|it| waivers::is_at_stake(ctx, *it, name))
                };
                found.entry(None).or_insert_with(|| changed(ctx, there, at, is_lost));
            }
        });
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

/// Those of some variables that have other values here than in an earlier instance at a revision.
fn changed(
    ctx: &Ctx<'_>,
    there: &Ctx<'_>,
    at: u64,
    counts: impl Fn(&str) -> bool,
) -> Vec<Arc<str>> {
    let [then, now] = [there, ctx].map(|it| it.state().variables());
    let since = rests::changed(there.state(), Instance::ROOT_BRANCH, at, 0);
    let differs = |name: &Arc<str>, value: &Value| {
        let approved = match since.iter().find(|it| it.name == *name) {
            Some(change) => change.old().cloned(),
            None => then.get(name).map(kept),
        };
        let is_expected =
            there.model.guarded().contains(&**name) || rests::is_field_of_start(there.model, name);
        (approved.is_some() || is_expected) && approved.unwrap_or(Value::Null) != kept(value)
    };
    let names = now.iter().filter(|it| differs(it.0, it.1)).map(|it| it.0.clone());
    let is_word = |name: &str| name == DECISION || OUTCOME_VARIABLES.contains(&name);
    names.filter(|it| !is_word(it) && counts(it)).collect()
}
