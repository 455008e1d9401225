//! Reads the rows about access and the audit, and says what a hold keeps.

use std::collections::{BTreeMap, BTreeSet};

use actors::ports::Clock;
use engine::{Directory, Finished, Key, Retention};
use prost::Message;
use proto::v1;
use raft_store::StateReader;
use serde_json::json;

use super::{Answered, Reading, no_instance, unreadable};
use crate::request::{AccessQuery, Found};

/// Most bytes of the people that one entry of the audit names.
const EFFECT_BYTES_MAX: usize = 32 * 1024;

pub(super) fn find(reader: &StateReader, query: &AccessQuery) -> Answered<Found> {
    Ok(match query {
        AccessQuery::Revision => Found::Revision(reader.access_revision().map_err(unreadable)?),
        AccessQuery::Rows(prefix, from, limit) => {
            Found::Rows(reader.access_rows(prefix, from, *limit).map_err(unreadable)?)
        }
        AccessQuery::Audit(after, limit) => {
            let entry = |(number, bytes): (u64, Vec<u8>)| {
                Ok(v1::AuditEntry { number, ..Message::decode(&*bytes).map_err(unreadable)? })
            };
            Found::Audit(
                reader
                    .audit(*after, *limit)
                    .map_err(unreadable)?
                    .into_iter()
                    .map(entry)
                    .collect::<Answered<_>>()?,
            )
        }
        AccessQuery::Effect { groups, replace } => {
            let directory = reader.directory().map_err(unreadable)?;
            let back = groups.keys().filter(|it| directory.removed.contains_key(*it));
            Found::Effect((back.cloned().collect(), effect(&directory, groups, *replace)))
        }
        AccessQuery::Groups(user) => {
            let directory = reader.directory().map_err(unreadable)?;
            let groups = directory
                .people
                .get(user)
                .into_iter()
                .flat_map(|it| it.groups.iter().chain(&it.roles));
            Found::Groups(directory.is_active(user).then(|| groups.cloned().collect()))
        }
    })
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
    /// What to remove of an instance, or why it has to stay.
    pub(super) fn removal(&self, key: Key, held: &[String]) -> Answered<Result<Finished, String>> {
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
