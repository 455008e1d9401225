//! The protocols of endpoints, one file each.

pub(crate) mod http;
mod grpc;
pub(crate) mod amqp;
mod amqp_tls;
pub(crate) mod kafka;
mod mail;
mod bot;

use std::sync::Arc;

use futures::future::BoxFuture;

use crate::config::{Checked, Kind};
use crate::event::CloudEvent;
use crate::gate::CallFailed;
use crate::notice::{self, Worded};

/// A way to reach an endpoint.
pub(crate) trait Protocol: Send + Sync {
    /// Sends an event, and returns the answer as JSON text. That of a broker is empty, and comes once the
    /// broker has stored the event. The caller limits the time.
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>>;
}

/// The protocol of an endpoint. Nothing connects before the first call.
pub(crate) fn of(to: Arc<Checked>) -> Result<Box<dyn Protocol>, String> {
    Ok(match to.kind {
        Kind::Mail => Box::new(mail::Mail::new(to)?),
        Kind::Http if to.config.notices.is_some() => Box::new(bot::Bot(http::Http::new(to)?)),
        Kind::Http => Box::new(http::Http::new(to)?),
        Kind::Grpc => Box::new(grpc::Grpc(http::Http::new(to)?)),
        Kind::Amqp => Box::new(amqp::Amqp::new(to)?),
        Kind::Kafka => Box::new(kafka::Kafka::new(to)),
    })
}

fn worded(to: &Checked, event: &CloudEvent) -> Result<Worded, CallFailed> {
    notice::worded(to.config.notices.as_ref(), event)
        .ok_or_else(|| CallFailed::for_good("the endpoint takes only notices"))
}
