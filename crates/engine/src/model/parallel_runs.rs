//! Finds the variables that the parallel runs of a sub-process would overwrite for each other, and says
//! which of them each run keeps a copy of.
//!
//! A variable stays one for all runs if the file shows that they share it on purpose, or if an approval
//! guards it. If the runs write and read such a variable, there is a notice.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Element, ElementIndex, ElementKind, Expression, MultiInstance, Repeat};

use super::{Model, ModelProblem, locals, misspelt_names, sources};
use crate::data::evaluate::is_told_by_instance;
use crate::element::repetition::LOOP_COUNTER;

impl ModelProblem {
    /// Rule of the notice for a variable that parallel runs write and read.
    pub const RUNS_SHARE: &'static str = "runs-share-variable";
}

/// The variables of a sub-process with parallel runs.
#[derive(Debug, Default)]
pub(crate) struct RunNames {
    /// Those that the file reads or writes inside it.
    used: BTreeSet<String>,
    /// Those that a run has from its start. They are no copies.
    own: BTreeSet<String>,
    /// Those that are one for all runs, each with the reason.
    shared: BTreeMap<String, &'static str>,
}

impl RunNames {
    /// True if a run keeps a copy of what it writes. The file does not name the outputs of a decision.
    pub(crate) fn keeps(&self, name: &str, is_of_decision: bool) -> bool {
        (is_of_decision || self.used.contains(name))
            && !self.is_own(name)
            && !self.shared.contains_key(name)
            && !is_told_by_instance(name)
    }

    /// True for a variable that a run has from its start.
    pub(crate) fn is_own(&self, name: &str) -> bool {
        self.own.contains(name)
    }
}

/// The variables of each sub-process with parallel runs.
pub(super) fn of(model: &Model) -> BTreeMap<ElementIndex, RunNames> {
    let insides = insides(model).into_iter();
    insides.map(|(index, (rules, inside))| (index, names(model, index, rules, &inside))).collect()
}

/// One notice for each variable that runs share, and that one element of a run writes and another reads.
pub(super) fn notices(model: &Model) -> Vec<ModelProblem> {
    let mut notices = Vec::new();
    for (index, (_, inside)) in insides(model) {
        let (sub_process, names) = (model.definition.element(index), &model.runs[&index]);
        let (mut written, mut read) = (BTreeSet::new(), BTreeSet::new());
        for element in &inside {
            let writes = misspelt_names::written_by(element);
            read.extend(read_by(model, element).filter(|it| !writes.contains(it)));
            read.extend(read_by_lines(model, element));
            let is_local = |name: &&str| locals(element).any(|it| it == name);
            written.extend(writes.into_iter().filter(|it| !is_local(it)));
        }
        for name in written.intersection(&read).filter(|it| !names.is_own(it)) {
            let Some(why) = names.shared.get(*name) else { continue };
            notices.push(ModelProblem {
                rule: ModelProblem::RUNS_SHARE,
                element: Some(sub_process.id.clone()),
                position: sub_process.position,
                message: format!(
                    "its parallel runs write and read {name}, which is one variable for all of them \
                     because {why}; a run may read what another has written"
                ),
                hint: format!(
                    "If each run needs its own, declare {name} as a data object inside the \
                     sub-process, or make the runs sequential."
                ),
                about: Box::new(bpmn::Particulars::name(name)),
            });
        }
    }
    notices
}

/// Each sub-process with parallel runs, with all elements in it at any depth.
fn insides(model: &Model) -> BTreeMap<ElementIndex, (&MultiInstance, Vec<&Element>)> {
    let definition = &model.definition;
    let mut found: BTreeMap<_, (_, Vec<_>)> = BTreeMap::new();
    for element in &definition.elements {
        for index in model.around(element.parent) {
            let outer = definition.element(index);
            if let Some(Repeat::MultiInstance(rules)) = &outer.extras().repeat
                && !rules.sequential
            {
                found.entry(index).or_insert((&**rules, Vec::new())).1.push(element);
            }
        }
    }
    found
}

fn names(
    model: &Model,
    index: ElementIndex,
    rules: &MultiInstance,
    inside: &[&Element],
) -> RunNames {
    let (definition, sub_process) = (&model.definition, model.definition.element(index));
    let mut own = BTreeSet::from([LOOP_COUNTER]);
    own.extend(locals(sub_process).chain(&rules.index_variable).map(String::as_str));
    own.extend(names_in(model, &rules.output_element));
    let mut used =
        BTreeSet::from_iter(model.read_by_mappings(&sub_process.extras().outputs).map(|it| &**it));
    let mut shared = BTreeMap::new();
    let mut share = |names: &mut dyn Iterator<Item = &str>, why: &'static str| {
        shared.extend(names.map(|it| (it.to_owned(), why)));
    };
    for element in inside {
        used.extend(read_by(model, element).chain(read_by_lines(model, element)));
        used.extend(misspelt_names::written_by(element));
        share(&mut names_in(model, sources::awaited_at(element)), "an event waits for it");
    }
    share(&mut accumulated(model, inside).into_iter(), "each run builds on its value");
    share(&mut names_in(model, &rules.completion), "the completion condition reads it");
    share(&mut model.guarded.iter().map(String::as_str), "an approval guards it");
    let calculated = definition.form.iter().filter(|it| it.calculate.is_some());
    share(&mut calculated.map(|it| it.name.as_str()), "the form calculates it");
    let (inner, outer): (Vec<_>, Vec<_>) =
        definition.data_objects.iter().partition(|it| model.is_inside(it.scope, index));
    let is_seen = |scope: Option<ElementIndex>| {
        scope.is_none_or(|scope| model.around(Some(index)).any(|it| it == scope))
    };
    let mut outer = outer.iter().filter(|it| is_seen(it.scope)).map(|it| it.name.as_str());
    share(&mut outer, "it is a data object outside of them");
    own.extend(inner.iter().filter(|it| it.scope == Some(index)).map(|it| it.name.as_str()));
    let owned = |names: BTreeSet<&str>| names.into_iter().map(str::to_owned).collect();
    RunNames { used: owned(used), own: owned(own), shared }
}

/// The variables that are computed from themselves, also by way of others: sums, counters and lists.
fn accumulated<'m>(model: &'m Model, inside: &[&'m Element]) -> Vec<&'m str> {
    let mut made_of: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for element in inside {
        for (name, expression) in computed_by(element) {
            // An output that hands on a local variable under its own name computes nothing.
            if model.program(expression).hands_on().contains(name) {
                continue;
            }
            let read = BTreeSet::from_iter(names_in(model, [expression]));
            let inputs = element.extras().inputs.iter();
            let inputs =
                inputs.filter(|it| it.target.first().is_some_and(|it| read.contains(&**it)));
            let through = inputs.flat_map(|it| model.read_by_mappings(std::slice::from_ref(it)));
            let sources = made_of.entry(name).or_default();
            sources.extend(through.map(|it| &**it).chain(read.iter().copied()));
        }
    }
    let comes_back = |name: &&str| {
        let (mut open, mut seen) = (vec![*name], BTreeSet::new());
        while let Some(next) = open.pop() {
            open.extend(made_of.get(next).into_iter().flatten().filter(|it| seen.insert(**it)));
        }
        seen.contains(name)
    };
    made_of.keys().copied().filter(comes_back).collect()
}

/// The variables that an element computes, each with an expression that it is made of.
fn computed_by(element: &Element) -> Vec<(&str, &Expression)> {
    let mut found = Vec::new();
    for mapping in &element.extras().outputs {
        let Some(name) = mapping.target.first() else { continue };
        let read = sources::mapped(std::slice::from_ref(mapping));
        found.extend(read.into_iter().map(|it| (name.as_str(), it)));
    }
    if let ElementKind::ServiceTask(service) = &element.kind
        && let bpmn::ServiceTask::Expression { expression, result: Some(name) } = &**service
    {
        found.push((name, expression));
    }
    found
}

fn read_by<'m>(model: &'m Model, element: &'m Element) -> impl Iterator<Item = &'m str> {
    let collection = match &element.extras().repeat {
        Some(Repeat::MultiInstance(rules)) => match &rules.collection {
            Some(bpmn::Text::Literal(name)) => Some(name.as_str()),
            _ => None,
        },
        _ => None,
    };
    names_in(model, sources::of_element(element)).chain(collection)
}

fn read_by_lines<'m>(model: &'m Model, element: &'m Element) -> impl Iterator<Item = &'m str> {
    let lines = element.outgoing.iter().map(|it| model.definition.flow(*it));
    names_in(model, lines.filter_map(|it| it.condition.as_ref()))
}

fn names_in<'m>(
    model: &'m Model,
    expressions: impl IntoIterator<Item = &'m Expression>,
) -> impl Iterator<Item = &'m str> {
    expressions.into_iter().flat_map(|it| model.read_by(it)).map(|it| &**it)
}
