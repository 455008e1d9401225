//! Nodes are added, removed and replaced: while clients work, while nodes die, and wrongly.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cluster_tests::checker::check;
use cluster_tests::history::Kind;
use cluster_tests::workload::{Shop, Worker};
use cluster_tests::{Cluster, Settings, models, replicas, server_binary, take_turn, within};
use proto::v1;
use quorate_client::{Error, Options};
use rustix::process::Signal;

use crate::support::*;
use tokio::task::JoinSet;

const PATIENCE: Duration = Duration::from_secs(90);
const DEFINITION: &str = "members";

/// Clients that work all the time, and record what they are told.
pub(crate) struct Load {
    shop: Arc<Shop>,
    clients: JoinSet<()>,
}

impl Load {
    /// The clients know the nodes up to `last`, also those that come later.
    pub(crate) async fn begin(cluster: &Cluster, last: u64) -> Self {
        deploy(&cluster.client().await, &models::chaos(DEFINITION)).await;
        let shop = Shop::new(DEFINITION, cluster, Duration::from_millis(10));
        let mut clients = JoinSet::new();
        for first in 1..=last {
            let nodes = Vec::from_iter((first..=last).chain(1..first));
            let client = cluster.client_with(&nodes, Options::default()).await;
            clients.spawn(Worker::new(shop.clone(), first, "any".into(), client, 1).run());
        }
        let load = Self { shop, clients };
        load.goes_on().await;
        load
    }

    /// Waits until further operations were acknowledged.
    pub(crate) async fn goes_on(&self) {
        let done = || self.shop.recorder.lines().iter().filter(|it| it.kind == Kind::Ok).count();
        let before = done();
        within(PATIENCE, "the clients are served", async || (done() > before + 100).then_some(()))
            .await;
    }

    /// Compares what the clients were told with what each member has.
    pub(crate) async fn check(self, cluster: &Cluster) {
        self.goes_on().await;
        self.shop.stop.store(true, Ordering::Relaxed);
        self.clients.join_all().await;
        cluster.wait_ready();
        let file = models::chaos(DEFINITION).file().1;
        let model = bpmn::import(&file, &bpmn::Limits::default()).unwrap().definitions.remove(0);
        // Timers go on after the clients, so the nodes are read until they were read at one point.
        let held = within(PATIENCE, "all members have the same", async || {
            replicas::rest(cluster).await;
            let held = replicas::read_all(cluster, DEFINITION).await;
            held.iter().all(|it| it.instances == held[0].instances).then_some(held)
        })
        .await;
        assert_eq!(check(&self.shop.recorder.lines(), &held, &model, false), []);
    }
}

/// Starts the next node, and waits until it says that it must be added.
pub(crate) async fn new_node(cluster: &Cluster) -> u64 {
    let node = cluster.prepare_node();
    cluster.spawn(node);
    says(cluster, node, &format!("quorate cluster add {node}")).await;
    node
}

async fn says(cluster: &Cluster, node: u64, text: &str) {
    within(PATIENCE, text, async || cluster.printed(node).contains(text).then_some(())).await;
}

#[track_caller]
fn ends_with(cluster: &Cluster, node: u64, exit: i32, code: &str) {
    assert_eq!(cluster.wait_end(node, PATIENCE).code(), Some(exit));
    let printed = cluster.printed(node);
    assert!(printed.lines().last().unwrap().contains(code), "{printed}");
}

/// True if exactly these nodes are members, and vote in every partition.
fn has_voters(status: &v1::GetStatusReply, nodes: &[u64]) -> bool {
    let vote = |it: &v1::PartitionStatus| {
        it.replicas.iter().map(|it| (it.node_id, it.voter)).eq(nodes.iter().map(|it| (*it, true)))
    };
    status.nodes.iter().map(|it| it.node_id).eq(nodes.iter().copied())
        && status.nodes.iter().all(|it| !it.joining && !it.leaving)
        && status.partitions.iter().all(vote)
}

async fn until_voters(cluster: &Cluster, asked: u64, nodes: &[u64]) {
    within(PATIENCE, &format!("node {asked} has the voters {nodes:?}"), async || {
        has_voters(&cluster.status(asked).await?, nodes).then_some(())
    })
    .await;
}

/// Runs the command line against one node. Returns all that it prints.
fn quorate(cluster: &Cluster, node: u64, arguments: &str) -> String {
    let mut command = Command::new(server_binary());
    command.args(arguments.split(' ')).args(["--endpoint", &cluster.endpoint(node)]);
    let output = command.output().unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

/// Begins to add a node or to replace one by it, and does not wait.
async fn begin(cluster: &Cluster, asked: u64, old: Option<u64>, new: u64) -> Result<(), Error> {
    let options = Options { call_timeout: PATIENCE, ..Options::default() };
    let (client, address) =
        (cluster.client_with(&[asked], options).await, cluster.peer_address(new));
    let answer = match old {
        None => client.call(v1::AddNodeRequest { node_id: new, address, wait_ms: 0 }).await,
        Some(node_id) => {
            let request = v1::ReplaceNodeRequest { node_id, new_node_id: new, address, wait_ms: 0 };
            client.call(request).await
        }
    };
    answer.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_node_grows_to_three_under_load_and_the_founder_founds_nothing_again() {
    take_turn(cluster_tests::Load::Heavy);
    // The new nodes need snapshots.
    let settings =
        Settings::quick(1).with("raft", "snapshot_bytes", 5_000).with("raft", "keep_bytes", 1_000);
    let cluster = Cluster::start_with(settings.spare(2));
    let load = Load::begin(&cluster, 3).await;
    assert_eq!(code(cluster.remove(1).await), "MAJORITY_AT_RISK");
    for voters in [&[1, 2][..], &[1, 2, 3]] {
        let node = new_node(&cluster).await;
        let status = cluster.add(node).await.unwrap();
        assert!(has_voters(&status, voters), "{status:?}");
        says(&cluster, node, "snapshot_received").await;
    }
    cluster.kill(1);
    load.goes_on().await;
    // Its configuration names only itself.
    cluster.wipe(1);
    cluster.spawn(1);
    load.check(&cluster).await;
    assert_eq!(cluster.printed(1).matches("cluster_founded").count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_become_four_and_three_others_under_load() {
    take_turn(cluster_tests::Load::Heavy);
    let cluster =
        Cluster::start_with(Settings::quick(3).partitions(4).spare(1).everything_everywhere());
    let load = Load::begin(&cluster, 4).await;
    // Node 3 misses both changes.
    cluster.stop(3);
    let node = new_node(&cluster).await;
    let said =
        quorate(&cluster, 2, &format!("cluster add 4 --address {}", cluster.peer_address(4)));
    assert!(said.contains(&cluster.peer_address(node)) && !said.contains("joining"), "{said}");
    load.goes_on().await;
    // The node that is asked is the one that goes.
    let said = quorate(&cluster, 1, "cluster remove 1 --get nodes.*.node_id");
    assert_eq!(Vec::from_iter(said.split_whitespace()), ["2", "3", "4"]);
    ends_with(&cluster, 1, 78, "NODE_REMOVED");
    assert!(has_voters(&cluster.remove(1).await.unwrap(), &[2, 3, 4]), "a repeat is fine");
    // The only running member is one that node 3 has never heard of.
    cluster.kill(2);
    cluster.spawn(3);
    load.goes_on().await;
    cluster.spawn(2);
    for _with_its_folder_then_without in 0..2 {
        cluster.spawn(1);
        ends_with(&cluster, 1, 78, "NODE_REMOVED");
        cluster.wipe(1);
    }
    assert_eq!(code(cluster.add(1).await), "NODE_ID_USED");
    load.check(&cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replacement_goes_on_by_itself_while_leaders_are_killed() {
    take_turn(cluster_tests::Load::Heavy);
    let cluster = Cluster::start_with(Settings::quick(3).partitions(4).spare(2));
    let load = Load::begin(&cluster, 5).await;
    for (old, voters) in [(1, [2, 3, 4]), (3, [2, 4, 5])] {
        let new = new_node(&cluster).await;
        begin(&cluster, 2, Some(old), new).await.unwrap();
        // First the leader that has begun the change dies. In the second round, the leader dies
        // once the new node has a vote somewhere.
        within(PATIENCE, "the change has come far enough", async || {
            let partitions = cluster.status(2).await?.partitions;
            let mut replicas = partitions.iter().flat_map(|it| &it.replicas);
            (old == 1 || replicas.any(|it| it.node_id == new && it.voter)).then_some(())
        })
        .await;
        let leader = within(PATIENCE, "a leader", async || cluster.leader(0).await).await;
        cluster.kill(leader);
        load.goes_on().await;
        cluster.spawn(leader);
        until_voters(&cluster, new, &voters).await;
        ends_with(&cluster, old, 78, "NODE_REMOVED");
        assert!(has_voters(&cluster.replace(old, new).await.unwrap(), &voters));
        cluster.wait_ready();
        load.goes_on().await;
    }
    load.check(&cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_node_is_replaced() {
    let cluster = Cluster::start_with(Settings::quick(1).spare(1));
    let load = Load::begin(&cluster, 2).await;
    cluster.replace(1, new_node(&cluster).await).await.unwrap();
    ends_with(&cluster, 1, 78, "NODE_REMOVED");
    cluster.kill(2);
    cluster.spawn(2);
    load.check(&cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_change_runs_at_a_time_and_a_wrong_one_changes_nothing() {
    let cluster = Cluster::start_with(Settings::quick(3).spare(3).everything_everywhere());
    assert_eq!(code(cluster.remove(9).await), "MEMBER_NOT_FOUND");
    assert_eq!(code(cluster.add(6).await), "NODE_UNREACHABLE");
    let said =
        quorate(&cluster, 1, &format!("cluster add 2 --address {}", cluster.peer_address(3)));
    assert!(said.contains("NODE_ID_USED"), "{said}");
    assert!(quorate(&cluster, 1, "cluster add 4 --address nowhere").contains("host:port"));
    until_voters(&cluster, 1, &[1, 2, 3]).await;

    // These two nodes can't reach the others. So they never catch up, and stay learners.
    for _ in 0..2 {
        let node = cluster.prepare_node();
        let mut config = std::fs::read_to_string(cluster.config(node)).unwrap();
        for peer in 1..=3 {
            config = config.replace(&cluster.peer_address(peer), &format!("127.0.0.1:{peer}"));
        }
        std::fs::write(cluster.config(node), config).unwrap();
        cluster.spawn(node);
        says(&cluster, node, "no member yet").await;
    }
    let (learner, refused) =
        match tokio::join!(begin(&cluster, 1, None, 4), begin(&cluster, 2, None, 5)) {
            (Ok(()), refused) => (4, refused),
            (refused, begun) => begun.map(|()| (5, refused)).unwrap(),
        };
    assert_eq!(code(refused), "MEMBERS_CHANGING");
    assert_eq!(code(cluster.remove(3).await), "MEMBERS_CHANGING");
    within(PATIENCE, "the status shows the learner", async || {
        let said = quorate(&cluster, 3, "cluster status");
        (said.contains("joining") && said.matches("(learner)").count() == 2).then_some(())
    })
    .await;
    assert!(quorate(&cluster, 3, "cluster wait --caught-up --timeout 1s").contains("NOT_READY"));
    let again = format!("cluster add {learner} --address {}", cluster.peer_address(learner));
    assert!(quorate(&cluster, 3, &format!("{again} --wait 1s")).contains("NOT_READY"));
    let said = quorate(&cluster, 3, &format!("{again} --wait 0s"));
    assert!(said.contains("The change goes on") && !said.contains("NOT_READY"), "{said}");
    cluster.signal(learner, Signal::STOP);
    assert!(has_voters(&cluster.remove(learner).await.unwrap(), &[1, 2, 3]), "it is called off");

    cluster.kill(3);
    within(PATIENCE, "node 3 is missed", async || {
        let (one, two) = (cluster.status(1).await?, cluster.status(2).await?);
        (!one.nodes[2].reachable && !two.nodes[2].reachable).then_some(())
    })
    .await;
    assert_eq!(code(cluster.remove(2).await), "MAJORITY_AT_RISK");
    assert!(has_voters(&cluster.remove(3).await.unwrap(), &[1, 2]), "a dead node can go");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_other_partitions_is_refused_and_a_dead_node_is_replaced_first() {
    let cluster = Cluster::start_with(Settings::quick(3).spare(2));
    let other = cluster.prepare_node();
    let config = std::fs::read_to_string(cluster.config(other)).unwrap();
    std::fs::write(cluster.config(other), config.replace("partitions = 2", "partitions = 1"))
        .unwrap();
    cluster.spawn(other);
    says(&cluster, other, "has 1 partitions").await;
    assert_eq!(code(begin(&cluster, 1, None, other).await), "NODE_UNREACHABLE");

    let new = new_node(&cluster).await;
    cluster.kill(2);
    within(PATIENCE, "node 2 is missed", async || {
        let (one, three) = (cluster.status(1).await?, cluster.status(3).await?);
        (!one.nodes[1].reachable && !three.nodes[1].reachable).then_some(())
    })
    .await;
    let waited = quorate(&cluster, 1, "cluster wait --caught-up --timeout 1s");
    assert!(waited.contains("NOT_READY"), "{waited}");
    assert!(!cluster.status(1).await.unwrap().nodes[1].ready, "its last answer counts no more");
    assert!(quorate(&cluster, 1, "cluster transfer --to 3").contains("required"));
    assert!(quorate(&cluster, 2, "cluster remove 2 --timeout 1s").contains("UNAVAILABLE"));
    assert_eq!(code(begin(&cluster, 1, Some(3), new).await), "MAJORITY_AT_RISK");
    begin(&cluster, 1, Some(2), new).await.unwrap();
    until_voters(&cluster, 1, &[1, 3, new]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_of_another_cluster_with_the_same_name_is_refused() {
    let cluster = Cluster::start(3);
    cluster.ids().for_each(|node| cluster.kill(node));
    let foreign = cluster.copy_data(3);
    cluster.ids().for_each(|node| cluster.wipe(node));
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    cluster.kill(3);
    let own = cluster.copy_data(3);
    cluster.put_back(3, &foreign);
    cluster.spawn(3);
    ends_with(&cluster, 3, 73, "DATA_FOLDER_OF_ANOTHER_CLUSTER");

    cluster.put_back(3, &own);
    let file = cluster.data(3).join("members");
    let sound = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, sound.replace(r#""removed": []"#, r#""removed": [1]"#)).unwrap();
    cluster.spawn(3);
    cluster.wait_ready();
    assert!(cluster.printed(3).contains("members_mended"));
    cluster.kill(3);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), sound);
    std::fs::write(file.with_extension("copy"), "{").unwrap();
    for damage in [|it| std::fs::write(it, "{"), |it| std::fs::remove_file(it)] {
        damage(&file).unwrap();
        cluster.spawn(3);
        ends_with(&cluster, 3, 73, "MEMBERS_DAMAGED");
    }
    cluster.wipe(3);
    cluster.spawn(3);
    cluster.wait_ready();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_moves_before_or_after_the_command_although_the_files_have_its_old_address() {
    let cluster = Cluster::start_with(Settings::quick(3).partitions(1).spare(2));
    let client = cluster.client_of(3).await;
    let order = |node_id, address| client.call(v1::MoveNodeRequest { node_id, address });
    let restart_at = |node: u64, spare: u64| {
        cluster.kill(node);
        let mut server = Command::new(server_binary());
        server.arg("server").arg("--config").arg(cluster.config(node));
        server.env("QUORATE_LISTEN__PEER", cluster.peer_address(spare));
        cluster.spawn_as(node, server);
    };
    assert_eq!(order(9, "a:1".into()).await.unwrap_err().code, "MEMBER_NOT_FOUND");
    assert_eq!(order(1, cluster.peer_address(2)).await.unwrap_err().code, "OPERATION_NOT_POSSIBLE");
    for node in [1, 3] {
        let refusal = order(node, cluster.endpoint(node)).await.unwrap_err();
        assert!(refusal.message.contains("is not the listen.peer"), "{refusal}");
    }
    let status = order(1, cluster.peer_address(4)).await.unwrap();
    assert_eq!(status.nodes[0].peer_addr, cluster.peer_address(4));
    assert!(status.nodes[0].reachable, "it has not moved yet, and its connections stay");
    // As if the new address were wrong.
    restart_at(1, 1);
    cluster.wait_ready();
    restart_at(1, 4);
    cluster.wait_ready();
    restart_at(2, 5);
    within(PATIENCE, "it is moved", async || order(2, cluster.peer_address(5)).await.ok()).await;
    cluster.kill(3);
    cluster.spawn(3);
    for node in cluster.ids() {
        let reaches_all =
            |it: &v1::GetStatusReply| it.nodes.iter().all(|it| it.reachable && it.ready);
        within(PATIENCE, "all are reached", async || {
            cluster.status(node).await.filter(reaches_all)
        })
        .await;
    }
}
