//! Reads the rows about access and the audit, and says what a hold keeps.

use std::collections::{BTreeMap, BTreeSet};

use actors::ports::Clock;
use engine::{Directory, Finished, Key, Retention};
use prost::Message;
use proto::v1;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, Reading, no_instance, unreadable};

/// Most bytes of the people that one entry of the audit names.
const EFFECT_BYTES_MAX: usize = 32 * 1024;

queries!(
    GetAccessRevision,
    ListAccessRows,
    ReadAudit,
    GetGroups,
    GetMeantPerson,
    GetEditEffect,
    GetRemoval
);

/// A number that grows whenever credentials, roles or people change.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetAccessRevision {}

impl Query for GetAccessRevision {
    type Answer = u64;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.access_revision().map_err(unreadable)
    }
}

/// The rows about access that have a prefix, each with its name.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListAccessRows {
    pub prefix: String,
    /// The first name.
    pub from: String,
    pub rows_max: usize,
}

impl Query for ListAccessRows {
    type Answer = Vec<(String, Vec<u8>)>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.access_rows(&self.prefix, &self.from, self.rows_max).map_err(unreadable)
    }
}

/// Entries of the audit.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReadAudit {
    /// Only entries with a greater number.
    pub after: u64,
    pub entries_max: usize,
}

impl Query for ReadAudit {
    type Answer = Vec<v1::AuditEntry>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let entry = |(number, bytes): (u64, Vec<u8>)| {
            Ok(v1::AuditEntry { number, ..Message::decode(&*bytes).map_err(unreadable)? })
        };
        let rows = on.reader.audit(self.after, self.entries_max).map_err(unreadable)?;
        rows.into_iter().map(entry).collect()
    }
}

/// The groups and roles that the directory gives a person. None for one who is disabled or was removed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetGroups {
    pub user: String,
}

impl Query for GetGroups {
    type Answer = Option<Vec<String>>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        Ok(on.reader.directory().map_err(unreadable)?.groups_of(&self.user))
    }
}

/// Whom a name means, in whatever letter case it is written.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetMeantPerson {
    pub name: String,
}

/// The person whom a name means.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MeantPerson {
    /// The name as the directory spells it.
    pub id: String,
    /// See [`GetGroups`]. None also if the name fits several people.
    pub groups: Option<Vec<String>>,
}

impl Query for GetMeantPerson {
    type Answer = MeantPerson;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let directory = on.reader.directory().map_err(unreadable)?;
        Ok(match directory.id_of(&self.name).map(str::to_owned) {
            Some(id) => MeantPerson { groups: GetGroups { user: id.clone() }.find(on)?, id },
            None => MeantPerson { id: self.name.clone(), groups: None },
        })
    }
}

/// What an edit of the directory changes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EditEffect {
    /// The removed people who come back.
    pub back: BTreeSet<String>,
    /// What the audit says of it.
    pub json: String,
}

/// What an edit of the directory would change.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetEditEffect {
    /// Its people, with their groups and roles.
    pub groups: BTreeMap<String, BTreeSet<String>>,
    /// True if all others leave.
    pub replace: bool,
}

impl Query for GetEditEffect {
    type Answer = EditEffect;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let directory = on.reader.directory().map_err(unreadable)?;
        let back = self.groups.keys().filter(|it| directory.removed.contains_key(*it));
        Ok(EditEffect {
            back: back.cloned().collect(),
            json: effect(&directory, &self.groups, self.replace),
        })
    }
}

/// What to remove of an instance, or why it has to stay.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetRemoval {
    pub instance: Key,
    /// The people who have a hold.
    pub held: Vec<String>,
}

impl Query for GetRemoval {
    type Answer = Result<Finished, String>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.instance.partition())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.removal(self.instance, &self.held)
    }
}

/// The people who get other groups. Those who leave get null.
fn effect(
    before: &Directory,
    groups: &BTreeMap<String, BTreeSet<String>>,
    replace: bool,
) -> String {
    let old = |id| {
        before
            .people
            .get(id)
            .map(|it| BTreeSet::from_iter(it.groups.iter().chain(&it.roles).cloned()))
    };
    let moved = groups
        .iter()
        .filter(|(id, new)| old(*id).as_ref() != Some(new))
        .map(|(id, new)| (id, Some(new)));
    let left =
        before.people.keys().filter(|it| replace && !groups.contains_key(*it)).map(|id| (id, None));
    let (mut all, mut bytes, mut members) =
        (Vec::from_iter(moved.chain(left)), 0, BTreeMap::<_, usize>::new());
    groups.values().flatten().for_each(|it| *members.entry(it).or_default() += 1);
    // Small groups come first, because they usually have the most rights.
    all.sort_by_cached_key(|it| {
        it.1.into_iter().flatten().map(|it| members[it]).min().unwrap_or(usize::MAX)
    });
    let named = all.iter().copied().take_while(|it| {
        bytes += json!(it).to_string().len();
        bytes <= EFFECT_BYTES_MAX
    });
    let named = BTreeMap::from_iter(named);
    json!({"left_out": all.len() - named.len(), "groups": named}).to_string()
}

impl Reading<'_> {
    fn removal(&self, key: Key, held: &[String]) -> Answered<Result<Finished, String>> {
        let (instance, model) = self.with_model(
            self.reader.instance(key).map_err(unreadable)?.ok_or_else(|| no_instance(key))?,
        )?;
        let has_calls = self.reader.family(key).map_err(unreadable)? > 0;
        let Some(finished) = raft_store::finished_of(&instance).filter(|_| !has_calls) else {
            return Ok(Err("it still runs, or has something to deliver".to_owned()));
        };
        let policies = &model.definition().policies;
        let has_rule = policies.keep_finished.is_some() || policies.revoke_days.is_some();
        if has_rule && !Retention::of(policies, "PT0S").is_over(finished.at, self.reads.clock.now())
        {
            return Ok(Err("its file keeps it for longer".to_owned()));
        }
        let part = self.people_in(key)?;
        Ok(held
            .iter()
            .find(|it| part.contains(*it))
            .map_or(Ok(finished), |it| Err(format!("{it} has a hold"))))
    }
}
