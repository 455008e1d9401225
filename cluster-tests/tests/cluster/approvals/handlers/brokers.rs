//! Real brokers get the events of an instance in order, also after they were killed. And their events come in once.

use std::collections::BTreeSet;
use std::mem::ManuallyDrop;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use cluster_tests::{Load, lacks_nothing, ports, take_turn, within};
use lapin::options::{BasicGetOptions, QueueDeclareOptions};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};

use super::*;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/broker.sh");

/// Time for a broker to start on a busy machine.
const PATIENCE: Duration = Duration::from_secs(180);

const EVENTS: [&str; 3] = ["process.started", "task.submitted", "process.finished"];

struct Broker {
    kind: &'static str,
    ports: Vec<u16>,
    folder: tempfile::TempDir,
    script: Option<Child>,
}

impl Broker {
    fn installed(kind: &'static str) -> Option<Self> {
        lacks_nothing(SCRIPT, kind).then(|| Self {
            kind,
            ports: ports::free(3),
            folder: tempfile::tempdir().unwrap(),
            script: None,
        })
    }

    fn start(&mut self) {
        let ports = self.ports.iter().map(u16::to_string);
        self.script = Some(
            Command::new(SCRIPT)
                .arg(self.kind)
                .arg(self.folder.path())
                .args(ports)
                .stdin(Stdio::piped())
                .spawn()
                .unwrap(),
        );
    }

    fn kill(&mut self) {
        if let Some(mut script) = self.script.take() {
            script.wait().unwrap();
        }
    }

    /// RabbitMQ can lose a durable queue if it is killed right after it has confirmed that.
    fn store_queues(&self) {
        let mut script = Command::new(SCRIPT);
        script.arg("store-queues").arg(self.folder.path()).arg(self.ports[2].to_string());
        assert!(script.status().unwrap().success());
    }

    /// The first event is confirmed, then the broker is killed, and the others wait for it.
    ///
    /// `is_up` waits for the broker. The pauses between attempts grow meanwhile, so the time for the
    /// delivery must not begin before that.
    async fn dies_between_the_events(&mut self, case: &Case, is_up: impl AsyncFn()) {
        delivered(case).await;
        self.kill();
        case.walk(&["n1"]);
        paused(case, "").await;
        self.start();
        is_up().await;
        delivered(case).await;
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            eprintln!(
                "{}",
                std::fs::read_to_string(self.folder.path().join("broker.log")).unwrap_or_default()
            );
        }
    }
}

fn start() -> Case {
    Case::start(&having(serial("broker", &["n1"]), &handler(&EVENTS.join(","), "")))
}

async fn delivered(case: &Case) {
    within(PATIENCE, "the broker has all", async || {
        each(&case.dispatches(), "state").iter().all(|it| it == "delivered").then_some(())
    })
    .await;
}

/// Waits for an attempt that fails with a message. Those before it may time out, and the pauses grow.
async fn paused(case: &Case, message: &str) {
    within(PATIENCE, "an attempt fails", async || {
        let all = case.dispatches();
        let is_it = |it: &Value| it["state"] == "paused" && text(&it["message"]).contains(message);
        all.as_array()?.iter().any(is_it).then_some(())
    })
    .await;
}

/// An attempt that timed out may arrive too, even after later events, so equal ids count once.
fn are_the_events_of(case: &Case, mut events: Vec<Value>) {
    let mut seen = BTreeSet::new();
    events.retain(|it| seen.insert(it["id"].to_string()));
    assert_eq!(each(&json!(events), "type"), EVENTS.map(|it| format!("quorate.{it}")));
    assert_eq!(each(&json!(events), "id"), each(&case.dispatches(), "idempotency_key"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn rabbitmq_has_every_event_that_it_confirmed() {
    take_turn(Load::Heavy);
    let Some(mut broker) = Broker::installed("rabbitmq") else { return };
    broker.start();
    let url = format!("amqp://127.0.0.1:{}", broker.ports[0]);
    let connect = async || {
        within(PATIENCE, "it starts", async || {
            // A broker that is starting may take the connection and never answer.
            let connecting = lapin::Connection::connect(&url, Default::default());
            tokio::time::timeout(Duration::from_secs(20), connecting).await.ok()?.ok()
        })
        .await
    };
    drop(connect().await);
    let _own = own_cluster(Settings::quick(1).endpoint("endpoints.erp", &url).with(
        "endpoints.erp",
        "routing_key",
        r#""events""#,
    ));
    let case = start();
    paused(&case, "no queue takes").await;
    let durable = QueueDeclareOptions { durable: true, ..Default::default() };
    let connection = connect().await;
    connection
        .create_channel()
        .await
        .unwrap()
        .queue_declare("events".into(), durable, Default::default())
        .await
        .unwrap();
    broker.store_queues();
    broker.dies_between_the_events(&case, async || drop(connect().await)).await;
    let (connection, mut events) = (connect().await, Vec::new());
    let channel = connection.create_channel().await.unwrap();
    while let Some(message) =
        channel.basic_get("events".into(), BasicGetOptions { no_ack: true }).await.unwrap()
    {
        events.push(serde_json::from_slice(&message.data).unwrap());
    }
    are_the_events_of(&case, events);

    drop(_own);
    // A late repeat of an event would start an instance too.
    channel.queue_purge("events".into(), Default::default()).await.unwrap();
    let send = async |body: String| {
        // A connection of this thread would miss its heartbeats while the test waits for a node.
        let connection = connect().await;
        let channel = connection.create_channel().await.unwrap();
        channel.confirm_select(Default::default()).await.unwrap();
        let id = lapin::BasicProperties::default().with_message_id(body.as_str().into());
        for _ in 0..2 {
            let (key, options) = ("events".into(), Default::default());
            let sent = channel.basic_publish("".into(), key, options, body.as_bytes(), id.clone());
            assert!(sent.await.unwrap().await.unwrap().is_ack());
        }
    };
    events_come_in_once(&url, "queue", send).await;
}

#[tokio::test]
async fn kafka_has_the_events_of_an_instance_under_its_key() {
    take_turn(Load::Heavy);
    let Some(mut broker) = Broker::installed("kafka") else { return };
    broker.start();
    let address = format!("127.0.0.1:{}", broker.ports[0]);
    let _own = own_cluster(
        Settings::quick(1).endpoint("endpoints.erp", &format!("kafka://{address}/events")),
    );
    let case = start();
    let listens = async || {
        within(PATIENCE, "it starts", async || std::net::TcpStream::connect(&address).ok()).await;
    };
    broker.dies_between_the_events(&case, listens).await;
    let consumer: BaseConsumer = ClientConfig::new()
        .set("bootstrap.servers", &address)
        .set("group.id", "test")
        .set("enable.auto.commit", "false")
        .create()
        .unwrap();
    // To drop a client of Kafka waits for its broker, without a limit.
    let consumer = ManuallyDrop::new(consumer);
    let (mut partitions, mut events) = (TopicPartitionList::new(), Vec::<Value>::new());
    (0..3).for_each(|number| {
        partitions.add_partition_offset("events", number, Offset::Beginning).unwrap()
    });
    consumer.assign(&partitions).unwrap();
    while events.last().is_none_or(|it| it["data"]["sequence"] != 3) {
        let message = consumer.poll(PATIENCE).expect("a message comes").unwrap();
        assert_eq!(message.key(), Some(case.instance.as_bytes()));
        events.push(serde_json::from_slice(message.payload().unwrap()).unwrap());
    }
    are_the_events_of(&case, events);

    drop(_own);
    let producer: FutureProducer = ClientConfig::new()
        .set("bootstrap.servers", &address)
        .set("enable.idempotence", "true")
        .create()
        .unwrap();
    let producer = ManuallyDrop::new(producer);
    let send = async |body: String| {
        producer.send(FutureRecord::to("in").key("one").payload(&body), PATIENCE).await.unwrap();
    };
    events_come_in_once(&format!("kafka://{address}/in"), "group", send).await;
    // Clients that outlive their broker keep a core busy with their errors.
    let clients = (ManuallyDrop::into_inner(consumer), ManuallyDrop::into_inner(producer));
    std::thread::spawn(move || drop(clients));
}

/// Each event starts one instance, though one is broken and the node is killed in between.
async fn events_come_in_once(url: &str, setting: &'static str, send: impl AsyncFn(String)) {
    send("broken".to_owned()).await;
    let _own = own_cluster(
        Settings::quick(1)
            .endpoint("inbound.shop", url)
            .with("inbound.shop", setting, r#""events""#)
            .with("inbound.shop", "message", r#""ordered""#),
    );
    let start =
        r#"<startEvent id="on"><messageEventDefinition messageRef="ordered"/></startEvent>"#;
    let file = String::from_utf8(serial("inbound", &["n1"]).node(start).path("on -> n1").file().1)
        .unwrap();
    let file = file.replace("<process ", r#"<message id="ordered" name="ordered"/><process "#);
    good(
        cluster_tests::rest::post_bytes(
            &format!("{}/v1/definitions?resource=in.bpmn", base()),
            "application/xml",
            file.as_bytes(),
        )
        .unwrap(),
    );
    for n in 0..4 {
        if n == 2 {
            cluster().kill(1);
            cluster().spawn(1);
            cluster().wait_ready();
        }
        send(json!({"n": n}).to_string()).await;
        let started = within(PATIENCE, "it starts an instance", async || {
            let keys = each(&good(get("/v1/instances"))["instances"], "key");
            let numbers: Vec<_> = keys
                .into_iter()
                .map(|instance| Case { instance }.variables()["n"].take())
                .collect();
            numbers.contains(&json!(n)).then_some(numbers)
        })
        .await;
        assert_eq!(started, (0..=n).collect::<Vec<_>>());
    }
}
