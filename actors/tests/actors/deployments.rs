//! Deployments: checked whole, versioned once, stored everywhere before the answer.

use actors::Options;
use actors::request::{AnswerBody, Ask, Deployed, Failure, Install};
use engine::Partition;

use crate::world::*;

async fn deployed(partition: &actors::PartitionHandle, files: &[(&str, Vec<u8>)]) -> Vec<Deployed> {
    let resources = files.iter().map(|(name, xml)| ((*name).to_owned(), xml.clone())).collect();
    match partition
        .ask(Ask::Deploy { resources, dry_run: false })
        .await
        .expect("the files are good")
        .body
    {
        AnswerBody::Deployed(deployed) => deployed,
        other => panic!("not deployed: {other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn the_same_bytes_are_the_same_version() {
    let world = World::new();
    let partition = world.lead(Options::default());
    let one = single("p", &user_task("a"));
    let two = single("p", &user_task("a").replace("staff", "clerks"));
    for (file, version, created) in
        [(&one, 1, true), (&one, 1, false), (&two, 2, true), (&two, 2, false), (&one, 3, true)]
    {
        let found = deployed(&partition, &[("p.bpmn", file.clone())]).await.remove(0);
        assert_eq!((found.version, found.created), (version, created));
        assert_eq!((found.key.as_str(), found.resource.as_str()), ("p", "p.bpmn"));
    }
    assert_eq!(world.data().definitions.len(), 3);
    assert!(world.data().undistributed.is_empty(), "one partition is everywhere");
    assert_eq!(start(&partition, "p").await.standing.definition.version, 3);
}

#[tokio::test(start_paused = true)]
async fn a_dry_run_answers_as_the_deployment_would_and_stores_nothing() {
    let world = World::new();
    let partition = world.lead(Options::default());
    let files = [("p.bpmn", single("p", &user_task("a")))];
    let resources: Vec<_> = files.iter().map(|(name, xml)| ((*name).into(), xml.clone())).collect();
    let tried = partition.ask(Ask::Deploy { resources, dry_run: true }).await.expect("it is good");
    assert!(world.data().definitions.is_empty());
    assert_eq!(tried.body, AnswerBody::Deployed(deployed(&partition, &files).await));
    let resources = vec![("noise.bpmn".to_owned(), b"noise".to_vec())];
    let refused = partition.ask(Ask::Deploy { resources, dry_run: true }).await;
    assert!(matches!(refused, Err(Failure::DefinitionInvalid { .. })), "{refused:?}");
}

#[tokio::test(start_paused = true)]
async fn all_findings_of_all_files_come_together_and_nothing_is_stored() {
    let world = World::new();
    let partition = world.lead(Options::default());
    let good = single("p", &user_task("a"));
    let misread = single("q", r#"<serviceTask id="a" quorate:expression="= 1 +"/>"#);
    let resources = vec![
        ("good.bpmn".to_owned(), good.clone()),
        ("noise.bpmn".to_owned(), b"noise".to_vec()),
        ("misread.bpmn".to_owned(), misread),
        ("twin.bpmn".to_owned(), good),
    ];
    let failure = partition.ask(Ask::Deploy { resources, dry_run: false }).await.unwrap_err();
    let Failure::DefinitionInvalid { findings } = failure else { panic!("{failure:?}") };
    let of = |file: &str| findings.iter().filter(|found| found.resource == file).count();
    assert_eq!((of("good.bpmn"), of("misread.bpmn"), of("twin.bpmn")), (0, 1, 1));
    assert!(of("noise.bpmn") >= 1);
    let rules: Vec<&str> = findings.iter().map(|found| found.rule.as_str()).collect();
    assert!(rules.contains(&"expression-invalid") && rules.contains(&"definition-key-duplicate"));
    assert!(findings.iter().all(|found| found.line >= 1 && !found.hint.is_empty()));
    assert!(world.data().definitions.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_refusal_tells_errors_from_notices() {
    let partition = World::new().lead(Options::default());
    let task = r#"<userTask id="a" quorate:asignee="ann" quorate:dueDate="soon"/>"#;
    let resources = vec![("p.bpmn".to_owned(), single("p", task))];
    let failure = partition.ask(Ask::Deploy { resources, dry_run: false }).await.unwrap_err();
    let Failure::DefinitionInvalid { findings } = failure else { panic!("{failure:?}") };
    let found: Vec<_> = findings.iter().map(|it| (it.rule.as_str(), it.is_notice)).collect();
    let notices = [("people-not-read", true), ("extension-not-executed", true)];
    assert_eq!(found, [&notices[..], &[("due-date-invalid", false)]].concat());
}

#[tokio::test(start_paused = true)]
async fn a_wrong_rule_hides_no_wrong_expression_and_nothing_is_told_twice() {
    let partition = World::new().lead(Options::default());
    // Two slips of the file itself and two expressions; the text of the empty condition is no third.
    let body = r#"<userTask id="a" quorate:assignee="= boss +">
        <extensionElements><quorate:approval mode="vote" passAt="some"><quorate:participant users="ann"/></quorate:approval></extensionElements></userTask>
        <sequenceFlow id="x" sourceRef="a" targetRef="g"/><exclusiveGateway id="g" default="z"/>
        <sequenceFlow id="y" sourceRef="g" targetRef="b"><conditionExpression> </conditionExpression></sequenceFlow>
        <sequenceFlow id="z" sourceRef="g" targetRef="b"/><serviceTask id="b" quorate:expression="= 1 +"/>"#;
    let resources = vec![("p.bpmn".to_owned(), single("p", body))];
    let failure = partition.ask(Ask::Deploy { resources, dry_run: false }).await.unwrap_err();
    let Failure::DefinitionInvalid { findings } = failure else { panic!("{failure:?}") };
    let found: Vec<(&str, &str)> = findings
        .iter()
        .map(|it| (it.rule.as_str(), it.element.as_deref().unwrap_or_default()))
        .collect();
    let expected = [
        ("expression-invalid", "a"),
        ("threshold-invalid", "a"),
        ("condition-empty", "y"),
        ("expression-invalid", "b"),
    ];
    assert_eq!(found, expected, "{findings:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_name_one_slip_away_from_a_written_variable_is_a_notice() {
    let world = World::new();
    let partition = world.lead(Options::default());
    let sets = |id: &str, source: &str| {
        format!(
            r#"<serviceTask id="{id}" quorate:expression="= {source}" quorate:resultVariable="risk-level"/>"#
        )
    };
    // `amount` and `amounts` may come with the start; `risk-level` is written here.
    let good = fork("p", &sets("a", "amount &gt; 5"), &sets("b", "risk-level and amounts"));
    let slips = fork("q", &sets("a", "riskLevel = 1"), &sets("b", "risk-levl = 1"));
    let files = [("good.bpmn", good), ("slips.bpmn", slips)];
    let found = deployed(&partition, &files).await;
    let doubts = |at: usize| -> Vec<(&str, &str)> {
        let notices = found[at].notices.iter().filter(|found| found.rule == "variable-unknown");
        notices.map(|found| (found.element.as_deref().unwrap(), found.hint.as_str())).collect()
    };
    assert!(doubts(0).is_empty(), "{:?}", doubts(0));
    let hint = "Write risk-level, if that is what you mean.";
    assert_eq!(doubts(1), [("a", hint), ("b", hint)]);
}

#[tokio::test(start_paused = true)]
async fn requests_that_make_no_sense_are_refused() {
    let world = World::of(Partition(3), 4);
    let elsewhere = world.lead(Options::default());
    let resources = vec![("p".to_owned(), single("p", &user_task("a")))];
    let failure = elsewhere.ask(Ask::Deploy { resources, dry_run: false }).await.unwrap_err();
    assert!(matches!(failure, Failure::Invalid { .. }));
    let partition = World::new().lead(Options::default());
    let failure =
        partition.ask(Ask::Deploy { resources: Vec::new(), dry_run: false }).await.unwrap_err();
    assert!(matches!(failure, Failure::Invalid { .. }));
}

#[tokio::test(start_paused = true)]
async fn the_answer_comes_when_every_partition_has_it() {
    let world = World::of(Partition(0), 4);
    world.data().refusals.insert(Partition(2), 5);
    let partition = world.lead(Options::default());
    let begun = tokio::time::Instant::now();
    deployed(&partition, &[("p.bpmn", single("p", &user_task("a")))]).await;
    assert!(begun.elapsed().as_millis() >= 2_500, "five refusals, half a second apart");
    assert!(world.data().undistributed.is_empty());
    let mut installed = world.data().installed.clone();
    installed.sort();
    let expected: Vec<_> = (1..4).map(|p| (Partition(p), "p".to_owned(), 1)).collect();
    assert_eq!(installed, expected, "each partition once, this one not");
}

#[tokio::test(start_paused = true)]
async fn a_partition_that_is_down_delays_the_answer_but_not_for_ever() {
    let world = World::of(Partition(0), 3);
    world.data().refusals.insert(Partition(2), u32::MAX);
    let old = world.lead(Options::default());
    let resources = vec![("p.bpmn".to_owned(), single("p", &user_task("a")))];
    let failure =
        old.ask(Ask::Deploy { resources: resources.clone(), dry_run: false }).await.unwrap_err();
    let Failure::Unavailable { message } = failure else { panic!("{failure:?}") };
    assert!(message.contains("being distributed"), "{message}");

    // The next leader goes on with it by itself.
    old.stop().await;
    let new = world.lead(Options::default());
    pass_ms(2_000).await;
    assert_eq!(world.data().undistributed.len(), 1);
    world.data().refusals.clear();
    pass_ms(2_000).await;
    assert!(world.data().undistributed.is_empty());
    let again = deployed(&new, &[("p.bpmn", single("p", &user_task("a")))]).await;
    assert_eq!((again[0].version, again[0].created), (1, false));
}

#[tokio::test(start_paused = true)]
async fn installing_twice_is_harmless() {
    let source = World::new();
    deploy(&source.lead(Options::default()), single("p", &user_task("a"))).await;
    let (files, definitions) = {
        let data = source.data();
        (data.files.clone(), data.definitions.values().cloned().collect())
    };
    let deploy = engine::Deploy { now: engine::Millis(5), files, definitions };
    let install = Install::Definitions(deploy);

    let world = World::of(Partition(1), 2);
    let partition = world.lead(Options::default());
    for _ in 0..2 {
        let answer = partition.ask(Ask::Install(install.clone())).await.unwrap();
        assert_eq!((answer.position, answer.body), (1, AnswerBody::Installed));
    }
    assert_eq!(start(&partition, "p").await.standing.instance.partition(), Partition(1));
}

/// A file with `count` processes, `p0` and so on.
fn many(count: usize) -> Vec<u8> {
    let process = |n: usize| {
        format!(
            r#"<process id="p{n}" isExecutable="true"><startEvent id="s{n}"/>
            <userTask id="a{n}" quorate:candidateGroups="staff"/><endEvent id="e{n}"/>
            <sequenceFlow id="f{n}" sourceRef="s{n}" targetRef="a{n}"/>
            <sequenceFlow id="g{n}" sourceRef="a{n}" targetRef="e{n}"/></process>"#
        )
    };
    let all: String = (0..count).map(process).collect();
    let around = String::from_utf8(file("empty", "")).unwrap();
    around.replace(r#"<process id="empty" isExecutable="true"></process>"#, &all).into_bytes()
}

#[tokio::test(start_paused = true)]
async fn a_file_is_stored_sent_and_compiled_once_for_all_definitions_in_it() {
    let world = World::of(Partition(0), 3);
    let partition = world.lead(Options::default());
    let file = many(300);
    let found = deployed(&partition, &[("many.bpmn", file.clone())]).await;
    assert_eq!(found.len(), 300);
    let bytes: usize = world.data().proposed.iter().sum();
    assert!(bytes < 2 * file.len(), "{bytes} bytes for a file of {}", file.len());
    assert_eq!(world.data().files.len(), 1);
    assert_eq!(world.data().installs, 2, "the other partitions get it all at once");
    assert_eq!(world.data().installed.len(), 600);

    let read = world.data().files_read;
    for number in 0..300 {
        start(&partition, &format!("p{number}")).await;
    }
    assert_eq!(world.data().files_read, read + 1);
}
