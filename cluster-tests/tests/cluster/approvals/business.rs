//! A business system that keeps its own books, with the client library: its store fails every so
//! many-th write, and every so many-th reply to it is lost.

use std::collections::BTreeMap;

use cluster_tests::eventually;
use cluster_tests::models::Draft;
use cluster_tests::requests::inbox_of;
use proto::v1::{self, CommandReply, LastTransition, Standing};
use quorate_client::{Adopt, Client, Error, Known};
use uuid::Uuid;

use super::case::{cluster, deploy, good, person};

/// Documents of one business.
const DOCUMENTS: usize = 8;
/// Turns of one document, failed writes and lost replies included; it ends long before.
const TURNS_MAX: usize = 200;
/// Nodes that a document is decided at, in order; the third one sends it back once.
const DECISIONS: [&str; 5] = ["n1", "n2", "n1", "n2", "n3"];

/// What the business holds of a document.
#[derive(Debug, Clone, Default)]
struct Row {
    known: Known,
    partition: u32,
    /// Nodes that were decided, in order.
    decided: Vec<String>,
}

/// A business whose writes and calls fail.
struct Business {
    client: Client,
    name: String,
    fails_every: usize,
    loses_every: usize,
    writes: usize,
    calls: usize,
    /// Calls that the engine refused since the business lagged behind.
    refusals: usize,
    rows: Vec<Row>,
}

impl Business {
    fn user(&self, node: &str) -> v1::Operator {
        v1::Operator::new(format!("{}-{node}", self.name), &[])
    }

    /// True if this reply is lost on its way; the caller then sends the same again.
    fn is_lost(&mut self) -> bool {
        self.calls += 1;
        self.calls.is_multiple_of(self.loses_every)
    }

    /// Writes where a document stands and what was decided since; false if the store fails.
    fn write(&mut self, document: usize, standing: &Standing, decided: &[LastTransition]) -> bool {
        self.writes += 1;
        if self.writes.is_multiple_of(self.fails_every) {
            return false;
        }
        let row = &mut self.rows[document];
        let since = row.known.version;
        let new = decided.iter().filter(|it| it.version > since);
        row.decided.extend(new.map(|it| it.node.clone()));
        let mut nodes: Vec<String> =
            standing.current_nodes.iter().map(|it| it.node.clone()).collect();
        nodes.dedup();
        row.known = Known {
            instance_key: standing.instance_key,
            version: standing.version,
            nodes,
            outcome: standing.outcome.as_ref().map(|it| it.code.clone()),
            ..Known::default()
        };
        true
    }

    async fn start(&mut self) {
        let start = v1::StartInstanceRequest {
            definition_key: self.name.clone(),
            business_key: Some(format!("{}-{}", self.name, self.rows.len())),
            initiator: Some(self.user("n1").user),
            ..Default::default()
        };
        let mut reply = self.client.call(start.clone()).await.expect("it starts");
        if self.is_lost() {
            let again = self.client.call(start).await.expect("it is there");
            assert!(!again.created, "one document, one instance");
            reply = again;
        }
        let partition = reply.position.as_ref().expect("a position").partition;
        self.rows.push(Row { partition, ..Row::default() });
        let (document, standing) = (self.rows.len() - 1, standing(&reply));
        // A start that could not be written down is found again by its key.
        while !self.write(document, &standing, &[]) {}
    }

    /// The next step of a document as the business sees it; true once it holds an outcome.
    async fn turn(&mut self, document: usize) -> bool {
        let row = self.rows[document].clone();
        if row.known.outcome.is_some() {
            return true;
        }
        match self.act(&row, Uuid::now_v7()).await {
            Ok(reply) => {
                let standing = standing(&reply);
                self.write(document, &standing, &standing.decisions);
            }
            Err(error) => {
                let lags = ["VERSION_CONFLICT", "NODE_MISMATCH", "INSTANCE_FINISHED"];
                assert!(lags.contains(&&*error.code), "{error}");
                self.refusals += 1;
                let adopt = self.client.reconcile(&row.known).await.expect("it answers");
                assert!(!adopt.agrees, "it was refused because the two sides differ");
                self.adopt(document, &adopt);
            }
        }
        false
    }

    fn adopt(&mut self, document: usize, adopt: &Adopt) -> bool {
        assert!(!adopt.has_gap);
        self.write(document, &adopt.standing, &adopt.decisions)
    }

    async fn act(&mut self, row: &Row, id: Uuid) -> Result<CommandReply, Error> {
        let reply = self.send(row, id).await?;
        if self.is_lost() {
            let again = self.send(row, id).await?;
            assert_eq!(again, reply, "the same request, the same reply");
        }
        Ok(reply)
    }

    async fn send(&self, row: &Row, id: Uuid) -> Result<CommandReply, Error> {
        let node = row.known.nodes.first().expect("it stands somewhere");
        let task = v1::TaskName::at(row.known.instance_key, node);
        let act = v1::Act {
            expected_version: Some(row.known.version),
            request_id: Some(id.to_string()),
            ..self.user(node).into()
        };
        let was_returned = row.decided.iter().filter(|it| *it == "n2").count() > 1;
        if node == "n3" && !was_returned {
            let back = v1::ReturnTaskRequest {
                task: Some(task),
                to: v1::ReturnTo::Node.into(),
                node: Some("n1".into()),
                act: Some(act),
                ..Default::default()
            };
            return self.client.call(back).await;
        }
        let complete = v1::CompleteTaskRequest {
            task: Some(task),
            decision: Some("approve".into()),
            act: Some(act),
            ..Default::default()
        };
        self.client.call(complete).await
    }
}

fn standing(reply: &CommandReply) -> Standing {
    reply.standing.clone().expect("every reply has a standing")
}

fn model(name: &str) -> Draft {
    let node = |id: &str| person(id, &format!("{name}-{id}"), "");
    Draft::new(name)
        .node(&node("n1"))
        .node(&node("n2"))
        .node(&node("n3"))
        .end("done")
        .path("start -> n1 -> n2 -> n3 -> done")
}

#[tokio::test]
async fn x_01_lost_replies_and_failed_writes_leave_both_sides_equal_at_rest() {
    for (fails_every, loses_every) in [(2, 3), (3, 2), (5, 4)] {
        let name = format!("x-01-books-{fails_every}-{loses_every}");
        good(deploy(&model(&name)));
        let client = cluster().client().await;
        let (writes, calls, refusals, rows) = (0, 0, 0, Vec::new());
        let mut business =
            Business { client, name, fails_every, loses_every, writes, calls, refusals, rows };
        for _ in 0..DOCUMENTS {
            business.start().await;
        }
        for _ in 0..TURNS_MAX {
            let mut is_over = true;
            for document in 0..DOCUMENTS {
                is_over &= business.turn(document).await;
            }
            if is_over {
                break;
            }
        }
        assert!(business.refusals > 0, "the business lagged behind now and then");
        for row in &business.rows {
            let adopt = business.client.reconcile(&row.known).await.expect("it answers");
            assert!(adopt.agrees && adopt.decisions.is_empty(), "{row:?} {adopt:?}");
            assert_eq!(
                (row.decided.as_slice(), adopt.version),
                (&DECISIONS.map(String::from)[..], row.known.version)
            );
        }
        lists(&business).await;
        feed(&business).await;
    }
}

/// The lists of the people tell the same.
async fn lists(business: &Business) {
    let client = &business.client;
    for (node, times) in [("n1", 2), ("n2", 2), ("n3", 2)] {
        let operator = business.user(node);
        let v1::Operator { user, groups } = operator.clone();
        let list = v1::ListDoneRequest { user: user.clone(), ..Default::default() };
        let done = client.call(list).await.expect("it answers").items;
        assert_eq!(done.len(), times * DOCUMENTS, "{node}");
        let returned = done.iter().filter(|it| it.returned).count();
        assert_eq!(returned, if node == "n3" { DOCUMENTS } else { 0 });
        let mut search = inbox_of(operator, 0);
        search.definition_key = Some(business.name.clone());
        assert!(client.call(search).await.expect("it answers").tasks.is_empty());
        let count = v1::CountInboxRequest { user, groups, freshness: None };
        assert_eq!(client.call(count).await.expect("it answers").assigned, 0);
    }
    let initiated = |cursor| v1::ListInitiatedRequest {
        user: business.user("n1").user,
        page: Some(v1::Page { page_size: 5, cursor }),
        ..Default::default()
    };
    let mine = client.call(initiated(None)).await.expect("it answers");
    assert_eq!((mine.instances.len(), mine.truncated), (5, true));
    let rest = client.call(initiated(mine.next_cursor)).await.expect("it answers");
    assert_eq!((rest.instances.len(), rest.truncated), (DOCUMENTS - 5, false));
}

/// The feed has each fact of each document once, in order.
async fn feed(business: &Business) {
    let mut left: BTreeMap<u32, Vec<&Known>> = BTreeMap::new();
    for row in &business.rows {
        left.entry(row.partition).or_default().push(&row.known);
    }
    for (partition, documents) in left {
        let mut feed = business.client.feed(partition, 0).of_definition(&business.name);
        let mut seen: BTreeMap<i64, u64> = BTreeMap::new();
        eventually("the feed has all facts", async || {
            for entry in feed.next().await.expect("it answers").entries {
                let (last, fact) = (seen.entry(entry.instance_key).or_default(), entry.fact);
                *last += 1;
                assert_eq!(fact.expect("a fact").sequence, *last, "no gap, none twice");
            }
            documents.iter().all(|it| seen.get(&it.instance_key) >= Some(&it.version)).then_some(())
        })
        .await;
    }
}
