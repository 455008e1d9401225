//! Which variables a node guards. `*` stands for the request: what people have entered.

use std::collections::BTreeSet;

use bpmn::{Approval, ElementIndex, Mapping};
use expr::Value;

use super::offered::offered_by_callers;
use super::{is_field_of_draft, is_field_of_start, is_submitted};
use crate::account::words::EVERY;
use crate::account::{Point, by_people, called, calls, can_approve, can_reach, choices, locals};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::instance::{Change, DECISION, Holder, Instance, Sent, Visit};
use crate::key::Key;
use crate::model;
use crate::rights::reserved::{has_own_form, reserved};

/// True if a node guards a variable.
pub(crate) fn guards(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let rules = rules_of(ctx, node);
    let is_entered = || {
        is_of_request(ctx, node, name)
            || locals::mapped_out_to(ctx.model, name)
                .into_iter()
                .any(|it| is_filled_in_rework(ctx, it))
            || is_prepared(ctx, node, name)
    };
    rules.guarded.iter().any(|it| it == name)
        || (may_guard_all(rules, name) && is_entered())
        || locals::is_guarded_as_local(ctx, node, name)
}

/// True if some rules have `*`, and do not take a variable out of it.
pub(in crate::account) fn may_guard_all(rules: &Approval, name: &str) -> bool {
    rules.guarded.iter().any(|it| it == EVERY) && rules.unguarded.iter().all(|it| it != name)
}

/// True for what the initiator has brought: with the start, a new submit, or in a task before a node, such as a draft.
pub(in crate::account) fn is_of_request(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let is_of_draft = |it| is_entered_for_initiator(ctx, it, opened_at(ctx, node));
    is_of_start(ctx, name)
        || locals::mapped_out_to(ctx.model, name).into_iter().any(is_of_draft)
        || offered_by_callers(ctx).contains(name)
}

/// True for a variable that the request had when a node opened, or would have had if the initiator had filled it in. In a
/// call, the time of its guards counts.
pub(in crate::account) fn was_offered_before(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    name: &str,
) -> bool {
    let is_offered_inside = |(call, child): (ElementIndex, Key)| {
        let is_hers = |there: &Ctx<'_>| {
            let names = calls::handed(ctx.model, call, name);
            let opened =
                choices::all(there).filter(|it| there.state().account().opening(*it).is_some());
            let mut guards = opened.filter(|it| choices::is_guard(there, *it));
            guards.any(|guard| names.iter().any(|it| was_offered_before(there, guard, it)))
        };
        call == node && called::inside(ctx, child, is_hers) == Some(true)
    };
    is_field_of_start(ctx.model, name)
        || is_entered_for_initiator(ctx, name, opened_at(ctx, node))
        || is_filled_in_rework(ctx, name)
        || offered_by_callers(ctx).contains(name)
        || called::finished(ctx.state()).into_iter().any(is_offered_inside)
}

fn opened_at(ctx: &Ctx<'_>, node: ElementIndex) -> u64 {
    ctx.state().account().opening(node).map_or(u64::MAX, |it| it.at)
}

fn is_of_start(ctx: &Ctx<'_>, name: &str) -> bool {
    if is_field_of_start(ctx.model, name) {
        return true;
    }
    // A start may give the variable of a decision its first value.
    if ctx.model.verdicts().contains(name) {
        return false;
    }
    // The form of another engine says nothing about the start. Beside one's own, a start may bring more.
    if has_own_form(ctx.model) && !is_beside_form(ctx, name) {
        return false;
    }
    // A local variable of the same name says nothing about that of the process.
    let is_local = ctx.state().variable_in(Instance::ROOT_REGION, name).is_none();
    let changes = ctx.state().account().changes_since(0);
    let changes =
        changes.filter(|it| is_local || it.holder == Holder::Region(Instance::ROOT_REGION));
    let mut writes =
        changes.filter_map(|it| Some((it, it.before.iter().find(|it| &*it.0 == name)?))).peekable();
    let is_given = |(_, (_, then)): &(_, &(_, Option<Value>))| {
        then.as_ref().is_some_and(|it| !is_status(ctx, name, it))
    };
    writes.peek().is_none_or(is_given) || writes.any(|it| is_submitted(ctx, it.0, name))
}

/// True if steps of the file have set a variable to constants: to an earlier value, and to its present one. The account does
/// not tell a first value of the start from one that a step has set before the first task.
fn is_status(ctx: &Ctx<'_>, name: &str, earlier: &Value) -> bool {
    let constant = |step: ElementIndex| {
        model::results(ctx.element(step)).find(|it| *it == name)?;
        let anew = computed::anew(ctx, Instance::ROOT_BRANCH, step, &Variables::new())?;
        anew.gives.ok().filter(|_| anew.read.is_empty())?.remove(name)
    };
    let state = ctx.state();
    let last = state.account().given().get(name).and_then(|it| it.iter().rfind(|it| it.is_new)?.by);
    last.is_some_and(|it| constant(it.0).is_some())
        && choices::all(ctx)
            .any(|it| state.visits(it) > 0 && constant(it).as_ref() == Some(earlier))
}

/// True if a variable had a value when a node opened or was decided, and a person has entered one at any time, as a
/// buyer does with a price.
fn is_prepared(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let state = ctx.state();
    let writes =
        || state.account().changes_at(0).filter(|it| it.1.before.iter().any(|it| &*it.0 == name));
    writes().next().filter(|_| !is_verdict(ctx, name)).is_some_and(|(at, change)| {
        let vote = change.writer.as_ref().map_or(at, |it| it.vote);
        let was_decided =
            || state.decisions().at(node).next_back().is_some_and(|it| it.revision >= vote);
        (at < opened_at(ctx, node) || was_decided())
            && writes().any(|it| is_entered(ctx, it.1, name))
    })
}

/// True for the change of a person, unless a mapping of their task has made it of their decision or of constants.
fn is_entered(ctx: &Ctx<'_>, change: &Change, name: &str) -> bool {
    let is_of_file = |it: &Mapping| {
        let mut read = ctx.model.read_by_mappings(std::slice::from_ref(it));
        it.target == [name] && read.all(|it| [DECISION, DECISIONS].contains(&&**it))
    };
    let task = change.writer.as_ref().and_then(|it| by_people::written_at(ctx, it));
    by_people::is_theirs(ctx, change, name)
        && !task.is_some_and(|it| ctx.element(it).extras().outputs.iter().any(is_of_file))
}

/// True for a variable in which each decision takes the place of the one before.
fn is_verdict(ctx: &Ctx<'_>, name: &str) -> bool {
    name == DECISION || ctx.model.verdicts().contains(name)
}

/// True for a variable of the process that a start could have brought, although it is no field.
fn is_beside_form(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
    ctx.state().variable_in(Instance::ROOT_REGION, name).is_some()
        && reserved(ctx.model, name).is_none()
        && ctx.model.field(name).is_none_or(|it| it.is_foreign)
        && results.all(|it| it != name)
}

/// True if a task of the initiator has asked for a variable or has sent it before a revision, here or in a called
/// instance.
pub(in crate::account) fn is_entered_for_initiator(ctx: &Ctx<'_>, name: &str, until: u64) -> bool {
    let asks = |node| rules_of(ctx, node).fields.named.get(name).is_some_and(|it| it.may_write());
    let is_here = ctx.state().account().request().is_some_and(|it| {
        it.sent.get(name).is_some_and(|it| it.at < until)
            || it.tasks.iter().any(|(node, at)| *at < until && asks(*node))
    });
    is_here || (ctx.model.has_calls() && called::was_entered_in(ctx, until, name))
}

/// True if the initiator has added a variable to her request in a drawn rework, here or in a call that is over.
pub(in crate::account) fn is_filled_in_rework(ctx: &Ctx<'_>, name: &str) -> bool {
    let is_in_call = |visit: &Visit| {
        let has_it = |there: &Ctx<'_>| {
            there.state().variables().keys().any(|own| {
                calls::outer_name(ctx.model, visit.element, own) == Some(name)
                    && is_filled_in_rework(there, own)
            })
        };
        visit.called.iter().any(|child| called::inside(ctx, *child, has_it) == Some(true))
    };
    is_filled_in_own_rework(ctx, name)
        || (ctx.model.has_calls()
            && ctx.state().visits_that_stand().into_iter().any(|it| is_in_call(it.1)))
}

/// True if the initiator has first sent a field of her draft, or a variable beside the form, in a task from which a line
/// leads back to others. A new submit is no such rework, nor is her first time at a task that every request comes to.
fn is_filled_in_own_rework(ctx: &Ctx<'_>, name: &str) -> bool {
    let sent = ctx.state().account().request().and_then(|it| Some((it, *it.sent.get(name)?)));
    let counts = || {
        is_field_of_draft(ctx, name)
            || (is_beside_form(ctx, name)
                && !is_verdict(ctx, name)
                && !ctx.model.stands_for_decisions(name))
    };
    let Some((request, Sent { at: sent, task })) = sent.filter(|_| counts()) else { return false };
    // A line with `rework` has taken its round off the way, so the votes tell where people were asked.
    let visits = Vec::from_iter(ctx.state().visits_that_stand().into_iter().map(|it| it.1));
    let votes = || ctx.state().decisions().before(sent + 1);
    let is_hers = |node: &ElementIndex| request.tasks.contains_key(node);
    let definition = ctx.model.definition();
    let is_rework = |task: &ElementIndex| {
        let is_optional = |start| can_approve(definition, Point::In(start), Some(*task));
        let mut writers =
            ctx.state().account().changes_at(sent - 1).take(1).flat_map(|it| &it.1.writer);
        is_hers(task)
            && (ctx.state().visits(*task) > 1 || definition.start.is_none_or(is_optional))
            && !writers.any(|it| it.is_submit)
    };
    let rework = task.filter(is_rework);
    let ahead = can_reach(definition, rework.map(Point::Out), None);
    let passed =
        visits.iter().filter(|it| it.gave <= sent && (it.done.is_some() || !it.called.is_empty()));
    let mut asked = votes().map(|it| it.element).chain(passed.map(|it| it.element));
    asked.any(|it| !is_hers(&it) && ahead.contains(&Point::In(it)))
}

/// True if a node guards a variable, or a field that it is calculated from.
pub(in crate::account) fn guards_source_of(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let sources = || ctx.model.entered_behind(&BTreeSet::from([name.to_owned()]));
    guards(ctx, node, name)
        || (ctx.model.field(name).is_some() && sources().iter().any(|it| guards(ctx, node, it)))
}
