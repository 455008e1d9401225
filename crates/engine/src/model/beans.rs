//! Where a file may call Java code in `${…}`: wherever a token can wait for the answer.
//!
//! [`crate::element::beans`] makes the calls.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, Expression};

use super::{Model, ModelProblem, sources};
use crate::limits::Limits;

/// Start of the job type of a call. Listeners and service tasks with an expression have it too.
pub(crate) const JOB_PREFIX: &str = "expression:";

impl ModelProblem {
    /// Rule of the notice for a call that a worker has to answer.
    pub const BEAN_CALL: &'static str = "bean-call-becomes-job";
}

impl Model {
    /// True if any expression calls Java code.
    pub(crate) fn calls_beans(&self) -> bool {
        self.calls_beans
    }

    /// True if this one does.
    pub(crate) fn has_bean_call(&self, expression: &Expression) -> bool {
        self.calls_beans && !self.program(expression).bean_calls().is_empty()
    }

    /// The names that the expressions with some of these calls read.
    pub(crate) fn read_with_calls(&self, calls: &[&str]) -> BTreeSet<&str> {
        let all = self.uel.values().filter(|_| !calls.is_empty());
        let calling = all.filter(|it| it.bean_calls().iter().any(|it| calls.contains(&&***it)));
        calling.flat_map(|it| it.names()).map(|it| &**it).collect()
    }

    /// True if a line of an element does.
    pub(crate) fn lines_call_beans(&self, element: ElementIndex) -> bool {
        let flows = self.definition.element(element).outgoing.iter();
        let mut conditions = flows.filter_map(|it| self.definition.flow(*it).condition.as_ref());
        conditions.any(|it| self.has_bean_call(it))
    }

    /// The expressions that an element evaluates when it begins its own work.
    pub(crate) fn evaluated_at_work(&self, element: ElementIndex) -> Vec<&Expression> {
        sources::at_work(&self.definition, self.definition.element(element))
    }

    /// Those that start its boundary events.
    pub(crate) fn evaluated_for_boundary(&self, element: ElementIndex) -> Vec<&Expression> {
        let events = self.definition.element(element).boundary.iter();
        events.flat_map(|it| sources::at_once(self.definition.element(*it))).collect()
    }
}

/// A notice for each call, or an error if it can't become a job.
pub(super) fn findings(model: &Model, limits: &Limits) -> Vec<ModelProblem> {
    if !model.calls_beans {
        return Vec::new();
    }
    let key = |it: &Expression| (it.position.line, it.position.column, it.source.clone());
    let mut can_wait = BTreeSet::new();
    for (at, element) in model.definition.indexed() {
        let own = [model.evaluated_at_work(at), model.evaluated_for_boundary(at)].concat();
        can_wait.extend(own.into_iter().chain(sources::around_work(element)).map(key));
    }
    can_wait.extend(model.definition.flows.iter().filter_map(|it| it.condition.as_ref()).map(key));
    let mut found = Vec::new();
    for (owner, expression) in sources::expressions(&model.definition) {
        for call in BTreeSet::from_iter(model.program(&expression).bean_calls()) {
            let job_type = format!("{JOB_PREFIX}{call}");
            let (rule, what, hint) = if !can_wait.contains(&key(&expression)) {
                let what = "stands where no token can wait for a worker".to_owned();
                (
                    ModelProblem::RULE,
                    what,
                    "Compute the value in an earlier step, and read its variable.",
                )
            } else if job_type.len() > limits.id_bytes_max {
                let what = format!("is too long for a job type of {} bytes", limits.id_bytes_max);
                (ModelProblem::RULE, what, "Pass fewer arguments: the worker gets all variables.")
            } else {
                let hint =
                    "Run a worker for this job type, which gives the value in the variable result.";
                (ModelProblem::BEAN_CALL, format!("became a job of type {job_type}"), hint)
            };
            found.push(ModelProblem {
                rule,
                element: Some(owner.clone()),
                position: expression.position,
                message: format!("the call of Java code `{call}` {what}"),
                hint: hint.to_owned(),
                about: Box::new(bpmn::Particulars::name(&job_type)),
            });
        }
    }
    found
}
