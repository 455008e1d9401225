//! Finds what passed visits still owe. It counts by itself, and shares no code with the moves that
//! it checks.

use bpmn::{Approval, ElementIndex, Mode, OnSelf, ReturnStrategy, Threshold};

use super::versions::had_other_terms;
use super::words::{self, is_approval};
use super::{Entry, interrupted, waivers, way, weight};
use crate::RETURN;
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::event::{Automatic, ClosedHow, DebtKind, Done, ItemUnit, VotePart};
use crate::instance::{Instance, ItemState, Place, Task, Visit, WorkItem};
use crate::key::LocalId;

/// Adds the open debts of a visit.
pub(super) fn at(ctx: &Ctx<'_>, spot: Spot, found: &mut Vec<Entry>) {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let mut add = |kind, id, people, names| {
        if !waivers::covers(ctx, kind, id) {
            found.push(Entry { people, names, ..Entry::new(kind, state, spot, id) });
        }
    };
    if let Some(region) = visit.region.filter(|it| has_dropped_a_branch(ctx, spot.branch, *it)) {
        add(DebtKind::Branch, region.0.into(), Vec::new(), Vec::new());
    }
    let done = visit.done.as_deref();
    if !ctx.model.is_main(visit.element)
        || done.is_some_and(|it| !is_approval(it.decision.as_deref()))
    {
        return;
    }
    for (id, step) in state.inserted().iter().filter(|(_, it)| it.element == visit.element) {
        if has_passed_step(state, spot, *id) {
            add(DebtKind::Step, id.0.into(), step.users.clone(), Vec::new());
        }
    }
    // New rules say nothing about what was decided before them.
    let Some(done) = done.filter(|_| !had_other_terms(ctx, visit)) else { return };
    let rules = rules_of(ctx, visit.element);
    // Lines anywhere in a file can name a word.
    for vote in visit.decided.iter().filter(|_| !state.is_of_earlier_version(visit)) {
        let word = vote.decision.as_deref().filter(|it| is_approval(Some(it)));
        if let Some(word) = word.filter(|it| !words::is_taken(ctx.model, vote.element, it, true)) {
            add(DebtKind::Word, vote.revision, vec![vote.operator.clone()], vec![word.to_owned()]);
        }
    }
    let mut people = done.vote.as_deref().and_then(|task| unapproved(rules, task, done));
    people.take_if(|_| is_handed_on(ctx, visit, done));
    for person in lost_people(state, (spot.branch, visit.element), rules, done.revision) {
        people.get_or_insert_default().push(person.to_owned());
    }
    if let Some(people) = people {
        add(DebtKind::Decision, done.revision, people, Vec::new());
    }
    // A plan and a preview take the signatures as given.
    if let Some(people) =
        unsigned(state, rules, visit, done).filter(|_| !ctx.dry_run && !ctx.is_preview)
    {
        add(DebtKind::Signature, done.revision, people, Vec::new());
    }
}

/// True if the word of a deadline has led to approvers whom an approval would not ask, and they have approved.
fn is_handed_on(ctx: &Ctx<'_>, visit: &Visit, done: &Done) -> bool {
    let is_late = done.automatic == Some(Automatic::Deadline);
    let Some(word) = done.decision.as_deref().filter(|_| is_late) else { return false };
    let others = weight::asks_instead(ctx, visit.element, word);
    way::since(ctx.model.definition(), ctx.state(), visit).iter().any(|it| {
        others.contains(&it.element)
            && !way::is_plain_task(ctx.element(it.element))
            && interrupted::has_approved(ctx, it)
    })
}

/// The people whose places a node had lost by a revision, and without whom it passes more easily.
pub(crate) fn lost_people<'s>(
    state: &'s Instance,
    site: (LocalId, ElementIndex),
    rules: &Approval,
    until: u64,
) -> impl Iterator<Item = &'s str> {
    let all_count =
        matches!(rules.mode, Mode::All | Mode::Vote { pass_at: Threshold::Ratio(_), .. });
    let needed = state.lost_places(site).filter(move |it| it.was_decisive || all_count);
    let skipped = state.initiator().filter(|_| rules.on_self == OnSelf::Skip);
    let people = needed.filter(move |it| it.at <= until).map(|it| it.person.as_str());
    people.filter(move |it| Some(*it) != skipped)
}

/// True if a fork was joined while a task in one of its branches was not decided, and no
/// administrator has moved a branch away.
fn has_dropped_a_branch(ctx: &Ctx<'_>, parent: LocalId, region: LocalId) -> bool {
    let (state, fork) = (ctx.state(), ctx.state().region(region));
    let mut branches = fork.branches.iter().map(|it| state.branch(*it));
    let is_joined = branches.clone().any(|it| it.at == Place::Merged(parent));
    let is_whole = fork.activity.is_none() && fork.excused == 0 && fork.passed.is_empty();
    is_joined
        && is_whole
        && !fork.open
        && branches.any(|it| {
            let Some(last) = it.path.last().filter(|_| it.beside.is_none()) else { return false };
            let is_task = matches!(ctx.element(last.element).kind, bpmn::ElementKind::UserTask(_));
            is_task
                && last.done.is_none()
                && last.region.is_none()
                && !matches!(it.at, Place::Merged(_))
        })
}

/// True if the flow has left a visit without a step that waited for it.
fn has_passed_step(state: &Instance, spot: Spot, step: LocalId) -> bool {
    let visit = spot.visit(state);
    let is_open = |task: &LocalId| crate::approval::step_of(state, *task) == Some(step);
    visit.left > 0
        && visit.number > state.account().visits_before(step)
        && !state.is_step_of_other_runs(step, spot.branch)
        && !state.activities().keys().any(is_open)
}

/// Who has or had a work item, or else its candidates.
pub(super) fn people_of(item: &WorkItem) -> Vec<String> {
    match (&item.state, item.owner()) {
        (ItemState::Decided { by, .. }, _) => vec![by.clone()],
        (_, Some(owner)) => vec![owner.to_owned()],
        _ => item.data.candidate_users.iter().chain(&item.data.candidate_groups).cloned().collect(),
    }
}

fn items_of<'t>(task: &'t Task, unit: &'t ItemUnit) -> impl Iterator<Item = &'t WorkItem> + Clone {
    let items = unit.items.iter().filter_map(|id| task.items.get(id)).map(AsRef::as_ref);
    items.filter(|it| it.state != ItemState::Closed(ClosedHow::Removed))
}

fn returns(item: &WorkItem) -> bool {
    matches!(&item.state, ItemState::Decided { decision: Some(word), .. } if word == RETURN)
}

/// The people whose approvals are missing, if the votes do not carry the approval of a task.
fn unapproved(rules: &Approval, task: &Task, done: &Done) -> Option<Vec<String>> {
    // A deadline speaks only for those whose turn it was.
    let is_silent = |it: &&WorkItem| !matches!(it.state, ItemState::Decided { .. });
    let voters = task.units.iter().filter(|it| it.part != VotePart::Assist);
    let in_turn = voters.filter_map(|unit| items_of(task, unit).find(is_silent));
    let in_turn: Vec<&WorkItem> = match done.automatic {
        Some(Automatic::Deadline) if rules.sequential => in_turn.take(1).collect(),
        Some(Automatic::Deadline) => in_turn.collect(),
        _ => Vec::new(),
    };
    let approves = |item: &WorkItem| match &item.state {
        ItemState::Decided { decision, .. } => is_approval(decision.as_deref()),
        _ => in_turn.iter().any(|it| std::ptr::eq(*it, item)),
    };
    let of = |part| {
        task.units.iter().filter(move |it| it.part == part && items_of(task, it).next().is_some())
    };
    let has_lead = of(VotePart::Lead).next().is_some();
    let units: Vec<&ItemUnit> =
        of(if has_lead { VotePart::Lead } else { VotePart::Voter }).collect();
    let yes: Vec<&ItemUnit> =
        units.iter().copied().filter(|it| items_of(task, it).all(approves)).collect();
    let keeps_returns = rules.back.strategy == ReturnStrategy::LastSubmitter;
    let needs_all =
        rules.mode == Mode::All || (rules.mode == Mode::Any && rules.participants.is_empty());
    let carry = |units: &[&ItemUnit], yes: &[&ItemUnit]| match rules.mode {
        Mode::All if !has_lead => yes.len() == units.len(),
        Mode::Vote { pass_at, .. } if !has_lead => reaches(yes, units, pass_at),
        _ => !yes.is_empty(),
    };
    let is_named = |unit: &&ItemUnit| items_of(task, unit).any(|it| it.added.is_none());
    let [named, named_yes] =
        [&units, &yes].map(|it| Vec::from_iter(it.iter().copied().filter(is_named)));
    let is_enough = match rules.mode {
        _ if units.is_empty() => true,
        // The file says that a return does not count if the last named participant approves.
        _ if !has_lead && keeps_returns && needs_all => {
            let named =
                units.iter().flat_map(|it| items_of(task, it)).filter(|it| it.added.is_none());
            let spoken = named.filter_map(|it| match it.state {
                ItemState::Decided { revision, .. } => Some((revision, it)),
                _ => approves(it).then_some((u64::MAX, it)),
            });
            !yes.is_empty()
                && spoken.max_by_key(|it| it.0).is_none_or(|it| !returns(it.1))
                && units.iter().all(|it| yes.contains(it) || items_of(task, it).any(returns))
        }
        // An added approver never makes up for a named one.
        _ => carry(&units, &yes) && (named.is_empty() || carry(&named, &named_yes)),
    };
    let has_refused = |unit: &ItemUnit| {
        items_of(task, unit)
            .any(|it| matches!(it.state, ItemState::Decided { .. }) && !approves(it))
    };
    let mut missing = Vec::new();
    for unit in units {
        let is_owed = |it: &WorkItem| !is_enough || (it.added.is_some() && !has_refused(unit));
        missing.extend(
            items_of(task, unit).filter(|it| !approves(it) && is_owed(it)).flat_map(people_of),
        );
    }
    (!is_enough || !missing.is_empty()).then_some(missing)
}

fn reaches(yes: &[&ItemUnit], all: &[&ItemUnit], threshold: Threshold) -> bool {
    let count = |units: &[&ItemUnit]| units.len() as u64;
    match threshold {
        Threshold::Count(wanted) => count(yes) >= u64::from(wanted),
        Threshold::Ratio(wanted) => count(yes) * 10_000 >= u64::from(wanted) * count(all),
        Threshold::Weight(wanted) => {
            yes.iter().map(|it| u64::from(it.weight)).sum::<u64>() >= u64::from(wanted)
        }
    }
}

/// The people who count as having approved without the signature that the node asks for.
fn unsigned(state: &Instance, rules: &Approval, visit: &Visit, done: &Done) -> Option<Vec<String>> {
    if !words::signs_approvals(rules) || done.automatic == Some(Automatic::Skipped) {
        return None;
    }
    let is_signed = |vote: u64| state.account().is_signed(vote);
    let Some(task) = &done.vote else {
        let own =
            visit.decided.iter().map(|it| it.revision).filter(|it| *it <= done.revision).max();
        return (done.automatic.is_some() || !own.is_some_and(is_signed))
            .then(|| done.handlers.clone());
    };
    let people = task.items.values().filter_map(|item| match &item.state {
        ItemState::Decided { by, decision, revision, .. } => {
            (is_approval(decision.as_deref()) && !is_signed(*revision)).then(|| by.clone())
        }
        _ => None,
    });
    let people: Vec<String> = people.collect();
    (!people.is_empty() || done.automatic == Some(Automatic::Deadline)).then_some(people)
}
