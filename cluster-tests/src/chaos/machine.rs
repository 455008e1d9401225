//! What faults need of the machine, and whether it allows that.

use std::process::Command;
use std::sync::OnceLock;

use crate::skip::Lack;

/// Something that not every machine allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    /// XFS on loop devices.
    Mounts,
    /// Network namespaces with `nft`.
    Networks,
    /// `strace` on a running process.
    Tracing,
}

const TRY_MOUNTS: &str = r#"d=$(mktemp -d); trap 'rm -r "$d"' EXIT
    truncate -s 1G "$d/image" && mkfs.xfs -q "$d/image" && unshare --mount mount -o loop "$d/image" "$d""#;
const TRY_NETWORKS: &str = r#"unshare --net sh -ec 'ip link add hub type bridge; ip link add type veth
    nft "add table ip t; add chain ip t c; add rule ip t c numgen random mod 2 0 counter drop"'"#;
const TRY_TRACING: &str = "sleep 1 & strace -o /dev/null -p $!";

impl Need {
    /// Tries it once. Returns what the machine lacks or forbids.
    pub(super) fn lack(self) -> Option<&'static Lack> {
        static LACKS: [OnceLock<Option<Lack>>; 3] = [const { OnceLock::new() }; 3];
        let (what, tools, attempt) = match self {
            Self::Mounts => ("mounting XFS", ["mkfs.xfs", "xfs_io"].as_slice(), TRY_MOUNTS),
            Self::Networks => ("making networks", ["ip", "nft"].as_slice(), TRY_NETWORKS),
            Self::Tracing => ("tracing a process", ["strace"].as_slice(), TRY_TRACING),
        };
        let find = || {
            let is_missing = |tool: &&&str| try_shell(&format!("command -v {tool}")).is_err();
            if let Some(tool) = tools.iter().find(is_missing) {
                return Some(Lack::Tool((*tool).to_owned()));
            }
            let what = format!("{what} is forbidden here ({})", try_shell(attempt).err()?);
            Some(Lack::Other { what, how: "run as root, on a machine that allows it" })
        };
        LACKS[self as usize].get_or_init(find).as_ref()
    }
}

/// Only root has the tools of administrators on its path.
const PATH: &str = "PATH=$PATH:/usr/sbin:/sbin";

/// Runs shell commands, and returns what they print.
///
/// # Panics
/// If one fails.
pub(super) fn shell(script: &str) -> String {
    try_shell(script).unwrap_or_else(|why| panic!("`{script}` failed: {why}"))
}

/// The same, but a failure is returned.
pub(super) fn try_shell(script: &str) -> Result<String, String> {
    let script = format!("{PATH}; {script}");
    let output = Command::new("sh").args(["-ec", &script]).output().expect("sh can be run");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}
