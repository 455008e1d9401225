//! The packages, the image and the chart, each around the program under test.

use std::collections::BTreeMap;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use cluster_tests::{
    Cluster, Lack, Load, Settings, eventually, is_installed, server_binary, take_turn,
};
use rustix::process::{Pid, Signal, kill_process};

use crate::operating::{Helper, command, outcome, read, root, run};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The exit code of `docker/with-engine.sh` on a machine without a container engine.
const NO_ENGINE: i32 = 77;

fn check(program: &Path, file: &Path) -> Command {
    let mut check = command(program);
    check.args(["config", "check", "--config"]).arg(file);
    check
}

#[test]
fn what_is_shipped_has_no_planted_bug() {
    let features = |part: &[&str]| {
        let mut tree = command(env!("CARGO"));
        tree.args(["tree", "--frozen", "--edges", "normal,build", "--invert", "planted"]);
        run(tree.args(["--depth", "0", "--format", "[{f}]"]).args(part))
    };
    assert!(features(&["--workspace"]).contains("bugs"));
    assert!(!features(&["--package", "node"]).contains("bugs"));
    let makefile = read("Makefile");
    let (_, recipe) = makefile.split_once("\nbuild:").unwrap();
    assert!(recipe.lines().nth(1).unwrap().ends_with("--package node --bin quorate"));
}

#[test]
fn the_packages_have_a_program_that_runs_and_a_hardened_unit() {
    take_turn(Load::Nodes);
    if !["dpkg-deb", "systemd-analyze"]
        .iter()
        .all(|it| is_installed(it, &format!("command -v {it}")))
    {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    let mut build = command(root().join("packaging/build.sh"));
    let sums = run(build.env("COMPRESSION", "1").arg(server_binary()).arg(at("")));
    let names: Vec<_> = sums.lines().filter_map(|line| line.split_whitespace().nth(1)).collect();
    let [tar, deb] = names[..] else { panic!("{sums}") };
    run(command("tar").arg("-xf").arg(at(tar)).arg("-C").arg(at("")));
    let unpacked = at(tar.trim_end_matches(".tar.gz"));
    run(&mut check(&unpacked.join("quorate"), &unpacked.join("packaging/quorate.toml")));

    assert_eq!(run(command("dpkg-deb").arg("--field").arg(at(deb)).arg("Version")).trim(), VERSION);
    run(command("dpkg-deb").arg("--extract").arg(at(deb)).arg(at("deb")));
    let program = at("deb/usr/bin/quorate");
    run(&mut check(&program, &at("deb/etc/quorate/quorate.toml")));

    let text = |path: PathBuf| std::fs::read_to_string(path).unwrap();
    for (shell, in_tar, in_deb) in [
        ("bash", "quorate.bash", "bash-completion/completions/quorate"),
        ("zsh", "_quorate", "zsh/vendor-completions/_quorate"),
    ] {
        let script = run(command(&program).args(["completions", shell]));
        assert!(text(unpacked.join("completions").join(in_tar)) == script, "{shell}");
        assert!(text(at("deb/usr/share").join(in_deb)) == script, "{shell}");
    }
    for old in ["alerts", "decisions", "directory", "operators", "security", "workers"] {
        let page = text(unpacked.join(format!("docs/{old}.md")));
        let new = page.split(['(', ')']).nth(1).expect("it has a link");
        assert!(unpacked.join("docs").join(new).is_file(), "{page}");
    }

    // systemd looks for the program, which is not installed here.
    let unit = std::fs::read_to_string(at("deb/lib/systemd/system/quorate.service")).unwrap();
    let moved = unit.replace("=/usr/bin/quorate ", &format!("={} ", program.display()));
    std::fs::write(at("quorate.service"), moved).unwrap();
    let mut verify = command("systemd-analyze");
    let said = verify.arg("verify").arg(at("quorate.service")).output().unwrap();
    let complaints = String::from_utf8_lossy(&said.stderr);
    assert!(said.status.success() && !complaints.contains("quorate.service"), "{complaints}");
    // The scale ends at 100 for a unit without any protection.
    let rate = ["security", "--offline=true", "--threshold=20"];
    run(command("systemd-analyze").args(rate).arg(at("quorate.service")));
}

#[test]
fn systemd_hears_of_the_start_before_the_cluster_is_there_and_of_the_stop() {
    let cluster = Cluster::prepare(Settings::quick(2));
    let path = cluster.folder().join("notify");
    let socket = UnixDatagram::bind(&path).unwrap();
    socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let next = || {
        let mut bytes = [0; 256];
        let count = socket.recv(&mut bytes).expect("the node tells something");
        String::from_utf8_lossy(&bytes[..count]).into_owned()
    };
    let mut server = command(server_binary());
    server.args(["server", "--config"]).arg(cluster.config(1)).env("NOTIFY_SOCKET", &path);
    let mut server = Helper(server.stderr(Stdio::null()).spawn().unwrap());
    assert_eq!(next(), "READY=1\nSTATUS=waits for its cluster\n");
    assert!(!cluster.is_ready(1));
    cluster.spawn(2);
    assert_eq!(next(), "STATUS=has joined its cluster\n");
    kill_process(Pid::from_child(&server.0), Signal::TERM).unwrap();
    assert!(next().starts_with("STOPPING=1\n"));
    assert!(server.0.wait().unwrap().success());
}

#[test]
fn killed_containers_lose_nothing() {
    let compose = "command -v docker-compose || docker compose version";
    if !is_installed("docker", "command -v docker") || !is_installed("Docker Compose", compose) {
        return;
    }
    let base = run(command(root().join("docker/base.sh")).arg("path"));
    if !Path::new(base.trim()).exists() {
        let what = "the image has no base".to_owned();
        return Lack::Other { what, how: "run `docker/base.sh make` as root" }.skip();
    }
    take_turn(Load::Heavy);
    let mut test = command(root().join("docker/with-engine.sh"));
    let output = test.arg("docker/kill-test.sh").arg(server_binary()).output().unwrap();
    let [out, err] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    if output.status.code() == Some(NO_ENGINE) {
        let what = err.trim().to_owned();
        return Lack::Other { what, how: "start Docker, or run as root" }.skip();
    }
    assert!(output.status.success() && out.contains("kill test: ok"), "{out}{err}");
}

fn has_helm() -> bool {
    is_installed("Helm", &format!("{:?} version", root().join("packaging/helm.sh")))
}

fn rendered(values: &[&str]) -> Result<String, String> {
    let mut helm = command(root().join("packaging/helm.sh"));
    helm.args(["template", "orders", "packaging/chart"]);
    outcome(helm.args(values.iter().flat_map(|value| ["--set", value])))
}

/// The files of the ConfigMap, by name.
fn configurations(rendered: &str) -> BTreeMap<&str, String> {
    let (mut files, mut lines) = (BTreeMap::new(), rendered.lines().peekable());
    while let Some(line) = lines.next() {
        if let Some(name) = line.trim().strip_suffix(".toml: |") {
            let body = || lines.next_if(|it| it.is_empty() || it.starts_with("    "));
            files.insert(name, std::iter::from_fn(body).collect::<Vec<_>>().join("\n"));
        }
    }
    files
}

#[test]
fn the_chart_gives_each_pod_a_valid_configuration() {
    if !has_helm() {
        return;
    }
    assert!(read("packaging/chart/Chart.yaml").contains(&format!("appVersion: {VERSION}\n")));
    let lint = ["lint", "--strict", "packaging/chart", "--set", "secret=keys"];
    run(command(root().join("packaging/helm.sh")).args(lint));
    assert!(rendered(&[]).unwrap_err().contains("set either `secret`"));
    assert!(rendered(&["insecure=true", "nodes={1,2,2}"]).unwrap_err().contains("twice"));

    let folder = tempfile::tempdir().unwrap();
    let cert = |arguments: &[&str]| {
        run(command(server_binary()).arg("cert").args(arguments).arg("--dir").arg(folder.path()))
    };
    cert(&["authority"]);
    for node in ["1", "2", "3"] {
        cert(&["node", node, "--cluster", "orders"]);
    }
    std::fs::write(folder.path().join("root.token"), "r".repeat(44)).unwrap();
    let more = "config=[retention]\nkeep_finished = 'P90D'";
    for (value, is_insecure) in [("secret=keys", false), ("insecure=true", true)] {
        let all = rendered(&[value, more]).unwrap();
        assert_eq!(all.contains("--insecure"), is_insecure);
        let files = configurations(&all);
        assert_eq!(Vec::from_iter(files.keys().copied()), ["orders-0", "orders-1", "orders-2"]);
        for (text, node) in files.values().zip(1..) {
            assert!(text.contains(&format!("    id = {node}\n")) && text.contains("P90D"));
            let file = folder.path().join("pod.toml");
            let text = text.replace("/etc/quorate/secret", folder.path().to_str().unwrap());
            std::fs::write(&file, text).unwrap();
            run(check(server_binary(), &file).args(is_insecure.then_some("--insecure")));
        }
    }
}

#[tokio::test]
async fn the_hook_of_the_chart_drains_its_own_node() {
    if !has_helm() {
        return;
    }
    let all = rendered(&["insecure=true"]).unwrap();
    let hook = all.lines().find(|line| line.contains("cluster drain")).unwrap();
    let hook = format!("quorate() {{ \"$0\" \"$@\"; }}; {}", hook.trim_start_matches([' ', '-']));
    let cluster = Cluster::start(3);
    // The nodes may not have heard from each other yet. Then the drain is refused.
    eventually("node 2 is drained", async || {
        let mut shell = command("sh");
        shell.args(["-c", &hook]).arg(server_binary()).env("QUORATE_ENDPOINT", cluster.rest(2));
        run(&mut shell);
        let nodes = cluster.status(2).await?.nodes.into_iter();
        nodes.filter(|it| it.drained).map(|it| it.node_id).eq([2]).then_some(())
    })
    .await;
}

#[test]
fn the_chart_refuses_an_upgrade_while_a_node_is_down() {
    if !has_helm() {
        return;
    }
    let all = rendered(&["insecure=true"]).unwrap();
    let part = |mark: &str| all.split("\n---").find(|it| it.contains(mark)).unwrap();
    assert!(part("name: orders-all\n").contains("publishNotReadyAddresses: true"));
    let (_, arguments) = part("helm.sh/hook: pre-upgrade").split_once("args: [").unwrap();
    let (arguments, _) = arguments.split_once(']').unwrap();
    let cluster = Cluster::start(3);
    let hook = |timeout: &str| {
        let mut hook = command(server_binary());
        hook.args(arguments.split(", ")).args(["--timeout", timeout]);
        outcome(hook.env("QUORATE_ENDPOINT", cluster.rest(3)))
    };
    hook("60s").unwrap();
    cluster.kill(1);
    // The others take a moment to miss it.
    assert!((0..600).any(|_| hook("1s").is_err()));
}
