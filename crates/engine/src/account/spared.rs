//! Whoever has refused is asked again when the request comes round, unless its new values or somebody else's decision
//! lead another way. A flag or a count that is left from their round is no answer to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, OnReject};
use expr::Value;

use super::recount::Retry;
use super::{
    Entry, Point, by_people, called, calls, choices, dropped, has_effect, interrupted, objections,
    rests, waivers, way,
};
use crate::approval::earlier_call;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::event::{Automatic, DebtKind};
use crate::instance::{Activity, Instance, Transition, Visit, is_digest};
use crate::key::LocalId;
use crate::{element, model};

/// A refusal that is the last word of people at its node.
#[derive(Clone, Copy)]
struct LastWord {
    node: ElementIndex,
    /// Its revision, or 0 if it was said in an earlier instance of this call.
    at: u64,
    /// Its visit, if that stands here.
    spot: Option<Spot>,
}

/// The debts for the nodes that were spared on the way to a branch, or anywhere.
pub(super) fn owed(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let state = ctx.state();
    let mut words = of_earlier_calls(ctx);
    if state.account().has_refusal() {
        words.extend(last_words(ctx, to));
    }
    words.retain(|it| {
        ctx.model.is_main(it.node)
            && (choices::is_guard(ctx, it.node) || calls::has_payment_behind(ctx, it.node))
            && !state.account().is_passed_over_since(it.node, it.at)
            && !waivers::covers(ctx, DebtKind::Decision, it.at)
    });
    let debt = |word: LastWord| {
        let (why, node) = (why_spared(ctx, word)?, &ctx.element(word.node).id);
        let entry = match word.spot {
            Some(spot) => Entry::new(DebtKind::Decision, state, spot, word.at),
            None => Entry {
                retry: Some(Retry::Impossible),
                ..Entry::without_visit(DebtKind::Decision, state, word.node, word.at)
            },
        };
        Some(Entry { reason: Some(format!("{node} has refused, and {why}")), ..entry })
    };
    words.into_iter().filter_map(debt).collect()
}

/// The standing ones, and those that are undone.
fn last_words(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<LastWord> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let counts = |spot: &Spot| {
        to.is_none_or(|it| !way::are_apart(definition, state, spot.branch, it))
            && interrupted::has_refused(ctx, spot.visit(state))
            && !spot.visit(state).decided.iter().any(|it| refuses(it) && is_hers(ctx, it))
    };
    let standing = spots(state).filter(counts).map(|spot| {
        let visit = spot.visit(state);
        LastWord { node: visit.element, at: visit.gave, spot: Some(spot) }
    });
    let undone = last_votes(ctx).filter(|it| it.undone.is_some() && is_final(ctx, it));
    let undone = undone.map(|it| LastWord { node: it.element, at: it.revision, spot: None });
    standing.chain(undone).collect()
}

/// Those of the instances that earlier visits of this call have started.
fn of_earlier_calls(ctx: &Ctx<'_>) -> Vec<LastWord> {
    let has_refusal = calls::in_caller(ctx, |caller, call| {
        call.visit > 1
            && (caller.state().account().has_refusal() || caller.state().account().cut_at() > 0)
    });
    let (mut found, mut known) = (Vec::new(), BTreeSet::new());
    for earlier in if has_refusal == Some(true) { earlier_call::all(ctx) } else { Vec::new() } {
        called::inside(ctx, earlier, |there| {
            for vote in last_votes(there) {
                let node = earlier_call::same_node(there, vote.element, ctx);
                let node = node.filter(|it| known.insert(*it) && is_final(there, vote));
                found.extend(node.map(|node| LastWord { node, at: 0, spot: None }));
            }
        });
    }
    found
}

/// The last vote at each node. Those of runs are left out, because nobody knows their items.
fn last_votes<'c>(ctx: &'c Ctx<'_>) -> impl Iterator<Item = &'c Transition> {
    let is_once = |node| ctx.model.around(node).all(|it| ctx.element(it).extras().repeat.is_none());
    let votes =
        ctx.state().decisions().iter().filter(|it| !is_retracted(it) && is_once(it.element));
    BTreeMap::from_iter(votes.map(|it| (it.element, it))).into_values()
}

/// True for the refusal of an approver, unless it is only a word for the lines.
fn is_final(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    refuses(vote) && !is_hers(ctx, vote) && rules_of(ctx, vote.element).on_reject != OnReject::Line
}

fn is_hers(ctx: &Ctx<'_>, vote: &Transition) -> bool {
    ctx.state().initiator() == Some(&vote.operator)
}

fn spots(state: &Instance) -> impl Iterator<Item = Spot> {
    state.way().into_iter().map(|(branch, index)| Spot { branch, index })
}

/// What has led the flow past such a node, to what its approval is for.
fn why_spared(ctx: &Ctx<'_>, word: LastWord) -> Option<String> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let later = Vec::from_iter(spots(state).filter(|it| {
        it.visit(state).gave > word.at
            && word.spot.is_none_or(|own| !way::are_apart(definition, state, own.branch, it.branch))
    }));
    let visits = Vec::from_iter(later.iter().map(|it| it.visit(state)));
    let is_skipped = |it: &Visit| match it.done.as_ref().and_then(|it| it.automatic.as_ref()) {
        Some(rule) => *rule == Automatic::Skipped,
        None => choices::is_passed_by_skip(ctx, it) && it.called.is_empty(),
    };
    if let Some(again) = visits.iter().rfind(|it| it.element == word.node && !is_skipped(it)) {
        let is_empty =
            again.done.iter().flat_map(|it| &it.automatic).any(dropped::is_rule_of_people)
                && word.at > 0
                && !is_new_request(ctx, word, Instance::ROOT_BRANCH);
        return (is_empty && has_gone_on(ctx, word, again, &visits))
            .then(|| "nobody was asked there when the same request came back".to_owned());
    }
    // The lines on its own way may read a refusal as they like.
    let own_way = way::straight_on(definition, Point::Out(word.node));
    let choices = later.iter().filter(|it| {
        let visit = it.visit(state);
        (visit.decision.is_some() || visit.element == word.node)
            && !own_way.contains(&Point::In(visit.element))
            && has_gone_on(ctx, word, visit, &visits)
    });
    let names = choices.into_iter().find_map(|spot| {
        let rounds = match word.at {
            0 => leftovers_of_caller(ctx),
            _ => leftovers(ctx, word, spot.branch),
        };
        let mut rounds = rounds.into_iter().map(|it| with_results(ctx, it, &visits));
        rounds.find_map(|then| turned_by(ctx, word.node, *spot, &then))
    })?;
    Some(format!("only {} has left it out since", names.join(", ")))
}

/// True if the flow has come from a choice to a payment, or else to the first work or end behind the node, and no
/// other approver has decided in its place.
fn has_gone_on(ctx: &Ctx<'_>, word: LastWord, choice: &Visit, later: &[&Visit]) -> bool {
    let (definition, from) = (ctx.model.definition(), [Point::Out(word.node)]);
    let behind = way::can_reach(definition, from, Some(choice.element));
    let pays = behind.iter().any(|it| calls::leads_to_payment(ctx, it.element()));
    let first = way::reach_until(definition, from, |it| match it {
        Point::In(at) => at == choice.element,
        Point::Out(at) => at != word.node && has_effect(ctx.element(at)),
    });
    let is_goal = |it: &Visit| {
        let source = ctx.element(it.element);
        let approves = matches!(&source.kind, ElementKind::EndEvent(end) if !end.rejected)
            || (has_effect(source) && source.extras().pays.is_none());
        calls::leads_to_payment(ctx, it.element)
            || (!pays && approves && first.contains(&Point::In(it.element)))
    };
    let was_asked = |at| {
        let mut earlier = ctx.state().decisions().iter().filter(|it| it.revision < word.at);
        earlier.any(|it| it.element == at)
            || objections::calls(ctx).iter().any(|it| it.call == at && it.at < word.at)
    };
    let stands_in = |it: &Visit| {
        interrupted::has_approved(ctx, it)
            && !was_asked(it.element)
            && (choices::is_approver(ctx, it.element) || !behind.contains(&Point::In(it.element)))
    };
    later.iter().any(|it| it.gave >= choice.gave && is_goal(it))
        && !later.iter().any(|it| stands_in(it))
}

/// True if a payment is for another item, or something has changed that could answer a refusal.
fn is_new_request(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> bool {
    !objections::is_same_request(ctx, branch, word.node, word.at)
        || rests::changed(ctx.state(), branch, word.at, 0)
            .iter()
            .any(|it| names_item(ctx, &it.name))
}

fn names_item(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut paths = choices::all(ctx).flat_map(|it| &ctx.element(it).extras().pays_for);
    paths.any(|it| it.split('.').next() == Some(name))
}

/// True for the index of a loop over items: it names what is paid, or it picks from a list and is counted on whether or
/// not the work behind a node is done.
fn picks_item(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let (definition, from) = (ctx.model.definition(), Point::Out(node));
    let behind = way::straight_on(definition, from).into_iter().map(Point::element);
    let mut work = behind.filter(|it| *it != node && has_effect(ctx.element(*it)));
    let counts_on = |work| {
        ctx.model.building_on(name).iter().map(|it| Point::In(it.0)).any(|step| {
            way::straight_on(definition, Point::Out(work)).contains(&step)
                && way::can_reach(definition, [from], Some(work)).contains(&step)
        })
    };
    let is_list = |it: &Arc<str>| {
        matches!(ctx.state().variable(Instance::ROOT_BRANCH, it), Some(Value::List(_)))
    };
    let is_read_with_list = |at| {
        choices::read_at(ctx, at).any(|it| &**it == name) && choices::read_at(ctx, at).any(is_list)
    };
    let is_item = |it: &String| names_item(ctx, it) || choices::concerns(ctx, node, it, false);
    let is_index =
        || ctx.model.made_of(name).iter().any(is_item) || choices::all(ctx).any(is_read_with_list);
    names_item(ctx, name) || (work.any(counts_on) && is_index())
}

/// The flags and counts that have changed, as they were at each step before a refusal. If the guard of a payment has refused
/// the same values, whatever people have changed is among them. The newer decisions of others are not.
fn leftovers(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> Vec<Variables> {
    let state = ctx.state();
    let is_same = choices::is_guard(ctx, word.node)
        && calls::has_payment_behind(ctx, word.node)
        && !is_new_request(ctx, word, branch);
    let is_decided_anew = |name: &str| {
        let by_others = |it: &Transition| {
            (word.at + 1..=state.changed_at(name)).contains(&it.revision) && !is_hers(ctx, it)
        };
        (ctx.model.stands_for_decisions(name) || ctx.model.verdicts().contains(name))
            && state.decisions().iter().any(by_others)
    };
    // A worker has answered for the present request.
    let is_answer = |name: &str| {
        let mut workers =
            ctx.model.definition().elements.iter().filter(|it| computed::has_worker(it));
        workers.any(|it| model::results(it).any(|it| it == name))
    };
    let is_left = |it: &rests::Changed| {
        let is_of_file = || {
            objections::is_bookkeeping(ctx, branch, &it.name)
                && !picks_item(ctx, word.node, &it.name)
                && !is_answer(&it.name)
        };
        !is_decided_anew(&it.name)
            && !it.old().is_some_and(is_digest)
            && ((is_same && by_people::have_set(ctx, &it.name)) || is_of_file())
    };
    let as_at = |since: u64| {
        let (left, own): (Vec<_>, Vec<_>) =
            rests::changed(state, branch, since, 0).into_iter().partition(is_left);
        // What is made of the request follows it.
        let made = BTreeSet::from_iter(own.iter().flat_map(|it| calls::made_of(ctx, &it.name)));
        let left = left.into_iter().filter(|it| !made.contains(&*it.name));
        left.map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null))).collect()
    };
    let steps = spots(state).map(|it| it.visit(state).gave).filter(|it| *it <= word.at);
    let mut found =
        Vec::from_iter(BTreeSet::from_iter(steps.chain([0])).into_iter().rev().map(as_at));
    found.dedup();
    found
}

/// Those that a call hands in.
fn leftovers_of_caller(ctx: &Ctx<'_>) -> Vec<Variables> {
    let read = |caller: &Ctx<'_>, call: &Activity| {
        let at = *earlier_call::began_at(caller, call).first()?;
        let word = LastWord { node: call.element, at, spot: None };
        let mut found = leftovers(caller, word, call.branch);
        for values in &mut found {
            values.retain(|name, _| {
                calls::handed(caller.model, call.element, name).iter().any(|it| **it == **name)
            });
        }
        Some(found)
    };
    calls::in_caller(ctx, read).flatten().unwrap_or_default()
}

/// Old values, with what the steps of these visits would have made of them.
fn with_results(ctx: &Ctx<'_>, then: Variables, visits: &[&Visit]) -> Variables {
    let mut all = then.clone();
    for visit in visits {
        let again = computed::anew(ctx, Instance::ROOT_BRANCH, visit.element, &all);
        let again = again.filter(|it| it.read.iter().any(|it| all.contains_key(it)));
        let results = again.into_iter().flat_map(|it| it.gives.unwrap_or_default());
        all.extend(Vec::from_iter(results.filter(|it| !then.contains_key(&it.0))));
    }
    all
}

/// Those of the old values that a choice or skip has read, if it would have led to a node with them.
fn turned_by(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    spot: Spot,
    then: &Variables,
) -> Option<Vec<Arc<str>>> {
    let (definition, visit) = (ctx.model.definition(), spot.visit(ctx.state()));
    let mut values = visit.decision.as_ref().map(|it| it.inputs.clone()).unwrap_or_default();
    let mut then = then.clone();
    // That the node has decided before is left over too.
    if let Some(Value::Context(all)) = values.get(DECISIONS) {
        let mut others = all.as_ref().clone();
        if others.remove(ctx.element(node).id.as_str()).is_some() {
            then.insert(DECISIONS.into(), Value::Context(Arc::new(others)));
        }
    }
    values.extend(then.clone());
    let read = if visit.element == node {
        let skip = rules_of(ctx, node).auto_skip.as_ref();
        let skip = skip.or(element::skip_of(ctx, spot.branch, node))?;
        let asks = evaluate::condition_with(ctx, spot.branch, skip, &values) != Ok(true);
        Vec::from_iter(ctx.model.read_by(skip).filter(|_| asks))
    } else {
        let others = choices::would_take(ctx, spot.branch, visit, Some(&values));
        let asks = way::leads_to(definition, &others, node)
            && !way::leads_to(definition, &visit.decision.as_ref()?.flows, node);
        Vec::from_iter(choices::read_at(ctx, visit.element).filter(|_| asks))
    };
    let names = Vec::from_iter(then.into_keys().filter(|it| read.contains(&it)));
    (!names.is_empty()).then_some(names)
}
