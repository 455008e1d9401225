//! `quorate.v1.FeedService`: the changes in a partition.

use std::sync::Arc;

use axum::body::Body;
use engine::Partition;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use prost::Message;
use proto::v1;
use tonic::{Response, Status};
use tower::service_fn;

use super::{Answered, Handler, Methods, grpc, unary};
use crate::access::{Pass, Rule, guarded};
use crate::error::ApiError;
use crate::{Api, check};
use reads::queries::ReadFeed;

/// A subscriber gets an empty page after this time without changes, in milliseconds.
const HEARTBEAT_MS: u64 = 15_000;
/// Longest wait for new entries of a feed, in milliseconds.
const FEED_WAIT_MS_MAX: u64 = 60_000;
/// Most steps of one page of a feed.
const FEED_STEPS_MAX: u64 = 1_000;
/// Steps of a page if the caller does not set a number.
const FEED_STEPS: u64 = 100;

type Pages = BoxStream<'static, Result<v1::FeedPage, Status>>;

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();

    let subscribe: Handler = Arc::new(move |request| {
        let api = api.clone();
        let subscribed = service_fn(move |request: tonic::Request<v1::SubscribeRequest>| {
            let pages =
                subscribe(api.clone(), request.extensions().get().cloned(), request.into_inner());
            async move { Ok::<_, Status>(Response::new(pages.await?)) }
        });
        Box::pin(async move { grpc().server_streaming(subscribed, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::SUBSCRIBE.to_owned(), subscribe);
    to.method(page);
}

async fn subscribe(api: Api, pass: Option<Pass>, request: v1::SubscribeRequest) -> Answered<Pages> {
    let v1::SubscribeRequest { partition, after, definition_key } = request;
    let request = v1::ReadFeedRequest {
        partition: Some(partition),
        after,
        definition_key,
        ..v1::ReadFeedRequest::default()
    };
    // The first page is read here, so that a wrong request is refused instead of getting a stream.
    // Each page is a call of its own, so the stream ends with its credentials.
    let read = move |request| {
        let asked = unary::asked(request, page);
        let answer = guarded(api.clone(), pass.clone(), Rule::of(proto::SUBSCRIBE), asked);
        Box::pin(async move {
            v1::FeedPage::decode(&*answer.await?).map_err(|it| ApiError::internal(it.to_string()))
        })
    };
    let first = read(request.clone()).await?;
    let after = first.next_after;
    let rest = v1::ReadFeedRequest { after, wait_ms: HEARTBEAT_MS, ..request };
    let rest = stream::unfold((read, Some(rest)), |(read, request)| async move {
        let request = request?;
        match read(request.clone()).await {
            Ok(page) => {
                let next = v1::ReadFeedRequest { after: page.next_after, ..request };
                Some((Ok(page), (read, Some(next))))
            }
            // The stream ends here. The subscriber subscribes again, perhaps at another node.
            Err(error) => Some((Err(Status::from(error)), (read, None))),
        }
    });
    Ok(stream::once(async move { Ok(first) }).chain(rest).boxed())
}

async fn page(api: Api, request: v1::ReadFeedRequest) -> Answered<v1::FeedPage> {
    let partition = request.partition.ok_or_else(|| ApiError::invalid("partition is missing"))?;
    let (position, found) = api.read(feed(&request, partition)?, request.freshness).await?;
    Ok(v1::FeedPage { position, ..found })
}

fn feed(request: &v1::ReadFeedRequest, partition: u32) -> Answered<ReadFeed> {
    let partition = u16::try_from(partition).ok().filter(|number| *number < Partition::COUNT_MAX);
    let partition = partition.map(Partition).ok_or_else(|| {
        ApiError::invalid("partition is not one of this cluster; see the status of the cluster")
    })?;
    let steps_max = check::number("limit", request.limit, FEED_STEPS, FEED_STEPS_MAX)?;
    Ok(ReadFeed {
        partition,
        after: request.after,
        steps_max: u32::try_from(steps_max).expect("the number is at most FEED_STEPS_MAX"),
        definition: check::optional_id("definition_key", request.definition_key.clone())?,
        wait_ms: check::number("wait_ms", request.wait_ms, 0, FEED_WAIT_MS_MAX)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_out_of_bounds_is_refused() {
        let request = v1::ReadFeedRequest::default;
        assert!(feed(&request(), 0).is_ok());
        assert!(feed(&request(), 256).is_err());
        let long = v1::ReadFeedRequest { limit: FEED_STEPS_MAX + 1, ..request() };
        assert!(feed(&long, 0).is_err());
        let late = v1::ReadFeedRequest { wait_ms: FEED_WAIT_MS_MAX + 1, ..request() };
        assert!(feed(&late, 0).is_err());
    }
}
