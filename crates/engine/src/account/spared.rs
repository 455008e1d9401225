//! Whoever has refused, or was still to decide, is asked again when the request comes round, unless its new values or
//! somebody else's decision lead another way. A flag or a count that is left from their round is no answer to them.

mod events;
mod leftovers;
mod refused_request;
mod same_values;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, OnReject};
use expr::Value;

use self::events::{has_beaten_event, is_led_away};
use self::refused_request::{binds, is_as_it_was, is_new_request, is_passed_by};
use super::combined::appeals::guard_as_much;
use super::recount::Retry;
use super::{
    Entry, Point, beside, called, calls, choices, dropped, has_effect, interrupted, objections,
    waivers, way,
};
use crate::approval::earlier_call;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::element;
use crate::event::{Automatic, DebtKind};
use crate::instance::{Activity, Instance, Objection, Transition, Visit};
use crate::key::{Key, LocalId};

/// What people have last said at a node, if that is no approval.
#[derive(Clone, Copy)]
struct LastWord {
    node: ElementIndex,
    /// Its revision, or 0 if it was said in an earlier instance of this call.
    at: u64,
    /// Its visit, if that stands here.
    spot: Option<Spot>,
    /// The earlier instance of this call in which it was said.
    earlier: Option<Key>,
    /// False if they have returned the request, or said nothing. Then whatever people change may lead another way.
    is_refusal: bool,
}

impl LastWord {
    /// A word of an earlier instance, as the word of the call in its caller. None if that makes the call for the first time.
    fn in_caller(self, caller: &Ctx<'_>, call: &Activity) -> Option<Self> {
        let last = *earlier_call::began_at(caller, call).first()?;
        let above =
            |it: &Key| called::inside(caller, *it, |it| Some(it.state().parent()?.instance))?;
        let family = Vec::from_iter(std::iter::successors(self.earlier, above));
        let own = objections::calls(caller).into_iter().find(|it| family.contains(&it.child));
        // What it has handed back belongs to the request that it has refused.
        let said_at = |it: objections::Called| {
            let changes = caller.state().account().changes_at(it.at);
            let back =
                changes.take_while(|change| change.1.writer.iter().any(|by| by.vote == it.at));
            back.last().map_or(it.began_at, |it| it.0)
        };
        Some(Self { node: call.element, at: own.map_or(last, said_at), earlier: None, ..self })
    }
}

impl From<Objection> for LastWord {
    fn from(Objection { node, at, is_refusal }: Objection) -> Self {
        Self { node, at, spot: None, earlier: None, is_refusal }
    }
}

/// The debts for the nodes that were spared on the way to a branch, or anywhere.
pub(super) fn owed(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let state = ctx.state();
    let mut words = of_earlier_calls(ctx);
    words.extend(last_words(ctx, to));
    words.retain(|it| {
        ctx.model.is_main(it.node)
            && (choices::is_guard(ctx, it.node) || calls::has_payment_behind(ctx, it.node))
            && !is_waived(ctx, *it)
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
        let has = if word.is_refusal { "has refused" } else { "was asked before" };
        Some(Entry { reason: Some(format!("{node} {has}, and {why}")), ..entry })
    };
    // Of the undone words of a node, one is enough.
    let mut told = BTreeSet::new();
    let debts = words.into_iter().filter_map(|word| Some((word, debt(word)?)));
    debts
        .filter(|(word, _)| word.spot.is_some() || told.insert((word.node, word.at == 0)))
        .map(|it| it.1)
        .collect()
}

/// True if an administrator has passed over the node since. To do so for other values frees no request that it has refused.
fn is_waived(ctx: &Ctx<'_>, word: LastWord) -> bool {
    let root = Instance::ROOT_BRANCH;
    ctx.state().account().passed_over().any(|(node, at)| {
        node == word.node
            && at >= word.at
            && (objections::has_same_values(ctx, root, node, at) || !binds(ctx, word, root))
    })
}

/// The standing ones, and those that are undone.
fn last_words(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<LastWord> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let stands = |no: &Objection| {
        let has_it =
            |it: &Visit| it.gave == no.at || it.decided.iter().any(|it| it.revision == no.at);
        state.activities().values().any(|it| it.element == no.node)
            || spots(state).any(|it| has_it(it.visit(state)))
    };
    let mut undone = same_values::refusals(ctx);
    undone.extend(objections_of(ctx));
    undone.retain(|it| !stands(it));
    let mut found = Vec::from_iter(undone.into_iter().map(LastWord::from));
    found.extend(events::caught_refusals(ctx));
    if state.account().has_refusal() {
        let counts = |spot: &Spot| {
            to.is_none_or(|it| !way::are_apart(definition, state, spot.branch, it))
                && interrupted::has_refused(ctx, spot.visit(state))
                && !spot.visit(state).decided.iter().any(|it| refuses(it) && is_hers(ctx, it))
        };
        let standing = spots(state).filter(counts).map(|spot| {
            let visit = spot.visit(state);
            let no = Objection { node: visit.element, at: visit.gave, is_refusal: true };
            LastWord { spot: Some(spot), ..no.into() }
        });
        found.splice(..0, standing);
    }
    found
}

/// Those of the instances that earlier visits of this call have started. The newest that has a word at a node counts.
fn of_earlier_calls(ctx: &Ctx<'_>) -> Vec<LastWord> {
    if !calls::is_any_caller(ctx, &earlier_call::may_have_come_round) {
        return Vec::new();
    }
    let all = earlier_call::all(ctx);
    let mut found = same_values::refusals_in_calls(ctx, &all);
    let mut known = BTreeSet::new();
    for earlier in all {
        called::inside(ctx, earlier, |there| {
            let here = |node| earlier_call::same_node(there, node, ctx);
            found.extend(objections_of(there).filter_map(|it| {
                let node = here(it.node).filter(|it| known.insert(*it))?;
                Some(LastWord { node, at: 0, earlier: Some(earlier), ..it.into() })
            }));
            let votes = there.state().decisions().iter().filter(|it| !is_retracted(it));
            known.extend(votes.filter_map(|it| here(it.element)));
        });
    }
    found
}

/// One for each node. Clerks count only if they refuse, and with `onReject="line"`, a reject is only a word for the lines.
/// A reject that has sent the request back out of a call is the refusal of that call.
fn objections_of(ctx: &Ctx<'_>) -> impl Iterator<Item = Objection> {
    let all = ctx.state().account().objections(|it| match it.is_refusal {
        true => rules_of(ctx, it.node).on_reject != OnReject::Line,
        false if choices::is_asking(ctx.element(it.node)) => choices::is_approver(ctx, it.node),
        false => choices::asks_people(ctx, it.node),
    });
    all.map(|it| Objection {
        is_refusal: it.is_refusal || objections::has_sent_back(ctx, it.node),
        ..it
    })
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
    let has_refused_another = |it: &Visit| {
        interrupted::has_refused(ctx, it)
            && binds(ctx, word, Instance::ROOT_BRANCH)
            && same_values::last_vote(ctx, word.node).is_none_or(refuses)
            && !objections::has_same_values(ctx, Instance::ROOT_BRANCH, word.node, it.gave)
    };
    let is_asked =
        |it: &Visit| it.element == word.node && !is_skipped(it) && !has_refused_another(it);
    if let Some(again) = visits.iter().rfind(|it| is_asked(it)) {
        let mut rules = again.done.iter().flat_map(|it| &it.automatic);
        let is_empty = (rules.any(dropped::is_rule_of_people)
            || way::had_no_runs(ctx.model.definition(), state, again))
            && word.is_refusal
            && !is_new_request(ctx, word, Instance::ROOT_BRANCH);
        return (is_empty && has_gone_on(ctx, word, again, &visits))
            .then(|| "nobody was asked there when the same request came back".to_owned());
    }
    // The lines on its own way may read a refusal as they like.
    let own_way = way::straight_on(definition, Point::Out(word.node));
    let choices = later.iter().filter(|it| {
        let visit = it.visit(state);
        (visit.decision.is_some()
            || (visit.element == word.node && is_skipped(visit))
            || is_led_away(ctx, word, **it)
            || has_beaten_event(ctx, word, visit))
            && !own_way.contains(&Point::In(visit.element))
            && has_gone_on(ctx, word, visit, &visits)
    });
    let mut rounds = BTreeMap::new();
    choices.into_iter().find_map(|spot| {
        // What people have changed may lead past a refusal, as long as any new approver decides.
        let mild = LastWord { is_refusal: false, ..word };
        let is_answered = visits.iter().any(|it| stands_in(ctx, mild, spot.visit(state), it));
        let word = if is_answered && !is_as_it_was(ctx, word, *spot) { mild } else { word };
        let rounds = rounds
            .entry((spot.branch, word.is_refusal))
            .or_insert_with(|| leftovers::without(ctx, word, spot.branch, &visits));
        match rounds.iter().find_map(|then| turned_by(ctx, word.node, *spot, then)) {
            Some(names) => {
                Some(format!("only the value of {} has left it out since", names.join(", ")))
            }
            None => is_passed_by(ctx, word, *spot)
                .then(|| "the same request has gone past it since".to_owned()),
        }
    })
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
    later.iter().any(|it| it.gave >= choice.gave && is_goal(it))
        && !later.iter().any(|it| stands_in(ctx, word, choice, it))
}

/// True for a new approver who decides in the place of a node. One in another branch does not. To overrule a refusal, one
/// who follows anyway has to guard as much.
fn stands_in(ctx: &Ctx<'_>, word: LastWord, choice: &Visit, other: &Visit) -> bool {
    let (state, definition, at) = (ctx.state(), ctx.model.definition(), other.element);
    let was_asked_in = |it: &Ctx<'_>, at, until| {
        it.state().decisions().at(at).any(|vote| vote.revision < until)
            || objections::calls(it).iter().any(|it| it.call == at && it.at < until)
    };
    let in_earlier = |there: &Ctx<'_>| {
        let [own, node] = [at, word.node].map(|it| earlier_call::same_node(ctx, it, there));
        let until = objections_of(there).find(|it| Some(it.node) == node)?.at;
        Some(was_asked_in(there, own?, until))
    };
    let was_open_beside = || {
        let mut own = spots(state).map(|it| it.visit(state)).filter(|it| it.element == at);
        own.any(|it| it.number < other.number && it.done.is_none() && it.called.is_empty())
            && beside::of(ctx.model, word.node).contains(&at)
    };
    let was_asked = was_asked_in(ctx, at, word.at)
        || word.earlier.and_then(|it| called::inside(ctx, it, in_earlier)?) == Some(true)
        || has_beaten_event(ctx, word, other)
        || was_open_beside();
    if was_asked
        || !interrupted::has_approved(ctx, other)
        || way::are_side_by_side(state, choice, other)
    {
        return false;
    }
    let from = Point::Out(word.node);
    !way::can_reach(definition, [from], Some(choice.element)).contains(&Point::In(at))
        || (choices::is_approver(ctx, at)
            && (!word.is_refusal
                || way::can_approve(definition, from, Some(at))
                || guard_as_much(ctx, &[at], word.node)))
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
