//! A partition whose level is held during an upgrade.

use actors::{Options, PartitionHandle};
use engine::{Command, CompleteTask, Key};

use crate::world::*;

/// Refuses every step of an instance for five minutes, and then lets the level rise.
async fn ends_once_the_level_rises(world: &World, instance: Key) {
    pass_ms(300_000).await;
    assert!(world.data().instances[&instance].outcome().is_none());
    let attempts = world.data().held_back;
    assert!((2..2_000).contains(&attempts), "{attempts} attempts");
    world.data().is_held = false;
    pass_ms(300_000).await;
    assert!(world.data().instances[&instance].outcome().is_some());
}

fn hold(world: &World, instance: Key) {
    let mut data = world.data();
    (data.is_held, data.too_new) = (true, Some(instance));
}

#[tokio::test(start_paused = true)]
async fn a_timer_waits_for_the_level() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, single("p", &timer("a", "PT1M"))).await;
    let instance = start(&partition, "p").await.standing.instance;
    hold(&world, instance);
    ends_once_the_level_rises(&world, instance).await;
}

#[tokio::test(start_paused = true)]
async fn a_parcel_waits_for_the_level() {
    let world = World::new();
    let partition = world.lead(Options::default());
    deploy(&partition, single("child", &timer("a", "PT1M"))).await;
    deploy(&partition, single("caller", r#"<callActivity id="a" calledElement="child"/>"#)).await;
    let caller = start(&partition, "caller").await.standing.instance;
    pass_ms(1_000).await;
    hold(&world, caller);
    ends_once_the_level_rises(&world, caller).await;
}

async fn takes_any_word(partition: &PartitionHandle, definition: &str) -> bool {
    let instance = start(partition, definition).await.standing.instance;
    let mut decide = complete_of("a");
    if let Command::CompleteTask(CompleteTask { decision, .. }) = &mut decide {
        *decision = Some("noted".to_owned());
    }
    command(partition, instance, decide, None).await.is_ok()
}

#[tokio::test(start_paused = true)]
async fn what_was_deployed_at_level_1_keeps_its_free_words() {
    let world = World::new();
    let partition = world.lead(Options::default());
    let file = single("p", &user_task("a"));
    world.data().is_held = true;
    deploy(&partition, file.clone()).await;
    world.data().is_held = false;
    deploy(&partition, file.clone()).await;
    assert_eq!(world.data().definitions.len(), 1, "the same file is the same version");
    assert!(takes_any_word(&partition, "p").await);

    deploy(&partition, [&file[..], b"\n"].concat()).await;
    assert!(!takes_any_word(&partition, "p").await);
    deploy(&partition, file).await;
    assert!(!takes_any_word(&partition, "p").await, "a new version of the old bytes is new");
}
