//! A body that does not come in time is an error.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::BoxError;
use axum::body::{Body, Bytes, HttpBody};
use axum::extract::Request;
use hyper::body::{Frame, Incoming, SizeHint};
use tokio::time::Sleep;

struct TimedBody {
    body: Incoming,
    timeout: Duration,
    /// It is set when the body first makes somebody wait. Most never do.
    end: Option<Pin<Box<Sleep>>>,
}

/// The request with a time limit for its body. The stream of jobs has a limit of its own.
pub(super) fn of(request: Request<Incoming>, timeout: Option<Duration>) -> Request {
    match timeout.filter(|_| request.uri().path() != proto::STREAM_JOBS) {
        Some(timeout) => request.map(|body| Body::new(TimedBody { body, timeout, end: None })),
        None => request.map(Body::new),
    }
}

impl HttpBody for TimedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let Self { body, timeout, end } = self.get_mut();
        if let Poll::Ready(frame) = Pin::new(body).poll_frame(context) {
            return Poll::Ready(frame.map(|it| Ok(it?)));
        }
        let end = end.get_or_insert_with(|| Box::pin(tokio::time::sleep(*timeout)));
        end.as_mut()
            .poll(context)
            .map(|()| Some(Err(format!("it did not come within {timeout:?}").into())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
