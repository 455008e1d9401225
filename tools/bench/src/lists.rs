//! Measures pages of the lists. Every instance has a task, a job, an incident, a dispatch and a timer.

use std::time::Instant;

use quorate_client::{Client, Error, api as v1};

use crate::approval::{connections, deploy_model, start_all};
use crate::server::Servers;
use crate::{Options, figure};

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://quorate.dev/bench">
  <process id="all" isExecutable="true">
    <extensionElements>
      <quorate:policies title='= "Order of " + person' searchable="amount"/>
      <quorate:handler events="process.started" jobType="listen"/>
    </extensionElements>
    <startEvent id="start"/><parallelGateway id="fork"/><endEvent id="end"/>
    <userTask id="task" quorate:assignee="= person" quorate:dueDate="P3D" quorate:priority="= modulo(amount, 100)"/>
    <serviceTask id="job" quorate:jobType="book"/>
    <serviceTask id="incident" quorate:jobType="= missing"/>
    <intermediateCatchEvent id="timer"><timerEventDefinition><timeDuration>P30D</timeDuration></timerEventDefinition></intermediateCatchEvent>
    <sequenceFlow sourceRef="start" targetRef="fork"/>
    <sequenceFlow sourceRef="fork" targetRef="task"/><sequenceFlow sourceRef="task" targetRef="end"/>
    <sequenceFlow sourceRef="fork" targetRef="job"/><sequenceFlow sourceRef="job" targetRef="end"/>
    <sequenceFlow sourceRef="fork" targetRef="incident"/><sequenceFlow sourceRef="incident" targetRef="end"/>
    <sequenceFlow sourceRef="fork" targetRef="timer"/><sequenceFlow sourceRef="timer" targetRef="end"/>
  </process>
</definitions>"#;
const PEOPLE: usize = 5_000;
/// Pages of one measurement. Each has up to 100 lines.
const PAGES: usize = 500;
const LISTS: [&str; 13] = [
    "instances",
    "instances_at_node",
    "instances_by_prefix",
    "instances_by_initiator",
    "instances_by_amount",
    "tasks",
    "tasks_by_holder",
    "tasks_by_due",
    "tasks_by_priority",
    "tasks_by_initiator",
    "jobs",
    "incidents",
    "dispatches",
];

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers = Servers::start(1, options).await?;
    let connections = connections(&servers, options.connections).await?;
    deploy_model(&connections[0], "all.bpmn", MODEL).await?;
    start_all(&connections, options.listed(), start).await?;
    servers.rest().await;
    figure::print("timers_rss_mib", &[servers.resident_mib()], "MiB");
    for list in LISTS {
        let (mut p50_ms, mut p99_ms, mut cursor, mut times) =
            (Vec::new(), Vec::new(), None, Vec::new());
        for number in 0..options.runs * PAGES {
            let since = Instant::now();
            let read = page(&connections[0], list, number * 7_919 % options.listed(), cursor).await;
            let (1.., next) = read.map_err(|error| error.to_string())? else {
                return Err(format!("a page of {list} is empty"));
            };
            times.push(since.elapsed());
            cursor = next;
            if times.len() == PAGES {
                p50_ms.push(figure::quantile_ms(&mut times, 0.5));
                p99_ms.push(figure::quantile_ms(&mut std::mem::take(&mut times), 0.99));
            }
        }
        figure::print(&format!("list_{list}_p50_ms"), &p50_ms, "ms");
        figure::print(&format!("list_{list}_p99_ms"), &p99_ms, "ms");
    }
    Ok(())
}

fn person(number: usize) -> String {
    format!("person-{}", number % PEOPLE)
}

fn start(number: usize) -> v1::StartInstanceRequest {
    v1::StartInstanceRequest {
        definition_key: "all".into(),
        business_key: Some(format!("order-{number:07}")),
        initiator: Some(person(number)),
        variables_json: format!(r#"{{"amount":{number},"person":"{}"}}"#, person(number)),
        view: v1::View::None.into(),
        ..Default::default()
    }
}

/// Reads the next page of a long list, or the first one of a list that `number` chooses. Returns its length.
async fn page(
    client: &Client,
    list: &str,
    number: usize,
    cursor: Option<String>,
) -> Result<(usize, Option<String>), Error> {
    let (mut filter, mut sorting) = (v1::Filter::default(), v1::Sorting::default());
    let (kind, how) = list.split_once('_').unwrap_or((list, ""));
    match how {
        "by_prefix" => filter.business_key_prefix = Some(format!("order-{:04}", number / 1_000)),
        "by_initiator" => filter.initiator = Some(person(number)),
        "by_holder" => filter.holder = Some(person(number)),
        "by_amount" => {
            (filter.definition_key, filter.conditions) = (
                Some("all".into()),
                vec![format!("amount>={number}"), format!("amount<{}", number + 500)],
            )
        }
        "at_node" => filter.node = Some("timer".into()),
        "by_due" => sorting.set_sort(v1::SortBy::Due),
        "by_priority" => sorting.set_sort(v1::SortBy::Priority),
        _ => sorting.descending = true,
    }
    let cursor = cursor.filter(|_| matches!(how, "" | "at_node" | "by_due" | "by_priority"));
    let (filter, sorting, page) =
        (Some(filter), Some(sorting), Some(v1::Page { page_size: 100, cursor }));
    macro_rules! read {
        ($request:ident.$lines:ident) => {{
            let reply =
                client.call(v1::$request { filter, sorting, page, freshness: None }).await?;
            (reply.$lines.len(), reply.next_cursor)
        }};
    }
    Ok(match kind {
        "instances" => read!(ListInstancesRequest.instances),
        "tasks" => read!(ListTasksRequest.tasks),
        "jobs" => read!(ListJobsRequest.jobs),
        "incidents" => read!(ListIncidentsRequest.incidents),
        _ => read!(ListDispatchesRequest.dispatches),
    })
}
