//! What the extensions of yudao compile to.

use bpmn::{
    Approval, DeadlineAction, ElementKind, FieldAccess, Limits, Mode, OnEmpty, OnReject, OnSelf,
    ReturnTo, Text, Threshold, Who, import_of_first_release,
};

use crate::common::{definition, kind, notices, through};

/// A task with these settings as elements, and something behind them.
fn task(settings: &[(&str, &str)], more: &str, behind: &str) -> String {
    let element =
        |(name, value): &(&str, &str)| format!("<f:{name}><![CDATA[{value}]]></f:{name}>");
    let settings: String = settings.iter().map(element).collect();
    format!(
        "<userTask id='x'><extensionElements>{settings}{more}</extensionElements>{behind}</userTask>"
    )
}

fn rules(elements: &str) -> Approval {
    let file = through(elements);
    let ElementKind::UserTask(task) = kind(&file) else { panic!("no user task") };
    assert!(!notices(&file).contains(&"extension-not-executed"), "{elements}");
    task.rules().clone()
}

fn runs(attributes: &str, condition: &str) -> String {
    format!(
        "<multiInstanceLoopCharacteristics {attributes} f:collection='${{coll_userList}}'>\
         <completionCondition>${{ nrOfCompletedInstances{condition} }}</completionCondition>\
         </multiInstanceLoopCharacteristics>"
    )
}

#[test]
fn each_strategy_names_its_people() {
    let ids = || vec![Text::Literal("4".into()), Text::Literal("7".into())];
    for (strategy, parameter, who) in [
        ("10", "4,7", Who::Roles(ids())),
        ("20", "4,7", Who::Departments(ids())),
        ("21", "4,7", Who::LeadersOfDepartments(ids())),
        ("22", "4,7", Who::Posts(ids())),
        ("23", "4,7|1", Who::LeadersOfDepartments(ids())),
        ("23", "4,7|2", Who::Resolver("strategy-23".into())),
        ("30", "4,7", Who::Users(ids())),
        ("36", "", Who::Initiator),
        ("37", "2", Who::DepartmentHeads { level: 2, with_lower: false }),
        ("38", "3", Who::DepartmentHeads { level: 3, with_lower: true }),
        ("40", "4,7", Who::Groups(ids())),
    ] {
        let elements =
            task(&[("candidateStrategy", strategy), ("candidateParam", parameter)], "", "");
        let attributes = format!(
            "<userTask id='x' f:candidateStrategy='{strategy}' f:candidateParam='{parameter}'/>"
        );
        for written in [elements, attributes] {
            let only = rules(&written).participants.remove(0);
            assert_eq!((&only.who, only.as_one), (&who, true), "{written}");
        }
    }
}

#[test]
fn a_countersign_is_one_vote_and_has_no_runs() {
    let vote = Mode::Vote { pass_at: Threshold::Ratio(6000), reject_at: Some(Threshold::Count(1)) };
    for (marker, mode, sequential) in [
        (runs("", " > 0"), Mode::Any, false),
        (runs("", "/nrOfInstances >= 0.60"), vote, false),
        (runs("", "/nrOfInstances >= 1"), Mode::All, false),
        (runs("isSequential='true'", " >= nrOfInstances"), Mode::All, true),
    ] {
        let written = task(&[("candidateStrategy", "30"), ("candidateParam", "4,7")], "", &marker);
        let found = rules(&written);
        assert_eq!(
            (found.mode, found.sequential, found.participants[0].as_one),
            (mode, sequential, false)
        );
        let file = through(&written);
        assert!(definition(&file).elements.iter().all(|it| it.extras().repeat.is_none()));
        let stored = import_of_first_release(file.as_bytes(), &Limits::default()).unwrap();
        assert!(stored.definitions[0].elements.iter().any(|it| it.extras().repeat.is_some()));
    }
}

#[test]
fn its_other_settings_become_rules() {
    let settings = [
        ("candidateStrategy", "37"),
        ("candidateParam", "1"),
        ("assignStartUserHandlerType", "3"),
        ("assignEmptyHandlerType", "3"),
        ("assignEmptyUserIds", "1,2"),
        ("rejectHandlerType", "2"),
        ("rejectReturnTaskId", "StartUserNode"),
        ("reasonRequire", "true"),
    ];
    let more = "<f:fieldsPermission field='salary' permission='3'/><f:buttonsSetting id='5' enable='false'/>";
    let timer = "<boundaryEvent id='late' attachedToRef='x' cancelActivity='false'><extensionElements>\
        <f:timeoutHandlerType>3</f:timeoutHandlerType></extensionElements>\
        <timerEventDefinition><timeDuration>PT6H</timeDuration></timerEventDefinition></boundaryEvent>";
    let found = rules(&(task(&settings, more, "") + timer));
    assert_eq!(found.on_self, OnSelf::Superior);
    assert_eq!(found.on_empty, [OnEmpty::Users(vec!["1".into(), "2".into()])]);
    assert_eq!(found.on_reject, OnReject::Return(ReturnTo::Initiator));
    assert_eq!(found.opinion_for, ["*"]);
    assert_eq!((found.fields.access("salary"), found.add_depth_max), (FieldAccess::Hidden, 0));
    assert_eq!(found.deadlines[0].action, DeadlineAction::Reject);
    let chosen = task(&[("candidateStrategy", "35"), ("assignEmptyHandlerType", "1")], "", "");
    assert_eq!(rules(&chosen).on_empty, []);
}

#[test]
fn a_copy_node_needs_no_worker() {
    let node = "<serviceTask id='x' f:delegateExpression='${bpmCopyTaskDelegate}' f:candidateStrategy='36'/>";
    let ElementKind::PassThrough { copies } = kind(&through(node)) else { panic!("a job") };
    assert_eq!(copies[0].to, Who::Initiator);
}
