//! A call can decide in the place of a task that an event has ended, but only if all in it agree.

use crate::account::interrupted::has_approved;
use crate::account::{called, choices, way, words};
use crate::ctx::Ctx;
use crate::instance::Visit;

/// True if people have said yes each time that they were asked in the instances of a visit, however deep those lie. The
/// initiator may have done a task that is no approval.
pub(super) fn all_agree(ctx: &Ctx<'_>, call: &Visit) -> bool {
    let agree_in = |there: &Ctx<'_>| {
        let visits = there.state().visits_that_stand().into_iter().map(|it| it.1);
        let mut asked = visits.filter(|it| choices::asks_people(there, it.element));
        asked.all(|it| match &it.done {
            Some(done) if way::is_unmarked(there.element(it.element)) => {
                done.automatic.is_none() && words::is_approval(done.decision.as_deref())
            }
            Some(_) => has_approved(there, it),
            None if it.region.is_some() && !there.state().forks_at(it) => it.left > 0,
            None => !it.called.is_empty() && all_agree(there, it),
        })
    };
    call.called.iter().all(|it| called::inside(ctx, *it, agree_in) == Some(true))
}
