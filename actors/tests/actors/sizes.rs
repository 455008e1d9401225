//! What is too large is refused, or waits with an incident; nothing is lost and nothing hangs.

use actors::Options;
use actors::request::Failure;
use engine::{Command, CompleteTask, Event, IncidentCode, Key, SetVariables, Variables, WaitEvent};
use expr::Value;

use crate::world::*;

fn with(node: &str, name: &str, bytes: usize) -> Command {
    let mut command = complete_of(node);
    if let Command::CompleteTask(CompleteTask { variables, .. }) = &mut command {
        *variables = Variables::from([(name.into(), Value::from("x".repeat(bytes).as_str()))]);
    }
    command
}

#[tokio::test(start_paused = true)]
async fn a_command_that_the_log_can_not_take_is_refused_and_changes_nothing() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, single("p", &user_task("a"))).await;
    let instance = start(&partition, "p").await.standing.instance;
    world.data().record_bytes_max = Some(5_000);
    let position = world.data().position;
    let refused = command(&partition, instance, with("a", "x", 6_000), None).await.unwrap_err();
    let Failure::Rejected { code, message, .. } = refused else { panic!("{refused:?}") };
    assert_eq!((code.as_str(), world.data().position), ("TOO_LARGE", position));
    assert!(message.contains("5000"), "{message}");
    let loads = world.data().loads;
    assert!(complete(&partition, instance, "a").await.unwrap().standing.outcome.is_some());
    assert_eq!(world.data().loads, loads, "the state was known to be the newest");
}

/// A timer, behind it four jobs with long types.
fn after_a_timer() -> Vec<u8> {
    let long = "j".repeat(200);
    let flow = |from: &str, to: &str| {
        format!(r#"<sequenceFlow id="{from}-{to}" sourceRef="{from}" targetRef="{to}"/>"#)
    };
    let jobs: String = (0..4)
        .map(|n| {
            let id = format!("j{n}");
            job(&id, &long, false) + &flow("g", &id) + &flow(&id, "e")
        })
        .collect();
    let body = format!(
        r#"<startEvent id="s"/>{}<parallelGateway id="g"/>{jobs}<endEvent id="e"/>{}{}"#,
        timer("t", "PT1M"),
        flow("s", "t"),
        flow("t", "g")
    );
    file("p", &body)
}

#[tokio::test(start_paused = true)]
async fn what_nobody_asked_for_and_is_too_large_waits_with_an_incident() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, after_a_timer()).await;
    let instance = start(&partition, "p").await.standing.instance;
    world.data().record_bytes_max = Some(700);
    pass_ms(61_000).await;
    let incidents = incidents(&world, instance);
    assert_eq!(incidents, [IncidentCode::LimitExceeded]);
    assert_eq!(world.count(|event| matches!(event, Event::Wait(WaitEvent::TimerFired(_)))), 1);
}

fn incidents(world: &World, instance: Key) -> Vec<IncidentCode> {
    let data = world.data();
    data.instances[&instance].incidents().values().map(|incident| incident.code).collect()
}

#[tokio::test(start_paused = true)]
async fn an_instance_that_is_full_stands_still_until_it_is_smaller() {
    let world = World::new();
    let mut options = Options::default();
    options.limits.instance_bytes_max = 20_000;
    options.idle_ms = 100;
    let partition = world.lead(options);
    deploy(&partition, fork("p", &user_task("a"), &user_task("b"))).await;
    let instance = start(&partition, "p").await.standing.instance;
    command(&partition, instance, with("a", "x", 30_000), None).await.unwrap();
    // Sizes are measured when an instance is loaded.
    pass_ms(1_000).await;
    let full = complete(&partition, instance, "b").await.unwrap();
    assert!(full.standing.outcome.is_none() && waiting(&full).is_empty());
    assert_eq!(incidents(&world, instance), [IncidentCode::LimitExceeded]);
    let set = Command::SetVariables(SetVariables {
        activity: None,
        local: false,
        variables: Variables::from([("x".into(), Value::Null)]),
        expected_version: None,
    });
    command(&partition, instance, set, None).await.unwrap();
    let incident = *world.data().instances[&instance].incidents().keys().next().unwrap();
    let resolve = Command::ResolveIncident { incident, variables: Variables::new() };
    let resolved = command(&partition, instance, resolve, None).await.unwrap();
    assert_eq!(waiting(&resolved), ["c"]);
}
