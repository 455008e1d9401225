//! Measures one completion among many parallel runs of one instance, against one among few.

use quorate_client::{Client, Error, api as v1};

use crate::approval::{connections, deploy_model};
use crate::server::Servers;
use crate::{Options, figure};

/// A job that runs for all `items` in parallel. The results are collected.
const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="https://quorate.dev/bench">
  <process id="multi" isExecutable="true">
    <startEvent id="begun"/>
    <sequenceFlow id="to-each" sourceRef="begun" targetRef="each"/>
    <serviceTask id="each">
      <extensionElements><zeebe:taskDefinition type="each"/></extensionElements>
      <multiInstanceLoopCharacteristics>
        <extensionElements>
          <zeebe:loopCharacteristics inputCollection="= items" inputElement="item"
              outputCollection="results" outputElement="= result"/>
        </extensionElements>
      </multiInstanceLoopCharacteristics>
    </serviceTask>
    <sequenceFlow id="to-end" sourceRef="each" targetRef="done"/>
    <endEvent id="done"/>
  </process>
</definitions>"#;

/// Completions of one measurement: a whole large instance, or a hundred small ones.
const JOBS: usize = 10_000;

/// Measures both sizes in turns, with one request in flight.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers = Servers::start(1, options).await?;
    let client = &connections(&servers, 1).await?[0];
    deploy_model(client, "multi.bpmn", MODEL).await?;
    let cost = async |runs| cost(&servers, client, runs).await.map_err(|error| error.to_string());
    let (mut few, mut many) = (Vec::new(), Vec::new());
    for _ in 0..options.runs {
        few.push(cost(100).await?);
        many.push(cost(JOBS).await?);
    }
    figure::print("multi_100_step_cpu_ms", &few, "ms");
    figure::print("multi_10k_step_cpu_ms", &many, "ms");
    Ok(())
}

/// CPU time of one completion in instances with this many runs.
async fn cost(servers: &Servers, client: &Client, runs: usize) -> Result<f64, Error> {
    let variables_json = format!(r#"{{"items":{:?}}}"#, Vec::from_iter(0..runs));
    let start = v1::StartInstanceRequest {
        definition_key: "multi".into(),
        variables_json,
        ..Default::default()
    };
    for _ in 0..JOBS / runs {
        client.call(start.clone()).await?;
    }
    let lease = v1::ActivateJobsRequest {
        fetch: Vec::new(),
        job_type: "each".into(),
        worker: "bench".into(),
        lease_ms: 3_600_000,
        jobs_max: 100,
        wait_ms: 10_000,
    };
    let mut jobs = Vec::new();
    while jobs.len() < JOBS {
        let leased = client.call(lease.clone()).await?.jobs;
        assert!(!leased.is_empty(), "every run has a job");
        jobs.extend(leased.iter().map(|job| job.key));
    }
    jobs.sort_unstable();
    let cpu = servers.cpu();
    for job_key in jobs {
        let variables_json = r#"{"result":true}"#.into();
        client
            .call(v1::CompleteJobRequest { job_key, variables_json, ..Default::default() })
            .await?;
    }
    Ok(servers.cpu_ms_since(cpu) / JOBS as f64)
}
