//! Makes the record of a family, by the engine's replay or from stored facts. It writes nothing, so a dry
//! run and an import decide alike.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};

use engine::transfer::{ImportNote, ImportTerms, InstanceLine, replay};
use engine::{
    DefinitionRef, Digest, FamilyRecord, Instance, Key, Library, MemberFacts, OldName, Standing,
    StoredFamily, Warning,
};

use super::{ArrivedInstance, ArrivingFamily, FamilyContent, Surroundings};
use crate::request::Failure;
use crate::request::import::told;
use crate::size::Size;
use crate::{failure, retry, words};

/// A family whose line was read.
pub(super) enum Parsed {
    Readable(Box<InstanceLine>),
    /// With all keys that its facts name, in ascending order.
    Stored(Box<StoredFamily>, Vec<Key>),
}

/// A family that can be written.
pub(super) struct Decided {
    pub(super) record: FamilyRecord,
    /// Its instances, the root first.
    pub(super) instances: Vec<Instance>,
    /// What the caller hears of them.
    pub(super) members: Vec<ArrivedInstance>,
    pub(super) notices: Vec<Warning>,
}

/// The instances of a family with their old ids and their facts.
#[derive(Default)]
struct Made {
    members: Vec<(String, Instance, MemberFacts)>,
    start_digest: Option<Digest>,
    /// Digest of the line that the marks of its instances stem from.
    import_digest: Digest,
    notices: Vec<Warning>,
}

impl Parsed {
    pub(super) fn of(family: &ArrivingFamily) -> Result<Self, Warning> {
        match &family.content {
            FamilyContent::Readable(json) => serde_json::from_str(json)
                .map(Self::Readable)
                .map_err(|error| told("LINE_INVALID", error.to_string())),
            FamilyContent::Stored(bytes) => {
                let mut stored = StoredFamily::decode(bytes).map_err(|why| not_usable(&why))?;
                let mut keys = BTreeSet::new();
                for member in &mut stored.members {
                    member.visit_keys(|key| keys.extend([*key]));
                }
                Ok(Self::Stored(Box::new(stored), keys.into_iter().collect()))
            }
        }
    }

    /// The keys that it had in Quorate.
    pub(super) fn old_keys(&self) -> &[Key] {
        match self {
            Self::Readable(_) => &[],
            Self::Stored(_, keys) => keys,
        }
    }

    /// How many keys it needs.
    pub(super) fn key_count(&self) -> usize {
        match self {
            Self::Readable(line) => line.members().len(),
            Self::Stored(_, keys) => keys.len(),
        }
    }
}

/// The notice for a family of our own that can't keep its keys.
#[must_use]
pub fn key_changed() -> Warning {
    let message = "its key is not free here. Its tasks and jobs get new keys too; a job that a \
                   worker has had keeps its idempotency key";
    told("KEY_CHANGED", message.to_owned())
}

fn not_usable(why: &str) -> Warning {
    let hint = "export it again, or remove `stored`, so that the other members are replayed";
    told("STORED_INVALID", format!("`stored` can't be used: {why}; {hint}"))
}

/// Decides what a family becomes with these keys. Facts that make `apply` panic must never reach the log.
pub(super) fn decide(
    around: &Surroundings<'_>,
    family: &ArrivingFamily,
    parsed: Parsed,
    keys: &[Key],
) -> Result<Decided, Warning> {
    let is_stored = matches!(parsed, Parsed::Stored(..));
    let decided = catch_unwind(AssertUnwindSafe(|| {
        let made = match parsed {
            Parsed::Readable(line) => replayed(around, &line, family.digest, keys)?,
            Parsed::Stored(stored, old) => restored(around, *stored, &old, keys)?,
        };
        recorded(around, family, made, keys)
    }));
    decided.unwrap_or_else(|_| match is_stored {
        true => Err(not_usable("its facts do not fit together")),
        false => Err(told("INTERNAL", "its replay met a fault of ours; report this".to_owned())),
    })
}

fn replayed(
    around: &Surroundings<'_>,
    line: &InstanceLine,
    import_digest: Digest,
    keys: &[Key],
) -> Result<Made, Warning> {
    let mut ids = BTreeSet::new();
    for member in line.members() {
        around.version(&member.definition.key, member.definition.version)?;
        if !ids.insert(&member.id) {
            return Err(told("LINE_INVALID", format!("two instances have the id {}", member.id)));
        }
    }
    let warning = |note: ImportNote| {
        let message = match note.instance == line.id {
            true => note.reason,
            false => format!("in the called instance {}: {}", note.instance, note.reason),
        };
        Warning { code: note.code.to_owned(), message, node: note.node }
    };
    let terms = ImportTerms {
        library: around,
        limits: around.limits,
        now: around.now,
        source: &around.asked.source,
        by: &around.asked.by,
        version: &|key, version| around.version(key, version).ok(),
    };
    let family = replay(line, keys, &terms).map_err(warning)?;
    let members = family.members.into_iter().map(|it| {
        let facts = MemberFacts { key: it.instance.key(), steps: it.steps };
        (it.id, it.instance, facts)
    });
    Ok(Made {
        members: members.collect(),
        start_digest: Some(Digest::nil()),
        import_digest,
        notices: family.notices.into_iter().map(warning).collect(),
    })
}

fn restored(
    around: &Surroundings<'_>,
    stored: StoredFamily,
    old: &[Key],
    keys: &[Key],
) -> Result<Made, Warning> {
    for (DefinitionRef { key, version }, digest) in &stored.files {
        let here = around.digest(key, around.version(key, *version)?);
        if !here.is_some_and(|here| words::is_same_file(here, *digest)) {
            return Err(not_usable(&format!("{key} version {version} was another file")));
        }
    }
    let new: BTreeMap<Key, Key> = old.iter().copied().zip(keys.iter().copied()).collect();
    let (start_digest, import_digest) = (stored.start_digest, stored.import_digest);
    let mut made =
        Made { start_digest, import_digest: import_digest.unwrap_or_default(), ..Made::default() };
    for mut facts in stored.members {
        let (id, mut missing) = (facts.key.to_string(), None);
        facts.visit_versions(|key, version| match around.version(key, *version) {
            Ok(here) => *version = here,
            Err(refusal) => missing = Some(refusal),
        });
        missing.map_or(Ok(()), Err)?;
        if old != keys || old_tenant(around) != around.tenant() {
            keep_job_keys(around, &mut facts)?;
        }
        if old != keys {
            facts.renumber(|key| new.get(&key).copied());
        }
        made.members.push((id, folded(&facts)?, facts));
    }
    if old != keys {
        made.notices.push(key_changed());
    }
    Ok(made)
}

fn folded(facts: &MemberFacts) -> Result<Instance, Warning> {
    let mut instance = Instance::unborn(facts.key);
    facts.steps.iter().flat_map(|it| &it.1).for_each(|event| instance.apply(event));
    if !instance.has_started() || instance.key() != facts.key {
        return Err(not_usable("it has no start"));
    }
    Ok(instance)
}

/// The tenant that has exported. An export names it in its source; under another name, it is the one here.
fn old_tenant<'a>(around: &'a Surroundings<'_>) -> Option<&'a str> {
    match around.asked.source.strip_prefix("quorate:") {
        Some(cluster) => cluster.split_once('/').map(|it| it.1),
        None => around.tenant(),
    }
}

/// The idempotency key of a job is made of its instance's key and tenant. With another one, a payment
/// that is under way would be made twice, and a refund would name a payment that nobody knows.
fn keep_job_keys(around: &Surroundings<'_>, facts: &mut MemberFacts) -> Result<(), Warning> {
    let instance = folded(facts)?;
    let model = around.model(instance.definition());
    let model = model.ok_or_else(|| not_usable("its definition can't be read"))?;
    if let Some((_, events)) = facts.steps.last_mut() {
        events.extend(instance.job_keys_kept(old_tenant(around), model.definition()));
    }
    Ok(())
}

fn recorded(
    around: &Surroundings<'_>,
    family: &ArrivingFamily,
    made: Made,
    keys: &[Key],
) -> Result<Decided, Warning> {
    let Made { members: all, start_digest, import_digest, notices } = made;
    let last_sequence = keys.iter().map(|it| it.sequence()).max().unwrap_or(0);
    let mut record =
        FamilyRecord { members: Vec::new(), names: Vec::new(), start_digest, last_sequence };
    let (mut instances, mut members) = (Vec::new(), Vec::new());
    let too_large = |why: Failure| told(failure::TOO_LARGE, retry::text_of(&why));
    for (id, instance, facts) in all {
        Size::of(&instance).check().map_err(too_large)?;
        let (key, source) = (instance.key(), around.asked.source.clone());
        let model = around.model(instance.definition());
        let model = model.ok_or_else(|| not_usable("its definition can't be read"))?;
        let current = Standing::of(&model, &instance).current;
        // An instance that moves for the second time is still found by its first id.
        if let Some(first) = instance.imported().filter(|it| it.source != source) {
            let (source, id) = (first.source.clone(), first.id.clone());
            record.names.push(OldName { source, id, instance: key, digest: import_digest });
        }
        record.names.push(OldName { source, id: id.clone(), instance: key, digest: family.digest });
        record.members.push(facts);
        let outcome = instance.outcome().map(|it| it.class);
        members.push(ArrivedInstance { id, key, outcome, current });
        instances.push(instance);
    }
    Ok(Decided { record, instances, members, notices })
}
