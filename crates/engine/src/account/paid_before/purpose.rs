//! What a file says about the purpose of a payment. Only that tells a balance or a fee from the same money twice:
//! a drawing can't, because any line, flag or event may stand for "the first has failed".

use bpmn::ElementIndex;

use crate::model::Model;

/// What `paysPart` and `paysFor` name at a step and at the activities around it.
#[derive(Clone, Default)]
pub(crate) struct Purpose {
    pub(super) parts: Vec<String>,
    pub(super) names: Vec<String>,
    /// The innermost `paysFor`. Those around it say only what the steps in them have in common.
    nearest: Vec<String>,
}

impl Purpose {
    pub(crate) fn of(model: &Model, step: ElementIndex) -> Self {
        let around = || model.around(step).map(|it| model.definition().element(it).extras());
        Self {
            parts: around().filter_map(|it| Some(it.pays_part.as_ref()?.to_lowercase())).collect(),
            names: around().flat_map(|it| it.pays_for.iter().cloned()).collect(),
            nearest: around()
                .map(|it| &it.pays_for)
                .find(|it| !it.is_empty())
                .cloned()
                .unwrap_or_default(),
        }
    }

    /// Adds that of the call which has led to the step.
    pub(super) fn add(&mut self, call: Self) {
        self.parts.extend(call.parts);
        self.names.extend(call.names);
        if self.nearest.is_empty() {
            self.nearest = call.nearest;
        }
    }

    /// True if this pays for something else than an earlier payment, whatever the values are. One that names no item
    /// may have paid any.
    pub(crate) fn is_other_than(&self, earlier: &Self) -> bool {
        let have_items = !self.nearest.is_empty() && !earlier.names.is_empty();
        self.has_other_part(earlier)
            || (have_items && self.nearest.iter().all(|it| !earlier.names.contains(it)))
    }

    pub(super) fn has_other_part(&self, earlier: &Self) -> bool {
        self.parts.iter().any(|it| !earlier.parts.contains(it))
    }
}
