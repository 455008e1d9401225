//! A gRPC client that is made from the `.proto` files of 65b7468, and knows nothing of today's.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use cluster_tests::Cluster;
use proto::json;
use proto::reflect::{DescriptorPool, DynamicMessage, Kind, MessageDescriptor, MethodDescriptor};
use serde_json::{Value, json};
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder};
use tonic::transport::Endpoint;
use tonic_prost::ProstEncoder;

use super::{RELEASE, bash, node, record};
use crate::promises::node::{Node, Request};
use crate::promises::read;

static OLD: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let files = include_bytes!("../../../../../crates/earlier/src/programs/descriptors.bin");
    DescriptorPool::decode(&files[..]).unwrap()
});

fn methods() -> impl Iterator<Item = MethodDescriptor> {
    OLD.services().flat_map(|it| Vec::from_iter(it.methods()))
}

/// Reads replies of one type. Like the stubs of `prost`, it fails on a field of another type.
#[derive(Clone)]
struct Stubs(MessageDescriptor);

impl Codec for Stubs {
    type Encode = DynamicMessage;
    type Decode = DynamicMessage;
    type Encoder = ProstEncoder<DynamicMessage>;
    type Decoder = Self;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::new(BufferSettings::default())
    }

    fn decoder(&mut self) -> Self {
        self.clone()
    }
}

impl Decoder for Stubs {
    type Item = DynamicMessage;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<DynamicMessage>, Status> {
        let decoded = DynamicMessage::decode(self.0.clone(), from);
        decoded.map(Some).map_err(|error| Status::internal(error.to_string()))
    }
}

/// The reply to a method such as `Task.ClaimTask` as JSON, or `{"code": …}` for a refusal.
fn call(
    cluster: &Cluster,
    name: &str,
    request: Value,
    header: Option<(&'static str, &str)>,
) -> Value {
    let full_name = format!("quorate.v1.{}", name.replace('.', "Service."));
    let method = methods().find(|it| it.full_name() == full_name).expect(name);
    let (mut message, Value::Object(members)) = (DynamicMessage::new(method.input()), request)
    else {
        panic!("a request is an object")
    };
    json::fill(&mut message, members).expect(name);
    let mut request = tonic::Request::new(message);
    if let Some((name, value)) = header {
        request.metadata_mut().insert(name, value.parse().unwrap());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let reply = runtime.block_on(async {
        let channel = Endpoint::new(cluster.rest(1)).unwrap().connect().await.unwrap();
        let mut grpc = tonic::client::Grpc::new(channel);
        grpc.ready().await.unwrap();
        let (path, stubs) =
            (proto::http::path_of(&method).parse().unwrap(), Stubs(method.output()));
        if !method.is_server_streaming() {
            return grpc.unary(request, path, stubs).await.map(tonic::Response::into_inner);
        }
        let mut replies = grpc.server_streaming(request, path, stubs).await?.into_inner();
        Ok(replies.message().await?.unwrap())
    });
    match reply {
        Ok(reply) => json!(json::Json(&reply)),
        Err(status) => {
            json!({ "code": proto::detail_of(&status).map(|it| it.code), "message": status.message() })
        }
    }
}

/// Plays `calls.txt`, whose head explains its lines.
fn play(cluster: &Cluster, header: Option<(&'static str, &str)>) {
    bash(cluster, "quorate deploy demo/*mn talk/models.bpmn", "");
    let (mut kept, mut called) = (BTreeMap::<&str, String>::new(), BTreeSet::new());
    let mut problems = Vec::new();
    let calls = read(&record().join("talk/calls.txt"));
    for line in calls.lines().filter(|it| !it.is_empty() && !it.starts_with('#')) {
        let (asked, wanted) = line.split_once(" -> ").expect(line);
        let (asked, header) =
            asked.strip_prefix("chosen ").map_or((asked, None), |it| (it, header));
        let (name, request) = asked.split_once(' ').expect(line);
        let filled = |text: &str| {
            kept.iter().fold(text.to_owned(), |text, it| text.replace(&format!("<{}>", it.0), it.1))
        };
        let reply = call(cluster, name, filled(request).parse().expect(line), header);
        let mut found = Vec::new();
        for (pointer, wanted) in wanted.split(' ').map(|it| it.split_once('=').expect(line)) {
            let value = match pointer.strip_suffix("/#") {
                Some(list) => reply.pointer(list).and_then(Value::as_array).map(Vec::len).into(),
                None => reply.pointer(pointer).cloned().unwrap_or_default(),
            };
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            match wanted.strip_prefix('>') {
                Some(name) if !value.is_null() => found.push((name, text)),
                _ if text == filled(wanted) => {}
                _ => problems.push(format!("{line}\n  {pointer} is {text}; {}", reply["message"])),
            }
        }
        kept.extend(found);
        called.insert(name);
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert_eq!(called.len(), methods().count(), "every method is called");
}

#[test]
fn its_client_works_beside_todays() {
    let cluster = node(false);
    play(&cluster, Some(("quorate-release", RELEASE)));
    // Today the number of the old `definition_key` is that of `node`.
    let inbox = |key| json!({ "user": "wim", "groups": ["counters"], "definition_key": key });
    let count =
        |key| call(&cluster, "Task.ListInbox", inbox(key), None)["tasks"].as_array().map(Vec::len);
    assert_eq!([count("wide"), count("count")], [Some(0), Some(12)]);
}

#[test]
fn with_the_setting_its_client_needs_no_header() {
    play(&node(true), None);
}

#[test]
fn its_stubs_read_every_field_of_a_reply() {
    let mut open = Vec::from_iter(methods().map(|it| {
        let today = proto::http::methods().find(|today| today.full_name() == it.full_name());
        (it.output(), today.expect("the method is there").output())
    }));
    let named = |pool: &DescriptorPool| pool.get_message_by_name("quorate.v1.ErrorDetail").unwrap();
    open.push((named(&OLD), named(&proto::http::POOL)));
    let mut changed = BTreeSet::new();
    while let Some((old, today)) = open.pop() {
        for field in old.fields() {
            let now =
                today.get_field(field.number()).unwrap_or_else(|| panic!("{}", field.full_name()));
            let is_same = match (field.kind(), now.kind()) {
                (Kind::Message(old), Kind::Message(today)) => {
                    open.push((old, today));
                    true
                }
                (Kind::Enum(old), Kind::Enum(today)) => old.values().all(|word| {
                    today.get_value(word.number()).is_some_and(|it| it.name() == word.name())
                }),
                (Kind::Uint64, Kind::Int64) => true,
                (old, today) => old == today,
            };
            if !is_same || field.name() != now.name() || field.is_list() != now.is_list() {
                changed.insert(field.full_name().replace("quorate.v1.", ""));
            }
        }
    }
    // The first is written anew for old stubs. The second has only another name.
    assert_eq!(
        Vec::from_iter(changed),
        ["ItemResult.instance_version", "ReplicaStatus.matched_index"]
    );
}

#[test]
fn old_requests_need_the_same_rights() {
    let node = Node::empty();
    let model = read(&record().join("demo/expense.bpmn"));
    let deploy = json!({ "resources": [{ "name": "expense.bpmn", "content": model }] });
    node.post("/v1/definitions", &deploy).unwrap();
    let token = |owner, rights: &[&str]| {
        let made = node.post("/v1/tokens", &json!({ "owner": owner, "rights": rights })).unwrap();
        format!("Bearer {}", made["secret"].as_str().unwrap())
    };
    let (erp, eve) = (token("erp", &["start", "act-for"]), token("eve", &["start"]));
    let ask = |proof: Option<&String>, name, request| {
        call(&node.cluster, name, request, proof.map(|it| ("authorization", it.as_str())))
    };
    let variables = json!({ "amount": 1, "answer_within": "P1D" });
    let start = json!({ "definition_key": "expense", "initiator": "ann", "variables": variables });
    let key = ask(Some(&erp), "Instance.StartInstance", start)["standing"]["instance_key"].take();
    let complete = json!({
        "task_of_node": { "instance_key": key, "node": "manager-review" },
        "operator": { "user": "mia", "groups": ["managers"] },
    });
    let inbox = json!({ "user": "mia", "groups": ["managers"], "page_size": 5 });
    for (name, request) in [("Task.ListInbox", inbox), ("Task.CompleteTask", complete)] {
        let codes =
            [None, Some(&eve), Some(&erp)].map(|it| ask(it, name, request.clone())["code"].clone());
        assert_eq!(json!(codes), json!(["UNAUTHENTICATED", "NOT_AUTHORIZED", null]), "{name}");
    }
    let listed = ask(Some(&eve), "Instance.ListInstances", json!({ "definition_key": "expense" }));
    let as_eve = |path| node.ask(&Request { proof: Some(eve.clone()), ..Request::get(path) });
    assert!(!listed.to_string().contains(key.as_str().unwrap()), "{listed}");
    assert_eq!(as_eve("/v1/inbox?user=mia&group=managers")["status"], 403);
    assert_eq!(as_eve("/v1/instances?status=running"), as_eve("/v1/instances?state=running"));
}
