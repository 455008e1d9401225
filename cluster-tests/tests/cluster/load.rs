//! What holds under too much load, and when an election comes early. No test here asserts a speed.

use std::cell::Cell;
use std::time::Duration;

use cluster_tests::models::{Draft, two_steps};
use cluster_tests::{Cluster, Load, Settings, eventually, rest, take_turn};
use futures::future::join_all;
use quorate_client::{Client, Options};
use rustix::process::Signal;

use crate::support::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tonic::transport::Channel;

/// Requests that the greedy client has under way: more than its queue takes.
const GREEDY_REQUESTS: usize = 900;
const PATIENCE: Duration = Duration::from_secs(60);
/// For so long a fault lasts that must cause no election. An early one would take a fifth of it.
const TEMPTATION: Duration = Duration::from_secs(1);

/// A client that takes `OVERLOADED` as its answer.
async fn hasty(cluster: &Cluster, node: u64) -> Client {
    let options = Options {
        call_timeout: PATIENCE,
        attempt_timeout: PATIENCE,
        waits_when_overloaded: false,
        ..Options::default()
    };
    cluster.client_with(&[node], options).await
}

async fn leader(cluster: &Cluster) -> u64 {
    eventually("the partition has a leader", async || cluster.leader(0).await).await
}

fn turned_away(cluster: &Cluster, node: u64, class: &str) -> u64 {
    let text = rest::get(&format!("{}/metrics", cluster.admin(node))).unwrap().text;
    let name = format!("quorate_requests_turned_away_total{{class=\"{class}\"}} ");
    text.lines().find_map(|line| line.strip_prefix(&name)).expect("it is counted").parse().unwrap()
}

/// Both clients use a follower, so all their requests are forwarded.
#[tokio::test]
async fn a_greedy_client_is_turned_away_while_a_modest_one_works_and_timers_fire() {
    take_turn(Load::Heavy);
    let settings = Settings::quick(3).partitions(1).with("raft", "balance_ms", 0);
    let settings = settings.with("raft", "election_max_ms", 2_000);
    let cluster = Cluster::start_with(settings.with("limits", "requests_at_once", 2));
    let node = leader(&cluster).await % 3 + 1;
    let (greedy, modest) = (hasty(&cluster, node).await, hasty(&cluster, node).await);
    deploy(&modest, &two_steps("flood")).await;
    let timed = Draft::new("timed").user("ask", "staff").timer("wait", "PT0.2S").end("done");
    deploy(&modest, &timed.path("start -> ask -> wait -> done")).await;

    let (is_over, started, refused) = (Cell::new(false), Cell::new(0), Cell::new(0));
    let flood = join_all((0..GREEDY_REQUESTS).map(async |_| {
        while !is_over.get() {
            match greedy.call(start_of("flood", &uuid::Uuid::now_v7().to_string())).await {
                Ok(_) => started.set(started.get() + 1),
                Err(error) => {
                    assert_eq!(error.code, "OVERLOADED");
                    refused.set(refused.get() + 1);
                    let wait_ms = error.retry_after_ms.expect("it says how long to wait");
                    tokio::time::sleep(Duration::from_millis(wait_ms)).await;
                }
            }
        }
    }));
    let work = async {
        eventually("the node is overloaded", async || (refused.get() > 0).then_some(())).await;
        for _ in 0..3 {
            let begun = start(&modest, "timed").await;
            complete(&modest, at(standing(&begun), "ask"), staff("ann"), "approve").await.unwrap();
            let outcome = async || look(&modest, instance(&begun)).await.unwrap().standing.outcome;
            eventually("the timer ends the instance", outcome).await;
        }
        is_over.set(true);
    };
    tokio::join!(flood, work);

    let counted = ["completion", "start", "read"].map(|class| turned_away(&cluster, node, class));
    assert_eq!(counted, [0, refused.get(), 0]);
    let instances = cluster_tests::replicas::read(&modest, "flood").await.unwrap();
    assert_eq!(instances.len(), started.get(), "what was turned away was not done");
}

/// The bodies of these requests never come, so each would keep the only permit for as long as it may.
#[tokio::test]
async fn rest_and_the_gateway_are_turned_away_too_and_slow_bodies_keep_no_permit() {
    let cluster = Cluster::start_with(Settings::quick(1).with("limits", "requests_at_once", 1));
    let channel = Channel::from_shared(cluster.rest(1)).unwrap().connect().await.unwrap();
    let (mut open, head) = (Vec::new(), "Content-Type: application/json\r\nContent-Length: 9");
    for _ in 0..8 {
        let mut stream = TcpStream::connect(cluster.endpoint(1)).await.unwrap();
        let request = format!("POST /v1/instances HTTP/1.1\r\nHost: localhost\r\n{head}\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        open.push(stream);
    }
    let signals = join_all((0..300).map(|_| signal_by_gateway(channel.clone()))).await;
    let refused: Vec<_> = signals.into_iter().filter_map(Result::err).map(|it| it.code()).collect();
    assert!(!refused.is_empty(), "the gateway does not repeat new work");
    assert!(refused.iter().all(|it| *it == tonic::Code::ResourceExhausted), "{refused:?}");
    let answers = open.iter_mut().map(|stream| {
        Box::pin(async {
            let mut answer = String::new();
            stream.read_to_string(&mut answer).await.map(|_| answer)
        })
    });
    let answer = futures::future::select_all(answers).await.0.unwrap();
    assert!(answer.starts_with("HTTP/1.1 429") && answer.contains("retry-after: 1"), "{answer}");
    assert!(turned_away(&cluster, 1, "start") > refused.len() as u64);
    deploy(&cluster.client().await, &two_steps("after")).await;
}

/// The request has the name of the signal in its first field, as a plain text has.
async fn signal_by_gateway(channel: Channel) -> Result<tonic::Response<()>, tonic::Status> {
    let mut grpc = tonic::client::Grpc::new(channel);
    grpc.ready().await.unwrap();
    let path = "/gateway_protocol.Gateway/BroadcastSignal".parse().unwrap();
    grpc.unary(tonic::Request::new("go".to_owned()), path, tonic_prost::ProstCodec::default()).await
}

#[tokio::test]
async fn long_polls_keep_no_permit() {
    let cluster = Cluster::start_with(Settings::quick(1).with("limits", "requests_at_once", 1));
    let client = hasty(&cluster, 1).await;
    deploy(&client, &two_steps("polled")).await;
    // If each kept its permit as long as a command may, most of them would be turned away.
    let polls = join_all((0..5).map(|_| lease_for(&client, "none", 1, 2_000)));
    let (jobs, _) = tokio::join!(polls, start(&client, "polled"));
    assert!(jobs.iter().all(Vec::is_empty));
}

/// Leads the connections of node `from` to node `to` through a task. Once that is aborted, they end, and new
/// ones are refused.
async fn relay(cluster: &Cluster, from: u64, to: u64) -> JoinHandle<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let target = format!("127.0.0.1:{}", cluster.peer_port(to));
    let config = std::fs::read_to_string(cluster.config(from)).unwrap();
    let relayed = config.replace(&target, &listener.local_addr().unwrap().to_string());
    std::fs::write(cluster.config(from), relayed).unwrap();
    tokio::spawn(async move {
        let mut connections = JoinSet::new();
        while let Ok((mut near, _)) = listener.accept().await {
            let target = target.clone();
            connections.spawn(async move {
                let mut far = TcpStream::connect(target).await?;
                tokio::io::copy_bidirectional(&mut near, &mut far).await
            });
        }
    })
}

/// Silence alone would cause no election in this cluster before the test ends.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leader_is_replaced_at_once_but_none_that_a_majority_still_has() {
    let settings = Settings::quick(3).partitions(1).with("raft", "balance_ms", 0);
    let settings = settings.with("raft", "election_min_ms", 200_000);
    let cluster = Cluster::prepare(settings.with("raft", "election_max_ms", 300_000));
    let towards_leader = [relay(&cluster, 2, 1).await, relay(&cluster, 3, 1).await];
    let leader_to_third = relay(&cluster, 1, 3).await;
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    assert_eq!(leader(&cluster).await, 1, "the first node founds the cluster");
    let client = hasty(&cluster, 1).await;
    deploy(&client, &two_steps("vacancy")).await;

    // Nobody can call the leader any more, and it is slow. But its own connections are open.
    towards_leader.iter().for_each(JoinHandle::abort);
    cluster.signal(1, Signal::STOP);
    tokio::time::sleep(TEMPTATION).await;
    cluster.signal(1, Signal::CONT);
    assert_eq!(leader(&cluster).await, 1);

    // For node 3 the leader is gone now. It has the whole log, but it is alone with that view.
    leader_to_third.abort();
    tokio::time::sleep(TEMPTATION).await;
    assert_eq!(leader(&cluster).await, 1);
    let started = start(&client, "vacancy").await;

    cluster.kill(1);
    assert_eq!(leader(&cluster).await, 2, "node 3 lacks an entry");
    look(&cluster.client_of(3).await, instance(&started)).await.expect("the instance is there");
}
