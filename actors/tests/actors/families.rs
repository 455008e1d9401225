//! An instance with all that it called, and they: it has a share of its partition and a limit, and
//! it ends with its root.

use actors::request::Ask;
use actors::{Options, PartitionHandle};
use engine::{
    ActOnInstance, Command, Event, IncidentCode, IncidentEvent, IncidentRaised, Instance,
    InstanceAction, Key, Operator, Partition,
};
use uuid::Uuid;

use crate::world::*;

/// Calls itself twice, side by side.
fn twice() -> Vec<u8> {
    let call = |id: &str| format!(r#"<callActivity id="{id}" calledElement="twice"/>"#);
    fork("twice", &call("a"), &call("b"))
}

/// Calls `child`, which waits for a person.
async fn deploy_caller(partition: &PartitionHandle) {
    deploy(partition, single("child", &user_task("a"))).await;
    deploy(partition, single("caller", r#"<callActivity id="a" calledElement="child"/>"#)).await;
}

async fn terminate(partition: &PartitionHandle, instance: Key) {
    let action = Command::Govern(ActOnInstance {
        operator: Operator {
            user: "root".to_owned(),
            groups: vec![engine::ADMIN_GROUP.to_owned()],
        },
        action: InstanceAction::Terminate,
        reason: Some("it calls itself".to_owned()),
        expected_version: None,
        dry_run: false,
    });
    command(partition, instance, action, None).await.expect("an administrator may");
}

fn running(world: &World, definition: &str) -> usize {
    let data = world.data();
    let runs = |it: &&Instance| it.outcome().is_none() && &*it.definition().key == definition;
    data.instances.values().filter(runs).count()
}

#[tokio::test(start_paused = true)]
async fn a_process_that_calls_itself_leaves_room_for_the_others() {
    let world = World::new();
    let old = world.lead(Options::default());
    deploy(&old, twice()).await;
    deploy_caller(&old).await;
    world.data().delay_ms = 10;
    start(&old, "twice").await;
    pass_ms(3_000).await;
    assert!(running(&world, "twice") > 1_000, "it is at work");
    start(&old, "caller").await;
    pass_ms(100).await;
    assert_eq!(running(&world, "child"), 1, "others are served at once");
    let new = world.lead(Options::default());
    old.stop().await;
    pass_ms(100).await;
    start(&new, "caller").await;
    pass_ms(100).await;
    assert_eq!(running(&world, "child"), 2, "also by the next leader");
}

#[tokio::test(start_paused = true)]
async fn a_family_that_is_too_large_has_incidents_and_ends_with_its_root() {
    let world = World::new();
    let options = Options { family_instances_max: 100, ..Options::default() };
    let old = world.lead(options.clone());
    deploy(&old, twice()).await;
    world.data().delay_ms = 10;
    let root = start(&old, "twice").await.standing.instance;
    pass_ms(150).await;
    let new = world.lead(options.clone());
    old.stop().await;
    pass_ms(60_000).await;
    let size = running(&world, "twice") - 1;
    let most = options.family_instances_max + options.post_family_max;
    assert!((options.family_instances_max..=most).contains(&size), "{size} run");
    let refused = |event: &Event| match event {
        Event::Incident(IncidentEvent::Raised(IncidentRaised {
            code: IncidentCode::CallFailed,
            message,
            ..
        })) => message.contains("100 called instances") && message.contains(&root.to_string()),
        _ => false,
    };
    assert_eq!(world.count(refused), size + 2, "each call that is not served says why");
    terminate(&new, root).await;
    pass_ms(60_000).await;
    assert_eq!(running(&world, "twice"), 0);
    let parcels: usize = world.data().instances.values().map(|it| it.parcels().len()).sum();
    assert_eq!(parcels, 0);
}

#[tokio::test(start_paused = true)]
async fn a_family_that_is_still_growing_ends_with_its_root() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, twice()).await;
    world.data().delay_ms = 10;
    let root = start(&partition, "twice").await.standing.instance;
    pass_ms(2_000).await;
    terminate(&partition, root).await;
    pass_ms(60_000).await;
    assert_eq!(running(&world, "twice"), 0);
}

#[tokio::test(start_paused = true)]
async fn a_start_that_comes_after_its_caller_has_ended_starts_nothing() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy_caller(&partition).await;
    let late = Key::instance_of(Partition(0), 2);
    world.data().slow.insert(late, 2 * Options::default().post_answer_ms);
    let caller = start(&partition, "caller").await.standing.instance;
    pass_ms(1_000).await;
    terminate(&partition, caller).await;
    pass_ms(300_000).await;
    let data = world.data();
    assert_eq!(data.instances.keys().copied().collect::<Vec<_>>(), [caller]);
    assert!(data.instances[&caller].parcels().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_reply_says_where_callers_and_children_stand_and_so_does_its_repeat() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, single("child", &user_task("a"))).await;
    let call = r#"<callActivity id="b" calledElement="child"/>"#;
    deploy(&partition, fork("caller", &user_task("a"), call)).await;
    world.data().delay_ms = 5;
    let started = start(&partition, "caller").await;
    let [child] = &started.family[..] else { panic!("one child: {:?}", started.family) };
    assert_eq!((child.nodes(), child.parent), (vec!["a"], Some(started.standing.instance)));
    assert!(started.posted.is_empty() && started.warnings.is_empty());

    let (caller, child) = (started.standing.instance, child.instance);
    let ask = || Ask::Command {
        instance: child,
        command: complete_of("a"),
        request_id: Some(Uuid::from_u128(3)),
        view: engine::View::Full,
        ack_token: None,
        made: None,
    };
    let done = partition.ask(ask()).await.unwrap();
    let told = reply(done.clone());
    assert!(told.standing.outcome.is_some());
    assert_eq!(told.family.len(), 1);
    assert_eq!((told.family[0].instance, told.family[0].nodes()), (caller, vec!["a", "j"]));
    complete(&partition, caller, "a").await.unwrap();
    assert_eq!(partition.ask(ask()).await.unwrap(), done);
    let new = world.lead(Options::default());
    partition.stop().await;
    assert_eq!(new.ask(ask()).await.unwrap(), done, "also by the next leader");
}

#[tokio::test(start_paused = true)]
async fn a_reply_that_waited_too_long_says_so() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy_caller(&partition).await;
    let child = Key::instance_of(Partition(0), 2);
    world.data().slow.insert(child, 5_000);
    let begun = tokio::time::Instant::now();
    let started = start(&partition, "caller").await;
    assert_eq!(begun.elapsed().as_millis(), 1_000);
    assert!(started.family.is_empty() && started.family_truncated);
    assert_eq!(started.warnings[0].code, "FAMILY_INCOMPLETE");
}
