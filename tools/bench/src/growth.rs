//! Measures small jobs beside a directory and a list of definitions, and beside ten times as much.

use quorate_client::{Client, api as v1};

use crate::approval::{connections, deploy_model};
use crate::server::Servers;
use crate::{Options, figure};

/// People and definitions of the smaller company.
const SMALL: (usize, usize) = (10_000, 1_000);
/// How often a job is done in one measurement.
const JOBS: usize = 500;
/// Deployments add to what they are measured against, so there are fewer of them.
const DEPLOYMENTS: usize = 100;
/// The first moment of the year 2099.
const LATER_MS: i64 = 4_070_908_800_000;

/// A task for a group of five.
const GROUP_TASK: &str = r#"<process id="five" isExecutable="true">
  <startEvent id="begun"/>
  <sequenceFlow id="to-ask" sourceRef="begun" targetRef="ask"/>
  <userTask id="ask">
    <extensionElements>
      <quorate:approval><quorate:participant groups="g7"/></quorate:approval>
    </extensionElements>
  </userTask>
  <sequenceFlow id="to-end" sourceRef="ask" targetRef="done"/>
  <endEvent id="done"/>
</process>"#;

/// Measures both sizes in turns, each on a fresh node, with one request in flight.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let mut runs = Vec::new();
    for _ in 0..options.runs {
        runs.push((costs(1, options).await?, costs(10, options).await?));
    }
    for (at, job) in ["absence", "group_task", "deployment"].into_iter().enumerate() {
        let (small, large): (Vec<_>, Vec<_>) = runs.iter().map(|it| (it.0[at], it.1[at])).unzip();
        let ratios = Vec::from_iter(small.iter().zip(&large).map(|(small, large)| large / small));
        figure::print(&format!("growth_{job}_small_cpu_ms"), &small, "ms");
        figure::print(&format!("growth_{job}_large_cpu_ms"), &large, "ms");
        figure::print(&format!("growth_{job}_ratio"), &ratios, "times");
    }
    Ok(())
}

/// CPU time of an absence, a task and a deployment, in a company of `times` the small size.
async fn costs(times: usize, options: &Options) -> Result<[f64; 3], String> {
    let servers = Servers::start(1, options).await?;
    let client = &connections(&servers, 1).await?[0];
    let (people, definitions) = (times * SMALL.0, times * SMALL.1);
    let row = |it: usize| format!("p{it},Person {it},g{},p{}\n", it / 5, it / 10);
    let content = format!("id,name,groups,leader\n{}", String::from_iter((0..people).map(row)));
    let import = v1::ImportDirectoryRequest { content: content.into(), ..Default::default() };
    client.call(import).await.map_err(|error| error.to_string())?;
    deploy(client, GROUP_TASK).await?;
    for first in (0..definitions).step_by(SMALL.1) {
        let processes = (first..first + SMALL.1).map(|it| empty_process(2 * it));
        deploy(client, &String::from_iter(processes)).await?;
    }

    let absence = async |it: usize| {
        let away = v1::Absence {
            substitute: "p0".into(),
            from_ms: LATER_MS,
            until_ms: LATER_MS + 1,
            ..Default::default()
        };
        let person_id = format!("p{}", 1 + it * (people / JOBS));
        let set = v1::SetAbsencesRequest { person_id, absences: vec![away] };
        client.call(set).await.map(drop).map_err(|error| error.to_string())
    };
    let task = async |_| {
        let start =
            v1::StartInstanceRequest { definition_key: "five".into(), ..Default::default() };
        client.call(start).await.map(drop).map_err(|error| error.to_string())
    };
    // The new keys stand among the old ones.
    let new = |it: usize| 2 * it * (definitions / DEPLOYMENTS) + 1;
    let deployment = async |it| deploy(client, &empty_process(new(it))).await;
    Ok([
        cost(&servers, JOBS, absence).await?,
        cost(&servers, JOBS, task).await?,
        cost(&servers, DEPLOYMENTS, deployment).await?,
    ])
}

/// CPU time of one job among `count`.
async fn cost(
    servers: &Servers,
    count: usize,
    job: impl AsyncFn(usize) -> Result<(), String>,
) -> Result<f64, String> {
    servers.rest().await;
    let cpu = servers.cpu();
    for it in 0..count {
        job(it).await?;
    }
    Ok(servers.cpu_ms_since(cpu) / count as f64)
}

fn empty_process(it: usize) -> String {
    format!(r#"<process id="d{it}" isExecutable="true"><startEvent id="s{it}"/></process>"#)
}

async fn deploy(client: &Client, processes: &str) -> Result<(), String> {
    let model = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
            targetNamespace="https://quorate.dev/bench">{processes}</definitions>"#
    );
    deploy_model(client, "growth.bpmn", &model).await
}
