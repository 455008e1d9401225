//! `quorate.v1.EndpointService`: shows and tries the endpoints of this node. A caller chooses neither a
//! host nor a text, and no address but one in the directory.

use std::time::Instant;

use endpoints::{CallTrouble, ShownEndpoint};
use proto::v1;
use serde_json::{Value, json};

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::queries::GetPerson;

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api: Api, _: v1::ListEndpointsRequest| {
        Ok(v1::ListEndpointsReply { endpoints: all(&api)?.into_iter().map(listed).collect() })
    })
    .method(try_endpoint);
}

/// Endpoints serve all definitions, so the right for some of them is not enough.
fn all(api: &Api) -> Answered<Vec<ShownEndpoint>> {
    if let Some(call) = &api.call {
        call.need(None)?;
    }
    Ok(api.local()?.outside.connections.shown())
}

fn listed(it: ShownEndpoint) -> v1::ConfiguredEndpoint {
    v1::ConfiguredEndpoint {
        name: it.name,
        protocol: it.protocol.to_owned(),
        host: it.host,
        channel: it.channel.map(str::to_owned),
        answered: it.figures.answered,
        failed: it.figures.failed,
    }
}

async fn try_endpoint(api: Api, it: v1::TryEndpointRequest) -> Answered<v1::TryEndpointReply> {
    let name = check::id("name", it.name)?;
    let endpoint = all(&api)?.into_iter().find(|it| it.name == name).ok_or_else(|| {
        let message = format!("the configuration of this node has no [endpoints.{name}]");
        ApiError::new("ENDPOINT_NOT_FOUND", message)
    })?;
    let data = match (endpoint.channel, check::optional_id("person_id", it.person_id)?) {
        (Some(channel), Some(person)) => notice(&api, channel, person).await?,
        (None, None) => json!({"test": true}),
        (Some(_), None) => {
            let message = format!("{name} brings notices; say in person_id who gets this one");
            return Err(ApiError::invalid(message));
        }
        (None, Some(_)) => {
            let message = format!("{name} brings no notices; leave person_id out");
            return Err(ApiError::invalid(message));
        }
    };
    let since = Instant::now();
    let failed = Box::pin(api.local()?.outside.test(&name, data.to_string())).await.err();
    let (delivery, status) = match failed.as_ref().map(|it| it.trouble) {
        None => (v1::Delivery::Taken, None),
        Some(CallTrouble::Refused(status)) => (v1::Delivery::Refused, status),
        Some(CallTrouble::Unreachable) => (v1::Delivery::Unreachable, None),
        Some(CallTrouble::TimedOut) => (v1::Delivery::TimedOut, None),
        Some(CallTrouble::HeldBack) => (v1::Delivery::HeldBack, None),
    };
    Ok(v1::TryEndpointReply {
        delivery: delivery.into(),
        status: status.map(u32::from),
        took_ms: u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX),
        address: data["address"].as_str().map(str::to_owned),
        message: failed.map(|it| it.message),
    })
}

/// The data of a notice to a person.
async fn notice(api: &Api, channel: &str, id: String) -> Answered<Value> {
    let found = api.find(GetPerson { id: id.clone() }).await?;
    let contact = found.people.into_iter().next().map(|it| it.1.contact).unwrap_or_default();
    let address = contact.addresses().into_iter().find(|it| it.0 == channel).and_then(|it| it.1);
    let address = address.ok_or_else(|| {
        let message = format!("{id} has no address for {channel}; add it in the directory");
        ApiError::new("ADDRESS_NOT_FOUND", message)
    })?;
    Ok(json!({"address": address, "language": contact.language}))
}
