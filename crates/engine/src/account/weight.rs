//! What a word of the file, such as `rework` or `escalate`, does to a request. Of several words the heaviest counts.
//!
//! The lines behind the node are followed with the word, and again with an approval. So it does not matter whether
//! a condition names the word, or a default line takes it.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Definition, ElementIndex, ElementKind, FlowIndex};

use super::own_lines::leads_on;
use super::way::is_decision;
use super::{Point, calls, can_approve, has_effect, shared_lines, words};
use crate::ctx::Ctx;
use crate::model::{Role, readers};
use crate::{APPROVE, is_refusal};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// It only leaves out somebody whom an approval would ask.
    Spares,
    /// It goes the way of an approval, and no line names it.
    Plain,
    /// It has a way of its own.
    Leads,
    /// That way asks somebody whom an approval would spare.
    Asks,
    /// That way leaves out work of an approval or its end, and pays nothing.
    Stops,
    /// That way leads back to the node.
    GoesBack,
    /// That way leads only to a rejected end.
    Ends,
}

pub(crate) fn of(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Weight {
    if words::is_yes(word) {
        return Weight::Plain;
    }
    match behind(ctx, node, word, is_known(ctx, node, word)) {
        weight if !is_refusal(word) => weight,
        // A refusal that no line reads ends the request. No other is known to be stricter than another.
        Weight::Plain | Weight::Ends => Weight::Ends,
        _ => Weight::Leads,
    }
}

pub(crate) fn is_known(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    is_refusal(word) || words::are_listed(ctx.model, node).any(|it| it == word)
}

/// True if a word of one node goes on past somebody whom the word of another would ask, here or in a caller.
pub(super) fn passes_over(ctx: &Ctx<'_>, said: [(ElementIndex, &str); 2]) -> bool {
    let [own, other] = said.map(|(node, word)| match of(ctx, node, word) {
        Weight::Plain => (node, APPROVE),
        _ => (node, word),
    });
    let weight = of(ctx, own.0, own.1);
    // The file lets the people of a word stand in for those of an approval.
    let escalates = weight == Weight::Asks && other.1 == APPROVE;
    own.1 != other.1 && weight < Weight::GoesBack && !escalates && spares(ctx, [own, other])
}

fn spares(ctx: &Ctx<'_>, said: [(ElementIndex, &str); 2]) -> bool {
    let [own, other] = said.map(|(node, word)| Way::of(ctx, node, word));
    let in_caller = |caller: &Ctx<'_>, call| spares(caller, said.map(|it| (call, it.1)));
    other.asks_more(ctx, &own) || at_call(ctx, in_caller) == Some(true)
}

/// Reads the caller, with its call.
pub(super) fn at_call<T>(
    ctx: &Ctx<'_>,
    read: impl FnOnce(&Ctx<'_>, ElementIndex) -> T,
) -> Option<T> {
    calls::in_caller(ctx, |caller, call| read(caller, call.element))
}

/// True if the lines behind a node lead a word where they lead an approval.
pub(super) fn goes_as_approval(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    by_ways(ctx, node, word, false) == Weight::Plain
}

/// The people to whom only this word leads, and not an approval.
pub(super) fn asks_instead(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Vec<ElementIndex> {
    let [own, approved] = [word, APPROVE].map(|it| Way::of(ctx, node, it));
    let others = own.elements.difference(&approved.elements).copied();
    others.filter(|it| is_decision(ctx.element(*it))).collect()
}

pub(crate) fn holds_back(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    of(ctx, node, word) >= Weight::GoesBack
}

/// The weight of a word that a call has handed back.
pub(crate) fn of_call(ctx: &Ctx<'_>, call: ElementIndex, word: &str) -> Weight {
    if words::is_yes(word) { Weight::Plain } else { behind(ctx, call, word, true) }
}

/// The weight for the lines behind a task or a call, and for those of the callers. A free word counts only if a
/// line names it.
fn behind(ctx: &Ctx<'_>, node: ElementIndex, word: &str, is_known: bool) -> Weight {
    let is_named = readers::words_behind(ctx.model, node).contains(word);
    let own = if is_known || is_named { by_ways(ctx, node, word, is_named) } else { Weight::Plain };
    let in_caller = at_call(ctx, |caller, call| behind(caller, call, word, is_known));
    let all = [Some(own), by_name(ctx, node, word), in_caller].into_iter().flatten();
    all.filter(|it| *it != Weight::Plain).max().unwrap_or(Weight::Plain)
}

fn by_ways(ctx: &Ctx<'_>, node: ElementIndex, word: &str, is_named: bool) -> Weight {
    let [own, approved] = [word, APPROVE].map(|it| Way::of(ctx, node, it));
    let is_goal = |it: &ElementIndex| {
        let source = ctx.element(*it);
        has_effect(source) || matches!(&source.kind, ElementKind::EndEvent(end) if !end.rejected)
    };
    let misses_goal = approved.elements.difference(&own.elements).any(is_goal);
    let turns = own.turns.iter().filter(|it| !approved.turns.contains_key(it.0));
    match turns.map(|it| *it.1).max() {
        Some(weight) => weight,
        None if misses_goal && !own.elements.iter().any(|it| calls::leads_to_payment(ctx, *it)) => {
            Weight::Stops
        }
        None if own.asks_more(ctx, &approved) => Weight::Asks,
        None if approved.asks_more(ctx, &own) && own.elements.is_subset(&approved.elements) => {
            Weight::Spares
        }
        None if is_named || own.elements != approved.elements => Weight::Leads,
        None => Weight::Plain,
    }
}

/// A line that names a word may hold it back, even if that line needs other values too.
fn by_name(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Option<Weight> {
    let definition = ctx.model.definition();
    let lines = definition.elements.iter().flat_map(|it| &it.outgoing).filter(|flow| {
        let condition = definition.flow(**flow).condition.as_ref();
        condition.is_some_and(|it| ctx.model.program(it).texts().any(|it| it == word))
    });
    // Several nodes may have lines for the same refusal.
    lines.filter(|_| !is_refusal(word)).filter_map(|it| of_line(definition, *it, node)).max()
}

/// None for a line that can lead to an approval without the node.
fn of_line(definition: &Definition, flow: FlowIndex, node: ElementIndex) -> Option<Weight> {
    let goes_on = can_approve(definition, Point::In(definition.flow(flow).target), None);
    (!leads_on(definition, flow, node)).then_some(if goes_on {
        Weight::GoesBack
    } else {
        Weight::Ends
    })
}

/// Where a word can lead with the present values, if everybody else approves.
#[derive(Default)]
struct Way {
    elements: BTreeSet<ElementIndex>,
    /// Those whose lines lead it back, or to a rejected end.
    turns: BTreeMap<ElementIndex, Weight>,
}

impl Way {
    fn asks_more(&self, ctx: &Ctx<'_>, other: &Self) -> bool {
        self.elements.difference(&other.elements).any(|it| is_decision(ctx.element(*it)))
    }

    fn of(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Self {
        let (definition, mut way, mut seen) =
            (ctx.model.definition(), Self::default(), BTreeSet::new());
        let mut todo = vec![(Point::Out(node), true)];
        while let Some((at, is_last)) = todo.pop() {
            if at == Point::In(node) || !seen.insert((at, is_last)) {
                continue;
            }
            let element = at.element();
            way.elements.extend((element != node).then_some(element));
            let reads = ctx.model.readers_at(at).iter().any(|it| it.role == Role::Line);
            let flows = match reads {
                true => shared_lines::of_word(ctx, element, (node, word), is_last),
                false => Vec::new(),
            };
            let turn = flows.iter().filter_map(|it| of_line(definition, *it, node)).max();
            way.turns.extend(turn.map(|it| (element, it)));
            let mut next =
                Vec::from_iter(flows.iter().map(|it| Point::In(definition.flow(*it).target)));
            if next.is_empty() {
                next = at.next(definition);
            }
            let decides = at == Point::In(element)
                && matches!(ctx.element(element).kind, ElementKind::UserTask(_));
            todo.extend(next.into_iter().map(|it| (it, is_last && !decides)));
        }
        way
    }
}
