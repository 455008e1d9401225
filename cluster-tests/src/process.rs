//! One server process. It is always ended, even if the test fails.

use std::fs::{File, OpenOptions};
use std::io::PipeReader;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::binary::server_binary;
use crate::clock::Clock;

/// A running server. Dropping it kills the process.
#[derive(Debug)]
pub struct Server {
    child: Child,
    note: PathBuf,
}

impl Server {
    /// Starts `quorate` with `arguments` and appends its output to `log`. The id of the process is
    /// written to `notes`, so that the cleaning process of the cluster finds it if the test is
    /// killed.
    ///
    /// # Panics
    /// If the program can't be run.
    #[must_use]
    pub fn spawn(arguments: &[&str], log: &Path, notes: &Path) -> Self {
        let mut command = Command::new(server_binary());
        command.args(arguments);
        Self::run(command, append(log), notes)
    }

    /// Starts another program than the one under test.
    ///
    /// # Panics
    /// If it can't be run.
    #[must_use]
    pub fn spawn_program(command: Command, log: &Path, notes: &Path) -> Self {
        Self::run(command, append(log), notes)
    }

    /// Starts a node whose files can't grow beyond `blocks` of 512 bytes. A write beyond that fails
    /// as on a full disk.
    ///
    /// # Panics
    /// If the program can't be run.
    #[must_use]
    pub fn spawn_limited(config: &Path, blocks: u64, log: &Path, notes: &Path) -> Self {
        Self::run(limited(config, &blocks.to_string()), append(log), notes)
    }

    /// Starts a node that uses a clock of the test.
    ///
    /// # Panics
    /// If the program can't be run.
    #[must_use]
    pub fn spawn_with_clock(config: &Path, clock: &Clock, log: &Path, notes: &Path) -> Self {
        let mut command = Command::new(server_binary());
        command.arg("server").arg("--config").arg(config);
        clock.give_to(&mut command);
        Self::run(command, append(log), notes)
    }

    /// Starts a node that prints into a pipe. The pipe gets full if nobody reads it. If `blocks` is
    /// given, it limits the files as in [`Server::spawn_limited`].
    ///
    /// # Panics
    /// If the program can't be run.
    #[must_use]
    pub fn spawn_piped(config: &Path, blocks: Option<u64>, notes: &Path) -> (Self, PipeReader) {
        let (reader, writer) = std::io::pipe().expect("the system has pipes");
        let blocks = blocks.map_or_else(|| "unlimited".to_owned(), |blocks| blocks.to_string());
        (Self::run(limited(config, &blocks), OwnedFd::from(writer), notes), reader)
    }

    fn run(mut command: Command, out: impl Into<OwnedFd>, notes: &Path) -> Self {
        let out = out.into();
        let err = out.try_clone().expect("an open file can be cloned");
        let child = command
            .stdin(Stdio::null())
            .stdout(out)
            .stderr(err)
            .spawn()
            .expect("the server's program can be run");
        let note = notes.join(child.id().to_string());
        std::fs::write(&note, "").expect("the folder of a test can be written");
        Self { child, note }
    }

    /// Id of the process.
    #[must_use]
    pub fn pid(&self) -> Pid {
        Pid::from_child(&self.child)
    }

    /// Sends a signal. After STOP it waits until all threads stand still, which takes a while on a busy machine.
    ///
    /// # Panics
    /// If the process is gone.
    pub fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).expect("the process is ours and was not waited for");
        let runs = |thread: std::fs::DirEntry| {
            let stat = std::fs::read_to_string(thread.path().join("stat")).unwrap_or_default();
            stat.rsplit_once(") ").is_some_and(|it| it.1.starts_with(['R', 'S']))
        };
        let threads = || {
            std::fs::read_dir(format!("/proc/{}/task", self.child.id()))
                .into_iter()
                .flatten()
                .flatten()
        };
        while signal == Signal::STOP && threads().any(runs) {
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Kills the process with SIGKILL and waits until it is gone.
    pub fn kill(&mut self) {
        // An error means that the process has already ended.
        let _gone = self.child.kill();
        let _status = self.child.wait();
        let _noted = std::fs::remove_file(&self.note);
    }

    /// The exit status of the process. None while it runs.
    ///
    /// # Panics
    /// If the system can't tell.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("the process is a child of ours")
    }

    /// Waits until the process ends by itself.
    ///
    /// # Panics
    /// If it does not end within `patience`.
    pub fn wait_end(&mut self, patience: Duration) -> ExitStatus {
        let deadline = Instant::now() + patience;
        loop {
            if let Some(status) = self.ended() {
                return status;
            }
            assert!(Instant::now() < deadline, "the server did not end within {patience:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The command that runs a node whose files can't grow beyond `blocks`.
fn limited(config: &Path, blocks: &str) -> Command {
    let mut command = Command::new("sh");
    let script = r#"trap "" XFSZ; ulimit -f "$1"; exec "$2" server --config "$3""#;
    command.args(["-c", script, "limited", blocks]).arg(server_binary()).arg(config);
    command
}

fn append(path: &Path) -> File {
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .expect("the folder of a test can be written")
}

/// Starts a shell that waits for the end of this process, for whatever reason. Then it kills the
/// servers that are still noted, and removes the folder. This is needed because clusters that
/// several tests share are never dropped.
pub(crate) fn reaper(folder: &Path, keep: bool) -> Child {
    let script = r#"read -r _; for p in "$1"/pids/*; do kill -9 "${p##*/}" 2>/dev/null && killed=1; done
        [ -z "$killed" ] || sleep 0.3; [ "$2" = keep ] || rm -rf "$1""#;
    Command::new("sh")
        .args(["-c", script, "reaper"])
        .arg(folder)
        .arg(if keep { "keep" } else { "remove" })
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("sh can be run")
}
