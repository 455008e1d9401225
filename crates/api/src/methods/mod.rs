//! The functions that answer the methods of the API, over gRPC. There is one file per service. A
//! method that is a second name of another one has no function of its own.

mod credentials;
mod setup;
mod app;
mod personal;
mod activity;
mod approval;
mod backup;
mod bulk;
mod changes;
mod clock;
mod cluster;
mod tenant;
mod decision;
mod definition;
mod directory;
mod dispatch;
mod endpoint;
mod export;
mod feed;
mod file;
mod govern;
mod incident;
mod instance;
mod job;
mod job_stream;
mod lists;
mod message;
mod options;
mod order;
mod preference;
mod preview;
mod process_draft;
mod proof;
mod publication;
mod record;
mod report;
mod route;
mod rule;
mod search;
mod task;
mod transfer;
mod trial;
mod unary;

pub use bulk::Part as HandoverPart;
pub(crate) use directory::{aside, change as change_directory, stored as stored_directory};
pub use file::object_name;
pub(super) use message::publish_message;
pub(crate) use task::complete_with;

use std::collections::{BTreeMap, HashMap};
use std::marker::PhantomData;
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use actors::SpanCause;
use actors::request::Ask;

use axum::extract::Request;
use axum::http::Method;
use axum::response::Response;
use engine::{Command, Key, LocalId, Operator, TaskRef, View};
use futures::FutureExt;
use futures::future::BoxFuture;
use prost::Message;
use proto::{ApiRequest, http, v1};
use tokio::sync::watch;
use tonic::codec::{BufferSettings, Codec, CompressionEncoding};
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::{Code, Status};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tonic_prost::{ProstDecoder, ProstEncoder};

use crate::error::{Answered, ApiError, INTERNAL};
use crate::overload::{self, Treatment};
use crate::rest::file_bytes_max;
use crate::{Api, CountFn, check, cursor, with_ack_token};
use ::cluster::spans::Span;
use reads::request::Page;

/// Largest message that is decoded, in bytes. It is more than any request may have, so that a
/// request that is a little too large gets a refusal with a code.
const FRAME_BYTES_MAX: usize = 16 * 1024 * 1024;

/// First size of the buffer for a message, which grows if needed, and the size at which it is sent.
const BUFFER_BYTES: (usize, usize) = (512, 32 * 1024);

/// Answers the calls of one method.
type Handler = Arc<dyn Fn(Request) -> BoxFuture<'static, Response> + Send + Sync>;

/// The functions of the methods, by path.
struct Methods {
    api: Api,
    handlers: BTreeMap<String, Handler>,
}

impl Methods {
    /// Adds a method that is a command. The function only has to turn the request into an `Ask`.
    fn command<R>(&mut self, ask: fn(R) -> Answered<Ask>) -> &mut Self
    where
        R: ApiRequest<Reply = v1::CommandReply>,
    {
        self.method(move |api, request: R| async move {
            let known = request.known_version();
            let view = view(request.asked_view())?;
            let token = request.asked_ack_token();
            api.command(with_ack_token(ask(request)?, token)?, view, known).await
        })
    }

    /// Adds any other method.
    fn method<R, F, A>(&mut self, answer: F) -> &mut Self
    where
        R: ApiRequest,
        F: Fn(Api, R) -> A + Clone + Send + Sync + 'static,
        A: Future<Output = Answered<R::Reply>> + Send + 'static,
    {
        self.add(R::PATH, unary::decoder(answer))
    }

    fn add(&mut self, path: &str, decode: unary::Decode) -> &mut Self {
        self.handlers.insert(path.to_owned(), unary::handler(self.api.clone(), path, decode));
        self
    }
}

/// The gRPC protocol for a stream.
fn grpc<Reply, Asked>() -> Grpc<SmallCodec<Reply, Asked>>
where
    SmallCodec<Reply, Asked>: Codec,
{
    grpc_with(SmallCodec(PhantomData))
}

fn grpc_with<C: Codec>(codec: C) -> Grpc<C> {
    let grpc = Grpc::new(codec).accept_compressed(CompressionEncoding::Gzip);
    grpc.max_decoding_message_size(FRAME_BYTES_MAX)
}

/// Protocol buffers with small buffers, because most messages are small.
struct SmallCodec<Reply, Asked>(PhantomData<(Reply, Asked)>);

impl<Reply: Message + 'static, Asked: Message + Default + 'static> Codec
    for SmallCodec<Reply, Asked>
{
    type Encode = Reply;
    type Decode = Asked;
    type Encoder = ProstEncoder<Reply>;
    type Decoder = ProstDecoder<Asked>;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::new(BufferSettings::new(BUFFER_BYTES.0, BUFFER_BYTES.1))
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::new(BufferSettings::new(BUFFER_BYTES.0, BUFFER_BYTES.1))
    }
}

/// The handlers of all methods, by path.
fn handlers(api: Api) -> BTreeMap<String, Handler> {
    let mut methods = Methods { api, handlers: BTreeMap::new() };
    for add in [
        credentials::methods,
        setup::methods,
        app::methods,
        personal::methods,
        activity::methods,
        approval::methods,
        backup::methods,
        bulk::methods,
        changes::methods,
        clock::methods,
        cluster::methods,
        tenant::methods,
        decision::methods,
        definition::methods,
        directory::methods,
        dispatch::methods,
        endpoint::methods,
        export::methods,
        feed::methods,
        file::methods,
        govern::methods,
        incident::methods,
        instance::methods,
        job::methods,
        lists::methods,
        message::methods,
        job_stream::methods,
        order::methods,
        preference::methods,
        options::methods,
        preview::methods,
        process_draft::methods,
        proof::methods,
        publication::methods,
        record::methods,
        report::methods,
        route::methods,
        rule::methods,
        search::methods,
        task::methods,
        transfer::methods,
        trial::methods,
    ] {
        add(&mut methods);
    }
    methods.method(async |api: Api, _: v1::GetStatusRequest| api.status().await);
    let mut handlers = methods.handlers;
    for method in http::methods() {
        if let Some(same) = http::same_as(&method) {
            let handler =
                handlers.get(&http::path_of(&same)).expect("the other name is served").clone();
            handlers.insert(http::path_of(&method), handler);
        }
    }
    handlers
}

/// The gRPC services for health and reflection. Spawns a task that reports the readiness of
/// the node to the health service.
pub(super) fn standard_services(api: &Api) -> axum::Router {
    let (reporter, health) = tonic_health::server::health_reporter();
    tokio::spawn(follow_readiness(reporter, api.ready.clone()));
    let written = "the descriptors are written by the build of this program";
    let reflection = descriptors().build_v1().expect(written);
    // Many clients still ask for the version of reflection before the first one.
    let old_reflection = descriptors().build_v1alpha().expect(written);

    let others = Routes::new(health).add_service(reflection).add_service(old_reflection);
    others.into_axum_router()
}

/// The paths of all methods, each with its name in the metrics and its treatment under load.
static NAMES: LazyLock<BTreeMap<String, (String, Treatment)>> = LazyLock::new(|| {
    let named = |it| (http::path_of(&it), (http::name_of(it.name()), Treatment::of(&it)));
    http::methods().map(named).collect()
});

/// All methods over gRPC, by path, each with its name in the metrics.
pub(super) struct Services {
    methods: HashMap<String, (&'static str, Treatment, Handler)>,
    count: Arc<CountFn>,
}

impl Services {
    pub(super) fn of(api: Api) -> Self {
        let count = api.count.clone();
        let named = |(path, handler): (String, Handler)| {
            let (name, treatment) = &NAMES[&path];
            (path, (name.as_str(), *treatment, handler))
        };
        Self { methods: handlers(api).into_iter().map(named).collect(), count }
    }

    /// True if the request calls a method.
    pub(super) fn serve(&self, request: &Request) -> bool {
        request.method() == Method::POST && self.methods.contains_key(request.uri().path())
    }

    /// Answers a call of a method, and counts it. A stream counts when it begins.
    pub(super) fn answer(&self, request: Request) -> impl Future<Output = Response> + use<> {
        let (name, treatment, handler) = self.methods[request.uri().path()].clone();
        let (count, since) = (self.count.clone(), Instant::now());
        let span = Span::of_request(name, &request);
        let answer = overload::in_turn(treatment, request, move |it| handler(it));
        SpanCause::within(span.as_ref().and_then(Span::cause), answer).map(move |answered| {
            let response = answered.unwrap_or_else(|error| Status::from(error).into_http());
            let status =
                Status::from_header_map(response.headers()).filter(|it| it.code() != Code::Ok);
            let detail = status.as_ref().and_then(proto::detail_of);
            let code = match (&status, &detail) {
                (None, _) => "OK",
                (_, Some(detail)) => &detail.code,
                (Some(_), None) => INTERNAL,
            };
            count(name, treatment.class, code, since.elapsed());
            if let Some(mut span) = span {
                span.set("quorate.code", code.to_owned());
                if status.is_some() {
                    span.fail();
                }
            }
            response
        })
    }

    /// Lets `work` read a request of REST and call the method at `path`, once it is the turn of that request.
    pub(super) async fn in_turn<F: Future>(
        &self,
        path: &str,
        request: Request,
        work: impl FnOnce(Request) -> F,
    ) -> Answered<F::Output> {
        let ((name, treatment, _), since) = (&self.methods[path], Instant::now());
        let answered = overload::in_turn(*treatment, request, work).await;
        answered.inspect_err(|it| (self.count)(name, treatment.class, &it.0.code, since.elapsed()))
    }
}

/// The descriptors that reflection reports.
fn descriptors() -> tonic_reflection::server::Builder<'static> {
    tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(proto::DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
}

/// Names that the health service knows: the empty name for the server, and the name of each
/// service.
fn health_names() -> Vec<String> {
    let services = http::POOL.services().map(|service| service.full_name().to_owned());
    [String::new(), gateway::SERVICE.to_owned()].into_iter().chain(services).collect()
}

/// Reports the readiness of the node to the health service, until the node drops its end of
/// `ready`.
async fn follow_readiness(reporter: HealthReporter, mut ready: watch::Receiver<bool>) {
    loop {
        let status = match *ready.borrow_and_update() {
            true => ServingStatus::Serving,
            false => ServingStatus::NotServing,
        };
        for name in health_names() {
            reporter.set_service_status(name, status).await;
        }
        if ready.changed().await.is_err() {
            return;
        }
    }
}

/// Refuses a request that is larger than a command may be. Methods that take files check their own limits.
fn check_size(path: &str, bytes: usize) -> Answered<()> {
    if bytes > check::COMMAND_BYTES_MAX && file_bytes_max(path).is_none() {
        return Err(ApiError::too_large("the request", bytes, check::COMMAND_BYTES_MAX));
    }
    Ok(())
}

/// The person who acts, and the conditions of the request.
struct Acting {
    operator: Operator,
    expected_version: Option<u64>,
    dry_run: bool,
    request_id: Option<String>,
}

fn acting(act: Option<v1::Act>) -> Answered<Acting> {
    let act = act.unwrap_or_default();
    Ok(Acting {
        operator: operator(act.operator)?,
        expected_version: act.expected_version,
        dry_run: act.dry_run,
        request_id: act.request_id,
    })
}

fn operator(operator: Option<v1::Operator>) -> Answered<Operator> {
    let operator = operator.unwrap_or_default();
    Ok(Operator {
        user: check::id("operator.user", operator.user)?,
        groups: check::groups("operator.groups", operator.groups)?,
    })
}

fn command_of(instance: Key, command: Command, request_id: Option<&str>) -> Answered<Ask> {
    // Workers and bulk calls send many commands, and seldom read the standing.
    let view = match &command {
        Command::CompleteJob { .. }
        | Command::FailJob(_)
        | Command::UpdateJob(_)
        | Command::ThrowError(_)
        | Command::ThrowEscalation(_) => View::Brief,
        Command::CompleteTask(task) if task.batch => View::Brief,
        _ => View::Full,
    };
    Ok(Ask::Command {
        instance,
        command,
        request_id: check::request_id(request_id)?,
        view,
        ack_token: None,
        made: None,
    })
}

/// The view that a request names, if it names one.
fn view(number: i32) -> Answered<Option<View>> {
    Ok(match check::word("view", number)? {
        v1::View::Unspecified => None,
        v1::View::None => Some(View::None),
        v1::View::Brief => Some(View::Brief),
        v1::View::Full => Some(View::Full),
    })
}

/// The task that a request names, with its instance.
fn task_of(name: Option<v1::TaskName>) -> Answered<(Key, TaskRef)> {
    let name = name.unwrap_or_default();
    match (name.task_key, name.instance_key, name.node) {
        (Some(key), None, None) => {
            let (instance, task) = inner("task_key", key)?;
            Ok((instance, TaskRef::Task(task)))
        }
        (None, Some(instance), Some(node)) => {
            let instance = check::instance_key("instance_key", instance)?;
            Ok((instance, TaskRef::Node(check::id("node", node)?)))
        }
        _ => Err(ApiError::invalid("send task_key, or instance_key and node, one of them")),
    }
}

/// Splits the key of something inside an instance into the key of the instance and the local id.
fn inner(field: &str, number: i64) -> Answered<(Key, LocalId)> {
    let key = check::inner_key(field, number)?;
    Ok((key.instance(), key.local()))
}

/// Refuses a key that does not belong to the instance that the request also names.
fn check_of(instance_key: Option<i64>, instance: Key) -> Answered<()> {
    if instance_key.is_none_or(|key| key == instance.0.cast_signed()) {
        return Ok(());
    }
    let message = format!("the key is of instance {instance}; send one of the instance you name");
    Err(ApiError::invalid(message))
}

/// A page of a list in the order of creation.
fn page(page: Option<v1::Page>) -> Answered<Page> {
    let page = page.unwrap_or_default();
    let after = cursor::keys(page.cursor.as_deref())?;
    Ok(Page { items_max: check::page_size(page.page_size)?, after })
}

fn version(version: Option<u32>) -> Answered<Option<u32>> {
    match version {
        Some(0) => Err(ApiError::invalid("version is 0; versions count from 1")),
        version => Ok(version),
    }
}

#[cfg(test)]
mod tests;
