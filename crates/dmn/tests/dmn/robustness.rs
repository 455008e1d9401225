//! Hostile and broken files: never a panic. The example `decision_speed` times the large ones.

use dmn::{Limits, import};
use proptest::prelude::*;

use crate::common::{self, decision, file, literal, run, scope, table};
use crate::large_files;

/// A file with something of everything.
fn rich() -> String {
    let rows = table(
        "hitPolicy=\"PRIORITY\"",
        &["in 金额 : number", "in day : date", "out r [\"a\",\"b\"] = \"b\"", "out s"],
        &["[1..5), > 9 | - | \"a\" | 1", "not(3) | null | \"b\" | x.y + 2"],
    );
    file(&format!(
        "<itemDefinition name=\"tNumbers\" isCollection=\"true\"><typeRef>number</typeRef></itemDefinition>
<itemDefinition name=\"tDay\"><typeRef>date</typeRef><allowedValues><text>1</text></allowedValues></itemDefinition>
<inputData id=\"i\" name=\"in\"/><knowledgeSource id=\"ks\"/>
<decision id=\"d\" name=\"D é\"><variable name=\"v\" typeRef=\"tNumbers\"/>
<informationRequirement><requiredDecision href=\"#e\"/></informationRequirement>
<informationRequirement><requiredInput href=\"#i\"/></informationRequirement>
<knowledgeRequirement><requiredKnowledge href=\"#k\"/></knowledgeRequirement>
<context><contextEntry><variable name=\"a\"/>{rows}</contextEntry>
<contextEntry><variable name=\"f\"/><functionDefinition><formalParameter name=\"p\"/>{}</functionDefinition></contextEntry>
<contextEntry><variable name=\"b\"/><invocation>{}<binding><parameter name=\"p\"/>{}</binding></invocation></contextEntry>
<contextEntry><invocation>{}<binding><parameter name=\"q\"/><list>{}</list></binding></invocation></contextEntry></context></decision>
<decision id=\"e\"><relation><column name=\"c\"/><row>{}</row></relation></decision>
<businessKnowledgeModel id=\"k\" name=\"K\"><encapsulatedLogic><formalParameter name=\"q\"/>
<conditional><if>{}</if><then><for iteratorVariable=\"x\"><in>{}</in><return>{}</return></for></then>
<else><filter><in>{}</in><match>{}</match></filter></else></conditional></encapsulatedLogic></businessKnowledgeModel>",
        literal("p * 2"),
        literal("f"),
        literal("e[1].c"),
        literal("K"),
        literal("b"),
        literal("7"),
        literal("count(q) > 0"),
        literal("q"),
        literal("x + 1"),
        literal("q"),
        literal("item > 3"),
    ))
}

/// A small generator (xorshift). Its seed must not be 0.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.next() % end as u64).unwrap()
    }
}

/// Imports bytes that may be anything, and evaluates what is accepted; the answer must be
/// consistent.
fn try_import(bytes: &[u8]) -> bool {
    match import(bytes, &Limits::default()) {
        Ok(import) => {
            assert!(!import.model.offers().is_empty());
            let variables = scope(r#"{"n":1,"day":"2024-01-01","x":{"y":1},"金额":3}"#);
            for decision in import.model.offers() {
                match import.model.decide(&decision.id, &variables, &expr::Limits::default()) {
                    Ok(outcome) => assert_eq!(outcome.decision, decision.id),
                    Err(error) => assert!(!error.to_string().is_empty()),
                }
            }
            true
        }
        Err(problems) => {
            assert!(!problems.is_empty());
            assert!(problems.iter().all(|problem| !problem.to_string().is_empty()));
            false
        }
    }
}

#[test]
fn the_rich_file_is_sound() {
    let xml = rich();
    assert!(run(&xml).is_ok(), "{:#?}", run(&xml));
    let outcome = common::decide(&xml, "d", "{}").unwrap();
    assert_eq!(outcome.value.to_json().to_string(), "[15]");
}

#[test]
fn cut_and_flipped_files_never_panic() {
    let seed = seeds::seed(1);
    let xml = rich();
    let bytes = xml.as_bytes();
    let mut accepted = 0;
    for at in 0..bytes.len() {
        accepted += usize::from(try_import(&bytes[..at]));
        let mut random = Random(seed + at as u64);
        for _ in 0..3 {
            let mut broken = bytes.to_vec();
            broken[at] = u8::try_from(random.below(256)).unwrap();
            accepted += usize::from(try_import(&broken));
        }
        let mut shorter = bytes.to_vec();
        shorter.drain(at..(at + 1 + random.below(40)).min(bytes.len()));
        accepted += usize::from(try_import(&shorter));
    }
    // A flip in a name or a text is harmless; if nothing passed, this test would try nothing deep.
    assert!(accepted > 100, "{accepted}");
}

#[test]
fn exchanged_words_never_panic() {
    let xml = rich();
    let words: Vec<&str> = xml.split_inclusive(|c: char| !c.is_alphanumeric()).collect();
    let mut random = Random(seeds::seed(7));
    for _ in 0..6_000 {
        let mut broken = words.clone();
        for _ in 0..=random.below(4) {
            let (from, to) = (random.below(words.len()), random.below(words.len()));
            broken[to] = words[from];
        }
        try_import(broken.concat().as_bytes());
    }
}

proptest! {
    #![proptest_config(seeds::config(256))]

    #[test]
    fn random_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..400)) {
        prop_assert!(!try_import(&bytes));
    }

    #[test]
    fn random_cells_never_panic(cell in "[ -~金]{0,30}", output in "[ -~é]{0,30}", value in -9..9_i64) {
        let cells = format!("{} | {}", cell.replace('|', "/"), output.replace('|', "/"));
        let xml = decision(&table("hitPolicy=\"COLLECT\"", &["in n", "out r"], &[&cells, "- | 1"]));
        if let Ok(import) = run(&xml) {
            let variables = scope(&format!("{{\"n\":{value}}}"));
            let _ = import.model.decide("d", &variables, &expr::Limits::default());
        }
    }

    #[test]
    fn exactly_the_rules_that_hold_are_collected(bounds in prop::collection::vec(-20..20_i64, 0..20), n in -20..20_i64) {
        let rules: Vec<String> = bounds.iter().map(|bound| format!("< {bound} | {bound}")).collect();
        let rules: Vec<&str> = rules.iter().map(String::as_str).collect();
        let xml = decision(&table("hitPolicy=\"COLLECT\"", &["in n", "out r"], &rules));
        let outcome = common::decide(&xml, "d", &format!("{{\"n\":{n}}}")).unwrap();
        let expected: Vec<u32> = (1..).zip(&bounds).filter(|(_, b)| n < **b).map(|(at, _)| at).collect();
        prop_assert_eq!(&outcome.matched[0].rules, &expected);
    }
}

#[test]
fn a_table_at_the_limits_is_decided_within_its_fuel() {
    let model = common::model(&large_files::long_table());
    let variables = scope(large_files::FOR_THE_LAST_RULE);
    let limits = expr::Limits { fuel_steps_max: 1_000_000, ..expr::Limits::default() };
    assert_eq!(model.decide("d", &variables, &limits).unwrap().value, expr::Value::from(9_999));
}

#[test]
fn wide_graphs_and_many_functions_import() {
    for (what, xml) in large_files::wide_graphs() {
        assert!(run(&xml).is_ok(), "many {what}");
    }
}

#[test]
fn many_entries_calls_and_bindings_import() {
    for (what, xml) in large_files::large_contexts() {
        assert!(try_import(xml.as_bytes()), "many {what}");
    }
}

#[test]
fn deep_nesting_is_refused_whatever_the_limits() {
    let xml = xml::Limits {
        bytes_max: usize::MAX,
        depth_max: 1_000_000,
        elements_max: 1_000_000,
        ..xml::Limits::default()
    };
    let limits = Limits { xml, boxed_depth_max: 1_000_000, ..Limits::default() };
    // The XML library reads 65,535 levels.
    let deep = |open: &str, close: &str| {
        decision(&format!("{}{}{}", open.repeat(20_000), literal("1"), close.repeat(20_000)))
    };
    let files = [
        deep("<list>", "</list>"),
        deep("<context><contextEntry><variable name='a'/>", "</contextEntry></context>"),
        deep(
            "<context><contextEntry><variable name='a'/><functionDefinition>",
            "</functionDefinition></contextEntry></context>",
        ),
        deep("<group>", "</group>"),
    ];
    for (at, xml) in files.iter().enumerate() {
        let problems = import(xml.as_bytes(), &limits).unwrap().notices;
        let expected = if at == 3 { "dmn-element-not-executed" } else { "dmn-boxed-too-deep" };
        assert_eq!(problems[0].rule.as_str(), expected);
        let problems = import(xml.as_bytes(), &Limits::default()).unwrap_err();
        assert!(!problems.is_empty());
    }
    let levels = format!("{}{}{}", "<list>".repeat(63), literal("1"), "</list>".repeat(63));
    let model = import(decision(&levels).as_bytes(), &limits).unwrap().model;
    assert!(model.decide("d", &(), &expr::Limits::default()).is_ok());
}
