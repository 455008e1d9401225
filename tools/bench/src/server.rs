//! The measured servers: processes with their own folders, and their CPU time and memory as the
//! system reports them.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::Options;

/// Linux reports CPU time in hundredths of a second to every program.
const TICKS_PER_S: f64 = 100.0;
const READY_MAX: Duration = Duration::from_secs(60);

/// Servers of one cluster. Dropping them kills the processes and removes their data.
pub(crate) struct Servers {
    children: Vec<Child>,
    /// `http://host:port` of each.
    pub(crate) endpoints: Vec<String>,
    /// What their clients sign in with.
    pub(crate) token: Option<String>,
    admin: Vec<SocketAddr>,
    folder: TempDir,
}

impl Servers {
    /// Starts a cluster of `count` nodes and waits until each serves.
    pub(crate) async fn start(count: usize, options: &Options) -> Result<Self, String> {
        Self::start_with(count, options, "").await
    }

    /// The same with more sections in the configuration.
    pub(crate) async fn start_with(
        count: usize,
        options: &Options,
        more: &str,
    ) -> Result<Self, String> {
        Self::start_in(new_folder(options)?, count, options, more).await
    }

    /// The same with a root token.
    pub(crate) async fn start_with_sign_in(
        count: usize,
        options: &Options,
    ) -> Result<Self, String> {
        let (folder, token) = (new_folder(options)?, uuid::Uuid::new_v4().to_string());
        let file = folder.path().join("root");
        std::fs::write(&file, &token).map_err(|error| format!("{}: {error}", file.display()))?;
        let access = format!("[access]\nroot_token_file = '{}'\n", file.display());
        let mut servers = Self::start_in(folder, count, options, &access).await?;
        servers.token = Some(token);
        Ok(servers)
    }

    async fn start_in(
        folder: TempDir,
        count: usize,
        options: &Options,
        more: &str,
    ) -> Result<Self, String> {
        let ports = free_ports(count * 3)?;
        let mut servers = Self {
            children: Vec::new(),
            endpoints: Vec::new(),
            token: None,
            admin: Vec::new(),
            folder,
        };
        let peers: Vec<String> = (0..count)
            .map(|at| {
                format!("{{ id = {}, address = \"127.0.0.1:{}\" }}", at + 1, ports[at * 3 + 1])
            })
            .collect();
        for at in 0..count {
            let of = &ports[at * 3..at * 3 + 3];
            let data = servers.data_of(at);
            let partitions = options
                .partitions
                .map_or_else(String::new, |count| format!("partitions = {count}\n"));
            let text = format!(
                "[node]\nid = {}\ndata = {data:?}\n[cluster]\nid = \"bench\"\n{partitions}peers = [{}]\n\
                 [listen]\nclient = \"127.0.0.1:{}\"\npeer = \"127.0.0.1:{}\"\nadmin = \"127.0.0.1:{}\"\n",
                at + 1,
                peers.join(", "),
                of[0],
                of[1],
                of[2],
            );
            let config = data.with_extension("toml");
            std::fs::write(&config, text + more)
                .map_err(|error| format!("{}: {error}", config.display()))?;
            let arguments = ["server", "--config", &config.to_string_lossy()];
            servers.children.push(spawn(options, &arguments, &data.with_extension("log"))?);
            servers.endpoints.push(format!("http://127.0.0.1:{}", of[0]));
            servers.admin.push(SocketAddr::from(([127, 0, 0, 1], of[2])));
        }
        for at in 0..count {
            let log = servers.folder.path().join(format!("node-{}.log", at + 1));
            wait_ready(servers.admin[at], &mut servers.children[at], &log).await?;
        }
        Ok(servers)
    }

    /// CPU time of all servers so far, user and system.
    pub(crate) fn cpu(&self) -> Duration {
        self.children.iter().map(|child| cpu_of(child.id())).sum()
    }

    /// Milliseconds of CPU time since [`Self::cpu`] gave `before`.
    pub(crate) fn cpu_ms_since(&self, before: Duration) -> f64 {
        self.cpu().saturating_sub(before).as_secs_f64() * 1_000.0
    }

    /// The data folder of the first node.
    pub(crate) fn data(&self) -> PathBuf {
        self.data_of(0)
    }

    /// The data folder of the node at this index.
    pub(crate) fn data_of(&self, at: usize) -> PathBuf {
        self.folder.path().join(format!("node-{}", at + 1))
    }

    /// Kills the first node, starts it again and waits until it is ready. Returns when it was started.
    pub(crate) async fn restart(&mut self, options: &Options) -> Result<Instant, String> {
        stop(&mut self.children[0]);
        let since = Instant::now();
        self.start_again(0, options).await.map(|()| since)
    }

    /// Sends a signal to the node at this index.
    pub(crate) fn signal(&self, at: usize, signal: Signal) -> Result<(), String> {
        kill_process(Pid::from_child(&self.children[at]), signal).map_err(|error| error.to_string())
    }

    /// Waits for the end of the node at this index, starts it again and waits until it is ready.
    pub(crate) async fn start_again(&mut self, at: usize, options: &Options) -> Result<(), String> {
        // The clients must go on meanwhile, because a node that stops waits for their connections.
        while self.children[at].try_wait().map_err(|error| error.to_string())?.is_none() {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        let data = self.data_of(at);
        let (config, log) = (data.with_extension("toml"), data.with_extension("log"));
        self.children[at] =
            spawn(options, &["server", "--config", &config.to_string_lossy()], &log)?;
        wait_ready(self.admin[at], &mut self.children[at], &log).await
    }

    /// Kills the first node, and starts it again with an empty folder.
    pub(crate) fn wipe_first(&mut self, options: &Options) -> Result<(), String> {
        stop(&mut self.children[0]);
        std::fs::remove_dir_all(self.data()).map_err(|error| error.to_string())?;
        let (config, log) = (self.data().with_extension("toml"), self.data().with_extension("log"));
        let arguments = ["server", "--config", &config.to_string_lossy()];
        self.children[0] = spawn(options, &arguments, &log)?;
        Ok(())
    }

    /// True if the first node reports that it is ready.
    pub(crate) fn is_first_ready(&self) -> bool {
        is_ready(self.admin[0])
    }

    /// Waits until the servers have finished their work in the background.
    pub(crate) async fn rest(&self) {
        for _ in 0..READY_MAX.as_secs() {
            let cpu = self.cpu();
            tokio::time::sleep(Duration::from_secs(2)).await;
            if self.cpu_ms_since(cpu) < 100.0 {
                return;
            }
        }
    }

    /// Resident memory of all servers, in MiB.
    pub(crate) fn resident_mib(&self) -> f64 {
        self.children.iter().map(|child| mib_of(child.id(), "VmRSS:")).sum()
    }

    /// The most resident memory that each server has had so far, together, in MiB.
    pub(crate) fn peak_mib(&self) -> f64 {
        self.children.iter().map(peak_mib_of).sum()
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for child in &mut self.children {
            stop(child);
        }
    }
}

/// The most resident memory that a process has had so far, in MiB.
pub(crate) fn peak_mib_of(child: &Child) -> f64 {
    mib_of(child.id(), "VmHWM:")
}

/// Kills a process and waits for its end.
pub(crate) fn stop(child: &mut Child) {
    // An error means that the process has already ended.
    let _gone = child.kill();
    let _status = child.wait();
}

/// A new folder for data.
pub(crate) fn new_folder(options: &Options) -> Result<TempDir, String> {
    tempfile::Builder::new()
        .prefix("quorate-bench-")
        .tempdir_in(options.folder())
        .map_err(|error| format!("{}: {error}", options.folder().display()))
}

/// Starts the server's program; what it prints goes to `log`.
pub(crate) fn spawn(options: &Options, arguments: &[&str], log: &Path) -> Result<Child, String> {
    let program = program(options)?;
    let out = File::create(log).map_err(|error| format!("{}: {error}", log.display()))?;
    let err = out.try_clone().map_err(|error| error.to_string())?;
    let mut command = Command::new(&program);
    if let Some(cores) = &options.server_cores {
        command = Command::new("taskset");
        command.args(["--cpu-list", cores]).arg(&program);
    }
    command
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(out)
        .stderr(err)
        .spawn()
        .map_err(|error| format!("{}: {error}", command.get_program().display()))
}

pub(crate) fn program(options: &Options) -> Result<PathBuf, String> {
    let found = options.server.clone().map_or_else(|| program_beside("quorate"), Ok);
    found.map_err(|why| format!("{why}; run `make build`, or name one with --server"))
}

/// A program in the folder of this one.
pub(crate) fn program_beside(name: &str) -> Result<PathBuf, String> {
    let own = std::env::current_exe().map_err(|error| error.to_string())?;
    let program = own.with_file_name(name);
    if program.exists() {
        return Ok(program);
    }
    Err(format!("{} is not there", program.display()))
}

/// Ports that nobody listens on.
pub(crate) fn free_ports(count: usize) -> Result<Vec<u16>, String> {
    let held: Result<Vec<TcpListener>, _> =
        (0..count).map(|_| TcpListener::bind("127.0.0.1:0")).collect();
    let ports = held.and_then(|held| {
        held.iter().map(|listener| Ok(listener.local_addr()?.port())).collect::<Result<Vec<_>, _>>()
    });
    ports.map_err(|error| format!("no free port: {error}"))
}

/// Waits until `/health/ready` answers 200.
pub(crate) async fn wait_ready(
    admin: SocketAddr,
    child: &mut Child,
    log: &Path,
) -> Result<(), String> {
    let deadline = Instant::now() + READY_MAX;
    while !is_ready(admin) {
        let ended = child.try_wait().map_err(|error| error.to_string())?;
        if ended.is_some() || Instant::now() > deadline {
            let printed = std::fs::read_to_string(log).unwrap_or_default();
            return Err(format!("the server is not ready ({ended:?}); it printed:\n{printed}"));
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    Ok(())
}

fn is_ready(admin: SocketAddr) -> bool {
    let ask = || -> std::io::Result<String> {
        let mut stream = TcpStream::connect_timeout(&admin, Duration::from_millis(200))?;
        stream.set_read_timeout(Some(Duration::from_millis(500)))?;
        stream.write_all(
            b"GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
        )?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        Ok(answer)
    };
    ask().is_ok_and(|answer| answer.starts_with("HTTP/1.1 200"))
}

fn cpu_of(pid: u32) -> Duration {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The name of the program may contain spaces, so fields are counted after its closing bracket.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    let ticks: f64 = fields.skip(11).take(2).filter_map(|field| field.parse::<f64>().ok()).sum();
    Duration::from_secs_f64(ticks / TICKS_PER_S)
}

fn mib_of(pid: u32, name: &str) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    let kib: f64 = line.trim().trim_end_matches("kB").trim().parse().unwrap_or(0.0);
    kib / 1024.0
}
