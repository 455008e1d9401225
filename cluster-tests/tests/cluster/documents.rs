//! Documents are true: the marked blocks of a page run in order, in one shell, against a fresh node,
//! and what a node measures stands in the guide.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use cluster_tests::{
    CLIENTS_SCRIPT, Cluster, Load, Settings, has_client, is_installed, ports, rest, server_binary,
    take_turn,
};
use rustix::process::{Pid, Signal, kill_process_group};

/// Begins the first line of a block that is run.
const MARK: &str = "# test: ";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Every failing command ends the script. `grep -q` leaves at the first match, which would fail
/// whatever still writes to it: the rest is read for it.
const HEAD: &str = "set -euo pipefail\ngrep() { command grep \"$@\" && cat >/dev/null; }\n";

/// The marked blocks of a page as one script, which names each block before it runs.
fn script(page: &str) -> String {
    let mut script = String::from(HEAD);
    let mut block: Option<String> = None;
    for line in page.lines() {
        match (&mut block, line) {
            (None, "```sh") => block = Some(String::new()),
            (Some(text), "```") => {
                if let Some((name, _)) = text.strip_prefix(MARK).and_then(|it| it.split_once('\n'))
                {
                    let _ = writeln!(script, "echo '-- {name}'\n{text}");
                }
                block = None;
            }
            (Some(text), line) => {
                text.push_str(line);
                text.push('\n');
            }
            (None, _) => {}
        }
    }
    script
}

fn examples_run(page: &str, blocks_min: usize) {
    examples_run_after("", Settings::quick(1), page, blocks_min);
}

/// The same after the lines `before`.
fn examples_run_after(before: &str, settings: Settings, page: &str, blocks_min: usize) {
    let text = std::fs::read_to_string(root().join(page)).expect("the page is there");
    let script = before.to_owned() + &script(&text);
    let blocks = script.matches(MARK).count();
    assert!(blocks >= blocks_min, "{page} has {blocks} marked blocks");
    let cluster = Cluster::start_with(settings);
    let output = bash(&script)
        .current_dir(root())
        .env("TMPDIR", cluster.folder())
        .env("QUORATE_ENDPOINT", cluster.rest(1))
        .output()
        .expect("bash can be run");
    assert!(
        output.status.success(),
        "{page}\n{}\n{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

/// A shell that finds the program under test.
fn bash(script: &str) -> Command {
    let folder = server_binary().parent().expect("the program is in a folder").to_owned();
    let path = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths([folder].into_iter().chain(std::env::split_paths(&path)));
    let mut bash = Command::new("bash");
    bash.args(["-c", script]).env("PATH", path.expect("folders without colons"));
    bash
}

/// The guide starts its own nodes, in an empty folder. Its ports from 7400 are moved to a free hundred.
#[test]
fn the_guide_for_operators_runs_from_top_to_bottom() {
    take_turn(Load::Nodes);
    let guide = std::fs::read_to_string(root().join("docs/operators.md")).expect("it is there");
    // `ports::free` gives out none of these, so no other test takes one meanwhile.
    let hundred =
        (75..100).find(|it| (it * 100..it * 100 + 100).all(ports::is_free)).expect("ports");
    let script = script(&guide).replace("127.0.0.1:74", &format!("127.0.0.1:{hundred}"));
    assert!(script.matches(MARK).count() >= 12, "{script}");
    let folder = tempfile::tempdir().expect("a folder");
    let mut shell = bash(&format!("exec >said 2>&1\n{script}"));
    shell.current_dir(&folder).env("TMPDIR", folder.path()).env("no_proxy", "*").process_group(0);
    let mut shell = shell.spawn().expect("bash can be run");
    let status = shell.wait().expect("it ends");
    let _none_left = kill_process_group(Pid::from_child(&shell), Signal::KILL);
    let said = bash("tail --lines 10 node-*.log; cat said").current_dir(&folder).output();
    assert!(status.success(), "{}", String::from_utf8_lossy(&said.expect("it runs").stdout));
}

#[test]
fn the_guide_names_the_ports_of_the_program() {
    let dump = Command::new(server_binary()).args(["config", "dump"]).output().expect("it runs");
    let settings = String::from_utf8(dump.stdout).expect("settings are text");
    let guide = std::fs::read_to_string(root().join("docs/operators.md")).expect("it is there");
    for port in ["client", "peer", "admin"] {
        let address = settings.lines().find_map(|line| line.strip_prefix(&format!("{port} = ")));
        let row = format!("| {port} | {} |", address.expect("it can be set").trim_matches('"'));
        assert!(guide.contains(&row), "docs/operators.md should say: {row}");
    }
}

#[test]
fn the_guide_has_every_metric_and_no_other() {
    let cluster = Cluster::start_with(Settings::quick(1));
    // Some figures appear with the first request.
    rest::get(&format!("{}/v1/definitions", cluster.rest(1))).expect("the node answers");
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).expect("the node answers");
    let prefix = "# TYPE quorate_";
    let kinds = metrics.text.lines().filter_map(|line| line.strip_prefix(prefix)?.split_once(' '));
    let kinds = kinds.map(|(name, kind)| match kind {
        "counter" => format!("{name}_total"),
        _ => name.to_owned(),
    });
    let guide = std::fs::read_to_string(root().join("docs/operators.md")).expect("it is there");
    let (_, rest) = guide.split_once("\n## Metrics\n").expect("the guide has such a part");
    let rows = rest.lines().skip_while(|line| !line.starts_with("| `"));
    let rows = rows.take_while(|line| line.starts_with('|'));
    let names = rows.flat_map(|row| {
        let cell = row.split('|').nth(1).unwrap_or_default();
        cell.split('`').skip(1).step_by(2).map(|name| name.split('{').next().unwrap_or(name))
    });
    let told: BTreeSet<String> = names.map(str::to_owned).collect();
    assert_eq!(told, kinds.collect::<BTreeSet<_>>());
}

#[test]
fn integrators_read_how_long_a_request_id_counts() {
    let dump = Command::new(server_binary()).args(["config", "dump"]).output().expect("it runs");
    let settings = String::from_utf8(dump.stdout).expect("settings are text");
    let hours = settings.lines().find_map(|line| line.strip_prefix("requests_kept_hours = "));
    let said = format!("acts once, for **{} hours**", hours.expect("it can be set"));
    let page = std::fs::read_to_string(root().join("docs/integrators.md")).expect("it is there");
    assert!(page.contains(&said), "docs/integrators.md should say: {said}");
}

#[test]
fn examples_of_the_directory_are_true() {
    examples_run("docs/directory.md", 4);
}

#[test]
fn examples_for_integrators_are_true() {
    examples_run("docs/integrators.md", 10);
}

#[test]
fn examples_of_approvals_are_true() {
    examples_run("docs/approvals.md", 20);
}

/// Runs the page about events against one of its handlers, with signatures.
fn events_run_with(handler: &str) {
    let (folder, port) = (tempfile::tempdir().expect("a folder"), ports::free(1)[0]);
    let (secret, books) = (folder.path().join("secret"), folder.path().join("books"));
    std::fs::write(&secret, "a secret of both").expect("it can be written");
    let settings = Settings::quick(1)
        .endpoint("endpoints.erp", &format!("http://127.0.0.1:{port}"))
        .with("endpoints.erp", "secret", format!("{{ file = {secret:?} }}"));
    let before = format!(
        r#"export ERP=http://127.0.0.1:{port} HANDLER_SECRET='a secret of both'
        {handler} {port} {books:?} >/dev/null &
        trap "kill $!" EXIT
        curl --silent --retry 60 --retry-delay 1 --retry-connrefused "$ERP"
        [[ $(quorate handler check "$ERP") == WRONG*401* ]] || exit 1
        quorate() {{ [[ $1 != handler ]] || set -- "$@" --secret-env HANDLER_SECRET; command quorate "$@"; }}
        "#
    );
    examples_run_after(&before, settings, "docs/events.md", 6);
}

#[test]
fn events_are_true_with_the_handler_in_rust() {
    events_run_with(env!("CARGO_BIN_EXE_example-handler"));
}

#[test]
fn events_are_true_with_the_handler_in_python() {
    if is_installed("python3", "command -v python3")
        && is_installed("the module sqlite3 of Python", "python3 -c 'import sqlite3'")
    {
        events_run_with("python3 docs/handlers/handler.py");
    }
}

#[test]
fn events_are_true_with_the_handler_in_java() {
    if is_installed("javac", "command -v javac")
        && is_installed("the Java library Gson", "test -f /usr/share/java/gson.jar")
    {
        take_turn(Load::Heavy);
        events_run_with("java -cp /usr/share/java/gson.jar docs/handlers/Handler.java");
    }
}

#[test]
fn examples_of_forms_are_true() {
    examples_run("docs/forms.md", 4);
}

#[test]
fn examples_of_trials_are_true() {
    examples_run("docs/trials.md", 3);
}

#[test]
fn the_page_on_earned_approvals_is_true() {
    examples_run("docs/earned.md", 2);
}

#[test]
fn the_first_approval_is_true() {
    examples_run("docs/first-approval.md", 5);
}

#[test]
fn examples_of_finding_and_mending_are_true() {
    examples_run("docs/finding.md", 5);
}

/// Runs the page about workers with one of the workers that it shows. `program` is None if this machine can't.
fn worker_works(file: &str, program: Option<String>) {
    let read = |path: &str| std::fs::read_to_string(root().join(path)).expect("it is there");
    let file = format!("docs/workers/{file}");
    assert!(read("docs/workers.md").contains(&read(&file)), "the page shows {file}");
    let Some(program) = program else { return };
    let before = format!(
        "{program} ${{QUORATE_ENDPOINT#http://}} >/dev/null 2>&1 &\ntrap \"kill -9 $!\" EXIT\n"
    );
    examples_run_after(&before, Settings::quick(1), "docs/workers.md", 1);
}

fn worker_works_in(language: &str, file: &str) {
    let program = format!("{CLIENTS_SCRIPT:?} run {language} docs/workers/{file}");
    worker_works(file, has_client(language).then_some(program));
}

#[test]
fn the_worker_to_copy_works_in_rust() {
    worker_works("worker.rs", Some(env!("CARGO_BIN_EXE_example-worker").to_owned()));
}

#[test]
fn the_worker_to_copy_works_in_python() {
    worker_works_in("python", "worker.py");
}

#[test]
fn the_worker_to_copy_works_in_typescript() {
    worker_works_in("node", "worker.ts");
}

#[test]
fn the_worker_to_copy_works_in_java() {
    take_turn(Load::Heavy);
    worker_works_in("java", "Worker.java");
}

#[test]
fn the_worker_to_copy_works_in_go() {
    take_turn(Load::Heavy);
    worker_works_in("go", "worker.go");
}

#[test]
fn the_secure_cluster_is_true() {
    if has_client("node") {
        take_turn(Load::Nodes);
        let (clients, port) = ("cluster-tests/clients", ports::free(1)[0]);
        let before = format!(
            r#"export ISSUER=http://127.0.0.1:{port} ERP_SECRET=known-to-erp no_proxy='*'
            {clients}/run.sh run node {clients}/provider.cjs {port} >/dev/null 2>&1 &
            trap 'kill -9 $(jobs -p)' EXIT
            curl --silent --retry 60 --retry-delay 1 --retry-connrefused "$ISSUER/jwks"
            "#
        );
        examples_run_after(&before, Settings::quick(1), "docs/security.md", 11);
    }
}
