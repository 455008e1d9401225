//! Keeps parallel runs of a sub-process from overwriting each other's variables.
//!
//! What a run writes goes where it would go without runs, so the process sees the last value. The run also
//! keeps a copy, which it reads from then on. A write from outside of the runs replaces all copies. A guarded
//! variable is never copied, because work must go out with the value that was approved.

use bpmn::ElementKind;

use crate::account::{calls, choices};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::instance::{Holder, Instance, Measure};
use crate::key::LocalId;
use crate::model::parallel_runs::RunNames;

/// The holder of a variable itself, if this one has only a copy.
pub(crate) fn original(ctx: &Ctx<'_>, mut holder: Holder, name: &str) -> Holder {
    while let Holder::Branch(run) = holder
        && names_of(ctx, run).is_some_and(|names| !names.is_own(name))
        && let Some(outer) = ctx.state().holder_around(run, name)
    {
        holder = outer;
    }
    holder
}

/// The copies that change because a branch, or somebody outside, has set variables in their holder.
pub(crate) fn after_write(
    ctx: &Ctx<'_>,
    by: Option<LocalId>,
    holder: Holder,
    variables: &Variables,
) -> Vec<(LocalId, Variables)> {
    if !ctx.model.has_parallel_runs() {
        return Vec::new();
    }
    let own = by.map(|by| (by, runs_inside(ctx, by, holder))).filter(|(_, runs)| !runs.is_empty());
    let mut copies: Vec<(LocalId, Variables)> = match own {
        Some((by, runs)) => {
            let kept = |(run, names)| (run, only(variables, |it| keeps(ctx, by, run, names, it)));
            runs.into_iter().map(kept).collect()
        }
        None => {
            let branches = ctx.state().branches().iter();
            let open = branches.filter(|(_, it)| !it.at.is_over() && !it.locals.is_empty());
            let copied = |run: LocalId, name: &str| {
                has(ctx.state(), run, name)
                    && holder != Holder::Branch(run)
                    && original(ctx, Holder::Branch(run), name) == holder
            };
            open.map(|(run, _)| (*run, only(variables, |it| copied(*run, it)))).collect()
        }
    };
    copies.retain(|(_, variables)| !variables.is_empty());
    copies
}

/// The copies that an ending run keeps, for a return that opens it again. They never crowd out variables
/// that are in use: it keeps none once those fill half of their limit.
pub(crate) fn at_the_end(ctx: &Ctx<'_>, run: LocalId) -> Variables {
    let (state, bytes) = (ctx.state(), Measure::VariableBytes);
    let used = state.regions().sum(bytes) + state.branches().sum(bytes);
    if used <= ctx.limits.variables_bytes_max / 2 { of(ctx, run) } else { Variables::new() }
}

/// The copies that a branch has, if it is a parallel run.
pub(crate) fn of(ctx: &Ctx<'_>, run: LocalId) -> Variables {
    let copies = |names: &RunNames| only(&ctx.state().branch(run).locals, |it| !names.is_own(it));
    names_of(ctx, run).map(copies).unwrap_or_default()
}

/// The parallel runs that a branch is in, and that share a holder around them.
fn runs_inside<'a>(ctx: &Ctx<'a>, branch: LocalId, holder: Holder) -> Vec<(LocalId, &'a RunNames)> {
    let (state, mut runs) = (ctx.state(), Vec::new());
    for around in state.branches_around(branch) {
        if holder == Holder::Branch(around) {
            break;
        }
        runs.extend(names_of(ctx, around).map(|names| (around, names)));
        if holder == Holder::Region(state.branch(around).region) {
            break;
        }
    }
    runs
}

fn keeps(ctx: &Ctx<'_>, by: LocalId, run: LocalId, names: &RunNames, name: &str) -> bool {
    if has(ctx.state(), run, name) {
        return !names.is_own(name);
    }
    let at = ctx.state().branch(by).path.last().map(|it| &ctx.element(it.element).kind);
    names.keeps(name, matches!(at, Some(ElementKind::BusinessRuleTask(_))))
        && !choices::is_guarded(ctx, name)
        && !calls::approved_in_family(ctx, by).contains(name)
}

/// The variables of its sub-process, if a branch is a parallel run of one.
fn names_of<'a>(ctx: &Ctx<'a>, branch: LocalId) -> Option<&'a RunNames> {
    ctx.model.run_names(repetition::loop_of(ctx.state(), branch)?.1)
}

fn has(state: &Instance, run: LocalId, name: &str) -> bool {
    state.branch(run).locals.contains_key(name)
}

fn only(variables: &Variables, is_wanted: impl Fn(&str) -> bool) -> Variables {
    let wanted = variables.iter().filter(|(name, _)| is_wanted(name));
    wanted.map(|(name, value)| (name.clone(), value.clone())).collect()
}
