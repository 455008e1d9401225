//! Sorts decisions, so that each stands behind those that it requires. Decisions that require
//! themselves are faulty.

use crate::catalogue::Catalogue;
use crate::dialect::{Context, shown};
use crate::model::{Decision, DecisionIndex, Expression, ExpressionIndex};
use crate::reader::Compiled;
use crate::rules;

/// Sorts the nodes of a graph, so that each stands behind the nodes that its edges lead to. Nodes
/// on a cycle, or with a path to one, are left out.
fn sorted(edges: &[Vec<usize>]) -> Vec<usize> {
    let mut waits_for: Vec<usize> = edges.iter().map(Vec::len).collect();
    let mut users = vec![Vec::new(); edges.len()];
    for (from, targets) in edges.iter().enumerate() {
        for to in targets {
            users[*to].push(from);
        }
    }
    let mut order: Vec<usize> = (0..edges.len()).filter(|node| waits_for[*node] == 0).collect();
    let mut at = 0;
    while let Some(done) = order.get(at).copied() {
        at += 1;
        for user in &users[done] {
            waits_for[*user] -= 1;
            if waits_for[*user] == 0 {
                order.push(*user);
            }
        }
    }
    order
}

/// The first node on a cycle, if there is one. `order` is the result of [`sorted`].
fn in_cycle(edges: &[Vec<usize>], order: &[usize]) -> Option<usize> {
    let mut is_sorted = vec![false; edges.len()];
    for node in order {
        is_sorted[*node] = true;
    }
    // Each node that was left out has an edge to another one. Following them leads into a cycle.
    let mut node = is_sorted.iter().position(|sorted| !sorted)?;
    for _ in 0..edges.len() {
        node = edges[node].iter().copied().find(|next| !is_sorted[*next])?;
    }
    let mut first = node;
    let start = node;
    loop {
        node = edges[node].iter().copied().find(|next| !is_sorted[*next])?;
        if node == start {
            return Some(first);
        }
        first = first.min(node);
    }
}

/// The order of evaluation. The first decision of each cycle becomes faulty and then requires
/// nothing.
pub(crate) fn order(
    context: &mut Context<'_>,
    catalogue: &Catalogue<'_>,
    decisions: &mut [Decision],
    compiled: &mut Compiled,
) -> Vec<DecisionIndex> {
    let edges = |decision: &Decision| {
        decision.required.iter().map(|required| required.index.0 as usize).collect()
    };
    let mut edges: Vec<Vec<usize>> = decisions.iter().map(edges).collect();
    loop {
        let order = sorted(&edges);
        let Some(at) = in_cycle(&edges, &order) else {
            let index = |at: usize| DecisionIndex(u32::try_from(at).unwrap_or(u32::MAX));
            return order.into_iter().map(index).collect();
        };
        let (file, node) = catalogue.decisions[at];
        let message = format!("The decision {} requires itself.", shown(&decisions[at].id));
        let hint = "Remove one of the requirements that lead back to it.";
        if file == 0 {
            let mark = context.mark();
            let spot = context.spot(node);
            context.report(rules::REQUIREMENT_CYCLE, spot, message.clone(), hint);
            context.contain(&mark);
        }
        let logic = u32::try_from(compiled.expressions.len()).unwrap_or(u32::MAX);
        compiled.expressions.push(Expression::Faulty(format!("{message} {hint}").into()));
        decisions[at].logic = ExpressionIndex(logic);
        decisions[at].required.clear();
        edges[at].clear();
    }
}
