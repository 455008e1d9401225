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
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Visit, kept};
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
    let first = first_round(ctx, &of_request(ctx, &earlier));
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
/// either, since the first instance.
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
    earlier.iter().find_map(|it| inside(ctx, *it, compare)?).unwrap_or_default()
}

/// The variables that a first call would have too: those that are guarded here or in the instance before, and those
/// that people enter on the way to the lines that read them. Under `guarded="*"`, a yes or no is a flag, and so is
/// a text that the instance before has ended with.
fn of_request(ctx: &Ctx<'_>, earlier: &[Key]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let before = earlier.first().and_then(|it| inside(ctx, *it, |it| it.state().variables()));
    let is_news = |name: &str| {
        let old = before.as_ref().and_then(|it| it.get(name));
        match ctx.state().variable(Instance::ROOT_BRANCH, name) {
            Some(Value::Bool(_)) => false,
            Some(Value::Number(_)) => old.is_some(),
            new => old.is_some() && old != new,
        }
    };
    let mut add = |there: &Ctx<'_>| {
        found.extend(there.model.guarded().iter().cloned());
        for name in there.state().variables().into_keys() {
            let is_of_file = |it: &Ctx<'_>| is_of_file(it, &name);
            let is_value = is_news(&name)
                && choices::is_guarded(there, &name)
                && !is_of_file(there)
                && !calls::is_any_caller(ctx, &is_of_file);
            found.extend((is_value || is_entered_first(there, &name)).then(|| name.to_string()));
        }
    };
    add(ctx);
    for key in BTreeSet::from_iter(earlier.first().into_iter().chain(earlier.last())) {
        inside(ctx, *key, &mut add);
    }
    found.retain(|it| !is_word(it));
    found
}

/// True if a person has set a variable at a task before all that choose by it.
fn is_entered_first(ctx: &Ctx<'_>, name: &str) -> bool {
    let vote = ctx.state().writer_of(name).map(|it| it.vote);
    let decided = ctx.state().decisions().iter().find(|it| Some(it.revision) == vote);
    decided.is_some_and(|vote| {
        let ahead = still_to_come(ctx.model.definition(), &[Point::Out(vote.element)]);
        let choosers =
            ctx.model.made_of(name).into_iter().flat_map(|it| ctx.model.choosing_by(&it));
        choosers.into_iter().all(|it| it != vote.element && ahead.contains(&it))
    })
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
            Some(change) => change.old().cloned(),
            None => then.get(name).map(kept),
        };
        let is_expected =
            there.model.guarded().contains(&**name) || rests::is_field_of_start(there.model, name);
        (approved.is_some() || is_expected) && approved.unwrap_or(Value::Null) != kept(value)
    };
    let names = now.iter().filter(|it| !is_word(it.0) && differs(it.0, it.1));
    names.map(|it| it.0.to_string()).collect()
}
