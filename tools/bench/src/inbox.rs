//! Measures how long a client waits for a page of an inbox when there are very many open work
//! items.

use std::time::{Duration, Instant};

use quorate_client::{Client, api as v1};

use crate::approval::{connections, deploy_model, start_all};
use crate::server::Servers;
use crate::{Options, figure};

const DEFINITION: &str = "countersign";
/// A task of the people in the variable `people`, all of whom have to approve.
const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://quorate.dev/bench">
  <process id="countersign" isExecutable="true">
    <startEvent id="submitted"/>
    <sequenceFlow id="to-all" sourceRef="submitted" targetRef="all"/>
    <userTask id="all" name="All approve">
      <extensionElements>
        <quorate:approval mode="all"><quorate:participant users="= people"/></quorate:approval>
      </extensionElements>
    </userTask>
    <sequenceFlow id="to-end" sourceRef="all" targetRef="approved"/>
    <endEvent id="approved" quorate:outcome="approved"/>
  </process>
</definitions>"#;
/// People who have work. All have the same amount.
const PEOPLE: usize = 10_000;
/// Work items of an instance, each of another person.
const ITEMS: usize = 10;
/// Work items of a page.
const PAGE_ITEMS: u32 = 100;
/// Pages of one measurement, each of another person.
const PAGES: usize = 1_000;
/// This has no common divisor with the number of people, so the pages read reach all people in a
/// mixed order.
const STRIDE: usize = 7_919;
/// Time for flushes and compactions after the starts.
const REST: Duration = Duration::from_secs(10);

/// Measures pages on `nodes` nodes, one after the other.
pub(crate) async fn measure(nodes: usize, options: &Options) -> Result<(), String> {
    let servers = Servers::start(nodes, options).await?;
    let connections = connections(&servers, options.connections).await?;
    deploy_model(&connections[0], "countersign.bpmn", MODEL).await?;
    let since = Instant::now();
    start_all(&connections, options.instances, start).await?;
    eprintln!(
        "inbox on {nodes} node(s): {} open work items after {:.0} s, {:.0} MiB resident",
        options.instances * ITEMS,
        since.elapsed().as_secs_f64(),
        servers.resident_mib(),
    );
    tokio::time::sleep(REST).await;
    let (mut p50_ms, mut p99_ms, mut cpu_ms) = (Vec::new(), Vec::new(), Vec::new());
    for run in 0..options.runs {
        let cpu = servers.cpu();
        let mut latencies = Vec::with_capacity(PAGES);
        for page in 0..PAGES {
            let number = (run * PAGES + page) * STRIDE;
            latencies.push(read(&connections[page % connections.len()], number, options).await?);
        }
        cpu_ms.push(servers.cpu_ms_since(cpu) / PAGES as f64);
        p50_ms.push(figure::quantile_ms(&mut latencies, 0.5));
        p99_ms.push(figure::quantile_ms(&mut latencies, 0.99));
    }
    figure::print(&format!("inbox_{nodes}n_p50_ms"), &p50_ms, "ms");
    figure::print(&format!("inbox_{nodes}n_p99_ms"), &p99_ms, "ms");
    figure::print(&format!("inbox_{nodes}n_cpu_ms"), &cpu_ms, "ms");
    Ok(())
}

fn person(number: usize) -> String {
    format!("person-{:05}", number % PEOPLE)
}

fn start(number: usize) -> v1::StartInstanceRequest {
    let people: Vec<String> = (0..ITEMS).map(|at| person(number * ITEMS + at)).collect();
    v1::StartInstanceRequest {
        definition_key: DEFINITION.into(),
        business_key: Some(format!("order-{number}")),
        initiator: Some(person(number)),
        variables_json: format!(r#"{{"amount":1250.50,"people":{people:?}}}"#),
        ..v1::StartInstanceRequest::default()
    }
}

/// Reads a page of a person's inbox, and returns how long that took.
async fn read(client: &Client, number: usize, options: &Options) -> Result<Duration, String> {
    let request = v1::ListInboxRequest {
        user: person(number),
        page: Some(v1::Page { page_size: PAGE_ITEMS, cursor: None }),
        ..v1::ListInboxRequest::default()
    };
    let since = Instant::now();
    let reply = client.call(request).await.map_err(|error| format!("inbox: {error}"))?;
    let elapsed = since.elapsed();
    let (found, wanted) = (reply.tasks.len(), options.instances * ITEMS / PEOPLE);
    if found != wanted.min(PAGE_ITEMS as usize) {
        return Err(format!("{} has {found} work items in the inbox", person(number)));
    }
    Ok(elapsed)
}
