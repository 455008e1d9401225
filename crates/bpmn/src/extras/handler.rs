//! Reads `quorate:handler`, and the listeners of other tools. A listener becomes a job that its element
//! waits for, or a handler whose receiver is a worker.

use jiff::{Span, SpanRelativeTo};
use roxmltree::Node;

use crate::activity::approval::{flag, known, names, number};
use crate::activity::handler_job;
use crate::definition::{
    EventName, HANDLERS_MAX, Handler, HandlerFault, HandlerOptions, JobTask, Listener, Moment,
    PlacedHandler, Receiver, Text, Timer,
};
use crate::dialect::{At, Context, QUORATE, Spot, attribute, elements, extensions, shown};
use crate::{rules, timer};

const ATTRIBUTES: &[&str] = &[
    "events",
    "endpoint",
    "jobType",
    "name",
    "timeout",
    "retries",
    "pause",
    "repeatable",
    "failOpen",
    "confirm",
    "cancel",
    "expires",
    "variables",
];

/// What a process, element or flow has.
#[derive(Default)]
pub(crate) struct Read {
    pub(crate) listeners: Vec<Listener>,
    pub(crate) handlers: Vec<PlacedHandler>,
}

/// Whether `name` is a listener of any dialect, or a list of them.
pub(crate) fn is_listener(name: &str) -> bool {
    matches!(
        name,
        "executionListener"
            | "executionListeners"
            | "taskListener"
            | "taskListeners"
            | "eventListener"
            | "handler"
    )
}

/// The listeners of `node`, with those inside a list of Camunda 8.
fn listeners<'a>(node: Node<'a, 'a>) -> Vec<Node<'a, 'a>> {
    let mut found = Vec::new();
    for extension in extensions(node).filter(|it| is_listener(it.tag_name().name())) {
        match extension.tag_name().name() {
            "executionListeners" | "taskListeners" => {
                found.extend(elements(extension).filter(|it| is_listener(it.tag_name().name())));
            }
            _ => found.push(extension),
        }
    }
    found
}

/// Reads the handlers and listeners of a process, element or flow.
pub(crate) fn read<'a>(context: &mut Context<'a>, node: Node<'a, 'a>) -> Read {
    let (mut read, tag) = (Read::default(), node.tag_name().name());
    for stray in node.children().filter(|it| it.has_tag_name((QUORATE, "handler"))) {
        let at = context.spot(node).at(context.position(stray));
        let message = "The handler stands outside of extensionElements.";
        context.report(rules::HANDLER_INVALID, at, message, "Put it into extensionElements.");
    }
    for listener in listeners(node) {
        let (spot, position) = (context.spot(node), context.position(listener));
        let at = (listener, spot.at(position));
        let found = if listener.has_tag_name((QUORATE, "handler")) {
            let own = own(context, at, tag, read.handlers.len());
            own.map_err(|fault| refuse(context, at, fault)).ok().map(|handler| (handler, None))
        } else {
            foreign(context, at, tag, &mut read.listeners)
        };
        let owner = (tag != "process").then_some(spot.position);
        read.handlers.extend(found.map(|(handler, timer)| PlacedHandler {
            handler,
            owner,
            position,
            timer,
        }));
    }
    read
}

fn refuse<'a>(context: &mut Context<'a>, (node, spot): At<'a>, fault: HandlerFault) {
    let at = context.plain(node, fault.option).map_or(spot, |found| spot.at(found.position));
    context.report(rules::HANDLER_INVALID, at, fault.message, fault.hint);
}

/// Reads a `quorate:handler` of a `tag` that has `before` others.
fn own<'a>(
    context: &mut Context<'a>,
    at: At<'a>,
    tag: &str,
    before: usize,
) -> Result<Handler, HandlerFault> {
    let node = at.0;
    known(context, at, ATTRIBUTES);
    if before == HANDLERS_MAX {
        let message = format!("The {tag} has more than {HANDLERS_MAX} handlers.");
        return Err(HandlerFault::new("events", message, "One handler can name several events."));
    }
    let text = |name| attribute(node, name).map(str::to_owned);
    let events = names(context, node, "events");
    let events = events.iter().flat_map(|names| names.split_whitespace());
    let handler = Handler {
        events: events.map(|name| event_at(tag, name)).collect::<Result<_, _>>()?,
        receiver: Receiver::of(text("endpoint"), text("jobType"))?,
        options: HandlerOptions {
            name: text("name"),
            timeout_ms: millis(node, "timeout")?,
            retries: number(context, at, "retries", 0..=u32::MAX),
            pause_ms: millis(node, "pause")?,
            repeatable: flag(context, at, "repeatable", false),
            fail_open: flag(context, at, "failOpen", false),
            confirm: flag(context, at, "confirm", false),
            cancel: flag(context, at, "cancel", false),
            expires_ms: millis(node, "expires")?,
            variables: names(context, node, "variables"),
            headers: Vec::new(),
        },
    };
    handler.check()?;
    if handler.options.pause_ms.is_some() && !is_ever_repeated(&handler) {
        let message = "pause has no effect, because the handler has no retries.";
        let hint = "Add retries, or remove pause.";
        context.report(rules::PAUSE_WITHOUT_RETRIES, at.1, message, hint);
    }
    Ok(handler)
}

/// True if a failed attempt can be followed by another one. A pre-event has no retries unless it
/// says so; its confirm and its cancel always have some.
fn is_ever_repeated(handler: &Handler) -> bool {
    let options = &handler.options;
    let by_default = handler.events.iter().any(|it| !it.is_pre_event());
    options.confirm || options.cancel || options.retries.map_or(by_default, |it| it > 0)
}

/// The event with this name, if it can happen at a `tag`.
fn event_at(tag: &str, name: &str) -> Result<EventName, HandlerFault> {
    let event = EventName::parse(name)?;
    let can_happen = match name.split('.').next() {
        Some("task") => tag == "userTask",
        Some("line") => tag == "sequenceFlow",
        Some("incident") => tag != "sequenceFlow",
        _ => false,
    };
    if can_happen || tag == "process" {
        return Ok(event);
    }
    let hint = "Put the handler into the extensionElements of the process.";
    Err(HandlerFault::new("events", format!("{name} never happens at a {tag}."), hint))
}

/// Reads a duration.
fn millis(node: Node<'_, '_>, name: &'static str) -> Result<Option<u64>, HandlerFault> {
    let Some(text) = attribute(node, name) else { return Ok(None) };
    let length =
        text.parse::<Span>().and_then(|it| it.to_duration(SpanRelativeTo::days_are_24_hours()));
    let found = length.ok().and_then(|length| u64::try_from(length.as_millis()).ok());
    let hint = "Write an ISO 8601 duration without months and years, such as PT5S or P2D.";
    found
        .map(Some)
        .ok_or_else(|| HandlerFault::new(name, format!("{name} is {}.", shown(text)), hint))
}

/// Reads a listener of another tool. Jobs that the element waits for go to `waited_for`.
fn foreign<'a>(
    context: &mut Context<'a>,
    (listener, spot): At<'a>,
    tag: &str,
    waited_for: &mut Vec<Listener>,
) -> Option<(Handler, Option<Timer>)> {
    let word = attribute(listener, "event").or_else(|| attribute(listener, "eventType"));
    let word = word.unwrap_or_default();
    let (moments, events) = meaning(listener.tag_name().name(), tag, word);
    let has_meaning = !moments.is_empty() || !events.is_empty();
    let Some(job) = has_meaning.then(|| handler_job(context, (listener, spot))).flatten() else {
        not_executed(context, spot, listener, word);
        return None;
    };
    waited_for.extend(moments.iter().map(|moment| Listener { moment: *moment, job: job.clone() }));
    if events.is_empty() {
        return None;
    }
    let timer = elements(listener)
        .find(|it| word == "timeout" && it.tag_name().name() == "timerEventDefinition");
    let timer = timer.and_then(|node| timer::read(context, (node, spot)));
    let handler = worker(job, events).filter(|_| word != "timeout" || timer.is_some());
    if handler.is_none() {
        not_executed(context, spot, listener, word);
    }
    Some((handler?, timer))
}

/// When a listener runs: the moments at which its element waits for it, and its events.
fn meaning(listener: &str, tag: &str, word: &str) -> (&'static [Moment], &'static [EventName]) {
    use EventName::{
        BeforeSubmit, Cancelled, DeadlinePassed, Ended, HolderChanged, LineTaken, Updated,
    };
    match (listener, tag, word) {
        ("executionListener", "sequenceFlow", "" | "take" | "start" | "end") => (&[], &[LineTaken]),
        ("executionListener", "process", "end") => (&[], &[Ended]),
        ("executionListener", _, "start") => (&[Moment::Start], &[]),
        ("executionListener", _, "end") => (&[Moment::End], &[]),
        ("taskListener", "userTask", _) => match word {
            "create" | "creating" => (&[Moment::Create], &[]),
            "assignment" | "assigning" => (&[Moment::Assignment], &[HolderChanged]),
            "complete" => (&[Moment::Complete], &[]),
            "completing" => (&[], &[BeforeSubmit]),
            "update" | "updating" => (&[], &[Updated]),
            "delete" | "canceling" => (&[], &[Cancelled]),
            "timeout" => (&[], &[DeadlinePassed]),
            "all" => (
                &[Moment::Create, Moment::Assignment, Moment::Complete],
                &[HolderChanged, Cancelled],
            ),
            _ => (&[], &[]),
        },
        _ => (&[], &[]),
    }
}

/// The handler for the job of a listener. `None` if the file computes its type or its attempts.
fn worker(job: JobTask, events: &[EventName]) -> Option<Handler> {
    let Text::Literal(job_type) = job.job_type else { return None };
    let retries = match job.attempts_max {
        Some(Text::Literal(attempts)) => Some(attempts.parse::<u32>().ok()? - 1),
        Some(Text::Expression(_)) => return None,
        None => None,
    };
    let options = HandlerOptions { retries, headers: job.headers, ..HandlerOptions::default() };
    Some(Handler { receiver: Receiver::Worker(job_type), events: events.to_vec(), options })
}

fn not_executed(context: &mut Context<'_>, spot: Spot<'_>, listener: Node<'_, '_>, event: &str) {
    let name = listener.tag_name().name();
    let message = format!("The {name} for {} does not run.", shown(event));
    let hint = "Name an event that its element has, and a class, expression, script or job type. Only listeners of start, end and create may compute their job type. Or use a quorate:handler.";
    context.report(rules::LISTENER_NOT_EXECUTED, spot, message, hint);
}
