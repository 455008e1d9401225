//! An export over HTTP: the file itself, or server-sent events that also tell the progress.

use axum::body::Body;
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH};
use axum::http::{Extensions, HeaderValue, StatusCode};
use axum::response::Response;
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::{Stream, StreamExt, TryStreamExt};
use prost::Message;
use proto::reflect::DynamicMessage;
use proto::v1::export_part::Part;
use proto::{json, v1};
use tonic::codec::BufferSettings;
use tonic::{Status, Streaming};
use tonic_prost::ProstDecoder;

use super::raw::{EVENTS, download, event_stream};
use super::{broken, problem, reply_of};
use crate::methods::Services;

pub(super) async fn answer(
    services: &Services,
    asked: &DynamicMessage,
    (path, accept): (&str, Option<HeaderValue>),
    caller: Extensions,
) -> Result<Response, Status> {
    let body = reply_of(services, proto::EXPORT_INSTANCES, &asked.encode_to_vec(), caller).await?;
    let decoder = ProstDecoder::<v1::ExportPart>::new(BufferSettings::default());
    let parts = Streaming::new_response(decoder, body, StatusCode::OK, None, None);
    let parts = parts.try_filter_map(async |it| Ok(it.part)).boxed();
    if !accept.is_some_and(|it| it.to_str().is_ok_and(|it| it.contains(EVENTS))) {
        return file(parts).await;
    }
    let path = path.to_owned();
    Ok(event_stream(parts.map(move |part| event(part, &path))))
}

/// The answer begins when the file is made. So a failure is a refusal, or leaves fewer bytes than were announced.
async fn file(
    mut parts: impl Stream<Item = Result<Part, Status>> + Send + Unpin + 'static,
) -> Result<Response, Status> {
    let head = loop {
        match parts.try_next().await? {
            Some(Part::Progress(_)) => {}
            Some(Part::Head(head)) => break head,
            Some(Part::Content(_)) | None => return Err(broken("the export has no head".into())),
        }
    };
    let content = parts.try_filter_map(async |part| match part {
        Part::Content(bytes) => Ok(Some(bytes)),
        Part::Progress(_) | Part::Head(_) => Ok(None),
    });
    let mut response = download(&head.name, &head.media_type, Body::from_stream(content));
    response.headers_mut().insert(CONTENT_LENGTH, head.size.into());
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}

fn event(part: Result<Part, Status>, path: &str) -> String {
    // As the description has it, with its kind.
    let variant = |it| json::value(&v1::ExportPart { part: Some(it) })["part"].to_string();
    let (name, data) = match part {
        Ok(it @ Part::Progress(_)) => ("progress", variant(it)),
        Ok(it @ Part::Head(_)) => ("head", variant(it)),
        Ok(Part::Content(bytes)) => ("content", BASE64_STANDARD.encode(bytes)),
        Err(status) => ("problem", problem::document(&status, path.to_owned()).to_string()),
    };
    format!("event: {name}\ndata: {data}\n\n")
}
