//! The fields of a form that decide the way or the people. A trial needs no others.

use std::cell::RefCell;
use std::collections::BTreeSet;

use bpmn::{ElementKind, Text};
use expr::Value;

use crate::library::{Library, Pick};
use crate::limits::Limits;
use crate::model::Model;

/// The entered fields that conditions, rules for people and decision tables read, also through
/// calculated fields. They are in the order of the form.
#[must_use]
pub fn deciding_fields(model: &Model, library: &dyn Library, limits: &Limits) -> Vec<String> {
    let read = Asked(RefCell::new(model.deciding_names()));
    for element in &model.definition().elements {
        if let ElementKind::BusinessRuleTask(rule) = &element.kind
            && let Text::Literal(id) = &rule.decision
            && let Some(found) = library.decision(id, &Pick::Latest)
        {
            let _only_its_questions_count = found.model.decide(id, &read, &limits.decision);
        }
    }
    model.entered_behind(&read.0.into_inner())
}

/// A scope in which everything is null. It notes what it is asked for.
struct Asked(RefCell<BTreeSet<String>>);

impl expr::Scope for Asked {
    fn get(&self, name: &str) -> Option<Value> {
        self.0.borrow_mut().insert(name.to_owned());
        Some(Value::Null)
    }

    fn now_millis(&self) -> Option<i64> {
        Some(0)
    }
}
