//! Finds expressions that read a variable which nothing in the file sets, if a very similar name is
//! set. FEEL returns null for an unknown name, so nobody would notice the typing error.
//!
//! If no similar name is set, there is no problem: the variable may come with the start, from a
//! form or from a worker.

use std::collections::BTreeSet;

use bpmn::{
    Definition, Element, ElementKind, ExpressionLanguage, JobTask, Mapping, Repeat, ServiceTask,
    Throw, Trigger,
};
use expr::{Program, Value};

use super::{Model, ModelProblem, plain_ends, sources, unknown_names};
use crate::data::node_form::root_of;
use crate::limits::Limits;

impl Model {
    /// Notices about a file: names that are probably misspelt, at most one for each expression;
    /// names in rules that mean nothing; and what a reject ends.
    #[must_use]
    pub fn doubts(&self, limits: &Limits) -> Vec<ModelProblem> {
        let mut written = written(&self.definition);
        let rights = super::rules(&self.definition).flat_map(|rules| rules.fields.named.keys());
        written.extend(rights.map(String::as_str));
        let mut doubts = Vec::new();
        for (owner, expression) in sources::expressions(&self.definition) {
            if expression.language != ExpressionLanguage::Feel {
                continue;
            }
            let program = self.program(&expression);
            let Some((name, meant)) = misspelt(program, &written, limits) else { continue };
            doubts.push(ModelProblem {
                rule: ModelProblem::DOUBT,
                element: Some(owner),
                position: expression.position,
                message: format!(
                    "the expression `{}` reads {name}, which nothing in this file writes",
                    expression.source
                ),
                hint: format!("Write {meant}, if that is what you mean."),
                about: Box::new(bpmn::Particulars::name(&name)),
            });
        }
        doubts.extend(unknown_names::notices(self));
        doubts.extend(super::wrong_types::notices(self));
        doubts.extend(self.node_form_notices());
        let unbound = super::unbound_verdicts::notices(self, limits);
        doubts.extend(plain_ends::notices(self, &unbound, limits));
        doubts.extend(super::parallel_runs::notices(self));
        doubts.extend(super::second_payments::notices(self));
        doubts.extend(super::empty_calls::notices(self));
        doubts.extend(unbound);
        doubts.extend(super::beans::findings(self, limits));
        doubts
    }
}

/// A name that the expression reads, and the name that was probably meant.
fn misspelt<'w>(
    program: &Program,
    written: &BTreeSet<&'w str>,
    limits: &Limits,
) -> Option<(String, &'w str)> {
    let known = |name: &str| written.contains(name).then_some(Value::Null);
    let among = program.among(&known, &limits.expr);
    let program = among.as_ref().unwrap_or(program);
    let read = program.signed_names().iter().chain(program.names());
    let unknown = read.filter(|name| !written.contains(&***name));
    unknown.filter_map(|name| Some((name.to_string(), like(name, written)?))).next()
}

/// The similar name that is set.
pub(super) fn like<'w>(name: &str, written: &BTreeSet<&'w str>) -> Option<&'w str> {
    written.iter().copied().find(|other| bpmn::is_one_slip(name, other))
}

/// The variables that something in the file sets.
pub(super) fn written(definition: &Definition) -> BTreeSet<&str> {
    let mut names: BTreeSet<&str> = BTreeSet::new();
    names.extend(definition.initiator_variable.as_deref());
    names.extend(definition.data_objects.iter().map(|object| object.name.as_str()));
    let fields = definition.form.iter().flat_map(|it| it.columns.iter().chain([it]));
    names.extend(fields.map(|field| field.name.as_str()));
    let of_nodes = definition.node_forms.iter().flat_map(|it| it.fields.iter());
    names.extend(of_nodes.map(|it| root_of(&it.field.name)).filter(|it| !it.is_empty()));
    names.extend(definition.elements.iter().flat_map(written_by));
    names
}

/// The variables that an element sets, as far as the file names them.
pub(super) fn written_by(element: &Element) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    of_kind(element, &mut names);
    let extras = element.extras();
    names.extend(targets(&extras.inputs).chain(targets(&extras.outputs)));
    names.extend(extras.handlers.iter().filter_map(|handler| handler.job.result.as_deref()));
    if let Some(Repeat::MultiInstance(rules)) = &extras.repeat {
        let own = [&rules.element_variable, &rules.output_collection, &rules.index_variable];
        names.extend(own.into_iter().filter_map(|name| name.as_deref()));
    }
    names
}

fn of_kind<'d>(element: &'d Element, names: &mut BTreeSet<&'d str>) {
    let result = |job: &'d JobTask| job.result.as_deref();
    match &element.kind {
        ElementKind::UserTask(task) => {
            let open = task.fields().named.iter().filter(|(_, access)| access.may_write());
            names.extend(open.map(|(name, _)| name.as_str()));
        }
        ElementKind::ServiceTask(service) => names.extend(match service.as_ref() {
            ServiceTask::Job(job) => result(job),
            ServiceTask::Expression { result, .. } => result.as_deref(),
        }),
        ElementKind::BusinessRuleTask(rule) => names.extend(rule.result.as_deref()),
        ElementKind::CallActivity(call) => names.extend(targets(&call.outputs)),
        ElementKind::StartEvent(start) => of_triggers(&start.triggers, names),
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            of_triggers(&catch.triggers, names);
        }
        ElementKind::ThrowEvent(throws) => of_throws(throws, names),
        ElementKind::EndEvent(end) => of_throws(&end.throws, names),
        ElementKind::ReceiveTask { .. }
        | ElementKind::ExclusiveGateway
        | ElementKind::ParallelGateway
        | ElementKind::InclusiveGateway
        | ElementKind::ComplexGateway { .. }
        | ElementKind::EventBasedGateway { .. }
        | ElementKind::SubProcess { .. }
        | ElementKind::PassThrough { .. } => {}
    }
}

fn of_triggers<'d>(triggers: &'d [Trigger], names: &mut BTreeSet<&'d str>) {
    for trigger in triggers {
        if let Trigger::Error(code) | Trigger::Escalation(code) = trigger {
            names.extend(code.code_variable.as_deref());
            names.extend(code.message_variable.as_deref());
        }
    }
}

fn of_throws<'d>(throws: &'d [Throw], names: &mut BTreeSet<&'d str>) {
    for throw in throws {
        if let Throw::Job(job) = throw {
            names.extend(job.result.as_deref());
        }
    }
}

/// The variables that mappings set or change.
fn targets(mappings: &[Mapping]) -> impl Iterator<Item = &str> {
    mappings.iter().filter_map(|mapping| mapping.target.first().map(String::as_str))
}
