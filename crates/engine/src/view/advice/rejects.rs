//! Advice about tasks with `onReject="line"` whose reject goes on like an approval.

use bpmn::{Element, ElementIndex, ElementKind, OnReject};

use super::Advice;
use crate::account::{Point, has_effect};
use crate::flow::join::is_join;
use crate::model::Model;

pub(super) fn advice(model: &Model) -> impl Iterator<Item = Advice> {
    let all = model.definition().indexed();
    let goes_on = |it: &Element| matches!(&it.kind, ElementKind::UserTask(task) if task.rules().on_reject == OnReject::Line);
    all.filter(move |it| goes_on(it.1)).filter_map(|(at, task)| {
        let (id, is_read) = (task.id.as_str(), model.is_reject_read(at));
        let work = if is_read { Some(work_before_join(model, at)?.id.clone()) } else { None };
        let message = match &work {
            Some(work) => format!("after a reject of {id}, {work} is still done"),
            None => format!("no line reads the decision of {id}, so a reject goes on"),
        };
        let hint = "Let a condition read `decision` there, or say onReject=\"finish\".";
        let advice = Advice::new("reject-goes-on", (id, task.position), message, hint);
        Some(Advice { elements: work.into_iter().collect(), ..advice })
    })
}

/// The first work behind a task, if its branch comes to a join without a choice.
fn work_before_join(model: &Model, task: ElementIndex) -> Option<&Element> {
    let definition = model.definition();
    let (mut at, mut first) = (task, None);
    for _ in &definition.elements {
        let [only] = definition.element(at).outgoing[..] else { return None };
        at = definition.flow(only).target;
        let next = definition.element(at);
        if is_join(next) {
            return first;
        }
        let is_work = has_effect(next) || matches!(next.kind, ElementKind::UserTask(_));
        first = first.or((is_work && model.readers_at(Point::In(at)).is_empty()).then_some(next));
    }
    None
}
