//! If a call is made again, the new instance answers for the values. It may leave out the guard of a changed value
//! only as a first call would: what an earlier round has left behind is no reason.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::called::inside;
use super::dropped::{self, OF_EARLIER_CALL};
use super::recount::{Retry, first_round, is_of_file};
use super::words::is_approval;
use super::{Entry, Point, calls, choices, rests, still_to_come, waivers};
use crate::approval::earlier_call::{self, same_node};
use crate::ctx::Ctx;
use crate::event::{Automatic, DebtKind};
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Visit, stands_for};
use crate::key::Key;

/// The debts for such guards. That for the guards of another process lies at the start.
pub(super) fn lost_guards(ctx: &Ctx<'_>) -> Vec<Entry> {
    let (state, earlier) = (ctx.state(), earlier_call::all(ctx));
    let is_chosen = !earlier.is_empty() && is_chosen(ctx);
    if earlier.is_empty()
        || !(is_chosen || calls::has_guards(ctx))
        || waivers::covers(ctx, DebtKind::Value, OF_EARLIER_CALL)
    {
        return Vec::new();
    }
    let mut found = unapproved(ctx, &earlier);
    if found.is_empty() && !is_chosen {
        return Vec::new();
    }
    let since_first =
        if is_chosen { changed_since(ctx, &earlier, |_, _| false) } else { Vec::new() };
    let changed = Vec::from_iter(found.values().flatten().chain(&since_first));
    let first = first_round(ctx, &of_request(ctx, &earlier, &changed), &of_workers(ctx, &earlier));
    found.retain(|node, _| ctx.model.around(*node).any(|it| first.elements.contains(&it)));
    if let Some(start) = state.branch(Instance::ROOT_BRANCH).path.first() {
        let names = first.process.map(|key| unapproved_in(ctx, &earlier, &key));
        found.extend(names.filter(|it| !it.is_empty()).map(|it| (start.element, it)));
    }
    let debt = |(node, names)| Entry {
        names,
        retry: Some(Retry::Impossible),
        ..Entry::without_visit(DebtKind::Value, state, node, OF_EARLIER_CALL)
    };
    found.into_iter().map(debt).collect()
}

/// Such a debt in words.
pub(super) fn told(ctx: &Ctx<'_>, debt: &Entry) -> String {
    let (node, names) = (ctx.element(debt.element), debt.names.join(", "));
    let guard =
        if matches!(node.kind, ElementKind::StartEvent(_)) { "its guard" } else { &node.id };
    format!(
        "{names} has changed since an earlier call, and only a value of that round has left out {guard}"
    )
}

/// The nodes that this instance has left out, each with the guarded variables that differ from its newest approval.
fn unapproved(ctx: &Ctx<'_>, earlier: &[Key]) -> BTreeMap<ElementIndex, Vec<String>> {
    let left_out = choices::all(ctx).filter(|it| {
        matches!(ctx.element(*it).kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
            && dropped::is_left_out(ctx, *it)
            && !ctx.state().account().is_passed_over_since(*it, 0)
    });
    let found = left_out.map(|node| {
        let is_own = |there: &Ctx<'_>, it| Some(it) == same_node(ctx, node, there);
        let mut names = changed_since(ctx, earlier, is_own);
        names.retain(|it| waivers::is_at_stake(ctx, node, it));
        (node, names)
    });
    found.filter(|it| !it.1.is_empty()).collect()
}

/// The same for a process that was not called.
fn unapproved_in(ctx: &Ctx<'_>, earlier: &[Key], key: &str) -> Vec<String> {
    let mut names = changed_since(ctx, earlier, |there, _| &*there.state().definition().key == key);
    names.retain(|it| calls::process_guards(ctx, key, it));
    names
}

/// The variables that have changed since the newest approval that counts, or since a waiver of this debt. Without
/// either, since the first instance. If that is gone, any may have changed.
fn changed_since(
    ctx: &Ctx<'_>,
    earlier: &[Key],
    counts: impl Fn(&Ctx<'_>, ElementIndex) -> bool,
) -> Vec<String> {
    let compare = |there: &Ctx<'_>| {
        let approved = approvals(there).into_iter().find(|it| counts(there, it.0));
        let is_whole = earlier.last() == Some(&there.state().key())
            || waivers::covers(there, DebtKind::Value, OF_EARLIER_CALL);
        let at = approved.map(|it| it.1).or(is_whole.then_some(u64::MAX))?;
        Some(changed(ctx, there, at))
    };
    let all = || {
        let names = ctx.state().variables().into_keys().filter(|it| !is_word(it));
        names.map(|it| it.to_string()).collect()
    };
    earlier.iter().find_map(|it| inside(ctx, *it, compare)?).unwrap_or_else(all)
}

/// The variables that a first call would have too. These are the guarded amounts and lists that the first instance
/// got or that have `changed`, and what people enter on the way to the lines. A changed text counts only if no amount
/// has changed with it, because it may be a status.
fn of_request(ctx: &Ctx<'_>, earlier: &[Key], changed: &[&String]) -> BTreeSet<String> {
    let value = |name: &str| ctx.state().variable(Instance::ROOT_BRANCH, name);
    let is_amount = |name: &str| {
        matches!(value(name), Some(Value::Number(_) | Value::List(_) | Value::Context(_)))
    };
    let is_flag = |there: &Ctx<'_>, name: &str| {
        let is_of_file = |it: &Ctx<'_>| is_of_file(it, name);
        let is_named = is_amount(name) && there.model.guarded().contains(name);
        matches!(value(name), Some(Value::Bool(_)))
            || (!is_named && (is_of_file(there) || calls::is_any_caller(ctx, &is_of_file)))
    };
    let mut found = BTreeSet::from_iter(changed.iter().map(|it| (*it).clone()));
    found.retain(|it| !is_flag(ctx, it));
    if found.iter().any(|it| is_amount(it)) {
        found.retain(|it| is_amount(it));
    }
    let first = |there: &Ctx<'_>| {
        let later = rests::changed(there.state(), Instance::ROOT_BRANCH, 0, 0);
        let mut given = there.state().variables();
        given.retain(|name, _| {
            is_amount(name)
                && later.iter().all(|it| it.name != *name || it.was_set())
                && choices::is_guarded(there, name)
                && !is_flag(there, name)
        });
        given.into_keys().map(|it| it.to_string())
    };
    found.extend(earlier.last().and_then(|it| inside(ctx, *it, first)).into_iter().flatten());
    found.extend(set_before_lines(ctx, earlier, |there, name| {
        let vote = there.state().writer_of(name)?.vote;
        Some(there.state().decisions().get(vote)?.element)
    }));
    found
}

/// The variables that a worker has set there, so that it may do so again. Any other answer only repeats a flag.
fn of_workers(ctx: &Ctx<'_>, earlier: &[Key]) -> BTreeSet<String> {
    set_before_lines(ctx, earlier, |there, name| {
        let mut records = there.state().effects().records().iter();
        let (visit, _) = records.find(|it| it.1.answered.contains(name))?;
        there.state().has_changed_since_start(name).then_some(visit.0)
    })
}

/// The variables that were set before all that choose by them, in the first instance or in the one before this.
fn set_before_lines(
    ctx: &Ctx<'_>,
    earlier: &[Key],
    setter: impl Fn(&Ctx<'_>, &str) -> Option<ElementIndex>,
) -> BTreeSet<String> {
    let read = |there: &Ctx<'_>| {
        let is_first = |name: &String| {
            let Some(node) = setter(there, name) else { return false };
            let ahead = still_to_come(there.model.definition(), &[Point::Out(node)]);
            let made = there.model.made_of(name).into_iter();
            made.flat_map(|it| there.model.choosing_by(&it))
                .all(|it| it != node && ahead.contains(&it))
        };
        let names = there.state().variables().into_keys().map(|it| it.to_string());
        Vec::from_iter(names.filter(|it| !is_word(it)).filter(is_first))
    };
    let ends = BTreeSet::from_iter(earlier.first().into_iter().chain(earlier.last()));
    ends.into_iter().filter_map(|it| inside(ctx, *it, read)).flatten().collect()
}

fn is_word(name: &str) -> bool {
    name == DECISION || OUTCOME_VARIABLES.contains(&name)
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

/// The variables that have other values here than in an earlier instance at a revision.
fn changed(ctx: &Ctx<'_>, there: &Ctx<'_>, at: u64) -> Vec<String> {
    let [then, now] = [there, ctx].map(|it| it.state().variables());
    let since = rests::changed(there.state(), Instance::ROOT_BRANCH, at, 0);
    let differs = |name: &Arc<str>, value: &Value| {
        let approved = match since.iter().find(|it| it.name == *name) {
            Some(change) => change.old(),
            None => then.get(name),
        };
        let is_expected =
            there.model.guarded().contains(&**name) || rests::is_field_of_start(there.model, name);
        (approved.is_some() || is_expected) && !stands_for(approved.unwrap_or(&Value::Null), value)
    };
    let names = now.iter().filter(|it| !is_word(it.0) && differs(it.0, it.1));
    names.map(|it| it.0.to_string()).collect()
}
