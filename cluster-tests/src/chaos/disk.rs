//! The disk of a node: a file system of its own that can lose power or fill up, and syncs that are
//! slow or fail.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::fs::{FallocateFlags, fallocate};
use rustix::process::{Pid, Signal, kill_process};

use super::machine::{shell, try_shell};

/// XFS on a loop device, mounted at a data folder. Only what is written takes room on the real disk.
pub(super) struct Disk {
    image: PathBuf,
    folder: PathBuf,
}

impl Disk {
    pub(super) fn new(folder: PathBuf) -> Self {
        let disk = Self { image: folder.with_extension("xfs"), folder };
        let Self { image, folder } = &disk;
        shell(&format!("truncate -s 2G {image:?}; mkfs.xfs -q {image:?}; mkdir {folder:?}"));
        shell(&format!("mount -o loop {image:?} {folder:?}"));
        disk
    }

    /// Stops the file system at once. What was not synced is lost.
    pub(super) fn cut_power(&self) {
        shell(&format!("xfs_io -x -c shutdown {:?}", self.folder));
    }

    /// Mounts it again, after its node has ended.
    pub(super) fn give_power(&self) {
        let Self { image, folder } = self;
        shell(&format!("umount {folder:?}; mount -o loop {image:?} {folder:?}"));
    }

    /// Takes all free room, until the file is dropped.
    pub(super) fn fill(&self) -> File {
        let filler = tempfile::tempfile_in(&self.folder).expect("the disk has room");
        let mut end = 0;
        for bytes in [1 << 28, 1 << 24, 1 << 20, 1 << 16, 1 << 12] {
            while fallocate(&filler, FallocateFlags::empty(), end, bytes).is_ok() {
                end += bytes;
            }
        }
        filler
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // If this fails, the mount ends with the namespace of the round.
        let _busy = try_shell(&format!("umount --lazy {:?}", self.folder));
    }
}

/// `strace`, which changes the syncs of a process until it is dropped.
pub(super) struct Tracer {
    strace: Child,
    output: PathBuf,
}

impl Tracer {
    /// `change` is what `strace -e inject` takes, such as `error=EIO`.
    pub(super) fn attach(process: Pid, change: &str, folder: &Path) -> Self {
        let output = folder.join(format!("strace-{}", uuid::Uuid::now_v7()));
        let mut strace = Command::new("strace");
        strace.args(["-f", "-e", "trace=fsync,fdatasync", "-e"]);
        strace.arg(format!("inject=fsync,fdatasync:{change}")).arg("-o").arg(&output);
        strace.arg("-p").arg(process.as_raw_nonzero().to_string()).stderr(Stdio::null());
        Self { strace: strace.spawn().expect("strace can be run"), output }
    }

    /// How many syncs it has changed.
    pub(super) fn changed(&self) -> usize {
        let printed = std::fs::read_to_string(&self.output).unwrap_or_default();
        printed.matches("(INJECTED)").count() + printed.matches("(DELAYED)").count()
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        // An error means that it has ended with its process.
        let _gone = kill_process(Pid::from_child(&self.strace), Signal::TERM);
        let _ended = self.strace.wait();
    }
}
