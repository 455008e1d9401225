//! Talks to nodes of release 0.1.0, which send requests and answers in bincode. It serves only the
//! rolling upgrade from that release, and no other code knows the old encoding.
//!
//! `calls.json` has the shapes of those calls, traced from the types of that release. It never
//! changes. Payloads are translated by it in both directions, so no old type is kept in Rust.

mod shape;

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use actors::request::Failure;
use bytes::Bytes;
use futures::future::BoxFuture;
use reads::tagged;
use serde::Deserialize;

use self::shape::{Shape, Types};
use super::{Call, CallError, Kind, Link, Serve};

/// The protocol of that release.
pub(super) const PROTOCOL: u32 = 10;
/// The first byte of its payloads. No tagged request begins with it.
const MARK: u8 = 1;

#[derive(Deserialize)]
struct Description {
    /// By the name of their [`Kind`]. Each query has an entry of its own.
    calls: BTreeMap<String, Vec<OldCall>>,
    types: Types,
}

static DESCRIPTION: LazyLock<Description> = LazyLock::new(|| {
    serde_json::from_str(include_str!("calls.json")).expect("a test reads the description")
});

/// The shapes of a request and of its answer.
#[derive(Deserialize)]
struct OldCall {
    request: Shape,
    answer: Shape,
}

/// True for the calls that are tagged now. Those of Raft have not changed.
fn differs(kind: Kind) -> bool {
    matches!(kind, Kind::Ask | Kind::Read | Kind::Lead | Kind::Members | Kind::Backup)
}

fn calls(kind: Kind) -> &'static [OldCall] {
    &DESCRIPTION.calls[&format!("{kind:?}")]
}

/// Turns a request into one that an old node understands.
///
/// # Errors
/// The refusal for its caller, if the old release has no such request or lacks one of its fields.
fn request_to_old(kind: Kind, new: &[u8]) -> Result<(&'static OldCall, Bytes), Failure> {
    let tree = tagged::tree(new).map_err(|why| tagged::not_known(&why))?;
    let mut fitting = calls(kind).iter().filter(|it| it.request.is_named_as(&tree));
    let call = fitting.next().ok_or_else(|| tagged::not_known("a new query"))?;
    let old = to_old(&call.request, &tree).map_err(|why| tagged::not_known(&why))?;
    let understood = to_new(&call.request, &old).map_err(|why| tagged::not_known(&why))?;
    tagged::check_understood(new, &understood)?;
    Ok((call, old))
}

fn request_to_new(kind: Kind, old: &[u8]) -> Option<(&'static OldCall, Bytes)> {
    calls(kind).iter().find_map(|call| Some((call, to_new(&call.request, old).ok()?)))
}

impl OldCall {
    /// Translates the answer of an old node.
    fn answer_to_new(&self, old: &[u8]) -> Result<Bytes, String> {
        to_new(&self.answer, old)
    }

    /// Translates an answer for an old node. Fields that it does not know are left out.
    fn answer_to_old(&self, new: &[u8]) -> Bytes {
        let translate = |new: &[u8]| to_old(&self.answer, &tagged::tree(new)?);
        translate(new).unwrap_or_else(|why| {
            // The request may have been carried out, so this must not look like a refusal.
            let message = format!("the answer needs a newer release ({why}); finish the upgrade");
            let failure = tagged::encode_failure(&Failure::Unavailable { message });
            translate(&failure).expect("every call of the old release can fail in this way")
        })
    }
}

/// Sends a call to an old node.
pub(super) async fn call(
    link: &Link,
    kind: Kind,
    partition: u16,
    payload: Bytes,
    timeout: Duration,
) -> Result<Bytes, CallError> {
    if !differs(kind) {
        return link.call(kind, partition, payload, timeout).await;
    }
    let (old, payload) = match request_to_old(kind, &payload) {
        Ok(translated) => translated,
        Err(refusal) => return Ok(tagged::encode_failure(&refusal).into()),
    };
    let answer = link.call(kind, partition, payload, timeout).await?;
    let damaged = |_| CallError::Lost { node: link.node(), reason: "its answer is damaged" };
    old.answer_to_new(&answer).map_err(damaged)
}

/// Serves a call, also one of an old node.
pub(super) fn serve(serve: &Serve, call: Call) -> BoxFuture<'static, Result<Bytes, String>> {
    if !differs(call.kind) || call.payload.first() != Some(&MARK) {
        return serve(call);
    }
    let translated = request_to_new(call.kind, &call.payload);
    let served = translated.map(|(old, payload)| (old, serve(Call { payload, ..call })));
    Box::pin(async move {
        let (old, served) = served.ok_or("PEER_PROTOCOL: the call is damaged")?;
        Ok(old.answer_to_old(&served.await?))
    })
}

fn to_new(shape: &Shape, old: &[u8]) -> Result<Bytes, String> {
    let mut rest = old.strip_prefix(&[MARK]).ok_or("the payload is not of release 0.1.0")?;
    let tree = DESCRIPTION.types.read(shape, &mut rest, 0)?;
    if !rest.is_empty() {
        return Err(format!("{} bytes follow the value", rest.len()));
    }
    let mut new = Vec::new();
    rmpv::encode::write_value(&mut new, &tree).expect("a Vec takes every write");
    Ok(new.into())
}

fn to_old(shape: &Shape, tree: &rmpv::Value) -> Result<Bytes, String> {
    let mut old = vec![MARK];
    DESCRIPTION.types.write(shape, tree, &mut old)?;
    Ok(old.into())
}

#[cfg(test)]
mod tests;
