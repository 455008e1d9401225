//! Repeated approvers: if the file says so, people who have already approved on the active path are
//! not asked again.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Approval, Dedupe, ElementIndex, ElementKind, FieldAccess, Mode, Veto};

use super::earlier_work::{self, Passed};
use super::{Desk, UnitSpec, said_since};
use crate::account::paid_before::rounds;
use crate::account::words::EVERY;
use crate::account::{calls, choices, objections, rests};
use crate::approval::lost_refusals::objects;
use crate::approval::vote::has_veto;
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{Automatic, Cause, GuardedKept};
use crate::instance::{DECISION, Instance, PastOutcome};
use crate::key::LocalId;
use crate::model;

/// Marks the units of people whose earlier approval counts. This is never done for a task that
/// opens by going back, because somebody wants it checked again, nor while a required field is
/// empty, or a refusal there has no answer. An approval is no payment either. Undone approvals are not on the active path.
pub(super) fn apply(desk: &Desk<'_, '_>, rules: &Approval, units: &mut [UnitSpec]) {
    let state = desk.ctx.state();
    if rules.dedupe == Dedupe::None
        || state.branch(desk.branch).readmission.is_some()
        || desk.needs_person()
        || desk.ctx.element(desk.element).extras().pays == Some(true)
        || objections::needs_person(desk.ctx, desk.branch, desk.element)
        || !objections::before_line_back(desk.ctx, desk.element).is_empty()
        || (rules.mode != Mode::All && units.len() > 1 && was_sent_back(desk, units))
    {
        return;
    }
    for unit in units.iter_mut().filter(|unit| unit.approved.is_none()) {
        let person = unit.person().filter(|it| desk.directory.is_active(it));
        if let Some(found) = person.and_then(|it| standing(desk, rules, it)) {
            let (element, visit) = (found.element(), found.visit.number);
            unit.approved = Some(Automatic::Repeated { element, visit });
        } else if speaks_first(rules, unit) {
            return;
        }
    }
}

/// True if one of these people has objected since their task last opened. The approval of a colleague would pass it
/// without them.
fn was_sent_back(desk: &Desk<'_, '_>, units: &[UnitSpec]) -> bool {
    let state = desk.ctx.state();
    let Some(opening) = state.account().opening(desk.element) else { return false };
    let mut said = state.decisions().after(opening.at).filter(|it| it.element == desk.element);
    said.any(|it| objects(desk.ctx, desk.element, it))
        || units
            .iter()
            .filter_map(UnitSpec::person)
            .any(|it| objections::has_objected(desk.ctx, it, opening.at))
}

/// True if a unit could stop a sequential task that the approvals behind it could pass.
fn speaks_first(rules: &Approval, unit: &UnitSpec) -> bool {
    let may_have_veto = match rules.veto {
        Veto::Nobody => false,
        Veto::Everybody => true,
        Veto::Users(_) => unit.inherits_veto || unit.person().is_none_or(|it| has_veto(rules, it)),
    };
    rules.sequential
        && rules.mode != Mode::All
        && (may_have_veto || matches!(rules.mode, Mode::Vote { reject_at: Some(_), .. }))
}

/// The earlier approval of a person that counts by the rules. This is the person's newest decision
/// as an approver, if it approves the present data.
fn standing<'s>(desk: &'s Desk<'_, '_>, rules: &Approval, person: &str) -> Option<Passed<'s>> {
    let state = desk.ctx.state();
    let passed = earlier_work::passed(state, desk.branch);
    // Nodes without a person, such as skipped ones, do not count as being in between.
    let nearest = || passed.iter().find(|it| !it.done.handlers.is_empty());
    let voice = |it: &Passed<'s>| it.voice_of(desk.ctx, person);
    let found = match rules.dedupe {
        Dedupe::None => None,
        Dedupe::FirstOnly => nearest().filter(|it| !it.is_repeat()),
        Dedupe::Adjacent => nearest(),
        Dedupe::All => {
            let spoken = passed.iter().filter_map(|it| Some((voice(it)?.revision, it)));
            spoken.max_by_key(|(revision, _)| *revision).map(|(_, it)| it)
        }
    }?;
    let found_voice = voice(found).filter(|voice| voice.approves)?;
    if said_since::needs_new_answer(
        desk,
        rules.dedupe,
        person,
        (found.branch, found_voice.revision),
    ) {
        return None;
    }
    let is_opposed = said_since::is_opposed(desk, person, found_voice.revision);
    // If an approval counted because of an earlier one, it is as old as that one.
    let mut first = found_voice;
    if first.repeats.is_some() {
        // A loop can make a long chain, so each visit must be found at once.
        let visits = passed.iter().rev().map(|it| ((it.element(), it.visit.number), it));
        let visits: BTreeMap<_, _> = visits.collect();
        while let Some(earlier) = first.repeats {
            first = voice(visits.get(&earlier)?)?;
        }
    }
    // A result is a few facts later than its vote.
    let votes = passed.iter().flat_map(|it| &it.visit.decided).filter(|it| it.operator == person);
    let vote = votes.filter(|it| it.revision <= first.revision).max_by_key(|it| it.revision);
    // Another word than a plain yes is meant for the lines of its own node.
    if vote.and_then(|it| it.decision.as_deref()).is_some_and(|it| !crate::is_yes(it)) {
        return None;
    }
    // Nobody knows what an imported vote without a word has said.
    if vote.is_some_and(|it| it.decision.is_none() && state.is_imported(it.revision)) {
        return None;
    }
    let earlier = vote.map_or(found.element(), |it| it.element);
    let vote = vote.map_or(first.revision, |it| it.revision);
    let has_vote = |it: &&Passed<'_>| it.visit.decided.iter().any(|it| it.revision == vote);
    let may_be_step = passed.iter().find(has_vote).is_some_and(|it| !it.visit.steps.is_empty());
    if !rules.guarded.is_empty() && may_show_other_values(desk, rules, earlier, may_be_step) {
        return None;
    }
    let changed = rests::changed(state, desk.branch, vote, vote);
    let is_unchanged = !changed.iter().any(|it| {
        rests::guards(desk.ctx, desk.element, &it.name)
            || (rules.guarded.is_empty()
                && it.is_by_initiator
                && rests::saw(desk.ctx, desk.element, it))
    });
    let has_lapsed = choices::lapsed(desk.ctx, Some(desk.branch)).contains(&earlier);
    let is_opposed = is_opposed || objections::has_objected(desk.ctx, person, vote);
    (is_unchanged && !has_lapsed && !is_opposed && !is_used_up(desk, person, vote))
        .then_some(*found)
}

/// True if a payment has followed an approval, or a return from this task, or if its person has ended the request since.
fn is_used_up(desk: &Desk<'_, '_>, person: &str, vote: u64) -> bool {
    let state = desk.ctx.state();
    let has_ended = |past: &PastOutcome| {
        past.last.as_ref().is_some_and(|it| it.revision >= vote)
            && past
                .conclusion
                .as_ref()
                .is_some_and(|it| it.cause != Cause::Flow && it.operator.as_deref() == Some(person))
    };
    state.lost_say_at(desk.element).is_some_and(|it| it.1 > vote)
        || state.past_outcomes().iter().any(has_ended)
        || state.visits_that_stand().into_iter().any(|(_, it)| {
            it.gave > vote && it.left > 0 && calls::leads_to_payment(desk.ctx, it.element)
        })
}

/// True if an earlier task may not have shown what this one guards: it hid some of that, its mappings have decided
/// what became of its values, it was about one item of a guarded list, or one of the two has a local variable under a guarded name.
/// A temporary step also hides what its author could not see.
fn may_show_other_values(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    earlier: ElementIndex,
    may_be_step: bool,
) -> bool {
    let ctx = desk.ctx;
    let hiding = if may_be_step { choices::all(ctx).collect() } else { vec![earlier] };
    let rights = Vec::from_iter(hiding.into_iter().map(|it| &rules_of(ctx, it).fields));
    let guards = |name: &str| rests::guards(ctx, desk.element, name);
    let was_hidden = |name: &str| {
        rights.iter().any(|it| it.access(name) == FieldAccess::Hidden)
            && rules.fields.access(name) != FieldAccess::Hidden
            && (guards(name) || name.split_once('.').is_some_and(|(table, _)| guards(table)))
    };
    let variables = ctx.state().variables_seen(desk.branch);
    let columns = rights
        .iter()
        .flat_map(|it| it.named.keys())
        .filter(|it| it.contains('.'))
        .map(String::as_str);
    let is_shared = |scope: &ElementIndex| {
        ctx.element(*scope).extras().repeat.is_none()
            && [earlier, desk.element].iter().all(|it| ctx.model.is_inside(*it, *scope))
    };
    let is_of_one_item = |scope: ElementIndex| {
        let made = ctx.model.read_by_runs(scope).into_iter().flat_map(|it| ctx.model.made_of(it));
        ctx.model.around(desk.element).all(|it| it != scope)
            && made.into_iter().any(|it| guards(&it))
    };
    let scopes = ctx.model.around(earlier).chain(ctx.model.around(desk.element));
    let mut locals =
        scopes.filter(|it| !is_shared(it)).flat_map(|it| model::locals(ctx.element(it)));
    let has_verdict =
        matches!(&ctx.element(earlier).kind, ElementKind::UserTask(it) if it.verdict.is_some());
    variables.keys().map(|it| &**it).chain(columns).any(was_hidden)
        || locals.any(|it| guards(it))
        || ctx.model.around(earlier).skip(1).any(is_of_one_item)
        || ctx.element(earlier).extras().outputs.len() > usize::from(has_verdict)
}

/// Stores the guarded variables when a manual node is left. Later nodes compare them before they
/// skip a person who approved here.
pub(crate) fn keep_guarded(ctx: &mut Ctx<'_>, branch: LocalId) {
    if !ctx.model.guarded().is_empty() {
        let (state, mut variables) = (ctx.state(), guarded_now(ctx, branch));
        if ctx.model.guarded().contains(EVERY) {
            let copies = state.branches_around(branch).skip(1).map(|it| &state.branch(it).locals);
            let scopes = state.branches_around(branch).map(|it| state.branch(it).region);
            let scopes = scopes.filter(|it| *it != Instance::ROOT_REGION);
            let copies = Vec::from_iter(copies.flat_map(|it| it.keys()));
            let own = scopes.flat_map(|it| state.region(it).variables.keys()).chain(copies.clone());
            let hiding = own.filter(|it| {
                &***it != DECISION && state.variable_in(Instance::ROOT_REGION, it).is_some()
            });
            let names = copies.into_iter().filter(|_| ctx.model.has_guarded_copies()).chain(hiding);
            variables.extend(
                names.filter_map(|it| Some((it.clone(), state.variable(branch, it)?.clone()))),
            );
        }
        let kept = state.branch(branch).path.last().and_then(|it| it.guarded.as_deref());
        variables
            .extend(kept.cloned().into_iter().flatten().filter(|it| rounds::is_of_item(&it.0)));
        ctx.emit(GuardedKept { branch, variables });
    }
}

/// The guarded variables, as a branch sees them.
pub(crate) fn guarded_now(ctx: &Ctx<'_>, branch: LocalId) -> Variables {
    let values = ctx.model.guarded().iter().filter_map(|name| {
        let value = ctx.state().variable(branch, name)?.clone();
        Some((Arc::from(name.as_str()), value))
    });
    values.collect()
}
