//! A rule reads whole variables, so it can't see a change of a part that a run or a mapping works on, such as the
//! item of a list. Such a change counts like one of guarded data.

use std::collections::BTreeSet;

use bpmn::ElementIndex;
use expr::Value;

use super::force::Force;
use crate::account::copies;
use crate::ctx::Ctx;
use crate::key::LocalId;

/// True if a rule would read the change of a local variable that an element has made of these sources.
pub(in crate::account) fn misses_change(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    is_source: impl Fn(&str) -> bool,
    values: [Option<&Value>; 2],
) -> bool {
    let Some(force) = Force::of(ctx) else { return false };
    let read = BTreeSet::from_iter(force.names.iter().map(ToString::to_string));
    let mut sources = copies::parted_sources(&read, ctx, branch, element);
    sources.retain(|it| is_source(it));
    let [Some(Value::Context(old)), Some(Value::Context(new))] = values else {
        return !sources.is_empty();
    };
    // Nobody knows which entries a script or a table reads.
    let is_computed = |source: &String| {
        let is_calculated = |it: &str| ctx.model.field(it).is_some_and(|it| it.calculate.is_some());
        ctx.model.made_of(source).intersection(&read).any(|it| it != source && !is_calculated(it))
    };
    let fields = ctx.model.definition().form.iter().flat_map(|it| it.columns.iter().chain([it]));
    let formulas = fields.filter_map(|it| it.calculate.as_ref()).map(|it| ctx.model.program(it));
    let readers = formulas.chain(force.bindings.iter().filter_map(|it| it.condition.program()));
    let is_named = |entry: &str| {
        readers.clone().any(|it| it.reads_unnamed_entries() || it.entry_names().contains(entry))
    };
    let mut changed = old.keys().chain(new.keys()).filter(|it| old.get(*it) != new.get(*it));
    sources.iter().any(is_computed) || (!sources.is_empty() && changed.any(|it| is_named(it)))
}
