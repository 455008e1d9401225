//! The facts of a family as an export of our own carries them, and how they get other keys and versions.
//!
//! These bytes are in people's files, so their layout is frozen like that of the facts.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::import::MemberFacts;
use super::{Digest, RECORD_BYTES_MAX};
use crate::command::DefinitionRef;
use crate::event::{CallEvent, DispatchEvent, Event, InstanceEvent, Parcel};
use crate::key::Key;

/// Bytes of the checksum at the end.
const CHECKSUM_BYTES: usize = 8;
/// Most bytes that the facts may claim. A number takes at least one byte and claims at most 16.
const CLAIMED_BYTES_MAX: usize = 16 * RECORD_BYTES_MAX;

/// A family as it was stored.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StoredFamily {
    /// Number of partitions of its cluster.
    pub partitions: u16,
    /// The highest sequence number that its partition had given out.
    pub last_sequence: u64,
    /// Digest of the other members of its line. None if they mean nothing.
    pub readable: Option<Digest>,
    /// The digests of the files that its facts point into.
    pub files: Vec<(DefinitionRef, Digest)>,
    /// Digest of the start of the root, if its business key leads to it.
    pub start_digest: Option<Digest>,
    /// Digest of the line by which it was imported there, if it was.
    pub import_digest: Option<Digest>,
    /// The instances, the root first.
    pub members: Vec<MemberFacts>,
}

impl StoredFamily {
    /// The level of this program, the facts, and a checksum.
    ///
    /// # Panics
    /// If a type can't be encoded at all, which its first test shows.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let encoded =
            bincode::serde::encode_to_vec((crate::LEVEL, self), bincode::config::standard());
        let mut bytes = encoded.expect("plain data has an encoding");
        let checksum = Sha256::digest(&bytes);
        bytes.extend(&checksum[..CHECKSUM_BYTES]);
        bytes
    }

    /// Reads what [`Self::encode`] made.
    ///
    /// # Errors
    /// What is wrong with the bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let whole = bytes.split_last_chunk::<CHECKSUM_BYTES>();
        let whole = whole.filter(|(body, sum)| Sha256::digest(body).starts_with(*sum));
        let (body, _) = whole.ok_or("it is damaged")?;
        let layout = bincode::config::standard().with_limit::<CLAIMED_BYTES_MAX>();
        let unreadable = |error| format!("it can't be read: {error}");
        let (level, used): (u32, _) =
            bincode::serde::decode_from_slice(body, layout).map_err(unreadable)?;
        if level > crate::LEVEL {
            return Err(format!("it is of a later release, with level {level}"));
        }
        let (family, _): (Self, _) =
            bincode::serde::decode_from_slice(&body[used..], layout).map_err(unreadable)?;
        let keys = BTreeSet::from_iter(family.members.iter().map(|it| it.key));
        if keys.is_empty() || keys.len() < family.members.len() {
            return Err("it has no instance, or one twice".to_owned());
        }
        Ok(family)
    }
}

impl MemberFacts {
    /// Its definition and business key at its start.
    #[must_use]
    pub fn start(&self) -> Option<&crate::InstanceStarted> {
        self.steps.iter().flat_map(|it| &it.1).find_map(|event| match event {
            Event::Instance(InstanceEvent::Started(it)) => Some(it),
            _ => None,
        })
    }

    /// Calls `each` for its own key, and for the key of every instance that its facts name.
    pub fn visit_keys(&mut self, mut each: impl FnMut(&mut Key)) {
        each(&mut self.key);
        for event in self.steps.iter_mut().flat_map(|it| &mut it.1) {
            if let Event::Instance(InstanceEvent::Started(it)) = event {
                each(&mut it.key);
                it.parent.iter_mut().for_each(|parent| each(&mut parent.instance));
            } else if let Some(key) = key_in(event) {
                each(key);
            }
        }
    }

    /// Gives it, and the instances that it names, other keys.
    pub fn renumber(&mut self, new: impl Fn(Key) -> Option<Key>) {
        self.visit_keys(|key| *key = new(*key).unwrap_or(*key));
        for event in self.steps.iter_mut().flat_map(|it| &mut it.1) {
            if let Event::Dispatch(DispatchEvent::Opened(it)) = event
                && let Ok(mut request) = serde_json::from_str(&it.request)
            {
                renumber_request(&mut request, &new);
                it.request = request.to_string();
            }
        }
    }

    /// Calls `each` for every version of a process that its facts name, with the key of that process.
    pub fn visit_versions(&mut self, mut each: impl FnMut(&str, &mut u32)) {
        let own = self.start().map(|it| it.definition.key.clone()).unwrap_or_default();
        for event in self.steps.iter_mut().flat_map(|it| &mut it.1) {
            let (key, version) = match event {
                Event::Instance(InstanceEvent::Started(it)) => parts(&mut it.definition),
                Event::Instance(InstanceEvent::Proposed(it)) => parts(&mut it.definition),
                Event::Instance(InstanceEvent::Migrated(it)) => (&*own, &mut it.version),
                Event::Call(CallEvent::Opened(it)) => parts(&mut it.definition),
                Event::Call(CallEvent::ParcelQueued(it)) => match &mut it.content {
                    Parcel::StartChild { definition, version, .. } => (&**definition, version),
                    _ => continue,
                },
                _ => continue,
            };
            each(key, version);
        }
    }
}

fn parts(of: &mut DefinitionRef) -> (&str, &mut u32) {
    (&of.key, &mut of.version)
}

fn key_in(event: &mut Event) -> Option<&mut Key> {
    match event {
        Event::Instance(InstanceEvent::RootCaller(it)) => Some(&mut it.root),
        Event::Call(CallEvent::ChildStarted(it)) => Some(&mut it.child),
        Event::Call(CallEvent::ParcelQueued(it)) => match &mut it.content {
            Parcel::CancelChild { child }
            | Parcel::UndoChild { child, .. }
            | Parcel::RedoChild { child }
            | Parcel::ReturnIntoChild { child, .. }
            | Parcel::ToChild { child, .. } => Some(child),
            Parcel::ToParent { parent, .. } => Some(parent),
            Parcel::StartChild { .. }
            | Parcel::Message { .. }
            | Parcel::Subscribe { .. }
            | Parcel::Unsubscribe { .. }
            | Parcel::Signal { .. } => None,
        },
        _ => None,
    }
}

/// A handler calls back with the keys in a request. Old ones could lead to another instance here.
fn renumber_request(request: &mut serde_json::Value, new: &impl Fn(Key) -> Option<Key>) {
    for (name, value) in request.as_object_mut().into_iter().flatten() {
        let is_key = name.ends_with("_id") && !["business_id", "node_id"].contains(&name.as_str());
        if let Some(old) = value.as_str().filter(|_| is_key).and_then(|it| it.parse::<Key>().ok())
            && let Some(instance) = new(old.instance())
        {
            *value = instance.with_local(old.local()).to_string().into();
        }
    }
}
