//! The fields that the initiator was offered anywhere in a request. One that she has left empty has no variable, so no call
//! hands it in or back.

use std::collections::BTreeSet;

use super::is_field_of_start;
use crate::account::{called, calls};
use crate::back::rules_of;
use crate::ctx::Ctx;

/// Those of her tasks in this instance and its finished calls, and those of its callers.
pub(in crate::account) fn offered(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let mut names = here_and_below(ctx);
    names.extend(offered_by_callers(ctx));
    names
}

/// Those of the starts and tasks of the callers, under the names that they have here.
pub(in crate::account) fn offered_by_callers(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let read = calls::in_caller(ctx, |caller, call| {
        let form = caller.model.definition().form.iter().map(|it| it.name.clone());
        let all = form.filter(|it| is_field_of_start(caller.model, it)).chain(offered(caller));
        all.flat_map(|it| calls::handed(caller.model, call.element, &it)).collect()
    });
    read.unwrap_or_default()
}

fn here_and_below(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let tasks = ctx.state().account().request().into_iter().flat_map(|it| it.tasks.keys());
    let fields =
        tasks.flat_map(|it| &rules_of(ctx, *it).fields.named).filter(|it| it.1.may_write());
    let mut names = BTreeSet::from_iter(fields.map(|it| it.0.to_string()));
    if ctx.model.has_calls() {
        for (call, child) in called::finished(ctx.state()) {
            let inner = called::inside(ctx, child, here_and_below).into_iter().flatten();
            names.extend(
                inner.filter_map(|it| calls::outer_name(ctx.model, call, &it).map(Into::into)),
            );
        }
    }
    names
}
