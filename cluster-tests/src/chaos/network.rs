//! A network namespace for each node, all on one bridge, and packets that `nft` drops.
//!
//! The bridge and the rules are in the namespace of the round. Never use this outside of one.

use std::io::Read as _;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use super::machine::shell;

/// The address of the round itself: of its clients, proxies and handler.
pub(super) const HUB: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);

/// The address of a node.
pub(super) fn host(node: u64) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, u8::try_from(node).expect("a round has few nodes"))
}

/// Makes the bridge, and a chain for the packets from the nodes and one for those to them.
pub(super) fn make_hub() {
    // Without an address of its own, a bridge changes it when a node joins.
    shell(&format!(
        "ip link set lo up; ip link add hub address 02:00:00:00:00:01 type bridge
        ip address add {HUB}/24 dev hub; ip link set hub up; nft add table ip chaos
        nft 'add chain ip chaos input {{ type filter hook input priority 0; }}'
        nft 'add chain ip chaos output {{ type filter hook output priority 0; }}'"
    ));
}

/// Drops a part of the packets from one node to another: its calls, and its answers. Each node
/// comes with the port of its proxy.
pub(super) fn drop_packets(from: (u64, u16), to: (u64, u16), percent: u8) {
    let some = format!("numgen random mod 100 '<=' {} counter drop", percent - 1);
    shell(&format!(
        "nft add rule ip chaos input ip saddr {} tcp dport {} {some}
        nft add rule ip chaos output ip daddr {} tcp sport {} {some}",
        host(from.0),
        to.1,
        host(to.0),
        from.1,
    ));
}

/// True if a rule has dropped a packet.
pub(super) fn has_dropped() -> bool {
    shell("nft list table ip chaos").split("packets ").skip(1).any(|it| !it.starts_with('0'))
}

/// Removes all rules.
pub(super) fn mend() {
    shell("nft flush table ip chaos");
}

/// The namespace of a node. A process holds it, and ends with the round because its input does.
pub(super) struct Namespace(Child);

impl Namespace {
    pub(super) fn new(node: u64) -> Self {
        let mut holder = Command::new("unshare");
        holder.args(["--net", "sh", "-c", "echo; exec cat"]);
        let holder = holder.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut made = Self(holder.expect("unshare can be run"));
        let said = made.0.stdout.as_mut().map(|said| said.read_exact(&mut [0]));
        assert!(matches!(said, Some(Ok(()))), "no namespace was made");
        let (pid, host) = (made.0.id(), host(node));
        shell(&format!(
            "ip link add node{node} type veth peer name eth0 netns {pid}
            ip link set node{node} master hub up
            nsenter --target {pid} --net sh -ec 'ip address add {host}/24 dev eth0; ip link set eth0 up'"
        ));
        made
    }

    /// The command that runs a program in it.
    pub(super) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--target", &self.0.id().to_string(), "--net"]).arg(program);
        command
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // This closes its input first.
        let _ended = self.0.wait();
    }
}
