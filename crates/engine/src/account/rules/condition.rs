//! The condition of a rule. It reads variables and the initiator, and neither a clock nor a decision.

use std::sync::Arc;

use bpmn::RequestRule;
use expr::{Language, Program, Value};

use crate::command::Variables;
use crate::data::evaluate::INITIATOR;
use crate::limits::Limits;
use crate::model::Model;

/// A parsed condition.
pub(super) enum Condition {
    /// The rule has none.
    Always,
    Of(Box<Program>),
    /// It can't be parsed within the limits of this node.
    Unreadable,
}

/// What is wrong with the condition of a rule, and how to mend it.
#[must_use]
pub fn rule_condition_fault(rule: &RequestRule, limits: &Limits) -> Option<(String, String)> {
    let source = rule.when.as_ref()?;
    let parsed = expr::parse(Language::Feel, source, &limits.expr);
    let error = parsed.map_or_else(Some, |program| program.wrong_literal())?;
    let what = format!("has the condition `{source}`, which is not valid: {error}");
    Some((what, error.hint.unwrap_or_else(|| "Write FEEL, such as amount > 50000.".to_owned())))
}

impl Condition {
    pub(super) fn of(rule: &RequestRule, limits: &Limits) -> Self {
        match rule.when.as_ref().map(|it| expr::parse(Language::Feel, it, &limits.expr)) {
            None => Self::Always,
            Some(Ok(program)) => Self::Of(Box::new(program)),
            Some(Err(_)) => Self::Unreadable,
        }
    }

    /// The same for a rule of a file, which was parsed with it.
    pub(super) fn in_file(rule: &RequestRule, model: &Model) -> Self {
        let parsed = |source| model.rule_conditions.get(source).cloned().map(Box::new);
        rule.when.as_ref().map_or(Self::Always, |it| parsed(it).map_or(Self::Unreadable, Self::Of))
    }

    /// False for what only may be a name, such as `a-b`, unless it has a value.
    pub(super) fn shows(&self, name: &str, value: &Value) -> bool {
        *value != Value::Null || matches!(self, Self::Of(it) if it.names().contains(name))
    }

    pub(super) fn program(&self) -> Option<&Program> {
        if let Self::Of(program) = self { Some(program) } else { None }
    }

    /// The variables that it may read.
    pub(super) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        let names =
            self.program().into_iter().flat_map(|it| it.names().iter().chain(it.signed_names()));
        names.filter(|name| &***name != INITIATOR)
    }

    /// The variables that it needs, and that are not known. `a-b` is one name if it is known, and else two.
    pub(super) fn lacks(&self, is_known: &dyn Fn(&str) -> bool) -> Vec<String> {
        let Self::Of(program) = self else { return Vec::new() };
        let signed = || program.signed_names().iter().filter(|it| is_known(it));
        let is_part = |name: &str| signed().any(|it| it.contains(name));
        let names = program.names().iter().map(|it| &**it);
        let lacking = names.filter(|it| *it != INITIATOR && !is_known(it) && !is_part(it));
        lacking.map(str::to_owned).collect()
    }

    /// Its value. None if that is neither true nor false.
    pub(super) fn holds(
        &self,
        values: &Variables,
        initiator: Option<&str>,
        limits: &Limits,
    ) -> Option<bool> {
        let program = match self {
            Self::Always => return Some(true),
            Self::Of(program) => program,
            Self::Unreadable => return None,
        };
        let scope = |name: &str| match name {
            INITIATOR => Some(initiator.map_or(Value::Null, Value::from)),
            _ => values.get(name).filter(|it| **it != Value::Null).cloned(),
        };
        match expr::evaluate(program, &scope, &limits.expr) {
            Ok(Value::Bool(answer)) => Some(answer),
            _ => None,
        }
    }
}
