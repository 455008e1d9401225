//! When the flow goes back, the lines choose again, with the present values. Somebody may have changed an unguarded
//! one. If the engine has gone back by itself, that does not take away a node that guards another change.
//!
//! A refusal outlasts whatever the engine or another person undoes, and a guard's also its own way back, up to the
//! next new submit with a change. Its node is taken away only by a choice that has read a new value which is guarded or computed,
//! and not while all that it guards is as it was.

mod reasons;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Mode, OnReject, SubProcessKind};
use expr::Value;

use super::objections::{self, Called};
use super::recount::Retry;
use super::{
    Entry, Point, beside, by_people, called, calls, can_reach, choices, interrupted, rests,
    still_to_come, tokens, waivers,
};
use crate::approval::earlier_call::{self, Shared};
use crate::approval::lost_refusals::{is_going_back, is_retracted, is_undone_by_engine, refuses};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{Automatic, BackKind, DebtKind, UndoneBy};
use crate::instance::{Instance, Transition, Visit};
use crate::model;
use reasons::{
    author, author_or_callers, firm_changes, is_firm, is_turned_by, reasons, reasons_since,
};

/// The id of a debt that comes from an earlier instance of the same call.
pub(super) const OF_EARLIER_CALL: u64 = 1;

/// What people have said at a node before it was undone.
#[derive(Clone, Copy)]
struct Say {
    at: u64,
    undone_at: u64,
    has_refusal: bool,
    /// True if a refusal was its last word.
    ends_with_refusal: bool,
    is_undone_by_engine: bool,
}

/// A node that was undone, and that may be owed.
struct Undone {
    node: ElementIndex,
    id: u64,
    /// The changes of people that are no reason to leave it out.
    loose: BTreeSet<Arc<str>>,
    /// If it had refused, the earlier values of those that are.
    reasons: Option<Variables>,
}

/// The debts for such nodes.
pub(super) fn owed(ctx: &Ctx<'_>) -> Vec<Entry> {
    let state = ctx.state();
    let own = says(ctx).into_iter().filter_map(|(node, say)| {
        let changed = rests::changed(state, Instance::ROOT_BRANCH, say.at, say.at);
        let concerns = changed.iter().any(|it| choices::concerns(ctx, node, &it.name, false));
        (say.has_refusal || concerns).then(|| Undone {
            node,
            id: say.undone_at,
            loose: loose_changes(ctx, node, say),
            reasons: say
                .ends_with_refusal
                .then(|| reasons_since(ctx, node, guards(ctx, node), opened_at(ctx, node, say))),
        })
    });
    let found = own.chain(refused_calls(ctx)).chain(of_earlier_call(ctx)).filter_map(|undone| {
        let (node, id, mut names) = (undone.node, undone.id, undone.loose);
        names.retain(|it| may_turn(ctx, node, it));
        let has_refused = undone.reasons.is_some();
        let is_same = undone.reasons.as_ref().is_some_and(Variables::is_empty);
        let has_turned = !names.is_empty();
        let is_lost = || {
            has_turned
                || is_ad_hoc(ctx, node)
                || undone.reasons.is_some_and(|it| !is_turned_by(ctx, node, &it))
        };
        let is_owed = ((is_left_out(ctx, node) && is_lost())
            || (is_same && has_passed_by(ctx, node, is_rule_of_people))
            || (has_turned && has_passed_by(ctx, node, |it| *it == Automatic::Nobody))
            || (has_refused && is_ad_hoc(ctx, node) && is_cut_off(ctx, node)))
            && !state.account().is_passed_over_since(node, id)
            && !waivers::covers(ctx, DebtKind::Decision, id);
        let reason = (has_refused && names.is_empty()).then(|| {
            let id = &ctx.element(node).id;
            format!(
                "{id} lacks the approval, because it has refused and was left out after a change"
            )
        });
        let names = names.iter().map(ToString::to_string).collect();
        let entry = || Entry::without_visit(DebtKind::Decision, state, node, id);
        is_owed.then(|| Entry { names, reason, retry: Some(Retry::Impossible), ..entry() })
    });
    found.collect()
}

/// The nodes whose last say was undone since the last new submit: by the engine, or a refusal by another person. A
/// submit without a change ends no refusal.
fn says(ctx: &Ctx<'_>) -> BTreeMap<ElementIndex, Say> {
    let (state, account, mut found) = (ctx.state(), ctx.state().account(), BTreeMap::new());
    for (node, (_, undone_at)) in state.lost_says() {
        let is_again = account.asked_again().any(|it| it == node);
        if let Some(opening) = account.opening(node).filter(|_| is_again) {
            let (at, has_refusal) = (opening.at, false);
            let (ends_with_refusal, is_undone_by_engine) = (false, true);
            let say = Say { at, undone_at, has_refusal, ends_with_refusal, is_undone_by_engine };
            found.insert(node, say);
        }
    }
    let undone_at = |vote: &Transition| vote.undone.as_ref().map(|it| it.revision);
    let last = BTreeMap::from_iter(state.decisions().iter().map(|it| (it.element, undone_at(it))));
    for vote in state.decisions().iter() {
        let earlier = found.remove(&vote.element);
        if last[&vote.element] != undone_at(vote) {
            continue;
        }
        if let Some(undone) = vote
            .undone
            .as_ref()
            .filter(|it| is_going_back(it.operation) || outlasts_move(ctx, vote))
        {
            let earlier = earlier.filter(|it| it.undone_at == undone.revision);
            let say = Say {
                at: earlier.map_or(vote.revision, |it| it.at),
                undone_at: undone.revision,
                has_refusal: earlier.is_some_and(|it| it.has_refusal) || refuses(vote),
                ends_with_refusal: earlier.is_some_and(|it| it.ends_with_refusal)
                    || is_last_word(ctx, vote),
                is_undone_by_engine: is_undone_by_engine(vote),
            };
            found.insert(vote.element, say);
        }
    }
    found.retain(|node, it| {
        let is_left_over = || {
            let is_own = |vote: &Transition| {
                state.decisions().get(vote.revision) == Some(vote) && is_last_word(ctx, vote)
            };
            objections::unanswered_at(ctx, *node).iter().any(is_own)
        };
        if account.has_refusal() && !it.ends_with_refusal && is_left_over() {
            (it.has_refusal, it.ends_with_refusal) = (true, true);
        }
        match it.undone_at > account.submitted_at() {
            true => it.is_undone_by_engine || it.ends_with_refusal,
            false => it.ends_with_refusal && outlasts_submit(ctx, *node, it.at),
        }
    });
    found
}

/// True for the refusal of a guard, or one before a payment, if the initiator has changed nothing since, and nobody
/// approves on another way instead. What a guard has refused is not paid either, whatever else she has changed, unless
/// another guard or a later approver agrees.
fn outlasts_submit(ctx: &Ctx<'_>, node: ElementIndex, refused_at: u64) -> bool {
    let (state, root, definition) = (ctx.state(), Instance::ROOT_BRANCH, ctx.model.definition());
    let has_changed =
        rests::changed(state, root, refused_at, 0).iter().any(|it| it.is_by_initiator);
    let leads = |from, to| can_reach(definition, [Point::Out(from)], None).contains(&Point::In(to));
    let was_asked_too = |it| state.decisions().at(it).any(|vote| vote.revision < refused_at);
    let mut beside = beside::of(ctx.model, node);
    beside.retain(|it| state.visits(*it) > 1);
    beside.extend(beside::never_instead_of(ctx.model, node));
    let stands_in = |it: ElementIndex| {
        let is_new_approver = || {
            choices::is_approver(ctx, it)
                && it != node
                && !leads(it, node)
                && (has_changed || !leads(node, it))
                && !was_asked_too(it)
        };
        !beside.contains(&it) && ((has_changed && choices::is_guard(ctx, it)) || is_new_approver())
    };
    let (is_guard, is_paid) = (guards(ctx, node), calls::has_payment_behind(ctx, node));
    let has_other = || {
        let mut visits = state.visits_that_stand().into_iter().map(|it| it.1);
        let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
        visits.any(|it| {
            it.gave > refused_at && stands_in(it.element) && interrupted::has_approved(ctx, it)
        }) || still_to_come(definition, &places)
            .into_iter()
            .any(|it| stands_in(it) && (!is_paid || calls::has_payment_behind(ctx, it)))
    };
    // What an approver has changed answers the refusal only if it leads past the node.
    let is_no_counter_offer = || {
        objections::is_same_request(ctx, root, node, refused_at)
            && !is_turned_by(ctx, node, &firm_changes(ctx, refused_at))
    };
    (if has_changed { is_guard && is_paid } else { is_guard || is_paid })
        && (objections::has_same_values(ctx, root, node, refused_at) || is_no_counter_offer())
        && !has_other()
}

/// The calls that were undone since the last new submit, with a refusal as the last word of a node in them.
fn refused_calls(ctx: &Ctx<'_>) -> Vec<Undone> {
    let account = ctx.state().account();
    if account.cut_at() == 0 {
        return Vec::new();
    }
    let mut calls = objections::calls(ctx);
    calls.retain(|it| it.began_at >= account.submitted_at() && is_left_out(ctx, it.call));
    let undone = |(it, guards): (Called, bool)| {
        let reasons = Some(reasons_since(ctx, it.call, guards, it.began_at));
        Undone { node: it.call, id: it.at, loose: BTreeSet::new(), reasons }
    };
    with_refusal(ctx, calls).into_iter().map(undone).collect()
}

/// For each call, the last of these instances with such a refusal, and whether its node guards values. A later
/// instance answers a refusal as a later round does.
fn with_refusal(ctx: &Ctx<'_>, calls: Vec<Called>) -> Vec<(Called, bool)> {
    let (mut found, mut answered) = (BTreeMap::new(), BTreeSet::new());
    for it in calls.into_iter().rev() {
        let read = |there: &Ctx<'_>| {
            let place = |vote: &Transition| {
                let person = (rules_of(there, vote.element).mode != Mode::Any)
                    .then(|| vote.operator.clone());
                (it.call, there.element(vote.element).id.clone(), person)
            };
            let is_lost = |vote: &&Transition| {
                let how = vote.undone.as_ref().map(|it| it.operation);
                matches!(how, Some(UndoneBy::Back(BackKind::ByCaller | BackKind::ToCaller)))
                    && (objections::undoer(vote).is_none() || outlasts_return(there, vote))
                    && !answered.contains(&place(vote))
                    && is_last_word(there, vote)
            };
            let votes = there.state().decisions();
            let own = votes.iter().filter(is_lost).map(|it| guards(there, it.element));
            let below = with_refusal(there, objections::calls(there)).into_iter().map(|it| it.1);
            let guards = own.chain(below).max();
            answered.extend(votes.iter().filter(|it| !is_retracted(it)).map(place));
            guards
        };
        if let Some(guards) = called::inside(ctx, it.child, read).flatten() {
            found.entry(it.call).or_insert((it, guards));
        }
    }
    found.into_values().collect()
}

fn guards(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    !rules_of(ctx, node).guarded.is_empty()
}

/// True for a decision that another person has undone. Its own reject may have done that, if its node guards values, or
/// if the same request is on its way to a payment.
fn outlasts_return(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    let is_strict = || {
        guards(ctx, vote.element)
            || (calls::has_payment_behind(ctx, vote.element)
                && objections::is_unchanged(ctx, vote.revision))
    };
    let counts = |by: &str| by != vote.operator || (is_strict() && !is_retracted(vote));
    objections::undoer(vote).is_some_and(counts) || outlasts_move(ctx, vote)
}

/// True for the refusal of a guard that an administrator's move has undone. That waives only the nodes that it passes
/// over.
fn outlasts_move(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    let how = vote.undone.as_ref().map(|it| it.operation);
    matches!(how, Some(UndoneBy::Back(kind)) if kind.is_of_administrator())
        && refuses(vote)
        && guards(ctx, vote.element)
        && !ctx.state().account().is_passed_over_since(vote.element, vote.revision)
}

/// True for a refusal that was the last word of its node. It is not if the node, or somebody before it, has decided
/// anew. Nor is somebody owed who has only heard an appeal against another refusal.
fn is_last_word(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    let counts = |it: &&Transition| match it.undone.as_ref().map(|it| it.operation) {
        None | Some(UndoneBy::Ended(_) | UndoneBy::Back(BackKind::ByCaller)) => true,
        Some(_) => is_undone_by_engine(it),
    };
    if !refuses(vote) || !(counts(&vote) || outlasts_return(ctx, vote)) {
        return false;
    }
    let until = vote.undone.as_ref().map_or(u64::MAX, |it| it.revision);
    let (all, is_of_round) =
        (ctx.state().decisions(), |it: &&Transition| counts(it) || it.undone == vote.undone);
    let mut anew = Renewed::default();
    for it in all.after(vote.revision).take_while(|it| it.revision < until).filter(is_of_round) {
        anew.add(it);
        if anew.answers(ctx, vote) {
            return false;
        }
    }
    let (mut leads, mut between) = (BTreeMap::new(), Renewed::default());
    let mut before = all.before(vote.revision).filter(is_of_round).filter(|it| {
        let reach = || can_reach(ctx.model.definition(), [Point::Out(it.element)], None);
        it.element != vote.element
            && *leads
                .entry(it.element)
                .or_insert_with(|| reach().contains(&Point::In(vote.element)))
    });
    !before.any(|it| {
        let is_appealed = refuses(it) && !between.answers(ctx, it);
        between.add(it);
        is_appealed || anew.has(it)
    })
}

/// Who has decided again, by node.
#[derive(Default)]
struct Renewed<'a>(BTreeMap<ElementIndex, BTreeSet<&'a str>>);

impl<'a> Renewed<'a> {
    fn add(&mut self, vote: &'a Transition) {
        self.0.entry(vote.element).or_default().insert(&vote.operator);
    }

    /// True if the person of a vote has, at its node.
    fn has(&self, vote: &Transition) -> bool {
        self.0.get(&vote.element).is_some_and(|it| it.contains(&*vote.operator))
    }

    /// The same, or if anybody has at a node that does not need all.
    fn answers(&self, ctx: &Ctx<'_>, vote: &Transition) -> bool {
        self.has(vote)
            || (self.0.contains_key(&vote.element) && rules_of(ctx, vote.element).mode != Mode::All)
    }
}

/// True if a node has passed by such a rule, and nobody has decided there.
fn has_passed_by(ctx: &Ctx<'_>, node: ElementIndex, rule: fn(&Automatic) -> bool) -> bool {
    let mut visits = ctx.state().visits_that_stand();
    visits.retain(|it| it.1.element == node);
    let is_empty = |it: &Visit| it.done.iter().any(|it| it.automatic.as_ref().is_some_and(rule));
    !visits.is_empty() && visits.iter().all(|it| is_empty(it.1))
}

pub(super) fn is_rule_of_people(rule: &Automatic) -> bool {
    matches!(rule, Automatic::Nobody | Automatic::Initiator | Automatic::Repeated { .. })
}

fn opened_at(ctx: &Ctx<'_>, node: ElementIndex, say: Say) -> u64 {
    let opening = ctx.state().account().opening(node).unwrap_or_default();
    if opening.at <= say.at { opening.at } else { opening.chosen_before }
}

/// The variables that people have changed between the opening of a node and its undoing, also if they have set them
/// back since.
fn loose_changes(ctx: &Ctx<'_>, node: ElementIndex, say: Say) -> BTreeSet<Arc<str>> {
    let (state, opened) = (ctx.state(), opened_at(ctx, node, say));
    let changes = state.account().changes_at(opened).take_while(|it| it.0 < say.undone_at);
    let loose =
        changes.map(|it| it.1).filter(|it| it.writer.as_ref().is_none_or(|it| !it.is_submit));
    let written = loose.flat_map(|change| {
        change.before.iter().map(|it| &it.0).filter(|name| by_people::is_theirs(ctx, change, name))
    });
    let written = BTreeSet::from_iter(written);
    let since = |at| rests::changed(state, Instance::ROOT_BRANCH, at, 0);
    let changed = since(opened).into_iter().chain(since(say.undone_at));
    let changed = changed.filter(|it| !it.is_by_submit && written.contains(&it.name));
    changed.map(|it| it.name).filter(|it| !has_lowered_result(ctx, node, it, opened)).collect()
}

/// True for a number that goes into what a node guards, if all of that is lower than when the node opened, and it has
/// never objected. The lines may then leave it out, as for a lower guarded value.
fn has_lowered_result(ctx: &Ctx<'_>, node: ElementIndex, name: &str, opened: u64) -> bool {
    let (state, root) = (ctx.state(), Instance::ROOT_BRANCH);
    let is_lower = |it: &rests::Changed| matches!((state.variable(root, &it.name), it.old()), (Some(Value::Number(now)), Some(Value::Number(then))) if now < then);
    let changed = rests::changed(state, root, opened, 0);
    let mut counting = changed
        .iter()
        .filter(|it| *it.name == *name || choices::concerns(ctx, node, &it.name, false));
    waivers::is_at_stake(ctx, node, name)
        && !state.has_had_objection(node)
        && counting.all(is_lower)
}

/// The same for the instances that this one replaces, with the changes that people have made in a caller.
fn of_earlier_call(ctx: &Ctx<'_>) -> Vec<Undone> {
    let is_loose = |name: &str, before_cut: bool| {
        calls::is_any_caller(ctx, &|caller| {
            let (state, at) = (caller.state(), caller.state().changed_at(name));
            state.was_set_by_person(name)
                && (at < state.account().cut_at() || !before_cut)
                && !state.writer_of(name).is_some_and(|it| it.is_submit)
                && !choices::is_guarded(caller, name)
        })
    };
    let mut decided = BTreeSet::new();
    let read = |there: &Ctx<'_>, shared: Shared| {
        let [then, now] = [there, ctx].map(|it| it.state().variables());
        let changed = now.iter().filter(|it| then.get(it.0) != Some(it.1)).map(|it| it.0.clone());
        let changed = BTreeSet::from_iter(changed);
        let reasons = |node, vote: &Transition| {
            let firm = changed
                .iter()
                .filter(|it| is_firm(there, it) && is_firm(ctx, it) && !is_loose(it, false));
            let old = firm.map(|it| (it.clone(), then.get(it).cloned().unwrap_or(Value::Null)));
            let firm = Variables::from_iter(old.chain(firm_changes(there, vote.revision - 1)));
            let since = rests::changed(there.state(), Instance::ROOT_BRANCH, vote.revision - 1, 0);
            let inside = since.into_iter().map(|it| (author(there, &it.name), it.name));
            let outside = changed.iter().map(|it| (author_or_callers(ctx, it), it.clone()));
            reasons(ctx, (node, guards(ctx, node)), outside.chain(inside).collect(), firm)
        };
        let (mut nodes, mut unanswered, newer) =
            (BTreeMap::new(), BTreeMap::new(), decided.clone());
        for vote in there.state().decisions().iter() {
            let node = earlier_call::same_node(there, vote.element, ctx);
            let is_open = |it: &ElementIndex| {
                let find = || objections::unanswered_at(ctx, *it);
                !newer.contains(it)
                    || (refuses(vote) && unanswered.entry(*it).or_insert_with(find).contains(vote))
            };
            let Some(node) = node.filter(is_open) else { continue };
            decided.insert(node);
            let outlasts = if outlasts_return(there, vote) { shared.request } else { shared.round };
            if outlasts && is_last_word(there, vote) {
                nodes.insert(node, Some(reasons(node, vote)));
            } else if shared.round
                && (refuses(vote)
                    || changed.iter().any(|it| choices::concerns(ctx, node, it, false)))
            {
                nodes.entry(node).or_default();
            }
        }
        let loose = BTreeSet::from_iter(changed.into_iter().filter(|it| is_loose(it, true)));
        let undone =
            |(node, reasons)| Undone { node, id: OF_EARLIER_CALL, loose: loose.clone(), reasons };
        Vec::from_iter(nodes.into_iter().map(undone))
    };
    earlier_call::replaced(ctx, read).into_iter().flatten().collect()
}

/// True for a variable that nobody guards and the file does not compute, if it chooses at or before a node in
/// another way than through a guarded field, or a result that the node guards and has never objected to.
fn may_turn(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let definition = ctx.model.definition();
    let is_guarded_field = |it: &String| {
        (ctx.model.field(it).is_some_and(|it| it.calculate.is_some())
            && choices::is_guarded(ctx, it))
            || (choices::concerns(ctx, node, it, false) && !ctx.state().has_had_objection(node))
    };
    let made = ctx.model.made_of(name).into_iter().filter(|it| !is_guarded_field(it));
    let choosers = made.flat_map(|it| ctx.model.choosing_by(&it));
    // A script chooses only by way of its result.
    let choosers = choosers.filter(|it| !rests::is_script(&ctx.element(*it).kind));
    definition.elements.iter().flat_map(model::results).all(|it| it != name)
        && !choices::is_guarded(ctx, name)
        && can_reach(definition, choosers.map(Point::In), None).contains(&Point::In(node))
}

/// True in an ad-hoc sub-process, where people choose what is done.
fn is_ad_hoc(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    ctx.element(node).parent.is_some_and(|it| {
        matches!(
            ctx.element(it).kind,
            ElementKind::SubProcess { kind: SubProcessKind::AdHoc(_), .. }
        )
    })
}

/// True if the flow has gone on, and no visit of a node whose reject is final has come to a decision.
fn is_cut_off(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let places = Vec::from_iter(tokens(ctx.state()).into_iter().map(|it| it.1));
    let is_decided =
        |it: &Visit| it.element == node && (it.done.is_some() || !it.called.is_empty());
    rules_of(ctx, node).on_reject != OnReject::Line
        && !ctx.state().visits_that_stand().iter().any(|it| is_decided(it.1))
        && ctx.state().activities().values().all(|it| it.element != node)
        && !still_to_come(ctx.model.definition(), &places).contains(&node)
}

/// True if the flow has gone past a node of its main way, or has skipped it.
pub(super) fn is_left_out(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    ctx.model.is_main(node) && is_not_asked(ctx, node)
}

/// True if a node was skipped or not visited, and is not still to come.
pub(super) fn is_not_asked(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let state = ctx.state();
    let is_skip = |it: &Visit| match &it.done {
        Some(done) => done.automatic == Some(Automatic::Skipped),
        None => it.left > 0 && it.called.is_empty() && it.region.is_none(),
    };
    let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
    state.visits_that_stand().iter().all(|it| it.1.element != node || is_skip(it.1))
        && !still_to_come(ctx.model.definition(), &places).contains(&node)
}
