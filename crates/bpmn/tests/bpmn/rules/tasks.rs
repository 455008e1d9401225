//! Rules of tasks.

use super::Expected;
use crate::common::through;

pub(super) fn rows() -> Vec<(Expected, String)> {
    let service = |attributes: &str| through(&format!("<serviceTask id='x' {attributes}/>"));
    let long = "x".repeat(257);
    vec![
        (&[("service-task-no-implementation", "x")], service("")),
        (&[("service-task-no-implementation", "x")], service("implementation='##WebService'")),
        (&[("service-task-no-implementation", "x")], service("c:topic='t'")),
        (
            &[("service-task-no-implementation", "x")],
            through(
                "<serviceTask id='x'><extensionElements><z:taskDefinition type=''/></extensionElements></serviceTask>",
            ),
        ),
        (
            &[("service-task-implementation-multiple", "x")],
            service("f:class='A' f:expression='${b}'"),
        ),
        (
            &[("implementation-of-other-engine", "x")],
            service("c:type='external' c:topic='t' f:class='A'"),
        ),
        (
            &[("service-task-implementation-multiple", "x")],
            service("q:jobType='a' q:expression='=b'"),
        ),
        (&[("service-task-expression-invalid", "x")], service("q:expression='a + b'")),
        (&[("service-task-expression-invalid", "x")], service("q:expression='${a.b()}'")),
        (&[("job-type-too-long", "x")], service(&format!("q:jobType='{long}'"))),
        (&[("java-reference-becomes-job", "x")], service("a:class='org.A'")),
        (&[("java-reference-becomes-job", "x")], service("c:delegateExpression='${a}'")),
        (&[("java-reference-becomes-job", "x")], service("f:expression='${a.b(c)}'")),
        (&[("java-reference-becomes-job", "x")], service("f:type='mail'")),
        (&[("extension-not-executed", "x")], service("q:jobType='a' q:synchronous='true'")),
        (
            &[("extension-not-executed", "x")],
            service("q:endpoint='erp' q:synchronous='true' q:async='true'"),
        ),
        (&[("number-invalid", "x")], service("q:jobType='a' q:attempts='0'")),
        (&[("number-invalid", "x")], through("<userTask id='x' c:priority='high'/>")),
        (&[("due-date-invalid", "x")], through("<userTask id='x' c:dueDate='tomorrow'/>")),
        (
            &[("outcome-class-invalid", "e")],
            through("<task id='x'/>")
                .replace("<endEvent id=\"e\"/>", "<endEvent id='e' q:outcomeClass='refused'/>"),
        ),
        (
            &[("assignment-ignored", "x")],
            through(
                "<userTask id='x' c:assignee='a'><resourceRole><resourceRef>r</resourceRef></resourceRole></userTask>",
            ),
        ),
    ]
}

/// Rules of people and verdicts in the files of other applications.
pub(super) fn foreign_rows() -> Vec<(Expected, String)> {
    let user = |inside: &str| {
        through(&format!(
            "<userTask id='x'><extensionElements>{inside}</extensionElements></userTask>"
        ))
    };
    vec![
        (&[("people-not-read", "x")], through("<userTask id='x' x:approverIds='4,7'/>")),
        (&[("people-not-read", "x")], through("<userTask id='x' f:candidateStrategy='39'/>")),
        (&[("people-not-read", "x")], through("<userTask id='x' f:candidateStrategy='30'/>")),
        (&[("people-not-read", "x")], user("<x:assigneeRule kind='boss'/>")),
        (
            &[("people-not-read", "x")],
            user("<c:properties><c:property name='role' value='hr'/></c:properties>"),
        ),
        (
            &[("task-open-to-all", "x")],
            user(&format!(
                "<c:properties><c:property name='example' value='{}'/></c:properties>",
                "x".repeat(70_000)
            )),
        ),
        (&[("verdict-invalid", "x")], user("<q:verdict variable='decision'/>")),
        (&[("verdict-invalid", "x")], user("<q:verdict variable='pass' approve='1'/>")),
    ]
}
