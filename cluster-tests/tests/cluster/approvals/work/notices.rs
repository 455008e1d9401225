//! Notices reach a real mail server and a stand-in for the chats; webhooks become messages.

use base64::prelude::{BASE64_STANDARD, Engine};
use cluster_tests::ports;
use ring::hmac;

use super::*;

const SECRET: &str = "known-to-both";

/// A file with the secret, and the setting that names it.
fn secret() -> (tempfile::NamedTempFile, String) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, SECRET).unwrap();
    let setting = format!("{{ file = {:?} }}", file.path());
    (file, setting)
}

fn channels(ports: &[u16], secret: &str) -> Settings {
    let mut settings = Settings::quick(1)
        .with("console", "url", r#""https://oa.example.com/""#)
        .endpoint("endpoints.mail", &format!("smtp://127.0.0.1:{}", ports[0]))
        .with("endpoints.mail", "notices", r#"{ channel = "mail", from = "oa@example.com" }"#)
        .with("endpoints.dingtalk", "secret", secret)
        .with("endpoints.feishu", "secret", secret);
    for section in ["endpoints.dingtalk", "endpoints.wecom", "endpoints.feishu"] {
        let chat = &section["endpoints.".len()..];
        settings = settings
            .endpoint(section, &format!("http://127.0.0.1:{}/{chat}", ports[1]))
            .with(section, "token", secret)
            .with(
                section,
                "notices",
                format!(r#"{{ channel = "{chat}", templates.en.copy = "FYI {{title}}" }}"#),
            );
    }
    settings
}

fn received(receivers: &mut Program) -> Value {
    serde_json::from_str(&receivers.ask("")).unwrap()
}

#[test]
fn each_person_hears_once_of_each_event_on_each_chosen_channel() {
    if !has_client("python") {
        return;
    }
    let (ports, (_file, secret)) = (ports::free(2), secret());
    let _own = own_cluster(channels(&ports, &secret));
    let people = json!({"people": [{"id": "ann", "mail": "ann@x.cn", "dingtalk": "a", "language": "zh"}, {"id": "bob", "feishu": "b"}, {"id": "carl", "wecom": "c"}, {"id": "ines", "mail": "ines@x.cn"}]});
    good(post("/v1/directory", &people));
    assert!(cli(&["directory", "mute", "ann", "--notices", "return:dingtalk"]).0);
    good(post("/v1/directory", &people));
    let case = Case::start(
        &serial("told", &["n1", "n2"])
            .node(r#"<extensionElements><quorate:policies title="Trip"/></extensionElements>"#),
    );
    // Nothing listens yet, and the flow goes on. Nobody asks ann later for what she has done.
    case.dispatch("paused");
    case.walk(&["n1"]);
    let mut receivers = Program::start(
        "python",
        &["receivers.py", &ports[0].to_string(), &ports[1].to_string(), SECRET],
    );
    received(&mut receivers);
    order("mend-dispatches", json!({"state": "paused"}));
    good(case.govern("ines", "remind", json!({})));
    case.rest();
    good(case.back_with("n2", "bob", "n1", json!({"reason": "no receipt"})));
    good(case.govern("ines", "copies", json!({"users": ["carl"]})));
    case.reject("n1", "ann");
    case.rest();
    let got = received(&mut receivers);
    let mut lines = each(&got, "line");
    lines.sort();
    assert_eq!(
        lines,
        [
            r#"feishu <at user_id="b"></at> New task: Trip"#,
            r#"feishu <at user_id="b"></at> Reminder: Trip"#,
            "mail ann@x.cn 已退回：Trip",
            "mail ines@x.cn Rejected: Trip",
            "mail ines@x.cn Returned: Trip",
            "wecom c FYI Trip"
        ]
    );
    let link = format!("https://oa.example.com/instances/{}", case.instance);
    assert!(
        each(&got, "text").iter().any(|it| it.contains("说明：no receipt") && it.contains(&link)),
        "{got}"
    );

    Case::of("told", json!({})).rest();
    assert!(
        each(&received(&mut receivers), "line").contains(&"dingtalk a 新待办：Trip".to_owned())
    );

    (0..24).for_each(|_| drop(Case::start(&serial("flood", &["n3"]))));
    wait_for("twenty are sent", || (list("dispatches", "receiver=wecom").len() == 5).then_some(()));
    assert!(!received(&mut receivers).to_string().contains("WRONG"));
}

fn webhook(id: &str, age_seconds: i64, key: &str, body: &Value) -> u16 {
    let (time, body) =
        ((jiff::Timestamp::now().as_second() - age_seconds).to_string(), body.to_string());
    let signature = hmac::sign(
        &hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()),
        format!("{id}.{time}.{body}").as_bytes(),
    );
    let request = ureq::post(format!("{}/inbound/bank", base()))
        .config()
        .http_status_as_error(false)
        .proxy(None)
        .build();
    request
        .header("webhook-id", id)
        .header("webhook-timestamp", time)
        .header("webhook-signature", format!("v1,{}", BASE64_STANDARD.encode(signature)))
        .send(body)
        .unwrap()
        .status()
        .as_u16()
}

#[test]
fn a_signed_webhook_counts_once_also_across_a_failover() {
    let (_file, secret) = secret();
    let _own = three_nodes(
        Settings::quick(3)
            .partitions(1)
            .with("inbound.bank", "secret", secret)
            .with("inbound.bank", "message", r#""m""#)
            .with("inbound.bank", "correlation_key", r#""/key""#),
    );
    let case = Case::start(
        &Draft::new("hooked")
            .node(r#"<receiveTask id="m"/>"#)
            .choice("more", "m")
            .end("done")
            .path("start -> m -> more")
            .line_if("more", "done", "last"),
    );
    let event = |last| json!({"key": case.standing()["business_key"], "last": last});
    assert_eq!(
        [
            webhook("1", 0, "guess", &event(true)),
            webhook("1", 600, SECRET, &event(true)),
            webhook("1", 0, SECRET, &json!({}))
        ],
        [403, 403, 400]
    );
    assert_eq!(webhook("1", 0, SECRET, &event(false)), 204);
    kill_leader();
    assert_eq!(
        [webhook("1", 0, SECRET, &event(false)), webhook("2", 0, SECRET, &event(true))],
        [204; 2]
    );
    case.ends();
    assert_eq!(
        each(&json!(case.trace("node.entered")), "node"),
        ["start", "m", "more", "m", "more", "done"]
    );
}

#[test]
fn an_earlier_signer_hears_of_a_return_and_a_missing_mailbox_is_not_tried_again() {
    if !has_client("python") {
        return;
    }
    let (ports, (_file, secret)) = (ports::free(2), secret());
    let _own = own_cluster(channels(&ports, &secret));
    let mut receivers = Program::start(
        "python",
        &["receivers.py", &ports[0].to_string(), &ports[1].to_string(), SECRET],
    );
    received(&mut receivers);
    good(post(
        "/v1/directory",
        &json!({"people": [{"id": "ann", "mail": "gone@x.cn"}, {"id": "bob", "mail": "bob@x.cn"}]}),
    ));
    let case = Case::start(&around(
        "signers",
        &people("m", "bob,dora", r#"mode="all" order="sequential""#, ""),
    ));
    assert_eq!(case.dispatch("dead")["attempts"], 1);
    case.walk(&["n1"]);
    case.approve("m", "bob");
    good(case.work_at(
        &case.key("m", "dora"),
        "dora",
        "return",
        json!({"to": "signer", "reason": "look again"}),
    ));
    case.rest();
    assert!(received(&mut receivers).to_string().contains("Note: look again"));
}
