//! `quorate cluster`: nodes, partitions and leaders, as the given nodes see them.
//!
//! A node asks all others, so one endpoint is enough. If several are given, all of them are asked,
//! and the best answers are combined.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use proto::v1::{GetStatusReply, GetStatusRequest, NodeStatus, PartitionStatus};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::cli::flags::Flags;
use crate::cli::print::{clear_screen, show, table, with_progress};
use crate::cli::report::Failure;
use crate::{Client, Error, Options};

/// How long one node may take to answer.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between two looks while waiting.
const WAIT_PAUSE: Duration = Duration::from_millis(200);
/// Pause between two looks while watching.
const WATCH_PAUSE: Duration = Duration::from_secs(1);
/// Smaller differences of a node's clock are not shown.
const CLOCK_SHOWN_MS: i64 = 1_000;
/// How long `cluster wait` waits by default.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// Print nodes, partitions, leaders and how far each replica is
#[derive(Args)]
pub(super) struct Status {
    /// Print it again every second until interrupted
    #[arg(long)]
    watch: bool,
}

/// Wait until every partition has a leader
#[derive(Args)]
pub(super) struct Wait {
    /// Wait also until no node joins or leaves, no partition moves, and every member is ready and has applied
    /// everything that the cluster had written when the wait began
    #[arg(long)]
    caught_up: bool,
}

pub(super) async fn status(command: Status, flags: &Flags) -> Result<(), Failure> {
    if !command.watch {
        let view = look(flags).await?;
        view.any_answer()?;
        return show(flags, &view.document(), status_text);
    }
    loop {
        let view = look(flags).await?;
        clear_screen();
        show(flags, &view.document(), status_text)?;
        tokio::time::sleep(WATCH_PAUSE).await;
    }
}

pub(super) async fn wait(command: Wait, flags: &Flags) -> Result<(), Failure> {
    with_progress("waiting for the cluster".to_owned(), until_led(command.caught_up, flags)).await
}

async fn until_led(caught_up: bool, flags: &Flags) -> Result<(), Failure> {
    let timeout = flags.timeout.unwrap_or(WAIT_TIMEOUT);
    let deadline = Instant::now() + timeout;
    let mut target: Option<BTreeMap<u32, u64>> = None;
    loop {
        let view = look(flags).await?;
        if let Some((_, Err(error))) = view
            .answers
            .iter()
            .find(|it| it.1.as_ref().is_err_and(|it| it.kind == crate::ErrorKind::NotAuthorized))
        {
            return Err(error.clone().into());
        }
        let problem = match view.not_led() {
            None if !caught_up => return show(flags, &view.document(), status_text),
            None => match view.behind(target.get_or_insert_with(|| view.last_indexes())) {
                None => return show(flags, &view.document(), status_text),
                Some(problem) => problem,
            },
            Some(problem) => problem,
        };
        if Instant::now() + WAIT_PAUSE >= deadline {
            return Err(Failure::NotReady(format!(
                "after {:.1} s: {problem}",
                timeout.as_secs_f64()
            )));
        }
        tokio::time::sleep(WAIT_PAUSE).await;
    }
}

/// The answers of all endpoints.
struct View {
    answers: Vec<(String, Result<GetStatusReply, Error>)>,
}

/// Asks every endpoint at once.
async fn look(flags: &Flags) -> Result<View, Failure> {
    let timeout = flags.timeout.unwrap_or(STATUS_TIMEOUT).min(STATUS_TIMEOUT);
    let options = Options {
        call_timeout: timeout,
        attempt_timeout: timeout,
        connect_timeout: timeout,
        ..flags.options()
    };
    let mut calls = Vec::new();
    for endpoint in &flags.endpoint {
        let client = Client::connect(vec![endpoint.clone()], options.clone()).await?;
        calls.push(async move { (endpoint.clone(), client.call(GetStatusRequest {}).await) });
    }
    Ok(View { answers: futures::future::join_all(calls).await })
}

impl View {
    fn replies(&self) -> impl Iterator<Item = &GetStatusReply> {
        self.answers.iter().filter_map(|(_, answer)| answer.as_ref().ok())
    }

    fn any_answer(&self) -> Result<(), Failure> {
        match self.answers.iter().find_map(|(_, answer)| answer.as_ref().err()) {
            Some(error) if self.replies().next().is_none() => Err(error.clone().into()),
            _ => Ok(()),
        }
    }

    /// The best report of each partition: the one with the newest term, if possible from its
    /// leader.
    fn partitions(&self) -> BTreeMap<u32, &PartitionStatus> {
        let mut best: BTreeMap<u32, ((u64, bool), &PartitionStatus)> = BTreeMap::new();
        for reply in self.replies() {
            for partition in &reply.partitions {
                let rank = (partition.term, partition.leader == Some(reply.node_id));
                let known = best.get(&partition.partition).map(|(rank, _)| *rank);
                if known.is_none_or(|known| known < rank) {
                    best.insert(partition.partition, (rank, partition));
                }
            }
        }
        best.into_iter().map(|(number, (_, partition))| (number, partition)).collect()
    }

    /// Why the cluster can't serve every partition. None if it can.
    fn not_led(&self) -> Option<String> {
        let partitions = self.partitions();
        let Some(nodes) = self.replies().map(|reply| reply.nodes.len()).max() else {
            return Some("no node answers".to_owned());
        };
        if partitions.is_empty() {
            return Some("the cluster has no partitions yet".to_owned());
        }
        // The other nodes may still name a leader that was just lost. If every node was asked, a
        // leader that works must have answered itself.
        let all_asked = self.answers.len() >= nodes;
        let answered: Vec<u64> = self.replies().map(|reply| reply.node_id).collect();
        let led = |partition: &PartitionStatus| {
            partition.leader.is_some_and(|leader| !all_asked || answered.contains(&leader))
        };
        let missing: Vec<String> = partitions
            .values()
            .filter(|partition| !led(partition))
            .map(|p| p.partition.to_string())
            .collect();
        (!missing.is_empty()).then(|| format!("no leader for partition {}", missing.join(", ")))
    }

    fn last_indexes(&self) -> BTreeMap<u32, u64> {
        self.partitions()
            .into_iter()
            .map(|(number, partition)| (number, partition.last_index))
            .collect()
    }

    /// A node that has not applied all of `target` yet. None if every node has.
    fn behind(&self, target: &BTreeMap<u32, u64>) -> Option<String> {
        let has_answered = |node: &NodeStatus| self.replies().any(|it| it.node_id == node.node_id);
        let is_whole = self.replies().any(|it| !it.nodes.is_empty())
            && self.replies().flat_map(|it| &it.nodes).all(has_answered);
        for (endpoint, answer) in &self.answers {
            let reply = match answer {
                Ok(reply) => reply,
                // It is that of a node that was removed.
                Err(_) if is_whole => continue,
                Err(error) => {
                    return Some(format!("{endpoint} does not answer: {}", error.message));
                }
            };
            if let Some(node) = reply.nodes.iter().find(|it| it.joining || it.leaving) {
                return Some(format!("node {} still joins or leaves", node.node_id));
            }
            if reply.moving {
                return Some("partitions still move, or tenants have not caught up".to_owned());
            }
            for (number, index) in target {
                let own = reply.partitions.iter().find(|partition| partition.partition == *number);
                let applied = own.map_or(0, |partition| partition.applied_index);
                if applied < *index {
                    return Some(format!(
                        "{endpoint} has applied {applied} of {index} in partition {number}"
                    ));
                }
            }
        }
        self.other_behind(target).or_else(|| {
            // The partitions above are only those of the tenant that asks.
            let node = self.replies().flat_map(|it| &it.nodes).find(|it| !it.ready)?.node_id;
            Some(format!("node {node} is not ready; its /health/ready says why"))
        })
    }

    /// A member that was not asked itself, and that the others miss or know to be behind.
    fn other_behind(&self, target: &BTreeMap<u32, u64>) -> Option<String> {
        let reply = self.replies().next()?;
        let was_asked = |node: &&NodeStatus| self.replies().any(|it| it.node_id == node.node_id);
        let has_applied = |node: &NodeStatus, partition: &PartitionStatus| {
            let replica = partition.replicas.iter().find(|it| it.node_id == node.node_id);
            replica.is_none_or(|it| it.applied_index >= target.get(&partition.partition).copied())
        };
        reply.nodes.iter().filter(|it| !was_asked(it)).find_map(|node| {
            if !node.reachable {
                return Some(format!("node {} can't be reached", node.node_id));
            }
            let partition = reply.partitions.iter().find(|it| !has_applied(node, it))?.partition;
            Some(format!("node {} is behind in partition {partition}", node.node_id))
        })
    }

    fn document(&self) -> Value {
        let endpoint = |(endpoint, answer): &(String, Result<GetStatusReply, Error>)| match answer {
            Ok(reply) => {
                json!({"endpoint": endpoint, "node_id": reply.node_id, "version": reply.version, "error": null})
            }
            Err(error) => {
                json!({"endpoint": endpoint, "node_id": null, "version": null, "error": error.message})
            }
        };
        let mut nodes: BTreeMap<u64, &NodeStatus> = BTreeMap::new();
        for node in self.replies().flat_map(|reply| &reply.nodes) {
            let known = nodes.entry(node.node_id).or_insert(node);
            // The node that heard from it last knows best.
            if node.heard_at_ms > known.heard_at_ms {
                *known = node;
            }
        }
        json!({
            "endpoints": self.answers.iter().map(endpoint).collect::<Vec<_>>(),
            "nodes": nodes.into_values().map(|one| self.node(one)).collect::<Vec<_>>(),
            "replicas": self.replies().find_map(|it| it.replicas),
            "moving": self.replies().any(|it| it.moving),
            "adding_up_to": self.replies().find_map(|it| it.adding_up_to),
            "partitions": self.partitions().into_values().map(|one| self.partition(one)).collect::<Vec<_>>(),
        })
    }

    /// A node, as the asked node reported it, with the endpoint at which it answered itself.
    fn node(&self, node: &NodeStatus) -> Value {
        let answered = self.answers.iter().find_map(|(endpoint, answer)| {
            answer.as_ref().ok().filter(|reply| reply.node_id == node.node_id).map(|_| endpoint)
        });
        let mut document = proto::json::value(node);
        document["endpoint"] = json!(answered);
        document["reachable"] = (answered.is_some() || node.reachable).into();
        document
    }

    /// A partition, with the report of each replica that answered.
    fn partition(&self, partition: &PartitionStatus) -> Value {
        let applied_on = |node_id: u64| {
            let reply = self.replies().find(|reply| reply.node_id == node_id)?;
            let own = reply.partitions.iter().find(|one| one.partition == partition.partition)?;
            Some(own.applied_index)
        };
        let mut partition = partition.clone();
        for replica in &mut partition.replicas {
            replica.applied_index = applied_on(replica.node_id).or(replica.applied_index);
        }
        proto::json::value(&partition)
    }
}

fn status_text(document: &Value) -> String {
    let rows = |name: &str| document[name].as_array().cloned().unwrap_or_default().into_iter();
    let with_standing = rows("nodes").map(|mut node| {
        node["standing"] = node_text(&node).into();
        node
    });
    let nodes = "node_id as node, peer_addr as peer address, endpoint, version, standing";
    let with_replicas = rows("partitions").map(|mut partition| {
        partition["replicas"] = replicas_text(&partition).into();
        partition
    });
    let partitions = "partition, leader, term, level, last_index as last, applied_index as applied, \
        replicas as replicas (node:applied)";
    let nodes = table(&with_standing.collect(), nodes);
    format!("{nodes}\n\n{}{}", table(&with_replicas.collect(), partitions), under_way(document))
}

/// The nodes of each partition, after they or the partitions have changed.
pub(super) fn placement_text(status: &Value) -> String {
    let mut partitions = status["partitions"].as_array().cloned().unwrap_or_default();
    for partition in &mut partitions {
        let replicas = partition["replicas"].as_array().into_iter().flatten();
        partition["nodes"] =
            Vec::from_iter(replicas.map(|it| it["node_id"].to_string())).join(" ").into();
    }
    let nodes = status["nodes"].as_array().map_or(0, Vec::len) as u64;
    let too_few = status["replicas"].as_u64().filter(|it| *it > nodes).map(|wanted| {
        format!(
            "\n\nA partition has only {nodes} of its {wanted} replicas until more nodes are added."
        )
    });
    table(&partitions.into(), "partition, leader, nodes")
        + &too_few.unwrap_or_default()
        + under_way(status)
}

fn under_way(status: &Value) -> &'static str {
    match is_changing(status) {
        true => "\n\nThe change goes on; `quorate cluster wait --caught-up` waits for it.",
        false => "",
    }
}

/// The leaders after a drain or a transfer.
pub(super) fn leaders_text(status: &Value) -> String {
    let nodes = table(&status["nodes"], "node_id as node, reachable, drained");
    format!("{nodes}\n\n{}", table(&status["partitions"], "partition, leader, term"))
}

/// True while a node joins or leaves, or a partition moves.
pub(super) fn is_changing(status: &Value) -> bool {
    let mut nodes = status["nodes"].as_array().into_iter().flatten();
    status["moving"] == true || nodes.any(|it| it["joining"] == true || it["leaving"] == true)
}

/// The members after a change, or while it is under way.
pub(super) fn members_text(status: &Value) -> String {
    let mut nodes = status["nodes"].as_array().cloned().unwrap_or_default();
    for node in &mut nodes {
        node["standing"] = node_text(node).into();
    }
    table(&nodes.into(), "node_id as node, peer_addr as peer address, standing") + under_way(status)
}

/// Whether a node answers, and what is wrong with its clock, if anything.
fn node_text(node: &Value) -> String {
    let mut text = match (node["reachable"].as_bool(), node["heard_at"].as_str()) {
        (Some(true), _) => "reachable".to_owned(),
        (_, Some(at)) => format!("unreachable since {at}"),
        (_, None) => "unreachable".to_owned(),
    };
    for word in
        ["damaged", "drained", "joining", "leaving"].into_iter().filter(|it| node[*it] == true)
    {
        text = format!("{text}, {word}");
    }
    if let Some(zone) = node["zone"].as_str() {
        text += &format!(", zone {zone}");
    }
    if node["level_allowed"] != node["level_known"] {
        text += &format!(", holds level {}", node["level_allowed"]);
    }
    let ahead_ms = node["clock_ahead_ms"].as_i64().unwrap_or_default();
    if ahead_ms.abs() >= CLOCK_SHOWN_MS {
        let side = if ahead_ms > 0 { "ahead" } else { "behind" };
        text += &format!(", clock {} s {side}", ahead_ms.abs() / 1_000);
    }
    text
}

/// Each replica with the index that it has applied, or had applied when it was last heard.
fn replicas_text(partition: &Value) -> String {
    let replicas = partition["replicas"].as_array().into_iter().flatten();
    let text = replicas.map(|replica| {
        let differs = if replica["differs"] == true { " (differs)" } else { "" };
        let learner = if replica["voter"] == true { "" } else { "(learner)" };
        match &replica["applied_index"] {
            Value::Null => format!("{}:?{learner}{differs}", replica["node_id"]),
            index => format!("{}:{index}{learner}{differs}", replica["node_id"]),
        }
    });
    let disputed = (partition["disputed"] == true).then(|| "(no majority agrees)".to_owned());
    let to = partition["moves_to"].as_array().filter(|it| !it.is_empty());
    let moves = to.map(|it| {
        format!("(moves to {})", Vec::from_iter(it.iter().map(Value::to_string)).join(" "))
    });
    text.chain(disputed).chain(moves).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proto::v1::ReplicaStatus;

    fn answer(
        node_id: u64,
        leader: Option<u64>,
        term: u64,
        applied: u64,
    ) -> (String, Result<GetStatusReply, Error>) {
        let node = |node_id| NodeStatus {
            node_id,
            peer_addr: format!("n{node_id}:7401"),
            reachable: false,
            ..Default::default()
        };
        let partition = PartitionStatus {
            partition: 0,
            leader,
            term,
            last_index: applied,
            applied_index: applied,
            replicas: vec![ReplicaStatus { node_id, voter: true, ..ReplicaStatus::default() }],
            ..Default::default()
        };
        let nodes = (1..=3).map(node).collect();
        (
            format!("n{node_id}"),
            Ok(GetStatusReply {
                node_id,
                version: "1".into(),
                nodes,
                partitions: vec![partition],
                ..Default::default()
            }),
        )
    }

    fn silent(node_id: u64) -> (String, Result<GetStatusReply, Error>) {
        (format!("n{node_id}"), Err(Error::invalid("no answer")))
    }

    #[test]
    fn a_leader_that_does_not_answer_is_no_leader() {
        let before =
            View { answers: vec![silent(1), answer(2, Some(1), 3, 9), answer(3, Some(1), 3, 9)] };
        assert_eq!(before.not_led(), Some("no leader for partition 0".to_owned()));
        let after =
            View { answers: vec![silent(1), answer(2, Some(1), 3, 9), answer(3, Some(3), 4, 9)] };
        assert_eq!(after.not_led(), None);
        let one_asked = View { answers: vec![answer(2, Some(1), 3, 9)] };
        assert_eq!(one_asked.not_led(), None, "nothing is known of the others");
        let candidate = View { answers: vec![answer(2, None, 5, 9), answer(3, Some(3), 4, 9)] };
        assert!(candidate.not_led().is_some(), "the newer term counts");
    }

    #[test]
    fn a_node_is_behind_until_it_applied_what_the_leader_had() {
        let mut view = View { answers: vec![answer(1, Some(1), 3, 9), answer(2, Some(1), 3, 7)] };
        let target = view.last_indexes();
        assert_eq!(target, BTreeMap::from([(0, 9)]));
        assert_eq!(view.behind(&target), Some("n2 has applied 7 of 9 in partition 0".to_owned()));
        view.answers[1] = answer(2, Some(1), 3, 9);
        assert_eq!(view.behind(&target).unwrap(), "node 3 can't be reached");
        view.answers[0].1.as_mut().unwrap().nodes[2].reachable = true;
        assert!(view.behind(&target).unwrap().starts_with("node 1"), "node 3 holds no replica");
        for applied_index in [None, Some(8), Some(9)] {
            let third = ReplicaStatus { node_id: 3, applied_index, ..Default::default() };
            view.answers[0].1.as_mut().unwrap().partitions[0].replicas = vec![third];
            let is_behind = view.behind(&target).unwrap() == "node 3 is behind in partition 0";
            assert_eq!(is_behind, applied_index != Some(9));
        }
        assert!(view.behind(&target).unwrap().starts_with("node 1 is not ready"));
        view.answers[0].1.as_mut().unwrap().nodes.iter_mut().for_each(|it| it.ready = true);
        assert!(view.behind(&target).is_some(), "every answer counts");
        view.answers[1].1.as_mut().unwrap().nodes.iter_mut().for_each(|it| it.ready = true);
        assert_eq!(view.behind(&target), None);
        view.answers.push(silent(3));
        assert!(view.behind(&target).is_some());
    }

    #[test]
    fn a_node_that_is_gone_is_told_as_it_was() {
        let mut view = View { answers: vec![answer(1, Some(1), 3, 9), answer(2, Some(1), 3, 7)] };
        for (heard_at_ms, (_, answer)) in [None, Some(1_000)].into_iter().zip(&mut view.answers) {
            let reply = answer.as_mut().unwrap();
            reply.nodes[2].heard_at_ms = heard_at_ms;
            reply.nodes[2].clock_ahead_ms = heard_at_ms.map(|_| -86_400_000);
            let gone =
                ReplicaStatus { node_id: 3, applied_index: Some(4), ..ReplicaStatus::default() };
            reply.partitions[0].replicas.push(gone);
        }
        let text = status_text(&view.document());
        assert!(text.contains("unreachable since 1970-01-01T00:00:01Z, clock 86400 s behind"));
        assert!(text.contains("1:9 3:4(learner)"), "{text}");
    }

    #[test]
    fn the_placement_says_when_there_are_fewer_nodes_than_replicas() {
        let text = |replicas| placement_text(&json!({"nodes": [{}, {}, {}], "replicas": replicas}));
        assert!(text(5).contains("only 3 of its 5 replicas"), "{}", text(5));
        assert!(!text(3).contains("only"), "{}", text(3));
    }
}
