//! Checks that the endpoints of a model or handler exist, and can do what it asks of them.

use std::collections::BTreeMap;

use bpmn::{Definition, ENDPOINT_JOB, ElementIndex, Handler, OptionSource, Receiver, Text};
use engine::ModelProblem;

/// Rule: the configuration has no such endpoint.
const UNKNOWN: &str = "endpoint-unknown";

/// Rule: a broker is asked a pre-event.
const CANNOT_ANSWER: &str = "endpoint-cannot-answer";

/// A rule, what is wrong, and what to do.
type Wrong = (&'static str, String, String);

fn of_endpoint(known: &BTreeMap<String, bool>, name: &str, needs_answer: bool) -> Option<Wrong> {
    let Some(can_answer) = known.get(name) else {
        let names: Vec<&str> = known.keys().map(String::as_str).collect();
        let others = if names.is_empty() {
            String::new()
        } else {
            format!(", or name one of these: {}", names.join(", "))
        };
        let hint = format!(
            "Add [endpoints.{name}] to the configuration of every node, without `notices`{others}."
        );
        return Some((UNKNOWN, format!("There is no endpoint {name} for events."), hint));
    };
    (needs_answer && !can_answer).then(|| {
        let hint = "Name an HTTP or gRPC endpoint, or a job type, for the pre-events.";
        (
            CANNOT_ANSWER,
            format!("The endpoint {name} is a broker, which can't answer a pre-event."),
            hint.to_owned(),
        )
    })
}

/// What is wrong with the endpoint of a handler.
pub(super) fn of_handler(known: &BTreeMap<String, bool>, handler: &Handler) -> Option<Wrong> {
    let Receiver::Endpoint(name) = &handler.receiver else { return None };
    of_endpoint(known, name, handler.has_pre_events())
}

/// What is wrong with the endpoints of a definition.
pub(super) fn of_definition(
    known: &BTreeMap<String, bool>,
    definition: &Definition,
) -> Vec<ModelProblem> {
    let handlers = definition.handlers.iter().filter_map(|it| {
        let wrong = of_handler(known, &it.handler)?;
        let owner = definition.elements.iter().find(|element| Some(element.position) == it.owner);
        Some((owner.map_or(&definition.key, |element| &element.id), it.position, wrong))
    });
    let tasks = (0..).map(ElementIndex).zip(&definition.elements).filter_map(|(index, element)| {
        let Text::Literal(job_type) = &definition.job_of(index, None)?.job_type else {
            return None;
        };
        Some((
            &element.id,
            element.position,
            of_endpoint(known, job_type.strip_prefix(ENDPOINT_JOB)?, false)?,
        ))
    });
    let fields = definition.form.iter().flat_map(|it| it.columns.iter().chain([it]));
    let lookups = fields.filter_map(|field| {
        let Some(OptionSource::Endpoint(name)) = &field.source else { return None };
        let wrong = match of_endpoint(known, name, true)? {
            (CANNOT_ANSWER, ..) => {
                let message = format!("The endpoint {name} is a broker, which can't list options.");
                (CANNOT_ANSWER, message, "Name an HTTP endpoint.".to_owned())
            }
            unknown => unknown,
        };
        Some((&definition.key, field.position, wrong))
    });
    let problems =
        handlers.chain(tasks).chain(lookups).map(|(id, position, (rule, message, hint))| {
            ModelProblem {
                rule,
                element: Some(id.clone()),
                position,
                message,
                hint,
                about: Box::default(),
            }
        });
    problems.collect()
}
