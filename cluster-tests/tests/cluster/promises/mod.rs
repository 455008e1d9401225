//! Holds every release to the two promises of `docs/operate/upgrade.md`: what was written
//! against it still works, and what it has stored still opens.
//!
//! Each release has a record in `cluster-tests/releases/`. Nothing here may change a record.

mod first_client;
mod first_data;
mod first_programs;
mod node;
mod scenario;
mod stored;
mod surface;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use node::Node;
use stored::Way;
use surface::Surface;

/// The list of releases. Each line has a version and a commit.
const RELEASED: &str = "tools/xtask/released.txt";
/// The variable that asks for a new record. It names the source tree of the release.
const RECORD: &str = "QUORATE_RECORD";

#[test]
fn the_data_folder_of_every_release_opens() {
    for_every_release(|record| stored::check(record, Way::Folder));
}

#[test]
fn the_backup_of_every_release_is_restored() {
    for_every_release(|record| stored::check(record, Way::Backup));
}

#[test]
fn the_sources_offer_what_every_release_offered() {
    let surface = Surface::of_sources(root());
    for_every_release(|record| surface.check(record));
}

#[test]
fn the_program_offers_what_every_release_offered() {
    let node = Node::empty();
    // A metric has its labels only after something was counted.
    scenario::play(&node);
    let surface = Surface::of_program(&node, root());
    for_every_release(|record| [surface.check(record), surface::settings::check(record)].concat());
    surface.check_first_release(&node);
}

/// Without the variable the record is thrown away, and only shows that the next release can be recorded.
#[test]
fn record() {
    let draft = tempfile::tempdir().unwrap();
    let Some(tree) = std::env::var_os(RECORD) else { return write_record(root(), draft.path()) };
    let printed = output(node::program().arg("--version"));
    let record = folder_of(printed.split_whitespace().last().expect("it prints a version"));
    assert!(!record.exists(), "{} is there already; a record never changes", record.display());
    write_record(&root().join(tree), draft.path());
    fs::create_dir_all(&record).unwrap();
    for file in fs::read_dir(draft.path()).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), record.join(file.file_name())).unwrap();
    }
}

fn write_record(tree: &Path, record: &Path) {
    Surface::of_sources(tree).write(record);
    let node = Node::empty();
    let played = scenario::play(&node);
    Surface::of_program(&node, tree).write(record);
    surface::settings::write(record);
    stored::write(&node, played, record);
}

/// Fails with everything that `check` finds wrong in any record.
fn for_every_release(check: impl Fn(&Path) -> Vec<String>) {
    let released = read(&root().join(RELEASED));
    let versions = Vec::from_iter(released.lines().filter_map(|it| it.split_whitespace().next()));
    assert!(!versions.is_empty(), "{RELEASED} names no release");
    let mut broken = Vec::new();
    for version in versions {
        let record = folder_of(version);
        assert!(record.is_dir(), "{version} has no record; CONTRIBUTING.md says how to make it");
        broken.extend(check(&record).iter().map(|problem| format!("{version}: {problem}")));
    }
    assert!(broken.is_empty(), "a promise is broken (CONTRIBUTING.md):\n{}", broken.join("\n"));
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this crate stands in the root")
}

fn folder_of(version: &str) -> PathBuf {
    root().join("cluster-tests/releases").join(version)
}

/// The folder of a crate in a source tree. Release 0.1.0 has its crates in the root.
fn crate_in(tree: &Path, name: &str) -> PathBuf {
    let places = [tree.join("crates").join(name), tree.join(name)];
    let found = places.into_iter().find(|place| place.join("Cargo.toml").is_file());
    found.unwrap_or_else(|| panic!("{} has no crate in a folder {name}", tree.display()))
}

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|error| panic!("read {}: {error}", file.display()))
}

/// What a command prints. It must succeed.
fn output(command: &mut Command) -> String {
    let done = command.output().unwrap_or_else(|error| panic!("start {command:?}: {error}"));
    assert!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    String::from_utf8(done.stdout).unwrap()
}
