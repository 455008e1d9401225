//! A person can't leave out a guarding task by overwriting what a script has computed of the guarded value.

use std::sync::Arc;

use bpmn::ElementIndex;

use crate::account::{Point, can_approve, choices, recount, still_to_come, tokens, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed::{self, Anew};
use crate::flow::route;
use crate::instance::{Instance, Visit};
use crate::key::LocalId;
use crate::rejection::Rejection;

const WHY: &str = "the process has computed it of guarded data, and this value would leave out who guards them; change that data instead";

/// Refuses such a write. A variable that a form offers is for people.
pub(in crate::account) fn check_writes(ctx: &Ctx<'_>, before: &Instance) -> Result<(), Rejection> {
    let (state, model) = (ctx.state(), ctx.model);
    for name in state.changed_since(before.revision()) {
        let at = before.changed_at(name);
        let is_offered = |node| rules_of(ctx, node).fields.named.contains_key(&**name);
        if at == 0 || model.field(name).is_some() || !before.has_changed_since_start(name) {
            continue;
        }
        let mut visits = state
            .way()
            .into_iter()
            .map(|(branch, index)| (branch, Spot { branch, index }.visit(state)));
        let script = visits.find(|(_, it)| {
            (it.gave..it.left).contains(&at) && computed::gives(ctx.element(it.element))
        });
        let Some((branch, script)) = script else { continue };
        let mut open = before.activities().values().map(|it| it.element);
        if !open.any(is_offered)
            && let Some(node) = left_out(ctx, branch, script.element, name)
        {
            let (node, fields) = (ctx.element(node).id.clone(), vec![(name.to_string(), WHY)]);
            return Err(Rejection::FieldNotAllowed { node, fields });
        }
    }
    Ok(())
}

/// True if a person has overwritten the result of a script that no form offers, and no guard of it has decided since
/// the script. Then the result still stands for its sources.
pub(super) fn is_unseen(ctx: &Ctx<'_>, script: &Visit, name: &str) -> bool {
    let has_seen = |it: &Visit| {
        let is_asked = !it.decided.is_empty() || !it.called.is_empty() || it.left == 0;
        it.gave > script.gave && is_asked && choices::concerns(ctx, it.element, name, false)
    };
    computed::gives(ctx.element(script.element))
        && ctx.state().was_set_by_person(name)
        && !recount::is_offered(ctx, name)
        && !ctx.state().visits_that_stand().iter().any(|it| has_seen(it.1))
}

/// A guarding node to which lines ahead lead with the result of a script, and not with the present value.
fn left_out(
    ctx: &Ctx<'_>,
    branch: LocalId,
    script: ElementIndex,
    name: &Arc<str>,
) -> Option<ElementIndex> {
    let definition = ctx.model.definition();
    let Anew { read, gives } = computed::anew(ctx, branch, script, &Variables::new())?;
    let result = Variables::from([(name.clone(), gives.ok()?.remove(name)?)]);
    if read.contains(name) {
        return None;
    }
    let sets_it = |at: Point| {
        at == Point::In(at.element())
            && computed::makes(ctx.element(at.element())).any(|it| *it == **name)
    };
    let ahead =
        way::reach_until(definition, tokens(ctx.state()).into_iter().map(|it| it.1), sets_it);
    let sources = ctx.state().variables_seen(branch).into_keys();
    let sources =
        Vec::from_iter(sources.filter(|it| it != name && ctx.model.made_of(it).contains(&**name)));
    let ahead = ahead.into_iter().filter(|it| matches!(it, Point::Out(_))).map(Point::element);
    ahead.filter(|at| choices::read_at(ctx, *at).any(|it| it == name)).find_map(|at| {
        let targets = |values: &Variables| {
            let flows = route::choose(ctx, branch, at, values).ok()??.flows;
            Some(Vec::from_iter(flows.iter().map(|it| Point::In(definition.flow(*it).target))))
        };
        let (drawn, now) = (targets(&result)?, targets(&Variables::new())?);
        let is_owed =
            |from: &[Point], node| from.iter().any(|it| !can_approve(definition, *it, Some(node)));
        let still = still_to_come(definition, &now);
        still_to_come(definition, &drawn).into_iter().find(|node| {
            (!still.contains(node) || (is_owed(&drawn, *node) && !is_owed(&now, *node)))
                && now.iter().any(|it| can_approve(definition, *it, Some(*node)))
                && sources.iter().any(|it| choices::concerns(ctx, *node, it, false))
        })
    })
}
