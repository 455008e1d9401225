//! `dedupe` lets an earlier approval stand for a person. In a branch that a return has kept, they may have thought better of it.

use bpmn::ElementIndex;

use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{ItemState, Measure, Task, Visit};

/// The people who were not asked at a visit for their approval of another task, and who have since refused there.
pub(super) fn lapsed<'c>(ctx: &'c Ctx<'_>, visit: &'c Visit) -> Vec<&'c str> {
    let has_refused = |&(person, node, since): &(&str, ElementIndex, u64)| {
        let mut votes = ctx.state().decisions().at(node).filter(|it| !is_retracted(it));
        votes.rfind(|it| it.operator == person).is_some_and(|it| it.revision > since && refuses(it))
    };
    spared(ctx, visit).into_iter().filter(has_refused).map(|it| it.0).collect()
}

/// The people who were not asked at a visit, each with the node of their earlier approval, and when it was counted.
fn spared<'c>(ctx: &'c Ctx<'_>, visit: &'c Visit) -> Vec<(&'c str, ElementIndex, u64)> {
    let state = ctx.state();
    let source = |why: Option<&Automatic>| match why {
        Some(Automatic::Repeated { element, .. }) => Some(*element),
        _ => None,
    };
    let of_task = |task: &'c Task| {
        task.items.values().filter_map(move |item| match &item.state {
            ItemState::Decided { by, carried: Some(how), revision, .. } => {
                Some((by.as_str(), source(how.automatic())?, *revision))
            }
            _ => None,
        })
    };
    let Some(done) = visit.done.as_deref() else {
        let mut open = state.activities().having(Measure::Tasks);
        let open = open.find(|it| (it.1.element, it.1.visit) == (visit.element, visit.number));
        return open.and_then(|it| state.task(*it.0)).into_iter().flat_map(of_task).collect();
    };
    match (done.vote.as_deref(), source(done.automatic.as_ref())) {
        (Some(task), _) => of_task(task).collect(),
        (None, node) => done
            .handlers
            .iter()
            .filter_map(|it| Some((it.as_str(), node?, done.revision)))
            .collect(),
    }
}
