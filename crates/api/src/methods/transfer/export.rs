//! Gives the lines of an export, a page at a time. Each family is read at one moment, but not all at the same.

use std::collections::BTreeMap;

use access::Right;
use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use engine::{DefinitionRow, Digest, Key, Millis, Partition, StartSwitch};
use proto::{json, v1};
use raft_store::StateReader;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{mailbox, need, rules};
use crate::error::{Answered, ApiError};
use crate::methods::{aside, stored_directory};
use crate::{Api, check, directory};
use reads::convert;
use reads::queries::{
    GetDefinition, ListDirectory, MailboxPlace, PAGE_BYTES_MAX, ReadFamilies, unreadable,
};
use reads::request::{DefinitionName, EntryName};

/// Where an export stands. The stages are in the order of the file.
#[derive(Debug, Default, Serialize, Deserialize)]
enum Stage {
    #[default]
    Header,
    Directory(Option<EntryName>),
    /// Behind this version of this file.
    Files(Option<(u32, Digest)>),
    /// Behind the files, whose older versions a rule might refuse.
    Rules,
    Numbers(Option<String>),
    Instances(Partition, Option<Key>),
    Mailbox(Partition, MailboxPlace),
    End,
}

/// Some lines, and what follows them.
type Page = (Vec<String>, Stage);

pub(crate) async fn export(
    api: Api,
    request: v1::ExportLinesRequest,
) -> Answered<v1::ExportLinesReply> {
    need(&api, Right::Administer)?;
    let (stage, instances) = request.cursor.as_deref().map_or(Ok(Default::default()), place)?;
    let mut reply = v1::ExportLinesReply { instances, ..Default::default() };
    let instance = request.instance_key.map(|it| check::instance_key("instance_key", it));
    let instance = instance.transpose()?;
    let wanted = ReadFamilies {
        partition: instance.map_or(Partition(0), Key::partition),
        partitions: api.local()?.router.newest_layout().await?.partitions(),
        after: None,
        instance,
        definition: check::optional_id("definition_key", request.definition_key)?,
        running: request.running,
    };
    let first = Stage::Instances(wanted.partition, None);
    let is_whole =
        instance.is_none() && wanted.definition.is_none() && wanted.running != Some(false);
    let last = match (request.instances_only, is_whole) {
        (true, _) => Stage::End,
        (false, true) => Stage::Mailbox(Partition(0), MailboxPlace::Messages(None)),
        (false, false) => Stage::Mailbox(Partition(0), MailboxPlace::Timers(None)),
    };
    let (lines, next) = match stage {
        Stage::Header if request.instances_only => (vec![header(&api, &wanted).await?], first),
        Stage::Header => (vec![header(&api, &wanted).await?], Stage::Directory(None)),
        Stage::Directory(after) => people(&api, after).await?,
        Stage::Files(after) => own_rows(&api, move |reader| files(reader, after)).await?,
        Stage::Rules => (rules::export(&api).await?, Stage::Numbers(None)),
        Stage::Numbers(after) => own_rows(&api, move |it| numbers(it, after, first)).await?,
        Stage::Instances(partition, after) => {
            families(&api, ReadFamilies { partition, after, ..wanted }, &mut reply, last).await?
        }
        Stage::Mailbox(partition, after) => kept(&api, partition, after).await?,
        Stage::End => {
            reply.lines = vec![line("end", &json!({ "instances": instances }))];
            return Ok(reply);
        }
    };
    let cursor = BASE64_URL_SAFE_NO_PAD.encode(json!([next, reply.instances]).to_string());
    Ok(v1::ExportLinesReply { lines, next_cursor: Some(cursor), ..reply })
}

fn place(cursor: &str) -> Answered<(Stage, u64)> {
    let json = BASE64_URL_SAFE_NO_PAD.decode(cursor).ok();
    json.and_then(|it| serde_json::from_slice(&it).ok()).ok_or_else(foreign_cursor)
}

fn foreign_cursor() -> ApiError {
    ApiError::invalid("cursor is not the next_cursor of an export")
}

/// A line with its type first, where people look for it.
pub(super) fn line(kind: &str, members: &Value) -> String {
    format!(r#"{{"type":"{kind}",{}"#, &members.to_string()[1..])
}

pub(super) fn time(at: Millis) -> String {
    let at = jiff::Timestamp::from_millisecond(convert::millis(at));
    at.unwrap_or(jiff::Timestamp::MAX).to_string()
}

async fn header(api: &Api, wanted: &ReadFamilies) -> Answered<String> {
    let of_instance = wanted.instance.map(DefinitionName::OfInstance);
    let named = wanted.definition.clone().map(|key| DefinitionName::Key { key, version: None });
    for which in Vec::from_iter(of_instance.into_iter().chain(named)) {
        api.find(GetDefinition { which, with_file: false }).await?;
    }
    let config = &api.local()?.router.config;
    // An import takes what follows a slash for the tenant.
    let cluster = config.cluster.id.replace('/', "%2F");
    let source = match config.source.tenant.as_str() {
        "" => format!("quorate:{cluster}"),
        tenant => format!("quorate:{cluster}/{tenant}"),
    };
    let at = time(api.now()?);
    Ok(line("header", &json!({ "form": super::FORM, "source": source, "exported_at": at })))
}

async fn people(api: &Api, after: Option<EntryName>) -> Answered<Page> {
    let is_first = after.is_none();
    let view = api.find(ListDirectory { after, entries_max: check::PAGE_ITEMS_MAX }).await?;
    let next = view.last().filter(|_| view.more);
    let filled = |mut entry: Value| {
        if let Some(members) = entry.as_object_mut() {
            members.retain(|_, it| !it.is_null() && *it != json!([]) && *it != false);
        }
        entry
    };
    let departments = view.departments.into_iter().map(directory::department);
    let people = view.people.into_iter().map(directory::person);
    let mut members = json!({
        "departments": Vec::from_iter(departments.map(|it| filled(json::value(&it)))),
        "people": Vec::from_iter(people.map(|it| filled(json::value(&it)))),
    });
    if let Some(calendar) = view.calendar.filter(|_| is_first) {
        members["calendar"] = json::value(&directory::calendar(calendar));
    }
    let next = next.map_or(Stage::Files(None), |it| Stage::Directory(Some(it)));
    Ok((vec![line("directory", &members)], next))
}

/// Lets `look` read the rows that this node has of partition 0, once they are the newest.
async fn own_rows(
    api: &Api,
    look: impl FnOnce(&StateReader) -> Result<Page, raft_store::ReadError> + Send + 'static,
) -> Answered<Page> {
    stored_directory(api).await?;
    let reader = api.local()?.router.groups.first.reader.clone();
    aside(move || Ok(look(&reader).map_err(unreadable)?)).await
}

/// Every version of everything, because a running instance may still call any of it.
fn files(
    reader: &StateReader,
    after: Option<(u32, Digest)>,
) -> Result<Page, raft_store::ReadError> {
    // In this order, the versions of each key ascend.
    let (mut all, mut last) = (BTreeMap::<_, Vec<DefinitionRow>>::new(), None::<DefinitionRow>);
    loop {
        let from = last.as_ref().map(|it| (it.key.as_str(), it.version));
        let page = reader.definitions(from, raft_store::PAGE_ROWS_MAX)?;
        let Some(end) = page.last() else { break };
        last = Some(end.clone());
        for row in page.into_iter().filter(|it| !StartSwitch::owns(&it.key)) {
            all.entry((row.version, row.digest)).or_default().push(row);
        }
    }
    let (mut lines, mut bytes) = (Vec::new(), 0);
    for (place, rows) in all.into_iter().filter(|it| Some(it.0) > after) {
        let file = reader.file(place.1)?.unwrap_or_default();
        let is_together = |one: &DefinitionRow, other: &DefinitionRow| {
            (&one.resource, one.deployed_at) == (&other.resource, other.deployed_at)
        };
        for rows in rows.chunk_by(is_together) {
            lines.push(file_line(reader, &file, rows)?);
            bytes += file.len();
        }
        if bytes > PAGE_BYTES_MAX {
            return Ok((lines, Stage::Files(Some(place))));
        }
    }
    Ok((lines, Stage::Rules))
}

fn file_line(
    reader: &StateReader,
    file: &[u8],
    rows: &[DefinitionRow],
) -> Result<String, raft_store::ReadError> {
    let mut definitions = Vec::new();
    for row @ DefinitionRow { key, version, .. } in rows {
        let mut definition = json!({ "key": key, "version": version });
        if actors::forms::is_process(key) && reader.latest(key)? == Some(*version) {
            let switch = StartSwitch::read(key, |it| reader.latest(it))?;
            definition["switched_off"] = (switch.is_off() || mailbox::has_timers(row)).into();
        }
        definitions.push(definition);
    }
    let DefinitionRow { resource, deployed_at, digest, .. } = &rows[0];
    let mut members = json!({
        "name": resource,
        "definitions": definitions,
        "deployed_at": time(*deployed_at),
        "as_stored": true,
    });
    if actors::has_free_words(*digest) {
        members["free_words"] = true.into();
    }
    match str::from_utf8(file) {
        Ok(text) => members["text"] = text.into(),
        Err(_) => members["base64"] = BASE64_STANDARD.encode(file).into(),
    }
    Ok(line("file", &members))
}

fn numbers(
    reader: &StateReader,
    after: Option<String>,
    next: Stage,
) -> Result<Page, raft_store::ReadError> {
    let page = reader.counters(after.as_deref())?;
    let Some((last, _)) = page.last() else { return Ok((Vec::new(), next)) };
    let counters = page.iter().map(|it| json!({ "beginning": it.0, "count": it.1 }));
    let members = json!({ "counters": Vec::from_iter(counters) });
    Ok((vec![line("numbers", &members)], Stage::Numbers(Some(last.clone()))))
}

async fn families(
    api: &Api,
    query: ReadFamilies,
    reply: &mut v1::ExportLinesReply,
    then: Stage,
) -> Answered<Page> {
    let (partition, following) = (query.partition, query.partition.0.saturating_add(1));
    let is_last = query.instance.is_some() || following >= query.partitions;
    let page = api.find(query).await?;
    reply.instances = reply.instances.saturating_add(page.lines.len() as u64);
    let oversized = page.lines.iter().filter(|it| it.1.len() >= check::IMPORT_BYTES_MAX);
    reply.oversized_keys = oversized.map(|it| convert::key(it.0)).collect();
    let next = match page.next {
        Some(key) => Stage::Instances(partition, Some(key)),
        None if is_last => then,
        None => Stage::Instances(Partition(following), None),
    };
    Ok((page.lines.into_iter().map(|it| it.1).collect(), next))
}

/// Messages and request ids of each partition, and last the timer starts, which partition 0 has.
async fn kept(api: &Api, partition: Partition, after: MailboxPlace) -> Answered<Page> {
    let partitions = api.local()?.router.partitions();
    if partition.0 >= partitions {
        return Err(foreign_cursor());
    }
    let following = Partition(partition.0 + 1);
    let then = match after {
        MailboxPlace::Messages(_) => Stage::Mailbox(partition, MailboxPlace::Requests(None)),
        MailboxPlace::Requests(_) if following.0 < partitions => {
            Stage::Mailbox(following, MailboxPlace::Messages(None))
        }
        MailboxPlace::Requests(_) => Stage::Mailbox(Partition(0), MailboxPlace::Timers(None)),
        MailboxPlace::Timers(_) => Stage::End,
    };
    let (lines, next) = mailbox::export(api, partition, after).await?;
    Ok((lines, next.map_or(then, |it| Stage::Mailbox(partition, it))))
}
