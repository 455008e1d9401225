//! Finds the payments that can stop because another has been made, and nothing tells the two apart.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, SubProcessKind};

use super::{Model, ModelProblem};
use crate::account::beside::branches_at;
use crate::account::paid_before::Purpose;
use crate::account::paid_before::together::go_together;
use crate::account::{Point, straight_to};
use crate::flow::signal::is_interrupting;

impl ModelProblem {
    /// Rule of the notice for a payment that stops behind another.
    pub const SECOND_PAYMENT: &'static str = "second-payment";
}

/// Files with more payments get notices for the first ones, so that the work stays small.
pub(super) const PAYMENTS_MAX: usize = 20;

/// One notice for each such payment, with the first that can come before it.
pub(super) fn notices(model: &Model) -> Vec<ModelProblem> {
    let definition = &model.definition;
    let is_payment = |at: &ElementIndex| {
        definition.element(*at).extras().pays == Some(true)
            && model.around(*at).all(|it| !definition.element(it).extras().is_for_compensation)
    };
    let payments = Vec::from_iter(model.indices().filter(is_payment).take(PAYMENTS_MAX));
    if payments.len() < 2 {
        return Vec::new();
    }
    let ways = Vec::from_iter(payments.iter().map(|it| (*it, straight_to(definition, *it))));
    let ahead = |from: Point| {
        BTreeSet::from_iter(ways.iter().filter(|it| it.1.contains(&from)).map(|it| it.0))
    };
    // An event of a sub-process or call can come after its payment, and one that ends nothing comes beside it.
    let behind_of = |at: ElementIndex| {
        let element = definition.element(at);
        let has_steps =
            matches!(element.kind, ElementKind::SubProcess { .. } | ElementKind::CallActivity(_));
        let events = element.boundary.iter().copied();
        let events =
            events.filter(|it| has_steps || !is_interrupting(&definition.element(*it).kind));
        BTreeSet::from_iter(events.map(Point::In).chain([Point::Out(at)]).flat_map(ahead))
    };
    let behind = BTreeMap::from_iter(payments.iter().map(|it| (*it, behind_of(*it))));
    let forks = model.indices().map(|it| branches_at(model, it)).filter(|it| it.len() > 1);
    let forks = BTreeSet::from_iter(forks.map(|it| Vec::from_iter(it.into_iter().map(ahead))));
    let can_follow = |first: ElementIndex, second: ElementIndex| {
        let is_apart = |branches: &Vec<BTreeSet<ElementIndex>>| {
            [(first, second), (second, first)].iter().all(|(one, other)| {
                branches.iter().any(|it| it.contains(one) && !it.contains(other))
            })
        };
        !model.is_inside(first, second)
            && !model.is_inside(second, first)
            && (behind[&first].contains(&second)
                || forks.iter().any(is_apart)
                || is_in_event_of(model, second, first)
                || are_started_by_hand(model, first, second))
    };
    let repeats = payments.iter().filter_map(|&second| {
        let purpose = Purpose::of(model, second);
        let first = payments.iter().find(|&&first| {
            !purpose.is_other_than(&Purpose::of(model, first))
                && can_follow(first, second)
                && !go_together(model, (first, true), second)
        })?;
        Some(notice(model, *first, second))
    });
    repeats.collect()
}

/// True for two payments whose nearest common scope is an ad-hoc sub-process.
fn are_started_by_hand(model: &Model, first: ElementIndex, second: ElementIndex) -> bool {
    model.around(first).find(|it| model.is_inside(second, *it)).is_some_and(|it| {
        let kind = &model.definition.element(it).kind;
        matches!(kind, ElementKind::SubProcess { kind: SubProcessKind::AdHoc(_), .. })
    })
}

/// True if a payment lies in an event sub-process that can begin after another.
fn is_in_event_of(model: &Model, second: ElementIndex, first: ElementIndex) -> bool {
    let begins_after = |step, other, must_be_beside: bool| {
        model.around(step).any(|sub_process| {
            let Some(start) = model.start_of_event_sub_process(sub_process) else { return false };
            let kind = &model.definition.element(start).kind;
            let scope = model.definition.element(sub_process).parent;
            !model.is_inside(other, sub_process)
                && scope.is_none_or(|it| model.is_inside(other, it))
                && !(must_be_beside && is_interrupting(kind))
        })
    };
    begins_after(second, first, false) || begins_after(first, second, true)
}

fn notice(model: &Model, first: ElementIndex, second: ElementIndex) -> ModelProblem {
    let (first, second) = (&model.definition.element(first).id, model.definition.element(second));
    ModelProblem {
        rule: ModelProblem::SECOND_PAYMENT,
        element: Some(second.id.clone()),
        position: second.position,
        message: format!(
            "it can stop after {first} has paid, because the file can leave one of them out and does not say that they pay for different things"
        ),
        hint: "If they do, give it a part of its own, as in quorate:paysPart=\"balance\". In a loop, also name its item in paysFor.".to_owned(),
        about: Box::new(bpmn::Particulars { elements: vec![first.clone()], ..Default::default() }),
    }
}
