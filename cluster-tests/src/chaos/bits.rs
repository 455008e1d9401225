//! Faults that turn a bit in a file of a node. The node must heal without any help.

use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use rand::RngExt as _;
use rand::seq::IndexedRandom as _;

use super::rig::{Rig, Step};

/// A check of the files mostly rests, so on a busy machine it takes longer than one wait.
const CHECK_WAITS_MAX: usize = 4;
/// The folders with the state.
pub(super) const STATE: &[&str] = &["state", "snapshots"];
/// The folder with the log and the votes.
pub(super) const LOG: &[&str] = &["log"];

/// Turns one bit in each of these nodes, and waits until each has found all its files sound.
pub(super) async fn turn(rig: &mut Rig, nodes: &[u64], folders: &[&str]) -> Step {
    let checks = spoil(rig, nodes, folders);
    until_checked(rig, &checks).await
}

/// The node is killed again and again while it heals.
pub(super) async fn turn_and_kill(rig: &mut Rig, node: u64) -> Step {
    spoil(rig, &[node], STATE);
    for _ in 0..3 {
        rig.hold(50..1_200).await;
        rig.until("the node runs", async || Some(())).await?;
        rig.cluster.kill(node);
        forget_healings(rig, node);
        rig.start(node);
    }
    until_checked(rig, &[(node, checks(rig, node))]).await
}

/// Returns how many checks each node had passed before.
fn spoil(rig: &mut Rig, nodes: &[u64], folders: &[&str]) -> Vec<(u64, usize)> {
    nodes.iter().for_each(|node| rig.cluster.kill(*node));
    let before = nodes.iter().map(|node| (*node, checks(rig, *node))).collect();
    for node in nodes.iter().copied() {
        let data = rig.cluster.data(node);
        let mut files = Vec::from_iter(folders.iter().flat_map(|it| files_in(&data.join(it))));
        files.sort();
        // Large files are hit more often, but the small ones that describe them get their turn too.
        let chosen = files.choose_weighted(&mut rig.random, |(_, bytes)| bytes.isqrt());
        let (path, bytes) = chosen.expect("the folder has files");
        let (at, bit) = (rig.random.random_range(0..*bytes), rig.random.random_range(0..8));
        let file = std::fs::File::options().read(true).write(true).open(path).expect("it opens");
        let mut byte = [0];
        file.read_exact_at(&mut byte, at).expect("it can be read");
        file.write_all_at(&[byte[0] ^ 1 << bit], at).expect("it can be written");
        file.sync_all().expect("it can be synced");
        rig.shop.recorder.fault(format!("bit {bit} of byte {at} of {} turns", path.display()));
        forget_healings(rig, node);
        rig.start(node);
    }
    before
}

/// A real disk fails less often than that of a round, so the node shall not pause.
fn forget_healings(rig: &Rig, node: u64) {
    let _there_were_none = std::fs::remove_file(rig.cluster.data(node).join("healings"));
}

async fn until_checked(rig: &Rig, before: &[(u64, usize)]) -> Step {
    let is_sound = async || before.iter().all(|it| checks(rig, it.0) > it.1).then_some(());
    for _ in 1..CHECK_WAITS_MAX {
        match rig.until("the damaged nodes heal", &is_sound).await {
            Err(late) if late.rule == "heals" => {}
            ended => return ended,
        }
    }
    rig.until("the damaged nodes heal", is_sound).await
}

fn checks(rig: &Rig, node: u64) -> usize {
    rig.cluster.printed(node).matches("files_checked").count()
}

/// The files that RocksDB reads, with their sizes.
fn files_in(folder: &Path) -> Vec<(PathBuf, u64)> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_read = [".sst", ".log", "MANIFEST", "CURRENT"].iter().any(|it| name.contains(it));
        match entry.metadata() {
            Ok(it) if it.is_dir() => files.extend(files_in(&entry.path())),
            Ok(it) if is_read && it.len() > 0 => files.push((entry.path(), it.len())),
            Ok(_) | Err(_) => {}
        }
    }
    files
}
