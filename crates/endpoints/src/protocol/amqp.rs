//! RabbitMQ. A message is persistent, and counts as sent once the broker confirms that a queue has it.

use std::sync::Arc;

use futures::future::BoxFuture;
use lapin::options::{BasicPublishOptions, ConfirmSelectOptions};
use lapin::types::{AMQPValue, FieldTable};
use lapin::uri::{AMQPScheme, AMQPUri};
use lapin::{BasicProperties, Channel, Confirmation, Connection, ConnectionProperties};
use tokio::sync::Mutex;

use super::Protocol;
use super::amqp_tls::Tls;
use crate::broker_config::has_tls;
use crate::config::Checked;
use crate::event::{CloudEvent, STRUCTURED};
use crate::gate::CallFailed;
use crate::network::host;

/// The delivery mode of a message that the broker writes to its disk.
const PERSISTENT: u8 = 2;

pub(crate) struct Amqp {
    to: Arc<Checked>,
    uri: AMQPUri,
    tls: Option<Tls>,
    /// The connection and its idle channels. Each call has a channel for itself, because a broker that
    /// returns a message does not say which confirm it belongs to.
    link: Mutex<Option<(Connection, Vec<Channel>)>>,
}

fn failed(error: lapin::Error) -> CallFailed {
    let why = format!("the broker did not take it: {error}");
    // RabbitMQ has no code of its own for an event that is too large.
    let is_too_large = matches!(error.kind(), lapin::ErrorKind::ProtocolError(_))
        && why.contains("message size")
        && why.contains("larger than");
    if is_too_large { CallFailed::for_good(why) } else { CallFailed::down(why) }
}

impl Amqp {
    pub(crate) fn new(to: Arc<Checked>) -> Result<Self, String> {
        let text = to.url.as_str().trim_end_matches('/');
        let mut uri: AMQPUri =
            text.parse().map_err(|_| "url must be like amqp://user@host:port/vhost")?;
        uri.query.connection_timeout.get_or_insert(to.config.attempt_ms());
        if let Some(password) = &to.password {
            uri.authority.userinfo.password.clone_from(&password.0);
        }
        // TLS is in the sockets that lapin gets.
        uri.scheme = AMQPScheme::AMQP;
        let tls = has_tls(&to.url).then(|| Tls::new(&to)).transpose()?;
        Ok(Self { to, uri, tls, link: Mutex::default() })
    }

    pub(crate) async fn connect(&self) -> Result<Connection, CallFailed> {
        let addresses = self.to.network.resolve(host(&self.to.url), self.uri.authority.port).await;
        let mut connected = Err(CallFailed::down("the broker has no address"));
        for address in addresses.map_err(CallFailed::down)? {
            let mut uri = self.uri.clone();
            uri.authority.host = address.ip().to_string();
            let properties = ConnectionProperties::default();
            connected = match &self.tls {
                Some(tls) => {
                    Connection::connect_uri_with_runtime(uri, properties, tls.runtime()).await
                }
                None => Connection::connect_uri(uri, properties).await,
            }
            .map_err(failed);
            if connected.is_ok() {
                break;
            }
        }
        connected
    }

    async fn channel(&self) -> Result<Channel, CallFailed> {
        let mut link = self.link.lock().await;
        if link.as_ref().is_some_and(|(it, _)| it.status().connected() && it.status().blocked()) {
            return Err(CallFailed::down(
                "the broker takes nothing: it lacks memory or disk space",
            ));
        }
        // The connection goes back only once it has answered. One that hangs ends with this call.
        let (connection, mut idle) =
            match link.take().filter(|(connection, _)| connection.status().connected()) {
                Some(open) => open,
                None => (self.connect().await?, Vec::new()),
            };
        idle.retain(|channel| channel.status().connected());
        let channel = match idle.pop() {
            Some(channel) => channel,
            None => {
                let channel = connection.create_channel().await.map_err(failed)?;
                channel.confirm_select(ConfirmSelectOptions::default()).await.map_err(failed)?;
                channel
            }
        };
        *link = Some((connection, idle));
        Ok(channel)
    }

    async fn publish(&self, event: &CloudEvent) -> Result<String, CallFailed> {
        let (body, mut headers) = (event.structured(), FieldTable::default());
        for (name, value) in event.headers(&body, self.to.secret.as_ref()) {
            headers.insert(name.into(), AMQPValue::LongString(value.into()));
        }
        let properties = BasicProperties::default()
            .with_content_type(STRUCTURED.into())
            .with_message_id(event.id.to_string().into())
            .with_delivery_mode(PERSISTENT)
            .with_headers(headers);
        let exchange = self.to.config.exchange.as_deref().unwrap_or_default();
        let key = self.to.config.routing_key.as_deref().unwrap_or(&event.kind);
        let options = BasicPublishOptions { mandatory: true, ..Default::default() };
        let channel = self.channel().await?;
        let sent = channel
            .basic_publish(exchange.into(), key.into(), options, body.as_bytes(), properties)
            .await;
        let confirmation = sent.map_err(failed)?.await.map_err(failed)?;
        if let Some((_, idle)) = &mut *self.link.lock().await {
            idle.push(channel);
        }
        match confirmation {
            Confirmation::Ack(None) => Ok(String::new()),
            Confirmation::Ack(Some(_)) => {
                Err(CallFailed::once(format!("no queue takes the routing key {key}; bind one")))
            }
            Confirmation::Nack(_) | Confirmation::NotRequested => {
                Err(CallFailed::once("the broker refused to store it"))
            }
        }
    }
}

impl Protocol for Amqp {
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>> {
        Box::pin(self.publish(event))
    }
}
