//! Uploads and preferences: who gets them, what bounds them, and where they are kept.

use cluster_tests::rest;
use cluster_tests::{Load, take_turn};
use sha2::{Digest, Sha256};

use super::*;

const MIB: usize = 1024 * 1024;

/// Bytes that are no text, and whose pieces differ.
fn content(bytes: usize, seed: u8) -> Vec<u8> {
    let mut block = Vec::from_iter((0..1_009_u32).map(|it| (it * it) as u8 ^ seed));
    block = block.repeat(bytes / block.len() + 1);
    block.truncate(bytes);
    block
}

impl Caller {
    /// Returns what a form field or a comment says to name the file.
    pub(super) fn put(&self, content: &[u8]) -> Result<Value, Error> {
        let file = RUNTIME.block_on(self.0.call(v1::PutFileRequest { content: content.into() }))?;
        Ok(json!({"name": "offer.pdf", "reference": file.reference, "digest": file.digest}))
    }

    /// The content, or the code of the refusal.
    pub(super) fn get(&self, file: &Value, instance: Option<&Value>) -> Result<Vec<u8>, String> {
        let request = v1::GetFileRequest {
            digest: text(&file["digest"]).into(),
            instance_key: instance.map(|it| text(it).parse().unwrap()),
            name: None,
        };
        RUNTIME.block_on(self.0.call(request)).map(|it| it.content).map_err(|it| it.code.clone())
    }

    fn begin(&self, variables: Value) -> (Value, Value) {
        let mut reply =
            self.good("StartInstance", json!({"definition_key": "raise", "variables": variables}));
        (reply["instance_key"].take(), reply["standing"]["current_nodes"][0]["key"].take())
    }
}

fn missing() -> Result<Vec<u8>, String> {
    Err("FILE_NOT_FOUND".to_owned())
}

#[test]
fn a_person_gets_the_files_that_they_see_and_no_others() {
    let site = Site::start(1, "[tenants.b.access]\nroot_token_file = '@/b'");
    let nodes = r#"<userTask id="a" quorate:assignee="ann"><extensionElements><quorate:field name="pay" access="hidden"/></extensionElements></userTask>
        <userTask id="b" quorate:assignee="bob"/>"#;
    let draft = Draft::new("raise").node(nodes).end("z").path("start -> a -> b -> z");
    site.root().deploy(&draft).unwrap();
    let [ann, bob, ines, eve] = ["ann", "bob", "ines", "eve"].map(|it| site.caller(it, "start"));
    let [open, hidden] = ["open", "hidden"].map(|it| ines.put(it.as_bytes()).unwrap());
    let [drafted, said] = ["drafted", "said"].map(|it| ann.put(it.as_bytes()).unwrap());
    let (instance, task) = ines.begin(json!({"why": [open], "pay": [hidden]}));
    let there = Some(&instance);
    assert_eq!(ines.get(&hidden, None).unwrap(), b"hidden");
    assert_eq!(ann.get(&open, there).unwrap(), b"open");
    assert_eq!([ann.get(&open, None), ann.get(&hidden, there)], [missing(), missing()]);
    assert_eq!(eve.get(&open, there).unwrap_err(), "INSTANCE_NOT_FOUND");
    assert_eq!(site.at(1, &root_token("b")).get(&open, None), missing());

    // A digest is no key, wherever it is written.
    let own = eve.begin(json!({})).0;
    for (who, method, request) in [
        (&eve, "StartInstance", json!({"definition_key": "raise", "variables": {"why": [open]}})),
        (&eve, "AddComment", json!({"instance_key": own, "attachments": [open]})),
        (&ann, "AddComment", json!({"instance_key": instance, "attachments": [hidden]})),
        (&ann, "SaveDraft", json!({"task_key": task, "variables": {"why": [hidden]}})),
        (&ann, "CompleteTask", json!({"task_key": task, "variables": {"why": [hidden]}})),
    ] {
        assert_eq!(who.code(method, request), "FILE_NOT_FOUND", "{method}");
    }
    let spelt = format!("\u{c}ile:{}", text(&open["digest"]));
    let own = eve.begin(json!({"why": [{"reference": spelt, "digest": open["digest"]}]})).0;
    assert_eq!(eve.get(&open, Some(&own)), missing());

    ann.good("SaveDraft", json!({"task_key": task, "variables": {"why": [open, drafted]}}));
    ann.good("AddComment", json!({"instance_key": instance, "attachments": [said]}));
    assert_eq!(ines.get(&drafted, there), missing());
    assert_eq!(ines.get(&said, there).unwrap(), b"said");
    let trace = ines.good("GetTrace", json!({"instance_key": instance}));
    assert!(trace["entries"].as_array().unwrap().iter().any(|it| it["attachments"][0] == said));
    ann.good("CompleteTask", json!({"task_key": task, "variables": {"why": [open, drafted]}}));
    assert_eq!(bob.get(&hidden, there).unwrap(), b"hidden");
    assert_eq!(ines.get(&drafted, there).unwrap(), b"drafted");
}

#[test]
fn no_expression_makes_a_reference_of_two_texts() {
    let site = Site::start(1, "");
    let draft = Draft::new("raise").expression("join", "=first + last", "whole");
    site.root().deploy(&draft.user("a", "g").end("z").path("start -> join -> a -> z")).unwrap();
    let (file, eve) = (site.root().put(b"secret").unwrap(), site.caller("eve", "start"));
    let own = eve.begin(json!({"first": "file:", "last": file["digest"]})).0;
    let seen = eve.good("GetInstance", json!({"instance_key": own}));
    assert_eq!(seen["variables"]["whole"], file["reference"]);
    assert_eq!(eve.get(&file, Some(&own)), missing());
}

#[test]
fn an_erasure_takes_preferences_and_the_files_that_no_other_instance_needs() {
    let site = Site::start(1, "[files]\nday_bytes_max = 200000\nbytes_max = 300000");
    let (root, [ann, ines]) = (site.root(), ["ann", "ines"].map(|it| site.caller(it, "start")));
    root.deploy(&raise("raise")).unwrap();
    let [said, loose, both] = ["said", "loose", "both"].map(|it| ann.put(it.as_bytes()).unwrap());
    assert!(ann.put(b"fourth").unwrap_err().message.contains("files.day_bytes_max"));
    assert_eq!(
        [ann.put(b"said").unwrap(), ines.put(b"both").unwrap()],
        [said.clone(), both.clone()]
    );
    assert!(ines.put(b"fifth").unwrap_err().message.contains("files.bytes_max"));
    let (instance, task) = ines.begin(json!({}));
    ann.good("AddComment", json!({"instance_key": instance, "attachments": [said]}));
    ann.good("CompleteTask", json!({"task_key": task}));
    ann.good("SetPreference", json!({"name": "theme", "value": "dark"}));

    let export = root.good("ExportPerson", json!({"person_id": "ann"}));
    assert_eq!(export["preferences"], json!([{"name": "theme", "value": "dark"}]));
    assert_eq!(export["files"].as_array().unwrap().len(), 3);
    assert_eq!(root.good("ErasePerson", json!({"person_id": "ann"}))["removed_files"], 2);
    let export = root.good("ExportPerson", json!({"person_id": "ann"}));
    assert_eq!([&export["preferences"], &export["files"]], [&json!([]); 2]);
    root.good("SetVariables", json!({"instance_key": instance, "variables": {"why": [loose]}}));
    assert_eq!(ines.get(&loose, Some(&instance)), missing());
    assert_eq!(ines.get(&said, Some(&instance)).unwrap(), b"said");
    assert_eq!(ines.get(&both, None).unwrap(), b"both");
    ines.put(b"fifth").unwrap();
}

#[test]
fn preferences_are_ones_own_and_bounded() {
    let site = Site::start(1, "");
    let (ann, boss) = (site.caller("ann", ""), site.caller("boss", "administer"));
    let set = |who: &Caller, name: &str, value: Value| {
        who.code("SetPreference", json!({"name": name, "value": value}))
    };
    let audit = site.audit();
    assert_eq!(set(&boss, "own", json!(1)), "OK");
    assert_eq!(site.audit(), audit);
    // A change of rights is answered only when no node trusts the old ones. A preference must not wait for that.
    let changes = std::thread::scope(|scope| {
        let preferences = scope.spawn(|| {
            for number in 0..100 {
                assert_eq!(set(&ann, &format!("p{number:02}"), json!({"n": number})), "OK");
            }
        });
        let (root, mut changes) = (site.root(), 0);
        while !preferences.is_finished() {
            let groups = [format!("g{changes}")];
            root.good("SetRole", json!({"name": "some", "rights": ["see"], "groups": groups}));
            changes += 1;
        }
        changes
    });
    assert!(changes < 50, "{changes} changes of rights took as long as 100 preferences");
    assert_eq!(set(&ann, "more", json!(1)), "LIMIT_REACHED");
    assert_eq!(set(&ann, "p00", json!("x".repeat(16 * 1024))), "TOO_LARGE");
    assert_eq!([set(&ann, "p00", json!([2])), set(&ann, "p01", Value::Null)], ["OK"; 2]);
    assert_eq!(set(&ann, "more", json!(1)), "OK");
    for who in [&boss, &site.caller("narrow", "act-for:raise")] {
        assert_eq!(who.code("ListPreferences", json!({"user": "ann"})), "NOT_AUTHORIZED");
        assert_eq!(
            who.code("SetPreference", json!({"user": "ann", "name": "p02"})),
            "NOT_AUTHORIZED"
        );
    }
    let all = site.caller("erp", "act-for").good("ListPreferences", json!({"user": "ann"}));
    assert_eq!(all, ann.good("ListPreferences", json!({})));
    assert_eq!(
        all["preferences"].as_array().unwrap()[1..3],
        [json!({"name": "p00", "value": [2]}), json!({"name": "p02", "value": {"n": 2}})]
    );
}

#[test]
fn the_largest_file_travels_in_a_snapshot_and_outlives_its_leader() {
    take_turn(Load::Heavy);
    let settings = Settings::quick(3).with("raft", "snapshot_bytes", 2 * MIB);
    let cluster = Cluster::start_with(settings.with("raft", "keep_bytes", MIB / 2));
    let options = Options { call_timeout: Duration::from_secs(60), ..Options::default() };
    let at = |node| Caller(RUNTIME.block_on(cluster.client_with(&[node], options.clone())));
    cluster.kill(3);
    let large = content(15 * MIB, 0);
    let file = at(2).put(&large).unwrap();
    let digest: String = Sha256::digest(&large).iter().map(|it| format!("{it:02x}")).collect();
    assert_eq!(file["reference"], format!("file:{digest}"));
    assert_eq!(at(2).put(&content(15 * MIB + 1, 0)).unwrap_err().code, "TOO_LARGE");
    at(1).good("SetPreference", json!({"user": "ann", "name": "theme", "value": "dark"}));
    cluster.spawn(3);
    cluster.wait_node_ready(3);
    cluster.kill(1);
    assert!(at(3).get(&file, None).unwrap() == large);
    assert_eq!(
        at(3).good("ListPreferences", json!({"user": "ann"}))["preferences"][0]["value"],
        "dark"
    );

    let files = format!("{}/v1/files", cluster.rest(3));
    for page in ["", "<script>alert(1)</script>"] {
        let stored = rest::post_bytes(&files, "text/html", page.as_bytes()).unwrap().json;
        let name = "name=%E6%8A%A5%20%22a%22%0D%0A.html";
        let answer = run("curl", &format!("-si -m 30 {files}/{}?{name}", text(&stored["digest"])));
        for header in [
            "content-type: application/octet-stream",
            "content-disposition: attachment; filename*=UTF-8''%E6%8A%A5%20%22a%22%0D%0A.html",
            "x-content-type-options: nosniff",
            "content-security-policy: sandbox; default-src 'none'",
        ] {
            assert!(answer.lines().any(|it| it == header), "{answer}");
        }
        assert!(answer.ends_with(&format!("\r\n\r\n{page}")), "{answer}");
    }
    assert_eq!(rest::get(&format!("{files}/{}", "0".repeat(64))).unwrap().status, 404);
}

#[test]
fn s3_keeps_the_content_and_checks_the_signature() {
    let Some(s3) = Bucket::start() else { return };
    let site = Site::start(1, &(s3.files("quorate") + "bytes_max = 0"));
    let (secret, secret_file) = (s3.secret.clone(), s3.folder.path().join("s3-secret"));
    site.keep_secret(&secret);
    let (token, bytes) = (site.token("ann", ""), content(MIB, 1));
    let ann = site.at(1, &token);
    let file = ann.put(&bytes).unwrap();
    assert!(ann.get(&file, None).unwrap() == bytes);
    let listed = s3.curl("");
    assert!(listed.contains(&format!("<Key>quorate/{}-", text(&file["digest"]))), "{listed}");

    std::fs::write(&secret_file, "wrong").unwrap();
    let answer = site.curl(&format!("--oauth2-bearer {token} -d late {}/v1/files", site.url(1)));
    assert!(answer.contains("UNAVAILABLE") && answer.contains("SignatureDoesNotMatch"), "{answer}");
    std::fs::write(&secret_file, secret).unwrap();
    assert_eq!(ann.get(&ann.put(b"late").unwrap(), None).unwrap(), b"late");
    site.root().good("ErasePerson", json!({"person_id": "ann"}));
    let listed = s3.curl("");
    assert!(listed.contains("ListBucketResult") && !listed.contains("<Key>"), "{listed}");
}
