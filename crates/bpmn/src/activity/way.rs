//! The way in which work is done: by a job, by Java code, or by an expression.
//!
//! A file may name a way for each of several engines. One engine is followed. It must name exactly
//! one way.

use roxmltree::Node;

use crate::definition::{Expression, ExpressionLanguage, HttpDialect, Text};
use crate::dialect::{
    ACTIVITI, CAMUNDA, Context, FLOWABLE, Found, QUORATE, Spot, ZEEBE, elements, extension,
    extensions, shown,
};
use crate::rules;
use crate::text::expression;
use crate::uel::is_plain_value;

/// What a file says about how work is done.
pub(super) enum Way<'a> {
    /// A job of this type.
    Job(Found<'a>),
    /// A job that the engine does itself, by calling the endpoint of this name.
    Endpoint(Found<'a>),
    /// A job that stands for Java code: prefix of the job type, and what names the code.
    Java(&'static str, Found<'a>),
    /// `quorate:expression`, or `expression` of a Java engine.
    Expression(Found<'a>),
}

/// Namespaces that can name a way. The first one that a file uses is followed.
const ENGINES: [&str; 5] = [QUORATE, ZEEBE, CAMUNDA, FLOWABLE, ACTIVITI];

/// The ways that the file names for the engine that is followed. They may stand on any of the
/// `carriers`: the element, or the event definition of a message. Ways for other engines get a
/// notice.
pub(super) fn ways<'a>(
    context: &mut Context<'a>,
    carriers: &[Node<'a, '_>],
    spot: Spot<'_>,
) -> Vec<Way<'a>> {
    let mut followed = Vec::new();
    for engine in ENGINES {
        let found: Vec<_> =
            carriers.iter().flat_map(|node| ways_of(context, *node, engine)).collect();
        if followed.is_empty() {
            followed = found;
        } else if !found.is_empty() {
            let message = format!("It also says how the work is done for {engine}.");
            let hint = "This is not followed here. Remove it if no other engine runs the file.";
            context.report(rules::IMPLEMENTATION_OF_OTHER_ENGINE, spot, message, hint);
        }
    }
    followed
}

fn ways_of<'a>(context: &Context<'a>, node: Node<'a, '_>, engine: &str) -> Vec<Way<'a>> {
    let given = |name| context.in_namespace(node, engine, name);
    match engine {
        QUORATE => {
            let job = given("jobType").map(Way::Job);
            job.into_iter()
                .chain(given("endpoint").map(Way::Endpoint))
                .chain(given("expression").map(Way::Expression))
                .collect()
        }
        ZEEBE => {
            let definitions =
                extensions(node).filter(|child| child.has_tag_name((ZEEBE, "taskDefinition")));
            definitions.filter_map(|child| context.plain(child, "type")).map(Way::Job).collect()
        }
        _ => {
            let kind = given("type").and_then(|kind| match kind.value {
                "external" | "external-worker" => given("topic").map(Way::Job),
                _ => Some(Way::Java("type", kind)),
            });
            let class = given("class").map(|found| Way::Java("class", found));
            let delegate = given("delegateExpression").map(|found| Way::Java("delegate", found));
            let expression = given("expression").map(Way::Expression);
            let connector = connector(context, node).filter(|_| engine == CAMUNDA);
            let connector = connector.map(|found| Way::Java("connector", found));
            [kind, class, delegate, expression, connector].into_iter().flatten().collect()
        }
    }
}

/// The id of Camunda 7's `connector`.
fn connector<'a>(context: &Context<'a>, node: Node<'a, '_>) -> Option<Found<'a>> {
    let connector = extension(node, "connector")?;
    let id = elements(connector).find(|child| child.tag_name().name() == "connectorId")?;
    let value = id.text().map(str::trim).filter(|value| !value.is_empty())?;
    Some(Found { value, position: context.position(id), feel: false })
}

/// The expression, if this engine can evaluate it. `Some(None)` if a worker has to do it, `None` if
/// the text is no expression, which is reported.
pub(super) fn evaluated(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    found: Found<'_>,
) -> Option<Option<Expression>> {
    // Only our own attribute may hold FEEL. Any other is an expression of a Java engine.
    if !found.feel {
        return Some(expression(found).filter(|_| is_plain_value(found.value)));
    }
    let evaluated = expression(found);
    let is_callable =
        |one: &Expression| one.language == ExpressionLanguage::Feel || is_plain_value(found.value);
    if !evaluated.as_ref().is_some_and(is_callable) {
        let message = format!("The expression is {}.", shown(found.value));
        let hint = "Write FEEL after a leading =, such as \"= amount * 2\", or ${…} without calls of Java code.";
        context.report(
            rules::SERVICE_TASK_EXPRESSION_INVALID,
            spot.at(found.position),
            message,
            hint,
        );
        return None;
    }
    Some(evaluated)
}

/// The job type for Java code. A notice says that a worker has to do its work.
pub(super) fn java_job(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    prefix: &str,
    found: Found<'_>,
) -> Text {
    let job_type = format!("{prefix}:{}", found.value);
    // The engine does HTTP tasks itself.
    if HttpDialect::of(&job_type).is_some() {
        return Text::Literal(job_type);
    }
    let message = format!("The Java engine's {prefix} became a job of type {}.", shown(&job_type));
    let hint = "Run a worker for this job type, or name another one with quorate:jobType.";
    context.report(rules::JAVA_REFERENCE_BECOMES_JOB, spot.at(found.position), message, hint);
    Text::Literal(job_type)
}
