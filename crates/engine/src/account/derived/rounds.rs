//! A drawn loop can pay in instalments, and add each to a total. What is entered for the next round does not correct
//! a round whose work has gone out.

use super::entered_at;
use crate::account::{elsewhere, still_to_come, tokens};
use crate::back::Spot;
use crate::ctx::Ctx;

/// True if a variable that feeds a total has first changed, since a revision, in a later round than that of a visit,
/// and the element of that visit gets the new value too.
pub(super) fn is_for_later_round(ctx: &Ctx<'_>, spot: Spot, name: &str, since: u64) -> bool {
    let (state, element) = (ctx.state(), spot.visit(ctx.state()).element);
    let Some(began) = next_round(ctx, spot) else { return false };
    let mut changes = state.account().changes_at(since + 1);
    let Some((at, _)) = changes.find(|it| it.1.before.iter().any(|it| &*it.0 == name)) else {
        return false;
    };
    let comes_again = || {
        let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
        state.visits_that_stand().iter().any(|it| it.1.element == element && it.1.gave > at)
            || still_to_come(ctx.model.definition(), &places).contains(&element)
    };
    began <= at
        && ctx.model.made_of(name).iter().any(|it| it != name && ctx.model.builds_on(it))
        && comes_again()
}

/// The revision at which a line has led back to before a visit, after work had gone out in its round.
fn next_round(ctx: &Ctx<'_>, mut spot: Spot) -> Option<u64> {
    let state = ctx.state();
    loop {
        let (branch, own) = (state.branch(spot.branch), spot.index);
        let again = (own + 1..branch.path.len()).find(|&index| {
            let began =
                branch.path[..=own].iter().rposition(|it| it.element == branch.path[index].element);
            began.is_some_and(|began| {
                state
                    .visits_in(Vec::from_iter(
                        branch.path[began..index].iter().filter_map(|it| it.region),
                    ))
                    .into_iter()
                    .map(|it| it.1)
                    .chain(&branch.path[began..index])
                    .any(|it| elsewhere::may_wait(ctx, it.element))
            })
        });
        if let Some(index) = again {
            return Some(entered_at(state, Spot { index, ..spot }));
        }
        spot = Spot {
            branch: state.region(branch.region).parent?,
            index: state.passed_before(branch.region),
        };
    }
}
