//! Measures jobs: how many one stream leases and completes, and how soon a waiting worker has a new one.

use std::time::{Duration, Instant};

use quorate_client::{Client, Error, api as v1};

use crate::approval::{connections, deploy_model, start_all};
use crate::server::Servers;
use crate::{Options, figure};

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://quorate.dev/bench">
  <process id="job" isExecutable="true">
    <startEvent id="start"/><serviceTask id="book" quorate:jobType="book"/><endEvent id="end"/>
    <sequenceFlow sourceRef="start" targetRef="book"/><sequenceFlow sourceRef="book" targetRef="end"/>
  </process>
</definitions>"#;
/// Jobs that the worker has at a time.
const JOBS_MAX: u32 = 256;
/// Jobs of one measurement of an idle worker.
const HINTS: usize = 300;

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers = Servers::start(1, options).await?;
    let connections = connections(&servers, options.connections).await?;
    let (client, count) = (&connections[0], options.instances);
    deploy_model(client, "job.bpmn", MODEL).await?;
    let [mut hint_ms, mut per_s, mut cpu_ms] = [const { Vec::new() }; 3];
    for _ in 0..options.runs {
        hint_ms.push(hint(client).await.map_err(|error| error.to_string())?);
    }
    for _ in 0..options.runs {
        start_all(&connections, count, |_| start()).await?;
        let (since, cpu) = (Instant::now(), servers.cpu());
        work(client, count).await.map_err(|error| error.to_string())?;
        per_s.push(count as f64 / since.elapsed().as_secs_f64());
        cpu_ms.push(servers.cpu_ms_since(cpu) / count as f64);
    }
    figure::print("jobs_per_s", &per_s, "1/s");
    figure::print("jobs_cpu_ms", &cpu_ms, "ms");
    figure::print("job_hint_p50_ms", &hint_ms, "ms");
    Ok(())
}

fn start() -> v1::StartInstanceRequest {
    v1::StartInstanceRequest {
        definition_key: "job".into(),
        variables_json: r#"{"amount":1250.50}"#.into(),
        view: v1::View::None.into(),
        ..Default::default()
    }
}

fn wanted() -> v1::ActivateJobsRequest {
    v1::ActivateJobsRequest {
        job_type: "book".into(),
        worker: "bench".into(),
        jobs_max: JOBS_MAX,
        ..Default::default()
    }
}

fn results(jobs: &[v1::Job]) -> Vec<v1::JobResult> {
    jobs.iter()
        .map(|it| v1::JobResult {
            job_key: it.key,
            variables_json: r#"{"booked":true}"#.into(),
            ..Default::default()
        })
        .collect()
}

/// Completes jobs until this many results are durable.
async fn work(client: &Client, mut count: usize) -> Result<(), Error> {
    let mut stream = client.stream_jobs(wanted()).await?;
    while count > 0 {
        let reply = stream.receive().await?;
        stream.report(results(&reply.jobs));
        count -= reply.receipts.iter().filter(|it| it.refusal.is_none()).count();
    }
    Ok(())
}

/// The median time from sending a start until the worker has its job. Both commits are in it.
async fn hint(client: &Client) -> Result<f64, Error> {
    let (mut stream, mut times) = (client.stream_jobs(wanted()).await?, Vec::new());
    for _ in 0..HINTS {
        tokio::time::sleep(Duration::from_millis(5)).await;
        let since = Instant::now();
        client.call(start()).await?;
        let reply = stream.receive().await?;
        times.push(since.elapsed());
        stream.report(results(&reply.jobs));
        stream.receive().await?;
    }
    Ok(figure::quantile_ms(&mut times, 0.5))
}
