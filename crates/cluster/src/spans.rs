//! Spans for OpenTelemetry: a request, its way to the leader, its commits, and the calls that follow.
//!
//! A span has names, numbers and codes, but never a text of a caller or a handler. Like the log,
//! the spans of a process go to one place, and nobody waits for them: what does not fit is dropped.
//!
//! They are made by hand in four places, since spans made from the log could leak variables. They are in no fact,
//! so a new leader loses them.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use actors::SpanCause;
use axum::extract::Request;
use opentelemetry::trace::{SpanContext, SpanKind, Status, TraceState};
use opentelemetry::{InstrumentationScope, KeyValue, SpanId, TraceFlags, TraceId, Value};
use opentelemetry_otlp::{SpanExporter, WithExportConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::{IdGenerator, RandomIdGenerator, SpanData, SpanExporter as _};
use tokio::sync::mpsc;

use crate::config::Config;
use crate::exit_error::Coded;

/// Most spans that wait for the collector.
const WAITING_SPANS_MAX: usize = 8_192;
/// Most spans in one message to the collector.
const MESSAGE_SPANS_MAX: usize = 512;
/// Pause after a message that was not full, so that the next one has more.
const PAUSE: Duration = Duration::from_millis(200);
/// Longest wait for the collector to take a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait for the last spans when the process ends.
const FINISH_TIMEOUT: Duration = Duration::from_secs(1);

/// Empty unless the configuration names a collector.
static SINK: OnceLock<Sink> = OnceLock::new();
static ENDED: AtomicU64 = AtomicU64::new(0);
static SENT: AtomicU64 = AtomicU64::new(0);
static DROPPED: AtomicU64 = AtomicU64::new(0);

struct Sink {
    waiting: mpsc::Sender<SpanData>,
    sample_one_in: u64,
}

/// Sends spans from now on, if the configuration names a collector.
///
/// # Errors
/// If the exporter refuses the address, or a variable of OpenTelemetry in the environment.
pub fn begin(config: &Config) -> Result<(), Coded> {
    let telemetry = &config.telemetry;
    if telemetry.collector.is_empty() {
        return Ok(());
    }
    let exporter = SpanExporter::builder().with_tonic().with_endpoint(&telemetry.collector);
    let mut exporter = exporter.with_timeout(SEND_TIMEOUT).build().map_err(|error| {
        Coded::config("CONFIG_TELEMETRY", format!("telemetry.collector can't be used: {error}"))
    })?;
    let node = Resource::builder_empty().with_service_name("quorate").with_attributes([
        KeyValue::new("service.namespace", config.cluster.id.clone()),
        KeyValue::new("service.instance.id", config.node.id.to_string()),
        KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
    ]);
    exporter.set_resource(&node.build());
    let (waiting, spans) = mpsc::channel(WAITING_SPANS_MAX);
    if SINK.set(Sink { waiting, sample_one_in: telemetry.sample_one_in }).is_ok() {
        tokio::spawn(send(exporter, spans));
    }
    Ok(())
}

async fn send(exporter: SpanExporter, mut waiting: mpsc::Receiver<SpanData>) {
    let (mut spans, mut has_failed) = (Vec::new(), false);
    while waiting.recv_many(&mut spans, MESSAGE_SPANS_MAX).await > 0 {
        let count = spans.len();
        let export = Box::pin(exporter.export(std::mem::take(&mut spans)));
        let error = match tokio::time::timeout(SEND_TIMEOUT, export).await {
            Ok(sent) => sent.err().map(|error| error.to_string()),
            Err(_) => Some("the collector does not answer".to_owned()),
        };
        let total = if error.is_some() { &DROPPED } else { &SENT };
        total.fetch_add(count as u64, Ordering::Relaxed);
        match (&error, has_failed) {
            (Some(error), false) => {
                tracing::warn!(event = "collector_failed", error, "spans are dropped");
            }
            (None, true) => tracing::info!(event = "collector_is_back"),
            _ => {}
        }
        has_failed = error.is_some();
        if count < MESSAGE_SPANS_MAX {
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Waits a moment for the spans that are not sent yet.
pub async fn finish() {
    let (ended, until) =
        (ENDED.load(Ordering::Relaxed), tokio::time::Instant::now() + FINISH_TIMEOUT);
    while sent() + dropped() < ended && tokio::time::Instant::now() < until {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Spans that the collector has taken.
pub fn sent() -> u64 {
    SENT.load(Ordering::Relaxed)
}

/// Spans that were lost, because the collector was away or too slow.
pub fn dropped() -> u64 {
    DROPPED.load(Ordering::Relaxed)
}

/// The header `traceparent` of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Parent {
    cause: SpanCause,
    is_sampled: bool,
}

impl Parent {
    /// None if the text is not valid. W3C Trace Context says that it is ignored then.
    fn read(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let mut next = |digits: usize| {
            let is_hex = |it: &&str| it.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'));
            let part = parts.next().filter(|it| it.len() == digits).filter(is_hex)?;
            u128::from_str_radix(part, 16).ok()
        };
        let (version, trace_id, span_id, flags) = (next(2)?, next(32)?, next(16)?, next(2)?);
        // Later versions may have more parts.
        let is_whole = version != 0xff && (version > 0 || parts.next().is_none());
        let cause =
            SpanCause { trace_id: trace_id.to_be_bytes(), span_id: (span_id as u64).to_be_bytes() };
        (is_whole && trace_id != 0 && span_id != 0)
            .then_some(Self { cause, is_sampled: flags & 1 == 1 })
    }
}

/// Moves `traceparent` into the extensions of a request. REST and the gateway hand these on to the
/// operations that they call.
pub fn note_parent(request: &mut Request) {
    if SINK.get().is_some()
        && let Some(header) = request.headers().get("traceparent")
        && let Some(parent) = header.to_str().ok().and_then(Parent::read)
    {
        request.extensions_mut().insert(parent);
    }
}

/// The header `traceparent` for a call that has this cause.
pub(crate) fn traceparent(cause: SpanCause) -> String {
    format!("00-{}-{}-01", TraceId::from_bytes(cause.trace_id), SpanId::from_bytes(cause.span_id))
}

/// A span that is recorded. It ends when it is dropped.
pub struct Span(Option<Box<SpanData>>);

impl Span {
    /// The span of an operation, if its caller records it, or has no opinion and the lot falls on it.
    pub fn of_request(operation: &'static str, request: &Request) -> Option<Self> {
        let one_in = SINK.get()?.sample_one_in;
        let parent = match request.extensions().get::<Parent>() {
            Some(parent) => parent.is_sampled.then_some(parent.cause)?,
            None => {
                let trace_id = RandomIdGenerator::default().new_trace_id().to_bytes();
                let lot = u128::from_be_bytes(trace_id).checked_rem(one_in.into())?;
                (lot == 0).then_some(SpanCause { trace_id, span_id: SpanId::INVALID.to_bytes() })?
            }
        };
        Some(Self::under(parent, operation, SpanKind::Server))
    }

    /// A span under the current cause, if there is one.
    pub fn child(name: &'static str, kind: SpanKind) -> Option<Self> {
        SINK.get()?;
        Some(Self::under(SpanCause::current()?, name, kind))
    }

    fn under(parent: SpanCause, name: &'static str, span_kind: SpanKind) -> Self {
        let (trace_id, now) = (TraceId::from_bytes(parent.trace_id), SystemTime::now());
        let (id, state) = (RandomIdGenerator::default().new_span_id(), TraceState::default());
        Self(Some(Box::new(SpanData {
            span_context: SpanContext::new(trace_id, id, TraceFlags::SAMPLED, false, state),
            parent_span_id: SpanId::from_bytes(parent.span_id),
            parent_span_is_remote: span_kind == SpanKind::Server,
            span_kind,
            name: name.into(),
            start_time: now,
            end_time: now,
            attributes: Vec::new(),
            dropped_attributes_count: 0,
            events: Default::default(),
            links: Default::default(),
            status: Status::Unset,
            instrumentation_scope: InstrumentationScope::builder("quorate").build(),
        })))
    }

    /// The cause of all that happens inside this span.
    pub fn cause(&self) -> Option<SpanCause> {
        let ids = &self.0.as_ref()?.span_context;
        Some(SpanCause { trace_id: ids.trace_id().to_bytes(), span_id: ids.span_id().to_bytes() })
    }

    /// Adds an attribute.
    pub fn set(&mut self, key: &'static str, value: impl Into<Value>) {
        if let Some(span) = &mut self.0 {
            span.attributes.push(KeyValue::new(key, value));
        }
    }

    /// Marks the span as failed. The text of an error may quote data, so it is left out.
    pub fn fail(&mut self) {
        if let Some(span) = &mut self.0 {
            span.status = Status::error("");
        }
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        let (Some(span), Some(sink)) = (self.0.take(), SINK.get()) else { return };
        ENDED.fetch_add(1, Ordering::Relaxed);
        if sink.waiting.try_send(SpanData { end_time: SystemTime::now(), ..*span }).is_err() {
            DROPPED.fetch_add(1, Ordering::Relaxed);
        }
    }
}
