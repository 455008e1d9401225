//! The contract of the demo is sent back: everybody decides once, and it is signed once.

use std::sync::Arc;

use engine::{
    ActOnItem, BackTo, Command, Event, Limits, Model, NodeEntered, Operator, ReturnTask, TaskRef,
    TokenEvent, WorkAction,
};

use crate::support::Driver;

/// The process of the demo, drafted by ines and submitted; with other siblings if wanted.
fn submitted(siblings: &str) -> Driver {
    let file = include_str!("../../../../tools/demo/contract.bpmn");
    let said = "siblings=\"cancel\"";
    assert!(file.contains(said), "the demo says what becomes of finance");
    let file = file.replace(said, &format!("siblings=\"{siblings}\""));
    let import =
        bpmn::import(file.as_bytes(), &bpmn::Limits::default()).expect("the demo is valid");
    let definition = import.definitions.into_iter().next().expect("one process");
    let model = Model::new(definition, &Limits::default()).expect("expressions parse");
    let mut driver = Driver::new(Arc::new(model));
    driver.start(&[]).expect("starts");
    decide(&mut driver, "ines", "draft");
    driver
}

fn decide(driver: &mut Driver, user: &str, node: &str) {
    driver.complete_as(user, node, Some("approve"), &[]).expect("it is open for this person");
}

fn go_back(driver: &mut Driver, user: &str, node: &str, to: BackTo) {
    let reason = Some("clause 4 is missing".to_owned());
    let action = WorkAction::Return(ReturnTask {
        to,
        reason,
        siblings: None,
        resubmit: None,
        variables: Default::default(),
    });
    let operator = Operator { user: user.into(), groups: vec![] };
    let task = TaskRef::Node(node.into());
    let command =
        Command::Work(ActOnItem { task, operator, action, expected_version: None, dry_run: false });
    driver.command(&command).expect("may go back");
}

/// How often a node was entered.
fn visits(driver: &Driver, node: &str) -> usize {
    let element = driver.model.definition().find(node);
    let is_it = |event: &&Event| matches!(event, Event::Token(TokenEvent::Entered(NodeEntered { element: it, .. })) if Some(*it) == element);
    driver.events.iter().filter(is_it).count()
}

#[test]
fn s2_14_a_contract_is_signed_once_though_finance_went_on() {
    let mut driver = submitted("keep");
    go_back(&mut driver, "lea", "law", BackTo::Node("draft".into()));
    assert_eq!(driver.nodes(), ["draft", "finance"]);
    decide(&mut driver, "ines", "draft");
    assert_eq!(driver.nodes(), ["law", "finance"]);
    for (user, node) in [
        ("fin", "finance"),
        ("lea", "law"),
        ("mia", "board"),
        ("max", "board"),
        ("dora", "signature"),
    ] {
        decide(&mut driver, user, node);
    }
    assert_eq!(driver.outcome(), Some("signed"));
    assert_eq!(["finance", "board", "signature"].map(|node| visits(&driver, node)), [1, 1, 1]);
}

#[test]
fn f_30_a_contract_that_goes_back_to_the_initiator_is_drafted_again() {
    let mut driver = submitted("cancel");
    go_back(&mut driver, "lea", "law", BackTo::Initiator);
    assert_eq!(driver.nodes(), ["draft"], "nobody submits twice");
}
