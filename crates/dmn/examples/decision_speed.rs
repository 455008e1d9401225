//! Prints how long one decision takes, and the largest files that the limits let through. Fails if
//! one of those takes longer than a release build may.
//!
//! `cargo run --release -p dmn --example decision_speed`

#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/dmn/common/mod.rs"]
mod common;
#[path = "../tests/dmn/large_files.rs"]
mod large_files;

use std::collections::BTreeMap;
use std::error::Error;
use std::hint::black_box;

use expr::Value;

const RULES: usize = 100;
const EVALUATIONS: u32 = 10_000;

// Measuring is the one thing here that needs a clock; the library itself never reads one.
#[expect(clippy::disallowed_types)]
fn main() -> Result<(), Box<dyn Error>> {
    let xml = table();
    let start = std::time::Instant::now();
    let import = dmn::import(xml.as_bytes(), &dmn::Limits::default());
    let model = import.map_err(|problems| problems[0].clone())?.model;
    println!("{:>8} ns  import of {RULES} rules, {} bytes", start.elapsed().as_nanos(), xml.len());
    let limits = expr::Limits::default();
    for (what, amount, category) in [
        ("the first rule matches", 50, "travel"),
        ("the last rule matches", 9_950, "misc"),
        ("no rule matches", 50_000, "misc"),
    ] {
        let scope = BTreeMap::from([
            ("amount".to_owned(), Value::from(amount)),
            ("category".to_owned(), Value::from(category)),
        ]);
        let start = std::time::Instant::now();
        for _ in 0..EVALUATIONS {
            black_box(model.decide("approval", black_box(&scope), &limits)?);
        }
        let nanoseconds = start.elapsed().as_nanos() / u128::from(EVALUATIONS);
        println!("{nanoseconds:>8} ns  {what}");
    }
    if large_files_are_in_time() { Ok(()) } else { Err("a large file took too long".into()) }
}

fn large_files_are_in_time() -> bool {
    let imports = |what: &str, millis_max, xml: &str| {
        is_in_time(&format!("import of many {what}"), millis_max, || {
            drop(black_box(common::model(xml)))
        })
    };
    let table = large_files::long_table();
    let mut is_quick = imports("rules", 2_000, &table);
    let model = common::model(&table);
    let scope = common::scope(large_files::FOR_THE_LAST_RULE);
    let limits = expr::Limits { fuel_steps_max: 1_000_000, ..expr::Limits::default() };
    is_quick &= is_in_time("the last of many rules matches", 500, || {
        drop(black_box(model.decide("d", &scope, &limits)));
    });
    for ((what, xml), millis_max) in large_files::wide_graphs().into_iter().zip([1_000, 2_000]) {
        is_quick &= imports(what, millis_max, &xml);
    }
    for (what, xml) in large_files::large_contexts() {
        is_quick &= is_in_time(&format!("import and decision with many {what}"), 2_000, || {
            drop(black_box(common::model(&xml).decide("d", &scope, &expr::Limits::default())));
        });
    }
    is_quick
}

/// Prints the best time of five, which leaves out other work on the machine. False if it is too long.
#[expect(clippy::disallowed_types)]
fn is_in_time(what: &str, millis_max: u128, work: impl Fn()) -> bool {
    let once = |_| {
        let start = std::time::Instant::now();
        work();
        start.elapsed().as_millis()
    };
    let millis = (0..5).map(once).fold(u128::MAX, u128::min);
    println!("{millis:>8} ms  {what}, allowed are {millis_max}");
    millis <= millis_max
}

/// A table that gives the groups for an amount and a category.
fn table() -> String {
    let mut rules = String::new();
    for at in 0..RULES {
        let (low, high) = (at * 100, at * 100 + 100);
        let category = if at % 2 == 0 { "\"travel\", \"training\"" } else { "not(\"travel\")" };
        rules.push_str(&format!(
            "<rule><inputEntry><text>[{low}..{high})</text></inputEntry>\
             <inputEntry><text>{category}</text></inputEntry>\
             <outputEntry><text>\"group{at}\"</text></outputEntry></rule>"
        ));
    }
    format!(
        "<definitions xmlns=\"https://www.omg.org/spec/DMN/20191111/MODEL/\"><decision id=\"approval\">\
         <decisionTable hitPolicy=\"FIRST\">\
         <input><inputExpression><text>amount</text></inputExpression></input>\
         <input><inputExpression><text>category</text></inputExpression></input>\
         <output name=\"group\"/>{rules}</decisionTable></decision></definitions>"
    )
}
