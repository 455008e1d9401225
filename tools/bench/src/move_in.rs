//! Measures `quorate import` on one node, with approvals of another engine that are half way, and then
//! `quorate export`.

use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::server::{self, Servers};
use crate::{Options, figure};

/// A leader approves, and then three people sign.
const FILE: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:flowable="http://flowable.org/bpmn" targetNamespace="bench">
  <process id="leave" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="lead"/>
    <userTask id="lead" flowable:assignee="bob"/><sequenceFlow id="b" sourceRef="lead" targetRef="sign"/>
    <userTask id="sign" flowable:assignee="${signer}">
      <multiInstanceLoopCharacteristics flowable:collection="signers" flowable:elementVariable="signer"/>
    </userTask>
    <sequenceFlow id="c" sourceRef="sign" targetRef="end"/><endEvent id="end"/>
  </process>
</definitions>"#;

/// One of the three has signed. `#` stands for the number of the instance, and `@` for its day.
const INSTANCE: &str = r##"{"type":"instance","id":"#","definition":{"key":"leave","version":1},
"business_key":"leave-#","initiator":"ann","started_at":"@08:00:00Z",
"variables":{"days":3,"reason":"a journey","signers":["cy","dan","eve"]},
"past":[{"id":"1","node":"start","began_at":"@08:00:00Z","ended_at":"@08:00:00Z"},
{"id":"2","node":"lead","began_at":"@08:00:00Z","ended_at":"@09:00:00Z",
"task":{"assignee":"bob","decision":"approve","opinion":"fine"}},
{"id":"3","node":"sign","run":0,"began_at":"@09:00:00Z","ended_at":"@10:00:00Z",
"variables":{"signer":"cy"},"task":{"assignee":"cy","decision":"approve"}}],
"open":[{"id":"4","node":"sign","run":1,"began_at":"@09:00:00Z",
"variables":{"signer":"dan"},"task":{"assignee":"dan"}},
{"id":"5","node":"sign","run":2,"began_at":"@09:00:00Z",
"variables":{"signer":"eve"},"task":{"assignee":"eve"}}]}"##;

/// Each import has a fresh node, so that its peak of memory is its own.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let folder = server::new_folder(options)?;
    let (old, own) = (folder.path().join("old.jsonl"), folder.path().join("own.jsonl"));
    write(&old, options.instances).map_err(|error| format!("write the instances: {error}"))?;
    let mut figures: [(&str, &str, Vec<f64>); 4] = [
        ("move_in_per_second", "1/s", Vec::new()),
        ("move_in_client_peak_mib", "MiB", Vec::new()),
        ("move_in_server_peak_mib", "MiB", Vec::new()),
        ("move_out_per_second", "1/s", Vec::new()),
    ];
    for _ in 0..options.runs {
        let servers = Servers::start(1, options).await?;
        let (per_second, client_mib) = run(options, &servers, "import", &old).await?;
        let server_mib = servers.peak_mib();
        let (out_per_second, _) = run(options, &servers, "export", &own).await?;
        let values = [per_second, client_mib, server_mib, out_per_second];
        figures.iter_mut().zip(values).for_each(|(figure, value)| figure.2.push(value));
    }
    for (name, unit, values) in figures {
        figure::print(name, &values, unit);
    }
    Ok(())
}

fn write(path: &Path, instances: usize) -> std::io::Result<()> {
    let mut file = BufWriter::new(std::fs::File::create(path)?);
    writeln!(file, r#"{{"type":"header","form":1,"source":"bench"}}"#)?;
    writeln!(file, r#"{{"type":"file","name":"leave.bpmn","text":{FILE:?}}}"#)?;
    let line = INSTANCE.replace('\n', "").replace('@', "2025-03-03T");
    for number in 0..instances {
        writeln!(file, "{}", line.replace('#', &number.to_string()))?;
    }
    writeln!(file, r#"{{"type":"end","instances":{instances}}}"#)?;
    file.flush()
}

/// Runs a command to its end. Returns the instances a second, and its peak of memory.
async fn run(
    options: &Options,
    servers: &Servers,
    verb: &str,
    file: &Path,
) -> Result<(f64, f64), String> {
    let failed = |error| format!("quorate {verb}: {error}");
    let (mut command, since) = (Command::new(server::program(options)?), Instant::now());
    command.arg(verb).arg(file).args(["--endpoint", &servers.endpoints[0]]).stdout(Stdio::null());
    let (mut child, mut peak_mib) = (command.spawn().map_err(failed)?, 0.0_f64);
    loop {
        match child.try_wait().map_err(failed)? {
            Some(end) if end.success() => break,
            Some(end) => return Err(format!("quorate {verb} has ended with {end}")),
            None => peak_mib = peak_mib.max(server::peak_mib_of(&child)),
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok((options.instances as f64 / since.elapsed().as_secs_f64(), peak_mib))
}
