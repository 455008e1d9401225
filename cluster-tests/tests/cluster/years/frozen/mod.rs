//! The formats of all releases are frozen: their bytes are on disks, and their programs talk to ours.
//!
//! Each folder here was written by one release, and never changes. Whatever it says must still be true. If a
//! test fails, take the change back, and add a new variant at the end of an enum instead, with a new level.
//! `cargo xtask freeze` adds the folder of a new release.

mod shapes;
mod rows;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use engine::Record;
use raft_store::{Formats, Release, decode, encode};
use serde::Serialize;
use serde::de::DeserializeOwned;

use self::shapes::{Shapes, as_encoded};

fn path(from_root: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(from_root)
}

/// Release 0.1.0 sent these calls in bincode. `protocol_10` in `crates/earlier` translates them, and tests their samples.
const TRANSLATED: [&str; 4] = ["ask", "read", "lead", "backup"];

fn lines(file: &Path) -> Vec<String> {
    std::fs::read_to_string(file).unwrap().lines().map(as_encoded).collect()
}

/// Checks that every line of a frozen file is still true.
fn still_true(file: &Path, now: &[String]) {
    let known = BTreeSet::from_iter(now);
    let gone = Vec::from_iter(lines(file).into_iter().filter(|it| !known.contains(it)).take(10));
    assert!(gone.is_empty(), "{} has this, and this program has not: {gone:#?}", file.display());
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap())
        .collect()
}

/// Frozen values, each after the name of its type.
struct Samples(Vec<(String, Vec<u8>)>);

impl Formats for Samples {
    /// Reads the samples of a type, writes them again, and takes them out.
    fn add<T: Serialize + DeserializeOwned>(&mut self, name: &str) {
        for (_, bytes) in self.0.extract_if(.., |it| it.0 == name) {
            let value: T =
                decode(&bytes).unwrap_or_else(|it| panic!("{name} {}: {it}", hex(&bytes)));
            assert_eq!(hex(&encode(&value)), hex(&bytes), "a {name} is written in another way now");
        }
    }
}

/// The numbers of fields and kinds in the frames between nodes, as their source says them.
fn frames() -> Vec<String> {
    let source = std::fs::read_to_string(path("crates/cluster/src/peer/frame.rs")).unwrap();
    let lines = Vec::from_iter(source.lines().map(str::trim));
    let fields = lines.windows(2).filter(|it| it[0].starts_with("#[prost(")).map(|it| it.join(" "));
    let is_kind = |it: &&&str| it.starts_with(char::is_uppercase) && it.contains(" = ");
    fields.chain(lines.iter().filter(is_kind).map(|it| (*it).to_owned())).collect()
}

/// The made-up memberships of 0.1.0 have one voter, and one node with the next number. No release could store that, and
/// openraft refuses to read it.
fn make_voter_a_node(sample: &mut [u8]) {
    let is_it = |it: &[u8]| matches!(*it, [1, 1, voter, 1, node] if node == voter + 1);
    if let Some(at) = sample.windows(5).position(is_it) {
        sample[at + 4] -= 1;
    }
}

fn records_in(samples: &[(String, Vec<u8>)]) -> Vec<Record> {
    samples.iter().filter(|it| it.0 == "record").map(|it| decode(&it.1).unwrap()).collect()
}

/// Writes the folder of this version.
async fn freeze(folder: &Path, now: &Shapes) {
    let samples = Vec::from_iter(now.samples.iter().map(|it| (it.of.clone(), it.bytes.clone())));
    let files = [
        ("frames.txt", frames()),
        ("shapes.txt", Vec::from_iter(now.lines.clone())),
        ("level.txt", vec![Release::this().level.to_string()]),
        ("samples.txt", samples.iter().map(|it| format!("{} {}", it.0, hex(&it.1))).collect()),
        ("rows.txt", rows::written(records_in(&samples)).await),
    ];
    std::fs::create_dir(folder).expect("a version is frozen once; set a new one in Cargo.toml");
    for (file, lines) in files {
        std::fs::write(folder.join(file), lines.join("\n") + "\n").unwrap();
    }
}

async fn check(release: &Path, now: &Shapes) {
    still_true(&release.join("frames.txt"), &frames());
    // These shapes came up only in the calls that are translated.
    let exempt = Some(release.join("only-in-calls.txt")).filter(|it| it.exists());
    let known = now.lines.iter().cloned().chain(exempt.iter().flat_map(|it| lines(it)));
    still_true(&release.join("shapes.txt"), &Vec::from_iter(known));

    let shapes = lines(&release.join("shapes.txt"));
    let level_of = Release::this().level_of;
    let released: u32 = lines(&release.join("level.txt"))[0].parse().unwrap();
    for sample in now.samples.iter().filter(|it| it.of == "record") {
        let level = level_of(&decode(&sample.bytes).unwrap());
        if let Some(new) = sample.variants.iter().find(|it| !shapes.contains(it)) {
            assert!(
                level > released,
                "`{new}` is new: give it a new level in raft-store/src/level.rs"
            );
        }
        assert!(level <= Release::this().level, "the program does not know the level of a record");
    }

    let split =
        |line: &String| line.split_once(' ').map(|(of, it)| (of.to_owned(), unhex(it))).unwrap();
    let mut samples = Samples(lines(&release.join("samples.txt")).iter().map(split).collect());
    let records = records_in(&samples.0);
    let with_members =
        samples.0.iter_mut().filter(|it| ["members", "append", "chunk"].contains(&&*it.0));
    with_members.for_each(|it| make_voter_a_node(&mut it.1));
    node::formats::formats(&mut samples);
    let unnamed = samples.0.iter().find(|it| !TRANSLATED.contains(&&*it.0));
    assert_eq!(unnamed.map(|it| &it.0), None, "a type is not named any more");

    assert!(records.iter().all(|it| level_of(it) <= released), "an old record got a new level");
    still_true(&release.join("rows.txt"), &rows::written(records).await);
}

#[tokio::test]
async fn records_facts_rows_and_messages_are_those_of_every_release() {
    let mut now = Shapes::default();
    node::formats::formats(&mut now);
    let all = path("cluster-tests/tests/cluster/years/frozen");
    if std::env::var_os("QUORATE_FREEZE").is_some() {
        freeze(&all.join(env!("CARGO_PKG_VERSION")), &now).await;
    }
    for release in lines(&path("tools/xtask/released.txt")) {
        check(&all.join(release.split(' ').next().unwrap()), &now).await;
    }
}
