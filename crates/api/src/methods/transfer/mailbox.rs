//! The lines for kept messages, request ids and timer starts, in both directions.
//!
//! Each names the cluster that it is `of`, because that one must not take it in again.

use std::collections::BTreeSet;
use std::sync::Arc;

use actors::import::{ArrivingMessage, MailArrival, OldVersion};
use actors::request::{AnswerBody, Ask, MailAsk, home_of};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use engine::mailbox::{Address, ScheduleRow, StartRow, StartTimer};
use engine::{DefinitionRow, Partition, StartSwitch, Warning};
use proto::v1::{self, ImportState};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::export::{line as line_of, time};
use super::import::{Import, notice};
use super::line::time as read_time;
use crate::error::{Answered, ApiError};
use crate::{Api, check, reply};
use reads::convert;
use reads::queries::{MailboxPlace, ReadMailbox, unreadable};

/// One of these lines.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum MailLine {
    Message {
        of: Option<Uuid>,
        /// Unique among the messages of its name and key.
        number: u64,
        name: String,
        correlation_key: String,
        message_id: Option<String>,
        variables: Option<Value>,
        /// None if it is only for those who wait already.
        until: Option<String>,
        /// Definitions that have had it.
        #[serde(default)]
        taken_by: BTreeSet<Arc<str>>,
    },
    Requests {
        of: Option<Uuid>,
        partition: u16,
        partitions: u16,
        /// Id, digest and first reply.
        requests: Vec<(Uuid, Uuid, String)>,
    },
    TimerStart {
        of: Option<Uuid>,
        definition: String,
        version: u32,
        switched_off: bool,
        timers: Vec<TimerMember>,
    },
}

/// A timer start event that will still fire.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TimerMember {
    node: String,
    due: String,
    repeats_left: Option<u32>,
    every: Option<String>,
}

/// True for a version that starts by a timer. Its file line switches it off, so that nothing fires before
/// its `timer_start` line has given the times.
pub(super) fn has_timers(row: &DefinitionRow) -> bool {
    row.starts.iter().any(|it| matches!(it, StartRow::Timer { .. }))
}

fn founding(api: &Api) -> Answered<Option<Uuid>> {
    Ok(api.local()?.router.links.members.roster().founding)
}

/// The lines of a page, and where the next page of their kind begins.
pub(super) async fn export(
    api: &Api,
    partition: Partition,
    after: MailboxPlace,
) -> Answered<(Vec<String>, Option<MailboxPlace>)> {
    let page = api.find(ReadMailbox { partition, after }).await?;
    let (router, of, mut lines) = (&api.local()?.router, founding(api)?, Vec::new());
    for (number, ArrivingMessage { at, message_id, variables, until, taken }) in page.messages {
        let variables = convert::json::text(variables).parse().ok();
        let (name, correlation_key) = (at.name.to_string(), at.key.to_string());
        let (until, taken_by) = (until.map(time), taken);
        lines.push(MailLine::Message {
            of,
            number,
            name,
            correlation_key,
            message_id,
            variables,
            until,
            taken_by,
        });
    }
    if !page.requests.is_empty() {
        let all = page.requests.into_iter();
        let requests =
            all.map(|(id, digest, it)| (id, digest, BASE64_STANDARD.encode(it))).collect();
        // In a cluster that has grown, no one number leads from a request id to its partition.
        let partitions =
            Some(router.partitions()).filter(|it| *it == router.config.cluster.partitions);
        let (partition, partitions) = (partition.0, partitions.unwrap_or(0));
        lines.push(MailLine::Requests { of, partition, partitions, requests });
    }
    for ScheduleRow { definition, version, timers } in page.timers {
        let reader = &router.groups.first.reader;
        if !reader
            .definition(&definition, version)
            .map_err(unreadable)?
            .is_some_and(|it| has_timers(&it))
        {
            continue;
        }
        let switch = StartSwitch::read(&definition, |it| reader.latest(it));
        let member = |StartTimer { element, due, repeats_left, every }| TimerMember {
            node: element,
            due: time(due),
            repeats_left,
            every,
        };
        lines.push(MailLine::TimerStart {
            of,
            definition: definition.to_string(),
            version,
            switched_off: switch.map_err(unreadable)?.is_off(),
            timers: timers.into_iter().map(member).collect(),
        });
    }
    let text = |it: MailLine| {
        let tagged = json!(it);
        tagged.as_object().into_iter().flatten().map(|it| line_of(it.0, it.1)).collect::<String>()
    };
    Ok((lines.into_iter().map(text).collect(), page.next))
}

/// Takes a line in.
pub(super) async fn take(
    import: &Import,
    result: &mut v1::ImportResult,
    line: MailLine,
) -> Answered<()> {
    let api = &import.api;
    let (MailLine::Message { of, .. }
    | MailLine::Requests { of, .. }
    | MailLine::TimerStart { of, .. }) = &line;
    if of.is_some() && *of == founding(api)? {
        result.set_state(ImportState::Unchanged);
        return Ok(());
    }
    match line {
        MailLine::Message { .. } => super::need(api, access::Right::Publish)?,
        MailLine::TimerStart { .. } => super::need(api, access::Right::Deploy)?,
        MailLine::Requests { .. } => {}
    }
    let mut tell = |code: &str, message: &str| {
        result.notices.push(notice(Warning {
            code: code.into(),
            message: message.into(),
            node: None,
        }));
    };
    let (switch, why) = match &line {
        MailLine::Message { .. } => (None, "its time to live is over"),
        MailLine::Requests { .. } => {
            (None, "repeats of some requests are not noticed, because keys are different here")
        }
        MailLine::TimerStart { definition, switched_off, .. } => (
            (!switched_off).then(|| definition.clone()),
            "its version is not the newest here, whose timers stay as they are",
        ),
    };
    let (new, left_out) = match arrival(import, line)? {
        None => (0, 1),
        Some(_) if import.is_dry_run => (1, 0),
        Some((partition, what)) => {
            if let (Some(_), MailArrival::Timers(id, row)) = (&switch, &what) {
                switch_on(api, *id, row).await?;
            }
            arrive(api, partition, what).await?
        }
    };
    if left_out > 0 {
        tell("LEFT_OUT", why);
    }
    if let Some(definition) = switch.filter(|_| new > 0) {
        tell("START_TIMER_RUNS", &format!("{definition} is switched on again, with its old times"));
    }
    result.set_state(if new > 0 { ImportState::Imported } else { ImportState::Unchanged });
    Ok(())
}

/// Returns how many rows are new, and how many have no place here.
async fn arrive(api: &Api, partition: Partition, what: MailArrival) -> Answered<(u32, u32)> {
    match api.ask(Ask::Mail(MailAsk::Arrive(partition, Box::new(what)))).await?.1 {
        AnswerBody::MailArrived { new, left_out } => Ok((new, left_out)),
        _ => Err(reply::mismatch()),
    }
}

/// Switches a process on before its old times arrive, because one that is overdue fires at once, and would
/// start nothing. The times that it has got here are taken away first. A repeat changes nothing.
async fn switch_on(api: &Api, id: Uuid, row: &ScheduleRow) -> Answered<()> {
    let none = ScheduleRow { timers: Vec::new(), ..row.clone() };
    let none = MailArrival::Timers(Uuid::new_v5(&id, b"none"), none);
    let (new, _) = arrive(api, Partition(0), none).await?;
    if new > 0 {
        api.ask(Ask::Switch { definition: row.definition.to_string(), off: false }).await?;
    }
    Ok(())
}

/// What a line brings to which partition. None if it has no place here.
fn arrival(import: &Import, line: MailLine) -> Answered<Option<(Partition, MailArrival)>> {
    let (source, here) = (&import.source, import.api.local()?.router.config.cluster.partitions);
    let id = |name: Value| {
        Uuid::new_v5(&Uuid::NAMESPACE_OID, json!([source, name]).to_string().as_bytes())
    };
    Ok(match line {
        MailLine::Message {
            of,
            number,
            name,
            correlation_key,
            message_id,
            variables,
            until,
            taken_by,
        } => {
            let id = id(json!([of, name, correlation_key, number]));
            let at = Address { name: check::id("name", name)?.into(), key: correlation_key.into() };
            let variables = variables.map(|it| it.to_string()).unwrap_or_default();
            let message = ArrivingMessage {
                message_id: check::optional_id("message_id", message_id)?,
                variables: check::variables("variables", &variables)?,
                until: read_time("until", until)?,
                taken: taken_by,
                at,
            };
            Some((home_of(&message.at, here), MailArrival::Message(id, message)))
        }
        // A repeat goes to the partition of its key or its id.
        MailLine::Requests { partition, partitions, .. }
            if partitions != here || partition >= here =>
        {
            None
        }
        MailLine::Requests { partition, requests, .. } => {
            let read = |(id, digest, reply): (Uuid, Uuid, String)| {
                let reply = BASE64_STANDARD.decode(reply);
                Ok((id, digest, reply.map_err(|_| ApiError::invalid("a reply is not base64"))?))
            };
            let requests = requests.into_iter().map(read).collect::<Answered<_>>()?;
            Some((Partition(partition), MailArrival::Requests { source: source.clone(), requests }))
        }
        MailLine::TimerStart { definition, version, timers, .. } => {
            let timer = |TimerMember { node, due, repeats_left, every }| {
                let due = read_time("due", Some(due))?.unwrap_or_default();
                Ok(StartTimer { element: check::id("node", node)?, due, repeats_left, every })
            };
            let timers = timers.into_iter().map(timer).collect::<Answered<_>>()?;
            let mapped = OldVersion::find(&import.versions, &definition, version);
            let id = id(json!([definition, version]));
            mapped.and_then(|it| it.here.clone().ok()).map(|version| {
                let row = ScheduleRow { definition: definition.into(), version, timers };
                (Partition(0), MailArrival::Timers(id, row))
            })
        }
    })
}
