//! Compares the approval with the same one in Camunda 7 and in Flowable, each embedded, with its own PostgreSQL.
//!
//! Their JVMs live through all turns, because they need long to compile their code. `engines/Approvals.java`
//! makes their load, and reads their CPU time.

use std::error::Error;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::Options;
use crate::approval::{Sample, closed_loop};
use crate::compare::warm;
use crate::server::{free_ports, new_folder};

const ENGINES: [&str; 2] = ["camunda", "flowable"];
const CLASSPATH: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath";

type Done<T> = Result<T, Box<dyn Error>>;

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    run(options).await.map_err(|error| error.to_string())
}

async fn run(options: &Options) -> Done<()> {
    let folder = new_folder(options)?;
    let folder = folder.path();
    std::fs::write(folder.join("pom.xml"), include_str!("../engines/pom.xml"))?;
    std::fs::write(folder.join("Approvals.java"), include_str!("../engines/Approvals.java"))?;
    let mut maven = Command::new("mvn");
    maven
        .args(["--batch-mode", "--quiet", "-Dmdep.outputFile=jars", CLASSPATH])
        .current_dir(folder);
    let fetched = maven.output().map_err(|error| format!("mvn: {error}; install Maven"))?;
    if !fetched.status.success() {
        return Err(String::from_utf8_lossy(&fetched.stdout).into());
    }
    let mut engines = Vec::new();
    for name in ENGINES {
        let mut engine = Embedded::start(name, folder, options)?;
        engine.load(options.clients, options.jvm_warmup)?;
        engines.push((engine, Vec::new()));
    }
    for _ in 0..options.runs {
        let own = closed_loop(&warm(1, options).await?, options, options.window()).await?;
        for (engine, turns) in &mut engines {
            turns.push([own, engine.load(options.clients, options.seconds)?]);
        }
    }
    for (name, (_, turns)) in ENGINES.into_iter().zip(&engines) {
        Sample::compare(name, ["quorate", name], turns);
    }
    Ok(())
}

/// A JVM with an engine. It ends with its input, and takes its database with it.
struct Embedded(Child);

impl Embedded {
    fn start(name: &str, folder: &Path, options: &Options) -> Done<Self> {
        let jars = std::fs::read_to_string(folder.join("jars"))?;
        let port = free_ports(1)?[0].to_string();
        let mut java = Command::new("java");
        java.args(["-classpath", &jars, "Approvals.java", name, &port]).current_dir(folder);
        java.arg(options.folder().canonicalize()?).stdin(Stdio::piped()).stdout(Stdio::piped());
        Ok(Self(java.spawn().map_err(|error| format!("java: {error}; install a JDK"))?))
    }

    fn load(&mut self, clients: usize, seconds: u64) -> Done<Sample> {
        writeln!(self.0.stdin.as_ref().expect("it is a pipe"), "{clients} {seconds}")?;
        let mut line = String::new();
        BufReader::new(self.0.stdout.as_mut().expect("it is a pipe")).read_line(&mut line)?;
        let numbers: Vec<f64> =
            line.split_whitespace().map(str::parse).collect::<Result<_, _>>()?;
        let [count, cpu_ms, per_s, p50_ms, p99_ms] = numbers[..] else {
            return Err("the engine has ended; see its messages above".into());
        };
        Ok(Sample { count, cpu_ms, per_s, p50_ms, p99_ms })
    }
}

impl Drop for Embedded {
    fn drop(&mut self) {
        // `wait` closes the input first.
        let _status = self.0.wait();
    }
}
