//! Finds the calls before a payment that hand no variable in, so that nobody there sees what is paid.

use bpmn::{ElementIndex, ElementKind};

use super::{Model, ModelProblem, locals};
use crate::account::{Point, pays, straight_to};

impl ModelProblem {
    /// Rule of the notice for such a call.
    pub const CALL_WITHOUT_DATA: &'static str = "call-without-data";
}

pub(super) fn notices(model: &Model) -> Vec<ModelProblem> {
    let definition = &model.definition;
    let is_empty = |at: &ElementIndex| {
        let element = definition.element(*at);
        let ElementKind::CallActivity(call) = &element.kind else { return false };
        !call.all_in
            && call.inputs.is_empty()
            && call.own.inputs.is_empty()
            && call.business_key.is_none()
            && !(call.own.hands_over && locals(element).next().is_some())
    };
    let mut calls = Vec::from_iter(model.indices().filter(is_empty));
    if calls.is_empty() {
        return Vec::new();
    }
    let payments = model.indices().filter(|it| pays(definition.element(*it)));
    let ways = Vec::from_iter(
        payments.take(super::second_payments::PAYMENTS_MAX).map(|it| straight_to(definition, it)),
    );
    calls.retain(|call| ways.iter().any(|it| it.contains(&Point::Out(*call))));
    let notice = |at| {
        ModelProblem {
        rule: ModelProblem::CALL_WITHOUT_DATA,
        element: Some(definition.element(at).id.clone()),
        position: definition.element(at).position,
        message: "it hands no variable to the process that it calls, so nobody there sees what is paid behind it".to_owned(),
        hint: "Add <quorate:in variables=\"all\"/> to its extensionElements, or one quorate:in for each variable, and quorate:out for what may change there.".to_owned(),
        about: Box::default(),
    }
    };
    calls.into_iter().map(notice).collect()
}
