//! The instance lines of an import: each goes to its partition, or is only tried on this node.

use std::collections::BTreeMap;

use actors::Deployed;
use actors::import::{
    ArrivedInstance, FamiliesAsk, FamilyArrival, ImportAsk, Surroundings, key_changed,
    shared_business_key,
};
use actors::partition_of;
use actors::request::{AnswerBody, Ask};
use engine::{Current, Key, Limits, Partition, WaitsFor, Warning};
use futures::future::join_all;
use proto::v1::{self, ImportState};

use super::import::{Import, Pending, explain, notice};
use super::line::Family;
use super::people;
use crate::error::Answered;
use crate::methods::aside;
use crate::reply;
use reads::convert;
use reads::queries::{FindArrived, SoughtInstance};
use reads::store::GroupStore;

/// Most families in one request to a partition, so that it is answered in time.
const FAMILIES_MAX: usize = 50;

pub(super) async fn take(import: &mut Import, lines: Pending<'_, Family>) -> Answered<()> {
    if lines.is_empty() {
        return Ok(());
    }
    let router = &import.api.local()?.router;
    let partitions = router.config.cluster.partitions;
    let has_grown = router.newest_layout().await?.planned() > partitions;
    let sought = |family: &Family| SoughtInstance {
        id: family.arriving.id.clone(),
        definition: family.definition.clone(),
        business_key: family.business_key.clone().filter(|_| import.is_dry_run || has_grown),
        own: family.own.as_ref().map(|it| (it.key, it.started_at)),
    };
    let sought = lines.iter().map(|it| sought(&it.1)).collect();
    let mut found = import.api.find(FindArrived { source: import.source.clone(), sought }).await?;

    let mut open: BTreeMap<Partition, Pending<'_, Family>> = BTreeMap::new();
    for (place, (result, family)) in lines.into_iter().enumerate() {
        let found = found.remove(&place).unwrap_or_default();
        // A business key may have gone on to a later home, and must not be given a second time.
        let holder = found.holder.filter(|_| has_grown).map(|it| it.partition());
        let mut partition = holder.unwrap_or_else(|| home(&import.source, &family, partitions));
        if let Some(first) = found.imported {
            let is_same = first.digest == family.arriving.digest;
            before(result, Some(first.instance), is_same);
            // Stored facts still need their subscriptions, if the first import was cut short.
            if !is_same || family.own.is_none() || import.is_dry_run {
                continue;
            }
            partition = first.instance.partition();
        } else if let Some((own, revision)) = family.own.as_ref().zip(found.revision) {
            before(result, Some(own.key), revision == own.revision);
            continue;
        }
        if import.is_dry_run {
            let own = family.own.as_ref();
            let moves = own.is_some_and(|it| found.is_key_used || it.key.partition() != partition);
            result.notices.extend(moves.then(key_changed).map(notice));
            result.notices.extend(found.holder.map(shared_business_key).map(notice));
            // It reads the same in every partition.
            partition = Partition(0);
        }
        open.entry(partition).or_default().push((result, family));
    }
    if import.is_dry_run {
        return try_out(import, open.into_values().flatten().collect()).await;
    }
    let import = &*import;
    let written = open.into_iter().map(|(partition, lines)| write(import, partition, lines));
    join_all(Vec::from_iter(written)).await.into_iter().collect()
}

/// The partition of a family. Its business key must lead to it, and it keeps its key if it can.
fn home(source: &str, family: &Family, partitions: u16) -> Partition {
    let own = family.own.as_ref().filter(|it| it.key.partition().0 < partitions);
    match (own, &family.business_key) {
        // A request number is a business key that has not chosen the partition.
        (Some(own), Some(_)) if own.partitions == partitions => own.key.partition(),
        (_, Some(key)) => partition_of(&family.definition, key, partitions),
        (Some(own), None) => own.key.partition(),
        (None, None) => partition_of(source, &family.arriving.id, partitions),
    }
}

fn asked(import: &Import, partition: Partition, families: Vec<Family>) -> FamiliesAsk {
    let own = families.iter().filter_map(|it| it.own.as_ref());
    let own = own.filter(|it| it.key.partition() == partition).map(|it| it.last_sequence);
    let by = import.api.call.as_ref().map(|it| it.pass.caller.user.clone());
    FamiliesAsk {
        partition,
        source: import.source.clone(),
        by: by.unwrap_or_default(),
        versions: import.versions.clone(),
        last_sequence: own.max().unwrap_or(0),
        families: families.into_iter().map(|it| it.arriving).collect(),
    }
}

async fn write(
    import: &Import,
    partition: Partition,
    mut lines: Pending<'_, Family>,
) -> Answered<()> {
    while !lines.is_empty() {
        let (results, families): (Vec<_>, Vec<_>) =
            lines.drain(..lines.len().min(FAMILIES_MAX)).unzip();
        let digests = Vec::from_iter(families.iter().map(|it| it.arriving.digest));
        let ask = Ask::Import(ImportAsk::Families(asked(import, partition, families)));
        let AnswerBody::Families(all) = import.api.ask(ask).await?.1 else {
            return Err(reply::mismatch());
        };
        for ((result, digest), arrival) in results.into_iter().zip(digests).zip(all) {
            fill(import, result, digest, arrival);
        }
    }
    Ok(())
}

async fn try_out(import: &mut Import, lines: Pending<'_, Family>) -> Answered<()> {
    // This also brings the rows of this node up to date.
    let directory = people::directory(import).await?;
    let (results, families): (Vec<_>, Vec<_>) = lines.into_iter().unzip();
    let known = |it: &Family| {
        let business_key = it.business_key.clone().map(|key| (it.definition.clone(), key));
        (it.arriving.id.clone(), it.arriving.digest, business_key)
    };
    let known = Vec::from_iter(families.iter().map(known));
    let (asked, files) = (asked(import, Partition(0), families), std::mem::take(&mut import.files));
    let (local, now) = (import.api.local()?, import.api.now()?);
    let (router, outside) = (local.router.clone(), local.outside.clone());
    let all = aside(move || {
        let (store, limits) = (GroupStore(router.groups.first.reader.clone()), Limits::default());
        let stored = Deployed::new(&store, &router.reads.models).beside(&*outside);
        Ok(Surroundings::new(stored, &asked, now, &limits).dry_run(files, directory)?)
    });
    let all = all.await?;
    let (mut digests, mut holders) = (BTreeMap::new(), BTreeMap::new());
    for ((result, (id, digest, key)), arrival) in results.into_iter().zip(known).zip(all) {
        if let Some(first) = digests.get(&id) {
            before(result, None, *first == digest);
            continue;
        }
        fill(import, result, digest, arrival);
        if result.state() != ImportState::Imported {
            continue;
        }
        let is_free = ["withdrawn", "abandoned"].contains(&result.outcome());
        let other = key.filter(|_| !is_free).and_then(|key| holders.insert(key, id.clone()));
        result.notices.extend(other.map(shared_business_key).map(notice));
        digests.insert(id, digest);
    }
    Ok(())
}

/// In a dry run there is no key if the first import is that of an earlier line.
fn before(result: &mut v1::ImportResult, instance: Option<Key>, is_same: bool) {
    result.instance_key = instance.map(convert::key);
    result.notices.clear();
    if is_same {
        return result.set_state(ImportState::Unchanged);
    }
    let place =
        instance.map_or("in an earlier line".to_owned(), |it| format!("here as instance {it}"));
    let message = format!(
        "it is {place}, with another content; bring that up to date by hand. If this is another \
         instance with the same id, give the file another source"
    );
    let why = Warning { code: "IMPORTED_BEFORE".to_owned(), message, node: None };
    explain(result, ImportState::Changed, why);
}

fn fill(import: &Import, result: &mut v1::ImportResult, own: engine::Digest, it: FamilyArrival) {
    let (members, notices) = match it {
        FamilyArrival::Arrived { members, notices } => (members, notices),
        FamilyArrival::Before { instance, digest } => {
            return before(result, Some(instance), digest == own);
        }
        FamilyArrival::Refused(why) => {
            result.notices.clear();
            return explain(result, ImportState::Refused, why);
        }
    };
    result.set_state(ImportState::Imported);
    result.notices.extend(notices.into_iter().map(notice));
    for (place, ArrivedInstance { id, key, outcome, current }) in members.into_iter().enumerate() {
        result.waits.extend(current.into_iter().map(|it| wait(&id, it)));
        let instance_key = (!import.is_dry_run).then(|| convert::key(key));
        if place == 0 {
            result.instance_key = instance_key;
            result.outcome = outcome.map(|it| it.as_str().to_owned());
        } else {
            result.called.push(v1::ImportedInstance {
                source: import.source.clone(),
                id,
                instance_key,
            });
        }
    }
}

fn wait(id: &str, current: Current) -> v1::ImportWait {
    let mut wait = v1::ImportWait { id: id.to_owned(), node: current.node, ..Default::default() };
    let (kind, name) = match current.waits_for {
        WaitsFor::Person(task) => {
            (wait.users, wait.groups) = match task.assignee {
                Some(assignee) => (vec![assignee], Vec::new()),
                None => (task.candidate_users, task.candidate_groups),
            };
            ("task", None)
        }
        WaitsFor::Time { due, .. } => {
            wait.due_at_ms = Some(convert::millis(due));
            ("timer", None)
        }
        WaitsFor::Worker { job_type, .. } => ("job", Some(job_type)),
        WaitsFor::Message { name, .. } => ("message", Some(name)),
        WaitsFor::Signal { name, .. } => ("signal", Some(name)),
        WaitsFor::Child { definition, .. } => ("call", Some(definition.key.to_string())),
        WaitsFor::Condition { .. } => ("condition", None),
        WaitsFor::Events => ("events", None),
        WaitsFor::Runs { .. } => ("runs", None),
        WaitsFor::AdHoc { .. } => ("ad_hoc", None),
        WaitsFor::Branches => ("join", None),
        WaitsFor::Undoing => ("undoing", None),
        WaitsFor::Repair => ("incident", None),
    };
    v1::ImportWait { kind: kind.to_owned(), name, ..wait }
}
