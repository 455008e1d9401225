//! The formats of the last release are frozen: its bytes are on disks, and its programs talk to ours.
//!
//! The files here were written by that release. Whatever they say must still be true; more may be added. If a
//! test fails, take the change back, and add a new variant at the end of an enum instead, with a new level.
//! `cargo xtask freeze` writes the files anew. That is for a release, and never a way to mend a test.

mod shapes;
mod rows;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use engine::Record;
use raft_store::{Formats, Release, decode, encode};
use serde::Serialize;
use serde::de::DeserializeOwned;

use self::shapes::Shapes;

fn path(from_root: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(from_root)
}

/// The lines of a frozen file. `now` is what a freeze writes into it.
fn frozen(file: &str, now: &[String]) -> Vec<String> {
    let path = path("cluster-tests/tests/years/frozen").join(file);
    if std::env::var_os("QUORATE_FREEZE").is_some() {
        std::fs::write(&path, now.join("\n") + "\n").unwrap();
    }
    std::fs::read_to_string(path).unwrap().lines().map(str::to_owned).collect()
}

/// Checks that every line of a frozen file is still true.
fn still_true(file: &str, now: &[String]) -> Vec<String> {
    let (before, known) = (frozen(file, now), BTreeSet::from_iter(now));
    let gone = Vec::from_iter(before.iter().filter(|it| !known.contains(it)).take(10));
    assert!(
        gone.is_empty(),
        "the last release has this in {file}, and this program has not: {gone:#?}"
    );
    before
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
    let source = std::fs::read_to_string(path("node/src/peer/frame.rs")).unwrap();
    let lines = Vec::from_iter(source.lines().map(str::trim));
    let fields = lines.windows(2).filter(|it| it[0].starts_with("#[prost(")).map(|it| it.join(" "));
    let is_kind = |it: &&&str| it.starts_with(char::is_uppercase) && it.contains(" = ");
    fields.chain(lines.iter().filter(is_kind).map(|it| (*it).to_owned())).collect()
}

#[tokio::test]
async fn records_facts_rows_and_messages_are_those_of_the_last_release() {
    let mut now = Shapes::default();
    node::formats::formats(&mut now);
    still_true("frames.txt", &frames());
    let shapes = still_true("shapes.txt", &Vec::from_iter(now.lines));
    let Release { level, level_of } = Release::this();
    let released: u32 = frozen("level.txt", &[level.to_string()])[0].parse().unwrap();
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

    let lines =
        Vec::from_iter(now.samples.iter().map(|it| format!("{} {}", it.of, hex(&it.bytes))));
    let split =
        |line: &String| line.split_once(' ').map(|(of, it)| (of.to_owned(), unhex(it))).unwrap();
    let mut samples = Samples(frozen("samples.txt", &lines).iter().map(split).collect());
    let records =
        samples.0.iter().filter(|it| it.0 == "record").map(|it| it.1.clone()).collect::<Vec<_>>();
    node::formats::formats(&mut samples);
    assert_eq!(samples.0.first().map(|it| &it.0), None, "a type is not named any more");

    let records: Vec<Record> = records.iter().map(|it| decode(it).unwrap()).collect();
    assert!(records.iter().all(|it| level_of(it) <= released), "an old record got a new level");
    still_true("rows.txt", &rows::written(records).await);
}
