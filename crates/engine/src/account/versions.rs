//! What a node did under an earlier version is still checked, unless the present version draws that node otherwise.

use bpmn::{Definition, Element};

use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::operation::migrate::words;

/// True for a visit that was made under other rules or lines than its node has now.
pub(super) fn had_other_terms(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let (state, node) = (ctx.state(), ctx.element(visit.element));
    if !state.is_of_earlier_version(visit) {
        return false;
    }
    let now = terms(ctx.model.definition(), node);
    let terms_in = |file: &Definition| Some(terms(file, file.element(file.find(&node.id)?)));
    let mut earlier = state.definitions().filter(|it| it != state.definition());
    earlier.any(|it| {
        ctx.library.model(&it).and_then(|it| terms_in(it.definition())).as_ref() != Some(&now)
    })
}

fn terms(file: &Definition, node: &Element) -> String {
    let lines =
        node.outgoing.iter().map(|it| (&file.flow(*it).condition, node.default_flow == Some(*it)));
    let extras = node.extras();
    words(&(
        &node.kind,
        Vec::from_iter(lines),
        &extras.inputs,
        &extras.outputs,
        &extras.repeat,
        &extras.skip,
    ))
}
