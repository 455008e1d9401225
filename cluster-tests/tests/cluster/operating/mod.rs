//! What an operator gets beside the program: alerts, a dashboard, spans, packages, an image and a chart.

mod monitoring;
mod spans;
mod packages;

use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use cluster_tests::{Cluster, rest};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).expect("it is there")
}

/// A program that runs in the root of the checkout.
fn command(program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    command.current_dir(root()).env("no_proxy", "*");
    command
}

/// What a command prints, if it succeeds. Otherwise all that it has said.
fn outcome(command: &mut Command) -> Result<String, String> {
    let output = command.output().expect("it can be run");
    let [out, err] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    if output.status.success() { Ok(out.into()) } else { Err(format!("{out}{err}")) }
}

fn run(command: &mut Command) -> String {
    outcome(command).unwrap_or_else(|said| panic!("{command:?}\n{said}"))
}

/// A process that ends with its test.
struct Helper(Child);

impl Drop for Helper {
    fn drop(&mut self) {
        let _ended = self.0.kill().and_then(|()| self.0.wait());
    }
}

fn metrics(cluster: &Cluster, node: u64) -> String {
    rest::get(&format!("{}/metrics", cluster.admin(node))).expect("the node answers").text
}

/// The value of a metric, which is named with its labels.
fn metric(cluster: &Cluster, node: u64, name: &str) -> f64 {
    let (all, start) = (metrics(cluster, node), format!("quorate_{name} "));
    let value = all.lines().find_map(|line| line.strip_prefix(&start));
    value.unwrap_or_else(|| panic!("no {name} in\n{all}")).parse().expect("a number")
}
