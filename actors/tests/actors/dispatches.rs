//! The dispatcher and its children, with time held still.

use std::collections::BTreeSet;
use std::sync::Arc;

use actors::request::Failure;
use actors::{Options, PartitionHandle};
use engine::{DispatchEvent, DispatchState, Event, Key};

use crate::world::*;

const HOUR_MS: u64 = 60 * 60 * 1_000;

/// An instance at a task with a handler.
async fn with_handler(event: &str, options: Options) -> (Arc<World>, PartitionHandle, Key) {
    let world = World::new();
    let partition = world.lead(options);
    let handler = format!(
        r#"<extensionElements><quorate:handler endpoint="erp" events="{event}"/></extensionElements>"#
    );
    deploy(&partition, single("p", &format!(r#"<userTask id="a">{handler}</userTask>"#))).await;
    let instance = start(&partition, "p").await.standing.instance;
    (world, partition, instance)
}

fn reached(world: &World, state: DispatchState) -> usize {
    world.count(|it| matches!(it, Event::Dispatch(DispatchEvent::Changed(it)) if it.progress.state == state))
}

/// Number of calls, and of their keys.
fn calls(world: &World) -> (usize, usize) {
    let calls = world.data().calls.clone();
    (calls.len(), BTreeSet::from_iter(calls).len())
}

#[tokio::test(start_paused = true)]
async fn a_child_that_crashes_starts_again_from_its_record() {
    let (world, partition, instance) = with_handler("task.before_submit", Options::default()).await;
    world.data().call_panics = 2;
    let before = world.data().position;
    complete(&partition, instance, "a").await.unwrap();
    assert_eq!(calls(&world), (3, 1));
    assert_eq!(world.data().position, before + 2, "the answer and the submit share a record");
}

#[tokio::test(start_paused = true)]
async fn a_receiver_may_be_down_for_hours_and_a_letter_dies_only_after_days() {
    let options = Options { due_tick_ms: 60_000, dispatch_tick_ms: 60_000, ..Options::default() };
    for (down_ms, state) in
        [(2 * HOUR_MS, DispatchState::Delivered), (84 * HOUR_MS, DispatchState::Dead)]
    {
        let (world, partition, instance) = with_handler("task.submitted", options.clone()).await;
        world.data().is_endpoint_down = true;
        complete(&partition, instance, "a").await.unwrap();
        pass_ms(down_ms).await;
        assert_eq!(reached(&world, state), 0);
        world.data().is_endpoint_down = state == DispatchState::Dead;
        pass_ms(3 * HOUR_MS).await;
        assert_eq!((reached(&world, state), calls(&world).1), (1, 1));
        partition.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_parked_command_outlives_the_actor_of_its_instance_but_not_the_leadership() {
    let (world, partition, instance) = with_handler("task.before_submit", Options::default()).await;
    world.data().call_ms = 60_000;
    let left_memory = async {
        pass_ms(30_000).await;
        assert_eq!(partition.figures().live_instances, 0);
    };
    tokio::join!(complete(&partition, instance, "a"), left_memory).0.unwrap();
    let instance = start(&partition, "p").await.standing.instance;
    let stop = async {
        pass_ms(1_000).await;
        partition.stop().await;
    };
    let (lost, ()) = tokio::join!(complete(&partition, instance, "a"), stop);
    assert!(matches!(lost, Err(Failure::Unavailable { .. })), "{lost:?}");
}

#[tokio::test(start_paused = true)]
async fn a_lane_keeps_its_limit_and_finds_what_did_not_fit_into_memory() {
    let options =
        Options { lane_dispatches_max: 5, dispatch_tick_ms: HOUR_MS, ..Options::default() };
    let (world, partition, _) = with_handler("task.submitted", options).await;
    world.data().call_ms = 1_000;
    for _ in 0..20 {
        complete(&partition, start(&partition, "p").await.standing.instance, "a").await.unwrap();
    }
    pass_ms(500).await;
    assert_eq!(calls(&world), (2, 2));
    pass_ms(11_000).await;
    assert_eq!((calls(&world), reached(&world, DispatchState::Delivered)), ((20, 20), 20));
}
