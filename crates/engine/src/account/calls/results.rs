//! What the files of callers and called processes compute and read. Nothing here reads a value.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Mapping};

use super::{handed, in_caller, is_named_from, newest_called, outputs};
use crate::account::{Point, called, can_reach, has_effect, pays, rests, still_to_come};
use crate::command::DefinitionRef;
use crate::ctx::Ctx;
use crate::data::computed::has_worker;
use crate::instance::Instance;
use crate::model::{self, Model};

/// True if a file computes a variable at an element, or in the process that this calls.
pub(crate) fn computes(ctx: &Ctx<'_>, model: &Model, element: ElementIndex, name: &str) -> bool {
    let mut further = Vec::new();
    computes_itself(ctx, (model, element), name, &mut further)
        || is_any_of(ctx, further, |called, name, further| {
            called.field(name).is_some_and(|it| {
                it.calculate.is_some()
                    && model.field(name).is_none_or(|own| own.calculate.is_none())
            }) || called.indices().any(|it| computes_itself(ctx, (called, it), name, further))
        })
}

/// The results of the steps and calls of a process, with the fields that follow from them.
pub(crate) fn computed(ctx: &Ctx<'_>) -> BTreeSet<String> {
    let own = ctx.model.definition().elements.iter().flat_map(model::results).map(str::to_owned);
    ctx.model
        .with_fields(own.chain(calls_of(ctx).flat_map(|it| results_of_call(ctx, it))).collect())
}

/// A variable, with all that the process and those that it calls may make of it.
pub(crate) fn made_of(ctx: &Ctx<'_>, name: &str) -> BTreeSet<String> {
    let (mut found, mut known) = (ctx.model.made_of(name), 0);
    while known < found.len() {
        known = found.len();
        let results = Vec::from_iter(calls_of(ctx).flat_map(|it| made_by_call(ctx, it, &found)));
        found.extend(results.iter().flat_map(|it| ctx.model.made_of(it)));
    }
    found
}

/// The results of a call that may rest on these variables. All may, if one chooses lines in there or goes further.
fn made_by_call(ctx: &Ctx<'_>, call: ElementIndex, names: &BTreeSet<String>) -> BTreeSet<String> {
    let named = Vec::from_iter(names.iter().filter(|it| is_named_by_called(ctx, call, it)));
    let Some(called) = called_at(ctx, ctx.model, call).filter(|_| !named.is_empty()) else {
        return BTreeSet::new();
    };
    let given = named.into_iter().flat_map(|it| handed(ctx.model, call, it));
    let made = BTreeSet::from_iter(given.flat_map(|it| called.made_of(&it)));
    let mut choosers = made.iter().flat_map(|it| called.choosing_by(it));
    let is_any = called.has_calls()
        || choosers.any(|it| !rests::is_script(&called.definition().element(it).kind));
    let is_mapped = |name: &String| {
        outputs(ctx, call).any(|it| {
            let mut read = ctx.model.read_by_mappings(std::slice::from_ref(it));
            it.target.first() == Some(name) && read.any(|it| made.contains(&**it))
        })
    };
    let mut results = results_of_call(ctx, call);
    results.retain(|it| is_any || made.contains(it) || is_mapped(it));
    results
}

fn calls_of<'c>(ctx: &'c Ctx<'_>) -> impl Iterator<Item = ElementIndex> + 'c {
    let all = ctx.model.indices().take_while(|_| ctx.model.has_calls());
    all.filter(|it| matches!(ctx.element(*it).kind, ElementKind::CallActivity(_)))
}

/// What a call computes, of the variables that the process names or has.
fn results_of_call(ctx: &Ctx<'_>, call: ElementIndex) -> BTreeSet<String> {
    let held = ctx.state().region(Instance::ROOT_REGION).variables.keys().map(|it| &**it);
    let names = BTreeSet::from_iter(held.chain(ctx.model.used_names())).into_iter();
    names.filter(|it| computes(ctx, ctx.model, call, it)).map(str::to_owned).collect()
}

/// The same without what a call only hands on, which is put into `further`.
fn computes_itself(
    ctx: &Ctx<'_>,
    (model, element): (&Model, ElementIndex),
    name: &str,
    further: &mut Further<String>,
) -> bool {
    let source = model.definition().element(element);
    let ElementKind::CallActivity(call) = &source.kind else {
        return model::results(source).any(|it| it == name) && !hands_back(model, element, name);
    };
    let copied = |mapping: &Mapping| {
        let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
        read.find(|it| model.copies(mapping, it)).map(ToString::to_string)
    };
    let outputs = call.outputs.iter().chain(&source.extras().outputs);
    let own = outputs.filter(|it| it.target.first().is_some_and(|it| it == name));
    let Some(mut names) = own.map(copied).collect::<Option<Vec<_>>>() else { return true };
    if names.is_empty() {
        names.push(name.to_owned());
    }
    if let Some(called) = definition_called_at(ctx, model, element) {
        further.extend(names.into_iter().map(|it| (called.clone(), it)));
    }
    false
}

/// True if a task or a sub-process only takes a copy of a variable, and maps it back as people have left it.
fn hands_back(model: &Model, element: ElementIndex, name: &str) -> bool {
    let source = model.definition().element(element);
    let (inputs, outputs) = (&source.extras().inputs, &source.extras().outputs);
    let copies =
        inputs.iter().filter(|it| model.copies(it, name)).filter_map(|it| it.target.first());
    let is_set_inside = |copy: &str| {
        let mut inside =
            model.indices().filter(|it| model.definition().element(*it).parent == Some(element));
        inside.any(|at| model.set_within(at).any(|it| it == copy) && !hands_back(model, at, copy))
    };
    matches!(source.kind, ElementKind::UserTask(_) | ElementKind::SubProcess { .. })
        && copies.into_iter().any(|copy| {
            outputs.iter().any(|it| it.target == [name] && model.copies(it, copy))
                && !is_set_inside(copy)
        })
}

/// True if the process that an element calls needs a result in its next round: it builds on it, or learns from it
/// that work has gone out.
pub(crate) fn keeps(ctx: &Ctx<'_>, call: ElementIndex, name: &str) -> bool {
    let keeps = |it: &Model| it.builds_on(name) || records_work(it, name);
    called_at(ctx, ctx.model, call).is_some_and(|it| is_any_from(ctx, &it, &keeps))
}

/// True if a variable is computed by work that goes out, or behind it, and is read before that work.
pub(crate) fn records_work(model: &Model, name: &str) -> bool {
    let (definition, readers) = (model.definition(), model.choosing_by(name));
    let ahead = |at: ElementIndex| still_to_come(definition, &[Point::In(at)]);
    let makes = |at: &ElementIndex| model::results(definition.element(*at)).any(|it| it == name);
    let behind_readers = readers.iter().flat_map(|it| ahead(*it));
    let mut work = behind_readers.filter(|it| has_effect(definition.element(*it)));
    work.any(|it| ahead(it).iter().any(makes))
}

/// True if an element pays, or something in the process that it calls.
pub(crate) fn leads_to_payment(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    is_payment_in(ctx, ctx.model, element)
}

/// The same in any version.
pub(crate) fn is_payment_in(ctx: &Ctx<'_>, model: &Model, element: ElementIndex) -> bool {
    let own = model.definition().element(element).extras().pays;
    own.unwrap_or_else(|| has_below(ctx, model, element, pays))
}

/// True if the process that an element calls has such an element, or one that this calls.
pub(crate) fn has_below(
    ctx: &Ctx<'_>,
    model: &Model,
    call: ElementIndex,
    is_such: fn(&Element) -> bool,
) -> bool {
    let has_one = |it: &Model| it.definition().elements.iter().any(is_such);
    matches!(model.definition().element(call).kind, ElementKind::CallActivity(_))
        && called_at(ctx, model, call).is_some_and(|it| is_any_from(ctx, &it, &has_one))
}

/// True for the call of a known process that only asks people and computes.
pub(crate) fn has_no_work(ctx: &Ctx<'_>, call: ElementIndex) -> bool {
    let is_work = |it: &Element| has_worker(it) || has_effect(it);
    let called = called_at(ctx, ctx.model, call).filter(|_| !pays(ctx.element(call)));
    called.is_some_and(|it| !it.definition().elements.iter().any(is_work))
}

/// True if the flow can come to a payment behind a node, here or in a caller.
pub(crate) fn has_payment_behind(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let behind = can_reach(ctx.model.definition(), [Point::Out(node)], Some(node));
    behind.into_iter().any(|it| leads_to_payment(ctx, it.element()))
        || in_caller(ctx, |it, call| has_payment_behind(it, call.element)) == Some(true)
}

/// True if a task of this process guards something, or one of a process that it calls or is called by.
pub(crate) fn has_guards(ctx: &Ctx<'_>) -> bool {
    let has_own = |ctx: &Ctx<'_>| is_any_from(ctx, ctx.model, &|it| !it.guarded().is_empty());
    has_own(ctx) || is_any_caller(ctx, &has_own)
}

/// True if a task guards something in the process that an element calls, or in one that this calls.
pub(crate) fn has_guards_below(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    called_at(ctx, ctx.model, element)
        .is_some_and(|it| is_any_from(ctx, &it, &|it| !it.guarded().is_empty()))
}

/// True if a process has rules, or one that it calls.
pub(crate) fn has_rules(ctx: &Ctx<'_>, model: &Model) -> bool {
    is_any_from(ctx, model, &|it| !it.definition().rules.is_empty())
}

/// True if the process that an element calls names a variable, or what it gets of that.
pub(crate) fn is_named_by_called(ctx: &Ctx<'_>, call: ElementIndex, name: &str) -> bool {
    called_at(ctx, ctx.model, call).is_some_and(|called| {
        handed(ctx.model, call, name).iter().any(|it| is_named_from(ctx, &called, it))
    })
}

/// True if an expression or a guard of a caller names a variable.
pub(crate) fn is_named_by_callers(ctx: &Ctx<'_>, name: &str) -> bool {
    is_any_caller(ctx, &|caller| caller.model.used_names().contains(name))
}

pub(crate) fn is_any_caller(ctx: &Ctx<'_>, is_it: &dyn Fn(&Ctx<'_>) -> bool) -> bool {
    let read = |caller: &Ctx<'_>| is_it(caller) || is_any_caller(caller, is_it);
    ctx.state().parent().is_some_and(|it| called::inside(ctx, it.instance, read) == Some(true))
}

/// True if something holds for a process or one that it calls.
fn is_any_from(ctx: &Ctx<'_>, model: &Model, is_it: &dyn Fn(&Model) -> bool) -> bool {
    is_any_reached(ctx, model, &(), |model, (), further| {
        let called = model.indices().filter_map(|it| definition_called_at(ctx, model, it));
        further.extend(called.map(|it| (it, ())));
        is_it(model)
    })
}

/// The called processes that are still to be read, each with what is looked for there.
type Further<T> = Vec<(DefinitionRef, T)>;

/// True if `read` finds something in a process, or in one of those that it asks for.
pub(super) fn is_any_reached<T: Clone + Ord>(
    ctx: &Ctx<'_>,
    model: &Model,
    wanted: &T,
    read: impl Fn(&Model, &T, &mut Further<T>) -> bool,
) -> bool {
    let mut further = Vec::new();
    read(model, wanted, &mut further) || is_any_of(ctx, further, read)
}

/// Each is read once, however many calls lead to it, and however deep they lie.
fn is_any_of<T: Clone + Ord>(
    ctx: &Ctx<'_>,
    mut further: Further<T>,
    read: impl Fn(&Model, &T, &mut Further<T>) -> bool,
) -> bool {
    let mut seen = BTreeSet::new();
    while let Some((called, wanted)) = further.pop() {
        if seen.insert((called.clone(), wanted.clone()))
            && ctx.library.model(&called).is_some_and(|it| read(&it, &wanted, &mut further))
        {
            return true;
        }
    }
    false
}

fn called_at(ctx: &Ctx<'_>, model: &Model, element: ElementIndex) -> Option<Arc<Model>> {
    ctx.library.model(&definition_called_at(ctx, model, element)?)
}

/// The process that an element has called last, or would call now.
fn definition_called_at(
    ctx: &Ctx<'_>,
    model: &Model,
    element: ElementIndex,
) -> Option<DefinitionRef> {
    let last = std::ptr::eq(model, ctx.model).then(|| called::process(ctx, element));
    last.flatten().or_else(|| newest_called(ctx, model, element))
}
