//! Changes bodies. A request is read only when the API reads it, so its turn and its limits hold.

use axum::body::{Body, Bytes};
use axum::http::header::CONTENT_LENGTH;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use http_body_util::{BodyExt, Full};

/// Most bytes of a request that is changed. The API refuses commands of half this size.
pub(super) const REQUEST_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The body as `change` makes it. One that is too large or breaks off goes on as it is.
pub(super) fn of_request(body: Body, change: impl FnOnce(Bytes) -> Bytes + Send + 'static) -> Body {
    let read = async move {
        let (mut rest, mut parts, mut bytes) = (body.into_data_stream(), Vec::new(), 0);
        while let Some(part) = rest.next().await {
            bytes += part.as_ref().map_or(0, Bytes::len);
            match part {
                Ok(part) if bytes <= REQUEST_BYTES_MAX => parts.push(part),
                last => {
                    let read = parts.into_iter().map(Ok).chain([last]);
                    return stream::iter(read).chain(rest).right_stream();
                }
            }
        }
        let whole = if parts.len() == 1 { parts.remove(0) } else { parts.concat().into() };
        stream::iter([Ok(change(whole))]).left_stream()
    };
    Body::from_stream(stream::once(read).flatten())
}

/// The response with the body that `change` makes, if it makes one.
pub(super) async fn of_response(
    response: Response,
    change: impl FnOnce(&[u8]) -> Option<Vec<u8>>,
) -> Response {
    let (mut head, body) = response.into_parts();
    let Ok(whole) = body.collect().await else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    let (trailers, bytes) = (whole.trailers().cloned(), whole.to_bytes());
    head.headers.remove(CONTENT_LENGTH);
    Response::from_parts(head, with_trailers(change(&bytes).map_or(bytes, Bytes::from), trailers))
}

/// A body of one part.
pub(super) fn with_trailers(bytes: Bytes, trailers: Option<HeaderMap>) -> Body {
    match trailers {
        Some(it) => Body::new(Full::new(bytes).with_trailers(std::future::ready(Some(Ok(it))))),
        None => bytes.into(),
    }
}
