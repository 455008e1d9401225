//! Flowable's decision task sets a variable for each output of its table, and the process file names none of them. The
//! account has to know them as results, so a step works with a model that has their names.

use bpmn::{
    Binding, BusinessRule, DecisionMapping, Definition, Element, ElementIndex, ElementKind, Text,
};

use super::Model;
use crate::command::DefinitionRef;
use crate::instance::Instance;
use crate::library::{Library, Pick};
use crate::limits::Limits;

pub(super) fn open_tables(definition: &Definition) -> Vec<ElementIndex> {
    let all = definition.indexed();
    let is_open = |kind: &ElementKind| matches!(kind, ElementKind::BusinessRuleTask(it) if it.mapping == DecisionMapping::Variables);
    all.filter(|it| is_open(&it.1.kind)).map(|it| it.0).collect()
}

/// True if an expression names the decision of such a task, or if that is no table which can be read.
pub(crate) fn has_unknown_outputs(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::BusinessRuleTask(it)
        if it.mapping == DecisionMapping::Variables
            && (it.outputs.is_empty() || matches!(it.decision, Text::Expression(_))))
}

impl Model {
    /// This model with the outputs that those decisions have in a library. Each set of names is compiled once.
    /// An expression names its decision by the present variables of the process.
    pub(crate) fn with_outputs(
        &self,
        library: &dyn Library,
        (own, state): (&DefinitionRef, &Instance),
        limits: &Limits,
    ) -> &Self {
        if self.open_tables.is_empty() {
            return self;
        }
        let outputs = |rule: &BusinessRule| {
            let id = match &rule.decision {
                Text::Literal(id) => Some(id.clone()),
                Text::Expression(it) => {
                    let named = expr::evaluate(self.program(it), &state.variables(), &limits.expr);
                    named.ok().map(|it| it.to_text())
                }
            };
            id.and_then(|id| deployed_outputs(library, own, rule, &id))
                .unwrap_or_else(|| rule.outputs.clone())
        };
        let wanted = Vec::from_iter(self.open_rules().map(outputs));
        let mut model = self;
        while !model.open_rules().map(|it| &it.outputs).eq(&wanted) {
            if model.variant.get().is_none() {
                let Some(new) = self.compiled_with(&wanted, limits) else { return self };
                // If another thread was quicker, the search goes on behind its variant.
                drop(model.variant.set(Box::new(new)));
            }
            model = model.variant.get().expect("it was just set");
        }
        model
    }

    fn open_rules(&self) -> impl Iterator<Item = &BusinessRule> {
        self.open_tables.iter().filter_map(|it| match &self.definition.element(*it).kind {
            ElementKind::BusinessRuleTask(rule) => Some(&**rule),
            _ => None,
        })
    }

    fn compiled_with(&self, outputs: &[Vec<String>], limits: &Limits) -> Option<Self> {
        let mut definition = self.definition.clone();
        for (at, names) in self.open_tables.iter().zip(outputs) {
            if let ElementKind::BusinessRuleTask(rule) =
                &mut definition.elements[at.0 as usize].kind
            {
                rule.outputs.clone_from(names);
            }
        }
        Some(Self { has_free_words: self.has_free_words, ..Self::new(definition, limits).ok()? })
    }
}

/// None if the library lacks the decision.
fn deployed_outputs(
    library: &dyn Library,
    own: &DefinitionRef,
    rule: &BusinessRule,
    id: &str,
) -> Option<Vec<String>> {
    let pick = if rule.binding == Binding::Deployment {
        Pick::DeployedWith(own.clone())
    } else {
        Pick::Latest
    };
    let found = library.decision(id, &pick)?;
    Some(found.model.output_names(id).into_iter().map(str::to_owned).collect())
}
