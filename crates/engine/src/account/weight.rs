//! What a word of the file, such as `rework` or `escalate`, does to a request. Of several words the heaviest counts.
//!
//! The lines behind the node are followed with the word, and again with an approval. So it does not matter whether
//! a condition names the word, or a default line takes it.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::own_lines::leads_on;
use super::way::is_decision;
use super::{Point, shared_lines, words};
use crate::APPROVE;
use crate::ctx::Ctx;
use crate::model::{Role, readers};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// It goes the way of an approval, and no line names it.
    Plain,
    /// It has a way of its own.
    Leads,
    /// That way asks somebody whom an approval would spare.
    Asks,
    /// That way leads only to a rejected end, or back to the node.
    HoldsBack,
}

pub(crate) fn of(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Weight {
    if words::is_yes(word) {
        return Weight::Plain;
    }
    if has_line_back(ctx, node, word) {
        return Weight::HoldsBack;
    }
    let is_named = readers::words_behind(ctx.model, node).contains(word);
    if !is_named && !words::are_listed(ctx.model, node).any(|it| it == word) {
        return Weight::Plain;
    }
    let [own, approved] = [word, APPROVE].map(|it| Way::of(ctx, node, it));
    if !own.turns.is_subset(&approved.turns) {
        Weight::HoldsBack
    } else if own.elements.difference(&approved.elements).any(|it| is_decision(ctx.element(*it))) {
        Weight::Asks
    } else if is_named || own.elements != approved.elements {
        Weight::Leads
    } else {
        Weight::Plain
    }
}

pub(crate) fn holds_back(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    of(ctx, node, word) == Weight::HoldsBack
}

/// True if a line that names a word holds it back, even if that line needs other values too.
fn has_line_back(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    let definition = ctx.model.definition();
    let mut lines = definition.elements.iter().flat_map(|it| &it.outgoing);
    lines.any(|flow| {
        let condition = definition.flow(*flow).condition.as_ref();
        condition.is_some_and(|it| ctx.model.program(it).texts().any(|it| it == word))
            && !leads_on(definition, *flow, node)
    })
}

/// Where a word can lead with the present values, if everybody else approves.
#[derive(Default)]
struct Way {
    elements: BTreeSet<ElementIndex>,
    /// Those whose lines lead it back, or to a rejected end.
    turns: BTreeSet<ElementIndex>,
}

impl Way {
    fn of(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> Self {
        let (definition, mut way, mut seen) =
            (ctx.model.definition(), Self::default(), BTreeSet::new());
        let mut todo = vec![(Point::Out(node), true)];
        while let Some((at, is_last)) = todo.pop() {
            if at == Point::In(node) || !seen.insert((at, is_last)) {
                continue;
            }
            let element = at.element();
            way.elements.insert(element);
            let reads = ctx.model.readers_at(at).iter().any(|it| it.role == Role::Line);
            let flows = match reads {
                true => shared_lines::of_word(ctx, element, (node, word), is_last),
                false => Vec::new(),
            };
            if flows.iter().any(|it| !leads_on(definition, *it, node)) {
                way.turns.insert(element);
            }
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
