//! Which variables the file makes of which, and which of its expressions the account can't compute again.

use std::collections::BTreeSet;

use bpmn::{
    Definition, Element, ElementIndex, ElementKind, Expression, FormField, Mapping, MappingSource,
    Repeat, Text,
};
use expr::Value;

use super::{Model, Role, locals, results, sources};
use crate::account::{Point, can_reach};
use crate::command::Variables;
use crate::data::evaluate::DECISIONS;
use crate::instance::DECISION;

/// A variable that the file makes of others.
#[derive(Debug)]
pub(super) struct Derivation {
    /// None for a table: the file does not say what that reads.
    sources: Option<Vec<String>>,
    made: String,
}

impl Model {
    /// A variable, with all that scripts, tables, mappings, runs and calculated fields may make of it.
    pub(crate) fn made_of(&self, name: &str) -> BTreeSet<String> {
        let mut open = Vec::from_iter(self.derivations.get_or_init(|| self.find_derivations()));
        let mut found = BTreeSet::from([name.to_owned()]);
        while let Some(next) = open.iter().position(|it| {
            it.sources.as_ref().is_none_or(|read| read.iter().any(|it| found.contains(it)))
        }) {
            found.insert(open.swap_remove(next).made.clone());
        }
        found
    }

    /// True if the file sets a variable, and never reads anything for that.
    pub(crate) fn is_only_given_constants(&self, name: &str) -> bool {
        let all = self.derivations.get_or_init(|| self.find_derivations());
        let mut own = all.iter().filter(|it| it.made == name).peekable();
        own.peek().is_some() && own.all(|it| it.sources.as_ref().is_some_and(Vec::is_empty))
    }

    /// These variables, with the fields that follow from them by the form.
    pub(crate) fn with_fields(&self, mut names: BTreeSet<String>) -> BTreeSet<String> {
        for field in self.form().order.iter().map(|it| &self.definition.form[it.0]) {
            if formulas(field).flat_map(|it| self.read_by(it)).any(|it| names.contains(&**it)) {
                names.insert(field.name.clone());
            }
        }
        names
    }

    /// True for a variable that a guard names, and for one from outside of which the file makes what a guard or a
    /// rule names.
    pub(crate) fn heeds_first_value(&self, name: &str) -> bool {
        let is_named = |made: &String| {
            let mut ruled = self.rule_conditions.values().flat_map(|it| it.names());
            self.guarded.contains(made) || (made != name && ruled.any(|it| **it == **made))
        };
        let is_from_outside = || {
            let mut results = self.definition.elements.iter().flat_map(results);
            ![DECISION, DECISIONS].contains(&name)
                && !self.verdicts.contains(name)
                && results.all(|it| it != name)
        };
        let has_names = !self.guarded.is_empty() || !self.rule_conditions.is_empty();
        self.guarded.contains(name)
            || (has_names && is_from_outside() && self.made_of(name).iter().any(is_named))
    }

    fn find_derivations(&self) -> Vec<Derivation> {
        let (definition, mut found) = (&self.definition, Vec::new());
        let mut add = |sources: Option<Vec<&str>>, made: &str| {
            let sources = sources.map(|it| it.into_iter().map(str::to_owned).collect());
            found.push(Derivation { sources, made: made.to_owned() });
        };
        let choosers = sources::choosers(definition).into_iter();
        let choosers = choosers.chain(sources::results_of_calls(definition).into_iter().flatten());
        let read = |it| self.read_by(it).map(|name| &**name);
        for it in choosers {
            if let Role::Computes(Some(made)) = &it.role {
                add(Some(read(it.expression).collect()), made);
            }
        }
        for field in &definition.form {
            add(Some(formulas(field).flat_map(read).collect()), &field.name);
        }
        for (at, it) in definition.indexed() {
            let is_table = matches!(it.kind, ElementKind::BusinessRuleTask(_));
            let sources = (!is_table).then(|| self.read_by_runs(at));
            for made in locals(it).map(String::as_str).chain(set_by(it)) {
                add(sources.clone(), made);
            }
            for (made, source) in super::node_forms::calculations(self.node_form(at)) {
                let read = self.node_program(source).into_iter().flat_map(|it| it.names());
                add(Some(read.map(|it| &**it).collect()), made);
            }
        }
        found
    }

    /// The variables that any expression reads, or any node guards.
    pub(crate) fn used_names(&self) -> BTreeSet<&str> {
        let programs = self.feel.values().chain(self.uel.values());
        let read = programs.flat_map(|it| it.names().iter().chain(it.signed_names()));
        let all = self.definition.indices();
        let collections = all.filter_map(|it| self.collection_of(it));
        let guarded = self.guarded.iter().map(String::as_str);
        read.map(|it| &**it).chain(collections).chain(guarded).collect()
    }

    /// The variables that the file sets at an element, or anywhere inside it.
    pub(crate) fn set_within(&self, element: ElementIndex) -> impl Iterator<Item = &str> {
        let all = self.definition.indexed();
        let is_within = move |at: ElementIndex| self.is_inside(at, element);
        all.filter(move |(at, _)| is_within(*at)).flat_map(|(_, it)| set_by(it))
    }

    /// True if a token that leaves one element can come to another.
    pub(crate) fn leads_to(&self, from: ElementIndex, to: ElementIndex) -> bool {
        let behind = self.behind[from.0 as usize].get_or_init(|| {
            let all = can_reach(&self.definition, [Point::Out(from)], None);
            self.definition.indices().map(|it| all.contains(&Point::In(it))).collect()
        });
        behind[to.0 as usize]
    }

    /// The elements whose lines, people or results are chosen by a variable.
    pub(crate) fn choosing_by(&self, name: &str) -> Vec<ElementIndex> {
        let choosers = sources::choosers(&self.definition).into_iter();
        let all = self.definition.indices();
        let asked = all.flat_map(|at| self.asks_at(at).map(move |it| (at, it)));
        let all = choosers.map(|it| (it.element, it.expression)).chain(asked);
        all.filter(|it| self.read_by(it.1).any(|it| &**it == name)).map(|it| it.0).collect()
    }

    /// True if the file computes a variable from its own value.
    pub(crate) fn builds_on(&self, name: &str) -> bool {
        !self.building_on(name).is_empty()
    }

    /// The expressions that do so, each with its element.
    pub(crate) fn building_on(&self, name: &str) -> Vec<(ElementIndex, &Expression)> {
        let mut derivations = self.derivations.get_or_init(|| self.find_derivations()).iter();
        if !derivations.any(|it| it.made == name) {
            return Vec::new();
        }
        let found = sources::choosers(&self.definition).into_iter().filter(|it| {
            matches!(&it.role, Role::Computes(Some(made)) if **made == *name)
                && self.read_by(it.expression).any(|it| &**it == name)
        });
        found.map(|it| (it.element, it.expression)).collect()
    }

    /// True if the file computes a variable from its own value, also by way of others, and does more than hand it on.
    pub(crate) fn grows(&self, name: &str) -> bool {
        let (made, marked) = (self.made_of(name), Value::from("\0"));
        let scope: Variables = made.iter().map(|it| (it.as_str().into(), marked.clone())).collect();
        let gives = |it| expr::evaluate(self.program(it), &scope, &expr::Limits::default()).ok();
        sources::choosers(&self.definition).into_iter().any(|it| {
            matches!(&it.role, Role::Computes(Some(result)) if self.made_of(result).contains(name))
                && self.read_by(it.expression).any(|it| made.contains(&**it))
                && gives(it.expression).as_ref() != Some(&marked)
        })
    }

    /// True for a task at which people approve by rules.
    pub(crate) fn has_approval_rules(&self, node: ElementIndex) -> bool {
        matches!(&self.definition.element(node).kind, ElementKind::UserTask(it) if it.approval.is_some())
    }

    /// True for a mapping that only hands a variable on.
    pub(crate) fn copies(&self, mapping: &Mapping, name: &str) -> bool {
        matches!(&mapping.source, MappingSource::Text(Text::Expression(it)) if self.is_only(it, name))
    }

    /// True for an expression that gives the value of a variable as it is.
    pub(crate) fn is_only(&self, expression: &Expression, name: &str) -> bool {
        let marked = Value::from("\0");
        let scope = Variables::from([(name.into(), marked.clone())]);
        expr::evaluate(self.program(expression), &scope, &expr::Limits::default()).ok()
            == Some(marked)
    }

    /// See [`sources::steering`].
    pub(crate) fn steering_at(&self, element: ElementIndex) -> Vec<&Expression> {
        let starts = self.event_starts(Some(element)).iter();
        let mut found = sources::steering(self.definition.element(element));
        found.extend(starts.flat_map(|it| self.trigger_of(*it)));
        found
    }

    /// The expressions that say when an event happens.
    pub(crate) fn trigger_of(&self, event: ElementIndex) -> Vec<&Expression> {
        sources::of_event(self.definition.element(event))
    }
}

/// What the value of a field follows from. One that does not appear is null.
pub(crate) fn formulas(field: &FormField) -> impl Iterator<Item = &Expression> {
    let columns = field.columns.iter().filter_map(|it| it.calculate.as_ref());
    field.calculate.iter().chain(&field.show).chain(columns)
}

/// True if a step may make one of these variables, or something that the form calculates one of.
pub(super) fn may_make_any(definition: &Definition, names: &BTreeSet<String>) -> bool {
    let forms = definition.node_forms.iter().map(|it| &it.fields);
    let of_steps =
        definition.elements.iter().flat_map(|it| locals(it).map(String::as_str).chain(results(it)));
    let mut made =
        forms.flat_map(|it| super::node_forms::calculations(it)).map(|it| it.0).chain(of_steps);
    let mut calculated = definition.form.iter().filter(|it| formulas(it).next().is_some());
    let is_calculated = calculated.any(|it| names.contains(&it.name));
    made.any(|it| is_calculated || names.contains(it))
}

fn set_by(element: &Element) -> impl Iterator<Item = &str> {
    let collected = match &element.extras().repeat {
        Some(Repeat::MultiInstance(rules)) => rules.output_collection.as_deref(),
        _ => None,
    };
    let handed_back = match &element.kind {
        ElementKind::CallActivity(call) => call.outputs.as_slice(),
        _ => &[],
    };
    let handed_back = handed_back.iter().filter_map(|it| it.target.first()).map(String::as_str);
    results(element).chain(collected).chain(handed_back)
}
