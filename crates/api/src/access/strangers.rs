//! Limits the requests that need no credentials. Each address has its share, so one can't shut the others out.

use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::LazyLock;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes, HttpBody};
use futures::StreamExt;
use hyper::body::{Frame, SizeHint};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Most such requests of one address at a time.
const REQUESTS_MAX: usize = 64;
/// Most bytes of a request for health or reflection.
const BODY_BYTES_MAX: usize = 16 * 1024;
/// Addresses are spread over so many shares.
const SHARES: usize = 1_024;

/// A seat for one request, if its address has one left.
pub(super) fn seat(address: IpAddr) -> Option<SemaphorePermit<'static>> {
    static SEATS: [Semaphore; SHARES] = [const { Semaphore::const_new(REQUESTS_MAX) }; SHARES];
    static SPREAD: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    SEATS[SPREAD.hash_one(address) as usize % SHARES].try_acquire().ok()
}

/// The same body, but it fails if it is large.
pub(super) fn small(body: Body) -> Body {
    let mut left = BODY_BYTES_MAX;
    Body::from_stream(body.into_data_stream().map(move |bytes| {
        let bytes = bytes?;
        left = left.checked_sub(bytes.len()).ok_or("so large a body needs credentials")?;
        Ok::<_, axum::BoxError>(bytes)
    }))
}

/// An answer that keeps its seat until it is sent.
pub(super) struct Seated<S> {
    body: Body,
    _seat: S,
}

impl<S: Send + Unpin + 'static> Seated<S> {
    pub(super) fn around(body: Body, _seat: S) -> Body {
        // A refusal of gRPC must end with its headers.
        if body.is_end_stream() { body } else { Body::new(Self { body, _seat }) }
    }
}

impl<S: Unpin> HttpBody for Seated<S> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
